//! `lanemesh window`: runs the checkout window in its own process.
//!
//! When the lane restarts, the window resends its unanswered scans. They carry ids, so the lane executes each one
//! only once. No other request is ever resent, because it could move money long after the cashier gave up on it:
//! a command is only looked up by its id, and a query fails.
//!
//! A lane that stops sending heartbeats is reported as disconnected. Its connection is kept, because the lane may
//! still execute the command that is in its socket.

mod kiosk;
pub mod link;
mod machine;
mod unchanged;
mod wifi;

use std::collections::BTreeMap;
use std::future::ready;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use api::link::SILENCE_MAX;
use api::request::Routed;
use api::{
    BackOfficeRequest, CommandRequest, LanePort, LaneProblem, LaneView, Query, QueryReply,
    RequestId, StartFault, Update, WindowRequest,
};
use catalog::Locale;
use clap::Args;
use futures::FutureExt;
use model::Command;
use parking_lot::Mutex;
use providers::Random;
use serde_json::json;
use tokio::runtime::{Handle, Runtime};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};
use ui::{Context, WindowError, WindowOptions};

use super::lane::start_fault;
use crate::production::{PANIC_EXIT_CODE, SystemRandom, log_to_files};
use crate::releases::launcher::report_frames;
use crate::report::Report;
use machine::Machine;

/// The environment variable that names a file in which the window lists its texts and touch targets.
const CONTENTS_FILE_VAR: &str = "LANEMESH_SCREEN_FILE";
const RECONNECT_INTERVAL: Duration = Duration::from_millis(20);
/// How long a lane may be unreachable without giving a reason before the window looks for one.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// How long after it was sent the lane may still start a command other than a scan.
const COMMAND_DEADLINE: Duration = Duration::from_secs(5);
/// The most requests that wait to be written to the lane. A further one fails at once, as if the lane were down.
/// The window then keeps a scan and tries it again.
const QUEUED_REQUESTS_MAX: usize = 256;
/// The most updates that wait for the next frame. The relay then stops reading from the lane, so none is lost.
const QUEUED_UPDATES_MAX: usize = 1_024;

#[derive(Clone, Debug, Default, Args)]
pub struct WindowArgs {
    /// The lane's data directory. The window waits until the lane is running.
    pub dir: PathBuf,
    /// Show the window in full screen, without a frame.
    #[arg(long)]
    pub fullscreen: bool,
    /// Power off the computer after someone shuts down the register in the window.
    #[arg(long)]
    pub power_off: bool,
    /// Exit when stdin is closed.
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
    /// List the sample store's employee IDs and PINs on the sign-in screen. While this file exists, show the
    /// step that it names instead of the lane.
    #[arg(long, hide = true)]
    pub demo: Option<PathBuf>,
}

pub fn run(args: &WindowArgs, json: bool) -> anyhow::Result<Report> {
    if args.until_stdin_closes {
        super::shut_down_on_stdin_eof();
    } else if !args.dir.is_dir() {
        let dir = args.dir.display();
        anyhow::bail!("there is no lane in {dir}: set one up with `lanemesh lane {dir} --window`");
    }
    exit_on_panic();
    let _log = log_to_files(&args.dir, "window");
    let announce = move |_: &Context, _| {
        tracing::info!("the window is on the screen");
        if json {
            // Use a single write, because the lane may be printing to the same file.
            let line = format!("{}\n", json!({ "window": true, "pid": std::process::id() }));
            eprint!("{line}");
        }
        None
    };
    show(&super::runtime()?, args, announce)?;

    // An update closes the old window through stdin.
    let is_shut_down = super::stdin_ended().now_or_never().is_none();
    if is_shut_down && args.power_off {
        power_off()?;
    }
    Ok(Report::done(""))
}

/// Asks systemd to stop every service and power off the computer.
pub fn power_off() -> anyhow::Result<()> {
    let status = std::process::Command::new("systemctl")
        .arg("poweroff")
        .status();
    let is_off = status.is_ok_and(|status| status.success());
    anyhow::ensure!(is_off, "cannot power off: use the computer's power button");
    Ok(())
}

/// Makes a panic in any thread end the process, which the supervisor then restarts. Otherwise the window could
/// stay open without its connection to the lane.
fn exit_on_panic() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        std::process::exit(PANIC_EXIT_CODE);
    }));
}

/// Shows the window on this thread until it is closed. See [`ui::run`] for the `on_frame` callback.
pub fn show(
    runtime: &Runtime,
    args: &WindowArgs,
    on_frame: impl FnMut(&Context, usize) -> Option<Vec<ui::Event>> + 'static,
) -> Result<(), WindowError> {
    let options = WindowOptions {
        fullscreen: args.fullscreen,
        dir: Some(args.dir.clone()),
        contents_file: std::env::var_os(CONTENTS_FILE_VAR).map(PathBuf::from),
        demo_employees: if args.demo.is_some() {
            super::demo::employees()
        } else {
            Vec::new()
        },
        ..WindowOptions::default()
    };
    let connect = |context: Context| {
        let lane = connect(runtime, &args.dir, args.demo.clone(), &context);
        runtime.spawn(report_frames(args.dir.clone(), context.clone()));
        runtime.spawn(async move {
            super::stdin_ended().await;
            ui::close(&context);
        });
        lane
    };
    ui::run(options, connect, on_frame)
}

/// Connects a window to the lane in `dir`. The connection is restored whenever the lane restarts.
pub fn connect(
    runtime: &Runtime,
    dir: &Path,
    demo_step_file: Option<PathBuf>,
    context: &Context,
) -> Box<dyn LanePort> {
    let (requests, queue) = mpsc::channel(QUEUED_REQUESTS_MAX);
    let (sender, updates) = mpsc::channel(QUEUED_UPDATES_MAX);
    let locale = Arc::default();
    let relay = Relay {
        dir: dir.to_owned(),
        queue,
        unanswered: BTreeMap::new(),
        is_connected: false,
        locale: Arc::clone(&locale),
        is_set_up: false,
        fault: None,
        examine_at: Instant::now() + START_TIMEOUT,
        updates: sender.clone(),
        context: context.clone(),
    };
    runtime.spawn(relay.run(demo_step_file));
    let characters = SystemRandom
        .next_id()
        .map(|byte| char::from(b'a' + byte % 26));
    Box::new(RemoteLane {
        id_prefix: characters.iter().collect(),
        requests,
        updates,
        replies: sender,
        locale,
        dir: dir.to_owned(),
        runtime: runtime.handle().clone(),
        context: context.clone(),
    })
}

struct RemoteLane {
    /// Distinguishes this window's command ids from those of every other window.
    id_prefix: String,
    requests: mpsc::Sender<WindowRequest>,
    updates: mpsc::Receiver<Update>,
    replies: mpsc::Sender<Update>,
    dir: PathBuf,
    runtime: Handle,
    locale: Arc<Mutex<Locale>>,
    context: Context,
}

impl RemoteLane {
    /// Answers a query in this process, which has the display and runs even if the lane does not.
    fn answer(
        &self,
        request_id: RequestId,
        reply: impl Future<Output = Result<QueryReply, LaneProblem>> + Send + 'static,
    ) {
        self.deliver(reply.map(move |reply| Update::Reply { request_id, reply }));
    }

    fn deliver(&self, update: impl Future<Output = Update> + Send + 'static) {
        let replies = self.replies.clone();
        let context = self.context.clone();
        self.runtime.spawn(async move {
            let _ = replies.send(update.await).await;
            context.request_repaint();
        });
    }
}

fn no_response(locale: Locale) -> LaneProblem {
    LaneProblem::unavailable(i18n::register::NO_RESPONSE.localize(locale))
}

impl LanePort for RemoteLane {
    fn submit(&mut self, request_id: RequestId, command: Command) {
        let id = Some(format!("{}{request_id}", self.id_prefix));
        let request = CommandRequest { id, command };
        let request = if request.command.may_wait() {
            WindowRequest::Command(request_id, request)
        } else {
            WindowRequest::CommandBefore(request_id, request, SystemTime::now() + COMMAND_DEADLINE)
        };

        if self.requests.try_send(request).is_err() {
            let result = Err(no_response(*self.locale.lock()));
            self.deliver(ready(Update::CommandResult { request_id, result }));
        }
    }

    fn send_query(&mut self, request_id: RequestId, query: Query) {
        let dir = self.dir.clone();
        let locale = *self.locale.lock();
        match query {
            _ if let Routed::Machine(call) = query.clone().route() => self
                .answer(request_id, async move {
                    call.serve(&Machine { dir }, &()).await
                }),
            Query::BackOffice {
                request: BackOfficeRequest::OpenHere,
            } => self.answer(request_id, async move {
                kiosk::open(&dir).await.map_err(|_| no_response(locale))?
            }),
            Query::BackOffice {
                request: BackOfficeRequest::Attention,
            } => self.answer(request_id, async move {
                kiosk::read_attention(&dir)
                    .await
                    .map_err(|_| no_response(locale))?
            }),
            query => {
                let request = WindowRequest::Query(request_id, query);
                if self.requests.try_send(request).is_err() {
                    self.answer(request_id, ready(Err(no_response(locale))));
                }
            }
        }
    }

    fn poll_updates(&mut self) -> Vec<Update> {
        std::iter::from_fn(|| self.updates.try_recv().ok()).collect()
    }
}

/// Relays requests to the lane and updates to the window, reconnecting when the lane restarts.
struct Relay {
    dir: PathBuf,
    queue: mpsc::Receiver<WindowRequest>,
    unanswered: BTreeMap<RequestId, WindowRequest>,
    /// Whether the window has been sent an update over the current connection.
    is_connected: bool,
    /// The locale of the latest view.
    locale: Arc<Mutex<Locale>>,
    /// Whether the lane has ever sent a view.
    is_set_up: bool,
    /// The fault that the window is showing.
    fault: Option<StartFault>,
    /// When to look for the reason why the lane is unreachable.
    examine_at: Instant,
    updates: mpsc::Sender<Update>,
    context: Context,
}

impl Relay {
    /// Reports the demo's progress until it removes the file.
    async fn wait_for_demo(&mut self, step_file: &Path) {
        let mut shown = String::new();
        while let Ok(text) = std::fs::read_to_string(step_file) {
            // The file is briefly empty while it is rewritten.
            if text != shown
                && let Ok(step) = serde_json::from_str(&text)
            {
                self.deliver(Update::DemoProgress(step)).await;
                shown = text;
            }
            tokio::time::sleep(RECONNECT_INTERVAL).await;
        }
    }

    async fn run(mut self, demo_step_file: Option<PathBuf>) {
        if let Some(file) = demo_step_file {
            self.wait_for_demo(&file).await;
            self.examine_at = Instant::now() + START_TIMEOUT;
        }

        while self.run_connection().await.is_err() && !self.queue.is_closed() {
            if std::mem::take(&mut self.is_connected) {
                self.deliver(Update::Disconnected).await;
                self.examine_at = Instant::now() + START_TIMEOUT;
            }
            self.expire_requests().await;
            self.report_fault().await;
            tokio::time::sleep(RECONNECT_INTERVAL).await;
        }
    }

    /// Tells the window why the lane is unreachable, whenever the reason changes.
    async fn report_fault(&mut self) {
        let mut fault = start_fault::read(&self.dir);
        if fault.is_none() && Instant::now() >= self.examine_at {
            self.examine_at = Instant::now() + START_TIMEOUT;
            // A window with a view already says that the register is down, and keeps taking scans.
            let silence = (!self.is_set_up).then_some(StartFault::NotResponding);
            fault = start_fault::examine_disk(&self.dir).or(silence);
        }

        if let Some(fault) = fault
            && self.fault.replace(fault) != Some(fault)
        {
            self.deliver(Update::CannotStart(fault)).await;
        }
    }

    /// Relays over one connection. Returns `Ok` when the window closes, and an error when the connection to
    /// the lane is lost.
    async fn run_connection(&mut self) -> io::Result<()> {
        let (mut reader, mut writer) = link::connect(&self.dir).await?;
        self.expire_requests().await;
        for request in self.unanswered.values() {
            writer.send(request).await?;
        }

        let mut last_view: Option<Arc<LaneView>> = None;
        let mut heard_at = Instant::now();
        loop {
            let is_watched = self.is_connected && last_view.is_some();
            tokio::select! {
                biased;
                request = self.queue.recv() => {
                    let Some(request) = request else { return Ok(()) };
                    let request_id = request.request_id();
                    writer.send(&*self.unanswered.entry(request_id).or_insert(request)).await?;
                }
                update = reader.receive_update() => {
                    let update = update?;
                    heard_at = Instant::now();
                    match (&update, &last_view) {
                        (Update::View(view), _) => last_view = Some(view.clone()),
                        // The lane is back, and its view has not changed.
                        (_, Some(view)) if !self.is_connected => self.deliver(Update::View(view.clone())).await,
                        _ => {}
                    }
                    self.is_connected = true;
                    self.fault = None;

                    // An idle window draws nothing.
                    if !matches!(update, Update::Heartbeat) {
                        self.deliver(update).await;
                    }
                }
                () = sleep_until(heard_at + START_TIMEOUT), if !self.is_connected && !self.is_set_up => {
                    return Err(io::ErrorKind::TimedOut.into());
                }
                () = sleep_until(heard_at + SILENCE_MAX), if is_watched => {
                    self.is_connected = false;
                    self.deliver(Update::Disconnected).await;
                }
            }
        }
    }

    /// Deals with the requests that were unanswered or unsent while there was no connection.
    async fn expire_requests(&mut self) {
        let mut requests = Vec::from_iter(std::mem::take(&mut self.unanswered).into_values());
        requests.extend(std::iter::from_fn(|| self.queue.try_recv().ok()));
        for request in requests {
            let request_id = request.request_id();
            if let WindowRequest::Query(..) = request {
                let reply = Err(no_response(*self.locale.lock()));
                self.deliver(Update::Reply { request_id, reply }).await;
            } else {
                self.unanswered.insert(request_id, request.expired());
            }
        }
    }

    async fn deliver(&mut self, update: Update) {
        if let Update::View(view) = &update {
            *self.locale.lock() = view.locale();
            self.is_set_up = true;
        }
        if let Update::CommandResult { request_id, .. } | Update::Reply { request_id, .. } = &update
        {
            self.unanswered.remove(request_id);
        }
        if self.updates.send(update).await.is_ok() {
            self.context.request_repaint();
        }
    }
}

#[cfg(test)]
mod tests {
    use model::ItemCommand;

    use super::*;

    #[test]
    fn a_request_that_finds_the_queue_full_fails_instead_of_vanishing() {
        // This runtime runs nothing until it is asked to, so the relay takes no request from the queue.
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_all().build().unwrap();
        let dir = tempfile::tempdir().unwrap();
        let mut port = connect(&runtime, dir.path(), None, &Context::default());

        let room = QUEUED_REQUESTS_MAX as RequestId;
        for request_id in 0..=room {
            let scan = ItemCommand::Scan {
                code: "4011".to_owned(),
                quantity: None,
                cart: None,
            };
            port.submit(request_id, Command::Item(scan));
        }
        port.send_query(room + 1, Query::Tiles);
        runtime.block_on(async { tokio::time::sleep(RECONNECT_INTERVAL).await });

        let failed = port.poll_updates().into_iter().map(|update| match update {
            Update::CommandResult {
                request_id,
                result: Err(_),
            }
            | Update::Reply {
                request_id,
                reply: Err(_),
            } => request_id,
            other => panic!("{other:?}"),
        });
        assert_eq!(Vec::from_iter(failed), [room, room + 1]);
    }
}
