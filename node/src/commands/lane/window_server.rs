//! The lane's side of the connection to its checkout window. The window may also be used to create the lane:
//! see `first_run`.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::time::{Duration, SystemTime};

use acceptor::Slot;
use api::link::{HEARTBEAT_INTERVAL, LinkKey};
use api::request::{self, Routed};
use api::{
    CommandResult, DeviceReply, DeviceRequest, LaneProblem, NewOwner, NewStore, Query, QueryReply,
    RequestId, RestoreProgress, SetupFault, Update, WindowRequest,
};
use catalog::{Language, Locale};
use lane::{Answer, Caller, Lane, Origin};

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{self, OwnedPermit, Receiver, Sender};
use tokio::sync::{Mutex, Notify, SetOnce, watch};
use tokio::task::{JoinHandle, JoinSet};

use super::{LaneArgs, first_run, start_fault};
use crate::commands::window::link::{self, LinkReader, LinkWriter};
use crate::production::RunningLane;

/// The time that a reply gets to reach the window before the lane restarts.
const REPLY_DELAY: Duration = Duration::from_millis(500);
/// How long a lane that cannot start waits before it restarts.
const RETRY_DELAY: Duration = Duration::from_secs(3);
const KIOSK_CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The most requests of one window that are being handled or whose responses are unsent. A window that exceeds it
/// is disconnected. It then follows up on its commands, as it does after a restart.
const UNANSWERED_MAX: usize = 1_024;

/// The place in the outbox that is reserved for one request's response.
type Responder = OwnedPermit<Update>;

/// Accepts connections from checkout windows. Owns the running lane until the server is closed.
pub struct WindowServer {
    host: Arc<Host>,
    accepting: Option<JoinHandle<()>>,
}

struct Host {
    args: LaneArgs,
    /// Set once a window has submitted first-time setup. The reply to that request tells the window that
    /// setup is finished, so no `FirstRunFinished` update is needed.
    setup_requested: AtomicBool,
    restore_percent: Arc<AtomicU8>,
    rejoined: Notify,
    /// The reason why the lane could not start.
    failure: SetOnce<String>,
    /// Locked while a window shows the back office.
    kiosk: Mutex<()>,
    lane: watch::Sender<Option<Lane>>,
    /// Locked while a lane is being created, so that it is created only once.
    running: Mutex<Option<RunningLane>>,
}

impl WindowServer {
    /// Starts the server. If it cannot listen, it prints a warning and the lane remains usable through its
    /// API.
    pub async fn start(args: &LaneArgs, running: Option<RunningLane>) -> WindowServer {
        start_fault::clear(&args.dir);

        let host = Host::new(args, running);
        let accepting = link::listen(&args.dir)
            .await
            .inspect_err(|error| eprintln!("no window can reach this lane: {error}"))
            .map(|(listener, address)| tokio::spawn(host.clone().accept(listener, address)))
            .ok();
        if accepting.is_none() && host.lane().is_err() {
            let _ = host.failure.set("setup needs a window".to_owned());
        }
        WindowServer { host, accepting }
    }

    /// Stands in for a lane that cannot start. It does not listen, because another lane may own the directory.
    pub(super) fn failed(args: &LaneArgs, reason: String) -> WindowServer {
        let host = Host::new(args, None);
        let _ = host.failure.set(reason);
        WindowServer {
            host,
            accepting: None,
        }
    }

    /// Returns whether the lane could not start, and is about to try again.
    pub fn has_failed(&self) -> bool {
        self.host.failure.initialized()
    }

    /// Returns the lane, after waiting for first-time setup if necessary.
    pub async fn started_lane(&self) -> Lane {
        let mut started = self.host.lane.subscribe();
        loop {
            if let Ok(lane) = self.host.lane() {
                return lane;
            }
            // The sender lives as long as this server.
            let _ = started.changed().await;
        }
    }

    /// Completes with the reason once the lane has to be closed and started again.
    pub async fn restart_needed(&self) -> String {
        tokio::select! {
            reason = async { self.started_lane().await.restart_needed().await } => reason,
            reason = self.host.failure.wait() => {
                tokio::time::sleep(RETRY_DELAY).await;
                reason.clone()
            }
            () = self.host.rejoined.notified() => {
                tokio::time::sleep(REPLY_DELAY).await;
                "this register has joined the store again".to_owned()
            }
        }
    }

    /// Disconnects the windows and closes the lane. Each window follows up on its unanswered commands once
    /// the lane is back.
    pub async fn close(self) {
        self.accepting.iter().for_each(JoinHandle::abort);
        if let Some(running) = self.host.running.lock().await.take() {
            running.close().await;
        }
    }
}

impl Host {
    fn new(args: &LaneArgs, running: Option<RunningLane>) -> Arc<Host> {
        Arc::new(Host {
            args: args.clone(),
            setup_requested: AtomicBool::new(false),
            restore_percent: Arc::default(),
            rejoined: Notify::new(),
            failure: SetOnce::new(),
            kiosk: Mutex::default(),
            lane: watch::Sender::new(running.as_ref().map(|running| running.lane.clone())),
            running: Mutex::new(running),
        })
    }

    async fn accept(self: Arc<Self>, listener: TcpListener, address: LinkKey) {
        let serve = move |stream, slot| self.clone().serve(stream, slot, address);
        acceptor::serve(listener, serve).await;
    }

    async fn serve(
        self: Arc<Self>,
        stream: TcpStream,
        slot: Slot,
        address: LinkKey,
    ) -> io::Result<()> {
        let (reader, writer) = link::accept(stream, address).await?;
        slot.authenticate("window");

        let (responses, outbox) = mpsc::channel(UNANSWERED_MAX);
        let (commands, queue) = mpsc::channel(UNANSWERED_MAX);
        // Run commands in a separate task, so that they are executed even if the window dies.
        tokio::spawn(self.clone().execute_commands(queue));
        tokio::select! {
            ended = self.receive_requests(reader, commands, responses) => ended,
            ended = self.send_updates(writer, outbox) => ended,
        }
    }

    async fn receive_requests(
        self: &Arc<Self>,
        mut reader: LinkReader,
        commands: Sender<(WindowRequest, Responder)>,
        responses: Sender<Update>,
    ) -> io::Result<()> {
        loop {
            let request = reader.receive().await?;
            // Waiting for room could deadlock with a window that is itself waiting to write.
            let Ok(responder) = responses.clone().try_reserve_owned() else {
                tracing::warn!("disconnecting a window that has too many unanswered requests");
                return Err(io::ErrorKind::QuotaExceeded.into());
            };

            match request {
                WindowRequest::Query(request_id, Query::KioskLink) => {
                    // A separate task ends the session even if this one is dropped.
                    let session = self.clone().serve_kiosk(request_id, reader, responder);
                    return Ok(tokio::spawn(session).await?);
                }
                WindowRequest::Query(request_id, query) => {
                    let host = self.clone();
                    tokio::spawn(async move {
                        let reply = host.handle_query(query).await;
                        let reply = reply.map_err(|problem| host.explain(problem));
                        responder.send(Update::Reply { request_id, reply });
                    });
                }
                // This never waits, because every queued command has a place in the outbox.
                command => drop(commands.send((command, responder)).await),
            }
        }
    }

    /// Opens a back office session in place of any earlier one. The session and its connection end together.
    async fn serve_kiosk(
        self: Arc<Self>,
        request_id: RequestId,
        mut reader: LinkReader,
        responder: Responder,
    ) {
        let Ok(lane) = self.lane() else { return };
        lane.access.close_office_kiosk();
        let _turn = self.kiosk.lock().await;

        let reply = lane.answer(Origin::Window, Query::KioskLink).await;
        let reply = reply.map_err(|problem| self.explain(problem));
        responder.send(Update::Reply { request_id, reply });

        loop {
            let hangup = tokio::time::timeout(KIOSK_CHECK_INTERVAL, reader.receive()).await;
            if hangup.is_ok() || !lane.access.is_office_kiosk_open() {
                return lane.access.close_office_kiosk();
            }
        }
    }

    /// Sends updates to the window. A new view is always sent before the response to the command that caused
    /// it.
    async fn send_updates(
        &self,
        mut writer: LinkWriter,
        mut outbox: Receiver<Update>,
    ) -> io::Result<()> {
        let mut begun = self.lane.subscribe();
        let mut first = first_run::required_step(self.lane().ok().as_ref());
        if let Some(first) = first {
            writer.send_update(Update::FirstRun(first)).await?;
        }
        let lane = loop {
            if let Ok(lane) = self.lane() {
                break lane;
            }
            tokio::select! {
                biased;
                _ = begun.changed() => {}
                Some(update) = outbox.recv() => writer.send_update(update).await?,
            }
        };
        // Dropping `tasks` aborts the task when this connection ends.
        let mut tasks = JoinSet::new();
        let searched = lane.clone();
        tasks.spawn(async move { searched.items.maintain_search_index().await });
        let mut view = lane.store.view();
        let mut events = lane.store.subscribe_events();
        view.mark_changed();
        let mut heartbeat = tokio::time::interval(HEARTBEAT_INTERVAL);
        heartbeat.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            let update = tokio::select! {
                changed = view.changed() => {
                    changed.map_err(io::Error::other)?;
                    view.mark_changed();
                    None
                }
                Some(update) = outbox.recv() => Some(update),
                Ok(recorded) = events.recv() => Update::for_event(&recorded.event),
                _ = heartbeat.tick() => Some(Update::Heartbeat),
            };
            if view.has_changed().unwrap_or(false) {
                let now = Arc::clone(&view.borrow_and_update());
                writer.send_update(Update::View(now)).await?;
                heartbeat.reset();
            }
            // Employees can also arrive through an import. Setup is then no longer needed.
            if first.is_some() && first_run::required_step(Some(&lane)).is_none() {
                first = None;
                if !self.setup_requested.load(Ordering::SeqCst) {
                    writer.send_update(Update::FirstRunFinished).await?;
                }
            }
            if let Some(update) = update {
                writer.send_update(update).await?;
            }
        }
    }

    /// Executes commands one at a time, so that rapid scans stay in order.
    async fn execute_commands(self: Arc<Self>, mut queue: Receiver<(WindowRequest, Responder)>) {
        while let Some((request, responder)) = queue.recv().await {
            let request_id = request.request_id();
            let result = match self.lane() {
                Ok(lane) => {
                    let result = execute(&lane, request).await;
                    lane.store.fresh_view().await;
                    result
                }
                Err(problem) => Err(problem),
            };
            let result = result.map_err(|problem| self.explain(problem));
            responder.send(Update::CommandResult { request_id, result });
        }
    }

    /// Logs a technical failure, and replaces its description with advice for the cashier.
    fn explain(&self, mut problem: LaneProblem) -> LaneProblem {
        if let LaneProblem::Internal { message } = &mut problem {
            tracing::warn!(error = message, "a request from the window failed");
            // Before there is a store, there is no language either.
            let locale = self
                .lane()
                .map_or(Locale::default(), |lane| lane.store.locale());
            i18n::register::REQUEST_FAILED
                .localize(locale)
                .clone_into(message);
        }
        problem
    }

    fn lane(&self) -> Result<Lane, LaneProblem> {
        let lane = self.lane.borrow().clone();
        lane.ok_or_else(|| LaneProblem::internal("this register does not belong to a store yet"))
    }

    /// A manager may always join again, because a lane from before a restore does not know that it has left.
    fn may_rejoin(&self) -> bool {
        let Ok(lane) = self.lane() else { return false };
        let has_left = lane.store.view().borrow().status.has_left;
        has_left || lane.access.require_permit(admin::Permit::Manage).is_ok()
    }

    async fn handle_query(&self, query: Query) -> Answer<QueryReply> {
        match query.clone().route() {
            Routed::Setup(call) => call.serve(self, &()).await,
            Routed::Devices(call) => {
                let caller = self.lane()?.access.admit(Origin::Window, query.access())?;
                call.serve(self, &caller).await
            }
            _ => self.lane()?.answer(Origin::Window, query).await,
        }
    }

    async fn create_store(&self, new: NewStore) -> Result<Option<NewOwner>, SetupFault> {
        let mut running = self.running.lock().await;
        let create = first_run::create_lane(&self.args, &new);
        let lane = self.ensure_lane(&mut running, create).await?;
        match first_run::required_step(Some(&lane)) {
            Some(_) => first_run::set_up_store(&lane, new).await.map(Some),
            None => Ok(None),
        }
    }

    async fn restore_store(
        &self,
        request: api::RestoreRequest,
    ) -> Result<api::RestoreSummary, api::RestoreFault> {
        let mut running = self.running.lock().await;
        let summary =
            first_run::restore_lane(&self.args, request, self.restore_percent.clone()).await?;
        crate::production::wait_until_released(&self.args.dir).await;
        let started = self
            .ensure_lane(&mut running, first_run::start(&self.args))
            .await;
        started
            .and(Ok(summary))
            .or(Err(api::RestoreFault::NotSaved))
    }

    /// Returns the lane, after running `start` if there is none yet.
    async fn ensure_lane(
        &self,
        running: &mut Option<RunningLane>,
        start: impl Future<Output = Result<RunningLane, SetupFault>>,
    ) -> Result<Lane, SetupFault> {
        self.setup_requested.store(true, Ordering::SeqCst);
        if let Ok(lane) = self.lane() {
            return Ok(lane);
        }

        let started = start.await;
        if started.is_err() && !first_run::has_no_lane(&self.args.dir) {
            let _ = self.failure.set("the new lane did not start".to_owned());
        }

        let lane = running.insert(started?).lane.clone();
        self.lane.send_replace(Some(lane.clone()));
        Ok(lane)
    }
}

impl request::setup::Handler for Host {
    type Caller = ();
    type Error = LaneProblem;

    async fn set_up(
        &self,
        (): &(),
        store: Box<NewStore>,
    ) -> Answer<Result<Option<NewOwner>, SetupFault>> {
        Ok(self.create_store(*store).await)
    }

    async fn time_zone(&self, (): &()) -> Answer<Option<String>> {
        Ok(first_run::machine_time_zone())
    }

    async fn join(
        &self,
        (): &(),
        code: String,
        lane_name: String,
        language: Language,
    ) -> Answer<Result<(), SetupFault>> {
        if self.may_rejoin() {
            let lane = self.lane()?;
            let joined =
                first_run::rejoin_lane(&self.args, Some(lane.store.identity()), code, language);
            return Ok(joined.await.map(|_| self.rejoined.notify_one()));
        }

        let join = first_run::join_lane(&self.args, code, lane_name, language);
        let mut running = self.running.lock().await;
        Ok(self.ensure_lane(&mut running, join).await.map(drop))
    }

    async fn restore(
        &self,
        (): &(),
        request: Box<api::RestoreRequest>,
    ) -> Answer<Result<Box<api::RestoreSummary>, api::RestoreFault>> {
        Ok(self.restore_store(*request).await.map(Box::new))
    }

    async fn restore_status(&self, (): &()) -> Answer<RestoreProgress> {
        Ok(RestoreProgress {
            drives: first_run::drives_with_backups(),
            percent_done: self.restore_percent.load(Ordering::Relaxed),
        })
    }
}

impl request::devices::Handler for Host {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn devices(&self, caller: &Caller, request: DeviceRequest) -> Answer<DeviceReply> {
        let lane = self.lane()?;
        let running = self.running.lock().await;
        let Some(devices) = running.as_ref().map(|it| it.devices.clone()) else {
            return Err(LaneProblem::unavailable(
                lane.store.localize(i18n::register::SHUTTING_DOWN),
            ));
        };
        drop(running);

        devices.handle(&lane, caller.name(), request).await
    }
}

/// Executes a command. If its deadline has passed, as when this process was frozen, it is only looked up.
async fn execute(lane: &Lane, mut request: WindowRequest) -> CommandResult {
    if matches!(request, WindowRequest::CommandBefore(.., deadline) if SystemTime::now() > deadline)
    {
        request = request.expired();
    }
    match request {
        WindowRequest::Command(_, request) | WindowRequest::CommandBefore(_, request, _) => {
            lane.checkout.execute(request).await
        }
        WindowRequest::Lookup(_, id) => lane.checkout.look_up_command(id).await,
        WindowRequest::Query(..) => unreachable!("queries are not queued"),
    }
}
