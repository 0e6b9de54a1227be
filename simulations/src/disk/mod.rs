//! A lane's data directory in memory, on a device that fails the way real devices do.
//!
//! [`SimDevice`] outlives processes. Its methods inject the faults: I/O errors, a full disk, slow syncs, bit
//! rot, a wiped disk, a cloned disk and power cuts. [`SimDisk`] is one process's handle to the device
//! (`providers::Disk`), and can kill that process after a given number of operations. SQLite accesses it
//! through a custom VFS ([`vfs`]), and small files are stored on the same device.
//!
//! Everything that a killed process (SIGKILL) wrote survives, while a power cut may discard unsynced data
//! (see [`device`]). The model does not reorder reads, lose synced data, or fail partway through a sync.

mod content;
pub mod device;
pub mod mount;
mod vfs;

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::BoxFuture;
use providers::{Disk, DiskError, SqliteLocation, WorkerHandle};
use tokio::time::Instant;

pub use device::{DeviceCounters, DiskErrorRates};

use crate::executor::{Executor, ProcessId};
use crate::random::SimRng;
use crate::store::CrashKind;
use device::{Device, PowerCutMode, SimDiskError};
use mount::Mount;

/// The maximum number of quarantined files with the same name.
const QUARANTINE_MAX: u32 = 10_000;

/// A lane's storage device, which persists across process restarts.
#[derive(Clone)]
pub struct SimDevice(Arc<Mutex<Device>>);

impl SimDevice {
    /// Creates an empty device.
    pub fn new(rng: SimRng) -> SimDevice {
        SimDevice(Arc::new(Mutex::new(Device::new(rng))))
    }

    fn lock(&self) -> MutexGuard<'_, Device> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the rates at which operations randomly fail with EIO.
    pub fn set_errors(&self, errors: DiskErrorRates) {
        let mut device = self.lock();
        device.mark_faulty();
        device.errors = errors;
    }

    /// Limits the device to `bytes` of additional data, or removes the limit if `None`.
    pub fn limit_free_space(&self, bytes: Option<usize>) {
        let mut device = self.lock();
        device.mark_faulty();
        device.capacity = bytes.map(|bytes| bytes + used_bytes(&device));
    }

    /// Returns whether the device was failing, full or corrupted at any time within the last `last`.
    pub fn was_faulty_within(&self, last: Duration) -> bool {
        self.lock().was_faulty_within(last)
    }

    /// Sets the minimum and maximum latency of a sync. `None` makes syncs instant.
    pub fn set_sync_latency(&self, takes: Option<(Duration, Duration)>) {
        self.lock().sync_latency = takes;
    }

    /// Returns whether syncs are currently slow.
    pub fn is_slow(&self) -> bool {
        let device = self.lock();
        device.sync_latency.is_some() || device.done_at().is_some_and(|at| at > Instant::now())
    }

    /// Flips a random bit after the first page of a file and returns its byte offset, or `None` if the file
    /// is too small.
    pub fn flip_random_bit(&self, file: &str) -> Option<usize> {
        self.lock().flip_random_bit(file)
    }

    /// Sets whether the device has unrepaired corruption, during which it counts as faulty.
    pub fn set_rot(&self, has_rot: bool) {
        let mut device = self.lock();
        device.mark_faulty();
        device.has_rot = has_rot;
    }

    /// Erases all files. The lane must not be running.
    pub fn wipe(&self) {
        self.lock().wipe();
    }

    /// Replaces this device's contents with the durable contents of `other`. This lane must not be running.
    pub fn clone_from_device(&self, other: &SimDevice) {
        if !Arc::ptr_eq(&self.0, &other.0) {
            self.lock().clone_from_device(&mut other.lock());
        }
    }

    /// Simulates a power cut, in which unsynced writes are lost, kept or torn. The lane must already be
    /// stopped.
    pub fn power_cut(&self) {
        self.lock().power_cut(PowerCutMode::AnyPart);
    }

    /// Applies the effect of a crash of the given kind to unsynced data.
    pub fn apply_crash(&self, death: CrashKind) {
        match death {
            CrashKind::Killed => {}
            CrashKind::PowerCut => self.power_cut(),
            CrashKind::TornPowerCut => self.lock().power_cut(PowerCutMode::TornWrites),
        }
    }

    /// Returns the names of all files.
    pub fn files(&self) -> Vec<String> {
        self.lock().names()
    }

    /// Returns the total size of all files.
    pub fn bytes(&self) -> usize {
        used_bytes(&self.lock())
    }

    /// Returns the operation counts so far.
    pub fn counters(&self) -> DeviceCounters {
        self.lock().counters
    }
}

fn used_bytes(device: &Device) -> usize {
    let names = device.names().into_iter();
    names.filter_map(|name| device.len(&name).ok()).sum()
}

/// Determines how a disk's background workers are run.
#[derive(Clone)]
pub enum Workers {
    /// The workers run as tasks of a simulated process.
    Process(Executor, ProcessId),
    /// The workers are collected in a list for the caller to poll.
    Manual(Arc<Mutex<Vec<BoxFuture<'static, ()>>>>),
}

/// One process's handle to a device.
pub struct SimDisk {
    mount: Arc<Mount>,
    workers: Workers,
}

impl SimDisk {
    /// Opens the device. `name` is the directory name and must be unique within a simulation. `on_countdown`
    /// is called when the countdown set by [`SimDisk::die_after`] expires, after which no operation reaches
    /// the device.
    pub fn new(
        name: &str,
        device: &SimDevice,
        workers: Workers,
        on_countdown: impl Fn() + Send + Sync + 'static,
    ) -> SimDisk {
        let path = format!("/{}/{name}", vfs::VFS);
        let mount = Mount::new(path, device.0.clone(), on_countdown);
        vfs::register(&mount);
        SimDisk { mount, workers }
    }

    /// Marks the process as dead, so that none of its further operations reach the device.
    pub fn die(&self) {
        self.mount.die();
    }

    /// Kills the process after `operations` more writes, syncs, deletions or other mutations.
    pub fn die_after(&self, operations: u64) {
        self.mount.die_after(operations);
    }

    fn failed(&self, action: &'static str, file: &str) -> impl Fn(SimDiskError) -> DiskError {
        let file = format!("{}/{file}", self.mount.path());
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
    fn sqlite(&self, file: &str) -> SqliteLocation {
        SqliteLocation {
            path: PathBuf::from(format!("{}/{file}", self.mount.path())),
            vfs: Some(vfs::VFS.to_owned()),
        }
    }

    fn read(&self, file: &str) -> Result<Option<Vec<u8>>, DiskError> {
        match self.mount.with(|device| device.read_whole(file)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(SimDiskError::NotFound) => Ok(None),
            Err(failure) => Err(self.failed("read", file)(failure)),
        }
    }

    fn write(&self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let fields = [0, bytes.len() as u64];
        let replaced = self.mount.change("replaced", file, fields, |device| {
            device.replace(file, bytes)
        });
        replaced.map_err(self.failed("write", file))
    }

    fn quarantine(&self, file: &str) -> Result<String, DiskError> {
        let failed = self.failed("quarantine", file);
        for n in 1..=QUARANTINE_MAX {
            let name = format!("{file}.damaged-{n}");
            let is_taken = self.mount.with(|device| Ok(device.exists(&name)));
            if !is_taken.map_err(&failed)? {
                let renamed = self.mount.change("quarantine", file, [0, 0], |device| {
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
            .change("removed", file, [0, 0], |device| device.remove(file, true));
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
            Workers::Process(executor, process) => drop(executor.spawn(*process, worker)),
            Workers::Manual(kept) => kept
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .push(Box::pin(worker)),
        }
        end
    }

    fn flushed(&self) -> BoxFuture<'static, ()> {
        let done_at = self.mount.with(|device| Ok(device.done_at()));
        match done_at {
            Ok(Some(done_at)) => Box::pin(tokio::time::sleep_until(done_at)),
            _ => Box::pin(std::future::ready(())),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use ledger::{Entry, EntryBody, Fact, Head, Hlc, LaneId, StoreId, Table, Tables as _};
    use providers::SharedDisk;
    use storage::{Journal, RaftLogDb, StateDb, StorageError, WriteRetry};

    use super::*;

    const LANE: LaneId = LaneId([2; 16]);

    /// Opens a lane's databases and describes any that were quarantined.
    fn open(disk: &SharedDisk) -> Result<Vec<String>, StorageError> {
        let (_journal, journal_aside) = Journal::open(disk.clone(), StoreId([7; 16]))?;
        let (_log, log_aside) = RaftLogDb::open(disk.clone(), WriteRetry::disabled())?;
        let (_state, state_aside) = StateDb::open(disk.clone())?;
        let aside = [journal_aside, log_aside, state_aside];
        Ok(aside.iter().flatten().map(ToString::to_string).collect())
    }

    fn mounted(device: &SimDevice, name: &str) -> SimDisk {
        SimDisk::new(name, device, Workers::Manual(Arc::default()), || {})
    }

    /// Regression test for `power-cut-all` seed 3. The rollback journal used to switch a database to WAL mode
    /// was not deleted durably, so the next start rolled the database back to empty.
    #[tokio::test(start_paused = true)]
    async fn databases_survive_a_power_cut_at_any_point_during_creation() {
        let mut finished = 0;
        for seed in 0..150 {
            let device = SimDevice::new(SimRng::new(seed));
            let first = mounted(&device, "first");
            first.die_after(1 + seed);
            finished += usize::from(open(&(Arc::new(first) as SharedDisk)).is_ok());
            device.power_cut();
            let second: SharedDisk = Arc::new(mounted(&device, "second"));
            let aside = open(&second).expect("the databases open");
            assert_eq!(aside, [""; 0], "seed {seed}");
        }
        assert!(
            finished > 10,
            "only {finished} runs opened the databases without crashing"
        );
    }

    type WorkerList = Arc<Mutex<Vec<BoxFuture<'static, ()>>>>;

    /// Polls a future and the workers it depends on, in turn, until it completes.
    fn block_on<T>(workers: &WorkerList, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        let mut cx = Context::from_waker(Waker::noop());
        loop {
            if let Poll::Ready(answer) = future.as_mut().poll(&mut cx) {
                return answer;
            }
            let mut workers = workers.lock().unwrap();
            workers.retain_mut(|worker| worker.as_mut().poll(&mut cx).is_pending());
        }
    }

    fn entries(mut head: Head, count: u64) -> Vec<Entry> {
        let entries = (0..count).map(|_| {
            let entry = Entry::seal(&EntryBody {
                v: ledger::CLUSTER_VERSION,
                store: StoreId([7; 16]),
                lane: LANE,
                seq: head.next_seq,
                prev: head.hash,
                hlc: Hlc::default().tick(1_000 + head.next_seq),
                fact: Fact::LaneClosed,
            });
            head = Head {
                next_seq: entry.seq + 1,
                hash: entry.hash(),
            };
            entry
        });
        entries.collect()
    }

    /// Starts a process that appends to the journal and is then killed. Returns the result of the append and
    /// the next sequence number at startup.
    fn append(device: &SimDevice, name: &str, count: u64) -> (Result<(), StorageError>, u64) {
        let workers = WorkerList::default();
        let disk = SimDisk::new(name, device, Workers::Manual(workers.clone()), || {});
        let disk = Arc::new(disk);
        let (journal, _) = Journal::open(disk.clone(), StoreId([7; 16])).unwrap();
        let head = journal.head(LANE);
        let appended = block_on(&workers, journal.append(entries(head, count)));
        disk.die();
        (appended, head.next_seq)
    }

    /// Regression test for `bad-disks` seed 3 with failing syncs. After a failed sync, the next process
    /// assumed that the data it read back was durable and appended to it. A power cut then left a hole that
    /// lost all later entries.
    #[test]
    fn appends_after_a_failed_sync_and_restart_survive_a_power_cut() {
        let broken = DiskErrorRates {
            syncs_permille: 1_000,
            ..DiskErrorRates::default()
        };
        for seed in 0..20 {
            let device = SimDevice::new(SimRng::new(seed));
            append(&device, "1", 3).0.unwrap();
            let workers = WorkerList::default();
            let disk = SimDisk::new("2", &device, Workers::Manual(workers.clone()), || {});
            let disk = Arc::new(disk);
            let (journal, _) = Journal::open(disk.clone(), StoreId([7; 16])).unwrap();
            device.set_errors(broken);
            let more = entries(journal.head(LANE), 2);
            block_on(&workers, journal.append(more)).unwrap_err();
            disk.die();
            device.set_errors(DiskErrorRates::default());
            let (appended, began_at) = append(&device, "3", 2);
            appended.unwrap();
            device.power_cut();
            let (_, next) = append(&device, "4", 0);
            assert_eq!(next, began_at + 2, "seed {seed}");
        }
    }

    /// Regression test for `bad-disks` seed 1. A read failed inside a transaction and SQLite rolled back. The
    /// writer continued with a default value, and its remaining rows were committed individually.
    #[tokio::test(start_paused = true)]
    async fn a_failed_read_rolls_back_the_whole_transaction() {
        const KEY: [u8; 1] = [0];
        let device = SimDevice::new(SimRng::new(1));
        let fill = |state: &mut StateDb| {
            state.writer.transaction(|tables| {
                for n in 0..2_000_u32 {
                    let key = n.to_be_bytes();
                    tables.set(Table::Item, &key, Some(&[1; 100])).unwrap();
                }
                tables.set_applied_index(1)
            })
        };
        let disk = Arc::new(mounted(&device, "first"));
        let (mut state, _) = StateDb::open(disk.clone()).unwrap();
        fill(&mut state).unwrap();
        disk.die();
        let (mut state, _) = StateDb::open(Arc::new(mounted(&device, "second"))).unwrap();
        let outcome = state.writer.transaction(|tables| {
            device.set_errors(DiskErrorRates {
                reads_permille: 1_000,
                ..DiskErrorRates::default()
            });
            tables.get(Table::Item, &900_u32.to_be_bytes()).unwrap_err();
            device.set_errors(DiskErrorRates::default());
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

    /// If a bit flips in a long-durable page while a lane is running, every journal read must either return
    /// the original data or report corruption.
    #[test]
    fn a_flipped_bit_never_yields_wrong_journal_entries() {
        let (mut damaged, mut harmless) = (0, 0);
        for seed in 0..200 {
            let device = SimDevice::new(SimRng::new(seed));
            append(&device, "1", 120).0.unwrap();
            let disk: SharedDisk = Arc::new(mounted(&device, "2"));
            let written = entries(Head::default(), 120);
            // Opening the journal checkpoints the write-ahead log into the database.
            let (journal, _) = Journal::open(disk.clone(), StoreId([7; 16])).unwrap();
            assert!(
                device.flip_random_bit("journal.db").is_some(),
                "seed {seed}"
            );
            match journal.read(LANE, 1, 200, usize::MAX) {
                Ok(read) => {
                    assert!(written.starts_with(&read), "seed {seed}: {read:?}");
                    harmless += 1;
                }
                Err(StorageError::Damaged { .. }) => {
                    assert!(journal.damage().is_some(), "seed {seed}");
                    damaged += 1;
                }
                Err(other) => panic!("seed {seed}: {other}"),
            }
        }
        assert!(damaged > 100 && harmless > 0, "{damaged} {harmless}");
    }

    /// Regression test for `bad-disks` seed 22. The log was purged up to the applied index, and a power cut
    /// then lost the applied state.
    #[tokio::test(start_paused = true)]
    async fn a_state_that_was_made_durable_survives_a_power_cut() {
        let mut lost = 0;
        for seed in 0..20 {
            let device = SimDevice::new(SimRng::new(seed));
            let disk = Arc::new(mounted(&device, "first"));
            let (mut state, _) = StateDb::open(disk.clone()).unwrap();
            let apply = |state: &mut StateDb, index: u64| {
                let written: Result<(), StorageError> = state
                    .writer
                    .transaction(|tables| tables.set_applied_index(index));
                written.unwrap();
            };
            apply(&mut state, 1);
            state.writer.make_durable().unwrap();
            apply(&mut state, 2);
            disk.die();
            drop(state);
            device.power_cut();
            let (state, _) = StateDb::open(Arc::new(mounted(&device, "second"))).unwrap();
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
            let device = SimDevice::new(SimRng::new(1));
            let workers = WorkerList::default();
            let disk = SimDisk::new("1", &device, Workers::Manual(workers.clone()), || {});
            let (journal, _) = Journal::open(Arc::new(disk), StoreId([7; 16])).unwrap();
            let first = entries(journal.head(LANE), 3);
            block_on(&workers, journal.append(first.clone())).unwrap();
            device.set_errors(errors);
            let more = entries(journal.head(LANE), 1);
            let error = match errors.reads_permille {
                0 => block_on(&workers, journal.append(more.clone())).unwrap_err(),
                _ => journal.read(LANE, 1, 3, usize::MAX).unwrap_err(),
            };
            for part in expected.iter().chain(&["system log"]) {
                assert!(error.to_string().contains(part), "{error}");
            }
            assert!(!error.to_string().contains("is full"), "{error}");
            device.set_errors(DiskErrorRates::default());
            assert_eq!(journal.read(LANE, 1, 9, usize::MAX).unwrap(), first);
            block_on(&workers, journal.append(more)).unwrap();
        };
        let errors = DiskErrorRates::default();
        check(
            DiskErrorRates {
                writes_permille: 1_000,
                ..errors
            },
            &["rejected a write", "will be retried", "replace the disk"],
        );
        check(
            DiskErrorRates {
                syncs_permille: 1_000,
                ..errors
            },
            &["failed to sync a write", "was discarded"],
        );
        check(
            DiskErrorRates {
                reads_permille: 1_000,
                ..errors
            },
            &["failed a read", "nothing was changed", "Restart this lane"],
        );
    }

    /// If the caller ignored a failed read, the error used to be about the transaction that SQLite had
    /// already rolled back. It must be about the read.
    #[tokio::test(start_paused = true)]
    async fn an_ignored_read_failure_is_reported_as_a_read_failure() {
        let device = SimDevice::new(SimRng::new(1));
        let disk = Arc::new(mounted(&device, "first"));
        let (mut state, _) = StateDb::open(disk.clone()).unwrap();
        let filled = state.writer.transaction(|tables| {
            for n in 0..2_000_u32 {
                let row = tables.set(Table::Item, &n.to_be_bytes(), Some(&[1; 100]));
                row.unwrap();
            }
            tables.set_applied_index(1)
        });
        filled.unwrap();
        drop(state);
        disk.die();
        let (state, _) = StateDb::open(Arc::new(mounted(&device, "second"))).unwrap();
        let read = |n: u32| {
            let key = n.to_be_bytes();
            state
                .reader
                .read(|tables| tables.get(Table::Item, &key).ok().flatten())
        };
        device.set_errors(DiskErrorRates {
            reads_permille: 1_000,
            ..DiskErrorRates::default()
        });
        let error = read(900).unwrap_err().to_string();
        assert!(error.contains("failed a read"), "{error}");
        assert!(!error.contains("no transaction"), "{error}");
        device.set_errors(DiskErrorRates::default());
        assert_eq!(read(900).unwrap(), Some(vec![1; 100]));
    }
}
