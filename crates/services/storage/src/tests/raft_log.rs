//! Tests for the Raft log and vote.

use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::executor::block_on;
use futures::future::{BoxFuture, join_all, ready};
use providers::Clock;
use tokio::sync::oneshot;

use super::TestDir;
use crate::{RaftLogDb, RaftWrite, StorageError, WriteRetry};

fn open(dir: &TestDir) -> RaftLogDb {
    let (log, quarantined) = RaftLogDb::open(dir.disk(), WriteRetry::disabled()).unwrap();
    assert_eq!(quarantined, None);
    log
}

fn try_write(log: &RaftLogDb, write: RaftWrite) -> Result<(), StorageError> {
    let (done, outcome) = oneshot::channel();
    block_on(log.submit(write, |result| done.send(result).unwrap()));
    block_on(outcome).unwrap()
}

fn write(log: &RaftLogDb, write: RaftWrite) {
    try_write(log, write).unwrap();
}

fn append(range: Range<u64>) -> RaftWrite {
    RaftWrite::Append(
        range
            .map(|i| (i, format!("entry {i}").into_bytes()))
            .collect(),
    )
}

fn indexes(log: &RaftLogDb) -> Vec<u64> {
    let entries = log.read(0..u64::MAX, usize::MAX).unwrap();
    for (index, bytes) in &entries {
        assert_eq!(*bytes, format!("entry {index}").into_bytes());
    }
    entries.into_iter().map(|(index, _)| index).collect()
}

#[test]
fn writes_survive_an_abrupt_drop() {
    let dir = TestDir::new();
    let log = open(&dir);
    assert_eq!(log.last_index().unwrap(), None);
    write(&log, RaftWrite::Set("vote", b"one".to_vec()));
    write(&log, append(0..6));
    write(&log, RaftWrite::TruncateFrom(4));
    write(&log, append(4..5));
    write(&log, RaftWrite::Set("vote", b"two".to_vec()));
    write(&log, RaftWrite::SetLazily("committed", b"3".to_vec()));
    drop(log);
    let log = open(&dir);
    assert_eq!(log.read_value("vote").unwrap(), Some(b"two".to_vec()));
    assert_eq!(log.read_value("committed").unwrap(), Some(b"3".to_vec()));
    assert_eq!(indexes(&log), [0, 1, 2, 3, 4]);
    assert_eq!(log.read(1..3, usize::MAX).unwrap().len(), 2);
    assert_eq!(log.read(1..5, 16).unwrap().len(), 2);
    assert_eq!(log.read(1..5, 0).unwrap().len(), 1);
    assert_eq!(log.last_index().unwrap(), Some(4));
}

#[test]
fn writes_complete_in_submission_order() {
    let dir = TestDir::new();
    let log = open(&dir);
    let order = Arc::new(Mutex::new(Vec::new()));
    let writes = (0..500).map(|i| {
        let order = order.clone();
        let log = &log;
        async move {
            let (done, outcome) = oneshot::channel();
            log.submit(append(i..i + 1), move |result| {
                order.lock().unwrap().push(i);
                done.send(result).unwrap();
            })
            .await;
            outcome.await.unwrap().unwrap();
        }
    });
    block_on(join_all(writes));
    assert_eq!(*order.lock().unwrap(), Vec::from_iter(0..500));
    assert_eq!(indexes(&log).len(), 500);
}

#[test]
fn purged_entries_are_hidden_immediately() {
    let dir = TestDir::new();
    let log = open(&dir);
    write(&log, append(0..5000));
    let purge = RaftWrite::PurgeTo(4989, "purged", b"id".to_vec());
    write(&log, purge);
    assert_eq!(indexes(&log), Vec::from_iter(4990..5000));
    assert_eq!(log.read_value("purged").unwrap(), Some(b"id".to_vec()));
    write(&log, append(5000..5001));
    let all = RaftWrite::PurgeTo(6000, "purged", b"id".to_vec());
    write(&log, all);
    assert_eq!(log.last_index().unwrap(), None);
    write(&log, append(6001..6002));
    drop(log);
    let log = open(&dir);
    assert_eq!(indexes(&log), [6001]);
    assert_eq!(log.last_index().unwrap(), Some(6001));
}

/// A clock whose sleeps complete immediately. After a set number of sleeps, it simulates a lane shutdown.
struct ClosingClock {
    sleeps_left: AtomicU32,
    retry: Mutex<WriteRetry>,
}

impl Clock for ClosingClock {
    fn wall_ms(&self) -> u64 {
        0
    }

    fn monotonic_time(&self) -> Duration {
        Duration::ZERO
    }

    fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
        if self.sleeps_left.fetch_sub(1, Ordering::Relaxed) == 1 {
            self.retry.lock().unwrap().give_up();
        }
        Box::pin(ready(()))
    }
}

#[test]
fn on_a_full_disk_a_write_waits_until_the_lane_closes() {
    let dir = TestDir::new();
    let clock = Arc::new(ClosingClock {
        sleeps_left: AtomicU32::new(3),
        retry: Mutex::new(WriteRetry::disabled()),
    });
    let retry = WriteRetry::new(clock.clone());
    *clock.retry.lock().unwrap() = retry.clone();
    let pages_max = Some(8);
    let (log, _) = RaftLogDb::open_with_limits(dir.disk(), retry, pages_max).unwrap();
    write(&log, append_large(0));
    let (failed, _) = fill_disk(&log, 1);
    assert_eq!(clock.sleeps_left.load(Ordering::Relaxed), 0);
    assert_eq!(log.last_index().unwrap(), Some(failed - 1));
}

/// Appends entries until one fails, and returns its index and the error.
fn fill_disk(log: &RaftLogDb, from: u64) -> (u64, StorageError) {
    (from..)
        .find_map(|index| Some((index, try_write(log, append_large(index)).err()?)))
        .unwrap()
}

fn append_large(index: u64) -> RaftWrite {
    RaftWrite::Append(vec![(index, vec![0; 6000])])
}

#[test]
fn after_a_failed_write_nothing_more_is_written() {
    let dir = TestDir::new();
    let pages_max = Some(8);
    let (log, _) =
        RaftLogDb::open_with_limits(dir.disk(), WriteRetry::disabled(), pages_max).unwrap();
    let (index, error) = fill_disk(&log, 0);
    assert!(error.is_retryable(), "{error}");
    // A smaller write that would fit must also fail, or the log would have a hole.
    let later = try_write(&log, RaftWrite::Append(vec![(index + 1, vec![])]));
    assert_eq!(later, Err(error));
    assert_eq!(log.last_index().unwrap(), index.checked_sub(1));
}
