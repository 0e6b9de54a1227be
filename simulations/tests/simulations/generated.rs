//! Tests of the generator, and one test for each failure that it has found. See `FOUND.md`.
//!
//! A seed draws another scenario whenever `swarm.toml` changes, so each test spells out what its seed needed.

use crate::common::{Workspace, check};

/// Runs a scenario that the generator once drew for `seed`.
fn check_drawn(seed: u64, scenario: &str) {
    let workspace = Workspace::new("", "");
    workspace.write("drawn.toml", scenario);
    workspace.run(&format!("run --scenario drawn.toml --seed {seed}"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_saved_scenario_gives_the_same_run() {
    let workspace = Workspace::new("", "");
    let drawn = workspace.run("generate --seed 1");
    workspace.write("drawn.toml", drawn["file"].as_str().unwrap());
    let [generated, saved] = ["swarm", "drawn.toml"]
        .map(|name| workspace.run(&format!("run --scenario {name} --seed 1")));
    assert_eq!(
        generated["trace_hash"].as_u64().unwrap(),
        saved["trace_hash"]
    );
}

#[test]
fn a_sweep_reports_what_it_never_reached() {
    let workspace = Workspace::new(
        "lanes = 1\nduration = '8s'\nerrands = ['corrections']\nworkload = { rate = 30, scans = 1 }",
        "",
    );
    let coverage = &workspace.run("sweep --scenario mine.toml --seeds 1")["coverage"];
    let lacks = |list: &str, name: &str| {
        coverage[list]["unreached"]
            .as_array()
            .unwrap()
            .contains(&name.into())
    };
    assert!(!lacks("commands", "discount") && lacks("commands", "take-over"));
    assert!(lacks("exceptions", "forged") && lacks("pairs", "split+cash"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn seed_38_the_only_voter_need_not_be_replaced() {
    check(
        38,
        "lanes = 2\nduration = '63s'\nworkload.rate = 1",
        "[[fault]]\nkind = 'dead-voter'\nat = '1s'\nduration = '61s'",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn seed_53_a_lane_needs_a_copy_of_the_store_to_continue() {
    check(
        53,
        "lanes = 2\nduration = '5s'\nworkload.scans = 1",
        "[[fault]]\nkind = 'majority-lost'\nat = '100ms'\nduration = '1s'",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn seed_105_a_store_of_three_demotes_a_dead_voter() {
    let report = check(
        105,
        "lanes = 3\nduration = '5s'\nworkload.rate = 2",
        "[[fault]]\nkind = 'dead-voter'\nat = '1s'\nduration = '1s'",
    );
    assert_eq!(report["kills"], 1);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn seed_118_the_void_of_a_duplicate_is_no_phantom_receipt() {
    // A duplicate depends on timing, so later seeds run until there is one.
    let mut reports = (118..150).map(|seed| check(seed,
        "lanes = 2\nduration = '15s'\nerrands = ['takeover']\nworkload = { rate = 15, scans = 1 }",
        "[[fault]]\nkind = 'slow-link'\nat = '1s'\nduration = '14s'",
    ));
    assert!(reports.any(|report| report["cost"]["exceptions"]["finished-twice"].is_u64()));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn seeds_217_and_341_a_strict_store_still_takes_serial_numbers_and_vouchers() {
    check(
        217,
        "lanes = 2\nduration = '12s'\nerrands = ['serial']\nall_tenders = true\noffline_policy = 'refuse'\n\
         workload = { rate = 30, scans = 1, credit_permille = 1000 }",
        "[[fault]]\nkind = 'split'\nat = '4s'\nduration = '8s'\n\
         [[fault]]\nkind = 'wan-down'\nat = '1s'\nduration = '11s'",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_clone_leaves_no_charge_unaccounted_for() {
    check(
        306,
        "lanes = 3\nduration = '8s'\nall_tenders = true\nworkload.scans = 1",
        "[[fault]]\nkind = 'cloned-disk'\nat = '6s'\nlane = 2",
    );
}

#[test]
fn seed_529_a_publication_can_conflict_with_the_initial_prices() {
    check(
        529,
        "lanes = 1\nduration = '3s'\nworkload.scans = 1\nclocks.offset_ms_max = 3_600_000",
        "[[fault]]\nkind = 'hq-publishes'\nat = '10ms'\nrepeat_after = '200ms'",
    );
}

#[test]
fn seed_562_shoppers_do_not_mind_a_rejected_publication() {
    check(
        562,
        "lanes = 1\nduration = '4s'\nall_tenders = true\nshoppers = true",
        "[[fault]]\nkind = 'hq-publishes'\nat = '1s'\nrepeat_after = '200ms'",
    );
}

/// Returns a fault that copies `lane`, after which only `other` writes anything.
fn idle_rollback(lane: u32, other: u32) -> String {
    format!(
        "[[fault]]\nkind = 'older-copy'\nat = '6s'\nlane = {lane}\n\
         [[fault]]\nkind = 'new-prices'\nat = '7s'\nlane = {other}"
    )
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_only_voter_notices_that_its_log_was_rolled_back() {
    check(
        1,
        "lanes = 2\nduration = '9s'\nworkload = { rate = 0.3, scans = 1 }",
        &idle_rollback(1, 2),
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_clone_of_the_only_voter_leaves_a_working_store() {
    check(
        1,
        "lanes = 2\nduration = '12s'\nworkload.scans = 1",
        "[[fault]]\nkind = 'cloned-disk'\nat = '5s'\nduration = '6s'\nlane = 1",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn takeovers_succeed_on_busy_lanes() {
    check(
        3,
        "lanes = 3\nduration = '9s'\nperipherals = true\nerrands = ['takeover']\n\
         workload = { rate = 60, scans = 1 }\nnetwork.delay_ms = [5, 10]",
        "",
    );
}

#[test]
fn a_failed_read_only_delays_a_receipt() {
    check(
        4,
        "lanes = 1\nduration = '9s'\nperipherals = true\n\
         workload = { rate = 60, scans = 1 }",
        "[[fault]]\nkind = 'disk-errors'\nat = '1s'\nduration = '7s'",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_count_between_tied_clocks_needs_a_recount() {
    check(
        4,
        "lanes = 2\nduration = '10s'\n\
         workload = { rate = 40, scans = 2, counts_permille = 500 }",
        "[[fault]]\nkind = 'clock-jump'\nat = '3s'\nby_ms = 3_000_000",
    );
}

#[test]
fn bad_records_are_reported_and_block_nothing() {
    let report = check(
        1,
        "lanes = 1\nduration = '20s'\nerrands = ['bad-record']\n\
         workload = { rate = 60, scans = 1 }",
        "[[fault]]\nkind = 'crash'\nat = '10s'\nduration = '1s'",
    );
    for kind in ["quarantined", "unreadable-fact", "not-counted"] {
        assert!(report["cost"]["exceptions"][kind].is_u64(), "{kind}");
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_follower_whose_log_was_rolled_back_is_readmitted() {
    check(
        1,
        "lanes = 2\nduration = '9s'\nworkload = { rate = 0.3, scans = 1 }",
        &idle_rollback(2, 1),
    );
}

#[test]
fn an_older_copy_of_the_only_lane_continues_as_a_new_lane() {
    let report = check(
        1,
        "lanes = 1\nduration = '6s'\nworkload.scans = 1",
        "[[fault]]\nkind = 'older-copy'\nat = '1s'\nduration = '5s'",
    );
    assert_eq!(report["cost"]["exceptions"]["lane-cloned"], 1);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn seed_412_a_clone_may_win_while_the_original_is_cut_off() {
    check(
        1,
        "lanes = 3\nduration = '12s'\nworkload.scans = 1",
        "[[fault]]\nkind = 'cloned-disk'\nat = '5s'\nlane = 2\n\
         [[fault]]\nkind = 'isolate'\nat = '4s'\nduration = '8s'\nlane = 2",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn neither_twin_stays_stopped_while_their_peers_fail() {
    check(
        30,
        "lanes = 3\nduration = '15500ms'\nall_tenders = true\noffline_cards_max = '30.00'\n\
         workload = { rate = 0.5, scans = 1 }",
        "[network]\ndelay_ms = [1, 10]\n\
         [wan]\ndelay_ms = [10, 400]\nlost_requests_permille = 0\nlost_responses_permille = 50\n\
         [timeouts]\nappend_timeout = '10s'\nautopilot_interval = '150ms'\n\
         dead_after = '10s'\nelection_max = '330ms'\nheartbeat = '150ms'\njournal_check = '500ms'\n\
         propose_timeout = '5s'\nstable_for = '3s'\n\
         [[fault]]\nkind = 'cloned-disk'\nat = '1s'\nduration = '12s'\n\
         [[fault]]\nkind = 'suspend'\nat = '2500ms'\nduration = '12s'\n\
         lane = 'leader'\n\
         [[fault]]\nkind = 'bad-sector'\nat = '1s'\nduration = '7s'\n\
         lane = 'leader'",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_receipt_from_head_office_is_refunded_while_its_lane_is_cut_off() {
    check(
        5,
        "lanes = 3\nduration = '20s'\nwan.delay_ms = [2, 5]\n\
         workload = { rate = 20, scans = 1, returns_permille = 800 }",
        "[[fault]]\nkind = 'isolate'\nat = '4s'\nduration = '16s'\nlane = 3",
    );
}

#[test]
fn a_saved_customer_is_journaled_after_a_crash_or_a_failed_write() {
    for fault in [
        "kind = 'crash-midway'\nduration = '300ms'\nrepeat_after = '100ms'",
        "kind = 'disk-errors'\nduration = '11s'",
    ] {
        check(
            5,
            "lanes = 1\nduration = '12s'\nerrands = ['erased-account']\n\
             workload = { rate = 60, scans = 1 }",
            &format!("[[fault]]\nat = '1s'\n{fault}"),
        );
    }
}

const LOSE_CUSTOMERS: &str =
    "[[fault]]\nkind = 'bad-sector'\nlane = 2\nlost_files = ['customers.db', 'customers.db-wal']";

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_lane_without_the_customers_does_not_deny_that_they_exist() {
    check(
        3,
        "lanes = 2\nduration = '9s'\nworkload = { rate = 20, scans = 1, loyalty_permille = 1000 }",
        &format!(
            "[[fault]]\nkind = 'isolate'\nat = '3s'\nduration = '6s'\nlane = 2\n{LOSE_CUSTOMERS}\nat = '4s'"
        ),
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_lane_that_restarts_without_its_customers_soon_gets_them_again() {
    let workspace = Workspace::new(
        "lanes = 2\nduration = '27s'\nerrands = ['corrections']\n\
         workload = { rate = 6, scans = 1, loyalty_permille = 0 }",
        &format!("{LOSE_CUSTOMERS}\nat = '2200ms'"),
    );
    // With some seeds, the lane loses power before it has made an offer of its own.
    for seed in 1..=8 {
        let log = workspace.log(seed, "simulations::cashier=trace");
        assert!(log.passing_text().contains("lane-2 Customer(SetCustomer"));
        let last_ms = |text: &str| {
            let last = log.events.iter().rfind(|it| it.message.contains(text))?;
            Some(last.at_ms)
        };
        // An empty lane asks its peers after 5 s. Their next unprompted offer would take 30 s.
        let due_ms = last_ms("is running as process").unwrap() + 6_000;
        assert!(last_ms("CustomersNotSynced").is_none_or(|at_ms| at_ms < due_ms));
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_clone_on_other_hardware_casts_no_vote() {
    // The checks excuse a second quorum only for a clone that cannot recognize itself.
    for (lanes, companion) in [(2, ""), (2, "companion = 2"), (3, "companion = 3")] {
        check(
            1,
            &format!("lanes = {lanes}\nduration = '30s'\nworkload = {{ rate = 3, scans = 1 }}"),
            &format!(
                "[[fault]]\nkind = 'clone-offline'\nat = '6s'\nduration = '23s'\nlane = 1\n\
                 new_hardware = true\n{companion}"
            ),
        );
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_only_voter_of_a_new_store_sells_without_its_log() {
    check(
        1,
        "lanes = 2\nduration = '6s'\nworkload = { rate = 3, scans = 1 }",
        "[[fault]]\nkind = 'bad-sector'\nat = '4s'\nlane = 1\nlost_files = ['raft.db']",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_peer_replaces_a_voter_that_lost_its_log_and_state() {
    check(
        1,
        "lanes = 2\nduration = '6s'\nworkload = { rate = 0.3, scans = 1 }",
        "[[fault]]\nkind = 'bad-sector'\nat = '4s'\nlane = 1\nlost_files = ['raft.db', 'store.db']",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_peer_replaces_a_voter_whose_image_predates_its_vote() {
    check(
        1,
        "lanes = 2\nduration = '6s'\nworkload = { rate = 1, scans = 1 }",
        "[[fault]]\nkind = 'older-copy'\nat = '3s'\nduration = '1s'\nlane = 2\n\
         [[fault]]\nkind = 'restart'\nat = '3500ms'\nduration = '100ms'\nlane = 1",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_copy_that_knows_none_of_its_peers_joins_them() {
    let report = check(
        1,
        "lanes = 2\nduration = '8s'\nworkload = { rate = 3, scans = 1 }",
        "[[fault]]\nkind = 'older-copy'\nat = '3s'\nduration = '3s'\nlane = 1\n\
         [[fault]]\nkind = 'wiped-disk'\nat = '4s'\nduration = '1s'\nlane = 2",
    );
    assert_eq!(report["cost"]["exceptions"]["lane-cloned"], 1);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn an_original_becomes_a_new_lane_after_its_spare_has_sold() {
    let report = check(
        1,
        "lanes = 3\nduration = '14s'\nworkload.scans = 1",
        "[[fault]]\nkind = 'spare-machine'\nat = '4s'\nduration = '9s'",
    );
    assert_eq!(report["cost"]["exceptions"]["lane-cloned"], 1);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_only_voter_learns_from_head_office_that_a_spare_has_led() {
    check(
        1,
        "lanes = 2\nduration = '8s'\nworkload = { rate = 10, scans = [1, 2] }\n\
         network.delay_ms = [1, 10]\nwan.delay_ms = [10, 400]\ntimeouts.journal_check = '10ms'",
        "[[fault]]\nkind = 'spare-machine'\nat = '4s'\nduration = '3s'\nlane = 1",
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_receipt_among_unapplied_replicas_is_not_unknown() {
    check_drawn(20601, include_str!("swarm-20601.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_fork_of_the_same_length_is_no_replica() {
    check_drawn(30508, include_str!("swarm-30508.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_wrong_pin_is_journaled_once_a_full_disk_has_space_again() {
    // The PIN must be the first write that fails, which happens in about one seed in eight.
    let workspace = Workspace::new(
        "lanes = 1\nduration = '6s'\nerrands = ['wrong-pins']\nworkload = { rate = 60, scans = 1 }",
        "[[fault]]\nkind = 'disk-full'\nat = '200ms'\nduration = '3s'",
    );
    workspace.run("sweep --scenario mine.toml --seeds 15..23");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_store_reunites_after_a_manager_continues_on_a_lane_with_a_clone() {
    check_drawn(71156, include_str!("swarm-71179.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_lane_that_a_clone_admitted_stays_in_the_store() {
    check_drawn(100328, include_str!("swarm-100328.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn uncharged_offline_cards_on_a_clone_raise_exceptions() {
    check_drawn(101200, include_str!("swarm-101200.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_bad_record_on_the_losing_branch_of_a_fork_may_be_quarantined() {
    check_drawn(103037, include_str!("swarm-103037.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_copy_from_before_a_join_reports_no_false_overspending() {
    check_drawn(103391, include_str!("swarm-103391.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_clone_and_an_outdated_lane_do_not_start_a_store_of_their_own() {
    check_drawn(103425, include_str!("swarm-103425.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn an_unseen_receipt_counts_even_if_a_rival_has_used_its_number() {
    check_drawn(103714, include_str!("swarm-103714.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_refund_is_not_paid_out_in_small_parts() {
    check_drawn(100076, include_str!("swarm-100076.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_clone_may_complete_an_interrupted_payment_at_each_start() {
    check_drawn(104665, include_str!("swarm-104665.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_voucher_is_not_used_up_by_a_free_sale() {
    check_drawn(105001, include_str!("swarm-105001.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_new_lane_resumes_its_own_ticket_before_its_admission_arrives() {
    check_drawn(110621, include_str!("swarm-110621.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_partly_refunded_return_can_finish_after_two_epochs() {
    check_drawn(110673, include_str!("swarm-110673.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn lanes_open_again_when_a_peer_knows_of_a_later_epoch() {
    check_drawn(1798728744490, include_str!("swarm-1798728744490.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_store_asks_for_card_results_before_it_reports_them_overdue() {
    check_drawn(1798727427706, include_str!("swarm-1798727427706.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_late_denial_answers_the_retry() {
    check_drawn(1798734511658, include_str!("swarm-1798734511658.toml"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_returned_full_price_unit_does_not_excuse_an_offer_over_its_limit() {
    check_drawn(1799553761877, include_str!("swarm-1799553761877.toml"));
}
