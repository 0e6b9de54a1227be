//! The built-in signing device, which uses a key in the lane's data directory.

use devices::SoftwareSigner;
use futures::future::BoxFuture;
use lane::{SignRequest, Signer};
use providers::{DiskError, Random, SharedDisk};

/// The file that holds the signing key. Like all files in the data directory, it is readable only by the
/// lane's user.
const KEY_FILE: &str = "signing.key";

/// A signer that signs immediately, using a key stored in a file.
pub struct KeyFileSigner(SoftwareSigner);

impl KeyFileSigner {
    /// Reads the key, or generates one if there is none. An invalid key file is quarantined. Earlier
    /// signatures remain verifiable with the public key in the journal.
    pub fn open(disk: &SharedDisk, random: &dyn Random) -> Result<KeyFileSigner, DiskError> {
        let stored = storage::read_checked(disk.as_ref(), KEY_FILE)?;
        let exists = stored.is_some();
        if let Some(secret) = stored.and_then(|bytes| bytes.try_into().ok()) {
            return Ok(KeyFileSigner(SoftwareSigner::new(&secret)));
        }
        if exists {
            let quarantined = disk.quarantine(KEY_FILE)?;
            tracing::warn!(
                quarantined,
                "cannot read the signing key; generating a new one"
            );
        }
        let mut secret = [0; SoftwareSigner::SECRET_KEY_LEN];
        random.fill(&mut secret);
        storage::write_checked(disk.as_ref(), KEY_FILE, &secret)?;
        Ok(KeyFileSigner(SoftwareSigner::new(&secret)))
    }
}

impl Signer for KeyFileSigner {
    fn name(&self) -> &str {
        "Lanemesh software signer, Ed25519"
    }

    fn public_key(&self) -> String {
        self.0.public_key()
    }

    fn sign(&self, request: SignRequest) -> BoxFuture<'static, Result<String, String>> {
        Box::pin(std::future::ready(Ok(self.0.sign(&request.text))))
    }
}

#[cfg(test)]
mod tests;
