//! Parses TOML into a tree of values, each with its position in the source.
//!
//! Numbers keep their source text, so they are never rounded by floating point.

use std::collections::BTreeMap;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A value and the byte offset at which it starts.
pub(crate) struct Node {
    pub at: usize,
    pub value: Value,
}

pub(crate) enum Value {
    Text(String),
    /// A number, as written in the source.
    Number(String),
    Bool(bool),
    /// A TOML date, as written.
    Date(String),
    List(Vec<Node>),
    /// For each key, its byte offset and its value.
    Table(BTreeMap<String, (usize, Node)>),
}

/// A syntax error: its byte offset and message.
pub(crate) type Problem = (usize, String);

pub(crate) fn parse_toml(text: &str) -> Result<Node, Vec<Problem>> {
    let (document, errors) = DeTable::parse_recoverable(text);
    if !errors.is_empty() {
        let problem = |error: toml::de::Error| {
            let at = error.span().map_or(0, |span| span.start);
            (at, error.message().to_owned())
        };
        return Err(errors.into_iter().map(problem).collect());
    }
    Ok(Node {
        at: 0,
        value: table(document.get_ref()),
    })
}

fn table(table: &DeTable<'_>) -> Value {
    let entries = table
        .iter()
        .map(|(key, value)| (key.get_ref().to_string(), (key.span().start, node(value))));
    Value::Table(entries.collect())
}

fn node(spanned: &Spanned<DeValue<'_>>) -> Node {
    let value = match spanned.get_ref() {
        DeValue::String(text) => Value::Text(text.to_string()),
        DeValue::Integer(number) if number.radix() == 10 => {
            Value::Number(number.as_str().to_owned())
        }
        // Treat non-decimal integers as text, so that they are rejected where a number is expected.
        DeValue::Integer(number) => Value::Text(number.to_string()),
        DeValue::Float(number) => Value::Number(number.as_str().to_owned()),
        DeValue::Boolean(yes) => Value::Bool(*yes),
        DeValue::Datetime(date) => Value::Date(date.to_string()),
        DeValue::Array(array) => Value::List(array.iter().map(node).collect()),
        DeValue::Table(inner) => table(inner),
    };

    Node {
        at: spanned.span().start,
        value,
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    #[test]
    fn numbers_keep_their_source_text() {
        fn plain(node: &Node) -> String {
            match &node.value {
                Value::Text(text) => format!("{text:?}"),
                Value::Number(text) | Value::Date(text) => text.clone(),
                Value::Bool(yes) => yes.to_string(),
                Value::List(list) => {
                    format!("[{}]", list.iter().map(plain).join(" "))
                }
                Value::Table(table) => {
                    let mut table = table
                        .iter()
                        .map(|(key, (_, node))| format!("{key}={}", plain(node)));
                    format!("{{{}}}", table.join(" "))
                }
            }
        }
        let toml = "a = 1\nb = [1.50, \"x\\n\"]\n[c]\nd = true\n";
        let expected = r#"{a=1 b=[1.50 "x\n"] c={d=true}}"#;
        assert_eq!(plain(&parse_toml(toml).unwrap()), expected);
    }
}
