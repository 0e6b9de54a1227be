//! openraft's network layer, implemented on [`Transport`].
//!
//! Votes and heartbeats, appends, and snapshots use three separate streams, so that bulk data never delays a
//! heartbeat.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{Either, select};
use ledger::Epoch;
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, StreamAppendError,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{EntryPayload, OptionalSend, RPCTypes};
use providers::StreamClass;
use storage::SnapshotFile;

use crate::codec::{decode, encode};
use crate::liveness::Liveness;
use crate::rpc::{FollowerLogEnd, RaftRequest, RaftResponse, Request};
use crate::snapshots::{SnapshotActor, TransferProgress};
use crate::types::{LogEntry, RaftSnapshot, Types, Vote};
use crate::{BatchSizer, Member, NodeId, Transport, TransportError};

/// The number of attempts per snapshot chunk before the transfer fails and openraft backs off. The receiver
/// keeps the chunks it has, so the next transfer resumes from there.
const CHUNK_TRIES_MAX: u32 = 3;

/// Creates one connection per node and stream class.
#[derive(Clone)]
pub struct ConnectionFactory {
    pub group: String,
    pub me: NodeId,
    pub transport: Arc<dyn Transport>,
    pub liveness: Arc<Liveness>,
    pub snapshots: SnapshotActor,
}

impl RaftNetworkFactory<Types> for ConnectionFactory {
    type Network = Connection;

    async fn new_client(&mut self, target: NodeId, node: &Member) -> Connection {
        Connection {
            shared: self.clone(),
            target,
            member: node.clone(),
            append_class: StreamClass::Append,
            batch: BatchSizer::small(),
            log_end: None,
        }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &Member) -> Connection {
        let mut connection = self.new_client(target, node).await;
        connection.append_class = StreamClass::Control;
        connection
    }
}

/// A connection to one node.
pub struct Connection {
    shared: ConnectionFactory,
    target: NodeId,
    member: Member,
    append_class: StreamClass,
    /// Starts small in every term. On a bad link terms are short, and a batch that outlasts its term is rejected.
    batch: BatchSizer,
    log_end: Option<FollowerLogEnd>,
}

type RpcResult<T> = Result<T, RPCError<Types>>;

impl Connection {
    async fn call(
        &self,
        class: StreamClass,
        kind: RPCTypes,
        limit: Duration,
        body: RaftRequest,
    ) -> RpcResult<RaftResponse> {
        let shared = &self.shared;
        let epoch = Epoch::of(body.position());
        let request = Request {
            group: shared.group.clone(),
            to: self.target,
            leads_quorum: shared.liveness.leads_quorum(),
            lineage: shared.liveness.gate.provisional_lineage(),
            ask: body,
        };

        let bytes = Bytes::from(encode(&request));
        let answer = shared.transport.call(&self.member, class, bytes, limit);
        match answer.await {
            Ok(bytes) => match decode(&bytes).map_err(unreachable)? {
                RaftResponse::Refused(reason) => Err(unreachable(reason)),
                RaftResponse::Diverged => {
                    shared.liveness.gate.lock().diverged = Some(epoch);
                    Err(unreachable("it has committed another log"))
                }
                // A node adopts a term from a newer epoch only after it has disabled its elections.
                answer if answer.term().map(Epoch::of) > Some(epoch) => {
                    Err(unreachable("it is in a newer epoch"))
                }
                answer => Ok(answer),
            },
            Err(TransportError::Timeout) => Err(RPCError::Timeout(Timeout {
                action: kind,
                id: shared.me,
                target: self.target,
                timeout: limit,
            })),
            // An immediate retry would not help. Reporting the node as unreachable makes openraft back off.
            Err(error) => Err(unreachable(error)),
        }
    }

    /// Removes the entries that the follower already has, except the request's last one. Returns whether there
    /// were any. Without this, each probe of openraft's binary search would resend up to eight known entries.
    async fn skip_known_entries(
        &mut self,
        request: &mut AppendEntriesRequest<Types>,
    ) -> RpcResult<bool> {
        let count = request.entries.len();
        if count < 2 {
            return Ok(false);
        }

        if self.log_end.is_none() {
            let term = request.vote.leader_id.term;
            let limit = self.shared.liveness.timing().append_timeout;
            let body = RaftRequest::LogEnd { term };
            let answer = self.call(StreamClass::Append, RPCTypes::AppendEntries, limit, body);
            match Box::pin(answer).await? {
                RaftResponse::LogEnd(end) => self.log_end = Some(end),
                other => return Err(unexpected(&other)),
            }
        }

        let is_known =
            |entry: &LogEntry| self.log_end.is_some_and(|end| end.includes(&entry.log_id));
        let Some(known) = request.entries[..count - 1].iter().rposition(is_known) else {
            return Ok(false);
        };

        request.prev_log_id = Some(request.entries[known].log_id);
        request.entries.drain(..=known);
        debug_assert!(
            !request.entries.is_empty(),
            "the last entry is never skipped"
        );
        Ok(true)
    }

    async fn call_control(&self, kind: RPCTypes, body: RaftRequest) -> RpcResult<RaftResponse> {
        let limit = self.shared.liveness.timing().rpc_timeout;
        self.call(StreamClass::Control, kind, limit, body).await
    }

    async fn call_snapshot(&self, limit: Duration, body: RaftRequest) -> RpcResult<RaftResponse> {
        self.call(
            StreamClass::Snapshot,
            RPCTypes::InstallSnapshot,
            limit,
            body,
        )
        .await
    }

    async fn call_for_progress(&self, body: RaftRequest) -> RpcResult<TransferProgress> {
        let limit = self.shared.liveness.timing().snapshot_chunk_timeout;
        match self.call_snapshot(limit, body).await? {
            RaftResponse::SnapshotProgress(progress) => Ok(progress),
            other => Err(unexpected(&other)),
        }
    }

    /// Sends the rows that the receiver is missing, then tells it to install the snapshot.
    async fn send_snapshot(
        &self,
        vote: Vote,
        file: SnapshotFile,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let seal = file.seal();
        let mut progress = self
            .call_for_progress(RaftRequest::SnapshotBegin(seal))
            .await?;

        let mut failures = 0;
        while let Some(request) = progress.clone() {
            debug_assert!(
                failures < CHUNK_TRIES_MAX,
                "the retries of a chunk are bounded"
            );
            let file = file.clone();
            let wanted = request.clone();
            let chunk = self
                .shared
                .snapshots
                .request(move |worker| worker.read_chunk(&file, &wanted));
            let chunk = chunk.await.map_err(|error| NetworkError::new(&error))?;

            let body = RaftRequest::SnapshotChunk {
                seal,
                request,
                chunk: Bytes::from(chunk),
            };
            match self.call_for_progress(body).await {
                Ok(further) => {
                    progress = further;
                    failures = 0;
                }
                Err(error) if failures + 1 == CHUNK_TRIES_MAX => return Err(error.into()),
                Err(_) => failures += 1,
            }
        }

        let limit = self.shared.liveness.timing().snapshot_install_timeout;
        let end = RaftRequest::SnapshotEnd { seal, vote };
        match self.call_snapshot(limit, end).await? {
            RaftResponse::SnapshotInstalled(response) => {
                let logs = &self.shared.liveness.acknowledged;
                logs.record(self.target, vote.leader_id.term, Some(seal.applied_index));
                Ok(response)
            }
            other => Err(unexpected(&other).into()),
        }
    }
}

/// Drops the entries beyond `bytes_max`, except the first one. Returns the size of the remaining payloads.
fn truncate_batch(entries: &mut Vec<LogEntry>, bytes_max: usize) -> usize {
    let mut count = 0;
    let mut bytes = 0;
    for entry in entries.iter() {
        if let EntryPayload::Normal(payload) = &entry.payload {
            if count > 0 && bytes + payload.0.len() > bytes_max {
                break;
            }
            bytes += payload.0.len();
        }
        count += 1;
    }

    entries.truncate(count);
    bytes
}

fn unreachable(reason: impl ToString) -> RPCError<Types> {
    RPCError::Unreachable(Unreachable::from_string(reason))
}

fn unexpected(answer: &RaftResponse) -> RPCError<Types> {
    unreachable(format!("unexpected response: {answer:?}"))
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        mut request: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> RpcResult<AppendResult<Types>> {
        let has_skipped = self.skip_known_entries(&mut request).await?;

        // openraft's own timeout is one heartbeat interval, which is too short for a node with a slow disk.
        // Use the longer timeouts from `Timing` instead.
        let timing = self.shared.liveness.timing();
        let limit = match self.append_class {
            StreamClass::Append => timing.append_timeout,
            _ => timing.rpc_timeout,
        };

        let logs = &self.shared.liveness.acknowledged;
        let term = request.vote.leader_id.term;
        let must_match = request
            .prev_log_id
            .is_some_and(|id| logs.includes(self.target, term, id.index()));

        let count = request.entries.len();
        let bytes = truncate_batch(&mut request.entries, self.batch.bytes_max());
        debug_assert!(
            count == 0 || !request.entries.is_empty(),
            "a batch keeps at least one entry"
        );

        let last = request
            .entries
            .last()
            .map(|entry| entry.log_id)
            .or(request.prev_log_id);

        let body = RaftRequest::Append(request);
        let answer = self.call(self.append_class, RPCTypes::AppendEntries, limit, body);
        match answer.await.inspect_err(|_| self.batch.record_failure())? {
            // openraft would attribute the conflict to the entry that it asked about, so make it ask again.
            RaftResponse::Append(Err(StreamAppendError::Conflict(_))) if has_skipped => {
                self.log_end = Some(FollowerLogEnd::default());
                Err(unreachable("its log does not end where it said"))
            }
            RaftResponse::Append(Err(StreamAppendError::Conflict(_))) if must_match => {
                logs.mark_rolled_back(self.target);
                Err(unreachable("it has lost entries that it acknowledged"))
            }
            // A clone of this node asked for that vote. openraft would adopt it without stepping down, and then
            // send heartbeats but no entries. A vote for nobody in the next term makes it a follower.
            RaftResponse::Append(Err(StreamAppendError::HigherVote(vote)))
                if vote.leader_id.node_id == self.shared.me && !vote.committed =>
            {
                tracing::warn!("stepping down for a clone's vote");
                let next = Vote::new(vote.leader_id.term.saturating_add(1), 0);
                Ok(Err(AppendError::HigherVote(next)))
            }
            RaftResponse::Append(Err(rejection)) => Ok(Err(rejection.into())),
            RaftResponse::Append(Ok(_)) => {
                // Only replication counts as progress. A heartbeat can match an entry that is not durable yet.
                let durable = if self.append_class == StreamClass::Append {
                    last
                } else {
                    None
                };
                logs.record(self.target, term, durable.map(|id| id.index()));
                self.batch.record_success(bytes);

                Ok(Ok(last))
            }
            other => Err(unexpected(&other)),
        }
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        match self
            .call_control(RPCTypes::Vote, RaftRequest::Vote(request))
            .await?
        {
            RaftResponse::Vote(response) => Ok(response),
            other => Err(unexpected(&other)),
        }
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        _option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        match self
            .call_control(RPCTypes::Vote, RaftRequest::PreVote(request))
            .await?
        {
            RaftResponse::Vote(response) => Ok(response),
            other => Err(unexpected(&other)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<Types>> {
        let body = RaftRequest::TransferLeader(request);
        match self.call_control(RPCTypes::TransferLeader, body).await? {
            RaftResponse::TransferLeader(response) => Ok(response),
            other => Err(unexpected(&other)),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let sent = Box::pin(self.send_snapshot(vote, snapshot.snapshot));
        match select(sent, Box::pin(cancel)).await {
            Either::Left((outcome, _)) => outcome,
            Either::Right((closed, _)) => Err(closed.into()),
        }
    }
}
