//! Authorization: roles, approvals, reasons.

use catalog::{Employee, EmployeeId, Permission, Role, RoleLimits};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, bounded, decide_as};
use crate::{Cashier, Command, Context, Event, Pin, Refusal, Register, training};

/// A person who approves commands of others, after proving their PIN.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approver {
    pub employee: EmployeeId,
    pub name: String,
    pub role: Role,
}

/// The people behind a command: the cashier, and who approved it.
pub(crate) struct Who<'a> {
    pub cashier: &'a Cashier,
    pub approver: Option<Approver>,
}

impl Who<'_> {
    pub fn role(&self) -> Role {
        let approver = self.approver.as_ref().map(|approver| approver.role);
        approver.map_or(self.cashier.role, |role| role.max(self.cashier.role))
    }

    /// The person who is responsible for it.
    pub fn id(&self) -> EmployeeId {
        match &self.approver {
            Some(approver) => approver.employee.clone(),
            None => self.cashier.employee.clone(),
        }
    }

    /// Refuses an action that neither of them may do.
    pub fn may(&self, action: Permission, ctx: &Context<'_>) -> Result<(), Refusal> {
        let needs = ctx.reference.settings().role_for(action);
        match self.role() >= needs {
            true => Ok(()),
            false => Err(Refusal::NotAllowed { needs }),
        }
    }
}

impl Who<'_> {
    /// Refuses an amount above the limit of the responsible person's role.
    pub fn within(
        &self,
        amount: Money,
        limit: impl FnOnce(&RoleLimits) -> Option<u32>,
        ctx: &Context<'_>,
    ) -> Result<(), Refusal> {
        let settings = ctx.reference.settings();
        let limit = settings.role_limits.get(&self.role()).and_then(limit);
        match limit.map(i64::from) {
            Some(most) if amount.minor() > most => Err(Refusal::RoleLimit {
                most: Money::from_minor(most, amount.currency()),
            }),
            _ => Ok(()),
        }
    }
}

/// The cashier at the register. One who has left the store or lost their role may finish an open sale or
/// training, but nothing else.
pub(crate) fn at_work<'a>(register: &'a Register, ctx: &Context<'_>) -> Option<&'a Cashier> {
    let cashier = register.cashier.as_ref()?;
    let is_busy = register.cart.is_some() || register.training.is_some();
    let has_left = || {
        let known = ctx.reference.employee(&cashier.employee);
        known.is_some_and(|known| known.left || known.role < cashier.role)
    };
    (is_busy || !has_left()).then_some(cashier)
}

/// An approval for one command.
pub(crate) struct Leave {
    pub approver: Approver,
    /// The lane where it was given, if it was another one.
    pub lane: Option<u32>,
    pub reason: String,
}

/// Decides on a command that someone approves on this lane.
pub(crate) fn approved(
    register: &Register,
    cashier: &Cashier,
    (employee, pin): (&EmployeeId, &Pin),
    (command, reason): (&Command, &str),
    ctx: &Context<'_>,
) -> Decision {
    let approver = proved(register, employee, pin, ctx)?;
    let leave = Leave {
        approver,
        lane: None,
        reason: why(command, reason)?,
    };
    carry_out(register, cashier, leave, command, ctx)
}

/// Refuses a wrong PIN or a lower role.
pub fn prove(
    register: &Register,
    employee: &EmployeeId,
    pin: &Pin,
    least: Role,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    match proved(register, employee, pin, ctx)?.role >= least {
        true => Ok(()),
        false => Err(Refusal::NotAllowed { needs: least }),
    }
}

/// The employee with this number and PIN, or with this badge. Every command proves people here.
pub(crate) fn proved(
    register: &Register,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Result<Approver, Refusal> {
    let found = if pin.is_badge() {
        // A badge cannot be guessed, so it also works while its holder's PIN has to wait.
        let holder = ctx.reference.badge_holder(&pin.0);
        holder.filter(|holder| employee.0.is_empty() || holder.id == *employee)
    } else {
        let seconds = register
            .wrong_pins
            .wait_s(&counted_as(employee, ctx), ctx.now);
        if seconds > 0 {
            return Err(Refusal::TooManyWrongPins { seconds });
        }
        let known = ctx.reference.employee(employee);
        // An unknown number takes as long to check as a known one.
        let matches = (ctx.pin_matches)(known.as_ref().unwrap_or(&nobody()), pin);
        known.filter(|_| matches)
    };
    let found = found.filter(|found| !found.left).ok_or(Refusal::WrongPin)?;
    Ok(Approver {
        employee: found.id,
        name: found.name,
        role: found.role,
    })
}

fn nobody() -> Employee {
    Employee {
        id: "".into(),
        name: String::new(),
        role: Role::Cashier,
        pin_hash: String::new(),
        left: true,
    }
}

/// The number under which wrong PINs are journalled. An unknown one may be a PIN or a swiped card, and is
/// not kept.
pub(crate) fn counted_as(employee: &EmployeeId, ctx: &Context<'_>) -> EmployeeId {
    match ctx.reference.employee(employee) {
        Some(known) => known.id,
        None => crate::attempts::placeholder((ctx.keyed_hash)(&format!("employee {employee}"))),
    }
}

/// Decides on a command with an approval, and records the approval before it.
pub(crate) fn carry_out(
    register: &Register,
    cashier: &Cashier,
    leave: Leave,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let approval = Event::Approved {
        by: leave.approver.employee.clone(),
        name: leave.approver.name.clone(),
        role: leave.approver.role,
        asked_by: cashier.employee.clone(),
        command: command.name().to_owned(),
        at: ctx.now,
        reason: leave.reason,
        lane: leave.lane,
    };
    let mut events = match training::takes(register, command) {
        true => vec![training::marked(approval)],
        false => vec![approval],
    };
    let who = Who {
        cashier,
        approver: Some(leave.approver),
    };
    events.extend(decide_as(register, &who, command, ctx)?);
    Ok(events)
}

/// The reason for an approval: that of the command itself, or a separate one.
pub(crate) fn why(command: &Command, reason: &str) -> Result<String, Refusal> {
    if matches!(command, Command::Approved { .. } | Command::SignIn { .. }) {
        return Err(Refusal::NotApprovable);
    }
    match command.reason().map(str::trim) {
        Some(own) if !own.is_empty() => Ok(bounded(own)),
        _ => reasoned(reason),
    }
}

/// A reason that is not empty.
pub(crate) fn reasoned(reason: &str) -> Result<String, Refusal> {
    match reason.trim() {
        "" => Err(Refusal::ReasonNeeded),
        reason => Ok(bounded(reason)),
    }
}
