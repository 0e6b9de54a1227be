//! The screen layout, which depends only on the window size.

use egui::{Rect, vec2};

use crate::theme::{SPACE_M, SPACE_S};

const BAR_HEIGHT: f32 = 44.0;
const CUSTOMER_HEIGHT: f32 = 46.0;
const NEWEST_HEIGHT: f32 = 116.0;
const TOTAL_HEIGHT: f32 = 134.0;
const ENTRY_HEIGHT: f32 = 54.0;
const TABS_HEIGHT: f32 = 46.0;
const FUNCTIONS_HEIGHT: f32 = 64.0;
const CASH_HEIGHT: f32 = 84.0;
const CARD_HEIGHT: f32 = 92.0;
/// The fraction of the item tiles' width that the keypad takes up.
const KEYPAD_FRACTION: f32 = 0.48;
/// The fraction of the width that the cart takes up.
const CART_FRACTION: f32 = 0.46;
/// The fraction of the height that the cart takes up in portrait orientation.
const CART_FRACTION_PORTRAIT: f32 = 0.42;

#[derive(Clone, Copy)]
pub struct ScreenLayout {
    pub bar: Rect,
    /// The whole area below the status bar.
    pub body: Rect,
    pub cart: Rect,
    /// The area beside the cart, or below it in portrait orientation.
    pub side: Rect,
    pub customer: Rect,
    pub lines: Rect,
    pub newest: Rect,
    pub total: Rect,
    pub entry: Rect,
    pub tabs: Rect,
    pub tiles: Rect,
    /// The place of the keypad on every screen.
    pub keypad: Rect,
    /// The combined area of the tabs and tiles, where panels and prompts appear.
    pub panel: Rect,
    pub functions: Rect,
    pub cash: Rect,
    pub card: Rect,
    pub other_tenders: Rect,
}

impl ScreenLayout {
    pub fn new(full: Rect) -> ScreenLayout {
        let (bar, under) = cut_top(full, BAR_HEIGHT);
        let body = Rect::from_min_max(
            under.min + vec2(SPACE_M, SPACE_S),
            under.max - vec2(SPACE_M, SPACE_M),
        );
        let (cart, side) = if body.width() > body.height() {
            let at = (body.left() + body.width() * CART_FRACTION).round();
            (body.with_max_x(at), body.with_min_x(at + SPACE_M))
        } else {
            let at = (body.top() + body.height() * CART_FRACTION_PORTRAIT).round();
            (body.with_max_y(at), body.with_min_y(at + SPACE_M))
        };
        let customer = split_top(cart.shrink(SPACE_S), CUSTOMER_HEIGHT).0;
        let total = bottom_strip(cart, TOTAL_HEIGHT);
        let newest = bottom_strip(cart.with_max_y(total.top()), NEWEST_HEIGHT);
        let lines = customer
            .with_min_y(customer.bottom() + SPACE_S)
            .with_max_y(newest.top());

        let (rest, last) = split_bottom(side, CARD_HEIGHT);
        let (rest, cash) = split_bottom(rest, CASH_HEIGHT);
        let (rest, functions) = split_bottom(rest, FUNCTIONS_HEIGHT);
        let (entry, panel) = split_top(rest, ENTRY_HEIGHT);
        let (tabs, tiles) = split_top(panel, TABS_HEIGHT);
        let at = (last.left() + last.width() * 0.61).round();
        ScreenLayout {
            bar,
            body,
            cart,
            side,
            customer,
            lines,
            newest,
            total,
            entry,
            tabs,
            tiles,
            keypad: split_right(tiles, (tiles.width() * KEYPAD_FRACTION).round()).1,
            panel,
            functions,
            cash,
            card: last.with_max_x(at),
            other_tenders: last.with_min_x(at + SPACE_S),
        }
    }

    pub fn is_landscape(&self) -> bool {
        self.body.width() > self.body.height()
    }
}

/// Returns the cells of a uniform grid, row by row.
pub fn grid_cells(rect: Rect, columns: usize, rows: usize) -> impl Iterator<Item = Rect> {
    debug_assert!(rect.is_finite(), "a grid has a size");

    let gap = SPACE_S;
    let width = (rect.width() - gap * (columns as f32 - 1.0)) / columns as f32;
    let height = (rect.height() - gap * (rows as f32 - 1.0)) / rows as f32;
    (0..rows * columns).map(move |i| {
        let column = (i % columns) as f32;
        let row = (i / columns) as f32;
        let min = rect.min + vec2((width + gap) * column, (height + gap) * row);
        Rect::from_min_size(min, vec2(width, height))
    })
}

/// Returns one of the rows of this height that start at the top of `rect`.
pub fn nth_row(rect: Rect, index: usize, height: f32) -> Rect {
    let top = rect.top() + index as f32 * height;
    rect.with_min_y(top).with_max_y(top + height)
}

/// Returns the top `height` of a rectangle.
pub fn top_strip(rect: Rect, height: f32) -> Rect {
    rect.with_max_y(rect.top() + height)
}

/// Splits `height` off the top without a gap. Returns the top and the remainder.
pub fn cut_top(rect: Rect, height: f32) -> (Rect, Rect) {
    rect.split_top_bottom_at_y(rect.top() + height)
}

/// Returns the bottom `height` of a rectangle.
pub fn bottom_strip(rect: Rect, height: f32) -> Rect {
    rect.with_min_y(rect.bottom() - height)
}

/// Returns the leftmost `width` of a rectangle.
pub fn left_strip(rect: Rect, width: f32) -> Rect {
    rect.with_max_x(rect.left() + width)
}

pub fn pad_sides(rect: Rect, padding: f32) -> Rect {
    rect.shrink2(vec2(padding, 0.0))
}

/// Returns a square at the left edge of `rect`, centered vertically.
pub fn left_square(rect: Rect, size: f32) -> Rect {
    egui::Align2::LEFT_CENTER.align_size_within_rect(vec2(size, size), rect)
}

/// Splits `height` off the top, leaving a gap. Returns the top and the remainder.
pub fn split_top(rect: Rect, height: f32) -> (Rect, Rect) {
    let at = (rect.top() + height).min(rect.bottom());
    (
        rect.with_max_y(at),
        rect.with_min_y((at + SPACE_S).min(rect.bottom())),
    )
}

/// Splits `height` off the bottom, leaving a gap. Returns the remainder and the bottom.
pub fn split_bottom(rect: Rect, height: f32) -> (Rect, Rect) {
    let at = (rect.bottom() - height).max(rect.top());
    (
        rect.with_max_y((at - SPACE_S).max(rect.top())),
        rect.with_min_y(at),
    )
}

/// Splits `width` off the right, leaving a gap. Returns the remainder and the right part.
pub fn split_right(rect: Rect, width: f32) -> (Rect, Rect) {
    let at = (rect.right() - width).max(rect.left());
    (
        rect.with_max_x((at - SPACE_S).max(rect.left())),
        rect.with_min_x(at),
    )
}
