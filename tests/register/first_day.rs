//! A store's first day in real windows on a headless X server, by touch alone.

use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

use harness::processes::Process;
use tempfile::TempDir;
use testkit::wording::assert_plain;
use ui::contents::{ScreenElement, find_target};
use ui::touch::READING_MS;

use super::driver::{OWNER_PIN, TestDevices, owner_client};
use crate::common::*;
use crate::processes::window::Screen;

const SCREEN_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long a screen stays unchanged before it is touched. A window ignores earlier touches.
const SETTLE_TIME: Duration = Duration::from_millis(READING_MS + 50);
const CLICK: &str = "click --delay 0 1";

/// `lanemesh lane DIR --window`, started from an empty folder on a display of its own.
struct RealRegister {
    dir: PathBuf,
    process: Process,
    server: Screen,
    _parent: TempDir,
}

impl Drop for RealRegister {
    fn drop(&mut self) {
        self.process.stop();
    }
}

impl RealRegister {
    /// Returns `None` if Xvfb is not installed, except in CI, where that is a failure.
    fn start(options: &[&str]) -> Option<RealRegister> {
        let server = Screen::new()?;
        let parent = TempDir::new().expect("a folder");
        let dir = parent.path().join("register");
        let mut program = lanemesh_command();
        // This stands in for the system's program, and prints its arguments.
        let systemctl = parent.path().join("systemctl");
        std::os::unix::fs::symlink("/bin/echo", systemctl).expect("a link");
        let path = std::env::var("PATH").unwrap_or_default();
        program
            .args([
                "lane",
                path_str(&dir),
                "--window",
                "--fullscreen",
                "--power-off",
            ])
            .env("PATH", format!("{}:{path}", parent.path().display()))
            .args(options)
            .env("DISPLAY", &server.display)
            .env(overrides::ENV_VAR, overrides::FAST)
            .env("LANEMESH_SCREEN_FILE", dir.with_extension("json"))
            .env("TZ", "America/New_York")
            .env("LC_ALL", "en_US.UTF-8");
        let process = spawn(program, &dir);
        Some(RealRegister {
            dir,
            process,
            server,
            _parent: parent,
        })
    }

    /// Returns the screen without the clock, whose ticks would be mistaken for the response to a touch.
    fn screen(&self) -> Vec<ScreenElement> {
        let Ok(json) = std::fs::read(self.dir.with_extension("json")) else {
            return Vec::new();
        };

        let mut screen: Vec<ScreenElement> =
            serde_json::from_slice(&json).expect("the window's contents");
        for element in &screen {
            assert_plain(&element.label);
        }
        screen.retain(|element| !matches!(element.label.split_once(' '), Some((_, "AM" | "PM"))));
        screen
    }

    /// Waits until `find` finds something on a screen that has not changed for `settled`.
    #[track_caller]
    fn wait<T>(
        &self,
        what: &str,
        settled: Duration,
        find: impl Fn(&[ScreenElement]) -> Option<T>,
    ) -> T {
        let started = Instant::now();
        let mut changed = Instant::now();
        let mut screen = self.screen();
        loop {
            if changed.elapsed() >= settled
                && let Some(found) = find(&screen)
            {
                return found;
            }
            let labels = Vec::from_iter(
                screen
                    .iter()
                    .map(|element| (&element.label, &element.value)),
            );
            assert!(
                started.elapsed() < TIMEOUT / 2,
                "no {what} in {labels:?}\n{}",
                self.process.output()
            );
            sleep(SCREEN_POLL_INTERVAL);
            let now = self.screen();
            if now != screen {
                screen = now;
                changed = Instant::now();
            }
        }
    }

    /// Waits for a label that contains `text`.
    #[track_caller]
    fn wait_for(&self, text: &str) {
        self.wait(text, Duration::ZERO, |screen| {
            screen
                .iter()
                .position(|element| element.label.contains(text))
        });
    }

    /// Touches Shut down, and checks that the computer is powered off once the lane has closed.
    fn shut_down(&self) {
        let key = self.wait("Shut down", SETTLE_TIME, |screen| {
            find_target(screen, "Shut down").cloned()
        });
        self.point_at(&key, CLICK);
        self.wait("power-off", Duration::ZERO, |_| {
            self.process
                .output()
                .split_once("Closed.")?
                .1
                .find("poweroff")
        });
    }

    /// Moves the pointer to a target, and then runs xdotool commands.
    fn point_at(&self, target: &ScreenElement, commands: &str) {
        let commands = format!("mousemove {:.0} {:.0} {commands}", target.x, target.y);
        self.server.xdotool(&Vec::from_iter(commands.split(' ')));
    }

    /// Touches a target, and waits until the screen changes.
    #[track_caller]
    fn touch(&self, label: &str, settled: Duration) {
        let (target, before) = self.wait(label, settled, |screen| {
            find_target(screen, label).map(|target| (target.clone(), screen.to_vec()))
        });
        self.point_at(&target, CLICK);
        // Some touches, such as one that only moves the focus, change no text. A key always does.
        let patience = if settled.is_zero() {
            TIMEOUT / 2
        } else {
            SETTLE_TIME
        };
        let touched = Instant::now();
        while self.screen() == before && touched.elapsed() < patience {
            sleep(SCREEN_POLL_INTERVAL);
        }
    }

    #[track_caller]
    fn tap(&self, labels: &[&str]) -> &RealRegister {
        for label in labels {
            self.touch(label, SETTLE_TIME);
        }
        self
    }

    /// Types on the on-screen keypad or keyboard.
    #[track_caller]
    fn type_text(&self, text: &str) -> &RealRegister {
        self.wait("keys", SETTLE_TIME, |screen| {
            find_target(screen, "Backspace").map(drop)
        });
        for key in text.chars().map(String::from) {
            if find_target(&self.screen(), &key).is_some() {
                self.touch(&key, Duration::ZERO);
                continue;
            }

            self.touch("Shift", Duration::ZERO);
            self.touch(&key, Duration::ZERO);
            // Something else may have changed the screen, such as the end of a search for printers. The next
            // key must not be looked up on the shifted keyboard.
            self.wait("lowercase keys", Duration::ZERO, |screen| {
                find_target(screen, "q").map(drop)
            });
        }
        self
    }

    #[track_caller]
    fn fill(&self, label: &str, text: &str) -> &RealRegister {
        self.tap(&[label]).type_text(text)
    }

    fn open_from_manager_menu(&self, label: &str) -> &RealRegister {
        self.tap(&["More", "Manager", label])
    }
}

fn set_up_store(register: &RealRegister, devices: &TestDevices) {
    register
        .tap(&["Create a new store", "Standard tax"])
        .type_text("8");
    register
        .tap(&["Next", "Store name"])
        .type_text("Deli")
        .tap(&["Next", "Your name"])
        .type_text("Ada");
    register
        .fill("New PIN", OWNER_PIN)
        .fill("Repeat PIN", OWNER_PIN);
    register.tap(&[
        "Next",
        "Start empty",
        "Create store",
        "Set up devices",
        "Set up printer",
        "Address",
    ]);
    register
        .type_text(&devices.printer_address())
        .tap(&["Save and test"]);
    register.wait_for("A test page was sent");
    devices.wait_for_printout("TEST PAGE");
    register
        .tap(&["Set up terminal", "nexo terminal", "Address"])
        .type_text(&devices.terminal.address().to_string());
    register
        .fill("Terminal ID", "POI-1")
        .tap(&["Save and test"]);
    register.wait_for("Nothing was charged");
    register.tap(&["Done", "Next", "Start selling"]);
}

/// Adds a second register with the code that the first one shows.
fn add_register(first: &RealRegister) -> RealRegister {
    // Tests cannot rely on multicast, so pass the first register's address.
    let client = owner_client(&first.dir);
    let addresses = block_on(client.invite()).expect("an invitation").addresses;
    let peers = peer_options(&addresses);
    let second = RealRegister::start(&peers).expect("Xvfb is installed");
    let code = first.open_from_manager_menu("Add a register").wait(
        "join code",
        Duration::ZERO,
        |screen| {
            let mut labels = screen.iter().map(|element| &element.label);
            labels
                .find(|label| label.len() == 19 && label.matches('-').count() == 3)
                .cloned()
        },
    );
    second
        .tap(&["Join an existing store", "Join code"])
        .type_text(&code.to_lowercase())
        .tap(&["Join store"]);
    first.wait_for("Register 2 has joined");
    first.tap(&["Done"]);
    second
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn a_store_opens_sells_and_closes_by_touch_alone() {
    let started = Instant::now();
    let devices = TestDevices::start();
    let Some(first) = RealRegister::start(&[]) else {
        return;
    };
    set_up_store(&first, &devices);
    // The price is mistyped.
    first
        .open_from_manager_menu("Add item")
        .fill("Item name", "Bagel");
    first.fill("Price", "17.00").tap(&["Save", "Bagel", "Card"]);
    assert_contains!(devices.wait_for_printout("Bagel"), "18.36");
    assert_eq!(devices.terminal.charges().len(), 1);
    assert!(
        started.elapsed() < Duration::from_secs(180),
        "{:?}",
        started.elapsed()
    );

    first
        .tap(&["Scan the next customer's first item"])
        .open_from_manager_menu("Items")
        .fill("Scan an item", "bag");
    first
        .tap(&["Bagel", "Price"])
        .type_text("1.70")
        .tap(&["Save", "Yes, save it"])
        .wait_for("Saved: Bagel, $1.70");
    first
        .tap(&["Back"])
        .open_from_manager_menu("Employees")
        .tap(&["Add employee", "Name"])
        .type_text("Lee");
    first
        .fill("New PIN", "7391")
        .fill("Repeat PIN", "7391")
        .tap(&["Save"]);
    first.wait_for("Lee can now sign in");
    first.tap(&["Back"]);

    let second = add_register(&first);
    second
        .fill("Lee", "7391")
        .tap(&["Enter", "Bagel"])
        .wait_for("$1.84");
    second.tap(&["Exact cash"]).wait_for("Paid");

    first.tap(&["More", "End of day", "Continue", "Review", "Confirm count"]);
    first.tap(&[
        "Close register and run Z report",
        "Continue",
        "Close store's day",
    ]);
    first.wait_for("The store's day is closed.");
    assert_contains!(devices.wait_for_printout("Store Z report"), "20.20");

    first.tap(&["Done"]).wait_for("Closed");
    first.shut_down();
}

/// Lets `press` enter 7.55 as a new store's tax rate, and checks that no key is lost.
fn check_keypad(press: impl Fn(&RealRegister, &[ScreenElement])) {
    let Some(register) = RealRegister::start(&["--json"]) else {
        return;
    };
    register.tap(&["Create a new store", "Standard tax"]);
    let keys: Vec<_> = register.wait("keys", SETTLE_TIME, |screen| {
        let keys = ["7", ".", "5", "5"].iter();
        keys.map(|key| find_target(screen, key).cloned()).collect()
    });
    press(&register, &keys);
    register.wait("7.55", Duration::ZERO, |screen| {
        screen.iter().position(|field| field.value.contains("7.55"))
    });
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn taps_during_a_stall_are_handled_in_order() {
    check_keypad(|register, keys| {
        let window = register.process.window_pids()[0];
        send_signal(window, Signal::Stop);
        keys.iter().for_each(|key| register.point_at(key, CLICK));
        send_signal(window, Signal::Continue);
    });
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn a_long_press_counts_as_a_tap() {
    check_keypad(|register, keys| {
        for key in keys {
            register.point_at(key, "mousedown 1 sleep 1 mouseup 1");
        }
    });
}
