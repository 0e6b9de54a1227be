//! A headless test harness that feeds input to the model and describes the resulting state as text.
//!
//! A script consists of text to type, mixed with the following special tokens:
//!
//! - `<Enter>` presses the named key.
//! - `{10001}` is the barcode of item 10001.
//! - `~` is a space.
//! - `!NoSale` triggers the named action through its key or menu.
//! - `[save]` touches the control of a sheet that has this id or label, and `[name=Eva]` fills in a field.
//! - `@hold` makes the lane defer its responses, and `@release` delivers them.
//! - `@cut` cuts the lane off from the quorum.
//! - `@waiting` makes the store wait for another lane.
//! - `@request` adds an approval request from another lane, `@printer` attaches a printer, and `@later` lets 20
//!   seconds pass.

use expect_test::Expect;
use model::{Command, ItemCommand};
use ui::commands::{Action, COMMANDS, Menu, command_info};
use ui::keys::{KeyInput, message_for_input};
use ui::message::{Effect, Message, Sound};
use ui::panel::Panel;
use ui::payment::{MethodEntry, PaymentPanel};
use ui::state::Model;
use ui::update::update;

use crate::support;

pub struct TestCheckout {
    pub model: Model,
    lane: Box<dyn api::LanePort>,
    pub handle: support::Handle,
    pub fullscreen: usize,
    pub sounds: Vec<Sound>,
    /// The number of keys pressed, excluding scanner input.
    pub keystrokes: usize,
}

impl TestCheckout {
    pub fn new() -> TestCheckout {
        TestCheckout::with_lane(support::fake_lane())
    }

    /// Starts with a lane that has not been set up yet.
    pub fn before_setup() -> TestCheckout {
        TestCheckout::with_lane(support::unconfigured_lane())
    }

    fn with_lane((lane, handle): (Box<dyn api::LanePort>, support::Handle)) -> TestCheckout {
        let mut checkout = TestCheckout {
            model: Model::new(),
            lane,
            handle,
            fullscreen: 0,
            sounds: Vec::new(),
            keystrokes: 0,
        };
        checkout.poll_lane();
        checkout
    }

    pub fn with_cashier() -> TestCheckout {
        TestCheckout::new().after("101 <Enter> 1234 <Enter>")
    }

    pub fn with_supervisor() -> TestCheckout {
        TestCheckout::new().after("201 <Enter> 2222 <Enter>")
    }

    pub fn with_manager() -> TestCheckout {
        TestCheckout::new().after("401 <Enter> 4444 <Enter>")
    }

    /// Runs a script and returns the checkout.
    pub fn after(mut self, script: &str) -> TestCheckout {
        self.run_script(script);
        self
    }

    #[track_caller]
    pub fn assert_shows(&self, text: &str) {
        self.assert_texts(&[text]);
    }

    /// Checks that the screen contains each text. A text that starts with `!` must be absent.
    #[track_caller]
    pub fn assert_texts(&self, texts: &[&str]) {
        let screen = self.describe();
        for text in texts {
            match text.strip_prefix('!') {
                Some(text) => assert!(!screen.contains(text), "'{text}' in:\n{screen}"),
                None => assert!(screen.contains(text), "no '{text}' in:\n{screen}"),
            }
        }
    }

    /// Runs a script, then checks the screen as `assert_texts` does.
    #[track_caller]
    pub fn check_texts(&mut self, script: &str, texts: &[&str]) {
        self.run_script(script);
        self.assert_texts(texts);
    }

    /// Runs a script and checks that the screen contains `expected`.
    #[track_caller]
    pub fn then(&mut self, script: &str, expected: &str) -> &mut TestCheckout {
        self.run_script(script);
        let state = self.describe();
        assert!(state.contains(expected), "after '{script}':\n{state}");
        self
    }

    /// Returns how many requests with this name the lane has received.
    pub fn count_received(&self, name: &str) -> usize {
        let lane = self.handle.0.borrow();
        lane.received.iter().filter(|sent| **sent == name).count()
    }

    pub fn dispatch(&mut self, message: Message) {
        for effect in update(&mut self.model, message) {
            match effect {
                Effect::Submit { ticket, command } => self.lane.submit(ticket, command),
                Effect::Query { ticket, query } => self.lane.send_query(ticket, query),
                Effect::Sound(sound) => self.sounds.push(sound),
                Effect::ToggleFullscreen => self.fullscreen += 1,
                Effect::Close => {}
            }
        }
        self.poll_lane();
    }

    pub fn poll_lane(&mut self) {
        loop {
            let updates = self.lane.poll_updates();
            if updates.is_empty() {
                return;
            }
            for update in updates {
                self.dispatch(Message::Lane(update));
            }
        }
    }

    pub fn run_script(&mut self, script: &str) {
        for token in script.split_whitespace() {
            match token {
                "@hold" => self.handle.update_state(|state| state.is_paused = true),
                "@release" => self.release_deferred(),
                "@cut" => self.handle.update_state(|state| {
                    state.mode = api::Mode::Partial {
                        reachable: 2,
                        lanes: 5,
                    }
                }),
                "@waiting" => self.handle.update_state(|state| state.wait_for_lane_2()),
                "@delivery-note" => {
                    for code in support::items::incoming_transfer().note_codes() {
                        self.run_script(&format!("{code} <Enter>"));
                    }
                }
                "@request" => self.handle.update_state(|state| state.add_peer_request(2)),
                "@later" => self.dispatch(Message::Clock(self.model.clock_ms + 20_000)),
                "@printer" => self
                    .handle
                    .update_state(support::FakeLaneState::attach_printer),
                "@show" => self.handle.publish_view(),
                _ => self.enter_token(token),
            }
            self.poll_lane();
        }
    }

    /// Makes the lane process its deferred commands in order and stop deferring new ones.
    pub fn release_deferred(&mut self) {
        let mut state = self.handle.0.borrow_mut();
        state.is_paused = false;
        for (ticket, command) in std::mem::take(&mut state.deferred) {
            state.submit(ticket, command);
        }
    }

    pub fn enter_token(&mut self, token: &str) {
        if let Some(step) = token.strip_prefix('[').and_then(|t| t.strip_suffix(']')) {
            let messages = ui::sheet::script_messages(&self.model, &expand_token(step));
            for message in messages.unwrap_or_else(|| panic!("no {token} in:\n{}", self.describe()))
            {
                self.dispatch(message);
            }
            return;
        }
        if let Some(name) = token.strip_prefix('!') {
            let row = COMMANDS
                .iter()
                .find(|row| format!("{:?}", row.action) == name);
            return self.trigger(
                row.expect("the script names an action in the command table")
                    .action,
            );
        }
        let input = match token.strip_prefix('<').and_then(|t| t.strip_suffix('>')) {
            Some(name) => {
                let mut keys = COMMANDS.iter().filter_map(|row| row.key);
                self.keystrokes += 1;
                KeyInput::Key(
                    keys.find(|key| key.name() == name)
                        .expect("the key is in the command table"),
                )
            }
            None => {
                let is_scanned = token.contains('{');
                self.keystrokes += if is_scanned { 0 } else { token.chars().count() };
                KeyInput::Text(expand_token(token))
            }
        };
        if let Some(message) = message_for_input(input) {
            self.dispatch(message);
        }
    }

    /// Triggers an action as a user would: by its key or through the menus.
    fn trigger(&mut self, action: Action) {
        let row = command_info(action);
        if let Some(key) = row.key {
            return self.enter_token(&format!("<{}>", key.name()));
        }
        let opens = |menu| match menu {
            Menu::Line | Menu::More => Action::More,
            Menu::Sale => Action::SaleOptions,
            Menu::Manager => Action::Manager,
            Menu::Display => Action::DisplaySettings,
            Menu::Drawer => Action::Drawer,
            Menu::Pay => Action::OtherTenders,
            Menu::Customer => Action::Customer,
            Menu::Returns => Action::Returns,
        };
        match row.menus.first().copied() {
            Some(menu) => {
                self.trigger(opens(menu));
                let place = match self.model.payment_panel() {
                    Some(PaymentPanel::Methods { entries, .. }) => {
                        entries.iter().position(|of| *of == MethodEntry::Do(action))
                    }
                    _ => menu.entries().position(|of| of.action == action),
                };
                self.enter_token(
                    &(place.expect("the action is listed in its menu") + 1).to_string(),
                );
                self.enter_token("<Enter>");
            }
            // The action is only available as an on-screen button.
            None => self.dispatch(Message::Do(action)),
        }
    }

    fn describe_screen(&self) -> String {
        match self.model.panels.last() {
            Some(Panel::Form(form)) => {
                let field = form.current_field(self.model.locale());
                let label = field.map_or_else(String::new, |field| field.label);
                format!("{}?", label.trim_end_matches('?'))
            }
            Some(Panel::List(list)) => {
                let rows: Vec<&str> = list.rows.iter().map(|row| row.title.as_str()).collect();
                format!("{:?}: {}", list.kind, rows.join(", "))
            }
            Some(Panel::Payment(panel)) => match panel {
                PaymentPanel::Methods { entries, .. } => {
                    let labels = entries.iter().map(|entry| entry.label(&self.model));
                    format!("methods: {}", Vec::from_iter(labels).join(", "))
                }
                PaymentPanel::Number { action, .. } => format!("{action:?} number?"),
                PaymentPanel::Amount { with, .. } => format!("{} amount?", with.kind()),
                PaymentPanel::Confirm { warning, attempt } => {
                    format!("{warning:?}: {} {}?", attempt.kind(), attempt.money())
                }
                PaymentPanel::Standalone { attempt } => format!("terminal {}?", attempt.money()),
                PaymentPanel::Declined { amount, .. } => format!("declined {amount}"),
            },
            Some(Panel::Menu(menu)) => format!("{menu:?} menu"),
            Some(Panel::Receipt(of)) => {
                format!("receipt {}, back {:?}", of.found.receipt.id, of.quantities)
            }
            Some(Panel::Calibration { width }) => format!("frame of {width}"),
            Some(Panel::Pin(_)) => format!("PIN of a {:?}?", self.model.required_pin_role()),
            None => match self.model.sheet() {
                Some(sheet) => sheet.describe(&self.model),
                None => format!("{:?}", self.model.screen_state()),
            },
        }
    }

    /// Describes the model as the cashier would see it.
    pub fn describe(&self) -> String {
        let model = &self.model;
        let mut lines = vec![self.describe_screen()];
        if let Some(prompt) = &model.prompt {
            lines.push(format!("{:?}: {}", prompt.missing, prompt.description));
        }
        let marked = model.current_line().map(|line| line.number);
        for line in model.lines() {
            let mark = if marked == Some(line.number) {
                "> "
            } else {
                ""
            };
            lines.push(format!("{mark}{} {}", line.quantity, line.description));
        }
        for refused in model.refused_scans() {
            lines.push(format!("not sold: {}", refused.code));
        }
        if let Some(due) = model.balance_due() {
            lines.push(format!("due {due}"));
        }
        if let Some(receipt) = &model.receipt {
            lines.push(format!("receipt {}, change {}", receipt.id, receipt.change));
        }
        if !model.entry.is_empty() {
            lines.push(format!("typed {}", model.entry.text()));
        }
        if let Some(notice) = &model.notice {
            lines.push(format!("{:?}: {}", notice.kind, notice.message));
        }
        if !model.queued_codes().is_empty() {
            lines.push(format!("waiting {}", model.queued_codes().join(" ")));
        }
        for request in model.approval_requests() {
            lines.push(format!(
                "asked: {} ({})",
                ui::status::approval_subject(request, model.locale()),
                request.reason
            ));
        }
        lines.join("\n") + "\n"
    }
}

/// Runs the script as a signed-in cashier.
pub fn as_cashier(script: &str) -> TestCheckout {
    TestCheckout::with_cashier().after(script)
}

/// Runs the script as a signed-in supervisor.
pub fn as_supervisor(script: &str) -> TestCheckout {
    TestCheckout::with_supervisor().after(script)
}

/// Runs the script as a signed-in manager.
pub fn as_manager(script: &str) -> TestCheckout {
    TestCheckout::with_manager().after(script)
}

/// Returns the codes that were sold, in order.
pub fn sold_codes(handle: &support::Handle) -> Vec<String> {
    let state = handle.0.borrow();
    let codes = state.executed.iter().filter_map(|command| match command {
        Command::Item(ItemCommand::Scan { code, .. }) => Some(code.clone()),
        _ => None,
    });
    codes.collect()
}

/// Expands `{item}` to a barcode and `~` to a space.
pub fn expand_token(token: &str) -> String {
    let mut text = token.replace('~', " ");
    while let (Some(from), Some(to)) = (text.find('{'), text.find('}')) {
        let code = support::barcode(&text[from + 1..to]);
        text.replace_range(from..=to, &code);
    }
    text
}

pub fn check_script_on(
    mut checkout: TestCheckout,
    script: &str,
    expected: &Expect,
) -> TestCheckout {
    checkout.run_script(script);
    expected.assert_eq(&checkout.describe());
    checkout
}

/// Runs the script as a signed-in cashier and checks the resulting state.
#[track_caller]
pub fn check(script: &str, expected: Expect) -> TestCheckout {
    check_script_on(TestCheckout::with_cashier(), script, &expected)
}

/// Runs the script as a signed-in supervisor and checks the resulting state.
#[track_caller]
pub fn check_supervisor(script: &str, expected: Expect) -> TestCheckout {
    check_script_on(TestCheckout::with_supervisor(), script, &expected)
}
