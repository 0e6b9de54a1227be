//! Adapts the size and the timeout of batches to the line.
//!
//! A batch is sized to take a few seconds, and many times the round trip, so that the line is rarely idle
//! while the sender waits for a response.
//!
//! Invariant: on any line, batches eventually become small enough, and timeouts long enough, to succeed.

use std::time::Duration;

/// The rate that is assumed when a backlog starts, in bytes per second. This is 64 kbit/s.
const RATE_INITIAL: f64 = 8_000.0;
const RATE_MIN: f64 = 100.0;
const RATE_MAX: f64 = 100_000_000.0;
/// The largest factor by which one batch changes the rate.
const RATE_STEP: f64 = 4.0;
/// How long a full batch should take on a line with a short round trip.
const BATCH_TIME: Duration = Duration::from_secs(4);
const BATCH_TIME_MAX: Duration = Duration::from_secs(20);
/// The timeout of a small batch. It bounds the time before another lane takes over.
const TIMEOUT_MIN: Duration = Duration::from_secs(4);
/// The maximum size of a batch's entries before compression. A single entry may exceed it.
const PLAIN_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The measured speed of the line to head office.
#[derive(Debug)]
pub struct LineEstimate {
    /// In compressed bytes per second.
    rate: f64,
    round_trip: Duration,
    /// The compression ratio of the last full batch.
    ratio: f64,
}

impl LineEstimate {
    pub fn new() -> LineEstimate {
        LineEstimate {
            rate: RATE_INITIAL,
            round_trip: Duration::ZERO,
            ratio: 16.0,
        }
    }

    /// Returns the size to aim for after compression.
    pub fn packed_bytes(&self) -> usize {
        let time = (self.round_trip * 10).clamp(BATCH_TIME, BATCH_TIME_MAX);
        (self.rate * time.as_secs_f64()) as usize
    }

    /// Returns the size to aim for before compression.
    pub fn plain_bytes(&self) -> usize {
        ((self.packed_bytes() as f64 * self.ratio) as usize).min(PLAIN_BYTES_MAX)
    }

    pub fn timeout(&self, packed_bytes: usize) -> Duration {
        let transfer = Duration::from_secs_f64(packed_bytes as f64 / self.rate);
        TIMEOUT_MIN + (self.round_trip + transfer) * 2
    }

    pub fn record_ratio(&mut self, plain_bytes: usize, packed_bytes: usize) {
        self.ratio = plain_bytes as f64 / packed_bytes.max(1) as f64;
    }

    pub fn record_success(&mut self, packed_bytes: usize, is_full: bool, elapsed: Duration) {
        let measured = packed_bytes as f64 / elapsed.as_secs_f64().max(0.001);
        if packed_bytes == 0 || elapsed < self.round_trip {
            self.round_trip = elapsed;
        }
        let rate = if is_full {
            measured.min(self.rate * RATE_STEP)
        } else {
            // Forget a high rate, because the store may be on a backup line by the next backlog.
            measured.max(self.rate).min(RATE_INITIAL)
        };
        self.rate = rate.clamp(RATE_MIN, RATE_MAX);
    }

    /// Records that a batch with entries failed.
    pub fn record_failure(&mut self) {
        self.rate = (self.rate / RATE_STEP).clamp(RATE_MIN, RATE_INITIAL);
    }
}
