//! The demo's console output, apart from the board's layout.
//!
//! With `--json`, standard output is reserved for the final JSON object and everything else goes to standard
//! error. Write errors, such as a closed pipe, are ignored.

use std::fmt::Write as _;
use std::io::{IsTerminal, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::board::{self, Board, BoardColors};
use super::demo_dir::DemoDir;
use super::setup::DiscoveryMethod;
use super::terminal::DECLINED_ONE_IN;
use crate::sample;

/// The interval between status lines when the output is not a terminal.
pub const STATUS_LINE_INTERVAL: Duration = Duration::from_secs(5);

/// The message shown when multicast is blocked.
pub const NO_MULTICAST: &str = "Multicast is unavailable, so the lanes use known addresses.";

/// Writes the demo's messages and status board.
pub struct DemoConsole {
    json: bool,
    terminal: bool,
    colors: BoardColors,
    /// The number of board lines to overwrite on the next draw.
    drawn: AtomicUsize,
}

impl DemoConsole {
    pub fn new(json: bool) -> DemoConsole {
        let terminal = if json {
            std::io::stderr().is_terminal()
        } else {
            std::io::stdout().is_terminal()
        };
        let use_color = terminal && std::env::var_os("NO_COLOR").is_none();
        DemoConsole {
            json,
            terminal,
            colors: if use_color {
                BoardColors::Ansi
            } else {
                BoardColors::Plain
            },
            drawn: AtomicUsize::new(0),
        }
    }

    pub fn is_terminal(&self) -> bool {
        self.terminal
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

    /// Shows a progress message, but only on a terminal.
    pub fn progress(&self, text: &str) {
        if self.terminal {
            self.write(&format!("\r\x1b[2K{text}"));
        }
    }

    pub fn clear_progress(&self) {
        if self.terminal {
            self.write("\r\x1b[2K");
        }
    }

    /// Redraws the board in place, or prints a single status line if the output is not a terminal.
    pub fn board(&self, board: &Board) {
        if !self.terminal {
            return self.print_line(&board::line(board));
        }
        let lines = board::render(board, self.colors);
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

/// Returns the instructions for trying out the store.
pub fn introduction(
    folder: &DemoDir,
    lanes: u32,
    found_by: DiscoveryMethod,
    window: &str,
) -> String {
    let mut text = String::from("\n");
    text.push_str(&people());
    if !folder.has_custom_catalog() {
        text.push_str(&scan_suggestions());
    }
    let _ = writeln!(text, "Window   {window}");
    let _ = writeln!(
        text,
        "Cards    Each lane has a simulated terminal that declines one card in \
         {DECLINED_ONE_IN}."
    );
    let network = match found_by {
        DiscoveryMethod::Multicast => "The lanes find each other over mDNS.",
        DiscoveryMethod::Addresses => NO_MULTICAST,
        DiscoveryMethod::AlreadyKnown => {
            "The lanes know each other from the last run; new ones use mDNS."
        }
    };
    let _ = writeln!(text, "Network  {network}");
    let _ = writeln!(
        text,
        "Data     {} (reused by the next run)",
        folder.display_path().display()
    );
    let _ = writeln!(
        text,
        "Logs     {} and lane-N/logs",
        folder.display_path().join("logs").display()
    );
    text.push_str(&how_to_kill(lanes));
    text
}

fn people() -> String {
    let mut text = String::from("Sign in with number and PIN\n");
    let people = sample::people();
    for equals in people.chunk_by(|a, b| a.role == b.role) {
        for pair in equals.chunks(2) {
            let role = format!("{:?}", pair[0].role).to_lowercase();
            let _ = write!(text, "  {role:<12}");
            for person in pair {
                let _ = write!(
                    text,
                    "{} {}  {:<22}",
                    person.number, person.pin, person.name
                );
            }
            text.truncate(text.trim_end().len());
            text.push('\n');
        }
    }
    text.push('\n');
    text
}

fn scan_suggestions() -> String {
    let mut text = String::from("Scan, or type and press Enter\n");
    text.push_str(&suggestions(&sample::suggested_items()));
    text.push_str("\nCustomer cards and coupons work the same way\n");
    text.push_str(&suggestions(&sample::suggested_cards()));
    text.push_str("\ncrates/demo/sample/README.md has more to try, step by step.\n\n");
    text
}

fn suggestions(all: &[sample::Suggestion]) -> String {
    let line = |one: &sample::Suggestion| format!("  {:<14} {}\n", one.scan, one.shows);
    all.iter().map(line).collect()
}

fn how_to_kill(lanes: u32) -> String {
    let see = match lanes {
        1 => "",
        _ => " The other lanes keep selling, and elect a new leader if needed.",
    };
    let text = format!(
        "Try      kill -9 PID in another terminal, with a pid from the board.{see} The lane \
         restarts after 10 seconds with its open sale, and catches up.\n"
    );
    wrapped(&text, 9)
}

/// Word-wraps text to the board's width and indents the continuation lines.
fn wrapped(text: &str, indent: usize) -> String {
    let mut lines = vec![String::new()];
    for word in text.split_inclusive(' ') {
        let line = lines.last().map_or(0, |line| line.chars().count());
        if line + word.trim_end().chars().count() > board::WIDTH {
            lines.push(" ".repeat(indent));
        }
        if let Some(line) = lines.last_mut() {
            line.push_str(word);
        }
    }
    let lines: Vec<&str> = lines
        .iter()
        .map(|line| line.trim_end_matches(' '))
        .collect();
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everything_fits_the_terminal() {
        let root = tempfile::tempdir().unwrap();
        let (folder, _) = DemoDir::open(root.path(), false).unwrap();
        let text = introduction(&folder, 3, DiscoveryMethod::Multicast, "On lane 1.");
        let longest = text
            .lines()
            .filter(|line| !line.contains(folder.display_path().to_str().unwrap()));
        for line in longest {
            assert!(line.chars().count() <= board::WIDTH, "{line}");
        }
        assert!(text.contains("301 1357  Nia Fairweather"));
        assert!(text.contains("kill -9"));
    }

    #[test]
    fn wraps_text_at_spaces() {
        let text = "Try  ".to_owned() + &"word ".repeat(20);
        let lines = wrapped(&text, 5);
        let lines: Vec<&str> = lines.lines().collect();
        assert_eq!(lines.len(), 2);
        assert!(lines[1].starts_with("     word"));
    }
}
