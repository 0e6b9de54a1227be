//! The live status board and its 80-column layout. Rendering is pure: it turns a state into lines of text.

use std::time::Duration;

use api::Mode;
use money::Money;

pub const WIDTH_COLUMNS: usize = 80;

/// A lane's state as shown on the board.
pub enum LaneState {
    Up(Mode),
    /// The process is running, but its API is not responding yet.
    Starting,
    Down {
        back_in: Duration,
    },
    GivenUp,
}

pub struct LaneRow {
    pub name: String,
    pub pid: Option<u32>,
    pub state: LaneState,
    pub leader: bool,
    /// Whether a robot works at this lane.
    pub robot: bool,
    pub applied: Option<u64>,
    /// The number of sales that exist only on this lane.
    pub unreplicated: u64,
    pub receipts: u64,
    pub sales_per_minute: u64,
}

pub struct HqRow {
    pub pid: Option<u32>,
    pub up: bool,
    /// Whether the store's internet connection is cut.
    pub is_cut_off: bool,
    /// The number of the store's entries that head office does not have yet.
    pub lag: Option<u64>,
    pub receipts: u64,
    /// Head office's gross sales, formatted with the currency.
    pub gross: Option<String>,
}

/// Everything that the board shows.
pub struct Board {
    pub store: String,
    pub elapsed: Duration,
    pub lanes: Vec<LaneRow>,
    pub hq: HqRow,
    /// The total of the offline card payments that have no result yet, unless it is zero.
    pub offline_cards: Option<Money>,
    /// A description of the robots' remaining work.
    pub work: Option<String>,
    /// The line that lists the keyboard shortcuts, or `None` if keys cannot be read.
    pub keys: Option<String>,
    /// Recent events with their times in seconds since the start, newest last.
    pub notes: Vec<(u64, String)>,
}

/// Renders the full board. Each line is at most [`WIDTH_COLUMNS`] columns wide.
pub fn render(board: &Board, use_color: bool) -> Vec<String> {
    let mut lines = vec![
        justify(&board.store, &format_elapsed(board.elapsed.as_secs())),
        "─".repeat(WIDTH_COLUMNS),
        format!(
            "{:<10} {:>7}  {:<22} {:>10} {:>8} {:>8} {:>7}",
            "", "pid", "state", "applied", "pending", "receipts", "per min"
        ),
    ];
    lines.extend(board.lanes.iter().map(|lane| lane_line(lane, use_color)));
    lines.push(hq_line(&board.hq, use_color));
    let cards = board.offline_cards.map(|total| {
        format!(
            " {} in offline card payments to settle ",
            format_money(total)
        )
    });
    lines.push(format!("{:─^WIDTH_COLUMNS$}", cards.unwrap_or_default()));
    let receipts: u64 = board.lanes.iter().map(|lane| lane.receipts).sum();
    let pace: u64 = board.lanes.iter().map(|lane| lane.sales_per_minute).sum();
    let mut sum = format!(
        "{} receipts, {} per minute",
        format_thousands(receipts),
        format_thousands(pace)
    );
    if let Some(work) = &board.work {
        sum += &format!("; {work}");
    }
    lines.push(justify(&sum, "* leader, Ctrl-C stops"));
    lines.extend(board.keys.iter().map(|keys| truncate(keys, WIDTH_COLUMNS)));
    for (at, text) in &board.notes {
        lines.push(truncate(
            &format!("{}  {text}", format_elapsed(*at)),
            WIDTH_COLUMNS,
        ));
    }
    lines
}

/// Renders the board as a single line, for output that is not a terminal.
pub fn render_status_line(board: &Board) -> String {
    let mut text = format_elapsed(board.elapsed.as_secs());
    for lane in &board.lanes {
        let mark = if lane.leader { "*" } else { "" };
        text += &format!(
            " | {}{mark} {}, {} receipts",
            lane.name,
            state_text(&lane.state),
            lane.receipts
        );
        if lane.unreplicated > 0 {
            text += &format!(", {} pending", lane.unreplicated);
        }
    }
    let hq = match (board.hq.up, board.hq.lag) {
        (false, None) => "down".to_owned(),
        (false, Some(lag)) => format!("down, {lag} behind"),
        (true, lag) if board.hq.is_cut_off => format!("cut off, {} behind", lag.unwrap_or(0)),
        (true, None) => "up".to_owned(),
        (true, Some(lag)) => format!("{lag} behind"),
    };
    let pace: u64 = board.lanes.iter().map(|lane| lane.sales_per_minute).sum();
    text += &format!(" | HQ {hq} | {pace} sales/min");
    if let Some(total) = board.offline_cards {
        text += &format!(" | {} in offline cards", format_money(total));
    }
    if let Some(work) = &board.work {
        text += &format!(" | {work}");
    }
    text
}

fn lane_line(lane: &LaneRow, use_color: bool) -> String {
    let mark = if lane.leader { " *" } else { "" };
    let works = lane.robot && matches!(lane.state, LaneState::Up(_));
    let robot = if works { " robot" } else { "" };
    let state = truncate(&format!("{}{mark}{robot}", state_text(&lane.state)), 22);
    format!(
        "{:<10} {:>7}  {} {:>10} {:>8} {:>8} {:>7}",
        truncate(&lane.name, 10),
        lane.pid.map_or("–".to_owned(), |pid| pid.to_string()),
        state_cell(&state, lane_color(&lane.state), use_color),
        lane.applied.map_or("–".to_owned(), format_thousands),
        format_thousands(lane.unreplicated),
        format_thousands(lane.receipts),
        format_thousands(lane.sales_per_minute),
    )
}

fn hq_line(hq: &HqRow, use_color: bool) -> String {
    let (state, color) = match (hq.up, hq.lag) {
        (false, None) => ("down".to_owned(), RED),
        (false, Some(lag)) => (format!("down, {} behind", format_thousands(lag)), RED),
        (true, lag) if hq.is_cut_off => (
            format!("cut off, {} behind", format_thousands(lag.unwrap_or(0))),
            RED,
        ),
        (true, None) => ("up".to_owned(), YELLOW),
        (true, Some(0)) => ("up to date".to_owned(), GREEN),
        (true, Some(lag)) => (format!("{} entries behind", format_thousands(lag)), YELLOW),
    };
    format!(
        "{:<10} {:>7}  {} {:>19} {:>8}",
        "HQ",
        hq.pid.map_or("–".to_owned(), |pid| pid.to_string()),
        state_cell(&state, color, use_color),
        truncate(hq.gross.as_deref().unwrap_or_default(), 19),
        format_thousands(hq.receipts),
    )
}

fn state_text(state: &LaneState) -> String {
    match state {
        LaneState::Up(Mode::Connected) => "connected".to_owned(),
        LaneState::Up(Mode::Partial { reachable, lanes }) => {
            format!("partial {reachable} of {lanes}")
        }
        LaneState::Up(Mode::Offline { .. }) => "offline".to_owned(),
        LaneState::Up(Mode::Stopped { .. }) => "STOP".to_owned(),
        LaneState::Starting => "starting".to_owned(),
        LaneState::Down { back_in } => format!("down, back in {} s", back_in.as_secs()),
        LaneState::GivenUp => "down".to_owned(),
    }
}

const GREEN: u8 = 32;
const RED: u8 = 31;
const YELLOW: u8 = 33;

fn lane_color(state: &LaneState) -> u8 {
    match state {
        LaneState::Up(Mode::Connected) => GREEN,
        LaneState::Up(Mode::Partial { .. } | Mode::Offline { .. }) | LaneState::Starting => YELLOW,
        LaneState::Up(Mode::Stopped { .. }) | LaneState::Down { .. } | LaneState::GivenUp => RED,
    }
}

fn state_cell(text: &str, color: u8, use_color: bool) -> String {
    if use_color {
        format!("\x1b[{color}m{text:<22}\x1b[0m")
    } else {
        format!("{text:<22}")
    }
}

/// Aligns two strings to the left and right ends of a line, truncating the left one if necessary.
fn justify(left: &str, right: &str) -> String {
    let left_width = WIDTH_COLUMNS.saturating_sub(right.chars().count() + 1);
    format!("{:<left_width$} {right}", truncate(left, left_width))
}

/// Truncates text to at most `columns` characters.
fn truncate(text: &str, columns: usize) -> String {
    if text.chars().count() > columns {
        text.chars()
            .take(columns.saturating_sub(1))
            .chain(['…'])
            .collect()
    } else {
        text.to_owned()
    }
}

/// Formats seconds as `m:ss` or `h:mm:ss`.
pub fn format_elapsed(seconds: u64) -> String {
    let hours = seconds / 3600;
    let minutes = seconds / 60 % 60;
    let seconds = seconds % 60;
    match hours {
        0 => format!("{minutes}:{seconds:02}"),
        _ => format!("{hours}:{minutes:02}:{seconds:02}"),
    }
}

/// Formats a number with thousands separators.
pub fn format_thousands(number: u64) -> String {
    let mut text = number.to_string();
    for place in (1..text.len().saturating_sub(2)).rev().step_by(3) {
        text.insert(place, ',');
    }
    text
}

pub fn format_money(amount: Money) -> String {
    format!(
        "{} {}",
        format_amount(&amount.to_string()),
        amount.currency()
    )
}

/// Adds thousands separators to a decimal amount.
pub fn format_amount(amount: &str) -> String {
    let (whole, rest) = amount.split_at(amount.find('.').unwrap_or(amount.len()));
    match whole.parse() {
        Ok(whole) => format!("{}{rest}", format_thousands(whole)),
        // Negative amounts are rare enough to leave without separators.
        Err(_) => amount.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lane(number: u32, state: LaneState) -> LaneRow {
        LaneRow {
            name: format!("Lane {number}"),
            pid: Some(41_000 + number),
            state,
            leader: number == 1,
            robot: number == 2,
            applied: Some(1_234_567),
            unreplicated: 0,
            receipts: 1023,
            sales_per_minute: 12,
        }
    }

    fn board() -> Board {
        let alone = Mode::Offline {
            unreplicated: 3,
            since: None,
        };
        let partial = Mode::Partial {
            reachable: 2,
            lanes: 5,
        };
        let back_in = Duration::from_millis(7400);
        Board {
            store: "Lantern Street Market".to_owned(),
            elapsed: Duration::from_secs(3725),
            lanes: vec![
                lane(1, LaneState::Up(Mode::Connected)),
                LaneRow {
                    unreplicated: 3,
                    ..lane(2, LaneState::Up(alone))
                },
                LaneRow {
                    pid: None,
                    applied: None,
                    robot: true,
                    ..lane(3, LaneState::Down { back_in })
                },
                lane(4, LaneState::Up(partial)),
                LaneRow {
                    applied: None,
                    ..lane(5, LaneState::Starting)
                },
            ],
            hq: HqRow {
                pid: Some(40_999),
                up: true,
                is_cut_off: false,
                lag: Some(1500),
                receipts: 3066,
                gross: Some("98,765.43 USD".to_owned()),
            },
            offline_cards: Some(Money::from_minor(200_000, money::Currency::USD)),
            work: Some("3,041 baskets to go".to_owned()),
            keys: Some("[w] cut internet".to_owned()),
            notes: vec![
                (
                    59,
                    "Lane 3 was killed (signal 9); restarting in 10 s.".to_owned(),
                ),
                (3720, "x".repeat(200)),
            ],
        }
    }

    #[test]
    fn renders_the_board() {
        let expected = "\
Lantern Street Market                                                    1:02:05
────────────────────────────────────────────────────────────────────────────────
               pid  state                     applied  pending receipts per min
Lane 1       41001  connected *             1,234,567        0    1,023      12
Lane 2       41002  offline robot           1,234,567        3    1,023      12
Lane 3           –  down, back in 7 s               –        0    1,023      12
Lane 4       41004  partial 2 of 5          1,234,567        0    1,023      12
Lane 5       41005  starting                        –        0    1,023      12
HQ           40999  1,500 entries behind         98,765.43 USD    3,066
─────────────── 2,000.00 USD in offline card payments to settle ────────────────
5,115 receipts, 60 per minute; 3,041 baskets to go        * leader, Ctrl-C stops
[w] cut internet
0:59  Lane 3 was killed (signal 9); restarting in 10 s.
1:02:00  xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx…";
        assert_eq!(render(&board(), false).join("\n"), expected);
    }

    #[test]
    fn renders_every_head_office_state() {
        let check = |up: bool, lag: Option<u64>, expected: &str| {
            let mut board = board();
            board.hq.up = up;
            board.hq.lag = lag;
            let lines = render(&board, false);
            let hq = lines.iter().find(|line| line.starts_with("HQ")).unwrap();
            assert!(hq.contains(&format!("  {expected}  ")), "{hq}");
        };
        check(true, Some(0), "up to date");
        check(true, Some(12), "12 entries behind");
        check(true, None, "up");
        check(false, Some(12), "down, 12 behind");
        check(false, None, "down");
    }

    #[test]
    fn no_line_is_wider_than_a_terminal() {
        for line in render(&board(), false) {
            assert!(line.chars().count() <= WIDTH_COLUMNS, "{line}");
        }
    }

    #[test]
    fn color_does_not_change_the_layout() {
        let mut text = render(&board(), true).join("\n");
        for code in ["\x1b[31m", "\x1b[32m", "\x1b[33m", "\x1b[0m"] {
            text = text.replace(code, "");
        }
        assert_eq!(text, render(&board(), false).join("\n"));
    }

    #[test]
    fn renders_a_single_status_line() {
        let mut board = board();
        board.lanes.truncate(3);
        assert_eq!(
            render_status_line(&board),
            "1:02:05 | Lane 1* connected, 1023 receipts | Lane 2 offline, 1023 receipts, 3 \
             pending | Lane 3 down, back in 7 s, 1023 receipts | HQ 1500 behind | 36 \
             sales/min | 2,000.00 USD in offline cards | 3,041 baskets to go"
        );
    }

    #[test]
    fn numbers_are_grouped() {
        for (number, expected) in [
            (0, "0"),
            (999, "999"),
            (1000, "1,000"),
            (1_234_567, "1,234,567"),
        ] {
            assert_eq!(format_thousands(number), expected);
        }
        for (amount, expected) in [
            ("0.05", "0.05"),
            ("148066.04", "148,066.04"),
            ("1000", "1,000"),
            ("-1000.00", "-1000.00"),
        ] {
            assert_eq!(format_amount(amount), expected);
        }
    }
}
