//! Promotion files: TOML or JSON that a merchandiser reads and writes.
//!
//! The format is shown by example in the crate's README and described by `promotions.schema.json`.
//!
//! The reader is strict: it reports everything that it does not understand, all mistakes at once, each with its
//! line and what to do. A condition that is left out does not limit anything.

mod conditions;
mod gives;
mod goods;
mod matching;
mod promotion;
mod reader;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::PromotionFile;
use crate::tree::{self, Node};
pub(crate) use reader::distance;
use reader::{Keys, Reader};

/// The schema that is understood, as `schema` states it.
const SCHEMA: &str = "1";
/// The most promotions of a file.
const PROMOTIONS_MAX: usize = 20_000;

/// The JSON Schema of the format, for editors.
pub const JSON_SCHEMA: &str = include_str!("../promotions.schema.json");

/// What is wrong with a promotion file, and what to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromotionFileProblem {
    /// The line of the file, from 1.
    pub line: u32,
    pub message: String,
    pub hint: String,
}

impl fmt::Display for PromotionFileProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}: {}", self.line, self.message, self.hint)
    }
}

impl std::error::Error for PromotionFileProblem {}

impl PromotionFile {
    /// Reads a promotion file, or returns all mistakes in the order of the file.
    pub fn parse(text: &str) -> Result<PromotionFile, Vec<PromotionFileProblem>> {
        let mut reader = Reader::new(text);
        let file = match tree::read(text) {
            Ok(root) => document(&mut reader, &root),
            Err(problems) => {
                let hint = match text.trim_start().starts_with('{') {
                    true => "the file is not JSON at this place",
                    false => "the file is not TOML at this place",
                };
                let mut quoted = None;
                for (at, message) in problems {
                    let line = reader.line(at);
                    if !reader.has_typographic_quotes(line) {
                        reader.problem(at, message, hint);
                    } else if quoted.replace(line) != Some(line) {
                        reader.problem(
                            at,
                            "this line has typographic quotes",
                            "replace them with straight quotes (\")",
                        );
                    }
                }
                PromotionFile::default()
            }
        };
        reader.finish(file)
    }
}

fn document(reader: &mut Reader<'_>, root: &Node) -> PromotionFile {
    let mut file = PromotionFile::default();
    let Some(mut keys) = Keys::of(root) else {
        reader.problem(0, "this is not a promotion file", "begin with schema = 1");
        return file;
    };
    check_schema(reader, &mut keys);
    let hint = "write each promotion under a line [[promotion]]";
    if let Some(node) = keys.take("promotion") {
        let entries = reader.array(node, hint).unwrap_or_default();
        if entries.len() > PROMOTIONS_MAX {
            let hint = format!("keep a file to {PROMOTIONS_MAX} promotions");
            reader.problem(node.at, "there are too many promotions", hint);
        }
        for entry in entries.iter().take(PROMOTIONS_MAX) {
            match Keys::of(entry) {
                Some(keys) => file.promotions.extend(reader.promotion(keys)),
                None => reader.problem(entry.at, "this is not a promotion", hint),
            }
        }
        reader.no_id_twice(entries);
    }
    reader.book(&mut keys, &mut file);
    keys.finish(reader);
    file
}

fn check_schema(reader: &mut Reader<'_>, keys: &mut Keys<'_>) {
    match keys.take("schema") {
        None => reader.problem(0, "the schema is not stated", "begin with schema = 1"),
        Some(node) if reader::number_text(node) != Some(SCHEMA) => {
            reader.problem(node.at, "this schema is not known", "write schema = 1");
        }
        Some(_) => {}
    }
}
