//! The frame around every page: navigation, confirmations, errors and the user's preferences.

use i18n::Language;
use maud::{DOCTYPE, Html, html};
use reports::ReportScope;

use crate::cx::TOAST_COOKIE;
use crate::form::{self, field};
use crate::widgets::{self, Tint, icon};
use crate::{Cx, Icon, Label, OfficeError, PageReply, PageResult, PageRoute, Permit, assets, t};

pub(crate) const LANGUAGE_COOKIE: &str = "lanemesh-language";
/// Marks the browser on a register's own screen, which signing out closes.
pub const KIOSK_COOKIE: &str = "lanemesh-kiosk";
const THEME_COOKIE: &str = "lanemesh-theme";
const PREFERENCE_SECONDS: u64 = 365 * 24 * 3600;

/// Turns off the features of htmx that evaluate code, add styles or keep pages in the browser's storage.
const HTMX_CONFIG: &str = r#"{"allowEval":false,"allowScriptTags":false,"includeIndicatorStyles":false,"historyCacheSize":0,"refreshOnHistoryMiss":true,"attributesToSettle":[],"responseHandling":[{"code":"204","swap":false},{"code":"...","swap":true}]}"#;

/// A link in the navigation: its path, message id, icon and required permit.
struct Section(&'static str, &'static str, Icon, Permit);

const GROUPS: [&[Section]; 4] = [
    &[
        Section("/", "nav-today", Icon::House, Permit::Reports),
        Section("/attention", "nav-attention", Icon::Inbox, Permit::Reports),
        Section("/stores", "nav-stores", Icon::Store, Permit::Reports),
        Section("/publishing", "nav-publishing", Icon::Send, Permit::Reports),
    ],
    &[
        Section(
            "/reports",
            "nav-reports",
            Icon::ChartColumn,
            Permit::Reports,
        ),
        Section(
            "/receipts",
            "nav-receipts",
            Icon::ReceiptText,
            Permit::Customers,
        ),
        Section(
            "/accounting",
            "nav-accounting",
            Icon::BookOpen,
            Permit::Costs,
        ),
    ],
    &[
        Section("/items", "nav-items", Icon::Tag, Permit::View),
        Section("/scan", "nav-scan", Icon::ScanBarcode, Permit::View),
        Section("/stock", "nav-stock", Icon::Package, Permit::View),
        Section(
            "/promotions",
            "nav-promotions",
            Icon::Percent,
            Permit::Reports,
        ),
        Section(
            "/customers",
            "nav-customers",
            Icon::Users,
            Permit::Customers,
        ),
    ],
    &[
        Section("/staff", "nav-staff", Icon::IdCard, Permit::Staff),
        Section("/lanes", "nav-lanes", Icon::Monitor, Permit::Reports),
        Section("/changes", "nav-changes", Icon::Undo2, Permit::Edit),
        Section(
            "/settings",
            "nav-settings",
            Icon::Settings,
            Permit::Settings,
        ),
        Section("/admin", "nav-admin", Icon::KeyRound, Permit::Admin),
        Section("/help", "nav-help", Icon::CircleHelp, Permit::View),
    ],
];
/// The sections in a phone's bottom bar.
const PHONE_PATHS: [&str; 4] = ["/", "/items", "/scan", "/stock"];

impl Section {
    fn is_visible(&self, cx: &Cx) -> bool {
        cx.may(self.3)
            && match self.0 {
                "/customers" => cx.may(admin::Access::CUSTOMERS),
                "/stores" | "/publishing" | "/admin" => cx.site.is_head_office,
                "/changes" => !cx.site.is_head_office,
                _ => true,
            }
    }

    fn contains(&self, path: &str) -> bool {
        path.split('/').nth(1) == Some(&self.0[1..])
    }

    fn link(&self, cx: &Cx) -> Html {
        let count = (self.0 == "/attention").then(|| crate::pages::attention::count(cx));
        html! {
            a.scan-link[self.0 == "/scan"] href=(cx.link(self.0)) aria-current=[self.contains(&cx.path).then_some("page")] {
                (icon(self.2)) span { (t!(cx, self.1)) }
                @if let Some(count @ 1..) = count { (widgets::tag(Tint::Warn, &cx.number(count))) }
            }
        }
    }
}

fn sections(cx: &Cx) -> impl Iterator<Item = &'static Section> {
    GROUPS.into_iter().flatten().filter(|it| it.is_visible(cx))
}

impl Cx {
    /// Renders a page with the navigation and a heading.
    pub fn page(&self, title: impl Label, body: Html) -> PageResult {
        self.page_with_actions(title, html! {}, body)
    }

    /// Renders a page with the navigation. `actions` appears to the right of the title. The children of `body`
    /// are stacked with a gap. A page below a section gets a link back to it.
    pub fn page_with_actions(&self, title: impl Label, actions: Html, body: Html) -> PageResult {
        let title = title.localize(self);
        let parent = sections(self).find(|it| it.contains(&self.path) && it.0 != self.path);
        let header = html! {
            .title {
                @if let Some(parent) = parent {
                    a.crumb href=(self.link(parent.0)) { (icon(Icon::ChevronLeft)) (t!(self, parent.1)) }
                }
                h1 { (title) }
            }
            .row.wrap { (actions) }
        };
        self.page_with_header(title, header, body)
    }

    /// Like [`Cx::page`], with a custom header that contains the `h1`.
    pub fn page_with_header(&self, title: impl Label, header: Html, body: Html) -> PageResult {
        let more = Section("/more", "nav-more", Icon::Ellipsis, Permit::View);
        let frame = html! {
            .app {
                header.side {
                    a.skip href="#main" { (t!(self, "nav-skip")) }
                    (site_badge(self))
                    nav aria-label=(t!(self, "nav-label")) {
                        @for group in GROUPS {
                            div { @for section in group.iter().filter(|it| it.is_visible(self)) { (section.link(self)) } }
                        }
                    }
                    a.me href=(self.link("/more")) { (user_badge(self)) }
                }
                main #main tabindex="-1" { (kiosk_button(self)) header { (header) } (error_summary(self, &body)) (body) }
                nav.foot aria-label=(t!(self, "nav-label")) {
                    @for section in sections(self).filter(|it| PHONE_PATHS.contains(&it.0)) { (section.link(self)) }
                    (more.link(self))
                }
            }
        };
        Ok(document(self, &title.localize(self), frame))
    }

    /// Renders a single centered card without navigation, as for signing in.
    pub fn plain_page(&self, title: &str, body: Html) -> PageResult {
        let frame = html! {
            main.alone #main { .card.pad.stack { h1 { (title) } (error_summary(self, &body)) (body) } }
        };
        Ok(document(self, title, frame))
    }

    /// Returns the name of the store or region, or "All stores".
    pub fn site_name(&self) -> String {
        match self.site.scope {
            ReportScope::Chain => t!(self, "nav-all-stores"),
            _ => self.site.name.clone(),
        }
    }
}

fn kiosk_button(cx: &Cx) -> Html {
    html! {
        @if cx.cookie(KIOSK_COOKIE).is_some() {
            form.kiosk method="post" action="/sign-out" { button.btn { (icon(Icon::X)) (t!(cx, "nav-close-kiosk")) } }
        }
    }
}

/// Renders the errors that no field in `body` shows.
fn error_summary(cx: &Cx, body: &Html) -> Html {
    let errors = cx.errors.borrow();
    if errors.is_empty() {
        return Html::default();
    }

    let body = body.clone().into_string();
    let unseen = errors
        .iter()
        .filter(|(_, text)| !body.contains(&html! { (text) }.into_string()));
    html! { @for (_, text) in unseen { div role="alert" { (cx.notice(Tint::Stop, text)) } } }
}

fn document(cx: &Cx, title: &str, frame: Html) -> PageReply {
    let toast = cx.pending_toast();
    let reply = PageReply::html(html! {
        (DOCTYPE)
        html lang=(cx.locale.language.code()) data-theme=[cx.cookie(THEME_COOKIE)] {
            head {
                (head(&format!("{title} · {}", cx.site_name())))
                meta name="htmx-config" content=(HTMX_CONFIG);
                script defer src=(assets::url("htmx.js")) {}
                script defer src=(assets::url("office.js")) {}
            }
            body {
                (frame)
                #offline role="alert" hidden { (cx.notice(Tint::Warn, "error-reconnecting")) }
                #toasts role="status" {
                    @if let Some((undo_url, message)) = &toast { (widgets::toast_content(cx, message, undo_url)) }
                }
            }
        }
    });

    let reply = reply.with_status(if cx.has_errors() { 422 } else { 200 });
    match toast {
        Some(_) => cx.set_cookie(reply, TOAST_COOKIE, "", 0),
        None => reply,
    }
}

fn head(title: &str) -> Html {
    html! {
        meta charset="utf-8";
        meta name="viewport" content="width=device-width, initial-scale=1, viewport-fit=cover";
        title { (title) }
        link rel="icon" href=(assets::url("icon.svg"));
        link rel="stylesheet" href=(assets::url("office.css"));
    }
}

fn site_badge(cx: &Cx) -> Html {
    let connected = cx.site.connected;
    let count = cx.site.expected;
    let status = if cx.site.is_head_office {
        t!(
            cx,
            "nav-stores-reporting",
            connected = cx.number(connected),
            count = count
        )
    } else if connected < count {
        t!(cx, "nav-some-lanes", connected = connected, count = count)
    } else {
        t!(cx, "nav-all-lanes", count = connected)
    };

    let content = html! {
        b { (cx.site_name()) }
        small.row { span.dot.low[connected < count] {} (status) }
    };
    html! {
        @if cx.site.is_head_office {
            @let section = sections(cx).find(|it| it.contains(&cx.path)).map_or("/", |it| it.0);
            a.shop.card href=(cx.link_with("/scope", "back", section)) { (content) (icon(Icon::ChevronsUpDown)) }
        } @else {
            .shop { (content) }
        }
    }
}

fn user_badge(cx: &Cx) -> Html {
    let words = cx.viewer.name.split_whitespace().take(2);
    let initials = String::from_iter(words.filter_map(|word| word.chars().next()));
    html! {
        span.face aria-hidden="true" { (initials.to_uppercase()) }
        span.grow { (cx.viewer.name) small { (t!(cx, format!("role-{}", cx.viewer.role))) } }
    }
}

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::form("/more", Permit::View, more, save_preferences),
        PageRoute::post("/undo", Permit::Edit, undo),
    ]
}

fn more(cx: &Cx) -> PageResult {
    let codes = Language::ALL.map(|language| language.code().to_owned());
    let names = ["English", "Deutsch", "Français", "Español"].map(str::to_owned);
    let themes = ["auto", "light", "dark"].map(|it| (it.to_owned(), t!(cx, format!("theme-{it}"))));
    let preferences = html! {
        (field(cx, "language", "nav-language").select(codes.into_iter().zip(names).collect()).value(cx.locale.language.code()))
        (field(cx, "theme", "theme-label").choice(themes.into()).value(cx.cookie(THEME_COOKIE).unwrap_or("auto")))
        (form::buttons(cx, "form-save", ""))
    };
    let body = html! {
        .card.list.narrow-only {
            @for section in sections(cx).filter(|it| !PHONE_PATHS.contains(&it.0)) {
                (widgets::icon_row(&cx.link(section.0), Tint::Plain, section.2, &t!(cx, section.1), ""))
            }
        }
        .card.pad.stack {
            .row { (user_badge(cx)) (cx.action_button("/sign-out", "nav-sign-out")) }
            @if !cx.site.is_head_office { .row { (cx.button("/devices", Icon::Smartphone, "nav-devices")) } }
            (form::post(&cx.link("/more"), preferences))
        }
    };
    cx.page("nav-more", body)
}

fn save_preferences(cx: &Cx) -> PageResult {
    let mut reply = cx.redirect(&cx.link("/more"))?;
    for (cookie, name) in [(LANGUAGE_COOKIE, "language"), (THEME_COOKIE, "theme")] {
        let value = cx
            .param(name)
            .replace(|c: char| !c.is_ascii_lowercase(), "");
        reply = cx.set_cookie(reply, cookie, &value, PREFERENCE_SECONDS);
    }
    Ok(reply)
}

fn undo(cx: &Cx) -> PageResult {
    if cx.has(form::DECLINED) {
        return cx.redirect(&cx.back("/"));
    }

    let saved = cx.undo(cx.param("change"))?;
    let done = if saved.id.is_some() {
        t!(cx, "undo-done")
    } else {
        String::new()
    };
    cx.done(
        &cx.back("/"),
        format!("{done} {}", saved.status).trim().to_owned(),
    )
}

/// Returns an error's HTTP status, and the ids of its title and its advice.
fn describe(error: &OfficeError) -> (u16, &'static str, &'static str) {
    match error {
        OfficeError::NotFound => (404, "error-not-found", "error-not-found-hint"),
        OfficeError::Forbidden | OfficeError::Refused(admin::AdminRefusal::Forbidden(_)) => {
            (403, "error-forbidden", "error-forbidden-hint")
        }
        OfficeError::Invalid(_) | OfficeError::Refused(_) => {
            (422, "error-invalid", "error-invalid-hint")
        }
        OfficeError::Question(_) => (409, "error-question", "error-question-hint"),
        OfficeError::NeedsApproval { .. } => (202, "error-approval", "error-approval-hint"),
        OfficeError::Unavailable(reason) => {
            tracing::warn!(reason, "a back office request failed");
            (503, "error-unavailable", "error-unavailable-hint")
        }
    }
}

/// Explains an error. If the request can be repeated, the page carries the posted form along.
pub(crate) fn error_page(cx: &Cx, error: &OfficeError) -> PageResult {
    let (status, title, hint) = describe(error);
    let title = t!(cx, title);
    let hint = t!(cx, hint);
    let reason = match error {
        OfficeError::Invalid(reason) => Some(i18n::without_details(reason)),
        OfficeError::Refused(why) => Some(why.localize(cx.locale)),
        OfficeError::Question(questions) => {
            return Ok(confirmation(cx, &title, &hint, questions)?.with_status(status));
        }
        _ => None,
    };

    if cx.is_htmx() {
        return Ok(error_toast(status, &reason.unwrap_or(hint)));
    }

    let is_waiting = matches!(error, OfficeError::NeedsApproval { .. });
    // A password must never be written into a page, and a file cannot be.
    let has_password = cx.fields.iter().any(|(name, _)| name.contains("password"));
    let can_repeat =
        cx.is_post && cx.files.is_empty() && !has_password && (is_waiting || status == 503);

    let body = html! {
        @if let Some(reason) = &reason { (cx.notice(Tint::Stop, reason)) }
        @if let OfficeError::NeedsApproval { code, summary } = error {
            p { b { (summary) } }
            p.code #approval-code { (code) }
        }
        p { (hint) }
        .row.wrap {
            @if can_repeat {
                form method="post" data-repeat[is_waiting] {
                    @for (name, value) in &cx.fields { (form::hidden(name, value)) }
                    button.btn.go { (t!(cx, if is_waiting { "form-continue" } else { "error-retry" })) }
                }
            }
            a.btn href=(cx.link("/")) data-back { (t!(cx, "form-back")) }
        }
    };

    let reply = if cx.may(Permit::View) {
        cx.page(&title, html! { .card.pad.stack { (body) } })
    } else {
        cx.plain_page(&title, body)
    };
    Ok(reply?.with_status(status))
}

/// Shows the review's questions, with a button that posts the same form again as confirmed.
fn confirmation(cx: &Cx, title: &str, hint: &str, questions: &[admin::Question]) -> PageResult {
    // A form is questioned a second time at most, so that it can be saved however busy the store is.
    let answer = if cx.is_confirmed() {
        form::YES.to_owned()
    } else {
        form::digest_of(questions)
    };
    let fields = cx.fields.iter().filter(|(name, _)| name != form::CONFIRMED);

    let here = cx.own_url();
    let body = html! {
        form.card.pad.stack #confirmation method="post" action=(here) {
            @for question in questions { (cx.notice(Tint::Warn, question.localize(cx.locale))) }
            @for (name, value) in fields { (form::hidden(name, value)) }
            p { (hint) }
            .row.wrap {
                button.btn name=(form::DECLINED) value="yes" autofocus { (t!(cx, "form-back")) }
                button.btn.go name=(form::CONFIRMED) value=(answer) { (t!(cx, "form-save-anyway")) }
            }
        }
    };
    if !cx.is_htmx() {
        return cx.page(title.to_owned(), body);
    }

    Ok(PageReply::html(body)
        .with_header("hx-retarget", "main")
        .with_header("hx-reselect", "#confirmation")
        .with_header("hx-reswap", "innerHTML"))
}

/// Answers an htmx request with an error that leaves the page as it is.
fn error_toast(status: u16, text: &str) -> PageReply {
    PageReply::html(html! { .toast.stop data-dismiss { (icon(Icon::TriangleAlert)) (text) } })
        .with_status(status)
        .with_header("hx-retarget", "#toasts")
        .with_header("hx-reselect", ".toast")
        .with_header("hx-reswap", "innerHTML")
}

/// Explains an error that occurred before the user and the site were known.
pub(crate) fn bare_error(language: Language, is_htmx: bool, error: &OfficeError) -> PageReply {
    let (status, title, hint) = describe(error);
    let text = |id| crate::TEXTS.format(language, id, []);
    let hint = match error {
        OfficeError::Invalid(reason) => reason.clone(),
        _ => text(hint),
    };
    if is_htmx {
        return error_toast(status, &hint);
    }
    let page = html! {
        (DOCTYPE)
        html lang=(language.code()) {
            head { (head(&text(title))) }
            body { main.alone { .card.pad.stack { h1 { (text(title)) } p { (hint) } a href="/" { (text("nav-today")) } } } }
        }
    };
    PageReply::html(page).with_status(status)
}
