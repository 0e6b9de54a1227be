//! Tests the warnings from `check` and the hints shown to customers.

use catalog::Attributes;
use money::Currency;
use promotions::{CheckItem, PromotionFile, PromotionId, Shopper, check, hints};

use crate::common::{NOON, basket, book, messages, price_at_noon, usd};

/// Returns an item without a cost or a floor.
pub fn item(id: &str, department: &str, price: i64) -> CheckItem {
    CheckItem {
        item: id.into(),
        department: department.into(),
        brand: None,
        price: usd(price),
        cost: None,
        floor: None,
        attributes: Attributes::parse(if id == "1" { "organic=yes" } else { "" }).unwrap(),
        fee: department == "fees",
    }
}

fn item_with_cost(id: &str, price: i64, cost: i64, floor: Option<i64>) -> CheckItem {
    CheckItem {
        cost: Some(usd(cost)),
        floor: floor.map(usd),
        ..item(id, "food", price)
    }
}

fn check_findings(promotions: &str, items: &[CheckItem], expected: &[&str]) {
    let file = PromotionFile::parse(&format!("schema = 1\n{promotions}"))
        .unwrap_or_else(|problems| panic!("{problems:#?}"));
    let findings = check(&file, Currency::USD, items);
    let expected = Vec::from_iter(
        expected
            .iter()
            .map(|message| format!("line 2: a: {message}")),
    );
    assert_eq!(messages(&findings), expected, "{promotions}");
}

/// Returns a function that checks the findings for one promotion.
fn checker(items: &[CheckItem]) -> impl Fn(&str, &[&str]) {
    move |keys, expected| check_findings(&promotion("a", keys), items, expected)
}

fn promotion(id: &str, keys: &str) -> String {
    format!("[[promotion]]\nid = \"{id}\"\nname = \"{id}\"\n{keys}\n")
}

#[test]
fn reports_promotions_that_can_never_apply() {
    let items = [
        item("1", "dairy", 99),
        item("2", "dairy", 149),
        item("3", "fees", 490),
    ];
    let check = checker(&items);
    check("percent_off = 10\ndepartments = [\"dairy\"]", &[]);
    check(
        "percent_off = 10\nitems = [\"1\", \"9\"]",
        &["the item '9' is not in the catalog"],
    );
    check(
        "percent_off = 10\ndepartments = [\"dariy\"]",
        &[
            "the department 'dariy' is not in the catalog",
            "it matches no item in the catalog",
        ],
    );
    for price in ["price = '0.09'", "n_for = { units = 2, price = '0.15' }"] {
        check(
            &format!("{price}\nitems = ['1']"),
            &["it takes 90% or more off, without an overall limit"],
        );
    }
    let nothing = ["it matches no item in the catalog"];
    for (kind, is_there) in [("yes", true), ("no", false)] {
        let keys = format!("percent_off = 10\nattributes = {{ organic = [\"{kind}\"] }}");
        let unknown = [
            "the attribute 'organic=no' is not in the catalog",
            nothing[0],
        ];
        check(&keys, if is_there { &[] } else { &unknown });
    }
    check("percent_off = 50\ndepartments = [\"fees\"]", &nothing);
    check(
        "percent_off = 50\ndepartments = [\"fees\"]\nfees = true",
        &[],
    );
    check(
        "n_for = { units = 2, price = \"2.98\" }\ndepartments = [\"dairy\"]",
        &["the set price is never lower than the regular price of its units"],
    );
    check(
        "n_for = { units = 2, price = \"2.97\" }\ndepartments = [\"dairy\"]",
        &[],
    );
    check(
        "set = { price = \"2.48\", parts = [{ items = [\"1\"] }, { items = [\"2\"] }] }",
        &["the set price is never lower than the regular price of its units"],
    );
    check(
        "price = \"1.49\"\ndepartments = [\"dairy\"]",
        &["all of its items already cost that price or less"],
    );
}

#[test]
fn reports_promotions_that_give_items_away() {
    let items = [item("1", "dairy", 99)];
    let check = checker(&items);
    let away = "it takes 90% or more off, without an overall limit";
    check("percent_off = 90\nitems = [\"1\"]", &[away]);
    check(
        "percent_off = 90\nitems = [\"1\"]\nlimit = { basket = 1 }",
        &[],
    );
    check("percent_off = 90\nitems = [\"1\"]\ncoupon = \"C\"", &[]);
    check(
        "cheapest = { of = 10, units = 9 }\nitems = [\"1\"]",
        &[away],
    );
    check("cheapest = { of = 2 }\nitems = [\"1\"]", &[]);
    check("total_percent_off = 95", &[away]);
    for keys in [
        "percent_off = 100\neverything = true\nlimit = { basket = 5 }",
        "percent_off = 100\neverything = true\nlimit = { basket = 1 }",
        "percent_off = 100\ndepartments = ['dairy']\nlimit = { basket = 1 }",
        "percent_off = 100\nitems = ['1']\nlimit = { basket = 5 }",
        "price = '0.01'\nitems = ['1']\nlimit = { basket = 5 }",
        "total_percent_off = 95\nlimit = { basket = 1 }",
        "set = { percent_off = 100, parts = [{ items = ['1'] }, { departments = ['dairy'] }] }",
    ] {
        check(keys, &[away]);
    }
    check(
        "percent_off = 100\ndepartments = ['dairy']\nlimit = { basket = 2 }\nneeds = [{ spend = '50' }]",
        &[],
    );

    let free = ["it needs no minimum purchase, so a small sale is free"];
    for (keys, is_free) in [
        ("", true),
        ("limit = { basket = 1 }", true),
        ("limit = { customer = 1 }", false),
        ("coupon = 'C'", false),
        ("needs = [{ spend = '200' }]", false),
        ("per_spend = '200'", false),
    ] {
        let keys = format!("total_amount_off = '50'\n{keys}");
        check(&keys, if is_free { &free } else { &[] });
    }

    check(
        "amount_off = \"0.99\"\nitems = [\"1\"]",
        &["it makes the cheapest of its items free"],
    );
    check("amount_off = \"0.98\"\nitems = [\"1\"]", &[]);
}

#[test]
fn reports_items_sold_below_cost() {
    let items = [
        item_with_cost("1", 100, 80, None),
        item_with_cost("2", 200, 170, None),
        item("3", "food", 90),
        item_with_cost("4", 500, 300, Some(350)),
        item_with_cost("5", 500, 360, Some(350)),
    ];
    let check = checker(&items);
    check(
        "percent_off = 40\nitems = [\"4\"]",
        &["it would take '4' to 3.00, below its floor of 3.50, so the discount is reduced"],
    );
    check(
        "percent_off = 90\nitems = [\"5\"]\ncap = \"9.00\"",
        &[
            "'5' would sell for 3.50, below its cost of 3.60",
            "it would take '5' to 0.50, below its floor of 3.50, so the discount is reduced",
        ],
    );
    check("percent_off = 30\nitems = [\"4\"]", &[]);
    let dairy = "items = [\"1\", \"2\"]";
    check(&format!("percent_off = 15\n{dairy}"), &[]);
    check(
        &format!("percent_off = 20\n{dairy}"),
        &["'2' would sell for 1.60, below its cost of 1.70"],
    );
    check("percent_off = 50\nitems = [\"3\"]", &[]);
    check(
        "amount_off = \"0.25\"\nitems = [\"1\"]",
        &["'1' would sell for 0.75, below its cost of 0.80"],
    );
    check(
        "n_for = { units = 2, price = \"1.50\" }\nitems = [\"1\"]",
        &["'1' would sell for 0.75, below its cost of 0.80"],
    );
    check("cheapest = { of = 6 }\nitems = [\"1\"]", &[]);
    check(
        "cheapest = { of = 4 }\nitems = [\"1\"]",
        &["'1' would sell for 0.75, below its cost of 0.80"],
    );
    check(
        "different = [{ titles = 2, percent_off = 30 }]\nitems = [\"1\", \"2\"]",
        &["'2' would sell for 1.40, below its cost of 1.70"],
    );
    check(
        "prices = { \"1\" = [{ units = 1, price = \"0.90\" }, { units = 9, price = \"0.79\" }] }",
        &["'1' would sell for 0.79, below its cost of 0.80"],
    );
}

#[test]
fn reports_sets_and_totals_sold_below_cost() {
    let items = [
        item_with_cost("roll", 300, 200, None),
        item_with_cost("wrap", 350, 280, None),
        item_with_cost("cola", 150, 50, None),
    ];
    let check = checker(&items);
    let set = |reward: &str| {
        format!(
            "set = {{ {reward}, parts = [{{ items = [\"roll\", \"wrap\"] }}, {{ units = 2, items = [\"cola\"] }}] }}"
        )
    };
    check(&set("price = \"3.80\""), &[]);
    check(
        &set("price = \"3.79\""),
        &["a set of 'wrap', 2 'cola' would sell for 3.79, below its cost of 3.80"],
    );
    check(&set("amount_off = \"2.70\""), &[]);
    check(
        &set("amount_off = \"2.71\""),
        &["a set of 'wrap', 2 'cola' would sell for 3.79, below its cost of 3.80"],
    );
    check(
        "set = { parts = [{ items = [\"wrap\"] }, { items = [\"roll\"], percent_off = 60 }] }",
        &["a set of 'wrap', 'roll' would sell for 4.70, below its cost of 4.80"],
    );
    let titles = |price: &str| {
        format!("different = [{{ titles = 2, price = \"{price}\" }}]\nitems = [\"roll\", \"wrap\"]")
    };
    check(&titles("5.00"), &[]);
    check(
        &titles("4.70"),
        &["a set of 'wrap', 'roll' would sell for 4.70, below its cost of 4.80"],
    );
    let wrap =
        "'wrap' would sell for 2.63 after its share of the total discount, below its cost of 2.80";
    check("total_percent_off = 20", &[]);
    check("total_percent_off = 25", &[wrap]);
    check(
        "total_amount_off = \"5.00\"\nneeds = [{ spend = \"25.00\" }]",
        &[],
    );
    check(
        "total_amount_off = \"5.00\"\nneeds = [{ spend = \"20.00\" }]",
        &[wrap],
    );
    check("total_amount_off = \"1.00\"\nper_spend = \"4.00\"", &[wrap]);
    check(
        "total_steps = [{ spend = \"10.00\", amount_off = \"1.00\" }, { spend = \"40.00\", amount_off = \"10.00\" }]",
        &[wrap],
    );
}

fn check_shadowed(narrow: &str, wide: &str, items: &[CheckItem], is_found: bool) {
    let text = promotion("a", narrow) + &promotion("b", wide);
    let shadowed = ["b is always at least as good for the same items"];
    check_findings(&text, items, if is_found { &shadowed } else { &[] });
}

#[test]
fn reports_shadowed_promotions_using_catalog_prices() {
    let items = [
        item("1", "dairy", 100),
        item("2", "dairy", 200),
        item("3", "bread", 300),
    ];
    let dairy = "percent_off = 30\ndepartments = [\"dairy\"]";
    let check = |narrow: &str, is_found| check_shadowed(narrow, dairy, &items, is_found);
    check("amount_off = \"0.25\"\nitems = [\"1\", \"2\"]", true);
    check("amount_off = \"0.35\"\nitems = [\"1\", \"2\"]", false);
    check("amount_off = \"0.25\"\nitems = [\"1\", \"3\"]", false);
    check("price = \"0.75\"\nitems = [\"1\"]", true);
    // "Three for the price of two" is a third off. "Two for 2.80" is 30% off for the most expensive item.
    let both = "items = [\"1\", \"2\"]";
    check(&format!("cheapest = {{ of = 4 }}\n{both}"), true);
    check(&format!("cheapest = {{ of = 3 }}\n{both}"), false);
    check(
        &format!("n_for = {{ units = 2, price = \"2.80\" }}\n{both}"),
        true,
    );
    check(
        &format!("n_for = {{ units = 2, price = \"2.79\" }}\n{both}"),
        false,
    );
    check(
        &format!("different = [{{ titles = 2, percent_off = 30 }}]\n{both}"),
        true,
    );
    let set = |off: &str| {
        format!(
            "set = {{ amount_off = \"{off}\", parts = [{{ items = [\"1\"] }}, {{ items = [\"2\"] }}] }}"
        )
    };
    check(&set("0.90"), true);
    check(&set("0.91"), false);
    // A promotion is shadowed only if the better promotion is active whenever it is, and the two cannot
    // stack.
    let ten = "percent_off = 10\nitems = [\"1\"]";
    check(
        &format!("{ten}\ntiers = [\"gold\"]\nweekdays = [\"fri\"]"),
        true,
    );
    check_shadowed(
        ten,
        &format!("{dairy}\nweekdays = [\"fri\"]"),
        &items,
        false,
    );
    check(&format!("{ten}\ncoupon = \"C\""), false);
    check("total_percent_off = 10\nitems = [\"1\"]", false);
}

#[test]
fn reports_shadowed_promotions_without_a_catalog() {
    let narrow = "percent_off = 10\nitems = [\"1\"]";
    let check = |wide, is_found| check_shadowed(narrow, wide, &[], is_found);
    check("percent_off = 15\nitems = [\"1\", \"2\"]", true);
    check("percent_off = 15\neverything = true", true);
    check("percent_off = 5\neverything = true", false);
    check(
        "percent_off = 15\neverything = true\ntiers = [\"gold\"]",
        false,
    );
    check(
        "percent_off = 15\neverything = true\nweekdays = [\"fri\"]",
        false,
    );
    check("percent_off = 15\nitems = [\"2\"]", false);
    check(
        "percent_off = 15\neverything = true\nneeds = [{ units = 2 }]",
        false,
    );
}

#[test]
fn hints_list_the_closest_promotions_first() {
    let book = book(&[
        "soup: n_for = { units = 3, price = \"2.00\" }; items = [\"soup\"]",
        "more: steps = [{ units = 5, percent_off = 20 }]; items = [\"soup\"]",
        "spend: total_amount_off = \"1.00\"; needs = [{ spend = \"5.00\" }]",
        "coupon: percent_off = 50; items = [\"soup\"]; coupon = \"C\"",
        "titles: different = [{ titles = 2, percent_off = 5 }]; items = [\"soup\", \"bread\"]",
        "organic: percent_off = 5; attributes = { organic = [\"yes\"] }",
    ]);
    let check = |lines: &str, expected: &[&str]| {
        let basket = basket(lines);
        let pricing = price_at_noon(&book, &basket);
        let given = |id: &PromotionId| pricing.applied.iter().any(|a| a.promotion == *id);
        let hints = hints(&book, &basket, &Shopper::default(), NOON, &given);
        assert_eq!(messages(&hints), expected, "{lines:?}");
    };
    check("", &[]);
    check(
        "soup 2 100",
        &[
            "Add 1 more: The soup",
            "Add 1 different: The titles",
            "Add 3 more: The more",
        ],
    );
    check(
        "soup 3 100",
        &[
            "Add 1 different: The titles",
            "Add 2 more: The more",
            "Spend 2.00 more: The spend",
        ],
    );
    check("tea 1 100", &[]);
    check("tea 1 260", &["Spend 2.40 more: The spend"]);
    check("tea 1 500", &[]);
}

#[test]
fn hints_include_promotions_that_reward_other_items() {
    let book = book(&[
        r#"bowls: percent_off = 50; items = ["bowl"]; needs = [{ units = 3, items = ["soup"] }]"#,
        r#"mug: percent_off = 100; items = ["mug"]; needs = [{ spend = "5.00" }]"#,
        r#"delivery: percent_off = 100; items = ["delivery"]; fees = true; needs = [{ spend = "5.00" }]"#,
        r#"club: points_per = { points = 5, units = 1 }; items = ["milk"]; needs = [{ units = 1, items = ["coffee"] }]"#,
    ]);
    let check = |lines: &str, expected: &[&str]| {
        let basket = basket(lines);
        let hints = hints(&book, &basket, &Shopper::default(), NOON, &|_| false);
        assert_eq!(messages(&hints), expected, "{lines:?}");
    };
    check("", &[]);
    check("soup 2 100", &["Add 1 more: The bowls"]);
    check(
        "soup 2 130",
        &["Add 1 more: The bowls", "Spend 2.40 more: The mug"],
    );
    // Once the requirement is met, the hint suggests adding the rewarded item itself.
    check(
        "soup 3 100",
        &["Add 1 more: The bowls", "Spend 2.00 more: The mug"],
    );
    check("tea 1 500", &["Add 1 more: The mug"]);
    check("milk 1 100", &["Add 1 more: The club"]);
    // The free-delivery hint appears only if the basket already has a delivery.
    let delivered = "tea 1 400, delivery 1 90 fee";
    check(
        delivered,
        &["Spend 1.00 more: The delivery", "Spend 1.00 more: The mug"],
    );
}

#[test]
fn awarded_points_count_as_at_least_one_redemption() {
    let gives = "gives = [{ points = 500 }, { points_per = { points = 1, spend = \"10.00\" } }]";
    let book = book(&[&format!("club: {gives}")]);
    let check = |line: &str, points, times| {
        let pricing = price_at_noon(&book, &basket(line));
        let given = &pricing.points[0];
        assert_eq!((given.points, given.times), (points, times), "{line}");
    };
    check("tea 1 500", 500, 1);
    check("tea 1 2500", 502, 2);
}
