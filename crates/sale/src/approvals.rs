//! Approval from another lane.
//!
//! A command that needs approval is shown at the other lanes. The person who approves it signs with number and
//! PIN at their own lane, which records it ([`Event::Vouched`]). The approval, never the PIN, goes to the lane
//! that asked. There the command is carried out once, and only if the register has not changed since: anything
//! else that happens there withdraws the request. Requests do not survive the lane's process.

use catalog::{EmployeeId, Language, Role};
use i18n::approval;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, decide_as};
use crate::needs::settled;
use crate::people::{self, Approver, Who};
use crate::{Cashier, Command, Context, Event, LocalTime, Pin, Refusal, Register, Undecided};

/// A request for approval, as other lanes show it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApprovalAsked {
    /// Never used for another request.
    pub id: String,
    pub lane_number: u32,
    pub lane_name: String,
    pub cashier: EmployeeId,
    pub cashier_name: String,
    /// The command's name, such as `override-price`.
    pub command: String,
    /// What it is about, such as `Milk 1 l: 1.99 → 1.50`; empty if the name says enough.
    pub about: String,
    pub reason: String,
    /// The lowest role that can approve it.
    pub needs: Role,
    pub at: LocalTime,
}

/// A request as the asking lane remembers it.
#[derive(Clone, Debug)]
pub struct ApprovalOpen {
    pub asked: ApprovalAsked,
    command: Command,
    /// The register when it was asked.
    before: Register,
}

impl ApprovalOpen {
    /// Requests approval for a command that the cashier may not carry out alone and that someone else can
    /// approve.
    pub fn ask(
        register: &Register,
        id: String,
        command: &Command,
        reason: &str,
        ctx: &Context<'_>,
    ) -> Result<ApprovalOpen, Refusal> {
        let cashier = people::at_work(register, ctx).ok_or(Refusal::NotSignedIn)?;
        if register.training.is_some() {
            return Err(Refusal::InTraining);
        }
        let reason =
            crate::decide::without_card_data(&(command, reason), people::why(command, reason))?;
        let asked = ApprovalAsked {
            id,
            lane_number: ctx.lane_number,
            lane_name: ctx.lane_name.to_owned(),
            cashier: cashier.employee.clone(),
            cashier_name: cashier.name.clone(),
            command: command.name().to_owned(),
            about: match command {
                Command::AtRisk { command, .. } => risk_of(register, cashier, command, ctx),
                _ => about(register, command, ctx.reference.settings().language),
            },
            reason,
            needs: least_role(register, command, ctx)?,
            at: ctx.now,
        };
        Ok(ApprovalOpen {
            asked,
            command: command.clone(),
            before: register.clone(),
        })
    }

    /// Whether the register has not changed since the request. Wrong PINs do not count.
    pub fn holds(&self, register: &Register) -> bool {
        let before = Register {
            wrong_pins: register.wrong_pins.clone(),
            ..self.before.clone()
        };
        before == *register
    }

    /// Carries out the command with the approval of someone who enters their PIN at this register.
    pub fn approve(
        &self,
        register: &Register,
        employee: &EmployeeId,
        pin: &Pin,
        ctx: &Context<'_>,
    ) -> Result<Vec<Event>, Undecided> {
        let approver = people::proved(register, employee, pin, ctx)?;
        settled(self.carry_out(register, &approver, None, ctx), ctx)
    }

    /// Carries out the command with an approval from another lane.
    pub fn vouched(
        &self,
        register: &Register,
        approver: &Approver,
        lane_number: u32,
        ctx: &Context<'_>,
    ) -> Result<Vec<Event>, Undecided> {
        let decision = self.carry_out(register, approver, Some(lane_number), ctx);
        settled(decision, ctx)
    }

    fn carry_out(
        &self,
        register: &Register,
        approver: &Approver,
        lane: Option<u32>,
        ctx: &Context<'_>,
    ) -> Decision {
        if !self.holds(register) {
            return Err(Refusal::ApprovalGone);
        }
        let cashier = people::at_work(register, ctx).ok_or(Refusal::NotSignedIn)?;
        let leave = people::Leave {
            approver: approver.clone(),
            lane,
            reason: self.asked.reason.clone(),
        };
        people::carry_out(register, cashier, leave, &self.command, ctx)
    }
}

/// Records at this register that someone approves the request of another lane.
pub fn vouch(
    register: &Register,
    asked: &ApprovalAsked,
    employee: &EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Decision {
    let approver = people::proved(register, employee, pin, ctx)?;
    if approver.role < asked.needs {
        return Err(Refusal::NotAllowed { needs: asked.needs });
    }
    Ok(vec![Event::Vouched {
        by: approver.employee,
        name: approver.name,
        role: approver.role,
        lane: asked.lane_number,
        asked_by: asked.cashier.clone(),
        command: asked.command.clone(),
        reason: asked.reason.clone(),
        at: ctx.now,
    }])
}

/// The lowest role that can approve a command that the cashier may not carry out alone.
fn least_role(register: &Register, command: &Command, ctx: &Context<'_>) -> Result<Role, Refusal> {
    let cashier = register.cashier.as_ref().ok_or(Refusal::NotSignedIn)?;
    let try_with = |role: Option<Role>| {
        let approver = role.map(|role| Approver {
            employee: cashier.employee.clone(),
            name: cashier.name.clone(),
            role,
        });
        decide_as(register, &Who { cashier, approver }, command, ctx)
    };
    if try_with(None).is_ok() {
        return Err(Refusal::NoApprovalNeeded);
    }
    match try_with(Some(Role::Supervisor)) {
        Ok(_) => Ok(Role::Supervisor),
        Err(_) => try_with(Some(Role::Manager)).map(|_| Role::Manager),
    }
}

/// What a manager would risk: the words with which the command is refused without them.
fn risk_of(register: &Register, cashier: &Cashier, command: &Command, ctx: &Context<'_>) -> String {
    let language = ctx.reference.settings().language;
    let who = Who {
        cashier,
        approver: None,
    };
    let refusal = decide_as(register, &who, command, ctx).err();
    let why = refusal
        .map(|refusal| refusal.said(language).0)
        .unwrap_or_default();
    let words = format!("{} {why}", about(register, command, language));
    words.trim().trim_end_matches('.').to_owned()
}

/// What a command is about.
fn about(register: &Register, command: &Command, language: Language) -> String {
    let line = |number: u32| register.cart.as_ref().and_then(|cart| cart.line(number));
    let item = |number: u32| line(number).map_or("", |line| line.description.as_str());
    match command {
        Command::OverridePrice {
            line: number,
            unit_price,
            ..
        } => {
            let price = line(*number).map(|line| line.unit_price.to_string());
            approval::Price {
                item: item(*number),
                old: language.decimal(&price.unwrap_or_default()),
                new: language.decimal(unit_price),
            }
            .said(language)
        }
        Command::SetQuantity { line, quantity, .. } => format!("{} × {quantity}", item(*line)),
        Command::OverrideTax { line, tax, .. } => format!("{}: {tax}", item(*line)),
        Command::VoidLine { line } => item(*line).to_owned(),
        Command::Discount {
            line,
            percent,
            amount,
            ..
        } => {
            let off = percent.as_ref().map(|percent| format!("-{percent}%"));
            let off = off.or_else(|| amount.as_ref().map(|amount| format!("-{amount}")));
            let off = off.unwrap_or_default();
            match line {
                Some(line) => format!("{}: {off}", item(*line)),
                None => off,
            }
        }
        Command::Drop { amount, .. }
        | Command::PayIn { amount, .. }
        | Command::PayOut { amount, .. } => amount.clone(),
        Command::Return { receipt, line, .. } => format!("{receipt}, {line}"),
        Command::VoidReceipt { receipt, .. } => receipt.clone(),
        Command::ReturnUnreceipted { code, .. } | Command::Stock { code, .. } => code.clone(),
        Command::EditCustomer { customer, .. } | Command::EraseCustomer { customer, .. } => {
            customer.to_string()
        }
        _ => String::new(),
    }
}
