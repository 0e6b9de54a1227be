//! Checks a promotion's conditions (time, customer, location, coupon, tender and limits) and its basket
//! requirements.

use std::collections::BTreeSet;

use jiff::civil::Date;
use money::Unit;

use crate::book::{CompiledPromotion, CompiledRequirement};
use crate::state::State;
use crate::{Audience, Basket, Day, Instant, LocationFilter, Measure, Shopper};

/// The reason that a promotion does not apply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum UnmetCondition {
    Inactive,
    NotForCustomer,
    WrongLocation,
    NoCoupon,
    /// The amount by which a basket falls short of a requirement. A shortfall in units sorts before a
    /// shortfall in spending.
    CouponRequirementUnmet(Deficit),
    OtherTender,
    LimitReached,
}

/// The amount by which a basket misses a requirement. In the sort order, missing units count as closer than
/// missing spend.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Deficit {
    Units(i64),
    Distinct(i64),
    Grams(i64),
    /// Thousandths of a pound.
    Pounds(i64),
    /// In minor units.
    Spend(i64),
}

/// Returns the first condition that the sale does not meet, or `None` if the promotion can apply.
pub(crate) fn unmet_condition(
    promotion: &CompiledPromotion,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Option<UnmetCondition> {
    let coupon = promotion.coupon.as_ref();
    let no_coupon = |code| basket.coupons.get(code).is_none_or(|count| *count == 0);
    let tender = promotion.tender.as_ref();

    // Each check is cheap if the promotion does not have that condition, which is the usual case.
    if !promotion.schedule.is_active(at) || (basket.is_for_label && !promotion.is_plain) {
        Some(UnmetCondition::Inactive)
    } else if !matches_audience(&promotion.audience, customer, at)
        || promotion.allowance.is_some() && customer.id.is_none()
    {
        Some(UnmetCondition::NotForCustomer)
    } else if !matches_location(&promotion.place, basket) {
        Some(UnmetCondition::WrongLocation)
    } else if coupon.is_some_and(no_coupon) {
        Some(UnmetCondition::NoCoupon)
    } else if let Some(deficit) = coupon.and_then(|code| basket.coupon_deficit(code)) {
        Some(UnmetCondition::CouponRequirementUnmet(deficit))
    } else if tender.is_some_and(|tender| !basket.tenders.contains(tender)) {
        Some(UnmetCondition::OtherTender)
    } else if max_applications(promotion, basket, customer) == Some(0)
        || promotion.allowance_left(customer, at) == 0
    {
        Some(UnmetCondition::LimitReached)
    } else {
        None
    }
}

/// Returns how many times the promotion may be applied, or `None` if it is unlimited.
pub(crate) fn max_applications(
    promotion: &CompiledPromotion,
    basket: &Basket,
    customer: &Shopper,
) -> Option<u32> {
    let limits = &promotion.limits;
    if *limits == crate::PromotionLimits::default() {
        return None;
    }

    let coupons = promotion.presented_coupons(basket);
    // With several coupons, the per-basket limit applies to each coupon.
    let of_basket = limits
        .basket
        .map(|max| max.saturating_mul(coupons.unwrap_or(1)));

    let redeemed = customer
        .redemptions
        .get(&promotion.id)
        .copied()
        .unwrap_or(0);
    let of_customer = limits.customer.map(|max| max.saturating_sub(redeemed));

    let held = basket.reservations.get(&promotion.id).copied();
    let reserved = held.or(limits.needs_reservation().then_some(0));

    [of_basket, of_customer, reserved]
        .into_iter()
        .flatten()
        .min()
}

impl CompiledPromotion {
    /// Returns the number of valid coupons that count, or `None` if none was presented for this promotion.
    pub fn presented_coupons(&self, basket: &Basket) -> Option<u32> {
        let code = self.coupon.as_ref()?;
        if !basket.coupons.contains_key(code) {
            return None;
        }

        let valid = basket.valid_coupon_count(code);
        Some(if self.counts_coupons {
            valid
        } else {
            valid.min(1)
        })
    }
}

fn matches_audience(audience: &Audience<i64>, customer: &Shopper, at: Instant) -> bool {
    let one_of = |wanted: &BTreeSet<String>, has: &BTreeSet<String>| {
        wanted.is_empty() || !wanted.is_disjoint(has)
    };
    let tier = customer
        .tier
        .is_some_and(|tier| audience.tiers.contains(&tier));
    let id = customer.id.as_ref();
    let bought = audience.bought.as_ref().is_none_or(|(units, items)| {
        let pieces = items.iter().filter_map(|item| customer.bought.get(item));
        pieces.fold(0_u32, |sum, pieces| sum.saturating_add(*pieces)) >= *units
    });

    (audience.tiers.is_empty() || tier)
        && one_of(&audience.groups, &customer.groups)
        && (audience.customers.is_empty() || id.is_some_and(|id| audience.customers.contains(id)))
        && (!audience.employees || customer.employee)
        && one_of(&audience.contracts, &customer.contracts)
        && (!audience.first_purchase || customer.purchases == Some(0))
        && (audience.every_purchases).is_none_or(|every| {
            let before = customer.purchases;
            before.is_some_and(|before| (before + 1).is_multiple_of(u64::from(every)))
        })
        && (audience.birthday_days).is_none_or(|days| is_birthday(customer, days, at))
        && audience
            .spent
            .is_none_or(|spent| customer.spent_in(audience.spent_in, at) >= spent)
        && bought
}

/// Whether the customer's birthday is at most `days` days away. In non-leap years, a February 29 birthday
/// falls on February 28.
fn is_birthday(customer: &Shopper, days: u16, at: Instant) -> bool {
    customer
        .birthday_within_days
        .is_some_and(|window| window <= days)
        || customer
            .birthday
            .is_some_and(|birthday| is_within(birthday, days, at))
}

pub(crate) fn is_within((month, day): (u8, u8), days: u16, at: Instant) -> bool {
    let today = Day::local(at);
    let year = today.to_date().year();
    let near = (year - 1..=year + 1).filter_map(|year| {
        let on = |day: u8| Date::new(year, month.cast_signed(), day.cast_signed()).ok();
        on(day).or_else(|| on(day.checked_sub(1)?)).map(Day::from)
    });
    near.map(|birthday| birthday.days_until(today).abs())
        .any(|distance| distance <= i64::from(days))
}

fn matches_location(place: &LocationFilter, basket: &Basket) -> bool {
    let at = &basket.place;
    let named = |wanted: &BTreeSet<String>, has: &Option<String>| {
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

/// Finds the first requirement that the basket does not meet, and returns the shortfall.
pub(crate) fn first_deficit(needs: &[CompiledRequirement], state: &State<'_>) -> Option<Deficit> {
    needs.iter().find_map(|need| smallest_deficit(need, state))
}

/// Returns the smallest deficit among a requirement and its alternatives, or `None` if any of them is met.
fn smallest_deficit(need: &CompiledRequirement, state: &State<'_>) -> Option<Deficit> {
    let mut nearest = requirement_deficit(need, state)?;
    for other in &need.or {
        nearest = nearest.min(smallest_deficit(other, state)?);
    }
    Some(nearest)
}

pub(crate) fn requirement_deficit(
    need: &CompiledRequirement,
    state: &State<'_>,
) -> Option<Deficit> {
    let (actual, wanted, deficit) = measure_requirement(need, state);
    (actual < wanted).then(|| deficit(wanted - actual))
}

/// Returns the amount in the basket, the required amount, and the kind of deficit that a difference is.
pub(crate) fn measure_requirement(
    need: &CompiledRequirement,
    state: &State<'_>,
) -> (i64, i64, fn(i64) -> Deficit) {
    let select = &need.select;
    match need.amount {
        Measure::Units(units) => (state.unit_count(select), i64::from(units), Deficit::Units),
        Measure::Distinct(items) => (
            state.distinct_item_count(select),
            i64::from(items),
            Deficit::Distinct,
        ),
        Measure::Weight(weight) => {
            let deficit = match weight.unit() {
                Unit::Pound => Deficit::Pounds,
                _ => Deficit::Grams,
            };
            let actual = state.weight_milli(select, weight.unit());
            (actual, weight.milli(), deficit)
        }
        Measure::Spend {
            amount: minor,
            over,
            of,
            tax,
        } => {
            let wanted = minor + i64::from(over);
            (state.total_spend(select, of, tax), wanted, Deficit::Spend)
        }
    }
}
