//! Checks the resources that live in one store of a chain at a time: coupons, vouchers and receipts.
//!
//! A store that holds such a resource spends it like any other. Otherwise, it requests the resource. If the
//! resource does not arrive and no other store is known to be using it, spending it is a capped, recorded risk.

use catalog::OfflineRule;
use model::{Demand, LimitedResource, Refusal};
use money::Money;

use crate::Context;

/// Requests a resource from the other stores if necessary, and returns whether spending it is a risk.
/// `risk_left_minor` is the amount that the lane may still risk today.
pub(crate) fn check(
    demand: &Demand,
    risk_left_minor: i64,
    ctx: &Context<'_>,
) -> Result<bool, Refusal> {
    let resource = &demand.reservation.resource;
    let settings = ctx.reference.settings();
    let rule = match resource {
        LimitedResource::Coupon(_) | LimitedResource::Voucher(_) => {
            request_single_use(resource, ctx)?;
            if settings.offline.coupons_need_head_office {
                OfflineRule::Refuse
            } else {
                OfflineRule::Accept
            }
        }
        LimitedResource::Refund(_) if ctx.queries.is_unconfirmed(resource) => {
            // A manager who accepts the risk has already waited for the other store once.
            let is_awaited = ctx.reservations.risked_by.is_none()
                || ctx.queries.is_held_by_other_store(resource);
            if ctx.request_from_chain(resource.clone(), is_awaited) {
                return Err(in_use_elsewhere(resource, ctx));
            }
            let rule = settings.offline.other_store_returns;
            rule.unwrap_or(OfflineRule::Manager)
        }
        _ => return Ok(false),
    };

    if !ctx.queries.is_unconfirmed(resource) {
        return Ok(false);
    }

    let what = resource.display_name().localize(settings.locale());
    if rule == OfflineRule::Refuse || demand.worth_minor > risk_left_minor {
        return Err(match resource {
            LimitedResource::Coupon(coupon) => Refusal::CouponUnconfirmed {
                coupon: coupon.clone(),
            },
            _ => Refusal::OtherStoreUnreachable { what },
        });
    }
    if rule == OfflineRule::Manager && ctx.reservations.risked_by.is_none() {
        let amount = Money::from_minor(demand.worth_minor, settings.currency);
        return Err(Refusal::OtherStoreRiskNeeded { what, amount });
    }

    Ok(true)
}

/// Requests a single-use coupon or a voucher, and refuses one that another store has used or is using.
pub(crate) fn request_single_use(
    resource: &LimitedResource,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let is_awaited = ctx.reference.settings().offline.coupons_need_head_office
        || ctx.queries.is_held_by_other_store(resource);
    if ctx.request_from_chain(resource.clone(), is_awaited) {
        return Err(in_use_elsewhere(resource, ctx));
    }
    Ok(())
}

/// Returns the refusal for a resource that another store has used or is using.
pub(crate) fn in_use_elsewhere(resource: &LimitedResource, ctx: &Context<'_>) -> Refusal {
    let locale = ctx.reference.settings().locale();
    let what = resource.display_name().localize(locale);
    match resource {
        LimitedResource::Coupon(coupon) => Refusal::CouponAtOtherStore {
            coupon: coupon.clone(),
        },
        LimitedResource::Voucher(_) => Refusal::VoucherAtOtherStore { what },
        _ => Refusal::ReceiptAtOtherStore { what },
    }
}
