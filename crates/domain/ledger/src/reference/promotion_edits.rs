//! Edits of single promotions, which are laid over the last complete promotion file.
//!
//! An import or a publication replaces the whole file, including all earlier edits. An edit that states
//! [`Record::PROMOTION_PREFIX`] fields changes only those promotions, so disconnected lanes can edit
//! different promotions without losing either change. For each promotion, the highest revision wins.

use std::collections::BTreeSet;

use catalog::{PromotionText, Record};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{RecordChange, Result, Revision, Rows, StoreView, Table};

/// The start of the keys in [`Table::RecordHistory`]. The promotion's id follows.
const PREFIX: [u8; 2] = [Table::Promotions as u8, b'/'];
/// The number of versions to keep for each promotion, for the carts that pin them.
const VERSIONS_KEPT: usize = 8;

#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct PromotionVersion {
    revision: Revision,
    set: Revision,
    /// The promotion's section of the file, or `None` if it was deleted.
    text: Option<String>,
}

/// Returns a key that orders the writes to the promotions.
pub(crate) fn write_key(revision: Revision, set: Revision) -> Vec<u8> {
    let numbers = [revision, set].map(|of| [of.ms, of.step.into(), of.lane.into(), of.publication]);
    let numbers = numbers.as_flattened().iter();
    numbers.flat_map(|number| number.to_be_bytes()).collect()
}

impl StoreView<'_> {
    /// Applies the edits that are later than `file`, which has the [`write_key`] `file_key`.
    pub(crate) fn with_promotion_edits(
        &self,
        file: Option<String>,
        file_key: &[u8],
        ignored: &BTreeSet<Revision>,
    ) -> Result<Option<String>> {
        let mut edits = Vec::new();
        for found in Rows::with_prefix(self.tables, Table::RecordHistory, &PREFIX) {
            let (key, value) = found?;
            let versions: BTreeSet<PromotionVersion> = decode(&value)?;
            let last = versions.into_iter().rfind(|it| !ignored.contains(&it.set));
            let later = last.filter(|it| *write_key(it.revision, it.set) > *file_key);
            let id = String::from_utf8_lossy(&key[PREFIX.len()..]);
            edits.extend(later.map(|it| (id.into_owned(), it.text)));
        }

        if !edits.is_empty()
            && let Some(mut merged) = PromotionText::split(file.as_deref().unwrap_or_default())
        {
            for (id, text) in &edits {
                merged.set(id, text.as_deref());
            }
            return Ok(Some(merged.to_string()));
        }
        Ok(file)
    }
}

impl Rules<'_, '_> {
    /// Stores the single promotions that a change to the file `text` writes. Returns `false` if the change
    /// replaces the whole file instead.
    pub(crate) fn put_promotion_edits(
        &mut self,
        set: Revision,
        change: &RecordChange,
        text: &str,
    ) -> Result<bool> {
        let fields = change.revisions.listed_fields();
        let ids = Vec::from_iter(fields.filter_map(|it| it.strip_prefix(Record::PROMOTION_PREFIX)));
        if ids.is_empty() {
            return Ok(false);
        }
        let Some(file) = PromotionText::split(text) else {
            return Ok(false);
        };

        let promotions = file.promotions();
        let revision = change.revisions.of(Record::WHOLE);
        for id in ids {
            let key = [&PREFIX, id.as_bytes()].concat();
            let mut versions: BTreeSet<PromotionVersion> =
                self.row(Table::RecordHistory, &key)?.unwrap_or_default();
            let text = promotions.get(id).map(|text| (*text).to_owned());
            versions.insert(PromotionVersion {
                revision,
                set,
                text,
            });
            if versions.len() > VERSIONS_KEPT {
                versions.pop_first();
            }
            self.put_row(Table::RecordHistory, &key, &versions)?;
        }
        Ok(true)
    }
}
