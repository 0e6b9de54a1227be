//! The item photos of a scope.

use catalog::ItemId;
use office::pages::items::ItemHost;
use office::{Cx, OfficeResult};

use crate::ChainOffice;

impl ItemHost for ChainOffice {
    fn photo(&self, cx: &Cx, item: &ItemId) -> OfficeResult<Vec<u8>> {
        let photos = cx.once(|| Ok(self.current_records(cx)?.photos))?;
        Ok(photos.get(item).cloned().unwrap_or_default())
    }
}
