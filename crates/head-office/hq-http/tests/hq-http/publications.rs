//! Tests for publishing reference data through head office.

use std::time::{Duration, Instant};

use catalog::{FilePart, Import, ItemValue, Record, RecordWrite, SlotAction};
use hq::{
    AccessScope, PublicationProgress, PublicationSummary, PublishRequest, PublishScope, RowOutcome,
    WithdrawalOutcome,
};
use hq_http::{OperatorError, PublicationUpload, PublishResponse};
use itertools::Itertools;
use ledger::StoreId;
use money::Currency;
use reqwest::Method;
use serde_json::{Value, json};
use sync::{HqLinkError, SyncLink};
use wire::{HqChunkSource, HqPublication};

use crate::link::wait_for_news;
use crate::office::{TestHq, assert_contains, assert_status, is_on_sqlite, now_ms, temp_dir};

const ONE: StoreId = StoreId([1; 16]);
const TWO: StoreId = StoreId([2; 16]);
const THREE: StoreId = StoreId([3; 16]);
const LATE: StoreId = StoreId([4; 16]);
const JAM: &str = "item_id,description,price\njam,Jam,2.00";

pub fn rows(csv: &str) -> Vec<FilePart> {
    let (rows, report) =
        Import::new(csv.as_bytes(), None, Currency::USD, Box::new(str::to_owned)).into_parts();
    assert_eq!(report.problems, []);
    rows
}

/// Starts head office with [`ONE`] and [`TWO`] in the region North, and [`THREE`] in none.
async fn open() -> TestHq {
    let office = TestHq::open().await;
    for (store, region) in [(ONE, "North"), (TWO, "North"), (THREE, "")] {
        office.link(store).await;
        let path = format!("/v1/stores/{store}/region");
        let body = json!({ "region": region });
        office.operator().put::<Value>(&path, &body).await.unwrap();
    }
    office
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

async fn publish_records(office: &TestHq, scope: &str, records: &[FilePart]) -> u64 {
    let mut upload = PublicationUpload::new(records).unwrap();
    upload.scopes = vec![scope.parse().unwrap()];
    send(office, &upload).await.unwrap().number.unwrap()
}

async fn publish(office: &TestHq, scope: &str, csv: &str) -> u64 {
    publish_records(office, scope, &rows(csv)).await
}

async fn withdraw(office: &TestHq, number: u64) -> Result<WithdrawalOutcome, OperatorError> {
    let path = format!("/v1/publications/{number}/withdrawal?confirm=true");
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
    let manifest = office
        .hq()
        .next_publication(store, after, now_ms())
        .await
        .unwrap()?;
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

/// Lists the id and the values of a write.
fn describe(write: &RecordWrite) -> String {
    match (write, write.as_whole()) {
        (RecordWrite::Item(id, values), _) => {
            let values = values.iter().map(|value| match value {
                ItemValue::Description(text) | ItemValue::Brand(Some(text)) => text.clone(),
                ItemValue::Price((price, ..)) => price.to_string(),
                ItemValue::Tax(tax) => tax.to_string(),
                other => other.field().to_owned(),
            });
            format!("{id} {}", values.sorted().format(","))
        }
        (RecordWrite::Settings(_, fields), _) => fields
            .iter()
            .map(|it| format!("{it}={}", write.field_value(it).unwrap()))
            .join(","),
        (_, Some(Record::Stock { item, milli, .. })) => format!("{item} counted {milli:?}"),
        _ => write.key().1,
    }
}

/// Describes each publication after number `after` as its number, followed by its records' values.
async fn received(office: &TestHq, store: StoreId, mut after: u64) -> Vec<String> {
    let mut all = Vec::new();
    while let Some(next) = download(office, store, after).await {
        let mut records = Vec::from_iter(next.records().into_iter().map(Result::unwrap));
        records.retain(|(_, record)| !matches!(record, RecordWrite::Implied(_)));
        let records = records.into_iter().map(|(write, record)| {
            let values = match record {
                _ if write.action != SlotAction::Set => {
                    format!("{:?} {:?}", write.action, write.layer)
                }
                write => describe(&write),
            };
            match write.starts {
                Some(starts) => format!("{values} from {starts}"),
                None => values,
            }
        });
        all.push(format!("{}: {}", next.number, records.format(" | ")));
        after = next.number;
    }
    all
}

#[tokio::test]
async fn a_new_store_receives_the_current_state_in_one_step() {
    let office = open().await;
    let settings = |text: &str| [FilePart::Settings(text.to_owned())];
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
    for price in ["2.05", "2.10"] {
        publish(
            &office,
            "region:North",
            &format!("item_id,price\njam,{price}"),
        )
        .await;
    }
    publish_records(&office, "chain", &settings("lock_after_minutes = 5")).await;
    publish_records(&office, "region:North", &settings("lock_after_minutes = 7")).await;
    office.enroll_in("North", "Late", LATE, now_ms() + 1).await;
    let state = "7: lock_after_minutes=5 | lock_after_minutes=7 | ham 9.00,Ham,codes | ham 8.00 | \
                 jam 2.00,Jam,codes | jam 2.10";
    assert_eq!(received(&office, LATE, 0).await, [state]);

    // Withdrawing the jam ends its regional prices, and gives the barcode back to the ham.
    withdraw(&office, 3).await.unwrap();
    let restored = "8: Reset Chain | Reset Chain | Reset Region | Reset Region | ham 9.00,Ham,codes | ham 8.00";
    assert_eq!(received(&office, LATE, 7).await, [restored]);
}

#[tokio::test]
async fn a_new_promotion_ends_the_pilots_of_the_same_offer() {
    async fn offer(office: &TestHq, scope: &str, id: &str, terms: &str) -> u64 {
        let text = format!("[[promotion]]\nid = \"{id}\"\nname = '{scope}'\n{terms}");
        let record = Record::Promotion(catalog::PromotionRecord::new(id, &text));
        let mut request = PublishRequest::new("user:ada", Vec::new());
        request.change.command = admin::AdminCommand::SaveRecords(vec![record]);
        request.scopes = vec![scope.parse().unwrap()];
        request.is_form = true;
        office
            .hq()
            .publish(request, now_ms())
            .await
            .unwrap()
            .number
            .unwrap()
    }

    const TEN: &str = "total_percent_off = 10";
    const DATED: &str = "from = 2090-01-01\nuntil = 2090-01-31\ntotal_percent_off = '10'";
    const LATER: &str = "from = '2090-02-01'\ntotal_percent_off = 10";
    let [one, three] = [ONE, THREE].map(|it| format!("store:{it}"));

    // Each case has the wider promotion, the id that stores receive, and the number of pilots that remain.
    for (scope, id, terms, expected, remaining) in [
        ("chain", "offer-new", TEN, "offer-a", 0),
        ("chain", "typed", TEN, "typed", 0),
        ("region:North", "offer-new", TEN, "offer-a", 1),
        ("chain", "offer-new", LATER, "offer-new", 2),
        ("chain", "offer-a", LATER, "offer-a", 1),
        (
            "chain",
            "offer-new",
            "total_percent_off = 5",
            "offer-new",
            2,
        ),
    ] {
        let office = open().await;
        let hq = office.hq();
        offer(&office, &one, "offer-a", DATED).await;
        offer(&office, &three, "offer-b", DATED).await;
        let number = offer(&office, scope, id, terms).await;

        let sent = download(&office, TWO, 0).await.unwrap().records();
        let set = sent
            .iter()
            .flatten()
            .filter(|it| it.0.action == SlotAction::Set);
        let ids = set.filter_map(|(_, write)| match write.as_whole()? {
            Record::Promotion(it) => Some(it.keys()?["id"].as_str()?.to_owned()),
            _ => None,
        });
        assert_eq!(Vec::from_iter(ids), [expected], "{scope} {id} {terms}");
        let mut pilots = hq.local_promotions(u64::MAX).await.unwrap();
        pilots.retain(|it| matches!(it.0, PublishScope::Store(_)));
        assert_eq!(pilots.len(), remaining, "{scope} {id} {terms}");

        if (id, terms) == ("offer-a", LATER) {
            let running = hq.local_promotions(now_ms()).await.unwrap();
            assert_eq!(running.len(), 2, "a pilot runs until its rollout starts");

            let sent = download(&office, ONE, number - 1).await.unwrap().records();
            let mut ends = sent
                .iter()
                .flatten()
                .filter(|it| it.0.action == SlotAction::Clear);
            assert_eq!(
                ends.next().unwrap().0.starts.as_deref(),
                Some("2090-02-01T00:00")
            );
        }

        withdraw(&office, number).await.unwrap();
        assert_eq!(hq.local_promotions(now_ms()).await.unwrap().len(), 2);
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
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
    publish(&office, "chain", &csv).await;
    let catalog = download(&office, ONE, 0).await.unwrap();
    let bytes: usize = catalog.chunks.iter().map(|chunk| chunk.0.len()).sum();
    assert!(catalog.chunks.len() > 1);
    assert!(bytes <= 2_000_000 * ITEMS / 68_222, "{bytes}");
    let records = catalog.records().into_iter().flatten();
    assert_eq!(
        records
            .filter(|it| matches!(it.1, RecordWrite::Item(..)))
            .count(),
        ITEMS
    );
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
    let news = wait_for_news(&link, ONE, wire::HqTopic::Publications);
    let (news, published) = tokio::join!(news, publishing);
    news.unwrap();
    let next = link.next_publication(ONE, 0).await;
    assert_eq!(next.unwrap().unwrap().number, 1);
    assert!(published.elapsed() < Duration::from_secs(1));
}

#[tokio::test]
async fn a_store_that_was_offline_never_receives_a_withdrawn_price() {
    let office = open().await;
    publish(&office, "chain", JAM).await;
    publish(&office, "chain", "item_id,price\njam,0.20").await;
    assert_eq!(withdraw(&office, 2).await.unwrap().number, 3);

    let offline = ["1: jam 2.00,Jam", "2: ", "3: Reset Chain | jam 2.00,Jam"];
    assert_eq!(received(&office, THREE, 0).await, offline);
    for (number, status) in [(2, 409), (3, 409), (99, 404)] {
        assert_status(withdraw(&office, number).await, status);
    }

    let office = office.restart().await;
    let stores: Vec<PublicationProgress> = office.list("/v1/publication-progress?limit=2").await;
    let stores = Vec::from_iter(stores.iter().map(|store| (store.applied, store.last)));
    assert_eq!(stores, [(0, 3), (0, 3), (3, 3)]);
}

#[tokio::test]
async fn one_staff_change_needs_a_second_person_who_may_manage_staff() {
    let office = open().await;
    let hq = office.hq();
    let [ada, bob, mut publisher] =
        ["user:ada", "user:bob", "user:pat"].map(admin::Actor::unrestricted);
    publisher.permits.remove(&admin::Permit::Staff);
    hq.set_approval_limit(ada.clone(), Some(100), now_ms())
        .await
        .unwrap();

    let mut request = PublishRequest::of_files(
        &ada.name,
        rows("employee_id,name,role,pin\n7,Eve,manager,4827"),
    );
    let refused = hq.publish(request.clone(), now_ms()).await;
    assert!(
        matches!(refused, Err(hq::HqError::Forbidden(_))),
        "{refused:?}"
    );

    request.is_form = true;
    request.idempotency = Some(("form".to_owned(), [0; 32]));
    let id = hq.publish(request, now_ms()).await.unwrap().draft.unwrap();
    for (approver, number) in [(ada, None), (publisher.clone(), None), (bob, Some(1))] {
        let draft = hq.decide_draft(id.clone(), approver, true, now_ms()).await;
        assert_eq!(draft.ok().and_then(|it| it.number()), number);
    }
    assert!(hq.withdraw(1, &publisher, true, now_ms()).await.is_err());
}

#[tokio::test]
async fn a_form_publishes_and_rereads_only_what_it_changes() {
    let office = open().await;
    let hq = office.hq();
    publish(&office, "chain", &format!("{JAM}\ntea,Tea,3.00")).await;
    publish_records(
        &office,
        "chain",
        &[FilePart::Settings("country = 'US'".to_owned())],
    )
    .await;
    let read = |since| hq.records_update(PublishScope::Chain, since, now_ms());
    let first = read(None).await.unwrap().unwrap();

    let mut jam = hq
        .item_in_effect(ONE, "jam".into(), now_ms())
        .await
        .unwrap()
        .unwrap();
    jam.price = testkit::journals::usd(225);
    let mut settings = catalog::Settings::clone(&first.settings);
    settings.country = None;
    let mut request = PublishRequest::new("Ada", Vec::new());
    request.change.command = admin::AdminCommand::SaveRecords(vec![
        Record::Item(jam.clone()),
        Record::Settings(settings.clone()),
    ]);
    request.is_form = true;
    hq.publish(request, now_ms()).await.unwrap();
    assert_eq!(received(&office, ONE, 0).await[2], "3: country= | jam 2.25");

    let update = read(Some(first.version)).await.unwrap().unwrap();
    let items = update
        .records
        .into_iter()
        .filter_map(|it| it.1)
        .filter(|it| matches!(it, Record::Item(_)));
    assert_eq!(Vec::from_iter(items), [Record::Item(jam)]);
    assert_eq!(*update.settings, settings);
    assert!(read(Some(update.version)).await.unwrap().is_none());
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
    assert_eq!(received(&office, ONE, 5).await, ["7: jam Acme"]);
    // This store is further ahead, so the numbers 6 and 7 mean something else to it.
    assert_eq!(
        received(&office, TWO, 9).await,
        ["10: Reset Chain | Reset Store | jam 2.00,Jam | jam 2.10 | jam Acme"]
    );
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
    let changed = "a,A,1.30,vat,X\nb,B,0.69,vat,\nc,C,1.00,vat,X\nd,D,1.00,none,X";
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
    assert_eq!(
        preview.questions,
        ["The price of B changes from 1.00 to 0.69."]
    );

    upload.dry_run = false;
    upload.is_confirmed = false;
    assert_status(send(&office, &upload).await, 409);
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
        assert_contains(send(&office, &upload).await.unwrap_err(), expected);
    };
    check(
        |it| *it = PublicationUpload::new(&[]).unwrap(),
        "no records",
    )
    .await;
    check(|it| it.scopes.clear(), "scopes").await;
    check(
        |it| {
            it.is_confirmed = false;
            it.starts_at = Some("2020-01-01T06:00".to_owned());
        },
        "already passed",
    )
    .await;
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
        |it| it.starts_at = Some("tomorrow".to_owned()),
        "not a start time",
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
    // The stores have no tax, so they could not sell the items yet.
    assert_status(put(&office, "/v1/items", "z", csv).await, 409);

    let path = "/v1/items?confirm=true";
    let first = put(&office, path, "a", csv).await.unwrap();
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
    assert_eq!(put(&office, path, "a", csv).await.unwrap(), first);
    assert_status(put(&office, path, "a", JAM).await, 409);
    assert_status(put(&office, "/v1/prices", "d", JAM).await, 400);

    let customer = r#"[{"customer_id": "900", "name": "Grace \"G\""}]"#;
    let regional = put(&office, "/v1/customers?scope=region:North", "e", customer).await;
    assert_status(regional, 400);
    assert_status(put(&office, "/v1/promotions", "f", "schema = 9").await, 400);
    put(
        &office,
        "/v1/promotions",
        "g",
        "schema = 1\n[[promotion]]\nid = 'p'\nname = 'P'\npercent_off = 10\nitems = ['jam']",
    )
    .await
    .unwrap();
    let all = ["1: jam 2.00,Jam | tea 3.00,Tea", "2: jam 2.50", "3: p"];
    assert_eq!(received(&office, ONE, 0).await, all);
}

#[tokio::test]
async fn a_regional_token_reaches_only_its_own_region() {
    let office = open().await;
    publish(&office, "chain", JAM).await;
    publish(&office, &format!("store:{THREE}"), JAM).await;
    let scopes = [AccessScope::Read, AccessScope::Publish];
    let client = crate::access::regional_client(&office, &scopes, "North").await;
    let status = async |method, path: String| {
        let sent = client.send(client.request(method, &path).body(JAM)).await;
        sent.map_or_else(|error| error.status.unwrap(), |_| 200)
    };
    for (scope, expected) in [
        ("chain".to_owned(), 403),
        (format!("store:{THREE}"), 403),
        (format!("store:{ONE}"), 200),
        ("region:North".to_owned(), 200),
    ] {
        let path = format!("/v1/items?scope={scope}");
        assert_eq!(status(Method::PUT, path).await, expected, "{scope}");
    }
    let listed: Vec<PublicationSummary> = client.list("/v1/publications").await.unwrap();
    assert_eq!(Vec::from_iter(listed.iter().map(|it| it.number)), [1, 3, 4]);
    for (number, expected) in [(1, 403), (2, 403), (3, 200)] {
        let path = format!("/v1/publications/{number}/withdrawal");
        assert_eq!(status(Method::POST, path).await, expected);
    }
}

#[tokio::test]
async fn put_sends_a_changed_row_in_full_except_for_an_unchanged_stock_count() {
    let office = open().await;
    for tax in ["typo", "vat"] {
        let csv = format!("item_id,description,price,tax,stock\njam,Jam,2,{tax},5");
        let path = format!("/v1/items?confirm=true&scope=store:{ONE}");
        put(&office, &path, tax, &csv).await.unwrap();
    }
    let all = [
        "1: jam 2.00,Jam,typo | jam counted Some(5000)",
        "2: jam 2.00,Jam,vat",
    ];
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
    office.enroll_in("", "Late", LATE, now_ms() + 1).await;
    for (id, cents) in [("ham", 200), ("0036000291452", 400)] {
        let item = office
            .hq()
            .item_in_effect(LATE, id.into(), now_ms())
            .await
            .unwrap();
        assert_eq!(item.map(|it| it.price.minor()), Some(cents), "{id}");
    }
}

#[tokio::test]
async fn a_small_upload_that_unpacks_to_too_much_is_refused() {
    let office = open().await;
    let records = rows(
        "item_id,description,price,brand,department,age_min,deposit,floor,min_stock,attributes\njam,Jam,2,,,,,,,",
    );
    let records = vec![records[0].clone(); 4096];
    let mut upload = json!(PublicationUpload::new(&records).unwrap());
    upload["chunks"] = json!(vec![upload["chunks"][0].clone(); 60]);
    let upload = serde_json::from_value(upload).unwrap();
    assert_contains(
        send(&office, &upload).await.unwrap_err(),
        "once they are unpacked",
    );
}

#[tokio::test]
async fn a_restore_skips_lost_numbers() {
    if !is_on_sqlite() {
        return;
    }
    let backup = open().await.close().await;
    let dir = temp_dir();
    {
        let source = crate::copies::snapshot(backup.path());
        let target = crate::copies::sqlite(dir.path());
        let copy = hq::DatabaseCopy {
            source: &*source,
            target: &*target,
            attempt: 1,
            is_move: false,
        };
        copy.copy_rows().unwrap();
        copy.finish_restore(now_ms()).unwrap();
    }
    let office = TestHq::open_in(dir).await;
    assert_eq!(download(&office, ONE, 50_000).await, None);
    publish(&office, "chain", JAM).await;
    assert_eq!(
        received(&office, ONE, 50_000).await,
        ["1000001: jam 2.00,Jam"]
    );
}

#[tokio::test]
async fn a_dated_price_is_sent_at_once_even_to_a_new_store() {
    let office = open().await;
    publish(&office, "chain", JAM).await;
    let prices = "item_id,price,valid_from\njam,4.00,2099-03-01\njam,3.00,2020-01-01";
    publish(&office, "chain", prices).await;

    office.enroll_in("", "Late", LATE, now_ms() + 1).await;
    let state = "2: jam 2.00,Jam | jam 3.00 | jam 4.00 from 2099-03-01T00:00";
    assert_eq!(received(&office, LATE, 0).await, [state]);
}

#[tokio::test]
async fn an_amount_in_the_settings_is_not_published_to_stores_with_different_currencies() {
    let office = open().await;
    let mut profile = crate::office::store_profile(LATE, &[ledger::LaneId([4; 16])]);
    profile.currency = "JPY".to_owned();
    let enrolled = office.hq().enroll_directly("Tokyo", "", profile, 1);
    enrolled.await.unwrap();

    let amount = [FilePart::Settings("points.value_minor = 300".to_owned())];
    let mut upload = PublicationUpload::new(&amount).unwrap();
    upload.scopes = vec![PublishScope::Chain];
    let refusal = send(&office, &upload).await.unwrap_err();
    assert!(
        refusal.to_string().contains("another currency"),
        "{refusal}"
    );

    publish_records(&office, "region:North", &amount).await;
    let other = [FilePart::Settings("country = 'US'".to_owned())];
    publish_records(&office, "chain", &other).await;
}

#[tokio::test]
async fn put_asks_about_a_column_of_costs_that_include_tax() {
    let office = open().await;
    let csv = "item_id,description,price,Cost incl. tax\njam,Jam,2,1";

    let refusal = put(&office, "/v1/items", "first", csv).await.unwrap_err();
    assert!(refusal.to_string().contains("tax"), "{refusal}");
    put(&office, "/v1/items?confirm=true", "second", csv)
        .await
        .unwrap();
}
