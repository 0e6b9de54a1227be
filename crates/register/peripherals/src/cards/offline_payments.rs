//! Schedules the submission of card payments that were accepted while the acquirer was unreachable.
//!
//! Each lane submits its own payments. If a lane stays offline for a long time, the other lanes submit its
//! payments through that lane's terminal. The lowest-numbered lane tries first. The lanes need no
//! coordination, because the terminal charges each payment only once no matter who asks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use ledger::{LaneId, LaneRecord};
use model::{CardTenderRef, CartPhase, OfflineCardPayment, Register};
use replica::LaneError;

use crate::Services;

/// The delay before retrying a payment.
const RETRY_DELAY: Duration = Duration::from_secs(20);

pub struct OfflinePaymentQueue {
    services: Services,
    /// The time of each payment's next attempt.
    retry_at: BTreeMap<CardTenderRef, Duration>,
    /// The time at which each offline lane was first seen offline.
    offline_since: BTreeMap<LaneId, Duration>,
    /// Pending payments taken over from lanes that have been offline for a long time.
    adopted: Vec<OfflineCardPayment>,
    next_poll: Duration,
}

impl OfflinePaymentQueue {
    pub fn new(services: Services) -> OfflinePaymentQueue {
        OfflinePaymentQueue {
            services,
            retry_at: BTreeMap::new(),
            offline_since: BTreeMap::new(),
            adopted: Vec::new(),
            next_poll: Duration::ZERO,
        }
    }

    /// Returns how often an idle lane should call [`Self::next_due_payment`].
    pub fn poll_interval(&self) -> Duration {
        self.services.timeouts.offline_cards_poll
    }

    /// Returns the next payment to submit. Returns `None` while a customer is paying, because the customer
    /// may need the terminal.
    pub fn next_due_payment(&mut self, register: &Register) -> Option<OfflineCardPayment> {
        let cart = register.cart.as_ref();
        if cart.is_some_and(|cart| matches!(cart.phase, CartPhase::Paying { .. })) {
            return None;
        }
        let now = self.services.clock.monotonic_time();
        if now >= self.next_poll {
            self.next_poll = now + self.poll_interval();
            self.adopted = self.orphaned_payments(now).unwrap_or_else(|error| {
                tracing::warn!(%error, "failed to read the pending card payments of offline lanes");
                Vec::new()
            });
        }
        let own = register.cards.uncharged.values();
        let mut waiting = own.chain(&self.adopted);
        let is_due = |stored: &&OfflineCardPayment| {
            self.retry_at
                .get(&stored.source)
                .is_none_or(|at| *at <= now)
        };
        waiting.find(is_due).cloned()
    }

    /// Records an attempt to submit a payment. `is_final` means that the outcome is known and no retry is
    /// needed.
    pub fn record_attempt(&mut self, source: &CardTenderRef, is_final: bool) {
        let now = self.services.clock.monotonic_time();
        self.retry_at.retain(|_, at| *at > now);
        self.retry_at.insert(source.clone(), now + RETRY_DELAY);
        if is_final {
            self.adopted.retain(|stored| stored.source != *source);
        }
    }

    /// Returns the pending payments of other lanes that have been offline for a long time.
    fn orphaned_payments(&mut self, now: Duration) -> Result<Vec<OfflineCardPayment>, LaneError> {
        let services = &self.services;
        let connected = services.network.connected_peers();
        let is_away = |record: &LaneRecord| {
            let is_here = connected.iter().any(|peer| peer.0 == record.peer);
            record.lane != services.identity.lane && !is_here
        };
        let read = services.tentative.view(|store| {
            let mut away = BTreeMap::new();
            for record in store.lanes()?.iter().filter(|record| is_away(record)) {
                let since = self.offline_since.get(&record.lane).copied();
                away.insert(record.lane, since.unwrap_or(now));
            }

            let is_before =
                |lane: &&LaneRecord| lane.is_member() && lane.number < services.identity.number;
            let turn = store.lanes()?.iter().filter(is_before).count() as u32 + 1;
            let patience = services.timeouts.adopt_cards_after.saturating_mul(turn);
            let long = away
                .iter()
                .filter(|(_, since)| now.saturating_sub(**since) >= patience);
            let long: BTreeSet<LaneId> = long.map(|(lane, _)| *lane).collect();
            let left = if long.is_empty() {
                Vec::new()
            } else {
                store.offline_cards()?
            };
            let left = left.into_iter().filter(|card| long.contains(&card.lane));
            let left = left.map(|card| card.payment).collect();
            Ok((away, left))
        });
        let (away, left) = read?;
        self.offline_since = away;
        Ok(left)
    }
}
