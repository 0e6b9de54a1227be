//! Price checks: what an item would cost now, without selling it.
//!
//! One piece is priced as if it were the only line of a sale, with the customer and the promotions of the open
//! sale if there is one, but without its coupons and manual discounts. Goods that a scan would refuse are
//! refused here, too; an age or a serial number is not asked for.

use catalog::{BookVersion, CustomerId, ItemId};
use money::{Money, Quantity};
use promotions::Hint;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::scan::{FoundItem, find_item, line_for, may_be_sold};
use crate::{
    Cart, CartId, CartPhase, Command, Context, CustomerSnapshot, Line, Refusal, Register, SoldAt,
    Terms, Totals, decide, drawer, evolve, goods, hints, kits, limits, price, terms,
};

/// The current price of an item at a lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PriceCheck {
    pub item: ItemId,
    pub description: String,
    /// One piece, one kilogram, or the quantity in the code.
    pub quantity: Quantity,
    /// Per piece or per kilogram, before promotions.
    pub unit_price: Money,
    /// What the buyer would pay for it: after promotions, with deposit, added tax, and linked items.
    pub total: Money,
    /// The version of the prices and promotions.
    pub book: BookVersion,
    /// The age that the buyer must have, in whole years.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_min: Option<u8>,
    /// Thousandths in stock, as far as this lane knows; none if its stock has never changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock_milli: Option<i64>,
    /// The item and its linked items.
    pub lines: Vec<Line>,
    /// What they cost, with each promotion that applies.
    pub totals: Totals,
    /// Promotions that more of it would give, the closest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hints: Vec<Hint>,
}

/// Returns the price of the item with a code, or why it cannot be sold. Changes nothing.
pub fn price_check(
    register: &Register,
    code: &str,
    ctx: &Context<'_>,
) -> Result<PriceCheck, Refusal> {
    let code = code.trim();
    let open = register.cart.as_ref();
    let mut found = find_item(code, ctx)?;
    let along = goods::linked(&found.item, ctx)?;
    let mut age_min = None;
    for found in [&found].into_iter().chain(&along) {
        may_be_sold(found, ctx)?;
        age_min = age_min.max(found.item.age_min);
    }
    for part in kits::fixed_parts(&found.item, ctx) {
        may_be_sold(&part, ctx)?;
        age_min = age_min.max(part.item.age_min);
    }
    goods::open_price(&mut found, code, None, ctx)?;
    one_of_it(&mut found);
    let item = found.item.id.clone();
    let is_gift_card = found.item.selling.gift_card;
    let mut lines = vec![line_for(found, code, 1, None, open, ctx)?];
    if is_gift_card {
        // Any card will do, because promotions do not apply to what is loaded.
        lines[0].detail.gift_card.get_or_insert_default();
    }
    for (number, found) in (2..).zip(along) {
        let line = goods::along_with(&lines[0], found, number, open, ctx)?;
        lines.push(line);
    }
    let mut cart = alone(register, lines, ctx);
    if let Some(left) = limits::known(&cart, ctx.book, ctx) {
        terms::evolve(&mut cart.terms, &left);
    }
    let totals = price(&cart, ctx.book, ctx.now, ctx.reference.settings().currency);
    let line = &cart.lines[0];
    Ok(PriceCheck {
        description: line.description.clone(),
        quantity: line.quantity,
        unit_price: line.unit_price,
        total: totals.total,
        book: cart.book,
        age_min,
        stock_milli: ctx.queries.stock_milli(&item),
        hints: hints(&cart, ctx.book, ctx.now, &totals),
        item,
        lines: cart.lines,
        totals,
    })
}

/// How much less the open sale would cost for a customer; `None` if it would not. Changes nothing.
pub fn saving_for(register: &Register, customer: &CustomerId, ctx: &Context<'_>) -> Option<Money> {
    let currency = ctx.reference.settings().currency;
    let total = |register: &Register| {
        Some(
            price(
                register.working().cart.as_ref()?,
                ctx.book,
                ctx.now,
                currency,
            )
            .total,
        )
    };
    let (before, mut after) = (total(register)?, register.clone());
    let customer = customer.clone();
    for event in decide(register, &Command::SetCustomer { customer }, ctx).ok()? {
        evolve(&mut after, &event);
    }
    Some(before - total(&after)?).filter(|saving| saving.minor() > 0)
}

/// One kilogram or pound of weighed goods, unless the code contains a weight or a price.
fn one_of_it(found: &mut FoundItem) {
    let unit = found.item.sold_by;
    if unit.is_measured() && found.price.is_none() && found.quantity.is_none() {
        found.quantity = Some(Quantity::thousandths(1000, unit));
    }
}

/// A sale with only these lines, as it would be opened now for the customer of the open one.
pub(crate) fn alone(register: &Register, lines: Vec<Line>, ctx: &Context<'_>) -> Cart {
    let open = register.cart.as_ref();
    let standing = open.map_or(CustomerSnapshot::default(), |cart| {
        cart.terms.standing.clone()
    });
    let place = match open {
        Some(cart) => cart.terms.place.clone(),
        None => SoldAt::of(&ctx.reference.settings(), ctx.lane_number),
    };
    Cart {
        offers: Vec::new(),
        rights: Vec::new(),
        turn: 0,
        id: CartId {
            lane: ctx.lane,
            number: register.carts + 1,
        },
        book: open.map_or(ctx.reference.version(), |cart| cart.book),
        day: drawer::day(register, ctx),
        opened_at: open.map_or(ctx.now, |cart| cart.promotions_at(ctx.now)),
        reference: None,
        lines,
        customer: open.and_then(|cart| cart.customer.clone()),
        age_confirmed: 0,
        phase: CartPhase::Selling,
        tenders: Vec::new(),
        notes: Vec::new(),
        terms: Terms {
            place,
            standing,
            ..Terms::default()
        },
        kept: None,
        slip_secret: None,
        refund_otherwise: None,
        voids: None,
    }
}
