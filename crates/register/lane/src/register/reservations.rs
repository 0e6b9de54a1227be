//! Manages this lane's shares of limited resources, such as gift card balances. A share is the part of a
//! resource that this lane may spend. This module requests shares from the store, holds them and returns
//! them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use consensus::RaftStatus;
use itertools::Itertools;
use ledger::{Entry, Fact, Grant, LaneId, Outcome, Proposal, ShareRequest, StoreView, Wallet};
use model::{CartEvent, Event, LimitedResource, Reservation, Share, Shortage};
use parking_lot::{Mutex, MutexGuard};
use replica::LaneError;
use sale::Lookups;

use super::handle::RegisterHandle;
use super::inputs::Input;
use crate::shared::Core;

/// The timeout for claiming a share. The claim keeps running after the command has stopped waiting, so that
/// the share is available when the cashier retries.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(3);
const CLAIM_RETRY_DELAY: Duration = Duration::from_millis(100);
/// How long a denial answers the retries of a command that stopped waiting for it.
const DENIAL_LIFETIME_MS: u64 = 3_000;
/// How long any command may wait for the only voter's own disk.
const SLOW_DISK_WAIT_MAX: Duration = Duration::from_secs(2);
/// The maximum number of entries per lane that are sent along with a claim.
const ENTRIES_MAX: usize = 64;
const ENTRIES_BYTES_MAX: usize = 128 * 1024;
/// The maximum number of absent lanes whose entries are sent too.
const ABSENT_LANES_MAX: usize = 3;
/// The minimum interval between checks for shares to return or top up.
const REVIEW_INTERVAL: Duration = Duration::from_millis(200);
/// How long the journal must be unchanged before the register counts as idle. By then, the last customer has
/// their change and receipt.
const IDLE_THRESHOLD: Duration = Duration::from_secs(5);

fn is_sole_leader(raft: &RaftStatus) -> bool {
    raft.is_leader && raft.voters.iter().eq([&raft.me]) && raft.failed.is_none()
}

impl Core {
    /// Returns what a command may spend, given this lane's `shares`.
    pub(crate) fn reservations<'a>(
        &self,
        shares: &'a [Share],
        store: &StoreView<'_>,
    ) -> sale::Reservations<'a> {
        let raft = self.raft.borrow();
        let missing = store.defer_error(store.missing_lanes());
        // Until its first snapshot arrives, a lane does not know why the epoch was started.
        let newest = self.replica.newest_epoch();
        let is_unknown = newest != ledger::Epoch::FIRST && raft.applied <= newest.base();
        let is_unsure = self.replica.watch_custody().borrow().is_unsure;
        let is_in_doubt = is_unknown || is_unsure || missing.is_some_and(|lanes| !lanes.is_empty());
        // The epoch that repairs diverged states has no lineage, but no manager has accepted its risk either.
        let is_unjoined = is_in_doubt
            && store
                .defer_error(store.absent_since_opening())
                .is_some_and(|lanes| !lanes.is_empty());

        sale::Reservations::from_shares(shares, self.replica.is_offline())
            .at_accepted_risk(is_in_doubt && !failpoints::is("missing-lane-risk-not-capped"))
            .provisional(self.replica.lineage().is_provisional() || is_unjoined || is_unsure)
    }
}

/// Claims and returns reservations for this lane. Clones use the same wallet.
#[derive(Clone)]
pub struct ReservationClient {
    core: Core,
    wallet: Arc<Mutex<Wallet>>,
    pub round_trips: Arc<Mutex<(u64, Duration)>>,
    /// The latest denials, with the times at which they expire. On a slow network, each one arrives too late for
    /// its own command.
    denials: Arc<Mutex<BTreeMap<LimitedResource, (Shortage, u64)>>>,
}

impl ReservationClient {
    pub fn new(core: Core) -> ReservationClient {
        let wallet = Wallet::new(core.own_head().next_seq);
        ReservationClient {
            core,
            wallet: Arc::new(Mutex::new(wallet)),
            round_trips: Arc::default(),
            denials: Arc::default(),
        }
    }

    pub fn wallet(&self) -> MutexGuard<'_, Wallet> {
        let mut wallet = self.wallet.lock();
        wallet.enter_epoch(self.core.replica.newest_epoch());
        wallet
    }

    /// Returns the shares that this lane can spend now.
    pub fn shares(&self) -> Vec<Share> {
        self.wallet().spendable_shares(self.now_ms())
    }

    fn now_ms(&self) -> u64 {
        self.core.time.lease_time_ms()
    }

    /// Reduces this lane's shares by the units that `events` reserved. If the events are never journaled, the
    /// store gets the units back when the shares are returned.
    pub fn spend_shares(&self, events: &[Event]) {
        for event in events {
            if let Event::Cart(CartEvent::ReservationsHeld { drawn, .. }) = event {
                self.wallet().spend(drawn, self.now_ms());
            }
        }
    }

    /// Requests reservations from the store, waiting at most `limit` for other lanes.
    pub async fn fetch(
        &self,
        reservations: Vec<Reservation>,
        limit: Duration,
        lookups: &mut Lookups,
    ) {
        if reservations.is_empty() {
            return;
        }
        let began = self.core.clock.monotonic_time();
        tokio::select! {
            biased;
            () = self.claim_until(began + limit, reservations.clone(), lookups) => {}
            () = self.wait_until_cut_off() => {}
            () = self.wait_until_overdue(limit) => {
                failpoints::sometimes!("a command stops waiting for a reservation");
                self.recall_denials(reservations, lookups);
            }
        }
        let (count, waited) = &mut *self.round_trips.lock();
        *count += 1;
        *waited += self.core.clock.monotonic_time() - began;
    }

    fn remember_denial(&self, resource: &LimitedResource, grant: &Grant) {
        let now_ms = self.now_ms();
        let mut denials = self.denials.lock();
        denials.retain(|other, (_, until_ms)| other != resource && now_ms < *until_ms);

        if let Some(holder @ (Shortage::AtLane(_) | Shortage::OnTicket(_))) = &grant.shortage {
            denials.insert(
                resource.clone(),
                (holder.clone(), now_ms + DENIAL_LIFETIME_MS),
            );
        }
    }

    fn recall_denials(&self, wanted: Vec<Reservation>, lookups: &mut Lookups) {
        for Reservation { resource, .. } in wanted {
            if let Some((shortage, until_ms)) = self.denials.lock().remove(&resource)
                && self.now_ms() < until_ms
            {
                lookups.record_shortage(resource, shortage);
            }
        }
    }

    /// Claims reservations and records their shortages. Until `deadline`, repeats a claim that was refused, as it
    /// is while a new epoch replays the journals, or whose epoch has ended.
    async fn claim_until(
        &self,
        deadline: Duration,
        mut wanted: Vec<Reservation>,
        lookups: &mut Lookups,
    ) {
        let core = &self.core;
        let mut is_retry = false;

        loop {
            let epoch = core.replica.newest_epoch();
            let start = |reservation| self.wallet().start_request(reservation, self.now_ms());
            let requests = Vec::from_iter(wanted.iter().cloned().map(start));
            // A claim whose task was canceled counts as unanswered.
            let answer = providers::spawn(self.clone().claim(requests))
                .await
                .ok()
                .flatten();

            if let Some((index, grants)) = answer
                && core.replica.newest_epoch() == epoch
            {
                let mut is_short = false;
                for (mut reservation, grant) in std::mem::take(&mut wanted).into_iter().zip(grants)
                {
                    let Some(shortage) = grant.shortage else {
                        continue;
                    };
                    if is_retry && shortage == Shortage::Unavailable {
                        // An earlier attempt may hold the units, in a share that this lane is about to return.
                        reservation.units -= grant.units;
                        wanted.push(reservation);
                    } else {
                        failpoints::sometimes!("a reservation is denied");
                        is_short = true;
                        lookups.record_shortage(reservation.resource, shortage);
                    }
                }

                // Once this lane has applied the claim, the register can tell the cashier what is left.
                if is_short {
                    let mut applied = core.replica.watch_applied_index();
                    drop(applied.wait_for(|applied| *applied >= index).await);
                }
            }

            if wanted.is_empty() || core.clock.monotonic_time() + CLAIM_RETRY_DELAY >= deadline {
                return;
            }
            core.clock.sleep(CLAIM_RETRY_DELAY).await;
            is_retry = true;
        }
    }

    /// Completes when this lane has gone offline.
    async fn wait_until_cut_off(&self) {
        let mut custody = self.core.replica.watch_custody();
        drop(custody.wait_for(|status| status.is_offline).await);
    }

    /// Completes when a command must stop waiting for its claim, which is normally after `limit`.
    ///
    /// The only voter needs just its own disk to grant a claim. It waits longer for a disk that is slow, but
    /// not for one that rejects writes.
    async fn wait_until_overdue(&self, limit: Duration) {
        let clock = &self.core.clock;
        let replica = &self.core.replica;
        clock.sleep(limit).await;

        // A leader that has put its vote aside, or has heard of a newer epoch, is not waiting for its disk.
        if !replica.is_leading_alone() {
            return;
        }

        let mut raft = replica.watch_status();
        let mut rejected_writes = replica.watch_rejected_writes();
        tokio::select! {
            biased;
            _ = raft.wait_for(|raft| !is_sole_leader(raft)) => {}
            _ = rejected_writes.wait_for(|writes| *writes > 0),
                if !failpoints::is("scan-waits-for-full-disk") => {}
            () = clock.sleep(SLOW_DISK_WAIT_MAX.saturating_sub(limit)) => {}
        }
    }

    async fn claim(self, share_requests: Vec<ShareRequest>) -> Option<(u64, Vec<Grant>)> {
        self.claim_with(share_requests, &[]).await
    }

    /// Makes a claim that also carries the unapplied entries of `others`.
    async fn claim_with(
        &self,
        share_requests: Vec<ShareRequest>,
        others: &[LaneId],
    ) -> Option<(u64, Vec<Grant>)> {
        let lane = self.core.identity.lane;
        let taken_over =
            share_requests
                .iter()
                .filter_map(|want| match want.share.reservation.resource {
                    LimitedResource::OpenSale { lane, .. } => Some(lane),
                    _ => None,
                });

        // Skip unreadable lanes and entries here. The ingestor reads them too and reports the error.
        let entries = taken_over
            .chain(others.iter().copied())
            .chain(self.absent_lanes_with_news().unwrap_or_default())
            .chain([lane])
            .unique()
            .flat_map(|lane| self.unapplied_entries(lane).unwrap_or_default())
            .collect();

        let claim = Proposal::Claim {
            lane,
            entries,
            requests: share_requests.clone(),
        };
        let granted = match self.core.replica.propose(&claim, CLAIM_TIMEOUT).await {
            Ok(Outcome::Granted { index, grants }) => Some((index, grants)),
            _ => None,
        };

        for (place, want) in share_requests.iter().enumerate() {
            let grant = granted.as_ref().and_then(|(_, grants)| grants.get(place));
            self.wallet().finish_request(want, grant, self.now_ms());
            if let Some(grant) = grant {
                self.remember_denial(&want.share.reservation.resource, grant);
            }
        }
        granted
    }

    /// Returns the lanes that cannot offer their last entries to the store themselves. The resource may have been
    /// issued in one that this lane has just downloaded.
    fn absent_lanes_with_news(&self) -> Result<Vec<LaneId>, LaneError> {
        let core = &self.core;
        let absent = core.replica.lanes()?.into_iter().filter(|it| {
            let has_news = core.journal.head(it.lane).next_seq > it.head.next_seq;
            has_news && it.lane != core.identity.lane && !core.replica.can_reach(it)
        });
        Ok(absent.map(|it| it.lane).take(ABSENT_LANES_MAX).collect())
    }

    fn unapplied_entries(&self, lane: LaneId) -> Result<Vec<Entry>, LaneError> {
        let record = self.core.state.view(|store| store.lane(lane))?;
        let from = record.map_or(1, |record| record.head.next_seq);
        Ok(self
            .core
            .replica
            .read_signed(lane, from, ENTRIES_MAX, ENTRIES_BYTES_MAX)?)
    }

    /// Waits up to `limit` for this lane to apply everything the store has committed so far.
    pub async fn catch_up(&self, limit: Duration) {
        self.core.timeout(limit, self.apply_committed(&[])).await;
    }

    /// Offers the unapplied entries of this lane and of `others`, and waits until this lane has applied the result.
    pub(super) async fn apply_committed(&self, others: &[LaneId]) {
        loop {
            if let Some((index, _)) = self.claim_with(Vec::new(), others).await {
                let mut applied = self.core.replica.watch_applied_index();
                return drop(applied.wait_for(|applied| *applied >= index).await);
            }
            self.core.clock.sleep(REVIEW_INTERVAL).await;
        }
    }

    /// Runs the background task that periodically does the following:
    ///
    /// - Returns idle shares and tops up low shares.
    /// - Gives up the open sale if another lane has taken it over.
    /// - Reverses any card charge made for that sale after the takeover.
    pub async fn run(self, register: RegisterHandle) {
        let mut wakeups = self.core.replica.wakeups();
        loop {
            // An offline lane keeps its shares.
            let mut has_work = false;
            if self.core.has_quorum() {
                has_work = self.review(&register).await.unwrap_or_else(|error| {
                    tracing::warn!(%error, "failed to review this lane's shares");
                    true
                });
            }

            has_work |= !self.wallet().is_idle();
            wakeups.next_turn(REVIEW_INTERVAL, has_work).await;
        }
    }

    /// Voids this lane's duplicate receipts and gives up its obsolete tickets, once the register has been idle for a while.
    /// The leader also does so for lanes that have left.
    pub async fn remove_duplicates(self, register: RegisterHandle) {
        loop {
            let before = register.state.borrow().seq;
            self.core.clock.sleep(IDLE_THRESHOLD).await;
            if register.state.borrow().seq != before || !self.core.has_quorum() {
                continue;
            }

            let is_leader = self.core.replica.watch_status().borrow().is_leader;
            let found = self.core.state.view(|store| {
                let lane = self.core.identity.lane;
                let mut receipts = store.pending_duplicates(lane)?;
                if is_leader {
                    receipts.extend(store.orphaned_duplicates()?);
                }
                let tickets = store.obsolete_tickets(lane, is_leader)?.into_iter();

                let mut found = Vec::from_iter(receipts.into_values().map(Input::Duplicate));
                found.extend(tickets.map(Input::SurrenderTicket));

                // An entry that the store has not applied yet may have reversed a payment.
                let applied = store.lane(lane)?.map(|record| record.head);
                if !found.is_empty() && applied != Some(self.core.own_head()) {
                    register.flush_signal.mark_due(before);
                    found.clear();
                }
                Ok(found)
            });
            // If the state is unreadable, the duplicates stay pending until the next round.
            for input in found.into_iter().flatten() {
                if let Err(problem) = register.submit(input).await {
                    tracing::debug!(?problem, "a duplicate was not removed yet");
                }
            }
        }
    }

    /// Returns whether the review must be repeated even if nothing changes.
    async fn review(&self, register: &RegisterHandle) -> Result<bool, LaneError> {
        let lane = self.core.identity.lane;
        let state = register.state.borrow().clone();
        if state.stopped.is_some() {
            return Ok(true);
        }
        let (is_taken, stray, shares, share_requests) = self.core.state.view(|store| {
            let taken_over_by = state
                .register
                .cart
                .as_ref()
                .map(|cart| store.takeover_lane(cart.id, cart.takeovers))
                .transpose()?;
            let mut wallet = self.wallet();
            // The store's data about this lane is complete only when it has applied this lane's whole
            // journal.
            let is_applied = store
                .lane(lane)?
                .is_some_and(|record| record.head == self.core.own_head());
            if is_applied {
                wallet.forget_returned();
            }
            let stray = store.next_stray_charge(lane)?;
            if stray.is_some() {
                register.flush_signal.mark_due(state.seq);
            }
            Ok((
                taken_over_by.flatten().is_some(),
                if is_applied { stray } else { None },
                wallet.shares_to_return(store, lane, self.now_ms())?,
                wallet.start_top_ups(store, self.now_ms())?,
            ))
        })?;
        let has_work = is_taken || stray.is_some();

        if !share_requests.is_empty() {
            failpoints::sometimes!("a share is topped up");
            providers::spawn(self.clone().claim(share_requests));
        }
        if is_taken {
            failpoints::sometimes!("a lane learns that its sale was taken over");
            // If this fails, the next review retries it.
            drop(register.submit(Input::Surrender).await);
        }
        if let Some(stray) = stray
            && !failpoints::is("stray-charge-kept")
        {
            failpoints::sometimes!("a stray charge is reversed");
            drop(register.submit(Input::StrayCharge(Box::new(stray))).await);
        }
        // Return the shares through the register, so that the entry is journaled after every command that
        // could have spent them.
        if !shares.is_empty()
            && !failpoints::is("shares-never-returned")
            && let Some(written) = register
                .write_facts(vec![Fact::SharesReturned {
                    shares: shares.clone(),
                }])
                .await
        {
            failpoints::sometimes!("a share is returned");
            written?;
            self.wallet().mark_returned(&shares);
        }
        Ok(has_work)
    }
}
