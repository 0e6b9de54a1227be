//! Amounts, quantities and times in the user's locale.

use std::fmt::Display;

use catalog::{Locale, Record};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use model::{BusinessDay, LocalTime};
use money::{Currency, Money, Quantity, UnitPrice};

use crate::{Cx, t};

impl Cx {
    pub fn currency(&self) -> Currency {
        self.site.settings.currency
    }

    /// Returns an amount in the site's currency.
    pub fn amount(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency())
    }

    /// Formats an amount with its currency symbol: `$1,850.88`.
    pub fn money(&self, money: Money) -> String {
        grouping(self.locale).format_money(money)
    }

    /// Formats an amount without its currency symbol: `1,850.88`.
    pub fn price(&self, amount: impl Into<UnitPrice>) -> String {
        self.locale.format_amount(amount)
    }

    /// Formats a count or a measure: `1,850`.
    pub fn number(&self, number: impl Display) -> String {
        self.locale.format_number(number)
    }

    /// Formats a quantity without trailing zeros: `1,540` or `1.25 lb`.
    pub fn quantity(&self, quantity: Quantity) -> String {
        let text = quantity.to_string();
        let Some((number, unit)) = text.split_once(' ') else {
            return self.number(text);
        };
        let number = number.trim_end_matches('0').trim_end_matches('.');
        format!("{}\u{a0}{unit}", self.number(number))
    }

    /// Formats thousandths of an item's unit.
    pub fn quantity_of(&self, item: &catalog::Item, milli: i64) -> String {
        self.quantity(Quantity::from_milli(milli, item.sold_by))
    }

    /// Formats a stock level, or a dash if there is none.
    pub fn level_of(&self, item: &catalog::Item, milli: Option<i64>) -> String {
        milli.map_or("–".to_owned(), |milli| self.quantity_of(item, milli))
    }

    /// Formats `part / whole` as `31.4%`, or as a dash if `whole` is zero.
    pub fn percent(&self, part: i64, whole: i64) -> String {
        match percentage(part, whole) {
            Some(number) => self.locale.format_percent(format!("{number}%")),
            None => "–".to_owned(),
        }
    }

    /// Formats a day as `12/26/2026`.
    pub fn date(&self, day: BusinessDay) -> String {
        self.locale.format_date(day)
    }

    /// Formats a day as `Friday`.
    pub fn weekday(&self, day: BusinessDay) -> String {
        let index = day.date().weekday().to_monday_zero_offset();
        nth_word(&t!(self, "calendar-weekdays"), index)
    }

    /// Formats a day's month as `October 2026`.
    pub fn month(&self, day: BusinessDay) -> String {
        let name = nth_word(&t!(self, "calendar-months"), day.date().month() - 1);
        format!("{name} {}", day.date().year())
    }

    /// Formats a day as `Oct 16`.
    pub fn short_date(&self, day: BusinessDay) -> String {
        let month = nth_word(&t!(self, "calendar-short-months"), day.date().month() - 1);
        t!(self, "calendar-day", day = day.date().day(), month = month)
    }

    /// Says what a change did, with the names of items and the labels of fields that the pages use.
    pub fn describe_change(
        &self,
        records: &crate::SiteRecords,
        before: Option<&Record>,
        after: &Record,
    ) -> String {
        // A setting's label is a sentence with a blank for its number.
        let number = |field: &str| {
            let Record::Settings(settings) = after else {
                return String::new();
            };
            match crate::pages::settings::effective_settings(settings)[field].as_i64() {
                Some(minor) if field.ends_with("_minor") => {
                    self.money(Money::from_minor(minor, settings.currency))
                }
                Some(count) => count.to_string(),
                None => "–".to_owned(),
            }
        };

        admin::describe_with(before, after, self.locale, &|mention| match mention {
            admin::Mention::Item(id) => Some(records.items.get(id)?.description.clone()),
            admin::Mention::Field(field) => ["setting", "items", "staff"].iter().find_map(|page| {
                let id = format!("{page}-{}", field.replace('_', "-"));
                Some(
                    crate::TEXTS
                        .find(self.locale, &id)?
                        .replace(crate::form::BLANK, &number(field)),
                )
            }),
        })
    }

    /// Converts a Unix time to the site's time zone.
    pub fn local(&self, unix_ms: u64) -> LocalTime {
        local_time(&self.site.settings.time_zone, unix_ms)
    }

    pub fn day_at(&self, unix_ms: u64) -> BusinessDay {
        self.local(unix_ms)
            .business_day_starting_at(self.site.settings.day_starts_at_hour)
    }

    /// Formats the time of day: `2:05 PM`.
    pub fn time(&self, at: LocalTime) -> String {
        self.locale.format_time(at)
    }

    /// Returns the hour on the site's clock.
    pub fn hour(&self) -> u8 {
        self.site.now.to_civil().hour().unsigned_abs()
    }

    /// Formats a Unix time, with its date unless that is today.
    pub fn when(&self, unix_ms: u64) -> String {
        let at = self.local(unix_ms);
        if at.to_civil().date() == self.site.now.to_civil().date() {
            self.time(at)
        } else {
            self.locale.format_date_time(at)
        }
    }
}

/// Returns the locale for amounts that are only read. It groups digits even if no country is set.
pub(crate) fn grouping(locale: Locale) -> Locale {
    let unknown = "ZZ".parse().ok();
    Locale::new(locale.language, locale.country.or(unknown))
}

/// Converts a Unix time to a time zone, or to UTC if the zone is unknown.
pub fn local_time(zone: &str, unix_ms: u64) -> LocalTime {
    let zone = TimeZone::get(zone).unwrap_or(TimeZone::UTC);
    let at = Timestamp::from_millisecond(unix_ms.cast_signed()).unwrap_or(Timestamp::MAX);
    LocalTime {
        unix_ms,
        offset_minutes: zone.to_offset(at).seconds() / 60,
    }
}

/// Returns `part / whole` in percent, with one decimal place.
pub(crate) fn percentage(part: i64, whole: i64) -> Option<String> {
    // Adding zero turns a negative zero into a positive one.
    let tenths = (part as f64 * 1000.0 / whole as f64).round() + 0.0;
    (whole != 0).then(|| format!("{:.1}", tenths / 10.0))
}

fn nth_word(list: &str, index: i8) -> String {
    let word = list.split(' ').nth(index as usize);
    word.unwrap_or_default().to_owned()
}
