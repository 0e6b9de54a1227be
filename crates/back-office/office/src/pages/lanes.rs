//! The Registers page: the state of each lane, and a statement for each outage.

use std::collections::BTreeMap;

use catalog::Settings;
use itertools::Itertools;
use maud::{Html, ToHtml, html};
use model::{BusinessDay, LaneContactState, LaneId};
use reports::{OutageReportRow, OutageSubject, RowRange};
use wire::LaneFault;

use crate::form::{hidden, post};
use crate::pages::reports::period::DaySpan;
use crate::table::{DataCell, DataTable};
use crate::widgets::{Tint, icon_row, list_row, tag};
use crate::{Cx, Icon, OfficeResult, PageResult, PageRoute, Permit, t};

const PERIODS_DAYS: [i32; 3] = [7, 30, 365];
/// Today leaves out shorter outages, such as restarts.
const NOTABLE_MS: u64 = 60_000;
const CARDS_MAX: usize = 2;

/// A lane's state and its latest report about itself.
#[derive(Clone, Debug)]
pub struct LaneOverview {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
    pub state: LaneContactState,
    /// Whether this lane is serving the page.
    pub is_serving: bool,
    /// This is empty if the lane has not reported, in which case its faults are unknown too.
    pub release: String,
    pub release_status: wire::ReleaseStatus,
    pub unreplicated_sales: u64,
    pub faults: Vec<LaneFault>,
}

impl LaneOverview {
    pub fn has_problem(&self) -> bool {
        match self.state {
            LaneContactState::Running => !self.faults.is_empty(),
            LaneContactState::SwitchedOff => false,
            LaneContactState::Unreachable | LaneContactState::Unknown => true,
        }
    }

    /// Describes the lane's faults or, if it has none, its state.
    pub fn describe(&self, cx: &Cx) -> String {
        let fault = |fault: &LaneFault| match fault {
            LaneFault::Stopped => t!(cx, "lanes-fault-stopped"),
            LaneFault::Disk => t!(cx, "lanes-fault-disk"),
            LaneFault::Clock => t!(cx, "lanes-fault-clock"),
            LaneFault::Printer => t!(cx, "lanes-fault-printer"),
        };
        match self.state {
            // This lane may be the one that is disconnected.
            LaneContactState::Running if self.faults.is_empty() && self.is_serving => {
                t!(cx, "lanes-on")
            }
            LaneContactState::Running if self.faults.is_empty() => t!(cx, "lanes-running"),
            LaneContactState::Running => self.faults.iter().map(fault).join(" · "),
            LaneContactState::SwitchedOff => t!(cx, "lanes-off"),
            LaneContactState::Unreachable => t!(cx, "lanes-unreachable"),
            LaneContactState::Unknown => t!(cx, "lanes-unknown"),
        }
    }

    pub fn status_tag(&self, cx: &Cx) -> Html {
        let tint = match self.state {
            _ if self.has_problem() => Tint::Warn,
            LaneContactState::Running => Tint::Good,
            _ => Tint::Plain,
        };
        tag(tint, &self.describe(cx))
    }
}

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/lanes", Permit::Reports, page)]
}

fn page(cx: &Cx) -> PageResult {
    let chosen = PERIODS_DAYS
        .into_iter()
        .find(|days| cx.param("days") == days.to_string());
    let days = chosen.unwrap_or(PERIODS_DAYS[1]);
    let first = DaySpan::ending(cx.site.today, days).first;
    let is_store = cx.is_one_store();

    let actions = html! {
        @if !cx.site.is_head_office { (cx.button("/lanes/timeline", Icon::Activity, "lanes-timeline")) }
        @if !cx.site.is_head_office && cx.may(Permit::Manage) {
            (cx.button("/lanes/head-office", Icon::Store, "lanes-head-office"))
            (cx.button("/lanes/add", Icon::Plus, "lanes-add"))
        } @else if !is_store {
            (cx.page_button("/stores", Icon::Store, "nav-stores"))
        }
    };

    let periods = html! {
        .tabs { @for count in PERIODS_DAYS {
            (cx.view_tab(("days", &count.to_string()), t!(cx, "lanes-days", count = count), None, count == days))
        } }
    };

    let body = html! {
        (cx.missing_notices( first, cx.site.today)?)
        @if is_store {
            @let lanes = cx.lanes()?;
            section.card.list { @for lane in &lanes { (lane_row(cx, lane)) } }
            (release_card(cx, &lanes))
            @if cx.site.is_head_office { (cx.hint("lanes-in-store")) }
        } @else {
            (cx.notice(Tint::Info, "lanes-choose-store"))
        }
        (super::backups::section(cx)?)
        (cx.card("lanes-outages", html! { .pad { (periods) } (outage_table(cx, first)?) }))
    };
    cx.page_with_actions("nav-lanes", actions, body)
}

/// Offers to go back while a release is on trial, and to resume updates afterward. Both change the setting.
fn release_card(cx: &Cx, lanes: &[LaneOverview]) -> Html {
    let chosen = cx.site.settings.release.as_str();
    let previous = lanes
        .iter()
        .find_map(|lane| lane.release_status.previous.as_deref());
    let (release, text, label) = match previous {
        Some(release) if release != chosen => (
            release,
            t!(cx, "lanes-trial"),
            t!(cx, "lanes-go-back", release = release),
        ),
        _ if chosen == Settings::STABLE_RELEASE => return html! {},
        _ => (
            Settings::STABLE_RELEASE,
            t!(cx, "lanes-pinned", release = chosen),
            t!(cx, "lanes-resume-updates"),
        ),
    };

    let url = cx.link_with("/settings/edit", "group", "updates");
    let fields = html! { (hidden("seen-release", "any")) (hidden("release", release)) div { button.btn { (label) } } };
    html! { section.card.pad.stack { p { (text) } @if cx.may(Permit::Settings) { (post(&url, fields)) } } }
}

fn lane_row(cx: &Cx, lane: &LaneOverview) -> Html {
    const DAY_MS: u64 = 86_400_000;
    let status = &lane.release_status;
    let age_days =
        |date: BusinessDay| cx.site.now.unix_ms.saturating_sub(date.start_utc().unix_ms) / DAY_MS;

    let notes = [
        lane.is_serving.then(|| t!(cx, "lanes-serving")),
        (!lane.release.is_empty()).then(|| t!(cx, "lanes-release", release = lane.release)),
        status
            .date
            .map(|date| t!(cx, "lanes-release-age", count = age_days(date))),
        status
            .rolled_back
            .as_deref()
            .map(|release| t!(cx, "lanes-rolled-back", release = release)),
        status
            .staged
            .as_deref()
            .map(|release| t!(cx, "lanes-staged", release = release)),
        (lane.unreplicated_sales > 0)
            .then(|| t!(cx, "lanes-unreplicated", count = lane.unreplicated_sales)),
    ];
    let note = notes.iter().flatten().join(" · ");
    let url = (!cx.site.is_head_office).then(|| format!("/lanes/view?number={}", lane.number));
    let number = html! { span.mark { b { (api::lane_badge(lane.number, &lane.name)) } } };
    list_row(
        &url.unwrap_or_default(),
        number,
        &lane.name,
        &note,
        lane.status_tag(cx),
    )
}

fn headline(cx: &Cx, outage: &OutageReportRow) -> String {
    let what = match outage.subject {
        OutageSubject::HeadOffice => t!(cx, "lanes-no-internet"),
        OutageSubject::Lane(number) => t!(cx, "lanes-cut-off", number = number),
        OutageSubject::Stopped(number) => t!(cx, "lanes-stopped", number = number),
    };

    let from = cx.local(outage.from_ms);
    let Some(until) = outage.until_ms.map(|ms| cx.local(ms)) else {
        return t!(cx, "lanes-since", what = what, from = cx.when(from.unix_ms));
    };

    let seconds = until.unix_ms.saturating_sub(from.unix_ms).div_ceil(1000);
    if seconds < 60 {
        return t!(
            cx,
            "lanes-briefly",
            what = what,
            count = seconds,
            from = cx.time(from)
        );
    }

    let time = |at: model::LocalTime| {
        if from.business_day() == until.business_day() {
            cx.time(at)
        } else {
            format!("{}, {}", cx.short_date(at.business_day()), cx.time(at))
        }
    };
    t!(
        cx,
        "lanes-from-to",
        what = what,
        from = time(from),
        until = time(until)
    )
}

/// Decides whether an outage is known to have lost nothing: it has ended, and no data is missing for its days.
#[derive(Default)]
struct Completeness(BTreeMap<(BusinessDay, BusinessDay), bool>);

impl Completeness {
    fn covers(&mut self, cx: &Cx, outage: &OutageReportRow) -> OfficeResult<bool> {
        let until_ms = match outage.until_ms {
            Some(until_ms) if cx.is_one_store() => until_ms,
            _ => return Ok(false),
        };

        let days = (cx.day_at(outage.from_ms), cx.day_at(until_ms));
        if let Some(known) = self.0.get(&days) {
            return Ok(*known);
        }
        let is_complete = cx.missing(days.0, days.1)?.is_empty();
        Ok(*self.0.entry(days).or_insert(is_complete))
    }
}

fn outcome(cx: &Cx, outage: &OutageReportRow, is_complete: bool) -> String {
    match (is_complete, outage.receipts) {
        (true, 0) => t!(cx, "lanes-no-sales"),
        (true, count) => t!(cx, "lanes-nothing-lost", count = count),
        (false, count) => t!(cx, "lanes-so-far", count = count),
    }
}

fn outage_table(cx: &Cx, first: BusinessDay) -> OfficeResult<Html> {
    let filter = cx.filter(first, cx.site.today);
    let outages = cx.report(|db| reports::outages(db, &filter, cx.row_range()))?;
    let mut table = DataTable::new(cx, "outages", "lanes-outages").paged();
    let stores = super::receipts::store_names(cx)?;

    if !cx.is_one_store() {
        table = table.column("lanes-store");
    }
    let mut table = table
        .column("lanes-date")
        .column("lanes-statement")
        .optional_numeric("lanes-minutes")
        .optional_numeric("lanes-sold")
        .when_empty("lanes-no-outages");

    let mut completeness = Completeness::default();
    for outage in &outages {
        let store = (!cx.is_one_store()).then(|| {
            let url = cx.here_in_store(outage.store);
            DataCell::text(stores.get(&outage.store).map_or("–", String::as_str)).link(&url)
        });

        let headline = headline(cx, outage);
        let outcome = outcome(cx, outage, completeness.covers(cx, outage)?);
        let minutes = |until_ms: u64| until_ms.saturating_sub(outage.from_ms).div_ceil(60_000);
        let length = outage.until_ms.map(|ms| DataCell::number(cx, minutes(ms)));
        let sold = outage.total.map(|total| DataCell::money(cx, total));
        let day = cx.local(outage.from_ms).business_day();

        let cells = [
            DataCell::new(cx.short_date(day).to_html(), day),
            DataCell::new(html! { b { (headline) } }, format!("{headline}. {outcome}"))
                .note(&outcome),
            length.unwrap_or_default(),
            sold.unwrap_or_default(),
        ];
        table.row(store.into_iter().chain(cells));
    }
    Ok(table.to_html())
}

/// Renders a card for each of the longest outages of a store's day.
pub fn outage_cards(cx: &Cx, day: BusinessDay) -> OfficeResult<Html> {
    let filter = cx.filter(day, day);
    let mut outages = cx.report(|db| reports::outages(db, &filter, RowRange::first(50)))?;
    let length_ms = |it: &OutageReportRow| {
        let until_ms = it.until_ms.unwrap_or(cx.site.now.unix_ms);
        until_ms.saturating_sub(it.from_ms)
    };
    outages.retain(|outage| length_ms(outage) >= NOTABLE_MS);
    outages.sort_by_key(|outage| std::cmp::Reverse(length_ms(outage)));

    let mut completeness = Completeness::default();
    Ok(html! {
        @for outage in outages.iter().take(CARDS_MAX) {
            @let is_complete = completeness.covers(cx, outage)?;
            @let tint = if is_complete { Tint::Good } else { Tint::Warn };
            @let symbol = if outage.subject == OutageSubject::HeadOffice { Icon::WifiOff } else { Icon::MonitorOff };
            section.card.list {
                (icon_row("", tint, symbol, &headline(cx, outage), &outcome(cx, outage, is_complete)))
                div {
                    span.grow.soft { @if let Some(total) = outage.total {
                        b.money { (cx.money(total)) } " " (t!(cx, "lanes-during"))
                    } }
                    a href=(cx.link("/lanes")) { (t!(cx, "lanes-details")) }
                }
            }
        }
    })
}
