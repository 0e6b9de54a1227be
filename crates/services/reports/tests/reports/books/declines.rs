//! Follows a gift card that was loaded by an offline card payment.

use model::{AccountClass, CardEvent, CardOutcome, Event};
use testkit::journals::{register_fact, usd};

use super::month::Country;
use super::store::{REGISTERS, manager};

/// Sells a gift card for 100.00 and takes some steps, each at register 1 unless it starts with `b`. Compares the
/// card's balance and the write-offs. A lamp costs 50.00.
#[track_caller]
fn check(steps: &str, expected: [i64; 2]) {
    let mut store = Country::WithVat.store();
    store.wait_until(jiff::civil::date(2026, 12, 1).at(9, 0, 0, 0));
    for register in REGISTERS {
        store.run(register, &format!("in {} 7391", manager(register).id));
    }
    for command in [
        "sell gift-card at 100 no G-1",
        "with card",
        "terminal stores",
    ] {
        store.run(1, command);
    }
    let receipt = store.register(1).last_receipt.clone().unwrap();
    let payment = receipt.offline_card_payments().next().unwrap();

    for step in steps.split(", ") {
        let (register, step) = step.strip_prefix("b ").map_or((1, step), |step| (2, step));
        let result = |outcome| {
            let payment = Box::new(payment.clone());
            register_fact(Event::Card(CardEvent::CardSettled {
                payment,
                outcome,
                at: receipt.priced_at,
            }))
        };

        match step {
            "split" => store.partition(),
            "join" => store.reunite(register),
            "decline" => store.record(
                register,
                result(CardOutcome::Declined {
                    reason: "Refused".to_owned(),
                }),
            ),
            "approve" => store.record(
                register,
                result(CardOutcome::Approved {
                    psp_reference: "PSP".to_owned(),
                    amount: usd(10_000),
                }),
            ),
            "spend" => ["scan lamp", "with gift-card G-1"]
                .into_iter()
                .for_each(|it| store.run(register, it)),
            "load" => ["sell gift-card at 100 no G-1", "cash"]
                .into_iter()
                .for_each(|it| store.run(register, it)),
            _ => store.run(register, step),
        }
        REGISTERS.into_iter().for_each(|it| store.lead(it));
    }

    let view = store.view(1);
    assert_eq!(view.check_invariants().unwrap(), [""; 0]);
    let books = view.trial_balance().unwrap();
    let found = [AccountClass::GiftCard, AccountClass::WriteOffs]
        .map(|class| class.balance_of(*books.get(&class).unwrap_or(&0)));
    assert_eq!(found, expected, "{steps}");
}

#[test]
fn a_decline_takes_back_what_the_gift_card_still_holds() {
    check("approve", [10_000, 0]);
    check("decline", [0, 0]);
    check("spend, decline", [0, 5000]);
    check("spend, decline, approve", [5000, 0]);
    check("spend, decline, load", [10_000, 5000]);

    // Both sides of a partition take it back, or one spends it meanwhile.
    check("split, decline, b decline, join", [0, 0]);
    check("spend, split, decline, b decline, b join", [0, 5000]);
    check("split, decline, b spend, join", [0, 5000]);
}
