//! The binary `lanemesh`: its commands, and a lane wired to this machine.

mod cli;
mod commands;
mod production;
mod report;

use mimalloc::MiMalloc;

/// A fifth of what a basket with a thousand promotions takes was the system's allocator.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> std::process::ExitCode {
    create_private_files();
    cli::run()
}

/// Folders get mode 0700 and files 0600, including those that libraries create: databases, logs, exports.
#[allow(unsafe_code)]
fn create_private_files() {
    // SAFETY: umask only sets a value of this process, and cannot fail.
    unsafe { libc::umask(0o077) };
}
