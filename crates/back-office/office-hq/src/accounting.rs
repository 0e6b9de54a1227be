//! The books of the scope's stores.

use ledger::{StoreBooks, StoreLiabilities};
use model::BusinessDay;
use office::host::AccountingHost;
use office::{Cx, OfficeResult};
use reports::RowRange;

use crate::{ChainOffice, stores_in_scope, wait};

impl AccountingHost for ChainOffice {
    fn books(
        &self,
        cx: &Cx,
        first: BusinessDay,
        last: BusinessDay,
        range: RowRange,
    ) -> OfficeResult<Vec<StoreBooks>> {
        let stores = stores_in_scope(cx)?;
        let selected = stores.iter().skip(range.offset).take(range.limit);
        selected
            .map(|it| wait(self.hq.books(it.store, Some(first), Some(last))))
            .collect()
    }

    fn liabilities(
        &self,
        cx: &Cx,
        day: Option<BusinessDay>,
        range: RowRange,
    ) -> OfficeResult<Vec<StoreLiabilities>> {
        let stores = stores_in_scope(cx)?;
        let selected = stores.iter().skip(range.offset).take(range.limit);
        selected
            .map(|it| wait(self.hq.liabilities(it.store, day)))
            .collect()
    }
}
