//! Authorization: roles, approvals, reasons.

use catalog::{Employee, EmployeeId, Permission, RecordId, Role, RoleLimits};
use model::{
    Approver, Cashier, Command, OverrideReason, Pin, Refusal, Register, placeholder_employee_id,
    truncate_text,
};
use money::Money;

use crate::{Context, Decider, Result};

/// The employees responsible for a command: the cashier and the approver, if any.
pub(crate) struct Operator<'a> {
    pub cashier: &'a Cashier,
    pub approver: Option<Approver>,
}

impl Operator<'_> {
    /// Returns a cashier who has no approval.
    pub fn alone(cashier: &Cashier) -> Operator<'_> {
        Operator {
            cashier,
            approver: None,
        }
    }

    /// Returns an operator for a dry run, in which someone with this role has approved the command.
    pub fn assuming_approval(cashier: &Cashier, role: Role) -> Operator<'_> {
        let approver = Some(Approver {
            employee: cashier.employee.clone(),
            name: cashier.name.clone(),
            role,
        });
        Operator { cashier, approver }
    }

    pub fn role(&self) -> Role {
        let approver = self.approver.as_ref().map(|approver| approver.role);
        approver.map_or(self.cashier.role, |role| role.max(self.cashier.role))
    }

    /// Returns the id of the approver if there is one, and of the cashier otherwise.
    pub fn id(&self) -> EmployeeId {
        match &self.approver {
            Some(approver) => approver.employee.clone(),
            None => self.cashier.employee.clone(),
        }
    }

    /// Validates the reason for an override and attributes it to the responsible employee.
    pub fn override_reason(&self, reason: &str) -> Result<OverrideReason> {
        Ok(OverrideReason {
            by: self.id(),
            reason: require_reason(reason)?,
        })
    }

    /// Refuses an action that neither the cashier nor the approver is permitted to perform.
    pub fn require(&self, action: Permission, ctx: &Context<'_>) -> Result {
        let needs = ctx.settings().required_role(action);
        if self.role() >= needs {
            Ok(())
        } else {
            Err(Refusal::NotAllowed { needs })
        }
    }
}

impl Decider<'_> {
    /// Refuses an amount that exceeds the limit for the responsible employee's role.
    pub fn check_limit(
        &self,
        amount: Money,
        limit: impl FnOnce(&RoleLimits) -> Option<u32>,
    ) -> Result {
        let settings = self.settings();
        let limit = settings
            .role_limits
            .get(&self.operator.role())
            .and_then(limit);
        match limit.map(i64::from) {
            Some(most) if amount.minor() > most => Err(Refusal::RoleLimit {
                most: Money::from_minor(most, amount.currency()),
            }),
            _ => Ok(()),
        }
    }
}

/// Returns the signed-in cashier. A cashier who has left the store or lost their role may only finish an open
/// sale or training session.
pub(crate) fn active_cashier<'a>(register: &'a Register, ctx: &Context<'_>) -> Option<&'a Cashier> {
    let cashier = register.cashier.as_ref()?;
    let is_busy = register.cart.is_some() || register.training.is_some();
    let has_left = || {
        let known = ctx.reference.employee(&cashier.employee);
        known.is_some_and(|known| known.left || known.role < cashier.role)
    };
    (is_busy || !has_left()).then_some(cashier)
}

/// Verifies an employee's PIN and checks that they have at least the given role.
pub fn verify_role(
    register: &Register,
    employee: &EmployeeId,
    pin: &Pin,
    min_role: Role,
    ctx: &Context<'_>,
) -> Result {
    if authenticate(register, employee, pin, ctx)?.role >= min_role {
        Ok(())
    } else {
        Err(Refusal::NotAllowed { needs: min_role })
    }
}

/// Authenticates an employee by number and PIN, or by badge. All commands authenticate through this function.
pub(crate) fn authenticate(
    register: &Register,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Result<Approver> {
    let found = if pin.is_badge() {
        // A badge cannot be guessed, so it works even while its holder's PIN is rate-limited.
        let holder = ctx.reference.badge_holder(&pin.0);
        holder.filter(|holder| {
            employee.0.is_empty() || holder.id == *employee || holder.id.number() == employee.0
        })
    } else {
        let candidates = ctx.reference.employees_with_number(&employee.0);
        let counters = attempt_counters(register, employee, &candidates, ctx)?;

        // Check the PIN even for an unknown employee, so that timing does not reveal which numbers exist.
        if candidates.is_empty() {
            (ctx.pin_matches)(&dummy_employee(), pin);
        }
        let mut tried = candidates
            .into_iter()
            .filter(|one| counters.contains(&one.id));
        tried.find(|one| (ctx.pin_matches)(one, pin))
    };

    let found = found.filter(|found| !found.left).ok_or(Refusal::WrongPin)?;
    Ok(Approver {
        employee: found.id,
        name: found.name,
        role: found.role,
    })
}

fn dummy_employee() -> Employee {
    Employee {
        id: "".into(),
        name: String::new(),
        role: Role::Cashier,
        pin_hash: String::new(),
        left: true,
    }
}

/// Returns the ids under which a wrong PIN for a number is journaled, or refuses the attempt while all of them have
/// to wait. Each of the `candidates` has a counter of their own, so none can reset another's by signing in.
///
/// An unknown number is replaced with a placeholder, because it could be a PIN or card data entered in the wrong field.
pub(crate) fn attempt_counters(
    register: &Register,
    number: &EmployeeId,
    candidates: &[Employee],
    ctx: &Context<'_>,
) -> Result<Vec<EmployeeId>> {
    let mut counters = Vec::from_iter(candidates.iter().map(|one| one.id.clone()));
    if counters.is_empty() {
        let former = ctx
            .reference
            .employee(&ctx.reference.employee_id(&number.0));
        let placeholder =
            || placeholder_employee_id((ctx.keyed_hash)(&format!("employee {number}")));
        counters.push(former.map_or_else(placeholder, |one| one.id));
    }

    let wait_s = |id: &EmployeeId| register.wrong_pins.remaining_wait_s(id, ctx.now);
    if let Some(seconds @ 1..) = counters.iter().map(wait_s).min() {
        return Err(Refusal::TooManyWrongPins { seconds });
    }
    counters.retain(|id| wait_s(id) == 0);
    Ok(counters)
}

/// Returns the reason for an approval: the command's own reason if it has one, and `reason` otherwise.
pub(crate) fn approval_reason(
    command: &Command,
    reason: &str,
    ctx: &Context<'_>,
) -> Result<String> {
    if !crate::session::summary::is_approvable(command) {
        return Err(Refusal::NotApprovable);
    }
    let own = command.reason().filter(|own| !own.trim().is_empty());
    let reason = own.unwrap_or(reason);
    require_reason(&crate::operations::customers::withhold_details(
        command, reason, ctx,
    ))
}

/// Trims and truncates a reason, and refuses an empty one.
pub(crate) fn require_reason(reason: &str) -> Result<String> {
    match reason.trim() {
        "" => Err(Refusal::ReasonNeeded),
        reason => Ok(truncate_text(reason)),
    }
}
