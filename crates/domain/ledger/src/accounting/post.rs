//! Applies postings. [`Rules::write_postings`] is the only function that changes a balance.
//!
//! The store keeps two sets of books. The trial balance has one amount for each class of accounts. Gift cards,
//! store credit, points, customer accounts and prepayments also have a row each, and those rows must add up to
//! their class. A posting is never rejected, because it records something that has already happened. If it
//! exceeds an account's limit, the store raises an exception instead.

use std::collections::BTreeMap;

use catalog::{CustomerId, Reference};
use i18n::{Note, exception};
use model::{
    Account, AccountClass, DatedPostings, DrawerEvent, Event, LimitedResource, Posting, Receipt,
};
use money::Money;

use crate::log::apply::Rules;
use crate::state::store::day_key;
use crate::{DayTotal, Entry, ExceptionKind, Result, StoreView, Table, accumulate};

const TRIAL_BALANCE_KEY: &[u8] = b"trial-balance";

/// Returns the row that holds an account's own balance, if it has one.
fn balance_row(account: &Account) -> Option<(Table, String)> {
    match account {
        Account::Prepaid(ticket) => Some((Table::Prepaid, ticket.clone())),
        _ => Some((Table::Credit, account.balance_key()?)),
    }
}

/// Returns a customer's points and account. Without a customer, returns the accounts that absorb them.
fn customer_accounts(customer: Option<&CustomerId>) -> [Account; 2] {
    match customer {
        Some(id) => [Account::Points(id.clone()), Account::Receivable(id.clone())],
        None => [Account::PointsIssued, Account::WriteOffs],
    }
}

impl StoreView<'_> {
    /// Returns the net debit of each class of accounts. A net credit is negative.
    pub fn trial_balance(&self) -> Result<BTreeMap<AccountClass, i64>> {
        self.row_or_default(Table::Meta, TRIAL_BALANCE_KEY)
    }

    /// Returns the balance of an account that has its own row, or else 0. See [`AccountClass::balance_of`].
    pub(crate) fn balance(&self, account: &Account) -> Result<i64> {
        let Some((table, key)) = balance_row(account) else {
            return Ok(0);
        };
        self.row_or_default(table, &key)
    }
}

impl Rules<'_> {
    fn write_postings(&mut self, postings: &[Posting]) -> Result<()> {
        let mut classes = self.view().trial_balance()?;

        for (account, debit) in postings.iter().flat_map(Posting::debits) {
            let class = account.class();
            if debit == 0 {
                continue;
            }

            if !(class == AccountClass::GiftCard && failpoints::is("post-skips-control-account")) {
                let sum = classes.entry(class).or_default();
                // Wrapping keeps the books in balance even if forged amounts overflow.
                *sum = sum.wrapping_add(debit);
            }

            let Some((table, key)) = balance_row(account) else {
                continue;
            };
            if debit > 0 && class != AccountClass::Prepaid && failpoints::is("spent-credit-stays") {
                continue;
            }

            let before: i64 = self.row_or_default(table, &key)?;
            let after = before.saturating_add(class.balance_of(debit));
            // An empty gift card keeps its row, so that it is not mistaken for an unknown one.
            self.put_or_remove_row(table, key, &after, after != 0 || table == Table::Credit)?;
        }

        classes.retain(|_, debit| *debit != 0);
        self.put_row(Table::Meta, TRIAL_BALANCE_KEY, &classes)
    }

    /// Returns the account that takes the place of `account` after merges and erasures of customers.
    fn resolve_account(&self, account: &Account) -> Result<Account> {
        let (Account::Points(id) | Account::Receivable(id)) = account else {
            return Ok(account.clone());
        };
        let [points, debt] = customer_accounts(self.view().attributed_customer(id)?.as_ref());
        Ok(match account {
            Account::Points(_) => points,
            _ => debt,
        })
    }

    /// Closes a customer's accounts. Their points and debt move to `into`, or are written off.
    pub(crate) fn move_balances(
        &mut self,
        from: &CustomerId,
        into: Option<&CustomerId>,
    ) -> Result<()> {
        for (old, new) in std::iter::zip(customer_accounts(Some(from)), customer_accounts(into)) {
            let balance = self.view().balance(&old)?;
            let debit = old.class().balance_of(balance);
            let closed = balance_row(&old);
            if debit != 0 {
                if into.is_none() {
                    self.add_erased_debit(&old, debit)?;
                }
                self.write_postings(&[Posting::new(old, new, debit)])?;
            }
            if let Some((table, key)) = closed {
                self.remove_row(table, key)?;
            }
        }
        Ok(())
    }

    /// Applies postings to the store's balances.
    pub fn post(&mut self, postings: &[Posting]) -> Result<()> {
        let is_personal = |(account, _): (&Account, i64)| {
            matches!(account, Account::Points(_) | Account::Receivable(_))
        };
        if !postings.iter().flat_map(Posting::debits).any(is_personal) {
            return self.write_postings(postings);
        }

        let mut resolved = Vec::with_capacity(postings.len());
        for posting in postings {
            let from = self.resolve_account(&posting.from)?;
            let to = self.resolve_account(&posting.to)?;
            for ((named, debit), actual) in posting.debits().into_iter().zip([&from, &to]) {
                if named.class() != actual.class() {
                    self.add_erased_debit(named, debit)?;
                }
            }
            resolved.push(Posting::new(from, to, posting.amount));
        }
        self.write_postings(&resolved)
    }

    /// Applies an event's postings, adds them to its lane's total for the day, and reports exceeded limits.
    pub fn post_event(&mut self, entry: &Entry, event: &Event) -> Result<()> {
        let Some(dated) = event.postings() else {
            return Ok(());
        };

        self.add_to_day_total(entry, event, &dated)?;

        // The erasure itself has closed these accounts. Only the books of the business days still held them.
        if let Event::Drawer(DrawerEvent::BalancesWrittenOff { .. }) = event {
            let mut debits = dated.postings.iter().flat_map(Posting::debits);
            return debits.try_for_each(|(account, debit)| self.add_erased_debit(account, debit));
        }

        self.exempt_new_balances(entry.lane, &dated.postings)?;
        self.post(&dated.postings)?;

        if let Some(receipt) = event.receipt() {
            self.check_limits(entry, receipt, &dated.postings)?;
        }
        Ok(())
    }

    fn add_to_day_total(
        &mut self,
        entry: &Entry,
        event: &Event,
        dated: &DatedPostings,
    ) -> Result<()> {
        let key = day_key(&dated.day, entry.lane);
        let mut total = self.row(Table::Total, &key)?;
        let Err(reason) = DayTotal::add_to(&mut total, event, dated) else {
            return total.map_or(Ok(()), |total| self.put_row(Table::Total, &key, &total));
        };

        let lane = self.lane_number(entry.lane)?;
        let day = &dated.day;
        let message = match event.receipt() {
            Some(receipt) => exception::NotCounted {
                receipt: &receipt.id,
                lane,
                day,
                reason,
            }
            .note(),
            None => exception::Unreadable { lane, reason }.note(),
        };
        self.raise_for_entry(ExceptionKind::NotCounted, entry, message)
    }

    /// Reports each limited account that a receipt took beyond its limit.
    fn check_limits(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        postings: &[Posting],
    ) -> Result<()> {
        let mut debits = BTreeMap::new();
        let legs = postings.iter().flat_map(Posting::debits);
        for (account, debit) in legs.filter(|(account, _)| account.limit().is_some()) {
            accumulate(
                debits.entry(self.resolve_account(account)?).or_default(),
                debit,
            );
        }

        // A return takes points back even if they were spent or reserved. That is not overspending, and
        // neither is completing a sale that had reserved them.
        let mut taken_back = BTreeMap::new();
        for (customer, points) in &receipt.detail.points_lost {
            let account = self.resolve_account(&Account::Points(customer.clone()))?;
            if let Some(resource) = account.limit() {
                self.mark_shrunk(&resource)?;
            }
            accumulate(taken_back.entry(account).or_default(), *points);
        }

        for (account, debit) in debits {
            if account == Account::WriteOffs {
                let lost = exception::AccountErased {
                    receipt: &receipt.id,
                    amount: Money::from_minor(debit, receipt.change.currency()),
                };
                self.raise_for_entry(ExceptionKind::AccountErased, entry, lost.note())?;
            }

            let exempt = taken_back.get(&account).copied().unwrap_or(0);
            let spent = debit.saturating_sub(exempt);
            if spent <= 0 {
                continue;
            }
            let Some(resource) = account.limit() else {
                continue;
            };

            // A customer's number must not outlive their erasure.
            let earlier = match resource {
                LimitedResource::GiftCard(_) | LimitedResource::StoreCredit(_) => {
                    self.record_use(&resource, &receipt.id)?
                }
                _ => None,
            };

            let left = self.view().supply(&resource)?;
            let over = left.saturating_add(exempt).saturating_neg();
            if over > 0 {
                self.report_limit(entry, receipt, resource, over.min(spent), earlier)?;
            }
        }
        Ok(())
    }

    fn report_limit(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        resource: LimitedResource,
        units: i64,
        earlier: Option<Note>,
    ) -> Result<()> {
        debug_assert!(units > 0, "only an exceeded limit is reported");

        let lane = self.lane_number(entry.lane)?;
        let currency = receipt.change.currency();
        let store = self.view();

        // The record of the open sale says nothing about a sale on another branch of the journal.
        let is_awaited = matches!(resource, LimitedResource::GiftCard(_))
            && !store.is_salvaged(entry.hash())?
            && (store.open_sale_record(entry.lane)?).is_some_and(|open| open.awaits_other_store);

        let (kind, message) = if let LimitedResource::Account(customer) = &resource {
            let owed = store.balance(&Account::Receivable(customer.clone()))?;
            let limit = store.settings().account_limit_minor.unwrap_or(i64::MAX);
            let over = exception::AccountOverLimit {
                customer,
                owed: Money::from_minor(owed, currency),
                most: Money::from_minor(limit, currency),
                lane,
            };
            (ExceptionKind::AccountOverLimit, over.note())
        } else {
            let receipt = &receipt.id;
            let count = resource.shown_count(units);
            let over = match resource.money_value(units, currency) {
                Some(amount) if is_awaited => exception::AwaitsOtherStore {
                    receipt,
                    lane,
                    amount,
                }
                .note(),
                Some(amount) => exception::Overspent {
                    receipt,
                    lane,
                    amount,
                }
                .note(),
                None => exception::Overused {
                    receipt,
                    lane,
                    count,
                }
                .note(),
            };
            let message = resource.display_name().followed_by(over);
            (ExceptionKind::CreditOverspent, message)
        };

        let message = earlier.into_iter().fold(message, Note::followed_by);
        self.report_overspend(entry, resource, kind, message)
    }
}
