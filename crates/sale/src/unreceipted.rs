//! Returns without a receipt: from an identified person, at the current price, within the limits of the store's
//! settings.
//!
//! The books count the refunds per customer or document and business day. A lane that is cut off from the store
//! gives none ([`crate::Rights::may_spend`]), because other lanes may be using up the day's limit. If two lanes
//! exceed it at the same moment, the books report it.

use catalog::{CustomerId, EmployeeId, Permission, UnreceiptedReturns};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, bounded, paying, with_cart};
use crate::people::{Who, reasoned};
use crate::price_check::alone;
use crate::returns::given_back;
use crate::scan::{ScanDetails, find_item, line_for};
use crate::{
    BusinessDay, Cart, Context, Event, LINES_MAX, Line, Reason, Receipt, Refusal, Register,
    ReturnOf, drawer, goods, price,
};

/// The longest note of a document, in characters.
const DOCUMENT_CHARS_MAX: usize = 60;

/// A return without a receipt: from whom, and who approved it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NoReceiptReturn {
    pub from: Returner,
    pub by: EmployeeId,
}

/// The person who returns goods without a receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Returner {
    Customer {
        customer: CustomerId,
    },
    /// A person who showed a document.
    Document {
        /// The document, such as `passport C01X0006H`; never a card number.
        note: String,
    },
    /// Anyone who brings empties: their deposit is refunded without limits.
    Empties,
}

impl Returner {
    /// The key under which the books count the refunds. Different spellings of a document have the same key.
    pub fn key(&self) -> String {
        match self {
            Returner::Customer { customer } => format!("customer/{customer}"),
            Returner::Document { note } => {
                let letters = note.chars().filter(|c| c.is_alphanumeric());
                let letters: String = letters.flat_map(char::to_uppercase).collect();
                format!("document/{letters}")
            }
            Returner::Empties => "empties".to_owned(),
        }
    }
}

/// The return as the command states it.
pub(crate) struct Asked<'a> {
    pub code: &'a str,
    pub given: ScanDetails<'a>,
    pub document: Option<&'a str>,
    pub reason: &'a str,
    pub restock: bool,
}

pub(crate) fn take_back(
    register: &Register,
    who: &Who<'_>,
    asked: &Asked<'_>,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::ReturnUnreceipted, ctx)?;
    let cart = register.cart.as_ref();
    if let Some(refusal) = cart.and_then(paying) {
        return Err(refusal);
    }
    let lines = cart.map_or(0, |cart| cart.lines.len());
    if lines >= LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    let unreceipted = NoReceiptReturn {
        from: returner(asked.document, cart)?,
        by: who.id(),
    };
    let reason = reasoned(asked.reason)?;
    let number = u32::try_from(lines + 1).expect("bounded by LINES_MAX");
    let mut line = goods_of(register, asked, number, ctx)?;
    crate::returns::not_back_yet(&line, cart, ctx)?;
    let sold = price(
        &alone(register, vec![line.clone()], ctx),
        ctx.book,
        ctx.now,
        ctx.reference.settings().currency,
    );
    let whole = line.quantity.milli();
    line.detail.returned = Some(Box::new(ReturnOf {
        receipt: String::new(),
        line: 0,
        before_milli: 0,
        cost: given_back(&sold.lines[0], number, (0, whole), whole),
        reason,
        restock: asked.restock,
        gift: false,
        unreceipted: Some(Box::new(unreceipted)),
    }));
    let day = match cart {
        Some(cart) => cart.day.clone(),
        None => drawer::day(register, ctx),
    };
    within_limits(cart, &line, &day, ctx)?;
    with_cart(register, ctx, |cart| Event::LineAdded { cart, line })
}

/// The goods as they would be sold now. Recalled and expired ones are accepted, too.
fn goods_of(
    register: &Register,
    asked: &Asked<'_>,
    number: u32,
    ctx: &Context<'_>,
) -> Result<Line, Refusal> {
    let code = asked.code.trim();
    let mut found = find_item(code, ctx)?;
    if found.item.selling.not_returnable || found.item.selling.gift_card {
        return Err(Refusal::NotReturnable {
            description: found.item.description,
        });
    }
    let cart = register.cart.as_ref();
    goods::asked_for(&mut found, code, &asked.given, cart, ctx)?;
    line_for(found, code, number, asked.given.quantity, cart, ctx)
}

/// The person who showed a document, or the customer of the sale.
fn returner(document: Option<&str>, cart: Option<&Cart>) -> Result<Returner, Refusal> {
    let Some(text) = document else {
        let customer = cart.and_then(|cart| cart.customer.as_ref());
        let (customer, _, _) = customer.ok_or(Refusal::NotIdentified)?;
        return Ok(Returner::Customer {
            customer: customer.clone(),
        });
    };
    let text: String = text.trim().chars().filter(|c| !c.is_control()).collect();
    if !text.chars().any(char::is_alphanumeric) {
        return Err(Refusal::NotIdentified);
    }
    if text.chars().count() > DOCUMENT_CHARS_MAX {
        return Err(Refusal::note(Reason::DocumentTooLong(DOCUMENT_CHARS_MAX)));
    }
    if catalog::code_holds_card_data(&text) {
        return Err(Refusal::note(Reason::CardNumber));
    }
    Ok(Returner::Document {
        note: bounded(&text),
    })
}

impl Line {
    /// The person who returned it, if it was without a receipt.
    pub fn unreceipted(&self) -> Option<&NoReceiptReturn> {
        self.detail.returned.as_ref()?.unreceipted.as_deref()
    }

    /// The refund in minor units; 0 for a line that sells.
    pub fn given_back_minor(&self) -> i64 {
        let Some(of) = &self.detail.returned else {
            return 0;
        };
        let cost = &of.cost;
        let added = cost.tax_on_top(&self.tax).minor();
        let parts = [cost.net().minor(), cost.deposit.minor(), added];
        parts.into_iter().fold(0, i64::saturating_sub)
    }
}

impl Receipt {
    /// Its refunds without a receipt, in minor units, by the key of the person.
    pub fn unreceipted(&self) -> impl Iterator<Item = (String, i64)> {
        self.lines.iter().filter_map(given)
    }
}

pub(crate) fn given(line: &Line) -> Option<(String, i64)> {
    match &line.unreceipted()?.from {
        Returner::Empties => None,
        from => Some((from.key(), line.given_back_minor())),
    }
}

/// The refunds of a sale without a receipt, in minor units.
fn of_cart(cart: &Cart) -> i64 {
    let sums = cart.live_lines().filter_map(given);
    sums.fold(0, |sum, (_, minor)| sum.saturating_add(minor))
}

/// Whether one more line is within the limits per return and per day.
fn within_limits(
    cart: Option<&Cart>,
    line: &Line,
    day: &BusinessDay,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let settings = ctx.reference.settings();
    let limits = &settings.unreceipted_returns;
    let (key, asked) = given(line).expect("it comes back without a receipt");
    let before = cart.map_or(0, of_cart);
    let lines = cart.into_iter().flat_map(Cart::live_lines);
    let here = lines.filter_map(given).filter(|(of, _)| *of == key);
    let here = here.fold(0, |sum: i64, (_, minor)| sum.saturating_add(minor));
    let today = ctx
        .queries
        .unreceipted_minor(day, &key)
        .saturating_add(here);
    let left = least_left(limits, settings.currency, before, today);
    if asked > left {
        return Err(Refusal::ReturnLimit {
            left: Money::from_minor(left, settings.currency),
        });
    }
    Ok(())
}

fn least_left(
    limits: &UnreceiptedReturns,
    currency: money::Currency,
    before: i64,
    today: i64,
) -> i64 {
    let of_return = limits.return_max(currency).saturating_sub(before);
    let of_day = limits.day_max(currency).saturating_sub(today);
    of_return.min(of_day).max(0)
}

/// Refuses refunds that exceed the limits by now, because of other lanes.
pub(crate) fn still_within_limits(cart: &Cart, ctx: &Context<'_>) -> Result<(), Refusal> {
    let settings = ctx.reference.settings();
    let mut sums: Vec<(String, i64)> = Vec::new();
    for (key, minor) in cart.live_lines().filter_map(given) {
        match sums.iter_mut().find(|(of, _)| *of == key) {
            Some((_, sum)) => *sum = sum.saturating_add(minor),
            None => sums.push((key, minor)),
        }
    }
    for (key, minor) in sums {
        let today = ctx.queries.unreceipted_minor(&cart.day, &key);
        let left = settings.unreceipted_returns.day_max(settings.currency) - today;
        if minor > left {
            return Err(Refusal::ReturnLimit {
                left: Money::from_minor(left.max(0), settings.currency),
            });
        }
    }
    Ok(())
}

/// The part of what a sale owes that is for goods without a receipt, in minor units. Purchases in the same sale
/// are paid by the other parts first.
pub(crate) fn owed_minor(cart: &Cart, owed: Money) -> i64 {
    of_cart(cart).min(owed.minor()).max(0)
}

/// The part of what a sale owes that is for empties, in minor units. Anyone may get it, with any tender.
pub(crate) fn owed_for_empties_minor(cart: &Cart, owed: Money) -> i64 {
    let is_empty = |line: &Line| {
        let from = line.unreceipted().map(|unreceipted| &unreceipted.from);
        from == Some(&Returner::Empties)
    };
    owed_for(cart, is_empty, owed.minor() - owed_minor(cart, owed))
}

/// The part of what a sale owes that is for goods with a gift receipt, in minor units.
pub(crate) fn owed_for_gifts_minor(cart: &Cart, owed: Money) -> i64 {
    let is_gift = |line: &Line| line.detail.returned.as_ref().is_some_and(|of| of.gift);
    let others = owed_minor(cart, owed) + owed_for_empties_minor(cart, owed);
    owed_for(cart, is_gift, owed.minor() - others)
}

/// The refund of some lines, at most what is owed.
fn owed_for(cart: &Cart, which: impl Fn(&Line) -> bool, owed_minor: i64) -> i64 {
    let lines = cart.live_lines().filter(|line| which(line));
    let sum = lines.fold(0_i64, |sum, line| {
        sum.saturating_add(line.given_back_minor())
    });
    sum.min(owed_minor).max(0)
}

/// Whether a tender may refund `amount`, which is positive, of a sale that owes the customer `owed` in total.
/// Returns with a receipt and purchases do not use up the limits.
pub(crate) fn may_give(
    cart: &Cart,
    tender: &str,
    amount: Money,
    owed: Money,
    limits: &UnreceiptedReturns,
) -> Result<(), Refusal> {
    let bound = owed_minor(cart, owed);
    if bound <= 0 {
        return Ok(());
    }
    let free = owed.minor().saturating_sub(bound);
    let given = |counts: &dyn Fn(&str) -> bool| -> i64 {
        let tenders = cart.tenders.iter().filter(|t| counts(t.kind()));
        tenders.fold(0, |sum: i64, t| sum.saturating_sub(t.amount().minor()))
    };
    let allowed = limits.tenders.contains(tender);
    let most = match (allowed, tender) {
        (true, "cash") => {
            let of_cash = free.saturating_add(limits.cash_max(amount.currency()));
            of_cash.saturating_sub(given(&|kind| kind == "cash"))
        }
        (true, _) => return Ok(()),
        (false, _) => {
            let other = |kind: &str| kind != "rounding" && !limits.tenders.contains(kind);
            free.saturating_sub(given(&other))
        }
    };
    match amount.minor() <= most {
        true => Ok(()),
        false => Err(Refusal::RefundLimit {
            tender: tender.to_owned(),
            left: Money::from_minor(most.max(0), amount.currency()),
        }),
    }
}
