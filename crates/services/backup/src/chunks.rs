//! Cuts a sequence of records into compressed chunks.
//!
//! A record's own key and size decide whether a chunk ends after it. An insertion or deletion therefore changes
//! one chunk instead of shifting all later ones.

use serde::{Deserialize, Serialize};

use crate::{BackupError, Result};

const CHUNK_BYTES_AVERAGE: u32 = 256 * 1024;
/// The last record may take a chunk over this size.
const CHUNK_BYTES_MAX: usize = 1024 * 1024;
const COMPRESSION_LEVEL: i32 = 3;
/// The bytes around a CBOR array of indefinite length.
const ARRAY_START: u8 = 0x9f;
const ARRAY_END: u8 = 0xff;

/// A row of the state: its table number, key and value.
#[derive(Serialize, Deserialize)]
pub struct BackupRow<'a>(
    pub u8,
    #[serde(borrow, with = "serde_bytes")] pub &'a [u8],
    #[serde(borrow, with = "serde_bytes")] pub &'a [u8],
);

pub(crate) struct Chunk {
    /// The hash of the contents before compression.
    pub hash: [u8; 32],
    pub compressed: Vec<u8>,
}

pub(crate) fn compress(plain: &[u8]) -> Result<Vec<u8>> {
    let mut compressed =
        zstd::bulk::compress(plain, COMPRESSION_LEVEL).map_err(BackupError::failed)?;
    compressed.shrink_to_fit();
    Ok(compressed)
}

/// Collects compressed records in memory, so that no database transaction waits for a slow destination.
#[derive(Default)]
pub struct BackupChunker {
    chunks: Vec<Chunk>,
    open: Vec<u8>,
}

impl BackupChunker {
    /// Appends a record. `key` identifies it from one backup to the next.
    pub fn push(&mut self, key: &[u8], record: &impl Serialize) -> Result<()> {
        let start = self.open.len();
        cbor4ii::serde::to_writer(&mut self.open, record).map_err(BackupError::failed)?;
        let [a, b, c, d, ..] = *blake3::hash(key).as_bytes();
        let draw = u32::from_le_bytes([a, b, c, d]) % CHUNK_BYTES_AVERAGE;
        if (draw as usize) < self.open.len() - start || self.open.len() >= CHUNK_BYTES_MAX {
            self.cut()?;
        }
        Ok(())
    }

    fn cut(&mut self) -> Result<()> {
        if !self.open.is_empty() {
            let plain = [&[ARRAY_START], &self.open[..], &[ARRAY_END]].concat();
            let hash = blake3::hash(&plain).into();
            let compressed = compress(&plain)?;
            self.chunks.push(Chunk { hash, compressed });
            self.open.clear();
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<Vec<Chunk>> {
        self.cut()?;
        Ok(self.chunks)
    }
}
