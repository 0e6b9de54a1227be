//! Localized formatting of numbers, dates and tender names for documents.

use catalog::Language;
use i18n::Text;
use model::{LocalTime, Tender, tender_name};
use money::{Money, Quantity, Rate};

/// Formats values for a document in one language.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Localizer(pub Language);

impl Localizer {
    /// Returns a localized text that has no arguments.
    pub fn text(self, text: Text) -> &'static str {
        text.localize(self.0)
    }

    pub fn money(self, amount: Money) -> String {
        self.decimal(&amount.to_string())
    }

    pub fn quantity(self, quantity: Quantity) -> String {
        self.decimal(&quantity.to_string())
    }

    /// Localizes a number that is written with a decimal point.
    pub fn decimal(self, number: &str) -> String {
        self.0.format_decimal(number)
    }

    pub fn rate(self, rate: Rate) -> String {
        match self.0 {
            Language::English => rate.to_string(),
            Language::German | Language::French | Language::Spanish => {
                self.decimal(&rate.to_string()).replace('%', " %")
            }
        }
    }

    /// Formats a date and time, to the minute.
    pub fn time(self, at: LocalTime) -> String {
        let iso = at.to_string();
        match iso.split_once(' ') {
            Some((day, time)) => format!("{} {time}", self.day(day)),
            None => iso,
        }
    }

    /// Formats an ISO 8601 date.
    pub fn day(self, iso: &str) -> String {
        self.0.format_date(iso)
    }

    /// Returns the name of a tender.
    pub fn tender(self, tender: &Tender) -> &'static str {
        let kind = tender.kind();
        tender_name(kind, self.0).unwrap_or(kind)
    }

    /// Returns the name of a tender type for totals and reports, or its id if this release does not know the
    /// type.
    pub fn tender_type(self, kind: &str) -> String {
        tender_name(kind, self.0).unwrap_or(kind).to_owned()
    }
}

#[cfg(test)]
mod tests {
    use money::Currency;

    use super::*;

    #[test]
    fn document_texts_use_only_code_page_characters() {
        for language in Language::ALL {
            let texts = i18n::TEXTS.source(language).lines();
            for text in texts.filter(|text| text.starts_with("paper-")) {
                let fits = |c| crate::code_page::encode_char(c).is_some();
                assert!(text.chars().all(fits), "{text}");
            }
        }
    }

    #[test]
    fn numbers_and_dates_are_localized() {
        let at = LocalTime {
            unix_ms: 1_795_773_600_000,
            offset_minutes: -300,
        };
        let written = Language::ALL.map(|language| {
            let localizer = Localizer(language);
            [
                localizer.money(Money::from_minor(-123_456, Currency::USD)),
                localizer.quantity(Quantity::grams(455)),
                localizer.rate(Rate::parse_percent("8.25").unwrap()),
                localizer.time(at),
            ]
        });
        let comma = |date: &str| ["-1234,56", "0,455 kg", "8,25 %", date].map(str::to_owned);
        assert_eq!(
            written,
            [
                ["-1234.56", "0.455 kg", "8.25%", "2026-11-27 05:00"].map(str::to_owned),
                comma("27.11.2026 05:00"),
                comma("27/11/2026 05:00"),
                comma("27/11/2026 05:00"),
            ]
        );
    }
}
