//! The routine that downloads a journal: [`Downloader::fill`].
//!
//! No [`Source`] is trusted. The [`Sink`] verifies each page, and a source whose page does not extend the sink's
//! copy is not asked again. A download keeps no state of its own, so it can be canceled or repeated at any time.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use ledger::{Entry, LaneId, Seq, StoreId};
use providers::{Clock, PeerId, SharedClock, StreamClass, timeout};
use storage::StateReader;
use sync::HqLink;
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::rpc::rpc_client::RpcClient;

/// The size limit for a page that a lane serves. A page exceeds it if it would otherwise have no signature.
pub const PAGE_BYTES_MAX: usize = 256 * 1024;
const BACKUP_PAGE_ENTRIES: usize = 2_000;
const PEER_TIMEOUT: Duration = Duration::from_secs(5);
const HQ_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_millis(250);
/// The number of applied entries read at once, and the pause that lets other tasks run between reads.
const SCAN_ENTRIES: usize = 200;
const SCAN_PAUSE: Duration = Duration::from_millis(1);

/// A place that holds copies of the store's journals.
pub enum Source {
    Committed(AppliedEntries),
    Peer(Arc<RpcClient>, PeerId),
    HeadOffice(Arc<dyn HqLink>),
    /// The fork with this id at head office.
    Fork(Arc<dyn HqLink>, i64),
    /// The unsealed entries of a backup, with each lane's in order.
    Backup(Vec<Entry>),
}

impl Source {
    pub fn committed(state: &StateReader) -> Source {
        Source::Committed(AppliedEntries {
            state: state.clone(),
            hint: AtomicU64::new(u64::MAX),
        })
    }
}

/// The destination of a download.
#[async_trait]
pub trait Sink: Send {
    /// Returns the first entry of `lane` that is missing.
    fn next_seq(&self, lane: LaneId) -> Seq;

    /// Keeps the entries that continue the journal, and ignores the rest.
    async fn store(&mut self, page: Vec<Entry>) -> Result<(), LaneError>;
}

pub struct Downloader {
    pub store: StoreId,
    pub clock: SharedClock,
    pub peer_timeout: Duration,
    pub hq_timeout: Duration,
    /// The number of requests for one page after which a source counts as unreachable.
    pub tries_max: usize,
}

impl Downloader {
    pub fn new(store: StoreId, clock: SharedClock) -> Downloader {
        Downloader {
            store,
            clock,
            peer_timeout: PEER_TIMEOUT,
            hq_timeout: HQ_TIMEOUT,
            tries_max: 1,
        }
    }

    /// Downloads `lane`'s journal from each source in turn, until `sink` has every entry before `until` or no
    /// source has more. The last page may go past `until`.
    ///
    /// Returns `false` if entries may still be missing because a source did not answer. Fails only if `sink` does.
    pub async fn fill(
        &self,
        lane: LaneId,
        until: Seq,
        sources: &[Source],
        sink: &mut dyn Sink,
    ) -> Result<bool, LaneError> {
        let mut have_all_answered = true;
        for source in sources {
            while sink.next_seq(lane) < until {
                let from = sink.next_seq(lane);
                let Some(page) = self.page(source, lane, from).await else {
                    have_all_answered = false;
                    break;
                };
                if page.is_empty() {
                    break;
                }

                sink.store(page).await?;
                if sink.next_seq(lane) <= from {
                    // The source holds another branch, or its entries are forged.
                    break;
                }
            }
        }

        Ok(have_all_answered || sink.next_seq(lane) >= until)
    }

    /// Returns unverified entries of `lane` starting at `from`, or `None` if the source does not answer. The page
    /// is empty at the end of the source's copy.
    pub async fn page(&self, source: &Source, lane: LaneId, from: Seq) -> Option<Vec<Entry>> {
        for attempt in 0..self.tries_max {
            if attempt > 0 {
                self.clock.sleep(RETRY_DELAY).await;
            }
            if let Some(mut page) = Box::pin(self.request(source, lane, from)).await {
                page.retain(|entry| entry.lane == lane);
                return Some(page);
            }
        }
        None
    }

    async fn ask_head_office(
        &self,
        link: &Arc<dyn HqLink>,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> Option<Vec<Entry>> {
        let response = link.fetch_fork(self.store, lane, fork, from);
        let page = timeout(self.clock.as_ref(), self.hq_timeout, response).await?;
        page.inspect_err(|error| tracing::debug!(%error, "failed to download entries"))
            .ok()
    }

    async fn request(&self, source: &Source, lane: LaneId, from: Seq) -> Option<Vec<Entry>> {
        match source {
            Source::Committed(applied) => {
                let page = applied.page(self.clock.as_ref(), lane, from).await;
                page.inspect_err(|error| tracing::warn!(%error, "failed to read applied entries"))
                    .ok()?
            }
            Source::Peer(rpc, peer) => {
                let request = LaneRequest::Entries { lane, from };
                let response = rpc.call(peer, StreamClass::Replication, request, self.peer_timeout);
                match response.await {
                    Ok(LaneResponse::Entries(page)) => Some(page),
                    _ => None,
                }
            }
            Source::HeadOffice(link) => self.ask_head_office(link, lane, 0, from).await,
            Source::Fork(link, fork) => self.ask_head_office(link, lane, *fork, from).await,
            Source::Backup(entries) => {
                let rest = entries
                    .iter()
                    .filter(|entry| entry.lane == lane && entry.seq >= from);
                Some(rest.take(BACKUP_PAGE_ENTRIES).cloned().collect())
            }
        }
    }
}

/// The unsealed entries in the committed state, which lists those of all lanes in the order of application.
pub struct AppliedEntries {
    state: StateReader,
    /// The position at which the previous page ended. It only shortens the search for the next one.
    hint: AtomicU64,
}

impl AppliedEntries {
    /// Returns a page that ends with a signature, or `None` if the entry `from` has been sealed.
    async fn page(
        &self,
        clock: &dyn Clock,
        lane: LaneId,
        from: Seq,
    ) -> Result<Option<Vec<Entry>>, LaneError> {
        let record = self.state.view(|store| store.lane(lane))?;
        let end = record.map_or(1, |record| record.head.next_seq);
        if from >= end {
            return Ok(Some(Vec::new()));
        }
        let sealed = self.state.view(|store| store.sealed_head(lane))?;
        if from < sealed.next_seq {
            return Ok(None);
        }

        let mut after = self.position_before(lane, from)?;
        let mut page = Vec::new();
        let mut bytes = 0;
        let mut signed = 0;
        'scan: while from + (page.len() as u64) < end {
            clock.sleep(SCAN_PAUSE).await;
            let rows = self.rows_after(after)?;
            let Some((last, _)) = rows.last() else { break };
            after = *last;

            for (position, entry) in rows {
                if entry.lane != lane || entry.seq != from + page.len() as u64 {
                    continue;
                }
                bytes += entry.bytes.len();
                if signed > 0 && bytes > PAGE_BYTES_MAX {
                    break 'scan;
                }
                if entry.signature.is_some() {
                    signed = page.len() + 1;
                    self.hint.store(position, Ordering::Relaxed);
                }
                page.push(entry);
            }
        }

        page.truncate(signed);
        Ok(Some(page))
    }

    /// Returns a position that precedes `lane`'s entry `from`, by searching backward in steps of doubling size.
    fn position_before(&self, lane: LaneId, from: Seq) -> Result<u64, LaneError> {
        let count = self.state.view(|store| store.entry_count())?;
        let is_early = |(_, entry): &(u64, Entry)| entry.lane == lane && entry.seq <= from;

        let mut after = count.min(self.hint.load(Ordering::Relaxed));
        let mut step = SCAN_ENTRIES as u64;
        loop {
            after = after.saturating_sub(step);
            if after == 0 || self.rows_after(after)?.iter().any(is_early) {
                return Ok(after);
            }
            step = step.saturating_mul(2);
        }
    }

    fn rows_after(&self, after: u64) -> Result<Vec<(u64, Entry)>, LaneError> {
        let rows = self
            .state
            .view(|store| store.entries_after(after, SCAN_ENTRIES));
        Ok(rows?)
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use futures::executor::block_on;
    use futures::future::BoxFuture;
    use ledger::{Fact, Head, Hlc, LaneSignature, Proposal};
    use storage::StateDb;

    use super::*;
    use crate::base::fixtures::{
        OWN, PEER, STORE, commit, create_store, next_entry, temporary_disk,
    };

    /// A clock on which every sleep ends at once.
    struct InstantClock;

    impl Clock for InstantClock {
        fn wall_ms(&self) -> u64 {
            0
        }

        fn monotonic_time(&self) -> Duration {
            Duration::ZERO
        }

        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::ready(()))
        }
    }

    #[derive(Default)]
    struct Chain {
        head: Head,
        pages: usize,
    }

    #[async_trait]
    impl Sink for Chain {
        fn next_seq(&self, _: LaneId) -> Seq {
            self.head.next_seq
        }

        async fn store(&mut self, page: Vec<Entry>) -> Result<(), LaneError> {
            self.pages += 1;
            for entry in page {
                self.head = entry.check_follows(STORE, &self.head).unwrap_or(self.head);
            }
            Ok(())
        }
    }

    /// Returns a part of one branch of a journal. Every tenth entry is signed.
    fn journal(lane: LaneId, branch: u64, part: Range<Seq>) -> Vec<Entry> {
        let mut head = Head::default();
        let entries = (1..part.end).map(|seq| {
            let epoch = ledger::Epoch::of(branch << 32);
            let mut entry = next_entry(lane, &mut head, Hlc::default(), Fact::Rejoined { epoch });
            entry.signature = seq.is_multiple_of(10).then_some(LaneSignature([0; 64]));
            entry
        });
        entries.filter(|entry| entry.seq >= part.start).collect()
    }

    fn downloader() -> Downloader {
        Downloader::new(STORE, Arc::new(InstantClock))
    }

    #[track_caller]
    fn check(sources: &[Source], until: Seq, next_seq: Seq, pages: usize) {
        let mut chain = Chain::default();
        assert!(block_on(downloader().fill(OWN, until, sources, &mut chain)).unwrap());
        assert_eq!((chain.head.next_seq, chain.pages), (next_seq, pages));
    }

    fn copy(part: Range<Seq>) -> Source {
        Source::Backup(journal(OWN, 0, part))
    }

    #[test]
    fn each_source_continues_where_the_previous_one_ended() {
        check(&[], Seq::MAX, 1, 0);
        check(&[copy(1..4), copy(1..3), copy(2..9)], Seq::MAX, 9, 2);
        check(&[copy(1..2_005)], Seq::MAX, 2_005, 2);
    }

    #[test]
    fn no_source_is_asked_once_the_journal_is_long_enough() {
        check(&[copy(1..4)], 1, 1, 0);
        check(&[copy(1..4), copy(1..9)], 4, 4, 1);
    }

    #[test]
    fn a_source_that_does_not_continue_the_journal_is_asked_once() {
        let fork = Source::Backup(journal(OWN, 1, 1..20));
        check(&[copy(1..4), fork, copy(1..9)], Seq::MAX, 9, 3);
        check(&[copy(1..4), copy(6..20), copy(1..9)], Seq::MAX, 9, 3);

        let other_lane = Source::Backup(journal(PEER, 0, 1..20));
        check(&[other_lane], Seq::MAX, 1, 0);
    }

    #[test]
    fn the_committed_state_serves_any_entry_up_to_the_last_signature() {
        let (_folder, disk) = temporary_disk();
        let (mut state, _) = StateDb::open(disk).unwrap();
        let entries = journal(OWN, 0, 1..425);
        commit(&mut state, 1, &create_store());
        commit(&mut state, 2, &Proposal::Ingest { entries });

        let source = Source::committed(&state.reader());
        for from in [420, 1, 220, 221, 421, 425] {
            let page = block_on(downloader().page(&source, OWN, from)).unwrap();
            assert!(page.iter().map(|entry| entry.seq).eq(from..421), "{from}");
        }
        check(&[source, copy(400..430)], Seq::MAX, 430, 2);
    }
}
