//! Checks each figure against amounts that are worked out by hand, on every surface.

use model::{AccountClass, Figures};
use testkit::journals::usd;

use crate::shop::{Shop, TempReports};

/// Milk costs 1.99 plus 8%.
const EBT: &str = "tenders.ebt.only.items = ['yogurt', 'milk', 'gift']";

/// Runs commands, and returns the Z report and the back office's reports, after checking that they agree.
#[track_caller]
fn sell(settings: &str, commands: &str) -> (Figures, TempReports) {
    let mut shop = Shop::new();
    shop.lane.reference.settings = catalog::Settings::from_toml(settings).unwrap();
    shop.lane.item_mut("book").price = usd(10_700);
    shop.lane.item_mut("maple").deposit = Some(usd(112));
    shop.run(0, 103, commands);

    let (z, day) = shop.totals();
    let sales = z.sales;
    assert_eq!(day.figures().sales, sales, "{commands}");
    let others = sales.tax + sales.deposits + sales.gift_cards + sales.accounts_paid;
    assert_eq!(sales.net + others, sales.total, "{commands}");

    let balance = |class| day.postings.balance(class);
    let income = [
        AccountClass::Sales,
        AccountClass::Returns,
        AccountClass::Voids,
    ]
    .map(balance);
    let exported = income.iter().sum::<i64>() - balance(AccountClass::Discounts);
    assert_eq!(exported, sales.net, "{commands}");

    let file = shop.reports();
    let total = file.total();
    assert_eq!(
        [
            total.gross,
            total.discounts,
            total.net,
            total.tax,
            total.tips
        ],
        [
            sales.gross,
            sales.discounts,
            sales.net,
            sales.tax,
            sales.tips
        ]
        .map(usd),
        "{commands}"
    );

    let rows = file.query(reports::taxes_by_rate);
    let listed = rows.iter().fold([0; 3], |[taxable, exempt, tax], row| {
        [
            taxable + row.taxable.minor(),
            exempt + row.exempt.minor(),
            tax + row.tax.minor(),
        ]
    });
    let printed =
        [&z.taxable, &z.exempt, &z.taxes].map(|sums| sums.values().map(|sum| sum.amount).sum());
    let expected = [sales.taxable, sales.exempt, sales.tax];
    assert_eq!([listed, printed], [expected; 2], "{commands}");
    (sales, file)
}

/// `expected` is gross sales, discounts, returns and voids, taxable sales, exempt sales and tax.
#[track_caller]
fn check(settings: &str, commands: &str, expected: [i64; 6]) {
    let (sales, _) = sell(settings, commands);
    let back = sales.returns + sales.voids;
    let found = [
        sales.gross,
        sales.discounts,
        back,
        sales.taxable,
        sales.exempt,
        sales.tax,
    ];
    assert_eq!(found, expected, "{commands}");
    assert_eq!(
        sales.net,
        sales.gross - sales.discounts - back,
        "{commands}"
    );
}

#[test]
fn sales_exclude_the_tax_in_prices() {
    // The book costs 107.00, including 7%.
    check("", "scan book / cash", [10_000, 0, 0, 10_000, 0, 700]);
    check(
        "",
        "scan book / off 10% why / cash",
        [10_000, 1000, 0, 9000, 0, 630],
    );
    check(
        "",
        "scan book / off 100% why / scan yogurt / cash",
        [10_100, 10_100, 0, 0, 0, 0],
    );
    let two = "scan book x 2 / off 10% why / cash";
    let returned = format!("{two} / return 3-000001 1 x 1 / cash");
    check("", &returned, [20_000, 2000, 9000, 9000, 0, 630]);
    let voided = format!("{two} / void receipt 3-000001 wrong");
    check("", &voided, [20_000, 2000, 18_000, 0, 0, 0]);
}

#[test]
fn an_exempt_customer_pays_no_tax_and_the_store_is_owed_none() {
    check(
        "",
        "scan 4006381333931 / customer 702 / cash",
        [199, 0, 0, 0, 199, 0],
    );
    let book = "scan book / customer 702 / cash";
    check(
        "exempt_from_included = true",
        book,
        [10_000, 0, 0, 0, 10_000, 0],
    );
}

#[test]
fn gift_cards_and_deposits_are_not_sales() {
    let spent = "sell gift-card at 50 no GC-100200 / cash / scan lamp / with gift-card GC-100200";
    check("", spent, [5000, 0, 0, 0, 5000, 0]);

    // The cola costs 1.50 and a deposit of 0.25, plus 8%.
    let taxed = "deposits_taxed = true";
    check(taxed, "scan 036000291452 / cash", [150, 0, 0, 150, 0, 14]);
    let (_, file) = sell(taxed, "scan 036000291452 / cash");
    assert_eq!(file.query(reports::taxes_by_authority)[0].taxable, usd(175));

    // The maple costs 11.20 and a deposit of 1.12, both including 12%.
    check(taxed, "scan maple / cash", [1000, 0, 0, 1000, 0, 132]);
}

#[test]
fn the_part_that_ebt_pays_is_exempt() {
    check(EBT, "sell gift at 40 / with ebt", [4000, 0, 0, 0, 4000, 0]);
    check(EBT, "scan 4006381333931 / with ebt", [199, 0, 0, 0, 199, 0]);
    let part = "scan 4006381333931 / with ebt 0.99 / cash";
    check(EBT, part, [199, 0, 0, 100, 99, 8]);
}

#[test]
fn only_the_part_that_some_authority_taxes_is_taxable() {
    check("", "scan ring / cash", [20_000, 0, 0, 2500, 17_500, 156]);
    check("", "scan shirt / cash", [6000, 0, 0, 6000, 0, 240]);

    // The hamper holds taxed milk and untaxed bananas.
    let (kit, _) = sell("", "scan hamper / cash");
    assert_eq!((kit.net, kit.tax), (2500, (kit.taxable * 8 + 50) / 100));
    check(
        "",
        "scan hamper / cash / return 3-000001 1 / cash",
        [2500, 0, 2500, 0, 0, 0],
    );
}

#[test]
fn tips_reconcile_the_payments_with_the_bank() {
    let (sales, file) = sell("tips = true", "scan lamp / with card / terminal tips 7.77");
    assert_eq!((sales.net, sales.tips), (5000, 777));

    let card = file.query(reports::tenders).remove(0);
    assert_eq!(
        [card.amount, card.tips, card.received],
        [5000, 777, 5777].map(usd)
    );
    for group in [reports::SalesGroup::Cashier, reports::SalesGroup::Lane] {
        let rows = file.sales(group);
        assert_eq!(rows[0].tips, usd(777));
    }
}

#[test]
fn the_average_sale_excludes_tax() {
    let (sales, file) = sell("", "scan book / cash / scan 4006381333931 / cash");
    let total = file.total();
    assert_eq!((sales.average(), total.average), (5100, usd(5100)));
}
