//! The timeline of the store's lanes, drawn from their flight recordings.

use maud::{Html, html};
use model::ModeKind;
use office::widgets::{Tint, list_row};
use office::{Cx, KIOSK_COOKIE, PageResult, t};
use recording::{ChartWord, FlightBundle, FlightChart, FlightPeriod};

use crate::lane_office;

/// The period of the view that refreshes itself.
const LIVE_MINUTES: u64 = 10;

pub(crate) fn page(cx: &Cx) -> PageResult {
    let periods = [
        (LIVE_MINUTES, t!(cx, "timeline-live")),
        (60, t!(cx, "timeline-hour")),
        (24 * 60, t!(cx, "timeline-day")),
        (7 * 24 * 60, t!(cx, "lanes-days", count = 7)),
    ];
    let chosen = periods
        .iter()
        .find(|(minutes, _)| cx.param("minutes") == minutes.to_string())
        .map_or(LIVE_MINUTES, |(minutes, _)| *minutes);
    let period_ms = chosen * 60_000;
    let token = cx.viewer.token.clone();
    let bundle: Option<FlightBundle> = lane_office(cx)
        .link
        .ask_json(&crate::Message::Recordings { token, period_ms }, None)?;
    let bundle = bundle.ok_or(office::OfficeError::Forbidden)?;

    let now_ms = bundle
        .lanes
        .iter()
        .map(|lane| lane.until_ms)
        .min()
        .unwrap_or(cx.site.now.unix_ms);
    let window = now_ms.saturating_sub(period_ms)..now_ms;
    let chart = FlightChart {
        bundle: &bundle,
        window: window.clone(),
        word: &|it| word(cx, it),
        time: &|ms| cx.when(ms),
    };
    // Requests from a register's own screen count as activity, and would keep it from locking.
    let is_live = chosen == LIVE_MINUTES && cx.cookie(KIOSK_COOKIE).is_none();
    let body = html! {
        .tabs { @for (minutes, label) in &periods {
            (cx.view_tab(("minutes", &minutes.to_string()), label, None, *minutes == chosen))
        } }
        div hx-get=[is_live.then(|| cx.own_url())] hx-trigger=[is_live.then_some("every 5s")]
            hx-select="#timeline" hx-sync="this:drop" {
            .stack #timeline {
                @if bundle.has_gaps(&window) { (cx.notice(Tint::Warn, "timeline-gaps")) }
                section.card.pad { (Html::from_already_escaped(chart.to_html())) }
                section.card.list { @for number in bundle.members(&window) { (summary(cx, &bundle, number, &window)) } }
            }
        }
    };
    cx.page("lanes-timeline", body)
}

/// Returns a text description of one lane's row in the chart.
fn summary(cx: &Cx, bundle: &FlightBundle, number: u32, window: &FlightPeriod) -> Html {
    let note = bundle.lane(number).map(|lane| {
        let periods = lane.running(window, &|status| status.mode != ModeKind::Connected);
        let seconds = periods.iter().map(|it| it.end - it.start).sum::<u64>() / 1000;
        let time = format!("{} min {} s", cx.number(seconds / 60), seconds % 60);
        t!(
            cx,
            "timeline-summary",
            sales = cx.number(lane.sales(window).len()),
            refusals = cx.number(lane.refusals(window)),
            time = time
        )
    });
    let note = note.unwrap_or_else(|| t!(cx, "timeline-missing"));
    list_row(
        "",
        html! {},
        &word(cx, ChartWord::Lane(number)),
        &note,
        html! {},
    )
}

fn word(cx: &Cx, word: ChartWord) -> String {
    let id = match word {
        ChartWord::Title => "lanes-timeline",
        ChartWord::Lane(number) => return t!(cx, "timeline-register", number = number),
        ChartWord::HeadOffice => "timeline-head-office",
        ChartWord::Mode(ModeKind::Connected) => "lanes-running",
        ChartWord::Mode(ModeKind::Partial) => "timeline-partial",
        ChartWord::Mode(ModeKind::Offline) => "timeline-offline",
        ChartWord::Mode(ModeKind::Stopped) => "lanes-fault-stopped",
        ChartWord::Off => "lanes-off",
        ChartWord::Silent => "lanes-unreachable",
        ChartWord::Leader => "timeline-leader",
        ChartWord::Sale => "timeline-sale",
        ChartWord::Approval => "timeline-approval",
        ChartWord::Refusal => "timeline-refusal",
    };
    t!(cx, id)
}
