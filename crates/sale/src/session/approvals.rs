//! Remote approval of commands.
//!
//! A command that needs approval is shown at the other lanes. The approver enters their employee number and
//! PIN at their own lane, which records [`model::SessionEvent::ApprovedRemotely`]. The approval, but never
//! the PIN, is sent to the requesting lane. That lane executes the command once. Any change to its register
//! in the meantime cancels the request. Requests are lost when the lane restarts.

use catalog::{EmployeeId, Language, Role};
use i18n::approval;
use model::{
    ApprovalRequest, Approver, Cashier, Command, CustomerCommand, DrawerCommand, Event,
    LineCommand, Pin, PricingCommand, Refusal, Register, ReturnCommand, SessionCommand,
    SessionEvent, StockCommand,
};

use crate::context::{Decision, finish_decision};
use crate::decide::decide_as;
use crate::session::employees;
use crate::session::employees::Operator;
use crate::{Context, DecideError, decide};

/// The requesting lane's state for an unanswered approval request.
#[derive(Clone, Debug)]
pub struct OpenApprovalRequest {
    pub request: ApprovalRequest,
    command: Command,
    /// The register's state when the request was made.
    before: Register,
}

impl OpenApprovalRequest {
    /// Creates an approval request. Fails unless the command needs approval and a higher role can give it.
    pub fn new(
        register: &Register,
        id: String,
        command: &Command,
        reason: &str,
        ctx: &Context<'_>,
    ) -> Result<OpenApprovalRequest, Refusal> {
        let cashier = employees::active_cashier(register, ctx).ok_or(Refusal::NotSignedIn)?;
        if register.training.is_some() {
            return Err(Refusal::InTraining);
        }
        let reason = crate::input::reject_card_data(
            &(command, reason),
            employees::approval_reason(command, reason),
        )?;
        let request = ApprovalRequest {
            id,
            lane_number: ctx.lane_number,
            lane_name: ctx.lane_name.to_owned(),
            cashier: cashier.employee.clone(),
            cashier_name: cashier.name.clone(),
            command: command.name().to_owned(),
            summary: match command {
                Command::Session(SessionCommand::AtRisk { command, .. }) => {
                    describe_risk(register, cashier, command, ctx)
                }
                _ => summary(register, command, ctx.reference.settings().language),
            },
            reason,
            required_role: required_role(register, command, ctx)?,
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
    let approver = employees::authenticate(register, employee, pin, ctx)?;
    if approver.role < request.required_role {
        return Err(Refusal::NotAllowed {
            needs: request.required_role,
        });
    }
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

/// Returns the lowest role that can approve a command that the cashier is not allowed to run.
fn required_role(
    register: &Register,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<Role, Refusal> {
    let cashier = register.cashier.as_ref().ok_or(Refusal::NotSignedIn)?;
    let try_with = |role: Option<Role>| {
        let approver = role.map(|role| Approver {
            employee: cashier.employee.clone(),
            name: cashier.name.clone(),
            role,
        });
        decide_as(register, &Operator { cashier, approver }, command, ctx)
    };
    if try_with(None).is_ok() {
        return Err(Refusal::NoApprovalNeeded);
    }
    match try_with(Some(Role::Supervisor)) {
        Ok(_) => Ok(Role::Supervisor),
        Err(_) => try_with(Some(Role::Manager)).map(|_| Role::Manager),
    }
}

/// Describes the risk that a manager is asked to accept. The description is based on why the command would
/// otherwise be refused.
fn describe_risk(
    register: &Register,
    cashier: &Cashier,
    command: &Command,
    ctx: &Context<'_>,
) -> String {
    let language = ctx.reference.settings().language;
    let operator = Operator {
        cashier,
        approver: None,
    };
    let refusal = decide_as(register, &operator, command, ctx).err();
    let refusal_text = refusal
        .map(|refusal| refusal.localize(language).0)
        .unwrap_or_default();
    let text = format!("{} {refusal_text}", summary(register, command, language));
    text.trim().trim_end_matches('.').to_owned()
}

/// Summarizes a command for the approver.
fn summary(register: &Register, command: &Command, language: Language) -> String {
    let line = |number: u32| register.cart.as_ref().and_then(|cart| cart.line(number));
    let item = |number: u32| line(number).map_or("", |line| line.description.as_str());
    match command {
        Command::Line(LineCommand::OverridePrice {
            line: number,
            unit_price,
            ..
        }) => {
            let price = line(*number).map(|line| line.unit_price.to_string());
            approval::Price {
                item: item(*number),
                old: language.format_decimal(&price.unwrap_or_default()),
                new: language.format_decimal(unit_price),
            }
            .localize(language)
        }
        Command::Line(LineCommand::SetQuantity { line, quantity, .. }) => {
            format!("{} × {quantity}", item(*line))
        }
        Command::Line(LineCommand::OverrideTax { line, tax, .. }) => {
            format!("{}: {tax}", item(*line))
        }
        Command::Line(LineCommand::VoidLine { line }) => item(*line).to_owned(),
        Command::Pricing(PricingCommand::Discount {
            line,
            percent,
            amount,
            ..
        }) => {
            let off = percent.as_ref().map(|percent| format!("-{percent}%"));
            let off = off.or_else(|| amount.as_ref().map(|amount| format!("-{amount}")));
            let off = off.unwrap_or_default();
            match line {
                Some(line) => format!("{}: {off}", item(*line)),
                None => off,
            }
        }
        Command::Drawer(DrawerCommand::CashDrop { amount, .. })
        | Command::Drawer(DrawerCommand::PayIn { amount, .. })
        | Command::Drawer(DrawerCommand::PayOut { amount, .. }) => amount.clone(),
        Command::Return(ReturnCommand::Return { receipt, line, .. }) => {
            format!("{receipt}, {line}")
        }
        Command::Return(ReturnCommand::VoidReceipt { receipt, .. }) => receipt.clone(),
        Command::Return(ReturnCommand::ReturnUnreceipted { code, .. })
        | Command::Stock(StockCommand::Stock { code, .. }) => code.clone(),
        Command::Customer(CustomerCommand::EditCustomer { customer, .. })
        | Command::Customer(CustomerCommand::EraseCustomer { customer, .. }) => {
            customer.to_string()
        }
        _ => String::new(),
    }
}
