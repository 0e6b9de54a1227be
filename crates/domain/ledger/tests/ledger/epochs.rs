//! Tests that a new epoch, started from an outdated state, loses nothing and grants nothing twice.

use std::assert_matches;
use std::collections::BTreeSet;

use ledger::{
    Decision, DepartureReason, Entry, Epoch, EpochCause, ExceptionKind, Fact, LaneId, LaneRecord,
    Lineage, Outcome, Proposal, Restoration, StoreEnrollment, StoreId, StoreView, Table, Tables,
    Transfer,
};
use model::{CartId, LimitedResource};

use crate::common::{open_count, raised_count};
use crate::fixtures::{
    DAY, Journal, TestStore, admission, business_day, claim_of, completed_fact, fixed_time,
    gift_card_tender, invite, lane, line_total, receipt, sample_certificate, share, signing_key,
    two_lanes, usd,
};
use crate::membership::{admit, assert_refused, join, lane_record, retire};

fn lanes(letters: &str) -> BTreeSet<LaneId> {
    letters.chars().map(lane).collect()
}

pub fn without(letters: &str) -> EpochCause {
    EpochCause::Manager {
        by: "102".to_owned(),
        missing: lanes(letters),
    }
}

/// Starts an epoch without the missing lanes, and with nothing to replay.
pub fn continue_without(store: &mut TestStore, letters: &str) -> Epoch {
    let epoch = store.begin_epoch(without(letters));
    store.finish_replay(&[]);
    epoch
}

/// Starts the epoch that follows that of `closed`, and replays `entries`.
pub fn hand_over(closed: &TestStore, founder: &mut TestStore, entries: &[Entry]) {
    founder.begin_epoch(EpochCause::Handover(closed.closing_record()));
    founder.finish_replay(entries);
}

fn wrong_clock() -> Fact {
    Fact::ClockCorrected {
        machine_ms: 0,
        now_ms: fixed_time().unix_ms,
    }
}

pub fn card() -> LimitedResource {
    LimitedResource::GiftCard("G-1".into())
}

fn free_balance(store: &TestStore) -> i64 {
    let view = store.view();
    view.available_units(&view.escrow(&card()).unwrap())
        .unwrap()
}

/// Returns a sale that loads the gift card, or that pays with it if `minor` is negative.
pub fn card_sale(journal: &Journal, minor: i64) -> Fact {
    let cart = CartId {
        lane: journal.lane,
        number: journal.head.next_seq,
    };
    let mut sold = receipt(cart, DAY, &[("card", 1000, minor.abs())]);
    sold.id = format!("{}-{}", cart.lane.short(), cart.number).into();
    sold.totals.lines = vec![line_total(1, usd(minor.abs()))];
    if minor > 0 {
        sold.lines[0].detail.gift_card = Some("G-1".into());
    } else {
        sold.change = usd(0);
        sold.tenders = vec![gift_card_tender("G-1", -minor)];
    }
    completed_fact(sold)
}

pub fn ingest_card_sale(store: &mut TestStore, journal: &mut Journal, minor: i64) {
    let sale = card_sale(journal, minor);
    store.ingest_fact(journal, sale);
}

pub fn claim(letter: char, units: i64) -> Proposal {
    claim_of(letter, share(1, card(), units), 0)
}

/// Returns a transfer that has received `total` from another store, or that sends the whole balance to it.
pub fn transfer(total: Option<i64>) -> Proposal {
    let one = vec![Transfer::new(
        "USD/gift:G-1",
        StoreId([7; 16]),
        total.unwrap_or(0),
    )];
    let (incoming, outgoing) = if total.is_some() {
        (one, Vec::new())
    } else {
        (Vec::new(), one)
    };
    Proposal::Transfer {
        day: business_day(),
        incoming,
        outgoing,
    }
}

pub fn enrollment(revision: u32, host: &str) -> StoreEnrollment {
    let address = format!("https://{host}.example/");
    StoreEnrollment { revision, address }
}

/// Returns a store that started with the lanes `abc`, and has made every kind of decision that needs no epoch.
/// The journal is that of lane `b`, where the manager acted.
pub fn store_with_decisions() -> (TestStore, Journal) {
    let mut store = TestStore::with_lanes("abc");
    for command in [
        invite(9, 1_000),
        admit(9, 'd', 0),
        transfer(Some(500)),
        transfer(None),
        transfer(Some(700)),
        Proposal::Enroll(enrollment(1, "a")),
    ] {
        let outcome = store.apply(&command);
        assert!(!matches!(outcome, Outcome::Refused { .. }), "{outcome:?}");
    }

    let mut journal = Journal::for_lane('b');
    store.ingest_fact(&mut journal, wrong_clock());
    for decision in [retire('c', DepartureReason::Retired), store.settlement(1)] {
        store.ingest_fact(&mut journal, Fact::Decided(decision));
    }
    (store, journal)
}

#[test]
fn nothing_is_granted_until_the_replay_has_reached_the_closing_record() {
    let (mut store, _, mut journal) = two_lanes();
    ingest_card_sale(&mut store, &mut journal, 1000);
    let mut founder = store.clone();
    ingest_card_sale(&mut store, &mut journal, -800);

    founder.begin_epoch(EpochCause::Handover(store.closing_record()));
    founder.apply(&invite(9, 1_000));
    for command in [claim('a', 1000), transfer(None), admit(9, 'd', 0)] {
        assert_refused(&founder.apply(&command), "catching up");
    }
    // An ordinary offer could overtake the entries that it depends on.
    founder.ingest(&journal.entries);
    assert_refused(&founder.apply(&Proposal::EndReplay), "incomplete");
    assert_eq!(free_balance(&founder), 1000);

    founder.finish_replay(&journal.entries);
    assert_eq!(founder.view().replay_in_progress().unwrap(), None);
    assert_matches!(founder.apply(&claim('a', 150)), Outcome::Granted { .. });
    assert_eq!(free_balance(&founder), 50);
    assert_eq!(
        (founder.exceptions(), founder.missing()),
        (Vec::new(), lanes(""))
    );
}

#[test]
fn decisions_are_restored_from_a_journal_or_from_the_closing_record() {
    for is_journaled in [false, true] {
        let (mut store, mut leader) = store_with_decisions();
        if is_journaled {
            store.journal_decisions(&mut leader);
        }
        let mut newcomer = Journal::for_lane('d');
        let mut admitted = admission('a', 'd');
        admitted.peer = "peer-d".to_owned();
        admitted.inviter = Some(lane('a'));
        let certificate = Box::new(admitted.sign(&signing_key('a'), None));
        store.ingest_fact(&mut newcomer, Fact::Admitted(certificate));
        let closing = store.closing_record();
        assert_eq!(closing.members, lanes("abd"));
        // The second founder already has every decision, so restoring them must change nothing.
        for mut founder in [TestStore::with_lanes("abc"), store_with_decisions().0] {
            founder.begin_epoch(EpochCause::Handover(closing.clone()));
            founder.finish_replay(&[&leader.entries[..], &newcomer.entries].concat());
            // The new leader journals the decisions that came from the closing record.
            founder.journal_decisions(&mut Journal::for_lane('a'));
            for letter in ['b', 'c', 'd'] {
                assert_eq!(lane_record(&founder, letter), lane_record(&store, letter));
            }
            assert_eq!(founder.exceptions(), store.exceptions());
            assert_eq!(open_count(&founder), 0);
            // Head office repeats the transfer, which must not be credited again.
            founder.apply(&transfer(Some(700)));
            assert_eq!(free_balance(&founder), 200);
            assert_eq!(join(&mut founder, 10, 'e'), Outcome::Admitted { number: 5 });
        }
    }
}

#[test]
fn a_settlement_follows_its_exception_to_another_number() {
    let (mut store, mut a, mut b) = two_lanes();
    let mut founder = store.clone();
    store.ingest_fact(&mut a, wrong_clock());
    store.ingest_fact(&mut b, wrong_clock());
    store.ingest_fact(&mut a, Fact::Decided(store.settlement(1)));

    hand_over(&store, &mut founder, &[b.entries, a.entries].concat());
    let list = founder.exception_list();
    let settled = list
        .iter()
        .map(|one| (one.number, one.lane, one.settled.is_some()));
    let expected = [(1, Some(lane('b')), false), (2, Some(lane('a')), true)];
    assert_eq!(BTreeSet::from_iter(settled), expected.into());
}

#[test]
fn a_share_stays_reserved_in_the_next_epoch_until_its_lane_reports() {
    for closes_during_replay in [false, true] {
        let (mut store, mut a, _) = two_lanes();
        let mut founder = store.clone();
        ingest_card_sale(&mut store, &mut a, 1000);
        store.apply(&transfer(Some(50)));
        store.apply(&claim('b', 600));
        let mut closing = store.closing_record();
        if closes_during_replay {
            let mut interrupted = founder.clone();
            interrupted.begin_epoch(EpochCause::Handover(closing.clone()));
            closing.index = interrupted.index;
            assert_eq!(interrupted.closing_record(), closing);
            founder.index = interrupted.index;
        }
        founder.begin_epoch(EpochCause::Handover(closing));
        founder.finish_replay(&a.entries);
        assert_eq!(free_balance(&founder), 450);
        founder.ingest_fact(&mut Journal::for_lane('b'), Fact::LaneClosed);
        assert_eq!(free_balance(&founder), 1050);
        let totals = founder.view().reservation_totals().unwrap();
        assert!(totals.values().all(|sum| sum.is_balanced()), "{totals:?}");
    }
}

#[test]
fn a_share_is_not_restored_if_its_lane_has_closed_since() {
    let mut store = TestStore::with_lanes("ab");
    store.apply(&transfer(Some(1000)));
    let mut founder = store.clone();
    store.apply(&claim('b', 600));
    hand_over(
        &store,
        &mut founder,
        &[Journal::for_lane('b').write(Fact::LaneClosed)],
    );
    assert_eq!(free_balance(&founder), 1000);
}

#[test]
fn an_opening_is_provisional_until_every_member_or_the_vote_is_back() {
    for has_vote in [false, true] {
        let mut store = TestStore::with_lanes("abc");
        let lineage = Lineage::default().forked_at(7);
        let epoch = store.begin_epoch(EpochCause::Opening {
            founder: lane('a'),
            lineage: lineage.clone(),
        });
        store.finish_replay(&[]);

        let mut b = Journal::for_lane('b');
        store.ingest_fact(
            &mut b,
            Fact::Rejoined {
                epoch: Epoch::FIRST,
            },
        );
        assert_eq!(store.missing(), lanes("bc"));
        store.ingest_fact(&mut b, Fact::Rejoined { epoch });
        let joined = join(&mut store, 9, 'd');
        assert!(matches!(joined, Outcome::Admitted { .. }), "{joined:?}");
        assert_eq!(store.missing(), lanes("c"));
        assert_eq!(store.view().lineage().unwrap(), lineage);

        if has_vote {
            store.begin_epoch(EpochCause::Reunion);
        } else {
            store.ingest_fact(&mut Journal::for_lane('c'), Fact::Rejoined { epoch });
        }
        assert_eq!(store.missing(), lanes(""));
        assert!(!store.view().lineage().unwrap().is_provisional());
        assert_eq!(store.exceptions(), []);
    }
}

#[test]
fn a_lane_is_missing_until_it_rejoins_is_retired_or_is_settled() {
    let mut store = TestStore::with_lanes("abcd");
    store.apply(&transfer(Some(1000)));
    let epoch = continue_without(&mut store, "bcd");
    assert_eq!(store.exceptions(), [(ExceptionKind::LaneMissing, None); 3]);
    // Entries from an earlier epoch are applied, but the lane may still be running there.
    let mut b = Journal::for_lane('b');
    store.ingest_fact(
        &mut b,
        Fact::Rejoined {
            epoch: Epoch::FIRST,
        },
    );
    assert_eq!(store.missing(), lanes("bcd"));
    store.ingest_fact(&mut b, Fact::Rejoined { epoch });
    assert_eq!(store.missing(), lanes("cd"));
    assert_eq!(open_count(&store), 2);
    assert!(lane_record(&store, 'b').is_member());
    store.decide('a', retire('c', DepartureReason::Retired));
    assert_eq!(store.missing(), lanes("d"));
    store.apply(&transfer(None));
    assert_eq!(
        free_balance(&store),
        1000,
        "nothing is sent to other stores yet"
    );
    store.settle('a', 3);
    assert_eq!(store.missing(), lanes(""));
    store.apply(&transfer(None));
    assert_eq!(free_balance(&store), 0);
}

#[test]
fn overspending_is_judged_once_the_missing_lanes_have_returned() {
    for (loaded, reports) in [(1000, 0), (999, 1)] {
        let mut store = TestStore::with_lanes("abc");
        let epoch = continue_without(&mut store, "bc");
        // In the old epoch, lane c loaded the card and lane b spent it. Lane b returns first.
        for (letter, minor) in [('b', -1000), ('c', loaded)] {
            let mut journal = Journal::for_lane(letter);
            ingest_card_sale(&mut store, &mut journal, minor);
            store.ingest_fact(&mut journal, Fact::Rejoined { epoch });
        }
        assert_eq!(
            raised_count(&store, ExceptionKind::CreditOverspent),
            reports
        );
    }
}

#[test]
fn a_missing_lane_that_refunded_what_it_spent_has_not_overspent() {
    for (refunded, reports) in [(500, 0), (499, 1)] {
        let (mut store, _, mut b) = two_lanes();
        let epoch = continue_without(&mut store, "b");

        for minor in [-500, refunded] {
            ingest_card_sale(&mut store, &mut b, minor);
        }
        store.ingest_fact(&mut b, Fact::Rejoined { epoch });
        assert_eq!(open_count(&store), reports);
    }
}

#[test]
fn a_lane_that_the_founder_learns_of_during_the_replay_is_missing() {
    let mut older_copy = TestStore::with_lanes("a");
    let mut journal = Journal::for_lane('b');
    journal.write(Fact::Admitted(sample_certificate()));

    let epoch = older_copy.begin_epoch(without(""));
    older_copy.finish_replay(&journal.entries);
    assert_eq!(older_copy.missing(), lanes("b"));
    older_copy.ingest_fact(&mut journal, Fact::Rejoined { epoch });
    assert_eq!(older_copy.missing(), lanes(""));
}

#[test]
fn a_missing_lane_stays_missing_in_later_epochs() {
    for is_journaled in [false, true] {
        let mut store = TestStore::with_lanes("abc");
        let mut founder = store.clone();
        let mut a = Journal::for_lane('a');
        let mut b = Journal::for_lane('b');
        let epoch = continue_without(&mut store, "bc");
        if is_journaled {
            store.journal_decisions(&mut a);
        }
        store.ingest_fact(&mut b, Fact::Rejoined { epoch });

        founder.index = store.index;
        hand_over(&store, &mut founder, &[a.entries, b.entries].concat());
        assert_eq!(founder.missing(), lanes("c"));
        assert_eq!(open_count(&founder), 1);
    }
}

#[test]
fn head_offices_latest_address_survives_a_new_epoch() {
    let (mut store, _, mut journal) = two_lanes();
    let mut founder = store.clone();
    let enroll = |revision, host| Proposal::Enroll(enrollment(revision, host));
    for command in [enroll(1, "z"), enroll(2, "b"), enroll(2, "b")] {
        assert_eq!(store.apply(&command), Outcome::Done);
    }
    for outdated in [enroll(1, "z"), enroll(2, "c")] {
        assert_refused(&store.apply(&outdated), "another register");
    }
    store.journal_decisions(&mut journal);
    // A second leader journals the first address again, after the second.
    let repeated = Fact::Decided(Decision::Enrolled(enrollment(1, "z")));
    store.ingest_fact(&mut journal, repeated);

    founder.begin_epoch(without("b"));
    founder.finish_replay(&journal.entries);
    for state in [store, founder] {
        assert_eq!(state.view().enrollment().unwrap(), Some(enrollment(2, "b")));
    }
}

/// A lane sees a new gift card before the sale is committed, and must see its exemption just as early.
#[test]
fn a_card_that_is_sold_after_a_restore_is_never_in_doubt() {
    let mut store = TestStore::with_lanes("a");
    let founder = LaneRecord {
        lane: lane('b'),
        number: 11,
        ..lane_record(&store, 'a')
    };
    store.begin_epoch(EpochCause::Restore(Box::new(Restoration {
        founder,
        lane_count: 11,
        later_lanes: Vec::new(),
        copied_at: fixed_time(),
    })));
    store.finish_replay(&[]);
    assert!(store.view().is_in_doubt(&card()).unwrap());

    let mut seen = store.tables.clone();
    let mut b = Journal::for_lane('b');
    ingest_card_sale(&mut store, &mut b, 1000);
    for table in Table::ALL
        .into_iter()
        .filter(|table| !table.is_committed_only())
    {
        for (key, value) in store.rows(table) {
            seen.set(table, &key, Some(&value)).unwrap();
        }
    }

    assert!(!StoreView::new(&seen).is_in_doubt(&card()).unwrap());
}

/// Returns a store of three lanes that lane a has opened without the vote, which was left at the returned index.
fn opened_without_vote(has_head_office: bool) -> (TestStore, Epoch, u64) {
    let mut store = TestStore::with_lanes("abc");
    if has_head_office {
        store.apply(&Proposal::Enroll(enrollment(1, "a")));
    }

    let closed_at = store.index;
    let epoch = store.begin_epoch(EpochCause::Opening {
        founder: lane('a'),
        lineage: Lineage::default().forked_at(closed_at),
    });
    store.finish_replay(&[]);
    (store, epoch, closed_at)
}

#[test]
fn epochs_that_cannot_know_of_each_other_give_out_different_numbers() {
    let mut forced = TestStore::with_lanes("abc");
    continue_without(&mut forced, "bc");
    let (opened, ..) = opened_without_vote(false);

    let sides = [
        (TestStore::with_lanes("abc"), 'd'),
        (forced, 'e'),
        (opened, 'f'),
    ];
    let numbers = sides.map(|(mut store, letter)| {
        join(&mut store, 77, letter);
        lane_record(&store, letter).number
    });

    assert_eq!(numbers[0], 4);
    let founders = BTreeSet::from(numbers.map(ledger::short_lane_number));
    assert_eq!(founders.len(), 3, "{numbers:?}");
}

#[test]
fn doubt_ends_only_once_no_lane_can_claim_the_vote_at_head_office() {
    for has_head_office in [false, true] {
        let (mut store, epoch, closed_at) = opened_without_vote(has_head_office);
        let mut journals = ['a', 'b', 'c'].map(Journal::for_lane);
        let can_claim = |store: &TestStore| store.view().lineage().unwrap().continues(closed_at);

        // Lane b may go on to an epoch of its own from here.
        store.ingest_fact(&mut journals[1], Fact::Rejoined { epoch });
        assert!(can_claim(&store));

        store.ingest_fact(&mut journals[2], Fact::Rejoined { epoch });
        assert!(!can_claim(&store));
        assert_eq!(
            store.missing(),
            lanes(if has_head_office { "abc" } else { "" })
        );

        for journal in &mut journals {
            store.ingest_fact(journal, Fact::Rejoined { epoch });
        }
        assert_eq!(store.missing(), lanes(""));
    }
}

#[test]
fn a_manager_ends_the_doubt_of_one_epoch() {
    let (mut store, epoch, _) = opened_without_vote(true);
    let mut journal = Journal::for_lane('a');

    for (epoch, missing) in [(Epoch::FIRST, "bc"), (epoch, "")] {
        let decision = Decision::DoubtEnded {
            epoch,
            lanes: lanes("bc"),
            by: "102".to_owned(),
        };
        store.ingest_fact(&mut journal, Fact::Decided(decision));
        assert_eq!(store.missing(), lanes(missing));
    }
}
