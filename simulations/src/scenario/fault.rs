//! The faults that a scenario can specify, and their targets.

use std::fmt;

use serde::{Deserialize, Serialize};
use strum::VariantArray;
use workload::scenario::{FaultTarget, Link, links_across};

use super::{Range, Scenario, SpanRange, StartTime};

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

    /// Returns whether this kind of fault accepts `setting`, which names an optional field of [`FaultSpec`].
    fn accepts_setting(self, setting: &str) -> bool {
        match setting {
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
            _ => false,
        }
    }
}

/// A `[[fault]]` section of a scenario file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultSpec {
    pub kind: FaultKind,
    /// When the fault first starts.
    pub at: StartTime,
    /// How long the fault lasts. Instantaneous faults ignore this.
    #[serde(default)]
    pub duration: SpanRange,
    /// The delay between the end of the fault and its next occurrence. If absent, the fault occurs once.
    pub repeat_after: Option<SpanRange>,
    /// Whether the fault was added by hand in the live view. Such a fault leaves the run unchanged until it
    /// starts, which is at the first of the monitor's polls from `at` on.
    #[serde(default)]
    pub manual: bool,
    #[serde(default)]
    pub lane: FaultTarget,
    /// The exact links to affect. If empty, they are chosen randomly.
    #[serde(default)]
    pub links: Vec<Link>,
    /// The groups of lanes that stay connected during a split.
    #[serde(default)]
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
    /// Returns an error message if this fault is invalid in the scenario.
    pub fn validation_error(&self, scenario: &Scenario) -> Option<String> {
        let word = self.kind.name();
        if let Some(reason) = self.at.validation_error(scenario.opening_minute()) {
            return Some(reason.to_owned());
        }
        let named = self
            .cut_links()
            .into_iter()
            .flat_map(|link| [link.from, link.to]);
        let hit = match self.lane {
            FaultTarget::Lane(number) => number,
            FaultTarget::Any | FaultTarget::Leader | FaultTarget::Follower => 1,
        };
        if let Some(reason) = named
            .chain([hit])
            .chain(self.companion)
            .find_map(|number| scenario.check_lane_number(number))
        {
            return Some(reason);
        }
        if !self.groups.is_empty() && (self.kind != FaultKind::Split || self.groups.len() < 2) {
            return Some(
                "`groups` applies only to a split and needs at least two groups, such as groups \
             = [[1, 2], [3]]"
                    .to_owned(),
            );
        }
        if self
            .repeat_after
            .is_some_and(|repeat_after| repeat_after.1 == 0)
        {
            return Some("a repeating fault needs some time in between".to_owned());
        }
        if !self.links.is_empty() && !self.kind.accepts_links() {
            return Some(format!("{word} takes no links"));
        }
        if self.lane != FaultTarget::Any && !self.kind.targets_one_lane() {
            return Some(format!("{word} takes no lane"));
        }
        let settings = self.settings();
        if let Some((name, _)) = settings
            .iter()
            .find(|(name, _)| !self.kind.accepts_setting(name))
        {
            return Some(format!("{word} takes no {name}"));
        }
        if self.delay_ms.is_some_and(|(low, high)| low > high) {
            return Some("the range of delay_ms ends before it begins".to_owned());
        }
        if self.bytes_per_s == Some(0) {
            return Some("bytes_per_s must be positive; use `isolate` to cut a link".to_owned());
        }
        None
    }

    /// Returns the links specified by `links` and `groups`.
    pub fn cut_links(&self) -> Vec<Link> {
        [self.links.clone(), links_across(&self.groups)].concat()
    }

    /// Returns the optional settings that are present, formatted as TOML values.
    fn settings(&self) -> Vec<(&'static str, String)> {
        fn text(value: Option<impl fmt::Debug>) -> Option<String> {
            value.map(|value| format!("{value:?}"))
        }

        let all = [
            ("by_ms", text(self.by_ms)),
            ("ppm", text(self.ppm)),
            ("io_errors_permille", text(self.io_errors_permille)),
            ("sync_errors_permille", text(self.sync_errors_permille)),
            ("lost_files", text(self.lost_files.as_ref())),
            ("delay_ms", text(self.delay_ms.map(<[u64; 2]>::from))),
            ("bytes_per_s", text(self.bytes_per_s)),
            ("lost_permille", text(self.lost_permille)),
            ("new_hardware", text(self.new_hardware)),
            ("companion", text(self.companion)),
        ];
        all.into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect()
    }
}

/// Formats the fault in scenario file syntax.
impl fmt::Display for FaultSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "[[fault]]\nkind = \"{}\"", self.kind.name())?;
        writeln!(f, "at = {}", self.at)?;
        if self.manual {
            writeln!(f, "manual = true")?;
        }
        if !self.groups.is_empty() {
            writeln!(f, "groups = {:?}", self.groups)?;
        }
        if self.duration != SpanRange::default() {
            writeln!(f, "duration = {}", self.duration)?;
        }
        if let Some(repeat_after) = self.repeat_after {
            writeln!(f, "repeat_after = {repeat_after}")?;
        }
        match self.lane {
            FaultTarget::Any => {}
            FaultTarget::Leader => writeln!(f, "lane = \"leader\"")?,
            FaultTarget::Follower => writeln!(f, "lane = \"follower\"")?,
            FaultTarget::Lane(number) => writeln!(f, "lane = {number}")?,
        }
        if !self.links.is_empty() {
            let links = Vec::from_iter(self.links.iter().map(Link::to_string));
            writeln!(f, "links = {links:?}")?;
        }
        self.settings()
            .into_iter()
            .try_for_each(|(name, value)| writeln!(f, "{name} = {value}"))
    }
}
