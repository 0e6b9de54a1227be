//! Generates Rust code from a Fluent file, so that an unknown message or a wrong set of arguments is a
//! compile error. Build scripts include this file.
//!
//! The message `printout-total = TOTAL` becomes the constant `printout::TOTAL`, and `printout-slip = Slip {
//! $number }` becomes the struct `printout::Slip { number }`. Each has a `localize` method, and a `note`
//! method that converts the message to a form that can be stored. An argument that selects a variant, as in
//! `{ $count -> …`, must be a number. Any other argument must implement `Display`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

struct Message {
    id: String,
    arguments: BTreeSet<String>,
    numbers: BTreeSet<String>,
}

/// Writes `texts.rs` to `OUT_DIR`. The module that includes it must define a static `TEXTS`.
pub fn generate(file: &str) {
    println!("cargo::rerun-if-changed={file}");
    let source = std::fs::read_to_string(file).expect("the Fluent file is readable");
    let mut families: BTreeMap<String, String> = BTreeMap::new();
    for message in messages(&source) {
        let (family, name) = path(&message.id, !message.arguments.is_empty());
        let code = families.entry(family.to_owned()).or_default();
        write_message(code, &message, &name);
    }
    let mut code = String::new();
    for (family, messages) in families {
        code += &match family.as_str() {
            "" => messages,
            // Use a raw identifier, because a prefix such as `do` is a Rust keyword.
            _ => format!("pub mod r#{family} {{\nuse super::TEXTS;\n{messages}}}\n"),
        };
    }
    let out = std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    std::fs::write(Path::new(&out).join("texts.rs"), code).expect("OUT_DIR is writable");
}

/// Returns the Rust module and item name for a message id. A single-word id has no module.
pub fn path(id: &str, has_arguments: bool) -> (&str, String) {
    let (family, name) = id.split_once('-').unwrap_or(("", id));
    if has_arguments {
        (family, name.split('-').map(capitalize).collect())
    } else {
        (family, name.replace('-', "_").to_uppercase())
    }
}

fn capitalize(word: &str) -> String {
    let mut chars = word.chars();
    let first = chars.next().into_iter().flat_map(char::to_uppercase);
    first.chain(chars).collect()
}

/// Extracts the id and arguments of each message. A message's continuation lines are indented.
fn messages(source: &str) -> Vec<Message> {
    let mut messages: Vec<Message> = Vec::new();
    for line in source.lines() {
        if let Some((id, _)) = line.split_once(" =")
            && line.starts_with(|c: char| c.is_ascii_lowercase())
        {
            messages.push(Message {
                id: id.to_owned(),
                arguments: BTreeSet::new(),
                numbers: BTreeSet::new(),
            });
        }
        let Some(message) = messages.last_mut() else {
            continue;
        };
        for part in line.split('$').skip(1) {
            let end = part.find(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            let (name, rest) = part.split_at(end.unwrap_or(part.len()));
            message.arguments.insert(name.to_owned());
            if rest.trim_start().starts_with("->") {
                message.numbers.insert(name.to_owned());
            }
        }
    }
    messages
}

fn write_message(code: &mut String, message: &Message, name: &str) {
    let id = &message.id;
    if message.arguments.is_empty() {
        *code += &format!("pub const {name}: ::i18n::Text = ::i18n::Text::new(&TEXTS, {id:?});\n");
        return;
    }
    let mut types = Vec::new();
    let mut bounds = Vec::new();
    let mut fields = String::new();
    let mut values = String::new();
    let mut noted = String::new();
    for (index, argument) in message.arguments.iter().enumerate() {
        let kind = format!("T{index}");
        let (bound, value) = if message.numbers.contains(argument) {
            ("Into<::i18n::Number>", "number")
        } else {
            ("::std::fmt::Display", "text")
        };
        fields += &format!("pub {argument}: {kind}, ");
        values += &format!("({argument:?}, ::i18n::{value}(self.{argument})), ");
        noted += &format!("({argument:?}, self.{argument}.to_string()), ");
        bounds.push(format!("{kind}: {bound}"));
        types.push(kind);
    }
    let types = types.join(", ");
    let bounds = bounds.join(", ");
    *code += &format!(
        "#[derive(Clone, Copy, Debug)]\npub struct {name}<{types}> {{ {fields} }}\n\
         impl<{bounds}> {name}<{types}> {{\n\
         pub fn localize(self, locale: impl Into<::i18n::Locale>) -> String {{ TEXTS.format(locale, {id:?}, [{values}]) }}\n}}\n"
    );
    // A note stores its arguments as strings, so messages that select a variant by number get no `note`
    // method.
    if message.numbers.is_empty() {
        *code += &format!(
            "impl<{bounds}> {name}<{types}> {{\n\
             pub fn note(self) -> ::i18n::Note {{ ::i18n::Note::new({id:?}, [{noted}]) }}\n}}\n"
        );
    }
}
