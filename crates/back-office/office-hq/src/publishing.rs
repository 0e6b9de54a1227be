//! The history of publications, their effect at each store, and the approval of large changes.

use catalog::Record;
use hq::{
    DraftState, EffectStage, KeptValue, ListedPublication, PublicationDraft, PublicationPurpose,
    PublicationSummary, PublishScope, PublishedChange, ScopeStore,
};
use itertools::Itertools;
use maud::{Html, ToHtml, html};
use office::table::{DataCell, DataTable};
use office::widgets::{Tint, icon_row, tag};
use office::{Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, form, t};

use crate::scope::{covers, overlapping, scope_name};
use crate::stores::store_url;
use crate::{actor, changes, head_office, now_ms, stores_in_scope, wait};

/// The number of publications on Today.
const ROLLOUTS_SHOWN: usize = 3;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/publishing", Permit::Reports, history),
        PageRoute::get("/publishing/view", Permit::Reports, view),
        PageRoute::form("/publishing/draft", Permit::Edit, review, decide),
    ]
}

fn publications(
    cx: &Cx,
    stores: &[ScopeStore],
    last: u64,
    places: std::ops::Range<usize>,
) -> OfficeResult<Vec<ListedPublication>> {
    wait(head_office(cx).latest_publications(overlapping(cx, stores), last, places, now_ms()))
}

fn stage_label(cx: &Cx, stage: EffectStage) -> (Tint, String) {
    let (tint, label) = match stage {
        EffectStage::Rejected => (Tint::Warn, "publishing-rejected"),
        EffectStage::Differs => (Tint::Warn, "publishing-differs"),
        EffectStage::AwaitingLabels => (Tint::Warn, "publishing-awaiting-labels"),
        EffectStage::Waiting => (Tint::Warn, "publishing-pending"),
        EffectStage::Scheduled => (Tint::Info, "publishing-scheduled"),
        EffectStage::InEffect => (Tint::Good, "publishing-in-effect"),
        EffectStage::Replaced => (Tint::Plain, "publishing-replaced"),
    };
    (tint, t!(cx, label))
}

/// Returns a publication's state, and a progress bar unless it has ended.
fn status(cx: &Cx, listed: &ListedPublication) -> (Tint, String, Html) {
    if listed.summary.is_withdrawn {
        return (Tint::Plain, t!(cx, "publishing-withdrawn"), html! {});
    }

    let stages = || listed.effects.iter().map(|it| it.stage);
    let stage = stages().min().unwrap_or(EffectStage::InEffect);
    let (tint, label) = stage_label(cx, stage);
    if stage == EffectStage::Replaced {
        return (tint, label, html! {});
    }

    let count = listed.effects.len();
    let done = stages().filter(|it| *it > EffectStage::Waiting).count();
    let progress = t!(
        cx,
        "publishing-progress",
        part = cx.number(done),
        count = count
    );
    let label = if !listed.is_compared {
        "publishing-applied"
    } else if done > 0
        && stages().all(|it| matches!(it, EffectStage::Waiting | EffectStage::Replaced))
    {
        "publishing-replaced"
    } else if stages().contains(&EffectStage::Scheduled) {
        "publishing-scheduled"
    } else {
        "publishing-in-effect"
    };

    let mut text = format!("{} · {progress}", t!(cx, label));
    for held in [EffectStage::Differs, EffectStage::AwaitingLabels] {
        let stores = stages().filter(|it| *it == held).count();
        if stores > 0 {
            text += &format!(" · {} ({stores})", stage_label(cx, held).1);
        }
    }

    let bar = html! { progress value=(done) max=(count.max(1)) aria-label=(text) {} };
    (tint, text, bar)
}

/// Names a publication's scopes, except for those that contain none of these stores.
fn scope_names(cx: &Cx, stores: &[ScopeStore], summary: &PublicationSummary) -> String {
    let is_visible = |scope: &&PublishScope| stores.iter().any(|it| it.scopes().contains(scope));
    let scopes = summary.scopes.iter().filter(is_visible);
    scopes.map(|it| scope_name(cx, it, stores)).join(", ")
}

/// Describes a number of changes by the first one.
pub(crate) fn title(cx: &Cx, headline: Option<&PublishedChange>, count: u64) -> String {
    let first = match headline {
        None => return t!(cx, "publishing-catch-up"),
        Some(change) if change.permit() == Permit::Staff && !cx.may(Permit::Staff) => {
            t!(cx, "nav-staff")
        }
        Some(change) => {
            cx.describe_change(&Default::default(), change.before.as_ref(), &change.after)
        }
    };
    if count > 1 {
        t!(cx, "publishing-and-more", change = first, count = count - 1)
    } else {
        first
    }
}

fn listed_title(cx: &Cx, listed: &ListedPublication) -> String {
    let change = title(cx, listed.headline.as_ref(), listed.summary.records);
    match listed.summary.purpose {
        PublicationPurpose::Withdrawal { .. } => t!(cx, "publishing-withdrawal", change = change),
        PublicationPurpose::Arrival => t!(cx, "publishing-arrival"),
        _ => change,
    }
}

fn view_url(cx: &Cx, number: u64) -> String {
    cx.link_with("/publishing/view", "number", &number.to_string())
}

pub(crate) fn person(actor: &str) -> &str {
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
pub(crate) fn rollouts(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Html> {
    let latest = publications(cx, stores, u64::MAX, 0..ROLLOUTS_SHOWN)?;
    let body = html! {
        @for listed in &latest {
            @let summary = &listed.summary;
            @let (_, status, bar) = status(cx, listed);
            .rollout {
                .row.between { a.grow href=(view_url(cx, summary.number)) { (listed_title(cx, listed)) } span.soft { (status) } }
                (bar)
                small { (byline(cx, summary.records, &summary.author, summary.published_ms)) }
            }
        }
        @if latest.is_empty() { p.empty { (t!(cx, "publishing-none")) } }
    };
    let all = html! { a href=(cx.link("/publishing")) { (t!(cx, "publishing-history")) } };
    Ok(cx.card_with_aside("publishing-rolling-out", all, body))
}

/// Renders a link to each region and store within the scope that has been sent promotions of its own.
pub(crate) fn local_promotions(cx: &Cx) -> OfficeResult<Html> {
    let stores = stores_in_scope(cx)?;
    let visible = overlapping(cx, &stores);
    let mut found = wait(head_office(cx).local_promotions(crate::now_ms()))?;
    found.retain(|(scope, _)| *scope > crate::publish_scope(cx) && visible.contains(scope));

    let list = html! {
        .list {
            @for same in found.chunk_by(|one, other| one.0 == other.0) {
                @let scope = &same[0].0;
                @let names = same.iter().map(|it| &it.1).join(" · ");
                (icon_row(
                    &cx.link_with("/promotions", "scope", &scope.to_string()),
                    Tint::Info,
                    Icon::Map,
                    &scope_name(cx, scope, &stores),
                    &names,
                ))
            }
        }
    };
    Ok(html! { @if !found.is_empty() { (cx.card("publishing-narrower", list)) } })
}

/// Returns the drafts for these stores that the user may review.
pub(crate) fn waiting(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Vec<PublicationDraft>> {
    let mut drafts = wait(head_office(cx).waiting_drafts())?;
    if !drafts.is_empty() {
        let mut scopes = overlapping(cx, stores);
        scopes.retain(|it| cx.viewer.actor.region.is_none() || *it != PublishScope::Chain);
        drafts.retain(|it| {
            it.permits.is_subset(&cx.viewer.actor.permits) && scopes.contains(&it.scope)
        });
    }
    Ok(drafts)
}

fn history(cx: &Cx) -> PageResult {
    let stores = stores_in_scope(cx)?;
    let drafts = waiting(cx, &stores)?;
    let (offset, limit) = cx.paging();
    let mut table = DataTable::new(cx, "publications", "publishing-history")
        .paged()
        .when_empty("publishing-none")
        .column("publishing-number")
        .column("publishing-change")
        .optional_column("nav-stores")
        .optional_column("admin-user")
        .optional_column("admin-time")
        .column("stores-status");
    for listed in publications(cx, &stores, u64::MAX, offset..offset + limit)? {
        let summary = &listed.summary;
        let (tint, status, _) = status(cx, &listed);
        let name = DataCell::text(listed_title(cx, &listed)).link(&view_url(cx, summary.number));
        table.row([
            DataCell::text(summary.number),
            name.note(&t!(cx, "publishing-records", count = summary.records)),
            DataCell::text(scope_names(cx, &stores, summary)),
            DataCell::text(person(&summary.author)),
            DataCell::time(cx, summary.published_ms),
            DataCell::tag(tint, &status),
        ]);
    }
    let waiting = html! {
        .list {
            @for draft in &drafts {
                @let note = byline(cx, draft.records, &draft.actor.name, draft.submitted_ms);
                (icon_row(
                    &cx.link_to("/publishing/draft", &draft.id),
                    Tint::Warn,
                    Icon::Send,
                    &title(cx, draft.headline.as_ref(), draft.records),
                    &note,
                ))
            }
        }
    };
    let rule = match wait(head_office(cx).approval_limit())? {
        Some(count) => t!(cx, "publishing-limit", count = count),
        None => t!(cx, "publishing-no-limit"),
    };
    let body = html! {
        @if !drafts.is_empty() { (cx.card("publishing-waiting", waiting)) }
        (cx.card_with_aside("publishing-history", html! { small { (rule) } }, table))
    };
    let approvals = cx.page_button("/admin/approvals", Icon::ShieldCheck, "admin-approvals");
    cx.page_with_actions(
        "nav-publishing",
        html! { @if cx.may(Permit::Admin) { (approvals) } },
        body,
    )
}

fn changes_table(cx: &Cx, changes: &[PublishedChange]) -> OfficeResult<Html> {
    let records = cx.records()?;
    let mut table = DataTable::new(cx, "changes", "publishing-changes")
        .paged()
        .column("publishing-change")
        .column("publishing-before")
        .column("publishing-after");
    for change in cx.current_page(changes) {
        let cell = |record: Option<&Record>, other: Option<&Record>| match record {
            Some(record) if cx.may(change.permit()) => {
                let text = cx.differing_values(&records, record, other);
                DataCell::new(html! { span.published-values { (text) } }, &text)
            }
            _ => DataCell::default(),
        };

        let before = change.before.as_ref();
        let after = Some(&change.after);
        table.row([
            DataCell::text(title(cx, Some(change), 1)),
            cell(before, after),
            cell(after, before),
        ]);
    }
    Ok(table.to_html())
}

fn effects_table(cx: &Cx, stores: &[ScopeStore], listed: &ListedPublication) -> Html {
    let describe = |kept: &KeptValue| {
        let source = match &kept.scope {
            Some(scope) => t!(
                cx,
                "publishing-kept-published",
                scope = scope_name(cx, scope, stores)
            ),
            None => t!(cx, "publishing-kept-own"),
        };
        let price = kept.price.as_ref().map(|price| format!(": {price}"));
        format!("{}{} ({source})", kept.record, price.unwrap_or_default())
    };

    let effects = listed
        .effects
        .iter()
        .sorted_by_key(|&it| (it.stage, &it.name));
    let mut table = DataTable::new(cx, "progress", "nav-stores")
        .paged()
        .column("stores-store")
        .column("stores-region")
        .column("stores-status");
    for effect in cx.current_page(effects) {
        let (tint, status) = stage_label(cx, effect.stage);
        let kept = effect.differences.iter().map(&describe).join("; ");
        table.row([
            DataCell::text(&effect.name).link(&store_url(cx, effect.store)),
            DataCell::text(&effect.region),
            DataCell::tag(tint, &status).note(&kept),
        ]);
    }
    table.to_html()
}

fn view(cx: &Cx) -> PageResult {
    let stores = stores_in_scope(cx)?;
    let number = cx.param("number").parse().unwrap_or(0);
    let listed = publications(cx, &stores, number, 0..1)?
        .pop()
        .filter(|it| it.summary.number == number)
        .ok_or(OfficeError::NotFound)?;
    let summary = &listed.summary;
    let shows_changes = cx.param("tab") == "changes";
    let (tint, status, bar) = status(cx, &listed);
    let body = html! {
        .card.pad.stack {
            .row.wrap { (tag(tint, &status)) (scope_names(cx, &stores, summary)) " · " (byline(cx, summary.records, &summary.author, summary.published_ms)) }
            (bar)
            @if let Some(start) = &summary.starts_at { p { (t!(cx, "publishing-starts", time = start.replace('T', " "))) } }
            @if let Some(name) = &summary.approver { p { (t!(cx, "publishing-approved-by", name = person(name))) } }
        }
        .card {
            .toolbar { .tabs {
                (cx.view_tab(("tab", ""), "nav-stores", Some(listed.effects.len()), !shows_changes))
                (cx.view_tab(("tab", "changes"), "publishing-changes", None, shows_changes))
            } }
            @if shows_changes {
                (changes_table(cx, &wait(head_office(cx).publication_changes(number))?)?)
            } @else {
                (effects_table(cx, &stores, &listed))
            }
        }
    };

    let may_withdraw = summary.purpose == PublicationPurpose::Change
        && !summary.is_withdrawn
        && summary.permits.is_subset(&cx.viewer.actor.permits)
        && covers(cx, &summary.scopes[0])?;
    let actions = html! {
        @if may_withdraw {
            (cx.undo_button(&format!("publication:{number}"), "publishing-withdraw"))
        }
    };
    cx.page_with_actions(listed_title(cx, &listed), actions, body)
}

fn review(cx: &Cx) -> PageResult {
    let draft = changes::own_draft(cx, cx.param("id"))?;
    if let Some(number) = draft.number() {
        return cx.redirect(&view_url(cx, number));
    }
    let changed = wait(head_office(cx).draft_changes(draft.id.clone()))?;
    let decisions = html! {
        .row {
            @if draft.actor.name != cx.viewer.actor.name { button.btn.go name="decision" value="approve" { (t!(cx, "publishing-approve")) } }
            button.btn name="decision" value="decline" { (t!(cx, "publishing-decline")) }
        }
    };
    let body = html! {
        (cx.notice(Tint::Info, changes::draft_text(cx, &draft)))
        p {
            (scope_name(cx, &draft.scope, &stores_in_scope(cx)?)) " · "
            (byline(cx, draft.records, &draft.actor.name, draft.submitted_ms))
            @if let Some(start) = &draft.starts_at { " · " (t!(cx, "publishing-starts", time = start.replace('T', " "))) }
        }
        @for question in &draft.questions { (cx.notice(Tint::Warn, question.localize(cx.locale))) }
        .card { (changes_table(cx, &changed)?) }
    };
    let actions =
        html! { @if draft.state == DraftState::Waiting { (form::post_here(cx, decisions)) } };
    cx.page_with_actions(
        title(cx, draft.headline.as_ref(), draft.records),
        actions,
        body,
    )
}

fn decide(cx: &Cx) -> PageResult {
    let id = changes::own_draft(cx, cx.param("id"))?.id;
    let is_approved = cx.param("decision") == "approve";
    let draft = wait(head_office(cx).decide_draft(id, actor(cx), is_approved, now_ms()))?;
    cx.done(&cx.link("/publishing"), changes::draft_text(cx, &draft))
}
