//! Sends changes to the store's staff to the lane, which asks for approval at a register.

use std::collections::BTreeSet;

use admin::{AdminCommand, AdminRequest};
use api::{EmployeeEdit, request};
use catalog::EmployeeId;
use ledger::CredentialHolder;
use office::host::StaffHost;
use office::pages::staff;
use office::{Cx, OfficeResult, PageResult, PageRoute, Permit, SavedChange, t};

use crate::{LaneOffice, lane_office};

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::post("/staff/badge", Permit::Staff, change_badge)]
}

fn change_badge(cx: &Cx) -> PageResult {
    let office = lane_office(cx);
    let employee = staff::requested(cx)?;
    let next = cx.link_to("/staff/edit", &employee.id.0);
    let revoke = cx.has("revoke");
    let (summary, message) = if revoke {
        ("staff-ask-revoke", "staff-badge-revoked")
    } else {
        ("staff-ask-badge", "staff-badge-printed")
    };
    let summary = t!(cx, summary, name = employee.name);
    let badge = request::PrintBadge {
        employee: employee.id,
        revoke,
    };
    let saved = office.change(cx, badge, summary, false)?;
    cx.saved(
        &next,
        t!(cx, message, register = office.view()?.lane_name),
        &SavedChange { id: None, ..saved },
    )
}

impl StaffHost for LaneOffice {
    fn badge_holders(&self, _: &Cx) -> OfficeResult<Option<BTreeSet<EmployeeId>>> {
        let holders = self.read(|store| store.credentials())?.into_keys();
        let employees = holders.filter_map(|holder| match holder {
            CredentialHolder::Employee(id) => Some(id),
            _ => None,
        });
        Ok(Some(employees.collect()))
    }

    fn may_show_undone_staff(&self, _: &Cx) -> OfficeResult<bool> {
        Ok(false)
    }

    fn save_employee(
        &self,
        cx: &Cx,
        edit: EmployeeEdit,
        sets_pin: bool,
        summary: String,
    ) -> OfficeResult<SavedChange> {
        let mut request = AdminRequest::new(AdminCommand::SaveEmployee(edit));
        request.is_confirmed = cx.is_confirmed();
        let request = Box::new(request);
        self.change(cx, request::SubmitChange { request }, summary, sets_pin)
    }
}
