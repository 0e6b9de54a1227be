//! A lane's local API, served as JSON over HTTP on loopback. It can do everything that the checkout window
//! can, and is meant for scripts, tests and a store's own kiosk. This crate contains the server, a client and
//! the file imports.

mod client;
pub mod import;
mod metrics;
pub mod pins;
mod server;

pub use client::{ClientError, Invitation, LaneClient};
pub use lane::Authorization;
pub use metrics::serve_metrics;
pub use server::{bind, serve};
