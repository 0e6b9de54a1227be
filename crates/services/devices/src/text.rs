//! Renders a document as plain text.

use unicode_width::UnicodeWidthStr as _;

use crate::document::wrap_text;
use crate::{Align, Block, Document};

pub(crate) fn render(document: &Document, columns: usize) -> String {
    let centered = |text: &str| {
        let free = columns.saturating_sub(text.width());
        format!("{}{text}", " ".repeat(free / 2))
    };
    let mut out = String::new();
    for block in document.blocks() {
        let rows: Vec<String> = match block {
            Block::Barcode(text) => vec![centered(&format!("*{text}*"))],
            Block::Qr(text) => wrap_text(text, columns)
                .iter()
                .map(|row| centered(row))
                .collect(),
            _ => {
                let rows = block.to_rows(columns).into_iter();
                rows.map(|row| match row.align {
                    Align::Left => row.to_padded_string(columns),
                    Align::Center => centered(&row.left),
                })
                .collect()
            }
        };
        for row in rows {
            out.push_str(row.trim_end());
            out.push('\n');
        }
    }
    out
}
