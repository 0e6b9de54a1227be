//! A reduced simulation of uploads. Head office runs its real code on a simulated disk, and each store is
//! only a set of journals. A run is short, so thousands of seeds are practical.
//!
//! Stores send overlapping batches at the same time, lose responses and forge entries. Head office crashes in
//! the middle of commits and is restored from backups. It must never lose what it acknowledged, except in a
//! restore, and it must end with exactly the stores' journals and their totals.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use catalog::BookVersion;
use futures::future::join_all;
use hq::{HeadOffice, HqError, PAGE_ENTRIES_MAX};
use ledger::{CLUSTER_VERSION, Entry, EntryBody, EntryHash, Fact, Hlc, LaneId, StoreId};
use model::{CartId, Event, LocalTime, Receipt, SaleEvent, Tender, Totals};
use money::{Currency, Money};
use wire::{HqBatch, HqLane, HqLaneKeys, HqRoster, HqStoreProfile, PackedEntries};

use super::Process;
use crate::disk::SimDevice;
use crate::lane_key::SimLaneKey;
use crate::random::SimRng;
use crate::store::CrashKind;

const STORES: u8 = 3;
const LANES: u8 = 2;
const STEPS: usize = 40;
const NOW_MS: u64 = 1_795_773_600_000;
const DAYS: [&str; 2] = ["2026-11-26", "2026-11-27"];

/// Runs the simulation with one seed, and fails with a description of the first violation.
pub fn simulate_uploads(seed: u64) -> Result<()> {
    // The simulated disk reads the runtime's paused clock.
    let runtime = crate::executor::paused_runtime();
    let _entered = runtime.enter();
    let mut chain = UploadingChain::open(SimRng::new(seed))?;
    for _ in 0..STEPS {
        chain.step()?;
    }
    chain.finish()
}

struct Journal {
    store: StoreId,
    lane: LaneId,
    entries: Vec<Entry>,
    /// The sum of the receipts, in minor units.
    total: i64,
    /// The number of entries that the store believes head office has. It is too high after a restore.
    believed: usize,
    /// The number of entries that head office has acknowledged since it was last restored.
    acknowledged: usize,
}

impl Journal {
    /// Returns a sale that follows the first `length` entries.
    fn sale_after(&self, length: usize, day: &str, minor: i64) -> Entry {
        let seq = length as u64 + 1;
        let cart = CartId {
            lane: self.lane,
            number: seq,
        };
        let receipt = Box::new(cash_receipt(cart, day, minor));
        let previous = self.entries[..length].last();
        Entry::from_body(&EntryBody {
            v: CLUSTER_VERSION,
            store: self.store,
            lane: self.lane,
            seq,
            prev: previous.map_or(EntryHash::GENESIS, Entry::hash),
            hlc: Hlc::default().tick(NOW_MS + seq),
            fact: Fact::Register {
                event: Event::Sale(SaleEvent::Completed { cart, receipt }),
                request: None,
            },
        })
    }
}

fn cash_receipt(cart: CartId, day: &str, minor: i64) -> Receipt {
    let at = LocalTime::utc(NOW_MS);
    let [amount, zero] = [minor, 0].map(|minor| Money::from_minor(minor, Currency::USD));
    Receipt {
        id: format!("{}-{:06}", cart.lane.0[0], cart.number).into(),
        cart,
        lane_name: "Lane".to_owned(),
        store_name: "Store".to_owned(),
        cashier: "101".into(),
        cashier_name: "Ada".to_owned(),
        customer: None,
        day: day.parse().expect("a valid date"),
        opened_at: at,
        priced_at: at,
        book: BookVersion(1),
        reference: None,
        lines: Vec::new(),
        totals: Totals {
            lines: Vec::new(),
            promotions: Vec::new(),
            taxes: Vec::new(),
            gross: amount,
            discount: zero,
            deposits: zero,
            tax_added: zero,
            tax_included: zero,
            total: amount,
            points: Vec::new(),
            next_coupons: Vec::new(),
            gifts: Default::default(),
        },
        tenders: vec![Tender::Cash { amount }],
        change: zero,
        detail: Default::default(),
    }
}

/// Returns a batch of entries from one journal, signed by their lane unless there is a `stolen` key.
fn batch(store: StoreId, entries: &[Entry], stolen: Option<SimLaneKey>) -> Result<HqBatch> {
    let mut entries = entries.to_vec();
    let mut roster = HqRoster::default();
    if let Some(lane) = entries.first().map(|entry| entry.lane) {
        let key = stolen.unwrap_or_else(|| SimLaneKey::of_lane(&lane.to_string()));
        ledger::sign_entries(store, lane, &key, &mut entries);
        roster.lanes.push(HqLane {
            lane,
            number: lane.0[0].into(),
            name: "Lane".to_owned(),
            peer: key.0,
        });
    }
    Ok(HqBatch {
        roster: Some(roster),
        entries: PackedEntries::pack(store, &entries)?,
        ..HqBatch::empty(store)
    })
}

struct UploadingChain {
    rng: SimRng,
    device: SimDevice,
    backup: SimDevice,
    /// Head office. This is `None` only during a restart.
    process: Option<Process>,
    runs: u32,
    journals: Vec<Journal>,
}

impl UploadingChain {
    fn open(rng: SimRng) -> Result<UploadingChain> {
        let device = SimDevice::new(rng.fork("device"));
        let mut chain = UploadingChain {
            process: Some(Process::start(&device, 1)?),
            device,
            backup: SimDevice::new(rng.fork("backup")),
            rng,
            runs: 1,
            journals: Vec::new(),
        };
        for store in (1..=STORES).map(|number| StoreId([number << 4; 16])) {
            let profile = HqStoreProfile {
                store,
                currency: "USD".to_owned(),
                time_zone: "UTC".to_owned(),
                lanes: HqLaneKeys::default(),
            };
            let name = store.short();
            chain.ask(async |hq| hq.enroll_directly(&name, "", profile, NOW_MS).await)?;
            chain.journals.extend((1..=LANES).map(|number| Journal {
                store,
                lane: LaneId([number; 16]),
                entries: Vec::new(),
                total: 0,
                believed: 0,
                acknowledged: 0,
            }));
        }
        chain.backup.clone_from_device(&chain.device);
        Ok(chain)
    }

    fn process(&self) -> &Process {
        self.process.as_ref().expect("head office is running")
    }

    /// Sends a request that must succeed.
    fn ask<T>(&self, request: impl AsyncFnOnce(&HeadOffice) -> Result<T, HqError>) -> Result<T> {
        let response = self.process().query(request);
        Ok(response.context("head office crashed")??)
    }

    fn step(&mut self) -> Result<()> {
        for _ in 0..self.rng.between(0, 4) {
            let day = *self.rng.pick(&DAYS);
            let minor = self.rng.between(1, 9_999) as i64;
            let index = self.rng.pick_index(self.journals.len());
            let journal = &mut self.journals[index];
            let sale = journal.sale_after(journal.entries.len(), day, minor);
            journal.entries.push(sale);
            journal.total += minor;
        }
        match self.rng.between(0, 19) {
            0 => self.backup.clone_from_device(&self.device),
            1 => self.restart(true)?,
            2 | 3 => {
                let operations = self.rng.between(1, 60);
                self.process().disk.kill_after_ops(operations);
                self.upload()?;
                let _ = self.process().query(async |hq| hq.compact().await);
                self.restart(false)?;
            }
            4 => drop(self.ask(async |hq| hq.compact().await)?),
            _ => self.upload()?,
        }
        Ok(())
    }

    /// Stops head office in one of the ways that it can crash, and starts it again.
    fn restart(&mut self, from_backup: bool) -> Result<()> {
        self.process().disk.mark_dead();
        self.process = None;
        let kinds = [
            CrashKind::Killed,
            CrashKind::PowerCut,
            CrashKind::TornPowerCut,
        ];
        self.device.apply_crash(*self.rng.pick(&kinds));
        if from_backup {
            self.device.clone_from_device(&self.backup);
            for journal in &mut self.journals {
                journal.acknowledged = 0;
            }
        }
        self.runs += 1;
        self.process = Some(Process::start(&self.device, self.runs)?);
        Ok(())
    }

    /// Sends several batches at once, so that they share a commit. Some of them repeat entries, leave a gap,
    /// or are forged.
    fn upload(&mut self) -> Result<()> {
        let mut batches = Vec::new();
        for _ in 0..self.rng.between(1, 5) {
            let journal = self.rng.pick(&self.journals);
            let length = journal.entries.len();
            let anywhere = self.rng.pick_index(length + 1);
            let from = *self
                .rng
                .pick(&[journal.believed, journal.believed, anywhere]);
            let to = self.rng.between(from as u64, length as u64) as usize;
            batches.push(batch(journal.store, &journal.entries[from..to], None)?);
            if self.rng.chance_permille(100) {
                // This is another store's journal, unless the sender happens to pick its own.
                let sender = self.rng.pick(&self.journals).store;
                batches.push(batch(sender, &journal.entries, None)?);
            }
            if journal.acknowledged > 0 && self.rng.chance_permille(100) {
                let kept = self.rng.pick_index(journal.acknowledged);
                let rewritten = journal.sale_after(kept, DAYS[0], 1_000_000);
                batches.push(batch(journal.store, &[rewritten], None)?);
                // A thief continues the journal, and claims that the stolen key is this lane's.
                let forged = journal.sale_after(journal.acknowledged, DAYS[0], 1_000_000);
                let stolen = SimLaneKey::of_lane("stolen");
                batches.push(batch(journal.store, &[forged], Some(stolen))?);
            }
        }
        self.deliver(batches, 200)
    }

    fn deliver(&mut self, batches: Vec<HqBatch>, lost_permille: u64) -> Result<()> {
        let stores = Vec::from_iter(batches.iter().map(|batch| batch.store));
        let send = async |hq: &HeadOffice| {
            join_all(batches.into_iter().map(|batch| hq.ingest(batch, NOW_MS))).await
        };
        let acks = self.process().query(send).unwrap_or_default();
        // Concurrent batches commit in any order, so a response need only include what earlier rounds saw.
        let before = Vec::from_iter(self.journals.iter().map(|journal| journal.acknowledged));
        for (store, ack) in stores.into_iter().zip(acks) {
            let heads = ack?.journals.context("the response has no heads")?;
            let is_lost = self.rng.chance_permille(lost_permille);
            let journals = self.journals.iter_mut().zip(&before);
            for (journal, before) in journals.filter(|(j, _)| j.store == store) {
                let head = heads.get(&journal.lane).map(|held| held.head);
                let held = head.map_or(0, |head| head.next_seq as usize - 1);
                ensure!(
                    held >= *before,
                    "head office acknowledged {before} entries, and now has {held}"
                );
                let last = journal.entries.get(held.wrapping_sub(1)).map(Entry::hash);
                ensure!(
                    last == head.map(|head| head.hash),
                    "head office's head is not in the journal"
                );
                journal.acknowledged = held.max(journal.acknowledged);
                if !is_lost {
                    journal.believed = held;
                }
            }
        }
        Ok(())
    }

    /// Lets the stores catch up, and compares head office with their journals.
    fn finish(mut self) -> Result<()> {
        // The first round may leave a gap after a restore. Its response tells the stores where to resume.
        for _ in 0..2 {
            let rest = |journal: &Journal| {
                batch(journal.store, &journal.entries[journal.believed..], None)
            };
            let batches = self.journals.iter().map(rest).collect::<Result<_, _>>()?;
            self.deliver(batches, 0)?;
        }
        let mut totals = BTreeMap::new();
        for row in self.ask(async |hq| hq.totals(None).await)? {
            let (receipts, total) = totals.entry((row.store, row.lane)).or_insert((0, 0));
            *receipts += row.total.sales.receipts as usize;
            *total += row.total.sales.total;
        }
        for journal in self.journals.iter().filter(|j| !j.entries.is_empty()) {
            let Journal { store, lane, .. } = *journal;
            let page =
                self.ask(async |hq| hq.lane_entries(store, lane, 1, PAGE_ENTRIES_MAX).await)?;
            let held = Vec::from_iter(page.entries.iter().map(|entry| entry.to_entry(lane)));
            ensure!(
                held == journal.entries,
                "head office's copy of a journal differs"
            );
            let counted = totals.remove(&(store, lane));
            let sold = (journal.entries.len(), journal.total);
            ensure!(
                counted == Some(sold),
                "a lane sold {sold:?} (receipts, total), but head office counted {counted:?}"
            );
        }
        ensure!(
            totals.is_empty(),
            "head office counted sales that nobody made"
        );
        Ok(())
    }
}
