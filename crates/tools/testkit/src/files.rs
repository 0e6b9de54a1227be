//! Locks data directories, lists their files, and searches them for text that must not be in them.

use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

/// Calls `lock` until the workers of a directory's previous owner have exited.
///
/// # Panics
///
/// Panics after a minute, or if the directory cannot be used for any other reason.
pub fn once_released<T, E: Error>(lock: impl Fn() -> Result<T, E>) -> Arc<T> {
    let started = Instant::now();
    loop {
        let error = match lock() {
            Ok(disk) => return Arc::new(disk),
            Err(error) => error,
        };

        let cause = error.source().and_then(|it| it.downcast_ref::<io::Error>());
        let is_busy = cause.is_some_and(|it| it.kind() == io::ErrorKind::ResourceBusy);
        assert!(is_busy && started.elapsed().as_secs() < 60, "{error}");
        std::thread::yield_now();
    }
}

/// Lists the files below `path`, or `path` itself if it is not a directory.
pub fn files_under(path: PathBuf) -> Vec<PathBuf> {
    match path.read_dir() {
        Ok(entries) => entries
            .flatten()
            .flat_map(|entry| files_under(entry.path()))
            .collect(),
        Err(_) => vec![path],
    }
}

/// Returns the names of the files below `dir` whose bytes contain `text`.
pub fn files_with(dir: &Path, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).expect("a directory").flatten() {
        if entry.path().is_dir() {
            found.extend(files_with(&entry.path(), text));
            continue;
        }
        // A socket cannot be read, and a running process may have removed the file.
        let bytes = std::fs::read(entry.path()).unwrap_or_default();
        // Most of a data directory is preallocated space, which is slow to search.
        let used = bytes.chunks(4096).filter(|page| **page != [0; 4096]);
        let bytes = Vec::from_iter(used).concat();
        if String::from_utf8_lossy(&bytes).contains(text) {
            found.push(entry.file_name().to_string_lossy().into_owned());
        }
    }
    found
}
