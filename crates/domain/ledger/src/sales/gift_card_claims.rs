//! Takes back what declined offline payments have loaded onto gift cards.
//!
//! The store has a claim on each such card. The leader takes as much as the card holds in this store, and takes more if
//! value returns to it, from another store or by a refund. A card's balance never goes below zero for this, so the part
//! that was spent in time remains a loss.

use model::{Account, BearerCode, LimitedResource};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{Result, StoreView, Table, accumulate};

const CLAIMS_KEY: &[u8] = b"gift-card-claims";

/// The store's claim on one gift card. Amounts are in minor units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GiftCardClaim {
    pub number: BearerCode,
    pub claimed_minor: i64,
    pub taken_minor: i64,
    /// The Unix millisecond of the latest payment that the claim is for.
    pub paid_ms: u64,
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
                .min(claim.claimed_minor)
                .max(0);

            if target != claim.taken_minor {
                due.push((claim.number, target.saturating_sub(claim.taken_minor)));
            }
        }
        Ok(due)
    }
}

impl Rules<'_> {
    /// Adds to the amount that is claimed from a gift card for a payment at `paid_ms`.
    pub(crate) fn claim_gift_card(
        &mut self,
        number: &BearerCode,
        minor: i64,
        paid_ms: u64,
    ) -> Result<()> {
        self.change_claim(number, |claim| {
            accumulate(&mut claim.claimed_minor, minor);
            claim.paid_ms = claim.paid_ms.max(paid_ms);
        })
    }

    pub(crate) fn record_reclaim(&mut self, number: &BearerCode, minor: i64) -> Result<()> {
        if minor > 0 {
            self.mark_shrunk(&LimitedResource::GiftCard(number.clone()))?;
        }
        self.change_claim(number, |claim| accumulate(&mut claim.taken_minor, minor))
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
                    claimed_minor: 0,
                    taken_minor: 0,
                    paid_ms: 0,
                },
            );
        }

        change(&mut claims[at]);
        claims.retain(|claim| claim.claimed_minor != 0 || claim.taken_minor != 0);
        self.put_or_remove_row(Table::Meta, CLAIMS_KEY, &claims, !claims.is_empty())
    }
}
