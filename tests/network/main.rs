//! Tests with real processes on an isolated network. Every lane and head office runs in its own network
//! namespace on one switch, so that cables can really be unplugged and links cut.
//!
//! Robots sell continuously on every lane. Each test ends by checking that the lanes have reconnected, that
//! every receipt given to a robot is counted exactly once, and that `lanemesh verify` passes.
//!
//! Requires Linux, root, iproute2, nftables and iptables. If any of these is missing, a test prints the
//! reason and passes, unless the `CI` environment variable is set.

#![cfg(target_os = "linux")]

mod attackers;
mod cables;
mod cashier;
mod conflicts;
mod frozen;
mod joining;
mod lan;
mod lossy_link;
mod partitions;
mod reservations;
mod rng;
mod robots;
mod store;
mod takeover;
