//! Shares, as the store grants them and writes them off.

use catalog::RightKind;
use ledger::{ExceptionKind, Fact, Grant, Outcome, Proposal, Settlement, Wallet, Want, fence_ms};
use sale::{Right, Scarce, Share, ShareId, Shortage};

use crate::customers::fact;
use crate::shop::{Journal, Shop, at, lane};

fn id(number: u64) -> ShareId {
    ShareId { started: 1, number }
}

fn claim(
    shop: &mut Shop,
    letter: char,
    number: u64,
    what: Scarce,
    (units, ahead): (i64, i64),
) -> Grant {
    let share = Share {
        id: id(number),
        right: Right { what, units },
    };
    let claim = Proposal::Claim {
        lane: lane(letter),
        entries: Vec::new(),
        wants: vec![Want { share, ahead }],
    };
    match shop.apply(&claim) {
        Outcome::Granted { mut grants, .. } => grants.remove(0),
        other => panic!("{other:?}"),
    }
}

fn offer() -> Scarce {
    Scarce::Offer {
        promotion: "tv".to_owned(),
        day: None,
        customer: None,
        limit: 50,
    }
}

#[test]
fn shares_shrink_as_an_offer_does_and_asking_twice_grants_once() {
    let mut shop = Shop::with_lanes("ab");
    let asked = [
        ('a', 1, 1),
        ('a', 1, 1),
        ('b', 1, 1),
        ('b', 2, 1),
        ('a', 2, 30),
        ('a', 3, 1),
    ];
    let granted = asked
        .map(|(lane, number, units)| claim(&mut shop, lane, number, offer(), (units, 100)).units);
    assert_eq!(granted, [13, 13, 10, 7, 20, 0]);
}

#[test]
fn shares_of_a_lane_that_stays_away_are_freed_by_a_manager_and_by_nothing_else() {
    let mut shop = Shop::with_lanes("ab");
    claim(&mut shop, 'b', 1, offer(), (50, 0));
    // Only a share's own lane returns it.
    let entries = vec![Journal::of('a').write(Fact::SharesReturned {
        shares: vec![id(1)],
    })];
    shop.apply(&Proposal::Ingest { entries });
    for (is_fenced, told) in [(false, 0), (true, 1), (true, 1)] {
        shop.apply(&Proposal::Away {
            lane: lane('b'),
            next_seq: 1,
            is_fenced,
        });
        assert_eq!(shop.exceptions().len(), told);
    }
    assert_eq!(shop.exceptions(), [(ExceptionKind::RightsStranded, None)]);
    assert_eq!(
        claim(&mut shop, 'a', 1, offer(), (1, 0)).shortage,
        Some(Shortage::AtLane(2))
    );

    let settlement = Settlement {
        by: "101".to_owned(),
        at: at(),
        decision: "written off".to_owned(),
    };
    shop.apply(&Proposal::Settle {
        number: 1,
        settlement,
        takes_published: false,
    });
    assert_eq!(claim(&mut shop, 'a', 2, offer(), (1, 0)).units, 1);
    let totals = shop.view().right_totals().unwrap()[&RightKind::Offer];
    assert_eq!((totals.granted, totals.held, totals.reclaimed), (51, 1, 50));
}

#[test]
fn a_holder_stops_before_the_fence_however_late_its_grant_and_however_clocks_drift() {
    for what in [offer(), Scarce::GiftCard("G".to_owned())] {
        // The leader's clock is 5% fast and the holder's 5% slow.
        let fence_at_holder_ms = fence_ms(what.kind()) * 95 / 105;
        for answered_ms in [0, fence_at_holder_ms - 1] {
            let mut wallet = Wallet::new(1);
            let want = wallet.ask(
                Right {
                    what: what.clone(),
                    units: 5,
                },
                0,
            );
            wallet.answered(
                &want,
                Some(&Grant {
                    units: 5,
                    shortage: None,
                }),
                answered_ms,
            );
            assert_eq!(wallet.shares(fence_at_holder_ms - 1).len(), 1);
            assert_eq!(wallet.shares(fence_at_holder_ms), []);
        }
    }
}

#[test]
fn a_late_top_up_goes_back_thirty_seconds_after_the_last_sale() {
    let (mut shop, mut wallet) = (Shop::with_lanes("ab"), Wallet::new(1));
    let one = Right {
        what: offer(),
        units: 1,
    };
    let want = wallet.ask(one, 0);
    let grant = claim(&mut shop, 'a', 1, offer(), (1, 0));
    wallet.answered(&want, Some(&grant), 0);
    wallet.spend(&wallet.shares(1_000), 1_000);

    let want = wallet.top_ups(&shop.view(), 29_000).unwrap().remove(0);
    let grant = claim(&mut shop, 'a', 2, offer(), (0, want.ahead));
    wallet.answered(&want, Some(&grant), 29_000);
    let mut returned = |now_ms| wallet.review(&shop.view(), lane('a'), now_ms).unwrap();
    assert_eq!(returned(30_999), [id(1)]);
    assert_eq!(returned(31_000), [id(1), id(2)]);
}

#[test]
fn points_that_are_held_stay_held_when_their_customer_is_merged() {
    let (mut shop, mut journal) = (Shop::with_lanes("ab"), Journal::of('a'));
    let mut happens = |shop: &mut Shop, text| {
        let entries = vec![journal.write(fact(text, 'a', 1))];
        shop.apply(&Proposal::Ingest { entries });
    };
    happens(&mut shop, "sell 700");
    assert_eq!(
        claim(&mut shop, 'a', 1, Scarce::Points("700".into()), (5, 0)).units,
        5
    );
    happens(&mut shop, "700 is 701");
    let grant = claim(&mut shop, 'b', 1, Scarce::Points("701".into()), (5, 0));
    assert_eq!(grant.shortage, Some(Shortage::AtLane(1)));
}
