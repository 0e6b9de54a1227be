//! What a window keeps across restarts: how it looks, and whether it is locked.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::model::{Look, Model};

const FILE: &str = "screen.json";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScreenMemory {
    pub look: Look,
    pub locked: bool,
}

impl ScreenMemory {
    pub fn of(model: &Model) -> ScreenMemory {
        ScreenMemory {
            look: model.look,
            locked: model.locked,
        }
    }

    /// A file that cannot be understood may have held a lock, so it counts as one.
    pub fn read(folder: &Path) -> ScreenMemory {
        let locked = ScreenMemory {
            locked: true,
            ..ScreenMemory::default()
        };
        std::fs::read(folder.join(FILE))
            .map(|bytes| serde_json::from_slice(&bytes).unwrap_or(locked))
            .unwrap_or_default()
    }

    pub fn write(self, folder: &Path) {
        let bytes = serde_json::to_vec(&self).expect("plain data always encodes");
        if let Err(error) = std::fs::write(folder.join(FILE), bytes) {
            tracing::warn!(%error, "the window's look and lock were not saved");
        }
    }
}
