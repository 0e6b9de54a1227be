//! Messages with which a store enrolls at head office and keeps its lanes' keys up to date there.

use ledger::{LaneId, StoreId};
use serde::{Deserialize, Serialize};

/// A lane and its public key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqLaneKey {
    pub lane: LaneId,
    /// The lane's peer id, which contains its Ed25519 public key.
    pub peer: String,
}

/// Every lane that a store has ever admitted, according to the sender's committed state.
///
/// The sender endorses the active lanes. The lists are complete, not changes, so that a head office that
/// was restored from a backup catches up from any one report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqLaneKeys {
    pub active: Vec<HqLaneKey>,
    pub retired: Vec<HqLaneKey>,
}

/// A store's description of itself when it enrolls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqStoreProfile {
    pub store: StoreId,
    /// The ISO 4217 code, such as `EUR`.
    pub currency: String,
    /// The IANA name, such as `Europe/Berlin`.
    pub time_zone: String,
    /// The lane that sends the request must be among the active ones.
    pub lanes: HqLaneKeys,
}

/// Redeems an enrollment code. This type has no `Debug` implementation, because it contains a secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct HqEnrollRequest {
    #[serde(with = "serde_bytes")]
    pub secret: Vec<u8>,
    pub profile: HqStoreProfile,
}

/// The name and region that the operator gave the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqEnrolled {
    pub name: String,
    /// Empty if the store belongs to no region.
    pub region: String,
}
