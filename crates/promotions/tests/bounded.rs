//! The search ends: what it counts stays below a named maximum, over all phases of one evaluation,
//! whatever the basket and the book. A count and never a clock, so this holds on any machine.

use money::Currency;
use promotions::workload::{self, AT, Product, SplitMix};
use promotions::{
    Basket, CompiledBook, EVALUATION_WORK_MAX, PromotionFile, Shopper, evaluate, evaluate_counted,
    evaluate_greedily,
};

fn book(text: &str) -> CompiledBook {
    let file = PromotionFile::parse(text).unwrap_or_else(|problems| panic!("{problems:#?}"));
    CompiledBook::compile(&file, Currency::USD).unwrap_or_else(|problems| panic!("{problems:#?}"))
}

/// Prices the basket and answers the work it was.
fn check(what: &str, book: &CompiledBook, basket: &Basket) -> u64 {
    let (pricing, work) = evaluate_counted(book, basket, &Shopper::default(), AT);
    assert!(work <= EVALUATION_WORK_MAX, "{what}: {work}");
    assert!(!pricing.total().is_negative(), "{what}");
    work
}

/// A line of each of `items` products, `pieces` of each, at prices that differ.
fn basket(items: usize, pieces: i64) -> Basket {
    let mut dice = SplitMix(items as u64);
    let lines = (0..items).map(|item| {
        let product = Product {
            id: format!("i{item}"),
            category: format!("c{}", item % 3),
            brand: String::new(),
            price_minor: 100 + dice.roll(900) as i64,
        };
        workload::line_of(&product, pieces)
    });
    workload::basket_of(lines.collect::<Vec<_>>())
}

fn every(promotions: &[String]) -> CompiledBook {
    let named = promotions
        .iter()
        .enumerate()
        .map(|(number, keys)| format!("[[promotion]]\nid = \"p{number}\"\nname = \"p\"\n{keys}\n"));
    book(&("schema = 1\n".to_owned() + &named.collect::<String>()))
}

#[test]
fn nasty_baskets_end() {
    let titles = "different = [{ titles = 2, percent_off = 6 }, { titles = 4, percent_off = 21 }]";
    let thirds = "cheapest = { of = 3 }";
    let sixes = "n_for = { units = 6, price = \"15.00\" }";
    let dearest = "dearest = { of = 4, percent_off = 60 }";
    let all = |keys: &str| format!("{keys}\neverything = true");
    let everything: Vec<String> = [titles, thirds, sixes, dearest].map(all).to_vec();
    let exclusive = |number: usize| {
        let keys = everything[number % everything.len()].as_str();
        format!("{keys}\nexclusive = \"if-better\"")
    };
    let alone: Vec<String> = (0..24).map(exclusive).collect();
    let in_category = |number: usize| {
        let category = number % 3;
        format!(
            "set = {{ percent_off = {}, parts = [{{ units = 2, departments = [\"c{category}\"] }}, {{ items = [\"i{}\"] }}] }}",
            10 + number,
            number % 20,
        )
    };
    let sets: Vec<String> = (0..60).map(in_category).collect();
    let mut most = 0;
    for (items, pieces) in [(5, 100_000), (20, 3), (40, 60), (300, 7), (1_000, 1)] {
        let basket = basket(items, pieces);
        for (what, promotions) in [
            ("everything", &everything),
            ("exclusive", &alone),
            ("sets", &sets),
        ] {
            let what = format!("{what} on {items} lines of {pieces}");
            most = most.max(check(&what, &every(promotions), &basket));
        }
    }
    assert!(
        most > EVALUATION_WORK_MAX / 4,
        "none of it was nasty: {most}"
    );
}

/// Found by fuzzing: the hope for sets that the basket has too few titles for drew the search on, until it gave
/// nothing at all. And where every unit had the most there is, it went on to the end for another rounding.
#[test]
fn sets_of_different_titles_are_found_without_a_long_search() {
    let check = |tiers: &str, (items, pieces): (usize, i64), percent: i64| {
        let book = every(&[format!("different = [{tiers}]\neverything = true")]);
        let basket = basket(items, pieces);
        let (pricing, work) = evaluate_counted(&book, &basket, &Shopper::default(), AT);
        let worth: i64 = basket.lines.iter().map(|line| line.extended.minor()).sum();
        // A set is rounded by half a minor unit.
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
fn dense_baskets_are_proven_as_far_as_the_budget_goes() {
    let (products, baskets) = workload::made_up();
    let (by_id, by_category) = workload::indexed(&products);
    let nobody = Shopper::default();
    // More steps prove more, and make the slowest baskets slower.
    for (size, proven_min) in [(20, 9), (50, 1)] {
        let mut proven = 0;
        for (basket, seed) in workload::of_size(&baskets, size, 10).iter().zip(0..) {
            let promotions = workload::dense(&by_id, &by_category, basket, (1_000, seed));
            let book = book(&promotions);
            let pricing = evaluate(&book, basket, &nobody, AT);
            proven += usize::from(pricing.proven);
            let greedy = evaluate_greedily(&book, basket, &nobody, AT);
            assert!(
                pricing.total() >= greedy.total(),
                "{size} lines, basket {seed}"
            );
        }
        assert!(proven >= proven_min, "{size} lines: {proven} of 10");
    }
}

#[test]
fn crowded_baskets_end() {
    let (text, baskets) = workload::pathological(3);
    let overlapping = book(&text);
    for basket in &baskets {
        check("any 6 of 20 products", &overlapping, basket);
    }
    let (products, _) = workload::made_up();
    let few: Vec<&Product> = products.iter().take(40).collect();
    let crowd = book(&workload::promotions(&few, &[], 1_000, 1));
    check("1,000 promotions on 40 items", &crowd, &{
        let lines = few.iter().map(|product| workload::line_of(product, 4));
        workload::basket_of(lines.collect::<Vec<_>>())
    });
}
