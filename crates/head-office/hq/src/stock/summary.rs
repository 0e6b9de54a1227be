//! The stock of a store, a region or the chain, for the back office.
//!
//! Invariant: `stock_sum` changes in the same transaction as a store's levels, region or revocation.

use std::collections::{BTreeMap, BTreeSet};

use catalog::ItemId;
use model::{BusinessDay, StockDayTotals, StockTransfer, StoreId};
use money::{Currency, UnitCost};
use reports::ReportScope;

use crate::sql::{Cbor, SqlValue, Tx, params};
use crate::{HeadOffice, Result};

const TRANSFERS_MAX: usize = 2000;
/// The most that one store adds to a column. It keeps a corrupt level from overflowing the chain's sum.
const AMOUNT_MAX: i64 = 900_000_000_000_000;
/// The summed columns of `stock_sum`. Cost times weight needs two, which are its digits in base [`AMOUNT_MAX`].
const AMOUNTS: [&str; 6] = [
    "milli",
    "daily_milli",
    "value_minor",
    "weight",
    "cost_high",
    "cost_low",
];
const STORE_LEVELS: &str =
    "SELECT item, currency, milli, daily_milli, value_minor, cost FROM stock_level
                            WHERE store = $1 ORDER BY item";

/// An item and the currency of its cost, with the values of [`AMOUNTS`].
type Summand = ((String, String), [i64; 6]);

fn read_level(row: (String, String, i64, i64, i64, i64)) -> Summand {
    let (item, currency, milli, daily_milli, value_minor, cost) = row;
    let bounded = |amount: i64| amount.clamp(-AMOUNT_MAX, AMOUNT_MAX);
    let milli = bounded(milli);

    // A store without stock still contributes its cost.
    let weight = milli.max(1);
    let cost = i128::from(bounded(cost)) * i128::from(weight);
    let high = (cost / i128::from(AMOUNT_MAX)) as i64;
    let low = (cost % i128::from(AMOUNT_MAX)) as i64;
    (
        (item, currency),
        [
            milli,
            bounded(daily_milli),
            bounded(value_minor),
            weight,
            high,
            low,
        ],
    )
}

impl Tx<'_> {
    /// Runs `change`, and updates the stock of the regions and the chain to match. It may alter the store's levels
    /// of `items`. If that is `None`, it may alter any level, and may move, revoke or readmit the store.
    pub fn changing_stock<T>(
        &self,
        store: StoreId,
        items: Option<&BTreeSet<&str>>,
        change: impl FnOnce() -> Result<T>,
    ) -> Result<T> {
        let mut changes = BTreeMap::<SqlValue, BTreeMap<_, [i64; 6]>>::new();
        let mut count = |sign: i64| -> Result<()> {
            let lock = "SELECT region, revoked_ms FROM store WHERE store = $1 FOR UPDATE";
            let Some((region, 0)) = self.fetch_opt::<(String, u64)>(lock, params![store])? else {
                return Ok(());
            };
            let rows = match items {
                None => self.fetch(STORE_LEVELS, params![store])?,
                Some(items) => self.fetch_each(
                    "SELECT item, currency, milli, daily_milli, value_minor, cost FROM stock_level
                     WHERE store = $1 AND item = $2",
                    items.iter().map(|item| params![store, item]),
                )?,
            };

            let levels = Vec::from_iter(rows.into_iter().map(read_level));
            for scope in params![ReportScope::Chain, ReportScope::Region(region)] {
                let sums = changes.entry(scope).or_default();
                for (key, amounts) in &levels {
                    let sum = sums.entry(key.clone()).or_default();
                    *sum = std::array::from_fn(|at| sum[at] + sign * amounts[at]);
                }
            }
            Ok(())
        };
        count(-1)?;
        let outcome = change()?;
        count(1)?;

        let mut rows = Vec::new();
        for (scope, sums) in changes {
            for ((item, currency), amounts) in sums.into_iter().filter(|it| it.1 != [0; 6]) {
                let mut row = params![scope, item, currency];
                row.extend(amounts.map(SqlValue::Integer));
                rows.push(row);
            }
        }
        self.reports(|db| {
            reports::add_rows(db, "stock_sum", "scope, item, currency", &AMOUNTS, rows)
        })?;
        Ok(outcome)
    }
}

/// An item's stock in several stores. Quantities are in thousandths of its unit.
pub struct SummedStock {
    pub item: ItemId,
    pub milli: i64,
    pub daily_milli: i64,
    /// The value in the stores that use the requested currency, in minor units.
    pub value_minor: i64,
    /// The mean of those stores' last costs, weighted by their stock.
    pub cost: Option<UnitCost>,
}

/// Returns a condition on the store `s`, and its parameter `$1`.
fn within(scope: ReportScope) -> (&'static str, Vec<SqlValue>) {
    match scope {
        ReportScope::Chain => ("s.revoked_ms = $1", params![0_i64]),
        ReportScope::Region(region) => ("s.revoked_ms = 0 AND s.region = $1", params![region]),
        ReportScope::Store(store) => ("s.store = $1", params![store]),
    }
}

impl HeadOffice {
    /// Returns each item's stock, as the scope's stores last reported it.
    pub async fn summed_stock(
        &self,
        scope: ReportScope,
        currency: Currency,
    ) -> Result<Vec<SummedStock>> {
        let sums =
            "SELECT item, currency, milli, daily_milli, value_minor, weight, cost_high, cost_low
                    FROM stock_sum WHERE scope = $1 AND weight > 0 ORDER BY item";
        let rows = self.read(move |tx| match scope {
            ReportScope::Store(store) => tx.query(STORE_LEVELS, params![store], read_level),
            _ => tx.query(
                sums,
                params![scope],
                |(item, code, milli, daily_milli, value_minor, weight, high, low)| {
                    let amounts = [milli, daily_milli, value_minor, weight, high, low];
                    ((item, code), amounts)
                },
            ),
        });

        let mut all = Vec::<SummedStock>::new();
        for ((item, code), [milli, daily_milli, value_minor, weight, high, low]) in rows.await? {
            let mut sum = all
                .pop_if(|last| last.item.0 == item)
                .unwrap_or(SummedStock {
                    item: ItemId(item),
                    milli: 0,
                    daily_milli: 0,
                    value_minor: 0,
                    cost: None,
                });
            sum.milli += milli;
            sum.daily_milli += daily_milli;

            if code == currency.code() {
                // The mean is rounded half up.
                let total = i128::from(high) * i128::from(AMOUNT_MAX) + i128::from(low);
                let scaled = (total + i128::from(weight / 2)).div_euclid(weight.into()) as i64;
                let cost = UnitCost { scaled, currency };
                sum.cost = cost.is_valid().then_some(cost);
                sum.value_minor = value_minor;
            }
            all.push(sum);
        }
        Ok(all)
    }

    /// Returns the daily changes in the value of stock, summed over the scope's stores that use `currency`.
    pub async fn summed_stock_days(
        &self,
        scope: ReportScope,
        currency: Currency,
        first: BusinessDay,
        last: BusinessDay,
    ) -> Result<Vec<(BusinessDay, StockDayTotals)>> {
        let (within, mut values) = within(scope);
        values.extend(params![currency.to_string(), first, last]);
        let sql = format!(
            "SELECT d.day, d.totals FROM stock_day d JOIN store s ON s.store = d.store
             WHERE {within} AND s.currency IN ($2, '') AND d.day >= $3 AND d.day <= $4"
        );
        self.read(move |tx| {
            let mut days = BTreeMap::<BusinessDay, StockDayTotals>::new();
            for (day, Cbor(totals)) in tx.fetch_built(&sql, &values)? {
                days.entry(day).or_default().add(&totals);
            }
            Ok(days.into_iter().collect())
        })
        .await
    }

    /// Returns the open transfers that the scope's stores send, or those that they receive.
    pub async fn open_stock_transfers(
        &self,
        scope: ReportScope,
        is_sender: bool,
    ) -> Result<Vec<StockTransfer>> {
        let (within, mut values) = within(scope);
        values.extend(params![is_sender, TRANSFERS_MAX]);
        let sql = format!(
            "SELECT t.document FROM stock_transfer t JOIN store s ON s.store = t.store
             WHERE {within} AND t.is_open = 1 AND t.is_sender = $2 ORDER BY t.number LIMIT $3"
        );
        let rows = self.read(move |tx| tx.fetch_built(&sql, &values)).await?;
        Ok(rows.into_iter().map(Cbor::into_inner).collect())
    }
}
