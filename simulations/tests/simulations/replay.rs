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
    let output = workspace(&forged)
        .command("replay bundle.json --duration 20s")
        .output()
        .unwrap();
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
        let output = workspace(bundle)
            .command(&format!("replay bundle.json{options}"))
            .output()
            .unwrap();
        assert!(
            String::from_utf8_lossy(&output.stderr).contains(words),
            "{output:?}"
        );
    }
}
