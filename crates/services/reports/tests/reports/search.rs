//! Checks that the reports find the same receipts as a register, which matches them one at a time (P15).

use std::collections::BTreeSet;

use catalog::Reference;
use ledger::Entry;
use model::{Receipt, SearchWord};
use reports::{ReceiptCriteria, RowRange};

use crate::figures::all_scenarios;
use crate::shop::{Shop, TempReports, words};

/// Returns the numbers of the receipts that a text finds, which must be the same both ways.
fn find(shop: &Shop, file: &TempReports, receipts: &[Receipt], text: &str) -> Vec<String> {
    let reference = &shop.lane.reference;
    let customer = |receipt: &Receipt| reference.customer(receipt.customer.as_ref()?);
    let mut words = words(text);

    let matching = receipts
        .iter()
        .filter(|it| SearchWord::all_match(&words, it, customer(it).as_ref()));
    let mut at_register = Vec::from_iter(matching.map(|it| it.id.to_string()));
    at_register.sort();

    for customer in receipts.iter().filter_map(customer) {
        for word in words.iter_mut().filter(|word| word.names(&customer)) {
            word.customers.push(customer.id.clone());
        }
    }
    let criteria = ReceiptCriteria {
        words,
        ..ReceiptCriteria::default()
    };
    let hits = file.query(|db, all| reports::receipts(db, all, &criteria, RowRange::ALL));
    let mut in_reports = Vec::from_iter(hits.iter().map(|hit| hit.number.to_string()));
    in_reports.sort();

    assert_eq!(in_reports, at_register, "{text}");
    at_register
}

fn receipts_of(shop: &Shop) -> Vec<Receipt> {
    let receipts = shop.entries.iter().filter_map(Entry::receipt);
    receipts.map(|it| Receipt::clone(&it)).collect()
}

#[test]
fn a_text_finds_the_same_receipts_as_at_a_register() {
    let mut shop = Shop::new();
    shop.lane.item_mut("roll").description = "Café 100% roll".to_owned();
    shop.run(0, 101, "scan roll / scan yogurt / cash 20");
    shop.run(
        0,
        102,
        "scan roll / customer 700 / with card / terminal approves",
    );
    shop.run(0, 102, "return 3-000001 2 / cash");
    shop.run(0, 101, "scan 4006381333931 / cash");
    let file = shop.reports();
    let receipts = receipts_of(&shop);

    for (text, expected) in [
        ("", "1234"),
        ("cafe yogurt", "1"),
        ("YOG", "13"),
        ("café", "12"),
        ("20.00", "1"),
        ("$ 20", "1"),
        ("20.01", ""),
        ("0119", "2"),
        ("04006381333931", "4"),
        ("400638133393", ""),
        ("3-2", "2"),
        ("3-00000", "1234"),
        ("3-000002", "2"),
        (&receipts[1].full_code(), "2"),
        (&receipts[1].barcode(), "2"),
        ("3-000002-ZZZZ", ""),
        ("barbara", "23"),
        ("102 roll", "2"),
        ("grace", "2"),
        ("700", "2"),
        ("grace roll", "2"),
        ("grace yogurt", ""),
        // The other tags are not text, and no character is a wildcard.
        ("cash", ""),
        ("100%", "12"),
        ("c%e", ""),
        ("r_ll", ""),
        ("r!oll", ""),
    ] {
        let found = find(&shop, &file, &receipts, text);
        let found = String::from_iter(found.iter().map(|number| &number[7..]));
        assert_eq!(found, expected, "{text}");
    }

    for name in ["Grace", "grace"] {
        assert!(testkit::files_with(file.dir.path(), name).is_empty());
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_word_on_a_receipt_finds_it_both_ways() {
    let shop = all_scenarios();
    let file = shop.reports();
    let receipts = receipts_of(&shop);

    let mut texts = BTreeSet::new();
    for receipt in &receipts {
        let locale = shop.lane.reference.settings.locale();
        texts.insert(locale.format_money(receipt.totals.total));
        for line in &receipt.lines {
            texts.extend([line.description.clone(), line.code.clone()]);
        }
    }

    assert!(texts.len() > 50);
    for text in texts {
        assert!(!find(&shop, &file, &receipts, &text).is_empty(), "{text}");
    }
}
