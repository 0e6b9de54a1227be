//! The flight recorder's files in a lane's data directory. They never borrow the reserved disk space.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use recording::FlightFiles;

pub struct FlightFolder(PathBuf);

impl FlightFolder {
    pub fn of_lane(dir: &Path) -> FlightFolder {
        FlightFolder(dir.join("recorder"))
    }
}

impl FlightFiles for FlightFolder {
    fn read(&self, file: &str, bytes_max: u64) -> Vec<u8> {
        let mut bytes = Vec::new();
        // Whatever precedes a read error is still useful.
        drop(
            File::open(self.0.join(file))
                .and_then(|file| file.take(bytes_max).read_to_end(&mut bytes)),
        );
        bytes
    }

    fn write_from(&self, file: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let open = || {
            OpenOptions::new()
                .write(true)
                .create(true)
                .truncate(false)
                .mode(0o600)
                .open(self.0.join(file))
        };
        let file = open().or_else(|_| {
            DirBuilder::new()
                .mode(0o700)
                .create(&self.0)
                .and_then(|()| open())
        })?;
        file.write_all_at(bytes, offset)?;
        let end = offset + bytes.len() as u64;
        if file.metadata()?.len() > end {
            file.set_len(end)?;
        }
        Ok(())
    }
}
