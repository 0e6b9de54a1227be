//! The store as this lane knows it: what the store has applied, and what stands in the journal here beyond
//! that, this lane's entries and copies of its siblings'.
//!
//! Invariant: this lane's own entries always count, from the moment at which they are durable.
//!
//! Prices are read as they were applied, so most scans ask for nothing that is pending. Who does ask takes
//! what was not taken yet. When the applied state has moved, the few entries that are still pending are taken
//! anew over it. Where many are, as at a lane that was alone for hours, a worker does that, and what was taken
//! before answers until then: nobody waits for thousands of entries. Meanwhile the lane knows less than the
//! store has agreed on, which is safe: what is scarce is granted by the store.

use std::cell::OnceCell;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use futures::channel::oneshot;
use ledger::{
    Entry, Journals, LaneId, Row, Seq, Table, TableError, Tables, TentativeState, TentativeTables,
};
use providers::{SharedClock, SharedDisk, timeout};
use sale::BusinessDay;
use storage::{Journal, StateReader, StorageError};

use crate::LaneError;

/// Pending entries that count at most: some 70,000 sales. Those behind them count once the store has applied
/// what came before.
const TAKEN_MAX: u64 = 1_000_000;
/// The most entries that somebody who asks takes anew, and the most copies that they take.
const TAKEN_AT_ONCE_MAX: u64 = 64;
/// Entries read from the journal at once.
const PAGE: u64 = 1000;
const PAGE_BYTES: usize = 4 * 1024 * 1024;
/// Between two looks of the worker. It rests so many times as long as it worked, where that is longer: a state
/// that moves all the time does not keep it at work.
const REST: Duration = Duration::from_millis(500);
const REST_PER_WORK: u32 = 4;

/// Reads the store as it will be. Clones share what was taken.
#[derive(Clone)]
pub struct TentativeReader(Arc<Shared>);

struct Shared {
    lane: LaneId,
    journal: Journal,
    state: StateReader,
    /// Whoever looks keeps what it found, also where somebody takes more meanwhile.
    overlay: Mutex<Arc<Overlay>>,
    /// Goes with the last reader, and the worker with it.
    _open: oneshot::Sender<()>,
}

/// Pending entries over the state as it was applied up to an index of the log.
#[derive(Clone)]
struct Overlay {
    applied_index: u64,
    state: TentativeState,
    /// Whether some copies could not be read. The disk may give them next time.
    lacks_copies: bool,
}

impl TentativeReader {
    /// Takes all that is pending, however long that takes, and starts the worker.
    pub fn start(
        lane: LaneId,
        journal: Journal,
        state: StateReader,
        clock: SharedClock,
        disk: &SharedDisk,
    ) -> Result<TentativeReader, LaneError> {
        let (open, closed) = oneshot::channel();
        let overlay = Overlay::of_all(lane, &journal, &state)?;
        let reader = TentativeReader(Arc::new(Shared {
            lane,
            journal,
            state,
            overlay: Mutex::new(Arc::new(overlay)),
            _open: open,
        }));
        let worker = follow(Arc::downgrade(&reader.0), closed, clock);
        disk.spawn_worker("tentative", Box::pin(worker));
        Ok(reader)
    }

    /// Looks at one moment of the store, with all that this lane knows by then.
    pub fn read<T>(&self, look: impl FnOnce(&LaneTables<'_>) -> T) -> Result<T, StorageError> {
        self.0.read(look)
    }
}

impl Shared {
    fn read<T>(&self, look: impl FnOnce(&LaneTables<'_>) -> T) -> Result<T, StorageError> {
        self.state.read_with_index(|applied_index, applied| {
            look(&LaneTables {
                reader: self,
                applied_index,
                applied,
                overlay: OnceCell::new(),
            })
        })
    }

    fn overlay(&self) -> MutexGuard<'_, Arc<Overlay>> {
        self.overlay.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What is known here over a moment of the applied state.
    fn catch_up(
        &self,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<Arc<Overlay>, TableError> {
        let (journal, own) = (&self.journal, self.lane);
        let mut overlay = self.overlay();
        if overlay.is_stale(applied_index) {
            let anew = Overlay::empty(applied_index, applied)?;
            let is_quick = pending(journal, &anew.state, |_| true) <= TAKEN_AT_ONCE_MAX;
            // Before the store has let this lane in, none of its entries can be taken.
            if is_quick || overlay.state.next(own).is_none() {
                *overlay = Arc::new(anew);
            }
        }
        if pending(journal, &overlay.state, |lane| lane == own) > 0 {
            Arc::make_mut(&mut overlay).take(journal, applied, own)?;
        }
        let copies = pending(journal, &overlay.state, |lane| lane != own);
        if (1..=TAKEN_AT_ONCE_MAX).contains(&copies) {
            Arc::make_mut(&mut overlay).take_copies(journal, applied, own);
        }
        Ok(overlay.clone())
    }

    /// Takes everything anew where those who ask cannot.
    fn keep_up(&self) -> Result<(), LaneError> {
        if self.overlay().is_quick_to_make(&self.journal) {
            return Ok(());
        }
        let is_behind = self.read(|tables| tables.overlay().map(|_| tables.is_behind()))??;
        if is_behind {
            let overlay = Overlay::of_all(self.lane, &self.journal, &self.state)?;
            *self.overlay() = Arc::new(overlay);
        }
        Ok(())
    }
}

/// How many entries of such lanes stand in the journal and are still to be taken.
fn pending(journal: &Journal, state: &TentativeState, counts: impl Fn(LaneId) -> bool) -> u64 {
    if state.taken() >= TAKEN_MAX {
        return 0;
    }
    let heads = journal.heads().into_iter();
    let heads = heads.filter(|(lane, _)| counts(*lane));
    let pending = heads.filter_map(|(lane, head)| head.next_seq.checked_sub(state.next(lane)?));
    pending.sum()
}

impl Overlay {
    fn empty(applied_index: u64, applied: &dyn Tables) -> Result<Overlay, TableError> {
        Ok(Overlay {
            applied_index,
            state: TentativeState::of(applied)?,
            lacks_copies: false,
        })
    }

    fn is_stale(&self, applied_index: u64) -> bool {
        self.applied_index != applied_index || self.lacks_copies
    }

    /// Whether it has so few entries, with those that were not taken yet, that somebody who asks could make it
    /// anew.
    fn is_quick_to_make(&self, journal: &Journal) -> bool {
        let entries = self.state.taken() + pending(journal, &self.state, |_| true);
        // Nobody knows how many were left out.
        entries <= TAKEN_AT_ONCE_MAX && !self.lacks_copies
    }

    /// The state as of now with every entry that stands here.
    fn of_all(own: LaneId, journal: &Journal, state: &StateReader) -> Result<Overlay, LaneError> {
        let overlay = state.read_with_index(|applied_index, applied| {
            let mut overlay = Overlay::empty(applied_index, applied)?;
            overlay.take(journal, applied, own)?;
            overlay.take_copies(journal, applied, own);
            Ok::<_, TableError>(overlay)
        });
        Ok(overlay??)
    }

    /// Takes all that stands in the journal of a lane and was not taken.
    fn take(
        &mut self,
        journal: &Journal,
        applied: &dyn Tables,
        lane: LaneId,
    ) -> Result<(), TableError> {
        // What lies behind it in the file is not durable yet.
        let end = journal.head(lane).next_seq;
        while let Some(next) = self.state.next(lane).filter(|next| *next < end)
            && self.state.taken() < TAKEN_MAX
        {
            let count = usize::try_from(PAGE.min(end - next)).expect("a page at most");
            let entries = journal.read(lane, next, count, PAGE_BYTES);
            let entries = entries.map_err(|error| unreadable(&error))?;
            if entries.is_empty() {
                break;
            }
            self.state.take(applied, &InJournal(journal), &entries)?;
        }
        Ok(())
    }

    /// The same of all siblings. A copy that cannot be read is among the lane's warnings, and keeps nobody from
    /// selling: the store has the entry from its own lane.
    fn take_copies(&mut self, journal: &Journal, applied: &dyn Tables, own: LaneId) {
        for lane in journal.heads().into_keys().filter(|lane| *lane != own) {
            if let Err(error) = self.take(journal, applied, lane) {
                tracing::warn!(%error, %lane, "copies of a lane's entries do not count");
                self.leave_out(lane);
            }
        }
    }

    fn leave_out(&mut self, lane: LaneId) {
        self.state.leave_out(lane);
        self.lacks_copies = true;
    }
}

struct InJournal<'a>(&'a Journal);

impl Journals for InJournal<'_> {
    fn entry(&self, lane: LaneId, seq: Seq) -> Result<Option<Entry>, TableError> {
        let read = self.0.read(lane, seq, 1, PAGE_BYTES);
        Ok(read.map_err(|error| unreadable(&error))?.pop())
    }
}

fn unreadable(error: &StorageError) -> TableError {
    TableError {
        action: "read",
        reason: error.to_string(),
    }
}

/// The store's tables as this lane knows them at one moment.
pub struct LaneTables<'a> {
    reader: &'a Shared,
    applied_index: u64,
    applied: &'a dyn Tables,
    /// Brought up to date once somebody asks for it.
    overlay: OnceCell<Arc<Overlay>>,
}

impl LaneTables<'_> {
    fn overlay(&self) -> Result<&Overlay, TableError> {
        if let Some(overlay) = self.overlay.get() {
            return Ok(overlay);
        }
        let overlay = self.reader.catch_up(self.applied_index, self.applied)?;
        Ok(self.overlay.get_or_init(|| overlay))
    }

    fn tentative<T>(
        &self,
        ask: impl FnOnce(&TentativeTables<'_>) -> Result<T, TableError>,
    ) -> Result<T, TableError> {
        let journal = InJournal(&self.reader.journal);
        ask(&self.overlay()?.state.over(self.applied, &journal))
    }

    /// Whether what was asked for here may lack something that the store has agreed on, or that has reached this lane.
    pub fn is_behind(&self) -> bool {
        let Some(overlay) = self.overlay.get() else {
            return false;
        };
        let (journal, own) = (&self.reader.journal, self.reader.lane);
        overlay.is_stale(self.applied_index)
            || pending(journal, &overlay.state, |lane| lane != own) > TAKEN_AT_ONCE_MAX
    }

    /// Receipts that the store has not applied, of such lanes and days.
    pub fn unshared_receipts(
        &self,
        counts: impl Fn(LaneId, &BusinessDay) -> bool,
    ) -> Result<u64, TableError> {
        self.tentative(|tables| tables.unshared_receipts(counts))
    }
}

impl Tables for LaneTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        match table.is_reference() {
            true => self.applied.get(table, key),
            false => self.tentative(|tables| tables.get(table, key)),
        }
    }

    fn set(&mut self, _: Table, _: &[u8], _: Option<&[u8]>) -> Result<(), TableError> {
        Err(TableError {
            action: "written",
            reason: "it is tentative".to_owned(),
        })
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        match table.is_reference() {
            true => self.applied.scan(table, from, limit),
            false => self.tentative(|tables| tables.scan(table, from, limit)),
        }
    }
}

/// Keeps what is known up to date where those who ask do not.
async fn follow(reader: Weak<Shared>, mut closed: oneshot::Receiver<()>, clock: SharedClock) {
    let mut rest = REST;
    while timeout(clock.as_ref(), rest, &mut closed).await.is_none() {
        let Some(shared) = reader.upgrade() else {
            return;
        };
        let began = clock.monotonic();
        if let Err(error) = shared.keep_up() {
            tracing::warn!(%error, "pending entries were not taken anew");
        }
        rest = REST.max((clock.monotonic() - began) * REST_PER_WORK);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use futures::executor::block_on;
    use futures::future::BoxFuture;
    use ledger::{
        CLUSTER_VERSION, EntryBody, Fact, Head, Hlc, Proposal, StoreId, StoreView, apply,
    };
    use providers::Clock;
    use sale::{Event, LocalTime, StockWork};
    use storage::{FileDisk, StateDb};
    use tempfile::TempDir;

    use super::*;

    const STORE: StoreId = StoreId([1; 16]);
    const OWN: LaneId = LaneId([2; 16]);
    const SIBLING: LaneId = LaneId([3; 16]);

    struct Stopped;

    impl Clock for Stopped {
        fn wall_ms(&self) -> u64 {
            0
        }
        fn monotonic(&self) -> Duration {
            Duration::ZERO
        }
        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    /// A lane whose store applies by hand.
    struct Shop {
        reader: TentativeReader,
        journal: Journal,
        state: StateDb,
        index: u64,
        heads: BTreeMap<LaneId, Head>,
        _folder: TempDir,
    }

    impl Shop {
        fn new() -> Shop {
            let folder = tempfile::tempdir().unwrap();
            let disk: SharedDisk = Arc::new(FileDisk::new(folder.path().join("lane")).unwrap());
            let (journal, _) = Journal::open(disk.clone(), STORE).unwrap();
            let (state, _) = StateDb::open(disk.clone()).unwrap();
            let clock = Arc::new(Stopped);
            let applied = state.reader();
            let reader =
                TentativeReader::start(OWN, journal.clone(), applied, clock, &disk).unwrap();
            let mut shop = Shop {
                reader,
                journal,
                state,
                index: 0,
                heads: BTreeMap::new(),
                _folder: folder,
            };
            shop.apply(&Proposal::CreateStore {
                store: STORE,
                name: "Corner shop".to_owned(),
                lane: OWN,
                lane_name: "Lane 1".to_owned(),
                peer: "peer-1".to_owned(),
                supports: CLUSTER_VERSION,
            });
            shop.apply(&Proposal::Invite {
                invitation: 1,
                code_hash: [1; 32],
                expires_ms: 1,
                by: OWN,
            });
            shop.apply(&Proposal::Admit {
                invitation: 1,
                lane: SIBLING,
                lane_name: "Lane 2".to_owned(),
                peer: "peer-2".to_owned(),
                now_ms: 0,
            });
            shop
        }

        fn apply(&mut self, command: &Proposal) {
            self.index += 1;
            let index = self.index;
            let applied = self.state.writer.transaction(|state| {
                apply(state, index, command)?;
                state.set_applied_index(index)?;
                Ok::<_, LaneError>(())
            });
            applied.unwrap();
        }

        fn ingest(&mut self, entries: Vec<Entry>) {
            self.apply(&Proposal::Ingest { entries });
        }

        /// What a lane writes as so many pieces come in, one after the other.
        fn pieces(&mut self, lane: LaneId, count: u64) -> Vec<Entry> {
            let head = self.heads.entry(lane).or_default();
            let entries = (0..count).map(|_| {
                let at = LocalTime {
                    unix_ms: 0,
                    offset_minutes: 0,
                };
                let event = Event::StockMoved {
                    item: "tv".into(),
                    code: "tv".to_owned(),
                    work: StockWork::Receive { reference: None },
                    milli: 1000,
                    before_milli: None,
                    lot: None,
                    by: "103".into(),
                    at,
                };
                let entry = Entry::seal(&EntryBody {
                    v: CLUSTER_VERSION,
                    store: STORE,
                    lane,
                    seq: head.next_seq,
                    prev: head.hash,
                    hlc: Hlc::default(),
                    fact: Fact::Register {
                        event,
                        request: None,
                    },
                });
                *head = entry.check_follows(STORE, head).unwrap();
                entry
            });
            entries.collect()
        }

        /// The same written to the journal here.
        fn write(&mut self, lane: LaneId, count: u64) -> Vec<Entry> {
            let entries = self.pieces(lane, count);
            match lane == OWN {
                true => block_on(self.journal.append(entries.clone())).unwrap(),
                false => drop(block_on(self.journal.store_copies(entries.clone())).unwrap()),
            }
            entries
        }

        /// Pieces in stock, and whether the answer may lack something.
        fn stock(&self) -> (i64, bool) {
            let read = self.reader.read(|tables| {
                let milli = StoreView::new(tables).stock_milli(&"tv".into()).unwrap();
                (milli / 1000, tables.is_behind())
            });
            read.unwrap()
        }
    }

    #[test]
    fn few_pending_entries_count_at_once_and_once() {
        let mut shop = Shop::new();
        let own = shop.write(OWN, 10);
        let copies = shop.write(SIBLING, 5);
        assert_eq!(shop.stock(), (15, false));
        shop.ingest(own);
        assert_eq!(shop.stock(), (15, false));
        let elsewhere = shop.pieces(SIBLING, 7);
        shop.ingest(copies);
        shop.ingest(elsewhere);
        assert_eq!(shop.stock(), (22, false));
    }

    /// What others did meanwhile is known once a worker has taken everything anew; what this lane does, always.
    #[test]
    fn many_pending_entries_hold_nobody_up_when_the_state_moves() {
        const MANY: u64 = 2 * TAKEN_AT_ONCE_MAX;
        let many = i64::try_from(MANY).unwrap();
        let mut shop = Shop::new();
        let own = shop.write(OWN, MANY);
        assert_eq!(shop.stock(), (many, false));
        let elsewhere = shop.pieces(SIBLING, 3);
        shop.ingest(elsewhere);
        assert_eq!(shop.stock(), (many, true));
        shop.write(OWN, 1);
        assert_eq!(shop.stock(), (many + 1, true));
        shop.reader.0.keep_up().unwrap();
        assert_eq!(shop.stock(), (many + 4, false));
        shop.ingest(own);
        assert_eq!(shop.stock(), (many + 4, false));
    }

    #[test]
    fn many_copies_at_once_count_a_moment_later() {
        const MANY: u64 = 2 * TAKEN_AT_ONCE_MAX;
        let mut shop = Shop::new();
        shop.write(SIBLING, MANY);
        shop.write(OWN, 1);
        assert_eq!(shop.stock(), (1, true));
        shop.reader.0.keep_up().unwrap();
        assert_eq!(shop.stock(), (1 + i64::try_from(MANY).unwrap(), false));
    }

    #[test]
    fn copies_that_could_not_be_read_once_count_again_although_the_store_stands_still() {
        for (count, at_once) in [(5, (5, false)), (2 * TAKEN_AT_ONCE_MAX, (0, true))] {
            let mut shop = Shop::new();
            assert_eq!(shop.stock(), (0, false));
            shop.write(SIBLING, count);
            Arc::make_mut(&mut shop.reader.0.overlay()).leave_out(SIBLING);
            assert_eq!(shop.stock(), at_once);
            shop.reader.0.keep_up().unwrap();
            assert_eq!(shop.stock(), (i64::try_from(count).unwrap(), false));
        }
    }

    /// Prices do not wait for what lanes wrote, nor do they need it.
    #[test]
    fn nothing_is_taken_for_a_price() {
        let mut shop = Shop::new();
        shop.write(OWN, 1);
        let taken = |shop: &Shop| shop.reader.0.overlay().state.next(OWN);
        let before = taken(&shop);
        let read = shop.reader.read(|tables| {
            let store = StoreView::new(tables);
            catalog::Reference::item(&store, &"tv".into()).is_none()
        });
        assert!(read.unwrap());
        assert_eq!(taken(&shop), before);
    }
}
