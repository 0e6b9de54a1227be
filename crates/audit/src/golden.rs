//! An example of every register event, decoded from the ledger's golden file. The ledger's tests ensure that
//! no event is missing.

use ledger::{Entry, Fact, LaneId, Seq};
use model::Event;

const ENTRIES: &str = include_str!("../../ledger/tests/golden/entries.txt");

/// Returns each event with the sequence number of its entry.
pub fn events() -> impl Iterator<Item = (Seq, Event)> {
    ENTRIES.lines().filter_map(|line| {
        let (_, hex) = line.split_once(' ').expect("a name and bytes");
        let bytes = (0..hex.len()).step_by(2);
        let bytes = bytes.map(|i| u8::from_str_radix(&hex[i..i + 2], 16).expect("hex"));
        let entry = Entry {
            lane: LaneId([0; 16]),
            seq: 1,
            bytes: bytes.collect(),
        };
        let body = entry.body().expect("an entry");
        match body.fact {
            Fact::Register { event, .. } => Some((body.seq, event)),
            _ => None,
        }
    })
}
