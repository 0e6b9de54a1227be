//! Ingests batches. Each entry is stored in its journal or on a fork, quarantined, or skipped because it is a
//! duplicate or follows a gap.
//!
//! The batches of a group share their statements. Unless a batch overlaps stored entries or something is
//! wrong with it, this module's round trips to the database do not depend on the size of the group.

mod forks;
mod prepare;
mod salvaged;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use ledger::{DayTotal, Entry, Head, LaneId, StoreId};
use model::BusinessDay;
use wire::{Heads, HqAck, HqBatch, HqJournal, HqJournals, journals_digest};

use crate::segments::{self, Branch, Segment};
use crate::sql::{Cbor, Params, Tx, params};
use crate::{HeadOffice, HqError, Result, bail, feeds, health, sharing};

pub(crate) use forks::StoredFork;
pub(crate) use prepare::NewEntry;
pub use prepare::PreparedBatch;
use prepare::{PreparedEntries, Run, posted_event};

/// The maximum number of journals in one store. It keeps the list of heads within the size of a message.
const JOURNALS_MAX: usize = 4_096;
/// The length at which the name of a store or lane is cut, in characters.
const NAME_CHARS_MAX: usize = 200;
const NOT_SIGNED: &str = "its lane did not sign it, so another lane's key may have been stolen";

impl HeadOffice {
    /// Atomically ingests a batch and returns the head of each of the store's journals. All entries up to
    /// those heads are durable.
    ///
    /// Entries that would leave a gap in their journal are ignored, and so are those that their lane did not
    /// sign. `now_ms` is head office's wall-clock time in Unix milliseconds.
    ///
    /// Fails with [`HqError::BadBatch`] if the entries cannot be unpacked, and with [`HqError::UnknownStore`]
    /// if the store has not enrolled.
    pub async fn ingest(&self, batch: HqBatch, now_ms: u64) -> Result<HqAck> {
        let keys = self.journal_keys(&batch).await?;
        self.ingest_prepared(PreparedBatch::new(batch, &keys)?, now_ms)
            .await
    }

    /// Like [`HeadOffice::ingest`], for a batch that the caller has prepared.
    pub async fn ingest_prepared(&self, mut batch: PreparedBatch, now_ms: u64) -> Result<HqAck> {
        if !batch.rejected.is_empty() || !batch.entries.invalid.is_empty() {
            let keys = self.load_journal_keys(batch.header.store).await?;
            if keys.lanes.peers != batch.keys.lanes.peers {
                batch = PreparedBatch::new(batch.header, &keys)?;
            }
        }
        self.queues.upload(Upload { batch, now_ms }).await
    }
}

/// A batch, and the time at which it arrived.
pub(crate) struct Upload {
    pub batch: PreparedBatch,
    pub now_ms: u64,
}

impl Upload {
    fn store(&self) -> StoreId {
        self.batch.header.store
    }
}

/// Ingests a group of batches, and returns the response to each. A batch that is refused stores no entries.
pub(crate) fn ingest_group(tx: &Tx<'_>, uploads: &[&Upload]) -> Result<Vec<Result<HqAck>>> {
    if uploads.is_empty() {
        return Ok(Vec::new());
    }
    // Every process takes its locks in the order of the store ids, so that groups do not deadlock.
    let mut sorted = Vec::from_iter(uploads.iter().copied().enumerate());
    sorted.sort_by_key(|(_, upload)| upload.store());
    let mut ingestion = Ingestion::lock(tx, uploads.iter().map(|upload| upload.store()).collect())?;
    let mut responses = vec![Ok(HqAck::default()); uploads.len()];
    let mut admitted = Vec::new();
    let mut contacts = Vec::new();
    for (index, upload) in sorted {
        match ingestion.admit(&upload.batch) {
            Ok(()) => {
                contacts.push(ingestion.record_contact(upload)?);
                let placed = ingestion.place(upload.store(), &upload.batch.entries, upload.now_ms);
                admitted.push((index, upload, placed?));
            }
            Err(error) => responses[index] = Err(error),
        }
    }
    tx.run_each(
        "UPDATE store SET last_seen_ms = $2, name = CASE WHEN name = '' THEN $3 ELSE name END
         WHERE store = $1",
        contacts,
    )?;

    // The hooks read journals, so they must see every entry of the group.
    ingestion.save_journals()?;
    let batches = admitted.iter();
    ingestion.load_totals(
        batches.map(|(_, upload, _)| (upload.store(), &upload.batch.entries.valid[..])),
    )?;
    tx.deferring(|| {
        admitted
            .iter_mut()
            .try_for_each(|(_, upload, placed)| ingestion.complete(upload, placed))
    })?;
    ingestion.save_journals()?;
    ingestion.save_totals()?;
    for (index, upload, placed) in admitted {
        let journals = ingestion.heads(upload.store());
        let is_expected = upload.batch.header.expected == Some(journals_digest(&journals));
        responses[index] = Ok(HqAck {
            journals: (!is_expected).then_some(journals),
            found: placed.found,
            pause_ms: None,
        });
    }
    Ok(responses)
}

/// A row of the `lane` table, after the entries processed so far.
struct Journal {
    main: Branch,
    number: u32,
    name: String,
    head: Head,
    forks: Vec<StoredFork>,
    forked_ms: u64,
    quarantined: u64,
    /// Whether the row must be saved.
    is_changed: bool,
}

/// The result of adding a batch's entries to their journals.
#[derive(Default)]
struct Placed {
    /// For each run, the index from which its entries were added to the main branch.
    new_from: Vec<usize>,
    /// See [`HqAck::found`].
    found: Heads,
}

impl Placed {
    fn note_found(&mut self, lane: LaneId, head: Head) {
        let found = self.found.entry(lane).or_default();
        *found = std::cmp::max_by_key(*found, head, |head| head.next_seq);
    }
}

struct LockedStore {
    is_revoked: bool,
    last_seen_ms: u64,
}

type TotalKey = (StoreId, BusinessDay, LaneId);

/// The rows of the stores that a group has locked.
struct Ingestion<'a> {
    tx: &'a Tx<'a>,
    stores: BTreeMap<StoreId, LockedStore>,
    /// The stores that may have salvaged receipts.
    salvaging: BTreeSet<StoreId>,
    journals: BTreeMap<(StoreId, LaneId), Journal>,
    unsaved_segments: Vec<Params>,
    /// The totals loaded so far. `None` means that the day has no postings.
    totals: BTreeMap<TotalKey, Option<DayTotal>>,
    changed_totals: BTreeSet<TotalKey>,
}

fn shorten(name: &str) -> String {
    name.chars().take(NAME_CHARS_MAX).collect()
}

impl<'a> Ingestion<'a> {
    /// Locks the stores and loads their journals.
    fn lock(tx: &'a Tx<'a>, stores: BTreeSet<StoreId>) -> Result<Ingestion<'a>> {
        let keys = Vec::from_iter(stores.iter().map(|store| params![store]));
        let rows = tx.fetch_each(
            "SELECT store, revoked_ms, last_seen_ms FROM store WHERE store = $1 FOR UPDATE",
            keys.clone(),
        )?;
        let mut stores = BTreeMap::new();
        for (store, is_revoked, last_seen_ms) in rows {
            let locked = LockedStore {
                is_revoked,
                last_seen_ms,
            };
            stores.insert(store, locked);
        }

        let salvaging = tx.fetch_each(
            "SELECT store FROM salvaged_receipt WHERE store = $1 LIMIT 1",
            keys.clone(),
        )?;

        let rows = tx.fetch_each(
            "SELECT store, lane, number, name, next_seq, hash, forks, quarantined, forked_ms
             FROM lane WHERE store = $1",
            keys,
        )?;
        let mut journals = BTreeMap::new();
        for (store, lane, number, name, next_seq, hash, forks, quarantined, forked_ms) in rows {
            let journal = Journal {
                main: Branch::main(store, lane),
                number,
                name,
                head: Head { next_seq, hash },
                forks: Option::map_or(forks, Vec::new(), Cbor::into_inner),
                quarantined,
                forked_ms,
                is_changed: false,
            };
            journals.insert((store, lane), journal);
        }

        Ok(Ingestion {
            tx,
            stores,
            salvaging: BTreeSet::from_iter(salvaging),
            journals,
            unsaved_segments: Vec::new(),
            totals: BTreeMap::new(),
            changed_totals: BTreeSet::new(),
        })
    }

    fn journals_of(&self, store: StoreId) -> impl Iterator<Item = &Journal> {
        let all = (store, LaneId([0; 16]))..=(store, LaneId([u8::MAX; 16]));
        self.journals.range(all).map(|(_, journal)| journal)
    }

    fn journal(&mut self, store: StoreId, lane: LaneId) -> &mut Journal {
        self.journals
            .entry((store, lane))
            .or_insert_with(|| Journal {
                main: Branch::main(store, lane),
                number: 0,
                name: String::new(),
                head: Head::default(),
                forks: Vec::new(),
                forked_ms: 0,
                quarantined: 0,
                is_changed: true,
            })
    }

    /// Checks that the store may upload the batch, and records the names of its lanes.
    fn admit(&mut self, batch: &PreparedBatch) -> Result<()> {
        let store = batch.header.store;
        let locked = self.stores.get(&store);
        if locked.ok_or(HqError::UnknownStore(store))?.is_revoked {
            bail!(
                Forbidden,
                "store {store} has been revoked, so nothing was stored: enroll it again with a new code"
            );
        }
        let roster = batch.header.roster.iter().flat_map(|roster| &roster.lanes);
        let mut lanes = BTreeSet::from_iter(self.journals_of(store).map(|known| known.main.lane));
        lanes.extend(roster.clone().map(|lane| lane.lane));
        lanes.extend(batch.entries.runs.iter().map(|run| run.lane));
        if lanes.len() > JOURNALS_MAX {
            bail!(BadBatch, "a store can have at most {JOURNALS_MAX} journals");
        }
        for lane in roster {
            let journal = self.journal(store, lane.lane);
            let name = shorten(&lane.name);
            journal.is_changed |= (journal.number, &journal.name) != (lane.number, &name);
            journal.number = lane.number;
            journal.name = name;
        }
        Ok(())
    }

    /// Records that a store has uploaded, and returns the new values for its row. A store names itself only if it
    /// was enrolled without a name.
    fn record_contact(&mut self, upload: &Upload) -> Result<Params> {
        let store = upload.store();
        let now_ms = upload.now_ms;
        let locked = self.stores.get_mut(&store);
        let locked = locked.ok_or(HqError::UnknownStore(store))?;
        let previous_ms = std::mem::replace(&mut locked.last_seen_ms, now_ms);
        let roster = upload.batch.header.roster.as_ref();
        let name = roster.map_or_else(String::new, |roster| shorten(&roster.store_name));
        health::contact(self.tx, store, previous_ms, now_ms)?;
        Ok(params![store, now_ms, name])
    }

    /// Adds each run to the branch that it continues.
    fn place(&mut self, store: StoreId, entries: &PreparedEntries, now_ms: u64) -> Result<Placed> {
        let mut placed = Placed::default();
        for run in &entries.runs {
            let head = self.journal(store, run.lane).head;
            let from = if run.entries[0].check_follows(store, &head).is_ok() {
                self.extend_main(store, run, &run.segment);
                0
            } else {
                self.place_irregular(store, run, &mut placed, now_ms)?
            };
            debug_assert!(from <= run.entries.len());
            placed.new_from.push(from);
        }
        Ok(placed)
    }

    /// Adds a segment that ends with `run` to the main branch.
    fn extend_main(&mut self, store: StoreId, run: &Run, segment: &Segment) {
        let journal = self.journal(store, run.lane);
        journal.head = run.heads[run.heads.len() - 1];
        journal.is_changed = true;
        let row = segment.row(journal.main);
        let is_forgotten = |_| failpoints::every(60, "hq-forgets-an-entry");
        if !run.entries.iter().any(is_forgotten) {
            self.unsaved_segments.push(row);
        }
    }

    /// Handles a run that does not start at the head of the main branch. Returns the index from which its
    /// entries were added to that branch.
    fn place_irregular(
        &mut self,
        store: StoreId,
        run: &Run,
        placed: &mut Placed,
        now_ms: u64,
    ) -> Result<usize> {
        let tx = self.tx;
        segments::insert(tx, std::mem::take(&mut self.unsaved_segments))?;

        let journal = self.journal(store, run.lane);
        let end = journal.head;
        let held = journal.held_prefix(tx, &run.heads)?;
        if let Some(head) = run.heads[..held].last() {
            placed.note_found(run.lane, *head);
        }

        let rest = &run.entries[held..];
        let Some(first) = rest.first() else {
            return Ok(held);
        };

        if first.check_follows(store, &end).is_ok() {
            self.extend_main(store, run, &Segment::pack(store, rest)?);
            return Ok(held);
        }

        if !journal.append_to_fork(tx, rest, now_ms)? {
            // After a gap, the store resends the entries once it has seen the head.
            for entry in rest.iter().take_while(|entry| entry.seq <= end.next_seq) {
                let reason = match entry.check_follows(store, &end) {
                    Err(error) if entry.seq == end.next_seq || entry.store_id() != Ok(store) => {
                        error.to_string()
                    }
                    _ => "a different entry with the same number is already stored".to_owned(),
                };
                self.quarantine(store, entry, &reason, false, now_ms)?;
            }
        }
        Ok(run.entries.len())
    }

    /// Does the rest of an upload's work, once its entries have been saved.
    fn complete(&mut self, upload: &Upload, placed: &mut Placed) -> Result<()> {
        let store = upload.store();
        let batch = &upload.batch;
        self.apply(store, &batch.entries, &placed.new_from, upload.now_ms)?;
        for entry in &batch.rejected {
            // Without a key, the entry may be authentic. The store sends it again after a report of its lane.
            if batch.keys.lanes.peers.contains_key(&entry.lane) {
                self.quarantine(store, entry, NOT_SIGNED, false, upload.now_ms)?;
            }
        }
        for (lane, head) in &batch.header.committed {
            self.switch_branch(&batch.keys, *lane, *head, upload.now_ms)?;
        }
        if let Some(heartbeat) = &batch.header.heartbeat {
            health::heartbeat(self.tx, store, heartbeat, upload.now_ms)?;
        }
        for (lane, head) in &batch.header.probes {
            if let Some(journal) = self.journals.get(&(store, *lane))
                && journal.holds(self.tx, *head)?
            {
                placed.note_found(*lane, *head);
            }
        }
        Ok(())
    }

    /// Updates everything that is derived from the entries that were added to a main branch.
    fn apply(
        &mut self,
        store: StoreId,
        entries: &PreparedEntries,
        new_from: &[usize],
        now_ms: u64,
    ) -> Result<()> {
        debug_assert_eq!(new_from.len(), entries.runs.len(), "every run was placed");
        debug_assert_eq!(entries.places.len(), entries.valid.len());

        let is_new = |(run, index): (usize, usize)| index >= new_from[run];
        let valid = entries.valid.iter().zip(&entries.places);
        let new = if new_from.iter().all(|from| *from == 0) {
            Cow::Borrowed(entries.valid.as_slice())
        } else {
            let new = valid.filter(|(_, place)| is_new(**place));
            new.map(|(entry, _)| entry.clone()).collect()
        };
        let mut problems = BTreeMap::<_, Vec<String>>::new();
        let mut report = |key, reason| problems.entry(key).or_default().push(reason);
        for ((run, index), error) in entries.invalid.iter().filter(|(at, _)| is_new(*at)) {
            let entry = &entries.runs[*run].entries[*index];
            report((entry.lane, entry.seq), error.to_string());
        }

        if new.iter().any(|entry| entry.body.salvaged_sale().is_some()) {
            self.salvaging.insert(store);
        }
        let counted = if self.salvaging.contains(&store) {
            salvaged::admit(self.tx, store, &new)?
        } else {
            Cow::Borrowed(&*new)
        };

        if !new.is_empty() {
            for (lane, seq, reason) in sharing::record(self.tx, store, &new, &counted)? {
                report((lane, seq), reason);
            }
            crate::customers::record(self.tx, store, &counted)?;
            crate::store_records::record(self.tx, store, &new)?;
            feeds::record(self.tx, store, &counted)?;
            health::record(self.tx, store, &new, now_ms)?;
        }
        let posted: &[NewEntry] = if failpoints::is("hq-counts-twice") {
            &entries.valid
        } else {
            &counted
        };
        self.load_totals([(store, posted)])?;
        for entry in posted {
            if let Some((event, day)) = posted_event(&entry.body)
                && let Some(dated) = event.postings()
            {
                let key = (store, day, entry.body.lane);
                let total = self.totals.entry(key).or_default();
                if let Err(error) = DayTotal::add_to(total, event, &dated) {
                    let subject = match event.receipt() {
                        Some(receipt) => format!("receipt {}", receipt.id),
                        None => "the entry".to_owned(),
                    };
                    let reason = format!("{subject} is not in the totals: {error}");
                    report((entry.lane, entry.seq), reason);
                }
                self.changed_totals.insert(key);
            }
        }
        let runs = entries.runs.iter().zip(new_from);
        for entry in runs.flat_map(|(run, from)| &run.entries[*from..]) {
            if let Some(reasons) = problems.get(&(entry.lane, entry.seq)) {
                self.quarantine(store, entry, &reasons.join("; "), true, now_ms)?;
            }
        }
        Ok(())
    }

    /// Loads the totals that the postings in `batches` belong to, unless they are loaded already.
    fn load_totals<'e>(
        &mut self,
        batches: impl IntoIterator<Item = (StoreId, &'e [NewEntry])>,
    ) -> Result<()> {
        let mut missing = Vec::new();
        for (store, entries) in batches {
            for entry in entries {
                if let Some((_, day)) = posted_event(&entry.body) {
                    let key = (store, day, entry.body.lane);
                    self.totals.entry(key).or_insert_with(|| {
                        missing.push(params![store, day, entry.body.lane]);
                        None
                    });
                }
            }
        }
        let rows = self.tx.fetch_each(
            "SELECT store, day, lane, total FROM total WHERE store = $1 AND day = $2 AND lane = $3",
            missing,
        )?;
        for (store, day, lane, Cbor(total)) in rows {
            self.totals.insert((store, day, lane), Some(total));
        }
        Ok(())
    }

    fn quarantine(
        &mut self,
        store: StoreId,
        entry: &Entry,
        reason: &str,
        is_stored: bool,
        now_ms: u64,
    ) -> Result<()> {
        let bytes = (!is_stored).then_some(&entry.bytes);
        let inserted = self.tx.execute(
            "INSERT INTO quarantine (store, lane, seq, hash, reason, bytes, at_ms)
             VALUES ($1, $2, $3, $4, $5, $6, $7) ON CONFLICT DO NOTHING",
            params![
                store,
                entry.lane,
                entry.seq,
                entry.hash(),
                reason,
                bytes,
                now_ms
            ],
        )?;
        if inserted == 0 {
            return Ok(());
        }
        tracing::warn!("quarantined {entry:?} of store {store}: {reason}");
        let journal = self.journal(store, entry.lane);
        journal.quarantined += 1;
        journal.is_changed = true;

        let line = serde_json::json!({ "store": store, "lane": entry.lane, "seq": entry.seq, "quarantined": reason });
        feeds::record_line(self.tx, store, &line)
    }

    fn save_journals(&mut self) -> Result<()> {
        segments::insert(self.tx, std::mem::take(&mut self.unsaved_segments))?;
        let changed = self.journals.values_mut().filter(|known| known.is_changed);
        let rows = changed.map(|journal| {
            journal.is_changed = false;
            params![
                journal.main.store,
                journal.main.lane,
                journal.number,
                journal.name,
                journal.head.next_seq,
                journal.head.hash,
                (!journal.forks.is_empty()).then_some(Cbor(&journal.forks)),
                journal.quarantined,
                journal.forked_ms
            ]
        });
        self.tx.run_each("INSERT INTO lane (store, lane, number, name, next_seq, hash, forks, quarantined, forked_ms)
             VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
             /* distinct keys */ ON CONFLICT (store, lane) DO UPDATE SET number = excluded.number, name = excluded.name,
                 next_seq = excluded.next_seq, hash = excluded.hash, forks = excluded.forks,
                 quarantined = excluded.quarantined, forked_ms = excluded.forked_ms", rows)
    }

    fn save_totals(&self) -> Result<()> {
        let mut kept = Vec::new();
        let mut emptied = Vec::new();
        for key @ (store, day, lane) in &self.changed_totals {
            match &self.totals[key] {
                Some(total) => kept.push(params![store, day, lane, Cbor(total)]),
                None => emptied.push(params![store, day, lane]),
            }
        }
        self.tx.execute_each(
            "INSERT INTO total (store, day, lane, total) VALUES ($1, $2, $3, $4)
             /* distinct keys */ ON CONFLICT (store, day, lane) DO UPDATE SET total = excluded.total",
            kept,
        )?;
        let delete = "DELETE FROM total WHERE store = $1 AND day = $2 AND lane = $3";
        self.tx.run_each(delete, emptied)
    }

    fn heads(&self, store: StoreId) -> HqJournals {
        let started = self
            .journals_of(store)
            .filter(|known| known.head.next_seq > 1);
        let heads = started.map(|journal| {
            let held = HqJournal {
                head: journal.head,
                forks: journal.forks.iter().map(|fork| fork.position).collect(),
                quarantined: journal.quarantined,
            };
            (journal.main.lane, held)
        });
        heads.collect()
    }
}
