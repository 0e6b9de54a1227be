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
    let fields = object.as_object().unwrap_or_else(|| panic!("{shown}"));
    assert_eq!(fields.get("ok"), Some(&(code == DONE).into()), "{shown}");
    for key in keys {
        assert!(fields.contains_key(*key), "no {key} in {shown}");
    }
    object
}

/// Runs a command that must fail, and asserts that its error contains `words`.
fn check_refused(arguments: &[&str], code: i32, words: &str) {
    let object = check(arguments, code, &["error"]);
    let error = object["error"].as_str().unwrap_or_default();
    assert!(error.contains(words), "{arguments:?}: {error}");
}

fn write(dir: &Path, name: &str, content: &str) -> String {
    let file = dir.join(name);
    std::fs::write(&file, content).expect("the temporary folder can be written");
    path_str(&file).to_owned()
}

/// Promotions, items and baskets for the commands that work without a store.
struct Files {
    items: String,
    promotions: String,
    basket: String,
    baskets: String,
    wrong: String,
}

impl Files {
    fn write(dir: &Path) -> Files {
        let item = sample::items().remove(0);
        let id = &item.id.0;
        let basket = format!("item,quantity\n{id},2\n");
        let baskets =
            format!("basket_id,product_id,quantity,sales_value,retail_disc\nA,{id},2,3.00,0\n");
        Files {
            items: write(dir, "items.csv", sample::file_text("items")),
            promotions: write(dir, "promotions.toml", sample::file_text("promotions")),
            basket: write(dir, "basket.csv", &basket),
            baskets: write(dir, "baskets.csv", &baskets),
            wrong: write(dir, "wrong.toml", "this is no promotion"),
        }
    }
}

#[test]
fn commands_that_need_no_store_print_json() {
    let dir = tempfile::tempdir().expect("a temporary folder");
    let files = Files::write(dir.path());
    let price = |promotions: &str, code, keys: &[&str]| {
        let with = ["--catalog", &files.items, "--promotions", promotions];
        let basket_args = ["--basket", &files.basket, "--at", "2026-11-27T09:00"];
        check(&[&["price"], &with[..], &basket_args].concat(), code, keys);
    };
    price(&files.promotions, DONE, &["priced"]);
    price(&files.wrong, FAILED, &["problems"]);
    let catalog = ["--catalog", &files.items];
    let checked = |file: &str, code, keys: &[&str]| {
        check(
            &[&["promotions", "check", file], &catalog[..]].concat(),
            code,
            keys,
        );
    };
    checked(&files.promotions, DONE, &["promotions", "findings"]);
    checked(&files.wrong, FAILED, &["problems"]);
    let tried = |file: &str, code, keys: &[&str]| {
        let past = ["--baskets", &files.baskets, "--at", "2026-11-27T09:00"];
        check(
            &[&["promotions", "try", file], &catalog[..], &past].concat(),
            code,
            keys,
        );
    };
    tried(&files.promotions, DONE, &["baskets", "gross", "discount"]);
    tried(&files.wrong, FAILED, &["problems"]);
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
    let files = Files::write(store.dir.path());
    let lane = store.lane_dir(1);
    let lane = path_str(&lane);
    check(&["status", lane], DONE, &["store", "lane", "status"]);
    check(
        &with_manager_auth(&["invite", lane]),
        DONE,
        &["code", "addresses"],
    );
    let counts = ["kind", "imported", "problems", "problem_count"];
    check(
        &with_manager_auth(&["import", lane, &files.items]),
        DONE,
        &counts,
    );
    let rows = "item_id,description,department,price,tax\nX1,Soap,grocery,one,none\n";
    let damaged = write(store.dir.path(), "damaged.csv", rows);
    check(
        &with_manager_auth(&["import", lane, &damaged]),
        ROWS_SKIPPED,
        &counts,
    );
    check_refused(&["import", lane, "none.csv"], FAILED, "none.csv");
    let nobody = ["--manager", "100"];
    check_refused(
        &[&["retire", lane, "9"], &nobody[..]].concat(),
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
    let mut join = vec!["join", path_str(&dir), "--no-mdns", "--wait", "5"];
    join.extend(["--peer", &invitation.addresses[0]]);
    let wrong = [&join[..], &["--code", "0000-0000-0000-0000"]].concat();
    check_refused(&wrong, FAILED, "Check the code");
    let malformed = run_lanemesh(&[&join[..], &["--code", "nonsense"]].concat());
    assert_contains!(stderr_of(&malformed), "is not an invitation code");
    assert!(!dir.join("lane.toml").exists(), "the lane has joined");

    let right = [&join[..], &["--code", &invitation.code]].concat();
    check(&right, DONE, &["store", "lane", "number"]);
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
