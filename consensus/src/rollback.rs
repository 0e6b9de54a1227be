//! Lets a leader notice a follower that lacks entries which it has acknowledged.
//!
//! Such a follower runs from an older image of its disk, and cannot tell if its journal has not grown since.
//! openraft must never see its response: a debug build panics, and a release build does not resend the entries.
//! The follower therefore counts as unreachable until the autopilot has readmitted it as a learner.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::NodeId;

#[derive(Clone, Copy, Default)]
struct Follower {
    term: u64,
    index: Option<u64>,
    is_rolled_back: bool,
}

/// The last entry that each follower has acknowledged in this node's latest term as leader.
#[derive(Default)]
pub struct AcknowledgedLogs(Mutex<BTreeMap<NodeId, Follower>>);

impl AcknowledgedLogs {
    pub fn record(&self, node: NodeId, term: u64, index: Option<u64>) {
        let mut all = self.0.lock();
        let known = all.entry(node).or_default();
        if (term, index) > (known.term, known.index) {
            *known = Follower {
                term,
                index,
                is_rolled_back: known.is_rolled_back && term == known.term,
            };
        }
    }

    pub fn includes(&self, node: NodeId, term: u64, index: u64) -> bool {
        self.0
            .lock()
            .get(&node)
            .is_some_and(|it| it.term == term && it.index >= Some(index))
    }

    pub fn mark_rolled_back(&self, node: NodeId) {
        self.0
            .lock()
            .entry(node)
            .and_modify(|it| it.is_rolled_back = true);
    }

    pub fn is_rolled_back(&self, node: NodeId, term: u64) -> bool {
        self.0
            .lock()
            .get(&node)
            .is_some_and(|it| it.term == term && it.is_rolled_back)
    }

    /// Call this once openraft has forgotten the node's progress too.
    pub fn forget(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }
}
