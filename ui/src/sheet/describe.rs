//! Describes a sheet as plain text, for tests and scripts.

use itertools::Itertools;

use super::{OpenSheet, PageBlock, SheetButton, SheetField, TableCell, TableRow};
use crate::state::Model;

impl OpenSheet {
    /// Returns the page's text, with one line for each block, field or row. PINs are masked, and disabled
    /// buttons are in parentheses.
    pub fn describe(&self, model: &Model) -> String {
        let page = self.page(model);
        let mut lines = vec![match page.steps.get(page.step) {
            Some(step) => format!("# {} ({step})", page.title),
            None => format!("# {}", page.title),
        }];
        lines.push(page.subtitle.clone());
        for block in page.main.iter().chain(&page.side) {
            self.describe_block(block, &mut lines);
        }
        lines.extend([page.summary.clone(), describe_buttons(&page.footer)]);
        lines.retain(|line| !line.is_empty());
        lines.iter().map(|line| line.trim_end()).join("\n")
    }

    fn describe_block(&self, block: &PageBlock, lines: &mut Vec<String>) {
        match block {
            PageBlock::Heading(text) => lines.push(format!("## {text}")),
            PageBlock::Text(text, _) | PageBlock::Code(text) | PageBlock::Tape(text) => {
                lines.push(text.clone())
            }
            PageBlock::Hero { title, text, .. } => lines.extend([title.clone(), text.clone()]),
            PageBlock::Figures(figures) | PageBlock::Facts(figures) => {
                lines.extend(figures.iter().map(|f| format!("{}: {}", f.label, f.value)));
            }
            PageBlock::Fields(fields) => {
                for field in fields {
                    lines.push(format!("{}: {}", field.label, self.describe_value(field)));
                }
            }
            PageBlock::PageTable(table) if table.rows.is_empty() => {
                lines.push(table.empty_text.to_owned())
            }
            PageBlock::PageTable(table) => {
                lines.extend(table.rows.iter().map(|row| self.describe_row(row)))
            }
            PageBlock::Buttons(buttons) | PageBlock::Tiles(buttons) => {
                lines.push(describe_buttons(buttons))
            }
            PageBlock::QrCode(_) => lines.push("QR code".to_owned()),
            PageBlock::CardFrame(width) => lines.push(format!("Frame of {width}")),
            PageBlock::Columns(columns) => {
                for block in columns.iter().flatten() {
                    self.describe_block(block, lines);
                }
            }
        }
    }

    fn describe_value(&self, field: &SheetField) -> String {
        let value = field.display_value(self.values());
        match self.error(&field.id) {
            Some(error) => format!("<{value}> ! {error}"),
            None => format!("<{value}>"),
        }
    }

    fn describe_row(&self, row: &TableRow) -> String {
        let mut cells = row.cells.iter().map(|cell| match cell {
            TableCell::Text { text, detail, .. } if detail.is_empty() => text.clone(),
            TableCell::Text { text, detail, .. } => format!("{text} ({detail})"),
            TableCell::Field(field) => self.describe_value(field),
            TableCell::Button(button) => describe_buttons(std::slice::from_ref(button)),
        });
        let mark = if row.is_selected { "> " } else { "" };
        format!("{mark}{}", cells.join(" | "))
    }
}

fn describe_buttons(buttons: &[SheetButton]) -> String {
    let mut labels = buttons.iter().map(|button| {
        if button.is_enabled {
            format!("[{}]", button.label)
        } else {
            format!("({})", button.label)
        }
    });
    labels.join(" ")
}
