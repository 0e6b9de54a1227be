//! Tests syncing with head office when the quorum, a lane's WAN or bandwidth is missing.

use std::time::{Duration, Instant};

use hq::OfflineHq;

use super::lan::Host;
use super::store::LanStore;
use crate::common::*;

/// The longest that a sale may take to reach head office while any lane has a WAN.
const UPLOAD_TIME_MAX: Duration = Duration::from_secs(10);

impl LanStore {
    fn receipts_at_head_office(&self) -> u64 {
        let database = OfflineHq::open(&self.hq_dir());
        let totals = database.and_then(|database| database.totals(None));
        let totals = totals.expect("head office's database is readable");
        totals.iter().map(|row| row.total.sales.receipts).sum()
    }

    /// Waits until head office has `count` receipts, and returns how long that took.
    async fn wait_for_receipts(&self, count: u64, limit: Duration) -> Duration {
        let started = Instant::now();
        let arrived = poll(
            limit,
            POLL_INTERVAL,
            async || self.receipts_at_head_office(),
            |found| *found >= count,
        )
        .await;
        assert!(arrived.is_ok(), "{:#?}", self.lanes[0].status().await.hq);
        println!("receipt {count} arrived after {:?}", started.elapsed());
        started.elapsed()
    }
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_lane_without_a_quorum_uploads_and_reports_what_is_missing() {
    let Some(store) = LanStore::start_with_kettles().await else {
        return;
    };
    let index = store.other_indexes(&[store.leader_index().await])[0];
    let lane = &store.lanes[index];
    store.partition_lane(index);
    lane.sell("kettle").await;
    store.wait_for_receipts(1, UPLOAD_TIME_MAX).await;
    lane.wait_for_status("nothing is missing", |status| status.hq.lag_sales == 0)
        .await;

    store.cut_wan(&[index]);
    for sales in 1..=4 {
        lane.sell("kettle").await;
        let hq = lane.status().await.hq;
        assert!(
            hq.lag_sales == sales && hq.lag_entries >= 5 * sales && hq.lag_since.is_some(),
            "{hq:?}"
        );
    }
    lane.wait_for_status("the outage is shown", |status| status.hq.problem.is_some())
        .await;
    assert_contains!(
        lane.run_cli("status", &[]),
        "lacks 4 sales",
        "cannot be reached"
    );

    store.lan.heal();
    store.partition_lane(index);
    store.wait_for_receipts(5, UPLOAD_TIME_MAX).await;
    store.lan.heal();
    store.assert_consistent().await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_lane_without_a_quorum_receives_publications() {
    let Some(store) = LanStore::start_with_kettles().await else {
        return;
    };
    store.partition_lane(2);
    store.wait_partitioned(2).await;
    store.publish("prices.csv", "item_id,price\nkettle,12.00\n");

    let total = async || store.lanes[2].sell("kettle").await.totals.total;
    let arrived = poll(
        Duration::from_secs(30),
        SLOW_POLL_INTERVAL,
        total,
        |total| total.minor() == 1200,
    );
    arrived.await.expect("the price arrives");
}

/// Returns the bytes that a host has sent since its rate was limited, including all packet headers.
fn sent_bytes(host: &Host) -> u64 {
    let stats: Value = host
        .exec("tc -s -j qdisc show dev eth0")
        .parse()
        .expect("JSON");
    stats[0]["bytes"].as_u64().expect("a byte count")
}

/// Rings up sales of 11 different items, drawn from all over the sample store's catalog.
async fn sell_baskets(lane: &Lane, sales: std::ops::Range<usize>) {
    // These items need no weight, age check or other input.
    let is_plain = |row: &&str| {
        let row = row.trim_end_matches(',');
        row.ends_with("each,reduced") || row.ends_with("each,standard")
    };
    let ids = Vec::from_iter(
        sample::file_text("items")
            .lines()
            .filter(is_plain)
            .filter_map(|row| row.split(',').next()),
    );
    for sale in sales {
        let scans =
            (0..11).map(|line| format!("scan {} / ", ids[(sale * 11 + line) * 7_919 % ids.len()]));
        lane.complete_sale(&(String::from_iter(scans) + "cash"))
            .await;
    }
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_backlog_drains_over_a_slow_line_in_few_bytes() {
    // Reconnecting costs 10 to 40 kB of TLS handshakes and retransmissions, depending on which requests the outage
    // interrupted. The backlog must be large enough that this does not decide the result.
    const SALES: usize = 400;
    const BYTES_PER_SECOND: f64 = 8_000.0;
    let Some(store) = LanStore::start_with(1, overrides::FAST, sample::full()).await else {
        return;
    };
    let lane = &store.lanes[0];
    lane.run_commands("in 101 4071").await;
    store.assert_consistent().await;
    store.cut_wan(&[0]);
    // The batch that discovers the outage stays in its closed socket, and the kernel may still deliver it once
    // the line is back. Limit that duplicate to one sale, or its size would depend on the machine's speed.
    sell_baskets(lane, 0..1).await;
    lane.wait_for_status("the outage is shown", |status| status.hq.problem.is_some())
        .await;
    sell_baskets(lane, 1..SALES).await;

    for host in [&store.hosts[0], &store.hq_host] {
        host.exec("tc qdisc add dev eth0 root tbf rate 64kbit burst 1600 latency 2s");
    }
    store.lan.heal();
    lane.wait_for_status("the line is back", |status| status.hq.problem.is_none())
        .await;
    let before = sent_bytes(&store.hosts[0]);
    let elapsed = store
        .wait_for_receipts(SALES as u64, Duration::from_secs(120))
        .await;
    let sent = sent_bytes(&store.hosts[0]);
    let used = (sent - before) as f64 / elapsed.as_secs_f64() / BYTES_PER_SECOND;
    let per_sale = sent / SALES as u64;
    let percent = used * 100.0;
    println!("{per_sale} bytes per sale, using {percent:.0}% of the line");
    // This includes all headers, retransmissions, heartbeats and polls. The `slow-line` simulation bounds the
    // payload exactly.
    assert!(per_sale <= 950);
    store.assert_consistent().await;
}
