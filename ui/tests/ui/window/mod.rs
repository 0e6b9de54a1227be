//! Tests that drive the real view with keys and touches and check the text on screen. They need no display,
//! because they read the screen through AccessKit, as a screen reader would.

use std::collections::BTreeSet;

use api::Mode;
use catalog::Language;
use egui::{Event, Rect, vec2};
use egui_kittest::kittest::NodeT;
use egui_kittest::{Harness, Node};
use model::{Command, ItemCommand};
use ui::checkout::Checkout;
use ui::commands::Action;
use ui::fit::zoom_for_size;
use ui::message::Message;
use ui::state::{Appearance, ColorScheme, Model};
use ui::texts::TEXTS;
use ui::theme;

/// Declares a test for each list of [steps](TestWindow::play). It starts with a cashier, in the window that
/// `open` returns.
macro_rules! plays {
    ($open:expr; $($name:ident: $steps:expr;)*) => {$(
        #[test]
        fn $name() {
            $open.play($steps);
        }
    )*};
}

mod coverage;
mod faults;
mod fit;
mod items;
mod payments;
mod registers;

use crate::scenes::{all_scenes, open_scene};
use crate::support;

/// Typical register screen sizes, in pixels.
const SCREENS: [[f32; 2]; 5] = [
    [1280.0, 800.0],
    [1024.0, 768.0],
    [1920.0, 1080.0],
    [1366.0, 768.0],
    [800.0, 1280.0],
];
/// The minimum size of a touch target in pixels, at any zoom factor.
const TOUCH_MIN_PX: f32 = 34.0;

/// Returns a screen's size in points after the window has been scaled to fit it.
fn size_in_points([width, height]: [f32; 2]) -> [f32; 2] {
    let size = vec2(width, height);
    (size / zoom_for_size(size, Appearance::default())).into()
}

struct Screen {
    checkout: Checkout,
    has_theme: bool,
}

impl Screen {
    fn frame(&mut self, ui: &mut egui::Ui) {
        // New fonts take effect in the next frame.
        if self.has_theme {
            return self.checkout.show(ui);
        }
        theme::install(ui.ctx());
        self.has_theme = true;
        ui.ctx().request_repaint();
    }
}

struct TestWindow {
    screen: Harness<'static, Screen>,
    handle: support::Handle,
}

impl TestWindow {
    fn new(size: [f32; 2], language: Language, steps: &str) -> TestWindow {
        let scene = open_scene(0, language, steps);
        let handle = scene.handle.clone();
        let screen = Screen {
            checkout: scene.into_window(),
            has_theme: false,
        };
        // The harness adds a margin of 8 points on each side.
        let size = vec2(size[0] + 16.0, size[1] + 16.0);
        let screen = Harness::builder()
            .with_size(size)
            .build_ui_state(|ui, screen: &mut Screen| screen.frame(ui), screen);
        let mut window = TestWindow { screen, handle };
        window.screen.run();
        window
    }

    fn signed_in() -> TestWindow {
        TestWindow::signed_in_at(SCREENS[0], Language::English)
    }

    fn signed_in_at(size: [f32; 2], language: Language) -> TestWindow {
        TestWindow::new(size, language, "@cashier")
    }

    /// Replaces the checkout with a new one and runs a scene's steps on it. The fonts are reused, because
    /// loading them is the slowest part.
    fn open(&mut self, size: [f32; 2], language: Language, steps: &str) {
        self.screen.set_size(vec2(size[0] + 16.0, size[1] + 16.0));
        let now_ms = self.screen.ctx.input(|input| input.time * 1000.0);
        let scene = open_scene(now_ms as u64, language, steps);
        self.handle = scene.handle.clone();
        self.screen.state_mut().checkout = scene.into_window();
        self.screen.run();
    }

    fn model(&self) -> &Model {
        self.screen.state().checkout.model()
    }

    fn lane(&self) -> std::cell::RefMut<'_, support::FakeLaneState> {
        self.handle.0.borrow_mut()
    }

    fn truncated_texts(&self) -> &[String] {
        self.screen.state().checkout.truncated_texts()
    }

    fn press(&mut self, key: egui::Key) -> &mut TestWindow {
        self.screen.key_press(key);
        self.screen.run();
        self
    }

    fn type_text(&mut self, text: &str) -> &mut TestWindow {
        for c in text.chars() {
            self.screen.event(Event::Text(c.to_string()));
        }
        self.screen.run();
        self
    }

    fn scan(&mut self, code: &str) -> &mut TestWindow {
        self.type_text(code).press(egui::Key::Enter)
    }

    fn scan_item(&mut self, item: &str) -> &mut TestWindow {
        self.scan(&support::barcode(item))
    }

    fn buttons(&self) -> Vec<Node<'_>> {
        let roles = [
            egui::accesskit::Role::Button,
            egui::accesskit::Role::RadioButton,
        ];
        let buttons = self.screen.root().children_recursive();
        buttons
            .filter(|node| roles.contains(&node.accesskit_node().role()))
            .collect()
    }

    /// Touches the button with this label, or the topmost one if there are several.
    fn touch(&mut self, label: &str) -> &mut TestWindow {
        let named = |node: &Node<'_>| node.accesskit_node().label().as_deref() == Some(label);
        let button = self.buttons().into_iter().rfind(named);
        let Some(button) = button else {
            panic!("no button '{label}' among:\n{}", self.visible_text());
        };
        button.click();
        self.screen.run();
        self
    }

    /// Enters a number on the on-screen keypad.
    fn touch_number(&mut self, number: &str) {
        for digit in number.chars() {
            self.touch(&digit.to_string());
        }
        self.touch("Enter");
    }

    /// Returns all text on screen, one entry per line.
    fn visible_text(&self) -> String {
        let mut texts = Vec::new();
        for node in self.screen.root().children_recursive() {
            let node = node.accesskit_node();
            texts.extend(node.label());
            texts.extend(node.value());
        }
        texts.join("\n")
    }

    #[track_caller]
    fn assert_shows(&self, texts: &[&str]) {
        let visible = self.visible_text();
        for text in texts {
            assert!(
                visible.contains(text),
                "'{text}' is not shown in:\n{visible}"
            );
        }
    }

    fn set(&mut self, change: impl FnOnce(&mut support::FakeLaneState)) -> &mut TestWindow {
        change(&mut self.lane());
        self.lane().publish_view();
        self.screen.run();
        self
    }
}

#[test]
fn a_sale_can_be_completed_by_touch_only() {
    let mut window = TestWindow::new(SCREENS[0], Language::English, "@nobody");
    window.touch_number("101");
    window.touch_number("1234");
    window.play("[Bakery], [Croissant], [Produce], [Bananas]");
    window.play("+Weight in kg; Enter reads the scale");
    window.play("[1], [.], [5], [Enter], +Croissant, +1.500 kg at 1.99 /kg, +$4.08");
    window.play("[Void item], [Quantity], [3], [Enter], [$5], +Change due, +$0.09, +1 × $0.05");
    window.play("[Scan the next customer's first item]");
    window.assert_shows(&["Scan, or enter a code, a name, or 12×"]);
}

#[test]
fn a_touch_right_after_a_form_opens_is_ignored() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, [More]");
    let context = window.screen.ctx.clone();
    let void = Message::Do(Action::VoidSale);
    let checkout = &mut window.screen.state_mut().checkout;
    checkout.handle_message(&context, void);
    assert!(!checkout.model().is_intentional_touch(&Message::Pick(0)));
    window.screen.run();
    window.play("[Customer left], +The sale was voided: Customer left");
}

#[test]
fn all_four_lane_modes_are_shown() {
    let since = Some(support::NOW);
    let reason = "The disk is full.".to_owned();
    let states = [
        (Mode::Connected, "Connected"),
        (
            Mode::Partial {
                reachable: 2,
                lanes: 3,
            },
            "2 of 3 registers connected",
        ),
        (
            Mode::Offline {
                unreplicated: 12,
                since,
            },
            "Offline since 07:47. You can keep selling.",
        ),
        (Mode::Stopped { reason }, "Do not sell here."),
    ];
    let mut window = TestWindow::signed_in();
    for (mode, text_shown) in states {
        window.set(|state| state.trouble = Some(mode));
        window.assert_shows(&[text_shown]);
    }
}

#[test]
fn a_manager_continues_without_an_absent_register_by_touch() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, [Registers], -Work without a register, [Done], [More], [Manager], -Work without a register");
    window.play("@waiting, +Switch on Lane 2, +Work without a register");
    window.play("[Registers], +Needed: switch it on, +Switched off");

    // A stray Enter does not accept the risk.
    window.play(
        "[Work without a register], Enter, +without Lane 2, +per register per day, +$1000.00",
    );
    window.touch_number("101");
    window.touch_number("1234");
    window.play("+Switch on Lane 2, +Accept the risk");
    window.play("ArrowUp");
    window.touch_number("401");
    window.touch_number("4444");
    window.play("+working again, +Whole wheat bread 500 g");
    let state = window.lane();
    let cashier = state.register.cashier.as_ref().expect("a cashier");
    assert_eq!(cashier.employee.0, "101");
}

#[test]
fn a_burst_inside_one_frame_keeps_its_order() {
    let mut window = TestWindow::signed_in();
    let items = ["10001", "10002", "10003", "10004", "10012"];
    for item in items {
        let events = &mut window.screen.input_mut().events;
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
    window.screen.run();
    let state = window.lane();
    let sold = state.executed.iter().filter_map(|command| match command {
        Command::Item(ItemCommand::Scan { code, .. }) => Some(code.clone()),
        _ => None,
    });
    assert_eq!(sold.collect::<Vec<_>>(), items.map(support::barcode));
}

#[test]
fn buttons_never_take_keyboard_focus() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, [Discount], Escape, Tab, Tab, Space, {10002}");
    window.play("+Whole wheat bread 500 g, +Milk 1 l");
    assert!(
        window
            .screen
            .ctx
            .memory(|memory| memory.focused())
            .is_none()
    );
}

#[test]
fn an_idle_window_does_not_repaint() {
    let mut window = TestWindow::signed_in();
    window.scan_item("10001");
    // `run` draws frames until no immediate repaint is requested.
    assert_eq!(window.screen.run(), 1);
}

/// Returns whether a label belongs to a sale line. In a long sale, such lines may be scrolled out of view.
fn is_sale_line_label(window: &TestWindow, label: &str) -> bool {
    let lines = window.model().lines();
    lines.iter().any(|line| line.description == label)
}

/// Returns the part of a button that can be touched. A sheet's scroll area hides the rest.
fn visible_part(window: &TestWindow, button: Rect) -> Rect {
    let model = window.model();
    if model.screen_state() != ui::commands::ScreenState::Sheet {
        return button;
    }
    window.screen.ctx.viewport(|viewport| {
        let mut widgets = viewport.prev_pass.widgets.layers().flat_map(|(_, all)| all);
        let is_button =
            |rect: Rect| rect.min.distance(button.min) < 0.5 && rect.max.distance(button.max) < 0.5;
        let found = widgets.find(|widget| widget.sense.senses_click() && is_button(widget.rect));
        found.map_or(button, |widget| widget.interact_rect)
    })
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn buttons_are_large_enough_on_screen_and_do_not_overlap() {
    let mut window = TestWindow::signed_in();
    for screen in SCREENS {
        let size = size_in_points(screen);
        // Exclude the harness's margin.
        let whole = Rect::from_min_size(egui::pos2(8.0, 8.0), size.into()).expand(0.5);
        let drawn = zoom_for_size(screen.into(), Appearance::default());
        for (name, steps) in &all_scenes() {
            window.open(size, Language::English, steps);
            let mut places: Vec<(String, Rect)> = Vec::new();
            for button in window.buttons() {
                let label = button.accesskit_node().label().unwrap_or_default();
                let rect = button.rect();
                if is_sale_line_label(&window, &label) {
                    continue;
                }
                let place = format!("{name} at {screen:?}: '{label}' at {rect:?}");
                let least = rect.width().min(rect.height()) * drawn;
                assert!(least >= TOUCH_MIN_PX, "too small: {place}");
                let rect = visible_part(&window, rect);
                if !rect.is_positive() {
                    continue;
                }
                assert!(whole.contains_rect(rect), "not on the screen: {place}");
                for (other, at) in &places {
                    let shared = at.intersect(rect);
                    let touches = shared.width() > 1.0 && shared.height() > 1.0;
                    assert!(!touches, "{place} overlaps '{other}' at {at:?}");
                }
                places.push((label, rect));
            }
        }
    }
}

#[test]
fn only_the_demo_lists_pins_on_the_sign_in_screen() {
    let mut window = TestWindow::new(SCREENS[0], Language::English, "@nobody");
    window.play("+Ann Miller, +Cashier · 101, -· PIN, -1234");
    let employee = ui::DemoEmployee {
        id: "101".to_owned(),
        name: "Ann Miller".to_owned(),
        role: catalog::Role::Cashier,
        pin: "1234".to_owned(),
    };
    let checkout = &mut window.screen.state_mut().checkout;
    checkout.set_demo_employees(vec![employee]);
    window.screen.run();
    window.play("+Cashier · 101 · PIN 1234, -401 · PIN");
}

/// Returns the label and bounds of every button.
fn button_bounds(window: &TestWindow) -> BTreeSet<(String, [i32; 4])> {
    let places = window.buttons().into_iter().map(|button| {
        let rect = button.rect();
        let at = [rect.left(), rect.top(), rect.right(), rect.bottom()];
        let label = button.accesskit_node().label().unwrap_or_default();
        (label, at.map(|at| at.round() as i32))
    });
    places.collect()
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_theme_changes_only_colors() {
    let mut window = TestWindow::signed_in();
    for (name, steps) in &all_scenes() {
        window.open(SCREENS[0], Language::English, steps);
        // New tiles arrive after a delay, and would move the others.
        if window.model().tiles_version_to_load().is_some() {
            window.screen.run_steps(120);
        }

        let laid_out =
            |window: &TestWindow| (button_bounds(window), window.truncated_texts().to_vec());
        let light = laid_out(&window);
        for scheme in [ColorScheme::Dark, ColorScheme::Contrast] {
            window
                .screen
                .state_mut()
                .checkout
                .set_appearance(Appearance {
                    scheme,
                    ..Appearance::default()
                });
            window.screen.run();
            assert_eq!(laid_out(&window), light, "{name}, {scheme:?}");
        }
    }
}

/// The buttons that are always visible.
const PERMANENT_BUTTONS: [&str; 7] = [
    "Discount",
    "Hold",
    "Return",
    "Price check",
    "More",
    "Exact cash",
    "Lock",
];

#[test]
fn permanent_buttons_never_move() {
    let mut window = TestWindow::signed_in();
    window.open(SCREENS[0], Language::English, "");
    let mut before = button_bounds(&window);
    before.retain(|(label, _)| PERMANENT_BUTTONS.contains(&label.as_str()));
    assert_eq!(before.len(), PERMANENT_BUTTONS.len(), "{before:?}");
    let assert_unmoved = |scene: &str, window: &TestWindow| {
        let now = button_bounds(window);
        let moved: Vec<_> = before.difference(&now).collect();
        assert!(moved.is_empty(), "{scene}: {moved:?} moved or disappeared");
    };
    for (name, steps) in &all_scenes() {
        window.open(SCREENS[0], Language::English, steps);
        let model = window.model();
        let fills_window = model.sheet().is_some() || model.is_asking_for_pin();
        // A refund has its own payment keys, and a search by touch needs their room for its keyboard.
        let replaces_keys = model.balance_due().is_some_and(|due| due.is_negative())
            || matches!(model.panels.last(), Some(ui::panel::Panel::List(list)) if list.kind.is_search() && model.by_touch);
        let is_paid = model.screen_state() == ui::commands::ScreenState::ChangeDue;
        if !fills_window && !replaces_keys && !is_paid {
            assert_unmoved(name, &window);
        }
    }
    window.open(SCREENS[0], Language::English, "");
    window.play("@offline, @print-jobs");
    assert_unmoved("offline, with queued print jobs", &window);
}
