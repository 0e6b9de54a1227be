//! Tests of returning items sold by another store in the chain. The ledger's tests cover how a receipt
//! moves between the stores.

use catalog::{OfflineRule, ResourceKind};
use model::{SoldReceipt, Tender, TenderKind};
use money::{Currency, Money};

use crate::fixture::{Lane, usd};
use crate::returns::SOLD;

/// The code of the other store's receipt. This store has a receipt with the same number.
pub const OTHER_STORE_RECEIPT: &str = "3-000001-K7QG";

/// Returns another store's receipt for the sale `SOLD`.
pub fn remote_receipt() -> SoldReceipt {
    let mut sold = SoldReceipt::new(Lane::after(SOLD).receipt().clone());
    sold.is_from_other_store = true;
    sold.receipt.detail.store = "K7QG".to_owned();
    sold.receipt.store_name = "Harbour Street Market".to_owned();
    sold
}

/// Creates a lane that has made the sale `SOLD` and knows of an identical receipt from another store.
fn lane_with_remote_receipt() -> Lane {
    let mut lane = Lane::after(SOLD);
    lane.shared
        .receipts
        .insert(OTHER_STORE_RECEIPT.to_owned(), remote_receipt());
    lane
}

#[test]
fn refunds_another_stores_items_once() {
    let mut lane = lane_with_remote_receipt();
    assert_eq!(
        lane.refusal("scan 3R1K7QG00000000"),
        format!("That is receipt {OTHER_STORE_RECEIPT}.")
    );
    let receipt = lane.complete_sale(&format!("return {OTHER_STORE_RECEIPT} 3 / cash"));
    assert_eq!(receipt.totals.total, usd(-1070));
    let (of, taken) = receipt.portions_taken().pop_first().unwrap();
    assert_eq!(
        (of.as_str(), taken.value_minor()),
        (OTHER_STORE_RECEIPT, 1070)
    );
    lane.assert_refusal_says(
        &format!("return {OTHER_STORE_RECEIPT} 3"),
        "only 0 can still be returned",
    );
    // This store's receipt with the same number is unaffected.
    lane.run("return 3-000001 3 / cash");
}

#[test]
fn a_return_reverses_the_cost_that_the_selling_store_booked() {
    let mut sold = remote_receipt();
    sold.receipt.detail.costs = vec![(3, vec![Some(-425)])];
    let mut lane = Lane::after(SOLD);
    lane.shared
        .receipts
        .insert(OTHER_STORE_RECEIPT.to_owned(), sold);

    let receipt = lane.complete_sale(&format!("return {OTHER_STORE_RECEIPT} 3 / cash"));
    assert_eq!(receipt.line_costs(receipt.lines[0].number), [Some(425)]);
}

#[test]
fn reports_that_head_office_is_unreachable() {
    let unreachable_message = format!(
        "Receipt {OTHER_STORE_RECEIPT} is from another store, and head office cannot be reached."
    );
    let mut lane = lane_with_remote_receipt();
    lane.shared
        .unanswered
        .insert(OTHER_STORE_RECEIPT.to_owned());
    for (command, line) in [("scan", ""), ("return", " 3")] {
        assert_eq!(
            lane.refusal(&format!("{command} {OTHER_STORE_RECEIPT}{line}")),
            unreachable_message
        );
    }
    // This store's own items can still be returned.
    lane.shared.unanswered.insert("3-000001".to_owned());
    lane.run("return 3-000001 3 / cash");
}

#[test]
fn a_setting_decides_whether_a_receipt_that_did_not_arrive_is_refunded() {
    for (rule, by_cashier, by_manager) in [
        (OfflineRule::Accept, true, true),
        (OfflineRule::Manager, false, true),
        (OfflineRule::Refuse, false, false),
    ] {
        for (command, is_accepted) in [("cash", by_cashier), ("103: risk cash", by_manager)] {
            let mut lane = lane_with_remote_receipt();
            lane.shared.elsewhere.insert(OTHER_STORE_RECEIPT.to_owned());
            lane.run(&format!("return {OTHER_STORE_RECEIPT} 3 / cut off"));
            let offline = &mut lane.reference.settings.offline;
            offline
                .rules
                .insert(ResourceKind::Refund, OfflineRule::Accept);
            offline.other_store_returns = Some(rule);
            assert_eq!(
                lane.submit(command).is_ok(),
                is_accepted,
                "{rule:?}: {command}"
            );
            let risked = lane.register.risked.map_or(0, |risked| risked.minor);
            assert_eq!(risked, if is_accepted { 1070 } else { 0 });
        }
    }
}

#[test]
fn refunds_another_stores_gift_card_as_store_credit() {
    let mut lane = lane_with_remote_receipt();
    let sold = lane.shared.receipts.get_mut(OTHER_STORE_RECEIPT).unwrap();
    sold.receipt.tenders = vec![Tender::GiftCard {
        number: "G-1".into(),
        amount: sold.receipt.totals.total,
        balance: usd(0),
    }];
    lane.run(&format!("return {OTHER_STORE_RECEIPT} 3"));
    assert_eq!(
        lane.refusal("cash"),
        "10.70 must be refunded with store credit first."
    );
    let receipt = lane.complete_sale("with credit -");
    assert_eq!(receipt.tenders[0].kind(), TenderKind::StoreCredit);
}

#[test]
fn refuses_a_receipt_in_another_currency() {
    let mut lane = lane_with_remote_receipt();
    let sold = lane.shared.receipts.get_mut(OTHER_STORE_RECEIPT).unwrap();
    sold.receipt.change = Money::zero(Currency::EUR);
    assert_eq!(
        lane.refusal(&format!("return {OTHER_STORE_RECEIPT} 3")),
        format!("Receipt {OTHER_STORE_RECEIPT} is from another store.")
    );
}

#[test]
fn refusal_names_the_store_that_issued_the_credit() {
    let mut lane = lane_with_remote_receipt();

    lane.run("scan book");
    assert_eq!(
        lane.refusal(&format!("with credit C{OTHER_STORE_RECEIPT}")),
        "Store credit C3-000001 is from another store: Harbour Street Market."
    );
}

#[test]
fn refuses_a_void_during_a_return_at_another_store() {
    let mut lane = lane_with_remote_receipt();
    lane.shared.elsewhere.insert("3-000001".to_owned());
    lane.assert_refusal_says(
        "void receipt 3-000001 wrong sale",
        "another store is processing",
    );
}
