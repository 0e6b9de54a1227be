//! Reads and handles the keyboard shortcuts that trigger failures in the store.

use std::io::Read;

use platform::terminal::SingleKeyMode;
use tokio::sync::mpsc;

use super::fleet::Fleet;

/// The maximum number of key presses waiting to be handled.
const KEYS_MAX: usize = 64;

/// Reads single key presses. The terminal's settings are restored when this is dropped.
pub struct DemoKeys {
    presses: mpsc::Receiver<u8>,
    /// The index of the lane that `p` and `k` act on.
    selected: usize,
    _mode: SingleKeyMode,
}

impl DemoKeys {
    /// Starts reading keys, with the last lane selected. Returns `None` if standard input is not a terminal
    /// or the demo is running in the background. In that case, standard input is left untouched.
    pub fn open(fleet: &Fleet) -> Option<DemoKeys> {
        let (sender, presses) = mpsc::channel(KEYS_MAX);
        let keys = DemoKeys {
            presses,
            selected: fleet.lanes.len() - 1,
            _mode: SingleKeyMode::enter()?,
        };
        // Use a dedicated thread, because a blocked read would prevent the runtime from shutting down.
        std::thread::spawn(move || {
            let mut bytes = std::io::stdin().lock().bytes().map_while(Result::ok);
            bytes.try_for_each(|byte| sender.blocking_send(byte))
        });
        Some(keys)
    }

    /// Waits for the next key. Never returns once the terminal has closed.
    pub async fn next_key(&mut self) -> u8 {
        match self.presses.recv().await {
            Some(key) => key.to_ascii_lowercase(),
            None => std::future::pending().await,
        }
    }

    /// Handles a key press, and returns a message for the user if it changed the store.
    pub fn handle_key(&mut self, key: u8, fleet: &mut Fleet) -> Option<String> {
        let lane = &mut fleet.lanes[self.selected];
        let title = lane.process.title.clone();
        match key {
            b'w' if fleet.wan.is_disconnected() => {
                fleet.set_internet_cut(false);
                Some("The internet is back. Head office will catch up.".to_owned())
            }
            b'w' => {
                fleet.set_internet_cut(true);
                Some("The internet is down. The lanes cannot reach head office.".to_owned())
            }
            b'p' => {
                let partition = !lane.is_partitioned();
                Some(match lane.set_partitioned(partition) {
                    Ok(()) if partition => format!("{title} is cut off from the other lanes."),
                    Ok(()) => format!("{title} can reach the other lanes again."),
                    Err(error) => format!("{title} is unchanged: {error}"),
                })
            }
            b'k' => lane.kill(),
            b'1'..=b'9' if usize::from(key - b'1') < fleet.lanes.len() => {
                self.selected = usize::from(key - b'1');
                None
            }
            _ => None,
        }
    }

    /// Returns the help line, which shows the current action of each key.
    pub fn help_line(&self, fleet: &Fleet) -> String {
        let lane = &fleet.lanes[self.selected];
        let wan = if fleet.wan.is_disconnected() {
            "restore"
        } else {
            "cut"
        };
        let lan = if lane.is_partitioned() {
            "heal"
        } else {
            "partition"
        };
        let number = lane.number;
        let last = fleet.lanes.len().min(9);
        format!(
            "[w] {wan} internet  [p] {lan} lane {number}  [k] kill it  [1-{last}] lane  [q] quit"
        )
    }
}
