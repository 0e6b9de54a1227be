//! Finds the amounts, quantities, rates and texts in any serializable value, so that untrusted data can be
//! validated without listing its fields. Fields that are added to a type later are covered automatically.

use std::fmt;

use serde::Serialize;
use serde::ser::{self, Serializer};

use crate::{Currency, MILLI_MAX, Rate};

/// The reason that a value must not be used. It never quotes the value's text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidData(pub String);

impl InvalidData {
    /// Fails with `reason` unless `is_valid`.
    pub fn unless(is_valid: bool, reason: &str) -> Result<(), InvalidData> {
        if is_valid {
            Ok(())
        } else {
            Err(InvalidData(reason.to_owned()))
        }
    }
}

impl ser::Error for InvalidData {
    fn custom<T: fmt::Display>(message: T) -> InvalidData {
        InvalidData(message.to_string())
    }
}

/// A field, given as the serialized names of its struct or variant and of the field itself.
pub type FieldName = (&'static str, &'static str);

/// A summary of a value's contents.
#[derive(Debug, Default)]
pub struct ValueSurvey {
    /// The currency of the amounts, or `None` if there are none.
    pub currency: Option<Currency>,
    /// The sum of the amounts' absolute values, in minor units. No sum or difference of them is larger.
    pub magnitude: u64,
    /// The largest absolute value of an amount, in minor units.
    pub largest: u64,
    pub has_negative_amount: bool,
    /// The length of the longest text, in bytes.
    pub longest_text: usize,
    /// The approximate encoded size in bytes, excluding field names.
    pub size: usize,
}

impl ValueSurvey {
    /// Surveys `value`. Fails if it has a quantity or a rate that `parse` would reject, or amounts in two
    /// currencies. Amounts within the `foreign` fields may be in any currency.
    pub fn of(value: &impl Serialize, foreign: &[FieldName]) -> Result<ValueSurvey, InvalidData> {
        let mut found = ValueSurvey::default();
        value.serialize(Walker {
            found: &mut found,
            foreign,
            field: ("", ""),
            is_foreign: false,
        })?;
        Ok(found)
    }
}

/// A serializer that updates a survey instead of producing output.
struct Walker<'a> {
    found: &'a mut ValueSurvey,
    foreign: &'a [FieldName],
    /// The innermost field that contains the current value.
    field: FieldName,
    is_foreign: bool,
}

type Walked<T = ()> = Result<T, InvalidData>;

impl Walker<'_> {
    fn visit<T: Serialize + ?Sized>(&mut self, field: FieldName, value: &T) -> Walked {
        self.found.size += 1;
        value.serialize(Walker {
            found: self.found,
            foreign: self.foreign,
            field,
            is_foreign: self.is_foreign || self.foreign.contains(&field),
        })
    }

    fn enter(self, name: &'static str) -> Walked<Self> {
        let field = (name, "");
        Ok(Walker { field, ..self })
    }
}

macro_rules! ignore {
    ($($method:ident($($argument:ty),*);)*) => {
        $(fn $method(self $(, _: $argument)*) -> Walked { Ok(()) })*
    };
}

impl Serializer for Walker<'_> {
    type Ok = ();
    type Error = InvalidData;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    ignore! {
        serialize_bool(bool); serialize_char(char); serialize_f32(f32); serialize_f64(f64);
        serialize_i8(i8); serialize_i16(i16); serialize_i32(i32);
        serialize_u8(u8); serialize_u16(u16); serialize_u32(u32); serialize_u64(u64);
        serialize_bytes(&[u8]); serialize_none(); serialize_unit();
        serialize_unit_struct(&'static str); serialize_unit_variant(&'static str, u32, &'static str);
    }

    fn serialize_i64(self, number: i64) -> Walked {
        match self.field {
            ("Money", _) => {
                let found = self.found;
                found.magnitude = found.magnitude.saturating_add(number.unsigned_abs());
                found.largest = found.largest.max(number.unsigned_abs());
                found.has_negative_amount |= number < 0;
                Ok(())
            }
            ("Quantity", _) => InvalidData::unless(
                (1..=MILLI_MAX).contains(&number),
                "a quantity is out of range",
            ),
            ("Rate", _) => InvalidData::unless(
                (0..=Rate::SCALE).contains(&number),
                "a rate is out of range",
            ),
            _ => Ok(()),
        }
    }

    fn serialize_str(self, text: &str) -> Walked {
        self.found.size += text.len();
        self.found.longest_text = self.found.longest_text.max(text.len());
        if self.field.0 != "Money" || self.is_foreign {
            return Ok(());
        }
        let currency: Currency = text.parse().map_err(<InvalidData as ser::Error>::custom)?;
        match *self.found.currency.get_or_insert(currency) {
            first if first == currency => Ok(()),
            first => Err(InvalidData(format!(
                "it has amounts in both {first} and {currency}"
            ))),
        }
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Walked {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        mut self,
        name: &'static str,
        value: &T,
    ) -> Walked {
        self.visit((name, ""), value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        value: &T,
    ) -> Walked {
        value.serialize(self)
    }

    fn serialize_seq(self, _: Option<usize>) -> Walked<Self> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Walked<Self> {
        Ok(self)
    }

    fn serialize_map(self, _: Option<usize>) -> Walked<Self> {
        Ok(self)
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Walked<Self> {
        self.enter(name)
    }

    fn serialize_tuple_struct(self, name: &'static str, _: usize) -> Walked<Self> {
        self.enter(name)
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Walked<Self> {
        self.enter(variant)
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Walked<Self> {
        self.enter(variant)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// Implements one of serde's traits for compound values. `$key` is the argument that names a struct's field.
macro_rules! compound {
    ($name:ident: $($method:ident($($key:ident)?)),*) => {
        impl ser::$name for Walker<'_> {
            type Ok = ();
            type Error = InvalidData;

            $(fn $method<T: Serialize + ?Sized>(
                &mut self,
                $($key: &'static str,)?
                value: &T,
            ) -> Walked {
                $(self.field.1 = $key;)?
                self.visit(self.field, value)
            })*

            fn end(self) -> Walked {
                Ok(())
            }
        }
    };
}

compound!(SerializeSeq: serialize_element());
compound!(SerializeTuple: serialize_element());
compound!(SerializeTupleStruct: serialize_field());
compound!(SerializeTupleVariant: serialize_field());
compound!(SerializeMap: serialize_key(), serialize_value());
compound!(SerializeStruct: serialize_field(key));
compound!(SerializeStructVariant: serialize_field(key));

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Money, Quantity};

    #[derive(Serialize)]
    struct Sample {
        amounts: Vec<Money>,
        given: Option<Money>,
        quantity: Quantity,
    }

    fn check(amounts: &[(i64, Currency)], grams: i64, expected: Result<u64, &str>) {
        let money = |(minor, currency): &(i64, Currency)| Money::from_minor(*minor, *currency);
        let sample = Sample {
            amounts: amounts.iter().map(money).collect(),
            given: Some(Money::from_minor(1, Currency::EUR)),
            quantity: Quantity::from_grams(grams),
        };
        let found = ValueSurvey::of(&sample, &[("Sample", "given")]);
        let found = found.map(|found| found.magnitude).map_err(|error| error.0);
        assert_eq!(found, expected.map_err(str::to_owned));
    }

    #[test]
    fn finds_nested_amounts_and_quantities() {
        let usd = Currency::USD;
        let eur = Currency::EUR;
        check(&[(5, usd), (-7, usd)], 1, Ok(13));
        check(&[(i64::MIN, usd), (i64::MIN, usd)], 1, Ok(u64::MAX));
        let mixed = Err("it has amounts in both USD and EUR");
        check(&[(5, usd), (0, eur)], 1, mixed);
        check(&[], 0, Err("a quantity is out of range"));
        check(&[], MILLI_MAX + 1, Err("a quantity is out of range"));
    }
}
