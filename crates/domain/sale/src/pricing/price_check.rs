//! Price checks: the current price of an item, without selling it.
//!
//! One unit is priced as if it were the only line of a sale. If a sale is open, its customer and promotions
//! are used, but not its coupons or manual discounts. Items that cannot be sold are refused, but there is no
//! prompt for age or serial number.

use catalog::CustomerId;
use model::{Command, CustomerCommand, PriceCheck, Register};
use money::{Money, Quantity};

use crate::cart::barcodes::find_item;
use crate::cart::open::scratch_cart;
use crate::cart::scan::{build_line, check_sellable};
use crate::cart::{items, kits, scan};
use crate::pricing::limits;
use crate::register::{evolve_cart, register_after};
use crate::{Context, Result, decide, promotion_hints};

/// Returns the price of the item with this code, or the reason it cannot be sold.
pub fn price_check(register: &Register, code: &str, ctx: &Context<'_>) -> Result<PriceCheck> {
    let code = code.trim();
    let open = register.cart.as_ref();
    let mut found = find_item(code, ctx)?;
    let linked = scan::linked(&found.item, ctx)?;

    let mut age_min = None;
    for found in [&found].into_iter().chain(&linked) {
        check_sellable(found, ctx)?;
        age_min = age_min.max(found.item.age_min);
    }
    for part in kits::nested_parts([&found].into_iter().chain(&linked), ctx)? {
        check_sellable(&part, ctx)?;
        age_min = age_min.max(part.item.age_min);
    }

    items::apply_open_price(&mut found, code, None, ctx)?;

    // Default a measured item to one unit, such as a kilogram, unless the code contains a weight or a price.
    let unit = found.item.sold_by;
    if unit.is_measured() && found.price.is_none() && found.quantity.is_none() {
        found.quantity = Some(Quantity::from_milli(1000, unit));
    }

    let item = found.item.id.clone();
    let is_gift_card = found.item.selling.gift_card;
    let mut lines = vec![build_line(found, code, 1, None, open, ctx)?];
    if is_gift_card {
        // Any gift card number will do. Setting one excludes the line from promotions.
        lines[0].detail.gift_card.get_or_insert_default();
    }

    for (number, found) in (2..).zip(linked) {
        let line = scan::build_linked_line(&lines[0], found, number, open, ctx)?;
        lines.push(line);
    }

    let mut cart = scratch_cart(register, lines, ctx);
    if let Some(left) = limits::limits_update(&cart, ctx.book, ctx) {
        evolve_cart(&mut cart, &left);
    }
    let totals = ctx.price(&cart);

    let line = &cart.lines[0];
    Ok(PriceCheck {
        description: line.description.clone(),
        quantity: line.quantity,
        unit_price: line.unit_price,
        total: totals.total,
        book: cart.book,
        age_min,
        stock_milli: ctx.queries.stock_milli(&item),
        other_stores: Vec::new(),
        hints: promotion_hints(&cart, ctx.book, ctx.now, &totals),
        item,
        lines: cart.lines,
        totals,
    })
}

/// Returns how much the open sale's total would drop if this customer were set, or `None` if it would not
/// drop.
pub fn savings_for_customer(
    register: &Register,
    customer: &CustomerId,
    ctx: &Context<'_>,
) -> Option<Money> {
    let total =
        |register: &Register| Some(ctx.price(register.active_register().cart.as_ref()?).total);

    let before = total(register)?;
    let customer = customer.clone();
    let command = Command::Customer(CustomerCommand::SetCustomer { customer });
    let after = register_after(register, &decide(register, &command, ctx).ok()?);

    Some(before - total(&after)?).filter(|saving| saving.minor() > 0)
}
