//! The flight recorder's files in a lane's data directory. They never borrow the reserved disk space.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use platform::files::{private_dir, private_file};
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
        let open = || private_file().open(self.0.join(file));
        let mut file = open().or_else(|_| private_dir().create(&self.0).and_then(|()| open()))?;

        file.seek(SeekFrom::Start(offset))?;
        file.write_all(bytes)?;

        let end = offset + bytes.len() as u64;
        if file.metadata()?.len() > end {
            file.set_len(end)?;
        }
        Ok(())
    }
}
