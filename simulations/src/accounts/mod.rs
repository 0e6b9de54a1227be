//! Keeps one account for each limited resource that customers can claim, such as a gift card, store credit,
//! points, a refundable receipt line, a limited offer, a voucher or a suspended cart.
//!
//! The accounts check the store from the outside. They record only what customers handed over and received,
//! at the moment a lane responded. They do not rely on journals, the store's commit order or the product's
//! own reservation rules. Any amount paid out beyond a resource's balance is an overpayment. The store may
//! raise an overspending exception only for a resource that really was overspent.
//!
//! An overpayment is a *risk loss* instead if a lane told its cashier that it spent at least that much of the
//! same resource without confirmation.
//!
//! A lane executes a command at some unknown moment between the request and the response. That uncertainty is
//! resolved in favor of the party being checked; see [`Favor`].

mod charges;
mod receipts;

use std::collections::BTreeMap;
use std::fmt;

use catalog::CustomerId;
use derive_more::Display;
use itertools::Itertools;
use model::{CartId, Receipt};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use tokio::time::Instant;

use crate::customers::ReturnSource;
use crate::fixtures::{credit_limit_minor, limited_offers};
use crate::money_trail::{RecordedRisks, TerminalLog};
use crate::scenario::{Cents, Scenario};
use charges::Charges;
use receipts::ReceiptHistory;
pub use receipts::spent_resources;

/// A resource that can be spent only once, or only up to its balance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TrackedResource {
    /// A gift card. The balance is in cents.
    GiftCard(String),
    /// Store credit. The balance is in cents.
    StoreCredit(String),
    /// A customer's loyalty points. The balance is in points.
    Points(CustomerId),
    /// A receipt line that can be refunded. The balance is in thousandths of a unit.
    Line(ReturnSource),
    /// A promotion with a redemption limit, either store-wide or per customer.
    Offer(&'static str, Option<CustomerId>),
    Voucher(String),
    /// A single-use coupon, identified by its serial number.
    Coupon(String),
    /// A customer's charge account. The balance is the credit still available, in cents.
    OnAccount(CustomerId),
    /// A suspended cart, identified by its ticket number. It can be resumed once.
    SuspendedCart(String),
}

impl TrackedResource {
    /// The balance before anything is added or spent.
    fn initial_balance(&self) -> i64 {
        match self {
            TrackedResource::Offer(promotion, customer) => {
                let limit = limited_offers().iter().find(|limit| {
                    limit.promotion == *promotion && limit.is_store_wide == customer.is_none()
                });
                limit.map_or(0, |limit| i64::from(limit.times))
            }
            TrackedResource::Voucher(_) | TrackedResource::Coupon(_) => 1,
            TrackedResource::OnAccount(_) => credit_limit_minor(),
            _ => 0,
        }
    }

    /// The identifiers that an exception message must contain to refer to this resource.
    fn identifiers(&self) -> Vec<String> {
        match self {
            TrackedResource::StoreCredit(number) => {
                vec![model::BearerCode::from(number.as_str()).store_credit_label()]
            }
            TrackedResource::GiftCard(number)
            | TrackedResource::Voucher(number)
            | TrackedResource::Coupon(number)
            | TrackedResource::SuspendedCart(number) => {
                vec![number.clone()]
            }
            TrackedResource::Points(customer) | TrackedResource::OnAccount(customer) => {
                vec![customer.to_string()]
            }
            TrackedResource::Line((receipt, line)) => vec![receipt.clone(), line.to_string()],
            TrackedResource::Offer(promotion, _) => vec![(*promotion).to_owned()],
        }
    }

    /// Returns whether a human-readable message mentions this resource.
    pub fn is_named_in(&self, text: &str) -> bool {
        let words = text
            .split_whitespace()
            .map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()))
            .collect_vec();
        // Don't mistake a lane number for a line number.
        let is_named = |name: &String| {
            words
                .array_windows()
                .any(|&[before, word]| before != "register" && word == name)
        };
        let is_masked = match self {
            TrackedResource::GiftCard(number) => {
                text.contains(&format!("…{} ", &number[number.len().saturating_sub(4)..]))
            }
            _ => false,
        };
        is_masked || self.identifiers().iter().all(is_named)
    }
}

impl fmt::Display for TrackedResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::GiftCard(number) => write!(f, "gift card {number}"),
            Self::StoreCredit(number) => write!(f, "store credit {number}"),
            Self::Points(customer) => write!(f, "points of customer {customer}"),
            Self::Line((receipt, line)) => write!(f, "line {line} of receipt {receipt}"),
            Self::Offer(promotion, None) => write!(f, "offer {promotion}"),
            Self::Offer(promotion, Some(customer)) => {
                write!(f, "offer {promotion} to customer {customer}")
            }
            Self::Voucher(number) => write!(f, "voucher {number}"),
            Self::Coupon(number) => write!(f, "coupon {number}"),
            Self::OnAccount(customer) => write!(f, "credit limit of customer {customer}"),
            Self::SuspendedCart(ticket) => write!(f, "payments on the cart with ticket {ticket}"),
        }
    }
}

/// The timing of a lane's response, as the customer observed it.
#[derive(Clone, Debug)]
pub struct ObservedResponse {
    pub lane: String,
    pub requested_at: Instant,
    pub responded_at: Instant,
    /// Virtual milliseconds since the simulation began.
    pub at_ms: u64,
}

impl ObservedResponse {
    /// Returns a response that `lane` gives now, at `at_ms` on the timeline.
    pub fn now(lane: &str, requested_at: Instant, at_ms: u64) -> Self {
        Self {
            lane: lane.to_owned(),
            requested_at,
            responded_at: Instant::now(),
            at_ms,
        }
    }
}

/// A change to an account, in the units of its resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Added(i64),
    /// The balance decreased without anything being paid out.
    Forfeited(i64),
    /// A customer received `units` of the resource, worth `minor` cents.
    PaidOut {
        units: i64,
        minor: i64,
    },
}

#[derive(Clone, Debug)]
struct Entry {
    change: Change,
    /// The id of the receipt or suspend ticket that records the change.
    document: String,
    /// `None` if the customer got no response, in which case the change may or may not have happened.
    response: Option<ObservedResponse>,
}

/// The party that gets the benefit of the doubt when the order of events is uncertain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Favor {
    /// Used to check whether the store paid out too much.
    Store,
    /// Used to check an exception that claims a customer overspent.
    Customer,
}

/// The amount paid out beyond the available balance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Excess {
    units: i64,
    minor: i64,
}

#[derive(Debug, Default)]
struct Account(Vec<Entry>);

impl Account {
    /// Sums the payouts that exceeded the balance at the time they were made.
    fn excess(&self, initial_balance: i64, favor: Favor) -> Excess {
        let entries = self.0.iter().filter_map(|entry| entry.position(favor));
        let mut held = initial_balance;
        let mut excess = Excess::default();
        for (_, change) in entries.sorted_by_key(|(at, _)| *at) {
            match change {
                Change::Added(units) => held += units,
                Change::Forfeited(units) => held -= units,
                Change::PaidOut { units, minor } => {
                    let covered = held.clamp(0, units);
                    held -= covered;
                    excess.units += units - covered;
                    excess.minor += minor * (units - covered) / units.max(1);
                }
            }
        }
        excess
    }
}

/// An entry's position when the entries in an account are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Position {
    First,
    /// The entry happened at this instant. The flag breaks ties, so that an entry that helps the favored
    /// party sorts first.
    At(Instant, bool),
    Last,
}

impl Entry {
    /// Returns the position for this entry that most benefits the favored party, along with the entry's
    /// change. Returns `None` if that party is better off without the entry.
    fn position(&self, favor: Favor) -> Option<(Position, Change)> {
        let helps = matches!(self.change, Change::Added(_)) == (favor == Favor::Store);
        let place = match (&self.response, helps) {
            (Some(response), true) => Position::At(response.requested_at, false),
            (Some(response), false) => Position::At(response.responded_at, true),
            (None, true) if matches!(self.change, Change::PaidOut { .. }) => Position::Last,
            (None, true) => Position::First,
            (None, false) => return None,
        };
        Some((place, self.change))
    }
}

/// A resource that paid out more than its balance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Display)]
#[display("{} overpaid on {resource}, paid out {}", Cents(*minor), payouts.iter().join(", "))]
pub struct Overpayment {
    pub resource: String,
    /// The excess, in cents.
    pub minor: i64,
    /// Every payout from the resource.
    pub payouts: Vec<ResourcePayout>,
}

/// An amount that a customer received from a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Display)]
#[display("{} at {lane} at {:.3} s ({document})", Cents(*minor), *at_ms as f64 / 1000.0)]
pub struct ResourcePayout {
    pub at_ms: u64,
    pub lane: String,
    /// The id of the receipt or suspend ticket that records the payout.
    pub document: String,
    pub minor: i64,
}

#[derive(Default)]
struct Inner {
    accounts: BTreeMap<TrackedResource, Account>,
    history: ReceiptHistory,
    charges: Charges,
    terminals: TerminalLog,
    risks: RecordedRisks,
    /// When points were tendered, for each cart that was paid with reserved points.
    points_tendered: BTreeMap<CartId, ObservedResponse>,
    /// The units of each resource that lanes spent at a recorded risk.
    risked: BTreeMap<TrackedResource, i64>,
    /// Whether customer accounts have a credit limit.
    has_credit_limits: bool,
    /// Whether the built-in store takes back a line's full-price units before its discounted ones.
    returns_full_price_first: bool,
}

#[derive(Default)]
pub struct Accounts(Mutex<Inner>);

impl Accounts {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock()
    }

    pub fn new(scenario: &Scenario) -> Accounts {
        let partial_returns = scenario.settings.get("partial_returns");
        Accounts(Mutex::new(Inner {
            has_credit_limits: scenario.has_credit_limit(),
            returns_full_price_first: partial_returns == Some(&"keep-benefit".into()),
            ..Inner::default()
        }))
    }

    /// Records an operation that a terminal approved.
    pub fn record_approval(
        &self,
        operation: &model::CardOperation,
        approval: &model::CardApproval,
    ) {
        self.lock().terminals.record_approval(operation, approval);
    }

    pub fn with_charges<T>(&self, access: impl FnOnce(&mut Charges) -> T) -> T {
        access(&mut self.lock().charges)
    }

    pub fn terminal_log(&self) -> TerminalLog {
        let inner = self.lock();
        let mut log = inner.terminals.clone();
        log.declined.extend(inner.charges.declined().cloned());
        log
    }

    /// Records the risk in an event that a cashier saw, if there is one.
    pub fn observe_risk(&self, event: &model::Event) {
        self.lock().risks.observe(event);
    }

    /// Treats a sale's reservations as risked, although its lane could not know that.
    pub fn assume_risk(&self, cart: CartId, reservations: &[model::Reservation]) {
        self.lock().risks.record(cart, reservations.iter());
    }

    pub fn risks(&self) -> RecordedRisks {
        self.lock().risks.clone()
    }

    /// Returns the number of payouts that customers received from all resources.
    pub fn payout_count(&self) -> usize {
        let inner = self.lock();
        let entries = inner.accounts.values().flat_map(|account| &account.0);
        entries.filter_map(Entry::payout).count()
    }

    pub fn record_points_tendered(&self, cart: CartId, response: ObservedResponse) {
        self.lock().points_tendered.insert(cart, response);
    }

    /// Records that a person or a setting accepted the risk of overspending a resource by `units`.
    pub fn record_risk(&self, resource: TrackedResource, units: i64) {
        *self.lock().risked.entry(resource).or_default() += units;
    }

    /// Returns the total of the overpayments that recorded risks explain, in cents.
    pub fn risk_losses_minor(&self) -> i64 {
        let inner = self.lock();
        let losses = inner.accounts.iter().filter_map(|(resource, account)| {
            let excess = account.excess(resource.initial_balance(), Favor::Store);
            inner.was_risked(resource, excess).then_some(excess.minor)
        });
        losses.sum()
    }

    /// Returns the resources whose total payouts exceed their total funding, regardless of order.
    pub fn overdrawn_resources(&self) -> Vec<TrackedResource> {
        self.balances()
            .into_iter()
            .filter_map(|(resource, left)| (left < 0).then_some(resource))
            .collect()
    }

    /// Returns the remaining balance of every resource that was used.
    pub fn balances(&self) -> BTreeMap<TrackedResource, i64> {
        let mut balances = BTreeMap::new();
        for (resource, account) in &self.lock().accounts {
            let mut left = resource.initial_balance();
            for entry in &account.0 {
                match entry.change {
                    Change::Added(units) => left += units,
                    Change::PaidOut { units, .. } if entry.response.is_some() => left -= units,
                    Change::PaidOut { .. } | Change::Forfeited(_) => {}
                }
            }
            balances.insert(resource.clone(), left);
        }
        balances
    }

    /// Records a receipt that a customer received.
    pub fn record_receipt(&self, receipt: &Receipt, response: ObservedResponse) {
        self.lock().record_receipt(receipt, Some(&response));
    }

    /// Records receipts that are in the store's ledger but never reached a customer. This happens when a lane
    /// completes a sale and crashes before responding.
    pub fn record_unacknowledged(&self, receipts: &[Receipt]) {
        let mut inner = self.lock();
        for receipt in receipts {
            if !inner.history.contains(receipt) {
                inner.record_receipt(receipt, None);
            }
        }
    }

    /// Like [`Accounts::record_unacknowledged`], for a salvaged receipt. Its card payments are recorded separately.
    pub fn record_salvaged(&self, receipt: &Receipt) {
        let mut receipt = receipt.clone();
        receipt.tenders.retain(|it| it.card().is_none());
        self.lock().record_receipt(&receipt, None);
    }

    /// Records that a customer received a ticket for a suspended cart.
    pub fn record_suspend(&self, ticket: &str, response: ObservedResponse) {
        let resource = TrackedResource::SuspendedCart(ticket.to_owned());
        self.lock()
            .add(resource, Change::Added(1), ticket, Some(&response));
    }

    /// Records that a lane was asked to resume a cart.
    pub fn begin_resume(&self, ticket: &str) {
        let change = Change::PaidOut { units: 1, minor: 0 };
        let resource = TrackedResource::SuspendedCart(ticket.to_owned());
        self.lock().add(resource, change, ticket, None);
    }

    /// Records a lane's response to a resume request. `paid` is the cash already paid on the cart, or `None`
    /// if the lane refused.
    pub fn finish_resume(&self, ticket: &str, paid: Option<(i64, ObservedResponse)>) {
        let mut inner = self.lock();
        let resource = TrackedResource::SuspendedCart(ticket.to_owned());
        let account = inner.accounts.entry(resource.clone()).or_default();
        if let Some(begun) = account.0.iter().position(|entry| entry.response.is_none()) {
            account.0.remove(begun);
        }
        if let Some((minor, response)) = paid {
            inner.add(
                resource,
                Change::PaidOut { units: 1, minor },
                ticket,
                Some(&response),
            );
        }
    }

    /// Returns whether a resource was, or may have been, spent beyond its balance.
    pub fn was_overspent(&self, resource: &TrackedResource) -> bool {
        self.lock().accounts.get(resource).is_some_and(|account| {
            account
                .excess(resource.initial_balance(), Favor::Customer)
                .units
                > 0
        })
    }

    /// Returns every resource that definitely paid out more than its balance and its recorded risks.
    pub fn overpayments(&self) -> Vec<Overpayment> {
        let inner = self.lock();
        let excess = inner.accounts.iter().filter_map(|(resource, account)| {
            let excess = account.excess(resource.initial_balance(), Favor::Store);
            (excess.minor > 0 && !inner.was_risked(resource, excess)).then(|| Overpayment {
                resource: resource.to_string(),
                minor: excess.minor,
                payouts: account.0.iter().filter_map(Entry::payout).collect(),
            })
        });
        excess.collect()
    }
}

impl Entry {
    fn payout(&self) -> Option<ResourcePayout> {
        let (Change::PaidOut { minor, .. }, Some(response)) = (self.change, &self.response) else {
            return None;
        };
        Some(ResourcePayout {
            at_ms: response.at_ms,
            lane: response.lane.clone(),
            document: self.document.clone(),
            minor,
        })
    }
}

impl Inner {
    fn was_risked(&self, resource: &TrackedResource, excess: Excess) -> bool {
        self.risked
            .get(resource)
            .is_some_and(|units| excess.units <= *units)
    }

    fn add(
        &mut self,
        resource: TrackedResource,
        change: Change,
        document: &str,
        response: Option<&ObservedResponse>,
    ) {
        if matches!(resource, TrackedResource::OnAccount(_)) && !self.has_credit_limits {
            return;
        }
        self.accounts.entry(resource).or_default().0.push(Entry {
            change,
            document: document.to_owned(),
            response: response.cloned(),
        });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// A change with its request and response times in seconds, or `None` if there was no response.
    type TimedChange = (Change, Option<(u64, u64)>);

    const PAID_OUT: Change = Change::PaidOut {
        units: 2000,
        minor: 2000,
    };

    #[tokio::test(start_paused = true)]
    async fn excess_depends_on_which_party_is_favored() {
        let begun = Instant::now();
        let check = |happened: &[TimedChange], expected: [i64; 2]| {
            let entries = happened.iter().map(|(change, at)| Entry {
                change: *change,
                document: "R".to_owned(),
                response: at.map(|(requested_at, responded_at)| ObservedResponse {
                    lane: "lane-1".to_owned(),
                    requested_at: begun + Duration::from_secs(requested_at),
                    responded_at: begun + Duration::from_secs(responded_at),
                    at_ms: responded_at * 1000,
                }),
            });
            let account = Account(entries.collect());
            let excess = [Favor::Store, Favor::Customer].map(|d| account.excess(0, d).minor);
            assert_eq!(excess, expected, "{happened:?}");
        };
        let loaded = (Change::Added(2000), Some((1, 1)));
        let paid = (PAID_OUT, Some((2, 2)));
        let paid_again = (PAID_OUT, Some((3, 3)));
        check(&[loaded, paid], [0, 0]);
        check(&[loaded, paid, paid_again], [2000, 2000]);
        // Loading the card later does not make up for an earlier overpayment.
        let later = (Change::Added(2000), Some((4, 4)));
        check(&[loaded, paid, paid_again, later], [2000, 2000]);
        // The card was loaded concurrently with the payout, or at an unknown time.
        check(&[(Change::Added(2000), Some((1, 5))), paid], [0, 2000]);
        check(&[(Change::Added(2000), None), paid], [0, 2000]);
        check(&[loaded, paid, (PAID_OUT, None)], [0, 2000]);
        // A forfeited amount is not a payout.
        check(
            &[loaded, paid, (Change::Forfeited(2000), Some((3, 3)))],
            [0, 0],
        );
        check(
            &[loaded, (Change::Forfeited(500), Some((2, 2))), paid_again],
            [500, 500],
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_risk_excuses_only_its_own_resource_and_amount() {
        let card = |number: &str| TrackedResource::GiftCard(number.to_owned());
        let check = |risked: &str, units, expected: (usize, i64)| {
            let accounts = Accounts::default();
            let response = ObservedResponse::now("lane-1", Instant::now(), 0);
            accounts
                .lock()
                .add(card("G-1"), PAID_OUT, "R", Some(&response));
            accounts.record_risk(card(risked), units);
            let found = (accounts.overpayments().len(), accounts.risk_losses_minor());
            assert_eq!(found, expected, "{risked} {units}");
        };
        check("G-1", 2000, (0, 2000));
        check("G-1", 1999, (1, 0));
        check("G-2", 2000, (1, 0));
    }

    #[test]
    fn resource_names_match_whole_words_only() {
        let check = |resource: &TrackedResource, text: &str, expected: bool| {
            assert_eq!(resource.is_named_in(text), expected, "{resource}: {text}");
        };
        let line = TrackedResource::Line(("1-000012".to_owned(), 3));
        check(&line, "More of line 3 of receipt 1-000012 came back.", true);
        check(
            &line,
            "More of line 4 of receipt 1-000012 came back.",
            false,
        );
        let card = TrackedResource::GiftCard("G-lane-4-7".to_owned());
        check(&card, "Gift card G-lane-4-7, on lane 3f.", true);
        check(&card, "Gift card …-4-7 was overspent.", true);
        check(&card, "Gift card …4-76 was overspent.", false);
        check(&card, "Gift card G-lane-4-76, on lane 3f.", false);
    }
}
