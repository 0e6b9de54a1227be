//! Merges a file's rows into the store's existing records. A missing column leaves a field unchanged; only an
//! empty cell clears it.

mod bad_cells;
mod codes;
mod known_items;
mod named_taxes;
mod new_items;
mod numbered;
mod repairs;
mod tax_names;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

use i18n::{Language, Note, row};
use itertools::Itertools;
use money::{Currency, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::balances::{self, ImportedBalance};
use super::patch::TEXT_CHARS_MAX;
use super::text::unambiguous_price;
use super::words::slugify;
use super::{ImportKind, ImportProblem, Problems, RowPatch, SeenKeys, people, reference, variants};
use crate::code::INTERNAL_CHARS_MAX;
use crate::{
    CategoryDefaults, CustomerField, Item, ItemCode, Recall, Record, RecordWrite, Reference,
    Settings, TaxCategory,
};

pub use known_items::ImportedStock;
pub use tax_names::{default_tax, general_tax, usually_includes_tax};

/// The department for items that do not specify one.
pub(super) const OTHER_DEPARTMENT: &str = "Other";
/// The maximum number of distinct notes per file.
const NOTES_MAX: usize = 200;
const PRICE_FIELDS: [&str; 3] = ["price", "price_per_kg", "price_per_lb"];

/// A summary of the changes that an import makes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ImportSummary {
    pub new: u64,
    pub changed: u64,
    pub unchanged: u64,
    /// For each field, the number of records in which it changes.
    pub changes: BTreeMap<String, u64>,
    /// For each field, the number of records in which it is cleared.
    pub cleared: BTreeMap<String, u64>,
    /// Assumptions that were made and things to review, one sentence each.
    pub notes: Vec<String>,
}

/// Turns the rows of one file into records.
#[derive(Default)]
pub struct Merger {
    pub(super) seen: SeenKeys,
    taxes: Vec<TaxCategory>,
    /// The store's standard (or only) tax category, as it was before this file added any.
    pub(super) default_tax: Option<String>,
    /// The most common tax in each department, as far as it was needed.
    department_taxes: BTreeMap<crate::DepartmentId, Option<crate::TaxId>>,
    /// The names of the items that go untaxed only because their tax cell is empty, by line.
    untaxed: BTreeMap<u64, String>,
    /// The store's items without a barcode by their folded names, once a row has needed them. A name that several have
    /// has no id.
    unlabeled: Option<BTreeMap<String, Option<crate::ItemId>>>,
    /// The supplier who has sent the file.
    pub(super) supplier: Option<String>,
    /// That supplier's items by their codes, once a row has needed them. A code that several items have means none.
    supplied: Option<BTreeMap<String, Option<crate::ItemId>>>,
    /// The store's products, once a row has added a variant.
    products: Option<new_items::KnownProducts>,
    /// The number of new items that got the default tax, although it is only one of several.
    guessed_taxes: usize,
    /// The items whose tax cell has the former rate of the tax that it names, by line.
    outdated_rates: BTreeMap<u64, tax_names::OutdatedRate>,
    summary: ImportSummary,
    /// The language of the notes and omissions.
    pub(super) language: Language,
    /// The store's date, if it is known.
    pub(super) today: Option<jiff::civil::Date>,
    /// Each note, with the lines that it applies to.
    notes: BTreeMap<String, NotedLines>,
    /// Whether a bad cell is left out of its row. Otherwise the row is refused.
    pub(super) is_lenient: bool,
    /// The lines of a count or a delivery that have not been taken yet.
    pub(super) stock: Vec<ImportedStock>,
    /// The names on a delivery's lines whose total does not follow from their cost, quantity and discount.
    unexplained_totals: Vec<String>,
    /// The names on a delivery's lines whose unit price was read as that of a case.
    case_priced: Vec<String>,
    /// The names in the store and in the file of each item that only its number matches, by line.
    strangers: BTreeMap<u64, [String; 2]>,
    /// Whether a line counts cases without stating their size.
    has_unknown_cases: bool,
    /// The old and the new name of each customer whom the file renames.
    renamed: Vec<[String; 2]>,
    /// The name in each line that is marked as alcohol, and has no minimum age.
    unchecked_alcohol: BTreeMap<u64, String>,
    /// The quantity of each item in a count so far.
    counted: BTreeMap<crate::ItemId, i64>,
    /// The store's department for each name that the file has used.
    departments: BTreeMap<String, Option<crate::DepartmentId>>,
    /// The hashes of each item number together with its name.
    named_items: BTreeSet<u64>,
    /// Whether an earlier row of the file had a UPC without its check digit.
    lacks_check_digits: bool,
    /// The hashes of the barcodes that were inferred instead of written out.
    inferred_codes: BTreeSet<u64>,
    /// The number of consecutive rows that matched no item.
    new_in_a_row: u32,
    /// Whether each store may have taxes that `taxes` lacks.
    has_unknown_taxes: bool,
    /// Whether the rows are head office's, which does not know the law in each store.
    pub(super) is_for_chain: bool,
    pub(super) omissions: Vec<(u64, String)>,
    /// The columns whose cells the current row does without.
    dropped: BTreeSet<String>,
    /// The dropped cells that hold a balance or decide how an item is sold, and that have not been taken yet.
    bad_cells: Vec<ImportProblem>,
    pub(super) balances: Vec<ImportedBalance>,
}

struct NotedLines {
    first: u64,
    last: u64,
    count: u64,
}

type Store<'a> = Option<&'a dyn Reference>;
type Fields = Vec<(&'static str, String)>;

impl Merger {
    /// Creates a merger for a store with these tax categories.
    pub fn new(taxes: Vec<TaxCategory>) -> Merger {
        Merger {
            default_tax: default_tax(&taxes),
            taxes,
            ..Merger::default()
        }
    }

    /// Creates a merger for rows that several stores will receive. All of them have `taxes`, and each may have
    /// others. The rows may come from several files, so a later one may repeat a record.
    pub fn for_publication(taxes: Vec<TaxCategory>) -> Merger {
        let mut merger = Merger::new(taxes);
        merger.default_tax = Some(crate::TaxId::STANDARD.to_owned());
        merger.has_unknown_taxes = true;
        merger.is_for_chain = true;
        merger.is_lenient = true;
        merger.seen.allows_repeats = true;
        merger
    }

    /// Lets a name or a rate also mean a tax from another store, if the rows are for a store that has received it.
    #[must_use]
    pub fn for_one_store(mut self, is_one_store: bool) -> Merger {
        self.is_for_chain = !is_one_store;
        self
    }

    /// Summarizes the changes made by the rows so far.
    pub fn summary(&self) -> ImportSummary {
        let notes = self.notes.iter().map(|(note, lines)| {
            let line = lines.first;
            let located = match lines.count {
                1 => row::NoteOne { note, line }.note(),
                rows => row::NoteMany { note, rows, line }.note(),
            };
            located.localize_verbatim(self.language)
        });
        ImportSummary {
            notes: notes.collect(),
            ..self.summary.clone()
        }
    }

    /// Returns the doubts about the rows so far that a person must confirm.
    pub fn questions(&self) -> Vec<Note> {
        let untaxed = self.untaxed.values().next().map(|name| {
            i18n::admin::EmptyTax {
                count: self.untaxed.len(),
                name,
            }
            .note()
        });

        let cases = self
            .has_unknown_cases
            .then(|| i18n::admin::CASES_OR_UNITS.note());

        let strangers = self.strangers.values().next().map(|[ours, theirs]| {
            i18n::admin::OnlyNumberMatches {
                count: self.strangers.len(),
                ours,
                theirs,
            }
            .note()
        });

        // A publication's notes are not shown before it reaches the stores.
        let is_publication = self.has_unknown_taxes;
        let alcohol = match self.unchecked_alcohol.values().next() {
            Some(name) if is_publication => {
                let count = self.unchecked_alcohol.len();
                Some(i18n::admin::UncheckedAlcohol { count, name }.note())
            }
            _ => None,
        };

        [
            alcohol,
            strangers,
            self.tax_question(),
            self.rate_question(),
            untaxed,
            cases,
            self.total_question(),
            self.case_price_question(),
            self.customer_question(),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    pub(super) fn add_note(&mut self, line: u64, note: impl Into<Note>) {
        let note: Note = note.into();
        let mut text = note.localize_verbatim(self.language);
        if self.notes.len() >= NOTES_MAX && !self.notes.contains_key(&text) {
            text = row::MORE_NOTES.localize(self.language).to_owned();
        }

        // A row with a bad cell is read more than once.
        let lines = self.notes.entry(text).or_insert(NotedLines {
            first: line,
            last: line,
            count: 1,
        });
        lines.count += u64::from(lines.last != line);
        lines.last = line;
    }

    /// Notes that a row is imported without one of its optional fields.
    pub(super) fn leave_out(&mut self, line: u64, field: &str, hint: impl Into<Note>) {
        let hint: Note = hint.into();
        let hint = hint.localize_verbatim(self.language);
        let field = field_name(field, self.language);
        let note = row::LeftOut { field, hint }.note();
        let omission = (line, note.localize_verbatim(self.language));

        self.add_note(line, note);
        if !self
            .omissions
            .iter()
            .rev()
            .take_while(|it| it.0 == line)
            .contains(&omission)
        {
            self.omissions.push(omission);
        }
    }

    /// Removes and returns the line and the note for each field that was left out.
    pub fn take_omissions(&mut self) -> Vec<(u64, String)> {
        std::mem::take(&mut self.omissions)
    }

    /// Removes and returns the problems of dropped cells that decide how an item is sold, such as its price.
    pub fn take_bad_cells(&mut self) -> Vec<ImportProblem> {
        std::mem::take(&mut self.bad_cells)
    }

    /// Validates the fields that are present in the row. Missing fields are not errors, because a store may
    /// already have values for them.
    pub(super) fn validate(&mut self, patch: &RowPatch) -> Result<(), Vec<ImportProblem>> {
        // The cells that a store would do without are no reason to hold back the row.
        if self.is_lenient && patch.kind == ImportKind::Employees {
            return Ok(());
        }

        let mut whole = patch.clone();
        whole.set("description", patch.get("description"));
        // Discard the notes from this check, because notes depend on the store's data.
        let notes = std::mem::take(&mut self.notes);
        let mut problems = self.merge_row(whole, None).err().unwrap_or_default();
        self.notes = notes;
        self.bad_cells.clear();
        problems.retain(|problem| {
            problem
                .column
                .as_ref()
                .is_some_and(|field| patch.has_field(field))
        });
        if problems.is_empty() {
            Ok(())
        } else {
            Err(problems)
        }
    }

    /// Returns the records for one row, in the order in which they must be applied.
    pub(super) fn merge_row(
        &mut self,
        mut patch: RowPatch,
        store: Store<'_>,
    ) -> Result<Vec<Record>, Vec<ImportProblem>> {
        match patch.kind {
            ImportKind::Items => {
                self.repair(&mut patch, store);
                self.replace_damaged_number(&mut patch, store);
                self.normalize_barcodes(&mut patch, store);
                if let Some(store) = store
                    && let Some(holder) = patch
                        .barcode_key()
                        .and_then(|code| store.item_by_code(&code))
                    && let Some(item) = self.sharer_of_barcode(&patch, &holder, store)
                {
                    patch.set("item_id", item.id.0);
                    patch.cells.remove("gtin");
                }
                assign_item_id(&mut patch, store);

                // The file may lack the row that has made an earlier import renumber this one.
                let renumbered =
                    bad_cells::namesake_number(patch.get("item_id"), patch.get("description"));
                if patch.has_value("description")
                    && store.is_some_and(|store| store.item(&renumbered.as_str().into()).is_some())
                {
                    patch.set("item_id", renumbered);
                }
                self.separate_namesake(&mut patch);
            }
            ImportKind::Prices
            | ImportKind::SupplierPrices
            | ImportKind::Count
            | ImportKind::Delivery => {
                let merged =
                    store.map_or(Ok(Vec::new()), |store| self.merge_known_item(patch, store));
                return merged.map_err(|Problems(problems)| problems);
            }
            ImportKind::Employees if self.is_lenient => self.complete_employee(&mut patch, store),
            _ => {}
        }
        let old = store.and_then(|store| existing_record(&patch, store));
        if patch.kind == ImportKind::Items && patch.get("archived") == "yes" {
            return Ok(self.archive(&patch, old));
        }
        if let Some(Record::Tax(old)) = &old {
            tax_names::rename_after_rate(&mut patch, old);
        }
        if let Some(Record::Item(old)) = &old {
            self.compare_names(&patch, old);
        }

        let before = old.as_ref().map(fields);
        let has_parts = patch.has_field("parts");
        let has_tax = patch.has_field("tax");
        if let Some(before) = &before {
            keep_unstated_fields(&mut patch, before);
        }
        let made = match (patch.kind, &old) {
            (ImportKind::Items, Some(Record::Item(old))) => {
                self.merge_good_cells(&mut patch, Some(old), has_tax, store)
            }
            (
                ImportKind::Items
                | ImportKind::Prices
                | ImportKind::SupplierPrices
                | ImportKind::Count
                | ImportKind::Delivery,
                _,
            ) => self.merge_good_cells(&mut patch, None, has_tax, store),
            (ImportKind::Departments, _) => reference::department(&patch, &mut self.seen),
            (ImportKind::Taxes, Some(Record::Tax(old))) if !has_parts => {
                self.tax_with_old_parts(&mut patch, old)
            }
            (ImportKind::Taxes, _) => self.merge_tax(&mut patch),
            (ImportKind::Employees, _) => people::parse_employee(&patch, &mut self.seen),
            (ImportKind::Customers, _) => self.merge_customer(&mut patch, old.as_ref()),
            (ImportKind::GiftCards, _) => self.merge_gift_card(&patch),
            (ImportKind::Recalls, _) => self.merge_recall(&mut patch, store),
        };
        let records = made.map_err(|Problems(problems)| problems)?;
        for record in records
            .iter()
            .filter(|record| patch.kind.section() == Some(record.key().0))
        {
            self.note_code_conflicts(patch.row, record, store);
            match &before {
                Some(before) => self.summary.count(before, &fields(record)),
                None => self.summary.new += 1,
            }
        }
        Ok(records)
    }

    /// Archives the row's item and changes nothing else, so that an invalid cell cannot keep it on sale. An item
    /// that the store lacks, or that another row of the file sells, is skipped.
    fn archive(&mut self, patch: &RowPatch, old: Option<Record>) -> Vec<Record> {
        match old {
            Some(Record::Item(old)) if !self.seen.has_item(patch.get("item_id")) => {
                let new = Record::Item(Item {
                    archived: true,
                    ..old.clone()
                });
                self.summary.count(&old.import_cells(), &fields(&new));
                vec![new]
            }
            _ => {
                self.add_note(patch.row, row::INACTIVE);
                Vec::new()
            }
        }
    }

    fn merge_customer(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Record>,
    ) -> Result<Vec<Record>, Problems> {
        people::name_after_contact(patch);
        let mut balances = balances::of_customer(patch);
        if self.is_lenient
            && let Err(Problems(problems)) = &mut balances
        {
            for problem in problems.iter() {
                patch
                    .cells
                    .remove(problem.column.as_deref().unwrap_or_default());
            }
            self.bad_cells.append(problems);
            balances = balances::of_customer(patch);
        }

        let (records, balances) = super::both(people::customer(patch, &mut self.seen), balances)?;
        if let (Some(Record::Customer(old)), [Record::Customer(new)]) = (old, &records[..])
            && crate::fold_text(&old.name) != crate::fold_text(&new.name)
        {
            self.renamed.push([old.name.clone(), new.name.clone()]);
        }
        if balances.iter().any(ImportedBalance::is_debt) {
            self.add_note(patch.row, row::BALANCE_IS_DEBT);
        }
        self.balances.extend(balances);
        Ok(records)
    }

    /// Returns the question about renamed customers, if there are any. Two lists may use one number for two people.
    fn customer_question(&self) -> Option<Note> {
        let [old, new] = self.renamed.first()?;
        let count = self.renamed.len();

        Some(i18n::admin::RenamedCustomers { count, old, new }.note())
    }

    fn merge_gift_card(&mut self, patch: &RowPatch) -> Result<Vec<Record>, Problems> {
        if super::patch::is_inactive(patch.get("active")) {
            self.add_note(patch.row, row::INACTIVE);
            return Ok(Vec::new());
        }

        if self
            .today
            .is_some_and(|today| balances::has_expired(patch.get("expires"), today))
        {
            self.add_note(patch.row, row::EXPIRED_GIFT_CARD);
            return Ok(Vec::new());
        }
        if patch.has_value("expires") {
            self.add_note(patch.row, row::NEVER_EXPIRES);
        }

        match balances::of_gift_card(patch, &mut self.seen)? {
            Some(balance) => self.balances.push(balance),
            None => self.add_note(patch.row, row::EMPTY_GIFT_CARD),
        }
        Ok(Vec::new())
    }

    /// Reads a recall row. Recall notices identify an item by barcode as often as by item number, so both are
    /// accepted.
    fn merge_recall(
        &mut self,
        patch: &mut RowPatch,
        store: Store<'_>,
    ) -> Result<Vec<Record>, Problems> {
        let named = patch.get("item_id").to_owned();
        let mut codes = Vec::from_iter(reference::parse_code(&named).ok());
        codes.extend(codes::readings_of_barcode(&named));

        let by_number = store.and_then(|store| store.item(&named.as_str().into()));
        if by_number.is_some() {
            codes.clear();
        }

        let by_code = || codes.iter().find_map(|code| store?.item_by_code(code));
        let mut keys = BTreeSet::from_iter(codes.iter().filter_map(ItemCode::recall_key));
        match by_number.or_else(by_code) {
            Some(item) => patch.set("item_id", item.id.0),
            None if store.is_some() => {
                self.add_note(patch.row, row::UnknownRecall { named }.note());
            }
            None => {}
        }

        let item = store.and_then(|store| store.item(&patch.get("item_id").into()));
        let existing_record = item
            .as_ref()
            .and_then(|it| store?.recall(&it.id, crate::RecallIssuer::Store));
        let recall = reference::recall(patch, existing_record, &mut self.seen)?;

        // A store adds the barcodes of the item itself.
        let own = item.iter().flat_map(|it| &it.codes);
        for key in own
            .filter_map(ItemCode::recall_key)
            .chain([recall.item.clone()])
        {
            keys.remove(&key);
        }

        let copies = keys.into_iter().map(|item| Recall {
            item,
            ..recall.clone()
        });
        Ok(copies.chain([recall.clone()]).map(Record::Recall).collect())
    }

    fn tax_with_old_parts(
        &mut self,
        patch: &mut RowPatch,
        old: &TaxCategory,
    ) -> Result<Vec<Record>, Problems> {
        let mut records = self.merge_tax(patch)?;
        if let [Record::Tax(tax)] = &mut records[..] {
            if tax.rate != old.rate && !old.parts.is_empty() {
                return patch.refuse("rate", row::TAX_HAS_PARTS);
            }
            tax.parts.clone_from(&old.parts);
        }
        Ok(records)
    }

    /// Returns the record that sets the item's stock and cost, if the row has either.
    fn stock_record(&mut self, patch: &RowPatch, milli: Option<i64>) -> Option<Record> {
        if milli.is_some() {
            self.add_note(patch.row, row::OPENING_STOCK);
        }
        let cost = money::UnitCost::parse(patch.get("cost"), patch.currency);
        if cost.is_none() && patch.has_value("cost") {
            self.leave_out(patch.row, "cost", row::WRITE_COST);
        }
        // Other systems export a missing cost as zero.
        let cost = cost.filter(|cost| cost.scaled > 0);
        let item = patch.get("item_id").into();
        (milli.is_some() || cost.is_some()).then_some(Record::Stock { item, milli, cost })
    }

    /// Returns the row's stock on hand, in thousandths of a unit.
    fn stock_milli(&mut self, patch: &RowPatch) -> Option<i64> {
        let text = patch.get("stock");
        // Square writes "No" for untracked stock, and WooCommerce writes "parent" when stock is tracked on
        // the parent product.
        if text
            .to_lowercase()
            .split(';')
            .all(|it| matches!(it, "" | "no" | "parent"))
        {
            return None;
        }
        let milli = parse_quantities(text);
        if milli.is_none() {
            self.leave_out(patch.row, "stock", row::WRITE_NUMBER);
        }
        milli
    }

    /// Fills in defaults for an item row, and adds a note for each assumption.
    fn fill_defaults(&mut self, patch: &mut RowPatch) -> Result<(), ImportProblem> {
        patch.parse_flag("archived")?;
        patch.taxable()?;

        if !patch.has_value("department") {
            patch.set("department", OTHER_DEPARTMENT);
        }
        if let Some((end, _)) = patch.get("description").char_indices().nth(TEXT_CHARS_MAX) {
            patch.set("description", patch.get("description")[..end].to_owned());
            self.add_note(patch.row, row::TRUNCATED);
        }
        if patch.parse_flag("weighed")? && matches!(patch.get("sold_by"), "" | "each") {
            let unit = if patch.currency == Currency::USD {
                "lb"
            } else {
                "kg"
            };
            patch.set("sold_by", unit);
            self.add_note(
                patch.row,
                row::AssumedUnit {
                    unit,
                    column: "sold_by",
                }
                .note(),
            );
        }
        if patch.has_field(RowPatch::VALID_FROM)
            && patch.cells.remove("stock").is_some_and(|it| !it.is_empty())
        {
            self.add_note(
                patch.row,
                row::DatedStock {
                    column: "valid_from",
                }
                .note(),
            );
        }
        if patch.has_value("sale_price") {
            self.add_note(patch.row, row::SALE_PRICE);
        }
        if patch.parse_flag("alcohol")? && !patch.has_value("age_min") {
            self.add_note(patch.row, row::Alcohol { column: "age_min" }.note());
            self.unchecked_alcohol
                .insert(patch.row, patch.get("description").to_owned());
        }
        Ok(())
    }

    fn merge_item(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Item>,
        has_tax: bool,
        store: Store<'_>,
    ) -> Result<Vec<Record>, Problems> {
        if !patch.has_field("description") && !patch.has_field("product_type") {
            return patch.refuse("item_id", row::NEEDS_DESCRIPTION);
        }
        let mut defaults = CategoryDefaults::default();
        if let (None, Some(store)) = (old, store) {
            self.note_lookalike(patch, store);
            let product = self.join_product(patch, store);
            defaults = self.open_terms(patch, product, store);
        }
        self.fill_defaults(patch)?;
        if patch.has_value("ebt_eligible") {
            defaults.ebt = Some(patch.parse_flag("ebt_eligible")?);
            if store.is_some_and(|store| !store.settings().accepts_ebt()) {
                self.add_note(patch.row, row::EBT_NOT_SET_UP);
            }
        }

        let mut stock = self.stock_milli(patch);
        if stock.is_some()
            && store
                .zip(old)
                .is_some_and(|(store, old)| store.has_stock(&old.id))
        {
            stock = None;
            self.add_note(patch.row, row::HAS_STOCK);
        }

        if let Some(tax) = &defaults.tax {
            patch.set("tax", tax.0.clone());
        }
        let changed_taxes = if let Some(store) = store
            && (has_tax || old.is_none())
        {
            self.resolve_tax(patch, old, store)?
        } else {
            Vec::new()
        };
        let mut records = reference::item(patch, &mut self.seen)?;
        if let Some(Record::Item(item)) = records.last_mut() {
            defaults.apply(item);
        }
        if let Some(Record::Item(item)) = records.last_mut()
            && patch.get("archived") == "yes"
        {
            item.archived = true;
            self.add_note(patch.row, row::STAYS_ARCHIVED);
        }
        let is_counted =
            matches!(records.last(), Some(Record::Item(item)) if item.sold_by == Unit::Each);
        if is_counted && stock.is_some_and(|milli| milli % 1000 != 0) {
            self.add_note(patch.row, row::FRACTIONAL_STOCK);
        }
        // Departments and taxes that already exist keep their names.
        records.retain(|record| match (record, store) {
            (Record::Department(new), Some(store)) => store.department(&new.id).is_none(),
            (Record::Tax(new), Some(store)) => store.tax(&new.id).is_none(),
            _ => true,
        });
        for tax in changed_taxes {
            self.add_tax(patch.row, &tax);
            records.insert(0, Record::Tax(tax));
        }
        records.extend(self.stock_record(patch, stock));
        Ok(records)
    }

    fn add_tax(&mut self, line: u64, tax: &TaxCategory) {
        if let Some(known) = self.taxes.iter_mut().find(|known| known.id == tax.id) {
            return known.clone_from(tax);
        }

        let (id, rate) = (&tax.id, tax.rate);
        let note = if tax.included {
            row::NewTaxIncluded { id, rate }.note()
        } else {
            row::NewTaxAdded { id, rate }.note()
        };
        self.add_note(line, note);
        self.taxes.push(tax.clone());
    }

    /// Warns if a new item looks like a duplicate of an item that was imported earlier under the row's
    /// `other_id`.
    fn note_lookalike(&mut self, patch: &RowPatch, store: &dyn Reference) {
        if patch.has_field("other_id")
            && let Some(lookalike) = store.item(&patch.get("other_id").into())
            && lookalike.description == patch.get("description")
        {
            let old = lookalike.id;
            let new = patch.get("item_id");
            self.add_note(patch.row, row::Lookalike { new, old }.note());
        }
    }
}

impl ImportSummary {
    fn count(&mut self, before: &Fields, after: &Fields) {
        if before == after {
            self.unchanged += 1;
        } else {
            self.changed += 1;
        }

        for ((_, was), (field, now)) in before.iter().zip(after) {
            if was != now {
                let counts = if now.is_empty() {
                    &mut self.cleared
                } else {
                    &mut self.changes
                };
                *counts.entry(field.to_string()).or_default() += 1;
            }
        }
    }
}

/// Translates the name of a field that is left out. Any other name is that of a column, and stays as it is.
fn field_name(field: &str, language: Language) -> &str {
    let name = match field {
        "barcode" => row::FIELD_BARCODE,
        "cost" => row::FIELD_COST,
        "minimum stock" => row::FIELD_MIN_STOCK,
        "net quantity" => row::FIELD_NET_QUANTITY,
        "case size" => row::FIELD_CASE_SIZE,
        "price" => row::FIELD_PRICE,
        "role" => row::FIELD_ROLE,
        "stock" => row::FIELD_STOCK,
        "unit" => row::FIELD_UNIT,
        column => return column,
    };
    name.localize(language)
}

/// Adds the fields of the existing record that the row neither states nor replaces.
fn keep_unstated_fields(patch: &mut RowPatch, before: &Fields) {
    let stated = Vec::from_iter(patch.cells.keys().cloned());
    let is_stated = |field: &str| stated.iter().any(|name| name == field);
    for (field, text) in before {
        let is_replaced = match *field {
            "price" => PRICE_FIELDS.into_iter().any(is_stated),
            "sold_by" => {
                patch.has_value("price_per_kg")
                    || patch.has_value("price_per_lb")
                    || (is_stated("weighed")
                        && patch.parse_flag("weighed") == Ok(false)
                        && matches!(text.as_str(), "kg" | "lb"))
            }
            // Other systems have no `open_price` column and mark an open price in the price column
            // instead. A nonzero price therefore replaces the old flag.
            "open_price" => {
                patch.is_foreign && !matches!(patch.get("price"), "" | "0") && is_stated("price")
            }
            "rate" => patch.has_value("parts"),
            "description" => is_stated("product_type") && !patch.is_foreign,
            _ => false,
        };
        if !is_stated(field) && !is_replaced {
            patch.set(field, text);
        }
    }
}

/// Assigns an item number to a row that has none. If an existing item has the same barcode, its number is
/// reused. Otherwise, the number comes from the row's `other_id`, barcode or name, in that order.
fn assign_item_id(patch: &mut RowPatch, store: Store<'_>) {
    if patch.has_value("item_id") || (patch.has_field("item_id") && !patch.is_foreign) {
        return;
    }
    let barcode = patch.get("gtin").split(';').next().unwrap_or_default();
    let known = reference::parse_code(barcode)
        .ok()
        .and_then(|code| store?.item_by_code(&code));
    // In Shopify-style exports, two products may share a title but never a URL handle, so prefer the handle.
    let name = match patch.get("group") {
        "" => slugify(patch.get("description")),
        handle => slugify(&format!("{handle} {}", patch.get("option"))),
    };
    let names = [
        patch.get("other_id"),
        barcode.trim_start_matches("i:"),
        &name,
    ];
    let best = names
        .into_iter()
        .find(|name| !name.is_empty())
        .unwrap_or_default();
    // If the name is too long, keep the end, because that is where variants differ.
    let end = best
        .chars()
        .skip(best.chars().count().saturating_sub(INTERNAL_CHARS_MAX));
    // If the barcode only serves to look up the item, it must not replace the item's other barcodes.
    let is_only_key =
        known.is_some() && !patch.has_field("item_id") && !patch.get("gtin").contains(';');
    let id: String = known.map_or_else(|| end.collect(), |item| item.id.0);
    if is_only_key {
        patch.cells.remove("gtin");
    }
    patch.set("item_id", id);
}

/// Returns the store's existing record for a row.
fn existing_record(patch: &RowPatch, store: &dyn Reference) -> Option<Record> {
    match patch.kind {
        ImportKind::Items
        | ImportKind::Prices
        | ImportKind::SupplierPrices
        | ImportKind::Count
        | ImportKind::Delivery => store.item(&patch.get("item_id").into()).map(Record::Item),
        ImportKind::Departments => store
            .department(&slugify(patch.get("department_id")).as_str().into())
            .map(Record::Department),
        ImportKind::Taxes => store
            .tax(&slugify(patch.get("tax_id")).as_str().into())
            .map(Record::Tax),
        ImportKind::Employees => store
            .employee(&patch.get("employee_id").into())
            .map(Record::Employee),
        ImportKind::Customers => store
            .customer(&patch.get("customer_id").into())
            .map(Record::Customer),
        ImportKind::Recalls | ImportKind::GiftCards => None,
    }
}

fn format_bool(value: bool) -> String {
    if value { "yes" } else { "" }.to_owned()
}

/// Returns the cell for an optional value.
fn cell(value: Option<impl ToString>) -> String {
    value.map(|it| it.to_string()).unwrap_or_default()
}

/// Converts a record to the field values of an equivalent row.
fn fields(record: &Record) -> Fields {
    match record {
        Record::Item(item) => item.import_cells(),
        Record::Department(department) => vec![("name", department.name.clone())],
        Record::Tax(tax) => vec![
            ("name", tax.name.clone()),
            ("rate", tax.rate.to_string()),
            ("included", format_bool(tax.included)),
        ],
        Record::Employee(person) => vec![
            ("name", person.name.clone()),
            ("role", format!("{:?}", person.role)),
            ("pin", person.pin_hash.clone()),
            ("left", format_bool(person.left)),
        ],
        Record::Customer(customer) => CustomerField::ALL
            .map(|field| (field.name(), customer.field_text(field)))
            .into(),
        _ => Fields::new(),
    }
}

fn format_milli(milli: i64) -> String {
    let number = format!("{}.{:03}", milli / 1000, milli % 1000);
    number
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

/// Returns the item's codes that belong in the column `field`.
fn codes_text(item: &Item, field: &str) -> String {
    let all = item.codes.iter().map(|code| match code {
        ItemCode::Gtin(gtin) => ("gtin", gtin.to_string()),
        ItemCode::Plu(plu) => ("plu", plu.to_string()),
        other => ("codes", other.key()),
    });
    all.filter(|(of, _)| *of == field)
        .map(|(_, text)| text)
        .join(";")
}

impl Item {
    /// Returns the columns and cells of a row that imports this item, except for `item_id`.
    pub fn import_cells(&self) -> Vec<(&'static str, String)> {
        let how = &self.selling;
        let variant = how.variant.as_deref();
        let codes = |field| (field, codes_text(self, field));
        let mut kit = how
            .kit
            .iter()
            .map(|part| format!("{} x {}", part.item, format_milli(part.milli)));
        let mut choices = how
            .choices
            .iter()
            .map(|choice| format!("{} of {}", choice.pieces, choice.of.iter().join(" ")));
        let unit = match self.sold_by {
            Unit::Each => "each",
            unit => unit.symbol(),
        };
        let tax = Some(&self.tax).filter(|tax| tax.0 != reference::NO_TAX);
        vec![
            ("description", self.description.clone()),
            ("department", self.department.0.clone()),
            ("subcategory", cell(how.subcategory.as_ref())),
            ("brand", cell(self.brand.as_ref())),
            ("net_quantity", cell(how.net_quantity)),
            ("price", unambiguous_price(self.exact_price().to_string())),
            (
                "archived",
                if self.archived { "yes" } else { "no" }.to_owned(),
            ),
            ("sold_by", unit.to_owned()),
            ("tax", cell(tax)),
            ("age_min", cell(self.age_min)),
            ("deposit", cell(self.deposit)),
            codes("gtin"),
            codes("plu"),
            codes("codes"),
            ("open_price", format_bool(how.open_price)),
            ("ask_serial", format_bool(how.ask_serial)),
            ("not_returnable", format_bool(how.not_returnable)),
            ("linked", how.linked.iter().join(";")),
            ("kit", kit.join(";")),
            ("choose", choices.join(";")),
            ("tare", how.tare_grams.to_string()),
            ("min_stock", cell(how.min_stock_milli.map(format_milli))),
            ("supplier", cell(how.supplier.as_ref())),
            ("supplier_code", cell(how.supplier_code.as_ref())),
            ("case_size", cell(how.case_size)),
            ("floor", cell(how.floor)),
            ("gift_card", format_bool(how.gift_card)),
            ("attributes", how.attributes.to_text()),
            ("fee", format_bool(how.fee)),
            ("is_deposit", format_bool(how.is_deposit)),
            ("by_lot", format_bool(how.by_lot)),
            ("variant_of", cell(variant.map(|it| &it.name))),
            ("variant_group", cell(variant.map(|it| &it.product))),
            ("variant_options", cell(variant.map(variants::options_text))),
            ("variant_order", cell(variant.map(|it| it.position))),
        ]
    }
}

/// Returns the write that updates `old` with a settings file. Tables are merged recursively, and an empty table is
/// reset to its defaults. The error is a human-readable reason.
pub fn merge_settings(old: &Settings, file: &str) -> Result<(RecordWrite, ImportSummary), String> {
    fn merge(old: &mut Value, named: serde_json::Map<String, Value>) {
        for (name, value) in named {
            // Remove the old entry if it names the same card brand with a different spelling.
            if let Some(old) = old.as_object_mut() {
                old.retain(|other, _| {
                    *other == name || crate::normalize_brand(other) != crate::normalize_brand(&name)
                });
            }
            match value {
                Value::Object(table) if table.is_empty() => {
                    _ = old.as_object_mut().map(|old| old.remove(&name))
                }
                Value::Object(table) if old[&name].is_object() => merge(&mut old[&name], table),
                value => old[&name] = value,
            }
        }
    }

    // Parse the text as `Settings` first, so that errors include a line number.
    let named = Settings::from_toml(file).and_then(|_| toml::from_str(file));
    let mut named: serde_json::Map<String, Value> = named.map_err(|error| error.to_string())?;

    // An imported logo can have any size and colors, so convert it to the printable form before storing it.
    if let Some(Value::String(logo)) = named.get_mut("receipt_logo")
        && let Ok(picture) = crate::Bitmap::from_base64(logo)
    {
        *logo = picture.to_base64();
    }

    // Case makes no difference in a category's name.
    let mut before = json!(old);
    let tables = [named.get_mut("categories"), before.get_mut("categories")];
    for table in tables
        .into_iter()
        .flatten()
        .filter_map(Value::as_object_mut)
    {
        let entries = std::mem::take(table).into_iter();
        table.extend(entries.map(|(name, defaults)| (name.to_lowercase(), defaults)));
    }

    let names = Vec::from_iter(named.keys().cloned());
    let mut fields = BTreeSet::new();
    for (name, value) in &named {
        let stated = Settings::split_into_fields(name.clone(), value.clone());
        fields.extend(stated.into_iter().map(|(field, _)| field.into()));
    }

    let mut merged = before.clone();
    merge(&mut merged, named);
    let settings: Settings = serde_json::from_value(merged).map_err(|error| error.to_string())?;
    let after = json!(settings);

    let mut summary = ImportSummary {
        changed: u64::from(before != after),
        unchanged: u64::from(before == after),
        ..ImportSummary::default()
    };
    for name in names {
        let lost = count_removed_rules(&before[&name], &after[&name]);
        if lost > 0 {
            summary.cleared.insert(name.clone(), lost);
        }
        if before[&name] != after[&name] {
            summary.changes.insert(name, 1);
        }
    }

    let settings = Record::Settings(settings);
    fields.extend(settings.changed_fields(&Record::Settings(old.clone())));
    Ok((RecordWrite::select(&settings, fields), summary))
}

/// Counts the rules that were removed from a list or table, such as a sales ban that the new list omits.
fn count_removed_rules(before: &Value, after: &Value) -> u64 {
    let lost = match before {
        Value::Array(rules) => {
            let is_kept = |rule| after.as_array().is_some_and(|now| now.contains(rule));
            rules
                .iter()
                .filter(|rule| rule.is_object() && !is_kept(rule))
                .count()
        }
        Value::Object(rules) => rules
            .keys()
            .filter(|name| after[name].is_null() && !before[name].is_null())
            .count(),
        _ => 0,
    };
    lost as u64
}

/// Parses a quantity into thousandths. The quantities of several locations are separated by `;`, and are added up.
fn parse_quantities(text: &str) -> Option<i64> {
    // An item whose stock is not tracked has not been counted as zero.
    if !text.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }

    let tracked = text.split(';').filter(|it| !it.eq_ignore_ascii_case("no"));
    let mut parsed = tracked.map(|text| {
        if super::text::has_three_decimals(text) {
            return None;
        }

        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        format!("{whole}{decimals:0<3.3}").parse::<i64>().ok()
    });

    let sum = parsed.try_fold(0_i64, |sum, milli| sum.checked_add(milli?))?;
    (sum.abs() <= money::MILLI_MAX).then_some(sum)
}
