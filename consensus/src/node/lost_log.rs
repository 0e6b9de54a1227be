//! Brings back a node that lost its log and vote, under the same id.
//!
//! Such a node could vote twice in a term, or elect a leader that lacks an entry which the node once
//! acknowledged. It therefore takes no part in the group until one of two things has happened:
//!
//! - The leader has removed it and added it again as a learner. A quorum commits that without this node, so
//!   nothing depends on its old promises any longer. It votes again once it has stored that change.
//! - It has started a new epoch, in which it has promised nothing.
//!
//! A marker file keeps the node out across restarts.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::BoxFuture;
use openraft::ChangeMembers;
use openraft::async_runtime::watch::WatchReceiver;
use providers::{SharedDisk, StreamClass, timeout};
use storage::{Snapshots, StateDb, StorageError, WriteRetry};

use super::{Consensus, Inner, refused};
use crate::codec::{decode, encode};
use crate::log_store::LogStore;
use crate::rpc::{RaftRequest, RaftResponse, Request};
use crate::snapshots::APPLIED_KEY;
use crate::{Member, NodeId, Transport};

const LOG_FILE: &str = "raft.db";
const LOST_FILE: &str = "raft.lost";
/// The contents of the marker if the log is intact but out of date.
const OUTDATED: &[u8] = b"outdated";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogCondition {
    Intact,
    Lost,
    /// The leader of `term` has readmitted the node, which is catching up.
    Readmitted {
        term: u64,
    },
}

impl LogCondition {
    pub fn allows(self, request: &RaftRequest) -> bool {
        match (self, request) {
            (LogCondition::Intact, _) => true,
            (LogCondition::Lost, _) => false,
            (LogCondition::Readmitted { term }, RaftRequest::Append(append)) => {
                append.vote.leader_id.term >= term
            }
            (LogCondition::Readmitted { term }, RaftRequest::SnapshotEnd { vote, .. }) => {
                vote.leader_id.term >= term
            }
            (LogCondition::Readmitted { .. }, request) => {
                matches!(
                    request,
                    RaftRequest::LogEnd { .. }
                        | RaftRequest::SnapshotBegin(_)
                        | RaftRequest::SnapshotChunk { .. }
                )
            }
        }
    }
}

/// Opens the log, and makes sure that it fits the state and the snapshot, any of which may have been lost.
pub fn open_log(
    disk: &SharedDisk,
    free_space: &WriteRetry,
    state: &StateDb,
    snapshots: &Snapshots,
) -> Result<(LogStore, LogCondition), StorageError> {
    let (log, quarantined) = LogStore::open(disk.clone(), free_space.clone())?;
    let has_applied =
        state.writer.read_private(APPLIED_KEY)?.is_some() || snapshots.current().is_some();
    if quarantined.is_some() || (log.is_pristine() && has_applied) {
        disk.write(LOST_FILE, &[])?;
    }

    let applied = state.writer.applied_index()?;
    let covered = || snapshots.current().map(|file| file.seal().applied_index);
    if covered() > Some(applied) {
        snapshots.quarantine_if_damaged()?;
    }

    let mut purged = log.purged_index();
    if covered().max(Some(applied)) < purged {
        let reason = "the state and the snapshot that it continues were both lost";
        disk.write(LOST_FILE, &[])?;
        return Err(storage::request_quarantine(&**disk, LOG_FILE, reason));
    }

    // After a failed fsync, the log may be missing entries that were already applied. openraft then purges
    // the log up to the applied index. The state database becomes the only record of those entries, so it
    // must be made durable first.
    if applied > log.last_index() {
        state.writer.make_durable()?;
        purged = Some(applied);
    }

    if covered() < purged {
        snapshots.build(&state.reader)?;
    }

    if disk.read(LOST_FILE)?.is_some() {
        return Ok((log, LogCondition::Lost));
    }
    Ok((log, LogCondition::Intact))
}

/// Makes a stopped node treat its log as lost, because the log is an older copy that lacks later promises.
pub fn distrust_log(disk: &SharedDisk) -> Result<(), providers::DiskError> {
    disk.write(LOST_FILE, OUTDATED)
}

/// Returns the changes that remove a node and add it again as a learner.
pub fn readmission(node: NodeId, member: &Member) -> [ChangeMembers<NodeId, Member>; 3] {
    [
        ChangeMembers::RemoveVoters(BTreeSet::from([node])),
        ChangeMembers::RemoveNodes(BTreeSet::from([node])),
        ChangeMembers::AddNodes(BTreeMap::from([(node, member.clone())])),
    ]
}

impl Inner {
    pub(super) fn log_condition(&self) -> LogCondition {
        self.liveness.gate.lock().log
    }

    /// Lets a node that lost its log take part in elections again.
    pub(super) fn finish_recovery(&self) -> Result<(), StorageError> {
        if self.log_condition() != LogCondition::Intact {
            let was_damaged = self.disk.read(LOST_FILE)?.as_deref() != Some(OUTDATED);
            self.disk.remove(LOST_FILE)?;
            if was_damaged {
                storage::note_repair(&*self.disk, LOG_FILE, "was damaged, and was rebuilt");
            }
            self.update_gate(|gate| gate.log = LogCondition::Intact);
        }
        Ok(())
    }
}

impl Consensus {
    /// Whether this node stays out of elections because it lost its log. [`Consensus::request_readmission`],
    /// [`Consensus::begin_epoch`] and [`Consensus::create_group`] end that.
    pub fn has_lost_log(&self) -> bool {
        self.inner.log_condition() != LogCondition::Intact
    }

    /// Like [`distrust_log`], but for a running node. It stays out of the group even if the write fails.
    pub fn distrust_log(&self) -> Result<(), providers::DiskError> {
        self.inner.update_gate(|gate| gate.log = LogCondition::Lost);
        distrust_log(&self.inner.disk)
    }

    pub fn snapshots(&self) -> Snapshots {
        self.inner.snapshot_actor.snapshots()
    }

    /// Asks `peer` to readmit this node, and waits until the node has caught up. Returns `false` if the peer
    /// does not lead a quorum or this takes too long.
    pub fn request_readmission<'a>(
        &'a self,
        transport: &'a dyn Transport,
        peer: &'a Member,
    ) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let inner = self.inner.as_ref();
            let request = encode(&Request {
                group: inner.group.clone(),
                from: inner.me,
                // The state that lists the node ids may be lost too.
                to: 0,
                leads_quorum: false,
                lineage: inner.liveness.gate.provisional_lineage(),
                ask: RaftRequest::Readmit(self.newest_epoch()),
            });

            let limit = 2 * inner.timing.propose_timeout;
            let response = transport
                .call(peer, StreamClass::Replication, request.into(), limit)
                .await;
            let response = response.ok().and_then(|bytes| decode(&bytes).ok());
            let Some(RaftResponse::Readmitted { term, index }) = response else {
                return false;
            };

            inner.update_gate(|gate| {
                if gate.log != LogCondition::Intact {
                    gate.log = LogCondition::Readmitted { term };
                }
            });

            // The change has to be durable here, not only applied.
            let progress = inner.raft.watch_log_progress();
            let caught_up = async {
                while progress
                    .get()
                    .and_then(|flushed| flushed.last_log_id)
                    .is_none_or(|id| id.index() < index)
                {
                    inner.clock.sleep(inner.timing.heartbeat).await;
                }
            };

            let limit = inner.timing.snapshot_install_timeout;
            timeout(inner.clock.as_ref(), limit, caught_up)
                .await
                .is_some()
                && inner.finish_recovery().is_ok()
        })
    }

    /// Removes `node` and adds it again, which also makes the leader forget which entries it had.
    pub(super) async fn readmit(&self, node: NodeId) -> RaftResponse {
        let status = self.watch_status().borrow().clone();
        let can_commit = status.is_leader && status.has_quorum && !self.inner.is_superseded();
        let member = match status.members.get(&node) {
            Some(member) if can_commit => member,
            _ => return refused("this node cannot readmit the sender"),
        };

        if let Err(error) = self.change_membership(readmission(node, member)).await {
            return refused(error);
        }
        self.inner.liveness.acknowledged.forget(node);

        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        RaftResponse::Readmitted {
            term: metrics.current_term,
            index: metrics.last_log_index.unwrap_or(0),
        }
    }
}
