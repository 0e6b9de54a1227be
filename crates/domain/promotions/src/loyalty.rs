//! Promotions that depend on a customer's earlier visits: stamp cards, allowances (caps on savings per
//! period), and minimum spending within a period.

use crate::book::{CompiledPromotion, PromotionScope, action_selectors};
use crate::conditions::{UnmetCondition, unmet_condition};
use crate::state::{Cell, State};
use crate::{Basket, CompiledBook, Day, Instant, MonthlyTotals, Shopper, TrackedPromotions};

/// A calendar month, quarter or year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    months: i64,
    /// 0 for the current period, 1 for the previous one.
    ago: i64,
}

impl Period {
    /// The keywords for periods in a promotion file. The current periods come first.
    pub(crate) const KEYWORDS: [(&str, Period); 6] = [
        ("month", Period { months: 1, ago: 0 }),
        ("quarter", Period { months: 3, ago: 0 }),
        ("year", Period { months: 12, ago: 0 }),
        ("last-month", Period { months: 1, ago: 1 }),
        ("last-quarter", Period { months: 3, ago: 1 }),
        ("last-year", Period { months: 12, ago: 1 }),
    ];

    fn sum(self, customer: &Shopper, at: Instant, amount: impl Fn(&MonthlyTotals) -> i64) -> i64 {
        let first = (month_number(at) / self.months - self.ago) * self.months;
        let months = (first..first + self.months)
            .filter_map(|month| customer.months.get(&month_name(month)));
        months.map(amount).fold(0, i64::saturating_add).max(0)
    }
}

/// Returns the stamp cards and allowances that a basket counts toward.
pub fn tracked_promotions(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> TrackedPromotions {
    let mut tracked = TrackedPromotions::default();
    if !book.has_cross_basket_limits() || customer.id.is_none() {
        return tracked;
    }

    let state = State::new(book, basket, PromotionScope::Undominated);
    for index in state.merged_candidates(book) {
        let promotion = book.promotion(index);
        let applies = || {
            matches!(
                unmet_condition(promotion, basket, customer, at),
                None | Some(UnmetCondition::LimitReached)
            )
        };

        if promotion.allowance.is_some() && applies() {
            tracked.allowances.insert(promotion.id.0.clone());
        }
        if promotion.limits.stamp_card.is_some() && applies() {
            let lines = promotion
                .stamp_earning_cells(&state)
                .map(|cell| state.line(cell).line);
            tracked
                .stamps
                .insert(promotion.id.0.clone(), lines.collect());
        }
    }

    tracked
}

/// Returns the month in store time, such as `2026-05`.
pub fn month_of(at: Instant) -> String {
    month_name(month_number(at))
}

fn month_number(at: Instant) -> i64 {
    let date = Day::local(at).to_date();
    i64::from(date.year()) * 12 + i64::from(date.month()) - 1
}

fn month_name(number: i64) -> String {
    format!("{:04}-{:02}", number / 12, number % 12 + 1)
}

impl Shopper {
    pub(crate) fn spent_in(&self, period: Option<Period>, at: Instant) -> i64 {
        period.map_or(self.spent_minor, |period| {
            period.sum(self, at, |month| month.spent_minor)
        })
    }
}

impl CompiledPromotion {
    /// Returns the customer's remaining allowance in minor units, or `i64::MAX` if the promotion has no
    /// allowance.
    pub fn allowance_left(&self, customer: &Shopper, at: Instant) -> i64 {
        let Some((amount, period)) = self.allowance else {
            return i64::MAX;
        };
        let saved = |month: &MonthlyTotals| month.saved_minor.get(&self.id.0).copied().unwrap_or(0);
        (amount - period.sum(customer, at, saved)).max(0)
    }

    /// Returns the number of unredeemed stamps, including those earned by this basket, and the number of
    /// stamps on a full card. Returns `None` if the promotion is not a stamp card.
    pub fn stamp_progress(&self, state: &State<'_>, customer: &Shopper) -> Option<(i64, i64)> {
        let full = i64::from(self.limits.stamp_card?);
        let before = customer.stamps.get(&self.id.0).copied().unwrap_or(0);
        let redeemed = i64::from(customer.redemptions.get(&self.id).copied().unwrap_or(0)) * full;
        let now: i64 = self.stamp_earning_cells(state).map(|cell| cell.count).sum();
        Some((before.saturating_add(now - redeemed), full))
    }

    fn stamp_earning_cells<'s>(&'s self, state: &'s State<'_>) -> impl Iterator<Item = &'s Cell> {
        let selects = action_selectors(&self.actions[0].kind);
        selects.flat_map(|select| state.matching_cells(select))
    }
}
