//! Photos of items.
//!
//! Invariant: journals, publications and the Raft log hold only a photo's digest. Its file travels separately, so
//! a register may know of a photo a little before it has it.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::ItemId;

/// The BLAKE3 hash of a [`PhotoFile`].
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, derive_more::Display,
)]
#[serde(transparent)]
#[display("{}", blake3::Hash::from(self.0))]
pub struct PhotoDigest(#[serde(with = "serde_bytes")] pub [u8; 32]);

impl PhotoDigest {
    /// Parses the hexadecimal form that `Display` produces.
    pub fn parse(text: &str) -> Option<PhotoDigest> {
        Some(PhotoDigest(blake3::Hash::from_hex(text).ok()?.into()))
    }
}

/// Says which photo an item has. It is a record of its own, because every sale copies its items into the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemPhoto {
    pub item: ItemId,
    /// `None` removes the photo.
    pub digest: Option<PhotoDigest>,
}

impl ItemPhoto {
    /// Returns the record that removes an item's photo.
    pub fn removed(item: ItemId) -> ItemPhoto {
        ItemPhoto { item, digest: None }
    }
}

/// A small JPEG file whose size and headers have been checked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "ByteBuf")]
pub struct PhotoFile(ByteBuf);

impl PhotoFile {
    /// The maximum size of a file. Every lane holds every photo.
    pub const BYTES_MAX: usize = 16 * 1024;
    /// The maximum width and height, in pixels.
    pub const SIDE_MAX: u16 = 256;

    /// Returns `None` unless the bytes are a JPEG file within the limits.
    pub fn new(jpeg: Vec<u8>) -> Option<PhotoFile> {
        let fits = |sides: [u16; 2]| sides.iter().all(|side| (1..=Self::SIDE_MAX).contains(side));
        (jpeg.len() <= Self::BYTES_MAX && dimensions(&jpeg).is_some_and(fits))
            .then(|| PhotoFile(jpeg.into()))
    }

    /// Like [`PhotoFile::new`], for a stored copy that may be damaged.
    pub fn verified(jpeg: Vec<u8>, digest: PhotoDigest) -> Option<PhotoFile> {
        PhotoFile::new(jpeg).filter(|file| file.digest() == digest)
    }

    pub fn digest(&self) -> PhotoDigest {
        PhotoDigest(blake3::hash(&self.0).into())
    }

    pub fn bytes(&self) -> &[u8] {
        &self.0
    }
}

impl TryFrom<ByteBuf> for PhotoFile {
    type Error = &'static str;

    fn try_from(jpeg: ByteBuf) -> Result<PhotoFile, &'static str> {
        PhotoFile::new(jpeg.into_vec()).ok_or("a photo is not a small JPEG file")
    }
}

/// Returns the height and width in a JPEG file's frame header (ITU-T T.81, section B.2.2).
fn dimensions(jpeg: &[u8]) -> Option<[u16; 2]> {
    let mut rest = jpeg.strip_prefix(b"\xff\xd8")?.strip_suffix(b"\xff\xd9")?;
    loop {
        match *rest {
            [0xff, 0xc0..=0xc2, _, _, _, a, b, c, d, ..] => {
                return Some([[a, b], [c, d]].map(u16::from_be_bytes));
            }
            // Tables, application data and comments may precede the frame.
            [0xff, 0xc4 | 0xdb | 0xdd | 0xe0..=0xef | 0xfe, a, b, ..] => {
                rest = rest.get(2 + usize::from(u16::from_be_bytes([a, b]))..)?;
            }
            _ => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_small_jpeg_is_valid() {
        let is_valid = |jpeg: &[u8]| PhotoFile::new(jpeg.to_vec()).is_some();
        let file = |width: u16, padding: usize| {
            let start = b"\xff\xd8\xff\xe0\x00\x02\xff\xc0\x00\x11\x08\x00\x10".as_slice();
            [start, &width.to_be_bytes(), &vec![0; padding], b"\xff\xd9"].concat()
        };
        assert!(is_valid(&file(256, 100)));
        assert!(!is_valid(&file(256, 100)[..50]));
        assert!(!is_valid(&file(257, 100)));
        assert!(!is_valid(&file(256, PhotoFile::BYTES_MAX)));
        assert!(!is_valid(b"<svg onload='alert(1)'/>"));
    }
}
