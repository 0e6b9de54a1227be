//! A checkout window that is connected to a simulated lane, as `lanemesh window` is to a real one.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use api::link::{HEARTBEAT_INTERVAL, SILENCE_MAX};
use api::{CommandRequest, LanePort, LaneProblem, Query, RequestId, Update};
use egui::{Event, Pos2, pos2};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use itertools::Itertools;
use lane::Lane;
use model::Command;
use simulations::executor::spawn_in_world;
use simulations::store::{LaneSlot, Store};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};
use ui::checkout::Checkout;
use ui::contents::{ScreenElement, find_target};
use ui::headless::{HeadlessScreen, SCREEN_SIZE, touch_events};
use ui::message::Message;
use ui::state::Model;

use super::cashier::Press;

/// How long after it was sent the lane may still start a command other than a scan.
const COMMAND_DEADLINE: Duration = Duration::from_secs(5);

#[derive(Clone)]
enum Request {
    /// A command and its deadline, after which it is only looked up.
    Command(Box<Command>, Instant),
    Query(Query),
}

#[derive(Default)]
struct Link {
    unanswered: BTreeMap<RequestId, Request>,
    to_lane: Option<UnboundedSender<(RequestId, Request)>>,
}

#[derive(Clone, Default)]
struct Port(Rc<RefCell<Link>>);

impl Port {
    fn send(&self, id: RequestId, request: Request) {
        let mut link = self.0.borrow_mut();
        if let Some(lane) = &link.to_lane {
            drop(lane.send((id, request.clone())));
        }
        link.unanswered.insert(id, request);
    }
}

impl LanePort for Port {
    fn submit(&mut self, id: RequestId, command: Command) {
        let deadline = Instant::now() + COMMAND_DEADLINE;
        self.send(id, Request::Command(command.into(), deadline));
    }

    fn send_query(&mut self, id: RequestId, query: Query) {
        self.send(id, Request::Query(query));
    }

    fn poll_updates(&mut self) -> Vec<Update> {
        Vec::new()
    }
}

async fn answer(lane: &Lane, (request_id, request): (RequestId, Request)) -> Update {
    let (command, deadline) = match request {
        Request::Command(command, deadline) => (*command, deadline),
        Request::Query(query) => {
            let reply = lane.answer(lane::Origin::Window, query).await;
            return Update::Reply { request_id, reply };
        }
    };

    let id = format!("window{request_id}");
    let result = if command.may_wait() || Instant::now() < deadline {
        let id = Some(id);
        lane.checkout.execute(CommandRequest { id, command }).await
    } else {
        lane.checkout.look_up_command(id).await
    };
    lane.store.fresh_view().await;
    Update::CommandResult { request_id, result }
}

/// Runs in the lane's process, so that it freezes and dies with it.
async fn serve(
    lane: Lane,
    mut requests: UnboundedReceiver<(RequestId, Request)>,
    updates: UnboundedSender<Update>,
) {
    let mut view = lane.store.view();
    let mut events = lane.store.subscribe_events();
    let mut answers = FuturesUnordered::new();
    view.mark_changed();

    loop {
        let update = tokio::select! {
            biased;
            Ok(()) = view.changed() => Update::View(view.borrow_and_update().clone()),
            Ok(recorded) = events.recv() => match Update::for_event(&recorded.event) {
                Some(update) => update,
                None => continue,
            },
            Some(request) = requests.recv() => {
                answers.push(answer(&lane, request));
                continue;
            }
            Some(update) = answers.next() => update,
            () = sleep(HEARTBEAT_INTERVAL) => Update::Heartbeat,
        };
        if view.has_changed().unwrap_or(false) {
            drop(updates.send(Update::View(view.borrow_and_update().clone())));
        }
        drop(updates.send(update));
    }
}

/// Shifts share a screen, because loading its fonts takes as long as several sales.
pub type SharedScreen = Rc<RefCell<HeadlessScreen>>;

pub struct Window {
    pub store: Arc<Store>,
    pub slot: Arc<LaneSlot>,
    checkout: Checkout,
    screen: SharedScreen,
    port: Port,
    updates: Option<UnboundedReceiver<Update>>,
    heard_at: Instant,
    /// The time on egui's clock, which outlasts a shift, when this shift began.
    opened_ms: u64,
}

impl Window {
    pub fn open(store: Arc<Store>, slot: Arc<LaneSlot>, screen: SharedScreen) -> Window {
        let port = Port::default();
        let opened_ms = screen.borrow().context.input(|input| input.time as u64 + 1) * 1000;
        Window {
            store,
            slot,
            checkout: Checkout::new(Box::new(port.clone()), ui::sound::Speaker::silent()),
            opened_ms,
            heard_at: Instant::now(),
            screen,
            port,
            updates: None,
        }
    }

    pub fn model(&self) -> &Model {
        self.checkout.model()
    }

    pub fn now_ms(&self) -> u64 {
        self.opened_ms + self.store.timeline.elapsed_ms()
    }

    pub fn note(&self, text: String) {
        self.store.timeline.record_event("cashier", text);
    }

    fn deliver(&mut self, message: Message) {
        for message in [Message::Clock(self.now_ms()), message] {
            self.checkout
                .handle_message(&self.screen.borrow().context, message);
        }
    }

    /// Delivers input from the keyboard or the scanner.
    pub fn key(&mut self, message: Message) {
        self.checkout.set_by_touch(false);
        self.deliver(message);
    }

    /// Draws a frame and returns its contents.
    fn draw(&mut self, events: Vec<Event>) -> Vec<ScreenElement> {
        let mut screen = self.screen.borrow_mut();
        // The extra half millisecond survives the window's rounding.
        screen.input.time = Some((self.now_ms() as f64 + 0.5) / 1000.0);
        screen.draw(events, |ui| self.checkout.show(ui));
        screen.elements()
    }

    pub fn text(&mut self) -> String {
        let elements = self.draw(Vec::new()).into_iter();
        String::from_iter(elements.map(|it| format!("{}{} | ", it.label, it.value)))
    }

    pub fn find(&mut self, label: &str) -> Pos2 {
        let elements = self.draw(Vec::new());
        let Some(target) = find_target(&elements, label) else {
            panic!("there is no button '{label}' in: {}", self.text());
        };
        pos2(target.x, target.y)
    }

    /// Returns whether a tile is on screen, and nothing else is waiting for the cashier.
    pub fn has_tile(&mut self, label: &str) -> bool {
        let model = self.model();
        let is_idle = !model.is_busy()
            && model.entry.is_empty()
            && model.panels.is_empty()
            && model.prompt.is_none();
        is_idle
            && self
                .draw(Vec::new())
                .iter()
                .any(|it| it.touchable && it.label == label && it.x > SCREEN_SIZE.x / 2.0)
    }

    pub fn asks_to_touch_again(&self) -> bool {
        let model = self.model();
        model
            .notice
            .iter()
            .any(|notice| notice.message == model.localize("notice-touch-again"))
    }

    /// Returns the label of the key at a position. There are several if it is on the border between keys.
    pub fn labels_at(&mut self, pos: Pos2) -> Vec<String> {
        let targets = self.draw(Vec::new()).into_iter().filter(|it| it.touchable);
        let nearest = targets.min_set_by_key(|it| pos.distance(pos2(it.x, it.y)) as u32);
        nearest.into_iter().map(|it| it.label).collect()
    }

    /// Presses a key, or touches whatever was at a position in the last frame, which may be out of date.
    pub fn press(&mut self, press: Press) {
        match press {
            Press::Key(action) => self.key(Message::Do(action)),
            Press::Touch(pos) => drop(self.draw(touch_events(pos).into())),
        }
    }

    /// Lets time pass, and applies the lane's updates as they arrive.
    pub async fn wait(&mut self, ms: u64) {
        let until = Instant::now() + Duration::from_millis(ms);
        if self.updates.is_none() {
            self.reconnect();
        }

        while let Some(updates) = &mut self.updates
            && let Ok(update) = timeout_at(until, updates.recv()).await
        {
            if let Some(
                Update::CommandResult { request_id, .. } | Update::Reply { request_id, .. },
            ) = &update
            {
                self.port.0.borrow_mut().unanswered.remove(request_id);
            }
            if let Some(Update::CommandResult {
                result: Err(problem),
                ..
            }) = &update
            {
                self.store
                    .timeline
                    .record_event("window", format!("gets {}", problem.message()));
            }
            match (&update, self.model().view.clone()) {
                (None, _) => self.updates = None,
                (Some(Update::View(_)), _) => {}
                (_, Some(view)) if self.model().disconnected => {
                    self.deliver(Message::Lane(Update::View(view)))
                }
                _ => {}
            }
            self.heard_at = Instant::now();
            self.deliver(Message::Lane(update.unwrap_or(Update::Disconnected)));
        }

        sleep_until(until).await;
        let is_hung = self.heard_at.elapsed() > SILENCE_MAX && !self.model().disconnected;
        self.deliver(Message::Lane(if is_hung {
            Update::Disconnected
        } else {
            Update::Heartbeat
        }));
    }

    /// Connects to the lane if it is running. Unanswered queries fail, and unanswered commands have expired.
    fn reconnect(&mut self) {
        let Some(process) = self.slot.process() else {
            return;
        };
        let (to_lane, requests) = unbounded_channel();
        let (to_window, updates) = unbounded_channel();
        spawn_in_world(async move {
            process
                .run_in_process(|lane| serve(lane, requests, to_window))
                .await;
        });
        self.updates = Some(updates);

        let lost = self.port.0.replace(Link {
            unanswered: BTreeMap::new(),
            to_lane: Some(to_lane),
        });
        for (request_id, request) in lost.unanswered {
            if let Request::Command(command, _) = request {
                self.port
                    .send(request_id, Request::Command(command, Instant::now()));
            } else {
                let reply = Err(LaneProblem::unavailable("no response"));
                self.deliver(Message::Lane(Update::Reply { request_id, reply }));
            }
        }
    }
}
