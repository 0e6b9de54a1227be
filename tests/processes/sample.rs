//! Tests the sample store on real lanes. The API tutorial must work as written, and robots must be able to
//! ring up a day of varied sales.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use harness::robots::{
    BasketSource, Pace, ProgressFile, RobotCashier, RobotCrew, RobotReport, TripGenerator,
    WorkQueue,
};
use workload::baskets::{ShopperBehavior, ShoppingTrip};

use crate::common::*;

/// The maximum number of lines per basket, to keep the test fast.
const BASKET_LINES_MAX: usize = 4;

const GUIDE: &str = include_str!("../../node/docs/reference/api-tutorial.md");

/// Restarts a lane with a terminal that approves every card.
async fn attach_terminal(store: &mut Store, number: usize) -> devices::nexo::Simulator {
    let terminal = approving_terminal();
    let lane = &mut store.lanes[number - 1];
    let at = format!("POI-{number}@{}", terminal.address());
    lane.reopen(&["--terminal", &at]).await;
    store.wait_connected().await;
    terminal
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_sample_guide_works_as_written() {
    let mut store = start_full_store(1, false).await;
    let terminal = attach_terminal(&mut store, 1).await;
    let lane = &store.lanes[0];
    let mut commands_run = 0;
    for line in GUIDE.lines().filter_map(|line| line.strip_prefix("ask '")) {
        let text = line.strip_suffix('\'').expect("a command in quotes");
        let command = serde_json::from_str(text).expect(text);
        lane.execute(command).await;
        lane.wait_for_terminal().await;
        commands_run += 1;
    }
    assert!(commands_run > 20, "{commands_run}");
    let register = lane.view().await.register;
    assert_eq!((register.cart, register.drawer), (None, None));
    assert_eq!(register.receipts, 7);
    assert_eq!(terminal.charges().len(), 1);
}

/// Returns two short baskets for each kind of shopper behavior.
fn baskets() -> Vec<ShoppingTrip> {
    let items = sample::items();
    let shoppers = TripGenerator::new(items, sample::customers(), 1).expect("items");
    let mut chosen: BTreeMap<ShopperBehavior, Vec<ShoppingTrip>> = BTreeMap::new();
    for mut basket in (1..=400).map(|number| shoppers.generate_trip(number)) {
        let alike = chosen.entry(basket.behavior).or_default();
        if alike.len() < 2 && basket.lines.len() > 1 {
            basket.lines.truncate(BASKET_LINES_MAX);
            alike.push(basket);
        }
    }
    chosen.into_values().flatten().collect()
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn robots_ring_up_a_varied_day_with_matching_totals() {
    let mut store = start_full_store(2, true).await;
    let _terminals = [
        attach_terminal(&mut store, 1).await,
        attach_terminal(&mut store, 2).await,
    ];
    let progress = ProgressFile::open(&store.path("robots.jsonl")).expect("a file");
    let baskets = baskets();
    let count = baskets.len() as u64;
    assert_eq!(count, 18, "two of each of nine habits");
    let work = Arc::new(WorkQueue::new(BasketSource::Fixed(baskets), progress));
    let people = sample::employees().into_iter();
    let people = people.filter(|person| person.role == Role::Cashier);
    let cashiers = people.zip(&store.lanes).map(|(person, lane)| RobotCashier {
        dir: lane.dir.clone(),
        lane: person.number.clone(),
        person,
        pace: Pace::fastest(),
        manages_drawer: true,
    });
    let mut crew = RobotCrew::start(cashiers.collect(), &work);
    let mut report = RobotReport::default();
    let progress = async || {
        crew.collect_reports(&mut report);
        crew.is_idle()
    };
    let finished = poll(
        Duration::from_secs(300),
        POLL_INTERVAL,
        progress,
        |is_idle| *is_idle,
    )
    .await;
    assert!(finished.is_ok(), "{report:#?}");
    assert_eq!((report.baskets, &report.problems), (count, &vec![]));
    let wanted = [
        "account",
        "approvals",
        "card",
        "cash",
        "drawers-counted",
        "sales-resumed",
        "voucher",
    ];
    for activity in wanted {
        assert!(report.mix.contains_key(activity), "{activity}: {report:#?}");
    }
    store.wait_uploaded().await;
    let lane = &store.lanes[0];
    let gross = lane.total("gross", None).await + lane.total("gift_cards", None).await;
    assert_eq!(
        gross - lane.total("returns", None).await,
        report.gross_minor
    );
    store.assert_verified();
}
