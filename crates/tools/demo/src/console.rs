//! The demo's console output. The layout of the status board is defined in the `board` module.
//!
//! With `--json`, standard output is reserved for the final JSON object and everything else goes to standard
//! error. Write errors, such as a closed pipe, are ignored.

use std::fmt::Write as _;
use std::io::{IsTerminal, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use catalog::Role;

use super::board::{self, Board};
use super::terminal::DECLINED_ONE_IN;
use harness::sample;

/// The interval between status lines when the output is not a terminal.
pub const STATUS_LINE_INTERVAL: Duration = Duration::from_secs(5);

/// The message shown when multicast is blocked.
pub const NO_MULTICAST_MESSAGE: &str =
    "Multicast is unavailable, so the lanes use known addresses.";

/// Writes the demo's messages and status board.
pub struct DemoConsole {
    json: bool,
    pub is_terminal: bool,
    use_color: bool,
    /// The number of board lines to overwrite on the next draw.
    drawn: AtomicUsize,
}

impl DemoConsole {
    pub fn new(json: bool) -> DemoConsole {
        platform::terminal::enable_escape_codes();

        let terminal = if json {
            std::io::stderr().is_terminal()
        } else {
            std::io::stdout().is_terminal()
        };
        let use_color = terminal && std::env::var_os("NO_COLOR").is_none();
        DemoConsole {
            json,
            is_terminal: terminal,
            use_color,
            drawn: AtomicUsize::new(0),
        }
    }

    fn write(&self, text: &str) {
        let _ = if self.json {
            std::io::stderr().write_all(text.as_bytes())
        } else {
            let mut out = std::io::stdout();
            out.write_all(text.as_bytes()).and_then(|()| out.flush())
        };
    }

    pub fn print_line(&self, text: &str) {
        self.write(&format!("{text}\n"));
    }

    /// Prints an indented, word-wrapped paragraph.
    pub fn print_paragraph(&self, text: &str) {
        const INDENT: usize = 6;
        self.clear_progress();
        let hanging = INDENT + text.len() - text.trim_start().len();
        self.print_line(&wrap_text(&format!("{:INDENT$}{text}", ""), hanging));
    }

    /// Shows a progress message, but only on a terminal.
    pub fn show_progress(&self, text: &str) {
        if self.is_terminal {
            self.write(&format!("\r\x1b[2K{text}"));
        }
    }

    pub fn clear_progress(&self) {
        self.show_progress("");
    }

    /// Prints the instructions. On a terminal, the logins are part of the board instead.
    pub fn print_introduction(&self, has_sample_items: bool) {
        if !self.is_terminal {
            self.print_line(&logins_text());
        }
        self.print_line(&introduction_text(has_sample_items));
    }

    /// Redraws the board in place, or prints a single status line if the output is not a terminal.
    pub fn draw_board(&self, board: &Board) {
        if !self.is_terminal {
            return self.print_line(&board::render_status_line(board));
        }
        let lines = board_with_logins(board::render(board, self.use_color));
        let before = self.drawn.swap(lines.len(), Ordering::Relaxed);
        let mut text = String::new();
        if before > 0 {
            let _ = write!(text, "\x1b[{before}A");
        }
        for line in &lines {
            let _ = writeln!(text, "\x1b[2K{line}");
        }
        // Clear the rest of the screen, since the previous board may have been longer.
        text.push_str("\x1b[0J");
        self.write(&text);
    }

    /// Leaves the board in place, so that later output appears below it.
    pub fn finish_board(&self) {
        self.drawn.store(0, Ordering::Relaxed);
    }
}

/// Adds the logins as the board's last line, where they stay in view however tall the board grows.
fn board_with_logins(mut lines: Vec<String>) -> Vec<String> {
    lines.push(logins_text());
    lines
}

fn logins_text() -> String {
    let logins = [Role::Cashier, Role::Supervisor, Role::Manager].map(|role| {
        let person = sample::employee(role);
        format!("{role:?} {}/{}", person.number, person.pin).to_lowercase()
    });
    format!("ID/PIN   {}", logins.join(", "))
}

/// Returns the instructions for trying out the store. They are short enough to fit in a 24-row terminal
/// together with the status board.
fn introduction_text(has_sample_items: bool) -> String {
    let mut text = String::new();
    if has_sample_items {
        let items = sample::suggested_items().into_iter().take(3);
        let all = items.chain(sample::suggested_cards().pop());
        for (place, one) in all.enumerate() {
            let label = if place == 0 { "Scan" } else { "" };
            let _ = writeln!(text, "{label:<8} {:<14} {}", one.scan, one.shows);
        }
    }
    let _ = writeln!(
        text,
        "Cards    Each lane has a simulated terminal that declines one card in {DECLINED_ONE_IN}.\n\
         More     node/docs/getting-started.md has more to try, step by step."
    );
    text
}

/// Word-wraps text to the board's width and indents the continuation lines.
fn wrap_text(text: &str, indent: usize) -> String {
    let mut wrapped = String::new();
    let mut line = String::new();
    for word in text.split_inclusive(' ') {
        if line.chars().count() + word.trim_end().chars().count() > board::WIDTH_COLUMNS {
            wrapped += line.trim_end_matches(' ');
            wrapped.push('\n');
            line = " ".repeat(indent);
        }
        line += word;
    }
    wrapped + line.trim_end_matches(' ')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_introduction_leaves_room_for_the_board() {
        let text = introduction_text(true);
        for line in text.lines() {
            assert!(line.chars().count() <= board::WIDTH_COLUMNS, "{line}");
        }
        // The terminal has 24 rows. The surrounding text takes 3 rows, the board takes up to 14, and the
        // cursor takes 1.
        assert!(text.lines().count() < 24 - 3 - 14, "{text}");
    }

    #[test]
    fn the_pins_stay_in_view_below_a_board_of_any_height() {
        let lines = board_with_logins(vec![String::new(); 40]);
        let last = lines.last().unwrap();
        assert!(last.contains("cashier 301/1357"), "{last}");
        assert!(last.chars().count() <= board::WIDTH_COLUMNS, "{last}");
    }

    #[test]
    fn wraps_text_at_spaces() {
        let text = "Try  ".to_owned() + &"word ".repeat(20);
        let lines = wrap_text(&text, 5);
        let lines: Vec<&str> = lines.lines().collect();
        assert_eq!(lines.len(), 2);
        assert!(lines[1].starts_with("     word"));
    }
}
