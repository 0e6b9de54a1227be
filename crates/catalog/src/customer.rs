//! Customer records. A customer's fields use the same text format in files, cashier input and journals.

use std::collections::BTreeSet;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantArray;

use crate::dates::{is_date, parse_month_and_day};
use crate::item::text_id;
use crate::matching::{name_matches, phone_matches};

text_id!(
    /// A customer's number, as printed on the loyalty card.
    CustomerId
);

/// The maximum number of groups, contracts or consents per customer.
const WORDS_MAX: usize = 20;
/// The maximum length of a field, in characters.
const TEXT_CHARS_MAX: usize = 200;
/// The maximum length of a phone number, in characters.
const PHONE_CHARS_MAX: usize = 32;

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
}

impl CustomerDetail {
    pub fn is_empty(&self) -> bool {
        *self == CustomerDetail::default()
    }

    /// Returns the exemption certificate if it is valid on `day`, an ISO 8601 date.
    pub fn exemption_valid_on(&self, day: &str) -> Option<&String> {
        let holds = self
            .exempt_until
            .as_ref()
            .is_none_or(|until| day <= until.as_str());
        self.exemption.as_ref().filter(|_| holds)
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
}

/// An invalid value for a customer field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {hint}", field.name())]
pub struct CustomerFieldError {
    pub field: CustomerField,
    /// A human-readable hint that describes a valid value.
    pub hint: &'static str,
}

impl CustomerField {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    /// Returns the field's name in files, commands and journals.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns whether the field affects how much the customer pays, or when.
    pub fn affects_payment(self) -> bool {
        match self {
            CustomerField::Name
            | CustomerField::Phone
            | CustomerField::Email
            | CustomerField::Birthday
            | CustomerField::Consent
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
            return Err(invalid("write it without line breaks"));
        }
        if text.chars().count() > TEXT_CHARS_MAX {
            return Err(invalid("write at most 200 characters"));
        }
        let value = (!text.is_empty()).then(|| text.to_owned());
        let detail = &mut self.detail;
        match field {
            CustomerField::Name => self.name = value.ok_or(invalid("it is empty"))?,
            CustomerField::Phone if !is_phone(text) => {
                return Err(invalid("write a number such as +1 555-0123"));
            }
            CustomerField::Phone => self.phone = value,
            CustomerField::Email if value.is_some() && !is_email(text) => {
                return Err(invalid("write an address such as ada@example.org"));
            }
            CustomerField::Email => detail.email = value,
            CustomerField::Birthday => {
                let day = parse_month_and_day(text);
                if value.is_some() && day.is_none() {
                    return Err(invalid("write month and day such as 04-27"));
                }
                detail.birthday = day;
            }
            CustomerField::Consent => detail.consent = words(text).map_err(invalid)?,
            CustomerField::Tier => {
                self.tier = match text.to_lowercase().as_str() {
                    "" | "basic" => Tier::Basic,
                    "silver" => Tier::Silver,
                    "gold" => Tier::Gold,
                    _ => return Err(invalid("write basic, silver or gold")),
                };
            }
            CustomerField::Groups => detail.groups = words(text).map_err(invalid)?,
            CustomerField::Contracts => detail.contracts = words(text).map_err(invalid)?,
            CustomerField::Employee => detail.employee = yes(text).map_err(invalid)?,
            CustomerField::OnAccount => detail.on_account = yes(text).map_err(invalid)?,
            CustomerField::Exemption => detail.exemption = value,
            CustomerField::ExemptUntil if value.is_some() && !is_date(text) => {
                return Err(invalid("write a day such as 2027-12-31"));
            }
            CustomerField::ExemptUntil => detail.exempt_until = value,
            CustomerField::Note => detail.note = value,
        }
        Ok(())
    }

    /// Returns a field's value as text, or an empty string if it is not set.
    pub fn field_text(&self, field: CustomerField) -> String {
        let detail = &self.detail;
        let words = |set: &BTreeSet<String>| set.iter().cloned().collect::<Vec<_>>().join(" ");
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
        self.id.0.to_lowercase() == words
            || (is_phone(&words) && phone_matches(phone, &words))
            || (words.contains('@') && email.to_lowercase() == words)
            || name_matches(&self.name, &words)
    }
}

fn is_phone(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_digit() || " +-()./".contains(c);
    text.len() <= PHONE_CHARS_MAX && text.chars().all(is_allowed)
}

/// Returns whether `text` looks like an email address. Does not check that the address exists.
pub fn is_email(text: &str) -> bool {
    let is_allowed = |c: char| !c.is_control() && !c.is_whitespace() && c != '@';
    let parts = text.split_once('@');
    let (name, host) = parts.unwrap_or_default();
    [name, host]
        .iter()
        .all(|part| !part.is_empty() && part.chars().all(is_allowed))
}

fn words(text: &str) -> Result<BTreeSet<String>, &'static str> {
    let words: BTreeSet<String> = text.split_whitespace().map(str::to_owned).collect();
    if words.len() <= WORDS_MAX {
        Ok(words)
    } else {
        Err("write at most 20")
    }
}

fn yes(text: &str) -> Result<bool, &'static str> {
    match text.to_lowercase().as_str() {
        "" | "no" | "false" => Ok(false),
        "yes" | "true" => Ok(true),
        _ => Err("write yes or no"),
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
        assert_eq!(nobody, customer(&[(CustomerField::Name, "Ada King")]));
    }

    #[test]
    fn invalid_values_are_rejected_and_change_nothing() {
        let check = |field, text: &str, hint_text: &str| {
            let before = customer(&[(CustomerField::Name, "Ada")]);
            let mut after = before.clone();
            let error = after.set_field(field, text).unwrap_err();
            assert_eq!((error.field, error.hint), (field, hint_text));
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
        let many: Vec<String> = (0..21).map(|n| n.to_string()).collect();
        check(CustomerField::Groups, &many.join(" "), "write at most 20");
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
