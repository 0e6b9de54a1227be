//! Tests that run real processes on an isolated network. Head office and each lane run in separate network
//! namespaces connected to one switch, so tests can unplug cables and cut links.
//!
//! Simulated cashiers ("robots") sell continuously on every lane. Each test ends by checking that the lanes
//! have reconnected, that every receipt given to a robot is counted exactly once, and that `lanemesh verify`
//! passes.
//!
//! Requires Linux, root, iproute2, nftables and iptables.

mod attackers;
mod cables;
mod conflicts;
mod frozen;
mod head_office;
mod joining;
pub mod lan;
mod lossy_link;
mod overnight;
mod partitions;
mod reservations;
mod robots;
mod store;
mod takeover;
