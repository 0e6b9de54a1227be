//! The simulated network: framed streams between lanes, with delays, partitions and crashes.
//!
//! It honors the contract of `providers::Network` and exercises every failure that the contract allows. The
//! frames in a stream arrive whole and in order. Cutting a link drops all frames in flight and all later
//! ones. Each side of a stream notices the cut after its own delay, as with a real transport. Both sides also
//! notice a one-way cut, but until they do, the other direction still delivers frames.
//!
//! Each direction between two lanes can have its own [`LinkQuality`]. Lost packets are retransmitted, which
//! delays the affected frame and all later frames on the same stream. Other streams are not delayed, so
//! streams can overtake each other. A throttled link sends one frame at a time across all streams, so bulk
//! transfers compete with heartbeats.

mod endpoint;
mod stream;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use providers::{FrameStream, Incoming, NetworkError, PeerId, StreamClass};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

pub use endpoint::{SimEndpoint, SimNet};

use crate::random::SimRng;
use crate::scenario::WifiSpec;
use stream::Stream;

/// How long a side takes to notice that a stream is cut, in milliseconds.
const DETECTION_DELAY_MS: (u64, u64) = (50, 3_000);
const DIAL_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay before a dial is refused when the target process has exited, in milliseconds.
const REFUSED_AFTER_MS: (u64, u64) = (1, 400);

/// The retransmission delay in milliseconds. It doubles with each further loss.
const RETRANSMIT_MS: u64 = 200;
/// The maximum number of times in a row that one frame can be lost.
const LOSSES_MAX: u32 = 5;

/// The maximum number of times that the range of a jittery delay is doubled.
const DOUBLINGS_MAX: u32 = 6;
/// The time between two stalls of a lane on Wi-Fi, and their length, in milliseconds.
const SPIKE_GAP_MS: (u64, u64) = (5_000, 12_000);
const SPIKE_LENGTH_MS: (u64, u64) = (1_000, 2_000);

/// Describes how a link between two lanes is degraded in one direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkQuality {
    /// The minimum and maximum latency in milliseconds, or `None` for the network's default.
    pub delay_ms: Option<(u64, u64)>,
    /// Whether latency has a long tail, with most frames near the minimum, instead of being uniformly
    /// distributed.
    pub is_jittery: bool,
    /// The bandwidth shared by all streams, or `None` for unlimited.
    pub bytes_per_s: Option<u64>,
    /// The fraction of frames that must be retransmitted, per thousand.
    pub lost_permille: u64,
    /// The fraction of frames that break their stream, per thousand.
    pub breaks_permille: u64,
}

impl LinkQuality {
    /// Combines two degradations, taking the worse value for each property.
    fn combine(self, other: LinkQuality) -> LinkQuality {
        LinkQuality {
            delay_ms: match (self.delay_ms, other.delay_ms) {
                (Some(one), Some(other)) => Some((one.0.max(other.0), one.1.max(other.1))),
                (one, other) => one.or(other),
            },
            is_jittery: self.is_jittery || other.is_jittery,
            bytes_per_s: self.bytes_per_s.into_iter().chain(other.bytes_per_s).min(),
            lost_permille: self.lost_permille.max(other.lost_permille),
            breaks_permille: self.breaks_permille.max(other.breaks_permille),
        }
    }
}

/// A directed link between two locations.
type Direction = (PeerId, PeerId);

/// The store's whole network.
pub struct Fabric {
    inner: Mutex<Inner>,
    /// Notified of every change that could let a pending dial succeed.
    changes: watch::Sender<()>,
}

#[derive(Default)]
struct Inner {
    rng: SimRng,
    delay_ms: (u64, u64),
    ends: BTreeMap<PeerId, Arc<SimEndpoint>>,
    /// The directions that are currently cut.
    cuts: BTreeMap<Direction, Cut>,
    /// See [`Fabric::set_noticed_at`].
    notices: BTreeMap<Direction, Instant>,
    streams: Vec<Weak<Stream>>,
    /// The degradations that apply to each direction, keyed by the fault that caused them.
    qualities: BTreeMap<Direction, BTreeMap<usize, LinkQuality>>,
    /// When each direction was last healed.
    healed_at: BTreeMap<Direction, Instant>,
    /// When a degradation was last removed.
    restored_at: Option<Instant>,
    /// The time until which each throttled direction is busy sending.
    busy_until: BTreeMap<Direction, Instant>,
    wifi: Option<WifiSpec>,
    /// The current or next stall of each location on Wi-Fi, and the latency that it adds.
    spikes: BTreeMap<PeerId, (std::ops::Range<Instant>, Duration)>,
}

struct Cut {
    faults: u32,
    since: Instant,
    noticed_at: Instant,
}

/// A direction that is cut, or was cut recently.
pub struct RecentCut {
    pub from: PeerId,
    pub to: PeerId,
    pub is_active: bool,
    /// Whether the cut is so new that the lanes may still consider their streams to be open.
    pub may_be_unnoticed: bool,
}

/// The outcome of a dial.
enum DialOutcome {
    /// Both ends of a new stream.
    Stream {
        ours: FrameStream,
        theirs: Incoming,
        to: Arc<SimEndpoint>,
    },
    NoResponse,
    Refused(&'static str),
}

/// Returns a delay from a long-tailed distribution.
///
/// The delay is drawn from a range that starts small. The range has a one-in-four chance of doubling, then
/// the same chance of doubling again, and so on up to the maximum. Most delays are therefore close to the
/// minimum.
fn jittery_millis(rng: &mut SimRng, (shortest, longest): (u64, u64)) -> Duration {
    let most = longest.saturating_sub(shortest);
    let mut reach = (most >> DOUBLINGS_MAX).max(1);
    while reach < most && rng.chance_permille(250) {
        reach *= 2;
    }
    rng.millis((shortest, shortest + reach.min(most)))
}

impl Fabric {
    /// Creates a network whose one-way latency is between `delay_ms.0` and `delay_ms.1` milliseconds.
    pub fn new(rng: SimRng, delay_ms: (u64, u64)) -> Arc<Fabric> {
        let inner = Inner {
            rng,
            delay_ms,
            ..Inner::default()
        };
        Arc::new(Fabric {
            inner: Mutex::new(inner),
            changes: watch::Sender::default(),
        })
    }

    /// Makes every link as slow and lossy as `wifi`, for good.
    pub fn use_wifi(&self, wifi: WifiSpec) {
        let mut inner = self.lock();
        inner.delay_ms = wifi.delay_ms;
        inner.wifi = Some(wifi);
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    fn notify_changed(&self) {
        self.changes.send_replace(());
    }

    /// Disconnects a process that has exited. It can no longer send or receive, and its peers notice after a
    /// delay.
    pub fn unplug(&self, location: &PeerId) {
        let mut inner = self.lock();
        let Some(end) = inner.ends.remove(location) else {
            return;
        };
        end.unplug();
        // Peers notice immediately if the kernel closes the sockets, and only after a timeout otherwise.
        let is_immediate = inner.rng.chance_permille(500);
        for stream in inner.live_streams() {
            if !stream.has_endpoint(&end) {
                continue;
            }
            let noticed = if is_immediate {
                Duration::from_millis(1)
            } else {
                inner.rng.millis(DETECTION_DELAY_MS)
            };
            stream.close_at(&end, noticed);
        }
    }

    /// Cuts one direction. Cuts stack, so the direction works again only after each one is healed.
    pub fn cut(&self, from: &PeerId, to: &PeerId) {
        let mut inner = self.lock();
        let noticed_at = Instant::now() + inner.rng.millis(DETECTION_DELAY_MS);
        let direction = (from.clone(), to.clone());
        let cut = inner.cuts.entry(direction).or_insert(Cut {
            faults: 0,
            since: Instant::now(),
            noticed_at,
        });
        cut.faults += 1;
        for stream in inner.live_streams() {
            if stream.drop_frames_between(from, to) {
                let one = inner.rng.millis(DETECTION_DELAY_MS);
                let other = inner.rng.millis(DETECTION_DELAY_MS);
                stream.break_both_sides(one, other);
            }
        }
    }

    /// Fixes when `from` notices the next cut toward `to`, even if the process at `to` exits in the meantime.
    pub fn set_noticed_at(&self, from: &PeerId, to: &PeerId, at: Instant) {
        let direction = (from.clone(), to.clone());
        self.lock().notices.entry(direction).or_insert(at);
    }

    pub fn cut_all(&self, links: &[Direction]) {
        for (one, other) in links {
            self.cut(one, other);
        }
    }

    /// Undoes one cut in each of the given directions. Streams that were cut stay broken.
    pub fn heal_all(&self, links: &[Direction]) {
        for direction in links {
            let mut inner = self.lock();
            if let Some(cut) = inner.cuts.get_mut(direction) {
                cut.faults -= 1;
                if cut.faults == 0 {
                    inner.cuts.remove(direction);
                    inner.notices.remove(direction);
                    inner.healed_at.insert(direction.clone(), Instant::now());
                }
            }
            drop(inner);
            self.notify_changed();
        }
    }

    /// Degrades one direction. Several faults can do so at once, each identified by `fault`.
    pub fn degrade(&self, direction: &Direction, fault: usize, quality: LinkQuality) {
        let mut inner = self.lock();
        let qualities = inner.qualities.entry(direction.clone()).or_default();
        qualities.insert(fault, quality);
    }

    /// Removes the degradation that `fault` applied to the given direction.
    pub fn remove_degradation(&self, direction: &Direction, fault: usize) {
        let mut inner = self.lock();
        inner.restored_at = Some(Instant::now());
        if let Some(qualities) = inner.qualities.get_mut(direction) {
            qualities.remove(&fault);
            if qualities.is_empty() {
                inner.qualities.remove(direction);
                inner.busy_until.remove(direction);
            }
        }
    }

    /// Returns the directions that were cut at any time in the past `window`.
    pub fn cuts_within(&self, window: Duration) -> Vec<RecentCut> {
        let inner = self.lock();
        let healed = inner
            .healed_at
            .iter()
            .filter(|(_, at)| at.elapsed() < window)
            .map(|(direction, _)| (direction, None));
        let active = inner.cuts.iter();
        let all = healed.chain(active.map(|(direction, cut)| (direction, Some(cut.since))));
        let detection = Duration::from_millis(DETECTION_DELAY_MS.1);
        Vec::from_iter(all.map(|((from, to), since)| RecentCut {
            from: from.clone(),
            to: to.clone(),
            is_active: since.is_some(),
            may_be_unnoticed: since.is_some_and(|since| since.elapsed() <= detection),
        }))
    }

    /// Returns whether any link was degraded at any time in the past `window`.
    pub fn was_degraded_within(&self, window: Duration) -> bool {
        let inner = self.lock();
        inner.wifi.is_some()
            || !inner.qualities.is_empty()
            || inner.restored_at.is_some_and(|at| at.elapsed() < window)
    }

    /// Returns whether a fault degrades any link. Wi-Fi is not a fault.
    pub fn has_degraded_link(&self) -> bool {
        !self.lock().qualities.is_empty()
    }

    /// Returns whether a direction currently delivers frames.
    pub fn is_link_up(&self, from: &PeerId, to: &PeerId) -> bool {
        self.lock().is_up(from, to)
    }

    /// Returns whether `end` believes that it is connected to `peer`.
    fn is_connected(&self, end: &Arc<SimEndpoint>, peer: &PeerId) -> bool {
        let inner = self.lock();
        let mut notices = inner.notices.iter();
        if let Some((_, at)) = notices.find(|((from, to), _)| from == &end.location && to == peer) {
            return Instant::now() < *at;
        }
        let noticed = |from: &PeerId, to: &PeerId| {
            if inner.cuts.is_empty() {
                return false;
            }
            let cut = inner.cuts.get(&(from.clone(), to.clone()));
            cut.is_some_and(|cut| cut.noticed_at <= Instant::now())
        };
        let mut others = inner.ends.values().filter(|other| &other.peer == peer);
        others.any(|other| {
            let acquainted = end.knows_address_of(peer) || other.knows_address_of(&end.peer);
            acquainted
                && end.admits_peer(peer)
                && other.admits_peer(&end.peer)
                && !noticed(&end.location, &other.location)
                && !noticed(&other.location, &end.location)
        })
    }

    /// Closes the streams between `end` and any peers that it no longer admits.
    fn close_unauthorized_streams(&self, end: &Arc<SimEndpoint>) {
        let mut inner = self.lock();
        for stream in inner.live_streams() {
            if stream.has_endpoint(end) && !end.admits_stream(stream.other_peer(end), stream.class)
            {
                let noticed = inner.delay();
                stream.close_at(end, noticed);
            }
        }
    }

    async fn open(
        self: &Arc<Self>,
        end: &Arc<SimEndpoint>,
        peer: &PeerId,
        class: StreamClass,
    ) -> Result<FrameStream, NetworkError> {
        if class != StreamClass::Join && !end.admits_peer(peer) {
            return Err(NetworkError::NotAMember(peer.clone()));
        }
        let unreachable = |reason: &str| NetworkError::Unreachable {
            peer: peer.clone(),
            reason: reason.to_owned(),
        };
        let deadline = Instant::now() + DIAL_TIMEOUT;
        let mut changes = self.changes.subscribe();
        loop {
            changes.mark_unchanged();
            let (outcome, round_trip, refusal) = {
                let mut inner = self.lock();
                let outcome = inner.dial(self, end, peer, class);
                let round_trip = inner.delay() + inner.delay();
                let refusal = inner.rng.millis(REFUSED_AFTER_MS);
                (outcome, round_trip, refusal)
            };
            match outcome {
                DialOutcome::Stream { ours, theirs, to } => {
                    sleep(round_trip).await;
                    return if to.offer_stream(theirs) {
                        Ok(ours)
                    } else {
                        Err(unreachable("the peer accepts no more streams"))
                    };
                }
                DialOutcome::Refused(reason) => {
                    sleep(round_trip + refusal).await;
                    return Err(unreachable(reason));
                }
                DialOutcome::NoResponse => {
                    let waited = tokio::time::timeout_at(deadline, changes.changed()).await;
                    if waited.is_err() {
                        return Err(unreachable("no response"));
                    }
                }
            }
        }
    }
}

impl Inner {
    /// Returns a random one-way latency.
    fn delay(&mut self) -> Duration {
        self.rng.millis(self.delay_ms)
    }

    /// Returns when a frame of `bytes` bytes that is sent now arrives, or `None` if it breaks its stream.
    fn delivery(&mut self, from: &PeerId, to: &PeerId, bytes: usize) -> Option<Instant> {
        if self.qualities.is_empty() && self.wifi.is_none() {
            return Some(Instant::now() + self.delay());
        }

        let direction = (from.clone(), to.clone());
        let usual = LinkQuality {
            lost_permille: self.wifi.map_or(0, |wifi| wifi.lost_permille),
            ..LinkQuality::default()
        };
        let faults = self
            .qualities
            .get(&direction)
            .into_iter()
            .flat_map(BTreeMap::values);
        let quality = faults.copied().fold(usual, LinkQuality::combine);
        if quality.breaks_permille > 0 && self.rng.chance_permille(quality.breaks_permille) {
            return None;
        }
        let mut sent_at = Instant::now();
        if let Some(bytes_per_s) = quality.bytes_per_s {
            let busy_until = self.busy_until.entry(direction).or_insert(sent_at);
            let takes_us = bytes as u64 * 1_000_000 / bytes_per_s.max(1);
            *busy_until = (*busy_until).max(sent_at) + Duration::from_micros(takes_us);
            sent_at = *busy_until;
        }
        let mut late_ms = 0;
        for loss in 0..LOSSES_MAX {
            if quality.lost_permille == 0 || !self.rng.chance_permille(quality.lost_permille) {
                break;
            }
            late_ms += RETRANSMIT_MS << loss;
        }
        let range = quality.delay_ms.unwrap_or(self.delay_ms);
        let delay = if quality.is_jittery {
            jittery_millis(&mut self.rng, range)
        } else {
            self.rng.millis(range)
        };
        Some(sent_at + Duration::from_millis(late_ms) + delay + self.spike(from))
    }

    /// Returns the latency that a stall adds to a frame that is sent now.
    fn spike(&mut self, from: &PeerId) -> Duration {
        let Some(spike_ms) = self.wifi.and_then(|wifi| wifi.spike_ms) else {
            return Duration::ZERO;
        };

        let now = Instant::now();
        match self.spikes.get(from) {
            Some((span, latency)) if span.contains(&now) => return *latency,
            Some((span, _)) if now < span.start => {}
            _ => {
                let start = now + self.rng.millis(SPIKE_GAP_MS);
                let span = start..start + self.rng.millis(SPIKE_LENGTH_MS);
                let latency = self.rng.millis(spike_ms);
                self.spikes.insert(from.clone(), (span, latency));
            }
        }
        Duration::ZERO
    }

    fn is_up(&self, from: &PeerId, to: &PeerId) -> bool {
        !self.cuts.contains_key(&(from.clone(), to.clone()))
    }

    fn live_streams(&mut self) -> Vec<Arc<Stream>> {
        self.streams.retain(|stream| stream.strong_count() > 0);
        self.streams.iter().filter_map(Weak::upgrade).collect()
    }

    fn dial(
        &mut self,
        fabric: &Arc<Fabric>,
        end: &Arc<SimEndpoint>,
        peer: &PeerId,
        class: StreamClass,
    ) -> DialOutcome {
        let here = &end.location;
        let reached = |location: &PeerId| self.is_up(here, location) && self.is_up(location, here);
        let mut others: Vec<_> = self
            .ends
            .values()
            .filter(|other| &other.peer == peer && &other.location != here)
            .cloned()
            .collect();
        let cut_off = if others.is_empty() {
            !reached(peer)
        } else {
            others.retain(|other| reached(&other.location));
            others.is_empty()
        };
        if !end.is_plugged_in() || cut_off {
            return DialOutcome::NoResponse;
        }
        let other = match others.len() {
            0 => {
                let refused = DialOutcome::Refused("connection refused");
                return self.rng.either(DialOutcome::NoResponse, refused);
            }
            1 => others.swap_remove(0),
            several => others.swap_remove(self.rng.pick_index(several)),
        };
        if !end.knows_address_of(peer) && !other.knows_address_of(&end.peer) {
            return DialOutcome::Refused("no address is known");
        }
        if !other.admits_stream(&end.peer, class) {
            return DialOutcome::Refused("the other side closed the connection");
        }
        let stream = Stream::new(end.clone(), other.clone(), class);
        self.streams.push(Arc::downgrade(&stream));
        let (ours, theirs) = stream.create_halves(fabric);
        let theirs = Incoming {
            peer: end.peer.clone(),
            class,
            stream: theirs,
        };
        DialOutcome::Stream {
            ours,
            theirs,
            to: other,
        }
    }
}

#[cfg(test)]
mod tests;
