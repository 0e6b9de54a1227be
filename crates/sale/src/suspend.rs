//! Suspended sales, which any lane can resume.
//!
//! The event contains the whole sale, so any lane that has it can continue. Resuming it takes a right, so only
//! one lane does.
//!
//! A sale can also be saved as a document: a quote, whose prices are valid until a day, or an order that a
//! customer collects. Both are suspended in the same way, with what was paid so far, and resumed to complete
//! the sale. A quote that is resumed after its day gets current prices. An order reserves what is in stock.

use catalog::Permission;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, paying};
use crate::people::Who;
use crate::receipt_code::{SECRET_CHARS, check_secret, secret};
use crate::{
    BusinessDay, Cart, Context, Event, Refusal, Register, Totals, drawer, offline, price, requote,
};

/// The kind of a saved document.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum DocumentKind {
    /// Its prices are valid until its day.
    Quote,
    /// A customer collects it on its day.
    Order,
}

/// A sale that is saved as a document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SavedDocument {
    pub kind: DocumentKind,
    pub until: Option<BusinessDay>,
    /// The price that the customer was told.
    pub due: Money,
    /// The totals behind it.
    pub totals: Box<Totals>,
}

/// The first letter of a slip's number, so that it cannot be mistaken for a receipt or an item.
const SLIP: &str = "S";

/// The number on the slip of the lane's next suspended sale.
fn slip(register: &Register, ctx: &Context<'_>) -> String {
    format!("{SLIP}{}-{}", ctx.lane_number, register.slips + 1)
}

impl Cart {
    /// The barcode of its slip: the slip's number and 40 secret bits, `S3-17-9XW2M4TB`.
    pub fn slip_barcode(&self, slip: &str) -> String {
        match &self.slip_secret {
            Some(secret) => format!("{slip}-{secret}"),
            None => slip.to_owned(),
        }
    }
}

/// The number in the barcode of a slip, and its secret.
fn split(text: &str) -> (&str, Option<&str>) {
    match text.rsplit_once('-') {
        Some((slip, secret)) if slip.contains('-') && secret.len() == SECRET_CHARS => {
            (slip, Some(secret))
        }
        _ => (text, None),
    }
}

/// Whether a text is the number of a slip, `S3-17`, or its barcode.
pub(crate) fn is_slip(text: &str) -> bool {
    let digits = |part: &str| {
        !part.is_empty() && part.len() <= 18 && part.bytes().all(|b| b.is_ascii_digit())
    };
    split(text)
        .0
        .strip_prefix(SLIP)
        .and_then(|rest| rest.split_once('-'))
        .is_some_and(|(lane, number)| digits(lane) && digits(number))
}

pub(crate) fn suspend(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    who.may(Permission::Suspend, ctx)?;
    offline::none_stored(cart)?;
    Ok(put_aside(register, who, cart.clone(), ctx))
}

fn put_aside(register: &Register, who: &Who<'_>, mut cart: Cart, ctx: &Context<'_>) -> Vec<Event> {
    let slip = slip(register, ctx);
    cart.slip_secret = Some(secret(&format!("slip {slip}"), ctx));
    vec![Event::Suspended {
        slip,
        open: Box::new(cart),
        by: who.id(),
        at: ctx.now,
    }]
}

/// Saves the open sale as a document.
pub(crate) fn keep(
    register: &Register,
    who: &Who<'_>,
    kind: DocumentKind,
    until: Option<&BusinessDay>,
    ctx: &Context<'_>,
) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    who.may(Permission::Suspend, ctx)?;
    offline::none_stored(cart)?;
    if cart.live_lines().next().is_none() {
        return Err(Refusal::NothingToPay);
    }
    match (kind, paying(cart)) {
        (DocumentKind::Quote, Some(refusal)) => return Err(refusal),
        (DocumentKind::Order, _) if cart.customer.is_none() => return Err(Refusal::CustomerNeeded),
        _ => {}
    }
    let until = until.map(|day| match day.is_date() && *day >= cart.day {
        true => Ok(day.clone()),
        false => Err(Refusal::BadDay { day: day.clone() }),
    });
    let currency = ctx.reference.settings().currency;
    let totals = price(cart, ctx.book, ctx.now, currency);
    let mut kept = cart.clone();
    kept.kept = Some(Box::new(SavedDocument {
        kind,
        until: until.transpose()?,
        due: totals.total,
        totals: Box::new(totals),
    }));
    Ok(put_aside(register, who, kept, ctx))
}

/// Resumes for the bearer of a slip, whose barcode must have its secret.
pub(crate) fn scanned(
    register: &Register,
    who: &Who<'_>,
    code: &str,
    ctx: &Context<'_>,
) -> Decision {
    let events = resume(register, who, code, ctx)?;
    split(code.trim())
        .1
        .map(|_| events)
        .ok_or(Refusal::NotGenuine)
}

pub(crate) fn resume(
    register: &Register,
    who: &Who<'_>,
    slip: &str,
    ctx: &Context<'_>,
) -> Decision {
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    who.may(Permission::Resume, ctx)?;
    let (slip, shown) = split(slip.trim());
    let open: Option<Cart> = ctx.queries.suspended(slip);
    let mut open = open.ok_or_else(|| Refusal::UnknownSlip {
        slip: slip.chars().take(40).collect(),
    })?;
    if let Some(shown) = shown {
        check_secret(shown, open.slip_secret.as_deref())?;
    }
    let kept = open.kept.take();
    let today = drawer::day(register, ctx);
    let is_over = |kept: &SavedDocument| {
        let is_quote = kept.kind == DocumentKind::Quote;
        is_quote && kept.until.as_ref().is_some_and(|until| *until < today)
    };
    let anew = kept.filter(|kept| is_over(kept));
    let anew = anew.and_then(|kept| requote::costs_now(&open, kept.due, ctx));
    // The sale counts on the day on which it is finished: its first day may be closed.
    open.day = today;
    let mut events = vec![Event::Resumed {
        slip: slip.to_owned(),
        open: Box::new(open),
        from: None,
        by: who.id(),
        at: ctx.now,
    }];
    events.extend(anew);
    Ok(events)
}

/// The running number in a slip's number, if it is this lane's.
pub(crate) fn number_on(slip: &str) -> Option<u64> {
    slip.rsplit_once('-')?.1.parse().ok()
}
