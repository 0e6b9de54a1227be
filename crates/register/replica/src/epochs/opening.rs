//! Lets the lanes that are on at opening commit among themselves, whether or not they have the store's vote.
//!
//! Without the vote, the lane with the most history starts a provisional epoch. If a lane with more history
//! appears later, it starts the next epoch from its own state, so the evening's order survives. See [`Lineage`].
//!
//! Invariant: a lane that was cut off while the store was selling starts no epoch here, unless it meets lanes
//! that already have, or that are opening with news of a later epoch.

use std::time::Duration;

use ledger::{Epoch, EpochCause, LaneRecord, Lineage, StoreView, TableError};

use crate::base::clock::last_event_time_ms;
use crate::base::error::LaneError;
use crate::context::Core;
use crate::epochs::replay;
use crate::tentative::known_lanes;

/// A lane that has not been used for this long is opening, even if nobody closed it.
const NIGHT_MS_MIN: u64 = 4 * 60 * 60 * 1000;
/// How long a lane looks for absent peers before it starts an epoch without them.
const SEARCH_DELAY: Duration = Duration::from_secs(3);
/// How long a lane leaves it to an election, or to a peer with more history.
const PATIENCE: Duration = Duration::from_secs(12);
/// How long the founder waits for the entries that it lacks. Any others are applied after the replay.
const COLLECT_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The part of the committed state that decides whether a lane starts an epoch.
pub(crate) struct Standing {
    pub lanes: Vec<LaneRecord>,
    pub lineage: Lineage,
    is_day_over: bool,
    is_replaying: bool,
}

impl Standing {
    /// Reads the state, and tells consensus its lineage.
    pub fn refresh(core: &Core) -> Result<Standing, LaneError> {
        Ok(core.state.read_with_index(|index, tables| {
            let store = StoreView::new(tables);
            let lineage = store.lineage()?;
            core.consensus.set_lineage(index, lineage.clone());

            Ok::<_, TableError>(Standing {
                lanes: known_lanes(&core.journal, tables, core.identity.certificate.as_ref())?,
                lineage,
                is_day_over: store.is_day_over()?,
                is_replaying: store.replay_in_progress()?.is_some(),
            })
        })??)
    }

    /// Returns the cause of a provisional epoch that starts from this state.
    pub fn opening(&self, core: &Core) -> EpochCause {
        EpochCause::Opening {
            founder: core.identity.lane,
            lineage: self.lineage.forked_at(core.consensus.history_end()),
        }
    }

    fn own(&self, core: &Core) -> Option<&LaneRecord> {
        self.lanes
            .iter()
            .find(|lane| lane.lane == core.identity.lane && lane.is_member())
    }
}

impl Core {
    /// Returns the epoch that this lane would start.
    pub(crate) fn next_epoch(&self) -> Epoch {
        let outranked = self.consensus.outranked_epoch();
        let latest = outranked.unwrap_or(self.consensus.newest_epoch());
        latest.next(self.identity.number)
    }
}

/// Determines whether this process is opening, rather than restarting after a failure. Call this before the
/// process writes to its journal or talks to a peer.
pub fn note_start(core: &Core) -> Result<(), LaneError> {
    let newest = core.consensus.newest_epoch();
    let lineage = core
        .custody
        .promises()
        .lineage_in(newest, core.identity.number);
    core.consensus.set_lineage(newest.last_index(), lineage);

    let standing = Standing::refresh(core)?;
    let Some(own) = standing.own(core) else {
        return Ok(());
    };

    let mut is_opening = standing.is_day_over || has_been_closed(core, own)?;

    // Until its admission is committed, a successor opens whenever its predecessor would have, or was alone.
    let predecessor = standing
        .lanes
        .iter()
        .find(|lane| Some(lane.lane) == own.predecessor);
    if let Some(predecessor) = predecessor
        && own.head == ledger::Head::default()
    {
        let mut members = standing.lanes.iter().filter(|lane| lane.is_member());
        let is_alone = members.all(|lane| lane.lane == own.lane || lane.lane == predecessor.lane);
        is_opening |= is_alone || has_been_closed(core, predecessor)?;
    }

    core.custody
        .status
        .send_modify(|status| status.is_opening = is_opening);
    Ok(())
}

/// Whether a lane was shut down, has closed its day, or has been idle for a night.
fn has_been_closed(core: &Core, record: &LaneRecord) -> Result<bool, LaneError> {
    // After a power cut, the close may be in the journal but not in the committed state.
    let day = core.tentative.view(|store| store.lane_day(record.lane))?;
    let is_day_closed = day.closed.is_some() && day.open.or(day.unclosed).or(day.sale).is_none();
    let used_ms = last_event_time_ms(&core.journal, record.lane)?;
    let has_rested =
        used_ms.is_some_and(|used_ms| core.clock.wall_ms().saturating_sub(used_ms) >= NIGHT_MS_MIN);

    Ok(record.closed || is_day_closed || has_rested)
}

/// Starts an epoch whenever it is this lane's turn to. Runs until the lane closes or leaves the store.
pub async fn run(core: Core) {
    let fault = core.fault.subscribe();
    let mut wakeups = core.wakeups();
    let has_just_opened = core.custody.status.borrow().is_opening;
    let mut opener = Opener {
        worked_at: core.clock.monotonic_time(),
        has_just_opened,
        core,
    };

    while fault.borrow().is_none() {
        if let Err(error) = opener.review().await {
            tracing::warn!(%error, "failed to open the store without its absent lanes");
            opener.worked_at = opener.core.clock.monotonic_time();
            opener.core.clock.sleep(SEARCH_DELAY).await;
        }
        opener.name_absent_voters();

        let is_settled = opener.works() && !opener.core.custody.status.borrow().is_opening;
        if is_settled {
            wakeups.changed().await;
            opener.worked_at = opener.core.clock.monotonic_time();
        }
        wakeups.next_turn(POLL_INTERVAL, true).await;
    }

    opener.core.custody.update_status(|status| {
        status.candidacy = None;
        status.is_opening = false;
        status.waiting_for.clear();
    });
}

struct Opener {
    core: Core,
    /// Whether this process has opened, and has not been part of a working store yet.
    has_just_opened: bool,
    /// When the store last worked, or this lane last saw progress toward that.
    worked_at: Duration,
}

impl Opener {
    fn publish(&self, candidacy: Option<Lineage>, is_opening: bool) {
        let core = &self.core;
        // A lane that was opening still is while it moves on to the next epoch.
        let newest = core.consensus.newest_epoch();
        let is_joining = core.consensus.watch_status().borrow().applied <= newest.base()
            && core.clock.monotonic_time() < self.worked_at + SEARCH_DELAY;

        core.custody.update_status(|status| {
            status.candidacy = candidacy;
            status.is_opening = is_opening || (status.is_opening && is_joining);
        });
    }

    fn name_absent_voters(&mut self) {
        let core = &self.core;
        let now = core.clock.monotonic_time();
        if core.custody.transfer.try_read().is_err() {
            self.worked_at = now;
        }

        let absent = core.absent_voters(now.saturating_sub(self.worked_at));
        core.custody.update_status(|status| {
            let is_expected = status.is_opening || status.is_claiming;
            status.waiting_for = if is_expected { Vec::new() } else { absent };
        });
    }

    async fn review(&mut self) -> Result<(), LaneError> {
        let core = &self.core;
        let now = core.clock.monotonic_time();
        let is_senior = core.consensus.outranked_epoch().is_some();
        core.record_newest_epoch();

        if self.works() {
            self.worked_at = now;
            self.has_just_opened = false;
            // A provisional epoch may be replaced at any moment. That is a short wait, and not an outage.
            let is_provisional = core.consensus.lineage().is_provisional();
            self.publish(None, is_provisional || is_senior);

            if is_provisional {
                Standing::refresh(core)?;
            }
            if is_senior {
                Box::pin(self.reunite()).await?;
            }
            return Ok(());
        }

        let standing = Standing::refresh(core)?;
        let raft = core.raft_status();
        let newest = core.consensus.newest_epoch();
        let custody = core.custody.status.borrow().clone();
        let waited = now.saturating_sub(self.worked_at);
        let must_act = is_senior || custody.is_vote_stranded;
        let is_able = standing.own(core).is_some() && raft.failed.is_none();
        // A lane that opens later may bring news of an epoch whose voters are off. The opening then starts over.
        let is_peer_opening = core
            .custody
            .any_peer(|_, report| report.epoch == newest && report.candidacy.is_some());
        let is_overtaken = Epoch::of(raft.applied) < newest
            && (standing.lineage.is_provisional() || is_peer_opening);
        let may_open = self.has_just_opened || is_overtaken || standing.is_day_over;
        if !is_able || !(must_act || may_open) {
            self.publish(None, false);
            return Ok(());
        }

        let lineage = standing.lineage.forked_at(core.consensus.history_end());
        let me = core.network.local_peer();
        let has_better_founder = core.custody.any_peer(|peer, report| {
            report.voters.is_some() && (report.candidacy.as_ref(), peer) > (Some(&lineage), &me)
        });
        let has_cut_off_lane = core
            .custody
            .any_peer(|_, report| report.voters.is_some() && report.candidacy.is_none());
        let is_allowed = must_act || !has_cut_off_lane;
        self.publish(Some(lineage), is_allowed && waited < PATIENCE);

        let is_present =
            |lane: &LaneRecord| lane.lane == core.identity.lane || core.can_reach(lane);
        let mut members = standing.lanes.iter().filter(|lane| lane.is_member());
        let can_elect = !custody.is_vote_stranded && core.reaches_majority(&raft, &standing.lanes);
        // The peers of a lane whose vote is stranded are waiting for it to elect itself.
        let delay = if can_elect || (has_better_founder && !custody.is_vote_stranded) {
            PATIENCE
        } else if must_act && members.all(is_present) {
            Duration::ZERO
        } else {
            SEARCH_DELAY
        };

        // The other lanes take a frozen leader for a working one.
        let can_join = !core.consensus.is_frozen()
            && core
                .custody
                .any_peer(|_, report| report.voters.is_none() && report.epoch == newest);
        let is_waiting =
            !custody.has_asked || custody.is_claiming || can_join || (can_elect && !is_senior);
        if is_allowed && !is_waiting && waited >= delay {
            Box::pin(self.open_provisionally(&standing.lanes)).await?;
            self.worked_at = core.clock.monotonic_time();
        }
        Ok(())
    }

    fn works(&self) -> bool {
        let core = &self.core;
        let is_stranded =
            core.consensus.is_frozen() && core.custody.status.borrow().is_vote_stranded;
        !is_stranded && core.has_quorum()
    }

    async fn open_provisionally(&self, lanes: &[LaneRecord]) -> Result<(), LaneError> {
        let core = &self.core;
        let newest = core.consensus.newest_epoch();
        replay::collect_journals(core, lanes, COLLECT_TIMEOUT).await;

        let is_closing = core.custody.transfer.write().await;
        if *is_closing || self.works() || core.consensus.newest_epoch() != newest {
            return Ok(());
        }

        failpoints::sometimes!("lanes open without the store's vote");
        let cause = Standing::refresh(core)?.opening(core);
        replay::begin_epoch(core, core.next_epoch(), cause).await
    }

    /// Takes the leader's vote into an epoch that the lanes which opened without it can join.
    async fn reunite(&self) -> Result<(), LaneError> {
        let core = &self.core;
        let standing = Standing::refresh(core)?;
        if !core.raft_status().is_leader || standing.is_replaying {
            return Ok(());
        }
        replay::collect_journals(core, &standing.lanes, COLLECT_TIMEOUT).await;

        let is_closing = core.custody.transfer.write().await;
        let holds_vote = !*is_closing && core.custody.promises().deposited.is_none();
        if !holds_vote || !core.consensus.freeze_as_only_voter().await {
            return Ok(());
        }

        let cause = if standing.lineage.is_provisional() {
            standing.opening(core)
        } else {
            EpochCause::Reunion
        };
        let begun = replay::begin_epoch(core, core.next_epoch(), cause).await;
        core.consensus.thaw();
        begun
    }
}
