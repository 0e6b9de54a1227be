//! Drives ESC/POS and Star receipt printers. A printer can be reached over raw TCP (usually on port 9100), a serial
//! port, or a device file such as `/dev/usb/lp0`. A regular file can also stand in for a printer.
//!
//! If a printer responds to status requests, its status is checked before each job and completion is
//! confirmed afterward. A printer that never responds is assumed to have printed the job. Some printers also
//! send automatic status messages (ASB), which must not be mistaken for responses.
//!
//! Source: Epson, ESC/POS Command Reference: DLE EOT, DLE DC4, ESC p, GS r, GS a.

mod address;
mod connection;
mod labels;

use std::time::{Duration, Instant};
use std::{fmt, io};

use catalog::Language;
use i18n::printer;

pub use address::{PrinterAddress, PrinterAddressError};

use crate::escpos::{
    AutomaticStatus, DRAWER_PULSE, DRAWER_PULSE_REAL_TIME, QUEUED_STATUS_REQUEST, StatusQuery,
};
use crate::formats::PrintMode;
use crate::typeset::missing_glyphs;
use crate::{Document, escpos, missing_characters, star, text};
use connection::PrinterConnection;
pub use labels::LabelPrinter;

/// The timeouts for each step of printing.
#[derive(Clone, Copy, Debug)]
pub struct PrinterTimeouts {
    /// How long the printer may take to accept a connection.
    pub connect: Duration,
    /// How long the printer may take to report its status.
    pub status: Duration,
    /// How long the printer may take to accept the next bytes of a job.
    pub stall: Duration,
    /// How long the printer may take to finish a job after receiving it. The wait ends early if the printer
    /// reports a fault.
    pub finish: Duration,
}

impl Default for PrinterTimeouts {
    fn default() -> PrinterTimeouts {
        PrinterTimeouts {
            connect: Duration::from_secs(2),
            status: Duration::from_millis(700),
            stall: Duration::from_secs(4),
            finish: Duration::from_secs(10),
        }
    }
}

/// The reason why a print job has not been completed.
#[derive(Debug)]
pub enum PrintError {
    Unreachable {
        at: String,
        reason: String,
    },
    NotResponding {
        reason: String,
    },
    PaperOut,
    CoverOpen,
    Cutter,
    Offline,
    Stalled,
    /// The connection was lost, so it is unknown how much of the job was printed.
    ConnectionLost {
        reason: String,
    },
}

impl PrintError {
    /// Returns a message that describes the fault and how to fix it.
    pub fn localize(&self, language: Language) -> String {
        let text = match self {
            PrintError::Unreachable { .. } => printer::UNREACHABLE,
            PrintError::NotResponding { .. } => printer::CONNECTION_FAILING,
            PrintError::ConnectionLost { .. } => printer::LOST,
            PrintError::PaperOut => printer::PAPER_OUT,
            PrintError::CoverOpen => printer::COVER_OPEN,
            PrintError::Cutter => printer::CUTTER,
            PrintError::Offline => printer::OFFLINE,
            PrintError::Stalled => printer::STALLED,
        };
        text.localize(language).to_owned()
    }
}

/// Formats the error for a log. Unlike [`PrintError::localize`], this includes the technical cause.
impl fmt::Display for PrintError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.localize(Language::English))?;
        match self {
            PrintError::Unreachable { at, reason } => write!(f, " ({at}: {reason})"),
            PrintError::NotResponding { reason } | PrintError::ConnectionLost { reason } => {
                write!(f, " ({reason})")
            }
            _ => Ok(()),
        }
    }
}

impl std::error::Error for PrintError {}

/// A print job that has been partly sent.
struct PartialJob {
    number: u64,
    /// The number of bytes sent so far.
    sent: usize,
    /// Whether the printer is expected to confirm completion.
    expects_confirmation: bool,
}

/// A client for one printer. All calls block, and jobs are printed one at a time.
pub struct Printer {
    address: PrinterAddress,
    timeouts: PrinterTimeouts,
    /// The unfinished job and its connection. The connection is held only during a job, because the printer
    /// may be shared.
    in_progress: Option<(PrinterConnection, PartialJob)>,
    /// Whether the printer confirms that a job is complete. The client finds this out during the first job.
    confirms_completion: bool,
}

impl Printer {
    pub fn new(address: PrinterAddress, timeouts: PrinterTimeouts) -> Printer {
        Printer {
            address,
            timeouts,
            in_progress: None,
            confirms_completion: true,
        }
    }

    /// Prints a document. After a failure, calling this again with the same `number` resumes where the
    /// printer stopped. The job starts over only after [`PrintError::ConnectionLost`].
    pub fn print(&mut self, number: u64, document: &Document) -> Result<(), PrintError> {
        let in_progress = self.in_progress.take();
        let (mut connection, mut job) = match in_progress.filter(|(_, job)| job.number == number) {
            Some(in_progress) => in_progress,
            None => {
                let mut connection = self.connect()?;
                let responds = self
                    .check_ready(&mut connection)
                    .map_err(before_job_started)?;
                let expects_confirmation = responds && self.confirms_completion;
                let job = PartialJob {
                    number,
                    sent: 0,
                    expects_confirmation,
                };
                (connection, job)
            }
        };
        match self.send_job(&mut connection, &mut job, document) {
            Ok(()) => {
                connection.close(self.timeouts.status);
                Ok(())
            }
            Err(lost @ PrintError::ConnectionLost { .. }) => Err(lost),
            Err(error) => {
                self.in_progress = Some((connection, job));
                Err(error)
            }
        }
    }

    /// Returns the characters in a document that cannot be printed because this machine has no font for them.
    pub fn missing_characters(&self, document: &Document) -> String {
        let text = text::render(document, self.address.roll.columns);
        match self.address.roll.mode {
            _ if self.address.is_text_file() => String::new(),
            PrintMode::Text => missing_characters(&text),
            PrintMode::Image | PrintMode::Star => missing_glyphs(&text),
        }
    }

    /// Returns whether the job with this number is partly printed and will be resumed.
    pub fn is_in_progress(&self, number: u64) -> bool {
        matches!(&self.in_progress, Some((_, job)) if job.number == number)
    }

    /// Opens the cash drawer attached to the printer. With ESC/POS, this works even while the printer cannot
    /// print.
    pub fn open_drawer(&mut self) -> Result<(), PrintError> {
        if self.address.is_regular_file() {
            return Ok(());
        }
        let is_star = self.address.roll.mode == PrintMode::Star;
        if let Some((connection, _)) = &mut self.in_progress {
            // Star has no real-time command, and any other would be read as part of the image.
            if is_star {
                return Err(PrintError::Stalled);
            }
            let sent = connection.send_some(&DRAWER_PULSE_REAL_TIME, self.timeouts.status);
            return match sent? {
                0 => Err(PrintError::Stalled),
                _ => Ok(()),
            };
        }
        let mut connection = self.connect()?;
        let pulse = if is_star {
            star::DRAWER_PULSE
        } else {
            match self.query_status(&mut connection, StatusQuery::Printer)? {
                Some(state) if is_offline(state) => &DRAWER_PULSE_REAL_TIME,
                _ => &DRAWER_PULSE,
            }
        };
        if connection.send_some(pulse, self.timeouts.stall)? == 0 {
            return Err(PrintError::Stalled);
        }
        connection.close(self.timeouts.status);
        Ok(())
    }

    fn connect(&self) -> Result<PrinterConnection, PrintError> {
        PrinterConnection::open(&self.address, self.timeouts.connect).map_err(|error| {
            PrintError::Unreachable {
                at: self.address.to_string(),
                reason: error.to_string(),
            }
        })
    }

    /// Sends a real-time status request. Returns `None` if the printer does not respond.
    fn query_status(
        &self,
        connection: &mut PrinterConnection,
        query: StatusQuery,
    ) -> Result<Option<u8>, PrintError> {
        if !connection.can_respond() {
            return Ok(None);
        }
        let sent = connection.send_some(&query.to_bytes(), self.timeouts.status);
        // A printer with a full buffer does not even accept the request.
        if sent? == 0 {
            return Ok(None);
        }
        Ok(connection.read_status(self.timeouts.status)?)
    }

    /// Fails if the printer cannot print. Otherwise, returns whether it responds to ESC/POS status requests.
    fn check_ready(&self, connection: &mut PrinterConnection) -> Result<bool, PrintError> {
        if self.address.roll.mode == PrintMode::Star && connection.can_respond() {
            let status = connection.read_star_status(self.timeouts.status)?;
            return check_automatic_status(status).map(|()| false);
        }

        self.check_status(connection)
    }

    /// Asks for the ESC/POS status, and fails if the printer cannot print. Returns whether it responded.
    fn check_status(&self, connection: &mut PrinterConnection) -> Result<bool, PrintError> {
        const PAPER_END: u8 = 0b0110_0000;
        const COVER_OPEN: u8 = 0b0000_0100;
        const CUTTER: u8 = 0b0000_1000;

        let Some(state) = self.query_status(connection, StatusQuery::Printer)? else {
            return check_automatic_status(connection.automatic_status).map(|()| false);
        };

        let mut has = |query, bits: u8| {
            let response = self.query_status(connection, query);
            response.map(|byte| byte.unwrap_or(0) & bits != 0)
        };
        if has(StatusQuery::Paper, PAPER_END)? {
            return Err(PrintError::PaperOut);
        }
        if !is_offline(state) {
            return Ok(true);
        }
        if has(StatusQuery::OfflineCause, COVER_OPEN)? {
            return Err(PrintError::CoverOpen);
        }
        if has(StatusQuery::Error, CUTTER)? {
            return Err(PrintError::Cutter);
        }
        Err(PrintError::Offline)
    }

    /// Sends the rest of a job and waits until it is printed.
    fn send_job(
        &mut self,
        connection: &mut PrinterConnection,
        job: &mut PartialJob,
        document: &Document,
    ) -> Result<(), PrintError> {
        let roll = self.address.roll;
        let mut bytes = if self.address.is_text_file() {
            text::render(document, roll.columns).into_bytes()
        } else if roll.mode == PrintMode::Star {
            star::render(document, roll)
        } else {
            escpos::render(document, roll)
        };
        if job.expects_confirmation {
            bytes.extend(QUEUED_STATUS_REQUEST);
        }
        while job.sent < bytes.len() {
            match connection.send_some(&bytes[job.sent..], self.timeouts.stall)? {
                0 => return Err(PrintError::Stalled),
                sent => job.sent += sent,
            }
        }
        if job.expects_confirmation {
            self.wait_for_completion(connection)
        } else {
            Ok(())
        }
    }

    /// Waits until the printer confirms completion or reports a fault.
    fn wait_for_completion(
        &mut self,
        connection: &mut PrinterConnection,
    ) -> Result<(), PrintError> {
        let deadline = Instant::now() + self.timeouts.finish;
        loop {
            if connection.wait_until_finished(self.timeouts.status)? {
                return Ok(());
            }
            let responds = self.check_status(connection)?;
            if Instant::now() < deadline {
                continue;
            }
            if !responds {
                let reason = "the printer stopped responding".to_owned();
                return Err(PrintError::ConnectionLost { reason });
            }
            // The printer is ready but has not confirmed completion in time. Assume that it never does, and
            // stop asking for confirmation.
            self.confirms_completion = false;
            return Ok(());
        }
    }
}

/// Returns whether a response to [`StatusQuery::Printer`] has the offline bit set.
fn is_offline(state: u8) -> bool {
    state & 0b0000_1000 != 0
}

/// Fails if an automatic status message says that the printer cannot print.
fn check_automatic_status(status: Option<AutomaticStatus>) -> Result<(), PrintError> {
    const OFFLINE: u8 = 0b0000_1000;
    const COVER_OPEN: u8 = 0b0010_0000;
    const CUTTER: u8 = 0b0000_1000;
    const PAPER_END: u8 = 0b0000_1100;

    let [state, error, paper, _] = status.unwrap_or_default();
    let faults = [
        (paper & PAPER_END, PrintError::PaperOut),
        (state & COVER_OPEN, PrintError::CoverOpen),
        (error & CUTTER, PrintError::Cutter),
        (state & OFFLINE, PrintError::Offline),
    ];
    match faults.into_iter().find(|(bits, _)| *bits != 0) {
        Some((_, fault)) => Err(fault),
        None => Ok(()),
    }
}

impl From<io::Error> for PrintError {
    fn from(error: io::Error) -> PrintError {
        PrintError::ConnectionLost {
            reason: error.to_string(),
        }
    }
}

/// Reports a lost connection as `NotResponding`. Use this only before the job has started, when nothing can
/// have been printed yet.
fn before_job_started(fault: PrintError) -> PrintError {
    match fault {
        PrintError::ConnectionLost { reason } => PrintError::NotResponding { reason },
        other => other,
    }
}
