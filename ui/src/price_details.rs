//! Explains in the store's language why each promotion did or did not apply to the sale.

use model::{Explanation, PromotionId, PromotionVerdict};
use money::{Money, Quantity, Unit};

use crate::state::Model;

/// Explains one verdict. `all` supplies the names of the other promotions that the explanation mentions.
pub fn explain(model: &Model, why: &Explanation, all: &[PromotionVerdict]) -> String {
    let locale = model.locale();
    let text = |id| model.localize(id).to_owned();
    let add = |quantity: Quantity| {
        t!(
            model,
            "explain-add",
            quantity = locale.format_decimal(quantity)
        )
    };
    let names = |ids: &[PromotionId]| {
        let named = all
            .iter()
            .filter(|verdict| ids.contains(&verdict.promotion));
        let names = Vec::from_iter(named.map(|verdict| verdict.name.as_str()));
        (!names.is_empty()).then(|| names.join(", "))
    };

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
            t!(model, "explain-starts", time = locale.format_value(until))
        }
        Explanation::Inactive { until: None } => text("explain-ended"),
        Explanation::NotForThisCustomer => text("explain-other-customer"),
        Explanation::WrongLocation => text("explain-other-location"),
        Explanation::NeedsCoupon { coupon } => t!(model, "explain-needs-coupon", coupon = coupon),
        Explanation::NeedsTender { tender } => t!(
            model,
            "explain-needs-tender",
            tender = model::TenderKind::localize_id(tender, model.locale()).unwrap_or(tender)
        ),
        Explanation::LimitReached => text("explain-limit-reached"),
        Explanation::ShortOfUnits { units } => add(Quantity::each(*units)),
        Explanation::ShortOfDistinctItems { items } => {
            t!(model, "explain-add-different", count = items)
        }
        Explanation::ShortOfGrams { grams } => add(Quantity::from_grams(*grams)),
        Explanation::ShortOfPounds { thousandths } => {
            add(Quantity::from_milli(*thousandths, Unit::Pound))
        }
        Explanation::ShortOfAmount { amount } => t!(model, "explain-spend", amount = amount),
        Explanation::Blocked { by } if let Some(other) = names(std::slice::from_ref(by)) => {
            t!(model, "explain-blocked", other = other)
        }
        Explanation::Beaten { by, gain } if let Some(other) = names(by) => {
            t!(model, "explain-beaten", other = other, amount = gain)
        }
        Explanation::NothingToGain => text("explain-no-discount"),
        Explanation::Blocked { .. } | Explanation::Beaten { .. } | Explanation::NotChosen => {
            text("explain-not-chosen")
        }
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
        sentences.push(t!(model, id, amount = amount, items = items.join(", ")));
    }

    if points != 0 {
        let points = t!(model, "points", count = points);
        sentences.push(t!(model, "explain-earns", points = points));
    }

    if sentences.is_empty() {
        sentences.push(model.localize("explain-applied").to_owned());
    }
    sentences.extend(withheld.map(|amount| t!(model, "explain-capped", amount = amount)));
    sentences.join(" ")
}
