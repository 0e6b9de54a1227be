//! Finds the store's lanes, admits new ones and answers their requests.

pub mod changes;
pub mod heartbeat;
pub mod introductions;
pub mod invitation;
pub mod members;
pub mod rpc_handlers;
pub mod rpc_server;
pub mod time_check;
