//! Why each promotion was given or not, with numbers.
//!
//! `explain` prices the basket as `evaluate` does, and then says for every promotion in play whether it was
//! given and why: the cashier's "why?" and the customer's "add 1 more to get…". It runs on request, not with
//! every scan.

use std::collections::{BTreeMap, BTreeSet};

use money::{Money, Quantity, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::book::{Among, CompiledBook, Select, What};
use crate::conditions::{Barrier, Short, barrier, short};
use crate::evaluate::{Outcome, priced, unhindered};
use crate::manual_discounts::RefusedByHand;
use crate::solver::{SetOffer, Shape};
use crate::state::State;
use crate::{Basket, Instant, Pricing, PromotionId, Shopper};

/// The most promotions that are priced alone to show by how much they lost.
const BEATEN_MAX: usize = 1_000;
/// The most lines that an explanation names.
const NAMED_MAX: usize = 3;

/// The most hints of a basket.
const HINTS_MAX: usize = 3;
/// The most units that are worth a hint.
const HINT_UNITS_MAX: i64 = 3;

/// What a customer could still get for a little more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Hint {
    pub promotion: PromotionId,
    pub name: String,
    pub lacks: Lacks,
}

/// What is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "lacks", rename_all = "kebab-case")]
pub enum Lacks {
    Units { units: i64 },
    Different { items: i64 },
    Amount { amount: Money },
}

impl std::fmt::Display for Hint {
    /// `Add 1 more: 3 yogurts for 2.50`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.lacks {
            Lacks::Units { units } => write!(f, "Add {units} more: {}", self.name),
            Lacks::Different { items } => write!(f, "Add {items} different: {}", self.name),
            Lacks::Amount { amount } => write!(f, "Spend {amount} more: {}", self.name),
        }
    }
}

/// The promotions that the basket almost gets, at most three: first those that need the fewest more units, then
/// the smallest amount. `given` is what it already gets.
pub fn hints(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
    given: &dyn Fn(&PromotionId) -> bool,
) -> Vec<Hint> {
    if book.currency() != Some(basket.currency) {
        return Vec::new();
    }
    let state = State::new(book, basket, Among::All);
    let whole: i64 = state.cells.iter().map(|cell| cell.now * cell.count).sum();
    let mut near: Vec<((i64, i64), Hint)> = Vec::new();
    // Including promotions that reward other goods than they require.
    let needing = state.classes.iter();
    let needing: Vec<u32> = needing
        .flat_map(|class| book.needing(&class.keys))
        .collect();
    let met = book.met_by_any(state.met().chain(&needing), Among::All);
    for index in unhindered(book, met, (basket, customer, at)) {
        let compiled = book.promotion(index);
        let wanting = wanting(book, index, &state, customer).filter(|_| !given(&compiled.id));
        let (rank, lacks) = match wanting {
            Some(Short::Units(units)) if units <= HINT_UNITS_MAX => {
                ((units, 0), Lacks::Units { units })
            }
            Some(Short::Distinct(items)) if items <= HINT_UNITS_MAX => {
                ((items, 0), Lacks::Different { items })
            }
            // At most as much again as is there.
            Some(Short::Spend(minor)) if minor <= whole => {
                let amount = Money::from_minor(minor, basket.currency);
                ((HINT_UNITS_MAX + 1, minor), Lacks::Amount { amount })
            }
            _ => continue,
        };
        // A basket with none of its goods is not close to it.
        if !compiled.any_goods(|select| state.units(select) > 0) {
            continue;
        }
        let hint = Hint {
            promotion: compiled.id.clone(),
            name: compiled.name.clone(),
            lacks,
        };
        near.push((rank, hint));
    }
    near.sort_by(|(a, one), (b, other)| (a, &one.promotion).cmp(&(b, &other.promotion)));
    near.truncate(HINTS_MAX);
    near.into_iter().map(|(_, hint)| hint).collect()
}

/// A pricing, and the result for every promotion in play, in the order of their ids.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explained {
    pub pricing: Pricing,
    pub verdicts: Vec<PromotionVerdict>,
    /// The manual discounts that the role may not give.
    pub refused_by_hand: Vec<RefusedByHand>,
}

/// The result for a promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PromotionVerdict {
    pub promotion: PromotionId,
    pub name: String,
    pub why: Explanation,
}

/// Units of a line that a promotion takes something off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GivenTo {
    pub line: u32,
    /// How many; 1 for a weighed line.
    pub units: i64,
    /// What it takes off them together.
    pub off: Money,
}

/// Why a promotion is given, or is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "verdict", rename_all = "kebab-case")]
pub enum Explanation {
    /// It takes this off these units, or gives points or a coupon.
    Applied {
        amount: Money,
        points: i64,
        to: Vec<GivenTo>,
        /// The part that a cap or a floor held back.
        held_back: Option<Money>,
    },
    /// It is not valid now; the next time it will be, in store time, within about two years.
    Inactive {
        until: Option<String>,
    },
    NotForThisCustomer,
    NotHere,
    /// This coupon was not handed over.
    NeedsCoupon {
        coupon: String,
    },
    /// It must be paid like this.
    NeedsTender {
        tender: String,
    },
    /// Its limit is reached.
    LimitReached,
    /// This many more units are needed.
    ShortOfUnits {
        units: i64,
    },
    /// This many more different items are needed.
    ShortOfDifferent {
        items: i64,
    },
    ShortOfGrams {
        grams: i64,
    },
    ShortOfPounds {
        thousandths: i64,
    },
    /// This much more must be spent.
    ShortOfAmount {
        amount: Money,
    },
    /// An exclusive promotion keeps it out, or one that comes first in its group.
    Blocked {
        by: PromotionId,
    },
    /// Its units save this much more with other promotions.
    Beaten {
        by: Vec<PromotionId>,
        gain: Money,
    },
    /// It would take nothing off.
    NothingToGain,
    /// It was not chosen, and there were too many like it to find out what it would have given.
    NotChosen,
}

impl PromotionVerdict {
    /// Whether it gives something.
    pub fn is_applied(&self) -> bool {
        matches!(self.why, Explanation::Applied { .. })
    }
}

impl std::fmt::Display for PromotionVerdict {
    /// `Soup, 4 for 7.00 (soup-4-for-7): add 1 more to get it`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} ({}): {}", self.name, self.promotion, self.why)
    }
}

impl std::fmt::Display for Explanation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Explanation::Applied {
                amount,
                points,
                to,
                held_back,
            } => {
                write!(f, "applied, {amount} off")?;
                match to.len() {
                    0 => {}
                    1..=NAMED_MAX => {
                        let one = |to: &GivenTo| format!("{} of line {}", to.units, to.line);
                        let all: Vec<String> = to.iter().map(one).collect();
                        write!(f, " {}", all.join(", "))?;
                    }
                    lines => write!(f, " {lines} lines")?,
                }
                if *points > 0 {
                    write!(f, ", {points} points")?;
                }
                match held_back {
                    Some(more) => write!(f, ", {more} more held back by a cap or a floor"),
                    None => Ok(()),
                }
            }
            Explanation::Inactive { until: Some(until) } => write!(f, "not active until {until}"),
            Explanation::Inactive { until: None } => f.write_str("over"),
            Explanation::NotForThisCustomer => f.write_str("not for this customer"),
            Explanation::NotHere => f.write_str("not here"),
            Explanation::NeedsCoupon { coupon } => write!(f, "needs the coupon {coupon}"),
            Explanation::NeedsTender { tender } => write!(f, "must be paid with {tender}"),
            Explanation::LimitReached => f.write_str("given as often as it may be"),
            Explanation::ShortOfUnits { units } => write!(f, "add {units} more to get it"),
            Explanation::ShortOfDifferent { items } => {
                write!(f, "add {items} more different items to get it")
            }
            Explanation::ShortOfGrams { grams } => write!(f, "add {grams} g more to get it"),
            Explanation::ShortOfPounds { thousandths } => {
                let weight = Quantity::thousandths(*thousandths, Unit::Pound);
                write!(f, "add {weight} more to get it")
            }
            Explanation::ShortOfAmount { amount } => write!(f, "spend {amount} more to get it"),
            Explanation::Blocked { by } => write!(f, "kept out by {by}"),
            Explanation::Beaten { by, gain } => {
                let by: Vec<String> = by.iter().map(ToString::to_string).collect();
                write!(f, "{} is better by {gain}", by.join(", "))
            }
            Explanation::NothingToGain => f.write_str("would take nothing off"),
            Explanation::NotChosen => f.write_str("others were chosen"),
        }
    }
}

/// Prices a basket and explains every promotion that its lines meet. See `evaluate`.
pub fn explain(book: &CompiledBook, basket: &Basket, customer: &Shopper, at: Instant) -> Explained {
    if book.currency() != Some(basket.currency) {
        return Explained {
            pricing: Pricing::none(basket.currency),
            verdicts: Vec::new(),
            refused_by_hand: Vec::new(),
        };
    }
    let state = State::new(book, basket, Among::All);
    let met = book.met_by_any(state.met(), Among::All);
    let barriers: BTreeMap<usize, Option<Barrier>> = met
        .iter()
        .map(|index| {
            (
                *index,
                barrier(book.promotion(*index), basket, customer, at),
            )
        })
        .collect();
    let candidates: Vec<usize> = barriers
        .iter()
        .filter(|(index, barrier)| barrier.is_none() && !book.glance(**index).dominated)
        .map(|(index, _)| *index)
        .collect();
    let outcome = priced(book, (basket, customer, at), &candidates);
    let asker = Asker {
        book,
        basket,
        customer,
        at,
        state: &state,
        candidates: &candidates,
        by_promotion: outcome.by_promotion(),
        exclusive: outcome.exclusive,
    };
    let mut tries = 0;
    let mut verdicts = Vec::with_capacity(met.len());
    for (index, barrier) in &barriers {
        let why = match barrier {
            Some(barrier) => asker.hindered(*index, barrier),
            None => asker.why(*index, &outcome, &mut tries),
        };
        let compiled = book.promotion(*index);
        verdicts.push(PromotionVerdict {
            promotion: compiled.id.clone(),
            name: compiled.name.clone(),
            why,
        });
    }
    Explained {
        verdicts,
        refused_by_hand: outcome.refused.clone(),
        pricing: outcome.pricing(),
    }
}

/// The manual discounts that the role may not give.
pub fn refused_by_hand(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Vec<RefusedByHand> {
    if book.currency() != Some(basket.currency) {
        let left = Money::zero(basket.currency);
        let all = 0..basket.manual.len();
        return all
            .map(|discount| RefusedByHand { discount, left })
            .collect();
    }
    let met = book.met_by_any(State::new(book, basket, Among::Rivals).met(), Among::Rivals);
    let candidates = unhindered(book, met, (basket, customer, at));
    priced(book, (basket, customer, at), &candidates).refused
}

struct Asker<'a> {
    book: &'a CompiledBook,
    basket: &'a Basket,
    customer: &'a Shopper,
    at: Instant,
    /// The basket before anything was given.
    state: &'a State<'a>,
    /// What was weighed.
    candidates: &'a [usize],
    by_promotion: BTreeMap<usize, BTreeMap<u32, i64>>,
    exclusive: Option<usize>,
}

impl Asker<'_> {
    fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.basket.currency)
    }

    fn hindered(&self, index: usize, barrier: &Barrier) -> Explanation {
        let compiled = self.book.promotion(index);
        match barrier {
            Barrier::NotNow => Explanation::Inactive {
                until: compiled.schedule.next_start(self.at).map(|m| m.to_string()),
            },
            Barrier::NotForCustomer => Explanation::NotForThisCustomer,
            Barrier::NotHere => Explanation::NotHere,
            Barrier::NoCoupon => Explanation::NeedsCoupon {
                coupon: compiled.coupon.clone().unwrap_or_default(),
            },
            Barrier::CouponShort(short) => self.short_words(*short),
            Barrier::OtherTender => Explanation::NeedsTender {
                tender: compiled.tender.clone().unwrap_or_default(),
            },
            Barrier::LimitReached => Explanation::LimitReached,
        }
    }

    fn why(&self, index: usize, outcome: &Outcome<'_>, tries: &mut usize) -> Explanation {
        let amount: i64 = self
            .by_promotion
            .get(&index)
            .map_or(0, |lines| lines.values().sum());
        let points = outcome.points_of(&self.book.promotion(index).id);
        if amount > 0 || points.is_some() {
            let note = outcome.state.notes.get(&index);
            let held_back = note.map(|note| note.held_back).filter(|minor| *minor > 0);
            return Explanation::Applied {
                amount: self.money(amount),
                points: points.unwrap_or(0),
                to: outcome.given_to(index),
                held_back: held_back.map(|minor| self.money(minor)),
            };
        }
        if let Some(by) = self.exclusive.filter(|by| *by != index) {
            let by = self.book.promotion(by).id.clone();
            return Explanation::Blocked { by };
        }
        if let Some(short) = wanting(self.book, index, &outcome.state, self.customer) {
            return self.short_words(short);
        }
        *tries += 1;
        match *tries <= BEATEN_MAX {
            true => self.beaten(index),
            false => Explanation::NotChosen,
        }
    }

    fn short_words(&self, short: Short) -> Explanation {
        match short {
            Short::Units(units) => Explanation::ShortOfUnits { units },
            Short::Distinct(items) => Explanation::ShortOfDifferent { items },
            Short::Grams(grams) => Explanation::ShortOfGrams { grams },
            Short::Pounds(thousandths) => Explanation::ShortOfPounds { thousandths },
            Short::Spend(minor) => Explanation::ShortOfAmount {
                amount: self.money(minor),
            },
        }
    }

    /// Compares what it would give alone with what its lines got.
    fn beaten(&self, index: usize) -> Explanation {
        let alone = priced(self.book, (self.basket, self.customer, self.at), &[index]);
        let lines = alone.by_promotion().remove(&index).unwrap_or_default();
        let worth: i64 = lines.values().sum();
        if worth == 0 {
            return Explanation::NothingToGain;
        }
        if let Some(why) = self.beaten_in_group(index, &lines) {
            return why;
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
            gain: self.money((got - worth).max(0)),
        }
    }

    /// What was given in place of a promotion whose group gives one of them, off units or off a total, and
    /// what all together would have given with it instead. `lines` are those that it is for.
    fn beaten_in_group(&self, index: usize, lines: &BTreeMap<u32, i64>) -> Option<Explanation> {
        let group = self.book.promotion(index).mixed?;
        let is_other =
            |other: usize| other != index && self.book.promotion(other).mixed == Some(group);
        let given = self.by_promotion.iter();
        let given = given.filter(|(other, _)| **other < self.book.len());
        let by = given.filter(|(other, off)| {
            is_other(**other) && off.keys().any(|line| lines.contains_key(line))
        });
        let by: Vec<PromotionId> = by
            .map(|(other, _)| self.book.promotion(*other).id.clone())
            .collect();
        let first = by.first()?.clone();
        let cells = self.state.cells.iter();
        let cells = cells.filter(|cell| lines.contains_key(&self.state.line(cell).line));
        let met: BTreeSet<usize> = cells
            .flat_map(|cell| &self.state.classes[self.state.class_of(cell)].met)
            .map(|met| *met as usize)
            .collect();
        let mut instead = self.candidates.to_vec();
        instead.retain(|other| !(is_other(*other) && met.contains(other)));
        if let Err(place) = instead.binary_search(&index) {
            instead.insert(place, index);
        }
        let instead = priced(self.book, (self.basket, self.customer, self.at), &instead);
        let off = |lines: &BTreeMap<usize, BTreeMap<u32, i64>>| -> i64 {
            let of_book = lines.range(..self.book.len());
            of_book.flat_map(|(_, lines)| lines.values()).sum()
        };
        let gain = off(&self.by_promotion) - off(&instead.by_promotion());
        Some(match gain < 0 {
            // It would be better, but is not the first.
            true => Explanation::Blocked { by: first },
            false => Explanation::Beaten {
                by,
                gain: self.money(gain),
            },
        })
    }
}

/// What is missing of a requirement, of the first step, or of the units of a set.
fn wanting(
    book: &CompiledBook,
    index: usize,
    state: &State<'_>,
    customer: &Shopper,
) -> Option<Short> {
    let compiled = book.promotion(index);
    let of_needs = short(&compiled.needs, state);
    let of_acts = || {
        compiled
            .acts
            .iter()
            .find_map(|act| short(&act.needs, state).or_else(|| short_of_act(&act.what, state)))
    };
    let stamps = compiled
        .stamps(state, customer)
        .filter(|(stamps, full)| stamps < full);
    of_needs
        .or(stamps.map(|(stamps, full)| Short::Units(full - stamps)))
        .or_else(of_acts)
}

fn short_of_act(what: &What, state: &State<'_>) -> Option<Short> {
    match what {
        What::Unit { select, steps } => {
            let first = steps.first().map_or(1, |(units, _)| *units);
            let wanting = i64::from(first) - state.units(select);
            (wanting > 0).then_some(Short::Units(wanting))
        }
        What::Set { offer, parts, .. } => short_of_set(offer, parts, state),
        What::Total {
            select,
            steps,
            per,
            tax,
        } => {
            let first = steps.first().map_or(0, |(from, _)| *from);
            let first = first.max(per.unwrap_or(0));
            let spend = state.spend(select, crate::Of::List, *tax);
            (spend < first).then_some(Short::Spend(first - spend))
        }
        _ => None,
    }
}

fn short_of_set(offer: &SetOffer, parts: &[Select], state: &State<'_>) -> Option<Short> {
    match &*offer.shape {
        Shape::Parts { parts: sizes, .. } => {
            // Parts for the same goods need them all together. Where only some of them are the same, that is
            // left to the search.
            let mut needed: Vec<(&Select, i64)> = Vec::with_capacity(parts.len());
            for (part, select) in sizes.iter().zip(parts) {
                let units = i64::from(part.units);
                match needed.iter_mut().find(|(known, _)| *known == select) {
                    Some((_, sum)) => *sum += units,
                    None => needed.push((select, units)),
                }
            }
            let needed = needed.into_iter();
            let wanting = needed.map(|(select, units)| (units - state.units(select)).max(0));
            let wanting: i64 = wanting.sum();
            (wanting > 0).then_some(Short::Units(wanting))
        }
        Shape::Cheapest { of, .. } => {
            let wanting = i64::from(*of) - state.units(&parts[0]);
            (wanting > 0).then_some(Short::Units(wanting))
        }
        Shape::Different { tiers } => {
            let first = tiers.first().map_or(0, |(titles, _)| i64::from(*titles));
            let wanting = first - state.distinct(&parts[0]);
            (wanting > 0).then_some(Short::Distinct(wanting))
        }
    }
}
