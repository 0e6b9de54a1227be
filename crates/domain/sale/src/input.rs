//! Parses and validates the text that a cashier enters.

use model::{BearerCode, Event, Line, Reason, Refusal};
use money::{InvalidData, Money, Quantity, Unit};

use crate::cart::barcodes::normalize;
use crate::{Context, Decision, Result};

/// Refuses input that contains card data. All free text passes through here. If `decision` is already a
/// refusal, it is returned unchanged unless the refusal itself contains card data.
pub(crate) fn reject_card_data<T>(input: &impl serde::Serialize, decision: Result<T>) -> Result<T> {
    if !catalog::value_contains_card_data(input) {
        return decision;
    }
    match decision {
        Err(refusal) if !catalog::value_contains_card_data(&refusal) => Err(refusal),
        _ => Err(Refusal::CardData),
    }
}

/// Refuses events that the store would quarantine, so that a lane never journals any.
pub(crate) fn reject_invalid_events(events: Vec<Event>) -> Decision {
    let validated = events.iter().try_for_each(Event::validate);
    validated.map(|()| events).map_err(invalid_sale)
}

pub(crate) fn invalid_sale(InvalidData(reason): InvalidData) -> Refusal {
    Refusal::bad_amount(Reason::InvalidSale(reason))
}

pub(crate) fn parse_quantity(text: &str, unit: Unit) -> Result<Quantity> {
    Quantity::parse_with_unit(text, unit).map_err(Refusal::bad_quantity)
}

/// Checks that a line's cost is small enough for cart totals not to overflow.
pub(crate) fn check_line_cost(
    quantity: Quantity,
    unit_price: Money,
    deposit: Option<Money>,
) -> Result<(), Reason> {
    if !Line::is_cost_in_range(quantity, unit_price, deposit) {
        return Err(Reason::LineTooExpensive {
            quantity,
            price: unit_price,
        });
    }
    Ok(())
}

/// Parses a non-negative amount in the same currency as `like`.
pub(crate) fn parse_amount(text: &str, like: Money) -> Result<Money> {
    let amount = Money::parse(text, like.currency()).map_err(Refusal::bad_amount)?;
    if amount.is_negative() {
        return Err(Refusal::bad_amount(Reason::Negative(amount)));
    }
    Ok(amount)
}
const NUMBER_CHARS_MAX: usize = 40;

pub(crate) fn min_amount(a: Money, b: Money) -> Money {
    if a < b { a } else { b }
}

/// Validates the number of an existing gift card or store credit.
pub(crate) fn parse_bearer_code(text: &str, ctx: &Context<'_>) -> Result<BearerCode> {
    parse_number(&normalize(text, ctx)).map(BearerCode::from)
}

pub(crate) fn parse_number(text: &str) -> Result<String> {
    let text = text.trim();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '/');
    let fits = (1..=NUMBER_CHARS_MAX).contains(&text.chars().count());
    if fits && text.chars().all(is_allowed) && !catalog::code_contains_card_data(text) {
        Ok(text.to_owned())
    } else {
        Err(Refusal::BadNumber)
    }
}

/// Returns the element at a 1-based position.
pub(crate) fn numbered<T>(list: &[T], number: u32) -> Option<&T> {
    list.get(number.checked_sub(1)? as usize)
}
