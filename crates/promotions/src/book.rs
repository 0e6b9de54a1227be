//! Promotions compiled for pricing: names become numbers, amounts become minor units, and an index finds the
//! promotions for each line.

mod compile;
mod dominated;
mod index;
mod select;

use std::collections::{BTreeMap, BTreeSet};

use catalog::{CustomerId, ItemId, Role, Tier};
use money::{Currency, Quantity, Rate};

use crate::solver::{Reward, SetOffer};
use crate::time::Schedule;
use crate::{
    Choose, Exclusive, Instant, Matching, Of, Over, Period, PricingPhase, PromotionId,
    PromotionLimits, Spread, TaxBasis, Validity, Where, Within,
};
pub(crate) use compile::phase;
pub(crate) use dominated::goods;
use index::Index;
pub(crate) use select::{LineKeys, Names, Numbers, Select};

/// The promotions of a store, compiled.
#[derive(Clone, Debug, Default)]
pub struct CompiledBook {
    /// The currency of the amounts; `None` for a book without promotions.
    currency: Option<Currency>,
    /// In the order of their ids.
    promotions: Vec<Compiled>,
    /// The few facts that rule most promotions out quickly, in the same order.
    glances: Vec<Glance>,
    pub(crate) choose: Choose,
    pub(crate) manual_max: BTreeMap<Role, Rate>,
    pub(crate) names: Names,
    /// All promotions, and those that no earlier one dominates.
    all: Index,
    rivals: Index,
    /// Promotions by what must be in the basket for them.
    needing: Index,
    /// How the layers after the first, each a group that combines, choose within; by layer.
    pub(crate) layers: Vec<Within>,
    /// How competing groups choose within; by group.
    pub(crate) competing: Vec<Within>,
    /// How the groups choose that give one promotion, and have some off units and some off totals.
    pub(crate) mixed: Vec<Within>,
    /// The coupons that promotions ask for, and whether several of one give more than one of it.
    coupons: BTreeMap<String, bool>,
    looks_at_tenders: bool,
    is_limited: bool,
    looks_at_birthdays: bool,
    looks_at_months: bool,
    looks_at_history: bool,
    /// The codes of coupons that are valid only as a register printed them.
    printed: BTreeSet<String>,
    gifts: Vec<(PromotionId, ItemId)>,
    /// When its promotions hold, each only once; one more than `SCHEDULES_MAX` where they are more.
    schedules: Vec<Schedule>,
}

/// The most schedules that are checked for changes. With more, checking a basket's own promotions is faster.
pub(crate) const SCHEDULES_MAX: usize = 50;

#[derive(Clone, Debug)]
pub(crate) struct Compiled {
    pub id: PromotionId,
    pub name: String,
    pub schedule: Schedule,
    pub who: Customers,
    pub place: Where,
    pub coupon: Option<String>,
    pub tender: Option<String>,
    pub priority: i32,
    /// Its layer: 0 is the pool of all that compete.
    pub layer: usize,
    /// Its competing group, where it is in one.
    pub competing: Option<usize>,
    /// Its place in `CompiledBook::mixed`, where its group is one of these.
    pub mixed: Option<usize>,
    pub exclusive: Option<Exclusive>,
    pub of: Option<Of>,
    pub limits: PromotionLimits,
    pub cap: Option<i64>,
    pub allowance: Option<(i64, Period)>,
    pub funded_by: Option<String>,
    pub spread: Spread,
    pub over: Over,
    pub needs: Vec<Needed>,
    pub acts: Vec<Act>,
}

/// Which promotions are looked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Among {
    /// All, to say what became of them.
    All,
    /// Those that can change a price: none that an earlier one dominates.
    Rivals,
}

/// The facts that are checked first for every promotion of a basket, small enough to stay in the cache.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Glance {
    /// Whether it has conditions: a time, a customer, a place, a coupon, a limit.
    pub conditional: bool,
    pub exclusive: bool,
    /// Whether something must be in the basket for it, or for a part of what it gives.
    pub needy: bool,
    pub capped: bool,
    /// Whether a discount per unit depends on the number of units.
    pub stepped: bool,
    /// Whether the units of a set must match each other.
    pub matched: bool,
    /// Whether it takes every line that meets it, fees apart, by the one part that it has.
    pub takes_all_met: bool,
    /// Whether prices decide on what it is for.
    pub by_price: bool,
    /// Whether it gives one thing only.
    pub one_act: bool,
    /// Whether all that it gives is one discount per unit, off the price so far, that adds up with no other.
    pub is_simple: bool,
    /// Whether an earlier promotion always gives as much, so that this one changes no price.
    pub dominated: bool,
    /// See [`Compiled::layer`].
    pub layer: u32,
    /// The phases that it gives something in.
    phases: Phases,
}

/// Some phases, a bit each.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Phases(u16);

impl Phases {
    pub fn of(phases: impl Iterator<Item = PricingPhase>) -> Phases {
        Phases(phases.fold(0, |all, phase| all | 1 << phase as u16))
    }
}

/// `Audience` with its amount understood.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Customers {
    pub tiers: Vec<Tier>,
    pub groups: BTreeSet<String>,
    pub customers: BTreeSet<CustomerId>,
    pub employees: bool,
    pub contracts: BTreeSet<String>,
    pub first_purchase: bool,
    pub every_purchases: Option<u32>,
    pub birthday_days: Option<u16>,
    pub spent: Option<i64>,
    pub spent_in: Option<Period>,
    pub bought: Option<(u32, BTreeSet<ItemId>)>,
}

/// One thing that a promotion gives.
#[derive(Clone, Debug)]
pub(crate) struct Act {
    pub phase: PricingPhase,
    pub needs: Vec<Needed>,
    pub what: What,
    pub matching: Matching,
}

#[derive(Clone, Debug)]
pub(crate) enum What {
    Unit {
        select: Select,
        /// Ascending by the number of units from which they hold.
        steps: Vec<(u32, Reward)>,
    },
    Set {
        /// Without limits.
        offer: SetOffer,
        /// What each of its parts takes.
        parts: Vec<Select>,
        /// Whether its first part takes the cheapest of all, and the second the others.
        of_all: bool,
    },
    Total {
        select: Select,
        steps: Vec<(i64, Reward)>,
        per: Option<i64>,
        /// What its amounts are counted with.
        tax: TaxBasis,
    },
    /// By the item's name.
    Prices(BTreeMap<u32, Vec<(u32, i64)>>),
    Points(i64),
    PointsPer {
        select: Select,
        points: i64,
        every: Every,
    },
    /// Without goods, it multiplies all points.
    PointsTimes {
        factor: u32,
        select: Option<Select>,
    },
    NextCoupon {
        code: String,
        select: Select,
        per: Option<i64>,
        valid_days: Option<u32>,
    },
}

/// What points are given for: an amount in minor units, or units.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Every {
    Spend(i64),
    Units(i64),
}

/// What must be in the basket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Needed {
    pub select: Select,
    pub amount: Amount,
    /// Alternatives.
    pub or: Vec<Needed>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Amount {
    Units(u32),
    Distinct(u32),
    Weight(Quantity),
    Spend {
        minor: i64,
        over: bool,
        of: Of,
        tax: TaxBasis,
    },
}

impl Glance {
    fn of(promotion: &Compiled, book: &CompiledBook) -> Glance {
        let unconditional = promotion.schedule.when == Validity::default()
            && promotion.who == Customers::default()
            && promotion.place == Where::default()
            && promotion.coupon.is_none()
            && promotion.tender.is_none()
            && promotion.limits == PromotionLimits::default();
        let only = match promotion.acts.as_slice() {
            [act] => match &act.what {
                What::Unit { select, .. } => Some(select),
                What::Set {
                    parts,
                    of_all: false,
                    ..
                } if parts.len() == 1 => parts.first(),
                _ => None,
            },
            _ => None,
        };
        let needs = promotion.acts.iter().map(|act| &act.needs);
        let matched = promotion
            .acts
            .iter()
            .any(|act| act.matching != Matching::Any);
        let stepped = |act: &Act| match &act.what {
            What::Unit { steps, .. } => steps.iter().any(|(units, _)| *units > 1),
            _ => false,
        };
        Glance {
            matched,
            stepped: promotion.acts.iter().any(stepped),
            conditional: !unconditional,
            exclusive: promotion.exclusive.is_some(),
            needy: needs
                .chain([&promotion.needs])
                .any(|needs| !needs.is_empty()),
            capped: promotion.cap.is_some(),
            takes_all_met: !matched && only.is_some_and(Select::is_plain),
            by_price: matched
                || (promotion.acts.iter())
                    .any(|act| goods(&act.what).any(Select::is_by_price) || is_of_all(&act.what)),
            one_act: promotion.acts.len() == 1,
            is_simple: matches!(
                promotion.acts[..],
                [Act {
                    what: What::Unit { .. },
                    ..
                }]
            ) && promotion.of != Some(Of::List)
                && book.combined_in(promotion).is_none(),
            dominated: false,
            layer: promotion.layer as u32,
            phases: Phases::of(promotion.acts.iter().map(|act| act.phase)),
        }
    }

    /// Whether it gives something in one of these phases.
    pub fn gives_in(self, phases: Phases) -> bool {
        self.phases.0 & phases.0 != 0
    }
}

/// Whether it rewards the cheapest of all that it is for.
pub(crate) fn is_of_all(what: &What) -> bool {
    matches!(what, What::Set { of_all: true, .. })
}

impl Compiled {
    /// Whether this is so of any goods that it is for, or that it needs.
    pub fn any_goods(&self, is_so: impl Fn(&Select) -> bool) -> bool {
        fn any_needed(needs: &[Needed], is_so: &impl Fn(&Select) -> bool) -> bool {
            let mut needs = needs.iter();
            needs.any(|need| is_so(&need.select) || any_needed(&need.or, is_so))
        }
        let mut acts = self.acts.iter();
        any_needed(&self.needs, &is_so)
            || acts.any(|act| {
                // Price lists are met by their own items alone.
                matches!(act.what, What::Prices(_))
                    || goods(&act.what).any(&is_so)
                    || any_needed(&act.needs, &is_so)
            })
    }
}

impl CompiledBook {
    /// A book without promotions.
    pub fn empty() -> CompiledBook {
        CompiledBook::default()
    }

    /// How many promotions it has.
    pub fn len(&self) -> usize {
        self.promotions.len()
    }

    pub fn is_empty(&self) -> bool {
        self.promotions.is_empty()
    }

    /// The currency of its amounts; `None` for a book that was never compiled from a file.
    pub fn currency(&self) -> Option<Currency> {
        self.currency
    }

    /// Ids and names of its promotions, in the order of the ids.
    pub fn promotions(&self) -> impl Iterator<Item = (&PromotionId, &str)> {
        self.promotions.iter().map(|p| (&p.id, p.name.as_str()))
    }

    /// Whether a promotion asks for this coupon.
    pub fn takes_coupon(&self, code: &str) -> bool {
        self.coupons.contains_key(code)
    }

    /// The coupon that a typed code means, whatever its capitals.
    pub fn coupon_called(&self, typed: &str) -> Option<&str> {
        let exact = self.coupons.get_key_value(typed).map(|(code, _)| code);
        // Nearly every scan is all digits.
        let has_letters = typed.bytes().any(|b| b.is_ascii_alphabetic());
        let mut others = self.coupons.keys().take_while(|_| has_letters);
        exact
            .or_else(|| others.find(|code| code.eq_ignore_ascii_case(typed)))
            .map(String::as_str)
    }

    /// Whether several of this coupon give more than one of it.
    pub fn counts_coupons(&self, code: &str) -> bool {
        self.coupons.get(code).is_some_and(|counted| *counted)
    }

    /// Whether this coupon is valid only with a serial number that a register printed.
    pub fn prints_coupon(&self, code: &str) -> bool {
        self.printed.contains(code)
    }

    /// How many coupons it takes to give a promotion so many times; `None` if all of them count.
    pub fn coupons_needed(&self, promotion: &PromotionId, times: u32) -> Option<u32> {
        let promotion = self.named(promotion)?;
        let counted = |act: &Act| matches!(act.what, What::Unit { .. } | What::Set { .. });
        let each = promotion.limits.basket?;
        promotion
            .acts
            .iter()
            .all(counted)
            .then(|| times.div_ceil(each))
    }

    /// Who repays a promotion's discount to the store.
    pub fn funded_by(&self, promotion: &PromotionId) -> Option<&str> {
        self.named(promotion)?.funded_by.as_deref()
    }

    /// The gifts that a register adds by itself.
    pub fn gifts(&self) -> &[(PromotionId, ItemId)] {
        &self.gifts
    }

    /// Whether a promotion depends on what a customer bought before.
    pub fn looks_at_history(&self) -> bool {
        self.looks_at_history
    }

    /// Whether a promotion depends on [`crate::Shopper::months`].
    pub fn looks_at_months(&self) -> bool {
        self.looks_at_months
    }

    /// The coupon that a promotion asks for.
    pub fn coupon_of(&self, promotion: &PromotionId) -> Option<&str> {
        self.named(promotion)?.coupon.as_deref()
    }

    /// How often a promotion is given at most; `None` where there is no such promotion.
    pub fn limits_of(&self, promotion: &PromotionId) -> Option<&PromotionLimits> {
        Some(&self.named(promotion)?.limits)
    }

    fn named(&self, promotion: &PromotionId) -> Option<&Compiled> {
        let found = self.promotions.binary_search_by(|p| p.id.cmp(promotion));
        Some(&self.promotions[found.ok()?])
    }

    /// The items of which a promotion asks how many a customer bought before.
    pub fn asks_bought(&self) -> BTreeSet<ItemId> {
        let asking = self.promotions.iter().filter_map(|p| p.who.bought.as_ref());
        asking
            .flat_map(|(_, items)| items.iter().cloned())
            .collect()
    }

    /// Whether a promotion depends on how a sale is paid.
    pub fn looks_at_tenders(&self) -> bool {
        self.looks_at_tenders
    }

    /// Whether a promotion is given only so often beyond one basket.
    pub fn is_limited(&self) -> bool {
        self.is_limited
    }

    /// Whether any of its promotions may hold at one of these moments and not at the other. A quick look,
    /// before `changes_between` looks at a basket.
    pub fn may_change_between(&self, then: Instant, now: Instant) -> bool {
        let changes = |schedule: &Schedule| schedule.holds(then) != schedule.holds(now);
        then != now
            && (self.looks_at_birthdays
                || self.looks_at_months
                || self.schedules.len() > SCHEDULES_MAX
                || self.schedules.iter().any(changes))
    }

    pub(crate) fn promotion(&self, index: usize) -> &Compiled {
        &self.promotions[index]
    }

    /// The group in which a promotion's discounts add up; `None` if a unit only gets the best one.
    pub(crate) fn combined_in(&self, promotion: &Compiled) -> Option<usize> {
        match (promotion.competing, promotion.layer) {
            (Some(group), _) if self.competing[group] != Within::Best => Some(group),
            (_, layer) if layer > 0 && self.layers[layer - 1] == Within::Add => {
                Some(layer + self.competing.len())
            }
            _ => None,
        }
    }

    pub(crate) fn glance(&self, index: usize) -> Glance {
        self.glances[index]
    }

    /// The promotions that may be for a line, ascending.
    pub(crate) fn met_by(&self, line: &LineKeys, among: Among) -> Vec<u32> {
        self.index(among).met_by(line)
    }

    /// The promotions for which such a line may have to be in the basket, ascending.
    pub(crate) fn needing(&self, line: &LineKeys) -> Vec<u32> {
        self.needing.met_by(line)
    }

    /// Those that are met by lines, and those that need no line; ascending.
    pub(crate) fn met_by_any<'m>(
        &'m self,
        by_lines: impl Iterator<Item = &'m u32>,
        among: Among,
    ) -> Vec<usize> {
        let mut met = vec![0_u64; self.promotions.len().div_ceil(64)];
        let anywhere = self.index(among).anywhere();
        for &place in by_lines.chain(anywhere) {
            met[place as usize / 64] |= 1 << (place % 64);
        }
        let mut places = Vec::new();
        for (at, mut word) in met.into_iter().enumerate() {
            while word != 0 {
                places.push(at * 64 + word.trailing_zeros() as usize);
                word &= word - 1;
            }
        }
        places
    }

    fn index(&self, among: Among) -> &Index {
        match among {
            Among::All => &self.all,
            Among::Rivals => &self.rivals,
        }
    }
}
