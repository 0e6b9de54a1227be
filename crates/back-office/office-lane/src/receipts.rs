//! Reads receipts from the lane's journals, and has the lane print or email them.

use api::request;
use ledger::{Entry, Seq};
use model::{LaneId, StoreId};
use office::host::ReceiptHost;
use office::{Cx, OfficeResult, t};

use crate::LaneOffice;

impl ReceiptHost for LaneOffice {
    fn journal_page(
        &self,
        _: &Cx,
        _store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> OfficeResult<Vec<Entry>> {
        self.entries(lane, from, limit)
    }

    fn send_receipt(&self, cx: &Cx, receipt: &str, email: Option<&str>) -> OfficeResult<String> {
        let call = request::CopyReceipt {
            receipt: receipt.to_owned(),
            email: email.map(str::to_owned),
        };
        self.submit_form(cx, call)?;
        Ok(match email {
            Some(_) => t!(cx, "receipts-emailing"),
            None => t!(cx, "receipts-printing", number = self.view()?.lane_number),
        })
    }
}
