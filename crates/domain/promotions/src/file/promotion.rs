//! Parses promotions and file-wide settings.

use catalog::{ItemId, TenderKind};
use itertools::Itertools;
use money::Rate;

use super::reader::{Keys, Reader, edit_distance};
use crate::tree::{Node, Value};
use crate::{
    Audience, Benefit, BenefitKind, CrossGroupStacking, Exclusivity, FileAmount, Group,
    GroupStacking, MANUFACTURER, Period, PriceBasis, PricingPhase, Promotion, PromotionFile,
    PromotionId, PromotionLimits, RemainderRule, RewardSpec, SelectionPolicy, SpreadOver,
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
        let benefits = self.parse_benefits(&mut keys).unwrap_or_default();
        let when = self.parse_validity(&mut keys);
        let tiers = self.parse_tiers(&mut keys);

        let needs = self.parse_requirements(&mut keys);
        let audience = match keys.take("who") {
            Some(node) => self.parse_audience(node, tiers),
            None => Audience {
                tiers,
                ..Audience::default()
            },
        };
        let place = keys.take("where").map(|node| self.parse_location(node));
        let [coupon, group] =
            ["coupon", "group"].map(|key| self.parse_text(keys.take(key)?, key, ID_CHARS_MAX));
        let tender = keys.take("tender").and_then(|node| self.parse_tender(node));

        let basket = (coupon.is_some() && benefits.iter().any(is_once_per_coupon)).then_some(1);
        let default_spread = if benefits.iter().any(has_priced_part) {
            SpreadOver::Reward
        } else {
            SpreadOver::Set
        };

        let mut promotion = Promotion {
            id: PromotionId(String::new()),
            name: String::new(),
            line,
            benefits,
            needs,
            when,
            audience,
            place: place.unwrap_or_default(),
            coupon,
            tender,
            group,
            phase: self.parse_keyword(&mut keys, "phase", PHASES),
            priority: keys
                .take("priority")
                .and_then(|node| self.parse_integer(node, "priority", (-9999, 9999)))
                .unwrap_or(0) as i32,
            exclusive: self.parse_keyword(&mut keys, "exclusive", EXCLUSIVE),
            price_basis: self.price_basis(&mut keys),
            limits: match keys.take("limit") {
                Some(node) => self.parse_limits(node, basket),
                None => PromotionLimits {
                    basket,
                    ..PromotionLimits::default()
                },
            },
            cap: self.optional_amount(&mut keys, "cap"),
            remainder_rule: self
                .parse_keyword(&mut keys, "remainder", REMAINDERS)
                .unwrap_or_default(),
            spread_over: self
                .parse_keyword(&mut keys, "spread_over", SPREAD_OVER)
                .unwrap_or(default_spread),
            funded_by: None,
            printed_only: false,
            gift: None,
        };
        self.parse_loyalty(&mut keys, &mut promotion);
        self.parse_funding(&mut keys, &mut promotion);
        keys.finish(self);

        promotion.id = PromotionId(id?);
        promotion.name = name?;
        (!promotion.benefits.is_empty()).then_some(promotion)
    }

    /// Parses stamp cards, allowances and gifts.
    fn parse_loyalty(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        if let Some(node) = keys.take("stamp_card") {
            promotion.limits.stamp_card = self.parse_count(node, "number of stamps", 1000);
            let per_unit = |benefit: &Benefit| benefit.kind.is_unit();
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

        let mut limit = |key| self.parse_count(keys.take(key)?, "limit", COUNT_MAX);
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

    fn parse_tender(&mut self, node: &Node) -> Option<String> {
        // Normalize to the form used when a sale is priced: `Store Card` becomes `store-card`.
        let name = self.parse_text(node, "tender", ID_CHARS_MAX)?;
        let name = name.to_lowercase().replace([' ', '_'], "-");

        if let Some(meant) = misspelled_tender(&name) {
            let hint = format!("did you mean '{meant}'?");
            return self.reject(node.at, format!("unknown tender '{name}'"), hint);
        }
        Some(name)
    }
}

/// Returns the kind of tender that `name` is a misspelling of. Such a name must be refused, because any name that is
/// not a kind is treated as a card brand.
pub fn misspelled_tender(name: &str) -> Option<TenderKind> {
    let is_near = |kind: &TenderKind| {
        edit_distance(name, kind.id()) == 1 || name.chars().sorted().eq(kind.id().chars().sorted())
    };

    match name.trim_end_matches("-card") {
        _ if name.parse::<TenderKind>().is_ok() => None,
        "credit" | "debit" => Some(TenderKind::Card),
        "cheque" => Some(TenderKind::Check),
        _ => TenderKind::WITH_RULES.into_iter().find(is_near),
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
        kind => kind.is_multi_buy(),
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
pub(crate) fn is_gs1_offer(code: &str) -> bool {
    code.split_once('-').is_some_and(|(company, offer)| {
        let mut digits = company.bytes().chain(offer.bytes());
        (6..=12).contains(&company.len())
            && offer.len() == 6
            && digits.all(|byte| byte.is_ascii_digit())
    })
}
