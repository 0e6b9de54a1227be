//! What goes over the wire, byte for byte, and what is made of bytes that are no message.
//!
//! `UPDATE_EXPECT=1 cargo test -p wire` writes the golden file anew. From the first tagged release on, what stands in
//! it is only added to (see `ledger`'s `cluster_version`).

use std::collections::BTreeMap;
use std::fmt::Debug;

use catalog::{Record, Role};
use expect_test::expect_file;
use ledger::{Entry, EntryHash, Epoch, Head, Hlc, LaneId, Run, StoreId};
use proptest::prelude::*;
use sale::{ApprovalAsked, Approver, CartId, LocalTime};
use serde::Serialize;
use serde::de::DeserializeOwned;
use testkit::golden::{assert_complete, line, variant};
use wire::{
    Frame, HQ_BATCH_ENTRIES_MAX, HandedPaper, Hello, HoldReturn, HqAck, HqBatch, HqEntry, HqFound,
    HqLane, HqNext, HqPublication, HqPublish, HqReceipt, HqRecord, JoinRefusal, JoinRequest,
    LaneContact, LaneRequest, LaneResponse, MESSAGE_BYTES_MAX, ReturnHeld, ReturnedGoods, SeenRun,
    Standing, Verdict, WIRE_FORMAT, Welcome, WireError, decode, encode, question_id,
};

const LANE: LaneId = LaneId([0xa0; 16]);
const STORE: StoreId = StoreId([0x5a; 16]);
const EPOCH: Epoch = Epoch {
    number: 2,
    mark: 0xfeed_f00d,
};
const STAMP: Hlc = Hlc {
    wall_ms: 1_795_773_600_000,
    counter: 3,
};

fn entry() -> Entry {
    Entry {
        lane: LANE,
        seq: 300,
        bytes: vec![1, 2, 3],
    }
}

fn contact() -> LaneContact {
    LaneContact {
        peer: "12D3KooW".to_owned(),
        addresses: vec!["/ip4/10.0.0.5/udp/7801/quic-v1".to_owned()],
    }
}

fn asks() -> Vec<LaneRequest> {
    let join = JoinRequest {
        invitation: 4711,
        proof: [7; 32],
        lane: LANE,
        lane_name: "Lane 2".to_owned(),
        supports: 1,
    };
    let hello = Hello {
        lane: LANE,
        epoch: EPOCH,
        run: Run(u64::MAX),
        ticket: 4711,
        stamp: STAMP,
        started: Some(HEAD),
    };
    let approver = Approver {
        employee: "102".into(),
        name: "Barbara".to_owned(),
        role: Role::Supervisor,
    };
    let paper = HandedPaper {
        from: LANE,
        number: 17,
        made_at_ms: 1_795_773_600_000,
        title: "Receipt 1-000042".to_owned(),
        document: vec![1, 2].into(),
    };
    vec![
        LaneRequest::Raft(vec![1, 2, 3].into()),
        LaneRequest::Heads,
        LaneRequest::Copy {
            entries: vec![entry()],
        },
        LaneRequest::Propose(vec![4, 5].into()),
        LaneRequest::Contacts {
            known: vec![contact()],
        },
        LaneRequest::Join(join),
        LaneRequest::Standing(hello),
        // Of one that only looks around.
        LaneRequest::Standing(Hello {
            started: None,
            ..hello
        }),
        LaneRequest::WhichRun { lane: LANE },
        LaneRequest::AskApproval(Some(Box::new(approval()))),
        LaneRequest::AskApproval(None),
        LaneRequest::Approve {
            id: approval().id,
            by: approver,
        },
        LaneRequest::Print(paper),
        LaneRequest::Entries {
            lane: LANE,
            from: 300,
        },
    ]
}

fn approval() -> ApprovalAsked {
    ApprovalAsked {
        id: "5e1f0c".to_owned(),
        lane_number: 2,
        lane_name: "Lane 2".to_owned(),
        cashier: "101".into(),
        cashier_name: "Ada".to_owned(),
        command: "override-price".to_owned(),
        about: "Milk: 1.99 → 1.50".to_owned(),
        reason: "the shelf label says so".to_owned(),
        needs: Role::Supervisor,
        at: LocalTime {
            unix_ms: STAMP.wall_ms,
            offset_minutes: -300,
        },
    }
}

const HEAD: Head = Head {
    next_seq: 301,
    hash: EntryHash([9; 32]),
};

fn verdicts() -> Vec<Verdict> {
    let why = "A manager took this lane out of the store.".to_owned();
    vec![
        Verdict::Member,
        Verdict::Left { why },
        Verdict::Copied,
        Verdict::Parted,
    ]
}

fn answers() -> Vec<LaneResponse> {
    let welcome = Welcome {
        store: STORE,
        store_name: "Corner shop".to_owned(),
        epoch: Epoch::FIRST,
        node: 17,
        number: 2,
        members: vec![contact()],
        hq: Some(("http://10.0.0.9:7800".to_owned(), "token".to_owned())),
        proof: [8; 32],
    };
    let standing = |verdict| {
        LaneResponse::Standing(Standing {
            lane: LANE,
            epoch: EPOCH,
            verdict,
            ticket: 4712,
            applied: 90_000,
            stamp: STAMP,
            time: Some(wire::TimeReport {
                unix_ms: STAMP.wall_ms,
                is_confirmed: false,
            }),
            run: Run(42),
            seated: true,
            started: HEAD,
        })
    };
    let seen = SeenRun {
        run: Run(42),
        seated: true,
    };
    let mut answers = vec![
        LaneResponse::Raft(vec![1, 2, 3].into()),
        LaneResponse::Heads([(LANE, HEAD)].into()),
        LaneResponse::Copied {
            next: BTreeMap::from([(LANE, 301)]),
        },
        LaneResponse::Proposed(vec![6].into()),
        LaneResponse::NotLeader {
            leader: Some("12D3KooW".to_owned()),
        },
        LaneResponse::Contacts {
            known: vec![contact()],
        },
        LaneResponse::Welcome(welcome),
        LaneResponse::JoinRefused(JoinRefusal {
            reason: "This invitation was used.".to_owned(),
        }),
        LaneResponse::Refused {
            reason: "That is not understood.".to_owned(),
        },
        LaneResponse::Run(Some(seen)),
        LaneResponse::ApprovalShown,
        LaneResponse::Approved {
            refused: Some("That is not asked for any more.".to_owned()),
        },
        LaneResponse::PaperKept,
        LaneResponse::Entries(vec![entry()]),
    ];
    answers.extend(verdicts().into_iter().map(standing));
    answers
}

/// Each with its name in the golden file.
fn frames() -> Vec<(String, Frame)> {
    let asks = asks().into_iter().map(|ask| {
        let name = format!("Ask.{}", variant(&ask));
        (name, Frame::Ask { id: 1, ask })
    });
    let answers = answers().into_iter().map(|answer| {
        let name = format!("Answer.{}", variant(&answer));
        let id = u64::MAX;
        (name, Frame::Answer { id, answer })
    });
    asks.chain(answers).collect()
}

fn batch() -> HqBatch {
    HqBatch {
        store: STORE,
        store_name: "Corner shop".to_owned(),
        epoch: EPOCH,
        lanes: vec![HqLane {
            lane: LANE,
            number: 2,
            name: "Lane 2".to_owned(),
        }],
        entries: vec![HqEntry {
            global: 70_000,
            entry: entry(),
        }],
    }
}

fn records() -> Vec<HqRecord> {
    let promotions = Record::Promotions("schema = 1".to_owned());
    vec![HqRecord::of(&promotions).unwrap()]
}

fn next() -> HqNext {
    let publication = HqPublication {
        number: 7,
        at_ms: 0,
        author: "Ada".to_owned(),
        records: records(),
    };
    HqNext {
        publication: Some(publication),
    }
}

fn goods(milli: i64) -> Vec<ReturnedGoods> {
    vec![ReturnedGoods {
        receipt: "1-000042-K7QF".to_owned(),
        line: 1,
        milli,
    }]
}

/// What goes between a store and head office.
fn hq_lines() -> [String; 7] {
    let ack = HqAck {
        cursor: 70_000,
        published: 7,
    };
    let publish = HqPublish {
        author: "Ada".to_owned(),
        stores: Some(vec![STORE]),
        records: records(),
    };
    let receipt = HqReceipt {
        entry: entry(),
        returned_milli: BTreeMap::from([(1, 2000)]),
        refunded_minor: BTreeMap::from([(1, 250)]),
    };
    let found = HqFound {
        receipt: Some(Box::new(receipt)),
    };
    let hold = HoldReturn {
        cart: CartId {
            lane: LANE,
            number: 17,
        },
        lane: LANE,
        after: 300,
        goods: goods(i64::MAX),
    };
    let held = ReturnHeld { goods: goods(1000) };
    [
        written("HqBatch", &batch()),
        written("HqAck", &ack),
        written("HqPublish", &publish),
        written("HqNext", &next()),
        written("HqFound", &found),
        written("HoldReturn", &hold),
        written("ReturnHeld", &held),
    ]
}

fn rights_lines() -> Vec<String> {
    use wire::{HqRights, HqRightsRequest};
    let balance = || "USD/gift:G-1".to_owned();
    let transfers = || {
        vec![ledger::Transfer {
            balance: balance(),
            store: STORE,
            total: 2000,
        }]
    };
    let requests = [
        HqRightsRequest::Probe,
        HqRightsRequest::Recall(balance()),
        HqRightsRequest::Recalled(balance()),
        HqRightsRequest::Coupon("SAVE:17".to_owned()),
        HqRightsRequest::Exchange {
            given: transfers(),
            taken: transfers(),
        },
    ];
    assert_complete(&requests);
    let answer = HqRights {
        has_other_stores: true,
        is_elsewhere: true,
        give: transfers(),
        take: transfers(),
    };
    let lines = requests
        .iter()
        .map(|request| written(&format!("HqRightsRequest.{}", variant(request)), request));
    lines.chain([written("HqRights", &answer)]).collect()
}

fn written<T: Serialize + DeserializeOwned + PartialEq + Debug>(name: &str, message: &T) -> String {
    let write = |message: &T| encode(message).unwrap();
    line(name, message, write, |bytes| decode(bytes).unwrap())
}

#[test]
fn messages() {
    assert_complete(&asks());
    assert_complete(&answers());
    assert_complete(&verdicts());
    let frames = frames();
    let lines = frames.iter().map(|(name, frame)| written(name, frame));
    let text: String = lines.chain(hq_lines()).chain(rights_lines()).collect();
    expect_file!["golden/messages.txt"].assert_eq(&text);
}

#[test]
fn bytes_that_are_no_message_are_told_apart() {
    let good = encode(&batch()).unwrap();
    let check = |bytes: &[u8], expected: &str| {
        let message = decode::<HqBatch>(bytes).unwrap_err().to_string();
        assert!(message.contains(expected), "{message}");
    };
    check(&[], "it is empty");
    check(&[0], "a message of format 0; this release speaks 1");
    check(&[2, 1, 2, 3], "a message of format 2");
    check(&[WIRE_FORMAT], "cannot be read");
    check(b"\x01GET / HTTP/1.1", "cannot be read");
    for end in 1..good.len() {
        check(&good[..end], "cannot be read");
    }
    let frame = encode(&frames()[0].1).unwrap();
    check(&frame, "cannot be read");
}

/// A field that is passed over is still walked through: a hostile one must not exhaust the stack.
#[test]
fn endless_nesting_is_refused() {
    let mut bytes = vec![WIRE_FORMAT];
    bytes.extend(b"\xa1\x63Ask\xa2\x62id\x07\x61x");
    let nested = |depth: usize| [bytes.clone(), vec![0x81; depth], vec![0]].concat();
    assert_eq!(question_id(&nested(3)), Some(7));
    assert_eq!(question_id(&nested(MESSAGE_BYTES_MAX / 2)), None);
}

#[test]
fn what_is_too_large_is_neither_sent_nor_read() {
    let message = |bytes: usize| Frame::Ask {
        id: 1,
        ask: LaneRequest::Raft(vec![0; bytes].into()),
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

#[test]
fn a_full_batch_of_ordinary_entries_fits() {
    let mut full = batch();
    full.entries = (1..=HQ_BATCH_ENTRIES_MAX as u64)
        .map(|global| HqEntry {
            global,
            entry: Entry {
                bytes: vec![0xff; 1_000],
                ..entry()
            },
        })
        .collect();
    assert_eq!(decode::<HqBatch>(&encode(&full).unwrap()).unwrap(), full);
}

/// Messages as a later release may send them.
mod later {
    use serde::Serialize;

    #[derive(Serialize)]
    pub struct HqAck {
        pub cursor: u64,
        pub published: u64,
        pub load_percent: u8,
        pub notices: Vec<String>,
    }

    #[derive(Serialize)]
    pub enum Record {
        Weather(String),
    }

    #[derive(Serialize)]
    pub enum Frame {
        Ask { id: u64, ask: Ask },
        Tell { id: u64 },
    }

    #[derive(Serialize)]
    pub enum Ask {
        Heads,
        Weather { where_to: Vec<String> },
    }
}

#[test]
fn fields_of_a_later_release_are_passed_over() {
    let bytes = encode(&later::HqAck {
        cursor: 5,
        published: 0,
        load_percent: 80,
        notices: vec!["closed on Sunday".to_owned()],
    });
    assert_eq!(
        decode(&bytes.unwrap()),
        Ok(HqAck {
            cursor: 5,
            published: 0
        })
    );
}

#[test]
fn a_record_of_a_later_release_is_told_from_the_others() {
    let later = HqRecord(encode(&later::Record::Weather("rain".to_owned())).unwrap());
    let mut message = next();
    if let Some(publication) = &mut message.publication {
        publication.records.push(later);
    }
    let read: HqNext = decode(&encode(&message).unwrap()).unwrap();
    let records = read.publication.unwrap().records;
    let readable: Vec<bool> = records.iter().map(|r| r.record().is_ok()).collect();
    assert_eq!(readable, [true, false]);
}

#[test]
fn a_question_of_a_later_release_can_be_answered() {
    let check = |frame: &later::Frame, understood: bool, id: Option<u64>| {
        let bytes = encode(frame).unwrap();
        assert_eq!(decode::<Frame>(&bytes).is_ok(), understood);
        assert_eq!(question_id(&bytes), id);
    };
    let heads = later::Ask::Heads;
    check(&later::Frame::Ask { id: 7, ask: heads }, true, Some(7));
    let ask = later::Ask::Weather {
        where_to: vec!["here".to_owned()],
    };
    check(&later::Frame::Ask { id: 8, ask }, false, Some(8));
    check(&later::Frame::Tell { id: 9 }, false, None);
    for (name, frame) in frames() {
        let expected = name.starts_with("Ask").then_some(1);
        assert_eq!(question_id(&encode(&frame).unwrap()), expected, "{name}");
    }
    assert_eq!(question_id(b"\x01garbage"), None);
}

proptest! {
    #[test]
    fn no_bytes_make_reading_panic(mut bytes in prop::collection::vec(any::<u8>(), 1..600)) {
        bytes[0] = WIRE_FORMAT;
        // Random bytes may be a message by chance; all that matters is an answer.
        let _ = decode::<Frame>(&bytes);
        let _ = decode::<HqBatch>(&bytes);
        let _ = question_id(&bytes);
    }

    #[test]
    fn no_damage_makes_reading_panic(
        which in any::<prop::sample::Index>(),
        at in any::<prop::sample::Index>(),
        to: u8,
    ) {
        let (_, frame) = which.get(&frames()).clone();
        let mut bytes = encode(&frame).unwrap();
        let at = at.index(bytes.len());
        bytes[at] = to;
        let _ = decode::<Frame>(&bytes);
        let _ = question_id(&bytes);
    }

    #[test]
    fn entries_arrive_as_they_were_sent(
        seqs in prop::collection::vec((any::<u64>(), prop::collection::vec(any::<u8>(), 0..50)), 0..20),
    ) {
        let entries = seqs.into_iter().map(|(seq, bytes)| Entry { lane: LANE, seq, bytes });
        let ask = LaneRequest::Copy { entries: entries.collect() };
        let frame = Frame::Ask { id: 3, ask };
        prop_assert_eq!(decode::<Frame>(&encode(&frame).unwrap()).unwrap(), frame);
    }
}
