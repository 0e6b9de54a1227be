//! Signs the entries that this lane sends, and verifies the ones that it receives.

use std::collections::BTreeMap;

use ledger::{Entry, LaneId, LaneKeys, LaneSigner, Seq, end_at_signature};
use providers::SharedDisk;
use storage::{JOURNAL_REBUILD_FILE, JournalRemains, StorageError};

use crate::base::error::LaneError;
use crate::base::identity::Identity;
use crate::context::Core;

impl Core {
    /// Reads durable entries for sending, starting at `from`. The last one is signed. A replica exceeds the
    /// limits if no entry within them is signed.
    pub(crate) fn read_signed(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, StorageError> {
        let end = self.journal.head(lane).next_seq;
        let read = |from| match end.saturating_sub(from) {
            0 => Ok(Vec::new()),
            left => {
                let count = left.min(entries_max as u64) as usize;
                self.journal.read_cached(lane, from, count, bytes_max)
            }
        };

        let mut page = read(from)?;
        self.sign_own_entries(&mut page);
        end_at_signature(page, read)
    }

    /// Stores the entries that their lanes signed, like [`storage::Journal::store_replicas`]. A lane with no
    /// such entries is missing from the result.
    pub(crate) async fn store_replicas(
        &self,
        entries: Vec<Entry>,
    ) -> Result<BTreeMap<LaneId, Seq>, LaneError> {
        let checked = self
            .keys_for(&entries)?
            .authenticate(entries, self.key.as_ref());
        for entry in checked.rejected.values() {
            tracing::warn!("ignoring entry {entry:?}, because its lane did not sign it");
        }
        self.hybrid_clock.observe_entries(&checked.authentic);
        Ok(self.journal.store_replicas(checked.authentic).await?)
    }

    /// Stores the buffered edits of a peer's open cart.
    pub(crate) async fn store_buffered(&self, lane: LaneId) -> Result<(), LaneError> {
        let stored = self.journal.head(lane).next_seq;
        let entries = self.cart_buffers.entries_from(lane, stored);
        let Some(end) = entries.last().map(|last| last.seq + 1) else {
            return Ok(());
        };

        self.store_replicas(entries).await?;
        self.cart_buffers.remove_before(lane, end);
        Ok(())
    }

    /// Like [`Core::store_buffered`], for every peer. After a failure, the carts only lack their latest edits.
    pub(crate) async fn store_all_buffered(&self) {
        for lane in self.cart_buffers.lanes() {
            if let Err(error) = self.store_buffered(lane).await {
                tracing::warn!(%error, "failed to store the edits of a peer's cart");
            }
        }
    }

    /// Returns the keys of these entries' lanes, and of any lane that may have certified one of them.
    fn keys_for(&self, entries: &[Entry]) -> Result<LaneKeys, LaneError> {
        let cached = self.lane_keys.lock().clone();
        if entries
            .iter()
            .all(|entry| cached.peers.contains_key(&entry.lane))
        {
            return Ok(cached);
        }

        let keys = LaneKeys::of_lanes(self.identity.store, &self.known_lanes()?);
        self.lane_keys.lock().clone_from(&keys);
        Ok(keys)
    }
}

/// Signs a stopped lane's journal before [`crate::directory::join::reset_for_rejoin`] gives up its key. The new lane can then
/// forward the old lane's last entries. Of a damaged journal, this signs what can be read.
pub fn sign_before_rejoin(disk: &SharedDisk, key: &dyn LaneSigner) -> Result<(), StorageError> {
    let Some(Identity { store, lane, .. }) = Identity::read_if_intact(disk)? else {
        return Ok(());
    };

    let is_damaged = match storage::sign_stored_journal(disk, store, lane, key) {
        Ok(()) => disk.read(JOURNAL_REBUILD_FILE)?.is_some(),
        Err(StorageError::Damaged { .. }) => true,
        Err(error) => return Err(error),
    };
    if is_damaged {
        JournalRemains::sign(disk.as_ref(), store, lane, key)?;
    }
    Ok(())
}
