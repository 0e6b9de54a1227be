//! Checks promotions before they go live. Finds promotions that can never apply, are always beaten by another
//! promotion, give items away, or sell items below cost.
//!
//! All findings are warnings: they do not stop a file from being imported.

mod bundles;
mod mistakes;
mod names;
mod shadow;

use catalog::{Attributes, DepartmentId, Item, ItemId};
use i18n::{Note, Text, finding};
use money::{Currency, Money, Rate};
use serde::{Deserialize, Serialize, Serializer};

use crate::solver::{Reward, percent_of};
use crate::{
    Benefit, BenefitKind, FileAmount, Promotion, PromotionFile, PromotionId, RewardSpec, Selector,
};
use mistakes::likely_mistakes;
pub use names::UnknownNames;
use shadow::Rivals;

/// The facts about an item that the checks need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckItem {
    pub item: ItemId,
    pub department: DepartmentId,
    pub brand: Option<String>,
    /// The regular price.
    pub price: Money,
    /// The store's unit cost, if known.
    pub cost: Option<Money>,
    /// The minimum selling price, if any.
    pub floor: Option<Money>,
    pub attributes: Attributes,
    pub fee: bool,
}

impl CheckItem {
    /// Creates a `CheckItem` from a catalog item and its unit cost.
    pub fn from_item(item: Item, cost: Option<Money>) -> CheckItem {
        CheckItem {
            attributes: item.line_attributes(),
            item: item.id,
            department: item.department,
            brand: item.brand,
            price: item.price,
            cost,
            floor: item.selling.floor,
            fee: item.selling.fee,
        }
    }
}

/// A warning about a promotion that a merchandiser should review.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, derive_more::Display)]
#[display("line {line}: {promotion}: {}", in_english(&self.message))]
pub struct Finding {
    /// The line of the file on which the promotion begins.
    pub line: u32,
    pub promotion: PromotionId,
    pub kind: FindingKind,
    /// A sentence that follows the promotion's name and a colon.
    #[serde(serialize_with = "serialize_in_english")]
    pub message: Note,
}

/// Returns a message as the command line prints it: in English, and without the final period.
fn in_english(message: &Note) -> String {
    message.to_string().trim_end_matches('.').to_owned()
}

fn serialize_in_english<S: Serializer>(message: &Note, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&in_english(message))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// The promotion can never apply.
    Impossible,
    /// Another promotion is always at least as good.
    Shadowed,
    /// The promotion makes items free or nearly free, or sells them below cost.
    LossMaking,
    /// The promotion is probably not what its author intended.
    Suspicious,
}

impl Finding {
    fn new(promotion: &Promotion, kind: FindingKind, message: Note) -> Finding {
        Finding {
            line: promotion.line,
            promotion: promotion.id.clone(),
            kind,
            message,
        }
    }
}

/// A discount of at least this percentage counts as giving items away.
const GIVEAWAY_PERCENT: u32 = 90;

/// Checks the promotions in a file and returns the findings in file order. `items` is the store's catalog. If
/// it is empty, the checks that need it are skipped.
pub fn check(file: &PromotionFile, currency: Currency, items: &[CheckItem]) -> Vec<Finding> {
    let mut findings = likely_mistakes(file, currency);
    if !items.is_empty() {
        let mut names = UnknownNames::new(file);
        items.iter().for_each(|item| names.mark_known(item));
        findings.extend(names.findings());
    }

    let rivals = Rivals::new(file, currency);
    for promotion in &file.promotions {
        let mut found = |kind, message| findings.push(Finding::new(promotion, kind, message));
        for benefit in &promotion.benefits {
            if !items.is_empty() {
                check_against_catalog(&benefit.kind, currency, items, &mut found);
            }

            let money = |minor| Money::from_minor(minor, currency);
            // An item never sells below its floor price, so raise the discounted price to the floor before
            // comparing it with the cost.
            let cost = |item: &CheckItem, paid: i64| {
                let paid = item.floor.map_or(paid, |floor| paid.max(floor.minor()));
                Some((paid, item.cost?.minor()))
            };
            if let Some((item, paid, cost)) = worst_loss(&benefit.kind, currency, items, &cost) {
                let [paid, cost] = [paid, cost].map(money);
                let message = finding::BelowCost { item, paid, cost }.note();
                found(FindingKind::LossMaking, message);
            }

            if let Some(set) = bundles::worst_set(&benefit.kind, currency, items) {
                let [paid, cost] = [set.paid, set.cost].map(money);
                let message = finding::SetBelowCost { set, paid, cost }.note();
                found(FindingKind::LossMaking, message);
            }

            let needs = promotion.needs.iter().chain(&benefit.needs);
            if let Some(share) = bundles::max_discount_ratio(&benefit.kind, needs, currency) {
                if share.is_whole_spend() && !gives_away(promotion, &benefit.kind) {
                    found(FindingKind::LossMaking, finding::WHOLE_SPEND.note());
                }

                let left = |price: i64| price - share.discount_on(price);
                let worst = worst_loss_among(share.selector, items, &cost, &left);
                if let Some((item, paid, cost)) = worst {
                    let [paid, cost] = [paid, cost].map(money);
                    let message = finding::ShareBelowCost { item, paid, cost }.note();
                    found(FindingKind::LossMaking, message);
                }
            }

            let floor = |item: &CheckItem, paid: i64| Some((paid, item.floor?.minor()));
            if let Some((item, paid, floor)) = worst_loss(&benefit.kind, currency, items, &floor) {
                let [paid, floor] = [paid, floor].map(money);
                let message = finding::BelowFloor { item, paid, floor }.note();
                found(FindingKind::LossMaking, message);
            }

            if gives_away(promotion, &benefit.kind)
                || (!is_bounded(promotion, &benefit.kind)
                    && has_giveaway_price(&benefit.kind, currency, items))
            {
                let percent = GIVEAWAY_PERCENT;
                found(
                    FindingKind::LossMaking,
                    finding::Giveaway { percent }.note(),
                );
            }

            if frees_small_sales(promotion, benefit, currency) {
                found(FindingKind::LossMaking, finding::SMALL_SALE_FREE.note());
            }
        }

        if let Some(other) = rivals.find_shadowing(promotion, items) {
            let message = finding::Shadowed { other: &other.id }.note();
            found(FindingKind::Shadowed, message);
        }
    }

    findings.sort_by_key(|finding| finding.line);
    findings.dedup();
    findings
}

/// Whether a fixed price gives away even the cheapest of its items, as after a misplaced decimal separator.
fn has_giveaway_price(kind: &BenefitKind, currency: Currency, items: &[CheckItem]) -> bool {
    let is_tiny = |selector: &Selector, units: u32, price: &FileAmount| {
        let cheapest = prices(selector, items).into_iter().min().unwrap_or(0);
        let regular = i128::from(cheapest) * i128::from(units);
        regular > 0
            && i128::from(minor(price, currency)) * 100
                <= regular * i128::from(100 - GIVEAWAY_PERCENT)
    };

    match kind {
        BenefitKind::NFor {
            selector,
            units,
            price,
        } => is_tiny(selector, *units, price),
        BenefitKind::Unit { selector, steps } => steps
            .iter()
            .any(|step| matches!(&step.1, RewardSpec::Price(price) if is_tiny(selector, 1, price))),
        _ => false,
    }
}

/// Uses catalog prices to find benefits that can never apply or that make items free.
fn check_against_catalog(
    kind: &BenefitKind,
    currency: Currency,
    items: &[CheckItem],
    found: &mut impl FnMut(FindingKind, Note),
) {
    for selector in selectors(kind) {
        if prices(selector, items).is_empty() && !selector.everything {
            found(FindingKind::Impossible, finding::NO_ITEMS.note());
            return;
        }
    }

    let minor = |amount: &FileAmount| Money::parse(&amount.text, currency).map(Money::minor);
    let most_expensive = |selector| prices(selector, items).into_iter().max().unwrap_or(0);
    let mut price_for = |price: &FileAmount, regular_price: i64, message: Text| {
        if minor(price).is_ok_and(|price| price >= regular_price) {
            found(FindingKind::Impossible, message.note());
        }
    };

    match kind {
        BenefitKind::NFor {
            selector,
            units,
            price,
        } => {
            let regular_price = most_expensive(selector).saturating_mul(i64::from(*units));
            price_for(price, regular_price, finding::SET_NEVER_CHEAPER);
        }
        BenefitKind::OfEvery {
            selector,
            reward: RewardSpec::Price(price),
            ..
        } => price_for(price, most_expensive(selector), finding::ALREADY_AS_CHEAP),
        BenefitKind::Set {
            parts,
            reward: Some(RewardSpec::Price(price)),
        } => {
            let regular_price = parts
                .iter()
                .map(|part| most_expensive(&part.selector).saturating_mul(i64::from(part.units)));
            price_for(
                price,
                regular_price.fold(0, i64::saturating_add),
                finding::SET_NEVER_CHEAPER,
            );
        }
        BenefitKind::Unit { selector, steps } => {
            let prices = prices(selector, items);
            let cheapest = prices.iter().copied().min();
            let highest = prices.into_iter().max();
            for (_, reward) in steps {
                match reward {
                    RewardSpec::Amount(off)
                        if minor(off).is_ok_and(|off| cheapest <= Some(off)) =>
                    {
                        found(FindingKind::LossMaking, finding::CHEAPEST_FREE.note());
                    }
                    RewardSpec::Price(price)
                        if minor(price).is_ok_and(|price| highest <= Some(price)) =>
                    {
                        found(FindingKind::Impossible, finding::ALREADY_AS_CHEAP.note());
                    }
                    _ => {}
                }
            }
        }
        BenefitKind::Different { selector, tiers } => {
            let mut prices = prices(selector, items);
            prices.sort_unstable();
            for (titles, reward) in tiers {
                let regular_price = prices.iter().rev().take(*titles as usize);
                if prices.len() < *titles as usize {
                    let message = finding::TooFewItems { titles }.note();
                    found(FindingKind::Impossible, message);
                } else if let RewardSpec::Price(price) = reward
                    && minor(price).is_ok_and(|price| price >= regular_price.sum())
                {
                    found(FindingKind::Impossible, finding::SET_NEVER_CHEAPER.note());
                }
            }
        }
        _ => {}
    }
}

impl Promotion {
    /// Returns whether any part of the promotion selects one of two items, and not the other.
    pub fn tells_apart(&self, one: &CheckItem, other: &CheckItem) -> bool {
        let benefits = self.benefits.iter();
        let needs = benefits.clone().flat_map(|it| &it.needs).chain(&self.needs);

        benefits
            .flat_map(|it| selectors(&it.kind))
            .chain(needs.map(|it| &it.selector))
            .any(|it| matches_item(it, one) != matches_item(it, other))
    }

    /// Returns whether the promotion states a price, an amount or a quantity for an item. A file gives these no unit, so
    /// they are read in the one in which the item is sold.
    pub fn depends_on_unit_of(&self, item: &CheckItem) -> bool {
        self.benefits.iter().any(|benefit| match &benefit.kind {
            BenefitKind::Prices(prices) => prices.contains_key(&item.item),
            BenefitKind::Unit { selector, steps } => {
                let is_relative =
                    |(least, reward): &(u32, RewardSpec)| *least <= 1 && reward.is_percent();
                !steps.iter().all(is_relative) && matches_item(selector, item)
            }
            kind => kind.is_multi_buy() && selectors(kind).iter().any(|it| matches_item(it, item)),
        })
    }
}

fn selectors(kind: &BenefitKind) -> Vec<&Selector> {
    match kind {
        BenefitKind::Set { parts, .. } => parts.iter().map(|part| &part.selector).collect(),
        _ => Vec::from_iter(kind.selector()),
    }
}

/// Returns the prices of the items that a selector matches, in minor units.
fn prices(selector: &Selector, items: &[CheckItem]) -> Vec<i64> {
    matching_items(selector, items)
        .map(|item| item.price.minor())
        .collect()
}

fn matching_items<'i>(
    selector: &'i Selector,
    items: &'i [CheckItem],
) -> impl Iterator<Item = &'i CheckItem> {
    items.iter().filter(|item| matches_item(selector, item))
}

/// Whether a department name, as written in a file, refers to the department `id`.
fn is_department(name: &DepartmentId, id: &DepartmentId) -> bool {
    // Comparing only the first letter is enough to rule out most names.
    let initial = |id: &DepartmentId| {
        id.0.chars()
            .find(|c| c.is_alphanumeric())
            .and_then(|c| c.to_lowercase().next())
    };
    name == id || initial(name) == initial(id) && DepartmentId::from_name(&name.0) == *id
}

/// Whether a selector matches an item at its regular price.
fn matches_item(selector: &Selector, item: &CheckItem) -> bool {
    let price = |bound: &FileAmount| Money::parse(&bound.text, item.price.currency()).ok();
    let from = selector.price_from.as_ref().and_then(price);
    let to = selector.price_to.as_ref().and_then(price);
    if item.fee != selector.fees
        || from.is_some_and(|from| item.price.minor() < from.minor())
        || to.is_some_and(|to| item.price.minor() > to.minor())
    {
        return false;
    }

    let product = item.attributes.get(Attributes::PRODUCT);
    let named = [
        (
            selector.products.is_empty(),
            product.is_some_and(|id| selector.products.contains(id)),
        ),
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
            item.brand.as_ref().is_some_and(|brand| {
                selector
                    .brands
                    .iter()
                    .any(|it| it.to_lowercase() == brand.to_lowercase())
            }),
        ),
    ];
    let unnamed = named.iter().all(|(empty, _)| *empty);
    let named = if selector.all {
        named.iter().all(|(empty, has)| *empty || *has)
    } else {
        named.iter().any(|(_, has)| *has)
    };

    let known = selector.attributes.iter().all(|(name, values)| {
        let value = item.attributes.get(name);
        value.is_some_and(|value| values.contains(value))
    });

    let excepted = selector.except.as_ref();
    (unnamed || selector.everything || named)
        && known
        && !excepted.is_some_and(|except| matches_item(except, item))
}

/// A function that takes an item and its discounted price, and returns (actual selling price, lowest
/// acceptable price) in minor units. It returns `None` if the lowest acceptable price is unknown.
type MinimumPrice<'b> = dyn Fn(&CheckItem, i64) -> Option<(i64, i64)> + 'b;

/// An item, its selling price and the minimum that this price falls short of.
type Loss = (ItemId, i64, i64);

fn minor(amount: &FileAmount, currency: Currency) -> i64 {
    Money::parse(&amount.text, currency).map_or(0, Money::minor)
}

/// Returns the discount that a reward gives on `price`, in minor units.
fn off(reward: &RewardSpec, price: i64, currency: Currency) -> i64 {
    let reward = match reward {
        RewardSpec::Percent(rate) => Reward::Percent(*rate),
        RewardSpec::Amount(off) => Reward::Amount(minor(off, currency)),
        RewardSpec::Price(fixed) => Reward::Price(minor(fixed, currency)),
    };
    reward.discount_on(price)
}

/// Finds the item whose discounted price is furthest below its minimum. Returns (item, selling price,
/// minimum).
///
/// Assumes that each set consists of units of one item. Discounts that depend on the rest of the basket are
/// ignored.
fn worst_loss(
    kind: &BenefitKind,
    currency: Currency,
    items: &[CheckItem],
    bound: &MinimumPrice<'_>,
) -> Option<Loss> {
    let after = |reward: &RewardSpec, price: i64| price - off(reward, price, currency);
    let worst = |selector: &Selector, paid: &dyn Fn(i64) -> i64| {
        worst_loss_among(selector, items, bound, paid)
    };

    match kind {
        BenefitKind::Unit { selector, steps } => {
            let paid = |price| {
                let after = steps.iter().map(|(_, reward)| after(reward, price));
                after.min().unwrap_or(price)
            };
            worst(selector, &paid)
        }
        BenefitKind::NFor {
            selector,
            units,
            price,
        } => worst(selector, &|each| {
            (minor(price, currency) / i64::from(*units)).min(each)
        }),
        BenefitKind::OfEvery {
            selector,
            of,
            units,
            reward,
            ..
        } => worst(selector, &|price| {
            let off = off(reward, price, currency) * i64::from(*units);
            (price * i64::from(*of) - off) / i64::from(*of)
        }),
        BenefitKind::Different { selector, tiers } => {
            let paid = |price: i64| {
                let paid = tiers.iter().map(|(_, reward)| match reward {
                    // A fixed price applies to the whole set, so `worst_set` checks it.
                    RewardSpec::Price(_) => price,
                    reward => after(reward, price),
                });
                paid.min().unwrap_or(price)
            };
            worst(selector, &paid)
        }
        BenefitKind::Set {
            parts,
            reward: Some(RewardSpec::Percent(rate)),
        } => {
            let worst = parts
                .iter()
                .filter_map(|part| worst(&part.selector, &|p| p - percent_of(p, *rate)));
            worst.max_by_key(|(_, paid, least)| least - paid)
        }
        BenefitKind::Prices(prices) => {
            let known = items.iter().filter_map(|item| {
                let prices = prices.get(&item.item)?.iter();
                let least = prices.map(|(_, price)| minor(price, currency));
                loss(item, least.min()?, bound)
            });
            known.max_by_key(|(_, paid, least)| least - paid)
        }
        _ => None,
    }
}

/// Finds the matching item whose discounted price is furthest below its minimum. `paid` computes the
/// discounted price from the regular price.
fn worst_loss_among(
    selector: &Selector,
    items: &[CheckItem],
    bound: &MinimumPrice<'_>,
    paid: &dyn Fn(i64) -> i64,
) -> Option<Loss> {
    matching_items(selector, items)
        .filter_map(|item| loss(item, paid(item.price.minor()), bound))
        .max_by_key(|(item, paid, least)| (least - paid, std::cmp::Reverse(item.clone())))
}

fn loss(item: &CheckItem, paid: i64, bound: &MinimumPrice<'_>) -> Option<Loss> {
    let (paid, least) = bound(item, paid)?;
    (paid < least).then(|| (item.item.clone(), paid, least))
}

/// Whether a customer cannot simply repeat the promotion in every sale.
fn is_rationed(promotion: &Promotion) -> bool {
    promotion.coupon.is_some() || promotion.limits.spans_baskets()
}

/// Whether a deep discount is restricted enough to look deliberate. A limit per sale starts again with each
/// sale, so it counts only for one sample of listed items, or for a gift with a purchase.
fn is_bounded(promotion: &Promotion, kind: &BenefitKind) -> bool {
    let lists_items = |it: &&Selector| {
        !it.items.is_empty() && !it.everything && it.departments.is_empty() && it.brands.is_empty()
    };
    let selectors = selectors(kind);
    let limit = promotion.limits.basket;
    let has_needs =
        !promotion.needs.is_empty() || promotion.benefits.iter().any(|it| !it.needs.is_empty());

    let is_sample = limit == Some(1) && selectors.iter().all(lists_items);
    let is_gift = limit.is_some() && has_needs && !selectors.iter().any(|it| it.everything);

    is_rationed(promotion)
        || promotion.cap.is_some()
        || (!kind.is_total() && (is_sample || is_gift))
}

/// Whether every sale, however small, gets a fixed amount off its total.
fn frees_small_sales(promotion: &Promotion, benefit: &Benefit, currency: Currency) -> bool {
    let BenefitKind::Total {
        selector,
        steps,
        per: None,
        ..
    } = &benefit.kind
    else {
        return false;
    };

    let has_no_minimum = steps.iter().any(|(from, reward)| {
        reward.is_amount() && from.as_ref().is_none_or(|from| minor(from, currency) == 0)
    });
    let is_unconditional = promotion.needs.is_empty() && benefit.needs.is_empty();
    has_no_minimum && is_unconditional && !selector.fees && !is_rationed(promotion)
}

/// Whether the benefit takes most of the price off as a percentage, and is not bounded.
fn gives_away(promotion: &Promotion, kind: &BenefitKind) -> bool {
    if is_bounded(promotion, kind) {
        return false;
    }

    let much = |reward: &RewardSpec| match reward {
        RewardSpec::Percent(rate) => *rate >= Rate::from_percent(GIVEAWAY_PERCENT),
        _ => false,
    };
    match kind {
        BenefitKind::Unit { selector, steps }
        | BenefitKind::Different {
            selector,
            tiers: steps,
        } => !selector.fees && steps.iter().any(|(_, reward)| much(reward)),
        BenefitKind::Total { steps, .. } => steps.iter().any(|(_, reward)| much(reward)),
        BenefitKind::Set { reward, .. } => reward.as_ref().is_some_and(much),
        BenefitKind::OfEvery {
            of,
            units,
            reward: RewardSpec::Percent(rate),
            ..
        } => {
            let share = percent_of(i64::from(*units) * 10_000, *rate) / i64::from(*of);
            share >= i64::from(GIVEAWAY_PERCENT) * 100
        }
        _ => false,
    }
}
