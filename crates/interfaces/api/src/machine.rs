//! Requests that the window's own process answers, so that they work while the lane cannot start.

use serde::{Deserialize, Serialize};

use crate::DeviceSecret;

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
#[serde(rename_all = "kebab-case")]
pub enum MachineRequest {
    ListWifi,
    ConnectWifi(WifiNetwork, DeviceSecret),
    /// Replaces a lane that cannot start with a new lane of its store, and keeps its sales.
    Rejoin {
        code: String,
        language: catalog::Language,
    },
    /// Renames the directory of a lane that cannot start, so that setup begins again.
    SetDataAside,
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
