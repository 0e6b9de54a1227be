//! The changes to a lane's mode, leader, voter set and links that make up its outage history.

use std::fmt;

use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LaneContactState {
    Running,
    SwitchedOff,
    /// The store cannot reach the lane.
    Unreachable,
    /// There is no recent heartbeat that mentions the lane.
    Unknown,
}

/// A lane's mode, without the details that change while the mode lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ModeKind {
    Connected,
    Partial,
    Offline,
    Stopped,
}

/// The state of the link to a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PeerLink {
    Reachable,
    Unreachable,
    /// The peer shut down cleanly or has never started. This is not an outage.
    SwitchedOff,
}

/// One aspect of a lane's status, as that lane sees it. Lanes are identified by their numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "subject", rename_all = "kebab-case")]
pub enum LaneCondition {
    Mode { mode: ModeKind },
    Leader { lane: Option<u32> },
    Voters { lanes: Vec<u32> },
    Peer { lane: u32, link: PeerLink },
    HeadOffice { reachable: bool },
}

impl LaneCondition {
    /// Returns whether the condition is an outage. A missing leader is not one, because the mode already
    /// shows that the lane cannot commit.
    pub fn is_outage(&self) -> bool {
        match self {
            LaneCondition::Mode { mode } => *mode != ModeKind::Connected,
            LaneCondition::Leader { .. } | LaneCondition::Voters { .. } => false,
            LaneCondition::Peer { link, .. } => *link == PeerLink::Unreachable,
            LaneCondition::HeadOffice { reachable } => !reachable,
        }
    }
}

impl fmt::Display for LaneCondition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LaneCondition::Mode { mode } => f.write_str(match mode {
                ModeKind::Connected => "this lane is connected",
                ModeKind::Partial => "this lane reaches peers, but cannot commit",
                ModeKind::Offline => "this lane is offline",
                ModeKind::Stopped => "this lane has stopped selling",
            }),
            LaneCondition::Leader { lane: Some(lane) } => write!(f, "lane {lane} is the leader"),
            LaneCondition::Leader { lane: None } => f.write_str("there is no leader"),
            LaneCondition::Voters { lanes } => {
                write!(f, "the voting lanes are [{}]", lanes.iter().join(", "))
            }
            LaneCondition::Peer { lane, link } => match link {
                PeerLink::Reachable => write!(f, "lane {lane} is reachable"),
                PeerLink::Unreachable => write!(f, "lane {lane} is unreachable"),
                PeerLink::SwitchedOff => write!(f, "lane {lane} is switched off"),
            },
            LaneCondition::HeadOffice { reachable } => f.write_str(if *reachable {
                "head office is reachable"
            } else {
                "head office is unreachable"
            }),
        }
    }
}

/// A change to one aspect of a lane's status. If the aspect changes rapidly, one value stands for several
/// consecutive changes and holds their totals.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StatusChange {
    /// When the condition began, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    pub condition: LaneCondition,
    /// The number of outages that ended with this change or with the ones merged into it.
    pub outages: u32,
    /// The total duration of those outages, in milliseconds.
    pub outage_ms: u64,
    /// The number of earlier changes that were merged into this one.
    pub merged: u32,
}

/// Formats the change as one line for logs and command-line output.
impl fmt::Display for StatusChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lasted = match self.outage_ms / 1000 {
            s @ 0..60 => format!("{s}.{} s", self.outage_ms % 1000 / 100),
            s @ 60..3600 => format!("{} min {} s", s / 60, s % 60),
            s => format!("{} h {} min", s / 3600, s / 60 % 60),
        };
        write!(f, "{}", self.condition)?;
        match self.outages {
            0 => {}
            1 => write!(f, " after an outage of {lasted}")?,
            outages => write!(f, " after {outages} outages totaling {lasted}")?,
        }
        match self.merged {
            0 => Ok(()),
            merged => write!(f, " ({} changes)", u64::from(merged) + 1),
        }
    }
}
