//! The trailer of a page.
//!
//! | Field | Bytes | Purpose |
//! |---|--:|---|
//! | tag | 4 | The page's index in the database, or a checksum of its frame header in the log. |
//! | CRC-32 | 4 | Detects damage to everything before it. |
//! | parity | 8 | The XOR of all earlier words, which shows the bits of a damaged byte that flipped. |
//! | balance | 8 | Makes SQLite's checksum of a log frame the same as with a trailer of zeros. |

use itertools::Itertools;

pub const PAGE_BYTES: usize = 4096;
pub const TRAILER_BYTES: usize = 24;
pub const TRAILER_AT: usize = PAGE_BYTES - TRAILER_BYTES;
const CRC_AT: usize = TRAILER_AT + 4;
const PARITY_AT: usize = TRAILER_AT + 8;
const BALANCE_AT: usize = TRAILER_AT + 16;

/// The bit that marks the tag of a log frame. On its own, it is the tag of a frame whose header is not written
/// yet. Such tags reach the database when another program checkpoints it.
pub const LOG_TAG: u32 = 1 << 31;

/// The result of verifying stored bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ByteCheck {
    Intact,
    /// The byte at this offset was damaged, and has been corrected in memory.
    Corrected(usize),
    Damaged,
}

pub fn word(bytes: &[u8], at: usize) -> u32 {
    u32::from_be_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]])
}

pub fn tag(page: &[u8]) -> u32 {
    word(page, TRAILER_AT)
}

fn parity(bytes: &[u8]) -> [u8; 8] {
    let words = bytes.as_chunks::<8>().0.iter();
    let parity = words.fold(0, |parity, word| parity ^ u64::from_ne_bytes(*word));
    parity.to_ne_bytes()
}

fn has_valid_crc(page: &[u8]) -> bool {
    crc32fast::hash(&page[..CRC_AT]) == word(page, CRC_AT)
}

/// Returns the trailer that follows from the page's contents, tag and CRC.
fn complete_trailer(page: &[u8]) -> [u8; TRAILER_BYTES] {
    let mut trailer = [0; TRAILER_BYTES];
    trailer[..8].copy_from_slice(&page[TRAILER_AT..PARITY_AT]);
    trailer[8..16].copy_from_slice(&parity(&page[..PARITY_AT]));
    // SQLite's checksum is linear, so two words can cancel what the rest of the trailer adds to it.
    let [a, b] = crate::wal::checksum([0, 0], &trailer[..16]);
    trailer[16..20].copy_from_slice(&a.wrapping_add(b).wrapping_neg().to_ne_bytes());
    trailer[20..].copy_from_slice(&b.wrapping_neg().to_ne_bytes());
    trailer
}

pub fn write_trailer(page: &mut [u8], tag: u32) {
    page[TRAILER_AT..CRC_AT].copy_from_slice(&tag.to_be_bytes());
    let crc = crc32fast::hash(&page[..CRC_AT]);
    page[CRC_AT..PARITY_AT].copy_from_slice(&crc.to_be_bytes());
    let trailer = complete_trailer(page);
    page[TRAILER_AT..].copy_from_slice(&trailer);
}

pub fn verify(page: &mut [u8]) -> ByteCheck {
    if has_valid_crc(page) {
        let trailer = complete_trailer(page);
        let mut wrong = (0..TRAILER_BYTES).filter(|at| page[TRAILER_AT + at] != trailer[*at]);
        return match (wrong.next(), wrong.next()) {
            (None, _) => ByteCheck::Intact,
            (Some(at), None) => {
                page[TRAILER_AT + at] = trailer[at];
                ByteCheck::Corrected(TRAILER_AT + at)
            }
            _ => ByteCheck::Damaged,
        };
    }
    if failpoints::is("checksums-ignored") {
        return ByteCheck::Intact;
    }
    let syndrome = parity(&page[..BALANCE_AT]).into_iter().enumerate();
    let flipped = syndrome.filter(|(_, bits)| *bits != 0);
    if let Ok((column, bits)) = flipped.exactly_one() {
        for at in (column..PARITY_AT).step_by(8) {
            page[at] ^= bits;
            if has_valid_crc(page) {
                return ByteCheck::Corrected(at);
            }
            page[at] ^= bits;
        }
    }
    ByteCheck::Damaged
}
