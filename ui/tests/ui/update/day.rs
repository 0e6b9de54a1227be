//! The drawer count and the end of day.

use super::harness::{TestCheckout, as_cashier, as_manager};

const SALE: &str = "{10001} <Enter> <Shift+F12>";
const COUNT: &str = "[20.00=2] [review] [commit]";

#[test]
fn a_count_is_one_form_with_a_running_total_and_a_blind_review() {
    let mut checkout = as_cashier(&format!("!OpenDrawer 100.00 <Ctrl+Enter> {SALE}"));
    checkout
        .check_texts(
            "!CountDrawer",
            &["$100 ×", "$0.01 ×", "Vouchers", "Cash counted: $0.00"],
        )
        .then(
            "[20.00=5] [0.25=3] [other-cash=200]",
            "Cash counted: $102.75",
        )
        .check_texts(
            "[review]",
            &[
                "$20 | 5 | $100.00",
                "$0.25 | 3 | $0.75",
                "!102.85",
                "!Starting cash",
            ],
        )
        .then(
            "[edit] [0.25=2] [voucher=500] [review]",
            "Cash counted: $102.50",
        )
        .assert_received("count-drawer", 0);
    checkout.check_texts(
        "[commit]",
        &[
            "The cash is $0.35 short.",
            "Expected: $102.85",
            "Voucher | $0.00 | $5.00 | +$5.00",
        ],
    );
}

#[test]
fn pressing_enter_repeatedly_never_commits_a_count() {
    as_cashier(&format!("!CountDrawer 1{}", " <Enter>".repeat(30)))
        .assert_received("count-drawer", 0);
}

#[test]
fn an_implausible_count_is_pointed_out() {
    as_cashier("")
        .then("!CountDrawer [5.00=4000000] [review]", "Check this number.")
        .then(
            "[5.00=4] [other-cash=1.2345] [review]",
            "Check this number.",
        );
}

#[test]
fn a_new_store_ends_its_day_without_having_opened_it() {
    let mut checkout = as_manager("");
    checkout
        .then(&format!("{SALE} !EndOfDay"), "No open sales")
        .then(
            "[continue] [20.00=2] [other-cash=2.85] [review]",
            "Starting cash",
        )
        .check_texts(
            "[float=40.00] [commit]",
            &["The drawer is balanced.", "sales are synced"],
        )
        .check_texts(
            "[close-day]",
            &["Z report 1", "Net sales: $2.79", "Cash | 1 | $2.85"],
        )
        .check_texts(
            "[continue]",
            &["No other register is still open", "Net sales: $2.79"],
        )
        .check_texts(
            "[close-store]",
            &["The store's day is closed.", "Net sales: $2.79"],
        )
        .check_texts("[done]", &["Closed", "Shut down"]);
    assert!(!checkout.model.is_signed_in());
    checkout.run_script("<Enter>");
    assert!(checkout.model.is_asking_for_pin());
}

#[test]
fn an_interrupted_end_of_day_repeats_nothing() {
    let mut checkout = as_manager(&format!("{SALE} !EndOfDay [continue] {COUNT} <Esc>"));
    checkout
        .then("!EndOfDay [continue]", "The cash is $37.15 over.")
        .then("[close-day] <Esc> !EndOfDay", "Z report 1");
    for name in ["count-drawer", "close-day", "report-z"] {
        checkout.assert_received(name, 1);
    }
}

#[test]
fn the_end_of_day_lists_what_is_unfinished() {
    let mut checkout = as_manager("@missing-register");

    checkout
        .check_texts(
            "{10001} <Enter> !EndOfDay",
            &["A sale is open at this register", "![Continue]"],
        )
        .check_texts("[done] <F7> !EndOfDay", &["On hold", "Whole wheat"])
        .then(&format!("[continue] {COUNT}"), "sales are synced")
        .check_texts(
            "[close-day] [continue]",
            &["Register 2 is not reporting", "[Close store's day anyway]"],
        );
}

#[test]
fn a_manager_recounts_and_sees_the_deposit() {
    as_manager(&format!(
        "!OpenDrawer 200.00 <Ctrl+Enter> {SALE} !EndOfDay [continue]"
    ))
    .then(
        "[20.00=100] [other-cash=2.85] [review] [commit]",
        "The cash is $1800.00 over.",
    )
    .check_texts(
        "[recount] [20.00=10] [review] [stays=150.00] [commit]",
        &["The drawer is balanced.", "To the safe: $52.85"],
    );
}

#[test]
fn a_later_drawer_is_never_asked_for_its_starting_cash_at_the_count() {
    let first = "!OpenDrawer 100.00 <Ctrl+Enter> !CountDrawer [20.00=5] [review] [commit] [done]";
    let mut checkout = as_cashier(&format!("{first} {SALE}"));
    checkout
        .check_texts(
            "!CountDrawer [20.00=3] [review]",
            &["Stays in the drawer", "!Starting cash"],
        )
        .then("[commit]", "The cash is $42.85 short.");

    let recount = "[recount] [20.00=4] [review] [commit]";
    as_manager(first.trim_end_matches(" [done]"))
        .check_texts(recount, &["Expected: $100.00", "Counted: $80.00"]);
}

#[test]
fn the_end_of_day_counts_the_sales_that_have_not_synced() {
    as_manager(&format!("@offline {SALE} !EndOfDay"))
        .then(&format!("[continue] {COUNT}"), "1 sale has not synced");
}

#[test]
fn the_end_of_day_names_the_cards_that_were_approved_offline() {
    as_manager("{10001} <Enter> <F11> @approved-offline !EndOfDay [continue] [review] [commit]")
        .assert_shows("$2.85 in offline card payments");
}

#[test]
fn a_closed_register_says_which_one_to_switch_on_first() {
    for (store, expected) in [
        ("@chain", "any register first"),
        ("@nobody", "switch it on first"),
    ] {
        let mut checkout = TestCheckout::new().after(store);
        checkout.set(|lane| lane.store().grow_to(2));

        let close =
            "!EndOfDay [continue] [review] [commit] [close-day] [continue] [close-store] [done]";
        checkout.then(&format!("@manager {close}"), expected);
    }
}

#[test]
fn a_second_count_says_what_the_first_has_taken_out() {
    as_manager(&format!(
        "{SALE} !CountDrawer {COUNT} [done] {SALE} !CountDrawer"
    ))
    .assert_shows("set $40.00 aside");
}

#[test]
fn the_safes_button_names_the_chosen_reason() {
    super::harness::as_manager("!Safe [amount=450.00] [reason=reason-count-safe]")
        .assert_shows("Count the safe $450.00");
}
