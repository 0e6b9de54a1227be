//! Changes to lines: quantity, price, tax, notes, and voids.

use catalog::{Permission, TaxId, code_contains_card_data};
use model::{
    Cart, CartEvent, Event, Line, LineCommand, LineTax, Reason, Refusal, Register, truncate_text,
};
use money::{Rounding, UnitPrice};

use crate::cart::items;
use crate::cart::open::{editable_cart, find_line, sold_line};
use crate::input::{check_line_cost, parse_amount, parse_quantity};
use crate::payment::gift_cards;
use crate::{Context, Decider, Decision, Result};

const NOTES_MAX: usize = 20;

impl Decider<'_> {
    pub fn decide_line_command(&self, command: &LineCommand) -> Decision {
        match command {
            LineCommand::SetQuantity {
                line,
                quantity,
                reason,
            } => self.set_quantity(*line, quantity, reason.as_deref()),
            LineCommand::VoidLine { line } => {
                self.void_lines(editable_cart(self.register)?, &[*line])
            }
            LineCommand::VoidRow { line } => {
                let cart = editable_cart(self.register)?;
                let rows = cart.rows(None);
                let row = rows
                    .row_of(*line)
                    .ok_or(Refusal::NoSuchLine { line: *line })?;
                self.void_lines(cart, &row.numbers)
            }
            LineCommand::MergeRow { line } => merge_row(editable_cart(self.register)?, *line),
            LineCommand::OverridePrice {
                line,
                unit_price,
                reason,
            } => self.override_price(*line, unit_price, reason),
            LineCommand::OverrideTax { line, tax, reason } => self.override_tax(*line, tax, reason),
            LineCommand::Note { line, text } => self.add_note(*line, text),
        }
    }

    fn void_lines(&self, cart: &Cart, lines: &[u32]) -> Decision {
        let mut voided = Vec::new();
        for line in lines {
            voided.push(items::check_not_linked(find_line(cart, *line)?)?);
            voided.extend(items::linked_lines(cart, *line));
        }
        self.require(Permission::VoidLine)?;

        let events = voided.into_iter().map(|line| CartEvent::LineVoided {
            cart: cart.id,
            line: line.number,
        });
        let mut events = Vec::from_iter(events);

        // The remaining returns may now be worth more. If their units are gone, the payment says so.
        let mut after = cart.clone();
        events
            .iter()
            .for_each(|event| crate::register::evolve_cart(&mut after, event));
        if let Ok(valued) = crate::returns::portions::revalue(&after, self.ctx) {
            events.extend(valued);
        }
        Ok(events.into_iter().map(Event::Cart).collect())
    }

    fn set_quantity(&self, line: u32, quantity: &str, reason: Option<&str>) -> Decision {
        let cart = editable_cart(self.register)?;
        let found = items::check_not_linked(sold_line(cart, line)?)?;
        self.require(Permission::ChangeQuantity)?;

        let quantity = parse_quantity(quantity, found.quantity.unit())?;
        let quantity = items::net_weight(quantity, found.detail.tare_grams)?;
        items::check_single_unit(found, quantity, self.ctx)?;

        // An override was allowed for the units on the line at the time, so more units need the same authority.
        if quantity.milli() > found.quantity.milli() {
            if found.price_override.is_some() {
                self.require(Permission::OverridePrice)?;
                let cost = |price: UnitPrice| price.for_quantity(quantity, Rounding::HalfUp);
                let off = cost(regular_price(cart, found, self.ctx)) - cost(found.selling_price());
                self.check_limit(off, |limits| limits.price_off_minor)?;
            }
            if found.detail.tax_override.is_some() {
                self.require(Permission::OverrideTax)?;
            }
        }

        let reason = match reason {
            Some(reason) => Some(Box::new(self.operator.override_reason(reason)?)),
            // An approved command needs no reason of its own, because the approval already includes one.
            None if self.settings().quantity_reasons && self.operator.approver.is_none() => {
                return Err(Refusal::ReasonNeeded);
            }
            None => None,
        };

        let linked = items::linked_lines(cart, line);
        let linked = linked.map(|line| (line, items::linked_quantity(found, quantity)));
        let changed = [(found, quantity)].into_iter().chain(linked);
        changed
            .map(|(line, quantity)| {
                check_line_cost(quantity, line.unit_price, line.deposit)
                    .map_err(Refusal::bad_quantity)?;
                Ok(Event::Cart(CartEvent::QuantityChanged {
                    cart: cart.id,
                    line: line.number,
                    quantity,
                    reason: reason.clone(),
                }))
            })
            .collect()
    }

    fn override_price(&self, line: u32, unit_price: &str, reason: &str) -> Decision {
        let cart = editable_cart(self.register)?;
        let found = sold_line(cart, line)?;
        gift_cards::check_price_editable(found)?;
        self.require(Permission::OverridePrice)?;

        let unit_price = parse_amount(unit_price, found.unit_price)?;
        check_line_cost(found.quantity, unit_price, found.deposit).map_err(Refusal::bad_amount)?;

        let regular = regular_price(cart, found, self.ctx);
        let off = regular.for_quantity(found.quantity, Rounding::HalfUp)
            - unit_price.for_quantity(found.quantity, Rounding::HalfUp);
        self.check_limit(off, |limits| limits.price_off_minor)?;

        Ok(vec![Event::Cart(CartEvent::PriceOverridden {
            cart: cart.id,
            line,
            unit_price,
            regular: (unit_price < regular.ceiling).then_some(regular),
            reason: self.operator.override_reason(reason)?,
        })])
    }

    fn override_tax(&self, line: u32, tax: &TaxId, reason: &str) -> Decision {
        let cart = check_tax_editable(self.register, line)?;
        self.require(Permission::OverrideTax)?;

        let tax = self.reference.tax(tax).ok_or_else(|| Refusal::TaxMissing {
            tax: tax.to_string(),
        })?;

        Ok(vec![Event::Cart(CartEvent::TaxOverridden {
            cart: cart.id,
            line,
            tax: LineTax::from(tax),
            reason: self.operator.override_reason(reason)?,
        })])
    }

    fn add_note(&self, line: Option<u32>, text: &str) -> Decision {
        let cart = editable_cart(self.register)?;
        let notes = match line {
            Some(line) => &find_line(cart, line)?.detail.notes,
            None => &cart.notes,
        };
        if notes.len() >= NOTES_MAX {
            return Err(Refusal::bad_note(Reason::TooManyNotes(NOTES_MAX)));
        }

        let text: String = text.trim().chars().filter(|c| !c.is_control()).collect();
        if text.is_empty() {
            return Err(Refusal::bad_note(Reason::NoteEmpty));
        }
        if code_contains_card_data(&text) {
            return Err(Refusal::bad_note(Reason::CardNumber));
        }

        Ok(vec![Event::Cart(CartEvent::NoteAdded {
            cart: cart.id,
            line,
            text: truncate_text(&text),
        })])
    }
}

/// Merges a line's row into that line, and does the same for the rows that are linked to it. This needs no
/// permission, because the sale keeps its items and their prices.
fn merge_row(cart: &Cart, line: u32) -> Decision {
    let parent = sold_line(cart, line)?.detail.linked_to.unwrap_or(line);
    let linked = items::linked_lines(cart, parent).map(|line| line.number);
    let rows = cart.rows(None);

    let events = [parent].into_iter().chain(linked).filter_map(|into| {
        let mut lines = rows.row_of(into)?.numbers.clone();
        lines.retain(|line| *line != into);
        let cart = cart.id;
        Some(Event::Cart(CartEvent::LinesMerged { cart, lines, into }))
    });
    Ok(events.collect())
}

/// Returns a line's regular price per piece or kilogram.
fn regular_price(cart: &Cart, line: &Line, ctx: &Context<'_>) -> UnitPrice {
    if line.price_override.is_none() || line.detail.lowered_price.is_some() {
        return line.exact_price();
    }

    let item = ctx.reference.item(&line.item);
    let regular = item.map(|item| ctx.reference.charged_price_at(&item, cart.book));
    // An open-price item has no regular price, so use the line's current price.
    let regular = regular.filter(|regular| !regular.ceiling.is_zero());
    regular.unwrap_or(line.exact_price())
}

pub(crate) fn check_tax_editable(register: &Register, line: u32) -> Result<&Cart> {
    let cart = editable_cart(register)?;
    gift_cards::check_price_editable(sold_line(cart, line)?)?;
    Ok(cart)
}
