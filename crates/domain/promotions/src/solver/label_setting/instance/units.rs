//! Merges units that are interchangeable for all offers of an instance.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use itertools::Itertools;

use crate::solver::{Placement, Placements, SetOffer, UnitKind};

/// A group of units that are interchangeable for this instance's offers.
pub(super) struct Unit {
    pub value: i64,
    pub standalone: i64,
    pub title: i64,
    /// The item's bit in a set's item mask. This is 0 unless the item occurs in several `Unit`s, for example
    /// at different prices.
    pub bit: i64,
    /// The set parts that these units can fill. Equal lists share one allocation.
    pub placements: Placements,
    /// The offset of this group's entries in `Instance::discounts`.
    pub discounts_offset: usize,
    /// The range of this group's entries in `Instance::members`.
    pub members: Range<usize>,
}

impl Unit {
    /// Returns the key for merging equal groups and for sorting them, most expensive first.
    fn key(&self) -> (i64, i64, &[Placement], i64) {
        (-self.value, self.standalone, &self.placements, self.title)
    }

    /// Takes a unit from `left`, a copy of `Instance::members`, and returns its `UnitKind` index.
    pub fn take_member(&self, left: &mut [(usize, u32)]) -> Option<usize> {
        let (member, count) = left[self.members.clone()]
            .iter_mut()
            .find(|(_, count)| *count > 0)?;
        *count -= 1;
        Some(*member)
    }
}

/// Returns the units that the component's offers can use, with interchangeable units merged. Also returns the
/// (`UnitKind` index, unit count) pairs that `Unit::members` refers to.
pub(super) fn instance_units(
    kinds: &[UnitKind],
    counts: &[u32],
    among: &[usize],
    offers: &[SetOffer],
    component: &[usize],
) -> (Vec<Unit>, Vec<(usize, u32)>) {
    let titles_matter = component.iter().any(|at| offers[*at].shape.is_different());
    let first = component.first().copied().unwrap_or(0);
    let last = component.last().copied().unwrap_or(0);

    let mut units: Vec<Unit> = Vec::with_capacity(among.len());
    let mut placements: Vec<Placement> = Vec::new();
    for &at in among.iter().filter(|at| counts[**at] > 0) {
        let kind = &kinds[at];
        let from = kind.placements.partition_point(|place| place.offer < first);
        let of_component = kind.placements[from..].iter();
        let of_component = of_component.take_while(|place| place.offer <= last);
        placements.clear();
        placements.extend(of_component.filter_map(|place| {
            let offer = component.binary_search(&place.offer).ok()?;
            Some(Placement { offer, ..*place })
        }));
        if placements.is_empty() {
            continue;
        }

        let before = units.last().map(|unit| &unit.placements);
        let shared = before.filter(|before| before[..] == placements[..]);
        let own: Placements = shared.map_or_else(|| placements.as_slice().into(), Rc::clone);
        let title = if titles_matter { kind.title } else { 0 };
        units.push(Unit {
            value: kind.value,
            standalone: kind.standalone,
            title: i64::from(title),
            bit: 0,
            discounts_offset: 0,
            placements: own,
            members: at..at + 1,
        });
    }

    let (mut units, members) = merged(units, counts);
    if titles_matter {
        assign_title_bits(&mut units);
    }
    (units, members)
}

/// Sorts the units, most expensive first, and merges the interchangeable ones.
fn merged(mut units: Vec<Unit>, counts: &[u32]) -> (Vec<Unit>, Vec<(usize, u32)>) {
    units.sort_by(|a, b| a.key().cmp(&b.key()));

    let mut members: Vec<(usize, u32)> = Vec::with_capacity(units.len());
    let mut merged: Vec<Unit> = Vec::with_capacity(units.len());
    for mut unit in units {
        let at = unit.members.start;
        let place = members.len();
        members.push((at, counts[at]));
        match merged.last_mut().filter(|last| last.key() == unit.key()) {
            Some(last) => last.members.end = place + 1,
            None => {
                unit.members = place..place + 1;
                merged.push(unit);
            }
        }
    }

    (merged, members)
}

/// Assigns a mask bit to each item that occurs in several `Unit`s.
fn assign_title_bits(units: &mut [Unit]) {
    let titles = units.iter().map(|unit| unit.title).sorted_unstable();
    let several = titles.dedup_with_count().filter(|(kinds, _)| *kinds > 1);
    // If there are more items than bits, the extra items share the last bit. They are then treated as the
    // same item, which rules out some valid sets.
    let bits: BTreeMap<i64, i64> = several
        .enumerate()
        .map(|(bit, (_, title))| (title, 1 << bit.min(62)))
        .collect();

    for unit in units {
        unit.bit = bits.get(&unit.title).copied().unwrap_or(0);
    }
}
