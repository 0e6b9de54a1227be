//! Taps every key of the screens that lead to money twice, on the real layout.

use catalog::Language;
use egui::{Event, pos2};
use itertools::Itertools;
use ui::checkout::Checkout;
use ui::headless::{HeadlessScreen, touch_events};

use crate::scenes::{all_scenes, open_scene};
use crate::support::commits_value;

const SCENES: [&str; 15] = [
    "sale",
    "change-label",
    "code-or-cash",
    "cash-price",
    "standalone-terminal",
    "other-ways",
    "refund-due",
    "weight-typed",
    "variants",
    "new-price",
    "receipt",
    "drawer-count",
    "end-of-day-count",
    "end-of-day-review",
    "end-of-day-z",
];

fn draw(screen: &mut HeadlessScreen, checkout: &mut Checkout, after_ms: u32, events: Vec<Event>) {
    screen.input.time = Some(screen.input.time.unwrap_or(0.0) + f64::from(after_ms) / 1000.0);
    screen.draw(events, |ui| checkout.show(ui));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_second_tap_never_commits_a_value_however_late_it_comes() {
    let mut screen = HeadlessScreen::open();
    let mut scenes = all_scenes();
    scenes.retain(|(name, _)| SCENES.contains(name));
    assert_eq!(scenes.len(), SCENES.len());

    let mut wrong = Vec::new();
    for (name, steps) in scenes {
        let open = |screen: &mut HeadlessScreen| {
            let now_ms = screen.input.time.unwrap_or(0.0) * 1000.0;
            let scene = open_scene(now_ms as u64, Language::English, &steps);
            let handle = scene.handle.clone();
            let mut checkout = scene.into_window();
            draw(screen, &mut checkout, 1_000, Vec::new());
            (checkout, handle)
        };
        open(&mut screen);
        let targets = screen
            .elements()
            .into_iter()
            .filter(|it| it.touchable && it.label.len() > 1);

        for (target, gap_ms) in targets.cartesian_product([200, 650, 5_000]) {
            let (mut checkout, handle) = open(&mut screen);
            let tap = || touch_events(pos2(target.x, target.y)).to_vec();
            draw(&mut screen, &mut checkout, 0, tap());
            draw(&mut screen, &mut checkout, 0, Vec::new());
            draw(&mut screen, &mut checkout, gap_ms, Vec::new());

            handle.0.borrow_mut().executed.clear();
            draw(&mut screen, &mut checkout, 0, tap());
            let lane = handle.0.borrow();
            let committed = lane
                .executed
                .iter()
                .filter(|command| commits_value(command));
            wrong.extend(committed.map(|command| {
                format!(
                    "{name}: '{}' after {gap_ms} ms: {}",
                    target.label,
                    command.name()
                )
            }));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
