//! Checks that the source code uses the terms of the glossary.

use std::collections::BTreeSet;

use crate::sources::sources;

/// Nonstandard words, each paired with its replacement.
const NONSTANDARD_TERMS: [(&str, &str); 11] = [
    ("anew", "again"),
    ("dearest", "most expensive"),
    ("papers", "print jobs"),
    ("planted", "injected"),
    ("scarce", "limited"),
    ("shipper", "uploader"),
    ("sibling", "peer"),
    ("siblings", "peers"),
    ("unshared", "unreplicated"),
    ("vouch", "approve remotely"),
    ("vouched", "approved remotely"),
];

#[test]
fn sources_use_standard_terms() {
    let mut found = Vec::new();
    for (path, text) in sources() {
        let text = text.to_lowercase();
        let words: BTreeSet<&str> = text.split(|c: char| !c.is_alphabetic()).collect();
        for (word, term) in NONSTANDARD_TERMS {
            if words.contains(word) {
                found.push(format!("{path}: write \"{term}\", not \"{word}\""));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}
