//! Merges the lanes' reports of outages, and counts the sales that were made during each one.

use std::cmp::Reverse;

use model::{LaneId, LocalTime, StoreId};
use money::{Currency, Money};

use super::local_names;
use crate::db::{Bindings, Result, query_each};
use crate::derive::outages::{HEAD_OFFICE, OFFLINE, STOPPED};
use crate::rollup::Kind;
use crate::{OutageReportRow, OutageSubject, ReportDb, ReportFilter, RowRange, params, sql_row};

/// The number of the latest reports that are merged.
const SIGHTINGS_MAX: usize = 20_000;
/// The most by which a business day can differ from the day in UTC.
const DAY_MARGIN_MS: u64 = 2 * 86_400_000;

/// An outage as one lane saw it.
struct Sighting {
    outage: OutageReportRow,
    lane: LaneId,
    subject: i64,
    /// The end of the outage, or else the time of the lane's last entry.
    known_until_ms: u64,
}

sql_row!(Sighting {
    outage: uncounted,
    lane,
    subject,
    known_until_ms
});

/// Returns an outage whose subject and sales are filled in later.
fn uncounted((store, from_ms, until_ms): (StoreId, u64, Option<u64>)) -> OutageReportRow {
    OutageReportRow {
        store,
        subject: OutageSubject::HeadOffice,
        from_ms,
        until_ms,
        receipts: 0,
        total: None,
    }
}

fn sightings(db: &dyn ReportDb, filter: &ReportFilter) -> Result<Vec<Sighting>> {
    let mut args = Bindings::default();
    let scope = args.scope(&filter.scope);
    let first = args.bind(filter.first);
    let last = args.bind(filter.last);
    // A lane that was cut off lost all of its peers, which says nothing about them. A lane that went silent
    // during an outage never reports its end, so that outage is not listed for later days.
    let silent_ms = filter
        .first
        .date()
        .duration_since(jiff::civil::date(1970, 1, 2))
        .as_secs()
        * 1000;
    let silent_ms = args.bind(silent_ms);
    let sql = format!(
        "SELECT t.store, t.from_ms, t.until_ms, t.lane, t.subject, coalesce(t.until_ms, j.at_ms)
         FROM report_outage t JOIN report_journal j ON j.store = t.store AND j.lane = t.lane
         WHERE {scope} AND t.first_day <= {last}
           AND (t.until_ms IS NULL AND j.at_ms >= {silent_ms} OR t.last_day >= {first} AND t.until_ms > t.from_ms)
           AND (t.subject < 0 OR NOT EXISTS (
               SELECT 1 FROM report_outage o
               WHERE o.store = t.store AND o.lane = t.lane AND o.subject = {OFFLINE}
                 AND o.from_ms >= t.from_ms - 10000 AND o.from_ms - 10000 <= t.from_ms
                 AND (o.until_ms IS NULL OR o.until_ms >= t.until_ms - 10000)))
         ORDER BY t.from_ms DESC, t.store, t.lane, t.subject LIMIT {SIGHTINGS_MAX}"
    );
    let mut all: Vec<Sighting> = args.query(db, &sql)?;
    let key = |one: &Sighting| (one.outage.store, one.lane.to_string());
    let own = all
        .iter()
        .filter(|one| matches!(one.subject, OFFLINE | STOPPED));
    let numbers = local_names(db, Kind::Lane, own.map(key).collect())?;
    for one in &mut all {
        let own = numbers
            .get(&key(one))
            .and_then(|number| number.parse().ok())
            .unwrap_or(0);
        one.outage.subject = match one.subject {
            HEAD_OFFICE => OutageSubject::HeadOffice,
            OFFLINE => OutageSubject::Lane(own),
            STOPPED => OutageSubject::Stopped(own),
            peer => OutageSubject::Lane(peer.try_into().unwrap_or(0)),
        };
    }
    Ok(all)
}

/// Lists the outages that overlap the filter's days, newest first.
pub fn outages(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    range: RowRange,
) -> Result<Vec<OutageReportRow>> {
    let mut all = sightings(db, filter)?;
    let key = |one: &Sighting| (one.outage.store, one.outage.subject);
    all.sort_by_key(|one| (key(one), one.outage.from_ms));
    all.dedup_by(|next, kept| {
        let are_open = next.outage.until_ms.or(kept.outage.until_ms).is_none();
        let overlaps =
            key(next) == key(kept) && (are_open || next.outage.from_ms <= kept.known_until_ms);
        // The lane with the latest news decides whether the outage has ended.
        if overlaps && next.known_until_ms > kept.known_until_ms {
            kept.known_until_ms = next.known_until_ms;
            kept.outage.until_ms = next.outage.until_ms;
        }
        overlaps
    });
    all.sort_by_key(|one| Reverse(one.outage.from_ms));
    let page = all.into_iter().skip(range.offset).take(range.limit);
    let mut rows = Vec::from_iter(page.map(|one| one.outage));
    count_sales(db, &mut rows)?;
    Ok(rows)
}

fn count_sales(db: &dyn ReportDb, outages: &mut [OutageReportRow]) -> Result<()> {
    let day = |unix_ms| LocalTime::utc(unix_ms).business_day();
    let keys = outages.iter().map(|one| {
        let from_ms = one.from_ms;
        let until_ms = one.until_ms.unwrap_or(u64::MAX);
        let first = day(from_ms.saturating_sub(DAY_MARGIN_MS));
        let last = day(until_ms.saturating_add(DAY_MARGIN_MS));
        params![one.store, first, last, from_ms, until_ms]
    });
    let sql = "SELECT count(*), CAST(sum(total) AS BIGINT), CASE WHEN min(currency) = max(currency) THEN min(currency) END
               FROM report_receipt WHERE store = $1 AND day BETWEEN $2 AND $3 AND at_ms BETWEEN $4 AND $5";
    let sums: Vec<(u64, Option<i64>, Option<Currency>)> = query_each(db, sql, keys.collect())?;
    for (outage, (receipts, minor, currency)) in outages.iter_mut().zip(sums) {
        outage.receipts = receipts;
        outage.total = minor
            .zip(currency)
            .map(|(minor, currency)| Money::from_minor(minor, currency));
    }
    Ok(())
}
