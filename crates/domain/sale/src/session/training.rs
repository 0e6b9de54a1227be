//! Training mode, implemented as a nested register that uses the same reference data.
//!
//! Commands are decided and applied as usual, but on a register that starts empty and is discarded when
//! training ends. Its events are journaled inside [`model::TrainingEvent::Training`], so they do not affect
//! rules, totals, sequence numbers or stock. A lane that crashes is still in training mode after it restarts.
//! Signing in or out, suspending sales and using the card terminal are refused, because they have effects
//! outside the register.

use catalog::Permission;
use model::{
    CartCommand, Command, Event, ItemCommand, Refusal, Register, SessionCommand, TenderCommand,
    TenderLocation, TrainingEvent, is_suspend_ticket,
};

use crate::session::employees::Operator;
use crate::{Context, Decision};

pub(crate) fn begin(register: &Register, operator: &Operator<'_>, ctx: &Context<'_>) -> Decision {
    operator.require(Permission::Training, ctx)?;
    if register.training.is_some() {
        return Err(Refusal::InTraining);
    }
    if register.has_sale() {
        return Err(Refusal::SaleOpen);
    }

    let mut events = Vec::from_iter(crate::cart::open::void_empty_sale(register, ctx));
    events.push(Event::Training(TrainingEvent::TrainingStarted {
        by: operator.id(),
        at: ctx.now,
    }));
    Ok(events)
}

pub(crate) fn end(register: &Register, operator: &Operator<'_>, ctx: &Context<'_>) -> Decision {
    operator.require(Permission::Training, ctx)?;
    match register.training {
        Some(_) => Ok(vec![Event::Training(TrainingEvent::TrainingEnded {
            by: operator.id(),
            at: ctx.now,
        })]),
        None => Err(Refusal::NotInTraining),
    }
}

/// Wraps an event in [`model::TrainingEvent::Training`].
pub(crate) fn wrap(event: Event) -> Event {
    Event::Training(TrainingEvent::Training {
        event: Box::new(event),
    })
}

/// Whether a command applies to the training register.
pub(crate) fn applies_to(register: &Register, command: &Command) -> bool {
    let changes_mode = matches!(
        command,
        Command::Session(SessionCommand::BeginTraining | SessionCommand::EndTraining)
    );
    register.training.is_some() && !changes_mode
}

pub(crate) fn has_external_effects(command: &Command) -> bool {
    match command {
        Command::Session(SessionCommand::SignOut)
        | Command::Drawer(model::DrawerCommand::CorrectTender { .. })
        | Command::Cart(
            CartCommand::Suspend
            | CartCommand::SaveDocument { .. }
            | CartCommand::Resume { .. }
            | CartCommand::TakeOver { .. },
        )
        | Command::Tender(TenderCommand::CancelCard | TenderCommand::DeferCard { .. }) => true,
        Command::Tender(TenderCommand::Tender { with, .. }) => {
            with.kind().properties().location == TenderLocation::Terminal
        }
        Command::Item(ItemCommand::Scan { code, .. }) => is_suspend_ticket(code.trim()),
        _ => false,
    }
}
