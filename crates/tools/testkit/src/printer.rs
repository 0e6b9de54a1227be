//! A simulated printer. It accepts ESC/POS over TCP and records what it would have
//! printed. It can run out of paper, have its cover open, stop responding, send automatic status messages,
//! and drop the connection in the middle of a job. Like printers made for China, it starts in Kanji mode.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use encoding_rs::WINDOWS_1252;
use parking_lot::Mutex;

const EOT: u8 = 0x04;
const LF: u8 = 0x0A;
const DLE: u8 = 0x10;
const ESC: u8 = 0x1B;
const FS: u8 = 0x1C;
const GS: u8 = 0x1D;

/// How long to wait for data before checking for state changes.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The simulated printer's output and status.
#[derive(Default)]
struct State {
    /// The completed printouts as text. Barcodes are shown between `|` characters, and each horizontal strip
    /// of an image is shown in brackets.
    printouts: Vec<String>,
    /// The rows that have been printed but not cut off yet.
    uncut_output: String,
    row: String,
    drawer_pulses: usize,
    /// The number of rows left on the roll, or `None` for an endless roll.
    rows_left: Option<usize>,
    is_cover_open: bool,
    is_silent: bool,
    /// Whether automatic status messages are enabled. `last_status` is the most recent message sent.
    sends_status: bool,
    last_status: Option<[u8; 4]>,
    /// Whether Kanji mode is on. In Kanji mode, a byte of 0x80 or higher starts a two-byte character.
    is_kanji_mode: bool,
    /// The number of rows left to print before the connection is dropped. This happens only once.
    disconnect_after_rows: Option<usize>,
    is_stopping: bool,
}

impl State {
    fn is_offline(&self) -> bool {
        self.is_cover_open || self.rows_left == Some(0)
    }

    fn end_row(&mut self) {
        self.uncut_output += &std::mem::take(&mut self.row);
        self.uncut_output.push('\n');
        self.rows_left = self.rows_left.map(|left| left.saturating_sub(1));
        self.disconnect_after_rows = self
            .disconnect_after_rows
            .map(|left| left.saturating_sub(1));
    }

    /// Returns an automatic status message if the status has changed since the last one.
    fn changed_status(&mut self) -> Option<[u8; 4]> {
        let bit = |is_set: bool, bits: u8| if is_set { bits } else { 0 };
        let state = 0x10 | bit(self.is_offline(), 0x08) | bit(self.is_cover_open, 0x20);
        let report = [state, 0, bit(self.rows_left == Some(0), 0x0C), 0];
        let is_new = self.sends_status && self.last_status.replace(report) != Some(report);
        is_new.then_some(report)
    }

    /// Returns the response to DLE EOT n.
    fn real_time_status(&self, query: u8) -> u8 {
        const ALWAYS: u8 = 0b0001_0010;
        let bits = match query {
            1 if self.is_offline() => 0b0000_1000,
            2 if self.is_cover_open => 0b0000_0100,
            4 if self.rows_left == Some(0) => 0b0110_0000,
            _ => 0,
        };
        ALWAYS | bits
    }
}

/// A simulated printer that runs until it is dropped.
pub struct PrinterSimulator {
    state: Arc<Mutex<State>>,
    address: SocketAddr,
    thread: Option<JoinHandle<()>>,
}

impl PrinterSimulator {
    /// Listens on loopback. Port 0 picks any free port.
    pub fn start(port: u16) -> io::Result<PrinterSimulator> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let address = listener.local_addr()?;
        let state = Arc::new(Mutex::new(State::default()));
        let shared_state = state.clone();

        // Serve one connection at a time, like most network printers.
        let thread = std::thread::spawn(move || {
            for stream in listener.incoming() {
                if shared_state.lock().is_stopping {
                    return;
                }

                // Errors are ignored, because the client sees the failed connection.
                drop(stream.and_then(|stream| serve(stream, &shared_state)));
            }
        });

        Ok(PrinterSimulator {
            state,
            address,
            thread: Some(thread),
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the completed printouts as text.
    pub fn printouts(&self) -> Vec<String> {
        self.state.lock().printouts.clone()
    }

    /// Returns the rows that have been printed but not cut off yet.
    pub fn uncut_output(&self) -> String {
        self.state.lock().uncut_output.clone()
    }

    /// Returns how many times the drawer was opened.
    pub fn drawer_pulse_count(&self) -> usize {
        self.state.lock().drawer_pulses
    }

    /// Loads a roll with this many rows, or an endless roll if `None`.
    pub fn set_rows_left(&self, rows: Option<usize>) {
        self.state.lock().rows_left = rows;
    }

    pub fn set_cover_open(&self, is_open: bool) {
        self.state.lock().is_cover_open = is_open;
    }

    /// Sets whether the printer ignores status requests, as basic printers do.
    pub fn set_ignores_status_requests(&self, is_silent: bool) {
        self.state.lock().is_silent = is_silent;
    }

    /// Enables or disables automatic status messages (ASB).
    pub fn set_automatic_status(&self, sends_status: bool) {
        self.state.lock().sends_status = sends_status;
    }

    /// Drops the connection after this many more rows, discarding any uncut output.
    pub fn disconnect_after(&self, rows: usize) {
        self.state.lock().disconnect_after_rows = Some(rows);
    }
}

impl Drop for PrinterSimulator {
    fn drop(&mut self) {
        self.state.lock().is_stopping = true;

        // Wake the thread that is blocked in `accept`.
        drop(TcpStream::connect(self.address));
        if let Some(thread) = self.thread.take() {
            drop(thread.join());
        }
    }
}

/// Processes incoming bytes until the connection closes.
fn serve(mut stream: TcpStream, state: &Mutex<State>) -> io::Result<()> {
    stream.set_read_timeout(Some(POLL_INTERVAL))?;
    state.lock().last_status = None;
    let mut buffer = Vec::new();
    let mut bytes = [0; 512];
    let mut has_ended = false;
    loop {
        if !has_ended {
            match stream.read(&mut bytes) {
                Ok(0) => has_ended = true,
                Ok(count) => buffer.extend_from_slice(&bytes[..count]),
                Err(e) if matches!(e.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {}
                Err(error) => return Err(error),
            }
        }

        let mut state = state.lock();
        if state.is_stopping {
            return Ok(());
        }

        run_real_time_commands(&mut buffer, &mut state, &mut stream)?;
        while !state.is_offline() && print_next(&mut buffer, &mut state, &mut stream)? {
            if state.disconnect_after_rows == Some(0) {
                state.disconnect_after_rows = None;
                state.uncut_output.clear();
                return Ok(());
            }
        }
        if let Some(report) = state.changed_status() {
            stream.write_all(&report)?;
        }
        if has_ended && (buffer.is_empty() || state.is_offline()) {
            return Ok(());
        }
    }
}

/// Executes the real-time commands in the buffer and removes them from it.
fn run_real_time_commands(
    buffer: &mut Vec<u8>,
    state: &mut State,
    stream: &mut TcpStream,
) -> io::Result<()> {
    let bytes = std::mem::take(buffer);
    let mut rest = bytes.as_slice();
    while let Some((first, tail)) = rest.split_first() {
        rest = match rest {
            [DLE, EOT, query, tail @ ..] => {
                if !state.is_silent {
                    stream.write_all(&[state.real_time_status(*query)])?;
                }
                tail
            }
            [DLE, 0x14, 1, _, _, tail @ ..] => {
                state.drawer_pulses += 1;
                tail
            }
            _ => {
                buffer.push(*first);
                tail
            }
        };
    }
    Ok(())
}

/// Executes the next command or prints the next character. Returns `false` if the buffer holds no complete
/// command or character.
fn print_next(buffer: &mut Vec<u8>, state: &mut State, stream: &mut TcpStream) -> io::Result<bool> {
    let bytes = buffer.as_slice();
    let consumed = match *bytes {
        [] | [ESC | GS | DLE | FS] => return Ok(false),
        [ESC, b'@', ..] | [FS, b'.', ..] => {
            state.is_kanji_mode = bytes[0] == ESC;
            2
        }
        [ESC, b'd', rows, ..] => {
            (0..rows).for_each(|_| state.end_row());
            3
        }
        [ESC, b't' | b'a' | b'E', _, ..] | [GS, b'!' | b'h' | b'w' | b'H', _, ..] => 3,
        [ESC, b'p', _, _, _, ..] => {
            state.drawer_pulses += 1;
            5
        }
        [GS, b'V', 66, _, ..] => {
            let printout = std::mem::take(&mut state.uncut_output);
            state.printouts.push(printout);
            4
        }
        [GS, b'r', 1, ..] => {
            if !state.is_silent {
                stream.write_all(&[0])?;
            }
            3
        }
        [GS, b'k', 73, length, ref text @ ..] if text.len() >= usize::from(length) => {
            let (lane, code) = match &text[..usize::from(length)] {
                [b'{', b'C', a, b, c, rest @ ..] => (format!("{a:02}{b:02}{c:02}"), rest),
                code => (String::new(), code),
            };
            let code = String::from_utf8_lossy(code.get(2..).unwrap_or_default());
            state.row = format!("|{lane}{code}|");
            4 + usize::from(length)
        }
        [GS, b'v', b'0', 0, xl, xh, yl, yh, ref dots @ ..] => {
            let across = usize::from(u16::from_le_bytes([xl, xh]));
            let down = usize::from(u16::from_le_bytes([yl, yh]));
            if dots.len() < across * down {
                return Ok(false);
            }
            state.row = format!("[{} by {down} dots]", across * 8);
            state.end_row();
            8 + across * down
        }
        [ESC | GS, ..] => return Ok(false),
        [LF, ..] => {
            state.end_row();
            1
        }
        [0x80..=0xFF, ..] if state.is_kanji_mode => {
            state.row.push('〓');
            bytes.len().min(2)
        }
        [_, ..] => {
            let (text, _) = WINDOWS_1252.decode_without_bom_handling(&bytes[..1]);
            state.row.push_str(&text);
            1
        }
    };
    buffer.drain(..consumed);
    Ok(true)
}
