//! Makes a change to a customer and its journal entries atomic, although they are in two databases.
//!
//! The directory is written first, because the journal omits personal details. The same transaction saves the
//! facts in a note (a *transactional outbox*), which omits those details too.
//!
//! Invariant: the register's next successful journal write includes all facts in the outbox. A note is therefore
//! pending only while the journal ends where it did when the note was saved, and never has to be cleared.

use ledger::{Fact, Head, StoreView};
use model::{Event, SessionEvent};
use replica::LaneError;
use serde::{Deserialize, Serialize};
use storage::StorageError;

use crate::shared::Core;

const NOTE: &str = "outbox";

#[derive(Serialize, Deserialize)]
struct OutboxNote {
    head: Head,
    facts: Vec<Fact>,
}

/// The facts that the journal lacks and that cannot be rolled back: changes to the directory, and wrong PINs.
pub(super) struct RegisterOutbox {
    pub facts: Vec<Fact>,
}

impl RegisterOutbox {
    pub fn load(core: &Core) -> Result<RegisterOutbox, StorageError> {
        let bytes = match core.customers.db.note(NOTE) {
            // A damaged directory must not keep the lane from selling.
            Err(StorageError::Damaged { .. }) => None,
            bytes => bytes?,
        };
        // A note that cannot be decoded is as lost as a damaged one.
        let note = bytes.and_then(|bytes| cbor4ii::serde::from_slice::<OutboxNote>(&bytes).ok());
        let pending = note.filter(|note| note.head == core.own_head());
        let facts = pending.map_or(Vec::new(), |note| note.facts);
        Ok(RegisterOutbox { facts })
    }

    /// Keeps the wrong PINs among `events`, which could not be journaled, in memory. The register decides nothing
    /// until they are journaled, so a full disk allows no further guesses.
    pub fn keep_wrong_pins<'a>(&mut self, events: impl Iterator<Item = &'a Event>) {
        let wrong =
            events.filter(|it| matches!(it, Event::Session(SessionEvent::SignInFailed { .. })));
        self.facts.extend(wrong.cloned().map(super::event_fact));
    }

    /// Carries out the customer events among `facts`, and adds all of the facts to the outbox. Returns them as they
    /// are to be journaled. This blocks on the disk.
    pub fn save(
        &mut self,
        core: &Core,
        store: &StoreView<'_>,
        mut facts: Vec<Fact>,
    ) -> Result<Vec<Fact>, LaneError> {
        let mut records = Vec::new();
        for fact in &mut facts {
            if let Fact::Register {
                event: Event::Customer(event),
                ..
            } = fact
            {
                let now_ms = core.hybrid_clock.next_timestamp().wall_ms;
                records.extend(store.records_for_event(event, core.identity.store, now_ms)?);
            }
        }
        let note = OutboxNote {
            head: core.own_head(),
            facts: [self.facts.as_slice(), &facts].concat(),
        };
        let bytes = cbor4ii::serde::to_vec(Vec::new(), &note).expect("plain data always encodes");
        let directory = &core.customers;
        directory
            .db
            .merge_with_note(records, Some((NOTE, &bytes)))?;
        directory.news.notify_one();
        self.facts = note.facts;
        debug_assert!(self.facts.len() >= facts.len(), "the outbox has them all");
        Ok(facts)
    }

    /// Like [`RegisterOutbox::save`], for the events of the command `request`. Does nothing unless one of them
    /// changes a customer.
    pub fn save_events(
        &mut self,
        core: &Core,
        store: &StoreView<'_>,
        events: Vec<Event>,
        request: Option<&String>,
    ) -> Result<Vec<Event>, LaneError> {
        if !events.iter().any(Event::changes_customers) {
            return Ok(events);
        }
        let facts = events.into_iter().map(|event| Fact::Register {
            event,
            request: request.cloned(),
        });
        let saved = self.save(core, store, facts.collect())?;
        let events = saved.into_iter().filter_map(|fact| match fact {
            Fact::Register { event, .. } => Some(event),
            _ => None,
        });
        Ok(events.collect())
    }
}
