//! End-to-end tests, which run the `lanemesh` binary. Each test has its own directories, ports, displays and
//! network namespaces, so tests can run at the same time as threads or as processes.

mod common;
#[cfg(target_os = "linux")]
mod network;
mod office;
mod processes;
mod register;
#[cfg(target_os = "linux")]
mod releases;
