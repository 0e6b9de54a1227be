//! Localized formatting of numbers, dates and tender names for documents.

use catalog::Locale;
use i18n::Text;
use model::{LocalTime, Tender, localize_tender_kind};
use money::{Money, Quantity, Rate};

/// Formats values for a document in one locale.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Localizer(pub Locale);

impl Localizer {
    /// Returns the translation of a message that has no arguments.
    pub fn text(self, text: Text) -> &'static str {
        text.localize(self.0)
    }

    pub fn format_money(self, amount: Money) -> String {
        self.0.format_amount(amount)
    }

    pub fn format_quantity(self, quantity: Quantity) -> String {
        self.0.format_decimal(quantity)
    }

    /// Localizes a number that is written with a decimal point.
    pub fn format_decimal(self, number: &str) -> String {
        self.0.format_decimal(number)
    }

    pub fn format_rate(self, rate: Rate) -> String {
        self.0.format_percent(rate)
    }

    /// Formats a date and time, to the minute.
    pub fn format_date_time(self, at: LocalTime) -> String {
        self.0.format_date_time(at)
    }

    /// Formats an ISO 8601 date.
    pub fn format_date(self, iso: &str) -> String {
        self.0.format_date(iso)
    }

    pub fn tender_name(self, tender: &Tender) -> &str {
        let kind = tender.kind();
        localize_tender_kind(kind, self.0).unwrap_or(kind)
    }

    /// Returns the name of a tender type for totals and reports, or its id if this release does not know the
    /// type.
    pub fn tender_type_name(self, kind: &str) -> String {
        localize_tender_kind(kind, self.0)
            .unwrap_or(kind)
            .to_owned()
    }
}

#[cfg(test)]
mod tests {
    use catalog::Language;
    use money::Currency;

    use super::*;

    #[test]
    fn document_texts_use_only_code_page_characters() {
        for language in Language::ALL {
            let texts = i18n::TEXTS.fluent_source(language).lines();
            for text in texts.filter(|text| text.starts_with("printout-")) {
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
            let localizer = Localizer(language.into());
            [
                localizer.format_money(Money::from_minor(-123_456, Currency::USD)),
                localizer.format_quantity(Quantity::from_grams(455)),
                localizer.format_rate(Rate::parse_percent("8.25").unwrap()),
                localizer.format_date_time(at),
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
