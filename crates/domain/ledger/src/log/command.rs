//! The commands of the replicated log and their outcomes.

use std::collections::BTreeMap;

use model::{BusinessDay, LaneId, StoreId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::{
    Entry, EpochCause, Grant, Head, InvitationId, Seq, ShareRequest, StoreEnrollment, Transfer,
};

/// The version of the command encoding that this release writes. It is the first byte of every command.
pub const COMMAND_FORMAT: u8 = 1;

/// One entry of the replicated log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Proposal {
    /// The first command of every store.
    CreateStore {
        store: StoreId,
        name: String,
        lane: LaneId,
        lane_name: String,
        peer: String,
        /// The newest cluster version that the lane supports. See [`crate::CLUSTER_VERSION`].
        supports: u16,
    },
    /// Applies journal entries from one or more lanes. Any lane that holds an entry may offer it. Only the
    /// next expected entry from each lane is applied, so this command is idempotent.
    Ingest { entries: Vec<Entry> },
    /// Registers a one-time invitation code that a member lane has displayed.
    Invite {
        invitation: InvitationId,
        /// The BLAKE3 hash of the code. The code itself is never logged.
        #[serde(with = "serde_bytes")]
        code_hash: [u8; 32],
        expires_ms: u64,
        by: LaneId,
    },
    /// Admits and numbers a lane that has proved that it knows an invitation code. The proposer then signs the
    /// lane's [`crate::Certificate`], which repeats the admission in any epoch that lacks this command.
    Admit {
        invitation: InvitationId,
        lane: LaneId,
        lane_name: String,
        peer: String,
        /// The admitting lane's wall-clock time. It is recorded so that all lanes agree on whether the
        /// invitation has expired.
        now_ms: u64,
    },
    /// The first command of every epoch but the first. Until [`Proposal::EndReplay`], entries are applied
    /// only through [`Proposal::Replay`], and nothing is granted or transferred.
    BeginEpoch(EpochCause),
    /// Applies entries from earlier epochs. See [`crate::ReplayOrder`].
    Replay {
        entries: Vec<Entry>,
        /// The entries that lead from each lane's last one in `entries` to a signature. They are not applied
        /// yet, because their turn has not come.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        proof: Vec<Entry>,
    },
    /// Ends the replay. This is refused while entries that the closing record names are missing.
    EndReplay,
    /// Requests shares of limited resources for a lane. `entries` are applied first, because they may add to
    /// a requested resource, for example by loading a gift card.
    Claim {
        lane: LaneId,
        entries: Vec<Entry>,
        requests: Vec<ShareRequest>,
    },
    /// Moves balances between this store and other stores, as directed by head office.
    Transfer {
        /// The business day that the postings count toward.
        day: BusinessDay,
        incoming: Vec<Transfer>,
        outgoing: Vec<Transfer>,
    },
    /// Sets or changes head office's address, after head office has accepted an enrollment code.
    Enroll(StoreEnrollment),
    /// Replaces a lane's oldest entries, up to `end`, with a [`crate::SegmentRef`].
    Seal {
        lane: LaneId,
        end: Head,
        /// The entries' global sequence numbers, so that applying the seal needs no search.
        globals: Vec<u64>,
    },
    /// Supplies a sealed receipt to the rules that wait for it. See [`crate::StoreView::receipts_to_review`].
    Review { original: Entry },
}

/// The result of applying a command. A refusal is an outcome too, and is replicated like a success.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Done,
    /// The next expected sequence number for each lane whose entries were offered.
    Ingested {
        next: BTreeMap<LaneId, Seq>,
    },
    /// The lane is now a member, with this lane number.
    Admitted {
        number: u32,
    },
    Refused {
        reason: String,
    },
    /// The cumulative amount transferred out of each requested balance.
    Transferred(Vec<Transfer>),
    /// One grant per request, decided at this log index.
    Granted {
        index: u64,
        grants: Vec<Grant>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    #[error(
        "the command has format {found}, but this release supports only formats up to \
     {COMMAND_FORMAT}"
    )]
    UnsupportedFormat { found: u8 },
    #[error("the command cannot be read: {0}")]
    Unreadable(String),
}

impl Proposal {
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Proposal, CommandError> {
        decode(bytes)
    }
}

impl Outcome {
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Outcome, CommandError> {
        decode(bytes)
    }
}

pub(crate) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    cbor4ii::serde::to_vec(vec![COMMAND_FORMAT], value).expect("plain data always encodes")
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CommandError> {
    match bytes.split_first() {
        Some((&COMMAND_FORMAT, body)) => cbor4ii::serde::from_slice(body)
            .map_err(|error| CommandError::Unreadable(error.to_string())),
        Some((&found, _)) => Err(CommandError::UnsupportedFormat { found }),
        None => Err(CommandError::Unreadable("it is empty".to_owned())),
    }
}
