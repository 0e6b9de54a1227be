//! Training mode, implemented as a nested register that uses the same reference data.
//!
//! Commands are decided and applied as usual, but on a register that starts empty and is discarded when
//! training ends. Its events are journaled inside [`Event::Training`], so they do not affect rules, totals,
//! sequence numbers or stock, and a lane that crashes is still in training mode after it restarts. Signing in
//! or out, suspending sales and using the card terminal are refused, because they have effects outside the
//! register.

use catalog::{EmployeeId, Permission};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, decide_on_register};
use crate::people::Operator;
use crate::suspend::is_ticket;
use crate::{
    Command, Context, Event, LocalTime, PaymentMethod, Refusal, Register, Reservations,
    SignatureChain,
};

/// The state of a training session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Training {
    /// The employee who started the session.
    pub by: EmployeeId,
    pub since: LocalTime,
    pub register: Register,
}

impl Training {
    /// Creates a session with an empty register and the current cashier.
    pub(crate) fn new(by: &EmployeeId, since: LocalTime, real: &Register) -> Training {
        Training {
            by: by.clone(),
            since,
            register: Register {
                cashier: real.cashier.clone(),
                day: real.day.clone(),
                is_training: true,
                signatures: SignatureChain {
                    key: real.signatures.key.clone(),
                    ..SignatureChain::default()
                },
                ..Register::default()
            },
        }
    }
}

pub(crate) fn begin(register: &Register, operator: &Operator<'_>, ctx: &Context<'_>) -> Decision {
    operator.require(Permission::Training, ctx)?;
    if register.training.is_some() {
        return Err(Refusal::InTraining);
    }
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    Ok(vec![Event::TrainingStarted {
        by: operator.id(),
        at: ctx.now,
    }])
}

pub(crate) fn end(register: &Register, operator: &Operator<'_>, ctx: &Context<'_>) -> Decision {
    operator.require(Permission::Training, ctx)?;
    match register.training {
        Some(_) => Ok(vec![Event::TrainingEnded {
            by: operator.id(),
            at: ctx.now,
        }]),
        None => Err(Refusal::NotInTraining),
    }
}

/// Decides a command on the training register.
pub(crate) fn decide(
    training: &Training,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    if has_external_effects(command) {
        return Err(Refusal::InTraining);
    }
    let ctx = Context {
        terminal: None,
        in_training: true,
        reservations: Reservations::UNCONTENDED,
        ..*ctx
    };
    let events = decide_on_register(&training.register, operator, command, &ctx)?;
    Ok(events.into_iter().map(wrap).collect())
}

/// Wraps an event in [`Event::Training`].
pub(crate) fn wrap(event: Event) -> Event {
    Event::Training {
        event: Box::new(event),
    }
}

/// Whether a command applies to the training register.
pub(crate) fn applies_to(register: &Register, command: &Command) -> bool {
    let changes_mode = matches!(command, Command::BeginTraining | Command::EndTraining);
    register.training.is_some() && !changes_mode
}

fn has_external_effects(command: &Command) -> bool {
    match command {
        Command::SignOut
        | Command::Suspend
        | Command::SaveDocument { .. }
        | Command::Resume { .. }
        | Command::TakeOver { .. }
        | Command::CancelCard
        | Command::DeferCard { .. } => true,
        Command::Tender { with, .. } => matches!(with, PaymentMethod::Card { .. }),
        Command::Scan { code, .. } => is_ticket(code.trim()),
        _ => false,
    }
}
