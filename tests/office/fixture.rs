//! Signed-in links to the back office of a test store and of its head office.

use crate::common::*;

/// Starts a store with the default fixture whose lanes serve the back office.
pub async fn start_office(lanes: usize, with_hq: bool) -> Store {
    Store::start(launcher().office(true), sample::small(), lanes, with_hq).await
}

/// Like [`start_office`], with all of the sample data.
pub async fn start_full_office(lanes: usize, with_hq: bool) -> Store {
    Store::start(launcher().office(true), sample::full(), lanes, with_hq).await
}

/// Waits until a lane charges this price for a code. `None` means that it does not sell the item.
pub async fn expect_price(lane: &Lane, code: &str, expected: Option<i64>) {
    let price = async || {
        let check = lane.call(lane.client.check_price(code)).await;
        check.ok().map(|check| check.unit_price.minor())
    };
    wait_for(&format!("{code} costs {expected:?}"), price, |price| {
        *price == expected
    })
    .await;
}

/// Returns a link that signs in at a lane as the sample store's first manager.
pub fn lane_link(lane: &Lane) -> String {
    link_in(&office_command(lane, "link", &[]))
}

/// Returns a link that signs in at head office as an administrator.
pub fn hq_link(store: &Store) -> String {
    link_in(&run_ok(&["hq", "link", "--dir", path_str(&store.hq_dir())]))
}

/// Runs `lanemesh office <command> <directory> <arguments>` as a manager, and returns its output.
pub fn office_command(lane: &Lane, command: &str, arguments: &[&str]) -> String {
    let command = with_manager_auth(&[command, path_str(&lane.dir)]);
    run_ok(&[&["office"], command.as_slice(), arguments].concat())
}

/// Types the approval code that the browser shows at a register.
pub fn approve(browser: &testkit::browser::Browser, lane: &Lane, arguments: &[&str]) {
    let code = browser
        .read("document.getElementById('approval-code')?.innerText")
        .replace(' ', "");
    office_command(lane, "code", &[&[code.as_str()], arguments].concat());
    browser.wait_until("!document.getElementById('approval-code')");
}

fn link_in(text: &str) -> String {
    let link = text
        .split_whitespace()
        .find(|word| word.starts_with("http"));
    link.expect("a link").to_owned()
}
