//! The inputs to a lane's register. An input is either a command or a notification from a device, a peer or
//! the store.

use std::sync::Arc;

use api::CommandRequest;
use catalog::{EmployeeId, Role};
use model::{ApprovalRequest, Approver, CardResponse, Event, Pin, Refusal, Register};
use peripherals::CardTerminal;
use sale::{
    Context, DecideError, OpenApprovalRequest, approve_remotely, decide, finish_decision,
    handle_card_response, refusal_events, verify_role, wrong_pin_events,
};

pub enum Input {
    Command(CommandRequest),
    /// Asks for the result of an earlier command, without executing anything.
    Lookup {
        id: String,
    },
    /// Another lane may have taken over the open sale.
    Surrender,
    /// Another lane has continued a sale that is on hold.
    SurrenderTicket(model::ObsoleteTicket),
    /// The store found that one of this lane's receipts duplicates an earlier receipt for the same sale.
    Duplicate(model::DuplicateReceipt),
    /// The store found that this lane charged a card for a sale that had been taken over.
    StrayCharge(Box<model::StrayCharge>),
    /// The provider's id for the payment with this number.
    CardIntent {
        number: u64,
        intent: String,
    },
    /// The card terminal's response to the request with this number.
    Card {
        number: u64,
        answer: CardResponse,
    },
    /// The losses from offline card payments that are still to be posted.
    WriteOffs(Vec<model::CardWriteOff>),
    /// The amounts to take back from gift cards, in minor units.
    Reclaims(Vec<(model::BearerCode, i64)>),
    /// The differences that counts of the safe have found, and that are still to be posted.
    SafeAdjustments(Vec<model::SafeAdjustment>),
    /// The balances of erased customers that are still to be written off.
    ErasedBalances(model::ErasedBalances),
    /// Replaces or removes the card terminal. This journals nothing.
    AttachTerminal(Option<Arc<dyn CardTerminal>>),
    /// Authenticates an employee and checks their role, for an action outside the register.
    Authenticate {
        employee: EmployeeId,
        pin: Pin,
        min_role: Role,
    },
    /// An employee at this lane approves another lane's request.
    ApproveRemotely {
        asked: Box<ApprovalRequest>,
        employee: EmployeeId,
        pin: Pin,
    },
    /// An employee at this lane declines a request from any lane.
    Decline {
        asked: Box<ApprovalRequest>,
        employee: EmployeeId,
        pin: Pin,
    },
    /// The register has been idle for too long.
    Lock(model::LockReason),
    /// Someone has entered a recovery key to replace a manager's PIN.
    RecoverPin {
        employee: EmployeeId,
        is_code_correct: bool,
    },
    /// An employee approves this lane's request.
    Approved {
        open: Arc<OpenApprovalRequest>,
        by: ApprovedBy,
    },
}

/// How an approver was authenticated.
pub enum ApprovedBy {
    /// The approver enters their PIN at this lane.
    Local { employee: EmployeeId, pin: Pin },
    /// The approver was authenticated at the lane with this number.
    Remote {
        approver: Approver,
        lane_number: u32,
    },
}

impl Input {
    /// Returns the idempotency key, which lets a caller resend the input safely.
    pub fn id(&self) -> Option<&String> {
        match self {
            Input::Command(request) => request.id.as_ref(),
            Input::Lookup { id } => Some(id),
            Input::Card { .. }
            | Input::WriteOffs(_)
            | Input::SafeAdjustments(_)
            | Input::ErasedBalances(_)
            | Input::Reclaims(_)
            | Input::CardIntent { .. }
            | Input::AttachTerminal(_)
            | Input::Surrender
            | Input::SurrenderTicket(_)
            | Input::Duplicate(_)
            | Input::StrayCharge(_)
            | Input::Authenticate { .. }
            | Input::ApproveRemotely { .. }
            | Input::Decline { .. }
            | Input::Lock(_)
            | Input::RecoverPin { .. }
            | Input::Approved { .. } => None,
        }
    }

    /// Returns whether the input may wait seconds for the store.
    pub fn awaits_store(&self) -> bool {
        match self {
            Input::Command(request) => request.command.awaits_store(),
            Input::Approved { open, .. } => open.command().awaits_store(),
            // An offline approval needs a reservation, and is reversed without one.
            Input::Card { .. } => true,
            _ => false,
        }
    }

    pub fn decide(
        &self,
        register: &Register,
        context: &Context<'_>,
    ) -> Result<Vec<Event>, DecideError> {
        Ok(match self {
            Input::Command(request) => decide(register, &request.command, context)?,
            // A command that was executed is answered from the response cache instead.
            Input::Lookup { .. } => return Err(Refusal::NotExecuted.into()),
            Input::CardIntent { number, intent } => {
                sale::record_card_intent(register, *number, intent, context)?
            }
            Input::Card { number, answer } => finish_decision(
                handle_card_response(register, *number, answer, context),
                context,
            )?,
            Input::WriteOffs(due) => (due.iter())
                .map(|one| sale::write_off_card(register, one, context))
                .collect(),
            Input::SafeAdjustments(due) => (due.iter())
                .map(|one| sale::adjust_safe(*one, context))
                .collect(),
            Input::ErasedBalances(due) => vec![sale::write_off_balances(register, *due, context)],
            Input::Reclaims(due) => (due.iter())
                .map(|(number, minor)| sale::reclaim_gift_card(register, number, *minor, context))
                .collect(),
            Input::AttachTerminal(_) => Vec::new(),
            Input::Surrender => sale::surrender_sale(register, context),
            Input::SurrenderTicket(ticket) => sale::surrender_ticket(register, ticket, context)?,
            Input::Duplicate(duplicate) => {
                finish_decision(sale::void_duplicate(register, duplicate, context), context)?
            }
            Input::StrayCharge(stray) => sale::reverse_stray_charge(register, stray, context)?,
            Input::Authenticate {
                employee,
                pin,
                min_role,
            } => {
                verify_role(register, employee, pin, *min_role, context)?;
                Vec::new()
            }
            Input::ApproveRemotely {
                asked,
                employee,
                pin,
            } => approve_remotely(register, asked, employee, pin, context)?,
            Input::Decline {
                asked,
                employee,
                pin,
            } => sale::decline_request(register, asked, employee, pin, context)?,
            Input::Lock(reason) => sale::lock_register(register, *reason, context)?,
            Input::RecoverPin {
                employee,
                is_code_correct,
            } => sale::recover_pin(register, employee, *is_code_correct, context)?,
            Input::Approved { open, by } => match by {
                ApprovedBy::Local { employee, pin } => {
                    open.approve(register, employee, pin, context)?
                }
                ApprovedBy::Remote {
                    approver,
                    lane_number,
                } => open.apply_remote_approval(register, approver, *lane_number, context)?,
            },
        })
    }

    /// Returns the events to journal when the input is refused.
    pub fn events_of_refusal(
        &self,
        register: &Register,
        refusal: &Refusal,
        context: &Context<'_>,
    ) -> Vec<Event> {
        match self {
            Input::Command(request) => refusal_events(register, &request.command, refusal, context),
            Input::Authenticate { employee, .. }
            | Input::ApproveRemotely { employee, .. }
            | Input::Decline { employee, .. }
            | Input::Approved {
                by: ApprovedBy::Local { employee, .. },
                ..
            } => wrong_pin_events(register, employee, refusal, context),
            Input::RecoverPin { .. } if *refusal == Refusal::WrongRecoveryCode => {
                vec![Event::Session(model::SessionEvent::SignInFailed {
                    employee: model::recovery_attempt_id(),
                    at: context.now,
                })]
            }
            Input::Card { .. }
            | Input::WriteOffs(_)
            | Input::SafeAdjustments(_)
            | Input::ErasedBalances(_)
            | Input::Reclaims(_)
            | Input::CardIntent { .. }
            | Input::AttachTerminal(_)
            | Input::Surrender
            | Input::SurrenderTicket(_)
            | Input::Duplicate(_)
            | Input::StrayCharge(_)
            | Input::Lookup { .. }
            | Input::Lock(_)
            | Input::RecoverPin { .. }
            | Input::Approved { .. } => Vec::new(),
        }
    }
}
