//! Tests that a running lane refuses every request from a non-member.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use itertools::Itertools;
use ledger::{LaneId, Proposal};
use mesh::{LaneKey, ListenOn, Mesh, MeshConfig};
use providers::{FrameStream, Network, PeerId, StreamClass};
use serde_bytes::ByteBuf;
use wire::{Frame, JoinRequest, LaneRequest, LaneResponse};

use crate::common::*;

/// Starts a node with this key that treats the lane at an invitation's addresses as its peer.
pub async fn start_peer(key: LaneKey, addresses: &[String]) -> (Arc<Mesh>, PeerId) {
    let mesh = Mesh::start(key, MeshConfig::new(ListenOn::loopback(0))).await;
    let mesh = mesh.expect("loopback is available");

    let known = Vec::from_iter(addresses.iter().filter_map(|it| it.split_once("/p2p/")));
    let peer = PeerId(known[0].1.to_owned());
    for (address, _) in known {
        mesh.add_address(&peer, address);
    }
    mesh.set_members([peer.clone()].into());
    (mesh, peer)
}

/// Opens a stream, retrying until the peer accepts it.
pub async fn open_stream(mesh: &Mesh, peer: &PeerId, class: StreamClass) -> FrameStream {
    let open = async || mesh.open(peer, class).await;
    let (Ok(opened) | Err(opened)) = poll(TIMEOUT, POLL_INTERVAL, open, Result::is_ok).await;
    opened.expect("the lane accepts the stream")
}

async fn with_timeout<T>(description: &str, work: impl Future<Output = T>) -> T {
    tokio::time::timeout(TIMEOUT, work)
        .await
        .expect(description)
}

/// Returns one request of each kind that members send each other.
fn member_requests() -> Vec<LaneRequest> {
    let command = Proposal::Ingest {
        entries: Vec::new(),
    };
    vec![
        LaneRequest::Heads,
        LaneRequest::Contacts { known: Vec::new() },
        LaneRequest::Replicate {
            entries: Vec::new(),
        },
        LaneRequest::Buffer {
            entries: Vec::new(),
        },
        LaneRequest::Propose(ByteBuf::from(command.encode())),
        LaneRequest::Raft(ByteBuf::from(b"vote for me".to_vec())),
    ]
}

pub async fn send_request(stream: &mut FrameStream, id: u64, request: LaneRequest) -> LaneResponse {
    let frame = Frame::encode(&Frame::Request { id, request }).expect("a request");
    let sent = stream.sink.send(Bytes::from(frame)).await;
    sent.expect("the stream is open");
    let frame = with_timeout("a response", stream.source.recv()).await;
    let frame = frame.expect("the stream is open").expect("a response");
    match Frame::decode(&frame) {
        Ok(Frame::Response { id: of, response }) if of == id => response,
        other => panic!("{other:?}"),
    }
}

/// Sends garbage over TCP, and asserts that the lane responds with nothing more than a greeting.
fn send_garbage_on_tcp(addresses: &[String]) {
    let tcp = addresses.iter().find_map(|address| {
        let (ip, kind, port) = address.split('/').skip(2).next_tuple()?;
        (kind == "tcp").then(|| format!("{ip}:{port}"))
    });
    let mut stream =
        TcpStream::connect(tcp.expect("lanes listen on TCP")).expect("the lane is listening");
    stream.write_all(&[0x5a; 4096]).expect("bytes");
    let limit = Some(Duration::from_secs(1));
    stream.set_read_timeout(limit).expect("a timeout");
    let mut answered = Vec::new();
    // The lane may either close the connection or ignore it.
    let _ = stream.read_to_end(&mut answered);
    assert!(answered.len() < 64, "{answered:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn refuses_every_request_from_a_non_member() {
    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    lane.sign_in().await;
    let addresses = lane.invite().await.addresses;
    send_garbage_on_tcp(&addresses);

    let (stranger, peer) = start_peer(LaneKey::generate(&FixedRandom(0x5a)), &addresses).await;
    for class in StreamClass::ALL {
        if class != StreamClass::Join {
            let opened = with_timeout("a refusal", stranger.open(&peer, class)).await;
            assert!(opened.is_err(), "{class:?} was opened to a non-member");
        }
    }
    // A non-member may only ask to join or present a certificate.
    let mut stream = open_stream(&stranger, &peer, StreamClass::Join).await;
    for (id, request) in (1..).zip(member_requests()) {
        let description = format!("{request:?}");
        let answer = send_request(&mut stream, id, request).await;
        let reason = "this request is not allowed on this stream".into();
        assert_eq!(answer, LaneResponse::Refused { reason }, "{description}");
    }
    let guess = JoinRequest {
        invitation: 1,
        proof: [7; 32],
        lane: LaneId([9; 16]),
        lane_name: "Lane 9".to_owned(),
        supports: ledger::CLUSTER_VERSION,
    };
    let answer = send_request(&mut stream, 99, LaneRequest::Join(guess)).await;
    assert_matches!(answer, LaneResponse::JoinRefused(_));

    // The stranger presents a certificate that it signed itself, and then another lane's genuine one.
    let own = identity(&lane.dir);
    let genuine = secret_key(&lane.dir);
    for (secret, peer) in [
        (vec![0x5a; 32], stranger.local_peer().0),
        (genuine, "other".to_owned()),
    ] {
        let admission = ledger::Admission {
            store: own.store,
            sponsor: own.lane,
            peer,
            ..testkit::journals::admission('a', 'b')
        };
        let key = ledger::Ed25519LaneKey::from_secret(&secret).expect("a key");
        let request = LaneRequest::Introduce {
            certificate: Some(Box::new(admission.sign(&key, None))),
            addresses: Vec::new(),
        };
        let answer = send_request(&mut stream, 100, request).await;
        assert_matches!(answer, LaneResponse::Refused { .. });
    }

    let garbage = Bytes::from_static(&[0xa7; 300]);
    stream.sink.send(garbage).await.expect("the stream is open");
    let end = with_timeout("the end", stream.source.recv()).await;
    assert_matches!(end, Ok(None) | Err(_));
    stranger.shutdown().await;

    lane.sell(ITEM).await;
    store.wait_uploaded().await;
    assert_eq!(lane.status().await.lanes.len(), 1);
    store.assert_verified();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn replayed_requests_from_a_non_member_are_paced() {
    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    let addresses = lane.invite().await.addresses;
    let (stranger, peer) = start_peer(LaneKey::generate(&FixedRandom(0x5a)), &addresses).await;
    let mut stream = open_stream(&stranger, &peer, StreamClass::Join).await;

    let replay = async {
        let started = std::time::Instant::now();
        for id in 0..=10 {
            let request = LaneRequest::Introduce {
                certificate: None,
                addresses: Vec::new(),
            };
            send_request(&mut stream, id, request).await;
        }
        started.elapsed()
    };
    let (elapsed, ()) = tokio::join!(replay, sign_in_and_sell(lane));
    assert!(elapsed >= Duration::from_secs(1), "{elapsed:?}");
}
