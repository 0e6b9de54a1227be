//! Starts the day.

use model::DrawerCommand;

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
    is_new_shift && (!count.stays.is_zero() || register.float_minor > 0)
}

impl Model {
    /// Returns the cash that stayed at the last count, if any did.
    pub(crate) fn cash_that_stayed(&self) -> Option<money::Money> {
        let stays = self.register()?.last_count.as_ref()?.stays;
        (!stays.is_zero()).then_some(stays)
    }
}

pub(super) fn confirm_starting_cash(model: &mut Model) {
    if let Some(float) = model.cash_that_stayed() {
        let float = float.to_string();
        model.send(DrawerCommand::OpenDrawer { float });
    }
}
