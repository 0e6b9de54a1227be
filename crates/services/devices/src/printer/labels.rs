//! Sends ZPL to a label printer, which reports nothing back.

use std::io;
use std::time::Duration;

use super::PrinterAddress;
use super::address::Endpoint;
use super::connection::PrinterConnection;
use crate::DevicePort;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the printer may accept no data. It pauses while its buffer is full.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);

/// A label printer on the network, or at a USB port of this machine.
pub struct LabelPrinter(PrinterAddress);

impl LabelPrinter {
    /// Parses an address such as `192.168.1.60` or `usb:NAME`. It comes from the settings, which anyone with a browser
    /// and a manager's PIN can change, so it must not name a file.
    pub fn parse(text: &str) -> Option<LabelPrinter> {
        let address: PrinterAddress = text.parse().ok()?;
        matches!(
            address.endpoint,
            Endpoint::Port(DevicePort::Network { .. }) | Endpoint::Usb(_)
        )
        .then_some(LabelPrinter(address))
    }

    /// Blocks until the printer has accepted all of `zpl`.
    pub fn send(&self, zpl: &[u8]) -> io::Result<()> {
        let mut connection = PrinterConnection::open(&self.0, CONNECT_TIMEOUT)?;
        let sent = connection.send_some(zpl, SEND_TIMEOUT)?;
        connection.close(CONNECT_TIMEOUT);

        if sent < zpl.len() {
            return Err(io::ErrorKind::TimedOut.into());
        }
        Ok(())
    }
}
