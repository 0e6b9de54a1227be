//! The history of publications, their progress by store, and the approval of large changes.

use std::collections::BTreeMap;

use catalog::{ImportKind, Record, RowPatch};
use hq::{
    DraftState, ListedPublication, PublicationDraft, PublicationPurpose, PublicationSummary,
    PublishScope, ScopeStore,
};
use ledger::StoreId;
use maud::{Markup, html};
use office::table::{DataCell, DataTable};
use office::widgets::{self, Tint, card, list_row, mark, notice, tag};
use office::{Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, form, t};

use crate::changes::{self, record_name};
use crate::scope::{overlapping, scope_name, scopes_of};
use crate::stores::store_url;
use crate::{ChainOffice, actor, current_page, now_ms};

/// The number of publications on Today.
const ROLLOUTS_SHOWN: usize = 3;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/publishing", Permit::Reports, history),
        PageRoute::get("/publishing/view", Permit::Reports, view),
        PageRoute::get("/publishing/draft", Permit::Edit, review),
        PageRoute::post("/publishing/draft", Permit::Edit, decide),
    ]
}

/// The stores in the request's scope, with the last publication that each has applied.
struct Audience<'a> {
    cx: &'a Cx,
    stores: &'a [ScopeStore],
    applied: BTreeMap<StoreId, u64>,
}

impl<'a> Audience<'a> {
    fn load(cx: &'a Cx, stores: &'a [ScopeStore]) -> OfficeResult<Audience<'a>> {
        let office = ChainOffice::of(cx);
        let applied = office.wait(office.hq.applied_publications())?;
        Ok(Audience {
            cx,
            stores,
            applied,
        })
    }

    fn publications(&self, last: u64, limit: usize) -> OfficeResult<Vec<ListedPublication>> {
        let office = ChainOffice::of(self.cx);
        office.wait(
            office
                .hq
                .latest_publications(overlapping(self.cx, self.stores), last, limit),
        )
    }

    /// Returns the stores that a publication is for, each with whether it has applied it.
    fn progress(&self, summary: &PublicationSummary) -> Vec<(bool, &'a ScopeStore)> {
        let number = match summary.purpose {
            PublicationPurpose::Scheduled { started_as, .. } => started_as.unwrap_or(u64::MAX),
            _ => summary.number,
        };
        let stores = self
            .stores
            .iter()
            .filter(|it| scopes_of(it).iter().any(|it| summary.scopes.contains(it)));
        stores
            .map(|it| (self.applied.get(&it.store) >= Some(&number), it))
            .collect()
    }

    /// Returns a publication's state, and a progress bar if it is in effect.
    fn status(&self, summary: &PublicationSummary) -> (Tint, String, Markup) {
        let cx = self.cx;
        if summary.is_withdrawn {
            return (Tint::Plain, t!(cx, "publishing-withdrawn"), html! {});
        }
        if let PublicationPurpose::Scheduled {
            starts_ms,
            started_as: None,
        } = summary.purpose
        {
            return (
                Tint::Info,
                t!(cx, "publishing-starts", time = cx.when(starts_ms)),
                html! {},
            );
        }
        let progress = self.progress(summary);
        let done = progress.iter().filter(|it| it.0).count();
        let count = progress.len();
        let text = t!(
            cx,
            "publishing-progress",
            part = cx.number(done),
            count = count
        );
        let bar = html! { progress value=(done) max=(count.max(1)) aria-label=(text) {} };
        (
            if done == count {
                Tint::Good
            } else {
                Tint::Warn
            },
            text,
            bar,
        )
    }

    /// Names a publication's scopes, except for those that contain none of these stores.
    fn scope_names(&self, summary: &PublicationSummary) -> String {
        let is_visible =
            |scope: &&PublishScope| self.stores.iter().any(|it| scopes_of(it).contains(scope));
        let scopes = summary.scopes.iter().filter(is_visible);
        Vec::from_iter(scopes.map(|it| scope_name(self.cx, it, self.stores))).join(", ")
    }
}

fn title(cx: &Cx, listed: &ListedPublication) -> String {
    match (listed.summary.purpose, &listed.draft) {
        (_, Some(draft)) => draft.title.clone(),
        (PublicationPurpose::Withdrawal { of }, _) => t!(cx, "publishing-withdrawal", number = of),
        (PublicationPurpose::Restoration { of }, _) => {
            t!(cx, "publishing-restoration", number = of)
        }
        _ => t!(cx, "publishing-numbered", number = listed.summary.number),
    }
}

fn view_url(cx: &Cx, number: u64) -> String {
    cx.url("/publishing/view", &[("number", &number.to_string())])
}

fn person(actor: &str) -> &str {
    actor.strip_prefix("user:").unwrap_or(actor)
}

fn byline(cx: &Cx, count: u64, author: &str, at_ms: u64) -> String {
    format!(
        "{} · {} · {}",
        t!(cx, "publishing-records", count = count),
        person(author),
        cx.when(at_ms)
    )
}

/// Renders Today's card with the latest publications.
pub(crate) fn rollouts(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Markup> {
    let audience = Audience::load(cx, stores)?;
    let latest = audience.publications(u64::MAX, ROLLOUTS_SHOWN)?;
    let body = html! {
        @for listed in &latest {
            @let summary = &listed.summary;
            @let (_, status, bar) = audience.status(summary);
            .rollout {
                .row.between { a.grow href=(view_url(cx, summary.number)) { (title(cx, listed)) } span.soft { (status) } }
                (bar)
                small { (byline(cx, summary.records, &summary.author, summary.published_ms)) }
            }
        }
        @if latest.is_empty() { p.empty { (t!(cx, "publishing-none")) } }
    };
    let all = html! { a href=(cx.url("/publishing", &[])) { (t!(cx, "publishing-history")) } };
    Ok(card(&t!(cx, "publishing-rolling-out"), all, body))
}

/// Returns the drafts for these stores that the user may review.
pub(crate) fn waiting(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Vec<PublicationDraft>> {
    let office = ChainOffice::of(cx);
    let mut drafts = office.wait(office.hq.waiting_drafts())?;
    if !drafts.is_empty() {
        let mut scopes = overlapping(cx, stores);
        scopes.retain(|it| cx.viewer.region.is_none() || *it != PublishScope::Chain);
        drafts.retain(|it| cx.may(Permit::Edit) && scopes.contains(&it.scope));
    }
    Ok(drafts)
}

fn history(cx: &Cx) -> PageResult {
    let office = ChainOffice::of(cx);
    let stores = office.stores(cx)?;
    let audience = Audience::load(cx, &stores)?;
    let drafts = waiting(cx, &stores)?;
    let (offset, limit) = cx.paging();
    let mut table = DataTable::new(cx, "publications", t!(cx, "publishing-history"))
        .paged()
        .when_empty(t!(cx, "publishing-none"))
        .column(t!(cx, "publishing-number"))
        .column(t!(cx, "publishing-change"))
        .column(t!(cx, "nav-stores"))
        .optional()
        .column(t!(cx, "admin-user"))
        .optional()
        .column(t!(cx, "admin-time"))
        .optional()
        .column(t!(cx, "stores-status"));
    for listed in current_page(cx, audience.publications(u64::MAX, offset + limit)?) {
        let summary = &listed.summary;
        let (tint, status, _) = audience.status(summary);
        let name = DataCell::text(title(cx, &listed)).link(&view_url(cx, summary.number));
        table.row(vec![
            DataCell::text(summary.number),
            name.note(&t!(cx, "publishing-records", count = summary.records)),
            DataCell::text(audience.scope_names(summary)),
            DataCell::text(person(&summary.author)),
            DataCell::time(cx, summary.published_ms),
            DataCell::new(tag(tint, &status), status),
        ]);
    }
    let waiting = html! {
        .list {
            @for draft in &drafts {
                @let note = byline(cx, draft.records, &draft.author, draft.submitted_ms);
                (list_row(&cx.url("/publishing/draft", &[("id", &draft.id)]), mark(Tint::Warn, Icon::Send), &draft.title, &note, html! {}))
            }
        }
    };
    let rule = match office.wait(office.hq.approval_limit())? {
        Some(count) => t!(cx, "publishing-limit", count = count),
        None => t!(cx, "publishing-no-limit"),
    };
    let body = html! {
        @if !drafts.is_empty() { (card(&t!(cx, "publishing-waiting"), html! {}, waiting)) }
        (card(&t!(cx, "publishing-history"), html! { small { (rule) } }, html! { (table) }))
    };
    let approvals = widgets::button(
        &cx.url("/admin/approvals", &[]),
        Icon::ShieldCheck,
        &t!(cx, "admin-approvals"),
    );
    cx.page(
        &t!(cx, "nav-publishing"),
        html! { @if cx.may(Permit::Admin) { (approvals) } },
        body,
    )
}

/// Lists the values in a published record that the user may see.
fn values(cx: &Cx, record: &Record) -> String {
    let row = match record {
        Record::Row(row) => Some(row.as_ref().clone()),
        Record::SettingsPatch(text) | Record::Promotions(text) if cx.may(Permit::Edit) => {
            return text.clone();
        }
        Record::Settings(all) if cx.may(Permit::Edit) => return serde_json::json!(all).to_string(),
        whole => RowPatch::between(None, whole, cx.currency()),
    };
    let row = row.filter(|row| row.kind != ImportKind::Employees || cx.may(Permit::Manage));
    let mut cells = row.map(|row| row.cells).unwrap_or_default();
    // A new item lists all of its fields, and most of them are empty.
    let is_complete = cells.contains_key("by_lot") && cells.contains_key("tare");
    cells.retain(|field, text| !(field.ends_with("_id") || (is_complete && text.is_empty())));
    let lines = cells.iter().map(|(field, text)| {
        let is_hidden = field == "pin" || (field == "cost" && !cx.may(Permit::Costs));
        format!("{field}: {}", if is_hidden { "•••" } else { text })
    });
    Vec::from_iter(lines).join(" · ")
}

fn records_table(cx: &Cx, records: &[Record], replaced: &[Record]) -> OfficeResult<Markup> {
    let known = cx.records()?;
    let replaced = BTreeMap::from_iter(replaced.iter().map(|it| (record_name(cx, it), it)));
    let mut table = DataTable::new(cx, "changes", t!(cx, "publishing-changes"))
        .paged()
        .column(t!(cx, "admin-name"))
        .column(t!(cx, "publishing-before"))
        .column(t!(cx, "publishing-after"));
    for record in current_page(cx, records) {
        let name = record_name(cx, record);
        let item = match record {
            Record::Row(row) => known.items.get(&row.get("item_id").into()),
            _ => None,
        };
        let cell = |text: String| DataCell::new(html! { span.published-values { (text) } }, &text);
        table.row(vec![
            item.map_or(DataCell::text(&name), |it| {
                DataCell::text(&it.description).note(&name)
            }),
            replaced
                .get(&name)
                .map(|old| cell(values(cx, old)))
                .unwrap_or_default(),
            cell(values(cx, record)),
        ]);
    }
    Ok(html! { (table) })
}

fn findings(cx: &Cx, draft: &PublicationDraft) -> Markup {
    let preview = &draft.preview;
    let found = [
        ("publishing-large-changes", &preview.large_price_changes),
        ("publishing-no-tax", &preview.items_without_tax),
    ];
    html! {
        @for (id, finding) in found.into_iter().filter(|it| it.1.count > 0) {
            (notice(Tint::Warn, &t!(cx, id, count = finding.count, examples = finding.examples.join("; "))))
        }
    }
}

fn progress_table(cx: &Cx, mut progress: Vec<(bool, &ScopeStore)>) -> Markup {
    progress.sort_by_key(|(is_applied, _)| *is_applied);
    let mut table = DataTable::new(cx, "progress", t!(cx, "nav-stores"))
        .paged()
        .column(t!(cx, "stores-store"))
        .column(t!(cx, "stores-region"))
        .column(t!(cx, "stores-status"));
    for (is_applied, store) in current_page(cx, progress) {
        let (tint, status) = if is_applied {
            (Tint::Good, "publishing-applied")
        } else {
            (Tint::Warn, "publishing-pending")
        };
        table.row(vec![
            DataCell::text(&store.name).link(&store_url(cx, store.store)),
            DataCell::text(&store.region),
            DataCell::new(tag(tint, &t!(cx, status)), t!(cx, status)),
        ]);
    }
    html! { (table) }
}

fn published_changes(cx: &Cx, listed: &ListedPublication) -> OfficeResult<Markup> {
    let office = ChainOffice::of(cx);
    let number = listed.summary.number;
    let mut replaced = Vec::new();
    if let Some(draft) = &listed.draft {
        let parts = draft
            .numbers()
            .iter()
            .zip(office.wait(office.hq.draft_parts(draft.id.clone()))?);
        replaced.extend(
            parts
                .filter(|it| *it.0 == number)
                .flat_map(|it| it.1.replaced),
        );
    }
    records_table(
        cx,
        &office.wait(office.hq.publication_records(number))?,
        &replaced,
    )
}

fn view(cx: &Cx) -> PageResult {
    let office = ChainOffice::of(cx);
    let stores = office.stores(cx)?;
    let number = cx.param("number").parse().unwrap_or(0);
    let audience = Audience::load(cx, &stores)?;
    let listed = audience
        .publications(number, 1)?
        .pop()
        .filter(|it| it.summary.number == number);
    let listed = listed.ok_or(OfficeError::NotFound)?;
    let summary = &listed.summary;
    let shows_changes = cx.param("tab") == "changes";
    let (tint, status, bar) = audience.status(summary);
    let progress = audience.progress(summary);
    let body = html! {
        .card.pad.stack {
            .row.wrap { (tag(tint, &status)) (audience.scope_names(summary)) " · " (byline(cx, summary.records, &summary.author, summary.published_ms)) }
            (bar)
            @if let Some(draft) = &listed.draft {
                @if let DraftState::Published { approver: Some(name), .. } = &draft.state {
                    p { (t!(cx, "publishing-approved-by", name = person(name))) }
                }
                (findings(cx, draft))
            }
        }
        .card {
            .toolbar { .tabs {
                (widgets::tab(&cx.here(&[("tab", "")]), &t!(cx, "nav-stores"), Some(progress.len()), !shows_changes))
                (widgets::tab(&cx.here(&[("tab", "changes")]), &t!(cx, "publishing-changes"), None, shows_changes))
            } }
            @if shows_changes { (published_changes(cx, &listed)?) } @else { (progress_table(cx, progress)) }
        }
    };
    let is_change = matches!(
        summary.purpose,
        PublicationPurpose::Change | PublicationPurpose::Scheduled { .. }
    );
    let actions = html! {
        @if is_change && !summary.is_withdrawn && changes::may_withdraw(office, cx, &summary.scopes)? {
            (form::action(cx, &cx.url("/undo", &[("change", &format!("publication:{number}"))]), &t!(cx, "publishing-withdraw")))
        }
    };
    cx.page(&title(cx, &listed), actions, body)
}

fn review(cx: &Cx) -> PageResult {
    let office = ChainOffice::of(cx);
    let draft = changes::own_draft(office, cx, cx.param("id"))?;
    if let Some(number) = draft.numbers().last() {
        return cx.redirect(&view_url(cx, *number));
    }
    let part = office
        .wait(office.hq.draft_parts(draft.id.clone()))?
        .pop()
        .ok_or(OfficeError::NotFound)?;
    let decisions = html! {
        .row {
            @if draft.actor != actor(cx) { button.btn.go name="decision" value="approve" { (t!(cx, "publishing-approve")) } }
            button.btn name="decision" value="decline" { (t!(cx, "publishing-decline")) }
        }
    };
    let body = html! {
        (notice(Tint::Info, &changes::saved(cx, &draft).status))
        p {
            (scope_name(cx, &draft.scope, &office.stores(cx)?)) " · " (byline(cx, draft.records, &draft.author, draft.submitted_ms))
            @if let Some(start) = &draft.starts_at { " · " (t!(cx, "publishing-starts", time = start.replace('T', " "))) }
        }
        (findings(cx, &draft))
        .card { (records_table(cx, &part.records, &part.replaced)?) }
    };
    let actions =
        html! { @if draft.state == DraftState::Waiting { (form::post(&cx.here(&[]), decisions)) } };
    cx.page(&draft.title, actions, body)
}

fn decide(cx: &Cx) -> PageResult {
    let office = ChainOffice::of(cx);
    let id = changes::own_draft(office, cx, cx.param("id"))?.id;
    let is_approved = cx.param("decision") == "approve";
    let draft = office.wait(office.hq.decide_draft(id, actor(cx), is_approved, now_ms()))?;
    cx.done(
        &cx.url("/publishing", &[]),
        &changes::saved(cx, &draft).status,
    )
}
