//! Compiles the promotions of a file.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::ItemId;
use money::{Currency, Money};

use super::dominated::Earlier;
use super::{
    Act, Amount, Compiled, CompiledBook, Customers, Every, Glance, Needed, SCHEDULES_MAX, Select,
    What,
};
use crate::evaluate::{is_discount, stage_of};
use crate::solver::{Part, Reward, SetOffer, Shape};
use crate::time::Schedule;
use crate::{
    Across, Audience, FileAmount, FileReward, Gives, Group, Measure, PricingPhase, Promotion,
    PromotionFile, PromotionFileProblem, Requirement, Rewarded, Selector, Validity, Within,
};

impl CompiledBook {
    /// Compiles a file's promotions, with amounts in `currency`, or returns all mistakes: amounts that the
    /// currency does not have, and groups that do not exist.
    pub fn compile(
        file: &PromotionFile,
        currency: Currency,
    ) -> Result<CompiledBook, Vec<PromotionFileProblem>> {
        let mut maker = Maker {
            currency,
            groups: &file.groups,
            given: file
                .groups
                .iter()
                .map(|group| Given::of(group, file))
                .collect(),
            book: CompiledBook {
                currency: Some(currency),
                choose: file.choose,
                manual_max: file.manual_max.clone(),
                ..CompiledBook::default()
            },
            problems: Vec::new(),
        };
        for group in &file.groups {
            let list = match group.across {
                Across::Combine => &mut maker.book.layers,
                Across::Compete => &mut maker.book.competing,
            };
            list.push(group.within);
        }
        let mixed = file.groups.iter().zip(&maker.given);
        let mixed = mixed.filter(|(_, given)| given.is_mixed());
        maker.book.mixed = mixed.map(|(group, _)| group.within).collect();
        let mut in_order: Vec<&Promotion> = file.promotions.iter().collect();
        in_order.sort_by(|a, b| a.id.cmp(&b.id));
        let mut earlier = Earlier::default();
        for promotion in in_order {
            let compiled = maker.promotion(promotion);
            maker.book.note(&compiled);
            let gift = promotion.gift.clone();
            maker
                .book
                .gifts
                .extend(gift.map(|item| (promotion.id.clone(), item)));
            if promotion.printed_only {
                maker.book.printed.extend(promotion.coupon.clone());
            }
            maker.book.add(compiled, &mut earlier);
        }
        let mut problems = maker.problems;
        if problems.is_empty() {
            return Ok(maker.book);
        }
        problems.sort_by_key(|problem| problem.line);
        Err(problems)
    }

    /// Prepares answers that a register needs with every command.
    fn note(&mut self, compiled: &Compiled) {
        if let Some(coupon) = &compiled.coupon {
            let counted = self.coupons.entry(coupon.clone()).or_default();
            *counted |= compiled.limits.basket.is_some();
        }
        for act in &compiled.acts {
            if let What::NextCoupon { code, .. } = &act.what {
                self.printed.insert(code.clone());
            }
        }
        self.looks_at_months |= compiled.allowance.is_some() || compiled.who.spent_in.is_some();
        let who = &compiled.who;
        self.looks_at_history |= compiled.limits.is_tracked()
            || who.spent.is_some()
            || who.bought.is_some()
            || who.every_purchases.is_some();
        self.looks_at_tenders |= compiled.tender.is_some();
        self.is_limited |= compiled.limits.beyond_basket();
        self.looks_at_birthdays |= compiled.who.birthday_days.is_some();
        let when = &compiled.schedule.when;
        if *when != Validity::default()
            && self.schedules.len() <= SCHEDULES_MAX
            && self.schedules.iter().all(|known| known.when != *when)
        {
            self.schedules.push(compiled.schedule.clone());
        }
    }

    /// Adds the next promotion to the book and its index.
    fn add(&mut self, compiled: Compiled, earlier: &mut Earlier) {
        let place = self.promotions.len() as u32;
        let mut glance = Glance::of(&compiled, self);
        self.all.add(place, &compiled, self.names.counts());
        self.needing
            .add_needs(place, &compiled, self.names.counts());
        glance.dominated = earlier.dominate(self, &compiled);
        if !glance.dominated {
            self.rivals.add(place, &compiled, self.names.counts());
        }
        self.glances.push(glance);
        self.promotions.push(compiled);
    }
}

/// The phase of a group that gives only one of its promotions. They must all compete in the same phase, which
/// is the first that any of them has.
#[derive(Clone, Copy, Default)]
struct Given {
    /// The first phase of its discounts on units and sets, after base prices.
    units: Option<PricingPhase>,
    /// The first phase of its discounts on totals.
    totals: Option<PricingPhase>,
}

impl Given {
    /// Empty if the group gives several promotions together.
    fn of(group: &Group, file: &PromotionFile) -> Given {
        let mut given = Given::default();
        if !matches!(group.within, Within::Best | Within::First) {
            return given;
        }
        let members = file.promotions.iter();
        let members = members.filter(|promotion| promotion.group.as_ref() == Some(&group.id));
        for promotion in members {
            for give in &promotion.gives {
                let first = match give.what {
                    Gives::Total { .. } => &mut given.totals,
                    _ => &mut given.units,
                };
                let own = phase(promotion, &give.what);
                if is_discount(own) {
                    *first = Some(first.map_or(own, |first| first.min(own)));
                }
            }
        }
        given
    }

    /// Whether it has both discounts on units and on totals.
    fn is_mixed(&self) -> bool {
        self.units.is_some() && self.totals.is_some()
    }

    /// The phase for a discount that has the phase `own` by itself. Units come before totals.
    fn phase(&self, own: PricingPhase, what: &Gives) -> PricingPhase {
        let first = match what {
            Gives::Total { .. } => self.totals,
            _ => [self.units, self.totals].into_iter().flatten().min(),
        };
        let together = |first: &PricingPhase| stage_of(*first) < stage_of(own);
        match is_discount(own) {
            true => first.filter(together).unwrap_or(own),
            false => own,
        }
    }
}

struct Maker<'f> {
    currency: Currency,
    groups: &'f [Group],
    /// By group.
    given: Vec<Given>,
    book: CompiledBook,
    problems: Vec<PromotionFileProblem>,
}

impl Maker<'_> {
    fn problem(&mut self, line: u32, message: String, hint: &str) {
        self.problems.push(PromotionFileProblem {
            line,
            message,
            hint: hint.to_owned(),
        });
    }

    /// An amount over 0, in minor units.
    fn amount(&mut self, amount: &FileAmount) -> i64 {
        match Money::parse(&amount.text, self.currency) {
            Ok(money) if money.minor() > 0 => money.minor(),
            _ => {
                let message = format!(
                    "'{}' is not an amount over 0 in {}",
                    amount.text, self.currency
                );
                let hint = format!(
                    "write an amount such as \"2.50\", with at most {} decimal places",
                    self.currency.minor_digits()
                );
                self.problem(amount.line, message, &hint);
                1
            }
        }
    }

    fn promotion(&mut self, promotion: &Promotion) -> Compiled {
        let group = promotion.group.as_ref();
        let group = self
            .groups
            .iter()
            .position(|known| Some(&known.id) == group);
        let (layer, competing) = self.layer(promotion, group);
        let given = group.map_or(Given::default(), |at| self.given[at]);
        let mixed = group.filter(|at| self.given[*at].is_mixed());
        let schedule = Schedule::new(&promotion.when).unwrap_or_else(|| {
            let message = "its time zone is not known".to_owned();
            self.problem(promotion.line, message, "write one such as Europe/Berlin");
            Schedule::default()
        });
        let allowance = promotion.limits.allowance.as_ref();
        let allowance = allowance.map(|(amount, period)| (self.amount(amount), *period));
        let cap = promotion.cap.as_ref().map(|cap| self.amount(cap));
        Compiled {
            id: promotion.id.clone(),
            name: promotion.name.clone(),
            schedule,
            who: self.customers(&promotion.who),
            place: promotion.place.clone(),
            coupon: promotion.coupon.clone(),
            tender: promotion.tender.clone(),
            priority: promotion.priority,
            layer,
            competing,
            mixed: mixed.map(|at| {
                let before = self.given[..at].iter();
                before.filter(|given| given.is_mixed()).count()
            }),
            exclusive: promotion.exclusive,
            of: promotion.of,
            limits: promotion.limits.clone(),
            cap: cap.or(allowance.map(|(amount, _)| amount)),
            allowance,
            funded_by: promotion.funded_by.clone(),
            spread: promotion.spread,
            over: promotion.over,
            needs: self.needs(&promotion.needs),
            acts: promotion
                .gives
                .iter()
                .map(|give| Act {
                    what: self.what(&give.what),
                    matching: give.matching,
                    needs: self.needs(&give.needs),
                    phase: given.phase(phase(promotion, &give.what), &give.what),
                })
                .collect(),
        }
    }

    /// Its layer, and its competing group, by the place of its group.
    fn layer(&mut self, promotion: &Promotion, at: Option<usize>) -> (usize, Option<usize>) {
        let Some(name) = &promotion.group else {
            return (0, None);
        };
        let Some(at) = at else {
            let message = format!("the group '{name}' is not in the file");
            let hint = "write it under a line [[group]], with its id";
            self.problem(promotion.line, message, hint);
            return (0, None);
        };
        let group = &self.groups[at];
        let alike = self.groups[..at]
            .iter()
            .filter(|other| other.across == group.across);
        let place = alike.count();
        let by_unit = |give: &crate::Give| matches!(give.what, Gives::Unit { .. });
        let combined = match group.within {
            Within::Add => true,
            Within::Chain | Within::First => group.across == Across::Compete,
            Within::Best => false,
        };
        let sets = promotion
            .gives
            .iter()
            .any(|give| !by_unit(give) && !matches!(give.what, Gives::Total { .. }));
        if combined && sets {
            let message = "only what is given by the unit can be in this group".to_owned();
            let hint = "put it into a group that combines and is within = \"best\" or \"chain\"";
            self.problem(promotion.line, message, hint);
        }
        match group.across {
            Across::Combine => (place + 1, None),
            Across::Compete => (0, Some(place)),
        }
    }

    fn customers(&mut self, who: &Audience) -> Customers {
        Customers {
            tiers: who.tiers.clone(),
            groups: who.groups.clone(),
            customers: who.customers.clone(),
            employees: who.employees,
            contracts: who.contracts.clone(),
            first_purchase: who.first_purchase,
            every_purchases: who.every_purchases,
            birthday_days: who.birthday_days,
            spent: who.spent.as_ref().map(|spent| self.amount(spent)),
            spent_in: who.spent_in,
            bought: who.bought.clone(),
        }
    }

    fn needs(&mut self, needs: &[Requirement]) -> Vec<Needed> {
        needs.iter().map(|need| self.need(need)).collect()
    }

    fn need(&mut self, need: &Requirement) -> Needed {
        Needed {
            select: self.select(&need.selector),
            amount: match &need.measure {
                Measure::Units(units) => Amount::Units(*units),
                Measure::Distinct(items) => Amount::Distinct(*items),
                Measure::Weight(weight) => Amount::Weight(*weight),
                Measure::Spend {
                    amount,
                    over,
                    of,
                    tax,
                } => Amount::Spend {
                    minor: self.amount(amount),
                    over: *over,
                    of: *of,
                    tax: *tax,
                },
            },
            or: self.needs(&need.or),
        }
    }

    fn select(&mut self, selector: &Selector) -> Select {
        let bounds = [&selector.price_from, &selector.price_to];
        let bounds = bounds.map(|bound| bound.as_ref().map(|bound| self.amount(bound)));
        let select = self.book.names.select(selector, bounds);
        let except = selector.except.as_ref();
        select.with_except(except.map(|except| self.select(except)))
    }

    fn reward(&mut self, reward: &FileReward) -> Reward {
        match reward {
            FileReward::Percent(rate) => Reward::Percent(*rate),
            FileReward::Amount(off) => Reward::Amount(self.amount(off)),
            FileReward::Price(price) => Reward::Price(self.amount(price)),
        }
    }

    fn steps(&mut self, steps: &[(u32, FileReward)]) -> Vec<(u32, Reward)> {
        let steps = steps.iter();
        steps
            .map(|(from, reward)| (*from, self.reward(reward)))
            .collect()
    }

    /// Lowest first, as a file may name them in any order: the last one that is reached is given.
    fn total_steps(&mut self, steps: &[(Option<FileAmount>, FileReward)]) -> Vec<(i64, Reward)> {
        let steps = steps.iter().map(|(from, reward)| {
            let from = from.as_ref().map_or(0, |from| self.amount(from));
            (from, self.reward(reward))
        });
        let mut steps: Vec<_> = steps.collect();
        steps.sort_by_key(|(from, _)| *from);
        steps
    }

    fn what(&mut self, gives: &Gives) -> What {
        match gives {
            Gives::Unit { selector, steps } => What::Unit {
                select: self.select(selector),
                steps: self.steps(steps),
            },
            Gives::NFor {
                selector,
                units,
                price,
            } => {
                let whole = Reward::Price(self.amount(price));
                let parts = vec![(*units, Reward::Nothing, self.select(selector))];
                set(parts, whole)
            }
            Gives::OfEvery {
                selector,
                of,
                units,
                reward,
                rewarded,
            } => {
                let reward = self.reward(reward);
                self.of_every(selector, (*of, *units), reward, *rewarded)
            }
            Gives::Set { parts, reward } => self.bundle(parts, reward.as_ref()),
            Gives::Different { selector, tiers } => self.different(selector, tiers),
            Gives::Total {
                selector,
                steps,
                per,
                tax,
            } => What::Total {
                select: self.select(selector),
                steps: self.total_steps(steps),
                per: per.as_ref().map(|per| self.amount(per)),
                tax: *tax,
            },
            Gives::Prices(prices) => self.prices(prices),
            Gives::Points(points) => What::Points(*points),
            Gives::PointsPer {
                selector,
                points,
                every,
            } => self.points_per(selector, *points, every),
            Gives::PointsTimes { factor, selector } => What::PointsTimes {
                factor: *factor,
                select: (!selector.is_empty()).then(|| self.select(selector)),
            },
            Gives::NextCoupon {
                code,
                selector,
                per,
                valid_days,
            } => What::NextCoupon {
                code: code.clone(),
                select: self.select(selector),
                per: per.as_ref().map(|per| self.amount(per)),
                valid_days: *valid_days,
            },
        }
    }

    fn prices(&mut self, prices: &BTreeMap<ItemId, Vec<(u32, FileAmount)>>) -> What {
        let prices = prices.iter().map(|(item, breaks)| {
            let breaks = breaks.iter().map(|(units, p)| (*units, self.amount(p)));
            let breaks = breaks.collect();
            (self.book.names.item(&item.0), breaks)
        });
        What::Prices(prices.collect())
    }

    fn points_per(&mut self, selector: &Selector, points: i64, every: &crate::Every) -> What {
        What::PointsPer {
            select: self.select(selector),
            points,
            every: match every {
                crate::Every::Spend(spend) => Every::Spend(self.amount(spend)),
                crate::Every::Units(units) => Every::Units(i64::from(*units)),
            },
        }
    }

    fn different(&mut self, selector: &Selector, tiers: &[(u32, FileReward)]) -> What {
        let tiers = self.steps(tiers);
        What::Set {
            offer: unlimited(Shape::Different { tiers }),
            parts: vec![self.select(selector)],
            of_all: false,
        }
    }

    fn bundle(&mut self, parts: &[crate::SetPart], reward: Option<&FileReward>) -> What {
        let whole = reward.map_or(Reward::Nothing, |reward| self.reward(reward));
        let part = |part: &crate::SetPart| {
            let reward = part.reward.as_ref();
            let reward = reward.map_or(Reward::Nothing, |reward| self.reward(reward));
            (part.units, reward, self.select(&part.selector))
        };
        set(parts.iter().map(part).collect(), whole)
    }

    /// The best choice that rewards the most expensive units is also the best of any units, so that is a set of
    /// parts.
    fn of_every(
        &mut self,
        selector: &Selector,
        (of, units): (u32, u32),
        reward: Reward,
        rewarded: Rewarded,
    ) -> What {
        let select = self.select(selector);
        if rewarded == Rewarded::Cheapest && units < of {
            return What::Set {
                offer: unlimited(Shape::Cheapest { of, units, reward }),
                parts: vec![select],
                of_all: false,
            };
        }
        let mut parts = vec![(units, reward, select.clone())];
        if of > units {
            parts.push((of - units, Reward::Nothing, select));
        }
        let mut what = set(parts, Reward::Nothing);
        if let What::Set { of_all, .. } = &mut what {
            *of_all = rewarded == Rewarded::CheapestOfAll;
        }
        what
    }
}

fn unlimited(shape: Shape) -> SetOffer {
    SetOffer {
        shape: Arc::new(shape),
        sets_max: None,
        cap: None,
    }
}

fn set(parts: Vec<(u32, Reward, Select)>, whole: Reward) -> What {
    let (mut shapes, mut selects) = (Vec::new(), Vec::new());
    for (units, reward, select) in parts {
        shapes.push(Part { units, reward });
        selects.push(select);
    }
    What::Set {
        offer: unlimited(Shape::Parts {
            parts: shapes,
            whole,
        }),
        parts: selects,
        of_all: false,
    }
}

/// The phase of a discount: as the promotion says, otherwise by its kind.
pub(crate) fn phase(promotion: &Promotion, what: &Gives) -> PricingPhase {
    let own = match what {
        Gives::Prices(_) => PricingPhase::Base,
        Gives::Unit { .. } => PricingPhase::Line,
        Gives::NFor { .. }
        | Gives::OfEvery { .. }
        | Gives::Set { .. }
        | Gives::Different { .. } => PricingPhase::MultiBuy,
        Gives::Total { .. } => PricingPhase::Threshold,
        Gives::Points(_)
        | Gives::PointsPer { .. }
        | Gives::PointsTimes { .. }
        | Gives::NextCoupon { .. } => {
            return PricingPhase::Points;
        }
    };
    match (promotion.phase, &promotion.coupon) {
        (Some(stated), _) => stated,
        (None, Some(_)) => PricingPhase::Coupon,
        (None, None) => own,
    }
}
