//! Tests that the search terminates: for any basket and book, the work of one evaluation stays below a fixed
//! maximum. Work is counted in steps rather than time, so this holds on any machine.

use itertools::Itertools;
use promotions::workload::{self, PRICING_TIME, Product, SplitMix};
use promotions::{
    Basket, BasketLine, CompiledBook, EVALUATION_WORK_MAX, Shopper, evaluate, evaluate_greedily,
    evaluate_with_work,
};

use crate::common::{book, compiled};

/// Prices the basket and returns the work that it took.
fn check(label: &str, book: &CompiledBook, basket: &Basket) -> u64 {
    let (pricing, work) = evaluate_with_work(book, basket, &Shopper::default(), PRICING_TIME);
    assert!(work <= EVALUATION_WORK_MAX, "{label}: {work}");
    assert!(!pricing.total().is_negative(), "{label}");
    work
}

/// Builds a basket with `items` differently priced products and `pieces` units of each.
fn basket(items: usize, pieces: i64) -> Basket {
    let mut rng = SplitMix(items as u64);
    let lines = (0..items).map(|item| {
        line(
            item,
            format!("c{}", item % 3),
            100 + rng.next_below(900) as i64,
            pieces,
        )
    });
    workload::basket_of(lines)
}

fn line(item: usize, category: String, price_minor: i64, pieces: i64) -> BasketLine {
    let product = Product {
        id: format!("i{item}"),
        category,
        brand: String::new(),
        price_minor,
    };
    workload::line_of(&product, pieces)
}

fn book_of(promotions: &[String]) -> CompiledBook {
    let named = (0..)
        .zip(promotions)
        .map(|(number, keys)| format!("p{number}: {keys}"));
    book(&Vec::from_iter(named))
}

#[test]
fn adversarial_baskets_stay_within_the_budget() {
    let titles = "different = [{ titles = 2, percent_off = 6 }, { titles = 4, percent_off = 21 }]";
    let thirds = "cheapest = { of = 3 }";
    let sixes = "n_for = { units = 6, price = \"15.00\" }";
    let most_expensive = "most_expensive = { of = 4, percent_off = 60 }";
    let all = |keys: &str| format!("{keys}\neverything = true");
    let everything = [titles, thirds, sixes, most_expensive].map(all).to_vec();
    let exclusive = |number: usize| {
        let keys = everything[number % everything.len()].as_str();
        format!("{keys}\nexclusive = \"if-better\"")
    };
    let alone = (0..24).map(exclusive).collect_vec();
    let in_category = |number: usize| {
        let category = number % 3;
        format!(
            "set = {{ percent_off = {}, parts = [{{ units = 2, departments = [\"c{category}\"] }}, {{ items = [\"i{}\"] }}] }}",
            10 + number,
            number % 20,
        )
    };
    let sets = (0..60).map(in_category).collect();
    let mut most = 0;
    for (items, pieces) in [(5, 100_000), (20, 3), (40, 60), (300, 7), (1_000, 1)] {
        let basket = basket(items, pieces);
        for (label, promotions) in [
            ("everything", &everything),
            ("exclusive", &alone),
            ("sets", &sets),
        ] {
            let label = format!("{label} on {items} lines of {pieces}");
            most = most.max(check(&label, &book_of(promotions), &basket));
        }
    }
    assert!(
        most > EVALUATION_WORK_MAX / 4,
        "no basket was hard enough: {most}"
    );
}

/// Regression test for two fuzzer findings:
///
/// - The upper bound included tiers that needed more different items than the basket had. This misled the
///   search into returning no discount.
/// - When every unit already had the best rate, the search spent its whole budget looking for better
///   rounding.
#[test]
fn distinct_item_sets_need_little_work() {
    let check = |tiers: &str, (items, pieces): (usize, i64), percent: i64| {
        let book = book_of(&[format!("different = [{tiers}]\neverything = true")]);
        let basket = basket(items, pieces);
        let (pricing, work) = evaluate_with_work(&book, &basket, &Shopper::default(), PRICING_TIME);
        let worth: i64 = basket.lines.iter().map(|line| line.extended.minor()).sum();
        // Each set can lose half a minor unit to rounding.
        let least = worth * percent / 100 - pieces;
        assert!(pricing.total().minor() >= least, "{tiers} on {items}");
        assert!(work < EVALUATION_WORK_MAX / 8, "{tiers} on {items}: {work}");
    };
    let impossible = "{ titles = 4, percent_off = 2 }, { titles = 7, percent_off = 21 }";
    check(impossible, (6, 4), 2);
    check(impossible, (6, 14), 2);
    let usual = "{ titles = 2, percent_off = 5 }, { titles = 4, percent_off = 20 }";
    check(usual, (12, 2), 20);
    check(usual, (30, 1), 20);
}

#[test]
fn dense_baskets_are_proven_optimal() {
    let (products, baskets) = workload::synthetic_store();
    let (by_id, by_category) = workload::index_products(&products);
    let anonymous = Shopper::default();
    for size in [20, 50] {
        let mut proven = 0;
        for (basket, seed) in workload::baskets_of_size(&baskets, size, 10)
            .iter()
            .zip(0..)
        {
            let promotions = workload::dense_book(&by_id, &by_category, basket, (1_000, seed));
            let book = compiled(&promotions);
            let pricing = evaluate(&book, basket, &anonymous, PRICING_TIME);
            proven += usize::from(pricing.proven);
            let greedy = evaluate_greedily(&book, basket, &anonymous, PRICING_TIME);
            assert!(
                pricing.total() >= greedy.total(),
                "{size} lines, basket {seed}"
            );
        }
        assert_eq!(proven, 10, "{size} lines");
    }
}

/// Seven pairs save $1.00 each. The volume discount on the remaining item needs one pair's units.
#[test]
fn a_large_basket_gives_up_a_set_only_if_the_volume_discount_saves_more() {
    let book = book_of(&[
        "cheapest = { of = 2 }\ndepartments = [\"pairs\"]".to_owned(),
        "steps = [{ units = 3, percent_off = 30 }]\neverything = true".to_owned(),
    ]);
    for (price, expected) in [(1_000, 960), (140, 702), (130, 700)] {
        let items = std::iter::repeat_n(("pairs", 100), 14).chain([("other", price)]);
        let lines = items
            .enumerate()
            .map(|(item, (category, price))| line(item, category.to_owned(), price, 1));
        let pricing = evaluate(
            &book,
            &workload::basket_of(lines),
            &Shopper::default(),
            PRICING_TIME,
        );
        assert_eq!((pricing.total().minor(), pricing.proven), (expected, true));
    }
}

#[test]
fn overlapping_promotions_stay_within_the_budget() {
    let (text, baskets) = workload::pathological(3);
    let overlapping = compiled(&text);
    for basket in &baskets {
        check("any 6 of 20 products", &overlapping, basket);
    }
    let (products, _) = workload::synthetic_store();
    let few: Vec<&Product> = products.iter().take(40).collect();
    let crowd = compiled(&workload::random_book(&few, &[], 1_000, 1));
    let lines = few.iter().map(|product| workload::line_of(product, 4));
    check(
        "1,000 promotions on 40 items",
        &crowd,
        &workload::basket_of(lines),
    );
}
