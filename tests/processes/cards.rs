//! Tests card payments, including failures of the lane and of its terminal.

use std::assert_matches;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use devices::nexo::{PaymentBehavior, ReversalBehavior, Simulator};
use model::{CardEvent, CardResponse, Event, Receipt, Tender};

use crate::common::*;

/// Starts a store whose last lane has this terminal, and signs in there.
async fn open_store(lanes: usize, terminal: impl Display) -> Store {
    let mut store = start_store(lanes, false).await;
    let lane = &mut store.lanes[lanes - 1];
    start_with_terminal(lane, terminal).await;
    lane.sign_in().await;
    store
}

async fn start_with_terminal(lane: &mut Lane, address: impl Display) {
    let terminal = format!("POI-1@{address}");
    lane.reopen(&["--terminal", &terminal]).await;
}

/// Rings up enough to reach the sample store's minimum card payment.
async fn scan_for_a_card(lane: &Lane) {
    lane.run_commands(&format!("scan {ITEM} x 5")).await;
}

async fn start_card_sale(lane: &Lane) {
    scan_for_a_card(lane).await;
    lane.execute(CARD).await;
}

/// Waits until the register has this many receipts, and returns the last one.
async fn receipt(lane: &Lane, receipt_count: u64) -> Receipt {
    let view = lane
        .wait_for_view("a receipt", |view| view.register.receipts >= receipt_count)
        .await;
    assert!(view.register.cards.in_flight.is_none());
    *view.register.last_receipt.expect("there is a receipt")
}

fn assert_paid_by_card(receipt: &Receipt) {
    let [Tender::Card { amount, card }] = receipt.tenders.as_slice() else {
        panic!("{:?}", receipt.tenders);
    };
    assert_eq!(*amount, receipt.totals.total);
    assert_eq!(card.terminal, "POI-1");
    assert_eq!(card.approval.last_four.as_deref(), Some("0119"));
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn m22_a_card_pays_over_tls_and_prompts_are_shown() {
    let mut store = start_store(1, false).await;
    let (secure, config) =
        adyen::start_simulated_terminal(0, "POI-1", Box::new(|_| PaymentBehavior::Approve))
            .unwrap();
    let key = store.write("adyen.toml", &toml::to_string(&config).unwrap());
    let terminal = format!("POI-1@{}", secure.address());
    let options = ["--terminal", &terminal, "--terminal-key", &key];
    let lane = &mut store.lanes[0];
    lane.reopen(&options).await;
    lane.sign_in().await;
    start_card_sale(lane).await;
    assert_paid_by_card(&receipt(lane, 1).await);

    let slow = scripted_terminal(&[PaymentBehavior::Delay(Duration::from_secs(60))]);
    start_with_terminal(lane, slow.address()).await;
    start_card_sale(lane).await;
    lane.wait_for_view("the prompt", |view| {
        view.terminal_prompt.as_deref() == Some("Waiting for the PIN")
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_card_is_charged_once_despite_failures() {
    // The first payment is declined, the response to the second is lost, and the lane crashes during the
    // third.
    let simulator = scripted_terminal(&[
        PaymentBehavior::Decline,
        PaymentBehavior::DisconnectAfterCharge,
        PaymentBehavior::Delay(Duration::from_secs(20)),
    ]);
    let mut store = open_store(1, simulator.address()).await;
    let lane = &mut store.lanes[0];
    scan_for_a_card(lane).await;
    let requested = lane.execute(CARD).await;
    let is_request = |event: &Event| matches!(event, Event::Card(CardEvent::CardRequested { .. }));
    assert!(requested.events.iter().any(is_request), "{requested:?}");
    lane.wait_for_terminal().await;
    assert_eq!(simulator.charges(), []);

    lane.execute(CARD).await;
    assert_paid_by_card(&receipt(lane, 1).await);
    assert_eq!(simulator.charges().len(), 1);

    start_card_sale(lane).await;
    wait_until("the terminal charges", async || {
        simulator.charges().len() >= 2
    })
    .await;
    lane.kill();
    start_with_terminal(lane, simulator.address()).await;
    let paid = receipt(lane, 2).await;
    assert_paid_by_card(&paid);
    assert_eq!(simulator.charges().len(), 2);

    let path = |query| format!("/v1/receipts/{}?{query}", paid.id);
    assert_contains!(lane.get_text(&path("format=text")).await, "VISA **** 0119");
    let page = lane.get_text(&path("format=html")).await;
    let title = format!("<title>Receipt {}</title>", paid.id);
    assert_contains!(page, &title, "VISA **** 0119");
    let slip = lane.get_text(&path("attachment=card-slip")).await;
    assert_contains!(slip, "CARD SLIP", "VISA **** 0119");
    lane.assert_get_fails(&path("format=paper")).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn offline_approvals_share_the_store_limit_and_are_voided_at_any_lane() {
    let terminals = [approving_terminal(), approving_terminal()];
    let mut store = start_store(2, false).await;
    // A lane whose reservation arrives late must not accept the card at the store's risk.
    let settings =
        "[offline_cards]\nsum_max_minor = 1000\n[offline.rules]\noffline-cards = 'refuse'\n";
    store.lanes[0].import("settings", settings).await;
    for (number, terminal) in (1..).zip(&terminals) {
        terminal.set_unreachable(true);
        let lane = &mut store.lanes[number - 1];
        let terminal = format!("POI-{number}@{}", terminal.address());
        lane.reopen(&["--terminal", &terminal]).await;
        lane.sign_in().await;
        // A lane that has not rejoined when its peer closes opens on its own, where `refuse` applies.
        store.wait_connected().await;
    }
    let [first, second] = first_lanes(&store);
    second.wait_caught_up_with(first).await;

    // Tries a card payment of 6.00, and returns the reason if the cashier sees a decline.
    let try_card = async |lane: &Lane| {
        scan_for_a_card(lane).await;
        scan_for_a_card(lane).await;
        lane.run_commands("with card 6.00").await;
        lane.wait_for_terminal().await;
        match lane.view().await.register.cards.last_response {
            Some(CardResponse::Declined { reason, .. }) => Some(reason),
            _ => None,
        }
    };
    assert_eq!(try_card(first).await, None);
    let declined = try_card(second).await.expect("an open sale holds 6.00");
    assert_contains!(declined, "limit for offline card payments");
    assert_matches!(&terminals[1].charges()[..], [only] if only.reversed);

    first.execute(CASH).await;
    let paid = receipt(first, 1).await;
    let path = format!("/v1/receipts/{}?format=text", paid.id);
    assert_contains!(first.get_text(&path).await, "approved offline");

    terminals[1].set_reversals(ReversalBehavior::Refuse);
    second.run_commands("with card 6.00").await;
    second.wait_for_terminal().await;
    second.execute(CASH).await;
    // The payment over the limit is reported.
    second.wait_for_exceptions(1).await;

    // The internet is still down, so only the first terminal can undo its payment.
    second.wait_caught_up_with(first).await;
    second
        .run_commands(&format!("void receipt {} mistake", paid.id))
        .await;
    receipt(second, 2).await;

    let charges = terminals.each_ref().map(Simulator::charges);
    assert!(charges[0][0].reversed);
    let references = BTreeSet::from_iter(charges.iter().flatten().map(|it| &it.reference));
    assert_eq!(references.len(), 3);
    assert!(references.iter().all(|reference| reference.len() <= 80));
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_report_settles_an_offline_card_payment_once_even_if_its_lane_is_dead() {
    let terminal = approving_terminal();
    terminal.set_unreachable(true);
    let mut store = open_store(3, terminal.address()).await;
    store.wait_connected().await;
    let settings = "[offline_cards]\nsum_max_minor = 10000\n";
    store.lanes[0].import("settings", settings).await;
    store.lanes[2].wait_caught_up_with(&store.lanes[0]).await;

    let seller = &store.lanes[2];
    start_card_sale(seller).await;
    let total = receipt(seller, 1).await.totals.total;
    seller.wait_replicated().await;
    let is_exposed = |status: &api::LaneStatus| status.offline_cards_minor == total.minor();
    for lane in &store.lanes {
        lane.wait_for_status("the exposure", is_exposed).await;
    }
    store.lanes[2].stop();

    terminal.set_unreachable(false);
    let result = terminal.take_results().remove(0);
    let report = |kind: &str| {
        let header =
            "Psp Reference,Merchant Reference,Record Type,Payment Currency,Authorised (PC)";
        let reference = &result.reference;
        format!("{header}\nP0,other,Refused,USD,\nP1,{reference},{kind},USD,{total}\n")
    };
    let wait_for_write_off = async |amount: Option<String>| {
        for lane in &store.lanes[..2] {
            let is_settled =
                |it: &api::LaneStatus| (it.offline_cards_minor, it.exceptions) == (0, 1);
            lane.wait_for_status("one exception and no exposure", is_settled)
                .await;

            wait_until("the write-off is in the books", async || {
                let books = lane.run_cli("export", &["--include-open", "--format", "journal"]);
                match (
                    books.lines().find(|line| line.contains("Write-Offs")),
                    &amount,
                ) {
                    (Some(line), Some(amount)) => line.split(',').any(|cell| cell == amount),
                    (line, amount) => line.is_none() && amount.is_none(),
                }
            })
            .await;
        }
    };

    // Both remaining lanes import the decline at the same time.
    let declined = report("Refused");
    let import = |index: usize| store.lanes[index].import("card-results", &declined);
    tokio::join!(import(0), import(1));
    wait_for_write_off(Some(total.to_string())).await;

    // The acquirer's retry succeeds. The command recognizes the kind of file.
    let file = store.write("report.csv", &report("Authorised"));
    for imported in [1, 0] {
        let printed = success(run_as_manager(&store.lanes[0], "import", &[&file]));
        assert_eq!(printed["imported"], imported);
    }
    wait_for_write_off(None).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_gift_card_whose_payment_is_declined_is_recalled_from_another_store() {
    let terminal = approving_terminal();
    terminal.set_unreachable(true);
    let mut store = start_store(1, true).await;
    let other = store.start_branch().await;
    start_with_terminal(&mut store.lanes[0], terminal.address()).await;

    let (home, branch) = (&store.lanes[0], &other.lanes[0]);
    let settings = "[offline_cards]\nsum_max_minor = 10000\n";
    home.import("settings", settings).await;
    let items = "item_id,description,department,price,tax\nkettle,Kettle,Household,10.00,none\n";
    branch.import("items", items).await;
    for lane in [home, branch] {
        lane.sign_in().await;
    }

    // The card is sold for 25.00. The other store takes 10.00, and keeps the rest of the balance.
    home.run_commands("sell 20160 no GC-1 / with card").await;
    let total = receipt(home, 1).await.totals.total;
    home.wait_uploaded().await;
    branch.run_commands("scan kettle").await;
    super::other_stores::execute_with_retry(branch, "with gift-card GC-1").await;
    branch.wait_uploaded().await;

    terminal.set_unreachable(false);
    let reference = terminal.take_results().remove(0).reference;
    let header = "Psp Reference,Merchant Reference,Record Type,Payment Currency,Authorised (PC)";
    let report = format!("{header}\nP1,{reference},Refused,USD,{total}\n");
    home.import("card-results", &report).await;

    // A lookup moves nothing, so only the recall can empty the card.
    let empty = serde_json::json!(money::Money::from_minor(0, total.currency()));
    for lane in [home, branch] {
        lane.wait_for_json("/v1/gift-cards/GC-1", |card| card["balance"] == empty)
            .await;
    }
    let refusal = branch.refusal("scan kettle / with gift-card GC-1").await;
    assert_matches!(refusal, model::Refusal::InsufficientGiftCardBalance { .. });
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_offline_card_payment_without_a_result_is_reported_after_a_day() {
    let Some(preload) = preload_faketime() else {
        return;
    };
    let terminal = approving_terminal();
    terminal.set_unreachable(true);
    let mut store = open_store(1, terminal.address()).await;
    let lane = &mut store.lanes[0];
    start_card_sale(lane).await;
    receipt(lane, 1).await;
    assert_eq!(lane.status().await.exceptions, 0);

    let tomorrow = [
        "env",
        &preload,
        "FAKETIME=+25h",
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
    ];
    let short_grace = format!("{},overdue_grace_ms=1000", overrides::FAST);
    lane.launcher = launcher_via(&tomorrow).env(overrides::ENV_VAR, short_grace.as_str());
    lane.reopen(&[]).await;
    lane.wait_for_text("/v1/exceptions", "card-unpaid").await;
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_simulated_terminal_follows_its_commands() {
    let child = lanemesh_command()
        .args(["terminal", "--port", "0", "--json"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut terminal = KillOnDrop(child.expect("the binary runs"));
    let child = &mut terminal.0;
    let mut input = child.stdin.take().expect("it is piped");
    let mut enter = |line| writeln!(input, "{line}").expect("the terminal reads its input");
    let mut output = BufReader::new(child.stderr.take().expect("it is piped")).lines();
    // Returns the next value that the terminal prints under the given JSON key.
    let mut next = |name: &str| loop {
        let line = output
            .next()
            .expect("the terminal prints another line")
            .expect("it is text");
        let line: Value = line.parse().expect("it is JSON");
        if let Some(text) = line[name].as_str() {
            return text.to_owned();
        }
    };
    let address = next("listening");
    block_on(async {
        let store = open_store(1, &address).await;
        let lane = &store.lanes[0];
        enter("give me money");
        assert_eq!(next("unknown_command"), "give me money");
        enter("decline");
        assert_eq!(next("mode"), "decline");
        start_card_sale(lane).await;
        lane.wait_for_terminal().await;
        // The response is lost, so the lane queries the outcome.
        enter("drop-after");
        assert_eq!(next("mode"), "drop-after");
        lane.execute(CARD).await;
        let paid = receipt(lane, 1).await;
        assert_paid_by_card(&paid);
        assert_eq!(next("charged"), paid.totals.total.to_string());
    });
    send_signal(child.id(), Signal::Terminate);
    let printed = child.stdout.take().expect("it is piped");
    let report: Value = serde_json::from_reader(printed).expect("it is JSON");
    assert_eq!(report["ok"], true);
    assert_eq!(report["charges"], 1);
}

/// Sells five pieces by card, and takes one back with a refund that never reaches the acquirer.
async fn defer_partial_refund(lane: &Lane, terminal: &Simulator) {
    start_card_sale(lane).await;
    let sold = receipt(lane, 1).await;

    // The line drops as the refund is sent.
    let has_dropped = Arc::new(AtomicBool::new(false));
    let dropping = has_dropped.clone();
    terminal.set_reversals(ReversalBehavior::Disconnect);
    terminal.set_response_loss(Box::new(move || has_dropped.load(Ordering::SeqCst)));
    terminal.set_observer(Box::new(move |message| {
        let is_refund = message["SaleToPOIRequest"]["ReversalRequest"].is_object();
        dropping.fetch_or(is_refund, Ordering::SeqCst);
    }));

    lane.run_commands(&format!("return {} 1 x 1 / with card", sold.id))
        .await;
    lane.wait_for_view("an unknown outcome", |view| {
        let open = view.register.cards.in_flight.as_ref();
        open.is_some_and(|open| open.unknown_reason.is_some())
    })
    .await;
    lane.run_commands("leave card queue").await;
    receipt(lane, 2).await;
}

fn restore_line(terminal: &Simulator) {
    terminal.set_observer(Box::new(|_| ()));
    terminal.set_reversals(ReversalBehavior::Accept);
    terminal.set_response_loss(Box::new(|| false));
}

fn refund_count(terminal: &Simulator) -> usize {
    let charges = terminal.charges();
    charges.iter().filter(|it| it.refund_of.is_some()).count()
}

/// How a register with a deferred refund loses touch with the others.
#[derive(Clone, Copy, Debug)]
enum Absence {
    /// It is switched off, and returns while they are off.
    Restart,
    /// It keeps running, but hears nothing from them.
    Partition,
    /// Its only peer had closed its day, but was still on. That one later opens alone, and is off again when it returns.
    PeerOpensAlone,
}

/// Restores the terminal's line, and waits until the register has had time to act on the status of its refund.
async fn restore_line_and_wait(terminal: &Simulator, start_lane: impl Future<Output = ()>) {
    restore_line(terminal);
    let was_asked = Arc::new(AtomicBool::new(false));
    let asked = was_asked.clone();
    terminal.set_observer(Box::new(move |message| {
        let is_query = message["SaleToPOIRequest"]["TransactionStatusRequest"].is_object();
        asked.fetch_or(is_query, Ordering::SeqCst);
    }));

    start_lane.await;
    wait_until("the terminal is asked", async || {
        was_asked.load(Ordering::SeqCst)
    })
    .await;
    tokio::time::sleep(Duration::from_secs(5)).await;
}

/// Returns the number of refunds that a register has made once it is back with its store. The terminal cannot know
/// of a refund that was made by hand.
async fn refunds_after(absence: Absence, is_refunded_by_hand: bool) -> usize {
    let terminal = approving_terminal();
    let count = match absence {
        Absence::Restart | Absence::Partition => 3,
        Absence::PeerOpensAlone => 2,
    };
    let mut store = open_store(count, terminal.address()).await;
    store.wait_connected().await;
    let (lane, others) = store.lanes.split_last_mut().expect("there are lanes");

    if matches!(absence, Absence::PeerOpensAlone) {
        close_day(&others[0]).await;
        lane.wait_caught_up_with(&others[0]).await;
    }
    defer_partial_refund(lane, &terminal).await;
    others[0].wait_for_exceptions(1).await;

    match absence {
        Absence::Restart => lane.kill(),
        Absence::Partition => lane.process.set_frozen(true).expect("the lane runs"),
        Absence::PeerOpensAlone => {
            // The last register to shut down keeps the vote, so it has no doubt when it returns.
            others[0].stop();
            lane.stop();
            others[0].restart().await;
        }
    }

    if is_refunded_by_hand {
        let other = &others[0];
        let number = &other.get_json("/v1/exceptions").await[0]["number"];
        let path = format!("/v1/exceptions/{number}/settle");
        let decision = json!({ "manager": "101", "pin": "4071", "decision": "refunded by hand" });
        wait_until("the exception is settled", async || {
            other.client.post(&path, &decision).await.is_ok()
        })
        .await;
    }
    others.iter_mut().for_each(Lane::kill);

    restore_line_and_wait(&terminal, async {
        match absence {
            Absence::Partition => lane.process.set_frozen(false).expect("the lane runs"),
            Absence::Restart | Absence::PeerOpensAlone => {
                start_with_terminal(lane, terminal.address()).await;
            }
        }
    })
    .await;
    assert_eq!(
        refund_count(&terminal),
        0,
        "{absence:?}: the register cannot know what is still owed"
    );

    for other in others {
        other.restart().await;
    }
    lane.wait_for_view("the result", |view| view.register.cards.deferred.is_empty())
        .await;
    refund_count(&terminal)
}

async fn close_day(lane: &Lane) {
    lane.sign_in_as(Role::Manager).await;
    lane.sell(ITEM).await;
    lane.run_commands("close day").await;
}

async fn assert_refunds_only_what_is_owed(absence: Absence) {
    let refunds = tokio::join!(refunds_after(absence, true), refunds_after(absence, false));
    assert_eq!(refunds, (0, 1));
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_deferred_refund_is_made_only_if_still_owed_after_a_restart() {
    assert_refunds_only_what_is_owed(Absence::Restart).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_deferred_refund_is_made_only_if_still_owed_after_a_partition() {
    assert_refunds_only_what_is_owed(Absence::Partition).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_deferred_refund_is_made_only_if_still_owed_after_a_peer_has_opened_alone() {
    assert_refunds_only_what_is_owed(Absence::PeerOpensAlone).await;
}

/// The register that is used only on Saturdays was the last to be switched off, so the other one opens without the vote.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_deferred_refund_does_not_wait_for_a_register_that_has_been_off_all_along() {
    let check = async |has_closed_day: bool, is_next_morning: bool| {
        let terminal = approving_terminal();
        let mut store = start_store(2, false).await;
        store.wait_connected().await;
        let (lane, others) = store.lanes.split_first_mut().expect("there are lanes");

        if has_closed_day {
            close_day(&others[0]).await;
            lane.wait_caught_up_with(&others[0]).await;
        }
        lane.stop();
        others[0].kill();

        start_with_terminal(lane, terminal.address()).await;
        lane.wait_for_status("an open store", |status| status.leader.is_some())
            .await;
        lane.sign_in().await;
        defer_partial_refund(lane, &terminal).await;

        if is_next_morning {
            lane.kill();
            restore_line(&terminal);
            start_with_terminal(lane, terminal.address()).await;
        } else {
            restore_line(&terminal);
        }

        lane.wait_for_view("the result", |view| view.register.cards.deferred.is_empty())
            .await;
        assert_eq!(refund_count(&terminal), 1);
    };
    tokio::join!(check(true, false), check(true, true), check(false, true));
}
