//! Tests that prices are identical on every lane, in every run, and across releases unless a change is
//! intended.

use promotions::workload::{self, PRICING_TIME, SplitMix};
use promotions::{Shopper, evaluate, evaluate_greedily};

/// The number of items in the test store.
const ITEMS: usize = 150;
const PROMOTIONS: usize = 60;
const BASKETS: usize = 10_000;

/// FNV-1a.
pub fn hash(hash: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(hash, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

/// If this hash changes, then prices or their serialization have changed. Such a change must be intentional,
/// and a store must not mix lanes that have the change with lanes that do not.
const GOLDEN: u64 = 0xffb9_4838_ac81_9356;

#[test]
fn ten_thousand_baskets_match_the_golden_hash() {
    let (mut products, _) = workload::synthetic_store();
    products.truncate(ITEMS);
    for (product, number) in products.iter_mut().zip(0..) {
        product.category = format!("c{}", number % 12);
    }
    let text = workload::sparse_book(&products, PROMOTIONS);
    let book = crate::common::compiled(&text);
    let mut rng = SplitMix(10_000);
    let mut got = 0xcbf2_9ce4_8422_2325;
    for number in 0..BASKETS {
        let lines = (0..1 + rng.next_below(9)).map(|_| {
            let product = &products[rng.next_below(products.len())];
            workload::line_of(product, 1 + rng.next_below(3) as i64)
        });
        let basket = workload::basket_of(lines);
        let pricing = evaluate(&book, &basket, &Shopper::default(), PRICING_TIME);
        let greedy = evaluate_greedily(&book, &basket, &Shopper::default(), PRICING_TIME);
        assert!(pricing.total() >= greedy.total(), "basket {number}");
        got = hash(got, &serde_json::to_vec(&pricing).unwrap());
    }
    assert_eq!(got, GOLDEN, "{got:#018x}");
}
