//! The commands of the replicated log, and what applying them answers.

use std::collections::BTreeMap;

use catalog::{BookVersion, Record};
use sale::{LaneId, StoreId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::{
    Credential, CredentialHolder, Entry, Epoch, Grant, InvitationId, LeftWhy, Run, Seq, Settlement,
    Transfer, Want,
};

/// The version of the command encoding that this release writes, the first byte of each.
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
        /// The newest version that the lane supports, see [`crate::CLUSTER_VERSION`].
        supports: u16,
    },
    /// Journal entries of any lanes, offered by whoever holds them. Only the next entry of a lane
    /// is taken, so offering twice changes nothing.
    Ingest { entries: Vec<Entry> },
    /// New or changed reference data; takes effect as one book version.
    Reference {
        author: String,
        /// When the author made the change, by their lane's clock.
        at_ms: u64,
        records: Vec<Record>,
    },
    /// Issues a badge or a token in place of the holder's last one; `None` revokes it.
    Credential {
        author: String,
        holder: CredentialHolder,
        credential: Option<Credential>,
    },
    /// A one-time code was shown on a member lane.
    Invite {
        invitation: InvitationId,
        /// BLAKE3 of the code. The code itself is in no log.
        #[serde(with = "serde_bytes")]
        code_hash: [u8; 32],
        expires_ms: u64,
        by: LaneId,
    },
    /// A lane proved that it knows an invitation's code.
    Admit {
        invitation: InvitationId,
        lane: LaneId,
        lane_name: String,
        peer: String,
        /// The admitting lane's wall clock, which decides on expiry the same way everywhere.
        now_ms: u64,
    },
    /// Head office holds every entry up to this global sequence.
    HqCursor { cursor: u64 },
    /// A lane leaves the store for good.
    Retire {
        lane: LaneId,
        why: LeftWhy,
        by: String,
        now_ms: u64,
    },
    /// The store lost its majority for good and goes on with one lane; all others are missing until
    /// they join again.
    Recover {
        epoch: Epoch,
        keeper: LaneId,
        by: String,
        now_ms: u64,
    },
    /// What head office published, as one book version. Taken only where `after` is what the store took
    /// last, so that asking twice, two leaders, a lost answer or a new epoch change nothing. See
    /// [`catalog::ConflictRule`] for records that a manager has changed since.
    Publish {
        /// Head office's own number, from 1. A store is sent only what is meant for it, so that
        /// numbers may be left out.
        number: u64,
        after: u64,
        author: String,
        /// When it was published, by head office's clock.
        at_ms: u64,
        records: Vec<Record>,
        /// Why further records of it are left out, for a person: the lane that proposes this could not
        /// use them.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        left_out: Vec<String>,
    },
    /// Two processes claimed one lane at a time: the one that came second is barred.
    Bar { lane: LaneId, keeps: Run, bars: Run },
    /// A manager has dealt with an exception.
    Settle {
        number: u64,
        settlement: Settlement,
        /// Whether what it has held back of a publication takes effect now.
        takes_published: bool,
    },
    /// A lane asks for shares of scarce things. `entries` are ingested first: what it wants may come from them.
    Claim {
        lane: LaneId,
        entries: Vec<Entry>,
        wants: Vec<Want>,
    },
    /// A lane whose journal ends before `next_seq` has not been reached for a while.
    Away {
        lane: LaneId,
        next_seq: Seq,
        /// Whether all its shares have expired by now, see [`crate::fence_ms`].
        is_fenced: bool,
    },
    /// Head office has balances from other stores for this one, and asks for some that it has.
    Transfer {
        take: Vec<Transfer>,
        give: Vec<Transfer>,
    },
}

/// What applying a command gives. Refusals are outcomes: they are as replicated as successes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Done,
    /// The next sequence number wanted of each lane that was offered.
    Ingested {
        next: BTreeMap<LaneId, Seq>,
    },
    Changed {
        version: BookVersion,
    },
    /// A lane is a member now, under this node id and lane number.
    Admitted {
        node: u64,
        number: u32,
    },
    Refused {
        reason: String,
    },
    /// All that was ever given of each balance that was asked for.
    Given(Vec<Transfer>),
    /// One grant for each want, decided at this index of the log.
    Granted {
        index: u64,
        grants: Vec<Grant>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    #[error("a command of format {found}; this release reads up to {COMMAND_FORMAT}")]
    FromTheFuture { found: u8 },
    #[error("a command cannot be read: {0}")]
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

fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    cbor4ii::serde::to_vec(vec![COMMAND_FORMAT], value).expect("plain data always encodes")
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CommandError> {
    match bytes.split_first() {
        Some((&COMMAND_FORMAT, body)) => cbor4ii::serde::from_slice(body)
            .map_err(|error| CommandError::Unreadable(error.to_string())),
        Some((&found, _)) => Err(CommandError::FromTheFuture { found }),
        None => Err(CommandError::Unreadable("it is empty".to_owned())),
    }
}
