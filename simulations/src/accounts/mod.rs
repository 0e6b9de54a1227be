//! One account for each scarce thing that customers have a claim to: a gift card, a credit note, points,
//! the refund of a receipt's line, a limited offer, a voucher, a basket that was put aside.
//!
//! The accounts judge the store from outside. They are fed what customers handed over and were given, as
//! they saw it at the moment at which a lane answered, and never a journal, the order in which the store
//! agreed on its entries, or the product's rules about who may spend what. A thing gives what it holds
//! and no more: what was given beyond that was overpaid, and only of such a thing may the store's
//! exceptions say that it was.
//!
//! A lane does what it is asked at some moment between the question and the answer. Whoever is accused
//! has the benefit of that doubt, see [`Doubt`].

mod charges;
mod receipts;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use catalog::CustomerId;
use sale::Receipt;
use serde::Serialize;
use tokio::time::Instant;

use crate::customers::ReturnSource;
use crate::goods::{LIMITS, OWED_MAX_MINOR};
use crate::scenario::{Cents, Scenario};
use charges::Charges;
use receipts::Kept;
pub use receipts::{things_given, things_touched};

/// Something that can be given once, or only so much of it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Thing {
    /// Holds cents.
    GiftCard(String),
    /// Holds cents.
    CreditNote(String),
    /// Holds points.
    Points(CustomerId),
    /// Holds thousandths of what was sold.
    Line(ReturnSource),
    /// A promotion that is given only so often, in the store or to a customer.
    Offer(&'static str, Option<CustomerId>),
    Voucher(String),
    /// A coupon that can be used once, with its own number.
    Coupon(String),
    /// Holds the cents that a customer may still owe.
    OnAccount(CustomerId),
    /// A basket that was put aside, by the number of its slip: it can be taken up once.
    Basket(String),
}

impl Thing {
    /// What it holds before anybody adds to it.
    fn first(&self) -> i64 {
        match self {
            Thing::Offer(promotion, _) => {
                let limit = LIMITS.iter().find(|limit| limit.promotion == *promotion);
                limit.map_or(0, |limit| i64::from(limit.times))
            }
            Thing::Voucher(_) | Thing::Coupon(_) => 1,
            Thing::OnAccount(_) => OWED_MAX_MINOR,
            _ => 0,
        }
    }

    /// The words by which an exception must name it.
    fn names(&self) -> Vec<String> {
        match self {
            Thing::CreditNote(number) => vec![sale::credit_note_label(number)],
            Thing::GiftCard(number)
            | Thing::Voucher(number)
            | Thing::Coupon(number)
            | Thing::Basket(number) => {
                vec![number.clone()]
            }
            Thing::Points(customer) | Thing::OnAccount(customer) => vec![customer.to_string()],
            Thing::Line((receipt, line)) => vec![receipt.clone(), line.to_string()],
            Thing::Offer(promotion, _) => vec![(*promotion).to_owned()],
        }
    }

    /// Whether a text for people names it.
    pub fn is_named_in(&self, text: &str) -> bool {
        let words: Vec<&str> = text
            .split_whitespace()
            .map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()))
            .collect();
        // A lane's number does not pass for that of a line.
        let is_named = |name: &String| {
            words
                .windows(2)
                .any(|pair| pair[0] != "lane" && pair[1] == name.as_str())
        };
        let is_masked = match self {
            Thing::GiftCard(number) => {
                text.contains(&format!("…{} ", &number[number.len().saturating_sub(4)..]))
            }
            _ => false,
        };
        is_masked || self.names().iter().all(is_named)
    }
}

impl fmt::Display for Thing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Thing::GiftCard(number) => write!(f, "gift card {number}"),
            Thing::CreditNote(number) => write!(f, "credit note {number}"),
            Thing::Points(customer) => write!(f, "points of customer {customer}"),
            Thing::Line((receipt, line)) => write!(f, "line {line} of receipt {receipt}"),
            Thing::Offer(promotion, None) => write!(f, "offer {promotion}"),
            Thing::Offer(promotion, Some(customer)) => {
                write!(f, "offer {promotion} to customer {customer}")
            }
            Thing::Voucher(number) => write!(f, "voucher {number}"),
            Thing::Coupon(number) => write!(f, "coupon {number}"),
            Thing::OnAccount(customer) => write!(f, "what customer {customer} may owe"),
            Thing::Basket(slip) => write!(f, "what was paid on the basket of slip {slip}"),
        }
    }
}

/// An answer as a customer got it.
#[derive(Clone, Debug)]
pub struct CustomerAnswer {
    pub lane: String,
    pub asked: Instant,
    pub heard: Instant,
    /// Virtual milliseconds since the simulation began.
    pub at_ms: u64,
}

/// What happened to an account, in the units of its thing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Added(i64),
    /// The thing holds less, and nobody was given that.
    Forfeited(i64),
    /// A customer was given so much of it, which was worth `minor`.
    Given {
        units: i64,
        minor: i64,
    },
}

#[derive(Clone, Debug)]
struct Entry {
    change: Change,
    /// The receipt or the slip that says so.
    paper: String,
    /// `None` where no customer got an answer: the lane may have done it or not.
    answer: Option<CustomerAnswer>,
}

/// Whom the time between a question and its answer excuses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Doubt {
    /// The store, which is said to have given too much.
    ForStore,
    /// The customer, of whom the store says so.
    ForCustomer,
}

/// What was given beyond what was held.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Beyond {
    units: i64,
    minor: i64,
}

#[derive(Debug, Default)]
struct Account(Vec<Entry>);

impl Account {
    /// What was given beyond what the thing held at that moment. `first` is what it held before.
    fn beyond(&self, first: i64, doubt: Doubt) -> Beyond {
        let mut entries: Vec<_> = self.0.iter().filter_map(|entry| entry.at(doubt)).collect();
        entries.sort_by_key(|(at, _)| *at);
        let (mut held, mut beyond) = (first, Beyond::default());
        for (_, change) in entries {
            match change {
                Change::Added(units) => held += units,
                Change::Forfeited(units) => held -= units,
                Change::Given { units, minor } => {
                    let covered = held.clamp(0, units);
                    held -= covered;
                    beyond.units += units - covered;
                    beyond.minor += minor * (units - covered) / units.max(1);
                }
            }
        }
        beyond
    }
}

/// Where an entry stands among the others of its account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    First,
    /// Of two at one moment the one that helps the accused comes first.
    At(Instant, bool),
    Last,
}

impl Entry {
    /// Where it counts so that it helps the accused most; `None` where it helps most by not counting.
    fn at(&self, doubt: Doubt) -> Option<(Place, Change)> {
        let helps = matches!(self.change, Change::Added(_)) == (doubt == Doubt::ForStore);
        let place = match (&self.answer, helps) {
            (Some(answer), true) => Place::At(answer.asked, false),
            (Some(answer), false) => Place::At(answer.heard, true),
            (None, true) if matches!(self.change, Change::Given { .. }) => Place::Last,
            (None, true) => Place::First,
            (None, false) => return None,
        };
        Some((place, self.change))
    }
}

/// A thing of which more was given than it held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Overpaid {
    pub thing: String,
    /// What was given too much, in cents.
    pub minor: i64,
    /// All that was given of it.
    pub given: Vec<Giving>,
}

/// What a customer was given of a thing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Giving {
    pub at_ms: u64,
    pub lane: String,
    /// The receipt or the slip that says so.
    pub paper: String,
    pub minor: i64,
}

impl fmt::Display for Overpaid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} too much: {}, given", Cents(self.minor), self.thing)?;
        for (number, given) in self.given.iter().enumerate() {
            let comma = if number == 0 { "" } else { "," };
            let at = given.at_ms as f64 / 1000.0;
            let (lane, paper) = (&given.lane, &given.paper);
            write!(
                f,
                "{comma} {} at {lane} at {at:.3} s ({paper})",
                Cents(given.minor)
            )?;
        }
        Ok(())
    }
}

#[derive(Default)]
struct Inner {
    accounts: BTreeMap<Thing, Account>,
    kept: Kept,
    charges: Charges,
    /// When a sale was paid with points that the store had granted.
    points_handed: BTreeMap<sale::CartId, CustomerAnswer>,
    /// Whether customers may owe only so much.
    limits_debts: bool,
}

#[derive(Default)]
pub struct Accounts(Mutex<Inner>);

impl Accounts {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn of(scenario: &Scenario) -> Accounts {
        Accounts(Mutex::new(Inner {
            limits_debts: scenario.every_tender,
            ..Inner::default()
        }))
    }

    /// A terminal charged a card, or gave money back to one.
    pub fn charged(&self, transaction: &str, minor: i64, terminal: &str, at_ms: u64) {
        let charges = &mut self.lock().charges;
        charges.made(transaction, minor, terminal, at_ms);
    }

    /// A terminal took a charge back.
    pub fn charge_taken_back(&self, transaction: &str) {
        self.lock().charges.taken_back(transaction);
    }

    /// Charges that do not stand on one receipt, in words.
    pub fn wrong_charges(&self) -> Vec<String> {
        self.lock().charges.wrong()
    }

    pub fn points_handed(&self, cart: sale::CartId, answer: CustomerAnswer) {
        self.lock().points_handed.insert(cart, answer);
    }

    /// The things of which more was given than they ever held, in whatever order.
    pub fn overdrawn(&self) -> Vec<Thing> {
        let all = self.left().into_iter();
        all.filter_map(|(thing, left)| (left < 0).then_some(thing))
            .collect()
    }

    /// What is left of each thing that was ever touched.
    pub fn left(&self) -> BTreeMap<Thing, i64> {
        let left = |account: &Account| -> i64 {
            account
                .0
                .iter()
                .map(|entry| match entry.change {
                    Change::Added(units) => units,
                    Change::Given { units, .. } if entry.answer.is_some() => -units,
                    Change::Given { .. } | Change::Forfeited(_) => 0,
                })
                .sum()
        };
        self.lock()
            .accounts
            .iter()
            .map(|(thing, account)| (thing.clone(), thing.first() + left(account)))
            .collect()
    }

    /// A customer was given a finished receipt.
    pub fn receipt(&self, receipt: &Receipt, answer: CustomerAnswer) {
        self.lock().receipt(receipt, Some(&answer));
    }

    /// Receipts that are in the store's books. Those that nobody was given their lanes printed all the same,
    /// before they could answer.
    pub fn unheard(&self, receipts: &[Receipt]) {
        let mut inner = self.lock();
        for receipt in receipts {
            if !inner.kept.knows(&receipt.id) {
                inner.receipt(receipt, None);
            }
        }
    }

    /// A customer was given a slip for a basket.
    pub fn put_aside(&self, slip: &str, answer: CustomerAnswer) {
        let basket = Thing::Basket(slip.to_owned());
        self.lock()
            .add(basket, Change::Added(1), slip, Some(&answer));
    }

    /// A lane is asked to take a basket up.
    pub fn begins_to_take_up(&self, slip: &str) {
        let change = Change::Given { units: 1, minor: 0 };
        let basket = Thing::Basket(slip.to_owned());
        self.lock().add(basket, change, slip, None);
    }

    /// A lane that was asked to take a basket up has answered: with it, and what had been paid on it in cash
    /// counts there, or with no.
    pub fn taken_up(&self, slip: &str, paid: Option<(i64, CustomerAnswer)>) {
        let mut inner = self.lock();
        let basket = Thing::Basket(slip.to_owned());
        let account = inner.accounts.entry(basket.clone()).or_default();
        if let Some(begun) = account.0.iter().position(|entry| entry.answer.is_none()) {
            account.0.remove(begun);
        }
        if let Some((minor, answer)) = paid {
            inner.add(
                basket,
                Change::Given { units: 1, minor },
                slip,
                Some(&answer),
            );
        }
    }

    /// Whether more was given of a thing than it held, or may have been.
    pub fn was_overspent(&self, thing: &Thing) -> bool {
        let inner = self.lock();
        let account = inner.accounts.get(thing);
        account.is_some_and(|account| account.beyond(thing.first(), Doubt::ForCustomer).units > 0)
    }

    /// What was given beyond what there was.
    pub fn overpaid(&self) -> Vec<Overpaid> {
        let inner = self.lock();
        let accounts = inner.accounts.iter();
        let beyond = accounts.filter_map(|(thing, account)| {
            let beyond = account.beyond(thing.first(), Doubt::ForStore);
            (beyond.minor > 0).then(|| Overpaid {
                thing: thing.to_string(),
                minor: beyond.minor,
                given: account.0.iter().filter_map(Entry::giving).collect(),
            })
        });
        beyond.collect()
    }
}

impl Entry {
    fn giving(&self) -> Option<Giving> {
        let (Change::Given { minor, .. }, Some(answer)) = (self.change, &self.answer) else {
            return None;
        };
        Some(Giving {
            at_ms: answer.at_ms,
            lane: answer.lane.clone(),
            paper: self.paper.clone(),
            minor,
        })
    }
}

impl Inner {
    fn add(&mut self, thing: Thing, change: Change, paper: &str, answer: Option<&CustomerAnswer>) {
        if matches!(thing, Thing::OnAccount(_)) && !self.limits_debts {
            return;
        }
        self.accounts.entry(thing).or_default().0.push(Entry {
            change,
            paper: paper.to_owned(),
            answer: answer.cloned(),
        });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// What happened, and the seconds at which a lane was asked for it and answered; without them nobody
    /// was answered.
    type Happened = (Change, Option<(u64, u64)>);

    const GIVEN: Change = Change::Given {
        units: 2000,
        minor: 2000,
    };

    #[tokio::test(start_paused = true)]
    async fn a_thing_gives_what_it_holds_and_doubt_is_for_the_accused() {
        let begun = Instant::now();
        let check = |happened: &[Happened], expected: [i64; 2]| {
            let entries = happened.iter().map(|(change, at)| Entry {
                change: *change,
                paper: "R".to_owned(),
                answer: at.map(|(asked, heard)| CustomerAnswer {
                    lane: "lane-1".to_owned(),
                    asked: begun + Duration::from_secs(asked),
                    heard: begun + Duration::from_secs(heard),
                    at_ms: heard * 1000,
                }),
            });
            let account = Account(entries.collect());
            let beyond = [Doubt::ForStore, Doubt::ForCustomer].map(|d| account.beyond(0, d).minor);
            assert_eq!(beyond, expected, "{happened:?}");
        };
        let loaded = (Change::Added(2000), Some((1, 1)));
        check(&[loaded, (GIVEN, Some((2, 2)))], [0, 0]);
        check(
            &[loaded, (GIVEN, Some((2, 2))), (GIVEN, Some((3, 3)))],
            [2000, 2000],
        );
        // What comes later pays for nothing before it.
        let later = (Change::Added(2000), Some((4, 4)));
        check(
            &[loaded, (GIVEN, Some((2, 2))), (GIVEN, Some((3, 3))), later],
            [2000, 2000],
        );
        // It was loaded while it was spent, or nobody knows when.
        check(
            &[(Change::Added(2000), Some((1, 5))), (GIVEN, Some((2, 2)))],
            [0, 2000],
        );
        check(
            &[(Change::Added(2000), None), (GIVEN, Some((2, 2)))],
            [0, 2000],
        );
        check(&[loaded, (GIVEN, Some((2, 2))), (GIVEN, None)], [0, 2000]);
        // What is forfeited nobody was given.
        check(
            &[
                loaded,
                (GIVEN, Some((2, 2))),
                (Change::Forfeited(2000), Some((3, 3))),
            ],
            [0, 0],
        );
        check(
            &[
                loaded,
                (Change::Forfeited(500), Some((2, 2))),
                (GIVEN, Some((3, 3))),
            ],
            [500, 500],
        );
    }

    #[test]
    fn an_exception_names_a_thing_in_words_of_their_own() {
        let check = |thing: Thing, text: &str, expected: bool| {
            assert_eq!(thing.is_named_in(text), expected, "{thing}: {text}");
        };
        let line = Thing::Line(("1-000012".to_owned(), 3));
        check(
            line.clone(),
            "More of line 3 of receipt 1-000012 came back.",
            true,
        );
        check(line, "More of line 4 of receipt 1-000012 came back.", false);
        let card = Thing::GiftCard("G-lane-4-7".to_owned());
        check(card.clone(), "Gift card G-lane-4-7, on lane 3f.", true);
        check(card.clone(), "Gift card …-4-7 was overspent.", true);
        check(card.clone(), "Gift card …4-76 was overspent.", false);
        check(card, "Gift card G-lane-4-76, on lane 3f.", false);
    }
}
