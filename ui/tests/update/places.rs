//! Every command and every query of a lane has its place in the window, which a hand can reach; or a reason why
//! it has none.

use std::collections::BTreeMap;

use api::Query;
use sale::Command;
use ui::commands::COMMANDS;

use crate::bench::Bench;

/// What is for programs alone, and why.
const API_ONLY: &[(&str, &str)] = &[];

/// How a hand gives each command.
const COMMANDS_BY_HAND: &[(&str, &str)] = &[
    ("sign-in", ""),
    ("sign-out", "!SignOut"),
    ("open-cart", "!Reference PO-17 <Enter>"),
    ("scan", "4011 <Enter>"),
    ("sell", "{10016} <Enter> 4,00 <Enter>"),
    ("set-quantity", "{10001} <Enter> 12 <F3>"),
    ("void-line", "{10001} <Enter> <F4>"),
    ("override-price", "{10001} <Enter> 2.50 <F6> <Enter>"),
    ("confirm-age", "{10007} <Enter> 1 <Enter>"),
    ("confirm-birth", "{10007} <Enter> 1980-02-29 <Enter>"),
    ("set-customer", "<F5> eva <Enter>"),
    ("unset-customer", "<F5> eva <Enter> !UnsetCustomer"),
    ("tender-cash", "{10001} <Enter> <F12> <F12>"),
    ("pay-account", "<F5> eva <Enter> !PayAccount 5 <Enter>"),
    ("cancel-tender", "{10001} <Enter> 1 <F12> !GiveAllBack"),
    ("void-cart", "{10001} <Enter> !VoidSale 1 <Enter>"),
    (
        "approved",
        "{10001} <Enter> 2.50 <F6> <Enter> 201 <Enter> 2222 <Enter>",
    ),
    ("override-tax", "{10001} <Enter> !Tax 1 <Enter> 1 <Enter>"),
    ("note", "{10001} <Enter> !Note fragile <Enter>"),
    ("suspend", "{10001} <Enter> <F7>"),
    ("keep", "{10001} <Enter> !KeepQuote <Enter>"),
    ("resume", "{10001} <Enter> <F7> <F7>"),
    ("take-over", "{10001} <Enter> <F7> !TakeOver <Enter>"),
    (
        "at-risk",
        "@cut {10004} <Enter> SPRING:7 <Enter> <F12> <F12> 1 <Enter>",
    ),
    ("open-day", "!OpenDay"),
    (
        "confirm-date",
        "!ConfirmDate 27.11.2026 <Enter> 9.30 <Enter>",
    ),
    ("close-day", "!CloseDay 1 <Enter>"),
    ("close-store", "!CloseStore 1 <Enter>"),
    ("open-drawer", "!OpenDrawer 100 <Enter>"),
    ("assign-drawer", "!AssignDrawer 101 <Enter>"),
    ("no-sale", "!NoSale <Enter>"),
    ("drop", "!Drop 50 <Enter>"),
    ("pay-in", "!PayIn 5 <Enter> <Enter>"),
    ("pay-out", "!PayOut 5 <Enter> <Enter>"),
    (
        "count-drawer",
        "!CountDrawer 1 <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter>",
    ),
    ("report-z", "!ReportZ 1 <Enter>"),
    (
        "return",
        "{10001} <Enter> <F12> <F12> !LastReceipt <Enter> <Enter>",
    ),
    (
        "return-unreceipted",
        "!ReturnLoose 4011 <Enter> <Enter> <Enter> 1 <Enter>",
    ),
    ("return-empties", "!Empties {10005} <Enter>"),
    ("refund-otherwise", "!RefundOtherwise <Enter>"),
    (
        "void-receipt",
        "{10001} <Enter> <F12> <F12> !VoidReceipt 1 <Enter>",
    ),
    ("tender", "{10001} <Enter> <F11>"),
    ("void-tender", "{10001} <Enter> 1 <F12> !TakeBack"),
    ("discount", "{10001} <Enter> 10% <F6> <Enter>"),
    (
        "void-discount",
        "{10001} <Enter> 10% <F6> <Enter> !TakeBack",
    ),
    ("void-coupon", "{10004} <Enter> SPRING <Enter> !TakeBack"),
    ("quote", "{10001} <Enter> !PriceWith 1 <Enter>"),
    ("requote", "{10001} <Enter> !NewestPrices"),
    (
        "stock",
        "!Stock {10001} <Enter> 1 <Enter> 12 <Enter> <Enter>",
    ),
    (
        "create-customer",
        "<F5> !NewCustomer Ada <Enter> <Enter> <Enter>",
    ),
    (
        "edit-customer",
        "<F5> eva <Enter> !EditCustomer <Enter> 555 <Enter> <Enter>",
    ),
    (
        "merge-customers",
        "<F5> eva <Enter> !MergeCustomer 17 <Enter> 1 <Enter>",
    ),
    (
        "erase-customer",
        "<F5> eva <Enter> !EraseCustomer 1 <Enter>",
    ),
    ("begin-training", "!Training"),
    ("end-training", "!Training !Training"),
    ("cancel-card", "{10001} <Enter> <F11> <Esc>"),
    ("leave-card", "{10001} <Enter> <F11> !LeaveCard 1 <Enter>"),
];

/// A coupon is scanned like goods, which gives the command `scan`.
const SCANNED: &str = "coupon";

/// Language, new shop, its name, country, who begins it, PIN, goods.
pub const FIRST_SHOP: &str =
    "1 <Enter> 1 <Enter> Corner <Enter> 5 <Enter> Ann <Enter> 1234 <Enter> 1 <Enter>";

/// How a hand asks each query.
const QUERIES_BY_HAND: &[(&str, &str)] = &[
    ("items", "milk"),
    ("tiles", ""),
    ("customers", "<F5> eva"),
    ("customer", "<F5> eva <Enter>"),
    ("purchases", "<F5> eva <Enter> !Purchases"),
    ("receipt", "1-000001 <F8>"),
    ("slips", "<F7>"),
    ("open-sales", "!TakeOver"),
    ("gift-card", "{10001} <Enter> !GiftCard G-1 <Enter>"),
    ("price", "4011 <F10>"),
    ("why", "{10001} <Enter> !Why"),
    ("report-x", "!ReportX"),
    ("exceptions", "!Exceptions"),
    ("settle", "!Exceptions <Enter> 1 <Enter>"),
    ("print", "{10001} <Enter> <F12> <F12> !Print"),
    (
        "email",
        "{10001} <Enter> <F12> <F12> !Email ada@example.com <Enter>",
    ),
    ("print-elsewhere", "!PrintElsewhere"),
    ("ask-approval", "{10001} <Enter> 2.50 <F6> <Enter>"),
    (
        "approve",
        "{10001} <Enter> 2.50 <F6> <Enter> <Esc> !Approvals <Enter> 201 <Enter> 2222 <Enter>",
    ),
    (
        "add-item",
        "777 <Enter> !NameItem Honey <Enter> 4.50 <Enter> <Enter>",
    ),
    ("goods-files", "!ImportGoods"),
    ("import-goods", "!ImportGoods <Enter>"),
    ("invite", "!Invite"),
    ("set-up", FIRST_SHOP),
    (
        "join",
        "1 <Enter> 2 <Enter> 4F7K-2MPX <Enter> Lane~2 <Enter>",
    ),
    ("prove", "!Lock 1234 <Enter>"),
];

#[test]
fn every_command_and_every_query_has_its_place() {
    let by_hand: BTreeMap<&str, &str> = COMMANDS_BY_HAND
        .iter()
        .chain(QUERIES_BY_HAND)
        .copied()
        .collect();
    let api_only: BTreeMap<&str, &str> = API_ONLY.iter().copied().collect();
    let mut missing = Vec::new();
    for name in Command::NAMES.iter().chain(&Query::NAMES) {
        if api_only.contains_key(name) || *name == SCANNED {
            continue;
        }
        let Some(script) = by_hand.get(name) else {
            missing.push(format!("{name}: no place"));
            continue;
        };
        // Whoever may do most; what others approve is asked by a cashier.
        let is_asked = matches!(*name, "approved" | "ask-approval" | "approve" | "prove");
        let is_first = matches!(*name, "set-up" | "join");
        let mut bench = if is_first {
            Bench::first_run()
        } else if is_asked {
            Bench::signed_in()
        } else if matches!(*name, "exceptions" | "settle") {
            Bench::manager()
        } else {
            Bench::supervisor()
        };
        bench.run(script);
        if !bench.handle.0.borrow().asked_for.contains(name) {
            missing.push(format!("{name}: not by {script}: {}", bench.told()));
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

#[test]
fn the_table_names_what_there_is() {
    let known: Vec<&str> = Command::NAMES
        .iter()
        .chain(&Query::NAMES)
        .copied()
        .collect();
    for row in COMMANDS {
        for name in row.gives {
            assert!(
                known.contains(name),
                "{:?} gives {name}, which is none",
                row.action
            );
        }
    }
    let given: Vec<&str> = COMMANDS.iter().flat_map(|row| row.gives).copied().collect();
    for name in known {
        assert!(given.contains(&name), "no row of the table gives {name}");
    }
}

/// What a cashier does most: what came before, the steps, the command that they must end in, and the most strokes.
/// Actions are reached by the keys that the command table gives them. A scanner's own keys are not counted.
#[rustfmt::skip]
const STROKES: &[(&str, &str, &str, usize)] = &[
    ("{10001} <Enter>", "!Total !Total", "tender-cash", 2),
    ("{10001} <Enter>", "!Card", "tender", 1),
    ("{10001} <Enter>", "!Strike", "void-line", 1),
    ("{10001} <Enter>", "12 !Quantity", "set-quantity", 3),
    ("", "4011 !Submit", "scan", 5),
    ("{10001} <Enter>", "!Hold !Hold", "resume", 2),
    // The receipt and what comes back have been scanned.
    ("{10001} <Enter> {10002} <Enter> <F12> <F12> 1-000001 <F8> {10002} <Enter>", "!Submit !Submit", "return", 2),
    // A badge then approves it.
    ("{10001} <Enter>", "2.50 !Price !Submit", "ask-approval", 6),
    ("{10001} <Enter>", "!Customer eva !Submit", "set-customer", 5),
    ("", "4011 !PriceCheck", "price", 5),
];

#[test]
fn what_is_done_most_takes_few_keys() {
    for (before, steps, command, most) in STROKES {
        let mut bench = Bench::signed_in();
        bench.run(before);
        bench.strokes = 0;
        bench.handle.0.borrow_mut().asked_for.clear();
        bench.run(steps);
        assert!(bench.strokes <= *most, "{command}: {} keys", bench.strokes);
        let is_reached = bench.handle.0.borrow().asked_for.contains(command);
        assert!(is_reached, "{command}: {}", bench.told());
    }
}
