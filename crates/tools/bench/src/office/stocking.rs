//! Gives stores their stock levels and a week of daily item totals.
//!
//! The rows are generated in SQL, because uploading the 400,000 receipts behind them would take many minutes. Each
//! store has a different assortment and sells a different sixth of it each day, so the chain has many more rows
//! than any one store.

use hq::HeadOffice;
use hq::sql::{Cbor, Tx, params};
use model::StoreId;
use money::Unit;
use reports::ReportScope;

use super::history::PastSales;

const ADD_LEVELS: &str = "
    INSERT INTO stock_level (store, item, unit, milli, daily_milli, value_minor, cost, currency, reported_ms)
    SELECT $1, item, $2, 1000 * ((place + $3) % 60), 100 * (place % 30), price * ((place + $3) % 60), 65 * price, 'USD', $4
    FROM bench_item WHERE (place * 7919 + $3 * 131) % $5 < 20000 ORDER BY item";
const ADD_ITEM_TOTALS: &str = "
    INSERT INTO report_total
    SELECT store, 0, $2, item, currency, 1, 1000, cost / 65, cost / 65, 0, 0, 0, 0, 0, cost / 65, cost / 100, cost / 65
    FROM stock_level WHERE store = $1 AND (milli / 1000 + $2) % 6 = 0 ON CONFLICT DO NOTHING";

fn add_to_sums(tx: &Tx<'_>, store: StoreId, sign: i64) -> Result<(), hq::HqError> {
    let region = tx.fetch_one("SELECT region FROM store WHERE store = $1", params![store])?;
    for scope in [ReportScope::Region(region), ReportScope::Chain] {
        tx.reports(|db| reports::add_to_sums(db, store, &scope, sign))?;
    }
    Ok(())
}

pub async fn fill(hq: &HeadOffice, history: &PastSales, stores: &[StoreId]) -> anyhow::Result<()> {
    let items = history.items.iter().enumerate();
    let items = Vec::from_iter(items.map(|(place, it)| params![it.id.0, place, it.price.minor()]));
    let count = items.len();
    let created = hq.write(move |tx| {
        let create = "CREATE TABLE bench_item (item TEXT PRIMARY KEY, place BIGINT, price BIGINT) /* WITHOUT ROWID */";
        tx.connection().execute_script(create)?;
        tx.insert_rows("bench_item", &["item", "place", "price"], items.clone())
    });
    created.await?;

    let now_ms = history.now_ms;
    let mut periods = [0_i64; 7];
    for (period, ago) in periods.iter_mut().rev().zip(0_u64..) {
        let day = history.time(ago, 0).business_day();
        *period = day.to_string().replace('-', "").parse()?;
    }

    for &store in stores {
        hq.write(move |tx| add_to_sums(tx, store, -1)).await?;
    }

    // Each store would rewrite every page of the index.
    let script = |sql: &'static str| hq.write(move |tx| tx.connection().execute_script(sql));
    script("DROP INDEX stock_level_by_item").await?;
    for (number, &store) in stores.iter().enumerate() {
        let filled = hq.write(move |tx| {
            tx.execute(
                "INSERT INTO stock_report VALUES ($1, 1, $2)",
                params![store, now_ms],
            )?;
            let levels = params![store, Cbor(Unit::Each), number, now_ms, count];
            tx.changing_stock(store, None, || tx.execute(ADD_LEVELS, levels))?;

            let days = periods.iter().map(|period| params![store, *period]);
            tx.execute_each(ADD_ITEM_TOTALS, days)?;
            add_to_sums(tx, store, 1)
        });
        filled.await?;
    }
    script("CREATE INDEX stock_level_by_item ON stock_level (item, store)").await?;
    Ok(())
}
