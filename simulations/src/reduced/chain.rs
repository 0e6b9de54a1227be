//! Simulates two reduced stores that share one customer's points. The adversary also plays the role of head
//! office. It may request a transfer at any time, and may deliver each response late, repeatedly or never.

use ledger::{Outcome, Proposal, StoreId, StoreView, Transfer};
use model::LimitedResource;

use super::{IN_MEMORY, ReducedStore};
use crate::fixtures;
use crate::random::SimRng;

fn day() -> model::BusinessDay {
    "2026-11-27".parse().expect("a valid date")
}

fn id(store: usize) -> StoreId {
    StoreId([store as u8; 16])
}

/// Makes a store give up its points, and returns the transfer to deliver to the other store.
fn withdraw_points(stores: &mut [ReducedStore; 2], from: usize) -> Transfer {
    let points = LimitedResource::Points(fixtures::CUSTOMER_IDS[0].into());
    let named = StoreView::new(stores[from].store.as_ref()).chain_wide_name(&points);
    let balance = named.expect(IN_MEMORY).expect("the customer is not merged");
    let outgoing = vec![Transfer::new(balance, id(1 - from), 0)];
    let Outcome::Transferred(mut given) = stores[from].commit(&Proposal::Transfer {
        day: day(),
        incoming: Vec::new(),
        outgoing,
    }) else {
        unreachable!("a transfer is never refused");
    };
    Transfer {
        store: id(from),
        ..given.remove(0)
    }
}

fn deliver(stores: &mut [ReducedStore; 2], transfer: Transfer) {
    let to = usize::from(transfer.store == id(0));
    stores[to].commit(&Proposal::Transfer {
        day: day(),
        incoming: vec![transfer],
        outgoing: Vec::new(),
    });
}

pub fn run_two_stores(start: ReducedStore, mut rng: SimRng) -> Result<(), String> {
    let supply = 2 * start.contest.total_supply();
    let mut stores = [start.clone(), start];
    let mut transfers = Vec::new();
    for _ in 0..rng.between(1, 80) {
        let store = rng.pick_index(2);
        match rng.between(1, 10) {
            1 => transfers.push(withdraw_points(&mut stores, store)),
            2 | 3 if !transfers.is_empty() => deliver(&mut stores, rng.pick(&transfers).clone()),
            _ => stores[store].random_move(&mut rng),
        }
    }
    // The link is restored, and all points move to the second store.
    stores.iter_mut().for_each(ReducedStore::heal);
    for from in [1, 0] {
        let transfer = withdraw_points(&mut stores, from);
        deliver(&mut stores, transfer);
    }
    let [first, second] = stores;
    let given = first.paid_out;
    first
        .drain_and_check(given)
        .and(second.drain_and_check(supply - given))
}
