//! Signs the entries that this lane sends, and verifies the ones that it receives.
//!
//! A replica can arrive before its lane's admission has been applied here. It is then stored unverified, so
//! that no sale depends on this lane being up to date. The store and head office do not count it without a
//! valid signature, and [`super::fork_rescue`] removes it if it turns out to have none.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use ledger::{
    Entry, LaneId, LaneSigner, Seq, StoreView, authenticate_entries, end_at_signature, sign_entries,
};
use providers::SharedDisk;
use storage::StorageError;

use crate::{Core, Identity, LaneError};

/// The peer ids that have been looked up. A lane's peer id never changes.
#[derive(Default)]
pub struct KnownPeers(Mutex<BTreeMap<LaneId, Arc<str>>>);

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
        let read = |from: Seq, bytes_max| match usize::try_from(end.saturating_sub(from)) {
            Ok(0) => Ok(Vec::new()),
            left => {
                let count = left.map_or(entries_max, |left| left.min(entries_max));
                self.journal.read_cached(lane, from, count, bytes_max)
            }
        };
        let mut page = read(from, bytes_max)?;
        self.sign_own_entries(&mut page);
        end_at_signature(page, |from| read(from, bytes_max))
    }

    pub(crate) fn sign_own_entries(&self, entries: &mut [Entry]) {
        let Identity { store, lane, .. } = *self.identity;
        sign_entries(store, lane, self.key.as_ref(), entries);
    }

    /// Stores the entries that their lanes signed, like [`storage::Journal::store_replicas`]. A lane with no
    /// such entries is missing from the result.
    pub(crate) async fn store_replicas(
        &self,
        entries: Vec<Entry>,
    ) -> Result<BTreeMap<LaneId, Seq>, LaneError> {
        let mut peers = BTreeMap::new();
        for run in entries.chunk_by(|one, next| one.lane == next.lane) {
            peers.insert(run[0].lane, self.peer_of(run[0].lane)?);
        }
        let checked = authenticate_entries(entries, |entry| {
            let peer = peers.get(&entry.lane).and_then(Option::as_deref);
            peer.is_none_or(|peer| entry.is_signed_by(self.identity.store, peer, self.key.as_ref()))
        });
        for entry in checked.rejected.values() {
            tracing::warn!("ignoring entry {entry:?}, because its lane did not sign it");
        }
        self.hybrid_clock.observe_entries(&checked.authentic);
        Ok(self.journal.store_replicas(checked.authentic).await?)
    }

    fn peer_of(&self, lane: LaneId) -> Result<Option<Arc<str>>, LaneError> {
        let known = || (self.known_peers.0.lock()).unwrap_or_else(PoisonError::into_inner);
        if let Some(peer) = known().get(&lane) {
            return Ok(Some(peer.clone()));
        }
        let record = self.state.read(|tables| StoreView::new(tables).lane(lane));
        let peer = record??.map(|record| Arc::<str>::from(record.peer));
        known().extend(peer.clone().map(|peer| (lane, peer)));
        Ok(peer)
    }
}

/// Signs a stopped lane's journal before [`crate::reset_for_rejoin`] gives up its key. The new lane can then
/// forward the old lane's last entries. A damaged journal is left as it is, because it must not prevent the
/// rejoin.
pub fn sign_before_rejoin(disk: &SharedDisk, key: &dyn LaneSigner) -> Result<(), StorageError> {
    let Ok(Identity { store, lane, .. }) = Identity::read(disk) else {
        return Ok(());
    };
    match storage::sign_stored_journal(disk, store, lane, key) {
        Err(error @ StorageError::Damaged { .. }) => {
            tracing::warn!(%error, "failed to sign the old lane's journal");
            Ok(())
        }
        result => result,
    }
}
