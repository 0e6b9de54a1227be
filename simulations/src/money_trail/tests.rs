//! Each test is a fault that real lanes once had. The check must reject it and accept the correct refund.

use super::*;

/// Parses one receipt per entry, numbered from 1. Amounts are in dollars, and each part is one of:
///
/// - `ham 40` buys an item, and `load 20` loads gift card G.
/// - `return 1.2` and `gift 1.2` return line 2 of receipt 1. A third word overrides the value.
/// - `cash 5`, `ebt 5`, `card:A 5` and so on pay, or refund if negative.
/// - `unreceipted 50`, `elsewhere`, `void`, `override` and `risk` set the sale's other fields.
fn parse(receipts: &[&str]) -> MoneyTrail {
    let mut trail = MoneyTrail {
        unreceipted_cash_max_minor: 1_000,
        ..MoneyTrail::default()
    };
    for (number, text) in (1..).zip(receipts) {
        let mut sale = TracedSale {
            id: format!("{number}"),
            ..TracedSale::default()
        };
        for part in text.split(", ") {
            parse_part(&mut trail, &mut sale, part);
        }
        trail.sales.push(sale);
    }
    trail
}

fn parse_part(trail: &mut MoneyTrail, sale: &mut TracedSale, part: &str) {
    let cents = |dollars: &str| 100 * dollars.parse::<i64>().unwrap();
    match Vec::from_iter(part.split(' '))[..] {
        ["elsewhere"] => sale.store = "B".to_owned(),
        ["void"] => sale.is_void = true,
        ["override"] => sale.is_overridden = true,
        ["risk"] => {
            sale.has_risk = true;
            sale.has_refund_risk = true;
        }
        ["unreceipted", value] => sale.unreceipted_minor = cents(value),
        [verb @ ("return" | "gift"), line, ref value @ ..] => {
            let (receipt, line) = line.split_once('.').unwrap();
            let sold = trail.sales.iter().find(|sold| sold.id == receipt).unwrap();
            let line = sold.line(line.parse().unwrap()).unwrap();
            sale.returned.push(TracedReturn {
                receipt: receipt.to_owned(),
                line: line.number,
                milli: 1000,
                minor: value.first().map_or(line.minor, |value| cents(value)),
                has_gift_receipt: verb == "gift",
            });
        }
        [name, value] => match tender(name, cents(value)) {
            Some(tender) => {
                let charge = &tender.reference;
                let id = format!("refund {part} on {}", sale.id);
                match (tender.kind, tender.minor) {
                    (TracedKind::Card, 0..) => trail.terminals.record_charge(charge, tender.minor),
                    (TracedKind::Card, minor) => trail.terminals.record_refund(&id, charge, -minor),
                    _ => {}
                }
                sale.tenders.push(tender);
            }
            None => sale.bought.push(TracedLine {
                number: sale.bought.len() as u32 + 1,
                item: name.to_owned(),
                eligibility: match name {
                    "ham" | "yogurt" => Eligibility::EbtAndVouchers,
                    "cigars" | "load" => Eligibility::Neither,
                    _ => Eligibility::Vouchers,
                },
                milli: 1000,
                minor: cents(value),
                loads: (name == "load").then(|| (TracedKind::GiftCard, "G".to_owned())),
            }),
        },
        _ => panic!("cannot parse '{part}'"),
    }
}

fn tender(name: &str, minor: i64) -> Option<TracedTender> {
    let (kind, reference) = name.split_once(':').unwrap_or((name, ""));
    let kind = match kind {
        "cash" => TracedKind::Cash,
        "card" => TracedKind::Card,
        "ebt" => TracedKind::Ebt,
        "gift-card" => TracedKind::GiftCard,
        "credit" => TracedKind::StoreCredit,
        "voucher" => TracedKind::Voucher,
        "account" => TracedKind::Account,
        _ => return None,
    };
    Some(TracedTender {
        kind,
        reference: reference.to_owned(),
        minor,
    })
}

/// Checks that the history passes if it ends with `right`, and fails with `fault` if it ends with `wrong`.
#[track_caller]
fn check(history: &[&str], right: &str, wrong: &str, fault: &str) {
    let verdict = |last| parse(&[history, &[last]].concat()).check();
    assert_eq!(verdict(right), Ok(()));
    let message = verdict(wrong).unwrap_err();
    assert!(message.contains(fault), "{message}");
}

#[test]
fn two_receipts_do_not_turn_a_gift_card_into_cash() {
    let history = [
        "gum 1, radio 99, gift-card:G 100",
        "radio 99, gift-card:G 99",
        "return 1.1, return 2.1, gift-card:G -100",
    ];
    let message = "receipt 4 refunds 99.00 by cash, but 99.00 of that was not paid with a tender \
                   that allows this refund\n    receipt 1 sells 1 gum (line 1) for 1.00, sells 1 \
                   radio (line 2) for 99.00, takes 100.00 by gift card G\n";
    let right = "return 1.2, gift-card:G -99";
    check(&history, right, "return 1.2, cash -99", message);
}

#[test]
fn two_receipts_do_not_turn_ebt_into_cash() {
    let history = [
        "yogurt 1, ham 40, ebt 41",
        "ham 40, ebt 40",
        "return 1.1, return 2.1, ebt -41",
    ];
    let wrong = "return 1.2, cash -40";
    check(&history, "return 1.2, ebt -40", wrong, "40.00 of that");
}

#[test]
fn a_gift_card_is_not_refunded_to_a_bank_card() {
    let history = ["gum 1, radio 99, card:A 100", "radio 99, gift-card:G 99"];
    let right = "return 1.1, return 2.1, card:A -1, gift-card:G -99";
    let wrong = "return 1.1, return 2.1, card:A -100";
    check(&history, right, wrong, "by card A, but 99.00 of that");
}

#[test]
fn twenty_exchanges_keep_the_origin() {
    let exchanges = Vec::from_iter((1..=20).map(|of| format!("return {of}.1, radio 99")));
    let mut history = vec!["radio 99, gift-card:G 99"];
    history.extend(exchanges.iter().map(String::as_str));
    let right = "return 21.1, gift-card:G -99";
    check(&history, right, "return 21.1, cash -99", "99.00 of that");
}

#[test]
fn a_gift_stays_store_credit_through_an_exchange() {
    let history = [
        "radio 99, card:A 99",
        "gum 1, radio 99, cash 100",
        "gift 1.1, return 2.1, lamps 100",
    ];
    let right = "return 3.1, credit:C -99, cash -1";
    check(&history, right, "return 3.1, cash -100", "99.00 of that");
}

#[test]
fn the_cash_limit_without_a_receipt_survives_an_exchange() {
    let history = ["unreceipted 50, lamp 50"];
    let right = "return 1.1, cash -10, credit:C -40";
    check(&history, right, "return 1.1, cash -50", "40.00 of that");
}

#[test]
fn two_stores_do_not_refund_one_charge_twice() {
    let history = [
        "lamp 50, lamp 50, card:A 50, gift-card:G 50",
        "elsewhere, return 1.1, return 1.2, lamp 50, card:A -50",
    ];
    let wrong = "return 2.1, card:A -50";
    check(&history, "return 2.1, credit:C -50", wrong, "50.00 of that");
}

#[test]
fn an_override_frees_the_method_but_not_the_card_limit() {
    let history = ["lamps 100, card:A 50, gift-card:G 50"];
    let right = "override, return 1.1, cash -100";
    let wrong = "override, return 1.1, card:A -100";
    check(&history, right, wrong, "50.00 more than it was charged");
}

#[test]
fn only_a_recorded_risk_excuses_a_second_refund() {
    let history = ["radio 99, cash 99", "elsewhere, return 1.1, cash -99"];
    let right = "risk, return 1.1, cash -99";
    let wrong = "void, return 1.1, cash -99";
    check(&history, right, wrong, "was refunded twice");
}

#[test]
fn a_duplicate_refund_may_leave_only_store_credit() {
    let history = [
        "lamp 50, radio 50, card:A 100",
        "return 1.1, card:A -50",
        "risk, return 1.1, card:A -50",
    ];
    let wrong = "return 1.2, cash -50";
    check(&history, "return 1.2, credit:C -50", wrong, "50.00 of that");
}

#[test]
fn a_gift_receipt_does_not_free_ebt() {
    let right = "gift 1.1, ebt -40";
    let wrong = "gift 1.1, credit:C -40";
    check(&["ham 40, ebt 40"], right, wrong, "40.00 of that");
}

#[test]
fn ebt_stays_on_the_eligible_items() {
    let history = ["ham 40, cigars 40, ebt 40, cash 40"];
    let wrong = "return 1.1, cash -40";
    check(&history, "return 1.2, cash -40", wrong, "40.00 of that");
}

#[test]
fn an_exchange_keeps_the_restrictions_of_a_voucher_and_of_ebt() {
    let history = ["gum 20, voucher:V 20"];
    let wrong = "return 1.1, cigars 20";
    check(&history, "return 1.1, lamp 20", wrong, "20.00 that its EBT");
    let wrong = "return 1.1, lamp 20";
    check(
        &["ham 20, ebt 20"],
        "return 1.1, yogurt 20",
        wrong,
        "may not buy",
    );
}

#[test]
fn a_line_refunds_exactly_its_price() {
    let history = ["lamp 50, cash 50"];
    let right = "return 1.1, cash -50";
    check(
        &history,
        right,
        "return 1.1 49, cash -49",
        "but refunded 49.00",
    );
    check(&history, right, "return 1.1, cash -51", "off by 1.00");
}

/// Each refund could be explained alone, but both need the one exchange to have carried their origin.
#[test]
fn origins_compete_for_the_same_return() {
    let history = [
        "lamp 50, lamp 50, card:A 50, card:B 50",
        "return 1.1, gum 25, gum 25",
        "return 2.1, card:A -25",
        "return 2.2, card:B -25",
    ];
    let wrong = "return 1.2, card:A -50";
    check(
        &history,
        "return 1.2, card:A -25, card:B -25",
        wrong,
        "25.00 of that",
    );
}

#[test]
fn balances_and_vouchers_are_spent_once() {
    let check = |receipts: &[&str], fault: Option<&str>| {
        let message = parse(receipts).check_balances(15_000).err();
        assert_eq!(message.is_some(), fault.is_some(), "{message:?}");
        assert!(message.unwrap_or_default().contains(fault.unwrap_or("")));
    };
    let voucher = "gum 22, voucher:V 22";
    let load = "load 20, cash 20";
    check(&[voucher, voucher], Some("voucher V"));
    check(&[voucher, "void, return 1.1, voucher:V -22", voucher], None);
    check(&[voucher, "risk, gum 22, voucher:V 22"], None);
    let spend = "gum 20, gift-card:G 20";
    check(&[load, spend], None);
    check(
        &[load, spend, "void, return 1.1, cash -20"],
        Some("gift card G"),
    );
    check(
        &["lamp 150, account:7 150", "gum 1, account:7 1"],
        Some("account 7"),
    );
    let credit = "unreceipted 5, credit:C -5";
    check(&[credit, credit], Some("issued again"));
}
