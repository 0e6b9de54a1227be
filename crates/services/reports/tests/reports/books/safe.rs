//! Counts the safe while cash is entered late, twice, or on the other side of a partition.

use model::AccountClass;

use super::month::Country;
use super::store::{REGISTERS, manager};

/// Takes some steps on the day after the safe was opened with 1,000.00, each at register 1 unless it starts with `b`.
/// Compares the safe's balance and the cash that is over. A lamp costs 50.00.
#[track_caller]
fn check(steps: &str, expected: [i64; 2]) {
    let mut store = Country::WithVat.store();
    let morning = |day| jiff::civil::date(2026, 12, day).at(9, 0, 0, 0);
    store.wait_until(morning(1));
    for register in REGISTERS {
        store.run(register, &format!("in {} 7391", manager(register).id));
    }
    store.run(1, "safe 1000");
    store.wait_until(morning(2));

    for step in steps.split(", ") {
        let (register, step) = step.strip_prefix("b ").map_or((1, step), |step| (2, step));
        match step {
            "split" => store.partition(),
            "join" => store.reunite(register),
            _ => store.run(register, step),
        }
        REGISTERS.into_iter().for_each(|it| store.lead(it));
    }

    let view = store.view(1);
    let books = view.trial_balance().unwrap();
    let debit = |class| *books.get(&class).unwrap_or(&0);
    assert_eq!(
        [debit(AccountClass::Safe), -debit(AccountClass::OverShort)],
        expected,
        "{steps}"
    );
    assert_eq!(
        view.safe_balance_minor().unwrap(),
        Some(expected[0]),
        "{steps}"
    );
}

#[test]
fn a_count_of_the_safe_includes_the_cash_that_moved_before_it() {
    check("drawer 200, safe 790", [79_000, -1000]);
    check(
        "split, b drawer 200, safe 800, b drop 50, join",
        [85_000, 0],
    );
    check("split, safe 990, b safe 990, b join", [99_000, -1000]);
    check(
        "drawer 200, count 2000x1 stays 0, safe 1000, count 200x1 stays 0",
        [100_000, 0],
    );
    check(
        "scan lamp, cash, b safe 800, drawer 200, count 250x1 stays 0",
        [105_000, 0],
    );
}
