//! Limits on records, so that no import or publication can overflow a total or stall a register.
//!
//! The limits are at least as generous as those of the CSV import, so only a record that was built in another
//! way can break them.

use money::{Currency, InvalidData, MINOR_INPUT_MAX, ValueSurvey};

use crate::{Employee, KitChoice, Recall, Record, SellingOptions, TaxCategory, TaxPart};

/// The maximum length of a text and the maximum size of a record, in bytes. A sale copies an item's texts
/// into its journal entries, whose size is limited.
const TEXT_BYTES_MAX: usize = 4096;
const RECORD_BYTES_MAX: usize = 128 * 1024;
/// The maximum size of the settings, which include a logo and may list many items.
const SETTINGS_BYTES_MAX: usize = 1024 * 1024;

/// The range of argon2id's memory cost, in KiB. Only tests use less than the maximum.
const PIN_MEMORY_KIB: std::ops::RangeInclusive<u32> = 8..=19 * 1024;
const PIN_HASH_BYTES_MAX: usize = 128;

impl Record {
    /// Checks the record's amounts, sizes and PIN hash. Returns the currency of its amounts, if it has any.
    pub fn validate(&self) -> Result<Option<Currency>, InvalidData> {
        self.check().map_err(|InvalidData(reason)| {
            InvalidData(format!("{} cannot be used: {reason}.", self.label()))
        })
    }

    /// Names the record at the start of a message, such as `Item 4011`.
    pub fn label(&self) -> String {
        let (kind, id) = match self {
            Record::Item(item) => ("Item", &item.id.0),
            Record::Department(department) => ("Department", &department.id.0),
            Record::Tax(tax) => ("Tax", &tax.id.0),
            Record::Employee(employee) => ("Employee", &employee.id.0),
            Record::Promotion(promotion) => ("Promotion", &promotion.id),
            Record::Customer(customer) => ("Customer", &customer.id.0),
            Record::Recall(Recall { item, .. }) => ("The recall of item", &item.0),
            Record::Stock { item, .. } => ("The stock of item", &item.0),
            Record::Photo(photo) => ("The photo of item", &photo.item.0),
            Record::Label(label) => ("The label of item", &label.item.0),
            Record::Settings(_) => return "The file".to_owned(),
        };
        format!("{kind} {:.60}", crate::number_in(id))
    }

    fn check(&self) -> Result<Option<Currency>, InvalidData> {
        let found = ValueSurvey::of(self, &[])?;
        let is_in_range =
            !found.has_negative_amount && found.largest <= MINOR_INPUT_MAX.unsigned_abs();
        InvalidData::unless(is_in_range, "an amount is negative or too large")?;
        let is_small = match self {
            // The lane that proposes a promotion file checks it, because the syntax depends on the release.
            Record::Promotion(_) => true,
            Record::Settings(_) => found.size <= SETTINGS_BYTES_MAX,
            _ => found.longest_text <= TEXT_BYTES_MAX && found.size <= RECORD_BYTES_MAX,
        };
        InvalidData::unless(is_small, "a text or a list is too long")?;
        match self {
            Record::Stock {
                cost: Some(cost), ..
            } => {
                InvalidData::unless(cost.is_valid(), "its cost is out of range")?;
                return Ok(Some(cost.currency));
            }
            Record::Item(item) => {
                InvalidData::unless(
                    item.has_valid_price(),
                    "its price has too many decimal places",
                )?;
                InvalidData::unless(has_few_parts(&item.selling), "it has too many components")
            }
            Record::Label(label) => InvalidData::unless(
                label.price.is_valid() && label.price.hundredths() > 0,
                "its price is invalid",
            ),
            Record::Promotion(promotion) => InvalidData::unless(
                promotion.is_one_section(),
                "its text is not one section with that id",
            ),
            Record::Tax(tax) => InvalidData::unless(
                has_few_authorities(tax),
                "it has too many authorities or holidays",
            ),
            Record::Employee(employee) => InvalidData::unless(
                employee.has_supported_pin_hash(),
                "the PIN was not hashed by Lanemesh; set the PIN again",
            ),
            Record::Settings(settings) => InvalidData::unless(
                settings.points.is_valid()
                    && settings.embedded_codes.iter().all(|code| code.is_valid()),
                "the value of points or an embedded code is invalid",
            ),
            _ => Ok(()),
        }?;
        Ok(found.currency)
    }
}

fn has_few_parts(selling: &SellingOptions) -> bool {
    let is_small = |choice: &KitChoice| choice.pieces <= KitChoice::PIECES_MAX;
    selling.kit.len().max(selling.linked.len()) <= SellingOptions::PARTS_MAX
        && selling.choices.iter().all(is_small)
}

fn has_few_authorities(tax: &TaxCategory) -> bool {
    let is_small = |part: &TaxPart| part.holidays.len() <= TaxPart::HOLIDAYS_MAX;
    tax.parts.len() <= TaxCategory::PARTS_MAX && tax.parts.iter().all(is_small)
}

impl Employee {
    /// Returns whether checking a PIN against this employee's hash takes no more work than usual. A PHC
    /// string states its own cost, so it must have the parameters that lanes use. Any other text is harmless,
    /// because it matches no PIN.
    pub fn has_supported_pin_hash(&self) -> bool {
        let memory_kib = || -> Option<u32> {
            let rest = self.pin_hash.strip_prefix("$argon2id$v=19$m=")?;
            rest.split_once(",t=2,p=1$")?.0.parse().ok()
        };
        self.pin_hash.len() <= PIN_HASH_BYTES_MAX
            && (!self.pin_hash.starts_with('$')
                || memory_kib().is_some_and(|kib| PIN_MEMORY_KIB.contains(&kib)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_hash_parameters_are_supported() {
        let check = |parameters: &str, expected: bool| {
            let employee = Record::Employee(Employee {
                id: "101".into(),
                name: "Ada".to_owned(),
                role: crate::Role::Cashier,
                pin_hash: format!("{parameters}$c2FsdHNhbHQ$aGFzaGhhc2hoYXNo"),
                left: false,
            });
            assert_eq!(employee.validate().is_ok(), expected, "{parameters}");
        };
        check("$argon2id$v=19$m=19456,t=2,p=1", true);
        check("$argon2id$v=19$m=8,t=2,p=1", true);
        check("$argon2id$v=19$m=19456,t=4000000000,p=1", false);
        check("$argon2id$v=19$m=4000000000,t=2,p=1", false);
        check("$argon2id$v=19$m=19456,t=2,p=1,t=4000000000", false);
        check("$argon2id$v=19$m=8,t=4000000000,t=2,p=1", false);
        check("$argon2d$v=19$m=19456,t=2,p=1", false);
    }
}
