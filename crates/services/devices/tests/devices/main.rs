//! Tests of device protocols and printed documents.

mod invoices;
mod labels;
mod nexo;
mod payments;
mod printer;
mod receipt;
mod reports;
mod scale;
