//! Computes how much of each limited resource a sale needs to reserve.

use std::collections::BTreeMap;

use catalog::{ItemId, ResourceKind};
use model::{
    Account, BusinessDay, Cart, CartPhase, Demand, LimitedResource, Line, Posting, PresentedCoupon,
    Reservation, Tender, unreceipted_refund,
};

use crate::{Context, register};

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
        .flat_map(|tender| tender_demands(tender, ctx));
    // Value that this sale adds to an account is not available until the sale is complete.
    let loads = cart.live_lines().filter_map(Line::balance_posting);
    let reversed_loads = loads
        .flat_map(|load| posting_demands(&load, ctx))
        .filter(|demand| demand.reservation.units > 0)
        // The void's demand for the receipt already counts this money as being at risk.
        .map(|demand| Demand {
            worth_minor: 0,
            ..demand
        });
    let lines = cart
        .live_lines()
        .flat_map(|line| line_demands(line, &cart.day));
    let voided = cart.voids.iter().map(|of| {
        let sold = ctx.live.receipt(&of.receipt);
        let tenders = sold.iter().flat_map(|sold| &sold.receipt.tenders);
        let extras = tenders
            .map(Tender::extras_minor)
            .fold(0, i64::saturating_add);
        Demand::new(LimitedResource::Refund(of.receipt.clone()), 1, extras)
    });

    for more in tenders
        .chain(lines)
        .chain(reversed_loads)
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

    let mut sold: BTreeMap<ItemId, i128> = BTreeMap::new();
    for moved in cart.live_lines().flat_map(Line::stock_moves) {
        *sold
            .entry(ctx.reference.current_id(moved.item))
            .or_default() -= moved.milli;
    }

    // The stock of a merged item is its replacement's, but a reservation from before the merge stays where it is.
    for Reservation { resource, units } in &cart.reservations {
        if let LimitedResource::Stock(former) = resource
            && let current = ctx.reference.current_id(former)
            && current != *former
            && let Some(milli) = sold.get_mut(&current)
        {
            let held = i128::from(*units).min(*milli).max(0);
            *milli -= held;
            sold.insert(former.clone(), held);
        }
    }

    let mut all = Vec::new();
    for (item, milli) in sold {
        let resource = LimitedResource::Stock(item.clone());
        let max = match ctx.queries.reserved_by_orders(&item) {
            ordered if is_order => {
                let ordered = ordered.map_or(0, |(_, milli)| milli);
                ctx.queries.unspent_units(&resource).saturating_sub(ordered)
            }
            Some(_) if is_paying => ctx.queries.unspent_units(&resource),
            _ => 0,
        };
        let max = max.max(register::held_units(&cart.reservations, &resource));
        let units = i64::try_from(milli.clamp(0, max.into())).unwrap_or(max);
        if units > 0 {
            all.push(Demand::new(resource, units, 0));
        }
    }

    all
}

/// Returns a demand for each limited account that `posting` debits. A credit is a negative demand.
fn posting_demands(posting: &Posting, ctx: &Context<'_>) -> Vec<Demand> {
    let is_limited = |account: &Account| match account {
        Account::GiftCard(_) => !failpoints::is("tender-skips-reservation"),
        Account::Receivable(_) => ctx.settings().account_limit_minor.is_some(),
        _ => true,
    };
    let debits = posting.debits().into_iter();
    debits
        .filter(|(account, _)| is_limited(account))
        .filter_map(|(account, debit)| Some(Demand::new(account.limit()?, debit, debit)))
        .collect()
}

fn tender_demands(tender: &Tender, ctx: &Context<'_>) -> Vec<Demand> {
    let minor = tender.amount().minor();
    let postings = tender.postings();
    let demands = postings.iter().flat_map(|one| posting_demands(one, ctx));
    let mut all = Vec::from_iter(demands.map(|demand| Demand {
        worth_minor: minor,
        ..demand
    }));

    // These resources have no account.
    if let Some(number) = tender.voucher() {
        let voucher = LimitedResource::Voucher(number.clone());
        all.push(Demand::new(voucher, minor.signum(), minor));
    }
    if let Some(card) = tender.card()
        && tender.is_approved_offline()
        && !card.over_limit
    {
        let exposure = card.approval.amount.minor();
        all.push(Demand::new(
            LimitedResource::OfflineCards,
            exposure,
            exposure,
        ));
    }
    all
}

fn line_demands(line: &Line, day: &BusinessDay) -> Vec<Demand> {
    let is_sold = line.detail.returned.is_none();
    let mut all = Vec::from_iter(
        line.serialized_items()
            .into_iter()
            .map(|serialized_item| Demand::new(serialized_item, if is_sold { 1 } else { -1 }, 0)),
    );

    if let Some((receipt, ..)) = line.receipted_return()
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

    let total = |cart: &Cart| ctx.price(cart).total.minor();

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
