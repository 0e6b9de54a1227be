//! Explains why each promotion was or was not applied.
//!
//! `explain` prices the basket as `evaluate` does, and then gives a verdict for every relevant promotion.
//! `hints` produces prompts such as "add 1 more to get…" for the customer. Explanations are computed on
//! request, not after every scan.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use money::Money;
use serde::{Deserialize, Serialize};

use crate::book::{ActionKind, CompiledBook, CompiledSelector, PromotionScope};
use crate::conditions::{Deficit, UnmetCondition, first_deficit, unmet_condition};
use crate::evaluate::{Evaluation, Outcome};
use crate::manual_discounts::RefusedManualDiscount;
use crate::solver::{SetOffer, Shape};
use crate::state::State;
use crate::{
    Basket, Explanation, Hint, Instant, Pricing, PromotionId, PromotionVerdict, Shopper, Shortfall,
};

/// The maximum number of rejected promotions to reprice individually, to show how much less each would have
/// saved.
const REPRICED_MAX: usize = 1_000;

const HINTS_MAX: usize = 3;
/// A hint is shown only if at most this many units are missing.
const HINT_UNITS_MAX: i64 = 3;

/// Returns up to three promotions that the basket almost qualifies for. Those missing the fewest units come
/// first, followed by those missing the smallest spend. `is_applied` identifies the promotions that the
/// basket already gets.
pub fn hints(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
    is_applied: &dyn Fn(&PromotionId) -> bool,
) -> Vec<Hint> {
    if book.currency() != Some(basket.currency) {
        return Vec::new();
    }

    let state = State::new(book, basket, PromotionScope::All);
    let whole: i64 = state.cells.iter().map(|cell| cell.now * cell.count).sum();
    let mut near = Vec::new();

    // Also consider a promotion if the basket has the items that it requires but not the items that it
    // discounts.
    let needing = state
        .classes
        .iter()
        .flat_map(|class| book.by_requirement.candidates_for_line(&class.keys))
        .collect_vec();
    let met = book.merge_candidates(state.candidates().chain(&needing), PromotionScope::All);

    let input = Evaluation {
        book,
        basket,
        customer,
        at,
    };
    for index in input.filter_by_conditions(met) {
        let compiled = book.promotion(index);
        let missing = deficit(book, index, &state, customer);
        if missing.is_none() || is_applied(&compiled.id) {
            continue;
        }

        let (rank, shortfall) = match missing {
            Some(Deficit::Units(units)) if units <= HINT_UNITS_MAX => {
                ((units, 0), Shortfall::Units { units })
            }
            Some(Deficit::Distinct(items)) if items <= HINT_UNITS_MAX => {
                ((items, 0), Shortfall::Different { items })
            }
            // Never suggest spending more than the basket is already worth.
            Some(Deficit::Spend(minor)) if minor <= whole => {
                let amount = basket.money(minor);
                ((HINT_UNITS_MAX + 1, minor), Shortfall::Amount { amount })
            }
            _ => continue,
        };

        // A basket with none of the promotion's items is not close to qualifying.
        if !compiled.any_selector(|select| state.unit_count(select) > 0) {
            continue;
        }

        let hint = Hint {
            promotion: compiled.id.clone(),
            name: compiled.name.clone(),
            shortfall,
        };
        near.push((rank, hint));
    }

    // The sort is stable, so promotions of the same rank stay in order of id.
    near.sort_by_key(|(rank, _)| *rank);
    near.truncate(HINTS_MAX);
    near.into_iter().map(|(_, hint)| hint).collect()
}

/// A pricing with a verdict for every relevant promotion, sorted by promotion id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExplainedPricing {
    pub pricing: Pricing,
    pub verdicts: Vec<PromotionVerdict>,
    /// The manual discounts that exceed the role's limit.
    pub refused_manual_discounts: Vec<RefusedManualDiscount>,
}

/// Prices a basket like `evaluate`, and explains every promotion that may apply to its lines.
pub fn explain(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> ExplainedPricing {
    if book.currency() != Some(basket.currency) {
        return ExplainedPricing {
            pricing: Pricing::no_discounts(basket.currency),
            verdicts: Vec::new(),
            refused_manual_discounts: Vec::new(),
        };
    }

    let state = State::new(book, basket, PromotionScope::All);
    let met = state.merged_candidates(book);
    let input = Evaluation {
        book,
        basket,
        customer,
        at,
    };
    let unmet = |index| unmet_condition(book.promotion(index), basket, customer, at);
    let mut candidates = met.clone();
    candidates.retain(|&index| !book.summary(index).dominated && unmet(index).is_none());

    let outcome = input.price_with_candidates(&candidates);
    let explainer = Explainer {
        input,
        state: &state,
        candidates: &candidates,
        by_promotion: outcome.discounts_by_promotion(),
    };

    let mut tries = 0;
    let mut verdicts = Vec::with_capacity(met.len());
    for index in met {
        let explanation = match unmet(index) {
            Some(unmet) => explainer.explain_unmet_condition(index, &unmet),
            None => explainer.explain_candidate(index, &outcome, &mut tries),
        };
        let compiled = book.promotion(index);
        verdicts.push(PromotionVerdict {
            promotion: compiled.id.clone(),
            name: compiled.name.clone(),
            why: explanation,
        });
    }

    ExplainedPricing {
        verdicts,
        refused_manual_discounts: outcome.refused.clone(),
        pricing: outcome.into_pricing(),
    }
}

/// Returns the basket's manual discounts that exceed the role's limit.
pub fn refused_manual_discounts(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Vec<RefusedManualDiscount> {
    if book.currency() != Some(basket.currency) {
        let left = Money::zero(basket.currency);
        let all = 0..basket.manual.len();
        return all
            .map(|discount| RefusedManualDiscount { discount, left })
            .collect();
    }

    let input = Evaluation {
        book,
        basket,
        customer,
        at,
    };
    let met = State::new(book, basket, PromotionScope::Undominated).merged_candidates(book);
    let candidates = input.filter_by_conditions(met);
    input.price_with_candidates(&candidates).refused
}

#[derive(derive_more::Deref)]
struct Explainer<'a> {
    #[deref]
    input: Evaluation<'a>,
    /// The basket before any discount.
    state: &'a State<'a>,
    /// The promotions that pricing considered.
    candidates: &'a [usize],
    by_promotion: BTreeMap<usize, BTreeMap<u32, i64>>,
}

impl Explainer<'_> {
    fn explain_unmet_condition(&self, index: usize, unmet: &UnmetCondition) -> Explanation {
        let compiled = self.book.promotion(index);
        match unmet {
            UnmetCondition::Inactive => Explanation::Inactive {
                until: compiled.schedule.next_start(self.at).map(|m| m.to_string()),
            },
            UnmetCondition::NotForCustomer => Explanation::NotForThisCustomer,
            UnmetCondition::WrongLocation => Explanation::WrongLocation,
            UnmetCondition::NoCoupon => Explanation::NeedsCoupon {
                coupon: compiled.coupon.clone().unwrap_or_default(),
            },
            UnmetCondition::CouponRequirementUnmet(short) => self.explain_deficit(*short),
            UnmetCondition::OtherTender => Explanation::NeedsTender {
                tender: compiled.tender.clone().unwrap_or_default(),
            },
            UnmetCondition::LimitReached => Explanation::LimitReached,
        }
    }

    fn explain_candidate(
        &self,
        index: usize,
        outcome: &Outcome<'_>,
        tries: &mut usize,
    ) -> Explanation {
        let amount: i64 = self
            .by_promotion
            .get(&index)
            .map_or(0, |lines| lines.values().sum());
        let points = outcome.points_awarded(&self.book.promotion(index).id);
        if amount > 0 || points.is_some() {
            let usage = outcome.state.usage.get(&index);
            let withheld = usage.map(|usage| usage.withheld).filter(|minor| *minor > 0);
            return Explanation::Applied {
                amount: self.basket.money(amount),
                points: points.unwrap_or(0),
                to: outcome.discounted_lines(index),
                withheld: withheld.map(|minor| self.basket.money(minor)),
            };
        }

        if let Some(by) = outcome.exclusive.filter(|by| *by != index) {
            let by = self.book.promotion(by).id.clone();
            return Explanation::Blocked { by };
        }

        if let Some(short) = deficit(self.book, index, &outcome.state, self.customer) {
            return self.explain_deficit(short);
        }

        *tries += 1;
        if *tries <= REPRICED_MAX {
            self.explain_loss(index)
        } else {
            Explanation::NotChosen
        }
    }

    fn explain_deficit(&self, short: Deficit) -> Explanation {
        match short {
            Deficit::Units(units) => Explanation::ShortOfUnits { units },
            Deficit::Distinct(items) => Explanation::ShortOfDistinctItems { items },
            Deficit::Grams(grams) => Explanation::ShortOfGrams { grams },
            Deficit::Pounds(thousandths) => Explanation::ShortOfPounds { thousandths },
            Deficit::Spend(minor) => Explanation::ShortOfAmount {
                amount: self.basket.money(minor),
            },
        }
    }

    /// Explains why a promotion was not chosen. Compares the discount that it would give on its own with the
    /// discounts that the same lines actually got.
    fn explain_loss(&self, index: usize) -> Explanation {
        let alone = self.price_with_candidates(&[index]);
        let lines = alone
            .discounts_by_promotion()
            .remove(&index)
            .unwrap_or_default();
        let worth: i64 = lines.values().sum();
        if worth == 0 {
            return Explanation::NothingToGain;
        }

        if let Some(explanation) = self.explain_loss_in_group(index, &lines) {
            return explanation;
        }

        let mut by = BTreeSet::new();
        let mut got = 0;
        for (other, other_lines) in &self.by_promotion {
            let shared = other_lines
                .iter()
                .filter(|(line, _)| lines.contains_key(line));
            let off: i64 = shared.map(|(_, off)| *off).sum();
            if off > 0 {
                got += off;
                by.insert(*other);
            }
        }

        let named = by.into_iter().filter(|other| *other < self.book.len());
        Explanation::Beaten {
            by: named
                .map(|other| self.book.promotion(other).id.clone())
                .collect(),
            gain: self.basket.money((got - worth).max(0)),
        }
    }

    /// Explains why a promotion lost to another one in its group. Only handles groups that have both per-unit
    /// discounts and discounts on a total.
    ///
    /// Reprices the basket with the promotion at `index` in place of the winner. `lines` holds the lines that
    /// this promotion would discount.
    fn explain_loss_in_group(
        &self,
        index: usize,
        lines: &BTreeMap<u32, i64>,
    ) -> Option<Explanation> {
        let group = self.book.promotion(index).mixed?;
        let is_other =
            |other: usize| other != index && self.book.promotion(other).mixed == Some(group);

        let given = self.by_promotion.range(..self.book.len());
        let by = given.filter(|(other, off)| {
            is_other(**other) && off.keys().any(|line| lines.contains_key(line))
        });
        let by = by
            .map(|(other, _)| self.book.promotion(*other).id.clone())
            .collect_vec();
        let first = by.first()?.clone();

        let cells = self
            .state
            .cells
            .iter()
            .filter(|cell| lines.contains_key(&self.state.line(cell).line));
        let met: BTreeSet<usize> = cells
            .flat_map(|cell| &self.state.classes[self.state.class_of(cell)].candidates)
            .map(|met| *met as usize)
            .collect();
        let mut instead = self.candidates.to_vec();
        instead.retain(|other| !(is_other(*other) && met.contains(other)));
        if let Err(place) = instead.binary_search(&index) {
            instead.insert(place, index);
        }
        let instead = self.price_with_candidates(&instead);

        let off = |lines: &BTreeMap<usize, BTreeMap<u32, i64>>| -> i64 {
            let of_book = lines.range(..self.book.len());
            of_book.flat_map(|(_, lines)| lines.values()).sum()
        };
        let gain = off(&self.by_promotion) - off(&instead.discounts_by_promotion());
        Some(if gain < 0 {
            // This promotion would save more, but another comes first in the group.
            Explanation::Blocked { by: first }
        } else {
            Explanation::Beaten {
                by,
                gain: self.basket.money(gain),
            }
        })
    }
}

/// Returns how much more the customer must buy to qualify for a promotion, or `None` if nothing is missing.
fn deficit(
    book: &CompiledBook,
    index: usize,
    state: &State<'_>,
    customer: &Shopper,
) -> Option<Deficit> {
    let compiled = book.promotion(index);
    let of_needs = first_deficit(&compiled.needs, state);
    let of_acts = || {
        compiled.actions.iter().find_map(|action| {
            first_deficit(&action.needs, state).or_else(|| action_deficit(&action.kind, state))
        })
    };

    let stamps = compiled.stamp_progress(state, customer);
    of_needs
        .or(stamps.and_then(|(stamps, full)| missing_units(full - stamps)))
        .or_else(of_acts)
}

fn action_deficit(kind: &ActionKind, state: &State<'_>) -> Option<Deficit> {
    match kind {
        ActionKind::Unit { select, steps } => {
            let first = steps.first().map_or(1, |(units, _)| *units);
            missing_units(i64::from(first) - state.unit_count(select))
        }
        ActionKind::Set { offer, parts, .. } => set_deficit(offer, parts, state),
        ActionKind::Total {
            select,
            steps,
            per,
            tax,
        } => {
            let first = steps.first().map_or(0, |(from, _)| *from);
            let first = first.max(per.unwrap_or(0));
            let spend = state.total_spend(select, crate::PriceBasis::List, *tax);
            (spend < first).then_some(Deficit::Spend(first - spend))
        }
        _ => None,
    }
}

/// Returns the number of units that are missing, if any.
fn missing_units(units: i64) -> Option<Deficit> {
    (units > 0).then_some(Deficit::Units(units))
}

fn set_deficit(offer: &SetOffer, parts: &[CompiledSelector], state: &State<'_>) -> Option<Deficit> {
    match &*offer.shape {
        Shape::Parts { parts: sizes, .. } => {
            // If several parts have the same selector, add up the units that they require. Selectors that
            // only partly overlap are ignored here; only the solver accounts for them.
            let mut needed: Vec<(&CompiledSelector, i64)> = Vec::with_capacity(parts.len());
            for (part, select) in sizes.iter().zip(parts) {
                let units = i64::from(part.units);
                match needed.iter_mut().find(|(known, _)| *known == select) {
                    Some((_, sum)) => *sum += units,
                    None => needed.push((select, units)),
                }
            }

            let deficit = needed
                .into_iter()
                .map(|(select, units)| (units - state.unit_count(select)).max(0));
            missing_units(deficit.sum())
        }
        Shape::Cheapest { of, .. } => missing_units(i64::from(*of) - state.unit_count(&parts[0])),
        Shape::Different { tiers } => {
            let first = tiers.first().map_or(0, |(titles, _)| i64::from(*titles));
            let deficit = first - state.distinct_item_count(&parts[0]);
            (deficit > 0).then_some(Deficit::Distinct(deficit))
        }
    }
}
