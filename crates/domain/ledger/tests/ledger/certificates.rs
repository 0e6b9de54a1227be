//! Admission by certificate, in a store that has the lanes `a`, `b` and `c`.

use std::assert_matches;

use itertools::Itertools;
use ledger::SuccessionCause::{Copied, DuplicateNumber, JournalLost, Overtaken};
use ledger::{
    Admission, Certificate, Decision, Departure, DepartureReason, Entry, ExceptionKind, Fact,
    Outcome, StoreId, SuccessionCause,
};
use sale::StoreQueries;

use crate::common::open_count;
use crate::fixtures::{DAY, Journal, admission, lane, signing_key};
use crate::forgeries::{SignedStore, signed};
use crate::membership::join;

fn certify(admission: Admission, sponsor: Option<&Certificate>) -> Certificate {
    let key = signing_key(admission.sponsor.0[0].into());
    admission.sign(&key, sponsor)
}

fn successor(old: char, new: char, cause: SuccessionCause) -> Admission {
    Admission {
        number: 700_000 + u32::from(new),
        succession: Some(cause),
        ..admission(old, new)
    }
}

/// Returns the certified lane's signed journal, which has one sale.
fn journal(certificate: &Certificate) -> Vec<Entry> {
    let letter = certificate.admission.lane.0[0].into();
    let mut journal = Journal::for_lane(letter);
    journal.write(Fact::Admitted(Box::new(certificate.clone())));
    journal.sell(DAY, &[("tv", 1000, 100)]);
    signed(letter, &journal.entries)
}

/// Returns the journal of lane `a`, where a manager who knows of `members` retires a lane.
fn retirement(letter: char, members: &str) -> Vec<Entry> {
    let departure = Departure {
        seen: members.chars().map(|it| (lane(it), 1)).collect(),
        ..Departure::new(DepartureReason::Retired, "102", 5)
    };
    let decision = Decision::Departed {
        lane: lane(letter),
        departure,
    };
    signed(
        'a',
        &[Journal::for_lane('a').write(Fact::Decided(decision))],
    )
}

/// Applies the journals one by one and as one batch, and checks who is a member afterward.
#[track_caller]
fn check(journals: &[Vec<Entry>], members: &str) -> SignedStore {
    let mut store = SignedStore::new();
    for journal in journals {
        store.ingest(journal.clone());
    }
    let mut batched = SignedStore::new();
    batched.ingest(journals.concat());

    let mut lanes = store.view().lanes().unwrap();
    assert_eq!(lanes, batched.view().lanes().unwrap());
    lanes.retain(|it| it.is_member());
    assert_eq!(
        String::from_iter(lanes.iter().map(|it| char::from(it.lane.0[0]))),
        members
    );
    store
}

#[test]
fn a_forged_certificate_admits_nobody() {
    let forged = admission('a', 'x').sign(&signing_key('x'), None);
    let mut renumbered = certify(admission('a', 'x'), None);
    renumbered.admission.number = 1;
    let other_store = Admission {
        store: StoreId([1; 16]),
        ..admission('a', 'x')
    };
    let other_key = Admission {
        lane: lane('y'),
        ..admission('a', 'x')
    };
    let posing_as_b = Admission {
        lane: lane('b'),
        ..admission('c', 'x')
    };

    for certificate in [
        certify(admission('x', 'y'), Some(&forged)),
        forged,
        renumbered,
        certify(admission('x', 'x'), None),
        certify(other_store, None),
        certify(other_key, None),
        admission('b', 'y').sign(&signing_key('x'), Some(&certify(posing_as_b, None))),
    ] {
        let store = check(&[journal(&certificate)], "abc");
        assert_eq!(store.view().entry_count().unwrap(), 0);
    }
}

#[test]
fn lanes_stay_valid_in_any_order_after_their_sponsor_is_retired() {
    let invited = certify(admission('b', 'd'), None);
    let next = certify(successor('d', 'e', JournalLost), Some(&invited));
    let last = certify(successor('e', 'f', JournalLost), Some(&next));
    // The journal of lane e never turns up.
    let journals = [journal(&invited), journal(&last), retirement('b', "acd")];

    for order in journals.into_iter().permutations(3) {
        let mut store = check(&order, "acf");
        assert_eq!((store.applied('d'), store.applied('f')), (2, 2));

        assert_eq!(join(&mut store, 9, 'g'), Outcome::Admitted { number: 5 });
    }
}

#[test]
fn a_retired_machine_sponsors_nobody_but_its_sales_count() {
    let stolen = certify(successor('b', 'x', Copied), None);
    let accomplice = certify(admission('x', 'y'), Some(&stolen));
    let store = check(&[retirement('b', "ac"), journal(&accomplice)], "ac");
    assert_eq!(store.applied('y'), 2);

    // The thief also finds the key that the machine had before.
    let replacement = journal(&certify(successor('b', 'd', JournalLost), None));
    check(&[replacement.clone(), journal(&stolen)], "acdx");
    check(
        &[replacement.clone(), retirement('d', "ac"), journal(&stolen)],
        "ac",
    );
    check(
        &[retirement('d', "ac"), replacement, journal(&stolen)],
        "ac",
    );
}

#[test]
fn a_manager_is_asked_only_about_a_predecessor_that_may_be_running() {
    for (cause, members, questions) in [
        (Copied, "abcd", 1),
        (Overtaken, "abcd", 1),
        (JournalLost, "acd", 0),
        (DuplicateNumber, "acd", 0),
    ] {
        let certificate = certify(successor('b', 'd', cause), None);
        let mut store = check(&[journal(&certificate), journal(&certificate)], members);
        assert_eq!(
            store.exceptions(),
            vec![(ExceptionKind::LaneCloned, None); questions]
        );

        store.ingest(retirement('b', "acd"));
        assert_eq!(open_count(&store), 0);
    }
}

#[test]
fn the_earlier_of_two_lanes_keeps_their_number_in_any_order() {
    let later = Admission {
        number: 5,
        at_ms: 1,
        ..admission('a', 'd')
    };
    let mut journals = [later, admission('b', 'e')].map(|it| journal(&certify(it, None)));

    for _ in 0..2 {
        journals.reverse();
        let store = check(&journals, "abcde");
        let view = store.view();

        let are_duplicates = ['a', 'd', 'e'].map(|it| view.has_duplicate_number(lane(it)).unwrap());
        assert_eq!(are_duplicates, [false, true, false]);
        assert_matches!(
            store.exceptions()[..],
            [(ExceptionKind::DuplicateNumber, _)]
        );
        assert!(view.is_issued_by_clone("1-000002"));
    }
}
