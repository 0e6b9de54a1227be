//! HTTP transport for head office: the server, and the client that stores use.
//!
//! The `hq` crate implements storage and queries, and the `sync` crate decides when a store sends requests.

mod link;
mod server;
mod token;

pub use link::HttpHqLink;
pub use server::{HqConfig, RunningHq, ServeError, serve};
