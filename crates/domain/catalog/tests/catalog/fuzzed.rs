//! Runs the fuzz target bodies on nearly valid input. For open-ended fuzzing, run `cargo +nightly fuzz run
//! scan` (or `import`) in this crate's directory.

#[path = "../fuzz/bodies.rs"]
mod bodies;

use proptest::prelude::*;

proptest! {
    #[test]
    fn scans(text in r"(\]C1|\]d2|\]E[04]|https://id\.gs1\.org)?([(/]?(01|10|15|17|21|30|310[0-9]|320[0-9]|392[0-9]|393[0-9]|8110|8112|255)[)/]?[0-9A-Z\x1d]{0,20}){0,4}") {
        bodies::scan(text.as_bytes());
    }

    #[test]
    fn numbers(text in "(0|2|97[789])?[0-9Xx -]{0,18}") {
        bodies::scan(text.as_bytes());
    }

    #[test]
    fn files(kind in 0..8_u8, header in "(item_id|description|department|price|gtin|tax|name|pin|role|,){0,12}", rows in "[a1.,;\"'\r\n%é-]{0,80}") {
        bodies::import(&[&[kind], header.as_bytes(), b"\n", rows.as_bytes()].concat());
    }
}
