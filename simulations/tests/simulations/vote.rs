//! Explores the vote's state machine with Stateright, in the model of `simulations::protocol`.
//!
//! The store has one gift card. In every order of events within a scope, it must pay only once, not counting payments
//! at a recorded risk. A timer has either just started or expired, so any timeout can happen at any moment. Liveness,
//! which depends on time, and stores of more than two lanes are left to the fast simulation.

use std::collections::BTreeSet;
use std::time::Duration;

use ledger::Epoch;
use replica::vote::{Job, LONGEST_WAIT, Start, State};
use simulations::protocol::{Delivery, World, simulate};
use stateright::{Checker, HasDiscoveries, Model, Property};

const SAFETY: &str = "no guarantee is broken";
const CARD: u64 = 1;

/// How many more times each kind of event may happen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Budget {
    openings: u8,
    closings: u8,
    customers: u8,
    /// Power cuts, partitions, and requests that head office does not answer.
    faults: u8,
    managers: u8,
    /// The times at which all of a lane's timers expire.
    timeouts: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Event {
    SwitchOn,
    ShutDown,
    EndDay,
    PowerCut,
    Isolate,
    Heal,
    /// The lane hears its peers, its Raft node does what it can, and its state machine looks at the result.
    Run,
    ChangeVoters,
    Finish(Delivery),
    /// The oldest request that timed out reaches head office.
    Arrive,
    Wait,
    RequestCard,
    Spend,
    Continue,
    EndDoubt,
}

/// A store, what has happened in it, and what may happen next.
#[derive(Clone, Debug)]
struct Scope {
    lanes: usize,
    history: Vec<(usize, Event)>,
    budget: Budget,
}

fn apply(world: &mut World, at: usize, event: Event) {
    match event {
        Event::SwitchOn => world.switch_on(at, Start::Morning),
        Event::ShutDown => world.shut_down(at),
        Event::EndDay => world.end_day(at),
        Event::PowerCut => world.cut_power(at),
        Event::Isolate => world.isolate(1 << at),
        Event::Heal => world.isolate(0),
        Event::Run => {
            world.exchange_hellos(at);
            world.run_raft(at);
            world.advance(at, Duration::ZERO, None);
        }
        Event::ChangeVoters => world.run_autopilot(at),
        Event::Finish(delivery) => world.finish_job(at, delivery, Duration::ZERO),
        Event::Arrive => world.deliver_late_request(0),
        Event::Wait => world.advance(at, LONGEST_WAIT, None),
        Event::RequestCard => world.request_card(at, CARD),
        Event::Spend => world.spend(at),
        Event::Continue => world.continue_without(at),
        Event::EndDoubt => world.end_doubt(at),
    }
}

/// Lets a store run without faults until it has nothing left to do.
fn settle(world: &mut World, lanes: usize) {
    for at in (0..lanes).cycle().take(40 * lanes) {
        if world.state(at).is_some() {
            world.exchange_hellos(at);
            world.run_raft(at);
            world.run_autopilot(at);
            world.finish_job(at, Delivery::Answered, Duration::from_millis(500));
        }
    }
}

impl Budget {
    /// Returns what is left after an event, or `None` if it may not happen.
    fn after(mut self, event: Event) -> Option<Budget> {
        let count = match event {
            Event::SwitchOn => &mut self.openings,
            Event::ShutDown | Event::EndDay => &mut self.closings,
            Event::RequestCard => &mut self.customers,
            Event::PowerCut | Event::Isolate | Event::Finish(Delivery::Late) => &mut self.faults,
            Event::Continue | Event::EndDoubt => &mut self.managers,
            Event::Wait => &mut self.timeouts,
            _ => return Some(self),
        };
        *count = count.checked_sub(1)?;
        Some(self)
    }
}

impl Scope {
    fn any_lane(&self, test: impl Fn(usize) -> bool) -> bool {
        (0..self.lanes).any(test)
    }
}

impl Model for Scope {
    type State = (World, Budget);
    type Action = (usize, Event);

    fn init_states(&self) -> Vec<(World, Budget)> {
        let mut world = World::new(self.lanes, true);
        let opening = (0..self.lanes).map(|at| (at, Event::SwitchOn));
        for (at, event) in opening.chain(self.history.iter().copied()) {
            apply(&mut world, at, event);
            settle(&mut world, self.lanes);
        }
        vec![(world, self.budget)]
    }

    fn actions(&self, (world, _): &(World, Budget), actions: &mut Vec<(usize, Event)>) {
        actions.push((0, Event::Heal));
        actions.extend((world.late_request_count() > 0).then_some((0, Event::Arrive)));

        for at in 0..self.lanes {
            let Some(status) = world.status(at) else {
                actions.push((at, Event::SwitchOn));
                continue;
            };

            let is_open = world.is_open(at);
            let job = world.job(at);
            let uses_line = matches!(
                job,
                Some(Job::Report { .. } | Job::Claim { .. } | Job::Deposit { .. })
            );
            let events = [
                (Event::Run, true),
                (Event::ChangeVoters, true),
                (Event::Finish(Delivery::Answered), job.is_some()),
                (Event::Finish(Delivery::Late), uses_line),
                (Event::Wait, true),
                (Event::PowerCut, true),
                (Event::Isolate, true),
                (Event::ShutDown, is_open),
                (Event::EndDay, is_open),
                (Event::RequestCard, is_open),
                (Event::Spend, world.holds_card(at)),
                (Event::Continue, !status.waiting_for.is_empty()),
                (Event::EndDoubt, world.is_capped(at)),
            ];
            let possible = events.into_iter().filter(|(_, is_possible)| *is_possible);
            actions.extend(possible.map(|(event, _)| (at, event)));
        }
    }

    fn next_state(
        &self,
        (before, left): &(World, Budget),
        (at, event): (usize, Event),
    ) -> Option<(World, Budget)> {
        let left = left.after(event)?;
        let mut world = before.clone();
        apply(&mut world, at, event);
        (world != *before).then_some((world, left))
    }

    fn properties(&self) -> Vec<Property<Scope>> {
        let mut all = vec![Property::always(
            SAFETY,
            |_, (world, _): &(World, Budget)| world.violation.is_none(),
        )];
        all.extend(milestones());
        all
    }
}

/// Returns the states that the scopes must reach between them in order to mean anything.
fn milestones() -> Vec<Property<Scope>> {
    let mut all = Vec::new();
    let mut add = |name, condition: fn(&Scope, &(World, Budget)) -> bool| {
        all.push(Property::sometimes(name, condition));
    };

    add("a lane grants with a claimed vote", |scope, (world, _)| {
        scope.any_lane(|at| world.holds_card(at) && world.epoch(at) > Epoch::FIRST)
    });
    add("a lane rests after End of day", |scope, (world, _)| {
        scope.any_lane(|at| matches!(world.state(at), Some(State::Resting { .. })))
    });
    add("the last lane leaves its vote", |scope, (world, _)| {
        scope.history.is_empty()
            && world.is_vote_at_head_office()
            && !scope.any_lane(|at| world.state(at).is_some())
    });
    add(
        "two epochs work, one at a capped risk",
        |scope, (world, _)| {
            let works = |is_capped| {
                scope.any_lane(|at| world.works(at) && world.is_capped(at) == is_capped)
            };
            works(true) && works(false)
        },
    );
    add("a request arrives late", |_, (world, _)| {
        world.late_request_count() > 0
    });
    add("a manager continues", |scope, (world, _)| {
        scope.any_lane(|at| world.state(at) == Some(State::Beginning { is_forced: true }))
    });
    all
}

/// The budget is for openings, closings, customers, faults, managers and timeouts.
fn scope(lanes: usize, history: &[(usize, Event)], budget: [u8; 6]) -> Scope {
    let [openings, closings, customers, faults, managers, timeouts] = budget;
    Scope {
        lanes,
        history: history.to_vec(),
        budget: Budget {
            openings,
            closings,
            customers,
            faults,
            managers,
            timeouts,
        },
    }
}

/// Explores every state in the scope, and returns the milestones that were reached.
fn check(scope: Scope) -> Vec<&'static str> {
    let checker = scope
        .clone()
        .checker()
        .finish_when(HasDiscoveries::AnyFailures);
    let checker = checker.spawn_dfs().join();
    println!("{scope:?}: {} states", checker.unique_state_count());
    checker.assert_no_discovery(SAFETY);
    checker.discoveries().into_keys().collect()
}

const NIGHT: [(usize, Event); 2] = [(1, Event::ShutDown), (0, Event::ShutDown)];
const NIGHT_AFTER_SALE: [(usize, Event); 4] = [
    (1, Event::ShutDown),
    (0, Event::RequestCard),
    (0, Event::Spend),
    (0, Event::ShutDown),
];

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_card_pays_once_in_every_order_of_events() {
    let scopes = [
        scope(2, &[], [0, 2, 0, 0, 0, 1]),
        scope(2, &[], [0, 0, 2, 1, 1, 1]),
        scope(2, &NIGHT, [2, 0, 2, 0, 0, 1]),
        scope(2, &NIGHT_AFTER_SALE, [2, 0, 1, 1, 0, 1]),
        scope(
            2,
            &[(0, Event::EndDay), (1, Event::PowerCut)],
            [1, 0, 2, 0, 0, 1],
        ),
    ];

    let reached = BTreeSet::from_iter(scopes.into_iter().flat_map(check));
    let expected = milestones().into_iter().map(|milestone| milestone.name);
    assert_eq!(reached, BTreeSet::from_iter(expected));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn random_days_leave_no_store_stuck() {
    let report = simulate(1..101, false);
    assert_eq!(report.failure, None);

    for situation in [
        "claims that end a doubt",
        "doubts that a manager ended",
        "managers at a lane without a quorum",
        "managers at a stalled lane",
        "mornings on which every lane had been off for days",
        "splits of a working store",
        "votes left after End of day",
    ] {
        assert!(report.reached.contains_key(situation), "{situation}");
    }
}

#[test]
fn the_stores_that_once_failed_pass() {
    // A lane with a full disk claimed the vote, and a deposit arrived during a split.
    for seed in [109_280, 128_834] {
        assert_eq!(simulate(seed..seed + 1, false).failure, None);
    }
}
