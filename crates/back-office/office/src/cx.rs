//! The context of one request: its user, its input, and the links and redirects that follow from it.

use std::any::Any;
use std::cell::RefCell;
use std::net::IpAddr;

use admin::{Access, Reach};
use axum::http::HeaderMap;
use i18n::Locale;
use model::BusinessDay;
use reports::{ReportDb, ReportError, ReportFilter, ReportScope};

use crate::{Label, OfficeError, OfficeResult, PageReply, PageResult, SavedChange, Site, Viewer};

/// The cookie that carries a confirmation across a redirect.
pub(crate) const TOAST_COOKIE: &str = "lanemesh-toast";
/// This keeps the encoded cookie below the browsers' limit of 4 kB.
const TOAST_CHARS_MAX: usize = 300;

/// The connection that a request arrived on. The listener adds it to the request's extensions.
#[derive(Clone, Copy, Debug)]
pub struct ClientInfo {
    pub address: IpAddr,
    pub is_tls: bool,
}

/// A file in a multipart form.
pub struct UploadedFile {
    pub field: String,
    pub name: String,
    pub bytes: Vec<u8>,
}

/// A request for a page.
pub struct Cx {
    pub(crate) host: crate::host::GuardedHost,
    /// The user. On a public page this may be the default value, which has no permits.
    pub viewer: Viewer,
    pub site: Site,
    pub locale: Locale,
    pub client: ClientInfo,
    pub path: String,
    pub is_post: bool,
    pub query: Vec<(String, String)>,
    /// The posted fields, exactly as they were typed.
    pub fields: Vec<(String, String)>,
    pub files: Vec<UploadedFile>,
    pub(crate) headers: HeaderMap,
    /// The errors in the posted form, by field name.
    pub(crate) errors: RefCell<Vec<(String, String)>>,
    /// The CSV file that a table produced, which replaces the page.
    pub(crate) export: RefCell<Option<PageResult>>,
    /// The values of [`Cx::once`].
    pub(crate) loaded: RefCell<Vec<Box<dyn Any + Send>>>,
}

impl Cx {
    /// Loads a value of type `T` only once during this request.
    pub fn once<T: Any + Clone + Send>(
        &self,
        load: impl FnOnce() -> OfficeResult<T>,
    ) -> OfficeResult<T> {
        if let Some(value) = self
            .loaded
            .borrow()
            .iter()
            .find_map(|it| it.downcast_ref::<T>())
        {
            return Ok(value.clone());
        }
        let value = load()?;
        self.loaded.borrow_mut().push(Box::new(value.clone()));
        Ok(value)
    }

    pub fn may(&self, access: impl Into<Access>) -> bool {
        let Access(permit, reach) = access.into();
        let actor = &self.viewer.actor;

        actor.may(permit) && (reach == Reach::Region || actor.region.is_none())
    }

    pub fn require(&self, access: impl Into<Access>) -> OfficeResult<()> {
        if !self.may(access) {
            return Err(OfficeError::Forbidden);
        }
        Ok(())
    }

    pub fn invalid(&self, reason: impl Label) -> OfficeError {
        OfficeError::Invalid(reason.localize(self))
    }

    pub fn is_one_store(&self) -> bool {
        matches!(self.site.scope, ReportScope::Store(_))
    }

    /// Selects these days in the current scope.
    pub fn filter(&self, first: BusinessDay, last: BusinessDay) -> ReportFilter {
        ReportFilter::new(&self.site.scope, first, last)
    }

    /// Runs queries on one snapshot of the report tables. `query` must not call the host.
    pub fn report<T>(
        &self,
        query: impl FnOnce(&dyn ReportDb) -> Result<T, ReportError>,
    ) -> OfficeResult<T> {
        let mut query = Some(query);
        let mut result = None;
        self.read_reports(&mut |db| result = query.take().map(|query| query(db)))?;
        Ok(result.ok_or_else(|| OfficeError::unavailable("the report was interrupted"))??)
    }

    /// Returns a posted field or else a query parameter, trimmed. It is empty if there is neither.
    pub fn param(&self, name: &str) -> &str {
        let value = find(&self.fields, name).or_else(|| find(&self.query, name));
        value.unwrap_or_default().trim()
    }

    /// Returns a parameter unless it is empty.
    pub fn given(&self, name: &str) -> Option<String> {
        self.has(name).then(|| self.param(name).to_owned())
    }

    /// Parses a parameter that names a record. An invalid one names nothing.
    pub fn parse_param<T: std::str::FromStr>(&self, name: &str) -> OfficeResult<T> {
        self.param(name).parse().or(Err(OfficeError::NotFound))
    }

    /// Returns every value of a repeated field or parameter, trimmed.
    pub fn params(&self, name: &str) -> Vec<&str> {
        let all = self.fields.iter().chain(&self.query);
        let named = all.filter(|(key, _)| key == name);
        named.map(|(_, value)| value.trim()).collect()
    }

    /// Returns a posted field without trimming it, as a password needs.
    pub fn posted(&self, name: &str) -> Option<&str> {
        find(&self.fields, name)
    }

    pub fn file(&self, field: &str) -> Option<&UploadedFile> {
        self.files.iter().find(|file| file.field == field)
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        header(&self.headers, name)
    }

    pub fn cookie(&self, name: &str) -> Option<&str> {
        cookie(&self.headers, name)
    }

    pub fn is_htmx(&self) -> bool {
        self.headers.contains_key("hx-request")
    }

    /// Returns the idempotency key of a posted form, as 32 hexadecimal digits. It covers the session and all
    /// of the content, so it repeats only if the same copy of a form is sent again unchanged.
    pub fn form_id(&self) -> String {
        let request = (&self.viewer.token, &self.path, &self.query, &self.fields);
        let mut hasher = blake3::Hasher::new();
        hasher.update(&serde_json::to_vec(&request).expect("strings always encode"));
        for file in &self.files {
            hasher.update(blake3::hash(&file.bytes).as_bytes());
        }
        hex::encode(&hasher.finalize().as_bytes()[..16])
    }

    /// Builds a link that stays in the current scope, unless `params` sets `scope`. Empty values are omitted.
    pub fn url(&self, path: &str, params: &[(&str, &str)]) -> String {
        let sets_scope = params.iter().any(|(name, _)| *name == "scope");
        let scope = if sets_scope {
            None
        } else {
            find(&self.query, "scope")
        };
        let all = params.iter().copied().chain(scope.map(|it| ("scope", it)));
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(all.filter(|(_, value)| !value.is_empty()))
            .finish();
        if query.is_empty() {
            path.to_owned()
        } else {
            format!("{path}?{query}")
        }
    }

    /// Builds a link without parameters that stays in the current scope.
    pub fn link(&self, path: &str) -> String {
        self.url(path, &[])
    }

    /// Builds a link with one parameter.
    pub fn link_with(&self, path: &str, name: &str, value: &str) -> String {
        self.url(path, &[(name, value)])
    }

    /// Returns the URL of the page about one record.
    pub fn link_to(&self, path: &str, id: &str) -> String {
        self.link_with(path, "id", id)
    }

    pub fn own_url(&self) -> String {
        self.here(&[])
    }

    /// Returns this page's URL, narrowed to one store.
    pub fn here_in_store(&self, store: model::StoreId) -> String {
        self.here(&[("scope", &format!("store:{store}"))])
    }

    /// Links to the current page with some parameters replaced. Any change also returns to the first page.
    pub fn here(&self, changes: &[(&str, &str)]) -> String {
        let is_kept = |name: &str| changes.iter().all(|(it, _)| *it != name && name != "page");
        let current = self.query.iter().map(|(name, value)| (&**name, &**value));
        let kept = current.filter(|(name, _)| is_kept(name));
        let params = Vec::from_iter(kept.chain(changes.iter().copied()));
        self.url(&self.path, &params)
    }

    /// Returns the `back` parameter if it is a path on this site, or else a link to `default`.
    pub fn back(&self, default: &str) -> String {
        let back = self.param("back");
        if is_local(back) {
            back.to_owned()
        } else {
            self.link(default)
        }
    }

    /// Sends the browser to another page of this site.
    pub fn redirect(&self, url: &str) -> PageResult {
        let url = if is_local(url) { url } else { "/" };
        let reply = PageReply::empty();
        Ok(if self.is_htmx() {
            reply.with_header("hx-redirect", url)
        } else {
            reply.with_status(303).with_header("location", url)
        })
    }

    /// Redirects, and shows a confirmation on the next page.
    pub fn done(&self, url: &str, message: impl Label) -> PageResult {
        self.done_with_undo(url, message, "")
    }

    /// Like [`Cx::done`], with an Undo button that posts a `back` field to `undo_url`.
    pub fn done_with_undo(&self, url: &str, message: impl Label, undo_url: &str) -> PageResult {
        let message = format!("{:.TOAST_CHARS_MAX$}", message.localize(self));
        let toast = hex::encode(format!("{undo_url} {message}"));
        let cookie = format!("{}.{toast}", self.sign(&toast));
        Ok(self.set_cookie(self.redirect(url)?, TOAST_COOKIE, &cookie, 60))
    }

    /// Returns the undo URL and the message that the previous request left for this page.
    pub(crate) fn pending_toast(&self) -> Option<(String, String)> {
        let (signature, toast) = self.cookie(TOAST_COOKIE)?.split_once('.')?;
        let text = String::from_utf8(hex::decode(toast).ok()?).ok()?;
        let (undo_url, message) = text.split_once(' ')?;
        let is_ours = signature == self.sign(toast) && !self.is_htmx();
        is_ours.then(|| (undo_url.to_owned(), message.to_owned()))
    }

    /// Binds a cookie's value to the session, because a server on another port can set cookies too.
    fn sign(&self, value: &str) -> String {
        let key = blake3::derive_key("lanemesh office cookie", self.viewer.token.as_bytes());
        hex::encode(&blake3::keyed_hash(&key, value.as_bytes()).as_bytes()[..16])
    }

    /// Redirects after [`Cx::submit`], and confirms the change with its status and an Undo button.
    pub fn saved(&self, url: &str, message: impl Label, saved: &SavedChange) -> PageResult {
        let message = format!("{} {}", message.localize(self), saved.status);
        self.done_with_undo(url, &message, &self.undo_url(saved))
    }

    /// Returns the URL that reverts a change, or an empty string if nothing changed.
    pub fn undo_url(&self, saved: &SavedChange) -> String {
        let url = |id| self.link_with("/undo", "change", id);
        saved.id.as_deref().map(url).unwrap_or_default()
    }

    /// Adds a cookie that scripts cannot read. A lifetime of zero deletes it.
    pub fn set_cookie(&self, reply: PageReply, name: &str, value: &str, seconds: u64) -> PageReply {
        // The origin also reveals a proxy that terminates TLS.
        let origin = self.header("origin").unwrap_or_default();
        let is_secure = self.client.is_tls || origin.starts_with("https:");
        let secure = if is_secure { "; Secure" } else { "" };
        let attributes = format!("Path=/; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}");
        reply.with_header("set-cookie", format!("{name}={value}; {attributes}"))
    }
}

pub(crate) fn find<'a>(pairs: &'a [(String, String)], name: &str) -> Option<&'a str> {
    let pair = pairs.iter().find(|(key, _)| key == name)?;
    Some(&pair.1)
}

pub(crate) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Returns the value of a request's cookie.
pub fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let mut cookies = header(headers, "cookie")?.split(';');
    cookies.find_map(|cookie| cookie.trim().strip_prefix(name)?.strip_prefix('='))
}

/// Returns whether every browser resolves `url` to this site.
pub(crate) fn is_local(url: &str) -> bool {
    url.starts_with('/')
        && !url.starts_with("//")
        && url.bytes().all(|it| it.is_ascii_graphic() && it != b'\\')
}

#[cfg(test)]
mod tests {
    use super::is_local;

    #[test]
    fn redirects_stay_on_this_site() {
        assert!(is_local("/items?q=a%20b"));
        for url in ["", "//a.test", "/\\a.test", "/\t/a.test", "https://a.test"] {
            assert!(!is_local(url), "{url}");
        }
    }
}
