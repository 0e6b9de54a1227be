//! Amounts of money in scenario files, such as `"12.50"`.

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A non-negative amount in cents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, derive_more::Display)]
#[display("{}.{:02}", _0 / 100, _0 % 100)]
pub struct Cents(pub i64);

impl Cents {
    fn parse(text: &str) -> Option<Cents> {
        let (whole, cents) = text.split_once('.')?;
        let digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
        let fits = (1..=9).contains(&whole.len()) && cents.len() == 2;
        if !fits || !digits(whole) || !digits(cents) {
            return None;
        }
        format!("{whole}{cents}").parse().ok().map(Cents)
    }
}

impl Serialize for Cents {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Cents {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Cents, D::Error> {
        let text = String::deserialize(deserializer)?;
        Cents::parse(&text).ok_or_else(|| {
            D::Error::custom(format!(
                "'{text}' is not an amount: expected a value such as \"12.50\""
            ))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_requires_two_decimal_places() {
        let check = |text: &str, expected: Option<i64>| {
            let amount = Cents::parse(text);
            assert_eq!(amount, expected.map(Cents), "{text}");
            assert!(amount.is_none_or(|amount| amount.to_string() == text));
        };
        check("0.00", Some(0));
        check("120.05", Some(12_005));
        check("12", None);
        check("12.5", None);
        check("-1.00", None);
        check(".50", None);
    }
}
