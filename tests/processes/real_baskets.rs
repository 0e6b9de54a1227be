//! Robots ring up one tenth of a year's baskets on three lanes. Along the way, the test kills the leader and
//! then another lane. The totals on the lanes and at head office must match an independently computed total
//! to the cent.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use api::LaneStatus;
use itertools::Itertools;

use super::demo::Demo;
use crate::common::*;

/// The sampling interval: every tenth basket is used.
const SAMPLE_INTERVAL: usize = 10;
const LANE_COUNT: u32 = 3;
/// The timeout for ringing up all baskets.
const SELLING_TIMEOUT: Duration = Duration::from_secs(600);

/// Writes a tenth of the year's baskets to `file`, and returns the path of their catalog. Returns `None` if the
/// data set is not available.
fn write_sampled_baskets(file: &Path) -> Option<PathBuf> {
    let data = testkit::data_dir("the baskets are generated from the sample store")?;
    let packed = std::fs::read(data.join("baskets-store367-year.csv.gz")).expect("the baskets");
    let decoder = flate2::read::MultiGzDecoder::new(packed.as_slice());
    let year = std::io::read_to_string(decoder).expect("gzip text");

    let mut lines = year.lines();
    let header = lines.next().expect("a header");
    let baskets = lines.chunk_by(|&line| line.split(',').next());
    let sampled = baskets
        .into_iter()
        .skip(SAMPLE_INTERVAL - 1)
        .step_by(SAMPLE_INTERVAL);
    let rows = sampled.flat_map(|(_, lines)| lines).join("\n");

    write_file(file, format!("{header}\n{rows}\n"));
    Some(data.join("catalog.csv.gz"))
}

/// Generates a baskets file from the sample store's items, in the same format as the real data set. Used on
/// machines that do not have the data set.
fn generate_baskets() -> String {
    let mut file = String::from(
        "basket_id,household_id,store_id,transaction_timestamp,product_id,quantity,sales_value,\
         retail_disc,coupon_disc,coupon_match_disc\n",
    );
    let items = Vec::from_iter(sample::plain_items().take(60));
    for basket in 1..=200_usize {
        for line in 0..(basket % 9 + 1) {
            let item = &items[(basket * 7 + line * 13) % items.len()];
            let quantity = (basket + line) % 3 + 1;
            // As in real baskets, some line totals are not divisible by the line's quantity.
            let cents = 99 + basket * 3 + line * 101;
            file.push_str(&format!(
                "{basket},1,1,2026-01-01 10:00:00,{item},{quantity},{}.{:02},0.10,0.0,0.0\n",
                cents / 100,
                cents % 100
            ));
        }
    }
    file
}

fn independent_total(baskets: &Path) -> i64 {
    let script = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../tests/processes/sum_baskets.py"
    );
    let output = Command::new("python3").arg(script).arg(baskets).output();
    let output = output.expect("python3 is needed for the independent sum: install it");
    let sum = String::from_utf8_lossy(&output.stdout).trim().parse();
    sum.unwrap_or_else(|_| panic!("{output:?}"))
}

/// Waits until some lane's status satisfies `fits`, and kills that lane. Fails at once if the demo exits.
fn kill_a_lane(demo: &mut Child, store: &Demo, fits: impl Fn(&LaneStatus) -> bool) {
    let started = Instant::now();
    loop {
        if let Some(exit) = demo.try_wait().expect("the demo's status") {
            let stdout = demo.stdout.take().map(std::io::read_to_string);
            let stderr = demo.stderr.take().map(std::io::read_to_string);
            panic!("the demo ended early with {exit}: {stdout:?}\n{stderr:?}");
        }

        let all: Option<Vec<_>> = (1..=LANE_COUNT)
            .map(|number| store.status(number))
            .collect();
        if let Some(all) = all
            && all.iter().map(|status| status.receipts).sum::<u64>() > 20
            && let Some(index) = all.iter().position(&fits)
        {
            let pid = store.pid(index as u32 + 1).expect("the lane runs");
            return send_signal(pid, Signal::Kill);
        }

        assert!(started.elapsed() < SELLING_TIMEOUT, "no lane to kill");
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
#[ignore = "needs Python; run with --include-ignored"]
fn lanes_head_office_and_an_independent_sum_agree_to_the_cent() {
    if !has_program("python3") {
        return;
    }

    let store = Demo::new();
    let baskets = store.dir.with_file_name("baskets.csv");
    let catalog = write_sampled_baskets(&baskets);
    if catalog.is_none() {
        write_file(&baskets, generate_baskets());
    }
    let expected = independent_total(&baskets);

    let mut demo = lanemesh_command();
    demo.args(["demo", "--fresh", "--headless", "--robots", "3", "--json"]);
    demo.args([
        "--dir",
        path_str(&store.dir),
        "--baskets",
        path_str(&baskets),
    ]);
    if let Some(catalog) = &catalog {
        demo.args(["--catalog", path_str(catalog)]);
    }
    let demo = demo
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut demo = demo.spawn().expect("the demo starts");
    kill_a_lane(&mut demo, &store, |status| status.is_leader);
    kill_a_lane(&mut demo, &store, |status| !status.is_leader);

    let started = Instant::now();
    let output = demo.wait_with_output().expect("the demo ends");
    assert!(started.elapsed() < SELLING_TIMEOUT + TIMEOUT);
    let report = success(json_output(&output));
    for place in ["all_lanes", "hq"] {
        assert_eq!(report[place]["gross_minor"], expected, "{report:#}");
    }

    store.verify();
}
