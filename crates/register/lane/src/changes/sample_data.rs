//! The sample data that setup offers, and its removal.
//!
//! A sample item has the attribute [`MARKER`], and sample offers select items by that attribute alone. Any edit
//! of the item removes the attribute. From then on it is the store's own: no sample offer applies to it, and
//! removing the sample data keeps it.

mod generate;

use std::collections::BTreeSet;

use catalog::{CustomerId, Department, Item, Language, Record, Reference};
use ledger::{StoreView, TableError};
use model::{CustomerEvent, Event};

use super::Changes;
use crate::register::handle::event_fact;
use crate::shared::Answer;
use crate::store::PAGE_SIZE;
use crate::store::sample_marker::{MARKER, is_sample};

pub(crate) use generate::records;

/// The reason that is recorded when a sample customer is erased.
const ERASE_REASON: &str = "sample data";

/// Returns the sample customers that nobody has edited. The store's language may have changed since setup.
fn sample_customers(store: &StoreView<'_>) -> Vec<CustomerId> {
    let all = store.store_tag().into_iter().flat_map(|tag| {
        Language::ALL
            .into_iter()
            .flat_map(move |language| generate::customers(tag, language))
    });
    let unchanged = all.filter(|sample| store.customer(&sample.id).as_ref() == Some(sample));
    unchanged.map(|customer| customer.id).collect()
}

/// Returns the records that remove the sample items, the sample offers, and the sample departments that have
/// no other items. Items are archived instead of deleted, because receipts may refer to them.
fn removal_records(store: &StoreView<'_>) -> Result<Vec<Record>, TableError> {
    let mut used = BTreeSet::new();
    let mut after = None;
    loop {
        let page = store.items_after(after.as_ref(), PAGE_SIZE)?;
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
        let own = page.into_iter().filter(|item| !is_sample(item));
        used.extend(own.map(|item| item.department));
    }
    let ids = store.store_tag().into_iter().flat_map(generate::item_ids);
    let items = ids.filter_map(|id| store.item(&id));
    let items = Vec::from_iter(items.filter(is_sample));
    let emptied = BTreeSet::from_iter(items.iter().map(|item| item.department.clone()));
    let departments = (Language::ALL.into_iter().flat_map(generate::departments))
        .filter(|sample| emptied.contains(&sample.id) && !used.contains(&sample.id))
        .filter(|sample| store.department(&sample.id).as_ref() == Some(sample))
        .map(|sample| Record::Department(Department::removed(sample.id)));
    let items = items.into_iter().map(|item| {
        Record::Item(Item {
            archived: true,
            codes: Vec::new(),
            ..item
        })
    });
    let offers = store.own_promotions()?.into_iter().filter(is_sample_offer);
    let offers = offers.map(|it| Record::Promotion(catalog::PromotionRecord::removed(it.id)));
    Ok(items.chain(departments).chain(offers).collect())
}

fn is_sample_offer(offer: &catalog::PromotionRecord) -> bool {
    let keys = offer.keys().unwrap_or_default();
    keys.get("attributes")
        .is_some_and(|all| all.get(MARKER).is_some())
}

impl Changes {
    /// Removes all sample data that the store has not made its own, in a manager's name.
    /// If it is interrupted, it can be repeated.
    pub(crate) async fn remove_samples(&self, manager: catalog::EmployeeId) -> Answer<()> {
        let (records, customers) = self.store.view_tentative(|store| {
            let found = (removal_records(store)?, sample_customers(store));
            store.check_read_errors().map(|()| found)
        })?;
        let at = self.store.view.borrow().now;
        let erasures = customers.into_iter().map(|customer| {
            Event::Customer(CustomerEvent::CustomerErased {
                customer,
                reason: ERASE_REASON.to_owned(),
                by: manager.clone(),
                at,
            })
        });
        let erasures = Vec::from_iter(erasures.map(event_fact));
        if !erasures.is_empty() {
            let written = self.store.register.change_customers(erasures).await;
            written.map_err(|error| self.store.try_later(error))?;
        }
        self.save_records(&manager.0, records).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_sample_offers_keeps_the_stores_own() {
        let own =
            "[[promotion]]\nid = \"own\"\nname = \"Own\"\npercent_off = 5\neverything = true\n";
        let sample = format!("[[promotion]]\nid = \"x\"\nattributes = {{ {MARKER} = [\"x\"] }}\n");
        let found =
            [own, &sample].map(|it| is_sample_offer(&catalog::PromotionRecord::new("x", it)));
        assert_eq!(found, [false, true]);
    }
}
