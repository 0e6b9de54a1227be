//! Applies commands to the store's state.

use std::collections::BTreeMap;

use i18n::exception;
use model::{Event, LaneId, SaleEvent, SessionEvent};
use serde::de::DeserializeOwned;

use crate::state::store::{ENTRY_COUNT_KEY, STORE_KEY, encode};
use crate::{
    AuditAction, Decision, Entry, EntryBody, EntryError, ExceptionKind, Fact, HashedTables, Holder,
    InvitationRecord, LaneRecord, LaneVerifier, Outcome, Proposal, RULE_FAILED, Result,
    StoreRecord, StoreView, Table, Tables,
};

/// Applies the command at log position `index`, trusting its contents. Lanes use [`crate::apply_signed`].
/// Fails only if the state cannot be read or written.
pub fn apply(tables: &mut dyn Tables, index: u64, command: &Proposal) -> Result<Outcome> {
    apply_rule(tables, index, None, |rules| rules.apply(command))
}

/// Runs the rule for log position `index` atomically, and updates the state hash.
pub(crate) fn apply_rule(
    tables: &mut dyn Tables,
    index: u64,
    verifier: Option<&dyn LaneVerifier>,
    rule: impl FnOnce(&mut Rules<'_>) -> Result<Outcome>,
) -> Result<Outcome> {
    let mut hashed = HashedTables::new(tables)?;
    let mut rules = Rules::new(&mut hashed, index);
    rules.verifier = verifier;

    let outcome = rules.isolate(rule)?;
    hashed.save_hash(index)?;
    outcome.map_or_else(
        || refused(format!("Nothing was changed: {RULE_FAILED}.")),
        Ok,
    )
}

pub(crate) struct Rules<'a> {
    pub tables: &'a mut dyn Tables,
    pub index: u64,
    /// Whether the rules are applying pending entries to a [`crate::TentativeState`]. Change sets then apply only to
    /// customers and stock, because the other records are in a [`crate::TentativeBook`].
    pub is_tentative: bool,
    /// Checks salvaged entries. `None` trusts them.
    pub verifier: Option<&'a dyn LaneVerifier>,
}

impl<'a> Rules<'a> {
    pub fn new(tables: &'a mut dyn Tables, index: u64) -> Self {
        Rules {
            tables,
            index,
            is_tentative: false,
            verifier: None,
        }
    }
}

pub(crate) fn refused(reason: impl Into<String>) -> Result<Outcome> {
    Ok(Outcome::Refused {
        reason: reason.into(),
    })
}

impl Rules<'_> {
    pub fn apply(&mut self, command: &Proposal) -> Result<Outcome> {
        match command {
            Proposal::CreateStore { .. } if self.store()?.is_some() => {
                refused("This store already exists.")
            }
            Proposal::CreateStore {
                store,
                name,
                lane,
                lane_name,
                peer,
                supports,
            } => {
                let record = StoreRecord {
                    store: *store,
                    name: name.clone(),
                    cluster_version: *supports,
                };
                self.put_row(Table::Meta, STORE_KEY, &record)?;
                self.admit(*lane, lane_name, peer, 0)
            }
            Proposal::Ingest { .. } if self.is_replaying()? => Ok(Outcome::Ingested {
                next: BTreeMap::new(),
            }),
            Proposal::Claim { .. }
            | Proposal::Seal { .. }
            | Proposal::Transfer { .. }
            | Proposal::Admit { .. }
                if self.is_replaying()? =>
            {
                refused("The store is still catching up. Try again in a moment.")
            }
            Proposal::Ingest { entries } => self.ingest(entries),
            Proposal::Replay { entries, .. } => self.ingest(entries).map(|_| Outcome::Done),
            Proposal::Invite {
                invitation,
                code_hash,
                expires_ms,
                by,
            } => {
                let record = InvitationRecord {
                    code_hash: *code_hash,
                    expires_ms: expires_ms + failpoints::noise("clock-in-apply"),
                    by: *by,
                    used_by: None,
                };
                self.put_row(Table::Invitation, invitation.to_be_bytes(), &record)?;
                Ok(Outcome::Done)
            }
            Proposal::Admit {
                invitation,
                lane,
                lane_name,
                peer,
                now_ms,
            } => self.admit_invited(*invitation, *lane, lane_name, peer, *now_ms),
            Proposal::BeginEpoch(cause) => self.begin_epoch(cause),
            Proposal::Enroll(enrollment) => self.enroll(enrollment),
            Proposal::Seal { lane, end, globals } => self.seal(*lane, *end, globals),
            Proposal::Review { original } => self.review_sealed(original),
            Proposal::EndReplay => self.end_replay(),
            Proposal::Claim {
                lane,
                entries,
                requests,
            } => {
                self.ingest(entries)?;
                self.claim_shares(*lane, requests)
            }
            Proposal::Transfer {
                day,
                incoming,
                outgoing,
            } => self.transfer(*day, incoming, outgoing),
        }
    }

    pub fn view(&self) -> StoreView<'_> {
        StoreView::new(self.tables)
    }

    pub fn row<T: DeserializeOwned>(
        &self,
        table: Table,
        key: impl AsRef<[u8]>,
    ) -> Result<Option<T>> {
        self.view().row(table, key)
    }

    pub fn row_or_default<T: DeserializeOwned + Default>(
        &self,
        table: Table,
        key: impl AsRef<[u8]>,
    ) -> Result<T> {
        self.view().row_or_default(table, key)
    }

    /// Stores `value` if it is needed, and removes the row otherwise.
    pub fn put_or_remove_row(
        &mut self,
        table: Table,
        key: impl AsRef<[u8]>,
        value: &impl serde::Serialize,
        is_needed: bool,
    ) -> Result<()> {
        self.tables.set(
            table,
            key.as_ref(),
            is_needed.then(|| encode(value)).as_deref(),
        )
    }

    pub fn has_row(&self, table: Table, key: impl AsRef<[u8]>) -> Result<bool> {
        self.view().has_row(table, key)
    }

    pub fn remove_row(&mut self, table: Table, key: impl AsRef<[u8]>) -> Result<()> {
        self.tables.set(table, key.as_ref(), None)
    }

    pub fn put_row(
        &mut self,
        table: Table,
        key: impl AsRef<[u8]>,
        value: &impl serde::Serialize,
    ) -> Result<()> {
        self.tables.set(table, key.as_ref(), Some(&encode(value)))
    }

    pub fn increment_counter(&mut self, key: &[u8]) -> Result<u64> {
        let next = self.view().counter(key)? + 1;
        self.put_row(Table::Meta, key, &next)?;
        Ok(next)
    }

    /// Adds to the sum in a row, and returns the previous sum.
    pub fn add_to_row(&mut self, table: Table, key: &[u8], more: i64) -> Result<i64> {
        let before: i64 = self.row_or_default(table, key)?;
        self.put_row(table, key, &before.saturating_add(more))?;
        Ok(before)
    }

    pub fn lane(&self, lane: LaneId) -> Result<Option<LaneRecord>> {
        self.view().lane(lane)
    }

    pub fn put_lane(&mut self, record: &LaneRecord) -> Result<()> {
        self.put_row(Table::Lane, record.lane.0, record)
    }

    pub fn store(&self) -> Result<Option<StoreRecord>> {
        self.view().store()
    }

    /// Applies entries. The result must not depend on how they are batched, because a replay batches them
    /// differently.
    pub(crate) fn ingest(&mut self, entries: &[Entry]) -> Result<Outcome> {
        let Some(store) = self.store()? else {
            return refused("The store has not been created yet.");
        };

        // An entry may read or change another lane's record, so each record is stored at the end of its run.
        let mut next = BTreeMap::new();
        for run in entries.chunk_by(|one, next| one.lane == next.lane) {
            if let Some(certificate) = run[0].certificate() {
                self.admit_certified(&certificate)?;
            }
            if let Some(mut lane) = self.lane(run[0].lane)? {
                self.ingest_run(&store, &mut lane, run)?;
                next.insert(lane.lane, lane.head.next_seq);
            }
        }
        Ok(Outcome::Ingested { next })
    }

    fn ingest_run(
        &mut self,
        store: &StoreRecord,
        lane: &mut LaneRecord,
        entries: &[Entry],
    ) -> Result<()> {
        let first = lane.head.next_seq;
        for entry in entries {
            // Apply only the next expected entry. Earlier entries are duplicates, and later entries will be
            // offered again.
            if entry.seq < lane.head.next_seq && failpoints::is("ingest-dedupe-off") {
                self.apply_entry(entry, lane)?;
            }
            if entry.seq != lane.head.next_seq {
                continue;
            }

            match entry.check_follows(store.store, &lane.head) {
                Ok(head) => {
                    debug_assert_eq!(
                        head.next_seq,
                        lane.head.next_seq + 1,
                        "a journal is applied without gaps"
                    );
                    lane.head = head;
                    self.apply_in_isolation(entry, lane)?;
                }
                Err(error) => self.refuse_entry(entry, &error)?,
            }

            if self.view().has_suspected_overspends()? {
                self.put_lane(lane)?;
                // If the review fails, it is repeated after the next entry. It must not hold up this one.
                self.isolate(|rules| rules.review_suspected_overspends())?;
            }
        }

        if lane.head.next_seq == first {
            return Ok(());
        }
        self.record_order(lane.lane, first..lane.head.next_seq)?;
        self.put_lane(lane)
    }

    fn refuse_entry(&mut self, entry: &Entry, error: &EntryError) -> Result<()> {
        let Entry { lane, seq, .. } = *entry;
        if self.view().is_salvaged(entry.hash())? {
            return Ok(());
        }

        let reason = error.to_string();
        if self.raise_broken_chain(lane, seq, &reason)? {
            self.record_decision(Decision::BrokenChain { lane, seq, reason })?;
        }
        Ok(())
    }

    pub(crate) fn apply_entry(&mut self, entry: &Entry, lane: &mut LaneRecord) -> Result<()> {
        let global = self.store_entry(entry)?;

        let cluster_version = self.view().cluster_version()?;
        let body = match entry.body() {
            Ok(EntryBody { v, .. }) if v > cluster_version => {
                let reason =
                    format!("it has version {v}, but the cluster version is {cluster_version}");
                return self.report_unreadable(entry, reason);
            }
            Ok(body) => body,
            Err(EntryError::Invalid { reason, .. }) => return self.quarantine(entry, &reason),
            Err(error) => return self.report_unreadable(entry, error.to_string()),
        };

        if let Some(reason) = self.foreign_currency_reason(&body.fact)? {
            return self.quarantine(entry, &reason);
        }
        if self.adopt_salvaged(entry, global, &body)? {
            return Ok(());
        }

        self.apply_fact(entry, global, &body, lane)
    }

    /// Stores an entry, and returns its global sequence number.
    pub fn store_entry(&mut self, entry: &Entry) -> Result<u64> {
        let global = self.increment_counter(ENTRY_COUNT_KEY)?;
        self.put_row(Table::Entry, global.to_be_bytes(), entry)?;
        Ok(global)
    }

    fn report_unreadable(&mut self, entry: &Entry, reason: String) -> Result<()> {
        let lane = self.lane_number(entry.lane)?;
        let unreadable = exception::Unreadable { lane, reason }.note();
        self.raise_for_entry(ExceptionKind::UnreadableFact, entry, unreadable)
    }

    fn apply_fact(
        &mut self,
        entry: &Entry,
        global: u64,
        EntryBody { fact, hlc, .. }: &EntryBody,
        lane: &mut LaneRecord,
    ) -> Result<()> {
        self.track_business(entry, fact, lane)?;

        match fact {
            Fact::Register { event, .. } => {
                self.apply_to_stock(entry, *hlc, event)?;
                self.apply_to_safe(entry.lane, *hlc, event)?;
                self.apply_event(entry, global, event)
            }
            Fact::LaneStarted { supports, node, .. } => {
                self.resume_trading(entry.lane)?;
                lane.closed = false;
                lane.supports = *supports;
                lane.node = *node;
                self.put_lane(lane)?;
                self.raise_cluster_version()?;
                self.apply_change_fact(entry, fact)
            }
            Fact::Salvaged { entry: wrapped, .. } => self.apply_salvaged(entry, wrapped, fact),
            Fact::ClockCorrected { machine_ms, now_ms } => {
                self.doubt_counts(entry, *machine_ms, *now_ms)?;
                self.report_wrong_clock(entry, *machine_ms, *now_ms)
            }
            Fact::UpdateFailed { release, problem } => {
                self.report_failed_update(entry, problem.explain(release))
            }
            Fact::Rejoined { epoch } => self.record_rejoin(entry, *epoch),
            Fact::SharesReturned { shares } => self.return_shares(entry.lane, shares),
            Fact::ChangePart(_) | Fact::ChangeSet(_) | Fact::ChangeSetDue { .. } => {
                self.apply_change_fact(entry, fact)
            }
            Fact::Audit {
                by,
                action: AuditAction::ReviewedAccess(times_ms),
            } => self.record_access_review(entry.lane, by, times_ms),
            Fact::Audit {
                action: AuditAction::SubmittedForm(form),
                ..
            } => self.put_row(Table::Form, form, &true),
            Fact::LaneClosed => {
                lane.closed = true;
                self.return_shares_at_close(entry.lane, entry.seq)
            }
            Fact::Admitted(_) => self.report_admission(entry, lane),
            Fact::Decided(decision) => self.apply_decision(lane, entry.seq, decision),
            Fact::StockNews(news) => self.apply_stock_news(*hlc, news),
            Fact::Worksheet(new) => self.apply_worksheet_row(entry, *hlc, new),
            Fact::LabelsPrinted(labels) => self.record_printed_labels(labels),
            Fact::StatusChanged { .. } | Fact::Audit { .. } | Fact::SellingResumed { .. } => Ok(()),
        }
    }

    fn apply_event(&mut self, entry: &Entry, global: u64, event: &Event) -> Result<()> {
        let new_balances = self.open_balances(entry, event)?;
        self.post_event(entry, new_balances.as_ref().unwrap_or(event))?;

        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.apply_receipt(entry, global, receipt)?;
                self.check_offers(entry, receipt)?;

                self.link_returns(entry, receipt)?;
                self.track_serials(entry, receipt)?;
                self.record_unknown_codes(receipt)?;
                self.record_wait_costs(receipt)?;
            }
            // The new holder is recorded before the old one is released. Otherwise the escrow record would be
            // deleted in between, and would forget that its supply has shrunk.
            Event::Sale(SaleEvent::Resumed { open, .. }) => {
                self.replace_holds(&Holder::Sale(entry.lane), &[], &open.reservations)?
            }
            Event::Drawer(model::DrawerEvent::TenderCorrected {
                receipt,
                correction,
                ..
            }) => self.record_correction(entry, receipt, correction)?,
            Event::Session(SessionEvent::PinRecovered { name, at, .. }) => {
                self.record_pin_recovery(entry, name, *at)?
            }
            Event::Session(SessionEvent::SignInFailed { employee, at }) => {
                self.record_wrong_pin(entry, employee, *at)?
            }
            _ => {}
        }

        self.record_offer_limits(event)?;
        self.apply_card_event(entry, event)?;
        self.apply_customer_event(entry, event)?;
        self.apply_day_event(entry, event)?;
        self.track_open_sale(entry, global, event)
    }
}
