//! Tests that the keys agree with `decide`, and that a payment names the sale that the cashier saw.

use model::{Keys, Refusal, Register, TenderKind};
use proptest::prelude::*;
use sale::decide_without_fetching;
use testkit::assert_refused;
use testkit::syntax::command;

use crate::fixture::Lane;
use crate::payment_checks::cash_for;
use crate::properties::COMMANDS;

/// Each key, with what a cashier might enter after pressing it. `#` is a line.
const PRESSES: &[(&str, &[&str])] = &[
    ("cash", &["cash", "cash 0.01"]),
    ("card", &["with card", "with card 0.01"]),
    ("check", &["with check 7", "with check 7 0.01"]),
    ("voucher", &["with voucher V-9 0.01"]),
    ("account", &["with account", "with account 0.01"]),
    ("points", &["with points"]),
    ("ebt", &["with ebt"]),
    ("sign-out", &["out"]),
    ("open-cart", &["open b-1"]),
    ("void-cart", &["void sale"]),
    ("suspend", &["suspend"]),
    ("save-quote", &["keep quote"]),
    ("save-order", &["keep order"]),
    ("discount", &["off 1% why"]),
    ("quote", &["quote cash"]),
    ("unset-customer", &["no customer"]),
    ("note", &["note gift"]),
    ("cancel-tender", &["take back"]),
    ("set-customer", &["customer 700"]),
    ("open-drawer", &["drawer 0"]),
    ("assign-drawer", &["assign 101"]),
    ("no-sale", &["no sale change"]),
    ("pay-in", &["pay in 5 change"]),
    ("void-line", &["void #"]),
    ("set-quantity", &["line # x 2"]),
    ("override-tax", &["tax # food why"]),
];

/// Steps that lead to card payments, refunds and training.
const MORE_COMMANDS: [&str; 7] = [
    "with card",
    "with card 0.50",
    "terminal approves",
    "terminal approves",
    "103: return 3-000001 1",
    "103: return 3-000002 1",
    "103: train",
];

fn keys(lane: &Lane) -> Keys {
    let totals = lane.register.active_register().cart.as_ref().map(|cart| {
        sale::price_cart(
            cart,
            &lane.promotions,
            lane.now,
            lane.reference.settings.currency,
        )
    });
    sale::keys(&lane.register, totals.as_ref(), &lane.context())
}

/// Returns whether the command is accepted, possibly after a question or an approval.
fn is_accepted(lane: &Lane, register: &Register, text: &str) -> Result<(), Refusal> {
    let decide = |register: &Register, text: &str| {
        decide_without_fetching(register, &command(text), &lane.context())
    };
    let cart = register.active_register().cart.as_ref();
    let has_tenders = cart.is_some_and(|cart| !cart.tenders.is_empty());

    match decide(register, text) {
        Ok(_) => Ok(()),
        Err(Refusal::NotAllowed { .. } | Refusal::DiscountLimit { .. })
            if !text.starts_with("103") =>
        {
            is_accepted(lane, register, &format!("103: {text}"))
        }
        // The window quotes the new price and asks again.
        Err(Refusal::TenderChangesPrice { tender, .. }) if !has_tenders => {
            let mut quoted = register.clone();
            for step in ["take back".to_owned(), format!("quote {tender}")] {
                for event in decide(&quoted, &step).unwrap_or_default() {
                    sale::evolve(&mut quoted, &event);
                }
            }
            is_accepted(lane, &quoted, text)
        }
        Err(refusal) => Err(refusal),
    }
}

fn check_keys(lane: &Lane) {
    let keys = keys(lane);
    let cart = lane.register.active_register().cart.as_ref();
    let line = cart.and_then(|cart| cart.live_lines().last());
    let line = line.map(|line| line.number);

    for (key, presses) in PRESSES {
        let number = line.unwrap_or(1).to_string();
        let presses = presses.iter().map(|text| text.replace('#', &number));
        let outcomes = Vec::from_iter(presses.map(|text| is_accepted(lane, &lane.register, &text)));
        let refusal = keys.refusal(key, line);
        assert_eq!(
            refusal.is_none(),
            outcomes.iter().any(Result::is_ok),
            "{key}: the key says {refusal:?}, and the lane {outcomes:?}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    #[ignore = "slow; run with --include-ignored"]
    fn a_key_is_enabled_exactly_if_the_lane_accepts_it(
        steps in prop::collection::vec(
            prop_oneof![
                5 => prop::sample::select(&COMMANDS[..]),
                1 => prop::sample::select(&MORE_COMMANDS[..]),
            ],
            0..30,
        ),
        (has_terminal, is_standalone, has_own_drawers, has_checks) in any::<(bool, bool, bool, bool)>(),
    ) {
        let mut lane = Lane::after("in 102 7391 / scan book / scan pen / with card / terminal approves");
        lane.terminal = lane.terminal.filter(|_| has_terminal);
        let settings = &mut lane.reference.settings;
        settings.standalone_terminal = is_standalone;
        settings.drawer_per_cashier = has_own_drawers;
        settings.disabled_tenders.extend((!has_checks).then_some(TenderKind::Check));

        for step in steps {
            if step.starts_with("terminal") && lane.register.cards.in_flight.is_none() {
                continue;
            }
            if lane.submit(step).is_ok() && lane.register.cashier.is_some() {
                check_keys(&lane);
            }
        }
    }
}

#[test]
fn a_register_without_a_terminal_names_the_one_that_can_refund_a_card() {
    let mut lane = Lane::after("in 102 7391 / scan book / with card / terminal approves");
    lane.terminal = None;
    lane.reference.settings.standalone_terminal = true;
    for sold in lane.shared.receipts.values_mut() {
        "Bakery".clone_into(&mut sold.receipt.lane_name);
    }

    lane.run("return 3-000001 1");
    let register = "Bakery".to_owned();
    let expected = Refusal::RefundAtRegister { register };
    assert_eq!(keys(&lane).refusal("card", None), Some(&expected));
    lane.assert_refuses("with card", expected);
}

#[test]
fn a_payment_for_another_version_of_the_sale_is_refused_even_at_the_same_total() {
    let mut lane = Lane::after("in 102 7391 / scan book");
    let cart = lane.cart();
    let pay = cash_for(cart.id, Some(cart.version), lane.totals().total);
    let decide = |lane: &Lane| decide_without_fetching(&lane.register, &pay, &lane.context());
    assert!(decide(&lane).is_ok());

    lane.run("void 1 / scan book");
    assert_refused!(decide(&lane), TotalChanged);
}
