//! Opens the sheets for the drawer count and the end of day, and prints the X report.

use catalog::{Permission, Role};
use model::Refusal;

use super::{manager, open_sheet, refuse};
use crate::commands::Action;
use crate::sheets::drawer_count::DrawerCountSheet;
use crate::sheets::end_of_day::EndOfDaySheet;
use crate::state::Model;

/// Returns whether someone at the register has the permission, and asks for a PIN if not.
fn require(model: &mut Model, permission: Permission, action: Action) -> bool {
    let role = model
        .view
        .as_ref()
        .map(|view| view.required_role(permission));
    manager::require(model, role.unwrap_or(Role::Manager), action)
}

pub(super) fn open_drawer_count(model: &mut Model) {
    match model.cart() {
        Some(_) => refuse(model, &Refusal::SaleOpen),
        None => open_sheet(model, DrawerCountSheet::default()),
    }
}

pub(super) fn open_end_of_day(model: &mut Model) {
    if model.is_training() {
        refuse(model, &Refusal::InTraining);
    } else if require(model, Permission::ReportZ, Action::EndOfDay) {
        open_sheet(model, EndOfDaySheet::default());
    }
}

pub(super) fn print_x_report(model: &mut Model) {
    if require(model, Permission::ReportX, Action::ReportX) {
        let report = api::PrintableReport::X;
        super::close_panels(model);
        super::actions::await_reply(model, api::Query::PrintReport { report });
    }
}
