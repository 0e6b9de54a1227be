//! Tests of scanning, imports, settings and the sample store.

mod fuzzed;
mod generated_files;
mod import;
mod money_columns;
mod sample;
mod settings;
