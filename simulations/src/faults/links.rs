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
        let quality = match part.kind {
            FaultKind::SlowLink => LinkQuality {
                delay_ms: Some(part.delay_ms.unwrap_or(SLOW_MS)),
                ..LinkQuality::default()
            },
            FaultKind::JitteryLink => LinkQuality {
                delay_ms: Some(part.delay_ms.unwrap_or(JITTER_MS)),
                is_jittery: true,
                ..LinkQuality::default()
            },
            FaultKind::ThrottledLink => LinkQuality {
                bytes_per_s: Some(part.bytes_per_s.unwrap_or(THROTTLED_BYTES_PER_S)),
                ..LinkQuality::default()
            },
            _ => LinkQuality {
                lost_permille: part.lost_permille.unwrap_or(LOST_PERMILLE),
                ..LinkQuality::default()
            },
        };
        let links = self.links().unwrap_or_else(|| self.pick_two_way_link());
        let fault_id = self.record_link_fault(self.to_lane_numbers(&links));
        for (from, to) in &links {
            self.store.fabric.degrade(from, to, self.number, quality);
        }
        sleep_until(end).await;
        for (from, to) in &links {
            self.store.fabric.remove_degradation(from, to, self.number);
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
