//! The same protection for a file that is written once and read in full.

use crate::page::{self, ByteCheck, PAGE_BYTES, TRAILER_AT};

/// Splits `contents` into pages with trailers.
pub fn to_pages(contents: &[u8]) -> Vec<u8> {
    let payload = [&(contents.len() as u64).to_be_bytes()[..], contents].concat();
    let mut file = Vec::new();
    for (index, chunk) in (0..).zip(payload.chunks(TRAILER_AT)) {
        let mut page = [0; PAGE_BYTES];
        page[..chunk.len()].copy_from_slice(chunk);
        page::write_trailer(&mut page, index);
        file.extend_from_slice(&page);
    }
    file
}

/// Reverses [`to_pages`]. Returns `None` if the file has damage that cannot be corrected.
pub fn from_pages(file: &[u8]) -> Option<Vec<u8>> {
    let mut file = file.to_vec();
    let mut payload = Vec::with_capacity(file.len());
    for (index, page) in (0..).zip(file.as_chunks_mut::<PAGE_BYTES>().0) {
        let check = page::verify(page);
        if check == ByteCheck::Damaged || page::tag(page) != index {
            return None;
        }
        payload.extend_from_slice(&page[..TRAILER_AT]);
    }
    let (length, contents) = payload.split_first_chunk()?;
    let contents = contents.get(..usize::try_from(u64::from_be_bytes(*length)).ok()?)?;
    Some(contents.to_vec())
}
