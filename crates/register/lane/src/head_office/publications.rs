//! Journals head office's publications as change sets. This needs no quorum, and it is harmless for several
//! lanes to journal the same publication.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use catalog::{
    Item, ItemId, Layer, LayerWrite, PublishedSlot, Recall, RecallIssuer, Record, RecordId,
    RecordKey, RecordSection, RecordWrite, Reference, SlotAction, StoreTag, TaxCategory, TaxId,
};
use ledger::{AppliedPublication, Edit, StagedPublication, StoreId, StoreView, TableError};
use money::{Rate, UnitCost};
use providers::run_on_worker;
use sync::{CommittedStateError, PublicationSink};
use wire::HqPublication;

use crate::register::handle::RegisterHandle;
use crate::store::sample_marker::adopt_edited_item;
use crate::store::{edits, validation};

/// The highest standard rate of VAT, which is Hungary's. Anything above it is for tobacco or luxuries.
const VAT_PERCENT_MAX: u32 = 27;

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

    // Each kind of record is applied as a group, which may refer to the earlier ones.
    let mut groups: Vec<(LayerWrite, Vec<RecordWrite>)> = Vec::new();
    for (record, place) in publication.records().into_iter().zip(1..) {
        match (record, groups.last_mut()) {
            (Ok((layer, write)), Some((last, group)))
                if layer == *last && group[0].key().0 == write.key().0 =>
            {
                group.push(write)
            }
            (Ok((layer, write)), _) => groups.push((layer, vec![write])),
            (Err(error), _) => {
                let reason = format!(
                    "Record {place} cannot be read ({error}): it is from a newer release, or \
                     damaged."
                );
                staged.reject("", reason);
            }
        }
    }

    for (layer, writes) in groups {
        add_group(&mut staged, &layer, writes, now_ms)?;
    }
    staged.into_edits()
}

fn add_group(
    staged: &mut StagedPublication<'_>,
    layer: &LayerWrite,
    writes: Vec<RecordWrite>,
    now_ms: u64,
) -> Result<(), TableError> {
    let store = staged.view(layer.layer)?;
    let slot = layer.in_zone(&store.settings().time_zone);
    let is_set = slot.action == SlotAction::Set;
    let taxes = OwnTaxes::read(&store)?;

    let mut complete = Vec::new();
    let mut created = Vec::new();
    let mut implied = Vec::new();
    let mut introduced = Vec::new();
    let mut rejected = Vec::new();

    let writes = writes.into_iter().map(with_issuer).collect();
    let mut writes = RecordWrite::expand_recalls(writes, &store);
    let replaced = take_replaced_recalls(&mut writes);

    for mut write in writes {
        let key = write.key();
        let before = if replaced.contains(&key) {
            None
        } else {
            store.record(&key)?.map(|record| store.in_layer(record))
        };

        if let RecordWrite::Implied(record) = write {
            match *record {
                _ if !is_set => {}
                Record::Item(item) => introduced.push(Item {
                    tax: taxes.resolve(&item.tax),
                    ..item
                }),
                Record::Stock { item, milli, cost } => {
                    let stock = missing_stock(item, milli, cost, &store)?;
                    complete.extend(stock.map(|it| (it, [Record::WHOLE.into()].into())));
                }
                Record::Tax(tax)
                    if let Some(Record::Tax(old)) = &before
                        && taxes.follows_another_store(&tax.id) =>
                {
                    let current = Record::Tax(old.with_rates_of(&tax));
                    implied.push((current, [Record::WHOLE.into()].into()));
                }
                Record::Tax(tax) if taxes.has_counterpart(&tax) => {}
                other if before.is_none() => implied.push((other, [Record::WHOLE.into()].into())),
                _ => {}
            }
        } else if before.is_none() && !write.creates() && is_another_stores(&key, &store) {
            // Head office sends a change to one store's own record to all the stores in its scope.
        } else if !is_set {
            complete.extend(
                write
                    .apply(before.as_ref())
                    .map(|record| (record, write.fields())),
            );
        } else if key.0 != RecordSection::Stock || store.item(&key.1.as_str().into()).is_some() {
            adopt_edited_item(&mut write, &store);
            match usable_record(&write, before.as_ref(), &taxes, &store) {
                Ok(Record::Item(item)) if before.is_none() => created.push((item, write.fields())),
                Ok(record) => complete.push((record, write.fields())),
                Err(reason) => rejected.push((key.1, reason)),
            }
        }
    }

    store.add_own_terms(
        created
            .iter_mut()
            .map(|(item, fields)| (item, |field: &str| fields.contains(field))),
    )?;
    complete.extend(
        created
            .into_iter()
            .map(|(item, fields)| (Record::Item(item), fields)),
    );

    // Another store's item keeps its terms, but must not escape an age check.
    store.add_own_terms(introduced.iter_mut().filter(|it| !it.archived).map(|item| {
        let has_age = item.age_min.is_some();
        (item, move |field: &str| field != "age_min" || has_age)
    }))?;

    for (id, reason) in rejected {
        staged.reject(&id, reason);
    }
    if !introduced.is_empty() {
        staged.introduce(introduced.into_iter().map(Record::Item).collect())?;
    }
    if !implied.is_empty() {
        // A department or tax that an item merely mentions must not hide one that is published later.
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

/// Removes each write that lifts a recall for which another write states new lots, and returns those recalls' keys.
fn take_replaced_recalls(writes: &mut Vec<RecordWrite>) -> BTreeSet<RecordKey> {
    let stated = writes
        .iter()
        .filter(|it| matches!(it, RecordWrite::Recall(_)) && !it.lifts_recall());
    let stated = BTreeSet::from_iter(stated.map(RecordWrite::key));

    let lifts = writes.extract_if(.., |it| it.lifts_recall() && stated.contains(&it.key()));
    lifts.map(|it| it.key()).collect()
}

/// Marks a published recall as head office's. One that only comes with a shipment is the store's to lift.
fn with_issuer(write: RecordWrite) -> RecordWrite {
    if write.key().0 != RecordSection::Recalls {
        return write;
    }

    let issuer = match write {
        RecordWrite::Implied(_) => RecallIssuer::Store,
        _ => RecallIssuer::HeadOffice,
    };
    match write.apply(None) {
        Some(Record::Recall(recall)) => RecordWrite::Recall(Recall { issuer, ..recall }),
        _ => write,
    }
}

fn is_another_stores((section, id): &RecordKey, store: &dyn Reference) -> bool {
    let id = ItemId::from(id.as_str());
    let is_tagged = matches!(section, RecordSection::Items | RecordSection::Employees);

    is_tagged && id.is_from_a_store() && store.store_tag().is_some_and(|own| !own.owns(&id))
}

/// Returns the part of a suggested count and cost that replaces nothing which the store knows itself.
fn missing_stock(
    item: ItemId,
    mut milli: Option<i64>,
    mut cost: Option<UnitCost>,
    store: &StoreView<'_>,
) -> Result<Option<Record>, TableError> {
    if let Some(level) = store.stock_level(&item)? {
        if level.milli.is_some() || level.journaled_milli != 0 {
            milli = None;
        }
        if level.stock.cost.is_some() {
            cost = None;
        }
    }

    Ok(store
        .item(&item)
        .is_some()
        .then_some(Record::Stock { item, milli, cost }))
}

/// Applies a published write. The error is the reason why this store cannot use it.
fn usable_record(
    write: &RecordWrite,
    before: Option<&Record>,
    taxes: &OwnTaxes,
    store: &StoreView<'_>,
) -> Result<Record, String> {
    let mut record = write
        .apply(before)
        .ok_or_else(|| ledger::missing_record(&write.key()))?;

    let mut currency = store.settings().currency;
    match &mut record {
        Record::Item(item) if before.is_none() || write.states("tax") => {
            item.tax = taxes.resolve(&item.tax)
        }
        Record::Settings(settings) if write.states("currency") => currency = settings.currency,
        Record::Settings(settings) => settings.currency = currency,
        _ => {}
    }

    if let Record::Settings(settings) = &mut record {
        for tax in settings.categories.values_mut().flat_map(|it| &mut it.tax) {
            *tax = taxes.resolve(tax);
        }
    }

    if let Some(other) = write.currency_of_settings().filter(|it| *it != currency) {
        return Err(format!(
            "The settings have amounts in {other}, and the store's currency is {currency}. Publish \
             them to this store in {currency}."
        ));
    }
    validation::record_error(&record, currency).map_or(Ok(record), Err)
}

/// Returns the tax that the chain's items get here unless they name another: the store's general tax, or else its
/// standard rate of VAT, or else the sales tax that most of its taxed items have.
pub(super) fn usual_tax(store: &StoreView<'_>) -> Result<Option<TaxCategory>, TableError> {
    let mut taxes = store.general_tax_candidates()?;
    if let Some(general) = catalog::general_tax(&taxes) {
        return Ok(Some(general.clone()));
    }

    taxes.retain(|tax| tax.rate != Rate::ZERO);

    // Most of a grocery's items have a reduced rate of VAT. Sales taxes are the other way around: the highest is for liquor.
    let is_vat = |tax: &&TaxCategory| tax.rate <= Rate::from_percent(VAT_PERCENT_MAX);
    if taxes.iter().all(|tax| tax.included)
        && let Some(standard) = taxes.iter().filter(is_vat).max_by_key(|tax| tax.rate)
    {
        return Ok(Some(standard.clone()));
    }

    let mut counts = BTreeMap::<TaxId, usize>::new();
    if !taxes.is_empty() {
        store.each_item(&mut |item| *counts.entry(item.tax.clone()).or_default() += 1);
    }

    let default = catalog::default_tax(&taxes);
    let usual = taxes.into_iter().max_by_key(|tax| {
        (
            counts.get(&tax.id).copied(),
            Some(&tax.id.0) == default.as_ref(),
        )
    });
    store.check_read_errors().map(|()| usual)
}

/// The store's taxes, for translating the ids by which head office names them.
struct OwnTaxes {
    all: Vec<TaxCategory>,
    /// The taxes whose rates the store has chosen itself.
    chosen: Vec<TaxCategory>,
    usual: Option<TaxId>,
    tag: Option<StoreTag>,
}

impl OwnTaxes {
    fn read(store: &StoreView<'_>) -> Result<OwnTaxes, TableError> {
        Ok(OwnTaxes {
            all: store.taxes()?,
            chosen: store.general_tax_candidates()?,
            usual: usual_tax(store)?.map(|it| it.id),
            tag: store.store()?.map(|it| it.store.tag()),
        })
    }

    /// Returns whether the rest of the chain knows one of this store's taxes under an id.
    fn is_sent_as(&self, own: &TaxCategory, id: &TaxId) -> bool {
        self.tag.is_some_and(|tag| own.id.of_store(tag) == *id)
    }

    /// Returns whether a tax has come with another store's item, and this store has not changed it.
    fn follows_another_store(&self, id: &TaxId) -> bool {
        id.at_home().is_some() && self.chosen.iter().all(|own| own.id != *id)
    }

    /// Returns whether the store has its own version of a tax that came with an item, and so does not need that one.
    fn has_counterpart(&self, sent: &TaxCategory) -> bool {
        self.all
            .iter()
            .any(|own| own.stands_for(sent) || self.is_sent_as(own, &sent.id))
    }

    /// Returns the store's tax for a published item. Rates differ between stores, so head office may name a tax that
    /// each store defines for itself.
    fn resolve(&self, published: &TaxId) -> TaxId {
        let find = |id: &TaxId| self.all.iter().find(|tax| tax.id == *id);

        // Head office sends a store's tax wherever it is named, so it is missing only where it has a counterpart.
        let sent = find(published);
        let counterpart = published.at_home().and_then(|id| find(&id)).filter(|own| {
            self.is_sent_as(own, published) || sent.is_none_or(|it| own.stands_for(it))
        });
        if let Some(tax) = counterpart.or(sent) {
            return tax.id.clone();
        }

        // Another store's tax may have the name, but this store has never chosen its rate.
        let mut own = self.all.iter().filter(|tax| tax.id.at_home().is_none());
        match own.find(|tax| catalog::slugify(&tax.name) == published.0) {
            Some(tax) => tax.id.clone(),
            None if published.0 == TaxId::STANDARD => {
                self.usual.as_ref().unwrap_or(published).clone()
            }
            None => published.clone(),
        }
    }
}
