//! A model of how the store's vote moves between three lanes and head office, checked with stateright.
//!
//! The store has one balance of one unit. The model checks that the unit is granted only once, not counting
//! grants at a capped risk, and that any one lane can work again after clean shutdowns.
//!
//! Head office's rules, the lanes' promises, epochs and the choice of voters are the production code. The order
//! of the steps is not: it is copied by hand from `opening.rs`, `close.rs`, `custodian.rs` and `replay.rs` in
//! `replica/src/epochs`, so a change there is not checked until it is repeated here. Raft is reduced to an atomic
//! commit, which needs a majority of both voter sets and reaches every connected lane. Timeouts are not modeled: a
//! step can happen at any time, or never. A lane that never asks head office has no WAN.

use std::collections::BTreeSet;
use std::time::Duration;

use consensus::{GroupView, PeerHealth, next_voters};
use itertools::Itertools;
use ledger::{ClosingRecord, Epoch, Promises, WitnessRecord, WitnessRequest};
use stateright::{Checker, HasDiscoveries, Model, Property};

use self::Start::{Day, Evening, LastLane, Morning, Night, NightAfterSale};

const LANES: [usize; 3] = [0, 1, 2];
const ALL: LaneSet = 0b111;
const SAFETY: &str = "the balance is granted once, except at a capped risk";
const LIVENESS: &str = "after clean shutdowns, any one lane works without a manager";

/// A set of lanes, with one bit per lane.
type LaneSet = u8;

fn has(set: LaneSet, lane: usize) -> bool {
    set >> lane & 1 == 1
}

fn members(set: LaneSet) -> impl Iterator<Item = usize> {
    LANES.into_iter().filter(move |lane| has(set, *lane))
}

/// The part of the committed state that decides grants.
#[derive(Clone, Copy, Debug, Default, PartialEq, Hash)]
struct Books {
    is_spent: bool,
    /// The lane that holds the unit as a share.
    holder: LaneSet,
    /// The lanes that a manager continued without. Until they are back, every grant is at a capped risk.
    missing: LaneSet,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
struct Log {
    index: u64,
    /// The two sets are equal, except during a change of voters.
    voters: [LaneSet; 2],
    books: Books,
    /// The books that the replay in progress leads to.
    replay: Option<Books>,
}

/// A closing record, together with the journals that it names.
#[derive(Clone, Copy, Debug, PartialEq, Hash)]
struct Closing {
    index: u64,
    books: Books,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum Phase {
    Off,
    Open,
    /// The lane is waiting for its vote to be taken away.
    Closing,
    /// The lane closed as the only voter. Raft has stopped.
    Last,
    /// The lane has downloaded the journals of a closing record.
    Downloaded(Closing),
    /// Head office has granted the lane's claim, but the response has not arrived yet.
    Claimed(Closing),
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Lane {
    phase: Phase,
    log: Log,
    promises: Promises,
    /// Whether the unit is in the lane's wallet, which is lost when the lane stops.
    has_share: bool,
    /// Whether the lane's journal spends the unit.
    has_spent: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum Request {
    Report(u64),
    Deposit(Closing),
    Claim(u64, Epoch),
}

/// How many more times each kind of event may happen.
#[derive(Clone, Copy, Debug, PartialEq, Hash)]
struct Budget {
    openings: u8,
    /// Power cuts, partitions, and requests that get no response.
    faults: u8,
    managers: u8,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct State {
    lanes: [Lane; 3],
    /// The fields of head office's [`WitnessRecord`].
    witness: (u64, Option<Closing>),
    /// The requests that got no response. Each may arrive at any time, any number of times, or never.
    unanswered: Vec<Request>,
    /// The lane that is cut off from the other two.
    isolated: LaneSet,
    left: Budget,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Open,
    Close,
    PowerCut,
    Isolate,
    /// The lane learns the newest epoch of its peers.
    Hello,
    /// The lane commits as the leader. This also ends a replay.
    Commit,
    ChangeVoters,
    Grant(usize),
    Spend,
    /// The lane sends its next request to head office.
    Ask {
        is_answered: bool,
    },
    /// The only voter takes its vote into an epoch after those of its peers.
    Reunite,
    BeginEpoch,
    /// The lane continues without the other lanes, at opening or on a manager's decision.
    Continue,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    At(usize, Step),
    Arrive(usize),
    Heal,
}

/// A broken rule that the model must catch.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    VoteNotReclaimed,
    DepositRecordedAfterResponse,
    StaleDepositAccepted,
    VoteClaimedTwice,
    ReunionWithoutVote,
    NoJointConsensus,
    SharesNotRestored,
    JournalsNotReplayed,
    GrantsDuringReplay,
    ReplayLeftOutOfClosingRecord,
    RiskNotCapped,
    OnlyAbsentVotersAreMissing,
    SharesOutliveTheirEpoch,
    ClaimNotRechecked,
    ClosedLaneKeepsItsVote,
    VoteNotDeposited,
    StopsDuringClaim,
}

/// The moment at which a check starts. Later starts reach deep states with a smaller budget.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
enum Start {
    /// All three lanes are open and vote.
    Day,
    /// Lane 2 has closed, and lane 0 is the only voter.
    Evening,
    /// Lane 1 has closed too, and lane 0 is about to deposit the vote.
    LastLane,
    Night,
    /// All lanes have opened again, but have done nothing yet.
    Morning,
    /// Like `Night`, but lane 0 spent the balance after the others had closed.
    NightAfterSale,
}

impl Start {
    fn steps(self) -> Vec<(usize, Step)> {
        use Step::{Ask, ChangeVoters, Close, Grant, Open, Spend};

        let mut steps = Vec::new();
        if self >= Evening {
            steps.extend([(2, Close), (0, ChangeVoters), (0, ChangeVoters), (2, Close)]);
        }
        if self >= LastLane {
            steps.push((1, Close));
            if self == NightAfterSale {
                steps.extend([(0, Grant(0)), (0, Spend)]);
            }
            steps.push((0, Close));
        }
        if self >= Night {
            steps.push((0, Ask { is_answered: true }));
        }
        if self == Morning {
            steps.extend(LANES.map(|at| (at, Open)));
        }
        steps
    }
}

#[derive(Clone, Copy, Debug)]
struct Store {
    start: Start,
    budget: Budget,
    bug: Option<Bug>,
}

fn epoch_after(closing: Closing, lane: usize) -> Epoch {
    Epoch::of(closing.index).next(lane as u32 + 1)
}

impl Lane {
    fn is_running(&self) -> bool {
        !matches!(self.phase, Phase::Off | Phase::Last)
    }
}

impl State {
    /// Returns the running lanes that `lane` can reach, including itself.
    fn reachable(&self, lane: usize) -> LaneSet {
        let side = if has(self.isolated, lane) {
            self.isolated
        } else {
            !self.isolated
        };
        let [a, b, c] = &self.lanes;
        side & (a.is_running() as u8 | (b.is_running() as u8) << 1 | (c.is_running() as u8) << 2)
    }

    /// Returns the lanes that would accept `lane` as their leader.
    fn followers(&self, lane: usize) -> LaneSet {
        let mut set = self.reachable(lane);
        let index = self.lanes[lane].log.index;
        for peer in LANES {
            let Lane { log, promises, .. } = &self.lanes[peer];
            if log.index > index || promises.newest.base() > index {
                set &= !(1 << peer);
            }
        }
        set
    }

    fn witness_record(&self) -> WitnessRecord {
        WitnessRecord {
            index: self.witness.0,
            voters: Vec::new(),
            closing: self.witness.1.map(closing_record),
        }
    }

    fn is_all_off(&self) -> bool {
        self.lanes.iter().all(|lane| lane.phase == Phase::Off)
    }

    fn switch_off(&mut self, lane: usize) {
        self.lanes[lane].phase = Phase::Off;
        self.lanes[lane].has_share = false;
    }
}

fn closing_record(closing: Closing) -> ClosingRecord {
    ClosingRecord {
        index: closing.index,
        ..ClosingRecord::default()
    }
}

fn take_one(count: &mut u8) -> Option<()> {
    *count = count.checked_sub(1)?;
    Some(())
}

/// The rules of Raft and of the voter set.
impl Store {
    fn is(&self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }

    fn leads(&self, state: &State, lane: usize) -> bool {
        let Lane { log, promises, .. } = &state.lanes[lane];
        let holds_vote = promises.deposited.is_none() || self.is(Bug::VoteNotReclaimed);
        if !holds_vote || !has(log.voters[0] | log.voters[1], lane) {
            return false;
        }
        let followers = state.followers(lane);
        let has_majority = |set: LaneSet| 2 * (set & followers).count_ones() > set.count_ones();
        has(followers, lane) && has_majority(log.voters[0]) && has_majority(log.voters[1])
    }

    fn leader_of(&self, state: &State, lane: usize) -> Option<usize> {
        LANES
            .into_iter()
            .find(|&leader| self.leads(state, leader) && has(state.followers(leader), lane))
    }

    fn learn(&self, lane: &mut Lane, epoch: Epoch) {
        if epoch > lane.promises.newest && !self.is(Bug::SharesOutliveTheirEpoch) {
            lane.has_share = false;
        }
        lane.promises.learn(epoch);
    }

    /// Applies the followers' journals and then `change`, and replicates the result.
    fn commit(&self, state: &mut State, leader: usize, change: impl FnOnce(&mut Log)) {
        let followers = state.followers(leader);
        let before = state.lanes[leader].log;
        let mut log = before;
        for at in members(followers) {
            let lane = &mut state.lanes[at];
            self.learn(lane, Epoch::of(log.index));
            if log.replay.is_none() {
                log.books.is_spent |= lane.has_spent;
                log.books.missing &= !(1 << at);
                log.books.holder &= !(u8::from(!lane.has_share) << at);
            }
        }
        change(&mut log);
        log.index += u64::from(log != before && log.index == before.index);
        for at in members(followers) {
            state.lanes[at].log = log;
        }
    }

    fn change_voters(&self, state: &mut State, leader: usize) -> Option<()> {
        let [old, new] = state.lanes[leader].log.voters;
        let followers = state.followers(leader);
        let nodes = |set| BTreeSet::from_iter((0..3).filter(|node| has(set, *node as usize)));
        let closing = state
            .lanes
            .iter()
            .positions(|lane| lane.phase == Phase::Closing);
        let health = |node| {
            let is_up = has(followers, node as usize);
            PeerHealth {
                silent_for: if is_up { Duration::ZERO } else { Duration::MAX },
                caught_up_for: is_up.then_some(Duration::MAX),
                is_responsive: is_up,
                has_whole_log: is_up,
            }
        };
        let view = GroupView {
            me: leader as u64,
            voters: [old, new].into_iter().dedup().map(nodes).collect(),
            learners: nodes(ALL & !(old | new)),
            is_committed: true,
            closed: closing.map(|at| at as u64).collect(),
            health: (0..3).map(|node| (node, health(node))).collect(),
        };
        let next = next_voters(&view, Duration::MAX, Duration::MAX)?;
        let next = next.into_iter().fold(0, |set, node| set | 1 << node);
        let voters = [if old == new { old } else { next }, next];
        self.commit(state, leader, |log| log.voters = voters);
        Some(())
    }

    fn close(&self, state: &mut State, at: usize) {
        state.lanes[at].has_share = false;
        let Some(leader) = self.leader_of(state, at) else {
            return state.switch_off(at);
        };
        let [old, new] = state.lanes[leader].log.voters;
        let is_voter = has(old | new, at);
        // The only voter first waits for a successor, if another lane is open.
        let has_waited = state.lanes[at].phase == Phase::Closing || state.followers(at) == 1 << at;
        let is_last = old | new == 1 << at && has_waited;
        self.commit(state, leader, |log| log.index += u64::from(is_last));
        state.lanes[at].phase = if is_last {
            Phase::Last
        } else if is_voter && !self.is(Bug::ClosedLaneKeepsItsVote) {
            Phase::Closing
        } else {
            Phase::Off
        };
    }

    /// Grants the unit. A grant at a capped risk is left out, because it cannot violate a property.
    fn grant(&self, state: &mut State, leader: usize, to: usize) -> Option<()> {
        let is_replaying = state.lanes[leader].log.replay.is_some();
        let mut is_granted = false;
        self.commit(state, leader, |Log { books, replay, .. }| {
            is_granted = (!books.is_spent && books.holder == 0)
                && (books.missing == 0 || self.is(Bug::RiskNotCapped))
                && (!is_replaying || self.is(Bug::GrantsDuringReplay));
            books.holder = 1 << to;
            replay.iter_mut().for_each(|books| books.holder |= 1 << to);
        });
        state.lanes[to].has_share = true;
        is_granted.then_some(())
    }
}

/// The rules of the witness and of new epochs.
impl Store {
    fn deliver(&self, state: &mut State, request: Request) -> WitnessRecord {
        let mut record = state.witness_record();
        let mut kept = state.witness.1;
        match request {
            Request::Report(index) => record.apply(WitnessRequest::Report {
                index,
                voters: Vec::new(),
            }),
            Request::Deposit(closing) => {
                if self.is(Bug::StaleDepositAccepted) {
                    record.index = 0;
                }
                record.apply(WitnessRequest::Deposit {
                    record: closing_record(closing),
                    voter: 1,
                });
                if record.index == closing.index {
                    kept = Some(closing);
                }
            }
            Request::Claim(index, epoch) => {
                if self.is(Bug::VoteClaimedTwice) && kept.is_some_and(|kept| kept.index == index) {
                    record.index = index;
                }
                record.apply(WitnessRequest::Claim { index, epoch });
            }
        }
        if record.closing.is_none() {
            kept = None;
        }
        state.witness = (record.index, kept);
        record
    }

    /// Makes the promise that the lane's next request needs, and returns that request.
    fn next_request(&self, lane: &mut Lane, at: usize, is_answered: bool) -> Option<Request> {
        let Lane { log, promises, .. } = lane;
        match lane.phase {
            Phase::Open => Some(Request::Report(
                log.index + u64::from(promises.deposited.is_some()),
            )),
            Phase::Last => {
                let index = log.index;
                let books = match log.replay {
                    Some(books) if !self.is(Bug::ReplayLeftOutOfClosingRecord) => books,
                    _ => log.books,
                };
                if is_answered || !self.is(Bug::DepositRecordedAfterResponse) {
                    promises.deposited = Some(index);
                    promises.learn(promises.newest);
                }
                lane.phase = Phase::Off;
                let is_sent = !self.is(Bug::VoteNotDeposited);
                Some(if is_sent {
                    Request::Deposit(Closing { index, books })
                } else {
                    Request::Report(0)
                })
            }
            Phase::Downloaded(closing) => {
                lane.phase = Phase::Open;
                let may_claim = log.index <= closing.index;
                may_claim.then(|| Request::Claim(closing.index, epoch_after(closing, at)))
            }
            Phase::Off | Phase::Closing | Phase::Claimed(_) => None,
        }
    }

    fn ask(&self, state: &mut State, at: usize, is_answered: bool) -> Option<()> {
        let phase = state.lanes[at].phase;
        let request = self.next_request(&mut state.lanes[at], at, is_answered)?;
        if !is_answered {
            // The witness's index never decreases, so this report could never have an effect.
            let is_void = matches!(request, Request::Report(index) if index <= state.witness.0);
            state.unanswered.push(request);
            take_one(&mut state.left.faults)?;
            return (!is_void).then_some(());
        }
        // Without a deposit at head office or on its way, a progress report within an epoch has no consequence.
        // Leaving it out keeps the model small.
        let is_routine = matches!(request, Request::Report(index) if Epoch::of(index) == Epoch::of(state.witness.0))
            && state
                .lanes
                .iter()
                .all(|lane| lane.promises.deposited.is_none())
            && (state.witness.1.is_none() && state.unanswered.is_empty());
        let record = self.deliver(
            state,
            if is_routine {
                Request::Report(0)
            } else {
                request
            },
        );
        let closing = state.witness.1;
        let lane = &mut state.lanes[at];
        match (phase, request) {
            (Phase::Downloaded(closing), Request::Claim(_, epoch))
                if record.claimed_for(epoch).is_some() =>
            {
                lane.phase = Phase::Claimed(closing);
                return Some(());
            }
            (_, Request::Report(index))
                if lane.promises.deposited.is_some() && record.returns_vote(index) =>
            {
                lane.promises.deposited = None;
            }
            (Phase::Open, _) if lane.promises.deposited.is_none() => {
                let offer = closing.filter(|closing| {
                    let is_own = record.claimed_for(epoch_after(*closing, at)).is_some();
                    (record.unclaimed().is_some() || is_own) && lane.log.index <= closing.index
                });
                lane.phase = offer.map_or(Phase::Open, Phase::Downloaded);
            }
            _ => {}
        }
        self.learn(lane, Epoch::of(record.index));
        Some(())
    }

    fn reunite(&self, state: &mut State, at: usize) -> Option<()> {
        let newest = state.lanes.iter().map(|lane| lane.promises.newest).max()?;
        let is_provisional =
            |lane: &Lane| Epoch::of(lane.log.index) == newest && lane.log.books.missing != 0;
        let log = state.lanes[at].log;
        let holds_vote = log.voters == [1 << at; 2] && self.leads(state, at);
        let may_reunite = (holds_vote || self.is(Bug::ReunionWithoutVote))
            && log.replay.is_none()
            && log.books.missing == 0;
        if !may_reunite || newest.base() <= log.index || !state.lanes.iter().any(is_provisional) {
            return None;
        }

        self.begin_epoch(&mut state.lanes[at], at, newest.next(at as u32 + 1), None);
        Some(())
    }

    fn begin_epoch(&self, lane: &mut Lane, at: usize, epoch: Epoch, replay: Option<Books>) {
        self.learn(lane, epoch);
        if lane.promises.newest == epoch {
            lane.log.index = epoch.base();
            lane.log.voters = [1 << at; 2];
            lane.log.replay = replay;
        }
    }

    fn begin_claimed_epoch(&self, lane: &mut Lane, at: usize, closing: Closing) {
        let epoch = epoch_after(closing, at);
        let mut books = closing.books;
        if self.is(Bug::SharesNotRestored) {
            books.holder = 0;
        }
        if self.is(Bug::JournalsNotReplayed) {
            books.is_spent = lane.log.books.is_spent;
        }
        lane.phase = Phase::Open;
        self.learn(lane, epoch);
        if lane.log.index <= closing.index || self.is(Bug::ClaimNotRechecked) {
            self.begin_epoch(lane, at, epoch, Some(books));
        }
    }

    fn continue_alone(&self, state: &mut State, at: usize) {
        let reachable = state.reachable(at);
        let lane = &mut state.lanes[at];
        lane.log.books.missing |= if self.is(Bug::OnlyAbsentVotersAreMissing) {
            (lane.log.voters[0] | lane.log.voters[1]) & !reachable
        } else {
            ALL & !(1 << at)
        };
        self.begin_epoch(lane, at, lane.promises.newest.next(at as u32 + 1), None);
    }

    fn step(&self, state: &mut State, at: usize, step: Step) -> Option<()> {
        match step {
            Step::Open => state.lanes[at].phase = Phase::Open,
            Step::Close => self.close(state, at),
            Step::PowerCut => state.switch_off(at),
            Step::Isolate => state.isolated = 1 << at,
            Step::Hello => {
                let peers = members(state.reachable(at));
                let newest = peers.map(|peer| state.lanes[peer].promises.newest).max()?;
                self.learn(&mut state.lanes[at], newest);
            }
            Step::Commit => self.commit(state, at, |log| {
                log.books = log.replay.take().unwrap_or(log.books);
            }),
            Step::ChangeVoters if self.is(Bug::NoJointConsensus) && !self.leads(state, at) => {
                state.lanes[at].log.voters = [1 << at; 2];
            }
            Step::ChangeVoters => self.change_voters(state, at)?,
            Step::Grant(to) => self.grant(state, at, to)?,
            Step::Spend => {
                state.lanes[at].has_share = false;
                state.lanes[at].has_spent = true;
            }
            Step::Ask { is_answered } => self.ask(state, at, is_answered)?,
            Step::Reunite => self.reunite(state, at)?,
            Step::BeginEpoch => {
                let Phase::Claimed(closing) = state.lanes[at].phase else {
                    return None;
                };
                self.begin_claimed_epoch(&mut state.lanes[at], at, closing);
            }
            Step::Continue => self.continue_alone(state, at),
        }
        match step {
            Step::Open => take_one(&mut state.left.openings),
            Step::PowerCut | Step::Isolate => take_one(&mut state.left.faults),
            Step::Continue => take_one(&mut state.left.managers),
            _ => Some(()),
        }
    }

    /// Lists the steps that the lane `at` can take.
    fn steps(&self, state: &State, at: usize, mut add: impl FnMut(bool, Step)) {
        let Lane {
            phase,
            promises,
            has_share,
            ..
        } = &state.lanes[at];
        let may_fail = state.left.faults > 0;
        if *phase == Phase::Off {
            return add(state.left.openings > 0, Step::Open);
        }
        add(may_fail, Step::PowerCut);
        let is_claiming = matches!(phase, Phase::Claimed(_));
        let may_ask = !is_claiming && *phase != Phase::Closing;
        add(*phase == Phase::Open, Step::Reunite);
        for is_answered in [true, false] {
            add(
                may_ask && (is_answered || may_fail),
                Step::Ask { is_answered },
            );
        }
        if *phase == Phase::Last {
            return;
        }
        add(may_fail && state.isolated == 0, Step::Isolate);
        add(!is_claiming || self.is(Bug::StopsDuringClaim), Step::Close);
        add(is_claiming, Step::BeginEpoch);
        add(*has_share, Step::Spend);
        let is_behind = |peer: &Lane| peer.promises.newest > promises.newest;
        add(state.lanes.iter().any(is_behind), Step::Hello);
        let Some(leader) = self.leader_of(state, at) else {
            add(self.is(Bug::NoJointConsensus), Step::ChangeVoters);
            return add(
                *phase == Phase::Open && state.left.managers > 0,
                Step::Continue,
            );
        };
        add(self.leads(state, at), Step::ChangeVoters);
        // Lanes that could lead the same followers would all commit the same entries.
        if leader == at {
            add(true, Step::Commit);
            for to in members(state.followers(at)) {
                add(state.lanes[to].phase != Phase::Closing, Step::Grant(to));
            }
        }
    }

    /// Whether the lane `at` gets to grant if it is the only one to open and head office responds.
    fn works_alone(&self, state: &State, at: usize) -> bool {
        let mut state = state.clone();
        state.lanes[at].phase = Phase::Open;
        let ask = Step::Ask { is_answered: true };
        // The lane may have to learn that its own deposit is outdated, then find the record, then claim it.
        for step in [ask, ask, ask, Step::BeginEpoch] {
            self.step(&mut state, at, step);
        }
        self.leads(&state, at) && {
            self.step(&mut state, at, Step::Commit);
            let log = state.lanes[at].log;
            log.replay.is_none() && log.books.missing == 0
        }
    }

    fn is_clean(&self, state: &State) -> bool {
        (state.left.faults, state.left.managers) == (self.budget.faults, self.budget.managers)
    }

    fn any_leader(&self, state: &State, condition: impl Fn(&Lane) -> bool) -> bool {
        LANES
            .into_iter()
            .any(|at| condition(&state.lanes[at]) && self.leads(state, at))
    }
}

impl Model for Store {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let lane = Lane {
            phase: Phase::Open,
            log: Log {
                index: 1,
                voters: [ALL; 2],
                books: Books::default(),
                replay: None,
            },
            promises: Promises::default(),
            has_share: false,
            has_spent: false,
        };
        let mut state = State {
            lanes: [lane.clone(), lane.clone(), lane],
            witness: (0, None),
            unanswered: Vec::new(),
            isolated: 0,
            left: Budget {
                openings: 3,
                ..self.budget
            },
        };
        for (at, step) in self.start.steps() {
            self.step(&mut state, at, step).unwrap();
        }
        state.left = self.budget;
        vec![state]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for at in LANES {
            self.steps(state, at, |is_possible, step| {
                if is_possible {
                    actions.push(Action::At(at, step));
                }
            });
        }
        actions.extend((0..state.unanswered.len()).map(Action::Arrive));
        actions.extend((state.isolated != 0).then_some(Action::Heal));
    }

    fn next_state(&self, before: &State, action: Action) -> Option<State> {
        let mut state = before.clone();
        match action {
            Action::At(at, step) => self.step(&mut state, at, step)?,
            Action::Arrive(at) => drop(self.deliver(&mut state, before.unanswered[at])),
            Action::Heal => state.isolated = 0,
        }
        (state != *before).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Store>> {
        let mut properties = vec![
            Property::always(SAFETY, |_, state: &State| {
                let units = |lane: &Lane| u8::from(lane.has_share) + u8::from(lane.has_spent);
                state.lanes.iter().map(units).sum::<u8>() <= 1
            }),
            Property::always(LIVENESS, |store: &Store, state| {
                !(store.is_clean(state) && state.is_all_off())
                    || LANES.into_iter().all(|at| store.works_alone(state, at))
            }),
        ];
        if self.bug.is_none() {
            properties.extend(milestones());
        }
        properties
    }
}

fn is_in_new_epoch(lane: &Lane) -> bool {
    Epoch::of(lane.log.index) > Epoch::FIRST
}

/// Returns the states that the checks must reach between them in order to mean anything.
fn milestones() -> Vec<Property<Store>> {
    let mut all = Vec::new();
    let mut add = |name, condition: fn(&Store, &State) -> bool| {
        all.push(Property::sometimes(name, condition))
    };
    add("all lanes close cleanly after a sale", |store, state| {
        let is_spent = state.witness.1.is_some_and(|it| it.books.is_spent);
        is_spent && store.is_clean(state) && state.is_all_off()
    });
    add("a lane grants with a claimed vote", |store, state| {
        store.is_clean(state)
            && store.any_leader(state, |lane| lane.has_share && is_in_new_epoch(lane))
    });
    add("head office returns the vote", |store, state| {
        store.start == Night && store.any_leader(state, |lane| !is_in_new_epoch(lane))
    });
    add("three lanes vote in a new epoch", |store, state| {
        store.any_leader(state, |lane| {
            lane.log.voters == [ALL; 2] && is_in_new_epoch(lane)
        })
    });
    add("a lane closes during its replay", |_, state| {
        let is_interrupted = |lane: &Lane| lane.phase == Phase::Last && lane.log.replay.is_some();
        state.lanes.iter().any(is_interrupted)
    });
    add(
        "a claim arrives late",
        |_, state| matches!(state.unanswered[..], [Request::Claim(_, epoch)] if epoch.base() == state.witness.0),
    );
    add("a new epoch keeps an old share", |store, state| {
        let is_old = |lane: &Lane| lane.has_share && !is_in_new_epoch(lane);
        state.lanes.iter().position(is_old).is_some_and(|at| {
            store.any_leader(state, |lane| {
                is_in_new_epoch(lane) && lane.log.replay.is_none() && has(lane.log.books.holder, at)
            })
        })
    });
    add("two epochs work, one at a capped risk", |store, state| {
        store.any_leader(state, |lane| lane.log.books.missing != 0)
            && store.any_leader(state, |lane| lane.has_share)
    });
    add("the cap ends when all lanes are back", |store, state| {
        state.witness_record().unclaimed().is_some()
            && Epoch::of(state.witness.0) == Epoch::FIRST
            && store.any_leader(state, |lane| lane.has_share && is_in_new_epoch(lane))
    });
    all
}

/// A start, and the maximum numbers of openings, faults and managers' decisions after it.
type Scope = (Start, [u8; 3]);

fn store((start, [openings, faults, managers]): Scope) -> Store {
    Store {
        start,
        budget: Budget {
            openings,
            faults,
            managers,
        },
        bug: None,
    }
}

/// Explores every state in the scope, and returns the milestones that were reached.
fn check(scope: Scope) -> Vec<&'static str> {
    let checker = store(scope)
        .checker()
        .finish_when(HasDiscoveries::AnyFailures);
    let checker = checker.spawn_dfs().join();
    println!("{scope:?}: {} states", checker.unique_state_count());
    checker.assert_no_discovery(SAFETY);
    checker.assert_no_discovery(LIVENESS);
    checker.discoveries().into_keys().collect()
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_two_lanes_grant_from_one_balance_unless_a_risk_was_accepted() {
    let scopes = [
        (Day, [0, 0, 0]),
        (Evening, [1, 0, 0]),
        (LastLane, [1, 1, 0]),
        (Night, [2, 0, 1]),
    ];
    let mut reached = BTreeSet::from_iter(scopes.into_iter().flat_map(check));
    // These scopes are too large to exhaust here, so each search ends at its milestone.
    for (milestone, start, budget) in [
        ("three lanes vote in a new epoch", Morning, [0, 0, 0]),
        ("a new epoch keeps an old share", Evening, [1, 1, 0]),
        ("the cap ends when all lanes are back", Morning, [0, 0, 1]),
    ] {
        let until = HasDiscoveries::AnyOf([milestone, SAFETY, LIVENESS].into());
        let checker = store((start, budget)).checker().finish_when(until);
        reached.extend(checker.spawn_bfs().join().discoveries().into_keys());
    }
    let expected = milestones().into_iter().map(|milestone| milestone.name);
    assert_eq!(reached, BTreeSet::from_iter(expected));
}

#[test]
#[cfg(not(debug_assertions))] // These scopes have too many states for a debug build.
#[ignore = "slow; run with --include-ignored"]
fn the_rules_hold_in_larger_scopes() {
    check((Morning, [0, 0, 0]));
    check((Evening, [1, 1, 0]));
    check((LastLane, [2, 1, 1]));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_broken_rule_is_caught() {
    for (bug, start, budget, property) in [
        (Bug::VoteNotReclaimed, Morning, [0, 0, 0], SAFETY),
        (
            Bug::DepositRecordedAfterResponse,
            LastLane,
            [2, 1, 0],
            SAFETY,
        ),
        (Bug::StaleDepositAccepted, LastLane, [2, 1, 0], SAFETY),
        (Bug::VoteClaimedTwice, Night, [2, 0, 0], SAFETY),
        (Bug::ReunionWithoutVote, Morning, [0, 0, 1], SAFETY),
        (Bug::NoJointConsensus, Day, [0, 1, 0], SAFETY),
        (Bug::SharesNotRestored, Evening, [1, 0, 0], SAFETY),
        (Bug::JournalsNotReplayed, NightAfterSale, [1, 0, 0], SAFETY),
        (Bug::GrantsDuringReplay, NightAfterSale, [1, 0, 0], SAFETY),
        (
            Bug::ReplayLeftOutOfClosingRecord,
            NightAfterSale,
            [2, 0, 0],
            SAFETY,
        ),
        (Bug::RiskNotCapped, Night, [2, 0, 1], SAFETY),
        (Bug::OnlyAbsentVotersAreMissing, Night, [2, 0, 1], SAFETY),
        (Bug::SharesOutliveTheirEpoch, Day, [0, 1, 1], SAFETY),
        (Bug::ClaimNotRechecked, Morning, [0, 0, 1], SAFETY),
        (Bug::ClosedLaneKeepsItsVote, Day, [0, 0, 0], LIVENESS),
        (Bug::VoteNotDeposited, LastLane, [0, 0, 0], LIVENESS),
        (Bug::StopsDuringClaim, Night, [1, 0, 0], LIVENESS),
    ] {
        let broken = Store {
            bug: Some(bug),
            ..store((start, budget))
        };
        let until = HasDiscoveries::AnyOf([property].into());
        let checker = broken
            .checker()
            .target_state_count(2_000_000)
            .finish_when(until)
            .spawn_bfs()
            .join();
        let path = checker.discovery(property).map(|path| path.into_actions());
        println!(
            "{bug:?}, after {} states: {path:?}",
            checker.unique_state_count()
        );
        assert!(path.is_some(), "{bug:?} was not caught");
    }
}
