//! Reads how the units of a set must relate to each other.

use super::gives::PARTS_MAX;
use super::reader::{Keys, Reader};
use crate::{FileReward, Give, Gives, Matching, Requirement, Rewarded, SetPart};

impl Reader<'_> {
    pub(super) fn matched(
        &mut self,
        keys: &mut Keys<'_>,
        what: Option<Gives>,
        needs: &[Requirement],
    ) -> Option<Vec<Give>> {
        let stated =
            ["same_item", "equal_or_lesser", "cheapest_only"].map(|key| self.yes(keys, key));
        let what = what?;
        let give = |what, matching| Give {
            what,
            matching,
            needs: needs.to_vec(),
        };
        let hint = match (stated, &what) {
            ([false, false, false], _) => return Some(vec![give(what, Matching::Any)]),
            ([true, false, false], _) if can_be_one_item(&what) => {
                return Some(vec![give(what, Matching::SameItem)]);
            }
            ([false, true, false], Gives::Set { reward: None, .. }) => {
                return Some(vec![give(what, Matching::EqualOrLesser)]);
            }
            (
                [false, false, true],
                Gives::Set {
                    parts,
                    reward: Some(reward),
                },
            ) if parts.len() < PARTS_MAX => {
                // The cheapest unit may be in any part.
                let sets = (0..parts.len()).map(|part| rewarding_one(parts, part, reward));
                return Some(sets.map(|set| give(set, Matching::EqualOrLesser)).collect());
            }
            ([true, false, false], _) => {
                "same_item goes with n_for, steps, dearest, or cheapest without among"
            }
            ([false, true, false], _) => {
                "equal_or_lesser goes with a set in which a part has the discount"
            }
            ([false, false, true], _) => {
                "cheapest_only goes with a set of up to 11 parts that has one discount"
            }
            _ => "write only one of same_item, equal_or_lesser and cheapest_only",
        };
        self.problem(keys.at, "these keys do not go together", hint);
        None
    }
}

fn can_be_one_item(what: &Gives) -> bool {
    match what {
        Gives::OfEvery { rewarded, .. } => *rewarded != Rewarded::CheapestOfAll,
        _ => matches!(what, Gives::Unit { .. } | Gives::NFor { .. }),
    }
}

/// The set in which one unit of this part gets the reward.
fn rewarding_one(parts: &[SetPart], part: usize, reward: &FileReward) -> Gives {
    let mut parts = parts.to_vec();
    parts.push(SetPart {
        selector: parts[part].selector.clone(),
        units: 1,
        reward: Some(reward.clone()),
    });
    parts[part].units -= 1;
    parts.retain(|part| part.units > 0);
    Gives::Set {
        parts,
        reward: None,
    }
}
