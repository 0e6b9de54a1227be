//! Recovers a store from a single lane after a majority of the store's voters have been permanently lost.
//!
//! A survey reports which lanes are missing and what the effects of a recovery would be. Confirming the
//! recovery updates the lane's identity file in one atomic step. The lane begins the new epoch at its next
//! start, and retries if that is interrupted. This module does not modify the journal, the log or the state.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use consensus::ConsensusError;
use futures::future::BoxFuture;
use futures::future::join_all;
use ledger::{Epoch, Head, Hlc, LaneId, LaneRecord, StoreView, TableError};
use model::{LocalTime, WrongPins};
use providers::{DiskError, PeerId, Providers, StreamClass, timeout};
use serde::Serialize;
use storage::{Journal, StateDb, StorageError};
use wire::{Hello, HelloResponse, LaneRequest, LaneResponse};

use crate::cluster::address_book::AddressBook;
use crate::cluster::rpc_client::RpcClient;
use crate::register::PinCheck;
use crate::register::authority::{Authority, AuthorityError};
use crate::{Identity, IdentityError, PendingRecovery, new_incarnation};

/// The file that counts wrong PINs during recovery. The register normally counts them, but it is not running
/// then.
const WRONG_PINS_FILE: &str = "recovery-attempts.json";
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
const PROBE_INTERVAL: Duration = Duration::from_millis(300);

#[derive(Debug, thiserror::Error)]
pub enum RecoverError {
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error(transparent)]
    Consensus(#[from] ConsensusError),
    #[error(
        "this directory's replica of the store is incomplete ({0}). Nothing was changed: \
         recover the store on another lane, and let this one join again"
    )]
    IncompleteState(String),
    #[error(
        "the store is not lost: {reachable} of {voters} voting lanes are reachable, which \
         is a quorum. Nothing was changed: start this lane with `lanemesh lane`"
    )]
    QuorumAvailable { reachable: usize, voters: usize },
    #[error(
        "the store was already recovered on {lane} (epoch {}). Nothing was changed: get a \
         code from that lane and rejoin with `lanemesh join DIR --again --code CODE`", .epoch.number
    )]
    RecoveredElsewhere { lane: String, epoch: Epoch },
    #[error("recovery was already confirmed on this lane: start it with `lanemesh lane`")]
    AlreadyConfirmed,
    #[error("too many wrong PINs. Nothing was changed: try again in {seconds} s")]
    TooManyWrongPins { seconds: u32 },
    #[error(transparent)]
    NoAuthority(#[from] AuthorityError),
}

/// The survey's result for one lane of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SurveyedLane {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
    /// Whether the lane responded. A lane that did not respond is considered missing.
    pub reachable: bool,
    pub voter: bool,
    /// The highest sequence number from the surveyed lane's journal that the local lane holds or has applied.
    /// Any later sales exist only on the surveyed lane.
    pub known_up_to: u64,
    /// Whether the surveyed lane has applied more of the log than the local lane. If so, recover the store on
    /// the surveyed lane instead.
    pub knows_more: bool,
}

/// A preview of the consequences of recovering the store on this lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RecoverySurvey {
    pub store_name: String,
    pub lane_number: u32,
    pub lane_name: String,
    /// The epoch that the recovery would end.
    pub epoch: Epoch,
    /// Every other lane that belongs to the store.
    pub others: Vec<SurveyedLane>,
    /// Whether a manager's PIN is required. This is false if the store has no manager.
    pub needs_manager: bool,
}

/// Inspects the data directory of a stopped lane and searches for the other lanes for up to `limit`.
pub fn survey_recovery(
    providers: &Providers,
    limit: Duration,
) -> BoxFuture<'_, Result<RecoverySurvey, RecoverError>> {
    Box::pin(inspect_and_probe(providers, limit))
}

async fn inspect_and_probe(
    providers: &Providers,
    limit: Duration,
) -> Result<RecoverySurvey, RecoverError> {
    let disk = &providers.disk;
    let identity = Identity::read(disk)?;
    if identity.recovering.is_some() {
        return Err(RecoverError::AlreadyConfirmed);
    }
    let (state, damaged) = StateDb::open(disk.clone())?;
    if let Some(note) = damaged {
        return Err(RecoverError::IncompleteState(note.to_string()));
    }
    let (journal, damaged) = Journal::open(disk.clone(), identity.store)?;
    if let Some(note) = damaged {
        return Err(RecoverError::IncompleteState(note.to_string()));
    }
    let (store, lanes, needs_manager) = state.reader().read(|tables| {
        let store = StoreView::new(tables);
        let authority = Authority::new(tables);
        Ok::<_, TableError>((store.store()?, store.lanes()?, authority.has_managers()?))
    })??;
    let store = store.ok_or_else(|| RecoverError::IncompleteState("it is empty".to_owned()))?;
    let applied = state.reader().applied_index()?;
    let voters = consensus::read_voters(&state)?;
    let members: Vec<LaneRecord> = lanes.into_iter().filter(LaneRecord::is_member).collect();
    let found = probe_lanes(providers, &identity, &members, limit).await;
    check_no_newer_epoch(&identity, &members, &found)?;
    let here =
        |record: &LaneRecord| record.lane == identity.lane || found.contains_key(&record.lane);
    let voters_here = members
        .iter()
        .filter(|record| voters.contains(&record.node) && here(record))
        .count();
    if voters_here > voters.len() / 2 {
        return Err(RecoverError::QuorumAvailable {
            reachable: voters_here,
            voters: voters.len(),
        });
    }
    let heads = journal.heads();
    let surveyed = |record: &LaneRecord| {
        let held = heads.get(&record.lane).copied().unwrap_or_default();
        SurveyedLane {
            lane: record.lane,
            number: record.number,
            name: record.name.clone(),
            reachable: found.contains_key(&record.lane),
            voter: voters.contains(&record.node),
            known_up_to: last_seq(held).max(last_seq(record.head)),
            knows_more: found.get(&record.lane).is_some_and(|s| s.applied > applied),
        }
    };
    let others = members.iter().filter(|record| record.lane != identity.lane);
    Ok(RecoverySurvey {
        store_name: store.name,
        lane_number: identity.number,
        lane_name: identity.lane_name,
        epoch: identity.epoch,
        others: others.map(surveyed).collect(),
        needs_manager,
    })
}

/// Fails if one of the lanes that responded has already been through a later recovery.
fn check_no_newer_epoch(
    identity: &Identity,
    members: &[LaneRecord],
    found: &BTreeMap<LaneId, HelloResponse>,
) -> Result<(), RecoverError> {
    for (lane, standing) in found {
        if standing.epoch.number > identity.epoch.number {
            let record = members.iter().find(|record| record.lane == *lane);
            return Err(RecoverError::RecoveredElsewhere {
                lane: record.map_or_else(|| lane.short(), |record| record.name.clone()),
                epoch: standing.epoch,
            });
        }
    }
    Ok(())
}

fn last_seq(head: Head) -> u64 {
    head.next_seq - 1
}

/// Polls every other lane for its status until all have responded or `limit` has elapsed.
async fn probe_lanes(
    providers: &Providers,
    identity: &Identity,
    members: &[LaneRecord],
    limit: Duration,
) -> BTreeMap<LaneId, HelloResponse> {
    let (network, clock) = (&providers.network, &providers.clock);
    let others = members.iter().filter(|record| record.lane != identity.lane);
    let peers: BTreeSet<PeerId> = others.map(|record| PeerId(record.peer.clone())).collect();
    network.set_members(peers.clone());
    // Opening the address book gives the network the lanes' last known addresses.
    let _contacts = AddressBook::open(providers.disk.clone(), network.clone());
    let rpc = RpcClient::new(network.clone(), clock.clone());
    let hello = Hello {
        lane: identity.lane,
        epoch: identity.epoch,
        incarnation: new_incarnation(providers.random.as_ref()),
        nonce: 0,
        timestamp: Hlc::default(),
        started: None,
    };
    let mut found = BTreeMap::new();
    let mut missing = peers;
    let probing = async {
        while !missing.is_empty() {
            let requests = missing.iter().map(|peer| {
                let response = rpc.call(
                    peer,
                    StreamClass::Control,
                    LaneRequest::Hello(hello),
                    PROBE_TIMEOUT,
                );
                async move { (peer.clone(), response.await) }
            });
            for (peer, answer) in join_all(requests).await {
                if let Ok(LaneResponse::Hello(hello_response)) = answer {
                    missing.remove(&peer);
                    found.insert(hello_response.lane, hello_response);
                }
            }
            clock.sleep(PROBE_INTERVAL).await;
        }
    };
    timeout(clock.as_ref(), limit, probing).await;
    found
}

/// Records that this lane will run the store on its own. `by` is a manager's number and PIN, which are
/// required if the store has a manager.
pub fn confirm_recovery(
    providers: &Providers,
    pin_check: &PinCheck,
    by: Option<(&str, &model::Pin)>,
) -> Result<Identity, RecoverError> {
    let disk = &providers.disk;
    let mut identity = Identity::read(disk)?;
    let (state, _) = StateDb::open(disk.clone())?;
    if by.is_some() {
        count_attempt(providers)?;
    }
    let author = state
        .reader()
        .read(|tables| Authority::new(tables).verify_manager(by, pin_check))??;
    if by.is_some() {
        disk.remove(WRONG_PINS_FILE)?;
    }
    let mut mark = [0; 4];
    providers.random.fill(&mut mark);
    let next = Epoch {
        number: identity.epoch.number + 1,
        mark: u32::from_be_bytes(mark),
    };
    identity.epoch = failpoints::instead("recovery-keeps-the-epoch", identity.epoch, next);
    identity.recovering = Some(PendingRecovery {
        by: author,
        at_ms: providers.clock.wall_ms(),
    });
    identity.write(disk)?;
    Ok(identity)
}

/// Counts an attempt as wrong before its PIN is checked, so that killing the process cannot bypass the limit.
/// All employee numbers share a single lockout.
fn count_attempt(providers: &Providers) -> Result<(), RecoverError> {
    let bytes = providers.disk.read(WRONG_PINS_FILE)?.unwrap_or_default();
    let mut wrong: WrongPins = serde_json::from_slice(&bytes).unwrap_or_default();
    let now = LocalTime {
        unix_ms: providers.clock.wall_ms(),
        offset_minutes: 0,
    };
    let anyone = "anyone".into();
    if let seconds @ 1.. = wrong.remaining_wait_s(&anyone, now) {
        return Err(RecoverError::TooManyWrongPins { seconds });
    }
    wrong.record_failure(&anyone, now);
    let bytes = serde_json::to_vec(&wrong).expect("plain data always encodes");
    Ok(providers.disk.write(WRONG_PINS_FILE, &bytes)?)
}
