//! Limits on free text.

/// The maximum length of a stored reason or reference, in bytes.
const TEXT_BYTES_MAX: usize = 200;

pub fn truncate_text(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES_MAX)].to_owned()
}
