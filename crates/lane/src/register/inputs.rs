//! What the register of a lane decides on: commands, and what others have to say to it.

use std::sync::Arc;

use api::CommandRequest;
use catalog::{EmployeeId, Role};
use sale::{
    ApprovalAsked, ApprovalOpen, Approver, CardAnswer, CardStored, Context, Event, Pin, Refusal,
    Register, Signing, Undecided, card_answered, card_charged, decide, events_of_refusal,
    events_of_wrong_pin, prove, settled, signing, vouch,
};

pub enum Input {
    Command(CommandRequest),
    /// Another lane may have taken the open sale over.
    Surrender,
    /// The store has found that a receipt of this lane is the second of its sale.
    Duplicate(sale::Duplicate),
    /// It has found that this lane charged a card for a sale that had been taken over.
    Stray(Box<sale::StrayCharge>),
    /// The card terminal says what became of the question with this number.
    Card {
        number: u64,
        answer: CardAnswer,
    },
    /// It says what became of a card that it had read while the acquirer could not be reached.
    Charged {
        stored: Box<CardStored>,
        answer: CardAnswer,
    },
    /// Something happened between the lane and its signing device.
    Signing(Signing),
    /// Somebody proves who they are, and that they have a role, for what is no business of the register.
    Prove {
        employee: EmployeeId,
        pin: Pin,
        least: Role,
    },
    /// Somebody at this lane approves what another one asks for.
    Vouch {
        asked: ApprovalAsked,
        employee: EmployeeId,
        pin: Pin,
    },
    /// Somebody approves what this lane asks for.
    Approved {
        open: Arc<ApprovalOpen>,
        by: ApprovedBy,
    },
}

/// How it is known who approves something.
pub enum ApprovedBy {
    /// They prove it at this lane.
    Here { employee: EmployeeId, pin: Pin },
    /// They proved it at the lane with this number.
    There {
        approver: Approver,
        lane_number: u32,
    },
}

impl Input {
    /// The id under which a caller may send it again.
    pub fn id(&self) -> Option<&String> {
        match self {
            Input::Command(request) => request.id.as_ref(),
            Input::Card { .. }
            | Input::Charged { .. }
            | Input::Signing(_)
            | Input::Surrender
            | Input::Duplicate(_)
            | Input::Stray(_)
            | Input::Prove { .. }
            | Input::Vouch { .. }
            | Input::Approved { .. } => None,
        }
    }

    pub fn decide(
        &self,
        register: &Register,
        context: &Context<'_>,
    ) -> Result<Vec<Event>, Undecided> {
        Ok(match self {
            Input::Command(request) => decide(register, &request.command, context)?,
            Input::Card { number, answer } => {
                settled(card_answered(register, *number, answer, context), context)?
            }
            Input::Charged { stored, answer } => card_charged(register, stored, answer, context)?,
            Input::Surrender => sale::surrender(register, context),
            Input::Duplicate(duplicate) => {
                settled(sale::void_duplicate(register, duplicate, context), context)?
            }
            Input::Stray(stray) => sale::reverse_stray(register, stray, context)?,
            Input::Signing(what) => signing(register, what.clone(), context.now),
            Input::Prove {
                employee,
                pin,
                least,
            } => {
                prove(register, employee, pin, *least, context)?;
                Vec::new()
            }
            Input::Vouch {
                asked,
                employee,
                pin,
            } => vouch(register, asked, employee, pin, context)?,
            Input::Approved { open, by } => match by {
                ApprovedBy::Here { employee, pin } => {
                    open.approve(register, employee, pin, context)?
                }
                ApprovedBy::There {
                    approver,
                    lane_number,
                } => open.vouched(register, approver, *lane_number, context)?,
            },
        })
    }

    /// What it leaves in the journal where it was refused.
    pub fn events_of_refusal(
        &self,
        register: &Register,
        refusal: &Refusal,
        context: &Context<'_>,
    ) -> Vec<Event> {
        match self {
            Input::Command(request) => {
                events_of_refusal(register, &request.command, refusal, context)
            }
            Input::Prove { employee, .. }
            | Input::Vouch { employee, .. }
            | Input::Approved {
                by: ApprovedBy::Here { employee, .. },
                ..
            } => events_of_wrong_pin(employee, refusal, context),
            Input::Card { .. }
            | Input::Charged { .. }
            | Input::Signing(_)
            | Input::Surrender
            | Input::Duplicate(_)
            | Input::Stray(_)
            | Input::Approved { .. } => Vec::new(),
        }
    }
}
