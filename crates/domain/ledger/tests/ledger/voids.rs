//! Tests for voided receipts and how they appear in reports.

use ledger::Entry;
use model::{Figures, OverrideReason, PostVoid, Receipt, Tender, voucher_key};

use crate::fixtures::{
    DAY, Journal, TestStore, business_day, cart_id, lane, line_total, moved_milli, one_lane,
    receipt, return_origin, usd,
};

/// Returns a receipt for two milks totaling 1.98, paid with voucher V-1.
pub fn sale_receipt() -> Receipt {
    let mut receipt = receipt(cart_id('a', 1), DAY, &[("milk", 2000, 198)]);
    receipt.id = "1-000001".into();
    receipt.totals.lines = vec![line_total(1, usd(198))];
    receipt.tenders = vec![voucher(198)];
    receipt.change = usd(0);
    receipt
}

fn voucher(minor: i64) -> Tender {
    Tender::Voucher {
        number: "V-1".into(),
        face: usd(minor),
        amount: usd(minor),
    }
}

/// Returns a receipt from another lane that voids [`sale_receipt`].
pub fn void_receipt() -> Receipt {
    let mut void = sale_receipt();
    void.id = "2-000001".into();
    void.cart.lane = lane('b');
    void.lines[0].detail.returned = Some(return_origin("1-000001", line_total(1, usd(-198))));
    void.totals.lines = vec![line_total(1, usd(-198))];
    void.totals.gross = usd(-198);
    void.totals.total = usd(-198);
    void.tenders = vec![voucher(-198)];
    void.detail.voids = Some(Box::new(PostVoid {
        duplicate_of: None,
        receipt: "1-000001".into(),
        reason: OverrideReason {
            by: "102".into(),
            reason: "wrong".to_owned(),
        },
        released: vec![voucher_key(&"V-1".into())],
        coupons: Vec::new(),
    }));
    void
}

#[test]
fn a_void_fully_reverses_its_receipt_in_either_order() {
    let mut a = Journal::for_lane('a');
    let mut b = Journal::for_lane('b');
    let sold = a.complete(sale_receipt());
    let void = b.complete(void_receipt());
    let check = |entries: [&Entry; 2]| {
        let mut store = TestStore::with_lanes("ab");
        for entry in entries {
            store.ingest(std::slice::from_ref(entry));
        }
        let view = store.view();
        let record = view.receipt("1-000001").unwrap().unwrap();
        assert_eq!(record.voided_by.as_deref(), Some("2-000001"));
        assert_eq!(moved_milli(&view, "milk"), 0);
        assert_eq!(
            view.coupon_receipt_id(&voucher_key(&"V-1".into())).unwrap(),
            None
        );
        assert_eq!(store.exceptions(), []);
    };
    check([&sold, &void]);
    check([&void, &sold]);
}

#[test]
fn reports_list_voids_separately_from_sales() {
    let (mut store, mut a) = one_lane();
    let mut back = void_receipt();
    back.cart.lane = lane('a');
    for receipt in [sale_receipt(), back] {
        store.ingest_receipt(&mut a, receipt);
    }
    let day = business_day();
    let (_, tally) = &store.view().tallies(&day).unwrap()[0];
    let expected = Figures {
        receipts: 2,
        gross: 198,
        voids: 198,
        ..Figures::default()
    };
    assert_eq!((tally.sales, tally.voided_receipts), (expected, 1));
}
