//! Tests the mesh on real loopback sockets, with all lanes in one process.

mod common;
mod discovery;
mod network;
mod non_members;
