//! The bodies of the fuzz targets. Parsing arbitrary bytes as a scan or a file must never panic, hang or
//! produce an invalid result. The cargo-fuzz targets and a randomized test share these functions.

use catalog::{
    CodeRules, EmbeddedLayout, EmbeddedValueKind, Import, ImportKind, ItemCode, ScannedCode,
};
use money::Currency;

/// Returns the default scale label layouts plus two more. One has a check digit for the value, and the other
/// embeds a count.
fn layouts() -> Vec<EmbeddedLayout> {
    let layout = |prefix: &str, value_digits, embeds, value_check| EmbeddedLayout {
        prefix: prefix.to_owned(),
        item_digits: 5,
        value_digits,
        embeds,
        value_check,
    };
    let mut layouts = EmbeddedLayout::defaults();
    layouts.push(layout("20", 4, EmbeddedValueKind::Price, true));
    layouts.push(layout("27", 5, EmbeddedValueKind::Count, false));
    layouts
}

/// Parses bytes as a scan. The result must be a coupon, an error, or a sellable item whose code round-trips.
pub fn scan(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let layouts = layouts();
    let rules = CodeRules::in_dollars(&layouts, 2026);
    let scanned = ScannedCode::parse(&text, &rules);
    assert_eq!(
        ScannedCode::parse(&text, &rules),
        scanned,
        "parsing must be deterministic"
    );
    match scanned {
        Ok(ScannedCode::Item(item)) => {
            assert_eq!(ItemCode::parse(&item.code.key()), Ok(item.code));
            assert!(item.price.is_none_or(|price| !price.is_negative()));
            assert!(item.weight.is_none_or(|weight| weight.milli() > 0));
            assert!(item.count.is_none_or(|count| count.milli() > 0));
        }
        Ok(ScannedCode::Coupon(coupon)) => assert!(!coupon.name().is_empty()),
        Err(refused) => assert!(!refused.to_string().is_empty()),
    }
}

/// Imports bytes as a CSV file. The first byte selects the kind of file, or leaves it to be inferred from the
/// header.
pub fn import(bytes: &[u8]) {
    let Some((kind, file)) = bytes.split_first() else {
        return;
    };
    let kind = ImportKind::ALL.get(usize::from(kind % 11)).copied();
    let hash = Box::new(|pin: &str| format!("hash of {} digits", pin.len()));
    let results = Import::new(file, kind, Currency::USD, hash).count();
    // A valid row yields an item with its department, codes and tax. An invalid row yields at most one
    // problem per column.
    assert!(results <= 1 + 4 * file.len(), "{results}");
}
