//! Tests of real-world problems: scanners, currencies, restricted items and wrong clocks.

use std::collections::BTreeMap;

use catalog::{Gtin, ItemCode, SalesBan};
use money::{Money, Unit};

use crate::fixture::{Lane, at, usd};

fn lane_with(settings: &str) -> Lane {
    Lane::after("in 102 7391").with_settings(settings)
}

#[track_caller]
fn refused(lane: &mut Lane, command: &str, expected: &str) {
    let refusal = format!("{:?}", lane.submit(command).expect_err(command));
    assert!(refusal.contains(expected), "{command}: {refusal}");
}

#[test]
fn finds_items_despite_keyboard_layout_padding_or_truncation() {
    let lane = &mut lane_with("");
    for code in [
        "à\"-àààéç&'(é",
        "à\"§àààéç&'(é",
        ")#^)))@(!$%@",
        "éšžéééěí+čřě",
        "36000291452",
        "03600029145",
        "3600029145",
        "0003600029145",
        "0000036000291452",
    ] {
        let receipt = lane.complete_sale(&format!("scan {code} / cash"));
        assert_eq!(receipt.lines[0].item.0, "cola", "{code}");
    }
    refused(lane, "scan 036000291453", "WrongCheckDigit");
    refused(lane, "scan à&é\"'(-è_çà(", "ScannerLayout");
}

#[test]
fn the_stores_own_codes_survive_any_reader() {
    let readers: [fn(&str) -> String; 4] = [
        |code| retype(code, "YZ-", "ZYß"),
        |code| retype(code, "1234567890-AQWZM", "&é\"'(-è_çà)QAZW?"),
        |code| format!(";{code}?"),
        |code| format!("]C0{code}"),
    ];
    for read in readers {
        let mut lane = lane_with("");
        let receipt = lane.complete_sale("sell card-25 no LAZY-2027 / cash");
        let scan = format!("scan {}", read(&receipt.barcode()));
        refused(&mut lane, &scan, "ReceiptScanned");

        lane.run("scan yogurt");
        lane.run("suspend");
        let secret = lane.shared.suspended["S3-1"].ticket_secret.clone();
        for (command, code) in [
            ("scan", format!("S3-1-{}", secret.unwrap())),
            ("scan", "700".to_owned()),
            ("with gift-card", "LAZY-2027".to_owned()),
        ] {
            lane.submit(&format!("{command} {}", read(&code)))
                .expect(&code);
        }
    }
}

fn retype(code: &str, keys: &str, characters: &str) -> String {
    let pairs = || keys.chars().zip(characters.chars());
    let retyped = code
        .chars()
        .map(|key| pairs().find(|it| it.0 == key).map_or(key, |it| it.1));
    retyped.collect()
}

#[test]
fn an_items_barcode_is_never_taken_for_another_number() {
    let mut lane = lane_with("");
    lane.item_mut("yogurt").selling.by_lot = true;
    lane.item_mut("bread").selling.ask_serial = true;
    lane.run("scan book");
    for command in [
        "sell card-25 no",
        "sell yogurt lot",
        "sell bread no",
        "with check",
        "with voucher",
    ] {
        refused(&mut lane, &format!("{command} 036000291452"), "CodeInUse");
    }
}

#[test]
fn refuses_recalled_and_expired_lots_with_any_separator() {
    let lane = &mut lane_with("");
    for gs in [
        "\u{1d}", "", "<GS>", "Alt029", "029", "^]", "|", "~", "_", "¬",
    ] {
        let scan = |lot, rest| format!("scan 010400638133393110{lot}{gs}{rest}");
        refused(lane, &scan("L7", "17271231"), "Recalled");
        refused(
            lane,
            &scan("l7", "21ABC"),
            if gs == "¬" { "BadCode" } else { "Recalled" },
        );
        refused(lane, &scan("L8", "17200101"), "Expired");
        let receipt = lane.complete_sale(&scan("L77", "17271231 / cash"));
        assert_eq!(receipt.lines[0].detail.marks.lot.as_deref(), Some("L77"));
    }
    refused(lane, "scan à&à'àà-\"_&\"\"\"ç\"&&àLè&èéè&é\"&", "Recalled");
}

#[test]
fn exact_code_takes_precedence_over_a_label() {
    let mut lane = lane_with("");
    let code = format!("211234500199{}", Gtin::check_digit(211_234_500_199));
    lane.item_mut("yogurt")
        .codes
        .push(ItemCode::Gtin(Gtin::parse(&code).unwrap()));
    lane.assert_pays(&format!("scan {code} / cash"), 100);
}

#[test]
fn limits_scale_with_the_currency() {
    let mut lane = lane_with("currency = 'IDR'");
    let rupiah = lane.reference.settings.currency;
    lane.item_mut("book").price = Money::parse("75000", rupiah).unwrap();
    lane.run("scan book / scan book / cash 200000");
    assert_eq!(lane.receipt().change.minor(), 5_000_000);
    assert_eq!(
        lane.reference
            .settings
            .unreceipted_returns
            .return_limit_minor(rupiah),
        50_000_000
    );
}

const SNAP: &str = "tenders.ebt.only.items = ['yogurt', 'milk']";

#[test]
fn ebt_pays_for_eligible_items_without_tax() {
    let lane = &mut lane_with(SNAP);
    lane.run("scan 4006381333931 / scan pen");
    refused(lane, "with ebt 2.00", "left: 1.99");
    lane.assert_pays("with ebt / cash", 309);
    let part = lane.complete_sale("scan 4006381333931 / with ebt 0.99 / cash");
    assert_eq!(part.totals.tax_added, usd(8));
    lane.assert_pays(
        "scan 4006381333931 / cash 0.10 / with ebt 1 / untender 2 / cash",
        215,
    );
    lane.run("return 3-000001 2");
    refused(lane, "with ebt", "NotForRefunds");
    lane.run("cash / return 3-000001 1");
    refused(lane, "cash", "RefundFirst");
    lane.assert_pays("with ebt", -199);
}

#[test]
fn restricted_tenders_do_not_pay_for_the_same_items_twice() {
    let lane = &mut lane_with(&format!("{SNAP}\ntenders.voucher.except.items = ['pen']"));
    lane.run("scan yogurt / scan pen");
    refused(lane, "with voucher V-1 1.50", "left: 1.00");
    lane.run("with voucher V-1");
    refused(lane, "with ebt", "left: 0.00");
}

#[test]
fn an_items_own_ebt_answer_counts_before_the_rule() {
    for (item, answer, outcome) in [
        ("yogurt", "no", false),
        ("bread", "yes", true),
        ("bread", "no", false),
    ] {
        let lane = &mut lane_with(SNAP);
        lane.item_mut(item).selling.attributes =
            BTreeMap::from([("snap".to_owned(), answer.to_owned())]).into();
        lane.run(&format!("scan {item}"));

        assert_eq!(lane.submit("with ebt").is_ok(), outcome, "{item} {answer}");
    }
}

#[test]
fn exchange_cannot_turn_ebt_or_a_gift_into_cash() {
    let lane = &mut lane_with(SNAP);
    lane.complete_sale("scan yogurt / with ebt");
    lane.complete_sale("return 3-000001 1 / scan yogurt / cash");
    lane.run("return 3-000002 2 / scan pen");
    refused(lane, "cash", "RestrictedExchange");
    lane.run("void 2");
    refused(lane, "cash", "RefundFirst");
    lane.assert_pays("with ebt", -100);

    lane.complete_sale("scan book / cash");
    lane.complete_sale("return G3-000004 1 / scan book / cash");
    lane.run("return 3-000005 2");
    refused(lane, "cash", "RefundFirst");
    lane.complete_sale("with credit -");
}

#[test]
fn tender_restrictions_apply_to_kit_components() {
    let mut lane = lane_with("tenders.voucher.except.departments = ['Wine']");
    lane.run("age 21 / scan wine-kit / scan yogurt");
    refused(&mut lane, "with voucher V-1 1.50", "left: 1.00");
}

#[test]
fn voucher_card_and_serial_numbers_are_case_insensitive() {
    let lane = &mut lane_with("");
    lane.complete_sale("scan yogurt / with voucher ab12 1");
    lane.complete_sale("sell card-25 no g-1 / cash");
    lane.run("scan yogurt");
    refused(lane, "with voucher AB12 1", "VoucherUsed");
    lane.complete_sale("with gift-card G-1");
    lane.run("sell phone no sn1");
    refused(lane, "sell phone no SN1", "DuplicateSerial");
}

#[test]
fn refuses_items_during_banned_hours() {
    let lane = &mut lane_with(
        "[[not_sold]]\ngoods.departments = ['wine']\ndays = ['sun']\nuntil = '12:00'\n\
         [[not_sold]]\ngoods.items = ['pen']\ndays = ['11-29']\nfrom = '22:00'\nuntil = '06:00'",
    );
    assert!(
        lane.reference
            .settings
            .not_sold
            .iter()
            .all(SalesBan::is_valid)
    );
    let sunday = |hour: u64| at((43 + hour) * 3600);
    lane.now = sunday(9);
    refused(lane, "scan 96385074", "NotSoldNow");
    refused(lane, "scan wine-kit", "NotSoldNow");
    lane.now = sunday(12);
    lane.run("age 21 / scan 96385074 / scan pen");
    lane.now = sunday(25);
    refused(lane, "cash", "NotSoldNow");
    lane.now = sunday(30);
    lane.complete_sale("cash");
    // Paying one cent while the item may still be sold does not let the customer pay the rest during
    // restricted hours.
    lane.run("age 21 / scan 96385074 / cash 0.01");
    lane.now = sunday(7 * 24 + 9);
    refused(lane, "cash", "NotSoldNow");
}

#[test]
fn sells_by_the_meter_liter_or_hour() {
    for unit in [Unit::Meter, Unit::Liter, Unit::Hour] {
        let mut lane = lane_with("");
        let cloth = lane.item_mut("book");
        cloth.sold_by = unit;
        cloth.price = usd(1200);
        refused(&mut lane, "scan book", "MeasureNeeded");
        lane.assert_pays("scan book x 0.6 / cash", 720);
    }
}

#[test]
fn a_surcharge_is_not_a_tip() {
    let mut lane = lane_with("");
    lane.complete_sale("scan yogurt / with card / terminal approves 1.03");
    let tally = &lane.register.period;
    assert_eq!((tally.tips.count, tally.surcharges.count), (0, 1));
}

#[test]
fn no_sale_starts_while_the_date_is_uncertain() {
    let lane = &mut Lane::after("in 101 7391");
    refused(lane, "date 2026-11-28 9:30", "NotAllowed");
    lane.shared.is_date_uncertain = true;
    refused(lane, "scan 4006381333931", "DateUncertain");
    refused(lane, "date 2020-01-01 9:30", "BadDate");
    refused(lane, "date 2026-11-26 9:30", "NotAllowed");

    assert_eq!(
        lane.events_of("date 2026-11-28 9:30")[0],
        "date 2026-11-28 09:30 by 101"
    );
}

#[test]
fn ebt_items_cannot_be_exchanged_for_ineligible_items() {
    let mut lane = lane_with(SNAP);
    lane.run("scan 4006381333931 / with ebt / return 3-000001 1 / scan pen x 2");
    refused(&mut lane, "cash", "RestrictedExchange");
}

#[test]
fn order_is_booked_on_the_day_it_is_picked_up() {
    let mut lane = lane_with("");
    lane.run("scan pen / customer 701 / keep order");
    lane.now = at(3 * 24 * 3600);
    assert_eq!(
        lane.complete_sale("resume S3-1 / cash").day.to_string(),
        "2026-11-30"
    );
}
