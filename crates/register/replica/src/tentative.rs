//! The tentative state: the committed state plus an *overlay* of the pending entries in the local journal.
//! Pending entries include this lane's own entries and replicas from its peers.
//!
//! Invariant: this lane's own entries are always included from the moment they are durable.
//!
//! Reference data has its own overlay (see [`pending_changes`]), so most scans never touch this one. A reader that needs the
//! overlay first applies any new pending entries to it. When the committed state advances, the entries that
//! are still pending are reapplied on top of it.
//!
//! A lane that was offline for hours can have thousands of pending entries. A worker then rebuilds the
//! overlay in the background while readers keep using the old overlay. In the meantime, the lane may not see
//! everything the store has committed. The lane cannot overspend as a result, because only the store grants
//! limited resources.

mod cart_edits;
pub mod pending_changes;

use std::cell::OnceCell;
use std::sync::{Arc, Weak};
use std::time::Duration;

use catalog::{Reference, Settings};
use futures::channel::oneshot;
use ledger::{
    Certificate, Entry, Epoch, Journals, LaneId, LaneRecord, LaneVerifier, Row, Seq, StoreView,
    Table, TableError, Tables, TentativeBook, TentativeState, TentativeTables,
};
use model::BusinessDay;
use parking_lot::Mutex;
use providers::{SharedClock, SharedDisk, timeout};
use storage::{CustomerDb, Journal, StateReader, StorageError};
use tokio::sync::{Notify, watch};

use crate::base::error::LaneError;
use crate::base::flush_signal::DEFERRED_ENTRIES_MAX;
use crate::tentative::pending_changes::{PendingChanges, PendingChangesCell};

/// The maximum number of pending entries in the overlay, enough for about 70,000 sales. Further entries wait
/// until the store applies the oldest ones and frees up room.
const OVERLAY_ENTRIES_MAX: u64 = 1_000_000;
/// The maximum number of entries that a reader applies inline, either to rebuild the overlay or to add new
/// replicas. Larger backlogs are left to the worker.
const INLINE_ENTRIES_MAX: u64 = 64;
/// The number of journal entries read at once.
const PAGE_ENTRIES: u64 = 1000;
const PAGE_BYTES: usize = 4 * 1024 * 1024;
/// The worker's minimum pause between checks. After a long rebuild, the pause is `PAUSE_PER_WORK` times the
/// rebuild time, so that a constantly changing state does not keep the worker busy.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_PER_WORK: u32 = 4;

/// Reads the tentative state. Clones share the overlay.
#[derive(Clone)]
pub struct TentativeReader(Arc<Shared>);

struct Shared {
    own: LaneId,
    verifier: Arc<dyn LaneVerifier>,
    journal: Journal,
    state: StateReader,
    /// The customer directory, which readers see as [`Table::Customer`].
    customers: CustomerDb,
    /// The current overlay. It is copied on write, so a reader keeps its snapshot even if another reader
    /// applies more entries.
    overlay: Mutex<Arc<Overlay>>,
    cart_edits: Mutex<cart_edits::CartEdits>,
    changes: PendingChangesCell,
    /// Held while the pending changes are refreshed, so that a large import is not applied by two threads at
    /// once. Readers never take it.
    refreshing: Mutex<()>,
    /// Wakes the worker when a reader finds a backlog.
    backlog: Arc<Notify>,
    /// Stops the worker when the last reader is dropped.
    _open: oneshot::Sender<()>,
}

/// Pending entries, applied on top of the committed state as of `applied_index`.
#[derive(Clone)]
struct Overlay {
    verifier: Arc<dyn LaneVerifier>,
    applied_index: u64,
    state: TentativeState,
    /// Whether the committed state listed this lane.
    is_admitted: bool,
    /// Whether some replicas could not be read. A later read may succeed.
    is_missing_replicas: bool,
}

impl TentativeReader {
    /// Applies all pending entries, however long that takes, and starts the worker.
    pub(crate) fn start(
        own: LaneId,
        verifier: Arc<dyn LaneVerifier>,
        (journal, state, customers): (Journal, StateReader, CustomerDb),
        clock: SharedClock,
        disk: &SharedDisk,
    ) -> Result<TentativeReader, LaneError> {
        let (open, closed) = oneshot::channel();
        let overlay = Overlay::build(own, &verifier, &journal, &state)?;
        let reader = TentativeReader(Arc::new(Shared {
            own,
            verifier,
            journal,
            state,
            customers,
            overlay: Mutex::new(Arc::new(overlay)),
            changes: PendingChangesCell::default(),
            cart_edits: Mutex::default(),
            refreshing: Mutex::default(),
            backlog: Arc::default(),
            _open: open,
        }));
        reader.refresh_changes()?;
        let worker = run_worker(Arc::downgrade(&reader.0), closed, clock);
        disk.spawn_worker("tentative", Box::pin(worker));
        Ok(reader)
    }

    /// Returns a customer's name without applying any pending entries, or `None` if it is unknown or erased.
    pub fn customer_name(&self, id: &catalog::CustomerId) -> Option<String> {
        Some(self.0.customers.get(&id.0).ok()??.customer()?.name)
    }

    /// Reads a consistent snapshot of the tentative state.
    pub fn read<T>(&self, query: impl FnOnce(&LaneTables<'_>) -> T) -> Result<T, StorageError> {
        self.0.read(query)
    }

    /// Like [`TentativeReader::read`], for typed queries.
    pub fn view<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, StorageError> {
        Ok(self.read(|tables| StoreView::query(tables, read))??)
    }

    pub fn settings(&self) -> Result<Arc<Settings>, StorageError> {
        self.view(|store| Ok(store.settings()))
    }

    /// Returns the locale for a message. If it cannot be read, a message in the default language is better than none.
    pub fn locale(&self) -> catalog::Locale {
        let locale = self.settings().map(|settings| settings.locale());
        locale.unwrap_or_default()
    }

    /// Makes every change set in the journals visible, however long that takes. The worker also does this
    /// periodically.
    pub fn refresh_changes(&self) -> Result<(), LaneError> {
        self.0.refresh_changes()
    }

    /// Returns a channel that is notified when pending change sets become visible.
    pub fn watch_changes(&self) -> watch::Receiver<Arc<PendingChanges>> {
        self.0.changes.subscribe()
    }
}

impl Shared {
    fn refresh_changes(&self) -> Result<(), LaneError> {
        let _one_at_a_time = self.refreshing.lock();
        let refresh =
            |index, applied: &dyn Tables| self.changes.refresh(&self.journal, index, applied);
        self.state.read_with_index(refresh)??;
        Ok(())
    }

    fn read<T>(&self, query: impl FnOnce(&LaneTables<'_>) -> T) -> Result<T, StorageError> {
        self.state.read_with_index(|applied_index, applied| {
            query(&LaneTables {
                reader: self,
                applied_index,
                applied,
                overlay: OnceCell::new(),
                changes: OnceCell::new(),
            })
        })
    }

    /// Updates and returns the overlay for the given committed state. Updates that are too expensive to do
    /// during a read are skipped.
    fn catch_up(
        &self,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<Arc<Overlay>, TableError> {
        let journal = &self.journal;
        let own = self.own;
        let mut overlay = self.overlay.lock();
        if overlay.is_stale(applied_index) {
            let fresh = Overlay::empty(self.own, &self.verifier, applied_index, applied)?;
            let is_quick = pending(journal, &fresh.state, |_| true) <= inline_limit(journal);
            // The old overlay is unusable if it lacks this lane's entries, or if this lane has been admitted since.
            // It is also unusable in a new epoch, whose state may lack entries that the overlay builds on.
            let is_new_epoch = Epoch::of(overlay.applied_index) != Epoch::of(applied_index);
            let was_admitted = fresh.is_admitted && !overlay.is_admitted;
            if is_quick || is_new_epoch || was_admitted || overlay.state.next(own).is_none() {
                *overlay = Arc::new(fresh);
            }
        }
        if pending(journal, &overlay.state, |lane| lane == own) > 0 {
            Arc::make_mut(&mut overlay).apply_pending(journal, applied, own)?;
        }
        let replicas = pending(journal, &overlay.state, |lane| lane != own);
        if (1..=inline_limit(journal)).contains(&replicas) {
            Arc::make_mut(&mut overlay).apply_replicas(journal, applied, own);
        }

        if !overlay.is_cheap_to_rebuild(journal) {
            self.backlog.notify_one();
        }
        Ok(overlay.clone())
    }

    /// Rebuilds the overlay if that is too expensive for readers to do inline.
    fn rebuild_if_behind(&self) -> Result<(), LaneError> {
        if self.overlay.lock().is_cheap_to_rebuild(&self.journal) {
            return Ok(());
        }
        let is_behind = self.read(|tables| {
            let fresh = Overlay::empty(
                self.own,
                &self.verifier,
                tables.applied_index,
                tables.applied,
            )?;
            if fresh.is_cheap_to_rebuild(&self.journal) {
                // The pending entries are few enough for a reader to apply, and most readers do not need them.
                *self.overlay.lock() = Arc::new(fresh);
                return Ok(false);
            }
            tables.overlay().map(|_| tables.is_behind())
        })??;
        if is_behind {
            let overlay = Overlay::build(self.own, &self.verifier, &self.journal, &self.state)?;
            *self.overlay.lock() = Arc::new(overlay);
        }
        Ok(())
    }
}

/// Returns the committed lanes, and those that `own` or the first entry of a local journal certifies. Replicas are
/// verified before they are stored.
pub fn known_lanes(
    journal: &Journal,
    applied: &dyn Tables,
    own: Option<&Certificate>,
) -> Result<Vec<LaneRecord>, TableError> {
    let store = StoreView::new(applied);
    let committed = store.lanes()?;
    let is_unknown = |lane: &LaneId| committed.iter().all(|record| record.lane != *lane);

    let mut certificates = Vec::from_iter(own.filter(|it| is_unknown(&it.admission.lane)).cloned());
    for lane in journal.heads().into_keys().filter(is_unknown) {
        // A lane whose certificate cannot be read stays unknown, and is not trusted, until it is committed.
        let first = journal.read_cached(lane, 1, 1, 1).unwrap_or_default();
        certificates.extend(first.first().and_then(Entry::certificate));
    }

    if certificates.is_empty() {
        return Ok(committed);
    }
    store.lanes_with(&certificates)
}

/// Returns [`INLINE_ENTRIES_MAX`] plus room for the peers' open carts, which are pending in a healthy store.
fn inline_limit(journal: &Journal) -> u64 {
    let peers = journal.heads().len().saturating_sub(1) as u64;
    INLINE_ENTRIES_MAX + peers * DEFERRED_ENTRIES_MAX
}

/// Counts the journal entries that are not in the overlay yet. `counts` selects the lanes to include.
fn pending(journal: &Journal, state: &TentativeState, counts: impl Fn(LaneId) -> bool) -> u64 {
    if state.entry_count() >= OVERLAY_ENTRIES_MAX {
        return 0;
    }
    let heads = journal.heads().into_iter();
    let heads = heads.filter(|(lane, _)| counts(*lane));
    let pending = heads.filter_map(|(lane, head)| head.next_seq.checked_sub(state.next(lane)?));
    pending.sum()
}

impl Overlay {
    fn empty(
        own: LaneId,
        verifier: &Arc<dyn LaneVerifier>,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<Overlay, TableError> {
        let state = TentativeState::new(applied)?;
        let is_admitted = StoreView::new(applied).lane(own)?.is_some();
        Ok(Overlay {
            verifier: verifier.clone(),
            applied_index,
            state,
            is_admitted,
            is_missing_replicas: false,
        })
    }

    fn is_stale(&self, applied_index: u64) -> bool {
        self.applied_index != applied_index || self.is_missing_replicas
    }

    /// Whether there are few enough pending entries for a reader to rebuild the overlay without the worker.
    fn is_cheap_to_rebuild(&self, journal: &Journal) -> bool {
        let entries = self.state.entry_count() + pending(journal, &self.state, |_| true);
        // If replicas were skipped, their number is unknown.
        entries <= inline_limit(journal) && !self.is_missing_replicas
    }

    /// Builds an overlay from the current committed state and every pending entry.
    fn build(
        own: LaneId,
        verifier: &Arc<dyn LaneVerifier>,
        journal: &Journal,
        state: &StateReader,
    ) -> Result<Overlay, LaneError> {
        let overlay = state.read_with_index(|applied_index, applied| {
            let mut overlay = Overlay::empty(own, verifier, applied_index, applied)?;
            overlay.apply_pending(journal, applied, own)?;
            overlay.apply_replicas(journal, applied, own);
            Ok::<_, TableError>(overlay)
        });
        Ok(overlay??)
    }

    /// Applies all of a lane's journal entries that are not in the overlay yet.
    fn apply_pending(
        &mut self,
        journal: &Journal,
        applied: &dyn Tables,
        lane: LaneId,
    ) -> Result<(), TableError> {
        // Entries at or after the head are not durable yet.
        let end = journal.head(lane).next_seq;
        while let Some(next) = self.state.next(lane).filter(|next| *next < end)
            && self.state.entry_count() < OVERLAY_ENTRIES_MAX
        {
            let count = PAGE_ENTRIES.min(end - next) as usize;
            let entries = journal.read_cached(lane, next, count, PAGE_BYTES);
            if let Err(StorageError::SegmentMissing(_)) = entries {
                // The state is catching up with entries that the store has sealed.
                break;
            }
            let entries = entries.map_err(TableError::unreadable)?;
            if entries.is_empty() {
                break;
            }
            self.state.apply(
                applied,
                &JournalLookup(journal),
                self.verifier.as_ref(),
                &entries,
            )?;
        }
        Ok(())
    }

    /// Applies the pending replicas of all peers. An unreadable replica is skipped and appears in the lane's
    /// warnings. It does not block sales, because the store gets the entry from the lane that wrote it.
    fn apply_replicas(&mut self, journal: &Journal, applied: &dyn Tables, own: LaneId) {
        for lane in journal.heads().into_keys().filter(|lane| *lane != own) {
            if let Err(error) = self.apply_pending(journal, applied, lane) {
                tracing::warn!(%error, %lane, "skipped a lane's unreadable replicas");
                self.skip_lane(lane);
            }
        }
    }

    fn skip_lane(&mut self, lane: LaneId) {
        self.state.exclude_lane(lane);
        self.is_missing_replicas = true;
    }
}

struct JournalLookup<'a>(&'a Journal);

impl Journals for JournalLookup<'_> {
    fn entry(&self, lane: LaneId, seq: Seq) -> Result<Option<Entry>, TableError> {
        let read = self.0.read(lane, seq, 1, PAGE_BYTES);
        Ok(read.map_err(TableError::unreadable)?.pop())
    }
}

/// A snapshot of the store's tables in the tentative state.
pub struct LaneTables<'a> {
    reader: &'a Shared,
    applied_index: u64,
    applied: &'a dyn Tables,
    /// The overlay, which is brought up to date on first use.
    overlay: OnceCell<Arc<Overlay>>,
    changes: OnceCell<Arc<PendingChanges>>,
}

impl LaneTables<'_> {
    /// Returns the committed state that this snapshot is based on.
    pub fn committed(&self) -> &dyn Tables {
        self.applied
    }

    fn book(&self) -> Result<&TentativeBook, TableError> {
        if let Some(changes) = self.changes.get() {
            return Ok(&changes.book);
        }
        let Shared {
            changes, journal, ..
        } = self.reader;
        let changes = changes.get(journal, self.applied_index, self.applied)?;
        Ok(&self.changes.get_or_init(|| changes).book)
    }

    fn overlay(&self) -> Result<&Overlay, TableError> {
        if let Some(overlay) = self.overlay.get() {
            return Ok(overlay);
        }
        let overlay = self.reader.catch_up(self.applied_index, self.applied)?;
        Ok(self.overlay.get_or_init(|| overlay))
    }

    /// Whether `table` is one that an ordinary sale reads, and no pending entry changes it.
    fn can_skip_overlay(&self, table: Table) -> Result<bool, TableError> {
        if !matches!(
            table,
            Table::StoreDay
                | Table::Redemptions
                | Table::History
                | Table::CustomerMetadata
                | Table::Stock
        ) || self.overlay.get().is_some()
        {
            return Ok(false);
        }

        let mut edits = self.reader.cart_edits.lock();
        edits.are_all_that_is_pending(&self.reader.journal, self.applied_index, self.applied)
    }

    fn tentative<T>(
        &self,
        query: impl FnOnce(&TentativeTables<'_>) -> Result<T, TableError>,
    ) -> Result<T, TableError> {
        let journal = JournalLookup(&self.reader.journal);
        query(&self.overlay()?.state.as_tables(self.applied, &journal))
    }

    /// Returns whether the reads made so far may be outdated. This happens when the overlay is missing
    /// entries that have already been committed or received by this lane.
    pub fn is_behind(&self) -> bool {
        let Some(overlay) = self.overlay.get() else {
            return false;
        };
        let journal = &self.reader.journal;
        let own = self.reader.own;
        overlay.is_stale(self.applied_index)
            || pending(journal, &overlay.state, |lane| lane != own) > inline_limit(journal)
    }

    /// Counts the receipts that the store has not applied yet. `counts` selects the lanes and days to
    /// include.
    pub fn count_unreplicated(
        &self,
        counts: impl Fn(LaneId, &BusinessDay) -> bool,
    ) -> Result<u64, TableError> {
        self.tentative(|tables| tables.unreplicated_receipts(counts))
    }
}

impl Tables for LaneTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        if table == Table::Customer {
            let first = self.scan(table, key, 1)?.pop();
            Ok(first.and_then(|(id, record)| (id == key).then_some(record)))
        } else if table.is_committed_only() || self.can_skip_overlay(table)? {
            self.applied.get(table, key)
        } else if table.is_reference() {
            self.book()?.get(self.applied, table, key)
        } else {
            self.tentative(|tables| tables.get(table, key))
        }
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        if table == Table::Customer {
            let rows = self.reader.customers.scan(from, limit);
            rows.map_err(TableError::unreadable)
        } else if table.is_committed_only() {
            self.applied.scan(table, from, limit)
        } else if table.is_reference() {
            self.book()?.scan(self.applied, table, from, limit)
        } else {
            self.tentative(|tables| tables.scan(table, from, limit))
        }
    }
}

/// The worker that rebuilds the overlay when readers cannot do so inline.
async fn run_worker(reader: Weak<Shared>, mut closed: oneshot::Receiver<()>, clock: SharedClock) {
    let mut pause = PAUSE_MIN;
    while timeout(clock.as_ref(), pause, &mut closed).await.is_none() {
        let Some(shared) = reader.upgrade() else {
            return;
        };
        let mut commits = shared.journal.subscribe();
        let began = clock.monotonic_time();
        if shared.changes.may_be_outdated(&shared.journal)
            && let Err(error) = shared.refresh_changes()
        {
            tracing::warn!(%error, "failed to apply the pending change sets");
        }
        if let Err(error) = shared.rebuild_if_behind() {
            tracing::warn!(%error, "failed to rebuild the tentative state");
        }
        pause = PAUSE_MIN.max((clock.monotonic_time() - began) * PAUSE_PER_WORK);

        let journal = &shared.journal;
        if shared.changes.may_be_outdated(journal)
            || !shared.overlay.lock().is_cheap_to_rebuild(journal)
        {
            continue;
        }

        let backlog = shared.backlog.clone();
        drop(shared);
        tokio::select! {
            biased;
            _ = &mut closed => return,
            _ = commits.changed() => {}
            () = backlog.notified() => {}
        }
        // Half of the pause is enough for the store to commit an ordinary entry first.
        pause /= 2;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use futures::executor::block_on;
    use ledger::{Fact, Head, Hlc, Proposal};
    use model::{Event, LocalTime, StockEvent, StockOperation};
    use storage::StateDb;
    use tempfile::TempDir;

    use super::*;
    use crate::base::fixtures::{
        OWN, PEER, STORE, commit, create_store, next_entry, temporary_disk,
    };
    use crate::base::manual_clock::ManualClock;

    const MANY: u64 = 2 * INLINE_ENTRIES_MAX;

    /// A lane whose committed state the test advances manually.
    struct Fixture {
        reader: TentativeReader,
        journal: Journal,
        state: StateDb,
        index: u64,
        heads: BTreeMap<LaneId, Head>,
        _folder: TempDir,
    }

    impl Fixture {
        fn new() -> Fixture {
            let mut fixture = Fixture::before_admission(OWN);
            fixture.apply(&Proposal::Invite {
                invitation: 1,
                code_hash: [1; 32],
                expires_ms: 1,
                by: OWN,
            });
            fixture.apply(&Proposal::Admit {
                invitation: 1,
                lane: PEER,
                lane_name: "Lane 2".to_owned(),
                peer: "peer-2".to_owned(),
                now_ms: 0,
            });
            fixture
        }

        /// Returns the view of `lane` on a store that consists of [`OWN`].
        fn before_admission(lane: LaneId) -> Fixture {
            let (_folder, disk) = temporary_disk();
            let (journal, _) = Journal::open(disk.clone(), STORE).unwrap();
            let (state, _) = StateDb::open(disk.clone()).unwrap();
            let clock = ManualClock::at(0);
            let sources = (
                journal.clone(),
                state.reader(),
                CustomerDb::open(&disk).unwrap().0,
            );
            let reader = TentativeReader::start(
                lane,
                Arc::new(ledger::Ed25519Verifier),
                sources,
                clock,
                &disk,
            )
            .unwrap();
            let mut fixture = Fixture {
                reader,
                journal,
                state,
                index: 0,
                heads: BTreeMap::new(),
                _folder,
            };
            fixture.apply(&create_store());
            fixture
        }

        fn apply(&mut self, command: &Proposal) {
            self.index += 1;
            commit(&mut self.state, self.index, command);
        }

        fn ingest(&mut self, entries: Vec<Entry>) {
            self.apply(&Proposal::Ingest { entries });
        }

        /// Builds `count` entries, each of which adds one unit of stock.
        fn stock_entries(&mut self, lane: LaneId, count: u64) -> Vec<Entry> {
            let head = self.heads.entry(lane).or_default();
            let entries = (0..count).map(|_| {
                let at = LocalTime::utc(0);
                let event = Event::Stock(StockEvent::StockMoved {
                    item: "tv".into(),
                    code: "tv".to_owned(),
                    operation: StockOperation::Receive { reference: None },
                    milli: 1000,
                    before_milli: None,
                    booked: None,
                    cost: None,
                    lot: None,
                    by: "103".into(),
                    at,
                });
                let fact = Fact::Register {
                    event,
                    request: None,
                };
                next_entry(lane, head, Hlc::default(), fact)
            });
            entries.collect()
        }

        /// Builds `count` stock entries and writes them to the local journal.
        fn write(&mut self, lane: LaneId, count: u64) -> Vec<Entry> {
            let entries = self.stock_entries(lane, count);
            if lane == OWN {
                block_on(self.journal.append(entries.clone())).unwrap()
            } else {
                drop(block_on(self.journal.store_replicas(entries.clone())).unwrap())
            }
            entries
        }

        /// Replaces the committed state, as the snapshot of a new epoch does.
        fn enter_new_epoch(&mut self, mut rows: BTreeMap<(Table, Vec<u8>), Vec<u8>>) {
            self.index = Epoch::of(self.index).next(2).base();
            let replaced = self.state.writer.transaction(|state| {
                for (table, key) in copy_tables(state).into_keys() {
                    let value = rows.remove(&(table, key.clone()));
                    state.set(table, &key, value.as_deref())?;
                }
                state.set_applied_index(self.index)?;
                Ok::<_, LaneError>(())
            });
            replaced.unwrap();
        }

        /// Returns the number of units in stock, and whether that number may be outdated.
        fn stock(&self) -> (u64, bool) {
            let read = self.reader.read(|tables| {
                let milli = StoreView::new(tables).stock_milli(&"tv".into()).unwrap();
                (milli.cast_unsigned() / 1000, tables.is_behind())
            });
            read.unwrap()
        }
    }

    #[test]
    fn a_few_pending_entries_are_visible_immediately_and_counted_once() {
        let mut fixture = Fixture::new();
        let own = fixture.write(OWN, 10);
        let replicas = fixture.write(PEER, 5);
        assert_eq!(fixture.stock(), (15, false));
        fixture.ingest(own);
        assert_eq!(fixture.stock(), (15, false));
        let remote = fixture.stock_entries(PEER, 7);
        fixture.ingest(replicas);
        fixture.ingest(remote);
        assert_eq!(fixture.stock(), (22, false));
    }

    #[test]
    fn a_certified_lanes_entries_are_visible_before_its_admission_is_committed() {
        let admission = ledger::Admission {
            store: STORE,
            lane: PEER,
            peer: "peer-2".to_owned(),
            name: "Lane 2".to_owned(),
            number: 2,
            sponsor: OWN,
            inviter: None,
            at_ms: 0,
            succession: None,
        };
        let key = ledger::Ed25519LaneKey::from_secret(&[1; 32]).unwrap();
        let fact = Fact::Admitted(Box::new(admission.sign(&key, None)));
        let mut head = Head::default();
        let first = next_entry(PEER, &mut head, Hlc::default(), fact);

        for reader in [OWN, PEER] {
            let mut fixture = Fixture::before_admission(reader);
            let mut entries = vec![first.clone()];
            block_on(fixture.journal.store_replicas(entries.clone())).unwrap();
            fixture.heads.insert(PEER, head);
            entries.extend(fixture.write(PEER, 3));
            assert_eq!(fixture.stock(), (3, false));

            fixture.ingest(entries);
            assert_eq!(fixture.stock(), (3, false));
        }
    }

    /// Other lanes' changes become visible once the worker has rebuilt the overlay. This lane's own changes
    /// are always visible.
    #[test]
    fn many_pending_entries_do_not_block_readers_when_the_state_advances() {
        let mut fixture = Fixture::new();
        let own = fixture.write(OWN, MANY);
        assert_eq!(fixture.stock(), (MANY, false));
        let remote = fixture.stock_entries(PEER, 3);
        fixture.ingest(remote);
        assert_eq!(fixture.stock(), (MANY, true));
        fixture.write(OWN, 1);
        assert_eq!(fixture.stock(), (MANY + 1, true));
        fixture.reader.0.rebuild_if_behind().unwrap();
        assert_eq!(fixture.stock(), (MANY + 4, false));
        fixture.ingest(own);
        assert_eq!(fixture.stock(), (MANY + 4, false));
    }

    #[test]
    fn committed_entries_stay_visible_when_a_new_epoch_lacks_them() {
        let mut fixture = Fixture::new();
        let before = fixture.state.reader().read(copy_tables).unwrap();
        let own = fixture.write(OWN, MANY);
        fixture.ingest(own);
        assert_eq!(fixture.stock(), (MANY, false));
        fixture.enter_new_epoch(before);
        assert_eq!(fixture.stock(), (MANY, false));
    }

    #[test]
    fn a_large_batch_of_replicas_becomes_visible_after_a_rebuild() {
        let mut fixture = Fixture::new();
        fixture.write(PEER, MANY);
        fixture.write(OWN, 1);
        assert_eq!(fixture.stock(), (1, true));
        fixture.reader.0.rebuild_if_behind().unwrap();
        assert_eq!(fixture.stock(), (1 + MANY, false));
    }

    #[test]
    fn skipped_replicas_are_retried_even_if_the_state_does_not_advance() {
        for (count, at_once) in [(5, (5, false)), (MANY, (0, true))] {
            let mut fixture = Fixture::new();
            assert_eq!(fixture.stock(), (0, false));
            fixture.write(PEER, count);
            Arc::make_mut(&mut fixture.reader.0.overlay.lock()).skip_lane(PEER);
            assert_eq!(fixture.stock(), at_once);
            fixture.reader.0.rebuild_if_behind().unwrap();
            assert_eq!(fixture.stock(), (count, false));
        }
    }

    /// The committed state can change under a pending change set, or be replaced by one that lacks it.
    #[test]
    fn a_pending_change_set_stays_visible_when_the_committed_state_changes() {
        let mut fixture = Fixture::new();
        let mut rename = |lane: LaneId, number: u32, ids: &[&str]| {
            let department = |id: &&str| {
                catalog::Record::Department(catalog::Department {
                    id: (*id).into(),
                    name: format!("by {number}"),
                })
            };
            let edit = ledger::Edit::new("101", ids.iter().map(department).collect());
            let prepared = fixture
                .reader
                .view(|store| store.prepare_change_set(edit, number, 5));
            let set = prepared.unwrap().unwrap();
            let head = fixture.heads.entry(lane).or_default();
            next_entry(lane, head, Hlc::default(), Fact::ChangeSet(Box::new(set)))
        };
        let own = rename(OWN, 1, &["a", "b"]);
        let remote = rename(PEER, 2, &["b", "c"]);
        let names = |fixture: &Fixture| {
            let all = fixture.reader.view(|store| store.departments());
            Vec::from_iter(all.unwrap().into_iter().map(|one| one.name))
        };
        block_on(fixture.journal.append(vec![own.clone()])).unwrap();
        fixture.reader.refresh_changes().unwrap();
        assert_eq!(names(&fixture), ["by 1", "by 1"]);
        fixture.ingest(vec![remote]);
        assert_eq!(names(&fixture), ["by 1", "by 2", "by 2"]);
        let without_own = fixture.state.reader().read(copy_tables).unwrap();
        fixture.ingest(vec![own]);
        assert_eq!(names(&fixture), ["by 1", "by 2", "by 2"]);

        fixture.enter_new_epoch(without_own);
        assert_eq!(names(&fixture), ["by 1", "by 2", "by 2"]);
    }

    fn copy_tables(tables: &dyn Tables) -> BTreeMap<(Table, Vec<u8>), Vec<u8>> {
        let rows = |table| {
            let rows = tables.scan(table, &[], 1000).unwrap().into_iter();
            rows.map(move |(key, value)| ((table, key), value))
        };
        Table::ALL.into_iter().flat_map(rows).collect()
    }

    /// A price lookup neither needs nor waits for pending entries.
    #[test]
    fn a_price_lookup_applies_no_pending_entries() {
        let mut fixture = Fixture::new();
        fixture.write(OWN, 1);
        let taken = |fixture: &Fixture| fixture.reader.0.overlay.lock().state.next(OWN);
        let before = taken(&fixture);
        let read = fixture.reader.read(|tables| {
            let store = StoreView::new(tables);
            catalog::Reference::item(&store, &"tv".into()).is_none()
        });
        assert!(read.unwrap());
        assert_eq!(taken(&fixture), before);
    }
}
