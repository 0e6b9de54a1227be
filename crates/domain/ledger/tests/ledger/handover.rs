//! Tests that a new epoch reproduces the state that the store had the evening before (P14).

use ledger::{
    AppliedOrder, DepartureReason, Entry, Epoch, EpochCause, ExceptionKind, ExceptionRecord, Fact,
    Lineage, ReplayOrder, Table, WitnessRecord, WitnessRequest,
};
use model::{CartEvent, CartId, Event, Risk, SaleEvent};

use crate::common::replay;
use crate::epochs::{card_sale, claim, continue_without, hand_over, ingest_card_sale, transfer};
use crate::fixtures::{Journal, TestStore, business_day, fixed_time, register_fact, two_lanes};
use crate::membership::retire;
use crate::stock::{cost, delivered, sold};

/// Returns the entries of `journals` in the order of a replay.
fn in_order(journals: &[Journal], applied: &AppliedOrder) -> Vec<Entry> {
    let mut order = ReplayOrder::default();
    order.follow(applied);

    let mut entries = Vec::from_iter(journals.iter().flat_map(|it| it.entries.clone()));
    entries.sort_by_cached_key(|it| (order.rank(it.lane, it.seq), it.timestamp().unwrap()));
    entries
}

/// Returns the exceptions without their log indexes, which belong to an epoch.
fn exceptions(store: &TestStore) -> Vec<ExceptionRecord> {
    let mut list = store.exception_list();
    for record in &mut list {
        record.index = 0;
    }
    list
}

/// A store in which three lanes trade, and commit their entries late and in random batches. Lane `d` is dead.
struct Day {
    store: TestStore,
    journals: [Journal; 3],
    rng: fastrand::Rng,
}

impl Day {
    fn new(seed: u64) -> Day {
        Day {
            store: TestStore::with_lanes("abcd"),
            journals: ['a', 'b', 'c'].map(Journal::for_lane),
            rng: fastrand::Rng::with_seed(seed),
        }
    }

    fn step(&mut self) {
        let at = self.rng.usize(..3);
        let milli = 1000 * self.rng.i64(1..10);
        let journal = &self.journals[at];
        let raised = self.store.view().exception_count().unwrap();

        let fact = match self.rng.u8(..12) {
            0 | 1 => {
                let price = cost(&format!("{}.00", self.rng.u8(1..9)));
                delivered(None, milli, Some(price), fixed_time())
            }
            2 | 3 => sold(journal, None, milli, fixed_time()),
            4 => card_sale(journal, 700),
            5 => card_sale(journal, -500),
            6 => self.spend_at_risk(at),
            7 | 8 if raised > 0 => Fact::Decided(self.store.settlement(self.rng.u64(1..=raised))),
            9 => Fact::Decided(self.store.unreachable('d', true)),
            10 => Fact::Decided(retire('d', DepartureReason::Retired)),
            _ => Fact::LaneClosed,
        };
        self.journals[at].write(fact);

        if self.rng.bool() {
            self.store.ingest(&self.journals[at].entries);
        }
    }

    /// Opens a sale that has seen every journal, so that the store judges it late. Returns its completion.
    fn spend_at_risk(&mut self, at: usize) -> Fact {
        let risk = Risk {
            taken: Vec::new(),
            day: business_day(),
            by: None,
            seen: Vec::from_iter(self.journals.iter().map(|it| (it.lane, it.head.next_seq))),
            awaits_other_store: false,
        };
        let journal = &mut self.journals[at];
        let cart = CartId {
            lane: journal.lane,
            number: journal.head.next_seq + 2,
        };

        journal.write(register_fact(Event::Sale(SaleEvent::CartOpened {
            cart,
            book: catalog::BookVersion(1),
            day: business_day(),
            at: fixed_time(),
            reference: None,
            place: Default::default(),
            voids: None,
        })));
        journal.write(register_fact(Event::Cart(CartEvent::ReservationsHeld {
            cart,
            reservations: Vec::new(),
            drawn: Vec::new(),
            risk: Some(Box::new(risk)),
        })));
        card_sale(journal, -500)
    }

    /// Loads the gift card, and grants part of it to lane `d`.
    fn strand_share(&mut self) {
        ingest_card_sale(&mut self.store, &mut self.journals[0], 300);
        self.store.apply(&claim('d', 200));
    }
}

#[test]
fn a_stale_state_and_a_replay_equal_the_evening() {
    let mut settled = Vec::new();
    for seed in 0..12 {
        let mut day = Day::new(seed);
        let mut founders = vec![day.store.clone()];
        day.strand_share();
        let closes_at = day.rng.u8(..40);
        for step in 0..40 {
            day.step();
            if step == closes_at {
                founders.push(day.store.clone());
            }
        }

        let mut evening = day.store;
        for journal in &day.journals {
            evening.ingest(&journal.entries);
        }
        let closing = evening.closing_record();
        assert_eq!(closing.decisions, founders[0].closing_record().decisions);
        let entries = in_order(&day.journals, &closing.order);

        for mut morning in founders {
            morning.begin_epoch(EpochCause::Handover(closing.clone()));
            for batch in entries.chunks(day.rng.usize(3..30)) {
                morning.apply(&replay(batch.to_vec()));
            }
            morning.finish_replay(&[]);

            assert_eq!(exceptions(&morning), exceptions(&evening), "seed {seed}");
            assert_eq!(morning.closing_record().order, closing.order, "seed {seed}");
            for table in Table::ALL {
                if ![Table::Meta, Table::HashAt, Table::Exception].contains(&table) {
                    assert!(
                        morning.rows(table) == evening.rows(table),
                        "seed {seed}: {table:?}"
                    );
                }
            }
        }

        let all = exceptions(&evening).into_iter();
        settled.extend(all.filter(|it| it.settled.is_some()).map(|it| it.kind));
    }

    assert!(settled.contains(&ExceptionKind::CreditOverspent));
    assert!(settled.contains(&ExceptionKind::ReservationsStranded));
}

#[test]
fn a_balance_that_was_spent_before_its_transfer_was_journaled_is_not_overspent() {
    let (mut store, mut a, mut b) = two_lanes();
    let mut founder = store.clone();
    store.apply(&transfer(Some(500)));
    ingest_card_sale(&mut store, &mut b, -500);
    store.journal_decisions(&mut a);

    hand_over(&store, &mut founder, &[b.entries, a.entries].concat());
    assert_eq!(founder.exceptions(), []);
}

#[test]
fn a_balance_that_the_founder_and_the_closed_epoch_both_spent_is_overspent() {
    for (spent, overspends) in [(-500, 1), (-200, 0)] {
        let (mut store, mut a, mut b) = two_lanes();
        let mut founder = store.clone();
        store.apply(&transfer(Some(700)));
        founder.apply(&transfer(Some(700)));
        ingest_card_sale(&mut founder, &mut a, -500);
        ingest_card_sale(&mut store, &mut b, spent);

        hand_over(&store, &mut founder, &b.entries);
        assert_eq!(founder.exceptions().len(), overspends, "{spent}");
    }
}

#[test]
fn a_settlement_covers_the_same_overspending_in_any_order_but_no_later_one() {
    let mut store = TestStore::with_lanes("abc");
    store.apply(&transfer(Some(500)));
    let stale = store.clone();

    let mut journals = ['a', 'b', 'c'].map(Journal::for_lane);
    for journal in &mut journals[..2] {
        ingest_card_sale(&mut store, journal, -500);
    }
    journals[2].write(Fact::Decided(store.settlement(1)));
    let later = card_sale(&journals[0], -100);
    journals[0].write(later);

    let [a, b, settled] = journals.each_ref().map(|it| &it.entries[0]);
    let later = &journals[0].entries[1];
    for order in [
        [a, b, settled, later],
        [b, a, later, settled],
        [settled, b, a, later],
        [a, settled, later, b],
    ] {
        let mut founder = stale.clone();
        continue_without(&mut founder, "");
        founder.ingest(&order.map(Entry::clone));

        let mut all = exceptions(&founder);
        assert_eq!(all.len(), 2);
        all.retain(|record| record.settled.is_none());
        let open = Vec::from_iter(all.iter().map(|record| record.cause));
        assert_eq!(open, [Some((later.lane, later.seq))]);
    }
}

#[test]
fn the_order_reaches_back_to_the_lane_that_has_been_off_longest_across_seals() {
    let mut store = TestStore::with_lanes("abc");
    let mut journals = ['a', 'b', 'c'].map(Journal::for_lane);
    let turns = std::iter::once(2).chain([1, 0].repeat(650));
    let mut applied = Vec::from_iter(turns.map(|at| journals[at].write(Fact::LaneClosed)));
    store.ingest_signed(applied.clone());
    store.seal_all();
    assert_eq!(store.row_count(Table::Entry), 0);
    assert_eq!(in_order(&journals, &store.closing_record().order), applied);

    // Once the lane is back, the order omits the oldest entries. They still come first, by timestamp.
    applied.push(journals[2].write(Fact::LaneClosed));
    store.ingest(&journals[2].entries);
    let replayed = in_order(&journals, &store.closing_record().order);
    assert!(replayed[..200].is_sorted_by_key(|entry| entry.timestamp().unwrap()));
    assert_eq!(replayed[300..], applied[300..]);
}

#[test]
fn a_write_off_that_was_journaled_but_not_committed_frees_the_shares() {
    let mut day = Day::new(0);
    let stale = day.store.clone();
    day.strand_share();
    let report = Fact::Decided(day.store.unreachable('d', true));
    day.store.ingest_fact(&mut day.journals[0], report);
    day.journals[0].write(Fact::Decided(day.store.settlement(1)));

    let closing = day.store.closing_record();
    assert_eq!(closing.shares.len(), 1);
    for mut founder in [stale, day.store] {
        founder.begin_epoch(EpochCause::Handover(closing.clone()));
        founder.finish_replay(&day.journals[0].entries);
        assert_eq!(founder.view().shares().unwrap(), []);
    }
}

#[test]
fn a_report_waits_for_a_lane_that_did_not_open_only_until_the_others_close() {
    let (mut store, mut a, _) = two_lanes();
    store.apply(&transfer(Some(500)));
    store.begin_epoch(EpochCause::Opening {
        founder: a.lane,
        lineage: Lineage::default().forked_at(7),
    });
    store.finish_replay(&[]);

    ingest_card_sale(&mut store, &mut a, -700);
    assert_eq!(store.exceptions(), []);

    store.ingest_fact(&mut a, Fact::LaneClosed);
    assert_eq!(exceptions(&store)[0].kind, ExceptionKind::CreditOverspent);
}

#[test]
fn only_the_response_to_a_claim_carries_the_order() {
    let (mut store, mut a, _) = two_lanes();
    store.ingest_fact(&mut a, Fact::LaneClosed);
    let record = store.closing_record();
    let index = record.index;

    let mut witness = WitnessRecord::default();
    let mut ask = |request: WitnessRequest| {
        witness.apply(request.clone());
        witness.clone().into_response(&request).closing.unwrap()
    };

    let brief = ask(WitnessRequest::Deposit {
        record: record.clone(),
        voter: 1,
    });
    assert!(brief.order == AppliedOrder::default() && brief.order_bytes > 0);

    let epoch = Epoch::FIRST.next(2);
    assert_eq!(ask(WitnessRequest::Claim { index, epoch }), record);
}
