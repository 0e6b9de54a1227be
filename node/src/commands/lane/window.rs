//! This register for its checkout window: channels between the window's thread and the lane's tasks. The lane may
//! begin only there, see [`first_run`].

use std::sync::{Arc, Mutex, OnceLock, PoisonError, mpsc};

use api::{Answer, CommandRequest, Problem, Query, QueryReply, Ticket, Update};
use lane::Lane;
use sale::{Command, Event};
use tokio::runtime::{Handle, Runtime};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc as queue;
use ui::{Context, WindowError, WindowOptions};

use super::{LaneArgs, first_run};
use crate::commands::asked_to_stop;
use crate::production::RunningLane;

/// Commands the window may have under way; more wait in the window.
const COMMANDS_MAX: usize = 1024;

/// Shows the checkout window on this thread until it is closed or the process is asked to stop. Answers with the
/// lane that runs then: one that was begun at the window, where there was none.
///
/// `shown` is called when the first frame is on the screen, see [`ui::run`].
pub fn show(
    runtime: &Runtime,
    args: &LaneArgs,
    running: Option<RunningLane>,
    shown: impl FnMut(&Context, usize) -> Option<Vec<ui::Event>> + 'static,
) -> (Result<(), WindowError>, Option<RunningLane>) {
    let options = WindowOptions {
        fullscreen: args.fullscreen,
        ..WindowOptions::default()
    };
    let handle = runtime.handle().clone();
    let kept = Arc::new(Mutex::new(running));
    let (args, running) = (args.clone(), kept.clone());
    let connect = move |context: Context| -> Box<dyn api::LanePort> {
        let (sender, updates) = mpsc::channel();
        let door = Arc::new(Door {
            handle,
            args,
            updates: Updates {
                sender,
                context,
                order: Arc::default(),
            },
            lane: OnceLock::new(),
            running,
            beginning: tokio::sync::Mutex::default(),
        });
        door.open();
        Box::new(WindowLane { door, updates })
    };
    let shown = ui::run(options, connect, shown);
    let running = kept.lock().unwrap_or_else(PoisonError::into_inner).take();
    (shown, running)
}

struct WindowLane {
    door: Arc<Door>,
    updates: mpsc::Receiver<Update>,
}

/// The way from the window to the lane, which may not be there yet.
struct Door {
    handle: Handle,
    args: LaneArgs,
    updates: Updates,
    lane: OnceLock<(Lane, queue::Sender<(Ticket, Command)>)>,
    /// What is to be closed with the window.
    running: Arc<Mutex<Option<RunningLane>>>,
    /// A lane begins once, however often somebody asks for it.
    beginning: tokio::sync::Mutex<()>,
}

/// Hands updates to the window and wakes it.
#[derive(Clone)]
struct Updates {
    sender: mpsc::Sender<Update>,
    context: Context,
    /// Held while a view is handed over, so that none overtakes a newer one.
    order: Arc<Mutex<()>>,
}

impl Updates {
    fn send(&self, update: Update) {
        if self.sender.send(update).is_ok() {
            self.context.request_repaint();
        }
    }

    fn answer(&self, ticket: Ticket, answer: Answer) {
        self.send(Update::Answer { ticket, answer });
    }

    /// Hands over what the lane shows now.
    fn show(&self, lane: &Lane) {
        let _order = self.order.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Arc::clone(&lane.view().borrow());
        self.send(Update::View(now));
    }
}

impl Door {
    /// Connects the lane that runs, and says what has to be done first.
    fn open(&self) {
        let context = self.updates.context.clone();
        self.handle.spawn(async move {
            asked_to_stop().await;
            ui::close(&context);
        });
        let running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        let lane = running.as_ref().map(|running| running.lane.clone());
        drop(running);
        if let Some(lane) = &lane {
            self.connect(lane);
        }
        if let Some(first) = first_run::needed(lane.as_ref()) {
            self.updates.send(Update::FirstRun(first));
        }
    }

    fn connect(&self, lane: &Lane) {
        let (commands, queue) = queue::channel(COMMANDS_MAX);
        let updates = &self.updates;
        self.handle
            .spawn(carry_out(lane.clone(), queue, updates.clone()));
        self.handle.spawn(watch_view(lane.clone(), updates.clone()));
        self.handle
            .spawn(watch_cards(lane.clone(), updates.clone()));
        let _ = self.lane.set((lane.clone(), commands));
    }

    async fn ask(&self, query: Query) -> Result<QueryReply, Problem> {
        if matches!(query, Query::SetUp { .. } | Query::Join { .. }) {
            let begun = self.begin(query).await;
            return begun.map_err(|error| unavailable(format!("{error:#}.")));
        }
        match self.lane.get() {
            Some((lane, _)) => lane.ask(query).await,
            None => Err(unavailable("This register belongs to no store yet.")),
        }
    }

    async fn begin(&self, query: Query) -> anyhow::Result<QueryReply> {
        let _once = self.beginning.lock().await;
        if self.lane.get().is_none() {
            let running = first_run::begin(&self.args, &query).await?;
            self.connect(&running.lane);
            let mut kept = self.running.lock().unwrap_or_else(PoisonError::into_inner);
            *kept = Some(running);
        }
        match self.lane.get() {
            Some((lane, _)) if first_run::needed(Some(lane)).is_some() => {
                first_run::set_up(lane, query).await
            }
            _ => Ok(QueryReply::Joined),
        }
    }
}

fn unavailable(message: impl Into<String>) -> Problem {
    let message = message.into();
    Problem::Unavailable { message }
}

/// Carries commands out one after the other, so that fast scans keep their order. What a command changed is shown
/// before it is answered: whoever acts on the answer sees it.
async fn carry_out(lane: Lane, mut queue: queue::Receiver<(Ticket, Command)>, updates: Updates) {
    while let Some((ticket, command)) = queue.recv().await {
        let request = CommandRequest { id: None, command };
        let answer = lane.command(request).await;
        lane.shown().await;
        updates.show(&lane);
        updates.answer(ticket, answer);
    }
}

async fn watch_view(lane: Lane, updates: Updates) {
    let mut view = lane.view();
    loop {
        view.mark_unchanged();
        updates.show(&lane);
        if view.changed().await.is_err() {
            return;
        }
    }
}

/// Tells what the card terminal answered: that comes by itself, and its reason is in no view.
async fn watch_cards(lane: Lane, updates: Updates) {
    let mut events = lane.events();
    // Who holds a lane holds its folder.
    drop(lane);
    loop {
        match events.recv().await {
            Ok(happened) => {
                let event = match &happened.event {
                    Event::Training { event } => event.as_ref(),
                    event => event,
                };
                if matches!(event, Event::CardAnswered { .. }) {
                    updates.send(Update::Happened(Box::new(event.clone())));
                }
            }
            Err(RecvError::Lagged(_)) => {}
            Err(RecvError::Closed) => return,
        }
    }
}

impl api::LanePort for WindowLane {
    fn submit(&mut self, ticket: Ticket, command: Command) {
        let lane = self.door.lane.get();
        let sent = lane.is_some_and(|(_, commands)| commands.try_send((ticket, command)).is_ok());
        if !sent {
            let problem = unavailable("The lane is not answering. Nothing was changed.");
            self.door.updates.answer(ticket, Err(problem));
        }
    }

    fn ask(&mut self, ticket: Ticket, query: Query) {
        let door = self.door.clone();
        self.door.handle.spawn(async move {
            let reply = door.ask(query).await;
            door.updates.send(Update::Reply { ticket, reply });
        });
    }

    fn poll(&mut self) -> Vec<Update> {
        self.updates.try_iter().collect()
    }
}
