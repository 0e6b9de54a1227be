//! The services that the replica's tasks share.

pub mod cart_buffers;
pub mod custody;
pub mod download;
pub mod download_progress;
pub mod head_office;
pub mod host;
pub mod propose;
pub mod repair_log;
pub mod state_machine;
