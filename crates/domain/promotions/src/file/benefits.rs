//! Parses a promotion's benefits.

use std::collections::BTreeMap;

use catalog::ItemId;

use super::promotion::{COUNT_MAX, ID_CHARS_MAX};
use super::reader::{Keys, Reader};
use crate::tree::{Node, Value};
use crate::{Benefit, BenefitKind, PointsBasis, RewardSpec, RewardedUnits, Selector, SetPart};

/// The maximum number of units in a set, or in one part of a set.
pub(super) const SET_UNITS_MAX: u32 = 1000;
/// The maximum number of parts in a set. Also limits the number of tiers or steps in a promotion.
pub(super) const PARTS_MAX: usize = 12;
const BENEFITS_MAX: usize = 16;

/// The keys that define a benefit, either directly in a promotion or in an entry of `gives`.
const BENEFIT_KEYS: [&str; 17] = [
    "percent_off",
    "amount_off",
    "price",
    "steps",
    "n_for",
    "cheapest",
    "most_expensive",
    "set",
    "different",
    "total_percent_off",
    "total_amount_off",
    "total_steps",
    "prices",
    "points",
    "points_per",
    "points_times",
    "next_coupon",
];
pub(super) const AMONG: &[(&str, RewardedUnits)] = &[
    ("set", RewardedUnits::Cheapest),
    ("all", RewardedUnits::CheapestOfAll),
];

impl Reader<'_> {
    /// Finds the table's benefit key. Exactly one must be present.
    fn find_benefit_key<'v>(&mut self, keys: &mut Keys<'v>) -> Option<(&'static str, &'v Node)> {
        match keys.take_each(&BENEFIT_KEYS).as_slice() {
            [one] => Some(*one),
            [] if keys.has_typo_for(&BENEFIT_KEYS) => None,
            [] => {
                let (last, others) = BENEFIT_KEYS.split_last()?;
                let hint = format!("write {} or {last}", others.join(", "));
                self.reject(keys.at, "no discount or reward is specified", hint)
            }
            _ => {
                let hint = "keep one, or put each in its own [[promotion.gives]] entry";
                self.reject(keys.at, "more than one benefit is specified", hint)
            }
        }
    }

    /// Parses a promotion's benefits: either a single one written inline, or a `gives` list.
    pub(super) fn parse_benefits(&mut self, keys: &mut Keys<'_>) -> Option<Vec<Benefit>> {
        let Some(node) = keys.take("gives") else {
            let parsed_kind = self.benefit_kind(keys);
            return self.apply_matching(keys, parsed_kind, &[]);
        };

        let hint = "start each entry with a [[promotion.gives]] line";
        let entries = self.expect_array(node, hint)?;
        if entries.is_empty() || entries.len() > BENEFITS_MAX {
            let hint = format!("write 1 to {BENEFITS_MAX} entries");
            return self.reject(node.at, "gives has the wrong number of entries", hint);
        }

        let mut gives = Vec::with_capacity(entries.len());
        for entry in entries {
            let mut keys = self.expect_table(entry, "each entry of gives must be a table", hint)?;
            let parsed_kind = self.benefit_kind(&mut keys);
            let needs = self.parse_requirements(&mut keys);
            let matched = self.apply_matching(&mut keys, parsed_kind, &needs);
            keys.finish(self);
            gives.extend(matched?);
        }

        Some(gives)
    }

    fn benefit_kind(&mut self, keys: &mut Keys<'_>) -> Option<BenefitKind> {
        let Some((kind, node)) = self.find_benefit_key(keys) else {
            // Consume the selector keys so that they are not reported as unknown.
            self.parse_selector(keys);
            return None;
        };

        match kind {
            "percent_off" | "amount_off" | "price" | "steps" => {
                let selector = self.required_selector(keys);
                let steps = match kind {
                    "steps" => self.steps(node),
                    _ => self.reward(kind, node).map(|reward| vec![(1, reward)]),
                };
                Some(BenefitKind::Unit {
                    selector: selector?,
                    steps: steps?,
                })
            }
            "n_for" => {
                let selector = self.required_selector(keys)?;
                self.n_for(node, selector)
            }
            "cheapest" | "most_expensive" => {
                let selector = self.required_selector(keys);
                self.of_every(node, selector?, kind)
            }
            "set" => self.parse_set(node),
            "different" => {
                let selector = self.required_selector(keys)?;
                let tiers = self.parse_distinct_tiers(node)?;
                Some(BenefitKind::Different { selector, tiers })
            }
            "total_percent_off" | "total_amount_off" | "total_steps" => {
                self.total(keys, kind, node)
            }
            "prices" => self.prices(node),
            "points" => self
                .parse_integer(node, "number of points", (1, 1_000_000_000))
                .map(BenefitKind::Points),
            "points_per" => {
                let selector = self.selector_or_everything(keys);
                self.points_per(node, selector)
            }
            "points_times" => Some(BenefitKind::PointsTimes {
                selector: self.parse_selector(keys),
                factor: self.parse_count(node, "factor", 1000)?,
            }),
            _ => self.next_coupon(keys, node),
        }
    }

    fn next_coupon(&mut self, keys: &mut Keys<'_>, node: &Node) -> Option<BenefitKind> {
        let selector = self.selector_or_everything(keys);
        let mut per = None;
        let mut valid_days = None;
        let code = if let Some(mut keys) = Keys::from_node(node) {
            let code = self.required_text(&mut keys, "code", ID_CHARS_MAX);
            per = self.optional_amount(&mut keys, "per_spend");
            valid_days = keys
                .take("valid_days")
                .and_then(|node| self.parse_count(node, "number of days", 3660));
            keys.finish(self);
            code?
        } else {
            self.parse_text(node, "coupon code", ID_CHARS_MAX)?
        };

        Some(BenefitKind::NextCoupon {
            code,
            selector,
            per,
            valid_days,
        })
    }

    fn reward(&mut self, kind: &str, node: &Node) -> Option<RewardSpec> {
        match kind {
            "percent_off" => self.parse_percent(node).map(RewardSpec::Percent),
            "amount_off" => self.parse_amount(node).map(RewardSpec::Amount),
            _ => self.parse_amount(node).map(RewardSpec::Price),
        }
    }

    /// Parses the reward in a table, if there is one.
    fn reward_in(&mut self, keys: &mut Keys<'_>, at: usize) -> Option<RewardSpec> {
        let mut rewards = Vec::new();
        for (kind, node) in keys.take_each(&["percent_off", "amount_off", "price"]) {
            rewards.extend(self.reward(kind, node));
        }
        if rewards.len() > 1 {
            let hint = "write one of percent_off, amount_off and price";
            self.report_problem(at, "more than one benefit is specified", hint);
        }
        rewards.into_iter().next()
    }

    fn n_for(&mut self, node: &Node, selector: Selector) -> Option<BenefitKind> {
        let hint = "write n_for = { units = 3, price = \"5.00\" }";
        let mut keys = self.expect_table(node, "n_for must be a table", hint)?;
        let units = self.parse_units(&mut keys, "units", SET_UNITS_MAX);
        let price = keys.take("price").map(|node| self.parse_amount(node));
        keys.finish(self);

        match (units, price) {
            (Some(units), Some(price)) => Some(BenefitKind::NFor {
                selector,
                units: units?,
                price: price?,
            }),
            (Some(None), None) => None,
            _ => self.reject(node.at, "units or price is missing", hint),
        }
    }

    fn of_every(&mut self, node: &Node, selector: Selector, kind: &str) -> Option<BenefitKind> {
        let hint = "write { of = 3, units = 1, percent_off = 100 }";
        let mut keys =
            self.expect_table(node, "cheapest and most_expensive must be tables", hint)?;

        let of = self.parse_units(&mut keys, "of", SET_UNITS_MAX);
        let units = self.parse_units(&mut keys, "units", SET_UNITS_MAX);
        let reward = self.reward_in(&mut keys, node.at);
        let rewarded = match kind {
            "most_expensive" => RewardedUnits::MostExpensive,
            _ => {
                let among = self.parse_keyword(&mut keys, "among", AMONG);
                among.unwrap_or(RewardedUnits::Cheapest)
            }
        };
        keys.finish(self);

        let Some(of) = of else {
            return self.reject(node.at, "the key 'of' is missing", hint);
        };
        let of = of?;
        let units = units.unwrap_or(Some(1))?;
        if units > of {
            return self.reject(node.at, "units must not be greater than 'of'", hint);
        }

        Some(BenefitKind::OfEvery {
            selector,
            of,
            units,
            reward: reward.unwrap_or(RewardSpec::Percent(money::Rate::from_percent(100))),
            rewarded,
        })
    }

    fn parse_set(&mut self, node: &Node) -> Option<BenefitKind> {
        let hint = "write set = { price = \"4.50\", parts = [{ units = 1, items = [\"…\"] }, …] }";
        let mut keys = self.expect_table(node, "this is not a set", hint)?;
        let reward = self.reward_in(&mut keys, node.at);
        let parts_node = keys.take("parts");
        keys.finish(self);

        let Some(parts_node) = parts_node else {
            return self.reject(node.at, "the parts are missing", hint);
        };
        let entries = self.expect_array(parts_node, hint)?;
        if entries.is_empty() || entries.len() > PARTS_MAX {
            let hint = format!("write 1 to {PARTS_MAX} parts");
            return self.reject(parts_node.at, "the set has the wrong number of parts", hint);
        }

        let mut parts = Vec::with_capacity(entries.len());
        for entry in entries {
            let mut keys = self.expect_table(entry, "this is not a part of a set", hint)?;
            let units = self.parse_units(&mut keys, "units", SET_UNITS_MAX);
            let reward = self.reward_in(&mut keys, entry.at);
            let selector = self.required_selector(&mut keys);
            keys.finish(self);
            parts.push(SetPart {
                selector: selector?,
                units: units.unwrap_or(Some(1))?,
                reward,
            });
        }

        let has_rewarded_part = parts.iter().any(|part| part.reward.is_some());
        match (reward.is_some(), has_rewarded_part) {
            (true, false) | (false, true) => Some(BenefitKind::Set { parts, reward }),
            (false, false) => {
                let hint = "write a price for the set, or percent_off for one of its parts";
                self.reject(node.at, "no discount or reward is specified", hint)
            }
            (true, true) => {
                let hint = "reward the set as a whole or its parts, not both";
                self.reject(node.at, "more than one benefit is specified", hint)
            }
        }
    }

    fn parse_distinct_tiers(&mut self, node: &Node) -> Option<Vec<(u32, RewardSpec)>> {
        let hint =
            "write different = [{ titles = 2, percent_off = 5 }], or price instead of percent_off";
        let mut tiers = Vec::new();
        for (entry, mut keys) in self.parse_tables(node, hint)? {
            let titles = keys
                .take("titles")
                .map(|node| self.parse_count(node, "number of titles", 64));
            let mut reward = |kind: &'static str| {
                let node = keys.take(kind)?;
                Some(self.reward(kind, node))
            };
            let rewards = [reward("percent_off"), reward("price")];
            keys.finish(self);

            let reward = match rewards {
                [Some(reward), None] | [None, Some(reward)] => reward,
                [None, None] => {
                    return self.reject(entry.at, "percent_off or price is missing", hint);
                }
                [Some(_), Some(_)] => {
                    return self.reject(entry.at, "more than one benefit is specified", hint);
                }
            };

            let Some(titles) = titles else {
                return self.reject(entry.at, "titles is missing", hint);
            };
            tiers.push((titles?, reward?));
        }

        self.ascending(node, tiers)
    }

    fn steps(&mut self, node: &Node) -> Option<Vec<(u32, RewardSpec)>> {
        let hint = "write steps = [{ units = 3, percent_off = 10 }]";
        let mut steps = Vec::new();
        for (entry, mut keys) in self.parse_tables(node, hint)? {
            let units = self.parse_units(&mut keys, "units", COUNT_MAX);
            let reward = self.reward_in(&mut keys, entry.at);
            keys.finish(self);

            let (Some(units), Some(reward)) = (units, reward) else {
                return self.reject(entry.at, "units or percent_off is missing", hint);
            };
            steps.push((units?, reward));
        }

        self.ascending(node, steps)
    }

    fn total(&mut self, keys: &mut Keys<'_>, kind: &str, node: &Node) -> Option<BenefitKind> {
        let selector = self.selector_or_everything(keys);
        let per = keys.take("per_spend").map(|node| self.parse_amount(node));
        let tax = self.tax_basis(keys);
        let steps = match kind {
            "total_percent_off" => vec![(None, RewardSpec::Percent(self.parse_percent(node)?))],
            "total_amount_off" => vec![(None, RewardSpec::Amount(self.parse_amount(node)?))],
            _ => self.total_steps(node)?,
        };

        if per.is_some() && kind != "total_amount_off" {
            let hint = "use per_spend together with total_amount_off";
            return self.reject(node.at, "per_spend only works with a fixed amount", hint);
        }

        Some(BenefitKind::Total {
            selector,
            steps,
            per: per.map_or(Some(None), |per| per.map(Some))?,
            tax,
        })
    }

    fn total_steps(&mut self, node: &Node) -> Option<Vec<(Option<crate::FileAmount>, RewardSpec)>> {
        let hint = "write total_steps = [{ spend = \"50.00\", amount_off = \"5.00\" }]";
        let mut steps = Vec::new();
        for (entry, mut keys) in self.parse_tables(node, hint)? {
            let spend = keys.take("spend").map(|node| self.parse_amount(node));
            let reward = self.reward_in(&mut keys, entry.at);
            keys.finish(self);

            match (spend, reward) {
                (Some(spend), Some(reward @ (RewardSpec::Percent(_) | RewardSpec::Amount(_)))) => {
                    steps.push((Some(spend?), reward));
                }
                _ => {
                    return self.reject(
                        entry.at,
                        "spend, percent_off or amount_off is missing",
                        hint,
                    );
                }
            }
        }

        Some(steps)
    }

    pub(super) fn parse_tables<'v>(
        &mut self,
        node: &'v Node,
        hint: &str,
    ) -> Option<Vec<(&'v Node, Keys<'v>)>> {
        let entries = self.expect_array(node, hint)?;
        if entries.is_empty() || entries.len() > PARTS_MAX {
            let hint = format!("write 1 to {PARTS_MAX} entries");
            return self.reject(node.at, "the list has the wrong number of entries", hint);
        }

        let mut tables = Vec::with_capacity(entries.len());
        for entry in entries {
            tables.push((entry, self.expect_table(entry, "this is not a step", hint)?));
        }
        Some(tables)
    }

    fn ascending<T>(&mut self, node: &Node, steps: Vec<(u32, T)>) -> Option<Vec<(u32, T)>> {
        if !steps.is_sorted_by(|a, b| a.0 < b.0) {
            return self.reject(
                node.at,
                "the steps are not in ascending order",
                "write the smallest first",
            );
        }
        Some(steps)
    }

    fn prices(&mut self, node: &Node) -> Option<BenefitKind> {
        let hint = "write prices = { \"10234\" = \"1.99\", \"10235\" = [{ units = 10, price = \"1.80\" }] }";
        let mut keys = self.expect_table(node, "this is not a price list", hint)?;

        let mut prices = BTreeMap::new();
        for (item, node) in keys.take_remaining() {
            let breaks = match &node.value {
                Value::List(_) => self.price_breaks(node, hint)?,
                _ => vec![(1, self.parse_amount(node)?)],
            };
            prices.insert(ItemId(item.to_owned()), breaks);
        }

        if prices.is_empty() {
            return self.reject(node.at, "no items are selected", hint);
        }

        Some(BenefitKind::Prices(prices))
    }

    fn price_breaks(&mut self, node: &Node, hint: &str) -> Option<Vec<(u32, crate::FileAmount)>> {
        let mut breaks = Vec::new();
        for (entry, mut keys) in self.parse_tables(node, hint)? {
            let units = self.parse_units(&mut keys, "units", COUNT_MAX);
            let price = keys.take("price").map(|node| self.parse_amount(node));
            keys.finish(self);

            let (Some(units), Some(price)) = (units, price) else {
                return self.reject(entry.at, "units or price is missing", hint);
            };
            breaks.push((units?, price?));
        }

        self.ascending(node, breaks)
    }

    fn points_per(&mut self, node: &Node, selector: Selector) -> Option<BenefitKind> {
        let hint =
            "write points_per = { points = 1, spend = \"1.00\" }, or units = 1 in place of spend";
        let mut keys = self.expect_table(node, "points_per must be a table", hint)?;
        let points = keys
            .take("points")
            .map(|node| self.parse_integer(node, "number of points", (1, 1_000_000)));
        let spend = keys.take("spend").map(|node| self.parse_amount(node));
        let units = self.parse_units(&mut keys, "units", COUNT_MAX);
        keys.finish(self);

        let every = match (spend, units) {
            (Some(spend), None) => spend.map(PointsBasis::Spend),
            (None, Some(units)) => units.map(PointsBasis::Units),
            (None, None) => {
                return self.reject(node.at, "spend or units is missing", hint);
            }
            (Some(_), Some(_)) => {
                return self.reject(node.at, "spend and units cannot be combined", hint);
            }
        };

        let Some(points) = points else {
            return self.reject(node.at, "points is missing", hint);
        };

        Some(BenefitKind::PointsPer {
            selector,
            points: points?,
            every: every?,
        })
    }
}
