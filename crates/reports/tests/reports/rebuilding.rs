//! Tests that the rows depend only on the journals.

use reports::ReportFile;

use crate::journals::STORE;
use crate::shop::{Shop, TempReports, assert_same};

#[test]
fn the_order_and_size_of_batches_do_not_matter() {
    let shop = Shop::busy();
    let expected = TempReports::of(&shop.entries).everything();
    let orders = [
        [0, 1, 2],
        [0, 2, 1],
        [1, 0, 2],
        [1, 2, 0],
        [2, 0, 1],
        [2, 1, 0],
    ];
    for (order, size) in orders.into_iter().zip([1, 2, 3, 5, 8, 100]) {
        let reports = TempReports::of(&[]);
        for entries in order.map(|journal| &shop.journals[journal].entries) {
            // Entries after a gap are ignored, and so are repeated ones.
            reports.file.apply(&entries[1..]).unwrap();
            for batch in entries.chunks(size) {
                reports.file.apply(&[batch, batch].concat()).unwrap();
            }
        }
        assert_same(&reports.everything(), &expected);
    }
}

#[test]
fn a_damaged_or_outdated_file_is_rebuilt() {
    let shop = Shop::busy();
    let check = |damage: fn(&mut Vec<u8>), journals_kept: usize| {
        let reports = TempReports::of(&shop.entries);
        let (expected, path) = (reports.everything(), reports.dir.path().join("reports.db"));
        drop(reports.file);
        let mut bytes = std::fs::read(&path).unwrap();
        damage(&mut bytes);
        std::fs::write(&path, bytes).unwrap();
        let file = ReportFile::open(&path, STORE, "Shop").unwrap();
        // Damage to one table shows only when that table is read.
        let _ = file.read(&mut |db| drop(crate::shop::everything(db, &crate::shop::SCOPE)));
        assert_eq!(file.cursors().unwrap().len(), journals_kept);
        file.apply(&shop.entries).unwrap();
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
    // This byte is part of `user_version`.
    check(|bytes| bytes[63] ^= 1, 0);
}
