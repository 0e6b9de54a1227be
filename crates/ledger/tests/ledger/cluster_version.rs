//! The version to which a store keeps, and which lanes hold it back.

use ledger::{CLUSTER_VERSION, ExceptionKind, Fact, Gate, LeftWhy, Proposal};

use crate::membership::{admit, record, retire};
use crate::shop::{Journal, Shop, invite, lane};

/// What a release behind this one would add.
const LATER: Gate = Gate {
    since: CLUSTER_VERSION + 1,
};

fn started(supports: u16) -> Fact {
    Fact::LaneStarted {
        name: "Lane".to_owned(),
        release: "0.1.0".to_owned(),
        supports,
    }
}

/// Starts a lane; gives the store's version.
fn start(shop: &mut Shop, journal: &mut Journal, supports: u16) -> u16 {
    let entries = vec![journal.write(started(supports))];
    shop.apply(&Proposal::Ingest { entries });
    shop.view().cluster_version().unwrap()
}

#[test]
fn a_gate_opens_once_the_last_lane_is_updated() {
    let mut shop = Shop::with_lanes("ab");
    let held_back = |shop: &Shop| shop.view().held_back_by(LATER).unwrap();
    let both = "lane 1 (Lane 1), lane 2 (Lane 2)";
    assert_eq!(held_back(&shop).as_deref(), Some(both));
    start(&mut shop, &mut Journal::of('b'), LATER.since);
    assert_eq!(held_back(&shop).as_deref(), Some("lane 1 (Lane 1)"));
    start(&mut shop, &mut Journal::of('a'), LATER.since);
    assert_eq!(held_back(&shop), None);
}

#[test]
fn a_store_keeps_to_what_all_its_lanes_support() {
    let mut shop = Shop::with_lanes("abc");
    let now = CLUSTER_VERSION;
    let (a, b, c) = (
        &mut Journal::of('a'),
        &mut Journal::of('b'),
        &mut Journal::of('c'),
    );
    // The last one to be updated raises it, and an update taken back lowers it no more.
    assert_eq!(start(&mut shop, a, now + 1), now);
    assert_eq!(start(&mut shop, b, now + 2), now);
    assert_eq!(start(&mut shop, c, now + 1), now + 1);
    assert_eq!(start(&mut shop, c, now), now + 1);
    assert_eq!(start(&mut shop, a, now + 2), now + 1);
    // Who comes now is taken to support it; who leaves holds nobody back.
    shop.apply(&invite(9, 1_000));
    shop.apply(&admit(9, 'd', 0));
    assert_eq!(record(&shop, 'd').supports, now + 1);
    shop.apply(&retire('c', LeftWhy::Retired));
    assert_eq!(shop.view().cluster_version().unwrap(), now + 1);
    shop.apply(&retire('d', LeftWhy::NeverCame));
    assert_eq!(shop.view().cluster_version().unwrap(), now + 2);
}

#[test]
fn what_is_above_the_stores_version_counts_nowhere_also_after_an_update() {
    let mut shop = Shop::supporting(CLUSTER_VERSION - 1);
    let mut journal = Journal::of('a');
    let entries = vec![
        journal.write(Fact::LaneClosed),
        journal.write_in(CLUSTER_VERSION - 1, started(CLUSTER_VERSION)),
        journal.write(Fact::LaneClosed),
    ];
    shop.apply(&Proposal::Ingest { entries });
    assert_eq!(shop.view().entries().unwrap(), 3);
    let uncounted = (ExceptionKind::UnreadableFact, Some((lane('a'), 1)));
    assert_eq!(shop.exceptions(), [uncounted]);
    let told = shop.view().exception_list().unwrap()[0].message.to_string();
    assert!(told.contains("keeps to version 0"), "{told}");
}
