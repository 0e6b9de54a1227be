//! Merges the milk into another item while things are still recorded under its id.

use catalog::{Item, Record};
use model::{Cart, LimitedResource, Reservation, SaleEvent};
use sale::StoreQueries;

use super::*;
use crate::common::priced;
use crate::fixtures::{item, one_lane};

fn set_merged(store: &mut TestStore, id: &str, into: Option<&str>) {
    let mut merged = Item {
        archived: into.is_some(),
        ..item(id, 99, &[])
    };
    merged.selling.replaced_by = into.map(Into::into);
    store.change_records(vec![Record::Item(merged)]);
}

#[test]
fn purchases_and_orders_follow_an_item_through_its_merges() {
    let (mut store, mut lane) = one_lane();
    store.change_records(Vec::from(
        ["milk", "second", "third"].map(|id| priced(id, 99)),
    ));

    let cart = CartId {
        lane: lane.lane,
        number: 77,
    };
    let mut bought = receipt(cart, DAY, &[("milk", 2000, 99)]);
    bought.customer = Some("700".into());
    store.ingest_receipt(&mut lane, bought);

    let ordered = Reservation {
        resource: LimitedResource::Stock("milk".into()),
        units: 3000,
    };
    let order = SaleEvent::Suspended {
        ticket: "S1-1".to_owned(),
        open: Box::new(Cart {
            reservations: vec![ordered],
            ..crate::day::cart('a')
        }),
        by: "101".into(),
        at: fixed_time(),
    };
    store.ingest_event(&mut lane, Event::Sale(order));

    let recorded = |store: &TestStore| {
        let view = store.view();
        let pieces = view.units_bought(&"700".into(), &"third".into()).unwrap();
        (pieces, view.reserved_by_orders(&"third".into()))
    };
    assert_eq!(recorded(&store), (0, None));

    set_merged(&mut store, "milk", Some("second"));
    set_merged(&mut store, "second", Some("third"));
    assert_eq!(recorded(&store), (2, Some(("S1-1".to_owned(), 3000))));

    set_merged(&mut store, "milk", None);
    assert_eq!(recorded(&store), (0, None));
}
