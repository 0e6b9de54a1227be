//! What stands in journals and is not applied yet is seen as it will be once it is.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use catalog::CustomerId;
use ledger::{
    Entry, Fact, Journals, LaneId, Proposal, Seq, StoreView, TableError, TentativeState,
    TentativeTables,
};
use proptest::prelude::*;
use sale::{
    BusinessDay, CardAnswer, Event, HandedCoupon, Receipt, Signed, Signing, StockWork,
    StoreQueries, Tender, account_key, gift_card_key, points_key, voucher_key,
};

use crate::shop::{DAY, Journal, Shop, at, completed, lane, usd};
use crate::{accounts, customers, day, goods, limits, offline, voids};

const LANES: [char; 3] = ['a', 'b', 'c'];

/// The entries that stand at a lane.
#[derive(Default)]
struct Held(BTreeMap<(LaneId, Seq), Entry>);

impl Held {
    fn of(entries: &[Entry]) -> Held {
        let entries = entries.iter().cloned();
        Held(entries.map(|e| ((e.lane, e.seq), e)).collect())
    }
}

impl Journals for Held {
    fn entry(&self, lane: LaneId, seq: Seq) -> Result<Option<Entry>, TableError> {
        Ok(self.0.get(&(lane, seq)).cloned())
    }
}

fn of_register(event: Event) -> Fact {
    let request = None;
    Fact::Register { event, request }
}

/// What lane `letter` writes as its entry `seq`: one of all kinds of things that lanes write, about one of
/// three customers, receipts and so on.
fn fact(letter: char, seq: Seq, kind: usize, which: u64) -> Fact {
    let id = format!("{letter}-{seq}");
    let from = LANES[which as usize % LANES.len()];
    let sell = |text: &str| completed(limits::read(&id, text));
    let customer = |text: &str| customers::fact(text, letter, seq);
    let paid = |tender: Tender| {
        let mut receipt = limits::read(&id, "1 tv");
        receipt.tenders = vec![tender];
        receipt
    };
    let event = match kind {
        0 => return sell(&format!("{} tv for 70{which}", which + 1)),
        1 => return sell(&format!("back 1 of {from}-{}", seq.div_ceil(2))),
        2 => return customer(&format!("sell 70{which}")),
        3 => return customer(&format!("new 70{which} name=Ada phone={seq}")),
        4 => return customer(&format!("edit 70{which} email={id}")),
        5 => return customer(&format!("70{which} is 70{}", (which + 1) % 3)),
        6 => return customer(&format!("forget 70{which}")),
        7 => return accounts::moved(letter, &format!("70{which}"), 500 - 300 * which as i64),
        8 => {
            let number = format!("C1-{which}");
            let amount = usd(100 - 75 * (seq % 3) as i64);
            return completed(paid(Tender::StoreCredit { number, amount }));
        }
        9 => {
            let (number, amount) = ("G-1".to_owned(), usd(100 - 75 * which as i64));
            let left = usd(0);
            let tender = Tender::GiftCard {
                number,
                amount,
                left,
            };
            return completed(paid(tender));
        }
        10 => {
            let mut receipt = limits::read(&id, "1 tv");
            receipt.detail.coupons_used = vec![HandedCoupon {
                code: "SPRING".to_owned(),
                serial: Some(which.to_string()),
                asks: None,
            }];
            return completed(receipt);
        }
        11 => return completed(voids::sold()),
        12 => return completed(voids::void()),
        13 => return completed(goods::given(seq, DAY, goods::grace(), 4000)),
        14 => return completed(offline::paid_offline()),
        15 => {
            let stored = offline::paid_offline().cards_stored().next().unwrap();
            let reason = "no funds".to_owned();
            let answers = [
                offline::charge(198),
                CardAnswer::Declined {
                    reason: reason.clone(),
                },
                CardAnswer::Doubtful { reason },
            ];
            offline::charged(stored, answers[which as usize].clone())
        }
        16 => return day::suspended(letter),
        17 => return day::resumed(letter),
        18 => return day::store_closed("103"),
        19 => Event::DayOpened {
            day: BusinessDay(format!("2026-11-2{}", 6 + which)),
            by: "103".into(),
            at: at(),
        },
        20 => Event::StockMoved {
            item: "tv".into(),
            code: "tv".to_owned(),
            work: StockWork::Receive { reference: None },
            milli: 1000,
            before_milli: None,
            lot: Some(format!("L{which}")),
            by: "103".into(),
            at: at(),
        },
        21 => {
            let link = Box::new(Signed {
                number: seq,
                entry: seq - 1,
                receipt: Some(format!("{letter}-{}", seq - 1)),
                text: "text".to_owned(),
                signature: id,
            });
            let what = Signing::Signed { link };
            Event::Signing { what, at: at() }
        }
        _ => return Fact::LaneClosed,
    };
    of_register(event)
}

/// Every question that a lane asks, with its answer.
fn answers(store: &StoreView<'_>) -> String {
    let asked: &dyn StoreQueries = store;
    let mut told = String::new();
    let mut tell = |what: &str, answer: &dyn std::fmt::Debug| {
        writeln!(told, "{what}: {answer:?}").unwrap();
    };
    let days = ["2026-11-26", DAY, "2026-11-28"].map(|day| BusinessDay(day.to_owned()));
    let customers = ["700", "701", "702"].map(CustomerId::from);
    let receipts = LANES.iter().flat_map(|letter| {
        let of_lane = (1..20).map(move |seq| format!("{letter}-{seq}"));
        of_lane.chain(["1-000001".to_owned(), "2-000001".to_owned()])
    });
    for id in receipts {
        tell(&id, &asked.receipt(&id));
    }
    for day in &days {
        tell("closed", &asked.store_closed(day));
        tell("closed how", &store.store_day(day).unwrap());
        tell("lanes", &asked.lanes(day));
        tell("sums", &store.tallies(day).unwrap());
        let given = asked.given(&["tv", "other"], day, Some(&customers[0]));
        tell("given", &given);
        let returner = goods::grace().key();
        tell("unreceipted", &asked.unreceipted_minor(day, &returner));
    }
    for id in &customers {
        tell("customer", &store.customer_of(id).unwrap());
        tell("history", &asked.history(id));
        tell("points", &asked.credit_minor(&points_key(id)));
        tell("owed", &asked.credit_minor(&account_key(id)));
        tell("bought", &asked.bought(id, &["tv".into()].into()));
        let newest = store.receipts_of(id, None, 3).unwrap();
        let first = newest.iter().flatten().next();
        let after = first.map(|receipt: &Receipt| receipt.id.as_str());
        tell("behind", &store.receipts_of(id, after, 9).unwrap());
        tell("newest", &newest);
    }
    tell("customers", &store.customers_after(None, 9).unwrap());
    for number in ["C1-0", "C1-1", "C1-2", &gift_card_key("G-1")] {
        tell(number, &asked.credit_minor(number));
    }
    for once in ["SPRING:0", "SPRING:1", "SPRING:2", &voucher_key("V-1")] {
        tell(once, &asked.coupon_used(once));
    }
    tell("S1-1", &asked.suspended("S1-1"));
    tell("slips", &store.put_aside_after(None, 9).unwrap());
    tell("stock", &asked.stock_milli(&"tv".into()));
    tell("lot", &asked.lot_milli(&"tv".into(), "L1"));
    tell("lots", &store.lots(&"tv".into(), 9).unwrap());
    tell("stocks", &store.stock_after(None, 9).unwrap());
    tell("cards", &store.cards_stored().unwrap());
    tell("totals", &store.totals().unwrap());
    store.check().unwrap();
    told
}

fn apply(shop: &mut Shop, entries: &[Entry]) {
    let entries = entries.to_vec();
    shop.apply(&Proposal::Ingest { entries });
}

fn store() -> Shop {
    let mut shop = Shop::with_lanes("abc");
    shop.change(customers::records());
    shop
}

fn receipts(entries: &[Entry]) -> u64 {
    let completed = |entry: &&Entry| matches!(entry.event(), Some(Event::Completed { .. }));
    entries.iter().filter(completed).count() as u64
}

fn unshared(tables: &TentativeTables<'_>) -> u64 {
    tables.unshared_receipts(|_, _| true).unwrap()
}

/// What entries add up to, whatever else they lead to.
fn sums(store: &StoreView<'_>) -> String {
    let credit = ["C1-0", "C1-1", "C1-2", &gift_card_key("G-1")];
    let credit = credit.map(|number| store.credit_minor(number).unwrap());
    let stock = (
        store.stock_known(&"tv".into()).unwrap(),
        store.lots(&"tv".into(), 9).unwrap(),
    );
    format!("{credit:?} {stock:?} {:?}", store.totals().unwrap())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    /// However much of it the store has applied, and whenever it was taken.
    #[test]
    fn pending_entries_are_seen_as_they_will_be(
        steps in prop::collection::vec((0..3_usize, 0..23_usize, 0..3_u64), 1..30),
        cuts in (0..30_usize, 0..30_usize),
    ) {
        let mut journals = LANES.map(Journal::of);
        let write = |(lane, kind, which): &(usize, usize, u64)| {
            let seq = journals[*lane].head.next_seq;
            journals[*lane].write(fact(LANES[*lane], seq, *kind, *which))
        };
        let entries: Vec<Entry> = steps.iter().map(write).collect();
        let held = Held::of(&entries);
        let before = store();
        let mut after = before.clone();
        apply(&mut after, &entries);
        let expected = answers(&after.view());
        let (applied, taken) = (cuts.0.min(entries.len()), cuts.1.min(entries.len()));
        let pending = receipts(&entries[applied..]);
        let mut shop = before.clone();
        apply(&mut shop, &entries[..applied]);

        // What is pending over what is applied.
        let mut state = TentativeState::of(&shop.tables).unwrap();
        state.take(&shop.tables, &held, &entries[applied..]).unwrap();
        let tables = state.over(&shop.tables, &held);
        prop_assert_eq!(answers(&StoreView::new(&tables)), expected.clone());
        prop_assert_eq!(unshared(&tables), pending);

        // The store applies while entries are taken over what it had applied before: each after it was taken …
        let mut state = TentativeState::of(&before.tables).unwrap();
        let (first, rest) = entries.split_at(applied.max(taken));
        state.take(&before.tables, &held, first).unwrap();
        state.take(&shop.tables, &held, rest).unwrap();
        let tables = state.over(&shop.tables, &held);
        prop_assert_eq!(answers(&StoreView::new(&tables)), expected);
        prop_assert_eq!(unshared(&tables), pending);

        // … or some before.
        let mut state = TentativeState::of(&before.tables).unwrap();
        let (first, rest) = entries.split_at(taken);
        state.take(&before.tables, &held, first).unwrap();
        state.take(&shop.tables, &held, rest).unwrap();
        let tables = state.over(&shop.tables, &held);
        prop_assert_eq!(sums(&StoreView::new(&tables)), sums(&after.view()));
        prop_assert_eq!(unshared(&tables), pending);
    }
}

/// Folds of a lane's own over its journal had 77 points and one receipt of this customer.
#[test]
fn who_brings_everything_back_and_is_merged_has_the_same_points_and_receipts() {
    let mut a = Journal::of('a');
    let entries = [
        a.write(customers::fact("sell 700", 'a', 1)),
        a.write(customers::fact("sell 701", 'a', 2)),
        a.write(completed(limits::read("a-3", "back 2 of a-1 for 700"))),
        a.write(customers::fact("700 is 701", 'a', 4)),
    ];
    let (before, held) = (store(), Held::of(&entries));
    let mut state = TentativeState::of(&before.tables).unwrap();
    state.take(&before.tables, &held, &entries).unwrap();
    let mut after = before.clone();
    apply(&mut after, &entries);
    let check = |store: &StoreView<'_>| {
        let known = store.customer_of(&"700".into()).unwrap().unwrap().id;
        let receipts = store.receipts_of(&"700".into(), None, 9).unwrap().unwrap();
        let points = store.credit_minor(&points_key(&known)).unwrap();
        assert_eq!(
            (known.0.as_str(), receipts.len(), points),
            ("701", 3, Some(5))
        );
    };
    check(&after.view());
    check(&StoreView::new(&state.over(&before.tables, &held)));
}

#[test]
fn a_conflict_is_an_exception_once_it_is_applied() {
    let mut a = Journal::of('a');
    let entries = [a.write(fact('a', 1, 9, 2)), a.write(fact('a', 2, 9, 2))];
    let spent = [3, 4].map(|seq| fact('a', seq, 9, 0));
    let mut spent = spent.map(|fact| a.write(fact)).to_vec();
    spent.splice(..0, entries);
    let (mut shop, held) = (store(), Held::of(&spent));
    let mut state = TentativeState::of(&shop.tables).unwrap();
    state.take(&shop.tables, &held, &spent).unwrap();
    let count = |store: &StoreView<'_>| {
        (
            store.exceptions().unwrap(),
            store.exception_list().unwrap().len(),
        )
    };
    assert_eq!(
        count(&StoreView::new(&state.over(&shop.tables, &held))),
        (0, 0)
    );
    apply(&mut shop, &spent);
    assert_ne!(count(&shop.view()), (0, 0));
}

/// A journal that is not the one which the store has of its lane does not count, nor does one of a lane that
/// the store does not know.
#[test]
fn a_foreign_branch_is_not_taken() {
    let (mut a, mut copied) = (Journal::of('a'), Journal::of('a'));
    let mut shop = store();
    apply(&mut shop, &[a.sell(DAY, &[("tv", 1000, 100)])]);
    copied.sell(DAY, &[("tv", 2000, 200)]);
    let foreign = copied.sell(DAY, &[("tv", 1000, 100)]);
    let unknown = Journal::of('z').sell(DAY, &[("tv", 1000, 100)]);
    let held = Held::default();
    let mut state = TentativeState::of(&shop.tables).unwrap();
    assert_eq!(
        (state.next(lane('a')), state.next(lane('z'))),
        (Some(2), None)
    );
    state
        .take(&shop.tables, &held, &[foreign, unknown])
        .unwrap();
    assert_eq!((state.next(lane('a')), state.next(lane('z'))), (None, None));
    let tables = state.over(&shop.tables, &held);
    assert_eq!(
        StoreView::new(&tables).stock_milli(&"tv".into()).unwrap(),
        -1000
    );
    assert_eq!(unshared(&tables), 0);
}
