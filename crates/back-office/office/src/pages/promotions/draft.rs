//! Converts between the forms for the common kinds of promotion and the promotion file's syntax.

use std::collections::BTreeMap;

use money::{Money, Rate};
use promotions::{BenefitKind, Measure, Promotion, RewardSpec, Selector};

use crate::{Cx, Icon, t};

pub(super) const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
pub(super) const NAME_CHARS_MAX: usize = 80;
const CODE_CHARS_MAX: usize = 48;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Kind {
    #[default]
    Multi,
    Off,
    Price,
    Free,
    Spend,
    Coupon,
    Contract,
}

/// Each kind with its URL parameter, its icon, and the ids of its name and its example.
pub(super) const KINDS: [(Kind, &str, Icon, &str, &str); 7] = [
    (
        Kind::Multi,
        "multi",
        Icon::Layers,
        "promotions-multi",
        "promotions-multi-example",
    ),
    (
        Kind::Off,
        "off",
        Icon::Percent,
        "promotions-off",
        "promotions-off-example",
    ),
    (
        Kind::Price,
        "price",
        Icon::Tag,
        "promotions-price",
        "promotions-price-example",
    ),
    (
        Kind::Free,
        "free",
        Icon::Gift,
        "promotions-free",
        "promotions-free-example",
    ),
    (
        Kind::Spend,
        "spend",
        Icon::ShoppingBasket,
        "promotions-spend",
        "promotions-spend-example",
    ),
    (
        Kind::Coupon,
        "coupon",
        Icon::Ticket,
        "promotions-coupon",
        "promotions-coupon-example",
    ),
    (
        Kind::Contract,
        "contract",
        Icon::Handshake,
        "promotions-contract",
        "promotions-contract-example",
    ),
];

impl Kind {
    pub fn is_for_total(self) -> bool {
        matches!(self, Kind::Spend | Kind::Coupon)
    }
}

/// The content of a form. Numbers and dates are in the file's format, and unused fields are empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Draft {
    pub kind: Kind,
    pub name: String,
    pub units: i64,
    pub free: i64,
    /// The price or the discount.
    pub value: String,
    pub is_percent: bool,
    pub spend: String,
    /// The coupon's code, or the contract's name.
    pub code: String,
    /// The items, with their contract prices.
    pub items: BTreeMap<String, String>,
    pub department: String,
    pub from: String,
    pub until: String,
    pub weekdays: Vec<String>,
}

/// Quotes a TOML string.
fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

fn list<'a>(texts: impl Iterator<Item = &'a String>) -> String {
    Vec::from_iter(texts.map(|text| quote(text))).join(", ")
}

/// Reads a percentage, with or without its sign.
pub(crate) fn read_percent(cx: &Cx, name: &str) -> Option<Rate> {
    cx.read(name, t!(cx, "promotions-bad-percent"), |text| {
        Rate::parse_percent(&text.trim_end_matches('%').trim().replace(',', ".")).ok()
    })
}

/// Parses one promotion for comparison, ignoring the order of its items.
fn normalized(text: &str) -> Option<toml::Value> {
    let mut table = toml::from_str::<toml::Table>(text)
        .ok()?
        .get("promotion")?
        .get(0)?
        .clone();
    if let Some(toml::Value::Array(items)) = table.get_mut("items") {
        items.sort_by_key(toml::Value::to_string);
    }
    Some(table)
}

impl Draft {
    /// Returns the form for a promotion, or `None` if saving that form would lose something.
    pub fn exact(promotion: &Promotion, text: &str) -> Option<Draft> {
        let draft = Draft::approximate(promotion)?;
        (normalized(&draft.to_toml(&promotion.id.0))? == normalized(text)?).then_some(draft)
    }

    /// Returns the parts of a promotion that a form can show.
    pub fn approximate(promotion: &Promotion) -> Option<Draft> {
        let mut draft = Draft::name_and_dates(promotion);
        match &promotion.benefits.first()?.kind {
            BenefitKind::NFor {
                selector,
                units,
                price,
            } => {
                draft.units = (*units).into();
                draft.set(Kind::Multi, selector, &RewardSpec::Price(price.clone()));
            }
            BenefitKind::Unit { selector, steps } => match &steps[..] {
                [(1, reward @ RewardSpec::Price(_))] => draft.set(Kind::Price, selector, reward),
                [(1, reward)] => draft.set(Kind::Off, selector, reward),
                _ => return None,
            },
            BenefitKind::OfEvery {
                selector,
                of,
                units,
                reward,
                ..
            } if *reward == RewardSpec::Percent(Rate::from_percent(100)) => {
                draft.units = of.checked_sub(*units)?.into();
                draft.free = (*units).into();
                draft.set(Kind::Free, selector, reward);
            }
            BenefitKind::Total { steps, .. } => {
                let [(None, reward)] = &steps[..] else {
                    return None;
                };
                if let Some(Measure::Spend { amount, .. }) =
                    promotion.needs.first().map(|it| &it.measure)
                {
                    draft.spend.clone_from(&amount.text);
                }
                draft.code = promotion.coupon.clone().unwrap_or_default();
                let kind = if draft.code.is_empty() {
                    Kind::Spend
                } else {
                    Kind::Coupon
                };
                draft.set(kind, &Selector::default(), reward);
            }
            BenefitKind::Prices(prices) => {
                draft.kind = Kind::Contract;
                draft.code = promotion.audience.contracts.first()?.clone();
                for (item, steps) in prices {
                    draft
                        .items
                        .insert(item.0.clone(), steps.first()?.1.text.clone());
                }
            }
            _ => return None,
        }
        Some(draft)
    }

    fn name_and_dates(promotion: &Promotion) -> Draft {
        let when = &promotion.when;
        let date = |day: Option<promotions::Day>| day.map(|it| it.to_date().to_string());
        let weekdays = when
            .weekdays
            .iter()
            .map(|day| day.to_monday_zero_offset().unsigned_abs());
        Draft {
            name: promotion.name.clone(),
            from: date(when.from).unwrap_or_default(),
            until: date(when.until).unwrap_or_default(),
            weekdays: weekdays
                .map(|day| WEEKDAYS[usize::from(day)].to_owned())
                .collect(),
            ..Draft::default()
        }
    }

    fn set(&mut self, kind: Kind, selector: &Selector, reward: &RewardSpec) {
        self.kind = kind;
        self.items = selector
            .items
            .iter()
            .map(|it| (it.0.clone(), String::new()))
            .collect();
        self.department = selector
            .departments
            .first()
            .map(|it| it.0.clone())
            .unwrap_or_default();
        (self.value, self.is_percent) = match reward {
            RewardSpec::Percent(rate) => (rate.to_string().replace('%', ""), true),
            RewardSpec::Amount(amount) | RewardSpec::Price(amount) => (amount.text.clone(), false),
        };
    }

    /// Starts a form with the items and weekdays in the request.
    pub fn blank(cx: &Cx, kind: Kind) -> Draft {
        let items = cx
            .params("item")
            .into_iter()
            .map(|id| (id.to_owned(), String::new()));
        let weekdays = WEEKDAYS.into_iter().filter(|day| cx.has(day));
        Draft {
            kind,
            units: 2,
            free: 1,
            is_percent: kind == Kind::Off,
            items: items.collect(),
            weekdays: weekdays.map(str::to_owned).collect(),
            ..Draft::default()
        }
    }

    /// Reads a posted form, and records its errors.
    pub fn read(cx: &Cx, kind: Kind) -> Draft {
        let mut draft = Draft::blank(cx, kind);
        let amount = |name: &str| {
            cx.read_money(name)
                .map(|it| it.to_string())
                .unwrap_or_default()
        };
        let day = |name| {
            if cx.has(name) {
                cx.read_day(name).map(|it| it.to_string())
            } else {
                None
            }
        };
        draft.is_percent = cx.param("unit") == "percent";
        match kind {
            Kind::Multi => draft.units = cx.read_integer("units", 2, 100).unwrap_or(2),
            Kind::Free => {
                draft.units = cx.read_integer("units", 1, 50).unwrap_or(2);
                draft.free = cx.read_integer("free", 1, 50).unwrap_or(1);
            }
            Kind::Coupon | Kind::Contract => {
                let code = cx.read("code", t!(cx, "promotions-bad-code"), |text| {
                    let is_word = text
                        .chars()
                        .all(|it| it.is_ascii_alphanumeric() || it == '-');
                    (is_word && text.len() <= CODE_CHARS_MAX).then(|| text.to_owned())
                });
                draft.code = code.unwrap_or_default();
            }
            Kind::Off | Kind::Price | Kind::Spend => {}
        }
        if kind == Kind::Contract {
            for (item, price) in &mut draft.items {
                *price = amount(&format!("price-{item}"));
            }
        } else if draft.is_percent {
            draft.value = read_percent(cx, "value")
                .unwrap_or(Rate::ZERO)
                .to_string()
                .replace('%', "");
        } else if kind != Kind::Free {
            draft.value = amount("value");
        }
        if cx.has("spend") || kind == Kind::Spend {
            draft.spend = amount("spend");
        }
        if cx.has("name") {
            draft.name = cx.read_text("name", NAME_CHARS_MAX).unwrap_or_default();
        }
        draft.department = cx.param("department").to_owned();
        if !kind.is_for_total() && draft.items.is_empty() && draft.department.is_empty() {
            cx.reject("find", t!(cx, "promotions-no-items"));
        }
        draft.from = day("from").unwrap_or_default();
        draft.until = day("until").unwrap_or_default();
        if !draft.until.is_empty() && draft.until < draft.from {
            cx.reject("until", t!(cx, "promotions-bad-until"));
        }
        draft
    }

    /// Describes the deal, such as "2 for $5.00".
    pub fn summary(&self, cx: &Cx) -> String {
        let money = |text: &str| {
            Money::parse(text, cx.currency())
                .map(|it| cx.money(it))
                .unwrap_or_default()
        };
        let percent = || cx.locale.format_percent(format!("{}%", self.value));
        let value = if self.is_percent {
            percent()
        } else {
            money(&self.value)
        };
        match self.kind {
            Kind::Multi => t!(
                cx,
                "promotions-deal-multi",
                units = self.units,
                value = value
            ),
            Kind::Price => t!(cx, "promotions-deal-price", value = value),
            Kind::Free => t!(
                cx,
                "promotions-deal-free",
                units = self.units,
                count = self.free
            ),
            Kind::Spend if !self.spend.is_empty() => t!(
                cx,
                "promotions-deal-spend",
                value = value,
                spend = money(&self.spend)
            ),
            Kind::Off | Kind::Spend => t!(cx, "promotions-deal-off", value = value),
            Kind::Coupon => t!(
                cx,
                "promotions-deal-coupon",
                value = value,
                code = self.code
            ),
            Kind::Contract => t!(cx, "promotions-deal-contract", code = self.code),
        }
    }

    pub fn to_toml(&self, id: &str) -> String {
        let value = quote(&self.value);
        let code = quote(&self.code);
        let of = self.units + self.free;
        let off = if self.is_percent {
            format!("percent_off = {}", self.value)
        } else {
            format!("amount_off = {value}")
        };
        let benefit = match self.kind {
            Kind::Multi => format!("n_for = {{ units = {}, price = {value} }}", self.units),
            Kind::Off => off,
            Kind::Price => format!("price = {value}"),
            Kind::Free if self.free == 1 => format!("cheapest = {{ of = {of} }}"),
            Kind::Free => format!("cheapest = {{ of = {of}, units = {} }}", self.free),
            Kind::Spend => format!("total_{off}"),
            Kind::Coupon => format!("total_{off}\ncoupon = {code}"),
            Kind::Contract => {
                let prices = self
                    .items
                    .iter()
                    .map(|(item, price)| format!("{} = {}", quote(item), quote(price)));
                format!(
                    "prices = {{ {} }}\nwho = {{ contracts = [{code}] }}",
                    Vec::from_iter(prices).join(", ")
                )
            }
        };
        let optional = [
            (
                self.items.is_empty() || self.kind == Kind::Contract,
                format!("items = [{}]\n", list(self.items.keys())),
            ),
            (
                self.department.is_empty(),
                format!("departments = [{}]\n", quote(&self.department)),
            ),
            (
                self.spend.is_empty(),
                format!("needs = [{{ spend = {} }}]\n", quote(&self.spend)),
            ),
            (self.from.is_empty(), format!("from = {}\n", self.from)),
            (self.until.is_empty(), format!("until = {}\n", self.until)),
            (
                self.weekdays.is_empty(),
                format!("weekdays = [{}]\n", list(self.weekdays.iter())),
            ),
        ];
        let rest = String::from_iter(
            optional
                .into_iter()
                .filter_map(|(is_unused, line)| (!is_unused).then_some(line)),
        );
        format!(
            "[[promotion]]\nid = {}\nname = {}\n{benefit}\n{rest}",
            quote(id),
            quote(&self.name)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reopen(text: &str) -> Option<Draft> {
        let file = format!("schema = 1\n{text}");
        assert!(catalog::PromotionText::split(&file).is_some());
        let (file, _) = super::super::compile(&file, money::Currency::USD).unwrap();
        Draft::exact(&file.promotions[0], text)
    }

    #[test]
    fn a_form_reopens_only_if_it_shows_the_whole_promotion() {
        for (kind, ..) in KINDS {
            let item = (!kind.is_for_total()).then(|| ("milk".to_owned(), "1.00".to_owned()));
            let draft = Draft {
                kind,
                name: "Ada's \"\"\" ''' \\".to_owned(),
                units: 2,
                free: 2,
                value: "5.00".to_owned(),
                code: "acme".to_owned(),
                spend: if kind.is_for_total() { "20.00" } else { "" }.to_owned(),
                items: item.into_iter().collect(),
                until: "2030-01-31".to_owned(),
                weekdays: vec!["sat".to_owned()],
                ..Draft::default()
            };
            let text = draft.to_toml("deal");
            assert_eq!(
                reopen(&text).map(|it| it.to_toml("deal")),
                Some(text.clone())
            );
            assert!(reopen(&format!("{text}priority = 3\n")).is_none());
        }
    }
}
