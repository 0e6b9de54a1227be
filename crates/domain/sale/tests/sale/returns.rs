//! Tests of returns. Partial returns in any order refund exactly what was paid, and never more.

use catalog::PartialReturns;
use model::LineTotal;
use proptest::prelude::*;
use testkit::assert_refused;
use testkit::totals::assert_totals_add_up;

use crate::commands::refuse;
use crate::fixture::Lane;

/// A sale of three yogurts for 2.50, two colas with deposit and tax, and a book whose price includes tax.
pub const SOLD: &str = "in 102 7391 / scan yogurt x 3 / scan 036000291452 x 2 / scan book / cash";

fn total(commands: &str) -> i64 {
    let lane = Lane::after(&format!("{SOLD} / {commands}"));
    let totals = lane.totals();
    assert_totals_add_up(&totals);
    totals.total.minor()
}

#[test]
fn refunds_the_amount_paid_for_a_line() {
    assert_eq!(total("return 3-000001 1 x 1 / return 3-000001 1 x 1"), -166);
    assert_eq!(total("return 3-000001 1 x 1 / return 3-000001 1 x 2"), -250);
    assert_eq!(
        total("return 3-000001 1 / return 3-000001 2 / return 3-000001 3"),
        -250 - 374 - 1070
    );
}

#[test]
fn cash_refund_comes_out_of_the_drawer() {
    let mut lane = Lane::after(&format!("in 102 7391 / drawer 50 / out / {SOLD}"));
    let before = lane.register.contents.cash_minor;
    lane.assert_pays("return 3-000001 3 / cash", -1070);
    let after = lane.register.contents.cash_minor;
    assert_eq!(after, before - 1070);
}

#[test]
fn refuses_to_return_an_item_twice() {
    let once = format!("{SOLD} / return 3-000001 1 x 2 / cash");
    refuse(
        &once,
        "return 3-000001 1 x 2",
        "only 1 can still be returned",
    );
    let here = format!("{SOLD} / return 3-000001 1 x 2");
    refuse(
        &here,
        "return 3-000001 1 x 2",
        "only 1 can still be returned",
    );
    let all = format!("{SOLD} / return 3-000001 1 / cash");
    // A return line cannot itself be returned.
    refuse(&all, "return 3-000002 1", "no line 1");
}

#[test]
fn voided_return_line_does_not_hide_another_lanes_return() {
    let back = "return 3-000002 1";
    let mut lane = Lane::after(&format!(
        "{SOLD} / scan book x 10 / cash / {back} x 9 / {back} x 1 / void 1 / {back} x 9"
    ));
    return_elsewhere(&mut lane, "return 3-000002 1 x 9");
    lane.assert_refusal_says("cash", "only 1 can still be returned");
}

#[test]
fn serialized_item_returned_without_a_receipt_is_not_refunded_again() {
    let sold = "in 103 7391 / sell phone no S1 / cash";
    let mut lane = Lane::after(&format!("{sold} / return 3-000001 1 no s1"));
    assert_refused!(
        lane.submit("back phone no S1 by passport why broken"),
        AlreadyReturned
    );
    lane.shared.returned_serials.insert("S1".to_owned());
    assert_refused!(lane.submit("cash"), AlreadyReturned);
    lane.run("void sale");
    assert_refused!(lane.submit("void receipt 3-000001 wrong"), NotVoidable);
    assert_refused!(lane.submit("return 3-000001 1 no S1"), AlreadyReturned);
}

#[test]
fn a_return_with_a_card_refund_can_finish_after_another_lane_returned_the_item() {
    let refund = "return 3-000001 1 / with card / terminal approves";
    let mut lane = Lane::after(&format!(
        "in 102 7391 / scan book / cash 6 / with card / terminal approves / {refund}"
    ));
    return_elsewhere(&mut lane, refund);
    lane.assert_pays("cash", -1070);
}

/// Completes a return at another lane of the same store.
fn return_elsewhere(lane: &mut Lane, command: &str) {
    let register = lane.register.clone();
    lane.register.cart = None;
    lane.register.receipts = 100;
    lane.run(&format!("{command} / cash"));
    lane.register = register;
}

#[test]
fn a_return_is_valued_from_what_other_lanes_have_left() {
    let check = |meanwhile: &str, expected: Result<i64, &str>| {
        for pay in ["cash", "with credit -"] {
            let mut lane = Lane::after(&format!("{SOLD} / return 3-000001 1 x 2"));
            return_elsewhere(&mut lane, &format!("return 3-000001 {meanwhile}"));
            match (lane.submit(pay), expected) {
                (Err(refusal), Err(text)) => {
                    assert!(refusal.to_string().contains(text), "{refusal}")
                }
                (Ok(_), Ok(minor)) => {
                    assert_eq!(lane.paid_minor(), minor);
                }
                (result, _) => panic!("{meanwhile}: {result:?}"),
            }
        }
    };
    check("2 x 1", Ok(-166));
    check("1 x 2", Err("only 1 can still be returned"));
    check("1 x 3", Err("only 0 can still be returned"));
    // The other lane refunded 0.83 of 2.50, so these two units now close the line.
    check("1 x 1", Ok(-167));
}

#[test]
fn invalid_returns_get_a_specific_message() {
    refuse(SOLD, "return 3-000001 1 x 0", "is not a quantity");
    refuse(SOLD, "return 3-000001 1 x 1.5", "whole number");
    let open = format!("{SOLD} / return 3-000001 1");
    refuse(&open, "line 1 x 2", "is a return");
    refuse(&open, "tax 1 food why", "is a return");
    let mut lane = Lane::after(SOLD);
    lane.item_mut("book").selling.not_returnable = true;
    assert_eq!(
        lane.refusal("return 3-000001 3"),
        "book cannot be returned."
    );
}

#[test]
fn return_uses_the_policy_from_the_time_of_sale() {
    let check = |sold: PartialReturns, back: PartialReturns, expected: i64| {
        let mut lane = Lane::new();
        lane.reference.settings.partial_returns = sold;
        lane.run("in 102 7391 / scan yogurt x 4 / cash");
        lane.reference.settings.partial_returns = back;
        lane.run("return 3-000001 1 x 1");
        assert_eq!(lane.totals().total.minor(), expected, "{sold:?} {back:?}");
    };
    check(PartialReturns::Prorated, PartialReturns::KeepBenefit, -83);
    check(PartialReturns::KeepBenefit, PartialReturns::Prorated, -100);
}

/// Adds a line's extended price, discount, deposit and tax to `sums`.
fn add(sums: &mut [i64; 4], total: &LineTotal) {
    let parts = [total.extended, total.discount, total.deposit, total.tax];
    for (sum, part) in sums.iter_mut().zip(parts) {
        *sum += part.minor();
    }
}

proptest! {
    /// For any sale and any sequence of partial returns, the refunds add up to exactly the amount paid and
    /// never exceed it.
    #[test]
    fn partial_refunds_add_up_to_the_amount_paid(
        scans in prop::collection::vec(
            prop::sample::select(vec![
                "scan 4006381333931", "scan 4006381333931 x 7", "scan yogurt x 3",
                "scan yogurt x 11", "scan book x 5", "scan 036000291452 x 6", "scan bread x 2",
                "scan 4011 x 0.455", "scan 2112345006789", "scan pen x 7", "scan coat x 3",
                "scan maple x 3", "scan water x 3", "scan hamper x 2", "scan nuts x 0.250",
            ]),
            1..6,
        ),
        by_invoice in any::<bool>(),
        keeps_benefit in any::<bool>(),
        picks in prop::collection::vec((any::<prop::sample::Index>(), 1..4_i64, any::<bool>()), 1..40),
    ) {
        let mut lane = Lane::new();
        if by_invoice {
            lane.reference.settings.tax_rounding = catalog::TaxRounding::Invoice;
            lane.reference.settings.deposits_taxed = true;
        }
        let mut sale = scans.join(" / ");
        if keeps_benefit {
            lane.reference.settings.partial_returns = PartialReturns::KeepBenefit;
            // This makes the units of almost every line differ in price by a cent.
            sale.push_str(" / off 7% dented");
        }
        let sold = lane.complete_sale(&format!("in 102 7391 / customer 700 / {sale} / cash"));
        let mut left: Vec<_> = sold
            .lines
            .iter()
            .map(|line| (line.number, line.quantity.pieces().unwrap_or(0)))
            .collect();
        let mut back = [0; 4];
        let mut paid = [0; 4];
        for total in &sold.totals.lines {
            add(&mut paid, total);
        }
        let mut refunded = 0;
        for (pick, pieces, pay) in picks {
            let (line, pieces_left) = pick.get_mut(&mut left);
            let take = pieces.min(*pieces_left);
            if take == 0 {
                continue;
            }
            lane.run(&format!("return 3-000001 {line} x {take}"));
            *pieces_left -= take;
            if pay {
                refunded += pay_out(&mut lane, &mut back);
            }
        }
        for (line, pieces_left) in &left {
            let weighed = sold.lines.iter().any(|l| l.number == *line && l.quantity.pieces().is_none());
            if weighed || *pieces_left > 0 {
                lane.run(&format!("return 3-000001 {line}"));
            }
        }
        refunded += pay_out(&mut lane, &mut back);
        prop_assert_eq!(refunded, sold.totals.total.minor());
        prop_assert_eq!(back.map(|minor| -minor), paid);
    }
}

/// Refunds the open cart in cash and returns the amount.
fn pay_out(lane: &mut Lane, back: &mut [i64; 4]) -> i64 {
    if lane.register.cart.is_none() {
        return 0;
    }
    let receipt = lane.complete_sale("cash");
    for part in &receipt.totals.lines {
        add(back, part);
        assert!(
            part.net().minor() <= 0,
            "a return line has a positive amount: {part:?}"
        );
    }
    -receipt.totals.total.minor()
}
