//! Property tests: checks pricing invariants and compares the engine with a brute-force search.

use promotions::Pricing;
use proptest::prelude::*;

use crate::brute_force::{self, Deal, Line, texts, words};
use crate::common::{basket, book, line_discount, price_and_check};
use crate::invariants::reorder;

fn deal() -> impl Strategy<Value = Deal> {
    let items = prop::sample::subsequence(vec![0, 1, 2, 3, 4], 1..=5);
    prop_oneof![
        (1..=100_u32, items.clone()).prop_map(|(rate, items)| Deal::Percent(rate, items)),
        (1..80_i64, items.clone()).prop_map(|(off, items)| Deal::Less(off, items)),
        (1..=4_usize, 1..400_i64, items.clone())
            .prop_map(|(n, price, items)| Deal::NFor(n, price, items)),
        (2..=3_usize, 50..250_i64, items).prop_map(|(n, price, items)| Deal::NFor(n, price, items)),
    ]
}

fn lines(pieces_max: i64, lines_max: usize) -> impl Strategy<Value = Vec<Line>> {
    prop::collection::vec((0..5_u8, 1..=pieces_max, 1..200_i64), 0..=lines_max)
}

fn priced(deals: &[Deal], lines: &[Line]) -> Pricing {
    price_and_check(&book(&texts(deals)), &basket(&words(lines)))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn the_best_choice_is_found(
        deals in prop::collection::vec(deal(), 1..=4),
        lines in lines(2, 3),
    ) {
        brute_force::check(&deals, &lines)?;
    }

    #[test]
    fn parts_sum_and_no_line_goes_below_zero(
        deals in prop::collection::vec(deal(), 0..=6),
        lines in lines(9, 12),
    ) {
        let pricing = priced(&deals, &lines);
        // `priced` has checked the sums and the order of the parts.
        for (number, (_, pieces, price)) in lines.iter().enumerate() {
            prop_assert!(line_discount(&pricing, number as u32 + 1).minor() <= pieces * price);
        }
    }

    #[test]
    fn the_order_of_lines_and_of_promotions_does_not_matter(
        deals in prop::collection::vec(deal(), 0..=6),
        lines in lines(5, 8),
        turn in any::<prop::sample::Index>(),
    ) {
        let expected = priced(&deals, &lines);
        let mut turned = texts(&deals);
        let mut basket = basket(&words(&lines));
        reorder(&mut turned, &mut basket, turn);
        let got = price_and_check(&book(&turned), &basket);
        prop_assert_eq!(got, expected);
    }

    #[test]
    fn one_more_promotion_never_raises_the_price(
        deals in prop::collection::vec(deal(), 1..=4),
        lines in lines(4, 5),
    ) {
        let with = priced(&deals, &lines);
        let without = priced(&deals[1..], &lines);
        prop_assume!(with.proven);
        prop_assert!(with.total() >= without.total());
    }
}
