//! Localized error messages related to printing.
//!
//! `sale` localizes command refusals, and `devices` localizes printed text.

use catalog::Locale;
use i18n::{unprinted, unsent};

use crate::{PrintRequestError, RedirectError};

impl PrintRequestError {
    /// Returns the localized message. Errors that only a technician can fix are always in English.
    pub fn localize(&self, locale: Locale) -> String {
        let text = match self {
            PrintRequestError::UnknownReceipt => unprinted::UNKNOWN,
            PrintRequestError::CannotCheck(receipt) => {
                let what = i18n::resource::Refund { receipt }.localize(locale);
                return model::Refusal::CannotCheck { what }.words(locale);
            }
            PrintRequestError::OtherStore(receipt) => {
                return unprinted::OtherStore { receipt }.localize(locale);
            }
            PrintRequestError::NoHeadOffice(receipt) => {
                return unprinted::NoHeadOffice { receipt }.localize(locale);
            }
            PrintRequestError::NoSuchDocument => unprinted::NOT_APPLICABLE,
            PrintRequestError::NoPrinter => unprinted::NO_PRINTER,
            PrintRequestError::QueueFull => unprinted::QUEUE_FULL,
            PrintRequestError::Closing => i18n::register::SHUTTING_DOWN,
            PrintRequestError::Unreadable(error) => return i18n::details(error),
        };
        text.localize(locale).to_owned()
    }
}

impl RedirectError {
    /// Returns the localized message. Errors that only a technician can fix are always in English.
    pub fn localize(&self, locale: Locale) -> String {
        let text = match self {
            RedirectError::NoJobs => unsent::QUEUE_EMPTY,
            RedirectError::InProgress => unsent::IN_PROGRESS,
            RedirectError::NoLane => unsent::NO_LANE,
            RedirectError::Refused(why) => return unsent::Refused { why }.localize(locale),
            RedirectError::Unreadable(why) => {
                return i18n::details(format!("The store's data cannot be read: {why}"));
            }
        };
        text.localize(locale).to_owned()
    }
}
