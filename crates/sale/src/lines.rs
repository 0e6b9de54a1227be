//! Changes to lines: quantity, price, tax, notes, and voids.

use catalog::{Permission, TaxId};
use money::{Money, Rounding};

use crate::decide::{
    Decision, bounded, bounded_cost, line_of, parse_amount, parse_quantity, selling,
};
use crate::people::{Who, reasoned};
use crate::{
    Cart, Command, Context, Event, Line, LineTax, OverrideReason, Reason, Refusal, Register,
    gift_cards, goods,
};

/// The most notes of one sale or line.
const NOTES_MAX: usize = 20;

pub(crate) fn decide(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::SetQuantity {
            line,
            quantity,
            reason,
        } => set_quantity(register, who, *line, quantity, reason.as_deref(), ctx),
        Command::VoidLine { line } => {
            let cart = selling(register)?;
            let found = goods::own_line(line_of(cart, *line)?)?;
            who.may(Permission::VoidLine, ctx)?;
            let along = goods::lines_along(cart, *line);
            let voided = [found].into_iter().chain(along).map(|line| line.number);
            let cart = cart.id;
            Ok(voided
                .map(|line| Event::LineVoided { cart, line })
                .collect())
        }
        Command::OverridePrice {
            line,
            unit_price,
            reason,
        } => override_price(register, who, *line, unit_price, reason, ctx),
        Command::OverrideTax { line, tax, reason } => {
            override_tax(register, who, *line, tax, reason, ctx)
        }
        Command::Note { line, text } => note(register, *line, text),
        _ => unreachable!("the commands about lines are all above"),
    }
}

/// A line that sells. The price of returned goods cannot be changed.
pub(crate) fn sold_line(cart: &Cart, line: u32) -> Result<&Line, Refusal> {
    let found = line_of(cart, line)?;
    match found.detail.returned {
        Some(_) => Err(Refusal::ReturnLine),
        None => Ok(found),
    }
}

fn set_quantity(
    register: &Register,
    who: &Who<'_>,
    line: u32,
    quantity: &str,
    reason: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let cart = selling(register)?;
    let found = goods::own_line(sold_line(cart, line)?)?;
    who.may(Permission::ChangeQuantity, ctx)?;
    let quantity = parse_quantity(quantity, found.quantity.unit())?;
    let quantity = goods::net(quantity, found.detail.tare_grams)?;
    goods::one_piece(found, quantity, ctx)?;
    let reason = match reason {
        Some(reason) => Some(Box::new(OverrideReason {
            by: who.id(),
            reason: reasoned(reason)?,
        })),
        // The approval already has a reason.
        None if ctx.reference.settings().quantity_reasons && who.approver.is_none() => {
            return Err(Refusal::ReasonNeeded);
        }
        None => None,
    };
    let along = goods::lines_along(cart, line);
    let along = along.map(|line| (line, goods::along(found, quantity)));
    let changed = [(found, quantity)].into_iter().chain(along);
    changed
        .map(|(line, quantity)| {
            bounded_cost(quantity, line.unit_price, line.deposit).map_err(Refusal::quantity)?;
            Ok(Event::QuantityChanged {
                cart: cart.id,
                line: line.number,
                quantity,
                reason: reason.clone(),
            })
        })
        .collect()
}

fn override_price(
    register: &Register,
    who: &Who<'_>,
    line: u32,
    unit_price: &str,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let cart = selling(register)?;
    let found = sold_line(cart, line)?;
    gift_cards::costs_what_it_holds(found)?;
    who.may(Permission::OverridePrice, ctx)?;
    let unit_price = parse_amount(unit_price, found.unit_price)?;
    bounded_cost(found.quantity, unit_price, found.deposit).map_err(Refusal::amount)?;
    let whole = usual_price(cart, found, ctx) - unit_price;
    let off = whole.ratio(found.quantity.milli(), 1000, Rounding::HalfUp);
    who.within(off, |limits| limits.price_off_minor, ctx)?;
    Ok(vec![Event::PriceOverridden {
        cart: cart.id,
        line,
        unit_price,
        reason: OverrideReason {
            by: who.id(),
            reason: reasoned(reason)?,
        },
    }])
}

/// The regular price of a piece or a kilogram of a line.
fn usual_price(cart: &Cart, line: &Line, ctx: &Context<'_>) -> Money {
    let item = ctx.reference.item(&line.item);
    let usual = item.filter(|_| line.price_override.is_some());
    let usual = usual.map(|item| item.price_at(cart.book));
    // For an open-price item, only the current price of the line is known.
    usual.map_or(line.unit_price, |usual| match usual.is_zero() {
        true => line.unit_price,
        false => usual,
    })
}

fn override_tax(
    register: &Register,
    who: &Who<'_>,
    line: u32,
    tax: &TaxId,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let cart = selling(register)?;
    sold_line(cart, line)?;
    who.may(Permission::OverrideTax, ctx)?;
    let tax = ctx.reference.tax(tax).ok_or_else(|| Refusal::TaxMissing {
        tax: tax.to_string(),
    })?;
    Ok(vec![Event::TaxOverridden {
        cart: cart.id,
        line,
        tax: LineTax::from(tax),
        reason: OverrideReason {
            by: who.id(),
            reason: reasoned(reason)?,
        },
    }])
}

fn note(register: &Register, line: Option<u32>, text: &str) -> Decision {
    let cart = selling(register)?;
    let notes = match line {
        Some(line) => &line_of(cart, line)?.detail.notes,
        None => &cart.notes,
    };
    if notes.len() >= NOTES_MAX {
        return Err(Refusal::note(Reason::NotesFull(NOTES_MAX)));
    }
    let text: String = text.trim().chars().filter(|c| !c.is_control()).collect();
    if text.is_empty() {
        return Err(Refusal::note(Reason::NoteEmpty));
    }
    if catalog::code_holds_card_data(&text) {
        return Err(Refusal::note(Reason::CardNumber));
    }
    Ok(vec![Event::Noted {
        cart: cart.id,
        line,
        text: bounded(&text),
    }])
}
