//! Tests of the chain's customer directory, including attacks with an enrolled lane's key.

use catalog::CustomerField;
use hq::CUSTOMER_CHANGES_MAX;
use hq_http::HttpHqLink;
use ledger::{CustomerCursor, CustomerRecord, MemoryTables, StoreId, StoreView, Table, Tables};
use model::PurchaseHistory;
use money::Currency;
use serde_json::{Value, json};
use sync::HqLink;
use wire::{HqCustomerPage, HqCustomerSync};

use crate::link::wait_for_news;
use crate::office::{SIGNING_LANE, TestHq, assert_status, now_ms};

struct Shop(StoreId, HttpHqLink);

fn spent(minor: i64) -> PurchaseHistory {
    PurchaseHistory {
        receipts: 1,
        spent_minor: minor,
        ..PurchaseHistory::default()
    }
}

fn sync_request(records: Vec<CustomerRecord>) -> HqCustomerSync {
    HqCustomerSync {
        after: CustomerCursor::default(),
        records,
        totals: Vec::new(),
        applied_index: 0,
        currency: Currency::USD,
    }
}

impl Shop {
    async fn enroll(office: &TestHq, id: u8) -> Shop {
        let store = StoreId([id; 16]);
        Shop(store, office.link(store).await)
    }

    fn person(&self, id: &str, name: &str) -> CustomerRecord {
        let mut record = CustomerRecord::new(id.into(), Some(self.0));
        record.write(CustomerField::Name, name, now_ms());
        record
    }

    /// Sends records and the spend of customer 1 as of a log index, and returns the first page of customers.
    async fn sync(
        &self,
        records: Vec<CustomerRecord>,
        total: Option<(u64, i64)>,
    ) -> HqCustomerPage {
        let request = HqCustomerSync {
            totals: Vec::from_iter(total.map(|(_, minor)| ("1".into(), spent(minor)))),
            applied_index: total.map_or(0, |(index, _)| index),
            ..sync_request(records)
        };
        self.1.sync_customers(self.0, request).await.unwrap()
    }

    async fn add(&self, id: &str, name: &str) -> HqCustomerPage {
        self.sync(vec![self.person(id, name)], None).await
    }

    async fn first_customer(&self) -> CustomerRecord {
        let records = self.sync(Vec::new(), None).await.records;
        records.into_iter().find(|it| it.id.0 == "1").unwrap()
    }

    async fn spent_elsewhere(&self) -> i64 {
        let mut tables = MemoryTables::default();
        let bytes = self.first_customer().await.to_bytes();
        tables.set(Table::Customer, b"1", Some(&bytes)).unwrap();
        let history = StoreView::new(&tables).chain_history(&"1".into());
        history.unwrap().spent_minor
    }
}

#[tokio::test]
async fn a_quiet_store_hears_of_another_stores_customer() {
    let office = TestHq::open().await;
    let a = Shop::enroll(&office, 1).await;
    let b = Shop::enroll(&office, 2).await;

    let adding = async {
        for id in 1..1000 {
            tokio::time::sleep(std::time::Duration::from_millis(500)).await;
            a.add(&id.to_string(), "Ada").await;
        }
    };
    tokio::select! {
        news = wait_for_news(&b.1, b.0, wire::HqTopic::Customers) => news.unwrap(),
        () = adding => unreachable!(),
    }
}

#[tokio::test]
async fn a_store_speaks_only_for_its_own_totals() {
    let office = TestHq::open().await;
    let a = Shop::enroll(&office, 1).await;
    let b = Shop::enroll(&office, 2).await;
    let thief = Shop::enroll(&office, 3).await;
    a.sync(vec![a.person("1", "Ada")], Some((7, 1000))).await;
    b.sync(Vec::new(), Some((7, 200))).await;
    // A lane that is behind reports an older total.
    a.sync(Vec::new(), Some((6, 900))).await;
    let future = CustomerCursor {
        generation: u64::MAX,
        change: 0,
    };
    let forged = thief
        .first_customer()
        .await
        .for_store(future, spent(999_999));
    thief.sync(vec![forged], Some((1, 30))).await;
    let as_a = HqCustomerSync {
        after: future,
        totals: vec![("1".into(), spent(0))],
        applied_index: 99,
        ..sync_request(Vec::new())
    };
    assert!(thief.1.sync_customers(a.0, as_a).await.is_err());
    assert_eq!(
        (a.spent_elsewhere().await, b.spent_elsewhere().await),
        (230, 1030)
    );
}

#[tokio::test]
async fn a_database_that_is_behind_a_store_starts_one_new_generation() {
    let office = TestHq::open().await;
    let shop = Shop::enroll(&office, 1).await;
    let first = shop.add("1", "Ada").await.cursor;
    let hq = office.hq();
    let later = now_ms() + 7_200_000;
    let generation_after = async |generation, change| {
        let request = HqCustomerSync {
            after: CustomerCursor { generation, change },
            ..sync_request(Vec::new())
        };
        let page = hq
            .sync_customers(shop.0, SIGNING_LANE, request, later)
            .await
            .unwrap();
        page.cursor.generation
    };
    let old = first.generation;
    assert_eq!(generation_after(old, first.change).await, old);
    assert_eq!(generation_after(old, first.change + 1).await, later);
    assert_eq!(generation_after(later, first.change + 1).await, later);
}

#[tokio::test]
async fn a_store_can_erase_only_so_many_customers_per_hour() {
    let office = TestHq::open().await;
    let thief = Shop::enroll(&office, 1).await;
    let all = (0..CUSTOMER_CHANGES_MAX + 5).map(|n| thief.person(&n.to_string(), "Ada"));
    let mut records = thief.sync(all.collect(), None).await.records;
    records.iter_mut().for_each(CustomerRecord::erase);
    let records = thief.sync(records, None).await.records;
    assert_eq!(records.iter().filter(|it| !it.is_erased()).count(), 5);
}

#[tokio::test]
async fn overwriting_another_stores_customers_is_limited_audited_and_reversible() {
    let office = TestHq::open().await;
    let hq = office.hq();
    let owner = Shop::enroll(&office, 1).await;
    let thief = Shop::enroll(&office, 2).await;
    let at_ms = now_ms();
    let rename = async |shop: &Shop, records: &[CustomerRecord], name: &str| {
        let mut records = records.to_vec();
        for record in &mut records {
            record.write(CustomerField::Name, name, at_ms);
        }
        let request = sync_request(records);
        hq.sync_customers(shop.0, SIGNING_LANE, request, at_ms)
            .await
            .unwrap()
            .records
    };
    let named = |records: &[CustomerRecord], name: &str| {
        Vec::from_iter(
            records
                .iter()
                .filter(|it| it.customer().unwrap().name == name)
                .cloned(),
        )
    };

    let all = Vec::from_iter((0..105).map(|n| owner.person(&n.to_string(), "Ada")));
    let all = rename(&owner, &all, "Ada").await;
    let all = rename(&thief, &all[..1], "Trial").await;
    let trial = named(&all, "Trial");
    rename(&thief, &trial, "Mallory").await;
    let all = rename(&thief, &named(&all, "Ada"), "Mallory").await;
    let overwritten = named(&all, "Mallory");
    assert_eq!(overwritten.len(), 99);
    rename(&owner, &overwritten[98..], "Ada King").await;

    let log = hq.audit_log(0, 100).await.unwrap().items;
    assert_eq!(log.last().unwrap().action, "change-customers");
    let incident = hq.lane_incidents(thief.0).await.unwrap().remove(0);
    let actor = admin::Actor::unrestricted("test");
    hq.revert_customers(&actor, thief.0, incident.lane, incident.at_ms, at_ms)
        .await
        .unwrap();

    let all = rename(&owner, &[], "").await;
    assert_eq!(
        ["Ada", "Ada King"].map(|name| named(&all, name).len()),
        [104, 1]
    );
}

#[tokio::test]
async fn a_repeated_row_undoes_neither_an_edit_nor_an_erasure() {
    let office = TestHq::open().await;
    let shop = Shop::enroll(&office, 1).await;
    let rows = json!([{ "customer_id": "1", "name": "Ada", "phone": "555-0100", "email": "x" }]);
    let operator = office.operator();
    let put = async || {
        let response: Value = operator.put("/v1/customers", &rows).await.unwrap();
        response["rows"][0].clone()
    };
    let created = put().await;
    assert!(
        created["outcome"] == "created" && created["problems"][0].is_string(),
        "{created}"
    );
    let mut edited = shop.first_customer().await;
    edited.write(CustomerField::Phone, "555-0199", now_ms());
    shop.sync(vec![edited.clone()], None).await;
    assert_eq!(put().await["outcome"], "unchanged");
    let found: Value = office.fetch("/v1/customers/1").await;
    assert_eq!(found, json!({ "name": "Ada", "phone": "555-0199" }));
    operator.delete("/v1/customers/1").await.unwrap();
    assert_eq!(put().await["outcome"], "rejected");
    edited.write(CustomerField::Name, "Ada King", now_ms() + 60_000);
    shop.sync(vec![edited], None).await;
    assert!(shop.first_customer().await.is_erased());
}

/// Hundreds of rows of varying size make SQLite split and reuse pages. With PostgreSQL, the directory has no
/// database.
#[tokio::test]
async fn erased_details_are_in_no_file() {
    let office = TestHq::open().await;
    let path = office.dir.path();
    let shop = Shop::enroll(&office, 1).await;
    let is_chosen = |n: usize| n.is_multiple_of(5);
    let name = |n| if is_chosen(n) { "Quillon" } else { "Keeper" };
    let all = (0..400).map(|n| shop.person(&n.to_string(), name(n)));
    let mut records = Vec::from_iter(all);
    for round in 0..4 {
        for (n, record) in records.iter_mut().enumerate() {
            record.write(
                CustomerField::Note,
                &"x".repeat((n * 7 + round * 53) % 200),
                now_ms(),
            );
            if round == 3 && is_chosen(n) {
                record.erase();
            }
        }
        // Each record costs several round trips to PostgreSQL, and a request must finish in the link's time limit.
        for batch in records.chunks(25) {
            shop.sync(batch.to_vec(), None).await;
        }
    }
    office.hq().purge_erased_customers().await.unwrap();
    let files = testkit::files_with(path, "Quillon");
    assert_eq!(files, [""; 0]);
    if path.join("hq.db").exists() {
        assert_eq!(testkit::files_with(path, "Keeper"), ["hq.db"]);
    }
}

#[tokio::test]
async fn a_customer_who_owes_money_is_not_erased() {
    let (office, [mut branch, other, mut third]) = crate::receipts::three_branches().await;
    let shop = Shop::enroll(&office, 1).await;
    shop.add("1", "Ada").await;
    let amount = testkit::journals::usd(500);
    let charge = model::Tender::Account {
        customer: "1".into(),
        amount,
    };
    branch.pay_with(charge).await;

    // The reports do not have the charge yet.
    assert_status(office.operator().delete("/v1/customers/1").await, 409);

    // As at a register, a credit in another store offsets nothing.
    let credit = model::Tender::Account {
        customer: "1".into(),
        amount: testkit::journals::usd(-500),
    };
    third.pay_with(credit).await;
    office.hq().project_reports().await.unwrap();
    assert_status(office.operator().delete("/v1/customers/1").await, 409);

    // Only the store that is owed the money can write it off.
    let mut erased = shop.person("1", "Ada");
    erased.erase();
    let other = Shop(other.id(), other.link);
    for (sender, is_kept) in [(other, true), (shop, false)] {
        sender.sync(vec![erased.clone()], None).await;
        let found = office.hq().customer("1".into()).await;
        assert_eq!(found.is_ok(), is_kept);
    }
}

#[tokio::test]
async fn a_merge_at_head_office_counts_before_any_store_has_journaled_it() {
    let (office, [mut branch, ..]) = crate::receipts::three_branches().await;
    let shop = Shop::enroll(&office, 1).await;
    for (from, into) in [("1", "2"), ("3", "4")] {
        shop.add(from, "Ada").await;
        shop.add(into, "Ada King").await;

        let actor = admin::Actor::unrestricted("test");
        let request = api::request::MergeCustomers {
            from: from.into(),
            into: into.into(),
        };
        office
            .hq()
            .answer(request.into(), actor, now_ms())
            .await
            .unwrap();
    }
    let charge = model::Tender::Account {
        customer: "1".into(),
        amount: testkit::journals::usd(500),
    };
    branch.pay_with(charge).await;

    // The store has the debt under the old number, so its own books say that the customer owes nothing.
    let account = ledger::ChainBalance::Account {
        currency: "USD",
        customer: "2",
    };
    assert_eq!(
        branch.look_up_balance(&account.to_string()).await,
        Some(500)
    );

    assert_status(office.operator().delete("/v1/customers/2").await, 409);
    office.operator().delete("/v1/customers/4").await.unwrap();

    let records = shop.sync(Vec::new(), None).await.records;
    let erased = records.iter().filter(|it| it.is_erased());
    assert_eq!(Vec::from_iter(erased.map(|it| &*it.id.0)), ["4", "3"]);
}

#[tokio::test]
async fn a_debt_counts_before_its_store_has_reported_a_currency() {
    let office = TestHq::open().await;
    let mut store = crate::test_store::TestStore::new(1, 1);
    let mut profile = crate::office::store_profile(store.store, &[SIGNING_LANE]);
    profile.currency.clear();
    let enrolled = office.hq().enroll_directly("Shop", "", profile, 1);
    enrolled.await.unwrap();
    Shop::enroll(&office, 1).await.add("1", "Ada").await;

    let mut receipt = crate::test_store::receipt(SIGNING_LANE, 1, crate::test_store::DAY, 0);
    receipt.tenders.push(model::Tender::Account {
        customer: "1".into(),
        amount: testkit::journals::usd(500),
    });
    store.commit(0, testkit::journals::completed_fact(receipt));
    office.upload(&store).await;

    assert_status(office.operator().delete("/v1/customers/1").await, 409);
}

#[tokio::test]
async fn the_name_in_a_row_decides_among_customers_with_its_number() {
    let office = TestHq::open().await;
    let shop = Shop::enroll(&office, 1).await;
    let operator = office.operator();
    let put = async |name: &str, phone: &str| {
        let rows = json!([{ "customer_id": "1", "name": name, "phone": phone }]);
        let _: Value = operator.put("/v1/customers", &rows).await.unwrap();
    };
    put("Ada", "555-0100").await;
    let own: catalog::CustomerId = shop.0.tag().id("1");
    shop.add(&own.0, "Bea").await;

    put("Bea", "555-0199").await;

    let records = shop.sync(Vec::new(), None).await.records;
    let people = records.iter().map(|it| it.customer().unwrap());
    let mut people =
        Vec::from_iter(people.map(|it| {
            [CustomerField::Name, CustomerField::Phone].map(|field| it.field_text(field))
        }));
    people.sort();
    assert_eq!(people, [["Ada", "555-0100"], ["Bea", "555-0199"]]);
}

#[tokio::test]
async fn a_row_that_fits_the_customers_of_several_stores_changes_none() {
    let office = TestHq::open().await;
    for id in [1, 2] {
        let shop = Shop::enroll(&office, id).await;
        let own: catalog::CustomerId = shop.0.tag().id("1");
        shop.add(&own.0, "Bea").await;
    }

    let rows = json!([{ "customer_id": "1", "name": "Bea", "phone": "555-0199" }]);
    let response: Value = office.operator().put("/v1/customers", &rows).await.unwrap();

    assert_eq!(response["rows"][0]["outcome"], "rejected");
}

#[tokio::test]
async fn a_new_customer_with_the_number_of_a_stores_card_is_questioned() {
    let office = TestHq::open().await;
    let shop = Shop::enroll(&office, 1).await;
    let own: catalog::CustomerId = shop.0.tag().id("501");
    shop.add(&own.0, "Al King").await;

    let rows = json!([{ "customer_id": "501", "name": "Zed New" }]);
    let refused = office.operator().put::<Value>("/v1/customers", &rows).await;

    assert_status(refused, 409);
}

#[tokio::test]
async fn the_form_gives_no_new_customer_the_number_of_a_stores_card() {
    let office = TestHq::open().await;
    let shop = Shop::enroll(&office, 1).await;
    let own: catalog::CustomerId = shop.0.tag().id("501");
    shop.add(&own.0, "Al King").await;

    for (number, is_free) in [("501", false), ("502", true)] {
        let request = api::request::SaveCustomer {
            customer: number.into(),
            is_new: true,
            fields: [(CustomerField::Name, "Zed New".to_owned())].into(),
        };
        let actor = admin::Actor::unrestricted("Ada");

        let saved = office.hq().answer(request.into(), actor, now_ms()).await;

        assert_eq!(saved.is_ok(), is_free, "{number}");
    }
}
