//! `bench all`: runs the benchmarks that have a target, and rewrites the manual's table.
//!
//! Each benchmark runs in its own process. A row whose benchmark fails or lacks a prerequisite says so, and the
//! command then fails.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use node::Report;
use serde_json::{Value, json};
use workload::measurements::machine_info;

const BEGIN_MARK: &str = "<!-- Start of the table that `bench all` writes. -->";
const END_MARK: &str = "<!-- End of the table. -->";

#[derive(Debug, Args)]
pub struct BenchAllArgs {
    /// The directory that `fetch-data.py` filled. Without it, the rows that need a real catalog are not measured.
    #[arg(long)]
    data: Option<PathBuf>,
    /// The URL of an empty PostgreSQL database. Without it, only SQLite is measured.
    #[arg(long)]
    database: Option<String>,
    /// The page whose table is replaced.
    #[arg(long, default_value = "node/docs/benchmarks.md")]
    page: PathBuf,
}

struct Benchmark {
    /// The arguments. `DATA`, `CATALOG` and `DATABASE` are placeholders.
    arguments: &'static str,
    /// Each row's label, the name of its measurement, and its target.
    rows: &'static [[&'static str; 3]],
}

#[rustfmt::skip]
const BENCHMARKS: &[Benchmark] = &[
    Benchmark {
        arguments: "ui --search-items 100",
        rows: &[
            ["Key to screen at 160 lines", "key → its line on the screen, lines 151 to 160", "p99 ≤ 16"],
            ["First frame", "start → first frame on the screen", "p50 ≤ 100"],
        ],
    },
    Benchmark {
        arguments: "store --catalog CATALOG --scans 1000 --only selling --only commits --only throughput",
        rows: &[
            ["Durable scan, in process", "scan → durable → answered, in process", "2.5 × fsync"],
            ["Durable scan, over HTTP", "scan → durable → answered, HTTP", ""],
            ["Ten-line receipt committed, leader", "10-line receipt → committed by quorum, HTTP, leader", "3 × etcd"],
            ["Ten-line receipt committed, follower", "10-line receipt → committed by quorum, HTTP, follower", "3 × etcd"],
            ["Throughput, 128 in flight", "facts committed, 128 in flight over 3 lanes", "≥ 4,616"],
        ],
    },
    Benchmark {
        arguments: "store --catalog CATALOG --only failover --kills 40",
        rows: &[["Failover, 40 kills", "leader killed → next committed fact", "worst ≤ 500"]],
    },
    Benchmark {
        arguments: "store --catalog CATALOG --only costs --idle-ms 60000",
        rows: &[
            ["Idle lane: CPU", "CPU use of an idle lane", "≤ 0.5"],
            ["Idle lane: disk writes", "disk writes of an idle lane", "≤ 10"],
            ["Idle lane: memory", "resident memory of a lane without a window", ""],
            ["Idle store: WAN traffic", "WAN traffic of an idle store", "≤ 5"],
            ["Written per 11-line sale, per lane", "written per 11-line sale, per lane", "≤ 200"],
        ],
    },
    Benchmark {
        arguments: "promotions --data DATA --only-try",
        rows: &[["`promotions try`, per basket", "promotions try, 50 lines × 1000 promotions", "p50 ≤ 2"]],
    },
    Benchmark {
        arguments: "office --data DATA --receipts 0 --requests 20",
        rows: &[
            ["Slowest chain page, 130 stocked stores", "stocked chain: slowest page", "≤ 500"],
            ["Chain Today, 2,000 stores", "the chain's Today", "p50 ≤ 200"],
        ],
    },
    Benchmark {
        arguments: "hq --data DATA --rounds 0 --rate 1000",
        rows: &[
            ["2,000 live stores, SQLite: delay", "live sale → durable at head office", "p99 ≤ 2,000"],
            ["2,000 live stores, SQLite: sales", "live sales", "1,000 offered"],
            ["2,000 live stores, SQLite: CPU per sale", "CPU time per live sale", ""],
        ],
    },
    Benchmark {
        arguments: "hq --data DATA --rounds 0 --rate 1000 --database DATABASE",
        rows: &[
            ["2,000 live stores, PostgreSQL: delay", "live sale → durable at head office", "p99 ≤ 2,000"],
            ["2,000 live stores, PostgreSQL: sales", "live sales", "1,000 offered"],
        ],
    },
];

pub fn run(args: &BenchAllArgs) -> Result<Report> {
    // Find a wrong path before the benchmarks run.
    page_with_table(args, "")?;

    let mut table = heading();
    let mut reports = Vec::new();
    for benchmark in BENCHMARKS {
        eprintln!("bench {}", benchmark.arguments);
        let report = run_benchmark(benchmark, args).unwrap_or_else(|error| {
            eprintln!("not measured: {error:#}");
            json!({ "ok": false, "error": format!("{error:#}") })
        });

        table.extend(benchmark.rows.iter().map(|row| format_row(*row, &report)));
        reports.push(report);
    }

    std::fs::write(&args.page, page_with_table(args, &table)?)?;
    Ok(Report::from_check(
        !table.contains("not measured"),
        table,
        json!({ "bench": "all", "reports": reports }),
    ))
}

fn page_with_table(args: &BenchAllArgs, table: &str) -> Result<String> {
    let path = args.page.display();
    let page =
        std::fs::read_to_string(&args.page).with_context(|| format!("cannot read {path}"))?;
    let (before, rest) = page
        .split_once(BEGIN_MARK)
        .context("the page has no marked table")?;
    let (_, after) = rest
        .split_once(END_MARK)
        .context("the page's table has no end mark")?;
    Ok(format!(
        "{before}{BEGIN_MARK}\n\n{table}\n{END_MARK}{after}"
    ))
}

fn heading() -> String {
    let git = Command::new("git")
        .args(["describe", "--always", "--dirty"])
        .output();
    let commit = match &git {
        Ok(output) if output.status.success() => String::from_utf8_lossy(&output.stdout),
        _ => "unknown".into(),
    };

    let machine = machine_info();
    let [build, cpu, os] =
        ["build", "cpu", "os"].map(|key| machine[key].as_str().unwrap_or("unknown"));
    format!(
        "Commit `{}`, {build} build, on {} cores ({cpu}, {os}).\n\n\
         | Measurement | Unit | p50 | p99 | Baseline p50 | Ratio | Target |\n\
         |---|---|--:|--:|--:|--:|--:|\n",
        commit.trim(),
        machine["cores"],
    )
}

fn run_benchmark(benchmark: &Benchmark, args: &BenchAllArgs) -> Result<Value> {
    let data = || args.data.as_ref().context("it needs --data");
    let has_display = ["DISPLAY", "WAYLAND_DISPLAY"]
        .iter()
        .any(|name| std::env::var_os(name).is_some());

    let mut command = platform::process::current_exe_command()?;
    for argument in benchmark.arguments.split(' ') {
        match argument {
            "ui" if std::env::consts::OS == "linux" && !has_display => {
                bail!("it needs a display")
            }
            "DATA" => command.arg(data()?),
            "CATALOG" => command.arg(data()?.join("catalog.csv.gz")),
            "DATABASE" => command.arg(args.database.as_ref().context("it needs --database")?),
            _ => command.arg(argument),
        };
    }

    let output = command.arg("--json").stderr(Stdio::inherit()).output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "the benchmark failed: {text}");
    Ok(serde_json::from_str(&text)?)
}

fn format_row([label, name, target]: [&str; 3], report: &Value) -> String {
    let mut measurements = report["measurements"].as_array().into_iter().flatten();
    let Some(found) = measurements.find(|it| it["name"] == name && it["n"] != 0) else {
        return format!("| {label} | | not measured | | | | {target} |\n");
    };

    let cells = ["p50", "p99", "baseline", "ratio"].map(|key| match found[key].as_f64() {
        Some(_) if key == "p99" && found["n"] == 1 => String::new(),
        Some(value) if value < 10.0 => format!("{value:.2}"),
        Some(value) if value < 100.0 => format!("{value:.1}"),
        Some(value) => format!("{value:.0}"),
        None if target.contains('×') => "not measured".to_owned(),
        None => String::new(),
    });
    let unit = found["unit"].as_str().unwrap_or_default();
    format!("| {label} | {unit} | {} | {target} |\n", cells.join(" | "))
}
