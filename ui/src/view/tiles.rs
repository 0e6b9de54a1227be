//! The tabs and the tiles that sell an item with one touch.

use api::ItemMatch;
use egui::{Align2, Rect, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::{ScreenLayout, cut_top, grid_cells, split_right, top_strip};
use crate::commands::Action;
use crate::message::Message;
use crate::theme::{self, SPACE_S, SPACE_XS};
use crate::tiles::TileView;

/// The minimum width and height of a tile.
const TILE_WIDTH: f32 = 132.0;
const TILE_HEIGHT: f32 = 88.0;
const TAB_WIDTH: f32 = 98.0;
const SMALL_BUTTON_WIDTH: f32 = 58.0;
const CUSTOM_AMOUNT_WIDTH: f32 = 96.0;
const PICTURE_SIZE: f32 = 34.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let tabs = c.model.tile_tabs();
    let view = match c.model.tile_view {
        _ if tabs.is_empty() => TileView::Keypad,
        TileView::Items { tab, .. } if tab >= tabs.len() => TileView::default(),
        view => view,
    };
    show_tab_row(c, layout.tabs, &tabs, view);
    match view {
        TileView::Keypad => {
            let beside = keypad::show(c, KeypadKind::Sale);
            super::panel::show_question(c, beside, c.localize("keypad-hint"));
        }
        TileView::Items { tab, page } => {
            let items = tabs[tab].1;
            let turn = |page| TileView::Items { tab, page };
            for (place, cell) in paged_cells(c, layout.tiles, items.len(), page, turn) {
                show_tile(c, cell, &items[place]);
            }
        }
        TileView::Tabs { page } => {
            let turn = |page| TileView::Tabs { page };
            for (tab, cell) in paged_cells(c, layout.tiles, tabs.len(), page, turn) {
                c.button_for(
                    cell,
                    Button::new(tabs[tab].0),
                    Message::Page(TileView::Items { tab, page: 0 }),
                );
            }
        }
    }
}

/// Returns how many cells of at least this size fit.
pub fn fitting(available: f32, least: f32) -> usize {
    ((available + SPACE_S) / (least + SPACE_S)).max(1.0) as usize
}

/// Draws the tabs that fit, followed by buttons for all tabs, a custom amount and the keypad.
fn show_tab_row(c: &mut Canvas<'_>, rect: Rect, tabs: &[(&str, &[ItemMatch])], view: TileView) {
    let show_tab = |c: &mut Canvas<'_>, place, label: &str, is_selected, target| {
        let button = Button::new(label).small();
        c.button_for(
            place,
            button.kind(ButtonKind::Selected.when(is_selected)),
            Message::Page(target),
        );
    };
    let (rest, keypad) = split_right(rect, SMALL_BUTTON_WIDTH);
    show_tab(
        c,
        keypad,
        c.localize("keypad"),
        view == TileView::Keypad,
        TileView::Keypad,
    );
    let (mut rest, custom) = split_right(rest, CUSTOM_AMOUNT_WIDTH);
    c.button_for(
        custom,
        c.labeled("action-custom-amount").small(),
        Message::Do(Action::CustomAmount),
    );
    if tabs.len() > fitting(rest.width(), TAB_WIDTH) {
        let all;
        (rest, all) = split_right(rest, SMALL_BUTTON_WIDTH);
        let is_selected = matches!(view, TileView::Tabs { .. });
        show_tab(
            c,
            all,
            c.localize("tiles-all"),
            is_selected,
            TileView::Tabs { page: 0 },
        );
    }
    let count = fitting(rest.width(), TAB_WIDTH);
    let chosen = match view {
        TileView::Items { tab, .. } => Some(tab),
        TileView::Tabs { .. } | TileView::Keypad => None,
    };
    for (place, cell) in grid_cells(rest, count, 1).enumerate().take(tabs.len()) {
        // A tab that was chosen from the list takes the last place.
        let tab = chosen
            .filter(|tab| place + 1 == count && *tab > place)
            .unwrap_or(place);
        show_tab(
            c,
            cell,
            tabs[tab].0,
            chosen == Some(tab),
            TileView::Items { tab, page: 0 },
        );
    }
}

/// Returns the index and the cell of each entry on a page. If there are several pages, the last cell holds the
/// page number and the buttons that turn the page.
fn paged_cells(
    c: &mut Canvas<'_>,
    rect: Rect,
    count: usize,
    page: usize,
    turn: impl Fn(usize) -> TileView,
) -> Vec<(usize, Rect)> {
    let columns = fitting(rect.width(), TILE_WIDTH);
    let rows = fitting(rect.height(), TILE_HEIGHT);
    let mut cells = Vec::from_iter(grid_cells(rect, columns.max(2), rows));
    if count <= cells.len() {
        return (0..count).zip(cells).collect();
    }
    let Some(pager) = cells.pop() else {
        return Vec::new();
    };
    let pages = count.div_ceil(cells.len());
    let page = page.min(pages - 1);
    let (label, buttons) = cut_top(pager, 28.0);
    let text = t!(c, "tiles-page", page = (page + 1), pages = pages);
    c.draw_label(
        label,
        Align2::CENTER_CENTER,
        &text,
        theme::small_bold(),
        c.palette.text_muted,
    );
    let turns = [
        ("tiles-previous-page", Icon::ChevronLeft, pages - 1),
        ("tiles-next-page", Icon::ChevronRight, 1),
    ];
    for (cell, (name, icon, step)) in grid_cells(buttons, 2, 1).zip(turns) {
        c.icon_button(cell, name, icon, Message::Page(turn((page + step) % pages)));
    }
    (page * cells.len()..count).zip(cells).collect()
}

fn show_tile(c: &mut Canvas<'_>, rect: Rect, item: &ItemMatch) {
    c.card(
        rect,
        &item.description,
        ButtonKind::Plain,
        Message::Sell(item.code.clone()),
    );
    let inner = rect.shrink(SPACE_S);
    let picture = Rect::from_min_size(inner.min, vec2(PICTURE_SIZE, PICTURE_SIZE));
    c.draw_item_image(picture, &item.description, &item.department);
    let price = api::format_unit_price(item.unit_price, item.unit, c.locale());
    let beside = top_strip(inner, 22.0).with_min_x(picture.right() + SPACE_XS);
    let font = theme::small_bold();
    c.draw_decorative_text(
        beside,
        Align2::RIGHT_CENTER,
        &price,
        &font,
        c.palette.text_muted,
        1,
    );
    let below = inner.with_min_y(picture.bottom() + 2.0);
    let font = theme::bold_font(16.0);
    c.draw_decorative_text(
        below,
        Align2::LEFT_BOTTOM,
        &item.description,
        &font,
        c.palette.text,
        2,
    );
}
