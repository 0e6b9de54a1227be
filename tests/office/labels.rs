//! Labels and the shelf price guarantee (P17), from the browser to the paper and back to the register.

use std::collections::BTreeMap;

use testkit::browser::Browser;
use testkit::labels::{ReadLabel, has_readers, read};

use super::fixture::{expect_price, hq_link, lane_link, start_office};
use crate::common::*;

const SHEET_SIZE: (u32, u32) = (667, 254);
const CATALOG_ITEMS: usize = 1000;

fn print(browser: &Browser, query: &str) -> Vec<ReadLabel> {
    browser.open(&format!("/stock/labels/print?{query}"));
    read(
        "labels.pdf",
        &browser.download(&[("media", "Avery-5160"), ("kind", "shelf")]),
        SHEET_SIZE,
    )
}

/// Returns each amount in a text in dollars, with the characters that directly follow it.
fn amounts(text: &str) -> Vec<(f64, &str)> {
    let parts = text.split('$').skip(1).map(|part| {
        let end = part
            .find(|c: char| !c.is_ascii_digit() && c != '.')
            .unwrap_or(part.len());
        (
            part[..end].parse().unwrap(),
            part[end..].lines().next().unwrap_or_default().trim(),
        )
    });
    parts.collect()
}

/// Returns the unit for which a label states the price of a package such as `13.2 OZ`, and the number of those units.
fn standard_units(size: &str) -> Option<(&'static str, f64)> {
    let (number, unit) = size.split_once(' ')?;
    let number: f64 = number.parse().ok()?;
    match unit {
        "OZ" => Some(("/oz", number)),
        "LB" => Some(("/lb", number)),
        "ML" => Some(("/l", number / 1000.0)),
        "LTR" => Some(("/l", number)),
        "GA" | "GAL" => Some(("/gal", number)),
        "CT" if number > 1.0 => Some(("each", number)),
        _ => None,
    }
}

#[tokio::test]
#[ignore = "needs Chromium and label readers; run with --include-ignored"]
async fn a_thousand_labels_ring_up_at_their_printed_prices() {
    let Some(data) = testkit::data_dir("no labels of the public catalog are read") else {
        return;
    };
    let Some(browser) = Browser::start().filter(|_| has_readers()) else {
        return;
    };

    let packed = std::fs::File::open(data.join("catalog.csv.gz")).unwrap();
    let rows = csv::Reader::from_reader(flate2::read::MultiGzDecoder::new(packed)).into_records();
    let rows = rows
        .map(Result::unwrap)
        .step_by(60)
        .filter(|row| &row[7] != "0.00")
        .take(CATALOG_ITEMS);

    // Every other item has a barcode of its own.
    let mut file = "item_id,gtin,description,department,price,tax,net_quantity\n".to_owned();
    let mut sizes = BTreeMap::new();
    for (number, row) in (0_u64..).zip(rows) {
        let digits = 61_414_100_000 + number;
        let gtin =
            (number % 2 == 0).then(|| format!("{digits}{}", catalog::Gtin::check_digit(digits)));
        let size = Some(&row[5])
            .filter(|it| standard_units(it).is_some())
            .unwrap_or_default();
        file += &format!(
            "P{},{},\"{}\",Public,{},none,{size}\n",
            &row[0],
            gtin.unwrap_or_default(),
            row[3].replace(['$', '"'], ""),
            &row[7]
        );
        sizes.insert(format!("P{}", &row[0]), size.to_owned());
    }

    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    lane.import("items", &file).await;
    browser.open(&lane_link(lane));
    let labels = print(&browser, "category=public");
    assert_eq!(labels.len(), CATALOG_ITEMS);

    for label in labels {
        let check = lane
            .call(lane.client.check_price(&label.code))
            .await
            .unwrap();
        let size = sizes
            .remove(catalog::RecordId::number(&check.item))
            .expect("one label for each item");
        let charged = check.total.minor() as f64 / 100.0;
        let printed = amounts(&label.text);
        assert_eq!(printed[0].0, charged, "{label:?}");

        let expected = standard_units(&size).map(|(unit, count)| (charged / count, unit));
        // One package claims to hold 49 million pieces.
        let expected = expected.filter(|it| it.0 >= 0.0005);
        assert_eq!(
            printed.get(1).map(|it| it.1),
            expected.map(|it| it.1),
            "{size}: {label:?}"
        );
        if let Some((price, unit)) = expected {
            let tolerance = if matches!(unit, "/oz" | "each") {
                0.000_501
            } else {
                0.005_001
            };
            assert!(
                (printed[1].0 - price).abs() <= tolerance,
                "{size}: {label:?}"
            );
        }
    }

    browser
        .click("Mark 1,000 labels as done")
        .expect("marked as done");
    browser.expect_at(
        "/stock/labels?category=public",
        "All labels are up to date.",
    );
}

fn scan_label(browser: &Browser, code: &str) {
    browser.open("/stock/labels/scan");
    browser.enter("code", code);
}

#[tokio::test]
#[ignore = "needs Chromium and label readers; run with --include-ignored"]
async fn a_published_increase_waits_for_a_scan_that_needs_no_quorum() {
    let Some(browser) = Browser::start().filter(|_| has_readers()) else {
        return;
    };
    let mut store = start_office(2, true).await;
    let publish = |store: &Store, price: &str| {
        let file = store.hq_dir().with_file_name("items.csv");
        write_file(
            &file,
            format!(
                "item_id,gtin,description,department,price,tax\nK1,4006381333931,Zinc Kettle,Kitchen,{price},none\nG1,,Rake,Garden,9.00,none\n"
            ),
        );
        success(run_hq_command(
            store,
            &["publish", path_str(&file), "--yes"],
        ));
    };
    publish(&store, "30.00");
    expect_price(&store.lanes[0], "K1", Some(3000)).await;

    let own = lane_link(&store.lanes[0]);
    browser.open(&own);
    browser.open("/stock/labels/settings");
    browser.click("Kitchen");
    browser
        .click("Save")
        .expect("The label settings were saved.");
    let shop = browser.url();

    // Head office's own list must not end the store's guarantee.
    browser.open(&hq_link(&store));
    browser.open("/stock/labels/settings");
    browser.click("Garden");
    browser.click("Save");
    browser.open(&shop);

    publish(&store, "34.00");
    browser.expect_at("/stock/labels", "Zinc Kettle 30.00 34.00");
    browser.open("/stock/labels/settings");
    browser.wait_until("document.querySelectorAll('main :checked').length == 2");

    sign_in_and_sell(&store.lanes[0]).await;
    assert_eq!(store.lanes[0].sell("K1").await.totals.total.minor(), 3000);
    browser.expect_at("/stock/labels", "Waiting cost $4.00");
    let code = print(&browser, "category=kitchen").remove(0).code;

    browser.open(&hq_link(&store));
    browser.expect_at("/publishing", "Waiting for shelf labels");
    browser.expect_at("/stock/labels", "Waiting for a label");
    let chain = browser.url();

    store.wait_replicated().await;
    store.lanes[1].kill();
    browser.open(&shop);
    scan_label(&browser, "4006381333931");
    browser.expect("Scan the new label, not the product.");
    expect_price(&store.lanes[0], &code, Some(3000)).await;
    scan_label(&browser, &code);
    browser.expect("the shelf now says $34.00");
    expect_price(&store.lanes[0], "K1", Some(3400)).await;

    store.lanes[1].restart().await;
    expect_price(&store.lanes[1], "K1", Some(3400)).await;
    browser.open(&chain);
    let is_done = || {
        (!browser
            .fetch("/publishing")
            .1
            .contains("Waiting for shelf labels"))
        .then_some(())
    };
    assert!(poll_blocking(2 * TIMEOUT, is_done).is_some());

    publish(&store, "28.00");
    expect_price(&store.lanes[1], "K1", Some(2800)).await;
}

#[tokio::test]
#[ignore = "needs Chromium and label readers; run with --include-ignored"]
async fn a_label_for_a_later_day_has_all_changes_until_then() {
    let Some(browser) = Browser::start().filter(|_| has_readers()) else {
        return;
    };
    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    lane.import(
        "items",
        "item_id,description,department,price,tax\nK1,Zinc Kettle,Kitchen,30.00,none\n",
    )
    .await;

    let today = lane.view().await.now.business_day();
    for (days, column, value) in [(2, "price", "34.00"), (3, "description", "Zinc Pot")] {
        let starts = today.after_days(days);
        lane.import(
            "items",
            &format!("item_id,{column},valid_from\nK1,{value},{starts}T06:00\n"),
        )
        .await;
    }

    browser.open(&lane_link(lane));
    let label = print(
        &browser,
        &format!("category=kitchen&day={}", today.after_days(4)),
    )
    .remove(0);
    assert_contains!(label.text, "Zinc Pot", "$34.00");
}

#[tokio::test]
#[ignore = "needs Chromium and label readers; run with --include-ignored"]
async fn a_label_for_a_later_day_has_the_price_of_the_narrowest_publication() {
    let Some(browser) = Browser::start().filter(|_| has_readers()) else {
        return;
    };
    let store = start_office(1, true).await;
    let lane = &store.lanes[0];
    let publish = |name: &str, price: &str, options: &[&str]| {
        let file = store.hq_dir().with_file_name("items.csv");
        write_file(
            &file,
            format!("item_id,description,department,price,tax\nK1,{name},Kitchen,{price},none\n"),
        );
        success(run_hq_command(
            &store,
            &[&["publish", path_str(&file), "--yes"], options].concat(),
        ));
    };
    publish("Zinc Kettle", "30.00", &[]);

    let today = lane.view().await.now.business_day();
    let [pilot, chain] = [2, 3].map(|days| format!("{}T06:00", today.after_days(days)));
    publish(
        "Zinc Kettle",
        "36.00",
        &["--at", &pilot, "--store", "Test store"],
    );
    publish("Zinc Pot", "33.00", &["--at", &chain]);

    browser.open(&lane_link(lane));
    browser.expect_at("/items/view?id=K1", "36.00");
    let query = format!("category=kitchen&day={}", today.after_days(4));
    let renamed = || {
        print(&browser, &query)
            .pop()
            .filter(|it| it.text.contains("Zinc Pot"))
    };
    assert_contains!(poll_blocking(TIMEOUT, renamed).unwrap().text, "$36.00");
}
