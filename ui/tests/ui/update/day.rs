//! The drawer count, the end of day and the reports.

use model::LaneDayStatus;

use super::harness::TestCheckout;

const SALE: &str = "{10001} <Enter> <F12> <F12>";
const COUNT: &str = "[20.00=2] [review] [commit]";

/// Runs a script and checks the sheet's text. A text that starts with `!` must be absent.
#[track_caller]
fn check(checkout: &mut TestCheckout, script: &str, texts: &[&str]) {
    checkout.run_script(script);
    let page = checkout.describe();
    for text in texts {
        let absent = text.strip_prefix('!');
        assert_eq!(
            page.contains(absent.unwrap_or(text)),
            absent.is_none(),
            "{text} in:\n{page}"
        );
    }
}

fn times_received(checkout: &TestCheckout, name: &str) -> usize {
    let lane = checkout.handle.0.borrow();
    lane.received.iter().filter(|sent| **sent == name).count()
}

#[test]
fn a_count_is_one_form_with_a_running_total_and_a_blind_review() {
    let checkout = &mut TestCheckout::with_cashier();
    checkout.run_script(&format!("!OpenDrawer 100 <Enter> {SALE}"));
    check(
        checkout,
        "!CountDrawer",
        &["$100 ×", "$0.01 ×", "Vouchers", "Cash counted: $0.00"],
    );
    check(
        checkout,
        "[20.00=5] [0.25=3] [other-cash=2]",
        &["Cash counted: $102.75"],
    );
    check(
        checkout,
        "[review]",
        &[
            "$20 | 5 | $100.00",
            "$0.25 | 3 | $0.75",
            "!102.85",
            "!Starting cash",
        ],
    );
    check(
        checkout,
        "[edit] [0.25=2] [voucher=5] [review]",
        &["Cash counted: $102.50"],
    );
    assert_eq!(times_received(checkout, "count-drawer"), 0);
    check(
        checkout,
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
    let checkout = &mut TestCheckout::with_cashier();
    checkout.run_script(&format!("!CountDrawer 1{}", " <Enter>".repeat(30)));
    assert_eq!(times_received(checkout, "count-drawer"), 0);
}

#[test]
fn an_implausible_count_is_pointed_out() {
    let checkout = &mut TestCheckout::with_cashier();
    check(
        checkout,
        "!CountDrawer [5.00=4000000] [review]",
        &["Check this number."],
    );
    check(
        checkout,
        "[5.00=4] [other-cash=1.2345] [review]",
        &["Check this number."],
    );
}

#[test]
fn a_new_store_ends_its_day_without_having_opened_it() {
    let checkout = &mut TestCheckout::with_manager();
    check(checkout, &format!("{SALE} !EndOfDay"), &["No open sales"]);
    check(
        checkout,
        "[continue] [20.00=2] [other-cash=2.85] [review]",
        &["Starting cash"],
    );
    check(
        checkout,
        "[float=40] [commit]",
        &["The drawer is balanced.", "sales are synced"],
    );
    check(
        checkout,
        "[close-day]",
        &["Z report 1", "Net sales: $2.79", "Cash | 1 | $2.85"],
    );
    check(
        checkout,
        "[continue]",
        &["No other register is still open", "Net sales: $2.79"],
    );
    check(
        checkout,
        "[close-store]",
        &["The store's day is closed.", "Net sales: $2.79"],
    );
    checkout.run_script("[done]");
    assert!(checkout.model.sheet().is_none());
}

#[test]
fn an_interrupted_end_of_day_repeats_nothing() {
    let checkout = &mut TestCheckout::with_manager();
    checkout.run_script(&format!("{SALE} !EndOfDay [continue] {COUNT} <Esc>"));
    check(
        checkout,
        "!EndOfDay [continue]",
        &["The cash is $37.15 over."],
    );
    check(checkout, "[close-day] <Esc> !EndOfDay", &["Z report 1"]);
    for name in ["count-drawer", "close-day", "report-z"] {
        assert_eq!(times_received(checkout, name), 1, "{name}");
    }
}

#[test]
fn the_end_of_day_lists_what_is_unfinished() {
    let checkout = &mut TestCheckout::with_manager();
    checkout.handle.update_state(|lane| {
        lane.day.unreplicated_receipts = 1;
        lane.day.second_lane = Some(LaneDayStatus::Missing);
    });
    check(
        checkout,
        "{10001} <Enter> !EndOfDay",
        &["A sale is open at this register", "![Continue]"],
    );
    check(
        checkout,
        "[done] <F7> !EndOfDay",
        &["On hold", "Whole wheat"],
    );
    check(
        checkout,
        &format!("[continue] {COUNT}"),
        &["1 sale has not synced"],
    );
    check(
        checkout,
        "[close-day] [continue]",
        &["Register 2 is not reporting", "[Close store's day anyway]"],
    );
}

#[test]
fn reports_are_tables_for_the_whole_store_and_for_this_register() {
    let checkout = &mut TestCheckout::with_supervisor();
    let open = format!("{SALE} {{10002}} <Enter> <F12> <F12> !Reports");
    check(
        checkout,
        &open,
        &[
            "Whole store, today",
            "Receipts: 2",
            "Register 1 | Open | 2 |",
        ],
    );
    check(
        checkout,
        "[report-tab-items]",
        &["Whole wheat bread 500 g | 1 | $2.79"],
    );
    check(checkout, "[report-tab-hours]", &[" | 2 | ", "100%"]);
    check(
        checkout,
        "[report-tab-x]",
        &["since its last Z report", "Drawer openings | 2"],
    );
    check(
        checkout,
        "[report-tab-week] [2026-11-26]",
        &["Receipts: 0", "[Next day]"],
    );
    check(checkout, "[next]", &["Receipts: 2", "(Next day)"]);
}
