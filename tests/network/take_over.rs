//! A lane dies or is cut off in mid-sale, and the customer goes on at another.

use std::time::{Duration, Instant};

use devices::nexo::{Behaviour, Simulator};
use sale::{Refusal, Tender};
use tokio::net::{TcpListener, TcpStream};

use crate::lan::FIRST_NETWORK;
use crate::store::{LIMIT, LOOK_EVERY, Store, runtime};
use crate::till::NOTHING;

/// Gives a lane a terminal of its own, on head office's machine.
async fn with_terminal(
    store: &mut Store,
    index: usize,
    behaviours: &'static [Behaviour],
) -> &'static Simulator {
    let plugged = store.hq_host.run(async move {
        let script = Box::new(move |before| {
            *behaviours
                .get(before as usize)
                .unwrap_or(&Behaviour::Approve)
        });
        let simulator = Simulator::start(0, script).expect("a free port");
        let (inside, outside) = (
            simulator.address(),
            TcpListener::bind("0.0.0.0:0").await.expect("a free port"),
        );
        let port = outside.local_addr().expect("an address").port();
        tokio::spawn(async move {
            while let Ok((mut lane, _)) = outside.accept().await {
                tokio::spawn(async move {
                    tokio::io::copy_bidirectional(&mut lane, &mut TcpStream::connect(inside).await?)
                        .await
                });
            }
        });
        (simulator, port)
    });
    let (simulator, port) = plugged.await;
    let terminal = format!(
        "POI-{index}@{}:{port}",
        store.hq_host.address_in(FIRST_NETWORK)
    );
    let lane = &mut store.lanes[index];
    lane.close();
    lane.open_with(&[], &["--terminal", &terminal]).await;
    store.settle().await;
    // It could only be stopped from inside its namespace.
    Box::leak(Box::new(simulator))
}

#[test]
fn a_half_paid_sale_goes_on_at_another_lane_and_no_card_is_charged_twice() {
    const FIRST: &[Behaviour] = &[
        Behaviour::Approve,
        Behaviour::Delay(Duration::from_secs(20)),
    ];
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else { return };
        let dead = with_terminal(&mut store, 0, FIRST).await;
        let living = with_terminal(&mut store, 1, &[]).await;
        store.lanes[0].does("scan kettle / scan kettle x 2 / customer 500002 / with card 9.60").await;
        store.lanes[0].wait_register("the first card has paid", |register| register.cards.open.is_none()).await;
        let told = store.lanes[0].json("/v1/view").await["totals"].take();
        // The second card is charged, and the lane dies before it hears of that.
        store.lanes[0].does("with card 9.60").await;
        let started = Instant::now();
        while dead.charges().len() < 2 {
            assert!(started.elapsed() < LIMIT, "the terminal charges");
            tokio::time::sleep(LOOK_EVERY).await;
        }
        store.lanes[0].process.kill();
        let (killed, taker) = (Instant::now(), &store.lanes[1]);
        assert_eq!(taker.json("/v1/open-sales").await[0]["open_at"]["lane"], 1);
        while taker.tries("take over 1").await.is_err() {
            assert!(killed.elapsed() < LIMIT, "the sale is not taken over");
            tokio::time::sleep(LOOK_EVERY).await;
        }
        println!("from the kill to the basket on another lane: {:?}", killed.elapsed());
        assert!(store.lanes[2].tries("take over 1").await.is_err());
        taker.wait_register("the terminal has answered", |register| register.cards.open.is_none()).await;
        // The first charge is taken back where it was made.
        taker.does("untender 1").await;
        taker.wait_register("it is taken back", |register| register.cards.open.is_none()).await;
        let receipt = taker.sells("cash").await;
        assert_eq!(serde_json::json!(receipt.totals), told);
        assert_eq!(receipt.customer, Some("500002".into()));
        assert!(matches!(receipt.tenders[..], [Tender::Card { amount, .. }, Tender::Cash { .. }] if amount.minor() == 960), "{receipt:?}");
        let reversed = Vec::from_iter(dead.charges().iter().map(|charge| charge.reversed));
        assert_eq!((reversed, living.charges().len()), (vec![true, false], 0));
    });
}

#[test]
fn a_card_payment_that_two_lanes_made_a_receipt_of_counts_once() {
    const SLOW: &[Behaviour] = &[Behaviour::Delay(Duration::from_secs(8))];
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else {
            return;
        };
        let terminal = with_terminal(&mut store, 0, SLOW).await;
        with_terminal(&mut store, 1, &[]).await;
        let (old, taker) = (&store.lanes[0], &store.lanes[1]);
        old.does("scan kettle x 2 / with card").await;
        store.settle().await;
        store.cut(0);
        old.wait_register("the card has paid", |register| register.cart.is_none())
            .await;
        store.wait_apart(0).await;
        taker.does("take over 1").await;
        taker
            .wait_register("it has paid here, too", |register| register.cart.is_none())
            .await;
        store.lan.heal();
        let told = taker.is_told("has voided it").await;
        assert!(
            told.contains("19.20 is on both") && !told.contains("Credit note"),
            "{told}"
        );
        store.assert_sound().await;
        let totals = taker.json("/v1/totals").await;
        let rows = totals.as_array().expect("a list");
        let by_card: i64 = rows
            .iter()
            .filter_map(|row| row["total"]["tenders"]["card"].as_i64())
            .sum();
        assert_eq!(by_card, 1920, "{totals}");
        assert!(matches!(&terminal.charges()[..], [only] if !only.reversed));
    });
}

#[test]
fn a_card_that_the_old_lane_charged_too_late_gets_its_money_back() {
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else {
            return;
        };
        let terminal = with_terminal(&mut store, 0, &[]).await;
        let (old, taker) = (&store.lanes[0], &store.lanes[1]);
        old.does("scan kettle x 2").await;
        store.settle().await;
        store.cut(0);
        store.wait_apart(0).await;
        old.does("with card 9.60").await;
        old.wait_register("the card has paid", |register| {
            register.cards.open.is_none()
        })
        .await;
        let receipt = taker.sells("take over 1 / cash").await;
        assert!(
            matches!(receipt.tenders[..], [Tender::Cash { .. }]),
            "{receipt:?}"
        );
        assert!(matches!(&terminal.charges()[..], [only] if !only.reversed));

        store.lan.heal();
        let healed = Instant::now();
        while taker.json("/v1/exceptions").await[0]["settled"]["by"] != "rule" {
            assert!(healed.elapsed() < LIMIT, "{}", taker.to_look_at().await);
            tokio::time::sleep(LOOK_EVERY).await;
        }
        println!("the charge is reversed after {:?}", healed.elapsed());
        assert!(matches!(&terminal.charges()[..], [only] if only.reversed));
        assert_eq!(taker.to_look_at().await, NOTHING);
        store.assert_sound().await;
    });
}

#[test]
fn a_lane_that_stays_away_is_reported_and_one_that_returns_gives_the_sale_up() {
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else {
            return;
        };
        store.lanes[2].does("scan kettle x 2 / cash 9.60").await;
        store.settle().await;
        store.lanes[2].process.kill();
        let (killed, taker) = (Instant::now(), &store.lanes[0]);
        taker
            .is_told("Lane 3 cannot be reached and has an open sale with 9.60 paid")
            .await;
        println!("a person is told after {:?}", killed.elapsed());
        taker.sells("take over 3 / cash").await;
        taker.is_told(NOTHING).await;
        store.lanes[2].open().await;
        store.lanes[2]
            .wait_register("it gives the sale up", |register| register.cart.is_none())
            .await;
        store.assert_sound().await;
        assert_eq!(store.lanes[0].to_look_at().await, NOTHING);

        // Without a quorum it takes a manager's word, and the old lane cannot be fenced.
        let (old, alone) = (&store.lanes[0], &store.lanes[1]);
        old.does("scan kettle x 2 / cash 9.60").await;
        store.settle().await;
        store.cut(1);
        store.wait_apart(1).await;
        assert!(matches!(
            alone.tries("take over 1").await,
            Err(Refusal::RiskNeeded { .. })
        ));
        alone.sells("risk take over 1 / cash").await;
        old.sells("cash").await;
        store.lan.heal();
        let told = old.is_told("has voided it").await;
        for words in [
            "Two lanes finished the same sale",
            "9.60 is on both",
            "has 9.60 that is the customer's",
        ] {
            assert!(told.contains(words), "{told}");
        }

        // A lane that is cut off finishes a sale that the others take over and void.
        alone.does("scan kettle x 2 / cash 9.60").await;
        store.settle().await;
        store.cut(1);
        store.wait_apart(1).await;
        alone.sells("cash").await;
        old.does("take over 2 / take back / void sale").await;
        store.lan.heal();
        old.is_told("which had taken it over, voided it").await;
        store.assert_sound().await;
    });
}
