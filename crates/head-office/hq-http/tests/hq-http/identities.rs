//! Runs random sequences in which stores and head office create, rename, adopt and transfer records under the same few
//! numbers, before and after the stores enroll.
//!
//! The model knows only what each label and each PIN stood for when somebody made it. Set `LANEMESH_PUBLISHING_RUNS`
//! to change the number of sequences, and `LANEMESH_SEED` to choose the first.

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;

use admin::AdminCommand;
use catalog::{
    Import, ImportPlan, Item, ItemCode, ItemId, Record, RecordId, RecordSection, RecordWrite,
    Reference,
};
use fastrand::Rng;
use futures::FutureExt;
use hq::{HeadOffice, PublishOutcome, PublishRequest, PublishScope};
use ledger::{Edit, Fact, MemoryTables, Proposal, StoreId, StoreView};
use model::{ChainStore, StockTransfer, StockTransferLine, StockTransferStep};
use money::{Currency, Quantity, Rate};
use wire::{HqChunkSource, HqPublication, HqStockReport, HqStockRequest};

use crate::office::{SIGNING_LANE, disk, open_database, store_profile, temp_dir};
use crate::publications::rows;
use crate::test_store::{TIME, TestStore};

const RUNS_DEFAULT: u64 = 20;
const STEPS: usize = 30;
const NUMBERS: [&str; 4] = ["1", "2", "1001", "9010001"];
/// The barcodes of the first things, which any store may sell.
const BARCODES: [&str; 2] = ["4006381333931", "5901234123457"];
/// A code that each store gives to something else.
const IN_STORE_CODE: &str = "2000000000015";

/// Returns what an item really is. Its name is `Thing 7`, followed by any number of renamings.
fn thing_of(item: &Item) -> usize {
    item.description.split(' ').nth(1).unwrap().parse().unwrap()
}

fn sales_tax(percent: u8) -> Record {
    Record::Tax(testkit::journals::tax(
        "standard",
        "Sales tax",
        Rate::from_percent(percent.into()),
    ))
}

struct Shop {
    tables: MemoryTables,
    journal: TestStore,
    uploaded: usize,
    is_enrolled: bool,
    tax_percent: u8,
    /// The thing that each of the store's own numbers and codes stands for.
    labels: BTreeMap<String, usize>,
    /// The number and the PIN of each of the store's own hires.
    staff: Vec<(String, String)>,
    /// The items that have been shipped to the store, and what they are.
    shipments: Vec<(ItemId, usize)>,
}

impl Shop {
    fn open(id: u8) -> Shop {
        let journal = TestStore::new(id, 1);
        let create = Proposal::CreateStore {
            store: journal.store,
            name: format!("Shop {id}"),
            lane: journal.lane(0),
            lane_name: "Lane 1".to_owned(),
            peer: journal.lanes[0].0.peer.clone(),
            supports: ledger::CLUSTER_VERSION,
        };
        let mut tables = MemoryTables::default();
        ledger::apply(&mut tables, 1, &create).unwrap();

        let mut shop = Shop {
            tables,
            journal,
            uploaded: 0,
            is_enrolled: false,
            tax_percent: 4 + id,
            labels: BTreeMap::new(),
            staff: Vec::new(),
            shipments: Vec::new(),
        };
        shop.edit(
            Edit::new("owner", vec![sales_tax(shop.tax_percent)]),
            TIME.unix_ms,
        );
        shop
    }

    fn id(&self) -> StoreId {
        self.journal.store
    }

    fn view(&self) -> StoreView<'_> {
        StoreView::new(&self.tables)
    }

    fn edit(&mut self, edit: Edit, now_ms: u64) {
        assert_eq!(edit.skipped, [""; 0]);
        let set = self
            .view()
            .prepare_change_set(edit, 1, now_ms)
            .unwrap()
            .unwrap();
        self.journal
            .commit_at(0, 1, now_ms, Fact::ChangeSet(Box::new(set)));

        let entries = Vec::from_iter(self.journal.committed.last().cloned());
        let index = self.journal.committed.len() as u64 + 1;
        ledger::apply(&mut self.tables, index, &Proposal::Ingest { entries }).unwrap();
    }

    fn write(&mut self, writes: Vec<RecordWrite>, now_ms: u64) {
        self.edit(
            Edit {
                writes,
                ..Edit::new("owner", Vec::new())
            },
            now_ms,
        );
    }

    fn import(&mut self, csv: &str, now_ms: u64) {
        let mut plan = ImportPlan::default();
        let import = Import::new(csv.as_bytes(), None, Currency::USD, Box::new(str::to_owned));
        import.with_taxes(self.view().taxes().unwrap()).read_into(
            &mut plan,
            &self.view(),
            usize::MAX,
        );

        assert_eq!(plan.report.problems, [], "{csv}");
        self.write(plan.writes.into_values().flatten().collect(), now_ms);
    }

    /// Looks up a label as a register does.
    fn scan(&self, label: &str) -> Option<Item> {
        let view = self.view();
        view.item_by_code(&ItemCode::internal(label))
            .or_else(|| view.item_by_code(&ItemCode::parse(label).ok()?))
    }

    fn items(&self) -> Vec<Item> {
        self.view().items_after(None, 1000).unwrap()
    }

    async fn next_publication(&self, hq: &HeadOffice, now_ms: u64) -> Option<(u64, HqPublication)> {
        let after = self.view().applied_publications().unwrap().last;
        let manifest = hq
            .next_publication(self.id(), after, now_ms)
            .await
            .unwrap()?;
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
        Some((after, publication))
    }

    async fn enroll(&mut self, hq: &HeadOffice, now_ms: u64) {
        let profile = store_profile(self.id(), &[SIGNING_LANE]);
        hq.enroll_directly(&self.id().to_string(), "", profile, now_ms)
            .await
            .unwrap();
        self.is_enrolled = true;

        if let Some((_, first)) = self.next_publication(hq, now_ms).await {
            let review = lane::JoinReview::new(&first, &self.view(), now_ms).unwrap();
            let kept = Edit::new("owner", review.kept_taxes());
            self.edit(
                Edit {
                    overrules_publications: true,
                    ..kept
                },
                now_ms,
            );
            self.edit(
                Edit::new("owner", review.moved_promotions(self.id())),
                now_ms,
            );
        }
    }

    async fn sync(&mut self, hq: &HeadOffice, now_ms: u64) {
        while let Some((after, publication)) = self.next_publication(hq, now_ms).await {
            for edit in lane::publication_edits(&publication, after, &self.view(), now_ms).unwrap()
            {
                self.edit(edit, now_ms);
            }
            self.check();
        }

        if let Some(edit) = self.view().merge_duplicates("head office").unwrap() {
            self.edit(edit, now_ms);
        }
        assert!(
            self.view()
                .merge_duplicates("head office")
                .unwrap()
                .is_none()
        );

        hq.ingest(
            self.journal.batch(self.uploaded as u64 + 1, u64::MAX),
            now_ms,
        )
        .await
        .unwrap();
        self.uploaded = self.journal.committed.len();

        for (id, thing) in &self.shipments {
            assert_eq!(
                self.scan(&id.exact_code()).as_ref().map(thing_of),
                Some(*thing),
                "the shipment of {id}"
            );
        }
        for barcode in BARCODES.map(|it| ItemCode::parse(it).unwrap()) {
            let own = self
                .items()
                .into_iter()
                .filter(|it| it.codes.contains(&barcode) && !it.archived);
            assert!(own.count() <= 1, "{barcode:?} has several items");
        }
    }

    fn check(&self) {
        let view = self.view();
        for (label, thing) in &self.labels {
            let sold = self.scan(label).filter(|it| !it.archived);
            assert_eq!(
                sold.as_ref().map(thing_of),
                Some(*thing),
                "label {label} in {}",
                self.id()
            );
        }
        for (number, pin) in &self.staff {
            assert!(
                view.employees_with_number(number)
                    .iter()
                    .any(|one| one.pin_hash == *pin),
                "{number} is locked out"
            );
        }
        assert_eq!(
            view.tax(&"standard".into()).map(Record::Tax),
            Some(sales_tax(self.tax_percent))
        );
    }
}

struct Run {
    hq: HeadOffice,
    rng: Rng,
    shops: [Shop; 3],
    /// The thing that each of head office's numbers stands for.
    published: BTreeMap<&'static str, usize>,
    /// What each id has stood for in any store.
    meanings: BTreeMap<ItemId, usize>,
    /// The publications that created or adopted head office's items.
    creations: Vec<u64>,
    next_thing: usize,
    now_ms: u64,
    /// The questions about the last publication.
    questions: String,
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
    /// Returns a thing and its code.
    fn pick_thing(&mut self) -> (usize, &'static str) {
        self.next_thing += 1;
        match self.rng.usize(..5) {
            known if known < BARCODES.len() => (known, BARCODES[known]),
            2 => (self.next_thing, IN_STORE_CODE),
            _ => (self.next_thing, ""),
        }
    }

    /// Publishes like an operator who reads the questions, and who lets no label sell another item. Returns `None` if
    /// the operator declines.
    async fn submit(&mut self, mut request: PublishRequest) -> Option<PublishOutcome> {
        request.dry_run = true;
        let preview = self
            .hq
            .publish(request.clone(), self.now_ms)
            .await
            .unwrap()
            .preview;
        assert_eq!(preview.skipped.examples, [""; 0]);

        self.questions = preview.questions.join(" ");
        if self.questions.contains("would sell another item") {
            self.trace.push("the operator declines".to_owned());
            return None;
        }

        request.dry_run = false;
        Some(self.hq.publish(request, self.now_ms).await.unwrap())
    }

    async fn publish(&mut self, csv: String) -> Option<u64> {
        self.trace.push(format!("head office imports {csv:?}"));
        self.submit(PublishRequest::of_files("Ada", rows(&csv)))
            .await?
            .number
    }

    async fn withdraw(&mut self, number: u64) {
        self.trace.push(format!("head office withdraws {number}"));
        let actor = admin::Actor::unrestricted("Ada");
        self.hq
            .withdraw(number, &actor, self.now_ms + 2000)
            .await
            .unwrap();
    }

    async fn create_at_head_office(&mut self, number: &'static str) {
        let (thing, code) = self.pick_thing();
        let has_barcode = |(_, known): (&&str, &usize)| *known == thing;
        let is_adopted = self
            .trace
            .iter()
            .any(|it| *it == format!("adopts thing {thing}"));
        if self.published.contains_key(number)
            || self.published.iter().any(has_barcode)
            || is_adopted
        {
            return;
        }

        let created = self
            .publish(format!(
                "item_id,description,price,gtin\n{number},Thing {thing} of the chain,2.00,{code}"
            ))
            .await;
        self.published.extend(created.map(|_| (number, thing)));
        self.creations.extend(created);
    }

    async fn transfer(&mut self, from: usize, to: usize, item: Item) {
        let party = |index: usize| ChainStore {
            store: self.shops[index].id(),
            name: String::new(),
        };
        let line = StockTransferLine {
            item: item.id.clone(),
            lot: None,
            quantity: Quantity::each(5),
            cost: None,
        };
        let transfer = StockTransfer {
            shipped: Some(StockTransferStep {
                at_ms: self.now_ms,
                lines: vec![line],
            }),
            ..StockTransfer::new(format!("T-{}", self.now_ms), party(from), party(to))
        };

        self.trace
            .push(format!("store {from} ships {} to store {to}", item.id));
        let report = HqStockRequest::Report(HqStockReport {
            transfers: vec![transfer],
            ..HqStockReport::default()
        });
        self.hq
            .handle_stock(self.shops[from].id(), report, self.now_ms)
            .await
            .unwrap();
        self.shops[to]
            .shipments
            .push((item.id.clone(), thing_of(&item)));
    }

    async fn adopt(&mut self, index: usize, item: Item) {
        let thing = thing_of(&item);
        if self.published.values().any(|it| *it == thing)
            || self.trace.contains(&format!("adopts thing {thing}"))
        {
            return;
        }

        self.trace.push(format!("adopts thing {thing}"));

        let writes = self
            .hq
            .adoption(
                self.shops[index].id(),
                (RecordSection::Items, item.id.0),
                self.now_ms,
            )
            .await;
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.scopes = vec![PublishScope::Chain];
        request.change.command = AdminCommand::Import(writes.unwrap());
        let adopted = self.submit(request).await;
        self.creations.extend(adopted.and_then(|it| it.number));
    }

    async fn step(&mut self) {
        self.now_ms += 60_000;
        let now_ms = self.now_ms;
        let index = self.rng.usize(..3);
        let other = (index + self.rng.usize(1..3)) % 3;
        let number = NUMBERS[self.rng.usize(..NUMBERS.len())];
        let (thing, code) = self.pick_thing();
        let action = self.rng.u8(..13);
        self.trace.push(format!(
            "store {index}: action {action}, number {number}, thing {thing}, code {code}"
        ));

        let is_connected = self.shops[index].is_enrolled && self.shops[other].is_enrolled;
        let shop = &mut self.shops[index];
        match action {
            0..3 if shop.scan(number).is_none() && shop.scan(code).is_none() => {
                shop.import(
                    &format!("item_id,description,price,gtin\n{number},Thing {thing},1.00,{code}"),
                    now_ms,
                );
                shop.labels.extend(
                    [number, code]
                        .into_iter()
                        .filter(|it| !it.is_empty())
                        .map(|it| (it.to_owned(), thing)),
                );
            }
            3 if let Some(known) = shop.labels.get(number) => {
                shop.import(
                    &format!("item_id,description\n{number},Thing {known} renamed {now_ms}"),
                    now_ms,
                );
            }
            4 if shop.view().employees_with_number(number).is_empty() => {
                let pin = format!("73{:02}9", self.next_thing % 100);
                shop.import(
                    &format!("employee_id,name,role,pin\n{number},Bea,manager,{pin}"),
                    now_ms,
                );
                shop.staff.push((number.to_owned(), pin));
            }
            5 => self.create_at_head_office(number).await,
            6 => {
                self.publish(format!(
                    "employee_id,name,role,pin\n{number},Ada,manager,5820"
                ))
                .await;
            }
            7 if let Some(known) = self.published.get(number) => {
                self.publish(format!(
                    "item_id,description\n{number},Thing {known} renamed {now_ms}"
                ))
                .await;
            }
            12 if let Some(item) = shop.scan(&ItemId::from(number).exact_code()) => {
                // The store's other goods must not lose a code that they share with the chain's.
                shop.import(
                    &format!("item_id,price\n{},2.10", item.id.exact_code()),
                    now_ms,
                );
            }
            _ if !shop.is_enrolled => shop.enroll(&self.hq, now_ms).await,
            8 | 9 => {
                shop.sync(&self.hq, now_ms).await;
                match shop
                    .scan(number)
                    .filter(|it| it.id.is_from_a_store() && !it.archived)
                {
                    Some(item) if action == 8 && is_connected => {
                        self.transfer(index, other, item).await
                    }
                    Some(item) => self.adopt(index, item).await,
                    None => {}
                }
            }
            _ => shop.sync(&self.hq, now_ms).await,
        }
        self.check();
    }

    fn check(&mut self) {
        for shop in &self.shops {
            shop.check();
            for item in shop.items() {
                let thing = thing_of(&item);
                assert_eq!(
                    *self.meanings.entry(item.id.clone()).or_insert(thing),
                    thing,
                    "{} became another thing",
                    item.id
                );
            }
        }
    }
}

async fn with_chain(seed: u64, test: impl AsyncFnOnce(&mut Run)) {
    let dir = temp_dir();
    let opened = open_database(dir.path(), disk(dir.path())).await;
    opened
        .hq
        .publish(
            PublishRequest::new("Ada", vec![sales_tax(9)]),
            TIME.unix_ms + 1000,
        )
        .await
        .unwrap();

    let mut run = Run {
        hq: opened.hq,
        rng: Rng::with_seed(seed),
        shops: [1, 2, 3].map(Shop::open),
        published: BTreeMap::new(),
        meanings: BTreeMap::new(),
        creations: Vec::new(),
        next_thing: BARCODES.len(),
        now_ms: TIME.unix_ms + 2000,
        questions: String::new(),
        trace: vec![format!("seed {seed}")],
    };

    test(&mut run).await;

    drop(run);
    opened.closed.wait().await;
}

async fn run_sequence(run: &mut Run) {
    for _ in 0..STEPS {
        run.step().await;
    }

    for shop in run.shops.iter_mut().filter(|it| it.is_enrolled) {
        shop.sync(&run.hq, run.now_ms + 1000).await;
        for (number, thing) in &run.published {
            let sold = shop.scan(&ItemId::from(*number).exact_code());
            assert_eq!(
                sold.as_ref().map(thing_of),
                Some(*thing),
                "the chain's item {number}"
            );
        }
    }
    run.check();

    // A store's goods stay on sale even if the chain withdraws the items that they were merged into.
    for number in run.creations.clone() {
        run.withdraw(number).await;
    }
    for shop in run.shops.iter_mut().filter(|it| it.is_enrolled) {
        shop.shipments.clear();
        shop.sync(&run.hq, run.now_ms + 3000).await;
    }
    run.check();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn no_two_things_become_one_and_nobody_is_locked_out() {
    let setting = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = setting("LANEMESH_SEED", 1);

    let mut failed = Vec::new();
    for seed in first..first + setting("LANEMESH_PUBLISHING_RUNS", RUNS_DEFAULT) {
        if AssertUnwindSafe(Box::pin(with_chain(seed, run_sequence)))
            .catch_unwind()
            .await
            .is_err()
        {
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

const HEADER: &str = "item_id,description,price,gtin";

impl Run {
    /// Lets a store create an item, enrolls all stores, and returns the item.
    async fn start_with(&mut self, row: &str) -> Item {
        self.shops[0].import(&format!("{HEADER}\n{row}"), self.now_ms);
        for shop in &mut self.shops {
            shop.enroll(&self.hq, self.now_ms).await;
        }
        self.sync_all().await;
        self.shops[0].items().remove(0)
    }

    async fn sync_all(&mut self) {
        self.now_ms += 60_000;
        for shop in &mut self.shops {
            shop.sync(&self.hq, self.now_ms).await;
        }
        self.now_ms += 60_000;
    }

    fn price_in(&self, shop: usize, label: &str) -> Option<i64> {
        let item = self.shops[shop].scan(label)?;
        (!item.archived).then_some(item.price.minor())
    }
}

#[tokio::test]
async fn goods_from_another_store_stay_on_sale_when_their_adoption_is_withdrawn() {
    with_chain(0, async |run| {
        let item = run.start_with("7,Thing 5,1.00,").await;
        run.transfer(0, 1, item.clone()).await;
        run.adopt(0, item.clone()).await;
        run.publish("item_id,price\n7,1.20".to_owned())
            .await
            .expect("the number means the adopted item");
        run.sync_all().await;
        assert_eq!(
            [0, 1, 2].map(|shop| run.price_in(shop, "7")),
            [Some(120); 3]
        );

        run.withdraw(run.creations[0]).await;
        run.sync_all().await;
        assert_eq!(
            [0, 1, 2].map(|shop| run.price_in(shop, "7")),
            [Some(120), Some(120), None]
        );

        run.transfer(0, 2, item).await;
        run.sync_all().await;
        assert_eq!(run.price_in(2, "7"), Some(120));
    })
    .await;
}

#[tokio::test]
async fn goods_that_a_store_sells_on_after_a_withdrawal_stay_known_to_the_chain() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        let number = run
            .publish(format!("{HEADER}\n7,Thing 5,2.00,{}", BARCODES[0]))
            .await;
        assert!(
            run.questions.contains("same number and name"),
            "{}",
            run.questions
        );
        run.sync_all().await;
        let listed = async |run: &Run| {
            run.hq
                .added_records(PublishScope::Chain, RecordSection::Items, "", 9)
                .await
                .unwrap()
                .len()
        };
        assert_eq!(listed(run).await, 0);

        run.withdraw(number.unwrap()).await;
        run.sync_all().await;
        assert_eq!(listed(run).await, 1);

        run.transfer(0, 1, run.shops[0].scan("7").unwrap()).await;
        run.sync_all().await;
        assert_eq!(
            [0, 1, 2].map(|shop| run.price_in(shop, "7")),
            [Some(100), Some(100), None]
        );

        run.publish(format!("{HEADER}\n7,Socks,1.10,")).await;
        assert!(
            run.questions
                .contains("7 is Thing 5 there, and would become Socks"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
async fn stores_see_each_others_stock_of_their_own_copies() {
    with_chain(0, async |run| {
        run.shops[1].import(
            &format!("{HEADER}\n8,Thing 0,1.00,{}", BARCODES[0]),
            run.now_ms,
        );
        run.shops[2].import(&format!("{HEADER}\n7,Thing 6,1.00,"), run.now_ms);
        let item = run
            .start_with(&format!("7,Thing 0,1.00,{}", BARCODES[0]))
            .await;

        for shop in &run.shops {
            let level = wire::HqStockLevel {
                item: shop.items().remove(0).id,
                unit: money::Unit::Each,
                stock: model::StockValue {
                    milli: 4000,
                    ..Default::default()
                },
                daily_milli: 0,
            };
            let report = HqStockRequest::Report(HqStockReport {
                levels: vec![level],
                ..HqStockReport::default()
            });
            run.hq
                .handle_stock(shop.id(), report, run.now_ms)
                .await
                .unwrap();
        }

        let found = run
            .hq
            .handle_stock(
                run.shops[0].id(),
                HqStockRequest::LookUp(item.id),
                run.now_ms,
            )
            .await;
        let levels = found
            .unwrap()
            .levels
            .into_iter()
            .map(|it| (it.store, it.milli));
        assert_eq!(Vec::from_iter(levels), [(run.shops[1].id(), 4000)]);
    })
    .await;
}

#[tokio::test]
async fn a_store_keeps_its_promotion_when_the_chain_has_another_with_that_id() {
    with_chain(0, async |run| {
        let offer = |name| {
            Record::promotions(&format!(
                "[[promotion]]\nid = '1'\nname = '{name}'\ntotal_percent_off = 5"
            ))
            .unwrap()
        };
        run.shops[0].edit(Edit::new("owner", offer("Ours")), run.now_ms);
        run.submit(PublishRequest::new("Ada", offer("Theirs")))
            .await;
        run.now_ms += 1000;

        run.start_with("7,Thing 5,1.00,").await;

        let running = run.shops[0].view().promotion_records().unwrap();
        assert_eq!(
            Vec::from_iter(running.iter().map(|it| it.name())),
            ["Theirs", "Ours"]
        );
    })
    .await;
}

#[tokio::test]
async fn an_employee_is_adopted_only_as_the_store_has_seen_them_since_a_theft() {
    with_chain(0, async |run| {
        run.shops[0].import("employee_id,name,role,pin\n9,Bea,manager,7319", run.now_ms);
        run.start_with("7,Thing 5,1.00,").await;
        let store = run.shops[0].id();
        let key = (
            RecordSection::Employees,
            store.tag().id::<catalog::EmployeeId>("9").0,
        );
        assert!(
            run.hq
                .adoption(store, key.clone(), run.now_ms)
                .await
                .is_ok()
        );

        let actor = admin::Actor::unrestricted("Ada");
        run.hq
            .revoke(
                &actor,
                store,
                Some(run.shops[0].journal.lane(0)),
                run.now_ms,
            )
            .await
            .unwrap();

        let refusal = run.hq.adoption(store, key, run.now_ms).await.unwrap_err();
        assert!(refusal.to_string().contains("set a new PIN"), "{refusal}");
    })
    .await;
}

#[tokio::test]
async fn a_staff_file_changes_the_person_whom_it_names() {
    with_chain(0, async |run| {
        let staff = |rows: &str| format!("employee_id,name,role,pin\n{rows}");
        run.shops[0].import(
            &staff("1,Bea,manager,7319\n7,Gus,supervisor,8264"),
            run.now_ms,
        );
        run.start_with("7,Thing 5,1.00,").await;
        run.publish(staff("1,Flo,cashier,5283")).await;
        let store = run.shops[0].id();
        let gus = (
            RecordSection::Employees,
            store.tag().id::<catalog::EmployeeId>("7").0,
        );

        let mut doubled = PublishRequest::of_files("Ada", rows(&staff("7,Gus,cashier,8264")));
        doubled.change.is_confirmed = false;
        assert!(matches!(
            run.hq.publish(doubled, run.now_ms).await,
            Err(hq::HqError::Question(_))
        ));

        let misdirected = PublishRequest::of_files("Ada", rows("employee_id,name,left\n1,Bea,yes"));
        let refusal = run.hq.publish(misdirected, run.now_ms).await.unwrap_err();
        assert!(
            refusal.to_string().contains("1 is Flo in the chain"),
            "{refusal}"
        );

        let mut adoption = PublishRequest::new("Ada", Vec::new());
        adoption.change.command =
            AdminCommand::Import(run.hq.adoption(store, gus, run.now_ms).await.unwrap());
        run.submit(adoption).await;
        run.publish("employee_id,name,role\n7,Gus,cashier".to_owned())
            .await;

        for (row, skipped) in [("1,Bea,manager", 0), ("1,Somebody,manager", 1)] {
            let mut request =
                PublishRequest::of_files("Ada", rows(&format!("employee_id,name,role\n{row}")));
            request.scopes = vec![PublishScope::Store(store)];
            assert_eq!(
                run.hq
                    .publish(request, run.now_ms)
                    .await
                    .unwrap()
                    .preview
                    .skipped
                    .count,
                skipped,
                "{row}"
            );
        }
        run.sync_all().await;
        run.shops[1].import(&staff("1,Max,manager,6042"), run.now_ms);

        let roles = |shop: &Shop| {
            Vec::from_iter(
                shop.view()
                    .employees()
                    .unwrap()
                    .iter()
                    .map(|it| format!("{} {}", it.name, it.role)),
            )
        };
        assert_eq!(
            roles(&run.shops[0]),
            ["Flo cashier", "Bea manager", "Gus cashier"]
        );
        assert_eq!(
            roles(&run.shops[1]),
            ["Flo cashier", "Max manager", "Gus cashier"]
        );
    })
    .await;
}

#[tokio::test]
async fn a_merge_by_a_mistyped_barcode_can_be_taken_back() {
    with_chain(0, async |run| {
        let item = run
            .start_with(&format!("7,Thing 0,1.00,{}", BARCODES[0]))
            .await;
        run.publish(format!("{HEADER}\n9,Thing 1,45.00,{}", BARCODES[0]))
            .await;
        assert!(
            run.questions
                .contains("Thing 0 (1.00) becomes Thing 1 (45.00)"),
            "{}",
            run.questions
        );
        run.sync_all().await;

        run.publish(format!("item_id,gtin\n9,{}", BARCODES[1]))
            .await;
        assert!(
            run.questions.contains("restore Thing 0"),
            "{}",
            run.questions
        );
        run.sync_all().await;

        let restored = vec![
            catalog::ItemValue::Archived(false),
            catalog::ItemValue::Codes(item.codes),
        ];
        run.shops[0].write(vec![RecordWrite::Item(item.id, restored)], run.now_ms);
        run.sync_all().await;
        assert_eq!(
            ["7", BARCODES[0], BARCODES[1]].map(|it| run.price_in(0, it)),
            [Some(100), Some(100), Some(4500)]
        );
    })
    .await;
}

#[tokio::test]
async fn goods_from_another_store_merge_into_the_chains_item_in_any_order() {
    for is_published_first in [false, true] {
        with_chain(0, async |run| {
            run.shops[1].import(&format!("{HEADER}\n7,Thing 6,9.00,"), run.now_ms);
            let item = run.start_with("7,Thing 5,1.00,").await;

            for publishes in [is_published_first, !is_published_first] {
                if publishes {
                    run.publish(format!("{HEADER}\n7,Thing 5,1.20,")).await;
                } else {
                    run.transfer(0, 1, item.clone()).await;
                }
            }
            run.sync_all().await;

            assert_eq!(
                [&*item.id.0, "7~", "7"].map(|it| run.price_in(1, it)),
                [Some(120), Some(120), Some(900)]
            );
        })
        .await;
    }
}

#[tokio::test]
async fn a_recall_of_one_stores_item_reaches_every_copy_of_the_goods() {
    for (names_the_store, is_merged) in [(true, false), (false, false), (true, true), (false, true)]
    {
        with_chain(0, async |run| {
            for (shop, number) in run.shops.iter_mut().zip([7, 8, 9]) {
                shop.import(
                    &format!("{HEADER}\n{number},Thing 0,1.00,{}", BARCODES[0]),
                    run.now_ms,
                );
            }
            for shop in &mut run.shops[..2] {
                shop.enroll(&run.hq, run.now_ms).await;
                shop.sync(&run.hq, run.now_ms).await;
            }
            let item = run.shops[0].items().remove(0);
            run.transfer(0, 1, item.clone()).await;

            if is_merged {
                run.publish(format!("{HEADER}\n500,Thing 0,1.00,{}", BARCODES[0]))
                    .await;
                for shop in &mut run.shops[..2] {
                    shop.sync(&run.hq, run.now_ms + 1).await;
                }
            }

            let code = if names_the_store {
                &item.id.0
            } else {
                item.id.number()
            };
            run.publish(format!("item_id,recalled_lots,reason\n{code},L7,glass"))
                .await;
            run.now_ms += 1000;
            run.shops[2].enroll(&run.hq, run.now_ms).await;
            run.sync_all().await;

            for shop in &run.shops {
                let sold = shop.scan(BARCODES[0]).unwrap();
                assert_eq!(
                    shop.view().recall(&sold.id).map(|it| it.lots),
                    Some(vec!["L7".to_owned()])
                );
            }
        })
        .await;
    }
}

#[tokio::test]
async fn two_stores_taxes_with_one_id_stay_apart() {
    with_chain(0, async |run| {
        let tax = |name, percent| {
            Record::Tax(testkit::journals::tax(
                "t2",
                name,
                Rate::from_percent(percent),
            ))
        };
        for (shop, record) in
            run.shops
                .iter_mut()
                .zip([tax("Liquor", 20), tax("Food", 3), tax("Food", 4)])
        {
            shop.edit(Edit::new("owner", vec![record]), run.now_ms);
        }
        run.shops[0].import(
            "item_id,description,price,tax\n7,Thing 5,1.00,t2",
            run.now_ms,
        );
        let item = run.start_with("7,Thing 5,1.00,").await;

        run.transfer(0, 1, item.clone()).await;
        run.sync_all().await;
        let rate = |shop: &Shop| Some(shop.view().tax(&shop.scan("7")?.tax)?.rate);
        assert_eq!(rate(&run.shops[1]), Some(Rate::from_percent(20)));

        run.adopt(0, item).await;
        run.sync_all().await;
        assert_eq!(
            run.shops.each_ref().map(rate),
            [Some(Rate::from_percent(20)); 3]
        );

        run.submit(PublishRequest::new("Ada", vec![tax("Food", 2)]))
            .await;
        assert!(
            run.questions.contains("t2 is Liquor (20%) there"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
async fn a_new_variant_is_questioned_if_it_is_a_double_or_escapes_a_ban() {
    with_chain(0, async |run| {
        let variant = |number: &str, size: &str| format!("item_id,description,price,variant_of,variant_options\n{number},\"Soap, {size}\",1.00,Soap,Size={size}");
        run.publish(variant("1", "S")).await;

        run.publish(variant("2", "S")).await;
        assert_eq!(run.questions, "The catalog already has Soap, S.");

        let ban = catalog::FilePart::Settings("not_sold = [{ goods.items = ['1'] }]".to_owned());
        run.submit(PublishRequest::of_files("Ada", vec![ban])).await;
        run.publish(variant("3", "L")).await;
        assert_eq!(run.questions, "A sales ban will no longer apply to Soap, L.");
    })
    .await;
}
