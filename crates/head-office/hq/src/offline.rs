//! Read-only access to head office's database file, for verification and export tools.
//!
//! This module never modifies, repairs or locks the data directory, so it also works while head office is
//! running. It reads a consistent snapshot of the database.

use std::path::Path;

use ledger::{LaneId, Seq, StoreId};
use storage::ReadOnlyDatabase;

use crate::journals::{self, StoreListing};
use crate::migrations::check_version;
use crate::segments::Branch;
use crate::sql::Tx;
use crate::sqlite::{HQ_DATABASE, Sqlite};
use crate::{EntryPage, QuarantinedEntry, Result, StoreSummary, TotalRow};

/// Head office's database, opened read-only.
pub struct OfflineHq {
    connection: Sqlite,
}

impl OfflineHq {
    /// Fails if the database has moved, because it then lacks everything since.
    pub fn open(dir: &Path) -> Result<OfflineHq> {
        let database = ReadOnlyDatabase::open(dir, &HQ_DATABASE)?;
        let connection = Sqlite::Offline(database);
        check_version(&Tx::new(&connection))?;
        crate::copies::check_in_service(&connection)?;
        Ok(OfflineHq { connection })
    }

    /// Runs `read` on the snapshot.
    pub fn read<T>(&self, read: impl FnOnce(&Tx<'_>) -> Result<T>) -> Result<T> {
        read(&Tx::new(&self.connection))
    }

    /// Checks every page of the database file.
    pub fn check_integrity(&self) -> Result<()> {
        self.connection.check_integrity()
    }

    /// Returns every known store with its lanes and counts, sorted by id.
    pub fn stores(&self) -> Result<Vec<StoreSummary>> {
        self.read(|tx| journals::stores(tx, &StoreListing::default(), usize::MAX))
    }

    /// Returns totals ordered by store, day and lane id.
    pub fn totals(&self, store: Option<StoreId>) -> Result<Vec<TotalRow>> {
        let listing = StoreListing::of(store);
        self.read(|tx| journals::totals(tx, &listing, None, None, usize::MAX))
    }

    /// Returns a page of a lane's entries starting at `from`, like `HeadOffice::lane_entries`.
    pub fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage> {
        self.read(|tx| journals::entry_page(tx, Branch::main(store, lane), from, limit))
    }

    /// Returns the quarantined entries of one store or of all stores.
    pub fn quarantined_entries(&self, store: Option<StoreId>) -> Result<Vec<QuarantinedEntry>> {
        self.read(|tx| journals::quarantined(tx, &StoreListing::of(store), usize::MAX))
    }
}
