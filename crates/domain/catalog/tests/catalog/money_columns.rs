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
