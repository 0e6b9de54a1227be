//! What this lane answers its siblings, and a stranger with an invitation.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use catalog::Reference as _;
use consensus::ProposeError;
use ledger::{Entry, Head, LaneId, LaneRecord, Outcome, Proposal, StoreView, TableError};
use providers::{PeerId, StreamClass};
use sale::Approver;
use serde_bytes::ByteBuf;
use storage::StateReader;
use tokio::sync::watch;
use wire::{
    Hello, JoinRefusal, JoinRequest, LaneRequest, LaneResponse, Standing, Verdict, Welcome,
};

use crate::Core;
use crate::cluster::invitation::{Side, proof, proof_matches};
use crate::cluster::rpc_server::Answerer;
use crate::cluster::run_registry::{Pass, RunConflict};
use crate::peripherals::print::PrintHandle;
use crate::register::approvals::Approvals;

/// How long an admission may wait for the other lanes to agree.
const ADMIT_LIMIT: Duration = Duration::from_secs(10);

/// How long barring a copied lane may wait for the other lanes; the next hello tries again.
const BAR_LIMIT: Duration = Duration::from_secs(1);

/// Why a join was refused, the same for a wrong, a used and an expired code: a stranger learns
/// nothing from it.
const JOIN_REFUSED: &str = "This store has no open invitation with that code. Check the code, or show a new one on a lane \
     of the store with `lanemesh invite`.";
const OLDER_RELEASE: &str = "This machine runs an older release than the store. Install the release of the store's lanes on \
     it, and join then.";

pub struct RpcHandlers {
    pub core: Core,
    /// Opens head office for a new member.
    pub hq_token: Option<String>,
    pub approvals: Arc<Approvals>,
    /// Where the journal stood when this process had noted its start.
    pub started: Head,
    pub print: PrintHandle,
    pub records: LaneRecords,
}

/// What the store says of the lanes that say hello, each once a second. It is read again only once
/// something was applied.
pub struct LaneRecords {
    state: StateReader,
    applied: watch::Receiver<u64>,
    read: Mutex<ReadAt>,
}

/// What was read at one applied index.
#[derive(Default)]
struct ReadAt {
    applied: u64,
    records: BTreeMap<LaneId, Option<Arc<LaneRecord>>>,
}

impl LaneRecords {
    pub fn new(state: StateReader, applied: watch::Receiver<u64>) -> LaneRecords {
        LaneRecords {
            state,
            applied,
            read: Mutex::default(),
        }
    }

    fn get(&self, lane: LaneId) -> Result<Option<Arc<LaneRecord>>, String> {
        // Before anything is read: what is applied meanwhile is read with the next hello.
        let applied = *self.applied.borrow();
        let mut read = self.read.lock().unwrap_or_else(PoisonError::into_inner);
        if read.applied != applied {
            *read = ReadAt {
                applied,
                records: BTreeMap::new(),
            };
        }
        if let Some(record) = read.records.get(&lane) {
            return Ok(record.clone());
        }
        let record = self.state.read(|tables| StoreView::new(tables).lane(lane));
        let record = record.map_err(|error| error.to_string())?;
        let record = record.map_err(|error| error.to_string())?.map(Arc::new);
        read.records.insert(lane, record.clone());
        Ok(record)
    }
}

fn refused(reason: impl ToString) -> LaneResponse {
    LaneResponse::Refused {
        reason: reason.to_string(),
    }
}

fn verdict(hello: &Hello, record: Option<&LaneRecord>) -> Verdict {
    match record {
        // Known to whoever let it in, and soon to this lane.
        None => Verdict::Member,
        Some(record) if record.barred.contains(&hello.run) => Verdict::Copied,
        Some(LaneRecord {
            left: Some(left), ..
        }) => Verdict::Left {
            why: left.why.in_words().to_owned(),
        },
        Some(_) => Verdict::Member,
    }
}

impl Answerer for RpcHandlers {
    type Caller = Pass;

    fn greet(&self, peer: &PeerId, hello: &Hello) -> (LaneResponse, Option<Pass>) {
        let record = match self.records.get(hello.lane) {
            Ok(record) => record,
            Err(reason) => return (refused(reason), None),
        };
        let record = record.as_deref();
        // A lane speaks for itself alone, or it might have another one barred.
        if record.is_some_and(|record| record.peer != peer.0) {
            return (refused("this is not your lane"), None);
        }
        if let Some(record) = record {
            self.core
                .run_registry
                .set_barred(record.lane, &record.barred);
        }
        self.core.stamps.hear(hello.stamp);
        let heard = self.core.run_registry.hear(hello);
        if let Some(conflict) = heard.conflict {
            self.settle(hello, conflict, record);
        }
        let standing = Standing {
            lane: self.core.identity.lane,
            epoch: self.core.identity.epoch,
            verdict: match self.core.run_registry.is_parted(hello.lane, hello.run) {
                true => Verdict::Parted,
                false => verdict(hello, record),
            },
            ticket: heard.ticket,
            applied: *self.core.consensus.applied().borrow(),
            stamp: self.core.stamps.newest(),
            run: self.core.run,
            seated: heard.seated,
            time: self.core.time.report(),
            started: self.started,
        };
        let pass = Pass::new(&self.core.run_registry, hello.lane, hello.run);
        (LaneResponse::Standing(standing), Some(pass))
    }

    async fn answer(
        self: Arc<Self>,
        peer: PeerId,
        caller: Option<Arc<Pass>>,
        class: StreamClass,
        ask: LaneRequest,
    ) -> LaneResponse {
        // Whoever has left the store learns that, and nothing else.
        if self.core.contacts.has_left(&peer) && !matches!(ask, LaneRequest::Join(_)) {
            return refused("this lane has left the store");
        }
        match (class, ask) {
            // Boxed, like what is asked seldom below: every answer would have its size.
            (StreamClass::Join, LaneRequest::Join(request)) => {
                Box::pin(self.join(&peer, request)).await
            }
            (StreamClass::Join, _) | (_, LaneRequest::Join(_) | LaneRequest::Standing(_)) => {
                refused("not on this stream")
            }
            (_, LaneRequest::WhichRun { lane }) => {
                LaneResponse::Run(self.core.run_registry.seen(lane))
            }
            (class, ask) => {
                let Some(caller) = caller else {
                    return refused("whoever asks says first which process it is");
                };
                match self
                    .core
                    .run_registry
                    .admits_in_time(caller.lane, caller.run)
                    .await
                {
                    true => self.answer_sibling(peer, caller.lane, class, ask).await,
                    false => refused("another process of your lane is dealt with"),
                }
            }
        }
    }
}

impl RpcHandlers {
    async fn answer_sibling(
        &self,
        peer: PeerId,
        lane: LaneId,
        class: StreamClass,
        ask: LaneRequest,
    ) -> LaneResponse {
        match ask {
            LaneRequest::Raft(request) => {
                let request = Bytes::from(request.into_vec());
                let answer = self.core.consensus.handle(class, request).await;
                LaneResponse::Raft(ByteBuf::from(answer.to_vec()))
            }
            LaneRequest::Heads => LaneResponse::Heads(self.core.journal.heads()),
            LaneRequest::Entries { lane, from } => self.entries(lane, from),
            LaneRequest::Copy { entries } => self.copy(entries).await,
            LaneRequest::Propose(payload) => self.propose(payload.into_vec()).await,
            LaneRequest::Contacts { known } => {
                self.core.contacts.merge(&known);
                LaneResponse::Contacts {
                    known: self.core.contacts.all(),
                }
            }
            LaneRequest::AskApproval(asked) => {
                self.approvals.hear(lane, peer, asked.map(|asked| *asked));
                LaneResponse::ApprovalShown
            }
            LaneRequest::Approve { id, by } => Box::pin(self.approve(lane, &id, by)).await,
            LaneRequest::Print(paper) => match Box::pin(self.print.take(paper)).await {
                Ok(()) => LaneResponse::PaperKept,
                Err(why) => refused(why),
            },
            LaneRequest::Join(_) | LaneRequest::Standing(_) | LaneRequest::WhichRun { .. } => {
                refused("not on this stream")
            }
        }
    }

    /// Carries out what this lane asks for, on the word of a lane of the store.
    async fn approve(&self, lane: LaneId, id: &str, by: Approver) -> LaneResponse {
        let found = self.core.state.read(|tables| {
            let store = StoreView::new(tables);
            Ok::<_, TableError>((store.lane(lane)?, store.settings().language))
        });
        match found {
            Ok(Ok((Some(record), language))) if record.is_member() => {
                let approved = self.approvals.approved(id, by, record.number, language);
                LaneResponse::Approved {
                    refused: approved.await,
                }
            }
            Ok(Ok(_)) => refused("your lane is not known here yet"),
            Ok(Err(error)) => refused(error),
            Err(error) => refused(error),
        }
    }

    /// Has the store decide which of two runs of a lane goes on.
    fn settle(&self, hello: &Hello, conflict: RunConflict, record: Option<&LaneRecord>) {
        let RunConflict { keeps, bars } = conflict;
        if record.is_none_or(|record| record.barred.contains(&bars)) {
            return;
        }
        let (proposer, lane) = (self.core.proposer.clone(), hello.lane);
        providers::spawn(async move {
            let command = Proposal::Bar { lane, keeps, bars };
            match proposer.propose(&command, BAR_LIMIT).await {
                Ok(outcome) => {
                    tracing::warn!(?outcome, "lane {} runs twice", lane.short());
                }
                Err(error) => tracing::warn!(%error, "lane {} runs twice", lane.short()),
            }
        });
    }

    fn entries(&self, lane: LaneId, from: ledger::Seq) -> LaneResponse {
        const ENTRIES_MAX: usize = 500;
        const BYTES_MAX: usize = 256 * 1024;
        // What lies behind the head is not durable yet.
        let end = self.core.journal.head(lane).next_seq;
        match self
            .core
            .journal
            .read(lane, from.clamp(1, end), ENTRIES_MAX, BYTES_MAX)
        {
            Ok(entries) => LaneResponse::Entries(
                entries
                    .into_iter()
                    .filter(|entry| entry.seq < end)
                    .collect(),
            ),
            Err(error) => refused(error),
        }
    }

    async fn copy(&self, entries: Vec<Entry>) -> LaneResponse {
        // Only this lane writes its own journal, whatever anybody claims to hold of it.
        if entries.iter().any(|e| e.lane == self.core.identity.lane) {
            return refused("a lane takes no copies of its own journal");
        }
        if planted::every(5, "copy-acknowledged-unwritten") {
            let next = entries.iter().map(|entry| (entry.lane, entry.seq + 1));
            return LaneResponse::Copied {
                next: next.collect(),
            };
        }
        self.core.stamps.see(&entries);
        match self.core.journal.store_copies(entries).await {
            Ok(next) => LaneResponse::Copied { next },
            Err(error) => {
                tracing::warn!(%error, "copies were not stored");
                refused(error)
            }
        }
    }

    async fn propose(&self, payload: Vec<u8>) -> LaneResponse {
        if let Err(error) = Proposal::decode(&payload) {
            return refused(error);
        }
        match self.core.consensus.propose(payload).await {
            Ok(outcome) => LaneResponse::Proposed(ByteBuf::from(outcome)),
            Err(ProposeError::NotLeader { leader }) => LaneResponse::NotLeader {
                leader: leader.map(|member| member.peer),
            },
            Err(error) => refused(error),
        }
    }

    async fn join(&self, peer: &PeerId, request: JoinRequest) -> LaneResponse {
        match self.admit(peer, &request).await {
            Ok(welcome) => {
                tracing::info!(lane = %request.lane.short(), name = request.lane_name, "a lane joined");
                LaneResponse::Welcome(welcome)
            }
            Err(reason) => {
                tracing::warn!(%peer, reason, "a join was refused");
                LaneResponse::JoinRefused(JoinRefusal { reason })
            }
        }
    }

    async fn admit(&self, peer: &PeerId, request: &JoinRequest) -> Result<Welcome, String> {
        let invitation = self
            .core
            .state
            .read(|tables| StoreView::new(tables).invitation(request.invitation));
        let invitation = invitation
            .map_err(|e| e.to_string())?
            .map_err(|e| e.to_string())?
            .ok_or(JOIN_REFUSED)?;
        let key = &invitation.code_hash;
        let me = self.core.network.local_peer();
        let expected = proof(key, Side::Joining, peer, &me, request.lane);
        if !proof_matches(&expected, &request.proof) {
            return Err(JOIN_REFUSED.to_owned());
        }
        let version = self
            .core
            .state
            .read(|tables| StoreView::new(tables).cluster_version());
        let version = version
            .map_err(|e| e.to_string())?
            .map_err(|e| e.to_string())?;
        if request.supports < version {
            return Err(OLDER_RELEASE.to_owned());
        }
        let command = Proposal::Admit {
            invitation: request.invitation,
            lane: request.lane,
            lane_name: request.lane_name.clone(),
            peer: peer.0.clone(),
            now_ms: self.core.clock.wall_ms(),
        };
        let outcome = self.core.proposer.propose(&command, ADMIT_LIMIT).await;
        match outcome.map_err(|e| e.to_string())? {
            Outcome::Admitted { node, number } => Ok(Welcome {
                store: self.core.identity.store,
                store_name: self.core.identity.store_name.clone(),
                epoch: self.core.identity.epoch,
                node,
                number,
                members: self.core.contacts.all(),
                hq: self.core.identity.hq_url.clone().zip(self.hq_token.clone()),
                proof: proof(key, Side::Store, peer, &me, request.lane),
            }),
            Outcome::Refused { reason } => Err(reason),
            other => Err(format!("The store answered {other:?}.")),
        }
    }
}
