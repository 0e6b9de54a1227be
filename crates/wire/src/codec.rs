//! Message encoding and decoding.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The format version, which is the first byte of every message.
pub const WIRE_FORMAT: u8 = 1;

/// The maximum size of a message in bytes, including the format byte.
pub const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    #[error("the message has format {found}, but this release supports format {WIRE_FORMAT}")]
    UnknownFormat { found: u8 },
    #[error("a message of {bytes} bytes exceeds the limit of {MESSAGE_BYTES_MAX}")]
    TooLarge { bytes: usize },
    #[error("the message cannot be read: {0}")]
    Unreadable(String),
}

/// Encodes a message. Fails if it exceeds the size limit, which callers must avoid by bounding their batches.
pub fn encode<T: Serialize>(message: &T) -> Result<Vec<u8>, WireError> {
    let bytes = cbor4ii::serde::to_vec(vec![WIRE_FORMAT], message)
        .map_err(|error| WireError::Unreadable(error.to_string()))?;
    if bytes.len() > MESSAGE_BYTES_MAX {
        return Err(WireError::TooLarge { bytes: bytes.len() });
    }
    Ok(bytes)
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, WireError> {
    if bytes.len() > MESSAGE_BYTES_MAX {
        return Err(WireError::TooLarge { bytes: bytes.len() });
    }
    match bytes.split_first() {
        Some((&WIRE_FORMAT, body)) => cbor4ii::serde::from_slice(body)
            .map_err(|error| WireError::Unreadable(error.to_string())),
        Some((&found, _)) => Err(WireError::UnknownFormat { found }),
        None => Err(WireError::Unreadable("it is empty".to_owned())),
    }
}
