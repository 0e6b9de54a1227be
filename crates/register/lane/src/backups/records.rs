//! The recovery keys, and every lane's destinations with their last results. Two lanes' records merge in any order.

use std::collections::{BTreeMap, BTreeSet};

use api::{BackupDestination, BackupStatus, DestinationStatus};
use backup::{BackupError, RecoveryKey, WrittenBackup};
use catalog::{Employee, EmployeeId, Locale, Reference};
use ledger::{LaneId, StoreView, TableError};
use providers::{Random, SharedDisk};
use recording::DAY_MS;
use replica::{Identity, StoreTime};
use serde::{Deserialize, Serialize};

pub(super) const KEYS_FILE: &str = "backup.key";
const LOG_FILE: &str = "backups.json";
const OVERDUE_MS: u64 = 3 * DAY_MS;

/// The reason why a backup failed or is incomplete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Trouble {
    Absent,
    Full,
    NoKey,
    Incomplete,
    Other(String),
}

impl From<BackupError> for Trouble {
    fn from(error: BackupError) -> Trouble {
        match error {
            BackupError::Absent(_) => Trouble::Absent,
            BackupError::Full => Trouble::Full,
            other => Trouble::Other(other.to_string()),
        }
    }
}

impl Trouble {
    pub fn localize(&self, locale: Locale) -> String {
        let message = match self {
            Trouble::Absent => i18n::backup::ABSENT,
            Trouble::Full => i18n::backup::FULL,
            Trouble::NoKey => i18n::backup::NO_KEY,
            Trouble::Incomplete => i18n::backup::INCOMPLETE,
            Trouble::Other(reason) => return i18n::backup::Failed { reason }.localize(locale),
        };
        message.localize(locale).to_owned()
    }
}

/// The moment at which a backup starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Occasion {
    pub at_ms: u64,
    /// A value that changes whenever a lane or the store closes a day, or the recovery key is replaced.
    pub marker: String,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Target {
    pub destination: BackupDestination,
    last: Option<Occasion>,
    bytes_written: u64,
    trouble: Option<Trouble>,
}

impl Target {
    pub fn is_due(&self, now: &Occasion) -> bool {
        let is_old =
            |last: &Occasion| last.marker != now.marker || last.at_ms.abs_diff(now.at_ms) >= DAY_MS;
        self.trouble.is_some() || self.last.as_ref().is_none_or(is_old)
    }
}

/// One lane's destinations. Only that lane changes them.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct LaneTargets {
    version: u64,
    targets: Vec<Target>,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Log {
    /// The time at which a lane of the store first ran.
    since_ms: Option<u64>,
    own: LaneTargets,
    peers: BTreeMap<LaneId, LaneTargets>,
    /// The managers who have seen a key, with the name of its vault.
    shown: BTreeSet<(String, EmployeeId)>,
}

/// Everything that a lane knows about the store's backups.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupRecords {
    /// All keys with their versions. The greatest is current, and the others still read earlier backups.
    keys: BTreeSet<(u64, RecoveryKey)>,
    log: Log,
}

/// Creates the recovery key of a new store.
pub fn create_recovery_key(
    disk: &SharedDisk,
    random: &dyn Random,
) -> Result<RecoveryKey, BackupError> {
    let key = RecoveryKey::generate(random);
    BackupRecords::edit(disk, |records| records.keys = [(0, key.clone())].into())?;
    Ok(key)
}

/// Adds a prepared destination to a stopped lane.
pub fn add_backup_destination(
    disk: &SharedDisk,
    destination: BackupDestination,
) -> Result<(), BackupError> {
    BackupRecords::edit(disk, |records| records.add(&destination))
}

impl BackupRecords {
    /// Reads the records with a function that reads a file of the data directory. An unreadable file counts as
    /// empty, because it must not stop the lane, and peers can supply its contents.
    pub fn read(file: &dyn Fn(&str) -> Option<Vec<u8>>) -> BackupRecords {
        let [keys, log] = [KEYS_FILE, LOG_FILE].map(|name| file(name).unwrap_or_default());
        BackupRecords {
            keys: serde_json::from_slice(&keys).unwrap_or_default(),
            log: serde_json::from_slice(&log).unwrap_or_default(),
        }
    }

    pub(super) fn load(disk: &SharedDisk) -> BackupRecords {
        BackupRecords::read(&|file| {
            let bytes = storage::read_checked(disk.as_ref(), file);
            bytes
                .inspect_err(|error| tracing::warn!(%error, "failed to read the backup settings"))
                .ok()?
        })
    }

    /// Changes the records of a stopped lane.
    pub fn edit(
        disk: &SharedDisk,
        change: impl FnOnce(&mut BackupRecords),
    ) -> Result<(), BackupError> {
        let old = BackupRecords::load(disk);
        let mut new = old.clone();
        change(&mut new);
        new.save(disk, &old)
    }

    pub(super) fn save(
        &mut self,
        disk: &SharedDisk,
        old: &BackupRecords,
    ) -> Result<(), BackupError> {
        let write = |file, json: serde_json::Result<Vec<u8>>| {
            storage::write_checked(disk.as_ref(), file, &json.map_err(BackupError::failed)?)
                .map_err(BackupError::failed)
        };
        if self.keys != old.keys {
            write(KEYS_FILE, serde_json::to_vec(&self.keys))?;
        }
        if self.log.own != old.log.own {
            self.log.own.version = self.log.own.version.saturating_add(1);
        }
        if self.log != old.log {
            write(LOG_FILE, serde_json::to_vec(&self.log))?;
        }
        Ok(())
    }

    pub fn key(&self) -> Option<&RecoveryKey> {
        self.keys().next()
    }

    /// Returns all keys, newest first.
    pub(super) fn keys(&self) -> impl Iterator<Item = &RecoveryKey> {
        self.keys.iter().rev().map(|(_, key)| key)
    }

    pub(super) fn note_shown(&mut self, key: &RecoveryKey, manager: EmployeeId) {
        self.log.shown.insert((key.vault_name(), manager));
    }

    /// Returns whether `typed` is the current key, and everyone who has seen that key is still a manager.
    pub(crate) fn resets_pins(&self, typed: &str, employees: &[Employee]) -> bool {
        let Some(key) = self.key() else {
            return false;
        };

        let mut others = employees.iter().filter(|one| !one.is_active_manager());
        let has_seen =
            |one: &Employee| self.log.shown.contains(&(key.vault_name(), one.id.clone()));
        typed.parse().as_ref() == Ok(key) && !others.any(has_seen)
    }

    pub(super) fn replace_key(&mut self, random: &dyn Random, now_ms: u64) {
        let next = self
            .keys
            .last()
            .map_or(0, |(version, _)| version.saturating_add(1));
        self.keys
            .insert((next.max(now_ms), RecoveryKey::generate(random)));
    }

    pub(super) fn targets(&self) -> &[Target] {
        &self.log.own.targets
    }

    /// Returns this lane's destinations.
    pub fn destinations(&self) -> Vec<BackupDestination> {
        self.targets()
            .iter()
            .map(|it| it.destination.clone())
            .collect()
    }

    pub(super) fn peers_with_backups(&self) -> BTreeSet<LaneId> {
        let peers = self
            .log
            .peers
            .iter()
            .filter(|(_, peer)| !peer.targets.is_empty());
        peers.map(|(lane, _)| *lane).collect()
    }

    /// Returns whether the store had destinations, but all of them belong to `retired` lanes.
    pub(super) fn has_lost_destinations(&self, retired: &BTreeSet<LaneId>) -> bool {
        let holders = self.peers_with_backups();
        self.targets().is_empty() && !holders.is_empty() && holders.is_subset(retired)
    }

    pub(super) fn add(&mut self, destination: &BackupDestination) {
        if !self.destinations().contains(destination) {
            self.log.own.targets.push(Target {
                destination: destination.clone(),
                last: None,
                bytes_written: 0,
                trouble: None,
            });
        }
    }

    pub fn remove(&mut self, destination: &BackupDestination) {
        self.log
            .own
            .targets
            .retain(|it| it.destination != *destination);
    }

    pub(super) fn record(
        &mut self,
        destination: &BackupDestination,
        occasion: &Occasion,
        result: Result<WrittenBackup, Trouble>,
    ) {
        let mut targets = self.log.own.targets.iter_mut();
        let Some(target) = targets.find(|it| it.destination == *destination) else {
            return;
        };
        let trouble = match result {
            Ok(written) => {
                tracing::info!(?destination, ?written, "backed up the store");
                target.last = Some(occasion.clone());
                target.bytes_written = written.bytes_written;
                (written.segments_missing > 0).then_some(Trouble::Incomplete)
            }
            Err(trouble) => Some(trouble),
        };
        if trouble.is_some() && trouble != target.trouble {
            tracing::warn!(?destination, ?trouble, "the backup will be tried again");
        }
        target.trouble = trouble;
    }

    pub(super) fn note_running(&mut self, at_ms: Option<u64>) {
        self.log.since_ms = self.log.since_ms.into_iter().chain(at_ms).min();
    }

    /// Merges the records of the lane `from` into those of the lane `own`.
    pub(super) fn merge(&mut self, own: LaneId, from: LaneId, other: BackupRecords) {
        self.keys.extend(other.keys);
        self.log.shown.extend(other.log.shown);
        self.note_running(other.log.since_ms);
        for (lane, theirs) in other.log.peers.into_iter().chain([(from, other.log.own)]) {
            // A peer is ahead on this lane's own destinations only if this lane has lost its file.
            let known = if lane == own {
                Some(&self.log.own)
            } else {
                self.log.peers.get(&lane)
            };
            if theirs.version <= known.map_or(0, |known| known.version) {
                continue;
            }
            if lane == own {
                self.log.own = theirs;
            } else {
                self.log.peers.insert(lane, theirs);
            }
        }
    }

    /// Ignores backups that a wrong clock has dated in the future.
    fn last_ms(&self, now_ms: u64) -> Option<u64> {
        let targets = self
            .log
            .peers
            .values()
            .flat_map(|peer| &peer.targets)
            .chain(self.targets());
        let times = targets.filter_map(|target| Some(target.last.as_ref()?.at_ms));
        times
            .filter(|at_ms| *at_ms < now_ms.saturating_add(DAY_MS))
            .max()
    }

    pub(super) fn is_overdue(&self, now_ms: u64) -> bool {
        let since_ms = self.last_ms(now_ms).or(self.log.since_ms);
        since_ms.is_some_and(|since_ms| since_ms.abs_diff(now_ms) >= OVERDUE_MS)
    }

    pub(super) fn occasion(
        &self,
        store: &StoreView<'_>,
        at_ms: u64,
    ) -> Result<Occasion, TableError> {
        let mut marker = blake3::Hasher::new();
        marker.update(
            self.key()
                .map(RecoveryKey::vault_name)
                .unwrap_or_default()
                .as_bytes(),
        );
        for lane in store.lanes()? {
            if let Some(day) = store.lane_day(lane.lane)?.closed {
                let is_store_closed = store.store_day(&day)?.is_some();
                marker.update(format!("{} {day} {is_store_closed}", lane.number).as_bytes());
            }
        }
        Ok(Occasion {
            at_ms,
            marker: marker.finalize().to_hex()[..16].to_owned(),
        })
    }

    pub(super) fn status(
        &self,
        store: &StoreView<'_>,
        identity: &Identity,
        now_ms: u64,
    ) -> Result<BackupStatus, TableError> {
        let settings = store.settings();
        let lanes = store.lanes()?;
        let local = |unix_ms| StoreTime::default().local_time(unix_ms, &settings.time_zone);

        let members = lanes.iter().filter(|lane| lane.is_member());
        let peers =
            members.filter_map(|lane| Some((&lane.name, false, self.log.peers.get(&lane.lane)?)));
        let mut destinations = Vec::new();
        for (name, this_lane, lane) in [(&identity.lane_name, true, &self.log.own)]
            .into_iter()
            .chain(peers)
        {
            destinations.extend(lane.targets.iter().map(|target| {
                DestinationStatus {
                    destination: target.destination.clone(),
                    lane_name: name.clone(),
                    this_lane,
                    last: target.last.as_ref().map(|last| local(last.at_ms)),
                    bytes_written: target.bytes_written,
                    problem: target
                        .trouble
                        .as_ref()
                        .map(|it| it.localize(settings.locale())),
                }
            }));
        }

        Ok(BackupStatus {
            last: self.last_ms(now_ms).map(local),
            is_overdue: self.is_overdue(now_ms),
            destinations,
            ..BackupStatus::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use api::BackupDestination::HeadOffice;

    use super::*;

    fn on_day(day: u64, marker: &str) -> Occasion {
        Occasion {
            at_ms: day * DAY_MS,
            marker: marker.to_owned(),
        }
    }

    fn backed_up_on(day: u64) -> BackupRecords {
        let mut records = BackupRecords::default();
        records.add(&HeadOffice);
        records.record(&HeadOffice, &on_day(day, "a"), Ok(WrittenBackup::default()));
        records.log.own.version = day;
        records
    }

    #[test]
    fn a_backup_is_due_after_an_end_of_day_a_whole_day_or_a_failure() {
        let mut records = backed_up_on(10);
        let occasions = [
            on_day(10, "a"),
            on_day(10, "b"),
            on_day(11, "a"),
            on_day(2, "a"),
        ];
        assert_eq!(
            occasions.map(|now| records.targets()[0].is_due(&now)),
            [false, true, true, true]
        );
        records.record(&HeadOffice, &on_day(12, "a"), Err(Trouble::Full));
        assert!(records.targets()[0].is_due(&on_day(10, "a")) && records.is_overdue(13 * DAY_MS));
    }

    #[test]
    fn retiring_the_last_lane_with_a_destination_warns_until_another_is_added() {
        let [own, peer, other] = [1, 2, 3].map(|id| LaneId([id; 16]));
        let both = BTreeSet::from([peer, other]);
        let mut records = BackupRecords::default();
        assert!(!records.has_lost_destinations(&both));

        records.merge(own, peer, backed_up_on(1));
        records.merge(own, other, backed_up_on(1));
        assert!(!records.has_lost_destinations(&BTreeSet::from([peer])));
        assert!(records.has_lost_destinations(&both));

        records.add(&HeadOffice);
        assert!(!records.has_lost_destinations(&both));
    }

    #[test]
    fn only_the_newest_key_resets_a_pin_and_only_until_someone_who_saw_it_stops_managing() {
        let keys = [
            "0000-0000-0000-0000-0000-0000-00ZX",
            "0000-0000-0000-0000-0000-0000-01ZT",
        ];
        let [old, new] = keys.map(|text| text.parse::<RecoveryKey>().unwrap());
        let mut peer = BackupRecords {
            keys: [(0, old.clone()), (1, new.clone())].into(),
            ..BackupRecords::default()
        };
        peer.note_shown(&old, "1".into());
        peer.note_shown(&new, "2".into());
        let mut records = BackupRecords::default();
        records.merge(LaneId([1; 16]), LaneId([2; 16]), peer);

        for (key, former, expected) in [(&new, "1", true), (&new, "2", false), (&old, "3", false)] {
            let former = Employee {
                id: former.into(),
                name: String::new(),
                role: catalog::Role::Cashier,
                pin_hash: String::new(),
                left: false,
            };
            assert_eq!(records.resets_pins(&key.reveal(), &[former]), expected);
        }
    }

    #[test]
    fn the_warning_counts_three_days_from_any_lanes_last_backup() {
        let [own, peer, other] = [1, 2, 3].map(|id| LaneId([id; 16]));
        let overdue_on = |records: &BackupRecords, days: [u64; 2]| {
            days.map(|day| records.is_overdue(day * DAY_MS))
        };
        let mut records = BackupRecords::default();
        records.note_running(Some(DAY_MS));
        assert_eq!(overdue_on(&records, [3, 4]), [false, true]);
        // Neither a stale report nor one from the future counts.
        for (lane, day) in [(peer, 10), (peer, 5), (other, 9_000)] {
            records.merge(own, lane, backed_up_on(day));
        }
        assert_eq!(overdue_on(&records, [12, 13]), [false, true]);
        let mut lost = BackupRecords::default();
        lost.merge(peer, own, records);
        assert_eq!(lost.destinations(), [HeadOffice]);
    }
}
