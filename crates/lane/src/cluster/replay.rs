//! Starts epochs, and brings the state of a new epoch up to date from the journals.
//!
//! The leader also copies the store's decisions into its journal, so that a later epoch can restore them.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use api::LaneProblem;
use i18n::membership;
use ledger::{
    ClosingRecord, Decision, Entry, Epoch, EpochCause, Fact, Head, Hlc, LaneId, Outcome, Proposal,
    Seq, StoreView, TableError,
};
use providers::{StreamClass, timeout};
use wire::{LaneRequest, LaneResponse};

use crate::register::RegisterHandle;
use crate::replication::fork_rescue::has_diverged;
use crate::replies::unavailable;
use crate::{Core, Lane, LaneError, MANAGER_TIMEOUT};

const BATCH_ENTRIES_MAX: usize = 500;
const BATCH_BYTES_MAX: usize = 256 * 1024;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The minimum interval between checks for work.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long a manager waits for the missing lanes' last entries to be downloaded.
const COLLECT_TIMEOUT: Duration = Duration::from_secs(4);

pub async fn begin_epoch(core: &Core, epoch: Epoch, cause: EpochCause) -> Result<(), LaneError> {
    match &cause {
        EpochCause::Handover(_) => {
            tracing::info!("starting epoch {epoch} with the vote from head office")
        }
        EpochCause::Manager { by, .. } => {
            tracing::warn!("starting epoch {epoch} as decided by {by}")
        }
    }
    let proposal = Proposal::BeginEpoch(cause).encode();
    Ok(core.consensus.begin_epoch(epoch, proposal).await?)
}

/// Downloads the entries of `lane` that this lane lacks, up to `end` or until no source has more. Peers are
/// asked before head office.
async fn fetch_journal(core: &Core, lane: LaneId, end: Seq) -> Result<(), LaneError> {
    if lane == core.identity.lane {
        return Ok(());
    }
    let peers = core.network.connected_peers();
    for source in peers.iter().map(Some).chain([None]) {
        loop {
            let from = core.journal.head(lane).next_seq;
            let mut entries = match (source, core.hq.link()) {
                _ if from >= end => return Ok(()),
                (Some(peer), _) => {
                    let request = LaneRequest::Entries { lane, from };
                    let response =
                        core.rpc
                            .call(peer, StreamClass::Replication, request, REQUEST_TIMEOUT);
                    match response.await {
                        Ok(LaneResponse::Entries(entries)) => entries,
                        _ => break,
                    }
                }
                (None, Some(hq)) => {
                    let response = hq.fetch_entries(core.identity.store, lane, from);
                    response.await.unwrap_or_default()
                }
                (None, None) => break,
            };
            entries.retain(|entry| entry.lane == lane);
            if !entries.is_empty() {
                core.hybrid_clock.observe_entries(&entries);
                core.journal.store_replicas(entries).await?;
            }
            if core.journal.head(lane).next_seq == from {
                break;
            }
        }
    }
    Ok(())
}

/// Downloads the journals that a closing record names. Returns whether this lane now holds all of them.
pub async fn fetch_closing_journals(
    core: &Core,
    closing: &ClosingRecord,
) -> Result<bool, LaneError> {
    if failpoints::is("handover-without-journals") {
        return Ok(true);
    }
    let applied = core.lanes()?;
    let is_applied = |lane: &LaneId, head: &Head| {
        (applied.iter()).any(|record| (record.lane, record.head) == (*lane, *head))
    };
    let lacking = closing
        .heads
        .iter()
        .filter(|(lane, head)| !is_applied(lane, head));
    let fetches = lacking.map(|(lane, head)| async move {
        fetch_journal(core, *lane, head.next_seq).await?;
        let is_held = core.journal.head(*lane).next_seq >= head.next_seq;
        Ok::<_, LaneError>(is_held && !has_diverged(&core.journal, *lane, *head)?)
    });
    let held = futures::future::try_join_all(fetches).await?;
    Ok(held.into_iter().all(|is_held| is_held))
}

async fn fetch_journals(core: &Core, lanes: impl IntoIterator<Item = LaneId>) {
    let fetches = lanes
        .into_iter()
        .map(|lane| fetch_journal(core, lane, Seq::MAX));
    if let Err(error) = futures::future::try_join_all(fetches).await {
        tracing::warn!(%error, "failed to download the journals of absent lanes");
    }
}

/// The unapplied part of one journal.
struct Backlog {
    next: Seq,
    end: Seq,
    read: VecDeque<(Hlc, Entry)>,
}

/// Merges the unapplied entries of all journals by timestamp. An entry then follows everything that its lane
/// had seen, so a gift card is loaded before it is spent.
struct CausalOrder(BTreeMap<LaneId, Backlog>);

impl CausalOrder {
    fn new(core: &Core, ends: &BTreeMap<LaneId, Head>) -> Result<CausalOrder, LaneError> {
        let backlogs = core.lanes()?.into_iter().map(|lane| {
            let backlog = Backlog {
                next: lane.head.next_seq,
                end: ends.get(&lane.lane).map_or(1, |head| head.next_seq),
                read: VecDeque::new(),
            };
            (lane.lane, backlog)
        });
        Ok(CausalOrder(backlogs.collect()))
    }

    fn next(&mut self, core: &Core) -> Result<Option<Entry>, LaneError> {
        for (lane, backlog) in &mut self.0 {
            if backlog.read.is_empty() && backlog.next < backlog.end {
                let page =
                    core.journal
                        .read(*lane, backlog.next, BATCH_ENTRIES_MAX, BATCH_BYTES_MAX)?;
                backlog.next = page.last().map_or(backlog.end, |last| last.seq + 1);
                let durable = page.into_iter().filter(|entry| entry.seq < backlog.end);
                backlog.read = durable
                    .map(|entry| (entry.timestamp().unwrap_or_default(), entry))
                    .collect();
            }
        }
        let mut waiting = self
            .0
            .values_mut()
            .filter(|backlog| !backlog.read.is_empty());
        let earliest = if failpoints::is("replay-ignores-causality") {
            waiting.next_back()
        } else {
            waiting.min_by_key(|backlog| backlog.read[0].0)
        };
        Ok(earliest
            .and_then(|backlog| backlog.read.pop_front())
            .map(|(_, entry)| entry))
    }

    /// Returns the lane that `entry` admits, if the state did not know it when the merge began.
    fn admits_new_lane(&self, entry: &Entry) -> Option<LaneId> {
        match entry.body().ok()?.fact {
            Fact::Decided(Decision::Admitted(record)) => {
                Some(record.lane).filter(|lane| !self.0.contains_key(lane))
            }
            _ => None,
        }
    }
}

/// Proposes every unapplied entry that this lane holds, then ends the replay. Returns whether it has ended.
async fn replay(core: &Core, epoch: Epoch, cause: &EpochCause) -> Result<bool, LaneError> {
    if let EpochCause::Handover(closing) = cause {
        fetch_closing_journals(core, closing).await?;
    }
    let ends = core.journal.heads();
    let mut order = CausalOrder::new(core, &ends)?;
    loop {
        let (mut entries, mut bytes) = (Vec::new(), 0);
        while entries.len() < BATCH_ENTRIES_MAX
            && bytes < BATCH_BYTES_MAX
            && let Some(entry) = order.next(core)?
        {
            let has_unknown_lanes = ends.keys().any(|lane| !order.0.contains_key(lane));
            if has_unknown_lanes && let Some(lane) = order.admits_new_lane(&entry) {
                let end = ends.get(&lane).map_or(1, |head| head.next_seq);
                order.0.insert(
                    lane,
                    Backlog {
                        next: 1,
                        end,
                        read: VecDeque::new(),
                    },
                );
            }
            bytes += entry.bytes.len();
            entries.push(entry);
        }
        let is_last = entries.is_empty();
        let proposal = if is_last {
            Proposal::EndReplay
        } else {
            Proposal::Replay { entries }
        };
        // Never forward these proposals, because another leader may be replaying a newer epoch.
        if core.consensus.newest_epoch() != epoch {
            return Ok(false);
        }
        let outcome = core.consensus.propose(proposal.encode()).await;
        let is_done = outcome.is_ok_and(|outcome| Outcome::decode(&outcome) == Ok(Outcome::Done));
        if is_last || !is_done {
            return Ok(is_done);
        }
    }
}

/// Performs this lane's duties whenever the state changes. Runs until the lane closes.
pub async fn run(core: Core, register: RegisterHandle) {
    let mut applied = core.consensus.watch_applied_index();
    let mut written = 0;
    loop {
        applied.mark_unchanged();
        let is_done = review(&core, &register, &mut written)
            .await
            .unwrap_or_else(|error| {
                tracing::warn!(%error, "failed to bring the store's state up to date");
                false
            });
        if !is_done {
            core.clock.sleep(POLL_INTERVAL).await;
            continue;
        }
        let epoch = Epoch::of(core.raft_status().applied);
        if applied.changed().await.is_err() {
            return;
        }
        // A new epoch grants nothing until its replay has ended, so start it without delay.
        if Epoch::of(*applied.borrow()) == epoch && *applied.borrow() != epoch.base() + 1 {
            core.clock.sleep(POLL_INTERVAL).await;
        }
    }
}

/// Returns whether there is nothing left to do for the current state. `written` is the sequence number of the
/// last fact that this function journaled.
async fn review(
    core: &Core,
    register: &RegisterHandle,
    written: &mut Seq,
) -> Result<bool, LaneError> {
    let me = core.identity.lane;
    let (epoch, cause, decisions, is_missing, own_next) =
        core.state.read_with_index(|index, tables| {
            let store = StoreView::new(tables);
            Ok::<_, TableError>((
                Epoch::of(index),
                store.replay_in_progress()?,
                store.unjournaled_decisions()?,
                store.missing_lanes()?.contains(&me),
                store.lane(me)?.map_or(0, |lane| lane.head.next_seq),
            ))
        })??;
    let is_leader = core.consensus.watch_status().borrow().is_leader;
    if let Some(cause) = cause {
        return Ok(is_leader && replay(core, epoch, &cause).await?);
    }
    let is_done = decisions.is_empty() && !is_missing;
    // A lane that is about to start an epoch of its own has not joined this one.
    let is_missing = is_missing
        && epoch == core.consensus.newest_epoch()
        && core.custody.transfer.try_read().is_ok();
    let decided = decisions
        .into_iter()
        .filter(|_| is_leader)
        .map(Fact::Decided);
    let facts: Vec<Fact> = decided
        .chain(is_missing.then_some(Fact::Rejoined { epoch }))
        .collect();
    if !facts.is_empty()
        && own_next > *written
        && let Some(seq) = register.write_facts(facts).await
    {
        *written = seq?;
    }
    Ok(is_done)
}

/// Starts an epoch without the store's vote, unless the store works again by the time that the journals have
/// been collected. Every other lane counts as missing until it has joined the epoch, because any of them may
/// get the old vote before it hears of the new epoch.
pub async fn force_epoch(core: &Core, by: &str) -> Result<bool, LaneError> {
    let lanes = core.lanes()?;
    let download = fetch_journals(core, lanes.iter().map(|lane| lane.lane));
    timeout(core.clock.as_ref(), COLLECT_TIMEOUT, download).await;
    let is_closing = core.custody.transfer.write().await;
    if *is_closing || core.raft_status().has_quorum {
        return Ok(false);
    }
    let members = lanes.iter().filter(|lane| lane.is_member());
    let others = members.filter(|lane| lane.lane != core.identity.lane);
    let cause = EpochCause::Manager {
        by: by.to_owned(),
        missing: others.map(|lane| lane.lane).collect(),
    };
    let epoch = core.consensus.newest_epoch().next(core.identity.number);
    begin_epoch(core, epoch, cause).await.map(|()| true)
}

impl Lane {
    /// Continues the store without the lanes that it is waiting for (see [`api::LaneStatus::waiting_for`]),
    /// on behalf of an authorized manager. Returns their numbers once the store works again.
    ///
    /// Those lanes may have spent balances that this lane does not know about. Until they return, everything
    /// that the store grants counts toward each lane's daily risk limit.
    pub async fn continue_without_absent_lanes(
        &self,
        manager: &str,
    ) -> Result<Vec<u32>, LaneProblem> {
        let core = &self.shared.core;
        if let Some(fault) = &*self.shared.fault.borrow() {
            return Err(LaneProblem::unavailable(fault.localize(self.locale())));
        }
        let numbers = core.custody.status.borrow().waiting_for.clone();
        if numbers.is_empty() || !force_epoch(core, manager).await.map_err(unavailable)? {
            return Err(self.localized_problem(membership::NOT_WAITING));
        }
        let mut view = self.view();
        let works = view.wait_for(|view| view.status.mode == api::Mode::Connected);
        match timeout(core.clock.as_ref(), MANAGER_TIMEOUT, works).await {
            Some(Ok(_)) => Ok(numbers),
            _ => Err(self.localized_problem(membership::CATCHING_UP)),
        }
    }
}
