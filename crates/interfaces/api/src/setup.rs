//! First-time setup.
//!
//! The window and the lane validate input with the same functions. The lane reports a [`SetupFault`] instead
//! of a message, because a lane that has no store yet has no language either.

use catalog::{Country, Language, contains_card_data};
use model::Pin;
use money::Rate;
use serde::{Deserialize, Serialize};

/// The attribute of a sample item. Its value names the item's offer.
pub const SAMPLE_ATTRIBUTE: &str = "lanemesh_sample";
/// The maximum length of a name, an address line or a tax number, in characters.
const LINE_CHARS_MAX: usize = 80;
const ADDRESS_LINES_MAX: usize = 8;

/// The input for setting up a store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewStore {
    pub name: String,
    pub address: Vec<String>,
    pub tax_number: String,
    /// An ISO 3166-1 alpha-2 code.
    pub country: String,
    /// An IANA time zone.
    pub time_zone: String,
    pub language: Language,
    /// The standard tax rate, followed by any reduced rates.
    pub tax_rates: Vec<Rate>,
    /// Whether prices include tax.
    pub tax_included: bool,
    /// Whether the store rounds cash payments, in a country that leaves this to the store.
    pub rounds_cash: bool,
    /// The name of the owner, who becomes the first manager.
    pub owner_name: String,
    pub pin: Pin,
    pub with_sample_data: bool,
}

impl NewStore {
    /// Checks everything but the time zone, which only the lane can look up.
    pub fn validate(&self) -> Result<Country, SetupFault> {
        let country = Country::find(&self.country).ok_or(SetupFault::Country)?;
        require(!self.tax_rates.is_empty(), SetupFault::TaxRates)?;

        require(is_name(&self.name), SetupFault::StoreName)?;
        let is_address = self.address.len() <= ADDRESS_LINES_MAX
            && self.address.iter().all(|line| is_text(line));
        require(is_address, SetupFault::Address)?;
        // A tax number is not checked for card data, because some, such as a French SIRET, pass the Luhn check.
        let is_tax_number = self.tax_number.chars().count() <= LINE_CHARS_MAX;
        require(is_tax_number, SetupFault::TaxNumber)?;

        require(is_name(&self.owner_name), SetupFault::OwnerName)?;
        require(self.pin.check_new().is_ok(), SetupFault::Pin)?;
        Ok(country)
    }
}

/// The reason why setup or joining failed. Nothing was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SetupFault {
    Country,
    /// The store already has prices in another currency than the country's.
    Currency,
    TimeZone,
    TaxRates,
    StoreName,
    Address,
    TaxNumber,
    OwnerName,
    /// The PIN is malformed or too easy to guess.
    Pin,
    RegisterName,
    /// The invitation code is malformed, unknown, expired or used.
    JoinCode,
    /// No lane of the store responded on this network.
    StoreNotFound,
    /// The store already has employees, or this lane is still catching up with it.
    AlreadySetUp,
    /// The data could not be written. The log has the cause.
    NotSaved,
}

fn require(is_valid: bool, fault: SetupFault) -> Result<(), SetupFault> {
    if is_valid { Ok(()) } else { Err(fault) }
}

fn is_text(text: &str) -> bool {
    text.chars().count() <= LINE_CHARS_MAX && !contains_card_data(text)
}

/// Returns whether `text` can be the name of a store, a register or a person.
pub fn is_name(text: &str) -> bool {
    !text.trim().is_empty() && is_text(text)
}

/// The manager who has just set up a store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewOwner {
    pub employee: catalog::EmployeeId,
    /// `None` if this lane has not received the key from its peers yet.
    pub recovery_key: Option<crate::RecoveryKeyText>,
}
