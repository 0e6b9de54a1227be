//! Item attributes other than department and brand, such as `size` = `1l`.

use std::collections::BTreeMap;
use std::sync::Arc;

use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A map from attribute names to values.
// Every sale line has attributes, and a sale is repriced after every scan, so cloning must be cheap. Clones
// share the map, and an empty map does not allocate.
#[derive(Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[schemars(with = "BTreeMap<String, String>")]
pub struct Attributes(Option<Arc<BTreeMap<String, String>>>);

impl Attributes {
    /// The maximum number of attributes per item.
    pub const COUNT_MAX: usize = 20;

    /// The name under which a sale line has its variant's product. It cannot be typed, because it has a space.
    pub const PRODUCT: &str = "variant of";

    /// Parses space-separated pairs such as `organic=yes size=xl`. Returns `None` if the text is malformed,
    /// repeats a name, or has more than [`Attributes::COUNT_MAX`] pairs.
    pub fn parse(text: &str) -> Option<Attributes> {
        let mut pairs = BTreeMap::new();
        for word in text.split_whitespace() {
            let (name, value) = word.split_once('=')?;
            let is_new = pairs.insert(name.to_owned(), value.to_owned()).is_none();
            if name.is_empty() || value.is_empty() || !is_new || pairs.len() > Self::COUNT_MAX {
                return None;
            }
        }
        Some(pairs.into())
    }

    /// Returns the pairs in the form that [`Attributes::parse`] reads.
    pub fn to_text(&self) -> String {
        self.iter()
            .map(|(name, value)| format!("{name}={value}"))
            .join(" ")
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Iterates over the attributes in name order.
    pub fn iter(&self) -> impl Iterator<Item = (&String, &String)> {
        self.0.iter().flat_map(|known| known.iter())
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.as_ref()?.get(name).map(String::as_str)
    }

    /// Returns these attributes with one of them set to `value`, or removed.
    #[must_use]
    pub fn with(&self, name: &str, value: Option<String>) -> Attributes {
        if self.get(name) == value.as_deref() {
            return self.clone();
        }

        let mut all = self.0.as_deref().cloned().unwrap_or_default();
        match value {
            Some(value) => all.insert(name.to_owned(), value),
            None => all.remove(name),
        };
        all.into()
    }
}

impl From<BTreeMap<String, String>> for Attributes {
    fn from(known: BTreeMap<String, String>) -> Attributes {
        Attributes((!known.is_empty()).then(|| Arc::new(known)))
    }
}

impl Serialize for Attributes {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Some(known) => known.serialize(to),
            None => BTreeMap::<String, String>::new().serialize(to),
        }
    }
}

impl<'de> Deserialize<'de> for Attributes {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Attributes, D::Error> {
        BTreeMap::deserialize(from).map(Attributes::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_attributes() {
        let check = |text: &str, expected: Option<&str>| {
            let read = Attributes::parse(text).map(|read| read.to_text());
            assert_eq!(read.as_deref(), expected, "{text}");
        };
        check("", Some(""));
        check(" size=xl  organic=yes ", Some("organic=yes size=xl"));
        check("url=a=b", Some("url=a=b"));
        check("organic", None);
        check("=yes", None);
        check("size=", None);
        check("size=s size=xl", None);
        let many: Vec<String> = (0..=20).map(|number| format!("a{number}=1")).collect();
        check(&many.join(" "), None);
        assert!(Attributes::parse(&many[1..].join(" ")).is_some());
    }
}
