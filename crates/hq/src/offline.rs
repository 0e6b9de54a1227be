//! Read-only access to head office's database file, for verification and export tools.
//!
//! This module never modifies, repairs or locks the data directory, so it also works while head office is
//! running. It reads a consistent snapshot of the database.

use std::path::Path;

use ledger::{LaneId, Seq, StoreId};
use storage::ReadOnlyDatabase;

use crate::sqlite::{HQ_DATABASE, Reader};
use crate::{EntryPage, HqError, QuarantinedEntry, StoreSummary, TotalRow, TotalsFilter};

/// Head office's database, opened read-only.
pub struct OfflineHq {
    database: ReadOnlyDatabase,
}

impl OfflineHq {
    pub fn open(dir: &Path) -> Result<OfflineHq, HqError> {
        let database = ReadOnlyDatabase::open(dir, &HQ_DATABASE)?;
        Ok(OfflineHq { database })
    }

    fn read<T>(&self, read: impl FnOnce(&Reader<'_>) -> Result<T, HqError>) -> Result<T, HqError> {
        read(&Reader {
            connection: self.database.connection(),
            error: &|error| self.database.classify_error(error),
        })
    }

    /// Checks every page of the database file.
    pub fn check_integrity(&self) -> Result<(), HqError> {
        Ok(self.database.check_integrity()?)
    }

    /// Returns every known store with its lanes and counts, sorted by id.
    pub fn stores(&self) -> Result<Vec<StoreSummary>, HqError> {
        self.read(|reader| reader.stores())
    }

    /// Returns totals ordered by store, day and lane.
    pub fn totals(&self, filter: &TotalsFilter) -> Result<Vec<TotalRow>, HqError> {
        self.read(|reader| reader.totals(filter))
    }

    /// Returns a page of a lane's entries starting at `from`, like `HqStore::lane_entries`.
    pub fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage, HqError> {
        self.read(|reader| reader.lane_entries(store, lane, from, limit))
    }

    /// Returns up to 1,000 quarantined entries, oldest first. If `store` is `None`, entries from all stores
    /// are included.
    pub fn quarantined_entries(
        &self,
        store: Option<StoreId>,
    ) -> Result<Vec<QuarantinedEntry>, HqError> {
        self.read(|reader| reader.quarantined_entries(store))
    }
}
