//! Parses the keys that constrain the units of a set: `same_item`, `equal_or_lesser` and `cheapest_only`.

use super::benefits::PARTS_MAX;
use super::reader::{Keys, Reader};
use crate::{Benefit, BenefitKind, Matching, Requirement, RewardSpec, RewardedUnits, SetPart};

impl Reader<'_> {
    pub(super) fn apply_matching(
        &mut self,
        keys: &mut Keys<'_>,
        kind: Option<BenefitKind>,
        needs: &[Requirement],
    ) -> Option<Vec<Benefit>> {
        let stated =
            ["same_item", "equal_or_lesser", "cheapest_only"].map(|key| self.parse_bool(keys, key));
        let kind = kind?;

        let benefit = |kind, matching| Benefit {
            kind,
            matching,
            needs: needs.to_vec(),
        };

        let hint = match (stated, &kind) {
            ([false, false, false], _) => return Some(vec![benefit(kind, Matching::Any)]),
            ([true, false, false], _) if supports_same_item(&kind) => {
                return Some(vec![benefit(kind, Matching::SameItem)]);
            }
            ([false, true, false], BenefitKind::Set { reward: None, .. }) => {
                return Some(vec![benefit(kind, Matching::EqualOrLesser)]);
            }
            (
                [false, false, true],
                BenefitKind::Set {
                    parts,
                    reward: Some(reward),
                },
            ) if parts.len() < PARTS_MAX => {
                // The cheapest unit may be in any part, so create one benefit for each part.
                let sets = (0..parts.len()).map(|part| set_rewarding_part(parts, part, reward));
                return Some(
                    sets.map(|set| benefit(set, Matching::EqualOrLesser))
                        .collect(),
                );
            }
            ([true, false, false], _) => {
                "same_item requires n_for, steps, most_expensive, or cheapest without among"
            }
            ([false, true, false], _) => {
                "equal_or_lesser requires a set in which a part has the discount"
            }
            ([false, false, true], _) => {
                "cheapest_only requires a set of up to 11 parts that has one discount"
            }
            _ => "write only one of same_item, equal_or_lesser and cheapest_only",
        };

        self.reject(keys.at, "these keys cannot be combined", hint)
    }
}

fn supports_same_item(kind: &BenefitKind) -> bool {
    match kind {
        BenefitKind::OfEvery { rewarded, .. } => *rewarded != RewardedUnits::CheapestOfAll,
        _ => kind.is_unit() || kind.is_n_for(),
    }
}

/// Builds a copy of a set in which one unit in the given part gets the reward.
fn set_rewarding_part(parts: &[SetPart], part: usize, reward: &RewardSpec) -> BenefitKind {
    let mut parts = parts.to_vec();
    parts.push(SetPart {
        selector: parts[part].selector.clone(),
        units: 1,
        reward: Some(reward.clone()),
    });
    parts[part].units -= 1;
    parts.retain(|part| part.units > 0);
    BenefitKind::Set {
        parts,
        reward: None,
    }
}
