//! Training mode: a separate register inside the register, with the same reference data.
//!
//! Commands are decided and applied as usual, but on a register that starts empty and ends with the training.
//! Its events are journalled inside [`Event::Training`], so they affect no rule, sum, number or stock, and a
//! lane that was killed is still in training when it restarts. Signing in or out, suspending sales and using
//! the card terminal are not possible, because they have effects outside the register.

use catalog::{EmployeeId, Permission};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, decide_here};
use crate::people::Who;
use crate::suspend::is_slip;
use crate::{
    Command, Context, Event, LocalTime, PayWith, Refusal, Register, Rights, SignatureChain,
};

/// A lane in training.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Training {
    /// Who started it.
    pub by: EmployeeId,
    pub since: LocalTime,
    pub register: Register,
}

impl Training {
    /// Starts empty, with the cashier who is signed in.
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

pub(crate) fn begin(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    who.may(Permission::Train, ctx)?;
    if register.training.is_some() {
        return Err(Refusal::InTraining);
    }
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    Ok(vec![Event::TrainingBegun {
        by: who.id(),
        at: ctx.now,
    }])
}

pub(crate) fn end(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    who.may(Permission::Train, ctx)?;
    match register.training {
        Some(_) => Ok(vec![Event::TrainingEnded {
            by: who.id(),
            at: ctx.now,
        }]),
        None => Err(Refusal::NotInTraining),
    }
}

/// Decides a command on the training's register.
pub(crate) fn decide(
    training: &Training,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    if reaches_beyond(command) {
        return Err(Refusal::InTraining);
    }
    let ctx = Context {
        terminal: None,
        in_training: true,
        rights: Rights::SOLE,
        ..*ctx
    };
    let events = decide_here(&training.register, who, command, &ctx)?;
    Ok(events.into_iter().map(marked).collect())
}

/// Wraps an event of the training.
pub(crate) fn marked(event: Event) -> Event {
    Event::Training {
        event: Box::new(event),
    }
}

/// Whether a command is for the training's register.
pub(crate) fn takes(register: &Register, command: &Command) -> bool {
    let about_it = matches!(command, Command::BeginTraining | Command::EndTraining);
    register.training.is_some() && !about_it
}

fn reaches_beyond(command: &Command) -> bool {
    match command {
        Command::SignOut
        | Command::Suspend
        | Command::Keep { .. }
        | Command::Resume { .. }
        | Command::TakeOver { .. }
        | Command::CancelCard
        | Command::LeaveCard { .. } => true,
        Command::Tender { with, .. } => matches!(with, PayWith::Card { .. }),
        Command::Scan { code, .. } => is_slip(code.trim()),
        _ => false,
    }
}
