//! A thief uses one register's key against a running store, in the name of a register that is switched off.

use std::path::Path;
use std::sync::Arc;

use ledger::{
    Ed25519LaneKey, Entry, EntryBody, Fact, Head, Hlc, Outcome, Proposal, SignedHead, sign_entries,
};
use mesh::{LaneKey, Mesh};
use model::{Event, SaleEvent};
use providers::{FrameStream, Network, StreamClass};
use storage::OfflineJournal;
use wire::{Hello, LaneContact, LaneRequest, LaneResponse};

use super::non_members::{open_stream, send_request, start_peer};
use crate::common::*;

fn head(dir: &Path, lane: ledger::LaneId) -> Head {
    let heads = OfflineJournal::open(dir).and_then(|journal| journal.heads());
    heads.expect("a journal")[&lane]
}

/// Returns a copy of a stopped lane's only receipt, as the next entry of its journal.
fn forge_receipt(dir: &Path) -> Entry {
    let lane = identity(dir).lane;
    let journal = OfflineJournal::open(dir).expect("a journal");
    let entries = journal.read(lane, 1, 10_000, usize::MAX).expect("entries");
    let sale = entries
        .iter()
        .find(|entry| entry.receipt().is_some())
        .expect("a sale");
    let mut body = sale.body().expect("a body");
    if let Fact::Register {
        event: Event::Sale(SaleEvent::Completed { receipt, .. }),
        ..
    } = &mut body.fact
    {
        receipt.id = receipt.id.replace("000001", "000002").into();
    }
    let head = head(dir, lane);
    Entry::from_body(&EntryBody {
        seq: head.next_seq,
        prev: head.hash,
        ..body
    })
}

/// A connection to a running lane, made with a stolen key.
struct Thief {
    mesh: Arc<Mesh>,
    stream: FrameStream,
    hello: Hello,
}

impl Thief {
    async fn connect(stolen: &Path, secret: &[u8], addresses: &[String]) -> Thief {
        let key = LaneKey::from_bytes(secret).expect("a key");
        let (mesh, peer) = start_peer(key, addresses).await;
        let stream = open_stream(&mesh, &peer, StreamClass::Replication).await;

        let lane = identity(stolen).lane;
        let signer = Ed25519LaneKey::from_secret(secret).expect("a key");
        let hello = Hello {
            lane,
            timestamp: Hlc::default(),
            started: SignedHead::sign(identity(stolen).store, lane, head(stolen, lane), &signer),
        };
        Thief {
            mesh,
            stream,
            hello,
        }
    }

    /// Repeats a request until the lane has accepted the thief as the stolen lane's new process.
    async fn send(&mut self, request: LaneRequest) -> LaneResponse {
        let attempt = async || {
            send_request(&mut self.stream, 1, LaneRequest::Hello(self.hello)).await;
            send_request(&mut self.stream, 1, request.clone()).await
        };
        wait_for("the lane accepts the request", attempt, |response| {
            !matches!(
                response,
                LaneResponse::Refused { .. } | LaneResponse::NotLeader { .. }
            )
        })
        .await
    }

    async fn propose(&mut self, payload: Vec<u8>) -> Outcome {
        match self.send(LaneRequest::Propose(payload.into())).await {
            LaneResponse::Proposed(outcome) => Outcome::decode(&outcome).expect("an outcome"),
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn a_stolen_key_cannot_speak_for_a_lane_that_is_switched_off() {
    let mut store = start_store(3, false).await;
    let victim_dir = store.lane_dir(2);
    let stolen_dir = store.lane_dir(3);
    store.lanes[0].sign_in().await;
    let invitation = store.lanes[0].invite().await;
    sign_in_and_sell(&store.lanes[1]).await;
    store.wait_replicated().await;
    store.lanes[1].stop();
    store.lanes[2].stop();

    let victim = identity(&victim_dir);
    let stolen = identity(&stolen_dir);
    let secret = secret_key(&stolen_dir);
    let key = Ed25519LaneKey::from_secret(&secret).expect("a key");
    let mut thief = Thief::connect(&stolen_dir, &secret, &invitation.addresses).await;
    let mut entries = vec![forge_receipt(&victim_dir)];
    let forged_seq = entries[0].seq;
    sign_entries(victim.store, victim.lane, &key, &mut entries);
    let replicate = LaneRequest::Replicate {
        entries: entries.clone(),
    };
    let next = Default::default();
    assert_eq!(
        thief.send(replicate).await,
        LaneResponse::Replicated { next }
    );
    assert!(head(&store.lane_dir(1), victim.lane).next_seq <= forged_seq);
    let ingest = Proposal::Ingest { entries };
    thief
        .propose(ingest.encode_signed(victim.store, stolen.lane, &key))
        .await;
    let claim = Proposal::Claim {
        lane: victim.lane,
        entries: Vec::new(),
        requests: Vec::new(),
    };
    for name in [stolen.lane, victim.lane] {
        let outcome = thief.propose(claim.encode_signed(victim.store, name, &key));
        assert_matches!(outcome.await, Outcome::Refused { .. });
    }
    thief.mesh.shutdown().await;
    assert_eq!(store.receipt_count().await, 1);
    store.lanes[0]
        .wait_for_text("/v1/exceptions", "without its signature")
        .await;

    store.lanes[1].restart().await;
    store.lanes[1].sell(ITEM).await;
    store.lanes[1].wait_replicated().await;
    store.lanes[0].wait_caught_up_with(&store.lanes[1]).await;
    assert_eq!(store.receipt_count().await, 2);
    store.assert_verified();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn a_key_in_a_members_address_book_is_not_a_member() {
    let mut store = start_store(2, false).await;
    let key = LaneKey::generate(&FixedRandom(0x5b));
    let contact = LaneContact {
        peer: key.peer_id().0,
        addresses: vec!["/ip4/127.0.0.1/tcp/9".to_owned()],
    };

    // Lane 2 starts with the key in its address book.
    store.lanes[1].stop();
    let path = store.lane_dir(2).join("contacts.json");
    let mut contacts: Vec<LaneContact> = serde_json::from_str(&read_text(&path)).expect("contacts");
    contacts.push(contact.clone());
    write_file(&path, json!(contacts).to_string());
    store.lanes[1].restart().await;
    store.wait_connected().await;

    // A modified program with its key gossips about it too.
    store.lanes[1].stop();
    let addresses = store.lanes[0].invite().await.addresses;
    let stolen = store.lane_dir(2);
    let mut thief = Thief::connect(&stolen, &secret_key(&stolen), &addresses).await;
    let known = vec![contact];
    thief.send(LaneRequest::Contacts { known }).await;
    thief.mesh.shutdown().await;

    for _ in ["before a restart", "after it"] {
        store.lanes[0].wait_connected().await;
        let addresses = store.lanes[0].invite().await.addresses;
        let key = LaneKey::from_bytes(&key.to_bytes()).expect("a key");
        let (stranger, peer) = start_peer(key, &addresses).await;
        open_stream(&stranger, &peer, StreamClass::Join).await;

        let opened = stranger.open(&peer, StreamClass::Replication).await;
        assert!(opened.is_err(), "the key is treated as a member");
        stranger.shutdown().await;
        store.lanes[0].reopen(&[]).await;
    }
}
