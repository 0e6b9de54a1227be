//! Finds shadowed promotions. A promotion is shadowed if another one is active whenever it is, covers all of
//! its items, and always gives at least as large a discount.

use std::collections::BTreeMap;

use catalog::{DepartmentId, ItemId};
use money::Currency;

use super::{CheckItem, matches_item, matching_items, minor, off};
use crate::book::phase;
use crate::evaluate::stage_of;
use crate::{
    Audience, BenefitKind, FileAmount, FileReward, GroupStacking, LocationFilter, Promotion,
    PromotionFile, PromotionLimits, RewardedUnits, SelectionPolicy, Selector, Validity,
};

/// The promotions that can shadow others (unlimited per-unit discounts), indexed by item, department and
/// brand.
pub(super) struct Rivals<'f> {
    file: &'f PromotionFile,
    currency: Currency,
    all: Vec<Rival<'f>>,
    items: BTreeMap<&'f ItemId, Vec<usize>>,
    departments: BTreeMap<DepartmentId, Vec<usize>>,
    brands: BTreeMap<&'f str, Vec<usize>>,
    /// Rivals that may apply to any item.
    anywhere: Vec<usize>,
}

struct Rival<'f> {
    promotion: &'f Promotion,
    selector: &'f Selector,
    reward: &'f FileReward,
}

impl<'f> Rivals<'f> {
    pub fn of(file: &'f PromotionFile, currency: Currency) -> Rivals<'f> {
        let mut rivals = Rivals {
            file,
            currency,
            all: Vec::new(),
            items: BTreeMap::new(),
            departments: BTreeMap::new(),
            brands: BTreeMap::new(),
            anywhere: Vec::new(),
        };
        if file.choose == SelectionPolicy::Best {
            file.promotions.iter().for_each(|one| rivals.add(one));
        }
        rivals
    }

    fn add(&mut self, promotion: &'f Promotion) {
        let Some((selector, reward)) = per_unit_discount(promotion) else {
            return;
        };
        let unlimited = promotion.exclusive.is_none()
            && promotion.cap.is_none()
            && !selector.full_price
            && promotion.limits == PromotionLimits::default();
        if !unlimited {
            return;
        }
        let place = self.all.len();
        self.all.push(Rival {
            promotion,
            selector,
            reward,
        });
        let named = [
            selector.items.is_empty(),
            selector.departments.is_empty(),
            selector.brands.is_empty(),
        ];
        if selector.everything || named == [true; 3] {
            self.anywhere.push(place);
            return;
        }
        for item in &selector.items {
            self.items.entry(item).or_default().push(place);
        }
        for department in &selector.departments {
            self.departments
                .entry(DepartmentId::from_name(&department.0))
                .or_default()
                .push(place);
        }
        for brand in &selector.brands {
            self.brands.entry(brand).or_default().push(place);
        }
    }

    /// Returns the first promotion in the file that shadows `promotion`, judging by their selectors or by the
    /// prices in `items`.
    pub fn find_shadowing(
        &self,
        promotion: &Promotion,
        items: &[CheckItem],
    ) -> Option<&'f Promotion> {
        let [give] = promotion.benefits.as_slice() else {
            return None;
        };
        if promotion.exclusive.is_some() || self.all.is_empty() {
            return None;
        }
        let selectors = part_items(&give.kind)?;
        let goods: Vec<Vec<&CheckItem>> = selectors
            .iter()
            .map(|selector| matching_items(selector, items).collect())
            .collect();
        let shadows = |rival: &&Rival<'_>| {
            rival.promotion.id != promotion.id
                && self.competes(rival.promotion, promotion, &give.kind)
                && (broader(rival, promotion) || self.gives_more(rival, promotion, &goods))
        };
        // A rival that covers all of the items must cover the first one.
        let first = goods.iter().flatten().next();
        let mut near: Vec<usize> = match first {
            Some(item) => self.candidates_for(item),
            None => (0..self.all.len()).collect(),
        };
        near.sort_unstable();
        near.dedup();
        let mut near = near.into_iter().map(|at| &self.all[at]);
        near.find(shadows).map(|rival| rival.promotion)
    }

    /// Returns the rivals that may apply to an item.
    fn candidates_for(&self, item: &CheckItem) -> Vec<usize> {
        let brand = item.brand.as_deref();
        let lists = [
            self.items.get(&item.item),
            self.departments
                .get(&DepartmentId::from_name(&item.department.0)),
            brand.and_then(|brand| self.brands.get(brand)),
            Some(&self.anywhere),
        ];
        lists.into_iter().flatten().flatten().copied().collect()
    }

    /// Whether the rival is active whenever `promotion` is, and a unit can get only one of the two.
    fn competes(&self, rival: &Promotion, promotion: &Promotion, what: &BenefitKind) -> bool {
        let one_of = match (&rival.group, &promotion.group) {
            (None, None) => {
                let of_rival = rival.benefits.first().map(|give| phase(rival, &give.kind));
                of_rival.map(stage_of) == Some(stage_of(phase(promotion, what)))
            }
            (Some(one), Some(other)) if one == other => {
                let mut groups = self.file.groups.iter();
                groups.any(|group| group.id == *one && group.within == GroupStacking::Best)
            }
            _ => false,
        };
        one_of
            && rival.price_basis == promotion.price_basis
            && rival
                .needs
                .iter()
                .all(|need| promotion.needs.contains(need))
            && (rival.when == Validity::default() || rival.when == promotion.when)
            && (rival.audience == Audience::default() || rival.audience == promotion.audience)
            && (rival.place == LocationFilter::default() || rival.place == promotion.place)
            && (rival.coupon.is_none() || rival.coupon == promotion.coupon)
            && (rival.tender.is_none() || rival.tender == promotion.tender)
    }

    /// Whether the rival gives at least as large a discount on all items that `promotion` can apply to, which
    /// are listed by set part. Ties go to the earlier promotion, and a set is applied only if it saves more.
    fn gives_more(
        &self,
        rival: &Rival<'_>,
        promotion: &Promotion,
        part_items: &[Vec<&CheckItem>],
    ) -> bool {
        let all_there = part_items.iter().all(|part_items| !part_items.is_empty());
        let mut every = part_items.iter().flatten();
        if !all_there || !every.all(|item| matches_item(rival.selector, item)) {
            return false;
        }
        let prices = |part: usize| part_items[part].iter().map(|item| item.price.minor());
        let rival_off = |price: i64| off(rival.reward, price, self.currency);
        // Whether the rival's per-unit discount is at least the average discount when `units` out of every
        // `of` units are rewarded.
        let each = |part: usize, own: &FileReward, (units, of): (u32, u32)| {
            let (units, of) = (i64::from(units), i64::from(of));
            match (rival.reward, own) {
                (FileReward::Percent(more), FileReward::Percent(own)) => {
                    more.millionths() * of >= own.millionths() * units
                }
                _ => prices(part)
                    .all(|price| rival_off(price) * of >= off(own, price, self.currency) * units),
            }
        };
        // For one part, the highest price after the rival's discount, and the rival's smallest discount.
        let left = |part: usize| prices(part).map(|price| price - rival_off(price)).max();
        let least = |part: usize| prices(part).map(rival_off).min();
        let costs_no_more = |units: u32, price: &FileAmount| {
            let left = left(0).unwrap_or(0).saturating_mul(i64::from(units));
            left <= minor(price, self.currency)
        };
        let sum = |parts: &[crate::SetPart], of: &dyn Fn(usize) -> Option<i64>| {
            let parts = parts.iter().enumerate();
            let units =
                parts.map(|(at, part)| of(at).unwrap_or(0).saturating_mul(i64::from(part.units)));
            units.fold(0, i64::saturating_add)
        };
        match promotion.benefits.first().map(|give| &give.kind) {
            Some(BenefitKind::Unit { steps, .. }) => steps.iter().all(|(_, own)| {
                let earlier = rival.promotion.id < promotion.id;
                each(0, own, (1, 1))
                    && (earlier
                        || prices(0).all(|price| rival_off(price) > off(own, price, self.currency)))
            }),
            Some(BenefitKind::NFor { units, price, .. }) => costs_no_more(*units, price),
            // The cheapest units of a set cost no more than the set's average.
            Some(BenefitKind::OfEvery {
                of,
                units,
                reward: own @ FileReward::Percent(_),
                rewarded,
                ..
            }) => {
                (*rewarded != RewardedUnits::MostExpensive || units == of)
                    && each(0, own, (*units, *of))
            }
            Some(BenefitKind::Different { tiers, .. }) => {
                tiers.iter().all(|(titles, own)| match own {
                    FileReward::Price(price) => costs_no_more(*titles, price),
                    own => each(0, own, (1, 1)),
                })
            }
            Some(BenefitKind::Set { parts, reward }) => match reward {
                Some(FileReward::Price(price)) => sum(parts, &left) <= minor(price, self.currency),
                Some(FileReward::Amount(off)) => sum(parts, &least) >= minor(off, self.currency),
                Some(percent) => (0..parts.len()).all(|part| each(part, percent, (1, 1))),
                None => parts.iter().enumerate().all(|(at, part)| {
                    let own = part.reward.as_ref();
                    own.is_none_or(|own| each(at, own, (1, 1)))
                }),
            },
            _ => false,
        }
    }
}

/// Returns the selector for each part of a benefit that competes for units, or `None` for other benefits.
fn part_items(gives: &BenefitKind) -> Option<Vec<&Selector>> {
    match gives {
        BenefitKind::Unit { .. }
        | BenefitKind::NFor { .. }
        | BenefitKind::OfEvery { .. }
        | BenefitKind::Different { .. }
        | BenefitKind::Set { .. } => Some(super::selectors(gives)),
        _ => None,
    }
}

/// Returns the selector and reward of a promotion that is a plain per-unit discount with no minimum quantity.
fn per_unit_discount(promotion: &Promotion) -> Option<(&Selector, &FileReward)> {
    match promotion.benefits.as_slice() {
        [give] if give.needs.is_empty() => match &give.kind {
            BenefitKind::Unit { selector, steps } => match steps.as_slice() {
                [(1, reward)] => Some((selector, reward)),
                _ => None,
            },
            _ => None,
        },
        _ => None,
    }
}

/// Whether the rival's selector covers the promotion's and its percentage is at least as high, without
/// consulting the catalog.
fn broader(rival: &Rival<'_>, promotion: &Promotion) -> bool {
    let (Some((selector, FileReward::Percent(rate))), FileReward::Percent(more)) =
        (per_unit_discount(promotion), rival.reward)
    else {
        return false;
    };
    let first = more > rate || more == rate && rival.promotion.id < promotion.id;
    first && covers(rival.selector, selector)
}

/// Whether the first selector matches everything that the second does, without consulting the catalog.
fn covers(broader: &Selector, selector: &Selector) -> bool {
    if broader == selector {
        return true;
    }
    let plain = |selector: &Selector| {
        !selector.all
            && !selector.fees
            && selector.attributes.is_empty()
            && selector.price_from.is_none()
            && selector.price_to.is_none()
    };
    let everything =
        broader.everything && plain(broader) && broader.except.is_none() && !selector.fees;
    everything
        || plain(broader)
            && plain(selector)
            && !selector.everything
            && broader.except.is_none()
            && selector.items.is_subset(&broader.items)
            && selector.departments.is_subset(&broader.departments)
            && selector.brands.is_subset(&broader.brands)
}
