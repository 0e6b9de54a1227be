//! Tests of sales tax on sales and returns: multiple authorities, thresholds, holidays, exemptions, taxed
//! deposits, and rounding per line or per receipt.

use catalog::TaxRounding;
use itertools::Itertools;
use model::Totals;
use testkit::totals::assert_totals_add_up;

use crate::fixture::{Lane, at};

/// Formats each tax in a sale as `<tax> <taxable> <amount>: <part> <taxable> <amount>, …`, followed by the
/// total.
fn shown(totals: &Totals) -> Vec<String> {
    assert_totals_add_up(totals);
    let taxes = totals.taxes.iter().map(|tax| {
        let parts = tax.parts.iter();
        let parts = parts.map(|part| format!("{} {} {}", part.name, part.taxable, part.amount));
        let parts = parts.format(", ");
        let exempt = if tax.exempt { " exempt" } else { "" };
        format!(
            "{}{exempt} {} {}: {parts}",
            tax.tax, tax.taxable, tax.amount
        )
    });
    let total = format!("total {}", totals.total);
    taxes.chain([total]).collect()
}

/// Creates a lane with the given tax rounding and deposit tax settings.
fn lane(rounding: TaxRounding, deposits_taxed: bool) -> Lane {
    let mut lane = Lane::new();
    lane.reference.settings.tax_rounding = rounding;
    lane.reference.settings.deposits_taxed = deposits_taxed;
    lane.then("in 102 7391 / open")
}

#[track_caller]
fn check(rounding: TaxRounding, commands: &str, expected: &[&str]) {
    let lane = lane(rounding, false).then(commands);
    assert_eq!(shown(&lane.totals()), expected, "{commands}");
}

#[track_caller]
fn by_line(commands: &str, expected: &[&str]) {
    check(TaxRounding::Line, commands, expected);
}

#[test]
fn computes_tax_per_authority() {
    by_line(
        "scan pen / scan pen x 2",
        &[
            "local 3.03 0.27: State 3.03 0.12, County 3.03 0.01, City 3.03 0.14",
            "total 3.30",
        ],
    );
    // The price of 11.20 includes a 5% tax and a 7% tax, which come to 11.20 × 5/112 and 11.20 × 7/112.
    by_line(
        "scan maple",
        &[
            "contained 11.20 1.20: Union 11.20 0.50, Province 11.20 0.70",
            "total 11.20",
        ],
    );
}

#[test]
fn thresholds_apply_to_the_unit_price() {
    by_line(
        "scan shirt x 2",
        &[
            "clothes 120.00 4.80: State 120.00 4.80, City 0.00 0.00",
            "total 124.80",
        ],
    );
    by_line(
        "scan coat / price 1 109.99",
        &[
            "clothes 109.99 4.40: State 109.99 4.40, City 0.00 0.00",
            "total 114.39",
        ],
    );
    by_line(
        "scan coat / price 1 110",
        &[
            "clothes 110.00 9.35: State 110.00 4.40, City 110.00 4.95",
            "total 119.35",
        ],
    );
    // Only the amount above 175.00 per piece is taxed.
    by_line(
        "scan ring x 2",
        &["luxury 400.00 3.13: State 50.00 3.13", "total 403.13"],
    );
    by_line(
        "scan ring / price 1 175",
        &["luxury 175.00 0.00: State 0.00 0.00", "total 175.00"],
    );
}

#[test]
fn thresholds_apply_to_the_discounted_price() {
    by_line(
        "scan coat / off 1 10% dented",
        &[
            "clothes 108.00 4.32: State 108.00 4.32, City 0.00 0.00",
            "total 112.32",
        ],
    );
}

#[test]
fn tax_holidays_use_local_time() {
    let on = &[
        "school 800.00 36.00: State 0.00 0.00, City 800.00 36.00",
        "total 836.00",
    ];
    let off = &[
        "school 800.00 68.00: State 800.00 32.00, City 800.00 36.00",
        "total 868.00",
    ];
    by_line(
        "scan laptop / price 1 1000.01",
        &[
            "school 1000.01 85.00: State 1000.01 40.00, City 1000.01 45.00",
            "total 1085.01",
        ],
    );
    let mut lane = lane(TaxRounding::Line, false);
    lane.run("scan laptop");
    // The holiday ends at local midnight, not at midnight UTC.
    let midnight = 19 * 3600;
    for (second, expected) in [(midnight - 1, on), (midnight, off)] {
        lane.now = at(second);
        assert_eq!(shown(&lane.totals()), expected, "{second}");
    }
}

#[test]
fn exempt_customer_pays_no_added_tax() {
    by_line(
        "scan pen / customer 702",
        &["local exempt 1.01 0.00: ", "total 1.01"],
    );
    // The exemption does not apply to included tax.
    by_line(
        "scan book / customer 702",
        &["vat 10.70 0.70: ", "total 10.70"],
    );
    let mut lane = lane(TaxRounding::Line, false);
    let receipt = lane.complete_sale("scan 4006381333931 / customer 702 / cash");
    let certificate = receipt.detail.terms.customer_snapshot.exemption.as_deref();
    assert_eq!(certificate, Some("EX-17"));
    let period = &lane.register.period;
    assert_eq!(period.exempt["standard 8%"].amount, 199);
    assert_eq!((period.sales.taxable, period.sales.tax), (0, 0));
    // An item bought without tax is refunded without tax, no matter who returns it.
    lane.run("return 3-000001 1");
    assert_eq!(
        shown(&lane.totals()),
        ["standard exempt -1.99 0.00: ", "total -1.99"]
    );
}

#[test]
fn taxes_deposits_if_configured() {
    let colas = "scan 036000291452 x 6";
    let taxed = &["standard 10.50 0.84: ", "total 11.34"];
    // The sale uses the setting that was in effect when the sale was opened.
    let mut lane = lane(TaxRounding::Line, true);
    lane.reference.settings.deposits_taxed = false;
    lane.run(colas);
    assert_eq!(shown(&lane.totals()), taxed);
    lane.run("cash / return 3-000001 1 x 1 / return 3-000001 1 x 5");
    assert_eq!(
        shown(&lane.totals()),
        ["standard -10.50 -0.84: ", "total -11.34"]
    );
}

#[test]
fn tax_can_be_rounded_once_per_receipt() {
    let three = "scan 4006381333931 / scan 4006381333931 / scan 4006381333931";
    // 8% of 1.99 is 15.92 cents. For three lines, rounding each line gives 3 × 16 = 48 cents. Rounding the
    // sum of 47.76 cents also gives 48.
    by_line(three, &["standard 5.97 0.48: ", "total 6.45"]);
    // Each authority's tax is rounded once for all items with the same rate. Here the state tax is 4% of the
    // combined price of 121.01.
    check(
        TaxRounding::Invoice,
        "scan pen / scan coat",
        &[
            "clothes 120.00 10.20: State 120.00 4.80, City 120.00 5.40",
            "local 1.01 0.09: State 1.01 0.04, County 1.01 0.00, City 1.01 0.05",
            "total 131.30",
        ],
    );
    check(
        TaxRounding::Invoice,
        "scan book / scan book / scan maple",
        &[
            "contained 11.20 1.20: Union 11.20 0.50, Province 11.20 0.70",
            "vat 21.40 1.40: ",
            "total 32.60",
        ],
    );
}

#[test]
fn reports_show_tax_per_authority() {
    let mut lane = lane(TaxRounding::Line, false);
    lane.run("scan pen x 3 / scan coat / cash / return 3-000001 2 / cash");
    let period = &lane.register.period;
    let got: Vec<String> = period
        .tax_parts
        .iter()
        .map(|(name, sum)| {
            let taxable = period.taxable_parts[name].amount;
            format!("{name} {taxable} {}", sum.amount)
        })
        .collect();
    assert_eq!(
        got,
        ["City 4.5% 303 14", "County 0.375% 303 1", "State 4% 303 12"]
    );
    let parts: i64 = period.tax_parts.values().map(|sum| sum.amount).sum();
    assert_eq!(parts, period.sales.tax);
}

#[test]
fn return_refunds_the_tax_of_each_authority() {
    let mut lane = lane(TaxRounding::Invoice, false);
    let sold = lane.complete_sale("scan pen x 7 / scan pen / cash");
    let back = lane
        .complete_sale("return 3-000001 1 x 3 / return 3-000001 2 / return 3-000001 1 x 4 / cash");
    let of = |totals: &Totals| {
        let parts = totals.taxes.iter().flat_map(|tax| &tax.parts);
        let parts = parts.map(|part| (part.taxable.minor(), part.amount.minor()));
        parts.collect_vec()
    };
    let paid = of(&sold.totals);
    let given: Vec<_> = of(&back.totals).iter().map(|(t, a)| (-t, -a)).collect();
    assert_eq!(given, paid);
    assert_eq!(back.totals.total, -sold.totals.total);
}
