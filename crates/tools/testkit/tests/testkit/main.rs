//! Tests of the rules that apply to the whole workspace.

mod amounts;
mod dependencies;
mod links;
mod sources;
mod style;
mod tenders;
