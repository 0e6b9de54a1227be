//! Lists files, and searches data directories for text that must not be in them.

use std::path::{Path, PathBuf};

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
