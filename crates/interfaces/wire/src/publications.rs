//! The messages that carry head office's publications to a store.
//!
//! A store first receives an [`HqManifest`], which lists the chunks of one publication. It applies the
//! publication only when it has all of them.

use std::collections::BTreeMap;

use catalog::{ImportKind, LayerWrite, Record, RowPatch};
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::codec::unreadable;
use crate::{WireError, decode, decode_compressed, encode, encode_compressed};

/// The maximum number of records in one chunk.
pub const HQ_CHUNK_RECORDS_MAX: usize = 8192;

/// The BLAKE3 hash of an [`HqChunk`].
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, derive_more::Display,
)]
#[serde(transparent)]
#[display("{}", blake3::Hash::from(self.0))]
pub struct ChunkHash(#[serde(with = "serde_bytes")] pub [u8; 32]);

impl ChunkHash {
    /// Parses the hexadecimal form that `Display` produces.
    pub fn parse(text: &str) -> Option<ChunkHash> {
        Some(ChunkHash(blake3::Hash::from_hex(text).ok()?.into()))
    }
}

/// Consecutive records, compressed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HqChunk(#[serde(with = "serde_bytes")] pub Vec<u8>);

/// A part of a chunk.
#[derive(Serialize, Deserialize)]
enum ChunkSection {
    /// Applies to the records that follow it in the chunk.
    Write(LayerWrite),
    /// A separately encoded record, so that a record from a later release can be skipped without losing the
    /// others.
    Record(serde_bytes::ByteBuf),
    /// Rows of one kind. They are stored by column, which compresses much better.
    Rows {
        format: (ImportKind, Currency, bool),
        count: usize,
        columns: BTreeMap<String, Vec<Option<String>>>,
    },
}

impl HqChunk {
    /// Packs at most [`HQ_CHUNK_RECORDS_MAX`] records. The line numbers of rows are not kept.
    pub fn pack(records: &[(LayerWrite, Record)]) -> Result<HqChunk, WireError> {
        let mut sections = Vec::new();
        let mut current = None;
        for (write, record) in records {
            if current.replace(write) != Some(write) {
                sections.push(ChunkSection::Write(write.clone()));
            }

            let Record::Row(row) = record else {
                sections.push(ChunkSection::Record(encode(record)?.into()));
                continue;
            };
            let own = (row.kind, row.currency, row.is_foreign);
            if !matches!(sections.last(), Some(ChunkSection::Rows { format, .. }) if *format == own)
            {
                sections.push(ChunkSection::Rows {
                    format: own,
                    count: 0,
                    columns: BTreeMap::new(),
                });
            }
            if let Some(ChunkSection::Rows { count, columns, .. }) = sections.last_mut() {
                for (name, text) in &row.cells {
                    let column = columns.entry(name.to_string()).or_default();
                    column.resize(*count, None);
                    column.push(Some(text.clone()));
                }
                *count += 1;
            }
        }
        encode_compressed(&sections).map(HqChunk)
    }

    pub fn hash(&self) -> ChunkHash {
        ChunkHash(blake3::hash(&self.0).into())
    }

    /// Appends this chunk's records to `records`. A record that cannot be decoded becomes an error in its
    /// place. Each row gets its position in `records` as its line number.
    pub fn unpack_into(
        &self,
        records: &mut Vec<Result<(LayerWrite, Record), WireError>>,
    ) -> Result<(), WireError> {
        let end = records.len() + HQ_CHUNK_RECORDS_MAX;
        let too_many = || unreadable("a chunk has too many records");
        let mut write = LayerWrite::default();
        for section in decode_compressed::<Vec<ChunkSection>>(&self.0)? {
            let start = records.len();
            let room = end - records.len();
            match section {
                ChunkSection::Write(next) => {
                    if next
                        .starts
                        .as_ref()
                        .is_some_and(|it| it.len() > START_BYTES_MAX)
                    {
                        return Err(unreadable("a start time is too long"));
                    }
                    write = next;
                }
                ChunkSection::Record(_) if room == 0 => return Err(too_many()),
                ChunkSection::Rows { count, .. } if count > room => return Err(too_many()),
                ChunkSection::Record(record) => {
                    records.push(decode(&record).map(|record| (write.clone(), record)))
                }
                ChunkSection::Rows {
                    format: (kind, currency, is_foreign),
                    count,
                    columns,
                } => {
                    let mut rows = Vec::from_iter((1..=count).map(|place| RowPatch {
                        kind,
                        row: (start + place) as u64,
                        currency,
                        is_foreign,
                        cells: BTreeMap::new(),
                    }));
                    for (name, column) in columns {
                        if name.len() > COLUMN_NAME_BYTES_MAX {
                            return Err(unreadable("a column's name is too long"));
                        }
                        for (row, text) in rows.iter_mut().zip(column) {
                            row.cells
                                .extend(text.map(|text| (name.clone().into(), text)));
                        }
                    }
                    records.extend(
                        rows.into_iter()
                            .map(|row| Ok((write.clone(), Record::Row(Box::new(row))))),
                    );
                }
            }
        }
        Ok(())
    }
}

/// Limits the memory that unpacking needs, because every row gets a copy of its columns' names.
const COLUMN_NAME_BYTES_MAX: usize = 32;
/// Every record also gets a copy of its start time.
const START_BYTES_MAX: usize = 100;

/// A chunk of a manifest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HqChunkSource {
    /// A small chunk, which is included to save a request.
    Inline(HqChunk),
    /// A chunk that the store must request.
    Stored(ChunkHash),
}

/// Describes one publication, as it applies to the requesting store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqManifest {
    pub number: u64,
    pub author: String,
    /// The time of publication, according to head office's clock.
    pub at_ms: u64,
    pub chunks: Vec<HqChunkSource>,
}

/// A publication that has been downloaded completely.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HqPublication {
    pub number: u64,
    pub author: String,
    /// The time of publication, according to head office's clock.
    pub at_ms: u64,
    pub chunks: Vec<HqChunk>,
}

impl HqPublication {
    /// Returns the records in order. Whatever cannot be decoded becomes an error in its place.
    pub fn records(&self) -> Vec<Result<(LayerWrite, Record), WireError>> {
        let mut records = Vec::new();
        for chunk in &self.chunks {
            if let Err(error) = chunk.unpack_into(&mut records) {
                records.push(Err(error));
            }
        }
        records
    }
}
