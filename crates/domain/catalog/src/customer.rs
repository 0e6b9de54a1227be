//! Customer records. A customer's fields use the same text format in files, cashier input and the directory.

use std::collections::BTreeSet;
use std::num::NonZeroU64;

use i18n::{Language, Text, row};
use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantArray;

use crate::dates::{is_date, parse_month_and_day};
use crate::item::text_id;
use crate::matching::{digits_of, fold_text, name_matches, phone_matches};
use crate::{Country, CountryCode, RecordId};

text_id!(
    /// Identifies a customer in any chain. It starts with the number on their loyalty card. See [`RecordId`].
    CustomerId
);

impl CustomerId {
    /// Returns whether a new customer may have this number.
    pub fn is_valid(&self) -> bool {
        crate::ItemCode::parse_internal(self.number()).is_ok()
            && !crate::code_contains_card_data(&self.0)
    }

    /// Returns this number, followed by all numbers that were merged into it. `aliases_of` looks up one step.
    pub fn with_aliases<E>(
        &self,
        aliases_of: impl Fn(&str) -> Result<Vec<String>, E>,
    ) -> Result<Vec<CustomerId>, E> {
        let mut numbers = vec![self.clone()];
        let mut done = 0;
        while let Some(number) = numbers.get(done) {
            for alias in aliases_of(&number.0)?.into_iter().map(CustomerId) {
                // Concurrent merges can form a cycle.
                if !numbers.contains(&alias) {
                    numbers.push(alias);
                }
            }
            done += 1;
        }
        Ok(numbers)
    }
}

/// The maximum number of groups, contracts or consents per customer.
const WORDS_MAX: usize = 20;
/// The maximum length of a field, in characters.
const TEXT_CHARS_MAX: usize = 200;
/// The maximum length of a phone number, in characters.
const PHONE_CHARS_MAX: usize = 32;

/// The number of digits at the end of a phone number that its national and international forms share.
const PHONE_KEY_DIGITS: usize = 7;
/// The text that stands for a personal detail in records that are kept permanently.
pub const WITHHELD: &str = "(withheld)";

/// The total spend at which customers are upgraded to each loyalty tier. It is net of returns and includes all
/// stores of a chain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TierThresholds {
    /// The spend for silver, in minor units. Omit it to assign silver only manually.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silver_minor: Option<NonZeroU64>,
    /// The spend for gold, in minor units. Omit it to assign gold only manually.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gold_minor: Option<NonZeroU64>,
}

impl TierThresholds {
    /// Returns the highest tier that this spend earns.
    pub fn tier_for(&self, spent_minor: i64) -> Tier {
        let spent = u64::try_from(spent_minor).unwrap_or(0);
        let reaches = |threshold: NonZeroU64| spent >= threshold.get();

        if self.gold_minor.is_some_and(reaches) {
            Tier::Gold
        } else if self.silver_minor.is_some_and(reaches) {
            Tier::Silver
        } else {
            Tier::Basic
        }
    }
}

/// A loyalty tier. The variants are ordered from lowest to highest.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Tier {
    Basic,
    Silver,
    Gold,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Customer {
    pub id: CustomerId,
    pub name: String,
    pub tier: Tier,
    pub phone: Option<String>,
    #[serde(default, skip_serializing_if = "CustomerDetail::is_empty")]
    pub detail: CustomerDetail,
}

/// Optional details about a customer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CustomerDetail {
    pub email: Option<String>,
    /// The number of the tax exemption certificate.
    pub exemption: Option<String>,
    /// Whether the customer may buy on account.
    pub on_account: bool,
    /// Customer groups that promotions can refer to, such as `club`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub groups: BTreeSet<String>,
    /// Whether the customer works for the store.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub employee: bool,
    /// The contracts whose prices apply to the customer.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub contracts: BTreeSet<String>,
    /// Month and day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub birthday: Option<(u8, u8)>,
    /// The kinds of contact that the customer has consented to, such as `email` or `sms`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub consent: BTreeSet<String>,
    /// A note for the store's staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The last day of the tax exemption as an ISO 8601 date, or `None` if it does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exempt_until: Option<String>,
    /// The address on invoices, with commas between its lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub billing_address: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub billing_country: Option<CountryCode>,
    /// The tax number on invoices, such as a VAT ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_number: Option<String>,
}

impl CustomerDetail {
    pub fn is_empty(&self) -> bool {
        *self == CustomerDetail::default()
    }

    /// Returns the exemption certificate if it is valid on `day`, an ISO 8601 date.
    pub fn exemption_valid_on(&self, day: &str) -> Option<&String> {
        let holds = self
            .exempt_until
            .as_deref()
            .is_none_or(|until| day <= until);
        if holds { self.exemption.as_ref() } else { None }
    }
}

/// A field of a customer. Files, commands and journals all use the same text format for its value. An empty
/// string clears the field.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
    VariantArray,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum CustomerField {
    Name,
    /// A phone number, such as `+1 555-0123`.
    Phone,
    /// An email address, such as `ada@example.org`.
    Email,
    /// Month and day, such as `04-27`.
    Birthday,
    /// Words separated by spaces.
    Consent,
    /// `basic`, `silver` or `gold`.
    Tier,
    /// Words separated by spaces.
    Groups,
    /// Words separated by spaces.
    Contracts,
    /// `yes` or `no`.
    Employee,
    /// `yes` or `no`.
    OnAccount,
    /// The number of the tax exemption certificate.
    Exemption,
    /// The last day on which the tax exemption certificate is valid, such as `2027-12-31`.
    ExemptUntil,
    /// A note for the store's staff.
    Note,
    /// The address on invoices, with commas between its lines.
    BillingAddress,
    /// An ISO 3166-1 code, such as `GB`.
    BillingCountry,
    /// The tax number on invoices, such as a VAT ID.
    TaxNumber,
}

/// An invalid value for a customer field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {}", field.name(), hint.localize(Language::English))]
pub struct CustomerFieldError {
    pub field: CustomerField,
    /// A human-readable hint that describes a valid value.
    pub hint: Text,
}

impl CustomerField {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    /// Returns the field's name in files, commands and journals.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns whether the field can identify a person. Journals never hold such a value.
    pub fn is_personal(self) -> bool {
        !self.affects_payment() || self == CustomerField::Exemption
    }

    /// Returns whether the field affects how much the customer pays, or when.
    pub fn affects_payment(self) -> bool {
        match self {
            CustomerField::Name
            | CustomerField::Phone
            | CustomerField::Email
            | CustomerField::Birthday
            | CustomerField::Consent
            | CustomerField::BillingAddress
            | CustomerField::BillingCountry
            | CustomerField::TaxNumber
            | CustomerField::Note => false,
            CustomerField::Tier
            | CustomerField::Groups
            | CustomerField::Contracts
            | CustomerField::Employee
            | CustomerField::OnAccount
            | CustomerField::Exemption
            | CustomerField::ExemptUntil => true,
        }
    }
}

impl Customer {
    /// Creates a customer with all fields empty.
    pub fn new(id: CustomerId) -> Customer {
        Customer {
            id,
            name: String::new(),
            tier: Tier::Basic,
            phone: None,
            detail: CustomerDetail::default(),
        }
    }

    /// Sets a field. On error, the customer is left unchanged.
    pub fn set_field(
        &mut self,
        field: CustomerField,
        text: &str,
    ) -> Result<(), CustomerFieldError> {
        let invalid = |hint| CustomerFieldError { field, hint };
        let text = text.trim();
        if text.chars().any(char::is_control) {
            return Err(invalid(row::WRITE_ONE_LINE));
        }
        if text.chars().count() > TEXT_CHARS_MAX {
            return Err(invalid(row::WRITE_SHORTER));
        }
        let value = (!text.is_empty()).then(|| text.to_owned());
        let detail = &mut self.detail;
        match field {
            CustomerField::Name => self.name = value.ok_or(invalid(row::EMPTY))?,
            CustomerField::Phone if !is_phone(text) => {
                return Err(invalid(row::WRITE_PHONE));
            }
            CustomerField::Phone => self.phone = value,
            CustomerField::Email if value.is_some() && !is_email(text) => {
                return Err(invalid(row::WRITE_EMAIL));
            }
            CustomerField::Email => detail.email = value,
            CustomerField::Birthday => {
                let day = parse_month_and_day(text);
                if value.is_some() && day.is_none() {
                    return Err(invalid(row::WRITE_BIRTHDAY));
                }
                detail.birthday = day;
            }
            CustomerField::Consent => detail.consent = words(text).map_err(invalid)?,
            CustomerField::Tier => {
                self.tier = match text.to_lowercase().as_str() {
                    "" | "basic" => Tier::Basic,
                    "silver" => Tier::Silver,
                    "gold" => Tier::Gold,
                    _ => return Err(invalid(row::WRITE_TIER)),
                };
            }
            CustomerField::Groups => detail.groups = words(text).map_err(invalid)?,
            CustomerField::Contracts => detail.contracts = words(text).map_err(invalid)?,
            CustomerField::Employee => detail.employee = yes(text).map_err(invalid)?,
            CustomerField::OnAccount => detail.on_account = yes(text).map_err(invalid)?,
            CustomerField::Exemption => detail.exemption = value,
            CustomerField::ExemptUntil if value.is_some() && !is_date(text) => {
                return Err(invalid(row::WRITE_DAY));
            }
            CustomerField::ExemptUntil => detail.exempt_until = value,
            CustomerField::Note => detail.note = value,
            CustomerField::BillingAddress => detail.billing_address = value,
            CustomerField::BillingCountry => {
                let code = text
                    .parse::<CountryCode>()
                    .ok()
                    .filter(|code| Country::find(code.as_str()).is_some());
                if value.is_some() && code.is_none() {
                    return Err(invalid(row::WRITE_COUNTRY_CODE));
                }
                detail.billing_country = code;
            }
            CustomerField::TaxNumber => detail.tax_number = value,
        }
        Ok(())
    }

    /// Returns a field's value as text, or an empty string if it is not set.
    pub fn field_text(&self, field: CustomerField) -> String {
        let detail = &self.detail;
        let words = |set: &BTreeSet<String>| set.iter().join(" ");
        let yes = |is: bool| if is { "yes" } else { "" }.to_owned();
        match field {
            CustomerField::Name => self.name.clone(),
            CustomerField::Phone => self.phone.clone().unwrap_or_default(),
            CustomerField::Email => detail.email.clone().unwrap_or_default(),
            CustomerField::Birthday => match detail.birthday {
                Some((month, day)) => format!("{month:02}-{day:02}"),
                None => String::new(),
            },
            CustomerField::Consent => words(&detail.consent),
            CustomerField::Tier => match self.tier {
                Tier::Basic => "",
                Tier::Silver => "silver",
                Tier::Gold => "gold",
            }
            .to_owned(),
            CustomerField::Groups => words(&detail.groups),
            CustomerField::Contracts => words(&detail.contracts),
            CustomerField::Employee => yes(detail.employee),
            CustomerField::OnAccount => yes(detail.on_account),
            CustomerField::Exemption => detail.exemption.clone().unwrap_or_default(),
            CustomerField::ExemptUntil => detail.exempt_until.clone().unwrap_or_default(),
            CustomerField::Note => detail.note.clone().unwrap_or_default(),
            CustomerField::BillingAddress => detail.billing_address.clone().unwrap_or_default(),
            CustomerField::BillingCountry => {
                detail.billing_country.map(String::from).unwrap_or_default()
            }
            CustomerField::TaxNumber => detail.tax_number.clone().unwrap_or_default(),
        }
    }

    /// Returns whether the customer matches a search by number, phone number, email address or name. For a
    /// name, every search word must match.
    pub fn matches_search(&self, words: &str) -> bool {
        let words = words.trim().to_lowercase();
        if words.is_empty() {
            return false;
        }
        let phone = self.phone.as_deref().unwrap_or_default();
        let email = self.detail.email.as_deref().unwrap_or_default();
        self.id.number().to_lowercase() == words
            || (is_phone(&words) && phone_matches(phone, &words))
            || (words.contains('@') && email.to_lowercase() == words)
            || name_matches(&self.name, &words)
    }

    /// Returns a key that all forms of the customer's phone number share, if the number is complete.
    pub fn phone_key(&self) -> Option<String> {
        let digits = digits_of(self.phone.as_ref()?);
        Some(digits[digits.len().checked_sub(PHONE_KEY_DIGITS)?..].to_owned())
    }

    pub fn email_key(&self) -> Option<String> {
        self.detail.email.as_deref().map(str::to_lowercase)
    }

    fn shares_contact_with(&self, other: &Customer) -> bool {
        let phones = self.phone.as_ref().zip(other.phone.as_ref());
        let is_same_phone = self.phone_key().is_some()
            && other.phone_key().is_some()
            && phones.is_some_and(|(own, other)| phone_matches(own, other));
        is_same_phone || (self.detail.email.is_some() && self.email_key() == other.email_key())
    }

    /// Returns whether two customers with different numbers are probably one person: they share a phone number
    /// or an email address, and a part of their name.
    pub fn is_likely_duplicate(&self, other: &Customer) -> bool {
        self.shares_contact_with(other)
            && !name_words(&self.name).is_disjoint(&name_words(&other.name))
    }

    /// Replaces the words of `text` that give away this customer's name, phone number or email address.
    pub fn withhold_from(&self, text: &str) -> String {
        let name = name_words(&self.name);
        let phone = digits_of(self.phone.as_deref().unwrap_or_default());
        let mut words = text.split(' ').map(|word| {
            let digits = digits_of(word);
            let digits = digits.trim_start_matches('0');
            let is_phone = digits.len() > 2
                && (phone.contains(digits)
                    || self.phone_key().is_some_and(|key| digits.ends_with(&key)));
            let is_detail = word.contains('@') || is_phone || !name_words(word).is_disjoint(&name);
            if is_detail { WITHHELD } else { word }
        });
        words.join(" ")
    }
}

/// Returns the words of a name without case, accents or initials.
fn name_words(name: &str) -> BTreeSet<String> {
    let folded = fold_text(name);
    let words = folded.split(|c: char| !c.is_alphanumeric());
    words
        .filter(|word| word.len() > 1)
        .map(str::to_owned)
        .collect()
}

fn is_phone(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_digit() || " +-()./".contains(c);
    text.len() <= PHONE_CHARS_MAX && text.chars().all(is_allowed)
}

/// Returns whether `text` looks like an email address. Does not check that the address exists.
pub fn is_email(text: &str) -> bool {
    let is_allowed = |c: char| !c.is_control() && !c.is_whitespace() && c != '@';
    let (name, host) = text.split_once('@').unwrap_or_default();
    [name, host]
        .iter()
        .all(|part| !part.is_empty() && part.chars().all(is_allowed))
}

fn words(text: &str) -> Result<BTreeSet<String>, Text> {
    let words: BTreeSet<String> = text.split_whitespace().map(str::to_owned).collect();
    if words.len() <= WORDS_MAX {
        Ok(words)
    } else {
        Err(row::WRITE_FEWER)
    }
}

fn yes(text: &str) -> Result<bool, Text> {
    match text.to_lowercase().as_str() {
        "" | "no" | "false" => Ok(false),
        "yes" | "true" => Ok(true),
        _ => Err(row::WRITE_YES_OR_NO),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn customer(fields: &[(CustomerField, &str)]) -> Customer {
        let mut customer = Customer::new("C1".into());
        for (field, text) in fields {
            customer.set_field(*field, text).unwrap();
        }
        customer
    }

    #[test]
    fn fields_round_trip_as_text() {
        let values = [
            (CustomerField::Name, "Ada King"),
            (CustomerField::Phone, "+1 555-0101"),
            (CustomerField::Email, "ada@example.org"),
            (CustomerField::Birthday, "02-29"),
            (CustomerField::Consent, "email sms"),
            (CustomerField::Tier, "gold"),
            (CustomerField::Groups, "club north"),
            (CustomerField::Contracts, "acme"),
            (CustomerField::Employee, "yes"),
            (CustomerField::OnAccount, "yes"),
            (CustomerField::Exemption, "EX-17"),
            (CustomerField::ExemptUntil, "2028-02-29"),
            (CustomerField::Note, "Allergic to nuts"),
            (CustomerField::BillingAddress, "1 High Street, Bath BA1 1AA"),
            (CustomerField::BillingCountry, "GB"),
            (CustomerField::TaxNumber, "GB123456789"),
        ];
        assert_eq!(values.map(|(field, _)| field), CustomerField::ALL);
        let ada = customer(&values);
        for (field, text) in values {
            assert_eq!(ada.field_text(field), text);
            let written = toml::Value::try_from(field).unwrap();
            assert_eq!(
                written.as_str(),
                Some(field.name()),
                "the name must match the one used in journals"
            );
        }
        let mut nobody = ada.clone();
        for field in CustomerField::ALL.into_iter().skip(1) {
            nobody.set_field(field, " ").unwrap();
        }
        assert_eq!(nobody, person("Ada King", ""));
    }

    #[test]
    fn invalid_values_are_rejected_and_change_nothing() {
        let check = |field, text: &str, hint_text: &str| {
            let before = person("Ada", "");
            let mut after = before.clone();
            let error = after.set_field(field, text).unwrap_err();
            let hint = error.hint.localize(Language::English);
            assert_eq!((error.field, hint), (field, hint_text));
            assert_eq!(after, before, "{text}");
        };
        check(CustomerField::Name, "  ", "it is empty");
        check(CustomerField::Name, "A\nda", "write it without line breaks");
        check(
            CustomerField::Name,
            &"x".repeat(201),
            "write at most 200 characters",
        );
        check(
            CustomerField::Phone,
            "call me",
            "write a number such as +1 555-0123",
        );
        check(
            CustomerField::Email,
            "ada@",
            "write an address such as ada@example.org",
        );
        check(
            CustomerField::Birthday,
            "04-31",
            "write month and day such as 04-27",
        );
        check(CustomerField::Tier, "iron", "write basic, silver or gold");
        check(CustomerField::OnAccount, "maybe", "write yes or no");
        for day in ["2027-02-29", "31.12.2027", "27-12-31", "2027-1-1"] {
            let hint_text = "write a day such as 2027-12-31";
            check(CustomerField::ExemptUntil, day, hint_text);
        }
        check(
            CustomerField::Groups,
            &(0..21).join(" "),
            "write at most 20",
        );
    }

    fn person(name: &str, phone: &str) -> Customer {
        customer(&[(CustomerField::Name, name), (CustomerField::Phone, phone)])
    }

    #[test]
    fn search_ignores_accents_and_finds_national_phone_numbers() {
        let renee = person("Renée Müller", "+44 7700 900123");
        assert!(renee.matches_search("renee muller"));
        assert!(renee.matches_search("07700 900123"));
        assert!(!renee.matches_search("07700 900124"));
    }

    #[test]
    fn a_likely_duplicate_shares_a_contact_and_part_of_the_name() {
        let renee = person("Renée Müller", "+44 7700 900123");
        assert!(renee.is_likely_duplicate(&person("R. Muller", "07700 900123")));
        assert!(!renee.is_likely_duplicate(&person("Renée Müller", "07701 900123")));
        assert!(!renee.is_likely_duplicate(&person("Bo Lind", "07700 900123")));
        assert!(!person("Ada", "").is_likely_duplicate(&person("Ada", "")));
    }

    #[test]
    fn details_are_withheld_from_free_text() {
        let renee = person("Renée Müller", "+44 7700 900123");
        assert_eq!(
            renee.withhold_from("Mrs Muller's request of May 12, from r@example.org, 07700 900123"),
            "Mrs (withheld) request of May 12, from (withheld) (withheld) (withheld)"
        );
    }

    #[test]
    fn finds_a_customer_by_id_name_phone_or_email() {
        let ada = customer(&[
            (CustomerField::Name, "Ada King"),
            (CustomerField::Phone, "+1 (555) 010-1234"),
            (CustomerField::Email, "Ada@Example.org"),
        ]);
        let check = |words: &str, expected: bool| {
            assert_eq!(ada.matches_search(words), expected, "{words}");
        };
        check("c1", true);
        check("king ada", true);
        check("kin", true);
        check("ada lovelace", false);
        check("555 0101234", true);
        check("1234", true);
        check("234", false);
        check("5550109999", false);
        check("ada@example.ORG", true);
        check("example.org", false);
        check("@", false);
        check(" ", false);
    }
}
