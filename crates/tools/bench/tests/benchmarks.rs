//! Runs every benchmark once at a tiny size, and checks that it reports its measurements. Speed is not checked.

use std::process::{Command, Output};

use serde_json::Value;
use testkit::display::HeadlessDisplay;

/// Builds a `bench` command from space-separated arguments. The command uses synthetic data and has no
/// display.
fn bench(arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bench"));
    command.args(arguments.split_whitespace());
    for variable in ["LANEMESH_DATA", "DISPLAY", "WAYLAND_DISPLAY"] {
        command.env_remove(variable);
    }
    command
}

fn run(command: &mut Command, exit_code: i32) -> Output {
    let output = command.output().expect("the binary runs");
    assert_eq!(
        output.status.code(),
        Some(exit_code),
        "{command:?}:\n{}{}",
        String::from_utf8_lossy(&output.stderr),
        String::from_utf8_lossy(&output.stdout),
    );
    output
}

fn run_json(command: &mut Command, exit_code: i32) -> Value {
    let output = run(command.arg("--json"), exit_code);
    let report: Value = serde_json::from_slice(&output.stdout).expect("stdout is one JSON object");
    assert_eq!(report["ok"], exit_code == 0, "{report:#}");
    report
}

/// Returns all measurements in a report, including nested ones.
fn measurements(value: &Value) -> Vec<&Value> {
    match value {
        Value::Object(fields) if fields.contains_key("p50") => vec![value],
        Value::Object(fields) => fields.values().flat_map(measurements).collect(),
        Value::Array(values) => values.iter().flat_map(measurements).collect(),
        _ => Vec::new(),
    }
}

/// Runs a benchmark and returns its report. Asserts that every measurement has samples, and that the report
/// includes every measurement named in `expected`.
fn check(command: &mut Command, expected: &[&str]) -> Value {
    let report = run_json(command, 0);
    assert!(
        report["bench"].is_string() && report["machine"].is_object(),
        "{report:#}"
    );
    let measurements = measurements(&report);
    for measurement in &measurements {
        assert!(
            measurement["n"].as_u64() > Some(0),
            "no samples: {measurement}"
        );
    }
    for name in expected {
        assert!(
            measurements.iter().any(|found| found["name"] == *name),
            "no '{name}' in {report:#}"
        );
    }
    report
}

/// Fails when a benchmark is added. To fix the failure, write a test for the new benchmark in this file, and
/// then add its name to the list below.
#[test]
fn every_benchmark_has_a_test() {
    let help = run(&mut bench("--help"), 0).stdout;
    let help = String::from_utf8_lossy(&help);
    let commands = help.lines().skip_while(|line| *line != "Commands:").skip(1);
    let names: Vec<&str> = commands
        .take_while(|line| !line.is_empty())
        .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
        .filter(|name| !["", "help"].contains(name))
        .collect();
    assert_eq!(
        names.join(" "),
        "all history hq import office promotions reservations sale store ui"
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn hq() {
    check(
        &mut bench(
            "hq --stores 2 --sales 3 --rounds 1 --live-stores 3 --live-sales 2 --rate 10 --kill",
        ),
        &[
            "entries of a backlog",
            "11-line sale at rest",
            "live sale → durable at head office",
        ],
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn import() {
    check(
        &mut bench("import --items 100 --scans 2"),
        &[
            "100 items at all lanes",
            "peak resident memory of a lane",
            "scan, before",
            "scan, during the import",
        ],
    );
}

#[test]
fn promotions() {
    check(
        &mut bench("promotions --baskets 1 --promotions 10"),
        &[
            "5 lines × 10 promotions, sparse",
            "160 lines × 10 promotions, dense",
            "any 6 of 20 products, 100 bundles",
            "one more scan on 50 lines × 10, sparse",
            "each of 100 basket-wide discounts on 50 lines",
            "promotions try, 50 lines × 1000 promotions",
            "compiling 10 promotions",
        ],
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn reservations() {
    check(
        &mut bench("reservations --spends 10 --grants 1 --lanes 3 --sales 2"),
        &[
            "local spend from a share",
            "scan of a limited item, without reservations",
            "tender by gift card, with its grant by round trip",
            "sales that got the offer",
        ],
    );
}

#[test]
fn sale() {
    let report = check(
        &mut bench("sale --items 1 --promotions 10 --sales 1 --commands 50"),
        &[
            "scan → priced basket, line 160",
            "scans, quantities and voids, decided and applied",
        ],
    );
    for key in ["source", "items", "promotions", "measurements"] {
        assert!(report.get(key).is_some(), "no {key} in {report:#}");
    }
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn store() {
    let mut command = bench(
        "store --scans 10 --sales 1 --throughput-ms 50 --idle-ms 50 --kills 1 --starts 1 --pending 10 --soak-s 0",
    );
    let mut expected = vec![
        "scan → durable → answered, in process",
        "10-line receipt → committed by quorum, HTTP, follower",
        "elections in 0 s under load",
        "facts committed, 128 in flight over 3 lanes",
        "CPU use of an idle lane",
        "WAN traffic of an idle store",
        "written per 11-line sale, per lane",
        "leader killed → next committed fact",
        "start → first response",
        "set customer, 10 pending",
    ];
    let display = HeadlessDisplay::start();
    if let Some(display) = &display {
        command.env("DISPLAY", display);
        expected.push("start → first frame on the screen");
    }
    check(&mut command, &expected);
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn ui() {
    let Some(display) = HeadlessDisplay::start() else {
        return;
    };
    let mut command = bench(
        "ui --items 2000 --promotions 10 --search-items 100 --sales 1 --lines 30 --starts 1 --idle-ms 50",
    );
    check(
        command.env("DISPLAY", &display),
        &[
            "search per keystroke in 100 items",
            "key → its line on the screen, lines 1 to 10",
            "key → its line on the screen, lines 21 to 30",
            "window killed → back on the screen",
            "start → first frame on the screen",
            "idle CPU use, with the window",
        ],
    );
}

#[test]
fn all_replaces_only_the_table_and_shows_what_was_not_measured() {
    let manual = include_str!("../../../../node/docs/benchmarks.md");
    let page = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&page, manual).expect("the file is writable");

    run(bench("all --page").arg(page.path()), 1);

    let written = std::fs::read_to_string(&page).expect("the page");
    let [old, new] = [manual, &written].map(|text| Vec::from_iter(text.split("<!--")));
    assert_eq!((old[0], old[2]), (new[0], new[2]));
    assert!(
        new[1].contains("| Idle lane: CPU | | not measured |"),
        "{written}"
    );
}

#[test]
fn an_unusable_directory_is_reported_in_json() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let path = file.path().to_string_lossy();
    let report = run_json(bench("store").args(["--dir", &path]), 1);
    let error = report["error"].as_str().unwrap_or_default();
    assert!(error.contains(&*path), "{error}");
}

#[test]
fn a_usage_error_prints_nothing_on_standard_output() {
    let output = run(&mut bench("--json"), 2);
    assert!(
        output.stdout.is_empty() && !output.stderr.is_empty(),
        "{output:?}"
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn office() {
    check(
        &mut bench(
            "office --items 50 --receipts 20 --stocked-stores 2 --stores 3 --requests 1 --scans 2",
        ),
        &[
            "Today",
            "yearly report: item",
            "scan, while reports run",
            "stocked chain: slowest page",
            "the chain's Today",
        ],
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn history() {
    check(
        &mut bench("history --items 200 --days 20 --sales 6 --rounds 1"),
        &[
            "20 days: new lane → first sale",
            "20 days: disk per sealed receipt, all files",
            "20 days: verify after the restore",
        ],
    );
}
