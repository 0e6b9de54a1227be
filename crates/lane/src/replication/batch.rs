//! Adapts the size of the batches sent to another lane.
//!
//! Invariant: on any link, batches eventually become small enough to arrive before the sender times out.
//! Otherwise the sender would retry the same oversized batch forever on a slow link.

/// The maximum batch size in bytes.
const BYTES_MAX: usize = 512 * 1024;
/// The lower bound for the batch size limit. A batch always holds at least one entry, even if that entry
/// exceeds the limit.
const BYTES_MIN: usize = 2 * 1024;

/// The size limit for the next batch. It drops to a quarter after a failure and doubles after a success.
#[derive(Debug)]
pub struct BatchSizer {
    bytes_max: usize,
}

impl BatchSizer {
    pub fn new() -> BatchSizer {
        BatchSizer {
            bytes_max: BYTES_MAX,
        }
    }

    /// Returns the maximum number of bytes to send next.
    pub fn bytes_max(&self) -> usize {
        self.bytes_max
    }

    pub fn record_success(&mut self) {
        self.bytes_max = (self.bytes_max * 2).min(BYTES_MAX);
    }

    pub fn record_failure(&mut self) {
        self.bytes_max = (self.bytes_max / 4).max(BYTES_MIN);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_shrink_fast_and_grow_again_within_limits() {
        let mut batch = BatchSizer::new();
        let mut after = |arrived: &[bool], expected: usize| {
            for arrived in arrived {
                if *arrived {
                    batch.record_success()
                } else {
                    batch.record_failure()
                }
            }
            assert_eq!(batch.bytes_max(), expected);
        };
        after(&[true], BYTES_MAX);
        after(&[false], BYTES_MAX / 4);
        after(&[true], BYTES_MAX / 2);
        after(&[false; 9], BYTES_MIN);
        after(&[true; 9], BYTES_MAX);
    }
}
