//! The window state that persists across restarts: its appearance and whether it is locked.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::state::{Appearance, Model};

const FILE_NAME: &str = "screen.json";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedScreenState {
    pub appearance: Appearance,
    pub locked: bool,
}

impl SavedScreenState {
    pub fn from_model(model: &Model) -> SavedScreenState {
        SavedScreenState {
            appearance: model.appearance,
            locked: model.locked,
        }
    }

    /// Reads the saved state. If the file is corrupt, the window starts locked, because it may have been
    /// locked before.
    pub fn read(dir: &Path) -> SavedScreenState {
        let locked = SavedScreenState {
            locked: true,
            ..SavedScreenState::default()
        };
        std::fs::read(dir.join(FILE_NAME))
            .map(|bytes| serde_json::from_slice(&bytes).unwrap_or(locked))
            .unwrap_or_default()
    }

    pub fn write(self, dir: &Path) {
        let bytes = serde_json::to_vec(&self).expect("plain data always encodes");
        if let Err(error) = std::fs::write(dir.join(FILE_NAME), bytes) {
            tracing::warn!(%error, "failed to save the window's appearance and lock state");
        }
    }
}
