//! Tests for granting and writing off shares.

use std::assert_matches;

use catalog::ResourceKind;
use ledger::{ExceptionKind, Fact, Grant, Outcome, Wallet, lease_expiry_ms};
use model::{LimitedResource, Reservation, ShareId, Shortage};

use crate::common::grant;
use crate::customers::parse_fact;
use crate::fixtures::{Journal, TestStore, claim_of, lane, share, two_lanes};

fn id(number: u64) -> ShareId {
    ShareId { started: 1, number }
}

fn claim(
    store: &mut TestStore,
    letter: char,
    number: u64,
    resource: LimitedResource,
    (units, prefetch): (i64, i64),
) -> Grant {
    grant(
        store,
        &claim_of(letter, share(number, resource, units), prefetch),
    )
}

fn offer() -> LimitedResource {
    LimitedResource::Offer {
        promotion: "tv".to_owned(),
        day: None,
        customer: None,
        limit: 50,
    }
}

#[test]
fn shares_shrink_with_the_offer_and_requests_are_idempotent() {
    let mut store = TestStore::with_lanes("ab");
    let requests = [
        ('a', 1, 1),
        ('a', 1, 1),
        ('b', 1, 1),
        ('b', 2, 1),
        ('a', 2, 30),
        ('a', 3, 1),
    ];
    let granted = requests
        .map(|(lane, number, units)| claim(&mut store, lane, number, offer(), (units, 100)).units);
    assert_eq!(granted, [13, 13, 10, 7, 20, 0]);
}

#[test]
fn only_a_manager_can_release_the_shares_of_an_unreachable_lane() {
    let mut store = TestStore::with_lanes("ab");
    claim(&mut store, 'b', 1, offer(), (50, 0));
    // Only the lane that owns a share can return it.
    store.ingest(&[Journal::for_lane('a').write(Fact::SharesReturned {
        shares: vec![id(1)],
    })]);
    for (leases_expired, expected) in [(false, 0), (true, 1), (true, 1)] {
        store.decide('a', store.unreachable('b', leases_expired));
        assert_eq!(store.exceptions().len(), expected);
    }
    assert_eq!(
        store.exceptions(),
        [(ExceptionKind::ReservationsStranded, None)]
    );
    assert_eq!(
        claim(&mut store, 'a', 1, offer(), (1, 0)).shortage,
        Some(Shortage::AtLane(2))
    );

    store.settle('a', 1);
    assert_eq!(claim(&mut store, 'a', 2, offer(), (1, 0)).units, 1);
    let totals = store.view().reservation_totals().unwrap()[&ResourceKind::Offer];
    assert_eq!((totals.granted, totals.held, totals.reclaimed), (51, 1, 50));
}

#[test]
fn a_lane_that_closes_keeps_no_shares() {
    let (mut store, _, mut journal) = two_lanes();
    let request = |started, units| {
        let mut share = share(1, offer(), units);
        share.id.started = started;
        claim_of('b', share, 0)
    };
    let held = |store: &TestStore| store.view().escrow(&offer()).unwrap().held_units();
    // The second share belongs to the next process, whose request overtook the first one's last entry.
    store.apply(&request(1, 30));
    store.apply(&request(2, 5));
    store.ingest_fact(&mut journal, Fact::LaneClosed);
    assert_eq!(held(&store), 5);
    // A request that was still in flight when the lane closed is refused.
    crate::membership::assert_refused(&store.apply(&request(1, 30)), "has closed");
    assert_matches!(store.apply(&request(2, 5)), Outcome::Granted { .. });
    assert_eq!(held(&store), 5);
    assert!(store.view().reservation_totals().unwrap()[&ResourceKind::Offer].is_balanced());
}

#[test]
fn a_lease_ends_before_the_fence_despite_late_grants_and_clock_drift() {
    for resource in [offer(), LimitedResource::GiftCard("G".into())] {
        // The leader's clock is 5% fast and the holder's 5% slow.
        let fence_at_holder_ms = lease_expiry_ms(resource.kind()) * 95 / 105;
        for answered_ms in [0, fence_at_holder_ms - 1] {
            let mut wallet = Wallet::new(1);
            let request = wallet.start_request(
                Reservation {
                    resource: resource.clone(),
                    units: 5,
                },
                0,
            );
            wallet.finish_request(
                &request,
                Some(&Grant {
                    units: 5,
                    shortage: None,
                }),
                answered_ms,
            );
            assert_eq!(wallet.spendable_shares(fence_at_holder_ms - 1).len(), 1);
            assert_eq!(wallet.spendable_shares(fence_at_holder_ms), []);
        }
    }
}

#[test]
fn a_late_top_up_is_returned_thirty_seconds_after_the_last_sale() {
    let mut store = TestStore::with_lanes("ab");
    let mut wallet = Wallet::new(1);
    let one = Reservation {
        resource: offer(),
        units: 1,
    };
    let request = wallet.start_request(one, 0);
    let granted = claim(&mut store, 'a', 1, offer(), (1, 0));
    wallet.finish_request(&request, Some(&granted), 0);
    wallet.spend(&wallet.spendable_shares(1_000), 1_000);

    let request = wallet
        .start_top_ups(&store.view(), 29_000)
        .unwrap()
        .remove(0);
    let granted = claim(&mut store, 'a', 2, offer(), (0, request.prefetch));
    wallet.finish_request(&request, Some(&granted), 29_000);
    let mut returned = |now_ms| {
        wallet
            .shares_to_return(&store.view(), lane('a'), now_ms)
            .unwrap()
    };
    assert_eq!(returned(30_999), [id(1)]);
    assert_eq!(returned(31_000), [id(1), id(2)]);
}

#[test]
fn held_points_stay_held_after_a_customer_merge() {
    let (mut store, mut journal, _) = two_lanes();
    store.ingest_fact(&mut journal, parse_fact("sell 700", 'a', 1));
    assert_eq!(
        claim(
            &mut store,
            'a',
            1,
            LimitedResource::Points("700".into()),
            (5, 0)
        )
        .units,
        5
    );
    store.ingest_fact(&mut journal, parse_fact("700 is 701", 'a', 1));
    let granted = claim(
        &mut store,
        'b',
        1,
        LimitedResource::Points("701".into()),
        (5, 0),
    );
    assert_eq!(granted.shortage, Some(Shortage::AtLane(1)));
}
