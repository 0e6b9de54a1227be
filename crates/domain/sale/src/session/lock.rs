//! Signing in, locking and unlocking the register, and manager access.
//!
//! A locked register refuses every command except signing in. Whoever unlocks it becomes the signed-in cashier
//! and continues the open sale.
//!
//! Manager access lets a manager or supervisor do office work at a cashier's register without signing the
//! cashier out. It never applies to a sale or to moving cash, where each exception needs its own approval.

use catalog::{Employee, EmployeeId, Role};
use model::{
    Approver, Command, DrawerCommand, Event, LockReason, Pin, Refusal, Register, SessionEvent,
    recovery_attempt_id,
};

use crate::session::employees::{active_cashier, authenticate};
use crate::{Context, Decision};

pub(crate) fn sign_in(
    register: &Register,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Decision {
    if !register.locked
        && let Some(cashier) = active_cashier(register, ctx)
    {
        return Err(Refusal::AlreadySignedIn {
            name: cashier.name.clone(),
        });
    }

    let found = authenticate(register, employee, pin, ctx)?;
    let at = ctx.now;
    let signed_in = SessionEvent::SignedIn {
        employee: found.employee.clone(),
        name: found.name,
        role: found.role,
        at,
    };

    let events = match &register.cashier {
        None => vec![signed_in],
        Some(cashier) if cashier.employee == found.employee && cashier.role == found.role => {
            let by = found.employee;
            vec![SessionEvent::Unlocked { by, at }]
        }
        Some(_) => vec![SessionEvent::SignedOut { at }, signed_in],
    };
    Ok(events.into_iter().map(Event::Session).collect())
}

/// Locks the register. Fails during a card payment, because the cashier has to see its outcome.
pub fn lock_register(register: &Register, reason: LockReason, ctx: &Context<'_>) -> Decision {
    if register.cashier.is_none() {
        return Err(Refusal::NotSignedIn);
    }
    if register.locked {
        return Err(Refusal::Locked);
    }
    if let Some(card) = &register.cards.in_flight
        && reason != LockReason::Shutdown
    {
        return Err(crate::payment::card::terminal_busy(card));
    }

    let at = ctx.now;
    Ok(vec![Event::Session(SessionEvent::Locked { reason, at })])
}

pub(crate) fn begin_manager_access(
    register: &Register,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Decision {
    let found = authenticate(register, employee, pin, ctx)?;
    if found.role < Role::Supervisor {
        return Err(Refusal::NotAllowed {
            needs: Role::Supervisor,
        });
    }

    Ok(vec![Event::Session(SessionEvent::ManagerAccessStarted {
        employee: found.employee,
        name: found.name,
        role: found.role,
        at: ctx.now,
    })])
}

/// Returns the manager who is responsible for a command, if manager access applies to it.
pub(crate) fn responsible_manager(
    register: &Register,
    command: &Command,
    ctx: &Context<'_>,
) -> Option<Approver> {
    let is_office_work = match command {
        Command::Drawer(
            DrawerCommand::PayOut { .. }
            | DrawerCommand::PayIn { .. }
            | DrawerCommand::CashDrop { .. },
        ) => false,
        Command::Drawer(DrawerCommand::MoveCash { from, to, .. }) => {
            ![*from, *to].contains(&model::CashPlace::Drawer)
        }
        command => matches!(command, Command::Drawer(_) | Command::Stock(_)),
    };
    if !is_office_work {
        return None;
    }

    let manager = register.manager.as_ref()?;
    let known = ctx.reference.employee(&manager.employee)?;
    (!known.left && known.role >= manager.role).then(|| Approver {
        employee: manager.employee.clone(),
        name: manager.name.clone(),
        role: manager.role,
    })
}

/// Records that a manager's PIN is about to be replaced with the store's recovery key. Wrong keys cause the
/// same delays as wrong PINs.
pub fn recover_pin(
    register: &Register,
    employee: &EmployeeId,
    is_code_correct: bool,
    ctx: &Context<'_>,
) -> Decision {
    let counter = recovery_attempt_id();
    let seconds = register.wrong_pins.remaining_wait_s(&counter, ctx.now);
    if seconds > 0 {
        return Err(Refusal::TooManyWrongNumbers { seconds });
    }
    if !is_code_correct {
        return Err(Refusal::WrongRecoveryCode);
    }

    let manager = ctx.reference.employee(employee);
    let manager = manager.filter(Employee::is_active_manager);
    let manager = manager.ok_or(Refusal::NotAllowed {
        needs: Role::Manager,
    })?;

    Ok(vec![Event::Session(SessionEvent::PinRecovered {
        employee: manager.id,
        name: manager.name,
        at: ctx.now,
    })])
}
