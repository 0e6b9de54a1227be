//! Journals head office's publications as change sets. This needs no quorum, and it is harmless for several
//! lanes to journal the same publication.

use std::collections::BTreeSet;

use async_trait::async_trait;
use catalog::{
    ImportKind, Layer, LayerWrite, Merger, PublishedSlot, Record, Reference, Settings, SlotAction,
    TaxCategory,
};
use itertools::Itertools;
use ledger::{AppliedPublication, Edit, StagedPublication, StoreId, StoreView, TableError};
use providers::run_on_worker;
use sync::{CommittedStateError, PublicationSink};
use wire::HqPublication;

use crate::register::handle::RegisterHandle;
use crate::store::sample_marker::adopt_edited_items;
use crate::store::{edits, validation};

fn sink_error(error: impl ToString) -> CommittedStateError {
    CommittedStateError(error.to_string())
}

/// Applies publications to this lane's tentative state.
#[async_trait]
impl PublicationSink for RegisterHandle {
    fn last_applied(&self) -> Result<Option<(StoreId, u64)>, CommittedStateError> {
        let last = self.sources.core.tentative.view(|view| {
            let Some(store) = view.store()? else {
                return Ok(None);
            };
            Ok(Some((store.store, view.applied_publications()?.last)))
        });
        last.map_err(sink_error)
    }

    async fn apply_publication(
        &self,
        after: u64,
        publication: HqPublication,
    ) -> Result<(), CommittedStateError> {
        let number = publication.number;
        let core = &self.sources.core;
        let tentative = core.tentative.clone();
        // A lane that doubts its clock leaves every start time to the scheduler.
        let now_ms = if core.time.is_in_doubt() {
            0
        } else {
            core.clock.wall_ms()
        };

        // Merging a catalog takes too long to run on the threads that also send heartbeats.
        let work = async move {
            tentative.view(|store| publication_edits(&publication, after, store, now_ms))
        };
        let built = run_on_worker(&core.disk, "edit", work)
            .await
            .map_err(sink_error)?;
        for edit in built.map_err(sink_error)? {
            edits::submit(self, edit).await.map_err(sink_error)?;
        }

        // An error makes the downloader back off instead of journaling the publication again at once.
        match self.last_applied()? {
            Some((_, last)) if last >= number => Ok(()),
            _ => Err(sink_error(format!(
                "publication {number} did not take effect"
            ))),
        }
    }
}

/// Builds the edits that apply a publication. `store` must have applied all publications up to `after`.
pub fn publication_edits(
    publication: &HqPublication,
    after: u64,
    store: &StoreView<'_>,
    now_ms: u64,
) -> Result<Vec<Edit>, TableError> {
    let author = format!("head office: {}", publication.author);
    let position = AppliedPublication {
        number: publication.number,
        after,
    };
    let mut staged = StagedPublication::new(store, author, position, publication.at_ms)?;

    // Each kind of record is merged like a file of its own, which may refer to the earlier ones.
    let mut groups: Vec<(LayerWrite, Vec<Record>)> = Vec::new();
    for (record, place) in publication.records().into_iter().zip(1..) {
        match (record, groups.last_mut()) {
            (Ok((write, record)), Some((last, group)))
                if write == *last && is_same_kind(&group[0], &record) =>
            {
                group.push(record)
            }
            (Ok((write, record)), _) => groups.push((write, vec![record])),
            (Err(error), _) => {
                let reason = format!(
                    "Record {place} cannot be read ({error}): it is from a newer release, or \
                     damaged."
                );
                staged.reject("", reason);
            }
        }
    }

    for (write, records) in groups {
        add_group(&mut staged, &write, records, now_ms)?;
    }
    staged.into_edits()
}

fn is_same_kind(one: &Record, other: &Record) -> bool {
    match (one, other) {
        (Record::Row(one), Record::Row(other)) => one.kind == other.kind,
        _ => std::mem::discriminant(one) == std::mem::discriminant(other),
    }
}

/// Returns the id by which head office knows a record.
fn published_id(record: &Record) -> &str {
    match record {
        Record::Row(row) => {
            let columns = ["item_id", "tax_id", "department_id", "employee_id", "gtin"];
            let mut ids = columns.into_iter().map(|column| row.get(column));
            ids.find(|id| !id.is_empty()).unwrap_or_default()
        }
        Record::Item(item) => &item.id.0,
        Record::Promotion(promotion) => &promotion.id,
        _ => "",
    }
}

fn add_group(
    staged: &mut StagedPublication<'_>,
    write: &LayerWrite,
    records: Vec<Record>,
    now_ms: u64,
) -> Result<(), TableError> {
    let store = staged.view(write.layer)?;
    let slot = write.in_zone(&store.settings().time_zone);
    let taxes = store.taxes()?;
    let mut merger = Merger::new(taxes.clone());

    let mut complete = Vec::new();
    let mut implied = Vec::new();
    let mut rejected = Vec::new();
    for record in records {
        let stated = record.stated_fields();
        if slot.action != SlotAction::Set {
            complete.extend(identify(&store, record, &taxes).map(|it| (it, stated)));
            continue;
        }

        let id = published_id(&record).to_owned();
        let is_item_row = matches!(&record, Record::Row(row) if row.kind == ImportKind::Items);
        let merged = merge(&store, record, &mut merger).unwrap_or_else(|reason| {
            rejected.push((id, reason));
            Vec::new()
        });
        for record in merged {
            if is_item_row && matches!(record, Record::Department(_) | Record::Tax(_)) {
                implied.push((record, BTreeSet::from([Record::WHOLE.to_owned()])));
            } else {
                complete.push((record, stated.clone()));
            }
        }
    }
    store.check_read_errors()?;

    for (id, reason) in rejected {
        staged.reject(&id, reason);
    }
    if !implied.is_empty() {
        // A department or tax that a row merely mentions must not hide one that is published later.
        staged.add(
            PublishedSlot {
                layer: Layer::Chain,
                ..slot
            },
            implied,
            now_ms,
        )?;
    }
    staged.add(slot, complete, now_ms)
}

/// Turns a published record into complete records that this release can use.
fn merge(
    store: &StoreView<'_>,
    record: Record,
    merger: &mut Merger,
) -> Result<Vec<Record>, String> {
    let settings = store.settings();
    let mut records = match record {
        Record::Row(row) => merger
            .merge_row(*row, Some(store))
            .map_err(|problems| problems.iter().join("; "))?,
        Record::SettingsPatch(text) => {
            let mut old = Settings::clone(&settings);
            if let Record::Settings(own) = store.in_layer(Record::Settings(old.clone())) {
                old = Settings {
                    currency: old.currency,
                    ..own
                };
            }
            vec![Record::Settings(
                validation::merged_settings(&old, &text)?.0,
            )]
        }
        whole => vec![whole],
    };
    adopt_edited_items(&mut records, store);

    let error = records
        .iter()
        .find_map(|it| validation::record_error(it, settings.currency));
    error.map_or(Ok(records), Err)
}

/// Returns some version of the record that a published one refers to, even if its values no longer fit.
fn identify(store: &StoreView<'_>, record: Record, taxes: &[TaxCategory]) -> Option<Record> {
    let row = match record {
        Record::Row(row) => row,
        Record::SettingsPatch(_) => return Some(Record::Settings(Settings::default())),
        whole => return Some(whole),
    };

    let kind = row.kind;
    if kind == ImportKind::Items
        && let Some(item) = store.item(&row.get("item_id").into())
    {
        return Some(Record::Item(item));
    }
    let merged = Merger::new(taxes.to_vec()).merge_row(*row, Some(store));
    merged.ok()?.into_iter().find(|it| kind.matches(it))
}
