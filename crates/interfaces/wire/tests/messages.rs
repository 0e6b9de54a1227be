//! Golden tests for the wire encoding, and tests for malformed input.
//!
//! `UPDATE_EXPECT=1 cargo test -p wire` regenerates the golden file. After the first tagged release, existing
//! lines must not change (see `cluster_version` in `ledger`).

use std::collections::BTreeMap;
use std::fmt::Debug;

use catalog::{Record, Role};
use expect_test::expect_file;
use ledger::{Entry, EntryHash, Epoch, Head, Hlc, LaneId, SignedHead, StoreId};
use model::{ApprovalRequest, Approver, LocalTime};
use proptest::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;
use testkit::golden::{assert_all_variants, format_line, variant_name};
use testkit::journals::sample_certificate;
use wire::{
    ChunkHash, ForwardedPrintJob, Frame, Hello, HelloResponse, HqAck, HqBatch, HqChunk,
    HqChunkSource, HqFork, HqJournal, HqJournals, HqLane, HqManifest, HqPublication, HqReceipt,
    HqReceiptResponse, HqRoster, HqSyncReport, JoinRefusal, JoinRequest, JoinWelcome, LaneContact,
    LaneRequest, LaneResponse, MESSAGE_BYTES_MAX, MembershipVerdict, PackedEntries, WIRE_FORMAT,
    WireError, decode, encode, peek_request_id,
};

const LANE: LaneId = LaneId([0xa0; 16]);
const STORE: StoreId = StoreId([0x5a; 16]);
const TIMESTAMP: Hlc = Hlc {
    wall_ms: 1_795_773_600_000,
    counter: 3,
};
const STARTED: SignedHead = SignedHead {
    head: HEAD,
    signature: ledger::LaneSignature([9; 64]),
};

fn epoch() -> Epoch {
    Epoch::FIRST.next(2)
}

fn entry() -> Entry {
    Entry {
        lane: LANE,
        seq: 300,
        bytes: vec![1, 2, 3],
        signature: Some(ledger::LaneSignature([4; 64])),
    }
}

fn contact() -> LaneContact {
    LaneContact {
        peer: "12D3KooW".to_owned(),
        addresses: vec!["/ip4/10.0.0.5/udp/7801/quic-v1".to_owned()],
    }
}

fn requests() -> Vec<LaneRequest> {
    let join = JoinRequest {
        invitation: 4711,
        proof: [7; 32],
        lane: LANE,
        lane_name: "Lane 2".to_owned(),
        supports: 1,
    };
    let hello = Hello {
        lane: LANE,
        timestamp: TIMESTAMP,
        started: STARTED,
    };
    let approver = Approver {
        employee: "102".into(),
        name: "Barbara".to_owned(),
        role: Role::Supervisor,
    };
    let job = ForwardedPrintJob {
        from: LANE,
        number: 17,
        created_at_ms: 1_795_773_600_000,
        title: "Receipt 1-000042".to_owned(),
        document: vec![1, 2].into(),
    };
    vec![
        LaneRequest::Raft(vec![1, 2, 3].into()),
        LaneRequest::Heads,
        LaneRequest::Customers(wire::CustomerOffer::Digests(vec![("700".to_owned(), 9)])),
        LaneRequest::Replicate {
            entries: vec![entry()],
        },
        LaneRequest::Buffer {
            entries: vec![entry()],
        },
        LaneRequest::Propose(vec![4, 5].into()),
        LaneRequest::Contacts {
            known: vec![contact()],
        },
        LaneRequest::Join(join),
        LaneRequest::Introduce {
            certificate: Some(sample_certificate()),
            addresses: contact().addresses,
        },
        LaneRequest::Hello(hello),
        LaneRequest::RequestApproval(Some(Box::new(approval()))),
        LaneRequest::RequestApproval(None),
        LaneRequest::Approve {
            id: approval().id,
            by: approver.clone(),
        },
        LaneRequest::Decline {
            id: approval().id,
            by: approver,
        },
        LaneRequest::Print(job),
        LaneRequest::AppliedOrder {
            from: [(LANE, 300)].into(),
        },
        LaneRequest::Entries {
            lane: LANE,
            from: 300,
        },
        LaneRequest::HqSync(Box::new(HqSyncReport {
            is_syncing: true,
            is_leader: false,
            is_draining: true,
            journals: journals(),
            age_ms: Some(250),
            news: None,
        })),
        LaneRequest::ReleaseVote,
        LaneRequest::Relay(Box::new(relayed())),
        LaneRequest::Vitals,
        LaneRequest::Segment {
            lane: LANE,
            first_seq: 1,
            end: Head::default(),
        },
        LaneRequest::OfficeAccess(vec![1, 2].into()),
        LaneRequest::Backups(vec![1, 2].into()),
        LaneRequest::Photos(vec![catalog::PhotoDigest([3; 32])]),
        LaneRequest::Recording(vec![1, 2].into()),
    ]
}

fn relayed() -> wire::RelayedRequest {
    wire::RelayedRequest {
        lane: LANE,
        started: HEAD,
        path: vec!["12D3KooW".to_owned()],
        to: "12D3KooX".to_owned(),
        timeout_ms: 170,
        request: LaneRequest::ReleaseVote,
    }
}

fn cluster_report() -> wire::ClusterReport {
    wire::ClusterReport {
        epoch: epoch(),
        voters: Some(vec![2]),
        lineage: ledger::Lineage::default().forked_at(90_000),
        candidacy: None,
        was_away: false,
        detours: [("12D3KooX".to_owned(), Some(2))].into(),
    }
}

fn approval() -> ApprovalRequest {
    ApprovalRequest {
        id: "5e1f0c".to_owned(),
        lane_number: 2,
        lane_name: "Lane 2".to_owned(),
        cashier: "101".into(),
        cashier_name: "Ada".to_owned(),
        command: "override-price".to_owned(),
        summary: model::ApprovalSummary {
            action: "Price override".to_owned(),
            details: "$1.50 instead of $1.99".to_owned(),
            items: Vec::new(),
            amount: None,
        },
        reason: "the shelf label says so".to_owned(),
        required_role: Role::Supervisor,
        at: LocalTime {
            unix_ms: TIMESTAMP.wall_ms,
            offset_minutes: -300,
        },
    }
}

const HEAD: Head = Head {
    next_seq: 301,
    hash: EntryHash([9; 32]),
};

fn verdicts() -> Vec<MembershipVerdict> {
    let reason = "A manager took this lane out of the store.".to_owned();
    vec![
        MembershipVerdict::Member,
        MembershipVerdict::Left { reason },
        MembershipVerdict::Overtaken(Box::new(STARTED)),
    ]
}

fn responses() -> Vec<LaneResponse> {
    let welcome = JoinWelcome {
        store_name: "Corner shop".to_owned(),
        certificate: sample_certificate(),
        members: vec![contact()],
        hq: Some(ledger::StoreEnrollment {
            revision: 1,
            address: "https://hq.example/".to_owned(),
        }),
        proof: [8; 32],
    };
    let hello_response = |verdict| {
        LaneResponse::Hello(Box::new(HelloResponse {
            lane: LANE,
            cluster: cluster_report(),
            state: Some(wire::StateDigest {
                index: 7,
                hash: 0x5e1f,
            }),
            verdict,
            applied: 90_000,
            timestamp: TIMESTAMP,
            time: Some(wire::TimeReport {
                unix_ms: TIMESTAMP.wall_ms,
                is_confirmed: false,
            }),
            started: STARTED,
        }))
    };
    let mut responses = vec![
        LaneResponse::Raft(vec![1, 2, 3].into()),
        LaneResponse::Heads([(LANE, HEAD)].into()),
        LaneResponse::Replicated {
            next: BTreeMap::from([(LANE, 301)]),
        },
        LaneResponse::Buffered { next: 301 },
        LaneResponse::Proposed(vec![6].into()),
        LaneResponse::Customers(wire::CustomerOfferReply::Wanted(vec!["700".to_owned()])),
        LaneResponse::NotLeader {
            leader: Some("12D3KooW".to_owned()),
        },
        LaneResponse::Contacts {
            known: vec![contact()],
        },
        LaneResponse::Welcome(welcome),
        LaneResponse::Introduced(None),
        LaneResponse::JoinRefused(JoinRefusal {
            reason: "This invitation was used.".to_owned(),
        }),
        LaneResponse::Refused {
            reason: "That is not understood.".to_owned(),
        },
        LaneResponse::ApprovalShown,
        LaneResponse::Approved {
            refused: Some("That is not asked for any more.".to_owned()),
        },
        LaneResponse::PrintJobQueued,
        LaneResponse::AppliedOrder {
            index: 90_000,
            order: ledger::AppliedOrder::default(),
        },
        LaneResponse::Entries(vec![entry()]),
        LaneResponse::HqSyncNoted(Some(vitals())),
        LaneResponse::Agreed(true),
        LaneResponse::Segment(PackedEntries::from_bytes(vec![1, 2])),
        LaneResponse::OfficeAccess(vec![1, 2].into()),
        LaneResponse::Backups(vec![1, 2].into()),
        LaneResponse::Photos(Vec::new()),
        LaneResponse::Recording(vec![1, 2].into()),
    ];
    responses.extend(verdicts().into_iter().map(hello_response));
    responses
}

/// Returns every frame with its name in the golden file.
fn frames() -> Vec<(String, Frame)> {
    let request_frames = requests().into_iter().map(|request| {
        let name = format!("Request.{}", variant_name(&request));
        (name, Frame::Request { id: 1, request })
    });
    let response_frames = responses().into_iter().map(|response| {
        let name = format!("Response.{}", variant_name(&response));
        let id = u64::MAX;
        (name, Frame::Response { id, response })
    });
    request_frames.chain(response_frames).collect()
}

fn journals() -> HqJournals {
    let forks = vec![HqFork {
        id: 1,
        first: HEAD,
        head: HEAD,
        displaced_in: Some(epoch()),
    }];
    let journal = HqJournal {
        head: HEAD,
        forks,
        quarantined: 0,
    };
    [(LANE, journal)].into()
}

fn vitals() -> wire::LaneVitals {
    wire::LaneVitals {
        release: "0.1.0".to_owned(),
        release_status: wire::ReleaseStatus {
            date: "2026-12-31".parse().ok(),
            previous: Some("0.0.9".to_owned()),
            staged: Some("0.2.1".to_owned()),
            rolled_back: Some("0.2.0".to_owned()),
        },
        next_seq: 7,
        unreplicated_sales: 1,
        faults: vec![wire::LaneFault::Disk],
    }
}

fn batch() -> HqBatch {
    let lane = HqLane {
        peer: "12D3KooW".to_owned(),
        lane: LANE,
        number: 2,
        name: "Lane 2".to_owned(),
    };
    HqBatch {
        store: STORE,
        roster: Some(HqRoster {
            store_name: "Corner shop".to_owned(),
            lanes: vec![lane],
        }),
        entries: PackedEntries::pack(STORE, &[entry()]).unwrap(),
        probes: vec![(LANE, HEAD)],
        committed: [(LANE, (epoch(), HEAD))].into(),
        expected: Some(wire::journals_digest(&journals())),
        heartbeat: Some(wire::HqHeartbeat {
            time_zone: "UTC".to_owned(),
            currency: "USD".to_owned(),
            day_starts_at_hour: 4,
            unsent_sales: 2,
            open_exceptions: 1,
            exceptions: Vec::new(),
            lanes: vec![
                (1, wire::LanePresence::Running(vitals())),
                (2, wire::LanePresence::SwitchedOff),
                (3, wire::LanePresence::Unreachable),
            ],
        }),
    }
}

fn manifest() -> HqManifest {
    let record =
        catalog::RecordWrite::from(Record::Promotion(catalog::PromotionRecord::removed("p")));
    let chunk = HqChunk::pack(&[(catalog::LayerWrite::default(), record)]).unwrap();
    HqManifest {
        number: 7,
        at_ms: 0,
        author: "Ada".to_owned(),
        chunks: vec![
            HqChunkSource::Inline(chunk),
            HqChunkSource::Stored(ChunkHash([9; 32])),
        ],
    }
}

fn returns() -> BTreeMap<StoreId, model::Portion> {
    let line = model::LinePortion {
        line: 1,
        milli: 2000,
        amounts: vec![250],
        ..Default::default()
    };
    let lines = vec![line];
    let funds = vec![(0, 250)];
    [(STORE, model::Portion { lines, funds })].into()
}

/// Returns the golden lines for head office messages.
fn hq_lines() -> [String; 4] {
    let ack = HqAck {
        journals: Some(journals()),
        found: [(LANE, HEAD)].into(),
        pause_ms: None,
    };
    let receipt = HqReceipt {
        entry: entry(),
        returns: returns(),
    };
    let found = HqReceiptResponse {
        receipt: Some(Box::new(receipt)),
    };
    [
        golden_line("HqBatch", &batch()),
        golden_line("HqAck", &ack),
        golden_line("HqManifest", &manifest()),
        golden_line("HqFound", &found),
    ]
}

fn reservation_lines() -> String {
    use wire::{HqReservationRequest, HqReservationResponse};
    let balance = || "USD/gift:G-1".to_owned();
    let transfers = || {
        vec![ledger::Transfer {
            balance: balance(),
            store: STORE,
            total: 2000,
            returns: returns(),
        }]
    };
    let requests = [
        HqReservationRequest::Probe,
        HqReservationRequest::LookUpBalance(balance()),
        HqReservationRequest::RequestBalance(balance()),
        HqReservationRequest::PollBalance(balance()),
        HqReservationRequest::SendBack("receipt/1-000042-K7QF".to_owned()),
        HqReservationRequest::CardResults(vec!["S1-R7".to_owned()]),
        HqReservationRequest::Exchange {
            sent: transfers(),
            received: transfers(),
        },
    ];

    let response = HqReservationResponse {
        card_results: vec![model::CardResult {
            reference: "S1-R7".to_owned(),
            outcome: model::CardOutcome::Declined {
                reason: "Refused".to_owned(),
            },
        }],
        has_other_stores: true,
        is_elsewhere: true,
        custody: wire::HqCustody::InUse,
        posted_elsewhere: Some(5000),
        outgoing: transfers(),
        incoming: transfers(),
    };
    variant_lines("HqRightsRequest", &requests) + &golden_line("HqRights", &response)
}

fn witness_lines() -> String {
    use ledger::{ClosingRecord, WitnessRecord, WitnessRequest};
    let index = 90_000;
    let record = ClosingRecord {
        index,
        heads: [(LANE, HEAD)].into(),
        members: [LANE].into(),
        ..ClosingRecord::default()
    };
    let response = WitnessRecord {
        index,
        voters: vec![2],
        closing: Some(record.clone()),
    };
    let requests = [
        WitnessRequest::Report {
            index,
            voters: vec![2],
        },
        WitnessRequest::Deposit { record, voter: 2 },
        WitnessRequest::Claim {
            index,
            epoch: epoch(),
        },
    ];

    variant_lines("WitnessRequest", &requests) + &golden_line("WitnessRecord", &response)
}

/// Returns a golden line for each variant of an enum, and checks that none is missing.
fn variant_lines<T: Serialize + DeserializeOwned + PartialEq + Debug>(
    name: &str,
    all: &[T],
) -> String {
    assert_all_variants(all);
    let line = |one| golden_line(&format!("{name}.{}", variant_name(one)), one);
    all.iter().map(line).collect()
}

fn golden_line<T: Serialize + DeserializeOwned + PartialEq + Debug>(
    name: &str,
    message: &T,
) -> String {
    let write = |message: &T| encode(message).unwrap();
    format_line(name, message, write, |bytes| decode(bytes).unwrap())
}

#[test]
fn messages() {
    assert_all_variants(&requests());
    assert_all_variants(&responses());
    assert_all_variants(&verdicts());
    let frames = frames();
    let lines = frames.iter().map(|(name, frame)| golden_line(name, frame));
    let lines = lines.chain([witness_lines()]);
    let text: String = lines
        .chain(hq_lines())
        .chain([reservation_lines()])
        .collect();
    expect_file!["golden/messages.txt"].assert_eq(&text);
}

#[test]
fn reports_why_malformed_bytes_cannot_be_decoded() {
    let good = encode(&batch()).unwrap();
    let check = |bytes: &[u8], expected: &str| {
        let message = decode::<HqBatch>(bytes).unwrap_err().to_string();
        assert!(message.contains(expected), "{message}");
    };
    check(&[], "it is empty");
    check(
        &[0],
        "the message has format 0, but this release supports format 1",
    );
    check(&[2, 1, 2, 3], "the message has format 2");
    check(&[WIRE_FORMAT], "cannot be read");
    check(b"\x01GET / HTTP/1.1", "cannot be read");
    for end in 1..good.len() {
        check(&good[..end], "cannot be read");
    }
    let frame = encode(&frames()[0].1).unwrap();
    check(&frame, "cannot be read");
}

/// The decoder still traverses unknown fields, so a deeply nested one must not overflow the stack.
#[test]
fn rejects_excessive_nesting() {
    let mut bytes = vec![WIRE_FORMAT];
    bytes.extend(b"\xa1\x67Request\xa2\x62id\x07\x61x");
    let nested = |depth: usize| [bytes.clone(), vec![0x81; depth], vec![0]].concat();
    assert_eq!(peek_request_id(&nested(3)), Some(7));
    assert_eq!(peek_request_id(&nested(MESSAGE_BYTES_MAX / 2)), None);
}

#[test]
fn oversized_messages_are_neither_encoded_nor_decoded() {
    let message = |bytes: usize| Frame::Request {
        id: 1,
        request: LaneRequest::Raft(vec![0; bytes].into()),
    };
    let around = encode(&message(100_000)).unwrap().len() - 100_000;
    let largest = encode(&message(MESSAGE_BYTES_MAX - around)).unwrap();
    assert_eq!(largest.len(), MESSAGE_BYTES_MAX);
    decode::<Frame>(&largest).unwrap();
    let bytes = MESSAGE_BYTES_MAX + 1;
    let too_large = encode(&message(bytes - around));
    assert_eq!(too_large, Err(WireError::TooLarge { bytes }));
    let read = decode::<Frame>(&vec![WIRE_FORMAT; bytes]);
    assert_eq!(read, Err(WireError::TooLarge { bytes }));
}

/// Messages as a later release might define them.
mod later {
    use serde::Serialize;

    #[derive(Serialize)]
    pub struct HqAck {
        pub found: wire::Heads,
        pub load_percent: u8,
        pub notices: Vec<String>,
    }

    #[derive(Serialize)]
    pub enum Section {
        Record(serde_bytes::ByteBuf),
    }

    #[derive(Serialize)]
    pub enum Record {
        Weather(String),
    }

    #[derive(Serialize)]
    pub enum Frame {
        Request { id: u64, request: Request },
        Tell { id: u64 },
    }

    #[derive(Serialize)]
    pub enum Request {
        Heads,
        Weather { where_to: Vec<String> },
    }
}

#[test]
fn ignores_fields_from_a_later_release() {
    let bytes = encode(&later::HqAck {
        found: [(LANE, HEAD)].into(),
        load_percent: 80,
        notices: vec!["closed on Sunday".to_owned()],
    });
    assert_eq!(
        decode(&bytes.unwrap()),
        Ok(HqAck {
            found: [(LANE, HEAD)].into(),
            ..HqAck::default()
        })
    );
}

#[test]
fn an_unknown_record_does_not_affect_the_others() {
    let sections = [
        encode(&later::Record::Weather("rain".to_owned())),
        encode(&catalog::RecordWrite::from(Record::Promotion(
            catalog::PromotionRecord::removed("p"),
        ))),
    ];
    let sections = Vec::from(sections.map(|bytes| later::Section::Record(bytes.unwrap().into())));
    let publication = HqPublication {
        number: 7,
        at_ms: 0,
        author: "Ada".to_owned(),
        chunks: vec![HqChunk(encode(&sections).unwrap())],
    };
    let readable = Vec::from_iter(publication.records().iter().map(Result::is_ok));
    assert_eq!(readable, [false, true]);
}

#[test]
fn extracts_the_id_of_an_unknown_request() {
    let check = |frame: &later::Frame, understood: bool, id: Option<u64>| {
        let bytes = encode(frame).unwrap();
        assert_eq!(decode::<Frame>(&bytes).is_ok(), understood);
        assert_eq!(peek_request_id(&bytes), id);
    };
    let heads = later::Request::Heads;
    check(
        &later::Frame::Request {
            id: 7,
            request: heads,
        },
        true,
        Some(7),
    );
    let request = later::Request::Weather {
        where_to: vec!["here".to_owned()],
    };
    check(&later::Frame::Request { id: 8, request }, false, Some(8));
    check(&later::Frame::Tell { id: 9 }, false, None);
    for (name, frame) in frames() {
        let expected = name.starts_with("Request").then_some(1);
        assert_eq!(
            peek_request_id(&encode(&frame).unwrap()),
            expected,
            "{name}"
        );
    }
    assert_eq!(peek_request_id(b"\x01garbage"), None);
}

proptest! {
    #[test]
    fn decoding_arbitrary_bytes_never_panics(mut bytes in prop::collection::vec(any::<u8>(), 1..600)) {
        bytes[0] = WIRE_FORMAT;
        // Random bytes may happen to be a valid message. This only checks that decoding does not panic.
        let _ = decode::<Frame>(&bytes);
        let _ = decode::<HqBatch>(&bytes);
        let _ = peek_request_id(&bytes);
    }

    #[test]
    fn decoding_corrupted_frames_never_panics(
        which in any::<prop::sample::Index>(),
        at in any::<prop::sample::Index>(),
        to: u8,
    ) {
        let (_, frame) = which.get(&frames()).clone();
        let mut bytes = encode(&frame).unwrap();
        let at = at.index(bytes.len());
        bytes[at] = to;
        let _ = decode::<Frame>(&bytes);
        let _ = peek_request_id(&bytes);
    }

    #[test]
    fn entries_round_trip(
        seqs in prop::collection::vec((any::<u64>(), prop::collection::vec(any::<u8>(), 0..50)), 0..20),
    ) {
        let entries = seqs.into_iter().map(|(seq, bytes)| Entry { lane: LANE, seq, bytes, signature: None });
        let request = LaneRequest::Replicate { entries: entries.collect() };
        let frame = Frame::Request { id: 3, request };
        prop_assert_eq!(decode::<Frame>(&encode(&frame).unwrap()).unwrap(), frame);
    }
}

#[test]
fn only_a_small_request_is_compressed() {
    for (length, is_compressed) in [(10, false), (10_000, true), (100_000, false)] {
        let message = "a".repeat(length);
        let bytes = wire::encode_request(&message).unwrap();
        assert_eq!(bytes.len() < length, is_compressed, "{length}");
        assert_eq!(wire::decode_request(&bytes), Ok(message));
    }

    let bomb = wire::encode_compressed(&"a".repeat(100_000)).unwrap();
    wire::decode_request::<String>(&bomb).unwrap_err();
}
