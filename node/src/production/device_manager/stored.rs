//! The devices that were set up in the window, as stored in the data directory.
//!
//! Invariant: a stored address is a network address or names a printer port or a serial port. Only the command
//! line can make a lane write to any other file.

use api::{DeviceKind, PrinterKind, PrinterSetup, ScaleSetup};
use devices::printer::PrinterAddress;
use devices::scale::ScaleAddress;
use i18n::{Text, device};
use providers::{DiskError, SharedDisk};
use serde::{Deserialize, Serialize};

use super::discover::{is_printer_port, is_serial_port};
use crate::production::terminal::TerminalConfig;

const FILE_NAME: &str = "devices.json";

const ADDRESS_BYTES_MAX: usize = 200;

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StoredDevices {
    pub printer: Option<PrinterSetup>,
    pub terminal: Option<TerminalConfig>,
    pub scale: Option<ScaleSetup>,
}

impl StoredDevices {
    /// Reads the file. A corrupt file is quarantined, so that the lane starts and a manager can set the devices
    /// up again.
    pub fn read(disk: &SharedDisk) -> Result<StoredDevices, DiskError> {
        let Some(bytes) = storage::read_checked(disk.as_ref(), FILE_NAME)? else {
            return Ok(StoredDevices::default());
        };
        serde_json::from_slice(&bytes).or_else(|_| {
            let kept = disk.quarantine(FILE_NAME)?;
            tracing::error!(kept, "the device setup is corrupt");
            Ok(StoredDevices::default())
        })
    }

    pub fn write(&self, disk: &SharedDisk) -> Result<(), DiskError> {
        let bytes = serde_json::to_vec_pretty(self).expect("plain data always encodes");
        storage::write_checked(disk.as_ref(), FILE_NAME, &bytes)
    }

    /// Checks the address of the printer or the scale. A terminal's provider checks its own.
    pub fn validate(&self, kind: DeviceKind) -> Result<(), Text> {
        match (kind, &self.printer, &self.scale) {
            (DeviceKind::Printer, Some(printer), _) if printer_address(printer).is_none() => {
                Err(device::INVALID_PRINTER)
            }
            (DeviceKind::Scale, _, Some(scale)) if scale_address(scale).is_none() => {
                Err(device::INVALID_SCALE)
            }
            _ => Ok(()),
        }
    }

    /// Describes a device for the audit trail, without its secrets.
    pub fn describe(&self, kind: DeviceKind) -> Option<String> {
        match kind {
            DeviceKind::Printer => Some(printer_address(self.printer.as_ref()?)?.to_string()),
            DeviceKind::Scale => Some(scale_address(self.scale.as_ref()?)?.to_string()),
            DeviceKind::Terminal => Some(self.terminal.as_ref()?.describe()),
            DeviceKind::Mail => None,
        }
    }
}

/// Adds the `serial:` prefix to the bare name of a serial port. Returns `None` if the text is too long.
fn normalize(address: &str) -> Option<String> {
    let address = Some(address.trim()).filter(|text| text.len() <= ADDRESS_BYTES_MAX)?;
    let prefix = if is_serial_port(address) {
        "serial:"
    } else {
        ""
    };
    Some(format!("{prefix}{address}"))
}

pub fn printer_address(setup: &PrinterSetup) -> Option<PrinterAddress> {
    let paper = if setup.narrow_paper { ",58mm" } else { "" };
    let kind = match setup.kind {
        PrinterKind::Escpos => "",
        PrinterKind::Image => ",image",
        PrinterKind::Star => ",star",
    };
    let address: PrinterAddress = (normalize(&setup.address)? + paper + kind).parse().ok()?;
    let is_port = |path: &str| is_printer_port(path) || is_serial_port(path);
    let path = address.local_path();
    let is_allowed = path.is_none_or(|path| path.to_str().is_some_and(is_port));
    is_allowed.then_some(address)
}

pub fn scale_address(setup: &ScaleSetup) -> Option<ScaleAddress> {
    let mut address: ScaleAddress = normalize(&setup.address)?.parse().ok()?;
    address.in_pounds = setup.in_pounds;
    match &address.endpoint {
        devices::DevicePort::Serial { path, .. } if !is_serial_port(path) => None,
        _ => Some(address),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_address_names_only_the_network_or_a_port() {
        let check = |address: &str, printer: Option<&str>, scale: Option<&str>| {
            let devices = StoredDevices {
                printer: Some(PrinterSetup {
                    address: address.to_owned(),
                    ..PrinterSetup::default()
                }),
                scale: Some(ScaleSetup {
                    address: address.to_owned(),
                    in_pounds: false,
                }),
                terminal: None,
            };
            for (kind, expected) in [(DeviceKind::Printer, printer), (DeviceKind::Scale, scale)] {
                assert_eq!(devices.describe(kind).as_deref(), expected, "{address}");
                assert_eq!(
                    devices.validate(kind).is_ok(),
                    expected.is_some(),
                    "{address}"
                );
            }
        };
        check(" 10.0.0.9 ", Some("10.0.0.9:9100"), None);
        check(
            "10.0.0.9:4001",
            Some("10.0.0.9:4001"),
            Some("10.0.0.9:4001"),
        );
        check("/dev/usb/lp0", Some("/dev/usb/lp0"), None);
        let serial = Some("serial:/dev/ttyUSB0:9600");
        check("/dev/ttyUSB0", serial, serial);
        for path in [
            "lane.key.txt",
            "./journal.db",
            "/etc/passwd",
            "/dev/sda",
            "/dev/tty8",
            "/dev/shm/lp0",
            "/dev/usb/lp0/../../sda",
            "/dev/serial/by-id/../../sda",
            "/dev/serial/by-id/..",
            "serial:/dev/sda",
            "serial:./journal.db:9600",
            "C:\\store\\journal.db",
        ] {
            check(path, None, None);
        }
    }
}
