//! Writes a store's past without running its lanes.

use ledger::{CLUSTER_VERSION, Entry, Fact, Head, Hlc, Table, Tables};
use model::{Event, LaneId, StoreId};

/// More rows than any table has.
pub const ROWS_MAX: usize = 100_000_000;

/// Links facts into one lane's journal.
pub struct EntryChain {
    store: StoreId,
    lane: LaneId,
    pub head: Head,
    hlc: Hlc,
}

impl EntryChain {
    pub fn new(store: StoreId, lane: LaneId) -> EntryChain {
        EntryChain {
            store,
            lane,
            head: Head::default(),
            hlc: Hlc::default(),
        }
    }

    /// Returns the next entry, which is not signed yet.
    pub fn append(&mut self, at_ms: u64, fact: Fact) -> Entry {
        self.hlc = self.hlc.tick(at_ms);
        self.head
            .append(CLUSTER_VERSION, self.store, self.lane, self.hlc, fact)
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
