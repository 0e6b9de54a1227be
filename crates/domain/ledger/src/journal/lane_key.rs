//! Lane keys, and the signatures that they make.
//!
//! A lane signs with the Ed25519 key that identifies it on the mesh. Its peer id contains the public key, so
//! a lane's record is all that a recipient needs. The traits let the simulator substitute a cheap scheme.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use ed25519_dalek::{Signature, Signer as _, SigningKey, VerifyingKey};
use serde::{Deserialize, Serialize};

/// The bytes that precede an Ed25519 public key in a libp2p peer id: an identity multihash of 36 bytes, and
/// the Protocol Buffers fields for the key's type and length.
const PEER_PREFIX: [u8; 6] = [0x00, 0x24, 0x08, 0x01, 0x12, 0x20];
/// The length of such a peer id in base58.
const PEER_CHARS: usize = 52;
const BASE58: &[u8; 58] = b"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
/// The number of valid signatures that a lane remembers.
const RECENT_SIGNATURES_MAX: usize = 128;

/// A lane's signature of a journal entry or a proposal.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneSignature(#[serde(with = "serde_bytes")] pub [u8; 64]);

impl fmt::Debug for LaneSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(&self.0[..6]))
    }
}

/// Checks signatures. The result must depend only on the arguments, because the replicated state depends on it.
pub trait LaneVerifier: Send + Sync + 'static {
    /// Returns whether the lane with the peer id `peer` signed `digest`.
    fn verify(&self, peer: &str, digest: &[u8; 32], signature: &LaneSignature) -> bool;
}

/// Signs for one lane, and checks the signatures of all lanes.
pub trait LaneSigner: LaneVerifier {
    fn sign(&self, digest: &[u8; 32]) -> LaneSignature;
}

/// Checks Ed25519 signatures.
pub struct Ed25519Verifier;

impl LaneVerifier for Ed25519Verifier {
    fn verify(&self, peer: &str, digest: &[u8; 32], signature: &LaneSignature) -> bool {
        let signature = Signature::from_bytes(&signature.0);
        public_key_of(peer).is_some_and(|key| key.verify_strict(digest, &signature).is_ok())
    }
}

/// A lane's Ed25519 key.
///
/// A lane sends the same batch to each peer, and receives it both as a replica and through the log. The key
/// therefore remembers the latest valid signatures, and neither makes nor checks them again.
pub struct Ed25519LaneKey {
    key: SigningKey,
    peer: String,
    recent: Mutex<VecDeque<ValidSignature>>,
}

struct ValidSignature {
    peer: String,
    digest: [u8; 32],
    signature: LaneSignature,
}

impl Ed25519LaneKey {
    /// Returns `None` unless `secret` has the 32 bytes of an Ed25519 secret key.
    pub fn from_secret(secret: &[u8]) -> Option<Ed25519LaneKey> {
        let key = SigningKey::try_from(secret).ok()?;
        Some(Ed25519LaneKey {
            peer: peer_id_of(&key.verifying_key()),
            key,
            recent: Mutex::default(),
        })
    }

    pub fn peer(&self) -> &str {
        &self.peer
    }

    fn recent(&self) -> MutexGuard<'_, VecDeque<ValidSignature>> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn recall(&self, peer: &str, digest: &[u8; 32]) -> Option<LaneSignature> {
        let is_same = |known: &&ValidSignature| known.digest == *digest && known.peer == peer;
        Some(self.recent().iter().find(is_same)?.signature)
    }

    fn remember(&self, peer: &str, digest: &[u8; 32], signature: LaneSignature) {
        let mut recent = self.recent();
        recent.truncate(RECENT_SIGNATURES_MAX - 1);
        recent.push_front(ValidSignature {
            peer: peer.to_owned(),
            digest: *digest,
            signature,
        });
    }
}

impl LaneVerifier for Ed25519LaneKey {
    fn verify(&self, peer: &str, digest: &[u8; 32], signature: &LaneSignature) -> bool {
        if self.recall(peer, digest) == Some(*signature) {
            return true;
        }
        let is_valid = Ed25519Verifier.verify(peer, digest, signature);
        if is_valid {
            self.remember(peer, digest, *signature);
        }
        is_valid
    }
}

impl LaneSigner for Ed25519LaneKey {
    fn sign(&self, digest: &[u8; 32]) -> LaneSignature {
        self.recall(&self.peer, digest).unwrap_or_else(|| {
            let signature = LaneSignature(self.key.sign(digest).to_bytes());
            self.remember(&self.peer, digest, signature);
            signature
        })
    }
}

/// Returns the libp2p peer id of a public key.
pub fn peer_id_of(key: &VerifyingKey) -> String {
    let bytes = [&PEER_PREFIX[..], key.as_bytes()].concat();
    let digits = rebase::<PEER_CHARS>(&bytes, 256, 58).expect("38 bytes fit in 52 digits");
    String::from_iter(digits.map(|digit| char::from(BASE58[usize::from(digit)])))
}

/// Extracts the public key from a peer id. The length is fixed, so each key has exactly one peer id, and a
/// revoked key cannot return under another spelling.
pub fn public_key_of(peer: &str) -> Option<VerifyingKey> {
    if peer.len() != PEER_CHARS {
        return None;
    }
    let digit = |letter| u8::try_from(BASE58.iter().position(|known| *known == letter)?).ok();
    let digits: Vec<u8> = peer.bytes().map(digit).collect::<Option<_>>()?;
    let bytes = rebase::<{ PEER_PREFIX.len() + 32 }>(&digits, 58, 256)?;
    VerifyingKey::try_from(bytes.strip_prefix(&PEER_PREFIX)?).ok()
}

/// Converts big-endian digits to `N` digits in another base. Returns `None` if they do not fit.
fn rebase<const N: usize>(digits: &[u8], from: u32, to: u32) -> Option<[u8; N]> {
    let mut result = [0; N];
    for digit in digits {
        let mut carry = u32::from(*digit);
        for place in result.iter_mut().rev() {
            carry += u32::from(*place) * from;
            *place = u8::try_from(carry % to).ok()?;
            carry /= to;
        }
        if carry != 0 {
            return None;
        }
    }
    Some(result)
}
