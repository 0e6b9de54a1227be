//! The recorder's files: a ring with one file per UTC day, and a *pulse* that says when the lane last ran.
//!
//! Invariants:
//! - The ring never exceeds 9.6 MB, and a noisy day cannot displace another day.
//! - Status changes and other events have separate budgets, so a flapping link cannot displace refusals. Half
//!   of each budget is released gradually, so a noisy morning cannot silence the afternoon.
//! - Every record has a checksum, and damage costs only the records that it touches.
//! - Each day's file repeats the status and the policy, so it can be read on its own.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeInclusive;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::{FlightEvent, FlightRecord, LaneRecording};

pub const DAY_MS: u64 = 86_400_000;
/// The number of whole days that can be read back.
pub const RECORDED_DAYS: u64 = 30;
/// How often a busy lane calls [`FlightLog::pulse`].
pub const PULSE_MS: u64 = 500;
/// How often an idle lane does. Each pulse costs a page on the disk.
pub const IDLE_PULSE_MS: u64 = 300_000;
const RING_FILES: u64 = 32;
const FILE_BYTES_MAX: u64 = 300_000;
const PULSE_FILE: &str = "pulse";
/// The first byte of a record. The length, the CBOR body and a CRC-32 follow.
const MARKER: u8 = 0xF1;
const BODY_BYTES_MAX: usize = 1024;

/// The recorder's folder. Writes must survive the process, but are never synced, because a sync would compete
/// with the journal's.
pub trait FlightFiles: Send + Sync {
    /// Reads up to `bytes_max` bytes. A missing or unreadable file is empty.
    fn read(&self, file: &str, bytes_max: u64) -> Vec<u8>;
    /// Replaces everything from `offset` on with `bytes`, and creates the file if necessary.
    fn write_from(&self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<()>;
}

/// Files in memory, for simulated lanes.
#[derive(Default)]
pub struct MemoryFlightFiles(pub(crate) Mutex<BTreeMap<String, Vec<u8>>>);

impl FlightFiles for MemoryFlightFiles {
    fn read(&self, file: &str, bytes_max: u64) -> Vec<u8> {
        let mut bytes = self.0.lock().get(file).cloned().unwrap_or_default();
        bytes.truncate(bytes_max as usize);
        bytes
    }

    fn write_from(&self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut files = self.0.lock();
        let content = files.entry(file.to_owned()).or_default();
        content.resize(offset as usize, 0);
        content.extend(bytes);
        Ok(())
    }
}

fn encode(at_ms: u64, skipped: u32, event: &FlightEvent) -> Vec<u8> {
    let body = cbor4ii::serde::to_vec(Vec::new(), &(at_ms, skipped, event)).unwrap_or_default();
    let length = body.len() as u16;
    let checksum = crc32fast::hash(&body);
    [
        &[MARKER][..],
        &length.to_be_bytes(),
        &body,
        &checksum.to_be_bytes(),
    ]
    .concat()
}

/// Decodes the record at the start of `bytes`, and returns it with its size.
fn decode_first(bytes: &[u8]) -> Option<(FlightRecord, usize)> {
    let (length, rest) = bytes.strip_prefix(&[MARKER])?.split_first_chunk()?;
    let (body, rest) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
    if body.len() > BODY_BYTES_MAX {
        return None;
    }
    let rest = rest.strip_prefix(&crc32fast::hash(body).to_be_bytes())?;
    let (at_ms, skipped, event) = cbor4ii::serde::from_slice(body).ok()?;
    Some((
        FlightRecord {
            at_ms,
            skipped,
            event,
        },
        bytes.len() - rest.len(),
    ))
}

/// Returns the intact records with their sizes.
fn decode(mut bytes: &[u8]) -> Vec<(FlightRecord, usize)> {
    let mut records = Vec::new();
    while !bytes.is_empty() {
        let found = decode_first(bytes);
        bytes = &bytes[found.as_ref().map_or(1, |(_, size)| *size)..];
        records.extend(found);
    }
    records
}

fn file_of(day: u64) -> String {
    format!("day-{:02}", day % RING_FILES)
}

/// Returns the days since 1970 that cover the last `period_ms`, as far as they are kept.
pub fn recorded_days(now_ms: u64, period_ms: u64) -> RangeInclusive<u64> {
    now_ms.saturating_sub(period_ms.min(RECORDED_DAYS * DAY_MS)) / DAY_MS..=now_ms / DAY_MS
}

/// Returns the bytes to pass to [`LaneRecording::add_day`].
pub fn read_day(files: &dyn FlightFiles, day: u64) -> Vec<u8> {
    files.read(&file_of(day), FILE_BYTES_MAX)
}

/// Returns the record of the last process's death, unless it shut down cleanly.
fn read_pulse(files: &dyn FlightFiles) -> Option<FlightRecord> {
    Some(decode_first(&files.read(PULSE_FILE, BODY_BYTES_MAX as u64))?.0)
}

/// Reads the last `period_ms` of the recording of a lane that is not running.
pub fn read_stopped(
    files: &dyn FlightFiles,
    number: u32,
    now_ms: u64,
    period_ms: u64,
) -> LaneRecording {
    let mut lane = LaneRecording {
        number,
        until_ms: now_ms,
        ..LaneRecording::default()
    };
    for day in recorded_days(now_ms, period_ms) {
        lane.add_day(day, &read_day(files, day), 0);
    }
    if let Some(death) = read_pulse(files) {
        lane.push(death);
    }
    lane
}

impl LaneRecording {
    /// Appends a day's records, and adds `shift_ms` to their times.
    pub fn add_day(&mut self, day: u64, bytes: &[u8], shift_ms: i64) {
        self.damaged_bytes += bytes.len() as u64;
        for (mut record, size) in decode(bytes) {
            self.damaged_bytes -= size as u64;
            if record.at_ms / DAY_MS == day {
                record.at_ms = record.at_ms.saturating_add_signed(shift_ms);
                self.push(record);
            }
        }
    }

    /// Appends a record. If the clock was set back, the order of the records wins over their earlier times.
    fn push(&mut self, mut record: FlightRecord) {
        record.at_ms = record.at_ms.min(self.until_ms);
        let later = self
            .records
            .iter_mut()
            .rev()
            .take_while(|it| it.at_ms > record.at_ms);
        later.for_each(|it| it.at_ms = record.at_ms);
        self.records.push(record);
    }
}

/// An event that holds until the next one of its kind, and is retried until it has been written.
#[derive(Default)]
struct Standing {
    event: Option<FlightEvent>,
    is_pending: bool,
}

/// Writes one process's records. It never fails: what cannot be written is counted in the next record.
pub struct FlightLog {
    files: Arc<dyn FlightFiles>,
    day: Option<u64>,
    file_bytes: u64,
    /// The bytes used today, indexed by [`budget_of`].
    used_bytes: [u64; 2],
    /// The policy and the status, indexed by [`budget_of`].
    standing: [Standing; 2],
    skipped: u32,
}

fn budget_of(event: &FlightEvent) -> usize {
    matches!(event, FlightEvent::Status(_)).into()
}

impl FlightLog {
    /// Continues the recording, and notes when the previous process died, if it did.
    pub fn open(files: Arc<dyn FlightFiles>) -> FlightLog {
        let death = read_pulse(files.as_ref());
        let mut log = FlightLog {
            files,
            day: None,
            file_bytes: 0,
            used_bytes: [0; 2],
            standing: Default::default(),
            skipped: 0,
        };
        if let Some(death) = death {
            log.record(death.at_ms, death.event);
        }
        log
    }

    pub fn record(&mut self, at_ms: u64, event: FlightEvent) {
        self.turn_to(at_ms);
        let is_written = self.append(at_ms, &event);
        self.count_skipped((!is_written).into());
        match event {
            FlightEvent::Status(_) | FlightEvent::Policy(_) => {
                let standing = &mut self.standing[budget_of(&event)];
                standing.event = Some(event);
                standing.is_pending = !is_written;
            }
            FlightEvent::Closed | FlightEvent::Died => {
                drop(self.files.write_from(PULSE_FILE, 0, &[]))
            }
            FlightEvent::Paused | FlightEvent::Sale | FlightEvent::Request(_) => {}
        }
    }

    pub fn count_skipped(&mut self, events: u32) {
        self.skipped = self.skipped.saturating_add(events);
    }

    /// Notes that the lane is still running.
    pub fn pulse(&mut self, at_ms: u64) {
        self.turn_to(at_ms);
        self.write_standing(at_ms);
        let death = encode(at_ms + PULSE_MS / 2, 0, &FlightEvent::Died);
        drop(self.files.write_from(PULSE_FILE, 0, &death));
    }

    fn write_standing(&mut self, at_ms: u64) {
        let mut all = std::mem::take(&mut self.standing);
        for standing in all.iter_mut().filter(|it| it.is_pending) {
            standing.is_pending = standing
                .event
                .as_ref()
                .is_some_and(|event| !self.append(at_ms, event));
        }
        self.standing = all;
    }

    /// Switches to the file for this time. A file that holds another day is overwritten.
    fn turn_to(&mut self, at_ms: u64) {
        let day = at_ms / DAY_MS;
        if self.day.replace(day) == Some(day) {
            return;
        }
        let bytes = read_day(self.files.as_ref(), day);
        self.file_bytes = 0;
        self.used_bytes = [0; 2];
        for (record, size) in decode(&bytes) {
            if record.at_ms / DAY_MS == day {
                self.file_bytes = bytes.len() as u64;
                self.used_bytes[budget_of(&record.event)] += size as u64;
            }
        }
        self.standing.iter_mut().for_each(|it| it.is_pending = true);
        self.write_standing(at_ms);
    }

    fn append(&mut self, at_ms: u64, event: &FlightEvent) -> bool {
        let bytes = encode(at_ms, self.skipped, event);
        let size = bytes.len() as u64;
        let used = &mut self.used_bytes[budget_of(event)];
        let released = FILE_BYTES_MAX / 4 * (DAY_MS + at_ms % DAY_MS) / DAY_MS;
        let is_written = *used + size <= released
            && self.file_bytes + size <= FILE_BYTES_MAX
            && self
                .files
                .write_from(&file_of(at_ms / DAY_MS), self.file_bytes, &bytes)
                .is_ok();
        if is_written {
            *used += size;
            self.file_bytes += size;
            self.skipped = 0;
        }
        is_written
    }
}
