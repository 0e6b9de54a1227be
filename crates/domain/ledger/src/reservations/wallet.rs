//! A lane's side of escrow: the shares of limited resources that the current process may spend.
//!
//! A wallet is never persisted. A process starts with no shares, so restoring or cloning a disk cannot cause
//! anything to be spent twice.
//!
//! A share is a lease that starts at the time of the request. The holder stops using the share shortly before
//! the lease expires, and the store allows it to be written off shortly after the lease expires. All times
//! come from a monotonic clock that keeps counting while the machine is suspended.

use std::collections::{BTreeMap, BTreeSet};

use catalog::ResourceKind;
use model::{LaneId, LimitedResource, Reservation, Share, ShareId};

use crate::{Epoch, Grant, Holder, Result, Seq, ShareRequest, StoreView};

/// How long an idle share of an offer is retained. This is also the window for prefetching: a lane prefetches
/// as many units of an offer as it used during the last window.
const OFFER_IDLE_MS: u64 = 30_000;
/// How long an idle share of a resource other than an offer is retained, so that the cashier can retry.
const SHARE_IDLE_MS: u64 = 5_000;
/// How long an idle share of a nearly exhausted offer is retained. This is just long enough for the
/// requesting command to use it.
const LAST_UNITS_IDLE_MS: u64 = 250;

/// The assumed maximum clock drift, as the denominator of a fraction: 20 means 5%.
const DRIFT_ONE_IN: u64 = 20;

fn lease_ms(kind: ResourceKind) -> u64 {
    match kind {
        ResourceKind::Offer => 4 * OFFER_IDLE_MS,
        _ => 3 * SHARE_IDLE_MS,
    }
}

/// Returns the time from a grant until the holder is guaranteed to have stopped spending the share, allowing
/// for clock drift.
pub fn lease_expiry_ms(kind: ResourceKind) -> u64 {
    lease_ms(kind) + lease_ms(kind) / DRIFT_ONE_IN
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Lease {
    share: Share,
    used_ms: u64,
    ends_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Wallet {
    last: ShareId,
    /// The epoch in which the shares were requested.
    epoch: Epoch,
    /// The current leases. A fully spent share is retained until the store has had time to apply the
    /// spending.
    leases: Vec<Lease>,
    /// The requests in flight and the times they were sent.
    in_flight: BTreeMap<ShareId, u64>,
    /// Shares that are recorded as returned in a journal entry that the store has not applied yet.
    returned: BTreeSet<ShareId>,
    /// When and how much this lane recently spent from each offer.
    uses: BTreeMap<LimitedResource, Vec<(u64, i64)>>,
}

impl Wallet {
    /// Creates an empty wallet. `started` is the sequence number of this process's start entry.
    pub fn new(started: Seq) -> Wallet {
        Wallet {
            last: ShareId { started, number: 0 },
            epoch: Epoch::FIRST,
            leases: Vec::new(),
            in_flight: BTreeMap::new(),
            returned: BTreeSet::new(),
            uses: BTreeMap::new(),
        }
    }

    /// Drops all shares if `epoch` is new, because that epoch may not know about them.
    pub fn enter_epoch(&mut self, epoch: Epoch) {
        if std::mem::replace(&mut self.epoch, epoch) != epoch {
            self.release_all();
        }
    }

    /// Returns the shares that can be spent at `now_ms`.
    pub fn spendable_shares(&self, now_ms: u64) -> Vec<Share> {
        self.leases
            .iter()
            .filter(|lease| lease.share.reservation.units > 0 && now_ms < lease.ends_ms)
            .map(|lease| lease.share.clone())
            .collect()
    }

    /// Returns whether the wallet has nothing that could expire.
    pub fn is_idle(&self) -> bool {
        self.leases.is_empty() && self.in_flight.is_empty() && self.uses.is_empty()
    }

    fn recent_use(&self, resource: &LimitedResource) -> i64 {
        self.uses
            .get(resource)
            .into_iter()
            .flatten()
            .map(|(_, units)| units)
            .sum()
    }

    fn last_use_ms(&self, resource: &LimitedResource) -> u64 {
        let last = self.uses.get(resource).and_then(|uses| uses.last());
        last.map_or(0, |(at_ms, _)| *at_ms)
    }

    /// Starts a request. The caller must finish it with [`Wallet::finish_request`].
    pub fn start_request(&mut self, reservation: Reservation, now_ms: u64) -> ShareRequest {
        self.last.number += 1;
        debug_assert!(
            !self.in_flight.contains_key(&self.last),
            "share ids are never reused"
        );
        self.in_flight.insert(self.last, now_ms);

        let prefetch = match reservation.resource.kind() {
            ResourceKind::Offer => self.recent_use(&reservation.resource) + reservation.units,
            _ => 0,
        };
        ShareRequest {
            share: Share {
                id: self.last,
                reservation,
            },
            prefetch,
        }
    }

    /// Finishes a request, with or without a grant. Only the first call for a request has any effect.
    pub fn finish_request(&mut self, request: &ShareRequest, grant: Option<&Grant>, now_ms: u64) {
        let mut share = request.share.clone();
        share.reservation.units = grant.map_or(
            failpoints::instead("timeout-counts-as-grant", share.reservation.units, 0),
            |grant| grant.units,
        );

        if let Some(requested_ms) = self.in_flight.remove(&share.id)
            && share.reservation.units > 0
        {
            let lease_ms = lease_ms(share.reservation.resource.kind());
            // A top-up (a request for zero units) only prefetches units, so the new share counts as idle
            // since the offer was last used.
            let used_ms = match request.share.reservation.units {
                0 => self.last_use_ms(&share.reservation.resource),
                _ => now_ms,
            };
            debug_assert!(
                self.leases.iter().all(|lease| lease.share.id != share.id),
                "a request yields at most one lease"
            );

            self.leases.push(Lease {
                share,
                used_ms,
                ends_ms: requested_ms + lease_ms - lease_ms / DRIFT_ONE_IN,
            });
        }
    }

    /// Deducts the units that a sale used from this wallet's shares.
    pub fn spend(&mut self, drawn: &[Share], now_ms: u64) {
        for Share { id, reservation } in drawn {
            if let Some(Lease { share, used_ms, .. }) =
                self.leases.iter_mut().find(|lease| lease.share.id == *id)
            {
                share.reservation.units -=
                    failpoints::instead("share-never-empty", 0, reservation.units);
                *used_ms = now_ms;
            }

            if reservation.resource.kind() == ResourceKind::Offer {
                self.uses
                    .entry(reservation.resource.clone())
                    .or_default()
                    .push((now_ms, reservation.units));
            }
        }
    }

    /// Drops shares that have been idle for too long. The timeout is shorter for offers that the store has
    /// almost run out of.
    ///
    /// Returns the ids of all shares that are still assigned to this lane in the store but that this wallet
    /// will never spend. The caller must record them as returned in the journal.
    pub fn shares_to_return(
        &mut self,
        store: &StoreView<'_>,
        lane: LaneId,
        now_ms: u64,
    ) -> Result<Vec<ShareId>> {
        let age = |ms: &u64| now_ms.saturating_sub(*ms);
        self.uses.retain(|_, uses| {
            uses.retain(|(at_ms, _)| age(at_ms) < OFFER_IDLE_MS);
            !uses.is_empty()
        });

        let mut counted = BTreeSet::new();
        let mut running_out = BTreeSet::new();
        for record in store.escrows()? {
            let own = Vec::from_iter(record.holdings.keys().filter_map(|holder| match holder {
                Holder::Share(of, id) if *of == lane => Some(*id),
                _ => None,
            }));
            if !own.is_empty()
                && record.resource.kind() == ResourceKind::Offer
                && store.available_units(&record)? < store.active_lane_count()?
            {
                running_out.extend(own.iter().copied());
            }
            counted.extend(own);
        }

        self.leases.retain(
            |Lease {
                 share,
                 used_ms,
                 ends_ms,
             }| {
                now_ms < *ends_ms
                    && age(used_ms)
                        < match share.reservation.resource.kind() {
                            _ if running_out.contains(&share.id) => LAST_UNITS_IDLE_MS,
                            ResourceKind::Offer if share.reservation.units > 0 => OFFER_IDLE_MS,
                            _ => SHARE_IDLE_MS,
                        }
            },
        );

        self.returned.retain(|id| counted.contains(id));
        let is_kept = |id: &ShareId| {
            self.leases.iter().any(|lease| lease.share.id == *id)
                && !failpoints::is("returned-share-spent")
        };
        Ok(counted
            .into_iter()
            .filter(|id| {
                !is_kept(id) && !self.in_flight.contains_key(id) && !self.returned.contains(id)
            })
            .collect())
    }

    /// Records that the return of these shares is durable in the journal.
    pub fn mark_returned(&mut self, ids: &[ShareId]) {
        self.returned.extend(ids);
    }

    /// Clears the set of returned shares. Call this once the store has applied the lane's whole journal.
    ///
    /// If the store still lists one of these shares at that point, the share was recreated by a delayed
    /// duplicate request and must be returned again.
    pub fn forget_returned(&mut self) {
        self.returned.clear();
    }

    /// Starts requests for more units of any offer that is running low on this lane, provided that the store
    /// has enough left.
    pub fn start_top_ups(
        &mut self,
        store: &StoreView<'_>,
        now_ms: u64,
    ) -> Result<Vec<ShareRequest>> {
        if !self.in_flight.is_empty() {
            return Ok(Vec::new());
        }

        let mut low = Vec::new();
        for resource in self.uses.keys() {
            let own = self
                .leases
                .iter()
                .filter(|lease| lease.share.reservation.resource == *resource);
            let left: i64 = own.map(|lease| lease.share.reservation.units).sum();
            let fair = store.available_units(&store.escrow(resource)?)?
                / (2 * store.active_lane_count()?);
            if 2 * left < self.recent_use(resource).min(fair) {
                low.push(Reservation {
                    resource: resource.clone(),
                    units: 0,
                });
            }
        }

        Ok(low
            .into_iter()
            .map(|reservation| self.start_request(reservation, now_ms))
            .collect())
    }

    /// Releases all shares and returns their ids. This is called when the lane shuts down.
    pub fn release_all(&mut self) -> Vec<ShareId> {
        self.uses.clear();
        let shares = self
            .leases
            .drain(..)
            .filter(|lease| lease.share.reservation.units > 0);
        shares
            .map(|lease| lease.share.id)
            .chain(std::mem::take(&mut self.in_flight).into_keys())
            .collect()
    }
}
