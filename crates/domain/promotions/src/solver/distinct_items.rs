//! Greedily builds sets for "buy N different items" offers, as a baseline for the search. Each set takes the
//! items ("titles") with the most units left.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::single_offer::ScoredSets;
use super::{ChosenSet, OfferComponent, Reward, Shape, WorkBudget, gain_of, tier_of};

/// The maximum number of sets to build. Any units left over get no discount from this heuristic.
const SETS_MAX: usize = 1_000;
/// The number of items examined per unit of work.
const VISITS_PER_WORK: usize = 4;

/// Greedily builds the sets of a "buy N different items" offer from the remaining units. Returns the sets and
/// their gain, or no sets for any other type of offer.
///
/// Tries the set sizes at the tier boundaries and keeps the best. A set is smaller than the chosen size only
/// if too few different items remain.
pub(super) fn greedy_sets(
    component: OfferComponent<'_>,
    left: &[u32],
    offer: usize,
    work: &mut WorkBudget,
) -> ScoredSets {
    let OfferComponent { kinds, offers, .. } = component;
    let Shape::Different { tiers } = &*offers[offer].shape else {
        return ScoredSets::default();
    };

    let mut titles: BTreeMap<u32, Vec<usize>> = BTreeMap::new();
    for &kind in component.bounds.eligible[offer]
        .iter()
        .filter(|kind| left[**kind] > 0)
    {
        titles.entry(kinds[kind].title).or_default().push(kind);
    }

    // Also try the size that spreads all units evenly over the sets, with one set for each unit of the most
    // common item.
    let copies = titles.values().map(|kinds| units_of(kinds, left));
    let (units, most) = copies.fold((0, 1), |(all, most), own| (all + own, most.max(own)));
    let even = units.div_ceil(most) as usize;
    let before_next = tiers.iter().skip(1).map(|(titles, _)| *titles as usize - 1);
    let named = tiers.iter().map(|(titles, _)| *titles as usize);
    let sizes = named
        .chain(before_next)
        .chain([even])
        .filter(|size| *size <= titles.len() && tier_of(tiers, *size).is_some());

    let mut best = ScoredSets::default();
    for size in sizes.sorted().dedup() {
        let mut sets: Vec<(i64, ChosenSet)> = Vec::new();
        let mut left = left.to_vec();
        while let Some(set) = next_set(&titles, &left, offer, tiers, size) {
            let gain = gain_of(&set, kinds, offers);
            work.spend((titles.len() / VISITS_PER_WORK) as u64 + 1);
            if gain <= 0 || sets.len() == SETS_MAX || work.remaining() == 0 {
                break;
            }
            set.units.iter().for_each(|(kind, _)| left[*kind] -= 1);
            sets.push((gain, set));
        }

        if let Some(max) = offers[offer].sets_max {
            sets.sort_by_key(|(gain, _)| Reverse(*gain));
            sets.truncate(max as usize);
        }
        let gain = sets.iter().map(|(gain, _)| gain).sum();
        if gain > best.0 {
            best = (gain, sets.into_iter().map(|(_, set)| set).collect());
        }
    }

    best
}

/// Whether the sets contain every unit, each at the highest percentage available. If so, only rounding can
/// improve the result.
pub(super) fn is_optimal_up_to_rounding(
    component: OfferComponent<'_>,
    left: &[u32],
    offer: usize,
    sets: &[ChosenSet],
) -> bool {
    let eligible = &component.bounds.eligible[offer];
    let Shape::Different { tiers } = &*component.offers[offer].shape else {
        return false;
    };

    let titles: BTreeSet<u32> = eligible
        .iter()
        .map(|kind| component.kinds[*kind].title)
        .collect();
    let share = |titles: usize| match tier_of(tiers, titles) {
        Some((_, Reward::Percent(rate))) => Some(rate),
        _ => None,
    };
    let Some(highest) = share(titles.len()) else {
        return false;
    };

    let is_percent = |(_, reward): &(u32, Reward)| matches!(reward, Reward::Percent(_));
    let rises = tiers.is_sorted_by_key(|(titles, _)| share(*titles as usize));
    let held: usize = sets.iter().map(|set| set.units.len()).sum();
    tiers.iter().all(is_percent)
        && rises
        && held == units_of(eligible, left) as usize
        && sets
            .iter()
            .all(|set| share(set.units.len()) == Some(highest))
}

fn units_of(kinds: &[usize], left: &[u32]) -> u32 {
    kinds.iter().map(|kind| left[*kind]).sum()
}

/// Builds a set of `size` different items, taking the most expensive remaining unit of each. If fewer items
/// remain, builds a smaller set, provided that it reaches a tier.
fn next_set(
    titles: &BTreeMap<u32, Vec<usize>>,
    left: &[u32],
    offer: usize,
    tiers: &[(u32, Reward)],
    size: usize,
) -> Option<ChosenSet> {
    let open = titles.values().filter_map(|of_title| {
        let units = units_of(of_title, left);
        // Units are sorted most expensive first.
        let most_expensive = of_title.iter().find(|kind| left[**kind] > 0)?;
        Some((Reverse(units), *most_expensive))
    });
    let open = open.sorted_unstable();

    let size = (1..=size.min(open.len())).rfind(|size| tier_of(tiers, *size).is_some())?;
    let units = open
        .take(size)
        .map(|(_, kind)| (kind, 0))
        .sorted_unstable()
        .collect();
    Some(ChosenSet { offer, units })
}
