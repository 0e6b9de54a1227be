//! Tests sales of imported items: taxes per authority, compound taxes, rounding, fractional prices, archived
//! items and cash back.

use std::assert_matches;

use catalog::{Import, ImportPlan, ItemCode, Record};
use itertools::Itertools;
use model::Refusal;
use promotions::CompiledBook;
use testkit::assert_refused;

use crate::fixture::Lane;

const SCREWS: &str = "item_id,description,department,price,sold_by,tax\nscrew,Screw,x,0.035,each,food\nfuel,Fuel,x,1.759,l,food";

fn lane_with(settings: &str, files: &[&str]) -> Lane {
    let mut lane = Lane::new().with_settings(settings);
    files.iter().for_each(|file| import(&mut lane, file));
    lane.then("in 103 7391")
}

/// Returns the records that a plan's writes make of the store's.
fn records(plan: ImportPlan, store: &dyn catalog::Reference) -> Vec<Record> {
    let apply = |write: catalog::RecordWrite| {
        let before = match &write {
            catalog::RecordWrite::Item(id, _) => store.item(id).map(Record::Item),
            _ => None,
        };
        write.apply(before.as_ref()).unwrap()
    };
    plan.writes.into_values().flatten().map(apply).collect()
}

fn import(lane: &mut Lane, file: &str) {
    let currency = lane.reference.settings.currency;
    let taxes = lane.reference.taxes.clone();
    let mut plan = ImportPlan::default();
    Import::new(file.as_bytes(), None, currency, Box::new(str::to_owned))
        .with_taxes(taxes)
        .read_into(&mut plan, &lane.reference, usize::MAX);
    assert_eq!(plan.report.problems, []);

    for record in records(plan, &lane.reference) {
        match record {
            Record::Tax(tax) => {
                lane.reference.taxes.retain(|old| old.id != tax.id);
                lane.reference.taxes.push(tax);
            }
            Record::Item(mut item) => {
                item.codes = vec![ItemCode::Internal(item.id.0.clone())];
                lane.reference.items.retain(|old| old.id != item.id);
                lane.reference.items.push(item);
            }
            _ => {}
        }
    }
}

/// Returns the total and each authority's tax in the X report.
fn report(lane: &Lane) -> String {
    let tally = &lane.register.period;
    let parts = tally
        .tax_parts
        .iter()
        .map(|(name, sum)| format!(", {name}: {}", sum.amount));
    format!("{}{}", tally.receipts.amount, String::from_iter(parts))
}

#[test]
fn a_rate_that_a_column_names_twice_is_charged_once() {
    for column in [
        "Tax - GST 5% (5%)",
        "Tax - 5% (5%)",
        "Tax - 2% state + 3% city (5%)",
    ] {
        let file =
            format!("Token,Item Name,SKU,Category,Price,{column}\nT1,Pen,P1,Office,100.00,Y");
        let receipt = lane_with("", &[&file]).complete_sale("scan P1 / cash");
        assert_eq!(receipt.totals.total.to_string(), "105.00", "{column}");
    }
}

#[test]
fn imported_taxes_are_reported_by_authority() {
    let square = "Token,Item Name,SKU,Price,Tax - GST (5%),Tax - QST (9.975%)";
    let odoo = "Internal Reference,Name,Sales Price,Customer Taxes";
    for file in [
        format!("{square}\nT1,Pen,P1,100,Y,Y\nT2,Book,B1,20,Y,N\nT3,Gum,G1,1.10,Y,Y"),
        format!("{square}\nT2,Book,B1,20,Y,N\nT1,Pen,P1,100,Y,Y\nT3,Gum,G1,1.10,Y,Y"),
        format!(
            "{odoo}\nB1,Book,20,GST 5%\nP1,Pen,100,\"GST 5%,QST 9.975%\"\nG1,Gum,1.10,GST 5% + QST 9.975%"
        ),
        format!(
            "{odoo}\nP1,Pen,100,GST 5%\n,,,QST 9.975%\nB1,Book,20,GST 5%\nG1,Gum,1.10,5% GST;9.975% QST"
        ),
    ] {
        let mut lane = lane_with("", &[&file]);
        lane.complete_sale("scan P1 / scan B1 / cash");
        assert_eq!(
            report(&lane),
            "13598, GST 5%: 600, QST 9.975%: 998",
            "{file}"
        );
        let receipt = lane.complete_sale("scan G1 / cash");
        assert_eq!(receipt.totals.tax_added.to_string(), "0.17", "{file}");
    }
}

#[test]
fn a_compound_tax_is_levied_on_earlier_taxes_and_refunded_exactly() {
    for (settings, included, price) in [
        ("", "no", "50.00"),
        ("tax_rounding = 'invoice'", "no", "50.00"),
        ("", "yes", "59.40"),
    ] {
        let taxes = format!("tax_id,included,parts\nmeal,{included},Service 10; VAT 8 compound");
        let items = format!("item_id,description,department,price,tax\nM,Meal,x,{price},meal");
        let mut lane = lane_with(settings, &[&taxes, &items]);
        let receipt = lane.complete_sale("scan M x 2 / cash");
        assert_eq!(receipt.totals.taxes[0].rate.to_string(), "18.8%");
        assert_eq!(report(&lane), "11880, Service 10%: 1000, VAT 8%: 880");
        lane.complete_sale(&format!("return {} 1 x 1 / cash", receipt.id));
        assert_eq!(report(&lane), "5940, Service 10%: 500, VAT 8%: 440");
    }
}

#[test]
fn a_setting_chooses_how_tax_is_rounded() {
    // The exact taxes are 9.84, 10.08 and 2.5 yen, and 9.09 yen of included tax.
    let items = "item_id,description,department,price,tax\n\
                 A,A,x,123,8% excl.\nB,B,x,126,8% excl.\nC,C,x,25,10% excl.\nD,D,x,100,10% incl.";
    for (mode, expected) in [
        ("half-up", [10, 10, 3, 9]),
        ("half-even", [10, 10, 2, 9]),
        ("down", [9, 10, 2, 9]),
        ("up", [10, 11, 3, 10]),
    ] {
        for level in ["line", "invoice"] {
            let settings =
                format!("currency = 'JPY'\ntax_rounding = '{level}'\ntax_rounding_mode = '{mode}'");
            let mut lane = lane_with(&settings, &[items]);
            lane.promotions = CompiledBook::empty();
            let tax = |code| {
                lane.price_check(code).unwrap().totals.taxes[0]
                    .amount
                    .minor()
            };
            assert_eq!(["A", "B", "C", "D"].map(tax), expected, "{settings}");
            lane.run("scan A / cash");
            assert_eq!(lane.paid_minor(), 123 + expected[0]);
        }
    }
}

#[test]
fn fractional_prices_are_rounded_once_per_line() {
    let mut lane = lane_with("", &[SCREWS]);
    assert_eq!(
        lane.price_check("fuel").unwrap().lines[0]
            .exact_price()
            .to_string(),
        "1.759"
    );
    let receipt = lane.complete_sale("scan screw x 200 / scan fuel x 10 / cash");
    let amounts = receipt
        .totals
        .lines
        .iter()
        .map(|line| line.extended.to_string());
    assert_eq!(Vec::from_iter(amounts), ["7.00", "17.59"]);
    let refund = lane.complete_sale(&format!("return {} 1 x 100 / cash", receipt.id));
    assert_eq!(refund.totals.total.to_string(), "-3.50");
    assert_eq!(refund.lines[0].exact_price().to_string(), "0.035");
    lane.assert_pays("scan screw x 200 / price 1 0.03 / cash", 600);
}

#[test]
fn promotions_apply_to_fractional_prices() {
    for (promotion, scan, expected) in [
        ("percent_off = 10", "screw x 200", "6.30"),
        ("amount_off = '0.01'", "screw x 200", "5.00"),
        ("amount_off = '0.05'", "fuel x 10", "17.09"),
        (
            "steps = [{ units = 100, percent_off = 20 }]",
            "screw x 200",
            "5.60",
        ),
        (
            "steps = [{ units = 100, percent_off = 20 }]",
            "screw x 80",
            "2.80",
        ),
    ] {
        let file = format!(
            "schema = 1\n[[promotion]]\nid = 'p'\nname = 'P'\ndepartments = ['x']\n{promotion}"
        );
        let mut lane = lane_with("", &[SCREWS]).with_promotions(&file);
        let receipt = lane.complete_sale(&format!("scan {scan} / cash"));
        assert_eq!(receipt.totals.total.to_string(), expected, "{promotion}");
    }
}

#[test]
fn an_archived_item_can_only_be_returned_until_it_is_restored() {
    for (archive, restore) in [
        (
            "SKU,Item Name,Price,Archived\nSO1,Soap,,Y",
            "SKU,Archived\nSO1,N",
        ),
        ("item_id,active\nSO1,no", "item_id,active\nSO1,yes"),
        (
            "REF,Disponibles para la venta [Centro]\nSO1,N",
            "Artikelnummer;Aktiv\nSO1;Ja",
        ),
    ] {
        let lane = &mut lane_with(
            "",
            &["item_id,description,department,price,tax\nSO1,Soap,x,2.00,food"],
        );
        let receipt = lane.complete_sale("scan SO1 / cash");
        import(lane, archive);
        import(lane, "item_id,price\nSO1,3.00");
        assert!(
            matches!(lane.submit("scan SO1"), Err(Refusal::ItemArchived { .. })),
            "{archive}"
        );
        lane.assert_pays(&format!("return {} 1 / cash", receipt.id), -200);
        import(lane, restore);
        lane.assert_pays("scan SO1 / cash", 300);
    }
}

#[test]
fn cash_back_leaves_the_drawer_and_is_not_a_surcharge() {
    let mut lane = lane_with("", &["item_id,description,price,tax\nT1,Tea,4.00,food"]);
    let receipt = lane.complete_sale("drawer 100.00 / scan T1 / with card / terminal gives 20.00");
    let tender = &receipt.tenders[0];
    assert_eq!((tender.amount().minor(), tender.surcharge()), (400, None));
    let tally = &lane.register.period;
    assert_eq!(
        (tally.cash_back.amount, tally.expected_cash_minor()),
        (2000, 8000)
    );
    assert_eq!(lane.register.contents.cash_minor, 8000);

    // A void reverses the whole charge, so the customer hands the cash back.
    lane.complete_sale(&format!(
        "void receipt {} mistake / terminal approves",
        receipt.id
    ));
    assert_eq!(lane.register.period.expected_cash_minor(), 10_000);

    // A return refunds only the purchase.
    let receipt = lane.complete_sale("scan T1 / with card / terminal gives 20.00");
    let refund = lane.complete_sale(&format!(
        "return {} 1 / with card / terminal approves",
        receipt.id
    ));
    assert_eq!(refund.tenders[0].amount().minor(), -400);
    assert_eq!(lane.register.period.expected_cash_minor(), 8000);
}

/// Files that are imported in order, each with the items, customers and problems that result.
#[rustfmt::skip]
const REAL_FILES: &[(&[u8], &str)] = &[
    (b"\xd0\xcf\x11\xe0 an old workbook", "save it as CSV"),
    (b"item_id,description,price,gtin\n007,Jam,1,036000291452", "007 Jam 1.00/Each 10% [036000291452]"),
    (b"item_id,description,price,gtin,tax\n00123,\"Tea, \"\"green\"\"\",2.30,4006381333931,7%", "00123 Tea, \"green\" 2.30/Each 7% [4006381333931]"),
    // Excel has saved these.
    (b"item_id,description,price,gtin\n7,Plum jam,2,36000291452", "007 Plum jam 2.00/Each 10% [036000291452]"),
    (b"item_id;price;gtin\n123;3;4,00638E+12", "00123 Tea, \"green\" 3.00/Each 7% [4006381333931]"),
    (b"item_id,description,price,gtin,min_stock,department\n7,Pen,1,5.90123E+12,few,", "|7 Pen 1.00/Each 10% []"),
    (b"Clover ID,Name,Price,Price Type,Price Unit,Tax Rates,Product Code,SKU\nA2,Ham,8.00,Per unit,POUND,NO_TAX,5901234123457,", "A2 Ham 8.00/Pound 0% [5901234123457]"),
    (b"default_code,name,list_price,uom_id/id\nN,Nuts,4,uom.product_uom_kgm", "N Nuts 4.00/Kilogram"),
    (b"Ware;Betrag;Nr\nTee;2,50;4006381333948", "Tee 2.50/Each 10% [4006381333948]"),
    (b"SKU,Name,Price,Weight Unit\nB,Boot,9,kg", "B Boot 9.00/Each"),
    (b"SKU,Name,Price,Gift Card\nGC,Gift card,25.00,true", "25.00/Each 0%"),
    (b"Handle,Title,Option1 Name,Option1 Value,Variant Price\ntop,Top,Size,S,5\ntop,,,M,6", "top-m Top, M 6.00/Each 10% [] Top top Size=M 3"),
    (b"item_id,price\ntop-m,7", "7.00/Each 10% [] Top top Size=M 3"),
    (b"SKU,Name,Color,Size,Price\nH,Hat,Red,L,5", "Hat hat Color=Red;Size=L 2"),
    // Merged cells are filled only in their first row.
    (b"Name,Size,Price,Tax\nTee,S,5,7%\n,M,5,\n,L,6,", "tee-l Tee, L 6.00/Each 7% [] Tee tee Size=L 4"),
    (b"Style #,Name,Color,Size,Price\nP1,Polo,Red,S,5\n,,Blue,S,5\n,,,M,6", "p1-blue-m Polo, Blue, M 6.00/Each 10% [] Polo P1 Color=Blue;Size=M 4"),
    (b"Style No.,Name,Size,Price\nV1,Vest,S,5\nV2,,M,6", "|v2-m Other v2-m 6.00"),
    (b"SKU,Name,Size,Price\nX1,,M,6", "|X1 Other X1 6.00"),
    (b"Style #,Description,Wholesale,MSRP\nD100,Dress,20.00,49.00", "D100 Dress 49.00/Each"),
    (b"Item Number,Description,Department,Price\nZ0,Deli tray,Deli,0.00", "Z0 Deli tray 0.00/Each"),
    (b"SKU,Name,MSRP,Price\nK,Kilt,60,55", "K Kilt 55.00/Each"),
    (b"Name,Phone,Email\nAda,call me,\n,555-0100,\n,,bo@example.org", "|Ada|555-0100|bo@example.org"),
    (b"Name,Contact\n,cy@example.org", "|cy@example.org"),
];

#[test]
fn real_files_are_understood() {
    let mut lane = Lane::new();
    lane.reference.items.clear();
    lane.reference.taxes.clear();
    import(&mut lane, "tax_id,rate\nstandard,10");

    let store = &mut lane.reference;
    let mut failures = Vec::new();
    for (file, expected) in REAL_FILES {
        let mut plan = ImportPlan::default();
        Import::new(
            *file,
            None,
            store.settings.currency,
            Box::new(str::to_owned),
        )
        .with_taxes(store.taxes.clone())
        .read_into(&mut plan, &*store, usize::MAX);

        let mut found = format!("{:?}", plan.report.problems);
        for record in records(plan, &*store) {
            match record {
                Record::Tax(tax) => store.taxes.push(tax),
                Record::Customer(customer) => found += &format!("|{}", customer.name),
                Record::Item(item) => {
                    let rate = store
                        .taxes
                        .iter()
                        .find(|it| it.id == item.tax)
                        .unwrap()
                        .rate;
                    let codes = item.codes.iter().map(ItemCode::to_printed).join(" ");
                    found += &format!(
                        "|{} {} {}/{:?} {rate} [{codes}]",
                        item.id, item.description, item.price, item.sold_by
                    );
                    let variant = item
                        .import_cells()
                        .into_iter()
                        .filter(|(name, _)| name.starts_with("variant"));
                    found.extend(variant.map(|(_, text)| format!(" {text}")));
                    store.items.retain(|old| old.id != item.id);
                    store.items.push(item);
                }
                _ => {}
            }
        }
        if !found.contains(expected) {
            failures.push((expected, found));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
fn a_gift_card_load_is_never_taxed() {
    let lane = lane_with(
        "",
        &["SKU,Name,Price,Gift Card,Tax\nGC,Gift card,25.00,true,standard"],
    );
    assert_eq!(lane.price_check("GC").unwrap().totals.total.minor(), 2500);
}

#[test]
fn an_ambiguous_scale_label_is_refused_until_its_layout_is_learned() {
    use catalog::{EmbeddedLayout, EmbeddedValueKind::Price};

    for label in ["212345928752", "2112345928753"] {
        for minor in [2875, 92_875] {
            let mut lane = lane_with("", &[]);
            assert_refused!(lane.price_check(label), BadCode);
            assert_eq!(EmbeddedLayout::learn(label, Price, 2876, &|_| true), None);

            let (layout, _) =
                EmbeddedLayout::learn(label, Price, minor, &|item| item == 12345).unwrap();
            layout.add_to(&mut lane.reference.settings.embedded_codes);
            assert_eq!(lane.price_check(label).unwrap().totals.total.minor(), minor);
        }
    }
}

#[test]
fn invoice_rounding_groups_taxes_by_name_and_rate() {
    // Each item's exact tax is 10.5 yen.
    for (a, b, expected) in [
        ("JCT,10,", "JCT,10,", 231),
        ("JCT,10,", "Other,,JCT 10", 231),
        ("One,,JCT 10", "Other,,JCT 10", 231),
        ("JCT,10,", "Other,10,", 232),
    ] {
        let taxes = format!("tax_id,included,name,rate,parts\na,no,{a}\nb,no,{b}");
        let items = "item_id,description,department,price,tax\nA,A,x,105,a\nB,B,x,105,b";
        let settings = "currency = 'JPY'\ntax_rounding = 'invoice'";
        let mut lane = lane_with(settings, &[&taxes, items]);
        lane.promotions = CompiledBook::empty();

        lane.run("scan A / scan B / cash");
        assert_eq!(lane.paid_minor(), expected, "{taxes}");
    }
}

#[test]
fn a_label_and_an_issue_number_find_the_item_of_a_plain_barcode() {
    let settings =
        "[[embedded_codes]]\nprefix = '28'\nitem_digits = 5\nvalue_digits = 5\nembeds = 'price'";
    let with_check = |digits: u64| digits * 10 + u64::from(catalog::Gtin::check_digit(digits));

    for (barcode, scanned) in [
        (
            with_check(280_077_700_000),
            with_check(280_077_700_450).to_string(),
        ),
        (36_000_291_452, "03600029145207".to_owned()),
        (36_000_291_452, "03600029145251999".to_owned()),
    ] {
        let mut lane = lane_with(settings, &[SCREWS]);
        let screw = lane
            .reference
            .items
            .iter_mut()
            .find(|it| it.id.0 == "screw")
            .unwrap();
        screw.codes.push(ItemCode::Gtin(catalog::Gtin(barcode)));

        lane.then(&format!("scan {scanned}"));
    }
}

#[test]
fn a_new_item_gets_the_terms_that_its_row_leaves_open() {
    let terms = |file: &str| {
        let mut lane = Lane::new().with_settings("[categories.beer]\ntax = 'liquor'\nage_min = 21");
        import(&mut lane, "tax_id,rate\nstandard,20\nreduced,5\nliquor,25");
        import(
            &mut lane,
            "SKU,Name,Size,Price,Tax,Category,Brand,age_min\nA,Vest,S,9.00,reduced,Kids > Tops,Acme,3",
        );
        import(&mut lane, file);

        let item = lane
            .reference
            .items
            .iter()
            .find(|it| it.id.0 == "B")
            .unwrap();
        format!(
            "{} {} {:?} {:?}",
            item.tax,
            item.category(),
            item.brand,
            item.age_min
        )
    };

    let of_product = r#"reduced kids > Tops Some("Acme") Some(3)"#;
    let of_category = "liquor beer None Some(21)";
    for (file, expected) in [
        ("SKU,Name,Size,Price\nB,Vest,M,9.00", of_product),
        ("SKU,Name,Size,Price,Tax,Brand\nB,Vest,M,9.00,,", of_product),
        ("SKU,Name,Size,Price,Taxable\nB,Vest,M,9.00,yes", of_product),
        (
            "SKU,Name,Size,Price,Tax\nB,Vest,M,9.00,20%",
            r#"standard kids > Tops Some("Acme") Some(3)"#,
        ),
        (
            "SKU,Name,Size,Price\nB,Coat,M,9.00",
            "standard other None None",
        ),
        ("SKU,Name,Price,Category,Tax\nB,Ale,2.00,Beer,", of_category),
        (
            "SKU,Name,Price,Category,Taxable\nB,Ale,2.00,Beer,yes",
            of_category,
        ),
        (
            "SKU,Name,Price,Category,Tax\nB,Ale,2.00,Beer,none",
            "none beer None Some(21)",
        ),
        (
            "SKU,Name,Price,Category,Taxable\nB,Ale,2.00,Beer,no",
            "none beer None Some(21)",
        ),
        (
            "SKU,Name,Price,Category,Tax - VAT (20%)\nB,Ale,2.00,Beer,N",
            "none beer None Some(21)",
        ),
    ] {
        assert_eq!(terms(file), expected, "{file}");
    }
}

#[test]
fn an_ebt_column_changes_only_that_attribute() {
    let mut lane = Lane::new();
    import(
        &mut lane,
        "item_id,description,price,attributes,Food Stamp\nA,Milk,1.00,organic=yes,Y",
    );
    let attributes = |lane: &Lane| {
        lane.reference
            .items
            .last()
            .unwrap()
            .selling
            .attributes
            .to_text()
    };
    assert_eq!(attributes(&lane), "organic=yes snap=yes");

    import(&mut lane, "item_id,EBT\nA,N");
    assert_eq!(attributes(&lane), "organic=yes snap=no");
}

#[test]
fn a_price_list_finds_the_second_item_with_a_number_by_its_name() {
    let mut lane = Lane::new();
    import(&mut lane, "SKU,Name,Price\nS,Scarf A,5.00\nS,Scarf B,6.00");

    let mut plan = ImportPlan::default();
    let file = "SKU,Name,Price\nS,Scarf B,7.00".as_bytes();
    Import::new(
        file,
        Some(catalog::ImportKind::Prices),
        money::Currency::USD,
        Box::new(str::to_owned),
    )
    .read_into(&mut plan, &lane.reference, usize::MAX);

    let records = records(plan, &lane.reference);
    assert_matches!(&records[..], [Record::Item(item)] if item.description == "Scarf B");
}

#[test]
fn a_row_finds_the_item_that_lost_a_shared_barcode_by_its_name() {
    let mut lane = Lane::new();
    import(
        &mut lane,
        "SKU,Name,Price\nA,Kefir,3.00\nB,Kefir light,3.00",
    );
    let holder = lane
        .reference
        .items
        .iter_mut()
        .find(|it| it.id.0 == "A")
        .unwrap();
    holder.codes = vec![ItemCode::parse("5000000123452").unwrap()];

    for kind in [catalog::ImportKind::Items, catalog::ImportKind::Prices] {
        for (name, id) in [("Kefir light", "B"), ("KEFIR 32 OZ", "A")] {
            let mut plan = ImportPlan::default();
            let file = format!("UPC,Name,Price\n5000000123452,{name},3.50");
            Import::new(
                file.as_bytes(),
                Some(kind),
                money::Currency::USD,
                Box::new(str::to_owned),
            )
            .read_into(&mut plan, &lane.reference, usize::MAX);

            let records = records(plan, &lane.reference);
            assert!(
                matches!(records.last(), Some(Record::Item(item)) if item.id.0 == id),
                "{kind} {name}"
            );
        }
    }
}

#[test]
fn a_price_or_a_quantity_in_another_unit_is_refused() {
    use catalog::ImportKind::{Count, Delivery, Prices};

    let mut lane = Lane::new();
    import(
        &mut lane,
        "item_id,description,price,sold_by\nA,Plums,1.00,lb\nB,Kiwi,1.00,each",
    );

    for kind in [Prices, Count, Delivery] {
        for (cells, problems) in [
            ("A,LB", 0),
            ("A,#", 0),
            ("A,", 0),
            ("A,EA", 1),
            ("A,KG", 1),
            ("A,OZ", 1),
            ("B,EA", 0),
            ("B,12 OZ", 0),
            ("B,LB", 1),
        ] {
            let mut plan = ImportPlan::default();
            let file = format!("SKU,Unit,Price,Qty\n{cells},1.10,3");
            Import::new(
                file.as_bytes(),
                Some(kind),
                money::Currency::USD,
                Box::new(str::to_owned),
            )
            .read_into(&mut plan, &lane.reference, usize::MAX);

            assert_eq!(plan.report.problems.len(), problems, "{kind} {cells}");
        }
    }
}
