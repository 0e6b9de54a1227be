//! Limits on how often promotions are given: which ones apply to a basket, and which are used up.

use crate::book::{Among, Compiled};
use crate::conditions::{Barrier, barrier};
use crate::state::State;
use crate::{Basket, CompiledBook, Instant, PromotionId, PromotionLimits, Shopper};

/// How often a promotion was given before, minus returns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GivenBefore {
    pub store: u64,
    /// On this business day.
    pub day: u64,
    /// To this customer on this business day.
    pub customer_day: u64,
}

impl PromotionLimits {
    /// Whether a lane needs a right to give it ([`Basket::rights`]), because it is limited in the store or per
    /// day.
    pub fn by_right(&self) -> bool {
        self.in_store() || self.customer_day.is_some()
    }

    /// Whether it is limited in the whole store, so that lanes share the limit.
    pub fn in_store(&self) -> bool {
        self.store.or(self.day).is_some()
    }

    /// How often it may still be given by right.
    pub fn left(&self, given: &GivenBefore) -> u32 {
        let left = [
            (self.store, given.store),
            (self.day, given.day),
            (self.customer_day, given.customer_day),
        ];
        let left = left.into_iter().filter_map(|(most, given)| {
            let given = u32::try_from(given).unwrap_or(u32::MAX);
            Some(most?.saturating_sub(given))
        });
        left.min().unwrap_or(0)
    }

    /// Whether it matters how often it was given in other baskets.
    pub fn beyond_basket(&self) -> bool {
        self.by_right() || self.customer.is_some() || self.is_tracked()
    }

    /// Whether it is a stamp card or has an allowance.
    pub fn is_tracked(&self) -> bool {
        self.stamp_card.is_some() || self.allowance.is_some()
    }
}

/// The promotions for a basket's lines whose limits count other baskets, too, in the order of their ids,
/// whether they are valid now or not.
pub fn limited<'b>(
    book: &'b CompiledBook,
    basket: &Basket,
) -> Vec<(&'b PromotionId, &'b PromotionLimits)> {
    if book.currency() != Some(basket.currency) || !book.is_limited() {
        return Vec::new();
    }
    let met = met(book, basket);
    let limited = met.filter(|promotion| promotion.limits.beyond_basket());
    limited.map(|p| (&p.id, &p.limits)).collect()
}

/// The promotions that a basket's lines meet, as far as limits go: what is limited is dominated by none.
fn met<'b>(book: &'b CompiledBook, basket: &Basket) -> impl Iterator<Item = &'b Compiled> {
    let state = State::new(book, basket, Among::Rivals);
    let met = book.met_by_any(state.met(), Among::Rivals);
    met.into_iter().map(|index| book.promotion(index))
}

/// The promotions that a basket would get if their limits were not reached: ids and names, in the order of the
/// ids.
pub fn used_up<'b>(
    book: &'b CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Vec<(&'b PromotionId, &'b str)> {
    if book.currency() != Some(basket.currency) || !book.is_limited() {
        return Vec::new();
    }
    let met = met(book, basket);
    let reached = |p: &&_| {
        matches!(
            barrier(p, basket, customer, at),
            Some(Barrier::LimitReached)
        )
    };
    let used_up = met.filter(reached);
    used_up.map(|p| (&p.id, p.name.as_str())).collect()
}
