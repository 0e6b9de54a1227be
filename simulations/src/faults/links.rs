//! Faults that degrade a link without cutting it: latency, jitter, low bandwidth and packet loss.

use providers::PeerId;
use tokio::time::{Instant, sleep_until};

use super::FaultDriver;
use crate::network::LinkQuality;
use crate::scenario::{FaultKind, Range};

/// The default latency of a slow link, in milliseconds.
const SLOW_MS: Range = (40, 150);
/// The default latency range of a jittery link, in milliseconds.
const JITTER_MS: Range = (1, 2_000);
/// The default bandwidth of a throttled link, in bytes per second.
const THROTTLED_BYTES_PER_S: u64 = 25_000;
/// The default frame loss rate of a lossy link, per thousand.
const LOST_PERMILLE: u64 = 150;

impl FaultDriver {
    /// Degrades links according to the fault's kind until `end`.
    pub(super) async fn degrade_links(&mut self, end: Instant) {
        let part = &self.spec;
        let mut quality = LinkQuality::default();
        match part.kind {
            FaultKind::SlowLink => quality.delay_ms = part.delay_ms.or(Some(SLOW_MS)),
            FaultKind::JitteryLink => {
                quality.delay_ms = part.delay_ms.or(Some(JITTER_MS));
                quality.is_jittery = true;
            }
            FaultKind::ThrottledLink => {
                quality.bytes_per_s = part.bytes_per_s.or(Some(THROTTLED_BYTES_PER_S))
            }
            _ => quality.lost_permille = part.lost_permille.unwrap_or(LOST_PERMILLE),
        }

        let links = self.links().unwrap_or_else(|| self.pick_two_way_link());
        let fault_id = self.record_link_fault(self.to_lane_numbers(&links));
        for link in &links {
            self.store.fabric.degrade(link, self.number, quality);
        }
        sleep_until(end).await;
        for link in &links {
            self.store.fabric.remove_degradation(link, self.number);
        }
        self.record_end(fault_id);
    }

    /// Returns the links in both directions between two random lanes.
    fn pick_two_way_link(&mut self) -> Vec<(PeerId, PeerId)> {
        let one_way = self.pick_one_way_link();
        let back = one_way.iter().map(|(from, to)| (to.clone(), from.clone()));
        one_way.iter().cloned().chain(back).collect()
    }
}
