//! Checks that the source code uses the terms of the glossary.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Returns the path and contents of every non-test source file in the workspace.
fn sources() -> Vec<(PathBuf, String)> {
    let root = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../.."));
    let mut files = Vec::new();
    for dir in ["crates", "consensus", "node", "simulations", "ui"] {
        collect(&root.join(dir), &mut files);
    }
    assert!(files.len() > 100);
    files
}

fn collect(dir: &Path, files: &mut Vec<(PathBuf, String)>) {
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() {
            if !["tests", "examples", "benches", "target"]
                .iter()
                .any(|other| name == *other)
            {
                collect(&path, files);
            }
        } else if name != "tests.rs" && path.extension().is_some_and(|extension| extension == "rs")
        {
            let text = std::fs::read_to_string(&path).expect("sources are text");
            files.push((path, text));
        }
    }
}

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
                found.push(format!(
                    "{}: write \"{term}\", not \"{word}\"",
                    path.display()
                ));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}
