//! Replays an outage that was recorded on real processes.
//!
//! `outage.json` is the unedited output of `lanemesh diagnose` for three lanes in network namespaces. Lane 3's
//! cable was pulled, lane 1 was killed, and then the switch failed, while customers presented every kind of
//! resource that can be replayed.

use serde_json::{Value, json};

use crate::common::Workspace;

const BUNDLE: &str = include_str!("outage.json");

fn workspace(bundle: &str) -> Workspace {
    let workspace = Workspace::new("", "");
    workspace.write("bundle.json", bundle);
    workspace
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_real_outage_is_reproduced_and_other_settings_change_its_cost() {
    let workspace = workspace(BUNDLE);
    workspace.write("strict.toml", "[offline]\nrisk_max_minor = 0");
    // The command fails unless the modes and the refusals match.
    let report = workspace.run("replay bundle.json --store strict.toml");
    let replayed = &report["comparison"]["replayed"];
    let strict = &report["what_if"];
    assert!(
        replayed["refusals"].as_u64() > Some(10) && replayed["approvals"].as_u64() > Some(0),
        "{report}"
    );
    assert!(
        strict["refusals"].as_u64() > replayed["refusals"].as_u64(),
        "{report}"
    );
    assert_eq!(strict["risked_minor"], 0);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_recording_that_the_faults_do_not_explain_is_a_mismatch() {
    let forged = BUNDLE
        .replace("\"offline\"", "\"connected\"")
        .replace("\"granted\"", "\"refused\"");
    let output = workspace(&forged).output("replay bundle.json --duration 20s");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(
        (output.status.code(), &report["violations"]),
        (Some(1), &json!([]))
    );
    let comparison = &report["comparison"];
    assert!(
        comparison["modes"][2]["longest_ms"].as_u64() > Some(3_000),
        "{report}"
    );
    let [recorded, replayed] =
        ["recorded", "replayed"].map(|side| comparison[side]["refusals"].as_u64().unwrap());
    assert!(recorded > 2 * replayed, "{report}");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn offline_cards_are_replayed_and_a_higher_limit_has_a_price() {
    let visits = (0..6).map(|n| {
        let at = 30 + 10 * n;
        format!("{{ at = '{at}s', lane = 1, spends = 'offline-cards', amount = '10.00' }},")
    });
    let scenario = format!(
        "name = 'cards'\ndescription = ''\nlanes = 2\nall_tenders = true\nduration = '100s'\n\
         offline_cards_max = '30.00'\nexpect = {{ settles_within = '90s' }}\n\
         fault = [{{ kind = 'wan-down', at = '25s', duration = '65s' }}]\nrecorded.visits = [{}]",
        String::from_iter(visits)
    );
    let scenario = simulations::scenario::parse("cards.toml", &scenario).unwrap();
    let run = simulations::outage_replay::record_run(&scenario, 1).unwrap();
    assert_eq!(run.report.cost.risked_minor, 3_000);

    let workspace = workspace(&serde_json::to_string(&run.bundle).unwrap());
    workspace.write("high.toml", "[offline_cards]\nsum_max_minor = 100000");
    let report = workspace.run("replay bundle.json --store high.toml");
    let cost = |side: &Value| json!([side["refusals"], side["risked_minor"]]);
    assert_eq!(cost(&report["comparison"]["recorded"]), json!([3, 3_000]));
    assert_eq!(cost(&report["comparison"]["replayed"]), json!([3, 3_000]));
    assert_eq!(cost(&report["what_if"]), json!([0, 6_000]));
}

#[test]
fn unusable_input_is_explained() {
    for (bundle, options, words) in [
        (&BUNDLE[..100], "", "is not a bundle"),
        (
            &BUNDLE.replacen("\"at_ms\":", "\"at_ms\":9", 1),
            "",
            "impossible times",
        ),
        (
            BUNDLE,
            " --from 2001-01-01T00:00:00Z --duration 1h",
            "no lane was recording",
        ),
    ] {
        let output = workspace(bundle).output(&format!("replay bundle.json{options}"));
        assert!(
            String::from_utf8_lossy(&output.stderr).contains(words),
            "{output:?}"
        );
    }
}
