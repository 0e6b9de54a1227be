//! Records the lane numbers that restores have taken, as empty blobs named `r-NUMBER`. Restoring the same backup
//! again then picks another number.

use crate::{BackupError, Vault};

impl Vault {
    /// Returns the highest lane number that a restore has claimed, or 0.
    pub fn last_claimed_number(&self) -> Result<u32, BackupError> {
        let names = self.blobs.list()?;
        let numbers = names
            .iter()
            .filter_map(|name| name.strip_prefix("r-")?.parse::<u16>().ok());
        Ok(numbers.max().unwrap_or(0).into())
    }

    pub fn claim_number(&self, number: u32) -> Result<(), BackupError> {
        self.store(&format!("r-{number}"), &[]).map(drop)
    }
}
