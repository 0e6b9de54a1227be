//! Describes the state after a [script](crate::support::script) as text, and checks it.

use expect_test::Expect;
use itertools::Itertools;
use model::{Command, ItemCommand};
use ui::panel::Panel;
use ui::payment::PaymentPanel;
use ui::state::MissingInput;
use ui::tiles::Tile;

pub use crate::support::script::{TestCheckout, expand_token};

/// Bread and coffee, for a total of 12.05.
pub const SALE: &str = "{10001} <Enter> {10010} <Enter>";

impl TestCheckout {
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
    pub fn check_texts(&mut self, script: &str, texts: &[&str]) -> &mut TestCheckout {
        self.run_script(script);
        self.assert_texts(texts);
        self
    }

    /// Runs a script and checks that the screen contains `expected`.
    #[track_caller]
    pub fn then(&mut self, script: &str, expected: &str) -> &mut TestCheckout {
        self.check_texts(script, &[expected])
    }

    /// Asserts how many requests with this name the lane has received.
    #[track_caller]
    pub fn assert_received(&self, name: &str, times: usize) {
        let count = self
            .lane()
            .received
            .iter()
            .filter(|sent| **sent == name)
            .count();
        assert_eq!(count, times, "{name}");
    }

    #[track_caller]
    pub fn assert_lines(&self, count: usize) {
        assert_eq!(self.model.lines().len(), count, "{}", self.describe());
    }

    #[track_caller]
    pub fn assert_no_sheet(&self) {
        assert!(self.model.sheets.is_empty());
    }

    /// Returns the products on the open tab of tiles.
    pub fn tiles(&self) -> Vec<api::ItemMatch> {
        let tiles = self.model.shown_tiles().0.into_iter();
        tiles
            .filter_map(|tile| match tile {
                Tile::Item(item) => Some(item.clone()),
                Tile::Up(_) | Tile::Category(_) => None,
            })
            .collect()
    }

    fn describe_screen(&self) -> String {
        match self.model.panels.last() {
            Some(Panel::List(list)) => {
                let mut rows = list.rows.iter().map(|row| &row.title);
                format!("{:?}: {}", list.kind, rows.join(", "))
            }
            Some(Panel::Payment(panel)) => match panel {
                PaymentPanel::Methods { entries, .. } => {
                    let mut labels = entries.iter().map(|entry| entry.label(&self.model));
                    format!("methods: {}", labels.join(", "))
                }
                PaymentPanel::Confirm { warning, attempt } => {
                    format!("{warning:?}: {} {}?", attempt.kind(), attempt.money())
                }

                PaymentPanel::Failed {
                    failure, amount, ..
                } => format!("{failure:?} {amount}"),
            },
            Some(Panel::Variants(panel)) => {
                let rows = panel.grid.rows.iter().map(|row| &row.label).join(", ");
                format!(
                    "{}: {rows} by {}",
                    panel.name,
                    panel.grid.columns.join(", ")
                )
            }
            Some(Panel::Menu(menu)) => format!("{menu:?} menu"),
            Some(Panel::Receipt(of)) => {
                if of.is_returning {
                    format!("receipt {}, back {:?}", of.found.receipt.id, of.pending)
                } else {
                    format!("looking at receipt {}", of.found.receipt.id)
                }
            }
            Some(Panel::Pin(_)) => format!("PIN of a {:?}?", self.model.required_pin_role()),
            None if let Some(amount) = self.model.standalone_request() => {
                format!("terminal {amount}?")
            }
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
            let missing = match &prompt.missing {
                MissingInput::Confirmation(check) => {
                    let item = check.item.iter().map(|(_, name)| name);
                    format!("Confirm ({})", check.doubt.iter().chain(item).join(", "))
                }
                MissingInput::Weight { unit, .. } => format!("Weight({unit:?})"),
                MissingInput::GiftCard { .. } => "GiftCard".to_owned(),
                other => format!("{other:?}"),
            };
            lines.push(format!("{missing}: {}", prompt.description));
        }
        let marked = model.current_line().map(|line| line.number);
        for model::Row { line, .. } in model.rows() {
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
        for reminder in &model.reminders {
            lines.push(format!("Reminder: {}", reminder.text));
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
                ui::status::approval_subject(request, model),
                request.reason
            ));
        }
        lines.join("\n") + "\n"
    }
}

/// Runs the script as a signed-in cashier.
pub fn as_cashier(script: &str) -> TestCheckout {
    TestCheckout::new().start("@cashier", script)
}

/// Runs the script as a signed-in supervisor.
pub fn as_supervisor(script: &str) -> TestCheckout {
    TestCheckout::new().after("@supervisor").after(script)
}

/// Runs the script as a signed-in manager.
pub fn as_manager(script: &str) -> TestCheckout {
    TestCheckout::new().after("@manager").after(script)
}

/// Returns the codes that were sold, in order.
pub fn sold_codes(checkout: &TestCheckout) -> Vec<String> {
    let state = checkout.lane();
    let codes = state.executed.iter().filter_map(|command| match command {
        Command::Item(ItemCommand::Scan { code, .. } | ItemCommand::Sell { code, .. }) => {
            Some(code.clone())
        }
        _ => None,
    });
    codes.collect()
}

/// Plays a transcript, in which each script is followed by the state that it leads to. A script after `$` starts
/// with a cashier unless it names another user, and one after `+` continues.
#[track_caller]
pub fn check(transcript: Expect) -> TestCheckout {
    let mut checkout = TestCheckout::new();
    let mut actual = String::new();
    for line in transcript.data().lines().map(str::trim) {
        match line.split_once(' ') {
            Some(("$", script)) => checkout = as_cashier(script),
            Some(("+", script)) => checkout.run_script(script),
            _ => continue,
        }
        actual += &format!("{line}\n{}", checkout.describe());
    }

    transcript.assert_eq(&actual);
    checkout
}
