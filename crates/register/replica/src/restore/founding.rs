//! Makes a new lane the only member of a store whose state may be out of date.
//!
//! The lane's number and its epoch both skip ahead, because the lost lanes may have used the next ones without
//! anyone knowing.

use catalog::Reference as _;
use consensus::Member;
use ledger::{
    Epoch, EpochCause, LaneId, LaneRecord, Outcome, Proposal, Restoration, StoreEnrollment,
    StoreId, StoreView, TableError,
};
use model::LocalTime;
use providers::{DiskError, SharedClock, SharedDisk};
use storage::{Journal, StateDb};

use crate::cluster::custody::CUSTODY_FILE;
use crate::store_time::StoreTime;
use crate::{Identity, LaneError};

const SKIPPED_NUMBERS_MIN: u32 = 5;
/// A store starts at most one epoch on a normal day, so two are skipped for each day since the copy was made.
const EPOCH_INTERVAL_MS: u64 = 12 * 60 * 60 * 1000;
const SKIPPED_EPOCHS_MIN: u64 = 10;
const SKIPPED_EPOCHS_MAX: u64 = 750;
/// The files that belong to one lane id, and hold nothing that its journal lacks.
const OLD_LANE_FILES: [&str; 7] = [
    "raft.db",
    "snapshot-0.db",
    "snapshot-1.db",
    "snapshot-2.db",
    "snapshot-3.db",
    "register.checkpoint",
    CUSTODY_FILE,
];

pub struct Founder {
    pub lane: LaneId,
    pub name: String,
    pub peer: String,
    /// The highest lane number that is known to be taken, apart from those of `known_lanes`.
    pub last_number: u32,
    /// Added to the round number that the lane would otherwise take.
    pub number_offset: u32,
    pub last_epoch: Epoch,
    pub known_lanes: Vec<LaneRecord>,
    pub copied_at: LocalTime,
    pub now_ms: u64,
}

impl Founder {
    /// Begins the new epoch in one durable transaction, and returns the new lane's record.
    pub fn take_over(self, state: &mut StateDb) -> Result<LaneRecord, LaneError> {
        let last = self
            .known_lanes
            .iter()
            .map(|lane| lane.number)
            .fold(self.last_number, u32::max);
        let number = (last + SKIPPED_NUMBERS_MIN).next_multiple_of(10) + 1 + self.number_offset;
        let age_ms = self.now_ms.saturating_sub(self.copied_at.unix_ms);
        let skipped = (SKIPPED_EPOCHS_MIN + age_ms / EPOCH_INTERVAL_MS).min(SKIPPED_EPOCHS_MAX);
        let epoch = (0..skipped).fold(self.last_epoch, |epoch, _| epoch.next(number));
        let version = state
            .reader
            .read(|tables| StoreView::new(tables).cluster_version())??;
        let record = LaneRecord {
            admitted_ms: self.now_ms,
            node: epoch.base(),
            ..LaneRecord::new(self.lane, number, &self.name, &self.peer, version)
        };
        let member = Member {
            lane: self.lane,
            peer: self.peer,
            name: record.name.clone(),
        };
        let restoration = Restoration {
            founder: record.clone(),
            later_lanes: self.known_lanes,
            copied_at: self.copied_at,
        };
        let proposal = Proposal::BeginEpoch(EpochCause::Restore(Box::new(restoration)));
        state
            .writer
            .transaction(|tables| -> Result<(), LaneError> {
                if let Outcome::Refused { reason } = ledger::apply(tables, epoch.base(), &proposal)?
                {
                    return Err(TableError {
                        action: "restored",
                        reason,
                    }
                    .into());
                }
                Ok(consensus::seed_state(tables, epoch, member)?)
            })?;
        state.writer.make_durable()?;
        Ok(record)
    }
}

pub fn identity(
    store: StoreId,
    store_name: &str,
    record: LaneRecord,
    hq: Option<StoreEnrollment>,
) -> Identity {
    Identity {
        format: 1,
        store,
        store_name: store_name.to_owned(),
        lane: record.lane,
        lane_name: record.name,
        number: record.number,
        founding: false,
        certificate: None,
        hq,
    }
}

/// Hands the directory to the lane that [`Founder::take_over`] created. This can be repeated until it succeeds.
pub async fn adopt_identity(
    disk: &SharedDisk,
    clock: &SharedClock,
    identity: &Identity,
    epoch: Epoch,
) -> Result<(), LaneError> {
    remove_files(disk, &OLD_LANE_FILES)?;
    consensus::seed_log(disk.clone(), clock.clone(), epoch).await?;
    Ok(identity.write(disk)?)
}

/// Removes files together with their companions.
pub fn remove_files(disk: &SharedDisk, files: &[&str]) -> Result<(), DiskError> {
    for file in files {
        for suffix in [
            ".status.copy",
            ".status",
            ".copy",
            "-broken",
            "-journal",
            "-wal",
            "-shm",
            "",
        ] {
            disk.remove(&format!("{file}{suffix}"))?;
        }
    }
    Ok(())
}

pub fn last_entry_ms(journal: &Journal, lane: LaneId) -> Option<u64> {
    let last = (journal.head(lane).next_seq - 1).max(1);
    let entry = journal.read(lane, last, 1, 1).ok()?.pop()?;
    Some(entry.timestamp().ok()?.wall_ms)
}

pub fn local_time(state: &StateDb, unix_ms: u64) -> LocalTime {
    let zone = state
        .reader
        .read(|tables| StoreView::new(tables).settings().time_zone.clone());
    StoreTime::default().local_time(unix_ms, &zone.unwrap_or_default())
}
