//! Finds promotions that another always beats: it is valid whenever they are, covers all of their goods, and
//! always takes at least as much off.

use std::collections::BTreeMap;

use catalog::{DepartmentId, ItemId};
use money::Currency;

use super::{CheckItem, minor, off, taken, takes};
use crate::book::phase;
use crate::evaluate::stage_of;
use crate::{
    Audience, Choose, FileAmount, FileReward, Gives, Promotion, PromotionFile, PromotionLimits,
    Rewarded, Selector, Validity, Where, Within,
};

/// The promotions that can keep others out: those that are off each unit, without any limit. They are
/// found by the names that they are for.
pub(super) struct Rivals<'f> {
    file: &'f PromotionFile,
    currency: Currency,
    all: Vec<Rival<'f>>,
    items: BTreeMap<&'f ItemId, Vec<usize>>,
    departments: BTreeMap<DepartmentId, Vec<usize>>,
    brands: BTreeMap<&'f str, Vec<usize>>,
    /// What may be for anything.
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
        if file.choose == Choose::Best {
            file.promotions.iter().for_each(|one| rivals.add(one));
        }
        rivals
    }

    fn add(&mut self, promotion: &'f Promotion) {
        let Some((selector, reward)) = by_unit(promotion) else {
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

    /// The first of the file that keeps a promotion out, by what the lists of their goods say, or by
    /// what `items` cost.
    pub fn shadow(&self, promotion: &Promotion, items: &[CheckItem]) -> Option<&'f Promotion> {
        let [give] = promotion.gives.as_slice() else {
            return None;
        };
        if promotion.exclusive.is_some() || self.all.is_empty() {
            return None;
        }
        let selectors = goods(&give.what)?;
        let goods: Vec<Vec<&CheckItem>> = selectors
            .iter()
            .map(|selector| taken(selector, items).collect())
            .collect();
        let keeps_out = |rival: &&Rival<'_>| {
            rival.promotion.id != promotion.id
                && self.competes(rival.promotion, promotion, &give.what)
                && (wider(rival, promotion) || self.gives_more(rival, promotion, &goods))
        };
        // Whatever is for all of its goods is for the first of them.
        let first = goods.iter().flatten().next();
        let mut near: Vec<usize> = match first {
            Some(item) => self.near(item),
            None => (0..self.all.len()).collect(),
        };
        near.sort_unstable();
        near.dedup();
        let mut near = near.into_iter().map(|at| &self.all[at]);
        near.find(keeps_out).map(|rival| rival.promotion)
    }

    /// Those that may be for an item.
    fn near(&self, item: &CheckItem) -> Vec<usize> {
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

    /// Whether a rival holds whenever a promotion does, and a unit gets but one of the two.
    fn competes(&self, rival: &Promotion, promotion: &Promotion, what: &Gives) -> bool {
        let one_of = match (&rival.group, &promotion.group) {
            (None, None) => {
                let of_rival = rival.gives.first().map(|give| phase(rival, &give.what));
                of_rival.map(stage_of) == Some(stage_of(phase(promotion, what)))
            }
            (Some(one), Some(other)) if one == other => {
                let mut groups = self.file.groups.iter();
                groups.any(|group| group.id == *one && group.within == Within::Best)
            }
            _ => false,
        };
        one_of
            && rival.of == promotion.of
            && rival
                .needs
                .iter()
                .all(|need| promotion.needs.contains(need))
            && (rival.when == Validity::default() || rival.when == promotion.when)
            && (rival.who == Audience::default() || rival.who == promotion.who)
            && (rival.place == Where::default() || rival.place == promotion.place)
            && (rival.coupon.is_none() || rival.coupon == promotion.coupon)
            && (rival.tender.is_none() || rival.tender == promotion.tender)
    }

    /// Whether a rival takes at least as much off whatever a promotion can be given for: `goods`, part by
    /// part. Of equals the earlier is given, and a set only where it gains something.
    fn gives_more(
        &self,
        rival: &Rival<'_>,
        promotion: &Promotion,
        goods: &[Vec<&CheckItem>],
    ) -> bool {
        let all_there = goods.iter().all(|goods| !goods.is_empty());
        let mut every = goods.iter().flatten();
        if !all_there || !every.all(|item| takes(rival.selector, item)) {
            return false;
        }
        let prices = |part: usize| goods[part].iter().map(|item| item.price.minor());
        let rival_off = |price: i64| off(rival.reward, price, self.currency);
        // At least as much off each unit as `units` of `of` units would get together.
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
        // What is left of the dearest of some goods, and what is taken off the cheapest.
        let left = |part: usize| prices(part).map(|price| price - rival_off(price)).max();
        let least = |part: usize| prices(part).map(rival_off).min();
        let no_dearer = |units: u32, price: &FileAmount| {
            let left = left(0).unwrap_or(0).saturating_mul(i64::from(units));
            left <= minor(price, self.currency)
        };
        let sum = |parts: &[crate::SetPart], of: &dyn Fn(usize) -> Option<i64>| {
            let parts = parts.iter().enumerate();
            let units =
                parts.map(|(at, part)| of(at).unwrap_or(0).saturating_mul(i64::from(part.units)));
            units.fold(0, i64::saturating_add)
        };
        match promotion.gives.first().map(|give| &give.what) {
            Some(Gives::Unit { steps, .. }) => steps.iter().all(|(_, own)| {
                let earlier = rival.promotion.id < promotion.id;
                each(0, own, (1, 1))
                    && (earlier
                        || prices(0).all(|price| rival_off(price) > off(own, price, self.currency)))
            }),
            Some(Gives::NFor { units, price, .. }) => no_dearer(*units, price),
            // The cheapest of some cost no more than all of them on average.
            Some(Gives::OfEvery {
                of,
                units,
                reward: own @ FileReward::Percent(_),
                rewarded,
                ..
            }) => (*rewarded != Rewarded::Dearest || units == of) && each(0, own, (*units, *of)),
            Some(Gives::Different { tiers, .. }) => tiers.iter().all(|(titles, own)| match own {
                FileReward::Price(price) => no_dearer(*titles, price),
                own => each(0, own, (1, 1)),
            }),
            Some(Gives::Set { parts, reward }) => match reward {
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

/// What a promotion is for that wants single units, part by part.
fn goods(gives: &Gives) -> Option<Vec<&Selector>> {
    match gives {
        Gives::Unit { .. }
        | Gives::NFor { .. }
        | Gives::OfEvery { .. }
        | Gives::Different { .. }
        | Gives::Set { .. } => Some(super::selectors(gives)),
        _ => None,
    }
}

/// What is off each unit, however many there are.
fn by_unit(promotion: &Promotion) -> Option<(&Selector, &FileReward)> {
    match promotion.gives.as_slice() {
        [give] if give.needs.is_empty() => match &give.what {
            Gives::Unit { selector, steps } => match steps.as_slice() {
                [(1, reward)] => Some((selector, reward)),
                _ => None,
            },
            _ => None,
        },
        _ => None,
    }
}

/// Whether a rival is for the same goods as far as their lists say, and takes a share off that is no less.
fn wider(rival: &Rival<'_>, promotion: &Promotion) -> bool {
    let (Some((selector, FileReward::Percent(rate))), FileReward::Percent(more)) =
        (by_unit(promotion), rival.reward)
    else {
        return false;
    };
    let first = more > rate || more == rate && rival.promotion.id < promotion.id;
    first && covers(rival.selector, selector)
}

/// Whether one selector takes all that another does, as far as their lists say.
fn covers(wider: &Selector, selector: &Selector) -> bool {
    if wider == selector {
        return true;
    }
    let plain = |selector: &Selector| {
        !selector.all
            && !selector.fees
            && selector.attributes.is_empty()
            && selector.price_from.is_none()
            && selector.price_to.is_none()
    };
    let everything = wider.everything && plain(wider) && wider.except.is_none() && !selector.fees;
    everything
        || plain(wider)
            && plain(selector)
            && !selector.everything
            && wider.except.is_none()
            && selector.items.is_subset(&wider.items)
            && selector.departments.is_subset(&wider.departments)
            && selector.brands.is_subset(&wider.brands)
}
