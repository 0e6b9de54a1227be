//! Searches for an allocation of tenders that explains a group of receipts.
//!
//! This is a multi-commodity flow. Each origin, such as one card charge, is a commodity. It enters a sale as a
//! tender, and leaves as a refund or goes into the items bought. From there, a return moves it into a later
//! sale. Each of these *legs* has a known amount and admits only certain origins. The receipts are explained
//! if all legs can be filled at once. One maximum flow per origin would not do, because the origins compete
//! for the same legs.

use std::collections::BTreeMap;

use super::simplex::Program;
use super::{Eligibility, MoneyTrail, TracedKind, TracedSale, TracedTender, TrailVerdict};
use crate::scenario::Cents;

/// The weight of every leg other than the last sale's purchases and refunds, which have a weight of 1. A
/// shortfall therefore appears where the money left the store.
const SETTLED_WEIGHT: i64 = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Origin<'a> {
    /// A kind of tender, with its charge or customer if the refund must go to the same one.
    Tender(TracedKind, &'a str),
    /// Value that a manager's approval or a recorded risk has freed from all rules.
    Approved,
}

const CASH: Origin<'static> = Origin::Tender(TracedKind::Cash, "");
const STORE_CREDIT: Origin<'static> = Origin::Tender(TracedKind::StoreCredit, "");
const EBT: Origin<'static> = Origin::Tender(TracedKind::Ebt, "");
const VOUCHER: Origin<'static> = Origin::Tender(TracedKind::Voucher, "");

/// A place that holds value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place<'a> {
    Sale(&'a str),
    /// The items on a receipt. Those that are eligible for EBT are kept apart, so that returning them cannot
    /// leave the EBT payment on the others.
    Items {
        receipt: &'a str,
        is_eligible: bool,
    },
}

#[derive(Clone, Copy)]
enum Purpose<'a> {
    Return(&'a str),
    Purchase,
    Refund(&'a TracedTender),
}

struct Leg<'a> {
    sale: &'a str,
    purpose: Purpose<'a>,
    minor: i64,
    /// The constraint that limits the leg to its amount.
    constraint: usize,
    variables: Vec<usize>,
}

struct Network<'a> {
    trail: &'a MoneyTrail,
    spans_stores: bool,
    program: Program,
    /// For each origin that can reach a place, the constraint that no more of it leaves than arrives.
    places: BTreeMap<Place<'a>, BTreeMap<Origin<'a>, usize>>,
    legs: Vec<Leg<'a>>,
}

/// Checks a group of related sales.
pub(super) fn check<'a>(trail: &'a MoneyTrail, sales: &[&'a TracedSale]) -> TrailVerdict {
    let mut network = Network {
        trail,
        spans_stores: sales.iter().any(|sale| sale.store != sales[0].store),
        program: Program::default(),
        places: BTreeMap::new(),
        legs: Vec::new(),
    };
    for (place, sale) in sales.iter().enumerate() {
        let is_last = place + 1 == sales.len();
        let weight = if is_last { 1 } else { SETTLED_WEIGHT };
        network.add_payments(sale);
        network.add_returns(sale, sales);
        network.add_purchases(sale, weight);
        network.add_refunds(sale, weight);
    }
    let optimum = network.program.solve();
    for leg in network.legs.iter().rev() {
        let filled: i64 = leg.variables.iter().map(|it| optimum.numerators[*it]).sum();
        let short = leg.minor - filled / optimum.denominator;
        if short > 0 {
            return Err(leg.describe_shortfall(Cents(short)));
        }
    }
    Ok(())
}

impl Leg<'_> {
    fn describe_shortfall(&self, short: Cents) -> String {
        let sale = self.sale;
        match self.purpose {
            Purpose::Refund(tender) => format!(
                "receipt {sale} {tender}, but {short} of that was not paid with a tender that \
                 allows this refund"
            ),
            Purpose::Purchase => format!(
                "receipt {sale} sells items for {short} that its EBT or voucher money may not buy"
            ),
            Purpose::Return(sold) => format!(
                "receipt {sale} takes {short} more from receipt {sold} than that receipt had left"
            ),
        }
    }
}

impl<'a> Network<'a> {
    fn origin(&self, tender: &'a TracedTender) -> Origin<'a> {
        let owner = match tender.kind {
            TracedKind::Card => self.trail.terminals.charge_of(&tender.reference),
            TracedKind::Account | TracedKind::Points | TracedKind::Other => &tender.reference,
            _ => "",
        };
        Origin::Tender(tender.kind, owner)
    }

    fn balance(&mut self, place: Place<'a>, origin: Origin<'a>) -> usize {
        let origins = self.places.entry(place).or_default();
        *(origins.entry(origin)).or_insert_with(|| self.program.add_constraint(0))
    }

    fn supply(&mut self, sale: &'a TracedSale, origin: Origin<'a>, minor: i64) {
        if minor > 0 {
            let balance = self.balance(Place::Sale(&sale.id), origin);
            self.program.raise_bound(balance, minor);
        }
    }

    /// Returns the origins that can reach a place.
    fn origins(&self, place: Place<'a>) -> Vec<Origin<'a>> {
        self.places
            .get(&place)
            .into_iter()
            .flatten()
            .map(|(origin, _)| *origin)
            .collect()
    }

    fn add_leg(&mut self, sale: &'a TracedSale, purpose: Purpose<'a>, minor: i64) {
        self.legs.push(Leg {
            sale: &sale.id,
            purpose,
            minor,
            constraint: self.program.add_constraint(minor),
            variables: Vec::new(),
        });
    }

    /// Lets an origin flow out of a place through the newest leg. Returns the variable for that flow.
    fn take(&mut self, place: Place<'a>, origin: Origin<'a>, weight: i64) -> usize {
        let variable = self.program.add_variable(weight);
        let balance = self.balance(place, origin);
        let leg = self.legs.last_mut().expect("a leg was added");
        leg.variables.push(variable);
        self.program.add_term(leg.constraint, variable, 1);
        self.program.add_term(balance, variable, 1);
        variable
    }

    fn deliver(&mut self, variable: usize, place: Place<'a>, origin: Origin<'a>) {
        let balance = self.balance(place, origin);
        self.program.add_term(balance, variable, -1);
    }

    fn add_payments(&mut self, sale: &'a TracedSale) {
        for tender in &sale.tenders {
            self.supply(sale, self.origin(tender), tender.minor);
        }
        let in_cash = (sale.unreceipted_minor).min(self.trail.unreceipted_cash_max_minor);
        let rest = if sale.is_overridden {
            Origin::Approved
        } else {
            STORE_CREDIT
        };
        self.supply(sale, CASH, sale.bottles_minor + in_cash);
        self.supply(sale, rest, sale.unreceipted_minor - in_cash);
    }

    fn add_returns(&mut self, sale: &'a TracedSale, sales: &[&TracedSale]) {
        let mut amounts: BTreeMap<(&str, bool, bool), i64> = BTreeMap::new();
        for returned in &sale.returned {
            let sold = sales.iter().find(|sold| sold.id == returned.receipt);
            let line = sold.and_then(|sold| sold.line(returned.line));
            let is_eligible = line.is_some_and(|it| it.eligibility == Eligibility::EbtAndVouchers);
            let key = (&*returned.receipt, is_eligible, returned.has_gift_receipt);
            *amounts.entry(key).or_default() += returned.minor;
        }
        for ((receipt, is_eligible, is_gift), minor) in amounts {
            // Another lane may have drawn on the same tenders at the same time.
            if sale.has_refund_risk {
                self.supply(sale, Origin::Approved, minor);
                continue;
            }
            let items = Place::Items {
                receipt,
                is_eligible,
            };
            let at_risk = sales.iter().filter(|other| other.has_refund_risk);
            let may_be_drained = (at_risk.flat_map(|other| &other.returned))
                .any(|returned| returned.receipt == receipt);
            self.add_leg(sale, Purpose::Return(receipt), minor);
            for origin in self.origins(items) {
                // If a duplicate refund has used up the receipt's tenders, the store gives store credit.
                if may_be_drained {
                    let variable = self.take(items, origin, SETTLED_WEIGHT);
                    self.deliver(variable, Place::Sale(&sale.id), STORE_CREDIT);
                }
                let becomes = match origin {
                    _ if sale.is_overridden => Origin::Approved,
                    EBT | Origin::Approved => origin,
                    _ if is_gift => STORE_CREDIT,
                    _ => origin,
                };
                let variable = self.take(items, origin, SETTLED_WEIGHT);
                self.deliver(variable, Place::Sale(&sale.id), becomes);
            }
        }
    }

    fn add_purchases(&mut self, sale: &'a TracedSale, weight: i64) {
        let cost = |wanted: Eligibility| -> i64 {
            sale.bought
                .iter()
                .filter(|line| line.eligibility == wanted)
                .map(|line| line.minor)
                .sum()
        };
        let food = cost(Eligibility::EbtAndVouchers);
        let general = cost(Eligibility::Vouchers);
        let restricted = self.program.add_constraint(food + general);
        let others = general + cost(Eligibility::Neither);
        let receipt = &sale.id;
        let source = Place::Sale(receipt);
        for (is_eligible, minor) in [(true, food), (false, others)] {
            if minor == 0 {
                continue;
            }
            let items = Place::Items {
                receipt,
                is_eligible,
            };
            self.add_leg(sale, Purpose::Purchase, minor);
            let origins = self.origins(source).into_iter();
            for origin in origins.filter(|origin| is_eligible || *origin != EBT) {
                let variable = self.take(source, origin, weight);
                self.deliver(variable, items, origin);
                if matches!(origin, EBT | VOUCHER) {
                    self.program.add_term(restricted, variable, 1);
                }
            }
        }
    }

    fn add_refunds(&mut self, sale: &'a TracedSale, weight: i64) {
        let source = Place::Sale(&sale.id);
        for tender in sale.tenders.iter().filter(|tender| tender.minor < 0) {
            self.add_leg(sale, Purpose::Refund(tender), -tender.minor);
            for origin in self.origins(source) {
                if self.may_refund(sale, tender, origin) {
                    self.take(source, origin, weight);
                }
            }
        }
    }

    /// Returns whether a refund with this tender may pay out `origin`.
    fn may_refund(&self, sale: &TracedSale, refund: &'a TracedTender, origin: Origin<'a>) -> bool {
        use TracedKind::{Account, Card, Ebt, GiftCard, Points, StoreCredit, Voucher};
        match (origin, refund.kind) {
            (Origin::Approved, _) => true,
            // Only a void hands the voucher itself back.
            (_, Voucher) => origin == VOUCHER && sale.is_void,
            _ if origin == self.origin(refund) => true,
            (CASH, kind) => !matches!(kind, Card | Ebt),
            (VOUCHER, StoreCredit) => true,
            // A store may be unable to reach a balance that another store keeps.
            (Origin::Tender(GiftCard | Account | Points, _), StoreCredit) => self.spans_stores,
            _ => false,
        }
    }
}
