//! Parses individual values and collects errors.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use money::Rate;

use crate::tree::{Node, Value};
use crate::{FileAmount, PromotionFile, PromotionFileProblem};

const PROBLEMS_MAX: usize = 1_000;

/// Collects errors while a file is parsed. If a value is invalid, the method that parses it records an error
/// and returns `None`.
pub(super) struct Reader<'i> {
    text: &'i str,
    problems: Vec<PromotionFileProblem>,
    /// The byte offset at which each line starts.
    lines: Vec<usize>,
}

/// Returns the source text of a number.
pub(super) fn number_text(node: &Node) -> Option<&str> {
    match &node.value {
        Value::Number(text) => Some(text),
        _ => None,
    }
}

impl<'i> Reader<'i> {
    pub fn new(text: &'i str) -> Reader<'i> {
        let breaks = text.match_indices('\n');
        let lines = std::iter::once(0)
            .chain(breaks.map(|(at, _)| at + 1))
            .collect();
        Reader {
            text,
            problems: Vec::new(),
            lines,
        }
    }

    /// Returns the parsed file, or all errors in file order.
    pub fn finish(
        mut self,
        file: PromotionFile,
    ) -> Result<PromotionFile, Vec<PromotionFileProblem>> {
        if self.problems.is_empty() {
            return Ok(file);
        }
        self.problems.sort_by_key(|problem| problem.line);
        self.problems.dedup();
        Err(self.problems)
    }

    pub fn line_number_at(&self, at: usize) -> u32 {
        let line = self
            .lines
            .partition_point(|start| *start <= at.min(self.text.len()));
        u32::try_from(line).unwrap_or(u32::MAX)
    }

    /// Whether a line contains curly quotes or guillemets. Any that appear inside a properly terminated
    /// string are ignored.
    pub fn has_typographic_quotes(&self, line: u32) -> bool {
        let text = self.text[self.lines[line as usize - 1]..]
            .lines()
            .next()
            .unwrap_or_default();
        let mut outside = text.split('"').step_by(2).chain(text.rsplit('"').next());
        outside.any(|part| part.contains(['“', '”', '„', '‘', '’', '«', '»']))
    }

    pub fn report_problem(
        &mut self,
        at: usize,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) {
        if self.problems.len() < PROBLEMS_MAX {
            let line = self.line_number_at(at);
            self.problems.push(PromotionFileProblem {
                line,
                message: message.into(),
                hint: hint.into(),
            });
        }
    }

    /// Reports a problem and returns `None`.
    pub fn reject<T>(
        &mut self,
        at: usize,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) -> Option<T> {
        self.report_problem(at, message, hint);
        None
    }

    /// Returns the text of a number, which may be quoted.
    pub fn parse_number(&mut self, node: &Node, hint: &str) -> Option<String> {
        match &node.value {
            Value::Text(text) | Value::Number(text) => Some(text.clone()),
            _ => self.reject(node.at, "this is not a number", hint),
        }
    }

    pub fn parse_amount(&mut self, node: &Node) -> Option<FileAmount> {
        let text = self.parse_number(node, "write an amount such as \"2.50\"")?;
        let line = self.line_number_at(node.at);
        Some(FileAmount { text, line })
    }

    pub fn optional_amount(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
    ) -> Option<FileAmount> {
        self.parse_amount(keys.take(key)?)
    }

    pub fn parse_percent(&mut self, node: &Node) -> Option<Rate> {
        let hint = "write a percentage over 0 and up to 100, such as 12.5";
        let text = self.parse_number(node, hint)?;
        match Rate::parse_percent(&text) {
            Ok(rate) if rate > Rate::ZERO => Some(rate),
            _ => self.reject(node.at, "this is not a percentage", hint),
        }
    }

    /// Parses a whole number from `min` to `max`, inclusive.
    pub fn parse_integer(
        &mut self,
        node: &Node,
        description: &str,
        (min, max): (i64, i64),
    ) -> Option<i64> {
        if let Some(Ok(number)) = number_text(node).map(str::parse)
            && (min..=max).contains(&number)
        {
            return Some(number);
        }

        let hint = format!("write a whole number from {min} to {max}");
        self.reject(node.at, format!("this is not a {description}"), hint)
    }

    pub fn parse_count(&mut self, node: &Node, description: &str, max: u32) -> Option<u32> {
        let count = self.parse_integer(node, description, (1, i64::from(max)))?;
        u32::try_from(count).ok()
    }

    /// Parses a number of units. Returns `None` if the key is missing, and `Some(None)` if it is invalid.
    pub fn parse_units(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
        max: u32,
    ) -> Option<Option<u32>> {
        let node = keys.take(key)?;
        Some(self.parse_count(node, "number of units", max))
    }

    pub fn parse_bool(&mut self, keys: &mut Keys<'_>, key: &'static str) -> bool {
        let Some(node) = keys.take(key) else {
            return false;
        };
        if let Value::Bool(value) = node.value {
            return value;
        }

        self.report_problem(
            node.at,
            format!("{key} must be a boolean"),
            "write true or false",
        );
        false
    }

    pub fn parse_text(
        &mut self,
        node: &Node,
        description: &str,
        chars_max: usize,
    ) -> Option<String> {
        if let Value::Text(text) = &node.value
            && !text.trim().is_empty()
            && text.chars().count() <= chars_max
            && !text.chars().any(char::is_control)
        {
            return Some(text.trim().to_owned());
        }

        let hint = format!("write 1 to {chars_max} characters in quotes");
        self.reject(node.at, format!("this is not a {description}"), hint)
    }

    pub fn required_text(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
        chars_max: usize,
    ) -> Option<String> {
        match keys.take(key) {
            Some(node) => self.parse_text(node, key, chars_max),
            None => {
                let message = format!("{key} is missing");
                self.reject(keys.at, message, format!("write {key} = \"…\""))
            }
        }
    }

    /// Parses a value that must be one of the given keywords.
    pub fn parse_keyword<T: Copy>(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
        words: &[(&str, T)],
    ) -> Option<T> {
        let node = keys.take(key)?;
        if let Value::Text(text) = &node.value
            && let Some((_, value)) = words.iter().find(|(word, _)| word == text)
        {
            return Some(*value);
        }

        let names = words.iter().map(|(word, _)| word).join(", ");
        let hint = format!("write one of {names}");
        self.reject(node.at, format!("invalid value for {key}"), hint)
    }

    pub fn expect_array<'v>(&mut self, node: &'v Node, hint: &str) -> Option<&'v [Node]> {
        match &node.value {
            Value::List(list) => Some(list),
            _ => self.reject(node.at, "this is not a list", hint),
        }
    }

    /// Returns the keys of a table, or records an error if the node is not a table.
    pub fn expect_table<'v>(
        &mut self,
        node: &'v Node,
        message: &str,
        hint: &str,
    ) -> Option<Keys<'v>> {
        Keys::from_node(node).or_else(|| self.reject(node.at, message, hint))
    }

    fn list_entries<'v>(
        &mut self,
        keys: &mut Keys<'v>,
        key: &'static str,
        hint: &str,
    ) -> &'v [Node] {
        let Some(node) = keys.take(key) else {
            return &[];
        };
        let hint = format!("in a list such as {key} = [\"…\"], {hint}");
        self.expect_array(node, &hint).unwrap_or_default()
    }

    /// Parses each entry of a list with `read`.
    pub fn parse_list<T>(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
        hint: &str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Vec<T> {
        let mut entries = Vec::new();
        for entry in self.list_entries(keys, key, hint) {
            if let Value::Text(text) | Value::Number(text) = &entry.value
                && let Some(value) = read(text)
            {
                entries.push(value);
            } else {
                self.report_problem(entry.at, format!("invalid entry in {key}"), hint);
            }
        }

        entries
    }

    pub fn parse_names<T: Ord + for<'t> From<&'t str>>(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
    ) -> BTreeSet<T> {
        let hint = "write each in quotes";
        let mut names = BTreeSet::new();
        for entry in self.list_entries(keys, key, hint) {
            match &entry.value {
                Value::Text(text) if text.trim().is_empty() => {
                    let message = format!("a name in {key} is empty");
                    self.report_problem(
                        entry.at,
                        message,
                        "write the name, or remove it from the list",
                    );
                }
                Value::Text(text) => {
                    names.insert(text.trim().into());
                }
                _ => self.report_problem(entry.at, format!("invalid entry in {key}"), hint),
            }
        }

        names
    }

    pub fn check_unique_ids(&mut self, entries: &[Node]) {
        let mut lines: BTreeMap<&str, u32> = BTreeMap::new();
        for entry in entries {
            if let Value::Table(table) = &entry.value
                && let Some((_, node)) = table.get("id")
                && let Value::Text(id) = &node.value
            {
                let id = id.trim();
                if let Some(earlier) = lines.get(id) {
                    let message = format!("the id '{id}' is already used on line {earlier}");
                    self.report_problem(node.at, message, "give each promotion a unique id");
                } else {
                    lines.insert(id, self.line_number_at(node.at));
                }
            }
        }
    }
}

/// The keys of a table that have not been read yet.
pub(super) struct Keys<'v> {
    left: BTreeMap<&'v str, (usize, &'v Node)>,
    known_keys: Vec<&'static str>,
    /// The byte offset at which the table starts.
    pub at: usize,
}

impl<'v> Keys<'v> {
    /// Returns `None` if the node is not a table.
    pub fn from_node(node: &'v Node) -> Option<Keys<'v>> {
        let Value::Table(table) = &node.value else {
            return None;
        };
        let left = table
            .iter()
            .map(|(key, (at, node))| (key.as_str(), (*at, node)))
            .collect();
        Some(Keys {
            left,
            known_keys: Vec::new(),
            at: node.at,
        })
    }

    pub fn take(&mut self, key: &'static str) -> Option<&'v Node> {
        self.known_keys.push(key);
        self.left.remove(key).map(|(_, node)| node)
    }

    /// Takes those of the given keys that are present, in that order.
    pub fn take_each(&mut self, keys: &[&'static str]) -> Vec<(&'static str, &'v Node)> {
        keys.iter()
            .filter_map(|&key| Some((key, self.take(key)?)))
            .collect()
    }

    pub fn has_empty_list(&self, key: &str) -> bool {
        self.left
            .get(key)
            .is_some_and(|(_, node)| matches!(&node.value, Value::List(list) if list.is_empty()))
    }

    /// Takes all unread keys. This is for tables whose keys are arbitrary names.
    pub fn take_remaining(&mut self) -> Vec<(&'v str, &'v Node)> {
        let left = std::mem::take(&mut self.left);
        left.into_iter()
            .map(|(key, (_, node))| (key, node))
            .collect()
    }

    /// Whether an unread key looks like a typo for one of `wanted`. Callers use this to avoid also reporting
    /// the intended key as missing.
    pub fn has_typo_for(&self, wanted: &[&str]) -> bool {
        let is_typo = |key: &&str| {
            synonym(key, wanted).is_some()
                || wanted
                    .iter()
                    .any(|word| edit_distance(key, word) <= word.len() / 5)
        };
        self.left.keys().any(is_typo)
    }

    /// Reports every unread key as unknown, and suggests the most similar valid key.
    pub fn finish(self, reader: &mut Reader<'_>) {
        for (key, (at, _)) in self.left {
            let hint =
                match synonym(key, &self.known_keys).or_else(|| nearest(key, &self.known_keys)) {
                    Some(near) => format!("did you mean {near}?"),
                    None => format!(
                        "remove it; the valid keys are {}",
                        self.known_keys.join(", ")
                    ),
                };
            reader.report_problem(at, format!("unknown key '{key}'"), hint);
        }
    }
}

/// Valid keys, each with the words that people commonly write instead.
const SYNONYMS: [(&str, &str); 16] = [
    (
        "except",
        "exclude excludes excluded excluding exclusions without not",
    ),
    ("except_stores", "except exclude exclude_stores not"),
    (
        "percent_off",
        "discount percent percentage discount_percent off",
    ),
    ("amount_off", "amount discount_amount save dollars_off"),
    ("price", "sale_price new_price fixed_price"),
    ("cheapest", "bogo bogof free buy_get"),
    ("items", "sku skus product products upc plu"),
    ("departments", "category categories dept"),
    ("from", "start starts start_date valid_from begin"),
    ("until", "end ends end_date to valid_to valid_until expires"),
    ("weekdays", "days day"),
    ("times", "hours"),
    ("zone", "timezone time_zone tz"),
    ("coupon", "code coupon_code promo_code voucher"),
    ("needs", "requires minimum min_spend minimum_spend"),
    ("units", "quantity qty count pieces"),
];

fn synonym(key: &str, known: &[&str]) -> Option<&'static str> {
    let fits = |(ours, others): &(&str, &str)| {
        known.contains(ours)
            && others
                .split(' ')
                .any(|other| other.eq_ignore_ascii_case(key))
    };
    SYNONYMS.into_iter().find(fits).map(|(ours, _)| ours)
}

fn nearest(key: &str, known: &[&'static str]) -> Option<&'static str> {
    let key = key.to_lowercase();
    let near = known.iter().min_by_key(|word| edit_distance(&key, word))?;
    (edit_distance(&key, near) <= near.len() / 2).then_some(near)
}

/// Returns the Levenshtein distance between two words.
pub(crate) fn edit_distance(a: &str, b: &str) -> usize {
    let b = b.chars().collect_vec();
    let mut row = (0..=b.len()).collect_vec();
    for (i, letter) in a.chars().take(64).enumerate() {
        let mut diagonal = row[0];
        row[0] = i + 1;
        for (j, other) in b.iter().enumerate() {
            let changed = diagonal + usize::from(letter != *other);
            diagonal = row[j + 1];
            row[j + 1] = changed.min(diagonal + 1).min(row[j] + 1);
        }
    }
    row[b.len()]
}
