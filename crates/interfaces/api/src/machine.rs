//! The state of the computer that a register runs on.

use serde::{Deserialize, Serialize};

/// The reason why a lane cannot start. Each has its own remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartFault {
    Outdated,
    DiskFull,
    DiskUnusable,
    Damaged,
    InUse,
    Network,
    Options,
    /// The lane gave no reason: it hangs, keeps crashing or was never started.
    NotResponding,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WifiNetwork {
    pub name: String,
    pub security: WifiSecurity,
    pub is_connected: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WifiSecurity {
    Open,
    /// WPA or WPA2, with a password.
    Wpa,
    Wpa3,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WifiFault {
    /// NetworkManager is missing or stopped, or refuses this user.
    Unmanaged,
    NoAdapter,
    Password,
    NotConnected,
}
