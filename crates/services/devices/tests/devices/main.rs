//! Tests of device protocols and printed documents.

mod nexo;
mod payments;
mod printer;
mod receipt;
mod reports;
mod scale;
