//! Reads from and writes to a printer, with timeouts.

use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind};
use std::net::{Shutdown, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use serialport::SerialPort;

use super::PrinterAddress;
use super::address::Endpoint;
use crate::escpos::{AutomaticStatus, StatusByte};
use crate::star;
use crate::wire::{DevicePort, IO_TIMEOUT, Stream, connect_tcp, none_if_retryable};

/// An open connection to a printer.
pub(super) struct PrinterConnection {
    transport: Transport,
    /// Whether the printer has reported that the job is complete.
    finished: bool,
    /// The part of an automatic status message that has been received so far.
    partial_status: Vec<u8>,
    /// The most recent complete automatic status message.
    pub automatic_status: Option<AutomaticStatus>,
}

enum Transport {
    Tcp(TcpStream),
    Serial(Box<dyn SerialPort>),
    /// A device file, opened in non-blocking mode.
    Device(File),
    /// A regular file that stands in for a printer.
    RegularFile(File),
}

impl PrinterConnection {
    pub fn open(address: &PrinterAddress, timeout: Duration) -> io::Result<PrinterConnection> {
        let transport = match &address.endpoint {
            Endpoint::Port(DevicePort::Network { host, port }) => {
                Transport::Tcp(connect_tcp(host, *port, timeout)?)
            }
            // The defaults are 8 data bits, no parity, 1 stop bit and no flow control.
            Endpoint::Port(DevicePort::Serial { path, baud }) => {
                Transport::Serial(serialport::new(path, *baud).timeout(IO_TIMEOUT).open()?)
            }
            Endpoint::Usb(name) => {
                let path = platform::machine::usb_printers(Path::new("/")).remove(name);
                Transport::Device(open_device(&path.ok_or(ErrorKind::NotFound)?)?)
            }
            Endpoint::File(path) if address.is_regular_file() => {
                Transport::RegularFile(OpenOptions::new().create(true).append(true).open(path)?)
            }
            Endpoint::File(path) => Transport::Device(open_device(path)?),
        };
        Ok(PrinterConnection {
            transport,
            finished: false,
            partial_status: Vec::new(),
            automatic_status: None,
        })
    }

    fn stream(&mut self) -> &mut dyn Stream {
        match &mut self.transport {
            Transport::Tcp(stream) => stream,
            Transport::Serial(port) => port,
            Transport::Device(file) | Transport::RegularFile(file) => file,
        }
    }

    pub fn can_respond(&self) -> bool {
        !matches!(self.transport, Transport::RegularFile(_))
    }

    /// Sends bytes to the printer and returns how many were sent. Stops early if the printer accepts no data
    /// for `timeout`.
    pub fn send_some(&mut self, bytes: &[u8], timeout: Duration) -> io::Result<usize> {
        let mut sent = 0;
        let mut deadline = Instant::now() + timeout;
        while sent < bytes.len() {
            match none_if_retryable(self.stream().write(&bytes[sent..]))? {
                Some(0) => return Err(ErrorKind::WriteZero.into()),
                Some(written) => {
                    sent += written;
                    deadline = Instant::now() + timeout;
                }
                None if Instant::now() >= deadline => break,
                None => {}
            }
        }
        Ok(sent)
    }

    /// Waits up to `timeout` for the response to a real-time status request.
    pub fn read_status(&mut self, timeout: Duration) -> io::Result<Option<u8>> {
        let deadline = Instant::now() + timeout;
        while Instant::now() < deadline {
            if let Some(byte) = self.next_byte()?
                && StatusByte::classify(byte) == StatusByte::RealTime
            {
                return Ok(Some(byte));
            }
        }
        Ok(None)
    }

    /// Asks a Star printer for its status, and waits up to `timeout` for it.
    pub fn read_star_status(&mut self, timeout: Duration) -> io::Result<Option<AutomaticStatus>> {
        self.send_some(star::STATUS_REQUEST, timeout)?;

        let deadline = Instant::now() + timeout;
        let mut received = Vec::new();
        while star::parse_status(&received).is_none() && Instant::now() < deadline {
            received.extend(self.next_byte()?);
        }
        Ok(star::parse_status(&received))
    }

    /// Waits up to `timeout` for the printer to report that the job is complete, and returns whether it did.
    pub fn wait_until_finished(&mut self, timeout: Duration) -> io::Result<bool> {
        let deadline = Instant::now() + timeout;
        while !self.finished && Instant::now() < deadline {
            self.next_byte()?;
        }
        Ok(self.finished)
    }

    /// Processes a status byte, distinguishing the completion response from automatic status messages.
    fn handle_status_byte(&mut self, byte: u8) {
        match StatusByte::classify(byte) {
            StatusByte::Automatic => self.partial_status = vec![byte],
            StatusByte::Queued if self.partial_status.is_empty() => self.finished = true,
            StatusByte::Queued => {
                self.partial_status.push(byte);
                if let Ok(automatic_status) = self.partial_status.as_slice().try_into() {
                    self.automatic_status = Some(automatic_status);
                    self.partial_status.clear();
                }
            }
            StatusByte::RealTime | StatusByte::Other => {}
        }
    }

    /// Waits briefly for one byte.
    fn next_byte(&mut self) -> io::Result<Option<u8>> {
        let mut byte = [0];
        let Some(count) = none_if_retryable(self.stream().read(&mut byte))? else {
            return Ok(None);
        };
        if count == 0 {
            if matches!(self.transport, Transport::Tcp(_)) {
                return Err(io::Error::new(
                    ErrorKind::ConnectionReset,
                    "the printer closed the connection",
                ));
            }
            // A read of zero bytes means that the device is not readable. Sleep to avoid a busy loop.
            std::thread::sleep(IO_TIMEOUT);
            return Ok(None);
        }
        let [byte] = byte;
        self.handle_status_byte(byte);
        Ok(Some(byte))
    }

    /// Closes the connection gracefully, so that all sent data is delivered.
    pub fn close(mut self, timeout: Duration) {
        // Anything else that the printer sends is ignored.
        drop(match &mut self.transport {
            Transport::Tcp(stream) => stream.shutdown(Shutdown::Write),
            _ => self.stream().flush(),
        });
        let deadline = Instant::now() + timeout;
        while matches!(self.transport, Transport::Tcp(_)) && Instant::now() < deadline {
            if self.next_byte().is_err() {
                return;
            }
        }
    }
}

/// Opens a device in non-blocking mode. A printer that is out of paper accepts no data, so a blocking write
/// would hang.
fn open_device(path: &Path) -> io::Result<File> {
    let mut options = platform::files::nonblocking_device();
    match options.read(true).write(true).open(path) {
        // Some devices are write-only.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => options.read(false).open(path),
        opened => opened,
    }
}
