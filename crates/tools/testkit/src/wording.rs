//! Detects technical details that must never appear on screen. Shared by the tests of the window and the
//! tests with real lanes.

use std::collections::BTreeSet;
use std::sync::LazyLock;

/// The English messages of the window and of the domain crates. They are read at run time, so that editing a
/// message does not rebuild every test.
static SOURCES: LazyLock<[String; 2]> = LazyLock::new(|| {
    ["ui", "crates/domain/i18n"].map(|dir| {
        let path = format!("{}/../../../{dir}/texts/en.ftl", env!("CARGO_MANIFEST_DIR"));
        std::fs::read_to_string(path).expect("the English messages")
    })
});

/// Fragments of OS errors, library errors and Rust's debug output, in lowercase.
const ERROR_FRAGMENTS: [&str; 16] = [
    "os error",
    "connection refused",
    "connection reset",
    "broken pipe",
    "no such file",
    "permission denied",
    "no route to host",
    "failed to lookup",
    "error sending request",
    "unexpected end of file",
    "unexpected eof",
    "deadline has elapsed",
    "sqlite",
    "panicked",
    "some(",
    "::",
];

/// Panics if `text` contains an OS error, a command-line flag or command, or an internal id.
#[track_caller]
pub fn assert_plain(text: &str) {
    if let Some(kind) = technical_detail(text) {
        panic!("{kind} is shown to the user: {text}");
    }
}

/// Returns the kind of technical detail that `text` contains, if any.
pub fn technical_detail(text: &str) -> Option<&'static str> {
    let lowercase = text.to_lowercase();
    if ERROR_FRAGMENTS
        .iter()
        .any(|error| lowercase.contains(error))
    {
        return Some("an OS or library error");
    }
    if text.contains('`') || text.contains("lanemesh ") || text.contains("/v1/") {
        return Some("a command");
    }
    // Links and email addresses may contain anything.
    let words = text.split_whitespace();
    let words = words.filter(|word| !word.contains("://") && !word.contains('@'));
    let mut words = words.map(|word| word.trim_matches(|c: char| !c.is_alphanumeric() && c != '-'));
    words.find_map(|word| {
        let flag = word.strip_prefix("--");
        if flag.is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase())) {
            return Some("a command-line flag");
        }
        is_internal_id(word).then_some("an internal id")
    })
}

/// Returns whether a word is a hexadecimal id, a peer id, a setting's name or a message id.
fn is_internal_id(word: &str) -> bool {
    let is_hex = |part: &str| {
        part.len() >= 8
            && part
                .bytes()
                .all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
            && part.contains(|c: char| c.is_ascii_digit())
            && part.contains(|c: char| c.is_ascii_lowercase())
    };
    let is_snake_case =
        word.contains('_') && word.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'_'));
    let is_message_id = word.contains('-') && is_message_id(word);
    word.split(['-', '/', ':']).any(is_hex)
        || word.starts_with("12D3Koo")
        || is_snake_case
        || is_message_id
}

/// Returns whether a word is the id of a message, such as `refusal-no-sale`.
fn is_message_id(word: &str) -> bool {
    static IDS: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
        let lines = SOURCES.iter().flat_map(|source| source.lines());
        lines
            .filter_map(|line| Some(line.split_once(" =")?.0))
            .collect()
    });
    // Some ids, such as `sign-in`, are also ordinary words, which the English messages then contain.
    let is_word = || {
        let values = SOURCES[0].lines();
        values
            .filter_map(|line| line.split_once(" = "))
            .any(|(_, value)| value.contains(word))
    };
    IDS.contains(word) && !is_word()
}
