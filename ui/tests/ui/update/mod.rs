//! Data-driven tests for `update`. Each test specifies the cashier's input and the expected state of the
//! model. See `support::script` for the syntax.

mod day;
mod forms;
mod harness;
mod items;
mod keys;
mod lane;
mod paper;
mod payments;
mod reachability;
mod rows;
mod scans;
mod setup;
mod sheets;
mod staff;
mod type_ahead;
mod values;

use expect_test::expect;

use harness::{as_cashier, check};

#[test]
fn signing_in_requires_a_number_and_a_pin() {
    check(expect![[r#"
        $ @nobody
        SignIn
        + 101 <Enter> 1234 <Enter>
        Sale
        $ @nobody 101 <Enter> <Enter>
        SignIn
        $ @nobody 101 <Enter> 12 <Esc> <Esc>
        SignIn
        $ @nobody 101 <Enter> 9999 <Enter>
        SignIn
        Refused: That employee ID and PIN do not match.
        + 101 <Enter> 1234 <Enter>
        Sale
    "#]]);
    // The first item may be scanned while the PIN is still being checked.
    check(expect![[r#"
        $ @nobody @hold 101 <Enter> 1234 <Enter> {10001} <Enter> @release
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]]);
}

#[test]
fn items_are_scanned_with_and_without_a_quantity() {
    check(expect![[r#"
        $ 3*{10001} <Enter>
        Sale
        > 3 Whole wheat bread 500 g
        due 8.56
        $ 3~x~{10001} <Enter>
        Sale
        > 3 Whole wheat bread 500 g
        due 8.56
    "#]]);
    // A quantity entered on its own applies to the next item.
    check(expect![[r#"
        $ 3* <Enter> {10001} <Enter>
        Sale
        > 3 Whole wheat bread 500 g
        due 8.56
        $ 0,5*4011 <Enter>
        Sale
        > 0.500 kg Bananas
        due 0.82
        $ 400 <Backspace> 1
        Sale
        typed 401
        $ 400 <Esc>
        Sale
    "#]]);
    // An implausibly large quantity must be confirmed.
    check(expect![[r#"
        $ 400*{10001} <Enter>
        Prompt
        Confirm (Quantity 400?): Sell 400
        + <Enter> 400 <Esc> <Ctrl+Y>
        Sale
        > 400 Whole wheat bread 500 g
        due 1141.11
    "#]]);
}

#[test]
fn refused_scans_stay_until_they_are_handled() {
    check(expect![[r#"
        $ 77000071 <Enter> {10001} <Enter>
        Sale
        > 1 Whole wheat bread 500 g
        not sold: 77000071
        due 2.85
        + <Shift+F12>
        Sale
        > 1 Whole wheat bread 500 g
        not sold: 77000071
        due 2.85
        Refused: Sell or dismiss each red scan first. Ctrl+N dismisses one.
        + <Ctrl+N>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        + <Shift+F12>
        ChangeDue
        receipt 1-000001, change 0.00
    "#]]);
    // An unknown name is refused, but a matching prefix sells the item.
    check(expect![[r#"
        $ quince <Enter>
        Sale
        not sold: 
        due 0.00
        $ mil <Enter>
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]]);
}

#[test]
fn an_age_prompt_blocks_later_scans() {
    check(expect![[r#"
        $ {10007} <Enter> {10001} <Enter> {10002} <Enter>
        Prompt
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        waiting 2000000100012 2000000100029
    "#]]);
    // A bare Enter, as sent by a scanner, does not answer the prompt.
    check(expect![[r#"
        $ {10007} <Enter> {10001} <Enter> <Enter> <Enter>
        Prompt
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        waiting 2000000100012
        $ {10007} <Enter> {10001} <Enter> {10002} <Enter> 1 <Enter>
        Sale
        1 Red wine Rioja 0.75 l
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 12.62
        $ {10007} <Enter> {10001} <Enter> 2 <Enter>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Not added: Red wine Rioja 0.75 l
        $ {10007} <Enter> {10001} <Enter> <Esc>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Not added: Red wine Rioja 0.75 l
    "#]]);
    // Once the age is confirmed, it is not asked for again in this sale.
    check(expect![[r#"
        $ {10007} <Enter> 12/31/1999 <Enter> {10007} <Enter>
        Sale
        > 2 Red wine Rioja 0.75 l
        due 17.30
        $ {10007} <Enter> 2015-12-31 <Enter>
        Prompt
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        due 0.00
        Refused: The customer is under the minimum age.
    "#]]);
}

#[test]
fn prompts_for_a_price_serial_number_or_kit_component() {
    check(expect![[r#"
        $ {10016} <Enter>
        Prompt
        Price: Bunch of flowers
        + 4,00 <Ctrl+Enter>
        Sale
        > 1 Bunch of flowers
        due 4.33
        $ {10017} <Enter> SN-1 <Enter>
        Sale
        > 1 Kettle 1.7 l
        due 43.19
        $ {10018} <Enter> {10004} <Enter>
        Prompt
        KitComponent { left: 1, options: "Butter 250 g, Coffee beans 500 g" }: Butter and coffee
        + {10010} <Enter>
        Sale
        > 1 Butter and coffee
        due 6.14
    "#]]);
}

#[test]
fn prompts_for_a_weight_and_never_reads_a_barcode_as_one() {
    check(expect![[r#"
        $ 4131 <Enter>
        Prompt
        Weight(Kilogram): Apples Fuji
        + 1,2 <Ctrl+Enter>
        Sale
        > 1.200 kg Apples Fuji
        due 3.43
    "#]]);
    // A weight that is committed before its label appears is questioned.
    check(expect![[r#"
        $ @hold 4131 <Enter> 1,2 <Ctrl+Enter> @release
        Prompt
        Confirm (Is this what you meant?): Sell 1.200 kg, $4.19
        + <Ctrl+Y>
        Sale
        > 1.200 kg Apples Fuji
        due 3.43
    "#]]);
    // Pressing Enter without typing a weight reads the scale again, if a scale is attached.
    check(expect![[r#"
        $ 4131 <Enter> <Enter>
        Prompt
        Weight(Kilogram): Apples Fuji
        $ 4131 <Enter> {10001} <Enter> 1.2 <Ctrl+Enter>
        Sale
        1.200 kg Apples Fuji
        > 1 Whole wheat bread 500 g
        due 6.28
        $ 4131 <Enter> 12 <Esc>
        Prompt
        Weight(Kilogram): Apples Fuji
    "#]]);
}

#[test]
fn lines_can_be_selected_changed_and_voided() {
    check(expect![[r#"
        $ {10001} <Enter> {10002} <Enter> <Up>
        Sale
        > 1 Whole wheat bread 500 g
        1 Milk 1 l
        due 3.97
        + 4 <F3>
        Sale
        1 Milk 1 l
        > 4 Whole wheat bread 500 g
        due 12.53
        $ {10001} <Enter> {10002} <Enter> <F3> 2 <Ctrl+Enter>
        Sale
        1 Whole wheat bread 500 g
        > 2 Milk 1 l
        due 5.08
        $ {10001} <Enter> {10002} <Enter> <F3> <Esc>
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.97
    "#]]);
    // The selection moves to the neighboring line.
    check(expect![[r#"
        $ {10001} <Enter> {10002} <Enter> {10003} <Enter> <Home> <F4>
        Sale
        > 1 Milk 1 l
        1 Yogurt strawberry 150 g
        due 2.02
        Info: Voided: Whole wheat bread 500 g
    "#]]);
    // A void can be undone.
    check(expect![[r#"
        $ {10001} <Enter> 2*{10002} <Enter> <F4> <Ctrl+Z>
        Sale
        1 Whole wheat bread 500 g
        > 2 Milk 1 l
        due 5.08
        $ <F3>
        Sale
        Refused: There is no open sale.
        $ <F4>
        Sale
        Refused: There is no open sale.
    "#]]);
    // A code is not a quantity.
    check(expect![[r#"
        $ {10001} <Enter> 4011 <F3>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: That number looks like a code. For such a quantity, add the item, then choose Quantity.
        + 401 <F3> <Ctrl+Y>
        Sale
        > 401 Whole wheat bread 500 g
        due 1143.96
    "#]]);
    // The quantity key applies to the item scanned just before the key press, no matter how slow the lane is.
    check(expect![[r#"
        $ @hold {10001} <Enter> {10002} <Enter> 3 <F3> @release
        Sale
        1 Whole wheat bread 500 g
        > 3 Milk 1 l
        due 6.20
    "#]]);
}

#[test]
fn a_price_override_requires_a_reason_and_permission() {
    check(expect![[r#"
        $ {10001} <Enter> 2,00 <F6> <Ctrl+Enter>
        PIN of a Supervisor?
        > 1 Whole wheat bread 500 g
        due 2.85
        asked: Price override · Whole wheat bread 500 g · −$0.80 (Shelf tag price)
        + 201 <Enter> 2222 <Enter>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.05
        Info: Sam Ortega approved.
        $ {10001} <Enter> 2,00 <F6> <Ctrl+Enter> 201 <Enter> 3333 <Enter>
        PIN of a Supervisor?
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: That employee ID and PIN do not match.
        asked: Price override · Whole wheat bread 500 g · −$0.80 (Shelf tag price)
    "#]]);
    // Scanning another item does not withdraw the approval request.
    check(expect![[r#"
        $ {10001} <Enter> 2,00 <F6> <Ctrl+Enter> {10002} <Enter>
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.97
        asked: Price override · Whole wheat bread 500 g · −$0.81 (Shelf tag price)
        + !Approvals 201 <Enter> 2222 <Enter>
        Sale
        1 Milk 1 l
        > 1 Whole wheat bread 500 g
        due 3.16
        Info: Sam Ortega approved.
        $ !Approvals
        Sale
        Info: No approvals are pending.
        $ @supervisor {10001} <Enter> <F6> [kind=price] [price=2.00] <Ctrl+Enter>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.05
        $ @supervisor {10001} <Enter> 10% <F6> <Ctrl+Enter>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.57
        $ @supervisor {10001} <Enter> <F6> 10 <Enter> <Ctrl+Enter>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.57
    "#]]);
}

#[test]
fn voiding_a_sale_requires_an_explicit_choice() {
    check(expect![[r#"
        $ {10001} <Enter> !VoidSale 3 <Enter>
        Sale
        Info: The sale was voided: Rung up by mistake
        $ !VoidSale
        More menu
        Refused: There is no open sale.
    "#]]);
}

#[test]
fn cash_is_taken_exactly_or_with_change() {
    check(expect![[r#"
        $ {10001} <Enter> <F12>
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        + <F12>
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        + <Shift+F12>
        ChangeDue
        receipt 1-000001, change 0.00
        $ {10001} <Enter> <F12> 2,85 <F12>
        ChangeDue
        receipt 1-000001, change 0.00
        $ {10001} <Enter> 20.00 <F12>
        ChangeDue
        receipt 1-000001, change 17.15
        $ {10001} <Enter> <F12> 1.00 <F12>
        Paying
        > 1 Whole wheat bread 500 g
        due 1.85
        + <Shift+F12>
        ChangeDue
        receipt 1-000001, change 0.00
        $ {10001} <Enter> <F12> <Esc>
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
    "#]]);
    // Esc clears the input but never voids a tender.
    check(expect![[r#"
        $ {10001} <Enter> <F12> 1.00 <F12> 77 <Esc>
        Paying
        > 1 Whole wheat bread 500 g
        due 1.85
        $ {10001} <Enter> <F12> 1.00 <F12> <Esc>
        Paying
        > 1 Whole wheat bread 500 g
        due 1.85
        Info: A payment has already been made.
        $ {10001} <Enter> <F12> 1.00 <F12> !VoidLast
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        Reminder: Refund $1.00 (Cash)
        $ <F12>
        Sale
        Refused: There is nothing to pay for in this sale.
    "#]]);
    // An implausible amount must be confirmed.
    check(expect![[r#"
        $ {10001} <Enter> <F12> 3000.00 <F12>
        Prompt
        Confirm ($3000.00 for $2.85?): Take $3000.00, change $2997.15
        > 1 Whole wheat bread 500 g
        due 2.85
        + <Ctrl+Y>
        ChangeDue
        receipt 1-000001, change 2997.15
    "#]]);
}

#[test]
fn scanning_starts_the_next_sale() {
    check(expect![[r#"
        $ {10001} <Enter> 20.00 <F12> <Enter>
        Sale
        Reminder: Last sale: change $17.15
        $ {10001} <Enter> 20.00 <F12> <Esc>
        Sale
        Reminder: Last sale: change $17.15
        $ {10001} <Enter> 20.00 <F12> {10002} <Enter>
        Sale
        > 1 Milk 1 l
        due 1.11
        Reminder: Last sale: change $17.15
    "#]]);
    // The change due stays visible even if the next item is scanned before the payment is confirmed.
    check(expect![[r#"
        $ {10001} <Enter> <F12> @hold 20.00 <F12> {10002} <Enter> @release
        Sale
        > 1 Milk 1 l
        due 1.11
        Reminder: Last sale: change $17.15
    "#]]);
}

#[test]
fn customers_are_found_by_name_and_number() {
    check(expect![[r#"
        $ {10010} <Enter> <F5> eva <Enter>
        Sale
        > 1 Coffee beans 500 g
        due 7.66
        Info: Customer: Eva Lind
        $ {10010} <Enter> 0123 <F5>
        Sale
        > 1 Coffee beans 500 g
        due 7.66
        Info: Customer: Eva Lind
        $ <F5> zzz
        Customers: New customer
        typed zzz
        $ <F5> eva <Enter> <F5>
        Customer menu
        due 0.00
    "#]]);
}

#[test]
fn items_are_found_by_name() {
    check(expect![[r#"
        $ milk
        Items { purpose: Sell, quantity: None, auto_opened: true }: Milk 1 l
        typed milk
        + <Enter>
        Sale
        > 1 Milk 1 l
        due 1.11
        $ 2*milk <Enter>
        Sale
        > 2 Milk 1 l
        due 2.23
        $ <F2> milk <Enter>
        Sale
        > 1 Milk 1 l
        due 1.11
        $ milk <F2> <Enter>
        Sale
        > 1 Milk 1 l
        due 1.11
    "#]]);
    // Down picks the second search result.
    check(expect![[r#"
        $ <F2> ol <Down> <Enter>
        Sale
        > 1 Cola 0.5 l
        due 1.86
        $ <F2> nothing <Enter>
        Items { purpose: Sell, quantity: None, auto_opened: false }: 
        typed nothing
        $ milk <Esc>
        Sale
    "#]]);
}

#[test]
fn sales_can_be_suspended() {
    check(expect![[r#"
        $ {10001} <Enter> <F7>
        Sale
        Info: On hold as S1-1
        $ <F7>
        Sale
        Info: No sales are on hold.
        $ {10001} <Enter> <F7> {10002} <Enter> <F7> <F7>
        SuspendedSales: Whole wheat bread 500 g, Milk 1 l
    "#]]);
}

#[test]
fn items_can_be_returned_with_a_receipt() {
    check(expect![[r#"
        $ {10001} <Enter> 2*{10002} <Enter> <Shift+F12> !LastReceipt
        looking at receipt 1-000001
        + 2 <Enter>
        receipt 1-000001, back {2: 1000}
        $ {10001} <Enter> 2*{10002} <Enter> <Shift+F12> !LastReceipt <F8> <Enter>
        receipt 1-000001, back {}
        Info: Select the items to return first.
        $ 9-000009 <F8>
        Sale
        Failed: That receipt was not found at this register.
    "#]]);
}

#[test]
fn panels_open_and_close_one_step_at_a_time() {
    as_cashier("<F1>").assert_shows("# Shortcuts\n");
    check(expect![[r#"
        $ <F1> <F1>
        Sale
        $ !Drawer <Esc>
        More menu
        $ !LastReceipt
        Returns menu
        Info: There is no receipt yet.
    "#]]);
}

#[test]
fn coupons_and_tenders_change_the_price() {
    check(expect![[r#"
        $ {10004} <Enter> SPRING <Enter>
        Sale
        > 1 Butter 250 g
        due 1.52
        Info: Coupon: SPRING
    "#]]);
    // The cash price is shown before the payment is taken.
    check(expect![[r#"
        $ {10014} <Enter> <Shift+F12>
        TotalChanged: cash 1.46?
        > 1 Dish soap 500 ml
        due 1.46
        + <Ctrl+Y>
        ChangeDue
        receipt 1-000001, change 0.00
    "#]]);
}

#[test]
fn signing_out_is_refused_while_a_sale_is_open() {
    check(expect![[r#"
        $ !SignOut
        SignIn
        $ {10001} <Enter> !SignOut
        More menu
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: A sale is open.
    "#]]);
}
