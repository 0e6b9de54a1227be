//! Tests of the checks that precede every tender, and of the tenders that are settled outside the lane.

use catalog::TenderRule;
use model::{
    Command, ExpectedSale, ItemCommand, LaneId, REFUSED_SCANS_MAX, Refusal, RefusedScan,
    TenderCommand,
};
use sale::{decide_without_fetching, refund_options};
use testkit::assert_refused;

use crate::fixture::{Lane, usd};

/// The total is 2.15.
const MILK: &str = "in 102 7391 / scan 4006381333931";

fn execute(lane: &mut Lane, command: &Command) -> Result<(), Refusal> {
    let events = decide_without_fetching(&lane.register, command, &lane.context())?;
    lane.append(events);
    Ok(())
}

fn record(lane: &mut Lane, code: &str, is_unknown: bool) {
    let code = code.to_owned();
    let reason = "Refused.".to_owned();
    let scan = RefusedScan {
        code,
        reason,
        is_unknown,
    };
    execute(
        lane,
        &Command::Item(ItemCommand::RecordRefusedScan { scan }),
    )
    .unwrap();
}

fn dismiss_all(lane: &mut Lane) {
    execute(
        lane,
        &Command::Item(ItemCommand::DismissScan { code: None }),
    )
    .unwrap();
}

fn store_with_external_tenders() -> Lane {
    let mut lane = Lane::new();
    lane.terminal = None;
    lane.reference.settings.standalone_terminal = true;
    lane.reference.settings.custom_tenders = vec!["Venmo".to_owned(), "Zelle".to_owned()];
    lane.run(MILK);
    lane
}

fn last_tenders(lane: &Lane) -> String {
    let tenders = lane
        .register
        .last_receipt
        .iter()
        .flat_map(|receipt| &receipt.tenders);
    Vec::from_iter(tenders.map(|tender| format!("{} {}", tender.kind(), tender.amount())))
        .join(", ")
}

fn refund_kinds(lane: &Lane) -> Vec<String> {
    let options = refund_options(&lane.register, &lane.context());
    Vec::from_iter(
        options
            .iter()
            .map(|option| format!("{} {}", option.kind, option.amount)),
    )
}

#[test]
fn a_tender_is_refused_unless_the_sale_is_as_expected() {
    let mut lane = Lane::after(MILK);
    let cart = lane.cart().id;
    let cash = |minor| {
        let expect = Some(ExpectedSale {
            version: None,
            cart,
            due: usd(minor),
        });
        Command::Tender(TenderCommand::TenderCash {
            amount: None,
            expect,
        })
    };
    assert_eq!(
        execute(&mut lane, &cash(100)),
        Err(Refusal::TotalChanged { due: usd(215) })
    );
    lane.run("cash 1");
    assert_eq!(
        execute(&mut lane, &cash(215)),
        Err(Refusal::TotalChanged { due: usd(115) })
    );
    assert_eq!(execute(&mut lane, &cash(115)), Ok(()));
    lane.run("scan 4006381333931");
    assert_eq!(execute(&mut lane, &cash(215)), Err(Refusal::OtherSale));
}

#[test]
fn a_refusal_alone_does_not_block_payment() {
    let mut lane = Lane::after(MILK);
    assert!(lane.submit("scan 777").is_err());
    lane.run("cash");
}

#[test]
fn a_recorded_scan_blocks_every_tender_and_follows_the_sale() {
    let mut lane = store_with_external_tenders();
    record(&mut lane, "777", true);
    lane.run("suspend / resume S3-1");
    for tender in [
        "cash",
        "with card",
        "with standalone",
        "with custom Venmo",
        "with check 1",
        "with voucher V-1",
        "with gift-card G-1",
        "with credit C-1",
        "with points",
        "with account",
        "with ebt",
        "with eur 5",
    ] {
        assert_eq!(
            lane.submit(tender),
            Err(Refusal::RefusedScans { count: 1 }),
            "{tender}"
        );
    }
    dismiss_all(&mut lane);
    lane.run("cash");
}

#[test]
fn typos_do_not_push_out_a_recalled_item() {
    let mut lane = Lane::after(MILK);
    record(&mut lane, "yogurt", false);
    for digits in (7_700_000..).take(REFUSED_SCANS_MAX + 1) {
        let code = format!("{digits}{}", catalog::Gtin::check_digit(digits));
        record(&mut lane, &code, true);
    }
    let scans = &lane.cart().refused_scans;
    assert_eq!(
        (scans.len(), scans[0].code.as_str()),
        (REFUSED_SCANS_MAX, "yogurt")
    );
}

#[test]
fn a_refused_scan_keeps_only_a_product_code() {
    for (code, kept) in [
        ("5901234123457", "5901234123457"),
        ("yogurt", "yogurt"),
        ("5901234123450", ""),
        ("4444", ""),
        ("DCSEXAMPLE", ""),
        // This gift card has a valid check digit.
        ("77000019", ""),
    ] {
        let mut lane = Lane::after("in 102 7391 / sell card-25 no 77000019 / cash");
        record(&mut lane, code, true);
        let scan = &lane.cart().refused_scans[0];
        assert_eq!(
            (&*scan.code, scan.reason.is_empty()),
            (kept, kept.is_empty())
        );
    }
}

#[test]
fn a_cart_that_held_only_refused_scans_closes() {
    let mut lane = Lane::after("in 102 7391");
    record(&mut lane, "777", true);
    assert!(lane.register.cart.is_some());
    dismiss_all(&mut lane);
    assert_eq!(lane.register.cart, None);
}

#[test]
fn a_standalone_card_obeys_the_rules_for_cards() {
    let mut lane = store_with_external_tenders();
    let rule = TenderRule {
        max_minor: Some(150),
        ..TenderRule::default()
    };
    lane.reference
        .settings
        .tenders
        .insert("card".to_owned(), rule);
    let amount = usd(100);
    assert_eq!(
        lane.submit("with card 1"),
        Err(Refusal::UseStandaloneTerminal { amount })
    );
    lane.run("with standalone 1");
    assert_refused!(lane.submit("with card 1"), TenderTooLarge);
    assert_refused!(lane.submit("with custom Venmo 2"), OverTender);
}

#[test]
fn a_tender_that_is_off_or_undefined_is_refused() {
    let mut lane = Lane::after(MILK);
    lane.reference
        .settings
        .disabled_tenders
        .insert("check".to_owned());
    for tender in ["with check 1", "with standalone", "with custom Venmo"] {
        assert!(
            matches!(lane.submit(tender), Err(Refusal::TenderNotAccepted { .. })),
            "{tender}"
        );
    }
}

#[test]
fn a_refund_goes_back_to_the_external_tender_that_paid() {
    let mut lane = store_with_external_tenders();
    lane.run("with standalone 1 / with custom Venmo / return 3-000001 1");
    lane.reference.settings.custom_tenders.remove(0);
    lane.terminal = Some("T1");
    assert_eq!(refund_kinds(&lane), ["standalone-card 1.00"]);
    assert_refused!(lane.submit("cash"), RefundFirst);
    let amount = usd(-100);
    assert_eq!(
        lane.submit("with card"),
        Err(Refusal::UseStandaloneTerminal { amount })
    );
    lane.run("with standalone");
    assert_eq!(refund_kinds(&lane), ["custom:Venmo 1.15"]);
    for other in ["cash", "with standalone", "with custom Zelle"] {
        assert!(
            matches!(lane.submit(other), Err(Refusal::RefundFirst { .. })),
            "{other}"
        );
    }
    lane.run("with custom Venmo");
    assert_eq!(
        last_tenders(&lane),
        "standalone-card -1.00, custom:Venmo -1.15"
    );
}

#[test]
fn a_cash_sale_is_not_refunded_to_an_external_tender() {
    let mut lane = store_with_external_tenders();
    lane.run("cash / return 3-000001 1");
    assert_eq!(refund_kinds(&lane), ["cash 2.15", "store-credit 2.15"]);
    assert_eq!(lane.submit("with card"), Err(Refusal::NoCardToRefund));
    assert_eq!(
        lane.submit("with custom Venmo"),
        Err(Refusal::NotForRefunds)
    );
}

#[test]
fn external_tenders_are_reported_and_voided_by_name() {
    let mut lane = store_with_external_tenders();
    lane.run("with standalone 1 / with custom Venmo");
    let reported = Vec::from_iter(lane.register.period.tenders.keys());
    assert_eq!(reported, ["custom:Venmo", "standalone-card"]);
    lane.run("void receipt 3-000001 wrong");
    assert_eq!(
        last_tenders(&lane),
        "standalone-card -1.00, custom:Venmo -1.15"
    );
}

/// A random lane id can contain digits that pass for a card number. Such a lane could take no payment
/// that named its sale, and the window names the sale in every payment.
#[test]
fn a_lane_id_is_never_mistaken_for_a_card_number() {
    let mut lane = Lane::after("in 101 7391 / scan yogurt");
    let digits = format!("4{}", "1".repeat(15));
    let cart = lane.register.cart.as_mut().unwrap();
    cart.id.lane = format!("abcdefab{digits}abcdefab")
        .parse::<LaneId>()
        .unwrap();
    let command = Command::Tender(TenderCommand::TenderCash {
        amount: None,
        expect: Some(ExpectedSale {
            version: None,
            cart: cart.id,
            due: crate::fixture::usd(100),
        }),
    });
    sale::decide(&lane.register, &command, &lane.context()).unwrap();
}
