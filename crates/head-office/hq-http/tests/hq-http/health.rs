//! Tests of store health, complete days and alerts.

mod receivers;

use catalog::{MailSecurity, MailServer};
use hq::{
    AlertChannel, AlertDestination, Completeness, DayFindingKind, DayVerdict, DaysQuery,
    DestinationSummary, HeadOffice, NoticeBody, StoreHealthSummary,
};
use hq_http::send_alert;
use ledger::Fact;
use model::{DrawerEvent, Event, LocalTime, Sum, Tally};
use serde_json::{Value, json};
use testkit::journals::{completed_fact, register_fact};
use wire::{HqHeartbeat, HqStoreProfile, LaneFault, LanePresence, LaneVitals};

use crate::office::{TestHq, assert_contains, disk, open_database, temp_dir};
use crate::test_store::{DAY, TestStore, receipt};

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
/// The start of [`DAY`] in New York.
const MIDNIGHT: u64 = 1_795_755_600_000;

/// Head office without a server, so that the test controls the time.
struct Chain {
    hq: HeadOffice,
    /// A second process on PostgreSQL, and the same one on SQLite.
    other: HeadOffice,
    now_ms: u64,
    _dir: tempfile::TempDir,
}

impl Chain {
    /// Starts at 9:00 on [`DAY`].
    async fn open() -> Chain {
        let dir = temp_dir();
        let disk = disk(dir.path());
        let hq = open_database(dir.path(), disk.clone()).await.hq;
        let other = if testkit::postgres::is_selected() {
            open_database(dir.path(), disk).await.hq
        } else {
            hq.clone()
        };

        let now_ms = MIDNIGHT + 9 * HOUR;
        Chain {
            hq,
            other,
            now_ms,
            _dir: dir,
        }
    }

    /// Opens a chain that sends every alert to a destination named "all".
    async fn with_destination() -> Chain {
        let chain = Chain::open().await;
        chain.add_destination("all", webhook(1, "ok"), None).await;
        chain
    }

    async fn add_destination(&self, name: &str, channel: AlertChannel, region: Option<&str>) {
        let region = region.map(str::to_owned);
        let settings = AlertDestination { channel, region };
        let secret = SECRET.to_owned();
        let actor = admin::Actor::unrestricted("test");
        self.hq
            .save_alert_destination(&actor, name, settings, secret, self.now_ms)
            .await
            .unwrap();
    }

    /// Enrolls a store and starts its lanes.
    async fn store(&self, id: u8, lanes: u8, region: &str) -> TestStore {
        let mut store = TestStore::new(id, lanes);
        let profile = HqStoreProfile {
            store: store.store,
            currency: String::new(),
            time_zone: String::new(),
            lanes: Default::default(),
        };
        let name = format!("Store {id}");
        self.hq
            .enroll_directly(&name, region, profile, self.now_ms)
            .await
            .unwrap();
        for lane in 0..usize::from(lanes) {
            let started = Fact::LaneStarted {
                name: String::new(),
                release: String::new(),
                supports: 1,
                incarnation: ledger::Incarnation(1),
                node: 7,
            };
            self.write(&mut store, lane, started);
        }
        self.upload(&mut store).await;
        store
    }

    fn write(&self, store: &mut TestStore, lane: usize, fact: Fact) {
        store.commit_at(lane, 1, self.now_ms, fact);
    }

    fn sell(&self, store: &mut TestStore, lane: usize, minor: i64) {
        let receipt = receipt(store.lane(lane), store.lanes[lane].1.next_seq, DAY, minor);
        self.write(store, lane, completed_fact(receipt));
    }

    /// Closes a lane's day, after a Z report with this count and total if there is one.
    fn close_day(&self, store: &mut TestStore, lane: usize, report: Option<(u64, i64)>) {
        let at = LocalTime {
            unix_ms: self.now_ms,
            offset_minutes: -300,
        };
        if let Some((count, amount)) = report {
            let report = Box::new(Tally {
                receipts: Sum { count, amount },
                ..Tally::default()
            });
            let event = DrawerEvent::ReportedZ {
                number: 1,
                report,
                by: "101".into(),
                at,
            };
            self.write(store, lane, register_fact(Event::Drawer(event)));
        }

        let event = DrawerEvent::DayClosed {
            day: DAY.parse().unwrap(),
            unreplicated_receipts: 0,
            by: "101".into(),
            at,
        };
        self.write(store, lane, register_fact(Event::Drawer(event)));
    }

    async fn upload(&self, store: &mut TestStore) {
        self.report(store, |_| {}).await;
    }

    /// Uploads the new entries with a heartbeat. All lanes are healthy, unless `change` says otherwise.
    async fn report(&self, store: &mut TestStore, change: impl FnOnce(&mut HqHeartbeat)) {
        let lanes = store
            .lanes
            .iter()
            .map(|(lane, head)| (lane.number, running(head.next_seq)));
        let mut heartbeat = HqHeartbeat {
            time_zone: "America/New_York".to_owned(),
            lanes: lanes.collect(),
            ..HqHeartbeat::default()
        };
        change(&mut heartbeat);
        let mut batch = store.full_batch();
        batch.heartbeat = Some(heartbeat);
        store.committed.clear();
        self.hq.ingest(batch, self.now_ms).await.unwrap();
    }

    async fn health(&self) -> StoreHealthSummary {
        let page = self.hq.store_health(None, None, None, self.now_ms).await;
        page.unwrap().items.remove(0)
    }

    async fn day(&self, store: &TestStore, day: &str) -> (Completeness, Vec<DayFindingKind>) {
        let query = DaysQuery {
            store: Some(store.store),
            to: Some(day.parse().unwrap()),
            ..DaysQuery::default()
        };
        let page = self
            .hq
            .day_verdicts(None, query, self.now_ms)
            .await
            .unwrap();
        let verdict = &page.items[0];
        (
            verdict.status,
            verdict.reasons.iter().map(|it| it.kind).collect(),
        )
    }

    /// Lets time pass while `alive` report and both processes check. Returns the messages that were sent.
    async fn pass(&mut self, minutes: u64, alive: &mut [TestStore]) -> Vec<String> {
        for _ in 0..minutes {
            self.now_ms += MINUTE;
            for store in &mut *alive {
                self.upload(store).await;
            }
            let now_ms = self.now_ms;
            tokio::try_join!(
                self.hq.check_alerts(now_ms),
                self.other.check_alerts(now_ms)
            )
            .unwrap();
        }
        self.messages().await
    }

    /// Lets time pass, and asserts that no message is sent.
    async fn pass_quietly(&mut self, minutes: u64, alive: &mut [TestStore]) {
        assert_eq!(
            self.pass(minutes, alive).await,
            [""; 0],
            "at {}",
            self.now_ms
        );
    }

    /// Drains the outbox with both processes.
    async fn messages(&self) -> Vec<String> {
        let mut messages = Vec::new();
        let now_ms = self.now_ms;
        loop {
            let leased: [_; 2] = tokio::try_join!(
                self.hq.lease_deliveries(now_ms),
                self.other.lease_deliveries(now_ms)
            )
            .unwrap()
            .into();
            if leased.iter().all(Vec::is_empty) {
                return messages;
            }
            for delivery in leased.concat() {
                match &delivery.notice.body {
                    NoticeBody::Raised { alert } => {
                        messages.push(format!("{}: {}", delivery.name, alert.message))
                    }
                    NoticeBody::Cleared { message, .. } => {
                        messages.push(format!("{}: {message}", delivery.name))
                    }
                    _ => {}
                }
                self.hq
                    .finish_delivery(delivery, None, now_ms)
                    .await
                    .unwrap();
            }
        }
    }
}

const SECRET: &str = "whsec_c2VjcmV0IGZvciB0ZXN0cyBvbmx5";

fn running(next_seq: u64) -> LanePresence {
    LanePresence::Running(LaneVitals {
        release: "1.0".to_owned(),
        next_seq,
        ..LaneVitals::default()
    })
}

fn webhook(port: u16, path: &str) -> AlertChannel {
    let url = format!("http://127.0.0.1:{port}/{path}");
    AlertChannel::Webhook {
        url,
        feeds: Vec::new(),
    }
}

fn email(port: u16, security: MailSecurity, user: &str) -> AlertChannel {
    let server = MailServer {
        server: "127.0.0.1".to_owned(),
        port,
        security,
        from: "hq@example.com".to_owned(),
        user: user.to_owned(),
    };
    AlertChannel::Email {
        server,
        to: vec!["ops@example.com".to_owned()],
    }
}

#[tokio::test]
async fn a_quiet_store_is_told_apart_from_a_silent_or_closed_one() {
    use hq::StoreCondition::{Closed, Quiet, Selling, Silent};

    let mut chain = Chain::open().await;
    let mut store = chain.store(1, 1, "").await;
    assert_eq!(chain.health().await.activity, Quiet);
    chain.sell(&mut store, 0, 100);
    chain.report(&mut store, |it| it.unsent_sales = 1).await;
    assert_eq!(chain.health().await.activity, Selling);
    assert_eq!(chain.health().await.unsent_sales, 0);
    let fall_behind = |it: &mut HqHeartbeat| {
        it.unsent_sales = 1;
        it.lanes[0].1 = running(9);
    };
    chain.report(&mut store, fall_behind).await;
    assert_eq!(chain.health().await.unsent_sales, 1);
    chain.now_ms += HOUR;
    assert_eq!(chain.health().await.activity, Silent);
    chain.upload(&mut store).await;
    assert_eq!(chain.health().await.activity, Quiet);
    chain.write(&mut store, 0, Fact::LaneClosed);
    chain.upload(&mut store).await;
    // The store stays closed until the time at which it began to sell a week earlier.
    chain.now_ms = MIDNIGHT + (7 * 24 + 9) * HOUR - MINUTE;
    assert_eq!(chain.health().await.activity, Closed);
    chain.now_ms += 2 * MINUTE;
    assert_eq!(chain.health().await.activity, Silent);
    chain.upload(&mut store).await;
    let outages = chain.hq.store_outages(store.store, None, None).await;
    let outages = outages.unwrap().items.into_iter();
    let outages = Vec::from_iter(outages.map(|it| (it.since.unix_ms, it.until.unix_ms)));
    assert_eq!(outages, [(MIDNIGHT + 9 * HOUR, MIDNIGHT + 10 * HOUR)]);
}

#[tokio::test]
async fn a_day_is_complete_only_when_every_lane_is_accounted_for() {
    use Completeness::{Closed, Complete, Missing, Partial};
    use DayFindingKind::{Gap, NotClosed, NotOver, Unheard};
    let mut chain = Chain::open().await;
    let mut store = chain.store(1, 2, "").await;
    assert_eq!(chain.day(&store, DAY).await, (Missing, vec![NotOver]));
    chain.sell(&mut store, 0, 100);
    chain.upload(&mut store).await;
    assert_eq!(chain.day(&store, DAY).await, (Partial, vec![NotClosed]));
    chain.now_ms += HOUR;
    chain.sell(&mut store, 0, 250);
    chain.close_day(&mut store, 0, Some((2, 350)));
    chain
        .report(&mut store, |it| it.lanes[1].1 = LanePresence::Unreachable)
        .await;
    assert_eq!(chain.day(&store, DAY).await, (Partial, vec![Unheard]));
    // The second lane was selling on its own. Its heartbeat arrives before its entries.
    chain
        .report(&mut store, |it| it.lanes[1].1 = running(5))
        .await;
    assert_eq!(chain.day(&store, DAY).await, (Partial, vec![Gap]));
    chain.sell(&mut store, 1, 40);
    chain.close_day(&mut store, 1, Some((1, 40)));
    chain.upload(&mut store).await;
    assert_eq!(chain.day(&store, DAY).await, (Complete, vec![]));
    chain.now_ms += 48 * HOUR;
    assert_eq!(
        chain.day(&store, "2026-11-28").await,
        (Missing, vec![Unheard])
    );
    chain.upload(&mut store).await;
    assert_eq!(chain.day(&store, "2026-11-28").await, (Closed, vec![]));
}

#[tokio::test]
async fn receipts_must_add_up_to_the_z_reports() {
    use DayFindingKind::{NoReport, WrongReport};
    let chain = Chain::open().await;
    for (id, report, expected) in [
        (1, None, NoReport),
        (2, Some((1, 99)), WrongReport),
        (3, Some((2, 100)), WrongReport),
        (4, Some((u64::MAX, i64::MIN)), WrongReport),
    ] {
        let mut store = chain.store(id, 1, "").await;
        chain.sell(&mut store, 0, 100);
        chain.close_day(&mut store, 0, report);
        chain.upload(&mut store).await;
        assert_eq!(
            chain.day(&store, DAY).await,
            (Completeness::Partial, vec![expected])
        );
    }
}

#[tokio::test]
async fn a_fork_leaves_the_day_partial_and_raises_one_alert() {
    let mut chain = Chain::with_destination().await;
    let mut store = chain.store(1, 1, "").await;
    let mut clone = store.clone();
    for (store, minor) in [(&mut clone, 100), (&mut store, 200)] {
        chain.sell(store, 0, minor);
        chain.close_day(store, 0, Some((1, minor)));
        chain.upload(store).await;
    }
    let forked = (Completeness::Partial, vec![DayFindingKind::Forked]);
    assert_eq!(chain.day(&store, DAY).await, forked);
    // After a switch to the other branch, its Z report is compared with its own receipts.
    let batch = store.confirming_batch(ledger::Epoch::FIRST);
    chain.hq.ingest(batch, chain.now_ms).await.unwrap();
    assert_eq!(chain.day(&store, DAY).await, forked);
    let days = DaysQuery {
        to: DAY.parse().ok(),
        ..DaysQuery::default()
    };
    let days = chain.hq.day_verdicts(None, days, chain.now_ms).await;
    assert_eq!(days.unwrap().items[0].receipts, 1);
    assert_eq!(
        chain.pass(5, &mut [store]).await,
        ["all: Store 1 has a forked journal or a quarantined entry."]
    );
}

#[tokio::test]
async fn lists_are_paged_and_limited_to_a_region() {
    let chain = Chain::open().await;
    for (id, region) in [(1, "North"), (2, "South"), (3, "North")] {
        chain.store(id, 1, region).await;
    }
    let north = Some("North".to_owned());
    let mut days = Vec::new();
    let mut stores = Vec::new();
    let mut query = DaysQuery {
        from: "2026-11-24".parse().ok(),
        limit: Some(2),
        ..DaysQuery::default()
    };
    while days.is_empty() || query.after.is_some() {
        let page = chain
            .hq
            .day_verdicts(north.clone(), query.clone(), chain.now_ms);
        let page = page.await.unwrap();
        days.extend(
            page.items
                .iter()
                .map(|it| (it.store.0[0], it.day.to_string())),
        );
        query.after = page.next;
    }
    let expected = [1, 3].map(|id| [24, 25, 26].map(|day| (id, format!("2026-11-{day}"))));
    assert_eq!(days, expected.concat());
    while stores.is_empty() || query.after.is_some() {
        let page = chain
            .hq
            .store_health(north.clone(), query.after.as_deref(), Some(1), 0);
        let page = page.await.unwrap();
        stores.extend(page.items.into_iter().map(|it| it.name));
        query.after = page.next;
    }
    assert_eq!(stores, ["Store 1", "Store 3"]);
    query.store = Some(TestStore::new(2, 1).store);
    assert!(
        chain
            .hq
            .day_verdicts(north, query, chain.now_ms)
            .await
            .is_err()
    );
}

#[tokio::test]
async fn a_regional_outage_produces_one_message_from_two_processes() {
    let mut chain = Chain::with_destination().await;
    chain
        .add_destination("south", webhook(1, "ok"), Some("South"))
        .await;
    let mut stores = vec![chain.store(1, 1, "South").await];
    for id in 2..5 {
        stores.push(chain.store(id, 1, "North").await);
    }
    // One store loses its line a minute before the other two.
    chain.pass_quietly(1, &mut stores[..3]).await;
    chain.pass_quietly(8, &mut stores[..1]).await;
    assert_eq!(
        chain.pass(5, &mut stores[..1]).await,
        ["all: 3 stores in North have been offline since 9:00."]
    );
    for (region, count) in [("North", 1), ("South", 0)] {
        let alerts = chain.hq.alerts(Some(region.to_owned()), false, None, None);
        assert_eq!(alerts.await.unwrap().items.len(), count);
    }
    chain.pass_quietly(1, &mut stores[..3]).await;
    assert_eq!(
        chain.pass(2, &mut stores).await,
        ["all: 3 stores in North are no longer offline."]
    );
    // Head office's own downtime is not blamed on the stores.
    chain.now_ms += HOUR;
    chain.pass_quietly(1, &mut []).await;
    chain.pass_quietly(3, &mut stores).await;
}

#[tokio::test]
async fn an_incomplete_day_is_reported_at_six_in_the_stores_time_zone() {
    let mut chain = Chain::with_destination().await;
    let mut stores = [chain.store(1, 1, "").await];
    chain.sell(&mut stores[0], 0, 100);
    chain.now_ms = MIDNIGHT + 30 * HOUR - 5 * MINUTE;
    chain.pass_quietly(4, &mut stores).await;
    assert_eq!(
        chain.pass(2, &mut stores).await,
        ["all: 2026-11-27 is still incomplete for Store 1."]
    );
    chain.close_day(&mut stores[0], 0, Some((1, 100)));
    assert_eq!(
        chain.pass(1, &mut stores).await,
        ["all: 2026-11-27 is now complete for Store 1."]
    );
}

#[tokio::test]
async fn a_publication_is_reported_once_the_store_has_had_time_to_apply_it() {
    let mut chain = Chain::with_destination().await;
    let mut stores = [chain.store(1, 1, "").await];
    let department = catalog::Department {
        id: "grocery".into(),
        name: "Grocery".to_owned(),
    };
    let request = hq::PublishRequest::new("Ada", vec![catalog::Record::Department(department)]);
    chain.hq.publish(request, chain.now_ms).await.unwrap();
    // The store is away for the first five minutes, which do not count.
    chain.pass_quietly(4, &mut []).await;
    chain.pass_quietly(10, &mut stores).await;
    assert_eq!(
        chain.pass(1, &mut stores).await,
        ["all: Store 1 has not applied a publication that was due at 9:00."]
    );
    for applied in [0, 1] {
        chain
            .hq
            .next_publication(stores[0].store, applied, chain.now_ms)
            .await
            .unwrap();
    }
    assert_eq!(
        chain.pass(1, &mut stores).await,
        ["all: Store 1 has applied all publications."]
    );
}

#[tokio::test]
async fn lasting_faults_raise_alerts_and_a_forged_heartbeat_is_bounded() {
    let mut chain = Chain::with_destination().await;
    let mut stores = [chain.store(1, 1, "").await];
    let mut messages = Vec::new();
    for _ in 0..4 {
        let forge = |it: &mut HqHeartbeat| {
            it.time_zone = "Nowhere".to_owned();
            it.day_starts_at_hour = 200;
            it.lanes[0].1 = LanePresence::Running(LaneVitals {
                release: "\u{1b}x".repeat(1_000),
                release_status: Default::default(),
                next_seq: 2,
                unreplicated_sales: u64::MAX,
                faults: vec![LaneFault::Disk, LaneFault::Clock, LaneFault::Disk],
            });
        };
        chain.report(&mut stores[0], forge).await;
        messages.extend(chain.pass(1, &mut []).await);
    }
    let lane = chain.health().await.lanes.remove(0);
    assert_eq!(lane.release, "x".repeat(64));
    assert_eq!(lane.faults, [LaneFault::Disk, LaneFault::Clock]);
    messages.extend(chain.pass(1, &mut stores).await);
    assert_eq!(
        messages,
        [
            "all: Store 1 has had a wrong clock since 9:00.",
            "all: Store 1 has had a full or failing disk since 9:00.",
            "all: Store 1 is no longer reporting a wrong clock.",
            "all: Store 1 is no longer reporting a disk problem.",
        ]
    );
}

#[tokio::test]
async fn a_message_survives_a_failed_receiver_and_a_lost_process() {
    let chain = Chain::open().await;
    let mut inbox = receivers::webhooks().await;
    chain
        .add_destination("hook", webhook(inbox.port, "down"), None)
        .await;
    let hq = &chain.hq;
    let start = chain.now_ms;
    let lease = async |after_ms| {
        chain
            .other
            .lease_deliveries(start + after_ms)
            .await
            .unwrap()
            .pop()
    };
    let first = lease(0).await.unwrap();
    let error = send_alert(&first, start).await.unwrap_err();
    assert_eq!(error, "the receiver answered 503 Service Unavailable");
    assert_eq!(
        inbox.next().await.verify(SECRET)["type"],
        "destination.saved"
    );
    hq.finish_delivery(first.clone(), Some(error), start)
        .await
        .unwrap();
    assert!(lease(4_000).await.is_none());
    // The process that makes the second attempt stalls until its lease has expired.
    let stalled = lease(5_000).await.unwrap();
    assert!(lease(5 * MINUTE).await.is_none());
    let third = lease(6 * MINUTE).await.unwrap();
    assert_eq!(third.id, first.id);
    hq.finish_delivery(stalled, Some("late".to_owned()), start)
        .await
        .unwrap();
    assert!(lease(7 * MINUTE).await.is_none());
    hq.finish_delivery(third, None, start + 7 * MINUTE)
        .await
        .unwrap();
    assert!(lease(HOUR).await.is_none());
}

#[tokio::test]
#[ignore = "needs CA certificates; run with --include-ignored"]
async fn an_alert_is_mailed_but_a_password_is_never_sent_unencrypted() {
    if !testkit::has_ca_certificates() {
        return;
    }

    let mut chain = Chain::open().await;
    let mut inbox = receivers::smtp().await;
    chain
        .add_destination("mail", email(inbox.port, MailSecurity::None, ""), None)
        .await;
    chain.store(1, 1, "").await;
    chain.pass(9, &mut []).await;
    chain.now_ms += MINUTE;
    chain.hq.check_alerts(chain.now_ms).await.unwrap();
    let mut delivery = chain
        .hq
        .lease_deliveries(chain.now_ms)
        .await
        .unwrap()
        .remove(0);
    send_alert(&delivery, chain.now_ms).await.unwrap();
    let transcript = inbox.next().await;
    for line in [
        "RCPT TO:<ops@example.com>",
        "Subject: Store 1 has been offline since 9:00.",
        "Store 1: Last contact at 2026-11-27T09:00:00-05:00.",
    ] {
        assert_contains(&transcript, line);
    }
    delivery.channel = email(inbox.port, MailSecurity::Starttls, "hq");
    assert!(send_alert(&delivery, chain.now_ms).await.is_err());
    assert!(!inbox.next().await.contains("AUTH"));
}

#[tokio::test]
async fn the_server_announces_a_grown_feed_with_a_signed_webhook() {
    let office = TestHq::open().await;
    let mut inbox = receivers::webhooks().await;
    let url = format!("http://127.0.0.1:{}/ok", inbox.port);
    let body = json!({ "channel": { "webhook": { "url": url, "feeds": ["receipts"] } } });
    let operator = office.operator();
    let saved: Value = operator
        .put("/v1/alert-destinations/erp", &body)
        .await
        .unwrap();
    let secret = saved["secret"].as_str().unwrap();
    let store = TestStore::with_sales(1, 1, 1);
    office.upload(&store).await;
    let test = inbox.next().await;
    let grown = inbox.next().await;
    assert_eq!(test.verify(secret)["type"], "destination.saved");
    assert_eq!(
        grown.verify(secret)["data"],
        json!({ "feeds": ["receipts"] })
    );
    assert_ne!(test.headers["webhook-id"], grown.headers["webhook-id"]);
    let listed: Vec<Value> = office.list("/v1/alert-destinations").await;
    assert!(!listed[0].to_string().contains(secret));
    let days: Vec<DayVerdict> = office.list(&format!("/v1/days?to={DAY}")).await;
    assert_eq!(
        (days[0].status, days[0].receipts),
        (Completeness::Partial, 1)
    );
    assert_eq!(
        office
            .list::<StoreHealthSummary>("/v1/store-health")
            .await
            .len(),
        1
    );
    operator.delete("/v1/alert-destinations/erp").await.unwrap();
    assert!(
        office
            .list::<DestinationSummary>("/v1/alert-destinations")
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn a_destination_that_would_leak_a_secret_is_refused() {
    let office = TestHq::open().await;
    let operator = office.operator();
    let path = "/v1/alert-destinations/ops";
    let with_login = email(1, MailSecurity::Tls, "hq");
    let body = json!({ "channel": with_login, "password": "example" });
    operator.put::<Value>(path, &body).await.unwrap();
    for (channel, password, expected) in [
        // The stored password must not follow the settings to another server.
        (
            json!(email(2, MailSecurity::Tls, "hq")),
            None,
            "give the mail password",
        ),
        (
            json!(email(1, MailSecurity::None, "hq")),
            Some("example"),
            "unencrypted",
        ),
        (
            json!({ "webhook": { "url": "http://example.com/" } }),
            None,
            "https://",
        ),
    ] {
        let body = json!({ "channel": channel, "password": password });
        let error = operator.put::<Value>(path, &body).await.unwrap_err();
        assert_contains(error, expected);
    }
    let listed: Vec<DestinationSummary> = office.list("/v1/alert-destinations").await;
    assert_eq!(listed[0].destination.channel, with_login);
}
