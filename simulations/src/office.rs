//! Head office and the WAN to it.
//!
//! The books are head office's own, on SQLite, in a process that can be killed and started again, at
//! once or in the middle of what it does, with the power of its disk or without. The WAN goes up and
//! down, and loses questions and answers; a lost answer is the interesting one: head office has the
//! batch and nobody knows. A late answer is as good as a lost one where nobody waits that long.
//!
//! Invariant: what head office has acknowledged its books hold, through all its processes.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use async_trait::async_trait;
use futures::future::BoxFuture;
use hq::{HqStore, SqliteStore};
use ledger::StoreId;
use providers::Clock;
use sync::{HqLink, HqLinkError};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use wire::{
    HoldReturn, HqAck, HqBatch, HqPublication, HqPublish, HqReceipt, HqRights, HqRightsRequest,
    ReturnHeld,
};

use crate::clock::SimClock;
use crate::disk::{SimDevice, SimDisk, Workers};
use crate::network::NetworkEnd;
use crate::random::Dice;
use crate::scenario::Range;
use crate::store::Death;

/// How long a lane waits for an answer that does not come, in milliseconds: below the shipper's own
/// limit and above it.
const UNANSWERED_MS: (u64, u64) = (500, 15_000);

/// Turns that the books and a question to them may take; far more than any takes.
const TURNS_MAX: usize = 10_000;

/// What the WAN does.
#[derive(Clone, Copy, Debug)]
pub struct Wan {
    /// One way, in milliseconds.
    pub delay_ms: (u64, u64),
    pub lost_questions_permille: u64,
    pub lost_answers_permille: u64,
}

/// Head office with its line.
pub struct Office {
    device: SimDevice,
    /// What runs now.
    process: Mutex<Option<Process>>,
    clock: SimClock,
    /// Rung when a store has something new to give or take.
    bell: watch::Sender<()>,
    inner: Mutex<Inner>,
}

/// One process of head office.
struct Process {
    store: SqliteStore,
    /// The books' worker. It is polled by whoever asks them, so that asking takes no time.
    workers: Arc<Mutex<Vec<BoxFuture<'static, ()>>>>,
    disk: Arc<SimDisk>,
    /// How it dies at the operation that was counted down to.
    dies: Death,
    /// Set by that operation.
    has_died: Arc<AtomicBool>,
}

impl Process {
    /// Starts the `run`-th process on the device; what a person must know if it did not.
    fn start(device: &SimDevice, run: u32) -> Result<Process, String> {
        let workers = Arc::default();
        let has_died = Arc::new(AtomicBool::new(false));
        let dies = has_died.clone();
        let disk = Arc::new(SimDisk::new(
            &format!("hq-{run}"),
            device,
            Workers::Kept(Arc::clone(&workers)),
            move || dies.store(true, Ordering::Relaxed),
        ));
        let opened = SqliteStore::open(disk.clone()).map_err(|error| error.to_string())?;
        if let Some(set_aside) = opened.set_aside {
            return Err(set_aside.to_string());
        }
        Ok(Process {
            store: opened.store,
            workers,
            disk,
            dies: Death::Killed,
            has_died,
        })
    }

    fn has_died(&self) -> bool {
        self.has_died.load(Ordering::Relaxed)
    }

    /// Asks the books, which answer before any virtual time has passed; `None` if the process dies
    /// of the question.
    fn ask<T>(&self, ask: impl AsyncFnOnce(&SqliteStore) -> T) -> Option<T> {
        let mut ask = pin!(ask(&self.store));
        let mut workers = self.workers.lock().unwrap_or_else(PoisonError::into_inner);
        let mut cx = Context::from_waker(Waker::noop());
        for _ in 0..TURNS_MAX {
            if self.has_died() {
                return None;
            }
            if let Poll::Ready(answer) = ask.as_mut().poll(&mut cx) {
                return (!self.has_died()).then_some(answer);
            }
            workers.retain_mut(|worker| worker.as_mut().poll(&mut cx).is_pending());
        }
        panic!("head office's books do not answer");
    }
}

impl Drop for Process {
    /// The workers hold the disk, and the disk holds the workers.
    fn drop(&mut self) {
        let mut workers = self.workers.lock().unwrap_or_else(PoisonError::into_inner);
        drop(std::mem::take(&mut *workers));
    }
}

struct Inner {
    dice: Dice,
    wan: Wan,
    /// How many faults keep the WAN down now.
    down: u32,
    /// The cursor that was last answered to each store.
    acknowledged: BTreeMap<StoreId, u64>,
    /// The number of the last publication.
    published: u64,
    /// How much later than at once it answers, in milliseconds.
    late_ms: Option<Range>,
    /// Processes begun.
    runs: u32,
}

impl Office {
    /// Opens new books. `clock` is head office's own.
    pub fn open(clock: SimClock, wan: Wan, dice: Dice) -> Result<Arc<Office>, String> {
        let device = SimDevice::new(dice.fork("device"));
        let process = Process::start(&device, 1)?;
        let inner = Inner {
            dice,
            wan,
            down: 0,
            acknowledged: BTreeMap::new(),
            published: 0,
            late_ms: None,
            runs: 1,
        };
        Ok(Arc::new(Office {
            device,
            process: Mutex::new(Some(process)),
            clock,
            bell: watch::Sender::new(()),
            inner: Mutex::new(inner),
        }))
    }

    fn process(&self) -> MutexGuard<'_, Option<Process>> {
        self.process.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the process, if one runs.
    pub fn kill(&self, death: Death) {
        if let Some(process) = self.process().take() {
            process.disk.die();
            drop(process);
            self.device.after(death);
        }
    }

    /// The process dies at its `operations`-th next operation on its disk.
    pub fn die_after(&self, operations: u64, death: Death) {
        if let Some(process) = &mut *self.process() {
            process.dies = death;
            process.disk.die_after(operations);
        }
    }

    /// Starts the next process, unless one runs. What is wrong, if it does not start or does not
    /// hold what was acknowledged.
    pub fn start(&self) -> Result<(), String> {
        if self.process().is_some() {
            return Ok(());
        }
        let (run, acknowledged) = {
            let mut inner = self.lock();
            inner.runs += 1;
            (inner.runs, inner.acknowledged.clone())
        };
        *self.process() = Some(Process::start(&self.device, run)?);
        let stores = self.books(async |store| store.stores().await);
        let stores = stores.map_err(|error| error.to_string())?;
        let listed = self.books(async |store| store.publications().await);
        let listed = listed.map_err(|error| error.to_string())?.publications;
        self.lock().published = listed.last().map_or(0, |last| last.number);
        for (id, acknowledged) in acknowledged {
            let cursor = stores
                .iter()
                .find(|store| store.store == id)
                .map_or(0, |store| store.cursor);
            if cursor < acknowledged {
                return Err(format!(
                    "it had acknowledged {acknowledged} entries, and its books hold {cursor}"
                ));
            }
        }
        Ok(())
    }

    /// Head office's wall clock.
    pub fn clock(&self) -> &SimClock {
        &self.clock
    }

    /// From now on it answers so much later; `None`: at once.
    pub fn set_late(&self, late_ms: Option<Range>) {
        self.lock().late_ms = late_ms;
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the WAN down. Calls add up: it is up again once each has been taken back.
    pub fn wan_down(&self) {
        self.lock().down += 1;
    }

    pub fn wan_up(&self) {
        self.lock().down -= 1;
    }

    /// Up to where the books hold the store's entries.
    pub fn acknowledged(&self, store: StoreId) -> u64 {
        self.lock().acknowledged.get(&store).copied().unwrap_or(0)
    }

    /// Asks the books of a head office that runs and is not about to die.
    pub fn books<T>(&self, ask: impl AsyncFnOnce(&SqliteStore) -> T) -> T {
        self.try_books(ask).expect("head office runs")
    }

    /// Asks the books; `None` if no process answers.
    fn try_books<T>(&self, ask: impl AsyncFnOnce(&SqliteStore) -> T) -> Option<T> {
        let (answer, death) = {
            let process = self.process();
            let process = process.as_ref()?;
            let answer = process.ask(ask);
            (answer, process.has_died().then_some(process.dies))
        };
        if let Some(death) = death {
            self.kill(death);
        }
        answer
    }

    fn take(&self, batch: HqBatch) -> Result<HqAck, HqLinkError> {
        let (heard_ms, id) = (self.clock.wall_ms(), batch.store);
        let taken = self.try_books(async |store| store.take(batch, heard_ms).await);
        let taken = taken.ok_or_else(not_there)?;
        let ack = taken.map_err(|error| HqLinkError::Refused(error.to_string()))?;
        self.lock().acknowledged.insert(id, ack.cursor);
        Ok(ack)
    }
}

impl Office {
    /// Publishes; gives the number. After an error it may be published all the same.
    pub fn publish(&self, publish: HqPublish) -> Result<u64, HqLinkError> {
        let now_ms = self.clock.wall_ms();
        let asked = self.try_books(async |books| books.publish(publish, now_ms).await);
        let number = asked.ok_or_else(not_there)?;
        let number = number.map_err(|error| HqLinkError::Refused(error.to_string()))?;
        self.lock().published = number;
        Ok(number)
    }

    /// The number of the last publication, as far as a process of head office has said; 0: none.
    pub fn last_published(&self) -> u64 {
        self.lock().published
    }

    /// The first publication for a store behind number `after`.
    fn published(&self, store: StoreId, after: u64) -> Result<Option<HqPublication>, HqLinkError> {
        let now_ms = self.clock.wall_ms();
        let asked = self.try_books(async |books| books.published(store, after, now_ms).await);
        let answer = asked.ok_or_else(not_there)?;
        answer.map_err(|error| HqLinkError::Refused(error.to_string()))
    }

    fn receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqLinkError> {
        let asked = self.try_books(async |books| books.receipt(store, code).await);
        let answer = asked.ok_or_else(not_there)?;
        answer.map_err(|error| HqLinkError::Refused(error.to_string()))
    }

    fn rights(&self, store: StoreId, request: HqRightsRequest) -> Result<HqRights, HqLinkError> {
        let now_ms = self.clock.wall_ms();
        let asked = self.try_books(async |books| books.rights(store, request, now_ms).await);
        let answer = asked.ok_or_else(not_there)?;
        let (answer, concerned) =
            answer.map_err(|error| HqLinkError::Refused(error.to_string()))?;
        self.bell.send_if_modified(|()| !concerned.is_empty());
        Ok(answer)
    }

    fn hold_return(&self, store: StoreId, keep: HoldReturn) -> Result<ReturnHeld, HqLinkError> {
        let now_ms = self.clock.wall_ms();
        let asked = self.try_books(async |books| books.hold_return(store, keep, now_ms).await);
        let answer = asked.ok_or_else(not_there)?;
        answer.map_err(|error| HqLinkError::Refused(error.to_string()))
    }
}

fn not_there() -> HqLinkError {
    HqLinkError::Unreachable("no process of head office answers".to_owned())
}

/// One lane's way to head office.
pub struct OfficeLink {
    office: Arc<Office>,
    end: Arc<NetworkEnd>,
}

impl OfficeLink {
    pub fn new(office: Arc<Office>, end: Arc<NetworkEnd>) -> OfficeLink {
        OfficeLink { office, end }
    }

    fn is_up(&self) -> bool {
        self.end.is_plugged_in() && self.office.lock().down == 0
    }

    /// One way over the WAN; whether it arrives.
    async fn travel(&self, lost_permille: u64) -> bool {
        let (delay_ms, lost) = {
            let mut inner = self.office.lock();
            let wan = inner.wan;
            let delay_ms = inner.dice.between(wan.delay_ms.0, wan.delay_ms.1);
            (delay_ms, inner.dice.chance(lost_permille))
        };
        let was_up = self.is_up();
        tokio::time::sleep(Duration::from_millis(delay_ms)).await;
        was_up && !lost && self.is_up()
    }

    /// Head office takes its time, before it has looked at the question or after.
    async fn be_late(&self) {
        let late_ms = {
            let mut inner = self.office.lock();
            let Some((low, high)) = inner.late_ms else {
                return;
            };
            if inner.dice.chance(500) {
                return;
            }
            inner.dice.between(low, high)
        };
        tokio::time::sleep(Duration::from_millis(late_ms)).await;
    }

    async fn no_answer(&self) -> HqLinkError {
        let wait_ms = {
            let mut inner = self.office.lock();
            inner.dice.between(UNANSWERED_MS.0, UNANSWERED_MS.1)
        };
        tokio::time::sleep(Duration::from_millis(wait_ms)).await;
        HqLinkError::Unreachable("no answer over the simulated WAN".to_owned())
    }

    /// A question travels to head office, which takes its time.
    async fn asked(&self) -> Result<(), HqLinkError> {
        let wan = self.office.lock().wan;
        if !self.travel(wan.lost_questions_permille).await {
            return Err(self.no_answer().await);
        }
        self.be_late().await;
        Ok(())
    }

    /// Its answer travels back.
    async fn answered<T>(&self, answer: Result<T, HqLinkError>) -> Result<T, HqLinkError> {
        self.be_late().await;
        let wan = self.office.lock().wan;
        if !self.travel(wan.lost_answers_permille).await {
            return Err(self.no_answer().await);
        }
        answer
    }
}

#[async_trait]
impl HqLink for OfficeLink {
    async fn deliver(&self, batch: HqBatch) -> Result<HqAck, HqLinkError> {
        self.asked().await?;
        self.answered(self.office.take(batch)).await
    }

    async fn published(
        &self,
        store: StoreId,
        after: u64,
    ) -> Result<Option<HqPublication>, HqLinkError> {
        self.asked().await?;
        self.answered(self.office.published(store, after)).await
    }

    async fn receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqLinkError> {
        self.asked().await?;
        self.answered(self.office.receipt(store, code)).await
    }

    async fn rights(
        &self,
        store: StoreId,
        request: HqRightsRequest,
    ) -> Result<HqRights, HqLinkError> {
        self.asked().await?;
        let waits = matches!(request, HqRightsRequest::Exchange { .. });
        let mut answer = self.office.rights(store, request);
        let (mut rung, until) = (
            self.office.bell.subscribe(),
            Instant::now() + wire::HQ_EXCHANGE_OPEN_FOR,
        );
        while waits
            && answer.as_ref().is_ok_and(|answer| !answer.has_transfers())
            && timeout_at(until, rung.changed()).await.is_ok()
        {
            let (given, taken) = (Vec::new(), Vec::new());
            answer = self
                .office
                .rights(store, HqRightsRequest::Exchange { given, taken });
        }
        self.answered(answer).await
    }

    async fn hold_return(
        &self,
        store: StoreId,
        keep: HoldReturn,
    ) -> Result<ReturnHeld, HqLinkError> {
        self.asked().await?;
        self.answered(self.office.hold_return(store, keep)).await
    }
}
