//! Reprices past baskets and adds up the effect of each promotion.
//!
//! Baskets must be priced in chronological order. A customer's earlier purchases, spending and redemptions
//! carry over to their later baskets, and limited promotions run out.

mod redemptions;

use std::collections::BTreeMap;

use money::Money;

use crate::{
    Basket, BasketLine, CompiledBook, Instant, Pricing, PromotionFile, PromotionId, Shopper,
    evaluate,
};
use redemptions::RedemptionCounts;

/// The effect that a promotion would have had on the past baskets.
#[derive(Default)]
pub struct ReplayedPromotion {
    pub baskets: u64,
    pub times: u64,
    /// The number of units on the lines that the promotion discounted. A weighed item counts as one unit.
    pub units: i64,
    /// The revenue from the discounted lines after all promotions.
    pub revenue_minor: i64,
    pub cost_minor: i64,
    pub points: i64,
    pub coupons: u64,
}

/// The totals of all baskets.
#[derive(Default)]
pub struct ReplayTotals {
    pub baskets: u64,
    /// The number of baskets to which at least one promotion applied.
    pub promoted: u64,
    pub units: i64,
    pub gross_minor: i64,
    pub discount_minor: i64,
    pub unproven: u64,
}

/// The results of the baskets that were repriced so far.
pub struct BasketReplay<'b> {
    book: &'b CompiledBook,
    households: BTreeMap<String, Shopper>,
    redemptions: RedemptionCounts<'b>,
    pub stats: BTreeMap<PromotionId, ReplayedPromotion>,
    pub totals: ReplayTotals,
}

impl<'b> BasketReplay<'b> {
    pub fn new(book: &'b CompiledBook, file: &PromotionFile) -> BasketReplay<'b> {
        BasketReplay {
            book,
            households: BTreeMap::new(),
            redemptions: RedemptionCounts::new(book, file),
            stats: BTreeMap::new(),
            totals: ReplayTotals::default(),
        }
    }

    /// Prices the next basket. `shopper` describes the customer as of their first basket.
    pub fn price(&mut self, mut basket: Basket, shopper: Shopper, at: Instant) {
        let household = shopper.id.as_ref().map(|id| id.0.clone());
        basket.reservations = self
            .redemptions
            .remaining_redemptions(at, household.as_ref());
        let known = household.as_ref().and_then(|id| self.households.remove(id));
        let mut customer = known.unwrap_or(shopper);

        let pricing = evaluate(self.book, &basket, &customer, at);
        self.redemptions
            .record_pricing(&pricing, at, household.as_ref());
        if let Some(id) = household {
            add_to_history(&mut customer, &basket, &pricing, self.book, at);
            self.households.insert(id, customer);
        }

        self.count(&basket, &pricing);
    }

    fn count(&mut self, basket: &Basket, pricing: &Pricing) {
        let totals = &mut self.totals;
        totals.baskets += 1;
        totals.units += basket.lines.iter().map(pieces).sum::<i64>();
        totals.gross_minor += gross(basket).minor();
        totals.discount_minor += pricing.total().minor();
        totals.unproven += u64::from(!pricing.proven);

        let mut sold = BTreeMap::new();
        for line in &basket.lines {
            sold.insert(line.line, (pieces(line), line.extended.minor()));
        }
        for (line, discount) in pricing.applied.iter().flat_map(|it| &it.per_line) {
            if let Some((_, revenue_minor)) = sold.get_mut(line) {
                *revenue_minor -= discount.minor();
            }
        }

        for applied in &pricing.applied {
            let stats = self.stats.entry(applied.promotion.clone()).or_default();
            stats.times += u64::from(applied.times);
            stats.cost_minor += applied.amount.minor();
            let lines = applied.per_line.iter();
            for (units, revenue_minor) in lines.filter_map(|(line, _)| sold.get(line)) {
                stats.units += units;
                stats.revenue_minor += revenue_minor;
            }
        }

        for points in &pricing.points {
            let stats = self.stats.entry(points.promotion.clone()).or_default();
            stats.points = stats.points.saturating_add(points.points);
        }

        for coupon in &pricing.next_coupons {
            let stats = self.stats.entry(coupon.promotion.clone()).or_default();
            stats.coupons += u64::from(coupon.count);
        }

        let applied_promotions = pricing.redemption_counts();
        totals.promoted += u64::from(!applied_promotions.is_empty());
        for promotion in applied_promotions.into_keys() {
            self.stats.entry(promotion.clone()).or_default().baskets += 1;
        }
    }
}

fn pieces(line: &BasketLine) -> i64 {
    line.quantity.pieces().unwrap_or(1)
}

fn gross(basket: &Basket) -> Money {
    let lines = basket.lines.iter().map(|line| line.extended);
    lines.fold(Money::zero(basket.currency), |sum, line| sum + line)
}

/// Adds a basket to its customer's history.
fn add_to_history(
    customer: &mut Shopper,
    basket: &Basket,
    pricing: &Pricing,
    book: &CompiledBook,
    at: Instant,
) {
    for (card, numbers) in crate::tracked_promotions(book, basket, customer, at).stamps {
        let lines = basket
            .lines
            .iter()
            .filter(|line| numbers.contains(&line.line));
        *customer.stamps.entry(card).or_default() += lines.map(pieces).sum::<i64>();
    }

    if book.depends_on_months() {
        let month = customer.months.entry(crate::month_of(at)).or_default();
        month.spent_minor += pricing.total_paid().minor();
        for applied in &pricing.applied {
            *month
                .saved_minor
                .entry(applied.promotion.0.clone())
                .or_default() += applied.amount.minor();
        }
    }

    customer.purchases = customer.purchases.map(|before| before + 1);
    customer.spent_minor += (gross(basket) - pricing.total()).minor();
    for line in &basket.lines {
        let bought = customer.bought.entry(line.item.clone()).or_default();
        *bought = bought.saturating_add(u32::try_from(pieces(line)).unwrap_or(u32::MAX));
    }

    for (promotion, times) in pricing.redemption_counts() {
        let given = customer.redemptions.entry(promotion.clone()).or_default();
        *given = given.saturating_add(times);
    }
}
