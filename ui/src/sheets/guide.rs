//! The cashier's guide from the manual, which every register carries so that it can be read without a browser.

use std::mem::take;
use std::sync::LazyLock;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, TableRow,
};
use crate::state::Model;

const GUIDE: &str = include_str!("../../../node/docs/cashier.md");

enum Part {
    Heading(String),
    Paragraph(String),
    /// The rows of a table with two columns.
    Table(Vec<[String; 2]>),
}

static PARTS: LazyLock<Vec<Part>> = LazyLock::new(|| {
    let mut parts = Vec::new();
    let mut text = String::new();
    let mut cells = Vec::new();

    for event in Parser::new_ext(GUIDE, Options::ENABLE_TABLES) {
        match event {
            Event::Text(words) | Event::Code(words) => text += &words,
            Event::SoftBreak => text.push(' '),
            Event::Start(Tag::Item) => text += "• ",
            Event::Start(Tag::Table(_)) => parts.push(Part::Table(Vec::new())),
            Event::End(TagEnd::Image) => text.clear(),
            Event::End(TagEnd::Heading(_)) => parts.push(Part::Heading(take(&mut text))),
            Event::End(TagEnd::Paragraph | TagEnd::Item) if !text.is_empty() => {
                parts.push(Part::Paragraph(take(&mut text)))
            }
            Event::End(TagEnd::TableCell) => cells.push(take(&mut text)),
            Event::End(TagEnd::TableHead) => cells.clear(),
            Event::End(TagEnd::TableRow) if let Some(Part::Table(rows)) = parts.last_mut() => {
                rows.push(
                    take(&mut cells)
                        .try_into()
                        .expect("the guide's tables have two columns"),
                );
            }
            _ => {}
        }
    }
    parts
});

#[derive(Clone)]
pub(crate) struct GuideSheet;

impl Sheet for GuideSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        // The first heading is the page's title.
        let blocks = PARTS.iter().skip(1).map(|part| match part {
            Part::Heading(text) => PageBlock::Heading(text.clone()),
            Part::Paragraph(text) => PageBlock::text(text),
            Part::Table(rows) => {
                let rows = rows
                    .iter()
                    .map(|[first, second]| TableRow::new(first.clone()).cell(second.clone()));
                PageTable::new(model)
                    .left("", 1.0)
                    .left("", 2.5)
                    .rows(rows)
                    .into()
            }
        });
        model.page("help-guide").blocks(blocks)
    }

    fn handle(&mut self, _: SheetEvent<'_>, _: &mut SheetContext<'_>) {}
}
