//! A customer's purchase history, net of returns.
//!
//! A return is deducted from the original purchase, so it affects that purchase's customer and month no
//! matter who returns the items.

use std::collections::BTreeMap;

use catalog::{CustomerId, ItemId};
use promotions::{CompiledBook, MonthlyTotals, TrackedPromotions, month_of};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::price::{basket_of, shopper_of};
use crate::{
    Cart, Context, CustomerSnapshot, Line, LineTotal, LocalTime, Receipt, Returner, returns,
};

/// Enough months to cover this year and last year.
const MONTHS_KEPT: usize = 24;

/// Returned quantities in thousandths, by line number.
type ReturnedQuantities = BTreeMap<u32, i64>;

/// A customer's earlier purchases, as far as a lane knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PurchaseHistory {
    /// The number of purchases that were not fully returned.
    pub receipts: u64,
    /// The total spent, net of returns, in minor units of the store's currency.
    pub spent_minor: i64,
    /// The number of redemptions of each promotion that gives a discount or has a limit across sales.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub redemptions: BTreeMap<String, u32>,
    /// The stamps collected on each stamp card, including those of full cards.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub stamps: BTreeMap<String, i64>,
    /// Totals by month, with keys such as `2026-05`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub months: BTreeMap<String, MonthlyTotals>,
}

impl PurchaseHistory {
    /// Adds one of the customer's receipts, ignoring lines that return items from other receipts.
    pub fn add(&mut self, receipt: &Receipt) {
        let mut purchase = receipt.history_after_returns(&ReturnedQuantities::new());
        purchase.redemptions.extend(
            receipt
                .totals
                .redemptions()
                .map(|(id, times)| (id.to_owned(), times)),
        );
        self.merge(purchase);
    }

    /// Deducts the items returned from one of the customer's receipts between the states `before` and
    /// `after`.
    pub fn deduct_returns(
        &mut self,
        receipt: &Receipt,
        before: &ReturnedQuantities,
        after: &ReturnedQuantities,
    ) {
        self.add_signed(receipt.history_after_returns(after), 1);
        self.add_signed(receipt.history_after_returns(before), -1);
    }

    pub fn merge(&mut self, other: PurchaseHistory) {
        for (promotion, times) in &other.redemptions {
            let given = self.redemptions.entry(promotion.clone()).or_default();
            *given = given.saturating_add(*times);
        }
        self.add_signed(other, 1);
    }

    fn add_signed(&mut self, other: PurchaseHistory, sign: i64) {
        let add = |sum: &mut i64, more: i64| *sum = sum.saturating_add(more.saturating_mul(sign));
        self.receipts = self
            .receipts
            .saturating_add_signed(other.receipts.cast_signed() * sign);
        add(&mut self.spent_minor, other.spent_minor);
        for (card, stamps) in other.stamps {
            add(self.stamps.entry(card).or_default(), stamps);
        }
        for (month, totals) in other.months {
            let month = self.months.entry(month).or_default();
            add(&mut month.spent_minor, totals.spent_minor);
            for (promotion, saved) in totals.saved_minor {
                add(month.saved_minor.entry(promotion).or_default(), saved);
            }
        }
        self.months
            .retain(|_, month| *month != MonthlyTotals::default());
        while self.months.len() > MONTHS_KEPT {
            self.months.pop_first();
        }
    }
}

impl Receipt {
    /// Returns the units bought of each item, minus returns without a receipt. A weighed line counts as one
    /// unit.
    pub fn bought(&self) -> BTreeMap<&ItemId, i64> {
        self.by_item(|line| match line.unreceipted() {
            Some(back) if back.from != Returner::BottleReturn => {
                -line.quantity.pieces().unwrap_or(1)
            }
            _ => pieces_kept(line, &ReturnedQuantities::new()),
        })
    }

    /// How the returns between `before` and `after` change [`Receipt::bought`].
    pub fn bought_change(
        &self,
        before: &ReturnedQuantities,
        after: &ReturnedQuantities,
    ) -> BTreeMap<&ItemId, i64> {
        self.by_item(|line| pieces_kept(line, after) - pieces_kept(line, before))
    }

    fn by_item(&self, pieces: impl Fn(&Line) -> i64) -> BTreeMap<&ItemId, i64> {
        let mut sums: BTreeMap<&ItemId, i64> = BTreeMap::new();
        for line in self
            .lines
            .iter()
            .filter(|line| line.detail.account.is_none())
        {
            let sum = sums.entry(&line.item).or_default();
            *sum = sum.saturating_add(pieces(line));
        }
        sums.retain(|_, pieces| *pieces != 0);
        sums
    }

    /// Returns this receipt's contribution to the history after these returns.
    fn history_after_returns(&self, returned: &ReturnedQuantities) -> PurchaseHistory {
        let tracked = &self.detail.tracked;
        let mut month = MonthlyTotals {
            spent_minor: self.totals.total.minor(),
            ..MonthlyTotals::default()
        };
        for (line, total) in self.lines.iter().zip(&self.totals.lines) {
            let paid =
                |part: &LineTotal| (part.net() + part.deposit + part.added_tax(&line.tax)).minor();
            // Gift card loads and account payments are not spending. The items they pay for are counted
            // instead.
            if line.receipted_return().is_some() || line.is_non_merchandise() {
                month.spent_minor = month.spent_minor.saturating_sub(paid(total));
                continue;
            }
            let refund = refund(line, total, returned);
            month.spent_minor = month
                .spent_minor
                .saturating_add(refund.as_ref().map_or(0, paid));
            for part in refund.iter().chain([total]) {
                for off in part
                    .promotions
                    .iter()
                    .filter(|off| tracked.allowances.contains(&off.promotion))
                {
                    let saved = month.saved_minor.entry(off.promotion.clone()).or_default();
                    *saved = saved.saturating_add(off.amount.minor());
                }
            }
        }
        let stamps = tracked.stamps.iter().map(|(card, numbers)| {
            let lines = self
                .lines
                .iter()
                .filter(|line| numbers.contains(&line.number));
            (
                card.clone(),
                lines
                    .map(|line| pieces_kept(line, returned))
                    .fold(0, i64::saturating_add),
            )
        });
        let at = self.detail.terms.as_of.unwrap_or(self.priced_at);
        PurchaseHistory {
            receipts: self
                .lines
                .iter()
                .any(|line| pieces_kept(line, returned) > 0)
                .into(),
            spent_minor: month.spent_minor,
            redemptions: BTreeMap::new(),
            stamps: stamps.collect(),
            months: [(month_of(at.into()), month)].into(),
        }
    }
}

/// Returns the refunded part of a line, as negative amounts.
pub(crate) fn refund(
    line: &Line,
    total: &LineTotal,
    returned: &ReturnedQuantities,
) -> Option<LineTotal> {
    let whole = line.quantity.milli();
    let back = whole.min(*returned.get(&line.number)?);
    (back > 0).then(|| returns::refund_of(total, line.number, (0, back), whole))
}

fn pieces_kept(line: &Line, returned: &ReturnedQuantities) -> i64 {
    let left = line
        .quantity
        .milli()
        .saturating_sub(returned.get(&line.number).copied().unwrap_or(0));
    if line.detail.returned.is_some() || left <= 0 {
        return 0;
    }
    line.quantity.pieces().map_or(1, |_| left / 1000)
}

/// Looks up the parts of a customer's history and purchased quantities that the book's promotions need.
pub(crate) fn look_up(
    customer: &CustomerId,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> (PurchaseHistory, BTreeMap<ItemId, u32>) {
    let mut history = ctx.queries.history(customer);
    if !book.depends_on_months() {
        history.months.clear();
    }
    let bought = match book.purchase_history_items() {
        items if items.is_empty() => BTreeMap::new(),
        items => ctx.queries.bought(customer, &items),
    };
    (history, bought)
}

/// Returns a new customer snapshot if other sales, or returns in this sale, have changed it.
pub(crate) fn refreshed_snapshot(
    cart: &Cart,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> Option<Box<CustomerSnapshot>> {
    let (customer, _, _) = cart
        .customer
        .as_ref()
        .filter(|_| book.depends_on_history())?;
    let (mut history, mut bought) = look_up(customer, book, ctx);
    for (name, lines) in returns_in(cart) {
        let Some(sold) = ctx.queries.receipt(name) else {
            continue;
        };
        if sold.is_from_other_store || sold.receipt.customer.as_ref() != Some(customer) {
            continue;
        }
        let mut after = sold.returned_milli.clone();
        for (line, milli) in lines {
            *after.entry(line).or_default() += milli;
        }
        history.deduct_returns(&sold.receipt, &sold.returned_milli, &after);
        for (item, change) in sold.receipt.bought_change(&sold.returned_milli, &after) {
            if let Some(pieces) = bought.get_mut(item) {
                *pieces = u32::try_from(i64::from(*pieces) + change).unwrap_or(0);
            }
        }
    }
    let known = &cart.terms.customer_snapshot;
    // Redemption counts are updated separately, together with the limits.
    history.redemptions.clone_from(&known.history.redemptions);
    let changed = history != known.history || bought != known.bought;
    changed.then(|| {
        Box::new(CustomerSnapshot {
            history,
            bought,
            ..known.clone()
        })
    })
}

/// Returns the quantities being returned in this sale, by receipt.
pub(crate) fn returns_in(cart: &Cart) -> BTreeMap<&str, ReturnedQuantities> {
    let mut returns: BTreeMap<&str, ReturnedQuantities> = BTreeMap::new();
    for (receipt, line, milli) in cart.live_lines().filter_map(Line::receipted_return) {
        *returns.entry(receipt).or_default().entry(line).or_default() += milli;
    }
    returns
}

/// Returns the stamp cards and allowances that a sale counts toward.
pub(crate) fn tracked(cart: &Cart, book: &CompiledBook, at: LocalTime) -> TrackedPromotions {
    let Some(currency) = book.currency().filter(|_| book.depends_on_history()) else {
        return TrackedPromotions::default();
    };
    promotions::tracked_promotions(
        book,
        &basket_of(cart, currency),
        &shopper_of(cart),
        at.into(),
    )
}
