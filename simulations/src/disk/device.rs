//! The simulated device behind a lane's data directory: in-memory files with a model of what survives a power
//! cut.
//!
//! Invariants: synced data survives everything except bit rot and wiping. Unsynced data survives a process
//! exit, but a power cut may lose whole writes or individual sectors of a write. Data covered by a failed
//! sync never becomes durable, as on real devices.
//!
//! A slow device returns from a sync before completing it, because virtual time cannot pass inside SQLite.
//! Callers wait until `syncs_done_at` before acknowledging anything. A real process would still be blocked in
//! the sync, so a power cut discards all writes issued after an incomplete sync.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::mem;
use std::ops::Range;
use std::time::Duration;

use tokio::time::Instant;

use super::content::Content;
use crate::random::SimRng;
use crate::store::CrashKind;

/// The size of a sector, in bytes. A power cut either keeps or loses a whole sector of a write.
const SECTOR_BYTES: usize = 512;
/// Synced data beyond this offset leaves memory, except in write-ahead logs, which are constantly rewritten.
const RESIDENT_BYTES_MAX: usize = 2 * 1024 * 1024;

/// A write that has not been synced. Its data normally stays in the file itself. A copy is made only if that
/// range is overwritten before a sync.
struct UnsyncedWrite {
    number: u64,
    change: Change,
    /// The written data, if the file has since been overwritten at that range.
    saved: Option<Vec<u8>>,
}

enum Change {
    Write(Range<usize>),
    Truncate(usize),
}

impl UnsyncedWrite {
    /// Returns the data that this write put at `range`, given the file's current contents `now`.
    fn written(&self, range: &Range<usize>, now: &Content) -> Cow<'_, [u8]> {
        match &self.saved {
            Some(bytes) => Cow::Borrowed(bytes),
            None => Cow::Owned(now.read_range(range.clone())),
        }
    }

    /// Applies this change to the durable contents, given the file's current contents `now`.
    fn apply(&self, now: &Content, durable: &mut Content) {
        match &self.change {
            Change::Write(place) => durable.write(place.start, &self.written(place, now)),
            Change::Truncate(len) => durable.truncate(*len),
        }
    }
}

#[derive(Default)]
struct File {
    /// The contents as processes see them.
    now: Content,
    /// The contents on stable storage, or `None` if the directory entry is not durable yet.
    durable: Option<Content>,
    unsynced: Vec<UnsyncedWrite>,
    /// The start and the number of each write whose data is not saved, by its end. These writes never overlap.
    unsaved: BTreeMap<usize, (usize, u64)>,
    /// Whether a sync has failed, leaving data in `now` that will never become durable.
    has_failed_sync: bool,
}

impl File {
    /// Creates a file that is already fully durable.
    fn from_durable(content: Content) -> File {
        File {
            durable: Some(content.clone()),
            now: content,
            ..File::default()
        }
    }

    /// Records a change that is about to be made to `now`.
    fn record(&mut self, number: u64, change: Change) {
        if self.unsynced.is_empty() {
            self.unsaved.clear();
        }
        match &change {
            Change::Write(place) => {
                self.save_overwritten(place);
                if !place.is_empty() {
                    self.unsaved.insert(place.end, (place.start, number));
                }
            }
            Change::Truncate(len) => self.save_overwritten(&(*len..usize::MAX)),
        }
        self.unsynced.push(UnsyncedWrite {
            number,
            change,
            saved: None,
        });
    }

    /// Saves the data of any unsynced writes in a range that is about to be overwritten.
    fn save_overwritten(&mut self, place: &Range<usize>) {
        while let Some((&end, &(start, number))) = self.unsaved.range(place.start + 1..).next()
            && start < place.end
        {
            self.unsaved.remove(&end);
            // The write may have been synced since.
            if let Ok(at) = self
                .unsynced
                .binary_search_by_key(&number, |write| write.number)
            {
                self.unsynced[at].saved = Some(self.now.read_range(start..end));
            }
        }
    }
}

/// A sync that has not completed yet.
struct PendingSync {
    file: String,
    /// The number of the last write that this sync makes durable.
    up_to: u64,
    done_at: Instant,
}

/// The failure rates of device operations, per thousand.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskErrorRates {
    pub reads_permille: u64,
    pub writes_permille: u64,
    pub syncs_permille: u64,
}

/// The reason that a device operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SimDiskError {
    /// EIO.
    Io,
    /// ENOSPC.
    Full,
    NotFound,
}

pub type DeviceResult<T = ()> = Result<T, SimDiskError>;

/// A lane's simulated storage device.
#[derive(Default)]
pub struct Device {
    /// The bytes that were damaged in each file, by offset.
    flips: BTreeMap<String, BTreeMap<usize, Vec<u8>>>,
    rng: SimRng,
    files: BTreeMap<String, File>,
    /// Files whose removal is not durable yet.
    removed: BTreeMap<String, File>,
    writes: u64,
    pending: Vec<PendingSync>,
    pub errors: DiskErrorRates,
    /// The maximum total size of all files, in bytes.
    pub capacity: Option<usize>,
    /// The minimum and maximum latency of a sync.
    pub sync_latency: Option<(Duration, Duration)>,
    /// When the last slow sync completes.
    pub slow_until: Option<Instant>,
    /// When the device last started or stopped failing, or being corrupted.
    pub unreliable_at: Option<Instant>,
    /// Whether the device has a flipped bit that has not been repaired.
    pub has_rot: bool,
    /// Whether the device has ever been corrupted.
    pub had_rot: bool,
    /// When the device last became faulty or recovered. A device is faulty while it is failing, full or
    /// corrupted.
    faulty_at: Option<Instant>,
}

#[derive(Clone, Copy, PartialEq, derive_more::Display)]
pub enum DiskDamage {
    #[display("a bit flips")]
    Bit,
    #[display("a sector goes bad")]
    Sector,
}

impl Device {
    pub fn new(rng: SimRng) -> Device {
        Device {
            rng,
            ..Device::default()
        }
    }

    pub fn mark_faulty(&mut self) {
        self.faulty_at = Some(Instant::now());
    }

    /// Returns whether the device was failing, full or corrupted at any time in the past `window`.
    pub fn was_faulty_within(&self, window: Duration) -> bool {
        self.errors != DiskErrorRates::default()
            || self.capacity.is_some()
            || self.has_rot
            || self.faulty_at.is_some_and(|at| at.elapsed() <= window)
    }

    pub fn exists(&self, file: &str) -> bool {
        self.files.contains_key(file)
    }

    pub fn file_names(&self) -> Vec<String> {
        self.files.keys().cloned().collect()
    }

    pub fn file_len(&self, file: &str) -> DeviceResult<usize> {
        let file = self.files.get(file).ok_or(SimDiskError::NotFound)?;
        Ok(file.now.len())
    }

    pub fn used_bytes(&self) -> usize {
        self.files.values().map(|file| file.now.len()).sum()
    }

    /// Creates the file if it does not exist.
    pub fn create(&mut self, file: &str) {
        self.files.entry(file.to_owned()).or_default();
    }

    fn maybe_fail(&mut self, permille: u64) -> DeviceResult {
        if permille > 0 && self.rng.chance_permille(permille) {
            Err(SimDiskError::Io)
        } else {
            Ok(())
        }
    }

    /// Fills the buffer from the file at `offset`, and returns the number of bytes read.
    pub fn read(&mut self, file: &str, offset: usize, into: &mut [u8]) -> DeviceResult<usize> {
        self.maybe_fail(self.errors.reads_permille)?;
        let now = &self.files.get(file).ok_or(SimDiskError::NotFound)?.now;
        Ok(now.read(offset, into))
    }

    pub fn read_file(&mut self, file: &str) -> DeviceResult<Vec<u8>> {
        let mut bytes = vec![0; self.file_len(file)?];
        self.read(file, 0, &mut bytes)?;
        Ok(bytes)
    }

    pub fn write(&mut self, file: &str, offset: usize, bytes: &[u8]) -> DeviceResult {
        self.maybe_fail(self.errors.writes_permille)?;
        self.check_capacity(file, offset + bytes.len())?;
        let place = offset..offset + bytes.len();
        let file = self.record_change(file, Change::Write(place))?;
        file.now.write(offset, bytes);
        Ok(())
    }

    pub fn truncate(&mut self, file: &str, len: usize) -> DeviceResult {
        let file = self.record_change(file, Change::Truncate(len))?;
        file.now.truncate(len);
        Ok(())
    }

    fn check_capacity(&self, file: &str, len: usize) -> DeviceResult {
        let Some(capacity) = self.capacity else {
            return Ok(());
        };
        let grows = len.saturating_sub(self.file_len(file)?);
        if grows > 0 && self.used_bytes() + grows > capacity {
            Err(SimDiskError::Full)
        } else {
            Ok(())
        }
    }

    /// Records a change and returns the file to apply it to.
    fn record_change(&mut self, file: &str, change: Change) -> DeviceResult<&mut File> {
        self.complete_due_syncs();
        let file = self.files.get_mut(file).ok_or(SimDiskError::NotFound)?;
        self.writes += 1;
        file.record(self.writes, change);
        Ok(file)
    }

    /// Makes the file's contents and directory entry durable.
    pub fn sync(&mut self, file: &str) -> DeviceResult {
        self.complete_due_syncs();
        if let Err(failure) = self.maybe_fail(self.errors.syncs_permille) {
            // The dirty pages are marked clean without ever being written.
            if let Some(file) = self.files.get_mut(file) {
                file.unsynced.clear();
                file.has_failed_sync = true;
            }
            return Err(failure);
        }
        if !self.exists(file) {
            return Err(SimDiskError::NotFound);
        }
        let latency = self.sync_latency.map_or(Duration::ZERO, |(low, high)| {
            let us = |duration: Duration| duration.as_micros() as u64;
            Duration::from_micros(self.rng.between(us(low), us(high)))
        });
        // The device performs syncs one at a time.
        let begins = self.syncs_done_at().unwrap_or_else(Instant::now);
        if !latency.is_zero() {
            self.slow_until = Some(begins + latency);
        }
        self.pending.push(PendingSync {
            file: file.to_owned(),
            up_to: self.writes,
            done_at: begins + latency,
        });
        self.complete_due_syncs();
        Ok(())
    }

    /// Returns when all pending syncs will complete, or `None` if there are none.
    pub fn syncs_done_at(&self) -> Option<Instant> {
        self.pending.last().map(|pending| pending.done_at)
    }

    /// Completes the syncs that are due.
    fn complete_due_syncs(&mut self) {
        while let Some(first) = self.pending.first()
            && first.done_at <= Instant::now()
        {
            let PendingSync { file, up_to, .. } = self.pending.remove(0);
            let is_log = file.ends_with("-wal");
            if let Some(file) = self.files.get_mut(&file) {
                let later = file.unsynced.partition_point(|write| write.number <= up_to);
                let durable = file.durable.get_or_insert_default();
                let is_all = later == file.unsynced.len() && !file.has_failed_sync;
                for write in file.unsynced.drain(..later) {
                    match &write.change {
                        // If this sync covers every write, the durable copy can share memory with the current
                        // contents.
                        Change::Write(place) if is_all => {
                            let len = place.end.min(file.now.len()).saturating_sub(place.start);
                            if place.start >= RESIDENT_BYTES_MAX && !is_log {
                                file.now.spill(place.start, len);
                            }
                            durable.share_chunks_from(&file.now, place.start, len);
                        }
                        _ => write.apply(&file.now, durable),
                    }
                }
            }
        }
    }

    /// Removes a file. Unless `durable` is set, a power cut may undo the removal.
    pub fn remove(&mut self, file: &str, durable: bool) -> DeviceResult {
        let removed = self.files.remove(file).ok_or(SimDiskError::NotFound)?;
        if durable {
            self.removed.remove(file);
        } else {
            self.removed.insert(file.to_owned(), removed);
        }
        Ok(())
    }

    /// Renames a file durably.
    pub fn rename(&mut self, file: &str, name: &str) -> DeviceResult {
        let renamed = self.files.remove(file).ok_or(SimDiskError::NotFound)?;
        self.files.insert(name.to_owned(), renamed);
        Ok(())
    }

    /// Replaces a small file atomically and durably.
    pub fn replace(&mut self, file: &str, bytes: &[u8]) -> DeviceResult {
        self.maybe_fail(self.errors.writes_permille)?;
        self.maybe_fail(self.errors.syncs_permille)?;
        self.create(file);
        let made = self.check_capacity(file, bytes.len());
        if made.is_err() && self.files[file].durable.is_none() {
            self.files.remove(file);
        }
        made?;
        self.files.insert(
            file.to_owned(),
            File::from_durable(Content::from_bytes(bytes)),
        );
        Ok(())
    }

    /// Simulates a power cut, in which each unsynced write is lost, kept or torn.
    pub fn cut_power(&mut self, kind: CrashKind) {
        self.complete_due_syncs();
        // A real process blocks during a sync, so discard the writes that were issued after an incomplete
        // sync.
        let written_to = self.pending.first().map_or(u64::MAX, |sync| sync.up_to);
        self.pending.clear();
        for (name, file) in mem::take(&mut self.removed) {
            if self.rng.chance_permille(500) && !self.exists(&name) {
                self.files.insert(name, file);
            }
        }
        for (name, mut file) in mem::take(&mut self.files) {
            let had_name = file.durable.is_some() || self.rng.chance_permille(500);
            let mut durable = file.durable.take().unwrap_or_default();
            for write in mem::take(&mut file.unsynced) {
                if write.number <= written_to {
                    self.apply_surviving_part(&write, &file.now, &mut durable, kind);
                }
            }
            if had_name {
                self.files.insert(name, File::from_durable(durable));
            }
        }
    }

    /// Applies the part of one write that survives a power cut. `now` is the file's current contents.
    fn apply_surviving_part(
        &mut self,
        write: &UnsyncedWrite,
        now: &Content,
        durable: &mut Content,
        kind: CrashKind,
    ) {
        let drawn = if kind == CrashKind::TornPowerCut {
            100
        } else {
            self.rng.between(1, 100)
        };
        match &write.change {
            _ if drawn <= 40 => {}
            Change::Write(place) if drawn > 70 => {
                let bytes = write.written(place, now);
                for (n, sector) in bytes.chunks(SECTOR_BYTES).enumerate() {
                    if self.rng.chance_permille(500) {
                        durable.write(place.start + n * SECTOR_BYTES, sector);
                    }
                }
            }
            _ => write.apply(now, durable),
        }
    }

    /// Damages a random place in a random file, and returns both. Each flip is an independent trial, so it
    /// avoids the pages that still hold an earlier one.
    pub fn damage_random_file(&mut self, damage: DiskDamage) -> Option<(String, usize)> {
        const FRAME_BYTES: usize = 4120;
        let mut names = self.file_names();
        names.retain(|name| !name.contains(".damaged-") && self.files[name].now.len() > 0);
        // Otherwise, the many small files and segments would get most of the damage.
        if self.rng.chance_permille(500) {
            names.retain(|name| name.ends_with(".db") || name.ends_with("-wal"));
        }
        let name = self.rng.take_one(names)?;
        let file = self.files.get_mut(&name)?;
        let at = self.rng.pick_index(file.now.len());
        let flips = self.flips.entry(name.clone()).or_default();
        // A power cut brings a flip back unless its correction is durable.
        flips.retain(|at, flipped| {
            file.durable
                .iter()
                .chain([&file.now])
                .any(|content| content.read_range(*at..*at + 1) == *flipped)
        });
        let places = match damage {
            DiskDamage::Bit if flips.keys().any(|other| other.abs_diff(at) < FRAME_BYTES) => {
                return None;
            }
            DiskDamage::Bit => at..at + 1,
            DiskDamage::Sector => at - at % SECTOR_BYTES..(at + 1).next_multiple_of(SECTOR_BYTES),
        };
        for place in places {
            let bit = 1 << self.rng.pick_index(8);
            file.now.flip_bits(place, bit);
            if let Some(durable) = &mut file.durable {
                durable.flip_bits(place, bit);
            }
        }
        flips.insert(at, file.now.read_range(at..at + 1));
        Some((name, at))
    }

    /// Erases these files, if they exist.
    pub fn lose_files(&mut self, names: &[String]) {
        self.files.retain(|name, _| !names.contains(name));
    }

    /// Erases all files.
    pub fn wipe(&mut self) {
        self.files.clear();
        self.removed.clear();
        self.pending.clear();
    }

    /// Copies every file of `other` as a process would read it, including the writes that are not durable.
    pub fn copy_files(&mut self, other: &Device) {
        for (name, file) in &other.files {
            self.files
                .insert(name.clone(), File::from_durable(file.now.clone()));
        }
    }

    /// Replaces this device's contents with the durable contents of `other`.
    pub fn clone_from_device(&mut self, other: &mut Device) {
        other.complete_due_syncs();
        self.wipe();
        for (name, file) in &other.files {
            if let Some(durable) = &file.durable {
                self.files
                    .insert(name.clone(), File::from_durable(durable.clone()));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LATENCY: Duration = Duration::from_millis(30);

    fn device(seed: u64) -> Device {
        Device::new(SimRng::new(seed))
    }

    fn with_unsynced_file(seed: u64, bytes: &[u8]) -> Device {
        let mut device = device(seed);
        device.create("a");
        device.write("a", 0, bytes).unwrap();
        device
    }

    fn content(device: &mut Device) -> Vec<u8> {
        device.read_file("a").unwrap()
    }

    fn after_power_cut(device: &mut Device) -> Vec<u8> {
        device.cut_power(CrashKind::PowerCut);
        content(device)
    }

    #[tokio::test(start_paused = true)]
    async fn a_power_cut_loses_keeps_or_tears_unsynced_writes() {
        let mut lost = 0;
        let mut kept = 0;
        let mut torn = 0;
        for seed in 0..200 {
            let mut device = with_unsynced_file(seed, &[1; 2048]);
            device.sync("a").unwrap();
            device.write("a", 0, &[2; 2048]).unwrap();
            assert_eq!(content(&mut device), [2; 2048]);
            let after = after_power_cut(&mut device);
            assert!(after.chunks(512).all(|s| s == [s[0]; 512]), "seed {seed}");
            match after.chunks(512).filter(|sector| sector[0] == 2).count() {
                0 => lost += 1,
                4 => kept += 1,
                _ => torn += 1,
            }
        }
        assert!(lost > 20 && kept > 20 && torn > 20, "{lost} {kept} {torn}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_sync_is_durable_only_once_it_completes() {
        for seed in 0..50 {
            let mut device = with_unsynced_file(seed, b"old");
            device.sync("a").unwrap();
            device.sync_latency = Some((LATENCY, LATENCY));
            device.write("a", 0, b"new").unwrap();
            device.sync("a").unwrap();
            // A real process would still be blocked in the sync, so this write must not survive.
            device.write("a", 0, b"too").unwrap();
            if seed % 2 == 0 {
                tokio::time::sleep_until(device.syncs_done_at().unwrap()).await;
                let after = after_power_cut(&mut device);
                assert!(after == b"new" || after == b"too", "seed {seed}");
            } else {
                let after = after_power_cut(&mut device);
                assert!(after == b"old" || after == b"new", "seed {seed}");
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_sync_covers_only_earlier_writes() {
        let mut device = with_unsynced_file(1, b"a long text");
        device.sync_latency = Some((LATENCY, LATENCY));
        device.write("a", 2, b"LONG").unwrap();
        device.sync("a").unwrap();
        device.write("a", 4, b"...").unwrap();
        device.truncate("a", 3).unwrap();
        tokio::time::sleep_until(device.syncs_done_at().unwrap()).await;
        let mut copy = Device::default();
        copy.clone_from_device(&mut device);
        assert_eq!(content(&mut copy), b"a LONG text");
        assert_eq!(content(&mut device), b"a L");
    }

    #[tokio::test(start_paused = true)]
    async fn data_from_a_failed_sync_never_becomes_durable() {
        let mut device = with_unsynced_file(1, b"first");
        device.errors.syncs_permille = 1_000;
        assert_eq!(device.sync("a"), Err(SimDiskError::Io));
        device.errors = DiskErrorRates::default();
        device.write("a", 5, b"second").unwrap();
        device.sync("a").unwrap();
        assert_eq!(content(&mut device), b"firstsecond");
        assert_eq!(after_power_cut(&mut device), b"\0\0\0\0\0second");
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_device_rejects_growth_but_allows_overwrites() {
        let mut device = with_unsynced_file(1, &[1; 1000]);
        device.capacity = Some(1100);
        assert_eq!(device.write("a", 1000, &[2; 200]), Err(SimDiskError::Full));
        device.write("a", 900, &[3; 100]).unwrap();
        assert_eq!(device.replace("b", &[4; 200]), Err(SimDiskError::Full));
        assert!(!device.exists("b"));
        assert_eq!(device.file_len("a"), Ok(1000));
    }

    #[tokio::test(start_paused = true)]
    async fn a_power_cut_may_undo_an_unsynced_removal() {
        let mut back = 0;
        for seed in 0..100 {
            let mut device = device(seed);
            device.replace("a", b"here").unwrap();
            device.remove("a", false).unwrap();
            assert!(!device.exists("a"));
            device.cut_power(CrashKind::PowerCut);
            back += usize::from(device.exists("a"));
        }
        assert!((20..80).contains(&back), "{back}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_power_cut_during_a_write_tears_it() {
        let mut torn = 0;
        for seed in 0..50 {
            let mut device = device(seed);
            device.replace("a", &[1; 4096]).unwrap();
            device.write("a", 0, &[2; 4096]).unwrap();
            device.cut_power(CrashKind::TornPowerCut);
            let after = content(&mut device);
            torn += usize::from(after.contains(&1) && after.contains(&2));
        }
        assert!(torn > 45, "{torn}");
    }

    #[test]
    fn bit_rot_permanently_flips_one_bit() {
        const LEN: usize = 3 * 4096;
        let mut places = std::collections::BTreeSet::new();
        for seed in 0..50 {
            let mut device = device(seed);
            device.replace("a", &[0; LEN]).unwrap();
            let (_, place) = (0..50)
                .find_map(|_| device.damage_random_file(DiskDamage::Bit))
                .unwrap();
            // The corruption is in the durable data too, so a power cut does not undo it.
            let after = after_power_cut(&mut device);
            let flipped: Vec<usize> = (0..LEN).filter(|at| after[*at] != 0).collect();
            assert_eq!(flipped, [place], "seed {seed}");
            assert!(after[place].count_ones() == 1, "seed {seed}");
            places.insert(place);
        }
        assert!(places.len() > 40, "{places:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_device_counts_as_faulty_for_a_while_after_a_fault() {
        let mut device = device(1);
        let last = Duration::from_secs(5);
        assert!(!device.was_faulty_within(last));
        device.capacity = Some(0);
        assert!(device.was_faulty_within(last));
        device.capacity = None;
        device.has_rot = true;
        assert!(device.was_faulty_within(last));
        device.has_rot = false;
        device.mark_faulty();
        tokio::time::sleep(last).await;
        assert!(device.was_faulty_within(last));
        tokio::time::sleep(Duration::from_millis(1)).await;
        assert!(!device.was_faulty_within(last));
    }
}
