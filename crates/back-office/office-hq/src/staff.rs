//! Publishes changes to the stores' employees. PINs and badges are issued only in a store.

use std::collections::BTreeSet;

use api::EmployeeEdit;
use catalog::{Employee, EmployeeId, Record, Reference};
use office::pages::staff::{NO_PIN, StaffHost};
use office::{Cx, OfficeChange, OfficeHost, OfficeResult, SavedChange};

use crate::ChainOffice;

impl StaffHost for ChainOffice {
    fn badge_holders(&self) -> OfficeResult<Option<BTreeSet<EmployeeId>>> {
        Ok(None)
    }

    fn save_employee(
        &self,
        cx: &Cx,
        edit: EmployeeEdit,
        _: bool,
        _: String,
    ) -> OfficeResult<SavedChange> {
        let known = cx.records()?;
        let id = edit.id.unwrap_or_else(|| {
            // Other scopes have employees of their own, so counting up from this one's would collide with them.
            let seed = u64::from_str_radix(&cx.form_id()[..12], 16).unwrap_or_default();
            let mut ids =
                (seed..).map(|number| EmployeeId((1_000_000 + number % 9_000_000).to_string()));
            ids.find(|id| !known.employees.contains_key(id))
                .expect("the range is endless")
        });
        let records = vec![Record::Employee(Employee {
            pin_hash: known
                .employee(&id)
                .map_or(NO_PIN.to_owned(), |old| old.pin_hash),
            id,
            name: edit.name,
            role: edit.role,
            left: !edit.is_active,
        })];
        self.submit(
            cx,
            OfficeChange {
                records,
                starts: None,
            },
        )
    }
}
