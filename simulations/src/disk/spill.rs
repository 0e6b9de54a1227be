//! Keeps the bulk of large simulated files in one temporary file, instead of in memory.
//!
//! The disks of eight busy lanes grow by gigabytes in a day, and little of that is read again. The place where
//! a chunk is kept has no effect on a simulation. The file has no name, and disappears with the process.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};

use parking_lot::Mutex;

use super::content::{CHUNK_BYTES, ChunkBytes};

struct SpillFile {
    file: Option<File>,
    len: u64,
    /// The offsets of the chunks that were dropped.
    free: Vec<u64>,
}

static FILE: Mutex<SpillFile> = Mutex::new(SpillFile {
    file: None,
    len: 0,
    free: Vec::new(),
});

impl SpillFile {
    fn at(&mut self, offset: u64) -> io::Result<&mut File> {
        let file = self.file.take().map_or_else(tempfile::tempfile, Ok)?;
        let file = self.file.insert(file);
        file.seek(SeekFrom::Start(offset))?;
        Ok(file)
    }
}

/// An immutable chunk in the temporary file.
pub struct SpilledChunk {
    offset: u64,
}

impl SpilledChunk {
    pub fn write(bytes: &ChunkBytes) -> io::Result<SpilledChunk> {
        let mut spill = FILE.lock();
        let offset = spill.free.pop().unwrap_or(spill.len);
        spill.at(offset)?.write_all(bytes)?;
        spill.len = spill
            .len
            .max(offset + CHUNK_BYTES.next_power_of_two() as u64);
        Ok(SpilledChunk { offset })
    }

    pub fn read(&self, from: usize, into: &mut [u8]) {
        FILE.lock()
            .at(self.offset + from as u64)
            .and_then(|file| file.read_exact(into))
            .expect("the simulator's temporary file should be readable");
    }
}

impl Drop for SpilledChunk {
    fn drop(&mut self) {
        FILE.lock().free.push(self.offset);
    }
}
