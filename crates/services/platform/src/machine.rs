//! This computer's clock, display and hardware.
//!
//! Hardware is read from Linux's `/proc` and `/sys`, so none is found on other systems.

mod encryption;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use itertools::Itertools;

pub use encryption::is_encrypted;

/// The folders under which the system mounts removable drives.
const DRIVE_ROOTS: [&str; 2] = ["/media", "/run/media"];

/// Returns the time since an arbitrary start.
///
/// On Linux this is `CLOCK_BOOTTIME`, which keeps counting while the system is suspended. Elsewhere it may stop,
/// so a lane also counts forward jumps of the wall clock against its leases.
pub fn monotonic_time() -> Duration {
    cfg_select! {
        target_os = "linux" => {
            let time = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
            Duration::try_from(time).expect("the time since boot is not negative")
        }
        _ => {
            static ORIGIN: std::sync::OnceLock<std::time::Instant> = std::sync::OnceLock::new();
            ORIGIN.get_or_init(std::time::Instant::now).elapsed()
        }
    }
}

/// Returns whether a window can open without Wayland. macOS and Windows are assumed to have a desktop.
pub fn has_display() -> bool {
    cfg!(any(windows, target_os = "macos")) || is_set("DISPLAY")
}

pub fn has_wayland_display() -> bool {
    is_set("WAYLAND_DISPLAY")
}

fn is_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some_and(|value| !value.is_empty())
}

pub fn cpu_model() -> Option<String> {
    let info = fs::read_to_string("/proc/cpuinfo").ok()?;
    let line = info.lines().find(|line| line.starts_with("model name"))?;
    Some(line.split_once(':')?.1.trim().to_owned())
}

/// Returns the mount points of the removable drives, sorted.
pub fn mounted_drives() -> Vec<PathBuf> {
    let mounts = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    mounts
        .lines()
        .filter_map(|line| line.split(' ').nth(1))
        .map(|point| PathBuf::from(point.replace("\\040", " ")))
        .filter(|point| point.parent().is_some_and(is_under_drive_root))
        .sorted()
        .dedup()
        .collect()
}

/// Returns whether `path` is in a folder under which the system mounts removable drives.
pub fn is_under_drive_root(path: &Path) -> bool {
    DRIVE_ROOTS.iter().any(|root| path.starts_with(root))
}

/// Returns whether a built-in serial port, such as `ttyS0`, exists. `root` is the file system's root.
pub fn has_serial_port(root: &Path, name: &str) -> bool {
    // Linux creates nodes for serial ports that do not exist. Their type is 0.
    let kind = fs::read_to_string(root.join(format!("sys/class/tty/{name}/type")));
    kind.is_ok_and(|kind| kind.trim() != "0")
}

/// Returns the device file of each USB printer by a name such as `TM-T20III_X7QA012345`. The name consists of the
/// model and the serial number, so it stays the same when the file's number changes. `root` is the file system's
/// root.
pub fn usb_printers(root: &Path) -> BTreeMap<String, PathBuf> {
    let ports = fs::read_dir(root.join("sys/class/usbmisc"));
    let mut printers = BTreeMap::new();
    for port in ports.into_iter().flatten().flatten() {
        if !port.file_name().to_string_lossy().starts_with("lp") {
            continue;
        }

        let read = |name| fs::read_to_string(port.path().join("device/..").join(name)).ok();
        let model = read("product").or_else(|| read("idProduct"));
        let text = [model, read("serial")]
            .map(Option::unwrap_or_default)
            .join(" ");
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        let name = words.filter(|word| !word.is_empty()).join("_");
        printers.insert(name, root.join("dev/usb").join(port.file_name()));
    }
    printers
}

/// Returns the MAC addresses that manufacturers gave to this computer's network adapters. Virtual interfaces and
/// USB adapters are left out, as are addresses that are random or set by software.
pub fn permanent_mac_addresses() -> BTreeSet<String> {
    mac_addresses_in(Path::new("/sys/class/net"))
}

fn mac_addresses_in(interfaces: &Path) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for interface in interfaces.read_dir().into_iter().flatten().flatten() {
        let path = interface.path();
        let read = |file| fs::read_to_string(path.join(file)).unwrap_or_default();

        let is_permanent = path.join("device").exists() && read("addr_assign_type").trim() == "0";
        let address = read("address").trim().to_owned();
        let bus = fs::read_link(path.join("device/subsystem")).unwrap_or_default();
        if is_permanent && !bus.ends_with("usb") && address.contains(|c| c != '0' && c != ':') {
            addresses.insert(address);
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_permanent_addresses_of_physical_adapters_identify_a_computer() {
        let root = tempfile::tempdir().unwrap();
        for (name, assign_type, address) in [
            ("eth0/device", 0, "00:00:5e:00:53:01"),
            ("wlan0/device", 3, "00:00:5e:00:53:02"),
            ("wwan0/device", 0, "00:00:00:00:00:00"),
            ("bridge0/queues", 0, "00:00:5e:00:53:03"),
        ] {
            let path = root.path().join(name);
            fs::create_dir_all(&path).unwrap();
            fs::write(
                path.with_file_name("addr_assign_type"),
                format!("{assign_type}\n"),
            )
            .unwrap();
            fs::write(path.with_file_name("address"), format!("{address}\n")).unwrap();
        }
        #[cfg(unix)]
        {
            let adapter = root.path().join("usb0");
            fs::create_dir_all(adapter.join("device")).unwrap();
            fs::write(adapter.join("addr_assign_type"), "0").unwrap();
            fs::write(adapter.join("address"), "00:00:5e:00:53:04").unwrap();
            std::os::unix::fs::symlink("../bus/usb", adapter.join("device/subsystem")).unwrap();
        }
        assert_eq!(
            Vec::from_iter(mac_addresses_in(root.path())),
            ["00:00:5e:00:53:01"]
        );
    }
}
