//! Tests of the rules by which head office and the lanes pass the store's vote around.

use ledger::{ClosingRecord, Epoch, Lineage, Promises, WitnessRecord, WitnessRequest};

/// Parses `report INDEX`, `deposit INDEX` or `claim INDEX FOUNDER`. The index `new` is the second index of the
/// epoch that lane 2 starts.
fn request(text: &str) -> WitnessRequest {
    let words: Vec<&str> = text.split(' ').collect();
    let index = words[1].parse().unwrap_or(Epoch::FIRST.next(2).base() + 1);
    match words[0] {
        "report" => WitnessRequest::Report {
            index,
            voters: vec![1],
        },
        "deposit" => {
            let record = ClosingRecord {
                index,
                ..ClosingRecord::default()
            };
            WitnessRequest::Deposit { record, voter: 1 }
        }
        _ => {
            let epoch = Epoch::FIRST.next(words[2].parse().unwrap());
            WitnessRequest::Claim { index, epoch }
        }
    }
}

fn record_after(requests: &str) -> WitnessRecord {
    let mut record = WitnessRecord::default();
    for text in requests.split(", ") {
        record.apply(request(text));
    }
    record
}

fn describe(record: &WitnessRecord) -> String {
    let epoch = Epoch::of(record.index);
    match (record.unclaimed(), record.claimed_for(epoch)) {
        (Some(closing), _) => format!("offers {}", closing.index - epoch.base()),
        (_, Some(closing)) => format!("gave {} to {:?}", closing.index, record.voters),
        _ => format!("at {} of {epoch}", record.index - epoch.base()),
    }
}

#[test]
fn the_witness_gives_a_vote_to_one_lane() {
    for (requests, expected) in [
        ("report 5, report 3", "at 5 of 1.0"),
        ("report 5, claim 5 2", "at 5 of 1.0"),
        ("report 5, deposit 5", "offers 5"),
        ("deposit 5, report 5, report 4", "offers 5"),
        // The lane takes its vote back.
        ("deposit 5, report 6", "at 6 of 1.0"),
        ("deposit 5, report 6, claim 5 2", "at 6 of 1.0"),
        ("report 6, deposit 5", "at 6 of 1.0"),
        ("deposit 5, report 6, deposit 6, report 6", "offers 6"),
        ("deposit 5, deposit 8, claim 5 2, deposit 5", "offers 8"),
        // Another lane claims it.
        ("deposit 5, claim 5 2, claim 5 2", "gave 5 to [2]"),
        ("deposit 5, claim 5 2, claim 5 3", "gave 5 to [2]"),
        ("deposit 5, claim 5 2, report 6, deposit 5", "gave 5 to [2]"),
        ("deposit 5, claim 5 2, report new, claim 5 3", "at 1 of 2.2"),
        ("deposit 5, claim 5 2, deposit new", "offers 1"),
    ] {
        assert_eq!(describe(&record_after(requests)), expected, "{requests}");
    }
}

#[test]
fn a_vote_is_returned_only_if_nothing_has_happened_since_the_deposit() {
    for (requests, expected) in [
        ("report 6", true),
        ("deposit 5, report 6, report 6", true),
        ("deposit 5, claim 5 2, report 6", false),
        // The lane's disk was restored from an earlier night.
        ("deposit 6, report 6", false),
        ("deposit 9, report 6", false),
        ("report 9, report 6", false),
    ] {
        assert_eq!(
            record_after(requests).returns_vote(6),
            expected,
            "{requests}"
        );
    }
}

#[test]
fn a_deposit_from_an_ended_epoch_is_dropped() {
    let mut promises = Promises::default();
    let second = Epoch::FIRST.next(2);
    for (epoch, expected) in [(Epoch::FIRST, Some(5)), (second, None), (second, None)] {
        promises.deposited = Some(5);
        promises.learn(epoch);
        assert_eq!(promises.deposited, expected);
    }
}

#[test]
fn epochs_are_ordered_by_number_and_then_by_founder() {
    let first = Epoch::FIRST;
    let epochs = [first, first.next(1), first.next(8), first.next(8).next(1)];
    assert_eq!(
        epochs.map(|epoch| epoch.to_string()),
        ["1.0", "2.1", "2.8", "3.1"]
    );
    assert!(epochs.is_sorted_by(|one, next| one < next && one.last_index() < next.base()));
    for epoch in epochs {
        assert_eq!(
            [epoch.base(), epoch.last_index()].map(Epoch::of),
            [epoch; 2]
        );
    }
}

#[test]
fn a_restarted_lane_never_takes_a_provisional_epoch_for_a_final_one() {
    let epoch = Epoch::FIRST.next(2);
    let mut promises = Promises::default();
    assert!(!promises.lineage_in(Epoch::FIRST, 1).is_provisional());
    assert!(promises.lineage_in(epoch, 1).is_provisional());

    promises.learn(epoch);
    promises.lineage = Lineage::default().forked_at(7);
    assert_eq!(promises.lineage_in(epoch, 1), promises.lineage);
}
