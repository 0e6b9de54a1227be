//! The searchable list behind a field with many options.

use itertools::Itertools;

use crate::sheet::{
    FieldOption, FieldValues, Page, PageTable, Sheet, SheetContext, SheetEvent, SheetField,
    TableRow,
};
use crate::state::Model;

const SEARCH: &str = "search";
/// A list with more options opens with the on-screen keyboard, because scrolling would take too long.
const BROWSABLE_MAX: usize = 30;

#[derive(Clone)]
pub(crate) struct OptionPicker {
    pub field: SheetField,
    pub current: String,
}

impl OptionPicker {
    /// Returns the options that contain the search text. Those that start with it come first.
    fn matches(&self, values: &FieldValues) -> Vec<&FieldOption> {
        let wanted = catalog::fold_text(values.text(SEARCH));
        let options = self.field.kind.options().iter();
        let found = options
            .filter_map(|option| {
                Some((catalog::fold_text(&option.label).find(&wanted)? > 0, option))
            })
            .sorted_by_key(|(is_inside, _)| *is_inside);
        found.map(|(_, option)| option).collect()
    }
}

impl Sheet for OptionPicker {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let rows = self.matches(values).into_iter().map(|option| {
            TableRow::pickable(&option.value)
                .cell(&option.label)
                .selected(option.value == self.current)
        });
        let table = PageTable::new(model)
            .left("", 1.0)
            .rows(rows)
            .when_empty("sheet-no-matches");
        Page::new(&self.field.label)
            .block(SheetField::search(SEARCH, model.localize("sheet-search")))
            .block(table)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened if self.field.kind.options().len() > BROWSABLE_MAX => {
                cx.focus(SEARCH)
            }
            SheetEvent::Picked(value) => cx.close_with(&self.field.id, value),
            SheetEvent::Entered(SEARCH) if cx.text(SEARCH).is_empty() => cx.close(),
            SheetEvent::Entered(SEARCH) => {
                if let Some(first) = self.matches(cx.values()).first() {
                    cx.close_with(&self.field.id, &first.value);
                }
            }
            _ => {}
        }
    }
}
