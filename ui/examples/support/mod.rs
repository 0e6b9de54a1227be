//! Connects the window to a real lane for the examples and tests. The lane runs in the simulator, in a small
//! fictional store. Only the [machine] around it and its devices are stand-ins.

// Each example or test uses only part of this module.
#![allow(dead_code)]

mod changes;
pub mod devices;
pub mod machine;
pub mod market;
pub mod script;
pub mod store;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use api::{LanePort, LaneProblem, LaneStatus, Query, RequestId, Update};
use catalog::{Item, Language, Settings};
use lane::{LaneEvent, Origin};
use model::{Command, Register};
use money::Money;
use tokio::sync::broadcast;

pub use market::{GIFT_CARD, barcode};
use store::TestStore;

/// Returns whether a command moves money, or sets a price, a weight or a count.
pub fn commits_value(command: &Command) -> bool {
    const NAMES: [&str; 16] = [
        "cash-drop",
        "close-day",
        "close-store",
        "correct-tender",
        "count-drawer",
        "count-safe",
        "custom-amount",
        "discount",
        "move-cash",
        "open-drawer",
        "override-price",
        "pay-in",
        "pay-out",
        "refund-amount",
        "set-quantity",
        "void-receipt",
    ];
    debug_assert!(NAMES.iter().all(|name| Command::NAMES.contains(name)));

    match command {
        Command::Item(model::ItemCommand::Sell {
            code,
            quantity,
            price,
            serial,
            ..
        }) => quantity.is_some() || price.is_some() || (serial.is_some() && code == "20160"),
        _ => NAMES.contains(&command.name()) || command.name().starts_with("tender"),
    }
}

type StatusEdit = Box<dyn Fn(&mut LaneStatus)>;

/// The link between a window and its lane. It records what crosses it, and can delay or fail commands.
#[derive(Default)]
pub struct TestLane {
    /// What the store opens with. It opens when it is first needed.
    settings: Settings,
    items: Vec<Item>,
    has_head_office: bool,
    open: Option<(TestStore, broadcast::Receiver<Arc<LaneEvent>>)>,
    /// Whether the machine has yet to create a store or to join one.
    is_new: bool,
    pub machine: machine::Machine,

    /// While set, commands are queued in `deferred` instead of being delivered.
    pub is_paused: bool,
    /// While set, every command fails with this problem.
    pub problem: Option<LaneProblem>,
    pub deferred: Vec<(RequestId, Command)>,
    status_edits: Vec<StatusEdit>,
    updates: Vec<Update>,

    /// The commands that were executed, in order.
    pub executed: Vec<Command>,
    /// The names of all commands and queries received, regardless of their outcome.
    pub received: Vec<&'static str>,
    /// The last code or key that a step has produced. A script types it as `$code`.
    pub code: String,
}

/// Lets a test reach the link while a window holds it.
#[derive(Clone)]
pub struct Handle(pub Rc<RefCell<TestLane>>);

impl Handle {
    pub fn new() -> Handle {
        let lane = TestLane {
            settings: market::settings(),
            items: market::items(),
            ..TestLane::default()
        };
        Handle(Rc::new(RefCell::new(lane)))
    }
}

impl LanePort for Handle {
    fn submit(&mut self, request_id: RequestId, command: Command) {
        self.0.borrow_mut().submit(request_id, command);
    }

    fn send_query(&mut self, request_id: RequestId, query: Query) {
        self.0.borrow_mut().send_query(request_id, query);
    }

    fn poll_updates(&mut self) -> Vec<Update> {
        std::mem::take(&mut self.0.borrow_mut().updates)
    }
}

impl TestLane {
    pub fn set_language(&mut self, language: Language) {
        assert!(self.open.is_none());
        self.settings.language = language;
    }

    /// Opens the store with another currency and locale. It then sells only item 10001, at this price.
    pub fn relocate(&mut self, price: Money, locale: catalog::Locale) {
        self.set_language(locale.language);
        self.settings.currency = price.currency();
        self.settings.country = locale.country;

        self.items.truncate(1);
        self.items[0].set_price(price.into());
    }

    fn open_with(&mut self, records: Vec<catalog::Record>) {
        let store = TestStore::open(records, self.has_head_office);
        let events = store.process(1).lane.store.subscribe_events();
        self.open = Some((store, events));
    }

    pub fn store(&mut self) -> TestStore {
        if self.open.is_none() {
            self.open_with(market::records(self.settings.clone(), self.items.clone()));
        }
        self.open.as_ref().expect("it has just opened").0.clone()
    }

    /// Returns the register as the lane has it, without the redactions of a view.
    pub fn register(&mut self) -> Register {
        Register::clone(&self.store().process(1).lane.store.working_register())
    }

    /// Changes the status in this view and all later ones. This is for tests of how a status is shown.
    pub fn edit_status(&mut self, edit: impl Fn(&mut LaneStatus) + 'static) {
        self.status_edits.push(Box::new(edit));
    }

    /// Sends the window the lane's view, and the events that a view does not show. Before setup, there is none.
    pub fn publish_view(&mut self) {
        if self.is_new {
            return;
        }

        let mut view = self.store().view(1);
        for edit in &self.status_edits {
            edit(&mut Arc::make_mut(&mut view).status);
        }
        self.updates.push(Update::View(view));

        let (_, events) = self.open.as_mut().expect("it has a view");
        loop {
            match events.try_recv() {
                Ok(recorded) => self.updates.extend(Update::for_event(&recorded.event)),
                Err(broadcast::error::TryRecvError::Lagged(_)) => {}
                Err(_) => return,
            }
        }
    }

    fn submit(&mut self, request_id: RequestId, command: Command) {
        self.received.push(command.name());
        if self.is_paused {
            return self.deferred.push((request_id, command));
        }
        if let Some(problem) = self.problem.clone() {
            let result = Err(problem);
            return self
                .updates
                .push(Update::CommandResult { request_id, result });
        }

        let result = self.store().execute(1, command.clone());
        if result.is_ok() {
            self.executed.push(command);
        }
        self.publish_view();
        self.updates
            .push(Update::CommandResult { request_id, result });
    }

    fn send_query(&mut self, request_id: RequestId, query: Query) {
        self.received.push(query.name());

        let reply = match self.answer_as_machine(&query) {
            Some(reply) => reply,
            None => self.store().answer(1, Origin::Window, query),
        };
        self.publish_view();
        self.updates.push(Update::Reply { request_id, reply });
    }
}
