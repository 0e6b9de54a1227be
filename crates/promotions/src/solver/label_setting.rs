//! The best sets where bundles, cheapest-free and sets of different titles compete.
//!
//! Units are assigned one after the other, the most expensive first. A label is the state after some units, as
//! far as it matters for the rest: how full the open set of each offer is. Of two labels with the same state
//! only the one with the larger gain is kept, so there are as many labels as states, not as ways to reach them.
//! All labels of one step are made before those of the next (dynamic programming), and the best label at the
//! end is optimal.
//!
//! A label that cannot beat the best known solution is dropped. Prices on units and on places in a set bound
//! what the remaining units can add (LP duality): a unit adds at most its largest gain above the price of a
//! place, and the places of a set together cost no more than the set. The bound is in exact fractions of a
//! minor unit.
//!
//! Units of cheapest-free sets can be taken in the order of their price: filling the sets from the most
//! expensive unit down is never worse (by an exchange of two units between two sets).
//!
//! If many offers compete, whole sets are listed and chosen instead: all that gain something (`list`, `pack`),
//! or, if there are too many, all that the bound allows (`instance::packing`). Only what remains undecided goes
//! through the labels.
//!
//! The budget counts steps. A step with too many labels keeps the most promising ones, and the result is then
//! not proven.

mod instance;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::alone::{self, Stock};
use super::dominant::{Worth, narrow};
use super::pack::{self, Packed};
use super::{
    ChosenSet, Kind, Place, Places, SetOffer, Work, components, equal_offer, is_equal, list,
};
use super::{shared, titles};
use instance::{Choice, Digest, FINE, Instance};

/// Where so many offers compete, all sets are listed first.
const MANY: usize = 9;
/// Instances in which one label costs no more work than this are looked at unit by unit before anything is known.
const TINY: u64 = 300;
/// Those in which it costs no more than this are, even where whole sets do not get anywhere.
const QUICK: u64 = 3_000;
/// How often what was found betters the prices of the bound.
const BETTER_MAX: usize = 3;
/// The most work for one offer alone.
const ALONE_WORK_MAX: u64 = 40_000;
/// The most work for a better rounding, where nothing else can be better.
const ROUNDING_WORK_MAX: u64 = 50_000;
/// What a search for one offer costs before it begins.
const INSTANCE_WORK: u64 = 100;
/// So many units, times those of a set, are few: a search for one offer would find the best.
const FEW: u64 = 2_000;
/// The most offers that are looked at alone after the first was taken.
const GREEDY_TRIES_MAX: usize = 200;
/// Labels kept in each step of the first search, which finds what the second must beat.
const NARROW: usize = 12;
/// Labels kept in each step of a search for one offer.
const WIDE: usize = 4_096;
/// Labels kept in each step of the searches after the first, as far as the budget goes: what one
/// finds lets the next leave more out.
const WIDTHS: [usize; 4] = [64, 512, 4_096, 16_384];
/// Instances in which one label costs more work than this are not looked at unit by unit at all.
const MIDDLING: u64 = 40_000;
/// The most work of finding the prices of the bound: at first, and where sets alone did not decide.
const FIRST_PRICES_WORK_MAX: u64 = 15_000;
const PRICES_WORK_MAX: u64 = 60_000;
/// What a place costs when instances are made anew.
const PLACE_WORK: u64 = 4;
/// No label.
const NONE: u32 = u32::MAX;
/// How often places that cannot lead to something better are looked for.
const ROUNDS_MAX: u32 = 3;

/// The sets that gain the most, and whether that is sure. Spends from `work`, and from
/// `simple` what one offer after the other takes. It need not look for a gain of `beat` or less.
pub(super) fn solve(
    (kinds, worth): (&[Kind], &Worth),
    offers: &[SetOffer],
    (component, beat): (&[usize], i64),
    [work, simple]: [&mut Work; 2],
) -> (Vec<ChosenSet>, bool) {
    if work.left() == 0 {
        return (greedy((kinds, worth), offers, component, simple).1, false);
    }
    let counts: Vec<u32> = kinds.iter().map(|kind| kind.count).collect();
    if let [only] = component {
        let takers = &worth.takers[*only];
        let (_, sets) = titles::simple((kinds, &counts), (*only, offers), takers, work);
        if titles::are_all((kinds, &counts), &offers[*only], takers, &sets) {
            let mut little = work.at_most(ROUNDING_WORK_MAX);
            let units = (kinds, &counts[..], worth);
            let found = unit_by_unit(units, offers, (component, beat), [&mut little, simple]);
            work.spend(little.spent());
            return found;
        }
        let stock = Stock::new(kinds, &counts);
        let found = alone::best(stock, (*only, &offers[*only]), takers, work);
        if let Some((_, sets)) = found {
            return (sets, true);
        }
    }
    if component.len() >= MANY
        && let Some(packed) = listed((kinds, worth), offers, (component, beat), work)
    {
        if packed.proven {
            return (packed.sets, true);
        }
        let greedy = greedy((kinds, worth), offers, component, simple);
        let better = greedy.0 > packed.gain;
        return (if better { greedy.1 } else { packed.sets }, false);
    }
    unit_by_unit(
        (kinds, &counts, worth),
        offers,
        (component, beat),
        [work, simple],
    )
}

/// Like `solve`, if there was no faster way.
fn unit_by_unit(
    (kinds, counts, worth): (&[Kind], &[u32], &Worth),
    offers: &[SetOffer],
    (component, beat): (&[usize], i64),
    [work, simple]: [&mut Work; 2],
) -> (Vec<ChosenSet>, bool) {
    let every: Vec<usize>;
    let among = match component {
        [only] => &worth.takers[*only],
        _ => {
            every = (0..kinds.len()).collect();
            &every
        }
    };
    let new_instance = || Instance::new(kinds, counts, offers, (component, among));
    let mut instance = new_instance();
    let mut labels = Labels::default();
    if instance.work_from(0) <= TINY {
        let first = search(&instance, NARROW, work, 0, &mut labels);
        if !first.cut {
            return (instance.sets(&first.choices), instance.is_whole());
        }
    }
    // A known solution gives good prices, which guide the search. Often they prove at once that nothing gains
    // more.
    let (mut known, mut sets) = greedy((kinds, worth), offers, component, simple);
    known = known.max(beat);
    if component.len() < MANY
        && let Some(found) = shared::best((kinds, counts, worth), offers, component, known, work)
    {
        if let Some((gain, better)) = found.better {
            (known, sets) = (gain, better);
        }
        if found.proven {
            return (sets, true);
        }
    }
    for round in 0..BETTER_MAX {
        if round > 0 {
            instance = new_instance();
        }
        let before = known;
        work.spend(instance.improve(i128::from(known) * FINE, FIRST_PRICES_WORK_MAX));
        let packed = instance.pack(offers, known, work);
        if let Some((gain, better)) = packed.better {
            (known, sets) = (gain, better);
        }
        if packed.proven || packed.hopeless && instance.work_from(0) > QUICK {
            return (sets, packed.proven);
        }
        if instance.work_from(0) > MIDDLING {
            break;
        }
        let found = search(&instance, NARROW, work, known, &mut labels);
        if found.gain > known {
            known = found.gain;
            sets = instance.sets(&found.choices);
        }
        if !found.cut {
            return (sets, instance.is_whole());
        }
        if known == before {
            break;
        }
    }
    widened(&instance, (kinds, component), offers, (known, sets), work)
}

/// Searches again and again, each time with more labels and with less to look at. `known` is what `sets` gain,
/// the best that was found so far.
fn widened(
    instance: &Instance,
    (kinds, component): (&[Kind], &[usize]),
    offers: &[SetOffer],
    (mut known, mut sets): (i64, Vec<ChosenSet>),
    work: &mut Work,
) -> (Vec<ChosenSet>, bool) {
    let mut left = kinds.to_vec();
    let of_instance = |place: &Place| component.binary_search(&place.offer).is_ok();
    // A kind is in the offers of one component only.
    for kind in left
        .iter_mut()
        .filter(|kind| !kind.places.iter().any(of_instance))
    {
        kind.places = Places::default();
    }
    for width in WIDTHS {
        instance.leave_out(i128::from(known) * FINE, &mut left);
        let (found, sure) = better(left.clone(), offers, (known, width), work);
        if let Some((gain, better)) = found {
            known = gain;
            sets = better;
        }
        if sure || work.left() == 0 {
            return (sets, sure && instance.is_whole());
        }
    }
    (sets, false)
}

/// The best choice among all sets that gain something; `None` where they are too many to be listed.
fn listed(
    (kinds, worth): (&[Kind], &Worth),
    offers: &[SetOffer],
    (component, beat): (&[usize], i64),
    work: &mut Work,
) -> Option<Packed> {
    let mut sets = list::sets((kinds, worth), offers, component, work)?;
    sets.add_cliques();
    pack::choose(&sets, beat, work)
}

/// The instances that are left once every place is left out that cannot lead to a gain over `wanted`;
/// `None` where nothing can.
fn narrowed(
    mut kinds: Vec<Kind>,
    offers: &[SetOffer],
    wanted: i128,
    work: &mut Work,
) -> Option<Vec<Instance>> {
    let counts: Vec<u32> = kinds.iter().map(|kind| kind.count).collect();
    let mut rounds = 0;
    loop {
        rounds += 1;
        narrow(&mut kinds, offers);
        let parts = components(&kinds, offers.len());
        let every: Vec<usize> = (0..kinds.len()).collect();
        let instance = |part: &Vec<usize>| Instance::new(&kinds, &counts, offers, (part, &every));
        let mut instances: Vec<Instance> = parts.iter().map(instance).collect();
        work.spend(
            kinds
                .iter()
                .map(|kind| PLACE_WORK * kind.places.len() as u64)
                .sum(),
        );
        for at in 0..instances.len() {
            let known = wanted - bound_but(&instances, at);
            work.spend(instances[at].improve(known, PRICES_WORK_MAX));
        }
        if instances.iter().map(Instance::bound).sum::<i128>() < wanted + FINE {
            return None;
        }
        let mut fewer = false;
        for at in 0..instances.len() {
            let known = wanted - bound_but(&instances, at);
            fewer |= instances[at].leave_out(known, &mut kinds);
        }
        if !fewer || rounds == ROUNDS_MAX || work.left() == 0 {
            return Some(instances);
        }
    }
}

/// Sets that gain more than `known` and what they gain, and whether it is sure that there are none
/// better than those, or than `known` where there are none.
fn better(
    kinds: Vec<Kind>,
    offers: &[SetOffer],
    (known, width): (i64, usize),
    work: &mut Work,
) -> (Option<(i64, Vec<ChosenSet>)>, bool) {
    let places: usize = kinds.iter().map(|kind| kind.places.len()).sum();
    if PLACE_WORK * places as u64 > work.left() {
        return (None, false);
    }
    let wanted = i128::from(known) * FINE;
    let Some(mut instances) = narrowed(kinds, offers, wanted, work) else {
        return (None, true);
    };
    // The smallest first: what it turns out to gain tells more about what the others must.
    instances.sort_by_key(|instance| instance.work_from(0));
    if instances
        .iter()
        .map(|instance| instance.work_from(0))
        .sum::<u64>()
        > work.left()
    {
        return (None, false);
    }
    let (mut sets, mut gained, mut sure) = (Vec::new(), 0, true);
    let mut bounds: Vec<i128> = instances.iter().map(Instance::bound).collect();
    let mut labels = Labels::default();
    for (at, instance) in instances.iter().enumerate() {
        let others: i128 = bounds.iter().sum::<i128>() - bounds[at];
        let known = (wanted - others).div_euclid(FINE);
        let known = i64::try_from(known).unwrap_or(i64::MIN);
        let found = search(instance, width, work, known, &mut labels);
        if found.choices.is_empty() {
            return (None, !found.cut && instances.iter().all(Instance::is_whole));
        }
        if !found.cut {
            bounds[at] = i128::from(found.gain) * FINE;
        }
        sure &= !found.cut && instance.is_whole();
        gained += found.gain;
        sets.extend(instance.sets(&found.choices));
    }
    let sums: i128 = bounds.iter().sum();
    let sure =
        sure || sums < i128::from(gained + 1) * FINE && instances.iter().all(Instance::is_whole);
    ((gained > known).then_some((gained, sets)), sure)
}

/// What all instances but one gain at most.
fn bound_but(instances: &[Instance], at: usize) -> i128 {
    let others = instances
        .iter()
        .enumerate()
        .filter(|(other, _)| *other != at);
    others.map(|(_, instance)| instance.bound()).sum()
}

/// Takes the offer that gains most on the units that are left, as long as one gains: so at least
/// what every offer gains alone. An offer never gains more for fewer units being left, so what it
/// gained before, or can gain at most, says when it need not be looked at.
pub(super) fn greedy(
    (kinds, worth): (&[Kind], &Worth),
    offers: &[SetOffer],
    component: &[usize],
    work: &mut Work,
) -> (i64, Vec<ChosenSet>) {
    let mut left: Vec<u32> = kinds.iter().map(|kind| kind.count).collect();
    let mut hopes: BTreeSet<(Reverse<i64>, usize)> = component
        .iter()
        .map(|&offer| (Reverse(worth.most[offer]), offer))
        .collect();
    let mut taken: (i64, Vec<ChosenSet>) = (0, Vec::new());
    let (mut tries, mut labels) = (0, Labels::default());
    while let Some((Reverse(hope), offer)) = hopes.pop_first() {
        if hope <= 0 || tries >= GREEDY_TRIES_MAX || work.left() == 0 {
            break;
        }
        tries += usize::from(!taken.1.is_empty());
        let next = hopes.first().map_or(0, |(Reverse(hope), _)| *hope);
        let quick = for_a_price(kinds, &left, &offers[offer], &worth.takers[offer]);
        if let Some(gain) = quick.filter(|gain| *gain < next) {
            work.spend(INSTANCE_WORK);
            hopes.insert((Reverse(gain), offer));
            continue;
        }
        let takers = &worth.takers[offer];
        let stock = Stock::new(kinds, &left);
        let found = alone::best(stock, (offer, &offers[offer]), takers, work);
        let (gain, sets) = found.unwrap_or_else(|| {
            let simple = titles::simple((kinds, &left), (offer, offers), takers, work);
            if titles::are_all((kinds, &left), &offers[offer], takers, &simple.1) {
                work.spend(INSTANCE_WORK);
                return simple;
            }
            let instance = Instance::new(kinds, &left, offers, (&[offer], takers));
            let mut own = work.at_most(ALONE_WORK_MAX);
            let found = search(&instance, WIDE, &mut own, simple.0, &mut labels);
            work.spend(own.spent() + INSTANCE_WORK);
            match found.gain > simple.0 {
                true => (found.gain, instance.sets(&found.choices)),
                false => simple,
            }
        });
        if gain < next {
            hopes.insert((Reverse(gain), offer));
            continue;
        }
        for (kind, _) in sets.iter().flat_map(|set: &ChosenSet| &set.units) {
            left[*kind] -= 1;
        }
        taken.0 += gain;
        taken.1.extend(sets);
    }
    taken
}

/// What an offer of any so many for a price gains alone, which needs no search where there are few units;
/// `None` for others.
fn for_a_price(kinds: &[Kind], left: &[u32], offer: &SetOffer, takers: &[usize]) -> Option<i64> {
    let priced = equal_offer(offer).filter(|_| is_equal(offer))?;
    let there: u64 = takers.iter().map(|at| u64::from(left[*at])).sum();
    if there.saturating_mul(u64::from(priced.units)) > FEW {
        return None;
    }
    let units = takers.iter().flat_map(|at| {
        let net = kinds[*at].value - kinds[*at].alone;
        std::iter::repeat_n(net, left[*at] as usize)
    });
    let mut units: Vec<i64> = units.collect();
    units.sort_unstable_by_key(|net| Reverse(*net));
    let sets = units.chunks_exact(priced.units as usize);
    let gains = sets.map(|set| set.iter().sum::<i64>() - priced.price);
    Some(gains.take_while(|gain| *gain > 0).sum())
}

struct Found {
    /// What the choices gain; that of `known` where nothing better was found.
    gain: i64,
    /// One for each step; empty where nothing better was found.
    choices: Vec<Choice>,
    /// Whether labels were dropped that might have become better.
    cut: bool,
}

/// The labels of one step, as they are made; kept from search to search for the room they have.
#[derive(Default)]
struct Labels {
    /// Their states one after the other.
    states: Vec<i64>,
    made: Vec<Made>,
    /// Places in `kept` by hash, to find labels that are the same.
    table: Vec<u32>,
    /// Those that go on, the best hope first: that, less than nothing, and the place in `made`.
    kept: Vec<(i64, u32)>,
    /// A state before a choice, and the choices there are, kept to be used again.
    before: Vec<i64>,
    choices: Vec<Choice>,
}

#[derive(Clone, Copy)]
struct Made {
    digest: Digest,
    gain: i64,
    hope: i64,
    /// What it comes to when every unit to come is skipped; `None` where a set is not complete.
    if_ended: Option<i64>,
    parent: u32,
    choice: Choice,
}

/// Finds the choices that gain more than `known`, keeping at most `width` labels a step, and no
/// more than the budget allows for the steps to come.
fn search(
    instance: &Instance,
    width: usize,
    work: &mut Work,
    known: i64,
    next: &mut Labels,
) -> Found {
    let size = instance.state_size();
    let mut found = Found {
        gain: known,
        choices: Vec::new(),
        cut: false,
    };
    // The labels of all steps, and where those of each begin.
    let mut history: Vec<(u32, Choice)> = Vec::with_capacity(4 * instance.steps().len());
    let mut begins: Vec<usize> = Vec::with_capacity(instance.steps().len());
    let (mut states, start) = instance.start();
    let mut heads = vec![(0_i64, start)];
    for step in 0..instance.steps().len() {
        make_labels(instance, step, (&states, &heads), known, next);
        work.spend(next.made.len() as u64 * instance.label_work());
        let affordable = work.left() / instance.work_from(step + 1).max(1);
        let affordable = usize::try_from(affordable).unwrap_or(width);
        found.cut |= keep_best(next, size, width.min(affordable).max(1));
        states.clear();
        heads.clear();
        begins.push(history.len());
        for (_, at) in &next.kept {
            let (label, from) = (&next.made[*at as usize], *at as usize * size);
            states.extend_from_slice(&next.states[from..from + size]);
            heads.push((label.gain, label.digest));
            history.push((label.parent, label.choice));
        }
    }
    let mut last = None;
    for (at, (gain, digest)) in heads.iter().enumerate() {
        let state = &states[at * size..(at + 1) * size];
        if let Some(more) = instance.at_the_end(state, digest)
            && gain + more > found.gain
        {
            found.gain = gain + more;
            last = Some(at);
        }
    }
    if let Some(mut at) = last {
        for begin in begins.iter().rev() {
            let (parent, choice) = history[begin + at];
            found.choices.push(choice);
            at = parent as usize;
        }
        found.choices.reverse();
    }
    found
}

/// Makes every label that follows from the given ones and can still become better than `known`.
fn make_labels(
    instance: &Instance,
    step: usize,
    (states, heads): (&[i64], &[(i64, Digest)]),
    known: i64,
    next: &mut Labels,
) {
    let size = instance.state_size();
    let Labels {
        states: next_states,
        made,
        before,
        choices,
        ..
    } = next;
    next_states.clear();
    made.clear();
    before.resize(size, 0);
    for (parent, (gain, before_it)) in heads.iter().enumerate() {
        before.copy_from_slice(&states[parent * size..(parent + 1) * size]);
        let mut begun = *before_it;
        instance.begin(step, before, &mut begun);
        choices.clear();
        instance.choices(step, before, choices);
        for &choice in choices.iter() {
            let from = next_states.len();
            next_states.extend_from_slice(before);
            let state = &mut next_states[from..];
            let mut digest = begun;
            let gain = gain + instance.take(step, choice, state, &mut digest);
            let hope = instance.hope(step + 1, gain, state, &digest);
            if hope <= known {
                next_states.truncate(from);
                continue;
            }
            made.push(Made {
                digest,
                gain,
                hope,
                if_ended: (instance.at_the_end(state, &digest)).map(|more| gain + more),
                parent: parent as u32,
                choice,
            });
        }
    }
}

/// Keeps the best label of each state, and no more than `width`: those with the best hope, and the
/// one that comes to most if it ended here, so that there is always an answer. Answers whether any
/// had to go.
fn keep_best(labels: &mut Labels, size: usize, width: usize) -> bool {
    let Labels {
        states,
        made,
        table,
        kept,
        ..
    } = labels;
    let state = |at: u32| &states[at as usize * size..(at as usize + 1) * size];
    let mask = (2 * made.len()).next_power_of_two() - 1;
    table.clear();
    table.resize(mask + 1, NONE);
    kept.clear();
    for (label, at) in made.iter().zip(0..) {
        let hash = label.digest.hash;
        let is_same =
            |other: u32| made[other as usize].digest.hash == hash && state(other) == state(at);
        let mut slot = hash as usize & mask;
        while table[slot] != NONE && !is_same(kept[table[slot] as usize].1) {
            slot = (slot + 1) & mask;
        }
        if table[slot] == NONE {
            table[slot] = kept.len() as u32;
            kept.push((-label.hope, at));
            continue;
        }
        let same = &mut kept[table[slot] as usize];
        if label.gain > made[same.1 as usize].gain {
            *same = (-label.hope, at);
        }
    }
    let cut = kept.len() > width;
    if cut {
        let if_ended = |at: u32| made[at as usize].if_ended.unwrap_or(i64::MIN);
        let safest = kept.iter().copied();
        let safest = safest.max_by_key(|label| (if_ended(label.1), Reverse(*label)));
        kept.select_nth_unstable(width - 1);
        kept.truncate(width);
        if let (Some(safest), Some(last)) = (safest, kept.last_mut())
            && safest > *last
        {
            *last = safest;
        }
    }
    kept.sort_unstable();
    cut
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use money::Rate;

    use super::*;
    use crate::solver::{Part, Reward, Shape, gain_of};
    use crate::workload::SplitMix;

    fn reward(dice: &mut SplitMix) -> Reward {
        match dice.roll(4) {
            0 => Reward::Nothing,
            1 => Reward::Percent(Rate::parse_percent(&dice.roll(100).to_string()).unwrap()),
            2 => Reward::Amount(dice.roll(60) as i64),
            _ => Reward::Price(dice.roll(150) as i64),
        }
    }

    fn shape(dice: &mut SplitMix) -> Shape {
        let units = |dice: &mut SplitMix| 1 + dice.roll(3) as u32;
        if dice.roll(2) == 0 {
            let of = 1 + units(dice);
            return Shape::Cheapest {
                of,
                units: 1 + dice.roll(of as usize - 1) as u32,
                reward: reward(dice),
            };
        }
        let whole = reward(dice);
        let parts = (0..1 + dice.roll(3)).map(|_| Part {
            units: units(dice),
            reward: match whole {
                Reward::Nothing => reward(dice),
                _ => Reward::Nothing,
            },
        });
        Shape::Parts {
            parts: parts.collect(),
            whole,
        }
    }

    fn offer(dice: &mut SplitMix) -> SetOffer {
        SetOffer {
            shape: Arc::new(shape(dice)),
            sets_max: (dice.roll(4) == 0).then(|| 1 + dice.roll(3) as u32),
            cap: None,
        }
    }

    /// Some kinds, each for some parts of these offers.
    fn kinds(offers: &[SetOffer], dice: &mut SplitMix) -> Vec<Kind> {
        let parts_of = |offer: &SetOffer| match &*offer.shape {
            Shape::Parts { parts, .. } => parts.len(),
            _ => 1,
        };
        let all = offers.iter().enumerate();
        let all = all
            .flat_map(|(offer, shape)| (0..parts_of(shape)).map(move |part| Place { offer, part }));
        let all: Vec<Place> = all.collect();
        let mut kinds: Vec<Kind> = (0..1 + dice.roll(6))
            .map(|_| {
                let value = 1 + dice.roll(100) as i64;
                let places = all.iter().copied();
                Kind {
                    value,
                    places: places.filter(|_| dice.roll(3) > 0).collect(),
                    alone: [0, dice.roll(value as usize / 2) as i64][dice.roll(2)],
                    count: 1 + dice.roll(4) as u32,
                    title: 0,
                }
            })
            .collect();
        kinds.sort_by_key(|kind| (-kind.value, kind.alone));
        kinds
    }

    fn gain(kinds: &[Kind], offers: &[SetOffer], sets: &[ChosenSet]) -> i64 {
        sets.iter().map(|set| gain_of(set, kinds, offers)).sum()
    }

    #[test]
    fn an_offer_alone_gains_what_a_search_finds() {
        let mut decided = 0;
        for seed in 0..2_000 {
            let mut dice = SplitMix(seed);
            let offers = [offer(&mut dice)];
            let kinds = kinds(&offers, &mut dice);
            let counts: Vec<u32> = kinds.iter().map(|kind| kind.count).collect();
            let takers = (0..kinds.len()).filter(|at| !kinds[*at].places.is_empty());
            let takers: Vec<usize> = takers.collect();
            let mut work = Work::new(u64::MAX);
            let stock = Stock::new(&kinds, &counts);
            let found = alone::best(stock, (0, &offers[0]), &takers, &mut work);
            let Some((found, sets)) = found else {
                continue;
            };
            decided += 1;
            let instance = Instance::new(&kinds, &counts, &offers, (&[0], &takers));
            let searched = search(&instance, WIDE, &mut work, 0, &mut Labels::default());
            assert_eq!((found, searched.cut), (searched.gain, false), "seed {seed}");
            assert_eq!(gain(&kinds, &offers, &sets), found, "seed {seed}");
        }
        assert!(decided > 1_900, "{decided}");
    }

    #[test]
    fn what_is_narrowed_away_gains_nothing() {
        let (mut places_before, mut places_after) = (0, 0);
        for seed in 0..1_000 {
            let mut dice = SplitMix(seed);
            let offers: Vec<SetOffer> = (0..1 + dice.roll(2)).map(|_| offer(&mut dice)).collect();
            let mut kinds = kinds(&offers, &mut dice);
            let counts: Vec<u32> = kinds.iter().map(|kind| kind.count).collect();
            let (all, every) = (
                Vec::from_iter(0..offers.len()),
                Vec::from_iter(0..kinds.len()),
            );
            let best = |kinds: &[Kind], places: &mut usize| {
                *places += kinds.iter().map(|kind| kind.places.len()).sum::<usize>();
                let instance = Instance::new(kinds, &counts, &offers, (&all, &every));
                let found = search(
                    &instance,
                    usize::MAX,
                    &mut Work::new(u64::MAX),
                    0,
                    &mut Labels::default(),
                );
                assert!(!found.cut, "seed {seed}");
                found.gain
            };
            let before = best(&kinds, &mut places_before);
            narrow(&mut kinds, &offers);
            assert_eq!(best(&kinds, &mut places_after), before, "seed {seed}");
        }
        assert!(
            places_after < places_before * 3 / 4,
            "{places_after} of {places_before}"
        );
    }

    #[test]
    fn offers_that_share_units_gain_what_a_search_finds() {
        let (mut decided, mut proven) = (0, 0);
        for seed in 0..500 {
            let mut dice = SplitMix(seed);
            let offers: Vec<SetOffer> = (0..2 + dice.roll(2)).map(|_| offer(&mut dice)).collect();
            let kinds = kinds(&offers, &mut dice);
            let counts: Vec<u32> = kinds.iter().map(|kind| kind.count).collect();
            let (all, takers): (Vec<usize>, Vec<usize>) =
                ((0..offers.len()).collect(), (0..kinds.len()).collect());
            let instance = Instance::new(&kinds, &counts, &offers, (&all, &takers));
            let mut work = Work::new(u64::MAX);
            let searched = search(&instance, WIDE, &mut work, 0, &mut Labels::default());
            let mut narrowed = kinds.clone();
            let best = narrow(&mut narrowed, &offers);
            let worth = Worth::of(&narrowed, &offers, &best);
            let known = (&narrowed[..], &counts[..], &worth);
            let Some(found) = shared::best(known, &offers, &all, 0, &mut work) else {
                continue;
            };
            decided += 1;
            proven += usize::from(found.proven);
            let (best, sets) = found.better.unwrap_or_default();
            assert_eq!(gain(&kinds, &offers, &sets), best, "seed {seed}");
            assert!(searched.cut || best <= searched.gain, "seed {seed}");
            assert!(!found.proven || best >= searched.gain, "seed {seed}");
            for (kind, count) in counts.iter().enumerate() {
                let units = sets.iter().flat_map(|set| &set.units);
                let taken = units.filter(|(taken, _)| *taken == kind).count();
                assert!(taken <= *count as usize, "seed {seed}");
            }
        }
        assert!(
            decided > 400 && proven > decided * 8 / 10,
            "{proven} of {decided}"
        );
    }
}
