//! Adapts the size of the batches sent to another lane, in the manner of TCP's slow start.
//!
//! Invariant: on any link, batches eventually become small enough to arrive before the sender gives up.
//! Otherwise the sender would retry the same oversized batch forever, each time behind the previous attempt.

const BYTES_MAX: usize = 512 * 1024;
const BYTES_MIN: usize = 2 * 1024;

/// The size limit for the next batch. It drops to the minimum after a failure, and then grows to twice the
/// largest batch that has arrived.
#[derive(Debug)]
pub struct BatchSizer {
    bytes_max: usize,
}

impl BatchSizer {
    /// Starts at the maximum, 512 KiB.
    pub fn large() -> BatchSizer {
        BatchSizer {
            bytes_max: BYTES_MAX,
        }
    }

    /// Starts at the minimum, 2 KiB.
    pub fn small() -> BatchSizer {
        BatchSizer {
            bytes_max: BYTES_MIN,
        }
    }

    /// Returns the maximum number of bytes to send next. A batch must hold at least one entry, even a larger one.
    pub fn bytes_max(&self) -> usize {
        self.bytes_max
    }

    /// Records that a batch of `bytes` was acknowledged.
    pub fn record_success(&mut self, bytes: usize) {
        debug_assert!(
            (BYTES_MIN..=BYTES_MAX).contains(&self.bytes_max),
            "the batch size stays within its limits"
        );

        self.bytes_max = (2 * bytes).clamp(self.bytes_max, BYTES_MAX);
    }

    pub fn record_failure(&mut self) {
        self.bytes_max = BYTES_MIN;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_grows_only_with_the_batches_that_arrive() {
        let mut batch = BatchSizer::large();
        for (arrived, expected) in [
            (Some(100), BYTES_MAX),
            (None, BYTES_MIN),
            (Some(100), BYTES_MIN),
            (Some(3_000), 6_000),
            (Some(2_000), 6_000),
            (Some(BYTES_MAX), BYTES_MAX),
        ] {
            match arrived {
                Some(bytes) => batch.record_success(bytes),
                None => batch.record_failure(),
            }
            assert_eq!(batch.bytes_max(), expected);
        }
    }
}
