//! Each store's books by business day, for the accounting export and the report of liabilities.

use std::collections::BTreeMap;

use ledger::{DayBooks, DayTotal, Liabilities, StoreBooks, StoreId, StoreLiabilities};
use model::{AccountClass, BusinessDay, ClosedBooks, DrawerEvent, Event, StockDayTotals};
use money::Currency;

use crate::ingest::NewEntry;
use crate::sharing::settlement::transfer_postings;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, OfflineHq, Result};

/// The number of trading days in one page of books.
const BOOK_DAYS_MAX: usize = 92;

/// Records the books of the days that `entries` close.
pub(crate) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    for entry in entries {
        if let Some(Event::Drawer(DrawerEvent::StoreClosed {
            day,
            books: Some(books),
            at,
            ..
        })) = entry.event()
        {
            let stock = crate::stock::day_totals(tx, store, day)?.unwrap_or_default();
            let sql = "INSERT INTO closed_books (store, day, lane, closed_ms, books, earlier_stock)
                       VALUES ($1, $2, $3, $4, $5, $6)
                       ON CONFLICT DO NOTHING";
            tx.execute(
                sql,
                params![store, day, entry.lane, at.unix_ms, Cbor(books), Cbor(stock)],
            )?;
        }
    }
    Ok(())
}

/// Records which close the store kept, for each day that it closed twice. The store repeats this, so it does not
/// matter whether the closes have arrived yet.
pub(crate) fn keep_closes(
    tx: &Tx<'_>,
    store: StoreId,
    kept: &[(BusinessDay, model::LaneId)],
) -> Result<()> {
    let sql = "UPDATE closed_books SET is_kept = CASE WHEN lane = $3 THEN 1 ELSE 0 END WHERE store = $1 AND day = $2";
    for (day, lane) in kept {
        tx.execute(sql, params![store, day, lane])?;
    }
    Ok(())
}

fn of(days: &mut BTreeMap<BusinessDay, DayBooks>, day: BusinessDay) -> &mut DayBooks {
    days.entry(day).or_insert_with(|| DayBooks::new(day))
}

/// Returns stock totals that add the same changes as the stock in a closed day's books.
fn stock_in(closed: &ClosedBooks) -> StockDayTotals {
    let debit = |account| {
        let mut changes = closed.changes.iter();
        let found = changes.find(|one| one.account == account && one.detail.is_empty());
        found.map_or(0, |one| one.debit)
    };
    let mut totals = StockDayTotals {
        received: debit(AccountClass::AccruedPurchases).saturating_neg(),
        cost_of_sales: debit(AccountClass::CostOfSales),
        shrinkage: debit(AccountClass::Shrinkage),
        transferred_out: debit(AccountClass::OtherStore),
        ..StockDayTotals::default()
    };
    // Opening stock shares its account with other opening balances, so it is found as the rest.
    totals.opening = debit(AccountClass::Inventory).saturating_sub(totals.inventory_change());
    totals
}

fn books(
    tx: &Tx<'_>,
    store: StoreId,
    from: Option<BusinessDay>,
    to: Option<BusinessDay>,
) -> Result<StoreBooks> {
    let sql = "SELECT name, currency FROM store WHERE store = $1";
    let found = tx.fetch_opt(sql, params![store])?;
    let (name, currency): (String, String) = found.ok_or(HqError::UnknownStore(store))?;
    // A store that has not reported its currency gets that of its totals below.
    let mut currency = currency.parse().unwrap_or(Currency::USD);
    // Days are compared as text, and every date sorts between these defaults.
    let from = from.map(|day| day.to_string()).unwrap_or_default();
    let mut to = to.map_or("~".to_owned(), |day| day.to_string());
    let sql = "SELECT DISTINCT day FROM total WHERE store = $1 AND day >= $2 AND day <= $3
               ORDER BY day LIMIT $4";
    let page = params![store, from, to, BOOK_DAYS_MAX + 1];
    let page: Vec<BusinessDay> = tx.fetch(sql, page)?;
    let next = page.get(BOOK_DAYS_MAX).copied();
    if let Some(next) = next {
        to = next.previous().to_string();
    }
    let range = || params![store, from, to];
    let mut days = BTreeMap::new();
    let sql = "SELECT day, total FROM total WHERE store = $1 AND day >= $2 AND day <= $3";
    for (day, Cbor::<DayTotal>(total)) in tx.fetch(sql, range())? {
        currency = total.currency;
        of(&mut days, day).add_total(&total);
    }
    for (day, sums) in transfer_postings(tx, store, &from, &to)? {
        of(&mut days, day).changes.add_postings(&sums);
    }
    let sql = "SELECT day, totals FROM stock_day WHERE store = $1 AND day >= $2 AND day <= $3";
    let stock = tx.query(sql, range(), |(day, Cbor(totals))| (day, totals))?;
    let mut stock: BTreeMap<BusinessDay, StockDayTotals> = stock.into_iter().collect();
    // The last row of a day counts: the close that the store kept, and until it has said so the earliest.
    let sql = "SELECT day, books, earlier_stock FROM closed_books
               WHERE store = $1 AND day >= $2 AND day <= $3 ORDER BY is_kept, closed_ms DESC, lane";
    let closes = tx.query(sql, range(), |(day, Cbor(closed), Cbor(stock))| {
        (day, (closed, stock))
    })?;
    let closes: BTreeMap<BusinessDay, (ClosedBooks, StockDayTotals)> = closes.into_iter().collect();
    for (day, (closed, earlier_stock)) in closes {
        // Stock is reported apart from the journals. Until it is reported again, the close is more recent.
        let reported = stock.entry(day).or_default();
        if *reported == earlier_stock {
            *reported = stock_in(&closed);
        }
        of(&mut days, day).closed = Some(Box::new(closed));
    }
    for (day, totals) in &stock {
        of(&mut days, *day).add_stock(totals);
    }

    // The settings are those with which the store last closed a day, or else its current ones.
    let sql = "SELECT books FROM closed_books WHERE store = $1 ORDER BY day DESC LIMIT 1";
    let last = tx.decode_opt::<ClosedBooks>(sql, params![store])?;
    let settings = match last {
        Some(last) => last.settings,
        None => model::BookSettings::of(crate::publishing::latest_settings(tx, store)?.as_ref()),
    };

    Ok(StoreBooks {
        store,
        name,
        currency,
        settings,
        days: days.into_values().collect(),
        next,
    })
}

fn liabilities(tx: &Tx<'_>, store: StoreId, to: Option<BusinessDay>) -> Result<StoreLiabilities> {
    let mut owed = Liabilities::default();
    let mut from = None;
    loop {
        let page = books(tx, store, from, to)?;
        for day in &page.days {
            owed.add_changes(&day.changes);
        }
        from = page.next;
        if from.is_none() {
            return Ok(StoreLiabilities {
                store,
                name: page.name,
                currency: page.currency,
                settings: page.settings,
                owed,
            });
        }
    }
}

impl HeadOffice {
    /// Returns a page of a store's books for the days from `from` to `to`, inclusive.
    pub async fn books(
        &self,
        store: StoreId,
        from: Option<BusinessDay>,
        to: Option<BusinessDay>,
    ) -> Result<StoreBooks> {
        self.read(move |tx| books(tx, store, from, to)).await
    }

    /// Returns the lane whose close of a day is in the store's books.
    pub async fn valid_close(
        &self,
        store: StoreId,
        day: BusinessDay,
    ) -> Result<Option<model::LaneId>> {
        let sql = "SELECT lane FROM closed_books WHERE store = $1 AND day = $2
                   ORDER BY is_kept DESC, closed_ms, lane DESC LIMIT 1";
        self.read(move |tx| tx.fetch_opt(sql, params![store, day]))
            .await
    }

    /// Returns a store's liabilities at the end of the day `to`, or now.
    pub async fn liabilities(
        &self,
        store: StoreId,
        to: Option<BusinessDay>,
    ) -> Result<StoreLiabilities> {
        self.read(move |tx| liabilities(tx, store, to)).await
    }
}

impl OfflineHq {
    /// See [`HeadOffice::books`].
    pub fn books(
        &self,
        store: StoreId,
        from: Option<BusinessDay>,
        to: Option<BusinessDay>,
    ) -> Result<StoreBooks> {
        self.read(|tx| books(tx, store, from, to))
    }

    /// See [`HeadOffice::liabilities`].
    pub fn liabilities(&self, store: StoreId, to: Option<BusinessDay>) -> Result<StoreLiabilities> {
        self.read(|tx| liabilities(tx, store, to))
    }
}
