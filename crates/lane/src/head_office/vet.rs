//! Whether this release can use what a file or head office says: what would leave every lane without
//! promotions or unable to read codes is told before it takes effect.
//!
//! Only what the ledger's own rules do not check is checked here: their answers must not depend on the
//! release.

use std::collections::BTreeMap;

use catalog::{OfflineCards, Record, Reference, Settings, TenderRule, UnreceiptedReturns};
use devices::{Picture, QR_BYTES_MAX};
use money::Currency;
use promotions::{CompiledBook, PromotionFile};

/// Why this release cannot use a record, for a person.
pub fn unusable(record: &Record, currency: Currency) -> Option<String> {
    if let Some(reason) = card_data(record) {
        return Some(reason);
    }
    match record {
        Record::Promotions(text) => {
            let checked =
                PromotionFile::parse(text).and_then(|file| CompiledBook::compile(&file, currency));
            let problems = checked.err()?;
            let first = problems.first().map(|problem| {
                format!(
                    ": line {}: {} {}",
                    problem.line, problem.message, problem.hint
                )
            });
            let first = first.unwrap_or_default();
            Some(format!("The promotions cannot be used{first}"))
        }
        Record::Settings(settings) => {
            let wrong = unsound(settings)?;
            Some(format!("The settings cannot be used: {wrong}."))
        }
        _ => None,
    }
}

/// Why a record that holds payment card data is refused, without repeating that data.
pub fn card_data(record: &Record) -> Option<String> {
    if !catalog::any_card_data(record) {
        return None;
    }
    let place = match record {
        Record::Item(item) => format!("item {}", item.id),
        Record::Customer(customer) => format!("customer {}", customer.id),
        Record::Employee(employee) => format!("employee {}", employee.id),
        _ => "the file".to_owned(),
    };
    let place = if catalog::holds_card_data(&place) {
        "the file"
    } else {
        &place
    };
    Some(format!(
        "Something in {place} looks like a payment card number, which is never stored. Remove it and try again."
    ))
}

/// The longest logo, as it stands in settings: more than any picture that fits paper takes.
const LOGO_CHARS_MAX: usize = 24_000;

/// The store's settings with those that a file names.
pub fn merged_settings(
    old: &Settings,
    text: &str,
) -> Result<(Settings, catalog::ImportSummary), String> {
    // Read as settings first, for errors that name their line.
    let named = toml::from_str::<Settings>(text).and_then(|_| toml::from_str(text));
    let mut named: serde_json::Map<_, _> = named.map_err(|error| error.to_string())?;
    // A file's logo has any size and colours; the store keeps it as it is printed.
    if let Some(serde_json::Value::String(logo)) = named.get_mut("receipt_logo")
        && let Ok(picture) = Picture::from_base64(logo)
    {
        *logo = picture.to_base64();
    }
    catalog::merge_settings(old, named).map_err(|error| error.to_string())
}

/// What a file of promotions changes. It replaces all that the store has.
pub fn promotions_replaced(
    store: &ledger::StoreView<'_>,
    text: &str,
) -> Result<catalog::ImportSummary, ledger::TableError> {
    const NAMED_MAX: usize = 20;
    let by_id = |text: &str| {
        let file = toml::from_str(text).or_else(|_| serde_json::from_str(text));
        let file: serde_json::Value = file.unwrap_or_default();
        let all = file["promotion"].as_array().into_iter().flatten();
        BTreeMap::from_iter(all.map(|one| {
            (
                one["id"].as_str().unwrap_or_default().to_owned(),
                one.clone(),
            )
        }))
    };
    let mut old = by_id(&store.promotions_at(store.version())?.unwrap_or_default());
    let mut summary = catalog::ImportSummary::default();
    for (id, new) in by_id(text) {
        match old.remove(&id) {
            None => summary.new += 1,
            Some(old) if old == new => summary.unchanged += 1,
            Some(_) => summary.changed += 1,
        }
    }
    if !old.is_empty() {
        summary
            .losses
            .insert("promotions".to_owned(), old.len() as u64);
        let ids = Vec::from_iter(old.keys().take(NAMED_MAX).map(String::as_str)).join(", ");
        let more = if old.len() > NAMED_MAX {
            " and more"
        } else {
            ""
        };
        summary.notes.push(format!(
            "A file of promotions replaces all earlier ones, and this one lacks {ids}{more}."
        ));
    }
    Ok(summary)
}

/// What is wrong with settings.
pub fn unsound(settings: &Settings) -> Option<String> {
    if jiff::tz::TimeZone::get(&settings.time_zone).is_err() {
        return Some(format!(
            "'{}' is not a time zone: write one such as Europe/Berlin",
            settings.time_zone
        ));
    }
    if let Some(fault) = settings.mail.fault() {
        return Some(fault.to_owned());
    }
    if !settings.unreceipted_returns.is_sound() {
        return Some(format!(
            "unreceipted_returns has a limit below zero, or a tender that gives no money back: write \
             limits in minor units, and tenders out of {}",
            UnreceiptedReturns::TENDERS.join(", ")
        ));
    }
    if !settings.offline_cards.is_sound() {
        return Some(format!(
            "offline_cards has a limit below zero, a brand twice, or more than {} payments: write limits in \
             minor units, such as brands = {{ visa = 2000 }}",
            OfflineCards::PAYMENTS_MAX
        ));
    }
    if let Some(place) = settings.not_sold.iter().position(|ban| !ban.is_sound()) {
        return Some(format!(
            "not_sold number {} names no goods, or a day or time that does not exist: write days like \"sun\", \
             \"12-25\" or \"2027-05-09\", and times like \"06:00\"",
            place + 1
        ));
    }
    if !settings.points.is_sound() {
        return Some(
            "points are worth less than nothing, or their step is none: write a step of 1 to 1000000, and \
             its worth in minor units"
                .to_owned(),
        );
    }
    if let Some(wrong) = unsound_pictures(settings) {
        return Some(wrong);
    }
    let rules = settings.tenders.iter();
    let mut unsound = rules.filter(|(kind, rule)| !rule.is_sound(kind));
    if let Some((kind, _)) = unsound.next() {
        return Some(format!(
            "the rule of the tender '{kind}' cannot be one: it has a limit below zero, or over_minor and is \
             none of {}, or is not among {}",
            TenderRule::KINDS_OVER.join(", "),
            TenderRule::KINDS.join(", ")
        ));
    }
    // A layout that cannot be read would make every code of its kind unknown at the lanes.
    let mut codes = settings.embedded_codes.iter();
    let layout = codes.find(|code| !code.is_sound())?;
    Some(format!(
        "the embedded code with prefix '{}' does not come out: prefix, item digits and value digits, \
         and one for value_check, must be 12 digits together; items have 1 to 9 of them, and a value \
         with a check digit of its own 4 or 5",
        layout.prefix
    ))
}

fn unsound_pictures(settings: &Settings) -> Option<String> {
    let logo = &settings.receipt_logo;
    if logo.len() > LOGO_CHARS_MAX {
        return Some(
            "receipt_logo is longer than a picture on paper is: import it as a file".to_owned(),
        );
    }
    if let Some(error) = Picture::from_base64(logo)
        .err()
        .filter(|_| !logo.is_empty())
    {
        return Some(format!("receipt_logo is no picture: {error}"));
    }
    // A receipt's number is longer than the word that stands for it by a few characters at most.
    let qr_max = QR_BYTES_MAX - 20;
    let qr = &settings.receipt_qr;
    (qr.len() > qr_max || qr.chars().any(char::is_control)).then(|| {
        format!("receipt_qr is longer than {qr_max} bytes, or has control characters: write a shorter link")
    })
}

/// A publication merged with what a store holds that has taken all up to `after`, and what it changes there.
pub fn to_publish(
    publication: wire::HqPublication,
    after: u64,
    store: &ledger::StoreView<'_>,
) -> Result<(ledger::Proposal, catalog::ImportSummary), ledger::TableError> {
    let mut summary = catalog::ImportSummary::default();
    let (settings, mut merger) = (store.settings(), catalog::Merger::new(store.taxes()?));
    let (mut records, mut left_out) = (Vec::new(), Vec::new());
    for (sent, place) in publication.records.iter().zip(1..) {
        let merged = match sent.record() {
            Ok(Record::Row(row)) => merger.records(*row, Some(store)).map_err(|problems| {
                Vec::from_iter(problems.iter().map(ToString::to_string)).join("; ")
            }),
            Ok(Record::SomeSettings(text)) => {
                merged_settings(&settings, &text).map(|(merged, changes)| {
                    summary.add(changes);
                    vec![Record::Settings(merged)]
                })
            }
            Ok(Record::Promotions(text)) => {
                summary.add(promotions_replaced(store, &text)?);
                Ok(vec![Record::Promotions(text)])
            }
            Ok(record) => Ok(vec![record]),
            Err(error) => Err(format!(
                "Record {place} cannot be read ({error}): it is of a later release, or damaged."
            )),
        };
        match merged {
            Ok(merged) => match merged
                .iter()
                .find_map(|record| unusable(record, settings.currency))
            {
                None => records.extend(merged),
                Some(reason) => left_out.push(reason),
            },
            Err(reason) => left_out.push(reason),
        }
    }
    store.check()?;
    summary.add(merger.summary());
    let wire::HqPublication {
        number,
        author,
        at_ms,
        ..
    } = publication;
    Ok((
        ledger::Proposal::Publish {
            number,
            after,
            author,
            at_ms,
            records,
            left_out,
        },
        summary,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pictures_of_receipts_are_looked_at() {
        let check = |logo: &str, qr: &str, expected: Option<&str>| {
            let settings = Settings {
                receipt_logo: logo.to_owned(),
                receipt_qr: qr.to_owned(),
                ..Settings::default()
            };
            let told = unsound(&settings);
            match expected {
                None => assert_eq!(told, None),
                Some(expected) => assert!(told.as_ref().unwrap().contains(expected), "{told:?}"),
            }
        };
        let logo = "iVBORw0KGgoAAAANSUhEUgAAABAAAAAQAQAAAAA3iMLMAAAAF0lEQVR42mNgYGCo/4dAFXLoCFmWgQEAcXEPbTZYubMAAAAASUVORK5CYII=";
        check("", "", None);
        check(logo, "https://example.com/{receipt}", None);
        check(&logo[..40], "", Some("receipt_logo"));
        check("logo.png", "", Some("Base64"));
        check(
            &"A".repeat(LOGO_CHARS_MAX + 1),
            "",
            Some("import it as a file"),
        );
        check("", &"x".repeat(281), Some("receipt_qr"));
        check("", "a\nb", Some("receipt_qr"));
    }
}
