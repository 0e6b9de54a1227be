//! Reads what the vote's state machine needs from the store's state, the Raft node and the peers.

use std::collections::BTreeSet;
use std::time::Duration;

use consensus::RaftStatus;
use ledger::{LaneRecord, Lineage, StoreView, SuccessionCause, TableError, short_lane_number};
use providers::PeerId;
use wire::ClusterReport;

use crate::base::clock::last_event_time_ms;
use crate::base::error::LaneError;
use crate::context::Core;
use crate::tentative::known_lanes;
use crate::vote::{Node, Observation, Peer, Start, Store};

/// A lane that has not been used for this long is opening, even if nobody closed it.
const NIGHT_MIN: Duration = Duration::from_hours(4);
/// A lane that has not been used for this long has missed a day of trading, or the store was closed.
const NIGHT_MAX: Duration = Duration::from_hours(30);

/// The part of the committed state that decides whether a lane starts an epoch.
#[derive(Default)]
pub struct Standing {
    /// A lower bound on the applied index at which this was read, and the number of local journals. Another
    /// journal may certify a new lane.
    read_at: Option<(u64, usize)>,
    pub lanes: Vec<LaneRecord>,
    lineage: Lineage,
    is_day_over: bool,
    is_replaying: bool,
}

impl Standing {
    /// Reads the state if it has changed, and tells consensus its lineage.
    pub fn refresh(&mut self, core: &Core) -> Result<(), LaneError> {
        let read_at = Some((core.applied_index(), core.journal.heads().len()));
        if read_at == self.read_at {
            return Ok(());
        }

        *self = core.state.read_with_index(|index, tables| {
            let store = StoreView::new(tables);
            let lineage = store.lineage()?;
            core.consensus.set_lineage(index, lineage.clone());

            Ok::<_, TableError>(Standing {
                read_at,
                lanes: known_lanes(&core.journal, tables, core.identity.certificate.as_ref())?,
                lineage,
                is_day_over: store.is_day_over()?,
                is_replaying: store.replay_in_progress()?.is_some(),
            })
        })??;
        Ok(())
    }

    fn own(&self, core: &Core) -> Option<&LaneRecord> {
        self.lanes
            .iter()
            .find(|lane| lane.lane == core.identity.lane && lane.is_member())
    }

    /// Returns everything that the lane's own task does not know better.
    pub fn observe(&self, core: &Core) -> Observation {
        let raft = core.raft_status();
        let peers = self.peers(core);
        // A lane may have started, or begun a sale, without committing that yet.
        let is_at_rest = || core.tentative.view(|store| store.is_day_over()) == Ok(true);

        Observation {
            me: core.identity.number,
            has_left: core.has_fault(),
            is_accepted: *core.custody.is_accepted.borrow(),
            unanswered_for: core.proposer.unanswered_for(),
            deposited: core.custody.promises().deposited,
            store: Store {
                lineage: self.lineage.clone(),
                is_member: self.own(core).is_some(),
                is_day_over: self.is_day_over,
                is_at_rest: self.is_day_over && is_at_rest(),
                is_replaying: self.is_replaying,
                is_complete: !raft.has_quorum && self.is_complete(core, &peers),
            },
            node: self.node(core, &raft),
            peers,
            has_head_office: core.hq.link().is_some(),
            witness: core.custody.witness.lock().clone(),
            ..Observation::default()
        }
    }

    fn node(&self, core: &Core, raft: &RaftStatus) -> Node {
        let consensus = &core.consensus;
        let numbers = |nodes| lane_numbers(nodes, raft, &self.lanes);
        let changing = if raft.is_changing {
            &raft.voter_sets[..]
        } else {
            &[]
        };
        let leader = raft.leader.as_ref().map(|leader| leader.lane);
        let leader = self.lanes.iter().find(|lane| Some(lane.lane) == leader);

        Node {
            applied: core.applied_index(),
            last_log: raft.last_log,
            newest: consensus.newest_epoch(),
            lineage: consensus.lineage(),
            outranked: consensus.outranked_epoch(),
            group_size: raft.members.len(),
            voters: numbers(&raft.voters),
            changing: changing.iter().map(numbers).collect(),
            leader: leader.map(|lane| lane.number),
            is_leader: raft.is_leader,
            is_voter: raft.voters.contains(&raft.me),
            is_only_voter: raft.voters.iter().eq([&raft.me]),
            has_quorum: raft.has_quorum,
            is_frozen: consensus.is_frozen(),
            is_vote_wanted: *consensus.watch_vote_wanted().borrow(),
            defers_elections: consensus.defers_elections(),
            has_failed: raft.failed.is_some(),
            is_disk_full: *consensus.watch_rejected_writes().borrow() > 0,
        }
    }

    fn peers(&self, core: &Core) -> Vec<Peer> {
        let me = core.network.local_peer();
        let mut reports = core.custody.peers.lock().clone();
        reports.retain(|_, (applied, _)| *applied > 0);

        let mut peers = Vec::new();
        for lane in self.lanes.iter().filter(|it| it.lane != core.identity.lane) {
            let peer = PeerId(lane.peer.clone());
            peers.push(Peer {
                number: lane.number,
                is_member: lane.is_member(),
                is_present: core.can_reach(lane),
                has_closed: has_closed(core, lane),
                goes_first: peer > me,
                // A machine that has joined again has kept its key.
                report: lane.is_member().then(|| reports.remove(&peer)).flatten(),
            });
        }

        peers.extend(reports.into_iter().map(|(peer, report)| Peer {
            goes_first: peer > me,
            report: Some(report),
            ..Peer::default()
        }));
        peers
    }

    /// Whether this lane is a member, and reaches all the others. A successor stands in for its predecessor until its
    /// admission is committed, because it may be the same machine. A known copy is not, so a manager must decide,
    /// unless the store has no other lane.
    fn is_complete(&self, core: &Core, peers: &[Peer]) -> bool {
        let lanes = &self.lanes;
        let is_own = |lane: &LaneRecord| lane.lane == core.identity.lane;
        // A lane that cannot read its state cannot tell who is missing.
        let committed = core.lanes().unwrap_or_default();
        if committed.is_empty() || self.own(core).is_none() {
            return false;
        }

        // The state may be too old to list every lane that has introduced itself, and both may be too old to list the
        // voters. A lane without peers can only learn more by replaying its journal.
        let mut unlisted = core.address_book.members();
        unlisted.retain(|peer| lanes.iter().all(|lane| lane.peer != peer.0));
        let has_peers = lanes.iter().any(|lane| lane.is_member() && !is_own(lane));

        let witness = core.custody.witness.lock().clone();
        let reported = peers
            .iter()
            .filter_map(|peer| peer.report.as_ref()?.1.voters.as_ref());
        let is_unknown = |voter: &u32| {
            let mut numbers = lanes.iter().map(|lane| lane.number);
            !numbers.any(|number| [number, short_lane_number(number)].contains(voter))
        };
        if has_peers
            && unlisted.is_empty()
            && reported.flatten().chain(&witness.voters).any(is_unknown)
        {
            return false;
        }

        let is_new = |lane: &LaneRecord| committed.iter().all(|known| known.lane != lane.lane);
        let had_one_lane = committed.iter().filter(|lane| lane.is_member()).count() == 1;
        let stands_in = |heir: &LaneRecord| is_new(heir) && (had_one_lane || !is_copy(core, heir));
        let is_present = |lane: &LaneRecord| {
            is_own(lane)
                || core.can_reach(lane)
                || lanes
                    .iter()
                    .any(|heir| heir.predecessor == Some(lane.lane) && stands_in(heir))
        };
        lanes.iter().filter(|lane| lane.is_member()).all(is_present)
            && unlisted.iter().all(|peer| core.custody.has_answered(peer))
    }
}

/// Whether a lane has shut down, and the store has applied everything that it wrote.
pub fn has_closed(core: &Core, lane: &LaneRecord) -> bool {
    lane.closed && lane.head.next_seq >= core.journal.head(lane.lane).next_seq
}

/// Whether a successor's certificate, which is the first entry of its journal, says that it is a copy. One
/// that cannot be read may be a copy, and must not stand in for its original.
fn is_copy(core: &Core, heir: &LaneRecord) -> bool {
    let Ok(entries) = core.journal.read_cached(heir.lane, 1, 1, 1) else {
        return true;
    };

    let certificate = entries.first().and_then(ledger::Entry::certificate);
    certificate.is_some_and(|it| it.admission.succession == Some(SuccessionCause::Copied))
}

fn lane_numbers(nodes: &BTreeSet<u64>, raft: &RaftStatus, lanes: &[LaneRecord]) -> Vec<u32> {
    let members = nodes.iter().filter_map(|node| raft.members.get(node));
    let voters = lanes
        .iter()
        .filter(|lane| members.clone().any(|it| it.lane == lane.lane));
    voters.map(|lane| lane.number).collect()
}

/// Determines how this process found its lane. Call this before it writes to its journal or talks to a peer.
pub fn classify_start(core: &Core) -> Result<Start, LaneError> {
    let newest = core.consensus.newest_epoch();
    let lineage = core
        .custody
        .promises()
        .lineage_in(newest, core.identity.number);
    core.consensus.set_lineage(newest.last_index(), lineage);

    let mut standing = Standing::default();
    standing.refresh(core)?;
    let Some(own) = standing.own(core) else {
        return Ok(Start::Restart);
    };

    let mut start = start_of(core, own)?;
    let mut is_morning = standing.is_day_over;

    // Until its admission is committed, a successor opens whenever its predecessor would have, or was alone.
    let predecessor = standing
        .lanes
        .iter()
        .find(|lane| Some(lane.lane) == own.predecessor);
    if let Some(predecessor) = predecessor
        && own.head == ledger::Head::default()
    {
        let mut members = standing.lanes.iter().filter(|lane| lane.is_member());
        is_morning |= members.all(|lane| lane.lane == own.lane || lane.lane == predecessor.lane);
        start = start.max(start_of(core, predecessor)?);
    }

    Ok(if is_morning {
        start.max(Start::Morning)
    } else {
        start
    })
}

fn start_of(core: &Core, record: &LaneRecord) -> Result<Start, LaneError> {
    // After a power cut, the close may be in the journal but not in the committed state.
    let day = core.tentative.view(|store| store.lane_day(record.lane))?;
    let is_day_closed = day.closed.is_some() && day.open.or(day.unclosed).or(day.sale).is_none();
    let used_ms = last_event_time_ms(&core.journal, record.lane)?;
    let idle_ms = used_ms.map_or(0, |used_ms| core.clock.wall_ms().saturating_sub(used_ms));
    let idle = Duration::from_millis(idle_ms);

    Ok(if idle > NIGHT_MAX {
        Start::AfterAbsence
    } else if record.closed || is_day_closed || idle >= NIGHT_MIN {
        Start::Morning
    } else {
        Start::Restart
    })
}

impl Core {
    /// Returns this lane's part of a hello response.
    pub(crate) fn cluster_report(&self) -> ClusterReport {
        // Without the lanes this names no voters, and a peer never finds a majority among none.
        let voters = || {
            let raft = self.raft_status();
            lane_numbers(&raft.voters, &raft, &self.lanes().unwrap_or_default())
        };
        let status = self.custody.status.borrow().clone();

        ClusterReport {
            epoch: self.consensus.newest_epoch(),
            voters: (!self.has_quorum()).then(voters),
            lineage: self.consensus.lineage(),
            candidacy: status.candidacy,
            was_away: status.was_away,
            detours: self.router.detours(&self.address_book.members()),
        }
    }

    /// Returns the nodes that should give up their votes, because they are off or may be switched off at the wall.
    /// After End of day those are all of them, which leaves the vote with the leader. A leader that then shuts down
    /// still hands it to a lane that is on.
    pub(crate) fn closed_nodes(&self, lanes: &[LaneRecord]) -> Result<BTreeSet<u64>, LaneError> {
        let is_off = |lane: &LaneRecord| lane.closed || !lane.is_member();
        let is_leaving = lanes
            .iter()
            .any(|lane| lane.lane == self.identity.lane && is_off(lane));

        Ok(self.state.view(|store| {
            let is_over = store.is_day_over()?;

            let mut closed = BTreeSet::new();
            for lane in lanes {
                let is_resting = if is_over {
                    !is_leaving
                } else {
                    store.is_resting(lane.lane)?
                };
                if is_off(lane) || is_resting {
                    closed.insert(lane.node);
                }
            }
            Ok(closed)
        })?)
    }

    /// Reads the store's lanes and tells consensus right away which of them have closed.
    pub(crate) fn publish_closed_lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        let read = |index, tables: &dyn ledger::Tables| (index, StoreView::new(tables).lanes());
        let (index, lanes) = self.state.read_with_index(read)?;
        let lanes = lanes?;
        self.consensus
            .set_closed_lanes(index, self.closed_nodes(&lanes)?);
        Ok(lanes)
    }
}
