//! Apportions a discount over units, so that the parts sum to the whole and no unit goes below its floor.

use smallvec::SmallVec;

use crate::RemainderRule;

/// The discounts allocated to a group of identical units, as (discount per unit, number of units) pairs.
pub(crate) type Allocation = SmallVec<(i64, i64), 2>;

/// A group of identical units that receives part of a discount.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Share {
    /// The unit price. The discount is split in proportion to it.
    pub weight: i64,
    /// The largest discount that one unit can take.
    pub headroom: i64,
    pub count: i64,
    /// Whether these are the units that the offer rewards, such as the free unit in a "3 for 2" offer. They
    /// win ties when leftover cents are distributed.
    pub rewarded: bool,
}

/// Splits `total` among the shares and returns each share's allocation, with larger discounts listed first.
/// The discounts sum to `total`, unless that exceeds what the units can absorb.
pub(crate) fn apportion(total: i64, shares: &[Share], rule: RemainderRule) -> Vec<Allocation> {
    debug_assert!(total >= 0, "a discount is never negative");

    let mut parts = vec![Allocation::new(); shares.len()];
    let mut open: Vec<usize> = (0..shares.len())
        .filter(|at| shares[*at].count > 0 && shares[*at].headroom > 0 && shares[*at].weight > 0)
        .collect();
    let mut left = i128::from(total);

    // If a unit's proportional discount exceeds its maximum discount, cap it at the maximum. The remaining
    // amount is split among the other units.
    loop {
        let sum = total_weight(shares, &open);
        let over = |at: &mut usize| {
            left * i128::from(shares[*at].weight)
                >= (i128::from(shares[*at].headroom) + 1).saturating_mul(sum)
        };
        let full = Vec::from_iter(open.extract_if(.., over));
        if full.is_empty() {
            break;
        }
        for at in full {
            parts[at].push((shares[at].headroom, shares[at].count));
            left -= i128::from(shares[at].headroom) * i128::from(shares[at].count);
        }
    }

    let sum = total_weight(shares, &open);
    if sum > 0 {
        let mut bases = vec![(0, 0); shares.len()];
        let mut rest = left;
        for &at in &open {
            let share = left * i128::from(shares[at].weight);
            bases[at] = match (u64::try_from(share), u64::try_from(sum)) {
                // Realistic prices fit in 64 bits, so avoid slow 128-bit division.
                (Ok(share), Ok(sum)) => (i128::from(share / sum), i128::from(share % sum)),
                _ => (share / sum, share % sum),
            };
            rest -= bases[at].0 * i128::from(shares[at].count);
        }

        let ordered = order(shares, &open, rule, |at| bases[at].1);
        for (place, &at) in ordered.iter().enumerate() {
            let share = &shares[at];
            let own = bases[at].0 as i64;
            debug_assert!(
                own <= share.headroom,
                "every share that exceeds its maximum has been capped"
            );

            let all_to_one = rule != RemainderRule::LargestRemainder && place == 0;
            parts[at] = if all_to_one {
                give_remainder_to_one(share, own, &mut rest)
            } else {
                spread_remainder(share, own, &mut rest)
            };
        }

        // Give any remainder to units that are still below their maximum discount.
        for at in ordered {
            absorb_remainder(&shares[at], &mut parts[at], &mut rest);
            debug_assert_eq!(
                parts[at].iter().map(|(_, count)| count).sum::<i64>(),
                shares[at].count,
                "an allocation covers each unit of its share once"
            );
        }
        debug_assert!(rest >= 0, "the parts never sum to more than the whole");
    }

    parts
}

fn total_weight(shares: &[Share], open: &[usize]) -> i128 {
    let weights = open.iter().map(|at| {
        let share = &shares[*at];
        i128::from(share.weight) * i128::from(share.count)
    });
    weights.sum()
}

/// Returns the order in which shares receive the remainder.
fn order(
    shares: &[Share],
    open: &[usize],
    rule: RemainderRule,
    remainder: impl Fn(usize) -> i128,
) -> Vec<usize> {
    let mut order = open.to_vec();
    match rule {
        RemainderRule::LargestRemainder => {
            // Sorting is several times faster if the whole key fits in one word.
            if shares.len() <= 1 << 16
                && open.iter().all(|at| (0..1 << 46).contains(&remainder(*at)))
            {
                let key = |&at: &usize| {
                    -(remainder(at) as i64) << 17
                        | i64::from(!shares[at].rewarded) << 16
                        | at as i64
                };
                let mut keys = Vec::from_iter(open.iter().map(key));
                keys.sort_unstable();
                return keys
                    .into_iter()
                    .map(|key| usize::from(key as u16))
                    .collect();
            }

            order.sort_unstable_by_key(|&at| (-remainder(at), !shares[at].rewarded, at));
        }
        RemainderRule::Last => order.reverse(),
        RemainderRule::First => {}
    }

    order
}

/// Adds one minor unit to each unit's discount until the remainder runs out. Units at their maximum discount
/// are skipped.
fn spread_remainder(share: &Share, own: i64, rest: &mut i128) -> Allocation {
    let more = if own < share.headroom {
        i128::from(share.count).min(*rest).max(0) as i64
    } else {
        0
    };
    *rest -= i128::from(more);
    pieces([(own + 1, more), (own, share.count - more)])
}

/// Gives the whole remainder to one unit, up to that unit's maximum discount.
fn give_remainder_to_one(share: &Share, own: i64, rest: &mut i128) -> Allocation {
    let more = i128::from(share.headroom - own).min(*rest).max(0);
    *rest -= more;
    pieces([(own + more as i64, 1), (own, share.count - 1)])
}

fn absorb_remainder(share: &Share, parts: &mut Allocation, rest: &mut i128) {
    if *rest <= 0 {
        return;
    }

    let mut allocation = Allocation::new();
    for &(off, count) in parts.iter() {
        let headroom = i128::from(share.headroom - off);
        let whole =
            i64::try_from((*rest / headroom.max(1)).min(i128::from(count))).unwrap_or(count);
        let whole = if headroom > 0 { whole } else { 0 };
        *rest -= headroom * i128::from(whole);
        let mut plain = count - whole;
        allocation.extend(pieces([(share.headroom, whole), (0, 0)]));

        if plain > 0 && headroom > 0 && *rest > 0 {
            allocation.push((off + *rest as i64, 1));
            *rest = 0;
            plain -= 1;
        }
        allocation.extend(pieces([(off, plain), (0, 0)]));
    }

    *parts = allocation;
}

fn pieces(pieces: [(i64, i64); 2]) -> Allocation {
    pieces.into_iter().filter(|(_, count)| *count > 0).collect()
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    /// Parses shares written as `weight`, `weight<headroom`, `weight*count`, or `weight!` for a rewarded
    /// unit.
    fn shares(text: &str) -> Vec<Share> {
        let share = |word: &str| {
            let rewarded = word.ends_with('!');
            let word = word.trim_end_matches('!');
            let (word, count) = word.split_once('*').unwrap_or((word, "1"));
            let (weight, headroom) = word.split_once('<').unwrap_or((word, word));
            Share {
                weight: weight.parse().unwrap(),
                headroom: headroom.parse().unwrap(),
                count: count.parse().unwrap(),
                rewarded,
            }
        };
        text.split(' ').map(share).collect()
    }

    fn check(total: i64, units: &str, rule: RemainderRule, expected: &str) {
        let parts = apportion(total, &shares(units), rule);
        let one = |part: &(i64, i64)| match part.1 {
            1 => part.0.to_string(),
            count => format!("{}*{count}", part.0),
        };
        let shown = parts
            .iter()
            .map(|parts| parts.iter().map(one).join("+"))
            .join(" ");
        assert_eq!(shown, expected, "{total} over {units}");
        let sum: i64 = parts.iter().flatten().map(|(off, count)| off * count).sum();
        let headroom: i64 = shares(units)
            .iter()
            .map(|share| share.headroom * share.count)
            .sum();
        assert_eq!(sum, total.min(headroom), "{total} over {units}");
    }

    #[test]
    fn parts_sum_to_the_total() {
        use RemainderRule::*;
        check(299, "4300 1400 2300", LargestRemainder, "161 52 86");
        check(400, "200 200 200", LargestRemainder, "134 133 133");
        check(400, "200 200 200", Last, "133 133 134");
        check(400, "200 200 200", First, "134 133 133");
        check(50, "50*3", Last, "18+16*2");
        check(100, "1000 1000 1000!", LargestRemainder, "33 33 34");
        check(100, "7*3 7*3", LargestRemainder, "7*3 7*3");
        check(10, "10*4", LargestRemainder, "3*2+2*2");
    }

    #[test]
    fn discount_blocked_by_a_floor_moves_to_other_units() {
        use RemainderRule::*;
        check(2500, "5000<500 2000*3", LargestRemainder, "500 667*2+666");
        check(9000, "5000<500 2000*3", LargestRemainder, "500 2000*3");
        check(10, "100<3 100<3 100", LargestRemainder, "3 3 4");
        check(5, "100<1 100<1 100<9", Last, "1 1 3");
        check(7, "100<3*2 100<2", First, "3+2 2");
        check(0, "5 5", LargestRemainder, "0 0");
    }
}
