//! Publishes changes to the stores' employees. PINs and badges are issued only in a store.

use std::collections::BTreeSet;

use api::EmployeeEdit;
use catalog::EmployeeId;
use office::host::StaffHost;
use office::{Cx, OfficeResult, SavedChange};
use reports::ReportScope;

use crate::{ChainOffice, wait};

impl StaffHost for ChainOffice {
    fn badge_holders(&self, _: &Cx) -> OfficeResult<Option<BTreeSet<EmployeeId>>> {
        Ok(None)
    }

    fn may_show_undone_staff(&self, cx: &Cx) -> OfficeResult<bool> {
        let ReportScope::Store(store) = cx.site.scope else {
            return Ok(false);
        };

        let keys = wait(self.hq.lane_keys(store))?;
        Ok(keys.iter().any(|key| !key.standing.is_active()))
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
