//! Tests that cover the whole window: every action can be triggered by touch alone and by keyboard alone, and
//! no text contains technical details.

use std::collections::{BTreeSet, VecDeque};

use catalog::Language;
use egui::{Event, pos2};
use itertools::Itertools;
use testkit::wording::{assert_plain, technical_detail};
use ui::commands::{Action, COMMANDS, command_info};
use ui::contents::ScreenElement;
use ui::headless::{HeadlessScreen, key_events, scan_events, touch_events};
use ui::keys::decode_events;
use ui::message::{Effect, Message};
use ui::panel::Panel;
use ui::state::Model;
use ui::update::update;

use crate::scenes::{all_scenes, open_scene};

/// The situations from which the search starts, as scene steps. None of them has a panel or a sheet open, so
/// the search must find its own way into those.
const SITUATIONS: &[&str] = &[
    "@euros @points-and-ebt @print-jobs @request @request <F5> eva <Enter>",
    "@waiting",
    "@supervisor @print-jobs 4225 <Enter> <Shift+F12>",
    "@supervisor !BottleReturn {10005} <Enter>",
    "@supervisor 2*4225 <Enter> <Shift+F12> 4225 <Enter>",
    "1.00 <F12>",
    "<F11>",
    "<F11> @in-doubt",
    "@nobody",
    "4011 <Enter> 1.5",
    "3000.00 <F12>",
    "<F4>",
    "77000071 <Enter>",
    "<F11> @approved-offline <Enter>",
];

/// The longest sequence of inputs that may be needed to reach an action.
const STEPS_MAX: usize = 3;
const MENU_ENTRIES_MAX: usize = 20;

/// Actions that move the selection or the caret. A touch goes to its target directly.
const KEYBOARD_NAVIGATION: &[Action] = &[
    Action::Up,
    Action::Down,
    Action::Left,
    Action::Right,
    Action::PageUp,
    Action::PageDown,
    Action::First,
    Action::Last,
    Action::NextControl,
    Action::PreviousControl,
    Action::Clear,
];

/// Actions whose command a control or key sends directly, such as the × next to a tender.
const SENT_DIRECTLY: [Action; 4] = [
    Action::DismissScan,
    Action::VoidLast,
    Action::CancelCard,
    Action::ReturnItems,
];

/// Draws a frame with these events, and returns the messages of the touched controls.
fn draw(screen: &mut HeadlessScreen, model: &Model, events: Vec<Event>) -> Vec<Message> {
    let mut touched = Vec::new();
    screen.input.time = Some(0.0);
    screen.draw(events, |ui| {
        ui::view::view(model, ui, &mut touched);
    });
    touched
}

/// Returns the messages of each input that a screen offers, leaving out the inputs for which `is_new` fails.
type Inputs = fn(&mut HeadlessScreen, &Model, &mut dyn FnMut(&str) -> bool) -> Vec<Vec<Message>>;

/// Touches the center of every touch target that is drawn.
fn touches(
    screen: &mut HeadlessScreen,
    model: &Model,
    is_new: &mut dyn FnMut(&str) -> bool,
) -> Vec<Vec<Message>> {
    draw(screen, model, Vec::new());
    let mut targets = screen.elements();
    // One letter stands for all the characters of the keypad and keyboard.
    let is_distinct = |label: &str| label.chars().count() > 1 || label == "z";
    targets
        .retain(|target| target.touchable && is_distinct(&target.label) && is_new(&target.label));

    let touch = |target: &ScreenElement| {
        // A search needs two letters.
        let times = if target.label == "z" { 2 } else { 1 };
        let events = touch_events(pos2(target.x, target.y));
        (0..times)
            .flat_map(|_| draw(screen, model, events.to_vec()))
            .collect()
    };
    targets.iter().map(touch).collect()
}

/// Presses every key. In a panel, also enters the numbers of its entries, types a word, and chooses
/// the last row.
fn keystrokes(
    screen: &mut HeadlessScreen,
    model: &Model,
    is_new: &mut dyn FnMut(&str) -> bool,
) -> Vec<Vec<Message>> {
    let keys = COMMANDS.iter().filter_map(|row| row.key);
    let mut inputs = Vec::from_iter(
        keys.filter(|key| is_new(&key.name()))
            .map(|key| key_events(&key.name())),
    );
    if !model.panels.is_empty() {
        draw(screen, model, Vec::new());
        let shown = screen.elements();
        let last_row = ["End", "Enter"].map(key_events).concat();
        let numbers = 1..=shown
            .iter()
            .filter(|element| element.touchable)
            .count()
            .min(MENU_ENTRIES_MAX);
        let numbers = numbers.map(|number| scan_events(number.to_string()));
        inputs.extend(
            numbers
                .chain([last_row, vec![Event::Text("zz".to_owned())]])
                .filter(|events| is_new(&format!("{events:?} of {}", shown.len()))),
        );
    }
    let messages = |events: &Vec<Event>| decode_events(events);
    inputs.iter().map(messages).collect()
}

/// Names the open panel, or else the screen state.
fn place(model: &Model) -> String {
    match model.panels.last() {
        Some(Panel::Menu(menu)) => format!("{menu:?}"),
        Some(Panel::List(list)) => format!(
            "{} {}",
            list.kind.title_id(),
            model.entry.text().len().min(2)
        ),
        Some(Panel::Payment(ui::payment::PaymentPanel::Methods { entries, .. })) => {
            format!("{entries:?}")
        }
        Some(panel) => format!("{:?}", std::mem::discriminant(panel)),
        None => format!(
            "{:?} {}",
            model.screen_state(),
            model.pending_card_request().is_some()
        ),
    }
}

/// Returns the model after these messages in a situation, with the lane's responses.
fn replay(situation: &str, messages: &[Message]) -> Model {
    let mut checkout = open_scene(0, Language::English, situation);
    for message in messages {
        checkout.dispatch(message.clone());
    }
    // The on-screen keyboard appears only after a touch.
    checkout.after("@touch").model
}

/// Applies messages without a lane, which is much faster. Returns the actions that they triggered.
fn apply(model: &mut Model, messages: &[Message]) -> Vec<Action> {
    let mut actions = Vec::new();
    for message in messages {
        model.last_action = match message {
            Message::Do(action) => Some(*action),
            _ => None,
        };
        actions.extend(model.last_action);
        for effect in update(model, message.clone()) {
            if let Effect::Submit { command, .. } = effect {
                let sends_it =
                    |action: &Action| command_info(*action).sends.contains(&command.name());
                actions.extend(SENT_DIRECTLY.into_iter().filter(sends_it));
            }
        }
        actions.extend(model.last_action);
    }
    actions
}

/// Searches the panels that the inputs lead to, and returns the actions that no input triggered.
fn unreached_actions(inputs: Inputs, unneeded: &[Action]) -> Vec<Action> {
    let mut screen = HeadlessScreen::open();
    let mut unreached = Vec::from_iter(
        COMMANDS
            .iter()
            .map(|row| row.action)
            .filter(|action| !unneeded.contains(action)),
    );
    // The inputs that have been tried and opened no panel. Those that open one are tried in every situation.
    let mut dead_ends = BTreeSet::new();
    for situation in SITUATIONS {
        let mut paths = VecDeque::from([(0, Vec::new())]);
        let mut places = BTreeSet::new();
        while let Some((steps, path)) = paths.pop_front() {
            let before = replay(situation, &path);
            let here = place(&before);
            let mut names = Vec::new();
            let offered = inputs(&mut screen, &before, &mut |name| {
                let is_new = !dead_ends.contains(&(here.clone(), name.to_owned()));
                names.extend(is_new.then(|| name.to_owned()));
                is_new
            });
            for (name, messages) in names.into_iter().zip(offered) {
                let mut after = before.clone();
                let actions = apply(&mut after, &messages);
                unreached.retain(|action| !actions.contains(action));
                // The reply to a query may open a panel.
                let next = match after.awaited_reply {
                    Some(_) => format!("reply to {:?}", after.last_action),
                    None => place(&after),
                };
                let is_open = after.awaited_reply.is_some() || !after.panels.is_empty();
                if !is_open || after.sheet().is_some() || next == here {
                    // A menu entry that was refused may work in another situation.
                    if before.panels.is_empty() || after.notice == before.notice {
                        dead_ends.insert((here.clone(), name));
                    }
                } else if steps + 1 < STEPS_MAX && places.insert(next) {
                    paths.push_back((steps + 1, [path.as_slice(), &messages].concat()));
                }
            }
        }
    }
    unreached
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_action_is_reachable_by_touch_alone() {
    assert_eq!(unreached_actions(touches, KEYBOARD_NAVIGATION), []);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_action_is_reachable_by_keyboard_alone() {
    assert_eq!(unreached_actions(keystrokes, &[]), []);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_scene_shows_technical_details() {
    let mut screen = HeadlessScreen::open();
    for (_, steps) in all_scenes() {
        draw(&mut screen, &replay(&steps, &[]), Vec::new());
        for element in screen.elements() {
            assert_plain(&element.label);
        }
    }
}

#[test]
fn no_message_contains_technical_details() {
    for texts in [&ui::texts::TEXTS, &i18n::TEXTS] {
        for line in Language::ALL
            .into_iter()
            .flat_map(|language| texts.fluent_source(language).lines())
        {
            if line.starts_with('#') || line.trim_start().starts_with(".details") {
                continue;
            }
            let value = line.split_once(" = ").map_or(line, |(_, value)| value);
            let mut words = value
                .split_whitespace()
                .filter(|word| !word.starts_with('$'));
            assert_eq!(technical_detail(&words.join(" ")), None, "{line}");
        }
    }
}

#[test]
fn an_empty_queue_is_not_counted() {
    for language in Language::ALL {
        let text = ui::texts::localize_with_args(language, "waiting", &[("count", "0")]);
        assert!(!text.contains('0'), "{text}");
    }
}

#[test]
fn technical_details_are_recognized() {
    for text in [
        "The card terminal cannot be reached (os error 111)",
        "Start it with --printer.",
        "Run `lanemesh invite`.",
        "Register 3f9a0c1e77b2 is down",
        "refusal-no-sale",
        "Set drawer_per_cashier first",
    ] {
        assert!(technical_detail(text).is_some(), "{text}");
    }
    assert_eq!(
        technical_detail("Receipt 1-000042, gift card **** 0413, 4006381333931"),
        None
    );
}
