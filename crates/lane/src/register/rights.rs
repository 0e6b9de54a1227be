//! This lane's dealings with the store about what is scarce: it asks for shares, keeps them and returns them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use consensus::RaftStatus;
use ledger::{Entry, Fact, Grant, LaneId, Outcome, Proposal, StoreView, TableError, Wallet, Want};
use providers::timeout;
use sale::{Event, Lookups, Right, Scarce, Share};

use crate::register::RegisterHandle;
use crate::register::inputs::Input;
use crate::{Core, LaneError};

/// How long a request goes on after its command has stopped waiting, so that a second try finds the share.
const CLAIM_LIMIT: Duration = Duration::from_secs(2);
/// The most entries of one lane that travel with a request.
const ENTRIES_MAX: usize = 64;
const ENTRIES_BYTES_MAX: usize = 128 * 1024;
/// The shortest time between two looks at the shares.
const REVIEW_EVERY: Duration = Duration::from_millis(200);
/// After this long without an entry, the last customer has their change and their receipt.
const IDLE_FOR: Duration = Duration::from_secs(5);

fn votes_alone(raft: &RaftStatus) -> bool {
    raft.voters.iter().eq([&raft.me]) && raft.failed.is_none()
}

fn leads_alone(raft: &RaftStatus) -> bool {
    raft.is_leader && votes_alone(raft)
}

/// Whether it is no use asking the store.
pub fn is_cut_off(raft: &RaftStatus) -> bool {
    !raft.has_quorum && !votes_alone(raft)
}

/// Clones share the wallet.
#[derive(Clone)]
pub struct RightsClient {
    core: Core,
    wallet: Arc<Mutex<Wallet>>,
    round_trips: Arc<Mutex<(u64, Duration)>>,
}

impl RightsClient {
    pub fn new(core: Core) -> RightsClient {
        let wallet = Wallet::new(core.journal.head(core.identity.lane).next_seq);
        RightsClient {
            core,
            wallet: Arc::new(Mutex::new(wallet)),
            round_trips: Arc::default(),
        }
    }

    pub fn wallet(&self) -> MutexGuard<'_, Wallet> {
        self.wallet.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What this lane can spend now.
    pub fn shares(&self) -> Vec<Share> {
        self.wallet().shares(self.now_ms())
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.core.clock.monotonic().as_millis()).unwrap_or(u64::MAX)
    }

    /// Takes off what a decision drew. If its events are never journalled, those units go back with their shares.
    pub fn spend(&self, events: &[Event]) {
        for event in events {
            if let Event::RightsHeld { drawn, .. } = event {
                self.wallet().spend(drawn, self.now_ms());
            }
        }
    }

    /// Asks the store for rights, and waits for other lanes no longer than `limit`.
    pub async fn fetch(&self, rights: Vec<Right>, limit: Duration, lookups: &mut Lookups) {
        if rights.is_empty() {
            return;
        }
        let began = self.core.clock.monotonic();
        let wants: Vec<Want> = rights
            .iter()
            .map(|right| self.wallet().ask(right.clone(), self.now_ms()))
            .collect();
        let claim = providers::spawn(self.clone().claim(wants));
        // The only voter waits for nothing but its own disk.
        let limit = if leads_alone(&self.core.consensus.status().borrow()) {
            CLAIM_LIMIT
        } else {
            limit
        };
        let answered = async {
            let (index, grants) = claim.await.ok()??;
            let mut is_short = false;
            for (right, grant) in rights.into_iter().zip(grants) {
                if let Some(shortage) = grant.shortage {
                    planted::sometimes!("a right is denied");
                    is_short = true;
                    lookups.denied(right.what, shortage);
                }
            }
            // Knowing what the store knew, the register can tell the cashier what is left.
            self.core
                .consensus
                .applied()
                .wait_for(|applied| !is_short || *applied >= index)
                .await
                .ok()
                .map(drop)
        };
        if timeout(self.core.clock.as_ref(), limit, answered)
            .await
            .is_none()
        {
            planted::sometimes!("a command stops waiting for a right");
        }
        let (count, waited) = &mut *self
            .round_trips
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        *count += 1;
        *waited += self.core.clock.monotonic() - began;
    }

    async fn claim(self, wants: Vec<Want>) -> Option<(u64, Vec<Grant>)> {
        let lane = self.core.identity.lane;
        let taken_over = wants.iter().filter_map(|want| match want.share.right.what {
            Scarce::OpenSale { lane, .. } => Some(lane),
            _ => None,
        });
        // What cannot be read is left to the ingestor, which reports it.
        let entries = taken_over
            .chain([lane])
            .flat_map(|lane| self.unapplied(lane).unwrap_or_default())
            .collect();
        let claim = Proposal::Claim {
            lane,
            entries,
            wants: wants.clone(),
        };
        let granted = match self.core.proposer.propose(&claim, CLAIM_LIMIT).await {
            Ok(Outcome::Granted { index, grants }) => Some((index, grants)),
            _ => None,
        };
        for (place, want) in wants.iter().enumerate() {
            let grant = granted.as_ref().and_then(|(_, grants)| grants.get(place));
            self.wallet().answered(want, grant, self.now_ms());
        }
        granted
    }

    fn unapplied(&self, lane: LaneId) -> Result<Vec<Entry>, LaneError> {
        let record = self
            .core
            .state
            .read(|tables| StoreView::new(tables).lane(lane))??;
        let (from, end) = (
            record.map_or(1, |record| record.head.next_seq),
            self.core.journal.head(lane).next_seq,
        );
        let mut entries = self
            .core
            .journal
            .read(lane, from, ENTRIES_MAX, ENTRIES_BYTES_MAX)?;
        entries.retain(|entry| entry.seq < end);
        Ok(entries)
    }

    /// Waits, for `limit` at most, until this lane has applied all that the store has agreed on by now.
    pub async fn catch_up(&self, limit: Duration) {
        let current = async {
            loop {
                if let Some((index, _)) = self.clone().claim(Vec::new()).await {
                    return drop(
                        self.core
                            .consensus
                            .applied()
                            .wait_for(|applied| *applied >= index)
                            .await,
                    );
                }
                self.core.clock.sleep(REVIEW_EVERY).await;
            }
        };
        timeout(self.core.clock.as_ref(), limit, current).await;
    }

    /// Returns idle shares, asks ahead for those that run low, gives up a sale that was taken over, and reverses
    /// what was charged for it too late.
    pub async fn run(self, register: RegisterHandle) {
        let mut raft = self.core.consensus.status();
        loop {
            // A lane that is cut off keeps what it has.
            if raft.borrow_and_update().has_quorum
                && let Err(error) = self.review(&register).await
            {
                tracing::warn!(%error, "this lane's shares were not looked at");
            }
            let is_at_rest = self.wallet().is_at_rest();
            self.core.clock.sleep(REVIEW_EVERY).await;
            if is_at_rest && raft.changed().await.is_err() {
                return;
            }
        }
    }

    /// Voids this lane's duplicate receipts, when its register has been idle for a while.
    pub async fn void_duplicates(self, register: RegisterHandle) {
        loop {
            let before = register.state.borrow().seq;
            self.core.clock.sleep(IDLE_FOR).await;
            if register.state.borrow().seq != before
                || !self.core.consensus.status().borrow().has_quorum
            {
                continue;
            }
            let found = self
                .core
                .state
                .read(|tables| StoreView::new(tables).duplicates(self.core.identity.lane));
            for duplicate in found.into_iter().flatten().flat_map(BTreeMap::into_values) {
                if let Err(problem) = register.decided(Input::Duplicate(duplicate)).await {
                    tracing::debug!(?problem, "a duplicate receipt was not voided yet");
                }
            }
        }
    }

    async fn review(&self, register: &RegisterHandle) -> Result<(), LaneError> {
        let (lane, state) = (self.core.identity.lane, register.state.borrow().clone());
        if state.stopped.is_some() {
            return Ok(());
        }
        let (is_taken, stray, shares, wants) = self.core.state.read(|tables| {
            let store = StoreView::new(tables);
            let taker = state
                .register
                .cart
                .as_ref()
                .map(|cart| store.taker(&cart.handover()))
                .transpose()?;
            let mut wallet = self.wallet();
            // Only then does the store know of everything that this lane has done already.
            let is_applied = store
                .lane(lane)?
                .is_some_and(|record| record.head == self.core.journal.head(lane));
            if is_applied {
                wallet.forget_returned();
            }
            Ok::<_, TableError>((
                taker.flatten().is_some(),
                store.stray_charge(lane)?.filter(|_| is_applied),
                wallet.review(&store, lane, self.now_ms())?,
                wallet.top_ups(&store, self.now_ms())?,
            ))
        })??;
        if !wants.is_empty() {
            planted::sometimes!("a share is topped up");
            providers::spawn(self.clone().claim(wants));
        }
        if is_taken {
            planted::sometimes!("a lane learns that its sale was taken over");
            // If it fails, it is tried again with the next look.
            drop(register.decided(Input::Surrender).await);
        }
        if let Some(stray) = stray.filter(|_| !planted::is("stray-charge-kept")) {
            planted::sometimes!("a stray charge is reversed");
            drop(register.decided(Input::Stray(Box::new(stray))).await);
        }
        // The register writes this after any decision that has seen those shares.
        if !shares.is_empty()
            && !planted::is("shares-never-returned")
            && let Some(written) = register
                .write(vec![Fact::SharesReturned {
                    shares: shares.clone(),
                }])
                .await
        {
            planted::sometimes!("a share is returned");
            written?;
            self.wallet().set_returned(&shares);
        }
        Ok(())
    }
}

impl crate::Lane {
    /// How often commands have had to ask the store for a right since this process started, and how long they waited.
    pub fn round_trips(&self) -> (u64, Duration) {
        let counted = &self.shared.register.sources.rights.round_trips;
        *counted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
