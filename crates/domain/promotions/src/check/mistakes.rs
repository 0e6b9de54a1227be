//! Finds promotions that are valid but probably not what their author meant.

use i18n::{Note, finding};
use money::{Currency, Money, Rate};

use super::{Finding, FindingKind};
use crate::file::edit_distance;
use crate::{BenefitKind, MANUFACTURER, PromotionFile, RewardSpec};

/// Finds likely mistakes in a promotion file. Does not need a catalog.
pub fn likely_mistakes(file: &PromotionFile, currency: Currency) -> Vec<Finding> {
    let mut findings = Vec::new();
    for promotion in &file.promotions {
        let numbers = promotion
            .benefits
            .iter()
            .filter_map(|benefit| suspicious_number(&benefit.kind, currency));
        let zone = promotion.when.zone.as_deref().and_then(fixed_offset_zone);
        let funder = promotion
            .funded_by
            .as_deref()
            .and_then(misspelled_manufacturer);

        findings.extend(
            numbers
                .chain(zone)
                .chain(funder)
                .map(|message| Finding::new(promotion, FindingKind::Suspicious, message)),
        );
    }

    findings
}

fn suspicious_number(kind: &BenefitKind, currency: Currency) -> Option<Note> {
    match kind {
        BenefitKind::NFor { units, price, .. } => {
            let paid = price.text.parse::<u32>().ok().filter(|paid| paid < units)?;
            let price = Money::parse(&price.text, currency).ok()?;
            let free = units - paid;

            // The file's syntax is passed as arguments, so that it is the same in every language.
            let message = finding::PriceOrUnits {
                units,
                price,
                paid,
                fixed: format!("price = \"{price}\""),
                cheapest: format!("cheapest = {{ of = {units}, units = {free} }}"),
            };
            Some(message.note())
        }
        BenefitKind::Unit { steps, .. } => suspicious_steps(steps),
        BenefitKind::Total { steps, .. } => suspicious_steps(steps),
        _ => None,
    }
}

fn suspicious_steps<T>(steps: &[(T, RewardSpec)]) -> Option<Note> {
    let falls = steps.windows(2).find_map(|pair| match pair {
        [
            (_, RewardSpec::Percent(before)),
            (_, RewardSpec::Percent(after)),
        ] if after < before => Some(finding::StepsSwapped { after, before }.note()),
        _ => None,
    });
    steps
        .iter()
        .find_map(|(_, reward)| fractional_percent(reward))
        .or(falls)
}

/// Reports a likely misspelling of `manufacturer`. A misspelled name would be treated as a supplier, whose
/// discounts are taxed differently.
fn misspelled_manufacturer(funder: &str) -> Option<Note> {
    let keyword = MANUFACTURER;
    (1..=2)
        .contains(&edit_distance(&funder.to_lowercase(), keyword))
        .then(|| finding::MisspelledFunder { funder, keyword }.note())
}

fn fractional_percent(reward: &RewardSpec) -> Option<Note> {
    let tiny = matches!(reward, RewardSpec::Percent(rate) if *rate < Rate::from_percent(1));
    tiny.then(|| finding::TINY_PERCENT.note())
}

fn fixed_offset_zone(zone: &str) -> Option<Note> {
    let name = zone.to_ascii_uppercase();
    let fixed =
        ["EST", "MST", "HST", "GMT"].contains(&name.as_str()) || name.starts_with("ETC/GMT");
    fixed.then(|| finding::FixedZone { zone }.note())
}
