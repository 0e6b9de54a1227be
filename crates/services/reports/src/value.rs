//! The values that SQL statements take and return, on both database engines.

use ledger::{EntryHash, Head, LaneId, StoreId};
use model::{BusinessDay, LocalTime};
use money::{Currency, UnitCost};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{MovementCause, ReceiptClass, ReportCursor, ReportError};

/// Builds the parameters of a statement. The arguments are borrowed.
#[macro_export]
macro_rules! params {
    ($($value:expr),* $(,)?) => {
        ::std::vec::Vec::<$crate::value::SqlValue>::from([
            $($crate::value::ToSqlValue::to_sql_value(&$value)),*
        ])
    };
}

/// A parameter, or a column of a result.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SqlValue {
    Null,
    Integer(i64),
    Text(String),
    Bytes(Vec<u8>),
}

/// A type that can be a parameter.
pub trait ToSqlValue {
    fn to_sql_value(&self) -> SqlValue;
}

/// A type that can be read from a column.
pub trait FromSqlValue: Sized {
    /// Returns `None` if the value has another type or is out of range.
    fn from_sql_value(value: &SqlValue) -> Option<Self>;
}

/// A value, a tuple or a struct that can be read from consecutive columns of a row.
pub trait FromSqlRow: Sized {
    fn read(row: &mut Columns) -> Result<Self, ReportError>;
}

/// Reads the columns of a row from left to right.
pub struct Columns(std::vec::IntoIter<SqlValue>);

impl Columns {
    pub fn new(row: Vec<SqlValue>) -> Columns {
        Columns(row.into_iter())
    }

    pub fn take<T: FromSqlRow>(&mut self) -> Result<T, ReportError> {
        T::read(self)
    }
}

impl<T: FromSqlValue> FromSqlRow for T {
    fn read(row: &mut Columns) -> Result<T, ReportError> {
        let value = row.0.next().as_ref().and_then(T::from_sql_value);
        let expected = std::any::type_name::<T>();
        value.ok_or_else(|| ReportError(format!("a column does not hold a valid {expected}")))
    }
}

/// Implements [`FromSqlRow`] for a struct. The fields are listed in the order of the columns, and
/// `field: function` converts the stored value.
#[macro_export]
macro_rules! sql_row {
    ($name:ident { $($field:ident $(: $convert:expr)?),* }) => {
        impl $crate::value::FromSqlRow for $name {
            fn read(row: &mut $crate::value::Columns) -> ::std::result::Result<Self, $crate::ReportError> {
                $(
                    let $field = row.take()?;
                    $(let $field = $convert($field);)?
                )*
                Ok($name { $($field),* })
            }
        }
    };
}

sql_row!(Head { next_seq, hash });
sql_row!(LocalTime {
    unix_ms,
    offset_minutes
});
sql_row!(ReportCursor { head, at_ms });

/// Implements [`FromSqlRow`] for tuples of this length and all shorter ones.
macro_rules! tuple_rows {
    () => {};
    ($first:ident $($rest:ident)*) => {
        impl<$first: FromSqlRow, $($rest: FromSqlRow),*> FromSqlRow for ($first, $($rest),*) {
            fn read(row: &mut Columns) -> Result<Self, ReportError> {
                Ok(($first::read(row)?, $($rest::read(row)?),*))
            }
        }
        tuple_rows!($($rest)*);
    };
}
tuple_rows!(A B C D E F G H I);

/// Stores any serializable value as CBOR in a `BYTEA` column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cbor<T>(pub T);

impl<T> Cbor<T> {
    pub fn into_inner(self) -> T {
        self.0
    }
}

impl<T: Serialize> ToSqlValue for Cbor<T> {
    fn to_sql_value(&self) -> SqlValue {
        let bytes = cbor4ii::serde::to_vec(Vec::new(), &self.0);
        SqlValue::Bytes(bytes.expect("stored types always encode"))
    }
}

impl<T: DeserializeOwned> FromSqlValue for Cbor<T> {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        cbor4ii::serde::from_slice(value.as_bytes()?).ok().map(Cbor)
    }
}

impl SqlValue {
    pub(crate) fn as_bytes(&self) -> Option<&[u8]> {
        match self {
            SqlValue::Bytes(bytes) => Some(bytes),
            _ => None,
        }
    }
}

impl ToSqlValue for SqlValue {
    fn to_sql_value(&self) -> SqlValue {
        self.clone()
    }
}

impl<T: ToSqlValue + ?Sized> ToSqlValue for &T {
    fn to_sql_value(&self) -> SqlValue {
        T::to_sql_value(self)
    }
}

impl<T: ToSqlValue> ToSqlValue for Option<T> {
    fn to_sql_value(&self) -> SqlValue {
        self.as_ref().map_or(SqlValue::Null, T::to_sql_value)
    }
}

impl<T: FromSqlValue> FromSqlValue for Option<T> {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        match value {
            SqlValue::Null => Some(None),
            value => T::from_sql_value(value).map(Some),
        }
    }
}

/// Integers that are too large for a `BIGINT` saturate.
macro_rules! integer_values {
    ($($integer:ty),*) => {$(
        impl ToSqlValue for $integer {
            fn to_sql_value(&self) -> SqlValue {
                SqlValue::Integer(saturate(*self))
            }
        }

        impl FromSqlValue for $integer {
            fn from_sql_value(value: &SqlValue) -> Option<Self> {
                narrow(value)
            }
        }
    )*};
}
integer_values!(i32, i64, u8, u16, u32, u64, usize);

fn saturate(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

fn narrow<T: TryFrom<i64>>(value: &SqlValue) -> Option<T> {
    match value {
        SqlValue::Integer(number) => T::try_from(*number).ok(),
        _ => None,
    }
}

impl ToSqlValue for bool {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Integer(i64::from(*self))
    }
}

impl FromSqlValue for bool {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        i64::from_sql_value(value).map(|number| number != 0)
    }
}

/// PostgreSQL cannot store NUL in text, so both engines store the replacement character instead.
impl ToSqlValue for str {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Text(self.replace('\0', "\u{fffd}"))
    }
}

impl ToSqlValue for String {
    fn to_sql_value(&self) -> SqlValue {
        self.as_str().to_sql_value()
    }
}

impl FromSqlValue for String {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        match value {
            SqlValue::Text(text) => Some(text.clone()),
            _ => None,
        }
    }
}

macro_rules! text_values {
    ($($name:ident),*) => {$(
        impl ToSqlValue for $name {
            fn to_sql_value(&self) -> SqlValue {
                SqlValue::Text(self.to_string())
            }
        }

        impl FromSqlValue for $name {
            fn from_sql_value(value: &SqlValue) -> Option<Self> {
                String::from_sql_value(value)?.parse().ok()
            }
        }
    )*};
}
text_values!(BusinessDay, Currency);

impl ToSqlValue for [u8] {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Bytes(self.to_vec())
    }
}

impl ToSqlValue for Vec<u8> {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Bytes(self.clone())
    }
}

impl FromSqlValue for Vec<u8> {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        value.as_bytes().map(<[u8]>::to_vec)
    }
}

impl<const N: usize> ToSqlValue for [u8; N] {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Bytes(self.to_vec())
    }
}

impl<const N: usize> FromSqlValue for [u8; N] {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        value.as_bytes()?.try_into().ok()
    }
}

macro_rules! id_values {
    ($($id:ident),*) => {$(
        impl ToSqlValue for $id {
            fn to_sql_value(&self) -> SqlValue {
                self.0.to_sql_value()
            }
        }

        impl FromSqlValue for $id {
            fn from_sql_value(value: &SqlValue) -> Option<Self> {
                FromSqlValue::from_sql_value(value).map($id)
            }
        }
    )*};
}
id_values!(StoreId, LaneId, EntryHash);

impl ToSqlValue for UnitCost {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Text(format!("{}{}", self.currency, self.scaled))
    }
}

impl FromSqlValue for UnitCost {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        let text = String::from_sql_value(value)?;
        let (currency, scaled) = text.split_at_checked(3)?;
        Some(UnitCost {
            scaled: scaled.parse().ok()?,
            currency: currency.parse().ok()?,
        })
    }
}

macro_rules! enum_values {
    ($name:ident: $($number:literal $variant:ident),*) => {
        impl ToSqlValue for $name {
            fn to_sql_value(&self) -> SqlValue {
                SqlValue::Integer(match self { $($name::$variant => $number),* })
            }
        }

        impl FromSqlValue for $name {
            fn from_sql_value(value: &SqlValue) -> Option<Self> {
                match value {
                    $(SqlValue::Integer($number) => Some($name::$variant),)*
                    _ => None,
                }
            }
        }
    };
}
enum_values!(ReceiptClass: 0 Sale, 1 Refund, 2 Void);
enum_values!(MovementCause: 0 Sale, 1 Return, 2 Delivery, 3 Adjustment, 4 Count, 5 Import, 6 TransferIn, 7 TransferOut, 8 SupplierReturn);

impl ToSqlValue for catalog::RecordSection {
    fn to_sql_value(&self) -> SqlValue {
        (*self as u8).to_sql_value()
    }
}
