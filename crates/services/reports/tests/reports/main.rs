//! Tests the reports on journals that a real register wrote.

mod figures;
mod head_office;
#[expect(dead_code, reason = "the ledger's tests use the rest")]
#[path = "../../../../domain/ledger/tests/ledger/fixtures.rs"]
mod journals;
mod rebuilding;
#[allow(dead_code, reason = "the register's tests use the rest")]
#[path = "../../../../domain/sale/tests/sale/fixture.rs"]
mod register;
mod shop;
