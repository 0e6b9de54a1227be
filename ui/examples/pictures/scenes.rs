//! The input needed to reach each screen of the window.

use catalog::Language;
use egui::{Context, Event, Key, Modifiers};
use ui::checkout::Checkout;
use ui::keys;
use ui::sound::Speaker;

use crate::support::{self, Handle};

/// The items that are scanned before each scene starts.
pub const ITEMS: [&str; 5] = ["10001", "10004", "10009", "10005", "10012"];

/// Each scene is a screen name and the steps that lead to that screen. A step is a key name or text to type.
/// The step `@waiting` makes the store wait for another lane. The steps run after [`ITEMS`] have been scanned.
pub const SCENES: &[(&str, &[&str])] = &[
    ("sale", &[]),
    (
        "savings",
        &[
            "F5", "eva", "Enter", "2*cola", "Enter", "4011", "Enter", "1.35", "Enter",
        ],
    ),
    ("not-sold", &["777", "Enter"]),
    ("paying", &["F12"]),
    ("paid-in-part", &["F12", "1", "Enter"]),
    ("card", &["F11"]),
    ("change", &["50", "F12"]),
    ("age", &["2000000100074", "Enter"]),
    ("weight", &["4011", "Enter"]),
    ("serial", &["2000000100173", "Enter"]),
    ("price", &["F6"]),
    ("customer", &["F5"]),
    ("found-customer", &["F5", "eva", "Enter", "F5"]),
    ("find", &["F2", "mi"]),
    ("name", &["mi"]),
    ("more", &["F9"]),
    ("drawer", &["F9", "1", "Enter"]),
    ("day", &["F9", "2", "Enter"]),
    ("void", &["F9", "11", "Enter"]),
    ("pay-out", &["F9", "1", "Enter", "4", "Enter", "5", "Enter"]),
    ("other-ways", &["Insert"]),
    ("gift-card", &["Insert", "1", "Enter"]),
    ("returns", &["F8"]),
    ("receipt", &["F12", "F12", "F8", "1", "Enter"]),
    ("approval", &["2", "F6", "Enter"]),
    ("price-check", &["4011", "F10"]),
    ("held", &["F7", "4011", "Enter", "1", "Enter", "F7", "F7"]),
    (
        "take-over",
        &["F12", "1", "Enter", "F7", "F9", "10", "Enter"],
    ),
    ("line", &["Up", "Enter"]),
    ("state", &["F9", "13", "Enter"]),
    ("waiting", &["@waiting", "F9", "13", "Enter"]),
    ("waiting-day", &["@waiting", "F9", "2", "Enter"]),
    ("continue", &["@waiting", "F9", "2", "Enter", "12", "Enter"]),
    (
        "continue-manager",
        &["@waiting", "F9", "2", "Enter", "12", "Enter", "1", "Enter"],
    ),
    ("true-size", &["F9", "21", "Enter"]),
    ("twice", &["4225", "Enter", "4225", "Enter"]),
    (
        "long-receipt",
        &[
            "4225", "Enter", "4053", "Enter", "3601", "Enter", "3602", "Enter", "F12", "F12", "F8",
            "1", "Enter",
        ],
    ),
    ("help", &["F1"]),
];

/// Returns a checkout in which a cashier has signed in, scanned [`ITEMS`] and entered the steps of a scene.
pub fn open_scene(context: &Context, language: Language, steps: &[&str]) -> (Checkout, Handle) {
    let (lane, handle) = support::fake_lane();
    handle.update_state(|inside| inside.set_language(language));
    let mut checkout = Checkout::new(lane, Speaker::silent());
    checkout.poll(context);
    let items = ITEMS.map(support::barcode);
    let items = items.iter().flat_map(|item| [item.as_str(), "Enter"]);
    let begin = ["101", "Enter", "1234", "Enter"].into_iter().chain(items);
    for step in begin.chain(steps.iter().copied()) {
        if step == "@waiting" {
            handle.update_state(support::FakeLaneState::wait_for_lane_2);
            checkout.poll(context);
            continue;
        }
        for input in keys::decode_event(&step_to_event(step)) {
            if let Some(message) = keys::message_for_input(input) {
                checkout.handle_message(context, message);
                checkout.poll(context);
            }
        }
    }
    (checkout, handle)
}

fn step_to_event(step: &str) -> Event {
    let is_text = step.len() < 2 || step.starts_with(|c: char| c.is_ascii_digit());
    match Key::from_name(step).filter(|_| !is_text) {
        Some(key) => Event::Key {
            key,
            physical_key: None,
            pressed: true,
            repeat: false,
            modifiers: Modifiers::NONE,
        },
        None => Event::Text(step.to_owned()),
    }
}
