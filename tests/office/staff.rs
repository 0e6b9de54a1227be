//! The Staff pages of both hosts.

use model::Pin;
use testkit::browser::Browser;

use super::fixture::{approve, hq_link, lane_link, start_office};
use crate::common::*;

async fn can_sign_in(lane: &Lane, employee: &str, pin: &str) -> bool {
    let sign_in = harness::commands::sign_in(employee, pin);
    let is_accepted = lane.try_execute(sign_in).await.is_ok();
    if is_accepted {
        lane.run_commands("out").await;
    }
    is_accepted
}

fn add_employee(browser: &Browser, name: &str) {
    browser.expect_at("/staff", "Nia Fairweather");
    browser.click("Add employee");
    browser.fill("Name", name);
    browser.click("Save");
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn staff_changes_are_approved_at_a_register_and_audited() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let printer = start_printer();
    let mut store = block_on(start_office(1, true));
    block_on(restart_with_printer(&mut store.lanes[0], &printer));
    let lane = &store.lanes[0];
    let signs_in = |number: &str, pin: &str| block_on(can_sign_in(lane, number, pin));
    let pin_file = lane.dir.with_extension("new-pin");
    std::fs::write(&pin_file, "730518").expect("the folder is writable");

    let link = lane_link(lane);
    browser.open(&link);
    add_employee(&browser, "Ada Byron");
    browser.expect("role Cashier: Ada Byron");
    assert_lacks!(browser.fetch("/staff").1, "Ada Byron");
    approve(&browser, lane, &["--new-pin-file", path_str(&pin_file)]);
    assert_eq!(
        browser
            .fetch("/staff?csv=employees")
            .1
            .matches("Ada Byron")
            .count(),
        1
    );
    assert!(signs_in("103", "730518"));

    browser.click("Ada Byron");
    browser.click("Print new badge");
    approve(&browser, lane, &[]);
    browser.expect("The badge was printed");
    poll_blocking(TIMEOUT, || printer.printouts().pop()).expect("a printout");
    let paper = printer.printouts().concat();
    let mut numbers = paper.split(|c: char| !c.is_ascii_digit());
    let badge = numbers
        .find(|it| Pin((*it).to_owned()).is_badge())
        .expect(&paper);
    assert!(signs_in("", badge));
    browser.click("Remove");
    approve(&browser, lane, &[]);
    assert!(!signs_in("103", "730518"));
    browser.click("Undo");
    approve(&browser, lane, &[]);
    assert!(signs_in("103", "730518") && !signs_in("", badge));

    browser.click("Permissions");
    browser.fill("Void a line", "Manager");
    browser.click("Save");
    approve(&browser, lane, &[]);
    assert_eq!(browser.value("Void a line"), "manager");
    browser.expect_at("/staff/audit?q=VOID-line", "permissions");
    assert_lacks!(
        browser.fetch("/staff/audit?q=VOID-line&csv=audit-trail").1,
        "103"
    );

    browser.open(&hq_link(&store));
    browser.expect_at("/staff/audit?subject=employee", "Ada Byron Badge");
    add_employee(&browser, "Grace Hopper");
    browser.expect("No PIN yet");
    browser.open(&link);
    browser.expect_at("/staff?q=hopper", "No PIN yet");
}
