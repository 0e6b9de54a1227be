//! Photos of items. A photo is a record of its own, because every sale copies its items into the journal.

use serde::{Deserialize, Serialize};

use crate::ItemId;

/// A small photo of an item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemPhoto {
    pub item: ItemId,
    /// A JPEG file, or nothing to remove the photo.
    #[serde(with = "serde_bytes")]
    pub jpeg: Vec<u8>,
}

impl ItemPhoto {
    /// The maximum size of a file. Every lane holds every photo.
    pub const BYTES_MAX: usize = 16 * 1024;
    /// The maximum width and height, in pixels.
    pub const SIDE_MAX: u16 = 256;

    /// Returns the record that removes an item's photo.
    pub fn removed(item: ItemId) -> ItemPhoto {
        let jpeg = Vec::new();
        ItemPhoto { item, jpeg }
    }

    /// Checks the file's size and headers. Only browsers decode the image.
    pub fn is_valid(&self) -> bool {
        let fits = |sides: [u16; 2]| sides.iter().all(|side| (1..=Self::SIDE_MAX).contains(side));
        self.jpeg.is_empty()
            || (self.jpeg.len() <= Self::BYTES_MAX && dimensions(&self.jpeg).is_some_and(fits))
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
        let is_valid = |jpeg: &[u8]| {
            let item = "1".into();
            let jpeg = jpeg.to_vec();
            ItemPhoto { item, jpeg }.is_valid()
        };
        let file = |width: u16, padding: usize| {
            let start = b"\xff\xd8\xff\xe0\x00\x02\xff\xc0\x00\x11\x08\x00\x10".as_slice();
            [start, &width.to_be_bytes(), &vec![0; padding], b"\xff\xd9"].concat()
        };
        assert!(is_valid(&file(256, 100)));
        assert!(!is_valid(&file(256, 100)[..50]));
        assert!(!is_valid(&file(257, 100)));
        assert!(!is_valid(&file(256, ItemPhoto::BYTES_MAX)));
        assert!(!is_valid(b"<svg onload='alert(1)'/>"));
    }
}
