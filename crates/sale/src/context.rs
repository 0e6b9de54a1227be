//! The inputs and the result of a decision.

use catalog::{Employee, Reference};
use model::{Event, LaneId, LocalTime, Pin, Refusal, StoreId};
use promotions::CompiledBook;

use crate::{Lookups, Reservations, StoreQueries};

/// All inputs to a decision other than the register and the command.
pub struct Context<'a> {
    pub reference: &'a dyn Reference,
    /// The promotions pinned by the open cart, or the latest ones if no cart is open.
    pub book: &'a CompiledBook,
    /// The latest promotions.
    pub latest_book: &'a CompiledBook,
    /// Whether the register is in training mode. Refunds may then use any tender, because no real money
    /// moves.
    pub in_training: bool,
    pub now: LocalTime,
    pub store: StoreId,
    pub lane: LaneId,
    /// The lane's number within its store. Numbers are never reused.
    pub lane_number: u32,
    pub lane_name: &'a str,
    pub queries: &'a dyn StoreQueries,
    /// The data fetched for this command. `None` if fetching is not possible, in which case the decision uses
    /// local data only.
    pub lookups: Option<&'a Lookups>,
    pub reservations: Reservations<'a>,
    /// The name of this lane's card terminal, if it has one.
    pub terminal: Option<&'a str>,
    /// Hashes a string with a key private to this process, which makes the result unpredictable.
    pub keyed_hash: &'a dyn Fn(&str) -> u64,
    /// Verifies a PIN against an employee's PIN hash.
    pub pin_matches: &'a dyn Fn(&Employee, &Pin) -> bool,
}

pub(crate) type Decision = Result<Vec<Event>, Refusal>;
