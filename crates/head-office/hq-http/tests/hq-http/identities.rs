//! Runs random sequences in which stores and head office create, rename, adopt and transfer records under the same few
//! numbers, before and after the stores enroll.
//!
//! The model knows only what each label and each PIN stood for when somebody made it. Set `LANEMESH_PUBLISHING_RUNS`
//! to change the number of sequences, and `LANEMESH_SEED` to choose the first.

mod chain_rates;
mod currencies;
mod dependents;
mod deposits;
mod equal_rates;
mod examples;
mod general_rates;
mod kept_values;
mod overrides;
mod parity;
mod pilot_items;
mod quantities;
mod recalls;
mod scheduled;
mod sent_taxes;
mod shared_numbers;
mod stacking;
mod staff;
mod successors;
mod units;
mod unreached;
mod withdrawals;

use std::collections::{BTreeMap, BTreeSet};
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

use crate::office::{SIGNING_LANE, store_profile, with_empty_hq};
use crate::publications::rows;
use crate::test_store::{TIME, TestStore};

const RUNS_DEFAULT: u64 = 20;
const STEPS: usize = 30;
const NUMBERS: [&str; 4] = ["1", "2", "1001", "9010001"];
/// The barcodes of the first things, which any store may sell.
const BARCODES: [&str; 2] = ["4006381333931", "5901234123457"];
/// A code that each store gives to something else.
const IN_STORE_CODE: &str = "2000000000015";

/// A thing without a barcode that several stores have under one name.
const LOOSE_THING: usize = BARCODES.len();

/// Returns whether a thing has a minimum age, a deposit and the liquor tax, wherever a store creates it.
fn is_liquor(thing: usize) -> bool {
    thing.is_multiple_of(2)
}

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
    /// The id that the store has given its general tax.
    general_tax: &'static str,
    /// The standard tax of a store that charges VAT, in place of its sales tax.
    standard_vat: Option<Record>,
    /// The thing that each of the store's own numbers and codes stands for.
    labels: BTreeMap<String, usize>,
    /// The number and the PIN of each of the store's own hires.
    staff: Vec<(String, String)>,
    /// The items that have been shipped to the store, and what they are.
    shipments: Vec<(ItemId, usize)>,
    /// Whether the store has several taxes, and gives its items terms of sale.
    has_terms: bool,
}

impl Shop {
    fn open(id: u8) -> Shop {
        let mut shop = Shop::without_taxes(id);
        shop.edit(
            Edit::new("owner", vec![sales_tax(shop.tax_percent)]),
            TIME.unix_ms,
        );
        shop
    }

    /// Returns the ids of the store's taxes on liquor and on food. Another store uses them the other way around.
    fn special_taxes(&self) -> [&'static str; 2] {
        if self.tax_percent.is_multiple_of(2) {
            ["t2", "t3"]
        } else {
            ["t3", "t2"]
        }
    }

    fn without_taxes(id: u8) -> Shop {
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

        Shop {
            tables,
            journal,
            uploaded: 0,
            is_enrolled: false,
            tax_percent: 4 + id,
            general_tax: "standard",
            standard_vat: None,
            labels: BTreeMap::new(),
            staff: Vec::new(),
            shipments: Vec::new(),
            has_terms: false,
        }
    }

    fn id(&self) -> StoreId {
        self.journal.store
    }

    fn merge(&self, now_ms: u64) -> Option<Edit> {
        let today = model::LocalTime::utc(now_ms).business_day();
        self.view().merge_duplicates("head office", today).unwrap()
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

    fn exceptions(&self) -> String {
        let all = self.view().named_exceptions().unwrap();
        let open = all.iter().filter(|it| it.settled.is_none());
        open.map(|it| it.message.to_string()).collect()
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

        // The owner reads the review, and corrects a wrong guess as it suggests.
        let review = lane::JoinReview::of_empty_chain(&self.view()).unwrap();
        let is_wrong = |it: &Record| matches!(it, Record::Tax(tax) if tax.name != "Sales tax");
        if self.has_terms && review.kept_taxes().iter().any(is_wrong) {
            self.edit(
                Edit::new("owner", vec![sales_tax(self.tax_percent)]),
                now_ms,
            );
        }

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

        if let Some(edit) = self.merge(now_ms) {
            self.edit(edit, now_ms);
        }
        assert!(self.merge(now_ms).is_none());

        hq.ingest(
            self.journal.batch(self.uploaded as u64 + 1, u64::MAX),
            now_ms,
        )
        .await
        .unwrap();
        self.uploaded = self.journal.committed.len();
        hq.update_sent_taxes(now_ms).await.unwrap();

        for (id, thing) in &self.shipments {
            assert_eq!(
                self.scan(&id.exact_code()).as_ref().map(thing_of),
                Some(*thing),
                "the shipment of {id}"
            );

            let tax = self
                .view()
                .tax(&self.scan(&id.exact_code()).unwrap().tax)
                .unwrap();
            assert_ne!(tax.name, "Food", "the tax on the shipment of {id}");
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

            if self.has_terms {
                let sold = sold.unwrap();
                let terms = (
                    sold.age_min.is_some(),
                    sold.deposit.is_some(),
                    view.tax(&sold.tax).unwrap().name,
                );
                let is_liquor = is_liquor(*thing);
                let tax = if is_liquor { "Liquor" } else { "Sales tax" };
                assert_eq!(
                    terms,
                    (is_liquor, is_liquor, tax.to_owned()),
                    "label {label} in {}",
                    self.id()
                );
            }
        }
        for (number, pin) in &self.staff {
            assert!(
                view.employees_with_number(number)
                    .iter()
                    .any(|one| one.pin_hash == *pin),
                "{number} is locked out"
            );
        }

        // No item pays another store's general tax, or an earlier rate of this store's.
        if self.has_terms {
            for item in self.items() {
                let tax = view.tax(&item.tax).unwrap();
                let is_due = tax.name != "Sales tax"
                    || tax.rate == Rate::from_percent(self.tax_percent.into());
                assert!(is_due, "{} pays {tax:?} in {}", item.id, self.id());
            }
        }
        if self.is_enrolled || self.general_tax == "standard" {
            assert_eq!(
                view.tax(&"standard".into()).map(Record::Tax),
                self.standard_vat
                    .clone()
                    .or(Some(sales_tax(self.tax_percent)))
            );
        }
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
    /// The item that each number has sold in each store, whoever created it.
    numbers: BTreeMap<(StoreId, &'static str), Item>,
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
            3 if self.shops[0].has_terms => (LOOSE_THING, ""),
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
        let warnings = ["would sell another item", "stay separate"];
        if warnings.iter().any(|it| self.questions.contains(it)) {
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
            .withdraw(number, &actor, true, self.now_ms + 2000)
            .await
            .unwrap();
    }

    async fn create_at_head_office(&mut self, number: &'static str) {
        let (thing, code) = self.pick_thing();
        let has_barcode = |(_, known): (&&str, &usize)| *known == thing;
        if self.published.contains_key(number) || self.published.iter().any(has_barcode) {
            return;
        }

        let suffix = if thing == LOOSE_THING {
            ""
        } else {
            " of the chain"
        };
        let created = self
            .publish(format!(
                "item_id,description,price,gtin\n{number},Thing {thing}{suffix},2.00,{code}"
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
            age_min: None,
            barcodes: Vec::new(),
            description: None,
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
        if self.published.values().any(|it| *it == thing) {
            return;
        }

        self.trace.push(format!("adopts thing {thing}"));

        let writes = self
            .hq
            .adoption(
                self.shops[index].id(),
                (RecordSection::Items, item.id.0),
                PublishScope::Chain,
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
                let [columns, cells] = if shop.has_terms && is_liquor(thing) {
                    [
                        ",age_min,deposit,tax".to_owned(),
                        format!(",21,0.10,{}", shop.special_taxes()[0]),
                    ]
                } else if shop.has_terms {
                    [",tax".to_owned(), format!(",{}", shop.general_tax)]
                } else {
                    Default::default()
                };
                shop.import(
                    &format!("item_id,description,price,gtin{columns}\n{number},Thing {thing},1.00,{code}{cells}"),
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

    /// Lets a store or head office change the rate of a store's general tax, under either of its ids.
    async fn change_rate(&mut self) {
        self.now_ms += 1000;
        let index = self.rng.usize(..3);
        let shop = &mut self.shops[index];
        if !shop.is_enrolled {
            return;
        }
        shop.sync(&self.hq, self.now_ms).await;

        // An even step leaves the ids of the special taxes as they are.
        shop.tax_percent += 2;
        let id = self.rng.choice([shop.general_tax, "standard"]).unwrap();
        let tax =
            testkit::journals::tax(id, "Sales tax", Rate::from_percent(shop.tax_percent.into()));
        let is_at_head_office = self.rng.bool();
        self.trace.push(format!(
            "store {index} gets {tax:?}, from head office: {is_at_head_office}"
        ));

        self.now_ms += 1000;
        if is_at_head_office {
            let mut request = PublishRequest::new("Ada", vec![Record::Tax(tax)]);
            request.scopes = vec![PublishScope::Store(shop.id())];
            self.submit(request).await;
        } else {
            // The model's stores skip `admin::decide`, which changes both ids.
            let rows = BTreeSet::from([shop.general_tax, "standard"]).into_iter();
            let rows = String::from_iter(rows.map(|id| format!("\n{id},{}", shop.tax_percent)));
            shop.import(&format!("tax_id,rate{rows}"), self.now_ms);
        }

        self.now_ms += 1000;
        self.shops[index].sync(&self.hq, self.now_ms).await;
    }

    /// Lets a store change the price of one of its items, or archive it.
    fn edit_item(&mut self) {
        self.now_ms += 1000;
        let index = self.rng.usize(..3);
        let shop = &mut self.shops[index];
        let on_sale = shop.items().into_iter().filter(|it| !it.archived);
        let Some(item) = self.rng.choice(Vec::from_iter(on_sale)) else {
            return;
        };
        let code = item.id.exact_code();

        if self.rng.u8(..6) == 0 {
            self.trace.push(format!("store {index} archives {code}"));
            shop.labels.retain(|_, thing| *thing != thing_of(&item));
            shop.import(&format!("item_id,archived\n{code},yes"), self.now_ms);
            return;
        }

        let price = self.rng.choice(["1.00", "1.20", "2.00", "9.00"]).unwrap();
        self.trace
            .push(format!("store {index} sells {code} for {price}"));
        let now_ms = self.now_ms;
        let pending = |shop: &Shop| shop.merge(now_ms).map(|it| it.writes.len());
        let before = pending(shop);
        shop.import(&format!("item_id,price\n{code},{price}"), self.now_ms);
        assert_eq!(pending(shop), before, "a price has merged two items");
    }

    fn check(&mut self) {
        for shop in &self.shops {
            shop.check();

            // A number keeps its meaning for as long as its goods are on sale.
            for number in NUMBERS {
                let sold = shop.scan(number).filter(|it| !it.archived);
                let earlier = self.numbers.remove(&(shop.id(), number));
                let earlier = earlier.and_then(|it| shop.scan(&it.id.exact_code()));
                if let Some(earlier) = earlier.filter(|it| !it.archived) {
                    assert_eq!(
                        sold.as_ref().map(thing_of),
                        Some(thing_of(&earlier)),
                        "number {number} in {}",
                        shop.id()
                    );
                }
                self.numbers
                    .extend(sold.map(|it| ((shop.id(), number), it)));
            }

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
    with_chain_and_tax(seed, sales_tax(9), test).await;
}

async fn with_chain_and_tax(seed: u64, tax: Record, test: impl AsyncFnOnce(&mut Run)) {
    with_empty_hq(async |hq| {
        hq.publish(PublishRequest::new("Ada", vec![tax]), TIME.unix_ms + 1000)
            .await
            .unwrap();

        let mut run = Run {
            hq,
            rng: Rng::with_seed(seed),
            shops: [1, 2, 3].map(Shop::open),
            published: BTreeMap::new(),
            meanings: BTreeMap::new(),
            numbers: BTreeMap::new(),
            creations: Vec::new(),
            next_thing: BARCODES.len(),
            now_ms: TIME.unix_ms + 2000,
            questions: String::new(),
            trace: vec![format!("seed {seed}")],
        };

        test(&mut run).await;
    })
    .await;
}

async fn run_sequence(run: &mut Run) {
    for _ in 0..STEPS {
        run.step().await;
        if run.shops[0].has_terms && run.rng.u8(..3) == 0 {
            run.edit_item();
        }
        if run.shops[0].has_terms && run.rng.u8(..15) == 0 {
            run.change_rate().await;
        }
    }

    let tags = run.shops.each_ref().map(|it| it.id().tag());
    for shop in run.shops.iter_mut().filter(|it| it.is_enrolled) {
        shop.sync(&run.hq, run.now_ms + 1000).await;
        for (number, thing) in &run.published {
            // While a chain has one store, a row with the number and name of that store's item publishes that item.
            let adopted = || {
                let ids = tags.iter().map(|tag| tag.id::<ItemId>(number));
                let mut items = ids.filter_map(|id| shop.scan(&id.exact_code()));
                items.find(|it| *thing == LOOSE_THING && thing_of(it) == LOOSE_THING)
            };
            let sold = shop
                .scan(&ItemId::from(*number).exact_code())
                .or_else(adopted);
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

/// Like [`run_sequence`], in stores whose items also have taxes, age limits and deposits, change their prices and are
/// archived.
async fn run_sequence_with_terms(run: &mut Run) {
    run.shops[0] = Shop {
        general_tax: "state",
        ..Shop::without_taxes(1)
    };
    run.shops[0].import("tax_id,name,rate\nstate,Sales tax,5", run.now_ms);

    for shop in &mut run.shops {
        let [liquor, food] = shop.special_taxes();
        let rate = shop.tax_percent;
        shop.import(
            &format!("tax_id,name,rate\n{liquor},Liquor,1{rate}\n{food},Food,2"),
            run.now_ms,
        );
        shop.has_terms = true;
    }

    run_sequence(run).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn no_two_things_become_one_and_nobody_is_locked_out() {
    let setting = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = setting("LANEMESH_SEED", 1);

    let mut failed = Vec::new();
    for seed in first..first + setting("LANEMESH_PUBLISHING_RUNS", RUNS_DEFAULT) {
        if AssertUnwindSafe(Box::pin(with_chain(seed, run_sequence_with_terms)))
            .catch_unwind()
            .await
            .is_err()
        {
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

/// In this sequence, a shipped item and an adopted one reach a store together, and the adoption is then withdrawn.
#[tokio::test]
async fn a_withdrawal_leaves_a_number_with_the_item_that_has_brought_it() {
    Box::pin(with_chain(9566, run_sequence_with_terms)).await;
}
