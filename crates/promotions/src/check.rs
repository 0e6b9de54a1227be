//! Checks promotions before they go live: finds those that can never be given, that another always beats, and
//! that give goods away or sell them below cost.
//!
//! All findings are warnings: they do not stop a file from being imported.

mod names;
mod shadow;
mod slips;
mod together;

use std::fmt;

use catalog::{Attributes, DepartmentId, Item, ItemId};
use money::{Currency, Money, Rate};
use serde::{Deserialize, Serialize};

use crate::solver::{Reward, percent_of};
use crate::{FileAmount, FileReward, Gives, Promotion, PromotionFile, PromotionId, Selector};
pub use names::UnknownNames;
use shadow::Rivals;
pub use slips::slips;

/// The facts about an item that the checks need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckItem {
    pub item: ItemId,
    pub department: DepartmentId,
    pub brand: Option<String>,
    /// Its regular price.
    pub price: Money,
    /// What the store pays for one, if known.
    pub cost: Option<Money>,
    /// The least that it may be sold for, where that is set.
    pub floor: Option<Money>,
    pub attributes: Attributes,
    pub fee: bool,
}

impl CheckItem {
    /// An item of a catalog, and what the store pays for one.
    pub fn of(item: Item, cost: Option<Money>) -> CheckItem {
        CheckItem {
            item: item.id,
            department: item.department,
            brand: item.brand,
            price: item.price,
            cost,
            floor: item.selling.floor,
            attributes: item.selling.attributes,
            fee: item.selling.fee,
        }
    }
}

/// Something a merchandiser should look at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The line of the file on which the promotion begins.
    pub line: u32,
    pub promotion: PromotionId,
    pub kind: FindingKind,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// It can never be given.
    Impossible,
    /// Another promotion is always at least as good.
    Shadowed,
    /// It gives goods away, or nearly, or for less than the store pays for them.
    LossMaking,
    /// It is probably not what its author meant.
    Doubtful,
}

impl Finding {
    fn of(promotion: &Promotion, kind: FindingKind, message: String) -> Finding {
        Finding {
            line: promotion.line,
            promotion: promotion.id.clone(),
            kind,
            message,
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "line {}: {}: {}",
            self.line, self.promotion, self.message
        )
    }
}

/// A discount of this percentage or more counts as giving goods away.
const GIVEN_AWAY: u32 = 90;

/// Checks the promotions of a file, in its order. `items` are what the store sells; without them, some checks
/// are skipped.
pub fn check(file: &PromotionFile, currency: Currency, items: &[CheckItem]) -> Vec<Finding> {
    let mut findings = slips(file, currency);
    if !items.is_empty() {
        let mut names = UnknownNames::of(file);
        items.iter().for_each(|item| names.cross_off(item));
        findings.extend(names.findings());
    }
    let rivals = Rivals::of(file, currency);
    for promotion in &file.promotions {
        let mut found = |kind, message| findings.push(Finding::of(promotion, kind, message));
        for give in &promotion.gives {
            if !items.is_empty() {
                check_goods(&give.what, currency, items, &mut found);
            }
            let words = |paid: i64, bound: i64| {
                [paid, bound].map(|minor| Money::from_minor(minor, currency).to_string())
            };
            // No item is sold below its floor.
            let cost = |item: &CheckItem, paid: i64| {
                let paid = item.floor.map_or(paid, |floor| paid.max(floor.minor()));
                Some((paid, item.cost?.minor()))
            };
            if let Some((item, paid, cost)) = worst(&give.what, currency, items, &cost) {
                let [paid, cost] = words(paid, cost);
                let message = format!("'{item}' is then sold for {paid}, and costs {cost}");
                found(FindingKind::LossMaking, message);
            }
            if let Some(set) = together::worst_set(&give.what, currency, items) {
                let [paid, cost] = words(set.paid, set.cost);
                let message = format!("a set of {set} is then sold for {paid}, and costs {cost}");
                found(FindingKind::LossMaking, message);
            }
            let needs = promotion.needs.iter().chain(&give.needs);
            if let Some(share) = together::most_off(&give.what, needs, currency) {
                let left = |price: i64| price - share.of(price);
                let worst = worst_of(share.selector, items, &cost, &left);
                if let Some((item, paid, cost)) = worst {
                    let [paid, cost] = words(paid, cost);
                    let message = format!(
                        "'{item}' is then sold for {paid} as a part of the total, and costs {cost}"
                    );
                    found(FindingKind::LossMaking, message);
                }
            }
            let floor = |item: &CheckItem, paid: i64| Some((paid, item.floor?.minor()));
            if let Some((item, paid, floor)) = worst(&give.what, currency, items, &floor) {
                let [paid, floor] = words(paid, floor);
                let message = format!(
                    "it would take '{item}' to {paid}, below its floor of {floor}: less is taken off"
                );
                found(FindingKind::LossMaking, message);
            }
            if gives_away(promotion, &give.what) {
                let message = format!("it takes {GIVEN_AWAY}% or more off, without any limit");
                found(FindingKind::LossMaking, message);
            }
        }
        if let Some(other) = rivals.shadow(promotion, items) {
            let message = format!("{} is always at least as good for the same goods", other.id);
            found(FindingKind::Shadowed, message);
        }
    }
    findings.sort_by_key(|finding| finding.line);
    findings.dedup();
    findings
}

/// Finds what can never be given or gives goods away, by what the goods cost.
fn check_goods(
    gives: &Gives,
    currency: Currency,
    items: &[CheckItem],
    found: &mut impl FnMut(FindingKind, String),
) {
    for selector in selectors(gives) {
        if prices(selector, items).is_empty() && !selector.everything {
            let message = "nothing in the catalog is what it is for".to_owned();
            found(FindingKind::Impossible, message);
            return;
        }
    }
    let minor = |amount: &FileAmount| Money::parse(&amount.text, currency).map(Money::minor);
    let dearest = |selector| prices(selector, items).into_iter().max().unwrap_or(0);
    let mut price_for = |price: &FileAmount, goods: i64, message: &str| {
        if minor(price).is_ok_and(|price| price >= goods) {
            found(FindingKind::Impossible, message.to_owned());
        }
    };
    match gives {
        Gives::NFor {
            selector,
            units,
            price,
        } => {
            let goods = dearest(selector).saturating_mul(i64::from(*units));
            price_for(price, goods, NEVER_LESS);
        }
        Gives::OfEvery {
            selector,
            reward: FileReward::Price(price),
            ..
        } => price_for(price, dearest(selector), NO_MORE_ALREADY),
        Gives::Set {
            parts,
            reward: Some(FileReward::Price(price)),
        } => {
            let goods = parts.iter();
            let goods =
                goods.map(|part| dearest(&part.selector).saturating_mul(i64::from(part.units)));
            price_for(price, goods.fold(0, i64::saturating_add), NEVER_LESS);
        }
        Gives::Unit { selector, steps } => {
            check_steps(steps, &prices(selector, items), currency, found);
        }
        Gives::Different { selector, tiers } => {
            check_tiers(tiers, prices(selector, items), currency, found);
        }
        _ => {}
    }
}

const NEVER_LESS: &str = "the set never costs less than its units";
const NO_MORE_ALREADY: &str = "all of its goods cost no more already";

/// Checks what is taken off single units against what these cost.
fn check_steps(
    steps: &[(u32, FileReward)],
    prices: &[i64],
    currency: Currency,
    found: &mut impl FnMut(FindingKind, String),
) {
    let (least, most) = (prices.iter().min(), prices.iter().max());
    let minor = |amount: &FileAmount| Money::parse(&amount.text, currency).map(Money::minor);
    for (_, reward) in steps {
        match reward {
            FileReward::Amount(off) if minor(off).is_ok_and(|off| least <= Some(&off)) => {
                let message = "it makes the cheapest of its goods free".to_owned();
                found(FindingKind::LossMaking, message);
            }
            FileReward::Price(price) if minor(price).is_ok_and(|price| most <= Some(&price)) => {
                found(FindingKind::Impossible, NO_MORE_ALREADY.to_owned());
            }
            _ => {}
        }
    }
}

/// Checks sets of different goods against how many there are and what these cost.
fn check_tiers(
    tiers: &[(u32, FileReward)],
    mut prices: Vec<i64>,
    currency: Currency,
    found: &mut impl FnMut(FindingKind, String),
) {
    prices.sort_unstable_by_key(|price| std::cmp::Reverse(*price));
    let minor = |amount: &FileAmount| Money::parse(&amount.text, currency).map(Money::minor);
    for (titles, reward) in tiers {
        let dearest = prices.iter().take(*titles as usize);
        if prices.len() < *titles as usize {
            let message = format!("there are no {titles} different goods that it is for");
            found(FindingKind::Impossible, message);
        } else if let FileReward::Price(price) = reward
            && minor(price).is_ok_and(|price| price >= dearest.sum::<i64>())
        {
            found(FindingKind::Impossible, NEVER_LESS.to_owned());
        }
    }
}

fn selectors(gives: &Gives) -> Vec<&Selector> {
    match gives {
        Gives::Unit { selector, .. }
        | Gives::NFor { selector, .. }
        | Gives::OfEvery { selector, .. }
        | Gives::Different { selector, .. }
        | Gives::Total { selector, .. }
        | Gives::PointsPer { selector, .. }
        | Gives::PointsTimes { selector, .. }
        | Gives::NextCoupon { selector, .. } => vec![selector],
        Gives::Set { parts, .. } => parts.iter().map(|part| &part.selector).collect(),
        Gives::Prices(_) | Gives::Points(_) => Vec::new(),
    }
}

/// The prices of what a selector takes, in minor units.
fn prices(selector: &Selector, items: &[CheckItem]) -> Vec<i64> {
    taken(selector, items)
        .map(|item| item.price.minor())
        .collect()
}

/// What a selector takes.
fn taken<'i>(
    selector: &'i Selector,
    items: &'i [CheckItem],
) -> impl Iterator<Item = &'i CheckItem> + use<'i> {
    items.iter().filter(|item| takes(selector, item))
}

/// Whether a name, as a file writes it, means this department.
fn is_department(name: &DepartmentId, id: &DepartmentId) -> bool {
    // Most names are ruled out by their first letter.
    let initial = |id: &DepartmentId| {
        id.0.chars()
            .find(|c| c.is_alphanumeric())
            .and_then(|c| c.to_lowercase().next())
    };
    name == id || initial(name) == initial(id) && DepartmentId::from_name(&name.0) == *id
}

/// Whether a selector takes an item at its regular price.
fn takes(selector: &Selector, item: &CheckItem) -> bool {
    let price = |bound: &FileAmount| Money::parse(&bound.text, item.price.currency()).ok();
    let from = selector.price_from.as_ref().and_then(price);
    let to = selector.price_to.as_ref().and_then(price);
    if item.fee != selector.fees
        || from.is_some_and(|from| item.price.minor() < from.minor())
        || to.is_some_and(|to| item.price.minor() > to.minor())
    {
        return false;
    }
    let named = [
        (
            selector.items.is_empty(),
            selector.items.contains(&item.item),
        ),
        (
            selector.departments.is_empty(),
            selector
                .departments
                .iter()
                .any(|name| is_department(name, &item.department)),
        ),
        (
            selector.brands.is_empty(),
            item.brand
                .as_ref()
                .is_some_and(|brand| selector.brands.contains(brand)),
        ),
    ];
    let unnamed = named.iter().all(|(empty, _)| *empty);
    let named = match selector.all {
        true => named.iter().all(|(empty, has)| *empty || *has),
        false => named.iter().any(|(_, has)| *has),
    };
    let mut asked = selector.attributes.iter();
    let known = asked.all(|(name, values)| {
        let value = item.attributes.get(name);
        value.is_some_and(|value| values.contains(value))
    });
    let excepted = selector.except.as_ref();
    (unnamed || selector.everything || named)
        && known
        && !excepted.is_some_and(|except| takes(except, item))
}

/// What an item is sold for, in minor units, and below what it should not be; `None` where nothing is
/// known of that.
type Bound<'b> = dyn Fn(&CheckItem, i64) -> Option<(i64, i64)> + 'b;

fn minor(amount: &FileAmount, currency: Currency) -> i64 {
    Money::parse(&amount.text, currency).map_or(0, Money::minor)
}

/// What a reward takes off a price, in minor units.
fn off(reward: &FileReward, price: i64, currency: Currency) -> i64 {
    let reward = match reward {
        FileReward::Percent(rate) => Reward::Percent(*rate),
        FileReward::Amount(off) => Reward::Amount(minor(off, currency)),
        FileReward::Price(fixed) => Reward::Price(minor(fixed, currency)),
    };
    reward.off(price)
}

/// Of the goods that are then sold for less than they should, those that are furthest below: the item,
/// what one is sold for and the bound. A set is looked at as made of one item alone; what depends
/// on the rest of the basket is not looked at.
fn worst(
    gives: &Gives,
    currency: Currency,
    items: &[CheckItem],
    bound: &Bound<'_>,
) -> Option<(ItemId, i64, i64)> {
    let after = |reward: &FileReward, price: i64| price - off(reward, price, currency);
    let worst =
        |selector: &Selector, paid: &dyn Fn(i64) -> i64| worst_of(selector, items, bound, paid);
    match gives {
        Gives::Unit { selector, steps } => {
            let paid = |price| {
                let after = steps.iter().map(|(_, reward)| after(reward, price));
                after.min().unwrap_or(price)
            };
            worst(selector, &paid)
        }
        Gives::NFor {
            selector,
            units,
            price,
        } => worst(selector, &|each| {
            (minor(price, currency) / i64::from(*units)).min(each)
        }),
        Gives::OfEvery {
            selector,
            of,
            units,
            reward,
            ..
        } => worst(selector, &|price| {
            let off = (price - after(reward, price)) * i64::from(*units);
            (price * i64::from(*of) - off) / i64::from(*of)
        }),
        Gives::Different { selector, tiers } => {
            let paid = |price: i64| {
                let paid = tiers.iter().map(|(_, reward)| match reward {
                    // That is for a set of them, see `worst_set`.
                    FileReward::Price(_) => price,
                    reward => after(reward, price),
                });
                paid.min().unwrap_or(price)
            };
            worst(selector, &paid)
        }
        Gives::Set {
            parts,
            reward: Some(FileReward::Percent(rate)),
        } => {
            let parts = parts.iter();
            let worst =
                parts.filter_map(|part| worst(&part.selector, &|p| p - percent_of(p, *rate)));
            worst.max_by_key(|(_, paid, least)| least - paid)
        }
        Gives::Prices(prices) => {
            let known = items.iter().filter_map(|item| {
                let least = prices
                    .get(&item.item)?
                    .iter()
                    .map(|(_, price)| minor(price, currency));
                loss(item, least.min()?, bound)
            });
            known.max_by_key(|(_, paid, least)| least - paid)
        }
        _ => None,
    }
}

/// Of what a selector takes, what is furthest below its bound where `paid` is left of its price.
fn worst_of(
    selector: &Selector,
    items: &[CheckItem],
    bound: &Bound<'_>,
    paid: &dyn Fn(i64) -> i64,
) -> Option<(ItemId, i64, i64)> {
    taken(selector, items)
        .filter_map(|item| loss(item, paid(item.price.minor()), bound))
        .max_by_key(|(item, paid, least)| (least - paid, std::cmp::Reverse(item.clone())))
}

fn loss(item: &CheckItem, paid: i64, bound: &Bound<'_>) -> Option<(ItemId, i64, i64)> {
    let (paid, least) = bound(item, paid)?;
    (paid < least).then(|| (item.item.clone(), paid, least))
}

/// Whether it takes most of the price off any number of units of anybody's basket.
fn gives_away(promotion: &Promotion, gives: &Gives) -> bool {
    let much = |reward: &FileReward| match reward {
        FileReward::Percent(rate) => *rate >= Rate::from_percent(GIVEN_AWAY),
        _ => false,
    };
    let limits = &promotion.limits;
    let limited = limits.basket.is_some() || limits.beyond_basket();
    let bound = promotion.coupon.is_some() || promotion.cap.is_some() || limited;
    match gives {
        Gives::Unit { steps, selector } => {
            !selector.fees && !bound && steps.iter().any(|(_, reward)| much(reward))
        }
        Gives::Total { steps, .. } => !bound && steps.iter().any(|(_, reward)| much(reward)),
        Gives::OfEvery {
            of,
            units,
            reward: FileReward::Percent(rate),
            ..
        } => {
            let share = percent_of(i64::from(*units) * 10_000, *rate) / i64::from(*of);
            !bound && share >= i64::from(GIVEN_AWAY) * 100
        }
        _ => false,
    }
}
