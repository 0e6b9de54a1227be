//! The lanes and links that a fault affects.

use std::fmt;

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer};

/// The lane that a fault targets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FaultTarget {
    /// A randomly chosen lane.
    #[default]
    Any,
    /// The lane that is the leader when the fault starts.
    Leader,
    /// A randomly chosen lane that is not the leader.
    Follower,
    /// The lane with this number, starting from 1.
    Lane(usize),
}

impl<'de> Deserialize<'de> for FaultTarget {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<FaultTarget, D::Error> {
        struct TargetVisitor;
        impl Visitor<'_> for TargetVisitor {
            type Value = FaultTarget;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("`any`, `leader`, `follower` or a lane number")
            }
            fn visit_str<E: Error>(self, text: &str) -> Result<FaultTarget, E> {
                match text {
                    "any" => Ok(FaultTarget::Any),
                    "leader" => Ok(FaultTarget::Leader),
                    "follower" => Ok(FaultTarget::Follower),
                    _ => Err(E::custom(format!(
                        "'{text}' is not a lane: expected `any`, `leader`, `follower` or a lane number"
                    ))),
                }
            }
            fn visit_i64<E: Error>(self, number: i64) -> Result<FaultTarget, E> {
                match usize::try_from(number) {
                    Ok(number) if number > 0 => Ok(FaultTarget::Lane(number)),
                    _ => Err(E::custom("lanes are numbered from 1")),
                }
            }
        }
        deserializer.deserialize_any(TargetVisitor)
    }
}

/// A directed link between two lane numbers, written as `1>2`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Link {
    pub from: usize,
    pub to: usize,
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}>{}", self.from, self.to)
    }
}

impl<'de> Deserialize<'de> for Link {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Link, D::Error> {
        let text = String::deserialize(deserializer)?;
        let lane = |text: &str| text.trim().parse().ok().filter(|number| *number > 0);
        text.split_once('>')
            .and_then(|(from, to)| {
                Some(Link {
                    from: lane(from)?,
                    to: lane(to)?,
                })
            })
            .ok_or_else(|| {
                D::Error::custom(format!("'{text}' is not a link: expected a value like 1>2"))
            })
    }
}

/// Returns the links between lanes in different groups, in both directions.
pub fn links_across(groups: &[Vec<usize>]) -> Vec<Link> {
    let mut links = Vec::new();
    for group in groups {
        for &to in groups.iter().flatten().filter(|lane| !group.contains(lane)) {
            links.extend(group.iter().map(|&from| Link { from, to }));
        }
    }
    links
}
