//! Runs real lanes in the simulator, on a thread of their own. Time passes there only while a caller waits.

use std::future::ready;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use api::{BackOfficeRequest, CommandResult, LaneView, Query, QueryReply};
use catalog::{Language, Record};
use futures::channel::oneshot;
use futures::future::BoxFuture;
use lane::{
    AccessCall, Answer, BrowserForm, CardTerminal, DeliveryState, Lane, Origin, PrintFailure,
    ReceiptPrinter,
};
use model::{CardRequest, CardResponse, Command};
use parking_lot::Mutex;
use simulations::executor::Executor;
use simulations::store::{CrashKind, Founding, LaneSlot, SimProcess, Store};
use simulations::{SimRng, Timeline};
use tokio::time::sleep;

use super::market::STORE_NAME;

/// Unoptimized futures are large.
const STACK_BYTES: usize = 16 << 20;
/// Lets the store commit what a request has written, and the lane publish its status.
const SETTLE_TIME: Duration = Duration::from_millis(150);
/// Lets the lanes notice that one of them has failed or returned.
const RECOVERY_TIME: Duration = Duration::from_secs(6);

const VOTER_WAIT_MAX_S: u32 = 120;

type Job = BoxFuture<'static, ()>;

/// A card terminal whose responses come from the script.
#[derive(Default)]
pub struct Terminal {
    pending: Mutex<Option<oneshot::Sender<CardResponse>>>,
}

impl Terminal {
    pub fn respond(&self, response: CardResponse) {
        let pending = self.pending.lock().take().expect("a pending card request");
        pending.send(response).expect("the lane is waiting");
    }
}

impl CardTerminal for Terminal {
    fn name(&self) -> &str {
        "T1"
    }

    fn route(&self) -> String {
        self.name().to_owned()
    }

    fn send_request(
        &self,
        _: &CardRequest,
        _: DeliveryState,
        _: devices::nexo::TerminalPreferences,
    ) -> BoxFuture<'static, CardResponse> {
        let (sender, response) = oneshot::channel();
        *self.pending.lock() = Some(sender);

        Box::pin(async move {
            response.await.unwrap_or(CardResponse::Unknown {
                reason: "another request replaced this one".to_owned(),
            })
        })
    }

    fn show_text(&self, _: Vec<String>) -> BoxFuture<'static, bool> {
        Box::pin(ready(false))
    }

    fn abort_request(&self, _: &CardRequest) {}
}

/// A printer that keeps the text of its documents.
#[derive(Default)]
pub struct Printer {
    pub paper: Mutex<String>,
}

impl ReceiptPrinter for Printer {
    fn name(&self) -> &str {
        "192.168.1.50:9100"
    }

    fn print(
        &self,
        _: u64,
        document: devices::Document,
    ) -> BoxFuture<'static, Result<Option<String>, PrintFailure>> {
        *self.paper.lock() += &devices::render_text(&document);
        Box::pin(ready(Ok(None)))
    }

    fn open_drawer(&self, _: Language) -> BoxFuture<'static, Result<(), String>> {
        Box::pin(ready(Ok(())))
    }
}

/// A mail server that accepts everything.
struct Mailer;

#[async_trait::async_trait]
impl lane::Mailer for Mailer {
    async fn send(&self, _: catalog::MailServer, _: lane::Email) -> Result<(), lane::MailError> {
        Ok(())
    }
}

fn founding(store_name: &str, records: Vec<Record>) -> Founding {
    Founding {
        store_name: store_name.to_owned(),
        lane_name: |number| format!("Register {number}"),
        records,
        mailer: Arc::new(Mailer),
    }
}

fn run_on<T: Send + 'static>(
    jobs: &mpsc::Sender<Job>,
    work: impl Future<Output = T> + Send + 'static,
) -> T {
    let (sender, result) = mpsc::channel();
    let job = async move { drop(sender.send(work.await)) };

    jobs.send(Box::pin(job)).expect("the store is running");
    result.recv().expect("the store does not panic")
}

/// A store whose lanes are numbered from 1. The window belongs to the first.
#[derive(Clone)]
pub struct TestStore {
    store: Arc<Store>,
    pub terminal: Arc<Terminal>,
    pub printer: Arc<Printer>,
    /// The thread ends when the last of these is dropped.
    jobs: mpsc::Sender<Job>,
}

impl TestStore {
    pub fn open(records: Vec<Record>, has_head_office: bool) -> TestStore {
        let rng = SimRng::new(1);
        let executor = Executor::new(&rng);
        let (jobs, queue) = mpsc::channel::<Job>();

        let runner = executor.clone();
        let serve = async move {
            while let Ok(job) = queue.recv() {
                job.await;
            }
        };
        std::thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn(move || runner.run(serve))
            .expect("a thread");

        let store = run_on(&jobs, async move {
            let mut scenario = simulations::scenario::built_in("calm");
            scenario.standalone = !has_head_office;
            scenario.backups = true;
            scenario.clocks.offset_ms_max = 0;
            scenario.clocks.drift_ppm_max = 0;

            let store = Store::new(&scenario, rng, executor, Arc::new(Timeline::start()));
            store.found(founding(STORE_NAME, records)).await.unwrap();
            store
        });

        let store = TestStore {
            store,
            terminal: Arc::default(),
            printer: Arc::default(),
            jobs,
        };
        store.attach_terminal(Some(store.terminal.clone()));
        store.start_back_office(false);
        store
    }

    /// Opens a second store of the same chain. Its lane has the number 101.
    pub fn open_sibling(&self, name: &'static str, records: Vec<Record>) -> TestStore {
        let first = self.store.clone();
        let store = self.run(async move {
            let store = first.create_second_store();
            store.found(founding(name, records)).await.unwrap();
            store
        });
        TestStore {
            store,
            ..self.clone()
        }
    }

    pub fn id(&self) -> model::StoreId {
        self.store.id
    }

    fn run<T: Send + 'static>(&self, work: impl Future<Output = T> + Send + 'static) -> T {
        run_on(&self.jobs, work)
    }

    fn slot(&self, number: usize) -> Arc<LaneSlot> {
        self.store.slot(number).expect("a lane of this store")
    }

    pub fn process(&self, number: usize) -> SimProcess {
        self.slot(number).process().expect("a running lane")
    }

    pub fn view(&self, number: usize) -> Arc<LaneView> {
        self.process(number).view()
    }

    /// Runs `work` in a lane's process, and waits until the lane's view shows its effects.
    pub fn with_lane<T, F>(&self, number: usize, work: impl FnOnce(Lane) -> F + Send + 'static) -> T
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let process = self.process(number);
        let settled = async move |lane: Lane| {
            let result = work(lane.clone()).await;
            sleep(SETTLE_TIME).await;
            lane.store.fresh_view().await;
            result
        };
        self.run(async move { process.run_in_process(settled).await })
            .expect("the lane survives")
    }

    pub fn wait(&self, time: Duration) {
        self.run(async move { sleep(time).await });
    }

    pub fn advance_clock(&self, number: usize, time: Duration) {
        let clock = self.slot(number).clock.clone();
        self.run(async move { clock.jump_by_ms(time.as_millis() as i64) });
    }

    pub fn wait_for_recovery(&self) {
        self.wait(RECOVERY_TIME);
    }

    pub fn execute(&self, number: usize, command: Command) -> CommandResult {
        let request = api::CommandRequest { id: None, command };
        self.with_lane(number, async move |lane| {
            lane.checkout.execute(request).await
        })
    }

    /// Executes commands that must succeed. They are separated by semicolons. See [`testkit::syntax`].
    #[track_caller]
    pub fn play(&self, number: usize, commands: &str) {
        for text in commands.split("; ") {
            if let Err(problem) = self.execute(number, testkit::syntax::command(text)) {
                panic!("{text}: {}", problem.message());
            }
        }
    }

    pub fn answer(&self, number: usize, origin: Origin, query: Query) -> Answer<QueryReply> {
        self.with_lane(number, async move |lane| lane.answer(origin, query).await)
    }

    /// Sends a query through the first lane's API, as the manager.
    pub fn answer_manager(&self, query: Query) -> QueryReply {
        let origin = Origin::Verified(admin::Actor::unrestricted("401"));
        self.answer(1, origin, query)
            .expect("a manager may ask that")
    }

    pub fn edit(&self, records: Vec<Record>) {
        let edit = ledger::Edit::new("401", records);
        self.with_lane(1, async move |lane| lane.store.edit(edit).await)
            .expect("valid records");
    }

    pub fn attach_terminal(&self, terminal: Option<Arc<dyn CardTerminal>>) {
        self.with_lane(1, async move |lane| {
            lane.checkout.attach_terminal(terminal).await
        })
        .expect("no card payment is open");
    }

    /// Makes a call that the back office's process would make.
    pub fn call_as_back_office(&self, call: AccessCall) -> lane::AccessReply {
        self.with_lane(1, async move |lane| lane.access.office_access(call).await)
            .expect("the lane answers its back office")
    }

    pub fn start_back_office(&self, has_phone_access: bool) {
        if has_phone_access {
            let request = BackOfficeRequest::SetPhoneAccess { is_on: true };
            self.answer_manager(Query::BackOffice { request });
        }
        self.call_as_back_office(AccessCall::Listening {
            local_url: "http://127.0.0.1:40000".to_owned(),
            phone_url: has_phone_access.then(|| "http://192.168.1.21:8643".to_owned()),
        });
    }

    /// Signs the manager in to the back office, and returns a form of that session.
    pub fn open_browser(&self) -> BrowserForm {
        let QueryReply::OfficeLink(link) = self.answer_manager(Query::OfficeLink) else {
            unreachable!("each query has its own reply");
        };

        let (_, token) = link.0.split_once("link=").expect("a sign-in link");
        BrowserForm {
            token: token.to_owned(),
            id: token.to_owned(),
            ..BrowserForm::default()
        }
    }

    /// Adds lanes until the store has `count` of them, and waits until they vote.
    pub fn grow_to(&self, count: usize) {
        let missing = count.saturating_sub(self.store.slots().len());
        for _ in 0..missing {
            let store = self.store.clone();
            let inviter = (self.slot(1), self.process(1));
            self.run(async move { store.join_new_lane(&inviter).await })
                .expect("the lane joins");
        }
        if missing == 0 {
            return;
        }

        for _ in 0..VOTER_WAIT_MAX_S {
            self.wait(Duration::from_secs(1));
            let voters = self
                .view(1)
                .status
                .lanes
                .iter()
                .filter(|lane| lane.voter)
                .count();
            // Of two lanes, only one votes.
            if count < 3 || voters >= 3 {
                return;
            }
        }
        panic!("the new lanes do not vote");
    }

    pub fn cut_power(&self, number: usize) {
        let (store, slot) = (self.store.clone(), self.slot(number));
        self.run(async move { store.kill_lane(&slot, CrashKind::PowerCut) });
    }

    pub fn shut_down(&self, number: usize) {
        let (store, slot) = (self.store.clone(), self.slot(number));
        self.run(async move { store.close_lane(&slot).await });
    }

    pub fn switch_on(&self, number: usize) {
        let (store, slot) = (self.store.clone(), self.slot(number));
        self.run(async move { store.start_lane(&slot).await });
    }

    /// Plugs the first lane's network cable in or out, and waits for the lanes to notice.
    pub fn set_plugged_in(&self, is_plugged_in: bool) {
        let store = self.store.clone();
        let own = self.slot(1).location.clone();
        let others = store.locations().into_iter().filter(|it| *it != own);
        let links = Vec::from_iter(
            others.flat_map(|other| [(own.clone(), other.clone()), (other, own.clone())]),
        );

        self.run(async move {
            if is_plugged_in {
                store.fabric.heal_all(&links);
                store.repeat_announcements();
            } else {
                store.fabric.cut_all(&links);
            }
        });
        self.wait_for_recovery();
    }
}
