//! Describes the lane's status in terms that tell a cashier what to do. This module does not depend on egui.

use api::{LaneView, Mode, PrinterStatus};
use model::ApprovalRequest;

use crate::texts::{localize, localize_with_args};
use crate::update::capitalize;

/// The maximum length of the register names in the status bar. Longer lists are shown as a count.
const NAMES_CHARS_MAX: usize = 24;

/// How much attention a status needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusLevel {
    Good,
    Notice,
    Offline,
    Stopped,
}

/// The display text for a lane mode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatusText {
    pub level: StatusLevel,
    /// A short summary that fits in the status bar.
    pub headline: String,
    /// The consequences for the cashier. Empty during normal operation.
    pub detail: String,
}

pub fn status_text(view: &LaneView) -> StatusText {
    let locale = view.locale();
    let make_text = |level, headline, detail| StatusText {
        level,
        headline,
        detail,
    };
    let plain = |id| localize(locale, id).to_owned();
    match &view.status.mode {
        // Several registers rarely fail at once.
        Mode::Offline { .. } if view.status.waiting_for.len() > 1 => make_text(
            StatusLevel::Offline,
            plain("state-check-network"),
            plain("state-waiting-detail"),
        ),
        Mode::Partial { .. } | Mode::Offline { .. } if !view.status.waiting_for.is_empty() => {
            let detail = plain("state-waiting-detail");
            make_text(StatusLevel::Offline, waiting_headline(view), detail)
        }
        Mode::Connected => make_text(StatusLevel::Good, plain("state-together"), String::new()),
        Mode::Partial { reachable, lanes } if reachable == lanes => make_text(
            StatusLevel::Notice,
            plain("state-catching-up"),
            String::new(),
        ),
        Mode::Partial { reachable, lanes } => {
            let reachable = reachable.to_string();
            let lanes = lanes.to_string();
            let with = [("reachable", reachable.as_str()), ("lanes", lanes.as_str())];
            make_text(
                StatusLevel::Notice,
                localize_with_args(locale, "state-partial", &with),
                String::new(),
            )
        }
        Mode::Offline {
            unreplicated,
            since,
        } => {
            let since = since.map_or_else(String::new, |at| locale.format_time(at));
            let headline = localize_with_args(locale, "state-alone", &[("since", &since)]);
            let count = unreplicated.to_string();
            let detail = localize_with_args(locale, "state-alone-detail", &[("count", &count)]);
            make_text(StatusLevel::Offline, headline, detail)
        }
        Mode::Stopped { reason } => {
            let detail = format!("{reason} {}", localize(locale, "stop-hint"));
            make_text(StatusLevel::Stopped, plain("state-stop"), detail)
        }
    }
}

/// Says which registers to switch on.
fn waiting_headline(view: &LaneView) -> String {
    let awaited = view.status.awaited_lane_names();
    let names = awaited.join(", ");
    let count = awaited.len().to_string();
    if awaited.len() > 1 && names.chars().count() > NAMES_CHARS_MAX {
        localize_with_args(view.locale(), "state-waiting-many", &[("count", &count)])
    } else {
        localize_with_args(view.locale(), "state-waiting", &[("names", &names)])
    }
}

/// Returns the printer warning for the cashier, or `None` if the printer is working.
pub fn printer_warning(view: &LaneView, printer: &PrinterStatus) -> Option<String> {
    let count = printer.waiting.to_string();
    let waiting = localize_with_args(view.locale(), "print-jobs-waiting", &[("count", &count)]);
    match (&printer.error, &printer.name) {
        // Without waiting jobs, the error begins with what matters, such as a drawer that did not open.
        (Some(fault), _) if printer.waiting == 0 => Some(capitalize(fault)),
        // Show the remedy first, because the cause only matters to support staff.
        (Some(fault), _) => Some(format!("{waiting} {}", move_remedy_to_front(fault))),
        (None, None) if printer.waiting > 0 => Some(format!(
            "{waiting} {}",
            localize(view.locale(), "no-printer")
        )),
        (None, _) => None,
    }
}

/// Describes what head office lacks, since when and why, and which register is syncing.
pub fn head_office_text(view: &LaneView) -> String {
    let hq = &view.status.hq;
    let text = |id, name, value: &str| localize_with_args(view.locale(), id, &[(name, value)]);
    let mut parts = Vec::new();
    if hq.lag_sales > 0 {
        parts.push(text("hq-sales", "count", &hq.lag_sales.to_string()));
    } else if hq.lag_entries > 0 {
        parts.push(text("hq-behind", "count", &hq.lag_entries.to_string()));
    } else if hq.problem.is_none() {
        parts.push(localize(view.locale(), "hq-up-to-date").to_owned());
    }
    parts.extend(hq.lag_since.map(|since| {
        let is_today = since.business_day() == view.now.business_day();
        let time = if is_today {
            view.locale().format_time(since)
        } else {
            view.locale().format_date_time(since)
        };
        text("hq-since", "time", &time)
    }));
    parts.extend(hq.problem.clone());
    parts.extend(
        hq.syncing_lane
            .iter()
            .map(|lane| text("hq-syncing", "lane", lane)),
    );
    parts.extend(
        hq.forked_lanes
            .iter()
            .map(|lane| text("hq-forked", "lane", lane)),
    );
    parts.join(" · ")
}

/// Reorders a fault message so that the remedy comes first. The remedy is the part after the last colon, as
/// in `…: put a new roll in`.
fn move_remedy_to_front(fault: &str) -> String {
    let (before, remedy) = fault.rsplit_once(": ").unwrap_or(("", fault));
    let remedy = capitalize(remedy);
    match before {
        "" => remedy,
        before => format!("{remedy} ({before})"),
    }
}

/// Returns a request's action, its item or the number of items, and its amount.
pub fn approval_subject(request: &ApprovalRequest, locale: catalog::Locale) -> String {
    let summary = &request.summary;
    let items = match &summary.items[..] {
        [] => None,
        [only] => Some(approval_item_name(only, locale)),
        all => Some(crate::texts::localize_with_args(
            locale,
            "approval-items",
            &[("count", &all.len().to_string())],
        )),
    };
    let amount = summary
        .amount
        .map(|amount| crate::numbers::format_total(amount, locale));
    let parts = [Some(summary.action.clone()), items, amount];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

/// Returns an item's name, preceded by its quantity unless that is one piece.
pub fn approval_item_name(item: &model::ApprovalItem, locale: catalog::Locale) -> String {
    match item.quantity.pieces() {
        Some(1) => item.description.clone(),
        _ => format!(
            "{} × {}",
            locale.format_decimal(item.quantity),
            item.description
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedy_comes_first() {
        let check = |fault: &str, expected: &str| assert_eq!(move_remedy_to_front(fault), expected);
        check(
            "the printer is out of paper: load a new roll",
            "Load a new roll (the printer is out of paper)",
        );
        check("no paper", "No paper");
    }
}
