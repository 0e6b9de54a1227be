//! Reads promotions, and the settings that a file makes for all of them.

use catalog::{ItemId, Role};
use money::Rate;

use super::reader::{Keys, Reader};
use crate::tree::{Node, Value};
use crate::{
    Across, Audience, Choose, Exclusive, FileAmount, FileReward, Give, Gives, Group, MANUFACTURER,
    Of, Over, Period, PricingPhase, Promotion, PromotionFile, PromotionId, PromotionLimits, Spread,
    Where, Within,
};

/// The most characters of an id, of a name.
pub(super) const ID_CHARS_MAX: usize = 48;
pub(super) const NAME_CHARS_MAX: usize = 80;
pub(super) const COUNT_MAX: u32 = 1_000_000_000;

const PHASES: &[(&str, PricingPhase)] = &[
    ("base", PricingPhase::Base),
    ("line", PricingPhase::Line),
    ("multi-buy", PricingPhase::MultiBuy),
    ("threshold", PricingPhase::Threshold),
    ("coupon", PricingPhase::Coupon),
];

impl Reader<'_> {
    pub fn promotion(&mut self, mut keys: Keys<'_>) -> Option<Promotion> {
        let line = self.line(keys.at);
        let id = self.needed_text(&mut keys, "id", ID_CHARS_MAX);
        let name = self.needed_text(&mut keys, "name", NAME_CHARS_MAX);
        let gives = self.gives(&mut keys);
        let when = self.when(&mut keys);
        let tiers = self.tiers(&mut keys);
        let mut promotion = Promotion {
            id: PromotionId(String::new()),
            name: String::new(),
            line,
            gives: gives.unwrap_or_default(),
            needs: Vec::new(),
            when,
            who: Audience {
                tiers,
                ..Audience::default()
            },
            place: Where::default(),
            coupon: None,
            tender: None,
            phase: None,
            priority: 0,
            group: None,
            exclusive: None,
            of: None,
            limits: PromotionLimits::default(),
            cap: None,
            spread: Spread::default(),
            over: Over::default(),
            funded_by: None,
            printed_only: false,
            gift: None,
        };
        self.conditions(&mut keys, &mut promotion);
        self.loyalty(&mut keys, &mut promotion);
        self.funding(&mut keys, &mut promotion);
        keys.finish(self);
        promotion.id = PromotionId(id?);
        promotion.name = name?;
        (!promotion.gives.is_empty()).then_some(promotion)
    }

    /// Under which conditions it is given, how often, and beside which others.
    fn conditions(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        promotion.needs = self.needs(keys);
        if let Some(node) = keys.take("who") {
            let tiers = std::mem::take(&mut promotion.who.tiers);
            promotion.who = self.who(node, tiers);
        }
        if let Some(node) = keys.take("where") {
            promotion.place = self.place(node);
        }
        let mut code = |reader: &mut Self, key: &'static str| {
            keys.take(key)
                .and_then(|node| reader.text(node, key, ID_CHARS_MAX))
        };
        promotion.coupon = code(self, "coupon");
        // As a sale is quoted: `Store Card` is `store-card`.
        promotion.tender =
            code(self, "tender").map(|name| name.trim().to_lowercase().replace([' ', '_'], "-"));
        promotion.group = code(self, "group");
        promotion.phase = self.word(keys, "phase", PHASES);
        let priority = keys.take("priority");
        let priority = priority.and_then(|node| self.whole(node, "priority", (-9999, 9999)));
        promotion.priority = priority.map_or(0, |priority| priority as i32);
        let exclusive = [
            ("always", Exclusive::Always),
            ("if-better", Exclusive::IfBetter),
        ];
        promotion.exclusive = self.word(keys, "exclusive", &exclusive);
        promotion.of = self.of(keys);
        if promotion.coupon.is_some() && promotion.gives.iter().any(is_for_pieces) {
            promotion.limits.basket = Some(1);
        }
        if let Some(node) = keys.take("limit") {
            promotion.limits = self.limits(node, promotion.limits.basket);
        }
        promotion.cap = keys.take("cap").and_then(|node| self.amount(node));
        let spreads = [
            ("largest", Spread::LargestRemainder),
            ("last", Spread::Last),
            ("first", Spread::First),
        ];
        promotion.spread = self.word(keys, "remainder", &spreads).unwrap_or_default();
        let overs = [("set", Over::Set), ("reward", Over::Reward)];
        let over = self.word(keys, "spread_over", &overs);
        let priced = promotion.gives.iter().any(has_priced_part);
        promotion.over = over.unwrap_or(if priced { Over::Reward } else { Over::Set });
    }

    /// Stamp cards, allowances and gifts.
    fn loyalty(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        if let Some(node) = keys.take("stamp_card") {
            promotion.limits.stamp_card = self.count(node, "number of stamps", 1000);
            let per_unit = |give: &Give| matches!(give.what, Gives::Unit { .. });
            if promotion.gives.len() > 1 || !promotion.gives.iter().all(per_unit) {
                self.problem(
                    node.at,
                    "a stamp card rewards one piece",
                    "write percent_off, amount_off or price beside it",
                );
            }
        }
        promotion.limits.allowance = keys.take("allowance").and_then(|node| self.allowance(node));
        if self.yes(keys, "add_gift") {
            promotion.gift = promotion.gives.iter().find_map(free_item);
            promotion.limits.basket.get_or_insert(1);
            if promotion.gift.is_none() {
                self.problem(
                    keys.at,
                    "it has no gift to add",
                    "write percent_off = 100 and name exactly one item",
                );
            }
        }
    }

    fn allowance(&mut self, node: &Node) -> Option<(FileAmount, Period)> {
        let hint = "write allowance = { amount = \"500.00\", per = \"year\" }";
        let mut keys = self.table(node, "this is not an allowance", hint)?;
        let amount = keys.take("amount").and_then(|node| self.amount(node));
        let allowance = amount.zip(self.word(&mut keys, "per", &Period::WORDS[..3]));
        keys.finish(self);
        if allowance.is_none() {
            self.problem(node.at, "an allowance needs an amount and a period", hint);
        }
        allowance
    }

    /// Who pays for the discount, and who issues its coupon.
    fn funding(&mut self, keys: &mut Keys<'_>, promotion: &mut Promotion) {
        let stated = keys
            .take("funded_by")
            .and_then(|node| self.text(node, "name", NAME_CHARS_MAX));
        let gs1 = promotion.coupon.as_deref().is_some_and(is_gs1_offer);
        promotion.funded_by = match stated.as_deref().map(str::to_lowercase).as_deref() {
            Some("store") => None,
            Some(MANUFACTURER | "maker") => Some(MANUFACTURER.to_owned()),
            Some(_) => stated,
            None => gs1.then(|| MANUFACTURER.to_owned()),
        };
        promotion.printed_only = self.yes(keys, "printed_only");
        if promotion.printed_only && promotion.coupon.is_none() {
            self.problem(
                keys.at,
                "the coupon is missing",
                "write coupon beside printed_only",
            );
        }
    }

    pub(super) fn of(&mut self, keys: &mut Keys<'_>) -> Option<Of> {
        let words = [("list", Of::List), ("running", Of::Running)];
        self.word(keys, "of", &words)
    }

    /// `basket` is the limit per basket if none is stated.
    fn limits(&mut self, node: &Node, basket: Option<u32>) -> PromotionLimits {
        let hint = "write limit = { basket = 1 }";
        let Some(mut keys) = self.table(node, "this is not a limit", hint) else {
            return PromotionLimits::default();
        };
        let basket = keys
            .take("basket")
            .map_or(basket, |node| match &node.value {
                Value::Text(text) if text == "unlimited" => None,
                _ => self.count(node, "limit", COUNT_MAX),
            });
        let mut limit = |key: &'static str| {
            let node = keys.take(key)?;
            self.count(node, "limit", COUNT_MAX)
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

    /// The settings of a file for all its promotions.
    pub fn book(&mut self, keys: &mut Keys<'_>, file: &mut PromotionFile) {
        let words = [("best", Choose::Best), ("priority", Choose::Priority)];
        file.choose = self.word(keys, "choose", &words).unwrap_or_default();
        if let Some(node) = keys.take("manual_max") {
            let hint = "write manual_max = { cashier = 5, supervisor = 15, manager = 100 }";
            if let Some(mut keys) = self.table(node, "these are not limits", hint) {
                for (name, role) in [
                    ("cashier", Role::Cashier),
                    ("supervisor", Role::Supervisor),
                    ("manager", Role::Manager),
                ] {
                    let rate = keys.take(name).and_then(|node| self.percent(node));
                    file.manual_max.extend(rate.map(|rate| (role, rate)));
                }
                keys.finish(self);
            }
        }
        if let Some(node) = keys.take("group") {
            let hint = "write each group under a line [[group]]";
            for entry in self.array(node, hint).unwrap_or_default() {
                if let Some(keys) = self.table(entry, "this is not a group", hint) {
                    file.groups.extend(self.group(keys, &file.groups));
                }
            }
        }
    }

    fn group(&mut self, mut keys: Keys<'_>, before: &[Group]) -> Option<Group> {
        let id = self.needed_text(&mut keys, "id", ID_CHARS_MAX);
        let within = [
            ("best", Within::Best),
            ("chain", Within::Chain),
            ("add", Within::Add),
            ("first", Within::First),
        ];
        let within = self.word(&mut keys, "within", &within).unwrap_or_default();
        let across = [("combine", Across::Combine), ("compete", Across::Compete)];
        let across = self.word(&mut keys, "across", &across).unwrap_or_default();
        let at = keys.at;
        keys.finish(self);
        let id = id?;
        if before.iter().any(|group| group.id == id) {
            let hint = "give each group an id of its own";
            self.problem(at, format!("the group '{id}' is there already"), hint);
        }
        Some(Group { id, within, across })
    }
}

/// Whether one coupon is good for one piece or set. It is not for volume discounts or for a percentage off everything.
fn is_for_pieces(give: &Give) -> bool {
    match &give.what {
        Gives::Unit { selector, steps } => match steps[..] {
            [(1, FileReward::Percent(_))] => !selector.everything,
            [(1, _)] => true,
            _ => false,
        },
        Gives::NFor { .. }
        | Gives::OfEvery { .. }
        | Gives::Set { .. }
        | Gives::Different { .. } => true,
        _ => false,
    }
}

/// "Mustard for 1.00 with sausages" must show the mustard at 1.00.
fn has_priced_part(give: &Give) -> bool {
    let Gives::Set { parts, .. } = &give.what else {
        return false;
    };
    parts
        .iter()
        .any(|part| matches!(part.reward, Some(FileReward::Price(_))))
}

fn free_item(give: &Give) -> Option<ItemId> {
    let Gives::Unit { selector, steps } = &give.what else {
        return None;
    };
    let free = steps[..] == [(1, FileReward::Percent(Rate::from_percent(100)))];
    selector
        .items
        .first()
        .filter(|_| free && selector.items.len() == 1)
        .cloned()
}

/// Whether a coupon is named by a GS1 company prefix and an offer code (AI 8110 and 8112).
fn is_gs1_offer(code: &str) -> bool {
    code.split_once('-').is_some_and(|(company, offer)| {
        let mut digits = company.bytes().chain(offer.bytes());
        (6..=12).contains(&company.len())
            && offer.len() == 6
            && digits.all(|byte| byte.is_ascii_digit())
    })
}
