//! Remote approval of commands.
//!
//! A command that needs approval is shown at the other lanes. The approver enters their employee number and
//! PIN at their own lane, which records [`model::SessionEvent::ApprovedRemotely`]. The approval, but never
//! the PIN, is sent to the requesting lane. That lane executes the command once. Any change to its register
//! in the meantime withdraws the request. An approver can also decline it. Requests are lost when the lane
//! restarts.

use catalog::{EmployeeId, Role};
use model::{
    ApprovalRequest, Approver, Cashier, Command, Event, Pin, Refusal, Register, SessionCommand,
    SessionEvent,
};

use crate::decide::decide_as;
use crate::session::employees::Operator;
use crate::session::{employees, summary};
use crate::{Context, DecideError, Decision, Result, decide, finish_decision};

/// The requesting lane's state for an unanswered approval request.
#[derive(Clone, Debug)]
pub struct OpenApprovalRequest {
    pub request: ApprovalRequest,
    command: Command,
    /// The register's state when the request was made.
    before: Register,
}

impl OpenApprovalRequest {
    /// Returns the command that an approval executes.
    pub fn command(&self) -> &Command {
        &self.command
    }

    /// Creates an approval request. Fails unless the command needs approval and a higher role can give it.
    pub fn new(
        register: &Register,
        id: String,
        command: &Command,
        reason: &str,
        ctx: &Context<'_>,
    ) -> Result<OpenApprovalRequest> {
        let cashier = employees::active_cashier(register, ctx).ok_or(Refusal::NotSignedIn)?;
        if register.locked {
            return Err(Refusal::Locked);
        }

        let reason = crate::input::reject_card_data(
            &(command, reason),
            employees::approval_reason(command, reason, ctx),
        )?;

        let (required_role, events) = dry_run(register, cashier, command, ctx)?;
        let summary = summary::summarize(register, command, &events, ctx);
        let mut summary = summary.ok_or(Refusal::NotApprovable)?;
        if let Command::Session(SessionCommand::AtRisk { command, .. }) = command {
            // The risk is the reason that the command would otherwise be refused.
            let operator = Operator::alone(cashier);
            if let Err(refusal) = decide_as(register, &operator, command, ctx) {
                summary.details = refusal.localize(ctx.locale()).0;
            }
        }

        let request = ApprovalRequest {
            id,
            lane_number: ctx.lane_number,
            lane_name: ctx.lane_name.to_owned(),
            cashier: cashier.employee.clone(),
            cashier_name: cashier.name.clone(),
            command: command.name().to_owned(),
            summary,
            reason,
            required_role,
            at: ctx.now,
        };
        Ok(OpenApprovalRequest {
            request,
            command: command.clone(),
            before: register.clone(),
        })
    }

    /// Whether the register is unchanged since the request was made, ignoring failed PIN attempts.
    pub fn is_valid_for(&self, register: &Register) -> bool {
        let before = Register {
            wrong_pins: register.wrong_pins.clone(),
            ..self.before.clone()
        };
        before == *register
    }

    /// Executes the command after an approver enters their PIN at this register.
    pub fn approve(
        &self,
        register: &Register,
        employee: &EmployeeId,
        pin: &Pin,
        ctx: &Context<'_>,
    ) -> Result<Vec<Event>, DecideError> {
        let approver = employees::authenticate(register, employee, pin, ctx)?;
        finish_decision(self.execute(register, &approver, None, ctx), ctx)
    }

    /// Executes the command with an approval from another lane.
    pub fn apply_remote_approval(
        &self,
        register: &Register,
        approver: &Approver,
        lane_number: u32,
        ctx: &Context<'_>,
    ) -> Result<Vec<Event>, DecideError> {
        let decision = self.execute(register, approver, Some(lane_number), ctx);
        finish_decision(decision, ctx)
    }

    fn execute(
        &self,
        register: &Register,
        approver: &Approver,
        lane: Option<u32>,
        ctx: &Context<'_>,
    ) -> Decision {
        if !self.is_valid_for(register) {
            return Err(Refusal::ApprovalWithdrawn);
        }

        let cashier = employees::active_cashier(register, ctx).ok_or(Refusal::NotSignedIn)?;
        let approval = decide::CommandApproval {
            approver: approver.clone(),
            lane,
            reason: self.request.reason.clone(),
        };
        decide::execute_approved(register, cashier, approval, &self.command, ctx)
    }
}

/// Records that someone at this register approved another lane's request.
pub fn approve_remotely(
    register: &Register,
    request: &ApprovalRequest,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Decision {
    let approver = authenticate_approver(register, request, employee, pin, ctx)?;

    Ok(vec![Event::Session(SessionEvent::ApprovedRemotely {
        by: approver.employee,
        name: approver.name,
        role: approver.role,
        lane: request.lane_number,
        requested_by: request.cashier.clone(),
        command: request.command.clone(),
        reason: request.reason.clone(),
        at: ctx.now,
    })])
}

/// Returns the lowest role that can approve a command that the cashier is not allowed to run, and the events
/// that the approved command would produce.
fn dry_run(
    register: &Register,
    cashier: &Cashier,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<(Role, Vec<Event>)> {
    let alone = Operator::alone(cashier);
    if decide_as(register, &alone, command, ctx).is_ok() {
        return Err(Refusal::NoApprovalNeeded);
    }

    let approved_by = |role| {
        let operator = Operator::assuming_approval(cashier, role);
        decide_as(register, &operator, command, ctx).map(|events| (role, events))
    };
    approved_by(Role::Supervisor).or_else(|_| approved_by(Role::Manager))
}

/// Records that someone at this register declined a request from any lane.
pub fn decline_request(
    register: &Register,
    request: &ApprovalRequest,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Decision {
    let approver = authenticate_approver(register, request, employee, pin, ctx)?;

    Ok(vec![Event::Session(SessionEvent::ApprovalDeclined {
        by: approver.employee,
        name: approver.name,
        role: approver.role,
        lane: request.lane_number,
        requested_by: request.cashier.clone(),
        command: request.command.clone(),
        at: ctx.now,
    })])
}

fn authenticate_approver(
    register: &Register,
    request: &ApprovalRequest,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Result<Approver> {
    let approver = employees::authenticate(register, employee, pin, ctx)?;
    if approver.role < request.required_role {
        return Err(Refusal::NotAllowed {
            needs: request.required_role,
        });
    }
    Ok(approver)
}
