//! Adds years of trading to the data directory of a stopped lane.
//!
//! Three registers run the real rules in memory. Their signed entries are applied, sealed and added to the
//! reports by the functions that a lane calls, but without Raft and without an fsync for each scan.

use std::path::Path;
use std::sync::{Arc, mpsc};

use anyhow::{Context as _, Result, anyhow, ensure};
use catalog::ItemId;
use harness::history::{EntryChain, ROWS_MAX, copy_tables, lane_started, to_fact};
use ledger::{
    Decision, Departure, DepartureReason, Ed25519LaneKey, Entry, Fact, MemoryTables, Outcome,
    Proposal, StoreView,
};
use model::{Command, DrawerCommand, Event, LocalTime, StockEvent, StockOperation, StoreId};
use money::{Currency, UnitCost};
use promotions::Basket;
use reports::ReportFile;
use storage::{FileDisk, Journal, Segment, StateDb};

use crate::promotions::Dataset;
use crate::sale::{BenchRegister, InMemoryCatalog};

const DAY_MS: u64 = 86_400_000;
const OPENS_AT_MS: u64 = DAY_MS / 3;
const OPEN_MS: u64 = DAY_MS / 2;
/// The time before the first day in which the opening stock is received.
const DELIVERY_MS: u64 = 3 * DAY_MS;
const DELIVERED_MILLI: i64 = 100_000_000;
const SALE_LINES: usize = 10;
/// The number of entries that are added to the reports at once.
const REPORT_ENTRIES: usize = 100_000;

struct PastLane<'a> {
    register: BenchRegister<'a>,
    key: Ed25519LaneKey,
    chain: EntryChain,
    unsealed: Vec<Entry>,
}

impl PastLane<'_> {
    fn write(&mut self, facts: impl IntoIterator<Item = Fact>) -> Vec<Entry> {
        let lane = self.register.lane();
        let mut entries = Vec::new();
        let mut at_ms = self.register.now.unix_ms;
        for mut fact in facts {
            if let Fact::Register { request, .. } = &mut fact {
                // The window gives each command an id.
                *request = Some(format!(
                    "window-{:x}-{}",
                    at_ms / DAY_MS,
                    self.chain.head.next_seq
                ));
            }
            // Even intervals would compress unrealistically well.
            at_ms += 500 + 7 * u64::from(self.chain.head.hash.0[0]);
            entries.push(self.chain.append(at_ms, fact));
        }
        ledger::sign_entries(self.register.store, lane, &self.key, &mut entries);
        self.unsealed.extend_from_slice(&entries);
        entries
    }
}

struct PastStore<'a> {
    id: StoreId,
    tables: MemoryTables,
    index: u64,
    journal: Journal,
    lanes: Vec<PastLane<'a>>,
    unreported: Vec<Entry>,
}

impl<'a> PastStore<'a> {
    fn apply(&mut self, proposal: &Proposal) -> Result<()> {
        let outcome = ledger::apply(&mut self.tables, self.index, proposal)?;
        ensure!(!matches!(outcome, Outcome::Refused { .. }), "{outcome:?}");
        Ok(())
    }

    fn ingest(&mut self, entries: Vec<Entry>) -> Result<()> {
        self.unreported.extend_from_slice(&entries);
        self.apply(&Proposal::Ingest { entries })
    }

    fn admit(&mut self, register: BenchRegister<'a>) -> Result<()> {
        let lane = register.lane();
        let now_ms = register.now.unix_ms;
        let invitation = lane.0[0].into();
        let name = format!("Lane {}", lane.0[0]);
        let key = Ed25519LaneKey::from_secret(&[lane.0[0]; 32]).context("invalid key")?;
        let by = StoreView::new(&self.tables).lanes()?[0].lane;
        self.apply(&Proposal::Invite {
            invitation,
            code_hash: [0; 32],
            expires_ms: now_ms + 60_000,
            by,
        })?;
        self.apply(&Proposal::Admit {
            invitation,
            lane,
            lane_name: name.clone(),
            peer: key.peer().to_owned(),
            now_ms,
        })?;
        let mut lane = PastLane {
            register,
            key,
            chain: EntryChain::new(self.id, lane),
            unsealed: Vec::new(),
        };
        self.ingest(lane.write([lane_started(name)]))?;
        self.lanes.push(lane);
        Ok(())
    }

    /// Receives enough of each item for the whole history.
    fn deliver(&mut self, items: &[&ItemId]) -> Result<()> {
        let lane = &mut self.lanes[0];
        let at = lane.register.now;
        let deliveries = items.iter().map(|&item| StockEvent::StockMoved {
            item: item.clone(),
            code: item.0.clone(),
            operation: StockOperation::Receive { reference: None },
            milli: DELIVERED_MILLI,
            before_milli: None,
            lot: None,
            cost: Some(UnitCost::per_unit(65, 1000, Currency::USD)),
            booked: None,
            by: harness::sample::employees()[0].number.as_str().into(),
            at,
        });

        let entries = lane.write(deliveries.map(Event::Stock).map(to_fact));
        self.ingest(entries)
    }

    fn trade(&mut self, day_ms: u64, baskets: &[Basket]) -> Result<()> {
        let mut entries = Vec::new();
        let lanes = self.lanes.len();
        for (n, basket) in baskets.iter().enumerate() {
            let lane = &mut self.lanes[n % lanes];
            let offset_ms = OPEN_MS * n as u64 / baskets.len() as u64;
            lane.register.now.unix_ms =
                day_ms + OPENS_AT_MS + offset_ms + 37 * u64::from(lane.chain.head.hash.0[1]);
            let events = lane.register.sell(basket)?;
            entries.extend(lane.write(events.into_iter().map(to_fact)));
        }
        for lane in &mut self.lanes {
            lane.register.now.unix_ms = day_ms + OPENS_AT_MS + OPEN_MS;
            for command in [DrawerCommand::CloseDay, DrawerCommand::ReportZ].map(Command::Drawer) {
                let events = lane.register.submit(&command)?;
                entries.extend(lane.write(events.into_iter().map(to_fact)));
            }
        }
        self.ingest(entries)
    }

    async fn seal(&mut self, now_ms: u64) -> Result<()> {
        while let Some(seal) = StoreView::new(&self.tables).next_seal(now_ms, DAY_MS)? {
            self.apply(&seal)?;
        }
        for lane in &mut self.lanes {
            let id = lane.register.lane();
            let store = StoreView::new(&self.tables);
            for sealed in store.segments_from(id, self.journal.base(id)?.next_seq, ROWS_MAX)? {
                let count = (sealed.end.next_seq - sealed.first_seq) as usize;
                let segment = Segment::pack(self.id, lane.unsealed.drain(..count).collect())?;
                self.journal.seal(&segment, u64::MAX).await?;
            }
        }
        Ok(())
    }

    /// Retires the generated lanes, and writes the working set to disk.
    async fn save(mut self, mut state: StateDb, now_ms: u64) -> Result<()> {
        for mut past in std::mem::take(&mut self.lanes) {
            let lane = past.register.lane();
            let departure = Departure::new(DepartureReason::Retired, "bench", now_ms);
            let retired = Fact::Decided(Decision::Departed { lane, departure });
            self.ingest(past.write([retired]))?;

            for entries in past.unsealed.chunks(500) {
                self.journal.store_replicas(entries.to_vec()).await?;
            }
        }
        state
            .writer
            .transaction(|stored| copy_tables(&self.tables, stored))?;
        Ok(state.writer.make_durable()?)
    }
}

/// Writes `days` days of sales, ending yesterday. The caller must then discard the lane's Raft log.
pub async fn write(
    dir: &Path,
    id: StoreId,
    data: &Dataset,
    inventory: &InMemoryCatalog,
    days: u64,
    sales_per_day: usize,
) -> Result<()> {
    let now_ms = hq_http::now_ms();
    let first_ms = (now_ms / DAY_MS - days) * DAY_MS;
    let book = data.sparse_book(100)?;
    let items = Vec::from_iter(inventory.items.keys());
    let real = data.baskets_of_size(SALE_LINES, ROWS_MAX);
    // The baskets cover only part of the catalog. Replacing one line makes every item sell over time.
    let mut baskets = real.iter().cycle().enumerate().map(|(n, basket)| {
        let mut basket = basket.clone();
        basket.lines[0].item = items[n * 7919 % items.len()].clone();
        basket
    });
    let disk = Arc::new(FileDisk::new(dir)?);
    let (state, _) = StateDb::open(disk.clone())?;
    let mut store = PastStore {
        id,
        tables: MemoryTables::default(),
        index: state.writer.applied_index()?,
        journal: Journal::open(disk, id)?.0,
        lanes: Vec::new(),
        unreported: Vec::new(),
    };
    state
        .reader
        .read(|stored| copy_tables(stored, &mut store.tables))??;
    // The import happened today, but stands for one that came before the history.
    store.seal(now_ms + 30 * DAY_MS).await?;
    for number in 2..=4 {
        let mut register = BenchRegister::open(inventory, &book)?;
        register.store = id;
        register.lane_number = number;
        register.now = LocalTime::utc(first_ms - DELIVERY_MS);
        store.admit(register)?;
    }
    store.deliver(&items)?;

    let reports = ReportFile::open(&dir.join("reports.db"), id, "")?;
    let (batches, queue) = mpsc::sync_channel::<Vec<Entry>>(1);
    let reporting = std::thread::spawn(move || {
        queue
            .iter()
            .try_for_each(|batch| reports.apply(&[], &batch))
    });
    for day in 1..=days {
        let end_ms = first_ms + day * DAY_MS;
        store.trade(
            end_ms - DAY_MS,
            &Vec::from_iter(baskets.by_ref().take(sales_per_day)),
        )?;
        store
            .seal(if day == days { now_ms } else { end_ms })
            .await?;
        if day == days || store.unreported.len() >= REPORT_ENTRIES {
            eprintln!("  day {day} of {days}");
            // If the thread has failed, joining it reports why.
            drop(batches.send(std::mem::take(&mut store.unreported)));
        }
    }
    drop(batches);
    store.save(state, now_ms).await?;
    Ok(reporting
        .join()
        .map_err(|_| anyhow!("deriving the reports panicked"))??)
}
