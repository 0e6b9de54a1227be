//! `lanemesh schema`: prints the JSON Schema of a file format, for editors and other programs.

use anyhow::Context;
use catalog::Settings;
use clap::ValueEnum;
use serde_json::{Value, json};

use crate::report::Report;

/// A file format that has a JSON Schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SchemaKind {
    Promotions,
    Settings,
}

pub fn run(file: SchemaKind) -> anyhow::Result<Report> {
    let (text, schema) = match file {
        SchemaKind::Promotions => {
            let text = promotions::JSON_SCHEMA.trim_end();
            let schema: Value =
                serde_json::from_str(text).context("the built-in schema is not valid JSON")?;
            (text.to_owned(), schema)
        }
        SchemaKind::Settings => {
            let schema = Settings::schema();
            (format!("{schema:#}"), schema)
        }
    };
    Ok(Report::done(text, json!({ "ok": true, "schema": schema })))
}
