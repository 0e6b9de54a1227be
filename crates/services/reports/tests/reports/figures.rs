//! Compares the figures with Z reports, the ledger and sums that are worked out by hand.

use std::collections::BTreeMap;

use catalog::Record;
use itertools::assert_equal;
use ledger::{Edit, Fact};
use model::{LaneCondition, ModeKind, PeerLink, Tally};
use money::{Currency, UnitCost};
use reports::{
    OutageSubject, ReceiptClass, ReceiptCriteria, RowRange, SalesGroup, SalesRow, TrailCriteria,
};
use testkit::journals::{self, DAY, TestStore, admission, signing_key, usd};
use testkit::register::Lane;
use testkit::scenario;

use crate::shop::{SCOPE, Shop, TempReports, between, words};

/// Returns a store that has played every scenario of the register's tests that is in dollars.
pub fn all_scenarios() -> Shop {
    let mut shop = Shop::new();
    let scripts = scenario::load_for_lane(3)
        .into_iter()
        .flat_map(|(_, scripts)| scripts);
    for (number, script) in scripts
        .filter(|script| script.settings.currency == Currency::USD)
        .enumerate()
    {
        shop.lane = Lane::new();
        shop.lane.reference.settings = script.settings.clone();
        scenario::run(&script, &mut shop.lane);
        shop.flush(number % 3);
    }
    shop
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_scenario_agrees_with_the_z_report_and_the_day_total() {
    let shop = all_scenarios();
    let (z, day) = shop.totals();
    let receipts = shop.entries.iter().filter_map(ledger::Entry::receipt);
    let paid = receipts.map(|receipt| receipt.totals.total.minor()).sum();
    assert!(z.receipts.count > 100 && z.voided_receipts > 0 && z.sales.tips != 0 && z.prepaid != 0);
    let file = shop.reports();
    let day = day.figures();
    let total = file.total();
    assert_eq!(day.sales, z.sales);
    assert_eq!(
        (total.receipts, total.total, total.tips),
        (z.sales.receipts, usd(paid), usd(z.sales.tips))
    );
    let tax = z.sales.tax;
    for group in [
        SalesGroup::Day,
        SalesGroup::Hour,
        SalesGroup::Lane,
        SalesGroup::Cashier,
        SalesGroup::Department,
        SalesGroup::Item,
    ] {
        let rows = file.sales(group);
        assert!(
            rows.iter().all(|row| !row.key.is_empty()),
            "the lines explain every amount: {rows:?}"
        );
        let sum = |field: fn(&SalesRow) -> money::Money| {
            rows.iter().map(|row| field(row).minor()).sum::<i64>()
        };
        let found = [
            sum(|row| row.net),
            sum(|row| row.gross),
            sum(|row| row.discounts),
            sum(|row| row.tax),
        ];
        assert_eq!(
            found,
            [z.sales.net, z.sales.gross, z.sales.discounts, tax],
            "{group:?}"
        );
    }
    let tenders = file
        .query(reports::tenders)
        .into_iter()
        .map(|row| (row.kind, row.amount.minor()));
    let nonzero = |(_, amount): &(model::TenderKind, i64)| *amount != 0;
    assert_eq!(
        BTreeMap::from_iter(tenders.filter(nonzero)),
        day.tenders.into_iter().filter(nonzero).collect()
    );
    for rows in [
        file.query(reports::taxes_by_rate),
        file.query(reports::taxes_by_authority),
    ] {
        assert_eq!(rows.iter().map(|row| row.tax.minor()).sum::<i64>(), tax);
    }
    let rates = file.query(reports::taxes_by_rate);
    let taxable: i64 = rates.iter().map(|row| row.taxable.minor()).sum();
    let exempt: i64 = rates.iter().map(|row| row.exempt.minor()).sum();
    assert_eq!((taxable, taxable + exempt), (z.sales.taxable, z.sales.net));
    check_controls(&file, &z);
}

fn check_controls(file: &TempReports, z: &Tally) {
    let offers = BTreeMap::from_iter(
        file.query(reports::promotions)
            .into_iter()
            .map(|row| (row.id, row.discount)),
    );
    for (id, sum) in &z.promotions {
        assert_eq!(offers[id], usd(sum.amount), "{id}");
    }
    let loss = file.query(reports::loss_prevention)[0].store_counts;
    assert_eq!(
        [
            loss.voided_lines,
            loss.voided_sales,
            loss.voided_receipts,
            loss.no_sales
        ],
        [
            z.voided_lines,
            z.voided_sales,
            z.voided_receipts,
            z.no_sales
        ]
    );
    let counts = file.query(|db, all| reports::cash_counts(db, all, RowRange::ALL));
    assert_eq!(
        counts.iter().map(|row| row.over_short.minor()).sum::<i64>(),
        z.over_short.amount
    );
}

#[test]
fn cost_equals_the_ledgers_and_a_missing_cost_gives_no_margin() {
    let shop = Shop::busy();
    let mut store = TestStore::with_lanes("abc");
    let file = shop.reports();
    store.ingest(&shop.entries);
    let days = file.sales(SalesGroup::Day);
    // Two rolls at 0.40, less the return of one of them. Later, one at 0.5575.
    assert_equal(days.iter().map(|day| day.cost.minor()), [40, 56]);
    for day in days {
        assert_eq!(
            day.cost.minor(),
            store
                .view()
                .stock_day(&day.key.parse().unwrap())
                .unwrap()
                .cost_of_sales
        );
    }
    let items = file.sales(SalesGroup::Item);
    let item = |id| items.iter().find(|row| row.key == id).unwrap();
    assert_eq!(
        (item("book").net, item("book").margin_permille()),
        (usd(1000), None)
    );
    assert_eq!(
        (item("roll").uncosted_net(), item("roll").margin_permille()),
        (usd(100), Some(520))
    );
}

#[test]
fn an_import_in_several_parts_is_a_movement() {
    let mut shop = Shop::new();
    let store = TestStore::with_lanes("a");
    let ids = (0..600)
        .map(|number| format!("item-{number}"))
        .chain(["roll".to_owned()]);
    let cost = UnitCost::parse("0.25", Currency::USD);
    let records = ids.flat_map(|id| {
        [
            Record::Item(journals::item(&id, 100, &[])),
            Record::Stock {
                item: id.as_str().into(),
                milli: Some(5000),
                cost,
            },
        ]
    });
    let mut set = store
        .view()
        .prepare_change_set(Edit::new("103", records.collect()), 1, 1)
        .unwrap()
        .unwrap();
    for (seq, part) in (1..).zip(set.split_off_parts()) {
        shop.write(0, part);
        set.parts.push(seq);
    }
    assert!(set.parts.len() > 1);
    shop.write(0, Fact::ChangeSet(Box::new(set)));
    shop.run(1, 101, "scan roll / cash");
    let file = TempReports::of(&shop.entries[..1]);
    file.file.apply(&[], &shop.entries).unwrap();
    let roll = "roll".into();
    let moved =
        file.query(|db, all| reports::stock_movements(db, all, Some(&roll), None, RowRange::ALL));
    assert_eq!(
        (moved[0].on_hand_milli, moved[1].value),
        (4000, Some(usd(125)))
    );
}

#[test]
fn a_salvaged_receipt_is_added_once_in_any_order() {
    let mut shop = Shop::new();
    let mut copy = shop.journals[0].clone();
    let lost = copy.sell(DAY, &[("roll", 1000, 700)]);
    let chosen = shop.journals[0].sell(DAY, &[("roll", 1000, 100)]);
    let forged = copy.sell(DAY, &[("roll", 1000, 5000)]);
    let copies = [(&lost, 'a'), (&chosen, 'a'), (&forged, 'b'), (&lost, 'a')];
    let salvaged = copies.map(|(entry, signer)| {
        let mut span = [entry.clone()];
        ledger::sign_entries(copy.store, copy.lane, &signing_key(signer), &mut span);
        shop.journals[1].write(Fact::salvage(&span, None))
    });
    let lanes = [admission('a', 'a').record(ledger::CLUSTER_VERSION)];

    for at in [0, 4] {
        let mut entries = salvaged.to_vec();
        entries.insert(at, chosen.clone());
        let file = shop.reports();
        for batch in entries.chunks(1) {
            file.file.apply(&lanes, batch).unwrap();
        }
        let total = file.total();
        assert_eq!(total.net.minor(), 800);
    }
}

#[test]
fn invalid_and_foreign_receipts_are_not_added() {
    let mut shop = Shop::new();
    let cart = journals::cart_id('b', 1);
    let mut mixed = journals::receipt(cart, DAY, &[("roll", 1000, 900)]);
    mixed.change = money::Money::zero(Currency::EUR);
    shop.write(0, journals::completed_fact(mixed));
    shop.run(0, 101, "scan roll / cash");
    let mut foreign = shop.journals[2].sell(DAY, &[("roll", 1000, 300)]);
    while let Some(at) = foreign.bytes.windows(3).position(|code| code == b"USD") {
        foreign.bytes[at..at + 3].copy_from_slice(b"EUR");
    }
    shop.entries.push(foreign);
    let rows = shop.reports().sales(SalesGroup::Total);
    assert_equal(
        rows.iter().map(|row| (row.currency(), row.net.minor())),
        [(Currency::EUR, 300), (Currency::USD, 100)],
    );
}

#[test]
fn searches_find_receipts_and_their_entries() {
    let shop = Shop::busy();
    let file = shop.reports();
    let check = |set: fn(&mut ReceiptCriteria), expected: &str| {
        let mut criteria = ReceiptCriteria::default();
        set(&mut criteria);
        let hits = file.query(|db, all| reports::receipts(db, all, &criteria, RowRange::ALL));
        assert_eq!(
            String::from_iter(hits.iter().map(|hit| &hit.number[7..])),
            expected,
            "{criteria:?}"
        );
        hits
    };
    check(|by| by.item = Some("roll".into()), "754321");
    check(|by| by.words = words("1.00"), "5431");
    check(|by| by.cashier = Some("101".into()), "721");
    check(|by| by.tender = Some("card".into()), "52");
    check(|by| by.tender = Some("car".into()), "");
    check(|by| by.words = words("0119"), "52");
    check(|by| by.classes = vec![ReceiptClass::Refund], "5");
    check(
        |by| {
            by.lane = Some(3);
            by.hour = Some(5);
        },
        "7654321",
    );
    check(|by| by.hour = Some(6), "");
    let hit = check(|by| by.number = Some("3-000003".into()), "3").remove(0);
    assert_eq!(
        (hit.voided_by, &*hit.source.by_name),
        (Some("3-000004".into()), "Barbara")
    );
    let entry = shop
        .entries
        .iter()
        .find(|entry| (entry.lane, entry.seq) == (hit.source.lane, hit.source.seq));
    assert_eq!(entry.unwrap().receipt().unwrap().id, hit.number);
}

#[test]
fn lists_both_closes_of_a_day_that_was_closed_twice() {
    let mut shop = Shop::new();
    for journal in [0, 1] {
        shop.lane.shared.closed.clear();
        shop.run(journal, 103, "scan yogurt / cash / close store");
    }

    let file = shop.reports();
    let closes = file.query(|db, all| reports::day_closes(db, all, RowRange::ALL));
    assert_equal(
        closes.iter().map(|row| row.source.lane),
        ['b', 'a'].map(journals::lane),
    );
}

#[test]
fn lists_history_by_item_period_and_cashier() {
    let file = Shop::busy().reports();
    let criteria = TrailCriteria {
        subject: Some("item roll".to_owned()),
        ..TrailCriteria::default()
    };
    let trail = file.query(|db, all| reports::audit_trail(db, all, &criteria, RowRange::ALL));
    assert_equal(
        trail.iter().map(|row| (&*row.what, row.is_unconfirmed)),
        [("item roll price", true)],
    );
    let moves = file.query(|db, all| reports::stock_movements(db, all, None, None, RowRange::ALL));
    assert_equal(moves.iter().map(|row| row.milli / 1000), [6, -8, 4, 11]);
    let weeks = file.sales(SalesGroup::Week);
    assert_equal(
        weeks.iter().map(|row| &row.key),
        ["2026-11-23", "2027-01-04"],
    );
    let days = between(&SCOPE, "2026-11-25", "2026-11-28");
    let sold = file.query(|db, _| reports::daily_quantities(db, &days, &["roll".into()]));
    assert_equal(sold.into_values(), [[0, 0, 2000, 0]]);
    assert_eq!(
        file.query(|db, all| reports::day_closes(db, all, RowRange::ALL))
            .len(),
        1
    );
    let row = file.query(reports::loss_prevention).remove(1);
    assert_eq!(
        [
            row.counts.voids(),
            row.counts.refunds,
            row.counts.no_sales,
            row.store_counts.receipts
        ],
        [1, 1, 1, 7]
    );
    assert_eq!(row.refunded, Some(usd(200)));
}

#[test]
fn loss_prevention_shows_each_cashiers_unverified_value() {
    let mut shop = Shop::new();
    for number in 0..20 {
        shop.run(number % 2, 101, "empties 036000291452 x 100 / 103: cash");
    }
    shop.run(0, 102, "scan book / with check 1");

    let rows = shop.reports().query(reports::loss_prevention);
    let unverified = |cashier| {
        rows.iter()
            .find(|row| row.cashier.0 == cashier)
            .unwrap()
            .unverified
    };
    assert_eq!(
        ["101", "102"].map(unverified),
        [Some(usd(50_000)), Some(usd(0))]
    );
}

#[test]
fn an_outage_is_listed_once_with_its_sales() {
    let mut shop = Shop::busy();
    // Lane 3 is cut off. It loses lane 1, which is not lane 1's outage.
    for (mode, link) in [
        (ModeKind::Offline, PeerLink::Unreachable),
        (ModeKind::Connected, PeerLink::Reachable),
    ] {
        shop.observe(2, LaneCondition::Peer { lane: 1, link });
        shop.observe(2, LaneCondition::Mode { mode });
        shop.observe(0, LaneCondition::Peer { lane: 3, link });
        shop.run(2, 101, "scan roll / cash");
    }
    shop.observe(0, LaneCondition::HeadOffice { reachable: false });
    shop.run(1, 101, "scan book / cash");
    let rows = shop
        .reports()
        .query(|db, all| reports::outages(db, all, RowRange::ALL));
    let found = Vec::from_iter(
        rows.iter()
            .map(|row| (row.subject, row.until_ms.is_some(), row.receipts, row.total)),
    );
    assert_eq!(
        found,
        [
            (OutageSubject::HeadOffice, false, 1, Some(usd(1070))),
            (OutageSubject::Lane(3), true, 1, Some(usd(100))),
            (OutageSubject::HeadOffice, true, 3, Some(usd(1270)))
        ]
    );
}

#[test]
fn a_page_of_items_is_a_slice_of_the_whole_ranking() {
    let file = Shop::busy().reports();
    for (last, items) in [("2026-11-26", 0), ("2027-01-05", 3), ("2027-01-06", 4)] {
        let days = between(&SCOPE, "2026-02-10", last);
        let list = |range| {
            file.query(|db, _| reports::item_sales(db, &days, reports::SalesRanking::Net, range))
        };
        let all = list(RowRange::ALL);
        let page = list(RowRange {
            offset: 1,
            limit: 2,
        });
        assert_eq!(
            (all.len(), &page[..]),
            (items, all.get(1..3).unwrap_or_default())
        );
    }
}

#[test]
fn the_drawers_report_keeps_a_replaced_count_and_shows_every_difference() {
    use reports::CashCountKind::{Count, Opening, Replaced};

    let mut shop = Shop::new();
    shop.run(
        0,
        102,
        "drawer 200 / scan yogurt / cash / scan yogurt / with check 1001 / count 20x100",
    );
    shop.run(0, 103, "count 20x10 1x1");
    shop.run(0, 101, "drawer 190");

    let rows = shop
        .reports()
        .query(|db, all| reports::cash_counts(db, all, RowRange::ALL));
    let rows = rows.iter().map(|row| {
        let amounts = [row.counted, row.over_short, row.removed].map(|amount| amount.minor());
        (row.kind, row.source.by.as_str(), amounts)
    });
    let expected = [
        (Opening, "101", [19_000, -1000, 0]),
        (Count, "102", [20_100, -100, 100]),
        (Replaced, "102", [200_000, 0, 0]),
    ];
    assert_equal(rows, expected);
}

#[test]
fn the_safes_differences_are_listed_on_the_day_of_their_count() {
    let mut shop = Shop::new();
    let day = "2026-11-20".parse().unwrap();
    for (opening_minor, over_minor) in [(100_000, 0), (0, -1000)] {
        let event = model::Event::Drawer(model::DrawerEvent::SafeAdjusted {
            adjustment: model::SafeAdjustment {
                day,
                opening_minor,
                over_minor,
            },
            currency: Currency::USD,
            at: journals::fixed_time(),
        });
        shop.write(0, journals::register_fact(event));
    }

    let criteria = TrailCriteria {
        subject: Some(reports::SAFE_DIFFERENCE.to_owned()),
        ..TrailCriteria::default()
    };
    let file = shop.reports();
    let trail = file.query(|db, all| reports::audit_trail(db, all, &criteria, RowRange::ALL));
    assert_equal(
        trail
            .iter()
            .map(|row| (row.source.day, row.after.as_deref())),
        [(day, Some("-10.00"))],
    );
}
