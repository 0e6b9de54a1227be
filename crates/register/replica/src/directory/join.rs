//! Joining a store: a new lane finds a member and proves that it knows the invitation code.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use ledger::CLUSTER_VERSION;
use model::LaneId;
use providers::{Discovery, DiskError, PeerId, Providers, SharedDisk, StreamClass, timeout};
use wire::{JoinRequest, JoinWelcome, LaneContact, LaneRequest, LaneResponse};

use crate::base::identity::{Identity, IdentityError, LANE_FILE};
use crate::membership::invitation::{InvitationCode, Side, compute_proof, proof_matches};
use crate::rpc::address_book::AddressBook;
use crate::rpc::rpc_client::RpcClient;

/// The file that holds the new lane's id while a join is in progress.
const JOINING_FILE: &str = "joining.json";
/// The files that are quarantined when a lane rejoins. The journal is kept, so that the new lane can
/// replicate the old lane's entries.
const FILES_TO_ARCHIVE: [&str; 9] = [
    "lane.key",
    "raft.db",
    "store.db",
    "register.checkpoint",
    "contacts.json",
    "snapshot-0.db",
    "snapshot-1.db",
    "snapshot-2.db",
    "snapshot-3.db",
];
/// Marker files that are deleted when a lane rejoins. Otherwise the new lane would report the quarantined
/// files as missing.
const FILES_TO_DELETE: [&str; 6] = [
    storage::JOURNAL_REBUILD_FILE,
    crate::repair::END_FILE,
    crate::services::custody::CUSTODY_FILE,
    "raft.db.status",
    "store.db.status",
    JOINING_FILE,
];
/// How long to wait for a lane's response to a join request.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(12);
/// How long to listen for discovery results between rounds of join requests.
const LISTEN_INTERVAL: Duration = Duration::from_millis(500);
/// The number of join attempts per lane. A lane may refuse at first because its replica lags behind the lane
/// that issued the code.
const TRIES_PER_LANE: u32 = 3;

pub struct JoinDeps {
    pub providers: Providers,
    pub discovery: Arc<dyn Discovery>,
    pub code: InvitationCode,
    pub lane_name: String,
    /// Lanes to contact in addition to those that discovery finds.
    pub known_lanes: Vec<LaneContact>,
    /// How long to search for a lane that belongs to the store.
    pub limit: Duration,
}

#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    #[error(
        "no lane of any store was found on this network. Check that a lane is running and on the \
         same network; where multicast is blocked, give its address with --peer, as `lanemesh \
         invite` prints it{0}"
    )]
    NoneFound(String),
    #[error("{0}")]
    Refused(String),
    #[error(
        "a lane was found but could not be reached ({0}). The code may have expired: get a new one \
         with `lanemesh invite`. Otherwise, check the cable and the firewall: lanes \
         talk on the UDP and TCP port that `lanemesh status` shows"
    )]
    Unreachable(String),
    #[error(
        "a lane answered without knowing the code and was ignored: someone may be \
         impersonating your store"
    )]
    Impostor,
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

/// Joins the store that issued the code, by finding one of its lanes. The identity file is written last, so
/// the data directory does not count as a lane until the join is complete.
pub fn join(parts: JoinDeps) -> BoxFuture<'static, Result<Identity, JoinError>> {
    Box::pin(find_and_join(parts))
}

async fn find_and_join(parts: JoinDeps) -> Result<Identity, JoinError> {
    let clock = &parts.providers.clock;
    let rpc = RpcClient::new(&parts.providers, None);
    let lane = joining_lane_id(&parts.providers)?;
    let deadline = clock.monotonic_time() + parts.limit;
    let mut candidates = BTreeMap::new();
    for contact in &parts.known_lanes {
        add_candidate(
            &parts,
            &mut candidates,
            PeerId(contact.peer.clone()),
            &contact.addresses,
        );
    }
    let mut last = None;
    let mut refusal = None;
    // Known lanes are asked once before any time is spent on discovery.
    let mut is_listening = candidates.is_empty();
    loop {
        while is_listening
            && let Some(Some(found)) =
                timeout(clock.as_ref(), LISTEN_INTERVAL, parts.discovery.next_lane()).await
        {
            add_candidate(&parts, &mut candidates, found.peer, &found.addresses);
        }
        let mut timed_out = None;
        for (peer, tries) in candidates.iter_mut().filter(|(_, t)| **t < TRIES_PER_LANE) {
            let asked_at = clock.monotonic_time();
            match request_join(&parts, &rpc, peer, lane).await {
                Ok(welcome) => return finish_join(&parts, lane, welcome),
                // A busy lane may still admit this one, so another store's refusal must not end the join.
                Err(error @ JoinError::Unreachable(_))
                    if clock.monotonic_time() - asked_at >= RESPONSE_TIMEOUT =>
                {
                    timed_out = Some(error)
                }
                Err(error) => {
                    *tries += 1;
                    if let Some(refused @ JoinError::Refused(_)) = last.replace(error) {
                        refusal = Some(refused);
                    }
                }
            }
        }

        if !is_listening {
            is_listening = true;
            continue;
        }

        let all_tried = !candidates.is_empty() && candidates.values().all(|t| *t >= TRIES_PER_LANE);
        let out_of_time = clock.monotonic_time() >= deadline;
        // A refusal is final once every lane has been tried the maximum number of times. Unreachable lanes
        // are retried until the deadline, because they may come online.
        let is_final =
            all_tried && matches!(last, Some(JoinError::Refused(_) | JoinError::Impostor));
        if !is_final && !out_of_time {
            if all_tried || timed_out.is_some() {
                candidates.values_mut().for_each(|tries| *tries = 0);
            }
            clock.sleep(LISTEN_INTERVAL).await;
            continue;
        }

        // A refusal explains more than the silence of another lane, which may belong to another store.
        if matches!(last, Some(JoinError::Unreachable(_))) {
            last = refusal.or(last);
        }
        return Err(timed_out.or(last).unwrap_or_else(|| {
            let why = parts.discovery.unavailable_reason();
            JoinError::NoneFound(why.map_or(String::new(), |why| format!(" ({why})")))
        }));
    }
}

fn add_candidate(
    parts: &JoinDeps,
    candidates: &mut BTreeMap<PeerId, u32>,
    peer: PeerId,
    addresses: &[String],
) {
    const CANDIDATES_MAX: usize = 64;
    for address in addresses {
        parts.providers.network.add_address(&peer, address);
    }
    if candidates.len() < CANDIDATES_MAX {
        candidates.entry(peer).or_insert(0);
    }
}

async fn request_join(
    parts: &JoinDeps,
    rpc: &RpcClient,
    peer: &PeerId,
    lane: LaneId,
) -> Result<JoinWelcome, JoinError> {
    let key = parts.code.derive_key();
    let me = parts.providers.network.local_peer();
    let request = JoinRequest {
        invitation: parts.code.id(),
        proof: compute_proof(&key, Side::Joining, &me, peer, lane),
        lane,
        lane_name: parts.lane_name.clone(),
        supports: CLUSTER_VERSION,
    };
    let response = rpc.call(
        peer,
        StreamClass::Join,
        LaneRequest::Join(request),
        RESPONSE_TIMEOUT,
    );
    match response.await {
        Ok(LaneResponse::Welcome(welcome)) => {
            let expected = compute_proof(&key, Side::Store, &me, peer, lane);
            if proof_matches(&expected, &welcome.proof) {
                Ok(welcome)
            } else {
                Err(JoinError::Impostor)
            }
        }
        Ok(LaneResponse::JoinRefused(refusal)) => Err(JoinError::Refused(refusal.reason)),
        Ok(LaneResponse::Refused { reason }) => Err(JoinError::Unreachable(reason)),
        Ok(other) => Err(JoinError::Refused(format!(
            "unexpected response from the lane: {other:?}"
        ))),
        Err(error) => Err(JoinError::Unreachable(error.to_string())),
    }
}

fn finish_join(
    parts: &JoinDeps,
    lane: LaneId,
    welcome: JoinWelcome,
) -> Result<Identity, JoinError> {
    let admission = &welcome.certificate.admission;
    let identity = Identity {
        format: 1,
        store: admission.store,
        store_name: welcome.store_name,
        lane,
        lane_name: admission.name.clone(),
        number: admission.number,
        hq: welcome.hq,
        founding: false,
        certificate: Some(*welcome.certificate),
    };
    AddressBook::save_contacts(&parts.providers.disk, &welcome.members);
    identity.write(&parts.providers.disk)?;
    if let Err(error) = parts.providers.disk.remove(JOINING_FILE) {
        tracing::warn!(%error, "failed to remove the join marker file");
    }
    Ok(identity)
}

/// Quarantines a lane's old identity and state, so that its data directory can join as a new lane. The lane
/// must not be running.
pub fn reset_for_rejoin(disk: &SharedDisk) -> Result<(), DiskError> {
    let archive = |file: &str| match disk.quarantine(file) {
        Err(error) if error.source.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    };
    for file in FILES_TO_ARCHIVE {
        archive(file)?;
        for suffix in ["-wal", "-shm", "-broken", ".copy"] {
            disk.remove(&format!("{file}{suffix}"))?;
        }
    }
    for file in FILES_TO_DELETE {
        disk.remove(file)?;
    }
    // Move the identity file last, so that an interrupted reset can be run again.
    archive(LANE_FILE)
}

/// Returns the lane id to use for the join. If there was an earlier attempt, its id is reused, because the
/// store may have admitted that id even though the response was lost.
fn joining_lane_id(providers: &Providers) -> Result<LaneId, IdentityError> {
    let disk = &providers.disk;
    let saved = disk.read(JOINING_FILE)?;
    // A damaged file names no id that could be reused.
    if let Some(lane) = saved.and_then(|bytes| serde_json::from_slice(&bytes).ok()) {
        return Ok(lane);
    }
    let lane = LaneId(providers.random.next_id());
    let bytes = serde_json::to_vec(&lane).expect("plain data always encodes");
    disk.write(JOINING_FILE, &bytes)?;
    Ok(lane)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use providers::{Disk, SqliteLocation, WorkerHandle};
    use storage::FileDisk;

    use super::*;

    /// A disk that fails after a given number of files have been moved or removed.
    struct FailingDisk {
        disk: FileDisk,
        left: AtomicUsize,
    }

    impl FailingDisk {
        fn step(&self, file: &str) -> Result<(), DiskError> {
            let taken = |left: usize| left.checked_sub(1);
            let left = self
                .left
                .try_update(Ordering::Relaxed, Ordering::Relaxed, taken);
            left.map(drop).map_err(|_| DiskError {
                action: "move",
                file: file.to_owned(),
                source: std::io::Error::other("the machine was switched off"),
            })
        }
    }

    impl Disk for FailingDisk {
        fn sqlite_location(&self, file: &str) -> SqliteLocation {
            self.disk.sqlite_location(file)
        }

        fn read(&self, file: &str) -> Result<Option<Vec<u8>>, DiskError> {
            self.disk.read(file)
        }

        fn write(&self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
            self.disk.write(file, bytes)
        }

        fn quarantine(&self, file: &str) -> Result<String, DiskError> {
            self.step(file)?;
            self.disk.quarantine(file)
        }

        fn remove(&self, file: &str) -> Result<(), DiskError> {
            self.step(file)?;
            self.disk.remove(file)
        }

        fn spawn_worker(&self, name: &str, worker: BoxFuture<'static, ()>) -> WorkerHandle {
            self.disk.spawn_worker(name, worker)
        }
    }

    #[test]
    fn an_interrupted_reset_completes_when_run_again() {
        let files = || {
            FILES_TO_ARCHIVE
                .iter()
                .chain(&FILES_TO_DELETE)
                .chain([&LANE_FILE])
        };
        for steps in 0.. {
            let folder = tempfile::tempdir().unwrap();
            let failing = Arc::new(FailingDisk {
                disk: FileDisk::new(folder.path()).unwrap(),
                left: AtomicUsize::new(steps),
            });
            files().for_each(|file| failing.write(file, b"x").unwrap());
            failing.write("journal.db", b"sales").unwrap();
            let disk: SharedDisk = failing.clone();
            let was_interrupted = reset_for_rejoin(&disk).is_err();
            let is_lane = failing.read(LANE_FILE).unwrap().is_some();
            assert_eq!(is_lane, was_interrupted, "after {steps} steps");
            failing.left.store(usize::MAX, Ordering::Relaxed);
            reset_for_rejoin(&disk).unwrap();
            for file in files() {
                assert_eq!(failing.read(file).unwrap(), None, "{file} after {steps}");
            }
            let journal = failing.read("journal.db").unwrap();
            assert_eq!(journal.as_deref(), Some(b"sales".as_slice()));
            if !was_interrupted {
                return;
            }
        }
    }
}
