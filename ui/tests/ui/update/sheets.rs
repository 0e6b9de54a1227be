//! Tests of the sheet framework, and of the receipts and customer sheets.

use model::{Command, CustomerCommand, DrawerCommand};
use ui::commands::ScreenState;

use super::harness::{TestCheckout, sold_codes};

fn run(user: &str, script: &str) -> TestCheckout {
    TestCheckout::new()
        .after(user)
        .after("!OpenDrawer 100.00 <Ctrl+Enter>")
        .after(script)
}

#[test]
fn a_sheet_is_filled_in_and_submitted_by_keyboard() {
    let script = "!PayOut 12,50 <Enter> <Right> <Enter> Rnt <Home> <Right> e <Ctrl+Enter>";
    let checkout = run("@supervisor", script);
    let expected = DrawerCommand::PayOut {
        amount: "12.50".to_owned(),
        reason: "Bill payment: Rent".to_owned(),
    };
    assert_eq!(
        checkout.lane().executed.last(),
        Some(&Command::Drawer(expected))
    );
    assert_eq!(checkout.model.screen_state(), ScreenState::Sale);
}

#[test]
fn invalid_fields_are_marked_and_nothing_is_sent() {
    let mut checkout = run("@cashier", "!PayIn [amount=abc] [submit]");
    checkout.assert_texts(&[
        "Amount: <abc> ! Enter a number.",
        "Reason: <> ! Choose an option.",
    ]);
    checkout.assert_received("pay-in", 0);
    checkout.then("5", "Amount: <5>\n");
}

#[test]
fn a_scan_neither_becomes_an_amount_nor_presses_a_button() {
    let mut checkout = run(
        "@supervisor",
        "!PayIn [reason=reason-other-income] [amount=5.00] <End>",
    );
    checkout
        .then("{10001} <Enter> {10001} <Tab>", "Amount: <5.00>\n")
        .then("<Shift+Tab> {10001} <Enter>", "That code was not used")
        .assert_received("pay-in", 0);
    assert_eq!(sold_codes(&checkout), [""; 0]);
    checkout.run_script("<Ctrl+Enter>");
    checkout.assert_received("pay-in", 1);
}

#[test]
fn a_busy_sheet_is_not_submitted_twice() {
    let script = "!PayIn [amount=5.00] [reason=reason-other-income] @hold [submit] [submit] <Enter> @release";
    let checkout = run("@supervisor", script);
    let state = checkout.lane();
    let pay_ins = state.executed.iter().filter(|sent| sent.name() == "pay-in");
    assert_eq!(pay_ins.count(), 1);
    checkout.assert_no_sheet();
}

#[test]
fn escape_asks_before_discarding_input() {
    let mut checkout = run("@cashier", "!PayIn <Esc>");
    checkout.assert_no_sheet();
    checkout
        .then("!PayIn 5.00 <Esc>", "Discard what you entered?")
        .then("<Enter>", "Amount: <5.00>");
    checkout.run_script("<Esc> [discard]");
    checkout.assert_no_sheet();
}

#[test]
fn a_refusal_keeps_the_input() {
    let mut checkout = run(
        "@supervisor",
        "!PayIn [amount=0] [reason=reason-other-income] [submit]",
    );
    checkout.assert_texts(&["Refused: ", "Reason: <Other income>"]);
    checkout.run_script("[amount=5.00] [submit]");
    checkout.assert_no_sheet();
}

#[test]
fn a_sheet_resumes_after_its_approval() {
    let mut checkout = run(
        "@cashier",
        "!PayOut [amount=80.00] [reason=reason-bill] [submit]",
    );
    assert_ne!(checkout.model.screen_state(), ScreenState::Sheet);
    checkout
        .then("<Esc>", "Amount: <80.00>")
        .then("[submit] 201 <Enter> 2222 <Enter>", "$80.00");
    assert_eq!(checkout.model.screen_state(), ScreenState::Sale);
}

#[test]
fn a_locked_register_shows_a_sheet_only_to_the_employee_who_opened_it() {
    let mut checkout = run("@cashier", "!PayIn 5.00 !Lock");
    assert!(checkout.model.sheet().is_none());
    checkout.then("1234 <Enter>", "Amount: <5.00>");
    checkout.run_script("!Lock <Esc> 201 <Enter> 2222 <Enter>");
    assert_eq!(checkout.model.screen_state(), ScreenState::Sale);
    checkout.assert_no_sheet();
}

#[test]
fn field_values_stay_out_of_debug_output() {
    let checkout = run("@cashier", "!PayIn 86427");
    checkout.assert_shows("86427");
    assert!(!format!("{:?}", checkout.model).contains("86427"));
}

const TWO_SALES: &str =
    "{10001} <Enter> <Shift+F12> {10004} <Enter> {10012} <Enter> <Shift+F12> !Receipts";

fn listed(checkout: &TestCheckout) -> Vec<String> {
    let page = checkout.model.sheet_page().unwrap();
    let ids = page
        .controls()
        .into_iter()
        .map(|control| control.id().to_owned());
    ids.filter(|id| id.starts_with("1-")).collect()
}

#[test]
fn receipts_are_listed_newest_first_and_found_by_number_amount_item_or_day() {
    let mut checkout = run("@cashier", TWO_SALES);
    assert_eq!(listed(&checkout), ["1-000002", "1-000001"]);
    let newest = checkout.model.current_receipt().unwrap().clone();
    let item = newest.lines[0].description.to_uppercase().replace(' ', "~");
    let day = checkout.model.locale().format_date(newest.day);
    for (text, expected) in [
        ("000001", &["1-000001"][..]),
        (&format!("${}", newest.totals.total), &["1-000002"]),
        (&item, &["1-000002"]),
        ("{10001}", &["1-000001"]),
        (&day, &["1-000002", "1-000001"]),
        ("2020-01-01", &[]),
    ] {
        checkout.run_script(&format!("[search={text}]"));
        assert_eq!(listed(&checkout), expected, "{text}");
    }
}

#[test]
fn a_listed_receipt_can_be_emailed_returned_and_voided() {
    let mut checkout = run("@supervisor", TWO_SALES);
    checkout.run_script("[1-000001] [email] ada@example.com <Enter>");
    checkout.assert_received("email", 1);
    checkout.then("[return]", "looking at receipt 1-000001");
    checkout.run_script("<Esc> !Receipts [void] [reason=reason-mistake] [submit]");
    checkout.assert_received("void-receipt", 1);
}

#[test]
fn editing_a_customer_sends_only_what_changed() {
    let mut checkout = run("@supervisor", "<F5> eva <Enter> !EditCustomer");
    checkout.assert_shows("Name: <Eva Lind>");
    checkout.run_script("[phone=555~0199] @hold [submit]");
    let state = checkout.lane();
    let Some((_, Command::Customer(CustomerCommand::EditCustomer { fields, .. }))) =
        state.deferred.last()
    else {
        panic!("{:?}", state.deferred);
    };
    assert_eq!(Vec::from_iter(fields.values()), ["555 0199"]);
}
