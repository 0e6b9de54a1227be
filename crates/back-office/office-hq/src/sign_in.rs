//! Signs operators in and out. A browser's session is the same kind of token that `lanemesh hq login` gets.

use hq::{ADMIN_SESSION_NAME, AccessScope, HqToken};
use maud::html;
use office::form::{self, field};
use office::{Cx, OfficeError, OfficeResult, PageResult, PageRoute, Permit, Viewer, t};

use crate::{ChainOffice, actor, chain, head_office, now_ms, wait};

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::form("/sign-in", Permit::Public, page, sign_in),
        PageRoute::get("/sign-in/link", Permit::Public, follow_link),
        PageRoute::post("/sign-out", Permit::View, sign_out),
    ]
}

fn session(office: &ChainOffice, secret: &str) -> OfficeResult<Option<HqToken>> {
    let token = wait(office.hq.find_token(secret, now_ms()))?;
    Ok(token.filter(|token| token.is_session))
}

pub(crate) fn authenticate(office: &ChainOffice, secret: &str) -> OfficeResult<Option<Viewer>> {
    Ok(session(office, secret)?.map(|token| Viewer {
        actor: token.actor(),
        name: token.name,
        role: match token.scopes.last() {
            Some(AccessScope::Admin) => "admin",
            Some(AccessScope::Stores) => "manager",
            Some(AccessScope::Publish) => "publisher",
            _ => "viewer",
        },
        token: secret.to_owned(),
    }))
}

fn page(cx: &Cx) -> PageResult {
    let fields = html! {
        (field(cx, "name", "sign-in-name").autocomplete("username").autofocus())
        (field(cx, "password", "sign-in-password").kind("password").autocomplete("current-password"))
        (field(cx, "code", "sign-in-code").integer().autocomplete("one-time-code").hint("sign-in-code-hint"))
        (form::buttons(cx, "sign-in-button", ""))
    };
    let body = html! {
        (form::post(&cx.link_with("/sign-in", "back", cx.param("back")), fields))
        small { (t!(cx, "sign-in-first")) " " code { "lanemesh hq link" } }
    };
    cx.plain_page(&t!(cx, "sign-in-title"), body)
}

fn enter(cx: &Cx, secret: &str, token: &HqToken) -> PageResult {
    let seconds = token.expires_ms.saturating_sub(now_ms()) / 1000;
    Ok(cx.set_cookie(
        cx.redirect(&cx.back("/"))?,
        &cx.cookie_name(),
        secret,
        seconds,
    ))
}

fn sign_in(cx: &Cx) -> PageResult {
    let name = cx.param("name").to_lowercase();
    let code = cx.param("code").to_owned();
    let password = cx.posted("password").unwrap_or_default().to_owned();
    match wait(chain(cx).services.sign_in(name, password, code)) {
        Ok(issued) => enter(cx, &issued.secret, &issued.token),
        Err(OfficeError::Forbidden) => {
            cx.reject("", "sign-in-refused");
            page(cx)
        }
        Err(error) => Err(error),
    }
}

/// Accepts a link from `lanemesh hq link`, but only on head office's own machine.
fn follow_link(cx: &Cx) -> PageResult {
    let secret = cx.param("token");
    if let Some(token) = session(chain(cx), secret)?
        && token.name == ADMIN_SESSION_NAME
        && cx.client.address.is_loopback()
    {
        return enter(cx, secret, &token);
    }

    cx.reject("", "sign-in-bad-link");
    page(cx)
}

fn sign_out(cx: &Cx) -> PageResult {
    if let Some(token) = session(chain(cx), &cx.viewer.token)? {
        wait(head_office(cx).revoke_token(&actor(cx), token.id, now_ms()))?;
    }
    Ok(cx.set_cookie(cx.redirect("/sign-in")?, &cx.cookie_name(), "", 0))
}
