//! File contents, stored as copy-on-write chunks.
//!
//! Growing a file moves no data, and a fully synced file shares its memory with its durable copy.

use std::ops::Range;
use std::sync::Arc;

use super::spill::SpilledChunk;

/// Sized so that a chunk and its `Arc` counters exactly fill an allocator block.
pub const CHUNK_BYTES: usize = 8 * 1024 - 2 * size_of::<usize>();

pub type ChunkBytes = [u8; CHUNK_BYTES];

#[derive(Clone)]
enum Chunk {
    InMemory(Arc<ChunkBytes>),
    Spilled(Arc<SpilledChunk>),
}

impl Chunk {
    fn read(&self, from: usize, into: &mut [u8]) {
        match self {
            Chunk::InMemory(bytes) => into.copy_from_slice(&bytes[from..from + into.len()]),
            Chunk::Spilled(spilled) => spilled.read(from, into),
        }
    }

    fn make_mut(&mut self) -> &mut ChunkBytes {
        match self {
            Chunk::InMemory(bytes) => Arc::make_mut(bytes),
            Chunk::Spilled(_) => {
                self.load();
                self.make_mut()
            }
        }
    }

    #[cold]
    fn load(&mut self) {
        let mut bytes = [0; CHUNK_BYTES];
        self.read(0, &mut bytes);
        *self = Chunk::InMemory(Arc::new(bytes));
    }
}

thread_local! {
    static ZEROS: Chunk = Chunk::InMemory(Arc::new([0; CHUNK_BYTES]));
}

/// The contents of a file. Bytes past `len` in the last chunk are zero.
#[derive(Clone, Default)]
pub struct Content {
    chunks: Vec<Chunk>,
    len: usize,
}

impl Content {
    pub fn from_bytes(bytes: &[u8]) -> Content {
        let mut content = Content::default();
        content.write(0, bytes);
        content
    }

    pub fn len(&self) -> usize {
        self.len
    }

    /// Fills the buffer from the contents at `offset`, and returns the number of bytes read.
    pub fn read(&self, offset: usize, into: &mut [u8]) -> usize {
        let len = self.len.saturating_sub(offset).min(into.len());
        let mut done = 0;
        while done < len {
            let (chunk, from) = locate(offset + done);
            let part = (CHUNK_BYTES - from).min(len - done);
            self.chunks[chunk].read(from, &mut into[done..done + part]);
            done += part;
        }
        len
    }

    /// Returns the bytes in a range, truncated at the end of the file.
    pub fn read_range(&self, range: Range<usize>) -> Vec<u8> {
        let end = range.end.min(self.len);
        let mut bytes = vec![0; end.saturating_sub(range.start)];
        self.read(range.start, &mut bytes);
        bytes
    }

    /// Writes `bytes` at `offset`, filling any gap with zeros.
    pub fn write(&mut self, offset: usize, bytes: &[u8]) {
        self.grow(offset + bytes.len());
        let mut done = 0;
        while done < bytes.len() {
            let (chunk, from) = locate(offset + done);
            let part = (CHUNK_BYTES - from).min(bytes.len() - done);
            let into = self.chunks[chunk].make_mut();
            into[from..from + part].copy_from_slice(&bytes[done..done + part]);
            done += part;
        }
    }

    fn grow(&mut self, len: usize) {
        self.len = self.len.max(len);
        let count = self.len.div_ceil(CHUNK_BYTES);
        if count > self.chunks.len() {
            self.chunks.resize(count, ZEROS.with(Chunk::clone));
        }
    }

    /// Makes the `len` bytes at `offset` match `other` by sharing the chunks that cover that range, instead
    /// of copying them.
    pub fn share_chunks_from(&mut self, other: &Content, offset: usize, len: usize) {
        if len == 0 {
            return;
        }
        self.grow(offset + len);
        for chunk in locate(offset).0..=locate(offset + len - 1).0 {
            self.chunks[chunk] = other.chunks[chunk].clone();
        }
    }

    /// Moves the chunks that cover a range out of memory. They stay if the temporary folder has no room.
    pub fn spill(&mut self, offset: usize, len: usize) {
        if len == 0 {
            return;
        }
        for chunk in &mut self.chunks[locate(offset).0..=locate(offset + len - 1).0] {
            if let Chunk::InMemory(bytes) = chunk
                && let Ok(spilled) = SpilledChunk::write(bytes)
            {
                *chunk = Chunk::Spilled(Arc::new(spilled));
            }
        }
    }

    /// Shortens the contents to `len`. Does nothing if they are already shorter.
    pub fn truncate(&mut self, len: usize) {
        if len >= self.len {
            return;
        }
        self.len = len;
        self.chunks.truncate(len.div_ceil(CHUNK_BYTES));
        let (chunk, from) = locate(len);
        if let Some(last) = self.chunks.get_mut(chunk) {
            last.make_mut()[from..].fill(0);
        }
    }

    /// Flips the given bits of the byte at `offset`, if it exists.
    pub fn flip_bits(&mut self, offset: usize, bits: u8) {
        if offset < self.len {
            let (chunk, from) = locate(offset);
            self.chunks[chunk].make_mut()[from] ^= bits;
        }
    }
}

/// Splits a file offset into a chunk index and an offset within that chunk.
fn locate(offset: usize) -> (usize, usize) {
    (offset / CHUNK_BYTES, offset % CHUNK_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::SimRng;

    fn bytes(content: &Content) -> Vec<u8> {
        let mut bytes = vec![0xee; content.len() + 1];
        assert_eq!(content.read(0, &mut bytes), content.len());
        bytes.truncate(content.len());
        bytes
    }

    #[test]
    fn spilled_contents_are_copied_on_write() {
        let bytes = Vec::from_iter((0..3 * CHUNK_BYTES).map(|at| (at % 251) as u8));
        let mut content = Content::from_bytes(&bytes);
        content.spill(0, bytes.len());
        assert!(
            content
                .chunks
                .iter()
                .all(|it| matches!(it, Chunk::Spilled(_)))
        );
        let copy = content.clone();
        let mut changed = bytes.clone();
        for at in [5, CHUNK_BYTES - 1, 7] {
            content.write(at, b"new");
            changed[at..at + 3].copy_from_slice(b"new");
            content.spill(at, 3);
        }
        assert_eq!(content.read_range(3..bytes.len()), changed[3..]);
        assert_eq!(copy.read_range(0..bytes.len()), bytes);
    }

    #[test]
    fn behaves_like_a_plain_vector() {
        for seed in 0..30 {
            let mut rng = SimRng::new(seed);
            let mut plain = Vec::new();
            let mut content = Content::default();
            for step in 0..60 {
                let offset = rng.pick_index(3 * CHUNK_BYTES);
                let len = rng.pick_index(2 * CHUNK_BYTES);
                match rng.pick_index(4) {
                    0 => {
                        plain.truncate(offset);
                        content.truncate(offset);
                    }
                    1 if offset < plain.len() => {
                        plain[offset] ^= 4;
                        content.flip_bits(offset, 4);
                    }
                    _ => {
                        plain.resize(plain.len().max(offset + len), 0);
                        plain[offset..offset + len].fill(step);
                        content.write(offset, &vec![step; len]);
                    }
                }
                assert!(bytes(&content) == plain, "seed {seed}, step {step}");
                let mut part = vec![0; 100];
                let read = content.read(offset, &mut part);
                let from = plain.get(offset..).unwrap_or_default();
                assert_eq!(part[..read], from[..from.len().min(100)], "seed {seed}");
            }
        }
    }

    #[test]
    fn shared_chunks_are_copied_on_write() {
        let mut now = Content::from_bytes(&[1; 3 * CHUNK_BYTES]);
        let mut durable = now.clone();
        now.write(CHUNK_BYTES, &[2; 10]);
        assert_eq!(bytes(&durable), vec![1; 3 * CHUNK_BYTES]);
        durable.share_chunks_from(&now, CHUNK_BYTES, 10);
        assert!(bytes(&durable) == bytes(&now));
        now.flip_bits(CHUNK_BYTES, 1);
        assert_ne!(bytes(&durable), bytes(&now));
    }
}
