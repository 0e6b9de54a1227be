//! Tests of items with long histories, of which the ledger values only the latest part.

use ledger::{Entry, Fact, Hlc, Table};
use model::{CartId, CostCause, CostEntry, StockDayTotals, Valuation};
use proptest::prelude::*;

use super::{MINUTE_MS, cost, delivered, time};
use crate::fixtures::{
    DAY, Journal, TestStore, completed_fact, fixed_time, line_total, receipt, return_origin, usd,
};

#[derive(Clone, Copy, Debug)]
enum Step {
    Deliver {
        units: i64,
        cents: u32,
    },
    Sell {
        units: i64,
    },
    /// Returns one unit of an earlier sale, if there is one.
    Return {
        sale: usize,
    },
}

/// The movements of milk on two lanes.
struct History {
    journals: [Journal; 2],
    /// In the order in which they happened.
    movements: Vec<CostEntry>,
    sales: Vec<String>,
}

impl History {
    fn new() -> History {
        History {
            journals: ['a', 'b'].map(Journal::for_lane),
            movements: Vec::new(),
            sales: Vec::new(),
        }
    }

    fn add(&mut self, lane: usize, minute: u64, step: Step) {
        let at = time(fixed_time().unix_ms + minute * MINUTE_MS);
        let journal = &mut self.journals[lane];
        let cart = CartId {
            lane: journal.lane,
            number: journal.head.next_seq,
        };
        let id = format!("{}-{:06}", lane + 1, cart.number);

        let mut completed = |units: i64, sale: Option<&str>| -> Fact {
            let mut receipt = receipt(cart, DAY, &[("milk", units * 1000, 99)]);
            receipt.id = id.clone().into();
            receipt.priced_at = at;
            receipt.lines[0].detail.returned =
                sale.map(|sale| return_origin(sale, line_total(1, usd(-99))));

            let entries = receipt.cost_entries(&receipt.lines[0]).into_iter();
            self.movements.extend(entries.map(|(_, entry)| entry));
            completed_fact(receipt)
        };

        let fact = match step {
            Step::Return { .. } if self.sales.is_empty() => return,
            Step::Return { sale } => completed(1, Some(&self.sales[sale % self.sales.len()])),
            Step::Sell { units } => {
                self.sales.push(id.clone());
                completed(units, None)
            }
            Step::Deliver { units, cents } => {
                let milli = units * 1000;
                let cost = Some(cost(&format!("0.{cents}")));
                let entry = CostEntry::new(at.business_day(), CostCause::Delivery, milli, cost);
                self.movements.push(entry);
                delivered(None, milli, cost, at)
            }
        };

        let hlc = Hlc {
            wall_ms: at.unix_ms,
            counter: 0,
        };
        journal.write_at(hlc, fact);
    }

    /// Values all movements at once.
    fn totals(mut self) -> StockDayTotals {
        let mut entries = Vec::from_iter(&mut self.movements);
        model::revalue(Valuation::default(), &mut entries);
        sum(self.movements.iter().map(CostEntry::totals))
    }
}

fn sum(all: impl Iterator<Item = StockDayTotals>) -> StockDayTotals {
    let mut sum = StockDayTotals::default();
    for totals in all {
        sum.add(&totals);
    }
    sum
}

fn applied_totals(store: &TestStore) -> StockDayTotals {
    let days = store.view().stock_days().unwrap();
    sum(days.into_iter().map(|(_, totals)| totals))
}

fn any_step() -> impl Strategy<Value = Step> {
    prop_oneof![
        2 => (1..16_i64, 10..99_u32).prop_map(|(units, cents)| Step::Deliver { units, cents }),
        9 => (1..4_i64).prop_map(|units| Step::Sell { units }),
        1 => (0..100_usize).prop_map(|sale| Step::Return { sale }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(6))]

    /// Lane `b` falls behind by up to a whole history.
    #[test]
    fn values_are_those_of_the_whole_history_in_any_order_of_arrival(
        steps in prop::collection::vec((0..2_usize, any_step()), 40..100),
        turn_of_a in 1..40_usize,
        turn_of_b in 1..4_usize,
    ) {
        let mut history = History::new();
        for (minute, (lane, step)) in (0..).zip(steps) {
            history.add(lane, minute, step);
        }

        let mut store = TestStore::with_lanes("ab");
        let [a, b] = &history.journals;
        let mut a = a.entries.chunks(turn_of_a);
        let mut b = b.entries.chunks(turn_of_b);
        while a.len() + b.len() > 0 {
            for entries in [a.next(), b.next()].into_iter().flatten() {
                store.ingest(entries);
            }
        }

        prop_assert_eq!(applied_totals(&store), history.totals());
    }
}

/// A movement with a date in the future, as a wrong clock leaves behind, makes all others late.
#[test]
fn the_rows_that_a_sale_rewrites_do_not_grow_with_the_history() {
    const ROW_BYTES_MAX: usize = 2_000;

    let delivery = Step::Deliver {
        units: 500,
        cents: 50,
    };
    let sale = Step::Sell { units: 1 };

    for future in [None, Some(delivery), Some(sale)] {
        let mut history = History::new();
        history.add(0, 0, delivery);
        for minute in 1..100 {
            history.add(0, minute, sale);
        }
        if let Some(step) = future {
            history.add(1, 500_000, step);
        }

        let mut store = TestStore::with_lanes("ab");
        let entries = history.journals.iter().rev().flat_map(|it| &it.entries);
        store.ingest(&Vec::<Entry>::from_iter(entries.cloned()));

        for (_, row) in store.rows(Table::StockCosts) {
            assert!(row.len() < ROW_BYTES_MAX, "{future:?}: {}", row.len());
        }
        assert_eq!(applied_totals(&store), history.totals(), "{future:?}");
    }
}

#[test]
fn movements_are_forgotten_after_400_days_and_the_values_stay() {
    const DAY_MINUTES: u64 = 24 * 60;

    let mut history = History::new();
    let delivery = Step::Deliver {
        units: 1000,
        cents: 50,
    };
    history.add(0, 0, delivery);
    for sale in 1..320 {
        history.add(0, 2 * sale * DAY_MINUTES, Step::Sell { units: 1 });
    }

    let mut store = TestStore::with_lanes("ab");
    store.ingest(&history.journals[0].entries);

    let can_correct = |day: u64| {
        let ms = fixed_time().unix_ms + day * DAY_MINUTES * MINUTE_MS;
        let stamp = model::StockStamp::from((ms, 0, 0, 0));
        store
            .view()
            .can_revalue_from(&"milk".into(), stamp)
            .unwrap()
    };
    assert_eq!([0, 640 - 400].map(can_correct), [false, true]);
    assert_eq!(applied_totals(&store), history.totals());
}
