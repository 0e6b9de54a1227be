//! The devices that were set up in the window, as stored in the data directory.
//!
//! Invariant: a stored address is a network address or names a printer port or a serial port. Only the command
//! line can make a lane write to any other file.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

use adyen::{AdyenConfig, AdyenTransport};
use api::{AdyenSetup, DeviceKind, PrinterKind, PrinterSetup, ScaleSetup, TerminalSetup};
use devices::nexo::TerminalTransport;
use devices::printer::PrinterAddress;
use devices::scale::ScaleAddress;
use i18n::{Text, device};
use providers::{DiskError, SharedDisk};
use serde::{Deserialize, Serialize};

use super::discover::{self, is_printer_port, is_serial_port};
use crate::production::TerminalAddress;

const FILE_NAME: &str = "devices.json";
/// The ports of terminals whose address has none.
const NEXO_PORT: u16 = 10_000;
const ADYEN_PORT: u16 = 8443;
const ADDRESS_BYTES_MAX: usize = 200;

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StoredDevices {
    pub printer: Option<PrinterSetup>,
    pub terminal: Option<StoredTerminal>,
    pub scale: Option<ScaleSetup>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct StoredTerminal {
    name: String,
    address: String,
    adyen: Option<AdyenConfig>,
}

type TerminalConnection = (TerminalAddress, Option<Arc<dyn TerminalTransport>>);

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

    pub fn validate(&self, kind: DeviceKind) -> Result<(), Text> {
        match (kind, &self.printer, &self.terminal, &self.scale) {
            (DeviceKind::Printer, Some(printer), ..) if printer_address(printer).is_none() => {
                Err(device::INVALID_PRINTER)
            }
            (DeviceKind::Terminal, _, Some(terminal), _) => terminal.connection().map(drop),
            (DeviceKind::Scale, .., Some(scale)) if scale_address(scale).is_none() => {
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
            DeviceKind::Terminal => {
                let terminal = self.terminal.as_ref()?;
                Some(format!("{}@{}", terminal.name, terminal.address))
            }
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

impl StoredTerminal {
    /// Returns the integrated terminal of a setup, if it has one. Omitted secrets are taken from `previous`.
    pub fn from_setup(
        setup: TerminalSetup,
        previous: Option<StoredTerminal>,
        dir: &Path,
    ) -> Result<Option<StoredTerminal>, Text> {
        let TerminalSetup::Integrated {
            name,
            address,
            adyen,
        } = setup
        else {
            return Ok(None);
        };
        let previous = previous.and_then(|terminal| terminal.adyen);
        let adyen = adyen.map(|setup| adyen_config(setup, previous, dir));
        Ok(Some(StoredTerminal {
            name: name.trim().to_owned(),
            address: address.trim().to_owned(),
            adyen: adyen.transpose()?,
        }))
    }

    pub fn to_setup(&self) -> TerminalSetup {
        TerminalSetup::Integrated {
            name: self.name.clone(),
            address: self.address.clone(),
            adyen: self.adyen.as_ref().map(|config| AdyenSetup {
                key_identifier: config.key_identifier.clone(),
                key_version: config.key_version,
                ..AdyenSetup::default()
            }),
        }
    }

    pub fn connection(&self) -> Result<TerminalConnection, Text> {
        let port = if self.adyen.is_some() {
            ADYEN_PORT
        } else {
            NEXO_PORT
        };
        let address = match self.address.parse::<IpAddr>() {
            Ok(ip) => SocketAddr::new(ip, port).to_string(),
            Err(_) => self.address.clone(),
        };
        let address = format!("{}@{address}", self.name).parse();
        let address = address.map_err(|_| device::INVALID_TERMINAL)?;
        let transport = self.adyen.as_ref().map(AdyenTransport::new).transpose();
        let transport = transport.map_err(|_| device::INVALID_CERTIFICATE)?;
        Ok((address, transport.map(|it| Arc::new(it) as _)))
    }
}

fn adyen_config(
    setup: AdyenSetup,
    previous: Option<AdyenConfig>,
    dir: &Path,
) -> Result<AdyenConfig, Text> {
    let (passphrase, certificate) = previous
        .map(|it| (it.passphrase, it.root_certificate))
        .unzip();
    let typed = Some(setup.passphrase.0).filter(|typed| !typed.is_empty());
    let certificate = match setup.certificate_file.as_str() {
        "" => certificate,
        file => discover::read_certificate(dir, file),
    };
    Ok(AdyenConfig {
        key_identifier: setup.key_identifier,
        key_version: setup.key_version,
        passphrase: typed.or(passphrase).ok_or(device::ENTER_PASSPHRASE)?,
        root_certificate: certificate.ok_or(device::INVALID_CERTIFICATE)?,
    })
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
