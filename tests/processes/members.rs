//! Tests membership changes: a wiped disk, a lost majority, dead voters, closing time and the next morning.
//! Each test uses real processes.

use std::time::{Duration, Instant};

use api::{LaneStatus, Mode};
use model::Refusal;
use sync::HqLink;

use super::restore::run;
use crate::common::*;

const MANAGER_PIN: &str = "4071";

async fn sell_and_replicate(lane: &Lane, sales: usize) {
    if lane.view().await.register.cashier.is_none() {
        // Wait until the new lane's first entry is applied. The employee records come earlier in the log, so
        // by then the lane knows the employees.
        lane.wait_replicated().await;
        lane.sign_in().await;
    }
    for item in plain_items(sales) {
        lane.sell(&item).await;
    }
    lane.wait_replicated().await;
}

async fn sell_at_every_lane(store: &Store, sales: usize) {
    for lane in &store.lanes {
        sell_and_replicate(lane, sales).await;
    }
}

fn retire(member: &Lane, lane: u32, pin: &str) -> (i32, Value) {
    run_json(&with_manager_pin(
        &["retire", path_str(&member.dir), &lane.to_string()],
        pin,
    ))
}

fn recover(lane: &Lane, pin: &str) -> (i32, Value) {
    run_json(&with_manager_pin(
        &["recover", path_str(&lane.dir), "--yes"],
        pin,
    ))
}

fn voter_count(status: &LaneStatus) -> usize {
    status.lanes.iter().filter(|lane| lane.voter).count()
}

/// Starts a two-lane store whose first lane has sold two gift cards of 25.00, `GC-1` and `GC-2`. A lane may
/// risk 30.00 per day.
async fn start_with_gift_cards(with_hq: bool) -> Store {
    let store = start_store(2, with_hq).await;
    let items = "item_id,description,department,price,tax\nkettle,Kettle,Household,28.80,none\n";
    let lane = &store.lanes[0];
    lane.import("items", items).await;
    lane.import("settings", "[offline]\nrisk_max_minor = 3000")
        .await;
    run(
        lane,
        "sell 20160 no GC-1 / cash / sell 20160 no GC-2 / cash",
    )
    .await;
    store.wait_uploaded().await;
    store
}

/// Tries to pay for a kettle with a gift card and cash, without any approval.
async fn pay_with_card(lane: &Lane, card: &str) -> Result<(), Refusal> {
    run(lane, "scan kettle").await;
    let paid = lane
        .try_commands(&format!("with gift-card {card}"))
        .await
        .map(drop);
    run(lane, if paid.is_ok() { "cash" } else { "void sale" }).await;
    paid
}

/// Waits until the lanes are a working store with no open exception, then verifies it.
async fn assert_reunited(store: &Store) {
    store.wait_connected().await;
    for lane in &store.lanes {
        lane.wait_for_exceptions(0).await;
    }
    store.assert_complete().await;
}

async fn wait_until_certain(lane: &Lane) {
    lane.wait_for_status("the store works at no risk", |status| {
        status.mode == Mode::Connected && !has_warning(status, "working without")
    })
    .await;
}

fn has_warning(lane: &LaneStatus, words: &str) -> bool {
    lane.warnings.iter().any(|warning| warning.contains(words))
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_wiped_lane_joins_as_a_new_one_and_the_old_one_is_retired() {
    let mut store = start_store(3, true).await;
    sell_and_replicate(&store.lanes[2], 2).await;
    let mut wiped = store.lanes.remove(2);
    wiped.kill();
    std::fs::remove_dir_all(&wiped.dir).expect("the folder can be removed");
    join(
        &store.lanes[0],
        &wiped.dir,
        &["--lane-name", "Lane 3 again"],
    )
    .await;
    let again = start_lane(&wiped.dir, &[]).await;
    let (code, refused) = retire(&store.lanes[0], 3, "0");
    assert!(code == 1 && refused["ok"] == false, "{refused}");
    let retired = success(retire(&store.lanes[0], 3, MANAGER_PIN));
    assert_eq!(retired["number"], 3);
    store.lanes.push(again);
    for lane in &store.lanes {
        lane.wait_for_status("the new lane replaces the old one as a voter", |status| {
            let numbers = status.lanes.iter().map(|lane| lane.number);
            numbers.eq([1, 2, 4]) && status.lanes.iter().all(|lane| lane.voter && lane.reachable)
        })
        .await;
    }
    sell_and_replicate(&store.lanes[2], 2).await;
    store.assert_complete().await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_continues_without_its_majority_and_an_absent_lane_returns() {
    let mut store = start_store(3, true).await;
    sell_at_every_lane(&store, 2).await;
    store.wait_uploaded().await;
    // Lane 2 is gone permanently. Lane 1 makes a sale that no other lane sees before it goes down.
    store.lanes[1].kill();
    store.lanes[2].kill();
    store.lanes[0].sell(ITEM).await;
    store.lanes[0].kill();
    let last = start_lane(&store.lane_dir(3), &[]).await;
    let (code, unconfirmed) = run_at_lane(&last, "recover");
    assert_eq!(
        (code, &unconfirmed["waiting_for"]),
        (1, &json!([1, 2])),
        "{unconfirmed}"
    );
    assert_fails(run_at_lane(&last, "recover --yes"), "manager");
    assert_fails(recover(&last, "0000"), "PIN");
    let expected = json!({ "ok": true, "epoch": 2, "without": [1, 2] });
    assert_eq!(recover(&last, MANAGER_PIN), (0, expected));
    sell_and_replicate(&last, 1).await;
    assert_contains!(last.run_cli("status", &[]), "epoch 2");

    // Lane 1 is repaired. It returns under its own number and brings its sale with it.
    let repaired = start_lane(&store.lane_dir(1), &[]).await;
    sell_and_replicate(&repaired, 1).await;
    assert_eq!(repaired.view().await.lane_number, 1);
    last.wait_for_status("only lane 2 is missing", |status| {
        status.exceptions == 1 && has_warning(status, "working without Lane 2.")
    })
    .await;
    success(retire(&last, 2, MANAGER_PIN));
    last.wait_for_status("the limit is lifted", |status| {
        status.lanes.len() == 2 && status.exceptions == 0 && !has_warning(status, "working without")
    })
    .await;
    store.lanes = vec![repaired, last];
    store.wait_uploaded().await;
    // Two sales on each lane, one offline, and one on each remaining lane afterward.
    assert_eq!(store.receipt_count().await, 3 * 2 + 1 + 2);
    store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_without_a_manager_continues_without_credentials() {
    let mut store = start_empty_store().await;
    store.join_lane(2).await;
    store.lanes[1].wait_replicated().await;
    store.lanes[0].kill();

    let second = &store.lanes[1];
    let recovered = success(run_at_lane(second, "recover --yes"));
    assert_eq!(recovered["without"], json!([1]));
    second.wait_connected().await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_retired_lane_is_told_so_by_a_lane_that_it_has_never_met() {
    let mut store = start_store(2, false).await;
    store.lanes[1].stop();
    store.join_lane(3).await;
    store.lanes[2].wait_replicated().await;
    success(retire(&store.lanes[2], 2, MANAGER_PIN));
    store.lanes[0].stop();

    store.lanes[1].restart().await;
    store.lanes[1]
        .wait_for_status("the lane has left", |status| status.has_left)
        .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_only_voter_passes_on_its_vote_when_it_is_retired() {
    // The third lane is off, so the second cannot start an epoch by itself. The manager is at either of the others.
    for at in [1, 0] {
        let mut store = start_store(3, false).await;
        store.lanes[2].stop();
        let is_only_voter = |status: &LaneStatus, number| {
            let voters = status.lanes.iter().filter(|lane| lane.voter);
            voters.map(|lane| lane.number).eq([number])
        };
        store.lanes[1]
            .wait_for_status("lane 1 has the only vote", |status| {
                is_only_voter(status, 1)
            })
            .await;

        success(retire(&store.lanes[at], 1, MANAGER_PIN));
        store.lanes[1]
            .wait_for_status("lane 2 has the vote", |status| {
                is_only_voter(status, 2) && status.mode == Mode::Connected
            })
            .await;
        sell_and_replicate(&store.lanes[1], 1).await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_retired_lane_that_opened_alone_stops_granting_once_it_meets_the_store() {
    let mut store = start_with_gift_cards(false).await;
    store.lanes[1].stop();
    success(retire(&store.lanes[0], 2, MANAGER_PIN));
    store.lanes[0].stop();

    store.lanes[1].restart().await;
    store.lanes[1]
        .wait_for_warning("working without Lane 1.")
        .await;
    success(recover(&store.lanes[1], MANAGER_PIN));

    store.lanes[0].restart().await;
    let is_out = |status: &LaneStatus| status.has_left && status.mode != Mode::Connected;
    let retired = &store.lanes[1];
    retired.wait_for_status("the lane has left", is_out).await;
    assert_matches!(
        pay_with_card(retired, "GC-1").await,
        Err(Refusal::RiskNeeded { .. })
    );
    assert_eq!(pay_with_card(&store.lanes[0], "GC-1").await, Ok(()));

    // It remembers, although it is the only voter of its epoch and opens first.
    store.lanes.iter_mut().for_each(Lane::stop);
    let retired = &mut store.lanes[1];
    retired.restart().await;
    retired.wait_for_status("the lane has left", is_out).await;
    assert_matches!(
        pay_with_card(retired, "GC-2").await,
        Err(Refusal::RiskNeeded { .. })
    );
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_retired_lane_cannot_retire_the_lane_that_retired_it() {
    let mut store = start_with_gift_cards(false).await;
    sell_and_replicate(&store.lanes[1], 1).await;
    store.lanes[1].stop();
    success(retire(&store.lanes[0], 2, MANAGER_PIN));
    store.lanes[0].stop();

    // The thief's epoch is newer than the store's.
    store.lanes[1].restart().await;
    store.lanes[1]
        .wait_for_warning("working without Lane 1.")
        .await;
    success(retire(&store.lanes[1], 1, MANAGER_PIN));

    store.lanes[0].restart().await;
    let member = &store.lanes[0];
    member.wait_for_warning("Another register says").await;
    member.wait_connected().await;
    assert_eq!(pay_with_card(member, "GC-1").await, Ok(()));
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_takeover_fetches_nothing_from_a_retired_lane() {
    let mut store = start_with_gift_cards(false).await;
    sell_and_replicate(&store.lanes[1], 1).await;
    store.lanes[1].stop();
    success(retire(&store.lanes[0], 2, MANAGER_PIN));

    // A running lane cuts the retired one off only at its next review of the members, up to a second later.
    store.lanes[0].reopen(&[]).await;
    sell_and_replicate(&store.lanes[0], 1).await;

    store.lanes[1].restart().await;
    let member = &store.lanes[0];
    let stolen = &store.lanes[1];
    stolen
        .wait_for_status("the lane has left", |status| status.has_left)
        .await;
    run(stolen, "sell 20160 no GC-9 / cash").await;

    assert!(member.try_commands("take over 2").await.is_err());
    sell_and_replicate(member, 1).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert!(pay_with_card(member, "GC-9").await.is_err());
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn two_registers_never_keep_the_same_number() {
    let mut store = start_store(2, false).await;
    store.lanes[1].stop();
    store.join_lane(3).await;
    sell_and_replicate(&store.lanes[2], 1).await;
    store.lanes[2].stop();
    store.lanes[0].stop();

    // Lane 2 opens alone, and has never heard of lane 3. It counts on once a manager has said that lane 1 is off.
    store.lanes[1].restart().await;
    store.lanes[1].wait_replicated().await;
    success(recover(&store.lanes[1], MANAGER_PIN));
    let dir = store.lane_dir(4);
    join(&store.lanes[1], &dir, &[]).await;
    add_lane(&mut store, &dir).await;
    sell_and_replicate(&store.lanes[3], 1).await;
    for lane in &store.lanes[2..] {
        assert_eq!(identity(&lane.dir).number, 3);
    }

    store.lanes[0].restart().await;
    store.lanes[2].restart().await;
    store.lanes[0]
        .wait_for_status("the newer lane has another number", |status| {
            status.lanes.iter().any(|lane| lane.number > 3)
        })
        .await;
    store.lanes[3].reopen(&[]).await;
    store.wait_connected().await;
    assert_eq!(store.lanes[2].view().await.lane_number, 3);
    assert_ne!(store.lanes[3].view().await.lane_number, 3);

    wait_until("both sales count", async || {
        store.receipt_count().await == 2
    })
    .await;
    let exceptions = store.lanes[0].get_json("/v1/exceptions").await.to_string();
    assert_eq!(
        exceptions.matches("were given the number 3").count(),
        1,
        "{exceptions}"
    );
    store.assert_complete().await;
}

async fn wait_until_head_office_knows_a_new_epoch(store: &Store, lane: &Lane) {
    let link = hq_link_as(store, lane);
    let id = lane.view().await.store;

    wait_until("head office knows the epoch", async || {
        // A report of index 0 only reads the record.
        let query = ledger::WitnessRequest::Report {
            index: 0,
            voters: Vec::new(),
        };
        let record = link.witness(id, query).await;
        record.is_ok_and(|record| ledger::Epoch::of(record.index) != ledger::Epoch::FIRST)
    })
    .await;
}

/// Cases A5 and A6. Lane 1 dies, and lane 2 continues without it and redeems a gift card. Lane 2 is off when
/// lane 1 returns, so only head office can tell lane 1 about the new epoch.
async fn check_card_pays_once_across_epochs(closes_cleanly: bool) {
    let mut store = start_with_gift_cards(true).await;
    store.lanes[0].kill();
    let survivor = &store.lanes[1];
    let killed = Instant::now();
    assert_fails(retire(survivor, 1, MANAGER_PIN), "lanemesh recover");
    assert!(
        killed.elapsed() < Duration::from_secs(15),
        "the proposal timed out"
    );
    success(recover(survivor, MANAGER_PIN));
    assert_eq!(pay_with_card(survivor, "GC-1").await, Ok(()));
    if closes_cleanly {
        store.lanes[1].stop();
    } else {
        wait_until_head_office_knows_a_new_epoch(&store, survivor).await;
        store.lanes[1].kill();
    }

    store.lanes[0].restart().await;
    let repaired = &store.lanes[0];
    assert!(pay_with_card(repaired, "GC-1").await.is_err());
    repaired
        .wait_for_status("the lane learns of the new epoch", |status| {
            if closes_cleanly {
                status.mode == Mode::Connected
                    && ledger::Epoch::of(status.applied_index).number() == 3
            } else {
                status.waiting_for == [2]
            }
        })
        .await;
    let refusal = pay_with_card(repaired, "GC-1")
        .await
        .expect_err("the card is spent");
    if closes_cleanly {
        assert!(
            !matches!(refusal, Refusal::RiskNeeded { .. }),
            "{refusal:?}"
        );
    } else {
        // The lane may have downloaded that sale, so only an unspent card shows that it grants nothing.
        let unspent = pay_with_card(repaired, "GC-2").await;
        assert_matches!(unspent, Err(Refusal::RiskNeeded { .. }));
    }
    store.lanes[1].restart().await;
    assert_reunited(&store).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_repaired_lane_takes_the_newer_state_from_head_office() {
    check_card_pays_once_across_epochs(true).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_repaired_lane_stops_granting_when_head_office_knows_a_newer_epoch() {
    check_card_pays_once_across_epochs(false).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_last_lane_reopens_at_a_capped_risk_without_head_office_or_a_peer() {
    let mut store = start_with_gift_cards(true).await;
    store.lanes[1].stop();
    store.lanes[0].stop();
    store.hq_process().kill();
    store.lanes[0].restart().await;
    let lane = &mut store.lanes[0];
    lane.wait_for_warning("working without Lane 2.").await;
    assert_eq!(pay_with_card(lane, "GC-1").await, Ok(()));

    // A restart neither asks for a manager nor resets the limit.
    lane.restart().await;
    lane.wait_for_warning("working without Lane 2.").await;
    let refused = pay_with_card(lane, "GC-2").await;
    assert_matches!(refused, Err(Refusal::LanesMissing { left, .. }) if left.minor() == 500);
    run(lane, "scan kettle / with gift-card GC-2 4.00 / cash").await;

    // The only other lane confirms that it has not claimed the vote, which lifts the limit.
    store.lanes[1].restart().await;
    wait_until_certain(&store.lanes[0]).await;
    run(&store.lanes[0], "scan kettle / with gift-card GC-2 / cash").await;
    store.start_hq().await;
    assert_reunited(&store).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn two_lanes_that_open_without_the_third_spend_a_card_once() {
    let mut store = start_with_gift_cards(true).await;
    store.join_lane(3).await;
    store.wait_connected().await;
    store.lanes.iter_mut().rev().for_each(Lane::stop);
    store.hq_process().kill();

    for lane in &mut store.lanes[..2] {
        lane.restart().await;
    }
    for lane in &store.lanes[..2] {
        lane.wait_for_warning("working without Lane 3.").await;
    }
    run(&store.lanes[0], "scan kettle / with gift-card GC-1").await;
    assert!(pay_with_card(&store.lanes[1], "GC-1").await.is_err());
    run(&store.lanes[0], "cash").await;

    // Head office confirms that lane 3 has not opened, which lifts the limit.
    store.start_hq().await;
    wait_until_certain(&store.lanes[0]).await;
    run(&store.lanes[0], "scan kettle / with gift-card GC-2 / cash").await;
    store.lanes[2].restart().await;
    assert_reunited(&store).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_opens_alone_after_a_night_at_the_wall_switch() {
    let mut store = start_with_gift_cards(false).await;
    run(&store.lanes[1], "scan kettle / cash").await;
    for lane in store.lanes.iter().rev() {
        lane.run_commands("close day").await;
    }
    store.wait_replicated().await;
    store.lanes.iter_mut().for_each(Lane::kill);

    store.lanes[1].restart().await;
    let first = &store.lanes[1];
    first.wait_connected().await;
    assert_eq!(pay_with_card(first, "GC-1").await, Ok(()));
    assert_eq!(first.status().await.exceptions, 0);

    store.lanes[0].restart().await;
    wait_until_certain(&store.lanes[1]).await;
    assert_reunited(&store).await;
    assert!(pay_with_card(&store.lanes[0], "GC-1").await.is_err());
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_manager_lifts_the_limit_and_the_saturday_register_is_in_doubt() {
    let Some(preload) = preload_faketime() else {
        return;
    };
    let mut store = start_with_gift_cards(false).await;
    let receipt = run(&store.lanes[0], "scan kettle x 2 / cash").await;
    store.wait_replicated().await;
    store.lanes.iter_mut().for_each(Lane::stop);

    // On Monday, the refund exceeds the daily limit. The refusal names the register that is off.
    let weekday = &mut store.lanes[0];
    weekday.restart().await;
    weekday.wait_for_warning("working without Lane 2.").await;
    run(weekday, &format!("return {receipt} 1 x 2")).await;
    let refusal = weekday.refusal("cash").await;
    assert_matches!(refusal, Refusal::LanesMissing { lanes, .. } if lanes == "2");

    assert_eq!(
        success(recover(weekday, MANAGER_PIN))["without"],
        json!([2])
    );
    wait_until_certain(weekday).await;
    run(weekday, "cash").await;
    let spent_on = run(weekday, "scan kettle / with gift-card GC-1 / cash").await;
    weekday.stop();

    // On Saturday, the other register opens first. It holds the vote, but cannot know what was spent.
    let (_, library) = preload.split_once('=').expect("a variable");
    for lane in &mut store.lanes {
        lane.launcher = launcher()
            .env("LD_PRELOAD", library)
            .env("FAKETIME", "+5d")
            .env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    }
    let saturday = &mut store.lanes[1];
    saturday.restart().await;
    saturday.wait_for_warning("working without Lane 1.").await;
    let spent_again_on = run(saturday, "scan kettle / with gift-card GC-1 / cash").await;
    let refused = pay_with_card(saturday, "GC-2").await;
    assert_matches!(refused, Err(Refusal::LanesMissing { lanes, .. }) if lanes == "1");

    store.lanes[0].restart().await;
    wait_until_certain(&store.lanes[1]).await;
    let names_both = |list: &Value| {
        let text = list.to_string();
        text.contains(&spent_on) && text.contains(&spent_again_on)
    };
    store.lanes[1]
        .wait_for_json("/v1/exceptions", names_both)
        .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_ends_the_doubt_after_several_mornings_without_it() {
    let mut store = start_with_gift_cards(true).await;
    store.join_lane(3).await;
    store.wait_connected().await;
    store.lanes.iter_mut().rev().for_each(Lane::stop);
    store.hq_process().kill();

    // Lane 3 stays off for the season. Each morning starts another provisional epoch.
    for lane in &mut store.lanes[..2] {
        lane.restart().await;
    }
    for lane in &store.lanes[..2] {
        lane.wait_for_warning("working without Lane 3.").await;
    }
    store.lanes[..2].iter_mut().rev().for_each(Lane::stop);
    store.lanes[1].restart().await;
    store.lanes[1].wait_connected().await;
    store.lanes[0].restart().await;
    store.lanes[0].wait_connected().await;

    store.start_hq().await;
    wait_until_certain(&store.lanes[1]).await;
    for card in ["GC-1", "GC-2"] {
        assert_eq!(pay_with_card(&store.lanes[1], card).await, Ok(()));
    }
}

/// Kills a voter that is not the leader, and returns its lane number.
async fn kill_a_voter(store: &mut Store) -> u32 {
    let status = store.lanes[store.leader_index().await].status().await;
    let may_die = |lane: &&api::PeerStatus| lane.voter && !lane.leader && lane.reachable;
    let number = status.lanes.iter().find(may_die).expect("a voter").number;
    let dir = store.lane_dir(number as usize);
    let index = store.lanes.iter().position(|lane| lane.dir == dir);
    store
        .lanes
        .remove(index.expect("the lane is running"))
        .kill();
    number
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_closing_leader_transfers_leadership() {
    // Elections are disabled, so only a leadership transfer can give the store a new leader.
    let mut store = start_store_with(4, true, overrides::NO_ELECTIONS).await;
    sell_at_every_lane(&store, 1).await;
    let leader = store.leader_index().await;
    let mut closed = store.lanes.remove(leader);
    let before = closed.status().await;
    closed.stop();
    for lane in &store.lanes {
        lane.wait_for_status("a successor leads the next term", |status| {
            status.term == before.term + 1
                && status.leader.is_some()
                && status.leader != before.leader
        })
        .await;
        sell_and_replicate(lane, 1).await;
    }
    closed.restart().await;
    store.lanes.push(closed);
    store.wait_connected().await;
    store.assert_complete().await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn lanes_that_are_switched_off_at_the_wall_lose_their_votes() {
    let overrides = format!("{},dead_after_ms=4000", overrides::FAST);
    let mut store = start_store_with(4, true, &overrides).await;
    sell_at_every_lane(&store, 1).await;

    // The fourth lane replaces the first dead voter. After the second, one voter is left.
    let mut dead = Vec::new();
    for voters in [3, 1] {
        dead.push(kill_a_voter(&mut store).await);
        for lane in &store.lanes {
            lane.wait_for_status("the dead voter is demoted", |status| {
                voter_count(status) == voters
                    && status
                        .lanes
                        .iter()
                        .all(|lane| !lane.voter || !dead.contains(&lane.number))
                    && status.lanes.iter().all(|lane| !lane.switched_off)
            })
            .await;
        }
    }
    let leader = store.leader_index().await;
    let mut third = store.lanes.remove(1 - leader);
    dead.push(third.view().await.lane_number);
    third.kill();
    sell_and_replicate(&store.lanes[0], 1).await;
    store.lanes[0]
        .wait_for_status("the last lane works, with a warning", |status| {
            status.mode == Mode::Connected && has_warning(status, "was not shut down")
        })
        .await;
    for number in dead {
        let dir = store.lane_dir(number as usize);
        add_lane(&mut store, &dir).await;
    }
    store.wait_connected().await;
    store.assert_complete().await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_voters_follow_the_open_lanes_through_a_night() {
    let mut store = start_store(6, true).await;
    for (index, voters) in [5, 3, 3, 1, 1].into_iter().enumerate() {
        store.lanes[index].stop();
        let last = &store.lanes[5];
        last.wait_for_status("the open lanes are a working store", |status| {
            let off = status.lanes.iter().filter(|lane| lane.switched_off);
            status.mode == Mode::Connected
                && voter_count(status) == voters
                && off.filter(|lane| !lane.voter).count() == index + 1
        })
        .await;
        sell_and_replicate(last, 1).await;
    }
    let printed = store.lanes[5].run_cli("status", &[]);
    assert_eq!(printed.matches("switched off").count(), 5, "{printed}");
    store.lanes[5].stop();

    // Lane 1 closed first and saw none of those sales. It opens alone and takes the vote from head office.
    store.lanes[0].restart().await;
    sell_and_replicate(&store.lanes[0], 1).await;
    assert_eq!(store.receipt_count().await, 6);
    for lane in &mut store.lanes[1..] {
        lane.restart().await;
    }
    sell_at_every_lane(&store, 1).await;
    assert_reunited(&store).await;
}
