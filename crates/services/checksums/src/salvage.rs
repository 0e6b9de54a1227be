//! Reads the records of a damaged database straight from its intact pages.
//!
//! SQLite cannot get past a damaged header or B-tree node, although the rows behind it are intact. This module
//! follows no pointers except those to overflow pages. See the
//! [file format](https://www.sqlite.org/fileformat.html#b_tree_pages).

use std::collections::BTreeMap;

use crate::page::{self, ByteCheck, PAGE_BYTES, TRAILER_AT, word};
use crate::wal::{self, FRAME_BYTES, FRAME_HEADER_BYTES, HEADER_BYTES};

const TABLE_LEAF: u8 = 0x0d;
const INDEX_LEAF: u8 = 0x0a;
const INDEX_INTERIOR: u8 = 0x02;
/// The offset of the number of pages in the database's header.
const PAGE_COUNT_AT: usize = 28;

/// A column of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SalvagedValue<'a> {
    Null,
    Unsigned(u64),
    Bytes(&'a [u8]),
}

/// The newest intact version of each page, by page number.
type Pages<'a> = BTreeMap<u32, &'a [u8]>;

/// Passes every readable table row and index key to `visit`, in no particular order. Deleted records may be
/// among them. Returns the number of damaged pages and frames, or `None` if the file's end is missing.
pub fn salvage_records(
    mut database: Vec<u8>,
    mut log: Vec<u8>,
    visit: &mut dyn FnMut(&[SalvagedValue<'_>]),
) -> Option<usize> {
    let mut stored = database.len() / PAGE_BYTES;
    let mut pages = Pages::new();
    for (page, number) in database.as_chunks_mut::<PAGE_BYTES>().0.iter_mut().zip(1..) {
        if page::verify(page) != ByteCheck::Damaged {
            pages.insert(number, &page[..]);
        }
    }
    let damaged = stored - pages.len() + apply_log(&mut log, &mut pages);
    for page in pages.values() {
        for at in cell_offsets(page) {
            let payload = read_cell(&pages, page, at);
            if let Some(record) = payload.as_deref().and_then(decode_record) {
                visit(&record);
            }
        }
    }
    stored = stored.max(*pages.last_key_value()?.0 as usize);
    let expected = pages.get(&1).map_or(0, |first| word(first, PAGE_COUNT_AT));
    (stored >= expected as usize).then_some(damaged)
}

/// Applies the committed frames, and returns the number of damaged ones that no later frame replaces.
fn apply_log<'a>(log: &'a mut [u8], pages: &mut Pages<'a>) -> usize {
    let Some((header, frames)) = log.split_at_mut_checked(HEADER_BYTES) else {
        return 0;
    };
    let mut before = wal::is_valid_header(header).then_some(&*header);
    let mut salt = before.map(|header| &header[16..24]);
    let mut found = Vec::new();
    let mut committed = 0;
    for frame in frames.as_chunks_mut::<FRAME_BYTES>().0 {
        let is_intact = wal::verify_frame(frame) != ByteCheck::Damaged;
        let (header, page) = frame.split_at(FRAME_HEADER_BYTES);
        if is_intact
            && (*salt.get_or_insert(&header[8..16]) != &header[8..16]
                || before.is_some_and(|before| !wal::follows(before, frame)))
        {
            break;
        }
        before = is_intact.then_some(header);
        found.push((word(header, 0), is_intact.then_some(page)));
        // A damaged frame may have ended a commit, unless it is preallocated space.
        if word(header, 4) != 0 || (!is_intact && frame.iter().any(|byte| *byte != 0)) {
            committed = found.len();
        }
    }
    let mut lost = Vec::new();
    for (number, page) in found.into_iter().take(committed) {
        if let Some(page) = page {
            pages.insert(number, page);
            lost.retain(|lost| *lost != number);
        } else {
            pages.remove(&number);
            lost.push(number);
        }
    }
    lost.len()
}

fn cell_offsets(page: &[u8]) -> impl Iterator<Item = usize> {
    let count = u16::from_be_bytes([page[3], page[4]]).into();
    // An interior cell starts with a pointer to its child.
    let (header_bytes, count, pointer_bytes) = match page[0] {
        TABLE_LEAF | INDEX_LEAF => (8, count, 0),
        INDEX_INTERIOR => (12, count, 4),
        _ => (0, 0, 0),
    };
    let offsets = page[header_bytes..].as_chunks::<2>().0.iter().take(count);
    offsets.map(move |offset| usize::from(u16::from_be_bytes(*offset)) + pointer_bytes)
}

fn varint(bytes: &mut &[u8]) -> Option<usize> {
    let len = bytes.iter().take(8).position(|byte| *byte < 0x80)? + 1;
    let digits = bytes.split_off(..len)?.iter();
    Some(digits.fold(0, |value, digit| value << 7 | usize::from(digit & 0x7f)))
}

/// Returns a cell's payload, or as much of its start as is intact. Index keys must not overflow.
fn read_cell(pages: &Pages<'_>, page: &[u8], at: usize) -> Option<Vec<u8>> {
    const LOCAL_MAX: usize = TRAILER_AT - 35;
    const LOCAL_MIN: usize = (TRAILER_AT - 12) * 32 / 255 - 23;
    let mut cell = page.get(at..)?;
    let len = varint(&mut cell).filter(|len| *len <= pages.len() * PAGE_BYTES)?;
    if page[0] == TABLE_LEAF {
        varint(&mut cell)?;
    }
    if len <= LOCAL_MAX {
        return Some(cell.get(..len)?.to_vec());
    }
    let local = LOCAL_MIN + (len - LOCAL_MIN) % (TRAILER_AT - 4);
    let local = if local <= LOCAL_MAX { local } else { LOCAL_MIN };
    let mut payload = cell.split_off(..local)?.to_vec();
    let mut next = word(cell.get(..4)?, 0);
    while payload.len() < len
        && let Some(overflow) = pages.get(&next)
    {
        payload.extend_from_slice(&overflow[4..TRAILER_AT]);
        next = word(overflow, 0);
    }
    payload.truncate(len);
    Some(payload)
}

/// Returns the columns that `payload` holds in full.
fn decode_record(payload: &[u8]) -> Option<Vec<SalvagedValue<'_>>> {
    let (mut types, mut body) = payload.split_at_checked(varint(&mut &*payload)?)?;
    varint(&mut types)?;
    let next = || {
        Some(match varint(&mut types)? {
            0 => SalvagedValue::Null,
            kind @ 1..=6 => {
                let digits = body.split_off(..[1, 2, 3, 4, 6, 8][kind - 1])?.iter();
                SalvagedValue::Unsigned(
                    digits.fold(0, |value, digit| value << 8 | u64::from(*digit)),
                )
            }
            kind @ (8 | 9) => SalvagedValue::Unsigned(kind as u64 - 8),
            kind => SalvagedValue::Bytes(body.split_off(..kind.checked_sub(12)? / 2)?),
        })
    };
    Some(std::iter::from_fn(next).collect())
}
