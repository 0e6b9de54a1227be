//! A store of real lane processes, and checkout windows that run without a display.
//!
//! A [`TestWindow`] uses the same connection as `lanemesh window`. It receives real pointer and key events,
//! and reads the screen through AccessKit. Every frame is checked for technical details.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, Instant};

use api::{LanePort, LaneView, Query, RequestId, Update};
use catalog::Settings;
use derive_more::{Deref, DerefMut};
use harness::processes::Process;
use testkit::printer::PrinterSimulator;
use testkit::wording::assert_plain;

use devices::nexo::Simulator;
use egui::{Event, pos2};
use itertools::Itertools;
use lane_http::{Authorization, LaneClient};
use model::Command;
use tempfile::TempDir;
use ui::checkout::Checkout;
use ui::contents::{ScreenElement, find_target};
use ui::headless::{HeadlessScreen, SCREEN_SIZE, key_events, save_png, touch_events};
use ui::state::Model;
use ui::touch::READING_MS;

use crate::common::*;

pub const OWNER_PIN: &str = "2580";
const FRAME_INTERVAL: Duration = Duration::from_millis(15);
const WAIT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long an input waits for the lane's responses. A lane that is down or busy takes longer, and the test
/// then continues without them.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// A test store. Its registers are numbered from 1.
#[derive(Deref, DerefMut)]
pub struct TestStore(Store);

impl TestStore {
    pub fn start(registers: usize) -> TestStore {
        TestStore(block_on(start_store(registers, false)))
    }

    /// Starts a store with all of the sample data.
    pub fn start_full(registers: usize) -> TestStore {
        TestStore(block_on(start_full_store(registers, false)))
    }

    /// Starts a store whose first register has a printer and a card terminal.
    pub fn start_with_devices(registers: usize) -> (TestStore, TestDevices) {
        let mut store = TestStore::start(registers);
        let devices = TestDevices::start();
        store.attach(1, &devices);
        (store, devices)
    }

    pub fn wait_replicated(&self) {
        block_on(self.0.wait_replicated());
    }

    pub fn lane(&self, number: usize) -> &Lane {
        &self.lanes[number - 1]
    }

    pub fn window(&self, number: usize) -> TestWindow {
        let mut window = TestWindow::open(&self.lane(number).dir);
        window.wait_until("the lane's view", |model| model.view.is_some());
        window
    }

    /// Kills a lane with SIGKILL.
    pub fn kill(&mut self, number: usize) {
        self.lanes[number - 1].kill();
    }

    /// Kills a lane once lane 1 holds its whole journal. With a single voter, a lane's status does not tell whether
    /// its open sale has reached a peer.
    pub fn kill_once_copied(&mut self, number: usize) {
        self.wait_replicated();

        let options = ["--lane", &number.to_string()];
        let length = |holder| {
            self.lane(holder)
                .run_cli("export", &options)
                .lines()
                .count()
        };
        block_on(wait_until("the replica", async || {
            length(1) == length(number)
        }));

        self.kill(number);
    }

    /// Kills a lane if it is running, and starts it with these command-line options.
    pub fn restart(&mut self, number: usize, options: &[&str]) {
        self.kill(number);
        block_on(self.lanes[number - 1].reopen(options));
    }

    /// Restarts a lane with a simulated printer and terminal.
    pub fn attach(&mut self, number: usize, devices: &TestDevices) {
        let printer = devices.printer_address();
        let terminal = format!("POI-1@{}", devices.terminal.address());
        self.restart(number, &["--printer", &printer, "--terminal", &terminal]);
    }

    /// Imports a file, such as `items` or `promotions`.
    pub fn import(&self, kind: &str, text: &str) {
        block_on(self.lane(1).import(kind, text));
        self.wait_replicated();
    }

    /// Imports the sample store's settings with a change.
    pub fn change_settings(&self, change: impl FnOnce(&mut Settings)) {
        let sample = sample::file_text("settings");
        let mut settings: Settings = toml::from_str(sample).expect("the sample settings");
        change(&mut settings);
        self.import("settings", &toml::to_string(&settings).expect("TOML"));
    }
}

/// Starts the lane process of an installed register, with additional options.
pub fn start_supervised(dir: &Path, options: &[&str]) -> Process {
    let mut program = lanemesh_command();
    program.env(overrides::ENV_VAR, overrides::FAST);
    program.args(["lane", path_str(dir), "--supervised"]);
    program.args(options);
    spawn(program, dir)
}

/// A register that starts from an empty folder, as it does on a store's first day.
pub struct NewRegister {
    pub dir: PathBuf,
    _process: Process,
    _parent: TempDir,
}

impl NewRegister {
    pub fn start(options: &[&str]) -> NewRegister {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let dir = parent.path().join("register");
        NewRegister {
            _process: start_supervised(&dir, options),
            dir,
            _parent: parent,
        }
    }

    pub fn window(&self) -> TestWindow {
        TestWindow::open(&self.dir)
    }
}

/// Returns a client that acts as the owner of a store that was set up in the window.
pub fn owner_client(dir: &Path) -> LaneClient {
    let owner = Authorization::Manager("1".into(), model::Pin(OWNER_PIN.to_owned()));
    LaneClient::from_dir(dir)
        .expect("the lane is running")
        .with_authorization(owner)
}

/// A simulated network printer and card terminal.
pub struct TestDevices {
    pub printer: PrinterSimulator,
    pub terminal: Simulator,
}

impl TestDevices {
    /// Starts devices whose terminal approves every card.
    pub fn start() -> TestDevices {
        TestDevices {
            printer: start_printer(),
            terminal: approving_terminal(),
        }
    }

    pub fn printer_address(&self) -> String {
        self.printer.address().to_string()
    }

    /// Waits for a printout that contains `text`, and returns the newest one.
    #[track_caller]
    pub fn wait_for_printout(&self, text: &str) -> String {
        let find = || {
            self.printer
                .printouts()
                .into_iter()
                .rfind(|printout| printout.contains(text))
        };
        let Some(printout) = poll_blocking(WAIT_TIMEOUT, find) else {
            panic!(
                "'{text}' was not printed:\n{}",
                self.printer.printouts().join("\n")
            );
        };
        printout
    }
}

/// The names of a window's commands and queries.
#[derive(Default)]
struct Requests {
    pending: BTreeMap<RequestId, &'static str>,
    succeeded: BTreeSet<&'static str>,
}

/// A connection that records which requests have no response yet, and which have succeeded.
struct TrackedLane {
    lane: Box<dyn LanePort>,
    requests: Rc<RefCell<Requests>>,
}

impl LanePort for TrackedLane {
    fn submit(&mut self, request_id: RequestId, command: Command) {
        self.requests
            .borrow_mut()
            .pending
            .insert(request_id, command.name());
        self.lane.submit(request_id, command);
    }

    fn send_query(&mut self, request_id: RequestId, query: Query) {
        self.requests
            .borrow_mut()
            .pending
            .insert(request_id, query.name());
        self.lane.send_query(request_id, query);
    }

    fn poll_updates(&mut self) -> Vec<Update> {
        let updates = self.lane.poll_updates();
        let mut requests = self.requests.borrow_mut();
        for update in &updates {
            let (request_id, has_succeeded) = match update {
                Update::CommandResult { request_id, result } => (request_id, result.is_ok()),
                Update::Reply { request_id, reply } => (request_id, reply.is_ok()),
                _ => continue,
            };
            let name = requests.pending.remove(request_id);
            if has_succeeded {
                requests.succeeded.extend(name);
            }
        }
        updates
    }
}

pub struct TestWindow {
    checkout: Checkout,
    screen: HeadlessScreen,
    elements: Vec<ScreenElement>,
    requests: Rc<RefCell<Requests>>,
    pub response_timeout: Duration,
    opened: Instant,
    /// The time that the window's clock has skipped.
    skipped: Duration,
}

impl TestWindow {
    /// Opens a window for the lane in `dir`. Dropping it is like killing the window's process.
    pub fn open(dir: &Path) -> TestWindow {
        let screen = HeadlessScreen::open();
        let requests = Rc::default();
        let lane = TrackedLane {
            lane: node::connect_window(&RUNTIME, dir, None, &screen.context),
            requests: Rc::clone(&requests),
        };
        let mut window = TestWindow {
            checkout: Checkout::new(Box::new(lane), ui::sound::Speaker::silent()),
            screen,
            elements: Vec::new(),
            requests,
            response_timeout: RESPONSE_TIMEOUT,
            opened: Instant::now(),
            skipped: Duration::ZERO,
        };
        window.wait("the lane", |window| {
            window.model().screen_state() != ui::commands::ScreenState::Starting
        });
        window.input(Vec::new());
        window
    }

    fn frame(&mut self, events: Vec<Event>) {
        self.screen.input.time = Some((self.opened.elapsed() + self.skipped).as_secs_f64());
        self.screen.draw(events, |ui| self.checkout.show(ui));

        let shown = self.screen.elements();
        for element in &shown {
            if !self.elements.contains(element) {
                assert_plain(&element.label);
            }
        }
        self.elements = shown;
    }

    /// Delivers events, and then draws frames until the lane has responded to everything that they caused.
    fn input(&mut self, events: Vec<Event>) -> &mut TestWindow {
        self.frame(events);
        let started = Instant::now();
        while !self.requests.borrow().pending.is_empty()
            && started.elapsed() < self.response_timeout
        {
            std::thread::sleep(FRAME_INTERVAL);
            self.frame(Vec::new());
        }
        self.requests.borrow_mut().pending.clear();
        self.frame(Vec::new());
        self
    }

    /// Waits for a touch target with exactly this label, and touches it.
    #[track_caller]
    pub fn tap_exactly(&mut self, label: &str) -> &mut TestWindow {
        self.wait(label, |window| {
            find_target(&window.elements, label).is_some_and(|target| target.label == label)
        })
        .tap(label)
    }

    /// Advances the window's clock without waiting. The lane's clock is not affected.
    pub fn skip(&mut self, time: Duration) -> &mut TestWindow {
        self.skipped += time;
        self.frame(Vec::new());
        self
    }

    /// Waits for a touch target with this label, and touches its center.
    #[track_caller]
    pub fn tap(&mut self, label: &str) -> &mut TestWindow {
        self.wait(&format!("a touch target '{label}'"), |window| {
            window.has_target(label)
        });
        self.skip(Duration::from_millis(READING_MS));
        let Some(target) = find_target(&self.elements, label) else {
            panic!("'{label}' disappeared from:\n{}", self.text());
        };
        let [moved, pressed, released] = touch_events(pos2(target.x, target.y));
        self.frame(vec![moved, pressed]);
        self.input(vec![released])
    }

    #[track_caller]
    pub fn open_from_manager_menu(&mut self, label: &str) -> &mut TestWindow {
        self.tap("More").tap("Manager").tap(label)
    }

    /// Types on the on-screen keypad or keyboard.
    #[track_caller]
    pub fn type_by_touch(&mut self, text: &str) -> &mut TestWindow {
        for character in text.chars() {
            let key = match character {
                ' ' => self.model().localize("space").to_owned(),
                _ => character.to_string(),
            };
            if !self.has_target(&key) {
                self.tap(self.model().localize("shift"));
            }
            self.tap(&key);
        }
        self
    }

    /// Presses a key, such as `F12`, `Enter`, `Escape`, `Ctrl+P` or `Shift+Tab`.
    pub fn key(&mut self, name: &str) -> &mut TestWindow {
        // A key that is pressed again at once counts only once.
        let events = key_events(name);
        let messages = ui::keys::decode_events(&events);
        if messages
            .iter()
            .any(|message| self.model().is_key_bounce(message))
        {
            self.skip(Duration::from_millis(READING_MS));
        }
        self.input(events)
    }

    /// Types on the physical keyboard.
    pub fn type_text(&mut self, text: &str) -> &mut TestWindow {
        self.input(vec![Event::Text(text.to_owned())])
    }

    /// Types text followed by Enter, as a scanner does.
    pub fn scan(&mut self, code: &str) -> &mut TestWindow {
        self.type_text(code).key("Enter")
    }

    /// Signs in the sample store's first employee with this role, by keyboard.
    #[track_caller]
    pub fn sign_in(&mut self, role: Role) -> &mut TestWindow {
        let employee = sample::employee(role);
        self.scan(&employee.number).scan(&employee.pin);
        self.wait_for_role(role)
    }

    #[track_caller]
    pub fn wait_for_role(&mut self, role: Role) -> &mut TestWindow {
        self.wait_until("the sign-in", |model| model.signed_in_role() == Some(role))
    }

    /// Returns all text on screen, one element per line.
    pub fn text(&self) -> String {
        let elements = self.elements.iter();
        let texts = elements.flat_map(|element| [&element.label, &element.value]);
        texts.filter(|text| !text.is_empty()).join("\n")
    }

    /// Returns the join code or recovery key on screen.
    pub fn shown_code(&self) -> String {
        let is_code =
            |line: &&str| line.len() >= 19 && line.split('-').all(|group| group.len() == 4);
        self.text()
            .lines()
            .find(is_code)
            .expect("a code")
            .to_owned()
    }

    pub fn sees(&self, text: &str) -> bool {
        self.text().contains(text)
    }

    pub fn has_target(&self, label: &str) -> bool {
        find_target(&self.elements, label).is_some()
    }

    /// Returns whether a command or query with this name has succeeded.
    pub fn has_executed(&self, name: &str) -> bool {
        self.requests.borrow().succeeded.contains(name)
    }

    pub fn model(&self) -> &Model {
        self.checkout.model()
    }

    pub fn view(&self) -> &LaneView {
        self.model().view.as_deref().expect("the lane has started")
    }

    #[track_caller]
    pub fn wait_for(&mut self, text: &str) -> &mut TestWindow {
        self.wait(&format!("'{text}'"), |window| window.sees(text))
    }

    #[track_caller]
    pub fn wait_until_gone(&mut self, text: &str) -> &mut TestWindow {
        self.wait(&format!("'{text}' to disappear"), |window| {
            !window.sees(text)
        })
    }

    #[track_caller]
    pub fn wait_until(
        &mut self,
        description: &str,
        condition: impl Fn(&Model) -> bool,
    ) -> &mut TestWindow {
        self.wait(description, |window| condition(window.model()))
    }

    #[track_caller]
    pub fn wait_for_view(&mut self, description: &str, condition: impl Fn(&LaneView) -> bool) {
        self.wait_until(description, |model| {
            model.view.as_deref().is_some_and(&condition)
        });
    }

    #[track_caller]
    pub fn wait_for_receipt(&mut self) {
        self.wait_until("the receipt", |model| model.receipt.is_some());
    }

    #[track_caller]
    fn wait(
        &mut self,
        description: &str,
        condition: impl Fn(&TestWindow) -> bool,
    ) -> &mut TestWindow {
        let started = Instant::now();
        while !condition(self) {
            let is_in_time = started.elapsed() < WAIT_TIMEOUT;
            assert!(
                is_in_time,
                "timed out waiting for {description}. The screen shows:\n{}",
                self.text()
            );
            std::thread::sleep(FRAME_INTERVAL);
            self.frame(Vec::new());
        }
        self
    }

    /// Saves the screen as `NAME.png` in the folder that `LANEMESH_SCREENSHOTS` names, if it is set.
    pub fn screenshot(&mut self, name: &str) -> &mut TestWindow {
        let Some(dir) = std::env::var_os("LANEMESH_SCREENSHOTS").map(PathBuf::from) else {
            return self;
        };

        std::fs::create_dir_all(&dir).expect("the folder can be created");
        let picture = self.screen.screenshot(SCREEN_SIZE);
        save_png(&dir.join(format!("{name}.png")), &picture).expect("the file is writable");
        self
    }
}
