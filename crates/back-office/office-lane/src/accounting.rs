//! The store's books, including the entries that are not committed yet.

use ledger::{StoreBooks, StoreLiabilities};
use model::BusinessDay;
use office::host::AccountingHost;
use office::{Cx, OfficeResult};
use reports::RowRange;

use crate::LaneOffice;

impl AccountingHost for LaneOffice {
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

    fn liabilities(
        &self,
        _: &Cx,
        day: Option<BusinessDay>,
        _: RowRange,
    ) -> OfficeResult<Vec<StoreLiabilities>> {
        self.read(|store| store.store_liabilities(day))
            .map(Vec::from_iter)
    }
}
