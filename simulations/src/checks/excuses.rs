//! The reasons for which a check may accept what a guarantee forbids, or the workload may avoid it.
//!
//! Every such place calls [`crate::timeline::Timeline::excuse`], and every sweep reports how many runs did. Ordinary
//! grace periods after an injected fault are not excuses. `node/docs/simulator/excuses.md` describes each one.

use serde::Serialize;

/// A limit of the design or a gap in the simulator.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    strum::Display,
    strum::VariantArray,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Excuse {
    /// A clone cannot be told from a restarted lane until it meets a lane that knows better.
    UnseenClone,
    /// Data that existed only on a destroyed disk is lost.
    LostDisk,
    /// Two epochs cannot know of each other until they meet, and only one of their orders survives.
    TwoEpochs,
    /// The lanes' clocks cannot order a count and a sale.
    UnorderedCount,
    /// A lane sells before customers or prices have reached it.
    LaneBehind,
    /// A manager has lifted the daily limit, although a lane that is off may have spent anything.
    ConfirmedOff,
    /// An errand or a fault can provoke this kind of exception, so its details are not judged.
    ProvokedException,
    /// Card clearing is not compared while an exception about a card is open.
    OpenCardException,
    /// The checks cannot reconstruct the prices of a price book's version.
    UnknownPrices,
    /// The scrubber runs faster than it does in production.
    FastScrubber,
    /// An older copy of a disk is restored only when that loses nothing.
    SafeOlderCopy,
    /// While a lane has a twin, the checks cannot tell whether the store needed a provisional epoch.
    EpochWithTwin,
}

impl Excuse {
    /// Returns whether this is a `limit` or a `simulator gap`.
    pub fn category(self) -> &'static str {
        match self {
            Excuse::UnseenClone
            | Excuse::LostDisk
            | Excuse::TwoEpochs
            | Excuse::UnorderedCount
            | Excuse::LaneBehind
            | Excuse::ConfirmedOff => "limit",
            Excuse::ProvokedException
            | Excuse::OpenCardException
            | Excuse::UnknownPrices
            | Excuse::FastScrubber
            | Excuse::SafeOlderCopy
            | Excuse::EpochWithTwin => "simulator gap",
        }
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;

    #[test]
    fn every_excuse_is_in_the_manual() {
        let manual = include_str!("../../../node/docs/simulator/excuses.md");
        for excuse in Excuse::VARIANTS {
            let row = format!("| `{excuse}` | {} |", excuse.category());
            assert!(manual.contains(&row), "{row}");
        }
    }
}
