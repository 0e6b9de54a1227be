//! Conversions between head office's values and PostgreSQL's binary formats.

use std::error::Error;

use bytes::{BufMut, Bytes, BytesMut};
use hq::sql::SqlValue;
use tokio_postgres::types::{FromSql, IsNull, ToSql, Type, to_sql_checked};

type ConversionError = Box<dyn Error + Sync + Send>;

/// Returns the type of each parameter, so that integers are always 64 bits wide, as in SQLite. PostgreSQL
/// infers the type of a parameter that is `NULL` in every list.
pub(crate) fn parameter_types(lists: &[Vec<SqlValue>]) -> Vec<Type> {
    let type_at = |index: usize| {
        let known = lists.iter().find_map(|list| type_of(list.get(index)?));
        known.unwrap_or(Type::UNKNOWN)
    };
    (0..lists.first().map_or(0, Vec::len))
        .map(type_at)
        .collect()
}

fn type_of(value: &SqlValue) -> Option<Type> {
    match value {
        SqlValue::Null => None,
        SqlValue::Integer(_) => Some(Type::INT8),
        SqlValue::Text(_) => Some(Type::TEXT),
        SqlValue::Bytes(_) => Some(Type::BYTEA),
    }
}

fn encode(value: &SqlValue, out: &mut BytesMut) -> IsNull {
    match value {
        SqlValue::Null => return IsNull::Yes,
        SqlValue::Integer(number) => out.put_i64(*number),
        SqlValue::Text(text) => out.put_slice(text.as_bytes()),
        SqlValue::Bytes(bytes) => out.put_slice(bytes),
    }
    IsNull::No
}

/// Encodes rows as the input of `COPY .. (FORMAT binary)`.
pub(crate) fn copy_data(rows: &[Vec<SqlValue>]) -> Bytes {
    // The signature is followed by the flags and the length of the header extension, which are zero.
    let mut out = BytesMut::from(&b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0"[..]);
    for row in rows {
        out.put_i16(row.len() as i16);
        for value in row {
            let start = out.len();
            out.put_i32(-1);
            if let IsNull::No = encode(value, &mut out) {
                let length = (out.len() - start - 4) as i32;
                out[start..start + 4].copy_from_slice(&length.to_be_bytes());
            }
        }
    }
    out.put_i16(-1);
    out.freeze()
}

#[derive(Debug)]
pub(crate) struct Parameter<'a>(pub &'a SqlValue);

impl ToSql for Parameter<'_> {
    fn to_sql(&self, expected: &Type, out: &mut BytesMut) -> Result<IsNull, ConversionError> {
        match type_of(self.0) {
            Some(found) if found != *expected => Err(format!("{found} is not {expected}").into()),
            _ => Ok(encode(self.0, out)),
        }
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    to_sql_checked!();
}

/// The value of a parameter in one execution.
#[derive(Debug)]
pub(crate) enum Argument<'a> {
    One(Parameter<'a>),
    Each(Vec<Parameter<'a>>),
}

impl Argument<'_> {
    pub fn as_sql(&self) -> &(dyn ToSql + Sync) {
        match self {
            Argument::One(value) => value,
            Argument::Each(values) => values,
        }
    }
}

pub(crate) struct Column(pub SqlValue);

impl FromSql<'_> for Column {
    fn from_sql(kind: &Type, raw: &[u8]) -> Result<Column, ConversionError> {
        Ok(Column(match *kind {
            Type::BOOL => SqlValue::Integer(bool::from_sql(kind, raw)?.into()),
            Type::INT4 => SqlValue::Integer(i32::from_sql(kind, raw)?.into()),
            Type::INT8 => SqlValue::Integer(i64::from_sql(kind, raw)?),
            Type::TEXT => SqlValue::Text(String::from_sql(kind, raw)?),
            _ => SqlValue::Bytes(raw.to_vec()),
        }))
    }

    fn from_sql_null(_: &Type) -> Result<Column, ConversionError> {
        Ok(Column(SqlValue::Null))
    }

    fn accepts(kind: &Type) -> bool {
        [Type::BOOL, Type::INT4, Type::INT8, Type::TEXT, Type::BYTEA].contains(kind)
    }
}
