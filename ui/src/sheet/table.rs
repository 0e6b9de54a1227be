//! Tables with aligned columns. Text wraps within its cell, so nothing is truncated.

use super::{SheetButton, SheetField, Tone};
use crate::state::Model;
use crate::texts::localize;

#[derive(Clone, Debug)]
pub struct PageTable {
    locale: catalog::Locale,
    pub columns: Vec<TableColumn>,
    pub rows: Vec<TableRow>,
    /// The text that replaces a table without rows.
    pub empty_text: &'static str,
}

#[derive(Clone, Debug)]
pub struct TableColumn {
    /// The header row is omitted if no column has a title.
    pub title: &'static str,
    /// The column's share of the width, relative to the other columns.
    pub weight: f32,
    pub is_right_aligned: bool,
}

#[derive(Clone, Debug, Default)]
pub struct TableRow {
    /// The id of a row that can be picked.
    pub id: Option<String>,
    pub cells: Vec<TableCell>,
    pub is_selected: bool,
}

#[derive(Clone, Debug, derive_more::From)]
pub enum TableCell {
    Text {
        text: String,
        /// A smaller second line.
        detail: String,
        tone: Tone,
    },
    /// An editable cell. The field's label is given only to screen readers.
    #[from]
    Field(SheetField),
    #[from]
    Button(SheetButton),
}

impl PageTable {
    pub fn new(model: &Model) -> PageTable {
        PageTable {
            locale: model.locale(),
            columns: Vec::new(),
            rows: Vec::new(),
            empty_text: "",
        }
    }

    /// Appends a left-aligned column. Its title is given as a message id, which may be empty.
    pub fn left(self, title_id: &'static str, weight: f32) -> PageTable {
        self.column(title_id, weight, false)
    }

    /// Like [`Self::left`], but right-aligned.
    pub fn right(self, title_id: &'static str, weight: f32) -> PageTable {
        self.column(title_id, weight, true)
    }

    fn column(mut self, title_id: &'static str, weight: f32, is_right_aligned: bool) -> PageTable {
        self.columns.push(TableColumn {
            title: localize(self.locale, title_id),
            weight,
            is_right_aligned,
        });
        self
    }

    pub fn rows(mut self, rows: impl IntoIterator<Item = TableRow>) -> PageTable {
        self.rows.extend(rows);
        self
    }

    /// Sets the text that replaces a table without rows, given as a message id.
    pub fn when_empty(mut self, text_id: &'static str) -> PageTable {
        self.empty_text = localize(self.locale, text_id);
        self
    }
}

impl TableRow {
    pub fn new(first: impl Into<TableCell>) -> TableRow {
        TableRow::default().cell(first)
    }

    /// Returns a row that sends [`SheetEvent::Picked`](super::SheetEvent::Picked).
    pub fn pickable(id: impl Into<String>) -> TableRow {
        TableRow {
            id: Some(id.into()),
            ..TableRow::default()
        }
    }

    /// Appends a text, a field or a button.
    pub fn cell(mut self, cell: impl Into<TableCell>) -> TableRow {
        self.cells.push(cell.into());
        self
    }

    pub fn selected(mut self, is_selected: bool) -> TableRow {
        self.is_selected = is_selected;
        self
    }

    /// Returns the row's first text, which names it.
    pub fn label(&self) -> &str {
        let first = self.cells.iter().find_map(|cell| match cell {
            TableCell::Text { text, .. } if !text.is_empty() => Some(text.as_str()),
            _ => None,
        });
        first.unwrap_or_default()
    }
}

impl TableCell {
    pub fn toned(text: impl Into<String>, tone: Tone) -> TableCell {
        TableCell::Text {
            text: text.into(),
            detail: String::new(),
            tone,
        }
    }

    pub fn with_detail(text: impl Into<String>, detail: impl Into<String>) -> TableCell {
        TableCell::Text {
            text: text.into(),
            detail: detail.into(),
            tone: Tone::Normal,
        }
    }
}

impl<T: Into<String>> From<T> for TableCell {
    fn from(text: T) -> TableCell {
        TableCell::toned(text, Tone::Normal)
    }
}
