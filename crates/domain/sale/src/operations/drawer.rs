//! The cash drawer.

use catalog::{EmployeeId, Permission, Settings};
use model::{
    CashMovement, DrawerEvent, Event, Reason, Refusal, Register, TenderKind, truncate_text,
};
use money::{Currency, Money};

use crate::Context;
use crate::context::Decision;
use crate::input::parse_amount;
use crate::session::employees::{Operator, require_reason};

/// Returns the maximum amount of a cash movement, in minor units.
pub(crate) fn movement_max_minor(currency: Currency) -> i64 {
    // The upper bound keeps the total of a count from overflowing.
    currency
        .approx_minor_for_usd(100_000_000)
        .min(1_000_000_000_000)
}

/// Refuses to let anyone but the assigned cashier handle the drawer, if the store enforces this.
pub(crate) fn check_assigned(
    register: &Register,
    operator: &Operator<'_>,
    settings: &Settings,
) -> Result<(), Refusal> {
    if settings.drawer_per_cashier
        && let Some(drawer) = &register.drawer
        && drawer.assigned != operator.cashier.employee
    {
        return Err(Refusal::DrawerNotAssigned {
            employee: drawer.assigned.to_string(),
        });
    }
    Ok(())
}

pub(crate) fn open_drawer(
    register: &Register,
    operator: &Operator<'_>,
    float: &str,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::OpenDrawer, ctx)?;
    if register.drawer.is_some() {
        return Err(Refusal::DrawerOpen);
    }

    let float = parse_movement_amount(float, ctx.currency())?;
    // A first float has nothing to be compared with, so a cashier could choose it to make the takings balance.
    if register.last_count.is_none() && !register.contents.is_empty() && !float.is_zero() {
        operator.require(Permission::CorrectDrawer, ctx)?;
    }

    Ok(vec![opened(register, operator, float, ctx)])
}

/// Returns the cash that stayed at the last count, if the lane has had one.
pub(crate) fn stayed(register: &Register, currency: Currency) -> Option<Money> {
    let count = register.last_count.as_ref()?;
    Some(Money::from_minor(count.stays.minor(), currency))
}

pub(crate) fn opened(
    register: &Register,
    operator: &Operator<'_>,
    float: Money,
    ctx: &Context<'_>,
) -> Event {
    Event::Drawer(DrawerEvent::DrawerOpened {
        float,
        expected: stayed(register, float.currency()),
        day: super::day::drawer_day(register, ctx),
        by: operator.cashier.employee.clone(),
        at: ctx.now,
    })
}

pub(crate) fn assign(
    register: &Register,
    operator: &Operator<'_>,
    employee: &EmployeeId,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::AssignDrawer, ctx)?;
    if register.drawer.is_none() {
        return Err(Refusal::NoDrawer);
    }

    let found = ctx.reference.employee(employee).filter(|found| !found.left);
    let found = found.ok_or_else(|| Refusal::UnknownEmployee {
        employee: employee.to_string(),
    })?;

    Ok(vec![Event::Drawer(DrawerEvent::DrawerAssigned {
        employee: found.id,
        by: operator.id(),
        at: ctx.now,
    })])
}

pub(crate) fn no_sale(
    register: &Register,
    operator: &Operator<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::NoSale, ctx)?;
    register.require_no_sale()?;
    check_assigned(register, operator, &ctx.settings())?;

    Ok(vec![Event::Drawer(DrawerEvent::NoSale {
        reason: require_reason(reason)?,
        by: operator.id(),
        at: ctx.now,
    })])
}

pub(crate) fn move_cash(
    register: &Register,
    operator: &Operator<'_>,
    movement: CashMovement,
    amount: &str,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let (action, reason) = match movement {
        CashMovement::Drop => (Permission::CashDrop, truncate_text(reason)),
        CashMovement::PayIn => (Permission::PayIn, require_reason(reason)?),
        CashMovement::PayOut => (Permission::PayOut, require_reason(reason)?),
    };
    operator.require(action, ctx)?;

    if register.drawer.is_none() {
        return Err(Refusal::NoDrawer);
    }
    let settings = ctx.settings();
    check_assigned(register, operator, &settings)?;

    let amount = parse_movement_amount(amount, settings.currency)?;
    if amount.is_zero() {
        return Err(Refusal::bad_amount(Reason::ZeroMovement));
    }
    if movement == CashMovement::PayOut {
        operator.check_limit(amount, |limits| limits.pay_out_minor, ctx)?;
    }

    if movement != CashMovement::PayIn {
        check_in_drawer(amount, register.contents.cash_minor, operator, &settings)?;
    }

    Ok(vec![Event::Drawer(DrawerEvent::CashMoved {
        movement,
        amount,
        reason,
        day: super::day::drawer_day(register, ctx),
        by: operator.id(),
        at: ctx.now,
    })])
}

/// Refuses to take out more than the drawer holds. The refusal reveals the drawer's contents, so it applies only
/// if the cashier is allowed to see them. For other cashiers, the drawer count will show any typo.
fn check_in_drawer(
    amount: Money,
    held_minor: i64,
    operator: &Operator<'_>,
    settings: &Settings,
) -> Result<(), Refusal> {
    let may_see_balance = operator.cashier.role >= settings.required_role(Permission::ReportX);
    if may_see_balance && amount.minor() > held_minor {
        return Err(Refusal::bad_amount(Reason::MoreThanInDrawer(amount)));
    }
    Ok(())
}

/// Moves cash, checks or vouchers from the drawer to the safe.
pub(crate) fn drop_to_safe(
    register: &Register,
    operator: &Operator<'_>,
    amount: &str,
    kind: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let settings = ctx.settings();
    let named = parse_drawer_key(kind, register, &settings)?;
    let (Some((kind, currency)), Some(_)) = (named, &register.drawer) else {
        return move_cash(register, operator, CashMovement::Drop, amount, "", ctx);
    };

    operator.require(Permission::CashDrop, ctx)?;
    check_assigned(register, operator, &settings)?;

    let amount = parse_movement_amount(amount, currency)?;
    if amount.is_zero() {
        return Err(Refusal::bad_amount(Reason::ZeroMovement));
    }

    let held_minor = register.contents.others.get(&kind).copied().unwrap_or(0);
    check_in_drawer(amount, held_minor, operator, &settings)?;

    Ok(vec![Event::Drawer(DrawerEvent::TenderDropped {
        kind,
        amount,
        day: super::day::drawer_day(register, ctx),
        by: operator.id(),
        at: ctx.now,
    })])
}

pub(crate) fn report_z(
    register: &Register,
    operator: &Operator<'_>,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::ReportZ, ctx)?;
    register.require_no_sale()?;

    let mut report = register.period.as_ref().clone();
    // If this report needed approval, count that approval in the period that the report closes.
    report.approvals += u64::from(operator.approver.is_some());
    Ok(vec![Event::Drawer(DrawerEvent::ReportedZ {
        number: register.reports_z + 1,
        report: Box::new(report),
        by: operator.id(),
        at: ctx.now,
    })])
}

pub(crate) fn parse_movement_amount(text: &str, currency: Currency) -> Result<Money, Refusal> {
    let amount = parse_amount(text, Money::zero(currency))?;
    if amount.minor() <= movement_max_minor(amount.currency()) {
        Ok(amount)
    } else {
        Err(Refusal::bad_amount(Reason::ExceedsDrawerCapacity(amount)))
    }
}

/// Parses `kind`, which is either a currency code or one of the words `check` and `voucher`. Returns it
/// together with its currency, or `None` for local cash.
pub(crate) fn parse_drawer_key(
    kind: Option<&str>,
    register: &Register,
    settings: &Settings,
) -> Result<Option<(String, Currency)>, Refusal> {
    let Some(kind) = kind.filter(|kind| *kind != settings.currency.code()) else {
        return Ok(None);
    };
    if TenderKind::named(kind).is_paper() {
        return Ok(Some((kind.to_owned(), settings.currency)));
    }

    let mut accepted = settings
        .foreign_cash
        .iter()
        .map(|rate| rate.currency.code());
    // The drawer may still hold a currency that the store no longer accepts.
    let is_held = register.contents.others.contains_key(kind);
    let is_known = is_held || accepted.any(|code| code == kind);
    if is_known && let Ok(currency) = kind.parse() {
        return Ok(Some((kind.to_owned(), currency)));
    }
    Err(Refusal::CurrencyNotAccepted {
        currency: kind.chars().take(3).collect(),
    })
}
