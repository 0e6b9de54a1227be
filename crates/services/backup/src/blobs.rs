//! The interface to a backup's destination, and an implementation in memory for tests and simulations.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::{Mutex, MutexGuard};

use crate::Result;

/// The blobs of one vault. Names consist of lowercase letters, digits and hyphens.
pub trait BlobStore: Send + Sync {
    fn list(&self) -> Result<BTreeSet<String>>;
    /// Returns `None` if there is no such blob.
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>>;
    /// Atomically creates or replaces a blob, and makes it durable.
    fn put(&self, name: &str, bytes: &[u8]) -> Result<()>;
    /// Durably removes a blob, if it exists.
    fn remove(&self, name: &str) -> Result<()>;
}

#[derive(Default)]
pub struct MemoryBlobs(Mutex<BTreeMap<String, Vec<u8>>>);

impl MemoryBlobs {
    pub fn contents(&self) -> MutexGuard<'_, BTreeMap<String, Vec<u8>>> {
        self.0.lock()
    }
}

impl BlobStore for MemoryBlobs {
    fn list(&self) -> Result<BTreeSet<String>> {
        Ok(self.contents().keys().cloned().collect())
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        Ok(self.contents().get(name).cloned())
    }

    fn put(&self, name: &str, bytes: &[u8]) -> Result<()> {
        self.contents().insert(name.to_owned(), bytes.to_vec());
        Ok(())
    }

    fn remove(&self, name: &str) -> Result<()> {
        self.contents().remove(name);
        Ok(())
    }
}
