//! The journals and the books of the scope's stores.

use ledger::{Entry, Seq, StoreBooks, StoreLiabilities};
use model::{BusinessDay, LaneId, StoreId};
use office::host::JournalHost;
use office::{Cx, OfficeResult};
use reports::RowRange;

use crate::{ChainOffice, publish_scope, wait};

impl JournalHost for ChainOffice {
    fn books(
        &self,
        cx: &Cx,
        first: BusinessDay,
        last: BusinessDay,
        range: RowRange,
    ) -> OfficeResult<Vec<StoreBooks>> {
        let stores = wait(self.hq.stores_with_books(publish_scope(cx)))?;
        let selected = stores.iter().skip(range.offset).take(range.limit);
        selected
            .map(|it| wait(self.hq.books(it.store, Some(first), Some(last))))
            .collect()
    }

    fn valid_close(
        &self,
        _: &Cx,
        store: StoreId,
        day: BusinessDay,
    ) -> OfficeResult<Option<LaneId>> {
        wait(self.hq.valid_close(store, day))
    }

    fn liabilities(
        &self,
        cx: &Cx,
        day: Option<BusinessDay>,
        range: RowRange,
    ) -> OfficeResult<Vec<StoreLiabilities>> {
        let stores = wait(self.hq.stores_with_books(publish_scope(cx)))?;
        let selected = stores.iter().skip(range.offset).take(range.limit);
        selected
            .map(|it| wait(self.hq.liabilities(it.store, day)))
            .collect()
    }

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
