//! A lane whose signing device fails and comes back.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use api::CommandRequest;
use demo::sample;
use devices::SoftwareSigner;
use futures::future::BoxFuture;
use lane::{Signer, ToSign};
use lane_http::LaneClient;
use sale::{Command, Pin, Signature};

use crate::commands::store;
use crate::production::{FolderCheck, LaneOptions, NetworkOptions, RunningLane, Site, start_on};

const LIMIT: Duration = Duration::from_secs(60);

/// A device that does not answer while it is told to be deaf, and keeps what it signed.
struct Device {
    key: SoftwareSigner,
    is_deaf: AtomicBool,
    signed: Mutex<Vec<ToSign>>,
}

impl Device {
    fn signed(&self) -> Vec<ToSign> {
        let signed = self.signed.lock();
        signed.unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Signer for Device {
    fn name(&self) -> &str {
        "A device under test"
    }

    fn public_key(&self) -> String {
        self.key.public_key()
    }

    fn sign(&self, asked: ToSign) -> BoxFuture<'static, Result<String, String>> {
        if self.is_deaf.load(Ordering::Relaxed) {
            return Box::pin(std::future::pending());
        }
        let signature = self.key.sign(&asked.text);
        let signed = self.signed.lock();
        signed.unwrap_or_else(PoisonError::into_inner).push(asked);
        Box::pin(std::future::ready(Ok(signature)))
    }
}

async fn started(folder: &Path, papers: &Path, device: Arc<Device>) -> RunningLane {
    let options = LaneOptions {
        network: NetworkOptions {
            listen: vec!["127.0.0.1".parse().expect("an address")],
            no_mdns: true,
            ..NetworkOptions::default()
        },
        printer: Some(papers.display().to_string().parse().expect("a file")),
        ..LaneOptions::default()
    };
    let site = Site::open(folder, FolderCheck::AsMade, &options.network).await;
    let site = site.expect("the folder can be used");
    let started = start_on(site, folder, &options, Some(device)).await;
    started.expect("the lane starts")
}

async fn done(lane: &RunningLane, command: Command) {
    let request = CommandRequest { id: None, command };
    lane.lane.command(request).await.expect("it is carried out");
}

/// Rings up an item, pays, and gives the number of the receipt.
async fn sell(lane: &RunningLane) -> String {
    // Found once: reading the sample is no part of the sale that is timed.
    static CODE: std::sync::LazyLock<String> = std::sync::LazyLock::new(|| {
        let items = sample::items(sample::text_of("items").as_bytes());
        let mut items = items.into_iter();
        let plain = items.find(|i| i.sold_by == money::Unit::Each && i.age_min.is_none());
        plain.expect("an item that is sold by the piece").id.0
    });
    let code = CODE.clone();
    let quantity = None;
    done(lane, Command::Scan { code, quantity }).await;
    done(lane, Command::TenderCash { amount: None }).await;
    let last = lane.lane.working().last_receipt;
    last.expect("a receipt").id
}

async fn until(what: &str, is_so: impl Fn() -> bool) {
    let started = Instant::now();
    while !is_so() {
        assert!(started.elapsed() < LIMIT, "{what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

async fn timed_sale(lane: &RunningLane) -> (String, Duration) {
    let began = Instant::now();
    (sell(lane).await, began.elapsed())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_device_that_fails_stops_no_sale_and_signs_it_later() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (dir, papers) = (folder.path().join("lane"), folder.path().join("papers.txt"));
    store::create(&dir, "Shop".to_owned(), "Lane 1".to_owned(), None, None).expect("a store");
    let device = Arc::new(Device {
        key: SoftwareSigner::new(&[7; 32]),
        is_deaf: AtomicBool::new(false),
        signed: Mutex::default(),
    });
    let lane = started(&dir, &papers, device.clone()).await;
    let client = LaneClient::of_folder(&dir).expect("the lane runs");
    let client = client.authorized(sample::manager());
    for file in sample::FILES {
        let bytes = file.text.as_bytes().to_vec();
        let imported = client.import(Some(file.kind), bytes, &mut |_| ()).await;
        imported.expect("the sample store imports");
    }
    until("the device begins", || device.signed().len() == 1).await;
    let person = sample::people().remove(0);
    let sign_in = Command::SignIn {
        employee: person.number.as_str().into(),
        pin: Pin(person.pin),
    };
    done(&lane, sign_in).await;
    let printed = || std::fs::read_to_string(&papers).unwrap_or_default();
    sell(&lane).await;
    until("a receipt", || printed().contains("Signature 2")).await;

    device.is_deaf.store(true, Ordering::Relaxed);
    let (failed, first_took) = timed_sale(&lane).await;
    until("a receipt without", || {
        printed().matches("Signing device failed").count() == 1
    })
    .await;
    let (second, second_took) = timed_sale(&lane).await;
    // A disk may stall once. Waiting for the device would make both slow.
    assert!(
        first_took.min(second_took) < Duration::from_secs(1),
        "no sale waits"
    );
    until("another one", || {
        printed().matches("Signing device failed").count() == 2
    })
    .await;

    device.is_deaf.store(false, Ordering::Relaxed);
    until("all is signed", || device.signed().len() == 4).await;
    until("it is written down", || {
        lane.lane.working().signatures.due == 0
    })
    .await;
    for (id, number) in [(failed, 3), (second, 4)] {
        let (sold, _) = lane.lane.receipt(&id).await.expect("the receipt");
        let Some(Signature::Signed(link)) = sold.receipt.detail.signature else {
            panic!("{id} is signed by now");
        };
        assert_eq!(link.number, number);
    }
    let numbers: Vec<u64> = device.signed().iter().map(|asked| asked.number).collect();
    assert_eq!(numbers, [1, 2, 3, 4], "each once, in order");
    lane.close().await;
}
