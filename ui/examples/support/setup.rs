//! The fake lane's replies for setup and item import.

use api::{ItemImport, Query, QueryReply, RecoveryCode, SetupFault};
use catalog::{ColumnMap, ColumnMapping};

use super::FakeLaneState;

/// The only invitation code that the fake store issues and accepts.
pub const JOIN_CODE: &str = "4F7K-2MPX-9QRT-8WZ1";
/// A store name for which setup fails as if the disk were full.
pub const UNSAVABLE_NAME: &str = "Unsavable";

impl FakeLaneState {
    pub(super) fn setup_reply(&mut self, query: Query) -> QueryReply {
        match query {
            Query::MachineTimeZone => {
                QueryReply::MachineTimeZone(Some("America/Chicago".to_owned()))
            }
            Query::SetUp(new) if new.name == UNSAVABLE_NAME => {
                QueryReply::SetupFailed(SetupFault::NotSaved)
            }
            Query::SetUp(new) => {
                self.is_new = false;
                self.set_language(new.language);
                let owner = self
                    .staff()
                    .employees
                    .iter_mut()
                    .find(|one| one.id.0 == "401");
                owner.expect("the fake store has a manager").pin_hash = new.pin.0.clone();
                self.new_store = Some(*new);
                QueryReply::SetUp {
                    employee: "401".into(),
                    recovery_code: Some(RecoveryCode("K7QF-2M9X-PD4T-8WZ1".to_owned())),
                    recovery_key: Some(super::backup::key()),
                }
            }
            Query::Join { code, .. } if code == JOIN_CODE => {
                self.is_new = false;
                QueryReply::Joined
            }
            Query::Join { .. } => QueryReply::SetupFailed(SetupFault::JoinCode),
            Query::Restore(_) => QueryReply::Restored(Err(api::RestoreFault::NotFound)),
            _ => QueryReply::RestoreStatus {
                drives: vec!["/media/KINGSTON".to_owned()],
                percent_done: 0,
            },
        }
    }
}

/// Imports a file whose price column is not recognized until `map` names it.
pub fn import_reply(file: String, map: &ColumnMap, dry_run: bool) -> QueryReply {
    let columns = [
        ("Name", "description", "Quince jelly"),
        ("EAN", "gtin", "4006381333931"),
        ("Shelf", "", "3.40"),
    ];
    let columns = columns.map(|(column, detected, example)| ColumnMapping {
        column: column.to_owned(),
        field: map.get(column).map_or(detected, String::as_str).to_owned(),
        example: example.to_owned(),
    });
    let has_price = columns.iter().any(|column| column.field == "price");
    QueryReply::ItemsImported(Box::new(ItemImport {
        file,
        dry_run,
        columns: columns.into(),
        items: if has_price { 12 } else { 0 },
        rows_skipped: u64::from(has_price),
        remarks: Vec::from_iter(has_price.then(|| "Row 7: the price is missing.".to_owned())),
    }))
}
