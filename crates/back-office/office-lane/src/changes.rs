//! Saves and undoes changes to reference data, and lists the recent ones.

use api::{ChangeReply, Request};
use catalog::Record;
use itertools::{Itertools, chain};
use ledger::ReplacedRecord;
use maud::{Html, html};
use office::table::{DataCell, DataTable};
use office::widgets::{Tint, list_row, mark};
use office::{
    Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, SavedChange, SiteRecords, t,
};

use crate::{LaneOffice, lane_office};

/// The number of records that the description of a change names.
const NAMED_MAX: usize = 2;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/changes", Permit::Edit, page)]
}

pub(crate) fn author_name(records: &SiteRecords, author: &str) -> String {
    let employee = records.employees.get(&author.into());
    employee
        .map_or(author, |employee| &employee.name)
        .to_owned()
}

impl LaneOffice {
    /// Makes a change, and says how far it has spread. See [`LaneOffice::ask_approved`].
    pub(crate) fn change(
        &self,
        cx: &Cx,
        request: impl Request<Reply = ChangeReply>,
        summary: String,
        asks_pin: bool,
    ) -> OfficeResult<SavedChange> {
        let progress = match self.ask_approved(cx, request, summary, asks_pin)? {
            Some(ChangeReply::Changed(progress)) => progress,
            Some(ChangeReply::Question(all)) => return Err(OfficeError::Question(all)),
            Some(ChangeReply::Refusal(why)) => return Err(OfficeError::Refused(why)),
            Some(ChangeReply::NothingToUndo) | None => {
                return Err(cx.invalid("changes-nothing-left"));
            }
        };

        let lanes = self.view().map(|view| {
            (
                crate::lanes::count_connected(&view).0,
                view.status.lanes.len(),
            )
        });
        let spread = match lanes {
            Ok((connected, all)) if connected == all && (progress.is_committed || all == 1) => {
                t!(cx, "changes-everywhere", count = all)
            }
            Ok((connected, all)) if progress.is_committed && connected > 1 => {
                t!(cx, "changes-partly", connected = connected, all = all)
            }
            Ok((connected, all)) if connected == all => t!(cx, "changes-sending"),
            _ => t!(cx, "changes-only-here"),
        };
        let unnamed = more(cx, progress.skipped.len(), NAMED_MAX);
        let reasons = progress.skipped.into_iter().take(NAMED_MAX);
        Ok(SavedChange {
            id: progress.id,
            status: chain!([spread], reasons, unnamed).join(" "),
        })
    }
}

/// Describes a change of `total` records by the first few.
fn describe(cx: &Cx, records: &SiteRecords, first: &[ReplacedRecord], total: usize) -> String {
    let named = first
        .iter()
        .map(|change| cx.describe_change(records, change.before.as_ref(), &change.after));
    named
        .dedup()
        .chain(more(cx, total, first.len()))
        .join(" · ")
}

/// Says how many of `total` things are not named, if there are any.
fn more(cx: &Cx, total: usize, named: usize) -> Option<String> {
    (total > named).then(|| t!(cx, "changes-more", count = total - named))
}

fn scheduled_row(cx: &Cx, records: &SiteRecords, change: &office::UpcomingChange) -> Html {
    let first = change
        .records
        .iter()
        .take(NAMED_MAX)
        .map(|after| ReplacedRecord {
            before: match after {
                Record::Item(new) => records
                    .items
                    .get(&new.id)
                    .map(|old| Record::Item((**old).clone())),
                other => Some(other.clone()),
            },
            after: after.clone(),
        });
    let title = describe(cx, records, &Vec::from_iter(first), change.records.len());
    let note = t!(
        cx,
        "changes-starts",
        when = cx.when(change.starts_ms),
        author = change.author
    );
    let cancel =
        html! { @if !change.id.is_empty() { (cx.undo_button(&change.id, "changes-cancel")) } };
    list_row(
        "",
        mark(Tint::Info, Icon::CalendarClock),
        &title,
        &note,
        cancel,
    )
}

fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let changes: Vec<_> = lane_office(cx).read(|store| {
        let shown = cx.current_page(store.undoable_changes()?.into_iter().rev());
        shown
            .into_iter()
            .map(|change| Ok((store.replaced_records(change.id, NAMED_MAX)?, change)))
            .collect()
    })?;
    let mut table = DataTable::new(cx, "changes", "nav-changes")
        .column("changes-what")
        .optional_column("changes-who")
        .column("changes-when")
        .numeric("undo-button")
        .when_empty("changes-none")
        .paged();
    let undone = t!(cx, "changes-undone");
    for (first, change) in changes {
        // A tax cannot be deleted.
        let is_final = matches!(
            &first[..],
            [ReplacedRecord {
                before: None,
                after: Record::Tax(_)
            }]
        );
        table.row([
            DataCell::text(describe(cx, &records, &first, change.records)),
            DataCell::text(author_name(&records, &change.author)),
            DataCell::time(cx, change.id.ms),
            if change.is_undone {
                DataCell::tag(Tint::Plain, &undone)
            } else if is_final {
                DataCell::default()
            } else {
                DataCell::new(
                    cx.undo_button(&lane::format_change_id(change.id), "undo-button"),
                    "",
                )
            },
        ]);
    }
    let scheduled = html! { .list { @for change in &records.scheduled { (scheduled_row(cx, &records, change)) } } };
    let body = html! {
        @if !records.scheduled.is_empty() { (cx.card("changes-scheduled", scheduled)) }
        section.card { (table) }
        (cx.hint("changes-help"))
    };
    cx.page("nav-changes", body)
}
