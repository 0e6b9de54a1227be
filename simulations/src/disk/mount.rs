//! One process's view of a device: open files, their locks, and the memory shared by SQLite connections.
//!
//! Invariant: once its process is dead, a mount neither reads nor modifies the device, and every operation on
//! an open file fails.

use std::cell::UnsafeCell;
use std::collections::BTreeMap;
use std::ffi::{c_int, c_void};
use std::mem;
use std::ops::Range;
use std::ptr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::Mutex;
use rusqlite::ffi::{
    self, SQLITE_LOCK_EXCLUSIVE as EXCLUSIVE, SQLITE_LOCK_NONE as NONE,
    SQLITE_LOCK_PENDING as PENDING, SQLITE_LOCK_RESERVED as RESERVED, SQLITE_LOCK_SHARED as SHARED,
};

use super::device::{Device, DeviceResult, SimDiskError};
use crate::trace::{self, TraceKind};

/// The size of one region of the memory shared by a database's connections (SQLite's WAL index).
pub const REGION_BYTES: usize = 32 * 1024;
/// The number of locks on the shared memory.
const SHM_LOCKS: usize = ffi::SQLITE_SHM_NLOCK as usize;

/// A SQLite file lock level. Higher levels compare greater.
type LockLevel = c_int;

/// A shared memory region. It is aligned for SQLite, never moves, and is accessed only by SQLite.
#[repr(C, align(8))]
struct Region(UnsafeCell<[u8; REGION_BYTES]>);

/// The memory and locks shared by all connections to one database.
#[derive(Default)]
struct Shm {
    mapped_by: usize,
    regions: Vec<Box<Region>>,
    /// For each lock, the number of handles that hold it in shared mode, or -1 if it is held exclusively.
    locks: [i32; SHM_LOCKS],
}

#[derive(Default)]
struct Shared {
    handles_opened: u64,
    /// For each file, the lock level of every handle that holds a lock.
    locks: BTreeMap<Arc<str>, BTreeMap<u64, LockLevel>>,
    shms: BTreeMap<Arc<str>, Shm>,
}

/// Kills the process that the mount belongs to.
type OnCountdown = Box<dyn Fn() + Send + Sync>;

/// A device as mounted by one process.
pub struct Mount {
    pub path: String,
    tag: u64,
    device: Arc<Mutex<Device>>,
    dead: AtomicBool,
    /// The number of operations until the process is killed, or 0 if no countdown is set.
    operations_left: AtomicU64,
    on_countdown: OnCountdown,
    shared: Mutex<Shared>,
}

impl Mount {
    /// Mounts a device. `on_countdown` is called when the countdown set by [`Mount::kill_after_ops`] expires.
    pub fn new(
        path: String,
        device: Arc<Mutex<Device>>,
        on_countdown: impl Fn() + Send + Sync + 'static,
    ) -> Arc<Mount> {
        Arc::new(Mount {
            tag: trace::hash_bytes(path.as_bytes()),
            path,
            device,
            dead: AtomicBool::new(false),
            operations_left: AtomicU64::new(0),
            on_countdown: Box::new(on_countdown),
            shared: Mutex::default(),
        })
    }

    /// Marks the process as dead, so that none of its further operations reach the device.
    pub fn mark_dead(&self) {
        self.dead.store(true, Ordering::Relaxed);
    }

    /// Kills the process after `operations` more operations that modify the device.
    pub fn kill_after_ops(&self, operations: u64) {
        self.operations_left
            .store(operations.max(1), Ordering::Relaxed);
    }

    pub fn is_dead(&self) -> bool {
        self.dead.load(Ordering::Relaxed)
    }

    /// Runs `work` on the device, or fails if the process is dead.
    pub fn with_device<T>(
        &self,
        work: impl FnOnce(&mut Device) -> DeviceResult<T>,
    ) -> DeviceResult<T> {
        if self.is_dead() {
            Err(SimDiskError::Io)
        } else {
            work(&mut self.device.lock())
        }
    }

    /// Like [`Mount::with_device`], but for operations that modify the device. Each call counts toward the
    /// number of operations after which the process is killed.
    pub fn modify_device<T>(
        &self,
        operation: &'static str,
        file: &str,
        [one, other]: [u64; 2],
        work: impl FnOnce(&mut Device) -> DeviceResult<T>,
    ) -> DeviceResult<T> {
        if self.is_dead() {
            return Err(SimDiskError::Io);
        }
        let left = self.operations_left.load(Ordering::Relaxed);
        if left > 0 {
            self.operations_left.store(left - 1, Ordering::Relaxed);
            if left == 1 {
                self.mark_dead();
                (self.on_countdown)();
                return Err(SimDiskError::Io);
            }
        }
        let done = work(&mut self.device.lock());
        let outcome = u64::from(done.is_err());
        trace::record(TraceKind::Disk, &[self.tag, one, other, outcome], || {
            let failed = if done.is_err() { " failed" } else { "" };
            format!("{}/{file} {operation} {one} {other}{failed}", self.path)
        });
        done
    }

    pub fn has_content(&self, file: &str) -> bool {
        let len = self.with_device(|device| device.file_len(file));
        len.is_ok_and(|len| len > 0)
    }

    /// Deletes a file, and returns SQLite's result code.
    pub fn delete(&self, file: &str, durable: bool) -> c_int {
        let fields = [u64::from(durable), 0];
        match self.modify_device("deleted", file, fields, |device| {
            device.remove(file, durable)
        }) {
            Ok(()) => ffi::SQLITE_OK,
            Err(SimDiskError::NotFound) => ffi::SQLITE_IOERR_DELETE_NOENT,
            Err(_) => ffi::SQLITE_IOERR_DELETE,
        }
    }
}

/// An open file.
pub struct Handle {
    mount: Arc<Mount>,
    file: Arc<str>,
    number: u64,
    delete_at_close: bool,
    maps_shm: bool,
    /// For each shared-memory lock, whether this handle holds it in shared (non-exclusive) mode.
    shm_shared: [bool; SHM_LOCKS],
    shm_exclusive: [bool; SHM_LOCKS],
}

impl Handle {
    /// Opens a file with SQLite's `flags`.
    pub fn open(mount: Arc<Mount>, file: String, flags: c_int) -> DeviceResult<Handle> {
        let has = |flag: c_int| flags & flag != 0;
        mount.with_device(|device| match device.exists(&file) {
            true if has(ffi::SQLITE_OPEN_EXCLUSIVE) => Err(SimDiskError::Io),
            false if !has(ffi::SQLITE_OPEN_CREATE) => Err(SimDiskError::NotFound),
            _ => {
                device.create(&file);
                Ok(())
            }
        })?;

        let number = {
            let mut shared = mount.shared.lock();
            shared.handles_opened += 1;
            shared.handles_opened
        };
        Ok(Handle {
            mount,
            file: file.into(),
            number,
            delete_at_close: has(ffi::SQLITE_OPEN_DELETEONCLOSE),
            maps_shm: false,
            shm_shared: [false; SHM_LOCKS],
            shm_exclusive: [false; SHM_LOCKS],
        })
    }

    pub fn read(&self, offset: usize, into: &mut [u8]) -> DeviceResult<usize> {
        self.mount
            .with_device(|device| device.read(&self.file, offset, into))
    }

    pub fn write(&self, offset: usize, bytes: &[u8]) -> DeviceResult {
        let fields = [offset as u64, bytes.len() as u64];
        self.mount
            .modify_device("written", &self.file, fields, |device| {
                device.write(&self.file, offset, bytes)
            })
    }

    pub fn truncate(&self, len: usize) -> DeviceResult {
        self.mount
            .modify_device("truncated", &self.file, [len as u64, 0], |device| {
                device.truncate(&self.file, len)
            })
    }

    pub fn sync(&self) -> DeviceResult {
        self.mount
            .modify_device("synced", &self.file, [0, 0], |device| {
                device.sync(&self.file)
            })
    }

    pub fn size_bytes(&self) -> DeviceResult<usize> {
        self.mount.with_device(|device| device.file_len(&self.file))
    }

    /// Raises this handle's lock to `level`, and returns SQLite's result code.
    pub fn lock(&self, level: LockLevel) -> c_int {
        let mut shared = self.mount.shared.lock();
        let locks = shared.locks.entry(self.file.clone()).or_default();
        let mine = locks.get(&self.number).copied().unwrap_or(NONE);
        if mine >= level {
            return ffi::SQLITE_OK;
        }
        let others = locks.iter().filter(|(number, _)| **number != self.number);
        let highest = others.map(|(_, level)| *level).max().unwrap_or(NONE);
        let (granted, busy) = match level {
            SHARED if highest >= PENDING => (mine, true),
            SHARED => (SHARED, false),
            _ if highest >= RESERVED => (mine, true),
            // Block new readers while the existing ones finish.
            EXCLUSIVE if highest >= SHARED => (PENDING, true),
            level => (level, false),
        };
        if granted > NONE {
            locks.insert(self.number, granted);
        }
        if busy {
            ffi::SQLITE_BUSY
        } else {
            ffi::SQLITE_OK
        }
    }

    pub fn unlock(&self, level: LockLevel) {
        let mut shared = self.mount.shared.lock();
        let Some(locks) = shared.locks.get_mut(&self.file) else {
            return;
        };
        match level {
            NONE => drop(locks.remove(&self.number)),
            level => drop(locks.insert(self.number, level)),
        }
    }

    /// Returns whether any handle holds a reserved or stronger lock.
    pub fn is_reserved(&self) -> bool {
        let shared = self.mount.shared.lock();
        let locks = shared.locks.get(&self.file);
        locks.is_some_and(|locks| locks.values().any(|level| *level >= RESERVED))
    }

    /// Maps a shared memory region. Returns null if the region does not exist and `extend` is false.
    pub fn shm_map(&mut self, region: usize, extend: bool) -> *mut c_void {
        let mut shared = self.mount.shared.lock();
        let shm = shared.shms.entry(self.file.clone()).or_default();
        if !self.maps_shm {
            self.maps_shm = true;
            shm.mapped_by += 1;
        }
        while extend && shm.regions.len() <= region {
            let empty = Region(UnsafeCell::new([0; REGION_BYTES]));
            shm.regions.push(Box::new(empty));
        }
        let region = shm.regions.get(region);
        region.map_or(ptr::null_mut(), |region| region.0.get().cast())
    }

    pub fn shm_lock(&mut self, slots: Range<usize>, shared_lock: bool) -> c_int {
        let mut shared = self.mount.shared.lock();
        let shm = shared.shms.entry(self.file.clone()).or_default();
        for slot in slots.clone() {
            let held = shm.locks[slot];
            let is_free = if shared_lock {
                held >= 0
            } else {
                // A shared lock can be upgraded if this handle is its only holder.
                held == i32::from(self.shm_shared[slot])
            };
            if !is_free && !self.shm_exclusive[slot] {
                return ffi::SQLITE_BUSY;
            }
        }
        for slot in slots {
            if !shared_lock {
                shm.locks[slot] = -1;
                self.shm_exclusive[slot] = true;
            } else if !self.shm_shared[slot] {
                shm.locks[slot] += 1;
            }
            self.shm_shared[slot] = shared_lock;
        }
        ffi::SQLITE_OK
    }

    pub fn shm_unlock(&mut self, slots: Range<usize>) {
        let mut shared = self.mount.shared.lock();
        let Some(shm) = shared.shms.get_mut(&self.file) else {
            return;
        };
        for slot in slots {
            if mem::take(&mut self.shm_exclusive[slot]) {
                shm.locks[slot] = 0;
            }
            if mem::take(&mut self.shm_shared[slot]) {
                shm.locks[slot] -= 1;
            }
        }
    }

    /// Unmaps the shared memory, which is freed when the last handle unmaps it.
    pub fn shm_unmap(&mut self) {
        self.shm_unlock(0..SHM_LOCKS);
        if !mem::take(&mut self.maps_shm) {
            return;
        }
        let mut shared = self.mount.shared.lock();
        if let Some(shm) = shared.shms.get_mut(&self.file) {
            shm.mapped_by -= 1;
            if shm.mapped_by == 0 {
                shared.shms.remove(&self.file);
            }
        }
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.shm_unmap();
        self.unlock(NONE);
        if self.delete_at_close {
            // It is fine if the file is already gone.
            self.mount.delete(&self.file, false);
        }
    }
}
