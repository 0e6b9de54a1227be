//! Tests card payments, including failures of the lane and of its terminal.

use std::fmt::Display;
use std::io::{BufRead, BufReader, Read, Write};
use std::process::Stdio;
use std::time::Duration;

use devices::nexo::{PaymentBehavior, PaymentScript, Simulator};
use model::{CardEvent, Event, Receipt, Tender};

use crate::common::*;

/// Starts a simulated terminal that handles the first payments according to `behaviors`, one entry per
/// payment. All later payments are approved.
fn simulator(behaviors: Vec<PaymentBehavior>) -> Simulator {
    let script: PaymentScript = Box::new(move |before| {
        let index = usize::try_from(before).unwrap_or(usize::MAX);
        *behaviors.get(index).unwrap_or(&PaymentBehavior::Approve)
    });
    Simulator::start(0, script).expect("a free port")
}

async fn restart_with_terminal(lane: &mut Lane, address: impl Display) {
    start_with_terminal(lane, address).await;
    lane.sign_in().await;
}

async fn start_with_terminal(lane: &mut Lane, address: impl Display) {
    let terminal = format!("POI-1@{address}");
    lane.reopen(&["--terminal", &terminal]).await;
}

/// Rings up enough to reach the sample store's minimum card payment.
async fn scan_for_a_card(lane: &Lane) {
    lane.run_commands(&format!("scan {ITEM} x 5")).await;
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
    let key = store.path("adyen.toml");
    std::fs::write(&key, toml::to_string(&config).unwrap()).unwrap();
    let terminal = format!("POI-1@{}", secure.address());
    let options = [
        "--terminal",
        &terminal,
        "--terminal-key",
        key.to_str().unwrap(),
    ];
    let lane = &mut store.lanes[0];
    lane.reopen(&options).await;
    lane.sign_in().await;
    scan_for_a_card(lane).await;
    lane.execute(CARD).await;
    assert_paid_by_card(&receipt(lane, 1).await);

    let slow = simulator(vec![PaymentBehavior::Delay(Duration::from_secs(60))]);
    start_with_terminal(lane, slow.address()).await;
    scan_for_a_card(lane).await;
    lane.execute(CARD).await;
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
    let simulator = simulator(vec![
        PaymentBehavior::Decline,
        PaymentBehavior::DisconnectAfterCharge,
        PaymentBehavior::Delay(Duration::from_secs(20)),
    ]);
    let mut store = start_store(1, false).await;
    restart_with_terminal(&mut store.lanes[0], simulator.address()).await;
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

    scan_for_a_card(lane).await;
    lane.execute(CARD).await;
    wait_until("the terminal charges", async || {
        simulator.charges().len() >= 2
    })
    .await;
    lane.process.kill();
    start_with_terminal(lane, simulator.address()).await;
    let paid = receipt(lane, 2).await;
    assert_paid_by_card(&paid);
    assert_eq!(simulator.charges().len(), 2);
    let path = format!("/v1/receipts/{}?format=text", paid.id);
    assert_contains!(lane.get_text(&path).await, "VISA **** 0119");
    let path = format!("/v1/receipts/{}?format=html", paid.id);
    let page = lane.get_text(&path).await;
    let title = format!("<title>Receipt {}</title>", paid.id);
    assert_contains!(page, &title, "VISA **** 0119");
    let path = format!("/v1/receipts/{}?attachment=card-slip", paid.id);
    assert_contains!(lane.get_text(&path).await, "CARD SLIP", "VISA **** 0119");
    let path = format!("/v1/receipts/{}?format=paper", paid.id);
    assert!(lane.client.get_text(&path).await.is_err());
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_offline_card_payment_is_charged_once_even_if_its_lane_is_dead() {
    let read_by = simulator(Vec::new());
    let other = simulator(Vec::new());
    read_by.set_unreachable(true);
    let mut store = start_store(2, false).await;
    let settings = "[offline_cards.brands]\nvisa = 10000\n";
    store.lanes[0].import("settings", settings).await;
    let first = &mut store.lanes[0];
    let overrides = "offline_cards_poll_ms=500,adopt_cards_after_ms=3000";
    first.launcher = launcher().env(overrides::ENV_VAR, overrides);
    restart_with_terminal(first, other.address()).await;
    // Lane 1 must be known to be open, so that lane 2 hands the vote back to it.
    store.wait_connected().await;
    restart_with_terminal(&mut store.lanes[1], read_by.address()).await;
    store.wait_connected().await;
    store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;

    let lane = &store.lanes[1];
    scan_for_a_card(lane).await;
    lane.execute(CARD).await;
    let paid = receipt(lane, 1).await;
    assert_paid_by_card(&paid);
    let path = format!("/v1/receipts/{}?format=text", paid.id);
    assert_contains!(lane.get_text(&path).await, "charged later");
    lane.wait_replicated().await;
    store.lanes[1].process.kill();
    assert_eq!(read_by.charges(), []);

    // The acquirer becomes reachable again. The lane that accepted the payment is down, so the other lane
    // has to charge the card.
    read_by.set_unreachable(false);
    wait_until("the card is charged", async || {
        !read_by.charges().is_empty()
    })
    .await;
    start_with_terminal(&mut store.lanes[1], read_by.address()).await;
    let lane = &store.lanes[1];
    lane.wait_for_view("the original lane also resolves the payment", |view| {
        view.register.cards.uncharged.is_empty()
    })
    .await;
    let charges = read_by.charges();
    let amounts: Vec<&str> = charges.iter().map(|c| c.amount.as_str()).collect();
    assert_eq!(amounts, [paid.totals.total.to_string()]);
    assert_eq!(other.charges(), []);
    assert_eq!(lane.status().await.exceptions, 0);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn offline_card_payments_on_all_lanes_share_the_store_limit() {
    let terminals = [simulator(Vec::new()), simulator(Vec::new())];
    let mut store = start_store(2, false).await;
    // Make the lanes refuse offline cards instead of accepting them at the store's own risk. Otherwise, a
    // lane whose reservation arrives late could accept the second card.
    let settings = "[offline_cards]\nsum_max_minor = 1000\nbrands = { visa = 1000 }\n[offline.rules]\noffline-cards = 'refuse'\n";
    store.lanes[0].import("settings", settings).await;
    for (index, terminal) in terminals.iter().enumerate() {
        terminal.set_unreachable(true);
        restart_with_terminal(&mut store.lanes[index], terminal.address()).await;
        // A lane that has not rejoined when its peer closes opens on its own, where `refuse` applies.
        store.wait_connected().await;
    }
    store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;
    // Returns whether the lane accepts a card payment of 6.00 within a few tries.
    let accepts_card = async |lane: &Lane| {
        if lane.view().await.register.cart.is_none() {
            scan_for_a_card(lane).await;
            scan_for_a_card(lane).await;
        }
        for _ in 0..5 {
            lane.run_commands("with card 6.00").await;
            lane.wait_for_terminal().await;
            if !lane
                .view()
                .await
                .register
                .cart
                .expect("a sale")
                .tenders
                .is_empty()
            {
                return true;
            }
        }
        false
    };
    assert!(accepts_card(&store.lanes[0]).await);
    assert!(
        !accepts_card(&store.lanes[1]).await,
        "an open sale holds the first 6.00"
    );
    store.lanes[0].execute(CASH).await;
    assert!(
        !accepts_card(&store.lanes[1]).await,
        "the receipt still holds the first 6.00"
    );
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
    let mut output = BufReader::new(child.stderr.take().expect("it is piped")).lines();
    // Returns the next value that the terminal prints under the given JSON key.
    let mut next = |name: &str| loop {
        let line = output
            .next()
            .expect("the terminal prints another line")
            .expect("it is text");
        let line: Value = serde_json::from_str(&line).expect("it is JSON");
        if let Some(text) = line[name].as_str() {
            return text.to_owned();
        }
    };
    let address = next("listening");
    block_on(async {
        let mut store = start_store(1, false).await;
        restart_with_terminal(&mut store.lanes[0], &address).await;
        let lane = &store.lanes[0];
        writeln!(input, "give me money").expect("the terminal reads its input");
        assert_eq!(next("unknown_command"), "give me money");
        writeln!(input, "decline").expect("the terminal reads its input");
        assert_eq!(next("mode"), "decline");
        scan_for_a_card(lane).await;
        lane.execute(CARD).await;
        lane.wait_for_terminal().await;
        // The response is lost, so the lane queries the outcome.
        writeln!(input, "drop-after").expect("the terminal reads its input");
        assert_eq!(next("mode"), "drop-after");
        lane.execute(CARD).await;
        let paid = receipt(lane, 1).await;
        assert_paid_by_card(&paid);
        assert_eq!(next("charged"), paid.totals.total.to_string());
    });
    send_signal(child.id(), Signal::Terminate);
    let mut report = String::new();
    let mut printed = child.stdout.take().expect("it is piped");
    printed.read_to_string(&mut report).expect("it is text");
    let report: Value = serde_json::from_str(&report).expect("it is JSON");
    let summary = (report["ok"].as_bool(), report["charges"].as_u64());
    assert_eq!(summary, (Some(true), Some(1)));
}
