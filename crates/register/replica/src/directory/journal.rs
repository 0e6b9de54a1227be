//! Rebuilds a damaged journal at startup from its intact pages, the state, the peers and head office. The hash
//! chains decide which entries belong in it.
//!
//! Invariant: a lane keeps its number only if it knows where its journal ended and has every entry up to there.
//! Otherwise it could reuse the number of a receipt that nobody else has seen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use ledger::{
    Entry, LaneId, Seq, StoreView, SuccessionCause, authenticate_entries, take_unsigned_tails,
};
use providers::Disk;
use storage::{
    JOURNAL_REBUILD_FILE, Journal, JournalRemains, SegmentId, note_repair, read_checked,
    remove_checked, write_checked,
};

use crate::base::error::LaneError;
use crate::base::identity::Identity;
use crate::context::Core;
use crate::directory::DataDir;
use crate::directory::succession::{doubt_identity, evidence};
use crate::repair::END_FILE;
use crate::services::download::{Downloader, Sink, Source};
use crate::services::host::ReplicaDeps;

const PAGE_ENTRIES: usize = 2_000;
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);
const PAGE_TRIES_MAX: usize = 3;

/// Records where the journal ends. The register must have stopped.
pub fn record_end(core: &Core) {
    let end = core.own_head().next_seq;
    if let Err(error) = write_checked(&*core.disk, END_FILE, &end.to_be_bytes()) {
        tracing::warn!(%error, "failed to record the end of the journal");
    }
}

fn recorded_end(disk: &dyn Disk) -> Result<Option<Seq>, LaneError> {
    let bytes = read_checked(disk, END_FILE)?.unwrap_or_default();
    // A damaged record, like a missing one, means that the end is unknown.
    Ok(bytes.try_into().ok().map(Seq::from_be_bytes))
}

/// Rebuilds the journal if it was quarantined, or if it has lost its end.
pub async fn rebuild_if_needed(parts: &ReplicaDeps, dir: &mut DataDir) -> Result<(), LaneError> {
    let disk = &*parts.providers.disk;
    let me = dir.identity.lane;
    let applied = dir.state.reader.view(|store| store.lane(me))?;
    let recorded = recorded_end(disk)?;
    let held = dir.journal.head(me);

    let remains = JournalRemains::read(disk)?;
    if remains.is_some() || recorded > Some(held.next_seq) {
        let remains = remains.unwrap_or_default();
        let seen = remains.last_seqs.get(&me).map_or(1, |last| last + 1);
        let end = recorded.max(remains.are_ends_known.then_some(seen));
        rebuild(parts, dir, remains, end).await?;
    } else if applied.is_some_and(|record| held.next_seq < record.head.next_seq) {
        let mut pieces = Pieces::collect(parts, dir, JournalRemains::default())?;
        let committed = [Source::committed(&dir.state.reader)];
        pieces.assemble(me, &committed).await?;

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
    remains: JournalRemains,
    end: Option<Seq>,
) -> Result<(), LaneError> {
    tracing::warn!(
        "rebuilding the journal from {} readable entries",
        remains.entries.len()
    );
    let disk = &parts.providers.disk;
    let me = dir.identity.lane;
    let journal = dir.journal.clone();
    let is_whole = || end.is_some_and(|end| journal.head(me).next_seq >= end);

    let mut pieces = Pieces::collect(parts, dir, remains)?;
    let committed = [Source::committed(&dir.state.reader)];
    for lane in pieces.lanes.clone() {
        pieces.assemble(lane, &committed).await?;
    }
    if !is_whole() {
        let remote = evidence::remote_sources(parts, dir)?;
        pieces.assemble(me, &remote).await?;
    }

    if is_whole() {
        note_repair(
            &**disk,
            "journal.db",
            "was damaged, and was rebuilt with all of this lane's entries",
        );
        return Ok(remove_checked(&**disk, JOURNAL_REBUILD_FILE)?);
    }

    doubt_identity(disk, SuccessionCause::JournalLost)?;
    let last = journal.head(me).next_seq - 1;
    let note = format!(
        "was damaged, and entries after {last} may have been lost, so the lane took a new number"
    );
    note_repair(&**disk, "journal.db", &note);
    remove_checked(&**disk, JOURNAL_REBUILD_FILE)?;
    Err(LaneError::IdentityDoubted)
}

/// The entries and segments on this lane's disk, by lane and first sequence number, and the journal that they go in.
struct Pieces {
    parts: ReplicaDeps,
    identity: Identity,
    journal: Journal,
    lanes: BTreeSet<LaneId>,
    /// There is more than one entry in a place if a journal has forked.
    entries: BTreeMap<(LaneId, Seq), Vec<Entry>>,
    segments: BTreeMap<(LaneId, Seq), SegmentId>,
}

#[async_trait]
impl Sink for Pieces {
    fn next_seq(&self, lane: LaneId) -> Seq {
        self.journal.head(lane).next_seq
    }

    /// Verifies only this lane's entries, because all others come from the committed state.
    async fn store(&mut self, page: Vec<Entry>) -> Result<(), LaneError> {
        let lane = page[0].lane;
        let me = self.parts.providers.network.local_peer();
        let checked = authenticate_entries(page, |entry| {
            lane != self.identity.lane
                || entry.is_signed_by(self.identity.store, &me.0, self.parts.key.as_ref())
        });

        for entry in checked.authentic {
            self.add(entry);
        }
        self.extend(lane).await
    }
}

impl Pieces {
    fn collect(
        parts: &ReplicaDeps,
        dir: &DataDir,
        remains: JournalRemains,
    ) -> Result<Pieces, LaneError> {
        let mut lanes = BTreeSet::from_iter(remains.last_seqs.into_keys());
        let mut segments = Vec::new();
        dir.state.reader.read(|tables| {
            let store = StoreView::new(tables);
            for record in store.lanes()? {
                lanes.insert(record.lane);
                let sealed = store.segments_from(record.lane, 1, usize::MAX)?;
                segments.extend(sealed.iter().map(SegmentId::from));
            }
            Ok::<_, LaneError>(())
        })??;
        // The journal's own list takes precedence, because it names the files that this lane holds.
        segments.extend(remains.segments);
        lanes.extend(segments.iter().map(|id| id.lane));

        let mut pieces = Pieces {
            parts: parts.clone(),
            identity: dir.identity.clone(),
            journal: dir.journal.clone(),
            lanes,
            entries: BTreeMap::new(),
            segments: segments
                .into_iter()
                .map(|id| ((id.lane, id.first_seq), id))
                .collect(),
        };
        for entry in remains.entries {
            pieces.add(entry);
        }
        Ok(pieces)
    }

    /// Puts a journal together, and fills its gaps from `sources`.
    async fn assemble(&mut self, lane: LaneId, sources: &[Source]) -> Result<(), LaneError> {
        self.extend(lane).await?;

        let downloader = Downloader {
            hq_timeout: PAGE_TIMEOUT,
            tries_max: PAGE_TRIES_MAX,
            ..Downloader::new(self.identity.store, self.parts.providers.clock.clone())
        };
        downloader.fill(lane, Seq::MAX, sources, self).await?;
        Ok(())
    }

    fn add(&mut self, entry: Entry) {
        let known = self.entries.entry((entry.lane, entry.seq)).or_default();
        match known.iter_mut().find(|known| known.bytes == entry.bytes) {
            Some(known) => known.signature = known.signature.or(entry.signature),
            None => known.push(entry),
        }
    }

    /// Extends a journal as far as the pieces continue it. Segments stand in for entries up to the last gap.
    async fn extend(&self, lane: LaneId) -> Result<(), LaneError> {
        let Pieces {
            journal, identity, ..
        } = self;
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
