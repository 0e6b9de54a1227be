//! The cluster version, which allows lanes to be upgraded one at a time.
//!
//! During an upgrade, lanes in the same store run two different releases. Each lane reports at startup which
//! version it supports. The cluster version is the highest version that all members support, and it never
//! decreases. It is derived from the log alone, so all lanes agree on it.
//!
//! Entries are written in the cluster version's format. An entry with a higher version is excluded from all
//! totals. A lane that does not support the cluster version can neither start nor join.
//!
//! Anything that an earlier release would misread is guarded by a [`Gate`]. The policy follows CockroachDB's
//! `pkg/clusterversion`:
//!
//! * Version 1 is release 0.1.0, whose formats are frozen.
//! * If a release writes new data or changes the effect of applying an entry, it raises [`CLUSTER_VERSION`]
//!   by one and adds a gate: `impl Gate { pub const NAME: Gate = Gate { since: … }; }`.
//! * Every release reads what all earlier ones wrote. `tests/releases` has data from each.

use itertools::Itertools;

use crate::{Result, StoreView};

/// The newest version that this release supports.
pub const CLUSTER_VERSION: u16 = 1;

/// A feature that is enabled only once all lanes of the store support it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gate {
    /// The first cluster version that includes the feature.
    pub since: u16,
}

impl StoreView<'_> {
    /// Returns the cluster version, or 0 if the store is not known yet. At version 0, all gated features are
    /// disabled.
    pub fn cluster_version(&self) -> Result<u16> {
        Ok(self.store()?.map_or(0, |store| store.cluster_version))
    }

    /// Lists the lanes that do not support the gated feature yet, for example `lane 3 (Lane 3)`. Returns
    /// `None` if the feature is enabled.
    pub fn lanes_blocking(&self, gate: Gate) -> Result<Option<String>> {
        if gate.since <= self.cluster_version()? {
            return Ok(None);
        }
        let behind = self.members()?.filter(|lane| lane.supports < gate.since);
        let mut named = behind.map(|lane| format!("lane {} ({})", lane.number, lane.name));
        Ok(Some(named.join(", ")))
    }
}
