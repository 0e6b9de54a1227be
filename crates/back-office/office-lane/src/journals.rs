//! The store's journals and books, including the entries that are not committed yet.

use api::request;
use ledger::{Entry, Seq, StoreBooks, StoreLiabilities};
use model::{BusinessDay, LaneId, StoreId};
use office::host::JournalHost;
use office::{Cx, OfficeResult, t};
use reports::RowRange;

use crate::LaneOffice;

impl JournalHost for LaneOffice {
    fn books(
        &self,
        _: &Cx,
        first: BusinessDay,
        last: BusinessDay,
        _: RowRange,
    ) -> OfficeResult<Vec<StoreBooks>> {
        self.read(|store| store.books(Some(first), Some(last)))
            .map(Vec::from_iter)
    }

    fn valid_close(&self, _: &Cx, _: StoreId, day: BusinessDay) -> OfficeResult<Option<LaneId>> {
        let closed = self.read(|store| store.store_day(&day))?;
        Ok(closed.map(|closed| closed.closed_on))
    }

    fn liabilities(
        &self,
        _: &Cx,
        day: Option<BusinessDay>,
        _: RowRange,
    ) -> OfficeResult<Vec<StoreLiabilities>> {
        self.read(|store| store.store_liabilities(day))
            .map(Vec::from_iter)
    }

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
        cx.send(call)?;
        Ok(match email {
            Some(_) => t!(cx, "receipts-emailing"),
            None => t!(cx, "receipts-printing", number = self.view()?.lane_number),
        })
    }
}
