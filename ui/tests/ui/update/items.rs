//! Tests of the item editor, custom amounts, deliveries and the search at each item prompt.

use expect_test::expect;
use model::{Command, StockCommand};

use super::harness::{TestCheckout, as_cashier, as_manager, as_supervisor, check};
use crate::support::market;

const UNKNOWN_BARCODE: &str = "4006381333931";

fn stock_commands(checkout: &TestCheckout) -> Vec<String> {
    let state = checkout.lane();
    let commands = state.executed.iter().filter_map(|command| match command {
        Command::Stock(StockCommand::Stock { code, quantity, .. }) => {
            Some(format!("{} {quantity}", catalog::number_in(code)))
        }
        _ => None,
    });
    commands.collect()
}

#[test]
fn a_price_is_changed_with_two_keys_and_applies_to_the_open_sale() {
    let mut checkout = as_manager("{10001} <Enter>");
    checkout.keystrokes = 0;
    checkout.run_script("!EditItem 3.10 <Enter>");
    assert_eq!(checkout.keystrokes, 2 + "3.10".len());
    assert!(checkout.model.sheet().is_none());
    checkout.run_script("{10001} <Enter>");
    let prices = checkout
        .model
        .lines()
        .into_iter()
        .map(|line| line.unit_price.to_string());
    assert_eq!(Vec::from_iter(prices), ["3.10", "3.10"]);
}

#[test]
fn a_manager_edits_an_item_at_a_cashiers_register() {
    let mut checkout = as_cashier("{10001} <Enter> !EditItem");
    checkout.assert_shows("PIN of a");
    checkout.then(
        "401 <Enter> 4444 <Enter>",
        "Item name: <Whole wheat bread 500 g>",
    );
}

#[test]
fn an_implausible_price_is_not_saved_by_pressing_enter_twice() {
    let mut checkout = as_manager("77000071 <Enter> !AddItem Evrything <Enter> 2.79 <Enter>");
    checkout
        .then("!EditItem 349.00 <Enter>", "Is this correct?")
        .then("<Enter>", "Price: <349.00>");
    checkout.run_script("<Enter> [confirm]");
    assert_eq!(checkout.model.lines()[0].unit_price.to_string(), "349.00");
    assert!(checkout.model.refused_scans().is_empty());
    checkout.then(
        "!EditItem [name=Everything] [save] 77000071 <Enter>",
        "1 Everything",
    );
}

#[test]
fn a_barcode_in_use_is_refused_and_the_input_is_kept() {
    as_manager("!AddItem Cheap~wine <Enter> 0.50 [barcode={10007}] [save]")
        .assert_texts(&["already belongs to Red wine", "Item name: <Cheap wine>"]);
}

#[test]
fn an_archived_item_is_refused_until_it_is_restored() {
    let mut checkout = as_manager("!Items lemon <Enter> [archive] <Esc> 4053 <Enter>");
    checkout.assert_shows("not sold: 4053");
    checkout.then("!EditItem [Restore]", "1 Lemon");
    assert!(checkout.model.refused_scans().is_empty());
}

#[test]
fn a_cashier_sells_an_unknown_barcode_as_a_custom_amount() {
    check(expect![[r#"
        $ 77000071 <Enter> !CustomAmount [department=bakery] [price=4.00] [sell] 2.00 !CustomAmount <Ctrl+Enter>
        Sale
        1 Bakery
        > 1 Custom amount
        due 6.26
    "#]]);
}

#[test]
fn a_custom_amount_in_an_age_restricted_department_asks_for_the_age() {
    let mut checkout = as_cashier("9.00 !CustomAmount [department=wine] [sell]");
    checkout.assert_shows("Age { years: 18");
    checkout.then("1 <Enter>", "1 Wine");
}

#[test]
fn a_sold_barcode_is_named_later_with_its_price() {
    let sale = format!(
        "{UNKNOWN_BARCODE} <Enter> !CustomAmount [department=grocery] [price=4.50] [sell] <Shift+F12>"
    );
    let mut checkout = as_manager(&sale).after(&format!("!Items [{UNKNOWN_BARCODE}]"));
    checkout.assert_texts(&["Price: <4.50>", "Department: <Grocery>"]);
    checkout.then("Honey [save]", "Saved: Honey, $4.50");
    assert!(!checkout.describe().contains(UNKNOWN_BARCODE));
    assert!(checkout.model.cart().is_none());
}

#[test]
fn a_delivery_is_entered_as_a_list_and_reviewed() {
    let mut checkout = check(expect![[r#"
        $ @supervisor @stocked !Stock {10001} <Enter> {10002} <Enter> {10001} <Enter> <Enter> bananas <Enter> 2.5 <Enter> [review]
        # Receive delivery (Review)
        Packing slip number (optional): <>
        Milk 1 l | 24 | +1 | 25
        Whole wheat bread 500 g | 24 | +2 | 26
        Bananas | 24 kg | +2.5 kg | 26.5 kg
        3 items
        [Update stock]
    "#]]);
    assert!(stock_commands(&checkout).is_empty());
    checkout.then("[commit]", "Stock was updated for 3 items.");
    assert_eq!(
        stock_commands(&checkout),
        ["10002 1", "10001 2", "4011 2.5"]
    );
}

#[test]
fn a_refused_row_stays_and_no_row_is_recorded_twice() {
    let mut checkout = as_supervisor(
        "@stocked !Stock {10001} <Enter> 3 <Enter> {10002} <Enter> 7 <Enter> {10004} <Enter> [review]",
    );
    let mut milk = market::items().remove(1);
    milk.selling.fee = true;
    checkout.set(|lane| lane.save_items(vec![milk]));
    checkout.run_script("[commit]");
    expect![[r#"
        # Receive delivery (Items)
        Scan an item, or type its name or code: <>
        Milk 1 l (Milk 1 l is a service: it has no inventory.) | 24 | <7> | <> | [Remove Milk 1 l]
        1 item
        [Review]
        Refused: 1 item was not updated. Correct or remove it, then try again.
    "#]]
    .assert_eq(&checkout.describe());
    checkout.run_script("[remove-2] {10005} <Enter> [review] [commit]");
    assert_eq!(stock_commands(&checkout), ["10001 3", "10004 1", "10005 1"]);
}

#[test]
fn every_item_prompt_finds_items_by_name() {
    for (script, expected) in [
        ("!PriceCheck butter~250 <Enter>", "Price: Butter 250 g"),
        ("lemon !PriceCheck <Enter>", "Price: Lemon"),
        ("!PriceCheck !Find lemon <Enter>", "Price: Lemon"),
        ("!PriceCheck {10002} <Enter>", "Price: Milk 1 l"),
        ("!BottleReturn 6*cola <Enter>", "6 Cola"),
        ("@stocked !Stock milk <Enter>", "Milk 1 l | 24 | <1>"),
        ("!ReturnWithoutReceipt !Find lemon <Enter>", "<4053>"),
    ] {
        as_manager(script).assert_shows(expected);
    }
}

#[test]
fn a_fraction_of_a_cent_is_saved_and_shown() {
    let mut checkout = as_manager("{10001} <Enter> !EditItem 0.035 <Enter> [confirm]");
    assert_eq!(checkout.model.lines()[0].exact_price().to_string(), "0.035");
    checkout.then("!EditItem", "0.035");
}

#[test]
fn a_transfer_is_received_from_its_delivery_note_with_a_corrected_quantity() {
    let mut checkout = as_supervisor("@stocked !Stock @delivery-note");
    checkout.assert_texts(&["Harbor Road (T-K7QF-1-0007)", "Milk 1 l | 24 | <12>"]);
    checkout
        .then("[quantity-1=10] [review]", "Milk 1 l | 24 | +10 | 34")
        .then("[commit]", "The transfer was recorded.");
}

#[test]
fn receiving_far_more_than_was_shipped_is_questioned() {
    as_supervisor("!Stock @delivery-note")
        .then("[quantity-1=4012] [review] [commit]", "changes by 4000")
        .then("[commit]", "The transfer was recorded.");
}

#[test]
fn a_manager_takes_back_an_expensive_item_without_a_receipt() {
    as_manager(
        "!ReturnWithoutReceipt 10011 <Enter> 9 [reason=reason-wrong-item] [document] ID-7 <Enter>",
    )
    .then("", "no more than")
    .then("1 <Enter>", "9 Extra virgin");
}

#[test]
fn a_cost_above_the_price_is_pointed_out() {
    as_supervisor("!Stock {10001} <Enter> [cost-1=30.00] [review] [commit]")
        .then("", "30.00")
        .then("[review] [commit]", "1 item");
}
