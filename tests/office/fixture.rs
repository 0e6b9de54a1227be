//! Signed-in links to the back office of a test store and of its head office.

use crate::common::{Lane, Store, path_str, run_lanemesh, with_manager_auth};

/// Returns a link that signs in at a lane as the sample store's first manager.
pub fn lane_link(lane: &Lane) -> String {
    link_in(&office_command(lane, "link", &[]))
}

/// Returns a link that signs in at head office as an administrator.
pub fn hq_link(store: &Store) -> String {
    link_in(&run(&["hq", "link", "--dir", path_str(&store.hq_dir())]))
}

/// Runs `lanemesh office <command> <directory> <arguments>` as a manager, and returns its output.
pub fn office_command(lane: &Lane, command: &str, arguments: &[&str]) -> String {
    let command = with_manager_auth(&[command, path_str(&lane.dir)]);
    run(&[&["office"], command.as_slice(), arguments].concat())
}

/// Types the approval code that the browser shows at a register.
pub fn approve(browser: &crate::browser::Browser, lane: &Lane, arguments: &[&str]) {
    let code = browser.wait_until("document.getElementById('approval-code')?.innerText");
    let code = code.as_str().expect("a code").replace(' ', "");
    office_command(lane, "code", &[&[code.as_str()], arguments].concat());
    browser.wait_until("!document.getElementById('approval-code')");
}

fn run(arguments: &[&str]) -> String {
    let output = run_lanemesh(arguments);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn link_in(text: &str) -> String {
    let link = text
        .split_whitespace()
        .find(|word| word.starts_with("http"));
    link.expect("a link").to_owned()
}
