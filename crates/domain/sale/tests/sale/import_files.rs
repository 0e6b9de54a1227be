//! Tests of the test store's import files.

use std::collections::BTreeSet;

use catalog::{Import, ItemCode, ItemId, Record, Reference};
use money::Currency;

use crate::fixture::{FILES, Lane};

/// The import files that end-to-end tests use match the in-memory fixture.
#[test]
fn import_files_match_the_fixture() {
    let catalog_data = Lane::new().reference;
    let mut found = BTreeSet::new();
    for text in FILES {
        let pins = Box::new(str::to_owned);
        for record in Import::new(text.as_bytes(), None, Currency::USD, pins) {
            match record.unwrap() {
                Record::Item(mut item) => {
                    let known = catalog_data.item(&item.id).unwrap();
                    // The import files do not list an item's own id among its codes, so copy it from the fixture.
                    let own = ItemCode::Internal(item.id.0.clone());
                    if known.codes.contains(&own) {
                        item.codes.push(own);
                    }
                    assert_eq!(item, known);
                    found.insert(item.id);
                }
                // The fixture has no departments, because the register only passes their ids through.
                Record::Department(_) => {}
                Record::Tax(tax) => assert_eq!(Some(&tax), catalog_data.tax(&tax.id).as_ref()),
                Record::Employee(who) => {
                    assert_eq!(Some(&who), catalog_data.employee(&who.id).as_ref())
                }
                Record::Customer(who) => {
                    assert_eq!(Some(&who), catalog_data.customer(&who.id).as_ref())
                }
                Record::Recall(recall) => {
                    assert_eq!(Some(&recall), catalog_data.recall(&recall.item).as_ref());
                }
                other => panic!("{other:?}"),
            }
        }
    }
    let all: BTreeSet<ItemId> = catalog_data.items.into_iter().map(|item| item.id).collect();
    assert_eq!(found, all);
}
