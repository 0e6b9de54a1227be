//! Finds the printers, serial ports and certificate files that a manager can choose from.

use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

use api::{DeviceCandidate, DiscoveredDevices};
use catalog::Language;
use i18n::device;
use itertools::Itertools;
use platform::machine::{has_serial_port, usb_printers};

use crate::production::find_user_files;

/// How long to wait for network printers to respond.
const BROWSE_TIME: Duration = Duration::from_secs(2);
/// The directory whose links name USB serial adapters independently of the order in which they were plugged in.
const SERIAL_BY_ID: &str = "/dev/serial/by-id/";
const CERTIFICATE_BYTES_MAX: u64 = 64 * 1024;

/// Returns whether `path` is one of `prefixes` followed by a number.
fn is_numbered(path: &str, prefixes: &[&str]) -> bool {
    let mut numbers = prefixes
        .iter()
        .filter_map(|prefix| path.strip_prefix(prefix));
    numbers.any(|number| !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit()))
}

pub fn is_printer_port(path: &str) -> bool {
    is_numbered(path, &["/dev/usb/lp", "/dev/lp"])
}

pub fn is_serial_port(path: &str) -> bool {
    let link = path.strip_prefix(SERIAL_BY_ID);
    is_numbered(path, &["/dev/ttyS", "/dev/ttyUSB", "/dev/ttyACM", "COM"])
        || link.is_some_and(|name| name.starts_with("usb-") && !name.contains(['/', '\\']))
}

pub async fn discover(dir: &Path, multicast: bool, language: Language) -> DiscoveredDevices {
    let dir = dir.to_owned();
    let local = tokio::task::spawn_blocking(move || DiscoveredDevices {
        certificates: certificate_files(&dir)
            .into_iter()
            .map(file_candidate)
            .collect(),
        ..local_ports(Path::new("/"), language)
    });
    let mut printers = Vec::new();
    if multicast {
        let found = mesh::discover_printers(BROWSE_TIME).await.into_iter();
        printers.extend(found.map(|(name, address)| DeviceCandidate {
            name,
            address: address.to_string(),
        }));
    }
    let mut found = local.await.unwrap_or_default();
    // Serial ports come last, because nothing tells whether a printer is plugged into one.
    found.printers.extend(printers);
    found.printers.extend(found.scales.clone());
    found
}

/// Lists the USB printers as `printers` and the serial ports as `scales`. `root` is the file system's root.
fn local_ports(root: &Path, language: Language) -> DiscoveredDevices {
    let list = |dir: &str| {
        let entries = root
            .join(&dir[1..])
            .read_dir()
            .into_iter()
            .flatten()
            .flatten();
        entries
            .map(|entry| format!("{dir}{}", entry.file_name().to_string_lossy()))
            .sorted()
    };
    let exists = |path: &String| {
        is_numbered(path, &["/dev/ttyS"]) && has_serial_port(root, &path["/dev/".len()..])
    };
    let adapters = list(SERIAL_BY_ID).filter(|path| is_serial_port(path));
    let adapters = (1..)
        .zip(adapters)
        .map(|(number, address)| DeviceCandidate {
            name: device::UsbSerialPort { number }.localize(language),
            address,
        });
    let built_in = (1..).zip(list("/dev/").filter(exists));
    let built_in = built_in.map(|(number, address)| DeviceCandidate {
        name: device::SerialPort { number }.localize(language),
        address,
    });
    let printers = (1..)
        .zip(usb_printers(root).into_keys())
        .map(|(number, name)| DeviceCandidate {
            name: device::UsbPrinter { number }.localize(language),
            address: format!("usb:{name}"),
        });
    DiscoveredDevices {
        printers: printers.collect(),
        scales: adapters.chain(built_in).collect(),
        certificates: Vec::new(),
    }
}

fn certificate_files(dir: &Path) -> Vec<PathBuf> {
    find_user_files(dir, &[".pem", ".crt"])
}

fn file_candidate(file: PathBuf) -> DeviceCandidate {
    DeviceCandidate {
        name: file
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned(),
        address: file.display().to_string(),
    }
}

/// Reads a file, provided that it is one of the discovered certificates.
pub fn read_certificate(dir: &Path, file: &str) -> Option<String> {
    let file = certificate_files(dir)
        .into_iter()
        .find(|found| found == Path::new(file) && found.is_file())?;
    let file = std::fs::File::open(file).ok()?;
    std::io::read_to_string(file.take(CERTIFICATE_BYTES_MAX)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ports_that_exist_are_offered() {
        let root = tempfile::tempdir().unwrap();
        for (file, content) in [
            ("sys/class/usbmisc/lp3/device/bInterfaceClass", "07\n"),
            ("sys/class/usbmisc/lp3/product", "TSP143 (STR_T-001)\n"),
            ("sys/class/usbmisc/lp3/serial", "2550\n"),
            ("sys/class/usbmisc/hiddev0/product", "Keyboard"),
            ("dev/sda", ""),
            ("dev/serial/by-id/usb-FTDI_FT232R-if00", ""),
            ("dev/ttyS0", ""),
            ("dev/ttyS1", ""),
            ("sys/class/tty/ttyS0/type", "4\n"),
            ("sys/class/tty/ttyS1/type", "0\n"),
        ] {
            let file = root.path().join(file);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, content).unwrap();
        }
        let found = local_ports(root.path(), Language::English);
        let found = found.printers.iter().chain(&found.scales);
        let found = Vec::from_iter(found.map(|one| format!("{}: {}", one.name, one.address)));
        let expected = [
            "USB printer 1: usb:TSP143_STR_T-001_2550",
            "USB serial adapter 1: /dev/serial/by-id/usb-FTDI_FT232R-if00",
            "Serial port 1: /dev/ttyS0",
        ];
        assert_eq!(found, expected);
    }
}
