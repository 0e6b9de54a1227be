//! An example of every register event, decoded from the ledger's golden file. The ledger's tests ensure that
//! no event is missing.

use ledger::{Entry, Fact, LaneId};
use model::Event;

const ENTRIES: &str = include_str!("../../../domain/ledger/tests/golden/entries.txt");

/// Returns the events in the order of the file.
pub fn events() -> impl Iterator<Item = Event> {
    ENTRIES.lines().filter_map(|line| {
        let (_, bytes) = line.split_once(' ').expect("a name and bytes");
        let entry = Entry {
            lane: LaneId([0; 16]),
            seq: 1,
            bytes: hex::decode(bytes).expect("hexadecimal bytes"),
            signature: None,
        };
        let body = entry.body().expect("an entry");
        match body.fact {
            Fact::Register { event, .. } => Some(event),
            _ => None,
        }
    })
}
