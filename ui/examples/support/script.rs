//! Operates the window's model on a real lane, without drawing it. Tests and screenshots share these scripts.
//!
//! A script consists of text to type, mixed with the following special tokens:
//!
//! - `<Enter>` presses the named key.
//! - `{10001}` is the barcode of item 10001.
//! - `~` is a space, and `$code` is the code that the last step to produce one has left.
//! - `!NoSale` triggers the named action through its key or menu.
//! - `[save]` touches the control of a sheet that has this id or label, and `[name=Eva]` fills in a field.
//! - `@cashier`, `@supervisor` and `@manager` sign in, `@touch` shows the on-screen keys, and `@later` lets 20
//!   seconds pass.
//! - Any other word after `@` changes the lane. See [`TestLane::change`].

use std::cell::RefMut;

use api::{LanePort, Update};
use ui::commands::{Action, COMMANDS, action_for_key, command_info};

use ui::message::{Effect, Message, Sound};
use ui::payment::{MethodEntry, PaymentPanel};
use ui::state::Model;
use ui::update::update;

use super::{Handle, TestLane, barcode};

/// The first steps that say who is at the register.
const USERS: [&str; 6] = [
    "@setup",
    "@chain",
    "@nobody",
    "@cashier",
    "@supervisor",
    "@manager",
];

pub struct TestCheckout {
    pub model: Model,
    pub handle: Handle,
    pub sounds: Vec<Sound>,
    /// The number of keys pressed, excluding scanner input.
    pub keystrokes: usize,
}

impl TestCheckout {
    /// Returns a checkout that has not heard from its lane yet.
    pub fn new() -> TestCheckout {
        TestCheckout {
            model: Model::new(),
            handle: Handle::new(),
            sounds: Vec::new(),
            keystrokes: 0,
        }
    }

    /// Runs a script, after the steps of `default` unless the script starts with one of [`USERS`].
    pub fn start(self, default: &str, script: &str) -> TestCheckout {
        if USERS.iter().any(|user| script.starts_with(user)) {
            self.after(script)
        } else {
            self.after(default).after(script)
        }
    }

    /// Runs a script and returns the checkout.
    pub fn after(mut self, script: &str) -> TestCheckout {
        self.run_script(script);
        self
    }

    pub fn lane(&self) -> RefMut<'_, TestLane> {
        self.handle.0.borrow_mut()
    }

    /// Changes the lane's state, delivers the new view, and returns the result of the change.
    pub fn set<T>(&mut self, change: impl FnOnce(&mut TestLane) -> T) -> T {
        let result = change(&mut self.lane());
        self.lane().publish_view();
        self.poll_lane();
        result
    }

    pub fn wait(&mut self, ms: u64) {
        self.dispatch(Message::Clock(self.model.clock_ms + ms));
    }

    pub fn dispatch(&mut self, message: Message) {
        self.apply(message);
        self.poll_lane();
    }

    fn apply(&mut self, message: Message) {
        for effect in update(&mut self.model, message) {
            match effect {
                Effect::Submit { ticket, command } => self.handle.submit(ticket, command),
                Effect::Query { ticket, query } => self.handle.send_query(ticket, query),
                Effect::Sound(sound) => self.sounds.push(sound),
                Effect::ToggleFullscreen | Effect::Close => {}
            }
        }
    }

    /// Delivers the lane's updates in order, until there are no more.
    fn poll_lane(&mut self) {
        while !self.lane().updates.is_empty() {
            for update in self.handle.poll_updates() {
                self.apply(Message::Lane(update));
            }
        }
    }

    pub fn run_script(&mut self, script: &str) {
        for token in script.split_whitespace() {
            match token {
                "@cashier" => self.run_script("@nobody 101 <Enter> 1234 <Enter>"),
                "@supervisor" => self.run_script("@nobody 201 <Enter> 2222 <Enter>"),
                "@manager" => self.run_script("@nobody 401 <Enter> 4444 <Enter>"),
                "@touch" => self.model.by_touch = true,
                "@later" => self.wait(20_000),
                "@damaged" => {
                    self.dispatch(Message::Lane(Update::CannotStart(api::StartFault::Damaged)))
                }
                "@down" => self.dispatch(Message::Lane(Update::Disconnected)),
                "@delivery-note" => {
                    for code in self.set(TestLane::incoming_transfer).note_codes() {
                        self.run_script(&format!("{code} <Enter>"));
                    }
                }
                _ if token.starts_with('@') => self.set(|lane| lane.change(token)),
                _ => self.enter_token(token),
            }
        }
    }

    fn enter_token(&mut self, token: &str) {
        let token = &token.replace("$code", &self.lane().code);
        let between = |open, close| token.strip_prefix(open)?.strip_suffix(close);
        if let Some(step) = between('[', ']') {
            let messages = ui::sheet::script_messages(&self.model, &expand_token(step));
            let page = || self.model.sheet().map(|sheet| sheet.describe(&self.model));
            for message in messages.unwrap_or_else(|| panic!("no {token} in {:?}", page())) {
                self.dispatch(message);
            }
        } else if let Some(name) = token.strip_prefix('!') {
            let mut actions = COMMANDS.iter().map(|row| row.action);
            self.trigger(
                actions
                    .find(|action| format!("{action:?}") == name)
                    .expect(token),
            );
        } else if let Some(name) = between('<', '>') {
            let key = Message::Do(action_for_key(name).expect(token));
            if self.model.is_key_bounce(&key) {
                self.wait(ui::touch::READING_MS);
            }
            self.keystrokes += 1;
            self.dispatch(key);
        } else {
            let is_scanned = token.contains('{');
            self.keystrokes += if is_scanned { 0 } else { token.chars().count() };
            self.dispatch(Message::Typed(expand_token(token)));
        }
    }

    /// Triggers an action as a user would: by its key or through the menus.
    fn trigger(&mut self, action: Action) {
        let row = command_info(action);
        if let Some(key) = row.key {
            return self.enter_token(&format!("<{}>", key.name()));
        }
        let Some(menu) = row.menu else {
            // The action is only available as an on-screen button.
            return self.dispatch(Message::Do(action));
        };

        self.trigger(menu.action().expect("a menu that a key opens"));
        let place = match self.model.payment_panel() {
            Some(PaymentPanel::Methods { entries, .. }) => {
                entries.iter().position(|of| *of == MethodEntry::Do(action))
            }
            _ => menu.entries().position(|of| of.action == action),
        };
        let number = place.expect("the action is listed in its menu") + 1;
        self.run_script(&format!("{number} <Enter>"));
    }
}

/// Expands `{item}` to a barcode and `~` to a space.
pub fn expand_token(token: &str) -> String {
    let mut text = token.replace('~', " ");
    while let (Some(from), Some(to)) = (text.find('{'), text.find('}')) {
        let code = barcode(&text[from + 1..to]);
        text.replace_range(from..=to, &code);
    }
    text
}
