//! Tests an attack by a host that is on the network but is not a member of the store. The attacker sends
//! garbage, leaves connections half open, sends handshakes one byte at a time, announces itself as a lane,
//! and violates the join protocol while an invitation is open.
//!
//! The lanes must reject the attacker without using many resources, and must still be able to sell and
//! reconnect.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use fastrand::Rng;
use futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, PeerId, Stream, StreamProtocol, Swarm, noise, tcp, yamux};
use mesh::{LaneKey, ListenOn, MdnsDiscovery, Mesh, MeshConfig};
use providers::{Announcement, Discovery, FRAME_BYTES_MAX, Network};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::{sleep, timeout};
use wire::{Frame, LaneRequest, LaneResponse};

use super::lan::{Host, INITIAL_NETWORK};
use super::robots::Robots;
use super::store::LanStore;
use crate::common::*;

/// The number of silent connections that the attacker keeps open to each lane. This exceeds the number of
/// handshakes that a lane allows from one address.
const SILENT_CONNECTIONS: usize = 60;
/// The number of concurrent connections that send garbage to each lane.
const GARBAGE_CONNECTIONS: usize = 5;
const GARBAGE_BYTES: usize = 64 * 1024;
/// The number of garbage datagrams sent to each lane and to the multicast group.
const DATAGRAM_COUNT: usize = 1_000;
const DATAGRAM_BYTES: usize = 1_200;
/// The delay before reconnecting after the lane has closed the connection.
const RECONNECT_DELAY: Duration = Duration::from_millis(250);
const DRIP_INTERVAL: Duration = Duration::from_millis(200);
/// The maximum growth in a lane's memory during the attack, in bytes.
const MEMORY_GROWTH_MAX: u64 = 64 * 1024 * 1024;
/// The time to wait for a lane to reject a request before concluding that it will not respond.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(20);
/// The time that the attacker waits for a complete response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
const MULTICAST: &str = "224.0.0.251:5353";
const JOIN_PROTOCOL: &str = "/lanemesh/join/1";
/// The marker that replaces the length prefix when a stream is closed cleanly.
const CLOSE_MARKER: [u8; 4] = [0xff; 4];
const MEMBER_PROTOCOLS: [&str; 4] = [
    "/lanemesh/control/1",
    "/lanemesh/append/1",
    "/lanemesh/copies/1",
    "/lanemesh/snapshot/1",
];

/// A lane's address and peer id, as seen by an attacker.
#[derive(Clone, Copy)]
struct Target {
    address: SocketAddr,
    peer: PeerId,
}

impl Target {
    fn new(lane: &Lane, host: &Host) -> Target {
        let port = std::fs::read_to_string(lane.dir.join("port")).expect("the port file exists");
        let address = format!("{}:{}", host.address_in(INITIAL_NETWORK), port.trim());
        let key = secret_key(&lane.dir);
        let peer = LaneKey::from_bytes(&key).expect("a key").peer_id();
        Target {
            address: address.parse().expect("an address"),
            peer: peer.0.parse().expect("a peer id"),
        }
    }
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn attackers_are_rejected_at_little_cost() {
    let mut rng = seeded_rng();
    let Some(mut store) = LanStore::start(3).await else {
        return;
    };
    let attacker = store.lan.add_host();
    // Use a second host for the protocol checks, because the lanes stop accepting handshakes from the
    // host that floods them.
    let visitor = store.lan.add_host();
    let robots = Robots::start(&store);
    robots.wait_for_sales().await;
    let before: Vec<u64> = store.lanes.iter().map(memory).collect();
    let lanes = store.lanes.iter().zip(&store.hosts);
    let targets = Vec::from_iter(lanes.map(|(lane, host)| Target::new(lane, host)));

    let answered = start_flood(&attacker, &targets, &mut rng);
    let impostor = pose_as_a_lane(&attacker, &store).await;
    assert_api_is_local(&attacker, &store).await;
    robots.wait_for_sales().await;
    // A disconnected lane reconnects while the attacker competes for every handshake slot.
    store.hosts[2].unplug();
    store.wait_for_leader_among(&[0, 1]).await;
    let gone = |status: &api::LaneStatus| !status.lanes[2].reachable;
    store.lanes[0]
        .wait_for_status("lane 3 is unreachable", gone)
        .await;
    store.hosts[2].replug();
    store.wait_for_one_quorum().await;

    for &target in &targets {
        visitor.run(assert_no_protocols_offered(target)).await;
    }
    store.lanes[0].invite().await;
    visitor.run(assert_join_rules(targets[0])).await;
    robots.wait_for_sales().await;

    for (lane, before) in store.lanes.iter().zip(before) {
        let grown = memory(lane).saturating_sub(before);
        let dir = lane.dir.display();
        println!("lane {dir} has grown by {} KiB", grown / 1024);
        assert!(
            grown < MEMORY_GROWTH_MAX,
            "lane {dir} has grown by {grown} bytes"
        );
        lane.wait_for_status("the store is healthy", |status| {
            status.lanes.len() == 3 && status.warnings.is_empty()
        })
        .await;
    }
    assert!(
        !impostor.is_finished(),
        "a lane sent the attacker more than a certificate"
    );
    let answered = answered.load(Ordering::Relaxed);
    println!("{answered} bytes sent in response to garbage");
    drop(attacker);
    store.assert_all_counted(robots).await;
}

fn memory(lane: &Lane) -> u64 {
    lane.process.resident_bytes().expect("the lane runs")
}

/// Starts all attacks that do not need libp2p. The attacks run until the `attacker` host is dropped. Returns
/// a counter that tracks how many bytes the lanes send in response.
fn start_flood(attacker: &Host, targets: &[Target], rng: &mut Rng) -> Arc<AtomicU64> {
    let answered = Arc::<AtomicU64>::default();
    for target in targets {
        let to = target.address;
        for _ in 0..SILENT_CONNECTIONS {
            attacker.spawn(connect_repeatedly(to, Vec::new(), answered.clone()));
        }
        for _ in 0..GARBAGE_CONNECTIONS {
            let mut garbage = vec![0; GARBAGE_BYTES];
            rng.fill(&mut garbage);
            attacker.spawn(connect_repeatedly(to, garbage, answered.clone()));
        }
        attacker.spawn(drip(to));
        attacker.spawn(send_datagrams(to, rng.fork()));
    }
    attacker.spawn(send_datagrams(MULTICAST.parse().unwrap(), rng.fork()));
    answered
}

/// Repeatedly connects, writes `bytes`, and waits until the lane closes the connection.
async fn connect_repeatedly(to: SocketAddr, bytes: Vec<u8>, answered: Arc<AtomicU64>) {
    loop {
        if let Ok(mut stream) = TcpStream::connect(to).await {
            // The lane may close the connection in the middle of the write.
            let _ = stream.write_all(&bytes).await;
            let mut answer = Vec::new();
            let _ = stream.read_to_end(&mut answer).await;
            answered.fetch_add(answer.len() as u64, Ordering::Relaxed);
        }
        sleep(RECONNECT_DELAY).await;
    }
}

/// Sends the start of a libp2p handshake one byte at a time.
async fn drip(to: SocketAddr) {
    loop {
        if let Ok(mut stream) = TcpStream::connect(to).await {
            for byte in b"\x13/multistream/1.0.0\n\x07/noise\n".iter().cycle() {
                if stream.write_all(&[*byte]).await.is_err() {
                    break;
                }
                sleep(DRIP_INTERVAL).await;
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Sends a mix of random datagrams and datagrams that resemble a QUIC initial packet.
async fn send_datagrams(to: SocketAddr, mut rng: Rng) {
    let socket = UdpSocket::bind("0.0.0.0:0").await.expect("a socket");
    for n in 0..DATAGRAM_COUNT {
        let mut datagram = vec![0; DATAGRAM_BYTES];
        rng.fill(&mut datagram);
        if n % 2 == 0 {
            datagram[..6].copy_from_slice(&[0xc3, 0, 0, 0, 1, 8]);
        }
        // Keep going if the send queue is full.
        let _ = socket.send_to(&datagram, to).await;
        sleep(Duration::from_millis(1)).await;
    }
}

/// Announces a fake lane that claims to belong to this store, and listens for connections from the real
/// lanes. The returned task ends if one sends anything but its certificate.
async fn pose_as_a_lane(attacker: &Host, store: &LanStore) -> tokio::task::JoinHandle<()> {
    let short = store.lanes[0].view().await.store.short();
    let mesh = attacker
        .run(async move {
            let key = LaneKey::generate(&FixedRandom(9));
            let config = MeshConfig::new(ListenOn {
                ips: vec![[0, 0, 0, 0].into()],
                port: 0,
            });
            let mesh = Mesh::start(key.clone(), config).await.expect("a mesh");
            mesh.set_joining_allowed(true);
            let discovery = MdnsDiscovery::start(key.peer_id());
            discovery.announce(Announcement {
                store: short,
                peer: key.peer_id(),
                lane_name: "Lane 4".to_owned(),
                addresses: mesh.local_addresses(),
            });
            // Keep announcing until the host is dropped.
            tokio::spawn(async move { while discovery.next_lane().await.is_some() {} });
            mesh
        })
        .await;

    tokio::spawn(async move {
        while let Some(mut incoming) = mesh.accept().await {
            while let Ok(Some(frame)) = incoming.stream.source.recv().await {
                let Ok(Frame::Request {
                    request: LaneRequest::Introduce { .. },
                    ..
                }) = Frame::decode(&frame)
                else {
                    return;
                };
            }
        }
    })
}

/// Asserts that a lane's API is reachable only from its own machine.
async fn assert_api_is_local(attacker: &Host, store: &LanStore) {
    for (lane, host) in store.lanes.iter().zip(&store.hosts) {
        let url = api_address(&lane.dir).expect("the lane runs").url;
        let port = url.rsplit(':').next().expect("a port");
        let address = format!("{}:{port}", host.address_in(INITIAL_NETWORK));
        let connected = attacker.run(TcpStream::connect(address));
        assert!(
            connected.await.is_err(),
            "the local API can be reached from outside"
        );
    }
}

/// A libp2p peer that can open arbitrary streams and write arbitrary bytes.
struct Peer {
    swarm: Swarm<libp2p_stream::Behaviour>,
    lane: PeerId,
}

impl Peer {
    fn dial(Target { address, peer }: Target) -> Peer {
        let mut swarm = libp2p::SwarmBuilder::with_new_identity()
            .with_tokio()
            .with_tcp(
                tcp::Config::default(),
                noise::Config::new,
                yamux::Config::default,
            )
            .expect("a transport")
            .with_behaviour(|_| libp2p_stream::Behaviour::new())
            .expect("a behavior")
            .build();

        let address = format!("/ip4/{}/tcp/{}/p2p/{peer}", address.ip(), address.port());
        let address: Multiaddr = address.parse().expect("an address");
        swarm.dial(address).expect("an address");
        Peer { swarm, lane: peer }
    }

    /// Opens a stream. Returns `None` if the lane refuses it.
    async fn open_stream(&mut self, protocol: &'static str) -> Option<Stream> {
        let mut control = self.swarm.behaviour().new_control();
        let opening = control.open_stream(self.lane, StreamProtocol::new(protocol));
        let disconnected = async {
            while !matches!(
                self.swarm.select_next_some().await,
                SwarmEvent::ConnectionClosed { .. } | SwarmEvent::OutgoingConnectionError { .. }
            ) {}
        };

        tokio::select! {
            opened = timeout(REFUSAL_TIMEOUT, opening) => opened.ok()?.ok(),
            () = disconnected => None,
        }
    }

    /// Drives the swarm in the background, which keeps its streams alive.
    fn run(mut self) {
        tokio::spawn(async move {
            loop {
                self.swarm.select_next_some().await;
            }
        });
    }
}

/// Asserts that a non-member cannot open a member's stream while no invitation is open.
async fn assert_no_protocols_offered(target: Target) {
    for protocol in MEMBER_PROTOCOLS {
        let mut peer = Peer::dial(target);
        let stream = peer.open_stream(protocol).await;
        assert!(stream.is_none(), "{protocol}");
    }
}

/// Asserts that a non-member can open only the join protocol while an invitation is open. Also asserts that a
/// malformed frame is refused or closes the stream.
async fn assert_join_rules(target: Target) {
    let started = Instant::now();
    let (mut peer, first) = loop {
        // The lane starts accepting joins shortly after the invitation is created.
        let mut peer = Peer::dial(target);
        if let Some(stream) = peer.open_stream(JOIN_PROTOCOL).await {
            break (peer, stream);
        }
        assert!(started.elapsed() < TIMEOUT, "joining is not open");
        sleep(POLL_INTERVAL).await;
    };
    for protocol in MEMBER_PROTOCOLS {
        let stream = peer.open_stream(protocol).await;
        assert!(stream.is_none(), "{protocol}");
    }
    peer.run();
    let oversize = (FRAME_BYTES_MAX as u32 + 1).to_be_bytes();
    assert_refused_or_ignored(first, &oversize).await;

    let mut peer = Peer::dial(target);
    let garbage = peer
        .open_stream(JOIN_PROTOCOL)
        .await
        .expect("joining is open");
    let slow = peer
        .open_stream(JOIN_PROTOCOL)
        .await
        .expect("joining is open");
    peer.run();
    assert_refused_or_ignored(garbage, b"\0\0\0\x07garbage").await;
    // Announce a frame of the maximum size, but send only its first bytes.
    let mut frame = (providers::StreamClass::Join.frame_bytes_max() as u32)
        .to_be_bytes()
        .to_vec();
    frame.extend([0; 100]);
    assert_refused_or_ignored(slow, &frame).await;
}

/// Writes `bytes` and asserts that the response, if any, is a refusal.
async fn assert_refused_or_ignored(mut stream: Stream, bytes: &[u8]) {
    stream.write_all(bytes).await.expect("a writable stream");
    stream.flush().await.expect("a writable stream");
    let mut answer = Vec::new();
    // It does not matter whether the stream ends or times out.
    let _ = timeout(RESPONSE_TIMEOUT, stream.read_to_end(&mut answer)).await;
    let Some((length, frame)) = answer.split_first_chunk::<4>() else {
        return;
    };
    if *length == CLOSE_MARKER {
        return;
    }
    let length = u32::from_be_bytes(*length) as usize;
    match Frame::decode(&frame[..length.min(frame.len())]) {
        Ok(Frame::Response {
            response: LaneResponse::Refused { .. },
            ..
        }) => {}
        other => panic!("{bytes:?} was answered with {other:?}"),
    }
}
