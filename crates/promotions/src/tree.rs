//! Parses TOML and JSON into a common tree of values, each with its position in the source.
//!
//! Numbers keep their source text, so they are never rounded by floating point. The JSON parser is strict
//! (RFC 8259), tracks positions for error messages and limits nesting depth.

use std::borrow::Cow;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The maximum nesting depth.
const DEPTH_MAX: usize = 32;

/// A value and the byte offset at which it starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Node {
    pub at: usize,
    pub value: Value,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Value {
    Text(String),
    /// A number, as written in the source.
    Number(String),
    Bool(bool),
    /// A TOML date, as written.
    Date(String),
    List(Vec<Node>),
    Table(Vec<Entry>),
}

/// An entry of a table. Keys are unique within a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub key: String,
    pub at: usize,
    pub node: Node,
}

/// A syntax error: its byte offset and message.
pub(crate) type Problem = (usize, String);

/// Parses the text as JSON if it starts with `{`, and as TOML otherwise.
pub(crate) fn read(text: &str) -> Result<Node, Vec<Problem>> {
    if text.trim_start().starts_with('{') {
        return json(text).map_err(|problem| vec![problem]);
    }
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
    let entry = |(key, value): (&Spanned<Cow<'_, str>>, &Spanned<DeValue<'_>>)| Entry {
        key: key.get_ref().to_string(),
        at: key.span().start,
        node: node(value),
    };
    Value::Table(table.iter().map(entry).collect())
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

fn json(text: &str) -> Result<Node, Problem> {
    let mut reader = JsonParser { text, at: 0 };
    let node = reader.node(0)?;
    reader.skip_whitespace();
    if reader.at == text.len() {
        Ok(node)
    } else {
        Err((
            reader.at,
            "unexpected text after the end of the document".to_owned(),
        ))
    }
}

struct JsonParser<'t> {
    text: &'t str,
    at: usize,
}

impl JsonParser<'_> {
    fn skip_whitespace(&mut self) {
        let rest = &self.text[self.at..];
        self.at += rest.len() - rest.trim_start_matches([' ', '\t', '\n', '\r']).len();
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn fail<T>(&self, message: &str) -> Result<T, Problem> {
        Err((self.at, message.to_owned()))
    }

    /// Skips whitespace and consumes `byte` if it comes next.
    fn eat(&mut self, byte: u8) -> bool {
        self.skip_whitespace();
        let is_next = self.peek() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    fn node(&mut self, depth: usize) -> Result<Node, Problem> {
        if depth > DEPTH_MAX {
            return self.fail("this is nested too deeply");
        }
        self.skip_whitespace();
        let at = self.at;
        let value = match self.peek() {
            Some(b'{') => self.table(depth)?,
            Some(b'[') => self.list(depth)?,
            Some(b'"') => Value::Text(self.string()?),
            Some(b'-' | b'0'..=b'9') => self.number()?,
            _ => self.word()?,
        };
        Ok(Node { at, value })
    }

    fn table(&mut self, depth: usize) -> Result<Value, Problem> {
        self.at += 1;
        let mut entries: Vec<Entry> = Vec::new();
        if self.eat(b'}') {
            return Ok(Value::Table(entries));
        }
        loop {
            self.skip_whitespace();
            let at = self.at;
            if self.peek() != Some(b'"') {
                return self.fail("a key in quotes is missing");
            }
            let key = self.string()?;
            if entries.iter().any(|entry| entry.key == key) {
                return Err((at, format!("duplicate key '{key}'")));
            }
            if !self.eat(b':') {
                return self.fail("a colon is missing");
            }
            let node = self.node(depth + 1)?;
            entries.push(Entry { key, at, node });
            if self.eat(b'}') {
                return Ok(Value::Table(entries));
            }
            if !self.eat(b',') {
                return self.fail("a comma or } is missing");
            }
        }
    }

    fn list(&mut self, depth: usize) -> Result<Value, Problem> {
        self.at += 1;
        let mut nodes = Vec::new();
        if self.eat(b']') {
            return Ok(Value::List(nodes));
        }
        loop {
            nodes.push(self.node(depth + 1)?);
            if self.eat(b']') {
                return Ok(Value::List(nodes));
            }
            if !self.eat(b',') {
                return self.fail("a comma or ] is missing");
            }
        }
    }

    fn word(&mut self) -> Result<Value, Problem> {
        for (word, value) in [("true", true), ("false", false)] {
            if self.text[self.at..].starts_with(word) {
                self.at += word.len();
                return Ok(Value::Bool(value));
            }
        }
        self.fail("a value is missing")
    }

    fn number(&mut self) -> Result<Value, Problem> {
        let rest = &self.text[self.at..];
        let end = rest.find(|c: char| !matches!(c, '0'..='9' | '-' | '+' | '.' | 'e' | 'E'));
        let number = &rest[..end.unwrap_or(rest.len())];
        let digits = number.strip_prefix('-').unwrap_or(number);
        let leading_zero = digits.len() > 1 && digits.starts_with('0') && !digits.starts_with("0.");
        if leading_zero || !digits.starts_with(|c: char| c.is_ascii_digit()) {
            return self.fail("this is not a number");
        }
        self.at += number.len();
        Ok(Value::Number(number.to_owned()))
    }

    fn string(&mut self) -> Result<String, Problem> {
        self.at += 1;
        let mut string = String::new();
        loop {
            let rest = &self.text[self.at..];
            let Some(stop) = rest.find(|c: char| c == '"' || c == '\\' || c < ' ') else {
                return self.fail("the quotes are not closed");
            };
            string.push_str(&rest[..stop]);
            self.at += stop;
            match self.peek() {
                Some(b'"') => {
                    self.at += 1;
                    return Ok(string);
                }
                Some(b'\\') => string.push(self.escape()?),
                _ => return self.fail("a control character must be escaped"),
            }
        }
    }

    fn escape(&mut self) -> Result<char, Problem> {
        let letter = self.text.as_bytes().get(self.at + 1).copied();
        let plain = match letter {
            Some(b'"') => '"',
            Some(b'\\') => '\\',
            Some(b'/') => '/',
            Some(b'b') => '\u{8}',
            Some(b'f') => '\u{c}',
            Some(b'n') => '\n',
            Some(b'r') => '\r',
            Some(b't') => '\t',
            Some(b'u') => return self.unicode(),
            _ => return self.fail("unknown escape sequence"),
        };
        self.at += 2;
        Ok(plain)
    }

    /// Parses `\uXXXX`, or a surrogate pair of two such escapes.
    fn unicode(&mut self) -> Result<char, Problem> {
        let Some(first) = self.hex(self.at) else {
            return self.fail("unknown escape sequence");
        };
        if !(0xD800..0xDC00).contains(&first) {
            self.at += 6;
            return char::from_u32(first)
                .map_or_else(|| self.fail("invalid Unicode character"), Ok);
        }
        match self.hex(self.at + 6) {
            Some(second) if (0xDC00..0xE000).contains(&second) => {
                self.at += 12;
                let code = 0x10000 + ((first - 0xD800) << 10) + (second - 0xDC00);
                char::from_u32(code).map_or_else(|| self.fail("invalid Unicode character"), Ok)
            }
            _ => self.fail("unpaired surrogate"),
        }
    }

    fn hex(&self, at: usize) -> Option<u32> {
        let escape = self.text.get(at..at + 6)?.strip_prefix("\\u")?;
        let digits = escape.chars().all(|c| c.is_ascii_hexdigit());
        digits.then(|| u32::from_str_radix(escape, 16).ok())?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_and_toml_give_the_same_tree() {
        fn plain(node: &Node) -> String {
            match &node.value {
                Value::Text(text) => format!("{text:?}"),
                Value::Number(text) | Value::Date(text) => text.clone(),
                Value::Bool(yes) => yes.to_string(),
                Value::List(list) => {
                    let list: Vec<String> = list.iter().map(plain).collect();
                    format!("[{}]", list.join(" "))
                }
                Value::Table(table) => {
                    let mut table: Vec<String> = table
                        .iter()
                        .map(|entry| format!("{}={}", entry.key, plain(&entry.node)))
                        .collect();
                    table.sort();
                    format!("{{{}}}", table.join(" "))
                }
            }
        }
        let toml = "a = 1\nb = [1.50, \"x\\n\"]\n[c]\nd = true\n";
        let json = " {\"a\": 1, \"b\": [1.50, \"x\\n\"], \"c\": {\"d\": true}}\n";
        let expected = r#"{a=1 b=[1.50 "x\n"] c={d=true}}"#;
        assert_eq!(plain(&read(toml).unwrap()), expected);
        assert_eq!(plain(&read(json).unwrap()), expected);
        assert_eq!(
            plain(&read(r#"{"é": "\u00e9\ud83d\ude00"}"#).unwrap()),
            "{é=\"é😀\"}"
        );
    }

    #[test]
    fn json_errors_report_their_position() {
        let check = |text: &str, at: usize, message: &str| {
            assert_eq!(
                read(text).unwrap_err(),
                [(at, message.to_owned())],
                "{text}"
            );
        };
        check("{", 1, "a key in quotes is missing");
        check("{\"a\" 1}", 5, "a colon is missing");
        check("{\"a\":1,\"a\":2}", 7, "duplicate key 'a'");
        check("{\"a\":1 2}", 7, "a comma or } is missing");
        check("{\"a\":[1 2]}", 8, "a comma or ] is missing");
        check("{\"a\":\"x}", 6, "the quotes are not closed");
        check("{\"a\":01}", 5, "this is not a number");
        check("{\"a\":null}", 5, "a value is missing");
        check("{\"a\":\"\\ud800\"}", 6, "unpaired surrogate");
        check("{} x", 3, "unexpected text after the end of the document");
        let deep = format!("{{\"a\":{}", "[".repeat(200));
        assert_eq!(read(&deep).unwrap_err()[0].1, "this is nested too deeply");
    }
}
