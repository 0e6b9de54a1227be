//! The back office's requests, and the register's part in them: pairing browsers and approving their changes.

use admin::Permit;
use model::{Pin, StockTask};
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
    /// Lists what needs attention, as the back office does. Only the window can ask this.
    Attention,
}

impl BackOfficeRequest {
    pub(crate) fn permit(&self) -> Permit {
        match self {
            Self::SetPhoneAccess { .. } | Self::OpenHere | Self::Attention => Permit::Manage,
            Self::Status | Self::LookUp { .. } | Self::Confirm { .. } | Self::Decline { .. } => {
                Permit::View
            }
        }
    }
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
    Attention {
        notices: Vec<AttentionNotice>,
    },
}

/// An entry on the back office's *Needs attention* page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AttentionNotice {
    pub title: String,
    pub detail: String,
    pub at_stake: Option<money::Money>,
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

/// The outcome of a browser's change to reference data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeReply {
    Changed(ChangeProgress),
    Question(Vec<admin::Question>),
    Refusal(admin::AdminRefusal),
    /// The change has already been undone or overwritten.
    NothingToUndo,
}

/// The state of a change that is durable on this lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeProgress {
    /// The change set, if there is something to undo.
    pub id: Option<String>,
    /// Whether a quorum of the store has it.
    pub is_committed: bool,
    /// The reason for each record of a file that was omitted.
    pub skipped: Vec<String>,
}

/// The reply to a [`StockTask`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StockTaskReply {
    /// The task is done, and this task undoes it.
    Done(Option<StockTask>),
    /// The worksheet with this id was started.
    Started(String),
    /// The store no longer has the movements that have followed the one to correct.
    TooOld,
    /// The worksheet is not known here, or is no longer open.
    Gone,
    /// Nothing was undone, because the items have been counted since.
    Recounted,
}

/// The reason why a request that needs someone at a register cannot proceed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ApprovalStop {
    /// The browser must show this code and repeat the request.
    Waiting {
        code: String,
        summary: String,
    },
    Declined,
    Expired,
    /// Too many codes are open.
    TooMany,
    /// A PIN must be typed in the register's window, which the browser is covering.
    NeedsWindow,
}

/// The result of importing opening balances.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenedBalances {
    pub new: u64,
    /// The number of balances that had already been imported with the same amount.
    pub repeated: u64,
    /// The balances that were skipped because they contradict the store's.
    pub problems: Vec<catalog::ImportProblem>,
}
