//! The bandwidth of the line to head office, which all lanes share.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

/// The approximate size of the HTTP headers of a request or response.
const HEADER_BYTES: u64 = 200;
/// The number of slices that the line carries per second. Concurrent messages take turns, slice by slice.
const SLICES_PER_S: u64 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WanDirection {
    ToHeadOffice,
    ToStore,
}

/// A full-duplex line with the same bandwidth in each direction.
pub struct WanLine {
    /// `None` if the bandwidth is unlimited.
    bits_per_s: Option<u64>,
    /// When each direction has carried all the slices that are queued for it.
    idle_at: Mutex<[Instant; 2]>,
    bytes_sent: AtomicU64,
}

impl WanLine {
    pub fn new(bits_per_s: Option<u64>) -> WanLine {
        WanLine {
            bits_per_s,
            idle_at: Mutex::new([Instant::now(); 2]),
            bytes_sent: AtomicU64::new(0),
        }
    }

    /// Returns the number of bytes that were sent toward head office.
    pub fn bytes_sent(&self) -> u64 {
        self.bytes_sent.load(Ordering::Relaxed)
    }

    /// Waits until a message with a body of `bytes` is on the line. Returns `false` if the connection went
    /// down first. A message that is canceled stops using the line after its current slice.
    pub async fn carry(
        &self,
        direction: WanDirection,
        bytes: usize,
        is_up: impl Fn() -> bool,
    ) -> bool {
        let mut left = bytes as u64 + HEADER_BYTES;
        while left > 0 {
            if !is_up() {
                return false;
            }
            let mut slice = left;
            if let Some(bits_per_s) = self.bits_per_s {
                slice = left.min(bits_per_s.div_ceil(8 * SLICES_PER_S));
                let takes = Duration::from_micros(slice * 8_000_000 / bits_per_s);
                sleep_until(self.enqueue(direction, takes)).await;
            }
            if direction == WanDirection::ToHeadOffice {
                self.bytes_sent.fetch_add(slice, Ordering::Relaxed);
            }
            left -= slice;
        }
        true
    }

    /// Queues a slice and returns when it will have been sent.
    fn enqueue(&self, direction: WanDirection, takes: Duration) -> Instant {
        let mut idle_at = self.idle_at.lock();
        let idle_at = &mut idle_at[direction as usize];
        *idle_at = Instant::now().max(*idle_at) + takes;
        *idle_at
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;
    use tokio::time::timeout;

    use super::WanDirection::{ToHeadOffice, ToStore};
    use super::*;

    /// Sends messages at once over 8,000 bytes per second, and compares the tenths of a second that each
    /// takes. A sender gives up after 5 s.
    async fn check(messages: &[(WanDirection, usize)], expected: &[u128]) {
        let line = &WanLine::new(Some(64_000));
        let begun = Instant::now();
        let sent = messages.iter().map(|(direction, bytes)| async move {
            let carried = line.carry(*direction, bytes - HEADER_BYTES as usize, || true);
            timeout(Duration::from_secs(5), carried).await.ok();
            (begun.elapsed().as_millis() + 75) / 100
        });
        assert_eq!(join_all(sent).await, expected, "{messages:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn messages_share_the_bandwidth_of_their_direction() {
        check(&[(ToHeadOffice, 16_000)], &[20]).await;
        check(&[(ToHeadOffice, 16_000), (ToStore, 8_000)], &[20, 10]).await;
        check(&[(ToHeadOffice, 16_000), (ToHeadOffice, 8_000)], &[30, 20]).await;
        check(&[(ToHeadOffice, 800_000), (ToHeadOffice, 8_000)], &[50, 20]).await;
    }
}
