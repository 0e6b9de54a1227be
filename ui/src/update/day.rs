//! Starts the day, opens the sheets for the drawer count and the end of day, and prints the X report.

use model::{Command, DrawerCommand};

use super::manager;
use crate::commands::Action;
use crate::state::Model;

/// Whether the idle register offers the start of day. The offer takes no keys and no scans, so it never delays a
/// sale, and a store that keeps no cash in the drawer sees it only until its first sale.
pub(crate) fn offers_start_of_day(model: &Model) -> bool {
    let Some(view) = &model.view else {
        return false;
    };
    let register = &view.register;
    let Some(cashier) = &register.cashier else {
        return false;
    };
    if register.drawer.is_some() || register.has_sale() || register.is_training {
        return false;
    }

    let Some(count) = &register.last_count else {
        return register.receipts == 0;
    };
    let is_new_shift = cashier.since.unix_ms > count.at.unix_ms
        || view.now.business_day() > count.at.business_day();
    is_new_shift && !count.stays.is_zero()
}

impl Model {
    /// Returns the cash that stayed at the last count, unless this is the register's first drawer.
    pub(crate) fn cash_that_stayed(&self) -> Option<money::Money> {
        Some(self.register()?.last_count.as_ref()?.stays)
    }
}

pub(super) fn confirm_starting_cash(model: &mut Model) {
    if let Some(float) = model.cash_that_stayed() {
        let float = float.to_string();
        super::send(model, Command::Drawer(DrawerCommand::OpenDrawer { float }));
    }
}

pub(super) fn print_x_report(model: &mut Model) {
    if manager::require(model, model.role_for(Action::ReportX), Action::ReportX) {
        let report = api::PrintableReport::X;
        super::close_panels(model);
        super::actions::await_reply(model, api::Query::PrintReport { report });
    }
}
