//! The store's lanes as this lane sees them, and the pages that add and retire one.

use std::collections::BTreeMap;

use api::{LaneView, Request, request};
use maud::{Html, ToHtml, html};
use model::{BusinessDay, LaneContactState};
use office::host::LanesHost;
use office::pages::lanes::LaneOverview;
use office::table::{DataCell, DataTable};
use office::widgets::{Tint, facts};
use office::{Cx, OfficeError, OfficeResult, PageResult, PageRoute, Permit, form, t};
use wire::{LaneFault, LaneVitals};

use crate::changes::author_name;
use crate::{LaneOffice, lane_office};

/// The latest join code. Only the session that asked for it sees it.
#[derive(Clone)]
pub(crate) struct IssuedCode {
    token: String,
    code: String,
    expires_ms: u64,
}

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/lanes/view", Permit::Reports, details),
        PageRoute::post("/lanes/view", Permit::Manage, retire),
        PageRoute::get("/lanes/timeline", Permit::Reports, crate::timeline::page),
        PageRoute::form("/lanes/add", Permit::Manage, add_page, add),
    ]
}

/// Counts the lanes that are connected, and those that should be.
pub(crate) fn count_connected(view: &LaneView) -> (usize, usize) {
    let lanes = || view.status.lanes.iter();
    let connected = lanes().filter(|lane| availability(lane) == LaneContactState::Running);
    let expected = lanes().filter(|lane| availability(lane) != LaneContactState::SwitchedOff);
    (connected.count(), expected.count())
}

fn availability(lane: &api::PeerStatus) -> LaneContactState {
    if lane.this_lane || lane.reachable {
        LaneContactState::Running
    } else if lane.switched_off {
        LaneContactState::SwitchedOff
    } else {
        LaneContactState::Unreachable
    }
}

impl LanesHost for LaneOffice {
    fn backups(&self, cx: &Cx) -> OfficeResult<Option<api::BackupStatus>> {
        self.ask(cx, request::BackupStatus {}).map(Some)
    }

    fn lanes(&self, cx: &Cx) -> OfficeResult<Vec<LaneOverview>> {
        let token = cx.viewer.token.clone();
        let mut vitals: BTreeMap<u32, LaneVitals> =
            self.link.ask(&crate::Message::Vitals { token })?;
        let view = self.view()?;
        let lanes = view.status.lanes.iter().map(|lane| {
            let vitals = vitals.remove(&lane.number).unwrap_or_default();
            LaneOverview {
                lane: lane.lane,
                number: lane.number,
                name: lane.name.clone(),
                state: availability(lane),
                is_serving: lane.lane == self.lane,
                release: vitals.release,
                release_status: vitals.release_status,
                unreplicated_sales: vitals.unreplicated_sales,
                faults: vitals.faults.into_iter().collect(),
            }
        });
        Ok(lanes.collect())
    }
}

impl LaneOffice {
    /// Returns a sentence for each lane that may have sales from these days that this lane does not hold.
    pub(crate) fn silent_lanes(
        &self,
        cx: &Cx,
        first: BusinessDay,
        last: BusinessDay,
    ) -> OfficeResult<Vec<String>> {
        let view = self.view()?;
        let cursors = self.follower.file.cursors()?;
        let lanes = self.read(|store| store.lanes())?;
        let sentences = lanes.iter().filter_map(|lane| {
            let since_ms = cursors
                .get(&lane.lane)
                .map_or(lane.admitted_ms, |cursor| cursor.at_ms);
            if since_ms == 0 || cx.day_at(since_ms) > last {
                return None;
            }
            let number = lane.number;
            let since = cx.when(since_ms);
            if let Some(departure) = &lane.departure {
                let was_open = !lane.closed && lane.head.next_seq > 1;
                return (was_open && cx.day_at(departure.at_ms) >= first)
                    .then(|| t!(cx, "lanes-left-open", number = number, since = since));
            }
            let peer = view
                .status
                .lanes
                .iter()
                .find(|peer| peer.lane == lane.lane)?;
            (availability(peer) == LaneContactState::Unreachable)
                .then(|| t!(cx, "lanes-silent", number = number, since = since))
        });
        Ok(sentences.collect())
    }
}

fn chosen_lane(cx: &Cx) -> OfficeResult<ledger::LaneRecord> {
    let lanes = lane_office(cx).read(|store| store.lanes())?;
    lanes
        .into_iter()
        .find(|lane| lane.number.to_string() == cx.param("number"))
        .ok_or(OfficeError::NotFound)
}

fn details(cx: &Cx) -> PageResult {
    let record = chosen_lane(cx)?;
    let lane = cx
        .lanes()?
        .into_iter()
        .find(|lane| lane.lane == record.lane && record.is_member());
    let retire = html! {
        p { (t!(cx, "lanes-retire-help")) }
        @if lane.as_ref().is_some_and(|lane| lane.is_serving) {
            (cx.hint("lanes-retire-self"))
        } @else {
            div { button.btn.danger { (t!(cx, "lanes-retire", number = record.number)) } }
        }
    };
    let mut sponsored = lane_office(cx).read(|store| store.lanes())?;
    sponsored.retain(|other| {
        other.is_member() && [other.sponsor, other.inviter].contains(&Some(record.lane))
    });
    let admissions = html! {
        .pad {
            p { (t!(cx, "lanes-sponsored-help")) }
            @for other in &sponsored {
                p { a.btn href={ "/lanes/view?number=" (other.number) } { (other.name) } }
            }
        }
    };

    let body = html! {
        @if let Some(lane) = &lane { (health(cx, lane)?) } @else { (cx.notice(Tint::Info, "lanes-retired-help")) }
        @if cx.may(Permit::Manage) {
            @if lane.is_some() {
                (cx.card("lanes-retire-title", html! { .pad { (form::post_here(cx, retire)) } }))
            }
            @if !sponsored.is_empty() { (cx.card("lanes-sponsored", admissions)) }
            (cx.card("lanes-changes", changes_table(cx, record.lane)?))
        }
    };
    cx.page_with_actions(
        &record.name,
        lane.map(|lane| lane.status_tag(cx)).unwrap_or_default(),
        body,
    )
}

fn health(cx: &Cx, lane: &LaneOverview) -> OfficeResult<Html> {
    let office = lane_office(cx);
    let view = office.view()?;
    let cursors = office.follower.file.cursors()?;
    let state = |fault| match (lane.release.is_empty(), lane.faults.contains(&fault)) {
        (true, _) => String::new(),
        (false, true) => t!(cx, "nav-attention"),
        (false, false) => t!(cx, "lanes-no-problem"),
    };
    let printer = match &view.status.printer {
        _ if !lane.is_serving => state(LaneFault::Printer),
        Some(printer) if let Some(error) = &printer.error => i18n::without_details(error),
        Some(printer) if let Some(name) = &printer.name => name.clone(),
        _ => t!(cx, "lanes-no-printer"),
    };
    let last = cursors.get(&lane.lane).map(|cursor| cx.when(cursor.at_ms));
    let rows = [
        ("lanes-number", lane.number.to_string()),
        ("lanes-last-activity", last.unwrap_or_default()),
        ("lanes-version", lane.release.clone()),
        ("lanes-printer", printer),
        ("lanes-disk", state(LaneFault::Disk)),
        ("lanes-clock", state(LaneFault::Clock)),
    ]
    .map(|(label, value)| (t!(cx, label), value));

    Ok(html! {
        @if lane.is_serving {
            @for warning in &view.status.warnings {
                (cx.notice(Tint::Warn, i18n::without_details(warning)))
            }
        }
        section.card.pad { (facts(&rows)) }
    })
}

fn changes_table(cx: &Cx, lane: ledger::LaneId) -> OfficeResult<impl ToHtml> {
    let sets = lane_office(cx).read(|store| store.change_sets_of(lane))?;
    let records = cx.records()?;
    let mut table = DataTable::new(cx, "changes", "lanes-changes")
        .column("changes-what")
        .column("changes-who")
        .column("changes-when")
        .paged();
    let sets = sets.into_iter().filter(|set| !set.changed.is_empty());
    for mut set in cx.current_page(sets) {
        set.changed
            .extend((set.more > 0).then(|| t!(cx, "changes-more", count = set.more)));
        table.row([
            DataCell::text(set.changed.join(", ")),
            DataCell::text(author_name(&records, &set.author)),
            DataCell::time(cx, set.at_ms),
        ]);
    }
    Ok(table)
}

/// Makes a change to the store's membership, which needs a quorum.
pub(crate) fn change_members<R: Request>(
    cx: &Cx,
    query: R,
    summary: String,
) -> OfficeResult<Option<R::Reply>> {
    let office = lane_office(cx);
    if office.view()?.status.mode != api::Mode::Connected {
        return Err(cx.invalid("lanes-needs-quorum"));
    }
    office.ask_approved(cx, query, summary, false)
}

fn retire(cx: &Cx) -> PageResult {
    let record = chosen_lane(cx)?;
    if record.lane == lane_office(cx).lane {
        return Err(cx.invalid("lanes-retire-self"));
    }
    let summary = t!(cx, "lanes-retire", number = record.number);
    let query = request::Retire { lane: record.lane };
    if record.is_member()
        && cx
            .attempt("", change_members(cx, query, summary))?
            .is_none()
    {
        return details(cx);
    }
    cx.done(
        &cx.own_url(),
        t!(cx, "lanes-retired", number = record.number),
    )
}

fn add_page(cx: &Cx) -> PageResult {
    let latest = lane_office(cx).join_code.lock().clone();
    let issued = latest.filter(|it| {
        cx.has("issued") && it.token == cx.viewer.token && it.expires_ms > cx.site.now.unix_ms
    });

    let body = html! {
        section.card.pad.stack {
            p { (t!(cx, "lanes-add-help")) }
            @if let Some(issued) = issued {
                p.big { (issued.code) }
                p.soft { (t!(cx, "lanes-code-valid", until = cx.when(issued.expires_ms))) }
            } @else {
                (form::post("/lanes/add", form::buttons(cx, "lanes-get-code", "/lanes")))
            }
        }
    };
    cx.page("lanes-add", body)
}

fn add(cx: &Cx) -> PageResult {
    let invited = change_members(cx, request::Invite {}, t!(cx, "lanes-add"));
    let Some(reply) = cx.attempt("", invited)? else {
        return add_page(cx);
    };
    if let Some((code, valid_minutes)) = reply {
        *lane_office(cx).join_code.lock() = Some(IssuedCode {
            token: cx.viewer.token.clone(),
            code,
            expires_ms: cx.site.now.unix_ms + u64::from(valid_minutes) * 60_000,
        });
    }
    cx.redirect("/lanes/add?issued=1")
}
