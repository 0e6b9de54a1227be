//! A lane's data directory in memory, on a device that fails the way real devices do.
//!
//! [`SimDevice`] outlives processes. Its methods inject the faults: I/O errors, a full disk, slow syncs, bit
//! rot, a wiped disk, a cloned disk and power cuts. [`SimDisk`] is one process's handle to the device
//! (`providers::Disk`), and can kill that process after a given number of operations. SQLite accesses it
//! through a custom VFS (`vfs`), and small files are stored on the same device.
//!
//! Everything that a killed process (SIGKILL) wrote survives, while a power cut may discard unsynced data
//! (see [`device`]). The model does not reorder reads, lose synced data, or fail partway through a sync.

mod content;
pub mod device;
pub mod mount;
#[cfg(test)]
mod sealing_tests;
mod spill;
mod vfs;

#[cfg(test)]
pub use vfs::statements::statement_count;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use providers::{Disk, DiskError, SqliteLocation, WorkerHandle};
use tokio::time::{Instant, sleep_until};

pub use device::DiskErrorRates;

use crate::executor::{Executor, ProcessId};
use crate::random::SimRng;
use crate::store::CrashKind;
use device::{Device, SimDiskError};
use mount::Mount;

/// The maximum number of quarantined files with the same name.
const QUARANTINE_MAX: u32 = 10_000;

/// A lane's storage device, which persists across process restarts.
#[derive(Clone, derive_more::Deref)]
pub struct SimDevice(Arc<Mutex<Device>>);

impl SimDevice {
    pub fn new(rng: SimRng) -> SimDevice {
        SimDevice(Arc::new(Mutex::new(Device::new(rng))))
    }

    /// Sets the rates at which operations randomly fail with EIO.
    pub fn set_error_rates(&self, errors: DiskErrorRates) {
        let mut device = self.lock();
        device.mark_faulty();
        device.unreliable_at = Some(Instant::now());
        device.errors = errors;
    }

    /// Allows only `bytes` more bytes to be stored on the device. `None` removes the limit.
    pub fn limit_free_space(&self, bytes: Option<usize>) {
        let mut device = self.lock();
        device.mark_faulty();
        device.capacity = bytes.map(|bytes| bytes + device.used_bytes());
    }

    /// Returns whether the device was failing, full or corrupted at any time in the past `window`.
    pub fn was_faulty_within(&self, window: Duration) -> bool {
        self.lock().was_faulty_within(window)
    }

    /// Sets the minimum and maximum latency of a sync. `None` makes syncs instant.
    pub fn set_sync_latency(&self, latency: Option<(Duration, Duration)>) {
        self.lock().sync_latency = latency;
    }

    /// Returns whether syncs are slow, or a slow sync was in progress at any time in the past `window`.
    pub fn was_slow_within(&self, window: Duration) -> bool {
        let device = self.lock();
        device.sync_latency.is_some()
            || device
                .slow_until
                .is_some_and(|at| at + window >= Instant::now())
    }

    /// Returns whether the device was slow, failing or corrupted at any time in the past `window`. Being full
    /// does not count, because it is easy for a lane to detect.
    pub fn was_unreliable_within(&self, window: Duration) -> bool {
        let is_slow = self.was_slow_within(window);
        let device = self.lock();
        is_slow
            || device.has_rot
            || device.errors != DiskErrorRates::default()
            || device
                .unreliable_at
                .is_some_and(|at| at.elapsed() <= window)
    }

    pub fn was_ever_corrupted(&self) -> bool {
        self.lock().had_rot
    }

    /// Sets whether the device has unrepaired corruption. A corrupted device counts as faulty.
    pub fn set_corrupted(&self, has_rot: bool) {
        let mut device = self.lock();
        device.mark_faulty();
        device.unreliable_at = Some(Instant::now());
        device.had_rot |= has_rot;
        device.has_rot = has_rot;
    }

    /// Replaces this device's contents with the durable contents of `other`. The lane that uses this device
    /// must not be running.
    pub fn clone_from_device(&self, other: &SimDevice) {
        if !Arc::ptr_eq(&self.0, &other.0) {
            self.lock().clone_from_device(&mut other.lock());
        }
    }

    /// Returns a new device with a copy of every file, as `cp` would make it.
    pub fn copy_files(&self, rng: SimRng) -> SimDevice {
        let copy = SimDevice::new(rng);
        copy.lock().copy_files(&self.lock());
        copy
    }

    /// Simulates a power cut, in which unsynced writes are lost, kept or torn. The lane must already be
    /// stopped.
    pub fn cut_power(&self) {
        self.apply_crash(CrashKind::PowerCut);
    }

    /// Simulates what the given kind of crash does to unsynced data.
    pub fn apply_crash(&self, crash_kind: CrashKind) {
        if crash_kind != CrashKind::Killed {
            self.lock().cut_power(crash_kind);
        }
    }

    pub fn read_text(&self, file: &str) -> Option<String> {
        String::from_utf8(self.lock().read_file(file).ok()?).ok()
    }
}

/// Determines how a disk's background workers are run.
#[derive(Clone)]
pub enum WorkerMode {
    /// The workers run as tasks of a simulated process.
    Process(Executor, ProcessId),
    /// The workers are collected in a list for the caller to poll.
    Manual(ManualWorkers),
}

/// Workers that the owner of a disk polls itself.
pub type ManualWorkers = Arc<Mutex<Vec<BoxFuture<'static, ()>>>>;

/// One process's handle to a device.
pub struct SimDisk {
    mount: Arc<Mount>,
    workers: WorkerMode,
}

impl SimDisk {
    /// Opens the device. `name` is the directory name and must be unique within a simulation.
    ///
    /// `on_countdown` is called when the countdown set by [`SimDisk::kill_after_ops`] expires. No operation
    /// reaches the device after that.
    pub fn new(
        name: &str,
        device: &SimDevice,
        workers: WorkerMode,
        on_countdown: impl Fn() + Send + Sync + 'static,
    ) -> SimDisk {
        let path = format!("/{}/{name}", vfs::VFS_NAME);
        let mount = Mount::new(path, device.0.clone(), on_countdown);
        vfs::register_mount(&mount);
        SimDisk { mount, workers }
    }

    /// Mounts a device outside any simulated process.
    pub fn manual(name: &str, device: &SimDevice, workers: &ManualWorkers) -> SimDisk {
        SimDisk::new(name, device, WorkerMode::Manual(Arc::clone(workers)), || {})
    }

    /// Marks the process as dead, so that none of its further operations reach the device.
    pub fn mark_dead(&self) {
        self.mount.mark_dead();
    }

    /// Kills the process after `operations` more writes, syncs, deletions or other mutations.
    pub fn kill_after_ops(&self, operations: u64) {
        self.mount.kill_after_ops(operations);
    }

    fn failed(&self, action: &'static str, file: &str) -> impl Fn(SimDiskError) -> DiskError {
        let file = format!("{}/{file}", self.mount.path);
        move |failure| DiskError {
            action,
            file: file.clone(),
            source: match failure {
                SimDiskError::Io => io::Error::other("the simulated disk failed"),
                SimDiskError::Full => io::ErrorKind::StorageFull.into(),
                SimDiskError::NotFound => io::ErrorKind::NotFound.into(),
            },
        }
    }
}

impl Disk for SimDisk {
    fn sqlite_location(&self, file: &str) -> SqliteLocation {
        SqliteLocation {
            path: format!("{}/{file}", self.mount.path).into(),
            vfs: Some(vfs::VFS_NAME.to_owned()),
        }
    }

    fn read(&self, file: &str) -> Result<Option<Vec<u8>>, DiskError> {
        match self.mount.with_device(|device| device.read_file(file)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(SimDiskError::NotFound) => Ok(None),
            Err(failure) => Err(self.failed("read", file)(failure)),
        }
    }

    fn write(&self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let fields = [0, bytes.len() as u64];
        let replaced = self
            .mount
            .modify_device("replaced", file, fields, |device| {
                device.replace(file, bytes)
            });
        replaced.map_err(self.failed("write", file))
    }

    fn quarantine(&self, file: &str) -> Result<String, DiskError> {
        let failed = self.failed("quarantine", file);
        for n in 1..=QUARANTINE_MAX {
            let name = format!("{file}.damaged-{n}");
            let is_taken = self.mount.with_device(|device| Ok(device.exists(&name)));
            if !is_taken.map_err(&failed)? {
                let renamed = self
                    .mount
                    .modify_device("quarantine", file, [0, 0], |device| {
                        device.rename(file, &name)
                    });
                renamed.map_err(&failed)?;
                return Ok(name);
            }
        }
        Err(failed(SimDiskError::Full))
    }

    fn remove(&self, file: &str) -> Result<(), DiskError> {
        let removed = self
            .mount
            .modify_device("removed", file, [0, 0], |device| device.remove(file, true));
        match removed {
            Ok(()) | Err(SimDiskError::NotFound) => Ok(()),
            Err(failure) => Err(self.failed("remove", file)(failure)),
        }
    }

    fn spawn_worker(&self, _name: &str, worker: BoxFuture<'static, ()>) -> WorkerHandle {
        let (gone, end) = WorkerHandle::new();
        let worker = async move {
            worker.await;
            drop(gone);
        };
        match &self.workers {
            WorkerMode::Process(executor, process) => drop(executor.spawn(*process, worker)),
            WorkerMode::Manual(kept) => kept.lock().push(Box::pin(worker)),
        }
        end
    }

    fn flushed(&self) -> BoxFuture<'static, ()> {
        let done_at = self.mount.with_device(|device| Ok(device.syncs_done_at()));
        match done_at {
            Ok(Some(done_at)) => Box::pin(sleep_until(done_at)),
            _ => Box::pin(std::future::ready(())),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use ledger::{Entry, Fact, Head, Hlc, LaneId, StoreId, Table, Tables as _};
    use providers::SharedDisk;
    use storage::{Journal, RaftLogDb, StateDb, StorageError, WriteRetry};

    use super::*;

    pub(super) const STORE: StoreId = StoreId([7; 16]);
    pub(super) const LANE: LaneId = LaneId([2; 16]);
    const HEALTHY: DiskErrorRates = DiskErrorRates {
        reads_permille: 0,
        writes_permille: 0,
        syncs_permille: 0,
    };
    const FAILING_READS: DiskErrorRates = DiskErrorRates {
        reads_permille: 1_000,
        ..HEALTHY
    };
    const FAILING_SYNCS: DiskErrorRates = DiskErrorRates {
        syncs_permille: 1_000,
        ..HEALTHY
    };

    /// Opens a lane's databases and describes any that were quarantined.
    fn open(disk: SharedDisk) -> Result<Vec<String>, StorageError> {
        let (_journal, journal_aside) = Journal::open(disk.clone(), STORE)?;
        let (_log, log_aside) = RaftLogDb::open(disk.clone(), WriteRetry::disabled())?;
        let (_state, state_aside) = StateDb::open(disk)?;
        let quarantined = [journal_aside, log_aside, state_aside];
        Ok(quarantined
            .iter()
            .flatten()
            .map(ToString::to_string)
            .collect())
    }

    pub(super) fn mounted(device: &SimDevice, name: &str) -> Arc<SimDisk> {
        Arc::new(SimDisk::manual(name, device, &Arc::default()))
    }

    pub(super) fn new_device(seed: u64) -> SimDevice {
        SimDevice::new(SimRng::new(seed))
    }

    fn open_journal(device: &SimDevice, name: &str) -> (Journal, Arc<SimDisk>, ManualWorkers) {
        let workers = Arc::default();
        let disk = Arc::new(SimDisk::manual(name, device, &workers));
        let (journal, _) = Journal::open(disk.clone(), STORE).unwrap();
        (journal, disk, workers)
    }

    fn state_with_items(device: &SimDevice) -> (StateDb, Arc<SimDisk>) {
        let disk = mounted(device, "first");
        let (mut state, _) = StateDb::open(disk.clone()).unwrap();
        let written = state.writer.transaction(|tables| {
            for n in 0..2_000_u32 {
                tables
                    .set(Table::Item, &n.to_be_bytes(), Some(&[1; 100]))
                    .unwrap();
            }
            tables.set_applied_index(1)
        });

        written.unwrap();
        (state, disk)
    }

    /// Regression test for `power-cut-all` seed 3. SQLite uses a rollback journal while it switches a
    /// database to WAL mode. The deletion of that journal was not durable, so the next start rolled the
    /// database back to empty.
    #[tokio::test(start_paused = true)]
    async fn databases_survive_a_power_cut_at_any_point_during_creation() {
        let mut finished = 0;
        for seed in 0..150 {
            let device = new_device(seed);
            let first = mounted(&device, "first");
            first.kill_after_ops(1 + seed);
            finished += usize::from(open(first).is_ok());
            device.cut_power();
            let quarantined = open(mounted(&device, "second")).expect("the databases open");
            assert_eq!(quarantined, [""; 0], "seed {seed}");
        }
        assert!(
            finished > 10,
            "only {finished} runs opened the databases without crashing"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn migrations_wait_for_the_cluster_version_and_survive_any_power_cut() {
        use storage::{DatabaseKind, Migration, allow_migrations};
        const OLD: DatabaseKind = DatabaseKind {
            file: "migrated.db",
            application_id: 1,
            schema: "CREATE TABLE t (n); INSERT INTO t VALUES (1)",
            migrations: &[],
            durability: storage::Durability::EachCommit,
            auto_checkpoint_pages: 1,
            has_page_checksums: true,
            cache_kib: 8,
            verify: storage::skip_verification,
        };
        // Each statement appends a digit, so one that is skipped or repeated shows.
        const NEW: DatabaseKind = DatabaseKind {
            migrations: &[
                Migration {
                    since: 2,
                    sql: "UPDATE t SET n = n * 10 + 2; CREATE TABLE u AS SELECT zeroblob(30000)",
                },
                Migration {
                    since: 3,
                    sql: "DROP TABLE u; UPDATE t SET n = n * 10 + 3",
                },
                Migration {
                    since: 4,
                    sql: "UPDATE t SET n = n * 10 + 4",
                },
            ],
            ..OLD
        };
        let read = |disk: SharedDisk, kind, cluster_version| -> anyhow::Result<i64> {
            allow_migrations(&*disk, cluster_version)?;
            let (_, connection, quarantined) =
                storage::open_database(&disk, kind, Default::default())?;
            assert!(quarantined.is_none());
            Ok(connection.query_row("SELECT n FROM t", [], |row| row.get(0))?)
        };

        let mut finished = 0;
        for seed in 0..200 {
            let device = new_device(seed);
            assert_eq!(read(mounted(&device, "trial"), &NEW, 1).unwrap(), 1);
            assert_eq!(read(mounted(&device, "back"), &OLD, 1).unwrap(), 1);

            let cut = mounted(&device, "cut");
            cut.kill_after_ops(1 + seed);
            finished += usize::from(read(cut, &NEW, 3).is_ok());
            device.cut_power();

            let migrated = read(mounted(&device, "again"), &NEW, 3);
            assert_eq!(migrated.unwrap(), 123, "seed {seed}");
            let refused = read(mounted(&device, "old"), &OLD, 1).unwrap_err();
            assert!(matches!(refused.downcast(), Ok(StorageError::Newer { .. })));
        }
        assert!((10..190).contains(&finished), "{finished}");
    }

    /// Runs a future to completion by alternately polling it and the workers that it depends on.
    fn block_on<T>(workers: &ManualWorkers, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        let mut cx = Context::from_waker(Waker::noop());
        loop {
            if let Poll::Ready(output) = future.as_mut().poll(&mut cx) {
                return output;
            }
            let mut workers = workers.lock();
            workers.retain_mut(|worker| worker.as_mut().poll(&mut cx).is_pending());
        }
    }

    pub(super) fn entries(mut head: Head, count: u64) -> Vec<Entry> {
        let entries = (0..count).map(|_| {
            let hlc = Hlc::default().tick(1_000 + head.next_seq);
            head.append(ledger::CLUSTER_VERSION, STORE, LANE, hlc, Fact::LaneClosed)
        });
        entries.collect()
    }

    /// Starts a process that appends to the journal and is then killed. Returns the result of the append, and
    /// what the journal's next sequence number was before the append.
    fn append(device: &SimDevice, name: &str, count: u64) -> (Result<(), StorageError>, u64) {
        let (journal, disk, workers) = open_journal(device, name);
        let head = journal.head(LANE);
        let appended = block_on(&workers, journal.append(entries(head, count)));
        disk.mark_dead();
        (appended, head.next_seq)
    }

    /// Regression test for `bad-disks` seed 3 with failing syncs. After a failed sync, the next process
    /// assumed that the data it read back was durable and appended to it. A power cut then left a hole that
    /// lost all later entries.
    #[test]
    fn appends_after_a_failed_sync_and_restart_survive_a_power_cut() {
        for seed in 0..20 {
            let device = new_device(seed);
            append(&device, "1", 3).0.unwrap();
            let (journal, disk, workers) = open_journal(&device, "2");
            device.set_error_rates(FAILING_SYNCS);
            let more = entries(journal.head(LANE), 2);
            block_on(&workers, journal.append(more)).unwrap_err();
            disk.mark_dead();
            device.set_error_rates(HEALTHY);
            let (appended, began_at) = append(&device, "3", 2);
            appended.unwrap();
            device.cut_power();
            let (_, next) = append(&device, "4", 0);
            assert_eq!(next, began_at + 2, "seed {seed}");
        }
    }

    /// Regression test for `bad-disks` seed 1. A read failed inside a transaction and SQLite rolled back. The
    /// writer continued with a default value, and its remaining rows were committed individually.
    #[tokio::test(start_paused = true)]
    async fn a_failed_read_rolls_back_the_whole_transaction() {
        const KEY: [u8; 1] = [0];
        let device = new_device(1);
        let (_crashed, disk) = state_with_items(&device);
        disk.mark_dead();
        let (mut state, _) = StateDb::open(mounted(&device, "second")).unwrap();
        let outcome = state.writer.transaction(|tables| {
            device.set_error_rates(FAILING_READS);
            tables.get(Table::Item, &900_u32.to_be_bytes()).unwrap_err();
            device.set_error_rates(HEALTHY);
            // The writer ignores the error and continues.
            tables.set(Table::Stock, &KEY, Some(&[1])).unwrap_err();
            tables.set_applied_index(2).unwrap_err();
            Ok::<_, StorageError>(())
        });
        outcome.unwrap_err();
        assert_eq!(state.reader.applied_index().unwrap(), 1);
        let stock = state.reader.read(|tables| tables.get(Table::Stock, &KEY));
        assert_eq!(stock.unwrap().unwrap(), None);
    }

    #[test]
    fn a_flipped_bit_after_a_crash_loses_no_journal_entry() {
        let written = entries(Head::default(), 40);
        for seed in 0..100 {
            let device = new_device(seed);
            append(&device, "1", 40).0.unwrap();
            device
                .lock()
                .damage_random_file(device::DiskDamage::Bit)
                .unwrap();
            let (journal, ..) = open_journal(&device, "2");
            assert_eq!(
                journal.read(LANE, 1, 200, usize::MAX).unwrap(),
                written,
                "seed {seed}"
            );
        }
    }

    /// Regression test for `bad-disks` seed 22. The log was purged up to the applied index, and a power cut
    /// then lost the applied state.
    #[tokio::test(start_paused = true)]
    async fn a_state_that_was_made_durable_survives_a_power_cut() {
        let mut lost = 0;
        for seed in 0..20 {
            let device = new_device(seed);
            let disk = mounted(&device, "first");
            let (mut state, _) = StateDb::open(disk.clone()).unwrap();
            let apply = |state: &mut StateDb, index: u64| {
                let written = state
                    .writer
                    .transaction(|tables| tables.set_applied_index(index));
                written.unwrap();
            };
            apply(&mut state, 1);
            state.writer.make_durable().unwrap();
            apply(&mut state, 2);
            disk.mark_dead();
            drop(state);
            device.cut_power();
            let (state, _) = StateDb::open(mounted(&device, "second")).unwrap();
            let applied = state.reader.applied_index().unwrap();
            assert!(applied >= 1, "seed {seed}: {applied}");
            lost += usize::from(applied == 1);
        }
        assert!(
            lost > 0,
            "a power cut should lose state that was not made durable"
        );
    }

    /// The error shown to the operator must describe the disk failure that actually occurred.
    #[test]
    fn disk_errors_name_the_operation_that_failed() {
        let check = |errors: DiskErrorRates, expected: &[&str]| {
            let device = new_device(1);
            let (journal, _, workers) = open_journal(&device, "1");
            let first = entries(journal.head(LANE), 3);
            block_on(&workers, journal.append(first.clone())).unwrap();
            device.set_error_rates(errors);
            let more = entries(journal.head(LANE), 1);
            let error = match errors.reads_permille {
                0 => block_on(&workers, journal.append(more.clone())).unwrap_err(),
                _ => journal.read(LANE, 1, 3, usize::MAX).unwrap_err(),
            };
            for part in expected.iter().chain(&["system log"]) {
                assert!(error.to_string().contains(part), "{error}");
            }
            assert!(!error.to_string().contains("is full"), "{error}");
            device.set_error_rates(HEALTHY);
            assert_eq!(journal.read(LANE, 1, 9, usize::MAX).unwrap(), first);
            block_on(&workers, journal.append(more)).unwrap();
        };
        check(
            DiskErrorRates {
                writes_permille: 1_000,
                ..HEALTHY
            },
            &["rejected a write", "will be retried", "replace the disk"],
        );
        check(FAILING_SYNCS, &["failed to sync a write", "was discarded"]);
        check(
            FAILING_READS,
            &["failed a read", "nothing was changed", "Restart this lane"],
        );
    }

    /// Regression test: when the caller ignores a failed read, the error must describe that read. It used to
    /// describe the transaction that SQLite had already rolled back.
    #[tokio::test(start_paused = true)]
    async fn an_ignored_read_failure_is_reported_as_a_read_failure() {
        let device = new_device(1);
        let (state, disk) = state_with_items(&device);
        drop(state);
        disk.mark_dead();
        let (state, _) = StateDb::open(mounted(&device, "second")).unwrap();
        let read = |n: u32| {
            let key = n.to_be_bytes();
            state
                .reader
                .read(|tables| tables.get(Table::Item, &key).ok().flatten())
        };
        device.set_error_rates(FAILING_READS);
        let error = read(900).unwrap_err().to_string();
        assert!(error.contains("failed a read"), "{error}");
        assert!(!error.contains("no transaction"), "{error}");
        device.set_error_rates(HEALTHY);
        assert_eq!(read(900).unwrap(), Some(vec![1; 100]));
    }
}
