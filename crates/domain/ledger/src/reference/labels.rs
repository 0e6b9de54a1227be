//! The labels on a store's shelves, their barcodes, and the shelf price guarantee (P17).
//!
//! The label on a shelf is a record like any other, so a scan is a change set: it needs no quorum, merges in any order,
//! and is pinned by an open sale together with the prices.
//!
//! Invariant: a change set that changes a guaranteed item, or starts to guarantee it, leaves it with a label.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    BookVersion, ConflictRule, Gtin, Item, ItemCode, ItemId, LabelSale, Record, Reference,
    Settings, ShelfLabel,
};
use model::{BusinessDay, LocalTime, Receipt, SaleSite, ShelfTerms, WaitingLabel, WaitingLabels};
use money::{Money, Rounding};
use promotions::{CompiledBook, PromotionFile, SaleLocation};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::state::tables::key_after;
use crate::{RecordChange, Result, Revision, Rows, StoreView, Table, TableError};

/// The number of labels that are read in one snapshot.
const PAGE_LABELS: usize = 1000;
/// The number of barcodes that are tried for a label. Two labels share their first one about once in a billion times.
const CODE_ATTEMPTS_MAX: u32 = 8;

/// A label that has been printed with a barcode of its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrintedLabel {
    pub code: Gtin,
    pub label: ShelfLabel,
    /// The day on which it was last printed.
    pub day: BusinessDay,
}

/// Works out what a label must say.
pub struct LabelPricer {
    book: CompiledBook,

    place: SaleLocation,
}

impl LabelPricer {
    /// Fails with the first problem in the text of the store's promotions.
    pub fn new(promotions: &str, settings: &Settings) -> Result<LabelPricer, String> {
        let describe =
            |problems: Vec<promotions::PromotionFileProblem>| format!("{:?}", problems.first());
        let mut file = PromotionFile::default();
        if !promotions.is_empty() {
            file = PromotionFile::parse(promotions).map_err(describe)?;
        }

        Ok(LabelPricer {
            book: CompiledBook::compile(&file, settings.currency).map_err(describe)?,

            place: SaleSite::from_settings(settings, 1).to_location(),
        })
    }

    /// Returns the label that states an item's price at a moment.
    pub fn label(&self, item: &Item, at: LocalTime) -> ShelfLabel {
        let offer = self.book.shelf_offer(item, &self.place, at.into());
        let sale = offer.map(|it| LabelSale {
            price: it.price,
            last_day: it.last_day.map(|day| day.to_date().to_string()),
            promotions: it.promotions,
        });
        ShelfLabel {
            sale,
            ..ShelfLabel::regular(item)
        }
    }

    /// Describes how a guaranteed item's label holds its price back, if it does.
    fn waiting(&self, item: &Item, shelf: &ShelfLabel, now: LocalTime) -> Option<WaitingLabel> {
        let promised = shelf.sale_price_on(&now.business_day().to_string());
        let is_raised = item.exact_price().hundredths() > shelf.price.hundredths();
        if !is_raised && promised.is_none() {
            return None;
        }

        let mut held = item.clone();
        if is_raised {
            held.set_price(shelf.price);
        }
        let offered = self.label(&held, now).shown_price();
        let promised = promised.filter(|price| *price < offered.ceiling);

        (is_raised || promised.is_some()).then(|| WaitingLabel {
            item: item.id.clone(),
            description: model::truncate_text(&item.description),
            charged: promised.map_or(offered, Into::into),
            due: self.label(item, now).shown_price(),
            is_raised,
            promotions: promised
                .and(shelf.sale.as_ref())
                .map(|it| it.promotions.clone())
                .unwrap_or_default(),
            cost: Money::zero(item.price.currency()),
        })
    }
}

/// A search for the labels that are waiting, which reads a large store in several snapshots.
pub struct WaitingSearch {
    pricer: LabelPricer,
    now: LocalTime,
    costs: BTreeMap<ItemId, i64>,
    after: Option<ItemId>,
    found: WaitingLabels,
}

impl WaitingSearch {
    pub fn new(store: &StoreView<'_>, now: LocalTime) -> Result<WaitingSearch> {
        let settings = store.settings();
        let is_guaranteed = settings.has_guarantee();
        let promotions = if is_guaranteed {
            store.promotions_at(store.version())?
        } else {
            None
        };

        let first =
            BusinessDay::from_number(now.business_day().number() + 1 - WaitingLabels::COST_DAYS);
        let mut costs = BTreeMap::<ItemId, i64>::new();
        for row in
            Rows::new(store.tables, Table::WaitCost).starting_at(first.to_string().into_bytes())
        {
            let (item, minor): (ItemId, i64) = decode(&row?.1)?;
            crate::accumulate(costs.entry(item).or_default(), minor);
        }

        Ok(WaitingSearch {
            pricer: LabelPricer::new(&promotions.unwrap_or_default(), &settings)
                .map_err(TableError::unreadable)?,
            now,
            after: None,
            found: WaitingLabels {
                at_ms: now.unix_ms,
                publication: store.applied_publications()?.last,
                is_guaranteed,
                count: 0,
                labels: Vec::new(),
                cost: Money::from_minor(
                    costs.values().fold(0, |sum, it| sum.saturating_add(*it)),
                    settings.currency,
                ),
            },
            costs,
        })
    }

    /// Searches one page of labels. Returns `false` once there are no more.
    pub fn advance(&mut self, store: &StoreView<'_>) -> Result<bool> {
        if !self.found.is_guaranteed {
            return Ok(false);
        }

        let page = store.shelf_labels_after(self.after.as_ref())?;
        let settings = store.settings();
        for shelf in &page {
            if let Some(item) = store.item(&shelf.item)
                && let Some(shelf) = settings.binding_label(&item, shelf)
                && let Some(mut waiting) = self.pricer.waiting(&item, &shelf, self.now)
            {
                let minor = self.costs.get(&item.id).copied().unwrap_or(0);
                waiting.cost = Money::from_minor(minor, settings.currency);
                self.found.labels.push(waiting);
            }
        }

        self.after = page.last().map(|it| it.item.clone());
        Ok(self.after.is_some())
    }

    pub fn finish(mut self) -> WaitingLabels {
        self.found.count = self.found.labels.len();
        self.found
            .labels
            .sort_by_key(|it| std::cmp::Reverse(it.cost.minor()));
        self.found
    }
}

impl StoreView<'_> {
    /// Returns the label on an item's shelf, if the store knows of one.
    pub fn shelf_label(&self, item: &ItemId) -> Result<Option<ShelfLabel>> {
        self.row(Table::Label, &item.0)
    }

    /// Returns a page of the labels on the shelves, in order of their items. The page after the last is empty.
    pub fn shelf_labels_after(&self, after: Option<&ItemId>) -> Result<Vec<ShelfLabel>> {
        let from = after.map_or(Vec::new(), |item| key_after(&item.0));
        self.values_from(Table::Label, &from, PAGE_LABELS)
    }

    /// See [`Reference::guaranteed_label`].
    pub(crate) fn pinned_label(
        &self,
        item: &Item,
        version: BookVersion,
    ) -> Result<Option<ShelfLabel>> {
        let settings = self.settings();
        if !settings.has_guarantee() {
            return Ok(None);
        }
        let Some(mut record) = self.shelf_label(&item.id)?.map(Record::Label) else {
            return Ok(None);
        };

        let ignored = self.change_sets_since(version)?;
        if !ignored.is_empty() {
            let history = self.record_history(&record)?;
            history.pin(
                &mut record,
                Record::WHOLE,
                ConflictRule::HeadOffice,
                &ignored,
            );
        }
        Ok(match record {
            Record::Label(label) => settings.binding_label(item, &label),
            _ => None,
        })
    }

    /// Returns the labels that `changes` need in order to keep this module's invariant.
    ///
    /// A shelf whose label was never recorded is taken to show the price before the changes. Any scan replaces that
    /// assumption, even an earlier one that has yet to arrive.
    pub(crate) fn assumed_labels(&self, changes: &[RecordChange]) -> Result<Vec<RecordChange>> {
        let before = self.settings();
        let written = changes
            .iter()
            .filter(|it| matches!(it.record, Record::Settings(_)));
        let after = match self
            .preview_changes(&Vec::from_iter(written.cloned()))?
            .pop()
        {
            Some(Record::Settings(settings)) => settings.into(),
            _ => before.clone(),
        };
        if !after.has_guarantee() {
            return Ok(Vec::new());
        }

        let mut labels = BTreeMap::new();
        if after.shelf_guarantee != before.shelf_guarantee {
            self.each_item(&mut |item| {
                if after.guarantees(item) {
                    labels.insert(item.id.clone(), ShelfLabel::regular(item));
                }
            });
        }
        for change in changes {
            if let Record::Item(new) = &change.record
                && let Some(old) = self.item(&new.id).filter(Item::can_be_labeled)
                && (after.guarantees(&old) || after.guarantees(new))
                && !failpoints::is("first-increase-skips-label")
            {
                labels.insert(old.id.clone(), ShelfLabel::regular(&old));
            }
        }

        let mut assumed = Vec::new();
        for (item, label) in labels {
            if !self.has_row(Table::Label, &item.0)? {
                assumed.push(RecordChange::fallback(Record::Label(label)));
            }
        }
        Ok(assumed)
    }

    /// Returns the label that has a barcode of its own.
    pub fn printed_label(&self, code: Gtin) -> Result<Option<PrintedLabel>> {
        self.row(Table::PrintedLabel, code.0.to_be_bytes())
    }

    /// Returns the item that an in-store code or a label's own barcode sells.
    pub(crate) fn in_store_holder(&self, code: Gtin) -> Result<Option<ItemId>> {
        match self.row::<(Revision, ItemId)>(Table::InStoreCode, code.0.to_be_bytes())? {
            Some((_, item)) => Ok(Some(item)),
            None => Ok(self.printed_label(code)?.map(|it| it.label.item)),
        }
    }

    /// Returns a barcode that sells an item: its own, or else its in-store code. Other items may have taken all of them.
    pub fn item_barcode(&self, item: &Item) -> Option<Gtin> {
        let sells_item = |code: &Gtin| {
            self.item_by_code(&ItemCode::Gtin(*code))
                .is_some_and(|it| it.id == item.id)
        };
        item.ean_codes()
            .chain([item.id.in_store_code()])
            .find(sells_item)
    }

    /// Returns the barcode that a label has or will get, avoiding those that are `taken` by others of its batch.
    pub fn label_barcode(
        &self,
        label: &ShelfLabel,
        taken: &mut BTreeSet<Gtin>,
    ) -> Result<Option<Gtin>> {
        for code in (0..CODE_ATTEMPTS_MAX).map(|attempt| label.code(attempt)) {
            let is_free = self
                .printed_label(code)?
                .is_none_or(|it| it.label == *label);
            if is_free
                && !self.has_row(Table::Code, ItemCode::Gtin(code).key())?
                && taken.insert(code)
            {
                return Ok(Some(code));
            }
        }
        Ok(None)
    }
}

impl Rules<'_> {
    /// Makes an item's in-store code sell it. Of two items with the same code, the older one keeps it.
    pub(crate) fn claim_in_store_code(&mut self, item: &ItemId, set: Revision) -> Result<()> {
        let key = item.in_store_code().0.to_be_bytes();
        let claim = (set, item.clone());

        let known: Option<(Revision, ItemId)> = self.row(Table::InStoreCode, key)?;
        if known.is_some_and(|it| it <= claim) {
            return Ok(());
        }
        self.put_row(Table::InStoreCode, key, &claim)
    }

    pub(crate) fn record_printed_labels(&mut self, labels: &[PrintedLabel]) -> Result<()> {
        for printed in labels {
            let known = self.view().printed_label(printed.code)?;
            if known.is_none_or(|it| it.label == printed.label && it.day < printed.day) {
                self.put_row(Table::PrintedLabel, printed.code.0.to_be_bytes(), printed)?;
            }
        }
        Ok(())
    }

    /// Adds up how much less a receipt has charged because of labels that were waiting.
    pub(crate) fn record_wait_costs(&mut self, receipt: &Receipt) -> Result<()> {
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let Some(terms) = line
                .detail
                .shelf
                .as_ref()
                .filter(|_| line.detail.returned.is_none())
            else {
                continue;
            };

            let raise_minor = terms.waiting_price.map_or(0, |price| {
                price.minor().saturating_sub(line.unit_price.minor())
            });
            let raise = Money::from_minor(raise_minor.max(0), line.unit_price.currency());
            let honored = total
                .promotions
                .iter()
                .filter(|it| it.promotion == ShelfTerms::PROMOTION_ID);
            let mut minor = honored.fold(0_i64, |sum, it| sum.saturating_add(it.amount.minor()));
            if model::Line::is_cost_in_range(line.quantity, raise, None) {
                minor = minor
                    .saturating_add(raise.for_quantity(line.quantity, Rounding::HalfUp).minor());
            }

            if minor > 0 {
                let key = format!("{}/{}", receipt.priced_at.business_day(), line.item);
                let earlier = self
                    .row::<(ItemId, i64)>(Table::WaitCost, &key)?
                    .map_or(0, |it| it.1);
                self.put_row(
                    Table::WaitCost,
                    &key,
                    &(&line.item, earlier.saturating_add(minor)),
                )?;
            }
        }
        Ok(())
    }
}
