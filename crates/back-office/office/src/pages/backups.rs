//! The store's last backup, on the Registers and Today pages.

use api::{BackupStatus, DestinationStatus};
use maud::{Markup, html};

use crate::widgets::{Tint, list_row, mark, tag};
use crate::{Cx, Icon, OfficeResult, t};

fn summary(cx: &Cx, last: Option<model::LocalTime>) -> String {
    match last {
        Some(last) => t!(cx, "backup-last", when = cx.when(last.unix_ms)),
        None => t!(cx, "backup-none"),
    }
}

fn overdue_notice(cx: &Cx, status: &BackupStatus) -> Markup {
    html! { @if status.is_overdue { (cx.notice(Tint::Warn, "backup-overdue")) } }
}

/// Returns a warning if the store has gone three days without a backup.
pub(crate) fn warning(cx: &Cx) -> OfficeResult<Markup> {
    Ok(cx
        .host
        .backups(cx)?
        .map(|status| overdue_notice(cx, &status))
        .unwrap_or_default())
}

fn destination_row(cx: &Cx, row: &DestinationStatus) -> Markup {
    let mut notes = vec![row.lane_name.clone(), summary(cx, row.last)];
    notes.extend(row.problem.as_deref().map(i18n::without_details));
    let start = match row.problem {
        Some(_) => mark(Tint::Warn, Icon::TriangleAlert),
        None => mark(Tint::Plain, Icon::HardDrive),
    };
    list_row(
        "",
        start,
        row.destination.name(&t!(cx, "backup-head-office")),
        &notes.join(" · "),
        html! {},
    )
}

pub(crate) fn section(cx: &Cx) -> OfficeResult<Markup> {
    let Some(status) = cx.host.backups(cx)? else {
        return Ok(html! {});
    };
    let tint = if status.is_overdue || status.last.is_none() {
        Tint::Warn
    } else {
        Tint::Good
    };
    let body = html! {
        .list { @for row in &status.destinations { (destination_row(cx, row)) } }
        .pad { @if status.is_overdue { (overdue_notice(cx, &status)) } @else { (cx.hint("backup-help")) } }
    };
    Ok(cx.card_with_aside("backup-title", tag(tint, &summary(cx, status.last)), body))
}
