//! Describes the lane's status in terms that tell a cashier what to do. This module does not depend on egui.

use api::{LaneView, Mode, PrinterStatus};
use model::ApprovalRequest;

use crate::texts::{localize, localize_with};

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
    let language = view.language;
    let words = |level, headline, detail| StatusText {
        level,
        headline,
        detail,
    };
    let plain = |id| localize(language, id).to_owned();
    match &view.status.mode {
        Mode::Connected => words(StatusLevel::Good, plain("state-together"), String::new()),
        Mode::Partial { reachable, lanes } if reachable == lanes => words(
            StatusLevel::Notice,
            plain("state-catching-up"),
            String::new(),
        ),
        Mode::Partial { reachable, lanes } => {
            let (reachable, lanes) = (reachable.to_string(), lanes.to_string());
            let with = [("reachable", reachable.as_str()), ("lanes", lanes.as_str())];
            words(
                StatusLevel::Notice,
                localize_with(language, "state-partial", &with),
                String::new(),
            )
        }
        Mode::Offline {
            unreplicated,
            since,
        } => {
            let since = since.map_or_else(String::new, |at| at.hour_minute());
            let headline = localize_with(language, "state-alone", &[("since", &since)]);
            let count = unreplicated.to_string();
            let detail = localize_with(language, "state-alone-detail", &[("count", &count)]);
            words(StatusLevel::Offline, headline, detail)
        }
        Mode::Stopped { reason } => {
            let detail = format!("{reason} {}", localize(language, "stop-hint"));
            words(StatusLevel::Stopped, plain("state-stop"), detail)
        }
    }
}

/// Returns the printer warning for the cashier, or `None` if the printer is working.
pub fn printer_warning(view: &LaneView, printer: &PrinterStatus) -> Option<String> {
    let count = printer.waiting.to_string();
    let waiting = localize_with(view.language, "papers-wait", &[("count", &count)]);
    match (&printer.error, &printer.name) {
        // The remedy comes first. The cause is only of interest to support staff.
        (Some(fault), _) => Some(format!("{waiting} {}", remedy_first(fault))),
        (None, None) if printer.waiting > 0 => Some(format!(
            "{waiting} {}",
            localize(view.language, "no-printer")
        )),
        (None, _) => None,
    }
}

/// Returns a label and a status text for each warning, each lane, head office and the printer.
pub fn status_rows(view: &LaneView) -> Vec<(String, String)> {
    let language = view.language;
    let plain = |id| localize(language, id).to_owned();
    let warnings = view.status.warnings.iter();
    let mut rows: Vec<_> = warnings
        .map(|warning| (plain("warning"), warning.clone()))
        .collect();
    for lane in &view.status.lanes {
        let description = match (lane.this_lane, lane.reachable) {
            (true, _) => plain("lane-this"),
            (false, true) => plain("lane-reached"),
            (false, false) => plain("lane-away"),
        };
        rows.push((lane.name.clone(), description));
    }
    let hq = &view.status.hq;
    if hq.configured {
        let behind = hq.lag_entries.to_string();
        let description = match (&hq.problem, hq.lag_entries) {
            (Some(problem), _) => localize_with(
                language,
                "hq-away",
                &[("count", &behind), ("problem", problem)],
            ),
            (None, 0) => plain("hq-up-to-date"),
            (None, _) => localize_with(language, "hq-behind", &[("count", &behind)]),
        };
        rows.push((plain("head-office"), description));
    }
    let printer = view.status.printer.as_ref();
    if let Some(words) = printer.and_then(|printer| printer_warning(view, printer)) {
        rows.push((plain("printer"), words));
    }
    rows
}

/// Moves the remedy at the end of a fault message, as in `…: put a new roll in`, to the front.
fn remedy_first(fault: &str) -> String {
    let (before, remedy) = fault.rsplit_once(": ").unwrap_or(("", fault));
    let mut chars = remedy.chars();
    let first = chars.next().into_iter().flat_map(char::to_uppercase);
    let remedy: String = first.chain(chars).collect();
    match before {
        "" => remedy,
        before => format!("{remedy} ({before})"),
    }
}

/// Returns a one-line summary of an approval request.
pub fn approval_summary(request: &ApprovalRequest) -> String {
    let about = match request.summary.as_str() {
        "" => request.command.replace('-', " "),
        about => about.to_owned(),
    };
    format!("{}, {}: {about}", request.lane_name, request.cashier_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedy_comes_first() {
        let check = |fault: &str, expected: &str| assert_eq!(remedy_first(fault), expected);
        check(
            "the printer is out of paper: load a new roll",
            "Load a new roll (the printer is out of paper)",
        );
        check("no paper", "No paper");
    }
}
