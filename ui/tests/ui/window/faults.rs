//! Regression tests for usability faults found in an earlier version of the window.
//!
//! Filling the screen and outliving the lane need real processes, so they are tested in
//! `tests/processes/window.rs`.

use egui::accesskit::Live;
use itertools::Itertools;
use ui::fit::BANK_CARD_SIZE_MM;

use super::*;

impl TestWindow {
    /// Runs steps separated by `, `. A step is one of:
    ///
    /// - a key name, to press that key
    /// - `@change`, to change the lane as a script does
    /// - `{item}`, to scan an item
    /// - `[label]`, to touch a button
    /// - `+text`, to assert that the text is on screen
    /// - `-text`, to assert that the text is not on screen
    /// - any other text, to type it
    #[track_caller]
    pub(super) fn play(&mut self, steps: &str) {
        // A button's label may contain the separator.
        let is_open = |step: &String| step.starts_with('[') && !step.ends_with(']');
        let steps = steps
            .split(", ")
            .map(str::to_owned)
            .coalesce(|first, next| {
                if is_open(&first) {
                    Ok(format!("{first}, {next}"))
                } else {
                    Err((first, next))
                }
            });

        for step in steps {
            let step = step.as_str();
            let keycap = step
                .trim_start_matches("Ctrl+")
                .trim_start_matches("Shift+");
            let is_key = step.len() > 1 && egui::Key::from_name(keycap).is_some();
            match (step.split_at(1), is_key) {
                (("+", text), _) => self.assert_shows(text),
                (("-", text), _) => {
                    assert!(
                        !self.visible_text().contains(text),
                        "'{text}' in:\n{}",
                        self.visible_text()
                    )
                }
                (("@", _), _) => _ = self.set(|lane| lane.change(step)),
                (("{", item), _) => {
                    let code = support::barcode(item.trim_end_matches('}'));
                    self.play(&format!("{code}, Enter"));
                }
                (("[", label), _) => self.touch(label.trim_end_matches(']')),
                (_, true) => {
                    let events = ui::headless::key_events(step);
                    self.screen.input_mut().events.extend(events);
                    self.screen.run();
                }
                _ => {
                    for c in step.chars() {
                        self.screen.event(Event::Text(c.to_string()));
                    }
                    self.screen.run();
                }
            }
        }
    }

    fn dispatch(&mut self, message: Message) {
        let context = self.screen.ctx.clone();
        self.screen.state_mut().handle_message(&context, message);
        self.screen.run();
    }
}

plays! {
    TestWindow::signed_in();
    tenders_other_than_cash_are_available: "{10001}, Insert, +Gift card, +Store credit, +On account, +Voucher, F11, +Cancel";
    returns_suspend_drawer_and_reports_are_available: "{10001}, Shift+F12, 1-000001, F8, +Return items, Escape, {10001}, F7, \
        +On hold, F9, [Drawer], +Close drawer, Escape, +End of day, [Manager], +Print X report";
    a_comma_works_as_the_decimal_separator: "4131, Enter, 1,35, Ctrl+Enter, +1.350 kg, 5,00, F12, +Change due";
    a_refused_scan_stays_on_screen:
        "77000071, Enter, 77000088, Enter, {10001}, +Item not found: 77000071, +Item not found: 77000088, \
         +Whole wheat bread 500 g, [Dismiss], Ctrl+N, -Item not found";
    a_key_has_the_same_meaning_during_payment: "{10001}, {10002}, F12, F4, +Voided: Milk, -Change due, -Refund";
    escape_does_not_void_a_tender: "{10001}, F12, 0.50, F12, 77, Escape, +$2.35, -Refund, -Change due";
    unlikely_numbers_are_confirmed: "4225, Enter, 401, F3, +Quantity 401?, Escape, 3000.00, F12, +$3000.00 for";
    an_approval_request_survives_a_scan: "{10001}, 2.00, F6, Ctrl+Enter, {10002}, +Milk 1 l, [Approve], \
        +$2.00 instead of $2.79";
    percent_by_touch: "{10001}, [Discount], [1], [0], [Other], [10% off: $2.51 instead of $2.79], +10% off, +Reason: Other";
    outdated_notices_disappear: "{10001}, 2.00, F6, Ctrl+Enter, +Supervisor approval, 201, Enter, 2222, Enter, \
        -Supervisor approval, F9, [Void sale], [Other], +was voided, {10001}, -was voided";
    a_refund_is_shown_without_a_minus_sign: "F8, [Bottle return], {10005}, +Refund due, F12, -Amount due, -Refund due −, -Refund due -";
    refused_scans_are_dismissed_individually: "77000071, Enter, 77000088, Enter, [Dismiss], -Item not found: 77000071, +Item not found: 77000088";
    the_selection_moves_to_the_neighboring_line: "{10001}, {10002}, {10003}, Home, F4, 2.00, F6, Ctrl+Enter, \
        +Milk 1 l, +$2.00 instead of $1.09";
    search_names_departments: "[Bakery], F2, milk, +Dairy, -dairy";
    the_price_explanation_names_items_and_promotions: "4225, Enter, F9, [Sale options], [Price details], \
        +Fruit Friday, -fruit-friday, -line 1";
    zero_amounts_are_hidden: "{10001}, +$2.85, -0.00, -deposit, -saved";
    identical_items_share_a_row: "{10004}, {10004}, {10004}, +3× Butter, +7.47, F4, -7.47, Ctrl+Z, +3× Butter, 12, F3, \
        +12× Butter, 1, F3, +1 item, -× Butter, SPRING, Enter, +Coupon SPRING";
    a_pin_typed_first_is_hidden: "F9, [Sign out], 8642, -8642, Enter, -8642";
    manager_actions_need_a_managers_pin: "F9, [Manager], [Add a register], +needs a manager's PIN, Escape, \
        [Needs attention], +needs a manager's PIN, -Open problems, Escape, F9, [Sign out], 401, Enter, 4444, Enter, \
        F9, [Manager], [Needs attention], -needs a manager's PIN, +Back office";
    text_can_be_entered_by_touch: "{10017}, [ABC], [Shift], [S], [n], [-], [1], +Sn-1, [Enter], +$43.19";
    ending_training_clears_the_receipt: "F9, [Sign out], 201, Enter, 2222, Enter, F9, [Manager], [Training], \
        {10001}, 20.00, F12, +Change due, F9, [Manager], [Training], -Change due, -Training mode";
    a_long_receipt_has_pages: "{10001}, {10002}, {10003}, {10004}, {10005}, {10006}, {10009}, {10010}, {10012}, \
        Shift+F12, 1-000001, F8, [Return items], -Spaghetti, [Down], +Spaghetti, {10002}, +Milk, +returning 1 of 1";
    a_discount_that_the_sale_no_longer_covers_says_so: "F9, [Sign out], 401, Enter, 4444, Enter, {10001}, {10010}, F6, [Whole sale], \
        [Amount], 5.00, Ctrl+Enter, -not given, F4, +$5.00 off is not given";
    a_discount_that_is_given_never_says_otherwise: "F9, [Sign out], 401, Enter, 4444, Enter, {10010}, F6, \
        [Amount], 1.00, Ctrl+Enter, -not given, +$1.00 off, Ctrl+Delete, +A discount was removed";
    a_sale_that_outgrows_an_approval_says_so: "{10010}, F6, [Whole sale], [10%], Ctrl+Enter, 201, Enter, 2222, Enter, \
        -was approved for, {10011}, +10% off was approved for";
    every_removed_payment_is_named: "{10010}, 2.00, F12, 3.00, F12, Ctrl+Delete, Down, Ctrl+Delete, +Refund $3.00, +Refund $2.00";
    the_hold_key_says_when_it_recalls: "{10010}, -Recall, F7, [Recall], +A sale was recalled";
    an_option_that_its_number_has_highlighted_is_chosen: "F9, [Sign out], 401, Enter, 4444, Enter, {10001}, {10010}, \
        10, F6, Shift+Tab, Shift+Tab, 2, Ctrl+Enter, Ctrl+Enter, +Discount 10%, F4, +Discount 10%";
    a_scan_names_the_form_that_it_has_closed: "{10010}, 10, F6, {10001}, +Not done: Discount";
    customer_savings_are_shown: "{10010}, F5, eva, +saves $1.53, Enter, +saved $1.53";
    every_tender_can_be_reached: "{10001}, 0.11, F12, 0.22, F12, 0.33, F12, 0.44, F12, 0.55, F12, -0.11, \
        [More payments], +0.11";
}

#[test]
fn a_store_without_employees_starts_setup() {
    let mut window = TestWindow::scene("@nobody");
    window.dispatch(Message::Lane(api::Update::FirstRun(
        api::FirstRun::NoEmployees,
    )));
    window.play(
        "-Sign in, [Calibrate screen], +credit card, [Confirm], [Create a new store], +Country",
    );
}

#[test]
fn approvals_and_head_office_lag_do_not_shift_the_layout() {
    let mut window = TestWindow::after("{10001}, [1 2 3]");
    let before = button_bounds(&window);
    window.play("2.00, F6, Ctrl+Enter, [Keep selling], +Approve");
    assert!(before.is_subset(&button_bounds(&window)));
    let screen_text = window.visible_text();
    assert_eq!(
        window
            .show_status(|status| status.hq.lag_entries = 1)
            .visible_text(),
        screen_text
    );
}

#[test]
fn an_open_exception_is_indicated_without_shifting_the_layout() {
    let mut window = TestWindow::after("-Manager review needed");
    let before = button_bounds(&window);
    window.show_status(|status| status.exceptions = 1);
    assert!(before.is_subset(&button_bounds(&window)));
    window.play("[Manager review needed], +needs a manager's PIN, -overspent, Escape");
    window.play(
        "F9, [Sign out], 401, Enter, 4444, Enter, [Manager review needed], +was $200.00 over",
    );
    window.play("[Back office], +Phone access is off");
    window.show_status(|status| status.exceptions = 0);
    window.play("-Manager review needed");
}

#[test]
fn input_and_notices_are_visible_on_the_change_screen() {
    let mut window = TestWindow::after("{10001}, 50.00, F12, +Change due, -No approvals");
    window.dispatch(Message::Do(Action::Approvals));
    window.play("+No approvals, +Change due, 37*, +37*, +Change due");
}

#[test]
fn closing_requires_confirmation() {
    let mut window = TestWindow::signed_in();
    window.dispatch(Message::CloseRequested);
    window.play("+Shut down this register?, Enter, +Shut down this register?");
}

#[test]
fn a_promotion_on_many_lines_is_shown_once() {
    let window = TestWindow::after("4225, Enter, 4053, Enter, 4430, Enter");
    assert_eq!(window.visible_text().matches("Fruit Friday").count(), 1);
}

/// Uses a 15.6-inch full-HD screen, which is 345 mm wide.
#[test]
fn a_calibrated_screen_has_correct_physical_sizes() {
    let screen = vec2(1920.0, 1080.0);
    let mm_per_pixel = 345.0 / 1920.0;
    let window = TestWindow::after(&format!(
        "F9, [Display settings], [Calibrate screen], {}[+], [+], [+], [+], [Confirm]",
        "[+ +], ".repeat(12)
    ));
    let appearance = window.model().appearance;
    assert_eq!(
        appearance.card_width,
        Some((BANK_CARD_SIZE_MM.x / mm_per_pixel) as u16)
    );
    let mm_per_point = zoom_for_size(screen, appearance) * mm_per_pixel;
    let capital_mm = theme::FONT_SIZE_NAME * 0.711 * mm_per_point;
    assert!((capital_mm / 800.0).atan().to_degrees() * 60.0 >= 16.0);
    for (key, least_mm) in [("Exact cash", 20.0), ("Recall", 12.0), ("Bakery", 12.0)] {
        let (_, [_, top, _, bottom]) = button_bounds(&window)
            .into_iter()
            .find(|(label, _)| label == key)
            .unwrap();
        assert!((bottom - top) as f32 * mm_per_point >= least_mm, "{key}");
    }
}

#[test]
fn buttons_keep_their_shape_and_labels_on_narrow_screens() {
    for screen in [SCREENS[1], SCREENS[4]] {
        let mut window = TestWindow::signed_in_at(size_in_points(screen), Language::English);
        window.play("{10002}, [1 2 3]");
        assert!(window.truncated_texts().is_empty());
        // Only Enter is three keys high.
        let buttons = window.buttons().into_iter();
        assert_eq!(
            buttons
                .filter(|key| key.rect().aspect_ratio() <= 0.5)
                .count(),
            1
        );
    }
}

#[test]
fn the_screen_uses_a_single_language() {
    TestWindow::signed_in_at(SCREENS[0], Language::German)
        .play("{10001}, +2,85, -2.85, -Discount, -Connected");
}

#[test]
fn the_fonts_cover_every_text() {
    let window = TestWindow::signed_in();
    let items = include_str!("../../../../crates/tools/harness/sample/items.csv");
    let texts = Language::ALL
        .map(|language| TEXTS.fluent_source(language))
        .concat()
        + items;
    let font = theme::text(theme::FONT_SIZE_NAME);
    let context = &window.screen.ctx;
    for letter in BTreeSet::from_iter(texts.chars()) {
        assert!(
            letter.is_whitespace() || context.fonts_mut(|fonts| fonts.has_glyph(&font, letter)),
            "{letter}"
        );
    }
}

#[test]
fn a_printer_error_without_waiting_jobs_is_shown_alone() {
    TestWindow::signed_in()
        .set(|state| state.show_printer(0, Some("The drawer did not open: switch the printer on")))
        .play("+The drawer did not open: switch the printer on, -print job");
}

#[test]
fn the_status_bar_says_what_to_do() {
    let mut window = TestWindow::signed_in();
    window
        .set(|state| state.show_printer(1, Some("the printer cannot be reached: switch it on")))
        .play("+1 print job is waiting. Switch it on");
    window
        .show_status(|status| {
            status.mode = Mode::Offline {
                unreplicated: 3,
                since: None,
            };
            status.unreplicated_sales = 3;
        })
        .play("+3 sales to sync. Gift cards");
    window
        .show_status(|status| status.warnings.push("Receipts are not signed.".to_owned()))
        .play("[Registers], +Receipts are not signed.");
}

#[test]
fn a_new_line_and_the_total_appear_in_the_same_frame() {
    let mut window = TestWindow::after(&("{10001}, {10002}, ".repeat(6) + "4225"));
    window.screen.key_down(egui::Key::Enter);
    window.screen.step();
    window.play("+13 items");
    let first = button_bounds(&window);
    window.screen.run_steps(3);
    assert_eq!(button_bounds(&window), first);
}

#[test]
fn a_screen_reader_hears_the_total_and_refusals() {
    let window = TestWindow::after("{10001}, 77000071, Enter");
    for (live, expected) in [(Live::Polite, "$2.85"), (Live::Assertive, "77000071")] {
        let mut nodes = window
            .screen
            .root()
            .children_recursive()
            .map(|node| node.accesskit_node());
        assert!(
            nodes.any(|node| node.live() == live
                && node.value().is_some_and(|value| value.contains(expected))),
            "{expected}"
        );
    }
}

#[test]
fn the_title_follows_the_store_name() {
    let mut window = TestWindow::signed_in();
    let mut view = window.model().view.clone().unwrap();
    std::sync::Arc::make_mut(&mut view).store_name = "Quayside".to_owned();
    window.dispatch(Message::Lane(api::Update::View(view)));
    assert!(window.screen.state().title().ends_with("Quayside"));
}
