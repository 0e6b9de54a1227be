//! Finds promotions that are valid but probably not what their author meant.

use catalog::TenderRule;
use money::{Currency, Money, Rate};

use super::{Finding, FindingKind};
use crate::file::distance;
use crate::{FileReward, Gives, MANUFACTURER, PromotionFile};

/// The likely slips of a file. Needs no catalog.
pub fn slips(file: &PromotionFile, currency: Currency) -> Vec<Finding> {
    let mut findings = Vec::new();
    for promotion in &file.promotions {
        let gives = promotion
            .gives
            .iter()
            .filter_map(|give| odd_number(&give.what, currency));
        let zone = promotion.when.zone.as_deref().and_then(fixed_zone);
        let tender = promotion.tender.as_deref().and_then(no_brand);
        let funder = promotion.funded_by.as_deref().and_then(no_supplier);
        findings.extend(
            gives
                .chain([zone, tender, funder].into_iter().flatten())
                .map(|message| Finding::of(promotion, FindingKind::Doubtful, message)),
        );
    }
    findings
}

fn odd_number(gives: &Gives, currency: Currency) -> Option<String> {
    match gives {
        Gives::NFor { units, price, .. } => {
            let paid = price.text.parse::<u32>().ok().filter(|paid| paid < units)?;
            let (price, free) = (Money::parse(&price.text, currency).ok()?, units - paid);
            Some(format!(
                "{units} for {price}? If so, write price = \"{price}\"; for {units} at the price of {paid}, \
                 write cheapest = {{ of = {units}, units = {free} }}"
            ))
        }
        Gives::Unit { steps, .. } => odd_steps(steps),
        Gives::Total { steps, .. } => odd_steps(steps),
        _ => None,
    }
}

fn odd_steps<T>(steps: &[(T, FileReward)]) -> Option<String> {
    let falls = steps.windows(2).find_map(|pair| match pair {
        [
            (_, FileReward::Percent(before)),
            (_, FileReward::Percent(after)),
        ] if after < before => Some(format!(
            "whoever buys more gets {after} off instead of {before}: are two steps swapped?"
        )),
        _ => None,
    });
    steps
        .iter()
        .find_map(|(_, reward)| fraction(reward))
        .or(falls)
}

/// Any name that is no kind of tender is taken for a brand of card.
fn no_brand(tender: &str) -> Option<String> {
    let meant = match tender.trim_end_matches("-card") {
        _ if TenderRule::KINDS.contains(&tender) => return None,
        "credit" | "debit" => "card",
        "check" => "cheque",
        _ => TenderRule::KINDS
            .into_iter()
            .find(|kind| distance(tender, kind) == 1)?,
    };
    Some(format!(
        "the tender '{tender}' is taken for a brand of card: did you mean '{meant}'?"
    ))
}

/// Any other name is taken for a supplier's, whose discount is taxed differently.
fn no_supplier(funder: &str) -> Option<String> {
    (1..=2)
        .contains(&distance(&funder.to_lowercase(), MANUFACTURER))
        .then(|| {
            format!(
                "'{funder}' is taken for the name of a supplier: did you mean '{MANUFACTURER}'?"
            )
        })
}

fn fraction(reward: &FileReward) -> Option<String> {
    let tiny = matches!(reward, FileReward::Percent(rate) if *rate < Rate::from_percent(1));
    tiny.then(|| "it takes less than 1% off: for 20%, write 20 and not 0.2".to_owned())
}

fn fixed_zone(zone: &str) -> Option<String> {
    let name = zone.to_ascii_uppercase();
    let fixed =
        ["EST", "MST", "HST", "GMT"].contains(&name.as_str()) || name.starts_with("ETC/GMT");
    fixed.then(|| {
        format!("the zone {zone} has no summer time: name a city, such as America/New_York")
    })
}
