//! Tests of device protocols and printed documents.

mod labels;
mod nexo;
mod payments;
mod printer;
mod receipt;
mod reports;
mod scale;
