//! The window on a screen that nobody sees, with the keys and touches of whoever stands before it.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use api::LaneView;
use demo::processes::Process;
use devices::nexo::{Behaviour, Script, Simulator};
use lane_http::LaneClient;
use tempfile::TempDir;

use crate::common::{LIMIT, Store, lanemesh, plain_items, runtime, stop, text};

/// What a person takes between two touches at least.
const PAUSE: Duration = Duration::from_millis(400);
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// Places on a screen of 1280 × 800, where no key ever moves.
const SECOND_TILE: [u32; 2] = [850, 220];
const EXACT_CASH: [u32; 2] = [682, 646];
const CARD: [u32; 2] = [805, 742];
const NEXT_CUSTOMER: [u32; 2] = [290, 713];

/// An X server without a screen.
struct Screen {
    server: Child,
    manager: Option<Child>,
    display: String,
}

impl Drop for Screen {
    fn drop(&mut self) {
        for child in self.manager.iter_mut().chain([&mut self.server]) {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

impl Screen {
    /// None where this machine has no such server; in CI that is a failure.
    fn new() -> Option<Screen> {
        let server = Command::new("Xvfb")
            .args(["-displayfd", "1", "-screen", "0", "1280x800x24", "-noreset"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let Ok(mut server) = server else {
            assert!(std::env::var_os("CI").is_none(), "Xvfb is not installed");
            return None;
        };
        let output = server.stdout.take().expect("its output is a pipe");
        let mut number = String::new();
        BufReader::new(output)
            .read_line(&mut number)
            .expect("the server names its display");
        let display = format!(":{}", number.trim());
        Some(Screen {
            server,
            manager: None,
            display,
        })
    }

    /// The same with a window manager.
    fn managed() -> Option<Screen> {
        let mut screen = Screen::new()?;
        let manager = Command::new("openbox")
            .env("DISPLAY", &screen.display)
            .args(["--startup", "echo ready"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let Ok(manager) = manager else {
            assert!(std::env::var_os("CI").is_none(), "openbox is not installed");
            eprintln!("skipped: openbox is not installed");
            return None;
        };
        let output = screen
            .manager
            .insert(manager)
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
    fn register(&self, folder: &Path, more: &[&str]) -> Process {
        let mut program = lanemesh();
        program
            .env("DISPLAY", &self.display)
            .args(["lane", text(folder), "--window", "--fullscreen", "--json"])
            .args(more);
        Process::start(program, &folder.with_extension("out")).expect("the binary runs")
    }

    /// Waits until the register's window with this number, from 0, has the keyboard; gives its process id.
    fn window(&self, register: &Process, nth: usize) -> u64 {
        let started = Instant::now();
        loop {
            let focus = Command::new("xdotool")
                .env("DISPLAY", &self.display)
                .args(["getwindowfocus", "-f", "getwindowpid"])
                .output()
                .expect("xdotool is installed");
            if let Some(pid) = register.windows().get(nth)
                && String::from_utf8_lossy(&focus.stdout).trim() == pid.to_string()
            {
                sleep(PAUSE);
                return *pid;
            }
            assert!(started.elapsed() < LIMIT, "{}", register.said());
            sleep(LOOK_EVERY);
        }
    }

    fn xdotool(&self, arguments: &[&str]) {
        let done = Command::new("xdotool")
            .env("DISPLAY", &self.display)
            .args(arguments)
            .status();
        assert!(done.is_ok_and(|done| done.success()), "{arguments:?}");
    }

    /// Types words, each with Enter behind it.
    fn enter(&self, words: &[&str]) {
        for word in words {
            self.xdotool(&["type", "--delay", "5", word]);
            self.xdotool(&["key", "Return"]);
        }
    }

    fn touch(&self, [x, y]: [u32; 2]) {
        sleep(PAUSE);
        let (x, y) = (x.to_string(), y.to_string());
        self.xdotool(&["mousemove", &x, &y, "click", "1"]);
    }
}

/// Waits until the lane of a folder shows what is wanted.
async fn shown(folder: &Path, what: &str, is_so: impl Fn(&LaneView) -> bool) -> LaneView {
    let started = Instant::now();
    loop {
        if let Ok(client) = LaneClient::of_folder(folder)
            && let Ok(view) = client.view().await
            && is_so(&view)
        {
            return view;
        }
        assert!(started.elapsed() < LIMIT, "{what} never came");
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

#[test]
fn a_new_shop_sells_without_a_window_manager() {
    if let Some(screen) = Screen::new() {
        sell_by_keys_and_by_touch(&screen);
    }
}

#[test]
fn a_new_shop_sells_under_a_window_manager() {
    if let Some(screen) = Screen::managed() {
        sell_by_keys_and_by_touch(&screen);
    }
}

/// From an empty folder to four sales: cash and card by keys alone, then by touch alone.
fn sell_by_keys_and_by_touch(screen: &Screen) {
    let here = TempDir::new().expect("a temporary folder");
    let folder = here.path().join("register");
    let approves: Script = Box::new(|_| Behaviour::Approve);
    let terminal = Simulator::start(0, approves).expect("a free port");
    let at = format!("POI-1@{}", terminal.address());
    let mut process = screen.register(&folder, &["--terminal", &at]);
    screen.window(&process, 0);
    // English, a new shop, in Germany, by Ada, with the sample's goods.
    screen.enter(&["1", "1", "Corner Shop", "5", "Ada", "1234", "2"]);
    let runtime = runtime();
    let wait = |what: &str, is_so: &dyn Fn(&LaneView) -> bool| {
        runtime.block_on(shown(&folder, what, is_so))
    };
    let view = wait("the shop", &|view| view.register.cashier.is_some());
    assert_eq!(view.store_name, "Corner Shop");
    assert_eq!(view.currency.code(), "EUR");

    screen.enter(&["4225"]);
    screen.xdotool(&["key", "F12", "F12"]);
    wait("the sale by keys", &|view| view.register.receipts == 1);
    screen.enter(&["4225"]);
    screen.xdotool(&["key", "F11"]);
    wait("the card sale by keys", &|view| view.register.receipts == 2);

    // A screen that has only just appeared ignores touches, and on a busy machine it appears late.
    let touch_until = |places: &[[u32; 2]], is_so: &dyn Fn(&LaneView) -> bool| {
        let mut tries = (0..15).map(|_| {
            places.iter().for_each(|place| screen.touch(*place));
            runtime.block_on(async {
                tokio::time::timeout(PAUSE * 8, shown(&folder, "it", is_so)).await
            })
        });
        assert!(tries.any(|shown| shown.is_ok()), "{places:?} did nothing");
    };
    for (sales, money) in [(3, EXACT_CASH), (4, CARD)] {
        touch_until(&[NEXT_CUSTOMER, SECOND_TILE], &|view| {
            view.register.cart.is_some()
        });
        touch_until(&[money], &|view| view.register.receipts == sales);
    }
    stop(&mut process);
}

#[test]
fn a_register_joins_a_store_at_its_window() {
    let Some(screen) = Screen::new() else {
        return;
    };
    let runtime = runtime();
    let store = runtime.block_on(Store::start(1, false));
    let invitation = runtime
        .block_on(store.lanes[0].client.invite())
        .expect("a code");
    let peers: Vec<&str> = invitation
        .addresses
        .iter()
        .flat_map(|address| ["--peer", address])
        .collect();
    let folder = store.lane_folder(2);
    let mut register = screen.register(&folder, &peers);
    screen.window(&register, 0);
    screen.enter(&["1", "2", &invitation.code, "Bakery"]);
    let view = runtime.block_on(shown(&folder, "the store's goods", |view| {
        view.status.items > 0
    }));
    assert_eq!((view.lane_number, view.lane_name.as_str()), (2, "Bakery"));
    stop(&mut register);
}

fn kill(pid: u64) {
    let killed = Command::new("kill")
        .args(["-KILL", &pid.to_string()])
        .status();
    assert!(killed.is_ok_and(|killed| killed.success()));
}

/// The items in the open cart, with their quantities.
fn cart(view: &LaneView) -> Vec<String> {
    let lines = view.register.cart.iter().flat_map(|cart| cart.live_lines());
    lines
        .map(|line| format!("{} {}", line.quantity, line.item))
        .collect()
}

/// Twenty keys a second, while the leader dies and then the lane itself. At last the window dies, too.
#[test]
fn no_key_and_no_line_is_lost_whatever_is_killed() {
    let Some(screen) = Screen::new() else {
        return;
    };
    let runtime = runtime();
    let mut store = runtime.block_on(Store::start(3, false));
    let leader = runtime.block_on(store.leader());
    let own = &mut store.lanes[(leader + 1) % 3];
    runtime.block_on(own.sign_in());
    own.stop();
    let folder = own.folder.clone();
    let mut register = screen.register(&folder, &[]);
    let lines = |count: usize| {
        let has_them = |view: &LaneView| cart(view).len() >= count;
        cart(&runtime.block_on(shown(&folder, &format!("line {count}"), has_them)))
    };
    lines(0);
    let window = screen.window(&register, 0);
    let items = plain_items(25);
    let keys = items[..24].join("\r") + "\r";
    std::thread::scope(|scope| {
        scope.spawn(|| screen.xdotool(&["type", "--delay", "50", &keys]));
        lines(3);
        store.lanes[leader].process.kill();
        lines(8);
        let address = std::fs::read(folder.join(api::API_FILE)).expect("the lane runs");
        let address: api::ApiAddress = serde_json::from_slice(&address).expect("an address");
        kill(address.pid.into());
    });
    lines(24);
    kill(window);
    screen.window(&register, 1);
    screen.enter(&[&items[24]]);
    let typed: Vec<String> = items.iter().map(|item| format!("1 {item}")).collect();
    assert_eq!(lines(25), typed);
    stop(&mut register);
}
