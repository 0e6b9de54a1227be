//! Tests that Enter and the scanner only identify things, and that the key which commits a value states the result.

use catalog::Language;
use ui::message::Message;

use super::harness::{SALE, TestCheckout, as_cashier, as_manager, as_supervisor};
use crate::scenes::{all_scenes, open_scene};
use crate::support::{GIFT_CARD, barcode, commits_value};

#[test]
#[ignore = "slow; run with --include-ignored"]
fn enter_and_the_scanner_commit_no_value_on_any_screen() {
    let inputs = [
        "", "1", "45", "2500", "4225", "12.50", "{10002}", "77000071", GIFT_CARD,
    ];

    let mut wrong = Vec::new();
    for (name, steps) in all_scenes() {
        for input in inputs {
            // Only a store of its own that has been set up can import a balance, and only while it is connected.
            let can_import = !steps.starts_with("@setup") && !steps.starts_with("@chain");
            let mut checkout = if input == GIFT_CARD && can_import {
                TestCheckout::new()
                    .after("@gift-balance")
                    .start(crate::scenes::SALE, &steps)
            } else {
                open_scene(0, Language::English, &steps)
            };
            checkout.lane().executed.clear();
            checkout.run_script(&format!(
                "{input} <Enter> <Enter> @later {input} <Enter> <Enter> <Enter>"
            ));

            let lane = checkout.lane();
            let committed = lane
                .executed
                .iter()
                .filter(|command| commits_value(command));
            wrong.extend(
                committed.map(|command| format!("{name} after '{input}': {}", command.name())),
            );
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The places that ask for a number, each with the key that commits it.
const VALUE_PLACES: [(&str, &str); 9] = [
    ("<F12>", "<F12>"),
    ("<F12>", "<F11>"),
    ("<F11> @declined", "<F12>"),
    ("{10016} <Enter>", "<Ctrl+Enter>"),
    ("<F3>", "<Ctrl+Enter>"),
    ("<F6>", "<Ctrl+Enter>"),
    ("!CustomAmount", "<Ctrl+Enter>"),
    ("@gift-balance 6035710000000001 <Enter>", "<Ctrl+Enter>"),
    ("!Check 7 <Enter>", "<Ctrl+Enter>"),
];

#[test]
fn a_produce_code_is_sold_wherever_a_number_is_expected() {
    let prompts = ["4011 <Enter>", "@gift-cards 20160 <Enter>"];
    for place in VALUE_PLACES
        .map(|(place, _)| place)
        .into_iter()
        .chain(prompts)
    {
        let mut checkout = as_manager(SALE).after(place).after("4225 <Enter>");
        if checkout.model.prompt.is_some() {
            checkout.run_script("<Esc>");
        }
        checkout.assert_texts(&["> 1 Avocado", "due 13.26", "!typed"]);
    }
}

#[test]
fn a_value_that_is_also_a_code_is_questioned_once() {
    // No percentage has four digits.
    for (place, key) in VALUE_PLACES
        .into_iter()
        .filter(|(place, _)| *place != "<F6>")
    {
        let questioned = || {
            let mut checkout = as_manager(SALE).after(place);
            checkout.check_texts(
                &format!("4225 {key} {key} <Enter>"),
                &["Avocado): ", "due 12.05"],
            );
            checkout
        };

        let mut checkout = questioned().after("1 <Enter>");
        if checkout.model.prompt.is_some() {
            checkout.run_script("<Esc>");
        }
        checkout.assert_texts(&["> 1 Avocado", "due 13.26"]);

        questioned().check_texts("<Ctrl+Y>", &["!Avocado"]);
    }
}

#[test]
fn a_produce_code_is_not_taken_for_a_serial_number() {
    as_cashier("{10017} <Enter> 4225 <Enter>")
        .then("", "Confirm (Avocado)")
        .check_texts("1 <Enter> SN-1 <Enter>", &["1 Kettle", "1 Avocado"]);
}

#[test]
fn the_amount_of_a_gift_card_is_not_taken_for_its_number() {
    as_cashier("@gift-cards 20160 <Enter> 2500 <Enter> <Ctrl+Enter>")
        .then("", "Is 2500 the number on the card?")
        .check_texts(
            "<Esc> 6035710000005671 <Enter> <Ctrl+Enter>",
            &["> 1 Special 20160", "!Prompt"],
        );
}

#[test]
fn an_unknown_barcode_at_the_gift_card_prompt_is_listed() {
    as_cashier(
        "@gift-cards 20160 <Enter> 4006381333931 <Enter> 6035710000005671 <Enter> <Ctrl+Enter>",
    )
    .assert_texts(&["1 Special 20160", "not sold: 4006381333931"]);
}

#[test]
fn two_digits_before_the_discount_key_are_a_percentage() {
    as_manager(SALE)
        .check_texts(
            "10 <F6> <Enter>",
            &["[10% off: $8.09 instead of $8.99]", "due 12.05"],
        )
        .then("<Ctrl+Enter>", "due 11.12")
        .then("10 <F6>", "already has a discount");
}

fn scan(checkout: &mut TestCheckout, code: &str) {
    for character in code.chars() {
        checkout.wait(5);
        checkout.dispatch(Message::Typed(character.into()));
    }
    checkout.run_script("<Enter>");
}

#[test]
fn a_scanned_word_is_not_a_search() {
    for place in ["", "<F2>", "<F12>"] {
        let mut checkout = as_cashier(SALE).after(place);
        scan(&mut checkout, "LEMON");
        checkout.assert_texts(&["not sold", "!1 Lemon"]);
    }
}

#[test]
fn a_scan_after_unfinished_typing_is_sold() {
    for (typing, afterward, other) in [
        ("4011 <Enter> 1.5", "<Ctrl+Enter>", "1.500 kg Bananas"),
        ("{10016} <Enter> 400", "<Ctrl+Enter>", "1 Bunch"),
        ("4225", "", "1 Avocado"),
        ("2", "", "!not sold"),
        ("cof", "", "!not sold"),
        ("<F12> 500", "", "!receipt"),
    ] {
        let mut checkout = as_cashier(SALE).after(typing).after("@later");
        scan(&mut checkout, &barcode("10002"));
        checkout.check_texts(afterward, &["1 Milk", other]);
    }
}

#[test]
fn an_item_that_a_screen_cannot_take_is_listed() {
    for (screen, way_back) in [("!Lock", "1234 <Enter>"), ("!NewCustomer", "<Esc>")] {
        as_cashier(SALE).after(screen).then(
            &format!("{{10002}} <Enter> {way_back}"),
            "not sold: 2000000100029",
        );
    }
}

#[test]
fn each_unknown_label_is_settled_by_itself() {
    let mut checkout = as_cashier(SALE);
    for label in ["AB-10023", "AB-10077", "AB-10023"] {
        scan(&mut checkout, label);
    }

    for left in [3, 2, 1] {
        assert_eq!(checkout.model.refused_scans().len(), left);
        checkout
            .then("<F11>", "each red scan")
            .run_script("4.00 !CustomAmount <Ctrl+Enter>");
    }
    checkout.then("<Shift+F12>", "ChangeDue");
}

#[test]
fn a_returned_item_is_matched_by_any_of_its_codes() {
    as_supervisor("10002 <Enter> 4225 <Enter> <Shift+F12> !LastReceipt <F8>")
        .then("{10002} <Enter>", "due -1.11");
}

#[test]
fn a_receipt_that_was_left_open_returns_nothing() {
    as_manager("{10001} <Enter> <Shift+F12> !LastReceipt").then("{10001} <Enter>", "due 2.85");
}

#[test]
fn receipts_that_are_scanned_during_a_stall_all_open() {
    let mut checkout = as_cashier("{10001} <Enter> <Shift+F12>");
    let first = checkout.model.current_receipt().unwrap().barcode();
    checkout.run_script("{10002} <Enter> <Shift+F12>");
    let second = checkout.model.current_receipt().unwrap().barcode();

    checkout
        .then(
            &format!("@hold {first} <Enter> {second} <Enter> @release"),
            "looking at receipt 1-000002",
        )
        .then("<Esc>", "looking at receipt 1-000001");
}

#[test]
fn an_even_exchange_is_finished_with_one_key() {
    as_supervisor("{10002} <Enter> 4225 <Enter> <Shift+F12> !LastReceipt <F8>")
        .then("{10002} <Enter> {10001} <Enter>", "due 1.74")
        .then("<F4> {10002} <Enter> <F11>", "Nothing is due")
        .then("<Shift+F12>", "receipt 1-000002");
}

#[test]
fn a_product_without_its_variant_is_listed_until_one_is_sold() {
    as_cashier("@cardigan cardigan <Enter> {10002} <Enter>")
        .check_texts("<Shift+F12>", &["> 1 Milk", "not sold", "each red scan"])
        .check_texts("cardigan <Enter> 2 <Enter>", &["Navy, L", "!not sold"]);
}

#[test]
fn cash_without_an_amount_never_pays() {
    as_cashier(SALE).check_texts("500 <F12> @later <F12> <F12>", &["Paying", "due 7.05"]);
}

#[test]
fn a_bouncing_key_does_not_pay_the_rest() {
    let mut checkout = as_cashier(SALE).after("200 <F11> @approved");
    checkout.wait(200);
    checkout.dispatch(Message::Do(ui::commands::Action::Card));
    assert!(checkout.model.pending_card_request().is_none());
}

#[test]
fn a_code_that_is_ended_with_the_wrong_key_is_sold() {
    as_cashier(SALE).then("4225 <Ctrl+Enter>", "1 Avocado");
    as_cashier(SALE).then(
        "@hold 77000071 <Enter> 4225 <Ctrl+Enter> @release",
        "1 Avocado",
    );
}

#[test]
fn the_void_key_always_voids() {
    as_cashier(SALE)
        .check_texts("{10002} <Enter> <F4> <F4>", &["due 2.85"])
        .then("<Ctrl+Z> <Ctrl+Z>", "due 13.16");
}

#[test]
fn an_amount_is_refunded_for_an_item_that_the_customer_keeps() {
    as_manager("{10010} <Enter> <Shift+F12> !LastReceipt !RefundAmount")
        .then("2.00", "Refund $2.00. The customer keeps the item.")
        .then("<Ctrl+Enter>", "due -2.00");
}

#[test]
fn a_manager_corrects_the_payment_type_at_a_cashiers_register() {
    let mut checkout =
        as_cashier("@standalone {10010} <Enter> <Shift+F12> !LastReceipt !CorrectTender");
    checkout
        .then("", "Record $9.19 as Card")
        .then("<Ctrl+Enter>", "PIN of a Manager?")
        .then("401 <Enter> 4444 <Enter>", "is now recorded as Card");
}

#[test]
fn one_of_two_cash_payments_is_corrected() {
    as_cashier("@standalone {10010} <Enter> 4.00 <F12> <Shift+F12> !LastReceipt !CorrectTender")
        .then("", "Record $5.19 as Card")
        .then("<Left>", "Record $4.00 as Card");
}

#[test]
fn more_cannot_stay_in_a_drawer_than_was_counted() {
    as_manager("!OpenDrawer 100.00 <Ctrl+Enter> !CountDrawer [20.00=5] [review]")
        .then("[stays=500.00] [commit]", "more than you counted")
        .check_texts(
            "[stays=60.00] [commit]",
            &["Stays in the drawer: $60.00", "To the safe: $40.00"],
        );
}

#[test]
fn a_count_is_never_taken_for_a_weight() {
    for script in [
        "3*4011 <Enter>",
        "3* <Enter> 4011 <Enter>",
        "3*bananas <Enter>",
    ] {
        as_cashier(script).assert_texts(&["Weight(Kilogram)", "!3.000"]);
    }
    as_cashier("3.0*4011 <Enter>").assert_shows("3.000 kg Bananas");
}

#[test]
fn a_gift_card_is_loaded_twice_only_after_a_question() {
    let load = "20160 <Enter> 6035710000005671 <Enter> <Ctrl+Enter>";
    as_cashier("@gift-cards")
        .after(load)
        .then(load, "a second time?")
        .then("<Ctrl+Y>", "due 50.00");
}

#[test]
fn a_new_price_names_the_discount_that_still_applies() {
    as_manager(SALE).then(
        "10 <F6> <Ctrl+Enter> 5.00 <F6>",
        "New price: $5.00, then 10% off",
    );
}

#[test]
fn digits_that_a_key_cannot_use_are_an_items_code() {
    for place in [
        "4011 <Enter>",
        "{10007} <Enter>",
        "<F3>",
        "!VoidSale",
        "!Check 7 <Enter> <Enter>",
    ] {
        for key in ["<F11>", "<F12>"] {
            let mut checkout = as_manager(SALE).after(place).after(&format!("4225 {key}"));
            if checkout.model.prompt.is_some() {
                checkout.run_script("<Esc>");
            }
            checkout.assert_texts(&["> 1 Avocado", "due 13.26", "!typed"]);
        }
    }
}

#[test]
fn a_code_that_is_typed_ahead_as_an_amount_is_still_questioned() {
    as_cashier(SALE).then("@hold {10002} <Enter> 4225 <F12> @release", "Avocado): ");
}

#[test]
fn a_bouncing_escape_key_drops_no_item() {
    let mut checkout = as_cashier("{10016} <Enter> 4 <Esc>");
    checkout.wait(200);
    checkout.dispatch(Message::Do(ui::commands::Action::Back));
    assert!(checkout.model.prompt.is_some());
}

#[test]
fn a_code_whose_key_is_dropped_or_refused_is_listed() {
    for script in [
        "@hold {10002} <Enter> 4225 <F12> @later @release",
        "@hold {10002} <Enter> 4225 <F11> @down @release",
        "@hold 77000071 <Enter> 4225 <F12> @release",
        "<Shift+F12> 4225 <F11>",
        "77000071 <Enter> 4225 <F11> 4053 <Enter>",
        "@down 4225 <F12> @show",
        "4225 <F12> @locked 1234 <Enter>",
    ] {
        as_cashier(SALE).then(script, "not sold: 4225");
        as_cashier(SALE).check_texts(&script.replace("4225", "1100"), &["!not sold: 1100"]);
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_shortcut_acts_twice_when_it_bounces() {
    let scenes = [
        SALE.to_owned(),
        format!("{SALE} 200 <F12> 300 <F12>"),
        format!("{SALE} 5 <F6> <Ctrl+Enter> 200 <F12>"),
        format!("{SALE} 77000071 <Enter> 77000088 <Enter>"),
    ];
    // The void key names each line that it voids, and Undo brings them back.
    let shortcuts = ui::commands::COMMANDS
        .iter()
        .filter(|row| row.key.is_some());
    let actions = Vec::from_iter(
        shortcuts
            .map(|row| row.action)
            .filter(|it| *it != ui::commands::Action::VoidLine),
    );

    for scene in &scenes {
        for action in &actions {
            let mut checkout = as_cashier(scene);
            checkout.wait(1_000);
            checkout.dispatch(Message::Do(*action));
            let executed = checkout.lane().executed.len();

            checkout.wait(150);
            checkout.dispatch(Message::Do(*action));
            assert_eq!(
                checkout.lane().executed.len(),
                executed,
                "{action:?} after {scene}"
            );
        }
    }
}
