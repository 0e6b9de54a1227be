//! Checks what customers experience on an ordinary day after a night: nobody waits for a manager, a known gift card
//! pays, and no gift card pays twice at lanes that reach each other.

use std::time::Duration;

use catalog::ResourceKind;
use model::{Command, PaymentMethod, Receipt, Refusal, Tender, TenderCommand};

use super::SimCashier;
use crate::accounts::TrackedResource;
use crate::checks::Check;
use crate::customers::JournalPosition;
use crate::switches::WARM_UP;

/// Returns the gift cards that paid for a receipt, with the amounts in cents.
fn gift_card_payments(receipt: &Receipt) -> impl Iterator<Item = (&str, i64)> {
    receipt.tenders.iter().filter_map(|tender| match tender {
        Tender::GiftCard { number, amount, .. } if amount.minor() > 0 => {
            Some((number.expose(), amount.minor()))
        }
        _ => None,
    })
}

impl SimCashier {
    /// Checks that the night is not the reason for a refusal.
    pub(super) fn check_refusal_after_night(&self, command: &Command, refusal: &Refusal) {
        let Some(morning_ms) = self.store.ordinary_morning_ms() else {
            return;
        };

        let is_wrong = match refusal {
            Refusal::RiskNeeded { .. } => true,
            Refusal::UnknownGiftCard { .. }
            | Refusal::CannotCheck { .. }
            | Refusal::NotConfirmed { .. }
            | Refusal::Offline { .. } => self.tenders_known_gift_card(command, morning_ms),
            _ => false,
        };
        self.slot.require(Check::NeverBlocked, !is_wrong, || {
            format!("on an ordinary day, {command:?} was refused: {refusal}")
        });
    }

    /// Returns whether `command` tenders a gift card from an earlier day, which an open lane or head office knows.
    fn tenders_known_gift_card(&self, command: &Command, morning_ms: u64) -> bool {
        let store = &self.store;
        let Command::Tender(TenderCommand::Tender {
            with: PaymentMethod::GiftCard { number },
            ..
        }) = command
        else {
            return false;
        };
        let Some(place) = store.customers.credit_position(number) else {
            return false;
        };
        let is_old = store
            .cost
            .issued_ms(place)
            .is_some_and(|issued_ms| issued_ms < morning_ms);
        if !is_old || !store.scenario.allows_risk(ResourceKind::StoredValue) {
            return false;
        }

        let mut is_at_open_lane = false;
        for (slot, process) in store.running_lanes() {
            if place.is_covered_by(&process.lane.store.journal().heads()) {
                // A lane that has just been switched on may be the one that brings the card.
                if !slot.is_open_for(WARM_UP / 2) {
                    return false;
                }
                is_at_open_lane = true;
            }
        }

        let today = Duration::from_millis(store.timeline.elapsed_ms() - morning_ms);
        let is_at_head_office = store.had_head_office_for(today)
            && store.office.acknowledged_of_lane(place.lane) >= place.seq;
        is_at_open_lane || is_at_head_office
    }

    /// Checks that only a payment at an absent lane explains an overdrawn gift card. A recorded risk does not.
    pub(super) fn check_gift_cards_after_night(&self, receipt: &Receipt) {
        let store = &self.store;
        let Some(morning_ms) = store.ordinary_morning_ms() else {
            return;
        };
        // The tenders of a resumed sale may be from an earlier day.
        if self.cash.may_be_prepaid {
            return;
        }

        for (number, _) in gift_card_payments(receipt) {
            let card = TrackedResource::GiftCard(number.to_owned());
            let mut left = store.accounts.balances().get(&card).copied().unwrap_or(0);
            for sale in store.acknowledged_sales() {
                let place = JournalPosition {
                    lane: sale.lane,
                    seq: sale.seq,
                };
                let is_old = store
                    .cost
                    .issued_ms(place)
                    .is_none_or(|issued_ms| issued_ms < morning_ms);
                if is_old && !place.is_covered_by(&self.heads_at_payment) {
                    let unknown =
                        gift_card_payments(&sale.receipt).filter(|(other, _)| *other == number);
                    left += unknown.map(|(_, minor)| minor).sum::<i64>();
                }
            }

            self.slot.require(Check::NeverOverspent, left >= 0, || {
                format!("{card} was overspent among lanes that reach each other")
            });
        }
    }
}
