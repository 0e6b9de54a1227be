//! Fast compression for bytes that a commit waits for, such as an entry of the Raft log.
//!
//! A sale's entries repeat their field names, and its receipt repeats its scans, so they shrink to about a fifth. A block
//! starts with a byte that says whether the rest is compressed.

use std::borrow::Cow;
use std::cell::RefCell;

use zstd::bulk::{Compressor, Decompressor};

use crate::WireError;
use crate::codec::{COMPRESSED_BYTES_MIN, compress_with, decompress, unreadable};

const PLAIN: u8 = 0;
const COMPRESSED: u8 = 1;

thread_local! {
    static COMPRESSOR: RefCell<Compressor<'static>> =
        Compressor::new(1).expect("the level is valid").into();
    static DECOMPRESSOR: RefCell<Decompressor<'static>> = RefCell::default();
}

/// Returns a block with these bytes. They stay as they are if they are few, or exceed the size of a message.
pub fn pack_block(plain: &[u8]) -> Vec<u8> {
    if plain.len() >= COMPRESSED_BYTES_MIN
        && let Ok(frame) = COMPRESSOR.with_borrow_mut(|it| compress_with(it, plain))
        && frame.len() < plain.len()
    {
        return [&[COMPRESSED], &frame[..]].concat();
    }
    [&[PLAIN], plain].concat()
}

/// Reverses [`pack_block`]. Fails if the block is malformed, but does not detect all damage.
pub fn unpack_block(block: &[u8]) -> Result<Cow<'_, [u8]>, WireError> {
    match block.split_first() {
        Some((&PLAIN, plain)) => Ok(Cow::Borrowed(plain)),
        Some((&COMPRESSED, frame)) => DECOMPRESSOR
            .with_borrow_mut(|it| decompress(it, frame))
            .map(Cow::Owned),
        _ => Err(unreadable("it is not a block")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MESSAGE_BYTES_MAX;

    #[test]
    fn bytes_of_any_length_come_back_unchanged() {
        let lengths = [
            (0, false),
            (COMPRESSED_BYTES_MIN - 1, false),
            (COMPRESSED_BYTES_MIN, true),
            (MESSAGE_BYTES_MAX, true),
            (MESSAGE_BYTES_MAX + 1, false),
        ];
        for (length, shrinks) in lengths {
            let plain = vec![7; length];
            let block = pack_block(&plain);

            assert_eq!(block.len() < length, shrinks, "{length}");
            assert!(unpack_block(&block).unwrap() == plain, "{length}");
        }
    }

    #[test]
    fn a_malformed_block_is_an_error() {
        for block in [&[][..], &[2, 7], &[COMPRESSED, 7]] {
            assert!(unpack_block(block).is_err(), "{block:?}");
        }
    }
}
