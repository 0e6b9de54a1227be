//! Tests of custom amounts and archived items.

use catalog::Role;
use model::Refusal;
use testkit::assert_refused;

use crate::fixture::{Lane, usd};

const NEEDS_SUPERVISOR: Refusal = Refusal::NotAllowed {
    needs: Role::Supervisor,
};

#[test]
fn a_cashier_sells_a_custom_amount_without_a_catalog() {
    let mut lane = Lane::after("in 101 7391");
    lane.reference.items.clear();
    let receipt = lane.complete_sale(
        "custom 4.50 x 2 code 5901234123457 in wine tax none / custom 1.00 tax none / cash",
    );
    assert_eq!(receipt.totals.total, usd(1000));
    let lines = receipt.lines.iter();
    let lines = Vec::from_iter(lines.map(|line| (&*line.description, &*line.code)));
    assert_eq!(lines, [("Wine", "5901234123457"), ("Custom amount", "")]);
    assert_eq!(receipt.stock_moves().count(), 0);
}

#[test]
fn a_custom_amount_is_returned_for_what_was_paid() {
    let mut lane = Lane::after("in 102 7391 / custom 4.50 / cash");
    let sold = lane.receipt().clone();
    assert!(sold.totals.tax_added.minor() > 0);
    let refund = lane.complete_sale("return 3-000001 1 / cash");
    assert_eq!(refund.totals.total, -sold.totals.total);
    assert_eq!(refund.stock_moves().count(), 0);
}

#[test]
fn a_price_above_the_limit_needs_a_supervisor() {
    let mut lane = Lane::after("in 101 7391 / custom 100.00");
    lane.assert_refuses("custom 100.01", NEEDS_SUPERVISOR);
    lane.run("102: custom 100.01");
    lane.reference.settings.custom_amount_max_minor = Some(500);
    lane.assert_refuses("custom 5.01", NEEDS_SUPERVISOR);
    for price in ["0", "-1", "1.005"] {
        let refusal = lane.submit(&format!("custom {price}")).unwrap_err();
        assert!(matches!(refusal, Refusal::BadAmount { .. }), "{price}");
    }
}

#[test]
fn a_custom_amount_never_takes_the_code_of_a_known_item() {
    let mut lane = Lane::after("in 103 7391");
    lane.item_mut("cola").archived = true;
    // A recalled item, an age-restricted one, an archived one in two forms, and a recalled lot.
    for code in [
        "soup",
        "96385074",
        "036000291452",
        "0036000291452",
        "(01)04006381333931(10)L7",
    ] {
        let refusal = lane
            .submit(&format!("custom 1.00 code {code}"))
            .unwrap_err();
        assert!(
            matches!(refusal, Refusal::CodeInUse { .. }),
            "{code}: {refusal}"
        );
    }
    assert_refused!(lane.submit("custom 1.00 code 96385075"), BadCode);
}

#[test]
fn a_gift_card_number_is_not_kept_as_a_barcode() {
    let mut lane = Lane::after("in 101 7391 / sell card-25 no G-77 / cash");
    assert!(sale::is_reserved_code(
        "G-77",
        &lane.reference,
        &lane.shared
    ));
    // A refusal does not reveal which numbers exist.
    assert_eq!(
        lane.submit("custom 900.00 code G-77"),
        lane.submit("custom 900.00 code G-78")
    );
    lane.run("custom 1.00 code G-77");
    let line = &lane.cart().lines[0];
    assert!(!serde_json::to_string(line).unwrap().contains("G-77"));
}

#[test]
fn a_custom_amount_obeys_age_limits_and_sales_bans() {
    let mut lane = Lane::after("in 101 7391");
    for (details, expected) in [
        ("in wine", 21),
        ("in wine age 16", 21),
        ("in wine age 25", 25),
        ("age 18", 18),
    ] {
        let refusal = lane.submit(&format!("custom 9.00 {details}")).unwrap_err();
        assert!(
            matches!(refusal, Refusal::AgeCheck { years, .. } if years == expected),
            "{details}: {refusal}"
        );
    }
    lane.run("age 21 / custom 9.00 in wine");
    let ban = toml::from_str("goods = { departments = ['wine'] }").unwrap();
    lane.reference.settings.not_sold.push(ban);
    assert_refused!(lane.submit("custom 9.00 in wine"), NotSoldNow);
    lane.assert_refuses("custom 9.00 in toys", Refusal::UnknownDepartment);
}

#[test]
fn an_archived_item_can_be_returned_but_not_sold() {
    let mut lane = Lane::after("in 102 7391 / scan yogurt / cash");
    lane.item_mut("yogurt").archived = true;
    assert_refused!(lane.submit("scan yogurt"), ItemArchived);
    lane.run("return 3-000001 1 / cash");
}
