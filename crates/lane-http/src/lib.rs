//! The local API of a lane: what its window can do, over HTTP and JSON on loopback, for robots, tests
//! and a shop's own kiosk. The server, a client of it, and the imports that come in over it.

mod client;
mod employees;
pub mod import;
pub mod pins;
mod server;
mod unknown_names;

pub use client::{ClientError, Invitation, LaneClient};
pub use lane::Authorization;
pub use server::{bind, serve};
