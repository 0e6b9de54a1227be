//! Escrow, checked by stateright in every order of a bounded number of moves, and in random orders beyond that.

use std::hash::{DefaultHasher, Hash, Hasher};

use simulations::reduced::{Contest, Move, ReducedStore};
use stateright::{Checker, Model, Property};

/// Two lanes that both have a sale ready for the one thing.
struct Race {
    contest: Contest,
    /// How many crashes, leaps of a clock and customers who leave there may be.
    mishaps: u8,
}

#[derive(Clone, Debug)]
struct State {
    store: ReducedStore,
    mishaps: u8,
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.store, self.mishaps).hash(hasher);
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        let [one, other] = [self, other].map(|state| {
            let mut hasher = DefaultHasher::new();
            state.hash(&mut hasher);
            hasher.finish()
        });
        one == other
    }
}

const LANES: [usize; 2] = [1, 2];
const REQUESTS_MAX: usize = 2;

impl Model for Race {
    type State = State;
    type Action = Move;

    fn init_states(&self) -> Vec<State> {
        let mut store = self.contest.start(LANES.len());
        for lane in LANES {
            store.make(Move::MakeDo(lane));
            store.make(Move::Ingest(lane, usize::MAX));
        }
        vec![State { store, mishaps: 0 }]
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
            if state.mishaps < self.mishaps {
                moves.extend([
                    Move::Crash(lane),
                    Move::Review(lane, 60_000),
                    Move::Leave(lane),
                ]);
            }
        }
        moves.extend(
            (0..state.store.requests())
                .flat_map(|index| [Move::Commit(index), Move::Answer(index)]),
        );
    }

    fn next_state(&self, state: &State, next: Move) -> Option<State> {
        let mut state = state.clone();
        state.store.make(next);
        state.mishaps += u8::from(matches!(
            next,
            Move::Crash(_) | Move::Review(..) | Move::Leave(_)
        ));
        (state.store.requests() <= REQUESTS_MAX).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Race>> {
        vec![
            Property::always(
                "no more is given than there is",
                |race: &Race, state: &State| state.store.given <= race.contest.supply(),
            ),
            Property::sometimes("all of it is given", |race: &Race, state: &State| {
                state.store.given == race.contest.supply()
            }),
        ]
    }
}

fn check(contest: Contest, mishaps: u8) {
    let checker = Race { contest, mishaps }.checker().spawn_dfs().join();
    println!("{contest:?}: {} states", checker.unique_state_count());
    checker.assert_properties();
}

#[test]
fn no_order_of_moves_spends_a_gift_card_twice() {
    check(Contest::GiftCard, 1);
}

#[test]
fn nor_refunds_a_receipt_twice() {
    check(Contest::Refund, 1);
}

#[test]
fn exactly_what_there_is_is_given() {
    for contest in Contest::ALL {
        let start = contest.start(contest.lanes());
        for seed in 0..20 {
            assert_eq!(start.clone().run(seed), Ok(()), "{contest:?} {seed}");
        }
    }
}
