//! The remaining limits of promotions: per store, business day and customer.
//!
//! An event puts what this lane knows about them into the open sale, so that the sale has the same price
//! wherever it is computed. The limits are checked with every change of the sale and once more when payment
//! begins; what other lanes gave in the meantime is then gone, even if the customer was told otherwise. A
//! promotion with an unknown limit is not given.
//!
//! Lanes do not ask each other. They do not know what others gave in the time that a receipt takes to reach
//! them, nor what sales in payment will give.

use std::collections::BTreeMap;

use promotions::{CompiledBook, GivenBefore, PromotionId, PromotionLimits, limited};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::price::{basket_of, shopper_of};
use crate::{Cart, CartPhase, Context, Event, LocalTime, Register, evolve};

/// How often a promotion was given, as far as a lane knows, minus returns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PromotionUses {
    /// In the store, and to the customer in question.
    pub before: GivenBefore,
    /// To that customer, on all days.
    pub customer: u32,
}

impl PromotionUses {
    /// Adds the uses of a receipt.
    pub fn add(&mut self, times: u32, on_day: bool, to_customer: bool) {
        let counted = |counts: bool| if counts { u64::from(times) } else { 0 };
        let before = &mut self.before;
        before.store = before.store.saturating_add(u64::from(times));
        before.day = before.day.saturating_add(counted(on_day));
        let both = on_day && to_customer;
        before.customer_day = before.customer_day.saturating_add(counted(both));
        if to_customer {
            self.customer = self.customer.saturating_add(times);
        }
    }
}

/// A promotion that the open sale would get if its limit were not reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UsedUp {
    pub promotion: String,
    pub name: String,
    pub why: WhyUsedUp,
}

/// Why a promotion with a limit is not given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhyUsedUp {
    /// As far as this lane knows.
    LimitReached,
    /// This lane is cut off from the store, and others may be using up the limit.
    CutOff,
}

impl std::fmt::Display for UsedUp {
    /// `The first 50: limit reached`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let why = match self.why {
            WhyUsedUp::LimitReached => "limit reached",
            WhyUsedUp::CutOff => "not while this lane is cut off",
        };
        write!(f, "{}: {why}", self.name)
    }
}

/// The promotions that the open sale would get without their limits. `cut_off` says that this lane may not give
/// promotions with store limits.
pub fn used_up(cart: &Cart, book: &CompiledBook, at: LocalTime, cut_off: bool) -> Vec<UsedUp> {
    let Some(currency) = book.currency() else {
        return Vec::new();
    };
    let basket = basket_of(cart, currency);
    let at = cart.promotions_at(at).into();
    let used_up = promotions::used_up(book, &basket, &shopper_of(cart), at);
    let why = |id: &PromotionId| match cut_off
        && book.limits_of(id).is_some_and(PromotionLimits::in_store)
    {
        true => WhyUsedUp::CutOff,
        false => WhyUsedUp::LimitReached,
    };
    used_up
        .into_iter()
        .map(|(id, name)| UsedUp {
            promotion: id.to_string(),
            name: name.to_owned(),
            why: why(id),
        })
        .collect()
}

/// The events of a command, and the remaining limits for the open sale.
pub(crate) fn with_limits(
    register: &Register,
    mut events: Vec<Event>,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let limited = [ctx.book, ctx.newest]
        .iter()
        .any(|book| book.is_limited() || book.looks_at_history());
    // A resumed sale may have other promotions than `ctx`; it is checked with its next change.
    let resumed = |event: &Event| matches!(event, Event::Resumed { .. });
    if !limited || events.iter().any(resumed) {
        return events;
    }
    // Only the sale matters here.
    let mut after = Register {
        cart: register.cart.clone(),
        ..Register::default()
    };
    events.iter().for_each(|event| evolve(&mut after, event));
    if let Some(cart) = after.cart.filter(|cart| cart.phase == CartPhase::Selling) {
        let requoted = events.iter().any(|e| matches!(e, Event::Requoted { .. }));
        let book = if requoted { ctx.newest } else { ctx.book };
        events.extend(known(&cart, book, ctx));
    }
    events
}

/// The remaining limits for a sale, if they changed.
pub(crate) fn known(cart: &Cart, book: &CompiledBook, ctx: &Context<'_>) -> Option<Event> {
    let currency = book.currency()?;
    let standing = crate::history::refreshed(cart, book, ctx);
    if !book.is_limited() && standing.is_none() {
        return None;
    }
    let basket = basket_of(cart, currency);
    let limited = limited(book, &basket);
    if limited.is_empty() && standing.is_none() {
        return None;
    }
    let ids: Vec<&str> = limited.iter().map(|(id, _)| id.0.as_str()).collect();
    let customer = cart.customer.as_ref().map(|(id, _, _)| id);
    let found = ctx.queries.given(&ids, &cart.day, customer);
    let mut rights = cart.terms.rights.clone();
    let mut given = BTreeMap::new();
    for ((id, limits), found) in limited.into_iter().zip(found) {
        if limits.by_right() {
            let told = cart.terms.rights.get(&id.0).copied();
            let left = limits.left(&found.before);
            let left = planted::instead("limit-overlooked", u32::MAX, left);
            let left = match limits.in_store() {
                true => ctx.rights.may_give(&id.0, left, told),
                false => left,
            };
            rights.insert(id.0.clone(), left);
        }
        if limits.customer.or(limits.stamp_card).is_some() && customer.is_some() {
            given.insert(id.0.clone(), found.customer);
        }
    }
    // Limits beyond what the sale can use do not matter.
    let pieces = cart.live_lines().map(|l| l.quantity.pieces().unwrap_or(1));
    let pieces = pieces.fold(0, i64::saturating_add);
    let most = u32::try_from(pieces).unwrap_or(u32::MAX);
    let most = most.max(u32::try_from(cart.terms.coupons.len()).unwrap_or(u32::MAX));
    let capped = |rights: &BTreeMap<String, u32>| -> BTreeMap<String, u32> {
        let capped = rights
            .iter()
            .map(|(id, left)| (id.clone(), *left.min(&most)));
        capped.collect()
    };
    let given_before = &cart.terms.standing.history.given;
    let knows = |(id, times): (&String, &u32)| given_before.get(id).copied().unwrap_or(0) == *times;
    let same = capped(&rights) == capped(&cart.terms.rights) && given.iter().all(knows);
    (!same || standing.is_some()).then_some(Event::LimitsKnown {
        cart: cart.id,
        rights,
        given,
        standing,
    })
}
