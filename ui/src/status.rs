//! How the lane stands, said so that a cashier knows what to do. Knows no egui.

use api::{LaneView, Mode, PrinterStatus};
use sale::ApprovalAsked;

use crate::words::{fill, say};

/// How much attention a state wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Good,
    Notice,
    Alone,
    Stop,
}

/// One of the four states in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateWords {
    pub level: Level,
    /// A few words that fit in the bar.
    pub headline: String,
    /// What it means for whoever sells; empty while all is well.
    pub detail: String,
}

pub fn state_words(view: &LaneView) -> StateWords {
    let language = view.language;
    let words = |level, headline, detail| StateWords {
        level,
        headline,
        detail,
    };
    let plain = |id| say(language, id).to_owned();
    match &view.status.mode {
        Mode::Together => words(Level::Good, plain("state-together"), String::new()),
        Mode::Partial { reachable, lanes } if reachable == lanes => {
            words(Level::Notice, plain("state-catching-up"), String::new())
        }
        Mode::Partial { reachable, lanes } => {
            let (reachable, lanes) = (reachable.to_string(), lanes.to_string());
            let with = [("reachable", reachable.as_str()), ("lanes", lanes.as_str())];
            words(
                Level::Notice,
                fill(language, "state-partial", &with),
                String::new(),
            )
        }
        Mode::Alone { unshared, since } => {
            let since = since.map_or_else(String::new, |at| at.hour_minute());
            let headline = fill(language, "state-alone", &[("since", &since)]);
            let count = unshared.to_string();
            let detail = fill(language, "state-alone-detail", &[("count", &count)]);
            words(Level::Alone, headline, detail)
        }
        Mode::Stop { reason } => {
            let detail = format!("{reason} {}", say(language, "stop-hint"));
            words(Level::Stop, plain("state-stop"), detail)
        }
    }
}

/// What a cashier is to know of the printer; nothing while it prints.
pub fn printer_words(view: &LaneView, printer: &PrinterStatus) -> Option<String> {
    let count = printer.waiting.to_string();
    let waiting = fill(view.language, "papers-wait", &[("count", &count)]);
    match (&printer.trouble, &printer.name) {
        // What to do stands first: what went wrong is for whoever is called then.
        (Some(why), _) => Some(format!("{waiting} {}", what_to_do(why))),
        (None, None) if printer.waiting > 0 => {
            Some(format!("{waiting} {}", say(view.language, "no-printer")))
        }
        (None, _) => None,
    }
}

/// Each lane, head office, the printer and what does not work here, with how it stands.
pub fn state_rows(view: &LaneView) -> Vec<(String, String)> {
    let language = view.language;
    let plain = |id| say(language, id).to_owned();
    let warnings = view.status.warnings.iter();
    let mut rows: Vec<_> = warnings
        .map(|warning| (plain("warning"), warning.clone()))
        .collect();
    for lane in &view.status.lanes {
        let how = match (lane.this_lane, lane.reachable) {
            (true, _) => plain("lane-this"),
            (false, true) => plain("lane-reached"),
            (false, false) => plain("lane-away"),
        };
        rows.push((lane.name.clone(), how));
    }
    let hq = &view.status.hq;
    if hq.configured {
        let behind = hq.lag_entries.to_string();
        let how = match (&hq.problem, hq.lag_entries) {
            (Some(problem), _) => fill(
                language,
                "hq-away",
                &[("count", &behind), ("problem", problem)],
            ),
            (None, 0) => plain("hq-up-to-date"),
            (None, _) => fill(language, "hq-behind", &[("count", &behind)]),
        };
        rows.push((plain("head-office"), how));
    }
    let printer = view.status.printer.as_ref();
    if let Some(words) = printer.and_then(|printer| printer_words(view, printer)) {
        rows.push((plain("printer"), words));
    }
    rows
}

/// The part of a trouble that somebody can act on: `…: put a new roll in`.
fn what_to_do(trouble: &str) -> String {
    let (before, to_do) = trouble.rsplit_once(": ").unwrap_or(("", trouble));
    let mut letters = to_do.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    let to_do: String = first.chain(letters).collect();
    match before {
        "" => to_do,
        before => format!("{to_do} ({before})"),
    }
}

/// What a cashier asks others to approve.
pub fn approval_words(asked: &ApprovalAsked) -> String {
    let about = match asked.about.as_str() {
        "" => asked.command.replace('-', " "),
        about => about.to_owned(),
    };
    format!("{}, {}: {about}", asked.lane_name, asked.cashier_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_to_do_stands_first() {
        let check = |trouble: &str, expected: &str| assert_eq!(what_to_do(trouble), expected);
        check(
            "the printer is out of paper: put a new roll in",
            "Put a new roll in (the printer is out of paper)",
        );
        check("no paper", "No paper");
    }
}
