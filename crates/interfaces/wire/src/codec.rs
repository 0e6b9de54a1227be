//! Message encoding and decoding.

use serde::Serialize;
use serde::de::DeserializeOwned;
use zstd::bulk::{Compressor, Decompressor};

/// The format version, which is the first byte of every message.
pub const WIRE_FORMAT: u8 = 1;

/// Replaces the format byte in a message that is compressed. The rest is a zstd frame that holds the message.
const COMPRESSED_FORMAT: u8 = 0x80 | WIRE_FORMAT;
/// Smaller messages are not worth compressing.
pub(crate) const COMPRESSED_BYTES_MIN: usize = 512;
/// Larger requests are not compressed, so that a request never takes much more memory than it has been charged for.
const COMPRESSED_REQUEST_BYTES_MAX: usize = 64 * 1024;
/// The zstd level. Higher levels save about 5% and are much slower.
const COMPRESSION_LEVEL: i32 = 9;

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

pub(crate) fn unreadable(reason: impl ToString) -> WireError {
    WireError::Unreadable(reason.to_string())
}

fn check_size(bytes: usize) -> Result<(), WireError> {
    if bytes > MESSAGE_BYTES_MAX {
        return Err(WireError::TooLarge { bytes });
    }
    Ok(())
}

/// Encodes a message. Fails if it exceeds the size limit, which callers must avoid by bounding their batches.
pub fn encode<T: Serialize>(message: &T) -> Result<Vec<u8>, WireError> {
    let bytes = cbor4ii::serde::to_vec(vec![WIRE_FORMAT], message).map_err(unreadable)?;
    check_size(bytes.len())?;
    Ok(bytes)
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, WireError> {
    check_size(bytes.len())?;
    match bytes.split_first() {
        Some((&WIRE_FORMAT, body)) => cbor4ii::serde::from_slice(body).map_err(unreadable),
        Some((&found, _)) => Err(WireError::UnknownFormat { found }),
        None => Err(unreadable("it is empty")),
    }
}

/// Like [`encode`], but compresses a large message. Use this for messages that cross the WAN.
pub fn encode_compressed<T: Serialize>(message: &T) -> Result<Vec<u8>, WireError> {
    compress_message(encode(message)?)
}

/// Like [`encode_compressed`], for a request to head office.
pub fn encode_request<T: Serialize>(message: &T) -> Result<Vec<u8>, WireError> {
    let plain = encode(message)?;
    if plain.len() > COMPRESSED_REQUEST_BYTES_MAX {
        return Ok(plain);
    }
    compress_message(plain)
}

/// Decodes the output of [`encode`] or [`encode_request`].
pub fn decode_request<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, WireError> {
    if let Some((&COMPRESSED_FORMAT, frame)) = bytes.split_first()
        && content_size(frame)? > COMPRESSED_REQUEST_BYTES_MAX
    {
        return Err(unreadable("it is too large for a compressed request"));
    }
    decode_compressed(bytes)
}

fn compress_message(plain: Vec<u8>) -> Result<Vec<u8>, WireError> {
    if plain.len() < COMPRESSED_BYTES_MIN {
        return Ok(plain);
    }
    let compressed = [&[COMPRESSED_FORMAT], &compress(&plain, &[])?[..]].concat();
    Ok(std::cmp::min_by_key(plain, compressed, Vec::len))
}

/// Decodes the output of [`encode`] or [`encode_compressed`].
pub fn decode_compressed<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, WireError> {
    match bytes.split_first() {
        Some((&COMPRESSED_FORMAT, frame)) => {
            decode(&decompress(&mut Decompressor::default(), frame)?)
        }
        _ => decode(bytes),
    }
}

pub(crate) fn compress(plain: &[u8], dictionary: &[u8]) -> Result<Vec<u8>, WireError> {
    let mut compressor =
        Compressor::with_dictionary(COMPRESSION_LEVEL, dictionary).map_err(unreadable)?;
    compress_with(&mut compressor, plain)
}

pub(crate) fn compress_with(
    compressor: &mut Compressor<'_>,
    plain: &[u8],
) -> Result<Vec<u8>, WireError> {
    check_size(plain.len())?;
    compressor.compress(plain).map_err(unreadable)
}

/// Decompresses a zstd frame. It never allocates more than [`MESSAGE_BYTES_MAX`] for the output.
pub(crate) fn decompress(
    decompressor: &mut Decompressor<'_>,
    frame: &[u8],
) -> Result<Vec<u8>, WireError> {
    let bytes = content_size(frame)?;
    check_size(bytes)?;
    decompressor.decompress(frame, bytes).map_err(unreadable)
}

fn content_size(frame: &[u8]) -> Result<usize, WireError> {
    let Ok(Some(size)) = zstd::zstd_safe::get_frame_content_size(frame) else {
        return Err(unreadable("it is not a zstd frame"));
    };
    Ok(usize::try_from(size).unwrap_or(usize::MAX))
}
