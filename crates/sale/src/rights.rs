//! The one gate through which everything scarce is spent.
//!
//! The store grants a lane *shares*. A sale *draws* on them, in the lane's journal, and then *holds* those rights
//! until it ends, on whichever lane that is. Commands know nothing of this: [`gate`] looks at the sale that their
//! events lead to. Why nothing can be spent twice is explained in the README of `ledger`.

use catalog::{CutOffRule, Permission, RightKind};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, decide_as};
use crate::people::{Who, reasoned};
use crate::scarce::{demands, of_stock};
use crate::{
    BusinessDay, CardWork, Cart, CartPhase, Command, Context, Demand, DocumentKind, Event, LaneId,
    OverrideReason, Refusal, Register, Right, Scarce, drawer, evolve,
};

/// The id of a share on its lane.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
pub struct ShareId {
    /// The journal entry with which the process started that asked for it.
    pub started: u64,
    pub number: u64,
}

/// A right that the store granted to one lane, or a part of it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub struct Share {
    pub id: ShareId,
    pub right: Right,
}

/// Why the store granted less than was needed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Shortage {
    /// The lane with this number has it.
    AtLane(u32),
    /// The suspended sale with this slip has it.
    OnSlip(String),
    /// It is spent, or has not reached the store yet.
    NotThere,
}

/// Rights that a sale took without the store's word.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Risk {
    pub taken: Vec<Demand>,
    pub day: BusinessDay,
    /// Who took the risk; nobody if the settings accept it.
    pub by: Option<OverrideReason>,
    /// The next entry of each journal at this lane. The store blames nobody before it knows as much.
    pub seen: Vec<(LaneId, u64)>,
}

fn worth(demands: &[Demand]) -> i64 {
    demands
        .iter()
        .fold(0, |sum, one| sum.saturating_add(one.worth_minor))
}

/// What a lane has risked on the last day on which it did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayRisk {
    day: BusinessDay,
    /// In sales that have left the lane, in minor units.
    minor: i64,
    /// In the open sale. What it gives back was not risked.
    open: Vec<Demand>,
}

/// Follows the risks of a register.
pub(crate) fn count_risks(risked: &mut Option<DayRisk>, event: &Event) {
    if let Event::RightsHeld {
        risk: Some(risk), ..
    } = event
    {
        let today = risked.take().filter(|risked| risked.day == risk.day);
        let new = || DayRisk {
            day: risk.day.clone(),
            minor: 0,
            open: Vec::new(),
        };
        risked
            .insert(today.unwrap_or_else(new))
            .open
            .extend_from_slice(&risk.taken);
    }
    let Some(risked) = risked else { return };
    match event {
        Event::RightsHeld { rights, .. } => risked.open.retain(|Demand { right, .. }| {
            right.what.kind() == RightKind::Sale || held(rights, &right.what) > 0
        }),
        Event::Completed { .. } | Event::Suspended { .. } => {
            risked.minor = risked
                .minor
                .saturating_add(worth(&std::mem::take(&mut risked.open)));
        }
        Event::CartVoided { .. } | Event::Surrendered { .. } => risked.open.clear(),
        _ => {}
    }
}

/// What a lane may spend while it decides.
#[derive(Clone, Copy, Debug)]
pub struct Rights<'a> {
    shares: Option<&'a [Share]>,
    is_cut_off: bool,
    /// Who takes the risk of this command.
    risked_by: Option<&'a OverrideReason>,
    /// What the lane has risked today, in minor units.
    risked_minor: i64,
}

impl<'a> Rights<'a> {
    /// For a register that competes with nobody, as in training.
    pub const SOLE: Rights<'static> = Rights {
        shares: None,
        is_cut_off: false,
        risked_by: None,
        risked_minor: 0,
    };

    pub fn of(shares: &'a [Share], is_cut_off: bool) -> Rights<'a> {
        Rights {
            shares: Some(shares),
            is_cut_off,
            ..Rights::SOLE
        }
    }

    pub(crate) fn today(register: &Register, ctx: &Context<'a>) -> Rights<'a> {
        let risked = register.risked.as_ref();
        let today = risked.filter(|risked| risked.day == drawer::day(register, ctx));
        Rights {
            risked_minor: today
                .map_or(0, |risked| risked.minor.saturating_add(worth(&risked.open))),
            ..ctx.rights
        }
    }

    pub(crate) fn is_sole(&self) -> bool {
        self.shares.is_none()
    }

    /// The parts of shares that cover a right as far as they can, oldest first, and the units still missing.
    pub fn draw(&self, right: &Right) -> (Vec<Share>, i64) {
        let (mut drawn, mut missing) = (Vec::new(), right.units);
        for share in self
            .shares
            .unwrap_or_default()
            .iter()
            .filter(|share| share.right.what == right.what)
        {
            let units = share.right.units.min(missing);
            if units > 0 {
                missing -= units;
                drawn.push(Share {
                    id: share.id,
                    right: Right {
                        units,
                        ..right.clone()
                    },
                });
            }
        }
        (drawn, missing)
    }
}

/// How the demands of one command are met.
#[derive(Default)]
pub(crate) struct Cover {
    drawn: Vec<Share>,
    risked: Vec<Demand>,
}

pub(crate) fn held(rights: &[Right], what: &Scarce) -> i64 {
    rights
        .iter()
        .find(|right| right.what == *what)
        .map_or(0, |right| right.units)
}

impl Cover {
    /// Meets a demand from what the sale holds, then from shares, then at a risk. An error has the missing units.
    pub fn meet(
        &mut self,
        demand: &Demand,
        holds: &[Right],
        ctx: &Context<'_>,
    ) -> Result<(), (i64, Refusal)> {
        let Right { what, units } = &demand.right;
        let more = units - held(holds, what);
        if more <= 0 {
            return Ok(());
        }
        if let Scarce::Coupon(coupon) = what {
            unused(what, coupon, ctx).map_err(|refusal| (more, refusal))?;
        }
        if let Some(refusal) = on_the_counter(&demand.right, more, ctx) {
            ctx.rights.risked_by.ok_or((more, refusal))?;
            self.risked.push(Demand::new(what.clone(), more, 0));
            return Ok(());
        }
        let (drawn, missing) = ctx.rights.draw(&Right {
            what: what.clone(),
            units: more,
        });
        self.drawn.extend(drawn);
        if missing <= 0 {
            return self
                .without_head_office(demand, ctx)
                .map_err(|refusal| (more, refusal));
        }
        let part = i128::from(demand.worth_minor.max(0)) * i128::from(missing) / i128::from(*units);
        let rest = Demand::new(
            what.clone(),
            missing,
            i64::try_from(part).unwrap_or(i64::MAX),
        );
        self.may_risk(&rest, ctx)
            .map_err(|refusal| (missing, refusal))?;
        self.risked.push(rest);
        Ok(())
    }

    /// What the lane may still risk today, in minor units.
    fn risk_left(&self, ctx: &Context<'_>) -> i64 {
        let settings = ctx.reference.settings();
        let risked = ctx.rights.risked_minor.saturating_add(worth(&self.risked));
        settings
            .cut_off
            .risk_max(settings.currency)
            .saturating_sub(risked)
            .max(0)
    }

    /// A coupon that this store has granted is still a risk if another store may have taken it.
    fn without_head_office(&mut self, demand: &Demand, ctx: &Context<'_>) -> Result<(), Refusal> {
        let what = &demand.right.what;
        if let Scarce::Coupon(coupon) = what
            && ctx.queries.is_unconfirmed(what)
        {
            if demand.worth_minor > self.risk_left(ctx) {
                return Err(Refusal::CouponUnconfirmed {
                    coupon: coupon.clone(),
                });
            }
            self.risked.push(demand.clone());
        }
        Ok(())
    }

    /// Asks the store. Only if that does not answer may the kind's rule allow a risk.
    fn may_risk(&self, demand: &Demand, ctx: &Context<'_>) -> Result<(), Refusal> {
        let (rights, thing) = (&ctx.rights, &demand.right.what);
        let settings = ctx.reference.settings();
        let what = thing.name().said(settings.language);
        let shortage = (!rights.is_cut_off)
            .then(|| ctx.needs_right(&demand.right))
            .flatten();
        match shortage.filter(|_| !planted::is("denial-ignored")) {
            Some(Shortage::AtLane(lane)) if lane != ctx.lane_number => {
                return Err(Refusal::InUse { what, lane });
            }
            Some(Shortage::OnSlip(slip)) => return Err(Refusal::InUseOnSlip { what, slip }),
            Some(_) => return Err(Refusal::NotConfirmed { what }),
            None if !rights.is_cut_off && planted::is("denial-ignored") => return Ok(()),
            None => {}
        }
        let rule = match thing {
            // Whoever resumes an unpaid sale a second time has to pay a second time.
            Scarce::Slip(_) if demand.worth_minor == 0 => CutOffRule::Accept,
            _ => planted::instead(
                "given-while-cut-off",
                CutOffRule::Accept,
                settings.cut_off.rule(thing.kind()),
            ),
        };
        let money = |minor| Money::from_minor(minor, settings.currency);
        let left = self.risk_left(ctx);
        let is_allowed = rule == CutOffRule::Accept
            || (rule == CutOffRule::Manager && rights.risked_by.is_some());
        match rule {
            _ if is_allowed && demand.worth_minor <= left => Ok(()),
            _ if !rights.is_cut_off => Err(Refusal::NotConfirmed { what }),
            CutOffRule::Refuse => Err(Refusal::CutOff { what }),
            _ if demand.worth_minor > left => Err(Refusal::RiskLimit {
                what,
                left: money(left),
            }),
            _ => Err(Refusal::RiskNeeded {
                what,
                amount: money(demand.worth_minor),
            }),
        }
    }

    fn into_event(
        self,
        register: &Register,
        cart: &Cart,
        rights: Vec<Right>,
        ctx: &Context<'_>,
    ) -> Event {
        let risk = (!self.risked.is_empty()).then(|| {
            Box::new(Risk {
                taken: self.risked,
                day: drawer::day(register, ctx),
                by: ctx.rights.risked_by.cloned(),
                seen: ctx.queries.journal_ends(),
            })
        });
        Event::RightsHeld {
            cart: cart.id,
            rights,
            drawn: self.drawn,
            risk,
        }
    }
}

fn unused(what: &Scarce, code: &str, ctx: &Context<'_>) -> Result<(), Refusal> {
    let coupon = code.to_owned();
    if let Some(receipt) = ctx.queries.coupon_used(code) {
        return Err(Refusal::CouponUsed { coupon, receipt });
    }
    ctx.needs_coupon(code)?;
    match ctx.reference.settings().cut_off.coupons_need_head_office
        && ctx.queries.is_unconfirmed(what)
    {
        true => Err(Refusal::CouponUnconfirmed { coupon }),
        false => Ok(()),
    }
}

/// Why the books say that goods cannot be sold. The goods are on the counter, so a manager may overrule them.
fn on_the_counter(Right { what, units }: &Right, more: i64, ctx: &Context<'_>) -> Option<Refusal> {
    match what {
        Scarce::Serial { serial, .. } => {
            let serial = serial.clone();
            (ctx.queries.supply(what) < *units).then_some(Refusal::SerialSold { serial })
        }
        Scarce::Stock(item) => {
            let (slip, ordered) = ctx.queries.ordered(item)?;
            let item = item.to_string();
            (ctx.queries.supply(what).saturating_sub(ordered) < more)
                .then_some(Refusal::Ordered { item, slip })
        }
        _ => None,
    }
}

/// Sets what a suspended sale holds: what it has paid with, and for an order as much of its goods as can be had.
fn put_aside(open: &mut Cart, ctx: &Context<'_>) -> Cover {
    if open.phase == CartPhase::Selling || planted::is("slip-drops-its-rights") {
        open.rights.retain(Right::is_stock);
    }
    let mut cover = Cover::default();
    if is_order(open) {
        let (wanted, before) = (of_stock(open, true, ctx), open.rights.clone());
        open.rights.retain(|right| !right.is_stock());
        for mut demand in wanted {
            if let Err((missing, _)) = cover.meet(&demand, &before, ctx) {
                demand.right.units -= missing;
            }
            open.rights
                .extend((demand.right.units > 0).then_some(demand.right));
        }
    }
    cover
}

fn is_order(cart: &Cart) -> bool {
    cart.kept
        .as_ref()
        .is_some_and(|kept| kept.kind == DocumentKind::Order)
}

/// Whether a sale that is not being paid needs rights from now on.
fn begins_to_need(event: &Event) -> bool {
    match event {
        Event::Suspended { open, .. } => is_order(open),
        _ => matches!(event, Event::LimitsKnown { .. }),
    }
}

/// Carries out a payment, or resumes a sale, at the risk of whoever may take it.
pub(crate) fn at_risk(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::TakeRisk, ctx)?;
    let by = OverrideReason {
        by: who.id(),
        reason: reasoned(reason)?,
    };
    let rights = Rights {
        risked_by: Some(&by),
        ..ctx.rights
    };
    let events = decide_as(register, who, command, &Context { rights, ..*ctx })?;
    // An approval of a risk is no approval of anything else.
    match events
        .iter()
        .any(|event| pays(event) || matches!(event, Event::Resumed { .. }))
    {
        true => Ok(events),
        false => Err(Refusal::NothingToPay),
    }
}

/// Whether money moves, or is about to.
fn pays(event: &Event) -> bool {
    match event {
        Event::Tendered { .. } | Event::Completed { .. } => true,
        Event::CardAsked { ask } => {
            ask.inherited.is_none() && !matches!(ask.work, CardWork::Reverse { of: None, .. })
        }
        _ => false,
    }
}

/// The right to go on with a sale that comes from elsewhere.
fn to_resume(event: &Event) -> Option<Demand> {
    let Event::Resumed {
        slip, open, from, ..
    } = event
    else {
        return None;
    };
    let what = match from {
        None if planted::is("slip-goes-around-rights") => return None,
        None => Scarce::Slip(slip.clone()),
        Some(from) => Scarce::OpenSale {
            lane: from.lane,
            handover: slip.clone(),
            steps: from.steps,
        },
    };
    // A sale in payment carries rights, even if no money was handed over.
    let least = i64::from(!open.rights.iter().all(Right::is_stock));
    let due_back = match open.phase {
        CartPhase::Paying { due, .. } => -due.minor(),
        CartPhase::Selling => 0,
    };
    Some(Demand::new(
        what,
        1,
        open.paid().map_or(0, Money::minor).max(due_back).max(least),
    ))
}

/// Adds to a command's events what the sale holds afterwards, or refuses the command.
pub(crate) fn gate(register: &Register, mut events: Vec<Event>, ctx: &Context<'_>) -> Decision {
    let is_paying = events.iter().any(pays);
    let resumed = events.iter().find_map(to_resume);
    let is_involved = register
        .cart
        .as_ref()
        .is_some_and(|cart| !cart.rights.is_empty() || !cart.offers.is_empty())
        || events.iter().any(begins_to_need);
    if ctx.rights.is_sole() || !(is_paying || is_involved || resumed.is_some()) {
        return Ok(events);
    }
    let leaves = |event: &Event| {
        matches!(
            event,
            Event::Completed { .. } | Event::Suspended { .. } | Event::CardAsked { .. }
        )
    };
    let place = events.iter().position(leaves).unwrap_or(events.len());
    let mut after = Register {
        cart: register.cart.clone(),
        ..Register::default()
    };
    events[..place]
        .iter()
        .for_each(|event| evolve(&mut after, event));
    let Some(cart) = after.cart else {
        return Ok(events);
    };
    if let Some(Event::Suspended { open, .. }) = events.get_mut(place) {
        let cover = put_aside(open, ctx);
        if !cover.drawn.is_empty() || !cover.risked.is_empty() {
            let held = cover.into_event(register, &cart, open.rights.clone(), ctx);
            events.insert(place, held);
        }
        return Ok(events);
    }

    let (mut cover, mut rights, mut refused) = (Cover::default(), Vec::new(), None);
    if let Some(demand) = &resumed {
        cover
            .meet(demand, &[], ctx)
            .map_err(|(_, refusal)| refusal)?;
    }
    let may_grow = is_paying || (cart.phase == CartPhase::Selling && resumed.is_none());
    for mut demand in demands(&cart, ctx) {
        if !may_grow {
            demand.right.units = demand
                .right
                .units
                .min(held(&cart.rights, &demand.right.what));
        }
        // The others are still looked at, so that one round trip fetches all of them.
        if let Err((missing, refusal)) = cover.meet(&demand, &cart.rights, ctx) {
            demand.right.units -= missing;
            refused.get_or_insert(refusal);
        }
        rights.extend((demand.right.units > 0).then_some(demand.right));
    }
    if let Some(refusal) = refused.filter(|_| is_paying) {
        return Err(refusal);
    }
    if rights != cart.rights || resumed.is_some() {
        events.insert(place, cover.into_event(register, &cart, rights, ctx));
    }
    Ok(events)
}

impl Right {
    pub(crate) fn is_stock(&self) -> bool {
        self.what.kind() == RightKind::Stock
    }

    /// Whether less than was asked for is of any use.
    pub fn is_divisible(&self) -> bool {
        matches!(
            self.what.kind(),
            RightKind::Offer | RightKind::CustomerLimit
        )
    }
}
