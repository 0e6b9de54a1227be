//! Tests the recorder's size limit, and its behavior after crashes, damage and failed writes.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::*;

const START_MS: u64 = 20_000 * DAY_MS;
const REFUSAL: FlightEvent = FlightEvent::Request(FlightRequest {
    kind: Some(ResourceKind::StoredValue),
    minor: 1250,
    outcome: FlightOutcome::Refused,
    retry: false,
});

fn new_log() -> (Arc<MemoryFlightFiles>, FlightLog) {
    let files = Arc::new(MemoryFlightFiles::default());
    (files.clone(), FlightLog::open(files))
}

fn status(mode: ModeKind) -> FlightEvent {
    FlightEvent::Status(FlightStatus {
        mode,
        leader: Some(1),
        voters: vec![1, 2, 3],
        up: vec![2],
        lost: vec![3],
        off: Vec::new(),
        hq_down: false,
    })
}

fn read(files: &dyn FlightFiles) -> Vec<(u64, u32, FlightEvent)> {
    let records = read_stopped(files, 1, START_MS + DAY_MS, u64::MAX).records;
    Vec::from_iter(
        records
            .into_iter()
            .map(|it| (it.at_ms - START_MS, it.skipped, it.event)),
    )
}

#[test]
fn a_month_of_flapping_fits_in_ten_megabytes_and_keeps_every_hour() {
    let (files, mut log) = new_log();
    let end_ms = START_MS + 35 * DAY_MS;
    for (step, at_ms) in (START_MS..end_ms).step_by(20_000).enumerate() {
        if step % 3_000 == 0 {
            log = FlightLog::open(files.clone());
        }
        log.record(
            at_ms,
            status([ModeKind::Connected, ModeKind::Offline][step % 2]),
        );
        // Every day but the last also has more refusals than fit.
        if at_ms < end_ms - DAY_MS || step % 10 == 0 {
            log.record(at_ms, REFUSAL);
        }
    }
    let bytes: usize = files.0.lock().values().map(Vec::len).sum();
    assert!((9_000_000..10_000_000).contains(&bytes), "{bytes}");
    let lane = read_stopped(files.as_ref(), 1, end_ms, u64::MAX);
    let window = end_ms - 30 * DAY_MS..end_ms;
    for hour_ms in window.clone().step_by(3_600_000) {
        assert!(lane.records_in(&(hour_ms..hour_ms + 3_600_000)).len() > 30);
    }
    assert_eq!(lane.refusals(&(end_ms - DAY_MS..end_ms)), 432);
    let bundle = &FlightBundle::new(vec![lane]);
    assert!(bundle.has_gaps(&window));
    let html = FlightChart {
        bundle,
        window,
        word: &|_| "<b>".to_owned(),
        time: &|ms| ms.to_string(),
    }
    .to_html();
    assert!(html.len() < 200_000 && !html.contains("<b>"));
}

#[test]
fn a_death_is_dated_by_the_last_pulse_and_recorded_once() {
    let (files, mut log) = new_log();
    log.pulse(START_MS + 7_000);
    assert_eq!(read(files.as_ref()), [(7_250, 0, FlightEvent::Died)]);
    let mut log = FlightLog::open(files.clone());
    log.pulse(START_MS + 9_000);
    log.record(START_MS + 9_100, FlightEvent::Closed);
    FlightLog::open(files.clone());
    assert_eq!(
        read(files.as_ref()),
        [
            (7_250, 0, FlightEvent::Died),
            (9_100, 0, FlightEvent::Closed)
        ]
    );
}

#[test]
fn peers_date_the_death_of_an_idle_lane() {
    let lane = |number, until_ms, at_ms, event| LaneRecording {
        number,
        until_ms,
        damaged_bytes: 0,
        records: vec![FlightRecord {
            at_ms,
            skipped: 0,
            event,
        }],
    };

    // Lane 1 sees lane 2 for one minute.
    for (pulse_ms, expected_ms) in [(1_000, 56_800), (56_000, 56_000), (70_000, 70_000)] {
        let peer = lane(1, 60_000, 0, status(ModeKind::Connected));
        let dead = lane(2, 90_000, pulse_ms, FlightEvent::Died);
        let bundle = FlightBundle::new(vec![peer, dead]).with_deaths_dated_by_peers();
        assert_eq!(bundle.lanes[1].records[0].at_ms, expected_ms);
    }
}

#[test]
fn a_quiet_day_can_be_read_on_its_own() {
    let (files, mut log) = new_log();
    log.record(START_MS - 5, status(ModeKind::Offline));
    log.pulse(START_MS);
    let lane = read_stopped(files.as_ref(), 1, START_MS + 10, 10);
    assert_eq!(lane.records[0].event, status(ModeKind::Offline));
}

#[test]
fn any_flipped_bit_costs_exactly_one_record() {
    let (files, mut log) = new_log();
    (0..3).for_each(|ms| log.record(START_MS + ms, REFUSAL));
    let (name, intact) = files.0.lock().pop_first().unwrap();
    for bit in 0..intact.len() * 8 {
        let mut bytes = intact.clone();
        bytes[bit / 8] ^= 1 << (bit % 8);
        files.write_from(&name, 0, &bytes).unwrap();
        FlightLog::open(files.clone()).record(START_MS + 3, REFUSAL);
        let kept = (0..4).filter(|ms| *ms != bit / 8 * 3 / intact.len());
        assert_eq!(
            read(files.as_ref()),
            Vec::from_iter(kept.map(|ms| (ms as u64, 0, REFUSAL)))
        );
    }
}

/// Files on a disk that, while it is full, writes only half of each record.
#[derive(Default)]
struct FillingFiles(MemoryFlightFiles, AtomicBool);

impl FlightFiles for FillingFiles {
    fn read(&self, file: &str, bytes_max: u64) -> Vec<u8> {
        self.0.read(file, bytes_max)
    }

    fn write_from(&self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        if self.1.load(Ordering::Relaxed) {
            self.0.write_from(file, offset, &bytes[..bytes.len() / 2])?;
            return Err(io::ErrorKind::StorageFull.into());
        }
        self.0.write_from(file, offset, bytes)
    }
}

#[test]
fn recording_resumes_after_a_full_disk_and_counts_what_it_dropped() {
    let files = Arc::new(FillingFiles::default());
    let mut log = FlightLog::open(files.clone());
    files.1.store(true, Ordering::Relaxed);
    log.record(START_MS, status(ModeKind::Stopped));
    log.record(START_MS + 1, REFUSAL);
    files.1.store(false, Ordering::Relaxed);
    log.pulse(START_MS + 2);
    assert_eq!(read(files.as_ref())[0], (2, 2, status(ModeKind::Stopped)));
}
