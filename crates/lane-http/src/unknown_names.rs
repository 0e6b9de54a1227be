//! Checks the names in promotions and settings against the store's catalog.

use catalog::{Reference, Settings};
use lane::{Lane, LaneError};
use ledger::StoreView;
use promotions::{CheckItem, PromotionFile, UnknownNames};

/// The number of items read at once.
const PAGE: usize = 1000;

/// Returns a warning for each name in a promotion file that matches nothing in the catalog.
pub(crate) async fn in_promotions(lane: &Lane, text: &str) -> Result<Vec<String>, LaneError> {
    let file = PromotionFile::parse(text).unwrap_or_default();
    let mut names = UnknownNames::new(&file);
    let mut after = None;
    while !names.is_empty() {
        let page = lane.read(|tables| StoreView::new(tables).items_after(after.as_ref(), PAGE))?;
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
        for item in page {
            names.mark_known(&CheckItem::from_item(item, None));
        }
        tokio::task::yield_now().await;
    }
    Ok(names.findings().iter().map(ToString::to_string).collect())
}

/// Returns a warning for each name in the sales bans and tender rules that matches nothing. A misspelled name
/// would let a restricted item be sold anyway.
pub(crate) async fn in_settings(
    lane: &Lane,
    settings: &Settings,
) -> Result<Vec<String>, LaneError> {
    let tender_filters = settings
        .tenders
        .values()
        .flat_map(|rule| rule.only.iter().chain(&rule.except));
    let filters: Vec<_> = tender_filters
        .chain(settings.not_sold.iter().map(|ban| &ban.goods))
        .collect();
    let mut warnings = Vec::new();
    lane.read(|tables| {
        let store = StoreView::new(tables);
        for goods in &filters {
            for id in goods.items.iter().filter(|id| store.item(id).is_none()) {
                warnings.push(format!("the store has no item {id}: check its number"));
            }
            for id in goods
                .departments
                .iter()
                .filter(|id| store.department(id).is_none())
            {
                let known =
                    Vec::from_iter(store.departments()?.into_iter().map(|known| known.id.0));
                warnings.push(format!(
                    "the store has no department '{id}', only {}",
                    known.join(", ")
                ));
            }
        }
        store.check()
    })?;
    let mut attributes: Vec<_> = filters.iter().flat_map(|goods| &goods.attributes).collect();
    let mut after = None;
    while !attributes.is_empty() {
        let page = lane.read(|tables| StoreView::new(tables).items_after(after.as_ref(), PAGE))?;
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
        for item in page {
            attributes.retain(|&(name, value)| item.selling.attributes.get(name) != Some(value));
        }
        tokio::task::yield_now().await;
    }
    for (name, value) in attributes {
        warnings.push(format!("no item has the attribute {name}={value}"));
    }
    Ok(warnings)
}
