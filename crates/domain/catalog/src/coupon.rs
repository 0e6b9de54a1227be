//! Parses North American paper coupons, which use GS1 application identifier 8110. The code specifies who
//! funds the coupon, which purchases it requires, and when it is valid.
//!
//! Every field is parsed and must be valid. The matching promotion, not the barcode, defines the discount and
//! the items in a product family. If the coupon's "additional purchase rules" code is 3, the first purchase
//! is ignored, as in other point-of-sale systems.
//!
//! Source: Joint Industry Coupon Committee, North American Coupon Application Guideline Using GS1 DataBar
//! Expanded Symbols.

use itertools::chain;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::gs1::date;
use crate::{CodeError, CodeRules, CouponCode, Gtin};

/// The weight of 0.01 lb, in units of 0.1 micrograms.
const HUNDREDTH_POUND: i64 = 45_359_237;
const GRAM: i64 = 10_000_000;
const GRAMS_IN_HUNDREDTH_KILOGRAM: i64 = 10;

/// The minimum purchase that a coupon requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MinimumPurchase {
    /// A number of units of the company's items (code 0).
    Units(i64),
    /// An amount spent on the company's items, in minor units before discounts (code 1).
    Spend(i64),
    /// An amount spent in the whole sale, in minor units before discounts (code 2).
    Sale(i64),
    /// A weight of the company's items, rounded up to the gram (code 3 for pounds, code 4 for kilograms).
    Grams(i64),
    /// A requirement that the lane cannot verify, so the cashier must check it (code 9).
    CashierCheck,
}

/// One purchase that a coupon requires.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Purchase {
    pub minimum: MinimumPurchase,
    /// The GS1 company prefix of the items.
    pub company: String,
    /// The three-digit family code, which identifies a group of the company's items. The store does not know
    /// which items are in the group.
    pub family: String,
}

/// Specifies which of a coupon's purchases are required.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PurchaseRule {
    /// Any one purchase (code 0, and the default for coupons with a single purchase).
    Any,
    /// All purchases (code 1).
    All,
    /// The first purchase, plus either the second or the third (code 2).
    FirstAndOther,
    /// Either the second or the third purchase (code 3).
    Other,
}

/// The purchase requirements of a coupon.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Purchases {
    pub rule: PurchaseRule,
    pub first: Purchase,
    /// The second and third purchases, if any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub others: Vec<Purchase>,
}

impl Purchase {
    /// Returns whether the item with this GTIN belongs to the company. A six-digit prefix may be a U.P.C.
    /// company prefix. Such a prefix gains a leading zero in a GTIN, so both forms are tried.
    pub fn matches_company(&self, gtin: Gtin) -> bool {
        let digits = gtin.to_string();
        // Skip the indicator digit, which distinguishes a case from a single unit.
        let number = &digits[1..];
        let after_zero = number.strip_prefix('0');
        number.starts_with(&self.company)
            || (self.company.len() == 6
                && after_zero.is_some_and(|number| number.starts_with(&self.company)))
    }
}

impl Purchases {
    /// Returns the sets of purchases that satisfy the coupon. The customer must make all the purchases in at
    /// least one set.
    pub fn alternatives(&self) -> Vec<Vec<&Purchase>> {
        let first = &self.first;
        let others = self.others.iter();
        match self.rule {
            PurchaseRule::Any => chain([first], others).map(|p| vec![p]).collect(),
            PurchaseRule::All => vec![chain([first], others).collect()],
            PurchaseRule::FirstAndOther => others.map(|other| vec![first, other]).collect(),
            PurchaseRule::Other => others.map(|other| vec![other]).collect(),
        }
    }
}

/// A cursor over the fields of a coupon code. Its errors name the invalid field.
struct Fields<'a>(&'a str);

impl<'a> Fields<'a> {
    fn digits(&mut self, count: usize, field: &str) -> Result<&'a str, CodeError> {
        let (taken, rest) = self
            .0
            .split_at_checked(count)
            .ok_or_else(|| invalid(format!("it ends within the {field}")))?;
        self.0 = rest;
        Ok(taken)
    }

    fn digit(&mut self, allowed: &str, field: &str) -> Result<char, CodeError> {
        let found = self.digits(1, field)?.chars().next();
        found
            .filter(|digit| allowed.contains(*digit))
            .ok_or_else(|| invalid(format!("the {field} must be one of {allowed}")))
    }

    /// Reads a variable-length field that starts with a length digit. The field's length is `base` plus that
    /// digit.
    fn variable_length(
        &mut self,
        base: u32,
        allowed: &str,
        field: &str,
    ) -> Result<&'a str, CodeError> {
        let size = self.digit(allowed, &format!("length of the {field}"))?;
        let digits = base + size.to_digit(10).unwrap_or(0);
        self.digits(digits as usize, field)
    }

    fn company_prefix(&mut self) -> Result<&'a str, CodeError> {
        self.variable_length(6, "0123456", "company prefix")
    }

    fn serial_number(&mut self) -> Result<String, CodeError> {
        self.variable_length(6, "0123456789", "serial number")
            .map(str::to_owned)
    }

    fn number(&mut self, field: &str) -> Result<i64, CodeError> {
        let digits = self.variable_length(0, "12345", field)?;
        digits
            .parse()
            .map_err(|_| invalid(format!("the {field} is not a number")))
    }

    /// Reads a purchase of the items of `company`.
    fn purchase(&mut self, company: &str) -> Result<Purchase, CodeError> {
        let number = self.number("purchase requirement")?;
        let minimum = match self.digit("012349", "purchase requirement code")? {
            '0' => MinimumPurchase::Units(number),
            '1' => MinimumPurchase::Spend(number),
            '2' => MinimumPurchase::Sale(number),
            '3' => MinimumPurchase::Grams((number * HUNDREDTH_POUND + GRAM - 1) / GRAM),
            '4' => MinimumPurchase::Grams(number * GRAMS_IN_HUNDREDTH_KILOGRAM),
            _ => MinimumPurchase::CashierCheck,
        };
        Ok(Purchase {
            minimum,
            company: company.to_owned(),
            family: self.digits(3, "family code")?.to_owned(),
        })
    }

    /// Reads the second or third purchase. A purchase without a company prefix uses the prefix of the first
    /// purchase.
    fn additional_purchase(&mut self, company: &str) -> Result<Purchase, CodeError> {
        let mut purchase = self.purchase(company)?;
        match self.0.strip_prefix('9') {
            Some(rest) => self.0 = rest,
            None => purchase.company = self.company_prefix()?.to_owned(),
        }
        Ok(purchase)
    }

    fn day(&mut self, field: &str, rules: &CodeRules<'_>) -> Result<String, CodeError> {
        let digits = self.digits(6, field)?;
        date(digits, rules.this_year).ok_or_else(|| invalid(format!("the {field} is not a date")))
    }
}

fn invalid(reason: impl Into<String>) -> CodeError {
    crate::gs1::invalid("8110", reason)
}

/// Parses a paperless or serialized coupon. Source: GS1 General Specifications, section 3.9.15.
pub(crate) fn parse_coupon_8112(text: &str) -> Option<CouponCode> {
    let mut fields = Fields(text.strip_prefix(['0', '1'])?);
    let funder = fields.company_prefix().ok()?;
    let offer = fields.digits(6, "offer code").ok()?;
    let serial = fields.serial_number().ok()?;

    fields.0.is_empty().then(|| CouponCode {
        funder: funder.to_owned(),
        offer: offer.to_owned(),
        serial: Some(serial),
        ..CouponCode::default()
    })
}

/// Parses the digits after the application identifier.
pub(crate) fn parse_coupon_8110(
    text: &str,
    rules: &CodeRules<'_>,
) -> Result<CouponCode, CodeError> {
    let mut fields = Fields(text);
    let funder = fields.company_prefix()?.to_owned();
    let offer = fields.digits(6, "offer code")?.to_owned();
    let saved = fields.number("save value")?;
    let mut purchases = Purchases {
        rule: PurchaseRule::Any,
        first: fields.purchase(&funder)?,
        others: Vec::new(),
    };
    let mut coupon = CouponCode {
        funder,
        offer,

        value: Some(Money::from_minor(saved, rules.currency)),
        ..CouponCode::default()
    };

    let mut before = '0';
    while !fields.0.is_empty() {
        let field = fields.digit("1234569", "number of an optional field")?;
        if field <= before {
            return Err(invalid(format!(
                "the optional field {field} is out of order"
            )));
        }
        before = field;

        match field {
            '1' => {
                purchases.rule = match fields.digit("0123", "additional purchase rules code")? {
                    '0' => PurchaseRule::Any,
                    '1' => PurchaseRule::All,
                    '2' => PurchaseRule::FirstAndOther,
                    _ => PurchaseRule::Other,
                };
                purchases
                    .others
                    .push(fields.additional_purchase(&coupon.funder)?);
            }
            '2' if purchases.others.is_empty() => {
                return Err(invalid("it has a third purchase and no second"));
            }
            '2' => purchases
                .others
                .push(fields.additional_purchase(&coupon.funder)?),
            '3' => coupon.expires = Some(fields.day("expiration date", rules)?),
            '4' => coupon.starts = Some(fields.day("start date", rules)?),
            '5' => coupon.serial = Some(fields.serial_number()?),
            '6' => {
                fields.variable_length(6, "1234567", "retailer's number")?;
            }
            _ => {
                // Only code 0 is an amount off the qualifying items. The other codes mean free items, a
                // percentage, or an amount off the sale.
                if fields.digit("01256", "save value code")? != '0' {
                    coupon.value = None;
                }
                fields.digit("012", "number of the purchase that the value is for")?;
                fields.digits(1, "store coupon flag")?;
                fields.digit("01", "don't-multiply flag")?;
            }
        }
    }

    if let (Some(first), Some(last)) = (&coupon.starts, &coupon.expires)
        && first > last
    {
        return Err(invalid("it expires before it starts"));
    }
    coupon.requirements = Some(purchases);
    Ok(coupon)
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;
    use money::Currency;

    fn read(text: &str) -> Result<CouponCode, CodeError> {
        parse_coupon_8110(text, &CodeRules::in_dollars(&[], 2026))
    }

    /// The start of a coupon code for $1.00 off, with company prefix 0036000 and offer code 123456.
    const HEAD: &str = "100360001234563100";

    #[test]
    fn parses_purchase_requirements() {
        let check = |rest: &str, expected: &str| {
            let requirements = read(&format!("{HEAD}{rest}"))
                .unwrap()
                .requirements
                .unwrap();
            let purchases = chain([&requirements.first], &requirements.others);
            let mut purchases =
                purchases.map(|p| format!("{:?} {} {}", p.minimum, p.company, p.family));
            let got = format!("{:?}: {}", requirements.rule, purchases.join(", "));
            assert_eq!(got, expected, "{rest}");
        };
        check("120110", "Any: Units(2) 0036000 110");
        check("35001110", "Any: Spend(500) 0036000 110");
        check("425002110", "Any: Sale(2500) 0036000 110");
        check("31003110", "Any: Grams(454) 0036000 110");
        check("31504110", "Any: Grams(1500) 0036000 110");
        check("109992", "Any: CashierCheck 0036000 992");
        check(
            "110110101308509",
            "Any: Units(1) 0036000 110, Units(3) 0036000 850",
        );
        check(
            "110110111208500614141",
            "All: Units(1) 0036000 110, Units(2) 614141 850",
        );
        check(
            "11011012110850921108510614141",
            "FirstAndOther: Units(1) 0036000 110, Units(1) 0036000 850, Units(1) 614141 851",
        );
        check(
            "11011013110850921108519",
            "Other: Units(1) 0036000 110, Units(1) 0036000 850, Units(1) 0036000 851",
        );
    }

    #[test]
    fn parses_optional_fields() {
        let coupon = |rest: &str| read(&format!("{HEAD}110110{rest}")).unwrap();
        let days = coupon("32612314261101");
        assert_eq!(days.expires.as_deref(), Some("2026-12-31"));
        assert_eq!(days.starts.as_deref(), Some("2026-11-01"));
        assert_eq!(coupon("511234567").serial.as_deref(), Some("1234567"));
        let amount = Some(Money::from_minor(100, Currency::USD));
        assert_eq!(coupon("619521234").value, amount);
        assert_eq!(coupon("90201").value, amount);
        assert_eq!(coupon("95000").value, None);
    }

    #[test]
    fn errors_name_the_invalid_field() {
        let check = |text: &str, part: &str| {
            let message = read(text).unwrap_err().to_string();
            assert!(message.contains(part), "{text}: {message}");
        };
        let then = |rest: &str, part: &str| check(&format!("{HEAD}110110{rest}"), part);
        check("", "ends within the length of the company prefix");
        check("7", "length of the company prefix must be one of 0123456");
        check("10036", "ends within the company prefix");
        check("10036000123", "ends within the offer code");
        check("10036000123456", "ends within the length of the save value");
        check("100360001234560", "length of the save value must be one of");
        check(&format!("{HEAD}115110"), "requirement code must be one of");
        check(&format!("{HEAD}11011"), "ends within the family code");
        then("7", "number of an optional field must be one of");
        then("14", "additional purchase rules code must be one of 0123");
        then("1011085", "ends within the family code");
        then("1011085070361", "company prefix must be one of");
        then("21108509", "a third purchase and no second");
        then("32612314261101511234567326", "field 3 is out of order");
        then("3261301", "expiration date is not a date");
        then("426110", "ends within the start date");
        then("32611014261102", "expires before it starts");
        then("51123", "ends within the serial number");
        then("60", "length of the retailer's number must be");
        then("93000", "save value code must be one of");
        then("90300", "the purchase that the value is for must be");
        then("90002", "don't-multiply flag must be one of 01");
    }

    #[test]
    fn matches_items_by_company_prefix() {
        let check = |company: &str, gtin: &str, expected: bool| {
            let purchase = Purchase {
                minimum: MinimumPurchase::Units(1),
                company: company.to_owned(),
                family: "000".to_owned(),
            };
            let gtin = Gtin::parse(gtin).unwrap();
            assert_eq!(purchase.matches_company(gtin), expected, "{company} {gtin}");
        };
        check("0036000", "036000291452", true);
        check("036000", "036000291452", true);
        check("036001", "036000291452", false);
        check("400638", "4006381333931", true);
        check("4006381", "4006381333931", true);
        check("4006382", "4006381333931", false);
    }
}
