//! Goods that another store of the chain sold: taken back as head office says, and never twice.

use money::{Currency, Money};
use sale::{SoldReceipt, Tender};

use crate::shop::{Lane, usd};

/// Three yogurts for 2.50, two colas with deposit and tax, a book for 10.70 with tax included.
const SOLD: &str = "in 102 1111 / scan yogurt x 3 / scan 036000291452 x 2 / scan book / cash";
/// What the barcode of the other store's receipt says. This store has a receipt of the same number.
const OTHERS: &str = "3-000001-K7QG";

/// A lane which was told of another store's receipt of the same goods, and so much of whose third line is kept for
/// its next sale.
fn told(kept_milli: Option<i64>) -> Lane {
    let mut lane = Lane::after(SOLD);
    let mut sold = SoldReceipt::new(lane.shared.receipts["3-000001"].receipt.clone());
    sold.is_others = true;
    sold.receipt.detail.store = "K7QG".to_owned();
    lane.shared.receipts.insert(OTHERS.to_owned(), sold);
    let kept = kept_milli.map(|milli| ((OTHERS.to_owned(), 3), milli));
    lane.shared.kept_milli.extend(kept);
    lane
}

fn refused(lane: &mut Lane, command: &str) -> String {
    let refusal = lane.submit(command).unwrap_err();
    refusal.to_string()
}

#[test]
fn goods_of_another_store_are_paid_back_once_head_office_keeps_them() {
    let mut lane = told(Some(1_000));
    let said = refused(&mut lane, "scan 3R1K7QG00000000");
    assert_eq!(said, format!("That is receipt {OTHERS}."));
    lane.all(&format!("return {OTHERS} 3 / cash"));
    let receipt = lane.register.last_receipt.as_ref().unwrap();
    assert_eq!(receipt.totals.total, usd(-1070));
    let refund = &receipt.detail.refunds[0];
    assert_eq!(
        (refund.receipt.as_str(), refund.amount),
        (OTHERS, usd(1070))
    );
    let again = refused(&mut lane, &format!("return {OTHERS} 3"));
    assert!(again.contains("0 of it can still be returned"), "{again}");
    // This store's own receipt of that number is another one.
    lane.all("return 3-000001 3 / cash");
}

#[test]
fn without_head_office_a_cashier_is_told_so() {
    let silent = format!(
        "Receipt {OTHERS} is from another store, and head office cannot be asked about it."
    );
    let mut lane = told(None);
    lane.all(&format!("return {OTHERS} 3"));
    assert_eq!(refused(&mut lane, "cash"), silent);
    // The sale goes on without them.
    lane.all("void 1 / scan book / cash");
    lane.shared.unanswered.insert(OTHERS.to_owned());
    for command in ["scan", "return"] {
        let line = if command == "return" { " 3" } else { "" };
        let said = refused(&mut lane, &format!("{command} {OTHERS}{line}"));
        assert_eq!(said, silent);
    }
    // What this store sold it takes back all the same.
    lane.shared.unanswered.insert("3-000001".to_owned());
    lane.all("return 3-000001 3 / cash");
}

#[test]
fn what_is_kept_for_a_sale_of_another_store_is_not_paid_back() {
    for receipt in [OTHERS, "3-000001"] {
        let mut lane = told(None);
        let line = (receipt.to_owned(), 3);
        lane.shared.kept_milli.insert(line.clone(), 0);
        lane.all(&format!("return {receipt} 3"));
        let said = refused(&mut lane, "cash");
        assert!(said.contains("0 of it can still be returned"), "{said}");
        // The other sale was given up.
        lane.shared.kept_milli.insert(line, 1_000);
        lane.all("cash");
    }
}

#[test]
fn what_another_stores_books_hold_comes_back_as_store_credit() {
    let mut lane = told(Some(1_000));
    let sold = lane.shared.receipts.get_mut(OTHERS).unwrap();
    sold.receipt.tenders = vec![Tender::GiftCard {
        number: "G-1".to_owned(),
        amount: sold.receipt.totals.total,
        left: usd(0),
    }];
    lane.all(&format!("return {OTHERS} 3"));
    let said = refused(&mut lane, "cash");
    assert_eq!(said, "10.70 must be given back with store credit first.");
    lane.all("with credit -");
    let receipt = lane.register.last_receipt.as_ref().unwrap();
    assert_eq!(receipt.tenders[0].kind(), "store-credit");
}

#[test]
fn goods_that_were_sold_for_other_money_are_not_taken_back() {
    let mut lane = told(Some(1_000));
    let sold = lane.shared.receipts.get_mut(OTHERS).unwrap();
    sold.receipt.change = Money::zero(Currency::EUR);
    let said = refused(&mut lane, &format!("return {OTHERS} 3"));
    assert_eq!(said, format!("Receipt {OTHERS} is from another store."));
}

#[test]
fn a_credit_note_of_another_store_is_told_with_its_name() {
    let mut lane = told(None);
    let sold = lane.shared.receipts.get_mut(OTHERS).unwrap();
    sold.receipt.store_name = "Harbour Street Market".to_owned();
    lane.all("scan book");
    let said = refused(&mut lane, &format!("with credit C{OTHERS}"));
    assert_eq!(
        said,
        "The credit note C3-000001 is from another store: Harbour Street Market."
    );
}

#[test]
fn a_receipt_is_not_voided_while_another_store_takes_its_goods_back() {
    let mut lane = told(None);
    lane.shared.kept_milli.insert(("3-000001".to_owned(), 3), 0);
    let said = refused(&mut lane, "void receipt 3-000001 wrong sale");
    assert!(said.contains("returned already"), "{said}");
}

#[test]
fn an_exchange_in_another_store_turns_no_gift_card_into_cash() {
    let mut lane = Lane::after(&format!("{SOLD} / return 3-000001 3 / scan book / cash"));
    let exchange = "3-000002-K7QG";
    let [mut first, second] = ["3-000001", "3-000002"].map(|id| {
        let mut sold = SoldReceipt::new(lane.shared.receipts[id].receipt.clone());
        (sold.is_others, sold.receipt.detail.store) = (true, "K7QG".to_owned());
        sold
    });
    let (number, amount) = ("G-1".to_owned(), first.receipt.totals.total);
    first.receipt.tenders = vec![Tender::GiftCard {
        number,
        amount,
        left: usd(0),
    }];
    lane.shared.receipts.insert(exchange.to_owned(), second);
    lane.shared
        .kept_milli
        .insert((exchange.to_owned(), 2), 1_000);
    lane.all(&format!("return {exchange} 2"));
    assert!(refused(&mut lane, "cash").contains("head office cannot be asked"));
    lane.shared.receipts.insert(OTHERS.to_owned(), first);
    assert_eq!(
        refused(&mut lane, "cash"),
        "10.70 must be given back with store credit first."
    );
}
