//! The window's sheets, one in each module. See [`crate::sheet`] for the framework that runs them.

pub mod add_register;
pub(crate) mod back_office;
pub(crate) mod backup;
pub(crate) mod custom_amount;
pub(crate) mod customers;
pub(crate) mod devices;
pub mod drawer_count;
pub mod employees;
pub mod end_of_day;
pub(crate) mod enrollment;
pub(crate) mod exceptions;
pub mod form;
pub(crate) mod help;
pub(crate) mod item_editor;
mod item_fields;
pub(crate) mod item_search;
pub(crate) mod items;
pub(crate) mod picker;
pub(crate) mod receipts;
pub mod recovery;
pub(crate) mod register_forms;
pub(crate) mod registers;
mod report_tables;
mod restore;
pub mod setup;
pub(crate) mod stock;
mod store_fields;
