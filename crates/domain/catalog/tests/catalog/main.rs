//! Tests of scanning, imports, settings and the sample store.

mod fuzzed;
mod import;
mod sample;
mod settings;
