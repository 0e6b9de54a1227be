//! The faults that a scenario can specify, and their targets.

use anyhow::{Result, bail, ensure};
use serde::{Deserialize, Serialize};
use strum::VariantArray;
use workload::scenario::{FaultTarget, Link, links_across};

use super::{Range, Scenario, SpanRange, StartTime, is_default};

/// A kind of fault or operator action.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    VariantArray,
    strum::Display,
    strum::EnumString,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum FaultKind {
    /// The network is partitioned into two groups of lanes.
    Split,
    /// Every lane is partitioned from every other lane.
    IsolateAll,
    /// One direction between two lanes is cut.
    OneWay,
    /// One lane is partitioned from all the others.
    Isolate,
    /// A lane's process is killed, then restarted when the fault ends.
    Crash,
    /// A lane's process is killed at a random await point or disk operation.
    CrashMidway,
    /// A lane loses power, and may lose unsynced data.
    PowerCut,
    /// A lane loses power while writing, so every unsynced write is torn at sector boundaries.
    PowerCutTorn,
    /// All lanes lose power at once, then restart when the fault ends.
    PowerCutAll,
    /// A lane's process is paused, then resumes without noticing.
    Freeze,
    /// Every sync on a lane's disk is slow.
    SlowDisk,
    /// Some operations on a lane's disk fail with EIO.
    DiskErrors,
    /// A lane's disk is temporarily full.
    DiskFull,
    /// A bit flips in a random file on a lane's disk.
    BitRot,
    /// A sector of a random file on a lane's disk turns into garbage.
    BadSector,
    /// A lane's process stalls during startup.
    SlowStart,
    /// A lane's machine sleeps and later wakes up. While asleep, it is disconnected and its timers stop.
    /// Half of the time, it is a paused virtual machine, whose monotonic clock stops too.
    Suspend,
    /// The link between two lanes has high latency in both directions.
    SlowLink,
    /// Most frames between two lanes are fast but a few are very slow, as on Wi-Fi.
    JitteryLink,
    /// The link between two lanes has low bandwidth, so bulk transfers compete with heartbeats.
    ThrottledLink,
    /// Frames between two lanes are lost and retransmitted, so streams overtake each other.
    LossyLink,
    /// A lane shuts down cleanly and restarts.
    Restart,
    /// Each lane in turn shuts down for `duration` and restarts.
    RollingRestart,
    /// A lane serves its last customer and shuts down cleanly. Without a `duration`, it stays off.
    SwitchOff,
    /// Like `SwitchOff`, but the lane's power is cut instead.
    WallSwitch,
    /// Head office is unreachable.
    WanDown,
    /// One lane cannot reach head office.
    LaneWanDown,
    /// Head office is killed or loses power, then restarts.
    HqCrash,
    /// Head office responds slowly.
    HqSlow,
    /// A lane's wall clock jumps forward or back by up to an hour.
    ClockJump,
    /// A lane's wall clock and monotonic clock run too fast or too slow.
    ClockDrift,
    /// Head office's wall clock is a day ahead of or behind the lanes' clocks.
    WrongDay,
    /// A new lane joins.
    Join,
    /// A manager changes prices at a lane and reads them back.
    NewPrices,
    /// Head office publishes new prices to its stores.
    HqPublishes,
    /// A second machine starts with a clone of a lane's disk, and a cashier sells on it.
    ClonedDisk,
    /// Like `ClonedDisk`, but the clone first sells offline and only later connects to the store.
    CloneOffline,
    /// A lane's machine fails, and a spare machine takes its place, running from an image of its disk. When
    /// the fault ends, the original returns, and one of the two must become a new lane.
    SpareMachine,
    /// A lane's disk is lost. The lane is retired and a new one joins in its place.
    WipedDisk,
    /// A voter stays down for so long that another lane must replace it.
    DeadVoter,
    /// The leader is killed during a membership or voter change.
    CrashDuringReconfig,
    /// The lanes shut down one at a time for the night, and start one at a time in the morning.
    NightShutdown,
    /// The store loses its majority, and a manager continues without it. The lost lanes return later.
    MajorityLost,
    /// A manager continues on a lane that is waiting for absent lanes, even if those are still running.
    ManagerContinues,
    /// A lane's disk is copied, and the lane later restarts from that copy.
    OlderCopy,
}

impl FaultKind {
    /// Returns whether a second machine runs from a clone of a lane's disk.
    pub fn clones_disk(self) -> bool {
        matches!(
            self,
            FaultKind::ClonedDisk | FaultKind::CloneOffline | FaultKind::SpareMachine
        )
    }

    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    /// Returns the name used in scenario files.
    pub fn name(self) -> String {
        self.to_string()
    }

    /// Returns whether this fault adds a machine to the store.
    pub fn adds_lane(self) -> bool {
        self.clones_disk() || matches!(self, FaultKind::Join | FaultKind::WipedDisk)
    }

    pub fn targets_one_lane(self) -> bool {
        match self {
            FaultKind::Isolate
            | FaultKind::Crash
            | FaultKind::CrashMidway
            | FaultKind::PowerCut
            | FaultKind::PowerCutTorn
            | FaultKind::Freeze
            | FaultKind::SlowDisk
            | FaultKind::DiskErrors
            | FaultKind::DiskFull
            | FaultKind::BitRot
            | FaultKind::BadSector
            | FaultKind::SlowStart
            | FaultKind::Suspend
            | FaultKind::Restart
            | FaultKind::SwitchOff
            | FaultKind::WallSwitch
            | FaultKind::LaneWanDown
            | FaultKind::ClockJump
            | FaultKind::ClonedDisk
            | FaultKind::CloneOffline
            | FaultKind::SpareMachine
            | FaultKind::WipedDisk
            | FaultKind::DeadVoter
            | FaultKind::OlderCopy
            | FaultKind::MajorityLost
            | FaultKind::ClockDrift
            | FaultKind::NewPrices => true,
            FaultKind::Split
            | FaultKind::ManagerContinues
            | FaultKind::IsolateAll
            | FaultKind::OneWay
            | FaultKind::SlowLink
            | FaultKind::ThrottledLink
            | FaultKind::LossyLink
            | FaultKind::JitteryLink
            | FaultKind::PowerCutAll
            | FaultKind::RollingRestart
            | FaultKind::WanDown
            | FaultKind::HqCrash
            | FaultKind::HqSlow
            | FaultKind::HqPublishes
            | FaultKind::WrongDay
            | FaultKind::CrashDuringReconfig
            | FaultKind::NightShutdown
            | FaultKind::Join => false,
        }
    }

    pub(super) fn accepts_links(self) -> bool {
        matches!(
            self,
            FaultKind::Split
                | FaultKind::OneWay
                | FaultKind::Isolate
                | FaultKind::SlowLink
                | FaultKind::ThrottledLink
                | FaultKind::LossyLink
                | FaultKind::JitteryLink
        )
    }

    /// Returns whether this kind of fault accepts `key`, which names a field of [`FaultSpec`].
    fn accepts_key(self, key: &str) -> bool {
        match key {
            "links" => self.accepts_links(),
            "lane" => self.targets_one_lane(),
            "by_ms" => matches!(
                self,
                FaultKind::ClockJump | FaultKind::Suspend | FaultKind::WrongDay
            ),
            "lost_files" => self == FaultKind::BadSector,
            "ppm" => self == FaultKind::ClockDrift,
            "io_errors_permille" | "sync_errors_permille" => self == FaultKind::DiskErrors,
            "delay_ms" => matches!(
                self,
                FaultKind::SlowLink | FaultKind::JitteryLink | FaultKind::HqSlow | FaultKind::Split
            ),
            "bytes_per_s" => self == FaultKind::ThrottledLink,
            "new_hardware" => self.clones_disk(),
            "companion" => self == FaultKind::CloneOffline,
            "lost_permille" => self == FaultKind::LossyLink,
            _ => true,
        }
    }
}

/// A `[[fault]]` section of a scenario file.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultSpec {
    pub kind: FaultKind,
    /// When the fault first starts.
    pub at: StartTime,
    /// How long the fault lasts. Instantaneous faults ignore this.
    #[serde(default, skip_serializing_if = "is_default")]
    pub duration: SpanRange,
    /// The delay between the end of the fault and its next occurrence. If absent, the fault occurs once.
    pub repeat_after: Option<SpanRange>,
    /// Whether the fault was added by hand in the live view. Such a fault leaves the run unchanged until it
    /// starts, which is at the first of the monitor's polls from `at` on.
    #[serde(default, skip_serializing_if = "is_default")]
    pub manual: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub lane: FaultTarget,
    /// The exact links to affect. If empty, they are chosen randomly.
    #[serde(default, skip_serializing_if = "is_default")]
    pub links: Vec<Link>,
    /// The groups of lanes that stay connected during a split.
    #[serde(default, skip_serializing_if = "is_default")]
    pub groups: Vec<Vec<usize>>,
    /// The size of a clock jump, in milliseconds. The scenario's time scale does not apply to it. Negative
    /// values set the clock back.
    pub by_ms: Option<i64>,
    /// The clock drift in parts per million. Negative values make the clock run slow.
    pub ppm: Option<i64>,
    /// The fraction of disk reads and writes that fail, per thousand.
    pub io_errors_permille: Option<u64>,
    /// The fraction of syncs that fail, per thousand. Data covered by a failed sync never becomes durable.
    pub sync_errors_permille: Option<u64>,
    /// The files that a bad sector in the directory destroys.
    pub lost_files: Option<Vec<String>>,
    /// The latency of a frame or response, in milliseconds. For a split, it is the time until the first lane
    /// of each link considers the second one disconnected.
    pub delay_ms: Option<Range>,
    /// The bandwidth in each direction.
    pub bytes_per_s: Option<u64>,
    /// The fraction of frames that must be retransmitted, per thousand.
    pub lost_permille: Option<u64>,
    /// Whether a clone can tell that it runs on another computer. By default, it cannot.
    pub new_hardware: Option<bool>,
    /// The number of a lane that is cut off together with an offline clone.
    pub companion: Option<usize>,
}

impl FaultSpec {
    pub(super) fn validate(&self, scenario: &Scenario) -> Result<()> {
        let kind = self.kind;
        if let Some(reason) = self.at.validation_error(scenario.opening_minute()) {
            bail!(reason);
        }

        for link in self.cut_links() {
            scenario.check_lane_number(link.from)?;
            scenario.check_lane_number(link.to)?;
        }
        if let FaultTarget::Lane(number) = self.lane {
            scenario.check_lane_number(number)?;
        }
        if let Some(number) = self.companion {
            scenario.check_lane_number(number)?;
        }

        ensure!(
            self.groups.is_empty() || (kind == FaultKind::Split && self.groups.len() >= 2),
            "`groups` applies only to a split and needs at least two groups, such as groups \
             = [[1, 2], [3]]"
        );
        ensure!(
            self.repeat_after.is_none_or(|delay| delay.1 > 0),
            "a repeating fault needs some time in between"
        );
        // Only the keys that are set are serialized.
        for key in toml::Table::try_from(self)?.keys() {
            ensure!(kind.accepts_key(key), "{kind} takes no {key}");
        }
        ensure!(
            self.delay_ms.is_none_or(|(low, high)| low <= high),
            "the range of delay_ms ends before it begins"
        );
        ensure!(
            self.bytes_per_s != Some(0),
            "bytes_per_s must be positive; use `isolate` to cut a link"
        );
        Ok(())
    }

    /// Returns the links specified by `links` and `groups`.
    pub fn cut_links(&self) -> Vec<Link> {
        [self.links.clone(), links_across(&self.groups)].concat()
    }
}
