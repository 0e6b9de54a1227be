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
    (
        "override-tax",
        "{10001} <Enter> !Tax standard <Enter> 1 <Enter>",
    ),
    ("note", "{10001} <Enter> !Note fragile <Enter>"),
    ("suspend", "{10001} <Enter> <F7>"),
    ("keep", "{10001} <Enter> !KeepQuote <Enter>"),
    ("resume", "{10001} <Enter> <F7> <F7>"),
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
        "!CountDrawer 1 <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter> <Enter>",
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
    ("gift-card", "{10001} <Enter> !GiftCard G-1 <Enter>"),
    ("price", "4011 <F10>"),
    ("why", "{10001} <Enter> !Why"),
    ("report-x", "!ReportX"),
    ("exceptions", "!Exceptions"),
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
        "777 <Enter> !NameItem Honey <Enter> 4.50 <Enter>",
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

/// What a cashier does most, and with how many keys at most. A scanner's own are not counted.
const STROKES: &[(&str, &str, &str, usize)] = &[
    ("5 items, exact cash", "{10001} {10002}", "<F12> <F12>", 2),
    ("20 items, card", "{10001} {10002}", "<F11>", 1),
    ("strike the last line", "{10001}", "<F4>", 1),
    ("12 of an item", "{10001}", "12 <F3>", 3),
    ("weighed, with a scale", "", "4011 <Enter>", 5),
    ("hold and recall", "{10001}", "<F7> <F7>", 2),
    (
        "price with approval, without the badge",
        "{10001}",
        "2.50 <F6> <Enter>",
        6,
    ),
    ("customer by name", "{10001}", "<F5> eva <Enter>", 5),
    ("price check", "", "4011 <F10>", 5),
    ("next customer", "", "", 0),
];

#[test]
fn what_is_done_most_takes_few_keys() {
    for (what, scanned, keys, most) in STROKES {
        let mut bench = Bench::signed_in();
        for item in scanned.split_whitespace() {
            bench.run(&format!("{item} <Enter>"));
        }
        bench.strokes = 0;
        bench.run(keys);
        assert!(bench.strokes <= *most, "{what}: {} keys", bench.strokes);
        let kinds = bench.model.notice.as_ref().map(|notice| notice.kind);
        let is_asked = what.contains("approval") || what.contains("recall");
        assert!(
            is_asked || kinds != Some(ui::model::NoticeKind::Refused),
            "{what}: {}",
            bench.told()
        );
    }
}

#[test]
fn m23_weights_and_cash_take_a_decimal_comma() {
    let mut bench = Bench::signed_in();
    bench.run("4011 <Enter> 0,455 <Enter> 20,00 <F12>");
    let receipt = bench.model.receipt.as_ref().unwrap();
    assert_eq!(receipt.lines[0].quantity.milli(), 455);
    assert_eq!(receipt.tenders[0].amount().minor(), 2000);
}
