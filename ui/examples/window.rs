//! Runs the checkout window on an in-memory lane, so that every screen can be tried without a node:
//!
//!     cargo run -p ui --example window -- [partial|offline|stopped|slow|card-waits|de|fr|es] [--fullscreen] [SECONDS]
//!
//! If SECONDS is given, the window closes itself after that time, as it does when a node shuts down. Sign in
//! as cashier 101 with PIN 1234, or as supervisor 201 with PIN 2222. PLU 4011 is sold by weight, and item
//! 10007 is age-restricted.

use std::time::Duration;
use std::{env, thread};

use api::{HqStatus, Mode};
use catalog::Language;
use model::LocalTime;

mod support;

fn main() -> Result<(), ui::WindowError> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let has = |word: &str| arguments.iter().any(|argument| argument == word);
    for item in ["10001", "10005", "10007", "10010", "10011"] {
        println!("item {item}: {}", support::barcode(item));
    }
    let options = ui::WindowOptions {
        fullscreen: has("--fullscreen"),
        ..ui::WindowOptions::default()
    };
    let (lane, handle) = support::fake_lane();
    handle.update_state(|state| {
        if has("partial") {
            state.mode = Mode::Partial {
                reachable: 2,
                lanes: 3,
            };
            state.hq.lag_entries = 37;
        }
        if has("offline") {
            let since = Some(LocalTime {
                unix_ms: 1_795_783_020_000,
                offset_minutes: -300,
            });
            state.mode = Mode::Offline {
                unreplicated: 12,
                since,
            };
            state.hq = HqStatus {
                configured: true,
                lag_entries: 214,
                lag_sales: 12,
                lag_since: since,
                problem: Some("connection refused".to_owned()),
                ..HqStatus::default()
            };
            let warning = "No multicast on this network: lanes are found by the static list.";
            state.warnings = vec![warning.to_owned()];
        }
        if has("stopped") {
            let reason = "The journal could not be written: no space left on the disk.".to_owned();
            state.mode = Mode::Stopped { reason };
        }
        let requested_language = Language::ALL
            .into_iter()
            .find(|language| has(language.code()));
        state.set_language(requested_language.unwrap_or_default());
        state.is_paused = has("slow");
        state.auto_approve_cards = !has("card-waits");
    });
    let open_s = arguments.iter().find_map(|argument| argument.parse().ok());
    let connect = |context: ui::Context| -> Box<dyn api::LanePort> {
        if let Some(open_s) = open_s {
            thread::spawn(move || {
                thread::sleep(Duration::from_secs(open_s));
                ui::close(&context);
            });
        }
        lane
    };
    ui::run(options, connect, |_, _| None)
}
