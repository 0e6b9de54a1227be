//! Makes a new lane the only member of a store whose state may be out of date.
//!
//! The count of lanes and the epoch both skip ahead, because the lost lanes may have used the next ones without
//! anyone knowing.

use consensus::Member;
use ledger::{
    Epoch, EpochCause, LaneRecord, Outcome, Proposal, Restoration, TableError, draw_lane_number,
};
use model::RECEIPT_SERIES;

use crate::base::error::LaneError;
use crate::directory::restore::{Attempt, RestoreError};

const SKIPPED_NUMBERS_MIN: u32 = 5;
/// A store starts at most one epoch on a normal day, so two are skipped for each day since the copy was made.
const EPOCH_INTERVAL_MS: u64 = 12 * 60 * 60 * 1000;
const SKIPPED_EPOCHS_MIN: u64 = 10;
const SKIPPED_EPOCHS_MAX: u64 = 750;

impl Attempt<'_> {
    /// Returns the round number after which the new lane is named, and from which further lanes are numbered.
    pub(super) fn next_lane_count(&self) -> Result<u32, RestoreError> {
        let counted = self.state.reader.view(|store| store.lane_count())?;
        let claimed = self.deps.vault.last_claimed_number()?;

        let known = self.lanes.values().map(|lane| lane.number);
        let last = known
            .filter(|number| !RECEIPT_SERIES.contains(number))
            .fold(counted.max(claimed), u32::max);
        Ok((last + SKIPPED_NUMBERS_MIN).next_multiple_of(10) + 1)
    }

    /// Begins the new epoch in one durable transaction, and returns the new lane's record.
    pub(super) fn found_epoch(
        &mut self,
        last_epoch: Epoch,
        lane_count: u32,
    ) -> Result<LaneRecord, LaneError> {
        let deps = self.deps;
        let state = &mut self.state;
        let taken = Vec::from_iter(self.lanes.values().map(|lane| lane.number));
        let number = draw_lane_number(deps.random.next_id(), &taken);

        let now_ms = deps.clock.wall_ms();
        let copied_at = self.manifest.header.created_at;
        let age_ms = now_ms.saturating_sub(copied_at.unix_ms);
        let skipped = (SKIPPED_EPOCHS_MIN + age_ms / EPOCH_INTERVAL_MS).min(SKIPPED_EPOCHS_MAX);
        let epoch = (0..skipped).fold(last_epoch, |epoch, _| epoch.next(number));

        let version = state.reader.view(|store| store.cluster_version())?;
        let name = LaneRecord::admitted_name(&deps.lane_name, lane_count);
        let record = LaneRecord {
            admitted_ms: now_ms,
            node: epoch.base(),
            ..LaneRecord::new(self.lane, number, &name, &deps.peer.0, version)
        };
        let member = Member {
            lane: self.lane,
            peer: record.peer.clone(),
            name,
        };
        let restoration = Restoration {
            founder: record.clone(),
            lane_count,
            later_lanes: self.lanes.values().cloned().collect(),
            copied_at,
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
