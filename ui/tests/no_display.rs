//! Tests that opening the window without a display returns a readable error. The test runs as its own process
//! because a window needs the main thread. It clears the display-related environment variables because the
//! test machine may have a display.

use std::process::{self, ExitCode};

use api::{LanePort, Query, RequestId, Update};
use model::Command;
use ui::{WindowError, WindowOptions};

/// A lane that does nothing. It is never called, because no window opens.
struct NoopLane;

impl LanePort for NoopLane {
    fn submit(&mut self, _: RequestId, _: Command) {}

    fn send_query(&mut self, _: RequestId, _: Query) {}

    fn poll_updates(&mut self) -> Vec<Update> {
        Vec::new()
    }
}

/// The environment variables that select a display.
const DISPLAY_VARIABLES: [&str; 3] = ["DISPLAY", "WAYLAND_DISPLAY", "WAYLAND_SOCKET"];

fn main() -> ExitCode {
    // nextest runs only the tests that a binary lists.
    let has_flag = |flag: &str| std::env::args().any(|argument| argument == flag);
    if has_flag("--list") {
        if !has_flag("--ignored") {
            println!("no_display: test");
        }
        return ExitCode::SUCCESS;
    }

    if DISPLAY_VARIABLES
        .iter()
        .any(|name| std::env::var_os(name).is_some())
    {
        return rerun_without_display();
    }
    let error = match ui::run(
        WindowOptions::default(),
        |_| Box::new(NoopLane),
        |_, _| None,
    ) {
        Err(error @ WindowError::NoDisplay { .. }) => error,
        other => panic!("expected a NoDisplay error, got {other:?}"),
    };
    let message = error.to_string();
    assert!(message.contains("no display is available"), "{message}");
    assert!(message.contains("run without a window"), "{message}");
    ExitCode::SUCCESS
}

/// Runs this test again with the display variables removed.
fn rerun_without_display() -> ExitCode {
    let mut command =
        process::Command::new(std::env::current_exe().expect("the test executable has a path"));
    for name in DISPLAY_VARIABLES {
        command.env_remove(name);
    }
    match command.status() {
        Ok(status) if status.success() => ExitCode::SUCCESS,
        other => panic!("the test failed without a display: {other:?}"),
    }
}
