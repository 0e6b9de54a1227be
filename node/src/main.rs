//! The `lanemesh` binary: its subcommands, and the wiring that runs a lane on a real machine.

mod cli;
mod commands;
mod production;
mod report;

use mimalloc::MiMalloc;

/// With the system allocator, allocation took a fifth of the time to price a basket against a thousand
/// promotions.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> std::process::ExitCode {
    create_private_files();
    cli::run()
}

/// Sets the umask so that directories get mode 0700 and files 0600. This also covers files created by
/// libraries, such as databases, logs and exports.
#[allow(unsafe_code)]
fn create_private_files() {
    // SAFETY: `umask` only sets a per-process value and cannot fail.
    unsafe { libc::umask(0o077) };
}
