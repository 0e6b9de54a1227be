//! Tests the window on a headless X server, with simulated keys and touches.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use api::LaneView;
use harness::processes::Process;
use lane_http::LaneClient;
use testkit::display::HeadlessDisplay;

use crate::common::*;

/// The minimum time that a person takes between two touches.
const PAUSE: Duration = Duration::from_millis(600);

/// Button positions on a 1280 × 800 screen. Buttons never move.
const SECOND_TILE: [u32; 2] = [850, 220];
const EXACT_CASH: [u32; 2] = [845, 640];
const CARD_KEY: [u32; 2] = [805, 742];
const NEXT_CUSTOMER: [u32; 2] = [290, 713];

/// A headless X server.
pub struct Screen {
    manager: Option<KillOnDrop>,
    pub display: HeadlessDisplay,
}

impl Screen {
    /// Starts the server. Returns `None` if Xvfb is not installed, except in CI, where that is a failure.
    pub fn new() -> Option<Screen> {
        if !has_program("xdotool") {
            return None;
        }
        Some(Screen {
            manager: None,
            display: HeadlessDisplay::start()?,
        })
    }

    /// Like `new`, but also starts a window manager.
    fn with_window_manager() -> Option<Screen> {
        let mut screen = Screen::new()?;
        let manager = Command::new("openbox")
            .env("DISPLAY", &screen.display)
            .args(["--startup", "echo ready"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let Ok(manager) = manager else {
            testkit::skip("openbox");
            return None;
        };
        let output = screen
            .manager
            .insert(KillOnDrop(manager))
            .0
            .stdout
            .as_mut()
            .expect("its output is a pipe");
        assert!(
            BufReader::new(output)
                .lines()
                .map_while(Result::ok)
                .any(|line| line == "ready")
        );
        Some(screen)
    }

    /// Starts a lane with its window on this screen.
    fn start_register(&self, dir: &Path, more: &[&str]) -> Process {
        let mut program = lanemesh_command();
        program
            .env("DISPLAY", &self.display)
            .env("TZ", "Europe/Berlin")
            .args(["lane", path_str(dir), "--window", "--fullscreen", "--json"])
            .args(more);
        spawn(program, dir)
    }

    /// Waits until the register's `nth` window (counting from 0) has keyboard focus, and returns the window's
    /// process id.
    fn wait_for_window(&self, register: &Process, nth: usize) -> u32 {
        let focused = poll_blocking(TIMEOUT, || {
            let pid = *register.window_pids().get(nth)?;
            let focus = Command::new("xdotool")
                .env("DISPLAY", &self.display)
                .args(["getwindowfocus", "-f", "getwindowpid"])
                .output()
                .expect("xdotool is installed");
            (String::from_utf8_lossy(&focus.stdout).trim() == pid.to_string()).then_some(pid)
        });

        sleep(PAUSE);
        focused.unwrap_or_else(|| panic!("{}", register.output()))
    }

    pub fn xdotool(&self, arguments: &[&str]) {
        let done = Command::new("xdotool")
            .env("DISPLAY", &self.display)
            .args(arguments)
            .status();
        assert!(done.is_ok_and(|done| done.success()), "{arguments:?}");
    }

    /// Presses the keys, whose names are separated by spaces.
    fn press(&self, keys: &str) {
        self.xdotool(&Vec::from_iter(["key"].into_iter().chain(keys.split(' '))));
    }

    /// Types each word, followed by Enter.
    fn enter(&self, words: &[&str]) {
        for word in words {
            self.xdotool(&["type", "--delay", "5", word]);
            self.press("Return");
        }
    }

    fn touch(&self, [x, y]: [u32; 2]) {
        sleep(PAUSE);
        let x = x.to_string();
        let y = y.to_string();
        self.xdotool(&["mousemove", &x, &y, "click", "1"]);
    }
}

/// Waits until the view of the lane in `dir` satisfies `condition`.
async fn wait_for_view(
    dir: &Path,
    description: &str,
    condition: impl Fn(&LaneView) -> bool,
) -> LaneView {
    let view = async || LaneClient::from_dir(dir).ok()?.view().await.ok();
    let found = wait_for(description, view, |view| {
        view.as_ref().is_some_and(&condition)
    })
    .await;
    found.expect("a view")
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn a_new_store_sells_without_a_window_manager() {
    if let Some(screen) = Screen::new() {
        sell_by_keys_and_by_touch(&screen);
    }
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn a_new_store_sells_under_a_window_manager() {
    if let Some(screen) = Screen::with_window_manager() {
        sell_by_keys_and_by_touch(&screen);
    }
}

/// Sets up a store from an empty directory and makes four sales. One cash sale and one card sale use only the
/// keyboard, and the other two use only touch.
fn sell_by_keys_and_by_touch(screen: &Screen) {
    let here = tempfile::tempdir().expect("a temporary folder");
    let dir = here.path().join("register");
    let terminal = approving_terminal();
    let at = format!("POI-1@{}", terminal.address());
    let mut process = screen.start_register(&dir, &["--terminal", &at]);
    screen.wait_for_window(&process, 0);
    // Set up a store in Germany. The machine's time zone suggests the country, and with it the tax rates.
    screen.press("Return Return");
    screen.press("shift+Tab Return");
    screen.enter(&["Corner Shop"]);
    screen.press("Tab Tab Tab Return");
    screen.enter(&["Ada", "2580", "2580"]);
    // Choose the sample data, and create the store.
    screen.press("shift+Tab shift+Tab Return ctrl+Return");

    let view = block_on(wait_for_view(&dir, "the store", |view| {
        view.register.cashier.is_some()
    }));
    assert_eq!(view.store_name, "Corner Shop");
    assert_eq!(view.currency.code(), "EUR");
    // Skip the devices and the recovery key.
    sleep(PAUSE);
    screen.press("Return ctrl+Return");

    for (sales, payment) in [(1, &["shift+F12"][..]), (2, &["F11"])] {
        screen.enter(&["4225"]);
        block_on(wait_for_view(&dir, "the scan", |view| {
            view.register.cart.is_some()
        }));
        for key in payment {
            sleep(PAUSE);
            screen.press(key);
        }
        block_on(wait_for_view(&dir, "the sale by keys", |view| {
            view.register.receipts == sales
        }));
    }

    // A screen ignores touches for a moment after it appears. On a busy machine the screen may appear late,
    // so retry the touches.
    let touch_until = |places: &[[u32; 2]], condition: &dyn Fn(&LaneView) -> bool| {
        let mut tries = (0..15).map(|_| {
            places.iter().for_each(|place| screen.touch(*place));
            block_on(async {
                tokio::time::timeout(PAUSE * 8, wait_for_view(&dir, "it", condition)).await
            })
        });
        assert!(tries.any(|result| result.is_ok()), "{places:?} did nothing");
    };
    for (sales, money) in [(3, EXACT_CASH), (4, CARD_KEY)] {
        touch_until(&[NEXT_CUSTOMER, SECOND_TILE], &|view| {
            view.register.cart.is_some()
        });
        touch_until(&[money], &|view| view.register.receipts == sales);
    }
    process.stop();
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn a_register_joins_a_store_at_its_window() {
    let Some(screen) = Screen::new() else {
        return;
    };
    let store = block_on(start_store(1, false));
    let invitation = block_on(store.lanes[0].invite());
    let peers = peer_options(&invitation.addresses);
    let dir = store.lane_dir(2);
    let mut register = screen.start_register(&dir, &peers);
    screen.wait_for_window(&register, 0);
    screen.press("Tab Tab Return");
    screen.enter(&[&invitation.code, "Bakery"]);
    let view = block_on(wait_for_view(&dir, "the store's items", |view| {
        view.status.items > 0
    }));
    assert_eq!((view.lane_number, view.lane_name.as_str()), (2, "Bakery"));
    register.stop();
}

/// Returns the items in the open cart, with their quantities.
fn cart(view: &LaneView) -> Vec<String> {
    let lines = view.register.cart.iter().flat_map(|cart| cart.live_lines());
    lines
        .map(|line| format!("{} {}", line.quantity, catalog::number_in(&line.item.0)))
        .collect()
}

/// Types twenty keys per second while the test kills the leader and then the window's own lane. Finally, the
/// window is killed too.
#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn no_keystroke_or_line_is_lost_when_processes_are_killed() {
    let Some(screen) = Screen::new() else {
        return;
    };
    let mut store = block_on(start_store(3, false));
    let leader = block_on(store.leader_index());
    let own = &mut store.lanes[(leader + 1) % 3];
    block_on(own.sign_in());
    own.stop();
    let dir = own.dir.clone();
    let mut register = screen.start_register(&dir, &[]);
    let lines = |count: usize| {
        let has_them = |view: &LaneView| cart(view).len() >= count;
        cart(&block_on(wait_for_view(
            &dir,
            &format!("line {count}"),
            has_them,
        )))
    };
    let all_vote = |view: &LaneView| view.status.lanes.iter().all(|lane| lane.voter);
    block_on(store.lanes[leader].wait_for_view("the lane votes again", all_vote));
    lines(0);
    let client = LaneClient::from_dir(&dir).expect("the lane is running");
    assert!(block_on(sample::unlock(client)));
    let window = screen.wait_for_window(&register, 0);
    let items = plain_items(25);
    let keys = items[..24].join("\r") + "\r";
    std::thread::scope(|scope| {
        scope.spawn(|| screen.xdotool(&["type", "--delay", "50", &keys]));
        lines(3);
        store.lanes[leader].kill();
        lines(8);
        send_signal(api_address(&dir).expect("the lane runs").pid, Signal::Kill);
    });
    lines(24);
    send_signal(window, Signal::Kill);
    screen.wait_for_window(&register, 1);
    screen.enter(&[&items[24]]);
    let typed: Vec<String> = items.iter().map(|item| format!("1 {item}")).collect();
    assert_eq!(lines(25), typed);
    register.stop();
}
