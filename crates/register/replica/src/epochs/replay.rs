//! Starts epochs, and brings the state of a new epoch up to date from the journals.
//!
//! The leader also copies the results of proposals into its journal, so that a later epoch can restore them.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use futures::future::try_join_all;
use ledger::{
    ClosingRecord, Entry, Epoch, EpochCause, Fact, Head, Hlc, LaneId, Outcome, Proposal,
    ReplayOrder, Seq, StoreView, TableError,
};

use crate::base::error::LaneError;
use crate::context::Core;
use crate::epochs::bootstrap::local_member;
use crate::epochs::peer_order::collect_orders;
use crate::replication::backfill::fetch_journal;
use crate::replication::fork_rescue::has_diverged;
use crate::services::host::JournalWriter;

const BATCH_ENTRIES_MAX: usize = 500;
const BATCH_BYTES_MAX: usize = 256 * 1024;
/// A batch ends once the proof of its signatures is this large.
const PROOF_BYTES_MAX: usize = 1024 * 1024;
/// The minimum interval between checks for work.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub async fn begin_epoch(core: &Core, epoch: Epoch, cause: EpochCause) -> Result<(), LaneError> {
    match &cause {
        EpochCause::Handover(_) => {
            tracing::info!("starting epoch {epoch} with the vote from head office")
        }
        EpochCause::Opening { .. } => {
            tracing::info!("starting epoch {epoch} without the store's vote")
        }
        EpochCause::Reunion => {
            tracing::info!("starting epoch {epoch} for the lanes that opened first")
        }
        EpochCause::Restore(_) => tracing::warn!("starting epoch {epoch} from a backup"),
        EpochCause::Manager { by, .. } => {
            tracing::warn!("starting epoch {epoch} as decided by {by}")
        }
    }

    if !matches!(cause, EpochCause::Handover(_)) {
        collect_orders(core, epoch).await?;
    }

    let lineage = match &cause {
        EpochCause::Opening { lineage, .. } => lineage.clone(),
        _ => ledger::Lineage::default(),
    };
    let proposal = core.proposer.sign(&Proposal::BeginEpoch(cause));
    let me = local_member(&core.identity, &core.network);
    core.consensus
        .begin_epoch(me, epoch, lineage, proposal)
        .await?;
    core.record_newest_epoch();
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
    let held = try_join_all(fetches).await?;
    Ok(!held.contains(&false))
}

/// The unapplied part of one journal.
struct Backlog {
    next: Seq,
    end: Seq,
    /// The next entries. The last one is signed.
    read: VecDeque<(Hlc, Entry)>,
}

impl Backlog {
    /// Returns the next entries, up to the first one that is signed.
    fn rest_of_span(&self) -> impl Iterator<Item = &Entry> {
        let entries = self.read.iter().map(|(_, entry)| entry);
        let signed = entries.clone().position(|entry| entry.signature.is_some());
        entries.take(signed.map_or(0, |at| at + 1))
    }
}

/// Merges the unapplied entries of all journals in their known order, and otherwise by timestamp. An entry then
/// follows everything that its lane had seen, so a gift card is loaded before it is spent.
struct JournalMerge {
    backlogs: BTreeMap<LaneId, Backlog>,
    order: ReplayOrder,
}

impl JournalMerge {
    fn new(core: &Core, order: ReplayOrder) -> Result<JournalMerge, LaneError> {
        let ends = core.journal.heads();
        let backlogs = core.known_lanes()?.into_iter().map(|lane| {
            let backlog = Backlog {
                next: lane.head.next_seq,
                end: ends.get(&lane.lane).map_or(1, |head| head.next_seq),
                read: VecDeque::new(),
            };
            (lane.lane, backlog)
        });
        Ok(JournalMerge {
            backlogs: backlogs.collect(),
            order,
        })
    }

    fn next(&mut self, core: &Core) -> Result<Option<Entry>, LaneError> {
        for (lane, backlog) in &mut self.backlogs {
            if backlog.read.is_empty() && backlog.next < backlog.end {
                let count = (backlog.end - backlog.next).min(BATCH_ENTRIES_MAX as u64) as usize;
                let page = core.read_signed(*lane, backlog.next, count, BATCH_BYTES_MAX)?;
                backlog.next = page.last().map_or(backlog.end, |last| last.seq + 1);
                // An entry without a readable timestamp goes first, and is quarantined when it is applied.
                backlog.read = page
                    .into_iter()
                    .map(|entry| (entry.timestamp().unwrap_or_default(), entry))
                    .collect();
            }
        }
        let mut waiting = self
            .backlogs
            .values_mut()
            .filter(|backlog| !backlog.read.is_empty());
        let earliest = if failpoints::is("replay-ignores-causality") {
            waiting.next_back()
        } else {
            waiting.min_by_key(|backlog| {
                let (timestamp, entry) = &backlog.read[0];
                (self.order.rank(entry.lane, entry.seq), *timestamp)
            })
        };
        Ok(earliest
            .and_then(|backlog| backlog.read.pop_front())
            .map(|(_, entry)| entry))
    }

    /// Returns the next command of the replay.
    fn next_proposal(&mut self, core: &Core) -> Result<Proposal, LaneError> {
        let mut entries = Vec::new();
        let mut bytes = 0;
        // The lanes whose last entry in the batch is unsigned, with the size of the proof that each needs.
        let mut unproven: BTreeMap<LaneId, usize> = BTreeMap::new();
        while entries.len() < BATCH_ENTRIES_MAX
            && bytes < BATCH_BYTES_MAX
            && unproven.values().sum::<usize>() < PROOF_BYTES_MAX
            && let Some(entry) = self.next(core)?
        {
            if entry.signature.is_some() {
                unproven.remove(&entry.lane);
            } else {
                let rest = self.backlogs[&entry.lane].rest_of_span();
                unproven.insert(entry.lane, rest.map(|entry| entry.bytes.len()).sum());
            }
            bytes += entry.bytes.len();
            entries.push(entry);
        }
        if entries.is_empty() {
            return Ok(Proposal::EndReplay);
        }
        let proof = unproven
            .keys()
            .flat_map(|lane| self.backlogs[lane].rest_of_span());
        let proof = proof.cloned().collect();
        Ok(Proposal::Replay { entries, proof })
    }
}

/// Proposes every unapplied entry that this lane holds, then ends the replay. Returns whether it has ended.
async fn replay(core: &Core, epoch: Epoch, cause: &EpochCause) -> Result<bool, LaneError> {
    let mut order = ReplayOrder::default();
    if let EpochCause::Handover(closing) = cause {
        fetch_closing_journals(core, closing).await?;
        order.follow(&closing.order);
    }
    if let (founded, collected) = &*core.peer_orders.lock()
        && *founded == epoch
    {
        for applied in collected {
            order.follow(applied);
        }
    }

    let mut merge = JournalMerge::new(core, order)?;
    loop {
        let proposal = merge.next_proposal(core)?;
        let is_last = matches!(proposal, Proposal::EndReplay);
        // Never forward these proposals, because another leader may be replaying a newer epoch.
        if core.consensus.newest_epoch() != epoch {
            return Ok(false);
        }
        let outcome = core.consensus.propose(core.proposer.sign(&proposal)).await;
        let is_done = outcome.is_ok_and(|outcome| Outcome::decode(&outcome) == Ok(Outcome::Done));
        if is_last || !is_done {
            return Ok(is_done);
        }
    }
}

/// Performs this lane's duties whenever the state changes. Runs until the lane closes.
pub async fn run(core: Core, register: JournalWriter) {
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

/// Returns whether there is nothing left to do for the current state. `written` is the last entry that it journaled.
async fn review(
    core: &Core,
    register: &JournalWriter,
    written: &mut Seq,
) -> Result<bool, LaneError> {
    let me = core.identity.lane;
    let (epoch, cause, decisions, is_missing, own) =
        core.state.read_with_index(|index, tables| {
            let store = StoreView::new(tables);
            Ok::<_, TableError>((
                Epoch::of(index),
                store.replay_in_progress()?,
                store.unjournaled_decisions()?,
                store.missing_lanes()?.contains(&me),
                store.lane(me)?,
            ))
        })??;
    let is_leader = core.consensus.watch_status().borrow().is_leader;
    if let Some(cause) = cause {
        return Ok(is_leader && replay(core, epoch, &cause).await?);
    }
    let is_done = decisions.is_empty() && !is_missing;
    // A lane that is about to start an epoch of its own has not joined this one.
    let is_founding = core.custody.status.borrow().is_founding;
    let is_missing = is_missing && epoch == core.consensus.newest_epoch() && !is_founding;

    let mut facts = Vec::new();
    if is_leader {
        facts.extend(decisions.into_iter().map(Fact::Decided));
    }
    if is_missing {
        facts.push(Fact::Rejoined { epoch });
    }
    if !facts.is_empty()
        && own.is_some_and(|own| own.head.next_seq > *written)
        && let Some(seq) = register.write_facts(facts).await
    {
        *written = seq?;
    }
    Ok(is_done)
}
