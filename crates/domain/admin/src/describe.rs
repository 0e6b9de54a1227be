//! Says in one sentence what a change did, for histories, titles and notices.

use catalog::{ItemId, PromotionSection, Record};
use i18n::{Locale, history};
use itertools::Itertools;

/// The number of changed fields that are named.
const FIELDS_NAMED_MAX: usize = 3;

/// Something that a record refers to, and for which a front end may know a better name.
pub enum Mention<'a> {
    Item(&'a ItemId),
    Field(&'a str),
}

/// Describes the change from `before`, which is `None` for a new record.
pub fn describe(before: Option<&Record>, after: &Record, locale: Locale) -> String {
    describe_with(before, after, locale, &|_| None)
}

/// Like [`describe()`], with the front end's names for items and fields.
pub fn describe_with(
    before: Option<&Record>,
    after: &Record,
    locale: Locale,
    names: &dyn Fn(Mention<'_>) -> Option<String>,
) -> String {
    let item = |id: &ItemId| names(Mention::Item(id)).unwrap_or_else(|| id.0.clone());
    let name_of = |record: &Record| name_with(record, locale, &item);

    let name = &name_of(after);
    let changed = |[old, new]: [String; 2]| history::Changed { name, old, new }.localize(locale);
    let was_inactive =
        before.is_some_and(is_removed) && matches!(after, Record::Item(_) | Record::Employee(_));
    let before = before.filter(|it| !is_removed(it) || is_removed(after));
    match (before, after) {
        (None, Record::Stock { .. } | Record::Settings(_)) => {
            history::Edited { name }.localize(locale)
        }
        _ if is_removed(after) && !before.is_some_and(is_removed) => {
            let name = name_of(before.unwrap_or(after));
            if matches!(after, Record::Item(_)) {
                history::Archived { name }.localize(locale)
            } else {
                history::Removed { name }.localize(locale)
            }
        }
        (None, _) if was_inactive => history::Restored { name }.localize(locale),
        (None, _) => history::Added { name }.localize(locale),
        (Some(Record::Item(old)), Record::Item(new)) if old.exact_price() != new.exact_price() => {
            changed([old, new].map(|item| locale.format_price(item.exact_price())))
        }
        (Some(Record::Tax(old)), Record::Tax(new)) if old.rate != new.rate => {
            changed([old, new].map(|tax| locale.format_percent(tax.rate)))
        }
        (Some(Record::Employee(old)), Record::Employee(new)) if old.role != new.role => {
            changed([old, new].map(|employee| employee.role.localize(locale)))
        }
        (Some(Record::Employee(old)), Record::Employee(new)) if old.pin_hash != new.pin_hash => {
            history::NewPin { name }.localize(locale)
        }
        (Some(Record::Item(old)), Record::Item(new))
            if old.selling.variant != new.selling.variant =>
        {
            let name = new.selling.variant.as_ref().map_or(name, |it| &it.name);
            history::Variants { name }.localize(locale)
        }
        (Some(old), _) if name_of(old) != *name => history::Renamed {
            old: name_of(old),
            name,
        }
        .localize(locale),
        (Some(old), _) => {
            let fields = old.changed_fields(after);
            let fields = fields
                .iter()
                .map(|field| catalog::Settings::name_of_field(field))
                .dedup();
            let fields = fields.filter_map(|field| names(Mention::Field(field)));
            let fields = fields.take(FIELDS_NAMED_MAX).join(", ");

            let edited = history::Edited { name }.localize(locale);
            if fields.is_empty() {
                edited
            } else {
                format!("{edited} ({fields})")
            }
        }
    }
}

/// Returns what people call a record.
pub(crate) fn name_of(record: &Record, locale: Locale) -> String {
    name_with(record, locale, &|id| id.0.clone())
}

fn name_with(record: &Record, locale: Locale, item: &dyn Fn(&ItemId) -> String) -> String {
    match record {
        Record::Item(one) => one.description.clone(),
        Record::Employee(one) => one.name.clone(),
        Record::Department(one) if one.is_removed() => one.id.0.clone(),
        Record::Department(one) => history::Department { name: &one.name }.localize(locale),
        Record::Tax(one) => one.name.clone(),
        Record::Customer(one) => one.id.0.clone(),
        Record::Promotion(one) if one.section() == PromotionSection::Promotion => {
            history::Promotion { name: one.name() }.localize(locale)
        }
        Record::Promotion(_) => history::PROMOTIONS.localize(locale).to_owned(),
        Record::Settings(_) => history::SETTINGS.localize(locale).to_owned(),
        Record::Recall(one) => history::Recall {
            name: item(&one.item),
        }
        .localize(locale),
        Record::Label(_) => i18n::label::TITLE.localize(locale).to_owned(),
        Record::Photo(one) => history::Photo {
            name: item(&one.item),
        }
        .localize(locale),
        Record::Stock { item: id, .. } => item(id),
    }
}

fn is_removed(record: &Record) -> bool {
    match record {
        Record::Item(one) => one.archived,
        Record::Employee(one) => one.left,
        Record::Department(one) => one.is_removed(),
        Record::Promotion(one) => one.is_removed(),
        Record::Recall(one) => one.is_lifted(),
        Record::Photo(one) => one.digest.is_none(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use catalog::{PromotionRecord, Settings};

    use super::*;

    #[test]
    fn a_description_names_what_changed() {
        let promotion = |text: &str| Record::Promotion(PromotionRecord::new("p", text));
        let none = promotion("");
        let tea = promotion("[[promotion]]\nname = 'Tea week'");
        let jam = promotion("[[promotion]]\nname = 'Jam week'");
        let [plain, tips] = [false, true].map(|tips| {
            Record::Settings(Settings {
                tips,
                ..Settings::default()
            })
        });
        let locale = Locale::new(i18n::Language::English, None);

        for (before, after, expected) in [
            (None, &tea, "Added the promotion “Tea week”"),
            (Some(&none), &tea, "Added the promotion “Tea week”"),
            (Some(&tea), &none, "Removed the promotion “Tea week”"),
            (
                Some(&tea),
                &jam,
                "Changed the promotion “Tea week” to the promotion “Jam week”",
            ),
            (Some(&plain), &tips, "Edited settings (Tips)"),
        ] {
            let text = describe_with(before, after, locale, &|it| {
                matches!(it, Mention::Field("tips")).then(|| "Tips".to_owned())
            });
            assert_eq!(text, expected);
        }
    }
}
