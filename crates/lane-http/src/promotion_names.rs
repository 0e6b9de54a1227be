//! Checks the names in a promotion file against the store's catalog.

use lane::{Lane, LaneError};
use ledger::StoreView;
use promotions::{CheckItem, PromotionFile, UnknownNames};

/// Items read at once.
const PAGE: usize = 1000;

/// A warning for each name that matches nothing.
pub(crate) async fn unknown(lane: &Lane, text: &str) -> Result<Vec<String>, LaneError> {
    let file = PromotionFile::parse(text).unwrap_or_default();
    let mut names = UnknownNames::of(&file);
    let mut after = None;
    while !names.is_empty() {
        let page = lane.read(|tables| StoreView::new(tables).items_after(after.as_ref(), PAGE))?;
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
        for item in page {
            names.cross_off(&CheckItem::of(item, None));
        }
        tokio::task::yield_now().await;
    }
    Ok(names.findings().iter().map(ToString::to_string).collect())
}
