//! Loyalty points. Promotions award them to the customer, and they can be spent like money if the settings
//! give them a value.
//!
//! Balances are counted in points and stored alongside store credit balances, under a distinct key prefix.
//! Returning items deducts the points that those items earned. If the customer has already
//! spent those points, the balance becomes negative.

use catalog::{CustomerId, PointsValue};
use model::{
    Account, Cart, LimitedResource, Reason, Refusal, Tender, points_key, portions_taken, proportion,
};
use money::{Money, Rounding};

use crate::reservations::chain;
use crate::returns::refunds::RefundPlan;
use crate::{BalanceElsewhere, Context, Result};

/// Returns the points that the sale's returned items had earned, by customer. Points earned in another store
/// count only if they are valid in every store.
pub(crate) fn deducted(cart: &Cart, ctx: &Context<'_>) -> Vec<(CustomerId, i64)> {
    let returns = portions_taken(cart.live_lines()).into_iter();
    let earned = returns.filter(|(_, taken)| taken.points() > 0);
    let lost = earned.filter_map(|(name, taken)| {
        let sold = ctx.live.receipt(name)?;
        let customer = sold.receipt.customer?;
        let points = LimitedResource::Points(customer.clone());
        let is_known = !sold.is_from_other_store || ctx.live.is_chain_wide(&points);
        is_known.then(|| (customer, taken.points()))
    });
    lost.collect()
}

/// Returns the sale's customer and the value of points.
fn customer_and_value(cart: &Cart, ctx: &Context<'_>) -> Result<(CustomerId, PointsValue)> {
    let worth = ctx.settings().points.clone();
    let (customer, _) = cart.customer.as_ref().ok_or(Refusal::NoPoints)?;
    if worth.value_minor <= 0 || !worth.is_valid() {
        return Err(Refusal::NoPoints);
    }
    Ok((customer.clone(), worth))
}

/// Returns a customer's points as far as this lane knows, minus what the open sale has spent.
pub(crate) fn balance(cart: &Cart, customer: &CustomerId, ctx: &Context<'_>) -> i64 {
    let known = ctx.queries.credit_minor(&points_key(customer)).unwrap_or(0);
    known.saturating_sub(cart.tendered_to(&Account::Points(customer.clone())))
}

/// Pays with points, which are spent in multiples of the store's step size. The amount defaults to the most
/// that the balance and `due` allow.
pub(crate) fn spend(
    cart: &Cart,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender> {
    let (customer, worth) = customer_and_value(cart, ctx)?;
    let step = i64::from(worth.step);
    let resource = LimitedResource::Points(customer.clone());

    let here = balance(cart, &customer, ctx);
    let is_short = here / step < amount.unwrap_or(due).minor() / worth.value_minor;
    let elsewhere = chain::gather_balance(&resource, is_short, ctx);
    let available = here.saturating_add(elsewhere.units().min(0));

    let steps = match amount {
        Some(amount) if amount.minor() % worth.value_minor != 0 => {
            let one = Money::from_minor(worth.value_minor, due.currency());
            return Err(Refusal::bad_amount(Reason::PointSteps(one)));
        }
        Some(amount) => amount.minor() / worth.value_minor,
        None => (due.minor() / worth.value_minor).min(available / step),
    };

    let points = steps.saturating_mul(step);
    if steps <= 0 || points > available {
        if is_short && (elsewhere == BalanceElsewhere::Unanswered || elsewhere.units() > 0) {
            return Err(chain::balance_unreachable(&resource, ctx));
        }
        return Err(Refusal::InsufficientPoints {
            points: available,
            step: worth.step,
        });
    }

    let minor = steps.saturating_mul(worth.value_minor);
    debug_assert!(
        minor <= amount.unwrap_or(due).minor(),
        "points never pay more than was asked for"
    );
    Ok(Tender::Points {
        customer,
        points,
        amount: Money::from_minor(minor, due.currency()),
        balance: here.saturating_add(elsewhere.units()) - points,
    })
}

/// Refunds money as points, to the `payer` who spent them or else to this sale's customer. `amount` is negative.
///
/// Points that the customer paid come back at their original value, and the rest is converted at the current
/// rate. The sale's total is rounded, so splitting a refund changes nothing.
pub(crate) fn refund(
    cart: &Cart,
    amount: Money,
    payer: Option<&CustomerId>,
    refunds: &RefundPlan,
    ctx: &Context<'_>,
) -> Result<Tender> {
    debug_assert!(amount.is_negative(), "a refund is a negative tender");

    let customer = match payer {
        Some(payer) if !ctx.in_training => payer.clone(),
        _ => customer_and_value(cart, ctx)?.0,
    };
    let is_earlier = |tender: &&Tender| tender.points().is_some_and(|(who, _)| *who == customer);
    let earlier = cart.tenders.iter().filter(is_earlier);
    let total = -earlier.fold(amount, |sum, tender| sum + tender.amount());

    let (paid, paid_points) = refunds.paid_in_points(&customer);
    let mut owed = proportion(paid_points, total.minor(), paid.minor());
    if total > paid {
        let (_, worth) = customer_and_value(cart, ctx)?;
        let rest = (total - paid).mul_ratio(worth.step.into(), worth.value_minor, Rounding::HalfUp);
        owed = owed.saturating_add(rest.minor());
    }

    let credited = -cart.tendered_to(&Account::Points(customer.clone()));
    let points = credited.saturating_sub(owed).min(0);
    Ok(Tender::Points {
        balance: balance(cart, &customer, ctx).saturating_sub(points),
        customer,
        points,
        amount,
    })
}
