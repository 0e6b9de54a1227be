//! Writes a store's past without running its lanes.

use ledger::{CLUSTER_VERSION, Entry, EntryBody, Fact, Head, Hlc, Table, Tables};
use model::{Event, LaneId, StoreId};

/// More rows than any table has.
pub const ROWS_MAX: usize = 100_000_000;

/// Links facts into one lane's journal.
pub struct EntryChain {
    store: StoreId,
    lane: LaneId,
    pub head: Head,
}

impl EntryChain {
    pub fn new(store: StoreId, lane: LaneId) -> EntryChain {
        let head = Head::default();
        EntryChain { store, lane, head }
    }

    /// Returns the next entry, which is not signed yet.
    pub fn append(&mut self, hlc: Hlc, fact: Fact) -> Entry {
        let entry = Entry::from_body(&EntryBody {
            v: CLUSTER_VERSION,
            store: self.store,
            lane: self.lane,
            seq: self.head.next_seq,
            prev: self.head.hash,
            hlc,
            fact,
        });

        self.head.next_seq += 1;
        self.head.hash = entry.hash();
        entry
    }
}

/// Returns the fact with which every journal begins.
pub fn lane_started(name: String) -> Fact {
    Fact::LaneStarted {
        name,
        release: env!("CARGO_PKG_VERSION").to_owned(),
        supports: CLUSTER_VERSION,
        incarnation: ledger::Incarnation(1),
        node: 0,
    }
}

/// Returns the fact for an event whose command had no id.
pub fn to_fact(event: Event) -> Fact {
    Fact::Register {
        event,
        request: None,
    }
}

/// Makes `to` equal to `from`.
pub fn copy_tables(from: &dyn Tables, to: &mut dyn Tables) -> anyhow::Result<()> {
    for table in Table::ALL {
        for (key, _) in to.scan(table, &[], ROWS_MAX)? {
            if from.get(table, &key)?.is_none() {
                to.set(table, &key, None)?;
            }
        }
        for (key, value) in from.scan(table, &[], ROWS_MAX)? {
            to.set(table, &key, Some(&value))?;
        }
    }
    Ok(())
}
