//! Tests of cart totals: promotions, added tax and included tax.

use catalog::Tier;
use model::Cart;
use money::{Currency, Money};
use sale::price_cart;
use testkit::totals::{assert_receipt_balances, assert_totals_add_up};

use crate::fixture::{Lane, usd};

/// Asserts the open cart's gross, discount, deposits, added tax, included tax and total, in cents, after
/// running `commands`.
#[track_caller]
fn check(commands: &str, expected: [i64; 6]) {
    let lane = Lane::after(&format!("in 102 7391 / open / {commands}"));
    let totals = lane.totals();
    assert_totals_add_up(&totals);
    let got = [
        totals.gross,
        totals.discount,
        totals.deposits,
        totals.tax_added,
        totals.tax_included,
        totals.total,
    ];
    assert_eq!(got.map(Money::minor), expected, "{commands}");
}

#[test]
fn included_tax_is_reported_but_not_added() {
    check("scan book / scan 4006381333931", [1269, 0, 0, 16, 70, 1285]);
}

#[test]
fn weights_are_rounded_once() {
    check("scan 4011 x 0.001", [0; 6]);
}

#[test]
fn promotions_follow_the_cart() {
    check(
        "scan yogurt / scan yogurt / scan yogurt",
        [300, 50, 0, 0, 0, 250],
    );
    check("scan yogurt x 3 / void 1", [0; 6]);
    check("scan yogurt x 3 / line 1 x 2", [200, 0, 0, 0, 0, 200]);
    check("age 21 / scan 96385074", [1200, 0, 0, 96, 0, 1296]);
}

#[test]
fn taxes_are_summed_by_category() {
    let lane = Lane::after("in 101 7391 / scan book / scan 4006381333931 / scan 036000291452");
    let totals = lane.totals();
    let got: Vec<_> = totals
        .taxes
        .iter()
        .map(|tax| {
            (
                tax.name.as_str(),
                tax.included,
                tax.taxable.minor(),
                tax.amount.minor(),
            )
        })
        .collect();
    assert_eq!(got, [("standard", false, 349, 28), ("vat", true, 1070, 70)]);
}

#[test]
fn receipts_balance() {
    for commands in [
        "scan 4006381333931 / cash",
        "scan 4006381333931 / cash 1 / cash 1 / cash 20",
        "scan yogurt x 3 / scan book / scan 036000291452 x 2 / cash 100",
        "scan 4011 x 0.001 / cash",
        "scan 4006381333931 / cash 1 / take back / void 1 / scan book / cash 50",
    ] {
        let lane = Lane::after(&format!("in 101 7391 / {commands}"));
        assert_receipt_balances(lane.receipt());
    }
}

#[test]
fn prices_are_fixed_when_payment_begins() {
    let mut lane = Lane::after("in 101 7391 / scan yogurt x 3 / cash 1");
    lane.now.unix_ms += 86_400_000;
    let receipt = lane.complete_sale("cash");
    assert_eq!(receipt.totals.total, usd(250));
    assert!(lane.now.unix_ms - receipt.priced_at.unix_ms > 86_000_000);
}

/// A receipt contains every input to its price except the promotion book.
#[test]
fn price_can_be_recomputed_from_the_receipt() {
    let mut lane = Lane::after(
        "in 102 7391 / customer 700 / age 21 / scan tea x 2 / scan bread x 7 / scan delivery / \
         scan 2112345006789 x 2 / scan 036000291452 x 3 / scan lamp / scan 96385074 / off 5% dented",
    );
    let receipt = lane.complete_sale("cash");
    assert_eq!(receipt.totals.promotions.len(), 5);
    let cart = Cart {
        lines: receipt.lines.clone(),
        customer: Some(("700".into(), Tier::Gold)),
        terms: receipt.detail.terms.clone(),
        ..Cart::new(receipt.cart, receipt.book, receipt.day, receipt.opened_at)
    };
    let again = price_cart(&cart, &lane.promotions, receipt.priced_at, Currency::USD);
    assert_eq!(again, receipt.totals);
}
