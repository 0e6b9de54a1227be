//! Reads every kind of label on every medium with an independent decoder.

use std::collections::BTreeSet;

use catalog::{Gtin, Item, LabelSale, Language, Locale, NetQuantity, ShelfLabel};
use devices::label::{self, Label, ROLLS, SHEETS};
use money::{Currency, Money, Unit};
use testkit::labels::{ReadLabel, has_readers, read};

fn every_kind() -> Vec<Label> {
    let usd = |minor| Money::from_minor(minor, Currency::USD);
    let plain = |number: u32, name: &str, minor| {
        let item = Item {
            price: usd(minor),
            ..Item::blank(number.to_string().as_str().into(), Currency::USD)
        };
        Label {
            name: name.to_owned(),
            options: String::new(),
            number: number.to_string(),
            terms: ShelfLabel::regular(&item),
            barcode: Some(item.id.in_store_code()),
            copies: 1,
        }
    };

    let mut all = vec![
        plain(
            1,
            "Sparkling mineral water with a hint of lemon and lime, in glass",
            129,
        ),
        plain(2, "WHOLE WHEAT WAFFLE MIX WITH MAPLE", 499),
        plain(3, "Merino coat", 129_999),
        plain(4, "Bananas", 69),
        plain(5, "Crème fraîche", 249),
        plain(6, "Paper cups", 199),
    ];
    all[0].terms.contents = NetQuantity::parse("750 ml");
    all[0].terms.deposit = Some(usd(25));
    all[0].barcode = Gtin::parse("4006381333931").ok();
    all[1].terms.contents = NetQuantity::parse("13.2 oz");
    all[1].terms.sale = Some(LabelSale {
        price: usd(399),
        last_day: Some("2027-01-12".to_owned()),
        promotions: Vec::new(),
    });
    all[1].barcode = Some(all[1].terms.code(0));
    all[2].options = "Charcoal heather, XXL".to_owned();
    all[3].terms.unit = Unit::Pound;
    all[4].barcode = Gtin::parse("96385074").ok();
    all[5].terms.contents = NetQuantity::parse("50 ct");
    all[5].barcode = Gtin::parse("036000291452").ok();
    all
}

#[track_caller]
fn check(medium: &str, found: &[ReadLabel]) {
    let expected = BTreeSet::from_iter(
        every_kind()
            .iter()
            .map(|it| format!("{:013}", it.barcode.unwrap().0)),
    );
    assert_eq!(
        BTreeSet::from_iter(found.iter().map(|it| it.code.clone())),
        expected,
        "{medium}"
    );
}

#[test]
#[ignore = "needs label readers; run with --include-ignored"]
fn every_sheet_can_be_read_from_any_starting_position() {
    if !has_readers() {
        return;
    }

    for sheet in SHEETS {
        for skipped in [0, sheet.capacity() - 1] {
            let pdf = label::render_sheets(&every_kind(), &sheet, skipped, Locale::default());
            let found = read(&format!("{}-{skipped}.pdf", sheet.name), &pdf, sheet.size);
            check(sheet.name, &found);

            let first = found.iter().find(|it| it.code == "4006381333931").unwrap();
            assert_eq!(
                first.left > 100.0 && first.top > 200.0,
                skipped > 0,
                "{}: {first:?}",
                sheet.name
            );
        }
    }
}

#[test]
#[ignore = "needs label readers and system fonts; run with --include-ignored"]
fn zpl_and_receipt_labels_can_be_read() {
    if !has_readers() {
        return;
    }
    let locale = Locale::from(Language::German);

    for roll in ROLLS {
        let zpl = label::render_zpl(&every_kind(), roll, locale);
        check(
            "ZPL",
            &read(&format!("roll-{}.zpl", roll.0), zpl.as_bytes(), roll),
        );
    }

    let images = label::receipt_images(&every_kind(), locale)
        .into_iter()
        .enumerate();
    let found = images.flat_map(|(number, image)| {
        read(
            &format!("receipt-{number}.png"),
            &image.to_png(),
            (480, 300),
        )
    });
    check("receipt printer", &Vec::from_iter(found));
}
