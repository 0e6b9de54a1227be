//! Dominated promotions, which never change a price: an earlier one always gives at least as much, on the same
//! goods, to the same customers and at the same times.
//!
//! Among equals the earlier is given, so the later can be left out before pricing. Real books have many of
//! them, because promotions repeat. Explanations still include them.

use std::hash::{BuildHasherDefault, Hash, Hasher};

use indexmap::IndexMap;

use super::select::Folded;
use super::{Amount, Compiled, CompiledBook, Needed, Select, What};
use crate::solver::{Reward, make};
use crate::{PromotionLimits, Within};

/// The most earlier promotions for the same goods that one is compared with.
const COMPARED_MAX: usize = 64;

/// The promotions so far that none dominates, by a hash of their goods.
#[derive(Default)]
pub(super) struct Earlier {
    by_goods: IndexMap<u64, Vec<u32>, BuildHasherDefault<Folded>>,
}

impl Earlier {
    /// Whether one of them dominates the next promotion of the book. If none does, the next one is remembered.
    pub fn dominate(&mut self, book: &CompiledBook, next: &Compiled) -> bool {
        if !is_one_of_many(book, next) {
            return false;
        }
        let mut hasher = Folded::default();
        goods(&next.acts[0].what).for_each(|select| select.hash(&mut hasher));
        let alike = self.by_goods.entry(hasher.finish()).or_default();
        let places = alike.iter().map(|place| *place as usize);
        let is_dominated = places
            .take(COMPARED_MAX)
            .any(|place| dominates(book.promotion(place), next));
        if !is_dominated {
            alike.push(book.len() as u32);
        }
        is_dominated
    }
}

/// The goods that an act applies to.
pub(crate) fn goods(what: &What) -> impl Iterator<Item = &Select> {
    let (one, parts) = match what {
        What::Unit { select, .. } | What::Total { select, .. } | What::PointsPer { select, .. } => {
            (Some(select), &[][..])
        }
        What::Set { parts, .. } => (None, parts.as_slice()),
        _ => (None, &[][..]),
    };
    one.into_iter().chain(parts)
}

/// Whether it gives one thing without any limit, where only the best of several is given.
fn is_one_of_many(book: &CompiledBook, promotion: &Compiled) -> bool {
    let [act] = promotion.acts.as_slice() else {
        return false;
    };
    let within = match (promotion.layer, promotion.competing) {
        (0, Some(group)) => book.competing[group],
        (0, None) if matches!(act.what, What::Total { .. }) => Within::Chain,
        (0, None) => Within::Best,
        (layer, _) => book.layers[layer - 1],
    };
    within == Within::Best
        && act.matching == crate::Matching::Any
        && matches!(
            act.what,
            What::Unit { .. } | What::Set { .. } | What::Total { .. }
        )
        && promotion.exclusive.is_none()
        && promotion.cap.is_none()
        && promotion.limits == PromotionLimits::default()
}

/// Whether a promotion always gives at least what a later one does.
fn dominates(earlier: &Compiled, later: &Compiled) -> bool {
    let (act, other) = (&earlier.acts[0], &later.acts[0]);
    earlier.layer == later.layer
        && earlier.competing == later.competing
        && earlier.priority == later.priority
        && earlier.of == later.of
        && act.phase == other.phase
        && gives_as_much(&act.what, &other.what)
        && asks_no_more(&earlier.needs, &later.needs)
        && asks_no_more(&act.needs, &other.needs)
        && earlier.schedule.when == later.schedule.when
        && earlier.who == later.who
        && earlier.place == later.place
        && earlier.coupon == later.coupon
        && earlier.tender == later.tender
}

fn gives_as_much(what: &What, other: &What) -> bool {
    match (what, other) {
        (
            What::Unit { select, steps },
            What::Unit {
                select: goods,
                steps: others,
            },
        ) => select == goods && steps_give_as_much(steps, others),
        (
            What::Total {
                select,
                steps,
                per,
                tax,
            },
            What::Total {
                select: goods,
                steps: others,
                per: every,
                tax: basis,
            },
        ) => (select, per, tax) == (goods, every, basis) && steps_give_as_much(steps, others),
        (
            What::Set {
                offer,
                parts,
                of_all: false,
            },
            What::Set {
                offer: other,
                parts: goods,
                of_all: false,
            },
        ) => {
            let makes = make(offer).zip(make(other));
            let as_much = makes.is_some_and(|(own, other)| own.0 == other.0 && own.1 >= other.1);
            as_much && parts == goods
        }
        _ => false,
    }
}

/// Whether the same steps give at least as much each.
fn steps_give_as_much<T: PartialEq>(steps: &[(T, Reward)], others: &[(T, Reward)]) -> bool {
    let as_much = |((from, own), (other_from, other)): (&(T, Reward), &(T, Reward))| {
        let as_much = match (own, other) {
            (Reward::Percent(own), Reward::Percent(other)) => own >= other,
            (Reward::Amount(own), Reward::Amount(other)) => own >= other,
            (Reward::Price(own), Reward::Price(other)) => own <= other,
            _ => false,
        };
        from == other_from && as_much
    };
    steps.len() == others.len() && steps.iter().zip(others).all(as_much)
}

/// Whether the first requirements are met whenever the others are.
fn asks_no_more(needs: &[Needed], others: &[Needed]) -> bool {
    let no_more = |(own, other): (&Needed, &Needed)| {
        own.select == other.select
            && own.or == other.or
            && match (own.amount, other.amount) {
                (Amount::Units(own), Amount::Units(other)) => own <= other,
                (Amount::Distinct(own), Amount::Distinct(other)) => own <= other,
                (Amount::Weight(own), Amount::Weight(other)) => {
                    own.unit() == other.unit() && own.milli() <= other.milli()
                }
                (
                    Amount::Spend {
                        minor,
                        over,
                        of,
                        tax,
                    },
                    Amount::Spend {
                        minor: other,
                        over: other_over,
                        of: other_of,
                        tax: other_tax,
                    },
                ) => {
                    let least = minor + i64::from(over);
                    (of, tax) == (other_of, other_tax) && least <= other + i64::from(other_over)
                }
                _ => false,
            }
    };
    needs.len() == others.len() && needs.iter().zip(others).all(no_more)
}
