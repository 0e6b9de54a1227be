//! A lane's window without the window: what is entered, and what the model then is, in words.
//!
//! A script is words to type and, in angle brackets, keys; `{10001}` is the item's barcode; `~` is a
//! space; `!NoSale` does something by its key, or by the menus in which it stands. `@hold` lets the lane keep its
//! answers, `@release` gives them, `@cut` cuts it off.

use expect_test::Expect;
use sale::Command;
use ui::commands::{Action, COMMANDS, Menu, info};
use ui::keys::{KeyInput, message};
use ui::message::{Effect, Message, Sound};
use ui::model::Model;
use ui::panel::Panel;
use ui::update::update;

use crate::support;

pub struct Bench {
    pub model: Model,
    lane: Box<dyn api::LanePort>,
    pub handle: support::Handle,
    pub fullscreen: usize,
    pub sounds: Vec<Sound>,
    /// Keys that were pressed, a scanner's own not counted.
    pub strokes: usize,
}

impl Bench {
    pub fn new() -> Bench {
        Bench::on(support::lane())
    }

    /// At a register that is no lane yet.
    pub fn first_run() -> Bench {
        Bench::on(support::new_register())
    }

    fn on((lane, handle): (Box<dyn api::LanePort>, support::Handle)) -> Bench {
        let mut bench = Bench {
            model: Model::new(),
            lane,
            handle,
            fullscreen: 0,
            sounds: Vec::new(),
            strokes: 0,
        };
        bench.listen();
        bench
    }

    pub fn signed_in() -> Bench {
        let mut bench = Bench::new();
        bench.run("101 <Enter> 1234 <Enter>");
        bench
    }

    pub fn supervisor() -> Bench {
        let mut bench = Bench::new();
        bench.run("201 <Enter> 2222 <Enter>");
        bench
    }

    pub fn manager() -> Bench {
        let mut bench = Bench::new();
        bench.run("401 <Enter> 4444 <Enter>");
        bench
    }

    pub fn take(&mut self, message: Message) {
        for effect in update(&mut self.model, message) {
            match effect {
                Effect::Submit { ticket, command } => self.lane.submit(ticket, command),
                Effect::Ask { ticket, query } => self.lane.ask(ticket, query),
                Effect::Sound(sound) => self.sounds.push(sound),
                Effect::ToggleFullscreen => self.fullscreen += 1,
                Effect::Close => {}
            }
        }
        self.listen();
    }

    pub fn listen(&mut self) {
        loop {
            let updates = self.lane.poll();
            if updates.is_empty() {
                return;
            }
            for update in updates {
                self.take(Message::Lane(update));
            }
        }
    }

    pub fn run(&mut self, script: &str) {
        for token in script.split_whitespace() {
            match token {
                "@hold" => self.handle.set(|inside| inside.held = true),
                "@release" => self.release(),
                "@cut" => self.handle.set(|inside| {
                    inside.mode = api::Mode::Partial {
                        reachable: 2,
                        lanes: 5,
                    }
                }),
                "@show" => self.handle.show(),
                _ => self.enter(token),
            }
            self.listen();
        }
    }

    /// The lane answers what it has kept, in order, and keeps nothing from now on.
    pub fn release(&mut self) {
        let mut inside = self.handle.0.borrow_mut();
        inside.held = false;
        for (ticket, command) in std::mem::take(&mut inside.kept) {
            inside.submit(ticket, command);
        }
    }

    pub fn enter(&mut self, token: &str) {
        if let Some(name) = token.strip_prefix('!') {
            let row = COMMANDS
                .iter()
                .find(|row| format!("{:?}", row.action) == name);
            return self.reach(row.expect("the script names an action of the table").action);
        }
        let input = match token.strip_prefix('<').and_then(|t| t.strip_suffix('>')) {
            Some(name) => {
                let mut keys = COMMANDS.iter().filter_map(|row| row.key);
                self.strokes += 1;
                KeyInput::Key(
                    keys.find(|key| key.name() == name)
                        .expect("the table has the key"),
                )
            }
            None => {
                let is_scanned = token.contains('{');
                self.strokes += if is_scanned { 0 } else { token.chars().count() };
                KeyInput::Text(expand(token))
            }
        };
        if let Some(message) = message(input) {
            self.take(message);
        }
    }

    /// Does something as a hand does it: by its key, or through the menus.
    fn reach(&mut self, action: Action) {
        let row = info(action);
        if let Some(key) = row.key {
            return self.enter(&format!("<{}>", key.name()));
        }
        let opens = |menu| match menu {
            Menu::Line | Menu::More => Action::More,
            Menu::Drawer => Action::Drawer,
            Menu::Day => Action::Day,
            Menu::Pay => Action::OtherWays,
            Menu::Customer => Action::Customer,
            Menu::Returns => Action::Returns,
        };
        match row.menus.first().copied() {
            Some(menu) => {
                self.reach(opens(menu));
                let place = menu.rows().position(|of| of.action == action);
                self.enter(&(place.expect("it stands in its menu") + 1).to_string());
                self.enter("<Enter>");
            }
            // A button of a screen.
            None => self.take(Message::Do(action)),
        }
    }

    fn place(&self) -> String {
        match self.model.panels.last() {
            Some(Panel::Form(form)) => {
                let field = form.field(self.model.language());
                let label = field.map_or_else(String::new, |field| field.label);
                format!("{}?", label.trim_end_matches('?'))
            }
            Some(Panel::List(list)) => {
                let rows: Vec<&str> = list.rows.iter().map(|row| row.title.as_str()).collect();
                format!("{:?}: {}", list.of, rows.join(", "))
            }
            Some(Panel::Menu(menu)) => format!("{menu:?} menu"),
            Some(Panel::Receipt(of)) => {
                format!("receipt {}, back {:?}", of.found.receipt.id, of.back)
            }
            Some(Panel::Text { title, .. }) => format!("text {title}"),
            Some(Panel::Code { code, .. }) => format!("code {code}"),
            Some(Panel::Calibration { width }) => format!("frame of {width}"),
            Some(Panel::Help) => "help".to_owned(),
            None => format!("{:?}", self.model.place()),
        }
    }

    /// The model in words, as the cashier would tell it.
    pub fn told(&self) -> String {
        let model = &self.model;
        let mut told = vec![self.place()];
        if let Some(question) = &model.question {
            told.push(format!("{:?}: {}", question.lack, question.description));
        }
        let marked = model.marked().map(|line| line.number);
        for line in model.lines() {
            let mark = if marked == Some(line.number) {
                "> "
            } else {
                ""
            };
            told.push(format!("{mark}{} {}", line.quantity, line.description));
        }
        for refused in &model.refused {
            told.push(format!("not sold: {}", refused.code));
        }
        if let Some(due) = model.rest() {
            told.push(format!("due {due}"));
        }
        if let Some(receipt) = &model.receipt {
            told.push(format!("receipt {}, change {}", receipt.id, receipt.change));
        }
        if !model.entry.is_empty() {
            told.push(format!("typed {}", model.entry.text()));
        }
        if let Some(notice) = &model.notice {
            told.push(format!("{:?}: {}", notice.kind, notice.message));
        }
        if !model.waiting().is_empty() {
            told.push(format!("waiting {}", model.waiting().join(" ")));
        }
        for asked in model.approvals() {
            told.push(format!(
                "asked: {}, {} ({})",
                asked.command, asked.about, asked.reason
            ));
        }
        told.join("\n") + "\n"
    }
}

/// The codes that were sold, in order.
pub fn sold(handle: &support::Handle) -> Vec<String> {
    let inside = handle.0.borrow();
    let codes = inside.done.iter().filter_map(|command| match command {
        Command::Scan { code, .. } => Some(code.clone()),
        _ => None,
    });
    codes.collect()
}

/// Barcodes and spaces.
pub fn expand(token: &str) -> String {
    let mut text = token.replace('~', " ");
    while let (Some(from), Some(to)) = (text.find('{'), text.find('}')) {
        let code = support::barcode(&text[from + 1..to]);
        text.replace_range(from..=to, &code);
    }
    text
}

pub fn check_in(mut bench: Bench, script: &str, expected: &Expect) -> Bench {
    bench.run(script);
    expected.assert_eq(&bench.told());
    bench
}

/// A signed-in cashier enters the script.
#[track_caller]
pub fn check(script: &str, expected: Expect) -> Bench {
    check_in(Bench::signed_in(), script, &expected)
}

/// A signed-in supervisor does.
#[track_caller]
pub fn check_supervisor(script: &str, expected: Expect) -> Bench {
    check_in(Bench::supervisor(), script, &expected)
}
