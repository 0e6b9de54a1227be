//! The fake lane's employees, PIN recovery and approval requests.

use api::{EmployeeSummary, Query, QueryReply};
use catalog::{Employee, EmployeeId, Role};
use model::{ApprovalOutcome, ApprovalRequest, Approver, ClosedApproval, Pin, Refusal};
use sale::OpenApprovalRequest;

use super::FakeLaneState;

pub struct FakeStaff {
    pub employees: Vec<Employee>,
    /// This cashier's open approval request.
    pub request: Option<OpenApprovalRequest>,
    pub closed: Option<Box<ClosedApproval>>,
}

impl Default for FakeStaff {
    fn default() -> FakeStaff {
        let people = [
            ("101", "Ann Miller", Role::Cashier, "1234"),
            ("401", "Mia Novak", Role::Manager, "4444"),
            ("201", "Sam Ortega", Role::Supervisor, "2222"),
        ];
        let employees = people.map(|(id, name, role, pin)| Employee {
            id: id.into(),
            name: name.to_owned(),
            role,
            pin_hash: pin.to_owned(),
            left: false,
        });
        FakeStaff {
            employees: employees.into(),
            request: None,
            closed: None,
        }
    }
}

impl FakeStaff {
    /// Adds more cashiers than fit on one page of the sign-in screen.
    pub fn hire_cashiers(&mut self) {
        let first = ["Nia", "Tomás", "Priya", "Jonas", "Amélie", "Wei"];
        let last = ["Fairweather", "Okafor", "Lind", "Haddad"];
        for (id, (last, first)) in (301..).zip(itertools::iproduct!(last, first)) {
            self.employees.push(Employee {
                id: EmployeeId(format!("{id}")),
                name: format!("{first} {last}"),
                ..self.employees[0].clone()
            });
        }
    }

    fn close_request(&mut self, outcome: ApprovalOutcome) {
        if let Some(open) = self.request.take() {
            let request = open.request;
            self.closed = Some(Box::new(ClosedApproval { request, outcome }));
        }
    }
}

impl FakeLaneState {
    pub fn staff(&mut self) -> &mut FakeStaff {
        &mut self.store.staff
    }

    /// Withdraws the cashier's request if the register has changed, as a real lane does.
    pub(super) fn expire_request(&mut self) {
        let staff = &mut self.store.staff;
        if staff
            .request
            .iter()
            .any(|open| !open.is_valid_for(&self.register))
        {
            staff.close_request(ApprovalOutcome::Withdrawn);
        }
    }

    /// Simulates the supervisor answering the cashier's request at another register. Returns whether there
    /// was a request.
    pub fn answer_remotely(&mut self, approves: bool) -> bool {
        let Some(open) = self.staff().request.take() else {
            return false;
        };
        let by = "Sam Ortega".to_owned();
        let outcome = if approves {
            let approver = Approver {
                employee: "201".into(),
                name: by.clone(),
                role: Role::Supervisor,
            };
            let events = open.apply_remote_approval(&self.register, &approver, 2, &self.context());
            self.apply(&events.expect("a supervisor can approve the request"));
            ApprovalOutcome::Approved { by }
        } else {
            ApprovalOutcome::Declined { by }
        };
        self.staff().request = Some(open);
        self.staff().close_request(outcome);
        true
    }

    /// Simulates a cashier at another register asking for approval of a three-line return.
    pub(super) fn add_peer_request(&mut self) {
        let lane_number = self.peer_approval_requests.len() as u32 + 2;
        let items = [
            ("Whole milk, 1 gal", 1, "3.49"),
            ("Avocado, small", 3, "2.97"),
            ("Ground coffee, 12 oz", 1, "8.99"),
        ];
        let items = items.map(|(description, pieces, amount)| model::ApprovalItem {
            description: description.to_owned(),
            quantity: money::Quantity::each(pieces),
            amount: Some(super::usd(amount)),
        });
        let locale = self.store.settings.locale();
        self.peer_approval_requests.push(ApprovalRequest {
            id: format!("peer{lane_number}"),
            lane_number,
            lane_name: format!("Register {lane_number}"),
            cashier: "302".into(),
            cashier_name: "Nia Fairweather".to_owned(),
            command: "return-lines".to_owned(),
            summary: model::ApprovalSummary {
                action: i18n::action::RETURN.localize(locale).to_owned(),
                details: i18n::approval::Receipt {
                    receipt: "2-000011",
                }
                .localize(locale),
                items: items.into(),
                amount: Some(super::usd("15.45")),
            },
            reason: "Damaged".to_owned(),
            required_role: Role::Supervisor,
            at: super::NOW,
        });
    }

    fn answer_request(
        &mut self,
        id: &str,
        employee: &EmployeeId,
        pin: &Pin,
        approves: bool,
    ) -> Result<QueryReply, Refusal> {
        let own = self.store.staff.request.iter().map(|open| &open.request);
        let request = own
            .chain(&self.peer_approval_requests)
            .find(|request| request.id == id);
        let request = request.ok_or(Refusal::ApprovalWithdrawn)?;
        let answer = if approves {
            sale::approve_remotely
        } else {
            sale::decline_request
        };
        answer(&self.register, request, employee, pin, &self.context())?;
        if request.lane_number == 1 {
            self.answer_remotely(approves);
        }
        self.peer_approval_requests
            .retain(|request| request.id != id);
        let output = api::CommandOutput {
            seq: 0,
            events: Vec::new(),
        };
        Ok(if approves {
            QueryReply::Approve(output)
        } else {
            QueryReply::Decline(output)
        })
    }

    /// Answers a query about employees or approvals.
    pub(super) fn run_staff_query(&mut self, query: Query) -> Result<QueryReply, Refusal> {
        Ok(match query {
            Query::AskApproval { command, reason } => {
                let id = format!("q{}", self.received.len());
                let open = OpenApprovalRequest::new(
                    &self.register,
                    id,
                    &command,
                    &reason,
                    &self.context(),
                )?;
                let asked = Box::new(open.request.clone());
                self.staff().request = Some(open);
                QueryReply::AskApproval(asked)
            }
            Query::Approve { id, employee, pin } => {
                self.answer_request(&id, &employee, &pin, true)?
            }
            Query::Decline { id, employee, pin } => {
                self.answer_request(&id, &employee, &pin, false)?
            }
            Query::WithdrawApproval { id } => {
                if self
                    .staff()
                    .request
                    .iter()
                    .any(|open| open.request.id == id)
                {
                    self.staff().close_request(ApprovalOutcome::Withdrawn);
                }
                QueryReply::WithdrawApproval(())
            }
            Query::Activity => QueryReply::Activity(()),
            Query::Employees => {
                let all = self.staff().employees.iter().cloned();
                QueryReply::Employees(all.map(EmployeeSummary::from).collect())
            }
            Query::RecoverPin { key, employee, pin } => {
                let employee = self.context().reference.employee_id(&employee.0);
                let is_correct = key == super::backup::key();
                sale::recover_pin(&self.register, &employee, is_correct, &self.context())?;
                let all = self.staff().employees.iter_mut();
                all.filter(|one| one.id == employee)
                    .for_each(|one| one.pin_hash.clone_from(&pin.0));
                QueryReply::RecoverPin(())
            }
            other => self.setup_reply(other),
        })
    }
}
