//! Publishes changes to the stores' employees. PINs and badges are issued only in a store.

use std::collections::BTreeSet;

use api::EmployeeEdit;
use catalog::EmployeeId;
use office::host::StaffHost;
use office::{Cx, OfficeResult, SavedChange};

use crate::ChainOffice;

impl StaffHost for ChainOffice {
    fn badge_holders(&self, _: &Cx) -> OfficeResult<Option<BTreeSet<EmployeeId>>> {
        Ok(None)
    }

    fn save_employee(
        &self,
        cx: &Cx,
        edit: EmployeeEdit,
        _: bool,
        _: String,
    ) -> OfficeResult<SavedChange> {
        cx.submit(admin::AdminCommand::SaveEmployee(edit), None)
    }
}
