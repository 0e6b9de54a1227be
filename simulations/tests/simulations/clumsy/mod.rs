//! A clumsy cashier at the real window and a real lane.
//!
//! The cashier rings up intended purchases by reading the screen, with the scanner, the keys and the tiles. They add
//! second taps after any delay, hurried and stray scans, PINs, and a produce code at every prompt, while cards are
//! declined and the lane stalls and dies. Customers must get and pay what was intended, unless the label of a key that
//! was pressed said otherwise. Every scan must be sold once or visibly refused, and no secret may reach the screen, the
//! journal or the log.
//!
//! Each seed is a shift of 50 sales, so `LANEMESH_SEEDS=0..2000` runs 100,000.

mod cashier;
mod goods;
mod screen;
mod window;
mod world;

use std::cell::RefCell;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::Context;

use futures::future::LocalBoxFuture;
use itertools::Itertools;
use simulations::executor::Executor;
use simulations::store::Store;
use simulations::{SimRng, Timeline};
use tracing_subscriber::{filter::Targets, fmt, layer::SubscriberExt};

use cashier::Cashier;
use goods::{check_secrets, records};
use window::{SharedScreen, Window};
use world::World;

async fn shift(seed: u64, executor: Executor, screen: SharedScreen) {
    let log = tempfile::NamedTempFile::new().unwrap();
    let filter: Targets = "debug,openraft=warn".parse().unwrap();
    // The microseconds of a timestamp have six digits, like the PIN that must not be in the log.
    let layer = fmt::layer()
        .without_time()
        .with_writer(log.reopen().unwrap());
    let _log =
        tracing::subscriber::set_default(tracing_subscriber::registry().with(filter).with(layer));

    let mut scenario = simulations::scenario::built_in("calm");
    scenario.all_tenders = true;
    scenario.standalone = true;
    let rng = SimRng::new(seed);
    let store = Store::new(
        &scenario,
        rng.clone(),
        executor,
        Arc::new(Timeline::start()),
    );
    let mut slot = store.create_first_lane().await.unwrap();
    let first = slot.process().unwrap();
    first
        .edit(ledger::Edit::new("test", records()))
        .await
        .unwrap()
        .unwrap();
    // A second lane doubles the cost of a shift.
    if seed % 16 == 1 {
        slot = store.join_new_lane(&(slot, first)).await.unwrap();
    }

    let mut cashier = Cashier {
        window: Window::open(store.clone(), slot, screen),
        rng: rng.fork("cashier"),
        world: World::default(),
        uses_touch: false,
        clumsiness: if seed % 4 == 3 { 3 } else { 1 },
        may_show_secret: false,
        last_press: None,
    };
    let result = cashier.work_shift().await;
    if let Err(why) = result.and_then(|()| check_secrets("log", &std::fs::read_to_string(log)?)) {
        let events = store.timeline.events();
        let trace = events.iter().tail(55).join("\n");
        let screen = cashier.window.text();
        panic!(
            "LANEMESH_SEEDS={seed}..{}: {why}\n{trace}\nThe screen shows: {screen}",
            seed + 1
        );
    }
}

fn run_shift(seed: u64, screen: SharedScreen) {
    thread_local! {
        /// The executor takes only futures that are `Send`, and a window is not.
        static SHIFT: RefCell<Option<LocalBoxFuture<'static, ()>>> = const { RefCell::new(None) };
    }

    let executor = Executor::new(&SimRng::new(seed));
    SHIFT.set(Some(Box::pin(shift(seed, executor.clone(), screen))));
    let poll =
        |cx: &mut Context<'_>| SHIFT.with_borrow_mut(|it| it.as_mut().unwrap().as_mut().poll(cx));
    executor.run(poll_fn(poll));
}

fn check_shifts(seeds: impl IntoIterator<Item = u64>) {
    let screen = SharedScreen::new(ui::headless::HeadlessScreen::open().into());

    let fails =
        |seed: &u64| catch_unwind(AssertUnwindSafe(|| run_shift(*seed, screen.clone()))).is_err();
    let failed = Vec::from_iter(seeds.into_iter().filter(fails));
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_slip_of_the_hand_costs_money_or_leaks_a_secret() {
    check_shifts(crate::common::seeds(0..4));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn shifts_that_once_found_a_fault_pass() {
    check_shifts([23, 69, 99, 191, 247, 403, 487, 667, 703, 1883]);
}
