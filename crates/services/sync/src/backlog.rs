//! Compares the journals on this lane with those at head office, and selects the entries to send next.
//!
//! Invariants:
//! - An entry counts as held only if head office has reported a hash that follows it in the local journal.
//!   The exception is a replica that is shorter than head office's copy, which is verified in the background.
//! - A journal that is forked, unreadable or refused never delays another journal.
//!
//! The entries of an open sale wait for its receipt. The receipt repeats them, so they cost few extra bytes
//! in the same batch.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ledger::{Entry, Epoch, Fact, Head, Hlc, LaneId, Seq};
use model::{CardEvent, Event, SaleEvent};
use wire::{HQ_BATCH_ENTRIES_MAX, HQ_PROBES_MAX, Heads, HqJournal, HqJournals};

use crate::{CommittedStateError, Result, SyncProblem, UploadSource, UploadStatus};

/// The entries of an open sale are sent once their lane has written nothing for this long, or once there are
/// [`OPEN_SALE_ENTRIES_MAX`] of them.
const OPEN_SALE_DELAY: Duration = Duration::from_secs(10);
const OPEN_SALE_ENTRIES_MAX: u64 = 200;
/// How long a journal is skipped after it could not be read or was refused.
const STUCK_RETRY_DELAY: Duration = Duration::from_secs(10);
/// The limits on one read from a journal.
const PAGE_ENTRIES_MAX: usize = 200;
const PAGE_BYTES_MAX: usize = 256 * 1024;

/// The difference between the local journals and head office's.
pub struct Backlog {
    me: LaneId,
    /// What head office holds, as last reported.
    pub remote: HqJournals,
    tracks: BTreeMap<LaneId, Track>,
}

/// The state of one journal.
#[derive(Default)]
struct Track {
    local: Head,
    remote: HqJournal,
    /// `None` if it must be computed again.
    position: Option<Position>,
    found: Option<Found>,
    index: Index,
    /// The end of the entries that the journal's lane is known to have written, and when that last changed.
    written: Seq,
    grew_at: Duration,
    /// Since when there has been work to do without any progress at head office.
    waiting_since: Option<Duration>,
    /// Why the journal is skipped, and until when.
    stuck: Option<(String, Duration)>,
}

/// Where the local journal stands relative to head office's.
#[derive(Clone, Copy)]
struct Position {
    /// The first local entry that is not on head office's main branch.
    missing_from: Seq,
    /// The first local entry that is on none of head office's branches. `None` if probes must find it.
    send_from: Option<Seq>,
    is_forked: bool,
}

/// The furthest local position that head office has confirmed, for a journal that is off its main head.
#[derive(Clone, Copy)]
struct Found {
    at: Head,
    /// Whether head office lacks the local entries that follow.
    is_forked: bool,
}

/// The missing entries that should be sent without delay, which are all except those of open sales.
#[derive(Default)]
struct Index {
    /// The range of entries that has been read.
    from: Seq,
    end: Seq,
    marks: VecDeque<Mark>,
    sales: u64,
}

struct Mark {
    seq: Seq,
    wall_ms: u64,
    is_sale: bool,
}

impl Mark {
    fn of(entry: &Entry) -> Option<Mark> {
        let body = entry.body().ok();
        let is_sale = match body.as_ref().map(|body| &body.fact) {
            Some(Fact::Register { event, .. }) => match event {
                // An offline payment is settled long after its sale has ended.
                Event::Card(
                    CardEvent::CardSettled { .. }
                    | CardEvent::CardWrittenOff { .. }
                    | CardEvent::GiftCardReclaimed { .. },
                ) => false,
                Event::Cart(_) | Event::Card(_) | Event::Sale(SaleEvent::CartOpened { .. }) => {
                    return None;
                }
                event => matches!(event, Event::Sale(SaleEvent::Completed { .. })),
            },
            _ => false,
        };
        let time = body.map_or_else(|| entry.timestamp().unwrap_or_default(), |body| body.hlc);
        Some(Mark {
            seq: entry.seq,
            wall_ms: time.wall_ms,
            is_sale,
        })
    }
}

/// One local journal, up to its durable head.
#[derive(Clone, Copy)]
struct LocalJournal<'a> {
    source: &'a dyn UploadSource,
    lane: LaneId,
    head: Head,
}

impl LocalJournal<'_> {
    /// Reads the first page of the entries in `from..end`, which must not be empty.
    fn read(self, from: Seq, end: Seq) -> Result<Vec<Entry>> {
        let count = usize::try_from(end - from).unwrap_or(usize::MAX);
        let page =
            self.source
                .read(self.lane, from, count.min(PAGE_ENTRIES_MAX), PAGE_BYTES_MAX)?;
        if page.is_empty() {
            return Err(CommittedStateError(format!("entry {from} is missing")));
        }
        Ok(page)
    }

    /// Returns the position just before entry `next_seq`, if the journal is that long.
    fn position(self, next_seq: Seq) -> Result<Option<Head>> {
        Ok(if next_seq <= 1 {
            Some(Head::default())
        } else if next_seq >= self.head.next_seq {
            (next_seq == self.head.next_seq).then_some(self.head)
        } else if let Some(sealed) = self.source.sealed_position(self.lane, next_seq)
            && sealed.next_seq == next_seq
        {
            Some(sealed)
        } else {
            let hash = self.read(next_seq - 1, next_seq)?[0].hash();
            Some(Head { next_seq, hash })
        })
    }

    fn contains(self, head: Head) -> Result<bool> {
        Ok(self.position(head.next_seq)? == Some(head))
    }

    /// Returns positions at doubling distances from the head.
    fn probes(self) -> Result<Vec<(LaneId, Head)>> {
        let distances = (0..u64::BITS).map(|power| (1 << power) - 1);
        let mut probes = Vec::new();
        for distance in distances.take_while(|distance| *distance < self.head.next_seq) {
            let next_seq = self.head.next_seq - distance;
            let head = match self.source.sealed_position(self.lane, next_seq) {
                None => self.position(next_seq)?,
                sealed => sealed,
            };
            probes.extend(head.map(|head| (self.lane, head)));
        }
        Ok(probes)
    }
}

impl Index {
    /// Drops the entries before `from`, and reads one more page.
    fn update(&mut self, journal: LocalJournal<'_>, from: Seq) -> Result<()> {
        if !(self.from..=self.end).contains(&from) {
            *self = Index::default();
            self.end = from;
        }
        self.from = from;
        while let Some(mark) = self.marks.pop_front_if(|mark| mark.seq < from) {
            self.sales -= u64::from(mark.is_sale);
        }
        if self.end < journal.head.next_seq {
            for entry in journal.read(self.end, journal.head.next_seq)? {
                self.end = entry.seq + 1;
                if let Some(mark) = Mark::of(&entry) {
                    self.sales += u64::from(mark.is_sale);
                    self.marks.push_back(mark);
                }
            }
        }
        Ok(())
    }
}

impl Track {
    fn refresh(
        &mut self,
        journal: LocalJournal<'_>,
        remote: &HqJournal,
        is_own: bool,
        now: Duration,
    ) -> Result<()> {
        let before = self.position.and_then(|position| position.send_from);
        if journal.head != self.local {
            // A replica is cut back when its entries turn out to be a clone's.
            let is_replaced = journal.head.next_seq <= self.local.next_seq
                || (self.found.is_some() && !journal.contains(self.local)?);
            if is_replaced {
                self.found = None;
                self.index = Index::default();
            }
            self.local = journal.head;
            self.position = None;
        }

        let buffered = journal.source.buffered_end(journal.lane).unwrap_or(0);
        let written = journal.head.next_seq.max(buffered);
        if std::mem::replace(&mut self.written, written) != written {
            self.grew_at = now;
        }

        if *remote != self.remote {
            self.remote = remote.clone();
            self.position = None;
        }
        let position = match self.position {
            Some(position) => position,
            None => self.locate(journal, is_own)?,
        };
        self.position = Some(position);
        if position.send_from != before {
            self.waiting_since = None;
        }
        self.index.update(journal, position.missing_from)
    }

    fn locate(&mut self, journal: LocalJournal<'_>, is_own: bool) -> Result<Position> {
        let main = self.remote.head.next_seq;
        if journal.contains(self.remote.head)? {
            self.found = None;
            return Ok(Position {
                missing_from: main,
                send_from: Some(main),
                is_forked: false,
            });
        }
        let mut forked_at = None;
        let mut fork_end = None;
        for fork in &self.remote.forks {
            if journal.contains(fork.first)? {
                forked_at = Some(fork.first.next_seq.saturating_sub(1).max(1));
                if journal.contains(fork.head)? {
                    fork_end = fork_end.max(Some(fork.head.next_seq));
                }
            }
        }
        let found = self
            .found
            .filter(|found| found.is_forked || found.at == self.local);
        // A replica is often shorter than head office's copy, but a lane's own journal never should be.
        let is_forked = forked_at.is_some()
            || self.local.next_seq >= main
            || found.map_or(is_own, |found| found.is_forked);
        let found = found.map(|found| found.at.next_seq);
        let missing_from = if is_forked {
            let last_known = self
                .index
                .from
                .min(main.saturating_sub(1))
                .clamp(1, self.local.next_seq);
            forked_at.or(found).unwrap_or(last_known)
        } else {
            self.local.next_seq
        };
        Ok(Position {
            missing_from,
            send_from: fork_end.or(found),
            is_forked,
        })
    }

    /// Returns the position unless the journal is being skipped.
    fn usable_position(&self, now: Duration) -> Option<Position> {
        let is_skipped = self.stuck.as_ref().is_some_and(|(_, until)| now < *until);
        if is_skipped { None } else { self.position }
    }

    /// Returns the end of the entries that should be sent now.
    fn ready_end(&self, now: Duration, is_flushing: bool) -> Seq {
        let marked = self
            .index
            .marks
            .back()
            .map_or(self.index.from, |mark| mark.seq + 1);
        let is_due = is_flushing
            || now.saturating_sub(self.grew_at) >= OPEN_SALE_DELAY
            || self.local.next_seq.saturating_sub(marked) >= OPEN_SALE_ENTRIES_MAX;
        if is_due { self.local.next_seq } else { marked }
    }

    fn has_work(&self, now: Duration, is_flushing: bool) -> bool {
        self.usable_position(now)
            .is_some_and(|position| match position.send_from {
                Some(from) => from < self.ready_end(now, is_flushing),
                None => position.is_forked || is_flushing,
            })
    }

    fn is_forked(&self) -> bool {
        self.position.is_some_and(|position| position.is_forked)
    }

    /// Returns the committed head of this journal if head office may still switch to the local branch.
    fn contested_head(&self, lane: LaneId, source: &dyn UploadSource) -> Option<(Epoch, Head)> {
        let (epoch, head) = self.is_forked().then(|| source.committed_head(lane))??;
        let mut forks = self.remote.forks.iter();
        forks
            .any(|fork| fork.is_eligible(epoch))
            .then_some((epoch, head))
    }

    fn skip(&mut self, lane: LaneId, reason: String, now: Duration) {
        if self.stuck.is_none() {
            tracing::warn!(lane = %lane.short(), reason, "a journal cannot be uploaded");
        }
        self.stuck = Some((reason, now + STUCK_RETRY_DELAY));
        if self.found.take().is_some() {
            self.position = None;
        }
    }
}

/// Reads the entries in `next..end` of one journal, a page at a time.
struct Reader<'a> {
    journal: LocalJournal<'a>,
    next: Seq,
    end: Seq,
    page: VecDeque<(Hlc, Entry)>,
}

impl Reader<'_> {
    fn fill(&mut self) -> Result<()> {
        if self.page.is_empty() && self.next < self.end {
            // After an error, the reader is at its end.
            let from = std::mem::replace(&mut self.next, self.end);
            for entry in self.journal.read(from, self.end)? {
                self.next = entry.seq + 1;
                self.page
                    .push_back((entry.timestamp().unwrap_or_default(), entry));
            }
        }
        Ok(())
    }
}

impl Backlog {
    pub fn new(me: LaneId, remote: HqJournals) -> Backlog {
        Backlog {
            me,
            remote,
            tracks: BTreeMap::new(),
        }
    }

    /// Takes in the changes to the local journals and to [`Backlog::remote`]. Returns whether entries are
    /// left to count, in which case it should be called again soon.
    pub fn refresh(&mut self, source: &dyn UploadSource, now: Duration) -> bool {
        let mut heads = source.heads();
        let none = HqJournal::default();
        heads.entry(self.me).or_default();
        self.tracks.retain(|lane, _| heads.contains_key(lane));
        let mut has_more = false;
        for (lane, head) in heads {
            let track = self.tracks.entry(lane).or_default();
            let remote = self.remote.get(&lane).unwrap_or(&none);
            let is_own = lane == self.me;
            // A journal that cannot be read is no problem once head office turns out to have it.
            let mut has_news = *remote != track.remote;
            match track.refresh(LocalJournal { source, lane, head }, remote, is_own, now) {
                Ok(()) => has_more |= track.index.end < head.next_seq,
                Err(error) => {
                    has_news = false;
                    track.skip(lane, error.to_string(), now);
                }
            }
            let is_due = track
                .stuck
                .as_ref()
                .is_some_and(|(_, until)| has_news || now >= *until);
            if is_due && !track.has_work(now, true) {
                track.stuck = None;
            }
            let is_waiting = track.has_work(now, false)
                || (!is_own && track.contested_head(lane, source).is_some());
            track.waiting_since = is_waiting.then(|| track.waiting_since.unwrap_or(now));
        }
        has_more
    }

    pub fn has_work(&self, now: Duration, is_flushing: bool) -> bool {
        self.tracks
            .values()
            .any(|track| track.has_work(now, is_flushing))
    }

    /// Returns the longest time that a journal has waited without progress.
    pub fn longest_wait(&self, now: Duration) -> Duration {
        let since = self
            .tracks
            .values()
            .filter_map(|track| track.waiting_since)
            .min();
        since.map_or(Duration::ZERO, |since| now.saturating_sub(since))
    }

    pub fn restart_waits(&mut self) {
        self.tracks
            .values_mut()
            .for_each(|track| track.waiting_since = None);
    }

    /// Returns the oldest entries to send, up to `bytes_max` unless there is only one, and whether more are
    /// waiting.
    pub fn next_entries(
        &mut self,
        source: &dyn UploadSource,
        now: Duration,
        is_flushing: bool,
        bytes_max: usize,
    ) -> (Vec<Entry>, bool) {
        let mut readers = Vec::from_iter(self.tracks.iter().filter_map(|(&lane, track)| {
            let from = track.usable_position(now)?.send_from?;
            let head = track.local;
            Some(Reader {
                journal: LocalJournal { source, lane, head },
                next: from + u64::from(from > 20 && failpoints::is("uploader-skips-an-entry")),
                end: track.ready_end(now, is_flushing),
                page: VecDeque::new(),
            })
        }));
        let mut entries = Vec::new();
        let mut bytes = 0;
        loop {
            for reader in &mut readers {
                if let Err(error) = reader.fill() {
                    self.skip(reader.journal.lane, error.to_string(), now);
                }
            }
            let pages = readers.iter_mut().map(|reader| &mut reader.page);
            let oldest = pages
                .filter(|page| !page.is_empty())
                .min_by_key(|page| page[0].0);
            let Some((_, entry)) = oldest.and_then(VecDeque::pop_front) else {
                return (entries, false);
            };
            bytes += entry.bytes.len();
            if (bytes > bytes_max && !entries.is_empty()) || entries.len() == HQ_BATCH_ENTRIES_MAX {
                return (entries, true);
            }
            entries.push(entry);
        }
    }

    pub fn skip(&mut self, lane: LaneId, reason: String, now: Duration) {
        if let Some(track) = self.tracks.get_mut(&lane) {
            track.skip(lane, reason, now);
        }
    }

    /// Returns probes for the journals whose position at head office is unknown. The first probe of each
    /// journal is its head.
    pub fn probes(&mut self, source: &dyn UploadSource, now: Duration) -> Vec<(LaneId, Head)> {
        let mut probes = Vec::new();
        for (&lane, track) in &mut self.tracks {
            if track
                .usable_position(now)
                .is_none_or(|position| position.send_from.is_some())
            {
                continue;
            }
            let head = track.local;
            match (LocalJournal { source, lane, head }).probes() {
                Ok(more) if probes.len() + more.len() <= HQ_PROBES_MAX => probes.extend(more),
                Ok(_) => {}
                Err(error) => track.skip(lane, error.to_string(), now),
            }
        }
        probes
    }

    /// Returns the committed heads of the other lanes' journals for which head office counts another branch.
    pub fn committed_heads(&self, source: &dyn UploadSource) -> BTreeMap<LaneId, (Epoch, Head)> {
        self.tracks
            .iter()
            .filter(|(lane, _)| **lane != self.me)
            .filter_map(|(lane, track)| Some((*lane, track.contested_head(*lane, source)?)))
            .collect()
    }

    /// Returns what head office will hold once it has stored `entries`, unless another lane interferes.
    pub fn remote_after(&self, entries: &[Entry]) -> HqJournals {
        let last: BTreeMap<LaneId, &Entry> =
            entries.iter().map(|entry| (entry.lane, entry)).collect();
        let mut remote = self.remote.clone();
        for (lane, entry) in last {
            if !self.tracks.get(&lane).is_some_and(Track::is_forked) {
                remote.entry(lane).or_default().head = entry.head();
            }
        }
        remote
    }

    /// Records what head office found of a batch. `probed` holds the heads of the journals that were probed,
    /// and `sent` the first entry that was sent of each journal.
    pub fn record_found(&mut self, probed: &Heads, sent: &BTreeMap<LaneId, Seq>, found: &Heads) {
        for (lane, track) in &mut self.tracks {
            let at = found.get(lane).copied();
            if let Some(head) = probed.get(lane) {
                let at = at.unwrap_or_default();
                let is_forked = at != *head;
                track.found = Some(Found { at, is_forked });
                track.position = None;
            } else if sent.contains_key(lane)
                && track.is_forked()
                && let Some(at) = at
            {
                let is_forked = true;
                track.found = Some(Found { at, is_forked });
                track.position = None;
            }
        }
    }

    /// Skips the journals for which head office stored nothing of a batch, rather than resending it at once.
    pub fn check_progress(&mut self, sent: &BTreeMap<LaneId, Seq>, now: Duration) {
        for (lane, from) in sent {
            let Some(track) = self.tracks.get_mut(lane) else {
                continue;
            };
            match track.position.and_then(|position| position.send_from) {
                Some(next) if next == *from => {
                    track.skip(
                        *lane,
                        format!("head office did not store entry {from}"),
                        now,
                    );
                }
                Some(next) if next > *from => track.stuck = None,
                _ => {}
            }
        }
    }

    /// Returns the first problem with a single journal.
    pub fn problem(&self) -> Option<SyncProblem> {
        self.tracks
            .iter()
            .find_map(|(&lane, track)| match &track.stuck {
                _ if track.is_forked() => Some(SyncProblem::Forked(lane)),
                Some((reason, _)) => Some(SyncProblem::Stuck {
                    lane,
                    reason: reason.clone(),
                }),
                None => None,
            })
    }

    /// Returns the part of the status that describes the journals.
    pub fn status(&self) -> UploadStatus {
        let mut status = UploadStatus {
            uncounted_from: self.tracks.get(&self.me).map_or(1, |own| own.index.end),
            ..UploadStatus::default()
        };

        for (&lane, journal) in &self.remote {
            status.missing_from.insert(lane, journal.head.next_seq);
            status.quarantined_entries += journal.quarantined;
            if !journal.forks.is_empty() {
                status.forks.insert(lane, journal.forks.clone());
            }
        }

        for (lane, track) in &self.tracks {
            if track.is_forked() {
                status.missing_from.insert(*lane, track.index.from);
            }
            status.sales += track.index.sales;
        }
        let oldest = self
            .tracks
            .values()
            .filter_map(|track| track.index.marks.front());
        status.since_ms = oldest.map(|mark| mark.wall_ms).min();
        status
    }
}
