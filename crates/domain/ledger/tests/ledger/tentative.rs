//! Tests that the tentative state matches the state after the pending entries are committed.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use catalog::CustomerId;
use ledger::{
    Ed25519Verifier, Entry, Fact, Journals, LaneId, Seq, StoreView, TableError, TentativeState,
    TentativeTables,
};
use model::{
    BusinessDay, CardOutcome, DrawerEvent, Event, PresentedCoupon, StockEvent, StockOperation,
    Tender, account_balance_key, gift_card_key, points_key, voucher_key,
};
use proptest::prelude::*;
use sale::{LiveQueries, StoreQueries};

use crate::fixtures::{
    DAY, Journal, TestStore, completed_fact, fixed_time, gift_card_tender, lane, moved_milli,
    register_fact, settled_in_cash, usd,
};
use crate::{accounts, customers, day, goods, limits, offline, voids};

const LANES: [char; 3] = ['a', 'b', 'c'];

/// The journal entries available on a lane.
#[derive(Default)]
pub struct LocalJournals(BTreeMap<(LaneId, Seq), Entry>);

impl LocalJournals {
    /// Applies `pending` tentatively on top of `store`.
    pub fn tentative_state(&self, store: &TestStore, pending: &[Entry]) -> TentativeState {
        let mut state = TentativeState::new(&store.tables).unwrap();
        state
            .apply(&store.tables, self, &Ed25519Verifier, pending)
            .unwrap();
        state
    }

    fn from_entries(entries: &[Entry]) -> LocalJournals {
        let entries = entries.iter().cloned();
        LocalJournals(entries.map(|e| ((e.lane, e.seq), e)).collect())
    }
}

impl Journals for LocalJournals {
    fn entry(&self, lane: LaneId, seq: Seq) -> Result<Option<Entry>, TableError> {
        Ok(self.0.get(&(lane, seq)).cloned())
    }
}

/// Returns the fact that lane `letter` writes as entry `seq`. `kind` selects the type of fact. `which`
/// selects one of three subjects for the fact, such as a customer or a receipt.
fn fact(letter: char, seq: Seq, kind: usize, which: u64) -> Fact {
    let id = format!("{letter}-{seq}");
    let from = LANES[which as usize % LANES.len()];
    let sell = |text: &str| completed_fact(limits::parse_receipt(&id, text));
    let customer = |text: &str| customers::parse_fact(text, letter, seq);
    let paid = |tender: Tender| {
        let mut receipt = limits::parse_receipt(&id, "1 tv");
        receipt.tenders = vec![tender];
        completed_fact(settled_in_cash(receipt))
    };
    match kind {
        0 => sell(&format!("{} tv for 70{which}", which + 1)),
        1 => sell(&format!("back 1 of {from}-{}", seq.div_ceil(2))),
        2 => customer(&format!("sell 70{which}")),
        3 => customer(&format!("new 70{which} name=Ada phone={seq}")),
        4 => customer(&format!("edit 70{which} email={id}")),
        5 => customer(&format!("70{which} is 70{}", (which + 1) % 3)),
        6 => customer(&format!("forget 70{which}")),
        7 => accounts::account_change(letter, &format!("70{which}"), 500 - 300 * which as i64),
        8 => {
            let number = format!("C1-{which}").into();
            let amount = usd(100 - 75 * (seq % 3) as i64);
            paid(Tender::StoreCredit { number, amount })
        }
        9 => paid(gift_card_tender("G-1", 100 - 75 * which as i64)),
        10 => {
            let mut receipt = limits::parse_receipt(&id, "1 tv");
            receipt.detail.coupons_used = vec![PresentedCoupon {
                code: "SPRING".to_owned(),
                serial: Some(which.to_string()),
                requirements: None,
                discount_minor: 0,
            }];
            completed_fact(receipt)
        }
        11 => completed_fact(voids::sale_receipt()),
        12 => completed_fact(voids::void_receipt()),
        13 => completed_fact(goods::unreceipted_return(
            seq,
            DAY,
            goods::customer_returner(),
            4000,
        )),
        14 => completed_fact(offline::offline_receipt()),
        15 => {
            let stored = offline::offline_receipt()
                .offline_card_payments()
                .next()
                .unwrap();
            let outcomes = [
                offline::approved(198),
                offline::declined(),
                CardOutcome::Overdue,
            ];
            register_fact(offline::settled(&stored, outcomes[which as usize].clone()))
        }
        16 => day::suspended_fact(letter),
        17 => day::resumed_fact(letter),
        18 => day::store_closed_fact("103", day::missing_lane()),
        19 => register_fact(Event::Drawer(DrawerEvent::DayOpened {
            day: format!("2026-11-2{}", 6 + which).parse().unwrap(),
            by: "103".into(),
            at: fixed_time(),
        })),
        20 => register_fact(Event::Stock(StockEvent::StockMoved {
            item: "tv".into(),
            code: "tv".to_owned(),
            operation: StockOperation::Receive { reference: None },
            milli: 1000,
            before_milli: None,
            booked: None,
            cost: None,
            lot: Some(format!("L{which}")),
            by: "103".into(),
            at: fixed_time(),
        })),
        _ => Fact::LaneClosed,
    }
}

/// Runs every query that a lane uses and formats the results.
fn query_results(store: &StoreView<'_>) -> String {
    let queries: &dyn StoreQueries = store;
    let mut output = String::new();
    let mut record = |label: &str, answer: &dyn std::fmt::Debug| {
        writeln!(output, "{label}: {answer:?}").unwrap();
    };
    let days = ["2026-11-26", DAY, "2026-11-28"].map(|day| day.parse::<BusinessDay>().unwrap());
    let customers = ["700", "701", "702"].map(CustomerId::from);
    let receipts = LANES.iter().flat_map(|letter| {
        let of_lane = (1..20).map(move |seq| format!("{letter}-{seq}"));
        of_lane.chain(["1-000001".to_owned(), "2-000001".to_owned()])
    });
    for id in receipts {
        record(&id, &LiveQueries::receipt(store, &id));
    }
    for day in &days {
        record("closed", &queries.is_store_closed(day));
        record("closed how", &store.store_day(day).unwrap());
        record("lanes", &store.lane_day_statuses(day));
        record("sums", &store.tallies(day).unwrap());
        let given = queries.promotion_uses(&["tv", "other"], day, Some(&customers[0]));
        record("given", &given);
        let returner = goods::customer_returner().key();
        record("unreceipted", &queries.daily_total_minor(day, &returner));
    }
    for id in &customers {
        record("customer", &store.attributed_customer(id).unwrap());
        record("history", &queries.purchase_history(id));
        record("points", &queries.credit_minor(&points_key(id)));
        record("owed", &queries.credit_minor(&account_balance_key(id)));
        record("bought", &queries.units_bought(id, &["tv".into()].into()));
        let newest = store.customer_receipts(id, None, 3).unwrap();
        let first = newest.iter().flatten().next();
        let after = first.map(|id| id.as_str());
        record("behind", &store.customer_receipts(id, after, 9).unwrap());
        record("newest", &newest);
    }
    for number in ["C1-0", "C1-1", "C1-2", &gift_card_key(&"G-1".into())] {
        record(number, &queries.credit_minor(number));
    }
    for once in [
        "SPRING:0",
        "SPRING:1",
        "SPRING:2",
        &voucher_key(&"V-1".into()),
    ] {
        record(once, &queries.coupon_redeemed_on(once));
    }
    record("S1-1", &queries.suspended_sale("S1-1"));
    record("slips", &store.suspended_sales_after(None, 9).unwrap());
    record("stock", &queries.stock_milli(&"tv".into()));
    record("lot", &queries.lot_milli(&"tv".into(), "L1"));
    record("lots", &store.lots(&"tv".into(), 9).unwrap());
    record("stocks", &store.stock_after(None, 9).unwrap());
    record("cards", &store.offline_cards("", 9).unwrap());
    record("exposure", &store.exposure().unwrap());
    record("due", &store.due_write_offs().unwrap());
    record("totals", &store.daily_totals().unwrap());
    store.check_read_errors().unwrap();
    output
}

fn store() -> TestStore {
    let mut store = TestStore::with_lanes("abc");
    store.change_records(customers::records());
    store
}

fn receipts(entries: &[Entry]) -> u64 {
    entries.iter().filter_map(Entry::receipt).count() as u64
}

fn unreplicated(tables: &TentativeTables<'_>) -> u64 {
    tables.unreplicated_receipts(|_, _| true).unwrap()
}

/// Formats the balances, stock and totals, which do not depend on the order of entries.
fn totals(store: &StoreView<'_>) -> String {
    let credit = ["C1-0", "C1-1", "C1-2", &gift_card_key(&"G-1".into())];
    let credit = credit.map(|number| store.credit_minor(number).unwrap());
    let stock = (
        store.tracked_stock_milli(&"tv".into()).unwrap(),
        store.lots(&"tv".into(), 9).unwrap(),
    );
    format!("{credit:?} {stock:?} {:?}", store.daily_totals().unwrap())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    /// The states must match regardless of how many entries are already committed and when those entries were
    /// added to the tentative state.
    #[test]
    #[ignore = "slow; run with --include-ignored"]
    fn tentative_state_matches_the_committed_state(
        steps in prop::collection::vec((0..3_usize, 0..22_usize, 0..3_u64), 1..30),
        cuts in (0..30_usize, 0..30_usize),
    ) {
        let mut journals = LANES.map(Journal::for_lane);
        let write = |(lane, kind, which): &(usize, usize, u64)| {
            let seq = journals[*lane].head.next_seq;
            journals[*lane].write(fact(LANES[*lane], seq, *kind, *which))
        };
        let entries: Vec<Entry> = steps.iter().map(write).collect();
        let held = LocalJournals::from_entries(&entries);
        let before = store();
        let mut after = before.clone();
        after.ingest(&entries);
        let expected = query_results(&after.view());
        let applied = cuts.0.min(entries.len());
        let taken = cuts.1.min(entries.len());
        let pending = receipts(&entries[applied..]);
        let mut fixture = before.clone();
        fixture.ingest(&entries[..applied]);

        let advanced_at = |cut| {
            let (first, rest) = entries.split_at(cut);
            let mut state = held.tentative_state(&before, first);
            state.apply(&fixture.tables, &held, &Ed25519Verifier, rest).unwrap();
            state
        };

        // Pending entries on top of an up-to-date committed state.
        let state = held.tentative_state(&fixture, &entries[applied..]);
        let tables = state.as_tables(&fixture.tables, &held);
        prop_assert_eq!(query_results(&StoreView::new(&tables)), expected.clone());
        prop_assert_eq!(unreplicated(&tables), pending);

        // The committed state advances, but every newly committed entry is already in the tentative state.
        let state = advanced_at(applied.max(taken));
        let tables = state.as_tables(&fixture.tables, &held);
        prop_assert_eq!(query_results(&StoreView::new(&tables)), expected);
        prop_assert_eq!(unreplicated(&tables), pending);

        // The committed state advances, and some newly committed entries may not be in the tentative state
        // yet.
        let state = advanced_at(taken);
        let tables = state.as_tables(&fixture.tables, &held);
        prop_assert_eq!(totals(&StoreView::new(&tables)), totals(&after.view()));
        prop_assert_eq!(unreplicated(&tables), pending);
    }
}

/// Regression test: lanes used to compute balances from their own journals, which wrongly left the customer
/// in this test with 77 points and one receipt.
#[test]
fn points_and_receipts_match_after_a_full_return_and_a_merge() {
    let mut returned = limits::parse_receipt("a-3", "back 2 of a-1 for 700");
    returned.detail.points_lost = vec![("700".into(), 5)];
    let mut a = Journal::for_lane('a');
    let entries = [
        a.write(customers::parse_fact("sell 700", 'a', 1)),
        a.write(customers::parse_fact("sell 701", 'a', 2)),
        a.complete(returned),
        a.write(customers::parse_fact("700 is 701", 'a', 4)),
    ];
    let before = store();
    let held = LocalJournals::from_entries(&entries);
    let state = held.tentative_state(&before, &entries);
    let mut after = before.clone();
    after.ingest(&entries);
    let check = |store: &StoreView<'_>| {
        let known = store.resolve_customer(&"700".into()).unwrap().unwrap().id;
        let receipts = store
            .customer_receipts(&"700".into(), None, 9)
            .unwrap()
            .unwrap();
        let points = store.credit_minor(&points_key(&known)).unwrap();
        assert_eq!(
            (known.0.as_str(), receipts.len(), points),
            ("701", 3, Some(5))
        );
    };
    check(&after.view());
    check(&StoreView::new(&state.as_tables(&before.tables, &held)));
}

#[test]
fn a_conflict_raises_an_exception_only_once_committed() {
    let mut a = Journal::for_lane('a');
    let spent = [2, 2, 0, 0].map(|which| a.write(fact('a', a.head.next_seq, 9, which)));
    let mut fixture = store();
    let held = LocalJournals::from_entries(&spent);
    let state = held.tentative_state(&fixture, &spent);
    let count = |store: &StoreView<'_>| {
        (
            store.exception_count().unwrap(),
            store.exception_list().unwrap().len(),
        )
    };
    assert_eq!(
        count(&StoreView::new(&state.as_tables(&fixture.tables, &held))),
        (0, 0)
    );
    fixture.ingest(&spent);
    assert_ne!(count(&fixture.view()), (0, 0));
}

/// Entries are ignored if their journal has forked from the store's copy, or if they come from a lane that
/// the store does not know.
#[test]
fn ignores_forked_and_unknown_journals() {
    let mut a = Journal::for_lane('a');
    let mut copied = Journal::for_lane('a');
    let mut fixture = store();
    fixture.ingest(&[a.sell(DAY, &[("tv", 1000, 100)])]);
    copied.sell(DAY, &[("tv", 2000, 200)]);
    let foreign = copied.sell(DAY, &[("tv", 1000, 100)]);
    let unknown = Journal::for_lane('z').sell(DAY, &[("tv", 1000, 100)]);
    let held = LocalJournals::default();
    let mut state = TentativeState::new(&fixture.tables).unwrap();
    assert_eq!(
        (state.next(lane('a')), state.next(lane('z'))),
        (Some(2), Some(1))
    );
    state
        .apply(
            &fixture.tables,
            &held,
            &Ed25519Verifier,
            &[foreign, unknown],
        )
        .unwrap();
    assert_eq!((state.next(lane('a')), state.next(lane('z'))), (None, None));
    let tables = state.as_tables(&fixture.tables, &held);
    assert_eq!(moved_milli(&StoreView::new(&tables), "tv"), -1000);
    assert_eq!(unreplicated(&tables), 0);
}
