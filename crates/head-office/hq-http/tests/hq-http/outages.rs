//! Two head office processes share a PostgreSQL database. One is killed and the database crashes while stores
//! are uploading.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use futures::future::join_all;
use hq_http::{HqAddress, HqConfig, HttpHqLink, serve};
use sync::SyncLink;
use testkit::postgres::PostgresCluster;
use tokio::time::{sleep, timeout};

use crate::office::{SIGNING_LANE, TestHq, config, secret_key, temp_dir};
use crate::test_store::TestStore;

const STORES: u8 = 50;
const SALES: u64 = 6;
const DATABASE_VARIABLE: &str = "LANEMESH_TEST_DATABASE";
const DIR_VARIABLE: &str = "LANEMESH_TEST_DIR";

/// Runs head office in a child process, until the parent closes its input.
async fn serve_as_child(dir: &Path) {
    let config = HqConfig {
        database: std::env::var(DATABASE_VARIABLE).ok(),
        ..config(dir)
    };
    let running = serve(config).await.unwrap();
    println!("\nhttp://{}", running.local_addr());
    tokio::task::spawn_blocking(|| std::io::stdin().lines().count())
        .await
        .unwrap();
}

struct Server {
    process: Child,
    _dir: tempfile::TempDir,
}

impl Server {
    fn spawn(database: &str) -> Server {
        let dir = temp_dir();
        let process = Command::new(std::env::current_exe().unwrap())
            .args([
                "outages::nothing_is_lost_or_doubled",
                "--ignored",
                "--nocapture",
            ])
            .env(DATABASE_VARIABLE, database)
            .env(DIR_VARIABLE, dir.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        Server { process, _dir: dir }
    }

    fn address(&mut self) -> HqAddress {
        let mut lines = BufReader::new(self.process.stdout.as_mut().unwrap()).lines();
        let line = lines.find(|line| line.as_ref().unwrap().starts_with("http"));
        line.expect("head office starts").unwrap().parse().unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[derive(Default)]
struct Progress {
    acknowledged: AtomicUsize,
    has_recovered: AtomicBool,
}

impl Progress {
    async fn reach(&self, batches_per_store: usize) {
        while self.acknowledged.load(SeqCst) < batches_per_store * usize::from(STORES) {
            sleep(Duration::from_millis(2)).await;
        }
    }
}

/// Sends one sale at a time. An acknowledged sale is never sent again, so losing one would leave a gap.
async fn upload(store: &TestStore, links: &[HttpHqLink; 2], progress: &Progress) {
    let mut turn = usize::from(store.store.0[0]);
    for sale in 1..=SALES {
        while sale == SALES && !progress.has_recovered.load(SeqCst) {
            sleep(Duration::from_millis(20)).await;
        }
        let ack = loop {
            turn += 1;
            match links[turn % 2].deliver(store.batch(sale, sale)).await {
                Ok(ack) => break ack,
                Err(_) if turn % 2 == 0 => {}
                Err(_) => sleep(Duration::from_millis(200)).await,
            }
        };
        let journals = ack.journals.unwrap();
        let held = journals.values().map(|journal| journal.head.next_seq - 1);
        assert_eq!(held.sum::<u64>(), sale);
        progress.acknowledged.fetch_add(1, SeqCst);
    }
}

async fn enroll(
    office: &TestHq,
    id: u8,
    addresses: &[HqAddress; 2],
) -> (TestStore, [HttpHqLink; 2]) {
    let store = TestStore::with_sales(id, 2, SALES as usize);
    office.link(store.store).await;
    let key = secret_key(store.store, SIGNING_LANE);
    let link = |address| HttpHqLink::new(address, &key).unwrap();
    (store, addresses.each_ref().map(link))
}

#[tokio::test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
async fn nothing_is_lost_or_doubled_when_a_process_and_the_database_crash() {
    // `Server::spawn` runs this test again to get a process that can be killed.
    if let Some(dir) = std::env::var_os(DIR_VARIABLE) {
        return Box::pin(serve_as_child(dir.as_ref())).await;
    }

    let Some(cluster) = PostgresCluster::start() else {
        return;
    };
    let database = cluster.database("outages");
    let mut servers = [Server::spawn(&database), Server::spawn(&database)];
    let addresses = servers.each_mut().map(Server::address);
    let [killed, _survivor] = servers;
    // A third process only enrolls the stores and reads the results.
    let office = TestHq::open_with(temp_dir(), |config| {
        config.database = Some(database.clone())
    })
    .await;
    let stores = join_all((1..=STORES).map(|id| enroll(&office, id, &addresses))).await;

    let progress = Progress::default();
    let uploads = stores
        .iter()
        .map(|(store, links)| upload(store, links, &progress));
    let faults = async {
        progress.reach(1).await;
        drop(killed);
        progress.reach(3).await;
        let restart = tokio::task::spawn_blocking(move || {
            cluster.crash_and_restart();
            cluster
        });
        let cluster = restart.await.unwrap();
        progress.has_recovered.store(true, SeqCst);
        cluster
    };
    let run = Box::pin(async { tokio::join!(join_all(uploads), faults) });
    let (_, _cluster) = timeout(Duration::from_secs(120), run).await.unwrap();

    let totals = office.totals("").await;
    for (store, _) in &stores {
        for lane in 0..2 {
            office.assert_journal(store, lane, 100).await;
        }
        let own = totals.iter().filter(|row| row.store == store.store);
        assert_eq!(own.map(|row| row.total.sales.receipts).sum::<u64>(), SALES);
    }
    office.assert_no_quarantine().await;
}
