//! The keys that verify a store's journals.
//!
//! A journal belongs to the first key that head office learned for its lane, whatever that key's standing is
//! now. A retired lane's last sales must still count, and no report may hand a journal to another key. Only a
//! new enrollment code replaces the keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger::{Entry, LaneKeys, LaneVerifier, StoreId};
use parking_lot::Mutex;
use wire::{HqBatch, HqLaneKey};

use crate::enrollment::check_text;
use crate::keyring::{KEYS_MAX, Keyring};
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The keys of the stores that have uploaded to this process. They may be out of date, so a batch is never
/// rejected without loading them again.
pub(crate) type JournalKeyCache = Mutex<BTreeMap<StoreId, JournalKeys>>;

/// The key of each of a store's journals.
#[derive(Clone)]
pub struct JournalKeys {
    pub(crate) lanes: Arc<LaneKeys>,
    pub(crate) verifier: Arc<dyn LaneVerifier>,
}

impl JournalKeys {
    pub(crate) fn load(
        tx: &Tx<'_>,
        store: StoreId,
        verifier: &Arc<dyn LaneVerifier>,
    ) -> Result<JournalKeys> {
        Ok(JournalKeys::load_each(tx, &[store], verifier)?.remove(0))
    }

    /// Returns the keys of each store, in the same order.
    pub(crate) fn load_each(
        tx: &Tx<'_>,
        stores: &[StoreId],
        verifier: &Arc<dyn LaneVerifier>,
    ) -> Result<Vec<JournalKeys>> {
        let select = "SELECT store, lane, peer FROM lane_key WHERE store = $1 ORDER BY number";
        let rows = tx.fetch_each(select, stores.iter().map(|store| params![store]))?;

        let mut peers = BTreeMap::<StoreId, BTreeMap<_, _>>::new();
        for (store, lane, peer) in rows {
            peers.entry(store).or_default().entry(lane).or_insert(peer);
        }

        let keys = stores.iter().map(|&store| {
            let peers = peers.remove(&store).unwrap_or_default();
            JournalKeys {
                lanes: Arc::new(LaneKeys { store, peers }),
                verifier: verifier.clone(),
            }
        });
        Ok(keys.collect())
    }

    pub(crate) fn is_signed(&self, entry: &Entry) -> bool {
        let peer = self.lanes.peers.get(&entry.lane);
        peer.is_some_and(|peer| entry.is_signed_by(self.lanes.store, peer, self.verifier.as_ref()))
    }
}

impl HeadOffice {
    /// Replaces Ed25519 with another signature scheme. This is for simulations.
    pub fn with_verifier(self, verifier: Arc<dyn LaneVerifier>) -> HeadOffice {
        HeadOffice { verifier, ..self }
    }

    /// Returns the keys for preparing a batch. If its roster has new lanes, their keys are stored first,
    /// because a lane's entries can arrive before the report that endorses it.
    ///
    /// Fails with [`crate::HqError::UnknownStore`] if the batch has a roster and the store has not enrolled.
    pub async fn journal_keys(&self, batch: &HqBatch) -> Result<JournalKeys> {
        let store = batch.store;
        let cached = self.key_cache.lock().get(&store).cloned();
        let keys = match cached {
            Some(keys) => keys,
            None => self.load_journal_keys(store).await?,
        };

        let listed = batch.roster.iter().flat_map(|roster| &roster.lanes);
        let new = listed.take(KEYS_MAX).filter(|listed| {
            !keys.lanes.peers.contains_key(&listed.lane)
                && check_text("peer id", &listed.peer).is_ok()
        });
        let new = Vec::from_iter(new.map(|listed| HqLaneKey {
            lane: listed.lane,
            peer: listed.peer.clone(),
        }));
        if new.is_empty() {
            return Ok(keys);
        }

        let added = self.write(move |tx| {
            tx.lock_store(store)?;
            let before = Keyring::load(tx, store)?;
            let mut after = before.clone();
            after.add_unendorsed(&new);
            after.save(tx, store, &before)
        });
        added.await?;
        self.load_journal_keys(store).await
    }

    pub(crate) async fn load_journal_keys(&self, store: StoreId) -> Result<JournalKeys> {
        let verifier = self.verifier.clone();
        let keys = self
            .queues
            .look_up(move |tx| JournalKeys::load(tx, store, &verifier))
            .await?;
        self.key_cache.lock().insert(store, keys.clone());
        Ok(keys)
    }
}
