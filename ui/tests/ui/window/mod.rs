//! Tests that drive the real view with keys and touches and check the text on screen. They need no display,
//! because they read the screen through AccessKit, as a screen reader would.

use std::collections::BTreeSet;

use api::Mode;
use catalog::Language;
use egui::accesskit::Role;
use egui::{Event, Rect, vec2};
use egui_kittest::kittest::NodeT;
use egui_kittest::{Harness, Node};
use model::{Command, ItemCommand};
use ui::checkout::Checkout;
use ui::commands::{Action, ScreenState};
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

mod amounts;
mod coverage;
mod faults;
mod fit;
mod items;
mod payments;
mod registers;
mod taps;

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

struct TestWindow {
    screen: Harness<'static, Checkout>,
    handle: support::Handle,
}

impl TestWindow {
    fn new(size: [f32; 2], language: Language, steps: &str) -> TestWindow {
        let scene = open_scene(0, language, steps);
        let handle = scene.handle.clone();
        // The harness adds a margin of 8 points on each side.
        let size = vec2(size[0] + 16.0, size[1] + 16.0);
        let mut screen = Harness::builder()
            .with_size(size)
            .with_context_setup(theme::install)
            .with_theme(egui::Theme::Light)
            .build_ui_state(
                |ui, checkout: &mut Checkout| checkout.show(ui),
                scene.into_window(),
            );
        screen.run();
        TestWindow { screen, handle }
    }

    /// Opens a scene in English on the most common screen.
    fn scene(steps: &str) -> TestWindow {
        TestWindow::new(SCREENS[0], Language::English, steps)
    }

    fn signed_in() -> TestWindow {
        TestWindow::scene("@cashier")
    }

    /// Signs in a cashier and [plays](TestWindow::play) the steps.
    #[track_caller]
    fn after(steps: &str) -> TestWindow {
        let mut window = TestWindow::signed_in();
        window.play(steps);
        window
    }

    fn signed_in_at(size: [f32; 2], language: Language) -> TestWindow {
        TestWindow::new(size, language, "@cashier")
    }

    /// Replaces the checkout with a new one and runs a scene's steps on it. The fonts are reused, because
    /// loading them is the slowest part.
    fn open(&mut self, size: [f32; 2], steps: &str) {
        self.screen.set_size(vec2(size[0] + 16.0, size[1] + 16.0));
        let now_ms = self.screen.ctx.input(|input| input.time * 1000.0);
        self.continue_from(open_scene(now_ms as u64, Language::English, steps));
    }

    fn continue_from(&mut self, scene: support::script::TestCheckout) {
        self.handle = scene.handle.clone();
        *self.screen.state_mut() = scene.into_window();
        self.screen.run();
    }

    fn model(&self) -> &Model {
        self.screen.state().model()
    }

    fn lane(&self) -> std::cell::RefMut<'_, support::TestLane> {
        self.handle.0.borrow_mut()
    }

    fn truncated_texts(&self) -> &[String] {
        self.screen.state().truncated_texts()
    }

    fn buttons(&self) -> Vec<Node<'_>> {
        let roles = [Role::Button, Role::RadioButton];
        let buttons = self.screen.root().children_recursive();
        buttons
            .filter(|node| roles.contains(&node.accesskit_node().role()))
            .collect()
    }

    /// Touches the button with this label, or the topmost one if there are several.
    fn touch(&mut self, label: &str) {
        let named = |node: &Node<'_>| node.accesskit_node().label().as_deref() == Some(label);
        let button = self.buttons().into_iter().rfind(named);
        let Some(button) = button else {
            panic!("no button '{label}' among:\n{}", self.visible_text());
        };
        button.click();
        self.screen.run();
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
    fn assert_shows(&self, text: &str) {
        let visible = self.visible_text();
        assert!(
            visible.contains(text),
            "'{text}' is not shown in:\n{visible}"
        );
    }

    fn set(&mut self, change: impl FnOnce(&mut support::TestLane)) -> &mut TestWindow {
        change(&mut self.lane());
        self.lane().publish_view();
        self.screen.run();
        self
    }
}

impl TestWindow {
    fn show_status(&mut self, edit: impl Fn(&mut api::LaneStatus) + 'static) -> &mut TestWindow {
        self.set(|lane| lane.edit_status(edit))
    }
}

#[test]
fn a_sale_can_be_completed_by_touch_only() {
    let mut window = TestWindow::scene("@nobody");
    window.play("[1], [0], [1], [Enter], [1], [2], [3], [4], [Enter]");
    window.play("[Bakery], [Croissant], [Produce], [Bananas], +Weight in kg, -scale");
    window.play("[1], [.], [5], [Sell 1.500 kg, $2.99], +Croissant, +1.500 kg at 1.99 /kg, +$4.08");
    window.play("[Void item], [Quantity], [3], [Sell 3 × Croissant, $4.80], [$5], +Change due, +$0.09, +1 × $0.05");
    window.play("[Scan the next customer's first item]");
    window.assert_shows("Scan, or enter a code, a name, or 12×");
}

#[test]
fn all_four_lane_modes_are_shown() {
    let mut window = TestWindow::signed_in();
    let since = window.model().now();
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
            "Offline since 09:00. You can keep selling.",
        ),
        (Mode::Stopped { reason }, "Do not sell here."),
    ];
    for (mode, text_shown) in states {
        window.show_status(move |status| status.mode = mode.clone());
        window.assert_shows(text_shown);
    }
}

#[test]
fn a_manager_continues_without_an_absent_register_by_touch() {
    let mut window = TestWindow::after(
        "{10001}, [Registers], -Work without a register, [Done], [More], [Manager], -Work without a register",
    );
    window.play("@waiting, +Switch on Register 2, +Work without a register");
    window.play("[Registers], +Needed: switch it on, +Switched off");

    // A stray Enter does not accept the risk.
    window.play(
        "[Work without a register], Enter, +without Register 2, +per register per day, +$1000.00",
    );
    window.play("[1], [0], [1], [Enter], [1], [2], [3], [4], [Enter]");
    window.play("+Switch on Register 2, +Accept the risk, ArrowUp, [4], [0], [1], [Enter]");
    window.play("[4], [4], [4], [4], [Enter], +working again, +Whole wheat bread 500 g");
    let cashier = window.lane().register().cashier.expect("a cashier");
    assert_eq!(cashier.employee.0, "101");
}

#[test]
fn a_burst_inside_one_frame_keeps_its_order() {
    let mut window = TestWindow::signed_in();
    let items = ["10001", "10002", "10003", "10004", "10012"];
    for item in items {
        let events = &mut window.screen.input_mut().events;
        events.extend(
            support::barcode(item)
                .chars()
                .map(|c| Event::Text(c.to_string())),
        );
        events.extend(ui::headless::key_events("Enter"));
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
    let mut window = TestWindow::after("{10001}, [Discount], Escape, Tab, Tab, Space, {10002}");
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
    let mut window = TestWindow::after("{10001}");
    // `run` draws frames until no immediate repaint is requested.
    assert_eq!(window.screen.run(), 1);
}

/// Returns the part of a button that can be touched. A sheet's scroll area hides the rest.
fn visible_part(window: &TestWindow, button: Rect) -> Rect {
    let model = window.model();
    if model.screen_state() != ScreenState::Sheet {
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
            window.open(size, steps);
            let mut places: Vec<(String, Rect)> = Vec::new();
            for button in window.buttons() {
                let label = button.accesskit_node().label().unwrap_or_default();
                let rect = button.rect();
                // In a long sale, lines may be scrolled out of view.
                let lines = window.model().lines();
                if lines.iter().any(|line| line.description == label) {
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
    let mut window = TestWindow::scene("@nobody");
    window.play("+Ann Miller, +Cashier · 101, -· PIN, -1234");
    let employee = ui::DemoEmployee {
        id: "101".to_owned(),
        name: "Ann Miller".to_owned(),
        role: catalog::Role::Cashier,
        pin: "1234".to_owned(),
    };
    window.screen.state_mut().set_demo_employees(vec![employee]);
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
        window.open(SCREENS[0], steps);
        // New tiles arrive after a delay, and would move the others.
        if window.model().tiles_version_to_load().is_some() {
            window.screen.run_steps(120);
        }

        let laid_out =
            |window: &TestWindow| (button_bounds(window), window.truncated_texts().to_vec());
        let light = laid_out(&window);
        for scheme in [ColorScheme::Dark, ColorScheme::Contrast] {
            window.screen.state_mut().set_appearance(Appearance {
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
    "Cash",
    "Lock",
];

#[test]
#[ignore = "slow; run with --include-ignored"]
fn permanent_buttons_never_move() {
    let mut window = TestWindow::signed_in();
    window.open(SCREENS[0], "");
    let mut before = button_bounds(&window);
    before.retain(|(label, _)| PERMANENT_BUTTONS.contains(&label.as_str()));
    assert_eq!(before.len(), PERMANENT_BUTTONS.len(), "{before:?}");
    let assert_unmoved = |scene: &str, window: &TestWindow| {
        let now = button_bounds(window);
        // The labels of a payment key and of the Hold key state what they will do.
        let is_kept = |(label, place): &&(String, _)| {
            now.iter()
                .any(|it| it.1 == *place && (it.0 == *label || label == "Cash" || it.0 == "Recall"))
        };
        let moved = Vec::from_iter(before.iter().filter(|button| !is_kept(button)));
        assert!(moved.is_empty(), "{scene}: {moved:?} moved or disappeared");
    };
    for (name, steps) in &all_scenes() {
        window.open(SCREENS[0], steps);
        let model = window.model();
        let fills_window = model.sheet().is_some() || model.is_asking_for_pin();
        // A refund has its own payment keys, and a search by touch needs their room for its keyboard.
        // So does a grid of variants, which nothing can be paid past.
        let replaces_keys = matches!(model.panels.last(), Some(ui::panel::Panel::Variants(_)))
            || model.balance_due().is_some_and(|due| due.is_negative())
            || model
                .list()
                .is_some_and(|list| list.kind.is_search() && model.by_touch);
        let is_paid = model.screen_state() == ScreenState::ChangeDue;
        if !fills_window && !replaces_keys && !is_paid {
            assert_unmoved(name, &window);
        }
    }
    window.open(SCREENS[0], "");
    window.play("@offline, @print-jobs");
    assert_unmoved("offline, with queued print jobs", &window);
}
