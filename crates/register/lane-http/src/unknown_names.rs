//! Checks that the items, departments and attributes named in promotions and settings exist in the store's
//! catalog.

use catalog::{Reference, Settings};
use lane::{Lane, LaneError};
use promotions::{CheckItem, PromotionFile, UnknownNames};

/// The number of items read at once.
const PAGE_SIZE: usize = 1000;

/// Checks the items, departments and other catalog references in a promotion file. Returns a warning for each
/// one that matches nothing.
pub(crate) async fn check_promotions(lane: &Lane, text: &str) -> Result<Vec<String>, LaneError> {
    let file = PromotionFile::parse(text).unwrap_or_default();
    let mut names = UnknownNames::new(&file);
    let mut after = None;
    while !names.is_empty() {
        let page = lane.view_tentative(|store| store.items_after(after.as_ref(), PAGE_SIZE))?;
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
        for item in page {
            names.mark_known(&CheckItem::from_item(item, None));
        }
        tokio::task::yield_now().await;
    }
    Ok(names.findings().iter().map(ToString::to_string).collect())
}

/// Checks the items, departments and attributes named in the sales bans and tender rules. Returns a warning
/// for each one that is not in the catalog, because a misspelling would let a restricted item be sold.
pub(crate) async fn check_settings(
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
    lane.view_tentative(|store| {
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
        store.check_read_errors()
    })?;
    let mut attributes: Vec<_> = filters.iter().flat_map(|goods| &goods.attributes).collect();
    let mut after = None;
    while !attributes.is_empty() {
        let page = lane.view_tentative(|store| store.items_after(after.as_ref(), PAGE_SIZE))?;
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
