//! `lanemesh gift-cards`: numbers that cannot be guessed, for whoever prints a store's gift cards.

use providers::Random;
use serde_json::json;

use crate::production::SystemRandom;
use crate::report::Report;

pub fn run(count: u16) -> Report {
    let numbers: Vec<String> = (0..count).map(|_| number(SystemRandom.u64())).collect();
    Report::done(
        numbers.join("\n"),
        json!({ "ok": true, "numbers": numbers }),
    )
}

/// Sixteen digits with 49 random bits. No payment network begins a number with 7.
fn number(random: u64) -> String {
    format!("7{:015}", random % 10_u64.pow(15))
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_number_is_taken_for_a_payment_card() {
        for n in 0..10_000_u64 {
            let number = super::number(n.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            assert!(number.len() == 16 && !catalog::holds_card_data(&number));
        }
    }
}
