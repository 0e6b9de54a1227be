//! Removes old generations, and the chunks that no generation uses.
//!
//! Only days and months that have a backup count, in the order in which the backups were made. Neither a
//! long closure nor a wrong clock can therefore expire them all.

use std::collections::BTreeSet;

use model::LaneId;

use crate::vault::lane_tag;
use crate::{BackupError, BackupManifest, Vault};

const DAYS_KEPT: usize = 14;
const MONTHS_KEPT: usize = 12;

/// Returns the names of each lane's last generation in each of the latest `count` periods. A period is the
/// start of a date, as long as `pattern`.
fn last_of_periods(
    newest_first: &[BackupManifest],
    pattern: &str,
    count: usize,
) -> BTreeSet<String> {
    let mut periods = BTreeSet::new();
    let mut covered = BTreeSet::new();
    let mut kept = BTreeSet::new();
    for manifest in newest_first {
        let mut period = manifest.header.created_at.business_day().to_string();
        period.truncate(pattern.len());
        if periods.len() < count {
            periods.insert(period.clone());
        }
        if periods.contains(&period) && covered.insert((period, manifest.header.lane)) {
            kept.insert(manifest.name());
        }
    }
    kept
}

impl Vault {
    /// Prunes the blobs of `lanes`, none of which may be writing: the calling lane, and those that have left the
    /// store.
    pub fn prune(&self, lanes: &[LaneId]) -> Result<(), BackupError> {
        let tags = BTreeSet::from_iter(lanes.iter().copied().map(lane_tag));
        let mut names = self.blobs.list()?;
        names.retain(|name| name.split('-').nth(1).is_some_and(|tag| tags.contains(tag)));
        let listing = self.read_manifests(&names)?;
        let mut kept = last_of_periods(&listing.generations, "YYYY-MM-DD", DAYS_KEPT);
        kept.extend(last_of_periods(
            &listing.generations,
            "YYYY-MM",
            MONTHS_KEPT,
        ));
        for manifest in &listing.generations {
            if kept.contains(&manifest.name()) {
                kept.extend(manifest.chunks().cloned());
            }
        }
        // One bad read must not cost a generation, and a drive that reads nothing must not cost them all.
        for name in listing.damaged {
            if kept.is_empty() || self.load(&name)?.is_some() {
                return Err(BackupError::Damaged(name));
            }
        }
        for kind in ["g-", "c-"] {
            let mut unused = names
                .difference(&kept)
                .filter(|name| name.starts_with(kind));
            unused.try_for_each(|name| self.blobs.remove(name))?;
        }
        Ok(())
    }
}
