//! Tests that hold for every form beside the sale, and tests of the discount page.

use ui::message::Message;

use super::harness::{SALE, TestCheckout, as_cashier, as_manager};

/// The script that opens each form, and whether Enter alone may confirm it.
const FORMS: &[(&str, bool)] = &[
    ("<F3>", false),
    ("<F6>", false),
    ("10% <F6>", false),
    ("!Tax", false),
    ("!SaveQuote", true),
    ("!VoidSale", false),
    ("!OpenDrawer", false),
    ("!OpenDrawer 200.00 <Ctrl+Enter> !AssignDrawer", false),
    ("!OpenDrawer 200.00 <Ctrl+Enter> !CashDrop", false),
    ("<Shift+F12> <Enter> !NoSale", true),
    ("!GiftCard G-1 <Enter>", false),
    (
        "@offline {10004} <Enter> SPRING:7 <Enter> <Shift+F12>",
        false,
    ),
];

fn commands_after(checkout: &mut TestCheckout, script: &str) -> Vec<&'static str> {
    checkout.lane().received.clear();
    checkout.run_script(script);

    let mut received = checkout.lane().received.clone();
    received.retain(|name| model::Command::NAMES.contains(name));
    received
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_form_is_never_confirmed_or_paid_past_by_accident() {
    for (script, takes_enter) in FORMS {
        let open = || as_manager(SALE).after(script);
        assert!(open().model.is_asking_beside_sale(), "{script}");

        let mut stray = vec!["<Shift+F12>", "<F11>", "<Esc> <Enter>"];
        if !takes_enter {
            stray.push("<Enter> <Enter> <Enter> <Enter> <Enter> <Enter>");
        }
        for input in stray {
            assert_eq!(
                commands_after(&mut open(), input),
                [""; 0],
                "{script} {input}"
            );
        }

        let mut checkout = open();
        checkout.then("{10002} <Enter>", "> 1 Milk");
        assert!(checkout.model.sheets.is_empty(), "{script}");
    }
}

#[test]
fn a_slowly_typed_code_does_not_choose_a_reason() {
    let mut checkout = as_manager(SALE).after("!VoidSale");
    let commands = commands_after(&mut checkout, "4 @later 0 @later 1 @later 1 <Enter>");
    assert!(!commands.contains(&"void-cart"));
}

#[test]
fn a_scan_that_is_under_way_when_a_form_opens_is_sold() {
    let script = "@hold {10001} <Enter> <F3> 200000 @release 0100029 <Enter>";
    as_cashier(script).assert_texts(&["1 Whole wheat", "> 1 Milk"]);
}

#[test]
fn an_item_that_a_field_took_is_sold_with_the_next_one() {
    for form in ["!Note", "!Reference", "!Voucher", "!GiftCard"] {
        let script = format!("{SALE} {form} {{10004}} <Enter> {{10002}} <Enter>");
        as_cashier(&script).assert_texts(&["1 Butter", "> 1 Milk"]);
    }
}

#[test]
fn a_form_closes_with_its_sale() {
    let mut checkout = as_cashier(SALE).after("<F6>");
    checkout.set(|lane| lane.store().play(1, "suspend"));
    checkout.assert_no_sheet();
}

#[test]
fn touching_another_row_closes_the_form() {
    let mut checkout = as_cashier(SALE).after("<F3>");
    checkout.dispatch(Message::SelectLine(1));
    checkout.assert_texts(&["Line menu", "> 1 Whole wheat"]);
}

#[test]
fn a_discount_is_one_page() {
    for (script, due) in [
        ("<F6> [10%] [submit]", "due 11.12"),
        ("<F6> [scope=sale] [10%] [submit]", "due 10.84"),
        ("<F6> [scope=sale] [percent] 10 <Ctrl+Enter>", "due 10.84"),
        ("2.00 <F6> [10%] [submit]", "due 11.12"),
        (
            "<F6> [percent=50] [kind=amount] [amount=1.00] [submit]",
            "due 11.02",
        ),
        (
            "<F6> [percent=50] [kind=price] [price=1.00] [submit]",
            "due 3.88",
        ),
        ("1.00 <F6> [scope=sale] [submit]", "due 12.05"),
    ] {
        as_manager(SALE).then(script, due);
    }
}

#[test]
fn a_saved_discount_gives_its_name_as_the_reason_and_keeps_to_the_roles_limit() {
    as_cashier(SALE).check_texts(
        "@staff-discount <F6> [saved-1] [submit]",
        &["PIN of a", "(Staff)", "due 12.05"],
    );
}
