//! Sends changes to the store's staff to the lane, which asks for approval at a register.

use std::collections::BTreeSet;

use api::EmployeeEdit;
use catalog::EmployeeId;
use lane::office::OfficeRequest;
use lane::office::staff::{StaffAction, StaffCall};
use ledger::CredentialHolder;
use office::pages::staff::{self, StaffHost};
use office::{Cx, OfficeResult, PageResult, PageRoute, Permit, SavedChange, t};

use crate::LaneOffice;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::post("/staff/badge", Permit::Staff, change_badge)]
}

fn change_badge(cx: &Cx) -> PageResult {
    let office = cx.host_as::<LaneOffice>();
    let employee = staff::requested(cx)?;
    let next = cx.url("/staff/edit", &[("id", &employee.id.0)]);
    let (action, summary, message) = if cx.has("revoke") {
        (
            StaffAction::RevokeBadge(employee.id),
            "staff-ask-revoke",
            "staff-badge-revoked",
        )
    } else {
        (
            StaffAction::PrintBadge(employee.id),
            "staff-ask-badge",
            "staff-badge-printed",
        )
    };
    let saved = office.change_staff(cx, action, t!(cx, summary, name = employee.name))?;
    cx.saved(
        &next,
        &t!(cx, message, register = office.view()?.lane_name),
        &SavedChange { id: None, ..saved },
    )
}

impl LaneOffice {
    fn change_staff(
        &self,
        cx: &Cx,
        action: StaffAction,
        summary: String,
    ) -> OfficeResult<SavedChange> {
        let progress = self.call(cx, OfficeRequest::Staff(StaffCall { summary, action }))?;
        Ok(self.saved(cx, progress))
    }
}

impl StaffHost for LaneOffice {
    fn badge_holders(&self) -> OfficeResult<Option<BTreeSet<EmployeeId>>> {
        let holders = self.read(|store| store.credentials())?.into_keys();
        let employees = holders.filter_map(|holder| match holder {
            CredentialHolder::Employee(id) => Some(id),
            _ => None,
        });
        Ok(Some(employees.collect()))
    }

    fn save_employee(
        &self,
        cx: &Cx,
        edit: EmployeeEdit,
        sets_pin: bool,
        summary: String,
    ) -> OfficeResult<SavedChange> {
        self.change_staff(cx, StaffAction::Save { edit, sets_pin }, summary)
    }
}
