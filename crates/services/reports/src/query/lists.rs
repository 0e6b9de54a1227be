//! Reports that list single entries, newest first.

use catalog::{CustomerId, ItemId, RecordId};
use model::{ReceiptId, ReceiptTerm, SearchWord};
use money::Money;

use super::local_names;
use crate::db::{Bindings, Result, key_text};
use crate::derive::Tag;
use crate::movements::{Movement, Source};
use crate::origin::Origin;
use crate::rollup::Kind;
use crate::value::{Cbor, Columns, FromSqlRow, ToSqlValue};
use crate::{
    CashCountKind, CashCountRow, DayCloseRow, MovementCause, ReceiptCriteria, ReceiptHit, ReportDb,
    ReportError, ReportFilter, RowRange, RowSource, StockMovementRow, TrailCriteria, TrailRow,
};

/// A query on a table `t` that starts with the columns of an [`Origin`].
struct Listing {
    args: Bindings,
    sql: String,
    order: &'static str,
}

impl Listing {
    /// `select` ends where a condition can follow.
    fn new(select: &str, filter: &ReportFilter) -> Listing {
        let mut args = Bindings::default();
        let scope = args.scope(&filter.scope);
        let first = args.bind(filter.first);
        let last = args.bind(filter.last);
        let sql = format!("{select} {scope} AND t.day BETWEEN {first} AND {last}");
        Listing {
            args,
            sql,
            order: "t.day DESC, t.stamp DESC",
        }
    }

    /// Adds a condition if there is a value for its `?`.
    fn and(&mut self, condition: &str, value: Option<impl ToSqlValue>) {
        if let Some(value) = value {
            self.sql += &format!(" AND {}", condition.replace('?', &self.args.bind(value)));
        }
    }

    /// Adds the condition that a column has one of these values, if there are any.
    fn and_any(&mut self, column: &str, values: impl IntoIterator<Item = impl ToSqlValue>) {
        let list = self.args.bind_all(values);
        if !list.is_empty() {
            self.sql += &format!(" AND {column} IN ({list})");
        }
    }

    /// Keeps SQLite from scanning by day when another index is far more selective.
    fn avoid_day_index(&mut self, order: &'static str) {
        self.sql = self.sql.replace("t.day BETWEEN", "t.day || '' BETWEEN");
        self.order = order;
    }

    fn fetch<R: FromSqlRow, T>(
        mut self,
        db: &dyn ReportDb,
        range: RowRange,
        source: fn(&mut T) -> &mut RowSource,
        convert: fn(R) -> T,
    ) -> Result<Vec<T>> {
        let sql = format!(
            "{} ORDER BY {} {}",
            self.sql,
            self.order,
            self.args.range(range)
        );
        let mut rows = Vec::from_iter(self.args.query(db, &sql)?.into_iter().map(convert));
        let keys = |of: &RowSource| ((of.store, of.lane.to_string()), (of.store, of.by.clone()));
        let (lanes, authors) = rows.iter_mut().map(|row| keys(source(row))).unzip();
        let numbers = local_names(db, Kind::Lane, lanes)?;
        let names = local_names(db, Kind::Cashier, authors)?;
        for source in rows.iter_mut().map(source) {
            let (lane, author) = keys(source);
            source.lane_number = numbers
                .get(&lane)
                .and_then(|number| number.parse().ok())
                .unwrap_or(0);
            let name = names.get(&author).map(String::as_str);
            source.by_name = name.unwrap_or(catalog::number_in(&source.by)).to_owned();
        }
        Ok(rows)
    }
}

pub fn receipts(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    criteria: &ReceiptCriteria,
    range: RowRange,
) -> Result<Vec<ReceiptHit>> {
    let columns = "r.*, (SELECT min(v.number || '') FROM report_receipt v WHERE v.store = r.store AND v.voids = r.number)";
    let select = if criteria.item.is_some() {
        // A cross join makes SQLite start with the item's lines.
        format!(
            "SELECT {columns} FROM report_movement t CROSS JOIN report_receipt r
             WHERE r.store = t.store AND r.day = t.day AND r.stamp = t.stamp AND NOT EXISTS (
                 SELECT 1 FROM report_movement m
                 WHERE m.store = t.store AND m.item = t.item AND m.stamp = t.stamp AND m.part < t.part) AND"
        )
    } else {
        format!(
            "SELECT {} FROM report_receipt t WHERE",
            columns.replace("r.", "t.")
        )
    };
    let mut list = Listing::new(&select, filter);
    if let Some(item) = &criteria.item {
        list.and("t.item = ?", Some(key_text(&item.0)));
        list.order = "t.stamp DESC";
    }
    if criteria.number.is_some() {
        list.avoid_day_index("t.stamp DESC");
    }
    list.and("number = ?", criteria.number.as_ref());
    list.and("t.author = ?", criteria.cashier.as_ref().map(|id| &id.0));
    list.and_any("customer", criteria.customers.iter().map(|id| &id.0));
    list.and_any("class", &criteria.classes);
    list.and("currency = ?", filter.currency);
    for (tag, value) in [
        (Tag::Department, &criteria.department),
        (Tag::Hour, &criteria.hour.map(|hour| format!("{hour:02}"))),
        (Tag::Lane, &criteria.lane.map(|lane| lane.to_string())),
        (Tag::Promotion, &criteria.promotion),
        (Tag::Tender, &criteria.tender),
    ] {
        // The engines have no other exact substring test in common.
        list.and(
            "replace(tags, ?, '') <> tags",
            value.as_ref().map(|value| format!("\n{}", tag.line(value))),
        );
    }

    for word in &criteria.words {
        list.sql += &format!(" AND ({})", word_condition(&mut list.args, word));
    }
    list.fetch(db, range, |row| &mut row.source, |hit: ReceiptHit| hit)
}

/// Returns the condition that a receipt has one of a word's terms or customers.
fn word_condition(args: &mut Bindings, word: &SearchWord) -> String {
    let escape = |text: &str| {
        text.replace('!', "!!")
            .replace('%', "!%")
            .replace('_', "!_")
    };

    let customers = args.bind_all(word.customers.iter().map(|id| &id.0));
    let mut condition = format!("customer IN ({customers})");
    if let Some(typed) = word.customers.first() {
        let tagged = escape(&CustomerId::prefix_for(&typed.0)) + "%";
        condition += &format!(" OR customer LIKE {} ESCAPE '!'", args.bind(tagged));
    }

    for term in &word.terms {
        // SQLite's `LIKE` ignores case, which makes no difference, because terms are folded.
        let pattern = match term {
            ReceiptTerm::Text(part) => {
                format!(
                    "%\n{}%{}%",
                    char::from(Tag::Text as u8),
                    escape(&key_text(part))
                )
            }
            _ => format!("%\n{}%", escape(&Tag::line_of(term))),
        };
        condition += &format!(" OR tags LIKE {} ESCAPE '!'", args.bind(pattern));
    }
    condition
}

impl FromSqlRow for ReceiptHit {
    fn read(row: &mut Columns) -> Result<ReceiptHit> {
        let source = row.take::<Origin>()?.to_source();
        let number: String = row.take()?;
        let class = row.take()?;
        let customer: Option<String> = row.take()?;
        let lines = row.take()?;
        let currency = row.take()?;
        let total = row.take()?;
        let tags: String = row.take()?;
        let _voids: Option<String> = row.take()?;
        let _hash: i64 = row.take()?;
        let _is_salvaged: bool = row.take()?;
        let tenders = tags
            .lines()
            .filter_map(|tag| tag.strip_prefix(char::from(Tag::Tender as u8)))
            .map(|kind| kind.parse().map_err(ReportError));
        Ok(ReceiptHit {
            source,
            number: number.into(),
            class,
            customer: customer.map(CustomerId),
            lines,
            total: Money::from_minor(total, currency),
            tenders: tenders.collect::<Result<_>>()?,
            voided_by: row.take::<Option<String>>()?.map(ReceiptId::from),
        })
    }
}

pub fn cash_counts(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    range: RowRange,
) -> Result<Vec<CashCountRow>> {
    type Figures = Cbor<(Money, Money, i64, Option<i64>)>;
    let read = |(origin, _is_store, figures, is_replaced): (Origin, bool, Figures, bool)| {
        let Cbor((expected, counted, over, removed)) = figures;
        let (kind, over, removed) = match removed {
            None => (CashCountKind::Opening, over, 0),
            Some(_) if is_replaced => (CashCountKind::Replaced, 0, 0),
            Some(removed) => (CashCountKind::Count, over, removed),
        };
        CashCountRow {
            source: origin.to_source(),
            kind,
            expected,
            counted,
            over_short: Money::from_minor(over, counted.currency()),
            removed: Money::from_minor(removed, counted.currency()),
        }
    };
    let list = Listing::new(
        "SELECT * FROM report_close t WHERE is_store = 0 AND",
        filter,
    );
    list.fetch(db, range, |row| &mut row.source, read)
}

/// Lists the closes of the store's days, latest first. If partitioned lanes both closed a day, both are listed, because
/// the journals do not say which one the store kept.
pub fn day_closes(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    range: RowRange,
) -> Result<Vec<DayCloseRow>> {
    let read = |(origin, _is_store, figures): (Origin, bool, _)| {
        let Cbor((receipts, total_minor, over_short_minor, unclosed_lanes)) = figures;
        DayCloseRow {
            source: origin.to_source(),
            receipts,
            total_minor,
            over_short_minor,
            unclosed_lanes,
        }
    };
    let select = "SELECT * FROM report_close t WHERE is_store = 1 AND";
    Listing::new(select, filter).fetch(db, range, |row| &mut row.source, read)
}

/// Lists stock movements. Sales and returns are included only if an item is given.
pub fn stock_movements(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    item: Option<&ItemId>,
    cause: Option<MovementCause>,
    range: RowRange,
) -> Result<Vec<StockMovementRow>> {
    let (causes, order) = match item {
        Some(_) => ("cause >= 0", "stamp DESC, part DESC"),
        None => ("cause > 1", "day DESC, stamp DESC, part DESC"),
    };
    let select = format!("SELECT * FROM report_movement t WHERE {causes} AND");
    let mut list = Listing {
        order,
        ..Listing::new(&select, filter)
    };
    list.and("item = ?", item.map(|item| key_text(&item.0)));
    // With a plain equality, SQLite would substitute the value and no longer match the partial index.
    list.and("cause + 0 = ?", cause);
    let read = |moved: Movement| StockMovementRow {
        source: moved.origin.to_source(),
        value: moved.value(),
        previous_cost: moved.previous_cost(),
        document: moved
            .document
            .filter(|_| matches!(moved.valued.source, Some(Source::Version(_)))),
        item: ItemId(moved.item),
        cause: moved.cause.unwrap_or(MovementCause::Sale),
        milli: moved.milli,
        on_hand_milli: moved.on_hand.unwrap_or(0),
        unit_cost: moved.unit_cost,
        reference: moved.reference,
    };
    list.fetch(db, range, |row| &mut row.source, read)
}

pub fn audit_trail(
    db: &dyn ReportDb,
    filter: &ReportFilter,
    criteria: &TrailCriteria,
    range: RowRange,
) -> Result<Vec<TrailRow>> {
    let mut list = Listing::new("SELECT * FROM report_change t WHERE", filter);
    list.order = "day DESC, stamp DESC, part DESC";
    list.and("author = ?", criteria.by.as_ref());
    if criteria
        .subject
        .as_ref()
        .is_some_and(|words| words.contains(' '))
    {
        list.avoid_day_index("stamp DESC, part DESC");
    }
    // `!` follows the space, so the range holds the subject alone or with more words.
    list.and("what >= ? AND what < ? || '!'", criteria.subject.as_ref());
    let text = "lower(what || ' ' || coalesce(old_value, '') || ' ' || coalesce(new_value, ''))";
    list.and(
        &format!("replace({text}, ?, '') <> {text}"),
        criteria.text.as_ref().map(|text| text.to_ascii_lowercase()),
    );
    let read = |(origin, _part, what, before, after, is_unconfirmed): (Origin, u64, _, _, _, _)| {
        TrailRow {
            source: origin.to_source(),
            what,
            before,
            after,
            is_unconfirmed,
        }
    };
    list.fetch(db, range, |row| &mut row.source, read)
}
