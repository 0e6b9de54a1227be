//! Checks the resources that live in one store of a chain at a time: balances, coupons, vouchers and receipts.
//!
//! A store that holds such a resource spends it like any other. Otherwise, it requests the resource. If the
//! resource does not arrive and no other store is known to be using it, spending it is a capped, recorded risk.

use catalog::OfflineRule;
use model::{Demand, LimitedResource, MaskedCode, Refusal, Reservation};

use crate::{BalanceElsewhere, Context, Result};

/// Fetches a balance from the other stores for a tender, if this store `is_short` of it or they hold a debt.
/// Returns the part that is still elsewhere.
pub(crate) fn gather_balance(
    resource: &LimitedResource,
    is_short: bool,
    ctx: &Context<'_>,
) -> BalanceElsewhere {
    let elsewhere = ctx.look_up_balance(resource);
    let is_needed = elsewhere.units() < 0 || (is_short && elsewhere.units() > 0);

    // A store that answers knows better than head office, which may lack its latest sales.
    if is_needed && !ctx.request_from_chain(resource.clone(), true) {
        return BalanceElsewhere::Units(0);
    }
    elsewhere
}

/// Returns the refusal for a balance that may be in a store that cannot be reached.
pub(crate) fn balance_unreachable(resource: &LimitedResource, ctx: &Context<'_>) -> Refusal {
    let what = ctx.name_of(resource);
    Refusal::BalanceAtOtherStore { what }
}

/// Returns the part of a gift card payment that only the balance in a closed store covers, once that risk is
/// accepted. The sale already holds `held` units.
///
/// The card is overdrawn here until head office has had the balance transferred. The ledger reports it meanwhile,
/// so the report stays if the other store spends the balance first.
pub(crate) fn risk_gift_card(
    Reservation { resource, units }: &Reservation,
    held: i64,
    risk_left_minor: i64,
    ctx: &Context<'_>,
) -> Result<Option<Demand>> {
    if !matches!(resource, LimitedResource::GiftCard(_))
        || !ctx.live.is_held_by_other_store(resource)
    {
        return Ok(None);
    }

    let minor = units.saturating_sub(ctx.queries.unspent_units(resource).max(held));
    if minor <= 0 {
        return Ok(None);
    }

    let demand = Demand::new(resource.clone(), minor, minor);
    let rule = ctx.settings().offline.rule_for(resource.kind());
    accept_risk(&demand, rule, risk_left_minor, ctx)?;
    Ok(Some(demand))
}

/// Requests a resource from the other stores if necessary, and returns whether spending it is a risk.
/// `risk_left_minor` is the amount that the lane may still risk today.
pub(crate) fn check(demand: &Demand, risk_left_minor: i64, ctx: &Context<'_>) -> Result<bool> {
    let resource = &demand.reservation.resource;
    let settings = ctx.settings();
    let rule = match resource {
        LimitedResource::Coupon(_) | LimitedResource::Voucher(_) => {
            request_single_use(resource, ctx)?;
            if settings.offline.coupons_need_head_office {
                OfflineRule::Refuse
            } else {
                OfflineRule::Accept
            }
        }
        LimitedResource::Refund(_) if ctx.live.is_unconfirmed(resource) => {
            // A manager who accepts the risk has already waited for the other store once.
            let is_awaited =
                ctx.reservations.risked_by.is_none() || ctx.live.is_held_by_other_store(resource);
            if ctx.request_from_chain(resource.clone(), is_awaited) {
                return Err(in_use_elsewhere(resource, ctx));
            }
            let rule = settings.offline.other_store_returns;
            rule.unwrap_or(OfflineRule::Manager)
        }
        _ => return Ok(false),
    };

    if !ctx.live.is_unconfirmed(resource) {
        return Ok(false);
    }

    accept_risk(demand, rule, risk_left_minor, ctx)?;
    Ok(true)
}

/// Refuses to spend something that another store may spend too, unless `rule` and the daily limit allow it.
fn accept_risk(
    demand: &Demand,
    rule: OfflineRule,
    risk_left_minor: i64,
    ctx: &Context<'_>,
) -> Result {
    let resource = &demand.reservation.resource;
    let what = ctx.name_of(resource);

    if rule == OfflineRule::Refuse || demand.worth_minor > risk_left_minor {
        return Err(match resource {
            LimitedResource::Coupon(coupon) => Refusal::CouponUnconfirmed {
                coupon: MaskedCode::of_coupon(coupon),
            },
            _ => Refusal::OtherStoreUnreachable { what },
        });
    }
    if rule == OfflineRule::Manager && ctx.reservations.risked_by.is_none() {
        let amount = ctx.money(demand.worth_minor);
        return Err(Refusal::OtherStoreRiskNeeded { what, amount });
    }

    Ok(())
}

/// Requests a single-use coupon or a voucher, and refuses one that another store has used or is using. A scan
/// rarely has time for the answer, so the tender asks again.
pub(crate) fn request_single_use(resource: &LimitedResource, ctx: &Context<'_>) -> Result {
    if ctx.request_from_chain(resource.clone(), true) {
        return Err(in_use_elsewhere(resource, ctx));
    }
    Ok(())
}

/// Returns the refusal for a resource that another store has used or is using.
pub(crate) fn in_use_elsewhere(resource: &LimitedResource, ctx: &Context<'_>) -> Refusal {
    let what = ctx.name_of(resource);
    match resource {
        LimitedResource::Coupon(coupon) => Refusal::CouponAtOtherStore {
            coupon: MaskedCode::of_coupon(coupon),
        },
        LimitedResource::Voucher(_) => Refusal::VoucherAtOtherStore { what },
        _ => Refusal::ReceiptAtOtherStore { what },
    }
}
