//! What a receipt says that its customer handed over, was given or got back, as entries of accounts.

use std::collections::{BTreeMap, BTreeSet};

use catalog::CustomerId;
use sale::{Line, LineTotal, Receipt, ReturnOf, Tender};

use super::{Change, CustomerAnswer, Inner, Thing};
use crate::checks::Earned;
use crate::goods::{COUPON, LIMITS, tax_millionths};

/// What is kept of receipts for goods that come back later.
#[derive(Default)]
pub struct Kept {
    /// Their numbers.
    receipts: BTreeSet<String>,
    earned: BTreeMap<String, Earned>,
    /// Thousandths of lines that came back, by receipt.
    returned: BTreeMap<String, BTreeMap<u32, i64>>,
    /// How often each receipt was given each limited offer and has kept it, and its customer.
    offers: BTreeMap<(String, &'static str), (i64, Option<CustomerId>)>,
}

impl Kept {
    pub fn knows(&self, receipt: &str) -> bool {
        self.receipts.contains(receipt)
    }
}

/// What somebody gets back for a line that takes goods back, in cents.
fn refund_minor(line: &Line, total: &LineTotal) -> i64 {
    let is_included = tax_millionths(&line.item.0).1;
    let tax = if is_included { 0 } else { total.tax.minor() };
    let paid = total.extended.minor() - total.discount.minor() + total.deposit.minor() + tax;
    paid.abs()
}

/// A tender as an entry: above zero the customer paid with the thing, below zero money went back to it.
fn spent(tender: &Tender) -> Option<(Thing, i64)> {
    match tender {
        Tender::GiftCard { number, amount, .. } => {
            Some((Thing::GiftCard(number.clone()), amount.minor()))
        }
        Tender::StoreCredit { number, amount } => {
            Some((Thing::CreditNote(number.clone()), amount.minor()))
        }
        Tender::Points {
            customer, points, ..
        } => Some((Thing::Points(customer.clone()), *points)),
        Tender::Voucher { number, .. } => Some((Thing::Voucher(number.clone()), 1)),
        Tender::Account { customer, amount } => {
            Some((Thing::OnAccount(customer.clone()), amount.minor()))
        }
        _ => None,
    }
}

/// What a receipt gives out of: what its exceptions may be about.
pub fn things_given(receipt: &Receipt) -> Vec<Thing> {
    let tenders = receipt.tenders.iter().filter_map(spent);
    let spent = tenders
        .filter(|(_, units)| *units > 0)
        .map(|(thing, _)| thing);
    // Where goods came back before the store heard of their sale, that is what completes the conflict.
    let lines = receipt
        .lines
        .iter()
        .map(|line| match &line.detail.returned {
            Some(of) => Thing::Line((of.receipt.clone(), of.line)),
            None => Thing::Line((receipt.id.clone(), line.number)),
        });
    let offers = LIMITS
        .iter()
        .filter(|limit| given_by(limit.promotion, receipt).1 > 0)
        .map(|limit| {
            Thing::Offer(
                limit.promotion,
                receipt.customer.clone().filter(|_| !limit.in_store),
            )
        });
    spent
        .chain(coupons(receipt))
        .chain(offers)
        .chain(lines)
        .collect()
}

/// The coupons that it used and that can be used once.
fn coupons(receipt: &Receipt) -> impl Iterator<Item = Thing> {
    let used = receipt.detail.coupons_used.iter();
    used.filter_map(|coupon| Some(Thing::Coupon(coupon.single()?)))
}

/// What a promotion took off, and how often it was given.
fn given_by(promotion: &str, receipt: &Receipt) -> (i64, i64) {
    let parts = receipt.totals.promotions.iter();
    let parts = parts.filter(|part| part.promotion == promotion);
    parts.fold((0, 0), |(minor, times), part| {
        (minor + part.amount.minor(), times + i64::from(part.times))
    })
}

impl Inner {
    pub fn receipt(&mut self, receipt: &Receipt, answer: Option<&CustomerAnswer>) {
        self.kept.receipts.insert(receipt.id.clone());
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            match &line.detail.returned {
                Some(of) => self.came_back(of, line, total, receipt, answer),
                None => self.sold(line, receipt, answer),
            }
        }
        for tender in &receipt.tenders {
            if let Tender::Card { amount, card } = tender {
                let transaction = &card.approval.transaction.id;
                (self.charges).on_receipt(transaction, amount.minor(), &receipt.id);
            }
            if let Some((thing, units)) = spent(tender) {
                let minor = tender.amount().minor();
                let change = match units > 0 {
                    true => Change::Given { units, minor },
                    false => Change::Added(-units),
                };
                // Points are spent when they are handed over: a return after that may take back what is gone.
                let handed = self
                    .points_handed
                    .get(&receipt.cart)
                    .filter(|_| matches!(thing, Thing::Points(_)) && units > 0)
                    .cloned();
                let answer = answer.map(|answer| handed.unwrap_or_else(|| answer.clone()));
                self.add(thing, change, &receipt.id, answer.as_ref());
            }
        }
        if let Some(earned) = Earned::of(receipt) {
            let points = Thing::Points(earned.customer.clone());
            self.add(points, Change::Added(earned.points), &receipt.id, answer);
            self.kept.earned.insert(receipt.id.clone(), earned);
        }
        for coupon in coupons(receipt) {
            let (minor, _) = given_by(COUPON, receipt);
            let change = Change::Given { units: 1, minor };
            self.add(coupon, change, &receipt.id, answer);
        }
        self.offers(receipt, answer);
    }

    fn sold(&mut self, line: &Line, receipt: &Receipt, answer: Option<&CustomerAnswer>) {
        let price = line.unit_price.minor();
        let (thing, units) = match (&line.detail.gift_card, &line.detail.account) {
            (Some(number), _) => (Thing::GiftCard(number.clone()), price),
            (None, Some(customer)) => (Thing::OnAccount(customer.clone()), price),
            (None, None) => {
                let of = (receipt.id.clone(), line.number);
                (Thing::Line(of), line.quantity.milli())
            }
        };
        self.add(thing, Change::Added(units), &receipt.id, answer);
    }

    /// Goods came back: what was paid for them goes out, and what had come with them is given up.
    fn came_back(
        &mut self,
        of: &ReturnOf,
        line: &Line,
        total: &LineTotal,
        receipt: &Receipt,
        answer: Option<&CustomerAnswer>,
    ) {
        let (units, minor) = (line.quantity.milli(), refund_minor(line, total));
        let sold = Thing::Line((of.receipt.clone(), of.line));
        self.add(sold, Change::Given { units, minor }, &receipt.id, answer);
        let returned = self.kept.returned.entry(of.receipt.clone()).or_default();
        *returned.entry(of.line).or_default() += units;
        if let Some(earned) = self.kept.earned.get_mut(&of.receipt) {
            let points = earned.take_back(returned);
            let thing = Thing::Points(earned.customer.clone());
            self.add(thing, Change::Forfeited(points), &receipt.id, answer);
        }
        for limit in &LIMITS {
            let mut parts = total.promotions.iter();
            let offer = (of.receipt.clone(), limit.promotion);
            let kept = self.kept.offers.get_mut(&offer);
            let kept = kept.filter(|_| parts.any(|part| part.promotion == limit.promotion));
            if let Some((times, customer)) = kept {
                // Which of several pieces had the offer nobody can say: those that came back, if any.
                let back = (*times).min((units + 999) / 1000);
                *times -= back;
                let customer = customer.clone().filter(|_| !limit.in_store);
                let thing = Thing::Offer(limit.promotion, customer);
                self.add(thing, Change::Added(back), &receipt.id, answer);
            }
        }
    }

    /// Offers that there are only so many of.
    fn offers(&mut self, receipt: &Receipt, answer: Option<&CustomerAnswer>) {
        for limit in &LIMITS {
            let (minor, units) = given_by(limit.promotion, receipt);
            let customer = receipt.customer.clone();
            // A limit for each customer does not bind who has no number.
            if units == 0 || (customer.is_none() && !limit.in_store) {
                continue;
            }
            let kept = (receipt.id.clone(), limit.promotion);
            self.kept.offers.insert(kept, (units, customer.clone()));
            let customer = customer.filter(|_| !limit.in_store);
            let thing = Thing::Offer(limit.promotion, customer);
            self.add(thing, Change::Given { units, minor }, &receipt.id, answer);
        }
    }
}

/// What a receipt adds to or gives out of, in words.
pub fn things_touched(receipt: &Receipt) -> Vec<String> {
    let loaded = receipt
        .lines
        .iter()
        .filter_map(|line| line.detail.gift_card.clone().map(Thing::GiftCard));
    let tendered = receipt
        .tenders
        .iter()
        .filter_map(spent)
        .map(|(thing, _)| thing);
    let all: BTreeSet<Thing> = things_given(receipt)
        .into_iter()
        .chain(loaded)
        .chain(tendered)
        .collect();
    all.iter().map(Thing::to_string).collect()
}
