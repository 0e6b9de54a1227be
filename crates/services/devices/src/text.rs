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
    let mut write = |row: String| out.extend([row.trim_end(), "\n"]);

    for block in document.blocks() {
        match block {
            Block::Barcode(text) => write(centered(&format!("*{text}*"))),
            Block::Qr(text) => {
                for row in wrap_text(text, columns) {
                    write(centered(&row));
                }
            }
            _ => {
                for row in block.to_rows(columns) {
                    write(match row.align {
                        Align::Left => row.to_padded_string(columns),
                        Align::Center => centered(&row.left),
                    });
                }
            }
        }
    }
    out
}
