//! Estimates the memory that a compressed message needs once it is decoded, without building its values.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

/// The memory for a string besides its text, including its entry in a map and the entry's key.
const STRING_OVERHEAD_BYTES: usize = 100;
/// The memory for any other value.
const VALUE_BYTES: usize = 24;

/// An estimate in bytes. It can be decoded from any message.
pub(super) struct UnpackedSize(pub usize);

impl<'de> Deserialize<'de> for UnpackedSize {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<UnpackedSize, D::Error> {
        deserializer.deserialize_any(SizeVisitor).map(UnpackedSize)
    }
}

struct SizeVisitor;

impl<'de> Visitor<'de> for SizeVisitor {
    type Value = usize;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a part of a chunk")
    }

    fn visit_bool<E>(self, _: bool) -> Result<usize, E> {
        Ok(VALUE_BYTES)
    }

    fn visit_u64<E>(self, _: u64) -> Result<usize, E> {
        Ok(VALUE_BYTES)
    }

    fn visit_none<E>(self) -> Result<usize, E> {
        Ok(VALUE_BYTES)
    }

    fn visit_unit<E>(self) -> Result<usize, E> {
        Ok(VALUE_BYTES)
    }

    fn visit_str<E>(self, text: &str) -> Result<usize, E> {
        Ok(STRING_OVERHEAD_BYTES + text.len())
    }

    /// Bytes hold an encoded record, in which each byte may be a value.
    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<usize, E> {
        Ok(STRING_OVERHEAD_BYTES + bytes.len() * VALUE_BYTES)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut values: A) -> Result<usize, A::Error> {
        let mut total = VALUE_BYTES;
        while let Some(UnpackedSize(bytes)) = values.next_element()? {
            total += bytes;
        }
        Ok(total)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<usize, A::Error> {
        let mut total = VALUE_BYTES;
        while let Some((UnpackedSize(key), UnpackedSize(value))) = entries.next_entry()? {
            // The overhead of a key is part of its value's.
            total += key.saturating_sub(STRING_OVERHEAD_BYTES) + value;
        }
        Ok(total)
    }
}
