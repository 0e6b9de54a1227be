//! Imports an item or an employee without the cells that cannot be used. Each gets a note.

use std::collections::BTreeMap;

use super::{Merger, PRICE_FIELDS, Store};
use crate::import::reference::is_item_number;
use crate::import::{ImportKind, ImportProblem, Problems, RowPatch, hash};
use crate::{Employee, Item, Record, Role};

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
        // A row that ends before its price is more likely a fragment than an item.
        let is_price = PRICE_FIELDS.contains(&field);
        let has_price = PRICE_FIELDS.iter().any(|it| patch.has_field(it));
        if matches!(field, "" | "item_id") || count > 2 || (is_price && !has_price) {
            return false;
        }

        patch.cells.remove(field);
        let current = old
            .filter(|_| count == 1)
            .map(Item::import_cells)
            .unwrap_or_default();
        let has_other_price = PRICE_FIELDS.iter().any(|it| patch.has_value(it));
        let wanted = if is_price { "price" } else { field };

        match current.into_iter().find(|(name, _)| *name == wanted) {
            _ if is_price && has_other_price => {}
            Some((name, text)) => patch.set(name, text),
            None if is_price && old.is_none() => {
                patch.set("price", "0");
                patch.set("open_price", "yes");
                let note = match problem.value.as_str() {
                    "" | "0" => "There is no price, so the cashier is asked for one".to_owned(),
                    _ => format!(
                        "The price is not understood, so the cashier is asked for one: {}",
                        problem.message
                    ),
                };
                self.add_note(patch.row, &note);
                self.omissions.push((patch.row, note));
                return true;
            }
            None => {}
        }

        let (name, hint) = match field {
            "gtin" | "plu" | "codes" if problem.message.starts_with("duplicate") => (
                "barcode",
                "an earlier row has it, so a scan sells that item",
            ),
            "sold_by" if old.is_none() => ("unit", "the item is sold by the piece"),
            _ => (field, problem.message.as_str()),
        };
        self.leave_out(patch.row, name, hint);
        true
    }

    /// Gives an item another number if its own is unusable, or belongs to a different item earlier in the file.
    pub(in crate::import) fn renumber(&mut self, patch: &mut RowPatch, store: Store<'_>) {
        if !self.is_lenient || patch.kind != ImportKind::Items || !patch.has_value("description") {
            return;
        }

        let id = patch.get("item_id").to_owned();
        let is_new_name = self
            .named_items
            .insert(hash(&format!("{id} {}", patch.get("description"))));
        if patch.has_field("item_id")
            && !is_item_number(&id)
            && (!id.is_empty() || !patch.is_foreign)
        {
            patch.cells.remove("item_id");
            super::assign_item_id(patch, store);
            self.add_note(patch.row, "The item number is missing or damaged, so the item is found by its barcode or its name");
        } else if is_new_name
            && self.seen.has_item(&id)
            && !self.seen.allows_repeats
            && patch.get("archived") != "yes"
        {
            let numbered = (2..).map(|count| format!("{id:.40}-{count}"));
            let mut candidates = std::iter::once(patch.get("other_id").to_owned()).chain(numbered);
            let free = candidates.find(|it| is_item_number(it) && !self.seen.has_item(it));

            patch.set(
                "item_id",
                free.expect("there are more candidates than rows"),
            );
            self.add_note(
                patch.row,
                "An earlier row has the same item number, so this item gets another",
            );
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
            if patch.cells.remove("role").is_some() {
                self.leave_out(patch.row, "role", "write cashier, supervisor or manager");
            }
            if old.is_none() {
                patch.set("role", "cashier");
            }
        }

        if !patch.has_value("pin") {
            if patch.cells.remove("pin").is_some() {
                self.leave_out(
                    patch.row,
                    "PIN",
                    "write 4 to 8 digits with no pattern such as 0000 or 1234",
                );
            }
            let hash = old.map_or(Employee::NO_PIN.to_owned(), |old| old.pin_hash);
            if hash == Employee::NO_PIN {
                self.add_note(
                    patch.row,
                    "The employee cannot sign in until a PIN is set under Staff",
                );
                patch.set("pin", hash);
            }
        }

        if patch.get("pin") == Employee::NO_PIN && patch.get("role").eq_ignore_ascii_case("manager")
        {
            patch.set("role", "supervisor");
            self.add_note(
                patch.row,
                "A manager needs a PIN, so the employee is a supervisor until you change that",
            );
        }
    }
}
