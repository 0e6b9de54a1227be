//! Translates egui input events into messages. This is the only module that handles raw keyboard events.
//!
//! Events are processed in arrival order, so several barcodes scanned within one frame stay separate. Widgets
//! never get keyboard focus, so the Enter that ends a barcode cannot press a button.

use egui::{Event, ImeEvent};

use crate::commands::{Key, action_for_key};
use crate::message::Message;

/// Keyboard input decoded from an egui event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyInput {
    Text(String),
    Key(Key),
}

/// Decodes one event. Text with line breaks, such as a pasted list, becomes several inputs.
pub fn decode_event(event: &Event) -> Vec<KeyInput> {
    match event {
        Event::Text(text) | Event::Ime(ImeEvent::Commit(text)) => {
            vec![KeyInput::Text(text.clone())]
        }
        Event::Paste(text) => split_pasted_text(text),
        // Scanners type the GS1 group separator as Ctrl+].
        Event::Key {
            physical_key: Some(egui::Key::CloseBracket),
            pressed: true,
            modifiers,
            ..
        } if modifiers.ctrl && !modifiers.alt => vec![KeyInput::Text("␝".to_owned())],
        Event::Key {
            key,
            pressed: true,
            repeat,
            modifiers,
            ..
        } if !modifiers.alt => {
            let key = if modifiers.command {
                control_key(*key)
            } else if modifiers.shift && *key == egui::Key::Tab {
                Some(Key::ShiftTab)
            } else {
                plain_key(*key)
            };
            let key = key.filter(|key| !*repeat || may_repeat(*key));
            key.map(KeyInput::Key).into_iter().collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the message for an input, if it has one.
pub fn message_for_input(input: KeyInput) -> Option<Message> {
    match input {
        KeyInput::Text(text) => Some(Message::Typed(text)),
        KeyInput::Key(key) => action_for_key(key).map(Message::Do),
    }
}

fn split_pasted_text(text: &str) -> Vec<KeyInput> {
    let mut decoded = Vec::new();
    for line in text.split_inclusive('\n') {
        decoded.push(KeyInput::Text(line.trim_end().to_owned()));
        if line.ends_with('\n') {
            decoded.push(KeyInput::Key(Key::Enter));
        }
    }
    decoded
}

/// Returns whether a key auto-repeats. Only navigation keys and Backspace do, so holding a key down can never
/// cause a double payment.
fn may_repeat(key: Key) -> bool {
    matches!(
        key,
        Key::Backspace | Key::Left | Key::Right | Key::Up | Key::Down | Key::PageUp | Key::PageDown
    )
}

/// Returns the key for a combination with Ctrl, if the command table has one.
fn control_key(key: egui::Key) -> Option<Key> {
    let key = match key {
        egui::Key::Delete => Key::CtrlDelete,
        letter => Key::Ctrl(letter.name().parse().ok()?),
    };
    action_for_key(key).map(|_| key)
}

fn plain_key(key: egui::Key) -> Option<Key> {
    const F: [egui::Key; 12] = [
        egui::Key::F1,
        egui::Key::F2,
        egui::Key::F3,
        egui::Key::F4,
        egui::Key::F5,
        egui::Key::F6,
        egui::Key::F7,
        egui::Key::F8,
        egui::Key::F9,
        egui::Key::F10,
        egui::Key::F11,
        egui::Key::F12,
    ];
    Some(match key {
        egui::Key::Enter => Key::Enter,
        egui::Key::Tab => Key::Tab,
        egui::Key::ArrowLeft => Key::Left,
        egui::Key::ArrowRight => Key::Right,
        egui::Key::Escape => Key::Escape,
        egui::Key::Backspace => Key::Backspace,
        egui::Key::Delete => Key::Delete,
        egui::Key::Insert => Key::Insert,
        egui::Key::ArrowUp => Key::Up,
        egui::Key::ArrowDown => Key::Down,
        egui::Key::PageUp => Key::PageUp,
        egui::Key::PageDown => Key::PageDown,
        egui::Key::Home => Key::Home,
        egui::Key::End => Key::End,
        other => {
            let (n, _) = (1..).zip(F).find(|(_, f)| *f == other)?;
            Key::F(n)
        }
    })
}

#[cfg(test)]
mod tests {
    use egui::Modifiers;

    use super::*;

    fn press(key: egui::Key, repeat: bool, modifiers: Modifiers) -> Event {
        Event::Key {
            key,
            physical_key: None,
            pressed: true,
            repeat,
            modifiers,
        }
    }

    #[test]
    fn events_become_inputs() {
        let check =
            |event: Event, expected: &[KeyInput]| assert_eq!(decode_event(&event), expected);
        let text = |text: &str| KeyInput::Text(text.to_owned());
        let none = Modifiers::NONE;
        check(Event::Text("4".to_owned()), &[text("4")]);
        check(
            press(egui::Key::Enter, false, none),
            &[KeyInput::Key(Key::Enter)],
        );
        check(press(egui::Key::Enter, true, none), &[]);
        check(press(egui::Key::F12, true, none), &[]);
        check(
            press(egui::Key::F12, false, none),
            &[KeyInput::Key(Key::F(12))],
        );
        check(
            press(egui::Key::ArrowUp, true, none),
            &[KeyInput::Key(Key::Up)],
        );
        check(press(egui::Key::F4, false, Modifiers::ALT), &[]);
        check(
            press(egui::Key::L, false, Modifiers::COMMAND),
            &[KeyInput::Key(Key::Ctrl('L'))],
        );
        check(press(egui::Key::J, false, Modifiers::COMMAND), &[]);
        check(press(egui::Key::A, false, none), &[]);
        check(
            Event::Paste("12\n34".to_owned()),
            &[text("12"), KeyInput::Key(Key::Enter), text("34")],
        );
    }
}
