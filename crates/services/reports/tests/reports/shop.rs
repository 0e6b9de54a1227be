//! A store with three journals, and helpers for reading its reports.

use ledger::{AuditAction, AuditedChange, DayTotal, Entry, Fact, Hlc};
use model::{LaneCondition, StatusChange, Tally};
use reports::{
    ReceiptClass, ReceiptCriteria, ReportDb, ReportError, ReportFile, ReportFilter, ReportScope,
    RowRange, SalesGroup, SalesRanking, TrailCriteria,
};
use testkit::journals::{Journal, STORE, register_fact};
use testkit::register::Lane;

pub const SCOPE: ReportScope = ReportScope::Store(STORE);

/// One register, whose events can go to any of the journals.
pub struct Shop {
    pub lane: Lane,
    pub journals: [Journal; 3],
    /// All entries, in timestamp order.
    pub entries: Vec<Entry>,
}

impl Shop {
    pub fn new() -> Shop {
        let mut lane = Lane::new();
        let yogurt = lane.item_mut("yogurt").clone();
        lane.reference.items.push(catalog::Item {
            id: "roll".into(),
            codes: vec![catalog::ItemCode::parse("roll").unwrap()],
            ..yogurt
        });
        Shop {
            lane,
            journals: ['a', 'b', 'c'].map(Journal::for_lane),
            entries: Vec::new(),
        }
    }

    pub fn write(&mut self, journal: usize, fact: Fact) {
        let hlc = Hlc {
            wall_ms: self.lane.now.unix_ms,
            counter: self.entries.len() as u32,
        };
        self.entries
            .push(self.journals[journal].write_at(hlc, fact));
    }

    pub fn flush(&mut self, journal: usize) {
        for event in std::mem::take(&mut self.lane.journal) {
            self.write(journal, register_fact(event));
        }
    }

    /// Runs commands as an employee.
    pub fn run(&mut self, journal: usize, employee: u32, commands: &str) {
        self.lane
            .run(&format!("in {employee} 7391 / {commands} / out"));
        self.flush(journal);
    }

    pub fn observe(&mut self, journal: usize, condition: LaneCondition) {
        self.lane.now.unix_ms += 1000;
        let change = StatusChange {
            at_ms: self.lane.now.unix_ms,
            outages: u32::from(!condition.is_outage()),
            outage_ms: 0,
            merged: 0,
            condition,
        };
        self.write(
            journal,
            Fact::StatusChanged {
                changes: vec![change],
            },
        );
    }

    pub fn reports(&self) -> TempReports {
        TempReports::of(&self.entries)
    }

    /// Adds up all events, as a Z report and the ledger do.
    pub fn totals(&self) -> (Tally, DayTotal) {
        let mut z = Tally::default();
        let mut day = DayTotal::zero(money::Currency::USD);
        for event in self.entries.iter().filter_map(Entry::event) {
            z.add(&event);
            day.add_event(&event).unwrap();
        }
        (z, day)
    }

    /// Returns a store that traded on November 27, 2026 and January 6, 2027.
    pub fn busy() -> Shop {
        let mut shop = Shop::new();
        shop.run(0, 101, "scan roll / cash");
        shop.run(1, 103, "stock receive roll x 11 at 0.40 D-1");
        for journal in [0, 1] {
            shop.observe(journal, LaneCondition::HeadOffice { reachable: false });
        }
        shop.run(
            0,
            101,
            "scan roll / scan roll / scan book / with card / terminal approves",
        );
        shop.run(2, 103, "stock receive roll x 4 at 0.80 D-2");
        shop.run(
            1,
            102,
            "scan roll / cash / void receipt 3-000003 wrong / no sale change",
        );
        for journal in [1, 0] {
            shop.observe(journal, LaneCondition::HeadOffice { reachable: true });
        }
        shop.run(2, 102, "return 3-000002 1 / with card / terminal approves");
        shop.run(
            0,
            103,
            "drawer 100 / scan yogurt x 4 / cash / count 50x2 / close store",
        );
        shop.lane.now.unix_ms += 40 * 86_400_000;
        shop.run(
            2,
            103,
            "stock count roll x 6 / stock receive roll x 6 at 0.60 D-3",
        );
        shop.run(1, 101, "scan roll / scan 4006381333931 / cash");
        let changes = ["item roll price", "item rolls price"].map(|what| AuditedChange {
            what: what.to_owned(),
            before: None,
            after: Some("1.10".to_owned()),
        });
        let seq = shop.journals[0].head.next_seq;
        let reason = String::new();
        for action in [
            AuditAction::Changed(changes.into()),
            AuditAction::Unconfirmed { seq, reason },
        ] {
            shop.write(
                0,
                Fact::Audit {
                    by: "103".to_owned(),
                    action,
                },
            );
        }
        shop
    }
}

/// Parses a search text as a register of the test store does.
pub fn words(text: &str) -> Vec<model::SearchWord> {
    let reference = Lane::new().reference;
    model::SearchWord::parse_all(text, reference.settings.locale(), &reference)
}

pub fn between(scope: &ReportScope, first: &str, last: &str) -> ReportFilter {
    ReportFilter::new(scope, first.parse().unwrap(), last.parse().unwrap())
}

pub struct TempReports {
    pub file: ReportFile,
    pub dir: tempfile::TempDir,
}

impl TempReports {
    pub fn of(entries: &[Entry]) -> TempReports {
        let dir = tempfile::tempdir().unwrap();
        let file = ReportFile::open(&dir.path().join("reports.db"), STORE, "Shop").unwrap();
        file.apply(&[], entries).unwrap();
        TempReports { file, dir }
    }

    /// Runs a query on all days.
    pub fn query<T>(
        &self,
        query: impl Fn(&dyn ReportDb, &ReportFilter) -> Result<T, ReportError>,
    ) -> T {
        let mut found = None;
        self.file
            .read(&mut |db| found = Some(query(db, &ReportFilter::all_time(&SCOPE))))
            .unwrap();
        found.unwrap().unwrap()
    }

    pub fn sales(&self, group: SalesGroup) -> Vec<reports::SalesRow> {
        self.query(|db, all| reports::sales(db, all, group))
    }

    pub fn total(&self) -> reports::SalesRow {
        self.query(|db, all| reports::sales_total(db, all, money::Currency::USD))
    }

    pub fn everything(&self) -> Vec<String> {
        self.query(|db, _| everything(db, &SCOPE))
    }
}

/// Returns the result of every query, followed by the store's rows in every table.
pub fn everything(db: &dyn ReportDb, scope: &ReportScope) -> Result<Vec<String>, ReportError> {
    use SalesGroup::*;
    let days = &between(scope, "2026-10-15", "2027-01-20");
    let mut lines = Vec::new();
    let all = RowRange::ALL;
    let roll = catalog::ItemId::from("roll");
    let mut add = |rows: &dyn std::fmt::Debug| lines.push(format!("{rows:?}"));
    for group in [
        Total, Day, Week, Month, Hour, Store, Region, Lane, Cashier, Department, Item,
    ] {
        add(&reports::sales(db, days, group)?);
    }
    add(&reports::sales_total(db, days, money::Currency::USD)?);
    add(&reports::sales_before_hour(db, days, Store, 12)?);
    add(&reports::item_sales(
        db,
        days,
        SalesRanking::Profit,
        RowRange {
            offset: 1,
            limit: 2,
        },
    )?);
    add(&reports::daily_quantities(
        db,
        days,
        std::slice::from_ref(&roll),
    )?);
    add(&reports::tenders(db, days)?);
    add(&reports::taxes_by_rate(db, days)?);
    add(&reports::taxes_by_authority(db, days)?);
    add(&reports::promotions(db, days)?);
    add(&reports::loss_prevention(db, days)?);
    add(&reports::cash_counts(db, days, all)?);
    add(&reports::day_closes(db, days, all)?);
    add(&reports::outages(db, days, all)?);
    add(&reports::stock_movements(db, days, Some(&roll), None, all)?);
    add(&reports::stock_movements(
        db,
        days,
        None,
        Some(reports::MovementCause::Delivery),
        all,
    )?);
    let trail = TrailCriteria {
        by: Some("103".to_owned()),
        subject: Some("item".to_owned()),
        text: Some("ROLL".to_owned()),
    };
    add(&reports::audit_trail(db, days, &trail, all)?);
    add(&reports::receipts(
        db,
        days,
        &ReceiptCriteria::default(),
        all,
    )?);
    let search = ReceiptCriteria {
        item: Some(roll),
        lane: Some(3),
        words: words("1.00 YOG"),
        classes: vec![ReceiptClass::Sale],
        ..ReceiptCriteria::default()
    };
    add(&reports::receipts(db, days, &search, all)?);
    Ok([lines, table_rows(db)?].concat())
}

fn table_rows(db: &dyn ReportDb) -> Result<Vec<String>, ReportError> {
    let mut lines = Vec::new();
    for table in reports::table_names() {
        let mut rows = db.run(
            &format!("SELECT * FROM {table} WHERE store = $1"),
            vec![reports::params![STORE]],
        )?;
        rows.sort();
        lines.extend(rows.iter().map(|row| format!("{table} {row:?}")));
    }
    Ok(lines)
}

#[track_caller]
pub fn assert_same(found: &[String], expected: &[String]) {
    for (found, expected) in found.iter().zip(expected) {
        assert_eq!(found, expected);
    }
    assert_eq!(found.len(), expected.len());
}
