//! Technical details inside a message, such as an OS error or a command to run.
//!
//! Details are in English and are meant for logs, the API and the command line. They are marked as
//! `[details: …]`, so that they can be removed from everything that is sent to a window, even after the
//! message has been stored or embedded in another message.

use std::fmt::Display;

const START: &str = "[details: ";

/// Marks text as technical details.
pub fn details(text: impl Display) -> String {
    let text = text.to_string();
    let text = only_details(&text).unwrap_or(&text);
    // An unmatched bracket would end the details early, or never.
    if find_end(&format!("{text}]")) == Some(text.len()) {
        format!("{START}{text}]")
    } else {
        format!("{START}{}]", text.replace('[', "(").replace(']', ")"))
    }
}

pub fn has_details(text: &str) -> bool {
    text.contains(START)
}

/// Removes all details from a message.
pub fn without_details(mut text: &str) -> String {
    let mut plain = String::new();
    while let Some((before, rest)) = text.split_once(START) {
        plain.push_str(before.trim_end());
        // Details have no end if the message was truncated.
        text = find_end(rest).map_or("", |end| &rest[end + 1..]);
    }
    (plain + text).trim().to_owned()
}

/// If a message consists of nothing but details, returns them without their marker.
pub fn only_details(text: &str) -> Option<&str> {
    let rest = text.strip_prefix(START)?;
    let end = find_end(rest).filter(|end| end + 1 == rest.len())?;
    Some(&rest[..end])
}

/// Returns the position of the first `]` that does not close a `[` in `text`.
fn find_end(text: &str) -> Option<usize> {
    let mut depth = 0_i32;
    text.bytes().position(|byte| {
        depth += i32::from(byte == b'[') - i32::from(byte == b']');
        depth < 0
    })
}
