//! Tests wireless networks, which drop and delay packets.
//!
//! Every packet that a host sends is passed to a thread in this process (via NFQUEUE), which drops it or
//! releases it after the delay.

use std::collections::VecDeque;
use std::io::ErrorKind;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use api::CommandRequest;
use fastrand::Rng;
use futures::future::join_all;
use lane_http::ClientError;
use ledger::Epoch;
use nfq::{Message, Queue, Verdict};

use super::lan::Host;
use super::robots::Robots;
use super::store::LanStore;
use crate::common::*;

const OVERLOADED: Quality = Quality {
    loss_percent: 20,
    delay: Duration::from_millis(30),
    has_spikes: false,
};
const ORDINARY: Quality = Quality {
    loss_percent: 2,
    delay: Duration::from_millis(2),
    has_spikes: true,
};
const SLOW: Quality = Quality {
    loss_percent: 2,
    delay: Duration::from_millis(120),
    has_spikes: false,
};
/// How often the thread polls for packets. This must be much shorter than the packet delay.
const PACKET_POLL_INTERVAL: Duration = Duration::from_millis(1);
const QUEUE_NUMBER: u16 = 7;
/// The pause between the commands of a fast human cashier.
const HUMAN_PAUSE_MS: u64 = 400;
const SALE_COUNT: usize = 10;
/// How many gift cards each lane tries. Set `LANEMESH_WIFI_CARDS` for a longer measurement.
const CARDS_PER_LANE: usize = 15;

/// What a link does to the packets that a host sends.
#[derive(Clone, Copy)]
struct Quality {
    loss_percent: u64,
    delay: Duration,
    /// Whether packets take 200 to 400 ms longer for a second or two, about every ten seconds.
    has_spikes: bool,
}

/// A period in which packets take longer.
struct Spike {
    period: Range<Instant>,
    delay: Duration,
}

impl Spike {
    fn after(now: Instant, rng: &mut Rng) -> Spike {
        let start = now + Duration::from_millis(rng.u64(4_000..13_000));
        Spike {
            period: start..start + Duration::from_millis(rng.u64(1_000..2_000)),
            delay: Duration::from_millis(rng.u64(200..400)),
        }
    }
}

/// Drops and delays a host's outgoing packets for as long as this value lives.
struct LossyLink<'a> {
    host: &'a Host,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl LossyLink<'_> {
    fn new(host: &Host, quality: Quality, rng: Rng) -> LossyLink<'_> {
        let stop = Arc::<AtomicBool>::default();
        let stopping = stop.clone();
        let (opened, open) = mpsc::channel();
        let thread = host.spawn_thread(move || {
            let mut queue = Queue::open().expect("root may open a queue");
            queue.bind(QUEUE_NUMBER).expect("the kernel has queues");
            queue.set_nonblocking(true);
            opened.send(()).expect("the test is waiting for the queue");
            drop_or_delay(&mut queue, quality, rng, &stopping);
        });
        open.recv().expect("the queue opens");
        host.exec(&format!(
            "iptables -A OUTPUT -o eth0 -j NFQUEUE --queue-num {QUEUE_NUMBER} --queue-bypass"
        ));
        LossyLink {
            host,
            stop,
            thread: Some(thread),
        }
    }
}

impl Drop for LossyLink<'_> {
    fn drop(&mut self) {
        self.host.exec("iptables -F OUTPUT");
        self.stop.store(true, Ordering::Relaxed);
        let ended = self.thread.take().map(JoinHandle::join);
        if !std::thread::panicking() {
            assert!(
                matches!(ended, Some(Ok(()))),
                "the lossy link's thread failed"
            );
        }
    }
}

/// Drops or delays packets until `stop` is set, then releases all packets still held.
fn drop_or_delay(queue: &mut Queue, quality: Quality, mut rng: Rng, stop: &AtomicBool) {
    let mut held = VecDeque::new();
    let pass = |queue: &mut Queue, mut packet: Message, verdict: Verdict| {
        packet.set_verdict(verdict);
        queue.verdict(packet).expect("the kernel takes a verdict");
    };
    let mut spike = Spike::after(Instant::now(), &mut rng);

    while !stop.load(Ordering::Relaxed) {
        let now = Instant::now();
        if now >= spike.period.end {
            spike = Spike::after(now, &mut rng);
        }
        let mut delay = quality.delay;
        if quality.has_spikes && spike.period.contains(&now) {
            delay += spike.delay;
        }

        match queue.recv() {
            Ok(packet) if rng.u64(..100) < quality.loss_percent => {
                pass(queue, packet, Verdict::Drop)
            }
            Ok(packet) => held.push_back((now + delay, packet)),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                std::thread::sleep(PACKET_POLL_INTERVAL);
            }
            Err(error) => panic!("the queue cannot be read: {error}"),
        }

        while let Some((_, packet)) = held.pop_front_if(|(due, _)| *due <= now) {
            pass(queue, packet, Verdict::Accept);
        }
    }
    for (_, packet) in held {
        pass(queue, packet, Verdict::Accept);
    }
}

fn degrade(store: &LanStore, quality: Quality) -> Vec<LossyLink<'_>> {
    let mut rng = seeded_rng();
    let link = |host| LossyLink::new(host, quality, rng.fork());
    store.hosts.iter().map(link).collect()
}

/// Pays with a gift card at a person's pace, and returns the refusals at the first try.
async fn pay_with_cards(lane: &Lane, card: &str, count: usize) -> Vec<ClientError> {
    let tender = format!("with gift-card {card} 0.01");
    let mut refusals = Vec::new();

    for _ in 0..count {
        lane.scan("kettle").await;
        tokio::time::sleep(Duration::from_millis(2 * HUMAN_PAUSE_MS)).await;
        let request = CommandRequest {
            id: None,
            command: command(&tender),
        };
        refusals.extend(
            lane.launcher
                .call(lane.client.execute(&request))
                .await
                .err(),
        );
        lane.pay_cash().await;
    }
    refusals
}

async fn check_gift_cards_on(quality: Quality) {
    let Some(store) = LanStore::start_with_kettles().await else {
        return;
    };
    let cards = ["GC-1", "GC-2", "GC-3"];
    for card in cards {
        let sale = format!("sell 20160 no {card} / cash");
        store.lanes[0].complete_sale(&sale).await;
    }
    store.wait_settled().await;
    let epoch = async || Epoch::of(store.lanes[0].status().await.applied_index);
    let before = epoch().await;

    let count = std::env::var("LANEMESH_WIFI_CARDS")
        .map_or(CARDS_PER_LANE, |count| count.parse().expect("a number"));
    let links = degrade(&store, quality);
    let lanes = store.lanes.iter().zip(cards);
    let refusals = join_all(lanes.map(|(lane, card)| pay_with_cards(lane, card, count))).await;
    drop(links);

    let refusals = Vec::from_iter(refusals.into_iter().flatten());
    let tried = cards.len() * count;
    println!("{} of {tried} were refused: {refusals:?}", refusals.len());
    // The target is 1%. The other tests may stall this machine, which costs each lane a card.
    assert!(refusals.len() <= cards.len().max(tried / 100));
    store.assert_consistent().await;
    assert_eq!(epoch().await, before);
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn gift_cards_pay_on_ordinary_wifi() {
    check_gift_cards_on(ORDINARY).await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn gift_cards_pay_on_slow_wifi() {
    check_gift_cards_on(SLOW).await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn packet_loss_and_delay_slow_the_store_but_do_not_stop_it() {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    // The catalog would take minutes to cross a lossy link, and the sales would queue behind it.
    store.assert_counted(Vec::new()).await;
    let robots = Robots::start_with_pause(&store, HUMAN_PAUSE_MS);
    let links = degrade(&store, OVERLOADED);
    robots.wait_for_sales_at(&[0, 1, 2], SALE_COUNT).await;
    // The sales made so far must be committed while the link is still lossy. It does not matter which
    // lane is the leader. Random loss makes the duration unpredictable, so only a stall fails the test.
    // The robots can sell faster than such a link can carry, so the backlog would grow for as long as they work.
    let receipts = robots.finish().await;
    let mut committed = 0;
    while committed < receipts.len() as u64 {
        let count = async || store.receipt_count().await;
        committed = wait_for("another sale is committed", count, |now| *now > committed).await;
    }
    drop(links);
    store.assert_counted(receipts).await;
}
