//! Finds bundles and total discounts that sell items below cost.

use std::fmt;

use itertools::Itertools;
use money::{Currency, Money};

use super::{CheckItem, matching_items, minor, off};
use crate::{BenefitKind, Measure, Requirement, RewardSpec, Selector, SetPart};

/// A bundle that sells for less than the cost of its items.
#[derive(Default)]
pub(super) struct WorstSet<'i> {
    /// An item for each part, and its number of units.
    units: Vec<(&'i CheckItem, i64)>,
    /// The selling price, in minor units.
    pub paid: i64,
    pub cost: i64,
}

impl fmt::Display for WorstSet<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = self.units.iter().map(|(item, units)| match units {
            1 => format!("'{}'", item.item),
            units => format!("{units} '{}'", item.item),
        });
        f.write_str(&parts.join(", "))
    }
}

/// Returns the combination of items on which a bundle loses the most money, or `None` if it never loses
/// money.
///
/// Ignores items with an unknown cost. Also ignores bundles with a percentage off the whole set, because
/// `worst_loss` checks those item by item.
pub(super) fn worst_set<'i>(
    kind: &'i BenefitKind,
    currency: Currency,
    items: &'i [CheckItem],
) -> Option<WorstSet<'i>> {
    let (parts, reward) = match kind {
        BenefitKind::Set { parts, reward } => (parts, reward),
        BenefitKind::Different { selector, tiers } => {
            let known = matching_items(selector, items);
            return worst_distinct_set(tiers, known, currency);
        }
        _ => return None,
    };
    if matches!(reward, Some(RewardSpec::Percent(_))) {
        return None;
    }

    // Returns a unit's price within the set, before any discount on the whole set is applied.
    let price_in_set = |part: &SetPart, item: &CheckItem| {
        let price = item.price.minor();
        let reward = part.reward.as_ref();
        price - reward.map_or(0, |reward| off(reward, price, currency))
    };
    let priced = matches!(reward, Some(RewardSpec::Price(_)));

    let mut set = WorstSet::default();
    let mut whole = 0;
    let mut floor = 0;
    for part in parts {
        let known = matching_items(&part.selector, items);
        let known = known.filter_map(|item| Some((item, item.cost?.minor())));
        let (item, cost) = known.min_by_key(|(item, cost)| {
            if priced {
                (-cost, &item.item)
            } else {
                (price_in_set(part, item) - cost, &item.item)
            }
        })?;

        let units = i64::from(part.units);
        set.units.push((item, units));
        set.paid += price_in_set(part, item) * units;
        set.cost += cost * units;
        whole += item.price.minor() * units;
        floor += item.floor.map_or(0, Money::minor) * units;
    }

    let reward = reward.as_ref();
    set.paid -= reward.map_or(0, |reward| off(reward, set.paid, currency));
    // The set never sells for less than the sum of its floor prices.
    set.paid = set.paid.max(floor.min(whole));

    (set.paid < set.cost && set.paid < whole).then_some(set)
}

/// Like `worst_set`, for a fixed-price set of distinct items. The worst case combines the items with the
/// highest cost.
fn worst_distinct_set<'i>(
    tiers: &[(u32, RewardSpec)],
    items: impl Iterator<Item = &'i CheckItem>,
    currency: Currency,
) -> Option<WorstSet<'i>> {
    let mut known = items
        .filter_map(|item| Some((item, item.cost?.minor())))
        .collect_vec();
    known.sort_by_key(|(item, cost)| (-cost, &item.item));

    let sets = tiers.iter().filter_map(|(titles, reward)| {
        let RewardSpec::Price(price) = reward else {
            return None;
        };
        let set = known.get(..*titles as usize)?;
        let sum = |of: fn(&CheckItem) -> i64| set.iter().map(|(item, _)| of(item)).sum::<i64>();
        let whole = sum(|item| item.price.minor());
        let floor = sum(|item| item.floor.map_or(0, Money::minor));
        let cost = set.iter().map(|(_, cost)| *cost).sum();
        let paid = minor(price, currency).max(floor).min(whole);

        (paid < cost && paid < whole).then(|| WorstSet {
            units: set.iter().map(|(item, _)| (*item, 1)).collect(),
            paid,
            cost,
        })
    });

    sets.max_by_key(|set| set.cost - set.paid)
}

/// The largest fraction of a total that a promotion can take off.
pub(super) struct DiscountRatio<'g> {
    pub selector: &'g Selector,
    off: i64,
    /// The spend required for the discount.
    spend: i64,
}

impl DiscountRatio<'_> {
    /// Returns whether a basket that just qualifies would be free.
    pub fn is_whole_spend(&self) -> bool {
        self.off >= self.spend && !self.selector.fees
    }

    /// Returns the share of the discount that is allocated to an item with this price, in minor units.
    pub fn discount_on(&self, price: i64) -> i64 {
        let part = i128::from(price) * i128::from(self.off) / i128::from(self.spend);
        i64::try_from(part).unwrap_or(price).min(price)
    }
}

/// Returns the largest fraction of the total that a discount can take off. The fraction is largest in the
/// smallest qualifying basket. Returns `None` for a fixed amount with no minimum spend.
pub(super) fn max_discount_ratio<'g>(
    kind: &'g BenefitKind,
    needs: impl Iterator<Item = &'g Requirement>,
    currency: Currency,
) -> Option<DiscountRatio<'g>> {
    let BenefitKind::Total {
        selector,
        steps,
        per,
        ..
    } = kind
    else {
        return None;
    };

    let needed = needs.filter_map(|need| match &need.measure {
        Measure::Spend { amount, .. } if need.selector == *selector && need.or.is_empty() => {
            Some(minor(amount, currency))
        }
        _ => None,
    });
    let needed = needed.max().unwrap_or(0);

    let shares = steps.iter().filter_map(|(from, reward)| {
        let from = from.as_ref().or(per.as_ref());
        let spend = from.map_or(0, |from| minor(from, currency)).max(needed);
        let (off, spend) = match reward {
            RewardSpec::Percent(rate) => (rate.millionths(), 1_000_000),
            // A discount such as "5.00 off every 50.00" has the same ratio in any basket.
            RewardSpec::Amount(off) if let Some(per) = per => {
                (minor(off, currency), minor(per, currency))
            }
            RewardSpec::Amount(off) => (minor(off, currency), spend),
            RewardSpec::Price(_) => return None,
        };

        (spend > 0).then_some(DiscountRatio {
            selector,
            off,
            spend,
        })
    });

    shares.max_by(|a, b| {
        let one = i128::from(a.off) * i128::from(b.spend);
        let other = i128::from(b.off) * i128::from(a.spend);
        one.cmp(&other)
    })
}
