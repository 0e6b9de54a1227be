//! Small pieces of markup that many pages use. `assets/office.css` has the layout classes.

use maud::{Html, ToHtml, html};
use model::BusinessDay;

use crate::{Cx, Icon, Label, OfficeResult, form, t};

/// The color of a tag, a mark or a notice. The text always carries the meaning as well.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum Tint {
    Plain,
    Good,
    Info,
    Warn,
    Stop,
}

/// Renders a decorative icon, which screen readers skip.
pub fn icon(symbol: Icon) -> Html {
    html! { i aria-hidden="true" data-icon=(symbol.unicode()) {} }
}

pub fn tag(tint: Tint, text: &str) -> Html {
    html! { span.tag.(tint) { (text) } }
}

/// Renders an icon on a rounded square.
pub fn mark(tint: Tint, symbol: Icon) -> Html {
    html! { span.mark.(tint) { (icon(symbol)) } }
}

impl Cx {
    /// Renders a link that looks like a button.
    pub fn button(&self, url: &str, symbol: Icon, label: impl Label) -> Html {
        html! { a.btn href=(url) { (icon(symbol)) (label.localize(self)) } }
    }

    /// Renders a [`Cx::button`] that leads to a page in the current scope.
    pub fn page_button(&self, path: &str, symbol: Icon, label: impl Label) -> Html {
        self.button(&self.link(path), symbol, label)
    }

    /// Renders the link to a page's main action.
    pub fn main_button(&self, path: &str, symbol: Icon, label: &str) -> Html {
        html! { a.btn.go href=(self.link(path)) { (icon(symbol)) (t!(self, label)) } }
    }

    /// Renders a tag with a message.
    pub fn tag(&self, tint: Tint, id: &str) -> Html {
        tag(tint, &t!(self, id))
    }

    pub fn small_button(&self, url: &str, label: &str) -> Html {
        html! { a.btn.s href=(url) { (t!(self, label)) } }
    }

    /// Renders a message as a paragraph of secondary text.
    pub fn hint(&self, id: &str) -> Html {
        html! { p.soft { (t!(self, id)) } }
    }

    pub fn notice(&self, tint: Tint, text: impl Label) -> Html {
        let symbol = match tint {
            Tint::Plain | Tint::Info => Icon::Info,
            Tint::Good => Icon::CircleCheck,
            Tint::Warn | Tint::Stop => Icon::TriangleAlert,
        };
        html! { p.notice.(tint) { (icon(symbol)) span { (text.localize(self)) } } }
    }

    /// Renders a notice for each reason why a report on these days may be incomplete.
    pub fn missing_notices(&self, first: BusinessDay, last: BusinessDay) -> OfficeResult<Html> {
        let reasons = self.missing(first, last)?;
        Ok(html! { @for reason in reasons { (self.notice(Tint::Warn, &reason)) } })
    }

    /// Renders a card with a heading, and `aside` to its right. The body has no padding, which suits tables and
    /// lists. Wrap anything else in `.pad`.
    pub fn card_with_aside(&self, title: impl Label, aside: Html, body: impl ToHtml) -> Html {
        html! { section.card { .head { h2 { (title.localize(self)) } (aside) } (body) } }
    }

    pub fn card(&self, title: impl Label, body: impl ToHtml) -> Html {
        self.card_with_aside(title, html! {}, body)
    }

    /// Renders a labeled number for a `.figures` row. It is a link unless `url` is empty.
    pub fn figure(&self, label: impl Label, value: impl ToHtml, url: &str) -> Html {
        let content = html! { small { (label.localize(self)) } b { (value) } };
        html! { @if url.is_empty() { div { (content) } } @else { a href=(url) { (content) } } }
    }

    /// Renders a link for a `.tabs` row.
    pub fn tab(
        &self,
        url: &str,
        label: impl Label,
        count: Option<usize>,
        is_current: bool,
    ) -> Html {
        html! {
            a href=(url) aria-current=[is_current.then_some("true")] {
                (label.localize(self)) @if let Some(count) = count { " " em { (count) } }
            }
        }
    }

    /// Renders a tab that leads to another page of a section.
    pub fn page_tab(&self, path: &str, label: impl Label) -> Html {
        self.tab(&self.link(path), label, None, self.path == path)
    }

    /// Renders a tab that sets one parameter of this page.
    pub fn view_tab(
        &self,
        param: (&str, &str),
        label: impl Label,
        count: Option<usize>,
        is_current: bool,
    ) -> Html {
        self.tab(&self.here(&[param]), label, count, is_current)
    }
}

/// Renders a notice if a list of one item's sales from `first` onward lacks its oldest rows.
pub(crate) fn pruned_lines(cx: &Cx, first: BusinessDay) -> OfficeResult<Html> {
    if let reports::ReportScope::Store(store) = cx.site.scope
        && !cx.site.is_head_office
        && let Some(day) = cx.report(|db| reports::first_kept_day(db, store))?
        && day > first
    {
        let text = t!(cx, "receipts-pruned", day = cx.date(day));
        return Ok(html! { .pad { (cx.notice(Tint::Info, text)) } });
    }
    Ok(html! {})
}

pub fn list(rows: impl IntoIterator<Item = impl ToHtml>) -> Html {
    html! { .list { @for row in rows { (row) } } }
}

/// Renders a row of a `.list`. It is a link unless `url` is empty.
pub fn list_row(url: &str, start: Html, title: &str, note: &str, end: Html) -> Html {
    let content = html! {
        (start)
        span.grow { b { (title) } @if !note.is_empty() { small { (note) } } }
        (end)
    };
    html! {
        @if url.is_empty() { div { (content) } }
        @else { a href=(url) { (content) (icon(Icon::ChevronRight)) } }
    }
}

/// Renders a [`list_row`] that starts with a [`mark`].
pub fn icon_row(url: &str, tint: Tint, symbol: Icon, title: &str, note: &str) -> Html {
    list_row(url, mark(tint, symbol), title, note, Html::default())
}

/// Renders labeled values, and omits the empty ones.
pub fn facts(facts: &[(String, String)]) -> Html {
    let facts = facts.iter().filter(|(_, value)| !value.is_empty());
    html! { dl.facts { @for (label, value) in facts { dt { (label) } dd { (value) } } } }
}

/// Renders a confirmation for an htmx response, with an Undo button unless `undo_url` is empty.
pub fn toast(cx: &Cx, message: &str, undo_url: &str) -> Html {
    html! { div hx-swap-oob="innerHTML:#toasts" { (toast_content(cx, message, undo_url)) } }
}

pub(crate) fn toast_content(cx: &Cx, message: &str, undo_url: &str) -> Html {
    let shown = cx
        .header("hx-current-url")
        .and_then(|url| url.splitn(4, '/').nth(3));
    let back = shown.map_or_else(|| cx.own_url(), |path| format!("/{path}"));
    html! {
        .toast {
            (icon(Icon::CircleCheck)) span.grow { (message) }
            @if crate::cx::is_local(undo_url) {
                form method="post" action=(undo_url) {
                    (form::nonce()) (form::hidden("back", &back)) button { (t!(cx, "undo-button")) }
                }
            }
            button type="button" data-dismiss aria-label=(t!(cx, "form-close")) { (icon(Icon::X)) }
        }
    }
}
