//! The first lane's backup drive, to which it writes after every End of day.

use std::sync::Arc;

use api::BackupDestination;
use lane::{BackupMedia, Lane};
use providers::SharedDisk;

use super::Store;
use crate::checks::Check;
use crate::random::SimRandom;

impl Store {
    /// Creates the recovery key and any destination on the disk of a lane that has not started yet.
    pub(super) fn set_up_backups(&self, disk: &SharedDisk) -> anyhow::Result<()> {
        let random = SimRandom::new(self.rng.fork("recovery key"));
        lane::create_recovery_key(disk, &random)?;
        if self.scenario.backups {
            lane::add_backup_destination(disk, BackupDestination::Folder("drive".to_owned()))?;
        }
        Ok(())
    }

    pub(super) fn backup_media(&self) -> Option<Arc<dyn BackupMedia>> {
        if !self.scenario.backups {
            return None;
        }
        Some(Arc::new(self.backup_drive.clone()))
    }

    /// Checks that the first lane can make a backup, and can read everything that the drive already holds.
    pub(crate) async fn check_backup(&self) {
        let Some(slot) = self.slot(self.first_lane) else {
            return;
        };
        let Some(process) = slot.process() else {
            return;
        };

        let back_up = async |lane: Lane| lane.backups.back_up().await.ok();
        let wrong = match process.run_in_process(back_up).await.flatten() {
            Some(status) => status
                .destinations
                .into_iter()
                .filter(|it| it.this_lane)
                .find_map(|it| it.problem),
            None => Some("it cannot report on its backups".to_owned()),
        };
        slot.judge(Check::Recovers, wrong);
    }
}
