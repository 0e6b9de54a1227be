//! Caches the responses to commands by id, so that a command sent twice is executed once.

use std::collections::{BTreeMap, VecDeque};

use api::CommandOutput;
use ledger::Seq;
use model::Event;

/// The number of command ids remembered.
pub const CACHED_RESPONSES_MAX: usize = 1000;

/// The most recent responses, keyed by command id.
#[derive(Default)]
pub struct ResponseCache {
    done: BTreeMap<String, CommandOutput>,
    /// The command ids, oldest first.
    order: VecDeque<String>,
}

impl ResponseCache {
    pub fn get(&self, id: &str) -> Option<&CommandOutput> {
        self.done.get(id)
    }

    /// Adds an event to the cached response for command `id`. This is used during journal replay.
    pub fn insert_event(&mut self, id: String, seq: Seq, event: Event) {
        if let Some(done) = self.done.get_mut(&id) {
            done.seq = seq;
            done.events.push(event);
            return;
        }
        let done = CommandOutput {
            seq,
            events: vec![event],
        };
        self.insert(id, done);
    }

    pub fn insert(&mut self, id: String, done: CommandOutput) {
        if self.order.len() >= CACHED_RESPONSES_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.done.remove(&oldest);
        }
        self.order.push_back(id.clone());
        self.done.insert(id, done);
        debug_assert!(self.done.len() <= CACHED_RESPONSES_MAX);
    }
}
