//! The real view, driven as a person drives it: keys and touches in, and what can be read on the
//! screen out. No display is needed; what is on the screen is what AccessKit tells a screen reader.

use std::collections::BTreeSet;

use api::{Mode, PrinterStatus};
use catalog::Language;
use egui::{Event, Rect, vec2};
use egui_kittest::kittest::NodeT;
use egui_kittest::{Harness, Node};
use sale::{Command, LocalTime};
use ui::checkout::Checkout;
use ui::commands::Action;
use ui::fit::zoom;
use ui::message::Message;
use ui::model::{Look, Scheme};
use ui::sound::Speaker;
use ui::theme;
use ui::words::TEXTS;

mod faults;
#[path = "../../examples/pictures/scenes.rs"]
mod scenes;
#[path = "../../examples/support/mod.rs"]
mod support;

use scenes::SCENES;

/// The sizes of screen that a lane is likely to have, in pixels.
const SCREENS: [[f32; 2]; 5] = [
    [1280.0, 800.0],
    [1024.0, 768.0],
    [1920.0, 1080.0],
    [1366.0, 768.0],
    [800.0, 1280.0],
];
/// The smallest thing a finger must hit, in pixels, however small everything is drawn.
const TOUCH_MIN_PX: f32 = 34.0;

/// How large a screen is in points, once the window has fitted itself on it.
fn points([width, height]: [f32; 2]) -> [f32; 2] {
    let size = vec2(width, height);
    (size / zoom(size, Look::default())).into()
}

struct Screen {
    checkout: Checkout,
    dressed: bool,
}

impl Screen {
    fn frame(&mut self, ui: &mut egui::Ui) {
        // Fonts hold from the next frame on.
        if self.dressed {
            return self.checkout.show(ui);
        }
        theme::install(ui.ctx());
        self.dressed = true;
        ui.ctx().request_repaint();
    }
}

struct Desk {
    screen: Harness<'static, Screen>,
    handle: support::Handle,
}

impl Desk {
    fn new(size: [f32; 2], language: Language) -> Desk {
        let (lane, handle) = support::lane();
        handle.set(|inside| inside.speak(language));
        let screen = Screen {
            checkout: Checkout::new(lane, Speaker::silent()),
            dressed: false,
        };
        // The harness leaves a margin of 8 points around what it shows.
        let size = vec2(size[0] + 16.0, size[1] + 16.0);
        let screen = Harness::builder()
            .with_size(size)
            .build_ui_state(|ui, screen: &mut Screen| screen.frame(ui), screen);
        let mut desk = Desk { screen, handle };
        desk.screen.run();
        desk
    }

    fn signed_in() -> Desk {
        Desk::signed_in_at(SCREENS[0], Language::English)
    }

    fn signed_in_at(size: [f32; 2], language: Language) -> Desk {
        let mut desk = Desk::new(size, language);
        desk.scan("101");
        desk.scan("1234");
        desk
    }

    /// Another window in place of this one, where the steps of a scene were entered. Fonts are kept, which take most
    /// of the time.
    fn open(&mut self, size: [f32; 2], language: Language, steps: &[&str]) {
        self.screen.set_size(vec2(size[0] + 16.0, size[1] + 16.0));
        let context = self.screen.ctx.clone();
        let (checkout, handle) = scenes::open(&context, language, steps);
        self.screen.state_mut().checkout = checkout;
        self.handle = handle;
        self.screen.run();
    }

    fn press(&mut self, key: egui::Key) -> &mut Desk {
        self.screen.key_press(key);
        self.screen.run();
        self
    }

    fn keys(&mut self, text: &str) -> &mut Desk {
        for c in text.chars() {
            self.screen.event(Event::Text(c.to_string()));
        }
        self.screen.run();
        self
    }

    fn scan(&mut self, code: &str) -> &mut Desk {
        self.keys(code).press(egui::Key::Enter)
    }

    fn scan_item(&mut self, item: &str) -> &mut Desk {
        self.scan(&support::barcode(item))
    }

    fn buttons(&self) -> Vec<Node<'_>> {
        let role = egui::accesskit::Role::Button;
        let buttons = self.screen.root().children_recursive();
        buttons
            .filter(|node| node.accesskit_node().role() == role)
            .collect()
    }

    /// Touches a button by what is written on it, or the topmost of several.
    fn touch(&mut self, label: &str) -> &mut Desk {
        let named = |node: &Node<'_>| node.accesskit_node().label().as_deref() == Some(label);
        let button = self.buttons().into_iter().rfind(named);
        let Some(button) = button else {
            panic!("no button '{label}' among:\n{}", self.told());
        };
        button.click();
        self.screen.run();
        self
    }

    /// Everything that can be read, one text a line.
    fn told(&self) -> String {
        let mut told = Vec::new();
        for node in self.screen.root().children_recursive() {
            let node = node.accesskit_node();
            told.extend(node.label());
            told.extend(node.value());
        }
        told.join("\n")
    }

    #[track_caller]
    fn shows(&self, texts: &[&str]) {
        let told = self.told();
        for text in texts {
            assert!(told.contains(text), "'{text}' is not shown in:\n{told}");
        }
    }

    fn set(&mut self, change: impl FnOnce(&mut support::Inside)) -> &mut Desk {
        self.handle.set(change);
        self.screen.run();
        self
    }
}

#[test]
fn a_sale_by_touch_alone() {
    let mut desk = Desk::new(SCREENS[0], Language::English);
    for digit in ["1", "0", "1", "Enter", "1", "2", "3", "4", "Enter"] {
        desk.touch(digit);
    }
    desk.touch("Bakery")
        .touch("Croissant")
        .touch("Produce")
        .touch("Bananas");
    desk.shows(&["Weight in kg; Enter asks the scale"]);
    desk.touch("1").touch(".").touch("5").touch("Enter");
    desk.shows(&["Croissant", "1.500 kg at 1.99 /kg", "$4.08"]);
    desk.touch("Remove")
        .touch("How many")
        .touch("3")
        .touch("Enter");
    desk.touch("$5");
    desk.shows(&["Give back", "$0.09", "1 × $0.05"]);
    desk.touch("Scan the next customer's first item");
    desk.shows(&["Scan, or type a code, a name, 12×"]);
}

#[test]
fn a_finger_that_stays_too_long_answers_nothing() {
    let mut desk = Desk::signed_in();
    desk.scan_item("10001").touch("More");
    let context = desk.screen.ctx.clone();
    let void = Message::Do(Action::VoidSale);
    let checkout = &mut desk.screen.state_mut().checkout;
    checkout.take(&context, void);
    assert!(!checkout.model().is_meant(&Message::Pick(0)));
    desk.screen.run();
    desk.touch("Customer has left");
    desk.shows(&["The sale was voided: Customer has left"]);
}

#[test]
fn a_card_and_its_terminal_by_touch() {
    let mut desk = Desk::signed_in();
    desk.scan_item("10001").touch("Card $2.85");
    desk.shows(&["$2.85", "Insert or tap the card"]);
    desk.touch("Stop the card payment");
    desk.shows(&["The terminal is asked to stop."]);
    desk.set(|inside| inside.answer_card(false));
    desk.touch("Card $2.85")
        .set(|inside| inside.answer_card(true));
    desk.shows(&["Paid", "$2.85"]);
}

#[test]
fn goods_come_back_with_a_scan_and_two_touches() {
    let mut desk = Desk::signed_in();
    desk.scan_item("10001")
        .scan_item("10002")
        .press(egui::Key::F12)
        .press(egui::Key::F12);
    desk.keys("1-000001").press(egui::Key::F8);
    desk.shows(&["Money goes back to: Cash"]);
    desk.touch("Milk 1 l").touch("Changed their mind");
    let inside = desk.handle.0.borrow();
    assert!(inside.asked_for.contains(&"return"));
}

#[test]
fn what_is_not_sold_stays_in_sight() {
    let mut desk = Desk::signed_in();
    desk.scan("777").scan_item("10001");
    desk.shows(&["Not sold: 777", "Whole wheat bread 500 g"]);
    desk.touch("Put away");
    assert!(!desk.told().contains("Not sold"));
}

#[test]
fn the_four_states_are_shown() {
    let since = Some(LocalTime {
        unix_ms: support::NOW.unix_ms,
        ..support::NOW
    });
    let reason = "The disk is full.".to_owned();
    let states = [
        (Mode::Together, "Connected"),
        (
            Mode::Partial {
                reachable: 2,
                lanes: 3,
            },
            "2 of 3 lanes connected",
        ),
        (
            Mode::Alone {
                unshared: 12,
                since,
            },
            "Alone since 07:47; it sells on",
        ),
        (Mode::Stop { reason }, "Do not sell here."),
    ];
    let mut desk = Desk::signed_in();
    for (mode, words) in states {
        desk.set(|inside| inside.mode = mode);
        desk.shows(&[words]);
    }
}

#[test]
fn a_burst_inside_one_frame_keeps_its_order() {
    let mut desk = Desk::signed_in();
    let items = ["10001", "10002", "10003", "10004", "10012"];
    for item in items {
        let events = &mut desk.screen.input_mut().events;
        let characters: Vec<char> = support::barcode(item).chars().collect();
        events.extend(characters.iter().map(|c| Event::Text(c.to_string())));
        for pressed in [true, false] {
            events.push(Event::Key {
                key: egui::Key::Enter,
                physical_key: None,
                pressed,
                repeat: false,
                modifiers: egui::Modifiers::NONE,
            });
        }
    }
    desk.screen.run();
    let inside = desk.handle.0.borrow();
    let sold = inside.done.iter().filter_map(|command| match command {
        Command::Scan { code, .. } => Some(code.clone()),
        _ => None,
    });
    assert_eq!(sold.collect::<Vec<_>>(), items.map(support::barcode));
}

#[test]
fn a_button_keeps_no_focus_that_enter_could_press() {
    let mut desk = Desk::signed_in();
    desk.scan_item("10001")
        .touch("Discount")
        .press(egui::Key::Escape);
    desk.press(egui::Key::Tab)
        .press(egui::Key::Tab)
        .press(egui::Key::Space);
    desk.scan_item("10002");
    desk.shows(&["Whole wheat bread 500 g", "Milk 1 l"]);
    assert!(desk.screen.ctx.memory(|memory| memory.focused()).is_none());
}

#[test]
fn the_window_rests_while_nothing_happens() {
    let mut desk = Desk::signed_in();
    desk.scan_item("10001");
    // `run` draws until nothing asks for another frame at once.
    assert_eq!(desk.screen.run(), 1);
}

/// The lines of the sale: those of a long one are scrolled out of sight.
fn is_line(desk: &Desk, label: &str) -> bool {
    let lines = desk.screen.state().checkout.model().lines();
    lines.iter().any(|line| line.description == label)
}

#[test]
fn every_button_can_be_hit_by_a_finger_and_lies_on_the_screen_alone() {
    let mut desk = Desk::signed_in();
    for screen in SCREENS {
        let size = points(screen);
        // Inside the harness's margin.
        let whole = Rect::from_min_size(egui::pos2(8.0, 8.0), size.into()).expand(0.5);
        let drawn = zoom(screen.into(), Look::default());
        for (name, steps) in SCENES {
            desk.open(size, Language::English, steps);
            let mut places: Vec<(String, Rect)> = Vec::new();
            for button in desk.buttons() {
                let label = button.accesskit_node().label().unwrap_or_default();
                let rect = button.rect();
                if is_line(&desk, &label) {
                    continue;
                }
                let place = format!("{name} at {screen:?}: '{label}' at {rect:?}");
                let least = rect.width().min(rect.height()) * drawn;
                assert!(least >= TOUCH_MIN_PX, "too small: {place}");
                assert!(whole.contains_rect(rect), "not on the screen: {place}");
                for (other, at) in &places {
                    let shared = at.intersect(rect);
                    let touches = shared.width() > 1.0 && shared.height() > 1.0;
                    assert!(!touches, "{place} lies over '{other}' at {at:?}");
                }
                places.push((label, rect));
            }
        }
    }
}

#[test]
fn no_word_of_the_window_is_cut_off_in_any_language() {
    let mut cut = Vec::new();
    let mut desk = Desk::signed_in();
    for language in Language::ALL {
        for screen in [SCREENS[0], SCREENS[1], SCREENS[2], SCREENS[4]] {
            for (name, steps) in SCENES {
                desk.open(points(screen), language, steps);
                for words in desk.screen.state().checkout.cut_off() {
                    // Names of goods may be longer than any screen.
                    let own = TEXTS.source(language).lines();
                    let mut own = own.filter_map(|row| Some(row.split_once(" = ")?.1));
                    let is_own = own.any(|text| text == words);
                    if is_own {
                        cut.push(format!("{language:?}, {name} at {screen:?}: {words}"));
                    }
                }
            }
        }
    }
    cut.sort();
    cut.dedup();
    assert!(cut.is_empty(), "{}", cut.join("\n"));
}

/// Every button with where it is.
fn places(desk: &Desk) -> BTreeSet<(String, [i32; 4])> {
    let places = desk.buttons().into_iter().map(|button| {
        let rect = button.rect();
        let at = [rect.left(), rect.top(), rect.right(), rect.bottom()];
        let label = button.accesskit_node().label().unwrap_or_default();
        (label, at.map(|at| at.round() as i32))
    });
    places.collect()
}

#[test]
fn a_theme_changes_colours_only() {
    let mut desk = Desk::signed_in();
    for (name, steps) in SCENES {
        desk.open(SCREENS[0], Language::English, steps);
        let laid_out = |desk: &Desk| {
            (
                places(desk),
                desk.screen.state().checkout.cut_off().to_vec(),
            )
        };
        let light = laid_out(&desk);
        for scheme in [Scheme::Dark, Scheme::Contrast] {
            desk.screen.state_mut().checkout.set_look(Look {
                scheme,
                ..Look::default()
            });
            desk.screen.run();
            assert_eq!(laid_out(&desk), light, "{name}, {scheme:?}");
        }
    }
}

/// The keys that are always there.
const FIXED: [&str; 7] = [
    "Discount",
    "Hold",
    "Return",
    "Price check",
    "More",
    "Exact",
    "Lock",
];

#[test]
fn no_key_moves_whatever_happens() {
    let mut desk = Desk::signed_in();
    desk.open(SCREENS[0], Language::English, &[]);
    let mut before = places(&desk);
    before.retain(|(label, _)| FIXED.contains(&label.as_str()));
    assert_eq!(before.len(), FIXED.len(), "{before:?}");
    let still = |what: &str, desk: &Desk| {
        let now = places(desk);
        let moved: Vec<_> = before.difference(&now).collect();
        assert!(moved.is_empty(), "{what}: {moved:?} are not there");
    };
    for (name, steps) in SCENES {
        if *name != "change" {
            desk.open(SCREENS[0], Language::English, steps);
            still(name, &desk);
        }
    }
    desk.open(SCREENS[0], Language::English, &[]);
    desk.set(|inside| {
        inside.mode = Mode::Alone {
            unshared: 3,
            since: None,
        };
        inside.printer = Some(PrinterStatus {
            name: None,
            waiting: 2,
            trouble: None,
        });
    });
    still("alone, with papers that wait", &desk);
}
