//! Recomputes the balances of gift cards, store credit, points and customer accounts, independently of the
//! code under test.
//!
//! The balances are derived from the receipts, taken in the order the store applied them.

use std::collections::{BTreeMap, BTreeSet};

use catalog::CustomerId;
use model::{BearerCode, Line, Receipt, Tender, account_balance_key, gift_card_key, points_key};

/// The points earned on a receipt.
#[derive(Debug)]
pub struct EarnedPoints {
    pub customer: CustomerId,
    pub points: i64,
    /// The quantity of each sold line, in thousandths of a unit.
    lines: BTreeMap<u32, i64>,
}

impl EarnedPoints {
    pub fn from_receipt(receipt: &Receipt) -> Option<EarnedPoints> {
        let sold = receipt
            .lines
            .iter()
            .filter(|line| line.detail.returned.is_none() && !line.is_non_merchandise());
        Some(EarnedPoints {
            customer: receipt.customer.clone()?,
            points: receipt.totals.points.iter().map(|part| part.points).sum(),
            lines: sold
                .map(|line| (line.number, line.quantity.milli()))
                .collect(),
        })
    }
}

/// An amount that was loaded onto a gift card, and the offline card transactions on its receipt.
#[derive(Debug)]
struct OfflineLoad {
    minor: i64,
    transactions: BTreeSet<String>,
}

/// The expected customer balances.
#[derive(Debug, Default)]
pub struct ExpectedBalances {
    /// Balances by ledger key. A missing key means zero.
    balances: BTreeMap<String, i64>,
    earned: BTreeMap<String, EarnedPoints>,
    /// The customers whose points and debts are written off.
    erased: Vec<CustomerId>,
    /// The gift card loads on receipts with offline payments, by ledger key.
    offline_loads: BTreeMap<String, Vec<OfflineLoad>>,
    /// The amount that the store has taken from each gift card and not given back, by ledger key.
    reclaimed: BTreeMap<String, i64>,
    /// The first return that took back an impossible number of points.
    wrong_points: Option<String>,
}

impl ExpectedBalances {
    /// Remembers the points that a return of this receipt number takes back.
    pub fn index_receipt(&mut self, receipt: &Receipt) {
        if let Some(earned) = EarnedPoints::from_receipt(receipt) {
            self.earned.insert(receipt.id.to_string(), earned);
        }
    }

    pub fn apply_receipt(&mut self, receipt: &Receipt) {
        self.check_points_lost(receipt);

        let offline = receipt.offline_card_payments();
        let transactions = BTreeSet::from_iter(offline.map(|it| it.card.approval.transaction.id));
        for line in &receipt.lines {
            if let Some(number) = &line.detail.gift_card
                && !transactions.is_empty()
            {
                let loads = self.offline_loads.entry(gift_card_key(number)).or_default();
                loads.push(OfflineLoad {
                    minor: line.unit_price.minor(),
                    transactions: transactions.clone(),
                });
            }
        }

        // Amounts spent are negative, except on an account, whose balance is what the customer owes.
        let mut add = |key, change: i64| *self.balances.entry(key).or_default() += change;
        for (customer, points) in &receipt.detail.points_lost {
            add(points_key(customer), -points);
        }
        if let Some(earned) = EarnedPoints::from_receipt(receipt) {
            add(points_key(&earned.customer), earned.points);
        }
        for line in &receipt.lines {
            if let Some(number) = &line.detail.gift_card {
                add(gift_card_key(number), line.unit_price.minor());
            }
            if let Some(customer) = &line.detail.account {
                add(account_balance_key(customer), -line.unit_price.minor());
            }
        }
        for tender in &receipt.tenders {
            match tender {
                Tender::GiftCard { number, amount, .. } => {
                    add(gift_card_key(number), -amount.minor())
                }
                Tender::StoreCredit { number, amount } => {
                    add(number.expose().to_owned(), -amount.minor())
                }
                Tender::Points {
                    customer, points, ..
                } => add(points_key(customer), -points),
                Tender::Account { customer, amount } => {
                    add(account_balance_key(customer), amount.minor())
                }
                _ => {}
            }
        }

        if let Some(customer) = receipt.customer.as_ref().filter(|it| self.is_erased(it)) {
            self.erase(customer);
        }
    }

    pub fn reclaim(&mut self, number: &BearerCode, minor: i64) {
        *self.balances.entry(gift_card_key(number)).or_default() -= minor;
        *self.reclaimed.entry(gift_card_key(number)).or_default() += minor;
    }

    /// Describes a reclaim that the acquirer's declines do not justify. Without any decline, even one that was given
    /// back is wrong.
    fn find_false_reclaim(&self, declined: &BTreeSet<String>) -> Option<String> {
        self.reclaimed.iter().find_map(|(key, taken)| {
            let loads = self.offline_loads.get(key).into_iter().flatten();
            let unpaid = loads.filter(|load| !load.transactions.is_disjoint(declined));
            let most: i64 = unpaid.map(|load| load.minor).sum();
            (most == 0 || *taken > most).then(|| {
                format!("{taken} was reclaimed from {key}, but declined payments had loaded {most}")
            })
        })
    }

    pub fn erase(&mut self, customer: &CustomerId) {
        self.balances.remove(&points_key(customer));
        self.balances.remove(&account_balance_key(customer));
        self.erased.push(customer.clone());
    }

    pub fn is_debtor(&self, customer: &CustomerId) -> bool {
        let owed = self.balances.get(&account_balance_key(customer));
        !self.is_erased(customer) && owed.is_some_and(|owed| *owed > 0)
    }

    pub fn is_erased(&self, customer: &CustomerId) -> bool {
        self.erased.contains(customer)
    }

    /// Checks that a return takes back no more points than its receipts earned, and all the points of a receipt
    /// that it returns whole. The share of a partial return depends on the returns that its lane had seen.
    fn check_points_lost(&mut self, receipt: &Receipt) {
        let mut returned: BTreeMap<&str, BTreeMap<u32, i64>> = BTreeMap::new();
        for (of, number, milli) in receipt.lines.iter().filter_map(Line::receipted_return) {
            let lines = returned.entry(of.as_str()).or_default();
            *lines.entry(number).or_default() += milli;
        }
        let mut least = 0;
        let mut most = 0_i64;
        for (of, lines) in returned {
            // The sale may not have been applied yet, or may be from another store.
            let earned = self.earned.get(of);
            most = most.saturating_add(earned.map_or(i64::MAX, |earned| earned.points));
            least += earned.filter(|e| e.lines == lines).map_or(0, |e| e.points);
        }
        let lost: i64 = receipt
            .detail
            .points_lost
            .iter()
            .map(|(_, points)| points)
            .sum();
        if !(least..=most).contains(&lost) {
            let id = &receipt.id;
            let message = format!("receipt {id} takes back {lost} points, not {least} to {most}");
            self.wrong_points.get_or_insert(message);
        }
    }

    /// Compares the ledger's balances with the expected ones and describes any mismatch. `declined` has the
    /// transactions that the acquirer declined.
    pub fn find_mismatch(
        &self,
        actual: &BTreeMap<String, i64>,
        declined: &BTreeSet<String>,
    ) -> Option<String> {
        let some = |(_, held): &(&String, &i64)| **held != 0;
        let same = actual
            .iter()
            .filter(some)
            .eq(self.balances.iter().filter(some));
        let mismatch = (!same).then(|| {
            let held = &self.balances;
            format!("its customer balances are {actual:?}, but the receipts add up to {held:?}")
        });
        let excess = self.find_false_reclaim(declined);
        self.wrong_points.clone().or(mismatch).or(excess)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compares_only_nonzero_balances() {
        let mut credits = ExpectedBalances::default();
        credits.balances.insert("G-1".to_owned(), -50);
        let actual = |held| BTreeMap::from([("G-1".to_owned(), held), ("G-2".to_owned(), 0)]);
        let declined = BTreeSet::new();
        assert_eq!(credits.find_mismatch(&actual(-50), &declined), None);
        assert!(credits.find_mismatch(&actual(0), &declined).is_some());
    }

    #[test]
    fn a_reclaim_needs_a_decline_of_the_payment_that_loaded_the_card() {
        let is_accepted = |declined: &str, taken| {
            let load = OfflineLoad {
                minor: 500,
                transactions: BTreeSet::from(["t/1".to_owned()]),
            };
            let mut credits = ExpectedBalances::default();
            credits.offline_loads.insert("G-1".to_owned(), vec![load]);
            credits.reclaimed.insert("G-1".to_owned(), taken);

            let declined = BTreeSet::from([declined.to_owned()]);
            credits.find_false_reclaim(&declined).is_none()
        };
        assert!(is_accepted("t/1", 500));
        assert!(!is_accepted("t/1", 501));
        assert!(!is_accepted("t/2", 500));
        assert!(!is_accepted("t/2", 0));
    }
}
