//! What a command comes to, and what the open cart costs, by what the lane knows at that moment.

use std::sync::Arc;

use api::Problem;
use catalog::{Reference, Settings};
use ledger::{Head, StoreView, TableError};
use sale::{Context, Event, LocalTime, Need, Refusal, Rights, Scarce, Signing, Undecided, price};

use super::{Priced, RegisterRequest, Task};
use crate::CardTerminal;
use crate::queries::LaneQueries;
use crate::register::rights::is_cut_off;
use crate::tentative::LaneTables;

/// The store as a group of commands finds it.
pub struct Moment<'a> {
    queries: LaneQueries<'a>,
    settings: Arc<Settings>,
    now: LocalTime,
}

pub fn unreadable(error: &dyn std::fmt::Display) -> Problem {
    Problem::Unavailable {
        message: format!("The store's data cannot be read: {error}"),
    }
}

/// What a command leads to.
pub enum Decision {
    /// Its events, and the refusal where it was refused.
    Made(Vec<Event>, Option<Problem>),
    /// These are to be fetched first.
    Needs(Vec<Need>),
}

impl Task {
    pub(super) fn moment<'a>(&mut self, tables: &'a LaneTables<'a>) -> Moment<'a> {
        let parts = &self.parts;
        let queries = LaneQueries::new(tables, &parts.sources);
        self.follow_cluster_version(&queries.store);
        let settings = queries.store.settings();
        let wall_ms = self.parts.core.clock.wall_ms();
        let now = self.time.at(wall_ms, &settings.time_zone);
        Moment {
            queries,
            settings,
            now,
        }
    }

    /// Where it cannot be read, entries are written in the version before: that never falls.
    fn follow_cluster_version(&mut self, store: &StoreView<'_>) {
        if let Ok(version) = store.cluster_version() {
            self.cluster_version = version;
        }
    }

    pub(super) fn decide(&mut self, moment: &Moment<'_>, question: &RegisterRequest) -> Decision {
        let decided = self.try_decide(moment, question);
        decided.unwrap_or_else(|problem| Decision::Made(Vec::new(), Some(problem)))
    }

    fn try_decide(
        &mut self,
        moment: &Moment<'_>,
        RegisterRequest { input, lookups }: &RegisterRequest,
    ) -> Result<Decision, Problem> {
        let Task { parts, books, .. } = self;
        let register = &self.now.register;
        let Moment {
            queries,
            settings,
            now,
        } = moment;
        let store = &queries.store;
        let pinned = match &register.working().cart {
            Some(cart) => cart.book,
            None => store.version(),
        };
        let book = books.at(pinned, store).map_err(|e| unreadable(&e))?;
        let newest = books.at(store.version(), store);
        let newest = newest.map_err(|e| unreadable(&e))?;
        let shares = parts.sources.rights.shares();
        let context = Context {
            reference: store,
            book: &book,
            newest: &newest,
            in_training: false,
            now: *now,
            store: parts.core.identity.store,
            lane: parts.core.identity.lane,
            lane_number: parts.core.identity.number,
            lane_name: &parts.core.identity.lane_name,
            queries,
            lookups: Some(lookups),
            rights: Rights::of(&shares, is_cut_off(&parts.raft.borrow())),
            terminal: parts.terminal.as_ref().map(|terminal| terminal.name()),
            keyed_hash: &|text| keyed_hash(&parts.hash_key, text),
            pin_matches: parts.pin_check.as_ref(),
        };
        let decision = input.decide(register, &context);
        store.check().map_err(|e| unreadable(&e))?;
        Ok(match decision {
            Ok(mut events) => {
                note_place(&mut events, self.now.head);
                note_route(&mut events, parts.terminal.as_deref());
                parts.sources.rights.spend(&events);
                if let Some(Event::DateConfirmed { at, .. }) = events.last_mut() {
                    *at = self.time.rezoned(*at, &settings.time_zone);
                }
                Decision::Made(events, None)
            }
            Err(Undecided::Refused(refusal)) => {
                let unknown = unknown(&refusal).filter(|_| queries.is_behind());
                let refusal = unknown.map_or(refusal, |what| Refusal::NotConfirmed {
                    what: what.name().said(settings.language),
                });
                let events = input.events_of_refusal(register, &refusal, &context);
                Decision::Made(events, Some(Problem::refused(refusal, settings.language)))
            }
            Err(Undecided::Needs(needs)) => Decision::Needs(needs),
        })
    }

    pub(super) fn price_cart(&mut self, moment: &Moment<'_>) -> Result<Option<Priced>, TableError> {
        let Some(cart) = &self.now.register.working().cart else {
            return Ok(None);
        };
        let store = &moment.queries.store;
        let book = self.books.at(cart.book, store)?;
        let (at, newest_total) = match cart.phase {
            sale::CartPhase::Paying { at, .. } => (at, None),
            sale::CartPhase::Selling => {
                let newest = self.books.at(store.version(), store)?;
                let total = sale::newest_total(cart, store, &newest, moment.now);
                (moment.now, total)
            }
        };
        let used_up = sale::used_up(cart, &book, at, is_cut_off(&self.parts.raft.borrow()));
        let totals = price(cart, &book, at, moment.settings.currency);
        let hints = sale::hints(cart, &book, at, &totals);
        Ok(Some(Priced {
            totals,
            hints,
            used_up,
            newest_total,
        }))
    }
}

/// What a refusal says does not exist. A lane that is still reading its siblings' entries cannot know that.
fn unknown(refusal: &Refusal) -> Option<Scarce> {
    match refusal {
        Refusal::UnknownSlip { slip } => Some(Scarce::Slip(slip.clone())),
        Refusal::UnknownGiftCard { number } => Some(Scarce::GiftCard(number.clone())),
        Refusal::UnknownCredit { number } => Some(Scarce::CreditNote(number.clone())),
        _ => None,
    }
}

fn keyed_hash(key: &[u8; 32], text: &str) -> u64 {
    let hash = blake3::keyed_hash(key, text.as_bytes());
    u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

/// Says where the journal stood when a signing device began.
fn note_place(events: &mut [Event], head: Head) {
    if let [Event::Signing { what, .. }] = events
        && let Signing::Begun { after, .. } = what
    {
        *after = head.next_seq - 1;
    }
}

/// Says how a lane that takes the sale over reaches the card terminal.
fn note_route(events: &mut [Event], terminal: Option<&dyn CardTerminal>) {
    for event in events {
        if let Event::CardAsked { ask } = event
            && ask.inherited.is_none()
            && ask.route.is_none()
        {
            ask.route = terminal.map(CardTerminal::route);
        }
    }
}
