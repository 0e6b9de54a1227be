//! The scrubber, which slowly reads every file so that damage is repaired while a good copy still exists.

use std::collections::BTreeMap;

use providers::run_on_worker;
use storage::{PageScrub, SNAPSHOT_FILES, SegmentId, StorageError, read_checked, take_repair_note};

use crate::context::Core;

pub const DATABASES: [&str; 4] = ["journal.db", "raft.db", "store.db", "customers.db"];
/// The long-lived files that are written with [`storage::write_checked`].
const SMALL_FILES: &[&str] = &[
    "api-token",
    "backup.key",
    "backups.json",
    "contacts.json",
    "departure.json",
    "devices.json",
    "emails.json",
    "hq-heads",
    "lane.key",
    "lane.toml",
    "mail-login.json",
    "office-certificates",
    "place.json",
    "port",
    "print-queue.json",
    "register.checkpoint",
    "repairs.json",
    "vote.json",
];

/// Moves the notes that repairs have left into the lane's list of repairs.
pub fn collect_notes(core: &Core) {
    let files = DATABASES.iter().chain(&SNAPSHOT_FILES).chain(SMALL_FILES);
    for file in files.chain(&[
        "reports.db",
        crate::repair::END_FILE,
        storage::SEGMENTS_FOLDER,
    ]) {
        if let Some(note) = take_repair_note(&*core.disk, file) {
            core.repairs.record(core.clock.wall_ms(), note);
        }
    }
}

#[derive(Default)]
struct Scrubber {
    databases: BTreeMap<&'static str, PageScrub>,
    snapshot: PageScrub,
    /// The segment that was checked last.
    segment: Option<SegmentId>,
}

impl Scrubber {
    /// A segment that is beyond correction is fetched again by [`crate::history`].
    fn check_next_segment(&mut self, core: &Core) -> Result<(), StorageError> {
        self.segment = core
            .journal
            .list_segments(storage::SegmentPresence::Held, self.segment, 1)?
            .pop();
        self.segment
            .map_or(Ok(()), |id| core.journal.check_segment(&id))
    }

    /// Checks every small file, one segment, and the next pages of every database.
    fn step(&mut self, core: &Core) {
        let disk = &*core.disk;
        let mut results = Vec::new();
        for file in SMALL_FILES {
            results.push(
                read_checked(disk, file)
                    .map(drop)
                    .map_err(StorageError::from),
            );
        }
        for file in DATABASES {
            let result = self.databases.entry(file).or_default().step(disk, file);
            if let Err(damage @ StorageError::Damaged { reason, .. }) = &result {
                results.push(storage::request_check(disk, file, reason));
                *core.repairs.found.lock() = Some(damage.clone());
            }
            results.push(result);
        }
        results.push(
            core.consensus
                .snapshots()
                .scrub(&mut self.snapshot, &core.state),
        );
        results.push(self.check_next_segment(core));
        for error in results.into_iter().filter_map(Result::err) {
            tracing::warn!("the scrubber found a problem: {error}");
        }
        collect_notes(core);
    }
}

/// Returns a random position among the segments. A lane that is switched off every night would otherwise
/// never get to the last ones.
fn random_position(core: &Core) -> Option<SegmentId> {
    let heads = core.journal.heads();
    let random = core.incarnation.0;
    let position = random as usize % heads.len().max(1);
    let (lane, mut end) = heads.into_iter().nth(position)?;
    end.next_seq = (random >> 16) % end.next_seq;
    Some(SegmentId {
        lane,
        first_seq: 1,
        end,
    })
}

pub async fn run(core: Core) {
    let mut scrubber = Scrubber {
        segment: random_position(&core),
        ..Scrubber::default()
    };
    loop {
        core.clock.sleep(core.timeouts.scrub_interval).await;
        let worker_core = core.clone();
        let step = async move {
            scrubber.step(&worker_core);
            scrubber
        };
        let done = run_on_worker(&core.disk, "scrub", step);
        // If the worker is lost, so is its position, and scrubbing starts over.
        scrubber = done.await.unwrap_or_default();
    }
}
