//! The back office outlives its lane and its own files, and manages the store's registers.

use testkit::browser::Browser;

use super::fixture::{approve, hq_link, lane_link, start_office};
use crate::common::*;

const COFFEE: &str = "16328";

/// Returns the address of a lane's pages, without signing in there.
fn origin(lane: &Lane) -> String {
    super::access::origin(&lane_link(lane)).to_owned()
}

/// Posts the price form. The same arguments send the same copy of the form again.
fn post_price(browser: &Browser, price: &str, date: &str) -> String {
    let starts = if date.is_empty() { "now" } else { "date" };
    let path = format!("/items/price?id={COFFEE}");
    let (status, page) = browser.post(
        &path,
        &[("price", price), ("starts", starts), ("date", date)],
    );
    assert_eq!(status, 200, "{page}");
    page
}

async fn scanned_price(lane: &Lane) -> i64 {
    lane.scan(COFFEE).await;
    let view = lane.view().await;
    lane.pay_cash().await;
    view.register.cart.expect("a cart").lines[0]
        .unit_price
        .minor()
}

/// Returns the id of a lane's back office process.
fn office_pid(lane: &Lane) -> Option<u32> {
    let command = format!("office\0serve\0--\0{}\0", path_str(&lane.dir));
    let found = std::fs::read_dir("/proc").ok()?.flatten().find(|it| {
        let line = std::fs::read(it.path().join("cmdline"));
        line.is_ok_and(|line| line.ends_with(command.as_bytes()))
    });
    found?.file_name().to_str()?.parse().ok()
}

/// Kills a lane, and waits until its back office has exited too.
async fn kill(lane: &mut Lane) {
    assert!(office_pid(lane).is_some());
    lane.kill();
    wait_until("the back office exits", async || office_pid(lane).is_none()).await;
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_session_and_its_changes_survive_the_serving_lane() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(2, false).await;
    store.wait_replicated().await;
    // The leader of two lanes is the only voter, so the other has no quorum without it.
    let serving = store.leader_index().await;
    let other_origin = origin(&store.lanes[1 - serving]);
    browser.open(&lane_link(&store.lanes[serving]));
    post_price(&browser, "11.11", "");
    post_price(&browser, "12.22", "");
    post_price(
        &browser,
        "14.44",
        &jiff::ZonedDateTime::now()
            .date()
            .saturating_add(jiff::Span::new().days(9))
            .to_string(),
    );
    store.wait_replicated().await;
    kill(&mut store.lanes[serving]).await;

    let silent = format!("Register {} has not reported since", serving + 1);
    browser.expect_at(&format!("{other_origin}/lanes"), &silent);
    let other = &store.lanes[1 - serving];
    other.sign_in().await;
    post_price(&browser, "11.11", "");
    assert_eq!(
        scanned_price(other).await,
        1222,
        "a repeated form counts once"
    );
    browser.expect_at("/changes", "from $12.22 to $14.44");
    browser.click("Cancel");
    assert_lacks!(browser.text(), "14.44");
    browser
        .click("css:tbody button")
        .expect("from $12.22 to $11.11");
    assert_eq!(scanned_price(other).await, 1111);
    let page = post_price(&browser, "13.33", "");
    assert_contains!(page, "other registers get it when they reconnect");
    assert_eq!(scanned_price(other).await, 1333);
    browser.expect_at("/receipts", &format!("{}-000003", 2 - serving));
    browser.expect_at("/lanes/timeline", "Sales: 3");
    browser.expect("Details appear when this register is connected.");

    store.lanes[serving].restart().await;
    store.wait_replicated().await;
    // The timeline refreshes itself.
    browser.expect("Sales: 0");
    let changes = format!("{}/changes", origin(&store.lanes[serving]));
    browser.expect_at(&changes, "from $11.11 to $13.33");
    assert_lacks!(browser.text(), "14.44");
    store.assert_verified();
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn reports_are_rebuilt_and_registers_are_added_and_retired() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(1, true).await;
    let dir = store.lane_dir(1);
    let lane = &mut store.lanes[0];
    sign_in_and_sell(lane).await;
    browser.open(&lane_link(lane));
    browser.expect_at("/receipts", "1-000001");

    // The lane restarts a back office that has crashed.
    let reports = dir.join("reports.db");
    let address = dir.join("office-address");
    std::fs::remove_file(&reports).expect("the reports exist");
    std::fs::remove_file(&address).expect("the address exists");
    let pid = office_pid(lane).expect("a process");
    send_signal(pid, Signal::Kill);
    wait_until("the back office restarts", async || address.exists()).await;
    // The lane learns of the new port only after the file is written.
    let restarted = std::fs::read_to_string(&address).expect("an address");
    wait_until("the lane links to the new port", async || {
        origin(lane) == restarted
    })
    .await;
    browser.expect_at(&format!("{restarted}/receipts"), "1-000001");

    kill(lane).await;
    let _ = std::fs::remove_file(dir.join("reports.db-wal"));
    std::fs::write(&reports, [7; 8192]).expect("the folder is writable");
    lane.restart().await;
    browser.expect_at(&format!("{}/receipts", origin(lane)), "1-000001");

    store.wait_connected().await;
    browser.click("Registers");
    browser.click("Add a register");
    browser.click("Get a join code");
    approve(&browser, &store.lanes[0], &[]);
    let code = &browser.read("document.querySelector('.big')?.innerText");
    let second = store.lane_dir(2);
    let addresses = store.lanes[0].invite().await.addresses;
    let joined = launcher()
        .join(&second, code, &addresses, &["--lane-name", "Garden"])
        .await;
    joined.expect("the lane joins");
    browser.expect_at("/lanes", "Garden");
    browser.open("/lanes/view?number=2");
    browser.click("Retire register 2");
    approve(&browser, &store.lanes[0], &[]);
    browser.expect("This register is retired.");

    let id = store.lanes[0].view().await.store;
    store.wait_uploaded().await;
    browser.open(&hq_link(&store));
    browser.expect_at(&format!("/lanes?scope=store:{id}"), "Connected");
}
