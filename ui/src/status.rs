//! Describes the lane's status in terms that tell a cashier what to do. This module does not depend on egui.

use api::{LaneView, Mode};
use itertools::Itertools;
use model::ApprovalRequest;

use crate::sheet::Tone;
use crate::state::Model;
use crate::texts::localize;
use crate::update::capitalize;

/// The maximum length of the register names in the status bar. Longer lists are shown as a count.
const NAMES_CHARS_MAX: usize = 24;

/// The display text for a lane mode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatusText {
    pub tone: Tone,
    /// A short summary that fits in the status bar.
    pub headline: String,
    /// The consequences for the cashier. Empty during normal operation.
    pub detail: String,
}

pub fn status_text(view: &LaneView) -> StatusText {
    let locale = view.locale();
    let plain = |id| localize(locale, id).to_owned();
    let awaited = view.status.waiting_for.len();

    let (tone, headline, detail) = match &view.status.mode {
        // Several registers rarely fail at once.
        Mode::Offline { .. } if awaited > 1 => (
            Tone::Warning,
            plain("state-check-network"),
            plain("state-waiting-detail"),
        ),
        Mode::Partial { .. } | Mode::Offline { .. } if awaited > 0 => (
            Tone::Warning,
            waiting_headline(view),
            plain("state-waiting-detail"),
        ),
        Mode::Connected => (Tone::Good, plain("state-together"), String::new()),
        Mode::Partial { reachable, lanes } if reachable == lanes => {
            (Tone::Info, plain("state-catching-up"), String::new())
        }
        Mode::Partial { reachable, lanes } => (
            Tone::Info,
            t!(view, "state-partial", reachable = reachable, lanes = lanes),
            String::new(),
        ),
        Mode::Offline {
            unreplicated,
            since,
        } => {
            let since = since.map_or_else(String::new, |at| locale.format_time(at));
            let detail = match unreplicated {
                0 => plain("state-alone-limits"),
                count => t!(view, "state-alone-detail", count = count),
            };
            (
                Tone::Warning,
                t!(view, "state-alone", since = since),
                detail,
            )
        }
        Mode::Stopped { reason } => (
            Tone::Error,
            plain("state-stop"),
            format!("{reason} {}", plain("stop-hint")),
        ),
    };
    StatusText {
        tone,
        headline,
        detail,
    }
}

/// Says which registers to switch on, or which one to look at.
fn waiting_headline(view: &LaneView) -> String {
    let awaited = view.status.awaited_lane_names();
    let names = awaited.join(", ");
    if view.status.awaits_running_lanes() {
        t!(view, "state-not-responding", names = awaited[0].as_str())
    } else if awaited.len() > 1 && names.chars().count() > NAMES_CHARS_MAX {
        t!(view, "state-waiting-many", count = awaited.len())
    } else {
        t!(view, "state-waiting", names = names)
    }
}

/// Returns the printer warning for the cashier, or `None` if the printer is working.
pub fn printer_warning(view: &LaneView) -> Option<String> {
    let printer = view.status.printer.as_ref()?;
    let waiting = t!(view, "print-jobs-waiting", count = printer.waiting);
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

    let mut parts = Vec::new();
    if hq.lag_sales > 0 {
        parts.push(t!(view, "hq-sales", count = hq.lag_sales));
    } else if hq.lag_entries > 0 {
        parts.push(t!(view, "hq-behind", count = hq.lag_entries));
    } else if hq.problem.is_none() {
        parts.push(localize(view.locale(), "hq-up-to-date").to_owned());
    }
    if let Some(since) = hq.lag_since {
        let is_today = since.business_day() == view.now.business_day();
        let time = if is_today {
            view.locale().format_time(since)
        } else {
            view.locale().format_date_time(since)
        };
        parts.push(t!(view, "hq-since", time = time));
    }
    parts.extend(hq.problem.clone());
    parts.extend(
        hq.syncing_lane
            .iter()
            .map(|lane| t!(view, "hq-syncing", lane = lane)),
    );
    parts.extend(
        hq.forked_lanes
            .iter()
            .map(|lane| t!(view, "hq-forked", lane = lane)),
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
pub fn approval_subject(request: &ApprovalRequest, model: &Model) -> String {
    let summary = &request.summary;
    let items = match &summary.items[..] {
        [] => None,
        [only] => Some(with_quantity(model, only.quantity, &only.description)),
        all => Some(t!(model, "approval-items", count = all.len())),
    };
    let amount = summary.amount.map(|amount| model.format_total(amount));
    let parts = [Some(summary.action.clone()), items, amount];
    parts.into_iter().flatten().join(" · ")
}

/// Returns an item's name, preceded by its quantity unless that is one piece.
pub fn with_quantity(model: &Model, quantity: money::Quantity, name: &str) -> String {
    match quantity.pieces() {
        Some(1) => name.to_owned(),
        Some(pieces) => format!("{pieces} × {name}"),
        None => format!("{} {name}", model.locale().format_decimal(quantity)),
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
