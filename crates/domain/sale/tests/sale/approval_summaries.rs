//! Tests that every command that can need approval tells the approver its action, items and amount.

use std::collections::BTreeSet;

use catalog::{Language, Permission, Role};
use itertools::Itertools;
use model::{ApprovalSummary, Command, Refusal};
use testkit::syntax::command;

use crate::approvals::try_request;
use crate::fixture::Lane;

const CART: &str = "scan yogurt x 2 / scan book";
const SOLD: &str = "scan yogurt / scan book / scan pen / cash";
const THREE_LINES: &str = r#"{"type":"return-lines","receipt":"3-000001","reason":"why","restock":true,
    "lines":[{"line":1},{"line":2},{"line":3}]}"#;

/// Each case has the commands that a manager ran before, the cashier's command, and the expected action,
/// details, items and amount.
#[rustfmt::skip]
const CASES: &[(&str, &str, &str)] = &[
    (CART, "void sale", "Void sale |  | 2 yogurt, 1 book | 12.70"),
    (CART, "suspend", "Hold sale |  | 2 yogurt, 1 book | 12.70"),
    (CART, "keep quote", "Save quote or order |  | 2 yogurt, 1 book | 12.70"),
    ("scan book / suspend", "resume S3-1", "Recall sale |  | 1 book | 10.70"),
    ("scan book", "line 1 x 3", "Quantity change | 3 instead of 1 | 1 book | 21.40"),
    (CART, "void 2", "Void item |  | 1 book | -10.70"),
    ("scan book / scan pen / scan book", "void row 3", "Void item |  | 1 book, 1 book | -21.40"),
    (CART, "price 2 8.00", "Price override | $8.00 instead of $10.70 | 1 book | -2.70"),
    ("scan shirt", "tax 1 food why", "Tax override | food instead of clothes | 1 shirt | -2.40"),
    (CART, "off 2 10% why", "Discount | 10% off | 1 book | -1.07"),
    ("scan book", "off 2.00 why", "Discount |  | 1 book | -2.00"),
    (CART, "with check 17", "Accept payment |  | 2 yogurt, 1 book | 12.70"),
    ("", r#"{"type":"custom-amount","price":"80.00"}"#, "Custom amount |  | 1 Custom amount | 86.40"),
    (SOLD, "return 3-000001 2", "Return | Receipt 3-000001 | 1 book | 10.70"),
    (SOLD, THREE_LINES, "Return | Receipt 3-000001 | 1 yogurt, 1 book, 1 pen | 12.80"),
    (SOLD, "refund 3-000001 2 1.00 why", "Partial refund | Receipt 3-000001 | 1 book | 1.00"),
    ("scan book / with standalone", "correct 3-000001 standalone-card cash why", "Change payment type | Cash instead of Card (standalone) | 1 book | 10.70"),
    ("customer 700", "back book why gift", "Return without receipt |  | 1 book | 10.70"),
    ("", "empties 036000291452 x 4", "Bottle return |  | 4 cola | 1.00"),
    ("scan book / cash / return 3-000001 1", "otherwise why", "Refund to another tender |  | 1 book | 10.70"),
    (SOLD, "void receipt 3-000001 why", "Void receipt | Receipt 3-000001 | 1 yogurt, 1 book, 1 pen | 12.80"),
    ("scan book / cash 5 / suspend / resume S3-1", "take back", "Cancel and refund payment |  | 1 book | 5.00"),
    ("scan book / cash 5 / suspend / resume S3-1", "untender 1", "Cancel and refund payment |  | 1 book | 5.00"),
    ("", "open day", "Start of day |  |  | "),
    ("open day", "close day", "End of day |  |  | "),
    ("open day", "close store", "End of day for the store |  |  | "),
    ("", "drawer 50", "Starting cash |  |  | 50.00"),
    ("drawer 200", "assign 102", "Assign drawer | Barbara |  | "),
    ("drawer 200", "no sale change", "No sale (open drawer) |  |  | "),
    ("drawer 200", "drop 100", "Cash drop |  |  | 100.00"),
    ("drawer 200", "pay in 20 why", "Pay in |  |  | 20.00"),
    ("drawer 200", "pay out 80 why", "Pay out |  |  | 80.00"),
    ("drawer 200", r#"{"type":"count-drawer","counted":[{"value":"20","pieces":9}]}"#, "Close drawer |  |  | 180.00"),
    ("", "move 5 safe bank", "Bank deposit |  |  | 5.00"),
    ("", "safe 100", "Safe count |  |  | 100.00"),
    ("", "z", "Z report |  |  | "),
    ("", r#"{"type":"stock","code":"book","quantity":"-2","operation":{"adjust":{"reason":"why"}}}"#, "Adjust stock |  | -2 book | 21.40"),
    ("", "stock ship book x 2 north", "Transfer stock |  | 2 book | 21.40"),
    ("", r#"{"type":"create-customer","fields":{"name":"Eva"}}"#, "Add customer | Eva |  | "),
    ("", r#"{"type":"edit-customer","customer":"701","fields":{"name":"Eva"}}"#, "Edit customer | Grace |  | "),
    ("", "merge 701 into 702 why", "Merge customers | Grace into Grace |  | "),
    ("", "forget 701 why", "Delete customer | Grace |  | "),
    ("", "train", "Start training mode |  |  | "),
    ("train", "train off", "Training: End training mode |  |  | "),
];

/// The commands that need a particular state of the lane or the store. Each has its own test below.
const SPECIAL_CASES: &[&str] = &["at-risk", "confirm-date", "defer-card", "take-over"];

/// The commands for which no permission or limit exists.
const NEVER_APPROVED: &str = "sign-in sign-out lock begin-manager-access end-manager-access approved \
    open-cart scan sell record-refused-scan dismiss-scan confirm-age confirm-birth-date merge-row note set-customer \
    unset-customer void-discount coupon void-coupon quote reprice tender-cash pay-account cancel-card";

/// The permissions that a cashier has by default, or that a store could give them.
const RESTRICTED: &str = "change-quantity void-line void-sale suspend resume take-over open-day close-day \
    open-drawer no-sale cash-drop pay-in count-drawer bottle-return accept-check custom-amount edit-customer \
    set-clock defer-card";

fn parse(text: &str) -> Command {
    if text.starts_with('{') {
        serde_json::from_str(text).expect("a command")
    } else {
        command(text)
    }
}

/// Returns a lane at which a manager ran `commands` and then a cashier without any permissions took over.
fn lane_after(commands: &str) -> Lane {
    let mut lane = Lane::after("in 103 7391").with_settings("standalone_terminal = true");
    lane.run(commands);
    lane.run("lock / in 101 7391");
    let permissions = RESTRICTED.split_whitespace().map(|name| {
        let permission: Permission = serde_json::from_value(name.into()).expect("a permission");
        (permission, Role::Manager)
    });
    lane.reference.settings.permissions = permissions.collect();
    lane
}

fn summarize(lane: &Lane, text: &str) -> Result<ApprovalSummary, Refusal> {
    Ok(try_request(lane, &parse(text), "why")?.request.summary)
}

fn describe(lane: &Lane, text: &str) -> String {
    let ApprovalSummary {
        action,
        details,
        items,
        amount,
    } = match summarize(lane, text) {
        Ok(summary) => summary,
        Err(refusal) => return format!("{refusal:?}"),
    };
    let items = items
        .iter()
        .map(|item| format!("{} {}", item.quantity, item.description))
        .join(", ");
    let amount = amount.map(|amount| amount.to_string()).unwrap_or_default();
    format!("{action} | {details} | {items} | {amount}")
}

#[test]
fn every_command_is_either_described_or_never_needs_approval() {
    let described = CASES.iter().map(|(_, text, _)| parse(text).name());
    let others = SPECIAL_CASES
        .iter()
        .copied()
        .chain(NEVER_APPROVED.split_whitespace());
    let covered: BTreeSet<&str> = described.chain(others).collect();
    assert_eq!(covered, Command::NAMES.iter().copied().collect());
}

#[test]
fn a_request_names_its_action_items_and_amount() {
    let wrong = CASES.iter().filter_map(|(before, text, expected)| {
        let actual = describe(&lane_after(before), text);
        (actual != *expected).then(|| format!("{text}: {actual}"))
    });
    assert_eq!(Vec::from_iter(wrong), [""; 0]);
}

#[test]
fn a_request_is_in_the_language_of_the_store() {
    for (before, text, _) in CASES {
        let mut lane = lane_after(before);
        let english = summarize(&lane, text).map(|summary| summary.action);
        for language in [Language::German, Language::French, Language::Spanish] {
            lane.reference.settings.language = language;
            let action = summarize(&lane, text).map(|summary| summary.action);
            assert_ne!(action, english, "{text} in {language:?}");
        }
    }
}

#[test]
fn a_request_to_accept_a_risk_says_what_the_risk_is() {
    let mut lane = lane_after("scan book / suspend");
    lane.is_offline = true;
    lane.reference
        .settings
        .permissions
        .remove(&Permission::Resume);
    let summary = summarize(&lane, "risk resume S3-1").unwrap();
    assert_eq!(summary.action, "Accept without confirmation");
    assert_eq!(summary.amount.map(|amount| amount.minor()), Some(1070));
}

#[test]
fn a_request_to_set_the_clock_names_the_new_time() {
    let described = describe(&lane_after(""), "date 2027-03-04 09:30");
    assert_eq!(described, "Set date and time | 2027-03-04 09:30 |  | ");
}

#[test]
fn a_request_to_defer_a_card_names_the_payment() {
    let mut lane = lane_after("scan book");
    lane.run("with card 4.00 / terminal doubts");
    assert_eq!(
        describe(&lane, "leave card why"),
        "Resolve card payment later |  | 1 book | 4.00"
    );
}

#[test]
fn a_request_to_take_over_names_the_sale() {
    let mut lane = lane_after("");
    lane.offer_takeover(&lane_after(CART), 3, false);
    assert_eq!(
        describe(&lane, "take over 2"),
        "Take over sale |  | 2 yogurt, 1 book | 12.70"
    );
}
