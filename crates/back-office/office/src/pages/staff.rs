//! The Staff pages: employees, their permissions and the audit trail.

mod permissions;
mod trail;

use admin::NO_PIN;
use api::EmployeeEdit;
use catalog::{Employee, RecordId, Reference, Role, fold_text};
use itertools::Itertools;
use maud::{Html, html};

use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::{Tint, list_row, mark};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, t};

pub(crate) use trail::{field_label, trail_table};

const NAME_CHARS_MAX: usize = 60;
const ROLES: [Role; 3] = [Role::Cashier, Role::Supervisor, Role::Manager];

pub(crate) fn routes() -> Vec<PageRoute> {
    use crate::Permit::Staff;

    vec![
        PageRoute::get("/staff", Staff, list),
        PageRoute::form("/staff/edit", Staff, edit_page, save),
        PageRoute::form(
            "/staff/permissions",
            Staff,
            permissions::page,
            permissions::save,
        ),
        PageRoute::get("/staff/audit", Staff, trail::page),
    ]
}

/// Returns the employee in the parameter `id`.
pub fn requested(cx: &Cx) -> OfficeResult<Employee> {
    cx.records()?
        .employee(&cx.param("id").into())
        .ok_or(OfficeError::NotFound)
}

fn role_name(cx: &Cx, role: Role) -> String {
    t!(cx, format!("role-{role}"))
}

fn role_options(cx: &Cx) -> Vec<(String, String)> {
    ROLES
        .map(|role| (role.to_string(), role_name(cx, role)))
        .into()
}

fn read_role(cx: &Cx, name: &str) -> Option<Role> {
    cx.read(name, "items-bad-choice", |text| text.parse().ok())
}

fn tabs(cx: &Cx) -> Html {
    html! {
        .tabs {
            (cx.page_tab("/staff", "staff-employees"))
            (cx.page_tab("/staff/permissions", "staff-permissions"))
            (cx.page_tab("/staff/audit", "staff-audit"))
            @if !cx.site.is_head_office { (cx.page_tab("/devices", "staff-devices")) }
            (cx.tab(&cx.link_with("/reports", "by", "loss"), "staff-loss", None, false))
        }
    }
}

fn list(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let badges = cx.badge_holders()?.unwrap_or_default();
    let wanted = fold_text(cx.param("q"));
    let matches = |one: &&Employee| {
        fold_text(&one.name).contains(&wanted) || one.id.number() == cx.param("q")
    };
    let employees = records
        .employees
        .values()
        .filter(matches)
        .sorted_by_cached_key(|one| (one.left, fold_text(&one.name)));

    let mut table = DataTable::new(cx, "employees", "staff-employees")
        .column("items-name")
        .optional_column("staff-number")
        .column("staff-role")
        .column("staff-sign-in")
        .paged();

    for one in cx.current_page(employees) {
        let (tint, status) = match (one.left, &*one.pin_hash, badges.contains(&one.id)) {
            (true, ..) => (Tint::Stop, "staff-left"),
            (_, NO_PIN, _) => (Tint::Warn, "staff-no-pin"),
            (.., true) => (Tint::Info, "staff-pin-or-badge"),
            (.., false) => (Tint::Plain, "staff-pin"),
        };

        let name = html! {
            .row {
                span.face.wide-only aria-hidden="true" { (api::images::initials(&one.name)) }
                a href=(cx.link_to("/staff/edit", &one.id.0)) { (one.name) }
            }
        };
        table.row([
            DataCell::new(name, &one.name),
            DataCell::text(one.id.number()),
            DataCell::text(role_name(cx, one.role)),
            DataCell::tag(tint, &t!(cx, status)),
        ]);
    }

    let body = html! {
        (tabs(cx))
        @if cx.may_show_undone_staff()? { (cx.notice(Tint::Info, "staff-may-be-undone")) }
        .card { .toolbar { (form::search(cx, "staff-search", &[])) } #results { (table) (cx.added_in_stores(catalog::RecordSection::Employees)?) } }
        @if !cx.is_one_store() { (cx.hint("staff-chain-note")) }
    };
    let add = html! {
        @if cx.may(Permit::Catalog) { (cx.button(&cx.link_with("/items/import", "purpose", "employees"), Icon::Upload, "items-import")) }
        (cx.page_button("/staff/edit", Icon::Plus, "staff-add"))
    };
    cx.page_with_actions("nav-staff", add, body)
}

fn edit_page(cx: &Cx) -> PageResult {
    let old = cx.has("id").then(|| requested(cx)).transpose()?;
    let (name, role) = old
        .as_ref()
        .map_or(("", Role::Cashier), |one| (&one.name, one.role));

    let fields = html! {
        (field(cx, "name", "items-name").value(name))
        (field(cx, "role", "staff-role").choice(role_options(cx)).value(role).hint("staff-role-hint"))
        p.soft { (t!(cx, if cx.site.is_head_office { "staff-pin-in-store" } else { "staff-approval-hint" })) }
        (form::buttons(cx, "form-save", &cx.link("/staff")))
    };

    let body = html! {
        .two {
            .card.pad { (form::post(&cx.here(&[("do", "")]), fields)) }
            @if let Some(one) = &old { (access(cx, one)?) }
        }
    };
    let activity = html! {
        @if let Some(one) = &old {
            (cx.button(&cx.link_with("/staff/audit", "by", &one.id.0), Icon::ScrollText, "staff-audit"))
        }
    };
    let title = old.map_or_else(|| t!(cx, "staff-add"), |one| one.name);
    cx.page_with_actions(title, activity, body)
}

fn access(cx: &Cx, one: &Employee) -> OfficeResult<Html> {
    let action =
        |path, what, label| cx.action_button(&cx.url(path, &[("id", &one.id.0), what]), label);
    let row =
        |symbol, title: &str, end| list_row("", mark(Tint::Plain, symbol), &t!(cx, title), "", end);
    let rows = html! {
        .list.staff-access {
            (row(Icon::Hash, "staff-number", html! { b { (one.id.number()) } }))
            @let badges = if one.left { None } else { cx.badge_holders()? };
            @if let Some(badges) = badges {
                (row(Icon::KeyRound, "staff-pin", action("/staff/edit", ("do", "pin"), "staff-set-pin")))
                (row(Icon::IdCard, "staff-badge", html! {
                    @if badges.contains(&one.id) { (action("/staff/badge", ("revoke", "yes"), "staff-revoke")) }
                    (action("/staff/badge", ("revoke", ""), "staff-print-badge"))
                }))
            }
            @if one.left {
                (row(Icon::UserX, "staff-left", html! {
                    @if cx.may_show_undone_staff()? { (action("/staff/edit", ("do", "remove"), "items-remove")) }
                    (action("/staff/edit", ("do", "restore"), "items-restore"))
                }))
            }
            @else { (row(Icon::UserCheck, "staff-active", action("/staff/edit", ("do", "remove"), "items-remove"))) }
        }
    };
    Ok(cx.card("staff-sign-in", rows))
}

/// Returns the requested details, and the id of the message that describes the change.
fn read_edit(cx: &Cx, old: Option<&Employee>) -> Option<(EmployeeEdit, &'static str)> {
    let was_active = old.is_none_or(|one| !one.left);
    let (kept, is_active, summary) = match (old, cx.param("do")) {
        (None, _) => (None, true, "staff-ask-add"),
        (_, "remove") => (old, false, "staff-ask-remove"),
        (_, "restore") => (old, true, "staff-ask-restore"),
        (_, "pin") => (old, was_active, "staff-ask-pin"),
        _ => (None, was_active, "staff-ask-change"),
    };

    let (name, role) = match kept {
        Some(one) => (one.name.clone(), one.role),
        None => cx
            .read_text("name", NAME_CHARS_MAX)
            .zip(read_role(cx, "role"))?,
    };

    let id = old.map(|one| one.id.clone());
    let edit = EmployeeEdit {
        id,
        name,
        role,
        is_active,
        pin: None,
    };
    Some((edit, summary))
}

/// Returns whether an employee may have access to stores that a change on this page does not reach.
fn may_work_elsewhere(cx: &Cx, one: &Employee) -> OfficeResult<bool> {
    if cx.site.is_head_office {
        return Ok(cx.site.scope != reports::ReportScope::Chain);
    }

    let record = catalog::Record::Employee(one.clone());
    super::stock::read_ledger(cx, |store| store.is_published(&record))
}

fn save(cx: &Cx) -> PageResult {
    let old = cx.has("id").then(|| requested(cx)).transpose()?;
    let Some((edit, summary)) = read_edit(cx, old.as_ref()) else {
        return edit_page(cx);
    };
    let sets_pin = !cx.site.is_head_office && (old.is_none() || cx.param("do") == "pin");

    let who = old
        .as_ref()
        .map(|one| format!("{} ({})", one.name, one.id.number()))
        .unwrap_or_default();
    let summary = t!(
        cx,
        summary,
        who = who,
        name = edit.name,
        role = role_name(cx, edit.role)
    );
    let message = match &old {
        Some(one) if !edit.is_active && may_work_elsewhere(cx, one)? => "staff-removed-here",
        Some(_) if !edit.is_active => "items-removed",
        _ => "items-saved",
    };
    let message = t!(cx, message, name = edit.name);
    if !cx.has_errors()
        && let Some(saved) = cx.attempt("", cx.save_employee(edit, sets_pin, summary))?
    {
        return cx.saved(&cx.link("/staff"), message, &saved);
    }
    edit_page(cx)
}
