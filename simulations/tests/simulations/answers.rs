//! Tests of a lane's answers to its cashier while the rest of the store is slow or unreachable.

use crate::common::Workspace;

fn trace(seed: u64, top: &str, bottom: &str) -> String {
    Workspace::new(top, bottom)
        .log(seed, "simulations::cashier=trace")
        .passing_text()
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_slow_link_delays_tenders_and_refunds_but_refuses_none() {
    for one_way_ms in [50, 250] {
        let mut bottom = format!(
            "approvals_max = 0\nrefusals_max = 0\n[[fault]]\nkind = 'slow-link'\nlinks = ['1>2', '2>1']\n\
             delay_ms = [{one_way_ms}, {one_way_ms}]\nat = '3s'\nduration = '17s'\n"
        );
        for (at, action) in [(10, "redeem"), (13, "refund"), (16, "resume")] {
            bottom += &format!(
                "[[customer]]\nat = '{at}s'\nlanes = [2]\naction = '{action}'\nresource = 'r-{at}'\nsuccesses = 1\n"
            );
        }

        let top = "lanes = 2\nduration = '20s'\nall_tenders = true\n\
                   workload = { scans = 1, returns_permille = 0, suspends_permille = 0 }";
        let trace = trace(1, top, &bottom);
        assert!(
            trace.contains("lane-2 Tender(") && !trace.contains("NotConfirmed"),
            "{trace}"
        );
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn neither_side_of_a_cut_cable_denies_what_the_other_has_issued() {
    let top = "lanes = 2\nduration = '30s'\nall_tenders = true\n\
               workload = { rate = 40, scans = 1, returns_permille = 400, credit_permille = 700, \
               suspends_permille = 200 }";
    let faults = "[[fault]]\nkind = 'isolate-all'\nat = '2s'\nduration = '27s'\n\
                  [[fault]]\nkind = 'wan-down'\nat = '2s'\nduration = '27s'";

    // Every run checks the answers, but one run may not ask every question.
    let trace = [1, 2, 3].map(|seed| trace(seed, top, faults)).join("\n");
    for (lane, record) in [
        ("lane-2 ", "Gift card"),
        ("lane-1 ", "Gift card"),
        ("lane-2 ", "Receipt"),
        ("lane-1 ", "Sale"),
    ] {
        let answer = format!("CannotCheck {{ what: \"{record}");
        let is_answer = |line: &str| line.contains(lane) && line.contains(&answer);
        assert!(trace.lines().any(is_answer), "{lane}{record}: {trace}");
    }
}

/// Lane 1 closes last, so it has the vote, and last saw lane 2 shut down. Lane 2 then sells for a while on its own.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_lane_does_not_deny_what_a_peer_issued_while_it_was_off() {
    let top = "lanes = 2\nstandalone = true\nduration = '45s'\nall_tenders = true\n\
               workload = { rate = 40, scans = 1, returns_permille = 400 }";
    let mut faults = String::new();
    for (lane, at, off) in [(2, 2, 6), (1, 5, 17), (2, 19, 25)] {
        faults += "[[fault]]\nkind = 'restart'\n";
        faults += &format!("lane = {lane}\nat = '{at}s'\nduration = '{off}s'\n");
    }

    let trace = trace(1, top, &faults);
    let is_doubt = |line: &str| line.contains("lane-1 ") && line.contains("CannotCheck");
    assert!(trace.lines().any(is_doubt), "{trace}");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn value_crosses_stores_over_a_slow_line_and_while_one_is_closed() {
    Workspace::new("", "").run("run --scenario closed-store --seed 1");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_writes_off_the_reservations_of_a_lane_that_later_returns() {
    let top = "lanes = 3\nduration = '60s'\nall_tenders = true\nlimited_promotions = true\n\
               errands = ['settle', 'doorbuster']\nworkload = { rate = 6, scans = 1, credit_permille = 900 }";
    let fault = "[[fault]]\nkind = 'crash'\nlane = 2\nat = ['3s', '9s']\nduration = '45s'";

    // The lane must hold a reservation at the moment of its crash.
    let writes_off = |seed| trace(seed, top, fault).contains("writes off");
    assert!((6..16).any(writes_off));
}
