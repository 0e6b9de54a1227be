//! Reads receipts from head office's copies of the journals.

use ledger::{Entry, Seq};
use model::{LaneId, StoreId};
use office::host::ReceiptHost;
use office::{Cx, OfficeResult};

use crate::{ChainOffice, wait};

impl ReceiptHost for ChainOffice {
    fn journal_page(
        &self,
        _: &Cx,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> OfficeResult<Vec<Entry>> {
        let page = wait(self.hq.lane_entries(store, lane, from, limit))?;
        Ok(page.entries.iter().map(|it| it.to_entry(lane)).collect())
    }

    fn send_receipt(&self, cx: &Cx, _: &str, _: Option<&str>) -> OfficeResult<String> {
        Err(cx.invalid("receipts-store-only"))
    }
}
