//! Tracks the risks that a lane reports to its cashier, and checks that they are allowed and capped.
//!
//! A recorded risk excuses an overpayment of the same resource, up to the number of units that were risked.
//! Any other overpayment violates guarantee P3.

use api::CommandOutput;
use catalog::ResourceKind;
use model::{BusinessDay, CartEvent, Demand, Event, LimitedResource, Reservation, Risk, SaleEvent};

use super::SimCashier;
use crate::accounts::TrackedResource;
use crate::checks::{Check, Excuse, misses_a_lane};
use crate::fixtures::limited_offers;
use crate::scenario::Cents;

/// The unconfirmed resources in the open cart, each with the business day on which it was risked.
pub(super) type OpenRisks = Vec<(BusinessDay, Demand)>;

/// Returns whether a command spent points without confirmation.
pub(super) fn risks_points(done: &CommandOutput) -> bool {
    done.events.iter().any(|event| match event {
        Event::Cart(CartEvent::ReservationsHeld {
            risk: Some(risk), ..
        }) => risk
            .taken
            .iter()
            .any(|taken| taken.reservation.resource.kind() == ResourceKind::Points),
        _ => false,
    })
}

impl SimCashier {
    pub(super) fn track_risks(&mut self, event: &Event) {
        self.store.accounts.observe_risk(event);
        match event {
            Event::Cart(CartEvent::ReservationsHeld {
                cart,
                reservations,
                risk,
                drawn,
            }) => {
                if let Some(risk) = risk {
                    self.accept_risk(risk, reservations, drawn);
                }
                // The limit of P3: an unseen copy of a voter grants what its twin may grant too. The `reported`
                // check still requires an exception for every overspend.
                let timeline = &self.store.timeline;
                if timeline.excuse_if(
                    Excuse::UnseenClone,
                    self.store.is_in_split_epoch(&self.slot),
                ) || timeline
                    .excuse_if(Excuse::ConfirmedOff, self.store.has_lane_confirmed_off())
                {
                    self.store.accounts.assume_risk(*cart, reservations);
                    reservations.iter().for_each(|it| self.excuse(it));
                }
                // A voided line or canceled tender is no longer at risk.
                self.risks.retain(|(_, demand)| {
                    let resource = &demand.reservation.resource;
                    resource.kind() == ResourceKind::Sale
                        || reservations.iter().any(|held| held.resource == *resource)
                });
            }
            Event::Sale(SaleEvent::Completed { .. } | SaleEvent::Suspended { .. }) => {
                for (day, demand) in std::mem::take(&mut self.risks) {
                    self.add_to_daily_risk(day, &demand);
                }
            }
            Event::Sale(SaleEvent::CartVoided { .. } | SaleEvent::CartOpened { .. }) => {
                self.risks.clear()
            }
            _ => {}
        }
    }

    /// Records a risk. `held` lists all of the cart's reservations, and `drawn` the shares that it just took.
    fn accept_risk(&mut self, risk: &Risk, held: &[Reservation], drawn: &[model::Share]) {
        for demand in &risk.taken {
            self.risks.push((risk.day, demand.clone()));
            let kind = demand.reservation.resource.kind();
            let scenario = &self.store.scenario;
            // A manager who continues without a lane accepts a risk of any kind, until that lane is back. So does a
            // store that opens without a lane, unless its settings refuse risks.
            let is_forced = !self.store.missing_lanes().is_empty();
            let accepts_doubt = is_forced || scenario.allows_risk(ResourceKind::StoredValue);
            if scenario.allows_risk(kind) || (accepts_doubt && self.store.is_in_doubt()) {
                self.excuse(&demand.reservation);
                // A sale that is resumed twice also spends its tenders twice.
                if kind == ResourceKind::Sale {
                    held.iter().for_each(|reservation| self.excuse(reservation));
                }
                continue;
            }
            // Under any policy, a lane may resume an unpaid sale, and may take a coupon or voucher that the store has
            // confirmed but head office has not. Neither can cause an overpayment within this store.
            let is_harmless = matches!(kind, ResourceKind::Coupon | ResourceKind::Voucher)
                || (kind == ResourceKind::Sale && demand.worth_minor == 0);
            // Until a lane knows why a new epoch began, it also counts what the store has granted as a risk.
            let shares = drawn
                .iter()
                .map(|share| &share.reservation)
                .filter(|it| it.resource == demand.reservation.resource);
            let is_granted = shares.map(|it| it.units).sum::<i64>() >= demand.reservation.units;
            let must_refuse = kind == ResourceKind::StoredValue
                && self
                    .slot
                    .process()
                    .is_some_and(|it| misses_a_lane(&it.lane));
            if must_refuse || !(is_harmless || is_granted) {
                let message = format!("it risked {demand:?}, which the settings forbid");
                self.report_violation(Check::NeverOverspent, message);
            }
        }
    }

    /// Excuses the reservations of the sale that was open on the cloned disk. This is a known gap in P3: one machine
    /// can release them while the other, which cannot know that yet, completes the sale.
    pub(super) fn excuse_cloned_reservations(&self) {
        if let Some(cart) = self.open_cart() {
            self.store
                .timeline
                .excuse_if(Excuse::UnseenClone, !cart.reservations.is_empty());
            cart.reservations.iter().for_each(|it| self.excuse(it));
        }
    }

    /// Allows the accounts behind a reservation to be overdrawn by its amount.
    fn excuse(&self, Reservation { resource, units }: &Reservation) {
        let accounts = &self.store.accounts;
        let tracked = match resource {
            LimitedResource::Refund(receipt) => {
                for (source, milli) in self.returns.values() {
                    if source.0 == receipt.as_str() {
                        accounts.record_risk(TrackedResource::Line(source.clone()), *milli);
                    }
                }
                return;
            }
            LimitedResource::Offer {
                promotion,
                customer,
                ..
            } if let Some(offer) = limited_offers().iter().find(|it| it.promotion == promotion) => {
                TrackedResource::Offer(offer.promotion, customer.clone())
            }
            LimitedResource::Coupon(code) => TrackedResource::Coupon(code.clone()),
            LimitedResource::Voucher(code) => TrackedResource::Voucher(code.expose().to_owned()),
            LimitedResource::GiftCard(code) => TrackedResource::GiftCard(code.expose().to_owned()),
            LimitedResource::StoreCredit(code) => {
                TrackedResource::StoreCredit(code.expose().to_owned())
            }
            LimitedResource::Points(customer) => TrackedResource::Points(customer.clone()),
            LimitedResource::Account(customer) => TrackedResource::OnAccount(customer.clone()),
            LimitedResource::SuspendedSale(ticket) => {
                TrackedResource::SuspendedCart(ticket.clone())
            }
            LimitedResource::OfflineCards => {
                return accounts.with_charges(|charges| charges.risked_minor += units);
            }
            // The simulator keeps no account for the other resources.
            _ => return,
        };
        accounts.record_risk(tracked, *units);
    }

    fn add_to_daily_risk(&self, day: BusinessDay, demand: &Demand) {
        let total = Cents(self.store.cost.record_risk(&self.slot.label(), day, demand));
        let limit = Cents(self.store.scenario.daily_risk_limit_minor());
        if total > limit {
            let message = format!("it risked {total} on {day}, but the daily limit is {limit}");
            self.report_violation(Check::NeverOverspent, message);
        }
    }
}
