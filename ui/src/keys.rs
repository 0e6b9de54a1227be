//! Translates egui input events into messages. This is the only module that handles raw keyboard events.
//!
//! Events are processed in arrival order, so several barcodes scanned within one frame stay separate. Widgets
//! never get keyboard focus, so the Enter that ends a barcode cannot press a button.

use egui::{Event, ImeEvent, Key, Modifiers};

use crate::commands::{Action, action_for_key};
use crate::message::Message;

/// Decodes the events of one frame.
pub fn decode_events(events: &[Event]) -> Vec<Message> {
    let mut messages = Vec::new();
    for event in events {
        // The keypad's + also types its character.
        let follows_commit = matches!(messages.last(), Some(Message::Do(Action::Commit)));
        if !(follows_commit && matches!(event, Event::Text(text) if text == "+")) {
            messages.extend(decode_event(event));
        }
    }
    messages
}

/// Decodes one event. Text with line breaks, such as a pasted list, becomes several inputs.
fn decode_event(event: &Event) -> Vec<Message> {
    match event {
        Event::Text(text) | Event::Ime(ImeEvent::Commit(text)) => {
            vec![Message::Typed(text.clone())]
        }
        Event::Paste(text) => split_pasted_text(text),

        // Only the numeric keypad has a physical + key. A scanner types that character with Shift.
        Event::Key {
            physical_key: Some(Key::Plus),
            pressed: true,
            repeat: false,
            ..
        } => vec![Message::Do(Action::Commit)],

        // Scanners type the GS1 group separator as Ctrl+].
        Event::Key {
            physical_key: Some(Key::CloseBracket),
            pressed: true,
            modifiers,
            ..
        } if modifiers.ctrl && !modifiers.alt => vec![Message::Typed("␝".to_owned())],

        Event::Key {
            key,
            physical_key,
            pressed: true,
            repeat,
            modifiers,
        } if !modifiers.alt => {
            let action =
                key_action(*key, *modifiers).filter(|action| !*repeat || may_repeat(*action));
            let physical = physical_key.and_then(|key| us_character(key, modifiers.shift));
            Vec::from_iter(
                action
                    .map(Message::Do)
                    .or(physical.map(Message::PhysicalKey)),
            )
        }
        _ => Vec::new(),
    }
}

/// Returns the character of a key on a US keyboard.
fn us_character(key: Key, is_shifted: bool) -> Option<char> {
    const PLAIN: &str = "`1234567890-=[]\\;',./";
    const SHIFTED: &str = "~!@#$%^&*()_+{}|:\"<>?";

    let mut symbols = PLAIN.chars().zip(SHIFTED.chars());
    let symbol = symbols.find(|(plain, _)| Key::from_name(&plain.to_string()) == Some(key));
    let letter = key.name().parse::<char>().ok();
    let (plain, shifted) = symbol.or(letter.map(|letter| (letter.to_ascii_lowercase(), letter)))?;
    Some(if is_shifted { shifted } else { plain })
}

fn split_pasted_text(text: &str) -> Vec<Message> {
    let mut decoded = Vec::new();
    for line in text.split_inclusive('\n') {
        decoded.push(Message::Typed(line.trim_end().to_owned()));
        if line.ends_with('\n') {
            decoded.push(Message::Do(Action::Submit));
        }
    }
    decoded
}

/// Returns whether a key auto-repeats. Only navigation keys and Backspace do, so holding a key down can never
/// cause a double payment.
fn may_repeat(action: Action) -> bool {
    matches!(
        action,
        Action::Erase
            | Action::Left
            | Action::Right
            | Action::Up
            | Action::Down
            | Action::PageUp
            | Action::PageDown
    )
}

/// Looks a key up in the command table, by the name on its keycap.
fn key_action(key: Key, modifiers: Modifiers) -> Option<Action> {
    let keycap = match key {
        Key::Tab if modifiers.shift => "Shift+Tab",
        Key::F12 if modifiers.shift => "Shift+F12",
        Key::Escape => "Esc",
        Key::Delete => "Del",
        Key::Insert => "Ins",
        Key::PageUp => "PgUp",
        Key::PageDown => "PgDn",
        other => other.name(),
    };
    let prefix = if modifiers.command { "Ctrl+" } else { "" };
    action_for_key(&format!("{prefix}{keycap}"))
}

#[cfg(test)]
mod tests {

    use super::*;

    fn press(key: Key, repeat: bool, modifiers: Modifiers) -> Event {
        Event::Key {
            key,
            physical_key: None,
            pressed: true,
            repeat,
            modifiers,
        }
    }

    #[test]
    fn events_become_messages() {
        let none = Modifiers::NONE;
        for (event, expected) in [
            (Event::Text("4".to_owned()), r#"[Typed("4")]"#),
            (press(Key::Enter, false, none), "[Do(Submit)]"),
            (press(Key::Enter, true, none), "[]"),
            (press(Key::F12, true, none), "[]"),
            (press(Key::F12, false, none), "[Do(Total)]"),
            (press(Key::F12, false, Modifiers::SHIFT), "[Do(ExactCash)]"),
            (press(Key::Enter, false, Modifiers::COMMAND), "[Do(Commit)]"),
            (press(Key::ArrowUp, true, none), "[Do(Up)]"),
            (press(Key::F4, false, Modifiers::ALT), "[]"),
            (press(Key::L, false, Modifiers::COMMAND), "[Do(Lock)]"),
            (press(Key::J, false, Modifiers::COMMAND), "[]"),
            (press(Key::A, false, none), "[]"),
            (
                Event::Paste("12\n34".to_owned()),
                r#"[Typed("12"), Do(Submit), Typed("34")]"#,
            ),
        ] {
            assert_eq!(format!("{:?}", decode_event(&event)), expected);
        }
    }
}
