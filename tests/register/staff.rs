//! Tests approvals, the lock, manager access and PIN recovery on real lanes.

use api::CommandRequest;
use model::Refusal;

use super::driver::{TestStore, TestWindow};
use crate::common::*;

fn touch_pin(window: &mut TestWindow, role: Role) {
    let person = sample::employee(role);
    window
        .tap(&person.name)
        .type_by_touch(&person.pin)
        .tap("Enter");
}

fn journal(store: &TestStore) -> String {
    store.lane(1).run_cli("export", &[])
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_three_line_return_asks_for_approval_once() {
    let store = TestStore::start(1);
    let mut window = store.window(1);
    window.sign_in(Role::Cashier);
    for item in plain_items(3) {
        window.scan(&item);
    }
    block_on(store.lane(1).pay_cash());
    window.wait_for_receipt();
    window.type_text("1-000001").key("F8").tap("Return items");
    window
        .scan("1")
        .scan("2")
        .scan("3")
        .key("Enter")
        .wait_for("Requested by")
        .screenshot("return-approval");
    touch_pin(&mut window, Role::Supervisor);
    window.wait_for("Return · 3 items · $");
    assert_eq!(
        (window.model().lines().len(), window.model().panels.len()),
        (3, 0)
    );
}

/// Starts the lane without the harness's automatic unlock.
fn launch(store: &TestStore) -> Lane {
    block_on(Lane::launch(&launcher(), &store.lane(1).dir, &[])).expect("the lane starts")
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_shutdown_locks_the_register_but_a_crash_does_not() {
    let mut store = TestStore::start(1);
    let mut window = store.window(1);
    window.sign_in(Role::Manager).scan("4225");
    store.kill(1);
    let mut lane = launch(&store);
    assert!(!block_on(lane.view()).register.locked);
    lane.process.stop();
    let lane = launch(&store);
    let request = CommandRequest {
        id: None,
        command: scan("4225"),
    };
    let refused = block_on(lane.client.execute(&request)).expect("the lane answers");
    assert_eq!(into_refusal(refused.unwrap_err()), Refusal::Locked);
    assert!(block_on(lane.client.get_json("/v1/reports/x")).is_err());
    touch_pin(
        window.wait_for("Register locked").screenshot("locked"),
        Role::Cashier,
    );
    window.wait_for_role(Role::Cashier);
    assert_eq!(
        (window.model().lines().len(), window.model().is_locked()),
        (1, false)
    );
    assert_contains!(journal(&store), r#""reason":"shutdown""#);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_adds_a_cashier_and_recovers_a_pin_without_a_quorum() {
    let mut store = TestStore::start(3);
    store.kill(2);
    store.kill(3);
    let mut window = store.window(1);
    window
        .sign_in(Role::Cashier)
        .open_from_manager_menu("Employees");
    touch_pin(&mut window, Role::Manager);
    window
        .tap("Add employee")
        .type_text("Lee Park")
        .tap("New PIN")
        .type_by_touch("7391");
    window
        .tap("Repeat PIN")
        .type_by_touch("7391")
        .tap("Save")
        .wait_for("Lee Park can now sign in");
    window
        .key("Escape")
        .key("Escape")
        .open_from_manager_menu("Backup");
    touch_pin(&mut window, Role::Manager);
    let code = window
        .tap("Recovery key")
        .wait_for("Replace key")
        .shown_code();
    window.tap("Done").key("Escape").key("Ctrl+L");
    window
        .tap("Lee Park")
        .type_by_touch("7391")
        .tap("Enter")
        .wait_until_gone("Register locked");

    let manager = sample::employee(Role::Manager);
    window.key("Ctrl+L");
    for (key, is_right) in [(code[5..].to_owned(), false), (code.to_lowercase(), true)] {
        window
            .tap("Forgot PIN?")
            .tap(&manager.name)
            .tap("Recovery key")
            .type_text(&key);
        window
            .tap("New PIN")
            .type_by_touch("5038")
            .tap("Repeat PIN")
            .type_by_touch("5038")
            .tap("Set new PIN");
        if !is_right {
            window
                .wait_for("not this store's recovery key")
                .tap("Back")
                .tap("Discard");
        }
    }
    window.wait_for_role(Role::Manager);
    store.restart(2, &[]);
    window.wait_for_view("the exception", |view| view.status.exceptions > 0);
    let journal = i18n::without_store_tags(&journal(&store));
    assert_contains!(
        journal,
        "pin-recovered",
        &format!(r#""author":"{}""#, manager.number)
    );
    assert_lacks!(journal, &code, &code.replace('-', ""));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_resets_a_pin_on_the_command_line() {
    let store = TestStore::start(1);
    let cashier = sample::employee(Role::Cashier);
    let lane = store.lane(1);
    let reset = |new: &str| {
        let file = store.write("new-pin", new);
        let arguments = [
            "employee",
            path_str(&lane.dir),
            &cashier.number,
            "pin",
            "--new-pin-file",
            &file,
        ];
        run_lanemesh(&with_manager_auth(&arguments))
            .status
            .success()
    };
    assert_eq!((reset("0000"), reset("7391")), (false, true));
    block_on(lane.run_commands(&format!("in {} 7391", cashier.number)));
}
