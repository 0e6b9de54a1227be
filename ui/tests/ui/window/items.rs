//! Tests of the tiles and of searching by touch.

use egui_kittest::kittest::Queryable;

use super::*;

fn small_window() -> TestWindow {
    TestWindow::signed_in_at(size_in_points([1024.0, 600.0]), Language::English)
}

plays! {
    small_window();
    a_touch_search_shows_several_results_above_the_keyboard:
        "[Find], [e], [r], +Butter 250 g, +Mineral water, +Lager, +Watermelon, [Lager 0.33 l], +18 or older";
    a_price_is_checked_by_name_and_by_touch:
        "[Price check], [l], [e], [m], [Lemon], +0.59, -1 item";
    a_long_cart_has_a_scroll_indicator:
        "{10001}, {10002}, -Scroll position, {10003}, {10004}, {10005}, {10006}, {10009}, {10010}, {10012}, {10013}, \
         +Scroll position";
    a_voided_item_is_restored_by_touch:
        "{10001}, {10002}, +2 items, [Void item], +1 item, [Undo], +2 items, -Undo";
}

#[test]
fn a_product_is_reached_by_its_photo_and_a_grid_with_the_stock() {
    let mut window = TestWindow::scene("@chain @sizes @cashier @later");
    window.touch("More tiles");
    assert!(window.model().photos.values().any(Option::is_some));
    window.play("[Merino Wool Shawl Collar Cardigan], +Heather Gray, +XL, +2 here, +5 away");
}

#[test]
fn touching_the_input_line_opens_the_search() {
    let mut window = small_window();
    window.screen.get_by_role(Role::TextInput).click();
    window.screen.run();
    assert!(window.model().is_searching_items());
}

#[test]
fn every_department_and_page_of_tiles_is_reachable() {
    let mut window = TestWindow::new(
        size_in_points([1024.0, 600.0]),
        Language::English,
        "@cashier @many-tiles @later",
    );
    window.play("+Page 1 of, -Seasonal fruit 39, [Previous tiles], +Seasonal fruit 39, [More tiles], +Bananas");
    window.play("-Sweets, [All], [Sweets], [Special 39], +1 item");
}
