//! What a lane knows when it takes a step, and the questions that can be answered from that alone.

use std::sync::Arc;
use std::time::Duration;

use ledger::{Epoch, Lineage, WitnessRecord, short_lane_number};
use wire::ClusterReport;

/// The result of a [`super::Job`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    Done,
    Failed,
    /// The vote was not released, because no other lane can take it.
    OnlyVoter,
}

/// The input of [`super::Machine::step`]. Lanes are identified by their numbers.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    /// The time since the previous step.
    pub elapsed: Duration,
    /// The result of the running job, if it has just ended.
    pub outcome: Option<Outcome>,
    pub me: u32,
    /// Whether this process has journaled its start. It talks to nobody before then.
    pub has_started: bool,
    /// Whether this lane has left the store, or doubts its identity.
    pub has_left: bool,
    /// Whether this lane is shutting down.
    pub is_closing: bool,
    /// Whether a manager has asked to continue, and waits for [`super::Action::Answer`].
    pub is_manager_waiting: bool,
    /// Whether it is this lane's turn to replace states that differ at the same log index.
    pub has_diverged: bool,
    /// Whether a peer has accepted this process, and none has refused it.
    pub is_accepted: bool,
    /// How long this lane's proposals have gone without a commit. It is zero if the last one was committed.
    pub unanswered_for: Duration,
    /// See [`ledger::Promises::deposited`].
    pub deposited: Option<u64>,
    pub node: Node,
    pub store: Store,
    /// The other lanes, including those that have left.
    pub peers: Vec<Peer>,
    pub has_head_office: bool,
    /// Whether head office has yet to hear of a change, or may have news for this lane.
    pub is_report_due: bool,
    /// Head office's last response.
    pub witness: Arc<WitnessRecord>,
}

/// The state of this lane's Raft node.
#[derive(Clone, Debug, Default)]
pub struct Node {
    pub applied: u64,
    pub last_log: u64,
    /// The newest epoch that the node knows of, and its lineage.
    pub newest: Epoch,
    pub lineage: Lineage,
    /// A newer epoch that the node refuses to join, because it lacks part of this one's history.
    pub outranked: Option<Epoch>,
    /// The number of voters and learners. It is 0 until the node has been added to the group.
    pub group_size: usize,
    pub voters: Vec<u32>,
    /// The sets that each need a majority, if a change of voters is in progress.
    pub changing: Vec<Vec<u32>>,
    pub leader: Option<u32>,
    pub is_leader: bool,
    pub is_voter: bool,
    pub is_only_voter: bool,
    pub has_quorum: bool,
    /// Whether the node is the only voter and refuses proposals.
    pub is_frozen: bool,
    /// Whether it has refused one since it was frozen.
    pub is_vote_wanted: bool,
    pub defers_elections: bool,
    pub has_failed: bool,
    pub is_disk_full: bool,
}

/// What the committed state says.
#[derive(Clone, Debug, Default)]
pub struct Store {
    pub lineage: Lineage,
    /// Whether this lane is a member.
    pub is_member: bool,
    pub is_day_over: bool,
    /// Whether the day is also over according to the entries that are not committed yet.
    pub is_at_rest: bool,
    pub is_replaying: bool,
    /// Whether every machine that could be part of a quorum is present. This is only known without a quorum.
    pub is_complete: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Peer {
    /// This is 0 for a lane that has introduced itself, but is not in the state.
    pub number: u32,
    pub is_member: bool,
    /// Whether the lane is a member and can be reached, directly or through another lane.
    pub is_present: bool,
    /// Whether its journal ends with a clean shutdown, and the store has applied all of it.
    pub has_closed: bool,
    /// Whether it wins a tie with this lane.
    pub goes_first: bool,
    /// Its applied index and its report, if it answered the last hello and has a state.
    pub report: Option<(u64, ClusterReport)>,
}

impl Observation {
    pub(super) fn reports(&self) -> impl Iterator<Item = &ClusterReport> {
        let answers = self.peers.iter().filter_map(|peer| peer.report.as_ref());
        answers.map(|(_, report)| report)
    }

    pub(super) fn members(&self) -> impl Iterator<Item = &Peer> {
        self.peers.iter().filter(|peer| peer.is_member)
    }

    pub(super) fn are_all_present(&self) -> bool {
        self.members().all(|peer| peer.is_present)
    }

    pub(super) fn is_present(&self, number: u32) -> bool {
        let is_it = |peer: &Peer| peer.number == number && peer.is_present;
        number == self.me || self.peers.iter().any(is_it)
    }

    /// Whether this lane is a member whose Raft node runs.
    pub(super) fn can_take_part(&self) -> bool {
        self.store.is_member && !self.node.has_failed
    }

    /// Whether a peer is part of a quorum in the newest epoch.
    pub(super) fn has_working_peer(&self) -> bool {
        self.reports()
            .any(|report| report.voters.is_none() && report.epoch == self.node.newest)
    }

    /// Returns the epoch that this lane would start.
    pub(super) fn next_epoch(&self) -> Epoch {
        let latest = self.node.outranked.unwrap_or(self.node.newest);
        latest.next(self.me)
    }

    /// Returns the lineage of a provisional epoch that starts from this lane's state. The only voter is one step
    /// ahead of its learners, because only it knows that nothing followed.
    pub(super) fn candidacy(&self) -> Lineage {
        let end = self.node.applied + u64::from(self.node.is_only_voter);
        self.store.lineage.forked_at(end)
    }

    pub(super) fn is_provisional(&self) -> bool {
        self.store.lineage.is_provisional() || self.node.lineage.is_provisional()
    }

    /// Whether this lane's state belongs to the newest epoch.
    pub(super) fn is_current(&self) -> bool {
        Epoch::of(self.node.applied) >= self.node.newest
    }

    /// Whether this lane is the only voter and can elect itself, or will be able to in a moment.
    pub(super) fn can_lead_alone(&self) -> bool {
        self.node.is_only_voter
            && !self.node.has_failed
            && !self.is_log_rolled_back()
            && self.is_current()
            && self.deposited.is_none()
    }

    /// Whether this lane has started as the only voter, but others are ahead. Nothing is committed without that
    /// voter, so its disk must be an older copy.
    pub(super) fn is_log_rolled_back(&self) -> bool {
        let last = self.node.last_log.max(self.node.applied);
        let is_ahead = |index: u64| index > last && Epoch::of(index) == Epoch::of(last);

        // A lane takes its vote back by reporting the next index before it has written that entry.
        let unwritten = u64::from(self.witness.closing.is_none());
        let mut applied = self.peers.iter().filter_map(|peer| peer.report.as_ref());
        self.node.defers_elections
            && self.node.is_only_voter
            && (applied.any(|(index, _)| is_ahead(*index))
                || (Epoch::of(self.witness.index) == Epoch::of(last)
                    && is_ahead(self.witness.index.saturating_sub(unwritten))))
    }

    /// Counts the peers whose states are newer than this lane's.
    pub(super) fn count_newer_peers(&self) -> u32 {
        let is_newer = |peer: &&Peer| {
            let report = peer.report.as_ref();
            report.is_some_and(|(applied, _)| {
                (*applied, peer.goes_first) > (self.node.applied, false)
            })
        };
        self.peers.iter().filter(is_newer).count() as u32
    }

    /// Returns the voters, according to whoever knows most.
    pub(super) fn latest_voters(&self) -> Vec<u32> {
        let newest = self.node.newest;
        let founder = [newest.founder()];

        let reported = self.peers.iter().filter_map(|peer| {
            let (applied, report) = peer.report.as_ref()?;
            Some((*applied, report.voters.as_deref()?))
        });
        let known = reported.chain([
            (newest.base(), &founder[..]),
            (self.witness.index, &self.witness.voters[..]),
            (self.node.applied, &self.node.voters[..]),
        ]);
        let current = known.filter(|(index, _)| Epoch::of(*index) == newest);
        let (_, voters) = current.max_by_key(|(index, _)| *index).unwrap_or_default();

        // The founder of an epoch may be known only by its short number.
        let full_number = |voter: &u32| {
            let mut numbers = self.peers.iter().map(|peer| peer.number).chain([self.me]);
            let found =
                numbers.find(|number| [*number, short_lane_number(*number)].contains(voter));
            found.unwrap_or(*voter)
        };
        voters.iter().map(full_number).collect()
    }

    /// Whether enough voters are present to elect a leader. A voter that has gone on to another epoch does not count.
    pub(super) fn reaches_majority(&self) -> bool {
        let has_moved_on = |number: u32| {
            let mut peers = self.peers.iter().filter(|peer| peer.number == number);
            peers.any(|peer| matches!(&peer.report, Some((_, it)) if it.epoch > self.node.newest))
        };
        let has_majority = |voters: &Vec<u32>| {
            let can_vote = |voter: &&u32| self.is_present(**voter) && !has_moved_on(**voter);
            2 * voters.iter().filter(can_vote).count() > voters.len()
        };

        let voters = self.latest_voters();
        if !self.is_current() {
            // A lane that lost power between claiming an epoch and starting it has no log for that epoch.
            return voters != [self.me] && has_majority(&voters);
        }

        // If the lanes were switched off during a change of voters, the old majority alone can elect nobody.
        has_majority(&voters) && self.node.changing.iter().all(has_majority)
    }
}
