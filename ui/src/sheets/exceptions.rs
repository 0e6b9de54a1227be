//! "Needs attention": changes to who has access, and the way to the exceptions in the back office.
//!
//! Access changes are reviewed only at a register, so a stolen browser session cannot hide them.

use api::{AccessNotice, Query, QueryReply};

use super::back_office::BackOfficeSheet;
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, TableCell, TableRow,
    Tone,
};
use crate::state::Model;

const ACCESS: &str = "access";
const BACK_OFFICE: &str = "back-office";

#[derive(Clone, Default)]
pub(crate) struct ExceptionsSheet {
    access: Vec<AccessNotice>,
}

impl Sheet for ExceptionsSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let mut page = model.page("action-exceptions");

        let open = model.view.as_ref().map_or(0, |view| view.status.exceptions);
        if open > 0 {
            let note = t!(model, "exceptions-open", count = open);
            page = page.block(PageBlock::note(note, Tone::Warning));
        } else if self.access.is_empty() {
            page = page.block(model.note("exceptions-none", Tone::Good));
        }

        if !self.access.is_empty() {
            let rows = self.access.iter().map(|notice| {
                TableRow::new(TableCell::with_detail(&notice.summary, &notice.origin))
            });
            page = page
                .block(model.heading("access-changes"))
                .block(PageTable::new(model).left("", 1.0).rows(rows))
                .block(model.note("access-changes-advice", Tone::Info))
                .button(model.button(ACCESS, "access-changes-reviewed"));
        }

        page.button(model.primary_button(BACK_OFFICE, "action-back-office"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => cx.query(ACCESS, Query::AccessChanges { read: Vec::new() }),
            SheetEvent::Reply(_, QueryReply::AccessChanges(notices)) => self.access = notices,
            SheetEvent::Pressed(ACCESS) => {
                let read = self.access.iter().map(|notice| notice.id).collect();
                cx.request(ACCESS, Query::AccessChanges { read });
            }
            SheetEvent::Pressed(BACK_OFFICE) => cx.open(BackOfficeSheet::default()),
            _ => {}
        }
    }
}
