//! Counts the redemptions in earlier baskets, to determine how many more times a promotion with a store-wide
//! or daily limit can be redeemed.

use std::collections::BTreeMap;

use crate::{CompiledBook, Day, Instant, Pricing, PriorRedemptions, PromotionFile, PromotionId};

/// A promotion, a calendar day in the store's time zone, and optionally a household.
type DailyKey = (PromotionId, Day, Option<String>);

pub struct RedemptionCounts<'b> {
    book: &'b CompiledBook,
    /// The promotions that require a reservation.
    limited: Vec<PromotionId>,
    total: BTreeMap<PromotionId, u64>,
    /// Redemptions per day. A key without a household holds the store-wide count.
    daily: BTreeMap<DailyKey, u64>,
}

impl<'b> RedemptionCounts<'b> {
    pub fn new(book: &'b CompiledBook, file: &PromotionFile) -> RedemptionCounts<'b> {
        let limited = file
            .promotions
            .iter()
            .filter(|p| p.limits.needs_reservation());
        RedemptionCounts {
            book,
            limited: limited.map(|promotion| promotion.id.clone()).collect(),
            total: BTreeMap::new(),
            daily: BTreeMap::new(),
        }
    }

    /// Returns how many more times each limited promotion may be applied for this household at this time.
    pub fn remaining_redemptions(
        &self,
        at: Instant,
        household: Option<&String>,
    ) -> BTreeMap<PromotionId, u32> {
        let of = |id: &PromotionId| {
            let day = |household: Option<&String>| {
                let key = (id.clone(), Day::local(at), household.cloned());
                self.daily.get(&key).copied().unwrap_or(0)
            };
            let redeemed = PriorRedemptions {
                store: self.total.get(id).copied().unwrap_or(0),
                day: day(None),
                customer_day: household.map_or(0, |id| day(Some(id))),
            };
            Some((
                id.clone(),
                self.book.limits_of(id)?.remaining_redemptions(&redeemed),
            ))
        };

        self.limited.iter().filter_map(of).collect()
    }

    pub fn record_pricing(&mut self, pricing: &Pricing, at: Instant, household: Option<&String>) {
        let redeemed = pricing.redemption_counts().into_iter();
        for (promotion, times) in redeemed.filter(|(id, _)| self.limited.contains(id)) {
            let times = u64::from(times);
            *self.total.entry(promotion.clone()).or_default() += times;
            for household in [None].into_iter().chain(household.map(Some)) {
                let key = (promotion.clone(), Day::local(at), household.cloned());
                *self.daily.entry(key).or_default() += times;
            }
        }
    }
}
