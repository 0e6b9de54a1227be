//! The `lanemesh` binary.

fn main() -> std::process::ExitCode {
    node::run()
}
