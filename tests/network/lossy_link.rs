//! Tests a network that drops one packet in five and delays the rest by 30 ms, like an overloaded wireless
//! link.
//!
//! Every packet that a host sends is passed to a thread in this process (via NFQUEUE), which drops it or
//! releases it after the delay.

use std::collections::VecDeque;
use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use fastrand::Rng;
use nfq::{Message, Queue, Verdict};

use super::lan::Host;
use super::robots::Robots;
use super::store::LanStore;
use crate::common::*;

const LOSS_PERCENT: u64 = 20;
const DELAY: Duration = Duration::from_millis(30);
/// How often the thread polls for packets. This must be much shorter than the packet delay.
const PACKET_POLL_INTERVAL: Duration = Duration::from_millis(1);
const QUEUE_NUMBER: u16 = 7;
/// The pause between the commands of a fast human cashier.
const HUMAN_PAUSE_MS: u64 = 400;
const SALE_COUNT: usize = 10;

/// Drops and delays a host's outgoing packets for as long as this value lives.
struct LossyLink<'a> {
    host: &'a Host,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl LossyLink<'_> {
    fn new(host: &Host, rng: Rng) -> LossyLink<'_> {
        let stop = Arc::<AtomicBool>::default();
        let stopping = stop.clone();
        let (opened, open) = mpsc::channel();
        let thread = host.spawn_thread(move || {
            let mut queue = Queue::open().expect("root may open a queue");
            queue.bind(QUEUE_NUMBER).expect("the kernel has queues");
            queue.set_nonblocking(true);
            opened.send(()).expect("the test is waiting for the queue");
            drop_or_delay(&mut queue, rng, &stopping);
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
fn drop_or_delay(queue: &mut Queue, mut rng: Rng, stop: &AtomicBool) {
    let mut held = VecDeque::new();
    let pass = |queue: &mut Queue, mut packet: Message, verdict: Verdict| {
        packet.set_verdict(verdict);
        queue.verdict(packet).expect("the kernel takes a verdict");
    };
    while !stop.load(Ordering::Relaxed) {
        match queue.recv() {
            Ok(packet) if rng.u64(..100) < LOSS_PERCENT => pass(queue, packet, Verdict::Drop),
            Ok(packet) => held.push_back((Instant::now() + DELAY, packet)),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                std::thread::sleep(PACKET_POLL_INTERVAL);
            }
            Err(error) => panic!("the queue cannot be read: {error}"),
        }
        let now = Instant::now();
        while let Some((_, packet)) = held.pop_front_if(|(due, _)| *due <= now) {
            pass(queue, packet, Verdict::Accept);
        }
    }
    for (_, packet) in held {
        pass(queue, packet, Verdict::Accept);
    }
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn packet_loss_and_delay_slow_the_store_but_do_not_stop_it() {
    let mut rng = seeded_rng();
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    // The catalog would take minutes to cross a lossy link, and the sales would queue behind it.
    store.assert_counted(Vec::new()).await;
    let robots = Robots::start_with_pause(&store, HUMAN_PAUSE_MS);
    let links: Vec<LossyLink> = store
        .hosts
        .iter()
        .map(|host| LossyLink::new(host, rng.fork()))
        .collect();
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
