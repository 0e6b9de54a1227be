//! The register's part in back office access: pairing browsers, approving their requests, and phone access.

use model::Pin;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum BackOfficeRequest {
    Status,
    /// Opens or closes the back office to the store's network, on all lanes. Requires a manager.
    SetPhoneAccess {
        is_on: bool,
    },
    /// Describes the request of the browser that shows this code.
    LookUp {
        code: String,
    },
    /// Pairs the browser that shows this code, or approves its change. Approval requires a manager.
    Confirm {
        code: String,
        /// The employee's new PIN, if the change needs one.
        new_pin: Option<Pin>,
    },
    Decline {
        code: String,
    },
    /// Opens a signed-in browser on this register's screen. Only the window can ask this.
    OpenHere,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum BackOfficeReply {
    Status(BackOfficeStatus),
    Found {
        request: BrowserRequest,
    },
    /// No reachable lane knows the code, or it has expired.
    UnknownCode,
    Confirmed {
        request: BrowserRequest,
    },
    Declined,
    Opened,
    /// No supported browser is installed on this register.
    NoBrowser,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackOfficeStatus {
    pub has_phone_access: bool,
    /// The address for a browser on this machine, while the back office is running.
    pub local_url: Option<String>,
    /// The address for the QR code, while this lane accepts phones and has a network.
    pub phone_url: Option<String>,
}

/// The reason why a browser shows a code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BrowserRequest {
    /// The browser wants to be signed in as the employee who types the code.
    Pairing { device: String, address: String },
    /// A sensitive change needs a manager's approval.
    Change {
        /// The name of the employee who is signed in at the browser.
        author: String,
        summary: String,
        needs_pin: bool,
    },
}
