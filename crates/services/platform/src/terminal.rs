//! Terminal modes.

use std::io;

#[cfg(unix)]
use rustix::termios::{self, LocalModes, OptionalActions, SpecialCodeIndex};
#[cfg(windows)]
use windows_sys::Win32::System::Console;

/// While this exists, standard input delivers each key at once and without echo. Ctrl-C still sends a signal.
pub struct SingleKeyMode {
    #[cfg(unix)]
    original: termios::Termios,
    #[cfg(windows)]
    original: Console::CONSOLE_MODE,
}

impl SingleKeyMode {
    /// Returns `None` if standard input is not a terminal, or if this process is a background job.
    #[cfg(unix)]
    pub fn enter() -> Option<SingleKeyMode> {
        // The system stops a background job that reads from its terminal or changes the terminal's settings.
        if termios::tcgetpgrp(io::stdin()).ok()? != rustix::process::getpgrp() {
            return None;
        }

        let original = termios::tcgetattr(io::stdin()).ok()?;
        let mut changed = original.clone();
        changed.local_modes -= LocalModes::ICANON | LocalModes::ECHO;
        changed.special_codes[SpecialCodeIndex::VMIN] = 1;

        termios::tcsetattr(io::stdin(), OptionalActions::Flush, &changed).ok()?;
        Some(SingleKeyMode { original })
    }

    /// Returns `None` if standard input is not a console.
    #[cfg(windows)]
    pub fn enter() -> Option<SingleKeyMode> {
        let line_editing = Console::ENABLE_LINE_INPUT | Console::ENABLE_ECHO_INPUT;
        let original = change_mode(io::stdin(), |mode| mode & !line_editing)?;
        Some(SingleKeyMode { original })
    }
}

impl Drop for SingleKeyMode {
    fn drop(&mut self) {
        // This fails only if the terminal is gone.
        #[cfg(unix)]
        let _ = termios::tcsetattr(io::stdin(), OptionalActions::Now, &self.original);
        #[cfg(windows)]
        change_mode(io::stdin(), |_| self.original);
    }
}

/// Makes a Windows console interpret ANSI escape codes, as other terminals always do.
pub fn enable_escape_codes() {
    #[cfg(windows)]
    {
        let enable = |mode| mode | Console::ENABLE_VIRTUAL_TERMINAL_PROCESSING;
        change_mode(io::stdout(), enable);
        change_mode(io::stderr(), enable);
    }
}

/// Changes a console's mode, and returns the previous one.
#[cfg(windows)]
#[allow(unsafe_code)]
fn change_mode(
    stream: impl std::os::windows::io::AsRawHandle,
    change: impl Fn(u32) -> u32,
) -> Option<u32> {
    let handle = stream.as_raw_handle();
    let mut mode = 0;

    // SAFETY: `mode` is valid for writing, and both calls fail if the handle is not a console.
    let is_changed = unsafe {
        Console::GetConsoleMode(handle, &mut mode) != 0
            && Console::SetConsoleMode(handle, change(mode)) != 0
    };
    is_changed.then_some(mode)
}
