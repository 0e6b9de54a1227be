//! Rebuilds a damaged journal at startup from its intact pages, the state, the peers and head office. The hash
//! chains decide which entries belong in it.
//!
//! Invariant: a lane keeps its number only if it knows where its journal ended and has every entry up to there.
//! Otherwise it could reuse the number of a receipt that nobody else has seen.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{Entry, LaneId, Seq, StoreView, take_unsigned_tails};
use providers::Disk;
use storage::{
    JOURNAL_REBUILD_FILE, JournalRemains, SegmentId, note_repair, read_checked, remove_checked,
    write_checked,
};

use crate::restore::catch_up;
use crate::start::{DataDir, ReplicaDeps};
use crate::{Core, LaneError};

/// Holds the lane's next sequence number from a clean shutdown until the next start.
pub const END_FILE: &str = "journal.end";
const PAGE_ENTRIES: usize = 2_000;

/// Records where the journal ends. The register must have stopped.
pub fn record_end(core: &Core) {
    let end = core.journal.head(core.identity.lane).next_seq;
    if let Err(error) = write_checked(&*core.disk, END_FILE, &end.to_be_bytes()) {
        tracing::warn!(%error, "failed to record the end of the journal");
    }
}

fn recorded_end(disk: &dyn Disk) -> Result<Option<Seq>, LaneError> {
    let bytes = read_checked(disk, END_FILE)?.unwrap_or_default();
    Ok(bytes.try_into().ok().map(Seq::from_be_bytes))
}

/// Rebuilds the journal if it was quarantined, or if it has lost its end.
pub async fn rebuild_if_needed(parts: &ReplicaDeps, dir: &mut DataDir) -> Result<(), LaneError> {
    let disk = &*parts.providers.disk;
    let me = dir.identity.lane;
    let applied = dir
        .state
        .reader
        .read(|tables| StoreView::new(tables).lane(me))??;
    let recorded = recorded_end(disk)?;
    let held = dir.journal.head(me);
    if let Some(remains) = JournalRemains::read(disk)? {
        tracing::warn!(
            "rebuilding the journal from {} readable entries",
            remains.entries.len()
        );
        let seen = remains.last_seqs.get(&me).map_or(1, |last| last + 1);
        let end = recorded.max(remains.are_ends_known.then_some(seen));
        rebuild(parts, dir, Pieces::collect(dir, remains)?, end).await?;
        remove_checked(disk, JOURNAL_REBUILD_FILE)?;
    } else if recorded > Some(held.next_seq) {
        rebuild(
            parts,
            dir,
            Pieces::collect(dir, JournalRemains::default())?,
            recorded,
        )
        .await?;
    } else if applied.is_some_and(|record| held.next_seq < record.head.next_seq) {
        Pieces::collect(dir, JournalRemains::default())?
            .extend(&dir.journal, &dir.identity, me)
            .await?;
        if dir.journal.head(me) != held {
            note_repair(
                disk,
                "journal.db",
                "had lost its last entries, which were restored from store.db",
            );
        }
    }
    if recorded.is_some() {
        remove_checked(disk, END_FILE)?;
    }
    Ok(())
}

async fn rebuild(
    parts: &ReplicaDeps,
    dir: &mut DataDir,
    pieces: Pieces,
    end: Option<Seq>,
) -> Result<(), LaneError> {
    let journal = dir.journal.clone();
    let identity = dir.identity.clone();
    let lanes = pieces.entries.keys().chain(pieces.segments.keys());
    for lane in BTreeSet::from_iter(lanes.map(|(lane, _)| *lane)) {
        pieces.extend(&journal, &identity, lane).await?;
    }
    let is_whole = || end.is_some_and(|end| journal.head(identity.lane).next_seq >= end);
    let mut have_all_answered = true;
    if !is_whole() {
        have_all_answered = catch_up::download_own_journal(parts, dir).await?;
        pieces.extend(&journal, &identity, identity.lane).await?;
    }
    let last = journal.head(identity.lane).next_seq - 1;
    let note = if is_whole() {
        "was damaged, and was rebuilt with all of this lane's entries".to_owned()
    } else if catch_up::continue_as_new_lane(parts, dir)? {
        format!(
            "was damaged, and anything after entry {last} was lost, so the lane took a new number"
        )
    } else if end.is_some() && !have_all_answered {
        return Err(LaneError::AwaitingJournal);
    } else {
        let reason = format!("journal.db is damaged, and entries after {last} may have been lost");
        return Err(LaneError::Damaged { reason });
    };
    note_repair(&*parts.providers.disk, "journal.db", &note);
    Ok(())
}

/// The entries and segments on this lane's disk, by lane and first sequence number.
#[derive(Default)]
struct Pieces {
    /// There is more than one entry in a place if a journal has forked.
    entries: BTreeMap<(LaneId, Seq), Vec<Entry>>,
    segments: BTreeMap<(LaneId, Seq), SegmentId>,
}

impl Pieces {
    fn collect(dir: &DataDir, remains: JournalRemains) -> Result<Pieces, LaneError> {
        let mut pieces = Pieces::default();
        let mut segments = Vec::new();
        remains
            .entries
            .into_iter()
            .for_each(|entry| pieces.add(entry));
        dir.state.reader.read(|tables| {
            let store = StoreView::new(tables);
            let mut after = Some(0);
            while let Some(global) = after {
                let page = store.entries_after(global, PAGE_ENTRIES)?;
                after = page.last().map(|(global, _)| *global);
                page.into_iter().for_each(|(_, entry)| pieces.add(entry));
            }
            for record in store.lanes()? {
                segments.extend(
                    store
                        .segments_from(record.lane, 1, usize::MAX)?
                        .iter()
                        .map(SegmentId::from),
                );
            }
            Ok::<_, LaneError>(())
        })??;
        // The journal's own list takes precedence, because it names the files that this lane holds.
        let segments = segments.into_iter().chain(remains.segments);
        pieces.segments = segments.map(|id| ((id.lane, id.first_seq), id)).collect();
        Ok(pieces)
    }

    fn add(&mut self, entry: Entry) {
        let known = self.entries.entry((entry.lane, entry.seq)).or_default();
        match known.iter_mut().find(|known| known.bytes == entry.bytes) {
            Some(known) => known.signature = known.signature.or(entry.signature),
            None => known.push(entry),
        }
    }

    /// Extends a journal as far as the pieces continue it. Segments stand in for entries up to the last gap.
    async fn extend(
        &self,
        journal: &storage::Journal,
        identity: &crate::Identity,
        lane: LaneId,
    ) -> Result<(), LaneError> {
        let segment_at = |seq| self.segments.get(&(lane, seq)).copied();
        let first = segment_at(journal.head(lane).next_seq);
        let mut sealed = Vec::from_iter(std::iter::successors(first, |id| {
            segment_at(id.end.next_seq)
        }));
        let has_rows = |id: &mut SegmentId| {
            (id.first_seq..id.end.next_seq).all(|seq| self.entries.contains_key(&(lane, seq)))
        };
        while sealed.pop_if(has_rows).is_some() {}
        journal.skip_sealed(journal.head(lane), &sealed).await?;
        let mut head = journal.head(lane);
        let mut entries = Vec::new();
        while let Some(candidates) = self.entries.get(&(lane, head.next_seq))
            && let Some((entry, next)) = (candidates.iter())
                .find_map(|entry| Some((entry, entry.check_follows(identity.store, &head).ok()?)))
        {
            entries.push(entry.clone());
            head = next;
        }
        // A replica ends with a signature. Its lane sends the rest again.
        if lane != identity.lane {
            take_unsigned_tails(&mut entries);
        }
        for page in entries.chunks(PAGE_ENTRIES) {
            journal.append(page.to_vec()).await?;
        }
        Ok(())
    }
}
