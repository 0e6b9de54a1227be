//! A lane's identity, stored in its data directory.

use ledger::{Admission, Certificate, LaneSigner};
use model::{LaneId, StoreId};
use providers::{DiskError, PeerId, SharedDisk};
use serde::{Deserialize, Serialize};

/// The file whose presence marks a directory as a lane's data directory.
pub const LANE_FILE: &str = "lane.toml";

/// A lane's identity and store membership.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Identity {
    /// The file format version. This release reads and writes version 1.
    pub format: u32,
    pub store: StoreId,
    pub store_name: String,
    pub lane: LaneId,
    pub lane_name: String,
    /// The lane's number, starting at 1. It is printed on receipts.
    pub number: u32,
    /// Whether this lane created the store but has not yet written the store's first log entry.
    #[serde(default)]
    pub founding: bool,
    /// The latest address of head office that this lane knew when it started, or `None` if the store was not
    /// enrolled.
    pub hq: Option<ledger::StoreEnrollment>,
    /// The proof of this lane's membership, or `None` if it created or restored the store.
    pub certificate: Option<Certificate>,
}

#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("this folder holds no lane: run `lanemesh store create` or `lanemesh join` first")]
    NoLane,
    #[error("{LANE_FILE} cannot be read ({0}): restore it from a backup, or join again")]
    Unreadable(String),
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl Identity {
    /// Returns the certificate that starts this lane's journal, unless the lane created the store. A lane that
    /// restored the store signs its own. That admits nobody, but tells a later restore the lane's key.
    pub fn journal_certificate(&self, peer: PeerId, key: &dyn LaneSigner) -> Option<Certificate> {
        if self.certificate.is_some() || self.number == 1 {
            return self.certificate.clone();
        }

        let admission = Admission {
            store: self.store,
            lane: self.lane,
            peer: peer.0,
            name: self.lane_name.clone(),
            number: self.number,
            sponsor: self.lane,
            inviter: None,
            at_ms: 0,
            succession: None,
        };
        Some(admission.sign(key, None))
    }

    pub fn predecessor(&self) -> Option<LaneId> {
        let admission = &self.certificate.as_ref()?.admission;
        admission.succession.is_some().then_some(admission.sponsor)
    }

    pub fn read(disk: &SharedDisk) -> Result<Identity, IdentityError> {
        Identity::parse(
            storage::read_checked(disk.as_ref(), LANE_FILE)?.ok_or(IdentityError::NoLane)?,
        )
    }

    /// Returns `None` if the identity is missing or damaged. A failed read is an error, because the file may be intact.
    pub fn read_if_intact(disk: &SharedDisk) -> Result<Option<Identity>, DiskError> {
        let bytes = storage::read_checked(disk.as_ref(), LANE_FILE)?;
        Ok(bytes.and_then(|bytes| Identity::parse(bytes).ok()))
    }

    /// Parses the contents of [`LANE_FILE`].
    pub fn parse(bytes: Vec<u8>) -> Result<Identity, IdentityError> {
        let text =
            String::from_utf8(bytes).map_err(|e| IdentityError::Unreadable(e.to_string()))?;
        let identity: Identity =
            toml::from_str(&text).map_err(|e| IdentityError::Unreadable(e.message().to_owned()))?;
        match identity.format {
            1 => Ok(identity),
            other => Err(IdentityError::Unreadable(format!(
                "format {other} was written by a later release"
            ))),
        }
    }

    pub fn write(&self, disk: &SharedDisk) -> Result<(), IdentityError> {
        let text = toml::to_string(self).map_err(|e| IdentityError::Unreadable(e.to_string()))?;
        Ok(storage::write_checked(
            disk.as_ref(),
            LANE_FILE,
            text.as_bytes(),
        )?)
    }
}
