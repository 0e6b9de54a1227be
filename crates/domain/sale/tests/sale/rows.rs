//! Tests of the rows that screens and receipts show, and of the commands that act on a whole row.

use catalog::Locale;
use itertools::Itertools;
use model::{Offer, Row, Rows, Totals};
use money::Money;
use proptest::prelude::*;

use crate::fixture::{Lane, usd};

const OFFERS: &str = "schema = 1
[[promotion]]
id = 'pens'
name = 'Pen week'
percent_off = 15
items = ['pen']
[[promotion]]
id = 'pair'
name = 'Pair'
set.parts = [{ units = 2, items = ['yogurt'] }, { items = ['bread'], percent_off = 50 }]
[[promotion]]
id = 'basket'
name = 'Basket'
total_percent_off = 7
";

fn store() -> Lane {
    Lane::after("in 103 7391").with_promotions(OFFERS)
}

fn open_rows(lane: &Lane) -> Rows {
    lane.cart().rows(Some(&lane.totals()))
}

fn describe(sale: &Rows) -> String {
    let label = |offer: &Offer| offer.label(Locale::default());
    let rows = sale.rows.iter().map(|Row { line, offers, .. }| {
        let words = [line.quantity.to_string(), line.description.clone()];
        words.into_iter().chain(offers.iter().map(label)).join(" ")
    });
    rows.chain(sale.offers.iter().map(label)).join(", ")
}

#[test]
fn equal_items_share_a_row_and_a_basket_offer_is_listed_once() {
    #[rustfmt::skip]
    let cases = [
        ("scan book / scan pen / scan book x 2", "3 book, 1 pen Pen week, Basket"),
        ("scan book / scan book", "2 book Basket"),
        ("scan book / scan book / price 2 1.00", "1 book, 1 book Discount, Basket"),
        ("scan book / off 1 20% Other / scan book", "1 book Discount 20%, 1 book, Basket"),
        ("scan book / scan bread / off 20% Other", "1 book, 1 bread, Basket, Discount 20%"),
        ("scan book / scan book / merge row 2 / off 2 1.00 Other", "2 book Basket Discount"),
        ("scan book / scan bread / scan book / void row 1", "1 bread Basket"),
        ("sell phone no SN-1 / sell phone no SN-2", "1 phone, 1 phone, Basket"),
        ("scan book / scan book / cash / return 3-000001 1 / return 3-000001 2", "2 book Basket"),
    ];
    for (commands, expected) in cases {
        let lane = store().then(commands);
        assert_eq!(describe(&open_rows(&lane)), expected, "{commands}");
    }
}

#[test]
fn a_store_with_default_settings_rounds_tax_once_per_receipt() {
    let mut lane = Lane::after("in 101 7391");
    lane.item_mut("milk").price = usd(106);
    lane.run("scan 4006381333931 / scan 4006381333931 / scan 4006381333931");

    // 8% of 3.18 is 25.44 cents, but each line would round 8.48 cents down.
    assert_eq!(lane.totals().tax_added, usd(25));
}

const COMMANDS: &[&str] = &[
    "scan yogurt",
    "scan yogurt x 2",
    "scan bread",
    "scan pen",
    "scan book",
    "scan 036000291452",
    "scan 4011 x 0.455",
    "scan 2112345006789",
    "scan water",
    "scan crate",
    "scan hamper",
    "line 1 x 4",
    "void 2",
    "void row 1",
    "price 3 0.50",
    "off 2 10% why",
    "off 5% why",
    "off 0.30 why",
    "note 1 gift",
    "cash",
    "return 3-000001 1",
    "return 3-000001 2 x 1",
    "return 3-000001 3",
];

fn assert_adds_up(sale: &Rows, totals: &Totals) {
    let rows = sale.rows.iter().map(|row| row.amount() + row.deposit);
    let offers = sale.offers.iter().map(|offer| -offer.amount);
    let sum = rows
        .chain(offers)
        .fold(totals.tax_added, Money::saturating_add);
    assert_eq!(sum, totals.total, "{}", describe(sale));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn rows_and_offers_add_up_to_the_total_and_survive_a_merge(
        commands in prop::collection::vec(prop::sample::select(COMMANDS), 1..30),
        pick in any::<prop::sample::Index>(),
    ) {
        let mut lane = store();
        for command in commands {
            // Any command may be refused.
            let _ = lane.submit(command);
            if lane.register.cart.is_some() {
                assert_adds_up(&open_rows(&lane), &lane.totals());
            }
            if let Some(receipt) = &lane.register.last_receipt {
                assert_adds_up(&receipt.rows(), &receipt.totals);
            }
        }

        lane.run("scan water");
        let summary = |lane: &Lane| {
            let rows = open_rows(lane).rows.into_iter();
            let rows = rows.map(|row| (row.line.item.clone(), row.extended.minor()));
            (rows.sorted().collect_vec(), lane.totals().deposits)
        };
        let before = summary(&lane);
        let mut sold = open_rows(&lane).rows;
        sold.retain(|row| row.line.detail.returned.is_none());
        let line = *pick.get(&pick.get(&sold).numbers);

        lane.run(&format!("merge row {line}"));
        prop_assert_eq!(summary(&lane), before);
        prop_assert_eq!(open_rows(&lane).row_of(line).map(|row| row.numbers.len()), Some(1));
    }
}
