//! Checks that the workload does not distort a comparison.

use simulations::RunReport;

use crate::common::simulate_file;

fn run(duration: &str, workload: &str) -> RunReport {
    let report = simulate_file(
        &format!("lanes = 1\nduration = '{duration}'"),
        &format!(
            "[workload]\nscans = 3\nreturns_permille = 0\nsuspends_permille = 0\n\
             abandoned_carts_permille = 0\n{workload}"
        ),
    );
    assert!(report.ok, "{:#?}", report.violations);
    report
}

#[test]
fn a_quiet_store_closes_on_time() {
    let report = run("5s", "rate = 0.01");
    assert!(report.virtual_ms < 60_000, "{}", report.virtual_ms);
}

#[test]
fn extra_work_for_one_customer_does_not_change_the_next() {
    let totals = |permille: u64| {
        let report = run(
            "4s",
            &format!("rate = 100\ncashier_changes_permille = {permille}"),
        );
        Vec::from_iter(
            report.marks.sales[..4]
                .iter()
                .map(|sale| sale.message.split_once(" for ").unwrap().1.to_owned()),
        )
    };
    assert_eq!(totals(0), totals(1000));
}
