//! Parses the user-facing syntax for a printer's address and paper options.

use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use crate::formats::{PrintMode, ROW_COLUMNS_RANGE, Roll};
use crate::wire::{DevicePort, SERIAL};

/// The conventional port for raw printing.
const RAW_PORT: u16 = 9100;
/// The prefix of a USB printer's name.
const USB: &str = "usb:";

/// The suffixes that describe the printer's paper.
const MM_58: &str = "58mm";
const COLUMNS: &str = "columns";
const NO_CUTTER: &str = "no-cutter";
/// The suffixes for printers that do not print ESC/POS text.
const IMAGE: &str = "image";
const STAR: &str = "star";

/// A receipt printer's address and paper options, such as `192.168.1.50` or `192.168.1.50,58mm,no-cutter`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrinterAddress {
    pub(super) endpoint: Endpoint,
    pub(super) roll: Roll,
}

/// Where a receipt printer is attached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Endpoint {
    Port(DevicePort),
    /// A USB printer, such as `usb:TM-T20III_X7QA012345`. See [`platform::machine::usb_printers`].
    Usb(String),
    /// A device such as `/dev/usb/lp0`, or a file that each job is appended to. A `.txt` file receives plain
    /// text, and any other file receives ESC/POS bytes.
    File(PathBuf),
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "'{0}' is not a valid printer address: use 192.168.1.50 or 192.168.1.50:9100 for a \
     network printer, /dev/usb/lp0 for USB, serial:/dev/ttyS0:9600 for a serial port, or \
     ./receipts.txt for a file. Append ,58mm for narrow paper or ,48columns for another row \
     width (32 to 64), ,no-cutter if the paper is torn off, ,star for a Star TSP100 or TSP143, \
     and ,image if accented letters are printed incorrectly"
)]
pub struct PrinterAddressError(String);

impl FromStr for PrinterAddress {
    type Err = PrinterAddressError;

    fn from_str(text: &str) -> Result<PrinterAddress, PrinterAddressError> {
        let invalid = || PrinterAddressError(text.to_owned());
        let mut address = text;
        let mut roll = Roll::WIDTH_80_MM;
        while let Some((rest, suffix)) = address.rsplit_once(',') {
            match suffix.strip_suffix(COLUMNS).map(str::parse) {
                Some(Ok(columns)) if ROW_COLUMNS_RANGE.contains(&columns) => roll.columns = columns,
                None if suffix == MM_58 => roll.columns = Roll::WIDTH_58_MM.columns,
                None if suffix == NO_CUTTER => roll.has_cutter = false,
                None if suffix == IMAGE => roll.mode = PrintMode::Image,
                None if suffix == STAR => roll.mode = PrintMode::Star,
                _ => return Err(invalid()),
            }
            address = rest;
        }
        let endpoint = parse_endpoint(address).ok_or_else(invalid)?;
        Ok(PrinterAddress { endpoint, roll })
    }
}

fn parse_endpoint(text: &str) -> Option<Endpoint> {
    if let Some(rest) = text.strip_prefix(SERIAL) {
        return DevicePort::parse_serial(rest).map(Endpoint::Port);
    }
    if let Some(name) = text.strip_prefix(USB) {
        return (!name.is_empty()).then(|| Endpoint::Usb(name.to_owned()));
    }
    if text.contains(['/', '\\']) || is_text(Path::new(text)) {
        return Some(Endpoint::File(PathBuf::from(text)));
    }
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            (host, port.parse().ok()?)
        }
        _ => (text, RAW_PORT),
    };
    DevicePort::network(host, port).map(Endpoint::Port)
}

impl fmt::Display for PrinterAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.endpoint {
            Endpoint::Port(port) => port.fmt(f)?,
            Endpoint::Usb(name) => write!(f, "{USB}{name}")?,
            Endpoint::File(path) => write!(f, "{}", path.display())?,
        }
        match self.roll.columns {
            columns if columns == Roll::WIDTH_80_MM.columns => {}
            columns if columns == Roll::WIDTH_58_MM.columns => write!(f, ",{MM_58}")?,
            columns => write!(f, ",{columns}{COLUMNS}")?,
        }
        match self.roll.mode {
            PrintMode::Text => {}
            PrintMode::Image => write!(f, ",{IMAGE}")?,
            PrintMode::Star => write!(f, ",{STAR}")?,
        }
        if self.roll.has_cutter {
            Ok(())
        } else {
            write!(f, ",{NO_CUTTER}")
        }
    }
}

impl PrinterAddress {
    /// Returns the device or file that jobs are written to, or `None` for a network printer or a
    /// USB printer that is found by its name.
    pub fn local_path(&self) -> Option<&Path> {
        match &self.endpoint {
            Endpoint::Port(DevicePort::Network { .. }) | Endpoint::Usb(_) => None,
            Endpoint::Port(DevicePort::Serial { path, .. }) => Some(Path::new(path)),
            Endpoint::File(path) => Some(path),
        }
    }

    /// Returns whether jobs are written to a text file.
    pub(super) fn is_text_file(&self) -> bool {
        matches!(&self.endpoint, Endpoint::File(path) if is_text(path))
    }

    /// Returns whether jobs are written to a regular file instead of a device.
    pub(super) fn is_regular_file(&self) -> bool {
        match &self.endpoint {
            Endpoint::File(path) => match std::fs::metadata(path) {
                Ok(found) => found.is_file(),
                Err(_) => !path.starts_with("/dev"),
            },
            _ => false,
        }
    }
}

fn is_text(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "txt")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printer_addresses_parse_and_round_trip() {
        let check = crate::wire::check_address::<PrinterAddress>;
        check("192.168.1.50", Some("192.168.1.50:9100"));
        check("192.168.1.50:9101", Some("192.168.1.50:9101"));
        check("printer.local", Some("printer.local:9100"));
        check("[fe80::1]:9100", Some("[fe80::1]:9100"));
        check("fe80::1", Some("[fe80::1]:9100"));
        check("/dev/usb/lp0", Some("/dev/usb/lp0"));
        check("printouts.txt", Some("printouts.txt"));
        check("./printouts.bin", Some("./printouts.bin"));
        check("serial:/dev/ttyUSB0", Some("serial:/dev/ttyUSB0:9600"));
        check("serial:COM3:19200", Some("serial:COM3:19200"));
        check("10.0.0.9,58mm", Some("10.0.0.9:9100,58mm"));
        check("10.0.0.9,32columns", Some("10.0.0.9:9100,58mm"));
        check(
            "/dev/usb/lp0,no-cutter,48columns",
            Some("/dev/usb/lp0,48columns,no-cutter"),
        );
        check("usb:TSP143_1,star", Some("usb:TSP143_1,star"));
        check("10.0.0.9,image,58mm", Some("10.0.0.9:9100,58mm,image"));
        check("10.0.0.9,57mm", None);
        check("10.0.0.9,8columns", None);
        check("", None);
        check("serial:", None);
        check("serial:COM3:fast", None);
        check("serial:COM3:0", None);
        check("printer:port", None);
        check("printer:0", None);
        check("two words", None);
    }
}
