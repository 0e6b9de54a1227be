//! Parses promotion files, which merchandisers write in TOML.
//!
//! `node/docs/reference/promotions.md` shows the format by example, and `lanemesh schema promotions` prints
//! its JSON Schema.
//!
//! The parser is strict. It reports all errors at once, each with its line number and a suggested fix. An
//! omitted condition imposes no restriction.

mod benefits;
mod conditions;
mod matching;
mod promotion;
mod reader;
mod schema;
mod selectors;

pub(crate) use promotion::is_gs1_offer;

use serde::{Deserialize, Serialize};

use crate::PromotionFile;
use crate::tree::{self, Node};
pub use promotion::misspelled_tender;
pub(crate) use reader::edit_distance;
use reader::{Keys, Reader};
pub use schema::json_schema;

/// The supported value of the `schema` key.
const SCHEMA: &str = "1";
const PROMOTIONS_MAX: usize = 20_000;

/// An error in a promotion file, with a hint for fixing it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
#[display("line {line}: {message}: {hint}")]
pub struct PromotionFileProblem {
    /// The 1-based line number.
    pub line: u32,
    pub message: String,
    pub hint: String,
}

impl std::error::Error for PromotionFileProblem {}

impl PromotionFile {
    /// Parses a promotion file. On failure, returns all errors in file order.
    pub fn parse(text: &str) -> Result<PromotionFile, Vec<PromotionFileProblem>> {
        let mut reader = Reader::new(text);
        if text.trim_start().starts_with('{') {
            let hint = "convert the file to TOML";
            reader.report_problem(0, "JSON promotion files are not supported", hint);
            return reader.finish(PromotionFile::default());
        }

        let file = match tree::parse_toml(text) {
            Ok(root) => parse_document(&mut reader, &root),
            Err(problems) => {
                let mut quoted = None;
                for (at, message) in problems {
                    let line = reader.line_number_at(at);
                    if !reader.has_typographic_quotes(line) {
                        reader.report_problem(at, message, "this is not valid TOML");
                    } else if quoted.replace(line) != Some(line) {
                        reader.report_problem(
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

fn parse_document(reader: &mut Reader<'_>, root: &Node) -> PromotionFile {
    let mut file = PromotionFile::default();
    let Some(mut keys) = Keys::from_node(root) else {
        reader.report_problem(0, "this is not a promotion file", "begin with schema = 1");
        return file;
    };
    check_schema(reader, &mut keys);

    let hint = "start each promotion with a [[promotion]] line";
    if let Some(node) = keys.take("promotion") {
        let entries = reader.expect_array(node, hint).unwrap_or_default();
        if entries.len() > PROMOTIONS_MAX {
            let hint = format!("keep a file to {PROMOTIONS_MAX} promotions");
            reader.report_problem(node.at, "there are too many promotions", hint);
        }

        for entry in entries.iter().take(PROMOTIONS_MAX) {
            match Keys::from_node(entry) {
                Some(keys) => file.promotions.extend(reader.parse_promotion(keys)),
                None => reader.report_problem(entry.at, "this is not a promotion", hint),
            }
        }
        reader.check_unique_ids(entries);
    }

    reader.parse_file_settings(&mut keys, &mut file);
    keys.finish(reader);
    file
}

fn check_schema(reader: &mut Reader<'_>, keys: &mut Keys<'_>) {
    match keys.take("schema") {
        None => reader.report_problem(0, "the schema version is missing", "begin with schema = 1"),
        Some(node) if reader::number_text(node) != Some(SCHEMA) => {
            reader.report_problem(node.at, "unknown schema version", "write schema = 1");
        }
        Some(_) => {}
    }
}
