//! A cheap stand-in for Ed25519, which would dominate the run time of a simulation.
//!
//! A signature is a hash of the peer id and the digest. It is forgeable, but no simulated lane can make one
//! for a peer, and a signature of another lane or of other data is rejected.

use ledger::{EntryHash, LaneSignature, LaneSigner, LaneVerifier};

/// The key of the lane with this peer id.
#[derive(Default)]
pub struct SimLaneKey(pub String);

impl SimLaneKey {
    /// Returns the key of the lane with this name.
    pub fn of_lane(name: &str) -> SimLaneKey {
        SimLaneKey(format!("peer-of-{name}"))
    }
}

fn signature(peer: &str, digest: &[u8; 32]) -> LaneSignature {
    let first = EntryHash::compute(&[peer.as_bytes(), digest].concat()).0;
    // The second half keeps signatures as incompressible as real ones.
    let mut bytes = [0; 64];
    bytes[..32].copy_from_slice(&first);
    bytes[32..].copy_from_slice(&EntryHash::compute(&first).0);
    LaneSignature(bytes)
}

impl LaneVerifier for SimLaneKey {
    fn verify(&self, peer: &str, digest: &[u8; 32], signed: &LaneSignature) -> bool {
        signature(peer, digest) == *signed
    }
}

impl LaneSigner for SimLaneKey {
    fn sign(&self, digest: &[u8; 32]) -> LaneSignature {
        signature(&self.0, digest)
    }
}
