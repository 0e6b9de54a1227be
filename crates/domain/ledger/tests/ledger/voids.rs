//! Tests for voided receipts and how they appear in reports.

use itertools::Itertools;
use model::{Figures, OverrideReason, PostVoid, Receipt, voucher_key};

use crate::common::{ingest_each, paid_with, voucher};
use crate::fixtures::{
    business_day, lane, line_total, moved_milli, one_lane, return_origin, two_lanes, usd,
};
use crate::returns::sold;

/// Returns a receipt for two milks totaling 1.98, paid with voucher V-1.
pub fn sale_receipt() -> Receipt {
    let mut receipt = sold("1-000001");
    receipt.totals.lines = vec![line_total(1, usd(198))];
    paid_with(receipt, voucher("V-1", 198, 198))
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
    void.tenders = vec![voucher("V-1", -198, -198)];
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
    let (empty, mut a, mut b) = two_lanes();
    let entries = [a.complete(sale_receipt()), b.complete(void_receipt())];
    for order in entries.into_iter().permutations(2) {
        let mut store = empty.clone();
        ingest_each(&mut store, order);

        let view = store.view();
        let record = view.receipt("1-000001").unwrap().unwrap();
        assert_eq!(record.voided_by.as_deref(), Some("2-000001"));
        assert_eq!(moved_milli(&view, "milk"), 0);
        assert_eq!(
            view.coupon_receipt_id(&voucher_key(&"V-1".into())).unwrap(),
            None
        );
        assert_eq!(store.exceptions(), []);
    }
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
