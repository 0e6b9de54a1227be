//! A lane's identity: an ed25519 key pair whose public key is the lane's `PeerId`.
//!
//! The secret is exposed only through `to_bytes`. It never appears in `Debug` output or errors.

use std::fmt;

use libp2p::identity::{Keypair, ed25519};
use providers::{PeerId, Random};

use crate::MeshError;

/// The length of an ed25519 secret key (RFC 8032).
const SECRET_BYTES: usize = 32;

/// A lane's key pair.
#[derive(Clone)]
pub struct LaneKey(ed25519::Keypair);

impl LaneKey {
    /// Generates a key. The same bytes from `random` produce the same key.
    pub fn generate(random: &dyn Random) -> LaneKey {
        let mut secret = [0; SECRET_BYTES];
        random.fill(&mut secret);
        LaneKey::from_bytes(&secret).expect("any 32 bytes are a valid ed25519 secret")
    }

    /// Restores a key from the output of `to_bytes`.
    ///
    /// # Errors
    ///
    /// Returns `BadKey` unless there are exactly 32 bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<LaneKey, MeshError> {
        // This call fails only for another length, and otherwise zeroes its copy of the secret.
        let secret =
            ed25519::SecretKey::try_from_bytes(bytes.to_vec()).map_err(|_| MeshError::BadKey {
                reason: format!("it has {} bytes instead of {SECRET_BYTES}", bytes.len()),
            })?;
        Ok(LaneKey(secret.into()))
    }

    /// Returns the 32 secret bytes. Anyone who has them can impersonate this lane, so store them in a file
    /// that only the lane can read.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.0.secret().as_ref().to_vec()
    }

    /// Returns the public id that identifies this lane to its peers.
    pub fn peer_id(&self) -> PeerId {
        PeerId(self.keypair().public().to_peer_id().to_string())
    }

    pub(crate) fn keypair(&self) -> Keypair {
        self.0.clone().into()
    }
}

impl fmt::Debug for LaneKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LaneKey({})", self.peer_id())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Fixed(u8);

    impl Random for Fixed {
        fn fill(&self, bytes: &mut [u8]) {
            bytes.fill(self.0);
        }
    }

    #[test]
    fn a_key_round_trips_through_bytes() {
        let key = LaneKey::generate(&Fixed(7));
        let again = LaneKey::from_bytes(&key.to_bytes()).expect("its own bytes");
        assert_eq!(again.peer_id(), key.peer_id());
        assert_eq!(again.to_bytes(), vec![7; 32]);
        assert_ne!(key.peer_id(), LaneKey::generate(&Fixed(8)).peer_id());
    }

    #[test]
    fn the_same_random_bytes_produce_the_same_peer_id() {
        assert_eq!(
            LaneKey::generate(&Fixed(1)).peer_id().0,
            "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5"
        );
    }

    #[test]
    fn bytes_of_another_length_are_refused() {
        for length in [0, 31, 33, 64] {
            let error = LaneKey::from_bytes(&vec![0; length]).expect_err("not a key");
            assert!(
                error.to_string().contains(&format!("{length} bytes")),
                "{error}"
            );
        }
    }

    #[test]
    fn the_secret_is_not_printed() {
        let key = LaneKey::generate(&Fixed(7));
        assert_eq!(format!("{key:?}"), format!("LaneKey({})", key.peer_id()));
    }
}
