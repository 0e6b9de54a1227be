//! Checks that every lane command, except for those listed as API-only, and every query in the command table
//! is reachable from the window.

use std::collections::BTreeSet;

use api::Query;
use model::Command;
use ui::commands::COMMANDS;

use super::harness::{TestCheckout, as_cashier};
use crate::scenes::{all_scenes, open_scene};

/// The commands and queries that no key sends, each with the reason.
const API_ONLY: &[(&str, &str)] = &[
    (
        "return",
        "the window sends `return-lines`, which needs one approval for all lines",
    ),
    ("open-day", "the window starts the day with `open-drawer`"),
    ("photo", "drawing a tile requests it"),
    ("merge-customers", "the back office does it"),
    ("erase-customer", "the back office does it"),
];

/// Scripts that send the commands and queries that no scene sends. They start with a supervisor.
const SCRIPTS: &[&str] = &[
    "!Employees 401 <Enter> 4444 <Enter> <Esc> <Esc> <Esc>",
    "!Reference PO-17 <Enter>",
    "{10001} <Enter> {10001} <Enter> 12 <F3> <F4>",
    super::rows::VOID_RETURNED_ROW,
    "{10007} <Enter> 1 <Enter>",
    "{10007} <Enter> 1980-02-29 <Enter>",
    "<F5> eva <Enter> !UnsetCustomer",
    "<F5> eva <Enter> !PayAccount 5.00 <Ctrl+Enter>",
    "<F5> eva <Enter> !Purchases",
    "<F5> eva <Enter> !EditCustomer <Enter> 555 <Enter> <Enter>",
    "<F5> !NewCustomer Ada <Enter> <Enter> <Enter>",
    "{10001} <Enter> 1.00 <F12> !VoidLast 1.00 <F12> !CancelPayment !VoidSale 1 <Enter>",
    "@cashier {10001} <Enter> 2.50 <F6> <Ctrl+Enter> <Esc> 2.50 <F6> <Ctrl+Enter> 201 <Enter> 2222 <Enter>",
    "{10001} <Enter> !Tax 1 <Enter> 1 <Enter> !Note fragile <Enter> !Reprice !SaveQuote <Enter>",
    "{10001} <Enter> <F7> <F7>",
    "@failed-register !TakeOver <Enter>",
    "@offline {10004} <Enter> SPRING:7 <Enter> <Shift+F12> 1 <Enter>",
    "!ConfirmDate 2026-11-27 <Enter> 9.30 <Enter>",
    "@manager !EndOfDay [continue] [review] [commit] [close-day] [continue] [close-store]",
    "!OpenDrawer 200.00 <Ctrl+Enter> !AssignDrawer 201 <Enter> !NoSale <Enter> !CashDrop 50.00 <Ctrl+Enter> \
     !PayIn 5.00 <Enter> <Right> <Right> <Right> <Ctrl+Enter> !PayOut 5.00 <Enter> <Right> <Ctrl+Enter>",
    "@manager !Safe 5.00 <Enter> <Right> <Ctrl+Enter> !Safe 5.00 <Enter> <Right> <Right> <Ctrl+Enter>",
    "!ReturnWithoutReceipt 4011 [reason=reason-wrong-item] [submit]",
    "!BottleReturn {10005} <Enter> !RefundToOtherTender 1 <Enter>",
    "{10001} <Enter> <Shift+F12> !Print !Email ada@example.com <Enter> !VoidReceipt 1 <Enter> <Ctrl+Enter>",
    "77000071 <Enter> !DismissScan",
    "@country @printer {10001} <Enter> <Shift+F12> !Receipts [invoice] [name=Playhouse] [address=Bath] [issue] [print] [cancel] [confirm]",
    "{10001} <Enter> <Shift+F12> !LastReceipt !RefundAmount 1.00 <Ctrl+Enter>",
    "@standalone {10001} <Enter> <Shift+F12> !LastReceipt !CorrectTender <Ctrl+Enter>",
    "{10004} <Enter> SPRING <Enter> 10% <F6> <Ctrl+Enter> !VoidLast !VoidLast !ExplainPrice",
    "{10001} <Enter> !PriceForTender 1 <Enter> !GiftCard G-1 <Enter>",
    "!Stock {10001} <Enter> 12 <Enter> [review] [commit]",
    "!Stock @delivery-note [review] [commit]",
    "4.50 !CustomAmount <Ctrl+Enter>",
    "!Training !Training",
    "{10001} <Enter> <F11> <Esc>",
    "{10001} <Enter> <F11> @in-doubt !AbandonCardPayment 1 <Enter>",
    "@printer !ReportX !RedirectPrinting",
    "@request !Approvals 201 <Enter> 2222 <Enter>",
    "@request !Approvals !DeclineApproval 201 <Enter> 2222 <Enter>",
    "@manager @printer !Backup [show-key] [print-key]",
    "@nobody !ForgotPin [key=W3RF] [pin=7391] [pin-again=7391] [recover]",
    "@manager !Enroll [code=hq1-code] [connect]",
    "@waiting !ContinueWithoutLanes 401 <Enter> 4444 <Enter>",
    "@capped !ContinueWithoutLanes 401 <Enter> 4444 <Enter>",
    "@setup [restore-store] [key=4F7K] [restore]",
    "@later <F9>",
];

/// The name of the coupon command. The window never sends it, because a coupon is scanned like an item and
/// sent as `scan`.
const SENT_AS_SCAN: &str = "coupon";

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_command_and_query_is_reachable() {
    let scenes = all_scenes()
        .into_iter()
        .map(|(_, steps)| open_scene(0, catalog::Language::English, &steps));
    let scripts = SCRIPTS
        .iter()
        .map(|script| TestCheckout::new().start("@supervisor", script));

    let mut missing = BTreeSet::from_iter(COMMANDS.iter().flat_map(|row| row.sends));
    missing.retain(|name| **name != SENT_AS_SCAN && API_ONLY.iter().all(|(only, _)| only != *name));
    for checkout in scenes.chain(scripts) {
        missing.retain(|name| !checkout.lane().received.contains(name));
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn the_command_table_lists_exactly_the_lane_commands_and_queries() {
    let known = [Command::NAMES, Query::NAMES].concat();
    for row in COMMANDS {
        for name in row.sends {
            assert!(
                known.contains(name),
                "{:?} sends {name}, which does not exist",
                row.action
            );
        }
    }

    for name in Command::NAMES {
        assert!(
            COMMANDS.iter().any(|row| row.sends.contains(name))
                || API_ONLY.iter().any(|(only, _)| only == name),
            "no row of the command table sends {name}"
        );
    }
}

/// Keystroke limits for the most common cashier tasks. Each entry holds a setup script, the steps, the
/// command that the steps must send, and the maximum number of keystrokes. Actions are triggered by their
/// keys in the command table. Scanner input is not counted.
#[rustfmt::skip]
const KEYSTROKE_BUDGETS: &[(&str, &str, &str, usize)] = &[
    ("{10001} <Enter>", "!ExactCash", "tender-cash", 1),
    ("{10001} <Enter>", "2000 !Total", "tender-cash", 5),
    ("{10001} <Enter>", "!Card", "tender", 1),
    ("", "4011 !Submit 1.5 !Commit", "scan", 9),
    ("{10001} <Enter>", "10 !Price !Commit", "ask-approval", 4),
    ("@gift-balance {10001} <Enter> 6035710000000001 <Enter>", "!Commit", "tender", 1),
    ("{10001} <Enter>", "!VoidLine", "void-line", 1),
    ("{10001} <Enter>", "12 !Quantity", "set-quantity", 3),
    ("", "4011 !Submit", "scan", 5),
    ("{10001} <Enter>", "!SuspendOrResume !SuspendOrResume", "resume", 2),
    // The receipt has been scanned. The count includes the Enter that the scanner types after the item.
    ("{10001} <Enter> {10002} <Enter> <Shift+F12> 1-000001 <F8>", "!Returns {10002} <Enter> !Submit", "return-lines", 3),
    // A supervisor would then approve the price override by scanning a badge, which takes no keystrokes.
    ("{10001} <Enter>", "2.50 !Price !Commit", "ask-approval", 6),
    ("{10001} <Enter>", "!Customer eva !Submit", "set-customer", 5),
    ("", "4011 !PriceCheck", "price", 5),
];

#[test]
fn common_tasks_take_few_keystrokes() {
    for (before, steps, command, max_keystrokes) in KEYSTROKE_BUDGETS {
        let mut checkout = as_cashier(before);
        checkout.keystrokes = 0;
        checkout.lane().received.clear();
        checkout.run_script(steps);
        assert!(
            checkout.keystrokes <= *max_keystrokes,
            "{command}: {} keys",
            checkout.keystrokes
        );
        let is_reached = checkout.lane().received.contains(command);
        assert!(is_reached, "{command}: {}", checkout.describe());
    }
}
