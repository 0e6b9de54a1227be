//! The store's last backup, on the Registers and Today pages.

use api::DestinationStatus;
use maud::{Html, html};

use crate::widgets::{Tint, icon_row, tag};
use crate::{Cx, Icon, OfficeResult, t};

fn summary(cx: &Cx, last: Option<model::LocalTime>) -> String {
    match last {
        Some(last) => t!(cx, "backup-last", when = cx.when(last.unix_ms)),
        None => t!(cx, "backup-none"),
    }
}

/// Returns a warning if the store has gone three days without a backup.
pub(crate) fn warning(cx: &Cx) -> OfficeResult<Html> {
    let is_overdue = cx.backups()?.is_some_and(|it| it.is_overdue);
    Ok(html! { @if is_overdue { (cx.notice(Tint::Warn, "backup-overdue")) } })
}

fn destination_row(cx: &Cx, row: &DestinationStatus) -> Html {
    let mut notes = vec![row.lane_name.clone(), summary(cx, row.last)];
    notes.extend(row.problem.as_deref().map(i18n::without_details));
    let (tint, symbol) = match row.problem {
        Some(_) => (Tint::Warn, Icon::TriangleAlert),
        None => (Tint::Plain, Icon::HardDrive),
    };
    icon_row(
        "",
        tint,
        symbol,
        row.destination.name(&t!(cx, "backup-head-office")),
        &notes.join(" · "),
    )
}

pub(crate) fn section(cx: &Cx) -> OfficeResult<Html> {
    let Some(status) = cx.backups()? else {
        return Ok(html! {});
    };
    let tint = if status.is_overdue || status.last.is_none() {
        Tint::Warn
    } else {
        Tint::Good
    };
    let body = html! {
        .list { @for row in &status.destinations { (destination_row(cx, row)) } }
        .pad { @if status.is_overdue { (cx.notice(Tint::Warn, "backup-overdue")) } @else { (cx.hint("backup-help")) } }
    };
    Ok(cx.card_with_aside("backup-title", tag(tint, &summary(cx, status.last)), body))
}
