//! Tests the parsing of promotion files and its error messages.

use std::assert_matches;

use promotions::{BenefitKind, CompiledBook, PromotionFile, RewardSpec};

use crate::common::{compiled, messages};

const FULL: &str = r#"
schema = 1

[[promotion]]
id = "three-yogurts"
name = "3 yogurts for 2.50"
n_for = { units = 3, price = "2.50" }
items = ["10234", "10235"]
departments = ["dairy"]
brands = ["Hill Farm"]
exclude_items = ["10299"]
from = 2026-05-01
until = "2026-05-31"
weekdays = ["fri", "Saturday"]
times = ["16:00-18:00", "22:00-02:00"]
tiers = ["silver", "gold"]

[[promotion]]
id = "wine"
name = "Wine 12.5% off"
percent_off = 12.5
departments = ["wine"]

[[promotion]]
id = "soap"
name = "Soap 0.40 off"
amount_off = "0.40"
items = ["77"]
"#;

#[test]
fn parses_a_full_file() {
    let file = PromotionFile::parse(FULL).unwrap();
    let [yogurts, wine, soap] = file.promotions.as_slice() else {
        panic!("{file:?}");
    };
    assert_eq!(yogurts.name, "3 yogurts for 2.50");
    let BenefitKind::NFor {
        selector, units, ..
    } = &yogurts.benefits[0].kind
    else {
        panic!("{yogurts:?}");
    };
    assert_eq!(*units, 3);
    assert_eq!(selector.items.len(), 2);
    assert_eq!(selector.except.as_ref().unwrap().items.len(), 1);
    assert_eq!(yogurts.when.weekdays.len(), 2);
    assert_eq!(yogurts.when.times.len(), 2);
    assert!(yogurts.when.from < yogurts.when.until);
    assert_eq!(yogurts.audience.tiers.len(), 2);
    let reward = |promotion: &promotions::Promotion| match &promotion.benefits[0].kind {
        BenefitKind::Unit { steps, .. } => steps[0].1.clone(),
        other => panic!("{other:?}"),
    };
    assert_matches!(reward(wine), RewardSpec::Percent(rate) if rate.to_string() == "12.5%");
    assert_matches!(reward(soap), RewardSpec::Amount(off) if off.text == "0.40" && off.line == 27);
    assert_eq!(compiled(FULL).len(), 3);
    assert!(
        PromotionFile::parse("schema = 1")
            .unwrap()
            .promotions
            .is_empty()
    );
}

#[test]
fn errors_have_a_line_number_and_a_hint() {
    // Checks the errors reported for a single promotion. `lines` is its body, which starts at line 4 of the
    // file.
    let check_body = |lines: &str, expected: &[&str]| {
        let text = format!("schema = 1\n\n[[promotion]]\n{lines}");
        let problems = PromotionFile::parse(&text).unwrap_err();
        assert_eq!(messages(&problems), expected, "{text}");
    };
    let rest = "id = \"a\"\nname = \"A\"\nitems = [\"1\"]\n";
    let check = |line: &str, expected: &[&str]| check_body(&format!("{line}\n{rest}"), expected);
    check(
        "percent_of = 10",
        &["line 4: unknown key 'percent_of': did you mean percent_off?"],
    );
    let keys = "id, name, gives, percent_off, amount_off, price, steps, n_for, cheapest, most_expensive, set, different, total_percent_off, total_amount_off, total_steps, prices, points, points_per, points_times, next_coupon, items, products, departments, brands, exclude_items, match, everything, fees, full_price, price_from, price_to, attributes, except, same_item, equal_or_lesser, cheapest_only, from, until, weekdays, times, month_days, weeks, windows, every_days, zone, tiers, needs, who, where, coupon, group, tender, phase, priority, exclusive, of, limit, cap, remainder, spread_over, stamp_card, allowance, add_gift, funded_by, printed_only";
    check(
        "percent_off = 10\ncolour = \"red\"",
        &[&format!(
            "line 5: unknown key 'colour': remove it; the valid keys are {keys}"
        )],
    );
    for value in ["0", "100.5", "\"ten\""] {
        check(
            &format!("percent_off = {value}"),
            &[
                "line 4: this is not a percentage: write a percentage over 0 and up to 100, such as 12.5",
            ],
        );
    }
    check(
        "percent_off = true",
        &["line 4: this is not a number: write a percentage over 0 and up to 100, such as 12.5"],
    );
    check(
        "percent_off = 10\namount_off = 1",
        &[
            "line 3: more than one benefit is specified: keep one, or put each in its own [[promotion.gives]] entry",
        ],
    );
    check(
        "n_for = { units = 0, price = 5, per = 1 }",
        &[
            "line 4: this is not a number of units: write a whole number from 1 to 1000",
            "line 4: unknown key 'per': remove it; the valid keys are units, price",
        ],
    );
    check(
        "n_for = { price = 5 }",
        &["line 4: units or price is missing: write n_for = { units = 3, price = \"5.00\" }"],
    );
    check(
        "percent_off = 5\nweekdays = [\"fry\"]\ntimes = [\"4pm\"]\ntiers = \"gold\"",
        &[
            "line 5: invalid entry in weekdays: write mon, tue, wed, thu, fri, sat or sun",
            "line 6: invalid entry in times: write \"16:00-18:00\"",
            "line 7: this is not a list: in a list such as tiers = [\"…\"], write basic, silver or gold",
        ],
    );
    check(
        "percent_off = 5\nbrands = [\"Acme\", \" \"]",
        &["line 5: a name in brands is empty: write the name, or remove it from the list"],
    );
    check(
        "percent_off = 5\nfrom = 2026-05-02\nuntil = 2026-05-01",
        &["line 3: it ends before it begins: until must not be earlier than from"],
    );
    check(
        "percent_off = 5\nfrom = 2026-05-02T10:00:00\nuntil = \"May\"",
        &[
            "line 5: this is not a date: write a date such as 2026-05-31, without a time",
            "line 6: this is not a date: write a date such as 2026-05-31, without a time",
        ],
    );
    check_body(
        "percent_off = 5\nname = \"\"",
        &[
            "line 3: id is missing: write id = \"…\"",
            "line 3: no items are selected: name items, departments, brands or attributes, or write everything = true",
            "line 5: this is not a name: write 1 to 80 characters in quotes",
        ],
    );
    check(
        &format!("percent_off = 5\n{rest}\n[[promotion]]\npercent_off = 5"),
        &["line 11: the id 'a' is already used on line 5: give each promotion a unique id"],
    );
}

#[test]
fn rejects_files_that_are_not_promotion_files() {
    let check = |text: &str, part: &str| {
        let problems = messages(&PromotionFile::parse(text).unwrap_err());
        assert!(
            problems.iter().any(|p| p.contains(part)),
            "{text}: {problems:?}"
        );
    };
    check(
        "",
        "line 1: the schema version is missing: begin with schema = 1",
    );
    check("schema = 2", "line 1: unknown schema version");
    check(
        "schema = 1\npromotion = 3",
        "line 2: this is not a list: start each promotion with",
    );
    check(
        "schema = 1\npromotion = [3]",
        "line 2: this is not a promotion",
    );
    check(
        "schema = 1\n[[promotions]]\nid = 1",
        "did you mean promotion?",
    );
    check("schema = 1\nx = [", "line 2: ");
    check("item_id,price\n1,2\n", "this is not valid TOML");
    check(
        " {\"schema\": 1}",
        "line 1: JSON promotion files are not supported: convert the file to TOML",
    );
}

#[test]
fn amounts_must_be_valid_in_the_currency() {
    let hint = "write an amount such as \"2.50\", with at most";
    for (amount, currency, places) in [("0.405", "USD", 2), ("-1", "USD", 2), ("1.5", "JPY", 0)] {
        let text = FULL.replace("\"0.40\"", amount);
        let file = PromotionFile::parse(&text).unwrap();
        let problems = CompiledBook::compile(&file, currency.parse().unwrap()).unwrap_err();
        let expected = format!(
            "line 27: '{amount}' is not a positive amount in {currency}: {hint} {places} decimal places"
        );
        assert_eq!(messages(&problems).last(), Some(&expected));
    }
}

#[test]
fn invalid_key_combinations_suggest_an_alternative() {
    let check = |keys: &str, expected: &str| {
        let text = format!("schema = 1\n[[promotion]]\nid = \"a\"\nname = \"A\"\n{keys}");
        let problems = PromotionFile::parse(&text).unwrap_err();
        assert_eq!(messages(&problems), [expected], "{text}");
    };
    let everything = "everything = true";
    check(
        &format!("cheapest = {{ of = 2, price = 1, percent_off = 50 }}\n{everything}"),
        "line 5: more than one benefit is specified: write one of percent_off, amount_off and price",
    );
    let points =
        "write points_per = { points = 1, spend = \"1.00\" }, or units = 1 in place of spend";
    check(
        "points_per = { points = 1 }",
        &format!("line 5: spend or units is missing: {points}"),
    );
    check(
        "points_per = { points = 1, spend = 1, units = 1 }",
        &format!("line 5: spend and units cannot be combined: {points}"),
    );
    check(
        "total_percent_off = 5\nneeds = [{ units = 1, or = [{ items = [\"1\"] }] }]",
        "line 6: the required quantity or spend is missing: write or = [{ units = 1, items = [\"…\"] }]",
    );
    check(
        "total_percent_off = 5\nexcept = { full_price = true }",
        "line 6: full_price cannot be used inside except: write full_price = true outside of except",
    );
}
