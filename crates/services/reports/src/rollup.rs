//! Totals by day, month and year. Rows only ever have amounts added to them, so the order does not matter.

use std::borrow::Cow;
use std::collections::BTreeMap;

use jiff::civil::Date;
use model::{BusinessDay, Figures, StoreId};
use money::Currency;

use crate::db::{Result, add_on_conflict, add_rows, key_text, query_each};
use crate::value::{SqlValue, ToSqlValue};
use crate::{ReportDb, ReportScope, params};

/// Separates a promotion's id from its name in a key. It is the printable symbol for a unit separator.
pub const NAME_SEPARATOR: char = '\u{241f}';

/// The most that one line or receipt adds to a total. It keeps a corrupt amount from overflowing a column.
const AMOUNT_MAX: i64 = 100_000_000_000_000;
const TOTAL_KEY: &str = "store, kind, period, id, currency";
const SUM_KEY: &str = "scope, kind, period, id, currency";

/// The meaning of a total's id. The numbers are stored, so new kinds go at the end.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Item,
    Store,
    Hour,
    Lane,
    Cashier,
    Department,
    /// `total` is the amount paid toward sales, and `gross` is everything that the tender received.
    Tender,
    /// The id is `<rate in millionths> <name>`, and `net` is the taxable amount.
    Tax,
    /// Like `Tax`.
    Authority,
    Promotion,
    /// The id is `<action> <cashier>`, and `quantity` counts the actions.
    Action,
    /// The id is `pending` or `lost`, and `total` is that part of the card payments that were approved offline.
    OfflineCards,
}

macro_rules! measures {
    ($($name:ident),*) => {
        /// The summed columns of `report_total`. See [`crate::SalesRow`].
        #[derive(Clone, Copy, Default, PartialEq)]
        pub(crate) struct Measures { $(pub $name: i64),* }

        crate::sql_row!(Measures { $($name),* });

        impl Measures {
            pub const NAMES: &[&str] = &[$(stringify!($name)),*];

            pub fn add(&mut self, other: &Measures) {
                $(self.$name = self.$name.saturating_add(other.$name);)*
            }

            pub fn map(self, map: impl Fn(i64) -> i64) -> Measures {
                Measures { $($name: map(self.$name)),* }
            }

            fn values(&self) -> impl Iterator<Item = SqlValue> {
                [$(self.$name),*].into_iter().map(SqlValue::Integer)
            }
        }
    };
}
measures!(
    receipts, quantity, gross, net, discounts, returned, exempt, tips, tax, total, cost, costed
);

impl From<Figures> for Measures {
    fn from(figures: Figures) -> Measures {
        Measures {
            receipts: figures.receipts.cast_signed(),
            gross: figures.gross,
            net: figures.net,
            discounts: figures.discounts,
            returned: figures.returns.saturating_add(figures.voids),
            tips: figures.tips,
            tax: figures.tax,
            total: figures.total,
            ..Measures::default()
        }
    }
}

/// The length of a period.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Span {
    Day,
    Month,
    Year,
}

impl Span {
    const ALL: [Span; 3] = [Span::Day, Span::Month, Span::Year];

    fn bounds(self, date: Date) -> (Date, Date) {
        match self {
            Span::Day => (date, date),
            Span::Month => (date.first_of_month(), date.last_of_month()),
            Span::Year => (date.first_of_year(), date.last_of_year()),
        }
    }

    /// Encodes the period that contains `date` as the span's digit, followed by its first day as `YYYYMMDD`.
    pub fn period(self, date: Date) -> i64 {
        let (first, _) = self.bounds(date);
        let year = self as i64 * 10_000 + i64::from(first.year().max(0));
        year * 10_000 + i64::from(first.month()) * 100 + i64::from(first.day())
    }
}

pub(crate) fn period_start(period: i64) -> Date {
    let year = period / 10_000 % 10_000;
    let month = period / 100 % 100;
    let day = period % 100;
    Date::new(year as i16, month as i8, day as i8).unwrap_or_default()
}

/// Covers the days with as few periods as possible, and returns them as at most five inclusive ranges.
pub(crate) fn cover(first: Date, last: Date, longest: Span) -> Vec<(i64, i64)> {
    if first > last {
        return Vec::new();
    }
    let shorter = match longest {
        Span::Day => return vec![(longest.period(first), longest.period(last))],
        Span::Month => Span::Day,
        Span::Year => Span::Month,
    };
    let whole = || {
        let before = longest.bounds(first.yesterday().ok()?).1;
        let after = longest.bounds(last.tomorrow().ok()?).0;
        let from = before.tomorrow().ok()?;
        let to = after.yesterday().ok()?;
        let middle = vec![(longest.period(from), longest.period(to))];
        (from <= to).then(|| {
            [
                cover(first, before, shorter),
                middle,
                cover(after, last, shorter),
            ]
            .concat()
        })
    };
    whole().unwrap_or_else(|| cover(first, last, shorter))
}

type TotalsById = BTreeMap<(String, Option<Currency>), Measures>;

/// Amounts that have yet to be added to one store's totals.
#[derive(Default)]
pub(crate) struct Rollup(BTreeMap<(Kind, BusinessDay), TotalsById>);

impl Rollup {
    pub fn add(
        &mut self,
        day: BusinessDay,
        currency: Option<Currency>,
        kind: Kind,
        id: &str,
        more: Measures,
    ) {
        let totals = self.0.entry((kind, day)).or_default();
        let total = totals.entry((key_text(id), currency)).or_default();
        total.add(&more.map(|amount| amount.clamp(-AMOUNT_MAX, AMOUNT_MAX)));
    }

    fn merge(&mut self, other: &Rollup) {
        for (key, more) in &other.0 {
            add_totals(self.0.entry(*key).or_default(), more);
        }
    }

    /// Appends a row for each total in each period, in the order of their keys.
    fn push_rows(&self, scope: &ReportScope, rows: &mut Vec<Vec<SqlValue>>) {
        // Most periods have only one of the days, whose totals then need no copy.
        let mut periods = BTreeMap::<(Kind, i64), Cow<'_, TotalsById>>::new();
        for ((kind, day), more) in &self.0 {
            for span in Span::ALL {
                periods
                    .entry((*kind, span.period(day.date())))
                    .and_modify(|totals| add_totals(totals.to_mut(), more))
                    .or_insert(Cow::Borrowed(more));
            }
        }

        let scope = scope.to_sql_value();
        for ((kind, period), totals) in periods {
            for ((id, currency), more) in totals.iter() {
                let currency = currency.as_ref().map_or("", Currency::code);
                let key = [
                    scope.clone(),
                    (kind as u8).to_sql_value(),
                    period.to_sql_value(),
                    id.to_sql_value(),
                    currency.to_sql_value(),
                ];
                rows.push(key.into_iter().chain(more.values()).collect());
            }
        }
    }
}

fn add_totals(totals: &mut TotalsById, more: &TotalsById) {
    for (key, more) in more {
        totals.entry(key.clone()).or_default().add(more);
    }
}

/// Adds amounts to the totals of their stores, and of those stores' regions and the chain. The stores must be locked.
pub(crate) fn save(db: &dyn ReportDb, rollups: BTreeMap<StoreId, Rollup>) -> Result<()> {
    let mut rows = Vec::new();
    for (store, rollup) in &rollups {
        rollup.push_rows(&ReportScope::Store(*store), &mut rows);
    }
    add_rows(db, "report_total", TOTAL_KEY, Measures::NAMES, rows)?;

    let mut regions = BTreeMap::<ReportScope, Rollup>::new();
    for (store, region) in regions_of(db, rollups.keys().copied())? {
        let sum = regions.entry(ReportScope::Region(region)).or_default();
        sum.merge(&rollups[&store]);
    }

    let mut chain = Rollup::default();
    regions.values().for_each(|region| chain.merge(region));
    regions.insert(ReportScope::Chain, chain);

    let mut rows = Vec::new();
    for (scope, sum) in &regions {
        sum.push_rows(scope, &mut rows);
    }
    add_rows(db, "report_sum", SUM_KEY, Measures::NAMES, rows)
}

/// Returns the region of each store, if the database has sums.
fn regions_of(
    db: &dyn ReportDb,
    stores: impl IntoIterator<Item = StoreId>,
) -> Result<Vec<(StoreId, String)>> {
    if !db.has_sums() {
        return Ok(Vec::new());
    }

    let keys = stores.into_iter().map(|store| params![store]);
    let select = "SELECT store, region FROM store WHERE store = $1";
    query_each(db, select, keys.collect())
}

/// Returns the scopes whose sums include a store. The store's reports must be locked.
pub(crate) fn summed_in(db: &dyn ReportDb, store: StoreId) -> Result<Vec<ReportScope>> {
    let regions = regions_of(db, [store])?.into_iter();
    let scopes = regions.flat_map(|(_, name)| [ReportScope::Region(name), ReportScope::Chain]);
    Ok(scopes.collect())
}

/// Adds all of a store's totals to those of a region or the chain if `sign` is 1, and subtracts them if it is -1.
pub fn add_to_sums(
    db: &dyn ReportDb,
    store: StoreId,
    scope: &ReportScope,
    sign: i64,
) -> Result<()> {
    crate::projection::lock(db, [store])?;

    let add = format!(
        "INSERT INTO report_sum AS t SELECT $1, kind, period, id, currency, $5 * {} FROM report_total
         WHERE store = $4 AND kind = $2 AND period = $3 ORDER BY id, currency {}",
        Measures::NAMES.join(", $5 * "),
        add_on_conflict(SUM_KEY, Measures::NAMES)
    );
    let delete_empty = format!(
        "DELETE FROM report_sum WHERE scope = $1 AND kind = $2 AND period = $3 AND {} = 0",
        Measures::NAMES.join(" = 0 AND ")
    );

    // One statement for years of totals could time out.
    let periods =
        "SELECT DISTINCT kind, period FROM report_total WHERE store = $1 ORDER BY kind, period";
    for period in db.run(periods, vec![params![store]])? {
        let key = [params![scope], period].concat();
        db.run(&add, vec![[key.clone(), params![store, sign]].concat()])?;
        if sign < 0 {
            db.run(&delete_empty, vec![key])?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use itertools::iproduct;
    use jiff::ToSpan;

    use super::*;

    #[test]
    fn periods_cover_each_day_once() {
        let days = Vec::from_iter(Date::constant(2027, 11, 30).series(1.day()).take(460));
        let ends = [0, 1, 2, 31, 32, 33, 91, 92, 396, 397, 398, 428, 440].map(|at: usize| days[at]);
        for (first, last) in iproduct!(ends, ends) {
            let ranges = cover(first, last, Span::Year);
            assert!(ranges.len() <= 5);
            for day in &days {
                let times = iproduct!(Span::ALL, &ranges)
                    .filter(|(span, (from, to))| (*from..=*to).contains(&span.period(*day)))
                    .count();
                assert_eq!(
                    times,
                    usize::from((first..=last).contains(day)),
                    "{day} in {first}..{last}"
                );
            }
        }
    }
}
