//! Two reduced stores in which one customer has points. Head office is the adversary too: it asks for them whenever
//! it likes, and delivers any answer that it was ever given, at any time and as often as it likes, or never.

use catalog::{Record, Reference};
use ledger::{Outcome, Proposal, StoreId, StoreView, Transfer};
use sale::Scarce;

use super::{IN_MEMORY, ReducedStore};
use crate::goods;
use crate::random::Dice;

fn id(store: usize) -> StoreId {
    StoreId([store as u8; 16])
}

/// Has a store hand the points over, and answers what the other one is to be told.
fn give(stores: &mut [ReducedStore; 2], from: usize) -> Transfer {
    let points = Scarce::Points(goods::CUSTOMERS[0].into());
    let named = StoreView::new(stores[from].store.as_ref()).chain_name(&points);
    let balance = named.expect(IN_MEMORY).expect("the customer was published");
    let give = vec![Transfer {
        balance,
        store: id(1 - from),
        total: 0,
    }];
    let Outcome::Given(mut given) = stores[from].commit(&Proposal::Transfer {
        take: Vec::new(),
        give,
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
        take: vec![transfer],
        give: Vec::new(),
    });
}

pub fn run(mut start: ReducedStore, mut dice: Dice) -> Result<(), String> {
    let customer = StoreView::new(start.store.as_ref()).customer(&goods::CUSTOMERS[0].into());
    start.commit(&Proposal::Publish {
        number: 1,
        after: 0,
        author: String::new(),
        at_ms: 0,
        records: customer.into_iter().map(Record::Customer).collect(),
        left_out: Vec::new(),
    });
    let supply = 2 * start.contest.supply();
    let (mut stores, mut told) = ([start.clone(), start], Vec::new());
    for _ in 0..dice.between(1, 80) {
        let store = dice.index(2);
        match dice.between(1, 10) {
            1 => told.push(give(&mut stores, store)),
            2 | 3 if !told.is_empty() => deliver(&mut stores, dice.pick(&told).clone()),
            _ => stores[store].stir(&mut dice),
        }
    }
    // The line is back, and everything goes to the second store.
    stores.iter_mut().for_each(ReducedStore::heal);
    for from in [1, 0] {
        let transfer = give(&mut stores, from);
        deliver(&mut stores, transfer);
    }
    let [first, second] = stores;
    let given = first.given;
    first.ends_with(given).and(second.ends_with(supply - given))
}
