//! Tests importing data from other systems, and importing files that contain only some columns. Ids such as
//! I7 refer to real-world cases.

use std::path::Path;

use itertools::Itertools;

use crate::common::*;

fn import_with(lane: &Lane, name: &str, content: &str, more: &[&str]) -> Value {
    let file = lane.dir.with_file_name(name);
    write_file(&file, content);
    run_as_manager(
        lane,
        "import",
        &[&[path_str(&file), "--yes"], more].concat(),
    )
    .1
}

fn import(lane: &Lane, name: &str, content: &str) -> Value {
    import_with(lane, name, content, &[])
}

async fn total_of(lane: &Lane, code: &str) -> String {
    lane.sell(code).await.totals.total.to_string()
}

async fn new_store() -> Store {
    let store = start_empty_store().await;
    let lane = &store.lanes[0];
    let manager = sample::file_text("employees").lines().take(2).join("\n");
    for file in ["tax_id,rate\nstandard,10", &manager] {
        lane.client
            .import(None, file.into(), &mut |_| ())
            .await
            .expect("an import");
    }
    lane.sign_in_as(Role::Manager).await;
    store
}

/// Covers cases I7 to I13, R2 and R10. Each exported file has two items. One is coffee, which costs 10.00
/// plus 10% tax and has 30 bags in stock.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn each_export_imports_into_a_new_store_and_sells() {
    let exports = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/processes/exports");
    for export in paths_in(&exports) {
        let store = new_store().await;
        let lane = &store.lanes[0];
        let report = import(lane, "export.csv", &read_text(&export));
        assert!(
            report["ok"] == true && report["imported"] == 2,
            "{export:?}: {report}"
        );
        let mut item = String::new();
        for _ in 0..10 {
            let receipt = lane.sell("036000291452").await;
            let sold = format!("{} {}", receipt.lines[0].description, receipt.totals.total);
            assert_eq!(sold, "Coffee, 12 oz 11.00", "{export:?}");
            item.clone_from(&receipt.lines[0].item.0);
        }
        lane.wait_replicated().await;
        let stock = lane.get_json(&format!("/v1/stock/{item}")).await;
        assert!(stock.to_string().contains(":20000"), "{export:?}: {stock}");
    }
}

/// Covers case I25 for every sample item, for settings, and for publications from head office.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn missing_columns_leave_fields_unchanged() {
    let store = start_full_store(1, true).await;
    let lane = &store.lanes[0];
    let beer = || lane.get_json("/v1/items/19001");
    let before = beer().await;
    let items = sample::items();
    let prices = items
        .iter()
        .map(|item| format!("{},{}", item.id, item.price))
        .join("\n");
    let report = import(lane, "same.csv", &format!("item_id,price\n{prices}"));
    assert_eq!(report["summary"]["unchanged"], items.len(), "{report}");
    let report = import_with(
        lane,
        "clear.csv",
        "item_id,gtin,age_min\n19001,,",
        &["--dry-run"],
    );
    assert_eq!(
        report["summary"]["cleared"],
        json!({ "gtin": 1, "age_min": 1 })
    );
    assert_eq!(beer().await, before);
    let report = import(lane, "people.csv", "employee_id,name\n301,Nia F.");
    assert_eq!(report["summary"]["changes"], json!({ "name": 1 }));
    assert_eq!(import(lane, "settings.toml", " \n")["ok"], false);
    assert_eq!(
        import(lane, "settings.toml", &"#".repeat(9 << 20))["ok"],
        false
    );

    let settings = store.write("settings.toml", "receipt_footer = 'Bye'");
    let prices = store.write("prices.csv", "item_id;price\n19001;5,50");
    success(run_hq_command(
        &store,
        &["publish", &settings, &prices, "--yes"],
    ));
    lane.sign_in().await;
    let view = lane
        .wait_for_view("both files", |view| view.status.hq.published == 1)
        .await;
    assert_eq!(
        (view.settings.receipt_footer.as_str(), view.address.len()),
        ("Bye", 3)
    );
    let after = beer().await;
    assert_eq!(after["price"]["minor"], 550);
    for field in ["codes", "tax", "age_min", "deposit", "brand"] {
        assert!(
            !before[field].is_null() && after[field] == before[field],
            "{field}"
        );
    }

    check_ban_on_unknown_items(lane);
}

/// Covers cases I15, I17, I19, I20, R2 and S7. Also tests importing with a column map.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn unusual_codes_scan_and_overlaps_are_reported() {
    let store = new_store().await;
    let lane = &store.lanes[0];
    import(lane, "cards.csv", "customer_id,name\n777,Ada");
    let file = "item_id,description,price,gtin,sold_by,tax\n\
        4011,Laces,2.49\n2,Bananas,0.69,4011,lb\n777,Dice,1,,,luxury\nÖL 1/2,Oil,4\n\
        5,Honey,5,1234567890123\n6,Tissue,6,0003600029145\n7,Ham,3,2300001000008,kg,";
    let report = import(lane, "odd.csv", file);
    assert_contains!(report["warnings"], "without tax");
    let notes = &report["summary"]["notes"];
    assert_contains!(
        notes,
        "Code 4011 of item 2",
        "777 is also a customer's",
        "no tax category luxury"
    );
    let scone = |sku| format!("Token,Item Name,SKU,Price\nTOK,Scone,{sku},3");
    import(lane, "square.csv", &scone(""));
    let notes = &import(lane, "square.csv", &scone("SC"))["summary"]["notes"];
    assert_contains!(notes, "SC may be item TOK");
    let demoted = import_with(
        lane,
        "people.csv",
        "employee_id,role\n101,cashier",
        &["--dry-run"],
    );
    assert_contains!(demoted, "last manager");
    let map = store.path("map.toml");
    let mapped = || {
        import_with(
            lane,
            "own.csv",
            "Ware;Betrag;Art;Netto\nTee;2,50;lose;1,10",
            &["--map", path_str(&map)],
        )
    };
    assert_eq!(mapped()["imported"], 0);
    let proposal = read_text(&map);
    write_file(
        &map,
        proposal
            .replacen("\"\"", "'description'", 1)
            .replacen("\"\"", "'price'", 1),
    );
    assert_eq!(mapped()["imported"], 1);
    for (code, total) in [
        ("ÖL 1/2", "4.40"),
        ("1234567890123", "5.50"),
        ("036000291452", "6.60"),
        ("2300001027500", "8.25"),
        ("tee", "2.75"),
    ] {
        assert_eq!(total_of(lane, code).await, total, "{code}");
    }
}

fn check_ban_on_unknown_items(lane: &Lane) {
    let goods = r#"departments = ["produce", "wien"], items = ["0"], attributes = { a = "b" }"#;
    let settings = format!("[[not_sold]]\ngoods = {{ {goods} }}");
    let warnings = &import(lane, "settings.toml", &settings)["warnings"];
    assert_contains!(warnings, "wien", "matches 0", "a=b");
    assert_lacks!(warnings, "produce");
}

/// Each case is a file to import, a code to scan afterward, and the expected total. The files are imported in
/// order. An empty total means that the scan is refused.
#[rustfmt::skip]
const FOREIGN_FILE_CASES: &[(&str, &str, &str)] = &[
    ("item_id,description,price,gtin,tax\nA,Tea,1,036000291452;4006381333931,", "A", "1.00"),
    ("barcode,price\n036000291452,2", "4006381333931", "2.00"),
    ("item_id,recalled_lots,reason\n4006381333931,\"L1, L2\",glass", "(01)04006381333931(10)L2", ""),
    ("item_id,recalled_lots,reason\nA,L3,glass", "https://example.com/gtin/4006381333931/lot/L1", ""),
    ("item_id,price\nA,3", "(01)04006381333931(10)L4", "3.00"),
    ("Handle,Title,Variant Price,Variant Barcodes\nmug,Mug,10,'5901234123457", "5901234123457", "11.00"),
    ("SKU,Name,Regular price,Tax class\nW,Hat,10,", "W", "11.00"),
    ("Token,Item Name,SKU,Price,Price Main St\nT,Pie,P,10,20", "P", "22.00"),
    ("SKU,Name,Default price,Price [Corner]\nL,Jam,variable,", "L", ""),
    ("SKU,Name,Default price,Price [Corner]\nL,Jam,30,", "L", "33.00"),
    ("System ID,UPC,Custom SKU,Item,Price,Tax\n210000041889,,R,Cap,10,Yes", "2100000418893", "11.00"),
    ("item_id,description,price,TaxRate\nX,Pen,1,19", "X", ""),
    // Barcodes as written by people and spreadsheets.
    ("item_id,description,price,gtin,tax\nB1,Book,4,0-306-40615-2,", "9780306406157", "4.00"),
    ("item_id,description,price,gtin,tax\nB2,Book,5,080442957X,", "9780804429573", "5.00"),
    ("item_id,description,price,gtin,tax\nB3,Book,6,978-3-16-148410-0,", "9783161484100", "6.00"),
    ("item_id,description,price,gtin,tax\nB4,Book,7,0198534531,", "9780198534532", "7.00"),
    ("item_id,description,price,gtin,tax\nC1,Cup,8,4006381333948 4006381333955,", "4006381333955", "8.00"),
    ("item_id,description,price,gtin,tax\nC2,Cup,9,4006381000048.0,", "4006381000048", "9.00"),
    ("item_id,description,price,gtin,tax\nC3,Cup,2,400638100003,", "4006381000031", "2.00"),
    ("item_id,description,price,gtin,tax\nC4,Cup,3,N/A,\nC5,Cup,4,N/A,", "C5", "4.00"),
    // Once a barcode has moved to a new item, updating the old item does not move it back.
    ("item_id,description,price,gtin,tax\nC6,New cup,5,4006381000048,", "4006381000048", "5.00"),
    ("item_id,price\nC2,9.10", "4006381000048", "5.00"),
    // Units. If a barcode has an embedded weight, the item is assumed to be sold by weight (in this store, by
    // the pound).
    ("SKU,Name,Barcode,Price,Tax\nG1,Gouda,2300077000001,10,none", "2300077004542", "10.01"),
    ("SKU,Name,Barcode,Price,Tax,Unit\nG2,Brie,2300078000000,10,none,each", "2300078004541", ""),
    ("SKU,Name,Barcode,Price,Tax,Unit\nG3,Tea,2300079000009,1.29,none,100 g", "G3", "1.29"),
    ("SKU,Name,Price,Tax,Unit,Stock\nG4,Water,\"2,-\",none,Flasche,n/a", "G4", "2.00"),
    // Taxes.
    ("tax_id,name,rate\nliquor,Liquor Tax,5", "A", "3.00"),
    ("SKU,Name,Price,Tax - Sales Tax (10%),Tax - Liquor Tax\nT1,Gin,10,Y,Y", "T1", "11.50"),
    ("SKU,Name,Price,Tax - Sales Tax (10%),Tax - Sugar Tax\nT2,Pop,10,Y,Y", "T2", ""),
    ("SKU,Name,Price,Tax,PST\nT3,Hat,10,5%,7%", "T3", ""),
    ("default_code,name,list_price,taxes_id/name\nT4,Rum,10,Tax 10%\n,,,Eco 2%", "T4", "11.20"),
    ("SKU,Name,Price,Tax\nT5,Map,10,10% incl.", "T5", "10.00"),
    ("SKU,Name,Price,Tax\nT8,Ink,10,3% incl.\nT9,Pad,10,3%", "T9", "10.30"),
    ("SKU,Name,Price,Tax\nT10,Pin,10,10%\n,,,7%", "T10", "11.00"),
    ("SKU,Name,Price,Notes\nW1,Shoe,10,\"Sizes\n38, 40, 42, 44\"", "W1", "11.00"),
    ("SKU,Name,Price,Tax\nT6,Egg,10,0.00", "T6", "10.00"),
    ("ID,Type,SKU,Name,Tax class,Regular price,Parent\n2,variation,T7,Cap,parent,10,cap\n1,variable,cap,Cap,liquor,,", "T7", "10.50"),
    // Rows.
    ("Handle,Title,Variant SKU,Variant Price\nbowl-1,Bowl,,10\nbowl-2,Bowl,,20", "bowl-2", "22.00"),
    ("Handle,Title,Variant SKU,Variant Price,Status\nold,Old,O1,10,archived\nold,,O2,10,", "O2", ""),
    ("Item,Description,Price\nA-100,Widget,10", "A-100", "11.00"),
    ("SKU,Name,Price\nQ1,\"Pipe,1.00\nQ2,Bolt,2.00\nQ3,Nail 3\",3.00", "Q1", ""),
];

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn files_from_other_systems_are_never_misread() {
    let store = new_store().await;
    let lane = &store.lanes[0];
    for (file, code, total) in FOREIGN_FILE_CASES {
        let report = import(lane, "file.csv", file);
        eprintln!("{file}: {report}");
        if total.is_empty() {
            assert!(lane.try_execute(scan(code)).await.is_err())
        } else {
            assert_eq!(total_of(lane, code).await, *total)
        }
    }
}

/// Checks that a preview names the promotions and bans that a file removes.
fn check_preview_of_removals(lane: &Lane) {
    let offers = |ids: &[&str]| {
        let one =
            |id| format!("[[promotion]]\nid = '{id}'\nname = 'Sale'\ntotal_percent_off = 5\n");
        format!("schema = 1\n{}", String::from_iter(ids.iter().map(one)))
    };
    import(lane, "autumn.toml", &offers(&["a", "b", "c"]));
    let report = import_with(lane, "winter.toml", &offers(&["c", "d"]), &["--dry-run"]);
    let summary = &report["summary"];
    assert_eq!(summary["new"], 1);
    assert_eq!(summary["unchanged"], 1);
    assert_eq!(summary["cleared"], json!({ "promotions": 2 }));
    assert_contains!(summary["notes"], "lacks a, b.");

    let ban = |goods| format!("[[not_sold]]\ngoods.departments = ['{goods}']");
    import(lane, "bans.toml", &ban("wine"));
    let report = import_with(lane, "bans.toml", &ban("tobacco"), &["--dry-run"]);
    assert_eq!(report["summary"]["cleared"], json!({ "not_sold": 1 }));
}

#[tokio::test]
async fn written_barcodes_win_and_dated_rows_wait() {
    let store = new_store().await;
    let lane = &store.lanes[0];
    let items = "item_id,gtin,description,department,price,tax\n1,0003600029145,Tissue,Home,1.00,\n\
                 2,0004123456782,Jam,Food,2.00,\n3,0041234567822,Rice,Food,3.00,";
    for _ in 0..2 {
        assert_eq!(import(lane, "items.csv", items)["imported"], 3);
        for (code, total) in [("0041234567822", "3.00"), ("0004123456782", "2.00")] {
            assert_eq!(total_of(lane, code).await, total);
        }
    }

    // One date has begun, and the other will not begin during the test.
    let today = lane.view().await.now.business_day();
    let past = today.previous();
    let future = today.next().next();
    let prices = format!("item_id,price,valid_from\n1,4.00,{future}\n1,1.50,{past}");
    let report = import(lane, "prices.csv", &prices);
    assert_eq!(report["imported"], 2, "{report}");
    assert_eq!(report["scheduled"], 1, "{report}");
    assert_eq!(total_of(lane, "1").await, "1.50");

    check_preview_of_removals(lane);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn opening_balances_are_imported_once() {
    let store = start_store(2, true).await;
    let [first, second] = first_lanes(&store);
    let cards = "gift_card_number,balance\nOLD-1,25.00";
    let refusal = import(first, "cards.csv", cards);
    assert_contains!(refusal, "opening_balances_store");
    import(
        first,
        "settings.toml",
        "store_number = '7'\nopening_balances_store = '7'",
    );
    let customers = "customer_id,name,points,balance\n77,Ann,1200,35.00";
    for (lane, new) in [(first, 1), (first, 0), (second, 0)] {
        assert_eq!(import(lane, "cards.csv", cards)["imported"], new);
        assert_eq!(import(lane, "customers.csv", customers)["ok"], true);
        store.wait_replicated().await;
    }
    let refusal = import(second, "cards.csv", "gift_card_number,balance\nOLD-2,5");
    assert_contains!(refusal, "Import the file there");
    second.sign_in_as(Role::Manager).await;
    assert_contains!(second.get_json("/v1/customers/77").await, ":1200", ":3500");
    assert_contains!(second.get_json("/v1/gift-cards/OLD-1").await, ":2500");
    store.assert_complete().await;
}
