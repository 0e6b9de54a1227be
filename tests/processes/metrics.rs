//! Tests a lane's Prometheus metrics.

use std::net::TcpStream;

use crate::common::*;

const MANUAL: [&str; 3] = [
    include_str!("../../node/docs/operations/metrics.md"),
    include_str!("../../node/docs/operations/alerts.yml"),
    include_str!("../../node/docs/operations/dashboard.json"),
];

/// Returns the value of the first series of a metric whose labels contain `label`.
fn value(text: &str, metric: &str, label: &str) -> Option<u64> {
    let start = format!("lanemesh_{metric}{{");
    let line = text
        .lines()
        .find(|line| line.starts_with(&start) && line.contains(label))?;
    line.rsplit(' ').next()?.parse().ok()
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn metrics_show_sales_and_outages_and_match_the_manual() {
    let mut store = start_store(1, true).await;
    let address = store.reserve_address();
    let mut lane = store.lanes.remove(0);
    lane.reopen(&["--metrics", &address]).await;
    lane.wait_for_status("synced", |it| it.hq.problem.is_none())
        .await;
    store.hq_process().kill();
    sign_in_and_sell(&lane).await;
    lane.try_execute(scan("no-such-item")).await.unwrap_err();
    lane.wait_for_status("behind", |it| {
        it.hq.problem.is_some() && it.hq.lag_sales == 1
    })
    .await;

    let _silent_client = TcpStream::connect(&address).unwrap();
    let get = |path| http().get(format!("http://{address}{path}")).send();
    assert_eq!(get("/v1/view").await.unwrap().status(), 404);
    let text = get("/metrics").await.unwrap().text().await.unwrap();
    for (metric, label, expected) in [
        ("receipts_total", "lane=\"1\"", 1),
        ("scan_duration_seconds_count", "", 2),
        ("commands_total", "outage", 0),
        ("mode", "stopped", 0),
        ("sync_up", "", 0),
        ("sync_lag_sales", "", 1),
    ] {
        assert_eq!(
            value(&text, metric, label),
            Some(expected),
            "{metric} in {text}"
        );
    }
    assert!(
        value(&text, "commands_total", "refused") >= Some(1),
        "{text}"
    );
    let manual = MANUAL.concat();
    let words = manual.split(|c: char| c != '_' && !c.is_ascii_lowercase());
    for name in words.filter(|word| word.starts_with("lanemesh_")) {
        assert!(text.contains(name), "{name} is documented but not served");
    }
}
