//! A store whose Raft group commits atomically, and whose only data is which gift cards have been used.
//!
//! A commit needs a majority of both sets of voters, and reaches every lane that follows the leader. Lanes are
//! identified by their positions, which are one less than their numbers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use consensus::{GroupView, PeerHealth, next_voters};
use itertools::Itertools;
use ledger::{Epoch, Lineage, Promises};
use replica::vote::{
    Action, CustodyStatus, Job, LONGEST_WAIT, Machine, Node, Observation, Outcome, Peer, Start,
    State, Store,
};
use wire::ClusterReport;

use super::jobs::{Request, Witness};

/// A set of lanes, with one bit each.
pub(super) type Lanes = u8;
/// A set of gift cards, with one bit each. Each card pays once.
pub type Cards = u64;

/// The most steps in a row that may have something to do.
const STEPS_MAX: usize = 20;

pub(super) fn has(set: Lanes, at: usize) -> bool {
    set >> at & 1 == 1
}

pub(super) fn each(set: Lanes) -> impl Iterator<Item = usize> {
    (0..Lanes::BITS as usize).filter(move |at| has(set, *at))
}

pub(super) fn numbers(set: Lanes) -> Vec<u32> {
    each(set).map(|at| at as u32 + 1).collect()
}

/// The part of the committed state that decides grants.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Books {
    pub spent: Cards,
    /// The cards that were granted. No journal records a grant.
    pub held: Cards,
    /// The lanes that a manager continued without.
    pub missing: Lanes,
    /// The lanes that a manager confirmed to be off. The manager answers for what they have spent.
    pub excused: Lanes,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Log {
    pub index: u64,
    /// The two sets are equal, except during a change of voters.
    pub voters: [Lanes; 2],
    pub books: Books,
    /// The lineage of the epoch, while any lane is `absent` from it.
    pub lineage: Lineage,
    pub absent: Lanes,
    /// Whether every lane must join a second time, once all have.
    pub needs_second_round: bool,
    pub closed: Lanes,
    pub is_day_over: bool,
    pub is_replaying: bool,
}

/// The last thing that a lane has journaled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Activity {
    Trading,
    DayOver,
    Closed,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Lane {
    pub log: Log,
    pub promises: Promises,
    /// The cards that are spent in the journals which this lane holds.
    pub journals: Cards,
    pub activity: Activity,
    pub is_disk_full: bool,
    pub process: Option<Process>,
}

/// Everything that a lane loses when it stops.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Process {
    pub machine: Machine,
    pub status: CustodyStatus,
    pub job: Option<Job>,
    pub newest: Epoch,
    pub lineage: Lineage,
    pub outranked: Epoch,
    pub may_elect: bool,
    pub is_leader: bool,
    pub is_frozen: bool,
    pub is_vote_wanted: bool,
    /// Whether the Raft node has stopped.
    pub is_stopped: bool,
    pub is_closing: bool,
    pub is_manager_waiting: bool,
    /// The cards that were granted to this lane without a risk, and are not spent yet.
    pub wallet: Cards,
    /// How long the lane has had something to propose, if it has.
    pub unanswered_for: Option<Duration>,
    /// Head office's last response, and the epoch, absent lanes and voters when a report was last answered.
    pub witness: Witness,
    pub reported: Option<(Epoch, Lanes, Lanes)>,
}

/// The lanes, the network and head office.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    pub(super) lanes: Vec<Lane>,
    pub(super) has_head_office: bool,
    pub(super) witness: Witness,
    /// The cards that are spent in head office's journals.
    pub(super) uploaded: Cards,
    /// The requests that got no response. Each may still arrive.
    pub(super) late: Vec<Request>,
    /// The lanes that are cut off from the others, but not from each other.
    pub(super) isolated: Lanes,
    /// The cards that have paid without a recorded risk.
    paid: Cards,
    /// The first broken guarantee.
    pub violation: Option<&'static str>,
}

impl Process {
    pub(super) fn learn(&mut self, epoch: Epoch, lineage: &Lineage) {
        if epoch > self.newest {
            self.newest = epoch;
            self.lineage.clone_from(lineage);
            self.is_frozen = false;
            self.is_leader = false;
            self.wallet = 0;
        }
    }

    fn propose(&mut self) {
        self.unanswered_for.get_or_insert_default();
    }
}

impl Lane {
    /// Hears of an epoch from a peer.
    fn meet(&mut self, at: usize, epoch: Epoch, lineage: &Lineage) {
        let Some(process) = self.process.as_mut().filter(|it| epoch > it.newest) else {
            return;
        };

        let end = self.log.index + u64::from(self.log.voters == [1 << at; 2]);
        let is_current = Epoch::of(end) == process.newest;
        if lineage.is_provisional() && is_current && process.lineage.outranks(end, lineage, epoch) {
            process.outranked = process.outranked.max(epoch);
        } else {
            process.learn(epoch, lineage);
        }
    }
}

/// What people do.
impl World {
    /// Creates a store whose lanes are all off, and whose first lane holds the vote.
    pub fn new(lanes: usize, has_head_office: bool) -> World {
        let lane = Lane {
            log: Log {
                index: 1,
                voters: [1; 2],
                ..Log::default()
            },
            promises: Promises::default(),
            journals: 0,
            activity: Activity::Trading,
            is_disk_full: false,
            process: None,
        };
        World {
            lanes: vec![lane; lanes],
            has_head_office,
            witness: Witness::default(),
            uploaded: 0,
            late: Vec::new(),
            isolated: 0,
            paid: 0,
            violation: None,
        }
    }

    /// Starts a lane. `start` is what the time since its last sale suggests.
    pub fn switch_on(&mut self, at: usize, start: Start) {
        let has_peers = self.lanes.len() > 1;
        let lane = &mut self.lanes[at];
        let was_closed = lane.activity != Activity::Trading || lane.log.is_day_over;
        let start = if was_closed {
            start.max(Start::Morning)
        } else {
            start
        };
        let newest = lane.promises.newest.max(Epoch::of(lane.log.index));
        let is_only_voter = has_peers && lane.log.voters == [1 << at; 2];

        lane.activity = Activity::Trading;
        lane.process = Some(Process {
            machine: Machine::new(start),
            status: CustodyStatus::default(),
            job: None,
            newest,
            lineage: lane.promises.lineage_in(newest, at as u32 + 1),
            outranked: Epoch::FIRST,
            may_elect: !is_only_voter && lane.promises.deposited.is_none(),
            is_leader: false,
            is_frozen: false,
            is_vote_wanted: false,
            is_stopped: false,
            is_closing: false,
            is_manager_waiting: false,
            wallet: 0,
            unanswered_for: Some(Duration::ZERO),
            witness: Witness::default(),
            reported: None,
        });
        self.advance(at, Duration::ZERO, None);
    }

    pub fn cut_power(&mut self, at: usize) {
        self.abandon_job(at);
        self.lanes[at].process = None;
    }

    pub fn shut_down(&mut self, at: usize) {
        self.journal(at, Activity::Closed);
        self.process(at).is_closing = true;
        self.process(at).wallet = 0;
        self.advance(at, Duration::ZERO, None);
    }

    pub fn end_day(&mut self, at: usize) {
        self.journal(at, Activity::DayOver);
    }

    fn journal(&mut self, at: usize, activity: Activity) {
        if !self.lanes[at].is_disk_full {
            self.lanes[at].activity = activity;
            self.process(at).propose();
        }
    }

    /// Cuts these lanes off from the others. An empty set heals the network.
    pub fn isolate(&mut self, lanes: u8) {
        self.isolated = lanes;
    }

    /// Has a manager continue without the lanes that this one is waiting for.
    pub fn continue_without(&mut self, at: usize) {
        self.process(at).is_manager_waiting = true;
        self.advance(at, Duration::ZERO, None);
    }

    /// Has a manager confirm that the lanes which are absent from the provisional epoch are off.
    pub fn end_doubt(&mut self, at: usize) {
        if let Some(leader) = self.committing_leader(at) {
            self.commit(leader, |log| {
                log.books.excused |= std::mem::take(&mut log.absent);
                log.needs_second_round = false;
            });
        }
    }

    /// Asks the store for a gift card. A grant at a recorded risk is spent at once.
    pub fn request_card(&mut self, at: usize, card: Cards) {
        self.journal(at, Activity::Trading);
        let Some(leader) = self.committing_leader(at) else {
            return;
        };

        let mut is_free = false;
        self.commit(leader, |log| {
            is_free = (log.books.spent | log.books.held) & card == 0;
            log.books.held |= card;
        });
        if !is_free {
            return;
        }

        if self.is_capped(at) || self.lanes[at].log.books.excused != 0 {
            self.lanes[at].journals |= card;
        } else {
            self.process(at).wallet |= card;
        }
    }

    /// Pays with the cards that the lane was granted.
    pub fn spend(&mut self, at: usize) {
        let cards = std::mem::take(&mut self.process(at).wallet);
        if cards == 0 || self.lanes[at].is_disk_full {
            return;
        }

        self.require(
            self.paid & cards == 0,
            "a card paid twice without a recorded risk",
        );
        self.paid |= cards;
        self.lanes[at].journals |= cards;
        self.process(at).propose();
    }

    pub(super) fn require(&mut self, holds: bool, violation: &'static str) {
        if !holds {
            self.violation.get_or_insert(violation);
        }
    }
}

/// What can be seen from outside.
impl World {
    pub fn state(&self, at: usize) -> Option<State> {
        Some(self.lanes[at].process.as_ref()?.machine.state())
    }

    pub fn status(&self, at: usize) -> Option<&CustodyStatus> {
        Some(&self.lanes[at].process.as_ref()?.status)
    }

    pub fn job(&self, at: usize) -> Option<&Job> {
        self.lanes[at].process.as_ref()?.job.as_ref()
    }

    pub fn epoch(&self, at: usize) -> Epoch {
        Epoch::of(self.lanes[at].log.index)
    }

    /// Whether the lane takes customers.
    pub fn is_open(&self, at: usize) -> bool {
        self.lanes[at]
            .process
            .as_ref()
            .is_some_and(|it| !it.is_closing)
    }

    /// Whether the lane can spend a card without a recorded risk.
    pub fn holds_card(&self, at: usize) -> bool {
        self.lanes[at]
            .process
            .as_ref()
            .is_some_and(|it| it.wallet != 0)
    }

    /// Whether the store would grant the lane a card right now.
    pub fn works(&self, at: usize) -> bool {
        self.committing_leader(at).is_some()
    }

    /// Whether a grant counts toward the lane's daily limit.
    pub fn is_capped(&self, at: usize) -> bool {
        let log = &self.lanes[at].log;
        log.absent | log.books.missing != 0 || self.status(at).is_some_and(|it| it.is_unsure)
    }

    pub fn is_vote_at_head_office(&self) -> bool {
        self.witness.record().unclaimed().is_some()
    }

    pub(super) fn all(&self) -> Lanes {
        Lanes::MAX >> (Lanes::BITS as usize - self.lanes.len())
    }

    pub(super) fn select(&self, test: impl Fn(&Lane) -> bool) -> Lanes {
        self.lanes
            .iter()
            .positions(test)
            .fold(0, |set, at| set | 1 << at)
    }

    /// Returns the running lanes that a lane can reach, including itself.
    pub(super) fn reachable(&self, at: usize) -> Lanes {
        let side = if has(self.isolated, at) {
            self.isolated
        } else {
            !self.isolated
        };
        side & self.select(|lane| lane.process.is_some())
    }

    pub(super) fn process(&mut self, at: usize) -> &mut Process {
        self.lanes[at].process.as_mut().expect("the lane is on")
    }
}

/// Raft.
impl World {
    /// Returns the lanes that would accept a lane as their leader.
    fn followers(&self, leader: usize) -> Lanes {
        let index = self.lanes[leader].log.index;
        let follows = |lane: &Lane| {
            let is_current = |it: &Process| !it.is_stopped && it.newest == Epoch::of(index);
            lane.log.index <= index && lane.process.as_ref().is_some_and(is_current)
        };
        self.reachable(leader) & self.select(follows)
    }

    fn is_quorum(&self, leader: usize, lanes: Lanes) -> bool {
        let has_majority = |set: Lanes| 2 * (set & lanes).count_ones() > set.count_ones();
        has(lanes, leader) && self.lanes[leader].log.voters.into_iter().all(has_majority)
    }

    /// Returns the leader whose heartbeats a lane gets, if that leader hears from a quorum.
    pub(super) fn leader_of(&self, at: usize) -> Option<usize> {
        let leaders = self.select(|lane| lane.process.as_ref().is_some_and(|it| it.is_leader));
        each(leaders).find(|leader| {
            let followers = self.followers(*leader);
            has(followers, at) && self.is_quorum(*leader, followers)
        })
    }

    fn writers(&self, leader: usize) -> Lanes {
        self.followers(leader) & self.select(|lane| !lane.is_disk_full)
    }

    pub(super) fn committing_leader(&self, at: usize) -> Option<usize> {
        self.leader_of(at).filter(|leader| {
            let writers = self.writers(*leader);
            let is_frozen = self.lanes[*leader]
                .process
                .as_ref()
                .is_some_and(|it| it.is_frozen);
            !is_frozen && has(writers, at) && self.is_quorum(*leader, writers)
        })
    }

    /// Applies the followers' journals and then `change`, and replicates the result.
    pub(super) fn commit(&mut self, leader: usize, change: impl FnOnce(&mut Log)) {
        let writers = self.writers(leader);
        let mut log = self.lanes[leader].log.clone();
        let mut has_entries = std::mem::take(&mut log.is_replaying);

        for at in each(writers) {
            let lane = &mut self.lanes[at];
            let process = lane.process.as_mut().expect("a follower is on");
            log.books.spent |= lane.journals;
            if process.unanswered_for.take().is_some() {
                has_entries = true;
                log.closed =
                    log.closed & !(1 << at) | u8::from(lane.activity == Activity::Closed) << at;
                if lane.activity != Activity::Closed {
                    log.is_day_over = lane.activity == Activity::DayOver;
                }
            }
            if !process.status.is_founding {
                log.absent &= !(1 << at);
                log.books.missing &= !(1 << at);
                log.books.excused &= !(1 << at);
            }
        }

        change(&mut log);
        if log.absent == 0 && std::mem::take(&mut log.needs_second_round) {
            log.absent = self.all();
            log.lineage = Lineage::without_claim(Epoch::of(log.index));
        } else if log.absent == 0 {
            log.lineage = Lineage::default();
        }
        log.index += u64::from(has_entries || log != self.lanes[leader].log);

        for at in each(writers) {
            self.lanes[at].log.clone_from(&log);
            self.lanes[at].journals |= log.books.spent;
            self.process(at).is_leader &= at == leader;
        }
    }

    /// Lets a lane hear of the epochs of the lanes that it reaches.
    pub fn exchange_hellos(&mut self, at: usize) {
        for peer in each(self.reachable(at)) {
            let newest = self.process(peer).newest;
            if newest > self.process(at).newest {
                let lineage = self.process(peer).lineage.clone();
                self.lanes[at].meet(at, newest, &lineage);
            }
        }
    }

    /// Lets a lane's Raft node win an election, or commit whatever its followers have proposed.
    pub fn run_raft(&mut self, at: usize) {
        let Some(leader) = self.leader_of(at) else {
            let [old, new] = self.lanes[at].log.voters;
            let has_leader = each(self.followers(at)).any(|peer| self.leader_of(peer).is_some());
            let may_stand = self.process(at).may_elect && has(old | new, at) && !has_leader;
            if may_stand && self.is_quorum(at, self.writers(at)) {
                self.process(at).is_leader = true;
                self.commit(at, |log| log.index += 1);
            }
            return;
        };

        if self.process(leader).is_frozen {
            let is_wanted = self.process(at).unanswered_for.is_some();
            self.process(leader).is_vote_wanted |= is_wanted;
        } else if self.committing_leader(at) == Some(at) {
            self.commit(at, |_| ());
        } else if leader == at && self.lanes[at].is_disk_full {
            // A leader that cannot write hands over to another voter, if there is one.
            let has_heir = self.lanes[at].log.voters[1] & self.writers(at) != 0;
            self.process(at).is_leader = !has_heir;
        }
    }

    /// Lets a leader take the next step toward the voters that it should have.
    pub fn run_autopilot(&mut self, at: usize) {
        if self.committing_leader(at) != Some(at) {
            return;
        }

        let log = &self.lanes[at].log;
        let [old, new] = log.voters;
        let is_leaving = has(log.closed, at);
        let closed = if log.is_day_over && !is_leaving {
            self.all()
        } else {
            log.closed
        };
        let writers = self.writers(at);

        let nodes = |set| BTreeSet::from_iter(each(set).map(|at| at as u64));
        let health = |node: usize| {
            let is_up = has(writers, node);
            let health = PeerHealth {
                silent_for: if is_up { Duration::ZERO } else { Duration::MAX },
                caught_up_for: is_up.then_some(Duration::MAX),
                is_responsive: is_up,
                has_whole_log: is_up,
            };
            (node as u64, health)
        };
        let view = GroupView {
            me: at as u64,
            voters: [old, new].into_iter().dedup().map(nodes).collect(),
            learners: nodes(self.all() & !(old | new)),
            is_committed: true,
            closed: nodes(closed),
            health: each(self.all()).map(health).collect(),
        };
        let Some(next) = next_voters(&view, Duration::MAX, Duration::MAX) else {
            return;
        };

        let next = next.into_iter().fold(0, |set, node| set | 1 << node);
        let voters = [if old == new { old } else { next }, next];
        self.commit(at, |log| log.voters = voters);
        self.process(at).is_leader = has(voters[0] | voters[1], at);
    }
}

/// The task that runs the state machine.
impl World {
    /// Takes steps until there is nothing to do.
    pub fn advance(&mut self, at: usize, mut elapsed: Duration, mut outcome: Option<Outcome>) {
        if let Some(waited) = &mut self.process(at).unanswered_for {
            *waited = LONGEST_WAIT.min(*waited + elapsed);
        }

        for _ in 0..STEPS_MAX {
            self.record_epoch(at);
            let seen = self.observe(at, std::mem::take(&mut elapsed), outcome.take());
            let process = self.process(at);
            let actions = process.machine.step(&seen);

            if process.machine.state() == State::Closed {
                self.lanes[at].process = None;
                return;
            }
            if actions.is_empty() && seen.outcome.is_none() {
                process.status = process.machine.status(&seen);
                return;
            }
            for action in actions {
                self.perform(at, action);
            }
        }
        self.require(false, "a lane never runs out of things to do");
    }

    fn record_epoch(&mut self, at: usize) {
        let lane = &mut self.lanes[at];
        let process = lane.process.as_mut().expect("the lane is on");
        if Epoch::of(lane.log.index) == process.newest {
            process.lineage.clone_from(&lane.log.lineage);
        }
        if !lane.is_disk_full {
            lane.promises.learn(process.newest);
            lane.promises.lineage.clone_from(&process.lineage);
        }
    }

    fn perform(&mut self, at: usize, action: Action) {
        match action {
            Action::Run(job) => {
                self.abandon_job(at);
                self.start_job(at, job);
            }
            Action::Cancel => self.abandon_job(at),
            Action::Learn(epoch) => self.process(at).learn(epoch, &Lineage::default()),
            Action::TakeVoteBack if self.lanes[at].is_disk_full => {}
            Action::TakeVoteBack => {
                self.lanes[at].promises.deposited = None;
                self.process(at).is_frozen = false;
            }
            Action::Thaw => self.process(at).is_frozen = false,
            Action::AllowElections => self.process(at).may_elect = true,
            Action::Answer(_) => self.process(at).is_manager_waiting = false,
        }
    }

    /// Returns what a report tells head office.
    pub(super) fn group(&self, at: usize) -> (Epoch, Lanes, Lanes) {
        let log = &self.lanes[at].log;
        (Epoch::of(log.index), log.absent, log.voters[1])
    }

    fn observe(&self, at: usize, elapsed: Duration, outcome: Option<Outcome>) -> Observation {
        let lane = &self.lanes[at];
        let Lane { log, promises, .. } = lane;
        let process = lane.process.as_ref().expect("the lane is on");
        let reachable = self.reachable(at);
        let leader = self.leader_of(at);
        let [old, new] = log.voters;

        let misses_peer = reachable != self.all();
        let has_news = misses_peer && process.witness.index != self.witness.index;
        let others = each(self.all()).filter(|peer| *peer != at);

        Observation {
            elapsed,
            outcome,
            me: at as u32 + 1,
            has_started: true,
            has_left: false,
            is_closing: process.is_closing,
            is_manager_waiting: process.is_manager_waiting,
            has_diverged: false,
            is_accepted: reachable != 1 << at,
            unanswered_for: process.unanswered_for.unwrap_or_default(),
            deposited: promises.deposited,
            node: Node {
                applied: log.index,
                last_log: log.index,
                newest: process.newest,
                lineage: process.lineage.clone(),
                outranked: Some(process.outranked).filter(|epoch| *epoch > process.newest),
                group_size: self.lanes.len(),
                voters: numbers(old | new),
                changing: if old == new {
                    Vec::new()
                } else {
                    vec![numbers(old), numbers(new)]
                },
                leader: leader.map(|leader| leader as u32 + 1),
                is_leader: process.is_leader,
                is_voter: has(old | new, at),
                is_only_voter: old | new == 1 << at,
                has_quorum: leader.is_some(),
                is_frozen: process.is_frozen,
                is_vote_wanted: process.is_vote_wanted,
                defers_elections: !process.may_elect,
                has_failed: process.is_stopped,
                is_disk_full: lane.is_disk_full,
            },
            store: Store {
                lineage: log.lineage.clone(),
                is_member: true,
                is_day_over: log.is_day_over,
                is_at_rest: log.is_day_over && process.unanswered_for.is_none(),
                is_replaying: log.is_replaying,
                is_complete: !misses_peer,
            },
            peers: others
                .map(|peer| self.observe_peer(at, peer, has(reachable, peer)))
                .collect(),
            has_head_office: self.has_head_office,
            is_report_due: process.reported != Some(self.group(at)) || has_news,
            witness: Arc::new(process.witness.record()),
        }
    }

    fn observe_peer(&self, at: usize, peer: usize, is_present: bool) -> Peer {
        let Lane { log, process, .. } = &self.lanes[peer];
        let answering = if is_present { process.as_ref() } else { None };
        let report = answering.map(|process| ClusterReport {
            epoch: process.newest,
            voters: self
                .leader_of(peer)
                .is_none()
                .then(|| numbers(log.voters[0] | log.voters[1])),
            lineage: process.lineage.clone(),
            candidacy: process.status.candidacy.clone(),
            was_away: process.status.was_away,
            ..ClusterReport::default()
        });

        Peer {
            number: peer as u32 + 1,
            is_member: true,
            is_present,
            has_closed: has(self.lanes[at].log.closed, peer),
            goes_first: peer > at,
            report: report.map(|report| (log.index, report)),
        }
    }
}
