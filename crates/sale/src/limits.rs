//! The remaining limits of promotions: per store, business day and customer.
//!
//! An event puts what this lane knows about them into the open sale, so that the sale has the same price
//! wherever it is computed. The limits are checked with every change of the sale and once more when payment
//! begins. A promotion with an unknown limit is not given.
//!
//! A sale is only given what it can get the rights to, see `rights`.

use std::collections::BTreeMap;

use promotions::{
    Basket, CompiledBook, GivenBefore, Pricing, PromotionId, PromotionLimits, Shopper, evaluate,
    limited,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::price::{basket_of, shopper_of, shopper_with};
use crate::rights::Cover;
use crate::{Cart, CartPhase, Context, Demand, Event, LocalTime, Register, Scarce, evolve};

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
    if !book.is_limited() && standing.is_none() && cart.offers.is_empty() {
        return None;
    }
    let basket = basket_of(cart, currency);
    let limited = limited(book, &basket);
    if limited.is_empty() && standing.is_none() && cart.offers.is_empty() {
        return None;
    }
    let ids: Vec<&str> = limited.iter().map(|(id, _)| id.0.as_str()).collect();
    let customer = cart.customer.as_ref().map(|(id, _, _)| id);
    let found = ctx.queries.given(&ids, &cart.day, customer);
    let mut rights = cart.terms.rights.clone();
    let mut given = BTreeMap::new();
    for ((id, limits), found) in limited.iter().zip(found) {
        match limits.by_right() {
            true => rights.insert(id.0.clone(), limits.left(&found.before)),
            false => rights.remove(&id.0),
        };
        if limits.customer.or(limits.stamp_card).is_some() && customer.is_some() {
            given.insert(id.0.clone(), found.customer);
        }
    }
    let mut shopper = shopper_with(cart, standing.as_deref().unwrap_or(&cart.terms.standing));
    shopper.given.extend(by_id(&given));
    let offers = within_rights(&mut rights, (cart, basket, &shopper), book, &limited, ctx);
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
    let same = capped(&rights) == capped(&cart.terms.rights)
        && given.iter().all(knows)
        && offers == cart.offers;
    (!same || standing.is_some()).then_some(Event::LimitsKnown {
        cart: cart.id,
        rights,
        given,
        offers,
        standing,
    })
}

fn by_id(counts: &BTreeMap<String, u32>) -> impl Iterator<Item = (PromotionId, u32)> {
    counts
        .iter()
        .map(|(id, count)| (PromotionId(id.clone()), *count))
}

/// Lowers a sale's limits until it can get the rights to all that it is given, and answers those.
fn within_rights(
    left: &mut BTreeMap<String, u32>,
    (cart, mut basket, shopper): (&Cart, Basket, &Shopper),
    book: &CompiledBook,
    limited: &[(&PromotionId, &PromotionLimits)],
    ctx: &Context<'_>,
) -> Vec<Demand> {
    if ctx.rights.is_sole() || limited.is_empty() || planted::is("limit-overlooked") {
        return Vec::new();
    }
    // Less of one promotion can mean more of another. Each round lowers a limit, so this ends.
    loop {
        basket.rights = by_id(left).collect();
        let pricing = evaluate(book, &basket, shopper, cart.promotions_at(ctx.now).into());
        let (mut cover, mut all, mut is_covered) = (Cover::default(), Vec::new(), true);
        for (id, limits) in limited {
            for demand in uses(cart, &pricing, id, limits) {
                if let Err((missing, _)) = cover.meet(&demand, &cart.rights, ctx) {
                    let most = u32::try_from(demand.right.units - missing).unwrap_or(0);
                    let limit = left.entry(id.0.clone()).or_insert(u32::MAX);
                    is_covered &= *limit <= most;
                    *limit = most.min(*limit);
                }
                all.push(demand);
            }
        }
        if is_covered {
            return all;
        }
    }
}

/// What a sale uses of each limit of a promotion.
fn uses(cart: &Cart, pricing: &Pricing, id: &PromotionId, limits: &PromotionLimits) -> Vec<Demand> {
    let times = i64::from(pricing.times().get(id).copied().unwrap_or(0));
    let given = pricing.applied.iter().find(|given| given.promotion == *id);
    let worth = given.map_or(0, |given| given.amount.minor());
    let (day, customer) = (Some(&cart.day), cart.customer.as_ref().map(|(id, ..)| id));
    let scopes = [
        (limits.store, None, None),
        (limits.day, day, None),
        (customer.and(limits.customer), None, customer),
        (customer.and(limits.customer_day), day, customer),
    ];
    let used = scopes
        .into_iter()
        .filter(|_| times > 0)
        .filter_map(|(limit, day, customer)| {
            let what = Scarce::Offer {
                limit: limit?,
                promotion: id.0.clone(),
                day: day.cloned(),
                customer: customer.cloned(),
            };
            Some(Demand::new(what, times, worth))
        });
    used.collect()
}
