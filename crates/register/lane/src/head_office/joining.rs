//! Shows a store what its chain would change, before it joins.
//!
//! The review only reads. It stages the chain's first publication exactly as the store will apply it.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    CategoryDefaults, Item, ItemId, PromotionRecord, PromotionSection, Record, RecordKey,
    RecordSection, Reference, Settings, TaxCategory, TaxId,
};
use i18n::{Note, enroll};
use itertools::Itertools;
use ledger::{Counterpart, RecordChange, StoreId, StoreView, TableError};
use sync::{HqLink, HqLinkError};
use wire::{HqChunkSource, HqPublication};

use super::publications::{publication_edits, usual_tax};

/// The number of items that a review names for each kind of difference, and of other records.
const EXAMPLES_MAX: usize = 5;
const NAMES_MAX: usize = 20;

/// The ways in which a chain's records meet a store's own.
#[derive(Default)]
pub struct JoinReview {
    /// The store's items and the chain's that replace them.
    duplicates: Vec<(Item, Item)>,
    /// The effects of those merges on anything but prices.
    merge_effects: Vec<Note>,
    namesakes: Vec<Note>,
    /// The store's items and the chain's that share a barcode, but stay two items.
    kept_apart: Vec<(Item, Item)>,
    added_items: usize,
    /// The reason for each of the chain's records that the store cannot use.
    refusals: Vec<String>,
    /// The store's items that the chain has recalled, each with the reason.
    recalled: Vec<String>,
    /// An item for each tax whose rate head office has not chosen, or that the store would lack.
    unsettled_taxes: Vec<Note>,
    /// An item for each category in which the store's own items lack the chain's defaults.
    unmet_defaults: Vec<Note>,
    /// The store's taxes and the chain's other versions of them.
    taxes: Vec<(TaxCategory, TaxCategory)>,
    /// The tax that the chain's items get, if the store has no standard one.
    guessed_tax: Option<TaxCategory>,
    /// The changes that the store has scheduled for that tax, by their start.
    scheduled_rates: Vec<(u64, TaxCategory)>,
    employees: Vec<String>,
    promotions: Vec<String>,
    /// The store's promotions whose ids mean other ones in the chain.
    displaced: Vec<PromotionRecord>,
    settings: Vec<String>,
    replaced: Vec<Note>,
}

/// Downloads everything that head office has published for a store that has applied nothing yet.
pub(crate) async fn first_publication(
    link: &dyn HqLink,
    store: StoreId,
) -> Result<Option<HqPublication>, HqLinkError> {
    let Some(manifest) = link.next_publication(store, 0).await? else {
        return Ok(None);
    };

    let mut chunks = Vec::new();
    for source in manifest.chunks {
        chunks.push(match source {
            HqChunkSource::Inline(chunk) => chunk,
            HqChunkSource::Stored(hash) => link.fetch_chunk(store, hash).await?,
        });
    }
    Ok(Some(HqPublication {
        number: manifest.number,
        author: manifest.author,
        at_ms: manifest.at_ms,
        chunks,
    }))
}

fn list(names: &[String]) -> String {
    let more = (names.len() > NAMES_MAX).then_some("…");
    names
        .iter()
        .map(String::as_str)
        .take(NAMES_MAX)
        .chain(more)
        .join(", ")
}

/// Describes each of the store's category defaults that the chain replaces, and the one that takes its place.
fn replaced_defaults(own: &Settings, chains: &Settings) -> Vec<(String, String)> {
    let terms = |it: CategoryDefaults| {
        [
            it.tax.map(|tax| tax.0),
            it.age_min.map(|years| format!("{years}+")),
            it.ebt
                .map(|is_eligible| format!("EBT {}", if is_eligible { '+' } else { '-' })),
        ]
    };

    let mut replaced = Vec::new();
    for category in own.categories.keys() {
        let [ours, theirs] = [own, chains].map(|it| terms(it.defaults_of(category)));
        for pair in ours.into_iter().zip(theirs) {
            if let (Some(ours), Some(theirs)) = pair
                && ours != theirs
            {
                replaced.push((
                    format!("{category} ({ours})"),
                    format!("{category} ({theirs})"),
                ));
            }
        }
    }
    replaced
}

/// Returns the items among `records` that others link to or contain.
fn linked_items(records: &BTreeMap<RecordKey, Record>) -> BTreeMap<ItemId, Item> {
    let items = records.values().filter_map(|record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    });
    let links = items.flat_map(|it| it.selling.companions());

    let found =
        links.filter_map(
            |id| match records.get(&(RecordSection::Items, id.0.clone()))? {
                Record::Item(item) => Some((id.clone(), item.clone())),
                _ => None,
            },
        );
    found.collect()
}

impl JoinReview {
    /// Reviews joining a chain that has published nothing yet.
    pub fn of_empty_chain(store: &StoreView<'_>) -> Result<JoinReview, TableError> {
        let mut review = JoinReview::default();
        if store.tax(&TaxId::STANDARD.into()).is_none() {
            review.guessed_tax = usual_tax(store)?;
        }
        let Some(general) = &review.guessed_tax else {
            return Ok(review);
        };

        for id in store.scheduled_change_sets()? {
            let set = store.scheduled_change_set(&id)?;
            for change in set.into_iter().flat_map(|it| it.changes) {
                if let Record::Tax(tax) = change.record
                    && tax.id == general.id
                {
                    review.scheduled_rates.push((id.ms, tax));
                }
            }
        }
        Ok(review)
    }

    pub fn new(
        first: &HqPublication,
        store: &StoreView<'_>,
        now_ms: u64,
    ) -> Result<JoinReview, TableError> {
        let edits = publication_edits(first, 0, store, now_ms)?;
        let refusals = Vec::from_iter(edits.iter().flat_map(|edit| edit.skipped.clone()));
        let changes = Vec::from_iter(edits.into_iter().rev().flat_map(|edit| edit.published));
        let records = store.preview_changes(&changes)?.into_iter();

        let mut review = JoinReview {
            refusals,
            ..JoinReview::of_empty_chain(store)?
        };
        let mut named_taxes = BTreeMap::new();
        let records = BTreeMap::from_iter(records.map(|it| (it.key(), it)));
        let linked = linked_items(&records);
        let settings = records
            .get(&(RecordSection::Settings, String::new()))
            .cloned();
        for (key, new) in records {
            if let Record::Item(item) = &new
                && !item.archived
                && !named_taxes.contains_key(&item.tax)
            {
                named_taxes.insert(item.tax.clone(), item.description.clone());
            }

            let old = store.record(&key)?;
            if old.as_ref() != Some(&new) {
                review.add(old, new, store)?;
            }
        }

        if let Some(Record::Settings(after)) = settings {
            review.unmet_defaults = review.describe_unmet_defaults(&after, store)?;
        }

        let price_change =
            |(own, chains): &(Item, Item)| own.price.minor().abs_diff(chains.price.minor());
        review
            .duplicates
            .sort_by_key(|pair| std::cmp::Reverse(price_change(pair)));

        let stating = |field: &str| {
            let states = |it: &&RecordChange| {
                let published = it.published.as_ref();
                published.is_some_and(|it| it.fields.iter().any(|stated| stated == field))
            };
            BTreeSet::from_iter(changes.iter().filter(states).map(|it| it.record.key().1))
        };
        let terms = ["tax", "age_min", "deposit", "linked"].map(|field| (field, stating(field)));
        let is_stated = |id: &ItemId, field: &str| {
            let mut terms = terms.iter();
            terms.any(|(term, items)| *term == field && items.contains(&id.0))
        };

        // Any other age or deposit is this store's own, which other stores lack.
        for (_, chains) in &mut review.duplicates {
            chains
                .age_min
                .take_if(|_| !is_stated(&chains.id, "age_min"));
            chains
                .deposit
                .take_if(|_| !is_stated(&chains.id, "deposit"));
        }

        let item_of = |id: &ItemId| store.item(id).or_else(|| linked.get(id).cloned());
        let sold = review
            .duplicates
            .iter()
            .chain(&review.kept_apart)
            .map(|(own, chains)| {
                let derive = |item| admin::with_terms_of_parts(item, &item_of);
                (derive(own), derive(chains))
            });
        let lacking = admin::terms_only_in_store(&sold.collect_vec(), &item_of);
        for (own, chains) in &mut review.duplicates {
            let id = chains.id.clone();
            admin::keep_unstated_terms(own, chains, &|field| is_stated(&id, field), &item_of);
        }

        let published_tax = |id: &TaxId| {
            changes.iter().find_map(|it| match &it.record {
                Record::Tax(tax) if tax.id == *id => Some(tax.clone()),
                _ => None,
            })
        };
        let kept = review.kept_taxes();
        let kept_tax = |id: &TaxId| {
            kept.iter().find_map(|record| match record {
                Record::Tax(tax) if tax.id == *id => Some(tax.clone()),
                _ => None,
            })
        };
        let tax_of = |id: &TaxId| {
            store
                .tax(id)
                .or_else(|| kept_tax(id))
                .or_else(|| published_tax(id))
        };
        let scheduled = store.scheduled_items()?;
        review.merge_effects = admin::merge_effects(
            &review.duplicates,
            &scheduled,
            &|_, id| tax_of(id),
            &item_of,
        );

        let general = usual_tax(store)?;
        for (tax, name) in &named_taxes {
            if let Some((charged, general)) = tax_of(tax).zip(general.as_ref()) {
                review
                    .unsettled_taxes
                    .extend(admin::review_tax_inclusion(name, &charged, general));
            }

            // Such a tax is another store's, or is this store's own with an id that may mean something else.
            let is_unchosen = tax.at_home().is_some() || published_tax(tax).is_none();

            let note = match tax_of(tax) {
                _ if tax.is_untaxed() => continue,
                None => enroll::TaxLacking { name, tax }.note(),
                Some(charged) if is_unchosen && tax.0 != TaxId::STANDARD => {
                    let tax = format!("{} ({})", charged.name, charged.rate);
                    enroll::TaxCharged { name, tax }.note()
                }
                Some(_) => continue,
            };
            review.unsettled_taxes.push(note);
        }

        let pairs = review.duplicates.iter();
        let pairs = pairs.map(|(own, chains)| (own.clone(), admin::regrouped(own, chains)));
        let promotions = store.promotions_at(store.version())?.unwrap_or_default();
        let regrouping =
            admin::review_regrouping(&pairs.collect_vec(), &store.settings(), &promotions);
        review
            .merge_effects
            .extend(lacking.into_iter().chain(regrouping));
        Ok(review)
    }

    fn describe_unmet_defaults(
        &self,
        after: &Settings,
        store: &StoreView<'_>,
    ) -> Result<Vec<Note>, TableError> {
        let merged = BTreeSet::from_iter(self.duplicates.iter().map(|(own, _)| &own.id));

        let mut kept = Vec::new();
        store.each_item(&mut |item| {
            kept.extend((!merged.contains(&item.id)).then(|| item.clone()));
        });
        store.check_read_errors()?;

        Ok(admin::review_own_items(
            kept.iter(),
            &store.settings(),
            after,
        ))
    }

    fn add(
        &mut self,
        old: Option<Record>,
        new: Record,
        store: &StoreView<'_>,
    ) -> Result<(), TableError> {
        let replaced = |ours: &str, theirs: &str| enroll::Replaced { ours, theirs }.note();

        match (old, new) {
            (Some(Record::Item(own)), Record::Item(chains)) => self.duplicates.push((own, chains)),
            (None, Record::Item(chains)) => {
                let known = self.duplicates.len();
                for counterpart in store.counterparts(&chains)? {
                    match counterpart {
                        Counterpart::Duplicate(own) => self.duplicates.push((own, chains.clone())),
                        namesake => {
                            self.namesakes.push(namesake.describe(&chains));

                            if let Counterpart::Namesake { own, .. } = namesake
                                && own
                                    .codes
                                    .iter()
                                    .any(|it| it.is_universal() && chains.codes.contains(it))
                            {
                                self.kept_apart.push((own, chains.clone()));
                            }
                        }
                    }
                }
                self.added_items += usize::from(self.duplicates.len() == known);
            }
            (Some(Record::Tax(own)), Record::Tax(chains))
                if (own.rate, own.included, &own.parts)
                    != (chains.rate, chains.included, &chains.parts) =>
            {
                self.taxes.push((own, chains));
            }
            // The store's general tax has another id, but the chain's items must get its rate too.
            (None, Record::Tax(chains)) if chains.id.0 == TaxId::STANDARD => {
                let usual = usual_tax(store)?;
                if let Some(own) = usual.filter(|it| it.rate != chains.rate) {
                    let id = chains.id.clone();
                    self.taxes.push((TaxCategory { id, ..own }, chains));
                }
            }
            (Some(Record::Employee(own)), Record::Employee(chains)) => {
                self.replaced.push(replaced(&own.name, &chains.name))
            }
            (None, Record::Employee(chains)) if !chains.left => self.employees.push(chains.name),
            (old, Record::Promotion(chains))
                if chains.section() == PromotionSection::Promotion && !chains.is_removed() =>
            {
                match old {
                    Some(Record::Promotion(own))
                        if own.name() == chains.name() && !own.is_removed() =>
                    {
                        self.replaced.push(replaced(&own.name(), &chains.name()))
                    }
                    Some(Record::Promotion(own)) if !own.is_removed() => {
                        self.displaced.push(own);
                        self.promotions.push(chains.name());
                    }
                    _ => self.promotions.push(chains.name()),
                }
            }
            (_, Record::Recall(recall)) if !recall.is_lifted() => {
                let own = store.item(&recall.item);
                self.recalled
                    .extend(own.map(|it| format!("{} ({})", it.description, recall.reason)));
            }
            (Some(own @ Record::Settings(_)), chains) => {
                let fields = own.changed_fields(&chains);
                let names = fields
                    .iter()
                    .map(|field| Settings::name_of_field(field).replace('_', " "));
                self.settings.extend(names.dedup());

                if let (Record::Settings(own), Record::Settings(chains)) = (&own, &chains) {
                    for (ours, theirs) in replaced_defaults(own, chains) {
                        self.replaced.push(replaced(&ours, &theirs));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns the store's taxes that the chain would replace, and its general tax under the id that the chain uses.
    /// The store and head office then agree on which tax that is, whatever the store adds later.
    pub fn kept_taxes(&self) -> Vec<Record> {
        let general = self.guessed_tax.clone().map(|tax| TaxCategory {
            id: TaxId::STANDARD.into(),
            ..tax
        });

        let replaced = self.taxes.iter().map(|(own, _)| own.clone());
        let kept = replaced.chain(general).unique_by(|tax| tax.id.clone());
        kept.map(Record::Tax).collect()
    }

    /// Returns the changes that the store has scheduled for its general tax, under the id that the chain uses. Each comes
    /// with its start, in milliseconds since the Unix epoch.
    pub fn scheduled_taxes(&self) -> impl Iterator<Item = (u64, Record)> {
        let scheduled = self.scheduled_rates.iter();
        scheduled.map(|(ms, tax)| (*ms, Record::Tax(tax.with_id(&TaxId::STANDARD.into()))))
    }

    /// Returns the records that move the store's promotions away from the ids that the chain uses for others.
    pub fn moved_promotions(&self, store: StoreId) -> Vec<Record> {
        let moved = self.displaced.iter().filter_map(|own| {
            let renamed = own.with_id(&format!("{:.40}-{}", own.id, store.mark()))?;
            Some([PromotionRecord::removed(&own.id), renamed])
        });
        moved.flatten().map(Record::Promotion).collect()
    }

    /// Returns one sentence for each difference. There are none if the chain touches nothing of the store's own, and
    /// the store can sell all of its items.
    pub fn differences(&self) -> Vec<Note> {
        let mut notes = Vec::new();
        if let Some(reason) = self.refusals.first() {
            let count = self.refusals.len();
            notes.push(enroll::RecordsRefused { count, reason }.note());
        }

        if !self.duplicates.is_empty() {
            let count_if = |differs: fn(&Item, &Item) -> bool| {
                self.duplicates
                    .iter()
                    .filter(|(own, chains)| differs(own, chains))
                    .count()
            };
            let summary = enroll::ItemsMerged {
                count: self.duplicates.len(),
                prices: count_if(|own, chains| own.exact_price() != chains.exact_price()),
                terms: count_if(|own, chains| {
                    let [own, chains] = [own, chains].map(|it| {
                        (
                            &it.department,
                            &it.tax,
                            it.age_min,
                            it.deposit,
                            &it.selling.linked,
                        )
                    });
                    own != chains
                }),
            };
            notes.push(summary.note());

            let examples = self.duplicates.iter().take(EXAMPLES_MAX);
            notes.extend(
                examples.map(|(own, chains)| Counterpart::Duplicate(own.clone()).describe(chains)),
            );
        }
        notes.extend(self.merge_effects.iter().cloned());
        notes.extend(self.unmet_defaults.iter().take(NAMES_MAX).cloned());
        notes.extend(self.unsettled_taxes.iter().take(NAMES_MAX).cloned());

        if !self.recalled.is_empty() {
            let count = self.recalled.len();
            let names = list(&self.recalled);
            notes.push(enroll::ItemsRecalled { count, names }.note());
        }
        if !self.namesakes.is_empty() {
            notes.push(
                enroll::CodesKept {
                    count: self.namesakes.len(),
                }
                .note(),
            );
            notes.extend(self.namesakes.iter().take(EXAMPLES_MAX).cloned());
        }
        if let Some(tax) = &self.guessed_tax {
            notes.push(
                enroll::TaxGuessed {
                    name: &tax.name,
                    rate: tax.rate,
                }
                .note(),
            );
        }
        for (_, tax) in &self.scheduled_rates {
            notes.push(
                enroll::RateScheduled {
                    name: &tax.name,
                    rate: tax.rate,
                }
                .note(),
            );
        }
        for (own, chains) in &self.taxes {
            notes.push(
                enroll::TaxKept {
                    ours: format!("{} ({})", own.rate, own.name),
                    theirs: format!("{} ({})", chains.rate, chains.name),
                }
                .note(),
            );
        }
        notes.extend(self.replaced.iter().take(NAMES_MAX).cloned());
        let moved = self.displaced.iter().take(NAMES_MAX);
        notes.extend(moved.map(|own| enroll::PromotionMoved { name: own.name() }.note()));
        if notes.is_empty() && self.settings.is_empty() && self.promotions.is_empty() {
            return notes;
        }

        if !self.settings.is_empty() {
            notes.push(
                enroll::SettingsReplaced {
                    names: list(&self.settings),
                }
                .note(),
            );
        }
        if !self.promotions.is_empty() {
            notes.push(
                enroll::PromotionsAdded {
                    names: list(&self.promotions),
                }
                .note(),
            );
        }
        if !self.employees.is_empty() {
            notes.push(
                enroll::StaffAdded {
                    names: list(&self.employees),
                }
                .note(),
            );
        }
        if self.added_items > 0 {
            notes.push(
                enroll::ItemsAdded {
                    count: self.added_items,
                }
                .note(),
            );
        }
        notes
    }
}
