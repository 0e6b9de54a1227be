//! Imports an item or an employee without the cells that cannot be used. Each gets a note.

use crate::import::patch::LACKS_ITEM_ID;
use std::collections::BTreeMap;

use i18n::{Note, row};

use super::{Merger, PRICE_FIELDS, Store};
use crate::import::reference::is_item_number;
use crate::import::{ImportKind, ImportProblem, Problems, RowPatch, hash, stable_hash};
use crate::{Employee, Item, Record, Role};

/// The columns that give the unit of a price.
const UNIT_FIELDS: [&str; 2] = ["sold_by", "weighed"];
/// The columns without which a new item might be sold unlawfully, or for the wrong amount.
const SALE_TERMS: [&str; 6] = [
    "age_min",
    "tax",
    "taxable",
    "deposit",
    "gift_card",
    "archived",
];

impl Merger {
    /// Like `merge_item`, but tries again without each cell that it refuses.
    pub(super) fn merge_good_cells(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Item>,
        has_tax: bool,
        store: Store<'_>,
    ) -> Result<Vec<Record>, Problems> {
        let mut failures = BTreeMap::<String, u8>::new();
        loop {
            let problems = match self.merge_item(&mut patch.clone(), old, has_tax, store) {
                Err(Problems(problems)) if self.is_lenient => problems,
                merged => return merged,
            };

            for problem in &problems {
                let field = problem.column.clone().unwrap_or_default();
                let count = failures.entry(field.clone()).or_default();
                *count += 1;
                if !self.give_up_cell(patch, &field, *count, problem, old) {
                    return Err(Problems(problems));
                }
            }
        }
    }

    /// Replaces a cell that has failed `count` times: first with the item's current value, and then with nothing.
    /// Returns `false` if the row cannot do without it.
    fn give_up_cell(
        &mut self,
        patch: &mut RowPatch,
        field: &str,
        count: u8,
        problem: &ImportProblem,
        old: Option<&Item>,
    ) -> bool {
        if matches!(field, "" | "item_id") || count > 2 {
            return false;
        }

        // A price means nothing without its unit, and must not fall below the item's current floor.
        let concerns_price = PRICE_FIELDS.contains(&field)
            || (UNIT_FIELDS.contains(&field) && old.is_some_and(|it| it.sold_by.is_measured()))
            || (field == "floor" && count == 2 && old.is_some());
        if concerns_price {
            return match old {
                Some(old) => self.keep_price(patch, problem, old),
                None => self.ask_for_price(patch, problem),
            };
        }

        patch.cells.remove(field);
        self.dropped.insert(field.to_owned());
        let current = old
            .filter(|_| count == 1)
            .map(Item::import_cells)
            .unwrap_or_default();
        if let Some((name, text)) = current.into_iter().find(|(name, _)| *name == field) {
            patch.set(name, text);
        }

        if SALE_TERMS.contains(&field) {
            self.bad_cells.push(problem.clone());
            if old.is_none() {
                patch.set("archived", "yes");
                let note = row::AddedArchived { field }.note();
                self.add_omission(patch.row, note);
                return true;
            }
        }

        let (name, hint) = match field {
            "gtin" | "plu" | "codes" if problem.is_duplicate() => {
                ("barcode", row::BARCODE_TAKEN.note())
            }
            "sold_by" if old.is_none() => ("unit", row::SOLD_BY_PIECE.note()),
            _ => (field, problem.hint()),
        };
        self.leave_out(patch.row, name, hint);
        true
    }

    /// Replaces a row's price and unit with the item's current ones.
    fn keep_price(&mut self, patch: &mut RowPatch, problem: &ImportProblem, old: &Item) -> bool {
        for field in PRICE_FIELDS
            .into_iter()
            .chain(UNIT_FIELDS)
            .chain(["open_price"])
        {
            patch.cells.remove(field);
            self.dropped.insert(field.to_owned());
        }
        for (name, text) in old.import_cells() {
            if matches!(name, "price" | "sold_by" | "open_price") {
                patch.set(name, text);
            }
        }

        self.leave_out(patch.row, "price", problem.hint());
        self.bad_cells.push(problem.clone());
        true
    }

    /// Gives a new item an open price, unless the row cannot be meant that way.
    fn ask_for_price(&mut self, patch: &mut RowPatch, problem: &ImportProblem) -> bool {
        // A row that ends before its price is more likely a fragment than an item.
        let is_fragment = !PRICE_FIELDS.iter().any(|it| patch.has_field(it));
        let is_absent = problem.value.trim_matches(['0', '.']).is_empty();
        // Our own format has a column for an open price. A publication would replace the stores' own prices.
        let is_refused = if is_absent {
            !patch.is_foreign && (!patch.has_field(LACKS_ITEM_ID) || self.has_unknown_taxes)
        } else {
            self.has_unknown_taxes
        };
        if is_fragment || is_refused {
            return false;
        }

        for field in PRICE_FIELDS {
            patch.cells.remove(field);
        }
        patch.set("price", "0");
        patch.set("open_price", "yes");

        let note = if is_absent {
            row::OPEN_PRICE
        } else {
            self.bad_cells.push(problem.clone());
            row::BAD_PRICE
        };
        self.add_omission(patch.row, note.note());
        true
    }

    fn add_omission(&mut self, line: u64, note: Note) {
        self.omissions
            .push((line, note.localize_verbatim(self.language)));
        self.add_note(line, note);
    }

    fn may_renumber(&self, patch: &RowPatch) -> bool {
        self.is_lenient && patch.kind == ImportKind::Items && patch.has_value("description")
    }

    /// Finds an item by its other columns if its number is unusable.
    pub(super) fn replace_damaged_number(&mut self, patch: &mut RowPatch, store: Store<'_>) {
        let id = patch.get("item_id");
        let is_damaged = patch.has_field("item_id")
            && !is_item_number(id)
            && (!id.is_empty() || !patch.is_foreign);
        if !is_damaged || !self.may_renumber(patch) {
            return;
        }

        patch.cells.remove("item_id");
        super::assign_item_id(patch, store);
        self.add_note(patch.row, row::DAMAGED_NUMBER);
    }

    /// Gives an item another number if an earlier row has its number, but another name. The new number follows
    /// from the name, so that the file can be imported again.
    pub(in crate::import) fn separate_namesake(&mut self, patch: &mut RowPatch) {
        let (id, name) = (patch.get("item_id"), patch.get("description"));
        if !self.may_renumber(patch) || !is_item_number(id) {
            return;
        }

        let is_new_name = self.named_items.insert(hash(&format!("{id} {name}")));
        if is_new_name
            && self.seen.has_item(id)
            && !self.seen.allows_repeats
            && patch.get("archived") != "yes"
        {
            let number = namesake_number(id, name);
            patch.set("item_id", number);
            self.add_note(patch.row, row::RENUMBERED);
        }
    }

    /// Fills in what other systems leave out of their lists of staff.
    pub(super) fn complete_employee(&mut self, patch: &mut RowPatch, store: Store<'_>) {
        let Some(store) = store else { return };

        if !patch.has_value("employee_id") && patch.has_value("name") {
            // The number follows from the name, so that importing the file again adds nobody.
            let name = patch.get("name");
            let start = name
                .bytes()
                .fold(0_u32, |sum, byte| (sum * 31 + u32::from(byte)) % 9000);
            let mut numbers = (1000 + start..).map(|number| number.to_string());
            let is_usable = |number: &String| match store.employee(&number.as_str().into()) {
                Some(known) => known.name == name,
                None => !self.seen.rows.contains_key(&hash(number)),
            };
            patch.set(
                "employee_id",
                numbers.find(is_usable).expect("a staff is finite"),
            );
        }
        let old = store.employee(&patch.get("employee_id").into());

        if patch.get("role").to_lowercase().parse::<Role>().is_err() {
            self.dropped.insert("role".to_owned());
            if patch.cells.remove("role").is_some() {
                self.leave_out(patch.row, "role", row::WRITE_ROLE);
            }
            if old.is_none() {
                patch.set("role", "cashier");
            }
        }

        if !patch.has_value("pin") {
            self.dropped.insert("pin".to_owned());
            if patch.cells.remove("pin").is_some() {
                self.leave_out(patch.row, "PIN", row::WRITE_PIN);
            }
            let hash = old.map_or(Employee::NO_PIN.to_owned(), |old| old.pin_hash);
            if hash == Employee::NO_PIN {
                self.add_note(patch.row, row::NO_PIN);
                patch.set("pin", hash);
            }
        }

        if patch.get("pin") == Employee::NO_PIN && patch.get("role").eq_ignore_ascii_case("manager")
        {
            patch.set("role", "supervisor");
            self.add_note(patch.row, row::MANAGER_WITHOUT_PIN);
        }
    }
}

/// Returns the number of an item whose own number an earlier row of its file had taken.
pub(super) fn namesake_number(id: &str, name: &str) -> String {
    format!("{id:.32}-{:08x}", stable_hash(name) >> 32)
}
