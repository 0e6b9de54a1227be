//! Limits on the contents of events, within which no rule can overflow or mix currencies.
//!
//! The register refuses any command whose events would break these limits, so only a forged or defective
//! entry fails validation. The result depends on the event alone, so every lane, head office and `verify`
//! agree on it.

use money::{Currency, FieldName, InvalidData, Money, Quantity, ValueSurvey};
use serde::Serialize;

use crate::{
    CART_LINES_MAX, Cart, CartEvent, DiscountValue, DrawerEvent, Event, Line, LineTotal, OpenSale,
    OpeningBalance, Receipt, ReturnOrigin, SaleEvent, TrainingEvent, truncate_text,
};

/// The maximum price of a line, in minor units. The same limit applies separately to the line's deposit.
const LINE_MINOR_MAX: i128 = 1_000_000_000_000;
/// The limit on the sum of all amounts that describe one line's cost, including its discounts and taxes.
const LINE_TOTAL_MAGNITUDE_MAX: u64 = 1_000_000_000_000_000;
/// The limit on the sum of all amounts in one event. It leaves room to add several such sums in an `i64`.
const EVENT_MAGNITUDE_MAX: u64 = 1_000_000_000_000_000_000;

/// The fields whose amounts need not be in the sale's currency. They are never added to other amounts.
const FOREIGN_FIELDS: &[FieldName] = &[
    ("foreign-cash", "given"),
    ("drawer-counted", "others"),
    ("ClosingCount", "others"),
    // A tax may have been imported before the store chose its currency.
    ("TaxPart", "threshold"),
    ("TaxPart", "holidays"),
];

impl Event {
    /// Checks that the event has one currency, and that its amounts, quantities and rates are in range.
    pub fn validate(&self) -> Result<(), InvalidData> {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let named = |InvalidData(reason)| {
                    InvalidData(format!("receipt {}: {reason}", truncate_text(&receipt.id)))
                };
                check_receipt(receipt).map_err(named)
            }
            Event::Sale(
                SaleEvent::Suspended { open, .. }
                | SaleEvent::Surrendered { open, .. }
                | SaleEvent::Resumed { open, .. },
            ) => check_cart(open).map(drop),
            Event::Drawer(DrawerEvent::BalancesOpened { balances, .. }) => {
                OpeningBalance::validate_all(balances)
            }
            Event::Stock(event) => event.validate(),
            Event::Training(TrainingEvent::Training { event }) => event.validate(),
            Event::Cart(CartEvent::LineAdded { line, .. }) => {
                check_amounts(line).and_then(|_| check_line(line))
            }
            Event::Cart(CartEvent::ReturnsValued { lines, .. }) => {
                check_amounts(self)?;
                (lines.iter()).try_for_each(|(_, origin)| check_return(origin))
            }
            _ => check_amounts(self).map(drop),
        }
    }
}

impl Cart {
    /// Checks that a cart from another lane can be priced and paid in `currency`.
    pub fn validate(&self, currency: Currency) -> Result<(), InvalidData> {
        check_currency(check_cart(self)?, currency)
    }
}

impl OpenSale {
    /// Like [`Cart::validate`], but includes the card request. The sale was assembled from several events,
    /// which may each be valid and still contradict each other.
    pub fn validate(&self, currency: Currency) -> Result<(), InvalidData> {
        self.cart.validate(currency)?;
        check_currency(check_amounts(&self.card)?, currency)
    }
}

impl Line {
    /// Returns whether `quantity` at this price or deposit is small enough for cart totals not to overflow.
    pub fn is_cost_in_range(quantity: Quantity, unit_price: Money, deposit: Option<Money>) -> bool {
        let magnitude = |amount: Money| i128::from(amount.minor()).abs();
        let deposit = deposit.map_or(0, magnitude);
        let cost = magnitude(unit_price).max(deposit) * i128::from(quantity.milli()) / 1000;
        // A weighed line pays the deposit once, however little it weighs.
        cost.max(deposit) <= LINE_MINOR_MAX
    }
}

/// Checks all amounts, quantities and rates in `value`, and returns the currency of its amounts.
fn check_amounts(value: &impl Serialize) -> Result<Option<Currency>, InvalidData> {
    let found = ValueSurvey::of(value, FOREIGN_FIELDS)?;
    let is_in_range = found.magnitude <= EVENT_MAGNITUDE_MAX;
    InvalidData::unless(is_in_range, "its amounts are too large")?;
    Ok(found.currency)
}

fn check_currency(found: Option<Currency>, expected: Currency) -> Result<(), InvalidData> {
    match found {
        Some(found) if found != expected => {
            Err(InvalidData(format!("it is in {found}, not in {expected}")))
        }
        _ => Ok(()),
    }
}

fn check_receipt(receipt: &Receipt) -> Result<(), InvalidData> {
    check_amounts(receipt)?;
    let lines = receipt.lines.len().max(receipt.totals.lines.len());
    InvalidData::unless(lines <= CART_LINES_MAX, "it has too many lines")?;
    receipt.lines.iter().try_for_each(check_line)?;
    receipt.totals.lines.iter().try_for_each(check_line_total)
}

/// Checks everything that pricing relies on, and returns the cart's currency.
fn check_cart(cart: &Cart) -> Result<Option<Currency>, InvalidData> {
    let currency = check_amounts(cart)?;
    let lines = &cart.lines;
    InvalidData::unless(lines.len() <= CART_LINES_MAX, "it has too many lines")?;
    let is_ordered = lines.is_sorted_by(|one, next| one.number < next.number);
    InvalidData::unless(is_ordered, "its lines are out of order")?;
    lines.iter().try_for_each(check_line)?;
    let sold = lines.iter().filter(|line| line.detail.returned.is_none());
    let prices = sold.flat_map(|line| {
        [
            Some(line.unit_price),
            line.deposit,
            line.detail.floor,
            line.detail.lowered_price,
        ]
    });
    let discounts = cart.terms.discounts.iter().map(|one| match one.value {
        DiscountValue::Amount(amount) => Some(amount),
        DiscountValue::Percent(_) => None,
    });
    let is_negative = prices.chain(discounts).flatten().any(Money::is_negative);
    InvalidData::unless(!is_negative, "a price or a discount is negative")?;
    Ok(currency)
}

fn check_line(line: &Line) -> Result<(), InvalidData> {
    let quantity = line.quantity;
    let is_whole = quantity.unit().is_measured() || quantity.milli() % 1000 == 0;
    InvalidData::unless(is_whole, "a line has a fraction of a piece")?;
    let is_in_range = Line::is_cost_in_range(quantity, line.unit_price, line.deposit);
    InvalidData::unless(is_in_range, "a line's price is too large")?;
    let is_lower =
        (line.detail.lowered_price).is_none_or(|price| price.minor() < line.unit_price.minor());
    InvalidData::unless(
        line.exact_price().is_valid() && is_lower,
        "a line's price is invalid",
    )?;
    let kit_taxes = &line.detail.kit_taxes;
    let mut taxes = kit_taxes.iter().map(|one| &one.tax).chain([&line.tax]);
    let has_few_parts = kit_taxes.len() <= catalog::SellingOptions::PARTS_MAX
        && taxes.all(|tax| tax.parts.len() <= catalog::TaxCategory::PARTS_MAX);
    InvalidData::unless(has_few_parts, "a line has too many taxes")?;
    let returned = line.detail.returned.as_deref();
    returned.map_or(Ok(()), check_return)
}

fn check_return(origin: &ReturnOrigin) -> Result<(), InvalidData> {
    let mut amounts = origin.funding.funds.iter().map(|fund| fund.minor);
    let sum = amounts.try_fold(0_u64, |sum, minor| sum.checked_add(minor.try_into().ok()?));
    let is_in_range = sum.is_some_and(|sum| sum <= LINE_TOTAL_MAGNITUDE_MAX);
    InvalidData::unless(is_in_range, "a return's funds are out of range")?;
    check_line_total(&origin.cost)
}

fn check_line_total(total: &LineTotal) -> Result<(), InvalidData> {
    let units = total.units.iter().map(|units| {
        let paid = units.paid.minor().unsigned_abs();
        paid.saturating_mul(units.count.into())
    });
    let magnitude = units.fold(ValueSurvey::of(total, &[])?.magnitude, u64::saturating_add);
    let is_in_range = magnitude <= LINE_TOTAL_MAGNITUDE_MAX;
    InvalidData::unless(is_in_range, "a line's amounts are too large")
}
