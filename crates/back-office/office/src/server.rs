//! Turns HTTP requests into calls of pages, after the checks that every page needs.
//!
//! - The `Host` header must name this server, which defeats DNS rebinding.
//! - A `POST` must carry this server's own `Origin`, which defeats cross-site request forgery.
//! - The content security policy allows no inline script, and nothing from another origin.
//! - Only a user who may use a route can send it a large body.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use admin::Actor;
use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::Response;
use i18n::{Language, Locale};
use tokio::sync::Semaphore;

use crate::cx::{cookie, find, header};
use crate::{
    Access, ClientInfo, Cx, OfficeError, OfficeHost, OfficeResult, PageReply, PageResult, Permit,
    UploadedFile, Viewer, assets, layout, pages, t,
};

/// The number of pages that are rendered at once. Requests without a session have their own, smaller limit,
/// so that they cannot crowd out signed-in users.
const RENDERS_MAX: usize = 8;
const ANONYMOUS_RENDERS_MAX: usize = 4;
/// The number of sessions that are checked at once. That is quick, and the only step that all requests share.
const SESSION_CHECKS_MAX: usize = 4;
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);
const BODY_TIMEOUT: Duration = Duration::from_secs(120);
const PUBLIC_BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// The largest body from a user who may edit, which is enough for a large catalog.
const EDITOR_BODY_BYTES_MAX: usize = 32 << 20;
const BODY_BYTES_MAX: usize = 1 << 20;
const PUBLIC_BODY_BYTES_MAX: usize = 16 << 10;
const FIELDS_MAX: usize = 20_000;

/// The ports that go with a store's name. They are the same on every lane, so that the name can move.
///
/// Chromium keeps a name's address for a minute whatever its lifetime, but separately for each port. Cookies
/// and accepted certificates hold for all ports, so a page whose lane has stopped continues at the next one.
pub const STORE_PORTS: [u16; 4] = [8643, 8644, 8645, 8646];

pub(crate) type Page = fn(&Cx) -> PageResult;

/// A page with its method, its path and the access that it requires.
#[derive(Clone, Copy)]
pub struct PageRoute {
    pub is_post: bool,
    pub path: &'static str,
    pub access: Access,
    page: Page,
    /// The handler of the POST route that [`all_routes`] adds for this path.
    save: Option<Page>,
}

impl PageRoute {
    pub fn get(path: &'static str, access: impl Into<Access>, page: Page) -> PageRoute {
        PageRoute {
            is_post: false,
            path,
            access: access.into(),
            page,
            save: None,
        }
    }

    /// A page whose form posts to the same path, with the same access.
    pub fn form(path: &'static str, access: impl Into<Access>, page: Page, save: Page) -> Self {
        PageRoute {
            save: Some(save),
            ..PageRoute::get(path, access, page)
        }
    }

    pub fn post(path: &'static str, access: impl Into<Access>, page: Page) -> PageRoute {
        PageRoute {
            is_post: true,
            ..PageRoute::get(path, access, page)
        }
    }
}

/// An optional request extension. It is called with the user's name as soon as the request's session is verified.
#[derive(Clone)]
pub struct OnSession(pub Arc<dyn Fn(&str) + Send + Sync>);

struct Server {
    host: Arc<dyn OfficeHost>,
    /// The last route that matches a request serves it.
    routes: Vec<PageRoute>,
    session_checks: Arc<Semaphore>,
    renders: Arc<Semaphore>,
    anonymous_renders: Arc<Semaphore>,
}

/// Returns the shared pages, followed by a host's own.
pub fn all_routes(own: Vec<PageRoute>) -> Vec<PageRoute> {
    let mut all = Vec::new();
    for route in [pages::routes(), layout::routes(), own].concat() {
        all.push(route);
        all.extend(
            route
                .save
                .map(|save| PageRoute::post(route.path, route.access, save)),
        );
    }
    all
}

/// Returns a router whose fallback serves all of a host's pages.
pub fn router(host: Arc<dyn OfficeHost>) -> axum::Router {
    let server = Server {
        routes: all_routes(host.routes()),
        host,
        session_checks: Arc::new(Semaphore::new(SESSION_CHECKS_MAX)),
        renders: Arc::new(Semaphore::new(RENDERS_MAX)),
        anonymous_renders: Arc::new(Semaphore::new(ANONYMOUS_RENDERS_MAX)),
    };
    axum::Router::new()
        .fallback(handle)
        .with_state(Arc::new(server))
}

async fn handle(State(server): State<Arc<Server>>, request: Request) -> Response {
    let language = preferred_language(request.headers()).unwrap_or_default();
    let is_htmx = request.headers().contains_key("hx-request");
    let own = store_origins(request.headers()).join(" ");
    let policy = format!(
        "default-src 'self'; connect-src 'self' {own}; img-src 'self' data: blob:; object-src 'none'; \
         base-uri 'none'; form-action 'self' {own}; frame-ancestors 'none'"
    );

    let reply = server.answer(request).await;
    let reply = reply.unwrap_or_else(|error| layout::bare_error(language, is_htmx, &error));

    let mut response = Response::new(Body::from(reply.body));
    *response.status_mut() = StatusCode::from_u16(reply.status).unwrap_or_default();
    let headers = response.headers_mut();
    for (name, value) in reply.headers {
        if let Ok(value) = HeaderValue::try_from(value) {
            headers.append(name, value);
        }
    }

    let defaults = [
        ("x-content-type-options", "nosniff"),
        ("referrer-policy", "same-origin"),
        ("cross-origin-resource-policy", "same-origin"),
        ("cache-control", "no-store"),
        ("content-security-policy", policy.as_str()),
    ];
    for (name, value) in defaults {
        if let Ok(value) = HeaderValue::from_str(value) {
            headers.entry(name).or_insert(value);
        }
    }
    response
}

impl Server {
    async fn answer(&self, request: Request) -> PageResult {
        let (parts, body) = request.into_parts();
        if let Some(reply) = assets::find(parts.uri.path()) {
            return Ok(reply);
        }

        let host = self.host.clone();
        let admit = move || match refusal(&parts, &|name| host.has_name(name)) {
            Some((status, text)) => {
                Ok(Err(PageReply::bytes("text/plain", text).with_status(status)))
            }
            None if parts.uri.path() == "/ping" => Ok(Err(
                PageReply::empty().with_header("cross-origin-resource-policy", "same-site")
            )),
            None => Ok(Ok((authenticate(host.as_ref(), &parts)?, parts))),
        };
        let (viewer, parts) = match run_blocking(&self.session_checks, admit).await? {
            Ok(admitted) => admitted,
            Err(reply) => return Ok(reply),
        };

        // Requests without a session have their own limit, so they cannot delay the others.
        let limit = if viewer.is_some() {
            &self.renders
        } else {
            &self.anonymous_renders
        };
        let host = self.host.clone();
        let mut cx = run_blocking(limit, move || context(host, viewer, parts)).await?;

        let route = self
            .routes
            .iter()
            .copied()
            .rfind(|it| it.is_post == cx.is_post && it.path == cx.path);
        // The body is read only for a user who may post it.
        if cx.is_post && route.is_some_and(|route| cx.may(route.access)) {
            read_form(&mut cx, body).await?;
        }

        let host = self.host.clone();
        let render = move || {
            check_session(host.as_ref(), &cx)?;
            dispatch(&cx, route).or_else(|error| layout::error_page(&cx, &error))
        };
        run_blocking(limit, render).await
    }
}

async fn run_blocking<T: Send + 'static>(
    limit: &Arc<Semaphore>,
    work: impl FnOnce() -> OfficeResult<T> + Send + 'static,
) -> OfficeResult<T> {
    let turn = tokio::time::timeout(QUEUE_TIMEOUT, limit.clone().acquire_owned()).await;
    let turn = turn.map_err(OfficeError::unavailable)?;
    // The work holds the permit, because it continues even if the client disconnects.
    let task = tokio::task::spawn_blocking(move || (ledger::contain_panic(work), turn).0);
    // A bug in a page fails that request, instead of restarting head office.
    let result = task.await.map_err(OfficeError::unavailable)?;
    result.ok_or_else(|| OfficeError::unavailable("the page panicked"))?
}

/// Returns the origins of all [`STORE_PORTS`] if a request is for one of them, and otherwise none.
fn store_origins(headers: &HeaderMap) -> Vec<String> {
    let authority = header(headers, "host").and_then(|it| it.rsplit_once(".local:"));
    match authority {
        Some((name, port)) if port.parse().is_ok_and(|port| STORE_PORTS.contains(&port)) => {
            STORE_PORTS
                .map(|port| format!("https://{name}.local:{port}"))
                .into()
        }
        _ => Vec::new(),
    }
}

/// Returns the status and the reason if a request must not reach any page.
fn refusal(parts: &Parts, has_name: &dyn Fn(&str) -> bool) -> Option<(u16, &'static str)> {
    let authority = header(&parts.headers, "host").unwrap_or_default();
    let is_known = authority.parse::<Authority>().is_ok_and(|authority| {
        let name = authority.host().trim_matches(['[', ']']).to_lowercase();
        name == "localhost" || name.parse::<IpAddr>().is_ok() || has_name(&name)
    });
    if !is_known {
        return Some((
            421,
            "This server does not answer to that name. Use its own name or address.",
        ));
    }
    if [Method::GET, Method::HEAD].contains(&parts.method) {
        return None;
    }
    if parts.method != Method::POST {
        return Some((405, "Pages accept only GET and POST."));
    }

    let origin = header(&parts.headers, "origin").unwrap_or_default();
    if store_origins(&parts.headers).contains(&origin.to_owned()) {
        return None;
    }

    let is_same_origin = origin
        .split_once("://")
        .is_some_and(|(_, origin)| origin == authority)
        && header(&parts.headers, "sec-fetch-site")
            .is_none_or(|it| ["same-origin", "none"].contains(&it));
    (!is_same_origin).then_some((
        403,
        "This form came from another site. Nothing was changed.",
    ))
}

fn authenticate(host: &dyn OfficeHost, parts: &Parts) -> OfficeResult<Option<Viewer>> {
    let Some(token) = cookie(&parts.headers, &host.cookie_name()) else {
        return Ok(None);
    };

    let viewer = host.authenticate(token)?;
    if let (Some(viewer), Some(OnSession(notify))) = (&viewer, parts.extensions.get::<OnSession>())
    {
        notify(&viewer.actor.name);
    }
    Ok(viewer)
}

/// Refuses a form whose session has ended or changed since its headers arrived. Its sender can delay the body at will.
fn check_session(host: &dyn OfficeHost, cx: &Cx) -> OfficeResult<()> {
    let token = cookie(&cx.headers, &host.cookie_name());
    let Some(token) = token.filter(|_| cx.is_post && cx.viewer.actor != Actor::default()) else {
        return Ok(());
    };

    match host.authenticate(token)? {
        Some(viewer) if viewer.actor == cx.viewer.actor => Ok(()),
        _ => Err(OfficeError::Forbidden),
    }
}

fn context(host: Arc<dyn OfficeHost>, viewer: Option<Viewer>, parts: Parts) -> OfficeResult<Cx> {
    let query = parse_pairs(parts.uri.query().unwrap_or_default().as_bytes());
    let scope = find(&query, "scope").filter(|scope| viewer.is_some() && !scope.is_empty());
    let site = host.site(viewer.as_ref(), scope)?;
    let language = preferred_language(&parts.headers).unwrap_or(site.settings.language);

    let unknown = ClientInfo {
        address: Ipv4Addr::UNSPECIFIED.into(),
        is_tls: false,
    };
    Ok(Cx {
        host: crate::host::GuardedHost::new(host),
        viewer: viewer.unwrap_or_default(),
        locale: Locale::new(language, site.settings.country),
        site,
        client: parts.extensions.get().copied().unwrap_or(unknown),
        path: parts.uri.path().to_owned(),
        is_post: parts.method == Method::POST,
        query,
        fields: Vec::new(),
        files: Vec::new(),
        headers: parts.headers,
        errors: Default::default(),
        export: Default::default(),
        loaded: Default::default(),
    })
}

/// Returns the language that the user chose, or else the browser's first supported language.
fn preferred_language(headers: &HeaderMap) -> Option<Language> {
    let accepted = header(headers, "accept-language").unwrap_or_default();
    let chosen = cookie(headers, layout::LANGUAGE_COOKIE);
    chosen
        .into_iter()
        .chain(accepted.split(','))
        .find_map(|tag| {
            let code = tag.trim().split(['-', ';']).next()?;
            Language::ALL.into_iter().find(|it| it.code() == code)
        })
}

fn parse_pairs(encoded: &[u8]) -> Vec<(String, String)> {
    let pairs = form_urlencoded::parse(encoded).into_owned();
    pairs.take(FIELDS_MAX + 1).collect()
}

async fn read_form(cx: &mut Cx, body: Body) -> OfficeResult<()> {
    debug_assert!(cx.is_post && cx.fields.is_empty(), "a body is read once");

    let (bytes_max, timeout) = if cx.may(Permit::Catalog) {
        (EDITOR_BODY_BYTES_MAX, BODY_TIMEOUT)
    } else if cx.may(Permit::View) {
        (BODY_BYTES_MAX, BODY_TIMEOUT)
    } else {
        (PUBLIC_BODY_BYTES_MAX, PUBLIC_BODY_TIMEOUT)
    };
    let too_large = OfficeError::Invalid(t!(cx, "error-too-large", count = bytes_max >> 10));
    let bytes = tokio::time::timeout(timeout, axum::body::to_bytes(body, bytes_max)).await;
    let Ok(bytes) = bytes.map_err(OfficeError::unavailable)? else {
        return Err(too_large);
    };
    match multer::parse_boundary(cx.header("content-type").unwrap_or_default()) {
        Ok(boundary) => read_multipart(cx, bytes, boundary)
            .await
            .map_err(OfficeError::invalid)?,
        Err(_) => cx.fields = parse_pairs(&bytes),
    }
    if cx.fields.len() > FIELDS_MAX {
        return Err(too_large);
    }
    Ok(())
}

async fn read_multipart(cx: &mut Cx, bytes: Bytes, boundary: String) -> multer::Result<()> {
    let stream = futures::stream::iter([Ok::<_, !>(bytes)]);
    let mut parts = multer::Multipart::new(stream, boundary);
    while let Some(part) = parts.next_field().await? {
        let field = part.name().unwrap_or_default().to_owned();
        match part.file_name().map(str::to_owned) {
            // Browsers send a file without a name if none was chosen.
            Some(name) if name.is_empty() => {}
            Some(name) => {
                let bytes = part.bytes().await?.into();
                cx.files.push(UploadedFile { field, name, bytes });
            }
            None => cx.fields.push((field, part.text().await?)),
        }
    }
    Ok(())
}

fn dispatch(cx: &Cx, route: Option<PageRoute>) -> PageResult {
    let route = route.ok_or(OfficeError::NotFound)?;
    // The body of a user who may not use the route was never read.
    debug_assert!(cx.may(route.access) || cx.fields.is_empty());

    if cx.may(route.access) {
        let reply = (route.page)(cx)?;
        cx.export.take().unwrap_or(Ok(reply))
    } else if !cx.may(Permit::View) {
        let back = if cx.is_post || cx.path == "/" {
            String::new()
        } else {
            cx.own_url()
        };
        cx.redirect(&cx.url("/sign-in", &[("back", &back), ("scope", "")]))
    } else if cx.path == "/" {
        // A clerk may not see sales, and starts with the scanner instead.
        cx.redirect(&cx.link("/scan"))
    } else {
        Err(OfficeError::Forbidden)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn foreign_names_and_origins_are_refused() {
        for (method, host, origin, expected) in [
            ("GET", "store.local:8443", "", None),
            ("GET", "[::1]:80", "", None),
            ("GET", "evil.test", "", Some(421)),
            ("GET", "127.0.0.1.evil.test", "", Some(421)),
            ("GET", "", "", Some(421)),
            ("POST", "localhost:1", "http://localhost:1", None),
            ("POST", "localhost:1", "http://localhost:2", Some(403)),
            ("POST", "localhost:1", "null", Some(403)),
            ("POST", "localhost:1", "", Some(403)),
            ("POST", "store.local:8644", "https://store.local:8643", None),
            (
                "POST",
                "store.local:8644",
                "http://store.local:8643",
                Some(403),
            ),
            (
                "POST",
                "store.local:8644",
                "https://store.local:8000",
                Some(403),
            ),
            (
                "POST",
                "store.local:8644",
                "https://other.local:8643",
                Some(403),
            ),
            ("PUT", "localhost:1", "http://localhost:1", Some(405)),
        ] {
            let request = Request::builder().method(method).header("host", host);
            let (parts, ()) = request
                .header("origin", origin)
                .body(())
                .unwrap()
                .into_parts();
            let status = refusal(&parts, &|name| name == "store.local").map(|it| it.0);
            assert_eq!(status, expected, "{method} {host} {origin}");
        }
    }
}
