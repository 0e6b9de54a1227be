//! Takes payments through each provider on real lanes, with lost messages, kills, takeovers and outages. The judge is the
//! money that the provider has moved.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use devices::nexo::PaymentBehavior;
use model::{Receipt, Tender};
use stripe::simulator::{Cardholder, Delivery};

use crate::common::*;

/// The lanes with a terminal. The store's last lane has none.
const TERMINALS: usize = 2;
/// The longest time between pressing Card and a fault. A payment takes about half as long.
const FAULT_DELAY_MS_MAX: u64 = 60;

enum Provider {
    Stripe(stripe::simulator::Simulator),
    Adyen(Vec<devices::nexo::Simulator>),
}

#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    /// The lane with this index takes the sale over.
    Takeover(usize),
    OutageBefore,
    OutageDuring,
}

const FAULTS: [Fault; 5] = [
    Fault::Kill,
    Fault::Takeover(1),
    Fault::OutageDuring,
    Fault::Takeover(2),
    Fault::OutageBefore,
];

impl Provider {
    /// Returns the provider, the contents of its key file, and its terminals.
    fn stripe() -> (Provider, String, Vec<String>) {
        let account = stripe::simulator::Simulator::start(0).unwrap();
        let readers = (0..TERMINALS)
            .map(|index| format!("Reader-{index}@{}", account.add_reader()))
            .collect();
        let key = format!("api_key = '{}'", account.key());
        (Provider::Stripe(account), key, readers)
    }

    fn adyen(rng: &mut fastrand::Rng) -> (Provider, String, Vec<String>) {
        let account = adyen::SimulatedAccount::new().unwrap();
        let (mut terminals, mut addresses) = (Vec::new(), Vec::new());

        for index in 0..TERMINALS {
            let mut rng = rng.fork();
            let script = move |_| match rng.u8(..50) {
                0 => PaymentBehavior::DisconnectBeforeCharge,
                1 | 2 => PaymentBehavior::DisconnectAfterCharge,
                3 => PaymentBehavior::Decline,
                _ => PaymentBehavior::Approve,
            };
            let terminal = account
                .start_terminal(0, &format!("POI-{index}"), Box::new(script))
                .unwrap();
            addresses.push(format!("POI-{index}@{}", terminal.address()));
            terminals.push(terminal);
        }
        (
            Provider::Adyen(terminals),
            toml::to_string(&account.config).unwrap(),
            addresses,
        )
    }

    fn set_outage(&self, is_down: bool, rng: &mut fastrand::Rng) {
        match self {
            Provider::Stripe(account) => {
                let mut rng = rng.fork();
                account.set_network(move |_| match rng.u8(..50) {
                    _ if is_down => Delivery::RequestLost,
                    0 => Delivery::RequestLost,
                    1 => Delivery::ResponseLost,
                    _ => Delivery::Complete,
                });
            }
            Provider::Adyen(terminals) => terminals.iter().for_each(|it| it.set_offline(is_down)),
        }
    }

    /// Returns what each payment has cost its customer, in minor units, unless that is nothing.
    fn charges(&self) -> BTreeMap<String, i64> {
        let mut charges = BTreeMap::<String, i64>::new();
        match self {
            Provider::Stripe(account) => {
                for movement in account.movements() {
                    *charges.entry(movement.reference).or_default() += movement.amount.minor();
                }
            }
            Provider::Adyen(terminals) => {
                for charge in terminals
                    .iter()
                    .flat_map(|it| it.charges())
                    .filter(|it| !it.reversed)
                {
                    assert_eq!(charge.refund_of, None, "no sale was returned");
                    *charges.entry(charge.reference).or_default() += charge.amount.minor();
                }
            }
        }
        charges.retain(|_, minor| *minor != 0);
        charges
    }
}

/// Does what the screen asks until the sale is over. `may_defer` lets the cashier give up on an unknown outcome.
async fn finish_sale(lane: &Lane, may_defer: bool) {
    let started = Instant::now();
    loop {
        let register = lane.view().await.register;
        let Some(cart) = &register.cart else {
            return;
        };
        assert!(
            started.elapsed() < TIMEOUT,
            "the sale is stuck: {register:?}"
        );

        let step = match &register.cards.in_flight {
            Some(open) if may_defer && open.unknown_reason.is_some() => Some("leave card queue"),
            Some(_) => None,
            None if cart.standalone_request.is_some() => Some("with standalone"),
            None => Some("with card"),
        };
        // The terminal or the store may have been faster.
        if let Some(step) = step {
            drop(lane.try_commands(step).await);
        }
        tokio::time::sleep(Duration::from_millis(15)).await;
    }
}

async fn take_over(lane: &Lane) -> bool {
    for _ in 0..40 {
        if lane.try_commands("take over 1").await.is_ok() {
            return true;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    false
}

/// Returns the store's receipts that stand, and its voids.
fn valid_receipts(lane: &Lane) -> (Vec<Receipt>, Vec<Receipt>) {
    let journals = lane.run_cli("export", &[]);
    let receipts = journals
        .lines()
        .filter(|line| line.contains("\"completed\""))
        .filter_map(|line| {
            let mut entry: Value = line.parse().unwrap();
            serde_json::from_value::<Receipt>(
                entry["fact"]["Register"]["event"]["completed"]["receipt"].take(),
            )
            .ok()
        });

    let (voids, mut valid): (Vec<_>, Vec<_>) = receipts.partition(|it| it.detail.voids.is_some());
    let voided = BTreeSet::from_iter(
        voids
            .iter()
            .flat_map(|it| &it.detail.voids)
            .map(|it| &it.receipt),
    );
    valid.retain(|it| !voided.contains(&it.id));
    (valid, voids)
}

async fn run((provider, key, terminals): (Provider, String, Vec<String>), mut rng: fastrand::Rng) {
    let payments: usize =
        std::env::var("LANEMESH_PAYMENTS").map_or(20, |text| text.parse().unwrap());
    let fault_interval = (payments / 10).clamp(1, 25);

    let mut store = start_store(TERMINALS + 1, false).await;
    store.lanes[0]
        .import("settings", "standalone_terminal = true")
        .await;
    let key_file = store.write("key.toml", &key);
    let options = |index: usize| ["--terminal", &terminals[index], "--terminal-key", &key_file];
    for index in 0..TERMINALS {
        store.lanes[index].reopen(&options(index)).await;
        store.wait_connected().await;
    }
    for lane in &store.lanes {
        lane.sign_in().await;
    }
    provider.set_outage(false, &mut rng);

    let (mut sales, mut by_card) = (0, 0);
    let mut faults = FAULTS.iter().cycle();
    while by_card < payments {
        sales += 1;
        let fault = (by_card + 1)
            .is_multiple_of(fault_interval)
            .then(|| *faults.next().unwrap());
        if let Provider::Stripe(account) = &provider {
            let delay = Duration::from_millis(if fault.is_some() && rng.bool() { 30 } else { 0 });
            account.set_cardholder(Cardholder {
                delay,
                ..Cardholder::default()
            });
        }
        if let Some(Fault::OutageBefore) = fault {
            provider.set_outage(true, &mut rng);
        }

        let lane = &store.lanes[0];
        lane.run_commands(&format!("scan {ITEM} x {} / with card", rng.u8(5..10)))
            .await;
        // After an outage, a few sales go to the standalone terminal without asking the provider.
        if lane
            .view()
            .await
            .register
            .cart
            .is_some_and(|cart| cart.standalone_request.is_some())
            && fault.is_none()
        {
            finish_sale(lane, false).await;
            tokio::time::sleep(Duration::from_millis(500)).await;
            continue;
        }
        by_card += 1;

        let Some(fault) = fault else {
            finish_sale(lane, false).await;
            continue;
        };
        tokio::time::sleep(Duration::from_millis(rng.u64(..FAULT_DELAY_MS_MAX))).await;

        match fault {
            Fault::OutageBefore | Fault::OutageDuring => {
                provider.set_outage(true, &mut rng);
                finish_sale(lane, true).await;
                provider.set_outage(false, &mut rng);
            }
            Fault::Kill | Fault::Takeover(_) => {
                store.lanes[0].kill();
                let mut is_taken_over = false;
                if let Fault::Takeover(index) = fault {
                    is_taken_over = take_over(&store.lanes[index]).await;
                    finish_sale(&store.lanes[index], index == TERMINALS).await;
                }

                store.lanes[0].reopen(&options(0)).await;
                store.wait_connected().await;
                let lane = &store.lanes[0];
                drop(
                    lane.try_execute(
                        harness::sample::employee(catalog::Role::Supervisor).sign_in(),
                    )
                    .await,
                );
                if is_taken_over {
                    lane.wait_for_sale_to_end().await;
                }
                finish_sale(lane, false).await;
            }
        }
    }

    // A charge that is on no receipt is reversed in the background.
    let started = Instant::now();
    let (receipts, voids) = loop {
        let (receipts, voids) = valid_receipts(&store.lanes[0]);
        let cards = receipts
            .iter()
            .flat_map(|it| &it.tenders)
            .filter_map(Tender::card);
        let recorded = BTreeSet::from_iter(
            cards.map(|card| (card.reference.clone(), card.approval.amount.minor())),
        );
        let charged = BTreeSet::from_iter(provider.charges());
        if recorded == charged && receipts.len() == sales {
            break (receipts, voids);
        }

        assert!(
            started.elapsed() < TIMEOUT,
            "{} receipts for {sales} sales. Only charged: {:?}. Only recorded: {:?}",
            receipts.len(),
            Vec::from_iter(charged.difference(&recorded)),
            Vec::from_iter(recorded.difference(&charged)),
        );
        tokio::time::sleep(Duration::from_secs(2)).await;
    };

    assert!(
        receipts
            .iter()
            .all(|it| matches!(&it.tenders[..], [only] if only.amount() == it.totals.total))
    );
    let standalone = receipts
        .iter()
        .filter(|it| it.tenders[0].card().is_none())
        .count();
    assert!((1..sales).contains(&standalone), "both terminals were used");
    assert_eq!(
        provider.charges().len(),
        sales - standalone,
        "no charge pays for two sales"
    );

    let credits = voids
        .iter()
        .flat_map(|it| &it.tenders)
        .filter_map(Tender::issued_credit)
        .count();
    println!(
        "{sales} sales, {standalone} on the standalone terminal, {} duplicates, {credits} of them credited",
        voids.len()
    );

    let secret = key
        .lines()
        .find(|line| line.starts_with("api_key") || line.starts_with("passphrase"));
    let secret = secret.unwrap().split(['\'', '"']).nth(1).unwrap();
    for lane in &store.lanes {
        assert_lacks!(lane.log(), secret);
    }
    assert_lacks!(store.lanes[0].run_cli("export", &[]), secret);
}

/// The store's only voter dies once Stripe has moved the money, and a lane without a reader takes over. The first lane
/// has a quorum as soon as it restarts, but no takeover in its log. Returns what the card has paid once it matches the books.
async fn card_total_after_the_only_voter_returns(is_refund: bool, ending: &str) -> i64 {
    let (provider, key, terminals) = Provider::stripe();
    let Provider::Stripe(account) = &provider else {
        unreachable!("the provider is Stripe");
    };
    let mut store = start_store(2, false).await;
    let key_file = store.write("key.toml", &key);
    let (voter, other) = (0, 1);
    let options = ["--terminal", &terminals[0], "--terminal-key", &key_file];
    store.lanes[other].stop();
    store.lanes[voter].reopen(&options).await;
    store.lanes[other].restart().await;
    store.wait_connected().await;
    for lane in &store.lanes {
        lane.sign_in_as(Role::Manager).await;
    }

    let lane = &store.lanes[voter];
    lane.run_commands(&format!("scan {ITEM} x 10")).await;
    if is_refund {
        finish_sale(lane, false).await;
        let sold = lane.last_receipt().await;
        lane.run_commands(&format!("return {} 1 x 5", sold.id))
            .await;
    }

    // Every request takes effect, but the lane never hears that the money has moved.
    let moved = account.movements().len();
    let mut is_cut = false;
    account.set_network(move |request| {
        is_cut |= request.method == "POST"
            && (request.path.ends_with("refunds") || request.path.contains("process_payment"));
        if is_cut {
            Delivery::ResponseLost
        } else {
            Delivery::Complete
        }
    });
    lane.execute(CARD).await;
    wait_until("the money moves", async || {
        account.movements().len() > moved
    })
    .await;
    store.lanes[voter].kill();
    account.set_network(|_| Delivery::Complete);

    let taker = &store.lanes[other];
    wait_until("the takeover", async || {
        taker.try_commands("risk take over 1").await.is_ok()
    })
    .await;
    taker.run_commands(ending).await;
    assert!(taker.view().await.register.cart.is_none());

    store.lanes[voter].reopen(&options).await;
    store.lanes[voter].wait_for_sale_to_end().await;
    let own = store.lanes[voter].view().await.register.receipts;
    assert_eq!(own, u64::from(is_refund), "{ending}");

    let charged = || provider.charges().values().sum::<i64>();
    let booked = || {
        let (receipts, _) = valid_receipts(&store.lanes[voter]);
        let tenders = receipts.iter().flat_map(|it| &it.tenders);
        let cards = tenders.filter(|tender| tender.card().is_some());
        cards.map(|tender| tender.amount().minor()).sum::<i64>()
    };
    wait_until("Stripe agrees with the books", async || {
        charged() == booked()
    })
    .await;
    charged()
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_only_voter_does_not_complete_a_card_sale_that_was_taken_over() {
    let (paid_in_cash, abandoned, half_refunded) = tokio::join!(
        card_total_after_the_only_voter_returns(false, "leave card queue / cash"),
        card_total_after_the_only_voter_returns(false, "leave card queue / take back / void sale"),
        card_total_after_the_only_voter_returns(true, "leave card queue"),
    );
    assert_eq!((paid_in_cash, abandoned), (0, 0));
    assert!(half_refunded > 0);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn stripe_charges_every_sale_once() {
    run(Provider::stripe(), seeded_rng()).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn adyen_charges_every_sale_once() {
    let mut rng = seeded_rng();
    run(Provider::adyen(&mut rng), rng).await;
}
