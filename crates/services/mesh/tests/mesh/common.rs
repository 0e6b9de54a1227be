//! Helpers for the mesh tests: lanes with fixed keys on loopback, and waits with timeouts.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mesh::{LaneKey, ListenOn, Mesh, MeshConfig, MeshError, Transports};
use providers::{FrameStream, Incoming, Network, PeerId, StreamClass};

/// The timeout for every wait, so that a failing test terminates. It is far longer than any step takes.
const WAIT_MAX: Duration = Duration::from_secs(30);

pub async fn within<T>(description: &str, work: impl Future<Output = T>) -> T {
    tokio::time::timeout(WAIT_MAX, work)
        .await
        .unwrap_or_else(|_| panic!("waited too long for: {description}"))
}

pub fn key(number: u8) -> LaneKey {
    LaneKey::from_bytes(&[number; 32]).unwrap()
}

pub async fn lane(number: u8, transports: Transports) -> Arc<Mesh> {
    start_lane_on_port(number, 0, transports)
        .await
        .expect("failed to listen on loopback")
}

pub async fn start_lane_on_port(
    number: u8,
    port: u16,
    transports: Transports,
) -> Result<Arc<Mesh>, MeshError> {
    let config = MeshConfig {
        listen: ListenOn::loopback(port),
        transports,
    };
    within("listening", Mesh::start(key(number), config)).await
}

/// Starts a lane on a port that will stay free while the lane restarts. The port is below the ephemeral range
/// and differs per process.
pub async fn start_restartable_lane(number: u8, transports: Transports) -> Arc<Mesh> {
    const FIRST: u32 = 20_000;
    const COUNT: u32 = 10_000;
    for attempt in 0..100 {
        let port = FIRST + (std::process::id() * 7 + attempt) % COUNT;
        match start_lane_on_port(number, port as u16, transports).await {
            Err(MeshError::PortInUse { .. }) => {}
            started => return started.expect("failed to listen on loopback"),
        }
    }
    panic!("no port is free");
}

/// Gives `lane` the addresses of `other`.
pub fn share_addresses(lane: &Mesh, other: &Mesh) {
    for address in other.local_addresses() {
        lane.add_address(&other.local_peer(), &address);
    }
}

pub fn set_members(lane: &Mesh, members: &[&Mesh]) {
    lane.set_members(members.iter().map(|it| it.local_peer()).collect());
}

/// Starts two lanes of one store that know each other's addresses.
pub async fn start_two_lanes(transports: Transports) -> (Arc<Mesh>, Arc<Mesh>) {
    let one = lane(1, transports).await;
    let two = lane(2, transports).await;
    introduce(&one, &two);
    (one, two)
}

pub fn introduce(one: &Mesh, two: &Mesh) {
    for (lane, other) in [(one, two), (two, one)] {
        share_addresses(lane, other);
        set_members(lane, &[one, two]);
    }
}

pub async fn open(lane: &Mesh, other: &Mesh, class: StreamClass) -> FrameStream {
    let opened = within("a stream", lane.open(&other.local_peer(), class)).await;
    opened.expect("a member that listens")
}

pub async fn accept(lane: &Mesh) -> Incoming {
    within("an incoming stream", lane.accept())
        .await
        .expect("the mesh runs")
}

pub async fn send(stream: &mut FrameStream, frame: &[u8]) {
    let sent = stream.sink.send(Bytes::copy_from_slice(frame));
    within("sending", sent).await.expect("the stream is open");
}

pub async fn receive(stream: &mut FrameStream) -> Option<Bytes> {
    within("a frame", stream.source.recv())
        .await
        .expect("the stream is open")
}

pub async fn assert_receives(stream: &mut FrameStream, expected: &[u8]) {
    assert_eq!(receive(stream).await.as_deref(), Some(expected));
}

/// Opens a stream and checks that a frame arrives on it, from the right peer. Returns both ends.
pub async fn connect(from: &Mesh, to: &Mesh, class: StreamClass) -> (FrameStream, Incoming) {
    let mut near = open(from, to, class).await;
    send(&mut near, b"hello").await;

    let mut far = accept(to).await;
    assert_eq!((far.class, &far.peer), (class, &from.local_peer()));
    assert_receives(&mut far.stream, b"hello").await;
    (near, far)
}

/// Checks that opening a stream fails with an error that contains `expected`.
pub async fn assert_refused(from: &Mesh, to: PeerId, class: StreamClass, expected: &str) {
    let opened = within("a refusal", from.open(&to, class)).await;
    let error = opened.err().expect("refused").to_string();
    assert!(error.contains(expected), "{error}");
}

/// Reads until the stream fails and returns the error, skipping any frames.
pub async fn read_until_error(stream: &mut FrameStream) -> providers::NetworkError {
    within("the end of the stream", async {
        loop {
            match stream.source.recv().await {
                Ok(Some(_)) => {}
                Ok(None) => panic!("the stream ended cleanly"),
                Err(error) => return error,
            }
        }
    })
    .await
}

/// Polls until `condition` holds.
pub async fn wait_until(description: &str, condition: impl Fn() -> bool) {
    within(description, async {
        while !condition() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    })
    .await;
}
