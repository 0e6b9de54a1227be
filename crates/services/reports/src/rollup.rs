//! Totals by day, month and year. Rows only ever have amounts added to them, so the order does not matter.

use std::collections::BTreeMap;

use jiff::civil::Date;
use model::{BusinessDay, Figures, StoreId};
use money::Currency;

use crate::db::{Result, add_on_conflict, add_rows, key_text, query_each};
use crate::value::SqlValue;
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

    /// Adds the amounts to the store's totals, and to `sums` for its region and the chain.
    pub fn save(self, db: &dyn ReportDb, store: StoreId, sums: &mut Sums) -> Result<()> {
        let mut own = PeriodTotals::default();
        for ((kind, day), totals) in self.0 {
            for period in Span::ALL.map(|span| span.period(day.date())) {
                own.add(kind, period, &totals);
            }
        }

        for scope in summed_in(db, store)? {
            let sum = sums.0.entry(scope).or_default();
            for ((kind, period), totals) in &own.0 {
                sum.add(*kind, *period, totals);
            }
        }

        let rows = own.rows(&ReportScope::Store(store)).collect();
        add_rows(db, "report_total", TOTAL_KEY, Measures::NAMES, rows)
    }
}

/// The totals of one scope, by kind and period.
#[derive(Default)]
struct PeriodTotals(BTreeMap<(Kind, i64), TotalsById>);

impl PeriodTotals {
    fn add(&mut self, kind: Kind, period: i64, more: &TotalsById) {
        let totals = self.0.entry((kind, period)).or_default();
        for (key, more) in more {
            totals.entry(key.clone()).or_default().add(more);
        }
    }

    fn rows<'a>(&'a self, scope: &'a ReportScope) -> impl Iterator<Item = Vec<SqlValue>> + 'a {
        self.0.iter().flat_map(move |((kind, period), totals)| {
            totals.iter().map(move |((id, currency), more)| {
                let currency = currency.as_ref().map_or("", Currency::code);
                let mut row = params![scope, *kind as u8, period, id, currency];
                row.extend(more.values());
                row
            })
        })
    }
}

/// Amounts that have yet to be added to the totals of regions and the chain. Many stores share most of these rows.
#[derive(Default)]
pub(crate) struct Sums(BTreeMap<ReportScope, PeriodTotals>);

impl Sums {
    pub fn save(self, db: &dyn ReportDb) -> Result<()> {
        let rows = self.0.iter().flat_map(|(scope, totals)| totals.rows(scope));
        add_rows(db, "report_sum", SUM_KEY, Measures::NAMES, rows.collect())
    }
}

/// Returns the scopes whose sums include a store. The store's reports must be locked.
pub(crate) fn summed_in(db: &dyn ReportDb, store: StoreId) -> Result<Vec<ReportScope>> {
    if !db.has_sums() {
        return Ok(Vec::new());
    }

    let select = "SELECT region FROM store WHERE store = $1";
    let regions = query_each(db, select, vec![params![store]])?.into_iter();
    Ok(regions
        .map(ReportScope::Region)
        .chain([ReportScope::Chain])
        .collect())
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
