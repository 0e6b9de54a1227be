//! The `lanemesh` program: its subcommands, and the wiring that runs a lane on a real machine.
//!
//! The binary only calls [`run`]. Everything else is exported for the benchmarks in `crates/tools/bench` and
//! the tests in `tests/register`.

mod cli;
mod commands;
mod production;
mod releases;
mod report;

use mimalloc::MiMalloc;

pub use cli::print_result;
pub use commands::join::{JoinArgs, join_store};
pub use commands::lane::{LaneArgs, WindowServer};
pub use commands::promotions::{items as read_items, read as read_file};
pub use commands::runtime;
pub use commands::store::create as create_store;
pub use commands::window::{WindowArgs, connect as connect_window, show as show_window};
pub use production::{LaneOptions, NetworkOptions, start_lane, wait_until_released};
pub use report::Report;

/// Uses mimalloc for speed. When pricing a basket against a thousand promotions, the system allocator
/// accounted for a fifth of the run time.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// Parses this process's arguments and runs the `lanemesh` command.
pub fn run() -> std::process::ExitCode {
    platform::files::set_private_umask();
    cli::run()
}
