//! "Needs attention": the exceptions that wait for a manager's decision, and changes to who has access.

use api::{AccessNotice, OpenException, Query, QueryReply};
use lucide_icons::Icon;

use super::form::{FormSheet, Submission};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableCell, TableColumn, TableRow, Tone,
};
use crate::state::Model;

const DECISION: &str = "decision";
const NOTE: &str = "note";
const ACCESS: &str = "access";

/// The decisions as pairs of value and message id.
const DECISIONS: &[(&str, &str)] = &[
    ("in-order", "resolution-no-issue"),
    ("corrected", "resolution-corrected"),
    ("written-off", "resolution-written-off"),
];
/// The decisions on an exception that blocks a change from head office.
const VERSIONS: &[(&str, &str)] = &[
    ("ours", "resolution-keep-store-version"),
    ("theirs", "resolution-use-head-office-version"),
];
/// The answers to the question whether a computer replaces the register that it was copied from.
const REPLACEMENTS: &[(&str, &str)] = &[
    ("retire", "resolution-retire-old-register"),
    ("keep", "resolution-keep-both-registers"),
];

/// The maximum number of exceptions on the page. More appear as these are resolved.
const ROWS_MAX: usize = 100;

/// How often the list is compared with the number of exceptions in the lane's status.
const REFRESH_MS: u64 = 500;

#[derive(Clone, Default)]
pub(crate) struct ExceptionsSheet {
    /// The open exceptions, or `None` until the lane has replied.
    open: Option<Vec<OpenException>>,
    access: Vec<AccessNotice>,
    /// Whether the access changes have been requested. They are loaded once, because the lane's count of them
    /// drops only after the store has committed the review.
    has_requested_access: bool,
}

impl ExceptionsSheet {
    fn load_access_changes(&mut self, cx: &mut SheetContext<'_>) {
        let view = cx.model.view.as_ref();
        if view.is_some_and(|view| view.status.access_changes > 0) && !self.has_requested_access {
            self.has_requested_access = true;
            cx.query(ACCESS, Query::AccessChanges { read: Vec::new() });
        }
    }

    fn add_access_changes(&self, page: Page, model: &Model) -> Page {
        if self.access.is_empty() {
            return page;
        }
        let rows = self.access.iter().map(|notice| {
            TableRow::new().cell(TableCell::with_detail(&notice.summary, &notice.origin))
        });
        page.block(PageBlock::heading(model.localize("access-changes")))
            .block(PageTable::new([TableColumn::left("", 1.0)]).rows(rows))
            .block(PageBlock::note(
                model.localize("access-changes-advice"),
                Tone::Info,
            ))
            .button(SheetButton::new(
                ACCESS,
                model.localize("access-changes-reviewed"),
            ))
    }
}

fn row_id(exception: &OpenException) -> String {
    format!("resolve-{}", exception.number)
}

fn resolve_form(model: &Model, exception: &OpenException) -> FormSheet {
    let (label, options) = if exception.blocks_publication {
        ("prompt-version", VERSIONS)
    } else if exception.predecessor.is_some() {
        ("prompt-decision", REPLACEMENTS)
    } else {
        ("prompt-decision", DECISIONS)
    };
    let labeled = options
        .iter()
        .map(|(value, id)| (*value, model.localize(id)));
    let decision = SheetField::choice(DECISION, model.localize(label), labeled).required();
    let number = exception.number;
    let predecessor = exception.predecessor;
    let field = decision.clone();
    let build = move |_: &Model, values: &FieldValues| {
        let label = field.display_value(values);
        Submission::Query(Query::Settle {
            number,
            decision: match values.optional(NOTE) {
                Some(note) => format!("{label}: {note}"),
                None => label,
            },
            accept_published: values.text(DECISION) == "theirs",
            retire: if values.text(DECISION) == "retire" {
                predecessor
            } else {
                None
            },
        })
    };
    let resolve = model.localize("exceptions-resolve");
    FormSheet::new(model.localize("action-exceptions"), resolve, build)
        .block(PageBlock::heading(&exception.headline))
        .block(PageBlock::text(&exception.details))
        .block(decision)
        .block(SheetField::text(NOTE, model.localize("exceptions-note")).without_scans())
        .done_message(model.localize("exceptions-resolved"))
}

impl Sheet for ExceptionsSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let page = Page::new(model.localize("action-exceptions"));
        let open = match &self.open {
            None => return page.block(PageBlock::note(model.localize("looking"), Tone::Muted)),
            Some(open) if open.is_empty() && !self.access.is_empty() => {
                return self.add_access_changes(page, model);
            }
            Some(open) if open.is_empty() => {
                let title = model.localize("exceptions-none");
                return page.block(PageBlock::hero(Icon::Check, Tone::Good, title, ""));
            }
            Some(open) => open,
        };
        let rows = open.iter().take(ROWS_MAX).map(|exception| {
            TableRow::new()
                .cell(TableCell::with_detail(
                    &exception.headline,
                    &exception.details,
                ))
                .cell(SheetButton::new(
                    row_id(exception),
                    model.localize("exceptions-resolve"),
                ))
        });
        let columns = [TableColumn::left("", 4.0), TableColumn::right("", 1.0)];
        self.add_access_changes(page.block(PageTable::new(columns).rows(rows)), model)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Resumed => {
                cx.query("list", Query::Exceptions);
                self.load_access_changes(cx);
                cx.set_timer(REFRESH_MS);
            }
            // A decision can reach this register's state after its reply, or be made at another register.
            SheetEvent::Timer => {
                let count = cx.model.view.as_ref().map(|view| view.status.exceptions);
                if self.open.as_ref().map(|open| open.len() as u64) != count {
                    cx.query("list", Query::Exceptions);
                }
                self.load_access_changes(cx);
                cx.set_timer(REFRESH_MS);
            }
            SheetEvent::Reply(_, QueryReply::Exceptions(open)) => self.open = Some(open),
            SheetEvent::Reply(_, QueryReply::AccessChanges(notices)) => self.access = notices,
            SheetEvent::Pressed(ACCESS) => {
                let read = self.access.iter().map(|notice| notice.id).collect();
                cx.request(ACCESS, Query::AccessChanges { read });
            }
            SheetEvent::Failed(..) => cx.close(),
            SheetEvent::Pressed(id) => {
                if let Some(exception) = self.open.iter().flatten().find(|open| row_id(open) == id)
                {
                    cx.open(resolve_form(cx.model, exception));
                }
            }
            _ => {}
        }
    }
}
