//! Reports that are sums of rollups. Each currency has rows of its own.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use catalog::{EmployeeId, ItemId};
use itertools::Itertools;
use jiff::ToSpan;
use model::{Figures, StoreId};
use money::{Currency, Money, Rate};

use super::{local_names, names, store_column};
use crate::db::{Bindings, Result, key_text, query_each};
use crate::rollup::{Kind, Measures, Span, cover, period_start};
use crate::value::FromSqlValue;
use crate::{
    CashierLossRow, LossCounts, PromotionReportRow, ReportDb, ReportError, ReportFilter,
    ReportScope, RowRange, SalesGroup, SalesRanking, SalesRow, TaxReportRow, TenderReportRow,
    params,
};

/// The maximum number of days in [`daily_quantities`].
const DAILY_QUANTITIES_MAX: usize = 400;
/// The longest page of items whose totals are looked up by key.
const LOOKED_UP_ITEMS_MAX: usize = 256;

/// A query for the rollups of one kind that cover a filter's days.
struct Rollups {
    args: Bindings,
    /// A subquery with the name `r`.
    from: String,
}

type Sums<K> = Vec<(K, Currency, Measures)>;

impl Rollups {
    fn new(filter: &ReportFilter, kind: Kind, longest: Span) -> Rollups {
        Rollups::with_ids(filter, kind, longest, &[])
    }

    /// Selects only these ids, unless there are none.
    fn with_ids(filter: &ReportFilter, kind: Kind, longest: Span, ids: &[&String]) -> Rollups {
        let mut args = Bindings::default();
        let table = args.totals(&filter.scope);
        Rollups::select(args, &table, filter, kind, longest, ids)
    }

    /// Selects the rows that tell stores or regions apart, if `group` is one of those.
    fn for_group(filter: &ReportFilter, kind: Kind, group: SalesGroup) -> Rollups {
        let mut args = Bindings::default();
        let table = match (group, &filter.scope) {
            (SalesGroup::Store, scope) => format!("report_total t WHERE {}", args.scope(scope)),
            (SalesGroup::Region, ReportScope::Chain) => {
                "report_sum t WHERE scope IN (SELECT DISTINCT 'region:' || region FROM store)"
                    .to_owned()
            }
            (_, scope) => args.totals(scope),
        };
        Rollups::select(args, &table, filter, kind, Span::Year, &[])
    }

    fn select(
        mut args: Bindings,
        table: &str,
        filter: &ReportFilter,
        kind: Kind,
        longest: Span,
        ids: &[&String],
    ) -> Rollups {
        let mut shared = format!("{table} AND kind = {}", kind as u8);
        let ids = ids.iter().map(|id| args.bind(id)).join(", ");
        if let Some(currency) = filter.currency {
            shared += &format!(" AND currency IN ({}, '')", args.bind(currency));
        }
        let mut ranges = cover(filter.first.date(), filter.last.date(), longest);
        if ranges.is_empty() {
            ranges.push((0, 0));
        }
        let mut selects = ranges.into_iter().map(|(first, last)| {
            // A single period is already sorted by id.
            let mut periods = if first == last {
                format!("= {}", args.bind(first))
            } else {
                format!("BETWEEN {} AND {}", args.bind(first), args.bind(last))
            };
            if !ids.is_empty() {
                // Listing the periods turns a scan into lookups by key.
                periods = format!(
                    "IN (SELECT period FROM {table} AND kind = {} AND period {periods})
                     AND id IN ({ids})",
                    Kind::Store as u8
                );
            }
            format!("SELECT * FROM {shared} AND period {periods}")
        });
        let from = format!("({}) r", selects.join(" UNION ALL "));
        Rollups { args, from }
    }

    fn sum<K: FromSqlValue>(self, db: &dyn ReportDb, key: &str, order: &str) -> Result<Sums<K>> {
        let sums = Measures::NAMES
            .iter()
            .map(|name| format!("CAST(sum({name}) AS BIGINT)"))
            .join(", ");
        let from = self.from;
        let sql = format!(
            "SELECT {key}, currency, {sums} FROM {from} GROUP BY {key}, currency ORDER BY {order}"
        );
        self.args.query(db, &sql)
    }

    /// Sums by a column, and merges the sums that `to_key` gives the same key.
    fn regroup<K: FromSqlValue>(
        self,
        db: &dyn ReportDb,
        column: &str,
        to_key: impl Fn(K) -> String,
    ) -> Result<Vec<SalesRow>> {
        let mut merged: BTreeMap<_, Measures> = BTreeMap::new();
        for (value, currency, sum) in self.sum(db, column, "1, 2")? {
            merged
                .entry((to_key(value), currency))
                .or_default()
                .add(&sum);
        }
        Ok(Vec::from_iter(merged.into_iter().map(
            |((key, currency), sum)| sales_row((key, currency, sum)),
        )))
    }

    /// Sums by store or region. Any other group gives the total.
    fn by_place(
        self,
        db: &dyn ReportDb,
        filter: &ReportFilter,
        group: SalesGroup,
    ) -> Result<Vec<SalesRow>> {
        let mut rows = match group {
            SalesGroup::Store => {
                let names = store_column(db, &filter.scope, "name")?;
                let row = |(store, currency, sum): (StoreId, _, _)| SalesRow {
                    name: names.get(&store).cloned().unwrap_or_default(),
                    ..sales_row((store.to_string(), currency, sum))
                };
                self.sum(db, "store", "1, 2")?
                    .into_iter()
                    .map(row)
                    .collect()
            }
            SalesGroup::Region if !matches!(filter.scope, ReportScope::Store(_)) => {
                self.regroup(db, "scope", |scope: String| {
                    scope.replacen("region:", "", 1)
                })?
            }
            SalesGroup::Region => {
                let regions = store_column(db, &filter.scope, "region")?;
                self.regroup(db, "store", |store: StoreId| {
                    regions.get(&store).cloned().unwrap_or_default()
                })?
            }
            _ => self.regroup(db, "kind", |_: u8| String::new())?,
        };
        rows.sort_by_key(|row| (row.currency(), Reverse(row.net.minor())));
        Ok(rows)
    }
}

fn sales_row((key, currency, sum): (String, Currency, Measures)) -> SalesRow {
    let money = |minor| Money::from_minor(minor, currency);
    let figures = Figures {
        receipts: sum.receipts.unsigned_abs(),
        net: sum.net,
        ..Figures::default()
    };
    SalesRow {
        name: key.clone(),
        key,
        receipts: figures.receipts,
        milli: sum.quantity,
        gross: money(sum.gross),
        discounts: money(sum.discounts),
        returns: money(sum.returned),
        average: money(figures.average()),
        tips: money(sum.tips),
        net: money(sum.net),
        tax: money(sum.tax),
        total: money(sum.total),
        cost: money(sum.cost),
        costed_net: money(sum.costed),
    }
}

/// Sums by id, in descending order of the expression `by` within each currency.
fn ranked(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    kind: Kind,
    by: &str,
    range: RowRange,
) -> Result<Sums<String>> {
    let mut rollups = Rollups::new(filter, kind, Span::Year);
    let order = format!("currency, {by} DESC, id {}", rollups.args.range(range));
    rollups.sum(db, "id", &order)
}

fn named(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    kind: Kind,
    sums: Sums<String>,
) -> Result<Vec<SalesRow>> {
    let mut rows = Vec::from_iter(sums.into_iter().map(sales_row));
    if matches!(kind, Kind::Item | Kind::Cashier | Kind::Promotion) {
        let names = names(db, &filter.scope, kind, rows.iter().map(|row| &row.key))?;
        for row in &mut rows {
            row.name.clone_from(names.get(&row.key).unwrap_or(&row.key));
        }
    }
    Ok(rows)
}

/// Returns sales by group. Times are in ascending order, and other groups have the highest net sales first.
/// Groups without receipts are left out.
pub fn sales(db: &dyn ReportDb, filter: &ReportFilter, group: SalesGroup) -> Result<Vec<SalesRow>> {
    let store = |longest| Rollups::new(filter, Kind::Store, longest);
    let by_id = |kind| {
        named(
            db,
            filter,
            kind,
            ranked(db, filter, kind, "sum(net)", RowRange::ALL)?,
        )
    };
    match group {
        SalesGroup::Total | SalesGroup::Store | SalesGroup::Region => {
            Rollups::for_group(filter, Kind::Store, group).by_place(db, filter, group)
        }
        SalesGroup::Day => {
            store(Span::Day).regroup(db, "period", |period| period_start(period).to_string())
        }
        SalesGroup::Week => store(Span::Day).regroup(db, "period", |period| {
            let date = period_start(period);
            date.saturating_sub(date.weekday().to_monday_zero_offset().days())
                .to_string()
        }),
        SalesGroup::Month => store(Span::Month).regroup(db, "period", |period| {
            period_start(period).first_of_month().to_string()
        }),
        SalesGroup::Hour => {
            Rollups::new(filter, Kind::Hour, Span::Year).regroup(db, "id", |hour| hour)
        }
        SalesGroup::Lane => by_id(Kind::Lane),
        SalesGroup::Cashier => by_id(Kind::Cashier),
        SalesGroup::Department => by_id(Kind::Department),
        SalesGroup::Item => by_id(Kind::Item),
    }
}

/// Returns the total in one currency, which is zero if there are no receipts.
pub fn sales_total(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    currency: Currency,
) -> Result<SalesRow> {
    let total = sales(db, &filter.clone().in_currency(currency), SalesGroup::Total)?.pop();
    Ok(total.unwrap_or_else(|| sales_row((String::new(), currency, Measures::default()))))
}

/// Returns the sales before a local hour, by store, by region or in total.
pub fn sales_before_hour(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    group: SalesGroup,
    hour: u8,
) -> Result<Vec<SalesRow>> {
    let mut rollups = Rollups::for_group(filter, Kind::Hour, group);
    rollups.from += &format!(
        " WHERE id < {}",
        rollups.args.bind(format!("{:02}", hour.min(24)))
    );
    rollups.by_place(db, filter, group)
}

pub fn item_sales(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    ranking: SalesRanking,
    range: RowRange,
) -> Result<Vec<SalesRow>> {
    let by = match ranking {
        SalesRanking::Net => "sum(net)",
        SalesRanking::Quantity => "sum(quantity)",
        SalesRanking::Profit => "sum(costed) - sum(cost)",
    };
    if range.limit > LOOKED_UP_ITEMS_MAX {
        return named(
            db,
            filter,
            Kind::Item,
            ranked(db, filter, Kind::Item, by, range)?,
        );
    }
    // Ranking by one column and then looking up the winners takes half as long as summing every column.
    let filter = &to_year_end(db, filter)?;
    let Rollups { mut args, from } = Rollups::new(filter, Kind::Item, Span::Year);
    let range = args.range(range);
    let sql = format!(
        "SELECT id, currency FROM {from} GROUP BY id, currency ORDER BY currency, {by} DESC, id {range}"
    );
    let page: Vec<(String, Currency)> = args.query(db, &sql)?;
    if page.is_empty() {
        return Ok(Vec::new());
    }
    let ids = Vec::from_iter(page.iter().map(|(id, _)| id));
    let rollups = Rollups::with_ids(filter, Kind::Item, Span::Year, &ids);
    let mut sums: Sums<String> = rollups.sum(db, "id", &format!("currency, {by} DESC, id"))?;
    sums.retain(|(id, currency, _)| page.contains(&(id.clone(), *currency)));
    named(db, filter, Kind::Item, sums)
}

/// Extends a filter to the end of its last year, if that adds no receipts and lets it use the yearly rollup.
fn to_year_end(db: &dyn ReportDb, filter: &ReportFilter) -> Result<ReportFilter> {
    let date = filter.last.date();
    let mut wider = filter.clone();
    let last = filter
        .last
        .after_days((date.days_in_year() - date.day_of_year()).unsigned_abs());
    let rest = ReportFilter::new(&filter.scope, filter.last.next(), last);
    if filter.first.date() <= date.first_of_year()
        && sales(db, &rest, SalesGroup::Total)?.is_empty()
    {
        wider.last = last;
    }
    Ok(wider)
}

/// Returns the thousandths of each item that were sold on each day, for at most 400 days.
pub fn daily_quantities(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    items: &[ItemId],
) -> Result<BTreeMap<ItemId, Vec<i64>>> {
    let dates = filter.first.date().series(1.day());
    let last = filter.last.date();
    let dates = dates
        .take(DAILY_QUANTITIES_MAX)
        .take_while(|date| *date <= last);
    let periods = Vec::from_iter(dates.map(|date| Span::Day.period(date)));
    let mut args = Bindings::default();
    let list = periods
        .iter()
        .chain(&[0])
        .map(|period| args.bind(period))
        .join(", ");
    let table = args.totals(&filter.scope);
    let kind = Kind::Item as u8;
    let id = args.0.len() + 1;
    let sql = format!(
        "SELECT id, period, CAST(sum(quantity) AS BIGINT) FROM {table}
         AND kind = {kind} AND period IN ({list}) AND id = ${id} GROUP BY period, id"
    );
    let mut sold = BTreeMap::from_iter(
        items
            .iter()
            .map(|item| (item.clone(), vec![0; periods.len()])),
    );
    let keys = items
        .iter()
        .map(|item| [args.0.clone(), params![key_text(&item.0)]].concat());
    for (item, period, milli) in query_each(db, &sql, keys.collect())? {
        if let Some(days) = sold.get_mut(&ItemId(item))
            && let Ok(day) = periods.binary_search(&period)
        {
            days[day] = milli;
        }
    }
    Ok(sold)
}

/// Returns the takings by tender. As on a Z report, they include payments on suspended sales.
pub fn tenders(db: &dyn ReportDb, filter: &ReportFilter) -> Result<Vec<TenderReportRow>> {
    let sums = ranked(db, filter, Kind::Tender, "sum(total)", RowRange::ALL)?;
    let offline = ranked(db, filter, Kind::OfflineCards, "sum(total)", RowRange::ALL)?;

    let rows = sums.into_iter().map(|(id, currency, sum)| {
        let kind: model::TenderKind = id.parse().map_err(ReportError)?;
        let is_at_terminal = kind.properties().location == model::TenderLocation::Terminal;
        let [pending, lost] = ["pending", "lost"].map(|state| {
            let found = offline
                .iter()
                .find(|it| is_at_terminal && it.0 == state && it.1 == currency);
            found.map_or(0, |it| it.2.total)
        });
        let received = sum.gross.saturating_sub(pending).saturating_sub(lost);

        Ok(TenderReportRow {
            kind,
            count: sum.quantity.unsigned_abs(),
            amount: Money::from_minor(sum.total, currency),
            tips: Money::from_minor(sum.tips, currency),
            received: Money::from_minor(received, currency),
            pending: Money::from_minor(pending, currency),
            lost: Money::from_minor(lost, currency),
        })
    });
    rows.collect()
}

fn taxes(db: &dyn ReportDb, filter: &ReportFilter, kind: Kind) -> Result<Vec<TaxReportRow>> {
    let sums = ranked(db, filter, kind, "sum(tax)", RowRange::ALL)?;
    let rows = sums.into_iter().map(|(id, currency, sum)| {
        let (rate, name) = id.split_once(' ').unwrap_or_default();
        let rate = rate.parse().ok().and_then(Rate::from_millionths);
        TaxReportRow {
            rate: rate.unwrap_or(Rate::ZERO),
            name: name.to_owned(),
            exempt: Money::from_minor(sum.exempt, currency),
            taxable: Money::from_minor(sum.net, currency),
            tax: Money::from_minor(sum.tax, currency),
        }
    });
    Ok(rows.collect())
}

pub fn taxes_by_rate(db: &dyn ReportDb, filter: &ReportFilter) -> Result<Vec<TaxReportRow>> {
    taxes(db, filter, Kind::Tax)
}

/// A tax that is not split among authorities is listed under its own name.
pub fn taxes_by_authority(db: &dyn ReportDb, filter: &ReportFilter) -> Result<Vec<TaxReportRow>> {
    taxes(db, filter, Kind::Authority)
}

/// Returns the cost and uptake of each promotion, most expensive first.
pub fn promotions(db: &dyn ReportDb, filter: &ReportFilter) -> Result<Vec<PromotionReportRow>> {
    let sums = ranked(db, filter, Kind::Promotion, "sum(discounts)", RowRange::ALL)?;
    let rows = named(db, filter, Kind::Promotion, sums)?.into_iter();
    Ok(Vec::from_iter(rows.map(|row| {
        PromotionReportRow {
            id: row
                .key
                .split_once(crate::rollup::NAME_SEPARATOR)
                .map_or(&*row.key, |(id, _)| id)
                .to_owned(),
            name: row.name,
            receipts: row.receipts,
            times: row.milli.unsigned_abs(),
            discount: row.discounts,
            net: row.net,
        }
    })))
}

impl LossCounts {
    fn add(&mut self, action: &str, count: u64, receipts: u64) {
        self.receipts += receipts;
        match action {
            "voided-line" => self.voided_lines += count,
            "voided-sale" => self.voided_sales += count,
            "voided-receipt" => self.voided_receipts += count,
            "refund" => self.refunds += count,
            "override" => self.overrides += count,
            "no-sale" => self.no_sales += count,
            _ => {}
        }
    }
}

/// Returns each cashier's voids, refunds, overrides, no-sales and unverified value, ordered by store and employee number.
pub fn loss_prevention(db: &dyn ReportDb, filter: &ReportFilter) -> Result<Vec<CashierLossRow>> {
    let Rollups { args, from } = Rollups::for_group(filter, Kind::Action, SalesGroup::Store);
    let sql = format!(
        "SELECT store, id, CAST(sum(quantity) AS BIGINT), CAST(sum(receipts) AS BIGINT),
                nullif(currency, ''), CAST(sum(returned) AS BIGINT), CAST(sum(total) AS BIGINT)
         FROM {from} GROUP BY store, id, currency ORDER BY store, id, currency"
    );
    let mut stores: BTreeMap<StoreId, LossCounts> = BTreeMap::new();
    let mut cashiers: BTreeMap<_, (LossCounts, [Option<Money>; 3])> = BTreeMap::new();
    let rows: Vec<(_, String, _, _, _, _, _)> = args.query(db, &sql)?;
    for (store, id, count, receipts, currency, returned, total) in rows {
        let (action, cashier) = id.split_once(' ').unwrap_or_default();
        stores
            .entry(store)
            .or_default()
            .add(action, count, receipts);
        let (counts, [refunded, unverified, discounted]) =
            cashiers.entry((store, cashier.to_owned())).or_default();
        counts.add(action, count, receipts);
        if let Some(currency) = currency {
            let total_of = |wanted| if action == wanted { total } else { 0 };
            for (sum, minor) in [
                (refunded, returned),
                (unverified, total_of("unverified")),
                (discounted, total_of("discounted")),
            ] {
                let sum = sum.get_or_insert(Money::zero(currency));
                if sum.currency() == currency {
                    *sum = sum.saturating_add(Money::from_minor(minor, currency));
                }
            }
        }
    }

    let names = local_names(db, Kind::Cashier, cashiers.keys().cloned().collect())?;
    let rows = cashiers
        .into_iter()
        .map(
            |(key, (counts, [refunded, unverified, discounted]))| CashierLossRow {
                name: names.get(&key).unwrap_or(&key.1).clone(),
                store_counts: stores[&key.0],
                store: key.0,
                cashier: EmployeeId(key.1),
                counts,
                refunded,
                unverified,
                discounted,
            },
        );
    Ok(rows.collect())
}
