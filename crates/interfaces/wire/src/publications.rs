//! The messages that carry head office's publications to a store.
//!
//! A store first receives an [`HqManifest`], which lists the chunks of one publication. It applies the
//! publication only when it has all of them.

use std::collections::BTreeMap;

use catalog::{ItemId, ItemValue, LayerWrite, RecordWrite};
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
    /// A separately encoded [`RecordWrite`], so that one from a later release can be skipped without losing the
    /// others.
    Record(serde_bytes::ByteBuf),
    /// Writes to items. They are stored by field, which compresses much better.
    Items(ItemColumns),
}

#[derive(Default, Serialize, Deserialize)]
struct ItemColumns {
    ids: Vec<ItemId>,
    /// For each field, the value that each item gets, if any.
    columns: BTreeMap<String, Vec<Option<ItemValue>>>,
}

impl ItemColumns {
    fn push(&mut self, id: &ItemId, values: &[ItemValue]) {
        for value in values {
            let column = self.columns.entry(value.field().to_owned()).or_default();
            column.resize(self.ids.len(), None);
            column.push(Some(value.clone()));
        }
        self.ids.push(id.clone());
    }

    fn into_writes(self) -> impl Iterator<Item = RecordWrite> {
        let mut columns = Vec::from_iter(self.columns.into_values().map(Vec::into_iter));
        self.ids.into_iter().map(move |id| {
            let values = columns
                .iter_mut()
                .filter_map(|column| column.next().flatten());
            RecordWrite::Item(id, values.collect())
        })
    }
}

impl HqChunk {
    /// Packs at most [`HQ_CHUNK_RECORDS_MAX`] writes.
    pub fn pack(records: &[(LayerWrite, RecordWrite)]) -> Result<HqChunk, WireError> {
        let mut sections = Vec::new();
        let mut current = None;
        for (layer, write) in records {
            if current.replace(layer) != Some(layer) {
                sections.push(ChunkSection::Write(layer.clone()));
            }

            let RecordWrite::Item(id, values) = write else {
                sections.push(ChunkSection::Record(encode(write)?.into()));
                continue;
            };
            if !matches!(sections.last(), Some(ChunkSection::Items(_))) {
                sections.push(ChunkSection::Items(ItemColumns::default()));
            }
            if let Some(ChunkSection::Items(items)) = sections.last_mut() {
                items.push(id, values);
            }
        }
        encode_compressed(&sections).map(HqChunk)
    }

    pub fn hash(&self) -> ChunkHash {
        ChunkHash(blake3::hash(&self.0).into())
    }

    /// Appends this chunk's records to `records`. A record that cannot be decoded becomes an error in its
    /// place.
    pub fn unpack_into(
        &self,
        records: &mut Vec<Result<(LayerWrite, RecordWrite), WireError>>,
    ) -> Result<(), WireError> {
        let end = records.len() + HQ_CHUNK_RECORDS_MAX;
        let too_many = || unreadable("a chunk has too many records");
        let mut write = LayerWrite::default();
        for section in decode_compressed::<Vec<ChunkSection>>(&self.0)? {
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
                ChunkSection::Items(items)
                    if items.ids.len() > room || items.columns.len() > COLUMNS_MAX =>
                {
                    return Err(too_many());
                }
                ChunkSection::Record(record) => {
                    records.push(decode(&record).map(|record| (write.clone(), record)))
                }
                ChunkSection::Items(items) => {
                    records.extend(items.into_writes().map(|it| Ok((write.clone(), it))))
                }
            }
        }
        Ok(())
    }
}

/// Limits the time that unpacking needs, because every item visits every column.
const COLUMNS_MAX: usize = 256;
/// Every record gets a copy of its start time.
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
    pub fn records(&self) -> Vec<Result<(LayerWrite, RecordWrite), WireError>> {
        let mut records = Vec::new();
        for chunk in &self.chunks {
            if let Err(error) = chunk.unpack_into(&mut records) {
                records.push(Err(error));
            }
        }
        records
    }
}
