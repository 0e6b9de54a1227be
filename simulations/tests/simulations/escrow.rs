//! Checks the escrow protocol. Stateright explores all move sequences up to a fixed length, and longer
//! sequences are tested at random.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash, Hasher};

use simulations::reduced::{Contest, Move, ReducedStore};
use stateright::{Checker, Model, Property};

/// Two lanes that each have a sale ready to spend the same resource.
struct Race {
    contest: Contest,
}

#[derive(Clone, Debug)]
struct State {
    store: ReducedStore,
    faults: u8,
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.store, self.faults).hash(hasher);
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        hasher.hash_one(self) == hasher.hash_one(other)
    }
}

const LANES: [usize; 2] = [1, 2];
/// The maximum number of crashes, clock jumps and abandoned sales.
const FAULTS_MAX: u8 = 1;
const REQUESTS_MAX: usize = 2;

impl Model for Race {
    type State = State;
    type Action = Move;

    fn init_states(&self) -> Vec<State> {
        let mut store = self.contest.create_store(LANES.len());
        for lane in LANES {
            store.apply_move(Move::StopWaiting(lane));
            store.apply_move(Move::Ingest(lane, usize::MAX));
        }
        vec![State { store, faults: 0 }]
    }

    fn actions(&self, state: &State, moves: &mut Vec<Move>) {
        for lane in LANES {
            moves.extend([
                Move::Try {
                    lane,
                    is_stale: true,
                },
                Move::Ingest(lane, 2),
            ]);
            if state.faults < FAULTS_MAX {
                moves.extend([
                    Move::Crash(lane),
                    Move::Review(lane, 60_000),
                    Move::Leave(lane),
                ]);
            }
        }
        moves.extend(
            (0..state.store.request_count())
                .flat_map(|index| [Move::Commit(index), Move::Respond(index)]),
        );
    }

    fn next_state(&self, state: &State, next: Move) -> Option<State> {
        let mut state = state.clone();
        state.store.apply_move(next);
        state.faults += u8::from(matches!(
            next,
            Move::Crash(_) | Move::Review(..) | Move::Leave(_)
        ));
        (state.store.request_count() <= REQUESTS_MAX).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Race>> {
        vec![
            Property::always(
                "payouts never exceed the supply",
                |race: &Race, state: &State| state.store.paid_out <= race.contest.total_supply(),
            ),
            Property::sometimes(
                "the whole supply is paid out",
                |race: &Race, state: &State| state.store.paid_out == race.contest.total_supply(),
            ),
        ]
    }
}

fn check(contest: Contest) {
    let checker = Race { contest }.checker().spawn_dfs().join();
    println!("{contest:?}: {} states", checker.unique_state_count());
    checker.assert_properties();
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_order_of_moves_spends_a_gift_card_twice() {
    check(Contest::GiftCard);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_order_of_moves_refunds_a_receipt_twice() {
    check(Contest::Refund);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn random_runs_pay_out_exactly_the_supply() {
    for contest in Contest::ALL {
        let start = contest.create_store(contest.lane_count());
        for seed in crate::common::seeds(0..20) {
            assert_eq!(
                start.clone().run_contest(seed),
                Ok(()),
                "{contest:?} {seed}"
            );
        }
    }
}
