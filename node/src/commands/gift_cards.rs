//! `lanemesh gift-cards`: generates unguessable numbers to print on a store's gift cards.

use providers::Random;
use serde_json::json;

use crate::production::SystemRandom;
use crate::report::Report;

pub fn run(count: u16) -> Report {
    let numbers: Vec<String> = (0..count)
        .map(|_| number(SystemRandom.next_u64()))
        .collect();
    Report::ok(numbers.join("\n"), json!({ "numbers": numbers }))
}

/// Returns a 16-digit number with 49 random bits. It starts with 7, which no payment network uses.
fn number(random: u64) -> String {
    format!("7{:015}", random % 10_u64.pow(15))
}

#[cfg(test)]
mod tests {
    #[test]
    fn numbers_are_never_mistaken_for_payment_cards() {
        for n in 0..10_000_u64 {
            let number = super::number(n.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            assert!(number.len() == 16 && !catalog::contains_card_data(&number));
        }
    }
}
