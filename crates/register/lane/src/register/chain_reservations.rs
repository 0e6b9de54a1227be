//! Shares gift cards, points, accounts, coupons, vouchers and receipts between the stores of a chain. Any lane
//! can look up a balance at head office, which changes nothing, or request a resource. The lane that syncs carries
//! out the transfers (see `ledger::Transfer`), and sends borrowed receipts back.
//!
//! A sale never waits for head office if the previous request to head office failed, or if the chain has only
//! one store. A return waits only if its receipt is in another store.

use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use catalog::Reference as _;
use futures::future::select;
use ledger::{Outcome, Proposal, StoreView, TableError};
use model::{BusinessDay, LimitedResource};
use parking_lot::Mutex;
use replica::StoreTime;
use sale::BalanceElsewhere;
use sync::TopicWatch;
use tokio::sync::{Notify, watch};
use wire::{HqCustody, HqNews, HqReservationRequest, HqReservationResponse, HqTopic};

use super::reservations::ReservationClient;
use crate::shared::Core;

/// How long to wait for a transfer. A command may stop waiting earlier.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The interval between requests while head office is unreachable, a transfer is unfinished, or a busy store
/// awaits card results.
pub const EXCHANGE_INTERVAL: Duration = Duration::from_secs(5);
const RETRY_DELAY: Duration = Duration::from_secs(2);
const CACHED_MAX: usize = 100;
/// How long a borrowed receipt must be unused before it is sent back. A receipt arrives just before the return
/// that needs it is journaled.
const SEND_BACK_DELAY: Duration = Duration::from_secs(1);
/// The interval between attempts to send a receipt back while the other store is unreachable.
const SEND_BACK_RETRY: Duration = Duration::from_secs(10);
const BORROWED_MAX: usize = 1_000;

/// Whether a resource is a coupon or a voucher.
pub fn is_single_use(resource: &LimitedResource) -> bool {
    matches!(
        resource,
        LimitedResource::Coupon(_) | LimitedResource::Voucher(_)
    )
}

#[derive(Default)]
struct Cache {
    /// Whether the chain has other stores. This is `None` until head office has responded.
    has_other_stores: Option<bool>,
    is_reachable: bool,
    /// The requested resources, oldest first. A balance is in use if another store might hold part of it.
    known: VecDeque<(LimitedResource, HqCustody)>,
    /// The balances whose latest lookup was answered, oldest first, with `posted_elsewhere` from the response.
    looked_up: VecDeque<(LimitedResource, Option<i64>)>,
}

impl Cache {
    fn is_worth_waiting(&self) -> bool {
        self.has_other_stores == Some(true) && self.is_reachable
    }

    /// Returns the other stores' part of a balance, of which transfers have brought `gained` to this store.
    fn balance_elsewhere(&self, resource: &LimitedResource, gained: i64) -> BalanceElsewhere {
        // Until head office responds, it is safe to assume that other stores hold no value, but not that they
        // hold no debt.
        let is_debt = matches!(resource, LimitedResource::Account(_));
        if !self.has_other_stores.unwrap_or(is_debt) {
            return BalanceElsewhere::Nothing;
        }

        match self.looked_up.iter().find(|(known, _)| known == resource) {
            None => BalanceElsewhere::Unanswered,
            Some((_, None)) => BalanceElsewhere::Nothing,
            Some((_, Some(posted))) => BalanceElsewhere::Units(posted.saturating_sub(gained)),
        }
    }
}

/// Replaces a resource's entry in a cache, or removes it.
fn replace<T>(
    entries: &mut VecDeque<(LimitedResource, T)>,
    resource: &LimitedResource,
    value: Option<T>,
) {
    entries.retain(|(other, _)| other != resource);
    entries.extend(value.map(|value| (resource.clone(), value)));
    entries.drain(..entries.len().saturating_sub(CACHED_MAX));
}

pub struct ChainReservations {
    core: Core,
    reservations: ReservationClient,
    cache: Mutex<Cache>,
    /// Wakes the probe when a request has failed.
    failed: Notify,
}

impl ChainReservations {
    pub fn new(core: Core, reservations: ReservationClient) -> Arc<ChainReservations> {
        Arc::new(ChainReservations {
            core,
            reservations,
            cache: Mutex::default(),
            failed: Notify::new(),
        })
    }

    pub fn has_head_office(&self) -> bool {
        self.core.hq.link().is_some()
    }

    pub fn is_held_by_other_store(&self, resource: &LimitedResource) -> bool {
        self.cache
            .lock()
            .known
            .contains(&(resource.clone(), HqCustody::InUse))
    }

    pub fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        let cache = self.cache.lock();
        self.has_head_office()
            && cache.has_other_stores != Some(false)
            && !cache.known.contains(&(resource.clone(), HqCustody::Here))
    }

    fn record(&self, resource: &LimitedResource, custody: HqCustody) {
        replace(&mut self.cache.lock().known, resource, Some(custody));
    }

    /// Asks head office about a balance, for [`Self::balance_elsewhere`].
    pub async fn look_up(self: &Arc<Self>, resource: &LimitedResource, limit: Duration) {
        let Some(name) = self.read(|store| store.chain_wide_name(resource)).flatten() else {
            return;
        };

        // Even a response that nobody waits for tells the next command whether to wait.
        let chain = self.clone();
        let request = HqReservationRequest::LookUpBalance(name);
        let request = providers::spawn(async move { chain.call(request).await });

        let is_awaited = self.cache.lock().is_worth_waiting();
        let mut answer = None;
        if is_awaited {
            let finished = self.core.timeout(limit, request).await;
            answer = finished.and_then(|joined| joined.ok().flatten());
        }

        let posted = answer.map(|answer| answer.posted_elsewhere);
        replace(&mut self.cache.lock().looked_up, resource, posted);
    }

    /// Returns the part of a balance that is not in `store`, according to its latest lookup.
    pub fn balance_elsewhere(
        &self,
        store: &StoreView<'_>,
        resource: &LimitedResource,
    ) -> Result<BalanceElsewhere, TableError> {
        let is_shared = store.chain_wide_name(resource)?.is_some();
        let gained = store.gained_by_transfers(resource)?;

        if !is_shared || !self.has_head_office() {
            return Ok(BalanceElsewhere::Nothing);
        }
        Ok(self.cache.lock().balance_elsewhere(resource, gained))
    }

    pub async fn call(&self, request: HqReservationRequest) -> Option<HqReservationResponse> {
        let answer = self
            .core
            .hq
            .link()?
            .request_reservations(self.core.identity.store, request)
            .await;
        let mut cache = self.cache.lock();
        cache.is_reachable = !matches!(answer, Err(sync::HqLinkError::Unreachable(_)));
        if !cache.is_reachable {
            self.failed.notify_waiters();
        }
        let answer = answer
            .inspect_err(
                |error| tracing::debug!(%error, "reservation request to head office failed"),
            )
            .ok()?;
        cache.has_other_stores = Some(answer.has_other_stores);
        Some(answer)
    }

    /// Requests a resource from head office. If the response arrives after the command has stopped waiting,
    /// it is cached for the next command.
    pub async fn fetch(self: &Arc<Self>, resource: LimitedResource, limit: Duration) {
        // A receipt is requested only if it is known to be in another store.
        let is_receipt = matches!(resource, LimitedResource::Refund(_));
        if is_receipt {
            self.record(&resource, HqCustody::Unknown);
        } else if !is_single_use(&resource) {
            self.record(&resource, HqCustody::InUse);
        }
        let request = providers::spawn(self.clone().recall_balance(resource));
        let is_awaited = is_receipt || self.cache.lock().is_worth_waiting();
        if is_awaited {
            self.core.timeout(limit, request).await;
        }
    }

    /// Reads the committed state. An error is logged.
    fn read<T>(&self, read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>) -> Option<T> {
        let read = self.core.state.view(read);
        read.inspect_err(|error| tracing::warn!(%error, "failed to read the state"))
            .ok()
    }

    async fn recall_balance(self: Arc<Self>, resource: LimitedResource) -> Option<()> {
        let balance = self.read(|store| store.chain_wide_name(&resource))??;
        let is_receipt = matches!(resource, LimitedResource::Refund(_));
        let until = self.core.clock.monotonic_time() + TRANSFER_TIMEOUT;
        let mut answer = self
            .call(HqReservationRequest::RequestBalance(balance.clone()))
            .await?;

        // Another lane may have received the receipt before this one has applied the transfer.
        let was_elsewhere = answer.is_elsewhere || is_receipt;
        loop {
            if is_receipt || is_single_use(&resource) {
                self.record(&resource, answer.custody);
            }

            // A coupon can be accepted while its transfer is in progress. The store cannot pass it on once a
            // sale has reserved it, and grants no reservation after passing it on.
            if is_single_use(&resource)
                && answer.custody == HqCustody::Here
                && !self.read(|store| store.is_handed_over(&resource))?
            {
                return Some(());
            }

            if !answer.is_elsewhere || self.core.clock.monotonic_time() >= until {
                break;
            }

            self.core.clock.sleep(POLL_INTERVAL).await;
            answer = self
                .call(HqReservationRequest::PollBalance(balance.clone()))
                .await?;
        }

        if was_elsewhere {
            self.reservations.catch_up(RETRY_DELAY).await;
        }

        if !is_receipt && !is_single_use(&resource) {
            let custody = if answer.is_elsewhere {
                HqCustody::InUse
            } else {
                HqCustody::Here
            };
            self.record(&resource, custody);
        }
        Some(())
    }

    /// Returns the business day that a transfer counts toward. A closed day takes no more transfers.
    fn today(&self) -> Option<BusinessDay> {
        let now_ms = self.core.clock.wall_ms();
        self.read(|store| {
            let settings = store.settings();
            let now = StoreTime::default().local_time(now_ms, &settings.time_zone);
            let day = now.business_day_starting_at(settings.day_starts_at_hour);
            Ok(store.store_day(&day)?.map_or(day, |_| day.next()))
        })
    }

    /// Sends borrowed receipts back to the stores that issued them, while this lane is syncing.
    pub async fn run_send_back(self: Arc<Self>, mut news: watch::Receiver<Option<HqNews>>) {
        let mut applied = self.core.replica.watch_applied_index();
        let clock = &self.core.clock;
        // The time of the next attempt, by balance and by whether this store holds it.
        let mut due: BTreeMap<(String, bool), Duration> = BTreeMap::new();

        while news.wait_for(Option::is_some).await.is_ok() {
            applied.mark_unchanged();
            let idle = self.read(|store| {
                let mut idle = Vec::new();
                for receipt in store.receipts_to_send_back(BORROWED_MAX)? {
                    let resource = LimitedResource::Refund(receipt);
                    let is_here = store.has_custody(&resource)?;
                    idle.extend(
                        store
                            .chain_wide_name(&resource)?
                            .map(|name| (name, is_here)),
                    );
                }
                Ok(idle)
            });

            let now = clock.monotonic_time();
            let next = |key| {
                let at = due.get(&key).copied().unwrap_or(now + SEND_BACK_DELAY);
                (key, at)
            };
            due = idle.into_iter().flatten().map(next).collect();

            for ((balance, _), at) in due.iter_mut().filter(|(_, at)| **at <= now) {
                *at = now + SEND_BACK_RETRY;
                let request = HqReservationRequest::SendBack(balance.clone());
                if self.call(request).await.is_none() {
                    break;
                }
            }

            clock.sleep(SEND_BACK_DELAY).await;
            if due.is_empty() && applied.changed().await.is_err() {
                return;
            }
        }
    }

    /// Checks whether head office is reachable and has other stores, so that commands know whether to wait for it.
    pub async fn run_probe(self: Arc<Self>, mut stores: TopicWatch) {
        loop {
            let failed = self.failed.notified();
            stores.mark_seen();
            if self.call(HqReservationRequest::Probe).await.is_some() {
                tokio::select! {
                    biased;
                    () = stores.changed() => continue,
                    () = failed => {}
                }
            }
            self.core.clock.sleep(EXCHANGE_INTERVAL).await;
        }
    }

    /// Transfers balances to and from head office while this lane is syncing and has a quorum. If a transfer
    /// fails, head office requests it again.
    pub async fn run_exchange(self: Arc<Self>, mut news: watch::Receiver<Option<HqNews>>) {
        let mut topic = TopicWatch::new(&news, HqTopic::Balances);
        let clock = &self.core.clock;
        let mut done = (Vec::new(), Vec::new());

        while topic.connected().await {
            if !self.core.has_quorum() {
                clock.sleep(RETRY_DELAY).await;
                continue;
            }

            topic.mark_seen();
            let (sent, received) = std::mem::take(&mut done);
            match self
                .call(HqReservationRequest::Exchange { sent, received })
                .await
            {
                Some(HqReservationResponse {
                    outgoing, incoming, ..
                }) if !outgoing.is_empty() || !incoming.is_empty() => {
                    let Some(day) = self.today() else {
                        clock.sleep(RETRY_DELAY).await;
                        continue;
                    };
                    let transfer = Proposal::Transfer {
                        day,
                        incoming: incoming.clone(),
                        outgoing,
                    };
                    if let Ok(Outcome::Transferred(sent)) =
                        self.core.replica.propose(&transfer, RETRY_DELAY).await
                    {
                        done = (sent, incoming);
                        continue;
                    }
                }
                Some(_) => {
                    let retry = async {
                        clock.sleep(EXCHANGE_INTERVAL).await;
                        let is_open = |it: &Option<HqNews>| {
                            it.is_some_and(|it| it.versions.has_open_transfers)
                        };
                        drop(news.wait_for(is_open).await);
                    };
                    select(pin!(topic.changed()), pin!(retry)).await;
                    continue;
                }
                None => {}
            }

            clock.sleep(RETRY_DELAY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_debt_elsewhere_is_unknown_until_head_office_has_responded() {
        let account = LimitedResource::Account("700".into());
        let is_unknown = |has_other_stores| {
            let cache = Cache {
                has_other_stores,
                ..Cache::default()
            };
            cache.balance_elsewhere(&account, 0) == BalanceElsewhere::Unanswered
        };

        assert!(is_unknown(None));
        assert!(!is_unknown(Some(false)));
    }
}
