//! What real shops run into: scanners, currencies, restricted goods and wrong clocks.

use catalog::{Gtin, Item, ItemCode};
use money::{Money, Unit};
use sale::Receipt;
use testkit::sums::assert_balances;

use crate::shop::{Lane, at, usd};

fn lane_with(settings: &str) -> Lane {
    let mut lane = Lane::after("in 102 1111");
    lane.books.settings = toml::from_str(settings).unwrap();
    lane
}

fn item<'a>(lane: &'a mut Lane, id: &str) -> &'a mut Item {
    lane.books
        .items
        .iter_mut()
        .find(|item| item.id.0 == id)
        .unwrap()
}

#[track_caller]
fn refused(lane: &mut Lane, command: &str, expected: &str) {
    let refusal = format!("{:?}", lane.submit(command).expect_err(command));
    assert!(refusal.contains(expected), "{command}: {refusal}");
}

#[track_caller]
fn paid(lane: &mut Lane, commands: &str) -> Receipt {
    lane.all(commands);
    assert!(lane.register.cart.is_none());
    let receipt = *lane.register.last_receipt.clone().unwrap();
    assert_balances(&receipt);
    receipt
}

#[test]
fn s1_other_layouts_and_padded_or_cut_codes_find_their_item() {
    let mut lane = lane_with("");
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
        let receipt = paid(&mut lane, &format!("scan {code} / cash"));
        assert_eq!(receipt.lines[0].item.0, "cola", "{code}");
    }
    refused(&mut lane, "scan 036000291453", "WrongCheckDigit");
    refused(&mut lane, "scan à&é\"'(-è_çà(", "ScannerLayout");
}

#[test]
fn s2_recalled_and_expired_lots_are_refused_whatever_became_of_the_separator() {
    let mut lane = lane_with("");
    for gs in [
        "\u{1d}", "", "<GS>", "Alt029", "029", "^]", "|", "~", "_", "¬",
    ] {
        let scan = |lot, rest| format!("scan 010400638133393110{lot}{gs}{rest}");
        refused(&mut lane, &scan("L7", "17271231"), "Recalled");
        refused(
            &mut lane,
            &scan("l7", "21ABC"),
            if gs == "¬" { "BadCode" } else { "Recalled" },
        );
        refused(&mut lane, &scan("L8", "17200101"), "Expired");
        let receipt = paid(&mut lane, &scan("L77", "17271231 / cash"));
        assert_eq!(receipt.lines[0].detail.marks.lot.as_deref(), Some("L77"));
    }
    refused(
        &mut lane,
        "scan à&à'àà-\"_&\"\"\"ç\"&&àLè&èéè&é\"&",
        "Recalled",
    );
}

#[test]
fn an_exact_code_comes_before_a_label() {
    let mut lane = lane_with("");
    let code = format!("211234500199{}", Gtin::check_digit(211_234_500_199));
    item(&mut lane, "yogurt")
        .codes
        .push(ItemCode::Gtin(Gtin::parse(&code).unwrap()));
    assert_eq!(
        paid(&mut lane, &format!("scan {code} / cash")).totals.total,
        usd(100)
    );
}

#[test]
fn m1_limits_follow_the_currency() {
    let mut lane = lane_with("currency = 'IDR'");
    let rupiah = lane.books.settings.currency;
    item(&mut lane, "book").price = Money::parse("75000", rupiah).unwrap();
    lane.all("scan book / scan book / cash 200000");
    assert_eq!(
        lane.register.last_receipt.unwrap().change.minor(),
        5_000_000
    );
    assert_eq!(
        lane.books.settings.unreceipted_returns.return_max(rupiah),
        50_000_000
    );
}

const SNAP: &str = "tenders.food-stamps.only.items = ['yogurt', 'milk']";

#[test]
fn m17_food_stamps_pay_for_eligible_goods_without_tax() {
    let mut lane = lane_with(SNAP);
    lane.all("scan 4006381333931 / scan pen");
    refused(&mut lane, "with food-stamps 2.00", "left: 1.99");
    assert_eq!(
        paid(&mut lane, "with food-stamps / cash").totals.total,
        usd(309)
    );
    let part = paid(
        &mut lane,
        "scan 4006381333931 / with food-stamps 0.99 / cash",
    );
    assert_eq!(part.totals.tax_added, usd(8));
    let undone = paid(
        &mut lane,
        "scan 4006381333931 / cash 0.10 / with food-stamps 1 / untender 2 / cash",
    );
    assert_eq!(undone.totals.total, usd(215));
    lane.all("return 3-000001 2");
    refused(&mut lane, "with food-stamps", "NotForRefunds");
    lane.all("cash / return 3-000001 1");
    refused(&mut lane, "cash", "RefundFirst");
    assert_eq!(paid(&mut lane, "with food-stamps").totals.total, usd(-199));
}

#[test]
fn restricted_tenders_do_not_pay_for_the_same_goods_twice() {
    let mut lane = lane_with(&format!("{SNAP}\ntenders.voucher.except.items = ['pen']"));
    lane.all("scan yogurt / scan pen");
    refused(&mut lane, "with voucher V-1 1.50", "left: 1.00");
    lane.all("with voucher V-1");
    refused(&mut lane, "with food-stamps", "left: 0.00");
}

#[test]
fn an_exchange_turns_neither_food_stamps_nor_a_gift_into_cash() {
    let mut lane = lane_with(SNAP);
    paid(&mut lane, "scan yogurt / with food-stamps");
    paid(&mut lane, "return 3-000001 1 / scan yogurt / cash");
    lane.all("return 3-000002 2 / scan pen");
    refused(&mut lane, "cash", "FoodStampsExchanged");
    lane.all("void 2");
    refused(&mut lane, "cash", "RefundFirst");
    assert_eq!(paid(&mut lane, "with food-stamps").totals.total, usd(-100));

    paid(&mut lane, "scan book / cash");
    paid(&mut lane, "return G3-000004 1 / scan book / cash");
    lane.all("return 3-000005 2");
    refused(&mut lane, "cash", "RefundFirst");
    paid(&mut lane, "with credit -");
}

#[test]
fn a_kit_does_not_hide_goods_that_a_tender_may_not_pay_for() {
    let mut lane = lane_with("tenders.voucher.except.departments = ['Wine']");
    lane.all("age 21 / scan wine-kit / scan yogurt");
    refused(&mut lane, "with voucher V-1 1.50", "left: 1.00");
}

#[test]
fn a_number_is_the_same_in_small_letters() {
    let mut lane = lane_with("");
    paid(&mut lane, "scan yogurt / with voucher ab12 1");
    paid(&mut lane, "sell card-25 no g-1 / cash");
    lane.all("scan yogurt");
    refused(&mut lane, "with voucher AB12 1", "VoucherUsed");
    paid(&mut lane, "with gift-card G-1");
    lane.all("sell phone no sn1");
    refused(&mut lane, "sell phone no SN1", "SerialTwice");
}

#[test]
fn c1_goods_are_not_sold_in_banned_hours() {
    let mut lane = lane_with(
        "[[not_sold]]\ngoods.departments = ['wine']\ndays = ['sun']\nuntil = '12:00'\n\
         [[not_sold]]\ngoods.items = ['pen']\ndays = ['11-29']\nfrom = '22:00'\nuntil = '06:00'",
    );
    assert!(
        lane.books
            .settings
            .not_sold
            .iter()
            .all(catalog::SalesBan::is_sound)
    );
    let sunday = |hour: u64| at((43 + hour) * 3600);
    lane.now = sunday(9);
    refused(&mut lane, "scan 96385074", "NotSoldNow");
    refused(&mut lane, "scan wine-kit", "NotSoldNow");
    lane.now = sunday(12);
    lane.all("age 21 / scan 96385074 / scan pen");
    lane.now = sunday(25);
    refused(&mut lane, "cash", "NotSoldNow");
    lane.now = sunday(30);
    paid(&mut lane, "cash");
    // A cent that was paid in time does not buy the rest later.
    lane.all("age 21 / scan 96385074 / cash 0.01");
    lane.now = sunday(7 * 24 + 9);
    refused(&mut lane, "cash", "NotSoldNow");
}

#[test]
fn c2_goods_are_sold_by_the_metre_litre_or_hour() {
    for unit in [Unit::Metre, Unit::Litre, Unit::Hour] {
        let mut lane = lane_with("");
        let cloth = item(&mut lane, "book");
        (cloth.sold_by, cloth.price) = (unit, usd(1200));
        refused(&mut lane, "scan book", "MeasureNeeded");
        assert_eq!(
            paid(&mut lane, "scan book x 0.6 / cash").totals.total,
            usd(720)
        );
    }
}

#[test]
fn a_surcharge_is_not_a_tip() {
    let mut lane = lane_with("");
    paid(
        &mut lane,
        "scan yogurt / with card / terminal approves 1.03",
    );
    let tally = &lane.register.period;
    assert_eq!((tally.tips.count, tally.surcharges.count), (0, 1));
}

#[test]
fn t9_no_sale_starts_while_the_date_is_in_doubt() {
    let mut lane = Lane::after("in 101 1111");
    refused(&mut lane, "date 2026-11-28 9:30", "NotAllowed");
    lane.shared.doubts_date = true;
    refused(&mut lane, "scan 4006381333931", "DateInDoubt");
    refused(&mut lane, "date 2020-01-01 9:30", "BadDate");
    refused(&mut lane, "date 2026-11-26 9:30", "NotAllowed");
    let events = lane.submit("date 2026-11-28 9:30").unwrap();
    assert_eq!(
        testkit::words::show(&events[0]),
        "date 2026-11-28 09:30 by 101"
    );
}

#[test]
fn food_stamps_buy_no_other_goods_by_an_exchange() {
    let mut lane = lane_with(SNAP);
    lane.all("scan 4006381333931 / with food-stamps / return 3-000001 1 / scan pen x 2");
    refused(&mut lane, "cash", "FoodStampsExchanged");
}

#[test]
fn an_order_counts_on_the_day_on_which_it_is_collected() {
    let mut lane = lane_with("");
    lane.all("scan pen / customer 701 / keep order");
    lane.now = at(3 * 24 * 3600);
    assert_eq!(paid(&mut lane, "resume S3-1 / cash").day.0, "2026-11-30");
}
