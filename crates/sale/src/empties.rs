//! Empties: their deposit is refunded to anyone who brings them, without a receipt.
//!
//! An empty is identified by the code of the item that was in it. Its deposit is that of the item, of the
//! deposit items linked to it, or the price of the deposit item itself.

use catalog::{Item, ItemId, Permission, Selling};
use money::Money;
use promotions::CompiledBook;

use crate::decide::{Decision, paying, with_cart_all};
use crate::people::Who;
use crate::price_check::alone;
use crate::returns::given_back;
use crate::scan::{FoundItem, find_item, line_for};
use crate::{
    Context, Event, LINES_MAX, Line, NoReceiptReturn, Refusal, Register, ReturnOf, Returner, price,
};

/// The reason for the return, as the journal has it.
const REASON: &str = "empties";

pub(crate) fn take_back(
    register: &Register,
    who: &Who<'_>,
    code: &str,
    quantity: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::ReturnEmpties, ctx)?;
    let cart = register.cart.as_ref();
    if let Some(refusal) = cart.and_then(paying) {
        return Err(refusal);
    }
    let code = code.trim();
    let item = find_item(code, ctx)?.item;
    let description = item.description.clone();
    let deposits = deposits(item, ctx);
    if deposits.is_empty() {
        return Err(Refusal::NoDeposit { description });
    }
    let lines = cart.map_or(0, |cart| cart.lines.len());
    if lines + deposits.len() > LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    let next = u32::try_from(lines + 1).expect("bounded by LINES_MAX");
    let lines = (next..).zip(deposits).map(|(number, item)| {
        let is_deposit = item.selling.is_deposit;
        let mut line = line_for(FoundItem::plain(item), code, number, quantity, cart, ctx)?;
        if !is_deposit {
            line.unit_price = Money::zero(line.unit_price.currency());
        }
        Ok(pays_out(register, who, line, ctx))
    });
    let lines = lines.collect::<Result<Vec<Line>, Refusal>>()?;
    with_cart_all(register, ctx, |cart| {
        let lines = lines.into_iter();
        lines.map(|line| Event::LineAdded { cart, line }).collect()
    })
}

/// The items with a deposit: the item itself, and those linked to it.
fn deposits(item: Item, ctx: &Context<'_>) -> Vec<Item> {
    let linked = item.selling.linked.iter().take(Selling::PARTS_MAX);
    let linked: Vec<Item> = linked
        .filter_map(|id: &ItemId| ctx.reference.item(id))
        .collect();
    let all = [item].into_iter().chain(linked);
    all.filter(|item| item.deposit.is_some() || item.selling.is_deposit)
        .collect()
}

/// A line that refunds the deposit at its current price, with tax.
fn pays_out(register: &Register, who: &Who<'_>, mut line: Line, ctx: &Context<'_>) -> Line {
    let currency = ctx.reference.settings().currency;
    let cart = alone(register, vec![line.clone()], ctx);
    let costs = price(&cart, &CompiledBook::empty(), ctx.now, currency);
    let whole = line.quantity.milli();
    line.detail.returned = Some(Box::new(ReturnOf {
        receipt: String::new(),
        line: 0,
        before_milli: 0,
        cost: given_back(&costs.lines[0], line.number, (0, whole), whole),
        reason: REASON.to_owned(),
        restock: false,
        gift: false,
        unreceipted: Some(Box::new(NoReceiptReturn {
            from: Returner::Empties,
            by: who.id(),
        })),
    }));
    line
}
