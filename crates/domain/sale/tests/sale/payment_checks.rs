//! Tests of the checks that precede every tender, and of the tenders that are settled outside the lane.

use model::{
    Command, ExpectedSale, ItemCommand, REFUSED_SCANS_MAX, Refusal, RefusedScan, TenderCommand,
    TenderKind,
};
use sale::{decide_without_fetching, refund_options};
use testkit::assert_refused;

use crate::fixture::{Lane, usd};
use crate::tenders::{MILK, check_tenders};

fn execute(lane: &mut Lane, command: &Command) -> Result<(), Refusal> {
    let events = decide_without_fetching(&lane.register, command, &lane.context())?;
    lane.append(events);
    Ok(())
}

/// Returns a cash payment that names the sale that the cashier saw.
pub fn cash_for(cart: model::CartId, version: Option<u32>, due: money::Money) -> Command {
    let expect = Some(ExpectedSale { cart, version, due });
    Command::Tender(TenderCommand::TenderCash {
        amount: None,
        expect,
    })
}

fn record(lane: &mut Lane, code: &str, is_unknown: bool) {
    let code = code.to_owned();
    let reason = "Refused.".to_owned();
    let scan = RefusedScan {
        code,
        reason,
        is_unknown,
        lacks_variant: false,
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
    let mut lane = Lane::new()
        .with_settings("standalone_terminal = true\ncustom_tenders = ['Venmo', 'Zelle']");
    lane.terminal = None;
    lane.then(MILK)
}

pub fn refund_kinds(lane: &Lane) -> Vec<String> {
    let options = refund_options(&lane.register, &lane.context());
    Vec::from_iter(
        options
            .iter()
            .map(|option| format!("{} {}", option.kind, option.amount)),
    )
}

#[test]
fn a_tender_is_refused_unless_the_sale_is_as_expected() {
    let lane = &mut Lane::after(MILK);
    let cart = lane.cart().id;
    let cash = |minor| cash_for(cart, None, usd(minor));
    assert_eq!(
        execute(lane, &cash(100)),
        Err(Refusal::TotalChanged { due: usd(215) })
    );
    lane.run("cash 1");
    assert_eq!(
        execute(lane, &cash(215)),
        Err(Refusal::TotalChanged { due: usd(115) })
    );
    assert_eq!(execute(lane, &cash(115)), Ok(()));
    lane.run("scan 4006381333931");
    assert_eq!(execute(lane, &cash(215)), Err(Refusal::OtherSale));
}

#[test]
fn a_refusal_alone_does_not_block_payment() {
    let mut lane = Lane::after(MILK);
    assert!(lane.submit("scan 777").is_err());
    lane.run("cash");
}

#[test]
fn a_recorded_scan_blocks_every_tender_and_follows_the_sale() {
    let lane = &mut store_with_external_tenders();
    record(lane, "777", true);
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
        lane.assert_refuses(tender, Refusal::RefusedScans { count: 1 });
    }
    dismiss_all(lane);
    lane.run("cash");
}

#[test]
fn typos_do_not_push_out_a_recalled_item() {
    let lane = &mut Lane::after(MILK);
    record(lane, "yogurt", false);
    for digits in (7_700_000..).take(REFUSED_SCANS_MAX + 1) {
        let code = format!("{digits}{}", catalog::Gtin::check_digit(digits));
        record(lane, &code, true);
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
    let lane = &mut Lane::after("in 102 7391");
    record(lane, "777", true);
    assert!(lane.register.cart.is_some());
    dismiss_all(lane);
    assert_eq!(lane.register.cart, None);
}

#[test]
fn a_standalone_card_obeys_the_rules_for_cards() {
    let mut lane = store_with_external_tenders();
    let rule = lane.reference.settings.tenders.entry(TenderKind::Card);
    rule.or_default().max_minor = Some(150);
    lane.run("with card 1 / with standalone 1");
    assert_refused!(lane.submit("with card 1"), TenderTooLarge);
    assert_refused!(lane.submit("with custom Venmo 2"), OverTender);
}

#[test]
fn a_sale_waits_for_the_outcome_on_the_standalone_terminal() {
    let mut lane = store_with_external_tenders();
    lane.run("with card 1");
    for command in [
        "cash",
        "with card",
        "with standalone 2",
        "scan bread",
        "suspend",
        "void sale",
        "take back",
        "out",
    ] {
        lane.assert_refuses(command, Refusal::TerminalBusy { amount: usd(100) });
    }

    lane.run("lock / in 103 7391 / cancel card / scan bread / with card 1");
    lane.reference.settings.standalone_terminal = false;
    lane.run("with standalone");
    assert_eq!(lane.register.cart.unwrap().amount_paid(), Some(usd(100)));
}

#[test]
fn a_misspelled_tender_is_refused_in_every_command() {
    let mut lane =
        Lane::after("in 103 7391 / drawer 100").with_settings("custom_tenders = ['Venmo']");
    for command in ["drop 3 cheque", "drop 3 custom:Venmo", "count vouhcer:5x1"] {
        assert_eq!(lane.submit(command), Err(Refusal::BadTender), "{command}");
    }

    lane.run("scan bread");
    for command in [
        "quote csah",
        "quote giftcard",
        "quote acount",
        "quote custom:Venmo",
    ] {
        assert_eq!(lane.submit(command), Err(Refusal::BadTender), "{command}");
    }

    let tender = TenderKind::Custom("Vemno".to_owned());
    lane.assert_refuses("with custom Vemno", Refusal::TenderNotAccepted { tender });
    lane.run("with custom Venmo");
}

#[test]
fn a_tender_that_is_off_or_undefined_is_refused() {
    let mut lane = Lane::after(MILK).with_settings("disabled_tenders = ['check']");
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
    lane.run("with card / with standalone");
    assert_eq!(refund_kinds(&lane), ["custom:Venmo 1.15"]);
    for other in ["cash", "with standalone", "with custom Zelle"] {
        assert!(
            matches!(lane.submit(other), Err(Refusal::RefundFirst { .. })),
            "{other}"
        );
    }
    check_tenders(
        &mut lane,
        "with custom Venmo",
        "standalone-card -1.00, custom:Venmo -1.15; change 0.00",
    );
}

#[test]
fn a_cash_sale_is_not_refunded_to_an_external_tender() {
    let mut lane = store_with_external_tenders();
    lane.run("cash / return 3-000001 1");
    assert_eq!(refund_kinds(&lane), ["cash 2.15", "store-credit 2.15"]);
    lane.assert_refuses("with card", Refusal::NoCardToRefund);
    lane.assert_refuses("with custom Venmo", Refusal::NotForRefunds);
}

#[test]
fn external_tenders_are_reported_and_voided_by_name() {
    let mut lane = store_with_external_tenders();
    lane.run("with standalone 1 / with custom Venmo");
    let reported = Vec::from_iter(
        lane.register
            .period
            .tenders
            .keys()
            .map(TenderKind::to_string),
    );
    assert_eq!(reported, ["custom:Venmo", "standalone-card"]);
    check_tenders(
        &mut lane,
        "void receipt 3-000001 wrong",
        "standalone-card -1.00, custom:Venmo -1.15; change 0.00",
    );
}

/// A random lane id can contain digits that pass for a card number. Such a lane could take no payment
/// that named its sale, and the window names the sale in every payment.
#[test]
fn a_lane_id_is_never_mistaken_for_a_card_number() {
    let mut lane = Lane::after("in 101 7391 / scan yogurt");
    let digits = format!("4{}", "1".repeat(15));
    let cart = lane.register.cart.as_mut().unwrap();
    cart.id.lane = format!("abcdefab{digits}abcdefab").parse().unwrap();
    let command = cash_for(cart.id, None, usd(100));
    sale::decide(&lane.register, &command, &lane.context()).unwrap();
}
