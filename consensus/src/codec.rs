//! The encoding used on disk and between lanes: a format version byte followed by CBOR. A lane on an older or
//! newer release decodes the formats it knows and reports an error for any other.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The format this release writes.
const FORMAT: u8 = 1;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    #[error("found format {0}, but this release reads format {FORMAT}: upgrade the older lane")]
    Format(u8),
    #[error("unreadable data: {0}")]
    Unreadable(String),
}

impl From<CodecError> for io::Error {
    fn from(error: CodecError) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, error)
    }
}

pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    cbor4ii::serde::to_vec(vec![FORMAT], value).expect("our own types always encode")
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    match bytes.split_first() {
        Some((&FORMAT, content)) => cbor4ii::serde::from_slice(content)
            .map_err(|error| CodecError::Unreadable(error.to_string())),
        Some((&format, _)) => Err(CodecError::Format(format)),
        None => Err(CodecError::Unreadable("the input is empty".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_invalid_input_with_a_reason() {
        assert_eq!(decode::<u64>(&encode(&7_u64)), Ok(7));
        let check = |bytes: &[u8], expected: &str| {
            let error = decode::<u64>(bytes).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        };
        check(&[], "the input is empty");
        check(&[9, 7], "format 9");
        check(&[FORMAT, 0x61], "unreadable");
        check(&encode(&"seven"), "unreadable");
    }
}
