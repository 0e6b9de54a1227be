//! Whether a promotion applies to this customer, here and now, and what is missing.

use money::Unit;

use crate::book::{Amount, Compiled, Customers, Needed};
use crate::state::State;
use crate::{Basket, Instant, Shopper, Where};

/// Why a promotion is not given at all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Barrier {
    NotNow,
    NotForCustomer,
    NotHere,
    NoCoupon,
    /// A coupon was handed over, but the purchases that it requires are missing.
    CouponShort(Short),
    OtherTender,
    LimitReached,
}

/// What is missing in the basket; units count as closer than amounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Short {
    Units(i64),
    Distinct(i64),
    Grams(i64),
    /// In thousandths.
    Pounds(i64),
    /// In minor units.
    Spend(i64),
}

/// `None` if nothing is in the way.
pub(crate) fn barrier(
    promotion: &Compiled,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Option<Barrier> {
    let coupon = promotion.coupon.as_ref();
    let no_coupon = |code| basket.coupons.get(code).is_none_or(|count| *count == 0);
    let tender = promotion.tender.as_ref();
    // Checked one after the other, because most promotions have none of these conditions.
    if !promotion.schedule.holds(at) {
        Some(Barrier::NotNow)
    } else if !is_for(&promotion.who, customer, at)
        || promotion.allowance.is_some() && customer.id.is_none()
    {
        Some(Barrier::NotForCustomer)
    } else if !holds_at(&promotion.place, basket) {
        Some(Barrier::NotHere)
    } else if coupon.is_some_and(no_coupon) {
        Some(Barrier::NoCoupon)
    } else if let Some(short) = coupon.and_then(|code| basket.coupon_wanting(code)) {
        Some(Barrier::CouponShort(short))
    } else if tender.is_some_and(|tender| !basket.tenders.contains(tender)) {
        Some(Barrier::OtherTender)
    } else if times_max(promotion, basket, customer) == Some(0)
        || promotion.allowance_left(customer, at) == 0
    {
        Some(Barrier::LimitReached)
    } else {
        None
    }
}

/// How often it may be given at most; `None` for any number.
pub(crate) fn times_max(promotion: &Compiled, basket: &Basket, customer: &Shopper) -> Option<u32> {
    let limits = &promotion.limits;
    if *limits == crate::PromotionLimits::default() {
        return None;
    }
    let coupons = promotion
        .coupon
        .as_ref()
        .filter(|code| basket.coupons.contains_key(*code))
        .map(|code| basket.coupons_good(code));
    // With several coupons, a limit per basket is a limit per coupon.
    let of_basket = limits
        .basket
        .map(|max| max.saturating_mul(coupons.unwrap_or(1)));
    let given = customer.given.get(&promotion.id).copied().unwrap_or(0);
    let of_customer = limits.customer.map(|max| max.saturating_sub(given));
    let held = basket.rights.get(&promotion.id).copied();
    let by_right = held.or(limits.by_right().then_some(0));
    [of_basket, of_customer, by_right]
        .into_iter()
        .flatten()
        .min()
}

fn is_for(who: &Customers, customer: &Shopper, at: Instant) -> bool {
    let one_of = |wanted: &std::collections::BTreeSet<String>,
                  has: &std::collections::BTreeSet<String>| {
        wanted.is_empty() || !wanted.is_disjoint(has)
    };
    let tier = customer.tier.is_some_and(|tier| who.tiers.contains(&tier));
    let id = customer.id.as_ref();
    let bought = who.bought.as_ref().is_none_or(|(units, items)| {
        let pieces = items.iter().filter_map(|item| customer.bought.get(item));
        pieces.fold(0_u32, |sum, pieces| sum.saturating_add(*pieces)) >= *units
    });
    (who.tiers.is_empty() || tier)
        && one_of(&who.groups, &customer.groups)
        && (who.customers.is_empty() || id.is_some_and(|id| who.customers.contains(id)))
        && (!who.employees || customer.employee)
        && one_of(&who.contracts, &customer.contracts)
        && (!who.first_purchase || customer.purchases == Some(0))
        && (who.every_purchases).is_none_or(|every| {
            let before = customer.purchases;
            before.is_some_and(|before| (before + 1).is_multiple_of(u64::from(every)))
        })
        && (who.birthday_days).is_none_or(|days| is_birthday(customer, days, at))
        && who
            .spent
            .is_none_or(|spent| customer.spent_in(who.spent_in, at) >= spent)
        && bought
}

/// Whether the birthday is at most this many days away. A leap-day birthday is on 28 February in other years.
fn is_birthday(customer: &Shopper, days: u16, at: Instant) -> bool {
    let Some((month, day)) = customer.birthday else {
        return false;
    };
    let today = at.day();
    let (year, _, _) = today.date();
    let near = (year - 1..=year + 1).filter_map(|year| {
        let year = u16::try_from(year).ok()?;
        let before = day.checked_sub(1);
        let before = before.and_then(|day| crate::Day::new(year, month, day));
        crate::Day::new(year, month, day).or(before)
    });
    near.map(|birthday| birthday.days_until(today).abs())
        .any(|distance| distance <= i64::from(days))
}

fn holds_at(place: &Where, basket: &Basket) -> bool {
    let at = &basket.place;
    let named = |wanted: &std::collections::BTreeSet<String>, has: &Option<String>| {
        wanted.is_empty() || has.as_ref().is_some_and(|has| wanted.contains(has))
    };
    named(&place.stores, &at.store)
        && at
            .store
            .as_ref()
            .is_none_or(|store| !place.except_stores.contains(store))
        && place.except_store_groups.is_disjoint(&at.store_groups)
        && (place.store_groups.is_empty() || !place.store_groups.is_disjoint(&at.store_groups))
        && named(&place.channels, &at.channel)
        && (place.lanes.is_empty() || at.lane.is_some_and(|lane| place.lanes.contains(&lane)))
        && (!place.self_checkout || at.self_checkout)
}

/// What is missing for the first requirement that is not met.
pub(crate) fn short(needs: &[Needed], state: &State<'_>) -> Option<Short> {
    needs.iter().find_map(|need| short_of_any(need, state))
}

/// What is missing for the closest of several alternatives.
fn short_of_any(need: &Needed, state: &State<'_>) -> Option<Short> {
    let mut nearest = short_of(need, state)?;
    for other in &need.or {
        nearest = nearest.min(short_of_any(other, state)?);
    }
    Some(nearest)
}

pub(crate) fn short_of(need: &Needed, state: &State<'_>) -> Option<Short> {
    let select = &need.select;
    let (there, wanted, short): (i64, i64, fn(i64) -> Short) = match need.amount {
        Amount::Units(units) => (state.units(select), i64::from(units), Short::Units),
        Amount::Distinct(items) => (state.distinct(select), i64::from(items), Short::Distinct),
        Amount::Weight(weight) => {
            let short = match weight.unit() {
                Unit::Pound => Short::Pounds,
                _ => Short::Grams,
            };
            let there = state.weight(select, weight.unit());
            (there, weight.milli(), short)
        }
        Amount::Spend {
            minor,
            over,
            of,
            tax,
        } => {
            let wanted = minor + i64::from(over);
            (state.spend(select, of, tax), wanted, Short::Spend)
        }
    };
    (there < wanted).then(|| short(wanted - there))
}
