//! Tests printed reports: drawer counts, sales totals and the store-wide business day.

use catalog::Language;
use devices::{
    Document, ReportHeader, ReportKind, ReportNames, StoreReportHeader, StoreReportLane,
    render_text, report_document, store_report_document,
};
use itertools::Itertools;
use model::{DrawerCountTotals, DrawerKey, Figures, LaneDayStatus, Sum, Sums, Tally, TenderKind};
use money::Currency;
use testkit::journals::{business_day, fixed_time};

fn sum(count: u64, amount: i64) -> Sum {
    Sum { count, amount }
}

fn report(kind: ReportKind, language: Language, names: ReportNames, tally: &Tally) -> Document {
    let header = ReportHeader {
        store_name: "Corner shop".to_owned(),
        kind,
        lane_name: "Lane 1".to_owned(),
        at: fixed_time(),
        reprint: false,
        locale: language.into(),
        names,
    };
    report_document(&header, tally, Currency::USD)
}

/// Asserts that the document contains these rows, ignoring the spacing between columns.
#[track_caller]
fn check(document: &Document, rows: &[&str]) {
    let text = render_text(document);
    for row in rows {
        let is_row = |line: &str| line.split_whitespace().join(" ") == *row;
        assert!(text.lines().any(is_row), "{row}:\n{text}");
    }
}

#[test]
fn a_report_shows_the_count_for_each_currency_and_tender() {
    let counted = |expected, counted, dropped| DrawerCountTotals {
        counts: 1,
        expected,
        counted,
        removed: 0,
        dropped,
    };
    let tally = Tally {
        counts: [
            (DrawerKey::Cash(Currency::EUR), counted(1500, 1000, 500)),
            (DrawerKey::Paper(TenderKind::Check), counted(2000, 2000, 0)),
        ]
        .into(),
        ..Tally::default()
    };
    let z_report = |language| report(ReportKind::Z(7), language, ReportNames::default(), &tally);
    check(
        &z_report(Language::English),
        &[
            "EUR, expected 15.00",
            "EUR, counted 10.00",
            "EUR, over/short -5.00",
            "EUR, earlier drops 5.00",
            "Check, over/short 0.00",
        ],
    );
    check(
        &z_report(Language::German),
        &["EUR, Differenz -5,00", "Scheck, gezählt 20,00"],
    );
}

#[test]
fn a_report_separates_sales_from_returns_voids_and_liabilities() {
    let sums = |of: &[(&str, u64, i64)]| -> Sums {
        of.iter()
            .map(|&(id, count, amount)| (id.to_owned(), sum(count, amount)))
            .collect()
    };
    let tally = Tally {
        receipts: sum(9, 10_700),
        sales: Figures {
            gross: 10_000,
            discounts: 1000,
            returns: 1800,
            voids: 3000,
            net: 4200,
            ..Figures::default()
        },
        exempt: sums(&[("Food 0%", 5, 4200)]),
        departments: sums(&[("dairy", 5, 4200)]),
        promotions: sums(&[
            ("p-1", 1, 800),
            ("gone", 1, 0),
            ("manual-1", 2, 150),
            ("manual-2", 1, 50),
        ]),
        cashiers: sums(&[("101", 9, 10_700)]),
        returned_lines: 2,
        voided_receipts: 1,
        gift_cards: sum(1, 2500),
        accounts_paid: sum(1, 4000),
        prepaid: 1500,
        ..Tally::default()
    };
    let named = |id: &str, name: &str| [(id.to_owned(), name.to_owned())].into();
    let names = ReportNames {
        cashiers: named("101", "Ada"),
        departments: named("dairy", "Dairy & eggs"),
        promotions: named("p-1", "Yogurt week"),
    };
    let document = report(ReportKind::X, Language::English, names, &tally);
    check(
        &document,
        &[
            "Gross sales 100.00",
            "Discounts -10.00",
            "Returns (2) -18.00",
            "Receipts voided (1) -30.00",
            "Net sales 42.00",
            "Gift cards loaded (1) 25.00",
            "Account payments (1) 40.00",
            "Receipts (9) 107.00",
            "Paid on held sales 15.00",
            "Dairy & eggs (5) 42.00",
            "EXEMPT SALES",
            "Food 0% (5) 42.00",
            "Yogurt week (1) 8.00",
            "gone (1) 0.00",
            "Manual discounts (3) 2.00",
            "101 Ada (9) 107.00",
        ],
    );
}

#[test]
fn a_store_report_shows_lane_status_and_late_receipts() {
    let day = business_day();
    let by = "103".into();
    let lane = |name, status, late| StoreReportLane {
        name,
        status,
        receipts: sum(3, 1200),
        late,
    };
    let lanes = [
        lane("Lane 1", LaneDayStatus::Closed, Sum::default()),
        lane("Lane 2", LaneDayStatus::Missing, sum(1, 400)),
    ];
    let header = StoreReportHeader {
        store_name: "Corner shop",
        day: &day,
        closed: Some((&by, fixed_time())),
        at: fixed_time(),
        reprint: false,
        locale: Language::English.into(),
        unreplicated_receipts: 2,
        names: &ReportNames::default(),
    };
    let document = store_report_document(&header, &lanes, &Tally::default(), Currency::USD);
    check(
        &document,
        &[
            "Store Z report",
            "closed by 103, 2026-11-27 05:00",
            "Lane 1 (3) 12.00",
            "Lane 2, late (1) 4.00",
            "Lane 2: MISSING",
            "Receipts not synced yet 2",
        ],
    );
    let open = StoreReportHeader {
        closed: None,
        unreplicated_receipts: 0,
        ..header
    };
    let document = store_report_document(&open, &lanes[..1], &Tally::default(), Currency::USD);
    check(&document, &["Store X report", "Lane 1 (3) 12.00"]);
    assert!(!render_text(&document).contains("closed"));
}
