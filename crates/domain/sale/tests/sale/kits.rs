//! Tests of kits that pass on their components' age limits, recalls, serial numbers and taxes.

use std::assert_matches;

use catalog::{Item, ItemCode, ItemId, KitPart, SellingOptions};
use model::{Event, LimitedResource, Receipt, Refusal, StockEvent};
use testkit::assert_refused;

use crate::fixture::{Lane, usd};

/// A kit's id, its price in cents and its components.
type Kit<'a> = (&'a str, i64, &'a [(&'a str, i64)]);

fn lane_with(kits: &[Kit<'_>]) -> Lane {
    let mut lane = Lane::after("in 103 7391");
    for (id, minor, parts) in kits {
        let kit = parts.iter().map(|(item, units)| KitPart {
            item: (*item).into(),
            milli: units * 1000,
        });
        let item = Item {
            id: (*id).into(),
            description: (*id).to_owned(),
            price: usd(*minor),
            codes: vec![ItemCode::parse(&format!("i:{id}")).unwrap()],
            selling: SellingOptions {
                kit: kit.collect(),
                ..SellingOptions::default()
            },
            ..lane.reference.items[0].clone()
        };
        lane.reference.items.push(item);
    }
    lane
}

fn stock(lane: &Lane, item: &str) -> Option<i64> {
    lane.shared.stock_milli.get(&ItemId::from(item)).copied()
}

#[test]
fn a_nested_kit_checks_age_and_recalls_and_takes_100_cans_to_76() {
    let mut lane = lane_with(&[
        ("six", 600, &[("wine", 6)]),
        ("case", 2000, &[("six", 4)]),
        ("pallet", 9000, &[("bad-kit", 10)]),
        ("loop", 100, &[("loop", 1)]),
    ]);
    lane.run("stock receive 96385074 x 100");
    assert_matches!(
        lane.submit("scan case"),
        Err(Refusal::AgeCheck { years: 21, .. })
    );
    assert_eq!(lane.price_check("case").unwrap().age_min, Some(21));
    lane.run("open / age 21 / scan case / cash");
    assert_eq!(
        (stock(&lane, "wine"), stock(&lane, "six")),
        (Some(76_000), None)
    );
    assert_refused!(lane.submit("scan pallet"), Recalled);
    assert_refused!(lane.submit("scan loop"), KitInvalid);
}

#[test]
fn a_kit_charges_and_refunds_the_deposits_of_its_components_unless_it_has_its_own() {
    for (six, case, expected) in [
        (None, None, 240),
        (Some(75), None, 300),
        (Some(75), Some(150), 150),
    ] {
        let mut lane = lane_with(&[
            ("can", 100, &[]),
            ("six", 500, &[("can", 6)]),
            ("case", 1800, &[("six", 4)]),
        ]);
        for (id, deposit) in [("can", Some(10)), ("six", six), ("case", case)] {
            lane.item_mut(id).deposit = deposit.map(usd);
        }

        let mut deposits = |commands| lane.complete_sale(commands).totals.deposits;
        assert_eq!(deposits("scan case / scan case / cash"), usd(2 * expected));
        assert_eq!(deposits("empties case / cash"), usd(-expected));
    }
}

#[test]
fn receiving_two_six_packs_adds_twelve_cans_at_a_sixth_of_the_cost() {
    let mut lane = lane_with(&[
        ("six", 600, &[("wine", 6)]),
        ("duo", 1000, &[("wine", 1), ("yogurt", 3)]),
    ]);
    let shown = lane.events_of("stock receive six x 2 at 5.00");
    assert_eq!(shown, ["+12000 of wine at 0.8333 by 103, received, -"]);
    // The wine is 12.00 of the regular price of 15.00.
    let costs = lane
        .submit("stock receive duo x 2 at 10")
        .unwrap()
        .into_iter()
        .map(|event| match event {
            Event::Stock(StockEvent::StockMoved { cost, .. }) => cost.unwrap().to_string(),
            other => panic!("{other:?}"),
        });
    assert_eq!(Vec::from_iter(costs), ["8.0000", "0.6667"]);
    lane.assert_refuses("stock receive six x 1 at -1", Refusal::BadCost);
}

#[test]
fn a_kit_records_the_serial_numbers_of_its_components() {
    let mut lane = lane_with(&[("pair", 50_000, &[("phone", 2), ("yogurt", 1)])]);
    assert_refused!(lane.submit("scan pair"), SerialNeeded);
    for wrong in ["A1", "A1,a1"] {
        assert_refused!(lane.submit(&format!("sell pair no {wrong}")), KitSerials);
    }
    lane.run("sell pair no A1,b2");
    assert_refused!(lane.submit("sell phone no B2"), DuplicateSerial);
    lane.run("cash");
    let units = ["A1", "B2"].map(|serial| LimitedResource::Serial {
        item: "phone".into(),
        serial: serial.to_owned(),
    });
    assert_eq!(lane.receipt().lines[0].serialized_items(), units);
    assert_refused!(lane.submit("return 3-000001 1 no A1"), SerialMismatch);
    lane.run("return 3-000001 1 no B2,A1 / cash");
}

#[test]
fn a_kit_of_9_00_is_taxed_as_5_40_of_food_and_3_60_of_beer() {
    let mut lane = lane_with(&[
        ("meal", 600, &[]),
        ("beer", 400, &[]),
        ("menu", 900, &[("meal", 1), ("beer", 1)]),
    ]);
    lane.item_mut("meal").tax = "local".into();
    let mut taxes = |commands| {
        let receipt = lane.complete_sale(commands);
        let taxes = receipt.totals.taxes.iter();
        Vec::from_iter(
            taxes.map(|tax| (tax.tax.0.clone(), tax.taxable.minor(), tax.amount.minor())),
        )
    };
    let sold = taxes("scan menu / cash");
    assert_eq!(
        sold,
        taxes("scan meal / scan beer / price 1 5.40 / price 2 3.60 / cash")
    );
    assert_eq!(Vec::from_iter(sold.iter().map(|tax| tax.1)), [540, 360]);
    let refunded = sold
        .into_iter()
        .map(|(tax, taxable, amount)| (tax, -taxable, -amount));
    assert_eq!(taxes("return 3-000001 1 / cash"), Vec::from_iter(refunded));
}

#[test]
fn kits_that_are_returned_one_by_one_leave_no_sales_at_any_rate() {
    for (price, count) in [(901, 3), (901, 7), (1003, 5)] {
        let mut lane = lane_with(&[
            ("meal", 500, &[]),
            ("beer", 500, &[]),
            ("menu", price, &[("meal", 1), ("beer", 1)]),
        ]);
        lane.item_mut("meal").tax = "local".into();

        let sold = lane.complete_sale(&format!("scan menu x {count} / cash"));
        let mut rows = sold.tax_rows().rates;
        assert_eq!(rows.len(), 2);

        for _ in 0..count {
            let refund = lane.complete_sale("return 3-000001 1 x 1 / cash");
            for (row, returned) in rows.iter_mut().zip(refund.tax_rows().rates) {
                row.taxable += returned.taxable;
                row.exempt += returned.exempt;
                row.tax += returned.tax;
            }
        }

        for row in rows {
            assert_eq!([row.taxable, row.exempt, row.tax], [0; 3], "{row:?}");
        }
    }
}

/// Returns a lane where milk, whose lot L7 is recalled, and syrup are tracked by lot.
fn lane_with_lots() -> Lane {
    let mut lane = lane_with(&[
        ("pack", 350, &[("milk", 2), ("bread", 1)]),
        ("case", 900, &[("pack", 3)]),
        ("duo", 800, &[("syrup", 1), ("milk", 1)]),
    ]);
    lane.item_mut("milk").selling.by_lot = true;
    lane.item_mut("water").selling.linked = vec!["milk".into()];
    lane.item_mut("case").codes = vec![ItemCode::parse("9521234543213").unwrap()];
    lane
}

/// Returns the items and lots that a receipt moves in stock.
fn moved_lots(receipt: &Receipt) -> Vec<String> {
    let moves = receipt.stock_moves();
    let lots = moves.filter_map(|moved| Some(format!("{} {}", moved.item, moved.lot?)));
    lots.collect()
}

#[test]
fn a_lot_tracked_item_needs_its_lot_however_it_is_sold() {
    for scan in [
        "sell 4006381333931",
        "sell pack",
        "sell 9521234543213",
        "sell water",
        "sell picnic of yogurt,yogurt,4006381333931,036000291452",
    ] {
        let mut lane = lane_with_lots();
        assert_refused!(lane.submit(scan), LotNeeded);
        assert_refused!(lane.submit(&format!("{scan} lot L7")), Recalled);

        let sold = lane.complete_sale(&format!("{scan} lot L8 / cash"));
        assert_eq!(moved_lots(&sold), ["milk L8"], "{scan}");

        let last = sold.lines.len();
        let returned = lane.complete_sale(&format!("return {} {last} / cash", sold.id));
        assert_eq!(moved_lots(&returned), ["milk L8"], "{scan}");
    }
}

#[test]
fn components_take_the_lot_of_the_barcode_or_one_each() {
    let mut lane = lane_with_lots();
    assert_refused!(lane.submit("sell (01)09521234543213(10)L7"), Recalled);
    assert_refused!(lane.price_check("(01)09521234543213(10)L7"), Recalled);
    assert_refused!(lane.submit("sell duo lot S1,L7"), Recalled);
    assert_refused!(lane.submit("sell duo lot S1,L8,L9"), BadNumber);

    let sold = lane.complete_sale("sell duo lot L7,L8 / sell (01)09521234543213(10)L9 / cash");
    assert_eq!(moved_lots(&sold), ["syrup L7", "milk L8", "milk L9"]);
}

#[test]
fn a_kit_is_neither_sold_nor_received_while_a_component_is_missing() {
    let mut lane = lane_with(&[("six", 600, &[("typo", 6)]), ("case", 2000, &[("six", 4)])]);

    for command in ["scan six", "scan case", "stock receive case x 1"] {
        assert_refused!(lane.submit(command), LinkedMissing);
    }
}

#[test]
fn a_kit_sells_the_item_that_its_component_was_merged_into() {
    let mut lane = lane_with(&[("old", 100, &[]), ("six", 600, &[("old", 6)])]);
    let old = lane.item_mut("old");
    old.archived = true;
    old.selling.replaced_by = Some("wine".into());

    lane.run("stock receive 96385074 x 100");
    assert_refused!(lane.submit("scan six"), AgeCheck);

    lane.run("open / age 21 / scan six / cash");
    assert_eq!(stock(&lane, "wine"), Some(94_000));
}
