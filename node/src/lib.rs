//! The `lanemesh` program: its subcommands, and the wiring that runs a lane on a real machine.
//!
//! The binary only calls [`run`]. Everything else is exported for the benchmarks in `crates/bench`.

mod cli;
mod commands;
mod production;
mod report;

use mimalloc::MiMalloc;

pub use cli::finish;
pub use commands::join::{JoinArgs, join_store};
pub use commands::lane::{LaneArgs, WindowServer};
pub use commands::promotions::{items as read_items, read as read_file};
pub use commands::runtime;
pub use commands::store::create as create_store;
pub use commands::window::{WindowArgs, show as show_window};
pub use production::{LaneOptions, NetworkOptions, start_lane, wait_until_released};
pub use report::Report;

/// With the system allocator, allocation took a fifth of the time to price a basket against a thousand
/// promotions.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// Runs the `lanemesh` command that this process's arguments name.
pub fn run() -> std::process::ExitCode {
    create_private_files();
    cli::run()
}

/// Sets the umask so that directories get mode 0700 and files 0600. This also covers files created by
/// libraries, such as databases, logs and exports.
#[allow(unsafe_code)]
pub fn create_private_files() {
    // SAFETY: `umask` only sets a per-process value and cannot fail.
    unsafe { libc::umask(0o077) };
}
