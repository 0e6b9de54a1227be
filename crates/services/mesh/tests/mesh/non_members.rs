//! Tests that non-members can do almost nothing. Some of the non-members are lanes from another store, and
//! some speak libp2p but do not use our framing.

use std::assert_matches;
use std::collections::BTreeSet;

use crate::common::{
    accept, assert_receives, assert_refused, connect, key, lane, read_until_error, send,
    set_members, share_addresses, within,
};
use futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, PeerId, Stream, StreamProtocol, Swarm, identity, noise, tcp, yamux};
use mesh::{Mesh, Transports};
use providers::{FRAME_BYTES_MAX, Network, NetworkError, StreamClass};

const PROTOCOLS: [&str; 5] = [
    "/lanemesh/control/1",
    "/lanemesh/append/1",
    "/lanemesh/copies/1",
    "/lanemesh/snapshot/1",
    "/lanemesh/join/1",
];

/// A raw libp2p peer that can open any stream and write arbitrary bytes.
struct RawPeer {
    swarm: Swarm<libp2p_stream::Behaviour>,
    peer: PeerId,
}

impl RawPeer {
    /// Starts dialing `lane` with the key of this number.
    fn dial(number: u8, lane: &Mesh) -> RawPeer {
        let keypair = identity::Keypair::ed25519_from_bytes(key(number).to_bytes()).expect("a key");
        let mut swarm = libp2p::SwarmBuilder::with_existing_identity(keypair)
            .with_tokio()
            .with_tcp(
                tcp::Config::default(),
                noise::Config::new,
                yamux::Config::default,
            )
            .expect("a transport")
            .with_behaviour(|_| libp2p_stream::Behaviour::new())
            .expect("a behaviour")
            .build();

        let peer: PeerId = lane.local_peer().0.parse().expect("a peer id");
        let addresses = lane.local_addresses();
        let tcp = addresses.iter().find(|address| address.contains("/tcp/"));
        let address: Multiaddr = tcp.expect("TCP").parse().expect("an address");
        let address = address.with_p2p(peer).expect("no peer yet");
        swarm.dial(address).expect("an address");
        RawPeer { swarm, peer }
    }

    /// Opens a stream, or returns `None` if the lane rejects it.
    async fn stream(&mut self, protocol: &'static str) -> Option<Stream> {
        let mut control = self.swarm.behaviour().new_control();
        let opening = control.open_stream(self.peer, StreamProtocol::new(protocol));
        let mut opening = std::pin::pin!(opening);
        within("a stream or a refusal", async {
            loop {
                tokio::select! {
                    opened = &mut opening => return opened.ok(),
                    event = self.swarm.select_next_some() => {
                        if matches!(event, SwarmEvent::ConnectionClosed { .. }) {
                            return None;
                        }
                    }
                }
            }
        })
        .await
    }

    /// Drives the swarm in the background to keep its streams alive.
    fn run(self) {
        tokio::spawn(self.swarm.for_each(|_| async {}));
    }
}

async fn write(stream: &mut Stream, bytes: &[u8]) {
    stream.write_all(bytes).await.unwrap();
    stream.flush().await.unwrap();
}

#[tokio::test]
async fn a_non_member_cannot_open_any_stream() {
    let one = lane(1, Transports::TcpOnly).await;
    for protocol in PROTOCOLS
        .into_iter()
        .chain(["/ipfs/id/1.0.0", "/ipfs/ping/1.0.0"])
    {
        let mut outsider = RawPeer::dial(9, &one);
        assert!(outsider.stream(protocol).await.is_none(), "{protocol}");
    }
    assert_eq!(one.connected_peers(), BTreeSet::new());
}

#[tokio::test]
async fn a_lane_of_another_store_gets_no_stream() {
    for transports in [Transports::QuicOnly, Transports::TcpOnly] {
        let one = lane(1, transports).await;
        let two = lane(2, transports).await;
        share_addresses(&two, &one);
        set_members(&two, &[&one]);
        for class in StreamClass::ALL {
            assert_refused(
                &two,
                one.local_peer(),
                class,
                "may not know this lane as a member",
            )
            .await;
        }
        assert_eq!(one.connected_peers(), BTreeSet::new());
        within("shutdown", one.shutdown()).await;
        let arrived = within("what arrived", one.accept()).await;
        assert!(arrived.is_none());
    }
}

#[tokio::test]
async fn join_streams_are_accepted_only_while_joining_is_open() {
    for transports in [Transports::QuicOnly, Transports::TcpOnly] {
        let one = lane(1, transports).await;
        let two = lane(2, transports).await;
        share_addresses(&two, &one);
        let join = StreamClass::Join;
        let assert_closed = async || {
            let closed = within("a refusal", two.open(&one.local_peer(), join)).await;
            assert_matches!(closed.err(), Some(NetworkError::Unreachable { .. }));
        };
        assert_closed().await;

        one.set_joining_allowed(true);
        let (mut near, mut far) = connect(&two, &one, join).await;
        send(&mut far.stream, b"welcome").await;
        assert_receives(&mut near, b"welcome").await;
        assert_eq!(
            one.connected_peers(),
            BTreeSet::new(),
            "a guest is not a member"
        );

        one.set_joining_allowed(false);
        read_until_error(&mut far.stream).await;
        read_until_error(&mut near).await;
        assert_closed().await;
    }
}

#[tokio::test]
async fn a_guest_keeps_its_connection_after_becoming_a_member() {
    let one = lane(1, Transports::QuicOnly).await;
    let two = lane(2, Transports::QuicOnly).await;
    share_addresses(&two, &one);
    one.set_joining_allowed(true);
    let (mut near, mut far) = connect(&two, &one, StreamClass::Join).await;

    set_members(&one, &[&two]);
    one.set_joining_allowed(false);
    send(&mut far.stream, b"welcome").await;
    assert_receives(&mut near, b"welcome").await;
    set_members(&two, &[&one]);
    // Lane 1 has no address for lane 2, so this must reuse the connection that lane 2 made.
    let _ends = connect(&one, &two, StreamClass::Control).await;
}

#[tokio::test]
async fn a_guest_can_send_only_small_frames_on_join_streams() {
    let one = lane(1, Transports::TcpOnly).await;
    one.set_joining_allowed(true);
    let mut outsider = RawPeer::dial(9, &one);
    let mut open = Vec::new();
    for protocol in PROTOCOLS {
        let stream = outsider.stream(protocol).await;
        assert_eq!(
            stream.is_some(),
            protocol == "/lanemesh/join/1",
            "{protocol}"
        );
        open.extend(stream);
    }
    outsider.run();
    let mut incoming = accept(&one).await;
    assert_eq!(incoming.class, StreamClass::Join);

    let bytes = FRAME_BYTES_MAX;
    let header = (bytes as u32).to_be_bytes();
    write(&mut open[0], &header).await;
    let error = read_until_error(&mut incoming.stream).await;
    assert_eq!(error, NetworkError::FrameTooLarge { bytes });
}

#[tokio::test]
async fn the_number_of_guests_is_limited() {
    const GUESTS: u8 = 8;
    let one = lane(1, Transports::TcpOnly).await;
    one.set_joining_allowed(true);
    let mut guests = Vec::new();
    for number in 0..=GUESTS {
        let mut outsider = RawPeer::dial(100 + number, &one);
        let stream = outsider.stream("/lanemesh/join/1").await;
        assert_eq!(stream.is_some(), number < GUESTS, "guest {number}");
        guests.push((outsider, stream));
    }
}

#[tokio::test]
async fn a_malformed_frame_ends_only_its_own_stream() {
    let one = lane(1, Transports::TcpOnly).await;
    one.set_members([key(9).peer_id()].into());
    let mut member = RawPeer::dial(9, &one);
    let mut good = member.stream(PROTOCOLS[1]).await.expect("a member");
    let mut oversize = member.stream(PROTOCOLS[0]).await.expect("a member");
    let mut truncated = member.stream(PROTOCOLS[2]).await.expect("a member");
    member.run();

    let mut ends = [accept(&one).await, accept(&one).await, accept(&one).await];
    ends.sort_by_key(|incoming| incoming.class);
    let [incoming_oversize, incoming_good, incoming_truncated] = &mut ends;

    let bytes = FRAME_BYTES_MAX + 1;
    let header = (bytes as u32).to_be_bytes();
    write(&mut oversize, &header).await;
    let error = read_until_error(&mut incoming_oversize.stream).await;
    assert_eq!(error, NetworkError::FrameTooLarge { bytes });
    let refused = incoming_oversize.stream.sink.send("answer".into()).await;
    assert_matches!(refused, Err(NetworkError::Closed(_)));
    let mut nothing = Vec::new();
    within("its end", oversize.read_to_end(&mut nothing))
        .await
        .expect("an end");
    assert_eq!(nothing, b"", "not even an answer");

    write(&mut truncated, &[0, 0, 0, 9, 1]).await;
    truncated.close().await.expect("a writable stream");
    assert_eq!(
        read_until_error(&mut incoming_truncated.stream).await,
        NetworkError::Closed("it was interrupted in the middle of a frame".to_owned())
    );

    write(&mut good, b"\0\0\0\x05hello").await;
    assert_receives(&mut incoming_good.stream, b"hello").await;
    send(&mut incoming_good.stream, b"fine").await;
    let mut answer = [0; 8];
    within("the answer", good.read_exact(&mut answer))
        .await
        .expect("8 bytes");
    assert_eq!(&answer, b"\0\0\0\x04fine");
}

// Only Linux has the whole loopback range by default.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_member_connects_while_many_addresses_stall_their_handshakes() {
    for transports in [Transports::TcpOnly, Transports::QuicThenTcp] {
        let (one, two) = crate::common::start_two_lanes(transports).await;
        let target = ([127, 0, 0, 1], one.port()).into();
        let mut stalled = Vec::new();
        for host in 10..210 {
            let socket = tokio::net::TcpSocket::new_v4().unwrap();
            socket.bind(([127, 0, 0, host], 0).into()).unwrap();
            stalled.push(socket.connect(target).await.unwrap());
        }

        // The lane refuses the last stranger, so their slots are taken.
        let last = stalled.last().unwrap();
        within("a refusal", last.readable()).await.unwrap();
        connect(&two, &one, StreamClass::Control).await;
    }
}
