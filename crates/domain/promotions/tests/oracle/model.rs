//! Models the choice of promotions as an integer program, built only from the promotion file and the basket.
//! It shares the parser, the money types and percentage rounding with the engine, but none of the engine's
//! selection, merging, splitting or search code.
//!
//! It covers the promotions that compete for units, with their limits: per-unit discounts, n for a price,
//! cheapest or most expensive free, bundles and distinct-item sets. It does not cover totals, groups, phases
//! or conditions.

use std::collections::{BTreeMap, BTreeSet};

use money::{Currency, Money, Rate, Rounding};
use promotions::{
    Basket, BasketLine, FileAmount, RewardSpec, Benefit, BenefitKind, PromotionFile, RewardedUnits, Selector,
};

/// An integer program that maximizes the total `gain`. Each column is an integer variable from 0 to `most`.
#[derive(Default)]
pub struct Program {
    pub columns: Vec<Column>,
    pub rows: Vec<Row>,
}

pub struct Column {
    pub gain: f64,
    pub most: f64,
}

/// A constraint: the sum of the terms must be between `least` and `most`.
pub struct Row {
    pub terms: Vec<(usize, f64)>,
    pub least: f64,
    pub most: f64,
}

struct ProgramBuilder<'b> {
    program: Program,
    lines: &'b [BasketLine],
    /// For each line, the columns that consume its units.
    taking: Vec<Vec<usize>>,
}

/// Builds the integer program for a promotion file and a basket.
pub fn program(file: &PromotionFile, basket: &Basket) -> Program {
    let lines = &basket.lines;
    let mut builder = ProgramBuilder {
        program: Program::default(),
        lines,
        taking: vec![Vec::new(); lines.len()],
    };
    for promotion in &file.promotions {
        let limit = promotion.limits.basket.map(f64::from);
        for Benefit { kind, .. } in &promotion.benefits {
            builder.add_benefit(kind, limit);
        }
    }
    for (at, line) in lines.iter().enumerate() {
        let terms = builder.taking[at].iter().map(|column| (*column, 1.0));
        builder.program.rows.push(Row {
            terms: terms.collect(),
            least: 0.0,
            most: pieces(line),
        });
    }
    builder.program
}

fn pieces(line: &BasketLine) -> f64 {
    line.quantity.pieces().unwrap_or(0) as f64
}

fn takes(selector: &Selector, line: &BasketLine) -> bool {
    let item = selector.items.contains(&line.item);
    let department = selector.departments.contains(&line.department);
    let brand = line
        .brand
        .as_ref()
        .is_some_and(|brand| selector.brands.contains(brand));
    let named = if selector.all {
(selector.items.is_empty() || item)
                && (selector.departments.is_empty() || department)
                && (selector.brands.is_empty() || brand)
} else {
selector.everything || item || department || brand
};
    named
        && !selector
            .except
            .as_ref()
            .is_some_and(|except| takes(except, line))
}

fn minor(amount: &FileAmount) -> i64 {
    let money = Money::parse(&amount.text, Currency::USD);
    money.map_or(0, Money::minor)
}

fn percent(minor: i64, rate: Rate) -> i64 {
    Money::from_minor(minor, Currency::USD)
        .share(rate, Rounding::HalfUp)
        .minor()
}

/// Returns the discount that a reward gives on one unit.
fn off(reward: &RewardSpec, price: i64) -> i64 {
    match reward {
        RewardSpec::Percent(rate) => percent(price, *rate),
        RewardSpec::Amount(amount) => minor(amount).min(price),
        RewardSpec::Price(amount) => (price - minor(amount)).max(0),
    }
}

impl ProgramBuilder<'_> {
    fn add_benefit(&mut self, kind: &BenefitKind, limit: Option<f64>) {
        match kind {
            BenefitKind::Unit { selector, steps } => self.unit(selector, steps, limit),
            BenefitKind::NFor {
                selector,
                units,
                price,
            } => {
                let parts = [(selector, *units, None)];
                self.set(&parts, Some(&RewardSpec::Price(price.clone())), limit);
            }
            BenefitKind::OfEvery {
                selector,
                of,
                units,
                reward,
                rewarded: RewardedUnits::MostExpensive,
            } => {
                let parts = [
                    (selector, *units, Some(reward)),
                    (selector, *of - *units, None),
                ];
                self.set(&parts[..1 + usize::from(of > units)], None, limit);
            }
            BenefitKind::OfEvery {
                selector,
                of,
                units,
                reward,
                rewarded: RewardedUnits::Cheapest,
            } => self.cheapest(selector, (*of, *units), reward, limit),
            BenefitKind::Set { parts, reward } => {
                let parts: Vec<(&Selector, u32, Option<&RewardSpec>)> = parts
                    .iter()
                    .map(|part| (&part.selector, part.units, part.reward.as_ref()))
                    .collect();
                self.set(&parts, reward.as_ref(), limit);
            }
            BenefitKind::Different { selector, tiers } => self.different(selector, tiers, limit),
            _ => {}
        }
    }

    fn column(&mut self, gain: i64, most: f64) -> usize {
        self.program.columns.push(Column {
            gain: gain as f64,
            most,
        });
        self.program.columns.len() - 1
    }

    /// Adds one column for each line that the selector matches. The column counts the units taken from that
    /// line.
    fn units(
        &mut self,
        selector: &Selector,
        gain: impl Fn(i64) -> i64,
        most: f64,
    ) -> Vec<(usize, usize)> {
        let mut columns = Vec::new();
        for at in 0..self.lines.len() {
            let line = &self.lines[at];
            if takes(selector, line) {
                let gain = gain(line.unit_price.minor());
                let most = pieces(line).min(most);
                let column = self.column(gain, most);
                self.taking[at].push(column);
                columns.push((at, column));
            }
        }
        columns
    }

    fn row(&mut self, terms: Vec<(usize, f64)>, least: f64, most: f64) {
        self.program.rows.push(Row { terms, least, most });
    }

    fn unit(&mut self, selector: &Selector, steps: &[(u32, RewardSpec)], limit: Option<f64>) {
        let there: f64 = (self.lines.iter()).filter(|line| takes(selector, line)).map(pieces).sum();
let mut chosen = Vec::new();
for (from, reward) in steps.iter().filter(|(from, _)| f64::from(*from) <= there) {
let columns = self.units(selector, |price| off(reward, price), f64::INFINITY);
let mut terms: Vec<_> = columns.iter().map(|(_, column)| (*column, 1.0)).collect();
if let Some(limit) = limit { self.row(terms.clone(), 0.0, limit); }
if matches!(steps, [(1, _)]) { return; }
// A step must either be unused or have at least its minimum number of units. Units beyond the promotion's
// limit get no discount, but still count toward the minimum unless another promotion takes them.
let idle = self.units(selector, |_| 0, f64::INFINITY);
terms.extend(idle.iter().map(|(_, column)| (*column, 1.0)));
let step = self.column(0, 1.0);
let with = |units: f64| [&terms[..], &[(step, -units)]].concat();
self.row(with(f64::from(*from)), 0.0, f64::INFINITY);
self.row(with(there), f64::NEG_INFINITY, 0.0);
chosen.push((step, 1.0));
}
if !chosen.is_empty() { self.row(chosen, 0.0, 1.0); }
}

    /// Models a bundle. One variable counts the sets, and each part must have enough units for that many
    /// sets.
    fn set(
        &mut self,
        parts: &[(&Selector, u32, Option<&RewardSpec>)],
        whole: Option<&RewardSpec>,
        limit: Option<f64>,
    ) {
        let gain = match whole {
            Some(RewardSpec::Price(price)) => -minor(price),
            Some(RewardSpec::Amount(amount)) => minor(amount),
            Some(RewardSpec::Percent(_)) | None => 0,
        };
        let all: f64 = self.lines.iter().map(pieces).sum();
        let sets = self.column(gain, limit.unwrap_or(all).min(all));
        for (selector, units, reward) in parts {
            let gain = |price: i64| match (whole, reward) {
                (Some(RewardSpec::Price(_)), _) => price,
                (Some(RewardSpec::Percent(rate)), _) => percent(price, *rate),
                (Some(RewardSpec::Amount(_)), _) | (None, None) => 0,
                (None, Some(reward)) => off(reward, price),
            };
            let columns = self.units(selector, gain, f64::INFINITY);
            let mut terms: Vec<(usize, f64)> =
                columns.iter().map(|(_, column)| (*column, 1.0)).collect();
            terms.push((sets, -f64::from(*units)));
            self.row(terms, 0.0, 0.0);
        }
    }

    /// Models an offer that rewards the cheapest unit out of every `of` units. Each rewarded unit needs `of -
    /// 1` paid units that cost at least as much. This gives one constraint per price.
    fn cheapest(
        &mut self,
        selector: &Selector,
        (of, units): (u32, u32),
        reward: &RewardSpec,
        limit: Option<f64>,
    ) {
        assert_eq!(units, 1, "the model supports only one rewarded unit per set");
        let all: f64 = self.lines.iter().map(pieces).sum();
        let sets = self.column(0, limit.unwrap_or(all).min(all));
        let paid = self.units(selector, |_| 0, f64::INFINITY);
        let free = self.units(selector, |price| off(reward, price), f64::INFINITY);
        for (columns, each) in [(&paid, of - 1), (&free, 1)] {
            let mut terms: Vec<(usize, f64)> =
                columns.iter().map(|(_, column)| (*column, 1.0)).collect();
            terms.push((sets, -f64::from(each)));
            self.row(terms, 0.0, 0.0);
        }
        let price = |at: usize| self.lines[at].unit_price.minor();
        let prices: BTreeSet<i64> = free.iter().map(|(at, _)| price(*at)).collect();
        let mut rows = Vec::new();
        for least in prices {
            let at_or_above = |columns: &[(usize, usize)], factor: f64| -> Vec<(usize, f64)> {
                let at_or_above = columns.iter().filter(|(at, _)| price(*at) >= least);
                at_or_above.map(|(_, column)| (*column, factor)).collect()
            };
            let mut terms = at_or_above(&free, f64::from(of - 1));
            terms.extend(at_or_above(&paid, -1.0));
            rows.push(terms);
        }
        for terms in rows {
            self.row(terms, f64::NEG_INFINITY, 0.0);
        }
    }

    /// Models a "buy N different items" offer. Each possible set has its own variables for its items, the
    /// tier that it reaches, and its discount. The discount is a percentage of the whole set, rounded half
    /// up.
    fn different(&mut self, selector: &Selector, tiers: &[(u32, RewardSpec)], limit: Option<f64>) {
        let there: f64 = (self.lines.iter())
            .filter(|line| takes(selector, line))
            .map(pieces)
            .sum();
        // A big-M constant that exceeds the price of any set.
        let worth = (self.lines.iter()).map(|line| line.unit_price.minor() as f64);
        let big = 1.0 + worth.sum::<f64>();
        let fewest = f64::from(tiers.first().map_or(1, |(titles, _)| *titles));
        let sets = (there / fewest).floor().min(limit.unwrap_or(there)) as usize;
        for _ in 0..sets {
            let units = self.units(selector, |_| 0, 1.0);
            let mut by_title: BTreeMap<String, Vec<(usize, f64)>> = BTreeMap::new();
            for (at, column) in &units {
                let title = by_title.entry(self.lines[*at].item.0.clone()).or_default();
                title.push((*column, 1.0));
            }
            for terms in by_title.into_values() {
                self.row(terms, 0.0, 1.0);
            }
            let given = self.column(1, big);
            let mut one: Vec<(usize, f64)> = Vec::new();
            for (titles, reward) in tiers {
                let RewardSpec::Percent(rate) = reward else {
                    panic!("the model supports only percentage tiers for distinct-item sets");
                };
                let tier = self.column(0, 1.0);
                one.push((tier, 1.0));
                // A tier can be selected only if the set has enough different items.
                let mut terms: Vec<(usize, f64)> =
                    units.iter().map(|(_, column)| (*column, 1.0)).collect();
                terms.push((tier, -f64::from(*titles)));
                self.row(terms, 0.0, f64::INFINITY);
                // If this tier is selected, the discount is at most the exact (unrounded) discount plus ½.
                // The largest integer within that bound is the exact discount rounded half up.
                let share = rate.millionths() as f64 / 1e6;
                let price = |at: usize| self.lines[at].unit_price.minor() as f64;
                let mut terms: Vec<(usize, f64)> = units
                    .iter()
                    .map(|(at, column)| (*column, -share * price(*at)))
                    .collect();
                terms.push((given, 1.0));
                terms.push((tier, big));
                self.row(terms, f64::NEG_INFINITY, big + 0.5);
            }
            let mut terms = one.clone();
            // Without a tier, there is no discount.
            terms.push((given, -1.0 / big));
            self.row(terms, 0.0, f64::INFINITY);
            self.row(one, 0.0, 1.0);
        }
    }
}
