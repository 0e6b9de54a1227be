//! Help: the cashier's and owner's parts of the manual.
//!
//! The binary embeds the files and passes them to [`set_manual`], so editing a page rebuilds no library. A link
//! to anything that is not embedded becomes plain text, because a register may have no internet.

use std::sync::OnceLock;

use maud::{Html, html};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::{Cx, OfficeError, PageReply, PageResult, PageRoute, Permit};

/// Each file's path within the manual, and its content. Pages are listed in this order.
pub type Manual = &'static [(&'static str, &'static [u8])];

static MANUAL: OnceLock<Manual> = OnceLock::new();

/// Supplies the files that this process serves. Only the first call has an effect.
pub fn set_manual(manual: Manual) {
    MANUAL.get_or_init(|| manual);
}

fn manual() -> Manual {
    MANUAL.get().copied().unwrap_or_default()
}

fn find(path: &str) -> Option<&'static [u8]> {
    let (_, content) = manual().iter().find(|(name, _)| *name == path)?;
    Some(content)
}

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/help", Permit::View, show)]
}

fn show(cx: &Cx) -> PageResult {
    let path = cx.param("file");
    if path.is_empty() {
        return cx.page("nav-help", contents(cx));
    }

    let content = find(path).ok_or(OfficeError::NotFound)?;
    let Some((title, markdown)) = split_title(content) else {
        return Ok(PageReply::bytes("image/png", content));
    };

    let body = html! {
        article.card.pad.stack.manual lang="en" { (render(cx, path, markdown)) }
        (contents(cx))
    };
    cx.page_with_header(title.to_owned(), html! { h1 lang="en" { (title) } }, body)
}

/// Returns a page's title and the rest of its Markdown, or `None` for an image.
fn split_title(content: &[u8]) -> Option<(&str, &str)> {
    let text = str::from_utf8(content).ok()?;
    text.strip_prefix("# ")?.split_once('\n')
}

fn contents(cx: &Cx) -> Html {
    html! {
        .card.pad.cols.manual lang="en" {
            @for (path, content) in manual() {
                @if let Some((title, _)) = split_title(content) {
                    a href=(cx.link_with("/help", "file", path)) { (title) }
                }
            }
        }
    }
}

fn render(cx: &Cx, page: &str, markdown: &str) -> Html {
    let mut events = Vec::new();
    let mut is_in_plain_link = false;

    for (mut event, source) in Parser::new_ext(markdown, Options::ENABLE_TABLES).into_offset_iter()
    {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => *id = Some(anchor(&markdown[source]).into()),
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                let Some(url) = resolve(cx, page, dest_url) else {
                    is_in_plain_link = true;
                    continue;
                };
                *dest_url = url.into();
            }
            Event::End(TagEnd::Link | TagEnd::Image) if is_in_plain_link => {
                is_in_plain_link = false;
                continue;
            }
            _ => {}
        }
        events.push(event);
    }

    let mut text = String::new();
    pulldown_cmark::html::push_html(&mut text, events.into_iter());
    Html::from_already_escaped(text)
}

/// Returns the anchor that mdBook gives a heading.
fn anchor(heading: &str) -> String {
    let title = heading.trim_start_matches('#').trim();
    let mut anchor = title.to_lowercase().replace(' ', "-");
    anchor.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
    anchor
}

/// Returns the URL for a link on `page`, or `None` if its target is not embedded.
fn resolve(cx: &Cx, page: &str, link: &str) -> Option<String> {
    let (relative, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
    if relative.is_empty() {
        return Some(fragment.to_owned());
    }

    let mut parts = Vec::from_iter(page.split('/'));
    parts.pop();
    for part in relative.split('/') {
        if part == ".." {
            parts.pop()?;
        } else {
            parts.push(part);
        }
    }

    let path = parts.join("/");
    find(&path)?;
    Some(cx.link_with("/help", "file", &path) + fragment)
}
