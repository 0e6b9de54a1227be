//! Finds promotions that are valid but probably not what their author meant.

use money::{Currency, Money, Rate};

use super::{Finding, FindingKind};
use crate::{FileReward, Gives, PromotionFile};

/// The likely slips of a file. Needs no catalog.
pub fn slips(file: &PromotionFile, currency: Currency) -> Vec<Finding> {
    let mut findings = Vec::new();
    for promotion in &file.promotions {
        let gives = promotion
            .gives
            .iter()
            .filter_map(|give| odd_number(&give.what, currency));
        let zone = promotion.when.zone.as_deref().and_then(fixed_zone);
        findings.extend(
            gives
                .chain(zone)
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
        Gives::Unit { steps, .. } => steps.iter().find_map(|(_, reward)| fraction(reward)),
        Gives::Total { steps, .. } => steps.iter().find_map(|(_, reward)| fraction(reward)),
        _ => None,
    }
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
