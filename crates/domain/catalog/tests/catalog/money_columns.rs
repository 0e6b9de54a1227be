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
