//! A model of one lane's identity, checked with stateright. The lane's disk may be copied or lose its Raft log.
//!
//! Two peers apply a copy of the rule in `replica/src/rpc/incarnations.rs`. The model calls no production code.
//! Both are candidates in one term, and each needs only this lane's vote.
//! A copy that starts after its original has written more is an older copy. Any hello may be late or lost.

use stateright::{Checker, Model, Property};

const NO_FALSE_DOUBT: &str = "restarts, lost logs and late hellos cause no doubt";
const ONE_PROCESS: &str = "a peer accepts at most one running process";
const ONE_VOTE: &str = "only an exact copy can vote a second time";
const CONTEST_ENDS: &str = "a process that keeps the lane is accepted by every peer that it greets";

/// The machine that wrote each entry. A prefix stands for a signed head, because the entries are hash-chained.
type Journal = Vec<usize>;

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct Machine {
    journal: Journal,
    /// The journal up to the start of the running process.
    started: Option<Journal>,
    /// Whether the machine still writes as the lane. Otherwise it is blank, or has appointed a successor.
    has_identity: bool,
    /// Whether `raft.db` holds the voter's node id.
    is_voter: bool,
    has_voted: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct Peer {
    replica: Journal,
    latest: Journal,
    is_elected: bool,
}

impl Peer {
    /// Accepts the process, or returns the proof against it.
    fn introduce(&mut self, started: &Journal) -> Option<Journal> {
        if *started == self.latest {
            return None;
        }
        if started.len() <= self.latest.len() {
            return Some(self.latest.clone());
        }
        if self.replica.len() >= started.len() && !self.replica.starts_with(started) {
            return Some(self.replica.clone());
        }

        self.latest.clone_from(started);
        None
    }
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct State {
    machines: [Machine; 2],
    peers: [Peer; 2],
    has_exact_copy: bool,
    writes_left: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Start,
    Sell,
    LoseLog,
    CopyDisk {
        is_exact: bool,
    },
    Hello(usize),
    /// A hello of the lane's first process arrives, and the running process gets the response.
    LateHello(usize),
    Replicate(usize),
    Vote(usize),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    ProofNotChecked,
    StartWithoutNonce,
    NodeIdOutlivesLog,
    KnownCopyKeepsIdentity,
    LoserNotTold,
}

struct Lane(Option<Bug>);

impl Lane {
    fn is(&self, bug: Bug) -> bool {
        self.0 == Some(bug)
    }

    fn greet(&self, machine: &mut Machine, peer: &mut Peer, started: &Journal) {
        let Some(proof) = peer.introduce(started) else {
            return;
        };

        let is_foreign = !machine.journal.starts_with(&proof) || self.is(Bug::ProofNotChecked);
        if is_foreign && !self.is(Bug::LoserNotTold) {
            *machine = Machine::default();
        }
    }

    fn step(&self, state: &mut State, at: usize, step: Step) -> Option<()> {
        let machine = &mut state.machines[at];
        let started = machine.started.clone();

        match step {
            Step::Start => {
                state.writes_left = state.writes_left.checked_sub(1)?;
                let nonce = if self.is(Bug::StartWithoutNonce) {
                    0
                } else {
                    at
                };
                machine.journal.push(nonce);
                machine.started = Some(machine.journal.clone());
            }
            Step::Sell if started.is_some() => {
                state.writes_left = state.writes_left.checked_sub(1)?;
                machine.journal.push(at);
            }
            Step::LoseLog => {
                machine.started = None;
                machine.has_voted = false;
                machine.is_voter &= self.is(Bug::NodeIdOutlivesLog);
            }
            // A copy that sees other hardware appoints a successor before it starts.
            Step::CopyDisk { is_exact } if is_exact || self.is(Bug::KnownCopyKeepsIdentity) => {
                let copy = Machine {
                    started: None,
                    ..machine.clone()
                };
                state.machines[1] = copy;
                state.has_exact_copy = is_exact;
            }
            Step::Hello(peer) => self.greet(machine, &mut state.peers[peer], &started?),
            Step::LateHello(peer) => self.greet(machine, &mut state.peers[peer], &vec![0]),
            Step::Replicate(peer) => {
                let peer = &mut state.peers[peer];
                if started? == peer.latest && machine.journal.starts_with(&peer.replica) {
                    peer.replica.clone_from(&machine.journal);
                }
            }
            Step::Vote(peer) => {
                let peer = &mut state.peers[peer];
                if started? == peer.latest && machine.is_voter && !machine.has_voted {
                    machine.has_voted = true;
                    peer.is_elected = true;
                }
            }
            Step::Sell | Step::CopyDisk { .. } => return None,
        }
        Some(())
    }

    /// Whether two rounds of hellos leave no process running that a peer refuses.
    fn settles(&self, state: &State) -> bool {
        let mut state = state.clone();
        for at in [0, 1, 0, 1] {
            self.step(&mut state, at, Step::Hello(0));
            self.step(&mut state, at, Step::Hello(1));
        }

        state
            .machines
            .iter()
            .flat_map(|machine| &machine.started)
            .all(|started| state.peers.iter().all(|peer| peer.latest == *started))
    }
}

impl Model for Lane {
    type State = State;
    type Action = (usize, Step);

    fn init_states(&self) -> Vec<State> {
        let original = Machine {
            journal: vec![0],
            started: Some(vec![0]),
            has_identity: true,
            is_voter: true,
            has_voted: false,
        };
        vec![State {
            machines: [original, Machine::default()],
            writes_left: 2,
            ..State::default()
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<(usize, Step)>) {
        let mut steps = vec![Step::Start, Step::Sell, Step::LoseLog];
        for peer in [0, 1] {
            steps.extend([
                Step::Hello(peer),
                Step::LateHello(peer),
                Step::Replicate(peer),
                Step::Vote(peer),
            ]);
        }
        if !state.has_exact_copy && !state.machines[1].has_identity {
            steps.extend([true, false].map(|is_exact| Step::CopyDisk { is_exact }));
        }

        for at in [0, 1] {
            if state.machines[at].has_identity {
                actions.extend(steps.iter().map(|step| (at, *step)));
            }
        }
    }

    fn next_state(&self, before: &State, (at, step): (usize, Step)) -> Option<State> {
        let mut state = before.clone();
        self.step(&mut state, at, step)?;
        (state != *before).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Lane>> {
        vec![
            Property::always(NO_FALSE_DOUBT, |_, state: &State| {
                state.has_exact_copy || state.machines[0].has_identity
            }),
            Property::always(ONE_PROCESS, |_, state: &State| {
                let [original, copy] = &state.machines;
                let accepts_copy = |peer: &Peer| copy.started.as_ref() == Some(&peer.latest);
                original.started != copy.started || !state.peers.iter().any(accepts_copy)
            }),
            Property::always(ONE_VOTE, |_, state: &State| {
                state.has_exact_copy || !state.peers.iter().all(|peer| peer.is_elected)
            }),
            Property::always(CONTEST_ENDS, Lane::settles),
            Property::sometimes("both machines appoint successors", |_, state: &State| {
                state.machines.iter().all(|machine| !machine.has_identity)
            }),
            Property::sometimes("an exact copy forms a second quorum", |_, state: &State| {
                state.peers.iter().all(|peer| peer.is_elected)
            }),
        ]
    }
}

#[test]
fn at_most_one_machine_keeps_a_lane() {
    Lane(None).checker().spawn_bfs().join().assert_properties();
}

#[test]
fn every_broken_identity_rule_is_caught() {
    for (bug, property) in [
        (Bug::ProofNotChecked, NO_FALSE_DOUBT),
        (Bug::StartWithoutNonce, ONE_PROCESS),
        (Bug::NodeIdOutlivesLog, ONE_VOTE),
        (Bug::KnownCopyKeepsIdentity, ONE_VOTE),
        (Bug::LoserNotTold, CONTEST_ENDS),
    ] {
        let until = stateright::HasDiscoveries::AnyOf([property].into());
        let checker = Lane(Some(bug)).checker().finish_when(until);
        let found = checker.spawn_bfs().join().discovery(property);
        assert!(found.is_some(), "{bug:?} was not caught");
    }
}
