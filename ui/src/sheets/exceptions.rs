//! "Needs attention": the back office's list, and changes to who has access.
//!
//! Access changes are reviewed only at a register, so a stolen browser session cannot hide them.

use api::{AccessNotice, AttentionNotice, BackOfficeReply, BackOfficeRequest, Query, QueryReply};

use super::back_office::BackOfficeSheet;
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, TableCell, TableRow,
    Tone,
};
use crate::state::Model;

const ACCESS: &str = "access";
const NOTICES: &str = "notices";
const BACK_OFFICE: &str = "back-office";

#[derive(Clone, Default)]
pub(crate) struct ExceptionsSheet {
    access: Vec<AccessNotice>,
    /// The back office's list, once it has answered.
    notices: Option<Vec<AttentionNotice>>,
}

fn notice_table(model: &Model, notices: &[AttentionNotice]) -> PageTable {
    let rows = notices.iter().map(|notice| {
        let at_stake = notice.at_stake.map(|amount| model.format_total(amount));
        TableRow::new(TableCell::with_detail(&notice.title, &notice.detail))
            .cell(at_stake.unwrap_or_default())
    });
    PageTable::new(model)
        .left("", 5.0)
        .right("", 1.0)
        .rows(rows)
}

impl Sheet for ExceptionsSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let mut page = model.page("action-exceptions");

        let open = model.view.as_ref().map_or(0, |view| view.status.exceptions);
        match self.notices.as_deref() {
            Some([]) if self.access.is_empty() => {
                page = page.block(model.note("exceptions-none", Tone::Good))
            }
            Some(notices @ [_, ..]) => page = page.block(notice_table(model, notices)),
            None if open > 0 => {
                let note = t!(model, "exceptions-open", count = open);
                page = page.block(PageBlock::note(note, Tone::Warning));
            }
            Some([]) | None => {}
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
            SheetEvent::Opened => {
                cx.query(ACCESS, Query::AccessChanges { read: Vec::new() });
                cx.query(
                    NOTICES,
                    Query::BackOffice {
                        request: BackOfficeRequest::Attention,
                    },
                );
            }
            SheetEvent::Reply(
                _,
                QueryReply::BackOffice(BackOfficeReply::Attention { notices }),
            ) => self.notices = Some(notices),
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
