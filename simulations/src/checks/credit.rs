//! Recomputes the balances of gift cards, store credit, points and customer accounts, independently of the
//! code under test.
//!
//! The balances are derived from the receipts, taken in the order the store applied them.

use std::collections::BTreeMap;

use catalog::CustomerId;
use model::{Receipt, Tender, account_balance_key, gift_card_key, points_key};

/// The points earned on a receipt.
#[derive(Debug)]
pub struct EarnedPoints {
    pub customer: CustomerId,
    pub points: i64,
    /// For each sold line, its quantity in thousandths of a unit and its cost after promotions.
    lines: BTreeMap<u32, (i64, i64)>,
    /// The points reversed so far.
    reversed: i64,
}

impl EarnedPoints {
    pub fn from_receipt(receipt: &Receipt) -> Option<EarnedPoints> {
        let customer = receipt.customer.clone()?;
        let lines = receipt.lines.iter().zip(&receipt.totals.lines);
        let sold = lines.filter(|(line, _)| line.detail.returned.is_none());
        let lines = sold.map(|(line, total)| {
            let net = total.extended.minor() - total.discount.minor();
            (line.number, (line.quantity.milli(), net))
        });
        Some(EarnedPoints {
            customer,
            points: receipt.totals.points.iter().map(|part| part.points).sum(),
            lines: lines.collect(),
            reversed: 0,
        })
    }

    /// Returns how many more points must be reversed. `returned` holds the total quantity returned from each
    /// line, in thousandths of a unit.
    pub fn reverse_for_returns(&mut self, returned: &BTreeMap<u32, i64>) -> i64 {
        let back = self.points_to_reverse(returned);
        back - std::mem::replace(&mut self.reversed, back)
    }

    /// Returns the total number of points to reverse for the returned items. The number is proportional to
    /// the cost of those items, rounded down.
    fn points_to_reverse(&self, returned: &BTreeMap<u32, i64>) -> i64 {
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

/// The expected customer balances.
#[derive(Debug, Default)]
pub struct ExpectedBalances {
    /// Balances by ledger key. A missing key means zero.
    balances: BTreeMap<String, i64>,
    earned: BTreeMap<String, EarnedPoints>,
    /// The quantity returned from each line, in thousandths of a unit, keyed by receipt.
    returned: BTreeMap<String, BTreeMap<u32, i64>>,
}

impl ExpectedBalances {
    pub fn apply_receipt(&mut self, receipt: &Receipt) {
        for line in &receipt.lines {
            if let Some((of, number, _)) = line.receipted_return() {
                let returned = self.returned.entry(of.to_string()).or_default();
                *returned.entry(number).or_default() += line.quantity.milli();
                self.reverse_points(of);
            }
        }
        for (key, added) in balance_changes(receipt)
            .into_iter()
            .chain(account_changes(receipt))
        {
            *self.balances.entry(key).or_default() += added;
        }
        if let Some(earned) = EarnedPoints::from_receipt(receipt) {
            self.earned.insert(receipt.id.to_string(), earned);
            // The returns may have been applied before the sale.
            self.reverse_points(&receipt.id);
        }
    }

    fn reverse_points(&mut self, receipt: &str) {
        let returned = self.returned.get(receipt);
        if let (Some(earned), Some(returned)) = (self.earned.get_mut(receipt), returned) {
            let back = earned.reverse_for_returns(returned);
            let key = points_key(&earned.customer);
            *self.balances.entry(key).or_default() -= back;
        }
    }

    /// Compares the ledger's balances with the expected ones and describes any mismatch.
    pub fn find_mismatch(&self, actual: &BTreeMap<String, i64>) -> Option<String> {
        let some = |(_, held): &(&String, &i64)| **held != 0;
        let same = actual
            .iter()
            .filter(some)
            .eq(self.balances.iter().filter(some));
        (!same).then(|| {
            let held = &self.balances;
            format!("its customer balances are {actual:?}, but the receipts add up to {held:?}")
        })
    }
}

/// Returns the changes that a receipt makes to the balances of gift cards, store credit and points, in that
/// order. Amounts spent are negative.
fn balance_changes(receipt: &Receipt) -> Vec<(String, i64)> {
    let mut balance_changes = Vec::new();
    let mut points: BTreeMap<String, i64> = BTreeMap::new();
    if let Some(earned) = EarnedPoints::from_receipt(receipt) {
        points.insert(points_key(&earned.customer), earned.points);
    }
    for line in &receipt.lines {
        if let Some(number) = &line.detail.gift_card {
            balance_changes.push((gift_card_key(number), line.unit_price.minor()));
        }
    }
    for tender in &receipt.tenders {
        match tender {
            Tender::GiftCard { number, amount, .. } => {
                balance_changes.push((gift_card_key(number), -amount.minor()));
            }
            Tender::StoreCredit { number, amount } => {
                balance_changes.push((number.expose().to_owned(), -amount.minor()));
            }
            Tender::Points {
                customer,
                points: spent,
                ..
            } => *points.entry(points_key(customer)).or_default() -= spent,
            _ => {}
        }
    }
    balance_changes.extend(points);
    balance_changes
}

/// Returns the changes that a receipt makes to the amounts that customers owe on account.
fn account_changes(receipt: &Receipt) -> Vec<(String, i64)> {
    let bought = receipt.tenders.iter().filter_map(|tender| match tender {
        Tender::Account { customer, amount } => {
            Some((account_balance_key(customer), amount.minor()))
        }
        _ => None,
    });
    let paid = receipt.lines.iter().filter_map(|line| {
        let customer = line.detail.account.as_ref()?;
        Some((account_balance_key(customer), -line.unit_price.minor()))
    });
    bought.chain(paid).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compares_only_nonzero_balances() {
        let mut credits = ExpectedBalances::default();
        credits.balances.insert("G-1".to_owned(), -50);
        let actual = |held| BTreeMap::from([("G-1".to_owned(), held), ("G-2".to_owned(), 0)]);
        assert_eq!(credits.find_mismatch(&actual(-50)), None);
        assert!(credits.find_mismatch(&actual(0)).is_some());
    }

    #[test]
    fn returns_reverse_the_points_they_earned() {
        let mut credits = ExpectedBalances::default();
        let lines = BTreeMap::from([(1, (3000, 900)), (2, (1000, 100))]);
        let earned = EarnedPoints {
            customer: "701".into(),
            points: 10,
            lines,
            reversed: 0,
        };
        let key = points_key(&earned.customer);
        credits.balances.insert(key.clone(), 10);
        credits.earned.insert("R-1".to_owned(), earned);
        let mut left_after = |line, milli| {
            let returned = credits.returned.entry("R-1".to_owned()).or_default();
            *returned.entry(line).or_default() += milli;
            credits.reverse_points("R-1");
            credits.balances[&key]
        };
        assert_eq!(left_after(1, 1000), 7);
        assert_eq!(left_after(2, 1000), 6);
        // Two lanes refunded the same line. The second refund reverses no more points.
        assert_eq!(left_after(2, 1000), 6);
        assert_eq!(left_after(1, 2000), 0);
    }
}
