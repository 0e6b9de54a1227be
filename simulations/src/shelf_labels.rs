//! A store with the shelf price guarantee (P17), whose shelves are watched by an inspector.
//!
//! Prices and promotions change at any register and at head office: at once, on a schedule, and as pilots that are
//! withdrawn. The staff print labels, put them up late, and work with a register's cable pulled.
//!
//! Each guaranteed item has a twin outside the guarantee, which gets the same changes. The inspector buys both, and knows
//! only what they cost and what the paper on the shelf says.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use catalog::{
    Category, Department, Gtin, Item, PromotionRecord, Record, Reference, Settings, ShelfLabel,
};
use hq::{PublishRequest, PublishScope};
use ledger::{Edit, LabelPricer};
use tokio::time::{Instant, sleep};

use crate::cashier::LaneCheckout;
use crate::checks::{self, Check, Discrepancies, wait_until_settled};
use crate::commands::{CASH, find_receipt, scan};
use crate::faults::links_between;
use crate::fixtures;
use crate::random::SimRng;
use crate::shoppers::SimCheckout as _;
use crate::store::{SimProcess, Store};

const GUARANTEED: &str = "guaranteed";
const ITEM_COUNT: usize = 4;
const FIRST_PRICE_MINOR: i64 = 500;
const AUTHOR: &str = "manager";
/// The time between two tasks, in milliseconds.
const PAUSE_MS: (u64, u64) = (150, 400);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A label on paper.
struct Paper {
    item: usize,
    code: Gtin,
    regular_minor: i64,
    shown_minor: i64,
}

/// A label that was scanned at its shelf.
struct Scan {
    paper: Paper,
    /// The registers that have been connected to the scanning one since.
    known_to: BTreeSet<usize>,
}

pub struct LabelRun {
    store: Arc<Store>,
    registers: Vec<LaneCheckout>,
    rng: SimRng,
    printed: Vec<Paper>,
    scans: Vec<Scan>,
    /// The numbers of the publications that only this store got.
    pilots: Vec<u64>,
    /// The register whose cable is pulled.
    unplugged: Option<usize>,
}

/// Returns the ids of a guaranteed item and of its twin.
fn ids(item: usize) -> [String; 2] {
    [format!("SHELF-{item}"), format!("TWIN-{item}")]
}

fn priced(item: usize, minor: i64) -> Vec<Record> {
    let [own, twin] = ids(item).map(|id| fixtures::item(&id, minor, "none"));
    let department = GUARANTEED.into();
    vec![Record::Item(Item { department, ..own }), Record::Item(twin)]
}

impl LabelRun {
    /// Turns the guarantee on. Half of the items exist by then, and the others are added afterward.
    pub async fn open(store: Arc<Store>, rng: &SimRng) -> Result<LabelRun> {
        let rng = rng.fork("staff");
        let mut registers = Vec::new();
        for slot in store.slots() {
            let rng = rng.fork(&slot.name);
            registers.push(LaneCheckout::open(store.clone(), 0, slot, &rng).await);
        }
        let run = LabelRun {
            store,
            registers,
            rng,
            printed: Vec::new(),
            scans: Vec::new(),
            pilots: Vec::new(),
            unplugged: None,
        };

        let department = Record::Department(Department {
            id: GUARANTEED.into(),
            name: "Guaranteed".to_owned(),
        });
        let items = |numbers: std::ops::Range<usize>| {
            numbers.flat_map(|item| priced(item, FIRST_PRICE_MINOR))
        };
        let process = run.process(0)?;
        let mut settings = process
            .lane
            .store
            .view_tentative(|store| Ok(Settings::clone(&store.settings())))?;
        settings
            .shelf_guarantee
            .insert(Category::parse(GUARANTEED), true);

        for records in [
            items(0..ITEM_COUNT / 2).chain([department]).collect(),
            vec![Record::Settings(settings)],
            items(ITEM_COUNT / 2..ITEM_COUNT).collect(),
        ] {
            process
                .edit(Edit::new(AUTHOR, records))
                .await
                .context("the lane has stopped")??;
        }
        Ok(run)
    }

    fn process(&self, register: usize) -> Result<SimProcess> {
        self.store.slots()[register]
            .process()
            .context("a lane has stopped")
    }

    /// Returns the registers that can reach this one, including itself.
    fn side_of(&self, register: usize) -> BTreeSet<usize> {
        let is_unplugged = |it: usize| self.unplugged == Some(it);
        (0..self.registers.len())
            .filter(|it| is_unplugged(*it) == is_unplugged(register))
            .collect()
    }

    /// Waits until the connected registers hold each other's entries, and so know of each other's scans.
    async fn wait_for_replicas(&mut self) -> Result<()> {
        let connected =
            BTreeSet::from_iter((0..self.registers.len()).filter(|it| self.unplugged != Some(*it)));
        loop {
            let heads = connected
                .iter()
                .map(|it| Ok(self.process(*it)?.lane.store.journal().heads()));
            let heads: Vec<_> = heads.collect::<Result<_>>()?;
            if heads.iter().all(|held| *held == heads[0]) {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }

        for scan in self
            .scans
            .iter_mut()
            .filter(|it| !it.known_to.is_disjoint(&connected))
        {
            scan.known_to.extend(&connected);
        }
        Ok(())
    }

    fn toggle_cable(&mut self, register: usize) {
        let was_pulled = self.unplugged.take();
        let slots = self.store.slots();
        let own = &slots[was_pulled.unwrap_or(register)].location;
        let links = links_between(own, &self.store.locations());

        if was_pulled.is_some() {
            self.store.fabric.heal_all(&links);
            self.store.office.restore_wan_at(own);
        } else {
            self.store.fabric.cut_all(&links);
            self.store.office.cut_wan_at(own);
            self.unplugged = Some(register);
        }
    }

    pub async fn work_until(&mut self, until: Instant) -> Result<()> {
        while Instant::now() < until {
            self.wait_for_replicas().await?;
            sleep(self.rng.millis(PAUSE_MS)).await;

            let register = self.rng.pick_index(self.registers.len());
            let item = self.rng.pick_index(ITEM_COUNT);
            match self.rng.between(1, 24) {
                1..=4 => {
                    let records = priced(item, self.rng.between(300, 800) as i64);
                    self.change(register, records).await?;
                }
                5..=7 => {
                    let record = self.any_promotion(register, item)?;
                    self.change(register, vec![record]).await?;
                }
                8 => self.withdraw_pilot(),
                9..=12 => self.print(register, item).await?,
                13..=15 => self.hang(register).await?,
                16 => self.toggle_cable(register),
                _ => {
                    for item in 0..ITEM_COUNT {
                        self.inspect(register, item).await?;
                    }
                }
            }
        }

        if let Some(register) = self.unplugged {
            self.toggle_cable(register);
        }
        Ok(())
    }

    /// Starts, replaces or ends the promotion of an item and its twin.
    fn any_promotion(&mut self, register: usize, item: usize) -> Result<Record> {
        let id = format!("flyer-{item}");
        let reward = match self.rng.between(1, 3) {
            1 => format!("percent_off = {}", self.rng.between(5, 50)),
            2 => format!("amount_off = \"1.{}\"", self.rng.between(10, 99)),
            _ => return Ok(Record::Promotion(PromotionRecord::removed(&id))),
        };

        let until = self
            .process(register)?
            .view()
            .now
            .business_day()
            .after_days(3);
        let text = format!(
            "schema = 1\n[[promotion]]\nid = \"{id}\"\nname = \"Flyer\"\n{reward}\nitems = {:?}\nuntil = {until}\n",
            ids(item)
        );
        let mut records = PromotionRecord::split(&text).into_iter().flatten();
        records
            .find(|it| it.id == id)
            .map(Record::Promotion)
            .context("the promotion is invalid")
    }

    /// Makes a change at a register, now or a little later, or at head office, for the chain or as a pilot.
    async fn change(&mut self, register: usize, records: Vec<Record>) -> Result<()> {
        let way = self.rng.between(1, 4);
        if way <= 2 {
            let process = self.process(register)?;
            let mut edit = Edit::new(AUTHOR, records);
            edit.starts_ms =
                (way == 2).then(|| process.view().now.unix_ms + self.rng.between(1000, 5000));
            process.edit(edit).await.context("the lane has stopped")??;
            return Ok(());
        }

        let mut request = PublishRequest::new("head office", records);
        if way == 4 {
            request.scopes = vec![PublishScope::Store(self.store.id)];
        }
        // Head office may be down.
        if let Ok(number) = self.store.office.publish(request) {
            self.pilots.extend((way == 4).then_some(number));
        }
        Ok(())
    }

    fn withdraw_pilot(&mut self) {
        if let Some(number) = self.pilots.pop() {
            self.store.office.withdraw(number);
        }
    }

    async fn print(&mut self, register: usize, item: usize) -> Result<()> {
        let process = self.process(register)?;
        let now = process.view().now;
        let [id, _] = ids(item);

        let (found, promotions, settings) = process.lane.store.view_tentative(|store| {
            Ok((
                store.item(&id.as_str().into()),
                store.promotions_at(store.version())?,
                store.settings(),
            ))
        })?;
        let pricer = LabelPricer::new(&promotions.unwrap_or_default(), &settings)
            .map_err(|error| anyhow!(error))?;
        let label: ShelfLabel = pricer.label(&found.context("the item is missing")?, now);

        let labels = [label.clone()];
        let registered = process.run_in_process(async move |lane: lane::Lane| {
            lane.stock.register_labels(&labels).await.is_ok()
        });
        ensure!(
            registered.await == Some(true),
            "a label could not be printed"
        );

        let code = process
            .lane
            .store
            .view_tentative(|store| store.label_barcode(&label, &mut BTreeSet::new()))?;
        self.printed.push(Paper {
            item,
            code: code.context("the label has no barcode")?,
            regular_minor: label.price.ceiling.minor(),
            shown_minor: label.shown_price().ceiling.minor(),
        });
        Ok(())
    }

    /// Puts up any of the printed labels, which may be out of date.
    async fn hang(&mut self, register: usize) -> Result<()> {
        if self.printed.is_empty() {
            return Ok(());
        }
        let paper = self.printed.remove(self.rng.pick_index(self.printed.len()));

        let code = paper.code;
        let process = self.process(register)?;
        let hung = process.run_in_process(async move |lane: lane::Lane| {
            lane.stock.hang_label(AUTHOR, code).await.is_ok()
        });

        // A register that was cut off while the label was printed asks for a new one.
        if hung.await == Some(true) {
            let known_to = self.side_of(register);
            self.scans.push(Scan { paper, known_to });
        }
        Ok(())
    }

    /// Buys an item and its twin, and compares their prices with the last label that the register knows.
    async fn inspect(&mut self, register: usize, item: usize) -> Result<()> {
        let [own, twin] = ids(item);
        let mut events = Vec::new();
        for command in [scan(&own), scan(&twin), CASH] {
            let response = self.registers[register].send(command).await;
            events =
                response.map_err(|refusal| anyhow!("a sale of {own} was refused: {refusal}"))?;
        }

        let receipt = find_receipt(&events).context("no receipt was printed")?;
        let [paid, due] = [0, 1].map(|line| receipt.totals.lines[line].net().minor());
        let listed = receipt.lines[1].unit_price.minor();

        let known = self
            .scans
            .iter()
            .rfind(|it| it.paper.item == item && it.known_to.contains(&register));
        let (regular, shown) = known.map_or((FIRST_PRICE_MINOR, FIRST_PRICE_MINOR), |it| {
            (it.paper.regular_minor, it.paper.shown_minor)
        });

        let wrong = if paid > shown {
            Some(format!("{own} costs {paid}, but its label says {shown}"))
        } else if paid > due {
            Some(format!("{own} costs {paid}, but has been reduced to {due}"))
        } else if listed <= regular && paid != due.min(shown) {
            Some(format!(
                "{own} costs {paid}, although {due} is due and its label says {shown}"
            ))
        } else {
            None
        };
        self.store.slots()[register].judge(Check::ShelfPrice, wrong);
        Ok(())
    }

    /// Inspects every register once more. Call this after all faults have ended.
    pub async fn finish_and_check(mut self) -> Result<Discrepancies> {
        self.wait_for_replicas().await?;
        for register in 0..self.registers.len() {
            for item in 0..ITEM_COUNT {
                self.inspect(register, item).await?;
            }
        }

        wait_until_settled(std::slice::from_ref(&self.store), POLL_INTERVAL).await;
        checks::check_receipts_only(
            &self.store,
            &self.store.acknowledged_sales(),
            Discrepancies::default(),
        )
    }
}
