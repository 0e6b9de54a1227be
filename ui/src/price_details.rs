//! Explains in the store's language why each promotion did or did not apply to the sale.

use model::{Explanation, PromotionId, PromotionVerdict, localize_tender_kind};
use money::{Money, Quantity, Unit};

use crate::numbers::format_total;
use crate::state::Model;
use crate::texts::localize_with_args;

/// Explains one verdict. `all` supplies the names of the other promotions that the explanation mentions.
pub fn explain(model: &Model, why: &Explanation, all: &[PromotionVerdict]) -> String {
    let locale = model.locale();
    let text = |id, args: &[(&'static str, &str)]| localize_with_args(locale, id, args);
    let money = |amount: &Money| format_total(*amount, locale);
    let add = |quantity: Quantity| {
        text(
            "explain-add",
            &[("quantity", &locale.format_decimal(quantity))],
        )
    };
    let names = |ids: &[PromotionId]| {
        let named = all
            .iter()
            .filter(|verdict| ids.contains(&verdict.promotion));
        let names = Vec::from_iter(named.map(|verdict| verdict.name.as_str()));
        (!names.is_empty()).then(|| names.join(", "))
    };
    let not_chosen = || text("explain-not-chosen", &[]);
    match why {
        Explanation::Applied {
            amount,
            points,
            to,
            withheld,
        } => {
            let lines = Vec::from_iter(to.iter().map(|discounted| discounted.line));
            explain_benefit(model, *amount, *points, &lines, *withheld)
        }
        Explanation::Inactive { until: Some(until) } => {
            text("explain-starts", &[("time", &locale.format_value(until))])
        }
        Explanation::Inactive { until: None } => text("explain-ended", &[]),
        Explanation::NotForThisCustomer => text("explain-other-customer", &[]),
        Explanation::WrongLocation => text("explain-other-location", &[]),
        Explanation::NeedsCoupon { coupon } => text("explain-needs-coupon", &[("coupon", coupon)]),
        Explanation::NeedsTender { tender } => {
            let tender = localize_tender_kind(tender, locale).unwrap_or(tender);
            text("explain-needs-tender", &[("tender", tender)])
        }
        Explanation::LimitReached => text("explain-limit-reached", &[]),
        Explanation::ShortOfUnits { units } => add(Quantity::each(*units)),
        Explanation::ShortOfDistinctItems { items } => {
            text("explain-add-different", &[("count", &items.to_string())])
        }
        Explanation::ShortOfGrams { grams } => add(Quantity::from_grams(*grams)),
        Explanation::ShortOfPounds { thousandths } => {
            add(Quantity::from_milli(*thousandths, Unit::Pound))
        }
        Explanation::ShortOfAmount { amount } => {
            text("explain-spend", &[("amount", &money(amount))])
        }
        Explanation::Blocked { by } => names(std::slice::from_ref(by))
            .map_or_else(not_chosen, |other| {
                text("explain-blocked", &[("other", &other)])
            }),
        Explanation::Beaten { by, gain } => names(by).map_or_else(not_chosen, |other| {
            text(
                "explain-beaten",
                &[("other", &other), ("amount", &money(gain))],
            )
        }),
        Explanation::NothingToGain => text("explain-no-discount", &[]),
        Explanation::NotChosen => not_chosen(),
    }
}

/// Describes the discount and points that a promotion gave on the lines with these numbers.
fn explain_benefit(
    model: &Model,
    amount: Money,
    points: i64,
    lines: &[u32],
    withheld: Option<Money>,
) -> String {
    let locale = model.locale();
    let text = |id, args: &[(&'static str, &str)]| localize_with_args(locale, id, args);
    let discounted = model
        .lines()
        .into_iter()
        .filter(|line| lines.contains(&line.number));
    let mut items = Vec::from_iter(discounted.map(|line| line.description.as_str()));
    items.dedup();
    let mut sentences = Vec::new();
    if !amount.is_zero() {
        let id = if items.is_empty() {
            "explain-saves"
        } else {
            "explain-saves-on"
        };
        sentences.push(text(
            id,
            &[
                ("amount", &format_total(amount, locale)),
                ("items", &items.join(", ")),
            ],
        ));
    }
    if points != 0 {
        let points = text("points", &[("count", &points.to_string())]);
        sentences.push(text("explain-earns", &[("points", &points)]));
    }
    if sentences.is_empty() {
        sentences.push(text("explain-applied", &[]));
    }
    sentences.extend(withheld.map(|amount| {
        text(
            "explain-capped",
            &[("amount", &format_total(amount, locale))],
        )
    }));
    sentences.join(" ")
}
