//! Tests the purchase requirements of manufacturer coupons, and the shortfall reported when they are unmet.

use promotions::Explanation;

use crate::common::{basket, book, explain_at_noon, present_coupon};

/// The start of a coupon barcode for company 0036000 and offer 123456. It ends with the coupon's value.
const BARCODE_PREFIX: &str = "(8110)100360001234563100";

const OFFER: &str = "maker: total_amount_off = \"1.00\"; everything = true; coupon = \"0036000-123456\"; limit = { basket = 1 }";

/// Presents `coupons` coupons whose barcodes end with `requirements`, and checks the resulting discount or
/// shortfall.
#[track_caller]
fn check(coupons: usize, requirements: &str, lines: &[&str], expected: &str) {
    let mut basket = basket(&lines.join(", "));
    for _ in 0..coupons {
        present_coupon(&mut basket, &format!("{BARCODE_PREFIX}{requirements}"));
    }
    let explained = explain_at_noon(&book(&[OFFER]), &basket);
    let got = match &explained.verdicts[0].why {
        Explanation::Applied { amount, .. } => format!("gives {}", amount.minor()),
        Explanation::ShortOfUnits { units } => format!("wants {units} units"),
        Explanation::ShortOfGrams { grams } => format!("wants {grams} g"),
        Explanation::ShortOfAmount { amount } => format!("wants {} cents", amount.minor()),
        other => format!("{other:?}"),
    };
    assert_eq!(got, expected, "{requirements}: {lines:?}");
}

const COLA: &str = "cola 1 150 gtin:036000291452";
const TWO_COLAS: &str = "cola 2 150 gtin:036000291452";
const PENS: &str = "pen 4 200 gtin:4006381333931";
const NUTS: &str = "nuts 500g 1000 gtin:036000291452";

#[test]
fn every_kind_of_requirement_is_enforced() {
    // A minimum number of units.
    check(1, "120110", &[TWO_COLAS], "gives 100");
    check(1, "120110", &[COLA], "wants 1 units");
    check(1, "120110", &[COLA, NUTS], "gives 100");
    check(1, "120110", &[PENS], "wants 2 units");
    check(1, "120110", &["cola 2 150"], "wants 2 units");
    // A minimum spend on the company's items.
    check(1, "33001110", &[TWO_COLAS], "gives 100");
    check(1, "33011110", &[TWO_COLAS, PENS], "wants 1 cents");
    // A minimum total for the sale.
    check(1, "411002110", &[TWO_COLAS, PENS], "gives 100");
    check(1, "411012110", &[TWO_COLAS, PENS], "wants 1 cents");
    // A minimum weight in pounds (1.10 lb is 499 g and 1.11 lb is 504 g), and then in kilograms.
    check(1, "31103110", &[NUTS], "gives 100");
    check(1, "31113110", &[NUTS], "wants 4 g");
    check(1, "2504110", &[NUTS], "gives 100");
    check(1, "2514110", &[NUTS, TWO_COLAS], "wants 10 g");
    // The cashier must verify the requirement.
    check(1, "109992", &["bread 1 300"], "gives 100");
}

#[test]
fn additional_purchases_combine_as_the_barcode_specifies() {
    // The coupon requires two units from the first company, or three from company 4006381.
    let any = "1201101013085014006381";
    check(1, any, &[TWO_COLAS], "gives 100");
    check(1, any, &[PENS], "gives 100");
    check(1, any, &[COLA], "wants 1 units");
    // Both purchases are required.
    let all = "1201101113085014006381";
    check(1, all, &[TWO_COLAS, PENS], "gives 100");
    check(1, all, &[TWO_COLAS], "wants 3 units");
    check(1, all, &[PENS], "wants 2 units");
    // Both purchases are from the first company, and one piece never counts for both.
    let same = "120110111108509";
    check(1, same, &[TWO_COLAS], "wants 1 units");
    check(1, same, &[TWO_COLAS, COLA], "gives 100");
    // The coupon requires one unit from the first company, plus either three units from company 4006381 or a
    // sale total of 20.00.
    let other = "110110121308501400638124200020009";
    check(1, other, &[COLA, PENS], "gives 100");
    check(1, other, &[COLA, "bread 1 1850"], "gives 100");
    check(1, other, &[COLA], "wants 3 units");
    check(1, other, &[PENS, "bread 1 2000"], "wants 1 units");
    // The second or the third purchase is enough by itself.
    let others = "110110131308501400638124200020009";
    check(1, others, &[PENS], "gives 100");
    check(1, others, &["bread 1 2000"], "gives 100");
    check(1, others, &[COLA], "wants 3 units");
}

#[test]
fn each_coupon_needs_purchases_of_its_own() {
    check(2, "120110", &[TWO_COLAS, TWO_COLAS], "gives 200");
    check(2, "120110", &[TWO_COLAS, COLA], "gives 100");
    check(3, "120110", &[COLA], "wants 1 units");
}
