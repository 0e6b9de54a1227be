//! Tests that the rows depend only on the journals.

use itertools::Itertools;
use reports::ReportFile;
use testkit::journals::STORE;

use crate::shop::{Shop, TempReports, assert_same};

#[test]
fn the_order_and_size_of_batches_do_not_matter() {
    let shop = Shop::busy();
    let expected = shop.reports().everything();
    let orders = shop
        .journals
        .iter()
        .map(|journal| &journal.entries)
        .permutations(3);
    for (order, size) in orders.zip([1, 2, 3, 5, 8, 100]) {
        let reports = TempReports::of(&[]);
        for entries in order {
            // Entries after a gap are ignored, and so are repeated ones.
            reports.file.apply(&[], &entries[1..]).unwrap();
            for batch in entries.chunks(size) {
                reports.file.apply(&[], &[batch, batch].concat()).unwrap();
            }
        }
        assert_same(&reports.everything(), &expected);
    }
}

#[test]
fn a_damaged_or_outdated_file_is_rebuilt() {
    let shop = Shop::busy();
    let check = |damage: fn(&mut Vec<u8>), journals_kept: usize| {
        let reports = shop.reports();
        let expected = reports.everything();
        let path = reports.dir.path().join("reports.db");
        drop(reports.file);
        let mut bytes = std::fs::read(&path).unwrap();
        damage(&mut bytes);
        std::fs::write(&path, bytes).unwrap();
        let file = ReportFile::open(&path, STORE, "Shop").unwrap();
        // Damage to one table shows only when that table is read.
        let _ = file.read(&mut |db| drop(crate::shop::everything(db, &crate::shop::SCOPE)));
        assert_eq!(file.cursors().unwrap().len(), journals_kept);
        file.apply(&[], &shop.entries).unwrap();
        assert_same(
            &TempReports {
                file,
                dir: reports.dir,
            }
            .everything(),
            &expected,
        );
    };
    check(|_| {}, 3);
    check(|bytes| bytes[..100].fill(7), 0);
    check(|bytes| bytes[5 * 4096..7 * 4096].fill(7), 0);
    // The page's checksum corrects a single byte.
    check(|bytes| bytes[63] ^= 1, 3);

    // The file's version covers the store's id as well as the schema.
    let TempReports { file, dir } = shop.reports();
    drop(file);
    let path = dir.path().join("reports.db");
    let other = model::StoreId([77; 16]);
    drop(ReportFile::open(&path, other, "Shop").unwrap());
    let file = ReportFile::open(&path, STORE, "Shop").unwrap();
    assert!(file.cursors().unwrap().is_empty());
}

#[test]
fn pruning_old_lines_keeps_totals_and_stock() {
    let mut shop = Shop::new();
    shop.run(0, 103, "stock receive roll x 500 at 0.40 D-1");
    shop.run(1, 103, "stock receive roll x 100 at 0.40 D-2");
    for _ in 0..435 {
        shop.lane.now.unix_ms += 86_400_000;
        shop.run(0, 101, "scan roll / cash");
    }
    let reports = TempReports::of(&shop.journals[0].entries);
    // This delivery is older than the pruned lines.
    reports.file.apply(&[], &shop.journals[1].entries).unwrap();

    let roll = "roll".into();
    let all = reports::RowRange::ALL;
    let moved =
        reports.query(|db, days| reports::stock_movements(db, days, Some(&roll), None, all));
    assert_eq!(moved.len(), 2 + 1 + 405);
    assert_eq!(moved[0].on_hand_milli, (600 - 435) * 1000);
    let total = reports.total();
    assert_eq!((total.receipts, total.cost.minor()), (435, 435 * 40));
}
