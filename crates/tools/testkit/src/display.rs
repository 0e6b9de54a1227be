//! A headless X server for tests that open a window.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

/// A running Xvfb server, which is killed when dropped. Pass a reference to it as the value of `DISPLAY`.
pub struct HeadlessDisplay {
    server: Child,
    name: String,
}

impl HeadlessDisplay {
    /// Starts the server. Returns `None` if Xvfb is not installed, except in CI, where that is a failure.
    pub fn start() -> Option<HeadlessDisplay> {
        let server = Command::new("Xvfb")
            .args(["-displayfd", "1", "-screen", "0", "1280x800x24", "-noreset"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let Ok(mut server) = server else {
            crate::skip("Xvfb");
            return None;
        };
        let output = server.stdout.take().expect("its output is a pipe");
        let mut number = String::new();
        BufReader::new(output)
            .read_line(&mut number)
            .expect("the server names its display");
        let name = format!(":{}", number.trim());
        Some(HeadlessDisplay { server, name })
    }
}

impl AsRef<OsStr> for HeadlessDisplay {
    fn as_ref(&self) -> &OsStr {
        self.name.as_ref()
    }
}

impl Drop for HeadlessDisplay {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}
