//! Tests for networking between lanes in the same store: streams, dialing, disconnecting and reconnecting.

use std::collections::BTreeSet;
use std::net::UdpSocket;
use std::sync::Arc;
use std::time::Duration;

use crate::common::{
    accept, assert_receives, assert_refused, connect, introduce, key, lane, open, read_until_error,
    receive, send, set_members, share_addresses, start_lane_on_port, start_restartable_lane,
    start_two_lanes, wait_until, within,
};
use bytes::Bytes;
use mesh::{ListenOn, Mesh, MeshConfig, Transports};
use providers::{FRAME_BYTES_MAX, Network, NetworkError, PeerId, StreamClass};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Starts two lanes that accept each other as members, but do not know each other's addresses.
async fn start_without_addresses(first: Transports, second: Transports) -> (Arc<Mesh>, Arc<Mesh>) {
    let one = lane(1, first).await;
    let two = lane(2, second).await;
    set_members(&one, &[&two]);
    set_members(&two, &[&one]);
    (one, two)
}

/// Tells `lane` that `other` is at the returned socket, which receives packets but never responds.
fn add_mute_address(lane: &Mesh, other: &Mesh) -> UdpSocket {
    let socket = UdpSocket::bind("127.0.0.1:0").expect("a free port");
    let port = socket.local_addr().expect("bound").port();
    let address = format!("/ip4/127.0.0.1/udp/{port}/quic-v1");
    lane.add_address(&other.local_peer(), &address);
    socket
}

async fn check_every_class_both_ways(transports: Transports) {
    let (one, two) = start_two_lanes(transports).await;
    for class in StreamClass::ALL {
        for (from, to) in [(&one, &two), (&two, &one)] {
            let (mut near, mut far) = connect(from, to, class).await;

            for frame in [
                vec![],
                vec![1; 200],
                vec![2; 100_000],
                vec![3; class.frame_bytes_max()],
            ] {
                let frame = Bytes::from(frame);
                let (sent, received) = within("a frame across", async {
                    tokio::join!(far.stream.sink.send(frame.clone()), near.source.recv())
                })
                .await;
                assert_eq!((sent, received), (Ok(()), Ok(Some(frame))));
            }
            drop(near);
            assert_eq!(receive(&mut far.stream).await, None, "closed cleanly");
        }
    }
    assert_eq!(one.connected_peers(), BTreeSet::from([two.local_peer()]));
    assert_eq!(two.connected_peers(), BTreeSet::from([one.local_peer()]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_class_carries_frames_both_ways() {
    check_every_class_both_ways(Transports::QuicOnly).await;
    check_every_class_both_ways(Transports::TcpOnly).await;
}

#[tokio::test]
async fn a_lane_without_quic_and_one_with_both_meet_over_tcp() {
    let both = lane(1, Transports::QuicThenTcp).await;
    let tcp = lane(2, Transports::TcpOnly).await;
    assert_eq!(both.local_addresses().len(), 2);
    assert_eq!(
        tcp.local_addresses(),
        [format!("/ip4/127.0.0.1/tcp/{}", tcp.port())]
    );
    introduce(&both, &tcp);
    for (from, to) in [(&both, &tcp), (&tcp, &both)] {
        let _ends = connect(from, to, StreamClass::Control).await;
    }
}

#[tokio::test]
async fn tcp_is_used_where_quic_does_not_answer() {
    let (one, two) = start_without_addresses(Transports::QuicThenTcp, Transports::TcpOnly).await;
    let _socket = add_mute_address(&one, &two);
    share_addresses(&one, &two);
    let _ends = connect(&one, &two, StreamClass::Control).await;
}

#[tokio::test]
async fn an_unresponsive_address_does_not_block_later_dials() {
    let (one, two) = start_without_addresses(Transports::QuicOnly, Transports::QuicOnly).await;
    let _socket = add_mute_address(&one, &two);
    assert_refused(
        &one,
        two.local_peer(),
        StreamClass::Control,
        "no answer within",
    )
    .await;
    share_addresses(&one, &two);
    let _ends = connect(&one, &two, StreamClass::Control).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn simultaneous_dials_break_no_streams() {
    const STREAMS: usize = 8;
    let (one, two) = start_two_lanes(Transports::QuicThenTcp).await;
    let exchange = async |from: &Mesh, to: &Mesh| {
        let mut streams = Vec::new();
        for _ in 0..STREAMS {
            streams.push(open(from, to, StreamClass::Control).await);
        }
        for stream in &mut streams {
            send(stream, b"hello").await;
        }
        for stream in &mut streams {
            assert_receives(stream, b"hello").await;
        }
    };
    let echo = async |lane: &Mesh| {
        let mut streams = Vec::new();
        for _ in 0..STREAMS {
            let mut incoming = accept(lane).await;
            let frame = receive(&mut incoming.stream).await.expect("a frame");
            send(&mut incoming.stream, &frame).await;
            streams.push(incoming.stream);
        }
        // Keep the streams open until the other side has read its response and closed them.
        for stream in &mut streams {
            assert_eq!(receive(stream).await, None);
        }
    };
    within("all streams", async {
        tokio::join!(
            exchange(&one, &two),
            exchange(&two, &one),
            echo(&one),
            echo(&two),
        )
    })
    .await;
}

#[tokio::test]
async fn a_non_member_is_not_dialed() {
    let (one, two) = start_two_lanes(Transports::TcpOnly).await;
    set_members(&one, &[]);
    let not_a_member = format!("{} is not a member of this store", two.local_peer());
    assert_refused(&one, two.local_peer(), StreamClass::Control, &not_a_member).await;
    assert_refused(
        &one,
        PeerId("lane 2".to_owned()),
        StreamClass::Join,
        "not the id of a lane",
    )
    .await;
    assert_refused(
        &one,
        key(3).peer_id(),
        StreamClass::Join,
        "no address is known",
    )
    .await;
    let gone = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = gone.local_addr().expect("bound").port();
    drop(gone);
    one.add_address(&key(4).peer_id(), &format!("/ip4/127.0.0.1/tcp/{port}"));
    assert_refused(&one, key(4).peer_id(), StreamClass::Join, "refused").await;
    // A different lane listens at the address given for lane 5.
    for address in two.local_addresses() {
        one.add_address(&key(5).peer_id(), &address);
    }
    assert_refused(&one, key(5).peer_id(), StreamClass::Join, "is another lane").await;
}

#[tokio::test]
async fn removing_a_member_ends_its_streams_at_once() {
    for transports in [Transports::QuicOnly, Transports::TcpOnly] {
        let (one, two) = start_two_lanes(transports).await;
        let (mut near, mut far) = connect(&one, &two, StreamClass::Control).await;

        set_members(&one, &[]);
        let expected =
            NetworkError::Closed("its peer is no longer allowed to talk to this lane".to_owned());
        assert_eq!(read_until_error(&mut near).await, expected);
        read_until_error(&mut far.stream).await;
        let refused = within("a send", near.sink.send(Bytes::from_static(b"more"))).await;
        assert_eq!(refused, Err(expected));
        wait_until("nobody is connected", || {
            one.connected_peers().is_empty() && two.connected_peers().is_empty()
        })
        .await;
        assert_refused(
            &two,
            one.local_peer(),
            StreamClass::Control,
            "may not know this lane as a member",
        )
        .await;
    }
}

#[tokio::test]
async fn a_lane_that_was_restarted_is_found_again() {
    for transports in [Transports::QuicOnly, Transports::TcpOnly] {
        let one = lane(1, transports).await;
        let two = start_restartable_lane(2, transports).await;
        introduce(&one, &two);
        let mut near = open(&one, &two, StreamClass::Control).await;
        send(&mut near, b"hello").await;
        // Keep the far end open. Dropping it would send an end marker that races with the shutdown.
        let mut far = accept(&two).await;

        let port = two.port();
        within("shutdown", two.shutdown()).await;
        assert!(within("the end", two.accept()).await.is_none());
        let expected = NetworkError::Closed("this lane is shutting down".to_owned());
        assert_eq!(read_until_error(&mut far.stream).await, expected);
        drop(far);
        read_until_error(&mut near).await;
        wait_until("it is gone", || one.connected_peers().is_empty()).await;

        let two = start_lane_on_port(2, port, transports).await.unwrap();
        set_members(&two, &[&one]);
        let _ends = connect(&one, &two, StreamClass::Control).await;
        assert_eq!(one.connected_peers(), BTreeSet::from([two.local_peer()]));
    }
}

/// Forwards TCP connections to `to` until `silent` is set, then keeps them open without forwarding.
async fn proxy(to: u16, silent: watch::Receiver<bool>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let port = listener.local_addr().expect("bound").port();
    tokio::spawn(async move {
        while let Ok((mut near, _)) = listener.accept().await {
            let mut silent = silent.clone();
            tokio::spawn(async move {
                let Ok(mut far) = TcpStream::connect(("127.0.0.1", to)).await else {
                    return;
                };
                tokio::select! {
                    _ = copy_bidirectional(&mut near, &mut far) => {}
                    _ = wait_for_silence(&mut silent) => std::future::pending().await,
                }
            });
        }
    });
    port
}

async fn wait_for_silence(silent: &mut watch::Receiver<bool>) {
    if silent.wait_for(|silent| *silent).await.is_err() {
        // The test is over.
        std::future::pending().await
    }
}

#[tokio::test]
async fn a_silent_peer_is_considered_dead() {
    let (one, two) = start_without_addresses(Transports::TcpOnly, Transports::TcpOnly).await;
    let (silence, silent) = watch::channel(false);
    let port = proxy(two.port(), silent).await;
    one.add_address(&two.local_peer(), &format!("/ip4/127.0.0.1/tcp/{port}"));
    let (mut near, mut far) = connect(&one, &two, StreamClass::Control).await;

    silence.send_replace(true);
    let expected = NetworkError::Closed("its peer does not answer".to_owned());
    assert_eq!(read_until_error(&mut near).await, expected);
    assert_eq!(read_until_error(&mut far.stream).await, expected);
    assert_eq!(one.connected_peers(), BTreeSet::new());
}

#[tokio::test]
async fn a_canceled_send_does_not_corrupt_frames() {
    for transports in [Transports::QuicOnly, Transports::TcpOnly] {
        let (one, two) = start_two_lanes(transports).await;
        let mut near = open(&one, &two, StreamClass::Replication).await;
        send(&mut near, b"first").await;
        let mut far = accept(&two).await;
        // The frame is larger than any flow control window and nobody is reading, so the send stalls partway.
        let large = Bytes::from(vec![7; FRAME_BYTES_MAX]);
        for _ in 0..4 {
            let stuck =
                tokio::time::timeout(Duration::from_millis(1), near.sink.send(large.clone()));
            // The test does not depend on how much of the frame was sent.
            let _ = stuck.await;
        }
        let read = async {
            let mut frames = Vec::new();
            while let Some(frame) = receive(&mut far.stream).await {
                frames.push(frame);
            }
            frames
        };
        let finish = async {
            send(&mut near, b"last").await;
            drop(near);
        };
        let (frames, ()) = within("the rest", async { tokio::join!(read, finish) }).await;
        let (last, before) = frames.split_last().expect("frames");
        assert_eq!((&frames[0][..], &last[..]), (&b"first"[..], &b"last"[..]));
        assert!(before[1..].iter().all(|frame| *frame == large));
    }
}

#[tokio::test]
async fn the_port_in_use_error_includes_a_hint() {
    let one = lane(1, Transports::QuicThenTcp).await;
    let error = start_lane_on_port(2, one.port(), Transports::QuicThenTcp)
        .await
        .err()
        .expect("in use");
    assert_eq!(
        error.to_string(),
        format!(
            "port {} is in use by another process: choose another with --port, or stop the \
             process that has it",
            one.port()
        )
    );
}

#[tokio::test]
async fn a_wildcard_listener_advertises_concrete_addresses() {
    let config = MeshConfig::new(ListenOn {
        ips: vec![[0, 0, 0, 0].into()],
        port: 0,
    });
    let started = within("listening", Mesh::start(key(1), config)).await;
    let one = started.expect("a free port");
    let addresses = one.local_addresses();
    assert!(!addresses.is_empty());
    for address in &addresses {
        assert!(!address.contains("0.0.0.0"), "{address}");
        assert!(address.contains(&one.port().to_string()), "{address}");
    }
    let of = |carrier: &str| {
        addresses
            .iter()
            .filter(|address| address.contains(carrier))
            .count()
    };
    assert_eq!(of("/quic-v1"), of("/tcp/"));
    assert_eq!(of("/quic-v1") + of("/tcp/"), addresses.len());
}
