//! Recoveries in the window, against real lanes.

use super::driver::{NewRegister, TestStore, TestWindow, start_supervised};
use crate::common::*;

#[test]
fn a_new_register_restores_the_store_and_sells() {
    let mut store = TestStore::start(1);
    let usb = store.path("usb");
    let backup = |options: &[&str]| run_as_manager(store.lane(1), "backup", options).1;
    assert_eq!(backup(&["--to", path_str(&usb)])["ok"], true);
    let shown = backup(&["--show-key"]);
    let (start, rest) = shown["recovery_key"].as_str().expect("a key").split_at(9);
    store.kill(1);

    let register = NewRegister::start(&[]);
    let mut window = register.window();
    window
        .wait_for("Restore a store")
        .screenshot("restore-welcome")
        .tap("Restore a store")
        .screenshot("restore-form");
    window.tap("Head office").screenshot("restore-head-office");
    window
        .tap("Folder")
        .tap("Folder path")
        .type_text(path_str(&usb));
    window.tap("Recovery key").type_text(start).tap("Restore");
    window.wait_for("has a typo").screenshot("restore-typo");
    window.key("End").type_text(rest).tap("Restore");
    window
        .wait_for("The store is restored")
        .screenshot("restore-summary");
    window
        .tap("Start selling")
        .sign_in(Role::Cashier)
        .scan(ITEM);
    window
        .key("Shift+F12")
        .wait_for("-000001")
        .screenshot("restore-sale");
}

#[test]
fn a_register_that_cannot_start_says_why_and_starts_over() {
    let parent = tempfile::tempdir().expect("a temporary folder");
    let dir = parent.path().join("register");
    std::fs::create_dir(&dir).expect("a new folder");
    std::fs::write(dir.join(lane::LANE_FILE), "damaged").expect("a new file");

    let _lane = start_supervised(&dir, &[]);
    TestWindow::open(&dir)
        .wait_for("Its data is damaged")
        .screenshot("cannot-start")
        .tap("Start over")
        .tap("I have a backup or another register, or I want an empty store")
        .tap("Start over")
        .wait_for("Restore a store");

    let mut folders = parent.path().read_dir().expect("a folder").flatten();
    assert!(folders.any(|folder| folder.path().join(lane::LANE_FILE).exists()));
}
