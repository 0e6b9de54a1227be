//! The lane's side of its checkout window. The lane itself may begin there: see [`first_run`].

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use api::{CommandRequest, Problem, Query, QueryReply, Ticket, Update};
use catalog::Reference;
use lane::{Lane, report_names, z_on_paper};
use ledger::StoreView;
use sale::Event;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::{Mutex, watch};
use tokio::task::{JoinHandle, JoinSet};

use super::{LaneArgs, first_run};
use crate::commands::window::link::{self, LinkAddress, LinkReader, LinkWriter, WindowRequest};
use crate::production::RunningLane;

/// The pause after the system could not accept a connection.
const ACCEPT_AGAIN_AFTER: Duration = Duration::from_millis(100);

/// Serves windows, and owns the lane meanwhile.
pub struct WindowServer {
    host: Arc<Host>,
    accepting: Option<JoinHandle<()>>,
}

struct Host {
    args: LaneArgs,
    /// A window has sent its answers of the first run, and the reply to them ends it.
    was_asked_to_begin: AtomicBool,
    lane: watch::Sender<Option<Lane>>,
    /// Locked while a lane begins, so that it begins once.
    running: Mutex<Option<RunningLane>>,
}

impl WindowServer {
    /// A lane that cannot serve windows says so and sells on through its API.
    pub async fn start(args: &LaneArgs, running: Option<RunningLane>) -> WindowServer {
        let host = Arc::new(Host {
            args: args.clone(),
            was_asked_to_begin: AtomicBool::new(false),
            lane: watch::Sender::new(running.as_ref().map(|running| running.lane.clone())),
            running: Mutex::new(running),
        });
        let accepting = link::listen(&args.dir)
            .await
            .inspect_err(|error| eprintln!("no window can reach this lane: {error}"))
            .map(|(listener, address)| tokio::spawn(host.clone().accept(listener, address)))
            .ok();
        WindowServer { host, accepting }
    }

    /// Disconnects the windows, which keep what is unanswered, and closes the lane.
    pub async fn close(self) {
        self.accepting.iter().for_each(JoinHandle::abort);
        if let Some(running) = self.host.running.lock().await.take() {
            running.close().await;
        }
    }
}

impl Host {
    async fn accept(self: Arc<Self>, listener: TcpListener, address: LinkAddress) {
        let mut windows = JoinSet::new();
        loop {
            match listener.accept().await {
                Ok((stream, _)) => drop(windows.spawn(self.clone().serve(stream, address))),
                Err(_) => tokio::time::sleep(ACCEPT_AGAIN_AFTER).await,
            }
            while windows.try_join_next().is_some() {}
        }
    }

    async fn serve(self: Arc<Self>, stream: TcpStream, address: LinkAddress) -> io::Result<()> {
        let (reader, writer) = link::accept(stream, address).await?;
        let (answers, outbox) = unbounded_channel();
        let (commands, queue) = unbounded_channel();
        // A task of its own: what a window sent is carried out even if the window dies.
        tokio::spawn(self.clone().carry_out(queue, answers.clone()));
        tokio::select! {
            ended = self.listen(reader, commands, answers) => ended,
            ended = self.tell(writer, outbox) => ended,
        }
    }

    async fn listen(
        self: &Arc<Self>,
        mut reader: LinkReader,
        commands: UnboundedSender<(Ticket, CommandRequest)>,
        answers: UnboundedSender<Update>,
    ) -> io::Result<()> {
        loop {
            match reader.receive().await? {
                WindowRequest::Command(ticket, request) => drop(commands.send((ticket, request))),
                WindowRequest::Query(ticket, query) => {
                    let (host, answers) = (self.clone(), answers.clone());
                    tokio::spawn(async move {
                        let reply = host.ask(query).await;
                        let _ = answers.send(Update::Reply { ticket, reply });
                    });
                }
            }
        }
    }

    /// Sends every new view, and always before the answer that led to it.
    async fn tell(
        &self,
        mut writer: LinkWriter,
        mut outbox: UnboundedReceiver<Update>,
    ) -> io::Result<()> {
        let mut begun = self.lane.subscribe();
        let mut first = first_run::needed(self.lane().ok().as_ref());
        if let Some(first) = first {
            writer.send(&Update::FirstRun(first)).await?;
        }
        let lane = loop {
            if let Ok(lane) = self.lane() {
                break lane;
            }
            tokio::select! {
                biased;
                _ = begun.changed() => {}
                Some(update) = outbox.recv() => writer.send(&update).await?,
            }
        };
        // Ends with this connection.
        let (mut tasks, searched) = (JoinSet::new(), lane.clone());
        tasks.spawn(async move { searched.keep_search_ready().await });
        let (mut view, mut events) = (lane.view(), lane.events());
        view.mark_changed();
        loop {
            let update = tokio::select! {
                changed = view.changed() => {
                    changed.map_err(io::Error::other)?;
                    view.mark_changed();
                    None
                }
                Some(update) = outbox.recv() => Some(update),
                Ok(happened) = events.recv() => news(&lane, &happened.event),
            };
            if view.has_changed().unwrap_or(false) {
                let now = Arc::clone(&view.borrow_and_update());
                writer.send(&Update::View(now)).await?;
            }
            // Staff may also come by an import, as in the demo. Then there is nothing left to ask.
            let has_ended = first
                .take_if(|_| first_run::needed(Some(&lane)).is_none())
                .is_some();
            if has_ended && !self.was_asked_to_begin.load(Ordering::SeqCst) {
                writer.send(&Update::FirstRunOver).await?;
            }
            if let Some(update) = update {
                writer.send(&update).await?;
            }
        }
    }

    /// One command after the other, so that fast scans keep their order.
    async fn carry_out(
        self: Arc<Self>,
        mut queue: UnboundedReceiver<(Ticket, CommandRequest)>,
        answers: UnboundedSender<Update>,
    ) {
        while let Some((ticket, request)) = queue.recv().await {
            let answer = match self.lane() {
                Ok(lane) => {
                    let answer = lane.command(request).await;
                    lane.shown().await;
                    answer
                }
                Err(problem) => Err(problem),
            };
            let _ = answers.send(Update::Answer { ticket, answer });
        }
    }

    fn lane(&self) -> Result<Lane, Problem> {
        let lane = self.lane.borrow().clone();
        lane.ok_or_else(|| unavailable("This register belongs to no store yet."))
    }

    async fn ask(&self, query: Query) -> Result<QueryReply, Problem> {
        if matches!(query, Query::SetUp { .. } | Query::Join { .. }) {
            let begun = self.begin(query).await;
            return begun.map_err(|error| unavailable(format!("{error:#}.")));
        }
        match query {
            Query::GoodsFiles | Query::ImportGoods { .. } => {
                super::goods::answer(&self.lane()?, &self.args.dir, query).await
            }
            query => self.lane()?.ask(query).await,
        }
    }

    async fn begin(&self, query: Query) -> anyhow::Result<QueryReply> {
        self.was_asked_to_begin.store(true, Ordering::SeqCst);
        let mut running = self.running.lock().await;
        let lane = match self.lane() {
            Ok(lane) => lane,
            Err(_) => running
                .insert(first_run::begin(&self.args, &query).await?)
                .lane
                .clone(),
        };
        self.lane.send_replace(Some(lane.clone()));
        match first_run::needed(Some(&lane)) {
            Some(_) => first_run::set_up(&lane, query).await,
            None => Ok(QueryReply::Joined),
        }
    }
}

pub(super) fn unavailable(message: impl Into<String>) -> Problem {
    let message = message.into();
    Problem::Unavailable { message }
}

/// What no view shows: the reason that a card terminal gives, and a Z report.
fn news(lane: &Lane, event: &Event) -> Option<Update> {
    match event {
        Event::Training { event } => news(lane, event),
        Event::ReportedZ {
            number, report, at, ..
        } => {
            let read = lane.read(|tables| {
                let store = StoreView::new(tables);
                Ok((store.settings(), report_names(report, &store)?))
            });
            let (settings, names) = read.ok()?;
            let paper = z_on_paper(
                *number,
                report,
                *at,
                &lane.identity().lane_name,
                &settings,
                false,
                names,
            );
            Some(Update::ReportZ(devices::text_of(&paper)))
        }
        Event::Surrendered { .. } | Event::CardAnswered { .. } => {
            Some(Update::Happened(Box::new(event.clone())))
        }
        _ => None,
    }
}
