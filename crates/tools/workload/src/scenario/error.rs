//! Errors in scenario files, with line numbers and suggestions.

/// The maximum edit distance at which a word counts as a typo.
const TYPO_DISTANCE_MAX: usize = 3;

#[derive(Debug, thiserror::Error)]
pub enum ScenarioError {
    #[error(
        "unknown scenario '{name}'{hint}; built-in scenarios: {known}; a scenario file name \
     must end in .toml"
    )]
    Unknown {
        name: String,
        hint: String,
        known: String,
    },
    #[error("cannot read {file}: {reason}")]
    Unreadable { file: String, reason: String },
    #[error("cannot simulate this store: {0}")]
    Store(String),
    #[error("{file}, line {line}: {reason}{hint}")]
    Invalid {
        file: String,
        line: usize,
        reason: String,
        hint: String,
    },
}

impl ScenarioError {
    pub fn unknown_scenario(name: &str, known: &[&str]) -> ScenarioError {
        ScenarioError::Unknown {
            name: name.to_owned(),
            hint: hint(name, known),
            known: known.join(", "),
        }
    }

    /// Creates an error that points to byte offset `at` in the file's text.
    pub fn at_offset(file: &str, text: &str, at: usize, reason: String) -> ScenarioError {
        ScenarioError::Invalid {
            file: file.to_owned(),
            line: line_at(text, at),
            reason,
            hint: String::new(),
        }
    }

    pub fn from_toml(file: &str, text: &str, error: &toml::de::Error) -> ScenarioError {
        let message = error.message();
        // The message first quotes the unknown word in backticks, and then the valid words.
        let words: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
        let hint = match words.split_first() {
            Some((unknown, known)) if message.starts_with("unknown") => hint(unknown, known),
            _ => String::new(),
        };
        ScenarioError::Invalid {
            file: file.to_owned(),
            line: error.span().map_or(1, |span| line_at(text, span.start)),
            reason: message.trim().to_owned(),
            hint,
        }
    }
}

fn line_at(text: &str, at: usize) -> usize {
    let before = text.get(..at).unwrap_or(text);
    1 + before.matches('\n').count()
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
