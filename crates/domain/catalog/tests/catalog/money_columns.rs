//! Tests that a column which changes an amount is either applied or questioned.

use catalog::{Import, ImportKind, ImportPlan};
use money::Currency;

use crate::generated_files::Store;

fn read(kind: ImportKind, file: &str) -> ImportPlan {
    let mut plan = ImportPlan::default();
    Import::new(
        file.as_bytes(),
        Some(kind),
        Currency::USD,
        Box::new(str::to_owned),
    )
    .with_date(jiff::civil::date(2027, 3, 10))
    .read_into(&mut plan, &Store, usize::MAX);
    plan
}

#[test]
fn a_balance_keeps_its_sign_and_a_bad_one_costs_only_its_cell() {
    for (cell, expected) in [
        ("25.00", &[7, 2500][..]),
        ("25.00 DR", &[7, 2500]),
        ("($25.00)", &[7, -2500]),
        ("25.00 CR", &[7, -2500]),
        ("25.00-", &[7, -2500]),
        ("25.-", &[7, 2500]),
        ("see note", &[7]),
    ] {
        let plan = read(
            ImportKind::Customers,
            &format!("customer_id,name,points,balance\n1,Ann,7,{cell}"),
        );

        assert_eq!(
            Vec::from_iter(plan.balances.iter().map(|it| it.amount)),
            expected,
            "{cell}"
        );
        assert_eq!(plan.report.imported, 1, "{cell}");
        assert_eq!(plan.report.problems.len(), 2 - expected.len(), "{cell}");
    }
}

#[test]
fn a_gift_card_is_skipped_only_if_it_has_certainly_expired() {
    let is_skipped = |date: &&str| {
        let file = format!("Card Number,Balance,Expiry Date\nA1,5.00,\"{date}\"");
        read(ImportKind::GiftCards, &file).balances.is_empty()
    };
    let past = [
        "2027-03-09",
        "2026-12-31T23:00:00Z",
        "2026-12-31 23:00",
        "31.12.2026",
        "12/31/26",
        "02/01/2027",
        "1 Mar 2027",
        "Mar 1, 2027",
    ];
    let others = [
        "2027-03-10",
        "01/04/2027",
        "04/01/27",
        "1900-01-01",
        "never",
        "",
    ];

    assert_eq!(
        Vec::from_iter(past.into_iter().chain(others).filter(is_skipped)),
        past
    );
}

#[test]
fn an_invoices_discounts_and_cases_are_applied_or_questioned() {
    // Each line is expected as its units, their value in cents, and whether the file is questioned.
    for (columns, cells, expected) in [
        ("Qty,Unit Price,Total", "10,4.00,40.00", (10, 4000, false)),
        ("Qty,Unit Price,Total", "12,0.83,10.00", (12, 996, false)),
        ("Qty,Unit Price,Total", "10,4.00,36.00", (10, 4000, true)),
        (
            "Qty,Unit Price,VAT,Total",
            "10,4.00,8.00,48.00",
            (10, 4000, true),
        ),
        (
            "Qty,Unit Price,Discount,Total",
            "10,4.00,0,40.00",
            (10, 4000, false),
        ),
        (
            "Qty,Unit Price,Discount,Total",
            "10,4.00,10%,36.00",
            (10, 3600, false),
        ),
        (
            "Qty,Unit Price,Discount,Total",
            "10,4.00,4.00,36.00",
            (10, 3600, false),
        ),
        (
            "Qty,Price,Disc %,Total",
            "10,3.60,10,36.00",
            (10, 3600, true),
        ),
        ("Qty,Unit Price,Disc %", "10,4.00,10", (10, 3600, false)),
        ("Qty,Unit Price,Discount", "10,4.00,10", (10, 4000, true)),
        ("Cases,Pack,Case Cost", "2,12,18.00", (24, 3600, false)),
        (
            "Qty,Case Pack,Case Cost,Total",
            "2,12,18.00,36.00",
            (24, 3600, false),
        ),
        (
            "Cases,Units per Case,Unit Cost",
            "2,12,1.50",
            (24, 3600, false),
        ),
        ("Qty,Pack,Price", "2,12,18.00", (2, 3600, true)),
        ("Qty,UOM,Price", "2,CS,18.00", (2, 3600, true)),
        ("Qty,UOM,Price", "2,EA,18.00", (2, 3600, false)),
        ("Qty,Disc %,Net Price", "10,20,8.00", (10, 8000, false)),
        ("Qty,UOM,Pack,Case Cost", "3,EA,12,24.00", (3, 600, false)),
        (
            "Cases,Pack,Unit Price,Total",
            "2,12,6.00,12.00",
            (24, 1200, false),
        ),
        ("Cases,Pack,Unit Price", "2,12,24.00", (24, 4800, true)),
        ("Qty,Cost incl. VAT", "10,4.80", (10, 4800, true)),
        ("Qty,Cost excl. VAT", "10,4.00", (10, 4000, false)),
        ("Cases,Price", "2,18.00", (2, 3600, true)),
    ] {
        let plan = read(ImportKind::Delivery, &format!("SKU,{columns}\nS1,{cells}"));

        let line = &plan.stock[0];
        let value = line.cost.unwrap().value_minor(line.milli);
        let found = (line.milli / 1000, value, !plan.report.warnings.is_empty());
        assert_eq!(found, expected, "{columns}: {cells}");
    }
}

#[test]
fn giving_a_customers_number_to_another_name_is_questioned() {
    for (row, questions) in [("7,Jane", 1), ("7,THEATRE CO", 0), ("8,Jane", 0)] {
        let plan = read(ImportKind::Customers, &format!("Customer ID,Name\n{row}"));
        assert_eq!(plan.report.warnings.len(), questions, "{row}");
    }
}

#[test]
fn a_row_that_only_its_number_matches_is_questioned() {
    for kind in [
        ImportKind::Items,
        ImportKind::Prices,
        ImportKind::Count,
        ImportKind::Delivery,
    ] {
        for (cells, questions) in [
            ("BREADCRUMBS,", 1),
            ("NAMES 12 OZ,", 0),
            ("BREADCRUMBS,4006381000017", 0),
        ] {
            let plan = read(
                kind,
                &format!("SKU,Description,UPC,Price,Qty\nS1,{cells},9.99,1"),
            );
            assert_eq!(plan.report.warnings.len(), questions, "{kind}: {cells}");
        }
    }
}
