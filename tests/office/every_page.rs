//! Follows the links from the demo's two addresses, and checks the layout of every kind of page in Chromium.
//!
//! Each page is checked in English on a light laptop screen, and in another language on a dark phone screen. It
//! must pass axe-core's rules for WCAG 2.2 AA and must not scroll sideways. `LANEMESH_AXE` names axe-core's
//! script. If `LANEMESH_SCREENSHOTS` names a directory, the test also saves pictures of every page there.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use testkit::browser::{Browser, LAPTOP, PHONE};

use super::pages::{STARTS, find_pages, page_name};
use crate::common::*;

const AXE_RUN: &str = "axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'],
        resultTypes: ['violations'], preload: false })
    .then((result) => result.violations.map((it) =>
        `${it.id}: ${it.nodes[0].html.slice(0, 150)} ${it.nodes[0].failureSummary.slice(0, 250)}`))";

struct Crawler<'a> {
    browser: &'a Browser,
    axe: Option<String>,
    screenshots: Option<PathBuf>,
    pages: BTreeSet<String>,
    problems: Vec<String>,
}

impl Crawler<'_> {
    fn crawl(&mut self, host: &str, starts: &[&str]) {
        for link in find_pages(starts, |link| self.browser.fetch(link)) {
            let name = page_name(host, &link);
            // The variants of a shared page are checked at the store.
            let is_variant = name != page_name(host, link.split('?').next().unwrap_or_default());
            let is_known = is_variant && self.pages.contains(&page_name("store", &link));
            if !is_known && self.pages.insert(name.clone()) {
                self.check_page(&name, &link);
            }
        }
    }

    fn check_page(&mut self, name: &str, link: &str) {
        let browser = self.browser;
        let other = ["de", "fr", "es"][name.len() % 3];
        let views = [(PHONE, other, "dark"), (LAPTOP, "en", "light")];
        // Head office's copy of a shared page has the same layout, so one view is enough.
        let shared = name.strip_prefix("chain").filter(|page| *page != "-today");
        let is_copy = shared.is_some_and(|page| self.pages.contains(&format!("store{page}")));
        for (size, language, theme) in views.into_iter().skip(is_copy.into()) {
            browser.resize(size);
            for cookie in [format!("language={language}"), format!("theme={theme}")] {
                browser.eval(&format!("document.cookie = 'lanemesh-{cookie}; path=/'"));
            }
            browser.open(link);
            assert_eq!(browser.eval("document.documentElement.lang"), language);
            let mut problems: Vec<String> = Vec::new();
            self.screenshot(&format!("{name}-{theme}"));
            if let Some(axe) = &self.axe {
                // Otherwise, a link counts as too small if it happens to be scrolled halfway under the bar.
                browser.eval(
                    "document.querySelector('nav.foot')?.style.setProperty('position', 'static')",
                );
                browser.call("Runtime.evaluate", json!({ "expression": axe }));
                problems = serde_json::from_value(browser.eval(AXE_RUN)).unwrap();
            }
            if browser.eval("document.documentElement.scrollWidth > innerWidth") == true {
                problems.push("the page scrolls sideways".to_owned());
            }
            let located = problems
                .iter()
                .map(|it| format!("{name} ({language}): {it}"));
            self.problems
                .extend(located.inspect(|it| eprintln!("{it}")));
        }
        browser.resize(PHONE);
        self.screenshot(&format!("{name}-phone"));
    }

    fn screenshot(&self, name: &str) {
        if let Some(dir) = &self.screenshots {
            std::fs::create_dir_all(dir).unwrap();
            self.browser.screenshot(&dir.join(format!("{name}.png")));
        }
    }
}

fn read_axe() -> Option<String> {
    let Some(path) = std::env::var_os("LANEMESH_AXE") else {
        testkit::skip("LANEMESH_AXE, the path of axe.min.js");
        return None;
    };
    Some(std::fs::read_to_string(path).expect("LANEMESH_AXE names a file"))
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn every_page_of_the_demo_loads_and_is_accessible() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("demo");
    let mut program = std::process::Command::new(LANEMESH);
    program
        .args(["demo", "--headless", "--robots", "0", "--dir"])
        .arg(&dir);
    let mut demo = spawn(program, &dir);
    let started = Instant::now();
    let [store, chain] = ["Store ", "Chain "].map(|label| {
        loop {
            let output = demo.output();
            let mut links = output
                .lines()
                .filter_map(|line| Some(line.split_once(label)?.1.trim()));
            if let Some(link) = links.find(|link| link.starts_with("http")) {
                break link.to_owned();
            }
            assert!(
                started.elapsed() < 5 * TIMEOUT && demo.exit_status().is_none(),
                "{output}"
            );
            std::thread::sleep(Duration::from_millis(200));
        }
    });
    let mut crawler = Crawler {
        browser: &browser,
        axe: read_axe(),
        screenshots: std::env::var_os("LANEMESH_SCREENSHOTS").map(PathBuf::from),
        pages: BTreeSet::new(),
        problems: Vec::new(),
    };
    for (host, link) in [("store", store), ("chain", chain)] {
        browser.open(&link);
        browser.expect_at("/reports?by=item", "Coffee");
        if host == "store" {
            browser.open("/stock/count");
            browser.fill("What to count", "Pantry");
            browser.click("Start");
            super::stock::add_line(&browser, "16328", "12");
        }
        crawler.crawl(host, &STARTS);
        browser.call("Network.clearBrowserCookies", json!({}));
        crawler.crawl(host, &["/sign-in"]);
    }
    demo.stop();
    println!(
        "checked {} pages in {:?}",
        crawler.pages.len(),
        started.elapsed()
    );
    assert!(
        crawler.problems.is_empty(),
        "{}",
        crawler.problems.join("\n")
    );
    for page in [
        "store-items-view",
        "store-receipts-view",
        "chain-stores",
        "chain-admin",
    ] {
        assert!(crawler.pages.contains(page), "no link leads to {page}");
    }
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn the_accessibility_check_finds_an_unlabeled_field() {
    let (Some(browser), Some(axe)) = (Browser::start(), read_axe()) else {
        return;
    };
    browser.eval("document.body.innerHTML = '<input>'");
    browser.call("Runtime.evaluate", json!({ "expression": axe }));
    assert_contains!(browser.eval(AXE_RUN), "label: <input>");
}
