//! Tests of returning items sold by another store in the chain. Head office must reserve them, and they are
//! never refunded twice.

use model::{SoldReceipt, Tender};
use money::{Currency, Money};

use crate::fixture::{Lane, usd};

/// A sale of three yogurts for 2.50, two colas with deposit and tax, and a book for 10.70 including tax.
const SOLD: &str = "in 102 7391 / scan yogurt x 3 / scan 036000291452 x 2 / scan book / cash";
/// The code of the other store's receipt. This store has a receipt with the same number.
const OTHER_STORE_RECEIPT: &str = "3-000001-K7QG";

/// Creates a lane that has made the sale `SOLD` and knows of an identical receipt from another store. Head
/// office has reserved the quantity `reserved_milli` from that receipt's third line for the next sale.
fn lane_with_remote_receipt(reserved_milli: Option<i64>) -> Lane {
    let mut lane = Lane::after(SOLD);
    let mut sold = SoldReceipt::new(lane.shared.receipts["3-000001"].receipt.clone());
    sold.is_from_other_store = true;
    sold.receipt.detail.store = "K7QG".to_owned();
    lane.shared
        .receipts
        .insert(OTHER_STORE_RECEIPT.to_owned(), sold);
    let reserved = reserved_milli.map(|milli| ((OTHER_STORE_RECEIPT.to_owned(), 3), milli));
    lane.shared.reserved_milli.extend(reserved);
    lane
}

fn refused(lane: &mut Lane, command: &str) -> String {
    let refusal = lane.submit(command).unwrap_err();
    refusal.to_string()
}

#[test]
fn refunds_another_stores_items_once_reserved() {
    let mut lane = lane_with_remote_receipt(Some(1_000));
    let message = refused(&mut lane, "scan 3R1K7QG00000000");
    assert_eq!(message, format!("That is receipt {OTHER_STORE_RECEIPT}."));
    lane.run(&format!("return {OTHER_STORE_RECEIPT} 3 / cash"));
    let receipt = lane.register.last_receipt.as_ref().unwrap();
    assert_eq!(receipt.totals.total, usd(-1070));
    let refund = &receipt.detail.refunds[0];
    assert_eq!(
        (refund.receipt.as_str(), refund.amount),
        (OTHER_STORE_RECEIPT, usd(1070))
    );
    let again = refused(&mut lane, &format!("return {OTHER_STORE_RECEIPT} 3"));
    assert!(again.contains("only 0 can still be returned"), "{again}");
    // This store's receipt with the same number is unaffected.
    lane.run("return 3-000001 3 / cash");
}

#[test]
fn reports_that_head_office_is_unreachable() {
    let unreachable_message = format!(
        "Receipt {OTHER_STORE_RECEIPT} is from another store, and head office cannot be reached."
    );
    let mut lane = lane_with_remote_receipt(None);
    lane.run(&format!("return {OTHER_STORE_RECEIPT} 3"));
    assert_eq!(refused(&mut lane, "cash"), unreachable_message);
    // The sale can continue without the returned items.
    lane.run("void 1 / scan book / cash");
    lane.shared
        .unanswered
        .insert(OTHER_STORE_RECEIPT.to_owned());
    for command in ["scan", "return"] {
        let line = if command == "return" { " 3" } else { "" };
        let message = refused(&mut lane, &format!("{command} {OTHER_STORE_RECEIPT}{line}"));
        assert_eq!(message, unreachable_message);
    }
    // This store's own items can still be returned.
    lane.shared.unanswered.insert("3-000001".to_owned());
    lane.run("return 3-000001 3 / cash");
}

#[test]
fn refuses_items_reserved_for_another_stores_sale() {
    for receipt in [OTHER_STORE_RECEIPT, "3-000001"] {
        let mut lane = lane_with_remote_receipt(None);
        let line = (receipt.to_owned(), 3);
        lane.shared.reserved_milli.insert(line.clone(), 0);
        lane.run(&format!("return {receipt} 3"));
        let message = refused(&mut lane, "cash");
        assert!(
            message.contains("only 0 can still be returned"),
            "{message}"
        );
        // The other sale was abandoned.
        lane.shared.reserved_milli.insert(line, 1_000);
        lane.run("cash");
    }
}

#[test]
fn refunds_another_stores_gift_card_as_store_credit() {
    let mut lane = lane_with_remote_receipt(Some(1_000));
    let sold = lane.shared.receipts.get_mut(OTHER_STORE_RECEIPT).unwrap();
    sold.receipt.tenders = vec![Tender::GiftCard {
        number: "G-1".into(),
        amount: sold.receipt.totals.total,
        balance: usd(0),
    }];
    lane.run(&format!("return {OTHER_STORE_RECEIPT} 3"));
    let message = refused(&mut lane, "cash");
    assert_eq!(message, "10.70 must be refunded with store credit first.");
    lane.run("with credit -");
    let receipt = lane.register.last_receipt.as_ref().unwrap();
    assert_eq!(receipt.tenders[0].kind(), "store-credit");
}

#[test]
fn refuses_a_receipt_in_another_currency() {
    let mut lane = lane_with_remote_receipt(Some(1_000));
    let sold = lane.shared.receipts.get_mut(OTHER_STORE_RECEIPT).unwrap();
    sold.receipt.change = Money::zero(Currency::EUR);
    let message = refused(&mut lane, &format!("return {OTHER_STORE_RECEIPT} 3"));
    assert_eq!(
        message,
        format!("Receipt {OTHER_STORE_RECEIPT} is from another store.")
    );
}

#[test]
fn refusal_names_the_store_that_issued_the_credit() {
    let mut lane = lane_with_remote_receipt(None);
    let sold = lane.shared.receipts.get_mut(OTHER_STORE_RECEIPT).unwrap();
    sold.receipt.store_name = "Harbour Street Market".to_owned();
    lane.run("scan book");
    let message = refused(&mut lane, &format!("with credit C{OTHER_STORE_RECEIPT}"));
    assert_eq!(
        message,
        "Store credit C3-000001 is from another store: Harbour Street Market."
    );
}

#[test]
fn refuses_a_void_during_a_return_at_another_store() {
    let mut lane = lane_with_remote_receipt(None);
    lane.shared
        .reserved_milli
        .insert(("3-000001".to_owned(), 3), 0);
    let message = refused(&mut lane, "void receipt 3-000001 wrong sale");
    assert!(message.contains("already returned"), "{message}");
}

#[test]
fn exchange_at_another_store_cannot_turn_a_gift_card_into_cash() {
    let mut lane = Lane::after(&format!("{SOLD} / return 3-000001 3 / scan book / cash"));
    let exchange = "3-000002-K7QG";
    let [mut first, second] = ["3-000001", "3-000002"].map(|id| {
        let mut sold = SoldReceipt::new(lane.shared.receipts[id].receipt.clone());
        (sold.is_from_other_store, sold.receipt.detail.store) = (true, "K7QG".to_owned());
        sold
    });
    let (number, amount) = ("G-1".into(), first.receipt.totals.total);
    first.receipt.tenders = vec![Tender::GiftCard {
        number,
        amount,
        balance: usd(0),
    }];
    lane.shared.receipts.insert(exchange.to_owned(), second);
    lane.shared
        .reserved_milli
        .insert((exchange.to_owned(), 2), 1_000);
    lane.run(&format!("return {exchange} 2"));
    assert!(refused(&mut lane, "cash").contains("head office cannot be reached"));
    lane.shared
        .receipts
        .insert(OTHER_STORE_RECEIPT.to_owned(), first);
    assert_eq!(
        refused(&mut lane, "cash"),
        "10.70 must be refunded with store credit first."
    );
}
