//! Encrypts blobs, and reads backups.
//!
//! The cipher is AES-256-GCM-SIV (RFC 8452). The nonce comes from the blob's name, which is safe even if a name is
//! written twice, because this mode tolerates a repeated nonce.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use aws_lc_rs::aead::{AES_256_GCM_SIV, Aad, LessSafeKey, Nonce, UnboundKey};
use ledger::{CustomerRecord, Entry, Head, StoreEnrollment};
use model::{LaneId, LocalTime, StoreId};
use serde::{Deserialize, Serialize};
use serde_bytes::{ByteArray, ByteBuf};

use crate::{BackupError, BackupRow, BlobStore, RecoveryKey, Result};

/// The first byte of every blob after decryption.
const FORMAT: u8 = 1;

/// The description of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupHeader {
    pub store: StoreId,
    pub store_name: String,
    /// The lane that made the backup.
    pub lane: LaneId,
    pub lane_name: String,
    pub created_ms: u64,
    /// The same instant in the store's time zone.
    pub created_at: LocalTime,
    pub applied_index: u64,
    /// The heads of the journals that the lane held. They may be ahead of the state or behind it.
    pub heads: BTreeMap<LaneId, Head>,
    pub hq: Option<StoreEnrollment>,
}

/// One generation. It has no `Debug` implementation, because it contains secrets.
#[derive(Clone, Serialize, Deserialize)]
pub struct BackupManifest {
    /// Generations are numbered from 1 in the order in which they began, whatever the clocks said.
    pub number: u64,
    pub header: BackupHeader,
    /// The store's secrets, by their file names in a data directory.
    pub files: BTreeMap<String, ByteBuf>,
    /// The addresses of the state's segments that the vault holds.
    pub segments: Vec<ByteArray<32>>,
    /// The number of the state's segments of which no copy could be found.
    pub segments_missing: u64,
    pub(crate) rows: Vec<String>,
    pub(crate) entries: Vec<String>,
    pub(crate) customers: Vec<String>,
}

impl BackupManifest {
    pub(crate) fn name(&self) -> String {
        format!("g-{}-{}", lane_tag(self.header.lane), self.number)
    }

    pub(crate) fn chunks(&self) -> impl Iterator<Item = &String> {
        self.rows.iter().chain(&self.entries).chain(&self.customers)
    }
}

/// Returns the hash that identifies the segment from `first_seq` up to `end`. The chain hash covers the lane.
pub fn segment_address(first_seq: ledger::Seq, end: Head) -> [u8; 32] {
    blake3::keyed_hash(&end.hash.0, &first_seq.to_be_bytes()).into()
}

pub(crate) fn lane_tag(lane: LaneId) -> String {
    hex::encode(lane.0)
}

pub(crate) fn generation_number(name: &str) -> Option<u64> {
    let number: u32 = name.strip_prefix("g-")?.split_once('-')?.1.parse().ok()?;
    Some(number.into())
}

#[derive(Default)]
pub struct BackupListing {
    /// The readable generations, newest first.
    pub generations: Vec<BackupManifest>,
    /// The names of the manifests that are damaged.
    pub damaged: Vec<String>,
}

/// The result of reading a whole vault.
pub struct BackupCheck {
    /// Each generation, newest first, and whether all of its blobs are intact.
    pub generations: Vec<(BackupManifest, bool)>,
    pub damaged: BTreeSet<String>,
}

/// The backups of one recovery key at one destination.
pub struct Vault {
    pub(crate) blobs: Arc<dyn BlobStore>,
    cipher: LessSafeKey,
    id_key: [u8; 32],
}

fn nonce(name: &str) -> Nonce {
    let hash = blake3::hash(name.as_bytes());
    Nonce::assume_unique_for_key(std::array::from_fn(|index| hash.as_bytes()[index]))
}

fn decode<'a, T: Deserialize<'a>>(plain: &'a [u8]) -> Result<T> {
    cbor4ii::serde::from_slice(plain).map_err(BackupError::failed)
}

impl Vault {
    pub fn new(blobs: Arc<dyn BlobStore>, key: &RecoveryKey) -> Vault {
        let cipher = UnboundKey::new(&AES_256_GCM_SIV, &key.derive("lanemesh backup 1 cipher"));
        Vault {
            blobs,
            cipher: LessSafeKey::new(cipher.expect("the key has 256 bits")),
            id_key: key.derive("lanemesh backup 1 blob id"),
        }
    }

    pub(crate) fn id(&self, hash: &[u8; 32]) -> String {
        hex::encode(&blake3::keyed_hash(&self.id_key, hash).as_bytes()[..16])
    }

    pub(crate) fn segment_name(&self, hash: &[u8; 32]) -> String {
        format!("s-{}", self.id(hash))
    }

    /// Encrypts and stores a blob, and reads it back. Returns its size.
    pub(crate) fn store(&self, name: &str, contents: &[u8]) -> Result<u64> {
        let mut blob = [&[FORMAT], contents].concat();
        let sealed = self
            .cipher
            .seal_in_place_append_tag(nonce(name), Aad::from(name), &mut blob);
        sealed.map_err(BackupError::failed)?;
        self.blobs.put(name, &blob)?;
        if self.load(name)?.as_deref() != Some(contents) {
            return Err(BackupError::Damaged(name.to_owned()));
        }
        Ok(blob.len() as u64)
    }

    /// Decrypts a blob. Returns `None` if it is missing or damaged.
    pub(crate) fn load(&self, name: &str) -> Result<Option<Vec<u8>>> {
        let mut blob = self.blobs.get(name)?.unwrap_or_default();
        match self
            .cipher
            .open_in_place(nonce(name), Aad::from(name), &mut blob)
        {
            Ok([FORMAT, contents @ ..]) => Ok(Some(contents.to_vec())),
            Ok(_) => Err(BackupError::Newer),
            Err(_) => Ok(None),
        }
    }

    fn load_compressed(&self, name: &str) -> Result<Vec<u8>> {
        let compressed = self
            .load(name)?
            .ok_or_else(|| BackupError::Damaged(name.to_owned()))?;
        zstd::decode_all(&compressed[..]).map_err(BackupError::failed)
    }

    pub fn list(&self) -> Result<BackupListing> {
        self.read_manifests(&self.blobs.list()?)
    }

    pub(crate) fn read_manifests(&self, names: &BTreeSet<String>) -> Result<BackupListing> {
        let mut listing = BackupListing::default();
        for name in names
            .iter()
            .filter(|name| generation_number(name).is_some())
        {
            match self.load_compressed(name) {
                Ok(plain) => listing.generations.push(decode(&plain)?),
                Err(BackupError::Damaged(name)) => listing.damaged.push(name),
                Err(error) => return Err(error),
            }
        }
        listing
            .generations
            .sort_by_key(|it| std::cmp::Reverse((it.number, it.header.created_ms)));
        Ok(listing)
    }

    /// Passes the table number, key and value of every row of the state to `visit`, in order.
    pub fn read_rows<E: From<BackupError>>(
        &self,
        manifest: &BackupManifest,
        mut visit: impl FnMut(u8, &[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        for name in &manifest.rows {
            let plain = self.load_compressed(name)?;
            for BackupRow(table, key, value) in decode::<Vec<_>>(&plain)? {
                visit(table, key, value)?;
            }
        }
        Ok(())
    }

    /// Returns the journal entries after the state's segments, ordered by lane and sequence number.
    pub fn entries(&self, manifest: &BackupManifest) -> Result<Vec<Entry>> {
        self.records(&manifest.entries)
    }

    pub fn customers(&self, manifest: &BackupManifest) -> Result<Vec<CustomerRecord>> {
        self.records(&manifest.customers)
    }

    fn records<T: serde::de::DeserializeOwned>(&self, chunks: &[String]) -> Result<Vec<T>> {
        let mut records = Vec::new();
        for name in chunks {
            records.extend(decode::<Vec<T>>(&self.load_compressed(name)?)?);
        }
        Ok(records)
    }

    /// Returns the segment at this [`segment_address`], or `None` if it is missing or damaged.
    pub fn segment(&self, hash: &[u8; 32]) -> Result<Option<Vec<u8>>> {
        self.load(&self.segment_name(hash))
    }

    pub(crate) fn blob_names(&self, manifest: &BackupManifest) -> BTreeSet<String> {
        let segments = manifest.segments.iter().map(|hash| self.segment_name(hash));
        segments.chain(manifest.chunks().cloned()).collect()
    }

    /// Reads and authenticates every blob of every generation. `progress` gets the number of blobs done and
    /// their total.
    pub fn check(&self, progress: &mut dyn FnMut(usize, usize)) -> Result<BackupCheck> {
        let listing = self.list()?;
        let names = BTreeSet::from_iter(
            listing
                .generations
                .iter()
                .flat_map(|it| self.blob_names(it)),
        );
        let mut damaged = BTreeSet::from_iter(listing.damaged);
        for (done, name) in names.iter().enumerate() {
            progress(done, names.len());
            if self.load(name)?.is_none() {
                damaged.insert(name.clone());
            }
        }
        let generations = Vec::from_iter(listing.generations.into_iter().map(|manifest| {
            let is_intact = self.blob_names(&manifest).is_disjoint(&damaged);
            (manifest, is_intact)
        }));
        Ok(BackupCheck {
            generations,
            damaged,
        })
    }
}
