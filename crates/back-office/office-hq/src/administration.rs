//! Head office's users, tokens, alert destinations, approval limit and audit log.
//!
//! A secret is shown once, in the response to the form that created it.

use catalog::{MailSecurity, MailServer};
use hq::{
    AccessScope, AlertChannel, AlertDestination, HqTokenRequest, OperatorAccount, OperatorRole,
};
use itertools::{Itertools, iproduct};
use maud::{Html, ToHtml, html};
use office::form::{self, field};
use office::table::{DataCell, DataTable};
use office::widgets::Tint;
use office::{Cx, OfficeError, OfficeResult, PageResult, PageRoute, Permit, t};

use crate::stores::read_region;
use crate::{actor, chain, head_office, now_ms, wait};

const TABS: [(&str, &str); 6] = [
    ("/admin", "admin-users"),
    ("/admin/tokens", "admin-tokens"),
    ("/admin/alerts", "admin-alerts"),
    ("/admin/approvals", "admin-approvals"),
    ("/admin/audit", "admin-audit"),
    ("/admin/reports", "nav-reports"),
];
const TOKEN_SCOPES: [(AccessScope, &str); 5] = [
    (AccessScope::Read, "admin-scope-read"),
    (AccessScope::Journals, "admin-scope-journals"),
    (AccessScope::Publish, "admin-scope-publish"),
    (AccessScope::Stores, "admin-scope-stores"),
    (AccessScope::Metrics, "admin-scope-metrics"),
];
/// The maximum number of users or tokens that are listed.
const LISTED_MAX: usize = 100_000;
const TEXT_CHARS_MAX: usize = 1000;

pub(crate) fn routes() -> Vec<PageRoute> {
    let form = |path, page, save| PageRoute::form(path, Permit::Admin, page, save);
    vec![
        form("/admin", users, add_user),
        form("/admin/tokens", tokens, add_token),
        form("/admin/alerts", alerts, add_destination),
        form("/admin/remove", confirm_removal, remove),
        form("/admin/approvals", approvals, set_limit),
        PageRoute::get("/admin/audit", Permit::Admin, audit_log),
        form("/admin/reports", reports, rebuild_reports),
    ]
}

fn page(cx: &Cx, body: Html) -> PageResult {
    let title = t!(cx, "nav-admin");
    let body = html! {
        .tabs { @for (path, label) in TABS { (cx.page_tab(path, label)) } }
        (body)
    };
    cx.page_with_header(&title, html! { h1 { (title) } }, body)
}

fn post_form(cx: &Cx, fields: impl ToHtml, button: &'static str) -> Html {
    html! { .pad { (form::post_here(cx, html! { (fields) (form::buttons(cx, button, "")) })) } }
}

/// Renders a list beside the form that adds to it.
fn list_page(cx: &Cx, table: &DataTable<'_>, action: &'static str, fields: Html) -> PageResult {
    page(
        cx,
        html! { .two { .card { (table) } (cx.card(action, post_form(cx, fields, action))) } },
    )
}

pub(crate) fn secret_page(
    cx: &Cx,
    title: String,
    hint: Html,
    secret: &str,
    back: &str,
) -> PageResult {
    let body = html! {
        .card.pad.form {
            (hint)
            code.secret #secret { (secret) }
            (cx.notice(Tint::Warn, "admin-shown-once"))
            .row { a.btn.go href=(cx.link(back)) { (t!(cx, "admin-done")) } }
        }
    };
    cx.page(title, body)
}

fn region_field(cx: &Cx) -> OfficeResult<impl ToHtml> {
    let stores = wait(head_office(cx).stores_in(hq::PublishScope::Chain))?;
    let mut regions = std::collections::BTreeMap::from_iter(
        stores.into_iter().map(|it| (it.region.clone(), it.region)),
    );
    regions.insert(String::new(), t!(cx, "nav-all-stores"));
    Ok(field(cx, "region", "stores-region").select(Vec::from_iter(regions)))
}

/// Starts a table whose rows come from [`row`].
fn table<'a>(cx: &'a Cx, name: &str, caption: &'static str, detail: &'static str) -> DataTable<'a> {
    DataTable::new(cx, name, caption)
        .paged()
        .column("admin-name")
        .column(detail)
        .optional_column("stores-region")
        .numeric("admin-action")
}

fn row(
    cx: &Cx,
    kind: &str,
    id: &str,
    name: &str,
    detail: DataCell,
    region: Option<String>,
) -> Vec<DataCell> {
    let url = cx.url("/admin/remove", &[("kind", kind), ("id", id)]);
    let remove = html! { a.btn.s href=(url) { (t!(cx, "admin-remove")) span.sr { " " (name) } } };
    let region = region.unwrap_or_else(|| t!(cx, "nav-all-stores"));
    vec![
        DataCell::text(name),
        detail,
        DataCell::text(region),
        DataCell::new(remove, ""),
    ]
}

fn read_name(cx: &Cx, punctuation: &str) -> Option<String> {
    cx.read(
        "name",
        t!(cx, "admin-bad-name", characters = punctuation),
        |text| {
            let is_valid = text
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c));
            is_valid.then(|| text.to_lowercase())
        },
    )
}

fn users(cx: &Cx) -> PageResult {
    let mut table = table(cx, "users", "admin-users", "admin-role").when_empty("admin-no-users");
    for user in cx.current_page(wait(head_office(cx).operators(String::new(), LISTED_MAX))?.items) {
        let role = DataCell::text(t!(cx, format!("role-{}", user.role)));
        table.row(row(cx, "user", &user.name, &user.name, role, user.region));
    }
    let roles = ["viewer", "publisher", "manager", "admin"]
        .map(|it| (it.to_owned(), t!(cx, format!("role-{it}"))));
    let fields = html! {
        (field(cx, "name", "sign-in-name"))
        (field(cx, "password", "sign-in-password").kind("password").autocomplete("new-password").hint("admin-password-hint"))
        (field(cx, "role", "admin-role").select(roles.into()).hint("admin-role-hint"))
        (region_field(cx)?)
    };
    list_page(cx, &table, "admin-add-user", fields)
}

fn add_user(cx: &Cx) -> PageResult {
    let name = read_name(cx, "._-@");
    let region = read_region(cx);
    let role = cx.read("role", "form-required", |text| text.parse().ok());
    let password = cx.posted("password").unwrap_or_default().to_owned();
    if !hq::OperatorPassword::has_valid_length(&password) {
        cx.reject("password", "admin-bad-password");
    }
    if role == Some(OperatorRole::Admin) && region.is_some() {
        cx.reject("region", "admin-regional-admin");
    }

    let Some((name, role)) = name.zip(role) else {
        return users(cx);
    };
    if cx.has_errors() {
        return users(cx);
    }

    let title = t!(cx, "admin-totp-title", name = name);
    let added = wait(chain(cx).services.add_user(
        &actor(cx),
        OperatorAccount { name, role, region },
        password,
    ));
    let Some(added) = cx.attempt("name", added)? else {
        return users(cx);
    };
    let hint = html! { p { (t!(cx, "admin-totp-hint")) } (qr_code(&added.totp_uri, &title)?) };
    secret_page(cx, title, hint, &added.totp_secret, "/admin")
}

pub(crate) fn qr_code(text: &str, label: &str) -> OfficeResult<Html> {
    let code = qrcodegen::QrCode::encode_text(text, qrcodegen::QrCodeEcc::Medium)
        .map_err(OfficeError::unavailable)?;
    let modules = iproduct!(0..code.size(), 0..code.size());
    let dark = modules.filter(|&(y, x)| code.get_module(x, y));
    let path = String::from_iter(dark.map(|(y, x)| format!("M{x} {y}h1v1h-1z")));
    // Scanners need a margin of four modules.
    let view = format!("-4 -4 {0} {0}", code.size() + 8);
    Ok(html! { svg.setup-qr viewBox=(view) role="img" aria-label=(label) { path d=(path) {} } })
}

fn tokens(cx: &Cx) -> PageResult {
    let mut tokens = wait(head_office(cx).tokens(String::new(), LISTED_MAX))?.items;
    tokens.retain(|it| it.revoked_ms.is_none() && it.expires_ms > cx.site.now.unix_ms);
    tokens.sort_by_key(|it| (it.is_session, std::cmp::Reverse(it.created_ms)));
    let mut table = table(cx, "tokens", "admin-tokens", "admin-access");
    for token in cx.current_page(tokens) {
        let scopes = TOKEN_SCOPES
            .iter()
            .filter(|it| token.scopes.contains(&it.0));
        let access = DataCell::text(if token.is_session {
            t!(cx, "admin-session")
        } else {
            scopes.map(|it| t!(cx, it.1)).join(", ")
        });
        let access = access.note(&t!(cx, "admin-expires", time = cx.when(token.expires_ms)));
        table.row(row(
            cx,
            "token",
            &token.id,
            &token.name,
            access,
            token.region,
        ));
    }
    let fields = html! {
        (field(cx, "name", "admin-program"))
        fieldset {
            legend { (t!(cx, "admin-access")) }
            @for (scope, label) in TOKEN_SCOPES {
                (field(cx, &scope.to_string(), label).checkbox(scope == AccessScope::Read))
            }
        }
        (region_field(cx)?)
        (field(cx, "days", "admin-days").integer().value(90))
    };
    list_page(cx, &table, "admin-add-token", fields)
}

fn add_token(cx: &Cx) -> PageResult {
    let name = read_name(cx, "._-@");
    let region = read_region(cx);
    let scopes = TOKEN_SCOPES
        .iter()
        .map(|it| it.0)
        .filter(|it| cx.has(&it.to_string()));
    let scopes = std::collections::BTreeSet::from_iter(scopes);
    if scopes.is_empty() {
        cx.reject("read", "admin-no-scope");
    }

    let Some((name, days)) = name.zip(cx.read_integer("days", 1, 366)) else {
        return tokens(cx);
    };
    if cx.has_errors() {
        return tokens(cx);
    }

    let request = HqTokenRequest {
        name,
        scopes,
        region,
        days: days as u32,
    };
    let issued =
        wait(head_office(cx).create_token(&actor(cx), request, form::random_bytes()?, now_ms()));
    let Some(issued) = cx.attempt("name", issued)? else {
        return tokens(cx);
    };
    let hint = html! { p { (t!(cx, "admin-token-hint")) } };
    secret_page(cx, issued.token.name, hint, &issued.secret, "/admin/tokens")
}

fn alerts(cx: &Cx) -> PageResult {
    let is_webhook = cx.param("kind") == "webhook";
    let mut table =
        table(cx, "destinations", "admin-alerts", "admin-send-to").when_empty("admin-no-alerts");
    for one in cx.current_page(wait(head_office(cx).alert_destinations(None, None))?.items) {
        let target = match one.destination.channel {
            AlertChannel::Email { to, .. } => to.join(", "),
            // The path of a webhook often is a secret.
            AlertChannel::Webhook { url, .. } => {
                url.split('/').nth(2).unwrap_or_default().to_owned()
            }
        };
        let target = DataCell::text(target).note(&one.error.unwrap_or_default());
        table.row(row(
            cx,
            "alert",
            &one.name,
            &one.name,
            target,
            one.destination.region,
        ));
    }
    let security = [
        ("starttls", "STARTTLS".to_owned()),
        ("tls", "TLS".to_owned()),
        ("none", t!(cx, "admin-unencrypted")),
    ];
    let fields = html! {
        .tabs {
            (cx.view_tab(("kind", ""), "admin-email", None, !is_webhook))
            (cx.view_tab(("kind", "webhook"), "Webhook".to_owned(), None, is_webhook))
        }
        .cols { (field(cx, "name", "admin-name")) (region_field(cx)?) }
        @if is_webhook { (field(cx, "to", "URL".to_owned())) } @else {
            (field(cx, "to", "admin-send-to").hint("admin-send-to-hint"))
            (field(cx, "from", "admin-from").kind("email"))
            .cols { (field(cx, "server", "admin-server")) (field(cx, "port", "admin-port").integer().value(587)) }
            (field(cx, "security", "admin-security").select(security.map(|it| (it.0.to_owned(), it.1)).into()))
            .cols {
                (field(cx, "user", "sign-in-name"))
                (field(cx, "password", "sign-in-password").kind("password").autocomplete("new-password"))
            }
        }
    };
    list_page(cx, &table, "admin-add-alert", fields)
}

fn read_channel(cx: &Cx) -> Option<AlertChannel> {
    if cx.param("kind") == "webhook" {
        return Some(AlertChannel::Webhook {
            url: cx.read_text("to", TEXT_CHARS_MAX)?,
            feeds: Vec::new(),
        });
    }
    let address = |text: &str| catalog::is_email(text.trim()).then(|| text.trim().to_owned());
    let to = cx.read("to", "admin-bad-email", |text| {
        text.split(',').map(address).collect()
    });
    let from = cx.read("from", "admin-bad-email", address);
    let server = cx.read_text("server", TEXT_CHARS_MAX);
    let port = cx.read_integer("port", 1, u16::MAX.into());
    let security = match cx.param("security") {
        "tls" => MailSecurity::Tls,
        "none" => MailSecurity::None,
        _ => MailSecurity::Starttls,
    };
    let server = MailServer {
        server: server?,
        port: port? as u16,
        security,
        from: from?,
        user: cx.param("user").to_owned(),
    };
    Some(AlertChannel::Email { server, to: to? })
}

fn add_destination(cx: &Cx) -> PageResult {
    let region = read_region(cx);
    let Some((name, channel)) = read_name(cx, "-").zip(read_channel(cx)) else {
        return alerts(cx);
    };
    if cx.has_errors() {
        return alerts(cx);
    }

    let password = cx
        .posted("password")
        .filter(|it| !it.is_empty())
        .map(str::to_owned);
    let saved = wait(chain(cx).services.save_destination(
        &actor(cx),
        &name,
        AlertDestination { channel, region },
        password,
    ));
    match cx.attempt(if cx.has("server") { "server" } else { "to" }, saved)? {
        None => alerts(cx),
        Some(None) => cx.done(&cx.link("/admin/alerts"), "admin-alert-saved"),
        Some(Some(secret)) => secret_page(
            cx,
            name,
            html! { p { (t!(cx, "admin-webhook-hint")) } },
            &secret,
            "/admin/alerts",
        ),
    }
}

fn list_url(cx: &Cx) -> String {
    cx.link(match cx.param("kind") {
        "token" => "/admin/tokens",
        "alert" => "/admin/alerts",
        _ => "/admin",
    })
}

fn confirm_removal(cx: &Cx) -> PageResult {
    let mut name = cx.param("id").to_owned();
    if cx.param("kind") == "token" {
        let mut tokens = wait(head_office(cx).tokens(String::new(), LISTED_MAX))?
            .items
            .into_iter();
        name = tokens
            .find(|it| it.id == name)
            .ok_or(OfficeError::NotFound)?
            .name;
    }
    let fields = html! { p { (t!(cx, "admin-remove-warning")) } (form::buttons(cx, "admin-remove", &list_url(cx))) };
    cx.form_page(t!(cx, "admin-remove-title", name = name), fields)
}

fn remove(cx: &Cx) -> PageResult {
    let hq = head_office(cx);
    let actor = actor(cx);
    let id = cx.param("id").to_owned();
    match cx.param("kind") {
        "user" => wait(hq.remove_operator(&actor, id, now_ms())),
        "token" => wait(hq.revoke_token(&actor, id, now_ms())),
        "alert" => wait(hq.remove_alert_destination(&actor, &id, now_ms())),
        _ => Err(OfficeError::NotFound),
    }?;
    cx.done(&list_url(cx), "admin-removed")
}

fn limit_text(cx: &Cx) -> OfficeResult<String> {
    let limit = wait(head_office(cx).approval_limit())?;
    Ok(limit.map(|it| it.to_string()).unwrap_or_default())
}

fn approvals(cx: &Cx) -> PageResult {
    let limit = field(cx, "limit", "admin-limit")
        .integer()
        .hint("admin-limit-hint")
        .value(limit_text(cx)?);
    page(cx, html! { .card { (post_form(cx, limit, "form-save")) } })
}

fn set_limit(cx: &Cx) -> PageResult {
    let limit = cx.if_given("limit", |cx, name| {
        cx.read_integer(name, 1, hq::PUBLICATION_RECORDS_MAX as i64)
    });
    if cx.has_errors() {
        return approvals(cx);
    }
    let undo = cx.link_with(&cx.path, "limit", &limit_text(cx)?);
    wait(head_office(cx).set_approval_limit(actor(cx), limit.map(i64::unsigned_abs), now_ms()))?;
    cx.done_with_undo(&cx.link(&cx.path), "admin-saved", &undo)
}

fn audit_log(cx: &Cx) -> PageResult {
    let (offset, limit) = cx.paging();
    let last = wait(head_office(cx).audit_length())?.saturating_sub(offset as u64);
    let after = last.saturating_sub(limit as u64);
    let mut table = DataTable::new(cx, "audit", "admin-audit")
        .paged()
        .column("admin-time")
        .column("admin-user")
        .column("admin-action");
    let records = wait(head_office(cx).audit_log(after, (last - after) as usize))?.items;
    for mut record in records.into_iter().rev() {
        if let Some(Ok(number)) = record.detail.strip_prefix("publication ").map(str::parse) {
            let hq = head_office(cx);
            let headline = wait(hq.publication_headline(number))?;
            let title = crate::publishing::title(
                cx,
                headline.as_ref(),
                wait(hq.publication(number))?.records,
            );
            record.detail = format!("{}: {title}", record.detail);
        }

        let action = DataCell::new(
            html! { (record.action) },
            format!("{}: {}", record.action, record.detail),
        );
        table.row([
            DataCell::time(cx, record.at_ms),
            DataCell::text(record.actor),
            action.note(&record.detail),
        ]);
    }
    page(cx, html! { .card.audit-log { (table) } })
}

fn reports(cx: &Cx) -> PageResult {
    let hint = html! { p { (t!(cx, "admin-rebuild-hint", scope = cx.site_name())) } };
    page(
        cx,
        html! { .card { (post_form(cx, hint, "admin-rebuild")) } },
    )
}

fn rebuild_reports(cx: &Cx) -> PageResult {
    wait(head_office(cx).rebuild_reports(cx.site.scope.clone()))?;
    cx.done(&cx.own_url(), "admin-rebuilding")
}
