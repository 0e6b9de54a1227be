//! The store's books by business day, for the accounting export and the report of liabilities.
//!
//! A store and head office build these types from the same three sources: the postings of each lane, the
//! transfers between stores, and the value of stock.

use std::collections::BTreeSet;

use catalog::Reference;
use model::{
    AccountChanges, AccountClass, BookSettings, BusinessDay, ClosedBooks, LaneId, StockDayTotals,
    StoreId,
};
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::state::store::{LISTING_ROWS_MAX, day_key, decode, parse_day_key};
use crate::{DayTotal, Result, StoreView, Table};

/// One store's books for a range of business days.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreBooks {
    pub store: StoreId,
    pub name: String,
    pub currency: Currency,
    pub settings: BookSettings,
    /// The days on which anything was posted, in order.
    pub days: Vec<DayBooks>,
    /// If the range has more days than one response holds, the day from which to continue.
    pub next: Option<BusinessDay>,
}

/// Everything that was posted on one business day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayBooks {
    pub day: BusinessDay,
    pub receipts: u64,
    /// The current sums, including anything that arrived after the day was closed.
    pub changes: AccountChanges,
    pub closed: Option<Box<ClosedBooks>>,
}

impl DayBooks {
    pub fn new(day: BusinessDay) -> DayBooks {
        DayBooks {
            day,
            receipts: 0,
            changes: AccountChanges::default(),
            closed: None,
        }
    }

    pub fn add_total(&mut self, total: &DayTotal) {
        self.receipts = self.receipts.saturating_add(total.receipts);
        self.changes.add_postings(&total.postings);
    }

    /// Adds every change in the value of stock, so that the inventory account equals that value.
    pub fn add_stock(&mut self, stock: &StockDayTotals) {
        let bought = stock.received.saturating_add(stock.untracked);
        let sent = stock.transferred_out.saturating_sub(stock.transferred_in);
        for (to, amount) in [
            (AccountClass::AccruedPurchases, bought.saturating_neg()),
            (
                AccountClass::OpeningBalances,
                stock.opening.saturating_neg(),
            ),
            (AccountClass::CostOfSales, stock.cost_of_sales),
            (AccountClass::Shrinkage, stock.shrinkage),
            (AccountClass::OtherStore, sent),
        ] {
            self.changes
                .add_movement(AccountClass::Inventory, to, amount);
        }
    }
}

/// The amounts that a store owes its customers and staff, and the cash in its safe, in minor units.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Liabilities {
    pub gift_cards: i64,
    pub store_credit: i64,
    /// Payments toward orders and other sales that are not complete.
    pub deposits: i64,
    /// Bottle deposits collected minus those refunded.
    pub bottle_deposits: i64,
    /// The number of loyalty points.
    pub points: i64,
    /// Gift card balances sent to other stores minus those received. Over a chain, the sum is in transit.
    pub gift_cards_sent: i64,
    /// The same for points.
    pub points_sent: i64,
    /// Tips that were charged to cards and not paid out yet.
    pub tips: i64,
    /// The cash in the safe. Until its first count, this is only the sum of its movements.
    pub safe: i64,
}

impl Liabilities {
    pub fn add_changes(&mut self, changes: &AccountChanges) {
        // A change without a store is a transfer of stock.
        let is_stock =
            |account, detail: &str| account == AccountClass::OtherStore && detail.is_empty();
        for one in changes
            .iter()
            .filter(|one| !is_stock(one.account, &one.detail))
        {
            self.add_debit(one.account, one.debit);
        }
    }

    fn add_debit(&mut self, account: AccountClass, debit: i64) {
        let sum = match account {
            AccountClass::GiftCard => &mut self.gift_cards,
            AccountClass::StoreCredit => &mut self.store_credit,
            AccountClass::Prepaid => &mut self.deposits,
            AccountClass::BottleDeposits => &mut self.bottle_deposits,
            AccountClass::Points => &mut self.points,
            AccountClass::OtherStore => &mut self.gift_cards_sent,
            AccountClass::OtherStorePoints => &mut self.points_sent,
            AccountClass::Tips => &mut self.tips,
            AccountClass::Safe => return crate::accumulate(&mut self.safe, debit),
            _ => return,
        };
        *sum = sum.saturating_sub(debit);
    }
}

/// A store's liabilities according to the entries that it has uploaded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreLiabilities {
    pub store: StoreId,
    pub name: String,
    pub currency: Currency,
    pub settings: BookSettings,
    pub owed: Liabilities,
}

impl StoreView<'_> {
    /// Returns whether any lane has posted to a business day.
    pub fn has_traded_on(&self, day: BusinessDay) -> Result<bool> {
        let from = day_key(&day, LaneId([0; 16]));
        let rows = self.tables.scan(Table::Total, &from, 1)?;
        let first = rows.first().and_then(|(key, _)| parse_day_key(key));
        Ok(first.is_some_and(|(found, _)| found == day))
    }

    /// Returns the store's liabilities at the end of the day `to`, or now. Returns `None` before the lane has
    /// joined a store.
    pub fn store_liabilities(&self, to: Option<BusinessDay>) -> Result<Option<StoreLiabilities>> {
        let Some(books) = self.books(None, to)? else {
            return Ok(None);
        };

        let mut owed = Liabilities::default();
        if to.is_some() {
            (books.days.iter()).for_each(|day| owed.add_changes(&day.changes));
        } else {
            owed = self.liabilities()?;
        }

        Ok(Some(StoreLiabilities {
            store: books.store,
            name: books.name,
            currency: books.currency,
            settings: books.settings,
            owed,
        }))
    }

    pub fn day_books(&self, day: &BusinessDay) -> Result<DayBooks> {
        let mut books = DayBooks::new(*day);

        let first = day_key(day, LaneId([0; 16]));
        for (key, value) in self
            .tables
            .scan(Table::Total, &first, self.lanes()?.len())?
        {
            if parse_day_key(&key).is_some_and(|(own, _)| own == *day) {
                books.add_total(&decode(&value)?);
            }
        }

        books.changes.add_postings(&self.transfer_postings(day)?);
        books.add_stock(&self.stock_day(day)?);
        books.closed = self.store_day(day)?.and_then(|closed| closed.books);
        Ok(books)
    }

    /// Returns the books of the days from `from` to `to`, inclusive. Returns `None` if there is no store yet.
    pub fn books(
        &self,
        from: Option<BusinessDay>,
        to: Option<BusinessDay>,
    ) -> Result<Option<StoreBooks>> {
        let Some(record) = self.store()? else {
            return Ok(None);
        };

        let mut days = self.book_days(from)?;
        days.retain(|day| to.is_none_or(|to| *day <= to));

        let settings = self.settings();
        let name = Some(settings.store_name.clone()).filter(|name| !name.is_empty());
        let days = days.iter().map(|day| self.day_books(day));
        Ok(Some(StoreBooks {
            store: record.store,
            name: name.unwrap_or(record.name),
            currency: settings.currency,
            settings: BookSettings::of(&settings),
            days: days.collect::<Result<_>>()?,
            next: None,
        }))
    }

    /// Returns the days from `from` on that have postings or were closed.
    fn book_days(&self, from: Option<BusinessDay>) -> Result<BTreeSet<BusinessDay>> {
        let mut days = BTreeSet::new();
        for table in [
            Table::Total,
            Table::TransferDay,
            Table::StoreDay,
            Table::StockDay,
        ] {
            self.collect_days(table, from, &mut days)?;
        }
        Ok(days)
    }

    /// See [`sale::StoreQueries::unclosed_days`].
    pub(crate) fn read_unclosed_days(&self) -> Result<Vec<(BusinessDay, u64)>> {
        let mut closed = BTreeSet::new();
        self.collect_days(Table::StoreDay, None, &mut closed)?;

        let days = self.book_days(None)?;
        let unclosed = days.difference(&closed);
        unclosed
            .map(|day| Ok((*day, self.day_books(day)?.receipts)))
            .collect()
    }

    /// Adds the days from `from` on that have rows in a table whose keys start with the day.
    fn collect_days(
        &self,
        table: Table,
        mut from: Option<BusinessDay>,
        days: &mut BTreeSet<BusinessDay>,
    ) -> Result<()> {
        for _ in 0..LISTING_ROWS_MAX {
            let start = from.map(|day| day.to_string()).unwrap_or_default();
            let found = self.tables.scan(table, start.as_bytes(), 1)?.pop();
            let day = |key: &[u8]| {
                str::from_utf8(key.get(.."2026-11-27".len())?)
                    .ok()?
                    .parse()
                    .ok()
            };
            let Some(day): Option<BusinessDay> = found.and_then(|(key, _)| day(&key)) else {
                break;
            };

            days.insert(day);
            from = Some(day.next());
        }
        Ok(())
    }

    /// Returns the store's current liabilities.
    pub fn liabilities(&self) -> Result<Liabilities> {
        let mut owed = Liabilities::default();
        for (account, debit) in self.trial_balance()? {
            owed.add_debit(account, debit);
        }
        Ok(owed)
    }
}
