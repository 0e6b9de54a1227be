//! Sends requests to peers, directly or through a neighbor.

pub mod address_book;
pub mod incarnations;
pub mod relay;
pub mod rpc_client;
pub mod transport;
