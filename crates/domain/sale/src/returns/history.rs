//! A customer's purchase history, net of returns.
//!
//! A return is deducted from the original purchase, so it affects that purchase's customer and month no
//! matter who returns the items.

use std::collections::BTreeMap;

use catalog::{CustomerId, ItemId};
use model::{
    Cart, CustomerSnapshot, Line, LineTotal, LocalTime, PurchaseHistory, Receipt,
    ReturnedQuantities, unreturned_pieces,
};
use promotions::{CompiledBook, MonthlyTotals, TrackedPromotions, month_of, tracked_promotions};

use crate::Context;
use crate::context::returned_quantities;
use crate::pricing::price::{build_basket, build_shopper};
use crate::returns::receipted;

/// Adds one of the customer's receipts, ignoring lines that return items from other receipts.
pub fn add_to_history(history: &mut PurchaseHistory, receipt: &Receipt) {
    let mut purchase = history_after_returns(receipt, &ReturnedQuantities::new());
    purchase.redemptions.extend(
        receipt
            .totals
            .redemptions()
            .map(|(id, times)| (id.to_owned(), times)),
    );
    history.merge(purchase);
}

/// Deducts newly returned items on one of the customer's receipts from their history. `before` and `after`
/// are the receipt's total returned quantities without and with the new returns.
pub fn deduct_returns(
    history: &mut PurchaseHistory,
    receipt: &Receipt,
    before: &ReturnedQuantities,
    after: &ReturnedQuantities,
) {
    history.add_signed(history_after_returns(receipt, after), 1);
    history.add_signed(history_after_returns(receipt, before), -1);
}

/// Computes what this receipt contributes to the history once the `returned` quantities are deducted.
fn history_after_returns(receipt: &Receipt, returned: &ReturnedQuantities) -> PurchaseHistory {
    let tracked = &receipt.detail.tracked;
    let mut month = MonthlyTotals {
        spent_minor: receipt.totals.total.minor(),
        ..MonthlyTotals::default()
    };

    for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
        let paid =
            |part: &LineTotal| (part.net() + part.deposit + part.added_tax(&line.tax)).minor();
        // Gift card loads and account payments do not count as spending. The items bought with that money are
        // counted instead.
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
        let lines = receipt
            .lines
            .iter()
            .filter(|line| numbers.contains(&line.number));
        (
            card.clone(),
            lines
                .map(|line| unreturned_pieces(line, returned))
                .fold(0, i64::saturating_add),
        )
    });

    let at = receipt.detail.terms.as_of.unwrap_or(receipt.priced_at);
    PurchaseHistory {
        receipts: receipt
            .lines
            .iter()
            .any(|line| unreturned_pieces(line, returned) > 0)
            .into(),
        spent_minor: month.spent_minor,
        redemptions: BTreeMap::new(),
        stamps: stamps.collect(),
        months: [(month_of(at.into()), month)].into(),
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
    (back > 0).then(|| receipted::partial_refund(total, line.number, (0, back), whole))
}

/// Looks up a customer's history and purchased quantities. Only the parts needed by the promotions in `book`
/// are included.
pub(crate) fn look_up_history(
    customer: &CustomerId,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> (PurchaseHistory, BTreeMap<ItemId, u32>) {
    let mut history = ctx.queries.purchase_history(customer);
    if !book.depends_on_months() {
        history.months.clear();
    }
    let bought = match book.purchase_history_items() {
        items if items.is_empty() => BTreeMap::new(),
        items => ctx.queries.units_bought(customer, &items),
    };
    (history, bought)
}

/// Returns a new customer snapshot if the customer's history has changed, either through other sales or
/// through returns in this sale.
pub(crate) fn refreshed_snapshot(
    cart: &Cart,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> Option<Box<CustomerSnapshot>> {
    if !book.depends_on_history() {
        return None;
    }

    let (customer, _) = cart.customer.as_ref()?;
    let (mut history, mut bought) = look_up_history(customer, book, ctx);

    for (name, lines) in returned_quantities(cart) {
        let Some(sold) = ctx.live.receipt(name) else {
            continue;
        };
        if sold.is_from_other_store || sold.receipt.customer.as_ref() != Some(customer) {
            continue;
        }

        let mut after = sold.returned_milli.clone();
        for (line, milli) in lines {
            *after.entry(line).or_default() += milli;
        }
        deduct_returns(&mut history, &sold.receipt, &sold.returned_milli, &after);
        for (item, change) in sold
            .receipt
            .units_bought_change(&sold.returned_milli, &after)
        {
            if let Some(pieces) = bought.get_mut(&ctx.reference.current_id(item)) {
                *pieces = u32::try_from(i64::from(*pieces) + change).unwrap_or(0);
            }
        }
    }

    let known = &cart.terms.customer_snapshot;
    // Redemption counts are updated separately, together with the limits.
    history.redemptions.clone_from(&known.history.redemptions);
    if history == known.history && bought == known.bought {
        return None;
    }
    Some(Box::new(CustomerSnapshot {
        history,
        bought,
        ..known.clone()
    }))
}

/// Returns the stamp cards and allowances that a sale counts toward.
pub(crate) fn tracked(cart: &Cart, book: &CompiledBook, at: LocalTime) -> TrackedPromotions {
    if book.depends_on_history()
        && let Some(currency) = book.currency()
    {
        let basket = build_basket(cart, currency);
        tracked_promotions(book, &basket, &build_shopper(cart), at.into())
    } else {
        TrackedPromotions::default()
    }
}
