//! Saves the window's appearance across restarts.

use std::path::Path;

use crate::state::Appearance;

const FILE_NAME: &str = "screen.json";

/// Reads the saved appearance. Returns the default if the file is missing or corrupt.
pub fn read_appearance(dir: &Path) -> Appearance {
    let bytes = std::fs::read(dir.join(FILE_NAME)).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}

pub fn write_appearance(appearance: Appearance, dir: &Path) {
    let bytes = serde_json::to_vec(&appearance).expect("plain data always encodes");
    if let Err(error) = std::fs::write(dir.join(FILE_NAME), bytes) {
        tracing::warn!(%error, "failed to save the window's appearance");
    }
}
