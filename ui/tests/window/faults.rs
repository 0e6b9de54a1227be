//! Faults that cashiers met in an earlier window, by their numbers. Those that need real processes (17: the window
//! fills its screen, 37: it outlives its lane) are in `tests/processes/window.rs`.

use egui::accesskit::Live;
use ui::fit::CARD_MM;

use super::*;

impl Desk {
    /// Steps are divided by `,` and a space: a key's name, `{item}` to scan, `[label]` to touch, `+text` that must be
    /// on the screen, `-text` that must not, or text to type.
    #[track_caller]
    fn play(&mut self, steps: &str) {
        for step in steps.split(", ") {
            let key = egui::Key::from_name(step).filter(|_| step.len() > 1);
            match (step.split_at(1), key) {
                (("+", text), _) => self.shows(&[text]),
                (("-", text), _) => {
                    assert!(!self.told().contains(text), "'{text}' in:\n{}", self.told())
                }
                (("{", item), _) => _ = self.scan_item(item.trim_end_matches('}')),
                (("[", label), _) => _ = self.touch(label.trim_end_matches(']')),
                (_, Some(key)) => _ = self.press(key),
                _ => _ = self.keys(step),
            }
        }
    }

    fn take(&mut self, message: Message) {
        let context = self.screen.ctx.clone();
        self.screen.state_mut().checkout.take(&context, message);
        self.screen.run();
    }
}

macro_rules! plays {
    ($($name:ident: $steps:expr;)*) => {$(
        #[test]
        fn $name() {
            Desk::signed_in().play($steps);
        }
    )*};
}

plays! {
    f01_more_than_cash: "{10001}, Insert, +Gift card, +Points, +On account, +Voucher, F11, +Stop the card payment";
    f02_returns_hold_drawer_and_day: "{10001}, F12, F12, 1-000001, F8, +Changed their mind, Escape, {10001}, F7, \
        +On hold, F9, [Drawer], +Count and close, Escape, [Day and reports], +Z report";
    f04_comma_and_point: "4131, Enter, 1,35, Enter, +1.350 kg, 5,00, F12, +Give back";
    f05_a_refused_scan_stays: "777, Enter, 778, Enter, {10001}, +Not sold: 777, +Not sold: 778";
    f06_a_key_means_one_thing: "{10001}, {10002}, F12, F4, +Removed: Milk, -Give back";
    f07_escape_gives_no_money_back: "{10001}, F12, 0.50, Enter, 77, Escape, +$2.35, -Give back";
    f08_unlikely_numbers_are_confirmed: "4225, Enter, 4011, F3, +4011 pieces?, 3000, F12, +$3000.00 for";
    f09_an_approval_outlasts_a_scan: "{10001}, 2.00, F6, Enter, {10002}, [Approve], +2.00 instead of 2.79";
    f12_percent_by_touch: "{10001}, [Discount], [% off this line], [1], [0], [%], +10%";
    f14_notices_go: "{10001}, 2, F6, Enter, +needs a supervisor, 201, Enter, 2222, Enter, -needs a supervisor, \
        F9, [Void sale], [Other], +was voided, {10001}, -was voided";
    f24_money_back_has_no_minus: "F8, [Empties], {10005}, +To give back, F12, -To pay, -give back −, -give back -";
    f26_refusals_are_put_away_one_by_one: "777, Enter, 778, Enter, [Put away], -Not sold: 777, +Not sold: 778";
    f27_the_mark_goes_to_the_neighbour: "{10001}, {10002}, {10003}, Home, F4, 2.00, F6, Enter, +Milk 1 l: 2.00";
    f28_search_names_departments: "[Bakery], F2, milk, +Dairy, -dairy";
    f29_why_names_goods_and_offers: "4225, Enter, F9, [Why this price?], +Fruit Friday, -fruit-friday, -line 1";
    f30_no_zeros_as_decoration: "{10001}, +$2.85, -0.00, -deposit, -saved";
    f31_the_same_goods_are_one_row: "{10004}, {10004}, {10004}, +3× Butter, +7.47, F4, +2× Butter, 12, F3, \
        +12× Butter, 1, F3, +1 item, -× Butter, SPRING, Enter, +Coupon SPRING";
    f33_a_pin_typed_first_is_hidden: "F9, [Sign out], 8642, -8642, Enter, -8642";
    f36_a_manager_has_doors_of_their_own: "F9, [Day and reports], -To look at, -Add a register, F9, [Sign out], 401, \
        Enter, 4444, Enter, F9, [Day and reports], +To look at, +Add a register";
    f38_letters_by_touch: "{10017}, [Capitals and signs], [S], [n], [-], [1], +Sn-1, [Enter], +$43.19";
    f39_a_training_leaves_no_receipt: "F9, [Sign out], 201, Enter, 2222, Enter, F9, [Training], {10001}, 20, F12, \
        +Give back, F9, [Training], -Give back, -Training: nothing counts";
    a_long_receipt_has_pages: "{10001}, {10002}, {10003}, {10004}, {10005}, {10006}, {10009}, {10010}, {10012}, F12, \
        F12, 1-000001, F8, -Spaghetti, [Down], +Spaghetti, {10002}, +Milk, +1 of 1 back";
    a_customer_is_told_what_they_save: "{10010}, F5, eva, +saves $1.53, Enter, +saved $1.53";
    every_part_of_a_payment_can_be_reached: "{10001}, 0.11, F12, 0.22, F12, 0.33, F12, 0.44, F12, 0.55, F12, -0.11, \
        [Other parts], +0.11";
}

#[test]
fn f03_a_new_store_asks_for_its_owner() {
    let mut desk = Desk::new(SCREENS[0], Language::English);
    desk.take(Message::Lane(api::Update::FirstRun(
        api::FirstRun::NoPeople,
    )));
    desk.play("-Sign in, [True size], +bank card, [Enter], [English], +What is the shop called?");
}

#[test]
fn f10_f23_nothing_moves_for_an_approval_or_head_office() {
    let mut desk = Desk::signed_in();
    desk.play("{10001}, [1 2 3]");
    let before = places(&desk);
    desk.play("2, F6, Enter, Escape, +Approve");
    assert!(before.is_subset(&places(&desk)));
    let told = desk.told();
    assert_eq!(desk.set(|inside| inside.hq.lag_entries = 1).told(), told);
}

#[test]
fn an_open_exception_is_announced_and_moves_nothing() {
    let mut desk = Desk::signed_in();
    desk.play("-Waiting for a manager");
    let before = places(&desk);
    desk.set(|inside| inside.exceptions = 1);
    assert!(before.is_subset(&places(&desk)));
    desk.play("[Waiting for a manager], +Ask one to sign in, -overspent");
    desk.play("F9, [Sign out], 401, Enter, 4444, Enter, [Waiting for a manager], +A balance was overspent");
    desk.play("Enter, +Gift card G-1 was overspent., [Put right]");
    desk.set(|inside| inside.exceptions = 0);
    desk.play("-Waiting for a manager");
}

#[test]
fn what_is_typed_or_said_is_shown_beside_the_change() {
    let mut desk = Desk::signed_in();
    desk.set(|inside| inside.exceptions = 1);
    desk.play("{10001}, 50, F12, +Give back, -Ask one to sign in");
    desk.play("[Waiting for a manager], +Ask one to sign in, +Give back");
    desk.play("37*, +37*, +Give back");
}

#[test]
fn f11_closing_asks_first() {
    let mut desk = Desk::signed_in();
    desk.take(Message::CloseAsked);
    desk.play("+Switch this register off?, Enter, +Switch this register off?");
}

#[test]
fn f13_an_offer_on_many_lines_stands_once() {
    let mut desk = Desk::signed_in();
    desk.play("4225, Enter, 4053, Enter, 4430, Enter");
    assert_eq!(desk.told().matches("Fruit Friday").count(), 1);
}

/// A full-HD screen of 15.6 inches is 345 mm wide.
#[test]
fn f15_a_measured_screen_has_true_millimetres() {
    let (screen, mm_a_pixel) = (vec2(1920.0, 1080.0), 345.0 / 1920.0);
    let mut desk = Desk::signed_in();
    desk.play(&format!(
        "F9, [True size], {}Up, Up, Up, Up, Enter, Escape",
        "PageUp, ".repeat(12)
    ));
    let look = desk.screen.state().checkout.model().look;
    assert_eq!(look.card_width, Some((CARD_MM.x / mm_a_pixel) as u16));
    let mm_a_point = zoom(screen, look) * mm_a_pixel;
    let capital_mm = theme::SIZE_NAME * 0.711 * mm_a_point;
    assert!((capital_mm / 800.0).atan().to_degrees() * 60.0 >= 16.0);
    for (key, least_mm) in [("Exact", 20.0), ("Hold", 12.0), ("Bakery", 12.0)] {
        let (_, [_, top, _, bottom]) = places(&desk)
            .into_iter()
            .find(|(label, _)| label == key)
            .unwrap();
        assert!((bottom - top) as f32 * mm_a_point >= least_mm, "{key}");
    }
}

#[test]
fn f16_f20_keys_keep_their_shape_and_words_on_narrow_screens() {
    for screen in [SCREENS[1], SCREENS[4]] {
        let mut desk = Desk::signed_in_at(points(screen), Language::English);
        desk.play("{10002}, [1 2 3]");
        assert!(desk.screen.state().checkout.cut_off().is_empty());
        assert!(
            desk.buttons()
                .iter()
                .all(|key| key.rect().aspect_ratio() > 0.5)
        );
    }
}

#[test]
fn f18_one_language() {
    Desk::signed_in_at(SCREENS[0], Language::German)
        .play("{10001}, +2,85, -2.85, -Discount, -Connected");
}

#[test]
fn f19_every_text_has_its_glyphs() {
    let desk = Desk::signed_in();
    let items = include_str!("../../../crates/demo/sample/items.csv");
    let texts = Language::ALL
        .map(|language| TEXTS.source(language))
        .concat()
        + items;
    let letters: BTreeSet<char> = texts
        .chars()
        .filter(|letter| !letter.is_whitespace())
        .collect();
    let font = theme::text(theme::SIZE_NAME);
    let missing: String = letters
        .into_iter()
        .filter(|letter| {
            !desk
                .screen
                .ctx
                .fonts_mut(|fonts| fonts.has_glyph(&font, *letter))
        })
        .collect();
    assert_eq!(missing, "");
}

#[test]
fn f21_f22_f25_the_bar_says_what_to_do() {
    let mut desk = Desk::signed_in();
    let trouble = Some("the printer cannot be reached: switch it on".to_owned());
    desk.set(|inside| {
        inside.printer = Some(PrinterStatus {
            name: None,
            waiting: 1,
            trouble,
        })
    })
    .play("+1 paper waits. Switch it on");
    desk.set(|inside| {
        inside.mode = Mode::Alone {
            unshared: 3,
            since: None,
        }
    })
    .play("+3 sales to share. Gift cards");
    desk.set(|inside| inside.warnings.push("Receipts are not signed.".to_owned()))
        .play("[Lanes and devices], +Receipts are not signed.");
}

#[test]
fn f32_the_newest_line_comes_with_its_total() {
    let mut desk = Desk::signed_in();
    desk.play(&("{10001}, {10002}, ".repeat(6) + "4225"));
    desk.screen.key_down(egui::Key::Enter);
    desk.screen.step();
    desk.play("+13 items");
    let first = places(&desk);
    desk.screen.run_steps(3);
    assert_eq!(places(&desk), first);
}

#[test]
fn f34_a_screen_reader_hears_the_total_and_refusals() {
    let mut desk = Desk::signed_in();
    desk.play("{10001}, 777, Enter");
    for (live, words) in [(Live::Polite, "$2.85"), (Live::Assertive, "777")] {
        let mut nodes = desk
            .screen
            .root()
            .children_recursive()
            .map(|node| node.accesskit_node());
        assert!(
            nodes
                .any(|node| node.live() == live
                    && node.value().is_some_and(|said| said.contains(words))),
            "{words}"
        );
    }
}

#[test]
fn f35_the_title_follows_the_store() {
    let mut desk = Desk::signed_in();
    let mut view = desk.screen.state().checkout.model().view.clone().unwrap();
    std::sync::Arc::make_mut(&mut view).store_name = "Quayside".to_owned();
    desk.take(Message::Lane(api::Update::View(view)));
    assert!(desk.screen.state().checkout.title().ends_with("Quayside"));
}
