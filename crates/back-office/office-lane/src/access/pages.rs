//! The landing page, pairing, the list of paired devices, and "Trust this store".

use api::ApprovalStop;
use lane::{AccessCall, AccessReply, OFFICE_SESSION_MS};
use maud::{Html, html};
use office::table::{DataCell, DataTable};
use office::widgets::Tint;
use office::{
    Cx, Icon, KIOSK_COOKIE, OfficeError, OfficeResult, PageReply, PageResult, PageRoute, Permit, t,
};

use super::listeners::STORE_PORT;
use super::{StoreCertificates, explain};
use crate::lane_office;

const SESSION_SECONDS: u64 = OFFICE_SESSION_MS / 1000;
const PAIRING_COOKIE_SECONDS: u64 = 300;

pub(crate) fn routes() -> Vec<PageRoute> {
    use Permit::{Public, View};

    vec![
        PageRoute::get("/connect", Public, landing),
        PageRoute::get("/connect/test", Public, test_name),
        PageRoute::get("/sign-in", Public, sign_in),
        PageRoute::post("/sign-out", View, sign_out),
        PageRoute::post("/kiosk/activity", View, kiosk_activity),
        PageRoute::get("/devices", View, devices),
        PageRoute::post("/devices/revoke", View, revoke),
        PageRoute::get("/devices/authority.crt", View, authority),
    ]
}

fn ask(cx: &Cx, call: AccessCall) -> OfficeResult<AccessReply> {
    super::ask(cx.host_as(), call)
}

fn certificates(cx: &Cx) -> OfficeResult<StoreCertificates> {
    let held = lane_office(cx).certificates.lock().clone();
    held.ok_or(OfficeError::NotFound)
}

fn steps(cx: &Cx, ids: &[&str]) -> Html {
    html! { @for id in ids { li { (t!(cx, id)) } } }
}

/// Explains the certificate warning. A script changes the link to the store's name if that name resolves.
fn landing(cx: &Cx) -> PageResult {
    let name = format!("{}:{STORE_PORT}", certificates(cx)?.name);
    let address = cx.header("host").unwrap_or_default();
    let body = html! {
        p { (t!(cx, "access-landing")) }
        (cx.notice(Tint::Warn, "access-warning"))
        ul.steps { (steps(cx, &["access-warning-safari", "access-warning-chrome"])) }
        a.btn.go href={ "https://" (address) "/" } data-store-name=(name) { (t!(cx, "form-continue")) }
    };
    let policy = format!(
        "default-src 'self'; connect-src http://{name}; base-uri 'none'; frame-ancestors 'none'"
    );
    let page = cx.plain_page(&cx.site.name, body)?;
    Ok(page.with_header("content-security-policy", policy))
}

fn test_name(_: &Cx) -> PageResult {
    Ok(PageReply::empty().with_header("access-control-allow-origin", "*"))
}

/// Names a device with fixed words, because the register shows them and the browser is a stranger.
fn device_name(user_agent: &str) -> String {
    let systems = [
        ("iPhone", "iPhone"),
        ("iPad", "iPad"),
        ("Android", "Android"),
        ("CrOS", "Chromebook"),
        ("Windows", "Windows"),
        ("Mac", "Mac"),
        ("Linux", "Linux"),
    ];
    let browsers = [
        ("Edg", "Edge"),
        ("Firefox", "Firefox"),
        ("FxiOS", "Firefox"),
        ("CriOS", "Chrome"),
        ("Chrome", "Chrome"),
        ("Safari", "Safari"),
    ];
    let find = |all: &[(&str, &'static str)]| {
        let found = all.iter().find(|(mark, _)| user_agent.contains(mark));
        found.map_or("?", |(_, name)| *name)
    };
    format!("{}, {}", find(&systems), find(&browsers))
}

/// Returns the name of the cookie that identifies a pairing. With the prefix, plain HTTP cannot plant it.
fn pairing_cookie(cx: &Cx) -> String {
    let prefix = if cx.client.is_tls { "__Host-" } else { "" };
    format!("{prefix}{}-pairing", cx.cookie_name())
}

fn enter(cx: &Cx, token: &str, is_kiosk: bool) -> PageResult {
    let mut reply = cx.redirect(&cx.back("/"))?;
    if is_kiosk {
        reply = cx.set_cookie(reply, KIOSK_COOKIE, "1", SESSION_SECONDS);
    }
    Ok(cx.set_cookie(reply, &cx.cookie_name(), token, SESSION_SECONDS))
}

fn sign_in(cx: &Cx) -> PageResult {
    if cx.has("link")
        && cx.client.address.is_loopback()
        && let AccessReply::SignedIn { token, is_kiosk } =
            ask(cx, AccessCall::RedeemLink(cx.param("link").to_owned()))?
    {
        return enter(cx, &token, is_kiosk);
    }
    if cx.may(Permit::View) {
        return cx.redirect(&cx.back("/"));
    }
    let cookie = pairing_cookie(cx);
    let random = format!(
        "{:032x}",
        u128::from_be_bytes(office::form::random_bytes()?)
    );
    let secret = cx
        .cookie(&cookie)
        .filter(|it| it.len() == random.len())
        .unwrap_or(&random);
    let call = AccessCall::Pair {
        secret: secret.to_owned(),
        device: device_name(cx.header("user-agent").unwrap_or_default()),
        address: cx.client.address.to_string(),
    };
    let reply = match ask(cx, call)? {
        AccessReply::Stopped(ApprovalStop::Waiting { code, .. }) => {
            return Ok(cx.set_cookie(
                show_code(cx, &code)?,
                &cookie,
                secret,
                PAIRING_COOKIE_SECONDS,
            ));
        }
        AccessReply::Stopped(stop) => show_failure(cx, stop)?,
        AccessReply::SignedIn { token, .. } => enter(cx, &token, false)?,
        _ => return Err(OfficeError::Forbidden),
    };
    Ok(cx.set_cookie(reply, &cookie, "", 0))
}

fn show_code(cx: &Cx, code: &str) -> PageResult {
    if cx.is_htmx() && cx.param("shown") == code {
        return Ok(PageReply::empty().with_status(204));
    }
    let poll = cx.url("/sign-in", &[("back", cx.param("back")), ("shown", code)]);
    let body = html! {
        p.code #pairing-code hx-get=(poll) hx-trigger="every 1s" hx-sync="this:drop" hx-target="#pairing" { (code) }
        ol.steps { (steps(cx, &["access-step-register", "access-step-open", "access-step-code"])) }
        small { (t!(cx, "access-no-pin")) }
        noscript { a.btn href=(poll) { (t!(cx, "form-continue")) } }
    };
    pairing_page(cx, body)
}

fn show_failure(cx: &Cx, stop: ApprovalStop) -> PageResult {
    let status = if matches!(stop, ApprovalStop::TooMany) {
        429
    } else {
        200
    };
    let reason = match explain(cx, stop) {
        OfficeError::Invalid(reason) => reason,
        other => return Err(other),
    };
    let body = html! {
        (cx.notice(Tint::Warn, &reason))
        a.btn.go href=(cx.link_with("/sign-in", "back", cx.param("back"))) { (t!(cx, "access-new-code")) }
    };
    Ok(pairing_page(cx, body)?.with_status(status))
}

fn pairing_page(cx: &Cx, body: Html) -> PageResult {
    if cx.is_htmx() {
        return Ok(PageReply::html(body));
    }
    let title = t!(cx, "access-sign-in", store = cx.site_name());
    cx.plain_page(
        &title,
        html! { #pairing .stack aria-live="polite" { (body) } },
    )
}

fn sign_out(cx: &Cx) -> PageResult {
    let token = cx.viewer.token.clone();
    ask(cx, AccessCall::SignOut { token })?;
    Ok(cx.set_cookie(cx.redirect("/sign-in")?, &cx.cookie_name(), "", 0))
}

fn kiosk_activity(cx: &Cx) -> PageResult {
    let token = cx.viewer.token.clone();
    ask(cx, AccessCall::KioskActivity { token })?;
    Ok(PageReply::empty().with_status(204))
}

fn devices(cx: &Cx) -> PageResult {
    let token = cx.viewer.token.clone();
    let AccessReply::Devices(devices, status) = ask(cx, AccessCall::Devices { token })? else {
        return Err(OfficeError::Forbidden);
    };
    let mut table = DataTable::new(cx, "devices", "nav-devices")
        .column("access-device")
        .column("access-employee")
        .optional_column("access-paired")
        .optional_column("access-expires")
        .numeric("access-action")
        .when_empty("access-no-devices")
        .paged();
    for device in cx.current_page(devices) {
        let session = &device.session;
        let note = device.is_current.then(|| t!(cx, "access-this-device"));
        let revoke = cx.link_to("/devices/revoke", &session.id.to_string());
        table.row([
            DataCell::text(&session.device).note(&note.unwrap_or_default()),
            DataCell::text(&device.employee_name),
            DataCell::time(cx, session.expires_ms.saturating_sub(OFFICE_SESSION_MS)),
            DataCell::time(cx, session.expires_ms),
            DataCell::new(cx.action_button(&revoke, "nav-sign-out"), ""),
        ]);
    }
    let state = if status.has_phone_access {
        cx.tag(Tint::Good, "access-on")
    } else {
        cx.tag(Tint::Plain, "access-off")
    };
    let name = match certificates(cx) {
        Ok(all) if status.has_phone_access => Some(format!("https://{}:{STORE_PORT}", all.name)),
        _ => None,
    };
    let access = html! { .pad.stack {
        p { (t!(cx, "access-how")) }
        @if let Some(name) = &name { p { (t!(cx, "access-bookmark")) " " b { (name) } } }
    } };
    let body = html! {
        .card { (table) }
        (cx.card_with_aside("access-phones", state, access))
        @if name.is_some() { (trust_card(cx)) }
    };
    cx.page("nav-devices", body)
}

fn trust_card(cx: &Cx) -> Html {
    let body = html! { .pad.stack {
        p { (t!(cx, "access-trust-text")) }
        .row { (cx.button("/devices/authority.crt", Icon::ShieldCheck, "access-trust-download")) }
        ul.steps { (steps(cx, &["access-trust-ios", "access-trust-android", "access-trust-laptop"])) }
    } };
    cx.card("access-trust", body)
}

fn revoke(cx: &Cx) -> PageResult {
    let session = cx.parse_param("id")?;
    let token = cx.viewer.token.clone();
    ask(cx, AccessCall::Revoke { token, session })?;
    cx.done("/devices", "access-revoked")
}

fn authority(cx: &Cx) -> PageResult {
    Ok(PageReply::bytes(
        "application/x-x509-ca-cert",
        certificates(cx)?.authority,
    ))
}
