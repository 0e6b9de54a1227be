//! Draws recordings as a timeline, for the back office and for the simulator's report on a replay.
//!
//! The result is inline SVG without scripts or styles, so it satisfies a strict content security policy. Its
//! size does not depend on the number of records. Modes differ in height as well as in color.

use std::collections::BTreeSet;

use model::ModeKind;

use crate::{FlightBundle, FlightOutcome, FlightPeriod, FlightState, merge_periods};

/// The horizontal resolution.
const COLUMNS: u64 = 500;
const ROW_HEIGHT: usize = 64;

/// A word on the chart, which the caller translates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChartWord {
    Title,
    Lane(u32),
    HeadOffice,
    Mode(ModeKind),
    Off,
    Silent,
    Leader,
    Sale,
    Approval,
    Refusal,
}

/// Each kind of bar with its color, and its top and height within a row. Later ones are drawn on top.
const BARS: [(ChartWord, &str, usize, usize); 10] = [
    (ChartWord::Mode(ModeKind::Connected), "#8fd0a2", 24, 22),
    (ChartWord::Mode(ModeKind::Partial), "#f2c744", 30, 16),
    (ChartWord::Mode(ModeKind::Offline), "#f08a30", 35, 11),
    (ChartWord::Mode(ModeKind::Stopped), "#e0566a", 20, 26),
    (ChartWord::Silent, "#c0182b", 41, 5),
    (ChartWord::Off, "#9aa3b2", 44, 2),
    (ChartWord::Leader, "#2f6fde", 20, 4),
    (ChartWord::Sale, "currentColor", 48, 4),
    (ChartWord::Approval, "#00a0b0", 48, 9),
    (ChartWord::Refusal, "#d6249f", 48, 14),
];

pub struct FlightChart<'a> {
    pub bundle: &'a FlightBundle,
    pub window: FlightPeriod,
    pub word: &'a dyn Fn(ChartWord) -> String,
    /// Formats a Unix time in milliseconds.
    pub time: &'a dyn Fn(u64) -> String,
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('"', "&quot;")
}

impl FlightChart<'_> {
    /// Returns the chart and its legend as HTML.
    pub fn to_html(&self) -> String {
        let word = |word| escape(&(self.word)(word));
        let mut rows = Vec::from_iter(
            self.bundle
                .members(&self.window)
                .into_iter()
                .map(ChartWord::Lane),
        );
        // A store without head office has no such outages, and needs no row for them.
        if !self.bundle.hq_outages(&self.window).is_empty() {
            rows.push(ChartWord::HeadOffice);
        }
        let title = word(ChartWord::Title);
        let bottom = rows.len() * ROW_HEIGHT + 16;
        let mut html = format!(
            r#"<svg width="100%" height="{}" role="img" aria-label="{title}" fill="currentColor" font-size="13">"#,
            bottom + 8
        );
        let mut drawn = BTreeSet::new();
        for (index, row) in rows.into_iter().enumerate() {
            let top = index * ROW_HEIGHT;
            html += &format!(
                r#"<text y="{}" font-weight="500">{}</text>"#,
                top + 15,
                word(row)
            );
            for (kind, (bar, color, y, height)) in BARS.into_iter().enumerate() {
                for period in merge_periods(self.periods(row, bar), self.length_ms() / COLUMNS) {
                    drawn.insert(kind);
                    let x = self.percent(period.start - self.window.start).min(99.8);
                    let width = self.percent(period.end - period.start).max(0.2);
                    let mut times = vec![(self.time)(period.start), (self.time)(period.end)];
                    times.dedup();
                    html += &format!(
                        r#"<rect x="{x:.2}%" width="{width:.2}%" y="{}" height="{height}" fill="{color}"><title>{}: {}</title></rect>"#,
                        top + y,
                        word(bar),
                        escape(&times.join(" – "))
                    );
                }
            }
        }
        for (x, anchor) in [(0, "start"), (50, "middle"), (100, "end")] {
            let time = escape(&(self.time)(self.window.start + self.length_ms() * x / 100));
            // A phone has no room for three labels with dates.
            if x == 50 && self.length_ms() >= crate::DAY_MS {
                continue;
            }
            html += &format!(
                r#"<text x="{x}%" y="{bottom}" text-anchor="{anchor}" font-size="12">{time}</text>"#
            );
        }
        html += r#"</svg><p class="legend">"#;
        for (bar, color, _, height) in drawn.into_iter().map(|kind| BARS[kind]) {
            html += &format!(
                r#"<span><svg width="12" height="{}" aria-hidden="true"><rect width="12" height="100%" fill="{color}"/></svg> {}</span> "#,
                height / 2 + 1,
                word(bar)
            );
        }
        html + "</p>"
    }

    fn length_ms(&self) -> u64 {
        self.window.end.saturating_sub(self.window.start).max(1)
    }

    fn percent(&self, ms: u64) -> f64 {
        ms as f64 * 100.0 / self.length_ms() as f64
    }

    fn periods(&self, row: ChartWord, bar: ChartWord) -> Vec<FlightPeriod> {
        let bundle = self.bundle;
        let window = &self.window;
        let ChartWord::Lane(number) = row else {
            return match bar {
                ChartWord::Mode(ModeKind::Connected) => bundle.anywhere(window, &|it| !it.hq_down),
                ChartWord::Silent => bundle.hq_outages(window),
                _ => Vec::new(),
            };
        };
        let Some(lane) = bundle.lane(number) else {
            return match bar {
                ChartWord::Silent => bundle.anywhere(window, &|it| it.lost.contains(&number)),
                ChartWord::Off => bundle.anywhere(window, &|it| it.off.contains(&number)),
                _ => Vec::new(),
            };
        };
        let visits = |test: fn(FlightOutcome) -> bool| {
            let passing = lane
                .visits(window)
                .into_iter()
                .filter(|it| test(it.last.outcome));
            passing.map(|it| it.last_ms..it.last_ms).collect()
        };
        match bar {
            ChartWord::Mode(mode) => lane.running(window, &|it| it.mode == mode),
            ChartWord::Off => lane.periods(window, &|it| it == FlightState::Off),
            ChartWord::Silent => lane.periods(window, &|it| {
                matches!(it, FlightState::Dead | FlightState::Paused)
            }),
            ChartWord::Leader => lane.running(window, &|it| it.leader == Some(number)),
            ChartWord::Sale => lane.sales(window).into_iter().map(|at| at..at).collect(),
            ChartWord::Approval => visits(|outcome| outcome == FlightOutcome::Approved),
            ChartWord::Refusal => visits(FlightOutcome::is_refusal),
            ChartWord::Title | ChartWord::Lane(_) | ChartWord::HeadOffice => Vec::new(),
        }
    }
}
