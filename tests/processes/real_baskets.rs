//! Robots ring up one tenth of a year's baskets on three lanes. Along the way, the test kills the leader and
//! then another lane. The totals on the lanes and at head office must match an independently computed total
//! to the cent.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use api::LaneStatus;
use lane_http::LaneClient;

use crate::common::*;

/// The sampling interval: every tenth basket is used.
const SAMPLE_INTERVAL: usize = 10;
const LANE_COUNT: usize = 3;
/// The timeout for ringing up all baskets.
const SELLING_TIMEOUT: Duration = Duration::from_secs(600);

/// Writes a tenth of the year's baskets to a file. Returns `None` if the data set is not available.
fn write_sampled_baskets(dir: &Path) -> Option<(PathBuf, PathBuf)> {
    use std::io::Read;
    let data = testkit::data_dir("the baskets are generated from the sample store")?;
    let packed = std::fs::read(data.join("baskets-store367-year.csv.gz")).expect("the baskets");
    let mut year = String::new();
    flate2::read::MultiGzDecoder::new(packed.as_slice())
        .read_to_string(&mut year)
        .expect("gzip text");
    let mut lines = year.lines();
    let mut tenth = format!("{}\n", lines.next().expect("a header"));
    let mut basket = ("", 0_usize);
    for line in lines {
        let id = line.split(',').next().unwrap_or_default();
        if id != basket.0 {
            basket = (id, basket.1 + 1);
        }
        if basket.1.is_multiple_of(SAMPLE_INTERVAL) {
            tenth.push_str(line);
            tenth.push('\n');
        }
    }
    let file = dir.join("baskets.csv");
    std::fs::write(&file, tenth).expect("a file");
    Some((data.join("catalog.csv.gz"), file))
}

/// Generates a baskets file from the sample store's items, in the same format as the real data set. Used on
/// machines that do not have the data set.
fn generate_baskets(dir: &Path) -> PathBuf {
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
    let path = dir.join("baskets.csv");
    std::fs::write(&path, file).expect("a file");
    path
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

async fn statuses(dir: &Path) -> Vec<Option<LaneStatus>> {
    let mut all = Vec::new();
    for n in 1..=LANE_COUNT {
        let client = LaneClient::from_dir(&dir.join(format!("lane-{n}")));
        all.push(match client {
            Ok(client) => client.status().await.ok(),
            Err(_) => None,
        });
    }
    all
}

/// Waits until some lane's status satisfies `fits`, and kills that lane. Fails at once if the demo exits.
async fn kill_a_lane(demo: &mut Child, dir: &Path, fits: impl Fn(&LaneStatus) -> bool) {
    let started = Instant::now();
    loop {
        if let Some(exit) = demo.try_wait().expect("the demo's status") {
            let stdout = demo.stdout.take().map(std::io::read_to_string);
            let stderr = demo.stderr.take().map(std::io::read_to_string);
            panic!("the demo ended early with {exit}: {stdout:?}\n{stderr:?}");
        }
        let all = statuses(dir).await;
        let busy = all.iter().flatten().map(|s| s.receipts).sum::<u64>() > 20;
        let found = all.iter().position(|s| s.as_ref().is_some_and(&fits));
        if busy
            && all.iter().flatten().count() == LANE_COUNT
            && let Some(index) = found
        {
            let address = api_address(&dir.join(format!("lane-{}", index + 1)));
            return send_signal(address.expect("the lane runs").pid, Signal::Kill);
        }
        assert!(started.elapsed() < SELLING_TIMEOUT, "no lane to kill");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[test]
#[ignore = "needs Python; run with --include-ignored"]
fn lanes_head_office_and_an_independent_sum_agree_to_the_cent() {
    if !has_program("python3") {
        return;
    }

    let temporary = tempfile::tempdir().expect("a folder");
    let dir = temporary.path().join("demo");
    let with_data = write_sampled_baskets(temporary.path());
    let baskets = match &with_data {
        Some((_, baskets)) => baskets.clone(),
        None => generate_baskets(temporary.path()),
    };
    let expected = independent_total(&baskets);

    let mut demo = lanemesh_command();
    demo.args(["demo", "--fresh", "--headless", "--robots", "3", "--json"]);
    demo.args(["--dir", path_str(&dir), "--baskets", path_str(&baskets)]);
    if let Some((catalog, _)) = &with_data {
        demo.args(["--catalog", path_str(catalog)]);
    }
    let demo = demo
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut demo = demo.spawn().expect("the demo starts");
    block_on(async {
        kill_a_lane(&mut demo, &dir, |status| status.is_leader).await;
        kill_a_lane(&mut demo, &dir, |status| !status.is_leader).await;
    });
    let started = Instant::now();
    let output = demo.wait_with_output().expect("the demo ends");
    assert!(started.elapsed() < SELLING_TIMEOUT + TIMEOUT);
    let report = success(json_output(&output));
    let gross = |value: &Value| value["gross_minor"].as_i64();
    assert_eq!(gross(&report["all_lanes"]), Some(expected), "{report:#}");
    assert_eq!(gross(&report["hq"]), Some(expected), "{report:#}");

    super::demo::verify_demo(&dir);
}
