//! The setup of a register's printer, card terminal and scale, and of the store's mail server.

use std::fmt;

pub use cards::{FieldKind, FormField, ProviderForm, TerminalValues};
use catalog::MailServer;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeviceKind {
    Printer,
    Terminal,
    Scale,
    Mail,
}

/// A manager's request about this register's devices.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeviceRequest {
    /// Returns the current setup.
    Show,
    /// Looks for devices on this machine and on the network. This takes a few seconds.
    Discover,
    /// Changes a device, effective immediately, and returns the new setup.
    Save(Box<DeviceChange>),
    /// Prints a test page, checks the terminal without a charge, reads the scale or sends a test email.
    Test(DeviceKind),
}

/// The response to a [`DeviceRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeviceReply {
    Setup(Box<DeviceSetup>),
    Discovered(DiscoveredDevices),
    /// A localized description of a test that succeeded.
    Tested(String),
}

/// The new setup of one device. `None` removes the device, and so does a mail server without a name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeviceChange {
    Printer(Option<PrinterSetup>),
    Terminal(TerminalSetup),
    Scale(Option<ScaleSetup>),
    /// An empty `password` keeps the stored one, provided that the server and the user are unchanged.
    Mail {
        server: MailServer,
        password: DeviceSecret,
    },
}

/// The devices that a register uses. It contains no secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceSetup {
    pub printer: Option<PrinterSetup>,
    pub terminal: TerminalSetup,
    /// The forms of the card providers.
    pub providers: Vec<ProviderForm>,
    pub scale: Option<ScaleSetup>,
    /// The mail server, which all registers of the store share.
    pub mail: MailServer,
    /// Whether this register has a password for `mail`.
    pub has_mail_password: bool,
    /// The devices that were given on the command line, and therefore cannot be changed.
    pub overridden: Vec<DeviceKind>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrinterSetup {
    /// A network address, a USB printer or a serial port.
    pub address: String,
    /// Whether the roll is 58 mm wide instead of 80 mm.
    pub narrow_paper: bool,
    pub kind: PrinterKind,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum PrinterKind {
    #[default]
    Escpos,
    /// An ESC/POS printer that lacks Windows-1252, and is sent images.
    Image,
    /// A Star TSP100 or TSP143.
    Star,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScaleSetup {
    /// A network address or a serial port.
    pub address: String,
    pub in_pounds: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TerminalSetup {
    #[default]
    None,
    /// The cashier enters the amount on the terminal. This choice applies to every register of the store that
    /// has no integrated terminal.
    Standalone,
    /// A terminal that the lane sends each amount to. The lane omits the hidden values (see [`FieldKind::is_hidden`]),
    /// and keeps those that the window omits. A certificate is one of [`DiscoveredDevices::certificates`].
    Integrated {
        provider: String,
        values: TerminalValues,
        /// Whether the store also has standalone terminals.
        has_fallback: bool,
    },
}

/// A password or passphrase. It is never logged, journaled or sent back to the window.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceSecret(pub String);

impl fmt::Debug for DeviceSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DeviceSecret(..)")
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiscoveredDevices {
    pub printers: Vec<DeviceCandidate>,
    pub scales: Vec<DeviceCandidate>,
    /// The certificate files on this machine and its USB drives.
    pub certificates: Vec<DeviceCandidate>,
}

/// A device or file that a manager can choose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceCandidate {
    /// A localized name, such as `USB printer 1`.
    pub name: String,
    pub address: String,
}
