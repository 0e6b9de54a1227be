//! `lanemesh window`: the checkout window, in a process of its own.
//!
//! The window keeps every request until it is answered, and sends it again to a lane that has restarted. Commands
//! carry ids, so the lane carries each out once.

pub mod link;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::mpsc;
use std::time::Duration;

use api::{CommandRequest, LanePort, Query, Ticket, Update};
use clap::Args;
use providers::Random;
use sale::Command;
use serde_json::json;
use tokio::runtime::Runtime;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use ui::{Context, WindowError, WindowOptions};

use crate::production::{SystemRandom, log_to_files};
use crate::report::Report;
use link::WindowRequest;

const RECONNECT_EVERY: Duration = Duration::from_millis(20);
/// How long the first frame waits for the lane, so that it shows the sale and not "Starting".
const FIRST_UPDATE_LIMIT: Duration = Duration::from_secs(3);

#[derive(Clone, Debug, Default, Args)]
pub struct WindowArgs {
    /// The lane's folder. The window waits until the lane runs.
    pub dir: PathBuf,
    /// Fill the screen, without a frame.
    #[arg(long)]
    pub fullscreen: bool,
    /// Close when standard input ends.
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
}

pub fn run(args: &WindowArgs, json: bool) -> anyhow::Result<Report> {
    if args.until_stdin_closes {
        super::close_with_stdin();
    } else if !args.dir.is_dir() {
        let dir = args.dir.display();
        anyhow::bail!("there is no lane in {dir}: set one up with `lanemesh lane {dir} --window`");
    }
    let _log = log_to_files(&args.dir, "window");
    let announce = move |_: &Context, _| {
        tracing::info!("the window is on the screen");
        if json {
            // One write: the lane may be printing to the same file.
            let line = format!("{}\n", json!({ "window": true, "pid": std::process::id() }));
            eprint!("{line}");
        }
        None
    };
    show(&super::runtime()?, args, announce)?;
    Ok(Report::done("", json!({ "ok": true })))
}

/// Shows the window on this thread until it is closed. For `shown`, see [`ui::run`].
pub fn show(
    runtime: &Runtime,
    args: &WindowArgs,
    shown: impl FnMut(&Context, usize) -> Option<Vec<ui::Event>> + 'static,
) -> Result<(), WindowError> {
    let options = WindowOptions {
        fullscreen: args.fullscreen,
        folder: Some(args.dir.clone()),
        ..WindowOptions::default()
    };
    let connect = |context: Context| -> Box<dyn LanePort> {
        let (requests, queue) = unbounded_channel();
        let (sender, updates) = mpsc::channel();
        let courier = Courier {
            folder: args.dir.clone(),
            queue,
            unanswered: BTreeMap::new(),
            updates: sender,
            context: context.clone(),
        };
        runtime.spawn(courier.run());
        runtime.spawn(async move {
            super::stdin_ended().await;
            ui::close(&context);
        });
        let letters = SystemRandom.id().map(|byte| char::from(b'a' + byte % 26));
        Box::new(RemoteLane {
            id_prefix: letters.iter().collect(),
            requests,
            first: updates.recv_timeout(FIRST_UPDATE_LIMIT).ok(),
            updates,
        })
    };
    ui::run(options, connect, shown)
}

struct RemoteLane {
    /// Tells this window's commands from those of every other one.
    id_prefix: String,
    requests: UnboundedSender<WindowRequest>,
    first: Option<Update>,
    updates: mpsc::Receiver<Update>,
}

impl LanePort for RemoteLane {
    fn submit(&mut self, ticket: Ticket, command: Command) {
        let id = Some(format!("{}{ticket}", self.id_prefix));
        // The courier outlives this.
        let _ = self.requests.send(WindowRequest::Command(
            ticket,
            CommandRequest { id, command },
        ));
    }

    fn ask(&mut self, ticket: Ticket, query: Query) {
        let _ = self.requests.send(WindowRequest::Query(ticket, query));
    }

    fn poll(&mut self) -> Vec<Update> {
        self.first
            .take()
            .into_iter()
            .chain(self.updates.try_iter())
            .collect()
    }
}

/// Carries requests to the lane and updates back, across restarts of the lane.
struct Courier {
    folder: PathBuf,
    queue: UnboundedReceiver<WindowRequest>,
    unanswered: BTreeMap<Ticket, WindowRequest>,
    updates: mpsc::Sender<Update>,
    context: Context,
}

impl Courier {
    async fn run(mut self) {
        while self.converse().await.is_err() && !self.queue.is_closed() {
            tokio::time::sleep(RECONNECT_EVERY).await;
        }
    }

    /// Returns when the window is gone; fails when the lane is.
    async fn converse(&mut self) -> io::Result<()> {
        let (mut reader, mut writer) = link::connect(&self.folder).await?;
        for request in self.unanswered.values() {
            writer.send(request).await?;
        }
        loop {
            tokio::select! {
                request = self.queue.recv() => {
                    let Some(request) = request else { return Ok(()) };
                    let (WindowRequest::Command(ticket, _) | WindowRequest::Query(ticket, _)) = request;
                    writer.send(&*self.unanswered.entry(ticket).or_insert(request)).await?;
                }
                update = reader.receive() => self.deliver(update?),
            }
        }
    }

    fn deliver(&mut self, update: Update) {
        if let Update::Answer { ticket, .. } | Update::Reply { ticket, .. } = &update {
            self.unanswered.remove(ticket);
        }
        if self.updates.send(update).is_ok() {
            self.context.request_repaint();
        }
    }
}
