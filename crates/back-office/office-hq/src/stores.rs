//! The completeness grid, each store's page, and enrollment.

use catalog::fold_text;
use hq::{
    Completeness, DayFinding, DayFindingKind, EnrollmentOffer, ScopeStore, StoreCondition,
    StoreStanding,
};
use hq_http::EnrollmentCode;
use itertools::Itertools;
use ledger::StoreId;
use maud::{Html, ToHtml, html};
use model::{BusinessDay, LaneContactState};
use office::form::{self, field};
use office::table::{DataCell, DataTable};
use office::widgets::{self, Tint, icon_row, tag};
use office::{Access, Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, t};

use crate::administration::{qr_code, secret_page};
use crate::attention::{exceptions, is_incomplete};
use crate::standings::{self, GRID_DAYS, is_offline};
use crate::{actor, chain, head_office, now_ms, problems, publish_scope, stores_in_scope, wait};

const NAME_CHARS_MAX: usize = 64;
const OUTAGES_SHOWN: usize = 10;

pub(crate) fn routes() -> Vec<PageRoute> {
    use Permit::{EditCustomers, Manage, Reports};

    vec![
        PageRoute::get("/stores", Reports, grid),
        PageRoute::get("/stores/view", Reports, view),
        PageRoute::form("/stores/new", Manage, new_form, add),
        PageRoute::post("/stores/code", Manage, renew),
        PageRoute::post("/stores/region", Access::REGIONS, set_region),
        PageRoute::form("/stores/revoke", Manage, revoke_form, revoke),
        PageRoute::post("/stores/revert", EditCustomers, problems::revert_customers),
    ]
}

pub(crate) fn store_url(cx: &Cx, store: StoreId) -> String {
    cx.link_to("/stores/view", &store.to_string())
}

pub(crate) fn add_button(cx: &Cx) -> Html {
    html! {
        @if cx.may(Permit::Manage) {
            (cx.main_button("/stores/new", Icon::Plus, "stores-add"))
        }
    }
}

pub(crate) fn named_store(cx: &Cx) -> OfficeResult<ScopeStore> {
    let scope = hq::PublishScope::Store(cx.parse_param("id")?);
    let found = wait(head_office(cx).stores_in(scope))?.pop();
    found
        .filter(|store| store.scopes().contains(&publish_scope(cx)))
        .ok_or(OfficeError::NotFound)
}

fn last_day(cx: &Cx) -> Option<BusinessDay> {
    cx.locale.parse_date(cx.param("to"))?.parse().ok()
}

/// Returns the id of the message for a status, which is also its CSS class.
fn status_id(status: Completeness) -> &'static str {
    match status {
        Completeness::Complete => "day-complete",
        Completeness::Partial => "day-partial",
        Completeness::Missing => "day-missing",
        Completeness::Closed => "day-closed",
    }
}

pub(crate) fn finding_text(cx: &Cx, finding: &DayFinding) -> String {
    let id = match finding.kind {
        DayFindingKind::NotOver => "day-not-over",
        DayFindingKind::NotClosed => "day-not-closed",
        DayFindingKind::NoReport => "day-no-report",
        DayFindingKind::WrongReport => "day-wrong-report",
        DayFindingKind::Unheard if finding.lane.is_none() => "day-store-unheard",
        DayFindingKind::Gap | DayFindingKind::Unheard => "day-gap",
        DayFindingKind::Quarantined | DayFindingKind::Forked => "day-damaged",
    };
    t!(cx, id, lane = finding.lane.unwrap_or(0))
}

/// Draws one mark for each day. The marks differ in shape as well as in color.
pub(crate) fn day_strip(cx: &Cx, days: &[(BusinessDay, Completeness)]) -> DataCell {
    if days.is_empty() {
        return DataCell::text("–");
    }
    let labels = days
        .iter()
        .map(|(day, status)| format!("{}: {}", cx.date(*day), t!(cx, status_id(*status))))
        .collect_vec();
    let shown = html! {
        span.day-strip role="img" aria-label=(labels.join(", ")) {
            @for ((_, status), label) in days.iter().zip(&labels) { span.day-mark.(status_id(*status)) title=(label) {} }
        }
    };
    DataCell::new(shown, labels.join(", "))
}

fn condition(cx: &Cx, standing: &StoreStanding) -> (Tint, String) {
    let (tint, label) = match standing.health.activity {
        StoreCondition::Selling => (Tint::Good, "stores-selling"),
        StoreCondition::Quiet => (Tint::Good, "stores-open"),
        StoreCondition::Closed => (Tint::Plain, "day-closed"),
        StoreCondition::Silent => (Tint::Warn, "stores-offline"),
        StoreCondition::New => (Tint::Info, "stores-new"),
    };
    (tint, t!(cx, label))
}

fn grid_table(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Html> {
    let standings = wait(standings::check(head_office(cx), stores, last_day(cx)))?;
    let mut table = DataTable::new(cx, "stores", "nav-stores")
        .paged()
        .column("stores-store")
        .optional_column("stores-region")
        .column("stores-status")
        .optional_column("stores-last-contact")
        .numeric(t!(cx, "stores-days", count = GRID_DAYS));
    for store in stores {
        let standing = &standings[&store.store];
        let (tint, status) = condition(cx, standing);
        let url = cx.url(
            "/stores/view",
            &[("id", &store.store.to_string()), ("to", cx.param("to"))],
        );
        table.row([
            DataCell::text(&store.name).link(&url),
            DataCell::text(&store.region),
            DataCell::tag(tint, &status),
            standing
                .health
                .last_seen
                .map(|it| DataCell::time(cx, it.unix_ms))
                .unwrap_or_default(),
            day_strip(
                cx,
                &Vec::from_iter(standing.days.iter().map(|it| (it.day, it.status))),
            ),
        ]);
    }
    Ok(table.to_html())
}

fn grid(cx: &Cx) -> PageResult {
    use Completeness::{Closed, Complete, Missing, Partial};
    let stores = stores_in_scope(cx)?;
    let standings = chain(cx).standings(&stores)?;
    let is_in = |tab: &str, store: &ScopeStore| match tab {
        "offline" => is_offline(cx, store, &standings),
        "incomplete" => is_incomplete(store, &standings),
        "problems" => exceptions(store, &standings) > 0,
        _ => true,
    };
    let tabs = [
        ("", "stores-all"),
        ("offline", "stores-offline"),
        ("incomplete", "stores-incomplete"),
        ("problems", "stores-problems"),
    ];
    let wanted = fold_text(cx.param("q"));
    let shown = stores.iter().filter(|it| {
        is_in(cx.param("tab"), it)
            && fold_text(&format!("{} {}", it.name, it.region)).contains(&wanted)
    });
    let last =
        field(cx, "to", "stores-last-day").date(last_day(cx).unwrap_or(cx.site.today.previous()));
    let body = html! {
        .card.store-grid {
            .toolbar {
                (form::search(cx, "stores-search", &["tab", "to"]))
                .tabs {
                    @for (tab, label) in tabs {
                        @let count = stores.iter().filter(|it| is_in(tab, it)).count();
                        (cx.view_tab(("tab", tab), label, Some(count), cx.param("tab") == tab))
                    }
                }
            }
            .legend { @for id in [Complete, Partial, Missing, Closed].map(status_id) { span.row { span.day-mark.(id) {} (t!(cx, id)) } } }
            #results { (grid_table(cx, &cx.current_page(shown.cloned()))?) }
        }
        (form::filters(cx, &["tab", "q"], last.to_html()))
        small { (t!(cx, "stores-complete-hint")) }
    };
    cx.page_with_actions("nav-stores", add_button(cx), body)
}

fn days_card(cx: &Cx, standing: &StoreStanding) -> Html {
    let title = t!(cx, "stores-days", count = GRID_DAYS);
    let mut table = DataTable::new(cx, "days", &title)
        .column("stores-day")
        .column("stores-status")
        .numeric("nav-receipts");
    for verdict in standing.days.iter().rev() {
        let id = status_id(verdict.status);
        let reasons = verdict
            .reasons
            .iter()
            .map(|it| finding_text(cx, it))
            .join(" ");
        let status = html! { span.row { span.day-mark.(id) {} (t!(cx, id)) } };
        table.row([
            DataCell::new(
                html! { (cx.short_date(verdict.day).replace(' ', "\u{a0}")) },
                verdict.day,
            ),
            DataCell::new(status, t!(cx, id)).note(&reasons),
            DataCell::number(cx, verdict.receipts),
        ]);
    }
    cx.card(&title, table)
}

fn enrollment_card(cx: &Cx, store: &ScopeStore) -> Html {
    let url = |path| cx.link_to(path, cx.param("id"));
    let body = html! {
        .pad.stack {
            @if cx.may(Access::REGIONS) {
                (form::post(&url("/stores/region"), html! { (region_field(cx, &store.region)) (form::buttons(cx, "form-save", "")) }))
            }
            .row.wrap {
                (cx.action_button(&url("/stores/code"), "stores-new-code"))
                a.btn.s.danger href=(url("/stores/revoke")) { (t!(cx, "stores-revoke")) }
            }
        }
    };
    cx.card("stores-enrollment", body)
}

fn view(cx: &Cx) -> PageResult {
    let store = named_store(cx)?;
    let standings = wait(standings::check(
        head_office(cx),
        std::slice::from_ref(&store),
        last_day(cx),
    ))?;
    let standing = &standings[&store.store];
    let outages =
        wait(head_office(cx).store_outages(store.store, None, Some(OUTAGES_SHOWN)))?.items;
    let inside = |path| cx.link_with(path, "scope", &format!("store:{}", store.store));
    let (tint, status) = condition(cx, standing);
    let health = &standing.health;
    let facts = [
        (t!(cx, "stores-region"), store.region.clone()),
        (
            t!(cx, "stores-last-contact"),
            health
                .last_seen
                .map(|it| cx.when(it.unix_ms))
                .unwrap_or_default(),
        ),
        (t!(cx, "stores-unsent"), cx.number(health.unsent_sales)),
        (t!(cx, "stores-problems"), cx.number(health.open_exceptions)),
    ];
    let overview = html! {
        .pad { (widgets::facts(&facts)) }
        .list {
            @for lane in &health.lanes {
                @let (tint, state) = match lane.state {
                    LaneContactState::Running => (Tint::Good, "stores-lane-on"),
                    LaneContactState::SwitchedOff => (Tint::Plain, "stores-lane-off"),
                    _ => (Tint::Warn, "stores-offline"),
                };
                (icon_row(&inside("/lanes"), tint, Icon::Monitor, &lane.name, &t!(cx, state)))
            }
            @for outage in outages {
                @let text = t!(cx, "stores-outage", from = cx.when(outage.since.unix_ms), until = cx.when(outage.until.unix_ms));
                (icon_row(&inside("/lanes"), Tint::Plain, Icon::WifiOff, &text, ""))
            }
        }
    };
    let body = html! {
        .two {
            (days_card(cx, standing))
            .stack {
                (cx.card_with_aside("stores-status", tag(tint, &status), overview))
                @if cx.may(Permit::Manage) { (enrollment_card(cx, &store)) }
            }
        }
        (problems::problems_card(cx, &store)?)
    };
    cx.page_with_actions(
        &store.name,
        cx.button(&inside("/"), Icon::House, "stores-open-pages"),
        body,
    )
}

fn region_field(cx: &Cx, region: &str) -> impl ToHtml {
    field(cx, "region", "stores-region")
        .value(region)
        .hint("stores-region-hint")
}

/// Reads the optional field `region`.
pub(crate) fn read_region(cx: &Cx) -> Option<String> {
    cx.read_optional_text("region", NAME_CHARS_MAX)
}

fn new_form(cx: &Cx) -> PageResult {
    let fields = html! {
        (field(cx, "name", "stores-name").autofocus())
        @if cx.viewer.actor.region.is_none() { (region_field(cx, "")) }
        (form::buttons(cx, "stores-create-code", &cx.link("/stores")))
    };
    cx.form_page("stores-add", fields)
}

fn add(cx: &Cx) -> PageResult {
    let region = cx
        .viewer
        .actor
        .region
        .clone()
        .or_else(|| read_region(cx))
        .unwrap_or_default();
    match cx.read_text("name", NAME_CHARS_MAX) {
        Some(name) if !cx.has_errors() => show_code(cx, name, region, None),
        _ => new_form(cx),
    }
}

fn renew(cx: &Cx) -> PageResult {
    let store = named_store(cx)?;
    show_code(cx, store.name, store.region, Some(store.store))
}

fn show_code(cx: &Cx, name: String, region: String, store: Option<StoreId>) -> PageResult {
    let warnings = match store {
        Some(_) => Vec::new(),
        None => wait(head_office(cx).review_new_store(&region, now_ms()))?,
    };

    let offer = EnrollmentOffer {
        name,
        region,
        store,
    };
    let secret = form::random_bytes()?;
    let title = t!(cx, "stores-code-title", store = offer.name);
    let expires_ms =
        wait(head_office(cx).issue_enrollment_code(&actor(cx), offer, &secret, now_ms()))?;
    let code = EnrollmentCode::new(chain(cx).services.address().clone(), secret).to_string();

    let hint = html! {
        @for warning in &warnings { (cx.notice(Tint::Warn, warning.localize(cx.locale))) }
        p { (t!(cx, "stores-code-hint", time = cx.when(expires_ms))) }
        (qr_code(&code, &title)?)
    };
    secret_page(cx, title, hint, &code, "/stores")
}

fn set_region(cx: &Cx) -> PageResult {
    let store = named_store(cx)?;
    let region = read_region(cx).unwrap_or_default();
    if cx.has_errors() || cx.has(form::DECLINED) {
        return view(cx);
    }

    if !cx.is_confirmed() {
        let questions = wait(head_office(cx).review_move(store.store, &region, now_ms()))?;
        if !questions.is_empty() {
            return Err(OfficeError::Question(questions));
        }
    }

    wait(head_office(cx).set_region(store.store, &region, &actor(cx), now_ms()))?;
    // The store may have left the current scope.
    let url = |path, region| {
        cx.url(
            path,
            &[("id", cx.param("id")), ("region", region), ("scope", "")],
        )
    };
    cx.done_with_undo(
        &url("/stores/view", ""),
        "admin-saved",
        &url("/stores/region", &store.region),
    )
}

fn revoke_form(cx: &Cx) -> PageResult {
    let store = named_store(cx)?;
    let fields = html! {
        (cx.notice(Tint::Warn, "stores-revoke-warning"))
        (field(cx, "name", "stores-name").hint(t!(cx, "stores-revoke-hint", store = store.name)))
        (form::buttons(cx, "stores-revoke", &store_url(cx, store.store)))
    };
    cx.form_page("stores-revoke", fields)
}

fn revoke(cx: &Cx) -> PageResult {
    let store = named_store(cx)?;
    if cx.param("name") != store.name.trim() {
        cx.reject("name", "stores-revoke-mismatch");
        return revoke_form(cx);
    }
    wait(head_office(cx).revoke(&actor(cx), store.store, None, now_ms()))?;
    cx.done("/stores", t!(cx, "stores-revoked", store = store.name))
}
