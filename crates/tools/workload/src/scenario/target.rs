//! The lanes and links that a fault affects.

use serde::{Deserialize, Serialize};
use toml::Value;

use super::error::invalid_type;

/// The lane that a fault targets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Value", rename_all = "lowercase")]
pub enum FaultTarget {
    /// A randomly chosen lane.
    #[default]
    Any,
    /// The lane that is the leader when the fault starts.
    Leader,
    /// A randomly chosen lane that is not the leader.
    Follower,
    /// The lane with this number, starting from 1.
    #[serde(untagged)]
    Lane(usize),
}

impl TryFrom<Value> for FaultTarget {
    type Error = String;

    fn try_from(value: Value) -> Result<FaultTarget, String> {
        let expected = "`any`, `leader`, `follower` or a lane number";
        match value {
            Value::String(text) => match text.as_str() {
                "any" => Ok(FaultTarget::Any),
                "leader" => Ok(FaultTarget::Leader),
                "follower" => Ok(FaultTarget::Follower),
                _ => Err(format!("'{text}' is not a lane: expected {expected}")),
            },
            Value::Integer(..=0) => Err("lanes are numbered from 1".to_owned()),
            Value::Integer(number) => Ok(FaultTarget::Lane(number as usize)),
            _ => Err(invalid_type(&value, expected)),
        }
    }
}

/// A directed link between two lane numbers, written as `1>2`.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, derive_more::Display,
)]
#[serde(try_from = "String", into = "String")]
#[display("{from}>{to}")]
pub struct Link {
    pub from: usize,
    pub to: usize,
}

impl From<Link> for String {
    fn from(link: Link) -> String {
        link.to_string()
    }
}

impl TryFrom<String> for Link {
    type Error = String;

    fn try_from(text: String) -> Result<Link, String> {
        let lane = |text: &str| text.trim().parse().ok().filter(|number| *number > 0);
        if let Some((from, to)) = text.split_once('>')
            && let Some(from) = lane(from)
            && let Some(to) = lane(to)
        {
            return Ok(Link { from, to });
        }
        Err(format!("'{text}' is not a link: expected a value like 1>2"))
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
