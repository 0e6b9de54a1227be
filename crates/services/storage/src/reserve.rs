//! Disk space that is kept in reserve so that a lane can start on a full disk, and head office can revoke access.
//!
//! SQLite cannot even read a database without creating its shared-memory file, and clients find a lane through
//! small files that it writes at startup. These writes may borrow from the reserve. Any other writer can take
//! space while it is lent, so only a small part is lent at a time.

use std::fs::File;
use std::io::{self, Seek, SeekFrom, Write};
use std::path::Path;

use parking_lot::Mutex;
use platform::files::private_file;

const RESERVE_FILE: &str = "reserved-space";
const RESERVE_BYTES: u64 = 1024 * 1024;
/// The size of each write, which is the most that a nearly full disk leaves unreserved.
const BLOCK_BYTES: usize = 4096;
/// The largest loan, which is enough to open a database.
pub(crate) const LOAN_BYTES_MAX: u64 = RESERVE_BYTES / 4;

/// Held while the reserve is changed, so that one borrower cannot refill it while another needs the space.
static CHANGING: Mutex<()> = Mutex::new(());

/// Creates or refills the reserve in a data directory. If that fails, the reserve keeps the space that it got.
pub fn fill_reserve(dir: &Path) -> io::Result<()> {
    let _changing = CHANGING.lock();
    fill(&open(dir, true)?)
}

/// Runs `write`. If it fails, runs it again with more and more of the directory's reserve, and then reserves
/// the space that is left.
pub fn borrow_reserve<T, E>(dir: &Path, mut write: impl FnMut() -> Result<T, E>) -> Result<T, E> {
    let mut written = write();
    let mut bytes = BLOCK_BYTES as u64;
    while written.is_err() && bytes <= LOAN_BYTES_MAX {
        written = lend(dir, bytes, &mut write).unwrap_or(written);
        bytes *= 4;
    }
    written
}

/// Runs `write` with `bytes` of the reserve. Returns `None` if there is no reserve, or if it is already lent.
pub(crate) fn lend<T>(dir: &Path, bytes: u64, write: impl FnOnce() -> T) -> Option<T> {
    let _changing = CHANGING.try_lock()?;
    let file = open(dir, false).ok()?;
    let kept = file.metadata().ok()?.len().saturating_sub(bytes);
    file.set_len(kept).ok()?;
    let written = write();
    if let Err(error) = fill(&file) {
        tracing::warn!(%error, "part of the reserved disk space is in use");
    }
    Some(written)
}

fn open(dir: &Path, create: bool) -> io::Result<File> {
    // Append mode would not do, because Windows cannot truncate such a file.
    private_file().create(create).open(dir.join(RESERVE_FILE))
}

fn fill(mut file: &File) -> io::Result<()> {
    let length = file.seek(SeekFrom::End(0))?;
    let missing = RESERVE_BYTES.saturating_sub(length);
    (0..missing / BLOCK_BYTES as u64).try_for_each(|_| file.write_all(&[0; BLOCK_BYTES]))
}

/// Returns whether the disk that holds `dir` has less free space than the reserve would take.
pub fn is_disk_full(dir: &Path) -> bool {
    let path = dir.join(format!("{RESERVE_FILE}.probe"));
    let filled = File::create(&path).and_then(|file| fill(&file));
    // The file is missing if it could not be created.
    let _ = std::fs::remove_file(path);
    filled.is_err_and(|error| {
        matches!(
            error.kind(),
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_borrower_exposes_little_of_the_reserve_to_other_writers() {
        let dir = tempfile::tempdir().unwrap();
        fill_reserve(dir.path()).unwrap();
        let file = dir.path().join(RESERVE_FILE);
        let lent = || RESERVE_BYTES - file.metadata().unwrap().len();
        for (needed, expected) in [(1, Ok(4096)), (5000, Ok(16_384)), (RESERVE_BYTES, Err(()))] {
            let write = || (lent() >= needed).then(lent).ok_or(());
            assert_eq!(borrow_reserve(dir.path(), write), expected);
            assert_eq!(lent(), 0);
        }
    }
}
