//! Finds shadowed promotions. Promotion A shadows promotion B if A is active whenever B is, covers all of B's
//! items, and always gives at least as large a discount.

use std::collections::BTreeMap;

use catalog::{DepartmentId, ItemId};
use itertools::Itertools;
use money::Currency;

use super::{CheckItem, matches_item, matching_items, minor, off};
use crate::book::phase;
use crate::evaluate::stage_of;
use crate::{
    Audience, BenefitKind, FileAmount, GroupStacking, LocationFilter, Promotion, PromotionFile,
    PromotionLimits, RewardSpec, RewardedUnits, SelectionPolicy, Selector, Validity,
};

/// The promotions that may make others redundant ("rivals"). A rival is a per-unit discount with no limits.
/// Rivals are indexed by item, department and brand.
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
    reward: &'f RewardSpec,
}

impl<'f> Rivals<'f> {
    pub fn new(file: &'f PromotionFile, currency: Currency) -> Rivals<'f> {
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
        if selector.everything || named == [true; 3] || !selector.products.is_empty() {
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

    /// Returns the first promotion in the file that shadows `promotion`. Promotions are compared by their
    /// selectors, or by their discounts on `items`.
    pub fn find_shadowing(
        &self,
        promotion: &Promotion,
        items: &[CheckItem],
    ) -> Option<&'f Promotion> {
        let [benefit] = promotion.benefits.as_slice() else {
            return None;
        };
        let competes_for_units = benefit.kind.is_unit() || benefit.kind.is_multi_buy();
        if !competes_for_units || promotion.exclusive.is_some() || self.all.is_empty() {
            return None;
        }

        let selectors = super::selectors(&benefit.kind);
        let items_by_part: Vec<Vec<&CheckItem>> = selectors
            .iter()
            .map(|selector| matching_items(selector, items).collect())
            .collect();

        let shadows = |rival: &&Rival<'_>| {
            rival.promotion.id != promotion.id
                && self.competes(rival.promotion, promotion, &benefit.kind)
                && (is_broader(rival, promotion)
                    || self.gives_more(rival, promotion, &items_by_part))
        };

        // A rival must cover all of the promotion's items, so it is enough to look up the rivals for the
        // first item.
        let first = items_by_part.iter().flatten().next();
        let near = match first {
            Some(item) => self.candidates_for(item),
            None => (0..self.all.len()).collect(),
        };
        let mut near = near.into_iter().sorted().dedup().map(|at| &self.all[at]);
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

    /// Whether `rival` competes with `promotion`: it is active whenever `promotion` is, and the two cannot
    /// both apply to the same unit.
    fn competes(&self, rival: &Promotion, promotion: &Promotion, kind: &BenefitKind) -> bool {
        let one_of = match (&rival.group, &promotion.group) {
            (None, None) => {
                stage_of(phase(rival, &rival.benefits[0].kind)) == stage_of(phase(promotion, kind))
            }
            (Some(one), Some(other)) if one == other => self
                .file
                .groups
                .iter()
                .any(|group| group.id == *one && group.within == GroupStacking::Best),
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

    /// Whether the rival gives at least as large a discount as `promotion` on every item in `part_items`,
    /// which has one list per set part.
    ///
    /// On a tie, the earlier of two per-unit discounts wins, and a per-unit discount beats a set.
    fn gives_more(
        &self,
        rival: &Rival<'_>,
        promotion: &Promotion,
        part_items: &[Vec<&CheckItem>],
    ) -> bool {
        let mut items = part_items.iter().flatten();
        if part_items.iter().any(Vec::is_empty)
            || !items.all(|item| matches_item(rival.selector, item))
        {
            return false;
        }

        let prices = |part: usize| part_items[part].iter().map(|item| item.price.minor());
        let amount = |amount: &FileAmount| minor(amount, self.currency);
        let rival_off = |price: i64| off(rival.reward, price, self.currency);

        // Checks whether the rival's per-unit discount is at least as large as the promotion's average
        // discount per unit. The promotion rewards `units` out of every `of` units.
        let each = |part: usize, own: &RewardSpec, units: u32, of: u32| {
            let units = i64::from(units);
            let of = i64::from(of);
            match (rival.reward, own) {
                (RewardSpec::Percent(more), RewardSpec::Percent(own)) => {
                    more.millionths() * of >= own.millionths() * units
                }
                _ => prices(part)
                    .all(|price| rival_off(price) * of >= off(own, price, self.currency) * units),
            }
        };

        // `left` returns the highest price in a set part after the rival's discount. `least` returns the
        // rival's smallest discount in that part.
        let left = |part: usize| prices(part).map(|price| price - rival_off(price)).max();
        let least = |part: usize| prices(part).map(rival_off).min();
        let costs_no_more = |units: u32, price: &FileAmount| {
            left(0).unwrap_or(0).saturating_mul(i64::from(units)) <= amount(price)
        };

        match &promotion.benefits[0].kind {
            BenefitKind::Unit { steps, .. } => steps.iter().all(|(_, own)| {
                let earlier = rival.promotion.id < promotion.id;
                let is_beaten = |price| rival_off(price) > off(own, price, self.currency);
                each(0, own, 1, 1) && (earlier || prices(0).all(is_beaten))
            }),
            BenefitKind::NFor { units, price, .. } => costs_no_more(*units, price),
            // The rewarded units are the cheapest in the set, so the set's average price gives an upper bound
            // on their discount.
            BenefitKind::OfEvery {
                of,
                units,
                reward: own @ RewardSpec::Percent(_),
                rewarded,
                ..
            } => {
                (*rewarded != RewardedUnits::MostExpensive || units == of)
                    && each(0, own, *units, *of)
            }
            BenefitKind::Different { tiers, .. } => tiers.iter().all(|(titles, own)| match own {
                RewardSpec::Price(price) => costs_no_more(*titles, price),
                own => each(0, own, 1, 1),
            }),
            BenefitKind::Set { parts, reward } => match reward {
                Some(RewardSpec::Price(price)) => set_sum(parts, &left) <= amount(price),
                Some(RewardSpec::Amount(off)) => set_sum(parts, &least) >= amount(off),
                Some(percent) => (0..parts.len()).all(|part| each(part, percent, 1, 1)),
                None => parts.iter().enumerate().all(|(at, part)| {
                    let own = part.reward.as_ref();
                    own.is_none_or(|own| each(at, own, 1, 1))
                }),
            },
            _ => false,
        }
    }
}

/// Sums a per-unit amount over all the units in a set. `of` returns the amount for one unit in the given
/// part.
fn set_sum(parts: &[crate::SetPart], of: &dyn Fn(usize) -> Option<i64>) -> i64 {
    let units = parts
        .iter()
        .enumerate()
        .map(|(at, part)| of(at).unwrap_or(0).saturating_mul(i64::from(part.units)));
    units.fold(0, i64::saturating_add)
}

/// Returns the selector and reward of a promotion that is a plain per-unit discount with no minimum quantity.
fn per_unit_discount(promotion: &Promotion) -> Option<(&Selector, &RewardSpec)> {
    if let [benefit] = promotion.benefits.as_slice()
        && benefit.needs.is_empty()
        && let BenefitKind::Unit { selector, steps } = &benefit.kind
        && let [(1, reward)] = steps.as_slice()
    {
        return Some((selector, reward));
    }
    None
}

/// Whether the rival matches all of the promotion's items and takes at least as high a percentage off.
/// Compares only the selectors, without using the catalog.
fn is_broader(rival: &Rival<'_>, promotion: &Promotion) -> bool {
    let (Some((selector, RewardSpec::Percent(rate))), RewardSpec::Percent(more)) =
        (per_unit_discount(promotion), rival.reward)
    else {
        return false;
    };
    let first = more > rate || more == rate && rival.promotion.id < promotion.id;
    first && covers(rival.selector, selector)
}

/// Whether the first selector matches everything that the second does, without consulting the catalog.
fn covers(outer: &Selector, selector: &Selector) -> bool {
    if outer == selector {
        return true;
    }

    let plain = |selector: &Selector| {
        !selector.all
            && !selector.fees
            && selector.attributes.is_empty()
            && selector.price_from.is_none()
            && selector.price_to.is_none()
    };

    if !plain(outer) || outer.except.is_some() {
        return false;
    }

    outer.everything && !selector.fees
        || plain(selector)
            && !selector.everything
            && selector.items.is_subset(&outer.items)
            && selector.departments.is_subset(&outer.departments)
            && selector.products.is_subset(&outer.products)
            && selector.brands.is_subset(&outer.brands)
}
