//! Detects at startup that the data directory is an older copy, before the lane writes anything.
//!
//! The lane asks head office and its peers for entries beyond the end of its own journal. If there are any, it
//! appends them, distrusts its Raft log, and continues with the next receipt number. The wait is short, because
//! a lane must sell without them. If nobody answers:
//!
//! - The only lane of a store with a head office continues as a new lane, provided that its directory is known to
//!   be a copy. It reuses no number, and the old lane's entries are downloaded later.
//! - Any other lane starts as usual. If it was behind, its journal forks: see [`crate::replication::fork_rescue`].

use std::time::Duration;

use async_trait::async_trait;
use futures::StreamExt;
use futures::future::select_all;
use futures::stream::FuturesUnordered;
use ledger::{Entry, Epoch, EpochCause, Fact, LaneId, Seq, StoreView, authenticate_entries};
use providers::{DiskError, SharedDisk, timeout};
use storage::{Journal, read_checked, remove_checked, write_checked};

use super::founding::{self, Founder};
use crate::cluster::address_book::AddressBook;
use crate::cluster::custody::Custody;
use crate::cluster::rpc_client::RpcClient;
use crate::host::JournalWriter;
use crate::replication::download::{Downloader, Sink, Source};
use crate::start::{DataDir, ReplicaDeps};
use crate::{Core, Identity, LaneError, MembershipFault};

/// Marks a directory that was copied and has not been checked since.
const COPIED_FILE: &str = "copied";
/// Holds the sequence number of the first recovered entry, until the recovery has been journaled.
const BEHIND_FILE: &str = "behind";
/// How long a copied directory waits for answers.
const COPY_TIMEOUT: Duration = Duration::from_secs(4);
/// How long the other sources get once one has answered, unless there is a reason for suspicion.
const STRAGGLER_TIMEOUT: Duration = Duration::from_millis(100);
/// How long a request may stay unanswered before a copy of it is sent.
const HEDGE_DELAY: Duration = Duration::from_secs(1);
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);
const PAGE_TRIES_MAX: usize = 3;

/// Records that the directory may lack the end of its journal, so that the next start checks it thoroughly.
pub fn mark_copied(disk: &SharedDisk) -> Result<(), DiskError> {
    disk.write(COPIED_FILE, &[])
}

/// Records that the directory last ran on another computer, which may still be running as this lane.
///
/// The lane sells, but treats its Raft log as lost. It therefore cannot cast the other computer's vote, and grants
/// nothing until the leader readmits it, every lane is present, or a manager continues the store.
pub fn mark_new_hardware(disk: &SharedDisk) -> Result<(), DiskError> {
    mark_copied(disk)?;
    consensus::forget_node(disk)
}

#[derive(PartialEq)]
enum Verdict {
    UpToDate,
    /// Nobody answered, or a download was cut short.
    Unknown,
    /// The journal is behind, and the lane is running elsewhere.
    OriginalIsRunning,
}

struct JournalCheck<'a> {
    parts: &'a ReplicaDeps,
    identity: &'a Identity,
    journal: &'a Journal,
}

#[async_trait]
impl Sink for JournalCheck<'_> {
    fn next_seq(&self, lane: LaneId) -> Seq {
        self.journal.head(lane).next_seq
    }

    async fn store(&mut self, page: Vec<Entry>) -> Result<(), LaneError> {
        let entries = self.continuation(page);
        Ok(self.journal.append(entries).await?)
    }
}

/// Opens the data directory and brings it up to date. Also returns a fault if this process must not sell.
pub async fn open_directory(
    parts: &ReplicaDeps,
) -> Result<(DataDir, Option<MembershipFault>), LaneError> {
    let providers = &parts.providers;
    let disk = &providers.disk;
    let mut dir = DataDir::open(parts).await?;
    super::discard_unfinished_restore(disk)?;
    let mut verdict = Verdict::UpToDate;
    if successor(parts, &dir)?.is_none() && !parts.timeouts.journal_check.is_zero() {
        let sources = sources(parts, &dir)?;
        let mut check = JournalCheck {
            parts,
            identity: &dir.identity,
            journal: &dir.journal,
        };
        verdict = check.run(&sources).await?;
        if verdict == Verdict::Unknown
            && matches!(sources[..], [Source::HeadOffice(_)])
            && disk.read(COPIED_FILE)?.is_some()
        {
            // Nothing records the numbers that other copies of this directory took, so pick one at random.
            let offset = u32::from(providers.random.next_id()[0]) % 81;
            appoint_successor(parts, &mut dir, offset / 9 * 10 + offset % 9 + 1)?;
        }
    }
    if disk.read(COPIED_FILE)?.is_some() {
        // The lane knows that it is behind, and its download was cut short.
        if verdict == Verdict::Unknown
            && disk.read(BEHIND_FILE)?.is_some()
            && successor(parts, &dir)?.is_none()
        {
            return Err(LaneError::AwaitingJournal);
        }
        disk.remove(COPIED_FILE)?;
    }
    if let Some(identity) = successor(parts, &dir)? {
        tracing::warn!(
            "this directory is a copy and head office cannot be reached: continuing as lane {}",
            identity.number
        );
        let epoch = Epoch::of(dir.state.writer.applied_index()?);
        drop(dir);
        crate::sign_before_rejoin(disk, parts.key.as_ref())?;
        remove_checked(disk.as_ref(), BEHIND_FILE)?;
        founding::adopt_identity(disk, &providers.clock, &identity, epoch).await?;
        dir = DataDir::open(parts).await?;
    }
    Ok((
        dir,
        (verdict == Verdict::OriginalIsRunning)
            .then_some(MembershipFault::Doubted(ledger::SuccessionCause::Overtaken)),
    ))
}

/// Appends the entries of this lane that its peers and head office hold. Returns whether all of them answered.
pub async fn download_own_journal(
    parts: &ReplicaDeps,
    dir: &mut DataDir,
) -> Result<bool, LaneError> {
    let sources = sources(parts, dir)?;
    let mut check = JournalCheck {
        parts,
        identity: &dir.identity,
        journal: &dir.journal,
    };
    check.download(&sources).await
}

/// Makes this start continue under a new lane number. Returns `false` unless this is the store's only lane.
pub fn continue_as_new_lane(parts: &ReplicaDeps, dir: &mut DataDir) -> Result<bool, LaneError> {
    let has_peers = sources(parts, dir)?
        .iter()
        .any(|source| matches!(source, Source::Peer(..)));
    if !has_peers && successor(parts, dir)?.is_none() {
        appoint_successor(parts, dir, 0)?;
        dir.state.writer.make_durable()?;
    }
    Ok(successor(parts, dir)?.is_some())
}

fn sources(parts: &ReplicaDeps, dir: &DataDir) -> Result<Vec<Source>, LaneError> {
    let network = &parts.providers.network;
    let state = &dir.state.reader;
    let mut peers = AddressBook::open(parts.providers.disk.clone(), network.clone()).members();
    peers.remove(&network.local_peer());
    network.set_members(peers.clone());
    let enrollment = state
        .read(|tables| StoreView::new(tables).enrollment())??
        .max(dir.identity.hq.clone());
    let link = enrollment.and_then(|hq| parts.hq.connect(&hq.address).ok());
    let rpc = RpcClient::new(network.clone(), parts.providers.clock.clone());
    Ok(peers
        .into_iter()
        .map(|peer| Source::Peer(rpc.clone(), peer))
        .chain(link.map(Source::HeadOffice))
        .collect())
}

/// Replaces the store's only lane with a new one that has the same key, which head office therefore accepts.
fn appoint_successor(
    parts: &ReplicaDeps,
    dir: &mut DataDir,
    number_offset: u32,
) -> Result<(), LaneError> {
    let known_lanes = dir
        .state
        .reader
        .read(|tables| StoreView::new(tables).lanes())??;
    let members = known_lanes.iter().filter(|lane| lane.is_member());
    if !members.map(|lane| lane.lane).eq([dir.identity.lane]) {
        return Ok(());
    }
    let now_ms = parts.providers.clock.wall_ms();
    let copied_ms = founding::last_entry_ms(&dir.journal, dir.identity.lane).unwrap_or(now_ms);
    let founder = Founder {
        lane: LaneId(parts.providers.random.next_id()),
        name: dir.identity.lane_name.clone(),
        peer: parts.providers.network.local_peer().0,
        last_number: 0,
        number_offset,
        last_epoch: Epoch::of(dir.state.writer.applied_index()?),
        known_lanes,
        copied_at: founding::local_time(&dir.state, copied_ms),
        now_ms,
    };
    founder.take_over(&mut dir.state).map(drop)
}

/// Returns the lane that was appointed to succeed this directory's lane, perhaps just before a crash.
fn successor(parts: &ReplicaDeps, dir: &DataDir) -> Result<Option<Identity>, LaneError> {
    let cause = dir
        .state
        .reader
        .read(|tables| StoreView::new(tables).replay_in_progress())??;
    let (Some(EpochCause::Restore(restoration)), old) = (cause, &dir.identity) else {
        return Ok(None);
    };
    let founder = restoration.founder;
    let is_due = founder.lane != old.lane && founder.peer == parts.providers.network.local_peer().0;
    Ok(is_due.then(|| founding::identity(old.store, &old.store_name, founder, old.hq.clone())))
}

impl JournalCheck<'_> {
    async fn run(&mut self, sources: &[Source]) -> Result<Verdict, LaneError> {
        let disk = &self.parts.providers.disk;
        let Some(ahead) = self
            .find_ahead(sources, disk.read(COPIED_FILE)?.is_some())
            .await
        else {
            return Ok(Verdict::Unknown);
        };
        if ahead.is_empty() {
            return Ok(Verdict::UpToDate);
        }
        let from = self.journal.head(self.identity.lane).next_seq;
        tracing::warn!("this directory is an older copy: fetching its journal from entry {from}");
        // Once the entries are back, nothing else shows that the lane has forgotten its votes.
        mark_copied(disk)?;
        consensus::forget_node(disk)?;
        // The old queue would print every recovered receipt again.
        remove_checked(disk.as_ref(), crate::PRINT_QUEUE_FILE)?;
        Custody::open(disk.clone(), 0)?.promise(|promises| promises.deposited = None);
        if disk.read(BEHIND_FILE)?.is_none() {
            write_checked(disk.as_ref(), BEHIND_FILE, &from.to_be_bytes())?;
        }
        let mut verdict = Verdict::UpToDate;
        for source in ahead {
            if !self.download(std::slice::from_ref(source)).await? {
                verdict = Verdict::Unknown;
            }
        }
        Ok(verdict)
    }

    /// Returns the sources that hold more of this lane's journal, or `None` if no source answers.
    async fn find_ahead<'s>(
        &self,
        sources: &'s [Source],
        is_copy: bool,
    ) -> Option<Vec<&'s Source>> {
        let clock = self.parts.providers.clock.as_ref();
        let began = clock.monotonic_time();
        let mut deadline = began
            + if is_copy {
                COPY_TIMEOUT
            } else {
                self.parts.timeouts.journal_check
            };
        let mut answers = FuturesUnordered::new();
        for source in sources {
            answers.push(async move {
                let page = if is_copy {
                    self.next_page_hedged(source).await
                } else {
                    self.next_page(source, 1).await
                };
                (source, page)
            });
        }
        let mut found = None;
        while let Some(Some((source, page))) = timeout(
            clock,
            deadline.saturating_sub(clock.monotonic_time()),
            answers.next(),
        )
        .await
        {
            let Some(page) = page else { continue };
            let ahead = found.get_or_insert_with(Vec::new);
            if !page.is_empty() {
                ahead.push(source);
                deadline = deadline.max(began + COPY_TIMEOUT);
            } else if ahead.is_empty() && !is_copy && matches!(source, Source::Peer(..)) {
                deadline = deadline.min(clock.monotonic_time() + STRAGGLER_TIMEOUT);
            }
        }
        found
    }

    /// Like [`JournalCheck::next_page`], but one lost response does not use up the time that a copy may wait.
    async fn next_page_hedged(&self, source: &Source) -> Option<Vec<Entry>> {
        let requests = (0..PAGE_TRIES_MAX as u32).map(|turn| {
            Box::pin(async move {
                if turn > 0 {
                    self.parts.providers.clock.sleep(turn * HEDGE_DELAY).await;
                }
                self.next_page(source, PAGE_TRIES_MAX).await
            })
        });
        select_all(requests).await.0
    }

    fn downloader(&self, tries_max: usize) -> Downloader {
        Downloader {
            store: self.identity.store,
            clock: self.parts.providers.clock.clone(),
            peer_timeout: PAGE_TIMEOUT,
            hq_timeout: PAGE_TIMEOUT,
            tries_max,
        }
    }

    /// Returns a source's continuation of the journal, or `None` without an answer.
    async fn next_page(&self, source: &Source, tries_max: usize) -> Option<Vec<Entry>> {
        let lane = self.identity.lane;
        let downloader = self.downloader(tries_max);
        let page = downloader.page(source, lane, self.next_seq(lane)).await?;
        Some(self.continuation(page))
    }

    /// Returns the entries that continue the journal and that this lane signed.
    fn continuation(&self, page: Vec<Entry>) -> Vec<Entry> {
        let Identity { store, lane, .. } = *self.identity;
        let head = self.journal.head(lane);
        let me = self.parts.providers.network.local_peer().0;
        let is_own = |entry: &Entry| {
            entry.lane == lane && entry.is_signed_by(store, &me, self.parts.key.as_ref())
        };
        let entries = authenticate_entries(page, is_own).authentic.into_iter();
        let following = entries.scan(head, |head, entry| {
            *head = entry.check_follows(store, head).ok()?;
            Some(entry)
        });
        following.collect()
    }

    /// Returns whether each source's copy of the journal was read to its end.
    async fn download(&mut self, sources: &[Source]) -> Result<bool, LaneError> {
        let lane = self.identity.lane;
        let downloader = self.downloader(PAGE_TRIES_MAX);
        downloader.fill(lane, Seq::MAX, sources, self).await
    }
}

/// Journals a recovery that has not been reported yet, so that the store raises an exception.
pub async fn report(core: &Core, register: &JournalWriter) {
    // A register that is fenced or cannot write would not answer, so leave this to the next start.
    if register.is_stopped() {
        return;
    }
    let reported = async {
        let marker = read_checked(core.disk.as_ref(), BEHIND_FILE)?;
        let Some(mut from) = marker
            .and_then(|bytes| bytes.try_into().ok())
            .map(Seq::from_be_bytes)
        else {
            return Ok(());
        };
        let mut receipts = 0;
        loop {
            let page = core.journal.read(
                core.identity.lane,
                from,
                super::PAGE_ENTRIES,
                wire::MESSAGE_BYTES_MAX,
            )?;
            let Some(last) = page.last() else { break };
            from = last.seq + 1;
            receipts += page
                .iter()
                .flat_map(Entry::body)
                .filter(|body| super::is_receipt(&body.fact))
                .count() as u64;
        }
        if let Some(written) = register
            .write_facts(vec![Fact::CaughtUp { receipts }])
            .await
        {
            written?;
            remove_checked(core.disk.as_ref(), BEHIND_FILE)?;
        }
        Ok::<_, LaneError>(())
    };
    if let Err(error) = reported.await {
        tracing::warn!(%error, "failed to report that this directory was an older copy");
    }
}
