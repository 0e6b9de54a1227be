//! The store's item photos and sample data.

use catalog::ItemId;
use office::pages::items::ItemHost;
use office::{Cx, OfficeResult};

use crate::LaneOffice;

impl ItemHost for LaneOffice {
    fn photo(&self, _: &Cx, item: &ItemId) -> OfficeResult<Vec<u8>> {
        Ok(self.read(|store| store.photo(item))?.jpeg)
    }

    fn remove_sample_data(&self, cx: &Cx) -> OfficeResult<()> {
        self.call(cx, api::Query::RemoveSampleData).map(drop)
    }
}
