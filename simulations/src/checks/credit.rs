//! What gift cards and credit notes hold, what points customers have, and what they owe on account: added
//! up here once more from receipts, in the order in which the store applied them and by this file's own
//! arithmetic.

use std::collections::BTreeMap;

use catalog::CustomerId;
use sale::{Receipt, Tender, account_key, gift_card_key, points_key};

/// The points that a receipt gave.
#[derive(Debug)]
pub struct Earned {
    pub customer: CustomerId,
    pub points: i64,
    /// Of each line that was sold: thousandths, and what it cost after promotions.
    lines: BTreeMap<u32, (i64, i64)>,
    /// Of the points, taken back by now.
    taken: i64,
}

impl Earned {
    pub fn of(receipt: &Receipt) -> Option<Earned> {
        let customer = receipt.customer.clone()?;
        let lines = receipt.lines.iter().zip(&receipt.totals.lines);
        let sold = lines.filter(|(line, _)| line.detail.returned.is_none());
        let lines = sold.map(|(line, total)| {
            let net = total.extended.minor() - total.discount.minor();
            (line.number, (line.quantity.milli(), net))
        });
        Some(Earned {
            customer,
            points: receipt.totals.points.iter().map(|part| part.points).sum(),
            lines: lines.collect(),
            taken: 0,
        })
    }

    /// The points that go back now that so much came back, in thousandths of its lines.
    pub fn take_back(&mut self, returned: &BTreeMap<u32, i64>) -> i64 {
        let back = self.back(returned);
        back - std::mem::replace(&mut self.taken, back)
    }

    /// The points that go back with what came back: their share of what was paid, rounded down.
    fn back(&self, returned: &BTreeMap<u32, i64>) -> i64 {
        let (mut cost, mut back) = (0_i64, 0_i64);
        for (number, (sold, net)) in &self.lines {
            let returned = returned.get(number).copied().unwrap_or(0);
            cost += net;
            back += net * returned.min(*sold) / sold;
        }
        match cost {
            0 => 0,
            cost => self.points * back / cost,
        }
    }
}

/// What is kept for customers.
#[derive(Debug, Default)]
pub struct Credits {
    /// By the keys under which the store's books have it; nothing is not kept.
    held: BTreeMap<String, i64>,
    earned: BTreeMap<String, Earned>,
    /// Thousandths of lines that came back, by receipt.
    returned: BTreeMap<String, BTreeMap<u32, i64>>,
}

impl Credits {
    /// Counts a receipt.
    pub fn count(&mut self, receipt: &Receipt) {
        for line in &receipt.lines {
            if let Some(of) = &line.detail.returned {
                let returned = self.returned.entry(of.receipt.clone()).or_default();
                *returned.entry(of.line).or_default() += line.quantity.milli();
                self.take_points_back(&of.receipt);
            }
        }
        for (key, added) in moves(receipt).into_iter().chain(owed(receipt)) {
            *self.held.entry(key).or_default() += added;
        }
        if let Some(earned) = Earned::of(receipt) {
            self.earned.insert(receipt.id.clone(), earned);
            // Its goods may have come back before it did.
            self.take_points_back(&receipt.id);
        }
    }

    fn take_points_back(&mut self, receipt: &str) {
        let returned = self.returned.get(receipt);
        if let (Some(earned), Some(returned)) = (self.earned.get_mut(receipt), returned) {
            let back = earned.take_back(returned);
            let key = points_key(&earned.customer);
            *self.held.entry(key).or_default() -= back;
        }
    }

    /// What the books say that the receipts do not.
    pub fn against(&self, books: &BTreeMap<String, i64>) -> Option<String> {
        let some = |(_, held): &(&String, &i64)| **held != 0;
        let same = books.iter().filter(some).eq(self.held.iter().filter(some));
        (!same).then(|| {
            let held = &self.held;
            format!("it keeps {books:?} for customers, and receipts add up to {held:?}")
        })
    }
}

/// What a receipt adds to gift cards, credit notes and points, in that order; below zero what it spends.
fn moves(receipt: &Receipt) -> Vec<(String, i64)> {
    let mut moves = Vec::new();
    let mut points: BTreeMap<String, i64> = BTreeMap::new();
    if let Some(earned) = Earned::of(receipt) {
        points.insert(points_key(&earned.customer), earned.points);
    }
    for line in &receipt.lines {
        if let Some(number) = &line.detail.gift_card {
            moves.push((gift_card_key(number), line.unit_price.minor()));
        }
    }
    for tender in &receipt.tenders {
        match tender {
            Tender::GiftCard { number, amount, .. } => {
                moves.push((gift_card_key(number), -amount.minor()));
            }
            Tender::StoreCredit { number, amount } => {
                moves.push((number.clone(), -amount.minor()));
            }
            Tender::Points {
                customer,
                points: spent,
                ..
            } => *points.entry(points_key(customer)).or_default() -= spent,
            _ => {}
        }
    }
    moves.extend(points);
    moves
}

/// What a receipt adds to what customers owe on account.
fn owed(receipt: &Receipt) -> Vec<(String, i64)> {
    let bought = receipt.tenders.iter().filter_map(|tender| match tender {
        Tender::Account { customer, amount } => Some((account_key(customer), amount.minor())),
        _ => None,
    });
    let paid = receipt.lines.iter().filter_map(|line| {
        let customer = line.detail.account.as_ref()?;
        Some((account_key(customer), -line.unit_price.minor()))
    });
    bought.chain(paid).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_there_is_compared() {
        let mut credits = Credits::default();
        credits.held.insert("G-1".to_owned(), -50);
        let books = |held| BTreeMap::from([("G-1".to_owned(), held), ("G-2".to_owned(), 0)]);
        assert_eq!(credits.against(&books(-50)), None);
        assert!(credits.against(&books(0)).is_some());
    }

    #[test]
    fn points_go_back_with_the_goods_that_earned_them() {
        let mut credits = Credits::default();
        let lines = BTreeMap::from([(1, (3000, 900)), (2, (1000, 100))]);
        let earned = Earned {
            customer: "701".into(),
            points: 10,
            lines,
            taken: 0,
        };
        let key = points_key(&earned.customer);
        credits.held.insert(key.clone(), 10);
        credits.earned.insert("R-1".to_owned(), earned);
        let mut left_after = |line, milli| {
            let returned = credits.returned.entry("R-1".to_owned()).or_default();
            *returned.entry(line).or_default() += milli;
            credits.take_points_back("R-1");
            credits.held[&key]
        };
        assert_eq!(left_after(1, 1000), 7);
        assert_eq!(left_after(2, 1000), 6);
        // Two lanes took it back.
        assert_eq!(left_after(2, 1000), 6);
        assert_eq!(left_after(1, 2000), 0);
    }
}
