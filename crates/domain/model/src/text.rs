//! Limits on free text.

/// The maximum length of a stored reason or reference, in bytes.
const TEXT_BYTES_MAX: usize = 200;

pub fn truncate_text(text: &str) -> String {
    let mut end = text.len().min(TEXT_BYTES_MAX);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text[..end].to_owned()
}
