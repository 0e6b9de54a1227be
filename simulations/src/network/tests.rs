//! Tests of stream behavior on the simulated network.

use std::assert_matches;
use std::collections::BTreeSet;

use providers::Network;

use super::*;

const DELAY_MS: (u64, u64) = (2, 9);

fn peer(name: &str) -> PeerId {
    PeerId(name.to_owned())
}

fn a_to_b() -> Direction {
    (peer("a"), peer("b"))
}

/// Creates lanes `a` and `b`, which know and admit each other.
fn two_lanes(seed: u64) -> (Arc<Fabric>, SimNet, SimNet) {
    let fabric = Fabric::new(SimRng::new(seed), DELAY_MS);
    let a = fabric.plug_in(peer("a"), peer("a"));
    let b = fabric.plug_in(peer("b"), peer("b"));
    for (net, other) in [(&a, "b"), (&b, "a")] {
        net.set_members([peer("a"), peer("b")].into());
        net.add_address(&peer(other), &format!("/simulated/{other}"));
    }
    (fabric, a, b)
}

async fn stream(a: &SimNet, b: &SimNet) -> (FrameStream, FrameStream) {
    let ours = a.open(&peer("b"), StreamClass::Replication).await.unwrap();
    let theirs = b.accept().await.unwrap();
    assert_eq!(theirs.peer, peer("a"));
    (ours, theirs.stream)
}

async fn send(stream: &mut FrameStream, frame: &[u8]) {
    stream.sink.send(frame.to_vec().into()).await.unwrap();
}

async fn receive(stream: &mut FrameStream) -> Vec<u8> {
    stream.source.recv().await.unwrap().unwrap().into()
}

async fn check_latency(
    (ours, theirs): &mut (FrameStream, FrameStream),
    frame: &[u8],
    expected_ms: std::ops::Range<u128>,
) {
    let sent_at = Instant::now();
    send(ours, frame).await;
    receive(theirs).await;

    let took = sent_at.elapsed().as_millis();
    assert!(expected_ms.contains(&took), "{took}");
}

#[tokio::test(start_paused = true)]
async fn frames_arrive_in_order_after_a_delay() {
    for seed in 0..20 {
        let (_fabric, a, b) = two_lanes(seed);
        let (mut ours, mut theirs) = stream(&a, &b).await;
        let sent_at = Instant::now();
        for n in 0..50_u8 {
            send(&mut ours, &[n]).await;
        }
        for n in 0..50_u8 {
            assert_eq!(receive(&mut theirs).await, [n]);
        }
        let took = sent_at.elapsed().as_millis();
        assert!((2..=9).contains(&took), "{took}");
        drop(ours);
        assert_eq!(theirs.source.recv().await, Ok(None));
    }
}

#[tokio::test(start_paused = true)]
async fn a_cut_drops_frames_in_flight_and_is_noticed_later() {
    for seed in 0..20 {
        let (fabric, a, b) = two_lanes(seed);
        let (mut ours, mut theirs) = stream(&a, &b).await;
        send(&mut ours, b"lost").await;
        fabric.cut(&peer("a"), &peer("b"));
        send(&mut theirs, b"heard").await;
        assert_eq!(receive(&mut ours).await, b"heard");
        let cut_at = Instant::now();
        theirs.source.recv().await.unwrap_err();
        ours.source.recv().await.unwrap_err();
        assert!(cut_at.elapsed() <= Duration::from_millis(DETECTION_DELAY_MS.1));
        sleep(Duration::from_secs(3)).await;
        assert!(a.connected_peers().is_empty());
        let refused = a.open(&peer("b"), StreamClass::Replication).await.err();
        assert_matches!(refused, Some(NetworkError::Unreachable { .. }));
        fabric.heal_all(&[a_to_b()]);
        stream(&a, &b).await;
        assert_eq!(a.connected_peers(), BTreeSet::from([peer("b")]));
    }
}

#[tokio::test(start_paused = true)]
async fn a_dial_succeeds_if_the_cut_heals_in_time() {
    let (fabric, a, b) = two_lanes(1);
    fabric.cut(&peer("b"), &peer("a"));
    let heal = async {
        sleep(Duration::from_secs(1)).await;
        fabric.heal_all(&[(peer("b"), peer("a"))]);
    };
    tokio::join!(heal, stream(&a, &b));
}

#[tokio::test(start_paused = true)]
async fn non_members_can_open_only_join_streams_while_joining_is_enabled() {
    let (fabric, a, b) = two_lanes(1);
    let stranger = fabric.plug_in(peer("s"), peer("s"));
    stranger.set_members([peer("a")].into());
    stranger.add_address(&peer("a"), "/simulated/a");
    let open = async |class| stranger.open(&peer("a"), class).await.is_ok();
    assert!(!open(StreamClass::Replication).await);
    assert!(!open(StreamClass::Join).await);
    a.set_joining_allowed(true);
    assert!(!open(StreamClass::Replication).await);
    assert!(open(StreamClass::Join).await);
    let not_a_member = b.open(&peer("s"), StreamClass::Control).await.err();
    assert_eq!(not_a_member, Some(NetworkError::NotAMember(peer("s"))));
    assert!(stranger.connected_peers().is_empty());
}

#[tokio::test(start_paused = true)]
async fn removing_a_member_closes_its_streams() {
    let (_fabric, a, b) = two_lanes(1);
    let (_ours, mut theirs) = stream(&a, &b).await;
    b.set_members(BTreeSet::new());
    theirs.source.recv().await.unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn an_unplugged_process_is_unreachable_until_it_restarts() {
    for seed in 0..20 {
        let (fabric, a, b) = two_lanes(seed);
        let (mut ours, mut theirs) = stream(&a, &b).await;
        send(&mut ours, b"too late").await;
        fabric.unplug(&peer("a"));
        theirs.source.recv().await.unwrap_err();
        ours.source.recv().await.unwrap_err();
        assert!(a.accept().await.is_none());
        let dead = a.open(&peer("b"), StreamClass::Replication).await.err();
        assert_matches!(dead, Some(NetworkError::Unreachable { .. }));
        let again = fabric.plug_in(peer("a"), peer("a"));
        again.set_members([peer("b")].into());
        stream(&again, &b).await;
    }
}

const GOOD: LinkQuality = LinkQuality {
    delay_ms: Some((1, 1)),
    is_jittery: false,
    bytes_per_s: None,
    lost_permille: 0,
    breaks_permille: 0,
};

#[tokio::test(start_paused = true)]
async fn bulk_traffic_delays_heartbeats_on_a_throttled_link() {
    let (fabric, a, b) = two_lanes(1);
    let (mut bulk, _bulk_end) = stream(&a, &b).await;
    let mut beat = stream(&a, &b).await;
    let slow = LinkQuality {
        bytes_per_s: Some(100_000),
        ..GOOD
    };
    fabric.degrade(&a_to_b(), 1, slow);
    send(&mut bulk, &[0; 50_000]).await;
    check_latency(&mut beat, b"beat", 500..510).await;
    fabric.remove_degradation(&a_to_b(), 1);
    check_latency(&mut beat, b"beat", 0..10).await;
}

#[tokio::test(start_paused = true)]
async fn a_lossy_link_delays_streams_independently_and_preserves_order() {
    let lossy = LinkQuality {
        lost_permille: 200,
        ..GOOD
    };
    let mut overtaken = 0;
    for seed in 0..20 {
        let (fabric, a, b) = two_lanes(seed);
        let (mut one, mut one_end) = stream(&a, &b).await;
        let (mut other, mut other_end) = stream(&a, &b).await;
        fabric.degrade(&a_to_b(), 1, lossy);
        for n in 0..10_u8 {
            send(&mut one, &[n]).await;
        }
        send(&mut other, b"other").await;
        receive(&mut other_end).await;
        let other_at = Instant::now();
        for n in 0..10_u8 {
            assert_eq!(receive(&mut one_end).await, [n]);
        }
        overtaken += usize::from(Instant::now() > other_at);
    }
    assert!(overtaken > 5, "{overtaken}");
}

#[test]
fn a_jittery_link_has_a_long_latency_tail() {
    let mut rng = SimRng::new(7);
    let range = (1, 2_000);
    let mut all: Vec<u128> = (0..10_000)
        .map(|_| jittery_millis(&mut rng, range).as_millis())
        .collect();
    all.sort_unstable();
    let [middle, slow, slowest] = [5_000, 9_900, 9_999].map(|rank| all[rank]);
    assert!(middle < 40, "{middle}");
    assert!(slow > 3 * middle, "{middle} {slow}");
    assert!(
        slowest > 20 * middle && slowest <= 2_000,
        "{middle} {slowest}"
    );
    assert!(all[0] >= 1, "{}", all[0]);
}

#[tokio::test(start_paused = true)]
async fn a_stream_that_breaks_is_broken_for_both_sides() {
    let (fabric, a, b) = two_lanes(1);
    let (mut ours, mut theirs) = stream(&a, &b).await;
    let breaks = LinkQuality {
        breaks_permille: 1_000,
        ..GOOD
    };
    fabric.degrade(&a_to_b(), 1, breaks);
    ours.sink.send("gone".into()).await.unwrap_err();
    theirs.source.recv().await.unwrap_err();
    fabric.remove_degradation(&a_to_b(), 1);
    stream(&a, &b).await;
}

#[tokio::test(start_paused = true)]
async fn degradations_of_one_direction_combine() {
    let (fabric, a, b) = two_lanes(1);
    let mut beat = stream(&a, &b).await;
    let slow = LinkQuality {
        delay_ms: Some((100, 100)),
        ..LinkQuality::default()
    };
    let narrow = LinkQuality {
        bytes_per_s: Some(1_000),
        ..LinkQuality::default()
    };
    let mut check = async |expected| check_latency(&mut beat, &[0; 50], expected).await;
    fabric.degrade(&a_to_b(), 1, slow);
    check(100..102).await;
    fabric.degrade(&a_to_b(), 2, narrow);
    check(150..152).await;
    fabric.remove_degradation(&a_to_b(), 1);
    check(50..60).await;
    fabric.remove_degradation(&a_to_b(), 2);
    check(0..10).await;
}
