//! Finds files that a manager has brought to the register, so that the window never asks for a path.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

/// The maximum number of entries read from one directory.
const ENTRIES_MAX: usize = 1_000;

/// Lists the files whose names end in one of `suffixes`, newest first.
///
/// This searches USB drives, the home directory and its direct subdirectories, and the parent of the lane's
/// data directory.
pub fn find_user_files(dir: &Path, suffixes: &[&str]) -> Vec<PathBuf> {
    let places = [
        (Some("/media".into()), 3),
        (Some("/run/media".into()), 3),
        (std::env::home_dir(), 1),
        (dir.join("..").canonicalize().ok(), 0),
    ];
    let mut found = Vec::new();
    for (place, depth) in places {
        if let Some(place) = place {
            collect(&place, depth, suffixes, &mut found);
        }
    }
    found.sort_by_cached_key(|file| {
        let modified = file.metadata().and_then(|metadata| metadata.modified());
        (Reverse(modified.ok()), file.clone())
    });
    found.dedup();
    found
}

fn collect(dir: &Path, depth: u8, suffixes: &[&str], found: &mut Vec<PathBuf>) {
    for entry in dir
        .read_dir()
        .into_iter()
        .flatten()
        .flatten()
        .take(ENTRIES_MAX)
    {
        let name = entry.file_name().to_string_lossy().to_lowercase();
        if name.starts_with('.') {
            continue;
        }
        if suffixes.iter().any(|suffix| name.ends_with(suffix)) {
            found.push(entry.path());
        } else if depth > 0 {
            collect(&entry.path(), depth - 1, suffixes, found);
        }
    }
}
