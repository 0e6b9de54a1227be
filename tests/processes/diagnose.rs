//! Tests that real lanes record an outage, and that `lanemesh diagnose` bundles it without personal data.

use std::path::Path;

use catalog::ResourceKind;
use model::ModeKind;
use recording::{FlightBundle, FlightEvent, FlightOutcome, FlightPeriod};

use crate::common::*;

const ALWAYS: FlightPeriod = 0..u64::MAX;
const GIFT_CARD: &str = "SECRET-WXYZ";

/// Returns the command's report and the bundle.
fn diagnose(dir: &Path) -> (Value, FlightBundle) {
    let out = dir.with_extension("json");
    let report = success(run_json(&[
        "diagnose",
        path_str(dir),
        "--out",
        path_str(&out),
    ]));
    let text = read_text(out);
    // Names have capitals, and codes, ids and keys have digits.
    for string in text.split('"').skip(1).step_by(2) {
        let is_word = string.chars().all(|c| matches!(c, 'a'..='z' | '-' | '_'));
        assert!(is_word || string == env!("CARGO_PKG_VERSION"), "{string}");
    }
    (report, serde_json::from_str(&text).expect("a bundle"))
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_outage_is_bundled_from_running_killed_and_damaged_lanes() {
    let mut store = start_store(2, false).await;
    let voter = store.leader_index().await;
    let [voter_dir, other_dir] = [voter + 1, 2 - voter].map(|number| store.lane_dir(number));
    let lane = &store.lanes[voter];
    lane.sign_in().await;
    lane.complete_sale(&format!("sell 20160 no {GIFT_CARD} / cash"))
        .await;
    store.wait_replicated().await;
    // Reading a recording also waits for its writes.
    assert_eq!(diagnose(&voter_dir).1.lanes[voter].sales(&ALWAYS).len(), 1);

    store.lanes[voter].kill();
    let lane = &store.lanes[1 - voter];
    lane.wait_offline().await;
    lane.sign_in_as(Role::Cashier).await;
    let tender = json!({ "type": "tender", "with": { "kind": "gift-card", "number": GIFT_CARD }, "amount": "0.25" });
    let at_risk = json!({ "type": "at-risk", "reason": "Ada is a regular", "command": tender });
    let approved =
        json!({ "type": "approved", "employee": "101", "pin": "4071", "command": at_risk });
    for second_try in [&tender, &approved] {
        lane.scan(ITEM).await;
        assert!(lane.try_execute(json_command(&tender)).await.is_err());
        assert_eq!(
            lane.try_execute(json_command(second_try)).await.is_ok(),
            *second_try == approved
        );
        lane.pay_cash().await;
    }
    let (report, bundle) = diagnose(&other_dir);
    assert_eq!(report["missing"], json!([voter + 1]));
    let visits = bundle.lanes[0]
        .visits(&ALWAYS)
        .into_iter()
        .map(|it| (it.last.kind, it.last.minor, it.last.outcome));
    let expected = [FlightOutcome::NeedsManager, FlightOutcome::Approved]
        .map(|it| (Some(ResourceKind::StoredValue), 25, it));
    assert_eq!(Vec::from_iter(visits), expected);
    assert!(
        !bundle
            .anywhere(&ALWAYS, &|it| it.mode == ModeKind::Offline)
            .is_empty()
    );

    let killed = diagnose(&voter_dir).1.lanes.remove(0);
    assert_eq!(killed.sales(&ALWAYS).len(), 1);
    assert_eq!(
        killed.records.last().map(|it| &it.event),
        Some(&FlightEvent::Died)
    );

    // The lane sells although its recording is damaged and its pulse cannot be written.
    let folder = voter_dir.join("recorder");
    for file in paths_in(&folder) {
        let bytes = std::fs::read(&file).expect("a file");
        write_file(&file, [&b"garbage"[..], &bytes].concat());
    }
    std::fs::remove_file(folder.join("pulse")).expect("a pulse");
    std::fs::create_dir(folder.join("pulse")).expect("a folder");
    store.lanes[voter].restart().await;
    store.lanes[voter].sell(ITEM).await;
    store.wait_connected().await;
    let (report, bundle) = diagnose(&other_dir);
    assert_eq!(report["missing"], json!([]));
    assert_eq!(bundle.lanes[voter].sales(&ALWAYS).len(), 2);
    assert!(bundle.lanes[voter].damaged_bytes >= 7);
}
