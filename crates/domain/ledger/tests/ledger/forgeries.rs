//! Attacks by a thief who holds the key of lane `c` and leads the store, while lane `b` is switched off.

use std::assert_matches;

use catalog::{Reference, Role};
use derive_more::{Deref, DerefMut};
use ledger::{
    DepartureReason, Ed25519Verifier, Entry, EpochCause, ExceptionKind, Fact, JournalMark,
    LaneKeys, LaneSignature, Outcome, Proposal, SalvageProof, SignedProposal, StoreId,
    apply_signed, authenticate_entries, end_at_signature, sign_entries, thin_signatures,
};

use crate::common::{person, raised_count, receipt_count, replay};
use crate::fixtures::{
    DAY, Journal, STORE, TestStore, admission, business_day, creation_commands, invite, lane,
    signing_key as key,
};
use crate::membership::{assert_refused, lane_record};
use crate::tentative::LocalJournals;

/// Returns `entries`, which are from one journal, signed with the key of the lane `signer`.
pub fn signed(signer: char, entries: &[Entry]) -> Vec<Entry> {
    let mut entries = entries.to_vec();
    sign_entries(STORE, entries[0].lane, &key(signer), &mut entries);
    entries
}

fn signed_seqs(entries: &[Entry]) -> Vec<u64> {
    let signed = entries.iter().filter(|entry| entry.signature.is_some());
    signed.map(|entry| entry.seq).collect()
}

fn sales(letter: char, count: usize) -> Vec<Entry> {
    let mut journal = Journal::for_lane(letter);
    for _ in 0..count {
        journal.sell(DAY, &[("tv", 1000, 100)]);
    }
    journal.entries
}

#[derive(Deref, DerefMut)]
pub struct SignedStore(pub TestStore);

impl SignedStore {
    pub fn new() -> SignedStore {
        let mut store = SignedStore(TestStore::default());
        for mut command in creation_commands("abc") {
            if let Proposal::CreateStore { lane, peer, .. } | Proposal::Admit { lane, peer, .. } =
                &mut command
            {
                *peer = key(lane.0[0].into()).peer().to_owned();
            }
            let outcome = store.propose('a', &command);
            assert!(!matches!(outcome, Outcome::Refused { .. }), "{outcome:?}");
        }
        store
    }

    fn commit(&mut self, payload: &[u8]) -> Outcome {
        let signed = SignedProposal::decode(payload).unwrap();
        self.0.index += 1;
        apply_signed(&mut self.0.tables, self.0.index, signed, &Ed25519Verifier).unwrap()
    }

    fn propose(&mut self, by: char, command: &Proposal) -> Outcome {
        self.commit(&command.encode_signed(STORE, lane(by), &key(by)))
    }

    pub fn ingest(&mut self, entries: Vec<Entry>) {
        self.propose('c', &Proposal::Ingest { entries });
    }

    pub fn applied(&self, letter: char) -> u64 {
        lane_record(self, letter).head.next_seq - 1
    }
}

#[test]
fn a_leader_cannot_get_a_peers_receipt_counted_without_its_signature() {
    let journal = sales('b', 3);
    let (genuine, forged) = journal.split_at(2);
    let genuine = signed('b', genuine);
    let mut moved = forged.to_vec();
    moved[0].signature = genuine[1].signature;
    let mut other_store = forged.to_vec();
    sign_entries(StoreId([1; 16]), lane('b'), &key('b'), &mut other_store);
    let commands: [fn(Vec<Entry>) -> Proposal; 3] = [
        |entries| Proposal::Ingest { entries },
        replay,
        |entries| Proposal::Claim {
            lane: lane('c'),
            entries,
            requests: Vec::new(),
        },
    ];
    for forged in [forged.to_vec(), signed('c', forged), moved, other_store] {
        for command in commands {
            let mut store = SignedStore::new();
            for _ in 0..2 {
                store.propose('c', &command([&genuine[..], &forged].concat()));
            }
            assert_eq!(store.applied('b'), 2, "only the forwarded sales count");
            assert_eq!(store.exceptions(), [(ExceptionKind::Forged, None)]);
            store.ingest(signed('b', &journal[2..]));
            assert_eq!(store.applied('b'), 3, "the lane itself is unaffected");
        }
    }
}

#[test]
fn rejected_entries_stay_reported_in_the_next_epoch() {
    let mut store = SignedStore::new();
    let stale = store.0.clone();
    let mut fork = Journal::for_lane('b');
    fork.write(Fact::LaneClosed);
    let genuine = signed('b', &sales('b', 2));

    store.ingest(signed('c', &sales('b', 1)));
    store.ingest(signed('b', &fork.entries));
    store.ingest(genuine[1..].to_vec());
    let mut evening = store.0;
    assert_eq!(evening.exceptions().len(), 2);

    let current = evening.clone();
    let mut leader = Journal::for_lane('a');
    evening.journal_decisions(&mut leader);
    for mut founder in [stale, current] {
        founder.begin_epoch(EpochCause::Reunion);
        founder.finish_replay(&leader.entries);
        assert_eq!(founder.exceptions(), evening.exceptions());
    }
}

#[test]
fn a_signature_does_not_cover_a_replaced_earlier_entry() {
    let genuine = signed('b', &sales('b', 2));
    let forged = Journal::for_lane('b').sell(DAY, &[("tv", 1000, 50_000)]);
    let mut store = SignedStore::new();
    store.ingest(vec![forged.clone(), genuine[1].clone()]);
    let entries = vec![forged];
    let proof = genuine[1..].to_vec();
    store.propose('c', &Proposal::Replay { entries, proof });
    assert_eq!(store.applied('b'), 0);
}

#[test]
fn a_receipt_with_a_peers_number_does_not_replace_the_peers_receipt() {
    // The fixture gives the first receipt of every lane the number 1-000001.
    let genuine = signed('a', &sales('a', 1));
    let posing = signed(
        'c',
        &[Journal::for_lane('c').sell(DAY, &[("tv", 1000, 50_000)])],
    );
    for entries in [[&genuine, &posing], [&posing, &genuine]] {
        let mut store = SignedStore::new();
        entries.into_iter().for_each(|it| store.ingest(it.clone()));
        let sold = store
            .view()
            .sold_receipt("1-000001", None)
            .unwrap()
            .unwrap();
        assert_eq!(sold.receipt.totals.total.minor(), 100);
    }
}

#[test]
fn a_leader_cannot_add_a_manager_in_a_peers_name() {
    let mut store = SignedStore::new();
    let manager = person("666", Role::Manager);
    let change = [Journal::for_lane('b').change_records(&store.0, vec![manager])];
    let exists = |store: &SignedStore| store.view().employee(&"666".into()).is_some();
    store.ingest(signed('c', &change));
    assert!(!exists(&store));
    store.ingest(signed('b', &change));
    assert!(exists(&store));
}

#[test]
fn a_replay_applies_entries_before_their_signature_but_not_the_proof() {
    let mut entries = signed('b', &sales('b', 3));
    let proof = entries.split_off(1);
    let mut store = SignedStore::new();
    store.propose('a', &Proposal::Replay { entries, proof });
    assert_eq!(store.applied('b'), 1);
    assert_eq!(store.exceptions(), []);
}

#[test]
fn a_lane_proposes_only_in_its_own_name_and_only_while_it_is_a_member() {
    let retire =
        |letter| Fact::Decided(crate::membership::retire(letter, DepartureReason::Retired));
    let claim = Proposal::Claim {
        lane: lane('b'),
        entries: Vec::new(),
        requests: Vec::new(),
    };
    let transfer = Proposal::Transfer {
        day: business_day(),
        incoming: Vec::new(),
        outgoing: Vec::new(),
    };
    let epoch = Proposal::BeginEpoch(EpochCause::Handover(Default::default()));
    let mut store = SignedStore::new();

    for command in [&claim, &invite(9, 1_000), &transfer] {
        let posing = command.encode_signed(STORE, lane('b'), &key('c'));
        assert_refused(&store.commit(&posing), "not signed");
        let from_elsewhere = command.encode_signed(StoreId([1; 16]), lane('b'), &key('b'));
        assert_refused(&store.commit(&from_elsewhere), "not signed");
        assert_refused(&store.propose('x', command), "not signed");
    }
    assert_refused(&store.propose('c', &claim), "another lane's name");
    assert_refused(
        &store.propose('c', &invite(9, 1_000)),
        "another lane's name",
    );
    assert_refused(&store.propose('c', &epoch), "already begun");
    assert_matches!(store.propose('b', &claim), Outcome::Granted { .. });

    store.ingest(signed('a', &[Journal::for_lane('a').write(retire('c'))]));
    let mut stolen = Journal::for_lane('c');
    store.ingest(signed('c', &[stolen.write(retire('a'))]));
    assert!(lane_record(&store.0, 'a').is_member());
    let changes = |letter| {
        let logged = store.view().change_sets_of(lane(letter)).unwrap();
        Vec::from_iter(logged.into_iter().flat_map(|one| one.changed))
    };
    assert_eq!(
        changes('a'),
        ["Retired lane 3", "Admitted Lane 2", "Admitted Lane 3"]
    );
    assert_eq!(changes('c'), [""; 0]);
    assert_refused(&store.propose('c', &transfer), "has left");
    store.ingest(signed('c', &[stolen.sell(DAY, &[("tv", 1000, 100)])]));
    assert_eq!(store.applied('c'), 2, "a retired lane's last sales count");
}

fn long_journal(count: usize) -> Vec<Entry> {
    let mut journal = Journal::for_lane('b');
    (0..count)
        .map(|_| journal.write(Fact::LaneClosed))
        .collect()
}

#[test]
fn signatures_are_close_together_and_a_large_entry_has_its_own() {
    assert_eq!(
        signed_seqs(&signed('b', &long_journal(450))),
        [50, 250, 450]
    );
    let mut journal = Journal::for_lane('b');
    for bytes in [10, 10, 100_000, 10, 10] {
        journal.write(Fact::ChangePart(vec![0; bytes]));
    }
    assert_eq!(signed_seqs(&signed('b', &journal.entries)), [2, 3, 5]);

    let mut dense = long_journal(450);
    for entry in &mut dense[..449] {
        entry.signature = Some(LaneSignature([0; 64]));
    }
    thin_signatures(&mut dense);
    assert_eq!(signed_seqs(&dense), [49, 249, 449]);
}

#[test]
fn a_forwarded_page_ends_at_a_signature() {
    let mut replica = long_journal(460);
    sign_entries(STORE, lane('b'), &key('b'), &mut replica[..450]);
    let check = |from: u64, count: usize, expected_last: Option<u64>| {
        let read = |from: u64| {
            let rest = replica.iter().skip(from as usize - 1);
            Ok::<_, ()>(Vec::from_iter(rest.take(count).cloned()))
        };
        let page = end_at_signature(read(from).unwrap(), read).unwrap();
        assert_eq!(page.last().map(|entry| entry.seq), expected_last);
        let is_valid = |entry: &Entry| entry.is_signed_by(STORE, key('b').peer(), &Ed25519Verifier);
        assert_eq!(authenticate_entries(page.clone(), is_valid).authentic, page);
    };
    check(1, 300, Some(250));
    check(51, 7, Some(250));
    check(451, 7, None);
}

#[test]
fn a_damaged_signature_that_a_later_one_covers_is_dropped() {
    let mut entries = signed('b', &long_journal(3));
    entries[0].signature = Some(LaneSignature([7; 64]));
    // Another lane's key must not accept a signature just because it has seen a valid one for the same entry.
    let verifier = key('a');
    let author = key('b');
    let is_valid = |entry: &Entry| entry.is_signed_by(STORE, author.peer(), &verifier);
    let mut authentic = authenticate_entries(entries, is_valid).authentic;
    assert_eq!((authentic.len(), signed_seqs(&authentic)), (3, vec![3]));
    assert!(!authentic[2].is_signed_by(STORE, key('c').peer(), &verifier));
    authentic[2].signature = Some(LaneSignature([7; 64]));
    assert!(!is_valid(&authentic[2]));
}

#[test]
fn a_journal_mark_is_read_as_it_is_printed() {
    let entries = long_journal(2);
    let mark = JournalMark::new(3, &entries[1]);
    assert!(mark.matches(entries[1].hash()) && !mark.matches(entries[0].hash()));
    let text = mark.to_string();
    assert!(text.starts_with("3-2-"), "{text}");
    assert_eq!(text.parse(), Ok(mark));
    assert_eq!(mark.lines().join("\n ").to_uppercase().parse(), Ok(mark));
    for wrong in ["", "3-2", &text[..text.len() - 2], &text[2..]] {
        assert!(wrong.parse::<JournalMark>().is_err(), "{wrong}");
    }
}

/// Checks how many of the sales that lane `c` salvages count, wherever they are counted.
fn check_salvage(before: &TestStore, label: &str, facts: Vec<Fact>, expected: u64) {
    let mut journal = Journal::for_lane('c');
    for fact in facts {
        journal.write(fact);
    }
    let entries = signed('c', &journal.entries);

    let keys = LaneKeys::of_lanes(STORE, &before.view().lanes().unwrap());
    let valid = entries
        .iter()
        .flat_map(|entry| entry.verified_body(&keys, &Ed25519Verifier));
    assert_eq!(valid.count() as u64, expected, "{label}");

    let held = LocalJournals::default();
    let pending = held.tentative_state(before, &entries);
    assert_eq!(
        receipt_count(&pending.as_tables(&before.tables, &held)),
        expected,
        "{label}"
    );

    let count = entries.len() as u64;
    for command in [
        Proposal::Ingest {
            entries: entries.clone(),
        },
        replay(entries),
    ] {
        let mut store = SignedStore(before.clone());
        store.propose('c', &command);
        assert_eq!(store.applied('c'), count, "{label}");
        assert_eq!(receipt_count(&store.tables), expected, "{label}");

        assert_eq!(
            raised_count(&store, ExceptionKind::Quarantined) as u64,
            count - expected,
            "{label}"
        );
    }
}

#[test]
fn a_salvaged_sale_counts_only_if_its_lane_signed_it() {
    let salvage = |branch: &[Entry]| Fact::salvage(branch, None);
    let nested = |fact| salvage(&[Journal::for_lane('a').write(fact)]);

    let unsigned = sales('b', 2);
    let genuine = signed('b', &unsigned);
    let mut other_store = unsigned.clone();
    sign_entries(StoreId([1; 16]), lane('b'), &key('b'), &mut other_store);
    let relabeled = Entry {
        lane: lane('c'),
        ..unsigned[0].clone()
    };
    let invented = Fact::Salvaged {
        entry: Journal::for_lane('b').sell(DAY, &[("tv", 1000, 900)]),
        proof: SalvageProof {
            following: genuine[1..].to_vec(),
            certificate: None,
        },
    };

    let stolen = signed('c', &unsigned);
    let mut other_key = admission('c', 'b');
    other_key.peer = key('c').peer().to_owned();
    let other_key = other_key.sign(&key('c'), None);

    let unknown = signed('d', &sales('d', 1));
    let certified = |signer| {
        Fact::salvage(
            &unknown,
            Some(&admission('a', 'd').sign(&key(signer), None)),
        )
    };

    let store = SignedStore::new();
    for (label, facts, expected) in [
        (
            "a whole span",
            vec![salvage(&genuine), salvage(&genuine[1..])],
            2,
        ),
        ("salvaged again", vec![nested(salvage(&genuine))], 1),
        ("a certified lane", vec![certified('a')], 1),
        (
            "first without a proof",
            vec![salvage(&unsigned), salvage(&genuine)],
            1,
        ),
        ("the thief's key", vec![salvage(&stolen)], 0),
        ("another store", vec![salvage(&other_store)], 0),
        (
            "another lane's label",
            vec![salvage(&signed('c', &[relabeled]))],
            0,
        ),
        ("another entry's proof", vec![invented], 0),
        ("a nested forgery", vec![nested(salvage(&stolen))], 0),
        (
            "a second key",
            vec![Fact::salvage(&stolen, Some(&other_key))],
            0,
        ),
        ("an unknown lane", vec![salvage(&unknown)], 0),
        ("a forged certificate", vec![certified('c')], 0),
    ] {
        check_salvage(&store.0, label, facts, expected);
    }
}
