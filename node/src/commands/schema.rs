//! `lanemesh schema`: prints the JSON Schema of a file format, for editors and other programs.

use catalog::Settings;
use clap::ValueEnum;
use serde_json::json;

use crate::report::Report;

/// A file format that has a JSON Schema.
#[derive(Clone, ValueEnum)]
pub enum SchemaKind {
    Promotions,
    Settings,
}

pub fn run(file: SchemaKind) -> Report {
    let schema = match file {
        SchemaKind::Promotions => promotions::json_schema(),
        SchemaKind::Settings => Settings::schema(),
    };
    let text = format!("{schema:#}");
    Report::ok(text, json!({ "schema": schema }))
}
