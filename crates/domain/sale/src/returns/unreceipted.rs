//! Returns without a receipt. The person returning the items must be identified. Refunds use the current
//! price, or a lower one that a manager enters, and are subject to the limits in the store's settings.
//!
//! The ledger totals these refunds per business day and per customer or identity document. While a lane is
//! offline, other lanes may be using up the daily limit, so each such refund counts as a risk (see
//! [`crate::Reservations`]). If two lanes exceed the limit at the same time, the ledger reports it.

use catalog::{Permission, code_contains_card_data};
use model::{
    BusinessDay, Cart, Line, LineTotal, Reason, Refusal, ReturnBasis, ReturnOrigin, Returner,
    TenderKind, UnreceiptedReturn, unreceipted_refund,
};

use money::Rounding;

use crate::cart::barcodes::find_item;
use crate::cart::items;
use crate::cart::open::{add_lines, next_line_number, scratch_cart};
use crate::cart::scan::build_line;
use crate::input::parse_amount;
use crate::returns::portions;
use crate::returns::receipted::uniform_refund;
use crate::session::employees::require_reason;
use crate::{Context, Decider, Decision, Result};

/// The maximum length of an identity document's description, in characters.
const DOCUMENT_CHARS_MAX: usize = 60;

pub(crate) struct UnreceiptedReturnArgs<'a> {
    pub code: &'a str,
    pub details: items::ScanDetails<'a>,
    pub document: Option<&'a str>,
    pub reason: &'a str,
    pub restock: bool,
}

impl Decider<'_> {
    pub fn add_unreceipted_return(&self, args: &UnreceiptedReturnArgs<'_>) -> Decision {
        self.require(Permission::ReturnUnreceipted)?;
        let cart = self.register.cart.as_ref();
        let number = next_line_number(self.register)?;

        let unreceipted = UnreceiptedReturn {
            from: identify_returner(args.document, cart)?,
            by: self.operator.id(),
            is_over_limit: false,
        };
        let reason = require_reason(args.reason)?;
        let mut line = self.current_line(args, number)?;
        crate::returns::receipted::check_serial_not_returned(&line, cart, self.ctx)?;

        let sold = self.value_of(&mut line, args.details.price)?;
        let whole = line.quantity.milli();
        let mut cash_left =
            portions::unreceipted_cash_limit(self.ctx) - cart.map_or(0, total_refunds_minor);
        let funding = portions::unreceipted_funding(sold.value_minor(&line), &mut cash_left);
        line.detail.returned = Some(Box::new(ReturnOrigin {
            basis: ReturnBasis::Unreceipted(unreceipted),
            funding,
            cost: uniform_refund(&sold, number, (0, whole), whole),
            reason,
            restock: args.restock,
            gift: false,
        }));

        let day = match cart {
            Some(cart) => cart.day,
            None => self.today(),
        };
        if let Err(refusal) = self.check_unreceipted_limits(cart, &line, &day) {
            if self.reservations.risked_by.is_none() {
                return Err(refusal);
            }
            self.exceed_unreceipted_limits(cart, &mut line)?;
        }

        add_lines(self.register, vec![line], self.ctx)
    }

    /// Builds the line as it would be sold now, except that recalled and expired items are accepted.
    fn current_line(&self, args: &UnreceiptedReturnArgs<'_>, number: u32) -> Result<Line> {
        let code = args.code.trim();
        let mut found = find_item(code, self.ctx)?;
        if found.item.selling.not_returnable || found.item.selling.gift_card {
            return Err(Refusal::NotReturnable {
                description: found.item.description,
            });
        }

        let cart = self.register.cart.as_ref();
        let is_open_price = found.item.selling.open_price && found.price.is_none();
        let details = items::ScanDetails {
            price: args.details.price.filter(|_| is_open_price),
            ..args.details
        };
        items::apply_details(&mut found, code, &details, cart, self.ctx)?;
        build_line(found, code, number, details.quantity, cart, self.ctx)
    }

    /// Prices a line as if it were sold now, but for no more than `price` per unit.
    fn value_of(&self, line: &mut Line, price: Option<&str>) -> Result<LineTotal> {
        let price_line = |line: &Line| {
            let mut totals = self.price(&scratch_cart(self.register, vec![line.clone()], self.ctx));
            totals.lines.swap_remove(0)
        };
        let today = price_line(line);
        let Some(price) = price
            .map(|text| parse_amount(text, line.unit_price))
            .transpose()?
        else {
            return Ok(today);
        };

        if price.is_zero() {
            return Err(Refusal::bad_amount(Reason::ZeroPrice));
        }
        if price > line.unit_price {
            return Err(Refusal::RefundTooLarge {
                left: line.unit_price,
            });
        }
        if price.for_quantity(line.quantity, Rounding::HalfUp) >= today.net() {
            return Ok(today);
        }

        // The entered price is what the customer paid, so today's promotions do not lower it again.
        line.set_price(price.into());
        line.detail.floor = Some(price);
        Ok(price_line(line))
    }

    /// Checks that adding `line` stays within the per-return and per-day limits.
    fn check_unreceipted_limits(
        &self,
        cart: Option<&Cart>,
        line: &Line,
        day: &BusinessDay,
    ) -> Result {
        let settings = self.settings();
        let limits = &settings.unreceipted_returns;
        let (key, requested) =
            unreceipted_refund(line).expect("the line is a return without a receipt");

        let before = cart.map_or(0, total_refunds_minor);
        let lines = cart.into_iter().flat_map(Cart::live_lines);
        let here = lines
            .filter_map(unreceipted_refund)
            .filter(|(of, _)| *of == key);
        let here = here.fold(0, |sum: i64, (_, minor)| sum.saturating_add(minor));
        let today = self
            .queries
            .daily_total_minor(day, &key)
            .saturating_add(here);

        let of_return = limits
            .return_limit_minor(settings.currency)
            .saturating_sub(before);
        let of_day = limits
            .daily_limit_minor(settings.currency)
            .saturating_sub(today);
        let left = of_return.min(of_day).max(0);
        check_within(requested, left, self.ctx)
    }

    /// Exempts a return from the limits, at an accepted risk. The sale's returns without a receipt must stay within
    /// the store's risk limit, and a store that has turned them off accepts none.
    fn exceed_unreceipted_limits(&self, cart: Option<&Cart>, line: &mut Line) -> Result {
        let settings = self.settings();
        let limits = &settings.unreceipted_returns;
        let minor = line.refund_minor();

        let most = match limits.return_limit_minor(settings.currency) {
            0 => 0,
            _ => settings.offline.risk_limit_minor(settings.currency),
        };
        let others = cart
            .into_iter()
            .flat_map(Cart::live_lines)
            .filter(|other| other.unreceipted_return().is_some());
        let left = others.fold(most, |left, other| {
            left.saturating_sub(other.refund_minor())
        });
        check_within(minor, left, self.ctx)?;

        // Cash is paid out only if the store allows no other refund.
        let mut cash = if limits.tenders.iter().eq([&TenderKind::Cash]) {
            minor
        } else {
            0
        };
        if let Some(origin) = line.detail.returned.as_deref_mut()
            && let ReturnBasis::Unreceipted(unreceipted) = &mut origin.basis
        {
            unreceipted.is_over_limit = true;
            origin.funding = portions::unreceipted_funding(minor, &mut cash);
        }
        Ok(())
    }
}

/// Identifies the person returning the items by their identity document. If there is no document, uses the
/// sale's customer.
fn identify_returner(document: Option<&str>, cart: Option<&Cart>) -> Result<Returner> {
    let Some(text) = document else {
        let customer = cart.and_then(|cart| cart.customer.as_ref());
        let (customer, _) = customer.ok_or(Refusal::NotIdentified)?;
        return Ok(Returner::Customer {
            customer: customer.clone(),
        });
    };

    let text: String = text.trim().chars().filter(|c| !c.is_control()).collect();
    if !text.chars().any(char::is_alphanumeric) {
        return Err(Refusal::NotIdentified);
    }
    if text.chars().count() > DOCUMENT_CHARS_MAX {
        return Err(Refusal::bad_note(Reason::DocumentTooLong(
            DOCUMENT_CHARS_MAX,
        )));
    }
    if code_contains_card_data(&text) {
        return Err(Refusal::bad_note(Reason::CardNumber));
    }

    Ok(Returner::Document {
        note: shorten_document(&text),
    })
}

/// Reduces an identity document's number to what tells one day's returners apart, ignoring case and
/// punctuation. The result is journaled and cannot be erased, so it must not reveal the number.
fn shorten_document(text: &str) -> String {
    const CHARS_KEPT: usize = 4;
    let chars = text.chars().filter(|c| c.is_alphanumeric());
    let chars = Vec::from_iter(chars.flat_map(char::to_uppercase));
    let (dropped, kept) = chars.split_at(chars.len().saturating_sub(CHARS_KEPT));
    let kept = String::from_iter(kept);
    let checksum = dropped
        .iter()
        .fold(0, |sum, c| (sum * 37 + u32::from(*c)) % 251);
    match dropped {
        [] => kept,
        _ => format!("{kept}/{checksum:02X}"),
    }
}

/// Returns the total that a sale refunds for items without a receipt, in minor units.
fn total_refunds_minor(cart: &Cart) -> i64 {
    let sums = cart.live_lines().filter_map(unreceipted_refund);
    sums.fold(0, |sum, (_, minor)| sum.saturating_add(minor))
}

fn check_within(minor: i64, left: i64, ctx: &Context<'_>) -> Result {
    if minor > left {
        return Err(Refusal::ReturnLimit {
            left: ctx.money(left.max(0)),
        });
    }
    Ok(())
}

/// Rechecks the daily limit, which other lanes may have used up in the meantime.
pub(crate) fn recheck_daily_limit(cart: &Cart, ctx: &Context<'_>) -> Result {
    let settings = ctx.settings();
    let mut sums: Vec<(String, i64)> = Vec::new();
    for (key, minor) in cart.live_lines().filter_map(unreceipted_refund) {
        match sums.iter_mut().find(|(of, _)| *of == key) {
            Some((_, sum)) => *sum = sum.saturating_add(minor),
            None => sums.push((key, minor)),
        }
    }

    for (key, minor) in sums {
        let today = ctx.queries.daily_total_minor(&cart.day, &key);
        let left = settings
            .unreceipted_returns
            .daily_limit_minor(settings.currency)
            - today;
        check_within(minor, left, ctx)?;
    }
    Ok(())
}
