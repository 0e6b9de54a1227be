//! Promotion limits per store, business day and customer.
//!
//! The remaining limits, as far as this lane knows them, are copied into the open sale by an event. This
//! gives the sale the same price wherever it is computed. The limits are rechecked on every change to the
//! sale and again when payment begins. A promotion whose remaining limit is unknown is not applied.
//!
//! A limited promotion is only applied if the sale can reserve it. See the `reservations` module.

use std::collections::BTreeMap;

use model::{
    Cart, CartEvent, CartPhase, Demand, Event, LimitedResource, LocalTime, Register, SaleEvent,
    UnavailablePromotion, UnavailableReason,
};
use promotions::{
    Basket, CompiledBook, Pricing, PromotionId, PromotionLimits, Shopper, evaluate,
    exhausted_promotions, limited_promotions, tracked_promotions,
};

use crate::Context;
use crate::pricing::price::{build_basket, build_shopper, shopper_with};
use crate::register::cart_after;
use crate::reservations::gate::Allocation;

/// Returns the promotions that would apply to the open sale if it were not for their limits. `is_offline`
/// means that this lane may not apply promotions with store limits.
pub fn unavailable_promotions(
    cart: &Cart,
    book: &CompiledBook,
    at: LocalTime,
    is_offline: bool,
) -> Vec<UnavailablePromotion> {
    let Some(currency) = book.currency() else {
        return Vec::new();
    };

    let basket = build_basket(cart, currency);
    let at = cart.promotion_time(at).into();
    let unavailable_promotions = exhausted_promotions(book, &basket, &build_shopper(cart), at);

    let reason = |id: &PromotionId| {
        if is_offline
            && book
                .limits_of(id)
                .is_some_and(PromotionLimits::is_store_wide)
        {
            UnavailableReason::Offline
        } else {
            UnavailableReason::LimitReached
        }
    };

    unavailable_promotions
        .into_iter()
        .map(|(id, name)| UnavailablePromotion {
            promotion: id.to_string(),
            name: name.to_owned(),
            reason: reason(id),
        })
        .collect()
}

pub(crate) fn resumes_sale(event: &Event) -> bool {
    matches!(event, Event::Sale(SaleEvent::Resumed { .. }))
}

/// Returns the promotions that the open sale uses after `events`.
pub(crate) fn book_after<'a>(events: &[Event], ctx: &Context<'a>) -> &'a CompiledBook {
    let repriced = events
        .iter()
        .any(|e| matches!(e, Event::Cart(CartEvent::Repriced { .. })));
    if repriced { ctx.latest_book } else { ctx.book }
}

/// Appends an event that updates the open sale's remaining limits, if they have changed.
pub(crate) fn append_limits_update(
    register: &Register,
    mut events: Vec<Event>,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let limited = [ctx.book, ctx.latest_book]
        .iter()
        .any(|book| book.has_cross_basket_limits() || book.depends_on_history());
    // A resumed sale may use a different promotion book than `ctx`, so its limits are checked on its next
    // change.
    if !limited || events.iter().any(resumes_sale) {
        return events;
    }

    // Only the cart matters here.
    if let Some(cart) = cart_after(register, &events).cart
        && cart.phase == CartPhase::Selling
    {
        let book = book_after(&events, ctx);
        events.extend(limits_update(&cart, book, ctx).map(Event::Cart));
    }
    events
}

/// Returns an event with the sale's remaining limits, if they have changed.
pub(crate) fn limits_update(
    cart: &Cart,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> Option<CartEvent> {
    let currency = book.currency()?;
    let customer_snapshot = crate::returns::history::refreshed_snapshot(cart, book, ctx);
    if !book.has_cross_basket_limits() && customer_snapshot.is_none() && cart.offers.is_empty() {
        return None;
    }

    let basket = build_basket(cart, currency);
    let limited = limited_promotions(book, &basket);
    if limited.is_empty() && customer_snapshot.is_none() && cart.offers.is_empty() {
        return None;
    }

    let ids: Vec<&str> = limited.iter().map(|(id, _)| id.0.as_str()).collect();
    let customer = cart.customer.as_ref().map(|(id, _)| id);
    let mut found = ctx.queries.promotion_uses(&ids, &cart.day, customer);
    if failpoints::is("redemptions-forgotten") {
        found.fill_with(Default::default);
    }

    let mut remaining_uses = cart.terms.remaining_uses.clone();
    let mut redemptions = BTreeMap::new();
    for ((id, limits), found) in limited.iter().zip(found) {
        if limits.needs_reservation() {
            remaining_uses.insert(id.0.clone(), limits.remaining_redemptions(&found.before))
        } else {
            remaining_uses.remove(&id.0)
        };
        if limits.customer.or(limits.stamp_card).is_some() && customer.is_some() {
            redemptions.insert(id.0.clone(), found.customer);
        }
    }

    let snapshot = customer_snapshot.as_deref();
    let mut shopper = shopper_with(cart, snapshot.unwrap_or(&cart.terms.customer_snapshot));
    shopper.redemptions.extend(by_id(&redemptions));
    let offers = fit_to_reservations(
        &mut remaining_uses,
        (cart, basket, &shopper),
        book,
        &limited,
        ctx,
    );

    // Ignore changes to limits that are higher than the sale could use anyway.
    let pieces = cart.live_lines().map(|l| l.quantity.pieces().unwrap_or(1));
    let pieces = pieces.fold(0, i64::saturating_add);
    let max = u32::try_from(pieces).unwrap_or(u32::MAX);
    let max = max.max(u32::try_from(cart.terms.coupons.len()).unwrap_or(u32::MAX));
    let capped = |remaining_uses: &BTreeMap<String, u32>| -> BTreeMap<String, u32> {
        remaining_uses
            .iter()
            .map(|(id, left)| (id.clone(), *left.min(&max)))
            .collect()
    };

    let prior_redemptions = &cart.terms.customer_snapshot.history.redemptions;
    let knows =
        |(id, times): (&String, &u32)| prior_redemptions.get(id).copied().unwrap_or(0) == *times;
    let same = capped(&remaining_uses) == capped(&cart.terms.remaining_uses)
        && redemptions.iter().all(knows)
        && offers == cart.offers;
    if same && customer_snapshot.is_none() {
        return None;
    }

    Some(CartEvent::LimitsUpdated {
        cart: cart.id,
        remaining_uses,
        redemptions,
        offers,
        customer_snapshot,
    })
}

pub(super) fn by_id(counts: &BTreeMap<String, u32>) -> impl Iterator<Item = (PromotionId, u32)> {
    counts
        .iter()
        .map(|(id, count)| (PromotionId(id.clone()), *count))
}

/// Lowers the sale's limits until every promotion it receives can be reserved, and returns the reservations
/// needed.
fn fit_to_reservations(
    left: &mut BTreeMap<String, u32>,
    (cart, mut basket, shopper): (&Cart, Basket, &Shopper),
    book: &CompiledBook,
    limited: &[(&PromotionId, &PromotionLimits)],
    ctx: &Context<'_>,
) -> Vec<Demand> {
    let is_skipped = failpoints::is("limit-ignored") || failpoints::is("redemptions-forgotten");
    if ctx.reservations.is_uncontended() || limited.is_empty() || is_skipped {
        return Vec::new();
    }

    let limited = Vec::from_iter(limited.iter().map(|(id, limits)| {
        let cards = completed_cards((cart, &basket, shopper), book, (id, limits), ctx);
        (*id, *limits, limits.customer.into_iter().chain(cards).min())
    }));

    // Lowering one promotion's limit can make another apply more often. The loop terminates because each
    // round lowers a limit.
    loop {
        basket.reservations = by_id(left).collect();
        let pricing = evaluate(book, &basket, shopper, cart.promotion_time(ctx.now).into());

        let mut cover = Allocation::default();
        let mut all = Vec::new();
        let mut is_covered = true;
        for (id, limits, per_customer) in &limited {
            for demand in limit_demands(cart, &pricing, id, limits, *per_customer) {
                if let Err((missing, _)) = cover.meet_demand(&demand, &cart.reservations, ctx) {
                    let max = u32::try_from(demand.reservation.units - missing).unwrap_or(0);
                    let limit = left.entry(id.0.clone()).or_insert(u32::MAX);
                    is_covered &= *limit <= max;
                    *limit = max.min(*limit);
                }
                all.push(demand);
            }
        }

        if is_covered {
            return all;
        }
    }
}

/// Returns how many cards the customer has ever filled, including with this sale's stamps, if the promotion
/// is a stamp card. Each card is worth one redemption, so this is the customer's limit.
fn completed_cards(
    (cart, basket, shopper): (&Cart, &Basket, &Shopper),
    book: &CompiledBook,
    (id, limits): (&PromotionId, &PromotionLimits),
    ctx: &Context<'_>,
) -> Option<u32> {
    let per_card = i64::from(limits.stamp_card?);
    let at = cart.promotion_time(ctx.now).into();
    let tracked = tracked_promotions(book, basket, shopper, at);
    let earning = tracked.stamps.get(&id.0)?;

    let lines = cart.live_lines();
    let lines = lines.filter(|line| earning.contains(&line.number));
    let stamps = lines.map(|line| line.quantity.pieces().unwrap_or(1));
    let before = shopper.stamps.get(&id.0).copied().unwrap_or(0);
    let cards = stamps.fold(before, i64::saturating_add).max(0);
    Some(u32::try_from(cards.checked_div(per_card)?).unwrap_or(u32::MAX))
}

/// Returns how much a sale uses of each limit on a promotion. `per_customer` is the customer's total limit.
fn limit_demands(
    cart: &Cart,
    pricing: &Pricing,
    id: &PromotionId,
    limits: &PromotionLimits,
    per_customer: Option<u32>,
) -> Vec<Demand> {
    let times = i64::from(pricing.redemption_counts().get(id).copied().unwrap_or(0));
    if times == 0 {
        return Vec::new();
    }

    let given = pricing.applied.iter().find(|given| given.promotion == *id);
    let worth = given.map_or(0, |given| given.amount.minor());

    let day = Some(&cart.day);
    let customer = cart.customer.as_ref().map(|(id, ..)| id);
    let scopes = [
        (limits.store, None, None),
        (limits.day, day, None),
        (customer.and(per_customer), None, customer),
        (customer.and(limits.customer_day), day, customer),
    ];

    let used = scopes.into_iter().filter_map(|(limit, day, customer)| {
        let resource = LimitedResource::Offer {
            limit: limit?,
            promotion: id.0.clone(),
            day: day.copied(),
            customer: customer.cloned(),
        };
        Some(Demand::new(resource, times, worth))
    });
    used.collect()
}
