//! Journals head office's publications as change sets. This needs no quorum, and it is harmless for several
//! lanes to journal the same publication.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use async_trait::async_trait;
use catalog::{
    BookVersion, ConflictRule, Customer, CustomerId, Department, DepartmentId, Employee,
    EmployeeId, ImportKind, Item, ItemCode, ItemId, Merger, Recall, Record, RecordKind, Reference,
    RowPatch, Settings, TaxCategory, TaxId,
};
use ledger::{ChangeSource, Edit, StoreId, StoreView, TableError};
use providers::run_on_worker;
use sync::{CommittedStateError, PublicationSink};
use wire::HqPublication;

use crate::edits;
use crate::head_office::validation;
use crate::register::RegisterHandle;

/// Applies publications to this lane's tentative state.
pub struct PublicationJournal(pub RegisterHandle);

fn sink_error(error: impl ToString) -> CommittedStateError {
    CommittedStateError(error.to_string())
}

/// The rows of a publication that have a `valid_from`, by that time.
type AnnouncedRows = BTreeMap<String, Vec<RowPatch>>;

impl PublicationJournal {
    /// Schedules announced rows, so that they take effect on time without a connection to head office.
    async fn schedule(
        &self,
        author: String,
        start: String,
        rows: Vec<RowPatch>,
    ) -> Result<(), CommittedStateError> {
        let journal = PublicationJournal(self.0.clone());
        let work = async move { journal.read(|store| scheduled_edit(author, &start, rows, store)) };
        let built = run_on_worker(&self.0.sources.core.disk, "edit", work);
        let edit = built.await.map_err(sink_error)??;
        if !edit.records.is_empty() {
            edits::submit(&self.0, edit).await.map_err(sink_error)?;
        }
        Ok(())
    }

    fn read<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, CommittedStateError> {
        let tentative = &self.0.sources.core.tentative;
        let result = tentative.view(read);
        result.map_err(sink_error)
    }
}

#[async_trait]
impl PublicationSink for PublicationJournal {
    fn last_applied(&self) -> Result<Option<(StoreId, u64)>, CommittedStateError> {
        self.read(|view| {
            let Some(store) = view.store()? else {
                return Ok(None);
            };
            Ok(Some((store.store, view.applied_publications()?.last)))
        })
    }

    async fn apply_publication(
        &self,
        after: u64,
        publication: HqPublication,
    ) -> Result<(), CommittedStateError> {
        let number = publication.number;
        let journal = PublicationJournal(self.0.clone());
        // Merging a catalog takes too long to run on the threads that also send heartbeats.
        let work =
            async move { journal.read(|store| publication_edit(&publication, after, store)) };
        let built = run_on_worker(&self.0.sources.core.disk, "edit", work);
        let (edit, announced) = built.await.map_err(sink_error)??;
        let author = edit.author.clone();
        edits::submit(&self.0, edit).await.map_err(sink_error)?;
        for (start, rows) in announced {
            // Head office repeats these rows at their start time, so a failure only delays them.
            if let Err(error) = self.schedule(author.clone(), start, rows).await {
                tracing::warn!(%error, number, "cannot schedule the dated rows of a publication");
            }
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

/// Builds the edit for rows that start at one time. It omits the rows that the store cannot use or may want to
/// override. Those are handled like any other row when head office repeats them.
fn scheduled_edit(
    author: String,
    start: &str,
    rows: Vec<RowPatch>,
    store: &StoreView<'_>,
) -> Result<Edit, TableError> {
    let mut staged = StagedRecords::new(store)?;
    let mut edit = Edit {
        source: ChangeSource::Accepted,
        starts_ms: validation::valid_from_ms(start, &staged.settings.time_zone).ok(),
        ..Edit::new(author, Vec::new())
    };
    let mut kind = None;
    let mut merger = Merger::default();
    if edit.starts_ms.is_none() {
        return Ok(edit);
    }
    for row in rows {
        let rule = staged.settings.conflict_rule(match row.kind {
            ImportKind::Taxes => RecordKind::Taxes,
            _ => RecordKind::Prices,
        });
        if matches!(rule, ConflictRule::Store | ConflictRule::Ask) {
            continue;
        }
        if kind.replace(row.kind) != Some(row.kind) {
            staged.catch_up(&edit.records);
            merger = Merger::new(staged.taxes.values().cloned().collect());
        }
        let stated = Arc::new(
            row.columns()
                .map(Record::field_of_column)
                .map(str::to_owned)
                .collect(),
        );
        let merged = merger.merge_row(row, Some(&staged)).unwrap_or_default();
        for record in staged.accept(merged).unwrap_or_default() {
            edit.push_with_stated(record, &stated);
        }
    }
    store.remove_unusable(&mut edit.records)?;
    store.check_read_errors()?;
    Ok(edit)
}

/// Builds the edit that applies a publication. `store` must have applied all publications up to `after`.
fn publication_edit(
    publication: &HqPublication,
    after: u64,
    store: &StoreView<'_>,
) -> Result<(Edit, AnnouncedRows), TableError> {
    let mut announced = AnnouncedRows::new();
    let mut edit = Edit {
        source: ChangeSource::Publication {
            number: publication.number,
            after,
            at_ms: publication.at_ms,
        },
        ..Edit::new(format!("head office: {}", publication.author), Vec::new())
    };
    let mut staged = StagedRecords::new(store)?;
    let mut merger = Merger::default();
    let mut kind = None;
    let mut stated = Arc::new(BTreeSet::new());
    for (record, place) in publication.records().into_iter().zip(1..) {
        let (merged, named) = match record {
            Ok(Record::Row(row)) if !row.get(RowPatch::VALID_FROM).is_empty() => {
                let start = row.get(RowPatch::VALID_FROM).to_owned();
                announced.entry(start).or_default().push(*row);
                continue;
            }
            Ok(Record::Row(row)) => {
                // Each kind of row is merged like a file of its own, which may refer to the earlier ones.
                if kind.replace(row.kind) != Some(row.kind) {
                    staged.catch_up(&edit.records);
                    merger = Merger::new(staged.taxes.values().cloned().collect());
                }
                let fields = row.columns().map(Record::field_of_column);
                let named = fields.map(str::to_owned).collect();
                let merged = merger.merge_row(*row, Some(&staged)).map_err(|problems| {
                    Vec::from_iter(problems.iter().map(ToString::to_string)).join("; ")
                });
                (merged, named)
            }
            Ok(Record::SettingsPatch(text)) => {
                let merged = validation::merged_settings(&staged.settings, &text);
                let merged = merged.map(|(settings, _)| vec![Record::Settings(settings)]);
                (merged, validation::named_settings(&text))
            }
            Ok(record) => (Ok(vec![record]), BTreeSet::new()),
            Err(error) => {
                edit.skipped.push(format!(
                    "Record {place} cannot be read ({error}): it is from a newer release, or \
                     damaged."
                ));
                continue;
            }
        };
        if *stated != named {
            stated = Arc::new(named);
        }
        match merged.and_then(|records| staged.accept(records)) {
            Ok(records) => {
                for record in records {
                    edit.push_with_stated(record, &stated);
                }
            }
            Err(reason) => edit.skipped.push(reason),
        }
    }
    store.check_read_errors()?;
    Ok((edit, announced))
}

/// The store's records, together with those that earlier parts of a publication add.
struct StagedRecords<'a> {
    store: &'a dyn Reference,
    /// The number of the publication's records that have been added.
    count: usize,
    settings: Arc<Settings>,
    taxes: BTreeMap<TaxId, TaxCategory>,
    departments: BTreeMap<DepartmentId, Department>,
    items: BTreeMap<ItemId, Item>,
    codes: BTreeMap<String, ItemId>,
}

impl<'a> StagedRecords<'a> {
    fn new(store: &'a StoreView<'_>) -> Result<StagedRecords<'a>, TableError> {
        let taxes = store.taxes()?.into_iter();
        Ok(StagedRecords {
            store,
            count: 0,
            settings: store.settings(),
            taxes: taxes.map(|tax| (tax.id.clone(), tax)).collect(),
            departments: BTreeMap::new(),
            items: BTreeMap::new(),
            codes: BTreeMap::new(),
        })
    }

    /// Checks that this release can use the records. New settings apply to the records that follow.
    fn accept(&mut self, records: Vec<Record>) -> Result<Vec<Record>, String> {
        for record in &records {
            if let Some(reason) = validation::record_error(record, self.settings.currency) {
                return Err(reason);
            }
            if let Record::Settings(settings) = record {
                self.settings = Arc::new(settings.clone());
            }
        }
        Ok(records)
    }

    /// Adds the records that have been merged since the last call.
    fn catch_up(&mut self, records: &[Record]) {
        for record in &records[std::mem::replace(&mut self.count, records.len())..] {
            match record {
                Record::Tax(tax) => _ = self.taxes.insert(tax.id.clone(), tax.clone()),
                Record::Department(one) => _ = self.departments.insert(one.id.clone(), one.clone()),
                Record::Item(item) => {
                    let codes = item.codes.iter().map(|code| (code.key(), item.id.clone()));
                    self.codes.extend(codes);
                    self.items.insert(item.id.clone(), item.clone());
                }
                _ => {}
            }
        }
    }
}

impl Reference for StagedRecords<'_> {
    fn version(&self) -> BookVersion {
        self.store.version()
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.get(id).cloned().or_else(|| self.store.item(id))
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        match self.codes.get(&code.key()) {
            Some(id) => self.item(id),
            None => self.store.item_by_code(code),
        }
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        let staged = self.departments.get(id).cloned();
        staged.or_else(|| self.store.department(id))
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.taxes.get(id).cloned()
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.store.employee(id)
    }

    fn customer(&self, id: &CustomerId) -> Option<Customer> {
        self.store.customer(id)
    }

    fn settings(&self) -> Arc<Settings> {
        self.settings.clone()
    }

    fn recall(&self, item: &ItemId) -> Option<Recall> {
        self.store.recall(item)
    }
}
