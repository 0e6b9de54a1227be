//! The inputs and the result of deciding a command.
//!
//! A decision may depend on external data: the weight on the scale, head office's data on returned items, a
//! reservation from the store, or a peer's latest entries.
//!
//! A decision never blocks. It records each missing input and continues with the data it has. If anything was
//! missing, the result is [`DecideError::Needs`], so the caller can fetch everything at once and decide the
//! command again. (Haxl batches data fetches in the same way: Marlow et al., "There is no fork", ICFP 2014.)
//! Nothing is fetched twice for one command. If an input is unavailable, the command either proceeds without
//! it or is refused.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{Employee, Locale, Reference, Settings};
use model::{
    Cart, CartPhase, Event, LaneId, LimitedResource, Line, LocalTime, OverrideReason, Pin, Receipt,
    ReceiptCode, Refusal, Reservation, ReturnedQuantities, Share, Shortage, StoreId, Totals,
};
use money::{Currency, Money, Quantity};
use promotions::CompiledBook;

use crate::{BalanceElsewhere, LiveQueries, StoreQueries, price_cart};

/// Everything needed to decide a command, other than the register and the command itself.
pub struct Context<'a> {
    pub reference: &'a dyn Reference,
    /// The version of the promotions that the open cart uses, or the latest version if no cart is open.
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
    pub live: &'a dyn LiveQueries,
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

pub(crate) type Result<T = (), E = Refusal> = std::result::Result<T, E>;

pub(crate) type Decision = Result<Vec<Event>>;

/// The limited resources that a lane may spend while it decides a command.
#[derive(Clone, Copy, Debug)]
pub struct Reservations<'a> {
    pub(crate) shares: Option<&'a [Share]>,
    pub(crate) is_offline: bool,
    /// See [`Reservations::at_accepted_risk`].
    pub(crate) is_risk_accepted: bool,
    /// See [`Reservations::provisional`].
    pub(crate) is_provisional: bool,
    /// The employee who accepts the risk for this command.
    pub(crate) risked_by: Option<&'a OverrideReason>,
    /// The amount the lane has risked today, in minor units.
    pub(crate) risked_minor: i64,
}

/// Returns the quantities being returned in this sale, by receipt.
pub(crate) fn returned_quantities(cart: &Cart) -> BTreeMap<&str, ReturnedQuantities> {
    let mut returns: BTreeMap<&str, ReturnedQuantities> = BTreeMap::new();
    for (receipt, line, milli) in cart.live_lines().filter_map(Line::receipted_return) {
        *returns
            .entry(receipt.as_str())
            .or_default()
            .entry(line)
            .or_default() += milli;
    }
    returns
}

/// The maximum number of fetch rounds per command. After that, the command is decided with the data
/// available.
const ROUNDS_MAX: usize = 5;

/// Something that has to be fetched before a command can be decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Need {
    /// The weight on the lane's scale.
    Weight,
    /// A share of a limited resource.
    Reservation(Reservation),
    /// The amount of a gift card, points or account balance that other stores hold. Nothing is transferred.
    ChainBalance(LimitedResource),
    /// The transfer of a balance, coupon, voucher or receipt that another store may hold. `is_awaited` is set if
    /// the command's outcome depends on it.
    ChainResource {
        resource: LimitedResource,
        is_awaited: bool,
    },
    /// The latest journal entries of the lane with this number.
    Journal(u32),
    /// Head office's data for the receipt with this code ([`ReceiptCode::to_full_code`]). The data lists the
    /// returns made in other stores. If another store issued the receipt, it also includes the receipt
    /// itself.
    Receipt(String),
}

/// The reason a command did not produce events.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::From)]
pub enum DecideError {
    #[from]
    Refused(Refusal),
    /// Data is missing. Fetch it, call [`Lookups::record_fetched`], and decide the command again.
    Needs(Vec<Need>),
}

/// The data fetched so far for one command, and the data it still needs.
#[derive(Debug, Default)]
pub struct Lookups {
    /// The needs that were already fetched or found to be unavailable.
    done: Vec<Need>,
    rounds: usize,
    weight: Option<Quantity>,
    shortages: Vec<(LimitedResource, Shortage)>,
    missing: RefCell<Vec<Need>>,
}

impl Lookups {
    /// Records that these needs were looked up, and stores the weight if the scale reported one. Head
    /// office's responses are read through [`LiveQueries`].
    pub fn record_fetched(&mut self, needs: Vec<Need>, weight: Option<Quantity>) {
        self.done.extend(needs);
        self.rounds += 1;
        self.weight = weight.or(self.weight);
    }

    /// Records that the store granted less of a resource than was requested.
    pub fn record_shortage(&mut self, resource: LimitedResource, reason: Shortage) {
        self.shortages.push((resource, reason));
    }

    fn request(&self, need: Need) {
        let mut missing = self.missing.borrow_mut();
        let is_new = !self.done.contains(&need) && !missing.contains(&need);
        if is_new && self.rounds < ROUNDS_MAX {
            missing.push(need);
        }
    }
}

/// Returns the final result of a decision. If data is still missing, returns [`DecideError::Needs`] instead
/// of the events or the refusal, because the missing data may change the outcome.
pub fn finish_decision(decision: Decision, ctx: &Context<'_>) -> Result<Vec<Event>, DecideError> {
    match ctx.lookups.map(|lookups| lookups.missing.take()) {
        Some(needs) if !needs.is_empty() => Err(DecideError::Needs(needs)),
        _ => Ok(decision?),
    }
}

impl<'a> Context<'a> {
    /// Returns a context for an unnamed lane with no terminal, lookups or contention. It accepts no PIN and has
    /// no hash key, so a lane that decides commands must set `pin_matches` and `keyed_hash`.
    pub fn new(
        reference: &'a dyn Reference,
        live: &'a dyn LiveQueries,
        book: &'a CompiledBook,
        now: LocalTime,
        store: StoreId,
        lane: LaneId,
        lane_number: u32,
    ) -> Self {
        Context {
            reference,
            queries: live.recorded(),
            live,
            book,
            latest_book: book,
            now,
            store,
            lane,
            lane_number,
            in_training: false,
            lane_name: "",
            lookups: None,
            reservations: Reservations::UNCONTENDED,
            terminal: None,
            keyed_hash: &|_| 0,
            pin_matches: &|_, _| false,
        }
    }

    pub(crate) fn settings(&self) -> Arc<Settings> {
        self.reference.settings()
    }

    pub(crate) fn currency(&self) -> Currency {
        self.settings().currency
    }

    pub(crate) fn locale(&self) -> Locale {
        self.settings().locale()
    }

    /// Returns an amount in the store's currency.
    pub(crate) fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency())
    }

    /// Prices a cart now, with the book that the open sale is pinned to.
    pub(crate) fn price(&self, cart: &Cart) -> Totals {
        price_cart(cart, self.book, self.now, self.currency())
    }

    /// Returns the name of a resource in the store's language.
    pub(crate) fn name_of(&self, resource: &LimitedResource) -> String {
        resource.display_name().localize(self.locale())
    }

    /// Requests the weight on the scale, and returns it if it has been fetched.
    pub(crate) fn request_weight(&self) -> Option<Quantity> {
        let lookups = self.lookups?;
        lookups.request(Need::Weight);
        lookups.weight
    }

    /// Requests a reservation from the store. If the store has denied the request, returns the reason.
    pub(crate) fn request_reservation(&self, reservation: &Reservation) -> Option<Shortage> {
        let lookups = self.lookups?;
        let denied = lookups
            .shortages
            .iter()
            .rfind(|(resource, _)| *resource == reservation.resource);
        // Do not repeat a denied request for a divisible resource: the store has already granted as much as
        // it can.
        if denied.is_none() || !reservation.is_divisible() {
            lookups.request(Need::Reservation(reservation.clone()));
        }
        denied.map(|(_, reason)| reason.clone())
    }

    /// Requests a chain-wide resource from head office. Returns whether another store may hold it.
    pub(crate) fn request_from_chain(&self, resource: LimitedResource, is_awaited: bool) -> bool {
        if self.in_training || !self.live.is_chain_wide(&resource) {
            return false;
        }
        let is_elsewhere = self.live.is_held_by_other_store(&resource);
        if let Some(lookups) = self.lookups {
            lookups.request(Need::ChainResource {
                resource,
                is_awaited,
            });
        }
        is_elsewhere
    }

    /// Asks head office how much of a balance the other stores hold. This changes nothing.
    pub(crate) fn look_up_balance(&self, resource: &LimitedResource) -> BalanceElsewhere {
        if self.in_training || !self.live.is_chain_wide(resource) {
            return BalanceElsewhere::Nothing;
        }

        let need = Need::ChainBalance(resource.clone());
        if let Some(lookups) = self.lookups
            && !lookups.done.contains(&need)
        {
            lookups.request(need);
            return BalanceElsewhere::Unanswered;
        }
        self.live.balance_elsewhere(resource)
    }

    /// Requests a lane's latest entries. Returns whether they have been fetched.
    pub(crate) fn request_journal(&self, lane: u32) -> bool {
        self.lookups.is_none_or(|lookups| {
            lookups.request(Need::Journal(lane));
            lookups.done.contains(&Need::Journal(lane))
        })
    }

    /// Requests a receipt from head office by its typed or scanned code. A receipt that this store issued and
    /// still holds needs no request.
    pub(crate) fn request_receipt(&self, text: &str) {
        let Some(lookups) = self.lookups else {
            return;
        };
        if ReceiptCode::parse(text).is_none() {
            return;
        }

        let id = ReceiptCode::to_local_id(text, self.store);
        if ReceiptCode::is_from_other_store(&id)
            || self.live.receipt(&id).is_none()
            || self
                .live
                .is_unconfirmed(&LimitedResource::Refund(id.into()))
        {
            lookups.request(Need::Receipt(ReceiptCode::to_full_code(text, self.store)));
        }
    }

    /// Asks the store that issued a receipt to hand it over, so that it is here when payment begins.
    pub(crate) fn borrow_receipt(&self, text: &str) {
        let id = ReceiptCode::to_local_id(text, self.store);
        let is_foreign = ReceiptCode::is_from_other_store(&id);
        let resource = LimitedResource::Refund(id.into());
        if is_foreign && self.live.is_unconfirmed(&resource) {
            self.request_from_chain(resource, true);
        }
    }

    /// Requests the customer's points from other stores, so that this store can deduct the points that the
    /// receipt earned.
    pub(crate) fn request_points(&self, receipt: &Receipt) {
        if let Some(customer) = &receipt.customer
            && receipt.totals.points_total() > 0
        {
            self.request_from_chain(LimitedResource::Points(customer.clone()), false);
        }
    }

    /// Requests any lookups that the sale's returns are missing, for example after a restart.
    pub(crate) fn request_return_data(&self, cart: &Cart) {
        for name in returned_quantities(cart).into_keys() {
            self.request_remote_receipt(name);
            if cart.phase == CartPhase::Selling
                && let Some(sold) = self.live.receipt(name)
            {
                // A refund at a risk must account for the latest returns that head office knows about.
                if self
                    .live
                    .is_unconfirmed(&LimitedResource::Refund(name.into()))
                {
                    self.request_receipt(name);
                }
                self.request_points(&sold.receipt);
            }
        }
    }

    /// Requests a receipt if it is from another store and is not known yet.
    pub(crate) fn request_remote_receipt(&self, receipt: &str) {
        if ReceiptCode::is_from_other_store(receipt) && self.live.receipt(receipt).is_none() {
            self.request_receipt(receipt);
        }
    }
}
