//! Computes how much of each limited resource a sale needs to reserve.

use std::collections::BTreeMap;

use catalog::{ItemId, ResourceKind};
use model::{
    BusinessDay, Cart, CartPhase, Demand, LimitedResource, Line, PresentedCoupon, ReceiptCode,
    Reservation, Tender, unreceipted_refund,
};

use crate::{Context, price_cart, register};

/// Returns the reservations that a sale needs. Promotions are reserved at scan time, because the customer
/// sees the price. Everything else is reserved when payment begins, so that an abandoned cart blocks nothing.
pub(crate) fn demands(cart: &Cart, ctx: &Context<'_>) -> Vec<Demand> {
    let mut all = cart.offers.clone();
    all.extend(stock_demands(cart, false, ctx));
    if cart.phase == CartPhase::Selling {
        return all;
    }
    let tenders = cart
        .tenders
        .iter()
        .filter_map(|tender| tender_demand(tender, ctx));
    let lines = cart
        .live_lines()
        .flat_map(|line| line_demands(line, &cart.day));
    let voided = cart
        .voids
        .iter()
        .map(|of| Demand::new(LimitedResource::Refund(of.receipt.clone()), 1, 0));
    for more in tenders
        .chain(lines)
        .chain(voided)
        .chain(coupon_demands(cart, ctx))
    {
        match all
            .iter_mut()
            .find(|known| known.reservation.resource == more.reservation.resource)
        {
            Some(known) => {
                known.reservation.units += more.reservation.units;
                known.worth_minor += more.worth_minor;
            }
            None => all.push(more),
        }
    }
    for Demand { reservation, .. } in &mut all {
        if reservation.resource.kind() == ResourceKind::Refund {
            reservation.units = ctx.queries.unspent_units(&reservation.resource).max(1);
        }
    }
    all.retain(|demand| demand.reservation.units > 0);
    all
}

/// Returns the stock that a sale must reserve. An order reserves whatever stock is available. Any other sale
/// keeps its existing reservations. It needs a new one only if it sells an item that an order has also
/// reserved.
pub(crate) fn stock_demands(cart: &Cart, is_order: bool, ctx: &Context<'_>) -> Vec<Demand> {
    let is_paying = cart.phase != CartPhase::Selling;
    if !(is_order || is_paying || cart.reservations.iter().any(Reservation::is_stock)) {
        return Vec::new();
    }
    let mut sold: BTreeMap<&ItemId, i128> = BTreeMap::new();
    for moved in cart.live_lines().flat_map(Line::stock_moves) {
        *sold.entry(moved.item).or_default() -= moved.milli;
    }
    let mut all = Vec::new();
    for (item, milli) in sold {
        let resource = LimitedResource::Stock(item.clone());
        let max = match ctx.queries.reserved_by_orders(item) {
            ordered if is_order => {
                let ordered = ordered.map_or(0, |(_, milli)| milli);
                ctx.queries.unspent_units(&resource).saturating_sub(ordered)
            }
            Some(_) if is_paying => ctx.queries.unspent_units(&resource),
            _ => 0,
        };
        let max = max.max(register::held_units(&cart.reservations, &resource));
        let units = i64::try_from(milli.clamp(0, max.into())).unwrap_or(max);
        all.extend((units > 0).then(|| Demand::new(resource, units, 0)));
    }
    all
}

fn tender_demand(tender: &Tender, ctx: &Context<'_>) -> Option<Demand> {
    let minor = tender.amount().minor();
    let (resource, units) = match tender {
        Tender::GiftCard { .. } if failpoints::is("tender-skips-reservation") => return None,
        Tender::GiftCard { number, .. } => (LimitedResource::GiftCard(number.clone()), minor),
        Tender::StoreCredit { number, .. } => (LimitedResource::StoreCredit(number.clone()), minor),
        Tender::Points {
            customer, points, ..
        } => (LimitedResource::Points(customer.clone()), *points),
        Tender::Voucher { number, .. } => {
            (LimitedResource::Voucher(number.clone()), minor.signum())
        }
        Tender::Account { customer, .. } => {
            ctx.reference.settings().account_limit_minor?;
            (LimitedResource::Account(customer.clone()), minor)
        }
        Tender::Card { card, .. } if tender.is_charged_later() => {
            (LimitedResource::OfflineCards, card.approval.amount.minor())
        }
        // No wildcard arm, so that each new tender has to declare what it spends.
        Tender::Cash { .. }
        | Tender::Rounding { .. }
        | Tender::ForeignCash { .. }
        | Tender::Check { .. }
        | Tender::Ebt { .. }
        | Tender::StandaloneCard { .. }
        | Tender::Custom { .. }
        | Tender::Card { .. } => return None,
    };
    Some(Demand::new(resource, units, minor))
}

fn line_demands(line: &Line, day: &BusinessDay) -> Vec<Demand> {
    let is_sold = line.detail.returned.is_none();
    let mut all = Vec::from_iter(
        line.serialized_item()
            .map(|serialized_item| Demand::new(serialized_item, if is_sold { 1 } else { -1 }, 0)),
    );
    // For items sold by another store, head office makes the reservation. See the `returns::receipted`
    // module.
    if let Some((receipt, ..)) = line.receipted_return()
        && !ReceiptCode::is_from_other_store(receipt)
        && !failpoints::is("refund-skips-reservation")
    {
        all.push(Demand::new(
            LimitedResource::Refund(receipt.clone()),
            1,
            line.refund_minor(),
        ));
    }
    if let Some((person, minor)) = unreceipted_refund(line) {
        all.push(Demand::new(
            LimitedResource::Unreceipted { day: *day, person },
            minor,
            minor,
        ));
    }
    if let Some(number) = &line.detail.gift_card
        && !is_sold
    {
        all.push(Demand::new(
            LimitedResource::GiftCard(number.clone()),
            line.unit_price.minor(),
            0,
        ));
    }
    all
}

fn coupon_demands(cart: &Cart, ctx: &Context<'_>) -> Vec<Demand> {
    let revoked = cart.voids.iter().flat_map(|of| &of.coupons);
    let singles: Vec<String> = cart
        .terms
        .coupons
        .iter()
        .chain(revoked)
        .filter_map(PresentedCoupon::single_use_id)
        .collect();
    if singles.is_empty() || failpoints::is("coupon-skips-reservation") {
        return Vec::new();
    }
    let total = |cart: &Cart| {
        price_cart(cart, ctx.book, ctx.now, ctx.reference.settings().currency)
            .total
            .minor()
    };
    let mut without = cart.clone();
    without
        .terms
        .coupons
        .retain(|coupon| coupon.single_use_id().is_none());
    let each = (total(&without) - total(cart)).max(0) / singles.len() as i64;
    singles
        .into_iter()
        .map(|code| Demand::new(LimitedResource::Coupon(code), 1, each))
        .collect()
}
