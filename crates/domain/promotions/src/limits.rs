//! Redemption limits. Finds the limited promotions that match a basket, and those that have reached their
//! limits.

use crate::book::{CompiledPromotion, PromotionScope};
use crate::conditions::{UnmetCondition, unmet_condition};
use crate::state::State;
use crate::{
    Basket, CompiledBook, Instant, PriorRedemptions, PromotionId, PromotionLimits, Shopper,
};

impl PromotionLimits {
    /// Whether a lane needs a reservation ([`Basket::reservations`]) to apply the promotion, because it has a
    /// store-wide or daily limit.
    pub fn needs_reservation(&self) -> bool {
        self.is_store_wide() || self.customer_day.is_some()
    }

    /// Whether the promotion has a store-wide limit that all lanes share.
    pub fn is_store_wide(&self) -> bool {
        self.store.or(self.day).is_some()
    }

    /// Returns how many redemptions remain under the store-wide, daily and per-customer daily limits. Returns
    /// 0 if the promotion has none of these limits.
    pub fn remaining_redemptions(&self, prior: &PriorRedemptions) -> u32 {
        let left = [
            (self.store, prior.store),
            (self.day, prior.day),
            (self.customer_day, prior.customer_day),
        ];
        let left = left.into_iter().filter_map(|(most, prior)| {
            let prior = u32::try_from(prior).unwrap_or(u32::MAX);
            Some(most?.saturating_sub(prior))
        });
        left.min().unwrap_or(0)
    }

    /// Whether any limit depends on redemptions in other baskets.
    pub fn spans_baskets(&self) -> bool {
        self.needs_reservation() || self.customer.is_some() || self.is_tracked()
    }

    /// Whether the promotion is a stamp card or has an allowance.
    pub fn is_tracked(&self) -> bool {
        self.stamp_card.is_some() || self.allowance.is_some()
    }
}

/// Returns the promotions that match a basket's lines and whose limits apply across baskets. The result is
/// sorted by id, and includes promotions that are not currently active.
pub fn limited_promotions<'b>(
    book: &'b CompiledBook,
    basket: &Basket,
) -> Vec<(&'b PromotionId, &'b PromotionLimits)> {
    let met = candidates(book, basket).into_iter();
    let limited = met.filter(|promotion| promotion.limits.spans_baskets());
    limited.map(|p| (&p.id, &p.limits)).collect()
}

/// Returns the promotions that may apply to a basket. A promotion is omitted if it has no limits and another
/// promotion always beats it.
fn candidates<'b>(book: &'b CompiledBook, basket: &Basket) -> Vec<&'b CompiledPromotion> {
    // Only limits that span baskets matter here.
    if book.currency() != Some(basket.currency) || !book.has_cross_basket_limits() {
        return Vec::new();
    }

    let state = State::new(book, basket, PromotionScope::Undominated);
    let candidates = state.merged_candidates(book);
    candidates
        .into_iter()
        .map(|index| book.promotion(index))
        .collect()
}

/// Returns the id and name of each promotion that a basket would get if its limit had not been reached,
/// sorted by id.
pub fn exhausted_promotions<'b>(
    book: &'b CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Vec<(&'b PromotionId, &'b str)> {
    let met = candidates(book, basket).into_iter();
    let exhausted = met
        .filter(|p| unmet_condition(p, basket, customer, at) == Some(UnmetCondition::LimitReached));
    exhausted.map(|p| (&p.id, p.name.as_str())).collect()
}
