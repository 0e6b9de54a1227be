//! Requests every kind of page of a store and of its head office, without a browser.

use std::collections::{BTreeSet, VecDeque};

use catalog::Language;

use super::access::{origin, send, session_cookie, status};
use super::fixture::{hq_link, lane_link, start_office};
use super::sales::{search_receipts, sell};
use crate::common::*;

/// The parameters that select a different kind of page, rather than different data.
const VIEW_PARAMETERS: [&str; 5] = ["by", "kind", "group", "do", "csv"];

/// The home page, a help page with tables and images, and the pages that only a form leads to.
pub const STARTS: [&str; 4] = [
    "/",
    "/help?file=cashier.md",
    "/scan?code=16328",
    "/items/bulk?id=16328",
];

const MESSAGES: [&str; 3] = [
    include_str!("../../crates/back-office/office/texts/en.ftl"),
    include_str!("../../crates/back-office/office-hq/texts/en.ftl"),
    include_str!("../../crates/back-office/office-lane/texts/en.ftl"),
];

/// Returns a name that all links to the same kind of page share, such as `store-reports-item`.
pub fn page_name(host: &str, link: &str) -> String {
    let (path, query) = link.split_once('?').unwrap_or((link, ""));
    let mut name = format!("{host}{}", if path == "/" { "/today" } else { path });
    for (key, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
        if VIEW_PARAMETERS.contains(&key) {
            name = format!("{name}/{value}");
        }
    }
    name.replace('/', "-")
}

/// Follows links, all of which must load, and returns one link to each kind of HTML page.
pub fn find_pages(starts: &[&str], fetch: impl Fn(&str) -> (u64, String)) -> Vec<String> {
    let mut queue = VecDeque::from_iter(starts.iter().map(|link| link.to_string()));
    let mut seen = BTreeSet::new();
    let mut pages = Vec::new();
    while let Some(link) = queue.pop_front() {
        if !seen.insert((page_name("", &link), link.contains("scope=store"))) {
            continue;
        }

        let (status, body) = fetch(&link);
        assert_eq!(status, 200, "{link}: {body}");
        if body.starts_with("<!DOCTYPE") {
            let links = body
                .split(" href=\"")
                .skip(1)
                .filter_map(|it| it.split(['"', '#']).next());
            let links = links.filter(|it| it.starts_with('/') && !it.starts_with("/assets/"));
            queue.extend(links.map(|it| it.replace("&amp;", "&")));
            pages.push(link);
        }
    }
    pages
}

/// Returns the ids of the messages, except those that are also ordinary words.
fn message_ids() -> BTreeSet<&'static str> {
    let lines = MESSAGES.into_iter().flat_map(str::lines);
    let ids = lines.filter_map(|line| Some(line.split_once(" =")?.0));
    ids.filter(|id| id.contains('-')).collect()
}

/// Checks that Help has the cashier's and owner's parts of the manual, with all images and no broken link.
fn check_help(fetch: impl Fn(&str) -> (u64, String)) {
    let read = |file: &str| {
        std::fs::read_to_string(format!("{}/docs/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap()
    };
    let summary = read("SUMMARY.md");
    let (_, parts) = summary.split_once("# For cashiers").unwrap();
    let (parts, _) = parts.split_once("# For chains").unwrap();

    for file in parts.split(['(', ')']).skip(1).step_by(2) {
        let (status, body) = fetch(&format!("/help?file={file}"));
        assert_eq!(status, 200, "node/src/main.rs does not embed {file}");

        let (_, article) = body.split_once("<article").unwrap();
        let (article, _) = article.split_once("</article>").unwrap();
        let images = read(file).matches("![").count();
        assert_eq!(article.matches("<img").count(), images, "{file}");

        for rest in article.replace(" src=", " href=").split(" href=\"").skip(1) {
            let (link, _) = rest.split_once('"').unwrap();
            let (path, anchor) = link.split_once('#').unwrap_or((link, "main"));
            let (status, target) = if path.is_empty() {
                (200, body.clone())
            } else {
                fetch(path)
            };
            let is_found = path.ends_with(".png") || target.contains(&format!("id=\"{anchor}\""));
            assert!(status == 200 && is_found, "{file}: {link}");
        }
    }

    assert_eq!(fetch("/help").0, 200);
    assert_eq!(fetch("/help?file=../Cargo.toml").0, 404);
}

/// Checks all pages that a sign-in link leads to, which must include `expected`.
fn check_host(link: &str, expected: &str) {
    let stranger = http_without_redirects();
    let cookie = block_on(session_cookie(link));
    let url = |path: &str| format!("{}{path}", origin(link));
    let client = http();
    let fetch_in = |language: &str, path: &str| {
        let cookies = format!("{cookie}; lanemesh-language={language}");
        let response = block_on(send(client.get(url(path)).header("cookie", cookies)));
        (
            u64::from(response.status().as_u16()),
            block_on(response.text()).unwrap(),
        )
    };
    let fetch = |path: &str| fetch_in("en", path);

    poll_blocking(TIMEOUT, || fetch("/receipts").1.find("1-000004")).expect("the last receipt");
    search_receipts(fetch);
    check_help(fetch);

    let ids = message_ids();
    let pages = find_pages(&STARTS, fetch);
    assert!(
        pages.iter().any(|page| page.starts_with(expected)),
        "{pages:?}"
    );
    for page in pages {
        let is_public = page.starts_with("/connect");
        assert!(
            is_public || block_on(status(stranger.get(url(&page)))) == 303,
            "{page} needs no session"
        );

        for language in Language::ALL {
            let code = language.code();
            let (status, body) = fetch_in(code, &page);
            assert!(
                status == 200 && body.contains(&format!("<html lang=\"{code}\"")),
                "{page}: {body}"
            );
            let untranslated = body.split(['<', '>']).find(|text| ids.contains(text));
            assert_eq!(untranslated, None, "{page} in {code}");
        }
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_page_needs_a_session_and_loads_in_every_language() {
    let store = block_on(start_office(1, true));
    block_on(sell(&store.lanes[0]));
    block_on(store.wait_uploaded());

    check_host(&lane_link(&store.lanes[0]), "/receipts/view");
    check_host(&hq_link(&store), "/admin");
}
