//! Tests `lanemesh export`.

use std::fs;
use std::path::Path;
use std::process::Output;

use ledger::Fact;

use super::{LATER_VERSION, StoreFixture};
use crate::common::*;

fn export(dir: &Path, more: &[&str]) -> Output {
    run_lanemesh(&[&["export", path_str(dir)], more].concat())
}

#[track_caller]
fn assert_export_fails(dir: &Path, more: &[&str], message: &str) {
    let output = export(dir, more);
    assert_eq!(output.status.code(), Some(1));
    assert_contains!(stderr_of(&output), message);
}

fn lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| line.parse().unwrap()).collect()
}

#[test]
fn exports_all_journals_or_a_single_one() {
    let store = StoreFixture::create(1);
    let check = |more: &[&str], lanes: &[usize]| {
        let output = export(&store.dir(1), more);
        let lines = lines(&stdout_of(&output));
        let entries = lanes.iter().flat_map(|lane| store.entries_of(*lane));
        for (line, entry) in itertools::zip_eq(&lines, entries) {
            assert_eq!(line["lane"], entry.lane.to_string());
            assert_eq!(line["seq"], entry.seq);
            assert_eq!(line["hash"], entry.hash().to_string());
        }
        assert_eq!(
            stderr_of(&output),
            format!("{} entries exported.\n", lines.len())
        );
    };

    check(&[], &[0, 1, 2]);
    check(&["--lane", "3"], &[2]);
    check(&["--lane", &store.lane_id(0).to_string()], &[0]);
    check(&["--json", "--lane", "2"], &[1]);
    check(&["--lane", &"ab".repeat(16)], &[]);
}

#[test]
fn exported_lines_are_self_describing() {
    let store = StoreFixture::create(1);
    let lines = lines(&stdout_of(&export(&store.dir(0), &["--lane", "1"])));
    let started = &lines[0];
    assert_eq!(started["number"], 1);
    assert_eq!(started["at"], "2026-11-27T10:00:00Z");
    assert_eq!(started["hlc"]["wall_ms"], 1_795_773_600_000_u64);
    assert_eq!(started["fact"]["LaneStarted"]["name"], "Lane 1");
    // Each line contains the complete fact, so it can be deserialized again.
    for (line, entry) in lines.iter().zip(store.entries_of(0)) {
        let fact: Fact = serde_json::from_value(line["fact"].clone()).unwrap();
        assert_eq!(fact, entry.body().unwrap().fact);
    }
}

#[test]
fn an_entry_from_a_later_release_is_exported_as_raw_bytes() {
    let store = StoreFixture::create_with(|store| {
        store.record_with_version(LATER_VERSION, 0, Fact::LaneClosed)
    });
    let output = export(&store.dir(0), &["--lane", "1"]);
    let lines = lines(&stdout_of(&output));
    let last = lines.last().unwrap();
    let own = store.entries_of(0);
    assert_eq!(last["bytes"], hex::encode(&own[4].bytes));
    assert_contains!(
        json_str(&last["unreadable"]),
        &format!("version {LATER_VERSION}")
    );
    assert_contains!(stderr_of(&output), "1 of them cannot be read");
}

#[test]
fn the_output_file_is_written_atomically() {
    let store = StoreFixture::create(1);
    let file = store.root().join("entries.jsonl");
    let out = path_str(&file);
    let output = export(&store.dir(0), &["--json", "--out", out]);
    let summary = success(json_output(&output));
    let entries = store.entries.len();
    assert_eq!(summary["entries"], entries);
    assert_eq!(summary["lanes"], 3);
    assert_eq!(summary["ok"], true);
    assert_eq!(lines(&read_text(&file)).len(), entries);

    // If the export fails partway through a damaged journal, the old file is kept and no temporary file
    // remains.
    super::overwrite_page(&store.journal_path(0), 4096);
    let output = export(&store.dir(0), &["--out", out]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(lines(&read_text(&file)).len(), entries);
    assert!(!store.root().join("entries.jsonl.new").exists());
}

#[test]
fn reports_export_errors() {
    let store = StoreFixture::create(1);
    let dir = &store.dir(0);
    assert_export_fails(dir, &["--lane", "7"], "there is no lane 7");
    assert_export_fails(dir, &["--lane", "x"], "neither a lane number nor a lane id");
    assert_export_fails(store.root(), &[], "is not a lane's data directory");
    assert_export_fails(
        dir,
        &["--out", "/nowhere/x"],
        "/nowhere/x cannot be written",
    );
    fs::remove_file(store.journal_path(0)).unwrap();
    assert_export_fails(dir, &[], "journal.db");
}

#[test]
fn receipts_are_exported_as_a_table_and_as_a_poslog() {
    let store = StoreFixture::create(1);
    let receipts = |text: &str| text.matches("<ReceiptNumber>").count();
    let run = |more: &[&str]| {
        let output = export(&store.dir(1), more);
        assert!(std::str::from_utf8(&output.stdout).is_ok());
        (stdout_of(&output), stderr_of(&output))
    };
    let (log, stderr) = run(&["--format", "poslog"]);
    let sold = receipts(&log);
    assert!(sold > 0);
    assert_eq!(stderr, format!("{sold} transactions exported.\n"));
    assert!(log.starts_with("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<POSLog "));
    assert!(log.ends_with("</POSLog>\n"));
    let (table, stderr) = run(&["--format", "csv"]);
    assert_eq!(
        stderr,
        format!("{sold} receipts and other records exported.\n")
    );
    assert!(table.starts_with("\u{feff}receipt,lane,business_day,time,"));
    // Filter by business day and by lane.
    let (none, _) = run(&["--format", "csv", "--day", "2020-02-29"]);
    assert_eq!(none.lines().count(), 1);
    let day = table.lines().nth(1).unwrap().split(',').nth(2).unwrap();
    let of_day = run(&["--format", "poslog", "--day", day]);
    assert!((1..=sold).contains(&receipts(&of_day.0)));
    let of_lane = |lane: &str| receipts(&run(&["--format", "poslog", "--lane", lane]).0);
    assert_eq!(["1", "2", "3"].map(of_lane).iter().sum::<usize>(), sold);
}

#[test]
fn the_day_filter_needs_a_receipt_format_and_a_valid_date() {
    let store = StoreFixture::create(1);
    let dir = &store.dir(0);
    assert_export_fails(dir, &["--day", "2026-11-27"], "requires --format csv");
    assert_export_fails(dir, &["--from", "2026-11-27"], "require --format journal");
    let output = export(dir, &["--format", "csv", "--day", "today"]);
    assert_contains!(stderr_of(&output), "'today' is not a valid date");
}
