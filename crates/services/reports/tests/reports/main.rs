//! Tests the reports on journals that a real register wrote.

mod books;
mod costs;
mod definitions;
mod figures;
mod head_office;
mod rebuilding;
mod search;
mod shop;
