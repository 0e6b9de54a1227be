//! Tests for publishing reference data through head office.

use std::time::{Duration, Instant};

use catalog::{Import, Record};
use hq::{
    PublicationProgress, PublicationSummary, PublishRequest, PublishScope, RowOutcome,
    WithdrawalOutcome,
};
use hq_http::{OperatorError, PublicationUpload, PublishResponse};
use ledger::StoreId;
use money::Currency;
use reqwest::Method;
use serde_json::{Value, json};
use sync::{HqLink, HqLinkError};
use wire::{HqChunkSource, HqPublication};

use crate::office::{TestHq, now_ms, store_profile};

const ONE: StoreId = StoreId([1; 16]);
const TWO: StoreId = StoreId([2; 16]);
const THREE: StoreId = StoreId([3; 16]);
const JAM: &str = "item_id,description,price\njam,Jam,2.00";

fn rows(csv: &str) -> Vec<Record> {
    let mut import = Import::new(csv.as_bytes(), None, Currency::USD, Box::new(str::to_owned));
    std::iter::from_fn(|| Some(import.next_row_record()?.unwrap())).collect()
}

/// Starts head office with [`ONE`] and [`TWO`] in the region North, and [`THREE`] in none.
async fn open() -> TestHq {
    let office = TestHq::open().await;
    for (store, region) in [(ONE, "North"), (TWO, "North"), (THREE, "")] {
        office.link(store).await;
        set_region(&office, store, region).await;
    }
    office
}

async fn set_region(office: &TestHq, store: StoreId, region: &str) {
    let path = format!("/v1/stores/{store}/region");
    let body = json!({ "region": region });
    office.operator().put::<Value>(&path, &body).await.unwrap();
}

async fn send(
    office: &TestHq,
    upload: &PublicationUpload,
) -> Result<PublishResponse, OperatorError> {
    let client = office.operator();
    let request = client.request(Method::POST, "/v1/publications");
    client
        .json(request.body(wire::encode(upload).unwrap()))
        .await
}

async fn publish_records(office: &TestHq, scope: &str, records: &[Record]) -> u64 {
    let mut upload = PublicationUpload::new(records).unwrap();
    upload.scopes = vec![scope.parse().unwrap()];
    send(office, &upload).await.unwrap().number.unwrap()
}

async fn publish(office: &TestHq, scope: &str, csv: &str) -> u64 {
    publish_records(office, scope, &rows(csv)).await
}

async fn withdraw(office: &TestHq, number: u64) -> Result<WithdrawalOutcome, OperatorError> {
    let path = format!("/v1/publications/{number}/withdrawal");
    office.operator().post(&path, &()).await
}

async fn put(
    office: &TestHq,
    path: &str,
    key: &str,
    body: &str,
) -> Result<PublishResponse, OperatorError> {
    let client = office.operator();
    let media_type = if body.starts_with('[') {
        "application/json"
    } else {
        "text/csv"
    };
    let request = client
        .request(Method::PUT, path)
        .header("Content-Type", media_type);
    client
        .json(request.header("Idempotency-Key", key).body(body.to_owned()))
        .await
}

/// Downloads a store's next publication without waiting.
async fn download(office: &TestHq, store: StoreId, after: u64) -> Option<HqPublication> {
    let hq = office.running.hq();
    let manifest = hq.next_publication(store, after, now_ms()).await.unwrap()?;
    let mut chunks = Vec::new();
    for source in manifest.chunks {
        chunks.push(match source {
            HqChunkSource::Inline(chunk) => chunk,
            HqChunkSource::Stored(hash) => {
                let link = office.link(store).await;
                link.fetch_chunk(store, hash).await.unwrap()
            }
        });
    }
    Some(HqPublication {
        number: manifest.number,
        author: manifest.author,
        at_ms: manifest.at_ms,
        chunks,
    })
}

/// Describes each publication after number `after` as its number, followed by its records' values.
async fn received(office: &TestHq, store: StoreId, mut after: u64) -> Vec<String> {
    let mut all = Vec::new();
    while let Some(next) = download(office, store, after).await {
        let records = next
            .records()
            .into_iter()
            .map(|record| match record.unwrap() {
                Record::Row(row) => Vec::from_iter(row.cells.into_values()).join(","),
                Record::SettingsPatch(text) | Record::Promotions(text) => text.trim().to_owned(),
                other => panic!("{other:?}"),
            });
        all.push(format!(
            "{}: {}",
            next.number,
            Vec::from_iter(records).join(" | ")
        ));
        after = next.number;
    }
    all
}

async fn enroll_late(office: &TestHq, store: StoreId, region: &str) {
    let profile = store_profile(store, Vec::new());
    let hq = office.running.hq();
    hq.enroll_directly("Late", region, profile, now_ms() + 1)
        .await
        .unwrap();
}

#[tokio::test]
async fn the_most_specific_scope_wins_for_each_field() {
    let office = open().await;
    publish(&office, "chain", JAM).await;
    publish(&office, "region:North", "item_id,price\njam,2.10").await;
    publish(&office, &format!("store:{ONE}"), "item_id,price\njam,2.20").await;
    publish(
        &office,
        "chain",
        "item_id,description,price\njam,Plum jam,3.00",
    )
    .await;
    publish(&office, "region:North", "item_id,price\njam,3.10").await;
    // The first publication introduces the item, so it has every field.
    let one = [
        "1: Jam,jam,2.2",
        "2: ",
        "3: jam,2.2",
        "4: Plum jam,jam",
        "5: ",
    ];
    assert_eq!(received(&office, ONE, 0).await, one);
    let two = [
        "1: Jam,jam,3.1",
        "2: jam,2.1",
        "4: Plum jam,jam",
        "5: jam,3.1",
    ];
    assert_eq!(received(&office, TWO, 0).await, two);
    assert_eq!(
        received(&office, THREE, 0).await,
        ["1: Jam,jam,2", "4: Plum jam,jam,3"]
    );

    set_region(&office, TWO, "South").await;
    set_region(&office, THREE, "North").await;
    assert_eq!(received(&office, TWO, 5).await, ["6: jam,3"]);
    assert_eq!(
        received(&office, THREE, 4).await,
        ["5: jam,3.1", "7: jam,3.1"]
    );

    let office = TestHq::open_in(office.close().await).await;
    let stores: Vec<PublicationProgress> = office.list("/v1/publication-progress?limit=2").await;
    let stores = Vec::from_iter(stores.iter().map(|store| (store.applied, store.last)));
    assert_eq!(stores, [(5, 5), (6, 6), (7, 7)]);
}

#[tokio::test]
async fn a_new_store_receives_the_current_state_in_one_step() {
    let office = open().await;
    let settings = |text: &str| [Record::SettingsPatch(text.to_owned())];
    publish(
        &office,
        "chain",
        "item_id,description,gtin,price_per_kg\nham,Ham,96385074,9.00",
    )
    .await;
    publish(&office, "chain", "gtin,price\n96385074,8.00").await;
    publish(
        &office,
        "chain",
        "item_id,description,gtin,price\njam,Jam,96385074,2.00",
    )
    .await;
    publish(&office, "region:North", "item_id,price\njam,2.10").await;
    publish_records(&office, "chain", &settings("[points]\nstep = 5\nvalue = 1")).await;
    publish_records(&office, "region:North", &settings("points.step = 7")).await;
    let late = StoreId([4; 16]);
    enroll_late(&office, late, "North").await;
    let state = "6: points.step = 7\npoints.value = 1 | Ham,,ham,8,kg | Jam,96385074,jam,2.1";
    assert_eq!(received(&office, late, 0).await, [state]);
}

#[tokio::test]
async fn a_catalog_is_one_small_publication() {
    // A tenth of a catalog that must fit in 2 MB.
    const ITEMS: usize = 6_822;
    const WORDS: [&str; 8] = [
        "Plum", "Oat", "Wild", "Mild", "Red", "Fine", "Salted", "Smoked",
    ];
    let office = open().await;
    let mut csv = "item_id,description,department,price,codes\n".to_owned();
    for id in 0..ITEMS {
        let random = blake3::hash(&id.to_le_bytes());
        let [a, b, c, d, e, f, ..] = random.as_bytes().map(usize::from);
        let name = [a, b, c].map(|it| WORDS[it % 8]).join(" ");
        let code = &random.to_hex()[40..50];
        csv += &format!(
            "{id},{name} {d} g,Aisle {},{}.{:02},C{code}\n",
            e % 40,
            1 + f % 20,
            d % 100
        );
    }
    let mut import = Import::new(csv.as_bytes(), None, Currency::USD, Box::new(str::to_owned));
    let records = Vec::from_iter(std::iter::from_fn(|| import.next_row_record()).flatten());
    publish_records(&office, "chain", &records).await;
    let catalog = download(&office, ONE, 0).await.unwrap();
    let bytes: usize = catalog.chunks.iter().map(|chunk| chunk.0.len()).sum();
    assert!(catalog.chunks.len() > 1);
    assert!(bytes <= 2_000_000 * ITEMS / 68_222, "{bytes}");
    assert_eq!(catalog.records().iter().flatten().count(), ITEMS);
    assert_eq!(download(&office, ONE, 1).await, None);
}

#[tokio::test]
async fn a_quiet_store_hears_of_a_publication_at_once() {
    let office = open().await;
    let link = office.link(ONE).await;
    let publishing = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        publish(&office, "chain", JAM).await;
        Instant::now()
    };
    let (next, published) = tokio::join!(link.next_publication(ONE, 0), publishing);
    assert_eq!(next.unwrap().unwrap().number, 1);
    assert!(published.elapsed() < Duration::from_secs(1));
}

#[tokio::test]
async fn a_withdrawal_restores_the_previous_values() {
    let office = open().await;
    let promotions = [Record::Promotions("schema = 1 # pilot".to_owned())];
    publish(&office, "chain", JAM).await;
    publish(
        &office,
        "chain",
        "item_id,description,brand,price\njam,Ham,Acme,0.20",
    )
    .await;
    publish(&office, "chain", "item_id,description\njam,Plum jam").await;
    publish(&office, "region:North", "item_id,price\njam,1.50").await;
    publish_records(&office, "region:North", &promotions).await;
    received(&office, ONE, 0).await;
    assert_eq!(withdraw(&office, 2).await.unwrap().kept.examples, ["jam"]);
    assert_eq!(withdraw(&office, 4).await.unwrap().kept.count, 0);
    withdraw(&office, 5).await.unwrap();
    let restored = ["6: jam,2", "7: jam,2", "8: schema = 1"];
    assert_eq!(received(&office, ONE, 5).await, restored);
    // A store that was offline never sees the withdrawn price.
    let offline = ["1: Jam,jam,2", "2: ", "3: Plum jam,jam", "6: jam,2"];
    assert_eq!(received(&office, THREE, 0).await, offline);
    for (number, status) in [(2, 409), (6, 409), (99, 404)] {
        assert_eq!(
            withdraw(&office, number).await.unwrap_err().status,
            Some(status)
        );
    }
}

#[tokio::test]
async fn a_scheduled_publication_waits_for_its_time_and_can_be_withdrawn() {
    const STARTS_MS: u64 = 4_102_466_400_000;
    let office = open().await;
    let mut upload = PublicationUpload::new(&rows(JAM)).unwrap();
    upload.starts_at = Some("2100-01-01T06:00".to_owned());
    for _ in 0..2 {
        assert_eq!(
            send(&office, &upload).await.unwrap().starts_ms,
            Some(STARTS_MS)
        );
    }
    assert_eq!(withdraw(&office, 2).await.unwrap().number, None);
    publish(&office, "chain", "item_id,description,price\njam,Jam,1.00").await;
    let hq = office.running.hq();
    hq.start_due_publications(STARTS_MS - 1).await.unwrap();
    assert_eq!(received(&office, ONE, 0).await, ["3: Jam,jam,1"]);
    for _ in 0..2 {
        hq.start_due_publications(STARTS_MS).await.unwrap();
    }
    assert_eq!(received(&office, ONE, 3).await, ["4: Jam,jam,2"]);
    withdraw(&office, 1).await.unwrap();
    assert_eq!(received(&office, ONE, 4).await, ["5: jam,1"]);

    // The server starts a scheduled publication automatically.
    let mut request = PublishRequest::new("Ada", rows(JAM));
    request.starts_at = Some("2020-01-01T00:00Z".to_owned());
    hq.publish(request, 0).await.unwrap();
    let next = office.link(ONE).await.next_publication(ONE, 5).await;
    assert_eq!(next.unwrap().unwrap().number, 7);
}

#[tokio::test]
async fn a_number_that_was_never_issued_is_refused_and_publishing_continues() {
    let office = open().await;
    publish(&office, "chain", JAM).await;
    let thief = office.link(TWO).await;
    for after in [1 << 40, u64::MAX, 2 + hq::PUBLICATIONS_LOST_MAX] {
        let refused = thief.next_publication(TWO, after).await;
        assert!(
            matches!(refused, Err(HqLinkError::Refused(_))),
            "{refused:?}"
        );
    }
    assert_eq!(publish(&office, "chain", JAM).await, 2);
    assert_eq!(publish(&office, "chain", JAM).await, 3);
    assert_eq!(received(&office, TWO, 0).await.len(), 3);
}

#[tokio::test]
async fn a_store_that_is_ahead_of_a_restored_head_office_misses_nothing() {
    // Both stores applied publication 5, which the restored database lacks. Only one reports in time.
    let office = open().await;
    publish(&office, "chain", JAM).await;
    received(&office, ONE, 0).await;
    received(&office, TWO, 0).await;
    assert_eq!(download(&office, ONE, 5).await, None);
    let reused = format!("store:{TWO}");
    assert_eq!(
        publish(&office, &reused, "item_id,price\njam,2.10").await,
        6
    );
    assert_eq!(
        publish(&office, "chain", "item_id,brand\njam,Acme").await,
        7
    );
    assert_eq!(received(&office, ONE, 5).await, ["7: Acme,jam"]);
    // This store is further ahead, so the numbers 6 and 7 mean something else to it.
    assert_eq!(received(&office, TWO, 9).await, ["10: Acme,jam,2.1"]);
}

#[tokio::test]
async fn a_preview_lists_stores_and_likely_mistakes_without_publishing() {
    let office = open().await;
    let header = "item_id,description,price,tax,brand\n";
    publish(
        &office,
        "chain",
        &format!("{header}a,A,1.00,vat,X\nb,B,1.00,vat,X\nc,C,1.00,vat,X"),
    )
    .await;
    let changed = "a,A,1.30,vat,X\nb,B,0.69,vat,\nc,C,1.00,vat,X\nd,D,1.00,,X";
    let mut upload = PublicationUpload::new(&rows(&format!("{header}{changed}"))).unwrap();
    upload.scopes = vec![PublishScope::Region("North".to_owned())];
    upload.dry_run = true;
    let PublishResponse {
        number, preview, ..
    } = send(&office, &upload).await.unwrap();
    assert_eq!((number, preview.stores.count), (None, 2));
    assert_eq!((preview.new, preview.changed, preview.unchanged), (1, 2, 1));
    assert_eq!(
        json!([preview.changes, preview.cleared]),
        json!([{ "price": 2 }, { "brand": 1 }])
    );
    assert_eq!(preview.large_price_changes.examples, ["b: 1.00 to 0.69"]);
    assert_eq!(preview.items_without_tax.examples, ["d"]);
    assert_eq!(
        office
            .list::<PublicationSummary>("/v1/publications")
            .await
            .len(),
        1
    );
}

#[tokio::test]
async fn rejects_invalid_publications() {
    let office = open().await;
    let check = async |change: fn(&mut PublicationUpload), expected: &str| {
        let mut upload = PublicationUpload::new(&rows(JAM)).unwrap();
        change(&mut upload);
        let message = send(&office, &upload).await.unwrap_err().message;
        assert!(message.contains(expected), "{message}");
    };
    check(
        |it| *it = PublicationUpload::new(&[]).unwrap(),
        "no records",
    )
    .await;
    check(|it| it.author = Some(String::new()), "an author").await;
    check(|it| it.scopes.clear(), "scopes").await;
    check(
        |it| it.scopes = vec![PublishScope::Store(StoreId([9; 16]))],
        "has no store",
    )
    .await;
    check(
        |it| it.scopes = vec![PublishScope::Region("West".to_owned())],
        "'West'",
    )
    .await;
    check(
        |it| it.starts_at = Some("2020-01-01T06:00".to_owned()),
        "has passed",
    )
    .await;
    assert!(
        office
            .list::<PublicationSummary>("/v1/publications")
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn put_reports_each_row_and_publishes_only_what_changed() {
    use RowOutcome::{Changed, Created, Rejected, Unchanged};

    let office = open().await;
    let outcomes =
        |it: &PublishResponse| Vec::from_iter(it.rows.iter().map(|it| (it.row, it.outcome)));
    let csv = "item_id,description,price\njam,Jam,2.00\nham,Ham,cheap\ntea,Tea,3.00";
    let first = put(&office, "/v1/items", "a", csv).await.unwrap();
    assert_eq!(
        outcomes(&first),
        [(2, Created), (3, Rejected), (4, Created)]
    );
    assert_eq!(
        put(&office, "/v1/items", "b", csv).await.unwrap().number,
        None
    );

    let rows = r#"[{"item_id": "jam", "price": "2.50"}, {"item_id": "tea", "colour": "red"},
        {"item_id": "tea", "price": "3.00"}, {"item_id": "ham", "price": -1}]"#;
    let prices = put(&office, "/v1/prices", "c", rows).await.unwrap();
    assert_eq!(
        outcomes(&prices),
        [(1, Changed), (2, Rejected), (3, Unchanged), (4, Rejected)]
    );
    // A late retry must not undo the new price.
    assert_eq!(put(&office, "/v1/items", "a", csv).await.unwrap(), first);
    assert_eq!(
        put(&office, "/v1/items", "a", JAM)
            .await
            .unwrap_err()
            .status,
        Some(409)
    );
    assert_eq!(
        put(&office, "/v1/prices", "d", JAM)
            .await
            .unwrap_err()
            .status,
        Some(400)
    );

    let customer = r#"[{"customer_id": "900", "name": "Grace \"G\""}]"#;
    let regional = put(&office, "/v1/customers?scope=region:North", "e", customer).await;
    assert_eq!(regional.unwrap_err().status, Some(400));
    assert_eq!(
        put(&office, "/v1/promotions", "f", "schema = 9")
            .await
            .unwrap_err()
            .status,
        Some(400)
    );
    put(&office, "/v1/promotions", "g", "schema = 1")
        .await
        .unwrap();
    let all = ["1: Jam,jam,2 | Tea,tea,3", "2: jam,2.5", "3: schema = 1"];
    assert_eq!(received(&office, ONE, 0).await, all);
}

#[tokio::test]
async fn a_regional_token_reaches_only_its_own_region() {
    let office = open().await;
    publish(&office, "chain", JAM).await;
    publish(&office, &format!("store:{THREE}"), JAM).await;
    let scopes = [hq::AccessScope::Read, hq::AccessScope::Publish];
    let token = crate::access::token(&office, &scopes, Some("North")).await;
    let client = hq_http::OperatorClient::new(office.running.address(), &token.secret).unwrap();
    let status = async |method, path: String| {
        let sent = client.send(client.request(method, &path).body(JAM)).await;
        sent.map_or_else(|error| error.status, |_| Some(200))
    };
    for (scope, expected) in [
        ("chain".to_owned(), 403),
        (format!("store:{THREE}"), 403),
        (format!("store:{ONE}"), 200),
        ("region:North".to_owned(), 200),
    ] {
        let path = format!("/v1/items?scope={scope}");
        assert_eq!(status(Method::PUT, path).await, Some(expected), "{scope}");
    }
    let listed: Vec<PublicationSummary> = client.list("/v1/publications").await.unwrap();
    assert_eq!(Vec::from_iter(listed.iter().map(|it| it.number)), [1, 3, 4]);
    for (number, expected) in [(1, 403), (2, 403), (3, 200)] {
        let path = format!("/v1/publications/{number}/withdrawal");
        assert_eq!(status(Method::POST, path).await, Some(expected));
    }
}

#[tokio::test]
async fn put_sends_a_changed_row_in_full_except_for_an_unchanged_stock_count() {
    let office = open().await;
    for tax in ["typo", "vat"] {
        let csv = format!("item_id,description,price,tax,stock\njam,Jam,2,{tax},5");
        put(&office, "/v1/items", tax, &csv).await.unwrap();
    }
    let all = ["1: Jam,jam,2,5,typo", "2: Jam,jam,2,vat"];
    assert_eq!(received(&office, ONE, 0).await, all);
}

#[tokio::test]
async fn rows_that_name_an_item_in_different_ways_change_one_record() {
    let office = open().await;
    for csv in [
        "other_id,gtin,description,price\nham,96385074,Ham,1",
        "gtin,price\n96385074,2",
        "gtin,description,price\n036000291452,Jam,3",
        "item_id,price\n0036000291452,4",
    ] {
        publish(&office, "chain", csv).await;
    }
    let late = StoreId([4; 16]);
    enroll_late(&office, late, "").await;
    let state = "4: Jam,036000291452,0036000291452,4 | Ham,96385074,ham,2";
    assert_eq!(received(&office, late, 0).await, [state]);
    assert_eq!(withdraw(&office, 2).await.unwrap().kept.count, 0);
    assert_eq!(received(&office, late, 4).await, ["5: 96385074,ham,1"]);
}

#[tokio::test]
async fn a_withdrawal_reads_no_further_back_than_the_previous_value() {
    let office = open().await;
    for price in 1..=3 {
        publish(&office, "chain", &format!("item_id,price\njam,{price}")).await;
    }
    received(&office, ONE, 0).await;
    let damage = "UPDATE publication SET changes = summary WHERE number = 1";
    let damaged = office
        .running
        .hq()
        .write(move |tx| tx.execute(damage, Vec::new()));
    assert_eq!(damaged.await.unwrap(), 1);
    withdraw(&office, 3).await.unwrap();
    assert_eq!(received(&office, ONE, 3).await, ["4: jam,2"]);
}

#[tokio::test]
async fn a_small_upload_that_unpacks_to_too_much_is_refused() {
    let office = open().await;
    let records = vec![Record::Promotions(" ".repeat(1_000_000)); 2];
    let mut upload = json!(PublicationUpload::new(&records).unwrap());
    upload["chunks"] = json!(vec![upload["chunks"][0].clone(); 3]);
    let upload = serde_json::from_value(upload).unwrap();
    let message = send(&office, &upload).await.unwrap_err().message;
    assert!(message.contains("once they are unpacked"), "{message}");
}

#[tokio::test]
async fn a_restore_skips_lost_numbers_and_cancels_schedules_that_are_due() {
    const YEAR_2100_MS: u64 = 4_102_444_800_000;
    if testkit::postgres::is_selected() {
        testkit::notice("this test applies only to SQLite");
        return;
    }
    let office = open().await;
    let mut upload = PublicationUpload::new(&rows(JAM)).unwrap();
    for year in [2099, 2101] {
        upload.starts_at = Some(format!("{year}-01-01T00:00"));
        send(&office, &upload).await.unwrap();
    }
    let backup = office.close().await;
    let dir = tempfile::tempdir().unwrap();
    {
        let source = crate::copies::snapshot(backup.path());
        let target = crate::copies::sqlite(dir.path());
        let copy = hq::DatabaseCopy {
            source: source.as_ref(),
            target: target.as_ref(),
            attempt: 1,
            is_move: false,
        };
        copy.copy_rows().unwrap();
        assert_eq!(copy.finish_restore(YEAR_2100_MS).unwrap(), [1]);
    }
    let office = TestHq::open_in(dir).await;
    assert_eq!(download(&office, ONE, 50_000).await, None);
    let hq = office.running.hq();
    hq.start_due_publications(2 * YEAR_2100_MS).await.unwrap();
    assert_eq!(received(&office, ONE, 50_000).await, ["1000003: Jam,jam,2"]);
}

#[tokio::test]
async fn a_dated_price_is_announced_and_then_becomes_current() {
    const IN_2100_MS: u64 = 4_102_444_800_000;
    let office = open().await;
    publish(&office, "chain", JAM).await;
    publish(&office, &format!("store:{TWO}"), "item_id,price\njam,2.50").await;
    let prices = "item_id,price,valid_from\njam,4.00,2099-03-01\njam,3.00,2020-01-01";
    let number = publish(&office, "chain", prices).await;
    assert_eq!(
        received(&office, ONE, 0).await[1..],
        ["3: jam,3", "4: jam,4,2099-03-01T00:00"]
    );
    assert_eq!(
        received(&office, TWO, 0).await[3..],
        ["4: "],
        "the store's own price wins"
    );
    assert!(withdraw(&office, number).await.is_err());

    let late = StoreId([4; 16]);
    let later = StoreId([5; 16]);
    enroll_late(&office, late, "").await;
    assert_eq!(
        received(&office, late, 0).await,
        ["4: Jam,jam,3 | jam,4,2099-03-01T00:00"]
    );
    office
        .running
        .hq()
        .start_due_publications(IN_2100_MS)
        .await
        .unwrap();
    assert_eq!(received(&office, ONE, 4).await, ["5: jam,4"]);
    enroll_late(&office, later, "").await;
    assert_eq!(received(&office, later, 0).await, ["5: Jam,jam,4"]);
}
