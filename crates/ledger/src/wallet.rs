//! A lane's side of escrow: the shares that one process may spend.
//!
//! A wallet is never stored. A process that starts has no shares, so neither an old disk nor a copied one can
//! spend anything twice. Times are those of any monotonic clock. A share is a lease that runs from the moment of
//! asking: its holder stops a little before it ends, and the store offers it for write-off a little after.

use std::collections::{BTreeMap, BTreeSet};

use catalog::RightKind;
use sale::{LaneId, Right, Scarce, Share, ShareId};

use crate::{Grant, Holder, Seq, StoreView, TableError, Want};

/// A lane asks ahead for as much of an offer as it used in this time, and keeps an idle share no longer.
const OFFER_KEPT_MS: u64 = 30_000;
/// How long any other share waits for the cashier to try again.
const KEPT_MS: u64 = 5_000;
/// The last units of an offer wait only for the command that asked for them.
const LAST_KEPT_MS: u64 = 250;

/// The most that a clock is assumed to drift: one part in this many.
const DRIFT_ONE_IN: u64 = 20;

fn lease_ms(kind: RightKind) -> u64 {
    match kind {
        RightKind::Offer => 4 * OFFER_KEPT_MS,
        _ => 3 * KEPT_MS,
    }
}

/// How long after a grant its holder has surely stopped spending it.
pub fn fence_ms(kind: RightKind) -> u64 {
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
    /// An empty share stays until the store has surely heard of that.
    leases: Vec<Lease>,
    /// Requests whose answer may still come, and when they were made.
    asked: BTreeMap<ShareId, u64>,
    /// Shares whose return is in the journal and not applied yet.
    returned: BTreeSet<ShareId>,
    /// When units of offers were drawn lately.
    uses: BTreeMap<Scarce, Vec<(u64, i64)>>,
}

impl Wallet {
    /// `started` is the entry with which this process began.
    pub fn new(started: Seq) -> Wallet {
        Wallet {
            last: ShareId { started, number: 0 },
            leases: Vec::new(),
            asked: BTreeMap::new(),
            returned: BTreeSet::new(),
            uses: BTreeMap::new(),
        }
    }

    /// What can be spent.
    pub fn shares(&self, now_ms: u64) -> Vec<Share> {
        self.leases
            .iter()
            .filter(|lease| lease.share.right.units > 0 && now_ms < lease.ends_ms)
            .map(|lease| lease.share.clone())
            .collect()
    }

    /// Whether time alone changes nothing.
    pub fn is_at_rest(&self) -> bool {
        self.leases.is_empty() && self.asked.is_empty() && self.uses.is_empty()
    }

    fn recent_use(&self, what: &Scarce) -> i64 {
        self.uses
            .get(what)
            .into_iter()
            .flatten()
            .map(|(_, units)| units)
            .sum()
    }

    fn last_use_ms(&self, what: &Scarce) -> u64 {
        let last = self.uses.get(what).and_then(|uses| uses.last());
        last.map_or(0, |(at_ms, _)| *at_ms)
    }

    /// Begins a request, which [`Wallet::answered`] must end.
    pub fn ask(&mut self, right: Right, now_ms: u64) -> Want {
        self.last.number += 1;
        self.asked.insert(self.last, now_ms);
        let ahead = match right.what.kind() {
            RightKind::Offer => self.recent_use(&right.what) + right.units,
            _ => 0,
        };
        Want {
            share: Share {
                id: self.last,
                right,
            },
            ahead,
        }
    }

    /// Ends a request, with or without an answer. Only the first answer counts.
    pub fn answered(&mut self, want: &Want, grant: Option<&Grant>, now_ms: u64) {
        let mut share = want.share.clone();
        share.right.units = grant.map_or(
            planted::instead("silence-grants", share.right.units, 0),
            |grant| grant.units,
        );
        if let Some(asked_ms) = self.asked.remove(&share.id)
            && share.right.units > 0
        {
            let lease_ms = lease_ms(share.right.what.kind());
            // No command waits for a top-up, so it has been idle since its offer was last used.
            let used_ms = match want.share.right.units {
                0 => self.last_use_ms(&share.right.what),
                _ => now_ms,
            };
            self.leases.push(Lease {
                share,
                used_ms,
                ends_ms: asked_ms + lease_ms - lease_ms / DRIFT_ONE_IN,
            });
        }
    }

    /// Takes off what a sale drew.
    pub fn spend(&mut self, drawn: &[Share], now_ms: u64) {
        for Share { id, right } in drawn {
            if let Some(Lease { share, used_ms, .. }) =
                self.leases.iter_mut().find(|lease| lease.share.id == *id)
            {
                share.right.units -= planted::instead("share-never-empty", 0, right.units);
                *used_ms = now_ms;
            }
            if right.what.kind() == RightKind::Offer {
                self.uses
                    .entry(right.what.clone())
                    .or_default()
                    .push((now_ms, right.units));
            }
        }
    }

    /// Gives up idle shares and those that others need more. Answers what the store counts as this lane's and
    /// this wallet will never spend, to be journalled as returned.
    pub fn review(
        &mut self,
        store: &StoreView<'_>,
        lane: LaneId,
        now_ms: u64,
    ) -> Result<Vec<ShareId>, TableError> {
        let age = |ms: &u64| now_ms.saturating_sub(*ms);
        self.uses.retain(|_, uses| {
            uses.retain(|(at_ms, _)| age(at_ms) < OFFER_KEPT_MS);
            !uses.is_empty()
        });
        let (mut counted, mut running_out) = (BTreeSet::new(), BTreeSet::new());
        for record in store.escrows()? {
            let own = Vec::from_iter(record.parts.keys().filter_map(|holder| match holder {
                Holder::Share(of, id) if *of == lane => Some(*id),
                _ => None,
            }));
            if !own.is_empty()
                && record.what.kind() == RightKind::Offer
                && store.free(&record)? < store.sharing_lanes()?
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
                        < match share.right.what.kind() {
                            _ if running_out.contains(&share.id) => LAST_KEPT_MS,
                            RightKind::Offer if share.right.units > 0 => OFFER_KEPT_MS,
                            _ => KEPT_MS,
                        }
            },
        );
        self.returned.retain(|id| counted.contains(id));
        let is_kept = |id: &ShareId| {
            self.leases.iter().any(|lease| lease.share.id == *id)
                && !planted::is("returned-share-spent")
        };
        Ok(counted
            .into_iter()
            .filter(|id| {
                !is_kept(id) && !self.asked.contains_key(id) && !self.returned.contains(id)
            })
            .collect())
    }

    /// Notes that a return is durable.
    pub fn set_returned(&mut self, ids: &[ShareId]) {
        self.returned.extend(ids);
    }

    /// Forgets returns once the store has applied the whole journal: a share that is still there came back with a
    /// late copy of its request.
    pub fn forget_returned(&mut self) {
        self.returned.clear();
    }

    /// Requests for offers of which this lane runs low and the store does not.
    pub fn top_ups(&mut self, store: &StoreView<'_>, now_ms: u64) -> Result<Vec<Want>, TableError> {
        let mut low = Vec::new();
        for what in self.uses.keys().filter(|_| self.asked.is_empty()) {
            let own = self
                .leases
                .iter()
                .filter(|lease| lease.share.right.what == *what);
            let left: i64 = own.map(|lease| lease.share.right.units).sum();
            let fair = store.free(&store.escrow(what)?)? / (2 * store.sharing_lanes()?);
            if 2 * left < self.recent_use(what).min(fair) {
                low.push(Right {
                    what: what.clone(),
                    units: 0,
                });
            }
        }
        Ok(low
            .into_iter()
            .map(|right| self.ask(right, now_ms))
            .collect())
    }

    /// Gives up everything, when the lane closes.
    pub fn empty(&mut self) -> Vec<ShareId> {
        self.uses.clear();
        let shares = self
            .leases
            .drain(..)
            .filter(|lease| lease.share.right.units > 0);
        shares
            .map(|lease| lease.share.id)
            .chain(std::mem::take(&mut self.asked).into_keys())
            .collect()
    }
}
