//! Parses promotions and file-wide settings.

use catalog::ItemId;
use money::Rate;

use super::reader::{Keys, Reader};
use crate::tree::{Node, Value};
use crate::{
    Audience, Benefit, BenefitKind, CrossGroupStacking, Exclusivity, FileAmount, Group,
    GroupStacking, LocationFilter, MANUFACTURER, Period, PriceBasis, PricingPhase, Promotion,
    PromotionFile, PromotionId, PromotionLimits, RemainderRule, RewardSpec, SelectionPolicy,
    SpreadOver,
};

/// The maximum length of an id, in characters.
pub(super) const ID_CHARS_MAX: usize = 48;
pub(super) const NAME_CHARS_MAX: usize = 80;
pub(super) const COUNT_MAX: u32 = 1_000_000_000;

pub(super) const PHASES: &[(&str, PricingPhase)] = &[
    ("base", PricingPhase::Base),
    ("line", PricingPhase::Line),
    ("multi-buy", PricingPhase::MultiBuy),
    ("threshold", PricingPhase::Threshold),
    ("coupon", PricingPhase::Coupon),
];
pub(super) const EXCLUSIVE: &[(&str, Exclusivity)] = &[
    ("always", Exclusivity::Always),
    ("if-better", Exclusivity::IfBetter),
];
pub(super) const REMAINDERS: &[(&str, RemainderRule)] = &[
    ("largest", RemainderRule::LargestRemainder),
    ("last", RemainderRule::Last),
    ("first", RemainderRule::First),
];
pub(super) const SPREAD_OVER: &[(&str, SpreadOver)] =
    &[("set", SpreadOver::Set), ("reward", SpreadOver::Reward)];
pub(super) const PRICE_BASES: &[(&str, PriceBasis)] =
    &[("list", PriceBasis::List), ("running", PriceBasis::Running)];
pub(super) const CHOOSE: &[(&str, SelectionPolicy)] = &[
    ("best", SelectionPolicy::Best),
    ("priority", SelectionPolicy::Priority),
];
pub(super) const WITHIN: &[(&str, GroupStacking)] = &[
    ("best", GroupStacking::Best),
    ("chain", GroupStacking::Chain),
    ("add", GroupStacking::Add),
    ("first", GroupStacking::First),
];
pub(super) const ACROSS: &[(&str, CrossGroupStacking)] = &[
    ("combine", CrossGroupStacking::Combine),
    ("compete", CrossGroupStacking::Compete),
];

impl Reader<'_> {
    pub fn parse_promotion(&mut self, mut keys: Keys<'_>) -> Option<Promotion> {
        let line = self.line_number_at(keys.at);
        let id = self.required_text(&mut keys, "id", ID_CHARS_MAX);
        if id.as_ref().is_some_and(|id| id.starts_with('[')) {
            self.report_problem(keys.at, "the id starts with a bracket", "remove it");
        }

        let name = self.required_text(&mut keys, "name", NAME_CHARS_MAX);
        let benefits = self.parse_benefits(&mut keys);
        let when = self.parse_validity(&mut keys);
        let tiers = self.parse_tiers(&mut keys);

        let mut promotion = Promotion {
            id: PromotionId(String::new()),
            name: String::new(),
            line,
            benefits: benefits.unwrap_or_default(),
            needs: Vec::new(),
            when,
            audience: Audience {
                tiers,
                ..Audience::default()
            },
            place: LocationFilter::default(),
            coupon: None,
            tender: None,
            phase: None,
            priority: 0,
            group: None,
            exclusive: None,
            price_basis: None,
            limits: PromotionLimits::default(),
            cap: None,
            remainder_rule: RemainderRule::default(),
            spread_over: SpreadOver::default(),
            funded_by: None,
            printed_only: false,
            gift: None,
        };

        self.parse_conditions(&mut keys, &mut promotion);
        self.parse_loyalty(&mut keys, &mut promotion);
        self.parse_funding(&mut keys, &mut promotion);
        keys.finish(self);

        promotion.id = PromotionId(id?);
        promotion.name = name?;
        (!promotion.benefits.is_empty()).then_some(promotion)
    }

    /// Parses a promotion's conditions, limits and stacking rules.
    fn parse_conditions(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        promotion.needs = self.parse_requirements(keys);
        if let Some(node) = keys.take("who") {
            let tiers = std::mem::take(&mut promotion.audience.tiers);
            promotion.audience = self.parse_audience(node, tiers);
        }
        if let Some(node) = keys.take("where") {
            promotion.place = self.parse_location(node);
        }

        let mut code = |reader: &mut Self, key: &'static str| {
            keys.take(key)
                .and_then(|node| reader.parse_text(node, key, ID_CHARS_MAX))
        };
        promotion.coupon = code(self, "coupon");
        // Normalize to the form used when a sale is priced: `Store Card` becomes `store-card`.
        promotion.tender =
            code(self, "tender").map(|name| name.trim().to_lowercase().replace([' ', '_'], "-"));
        promotion.group = code(self, "group");

        promotion.phase = self.parse_keyword(keys, "phase", PHASES);
        let priority = keys.take("priority");
        let priority =
            priority.and_then(|node| self.parse_integer(node, "priority", (-9999, 9999)));
        promotion.priority = priority.map_or(0, |priority| priority as i32);
        promotion.exclusive = self.parse_keyword(keys, "exclusive", EXCLUSIVE);
        promotion.price_basis = self.price_basis(keys);

        if promotion.coupon.is_some() && promotion.benefits.iter().any(is_once_per_coupon) {
            promotion.limits.basket = Some(1);
        }
        if let Some(node) = keys.take("limit") {
            promotion.limits = self.parse_limits(node, promotion.limits.basket);
        }
        promotion.cap = self.optional_amount(keys, "cap");

        promotion.remainder_rule = self
            .parse_keyword(keys, "remainder", REMAINDERS)
            .unwrap_or_default();
        let over = self.parse_keyword(keys, "spread_over", SPREAD_OVER);
        let priced = promotion.benefits.iter().any(has_priced_part);
        promotion.spread_over = over.unwrap_or(if priced {
            SpreadOver::Reward
        } else {
            SpreadOver::Set
        });
    }

    /// Parses stamp cards, allowances and gifts.
    fn parse_loyalty(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        if let Some(node) = keys.take("stamp_card") {
            promotion.limits.stamp_card = self.parse_count(node, "number of stamps", 1000);
            let per_unit = |benefit: &Benefit| matches!(benefit.kind, BenefitKind::Unit { .. });
            if promotion.benefits.len() > 1 || !promotion.benefits.iter().all(per_unit) {
                self.report_problem(
                    node.at,
                    "a stamp card rewards one piece",
                    "combine it with percent_off, amount_off or price",
                );
            }
        }

        promotion.limits.allowance = keys
            .take("allowance")
            .and_then(|node| self.parse_allowance(node));

        if self.parse_bool(keys, "add_gift") {
            promotion.gift = promotion.benefits.iter().find_map(free_item);
            promotion.limits.basket.get_or_insert(1);
            if promotion.gift.is_none() {
                self.report_problem(
                    keys.at,
                    "it has no gift to add",
                    "write percent_off = 100 and name exactly one item",
                );
            }
        }
    }

    fn parse_allowance(&mut self, node: &Node) -> Option<(FileAmount, Period)> {
        let hint = "write allowance = { amount = \"500.00\", per = \"year\" }";
        let mut keys = self.expect_table(node, "this is not an allowance", hint)?;
        let amount = self.optional_amount(&mut keys, "amount");
        let allowance = amount.zip(self.parse_keyword(&mut keys, "per", &Period::KEYWORDS[..3]));
        keys.finish(self);
        if allowance.is_none() {
            self.report_problem(node.at, "an allowance needs an amount and a period", hint);
        }
        allowance
    }

    /// Parses who funds the discount and who issues its coupon.
    fn parse_funding(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        let stated = keys
            .take("funded_by")
            .and_then(|node| self.parse_text(node, "name", NAME_CHARS_MAX));
        let gs1 = promotion.coupon.as_deref().is_some_and(is_gs1_offer);
        promotion.funded_by = match stated.as_deref().map(str::to_lowercase).as_deref() {
            Some("store") => None,
            Some(MANUFACTURER | "maker") => Some(MANUFACTURER.to_owned()),
            Some(_) => stated,
            None => gs1.then(|| MANUFACTURER.to_owned()),
        };

        promotion.printed_only = self.parse_bool(keys, "printed_only");
        if promotion.printed_only && promotion.coupon.is_none() {
            self.report_problem(
                keys.at,
                "the coupon is missing",
                "printed_only requires coupon",
            );
        }
    }

    pub(super) fn price_basis(&mut self, keys: &mut Keys<'_>) -> Option<PriceBasis> {
        self.parse_keyword(keys, "of", PRICE_BASES)
    }

    /// Parses a `limit` table. `basket` is the default per-basket limit.
    fn parse_limits(&mut self, node: &Node, basket: Option<u32>) -> PromotionLimits {
        let hint = "write limit = { basket = 1 }";
        let Some(mut keys) = self.expect_table(node, "this is not a limit", hint) else {
            return PromotionLimits::default();
        };

        let basket = keys
            .take("basket")
            .map_or(basket, |node| match &node.value {
                Value::Text(text) if text == "unlimited" => None,
                _ => self.parse_count(node, "limit", COUNT_MAX),
            });

        let mut limit = |key: &'static str| {
            let node = keys.take(key)?;
            self.parse_count(node, "limit", COUNT_MAX)
        };
        let limits = PromotionLimits {
            basket,
            customer: limit("customer"),
            customer_day: limit("customer_day"),
            store: limit("store"),
            day: limit("day"),
            ..PromotionLimits::default()
        };

        keys.finish(self);
        limits
    }

    pub fn parse_file_settings(&mut self, keys: &mut Keys<'_>, file: &mut PromotionFile) {
        file.choose = self
            .parse_keyword(keys, "choose", CHOOSE)
            .unwrap_or_default();

        if let Some(node) = keys.take("group") {
            let hint = "start each group with a [[group]] line";
            for entry in self.expect_array(node, hint).unwrap_or_default() {
                if let Some(keys) = self.expect_table(entry, "this is not a group", hint) {
                    file.groups.extend(self.parse_group(keys, &file.groups));
                }
            }
        }
    }

    fn parse_group(&mut self, mut keys: Keys<'_>, before: &[Group]) -> Option<Group> {
        let id = self.required_text(&mut keys, "id", ID_CHARS_MAX);
        let within = self
            .parse_keyword(&mut keys, "within", WITHIN)
            .unwrap_or_default();
        let across = self
            .parse_keyword(&mut keys, "across", ACROSS)
            .unwrap_or_default();
        let at = keys.at;
        keys.finish(self);

        let id = id?;
        if before.iter().any(|group| group.id == id) {
            let hint = "give each group a unique id";
            self.report_problem(at, format!("the group '{id}' is already defined"), hint);
        }
        Some(Group { id, within, across })
    }
}

/// Whether each coupon for this benefit is limited by default to a single piece or set. Returns `false` for
/// volume discounts and for a percentage off all items.
fn is_once_per_coupon(benefit: &Benefit) -> bool {
    match &benefit.kind {
        BenefitKind::Unit { selector, steps } => match steps[..] {
            [(1, RewardSpec::Percent(_))] => !selector.everything,
            [(1, _)] => true,
            _ => false,
        },
        BenefitKind::NFor { .. }
        | BenefitKind::OfEvery { .. }
        | BenefitKind::Set { .. }
        | BenefitKind::Different { .. } => true,
        _ => false,
    }
}

/// Whether a part of the set has a fixed price. If so, the discount is not spread over the other parts. For
/// example, "mustard for 1.00 with sausages" must show the mustard at 1.00.
fn has_priced_part(benefit: &Benefit) -> bool {
    let BenefitKind::Set { parts, .. } = &benefit.kind else {
        return false;
    };
    parts
        .iter()
        .any(|part| matches!(part.reward, Some(RewardSpec::Price(_))))
}

fn free_item(benefit: &Benefit) -> Option<ItemId> {
    let BenefitKind::Unit { selector, steps } = &benefit.kind else {
        return None;
    };
    let free = steps[..] == [(1, RewardSpec::Percent(Rate::from_percent(100)))];
    if !free || selector.items.len() != 1 || !selector.products.is_empty() {
        return None;
    }

    selector.items.first().cloned()
}

/// Whether a coupon code consists of a GS1 company prefix and an offer code (AI 8110 and 8112).
fn is_gs1_offer(code: &str) -> bool {
    code.split_once('-').is_some_and(|(company, offer)| {
        let mut digits = company.bytes().chain(offer.bytes());
        (6..=12).contains(&company.len())
            && offer.len() == 6
            && digits.all(|byte| byte.is_ascii_digit())
    })
}
