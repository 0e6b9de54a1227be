//! A label-setting problem instance: the rules for assigning units to sets, and the upper bound on the gain
//! of the remaining units.

mod duals;
mod packing;
mod reconstruct;
mod units;

use std::collections::BTreeSet;

use money::Rate;

use crate::solver::{
    ChosenSet, Placement, Reward, SetOffer, Shape, UnitKind, distinct_set_discount, fixed_discount,
    part_discount, tier_of,
};

use reconstruct::SetBuilder;
use units::{Unit, instance_units};

/// The fixed-point scale of bounds: the number of subdivisions of one minor unit.
pub(super) const SCALE: i128 = 1 << 16;
/// The maximum number of units in an instance. Any more are ignored, and the result is then not proven
/// optimal.
const UNITS_MAX: usize = 2_000;
/// The maximum number of unfinished distinct-item sets. The limit is lowered if needed, so that (sets ×
/// units) stays within `OPEN_UNITS_MAX`.
const OPEN_MAX: usize = 32;
const OPEN_UNITS_MAX: i64 = 4_096;
/// The number of `i64` words that one unfinished distinct-item set occupies in a state.
const OPEN_WORDS: usize = 4;
const TITLES_WORD: usize = 0;
const VALUE_WORD: usize = 1;
/// The offset of the word that identifies the last item added to the set. It holds the item's id plus one,
/// and is reset to 0 when the search moves on to another item.
const LAST_TITLE_WORD: usize = 2;
/// The offset of the word that holds a bit mask of the items in the set. Only items that occur in several
/// `UnitKind`s have a bit.
const TITLE_MASK_WORD: usize = 3;

/// The decision for one unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Choice {
    Skip,
    /// Add the unit to an offer's open set. The value is an index into `Unit::placements`.
    Place(u16),
    /// Add the unit to an open distinct-item set, identified by its position in the state.
    Join {
        place: u16,
        open: u16,
    },
}

/// A summary of a state, updated incrementally with each choice.
#[derive(Clone, Copy, Default)]
pub(super) struct Digest {
    /// Equal states have equal hashes.
    pub hash: u64,
    /// An upper bound on the further gain from unfinished bundles, scaled by `SCALE`.
    open_set_bound: i128,
    /// The number of offers with an incomplete set, excluding distinct-item offers.
    incomplete: u32,
}

#[derive(Default)]
pub(super) struct Instance {
    offers: Vec<OfferModel>,
    /// The offers for which the bound on unfinished sets changes at every step. These are all offers except
    /// `OfferKind::Parts`.
    step_dependent: Vec<usize>,
    /// The distinct-item offers, a subset of `step_dependent`.
    different: Vec<usize>,
    kinds: Vec<Unit>,
    /// The (`UnitKind` index, unit count) pairs that were merged into each entry of `kinds`. See
    /// `members_of`.
    members: Vec<(usize, u32)>,
    /// For each entry in `kinds`, the maximum discount in each of its placements, scaled by `SCALE`. Each
    /// entry's discounts are contiguous.
    discounts: Vec<i128>,
    /// For each offer, the indexes in `kinds` of the units that it can use, in ascending order.
    eligible: Vec<Vec<usize>>,
    /// For each step, the index in `kinds` of the unit that the step assigns.
    pub steps: Vec<usize>,
    /// For each step, an upper bound on the gain of all units from that step on, scaled by `SCALE`.
    remaining_bound: Vec<i128>,
    /// For each step, the number of different items among the remaining units.
    remaining_titles: Vec<usize>,
    /// For each step, the work needed to extend one label from that step to the end, keeping one successor at
    /// each step.
    pub work_from: Vec<u64>,
    pub state_size: usize,
    /// Whether the instance models the whole problem. This is `false` if a size limit caused units or sets to
    /// be left out.
    pub is_complete: bool,
}

struct OfferModel {
    /// The offer's index in the caller's list.
    index: usize,
    kind: OfferKind,
    /// The offer's data occupies `state[at..end]`.
    at: usize,
    end: usize,
    /// If the number of sets is limited: (index of the set counter in the state, limit).
    sets: Option<(usize, i64)>,
    /// If the discount is capped: (index of the accumulated discount in the state, cap).
    cap: Option<(usize, i64)>,
    /// The dual prices that bound the rest of the search, scaled by `SCALE`.
    ///
    /// An offer with parts has one price per part. The prices of a set's positions sum to at most the set's
    /// cost plus `limit_price`.
    ///
    /// A "cheapest unit free" offer has one price per entry in `Instance::kinds`, in non-increasing order. A
    /// paid unit is credited its dual price once for each free unit in its set. A free unit is charged its
    /// dual price once for each paid unit. Paid units come first, so their dual prices are higher. A set's
    /// charges therefore never exceed its credits.
    prices: Vec<i128>,
    /// The dual price of the limit on the number of sets, scaled by `SCALE`.
    limit_price: i128,
}

#[derive(strum::EnumIs)]
enum OfferKind {
    Parts {
        /// The number of units and the reward of each part.
        parts: Vec<(i64, Reward)>,
        whole: Reward,
        /// The fixed cost of a set. This is the set's price, or the negated discount if the set gets a fixed
        /// amount off.
        cost: i64,
        /// The maximum number of sets that the available units allow.
        sets_max: i64,
    },
    Cheapest {
        of: i64,
        units: i64,
        reward: Reward,
    },
    Different {
        tiers: Vec<(u32, Reward)>,
        open: usize,
        /// The number of different items that completes a set. A complete set is removed from the state.
        ///
        /// This is 0 if the number of sets is limited, because complete sets must then stay in the state to
        /// be counted.
        all: usize,
        /// The maximum number of different items in a set.
        titles_max: i64,
    },
}

impl Instance {
    /// Builds the instance for the offers in `component`. There are `counts[i]` units of `kinds[i]`, and
    /// `kinds` must be sorted most expensive first. `among` lists indexes into `kinds` in ascending order,
    /// and must include all units that the offers can use.
    pub fn new(
        kinds: &[UnitKind],
        counts: &[u32],
        offers: &[SetOffer],
        component: &[usize],
        among: &[usize],
    ) -> Instance {
        debug_assert!(among.is_sorted(), "kinds are listed in ascending order");

        let (units, members) = instance_units(kinds, counts, among, offers, component);
        let mut eligible: Vec<Vec<usize>> = vec![Vec::new(); component.len()];
        for (at, unit) in units.iter().enumerate() {
            for place in unit.placements.iter() {
                if eligible[place.offer].last() != Some(&at) {
                    eligible[place.offer].push(at);
                }
            }
        }

        let mut instance = Instance {
            eligible,
            offers: Vec::with_capacity(component.len()),
            kinds: units,
            members,
            is_complete: true,
            ..Instance::default()
        };
        for (place, &index) in component.iter().enumerate() {
            let rules = instance.build_offer_model(index, &offers[index], place);
            if !rules.kind.is_parts() {
                instance.step_dependent.push(place);
            }
            if rules.kind.is_different() {
                instance.different.push(place);
            }
            instance.offers.push(rules);
        }

        instance.compute_discounts();
        for (at, kind) in instance.kinds.iter().enumerate() {
            let count = instance.count_of(kind);
            let room = UNITS_MAX - instance.steps.len();
            instance.is_complete &= count as usize <= room;
            instance
                .steps
                .extend(std::iter::repeat_n(at, room.min(count as usize)));
        }

        instance.compute_remaining_bound();
        instance.compute_work_from();
        instance.compute_remaining_titles();
        instance
    }

    fn compute_work_from(&mut self) {
        self.work_from = vec![0; self.steps.len() + 1];
        let each = self.label_work();
        for (step, kind) in self.steps.iter().enumerate().rev() {
            let choices = self.kinds[*kind].placements.len() as u64 + 1;
            self.work_from[step] = self.work_from[step + 1] + choices * each;
        }
    }

    fn compute_remaining_titles(&mut self) {
        self.remaining_titles = vec![0; self.steps.len() + 1];
        if self.different.is_empty() {
            return;
        }
        let mut titles = BTreeSet::new();
        for (step, kind) in self.steps.iter().enumerate().rev() {
            titles.insert(self.kinds[*kind].title);
            self.remaining_titles[step] = titles.len();
        }
    }

    /// Returns the (`UnitKind` index, unit count) pairs that were merged into `unit`.
    fn members_of(&self, unit: &Unit) -> &[(usize, u32)] {
        &self.members[unit.members.clone()]
    }

    fn count_of(&self, unit: &Unit) -> u32 {
        self.members_of(unit).iter().map(|(_, count)| count).sum()
    }

    /// Returns the units that can fill a part.
    fn eligible_units(&self, place: Placement) -> impl Iterator<Item = &Unit> {
        let kinds = self.eligible[place.offer]
            .iter()
            .map(|kind| &self.kinds[*kind]);
        kinds.filter(move |kind| kind.placements.binary_search(&place).is_ok())
    }

    /// Returns the work needed to generate one label. This covers copying its state, which is cheap, and
    /// recomputing the step-dependent bounds.
    pub fn label_work(&self) -> u64 {
        let step_dependent = self.step_dependent.iter().map(|place| &self.offers[*place]);
        let step_dependent: usize = step_dependent.map(|rules| rules.end - rules.at).sum();
        (8 + self.state_size / 8 + step_dependent / 2) as u64
    }

    /// Allocates `count` words in the state and returns the offset of the first.
    fn allocate_words(&mut self, count: usize) -> usize {
        let at = self.state_size;
        self.state_size += count;
        at
    }

    fn build_offer_model(&mut self, index: usize, offer: &SetOffer, place: usize) -> OfferModel {
        let offer_kind = match &*offer.shape {
            Shape::Parts { parts, whole } => self.parts(place, parts, *whole),
            Shape::Cheapest { of, units, reward } => OfferKind::Cheapest {
                of: i64::from(*of),
                units: i64::from(*units),
                reward: *reward,
            },
            Shape::Different { tiers } => {
                let fewest = tiers.first().map_or(1, |(titles, _)| *titles).max(1);
                let units = self.units_for(place, 0);
                let sets = units / i64::from(fewest);
                let sets = sets.min(i64::from(offer.sets_max.unwrap_or(u32::MAX)));
                let open = usize::try_from(sets).unwrap_or(0);
                let most = usize::try_from(OPEN_UNITS_MAX / units.max(1)).unwrap_or(0);
                let most = most.clamp(4, OPEN_MAX);
                self.is_complete &= open <= most;

                let titles: BTreeSet<i64> = self.eligible[place]
                    .iter()
                    .map(|kind| self.kinds[*kind].title)
                    .collect();
                // Drop tiers that no set can reach, because they would loosen the bound.
                let reached = |(from, _): &&(u32, Reward)| *from as usize <= titles.len();
                let tiers: Vec<(u32, Reward)> = tiers.iter().filter(reached).copied().collect();
                let titles_max = match tiers.last() {
                    Some((most, Reward::Price(_))) => titles.len().min(*most as usize),
                    _ => titles.len(),
                };

                OfferKind::Different {
                    tiers,
                    open: open.min(most),
                    all: match offer.sets_max {
                        None => titles_max,
                        Some(_) => 0,
                    },
                    titles_max: titles_max as i64,
                }
            }
        };

        let prices = self.initial_prices(place, &offer_kind);
        let words = match &offer_kind {
            OfferKind::Parts { parts, .. } => parts.len(),
            OfferKind::Cheapest { .. } => 1,
            OfferKind::Different { open, .. } => open * OPEN_WORDS,
        };
        let at = self.allocate_words(words);

        let mut sets = None;
        let mut cap = None;
        if !offer_kind.is_different() {
            sets = offer
                .sets_max
                .map(|max| (self.allocate_words(1), i64::from(max)));
            cap = offer.cap.map(|cap| (self.allocate_words(1), cap));
        }

        OfferModel {
            index,
            kind: offer_kind,
            at,
            end: self.state_size,
            sets,
            cap,
            prices,
            limit_price: 0,
        }
    }

    /// Returns the number of units that are eligible for a part.
    fn units_for(&self, offer: usize, part: usize) -> i64 {
        let counts = self
            .eligible_units(Placement { offer, part })
            .flat_map(|kind| self.members_of(kind));
        counts.map(|(_, count)| i64::from(*count)).sum()
    }

    fn parts(&self, place: usize, parts: &[crate::solver::Part], whole: Reward) -> OfferKind {
        let cost = -fixed_discount(whole);
        let parts: Vec<(i64, Reward)> = parts
            .iter()
            .map(|part| (i64::from(part.units), part.reward))
            .collect();
        let sets = (0..parts.len()).map(|part| self.units_for(place, part) / parts[part].0);
        let sets_max = sets.min().unwrap_or(0);

        OfferKind::Parts {
            parts,
            whole,
            cost,
            sets_max,
        }
    }

    /// Collects the possible decisions for a step's unit. `begin_step` must have been called on the state.
    pub fn collect_choices(&self, step: usize, state: &[i64], choices: &mut Vec<Choice>) {
        choices.push(Choice::Skip);
        let kind = &self.kinds[self.steps[step]];
        for (number, place) in kind.placements.iter().enumerate() {
            let number = number as u16;
            let rules = &self.offers[place.offer];
            let left = rules.sets.map(|(word, max)| max - state[word]);
            match &rules.kind {
                OfferKind::Parts {
                    parts, sets_max, ..
                } => {
                    let sets = left.unwrap_or(*sets_max).min(*sets_max);
                    if state[rules.at + place.part] < parts[place.part].0 * sets {
                        choices.push(Choice::Place(number));
                    }
                }
                OfferKind::Cheapest { .. } => {
                    if left.is_none_or(|left| left > 0) {
                        choices.push(Choice::Place(number));
                    }
                }
                OfferKind::Different { titles_max, .. } => {
                    let sets = &state[rules.at..rules.end];
                    different_choices(kind, number, sets, *titles_max, choices);
                }
            }
        }
    }

    /// Returns the initial state and its digest.
    pub fn initial_state(&self) -> (Vec<i64>, Digest) {
        let state = vec![0; self.state_size];
        let parts = self.offers.iter().filter(|rules| rules.kind.is_parts());
        let digest = Digest {
            open_set_bound: parts
                .map(|rules| rules.open_set_bound(None, 0, &state))
                .sum(),
            ..Digest::default()
        };
        (state, digest)
    }

    /// Applies a choice to the state and returns its immediate gain.
    pub fn apply_choice(
        &self,
        step: usize,
        choice: Choice,
        state: &mut [i64],
        digest: &mut Digest,
    ) -> i64 {
        let kind = &self.kinds[self.steps[step]];
        let Some((place, open)) = choice.target(kind) else {
            return 0;
        };
        let rules = &self.offers[place.offer];

        if let Some(gain) = rules.try_add_fast(kind, place.part, state, digest) {
            return gain;
        }

        let before = rules.digest(state);
        let gain = match open {
            None => self.place(kind, place, state),
            Some(open) => join(kind, rules, open, state),
        };
        digest.change(before, rules.digest(state));
        gain
    }

    fn place(&self, kind: &Unit, place: Placement, state: &mut [i64]) -> i64 {
        let rules = &self.offers[place.offer];
        let capped = |off: i64, state: &mut [i64]| match rules.cap {
            None => off,
            Some((word, cap)) => {
                let off = off.min(cap - state[word]);
                state[word] += off;
                off
            }
        };

        match &rules.kind {
            OfferKind::Parts {
                parts, whole, cost, ..
            } => {
                let off = part_discount(kind.value, parts[place.part].1, *whole);
                let off = match whole {
                    Reward::Price(_) => off,
                    _ => capped(off, state),
                };
                let mut gain = off - kind.standalone;

                let filled = &mut state[rules.at..rules.at + parts.len()];
                filled[place.part] += 1;
                if filled
                    .iter()
                    .zip(parts)
                    .all(|(count_so_far, (units, _))| count_so_far >= units)
                {
                    filled
                        .iter_mut()
                        .zip(parts)
                        .for_each(|(count_so_far, (units, _))| *count_so_far -= units);
                    gain -= cost;
                    if let Some((word, _)) = rules.sets {
                        state[word] += 1;
                    }
                }

                gain
            }
            OfferKind::Cheapest { of, units, reward } => {
                let count_so_far = state[rules.at];
                let off = if count_so_far >= of - units {
                    capped(reward.discount_on(kind.value), state)
                } else {
                    0
                };
                state[rules.at] = (count_so_far + 1) % of;
                if count_so_far + 1 == *of
                    && let Some((word, _)) = rules.sets
                {
                    state[word] += 1;
                }
                off - kind.standalone
            }
            OfferKind::Different { .. } => 0,
        }
    }

    /// Prepares a state for a step. Each unfinished set records the last item added to it, and this record is
    /// cleared once the search has moved past that item.
    ///
    /// This may reorder the sets, so it must run before `collect_choices`, which refers to them by position.
    pub fn begin_step(&self, step: usize, state: &mut [i64], digest: &mut Digest) {
        let kind = &self.kinds[self.steps[step]];
        for place in &self.different {
            let rules = &self.offers[*place];
            let sets = &state[rules.at..rules.end];
            let forgets = |set: &[i64; OPEN_WORDS]| {
                set[LAST_TITLE_WORD] != 0 && set[LAST_TITLE_WORD] != kind.title + 1
            };
            if !sets.as_chunks::<OPEN_WORDS>().0.iter().any(forgets) {
                continue;
            }

            let before = rules.digest(state);
            let sets = &mut state[rules.at..rules.end];
            for set in sets.as_chunks_mut::<OPEN_WORDS>().0 {
                if set[LAST_TITLE_WORD] != kind.title + 1 {
                    set[LAST_TITLE_WORD] = 0;
                }
            }
            sort_open(sets);
            digest.change(before, rules.digest(state));
        }
    }

    /// Returns an upper bound on the final gain of a label.
    pub fn upper_bound(&self, step: usize, gain: i64, state: &[i64], digest: &Digest) -> i64 {
        let next = self.steps.get(step).copied();
        let titles = self.remaining_titles[step];
        let step_dependent = self.step_dependent.iter().map(|place| &self.offers[*place]);
        let step_dependent: i128 = step_dependent
            .map(|rules| rules.open_set_bound(next, titles, state))
            .sum();
        let fine = i128::from(gain) * SCALE
            + digest.open_set_bound
            + step_dependent
            + self.remaining_bound[step];
        i64::try_from(fine.div_euclid(SCALE)).unwrap_or(i64::MAX)
    }

    /// Returns the additional gain from closing the open sets when no units remain, or `None` if a set is
    /// incomplete.
    pub fn closing_gain(&self, state: &[i64], digest: &Digest) -> Option<i64> {
        if digest.incomplete > 0 {
            return None;
        }

        let mut more = 0;
        for place in &self.different {
            let rules = &self.offers[*place];
            let OfferKind::Different { tiers, .. } = &rules.kind else {
                continue;
            };
            for set in state[rules.at..rules.end].as_chunks::<OPEN_WORDS>().0 {
                let titles = usize::try_from(set[TITLES_WORD]).unwrap_or(0);
                if titles > 0 {
                    more += distinct_set_discount(tiers, titles, set[VALUE_WORD])?;
                }
            }
        }

        Some(more)
    }

    /// Reconstructs the chosen sets, using the offer and `UnitKind` indexes that were passed to `new`.
    pub fn reconstruct_sets(&self, choices: &[Choice]) -> Vec<ChosenSet> {
        let mut builders: Vec<SetBuilder> = self.offers.iter().map(SetBuilder::new).collect();
        let mut left = self.members.clone();
        for (step, choice) in choices.iter().enumerate() {
            let kind = &self.kinds[self.steps[step]];
            for builder in &mut builders {
                builder.forget_last_title(kind);
            }

            if let Some((place, open)) = choice.target(kind)
                && let Some(member) = kind.take_member(&mut left)
            {
                builders[place.offer].add((member, place.part), kind, open);
            }
        }

        builders.into_iter().flat_map(SetBuilder::finish).collect()
    }
}

impl Choice {
    /// Returns the unit's placement and the open set that it joins, or `None` if it is skipped.
    #[inline]
    fn target(self, kind: &Unit) -> Option<(Placement, Option<usize>)> {
        let (number, open) = match self {
            Choice::Skip => return None,
            Choice::Place(number) => (number, None),
            Choice::Join { place, open } => (place, Some(usize::from(open))),
        };
        Some((kind.placements[usize::from(number)], open))
    }
}

impl Digest {
    /// Updates the digest after one offer's part of the state has changed.
    fn change(&mut self, before: Digest, after: Digest) {
        self.hash = (self.hash.wrapping_add(after.hash)).wrapping_sub(before.hash);
        self.open_set_bound += after.open_set_bound - before.open_set_bound;
        self.incomplete = self.incomplete + after.incomplete - before.incomplete;
    }
}

/// Hashes one word of a state with the splitmix64 finalizer. A state's hash is the sum of its word hashes.
/// Most words are 0, which hashes to 0.
fn hash_word(at: usize, word: i64) -> u64 {
    if word == 0 {
        return 0;
    }
    let z = (at as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let z = z.wrapping_add(word.cast_unsigned());
    let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// Adds a unit to an open distinct-item set and returns the immediate gain.
fn join(kind: &Unit, rules: &OfferModel, open: usize, state: &mut [i64]) -> i64 {
    let set = &mut state[rules.at + open * OPEN_WORDS..][..OPEN_WORDS];
    add_title(set, kind);

    let mut gain = -kind.standalone;
    if let OfferKind::Different { tiers, all, .. } = &rules.kind {
        if set[TITLES_WORD] == *all as i64 {
            gain += distinct_set_discount(tiers, *all, set[VALUE_WORD]).unwrap_or(0);
            set.fill(0);
        }
        sort_open(&mut state[rules.at..rules.end]);
    }
    gain
}

/// Records a unit in the words of an open distinct-item set.
fn add_title(set: &mut [i64], kind: &Unit) {
    set[TITLES_WORD] += 1;
    set[VALUE_WORD] += kind.value;
    set[LAST_TITLE_WORD] = kind.title + 1;
    set[TITLE_MASK_WORD] |= kind.bit;
}

impl OfferModel {
    /// Tries the fast path for adding a unit. It applies if the unit does not complete its set, so that only
    /// one word of the state changes.
    ///
    /// Returns the immediate gain. If the fast path does not apply, changes nothing and returns `None`.
    fn try_add_fast(
        &self,
        kind: &Unit,
        part: usize,
        state: &mut [i64],
        digest: &mut Digest,
    ) -> Option<i64> {
        let OfferKind::Parts { parts, whole, .. } = &self.kind else {
            return None;
        };

        let filled = &mut state[self.at..self.at + parts.len()];
        let count_so_far = filled[part];
        let mut others = filled.iter().zip(parts).enumerate();
        let completes = count_so_far + 1 >= parts[part].0
            && others
                .all(|(other, (count_so_far, (units, _)))| other == part || count_so_far >= units);
        if completes || self.cap.is_some() {
            return None;
        }

        digest.incomplete += u32::from(filled.iter().all(|count_so_far| *count_so_far == 0));
        digest.open_set_bound -= self.prices[part];
        let word = self.at + part;
        digest.hash = (digest.hash.wrapping_add(hash_word(word, count_so_far + 1)))
            .wrapping_sub(hash_word(word, count_so_far));
        filled[part] += 1;

        Some(part_discount(kind.value, parts[part].1, *whole) - kind.standalone)
    }

    /// Returns the digest of this offer's part of the state.
    fn digest(&self, state: &[i64]) -> Digest {
        let words = &state[self.at..self.end];
        let (sets, open_set_bound) = match &self.kind {
            OfferKind::Parts { parts, .. } => (parts.len(), self.open_set_bound(None, 0, state)),
            OfferKind::Cheapest { .. } => (1, 0),
            OfferKind::Different { .. } => (0, 0),
        };

        let hashes = words
            .iter()
            .zip(self.at..)
            .map(|(word, at)| hash_word(at, *word));
        Digest {
            hash: hashes.fold(0, u64::wrapping_add),
            open_set_bound,
            incomplete: u32::from(words[..sets].iter().any(|count_so_far| *count_so_far > 0)),
        }
    }

    /// Returns an upper bound on the further gain from this offer's unfinished sets, scaled by `SCALE`.
    /// `next` is the next unit's index in `Instance::kinds`, and `titles` is the number of different items
    /// that remain.
    fn open_set_bound(&self, next: Option<usize>, titles: usize, state: &[i64]) -> i128 {
        match &self.kind {
            OfferKind::Parts { parts, .. } => {
                let filled = &state[self.at..self.at + parts.len()];
                // Most parts of most sets are empty.
                let prices = filled.iter().zip(&self.prices);
                let prices = prices.filter(|(count_so_far, _)| **count_so_far != 0);
                let paid: i128 = prices
                    .map(|(count_so_far, price)| i128::from(*count_so_far) * price)
                    .sum();
                match self.sets {
                    Some((word, max)) => i128::from(max - state[word]) * self.limit_price - paid,
                    None => -paid,
                }
            }
            OfferKind::Cheapest { of, units, .. } => {
                let count_so_far = state[self.at];
                let price = next.map_or(0, |kind| self.prices[kind]);
                if count_so_far == 0 || price == 0 {
                    return 0;
                }

                let times = if count_so_far <= of - units {
                    count_so_far * units
                } else {
                    (of - count_so_far) * (of - units)
                };
                price * i128::from(times)
            }
            OfferKind::Different { tiers, .. } => {
                let sets = &state[self.at..self.end];
                let worth =
                    sets.as_chunks::<OPEN_WORDS>()
                        .0
                        .iter()
                        .map(|set| match set[TITLES_WORD] {
                            0 => 0,
                            count_so_far => {
                                let count_so_far = usize::try_from(count_so_far).unwrap_or(0);
                                let reached = (count_so_far..=count_so_far + titles)
                                    .filter_map(|n| tier_of(tiers, n));
                                distinct_set_bound(reached, count_so_far as i64, set[VALUE_WORD])
                            }
                        });
                worth.sum()
            }
        }
    }
}

fn div_ceil(a: i128, b: i128) -> i128 {
    -(-a).div_euclid(b)
}

/// Returns an upper bound on a percentage of `value`, scaled by `SCALE`. It includes half a minor unit for
/// rounding.
fn percent_upper_bound(value: i64, rate: Rate) -> i128 {
    const WHOLE: i64 = 1_000_000;
    let millionths = rate.millionths();
    // Realistic prices fit in 64 bits, so avoid slow 128-bit arithmetic.
    if (0..1 << 26).contains(&value) && (0..=WHOLE).contains(&millionths) {
        let share = (value * millionths * SCALE as i64 + WHOLE - 1) / WHOLE;
        return i128::from(share) + SCALE / 2;
    }
    let share = i128::from(value) * i128::from(millionths) * SCALE;
    div_ceil(share, i128::from(WHOLE)) + SCALE / 2
}

/// Returns an upper bound on the discount that `units` units contribute to a distinct-item set, scaled by
/// `SCALE`. The bound holds for every tier in `tiers`. `worth` is the total price of those units. A fixed set
/// price is divided evenly among the set's units.
fn distinct_set_bound(tiers: impl Iterator<Item = (u32, Reward)>, units: i64, worth: i64) -> i128 {
    let mut rate = Rate::ZERO;
    let mut left = None;
    for (titles, reward) in tiers {
        match reward {
            Reward::Percent(own) => rate = rate.max(own),
            Reward::Price(price) => {
                let titles = i128::from(titles);
                let own = i128::from(worth) * titles - i128::from(price) * i128::from(units);
                left = left.max(Some(div_ceil(own * SCALE, titles)));
            }
            Reward::Nothing | Reward::Amount(_) => {}
        }
    }

    match left {
        Some(left) if rate == Rate::ZERO => left,
        left => percent_upper_bound(worth, rate).max(left.unwrap_or(0)),
    }
}

/// Sorts the open sets, fullest first, so that equivalent states compare equal.
fn sort_open(sets: &mut [i64]) {
    let (open, _) = sets.as_chunks_mut::<OPEN_WORDS>();
    open.sort_unstable_by(|a, b| b.cmp(a));
}

/// Adds a choice for each unfinished set that does not yet contain the unit's item, and a choice for starting
/// a new set. Identical sets yield only one choice.
fn different_choices(
    kind: &Unit,
    place: u16,
    sets: &[i64],
    titles_max: i64,
    choices: &mut Vec<Choice>,
) {
    let mut before = None;
    for (open, set) in sets.as_chunks::<OPEN_WORDS>().0.iter().enumerate() {
        let has_it = set[LAST_TITLE_WORD] == kind.title + 1 || set[TITLE_MASK_WORD] & kind.bit != 0;
        if !has_it && before != Some(set) && set[TITLES_WORD] < titles_max {
            let open = open as u16;
            choices.push(Choice::Join { place, open });
        }
        before = Some(set);
    }
}
