//! Journals the acquirer's results of offline card payments, and posts the losses. See `ledger`'s module of the
//! same name for why each counts once.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use catalog::Reference;
use ledger::{AuditAction, Fact, OfflineCardRecord, StoreView, TableError};
use model::{CardEvent, CardOutcome, CardResult, Event, LimitedResource};
use replica::StoreTime;
use sync::TopicWatch;
use wire::{HQ_CARD_RESULTS_MAX, HqReservationRequest};

use crate::register::chain_reservations::EXCHANGE_INTERVAL;
use crate::register::handle::{RegisterHandle, audit_facts};
use crate::register::inputs::Input;
use crate::shared::{Core, next_entry};
use crate::store::audit_trail::audited_change;
use crate::store::edits::{EditError, failed};

const REVIEW_INTERVAL: Duration = Duration::from_secs(3);
/// The interval between requests for one gift card. Head office allows a store 300 requests per hour.
const RECALL_INTERVAL: Duration = Duration::from_mins(30);
const DAY_MS: u64 = 24 * 3_600_000;
/// How long the store keeps asking about a declined or refunded payment. An acquirer may retry one for up to 48 days.
const RETRIES_END_MS: u64 = 50 * DAY_MS;

/// Journals the results that are news about this store's offline payments, and returns their number. `importer`
/// names who imported them, for the audit trail.
pub async fn record(
    register: &RegisterHandle,
    results: Vec<CardResult>,
    importer: Option<&str>,
    dry_run: bool,
) -> Result<u64, EditError> {
    let core = &register.sources.core;
    let zone = &core.tentative.settings().map_err(failed)?.time_zone;
    let at = StoreTime::default().local_time(core.clock.wall_ms(), zone);

    let mut news = BTreeMap::new();
    for CardResult { reference, outcome } in results {
        let known = core.tentative.view(|store| store.offline_card(&reference));
        let Some(known) = known.map_err(failed)? else {
            continue;
        };

        let currency = known.payment.card.approval.amount.currency();
        let is_foreign = matches!(&outcome, CardOutcome::Approved { amount, .. } if amount.currency() != currency);
        let latest = news.get(&reference).map(|(_, outcome)| outcome);
        if !is_foreign && outcome.supersedes(latest.or(known.outcome.as_ref())) {
            news.insert(reference, (known.payment, outcome.sanitized()));
        }
    }

    let count = news.len() as u64;
    if dry_run || count == 0 {
        return Ok(count);
    }

    let change = audited_change(
        "offline card results".to_owned(),
        None,
        Some(&count.to_string()),
    );
    let audited = importer.map(|by| audit_facts(by, AuditAction::Changed(vec![change])));
    let mut facts = audited.unwrap_or_default();
    facts.extend(news.into_values().map(|(payment, outcome)| Fact::Register {
        event: Event::Card(CardEvent::CardSettled {
            payment: Box::new(payment),
            outcome,
            at,
        }),
        request: None,
    }));
    register.append_and_flush(facts).await.map_err(failed)?;
    Ok(count)
}

/// Reads the offline payments one page at a time, so that a long outage never delays a scan.
#[derive(Default)]
pub struct PaymentCursor {
    after: String,
}

impl PaymentCursor {
    /// Returns the next page. After the last one, the cursor starts over.
    fn next_page(&mut self, core: &Core) -> Vec<OfflineCardRecord> {
        let after = std::mem::take(&mut self.after);
        let page = (core.tentative).view(|store| store.offline_cards(&after, HQ_CARD_RESULTS_MAX));
        // An unreadable page ends this pass. The payments stay in the state, so a later pass finds them.
        let page = page.unwrap_or_default();
        if let Some(last) = page.get(HQ_CARD_RESULTS_MAX - 1) {
            self.after = last.payment.card.reference.clone();
        }
        page
    }

    /// Returns the references in the next page for which the acquirer may still have news.
    pub fn next_references(&mut self, core: &Core) -> Vec<String> {
        let mut page = self.next_page(core);
        page.retain(|record| record.exposed_minor() > 0 || age_ms(core, record) < RETRIES_END_MS);
        Vec::from_iter(page.into_iter().map(|it| it.payment.card.reference))
    }

    pub fn is_at_start(&self) -> bool {
        self.after.is_empty()
    }
}

fn age_ms(core: &Core, record: &OfflineCardRecord) -> u64 {
    (core.clock.wall_ms()).saturating_sub(record.payment.at.unix_ms)
}

/// Reports overdue payments, and posts write-offs and the differences of the safe, while this lane is the leader.
pub async fn review(register: RegisterHandle) {
    let core = register.sources.core.clone();
    let mut raft = core.replica.watch_status();
    let mut cursor = PaymentCursor::default();
    let mut noticed_at = BTreeMap::new();
    let mut recalled_at = BTreeMap::new();
    loop {
        core.clock.sleep(REVIEW_INTERVAL).await;
        if raft
            .wait_for(|it| it.is_leader && it.has_quorum)
            .await
            .is_err()
        {
            return;
        }

        let entry = next_entry(&core);
        let is_first_page = cursor.is_at_start();
        let mut page = cursor.next_page(&core);
        page.retain(|record| record.exposed_minor() > 0);
        let is_settled = is_first_page && cursor.is_at_start() && page.is_empty();

        if is_settled {
            noticed_at.clear();
        }

        let now = core.clock.monotonic_time();
        page.retain(|record| age_ms(&core, record) >= DAY_MS);
        page.retain(|record| {
            let reference = record.payment.card.reference.clone();
            now >= *noticed_at.entry(reference).or_insert(now) + core.timeouts.overdue_grace
        });
        let overdue = Vec::from_iter(page.into_iter().map(|record| CardResult {
            reference: record.payment.card.reference,
            outcome: CardOutcome::Overdue,
        }));
        if !overdue.is_empty()
            && !core.time.is_in_doubt()
            && let Err(error) = record(&register, overdue, None, false).await
        {
            tracing::debug!(%error, "failed to report overdue card payments");
        }

        let due = core.tentative.view(|store| {
            let has_claims = !store.gift_card_claims()?.is_empty();
            Ok((due_postings(store, has_claims)?, has_claims))
        });
        let due = due.inspect_err(|error| tracing::debug!(%error, "failed to read due postings"));
        let Ok((due, has_claims)) = due else { continue };
        let is_idle = is_settled && due.is_empty();
        for input in due {
            if let Ok(done) = register.submit(input).await {
                register.flush_signal.flush(done.seq);
            }
        }

        let is_recalling = has_claims && recall_claimed_balances(&register, &mut recalled_at).await;
        if is_idle && !is_recalling {
            entry.await;
        }
    }
}

/// Asks other stores for the gift card balances that this store has handed over, and now has a claim on. `asked_at` has
/// the monotonic time of the latest request for each card. Returns whether any is still away.
async fn recall_claimed_balances(
    register: &RegisterHandle,
    asked_at: &mut BTreeMap<LimitedResource, Duration>,
) -> bool {
    let core = &register.sources.core;
    let away = core.tentative.view(|store| {
        let mut away = Vec::new();
        for claim in store.gift_card_claims()? {
            let card = LimitedResource::GiftCard(claim.number.clone());
            let is_recent = core.clock.wall_ms().saturating_sub(claim.paid_ms) < RETRIES_END_MS;
            if is_recent
                && claim.claimed_minor() > claim.taken_minor
                && store.gained_by_transfers(&card)? < 0
            {
                away.push(card);
            }
        }
        Ok(away)
    });
    let away =
        away.inspect_err(|error| tracing::debug!(%error, "failed to read claims on gift cards"));

    let Ok(away) = away else { return true };

    let now = core.clock.monotonic_time();
    for card in &away {
        if asked_at
            .get(card)
            .is_none_or(|at| now >= *at + RECALL_INTERVAL)
        {
            asked_at.insert(card.clone(), now);
            register
                .sources
                .chain
                .fetch(card.clone(), EXCHANGE_INTERVAL)
                .await;
        }
    }
    !away.is_empty()
}

/// Returns the inputs that post what the store's books still lack.
fn due_postings(store: &StoreView<'_>, has_claims: bool) -> Result<Vec<Input>, TableError> {
    let mut inputs = Vec::new();

    let mut write_offs = store.due_write_offs()?;
    // The store would quarantine a posting in another currency, and it would stay due forever.
    write_offs.retain(|it| it.amount.currency() == store.settings().currency);
    if !write_offs.is_empty() {
        inputs.push(Input::WriteOffs(write_offs));
    }

    let reclaims = if has_claims {
        store.due_reclaims()?
    } else {
        Vec::new()
    };
    if !reclaims.is_empty() {
        inputs.push(Input::Reclaims(reclaims));
    }

    let due = store.due_adjustments()?;
    if due.erased != model::ErasedBalances::default() {
        inputs.push(Input::ErasedBalances(due.erased));
    }

    let adjustments = due.safe_adjustments();
    if !adjustments.is_empty() {
        inputs.push(Input::SafeAdjustments(adjustments));
    }
    Ok(inputs)
}

/// Fetches the results of offline card payments while this lane is syncing.
pub async fn follow(register: RegisterHandle, mut topic: TopicWatch) {
    let clock = &register.sources.core.clock;
    let mut entry = pin!(next_entry(&register.sources.core));
    let mut ask_until = Duration::ZERO;
    while topic.connected().await {
        topic.mark_seen();
        let is_done = fetch(&register).await.is_some();
        clock.sleep(EXCHANGE_INTERVAL).await;
        if !is_done || clock.monotonic_time() < ask_until {
            continue;
        }

        tokio::select! {
            biased;
            () = &mut entry => {
                // The entry may be an offline payment, which the open long poll does not know about.
                ask_until = clock.monotonic_time() + wire::HQ_HEARTBEAT_INTERVAL;
                entry.set(next_entry(&register.sources.core));
            }
            () = topic.changed() => {}
        }
    }
}

/// Asks head office about the offline card payments that await a result, and journals the answers. Head office
/// keeps no record of what it has delivered, so any lane can continue, also after a restore.
async fn fetch(register: &RegisterHandle) -> Option<()> {
    let mut cursor = PaymentCursor::default();
    loop {
        let references = cursor.next_references(&register.sources.core);
        if !references.is_empty() {
            let request = HqReservationRequest::CardResults(references);
            let results = register.sources.chain.call(request).await?.card_results;
            record(register, results, None, false).await.ok()?;
        }
        if cursor.is_at_start() {
            return Some(());
        }
    }
}
