//! What happens next, as data: what a cashier enters, and what the model then is. How scripts are read: `bench`.

mod bench;
mod hurry;
mod lane;
mod places;
#[path = "../../examples/support/mod.rs"]
mod support;

use expect_test::{Expect, expect};

use bench::{Bench, check, check_in, check_supervisor};

/// Nobody is signed in yet.
#[track_caller]
fn check_new(script: &str, expected: Expect) {
    check_in(Bench::new(), script, &expected);
}

#[test]
fn signing_in_takes_a_number_and_a_pin() {
    check_new(
        "",
        expect![[r#"
        SignIn
    "#]],
    );
    check_new(
        "101 <Enter> 1234 <Enter>",
        expect![[r#"
        Sale
    "#]],
    );
    check_new(
        "101 <Enter> <Enter>",
        expect![[r#"
        SignIn
    "#]],
    );
    check_new(
        "101 <Enter> 12 <Esc> <Esc>",
        expect![[r#"
        SignIn
    "#]],
    );
    check_new(
        "101 <Enter> 9999 <Enter>",
        expect![[r#"
        SignIn
        Refused: That number and PIN do not match.
    "#]],
    );
    check_new(
        "101 <Enter> 9999 <Enter> 101 <Enter> 1234 <Enter>",
        expect![[r#"
        Sale
    "#]],
    );
    // The first item may be scanned while the PIN is still being checked.
    check_new(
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
    // The quantity alone waits for its item.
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
    // More pieces than anybody buys are asked about once more.
    check(
        "400*{10001} <Enter>",
        expect![[r#"
        Sale
        Info: 400 pieces?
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
fn what_is_not_sold_stays_until_somebody_has_dealt_with_it() {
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
        Sale
        > 1 Whole wheat bread 500 g
        not sold: 777
        due 2.85
        Refused: 1 scanned and not sold. Press again to pay all the same.
    "#]],
    );
    check(
        "777 <Enter> {10001} <Enter> <F12> <F12>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        not sold: 777
        due 2.85
    "#]],
    );
    check(
        "777 <Enter> {10001} <Enter> <F12> <F12> <F12>",
        expect![[r#"
        Change
        receipt 1-000001, change 0.00
    "#]],
    );
    // Once it is sold after all, it is dealt with: here by its name.
    check(
        "milkk <Enter>",
        expect![[r#"
        Sale
        not sold: milkk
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
fn an_age_question_holds_back_what_is_scanned_behind_it() {
    check(
        "{10007} <Enter> {10001} <Enter> {10002} <Enter>",
        expect![[r#"
        Question
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        waiting 2000000100012 2000000100029
    "#]],
    );
    // A scanner's Enter is no answer.
    check(
        "{10007} <Enter> {10001} <Enter> <Enter> <Enter>",
        expect![[r#"
        Question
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
        Info: Left out: Red wine Rioja 0.75 l
    "#]],
    );
    check(
        "{10007} <Enter> {10001} <Enter> <Esc>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Left out: Red wine Rioja 0.75 l
    "#]],
    );
    // Confirmed once, asked never again in this sale.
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
        Question
        Age { years: 18, born: "2008-11-27" }: Red wine Rioja 0.75 l
        due 0.00
        Refused: The buyer is too young for this.
    "#]],
    );
}

#[test]
fn what_else_an_item_needs_is_asked_for() {
    check(
        "{10016} <Enter>",
        expect![[r#"
        Question
        Price: Bunch of flowers
    "#]],
    );
    check(
        "{10016} <Enter> {10004} <Enter>",
        expect![[r#"
        Question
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
        Question
        Piece { left: 1, of: "Butter 250 g, Coffee beans 500 g" }: Butter and coffee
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
fn a_weight_is_asked_for_and_a_barcode_is_no_weight() {
    check(
        "4131 <Enter>",
        expect![[r#"
        Question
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
    // Typed before the lane has asked.
    check(
        "@hold 4131 <Enter> 1,2 <Enter> @release",
        expect![[r#"
        Sale
        > 1.200 kg Apples Fuji
        due 3.43
    "#]],
    );
    // Without a weight the scale is asked again, where there is one.
    check(
        "4131 <Enter> <Enter>",
        expect![[r#"
        Question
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
        Question
        Weight(Kilogram): Apples Fuji
    "#]],
    );
}

#[test]
fn lines_are_marked_changed_and_removed() {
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
    // The mark goes to the neighbour.
    check(
        "{10001} <Enter> {10002} <Enter> {10003} <Enter> <Home> <F4>",
        expect![[r#"
        Sale
        > 1 Milk 1 l
        1 Yogurt strawberry 150 g
        due 2.02
        Info: Removed: Whole wheat bread 500 g
    "#]],
    );
    // The same key brings it back.
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F4> <F4>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 2 Milk 1 l
        due 5.08
    "#]],
    );
    // A scan over an open question is a scan.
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
    // As many pieces as a code has digits: asked about once more.
    check(
        "{10001} <Enter> 4011 <F3>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: 4011 pieces?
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
    // What was scanned just before is meant, however late the lane is.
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
fn a_price_is_changed_with_a_reason_and_by_whoever_may() {
    check(
        "{10001} <Enter> 2,00 <F6>",
        expect![[r#"
            Why?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter>",
        expect![[r#"
        Approver's number?
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: That needs a supervisor.
        asked: override-price, Whole wheat bread 500 g: 2.00 instead of 2.79 (Damaged or short-dated)
    "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> 201 <Enter> 2222 <Enter>",
        expect![[r#"
        Sale
        > 1 Whole wheat bread 500 g
        due 2.05
    "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> 201 <Enter> 3333 <Enter>",
        expect![[r#"
        Approver's number?
        > 1 Whole wheat bread 500 g
        due 2.85
        Refused: That number and PIN do not match.
        asked: override-price, Whole wheat bread 500 g: 2.00 instead of 2.79 (Damaged or short-dated)
    "#]],
    );
    // The next customer's goods withdraw no question.
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> {10002} <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.96
        asked: override-price, Whole wheat bread 500 g: 2.00 instead of 2.79 (Damaged or short-dated)
    "#]],
    );
    check(
        "{10001} <Enter> 2,00 <F6> 2 <Enter> {10002} <Enter> !Approvals <Enter> 201 <Enter> 2222 <Enter>",
        expect![[r#"
        Sale
        1 Whole wheat bread 500 g
        > 1 Milk 1 l
        due 3.16
        Info: Approved.
    "#]],
    );
    check(
        "!Approvals",
        expect![[r#"
        Sale
        Info: Nobody asks for approval.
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
fn a_sale_is_voided_only_on_purpose() {
    check(
        "{10001} <Enter> !VoidSale",
        expect![[r#"
            Why?
            > 1 Whole wheat bread 500 g
            due 2.85
        "#]],
    );
    check(
        "{10001} <Enter> !VoidSale <Enter>",
        expect![[r#"
            Why?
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
        Change
        receipt 1-000001, change 0.00
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 2,85 <Enter>",
        expect![[r#"
        Change
        receipt 1-000001, change 0.00
    "#]],
    );
    check(
        "{10001} <Enter> 20 <F12>",
        expect![[r#"
        Change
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
        Change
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
    // Esc clears what is typed, and never gives back money that was taken.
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
        Info: Money was taken already.
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 1 <Enter> !TakeBack",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: Give back $1.00
    "#]],
    );
    check(
        "<F12>",
        expect![[r#"
            Sale
            Refused: There is nothing to pay for in this sale.
        "#]],
    );
    // Hardly meant.
    check(
        "{10001} <Enter> <F12> 3000 <Enter>",
        expect![[r#"
        Paying
        > 1 Whole wheat bread 500 g
        due 2.85
        Info: $3000.00 for $2.85?
    "#]],
    );
    check(
        "{10001} <Enter> <F12> 3000 <Enter> <Enter>",
        expect![[r#"
        Change
        receipt 1-000001, change 2997.15
    "#]],
    );
}

#[test]
fn money_is_taken_once_however_often_a_key_is_pressed() {
    check(
        "{10001} <Enter> <F12> @hold <F12> <F12> <F12> @release",
        expect![[r#"
        Change
        receipt 1-000001, change 0.00
    "#]],
    );
}

#[test]
fn a_barcode_is_never_money() {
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
fn paying_waits_for_what_was_scanned_before() {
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
        Change
        receipt 1-000001, change 0.00
    "#]],
    );
}

#[test]
fn cards_pay_through_the_terminal() {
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
    // What is scanned meanwhile waits.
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
fn the_next_sale_begins_by_scanning() {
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
    // Scanned before the payment was answered: the change can still be read.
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
        Info: Customer: Eva Lind
    "#]],
    );
}

#[test]
fn items_are_found_by_name() {
    check(
        "milk",
        expect![[r#"
        Items { quantity: None, as_typed: true }: Milk 1 l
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
    // The second of what was found: bread, then cola.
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
        Items { quantity: None, as_typed: false }: 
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
fn sales_are_put_aside() {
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
        Info: No sale is on hold.
    "#]],
    );
    check(
        "{10001} <Enter> <F7> {10002} <Enter> <F7> <F7>",
        expect![[r#"
        Slips: S1-1, S1-2
        Info: On hold as S1-2
    "#]],
    );
}

#[test]
fn goods_come_back_with_their_receipt() {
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
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F12> <F12> !LastReceipt 2 <Enter> <Enter>",
        expect![[r#"
            Why?
        "#]],
    );
    check(
        "{10001} <Enter> 2*{10002} <Enter> <F12> <F12> !LastReceipt <Enter>",
        expect![[r#"
        receipt 1-000001, back {}
        Info: Touch what comes back first.
    "#]],
    );
    check(
        "9-000009 <F8>",
        expect![[r#"
        Sale
        Failed: No lane has printed such a receipt.
    "#]],
    );
}

#[test]
fn panels_come_and_go_one_step_at_a_time() {
    check(
        "<F1>",
        expect![[r#"
        help
    "#]],
    );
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
            Why?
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
        "!PayIn 5 <Enter>",
        expect![[r#"
            Why?
        "#]],
    );
    check(
        "!PayIn 5 <Enter> <Esc>",
        expect![[r#"
            How much?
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
fn the_lane_is_locked_and_the_sale_stays() {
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
        Refused: That number and PIN do not match.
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
    // The first press of money shows what cash changes, the second takes it.
    check(
        "{10014} <Enter> <F12> <F12>",
        expect![[r#"
            Paying
            > 1 Dish soap 500 ml
            due 1.46
            Refused: Paid in cash it costs 1.46, but the customer was told 2.00.
        "#]],
    );
    check(
        "{10014} <Enter> <F12> <F12> <F12>",
        expect![[r#"
        Change
        receipt 1-000001, change 0.00
    "#]],
    );
}

#[test]
fn signing_out_leaves_nothing_behind() {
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

#[test]
fn a_new_shop_sells_after_a_few_answers() {
    check_in(
        Bench::first_run(),
        "",
        &expect![[r#"
        Language?
    "#]],
    );
    check_in(
        Bench::first_run(),
        "2 <Enter>",
        &expect![[r#"
            Was beginnt hier?
        "#]],
    );
    check_in(
        Bench::first_run(),
        "1 <Enter> 1 <Enter> Corner <Enter> 1 <Enter> 8,25 <Enter> Ann <Enter> 12 <Enter>",
        &expect![[r#"
            Choose a PIN of 4 to 8 digits?
            Refused: That is no answer here.
        "#]],
    );
    check_in(
        Bench::first_run(),
        &format!(
            "{} 777 <Enter> !NameItem Honey <Enter> 4.50 <Enter> <Enter>",
            places::FIRST_SHOP
        ),
        &expect![[r#"
            Sale
            > 1 Honey
            due 4.87
        "#]],
    );
    check_in(
        Bench::first_run(),
        "1 <Enter> 1 <Enter> Corner <Enter> <Esc> <Esc> <Esc> <Esc> <Esc>",
        &expect![[r#"
            Language?
        "#]],
    );
}
