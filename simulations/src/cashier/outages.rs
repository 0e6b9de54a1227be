//! Decides which of a cashier's experiences are the cost of an outage, and checks that there was an outage.

use std::time::Duration;

use model::{
    CartCommand, Command, ItemCommand, PaymentMethod, Receipt, Refusal, TenderCommand,
    UnavailableReason,
};

use super::SimCashier;
use crate::accounts::TrackedResource;
use crate::checks::healthy_lanes;
use crate::cost::StoreRequest;
use crate::customers::{JournalPosition, SimJournalHeads};
use crate::fixtures::limited_offers;

/// The least time that a real customer takes to get to another lane, in milliseconds. Simulated customers can
/// be faster than replication, which is not an outage.
const WALK_MS: u64 = 2_000;
/// How long lanes may take to start, dial and catch up after a fault has ended, in milliseconds.
const RECOVERY_MS: u64 = 10_000;
/// How long after the catalog the customers may reach a new lane, in milliseconds.
const CUSTOMERS_ARRIVE_MS: u64 = 1_000;
/// How long the healthy lanes may take to adapt to a new fault or a new leader.
const FAILOVER_TIME: Duration = Duration::from_secs(3);

impl SimCashier {
    /// Returns what a command needs from the store, given the open cart.
    pub(super) fn store_request(&self, command: &Command) -> Option<StoreRequest> {
        let tendered = match command {
            // The only scan that needs a reservation is that of a suspend ticket.
            Command::Cart(CartCommand::Resume { .. }) | Command::Item(ItemCommand::Scan { .. }) => {
                Some(StoreRequest::SuspendedSale)
            }
            _ if !self.returns.is_empty() => Some(StoreRequest::Refund),
            Command::Tender(TenderCommand::Tender { with, .. }) => match with {
                PaymentMethod::GiftCard { .. } => Some(StoreRequest::GiftCard),
                PaymentMethod::StoreCredit { .. } => Some(StoreRequest::StoreCredit),
                PaymentMethod::Points => Some(StoreRequest::Points),
                PaymentMethod::Voucher { .. } => Some(StoreRequest::Voucher),
                PaymentMethod::Account if self.store.scenario.has_credit_limit() => {
                    Some(StoreRequest::Account)
                }
                _ => None,
            },
            _ => None,
        };
        tendered.or((self.coupons > 0).then_some(StoreRequest::Coupon))
    }

    /// Reports a violation if the lane blames an outage although it has a working store to ask.
    pub(super) fn check_outage_is_real(&self, command: &Command, refusal: &Refusal) {
        let store = &self.store;
        let timeline = &store.timeline;

        // A store that commits without one of its lanes grants only what its settings and the daily limit allow.
        if matches!(refusal, Refusal::LanesMissing { .. }) && store.is_in_doubt() {
            return;
        }

        let is_quiet = !timeline.had_fault_within_ms(RECOVERY_MS);
        let since_ms = timeline
            .elapsed_ms()
            .saturating_sub(FAILOVER_TIME.as_millis() as u64);
        let faults = timeline.faults_within(FAILOVER_TIME);
        let healthy = healthy_lanes(store, Duration::ZERO);
        // A healthy majority does not help with a coupon that head office must confirm.
        let is_unaffected = !matches!(
            refusal,
            Refusal::CouponUnconfirmed { .. } | Refusal::OtherStoreUnreachable { .. }
        ) && faults.iter().all(|fault| fault.from_ms < since_ms)
            && healthy.contains_key(&self.slot.number())
            && timeline
                .steady_leader(FAILOVER_TIME)
                .is_some_and(|leader| healthy.contains_key(&leader));
        if is_quiet || is_unaffected {
            self.report_refusal(command, refusal);
        }
    }

    /// Returns whether a customer is gone, because every lane that had them lost its disk or the sector.
    pub(super) fn is_customer_lost(&self, customer: &str) -> bool {
        let store = &self.store;
        let has_lost_data = !store.lost_lanes().is_empty()
            || store
                .slots()
                .iter()
                .any(|it| it.device.was_ever_corrupted());
        has_lost_data
            && store.running_lanes().iter().all(|(_, process)| {
                let found = process
                    .lane
                    .store
                    .query(|it| it.store.resolve_customer(&customer.into()));
                !matches!(found, Ok(Some(_)))
            })
    }

    /// Returns whether a command may concern a customer who is gone. A lane that may be behind does not name them.
    pub(super) fn needs_lost_customer(&self, command: &Command) -> bool {
        if let Command::Customer(model::CustomerCommand::SetCustomer { customer }) = command {
            return self.is_customer_lost(&customer.0);
        }
        crate::fixtures::CUSTOMER_IDS
            .iter()
            .any(|id| self.is_customer_lost(id))
    }

    /// Returns whether the lane is new or has had a bad sector, and its peers may not have sent the customers yet.
    pub(super) fn may_lack_customers(&self) -> bool {
        let timeline = &self.store.timeline;
        let had_none = self.new_since_ms.is_some() || self.slot.device.was_ever_corrupted();
        (had_none && timeline.had_fault_within_ms(RECOVERY_MS))
            || self
                .new_since_ms
                .is_some_and(|ms| timeline.elapsed_ms() < ms + CUSTOMERS_ARRIVE_MS)
    }

    /// Returns whether a resource was refused because it is reserved by a lane that is off, frozen or
    /// partitioned. If that lane is working, two customers are simply competing for the resource.
    pub(super) fn is_held_by_absent_lane(&self, refusal: &Refusal) -> bool {
        let Refusal::InUse { lane, .. } = refusal else {
            return false;
        };
        let Some(slot) = self.store.machine_of_register(*lane) else {
            return true;
        };
        let holder = slot.number();
        let leader = self.store.timeline.steady_leader(FAILOVER_TIME);
        let carries_release =
            |to| to == self.slot.number() || leader.is_none_or(|leader| to == leader);

        let faults = self.store.timeline.faults_within(Duration::ZERO);
        let mut links = faults.iter().flat_map(|fault| &fault.links);
        links.any(|(from, to)| *from == holder && carries_release(*to))
            || slot.is_off()
            || slot.is_frozen()
    }

    /// Records a refusal if the lane lacks the entry at `at`, which issued the customer's card, receipt or
    /// ticket. `held` contains the lane's journal heads at the time of the request.
    pub(super) fn record_if_unreplicated(
        &self,
        request: StoreRequest,
        at: JournalPosition,
        held: &SimJournalHeads,
        refusal: &Refusal,
    ) {
        let issued_ms = self.store.cost.issued_ms(at);
        let now_ms = self.store.timeline.elapsed_ms();
        if !at.is_covered_by(held)
            && issued_ms.is_some_and(|issued_ms| issued_ms + WALK_MS <= now_ms)
        {
            self.store.record_refusal(&self.slot, request, refusal);
        }
    }

    /// Reads from the screen which offers the lane does not apply because it is offline.
    pub(super) fn note_withheld_offers(&mut self) {
        let view = self.slot.process().map(|process| process.view());
        let unavailable = view.iter().flat_map(|view| &view.unavailable_promotions);
        let withheld = unavailable.filter(|offer| offer.reason == UnavailableReason::Offline);
        self.withheld_offers = withheld.map(|offer| offer.promotion.clone()).collect();
    }

    /// Records a completed sale, and the offers that its customer missed although they were not sold out.
    pub(super) fn record_sale_cost(&mut self, receipt: &Receipt, place: JournalPosition) {
        let store = &self.store;
        let withheld = std::mem::take(&mut self.withheld_offers);
        if store.scenario.standalone {
            store.cost.record_issue(place, store.timeline.elapsed_ms());
        } else if !self.slot.has_twin() {
            // The losing branch of a fork never reaches head office under the lane's id.
            store.cost.record_sale(place, store.timeline.elapsed_ms());
        }
        for offer in limited_offers().iter().filter(|offer| offer.is_store_wide) {
            let is_missed = withheld.iter().any(|id| id == offer.promotion) && {
                let resource = TrackedResource::Offer(offer.promotion, None);
                store
                    .accounts
                    .balances()
                    .get(&resource)
                    .is_none_or(|left| *left > 0)
            };
            let mut applied = receipt.totals.promotions.iter();
            if is_missed || applied.any(|part| part.promotion == offer.promotion) {
                store.cost.record_request();
            }
            if is_missed {
                let reason = format!(
                    "{} was not applied to receipt {}",
                    offer.promotion, receipt.id
                );
                store.record_refusal(&self.slot, StoreRequest::Offer, &reason);
            }
        }
    }
}
