//! Tables with aligned columns. Text wraps within its cell, so nothing is truncated.

use super::{SheetButton, SheetField, Tone};

#[derive(Clone, Debug, Default)]
pub struct PageTable {
    pub columns: Vec<TableColumn>,
    pub rows: Vec<TableRow>,
    /// The text that replaces a table without rows.
    pub empty_text: String,
}

#[derive(Clone, Debug)]
pub struct TableColumn {
    /// The header row is omitted if no column has a title.
    pub title: String,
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

#[derive(Clone, Debug)]
pub enum TableCell {
    Text {
        text: String,
        /// A smaller second line.
        detail: String,
        tone: Tone,
    },
    /// An editable cell. The field's label is given only to screen readers.
    Field(SheetField),
    Button(SheetButton),
}

impl PageTable {
    pub fn new(columns: impl IntoIterator<Item = TableColumn>) -> PageTable {
        PageTable {
            columns: columns.into_iter().collect(),
            ..PageTable::default()
        }
    }

    pub fn rows(mut self, rows: impl IntoIterator<Item = TableRow>) -> PageTable {
        self.rows.extend(rows);
        self
    }

    pub fn when_empty(mut self, text: impl Into<String>) -> PageTable {
        self.empty_text = text.into();
        self
    }
}

impl TableColumn {
    pub fn left(title: impl Into<String>, weight: f32) -> TableColumn {
        TableColumn {
            title: title.into(),
            weight,
            is_right_aligned: false,
        }
    }

    pub fn right(title: impl Into<String>, weight: f32) -> TableColumn {
        TableColumn {
            is_right_aligned: true,
            ..TableColumn::left(title, weight)
        }
    }
}

impl TableRow {
    pub fn new() -> TableRow {
        TableRow::default()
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

impl From<String> for TableCell {
    fn from(text: String) -> TableCell {
        TableCell::toned(text, Tone::Normal)
    }
}

impl From<&str> for TableCell {
    fn from(text: &str) -> TableCell {
        TableCell::toned(text, Tone::Normal)
    }
}

impl From<SheetField> for TableCell {
    fn from(field: SheetField) -> TableCell {
        TableCell::Field(field)
    }
}

impl From<SheetButton> for TableCell {
    fn from(button: SheetButton) -> TableCell {
        TableCell::Button(button)
    }
}
