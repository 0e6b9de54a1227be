//! Compiles the promotions of a file.

use std::collections::BTreeMap;

use catalog::ItemId;
use itertools::Itertools;
use money::{Currency, Money};

use super::dominated::DominanceIndex;
use super::{
    Action, ActionKind, CompiledBook, CompiledPromotion, CompiledRequirement, CompiledSelector,
    PromotionSummary, SCHEDULES_MAX,
};
use crate::evaluate::{is_discount, stage_of};
use crate::solver::{Part, Reward, SetOffer, Shape};
use crate::time::Schedule;
use crate::{
    Audience, BenefitKind, CrossGroupStacking, FileAmount, Group, GroupStacking, Measure,
    PointsBasis, PricingPhase, Promotion, PromotionFile, PromotionFileProblem, Requirement,
    RewardSpec, RewardedUnits, Selector, Validity,
};

impl CompiledBook {
    /// Compiles a file's promotions, interpreting amounts in `currency`. On failure, returns every problem
    /// found, such as amounts that are invalid in the currency and references to undefined groups.
    pub fn compile(
        file: &PromotionFile,
        currency: Currency,
    ) -> Result<CompiledBook, Vec<PromotionFileProblem>> {
        let mut compiler = Compiler {
            currency,
            groups: &file.groups,
            group_phases: file
                .groups
                .iter()
                .map(|group| GroupPhases::new(group, file))
                .collect(),
            book: CompiledBook {
                currency: Some(currency),
                choose: file.choose,
                ..CompiledBook::default()
            },
            problems: Vec::new(),
        };

        for group in &file.groups {
            let list = match group.across {
                CrossGroupStacking::Combine => &mut compiler.book.layers,
                CrossGroupStacking::Compete => &mut compiler.book.competing,
            };
            list.push(group.within);
        }

        for (group, phases) in file.groups.iter().zip(&compiler.group_phases) {
            if phases.is_mixed() {
                compiler.book.mixed.push(group.within);
            }
        }

        let printed = printed_coupons(file);
        let mut earlier = DominanceIndex::default();
        for promotion in file.promotions.iter().sorted_by_key(|&it| &it.id) {
            let mut compiled = compiler.compile_promotion(promotion);
            compiled.counts_coupons = counts_coupons(&compiled, |code| printed.contains(code));
            compiler.book.record_properties(&compiled);

            let gift = promotion.gift.clone();
            compiler
                .book
                .gifts
                .extend(gift.map(|item| (promotion.id.clone(), item)));

            compiler.book.add(compiled, &mut earlier);
        }

        compiler.book.printed = printed;

        let mut problems = compiler.problems;
        if problems.is_empty() {
            return Ok(compiler.book);
        }

        problems.sort_by_key(|problem| problem.line);
        Err(problems)
    }

    /// Precomputes the book-wide properties that a register queries on every command.
    fn record_properties(&mut self, compiled: &CompiledPromotion) {
        if let Some(coupon) = &compiled.coupon {
            let counted = self.coupons.entry(coupon.clone()).or_default();
            *counted |= compiled.counts_coupons;
        }

        self.depends_on_months |=
            compiled.allowance.is_some() || compiled.audience.spent_in.is_some();
        let audience = &compiled.audience;
        self.depends_on_history |= compiled.limits.is_tracked()
            || audience.spent.is_some()
            || audience.bought.is_some()
            || audience.every_purchases.is_some();

        self.depends_on_tenders |= compiled.tender.is_some();
        self.has_cross_basket_limits |= compiled.limits.spans_baskets();
        self.birthday_windows
            .extend(compiled.audience.birthday_days);

        let when = &compiled.schedule.when;
        if *when != Validity::default()
            && self.schedules.len() <= SCHEDULES_MAX
            && self.schedules.iter().all(|known| known.when != *when)
        {
            self.schedules.push(compiled.schedule.clone());
        }
    }

    /// Adds the next promotion to the book and its index.
    fn add(&mut self, compiled: CompiledPromotion, earlier: &mut DominanceIndex) {
        debug_assert!(
            self.promotions
                .last()
                .is_none_or(|last| last.id <= compiled.id),
            "promotions are sorted by id"
        );

        let place = self.promotions.len() as u32;
        let mut summary = PromotionSummary::new(&compiled, self);
        self.all.add(place, &compiled, self.names.counts());
        self.by_requirement
            .add_requirements(place, &compiled, self.names.counts());

        summary.dominated = earlier.check_and_insert(self, &compiled);
        if !summary.dominated {
            self.undominated.add(place, &compiled, self.names.counts());
        }

        self.summaries.push(summary);
        self.promotions.push(compiled);
    }
}

/// The earliest pricing phases used by a group that allows only one of its promotions to apply. The group's
/// promotions are moved to the earliest phase so that they can be compared.
#[derive(Clone, Copy, Default)]
struct GroupPhases {
    /// The earliest phase of the group's unit and set discounts, excluding base prices.
    units: Option<PricingPhase>,
    /// The earliest phase among the group's discounts on a total.
    totals: Option<PricingPhase>,
}

impl GroupPhases {
    /// Computes a group's phases. The result is empty if the group stacks several promotions.
    fn new(group: &Group, file: &PromotionFile) -> GroupPhases {
        let mut group_phases = GroupPhases::default();
        if !matches!(group.within, GroupStacking::Best | GroupStacking::First) {
            return group_phases;
        }

        let members = file
            .promotions
            .iter()
            .filter(|promotion| promotion.group.as_ref() == Some(&group.id));
        for promotion in members {
            for benefit in &promotion.benefits {
                let first = match benefit.kind {
                    BenefitKind::Total { .. } => &mut group_phases.totals,
                    _ => &mut group_phases.units,
                };
                let own = phase(promotion, &benefit.kind);
                if is_discount(own) {
                    *first = Some(first.map_or(own, |first| first.min(own)));
                }
            }
        }

        group_phases
    }

    /// Whether the group has both per-unit discounts and discounts on a total.
    fn is_mixed(&self) -> bool {
        self.units.is_some() && self.totals.is_some()
    }

    /// Returns the phase in which the group applies a discount whose default phase is `own`. Per-unit
    /// discounts are never applied after discounts on totals.
    fn phase(&self, own: PricingPhase, kind: &BenefitKind) -> PricingPhase {
        let first = match kind {
            BenefitKind::Total { .. } => self.totals,
            _ => [self.units, self.totals].into_iter().flatten().min(),
        };
        let together = |first: &PricingPhase| stage_of(*first) < stage_of(own);
        if is_discount(own) {
            first.filter(together).unwrap_or(own)
        } else {
            own
        }
    }
}

struct Compiler<'f> {
    currency: Currency,
    groups: &'f [Group],
    /// Parallel to `groups`.
    group_phases: Vec<GroupPhases>,
    book: CompiledBook,
    problems: Vec<PromotionFileProblem>,
}

impl Compiler<'_> {
    fn report_problem(&mut self, line: u32, message: String, hint: &str) {
        self.problems.push(PromotionFileProblem {
            line,
            message,
            hint: hint.to_owned(),
        });
    }

    /// Parses a positive amount into minor units.
    fn parse_amount(&mut self, amount: &FileAmount) -> i64 {
        match Money::parse(&amount.text, self.currency) {
            Ok(money) if money.minor() > 0 => money.minor(),
            _ => {
                let message = format!(
                    "'{}' is not a positive amount in {}",
                    amount.text, self.currency
                );
                let hint = format!(
                    "write an amount such as \"2.50\", with at most {} decimal places",
                    self.currency.minor_digits()
                );
                self.report_problem(amount.line, message, &hint);
                1
            }
        }
    }

    fn optional_amount(&mut self, amount: &Option<FileAmount>) -> Option<i64> {
        Some(self.parse_amount(amount.as_ref()?))
    }

    fn compile_promotion(&mut self, promotion: &Promotion) -> CompiledPromotion {
        let group = promotion.group.as_ref();
        let group = self
            .groups
            .iter()
            .position(|known| Some(&known.id) == group);
        let (layer, competing) = self.layer(promotion, group);
        let group_phases = group.map_or(GroupPhases::default(), |at| self.group_phases[at]);
        let mixed = group.filter(|at| self.group_phases[*at].is_mixed());

        let schedule = Schedule::new(&promotion.when).unwrap_or_else(|| {
            let message = "unknown time zone".to_owned();
            self.report_problem(promotion.line, message, "use a name such as Europe/Berlin");
            Schedule::default()
        });

        let allowance = promotion
            .limits
            .allowance
            .as_ref()
            .map(|(amount, period)| (self.parse_amount(amount), *period));
        let cap = self.optional_amount(&promotion.cap);

        CompiledPromotion {
            id: promotion.id.clone(),
            name: promotion.name.clone(),
            schedule,
            audience: self.compile_audience(&promotion.audience),
            place: promotion.place.clone(),
            coupon: promotion.coupon.clone(),
            counts_coupons: false,
            is_plain: promotion.is_plain(),
            tender: promotion.tender.clone(),
            priority: promotion.priority,
            layer,
            competing,
            mixed: mixed.map(|at| {
                let before = self.group_phases[..at].iter();
                before
                    .filter(|group_phases| group_phases.is_mixed())
                    .count()
            }),
            exclusive: promotion.exclusive,
            price_basis: promotion.price_basis,
            limits: promotion.limits.clone(),
            cap: cap.or(allowance.map(|(amount, _)| amount)),
            allowance,
            funded_by: promotion.funded_by.clone(),
            remainder_rule: promotion.remainder_rule,
            spread_over: promotion.spread_over,
            needs: self.requirements(&promotion.needs),
            actions: promotion
                .benefits
                .iter()
                .map(|benefit| Action {
                    kind: self.action_kind(&benefit.kind),
                    matching: benefit.matching,
                    needs: self.requirements(&benefit.needs),
                    phase: group_phases.phase(phase(promotion, &benefit.kind), &benefit.kind),
                })
                .collect(),
        }
    }

    /// Returns the promotion's layer and competing group, given the index of its group in the file.
    fn layer(&mut self, promotion: &Promotion, at: Option<usize>) -> (usize, Option<usize>) {
        let Some(name) = &promotion.group else {
            return (0, None);
        };
        let Some(at) = at else {
            let message = format!("the group '{name}' is not defined");
            let hint = "add a [[group]] section with this id";
            self.report_problem(promotion.line, message, hint);
            return (0, None);
        };

        let group = &self.groups[at];
        let alike = self.groups[..at]
            .iter()
            .filter(|other| other.across == group.across);
        let place = alike.count();

        if !group.accepts(promotion) {
            let message = "this group can only contain per-unit discounts".to_owned();
            let hint =
                "move it to a group with across = \"combine\" and within = \"best\" or \"chain\"";
            self.report_problem(promotion.line, message, hint);
        }

        match group.across {
            CrossGroupStacking::Combine => (place + 1, None),
            CrossGroupStacking::Compete => (0, Some(place)),
        }
    }

    fn compile_audience(&mut self, audience: &Audience) -> Audience<i64> {
        Audience {
            tiers: audience.tiers.clone(),
            groups: audience.groups.clone(),
            customers: audience.customers.clone(),
            employees: audience.employees,
            contracts: audience.contracts.clone(),
            first_purchase: audience.first_purchase,
            every_purchases: audience.every_purchases,
            birthday_days: audience.birthday_days,
            spent: self.optional_amount(&audience.spent),
            spent_in: audience.spent_in,
            bought: audience.bought.clone(),
        }
    }

    fn requirements(&mut self, needs: &[Requirement]) -> Vec<CompiledRequirement> {
        needs.iter().map(|need| self.requirement(need)).collect()
    }

    fn requirement(&mut self, need: &Requirement) -> CompiledRequirement {
        CompiledRequirement {
            select: self.select(&need.selector),
            amount: match &need.measure {
                Measure::Units(units) => Measure::Units(*units),
                Measure::Distinct(items) => Measure::Distinct(*items),
                Measure::Weight(weight) => Measure::Weight(*weight),
                Measure::Spend {
                    amount,
                    over,
                    of,
                    tax,
                } => Measure::Spend {
                    amount: self.parse_amount(amount),
                    over: *over,
                    of: *of,
                    tax: *tax,
                },
            },
            or: self.requirements(&need.or),
        }
    }

    fn select(&mut self, selector: &Selector) -> CompiledSelector {
        let bounds = [&selector.price_from, &selector.price_to];
        let bounds = bounds.map(|bound| self.optional_amount(bound));
        let select = self.book.names.compile_selector(selector, bounds);
        let except = selector.except.as_ref();
        select.with_except(except.map(|except| self.select(except)))
    }

    fn reward(&mut self, reward: &RewardSpec) -> Reward {
        match reward {
            RewardSpec::Percent(rate) => Reward::Percent(*rate),
            RewardSpec::Amount(off) => Reward::Amount(self.parse_amount(off)),
            RewardSpec::Price(price) => Reward::Price(self.parse_amount(price)),
        }
    }

    fn steps(&mut self, steps: &[(u32, RewardSpec)]) -> Vec<(u32, Reward)> {
        steps
            .iter()
            .map(|(from, reward)| (*from, self.reward(reward)))
            .collect()
    }

    /// Compiles the steps and sorts them by threshold. A file may list steps in any order, but pricing
    /// applies the last step that the basket reaches.
    fn total_steps(&mut self, steps: &[(Option<FileAmount>, RewardSpec)]) -> Vec<(i64, Reward)> {
        let steps = steps.iter().map(|(from, reward)| {
            let from = self.optional_amount(from).unwrap_or(0);
            (from, self.reward(reward))
        });
        steps.sorted_by_key(|(from, _)| *from).collect()
    }

    fn action_kind(&mut self, kind: &BenefitKind) -> ActionKind {
        match kind {
            BenefitKind::Unit { selector, steps } => ActionKind::Unit {
                select: self.select(selector),
                steps: self.steps(steps),
            },
            BenefitKind::NFor {
                selector,
                units,
                price,
            } => {
                let whole = Reward::Price(self.parse_amount(price));
                let parts = vec![(*units, Reward::Nothing, self.select(selector))];
                set(parts, whole, false)
            }
            BenefitKind::OfEvery {
                selector,
                of,
                units,
                reward,
                rewarded,
            } => {
                let reward = self.reward(reward);
                self.of_every(selector, *of, *units, reward, *rewarded)
            }
            BenefitKind::Set { parts, reward } => self.bundle(parts, reward.as_ref()),
            BenefitKind::Different { selector, tiers } => ActionKind::Set {
                offer: SetOffer::unlimited(Shape::Different {
                    tiers: self.steps(tiers),
                }),
                parts: vec![self.select(selector)],
                cheapest_of_all: false,
            },
            BenefitKind::Total {
                selector,
                steps,
                per,
                tax,
            } => ActionKind::Total {
                select: self.select(selector),
                steps: self.total_steps(steps),
                per: self.optional_amount(per),
                tax: *tax,
            },
            BenefitKind::Prices(prices) => self.prices(prices),
            BenefitKind::Points(points) => ActionKind::Points(*points),
            BenefitKind::PointsPer {
                selector,
                points,
                every,
            } => ActionKind::PointsPer {
                select: self.select(selector),
                points: *points,
                every: match every {
                    PointsBasis::Spend(spend) => PointsBasis::Spend(self.parse_amount(spend)),
                    PointsBasis::Units(units) => PointsBasis::Units(*units),
                },
            },
            BenefitKind::PointsTimes { factor, selector } => ActionKind::PointsTimes {
                factor: *factor,
                select: (!selector.is_empty()).then(|| self.select(selector)),
            },
            BenefitKind::NextCoupon {
                code,
                selector,
                per,
                valid_days,
            } => ActionKind::NextCoupon {
                code: code.clone(),
                select: self.select(selector),
                per: self.optional_amount(per),
                valid_days: *valid_days,
            },
        }
    }

    fn prices(&mut self, prices: &BTreeMap<ItemId, Vec<(u32, FileAmount)>>) -> ActionKind {
        let prices = prices.iter().map(|(item, breaks)| {
            let breaks = breaks
                .iter()
                .map(|(units, p)| (*units, Reward::Price(self.parse_amount(p))));
            let breaks = breaks.collect();
            (self.book.names.intern_item(&item.0), breaks)
        });
        ActionKind::Prices(prices.collect())
    }

    fn bundle(&mut self, parts: &[crate::SetPart], reward: Option<&RewardSpec>) -> ActionKind {
        let whole = reward.map_or(Reward::Nothing, |reward| self.reward(reward));
        let part = |part: &crate::SetPart| {
            let reward = part
                .reward
                .as_ref()
                .map_or(Reward::Nothing, |reward| self.reward(reward));
            (part.units, reward, self.select(&part.selector))
        };
        set(parts.iter().map(part).collect(), whole, false)
    }

    /// Compiles an offer that gives a discount on some units in every set. `of` is the size of a set, and
    /// `units` is the number of discounted units.
    ///
    /// An offer on the most expensive units compiles to an ordinary set, because the search already picks the
    /// units that save the most.
    fn of_every(
        &mut self,
        selector: &Selector,
        of: u32,
        units: u32,
        reward: Reward,
        rewarded: RewardedUnits,
    ) -> ActionKind {
        let select = self.select(selector);
        if rewarded == RewardedUnits::Cheapest && units < of {
            return ActionKind::Set {
                offer: SetOffer::unlimited(Shape::Cheapest { of, units, reward }),
                parts: vec![select],
                cheapest_of_all: false,
            };
        }

        let mut parts = vec![(units, reward, select.clone())];
        if of > units {
            parts.push((of - units, Reward::Nothing, select));
        }

        set(
            parts,
            Reward::Nothing,
            rewarded == RewardedUnits::CheapestOfAll,
        )
    }
}

fn set(
    parts: Vec<(u32, Reward, CompiledSelector)>,
    whole: Reward,
    cheapest_of_all: bool,
) -> ActionKind {
    let (shapes, selects) = parts
        .into_iter()
        .map(|(units, reward, select)| (Part { units, reward }, select))
        .unzip();
    ActionKind::Set {
        offer: SetOffer::unlimited(Shape::Parts {
            parts: shapes,
            whole,
        }),
        parts: selects,
        cheapest_of_all,
    }
}

/// Returns the phase of a benefit: the phase that the promotion specifies, or else the default for its kind.
pub(crate) fn phase(promotion: &Promotion, kind: &BenefitKind) -> PricingPhase {
    let own = match kind {
        BenefitKind::Prices(_) => PricingPhase::Base,
        BenefitKind::Unit { .. } => PricingPhase::Line,
        BenefitKind::NFor { .. }
        | BenefitKind::OfEvery { .. }
        | BenefitKind::Set { .. }
        | BenefitKind::Different { .. } => PricingPhase::MultiBuy,
        BenefitKind::Total { .. } => PricingPhase::Threshold,
        BenefitKind::Points(_)
        | BenefitKind::PointsPer { .. }
        | BenefitKind::PointsTimes { .. }
        | BenefitKind::NextCoupon { .. } => {
            return PricingPhase::Points;
        }
    };

    match (promotion.phase, &promotion.coupon) {
        (Some(stated), _) => stated,
        (None, Some(_)) => PricingPhase::Coupon,
        (None, None) => own,
    }
}

/// Returns the codes of the coupons that are valid only with a serial number that a register printed.
fn printed_coupons(file: &PromotionFile) -> std::collections::BTreeSet<String> {
    let mut codes = std::collections::BTreeSet::new();
    for promotion in &file.promotions {
        if promotion.printed_only {
            codes.extend(promotion.coupon.clone());
        }
        for benefit in &promotion.benefits {
            if let BenefitKind::NextCoupon { code, .. } = &benefit.kind {
                codes.insert(code.clone());
            }
        }
    }
    codes
}

/// Returns whether several copies of a promotion's coupon add up. They do only if each has to be earned: by units or
/// spend of its own, by a manufacturer's purchase requirement, or by an earlier sale. Otherwise one purchase would
/// qualify for every copy, and a coupon that is scanned twice would pay twice.
fn counts_coupons(promotion: &CompiledPromotion, is_printed: impl Fn(&str) -> bool) -> bool {
    let Some(code) = &promotion.coupon else {
        return false;
    };

    let is_earned = |action: &Action| match &action.kind {
        _ if !action.needs.is_empty() => false,
        ActionKind::Total {
            per: None, steps, ..
        } => {
            let has_threshold = steps.iter().any(|(spend, _)| *spend > 0);
            !has_threshold && (is_printed(code) || crate::file::is_gs1_offer(code))
        }
        _ => true,
    };
    promotion.limits.basket.is_some()
        && promotion.needs.is_empty()
        && promotion.actions.iter().all(is_earned)
}
