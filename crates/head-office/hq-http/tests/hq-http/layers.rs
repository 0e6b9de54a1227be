//! Compares random sequences of publishing with a model that keeps every publication and knows nothing of delivery.
//!
//! Head office and the stores' rules are real. Set `LANEMESH_PUBLISHING_RUNS` to change the number of sequences,
//! and `LANEMESH_SEED` to choose the first.

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;

use admin::{Actor, AdminCommand};
use catalog::{ConflictRule, FilePart, Item, Record, RecordKind, Reference, Settings};
use fastrand::Rng;
use futures::FutureExt;
use hq::{EffectStage, HeadOffice, PublishRequest, PublishScope};
use ledger::{Edit, Fact, MemoryTables, Proposal, StoreView};
use testkit::journals::{self, Journal, usd};
use wire::{HqChunkSource, HqPublication};

use crate::office::{SIGNING_LANE, TestHq, assert_contains, store_profile, with_empty_hq};
use crate::publications::rows;
use crate::test_store::{TIME, TestStore};

const RUNS_DEFAULT: u64 = 4;
/// In this sequence, an old edit of the store prevails over an even older pilot.
const FIRST_SEED: u64 = 390;
const STEPS: usize = 30;
const HOUR_MS: u64 = 3_600_000;
/// Each store's time zone, and the hours by which it is behind UTC.
const ZONES: [(&str, u64); 3] = [("UTC", 0), ("Etc/GMT+1", 1), ("Etc/GMT+3", 3)];
const REGIONS: [&str; 3] = ["North", "North", "South"];
/// Every store sells milk before it enrolls. Only head office creates jam.
const ITEMS: [&str; 2] = ["milk", "jam"];

/// A published price, or the end of a pilot if there is none.
#[derive(Clone, Debug)]
struct Write {
    number: u64,
    scope: PublishScope,
    item: usize,
    dollars: Option<i64>,
    at_ms: u64,
    /// The local start time, as if it were in UTC.
    local_ms: Option<u64>,
}

impl Write {
    fn start_ms(&self, behind_ms: u64) -> u64 {
        self.local_ms.map_or(self.at_ms, |ms| ms + behind_ms)
    }
}

fn local_time(ms: u64) -> String {
    let time = jiff::Timestamp::from_millisecond(ms.cast_signed()).unwrap();
    time.strftime("%Y-%m-%dT%H:%M").to_string()
}

/// Returns the write that gives a scope its own price at a time.
fn standing<'a>(
    log: &'a [Write],
    scope: &PublishScope,
    item: usize,
    behind_ms: u64,
    ms: u64,
) -> Option<&'a Write> {
    let started = log
        .iter()
        .filter(|it| it.scope == *scope && it.item == item && it.start_ms(behind_ms) <= ms);
    let last = started.max_by_key(|it| (it.start_ms(behind_ms), it.number));
    last.filter(|it| it.dollars.is_some())
}

/// Asserts that updating the chain's items for a scope gives the same items as reading all of them.
async fn assert_derives_from_chain(hq: &HeadOffice, scope: PublishScope, now_ms: u64) {
    let read = async |scope, since| hq.records_update(scope, since, now_ms).await.unwrap();
    let items = |update: hq::RecordsUpdate| {
        let records = update
            .records
            .into_iter()
            .map(|(key, record, _)| (key, record));
        BTreeMap::from_iter(records.filter(|(key, _)| key.0 == catalog::RecordSection::Items))
    };

    let chain = read(PublishScope::Chain, None).await.unwrap();
    let update = read(scope.clone(), Some(chain.version.clone())).await;
    let mut derived = items(chain);
    if let Some(update) = update {
        derived.retain(|_, _| !update.is_complete);
        derived.extend(items(update));
    }

    let whole = items(read(scope, None).await.unwrap());
    assert!(derived.values().flatten().eq(whole.values().flatten()));
}

#[derive(Clone, Copy)]
struct OwnPrice {
    dollars: i64,
    at_ms: u64,
    /// The last publication that the store had applied.
    seen: u64,
}

struct Shop {
    tables: MemoryTables,
    journal: Journal,
    /// The same facts, under the store's id at head office.
    uploads: TestStore,
    uploaded: usize,
    zone: &'static str,
    behind_ms: u64,
    /// The region, once the store has enrolled.
    region: Option<&'static str>,
    rule: ConflictRule,
    own: [Option<OwnPrice>; 2],
    /// The model's log and the store's scopes, as of `synced_ms`.
    known: (Vec<Write>, Vec<PublishScope>),
    synced_ms: u64,
}

impl Shop {
    fn open(index: usize) -> Shop {
        let (zone, hours) = ZONES[index];
        let mut shop = Shop {
            tables: journals::TestStore::with_lanes("a").tables,
            journal: Journal::for_lane('a'),
            uploads: TestStore::new(index as u8 + 1, 1),
            uploaded: 0,
            zone,
            behind_ms: hours * HOUR_MS,
            region: None,
            rule: ConflictRule::Newest,
            own: [
                Some(OwnPrice {
                    dollars: 7,
                    at_ms: TIME.unix_ms,
                    seen: 0,
                }),
                None,
            ],
            known: Default::default(),
            synced_ms: 0,
        };
        let settings = Settings {
            time_zone: zone.to_owned(),
            ..Settings::default()
        };
        let milk = Item {
            tax: "none".into(),
            ..journals::item("milk", 700, &[])
        };
        shop.save(
            vec![Record::Settings(settings), Record::Item(milk)],
            TIME.unix_ms,
        );
        shop
    }

    async fn enroll(&mut self, hq: &HeadOffice, name: &str, region: &'static str, now_ms: u64) {
        let mut profile = store_profile(self.uploads.store, &[SIGNING_LANE]);
        profile.time_zone = self.zone.to_owned();
        hq.enroll_directly(name, region, profile, now_ms)
            .await
            .unwrap();
        self.region = Some(region);
    }

    fn view(&self) -> StoreView<'_> {
        StoreView::new(&self.tables)
    }

    fn on_sale(&self, item: usize) -> Option<Item> {
        self.view()
            .item(&ITEMS[item].into())
            .filter(|it| !it.archived)
    }

    /// Returns the store's scopes, most specific first.
    fn scopes(&self) -> Vec<PublishScope> {
        let region = PublishScope::Region(self.region.unwrap().to_owned());
        vec![
            PublishScope::Store(self.uploads.store),
            region,
            PublishScope::Chain,
        ]
    }

    fn write(&mut self, fact: Fact, now_ms: u64) {
        self.uploads.commit_at(0, 1, now_ms, fact.clone());
        let entries = vec![self.journal.write(fact)];
        let index = self.journal.head.next_seq;
        ledger::apply(&mut self.tables, index, &Proposal::Ingest { entries }).unwrap();
    }

    fn edit(&mut self, edit: Edit, now_ms: u64) {
        let set = self.view().prepare_change_set(edit, 1, now_ms);
        self.write(Fact::ChangeSet(Box::new(set.unwrap().unwrap())), now_ms);
    }

    fn save(&mut self, records: Vec<Record>, now_ms: u64) {
        self.edit(Edit::new("101", records), now_ms);
    }

    fn last_applied(&self) -> u64 {
        self.view().applied_publications().unwrap().last
    }

    fn start_due(&mut self, now_ms: u64) {
        let scheduled = self.view().scheduled_change_sets().unwrap();
        for id in scheduled.into_iter().filter(|id| id.ms <= now_ms) {
            self.write(Fact::ChangeSetDue { id }, now_ms);
        }
    }

    async fn sync(&mut self, hq: &HeadOffice, log: &[Write], now_ms: u64) {
        loop {
            let after = self.last_applied();
            let Some(manifest) = hq
                .next_publication(self.uploads.store, after, now_ms)
                .await
                .unwrap()
            else {
                break;
            };
            let chunks = manifest.chunks.into_iter().map(|source| match source {
                HqChunkSource::Inline(chunk) => chunk,
                HqChunkSource::Stored(_) => panic!("the publication is small"),
            });
            let publication = HqPublication {
                number: manifest.number,
                author: manifest.author,
                at_ms: manifest.at_ms,
                chunks: chunks.collect(),
            };
            let edits = lane::publication_edits(&publication, after, &self.view(), now_ms);
            for edit in edits.unwrap() {
                assert_eq!(edit.skipped, [""; 0]);
                self.edit(edit, now_ms);
            }
            assert_eq!(self.last_applied(), publication.number);
        }

        let batch = self.uploads.batch(self.uploaded as u64 + 1, u64::MAX);
        hq.ingest(batch, now_ms).await.unwrap();
        self.uploaded = self.uploads.committed.len();
        self.known = (log.to_vec(), self.scopes());
        self.synced_ms = now_ms;
    }

    /// The model: returns an item's price and the publication that it comes from, which is 0 for the store's own.
    fn expected(&self, item: usize, now_ms: u64) -> Option<(i64, u64)> {
        let (log, scopes) = &self.known;
        let own = self.own[item];
        let Some(write) = scopes
            .iter()
            .find_map(|scope| standing(log, scope, item, self.behind_ms, now_ms))
        else {
            return own
                .filter(|_| ITEMS[item] == "milk")
                .map(|own| (own.dollars, 0));
        };

        let kept = own.filter(|own| {
            let is_newer = own.at_ms > write.start_ms(self.behind_ms);
            match self.rule {
                ConflictRule::Store | ConflictRule::Ask => true,
                ConflictRule::Newest => is_newer,
                ConflictRule::HeadOffice => is_newer && own.seen >= write.number,
            }
        });
        Some(kept.map_or((write.dollars?, write.number), |own| (own.dollars, 0)))
    }
}

struct Run {
    hq: HeadOffice,
    rng: Rng,
    shops: [Shop; 3],
    /// The publications that have not been withdrawn.
    log: Vec<Write>,
    now_ms: u64,
    trace: Vec<String>,
}

impl Drop for Run {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.trace.join("\n"));
        }
    }
}

impl Run {
    async fn publish(&mut self, scope: PublishScope, item: usize, dollars: i64) {
        let csv = match ITEMS[item] {
            "milk" => format!("item_id,price\nmilk,{dollars}.00"),
            _ => format!("item_id,description,price\njam,Jam {dollars},{dollars}.00"),
        };
        let mut request = PublishRequest::of_files("Ada", rows(&csv));
        let is_scheduled = self.rng.u8(..3) == 0;
        let local_ms = is_scheduled.then(|| (self.now_ms / HOUR_MS + self.rng.u64(1..4)) * HOUR_MS);
        request.scopes = vec![scope.clone()];
        request.change.starts = local_ms.map(local_time);
        let outcome = self.hq.publish(request, self.now_ms).await.unwrap();

        // Head office refuses a price for an item that no store in the scope has told it of.
        let has_told = |shop: &Shop| shop.uploaded > 0 && shop.scopes().contains(&scope);
        let is_known = ITEMS[item] == "jam" || self.shops.iter().any(has_told);
        assert_eq!(outcome.preview.skipped.count, u64::from(!is_known));
        let Some(number) = outcome.number else {
            return assert!(!is_known);
        };

        let write = Write {
            number,
            scope,
            item,
            dollars: Some(dollars),
            at_ms: self.now_ms,
            local_ms,
        };
        let ended = self.rolled_out(&write);
        self.trace.push(format!("{write:?} ends {ended:?}"));
        self.log.extend(ended.into_iter().map(|scope| Write {
            scope,
            dollars: None,
            ..write.clone()
        }));
        self.log.push(write);
    }

    /// Returns the scopes whose pilot `write` rolls out. A region goes by the time zone of its first store.
    fn rolled_out(&self, write: &Write) -> Vec<PublishScope> {
        let mut verdicts = BTreeMap::new();
        for shop in self.shops.iter().filter(|it| it.region.is_some()) {
            let scopes = shop.scopes();
            let narrower = scopes.iter().position(|it| *it == write.scope).unwrap_or(0);
            let ms = write.start_ms(shop.behind_ms);

            // A store's price stays if ending it would expose another price of its region.
            let mut is_hidden = false;
            for scope in scopes[..narrower].iter().rev() {
                let held = standing(&self.log, scope, write.item, shop.behind_ms, ms);
                is_hidden |= held.is_some_and(|it| it.dollars != write.dollars);
                verdicts
                    .entry(scope.clone())
                    .or_insert(held.is_some() && !is_hidden);
            }
        }
        verdicts.retain(|_, ends| *ends);
        verdicts.into_keys().collect()
    }

    async fn step(&mut self) {
        // No step falls on a start time.
        self.now_ms += self.rng.u64(1..60) * 60_000 + 1000;
        let now_ms = self.now_ms;
        for shop in &mut self.shops {
            shop.start_due(now_ms);
        }

        let index = self.rng.usize(..ZONES.len());
        let item = self.rng.usize(..ITEMS.len());
        let dollars = self.rng.i64(1..4);
        let region = REGIONS[self.rng.usize(..REGIONS.len())];
        let actor = Actor::unrestricted("Ada");
        let shop = &mut self.shops[index];
        let store = shop.uploads.store;
        let mut note = |what: String| {
            self.trace
                .push(format!("{now_ms}: store {} {what}", index + 1))
        };

        match self.rng.u8(..16) {
            0..2 => {
                if let Some(old) = shop
                    .on_sale(item)
                    .filter(|it| it.price != usd(dollars * 100))
                {
                    note(format!("prices item {item} at {dollars}"));
                    let seen = shop.last_applied();
                    let new = Item {
                        price: usd(dollars * 100),
                        ..old
                    };
                    shop.save(vec![Record::Item(new)], now_ms);
                    shop.own[item] = Some(OwnPrice {
                        dollars,
                        at_ms: now_ms,
                        seen,
                    });
                }
            }
            2 => {
                let rules = [
                    ConflictRule::HeadOffice,
                    ConflictRule::Newest,
                    ConflictRule::Store,
                    ConflictRule::Ask,
                ];
                shop.rule = rules[self.rng.usize(..rules.len())];
                note(format!("follows {:?}", shop.rule));
                let mut settings = Settings::clone(&shop.view().settings());
                settings.conflicts.insert(RecordKind::Prices, shop.rule);
                shop.save(vec![Record::Settings(settings)], now_ms);
            }
            3..8 if shop.region.is_none() => self.publish(PublishScope::Chain, item, dollars).await,
            _ if shop.region.is_none() => {
                note(format!("enrolls in {region}"));
                shop.enroll(&self.hq, &format!("Shop {}", store.short()), region, now_ms)
                    .await;
            }
            3..9 => {
                let scope = shop.scopes().remove(self.rng.usize(..3));
                self.publish(scope, item, dollars).await;
            }
            9..11 if !self.log.is_empty() => {
                let number = self.log[self.rng.usize(..self.log.len())].number;
                note(format!("is idle while {number} is withdrawn"));
                self.hq
                    .withdraw(number, &actor, true, now_ms)
                    .await
                    .unwrap();
                self.log.retain(|it| it.number != number);
            }
            11 => {
                note(format!("moves to {region}"));
                self.hq
                    .set_region(store, region, &actor, now_ms)
                    .await
                    .unwrap();
                shop.region = Some(region);
            }
            // A store is offline at all other times.
            _ => self.sync(index).await,
        }
        self.check_registers();
    }

    fn check_registers(&self) {
        for (shop, number) in self.shops.iter().zip(1..) {
            for (item, name) in ITEMS.iter().enumerate() {
                let found = shop.on_sale(item).map(|it| it.price.minor() / 100);
                let expected = shop.expected(item, self.now_ms).map(|it| it.0);
                assert_eq!(
                    found, expected,
                    "{name} in store {number} at {}",
                    self.now_ms
                );
            }
        }
    }

    async fn stage(&self, index: usize, write: &Write) -> EffectStage {
        let effects = self
            .hq
            .publication_effects(write.number, self.now_ms)
            .await
            .unwrap();
        let store = self.shops[index].uploads.store;
        effects
            .into_iter()
            .find(|it| it.store == store)
            .unwrap()
            .stage
    }

    /// Connects a store, and checks what head office reports about it before and afterward.
    async fn sync(&mut self, index: usize) {
        let now_ms = self.now_ms;
        self.trace
            .push(format!("{now_ms}: store {} syncs", index + 1));
        let scopes = self.shops[index].scopes();
        let writes = Vec::from_iter(
            self.log
                .iter()
                .filter(|it| it.dollars.is_some() && scopes.contains(&it.scope)),
        );

        for write in writes
            .iter()
            .filter(|it| it.at_ms > self.shops[index].synced_ms)
        {
            assert_eq!(
                self.stage(index, write).await,
                EffectStage::Waiting,
                "{write:?}"
            );
        }
        self.shops[index].sync(&self.hq, &self.log, now_ms).await;
        self.check_registers();

        let shop = &self.shops[index];
        for scope in shop.scopes() {
            assert_derives_from_chain(&self.hq, scope, now_ms).await;
        }
        for (item, name) in ITEMS.into_iter().enumerate() {
            let reported = self
                .hq
                .item_in_effect(shop.uploads.store, name.into(), now_ms)
                .await
                .unwrap();
            assert_eq!(
                reported.map(|it| it.price),
                shop.on_sale(item).map(|it| it.price),
                "head office's {name}"
            );
        }
        for write in writes {
            let (dollars, source) = shop.expected(write.item, now_ms).unzip();
            let stage = self.stage(index, write).await;
            let has_started = write.start_ms(shop.behind_ms) <= now_ms;
            let is_true = match stage {
                EffectStage::AwaitingLabels | EffectStage::Waiting | EffectStage::Rejected => false,
                EffectStage::Scheduled => !has_started,
                EffectStage::InEffect => has_started && dollars == write.dollars,
                EffectStage::Replaced | EffectStage::Differs => source != Some(write.number),
            };
            assert!(
                is_true,
                "{write:?} is {stage:?}, but the price is {dollars:?} from {source:?}"
            );
        }
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn registers_and_head_office_agree_with_the_model() {
    let runs = std::env::var("LANEMESH_PUBLISHING_RUNS")
        .map_or(RUNS_DEFAULT, |runs| runs.parse().unwrap());
    let first = std::env::var("LANEMESH_SEED").map_or(FIRST_SEED, |seed| seed.parse().unwrap());

    let mut failed = Vec::new();
    for seed in first..first + runs {
        if AssertUnwindSafe(Box::pin(run_sequence(seed)))
            .catch_unwind()
            .await
            .is_err()
        {
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

async fn run_sequence(seed: u64) {
    with_empty_hq(async |hq| {
        let mut run = Run {
            hq,
            rng: Rng::with_seed(seed),
            shops: std::array::from_fn(Shop::open),
            log: Vec::new(),
            now_ms: TIME.unix_ms,
            trace: vec![format!("seed {seed}")],
        };
        for _ in 0..STEPS {
            run.step().await;
        }
        for index in 0..ZONES.len() {
            if run.shops[index].region.is_some() {
                run.sync(index).await;
            }
        }
    })
    .await;
}

/// Steps, followed by what each of the three stores then sells and the stage of the last publication there. A step
/// publishes a price of milk, the new item jam or a promotion file to a scope, or withdraws a publication.
const CASES: [(&str, &str); 9] = [
    (
        "North a; chain b",
        "7 a b InEffect, 7 a b InEffect, 7 b InEffect",
    ),
    (
        "North a; own c; chain b; chain d",
        "7 a d InEffect, 7 a d InEffect, 7 c d InEffect",
    ),
    (
        "form a; form a b; withdraw 1",
        "7 b InEffect, 7 b InEffect, 7 b InEffect",
    ),
    (
        "first 11; chain 11; chain 12",
        "12 InEffect, 12 InEffect, 12 InEffect",
    ),
    ("first 11; chain 12", "11 Differs, 12 InEffect, 12 InEffect"),
    ("chain 1; withdraw 1", "7 Replaced, 7 Replaced, 7 Replaced"),
    (
        "chain jam",
        "7 jam InEffect, 7 jam InEffect, 7 jam InEffect",
    ),
    (
        "chain jam; withdraw 1",
        "7 Replaced, 7 Replaced, 7 Replaced",
    ),
    ("later 9", "9 InEffect, 9 InEffect, 7 Scheduled"),
];

fn case_file(what: &str) -> FilePart {
    let csv = match what.parse::<u8>() {
        Ok(dollars) => format!("item_id,price\nmilk,{dollars}"),
        Err(_) if what == "jam" => "item_id,description,price\njam,Jam,2".to_owned(),
        Err(_) => {
            let section = |id: &str| {
                // Each promotion needs terms of its own, because the same offer would be a rollout.
                let percent = id.as_bytes()[0] - b'a' + 5;
                format!(
                    "[[promotion]]\nid = '{id}'\nname = 'Offer'\npercent_off = {percent}\nitems = ['milk']\n"
                )
            };
            return FilePart::Promotions(format!(
                "schema = 1\n{}",
                String::from_iter(what.split(' ').map(section))
            ));
        }
    };
    rows(&csv).remove(0)
}

async fn enroll_shops(hq: &HeadOffice, now_ms: u64) -> [Shop; 3] {
    let mut shops: [Shop; 3] = std::array::from_fn(Shop::open);
    for (index, shop) in shops.iter_mut().enumerate() {
        shop.enroll(hq, &format!("Shop {index}"), REGIONS[index], now_ms)
            .await;
        shop.sync(hq, &[], now_ms).await;
    }
    shops
}

async fn run_case(hq: &HeadOffice, steps: &str) -> String {
    let mut now_ms = TIME.unix_ms;
    let mut shops = enroll_shops(hq, now_ms).await;

    let mut number = 0;
    for step in steps.split("; ") {
        now_ms += 1000;
        let (how, what) = step.split_once(' ').unwrap();
        let mut request = PublishRequest::of_files("Ada", vec![case_file(what)]);
        match how {
            "North" => request.scopes = vec![PublishScope::Region(how.to_owned())],
            "first" => request.scopes = vec![PublishScope::Store(shops[0].uploads.store)],
            "form" => request.is_form = true,
            "later" => request.change.starts = Some(local_time(now_ms + HOUR_MS)),
            _ => {}
        }
        match how {
            "own" => {
                let FilePart::Promotions(file) = case_file(what) else {
                    panic!("{step}")
                };
                shops[2].save(Record::promotions(&file).unwrap(), now_ms);
            }
            "withdraw" => {
                _ = hq
                    .withdraw(what.parse().unwrap(), &request.actor, true, now_ms)
                    .await
                    .unwrap()
            }
            _ => number = hq.publish(request, now_ms).await.unwrap().number.unwrap(),
        }
        for shop in &mut shops {
            shop.sync(hq, &[], now_ms).await;
        }
    }

    // The stores are offline from here on.
    now_ms += 3 * HOUR_MS;
    let effects = hq.publication_effects(number, now_ms).await.unwrap();
    let found = shops.iter_mut().zip(effects).map(|(shop, effect)| {
        shop.start_due(now_ms);
        let mut words = vec![(shop.on_sale(0).unwrap().price.minor() / 100).to_string()];
        words.extend(shop.on_sale(1).map(|it| it.id.0));
        let promotions = shop.view().promotion_records().unwrap().into_iter();
        words.extend(promotions.filter(|it| !it.is_removed()).map(|it| it.id));
        format!("{} {:?}", words.join(" "), effect.stage)
    });
    Vec::from_iter(found).join(", ")
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn stores_sell_what_head_office_reports() {
    let mut failures = Vec::new();
    for (steps, expected) in CASES {
        let office = TestHq::open().await;
        let found = run_case(office.hq(), steps).await;
        if found != expected {
            failures.push(format!("{steps}: {found}"));
        }
        office.close().await;
    }
    assert_eq!(failures, [""; 0]);
}

fn tax(id: &str, percent: u8) -> Record {
    let rate = money::Rate::from_percent(percent.into());
    Record::Tax(testkit::journals::tax(id, "Tax", rate))
}

#[tokio::test]
async fn a_withdrawal_keeps_an_added_tax_and_restores_a_changed_one() {
    let office = TestHq::open().await;
    let hq = office.hq();
    let now_ms = TIME.unix_ms + 1000;
    let actor = Actor::unrestricted("Ada");
    let [mut online, mut offline, _] = enroll_shops(hq, now_ms).await;
    offline.sync(hq, &[], now_ms).await;

    for records in [
        vec![tax("city", 2)],
        vec![tax("city", 3)],
        vec![
            tax("county", 4),
            Record::Item(journals::item("jam", 200, &[])),
        ],
    ] {
        let request = PublishRequest::new("Ada", records);
        hq.publish(request, now_ms).await.unwrap();
    }
    online.sync(hq, &[], now_ms).await;

    let refusal = hq.withdraw(1, &actor, true, now_ms).await.unwrap_err();
    assert_contains(refusal, "a new tax");
    hq.withdraw(2, &actor, true, now_ms).await.unwrap();
    hq.withdraw(3, &actor, true, now_ms).await.unwrap();

    let update = hq.records_update(PublishScope::Chain, None, now_ms);
    let records = update.await.unwrap().unwrap().records;
    for (id, percent) in [("city", 2), ("county", 4)] {
        let expected = Some(tax(id, percent));
        assert!(records.iter().any(|it| it.1 == expected), "{id}");
        for shop in [&mut online, &mut offline] {
            shop.sync(hq, &[], now_ms).await;
            assert_eq!(shop.view().tax(&id.into()).map(Record::Tax), expected);
            assert_eq!(shop.on_sale(1), None);
        }
    }
    office.close().await;
}

#[tokio::test]
async fn a_form_takes_no_code_or_standard_tax_from_a_store() {
    let office = TestHq::open().await;
    let hq = office.hq();
    let now_ms = TIME.unix_ms + 1000;
    let mut shops = enroll_shops(hq, now_ms).await;
    let region = |name: &str| PublishScope::Region(name.to_owned());
    let submit = async |scope, command| {
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.scopes = vec![scope];
        request.change.command = command;
        request.is_form = true;
        hq.publish(request, now_ms).await
    };
    let new_item = |name: &str, code: &str| AdminCommand::SaveItem {
        item: None,
        fields: Box::new(admin::ItemFields {
            description: Some(name.to_owned()),
            price: Some("2".to_owned()),
            add_codes: vec![code.to_owned()],
            ..Default::default()
        }),
    };

    let [tea, rye, oats] = ["036000291452", "4006381333931", "5901234123457"];
    let last = shops.iter_mut().max_by_key(|it| it.uploads.store).unwrap();
    let own = Item {
        id: last.uploads.store.tag().id("oats"),
        description: "Oats".to_owned(),
        tax: "standard".into(),
        codes: vec![catalog::ItemCode::parse(oats).unwrap()],
        ..journals::item("oats", 300, &[])
    };
    last.save(vec![tax("standard", 8), Record::Item(own)], now_ms);
    last.sync(hq, &[], now_ms).await;
    let store = PublishScope::Store(shops[1].uploads.store);
    submit(region("North"), new_item("Tea", tea)).await.unwrap();
    submit(store, new_item("Rye", rye)).await.unwrap();

    for (name, code) in [("Tea", tea), ("Rye", rye)] {
        let refusal = submit(PublishScope::Chain, new_item("Soap", code))
            .await
            .unwrap_err();
        assert_contains(refusal, name);
    }

    // A store's own item would be merged, which needs a confirmation.
    let mut request = PublishRequest::new("Ada", Vec::new());
    request.change = admin::AdminRequest::new(new_item("Soap", oats));
    request.is_form = true;
    assert_contains(hq.publish(request, now_ms).await.unwrap_err(), "Oats");

    submit(region("South"), new_item("Soap", tea))
        .await
        .unwrap();

    let first_tax = AdminCommand::SaveRecords(vec![tax("standard", 5)]);
    let refusal = submit(PublishScope::Chain, first_tax).await.unwrap_err();
    assert_contains(refusal, "already have a tax");
    office.close().await;
}

#[tokio::test]
async fn a_published_row_keeps_what_it_leaves_out() {
    let office = TestHq::open().await;
    let hq = office.hq();
    let now_ms = TIME.unix_ms + 1000;
    let [mut shop, ..] = enroll_shops(hq, now_ms).await;

    let pears = Item {
        tax: "none".into(),
        sold_by: money::Unit::Kilogram,
        age_min: Some(18),
        ..journals::item("pears", 300, &[])
    };
    let eve = catalog::Employee {
        id: "7".into(),
        name: "Eve".to_owned(),
        role: catalog::Role::Manager,
        pin_hash: "$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA".to_owned(),
        left: false,
    };
    shop.save(
        vec![Record::Item(pears), Record::Employee(eve.clone())],
        now_ms,
    );
    shop.sync(hq, &[], now_ms).await;

    let files = [
        "item_id,description,price,age_min\npears,Pears,3.10,adults\njam,Jam,2,",
        "item_id,price,valid_from\njam,2.20,2099-03-01",
        "employee_id,name,role,pin\n7,Eve Adams,manager,",
    ];
    let later_ms = now_ms + 1000;
    let request = PublishRequest::of_files("Ada", files.into_iter().flat_map(rows).collect());
    hq.publish(request, later_ms).await.unwrap();
    shop.sync(hq, &[], later_ms).await;

    let pears = shop.view().item(&"pears".into()).unwrap();
    assert_eq!(
        (pears.price.minor(), pears.sold_by, pears.age_min),
        (310, money::Unit::Kilogram, Some(18))
    );
    let renamed = catalog::Employee {
        name: "Eve Adams".to_owned(),
        ..eve
    };
    assert_eq!(shop.view().employee(&"7".into()), Some(renamed));

    shop.start_due(4_100_000_000_000);
    assert_eq!(shop.on_sale(1).unwrap().price.minor(), 220);
    office.close().await;
}
