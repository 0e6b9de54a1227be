//! States a promotion in words.

use itertools::{Itertools, chain};
use money::{Money, Rate};
use promotions::{
    BenefitKind, FileAmount, Measure, PointsBasis, Promotion, Requirement, RewardSpec, Selector,
};

use super::draft::{CONDITIONS, Draft, Input, NAME_CHARS_MAX, WEEKDAYS};
use crate::{Cx, SiteRecords, t};

/// The number of departments, brands and items that are named. Any others are counted.
const NAMED_MAX: usize = 2;

/// Names a weekday or a tier.
pub(super) fn option_name(cx: &Cx, option: &str) -> String {
    let names = t!(cx, "calendar-weekdays");
    match WEEKDAYS
        .iter()
        .zip(names.split(' '))
        .find(|it| *it.0 == option)
    {
        Some((_, name)) => name.to_owned(),
        None => t!(cx, ["customers", option].join("-")),
    }
}

pub(super) fn selected_name<'a>(records: &'a SiteRecords, list: &str, id: &'a str) -> &'a str {
    let name = match list {
        "departments" => records.departments.get(&id.into()).map(|it| &it.name),
        "products" => {
            let mut variants = records
                .items
                .values()
                .filter_map(|it| it.selling.variant.as_ref());
            variants.find(|it| it.product.0 == id).map(|it| &it.name)
        }
        "items" => records.items.get(&id.into()).map(|it| &it.description),
        _ => None,
    };
    name.map_or(id, String::as_str)
}

fn amount(cx: &Cx, amount: &FileAmount) -> String {
    Money::parse(&amount.text, cx.currency())
        .map(|it| cx.money(it))
        .unwrap_or_default()
}

fn reward(cx: &Cx, reward: &RewardSpec) -> String {
    match reward {
        RewardSpec::Percent(rate) => t!(
            cx,
            "promotions-deal-off",
            value = cx.locale.format_percent(rate)
        ),
        RewardSpec::Amount(off) => t!(cx, "promotions-deal-off", value = amount(cx, off)),
        RewardSpec::Price(price) => t!(cx, "promotions-deal-price", value = amount(cx, price)),
    }
}

fn list(mut parts: impl Iterator<Item = String>) -> String {
    parts.join(", ")
}

/// Describes a reward without its items, such as "2 for $5.00". Returns `None` for the rarer kinds.
pub(super) fn deal(cx: &Cx, kind: &BenefitKind) -> Option<String> {
    Some(match kind {
        BenefitKind::Unit { steps, .. } => list(steps.iter().map(|(units, off)| match units {
            1 => reward(cx, off),
            _ => t!(
                cx,
                "promotions-deal-step",
                units = units,
                deal = reward(cx, off)
            ),
        })),
        BenefitKind::Different { tiers, .. } => list(tiers.iter().map(|(units, off)| {
            t!(
                cx,
                "promotions-deal-different",
                units = units,
                deal = reward(cx, off)
            )
        })),
        BenefitKind::NFor { units, price, .. } => t!(
            cx,
            "promotions-deal-multi",
            units = units,
            value = amount(cx, price)
        ),
        BenefitKind::OfEvery {
            of,
            units,
            reward: off,
            ..
        } => {
            let paid = of - units;
            if *off == RewardSpec::Percent(Rate::from_percent(100)) {
                t!(cx, "promotions-deal-free", units = paid, count = units)
            } else {
                t!(
                    cx,
                    "promotions-deal-reduced",
                    units = paid,
                    more = units,
                    deal = reward(cx, off)
                )
            }
        }
        BenefitKind::Set { reward: off, .. } => reward(cx, off.as_ref()?),
        BenefitKind::Total { steps, .. } => list(steps.iter().map(|(spend, off)| match spend {
            Some(spend) => t!(
                cx,
                "promotions-deal-spend",
                deal = reward(cx, off),
                spend = amount(cx, spend)
            ),
            None => t!(cx, "promotions-deal-total", deal = reward(cx, off)),
        })),
        BenefitKind::Prices(_) => t!(cx, "promotions-price-list"),
        BenefitKind::Points(points) => t!(cx, "promotions-deal-points", count = points),
        BenefitKind::PointsPer {
            points,
            every: PointsBasis::Spend(spend),
            ..
        } => {
            let points = deal(cx, &BenefitKind::Points(*points))?;
            t!(
                cx,
                "promotions-deal-per",
                deal = points,
                spend = amount(cx, spend)
            )
        }
        _ => return None,
    })
}

/// Names the selected items, such as "Bakery, Milk +3". It is empty if all items are selected.
fn subject(records: &SiteRecords, selector: &Selector) -> String {
    if selector.everything {
        return String::new();
    }

    let names = chain!(
        selector
            .departments
            .iter()
            .map(|id| selected_name(records, "departments", &id.0)),
        chain(&selector.brands, selector.attributes.keys()).map(String::as_str),
        selector
            .products
            .iter()
            .map(|id| selected_name(records, "products", id)),
        selector
            .items
            .iter()
            .map(|id| selected_name(records, "items", &id.0))
    )
    .collect_vec();

    if names.len() > NAMED_MAX {
        format!("{} +{}", names[0], names.len() - 1)
    } else {
        names.join(", ")
    }
}

/// Describes a reward with its items, whose names are cut to `width` characters.
fn headline(cx: &Cx, records: &SiteRecords, kind: &BenefitKind, width: usize) -> String {
    let items = if let BenefitKind::Set { parts, .. } = kind {
        list(parts.iter().map(|part| {
            let off = part
                .reward
                .as_ref()
                .map(|it| format!(" ({})", reward(cx, it)));
            format!(
                "{} × {}{}",
                part.units,
                subject(records, &part.selector),
                off.unwrap_or_default()
            )
        }))
    } else {
        kind.selector()
            .map(|it| subject(records, it))
            .unwrap_or_default()
    };

    match deal(cx, kind) {
        Some(deal) if items.is_empty() => deal,
        Some(deal) => format!("{items:.width$}: {deal}"),
        None => items,
    }
}

pub(super) fn default_name(cx: &Cx, records: &SiteRecords, promotion: &Promotion) -> String {
    let name = headline(cx, records, &promotion.benefits[0].kind, NAME_CHARS_MAX / 2);
    format!("{name:.NAME_CHARS_MAX$}")
}

fn with_requirement(cx: &Cx, records: &SiteRecords, deal: String, need: &Requirement) -> String {
    match &need.measure {
        Measure::Spend {
            amount: spend,
            over,
            ..
        } => {
            let id = if *over {
                "promotions-deal-over"
            } else {
                "promotions-deal-spend"
            };
            t!(cx, id, deal = deal, spend = amount(cx, spend))
        }
        Measure::Units(units) if need.selector.everything => {
            t!(cx, "promotions-deal-step", deal = deal, units = units)
        }
        Measure::Units(units) => t!(
            cx,
            "promotions-deal-with",
            deal = deal,
            units = units,
            items = subject(records, &need.selector)
        ),
        Measure::Distinct(_) | Measure::Weight(_) => deal,
    }
}

/// States the offer of a form in a sentence, followed by its other conditions.
pub(super) fn sentence(
    cx: &Cx,
    records: &SiteRecords,
    promotion: &Promotion,
    draft: &Draft,
) -> String {
    let mut shared = &promotion.needs[..];
    let rewards = promotion.benefits.iter().map(|benefit| {
        let needs = std::mem::take(&mut shared).iter().chain(&benefit.needs);
        let deal = headline(cx, records, &benefit.kind, 3 * NAME_CHARS_MAX);
        needs.fold(deal, |deal, need| with_requirement(cx, records, deal, need))
    });
    let offer =
        rewards.reduce(|deal, more| t!(cx, "promotions-deal-plus", deal = deal, more = more));
    let mut sentences = Vec::from_iter(offer);

    let except = promotion.benefits[0]
        .kind
        .selector()
        .and_then(|it| it.except.as_deref());
    for field in CONDITIONS.iter().flat_map(|it| draft.rows(it.1)).flatten() {
        let is_stated = field.name.starts_with("needs") || field.name.starts_with("bonus");
        if is_stated || !draft.is_filled(&field) {
            continue;
        }

        let label = t!(cx, field.label);
        let values = list(
            draft
                .values(&field.name)
                .iter()
                .map(|it| match field.input {
                    Input::Options(_) => option_name(cx, it),
                    Input::Date => cx.locale.format_date(it),
                    Input::Time => cx.locale.format_time(it),
                    _ => it.clone(),
                }),
        );
        sentences.push(match (field.input, except) {
            (Input::Flag, _) => label,
            (Input::Items, Some(except)) => format!("{label}: {}", subject(records, except)),
            _ => format!("{label}: {values}"),
        });
    }
    sentences.join(". ") + "."
}
