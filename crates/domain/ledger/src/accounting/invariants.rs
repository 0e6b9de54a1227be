//! The invariants of the store's books. They hold after every `apply`, in whatever order entries arrive.

use std::collections::BTreeMap;

use model::{Account, AccountClass, AccountUnit, PostingSums};
use serde::de::DeserializeOwned;

use crate::state::store::decode;
use crate::{Result, Rows, StoreView, SuspendedRecord, Table};

/// The classes whose accounts each have a row.
const ITEMIZED: [AccountClass; 5] = [
    AccountClass::Receivable,
    AccountClass::GiftCard,
    AccountClass::StoreCredit,
    AccountClass::Prepaid,
    AccountClass::Points,
];

impl StoreView<'_> {
    /// Checks the books, and describes each violation without revealing a bearer code. It reads balances and
    /// suspended sales, but no journal entries.
    pub fn check_invariants(&self) -> Result<Vec<String>> {
        let classes = self.trial_balance()?;
        let balance = |class: AccountClass| class.balance_of(*classes.get(&class).unwrap_or(&0));
        let mut violations = Vec::new();

        let mut units: BTreeMap<AccountUnit, i64> = BTreeMap::new();
        for (class, debit) in &classes {
            let sum = units.entry(class.unit()).or_default();
            *sum = sum.wrapping_add(*debit);
        }
        for (unit, sum) in units.into_iter().filter(|(_, sum)| *sum != 0) {
            violations.push(format!(
                "The trial balance in the unit {unit:?} is {sum}, not zero."
            ));
        }

        let unpaid = balance(AccountClass::Checkout);
        if unpaid != 0 {
            violations.push(format!(
                "The receipts differ from their tenders by {unpaid} minor units."
            ));
        }

        let itemized = self.sum_balances()?;
        for class in ITEMIZED {
            let rows = *itemized.get(&class).unwrap_or(&0);
            let control = balance(class);
            if rows != control {
                violations.push(format!(
                    "The {} balances add up to {rows}, but their postings add up to {control}.",
                    class.name()
                ));
            }
        }

        self.check_prepayments(&mut violations)?;
        Ok(violations)
    }

    fn sum_balances(&self) -> Result<BTreeMap<AccountClass, i64>> {
        let mut sums: BTreeMap<AccountClass, i64> = BTreeMap::new();
        let mut add = |class, balance| {
            let sum = sums.entry(class).or_default();
            *sum = sum.wrapping_add(balance);
            Ok(())
        };

        self.for_each_row(Table::Credit, |key, balance| {
            add(Account::from_balance_key(key).class(), balance)
        })?;
        self.for_each_row(Table::Prepaid, |_, balance| {
            add(AccountClass::Prepaid, balance)
        })?;
        Ok(sums)
    }

    /// Checks that the store owes the holder of each ticket exactly what was paid on that sale.
    fn check_prepayments(&self, violations: &mut Vec<String>) -> Result<()> {
        self.for_each_row(Table::Suspended, |ticket, record: SuspendedRecord| {
            let Some(cart) = record.open else {
                return Ok(());
            };

            let mut sums = PostingSums::default();
            let postings = cart.prepayment_postings(ticket);
            postings.iter().for_each(|posting| sums.add(posting));
            let paid = sums.balance(AccountClass::Prepaid);
            let owed = self.balance(&Account::Prepaid(ticket.to_owned()))?;

            if paid != owed {
                violations.push(format!(
                    "Suspended sale {ticket} has payments of {paid} minor units, but {owed} are posted."
                ));
            }
            Ok(())
        })
    }

    fn for_each_row<T: DeserializeOwned>(
        &self,
        table: Table,
        mut visit: impl FnMut(&str, T) -> Result<()>,
    ) -> Result<()> {
        for found in Rows::new(self.tables, table) {
            let (key, value) = found?;
            visit(&String::from_utf8_lossy(&key), decode(&value)?)?;
        }
        Ok(())
    }
}
