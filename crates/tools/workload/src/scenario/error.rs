//! Errors in scenario files, with line numbers and suggestions.

use std::fmt::Display;
use std::path::Path;

use serde::de::Unexpected;
use toml::Value;

/// The maximum edit distance at which a word counts as a typo.
const TYPO_DISTANCE_MAX: usize = 3;

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ScenarioError(pub String);

impl ScenarioError {
    pub fn unknown_scenario(name: &str, known: &[&str]) -> ScenarioError {
        ScenarioError(format!(
            "unknown scenario '{name}'{}; built-in scenarios: {}; a scenario file name \
             must end in .toml",
            hint(name, known),
            known.join(", ")
        ))
    }

    /// Creates an error that points to byte offset `at` in the file's text.
    pub fn at_offset(file: &str, text: &str, at: usize, reason: impl Display) -> ScenarioError {
        let before = text.get(..at).unwrap_or(text);
        let line = 1 + before.matches('\n').count();
        ScenarioError(format!("{file}, line {line}: {reason}"))
    }

    pub fn from_toml(file: &str, text: &str, error: &toml::de::Error) -> ScenarioError {
        let message = error.message();
        // The message first quotes the unknown word in backticks, and then the valid words.
        let words: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
        let hint = match words.split_first() {
            Some((unknown, known)) if message.starts_with("unknown") => hint(unknown, known),
            _ => String::new(),
        };

        let at = error.span().unwrap_or_default().start;
        ScenarioError::at_offset(file, text, at, format!("{}{hint}", message.trim()))
    }
}

pub fn read_file(path: &Path) -> Result<String, ScenarioError> {
    std::fs::read_to_string(path)
        .map_err(|error| ScenarioError(format!("cannot read {}: {error}", path.display())))
}

/// Rejects a value that is neither a string nor an integer, in the words that serde uses for other keys.
pub(super) fn invalid_type(value: &Value, expected: &str) -> String {
    let found = match *value {
        Value::Float(number) => Unexpected::Float(number),
        Value::Boolean(flag) => Unexpected::Bool(flag),
        Value::Array(_) => Unexpected::Seq,
        _ => Unexpected::Map,
    };
    format!("invalid type: {found}, expected {expected}")
}

fn hint(word: &str, known: &[&str]) -> String {
    let nearest = known.iter().min_by_key(|known| edit_distance(word, known));
    match nearest {
        Some(known) if edit_distance(word, known) <= TYPO_DISTANCE_MAX => {
            format!("; did you mean `{known}`?")
        }
        _ => String::new(),
    }
}

/// Returns the Levenshtein distance between two words.
fn edit_distance(one: &str, other: &str) -> usize {
    let other: Vec<char> = other.chars().collect();
    let mut row: Vec<usize> = (0..=other.len()).collect();
    for (i, a) in one.chars().enumerate() {
        let mut diagonal = row[0];
        row[0] = i + 1;
        for (j, b) in other.iter().enumerate() {
            let changed = diagonal + usize::from(a != *b);
            diagonal = row[j + 1];
            row[j + 1] = changed.min(row[j] + 1).min(row[j + 1] + 1);
        }
    }
    row[other.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computes_the_edit_distance() {
        let check =
            |one, other, expected| assert_eq!(edit_distance(one, other), expected, "{one} {other}");
        check("split", "split", 0);
        check("spilt", "split", 2);
        check("last", "lasts", 1);
        check("", "abc", 3);
    }
}
