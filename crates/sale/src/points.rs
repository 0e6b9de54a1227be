//! Loyalty points: promotions give them to the customer, and if the settings give them a value, they pay like
//! money.
//!
//! Balances are kept together with those of credit notes, under a key that no note can have, and are counted in
//! points. Returned goods take back the points that they earned, in proportion to their price; if the customer
//! has already spent them, the balance becomes negative.

use std::collections::BTreeMap;

use catalog::{CustomerId, PointsWorth};
use money::{Money, Rounding};

use crate::{Cart, Context, PaidWith, Reason, Receipt, Refusal, Tender};

/// No number of a credit note begins like this.
const KEY: &str = "points:";

/// The key of a customer's points among the balances of credit notes, see
/// [`crate::StoreQueries::credit_minor`].
pub fn points_key(customer: &CustomerId) -> String {
    format!("{KEY}{customer}")
}

/// The customer whose points have this key.
pub fn customer_of_points(key: &str) -> Option<&str> {
    key.strip_prefix(KEY)
}

impl Receipt {
    /// The points that paid for it, with their customer; negative if they were refunded.
    pub fn points_spent(&self) -> impl Iterator<Item = (&CustomerId, i64)> {
        self.tenders.iter().filter_map(|tender| match tender {
            Tender::Points {
                customer, points, ..
            } => Some((customer, *points)),
            _ => None,
        })
    }

    /// The points to take back for these returned thousandths of its lines; all that it gave once everything is
    /// returned.
    pub fn points_back(&self, returned_milli: &BTreeMap<u32, i64>) -> i64 {
        let given = self.totals.points_total();
        if given <= 0 || returned_milli.is_empty() {
            return 0;
        }
        let (mut cost, mut back) = (0_i128, 0_i128);
        let sold = self.lines.iter().filter(|l| l.detail.returned.is_none());
        for line in sold {
            let total = self.totals.lines.iter().find(|t| t.line == line.number);
            let net = total.map_or(0, |total| i128::from(total.net().minor().max(0)));
            let milli = i128::from(line.quantity.milli()).max(1);
            let returned = returned_milli.get(&line.number).copied().unwrap_or(0);
            cost += net;
            back += net * i128::from(returned).clamp(0, milli) / milli;
        }
        if cost == 0 {
            return 0;
        }
        let points = i128::from(given) * back / cost;
        i64::try_from(points).expect("no more than were given")
    }
}

/// The points that a sale's returns had earned in other stores, for customers whom all stores know.
pub(crate) fn lost_elsewhere(cart: &Cart, ctx: &Context<'_>) -> Vec<(CustomerId, i64)> {
    let returns = crate::history::returns_in(cart).into_iter();
    let others = returns.filter(|(name, _)| crate::ReceiptCode::is_others(name));
    let lost = others.filter_map(|(name, here)| {
        let mut sold = ctx.queries.receipt(name)?;
        let before = sold.receipt.points_back(&sold.returned_milli);
        for (line, milli) in here {
            *sold.returned_milli.entry(line).or_default() += milli;
        }
        let points = sold.receipt.points_back(&sold.returned_milli) - before;
        let customer = sold.receipt.customer?;
        let is_known = ctx
            .queries
            .is_chain_wide(&crate::Scarce::Points(customer.clone()));
        (is_known && points > 0).then_some((customer, points))
    });
    lost.collect()
}

impl PaidWith {
    /// The customer whose points paid, and the points to refund for this amount, both negative. All refunds
    /// together return exactly what was spent.
    fn points_of(&self, amount: Money) -> Option<(CustomerId, i64)> {
        let Tender::Points {
            customer, points, ..
        } = &self.tender
        else {
            return None;
        };
        let before = self.paid_minor - self.left_minor;
        let up_to = |minor: i64| {
            let share =
                i128::from(*points) * i128::from(minor) / i128::from(self.paid_minor.max(1));
            i64::try_from(share).unwrap_or(*points)
        };
        let back = up_to(before) - up_to(before.saturating_sub(amount.minor()));
        Some((customer.clone(), back))
    }
}

/// The customer of the sale, and the value of points.
fn rules(cart: &Cart, ctx: &Context<'_>) -> Result<(CustomerId, PointsWorth), Refusal> {
    let worth = ctx.reference.settings().points.clone();
    let customer = cart.customer.as_ref().map(|(id, _, _)| id.clone());
    let customer = customer.filter(|_| worth.worth_minor > 0 && worth.is_sound());
    Ok((customer.ok_or(Refusal::NoPoints)?, worth))
}

/// A customer's points as far as this lane knows, minus what the open sale has spent.
pub(crate) fn balance(cart: &Cart, customer: &CustomerId, ctx: &Context<'_>) -> i64 {
    let known = ctx.queries.credit_minor(&points_key(customer)).unwrap_or(0);
    let here = cart.tenders.iter().map(|tender| match tender {
        Tender::Points {
            customer: who,
            points,
            ..
        } if who == customer => *points,
        _ => 0,
    });
    here.fold(known, i64::saturating_sub)
}

/// Pays with points; without an amount, as many steps as the balance and `due` allow.
pub(crate) fn spend(
    cart: &Cart,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let (customer, worth) = rules(cart, ctx)?;
    let step = i64::from(worth.step);
    let has = balance(cart, &customer, ctx);
    let steps = match amount {
        Some(amount) if amount.minor() % worth.worth_minor != 0 => {
            let one = Money::from_minor(worth.worth_minor, due.currency());
            return Err(Refusal::amount(Reason::PointSteps(one)));
        }
        Some(amount) => amount.minor() / worth.worth_minor,
        None => (due.minor() / worth.worth_minor).min(has / step),
    };
    let points = steps.saturating_mul(step);
    if steps <= 0 || points > has {
        if due.minor() >= worth.worth_minor {
            ctx.needs_balance(crate::Scarce::Points(customer), false)?;
        }
        return Err(Refusal::PointsTooFew {
            points: has,
            step: worth.step,
        });
    }
    Ok(Tender::Points {
        customer,
        points,
        amount: Money::from_minor(steps.saturating_mul(worth.worth_minor), due.currency()),
        left: has - points,
    })
}

/// Refunds money as points; `amount` is negative. The customer who paid with points gets back as many as paid
/// this amount; otherwise the customer of the sale gets points at their value.
pub(crate) fn give_back(
    cart: &Cart,
    amount: Money,
    source: Option<&PaidWith>,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let source = source.filter(|_| !ctx.in_training);
    let paid = source.and_then(|source| source.points_of(amount));
    let (customer, points) = match paid {
        Some(paid) => paid,
        None => {
            let (customer, worth) = rules(cart, ctx)?;
            let step = i64::from(worth.step);
            let points = amount.ratio(step, worth.worth_minor, Rounding::HalfUp);
            (customer, points.minor())
        }
    };
    Ok(Tender::Points {
        left: balance(cart, &customer, ctx).saturating_sub(points),
        customer,
        points,
        amount,
    })
}
