//! Tests a lane whose signing device fails and then recovers.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use api::CommandRequest;
use devices::SoftwareSigner;
use futures::future::BoxFuture;
use harness::sample;
use lane::{SignRequest, Signer};
use lane_http::LaneClient;
use model::{Command, ItemCommand, Pin, SessionCommand, Signature, TenderCommand};
use providers::Clock;
use tokio::sync::watch;

use crate::commands::store;
use crate::production::{
    DirCheck, LaneEnvironment, LaneOptions, NetworkOptions, RunningLane, SystemClock,
    start_lane_with,
};

const TIMEOUT: Duration = Duration::from_secs(60);

/// A signing device that can be made unresponsive, and that records what it signed.
struct Device {
    key: SoftwareSigner,
    is_unresponsive: AtomicBool,
    signed: Mutex<Vec<SignRequest>>,
}

impl Device {
    fn signed(&self) -> Vec<SignRequest> {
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

    fn sign(&self, request: SignRequest) -> BoxFuture<'static, Result<String, String>> {
        if self.is_unresponsive.load(Ordering::Relaxed) {
            return Box::pin(std::future::pending());
        }
        let signature = self.key.sign(&request.text);
        let signed = self.signed.lock();
        signed.unwrap_or_else(PoisonError::into_inner).push(request);
        Box::pin(std::future::ready(Ok(signature)))
    }
}

/// A system clock that can be paused. Pausing affects only sleeps of a second or more, which do not end until
/// the clock is resumed.
struct PausableClock {
    system: SystemClock,
    is_paused: watch::Sender<bool>,
}

impl Clock for PausableClock {
    fn wall_ms(&self) -> u64 {
        self.system.wall_ms()
    }

    fn monotonic_time(&self) -> Duration {
        self.system.monotonic_time()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let sleep = self.system.sleep(duration);
        let mut is_paused = self.is_paused.subscribe();
        Box::pin(async move {
            sleep.await;
            if duration >= Duration::from_secs(1) {
                // This fails only if the test is over.
                drop(is_paused.wait_for(|is_paused| !is_paused).await);
            }
        })
    }
}

async fn started(
    dir: &Path,
    printer_file: &Path,
    device: Arc<Device>,
) -> (RunningLane, Arc<PausableClock>) {
    let options = LaneOptions {
        network: NetworkOptions {
            listen: vec!["127.0.0.1".parse().expect("an address")],
            no_mdns: true,
            ..NetworkOptions::default()
        },
        printer: Some(printer_file.display().to_string().parse().expect("a file")),
        ..LaneOptions::default()
    };
    let env = LaneEnvironment::open(dir, DirCheck::Original, &options.network).await;
    let mut env = env.expect("the folder can be used");
    let clock = Arc::new(PausableClock {
        system: SystemClock::new(),
        is_paused: watch::Sender::new(false),
    });
    env.providers.clock = clock.clone();
    let started = start_lane_with(env, dir, &options, Some(device)).await;
    (started.expect("the lane starts"), clock)
}

async fn execute(lane: &RunningLane, command: Command) {
    let request = CommandRequest { id: None, command };
    lane.lane
        .execute(request)
        .await
        .expect("the command succeeds");
}

/// Rings up an item, pays, and returns the receipt number.
async fn sell(lane: &RunningLane) -> String {
    let mut items = sample::parse_items(sample::file_text("items").as_bytes()).into_iter();
    let plain = items.find(|i| i.sold_by == money::Unit::Each && i.age_min.is_none());
    let code = plain.expect("an item that is sold by the piece").id.0;
    let quantity = None;
    execute(lane, Command::Item(ItemCommand::Scan { code, quantity })).await;
    execute(
        lane,
        Command::Tender(TenderCommand::TenderCash {
            amount: None,
            expect: None,
        }),
    )
    .await;
    let last = lane.lane.working_register().last_receipt;
    last.expect("a receipt").id.to_string()
}

async fn wait_until(description: &str, condition: impl Fn() -> bool) {
    let started = Instant::now();
    while !condition() {
        assert!(started.elapsed() < TIMEOUT, "{description}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Completes a sale with long timeouts paused. If the sale waits for the signing device, it never finishes
/// and the test fails.
async fn sell_without_waiting(lane: &RunningLane, clock: &PausableClock) -> String {
    clock.is_paused.send_replace(true);
    let sold = tokio::time::timeout(TIMEOUT, sell(lane)).await;
    clock.is_paused.send_replace(false);
    sold.expect("no sale waits for the device")
}

#[tokio::test(flavor = "multi_thread")]
async fn sales_continue_while_the_signer_is_down_and_are_signed_later() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let dir = folder.path().join("lane");
    let printer_file = folder.path().join("printouts.txt");
    store::create(&dir, "Shop".to_owned(), "Lane 1".to_owned()).expect("a store");
    let device = Arc::new(Device {
        key: SoftwareSigner::new(&[7; 32]),
        is_unresponsive: AtomicBool::new(false),
        signed: Mutex::default(),
    });
    let (lane, clock) = started(&dir, &printer_file, device.clone()).await;
    let client = LaneClient::from_dir(&dir).expect("the lane runs");
    let client = client.with_authorization(sample::manager_credentials());
    for file in sample::SAMPLE_FILES {
        let bytes = file.text.as_bytes().to_vec();
        let imported = client.import(Some(file.kind), bytes, &mut |_| ()).await;
        imported.expect("the sample store imports");
    }
    wait_until("the device signs its first record", || {
        device.signed().len() == 1
    })
    .await;
    let person = sample::employees().remove(0);
    let sign_in = Command::Session(SessionCommand::SignIn {
        employee: person.number.as_str().into(),
        pin: Pin(person.pin),
    });
    execute(&lane, sign_in).await;
    let printed = || std::fs::read_to_string(&printer_file).unwrap_or_default();
    sell(&lane).await;
    wait_until("a receipt", || printed().contains("Signature 2")).await;

    device.is_unresponsive.store(true, Ordering::Relaxed);
    let failed = sell_without_waiting(&lane, &clock).await;
    wait_until("an unsigned receipt", || {
        printed().matches("Signing device failed").count() == 1
    })
    .await;
    let second = sell_without_waiting(&lane, &clock).await;
    wait_until("a second unsigned receipt", || {
        printed().matches("Signing device failed").count() == 2
    })
    .await;

    device.is_unresponsive.store(false, Ordering::Relaxed);
    wait_until("everything is signed", || device.signed().len() == 4).await;
    wait_until("the signatures are journaled", || {
        lane.lane.working_register().signatures.pending == 0
    })
    .await;
    for (id, number) in [(failed, 3), (second, 4)] {
        let (sold, _) = lane.lane.find_receipt(&id).await.expect("the receipt");
        let Some(Signature::Signed(link)) = sold.receipt.detail.signature else {
            panic!("{id} is signed by now");
        };
        assert_eq!(link.number, number);
    }
    let numbers: Vec<u64> = device
        .signed()
        .iter()
        .map(|request| request.number)
        .collect();
    assert_eq!(numbers, [1, 2, 3, 4], "each once, in order");
    lane.close().await;
}
