//! Data-driven tests for `update`. Each test specifies the cashier's input and the expected state of the
//! model. See `harness` for the script syntax.

mod day;
mod harness;
mod items;
mod lane;
mod payments;
mod reachability;
mod setup;
mod sheets;
mod staff;
mod type_ahead;

use expect_test::{Expect, expect};

use harness::{TestCheckout, as_supervisor, check, check_script_on, check_supervisor};

/// Runs a script with nobody signed in.
#[track_caller]
fn check_signed_out(script: &str, expected: Expect) {
    check_script_on(TestCheckout::new(), script, &expected);
}

#[test]
fn signing_in_requires_a_number_and_a_pin() {
    check_signed_out(
        "",
        expect![[r#"
        SignIn
    "#]],
    );
    check_signed_out(
        "101 <Enter> 1234 <Enter>",
        expect![[r#"
        Sale
    "#]],
    );
    check_signed_out(
        "101 <Enter> <Enter>",
        expect![[r#"
        SignIn
    "#]],
    );
    check_signed_out(
        "101 <Enter> 12 <Esc> <Esc>",
        expect![[r#"
        SignIn
    "#]],
    );
    check_signed_out(
        "101 <Enter> 9999 <Enter>",
        expect![[r#"
        SignIn
        Refused: That employee ID and PIN do not match.
    "#]],
    );
    check_signed_out(
        "101 <Enter> 9999 <Enter> 101 <Enter> 1234 <Enter>",
        expect![[r#"
        Sale
    "#]],
    );
    // The first item may be scanned while the PIN is still being checked.
    check_signed_out(
        "@hold 101 <Enter> 1234 <Enter> {10001} <Enter> @release",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
}

#[test]
fn items_are_scanned_with_and_without_a_quantity() {
    check(
        "3*{10001} <Enter>",
        expect![[r#"
        Sale
        > 3 Whole wheat bread 500 g
        due 8.56
    "#]],
    );
    check(
        "3~x~{10001} <Enter>",
        expect![[r#"
        Sale
        > 3 Whole wheat bread 500 g
        due 8.56
    "#]],
    );
    // A quantity entered on its own applies to the next item.
    check(
        "3* <Enter> {10001} <Enter>",
        expect![[r#"
        Sale
        > 3 Whole wheat bread 500 g
        due 8.56
    "#]],
    );
    check(
        "0,5*4011 <Enter>",
        expect![[r#"
        Sale
        > 0.500 kg Bananas
        due 0.82
    "#]],
    );
    check(
        "400 <Backspace> 1",
        expect![[r#"
        Sale
        typed 401
    "#]],
    );
    check(
        "400 <Esc>",
        expect![[r#"
        Sale
    "#]],
    );
    // An implausibly large quantity must be confirmed.
    check(
        "400*{10001} <Enter>",
        expect![[r#"
        Sale
        Info: Quantity 400?
    "#]],
    );
    check(
        "400*{10001} <Enter> <Enter>",
        expect![[r#"
        Sale
        > 400 Whole wheat bread 500 g
        due 1141.11
    "#]],
    );
}

#[test]
fn refused_scans_stay_until_they_are_handled() {
    check(
        "777 <Enter> {10001} <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        not sold: 777
        due 2.85
    "#]],
    );
    check(
        "777 <Enter> {10001} <Enter> <F12>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        not sold: 777
        due 2.85
    "#]],
    );
    check(
        "777 <Enter> {10001} <Enter> <F12> <F12>",
        expect![[r#"
        RefusedScans: cash 2.85?
        > 1 Whole wheat bread 500 g
        not sold: 777
        due 2.85
    "#]],
    );
    check(
        "777 <Enter> {10001} <Enter> <F12> <F12> <F12>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 0.00
    "#]],
    );
    // An unknown name is refused, but a matching prefix sells the item.
    check(
        "quince <Enter>",
        expect![[r#"
        Sale
        not sold: quince
        due 0.00
    "#]],
    );
    check(
        "mil <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]],
    );
}

#[test]
fn an_age_prompt_blocks_later_scans() {
    check(
        "{10007} <Enter> {10001} <Enter> {10002} <Enter>",
        expect![[r#"
        Prompt
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        waiting 2000000100012 2000000100029
    "#]],
    );
    // A bare Enter, as sent by a scanner, does not answer the prompt.
    check(
        "{10007} <Enter> {10001} <Enter> <Enter> <Enter>",
        expect![[r#"
        Prompt
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        waiting 2000000100012
    "#]],
    );
    check(
        "{10007} <Enter> {10001} <Enter> {10002} <Enter> 1 <Enter>",
        expect![[r#"
        Sale
        1 Red wine Rioja 0.75 l
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 12.61
    "#]],
    );
    check(
        "{10007} <Enter> {10001} <Enter> 2 <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Not added: Red wine Rioja 0.75 l
    "#]],
    );
    check(
        "{10007} <Enter> {10001} <Enter> <Esc>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Not added: Red wine Rioja 0.75 l
    "#]],
    );
    // Once the age is confirmed, it is not asked for again in this sale.
    check(
        "{10007} <Enter> 12/31/1999 <Enter> {10007} <Enter>",
        expect![[r#"
        Sale
        1 Red wine Rioja 0.75 l
        > 1 Red wine Rioja 0.75 l
        due 17.30
    "#]],
    );
    check(
        "{10007} <Enter> 2015-12-31 <Enter>",
        expect![[r#"
        Prompt
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        due 0.00
        Refused: The customer is under the minimum age.
    "#]],
    );
}

#[test]
fn prompts_for_a_price_serial_number_or_kit_component() {
    check(
        "{10016} <Enter>",
        expect![[r#"
        Prompt
        Price: Bunch of flowers
    "#]],
    );
    check(
        "{10016} <Enter> {10004} <Enter>",
        expect![[r#"
        Prompt
        Price: Bunch of flowers
        waiting 2000000100043
    "#]],
    );
    check(
        "{10016} <Enter> 4,00 <Enter>",
        expect![[r#"
        Sale
        > 1 Bunch of flowers
        due 4.33
    "#]],
    );
    check(
        "{10017} <Enter> SN-1 <Enter>",
        expect![[r#"
        Sale
        > 1 Kettle 1.7 l
        due 43.19
    "#]],
    );
    check(
        "{10018} <Enter> {10004} <Enter>",
        expect![[r#"
        Prompt
        KitComponent { left: 1, options: "Butter 250 g, Coffee beans 500 g" }: Butter and coffee
    "#]],
    );
    check(
        "{10018} <Enter> {10004} <Enter> {10010} <Enter>",
        expect![[r#"
        Sale
        > 1 Butter and coffee
        due 6.14
    "#]],
    );
}

#[test]
fn prompts_for_a_weight_and_never_reads_a_barcode_as_one() {
    check(
        "4131 <Enter>",
        expect![[r#"
        Prompt
        Weight(Kilogram): Apples Fuji
    "#]],
    );
    check(
        "4131 <Enter> 1,2 <Enter>",
        expect![[r#"
        Sale
        > 1.200 kg Apples Fuji
        due 3.43
    "#]],
    );
    // The weight is typed before the prompt appears.
    check(
        "@hold 4131 <Enter> 1,2 <Enter> @release",
        expect![[r#"
        Sale
        > 1.200 kg Apples Fuji
        due 3.43
    "#]],
    );
    // Pressing Enter without typing a weight reads the scale again, if a scale is attached.
    check(
        "4131 <Enter> <Enter>",
        expect![[r#"
        Prompt
        Weight(Kilogram): Apples Fuji
    "#]],
    );
    check(
        "4131 <Enter> {10001} <Enter> 1.2 <Enter>",
        expect![[r#"
        Sale
        1.200 kg Apples Fuji
        > 1 Whole wheat bread 500 g
        due 6.28
    "#]],
    );
    check(
        "4131 <Enter> 12 <Esc>",
        expect![[r#"
        Prompt
        Weight(Kilogram): Apples Fuji
    "#]],
    );
}

#[test]
fn lines_can_be_selected_changed_and_voided() {
    check(
        "{10001} <Enter> {10002} <Enter> <Up>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        1 Milk 1 l
        due 3.96
    "#]],
    );
    check(
        "{10001} <Enter> {10002} <Enter> <Up> 4 <F3>",
        expect![[r#"
        Sale
        > 4 Whole wheat bread 500 g
        1 Milk 1 l
        due 12.52
    "#]],
    );
    check(
        "{10001} <Enter> {10002} <Enter> <F3> 2 <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 2 Milk 1 l
        due 5.08
    "#]],
    );
    check(
        "{10001} <Enter> {10002} <Enter> <F3> <Esc>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
    "#]],
    );
    // The selection moves to the neighboring line.
    check(
        "{10001} <Enter> {10002} <Enter> {10003} <Enter> <Home> <F4>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        1 Yogurt strawberry 150 g
        due 2.02
        Info: Voided: Whole wheat bread 500 g
    "#]],
    );
    // Pressing the same key again restores the line.
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F4> <F4>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 2 Milk 1 l
        due 5.08
    "#]],
    );
    // A barcode scanned while a form is open sells the item.
    check(
        "{10001} <Enter> <F3> {10004} <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Butter 250 g
        due 5.40
    "#]],
    );
    check(
        "<F3>",
        expect![[r#"
        Sale
        Refused: There is no open sale.
    "#]],
    );
    check(
        "<F4>",
        expect![[r#"
        Sale
        Refused: There is no open sale.
    "#]],
    );
    // A quantity that looks like an item code must be confirmed.
    check(
        "{10001} <Enter> 4011 <F3>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Quantity 4011?
    "#]],
    );
    check(
        "{10001} <Enter> 4011 <F3> <F3>",
        expect![[r#"
        Sale
        > 4011 Whole wheat bread 500 g
        due 11442.48
    "#]],
    );
    // The quantity key applies to the item scanned just before the key press, no matter how slow the lane is.
    check(
        "@hold {10001} <Enter> {10002} <Enter> 3 <F3> @release",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 3 Milk 1 l
        due 6.19
    "#]],
    );
}

#[test]
fn a_price_override_requires_a_reason_and_permission() {
    check(
        "{10001} <Enter> 2,00 <F6>",
        expect![[r#"
            Reason?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter>",
        expect![[r#"
        PIN of a Supervisor?
        > 1 Whole wheat bread 500 g
        due 2.85
        asked: Price override · Whole wheat bread 500 g · −$0.80 (Damaged or short-dated)
    "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> 201 <Enter> 2222 <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.05
        Info: Sam Ortega approved.
    "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> 201 <Enter> 3333 <Enter>",
        expect![[r#"
        PIN of a Supervisor?
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: That employee ID and PIN do not match.
        asked: Price override · Whole wheat bread 500 g · −$0.80 (Damaged or short-dated)
    "#]],
    );
    // Scanning another item does not withdraw the approval request.
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> {10002} <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
        asked: Price override · Whole wheat bread 500 g · −$0.80 (Damaged or short-dated)
    "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> {10002} <Enter> !Approvals 201 <Enter> 2222 <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        1 Milk 1 l
        due 3.16
        Info: Sam Ortega approved.
    "#]],
    );
    check(
        "!Approvals",
        expect![[r#"
        Sale
        Info: No approvals are pending.
    "#]],
    );
    check_supervisor(
        "{10001} <Enter> <F6> 1 <Enter> 2.00 <Enter> 2 <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.05
    "#]],
    );
    check_supervisor(
        "{10001} <Enter> 10% <F6> <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.57
    "#]],
    );
    check_supervisor(
        "{10001} <Enter> <F6> 4 <Enter> 10 <Enter> <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.57
    "#]],
    );
}

#[test]
fn voiding_a_sale_requires_an_explicit_choice() {
    check(
        "{10001} <Enter> !VoidSale",
        expect![[r#"
            Reason?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "{10001} <Enter> !VoidSale <Enter>",
        expect![[r#"
            Reason?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "{10001} <Enter> !VoidSale {10002} <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
    "#]],
    );
    check(
        "{10001} <Enter> !VoidSale 3 <Enter>",
        expect![[r#"
        Sale
        Info: The sale was voided: Rung up by mistake
    "#]],
    );
    check(
        "!VoidSale",
        expect![[r#"
        More menu
        Refused: There is no open sale.
    "#]],
    );
}

#[test]
fn cash_is_taken_exactly_or_with_change() {
    check(
        "{10001} <Enter> <F12>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    check(
        "{10001} <Enter> <F12> <F12>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 0.00
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 2,85 <Enter>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 0.00
    "#]],
    );
    check(
        "{10001} <Enter> 20 <F12>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 17.15
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 1 <Enter>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 1.85
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 1 <Enter> <F12>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 0.00
    "#]],
    );
    check(
        "{10001} <Enter> <F12> <Esc>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    // Esc clears the input but never voids a tender.
    check(
        "{10001} <Enter> <F12> 1 <Enter> 77 <Esc>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 1.85
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 1 <Enter> <Esc>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 1.85
        Info: A payment has already been made.
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 1 <Enter> !VoidLast",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Refund $1.00 (Cash)
    "#]],
    );
    check(
        "<F12>",
        expect![[r#"
            Sale
            Refused: There is nothing to pay for in this sale.
        "#]],
    );
    // An implausible amount must be confirmed.
    check(
        "{10001} <Enter> <F12> 3000 <Enter>",
        expect![[r#"
        LargeCash: cash 3000.00?
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 3000 <Enter> <Enter>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 2997.15
    "#]],
    );
}

#[test]
fn repeated_key_presses_take_payment_only_once() {
    check(
        "{10001} <Enter> <F12> @hold <F12> <F12> <F12> @release",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 0.00
    "#]],
    );
}

#[test]
fn a_barcode_is_never_read_as_an_amount() {
    check(
        "{10001} <Enter> <F12> {10002} <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 1 <Enter> {10002} <Enter>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        not sold: 2000000100029
        due 1.85
    "#]],
    );
}

#[test]
fn payment_waits_for_earlier_scans() {
    check(
        "@hold {10001} <Enter> {10002} <Enter> <F12>",
        expect![[r#"
        Sale
        waiting 2000000100029
    "#]],
    );
    check(
        "@hold {10001} <Enter> {10002} <Enter> <F12> @release",
        expect![[r#"
        Paying
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
    "#]],
    );
    check(
        "@hold {10001} <Enter> {10002} <Enter> <F12> <F12> @release",
        expect![[r#"
        TotalChanged: cash 3.96?
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
    "#]],
    );
}

#[test]
fn card_payments_wait_for_the_terminal() {
    check(
        "{10001} <Enter> <F11>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    check(
        "{10001} <Enter> 1 <F11>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    check(
        "{10001} <Enter> <F11> <Esc>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    // Scans are queued during the card payment.
    check(
        "{10001} <Enter> <F11> {10002} <Enter>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        waiting 2000000100029
    "#]],
    );
}

#[test]
fn scanning_starts_the_next_sale() {
    check(
        "{10001} <Enter> 20 <F12> <Enter>",
        expect![[r#"
        Sale
    "#]],
    );
    check(
        "{10001} <Enter> 20 <F12> <Esc>",
        expect![[r#"
        Sale
    "#]],
    );
    check(
        "{10001} <Enter> 20 <F12> {10002} <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
        Info: Last sale: change $17.15
    "#]],
    );
    // The change due stays visible even if the next item is scanned before the payment is confirmed.
    check(
        "{10001} <Enter> <F12> @hold 20 <Enter> {10002} <Enter> @release",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
        Info: Last sale: change $17.15
    "#]],
    );
}

#[test]
fn customers_are_found_by_name_and_number() {
    check(
        "{10010} <Enter> <F5> eva <Enter>",
        expect![[r#"
        Sale
        > 1 Coffee beans 500 g
        due 7.66
        Info: Customer: Eva Lind
    "#]],
    );
    check(
        "{10010} <Enter> 0123 <F5>",
        expect![[r#"
        Sale
        > 1 Coffee beans 500 g
        due 7.66
        Info: Customer: Eva Lind
    "#]],
    );
    check(
        "<F5> zzz",
        expect![[r#"
        Customers: New customer
        typed zzz
    "#]],
    );
    check(
        "<F5> eva <Enter> <F5>",
        expect![[r#"
            Customer menu
            due 0.00
        "#]],
    );
}

#[test]
fn items_are_found_by_name() {
    check(
        "milk",
        expect![[r#"
        Items { purpose: Sell, quantity: None, auto_opened: true }: Milk 1 l
        typed milk
    "#]],
    );
    check(
        "milk <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]],
    );
    check(
        "2*milk <Enter>",
        expect![[r#"
        Sale
        > 2 Milk 1 l
        due 2.23
    "#]],
    );
    check(
        "<F2> milk <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]],
    );
    check(
        "milk <F2> <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]],
    );
    // Down picks the second search result.
    check(
        "<F2> ol <Down> <Enter>",
        expect![[r#"
        Sale
        > 1 Cola 0.5 l
        due 1.86
    "#]],
    );
    check(
        "<F2> nothing <Enter>",
        expect![[r#"
        Items { purpose: Sell, quantity: None, auto_opened: false }: 
        typed nothing
    "#]],
    );
    check(
        "milk <Esc>",
        expect![[r#"
        Sale
    "#]],
    );
    check(
        "<F2> {10002} <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]],
    );
}

#[test]
fn sales_can_be_suspended() {
    check(
        "{10001} <Enter> <F7>",
        expect![[r#"
        Sale
        Info: On hold as S1-1
    "#]],
    );
    check(
        "<F7>",
        expect![[r#"
        Sale
        Info: No sales are on hold.
    "#]],
    );
    check(
        "{10001} <Enter> <F7> {10002} <Enter> <F7> <F7>",
        expect![[r#"
        SuspendedSales: S1-1, S1-2
    "#]],
    );
}

#[test]
fn items_can_be_returned_with_a_receipt() {
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F12> <F12> !LastReceipt",
        expect![[r#"
        receipt 1-000001, back {}
    "#]],
    );
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F12> <F12> !LastReceipt 2 <Enter>",
        expect![[r#"
        receipt 1-000001, back {2: 1000}
    "#]],
    );
    // Enter returns the selection with the highlighted reason.
    let checkout = as_supervisor(
        "2*{10002} <Enter> <F12> <F12> !LastReceipt 1 <Enter> @hold <Right> <Right> <Enter>",
    );
    let sent = checkout.model.in_flight.as_ref();
    assert_eq!(
        sent.and_then(|sent| sent.command.reason()),
        Some("Defective")
    );
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F12> <F12> !LastReceipt <Enter>",
        expect![[r#"
        receipt 1-000001, back {}
        Info: Select the items to return first.
    "#]],
    );
    check(
        "9-000009 <F8>",
        expect![[r#"
        Sale
        Failed: That receipt was not found at this register.
    "#]],
    );
}

#[test]
fn panels_open_and_close_one_step_at_a_time() {
    let mut help = TestCheckout::with_cashier();
    help.run_script("<F1>");
    assert!(help.describe().starts_with("# Shortcuts\n"));
    check(
        "<F1> <F1>",
        expect![[r#"
        Sale
    "#]],
    );
    check(
        "<F1> {10002} <Enter>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]],
    );
    check(
        "!NoSale",
        expect![[r#"
            Reason?
        "#]],
    );
    check(
        "!NoSale <Esc>",
        expect![[r#"
        Drawer menu
    "#]],
    );
    check(
        "!NoSale <Esc> <Esc>",
        expect![[r#"
        More menu
    "#]],
    );
    check(
        "{10001} <Enter> !Tax <Enter>",
        expect![[r#"
            Reason?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "{10001} <Enter> !Tax <Enter> <Esc>",
        expect![[r#"
            Tax category?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "!LastReceipt",
        expect![[r#"
        Returns menu
        Info: There is no receipt yet.
    "#]],
    );
}

#[test]
fn locking_the_lane_keeps_the_sale() {
    check(
        "{10001} <Enter> !Lock",
        expect![[r#"
        Locked
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
    check(
        "{10001} <Enter> !Lock {10002} <Enter>",
        expect![[r#"
        Locked
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: This register is locked.
    "#]],
    );
    check(
        "{10001} <Enter> !Lock 1234 <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]],
    );
}

#[test]
fn coupons_and_tenders_change_the_price() {
    check(
        "{10004} <Enter> SPRING <Enter>",
        expect![[r#"
        Sale
        > 1 Butter 250 g
        due 1.52
        Info: Coupon: SPRING
    "#]],
    );
    // The first attempt to pay shows the cash price, and the second takes the payment.
    check(
        "{10014} <Enter> <F12> <F12>",
        expect![[r#"
            TotalChanged: cash 1.46?
            > 1 Dish soap 500 ml
            due 1.46
        "#]],
    );
    check(
        "{10014} <Enter> <F12> <F12> <F12>",
        expect![[r#"
        ChangeDue
        receipt 1-000001, change 0.00
    "#]],
    );
}

#[test]
fn signing_out_is_refused_while_a_sale_is_open() {
    check(
        "!SignOut",
        expect![[r#"
        SignIn
    "#]],
    );
    check(
        "{10001} <Enter> !SignOut",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: A sale is open.
    "#]],
    );
}
