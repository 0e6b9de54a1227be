//! Takes back what declined offline payments have loaded onto gift cards.
//!
//! The store has a claim on each such card. The leader takes as much as the card holds in this store, and takes more if
//! value returns to it, from another store or by a refund. A card's balance never goes below zero for this, so the part
//! that was spent in time remains a loss. Whoever loads the card afterward owes nothing, so a load limits the claim to what
//! the card held before. So does a manager's settlement, after which the customer may have paid.

use i18n::exception;
use model::{Account, BearerCode, LimitedResource, OfflineCardPayment, Receipt};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{Result, StoreView, Subject, Table, accumulate};

const CLAIMS_KEY: &[u8] = b"gift-card-claims";

/// The store's claim on one gift card. Amounts are in minor units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GiftCardClaim {
    pub number: BearerCode,
    /// What the declined payments have loaded.
    loaded_minor: i64,
    /// The most that can be taken, once the card has been loaded again or the loss has been settled.
    limit_minor: Option<i64>,
    pub taken_minor: i64,
    /// The Unix millisecond of the latest payment that the claim is for.
    pub paid_ms: u64,
    /// The merchant reference of the payment that last changed the claim.
    reference: String,
}

impl GiftCardClaim {
    pub fn claimed_minor(&self) -> i64 {
        self.loaded_minor.min(self.limit_minor.unwrap_or(i64::MAX))
    }
}

impl StoreView<'_> {
    /// Returns the claims in order of their cards.
    pub fn gift_card_claims(&self) -> Result<Vec<GiftCardClaim>> {
        self.row_or_default(Table::Meta, CLAIMS_KEY)
    }

    /// Returns the amounts to take from gift cards now. A negative one is to be given back, because its payment has
    /// succeeded after all, or because two leaders have taken it.
    pub fn due_reclaims(&self) -> Result<Vec<(BearerCode, i64)>> {
        let mut due = Vec::new();
        for claim in self.gift_card_claims()? {
            let balance = self.balance(&Account::GiftCard(claim.number.clone()))?;
            let unspent = balance.saturating_add(claim.taken_minor);

            // A sale that has reserved part of the balance may still finish.
            let escrow = self.escrow(&LimitedResource::GiftCard(claim.number.clone()))?;
            let target = unspent
                .saturating_sub(escrow.held_units())
                .min(claim.claimed_minor())
                .max(0);

            if target != claim.taken_minor {
                due.push((
                    claim.number.clone(),
                    target.saturating_sub(claim.taken_minor),
                ));
            }
        }
        Ok(due)
    }
}

impl Rules<'_> {
    /// Adds to the amount that is claimed from a gift card for `payment`.
    pub(crate) fn claim_gift_card(
        &mut self,
        number: &BearerCode,
        minor: i64,
        payment: &OfflineCardPayment,
    ) -> Result<()> {
        self.change_claim(number, |claim| {
            accumulate(&mut claim.loaded_minor, minor);
            if let Some(limit) = &mut claim.limit_minor {
                accumulate(limit, minor.max(0));
            }

            claim.paid_ms = claim.paid_ms.max(payment.at.unix_ms);
            claim.reference.clone_from(&payment.card.reference);
        })
    }

    /// Keeps the existing claims from taking what a receipt has loaded. The receipt must have been posted.
    pub(crate) fn protect_loads(&mut self, receipt: &Receipt) -> Result<()> {
        let lines = receipt
            .lines
            .iter()
            .filter(|it| it.detail.returned.is_none());
        let loaded = Vec::from_iter(lines.filter_map(|it| it.detail.gift_card.as_ref()));
        if loaded.is_empty() {
            return Ok(());
        }

        let postings = receipt.postings();
        for claim in self.view().gift_card_claims()? {
            if !loaded.contains(&&claim.number) {
                continue;
            }

            let account = Account::GiftCard(claim.number.clone());
            let credits = postings.iter().flat_map(model::Posting::debits);
            let credits = credits.filter(|(of, debit)| **of == account && *debit < 0);

            let debit_minor = credits.fold(0_i64, |sum, (_, debit)| sum.saturating_add(debit));
            self.limit_claim(&claim, debit_minor)?;
        }
        Ok(())
    }

    /// Keeps the claims for the payment that an exception is about from taking anything that reaches their cards later.
    pub(crate) fn close_claims(&mut self, payment: Subject) -> Result<()> {
        for claim in self.view().gift_card_claims()? {
            if Subject::of(&claim.reference) == payment {
                self.limit_claim(&claim, 0)?;
            }
        }
        Ok(())
    }

    /// Limits a claim to what its card holds, after adding `change_minor`. That includes any part that is in another store.
    fn limit_claim(&mut self, claim: &GiftCardClaim, change_minor: i64) -> Result<()> {
        let store = self.view();
        let balance = store.balance(&Account::GiftCard(claim.number.clone()))?;
        let gained = store.gained_by_transfers(&LimitedResource::GiftCard(claim.number.clone()))?;

        let held = balance.saturating_add(change_minor).max(0);
        let unspent = held
            .saturating_sub(gained.min(0))
            .saturating_add(claim.taken_minor);

        let limit = Some(unspent.min(claim.claimed_minor()));
        self.change_claim(&claim.number, |claim| claim.limit_minor = limit)
    }

    /// Records that `amount` was taken from a gift card, or given back if it is negative, and tells the manager.
    pub(crate) fn record_reclaim(&mut self, number: &BearerCode, amount: Money) -> Result<()> {
        if amount.minor() > 0 {
            self.mark_shrunk(&LimitedResource::GiftCard(number.clone()))?;
        }

        let mut claims = self.view().gift_card_claims()?.into_iter();
        if let Some(claim) = claims.find(|claim| claim.number == *number)
            && let Some(raised) = self.view().open_unpaid_exception(&claim.reference)?
        {
            let digits = number.last_four();
            let note = if amount.is_negative() {
                let amount = -amount;
                exception::GiftCardRestored { amount, digits }.note()
            } else {
                exception::GiftCardTaken { amount, digits }.note()
            };
            self.add_to_exception(raised, note)?;
        }

        self.change_claim(number, |claim| {
            accumulate(&mut claim.taken_minor, amount.minor())
        })
    }

    fn change_claim(
        &mut self,
        number: &BearerCode,
        change: impl FnOnce(&mut GiftCardClaim),
    ) -> Result<()> {
        let mut claims = self.view().gift_card_claims()?;
        let at = claims.partition_point(|claim| claim.number < *number);
        if claims.get(at).is_none_or(|claim| claim.number != *number) {
            claims.insert(
                at,
                GiftCardClaim {
                    number: number.clone(),
                    loaded_minor: 0,
                    limit_minor: None,
                    taken_minor: 0,
                    paid_ms: 0,
                    reference: String::new(),
                },
            );
        }

        change(&mut claims[at]);
        claims.retain(|claim| claim.loaded_minor != 0 || claim.taken_minor != 0);
        self.put_or_remove_row(Table::Meta, CLAIMS_KEY, &claims, !claims.is_empty())
    }
}
