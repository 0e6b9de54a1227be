//! The state of the screens that ask for a PIN: sign-in, manager access and approvals. This module does not
//! depend on egui.

use api::{EmployeeSummary, RequestId};
use catalog::Role;
use model::{ApprovalRequest, Command, ReturnCommand};

use crate::commands::Action;
use crate::panel::Panel;
use crate::state::Model;

/// The reason that a panel asks for a PIN.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PinPrompt {
    /// An action needs a higher role. It runs again after the PIN, with the text that was typed before it.
    Manager {
        role: Role,
        action: Action,
        typed: String,
    },
    /// The cashier's [`PendingApproval`].
    OwnApproval,
    /// A request that this window did not make.
    OtherApproval(Box<ApprovalRequest>),
}

/// A command that is waiting for approval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingApproval {
    pub command: Command,
    pub reason: String,
    /// The query that makes the request, until the lane has answered it.
    pub ticket: Option<RequestId>,
    /// The lane's description of the request, or `None` until it has arrived.
    pub request: Option<ApprovalRequest>,
}

impl PendingApproval {
    /// Returns whether the cashier may keep scanning while waiting, because the command changes the open sale.
    pub fn allows_scanning(&self) -> bool {
        match &self.command {
            Command::Return(command) => !matches!(command, ReturnCommand::VoidReceipt { .. }),
            command => matches!(command, Command::Line(_) | Command::Pricing(_)),
        }
    }
}

/// The employees to choose from, and the choice so far.
#[derive(Clone, Debug, Default)]
pub struct StaffState {
    pub employees: Vec<EmployeeSummary>,
    /// The price book version that `employees` was requested for, while a screen shows them.
    pub version: Option<u64>,
    /// The query for `employees` that is in flight.
    pub list_ticket: Option<RequestId>,
    /// The earliest time to request `employees` again, in milliseconds since the window opened.
    pub retry_at_ms: u64,
    /// The id that was touched or typed. While it is set, any input is a PIN.
    pub chosen: Option<String>,
    /// The id whose PIN was just refused, so that its owner can try again at once.
    pub refused: Option<String>,
    /// The page of tiles that is shown.
    pub page: usize,
    /// Whether the PIN will decline the request instead of approving it.
    pub is_declining: bool,
    /// The query in flight that approves or declines a request.
    pub answer_ticket: Option<RequestId>,
    /// Whether the command that ends manager access has been sent.
    pub is_ending_access: bool,
    /// When the lane was last told that the window is in use, in milliseconds since the window opened.
    pub activity_at_ms: u64,
}

impl StaffState {
    /// Forgets who was chosen.
    pub fn reset_choice(&mut self) {
        self.chosen = None;
        self.refused = None;
        self.page = 0;
        self.is_declining = false;
    }
}

/// Returns the message id of a role's name.
pub fn role_label_id(role: Role) -> &'static str {
    match role {
        Role::Cashier => "staff-role-cashier",
        Role::Supervisor => "staff-role-supervisor",
        Role::Manager => "staff-role-manager",
    }
}

impl Model {
    pub fn is_locked(&self) -> bool {
        self.register().is_some_and(|register| register.locked)
    }

    /// Returns the highest role at the register: the cashier's, or that of a manager who entered their PIN.
    pub fn acting_role(&self) -> Option<Role> {
        let manager = self.register()?.manager.as_ref();
        self.signed_in_role()
            .max(manager.map(|manager| manager.role))
    }

    /// Returns whether someone has to sign in before the register can be used.
    pub fn needs_sign_in(&self) -> bool {
        self.setup_locale.is_none()
            && self.view.is_some()
            && (!self.is_signed_in() || self.is_locked())
    }

    /// Returns the PIN prompt that is on screen. An item prompt comes first.
    pub fn pin_prompt(&self) -> Option<&PinPrompt> {
        match self.panels.last() {
            Some(Panel::Pin(prompt)) if self.prompt.is_none() || self.is_locked() => Some(prompt),
            _ => None,
        }
    }

    /// Returns whether the screen shows employees and a PIN pad.
    pub fn is_asking_for_pin(&self) -> bool {
        self.pin_prompt().is_some() || (self.needs_sign_in() && self.sheet().is_none())
    }

    /// Returns the approval request that is on screen.
    pub fn shown_request(&self) -> Option<&ApprovalRequest> {
        match self.pin_prompt()? {
            PinPrompt::Manager { .. } => None,
            PinPrompt::OwnApproval => self.pending_approval.as_ref()?.request.as_ref(),
            PinPrompt::OtherApproval(request) => Some(request),
        }
    }

    /// Returns the open request that asks for the same as `shown`. A request gets a new id whenever its
    /// cashier scans another item.
    pub fn open_request_like(&self, shown: &ApprovalRequest) -> Option<&ApprovalRequest> {
        self.approval_requests().iter().find(|open| {
            open.lane_number == shown.lane_number
                && open.cashier == shown.cashier
                && open.summary == shown.summary
                && open.reason == shown.reason
        })
    }

    /// Returns the lowest role whose PIN the screen accepts.
    pub fn required_pin_role(&self) -> Role {
        match self.pin_prompt() {
            None => Role::Cashier,
            Some(PinPrompt::Manager { role, .. }) => *role,
            Some(_) => self
                .shown_request()
                .map_or(Role::Supervisor, |request| request.required_role),
        }
    }

    /// Returns the employees whose PIN the screen accepts.
    pub fn eligible_employees(&self) -> Vec<&EmployeeSummary> {
        let role = self.required_pin_role();
        let all = self.staff.employees.iter();
        all.filter(|one| one.is_active && one.role >= role)
            .collect()
    }

    /// Returns the id of the employee whose PIN is expected. Unless someone was chosen, that is the cashier
    /// of a locked register, or the only eligible employee.
    pub fn expected_employee(&self) -> Option<&str> {
        let chosen = self
            .staff
            .chosen
            .as_deref()
            .or(self.staff.refused.as_deref());
        let cashier = self.register()?.cashier.as_ref();
        let cashier = if self.pin_prompt().is_none() {
            cashier
        } else {
            None
        };
        let only = || match self.eligible_employees()[..] {
            [only] => Some(only.id.0.as_str()),
            _ => None,
        };
        chosen
            .or(cashier.map(|cashier| cashier.employee.0.as_str()))
            .or_else(only)
    }
}
