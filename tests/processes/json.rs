//! Tests the contract that scripts rely on: with `--json`, every command prints one JSON object on stdout,
//! even when it fails, and exits with the code listed in `lanemesh --help`.
//!
//! `demo` has its own tests, and successful runs of `recover` and `retire` are tested in `members`.

use std::net::TcpListener;
use std::path::Path;

use crate::common::*;

const DONE: i32 = 0;
const FAILED: i32 = 1;
const USAGE: i32 = 2;
const NOT_RUNNING: i32 = 3;
const ROWS_SKIPPED: i32 = 4;

/// Runs a command with `--json`. Asserts that it exits with `code` and that the printed object has the given
/// `keys`.
fn check(arguments: &[&str], code: i32, keys: &[&str]) -> Value {
    let (exit_code, object) = run_json(arguments);
    let shown = format!("{arguments:?}: {object:#}");
    assert_eq!(exit_code, code, "{shown}");
    assert_eq!(object["ok"], code == DONE, "{shown}");
    for key in keys {
        assert!(object.get(key).is_some(), "no {key} in {shown}");
    }
    object
}

/// Runs a command that must fail, and asserts that its error contains `words`.
fn check_refused(arguments: &[&str], code: i32, words: &str) {
    let object = check(arguments, code, &["error"]);
    assert_contains!(json_str(&object["error"]), words);
}

fn write(dir: &Path, name: &str, content: &str) -> String {
    let file = dir.join(name);
    write_file(&file, content);
    path_str(&file).to_owned()
}

#[test]
fn commands_that_need_no_store_print_json() {
    let dir = tempfile::tempdir().expect("a temporary folder");
    let file = |name, content: &str| write(dir.path(), name, content);
    let id = sample::items().remove(0).id;
    let items = file("items.csv", sample::file_text("items"));
    let promotions = file("promotions.toml", sample::file_text("promotions"));
    let wrong = file("wrong.toml", "this is no promotion");
    let basket = file("basket.csv", &format!("item,quantity\n{id},2\n"));
    let baskets = file(
        "baskets.csv",
        &format!("basket_id,product_id,quantity,sales_value,retail_disc\nA,{id},2,3.00,0\n"),
    );

    // Appends a valid promotions file to the command, and then an invalid one.
    let check_both = |command: &[&str], keys: &[&str]| {
        let valid = [command, &[promotions.as_str(), "--catalog", &items]].concat();
        check(&valid, DONE, keys);
        let invalid = [command, &[wrong.as_str(), "--catalog", &items]].concat();
        check(&invalid, FAILED, &["problems"]);
    };
    let at = "2026-11-27T09:00";
    check_both(
        &["price", "--basket", &basket, "--at", at, "--promotions"],
        &["priced"],
    );
    check_both(&["promotions", "check"], &["promotions", "findings"]);
    check_both(
        &["promotions", "try", "--baskets", &baskets, "--at", at],
        &["baskets", "gross", "discount"],
    );

    check(&["schema", "promotions"], DONE, &["schema"]);
    check(&["schema", "settings"], DONE, &["schema"]);
}

#[test]
fn commands_report_a_missing_lane_in_json() {
    let dir = tempfile::tempdir().expect("a temporary folder");
    let path = |name: &str| path_str(&dir.path().join(name)).to_owned();
    let none = path("none");
    let file = write(dir.path(), "file", "no folder");
    let made = path("made");

    check(&["store", "create", &made], DONE, &["store", "lane"]);
    check_refused(
        &["store", "create", &made],
        FAILED,
        "already contains a lane",
    );
    check_refused(&["lane", &none], FAILED, &none);
    check_refused(&["export", &none, "--out", &file], FAILED, &none);
    check_refused(&["diagnose", &none], FAILED, &none);
    check_refused(&["diagnose", &made], FAILED, "nothing was recorded");
    check_refused(&["hq", &file], FAILED, &file);
    check(&["verify", &none], FAILED, &["checked", "problems"]);

    // Try both a lane that exists but is not running, and one that does not exist.
    for lane in [&made, &none] {
        check_refused(&["status", lane], NOT_RUNNING, lane);
        check_refused(&["invite", lane], NOT_RUNNING, lane);
        check_refused(&["recover", lane, "--yes"], NOT_RUNNING, lane);
        check_refused(&["import", lane, &file], NOT_RUNNING, lane);
        check_refused(
            &["retire", lane, "2", "--manager", "100"],
            NOT_RUNNING,
            lane,
        );
    }
    check_refused(
        &["export", &made, "--out", &file],
        FAILED,
        "never have been started",
    );

    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let listen = taken.local_addr().expect("an address").to_string();
    check_refused(&["hq", &path("hq"), "--listen", &listen], FAILED, &listen);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn commands_at_a_running_lane_print_json() {
    let store = start_store(1, false).await;
    let items = store.write("items.csv", sample::file_text("items"));
    let lane = path_str(&store.lanes[0].dir);
    check(&["status", lane], DONE, &["store", "lane", "status"]);
    check(
        &with_manager_auth(&["invite", lane]),
        DONE,
        &["code", "addresses"],
    );
    let counts = ["kind", "imported", "problems", "problem_count"];
    check(
        &with_manager_auth(&["import", lane, &items, "--yes"]),
        DONE,
        &counts,
    );
    let rows = "item_id,description,department,price,tax\nX1,Soap,grocery,one,none\n";
    let damaged = store.write("damaged.csv", rows);
    check(
        &with_manager_auth(&["import", lane, &damaged]),
        ROWS_SKIPPED,
        &counts,
    );
    check_refused(&["import", lane, "none.csv"], FAILED, "none.csv");
    check_refused(
        &["retire", lane, "9", "--manager", "100"],
        FAILED,
        "no lane '9'",
    );
    check_refused(&["recover", lane, "--yes"], FAILED, "the store is working");
    check(&["verify", lane], DONE, &["checked", "problems"]);
    let out = store.path("journal.jsonl");
    let written = ["file", "lanes", "entries", "unreadable"];
    check(&["export", lane, "--out", path_str(&out)], DONE, &written);

    let invitation = store.lanes[0].invite().await;
    let dir = store.path("second");
    let peer = &invitation.addresses[0];
    let join = |code| {
        [
            "join",
            path_str(&dir),
            "--no-mdns",
            "--wait",
            "5",
            "--peer",
            peer,
            "--code",
            code,
        ]
    };
    check_refused(&join("0000-0000-0000-0000"), FAILED, "Check the code");
    let malformed = run_lanemesh(&join("nonsense"));
    assert_contains!(stderr_of(&malformed), "is not an invitation code");
    assert!(!dir.join("lane.toml").exists(), "the lane has joined");

    check(
        &join(invitation.code.as_str()),
        DONE,
        &["store", "lane", "number"],
    );
}

/// A usage error must not print anything that a script could mistake for a result.
#[test]
fn a_wrong_command_line_prints_nothing_on_standard_output() {
    for arguments in [
        &["stauts"][..],
        &["status"],
        &["import", "lane-1"],
        &["demo", "--lanes", "0"],
        &["price", "--currency", "ducats"],
        &["store"],
    ] {
        let output = run_lanemesh(&[arguments, &["--json"]].concat());
        assert_eq!(output.status.code(), Some(USAGE), "{output:?}");
        assert!(output.stdout.is_empty(), "{output:?}");
        assert!(!output.stderr.is_empty(), "{output:?}");
    }
}
