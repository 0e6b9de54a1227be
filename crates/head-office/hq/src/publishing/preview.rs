//! Compares records with what head office has published, to find what they change.

use std::collections::BTreeMap;

use catalog::Record;
use money::UnitPrice;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::item_keys::BarcodeIndex;
use super::patch::{FieldPatch, PatchKey, Patches, RecordSection, overlay_one};
use super::state::{Buckets, lineage};
use super::{PublishRequest, RowOutcome};
use crate::Result;
use crate::sql::Tx;

/// A price that rises or falls by more than this is pointed out.
const LARGE_CHANGE_PERCENT: i128 = 30;
/// The maximum number of examples in a finding.
const EXAMPLES_MAX: usize = 20;

/// A count, with the first few cases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PreviewFinding {
    pub count: u64,
    pub examples: Vec<String>,
}

impl PreviewFinding {
    pub(super) fn add(&mut self, example: &str) {
        self.count += 1;
        if self.examples.len() < EXAMPLES_MAX {
            self.examples.push(example.trim().to_owned());
        }
    }
}

/// A publication's changes, compared with earlier publications. The stores' own edits are not considered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PublicationPreview {
    /// The stores that receive the publication.
    pub stores: PreviewFinding,
    /// The number of records that have not been published before.
    pub new: u64,
    pub changed: u64,
    pub unchanged: u64,
    /// For each field, the number of records in which it changes.
    pub changes: BTreeMap<String, u64>,
    /// For each field, the number of records in which it is cleared.
    pub cleared: BTreeMap<String, u64>,
    /// The prices that rise or fall by more than 30%.
    pub large_price_changes: PreviewFinding,
    /// The items whose tax is empty or `none`, or that are described without one.
    pub items_without_tax: PreviewFinding,
}

/// The result of comparing a request with the current records.
pub(super) struct PublishPlan {
    /// What to publish.
    pub changes: Patches,
    pub preview: PublicationPreview,
    /// The outcome of each record in the request.
    pub rows: Vec<RowOutcome>,
}

/// How one record differs from the current records of one scope.
#[derive(Default)]
struct RecordDifference {
    is_new: bool,
    /// The fields that the scope itself does not have with the same value.
    unpublished: Vec<String>,
    /// The previous version, if the record changes it.
    replaced: Option<FieldPatch>,
}

pub(super) fn plan(tx: &Tx<'_>, request: &PublishRequest) -> Result<PublishPlan> {
    let (keys, patches) = to_patches(tx, request)?;
    let buckets = Buckets::of(&patches);
    let mut differences = Vec::from_iter(patches.keys().map(|_| RecordDifference::default()));
    for scope in &request.scopes {
        let lineage = lineage(tx, scope)?;
        let inherited = buckets.combine(tx, &lineage[..lineage.len() - 1])?;
        let own = buckets.load(tx, scope)?;
        for ((key, patch), difference) in patches.iter().zip(&mut differences) {
            difference.compare(patch, inherited.get(key), own.get(key));
            // A dated row is compared with the current values, but is published even if it repeats them.
            let undated = (key.0, super::dated::record_id(&key.1).to_owned());
            if undated != *key && difference.is_new {
                difference.is_new = false;
                difference.compare(patch, inherited.get(&undated), own.get(&undated));
            }
        }
    }
    let mut changes = Patches::new();
    let mut preview = PublicationPreview::default();
    let mut outcomes = BTreeMap::new();
    for ((key, patch), difference) in patches.iter().zip(differences) {
        preview.count(key, patch, &difference);
        let outcome = match (difference.is_new, difference.unpublished.is_empty()) {
            (true, _) => RowOutcome::Created,
            (false, false) => RowOutcome::Changed,
            (false, true) => RowOutcome::Unchanged,
        };
        outcomes.insert(key, outcome);
        // A changed row is sent in full, because stores may have refused its earlier version. Repeating a
        // stock count would undo the sales since then.
        let is_needed = |field: &str| match field {
            _ if !request.skips_unchanged => true,
            "stock" | "cost" => difference.unpublished.iter().any(|it| it == field),
            _ => outcome != RowOutcome::Unchanged,
        };
        if let Some(mut patch) = patch.select(is_needed) {
            patch.is_new = difference.is_new;
            changes.insert(key.clone(), patch);
        }
    }
    Ok(PublishPlan {
        changes,
        preview,
        rows: keys.iter().map(|key| outcomes[key]).collect(),
    })
}

/// Returns the key of each record, and the patches that the records add up to.
fn to_patches(tx: &Tx<'_>, request: &PublishRequest) -> Result<(Vec<PatchKey>, Patches)> {
    let mut keys = Vec::new();
    let mut patches = Patches::new();
    let mut barcodes = None;
    for (record, place) in request.records.iter().zip(0..) {
        let (mut key, mut patch) = FieldPatch::from_record(record)?;
        patch.order = (0, place);
        if patch.item_name_field().is_some() {
            let index = match &mut barcodes {
                Some(index) => index,
                empty => empty.insert(BarcodeIndex::load(tx, &request.scopes, &patches)?),
            };
            key.1 = index.resolve(&mut patch).unwrap_or(key.1);
        }
        if let Some(index) = &mut barcodes {
            index.add(&key, &patch);
        }
        let key = super::dated::key_of(key, &patch);
        overlay_one(&mut patches, &key, &patch);
        keys.push(key);
    }
    Ok((keys, patches))
}

impl RecordDifference {
    fn compare(
        &mut self,
        patch: &FieldPatch,
        inherited: Option<&FieldPatch>,
        own: Option<&FieldPatch>,
    ) {
        for field in patch.fields.keys() {
            if !patch.agrees_with(own, field) && !self.unpublished.contains(field) {
                self.unpublished.push(field.clone());
            }
        }
        let Some(mut before) = inherited.or(own).cloned() else {
            self.is_new = true;
            return;
        };
        if let Some(own) = inherited.and(own) {
            before.overlay(own);
        }
        let differs = (patch.fields.keys()).any(|field| !patch.agrees_with(Some(&before), field));
        if differs && (self.replaced.is_none() || large_change(&before, patch).is_some()) {
            self.replaced = Some(before);
        }
    }
}

/// Returns the old and the new price, if they differ by much.
fn large_change(old: &FieldPatch, new: &FieldPatch) -> Option<(UnitPrice, UnitPrice)> {
    let price = |patch: &FieldPatch| UnitPrice::parse(patch.get("price"), patch.currency()?).ok();
    price(old).zip(price(new)).filter(|(old, new)| {
        let old = i128::from(old.ceiling.minor());
        let new = i128::from(new.ceiling.minor());
        (new - old).abs() * 100 > old * LARGE_CHANGE_PERCENT
    })
}

/// Finds the large price changes among `records`, given the values that they replace.
pub(super) fn large_changes(records: &[Record], replaced: &[Record]) -> Result<PreviewFinding> {
    let replaced = replaced.iter().map(FieldPatch::from_record);
    let replaced = replaced.collect::<Result<Patches, _>>()?;
    let mut found = PreviewFinding::default();
    for record in records {
        let (key, patch) = FieldPatch::from_record(record)?;
        if let Some((old, new)) = replaced.get(&key).and_then(|old| large_change(old, &patch)) {
            found.add(&format!("{}: {old} to {new}", key.1));
        }
    }
    Ok(found)
}

impl PublicationPreview {
    fn count(&mut self, (section, id): &PatchKey, patch: &FieldPatch, found: &RecordDifference) {
        let id = super::dated::record_id(id);
        let lacks_tax = match patch.fields.get("tax") {
            Some(tax) => tax.is_empty() || tax.eq_ignore_ascii_case("none"),
            None => found.is_new && patch.fields.contains_key("description"),
        };
        if *section == RecordSection::Items && lacks_tax {
            self.items_without_tax.add(id);
        }
        let Some(old) = &found.replaced else {
            self.new += u64::from(found.is_new);
            self.unchanged += u64::from(!found.is_new);
            return;
        };
        self.changed += 1;
        for (field, value) in &patch.fields {
            if !patch.agrees_with(Some(old), field) && field != catalog::RowPatch::VALID_FROM {
                let counts = if value.is_empty() {
                    &mut self.cleared
                } else {
                    &mut self.changes
                };
                let is_file = *section == RecordSection::Promotions && field == Record::WHOLE;
                let name = if is_file { "promotions" } else { field };
                *counts.entry(name.to_owned()).or_default() += 1;
            }
        }
        if let Some((old, new)) = large_change(old, patch) {
            self.large_price_changes
                .add(&format!("{id}: {old} to {new}"));
        }
    }
}
