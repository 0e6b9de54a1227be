//! Bottle returns: anyone can have a deposit refunded, without a receipt.
//!
//! A container is identified by the code of the item it held. The refund is one of the following:
//!
//!
//! - The item's deposit.
//! - The price of the deposit items linked to it.
//! - The item's own price, if it is a deposit item.

use catalog::{Item, ItemId, Permission, SellingOptions};
use model::{
    CART_LINES_MAX, Fund, FundOrigin, Line, Refusal, Register, ReturnBasis, ReturnFunding,
    ReturnOrigin, Returner, UnreceiptedReturn,
};
use money::Money;
use promotions::CompiledBook;

use crate::cart::barcodes::find_item;
use crate::cart::items::FoundItem;
use crate::cart::open::{add_lines, refuse_if_paying, scratch_cart};
use crate::cart::scan::build_line;
use crate::context::Decision;
use crate::returns::receipted::uniform_refund;
use crate::session::employees::Operator;
use crate::{Context, price_cart};

/// The return reason recorded in the journal.
const REASON: &str = "empties";

pub(crate) fn refund_deposit(
    register: &Register,
    operator: &Operator<'_>,
    code: &str,
    quantity: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::BottleReturn, ctx)?;
    let cart = register.cart.as_ref();
    if let Some(refusal) = cart.and_then(refuse_if_paying) {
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
    if lines + deposits.len() > CART_LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }

    let next = u32::try_from(lines + 1).expect("bounded by CART_LINES_MAX");
    let lines = (next..).zip(deposits).map(|(number, item)| {
        let is_deposit = item.selling.is_deposit;
        let mut line = build_line(
            FoundItem::from_item(item),
            code,
            number,
            quantity,
            cart,
            ctx,
        )?;
        if !is_deposit {
            line.set_price(Money::zero(line.unit_price.currency()).into());
        }
        Ok(deposit_refund_line(register, operator, line, ctx))
    });

    let lines = lines.collect::<Result<Vec<Line>, Refusal>>()?;
    add_lines(register, lines, ctx)
}

/// Returns this item and its linked items, keeping only those that carry a deposit or are deposit items
/// themselves.
fn deposits(item: Item, ctx: &Context<'_>) -> Vec<Item> {
    let linked = item.selling.linked.iter().take(SellingOptions::PARTS_MAX);
    let linked: Vec<Item> = linked
        .filter_map(|id: &ItemId| ctx.reference.item(id))
        .collect();
    let all = [item].into_iter().chain(linked);
    all.filter(|item| item.deposit.is_some() || item.selling.is_deposit)
        .collect()
}

/// Converts a line into a refund of its deposit at the current price, including tax.
fn deposit_refund_line(
    register: &Register,
    operator: &Operator<'_>,
    mut line: Line,
    ctx: &Context<'_>,
) -> Line {
    let currency = ctx.currency();
    let cart = scratch_cart(register, vec![line.clone()], ctx);
    let costs = price_cart(&cart, &CompiledBook::empty(), ctx.now, currency);
    let whole = line.quantity.milli();
    let refund = Fund::new(FundOrigin::BottleReturn, costs.lines[0].value_minor(&line));

    line.detail.returned = Some(Box::new(ReturnOrigin {
        basis: ReturnBasis::Unreceipted(UnreceiptedReturn {
            from: Returner::BottleReturn,
            is_over_limit: false,
            by: operator.id(),
        }),
        funding: ReturnFunding {
            funds: vec![refund],
            ..ReturnFunding::default()
        },
        cost: uniform_refund(&costs.lines[0], line.number, (0, whole), whole),
        reason: REASON.to_owned(),
        restock: false,
        gift: false,
    }));
    line
}
