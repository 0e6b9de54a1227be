//! Divides connections, memory and time among head office's callers, so that none can use up what the others need.
//!
//! Each store, account and program has a budget, and all callers who have not authenticated share one.
//!
//! - **Connections.** Only an authenticated request protects its connection from eviction. Stores, administrators, other
//!   operators and the admin token each have a part of the connections for those, and one caller has a fraction of that
//!   part. So the admin token has room to revoke any other caller.
//! - **Memory.** Bodies count by the bytes that have arrived, and responses until they have been sent. A caller who
//!   exceeds their budget loses their own oldest connection that is waiting for them.
//! - **Time.** A handler needs one of its caller's turns. The database serves its queues in order, so a request waits
//!   for at most that many jobs of any other caller.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin::{Actor, Permit};
use ledger::StoreId;
use parking_lot::Mutex;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::Problem;
use super::connections::Connection;

/// One caller cannot occupy all readers.
const TURNS: usize = hq::HqConnections::READERS_MIN - 1;
/// The most requests in progress for one caller, if there are enough connections.
const CALLER_REQUESTS_MAX: usize = 128;
const STRANGERS_BYTES_MAX: usize = 32 << 20;
const STORE_BYTES_MAX: usize = 16 << 20;
/// This holds two of the back office's largest imports.
const OPERATOR_BYTES_MAX: usize = 64 << 20;
/// The memory for the request bodies of all stores.
const UPLOAD_BYTES_MAX: usize = 64 << 20;

/// A caller who has authenticated.
pub(super) enum Party {
    Store(StoreId),
    /// An account in any of its sessions, or a program.
    Operator(Actor),
    AdminToken,
}

/// The right to occupy the database and the CPU. It ends when it is dropped.
pub(crate) type Turn = OwnedSemaphorePermit;

/// Counts a request as in progress until it is dropped.
pub(super) type Place = [OwnedSemaphorePermit; 2];

/// The budgets of one kind of caller.
struct Class<K> {
    budgets: Mutex<BTreeMap<K, Arc<Budget>>>,
    places: Arc<Semaphore>,
    /// The share of `places` that one caller may have.
    places_each: usize,
}

impl<K> Class<K> {
    fn new(places: usize) -> Class<K> {
        Class {
            budgets: Mutex::default(),
            places: Arc::new(Semaphore::new(places)),
            places_each: places.div_ceil(4).min(CALLER_REQUESTS_MAX),
        }
    }

    fn enter(
        &self,
        key: K,
        create: impl FnOnce(usize) -> Budget,
    ) -> Result<(Arc<Budget>, Place), Problem>
    where
        K: Ord,
    {
        let mut budgets = self.budgets.lock();
        let budget = budgets
            .entry(key)
            .or_insert_with(|| Arc::new(create(self.places_each)));

        let take = |places: &Arc<Semaphore>| {
            places
                .clone()
                .try_acquire_owned()
                .map_err(|_| Problem::busy())
        };
        Ok((budget.clone(), [take(&budget.places)?, take(&self.places)?]))
    }
}

pub(super) struct Budgets {
    pub strangers: Arc<Budget>,
    stores: Class<StoreId>,
    operators: Class<String>,
    administrators: Class<String>,
    admin_token: Class<()>,
    upload_bytes: Arc<Semaphore>,
    held_bytes: Gauge,
    /// The ids of the signed requests that are in progress.
    claimed: Mutex<BTreeSet<[u8; 16]>>,
}

/// Marks a signed request as in progress until it is dropped.
pub(super) struct Claim(Arc<Budgets>, [u8; 16]);

impl Drop for Claim {
    fn drop(&mut self) {
        self.0.claimed.lock().remove(&self.1);
    }
}

impl Budgets {
    /// An eighth of the connections is never protected, so that a new one can always evict another.
    pub fn new(connections_max: usize, held_bytes: Gauge) -> Budgets {
        Budgets {
            strangers: Arc::new(Budget::new(0, STRANGERS_BYTES_MAX, &held_bytes)),
            stores: Class::new((connections_max / 8 * 5).max(1)),
            operators: Class::new((connections_max / 8).max(1)),
            administrators: Class::new((connections_max / 16).max(1)),
            admin_token: Class::new((connections_max / 16).max(1)),
            upload_bytes: Arc::new(Semaphore::new(UPLOAD_BYTES_MAX)),
            held_bytes,
            claimed: Mutex::default(),
        }
    }

    /// Refuses a copy of a request that is in progress. Anyone who has seen a store's request could otherwise fill the
    /// store's budget with it.
    pub fn claim(self: &Arc<Self>, request_id: [u8; 16]) -> Result<Claim, Problem> {
        if !self.claimed.lock().insert(request_id) {
            return Err(Problem::busy());
        }
        Ok(Claim(self.clone(), request_id))
    }

    /// Starts a request, unless its caller or all callers of its kind have too many in progress.
    pub fn enter(&self, party: Party) -> Result<(Arc<Budget>, Place), Problem> {
        let of_operator = |places| Budget::new(places, OPERATOR_BYTES_MAX, &self.held_bytes);

        match party {
            Party::Store(store) => self.stores.enter(store, |places| Budget {
                upload_bytes: Some(self.upload_bytes.clone()),
                ..Budget::new(places, STORE_BYTES_MAX, &self.held_bytes)
            }),
            Party::Operator(actor) => {
                let class = if actor.may(Permit::Admin) {
                    &self.administrators
                } else {
                    &self.operators
                };

                // Unlike stores, programs come and go.
                class
                    .budgets
                    .lock()
                    .retain(|_, budget| Arc::strong_count(budget) > 1);
                class.enter(actor.name, of_operator)
            }
            Party::AdminToken => self.admin_token.enter((), of_operator),
        }
    }
}

pub(super) struct Budget {
    places: Arc<Semaphore>,
    turns: Arc<Semaphore>,
    bytes_max: usize,
    holdings: Mutex<Holdings>,
    /// The memory that this caller's request bodies share with those of others.
    upload_bytes: Option<Arc<Semaphore>>,
    held_bytes: Gauge,
}

/// The memory that one caller's connections hold, oldest first.
#[derive(Default)]
struct Holdings {
    last_id: u64,
    by_id: BTreeMap<u64, (Connection, usize)>,
    bytes: usize,
}

impl Holdings {
    fn remove(&mut self, id: u64) {
        if let Some((_, bytes)) = self.by_id.remove(&id) {
            self.bytes -= bytes;
        }
    }

    /// Closes the oldest waiting connection other than that of `spared`, and returns whether there was one.
    fn evict(&mut self, spared: u64) -> bool {
        let mut others = self.by_id.iter().filter(|(id, _)| **id != spared);
        let evicted = others.find(|(_, (connection, _))| connection.evict_if_waiting());

        let evicted = evicted.map(|(id, _)| *id);
        evicted.inspect(|id| self.remove(*id)).is_some()
    }
}

impl Budget {
    fn new(places: usize, bytes_max: usize, held_bytes: &Gauge) -> Budget {
        Budget {
            places: Arc::new(Semaphore::new(places)),
            turns: Arc::new(Semaphore::new(TURNS)),
            bytes_max,
            holdings: Mutex::default(),
            upload_bytes: None,
            held_bytes: held_bytes.clone(),
        }
    }

    pub async fn turn(&self) -> Turn {
        let turn = self.turns.clone().acquire_owned().await;
        turn.expect("the semaphore is never closed")
    }
}

/// The memory of one body. Dropping it returns the memory to its budget.
pub(super) struct Holding {
    budget: Arc<Budget>,
    id: u64,
    bytes: usize,
    shared: Option<OwnedSemaphorePermit>,
}

impl Holding {
    pub fn new(budget: Arc<Budget>, connection: Connection) -> Holding {
        let mut holdings = budget.holdings.lock();
        holdings.last_id += 1;
        let id = holdings.last_id;
        holdings.by_id.insert(id, (connection, 0));
        drop(holdings);

        Holding {
            budget,
            id,
            bytes: 0,
            shared: None,
        }
    }

    /// Counts a body as having `total` bytes. Returns whether the caller is within their budget, after any evictions.
    pub fn grow_to(&mut self, total: usize) -> bool {
        let more = total - self.bytes;
        self.bytes = total;
        self.budget.held_bytes.inc_by(more as i64);

        let mut holdings = self.budget.holdings.lock();
        let Some((_, bytes)) = holdings.by_id.get_mut(&self.id) else {
            return false;
        };
        *bytes = total;
        holdings.bytes += more;

        while holdings.bytes > self.budget.bytes_max {
            if !holdings.evict(self.id) {
                return false;
            }
        }
        true
    }

    /// Like [`Holding::grow_to`], for a request's body, which can still be refused.
    pub fn receive(&mut self, total: usize) -> Result<(), Problem> {
        let more = u32::try_from(total - self.bytes).map_err(|_| Problem::too_large())?;
        if !self.grow_to(total) {
            return Err(Problem::busy());
        }

        if let Some(pool) = self.budget.upload_bytes.clone() {
            let permit = pool
                .try_acquire_many_owned(more)
                .map_err(|_| Problem::busy())?;
            match &mut self.shared {
                Some(shared) => shared.merge(permit),
                None => self.shared = Some(permit),
            }
        }
        Ok(())
    }
}

impl Drop for Holding {
    fn drop(&mut self) {
        self.budget.holdings.lock().remove(self.id);
        self.budget.held_bytes.dec_by(self.bytes as i64);
    }
}
