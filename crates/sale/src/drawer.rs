//! The cash drawer and the business day.

use catalog::{EmployeeId, Permission, Settings};
use money::{Currency, Money};

use crate::decide::{Decision, bounded, parse_amount};
use crate::people::{Who, reasoned};
use crate::{BusinessDay, CashMovement, Context, Event, Reason, Refusal, Register, counting};

/// The largest cash movement, in minor units.
pub(crate) fn moved_minor_max(currency: money::Currency) -> i64 {
    // The upper bound keeps the sum of a count from overflowing.
    currency.like_dollars(100_000_000).min(1_000_000_000_000)
}

/// The current business day.
pub(crate) fn day(register: &Register, ctx: &Context<'_>) -> BusinessDay {
    match &register.day {
        Some(open) => open.clone(),
        None => ctx
            .now
            .business_day_from(ctx.reference.settings().day_starts_at_hour),
    }
}

/// Refuses cash to everyone but the cashier to whom the drawer is assigned, if the store wants that.
pub(crate) fn is_theirs(
    register: &Register,
    who: &Who<'_>,
    settings: &Settings,
) -> Result<(), Refusal> {
    let drawer = register.drawer.as_ref();
    match drawer.filter(|_| settings.drawer_per_cashier) {
        Some(drawer) if drawer.assigned != who.cashier.employee => Err(Refusal::DrawerOfAnother {
            employee: drawer.assigned.to_string(),
        }),
        _ => Ok(()),
    }
}

pub(crate) fn open_day(
    register: &Register,
    who: &Who<'_>,
    day: Option<&BusinessDay>,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::OpenDay, ctx)?;
    if let Some(open) = &register.day {
        return Err(Refusal::DayOpen { day: open.clone() });
    }
    let day = match day {
        Some(day) if day.is_date() => day.clone(),
        Some(day) => return Err(Refusal::BadDay { day: day.clone() }),
        None => self::day(register, ctx),
    };
    Ok(vec![Event::DayOpened {
        day,
        by: who.id(),
        at: ctx.now,
    }])
}

pub(crate) fn close_day(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    who.may(Permission::CloseDay, ctx)?;
    let day = register.day.clone().ok_or(Refusal::NoDayOpen)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    if register.drawer.is_some() {
        return Err(Refusal::DrawerOpen);
    }
    Ok(vec![Event::DayClosed {
        day,
        unshared_receipts: ctx.queries.unshared_receipts(),
        by: who.id(),
        at: ctx.now,
    }])
}

/// Ends a business day of the whole store. It does not need the other lanes.
pub(crate) fn close_store(
    register: &Register,
    who: &Who<'_>,
    day: Option<&BusinessDay>,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::CloseStore, ctx)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    let day = match day {
        Some(day) if day.is_date() => day.clone(),
        Some(day) => return Err(Refusal::BadDay { day: day.clone() }),
        None => self::day(register, ctx),
    };
    if ctx.queries.store_closed(&day) {
        return Err(Refusal::StoreClosed { day });
    }
    Ok(vec![Event::StoreClosed {
        lanes: ctx.queries.lanes(&day),
        day,
        unshared_receipts: ctx.queries.unshared_receipts(),
        by: who.id(),
        at: ctx.now,
    }])
}

pub(crate) fn open_drawer(
    register: &Register,
    who: &Who<'_>,
    float: &str,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::OpenDrawer, ctx)?;
    if register.drawer.is_some() {
        return Err(Refusal::DrawerOpen);
    }
    Ok(vec![Event::DrawerOpened {
        float: moved(float, ctx.reference.settings().currency)?,
        by: who.cashier.employee.clone(),
        at: ctx.now,
    }])
}

pub(crate) fn assign(
    register: &Register,
    who: &Who<'_>,
    employee: &EmployeeId,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::AssignDrawer, ctx)?;
    if register.drawer.is_none() {
        return Err(Refusal::NoDrawer);
    }
    let found = ctx.reference.employee(employee).filter(|found| !found.left);
    let found = found.ok_or_else(|| Refusal::UnknownEmployee {
        employee: employee.to_string(),
    })?;
    Ok(vec![Event::DrawerAssigned {
        employee: found.id,
        by: who.id(),
        at: ctx.now,
    }])
}

pub(crate) fn no_sale(
    register: &Register,
    who: &Who<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::NoSale, ctx)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    is_theirs(register, who, &ctx.reference.settings())?;
    Ok(vec![Event::NoSale {
        reason: reasoned(reason)?,
        by: who.id(),
        at: ctx.now,
    }])
}

pub(crate) fn move_cash(
    register: &Register,
    who: &Who<'_>,
    movement: CashMovement,
    amount: &str,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let (action, reason) = match movement {
        CashMovement::Drop => (Permission::Drop, bounded(reason)),
        CashMovement::PayIn => (Permission::PayIn, reasoned(reason)?),
        CashMovement::PayOut => (Permission::PayOut, reasoned(reason)?),
    };
    who.may(action, ctx)?;
    let drawer = register.drawer.as_ref().ok_or(Refusal::NoDrawer)?;
    let settings = ctx.reference.settings();
    is_theirs(register, who, &settings)?;
    let amount = moved(amount, settings.currency)?;
    if amount.is_zero() {
        return Err(Refusal::amount(Reason::NothingMoved));
    }
    if movement == CashMovement::PayOut {
        who.within(amount, |limits| limits.pay_out_minor, ctx)?;
    }
    let out = movement != CashMovement::PayIn;
    // A refusal would reveal the expected contents of the drawer, which nobody may know before the count. The
    // count will find a typing mistake.
    let is_told = who.cashier.role >= settings.role_for(Permission::ReportX);
    if out && is_told && amount.minor() > drawer.cash_minor {
        return Err(Refusal::amount(Reason::MoreThanInDrawer(amount)));
    }
    Ok(vec![Event::CashMoved {
        movement,
        amount,
        reason,
        by: who.id(),
        at: ctx.now,
    }])
}

/// Moves cash, cheques or vouchers from the drawer to the safe.
pub(crate) fn drop_of(
    register: &Register,
    who: &Who<'_>,
    amount: &str,
    of: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let settings = ctx.reference.settings();
    let named = match &register.drawer {
        Some(drawer) => counting::named(of, drawer, &settings)?,
        None => None,
    };
    let Some((of, currency)) = named else {
        return move_cash(register, who, CashMovement::Drop, amount, "", ctx);
    };
    who.may(Permission::Drop, ctx)?;
    is_theirs(register, who, &settings)?;
    let amount = moved(amount, currency)?;
    if amount.is_zero() {
        return Err(Refusal::amount(Reason::NothingMoved));
    }
    Ok(vec![Event::TenderDropped {
        of,
        amount,
        by: who.id(),
        at: ctx.now,
    }])
}

pub(crate) fn report_z(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    who.may(Permission::ReportZ, ctx)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    let mut report = register.period.as_ref().clone();
    // The approval belongs to the period that the report ends.
    report.approvals += u64::from(who.approver.is_some());
    Ok(vec![Event::ReportedZ {
        number: register.reports_z + 1,
        report: Box::new(report),
        by: who.id(),
        at: ctx.now,
    }])
}

fn moved(text: &str, currency: Currency) -> Result<Money, Refusal> {
    let amount = parse_amount(text, Money::zero(currency))?;
    match amount.minor() <= moved_minor_max(amount.currency()) {
        true => Ok(amount),
        false => Err(Refusal::amount(Reason::MoreThanHeld(amount))),
    }
}
