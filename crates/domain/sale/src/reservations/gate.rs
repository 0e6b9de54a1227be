//! The single point through which all limited resources are spent.
//!
//! The store grants *shares* to a lane. A sale *draws* on those shares, which is recorded in the lane's
//! journal. The sale then *holds* the reservations until it ends, even if it moves to another lane. Commands
//! are unaware of this: [`reserve_resources`] inspects the cart that results from their events. See
//! `node/docs/concepts/reservations.md` for why nothing can be spent twice.

use catalog::{OfflineRule, ResourceKind};
use itertools::Itertools;
use model::{
    CardEvent, CardOperation, Cart, CartEvent, CartPhase, Demand, DocumentKind, Event,
    LimitedResource, MaskedCode, Refusal, Register, Reservation, Risk, SaleEvent, Share, Shortage,
};
use money::Money;

use crate::operations::day;
use crate::register::{cart_after, held_units, total_value};
use crate::reservations::chain;
use crate::reservations::demand::{demands, stock_demands};
use crate::{Context, Decision, Reservations, Result};

impl<'a> Reservations<'a> {
    /// For a register that does not compete with other lanes, as in training mode.
    pub const UNCONTENDED: Reservations<'static> = Reservations {
        shares: None,
        is_offline: false,
        is_risk_accepted: false,
        is_provisional: false,
        risked_by: None,
        risked_minor: 0,
    };

    pub fn from_shares(shares: &'a [Share], is_offline: bool) -> Self {
        Reservations {
            shares: Some(shares),
            is_offline,
            ..Reservations::UNCONTENDED
        }
    }

    /// Sets whether a register that cannot be reached may be spending the same resources, and the store has
    /// accepted that risk. If so, no approval is needed, but everything that the lane spends counts toward
    /// its daily risk limit, even if it comes from a share.
    pub fn at_accepted_risk(self, is_risk_accepted: bool) -> Self {
        Reservations {
            is_risk_accepted,
            ..self
        }
    }

    /// Sets whether the store took that risk on its own, at opening. A resource whose offline rule the owner has
    /// set to `refuse` is then refused.
    pub fn provisional(self, is_provisional: bool) -> Self {
        Reservations {
            is_provisional,
            ..self
        }
    }

    /// See [`Reservations::provisional`].
    pub fn is_provisional(&self) -> bool {
        self.is_provisional
    }

    pub(crate) fn is_uncontended(&self) -> bool {
        self.shares.is_none()
    }

    /// Draws as much of a reservation as possible from the lane's shares, oldest first. Returns the parts
    /// drawn and the number of units still missing.
    pub fn draw_from_shares(&self, reservation: &Reservation) -> (Vec<Share>, i64) {
        let mut drawn = Vec::new();
        let mut missing = reservation.units;

        for share in self
            .shares
            .unwrap_or_default()
            .iter()
            .filter(|share| covers(&share.reservation.resource, &reservation.resource))
        {
            let units = share.reservation.units.min(missing);
            if units > 0 {
                missing -= units;
                drawn.push(Share {
                    id: share.id,
                    reservation: Reservation {
                        units,
                        ..reservation.clone()
                    },
                });
            }
        }

        (drawn, missing)
    }
}

impl Context<'_> {
    /// Returns this context with the amount that the register has risked today.
    pub(crate) fn with_daily_risk(&self, register: &Register) -> Self {
        let mut reservations = self.reservations;
        reservations.risked_minor = register.risked.as_ref().map_or(0, |risked| {
            let today = day::today(register, self);
            let open = if risked.day == today {
                total_value(&risked.open)
            } else {
                0
            };
            risked.minor_on(today).saturating_add(open)
        });
        Context {
            reservations,
            ..*self
        }
    }
}

/// Returns whether a share of `granted` can be spent on `needed`.
///
/// The right to take over a sale stays valid when this lane learns of more of its steps. The store would refuse
/// a second request, because this lane holds the only share.
fn covers(granted: &LimitedResource, needed: &LimitedResource) -> bool {
    match (granted, needed) {
        (
            LimitedResource::OpenSale {
                lane,
                takeover_id,
                steps,
            },
            LimitedResource::OpenSale {
                lane: at,
                takeover_id: id,
                steps: known,
            },
        ) => (lane, takeover_id) == (at, id) && steps <= known,
        _ => granted == needed,
    }
}

/// The shares drawn and the risks taken to meet one command's demands.
#[derive(Default)]
pub(crate) struct Allocation {
    drawn: Vec<Share>,
    risked: Vec<Demand>,
    awaits_other_store: bool,
}

impl Allocation {
    /// Meets a demand from the sale's existing reservations, then from the lane's shares, and finally by
    /// taking a risk. On failure, returns both the number of missing units and the refusal.
    pub fn meet_demand(
        &mut self,
        demand: &Demand,
        holds: &[Reservation],
        ctx: &Context<'_>,
    ) -> Result<(), (i64, Refusal)> {
        let Reservation { resource, units } = &demand.reservation;
        let held = held_units(holds, resource);
        let more = units - held;
        // Any hold on a receipt is exclusive.
        if more <= 0 || (held > 0 && resource.kind() == ResourceKind::Refund) {
            return Ok(());
        }

        let abroad = chain::risk_gift_card(&demand.reservation, held, self.risk_left(ctx), ctx)
            .map_err(|refusal| (more, refusal))?;
        let more = more - abroad.as_ref().map_or(0, |part| part.reservation.units);
        self.awaits_other_store |= abroad.is_some();
        self.risked.extend(abroad);
        if more == 0 {
            return Ok(());
        }

        let unmet = |refusal| (more, refusal);
        check_coupon_unused(resource, ctx).map_err(unmet)?;
        let is_unconfirmed = chain::check(demand, self.risk_left(ctx), ctx).map_err(unmet)?;
        if !is_unconfirmed && !ctx.reservations.is_offline {
            check_receipt_known(resource, ctx).map_err(unmet)?;
        }
        let is_in_doubt = check_restored(demand, ctx).map_err(unmet)?;

        if let Some(refusal) = stock_conflict(&demand.reservation, more, ctx) {
            if ctx.reservations.risked_by.is_none() {
                return Err((more, refusal));
            }
            self.risked.push(Demand::new(resource.clone(), more, 0));
            return Ok(());
        }

        let (drawn, missing) = ctx.reservations.draw_from_shares(&Reservation {
            resource: resource.clone(),
            units: more,
        });
        debug_assert_eq!(
            drawn
                .iter()
                .map(|share| share.reservation.units)
                .sum::<i64>(),
            more - missing,
            "every unit is either drawn or missing"
        );
        self.drawn.extend(drawn);

        let part = |count: i64| {
            let worth = i128::from(demand.worth_minor.max(0)) * i128::from(count);
            let worth = i64::try_from(worth / i128::from(*units)).unwrap_or(i64::MAX);
            Demand::new(resource.clone(), count, worth)
        };

        if missing <= 0 {
            if ctx.reservations.is_risk_accepted {
                return self.risk_granted(part(more), ctx).map_err(unmet);
            }
            // This store has granted the resource, but another store or a lost sale may have spent it too.
            if is_unconfirmed || is_in_doubt {
                self.risked.push(demand.clone());
            }
            return Ok(());
        }

        let rest = part(missing);
        self.check_risk(&rest, ctx)
            .map_err(|refusal| (missing, refusal))?;
        self.risked.push(rest);
        Ok(())
    }

    /// Returns the amount the lane may still risk today, in minor units.
    fn risk_left(&self, ctx: &Context<'_>) -> i64 {
        let settings = ctx.settings();
        let risked = ctx
            .reservations
            .risked_minor
            .saturating_add(total_value(&self.risked));
        settings
            .offline
            .risk_limit_minor(settings.currency)
            .saturating_sub(risked)
            .max(0)
    }

    /// Counts a resource toward the lane's risk although the store has granted it.
    fn risk_granted(&mut self, demand: Demand, ctx: &Context<'_>) -> Result {
        let settings = ctx.settings();
        let resource = &demand.reservation.resource;
        let what = ctx.name_of(resource);

        let rule = settings.offline.rules.get(&resource.kind());
        let is_forbidden = ctx.reservations.is_provisional && rule == Some(&OfflineRule::Refuse);
        let left = if is_forbidden { 0 } else { self.risk_left(ctx) };
        if !is_forbidden && demand.worth_minor <= left {
            self.risked.push(demand);
            return Ok(());
        }

        // For a moment after an epoch has begun, a lane does not know yet who is missing.
        let missing = ctx.live.missing_lanes();
        if missing.is_empty() {
            return Err(Refusal::NotConfirmed { what });
        }
        Err(Refusal::LanesMissing {
            what,
            left: ctx.money(left),
            lanes: missing.iter().sorted().join(", "),
        })
    }

    /// Requests the reservation from the store. If the store cannot be reached, applies the offline rule for
    /// this type of resource.
    fn check_risk(&self, demand: &Demand, ctx: &Context<'_>) -> Result {
        let reservations = &ctx.reservations;
        let resource = &demand.reservation.resource;
        let settings = ctx.settings();
        let what = ctx.name_of(resource);

        let shortage = if reservations.is_offline {
            None
        } else {
            ctx.request_reservation(&demand.reservation)
        };
        match failpoints::instead("denial-ignored", None, shortage) {
            Some(Shortage::AtLane(lane)) if lane != ctx.lane_number => {
                return Err(Refusal::InUse { what, lane });
            }
            Some(Shortage::OnTicket(slip)) => {
                return Err(Refusal::InUseBySuspendedSale { what, slip });
            }
            Some(_) => {
                return Err(Refusal::NotConfirmed { what });
            }
            None if !reservations.is_offline && failpoints::is("denial-ignored") => return Ok(()),
            None => {}
        }

        let rule = match resource {
            // It is safe for two lanes to resume or take over the same unpaid sale, because each copy still
            // has to be paid for.
            LimitedResource::SuspendedSale(_) | LimitedResource::OpenSale { .. }
                if demand.worth_minor == 0 =>
            {
                OfflineRule::Accept
            }
            _ => failpoints::instead(
                "offer-redeemed-offline",
                OfflineRule::Accept,
                settings.offline.rule_for(resource.kind()),
            ),
        };

        let left = self.risk_left(ctx);
        let is_approved = reservations.risked_by.is_some();
        let is_allowed =
            rule == OfflineRule::Accept || (rule == OfflineRule::Manager && is_approved);

        match rule {
            _ if is_allowed && demand.worth_minor <= left => Ok(()),
            _ if !reservations.is_offline => Err(Refusal::NotConfirmed { what }),
            OfflineRule::Refuse => Err(Refusal::Offline { what }),
            _ if demand.worth_minor > left => Err(Refusal::RiskLimit {
                what,
                left: ctx.money(left),
            }),
            _ => Err(Refusal::RiskNeeded {
                what,
                amount: ctx.money(demand.worth_minor),
            }),
        }
    }

    fn into_event(
        self,
        register: &Register,
        cart: &Cart,
        reservations: Vec<Reservation>,
        ctx: &Context<'_>,
    ) -> Event {
        let risk = (!self.risked.is_empty()).then(|| {
            Box::new(Risk {
                taken: self.risked,
                day: day::today(register, ctx),
                by: ctx.reservations.risked_by.cloned(),
                seen: ctx.live.journal_ends(),
                awaits_other_store: self.awaits_other_store,
            })
        });
        Event::Cart(CartEvent::ReservationsHeld {
            cart: cart.id,
            reservations,
            drawn: self.drawn,
            risk,
        })
    }
}

/// Requires a manager's approval for a resource that may have been spent after the backup from which the store
/// was restored. Returns whether this is such a resource.
fn check_restored(demand: &Demand, ctx: &Context<'_>) -> Result<bool> {
    let resource = &demand.reservation.resource;
    let is_in_doubt = ctx.queries.may_be_spent(resource);
    if is_in_doubt && ctx.reservations.risked_by.is_none() {
        return Err(Refusal::RestoreRiskNeeded {
            what: ctx.name_of(resource),
            amount: ctx.money(demand.worth_minor),
        });
    }
    Ok(is_in_doubt)
}

/// Refuses to reserve a receipt that the lane cannot compare with earlier returns. Head office's copy is missing
/// after a restart, and at a lane that resumes the sale.
fn check_receipt_known(resource: &LimitedResource, ctx: &Context<'_>) -> Result {
    if let LimitedResource::Refund(receipt) = resource
        && ctx.live.receipt(receipt).is_none()
    {
        ctx.request_receipt(receipt);
        let what = ctx.name_of(resource);
        return Err(Refusal::NotConfirmed { what });
    }
    Ok(())
}

fn check_coupon_unused(resource: &LimitedResource, ctx: &Context<'_>) -> Result {
    if let LimitedResource::Coupon(coupon) = resource
        && let Some(receipt) = ctx.queries.coupon_redeemed_on(coupon)
    {
        let coupon = MaskedCode::of_coupon(coupon);
        return Err(Refusal::CouponUsed { coupon, receipt });
    }
    Ok(())
}

/// Returns a refusal if the ledger shows an item as unavailable. The item is physically at the register, so a
/// manager may override this.
fn stock_conflict(
    Reservation { resource, units }: &Reservation,
    more: i64,
    ctx: &Context<'_>,
) -> Option<Refusal> {
    match resource {
        LimitedResource::Serial { serial, .. } => {
            let serial = serial.clone();
            (ctx.queries.unspent_units(resource) < *units).then_some(Refusal::SerialSold { serial })
        }
        LimitedResource::Stock(item) => {
            let (slip, ordered) = ctx.queries.reserved_by_orders(item)?;
            let item = item.to_string();
            (ctx.queries.unspent_units(resource).saturating_sub(ordered) < more)
                .then_some(Refusal::ReservedForOrder { item, slip })
        }
        _ => None,
    }
}

/// Sets the reservations that a sale holds while it is suspended. The sale keeps those for the payments made
/// so far. An order also reserves as much stock for its items as is available.
fn reserve_for_suspend(open: &mut Cart, ctx: &Context<'_>) -> Allocation {
    if open.phase == CartPhase::Selling || failpoints::is("suspend-drops-reservations") {
        open.reservations.retain(Reservation::is_stock);
    }

    let mut allocation = Allocation::default();
    if is_order(open) {
        let wanted = stock_demands(open, true, ctx);
        let before = open.reservations.clone();
        open.reservations
            .retain(|reservation| !reservation.is_stock());
        for mut demand in wanted {
            if let Err((missing, _)) = allocation.meet_demand(&demand, &before, ctx) {
                demand.reservation.units -= missing;
            }
            if demand.reservation.units > 0 {
                open.reservations.push(demand.reservation);
            }
        }
    }
    allocation
}

fn is_order(cart: &Cart) -> bool {
    cart.document
        .as_ref()
        .is_some_and(|kept| kept.kind == DocumentKind::Order)
}

/// Whether this event makes a sale need reservations before payment begins.
fn starts_reserving(event: &Event) -> bool {
    match event {
        Event::Sale(SaleEvent::Suspended { open, .. }) => is_order(open),
        _ => matches!(event, Event::Cart(CartEvent::LimitsUpdated { .. })),
    }
}

/// Whether this event moves money or starts to.
pub(crate) fn moves_money(event: &Event) -> bool {
    match event {
        Event::Cart(CartEvent::Tendered { .. } | CartEvent::StandaloneRequested { .. })
        | Event::Sale(SaleEvent::Completed { .. }) => true,
        Event::Card(CardEvent::CardRequested { request }) => {
            request.inherited.is_none()
                && !matches!(
                    request.operation,
                    CardOperation::Reverse { source: None, .. } | CardOperation::Reject { .. }
                )
        }
        _ => false,
    }
}

/// Returns the reservation needed to resume or take over a sale.
fn resume_demand(event: &Event) -> Option<Demand> {
    let Event::Sale(SaleEvent::Resumed {
        ticket, open, from, ..
    }) = event
    else {
        return None;
    };

    let resource = match from {
        None if failpoints::is("resume-skips-reservation") => return None,
        None => LimitedResource::SuspendedSale(ticket.clone()),
        Some(from) => LimitedResource::OpenSale {
            lane: from.lane,
            takeover_id: ticket.clone(),
            steps: from.steps,
        },
    };

    // Before anything is paid, a sale can have a card payment in flight, or hold reservations other than stock.
    // Resuming such a sale twice is still a risk, so give it a value of at least one minor unit.
    let has_card = from.as_ref().is_some_and(|from| from.has_card);
    let least = i64::from(has_card || !open.reservations.iter().all(Reservation::is_stock));
    let due_back = match open.phase {
        CartPhase::Paying { due, .. } => -due.minor(),
        CartPhase::Selling => 0,
    };

    Some(Demand::new(
        resource,
        1,
        open.amount_paid()
            .map_or(0, Money::minor)
            .max(due_back)
            .max(least),
    ))
}

/// Adds an event that records the reservations the sale holds after the command. Refuses the command if they
/// cannot be obtained.
pub(crate) fn reserve_resources(
    register: &Register,
    mut events: Vec<Event>,
    ctx: &Context<'_>,
) -> Decision {
    let is_paying = events.iter().any(moves_money);
    let resumed = events.iter().find_map(resume_demand);
    let is_involved = register
        .cart
        .as_ref()
        .is_some_and(|cart| !cart.reservations.is_empty() || !cart.offers.is_empty())
        || events.iter().any(starts_reserving);
    if ctx.reservations.is_uncontended() || !(is_paying || is_involved || resumed.is_some()) {
        return Ok(events);
    }

    let place = events
        .iter()
        .position(needs_reservations_first)
        .unwrap_or(events.len());
    let Some(cart) = cart_after(register, &events[..place]).cart else {
        return Ok(events);
    };

    if let Some(Event::Sale(SaleEvent::Suspended { open, .. })) = events.get_mut(place) {
        let allocation = reserve_for_suspend(open, ctx);
        if !allocation.drawn.is_empty() || !allocation.risked.is_empty() {
            let held = allocation.into_event(register, &cart, open.reservations.clone(), ctx);
            events.insert(place, held);
        }
        return Ok(events);
    }

    let mut allocation = Allocation::default();
    let mut reservations = Vec::new();
    let mut refused = None;
    if let Some(demand) = &resumed {
        allocation
            .meet_demand(demand, &[], ctx)
            .map_err(|(_, refusal)| refusal)?;
    }

    let may_grow = is_paying || (cart.phase == CartPhase::Selling && resumed.is_none());
    for mut demand in demands(&cart, ctx) {
        if !may_grow {
            demand.reservation.units = demand
                .reservation
                .units
                .min(held_units(&cart.reservations, &demand.reservation.resource));
        }
        // Keep going after a failure, so that all missing reservations are fetched in one round trip.
        if let Err((missing, refusal)) = allocation.meet_demand(&demand, &cart.reservations, ctx) {
            demand.reservation.units -= missing;
            refused.get_or_insert(refusal);
        }
        if demand.reservation.units > 0 {
            reservations.push(demand.reservation);
        }
    }
    debug_assert!(
        may_grow || resumed.is_some() || allocation.drawn.is_empty(),
        "during payment, only a command that moves money draws on shares"
    );

    if is_paying && let Some(refusal) = refused {
        return Err(refusal);
    }

    if reservations != cart.reservations || resumed.is_some() {
        events.insert(
            place,
            allocation.into_event(register, &cart, reservations, ctx),
        );
    }
    Ok(events)
}

/// Returns whether the cart's reservations must be recorded before this event.
fn needs_reservations_first(event: &Event) -> bool {
    matches!(
        event,
        Event::Sale(SaleEvent::Completed { .. } | SaleEvent::Suspended { .. })
            | Event::Card(CardEvent::CardRequested { .. })
    )
}
