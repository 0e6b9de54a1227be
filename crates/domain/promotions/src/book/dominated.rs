//! Finds dominated promotions. A promotion is dominated if an earlier one always gives at least as large a
//! discount on the same items, to the same customers and at the same times.
//!
//! Ties go to the earlier promotion, so a dominated one never affects a price and can be dropped before
//! pricing. Real promotion books have many dominated promotions, because promotions repeat. They still appear
//! in price explanations.

use std::hash::{BuildHasherDefault, Hash, Hasher};

use indexmap::IndexMap;

use super::select::FoldedHasher;
use super::{ActionKind, CompiledBook, CompiledPromotion, CompiledRequirement, CompiledSelector};
use crate::solver::{Reward, signature};
use crate::{GroupStacking, Measure, PromotionLimits};

/// A promotion is compared with at most this many earlier promotions on the same items.
const COMPARED_MAX: usize = 64;

/// The undominated promotions seen so far, keyed by a hash of their selectors.
#[derive(Default)]
pub(super) struct DominanceIndex {
    by_selectors: IndexMap<u64, Vec<u32>, BuildHasherDefault<FoldedHasher>>,
}

impl DominanceIndex {
    /// Returns whether an earlier promotion dominates `next`. If not, adds `next` to the index.
    pub fn check_and_insert(&mut self, book: &CompiledBook, next: &CompiledPromotion) -> bool {
        if !is_comparable(book, next) {
            return false;
        }

        let mut hasher = FoldedHasher::default();
        action_selectors(&next.actions[0].kind).for_each(|select| select.hash(&mut hasher));
        let alike = self.by_selectors.entry(hasher.finish()).or_default();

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

/// Returns the selectors of an action.
pub(crate) fn action_selectors(kind: &ActionKind) -> impl Iterator<Item = &CompiledSelector> {
    let selectors = match kind {
        ActionKind::Unit { select, .. }
        | ActionKind::Total { select, .. }
        | ActionKind::PointsPer { select, .. } => std::slice::from_ref(select),
        ActionKind::Set { parts, .. } => parts.as_slice(),
        _ => &[],
    };
    selectors.iter()
}

/// Whether the promotion can be checked for dominance. It must have a single action, have no limits, and not
/// stack with the promotions it competes with.
fn is_comparable(book: &CompiledBook, promotion: &CompiledPromotion) -> bool {
    let [action] = promotion.actions.as_slice() else {
        return false;
    };

    let within = match (promotion.layer, promotion.competing) {
        (0, Some(group)) => book.competing[group],
        (0, None) if action.kind.is_total() => GroupStacking::Chain,
        (0, None) => GroupStacking::Best,
        (layer, _) => book.layers[layer - 1],
    };

    within == GroupStacking::Best
        && action.matching == crate::Matching::Any
        && matches!(
            action.kind,
            ActionKind::Unit { .. } | ActionKind::Set { .. } | ActionKind::Total { .. }
        )
        && promotion.exclusive.is_none()
        && promotion.cap.is_none()
        && promotion.limits == PromotionLimits::default()
}

/// Whether `earlier` always gives at least as large a discount as `later`.
fn dominates(earlier: &CompiledPromotion, later: &CompiledPromotion) -> bool {
    debug_assert!(
        earlier.actions.len() == 1 && later.actions.len() == 1,
        "only promotions with a single action are compared"
    );

    let action = &earlier.actions[0];
    let other = &later.actions[0];

    earlier.layer == later.layer
        && earlier.competing == later.competing
        && earlier.priority == later.priority
        && earlier.price_basis == later.price_basis
        && action.phase == other.phase
        && gives_as_much(&action.kind, &other.kind)
        && requires_no_more(&earlier.needs, &later.needs)
        && requires_no_more(&action.needs, &other.needs)
        && earlier.schedule.when == later.schedule.when
        && earlier.audience == later.audience
        && earlier.place == later.place
        && earlier.coupon == later.coupon
        && earlier.tender == later.tender
}

fn gives_as_much(kind: &ActionKind, other: &ActionKind) -> bool {
    match (kind, other) {
        (
            ActionKind::Unit { select, steps },
            ActionKind::Unit {
                select: other_selector,
                steps: others,
            },
        ) => select == other_selector && steps_give_as_much(steps, others),
        (
            ActionKind::Total {
                select,
                steps,
                per,
                tax,
            },
            ActionKind::Total {
                select: other_selector,
                steps: others,
                per: every,
                tax: basis,
            },
        ) => {
            (select, per, tax) == (other_selector, every, basis)
                && steps_give_as_much(steps, others)
        }
        (
            ActionKind::Set {
                offer,
                parts,
                cheapest_of_all: false,
            },
            ActionKind::Set {
                offer: other,
                parts: other_selector,
                cheapest_of_all: false,
            },
        ) => {
            let makes = signature(offer).zip(signature(other));
            let as_much = makes.is_some_and(|(own, other)| own.0 == other.0 && own.1 >= other.1);
            as_much && parts == other_selector
        }
        _ => false,
    }
}

/// Whether both lists have the same thresholds, and each reward in `steps` is at least as good as the
/// corresponding reward in `others`.
fn steps_give_as_much<T: PartialEq>(steps: &[(T, Reward)], others: &[(T, Reward)]) -> bool {
    all_pairs(steps, others, |(from, own), (other_from, other)| {
        let as_much = match (own, other) {
            (Reward::Percent(own), Reward::Percent(other)) => own >= other,
            (Reward::Amount(own), Reward::Amount(other)) => own >= other,
            (Reward::Price(own), Reward::Price(other)) => own <= other,
            _ => false,
        };
        from == other_from && as_much
    })
}

/// Whether every basket that satisfies `others` also satisfies `needs`.
fn requires_no_more(needs: &[CompiledRequirement], others: &[CompiledRequirement]) -> bool {
    all_pairs(needs, others, |own, other| {
        own.select == other.select
            && own.or == other.or
            && match (own.amount, other.amount) {
                (Measure::Units(own), Measure::Units(other)) => own <= other,
                (Measure::Distinct(own), Measure::Distinct(other)) => own <= other,
                (Measure::Weight(own), Measure::Weight(other)) => {
                    own.unit() == other.unit() && own.milli() <= other.milli()
                }
                (
                    Measure::Spend {
                        amount: minor,
                        over,
                        of,
                        tax,
                    },
                    Measure::Spend {
                        amount: other,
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
    })
}

/// Whether the lists are equally long and `holds` is true at every position.
fn all_pairs<T>(own: &[T], others: &[T], holds: impl Fn(&T, &T) -> bool) -> bool {
    own.len() == others.len() && own.iter().zip(others).all(|(a, b)| holds(a, b))
}
