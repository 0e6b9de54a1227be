//! The rules for settings. A range or a length is declared on its field in `catalog`, and needs no code here.

use catalog::{Bitmap, Limit, QR_BYTES_MAX, Settings, TenderKind};
use i18n::{Note, admin};
use money::Money;

/// The maximum length of `receipt_qr`. It leaves room for the receipt's barcode, which is at most a few characters
/// longer than its placeholder.
const RECEIPT_QR_BYTES_MAX: usize = QR_BYTES_MAX - 20;

/// A setting that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", self.note())]
pub struct SettingsError {
    /// The path of the field, such as `points.step`. Lists are indexed from 0.
    pub field: String,
    pub reason: Note,
}

impl SettingsError {
    /// Returns the name of the top-level setting.
    pub fn setting(&self) -> &str {
        self.field.split_once('.').map_or(&self.field, |it| it.0)
    }

    /// Returns the reason together with the field, for a message that is not shown at that field.
    pub fn note(&self) -> Note {
        let name = &self.field;
        admin::BadSetting { name }
            .note()
            .followed_by(self.reason.clone())
    }
}

/// Returns the first setting that cannot be used.
pub fn settings_error(settings: &Settings) -> Option<SettingsError> {
    let error = |field: &str, reason| {
        let field = field.to_owned();
        Some(SettingsError { field, reason })
    };

    if let Some((field, limit)) = settings.broken_limit() {
        let reason = match limit {
            Limit::Minimum(min) => admin::TooSmall { min }.note(),
            Limit::Maximum(max) => admin::TooLarge { max }.note(),
            Limit::Characters(max) => admin::TooLong { max }.note(),
            Limit::Entries(max) => admin::TooMany { max }.note(),
        };
        return error(&field, reason);
    }

    // A larger increment would round whole sales away. The limit depends on the currency, so no field can declare it.
    let currency = settings.currency;
    let max = Money::from_minor(currency.approx_minor_for_usd(1), currency);
    if settings.cash_rounding_minor > max.minor() {
        return error("cash_rounding_minor", admin::TooLarge { max }.note());
    }

    let release = &settings.release;
    if release != Settings::STABLE_RELEASE && semver::Version::parse(release).is_err() {
        return error("release", admin::BAD_RELEASE.note());
    }
    let name = &settings.time_zone;
    if jiff::tz::TimeZone::get(name).is_err() {
        return error("time_zone", admin::BadTimeZone { name }.note());
    }
    if settings.mail.validation_error().is_some() {
        return error("mail", admin::BAD_MAIL.note());
    }

    let logo = &settings.receipt_logo;
    if !logo.is_empty()
        && let Err(reason) = Bitmap::from_base64(logo)
    {
        return error("receipt_logo", admin::BadLogo { reason }.note());
    }
    let link = &settings.receipt_qr;
    if link.len() > RECEIPT_QR_BYTES_MAX || link.contains(char::is_control) {
        return error("receipt_qr", admin::BAD_LINK.note());
    }

    if let Some(at) = settings.not_sold.iter().position(|ban| !ban.is_valid()) {
        return error(&format!("not_sold.{at}"), admin::BAD_BAN.note());
    }
    // With an invalid layout, the lanes could not read any barcode that has the layout's prefix.
    if let Some(at) = settings.embedded_codes.iter().position(|it| !it.is_valid()) {
        return error(&format!("embedded_codes.{at}"), admin::BAD_BARCODE.note());
    }

    for (at, rate) in settings.foreign_cash.iter().enumerate() {
        let smallest = Money::from_minor(1, rate.currency);
        if rate.convert(smallest, settings.currency).is_none() {
            return error(&format!("foreign_cash.{at}.rate"), admin::BAD_RATE.note());
        }
    }
    if !settings.unreceipted_returns.is_valid() {
        return error(
            "unreceipted_returns.tenders",
            admin::BAD_REFUND_TENDER.note(),
        );
    }
    let mut disabled = settings.disabled_tenders.iter();
    if let Some(name) = disabled.find(|kind| !TenderKind::OPTIONAL.contains(kind)) {
        return error("disabled_tenders", admin::TenderRequired { name }.note());
    }
    if !settings.has_valid_custom_tenders() {
        return error("custom_tenders", admin::BAD_TYPES.note());
    }
    let (kind, _) = settings
        .tenders
        .iter()
        .find(|(kind, rule)| !rule.is_valid(kind))?;
    error(&format!("tenders.{kind}"), admin::BAD_CHANGE.note())
}

#[cfg(test)]
mod tests {
    use catalog::Language;

    use super::*;

    const LOGO: &str = "iVBORw0KGgoAAAANSUhEUgAAABAAAAAQAQAAAAA3iMLMAAAAF0lEQVR42mNgYGCo/4dAFXLoCFmWgQEAcXEPbTZYubMAAAAASUVORK5CYII=";

    fn error_of(text: &str) -> Option<SettingsError> {
        settings_error(&Settings::from_toml(text).unwrap())
    }

    #[track_caller]
    fn check(text: &str, field: &str, reason: &str) {
        let error = error_of(text).expect(text);
        assert_eq!(error.field, field);
        assert!(error.reason.to_string().contains(reason), "{error}");
        assert!(error.to_string().contains(field), "{error}");
        assert_ne!(
            error.reason.localize(Language::German),
            error.reason.to_string()
        );
    }

    #[test]
    fn validates_the_receipt_logo_and_qr_code() {
        assert_eq!(error_of(""), None);
        let valid =
            format!("receipt_logo = '{LOGO}'\nreceipt_qr = 'https://example.com/{{receipt}}'");
        assert_eq!(error_of(&valid), None);

        let logo =
            |text: &str, reason| check(&format!("receipt_logo = '{text}'"), "receipt_logo", reason);
        logo(&LOGO[..40], "PNG");
        logo("logo.png", "Base64");
        logo(&"A".repeat(24_001), "24000 characters");
        check(
            &format!("receipt_qr = '{}'", "x".repeat(281)),
            "receipt_qr",
            "QR code",
        );
        check(r#"receipt_qr = "a\nb""#, "receipt_qr", "QR code");
    }

    #[test]
    fn names_the_field_that_breaks_a_rule() {
        check("release = 'new'", "release", "0.1.0");
        check("time_zone = 'Mars'", "time_zone", "Mars");
        check("mail.server = 'a:25'", "mail", "smtp.example.com");
        check(
            "not_sold = [{ goods = {}, from = '1' }]",
            "not_sold.0",
            "06:00",
        );
        check(
            "foreign_cash = [{ currency = 'EUR', rate = '0' }]",
            "foreign_cash.0.rate",
            "1.0845",
        );
        check("disabled_tenders = ['cash']", "disabled_tenders", "cash");
        check("custom_tenders = ['a', 'A']", "custom_tenders", "different");
        check(
            "tenders.card.overpay_max_minor = 1",
            "tenders.card",
            "change",
        );
    }

    #[test]
    fn a_misspelled_tender_is_refused_in_every_setting() {
        for setting in [
            "disabled_tenders = ['KIND']",
            "tenders.'KIND'.whole = true",
            "unreceipted_returns.tenders = ['KIND']",
        ] {
            let parse = |kind| Settings::from_toml(&setting.replace("KIND", kind));
            let is_valid = |settings: Settings| settings_error(&settings).is_none();
            assert!(is_valid(parse("account").unwrap()), "{setting}");
            assert!(!is_valid(parse("custom:Vemno").unwrap()), "{setting}");

            for kind in ["acount", "Account", "custom", "Venmo", ""] {
                let error = parse(kind).unwrap_err().to_string();
                let expected = format!("'{kind}' is not a kind of tender");
                assert!(error.contains(&expected), "{setting}: {error}");
            }
        }
    }

    #[test]
    fn cash_rounding_is_at_most_about_a_dollar() {
        assert_eq!(error_of("cash_rounding_minor = 100"), None);
        check(
            "cash_rounding_minor = 101",
            "cash_rounding_minor",
            "1.00 or less",
        );
        check(
            "currency = 'JPY'\ncash_rounding_minor = 500",
            "cash_rounding_minor",
            "100 or less",
        );

        for country in catalog::Country::all() {
            let settings = Settings {
                currency: country.currency,
                cash_rounding_minor: country.cash_rounding_minor(),
                ..Settings::default()
            };
            assert_eq!(settings_error(&settings), None, "{}", country.code);
        }
    }

    #[test]
    fn enforces_the_declared_limits() {
        assert_eq!(error_of("day_starts_at_hour = 23\nworking_days = 1"), None);
        check(
            "day_starts_at_hour = 24",
            "day_starts_at_hour",
            "23 or less",
        );
        check("working_days = 0", "working_days", "1 or more");
        check("points.step = 0", "points.step", "1 or more");
        check("points.step = 1000001", "points.step", "1000000 or less");
        check(
            "saved_discounts = [{ percent = 5 }, { percent = 101 }]",
            "saved_discounts.1.percent",
            "100 or less",
        );
        check(
            "custom_tenders = ['a', 'b', 'c', 'd', 'e', 'f', 'g']",
            "custom_tenders",
            "6 entries",
        );
        check(
            "custom_tenders = ['twenty-one characters']",
            "custom_tenders.0",
            "20 characters",
        );
        for field in [
            "account_limit_minor",
            "custom_amount_max_minor",
            "offline_cards.sum_max_minor",
            "points.value_minor",
            "tenders.card.min_minor",
            "tenders.card.max_minor",
            "tenders.check.overpay_max_minor",
            "unreceipted_returns.cash_max_minor",
            "unreceipted_returns.day_max_minor",
            "unreceipted_returns.return_max_minor",
        ] {
            check(&format!("{field} = -1"), field, "0 or more");
        }
    }
}
