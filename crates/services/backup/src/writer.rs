//! Writes one generation, a blob at a time, so that the caller can show progress, fetch segments or stop.

use std::collections::{BTreeMap, BTreeSet};

use serde_bytes::ByteBuf;

use crate::chunks::compress;
use crate::vault::{generation_number, lane_tag};
use crate::{BackupChunker, BackupError, BackupHeader, BackupManifest, Result, Vault};

/// Each old segment is read again once in this many generations.
pub(crate) const SEGMENT_CHECK_PERIOD: u64 = 32;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WrittenBackup {
    pub bytes_written: u64,
    /// The number of damaged blobs that were written again.
    pub blobs_repaired: u64,
    pub segments_missing: u64,
}

/// A generation in progress. If it is dropped, the next one reuses or prunes its blobs.
pub struct BackupWriter<'a> {
    vault: &'a Vault,
    existing: BTreeSet<String>,
    pending: Vec<(String, Vec<u8>)>,
    manifest: BackupManifest,
    /// The segments that this lane's last generation lists, and that were therefore read back.
    verified: BTreeSet<[u8; 32]>,
    written: WrittenBackup,
}

impl<'a> BackupWriter<'a> {
    /// Begins a generation. `sections` holds the state's rows, the unsealed entries and the customers.
    pub fn begin(
        vault: &'a Vault,
        header: BackupHeader,
        files: BTreeMap<String, ByteBuf>,
        sections: [BackupChunker; 3],
    ) -> Result<BackupWriter<'a>> {
        let existing = vault.blobs.list()?;
        let lane = lane_tag(header.lane);
        let mut pending = Vec::new();
        let [rows, entries, customers] = sections.map(|section| {
            let names = section.finish()?.into_iter().map(|chunk| {
                let name = format!("c-{lane}-{}", vault.id(&chunk.hash));
                pending.push((name.clone(), chunk.compressed));
                name
            });
            Ok::<_, BackupError>(names.collect())
        });
        let numbered = existing
            .iter()
            .filter_map(|name| Some((generation_number(name)?, name)));
        let own = numbered
            .clone()
            .filter(|(_, name)| name.contains(&lane))
            .max();
        let previous =
            vault.read_manifests(&BTreeSet::from_iter(own.map(|(_, name)| name.clone())))?;
        let verified = previous.generations.iter().flat_map(|it| &it.segments);
        let manifest = BackupManifest {
            number: numbered.max().map_or(1, |(number, _)| number + 1),
            header,
            files,
            segments: Vec::new(),
            segments_missing: 0,
            rows: rows?,
            entries: entries?,
            customers: customers?,
        };
        Ok(BackupWriter {
            vault,
            existing,
            pending,
            manifest,
            verified: verified.map(|hash| **hash).collect(),
            written: WrittenBackup::default(),
        })
    }

    /// Makes this generation read every old segment instead of its share of them.
    pub fn check_all_segments(&mut self) {
        self.verified.clear();
    }

    pub fn chunks_left(&self) -> usize {
        self.pending.len()
    }

    /// A read error counts as damage, because writing the blob again gets around a bad sector.
    fn is_intact(&self, name: &str) -> bool {
        self.existing.contains(name) && matches!(self.vault.load(name), Ok(Some(_)))
    }

    fn store(&mut self, name: &str, contents: &[u8]) -> Result<()> {
        self.written.bytes_written += self.vault.store(name, contents)?;
        self.written.blobs_repaired += u64::from(!self.existing.insert(name.to_owned()));
        Ok(())
    }

    /// Writes the next chunk, unless the vault has an intact copy.
    pub fn write_chunk(&mut self) -> Result<()> {
        match self.pending.pop() {
            Some((name, contents)) if !self.is_intact(&name) => self.store(&name, &contents),
            _ => Ok(()),
        }
    }

    /// Includes a segment that the vault already holds. If this returns `false`, call
    /// [`BackupWriter::write_segment`].
    pub fn reuse_segment(&mut self, hash: &[u8; 32]) -> bool {
        let name = self.vault.segment_name(hash);
        let is_due =
            (u64::from(hash[0]) + self.manifest.number).is_multiple_of(SEGMENT_CHECK_PERIOD);
        let is_trusted = !is_due && self.verified.contains(hash) && self.existing.contains(&name);
        let is_held = is_trusted || self.is_intact(&name);
        self.manifest
            .segments
            .extend(is_held.then_some(serde_bytes::ByteArray::new(*hash)));
        is_held
    }

    /// Writes a verified segment. Without `bytes`, it is counted as missing, and the rest is still backed up.
    pub fn write_segment(&mut self, hash: &[u8; 32], bytes: Option<&[u8]>) -> Result<()> {
        match bytes {
            Some(bytes) => {
                self.store(&self.vault.segment_name(hash), bytes)?;
                self.manifest.segments.push((*hash).into());
            }
            None => self.written.segments_missing += 1,
        }
        Ok(())
    }

    /// Writes the remaining chunks, and then the manifest, which makes the generation visible.
    pub fn commit(mut self) -> Result<WrittenBackup> {
        while self.chunks_left() > 0 {
            self.write_chunk()?;
        }
        // Someone may have swapped the drive or deleted files in the meantime.
        let needed = self.vault.blob_names(&self.manifest);
        let present = self.vault.blobs.list()?;
        if let Some(lost) = needed.difference(&present).next() {
            return Err(BackupError::Damaged(lost.clone()));
        }
        self.manifest.segments_missing = self.written.segments_missing;
        let plain =
            cbor4ii::serde::to_vec(Vec::new(), &self.manifest).map_err(BackupError::failed)?;
        self.store(&self.manifest.name(), &compress(&plain)?)?;
        Ok(self.written)
    }
}
