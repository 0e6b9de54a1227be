//! The headers of a [write-ahead log](https://www.sqlite.org/fileformat.html#the_write_ahead_log).
//!
//! After a crash, SQLite takes the first invalid frame for the end of the log. One flipped bit would therefore
//! silently undo every later commit.

use crate::page::{self, ByteCheck, LOG_TAG, PAGE_BYTES, word};

pub const HEADER_BYTES: usize = 32;
pub const FRAME_HEADER_BYTES: usize = 24;
pub const FRAME_BYTES: usize = FRAME_HEADER_BYTES + PAGE_BYTES;
/// The first three words of the header: the magic number, the format and the page size.
const CONSTANTS: [u32; 3] = [
    0x377f_0682 | cfg!(target_endian = "big") as u32,
    3_007_000,
    PAGE_BYTES as u32,
];

/// Continues SQLite's running checksum.
pub fn checksum([mut a, mut b]: [u32; 2], bytes: &[u8]) -> [u32; 2] {
    for [first, second] in bytes.as_chunks::<4>().0.as_chunks::<2>().0 {
        a = a.wrapping_add(u32::from_ne_bytes(*first)).wrapping_add(b);
        b = b.wrapping_add(u32::from_ne_bytes(*second)).wrapping_add(a);
    }
    [a, b]
}

/// Returns the checksum at the end of the log's header or of a frame header.
fn stored_checksum(header: &[u8]) -> [u32; 2] {
    [8, 4].map(|back| word(header, header.len() - back))
}

/// Returns whether `frame` continues the log after `before`, which is the log's header or a frame header.
pub fn follows(before: &[u8], frame: &[u8]) -> bool {
    let (header, page) = frame.split_at(FRAME_HEADER_BYTES);
    let salt = &before[before.len() - 16..][..8];
    word(header, 0) != 0
        && header[8..16] == *salt
        && checksum(checksum(stored_checksum(before), &header[..8]), page)
            == stored_checksum(header)
}

pub fn frame_tag(header: &[u8]) -> u32 {
    crc32fast::hash(header) | LOG_TAG
}

/// Searches for a change to one byte that makes a header valid.
fn correct(header: &mut [u8], is_valid: impl Fn(&[u8]) -> bool) -> ByteCheck {
    for at in 0..header.len() {
        for bits in 1..=u8::MAX {
            header[at] ^= bits;
            if is_valid(header) {
                return ByteCheck::Corrected(at);
            }
            header[at] ^= bits;
        }
    }
    ByteCheck::Damaged
}

pub fn verify_frame(frame: &mut [u8]) -> ByteCheck {
    let (header, page) = frame.split_at_mut(FRAME_HEADER_BYTES);
    match (page::verify(page), page::tag(page)) {
        (ByteCheck::Corrected(at), _) => ByteCheck::Corrected(FRAME_HEADER_BYTES + at),
        (ByteCheck::Intact, tag) if tag > LOG_TAG && tag != frame_tag(header) => {
            correct(header, |header| frame_tag(header) == tag)
        }
        (check, _) => check,
    }
}

pub fn is_valid_header(header: &[u8]) -> bool {
    [0, 4, 8].map(|at| word(header, at)) == CONSTANTS
        && checksum([0, 0], &header[..24]) == stored_checksum(header)
}

/// Verifies the header in `start`, which also holds the first frame. The header's own checksum is too weak to
/// locate damage, so that frame has to confirm a correction.
pub fn verify_header(start: &mut [u8]) -> ByteCheck {
    let (header, frame) = start.split_at_mut(HEADER_BYTES);
    if is_valid_header(header) {
        return ByteCheck::Intact;
    }
    correct(header, |header| {
        is_valid_header(header) && follows(header, frame)
    })
}

/// Returns whether recovery would discard a commit that was durable. Every commit in `log` must have been
/// synced before the next one began. Damage to the last commit looks like a torn write, and is not reported.
pub fn has_lost_commits(mut log: Vec<u8>) -> bool {
    let Some(start) = log.get_mut(..HEADER_BYTES + FRAME_BYTES) else {
        return false;
    };
    let has_header = verify_header(start) != ByteCheck::Damaged;
    let (header, frames) = log.split_at_mut(HEADER_BYTES);
    let mut before = &*header;
    let mut is_broken = !has_header;
    for frame in frames.as_chunks_mut::<FRAME_BYTES>().0 {
        let is_damaged = verify_frame(frame) == ByteCheck::Damaged;
        let is_current = !has_header || frame[8..16] == header[16..24];
        let is_after_commit = before.len() == FRAME_HEADER_BYTES && word(before, 4) != 0;
        if is_damaged || !follows(before, frame) {
            is_broken = true;
        } else if is_broken && is_current && is_after_commit {
            return true;
        }
        before = &frame[..FRAME_HEADER_BYTES];
    }
    false
}
